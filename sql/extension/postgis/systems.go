package postgis

import (
	"cmp"
	"strconv"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/projection"
	"github.com/cairndb/cairn/sql/types"
)

func errUnknownSRID() error {
	return spatial.Invalid("Input geometry has unknown (0) SRID").WithHint("Declare its system with ST_SetSRID.")
}

func transform(g shape, srid int32) (shape, error) {
	switch {
	case g.SRID == 0:
		return g, errUnknownSRID()
	case srid <= 0:
		return g, spatial.Invalid("%d is an invalid target SRID", srid)
	case srid == g.SRID:
		return g, nil
	}
	from, fromErr := projection.Lookup(g.SRID)
	to, toErr := projection.Lookup(srid)
	if err := cmp.Or(fromErr, toErr); err != nil {
		return g, err
	}
	g.SRID = srid
	return projection.Transform(g, from, to)
}

// transformAsDefined implements the variants of ST_Transform that take the definition of a system.
func transformAsDefined(c call, g shape) (shape, error) {
	source, target := c.text(1), c.text(len(c.args)-1)
	if len(c.args) == 2 {
		if g.SRID == 0 {
			return g, errUnknownSRID()
		}
		source = crsName(g.SRID, false)
	}
	g.SRID = 0
	if c.Args[len(c.args)-1] == types.Int4 {
		g.SRID, target = int32(c.int(2)), strconv.Itoa(c.int(2))
	}
	from, fromErr := projection.Parse(source)
	to, toErr := projection.Parse(target)
	if err := cmp.Or(fromErr, toErr); err != nil {
		return g, err
	}
	return projection.Transform(g, from, to)
}

func defineSystems(r *registry) {
	r.process("st_transform(geometry, int4)", func(c call, g shape) (shape, error) {
		return transform(g, int32(c.int(1)))
	})
	for _, systems := range []string{"to_proj text", "from_proj text, to_proj text", "from_proj text, to_srid int4"} {
		r.process("st_transform(geom geometry, "+systems+")", transformAsDefined)
	}
	r.rows("_postgis_systems() srid int4, srtext text, proj4text text", func(call) (rowSource, error) {
		return rowsFor(projection.Entries(), func(e *projection.Entry) []datum {
			return []datum{types.Int(int64(e.SRID)), types.String(e.WKT()), types.String(e.Proj())}
		}), nil
	})
	modifier := func(c call) spatial.Modifier { return spatial.ModifierOf(int32(c.int(0))) }
	r.function("postgis_typmod_srid(int4) int4", func(c call) (datum, error) { return integer(int(modifier(c).SRID)) })
	r.function("postgis_typmod_type(int4) text", func(c call) (datum, error) {
		return text(modifier(c).Kind.String() + modifier(c).Layout.Suffix())
	})
	r.function("postgis_typmod_dims(int4) int4", func(c call) (datum, error) {
		if c.int(0) < 0 {
			return null()
		}
		return integer(modifier(c).Layout.Size())
	})
	constant := func(names string, value datum) {
		r.function(names+"() text", func(call) (datum, error) { return value, nil })
	}
	// Clients read these to learn which functions exist.
	version := types.ExtensionNamed("postgis").DefaultVersion()
	constant("postgis_lib_version,postgis_scripts_installed,postgis_scripts_released", types.String(version))
	constant("postgis_version", types.String(version[:3]+" USE_GEOS=1 USE_PROJ=1 USE_STATS=1"))
	constant("postgis_full_version",
		types.String(`POSTGIS="`+version+`" [EXTENSION] (Cairn's implementation of a subset)`))
	constant("postgis_geos_version,postgis_proj_version", types.DNull) // Cairn has neither library.
}
