package postgis

import (
	"embed"
	"strings"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv
var tables embed.FS

//go:embed install.sql
var script string

// lacking has the names of the functions of PostGIS that are refused.
//
//go:embed lacking.txt
var lacking string

var costs = map[string]types.Cost{
	`st_srid st_geometrytype geometrytype geometry_overlaps geometry_contains geometry_within`: {},
	`st_linefromencodedpolyline`:                                                          {PerByte: 64},
	`st_* _st_* geometry(bytea) geography(bytea) geomfromewkb`:                            shapeCost,
	`geometry geometry(text) st_geomfromgeojson st_geomfromewkt geomfromewkt st_wkttosql`: textCost,
	`st_intersection st_difference st_symdifference st_buffer st_makevalid st_node
	st_split st_polygonize st_buildarea st_reduceprecision st_dumppoints st_symmetricdifference`: topologyCost,
}

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "postgis", Versions: []string{"3.6.0"},
			Comment: "PostGIS geometry and geography spatial types and functions",
			Script:  script, Immovable: true, Untrusted: true,
			OIDs:    []types.OIDRange{{First: 7000, Last: 7999}},
			Types:   []*types.T{geometryType, geographyType, box2dType, box3dType, spheroidType},
			Lacking: strings.Fields(lacking), Costs: costs,
		},
		Tables: tables, Indexes: access.Support{Codec: codecFor},
	})
	declareMembers()
}
