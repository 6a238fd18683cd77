package format

import (
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
)

// The field numbers and commands of the Mapbox Vector Tile Specification 2.1.
const (
	tileLayers                                                                  = 3
	layerName, layerFeatures, layerKeys, layerValues, layerExtent, layerVersion = 1, 2, 3, 4, 5, 15
	featureID, featureTags, featureType, featureGeometry                        = 1, 2, 3, 4
	valueString, valueFloat, valueDouble, valueUnsigned, valueSigned, valueBool = 1, 2, 3, 5, 6, 7
	moveTo, lineTo, closePath                                                   = 1, 2, 7
)

func appendBytes(b []byte, field protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), value)
}

func appendVarint(b []byte, field protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), value)
}

// dictionary numbers the keys or the values of a layer.
type dictionary struct {
	numbers map[string]uint64
	fields  []byte
}

func (d *dictionary) number(field protowire.Number, entry []byte) uint64 {
	n, known := d.numbers[string(entry)]
	if !known {
		if d.numbers == nil {
			d.numbers = map[string]uint64{}
		}
		n = uint64(len(d.numbers))
		d.numbers[string(entry)], d.fields = n, appendBytes(d.fields, field, entry)
	}
	return n
}

// Layer collects the features of one layer of a vector tile.
type Layer struct {
	Name   string
	Extent uint32

	keys, values   dictionary
	features, tags []byte
}

// Key returns the number of the attribute with a name.
func (l *Layer) Key(name string) uint64 { return l.keys.number(layerKeys, []byte(name)) }

// Tag gives the next feature an attribute. The value is a string, bool, int64, float32 or float64.
func (l *Layer) Tag(name string, value any) {
	var b []byte
	switch v := value.(type) {
	case string:
		b = appendBytes(b, valueString, []byte(v))
	case bool:
		b = appendVarint(b, valueBool, protowire.EncodeBool(v))
	case float32:
		b = protowire.AppendFixed32(protowire.AppendTag(b, valueFloat, protowire.Fixed32Type), math.Float32bits(v))
	case float64:
		b = protowire.AppendFixed64(protowire.AppendTag(b, valueDouble, protowire.Fixed64Type), math.Float64bits(v))
	case int64:
		if v < 0 {
			b = appendVarint(b, valueSigned, protowire.EncodeZigZag(v))
		} else {
			b = appendVarint(b, valueUnsigned, uint64(v))
		}
	}
	l.tags = protowire.AppendVarint(protowire.AppendVarint(l.tags, l.Key(name)), l.values.number(layerValues, b))
}

// Add adds a feature in the coordinates of the tile. It has no identifier if id is negative. Add fails with 22023 for a
// GeometryCollection.
func (l *Layer) Add(g spatial.Geometry, id int64) error {
	if g.Kind == spatial.Collection {
		return spatial.Invalid("a vector tile cannot hold a GeometryCollection").WithHint("Use ST_AsMVTGeom.")
	}
	var b []byte
	if id >= 0 {
		b = appendVarint(b, featureID, uint64(id))
	}
	if len(l.tags) > 0 {
		b, l.tags = appendBytes(b, featureTags, l.tags), l.tags[:0]
	}
	b = appendBytes(appendVarint(b, featureType, uint64(g.Kind.Single())), featureGeometry, commands(g))
	l.features = appendBytes(l.features, layerFeatures, b)
	return nil
}

func commands(g spatial.Geometry) (b []byte) {
	var pen [2]int32
	draw := func(command uint64, vertices []spatial.Vertex) {
		b = protowire.AppendVarint(b, uint64(len(vertices))<<3|command)
		for _, v := range vertices {
			for axis, to := range [2]int32{int32(v.X), int32(v.Y)} {
				b, pen[axis] = protowire.AppendVarint(b, protowire.EncodeZigZag(int64(to-pen[axis]))), to
			}
		}
	}
	if g.Dimension() == 0 {
		draw(moveTo, g.AllVertices())
		return b
	}
	for path := range g.Paths() {
		draw(moveTo, path[:1])
		if g.Dimension() == 1 {
			draw(lineTo, path[1:])
		} else {
			draw(lineTo, path[1:max(len(path)-1, 1)])
			b = append(b, 1<<3|closePath)
		}
	}
	return b
}

// Bytes estimates the memory of the layer and of its tile.
func (l *Layer) Bytes() int64 {
	const perEntry = 64
	encoded := len(l.features) + len(l.keys.fields) + len(l.values.fields)
	return int64(4*encoded + perEntry*(len(l.keys.numbers)+len(l.values.numbers)))
}

// Tile returns a tile that has only this layer, or no bytes if there are no features. Tiles can be concatenated.
func (l *Layer) Tile() []byte {
	if len(l.features) == 0 {
		return nil
	}
	b := slices.Concat(appendBytes(nil, layerName, []byte(l.Name)), l.features, l.keys.fields, l.values.fields)
	return appendBytes(nil, tileLayers, appendVarint(appendVarint(b, layerExtent, uint64(l.Extent)), layerVersion, 2))
}
