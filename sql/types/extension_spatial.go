package types

import (
	"cmp"

	"github.com/cairndb/cairn/sql/types/extension/spatial"
	"github.com/cairndb/cairn/sql/types/extension/spatial/projection"
)

// PostGIS is the extension whose functions sql/types/postgis registers.
var PostGIS = &Extension{
	Name: "postgis", Versions: []string{"3.6.0"}, Untrusted: true, Immovable: true, members: [][2]OID{{7000, 7999}},
	Comment: "PostGIS geometry and geography spatial types and functions",
}

// The OIDs of the types of postgis.
const (
	GeometryOID  OID = 7000
	GeographyOID OID = 7002
	Box2DOID     OID = 7004
	Box3DOID     OID = 7006
	SpheroidOID  OID = 7008
)

// The types of postgis. The package spatial describes their datums.
var (
	Geometry  = keyedType(GeometryOID, spatial.SortKey)
	Geography = keyedType(GeographyOID, spatial.SortKey)
	Box2D     = builtin(Box2DOID, BytesFamily)
	Box3D     = builtin(Box3DOID, BytesFamily)
	Spheroid  = builtin(SpheroidOID, BytesFamily)
)

// IsSpatial reports whether t is geometry or geography.
func (t *T) IsSpatial() bool { return t.OID == GeometryOID || t.OID == GeographyOID }

// GeographyOf returns the datum of a geography. It fails with 22023 or 0A000 unless the coordinates are longitudes and
// latitudes of a known system.
func GeographyOf(ctx *Context, g spatial.Geometry) (Datum, error) {
	g, wrapped, err := projection.AsGeography(g)
	if wrapped {
		ctx.notice("Coordinate values were coerced into range [-180 -90, 180 90] for GEOGRAPHY")
	}
	return String(g.Encode()), err
}

// parseSpatial is the input function of the types of postgis.
func parseSpatial(ctx *Context, t *T, text string) (Datum, error) {
	switch t.OID {
	case SpheroidOID:
		return canonical(spatial.ParseSpheroid(text))
	case Box2DOID:
		box, err := spatial.ParseBox(text, spatial.XY)
		return String(box), err
	case Box3DOID:
		box, err := spatial.ParseBox(text, spatial.XYZ)
		return String(box), err
	}
	g, err := spatial.Parse(text)
	return spatialDatum(ctx, t, g, err)
}

// receiveSpatial reads the binary form of a geometry or geography.
func receiveSpatial(ctx *Context, t *T, b []byte) (Datum, error) {
	g, err := spatial.ParseWKB(string(b))
	return spatialDatum(ctx, t, g, cmp.Or(err, g.CheckPaths()))
}

func spatialDatum(ctx *Context, t *T, g spatial.Geometry, err error) (Datum, error) {
	switch {
	case err != nil:
		return DNull, err
	case t.OID == GeographyOID:
		return GeographyOf(ctx, g)
	}
	return String(g.Encode()), nil
}

func spatialTypmod(t *T, words []string) (int32, error) {
	m, err := spatial.ParseModifier(words)
	if err == nil && t.OID == GeographyOID {
		m.SRID = cmp.Or(m.SRID, spatial.WGS84)
		err = projection.CheckGeographic(m.SRID)
	}
	return m.Typmod(), err
}

func spatialCoercion(typmod int32) func(*Context, Datum) (Datum, error) {
	return func(_ *Context, d Datum) (Datum, error) {
		coerced, err := spatial.ModifierOf(typmod).Coerce(d.S)
		return String(coerced), err
	}
}
