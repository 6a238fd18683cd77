package postgis

import (
	"cmp"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/projection"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

// The OIDs of the types of postgis.
const (
	geometryOID  types.OID = 7000
	geographyOID types.OID = 7002
	box2dOID     types.OID = 7004
	box3dOID     types.OID = 7006
	spheroidOID  types.OID = 7008
)

// The package spatial describes the datums of the types.
var (
	geometryType  = spatialType(geometryOID, "geometry", geometryJSON)
	geographyType = spatialType(geographyOID, "geography", nil)
	box2dType     = boxType(box2dOID, "box2d")
	box3dType     = boxType(box3dOID, "box3d")
	spheroidType  = types.NewBaseType(types.BaseType{
		OID: spheroidOID, Name: "spheroid", Unordered: true, Input: parseSpatial,
	})
)

var (
	// shapeCost is the cost of a value, and topologyCost that of the graph of its edges.
	shapeCost, topologyCost = types.Cost{PerByte: 24}, types.Cost{PerByte: 96}
	// textCost is the cost of reading a geometry from text. A brace counts twice, because GeoJSON makes a map of it.
	textCost = types.Cost{PerByte: 8, Items: types.CountOf(",{{"), PerItem: 256}
)

func spatialType(oid types.OID, name string, toJSON func(datum) string) *types.T {
	return types.NewBaseType(types.BaseType{
		OID: oid, Name: name, SortKey: spatial.SortKey, Hash: types.UnsupportedHash, Delimiter: ':', JSON: toJSON,
		Input: parseSpatial, Binary: types.BinaryDatum, Receive: receiveSpatial,
		Output: func(b []byte, _ *types.Context, d datum) []byte { return spatial.AppendHex(b, d.S) },
		Modifier: &types.Modifier{
			Input:  spatialTypmod,
			Output: func(typmod int32) string { return spatial.ModifierOf(typmod).String() },
			Coerce: func(t *types.T, d datum) (datum, error) {
				return functions.TextResult(spatial.ModifierOf(t.Typmod).Coerce(d.S))
			},
		},
		ArgumentCost: shapeCost, InputCost: textCost, ReceiveCost: shapeCost,
	})
}

func geometryJSON(d datum) string { return spatial.AsJSON(spatial.Decode(d.S)) }

func boxType(oid types.OID, name string) *types.T {
	return types.NewBaseType(types.BaseType{
		OID: oid, Name: name, Unordered: true, Input: parseSpatial,
		Output: func(b []byte, _ *types.Context, d datum) []byte { return spatial.AppendBox(b, d.S) },
	})
}

// isSpatial reports whether t is geometry or geography.
func isSpatial(t *types.T) bool { return t.OID == geometryOID || t.OID == geographyOID }

// geographyOf returns the datum of a geography. It fails with 22023 or 0A000 unless the coordinates are longitudes and
// latitudes of a known system.
func geographyOf(ctx *types.Context, g spatial.Geometry) (types.Datum, error) {
	g, wrapped, err := projection.AsGeography(g)
	if wrapped {
		ctx.Notice("Coordinate values were coerced into range [-180 -90, 180 90] for GEOGRAPHY")
	}
	return types.String(g.Encode()), err
}

// parseSpatial is the input function of the types of postgis.
func parseSpatial(ctx *types.Context, t *types.T, text string) (types.Datum, error) {
	switch t.OID {
	case spheroidOID:
		return types.Canonical(spatial.ParseSpheroid(text))
	case box2dOID:
		box, err := spatial.ParseBox(text, spatial.XY)
		return types.String(box), err
	case box3dOID:
		box, err := spatial.ParseBox(text, spatial.XYZ)
		return types.String(box), err
	}
	g, err := spatial.Parse(text)
	return spatialDatum(ctx, t, g, err)
}

// receiveSpatial reads the binary form of a geometry or geography.
func receiveSpatial(ctx *types.Context, t *types.T, b string) (types.Datum, error) {
	g, err := spatial.ParseWKB(b)
	if err == nil {
		err = g.CheckPaths()
	}
	return spatialDatum(ctx, t, g, err)
}

func spatialDatum(ctx *types.Context, t *types.T, g spatial.Geometry, err error) (types.Datum, error) {
	switch {
	case err != nil:
		return types.DNull, err
	case t.OID == geographyOID:
		return geographyOf(ctx, g)
	}
	return types.String(g.Encode()), nil
}

func spatialTypmod(t *types.T, words []string) (int32, error) {
	m, err := spatial.ParseModifier(words)
	if err == nil && t.OID == geographyOID {
		m.SRID = cmp.Or(m.SRID, spatial.WGS84)
		err = projection.CheckGeographic(m.SRID)
	}
	return m.Typmod(), err
}
