// Package earthdistance is the extension earthdistance, which measures on a spherical Earth.
package earthdistance

import (
	"embed"
	"math"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

//go:embed functions.tsv operators.tsv
var tables embed.FS

//go:embed install.sql
var script string

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "earthdistance", Versions: []string{"1.1", "1.2"},
			Comment: "calculate great-circle distances on the surface of the Earth",
			Script:  script, Requires: "cube", Untrusted: true,
			OIDs: []types.OIDRange{{First: 15400, Last: 15599}},
		},
		Tables:    tables,
		Functions: func(d functions.Definitions) { d.Scalar("geo_distance(point,point)", geoDistance) },
	})
}

// geoDistance implements the operator <@> of earthdistance: the distance in statute miles between two points of the
// form (longitude, latitude), by the haversine formula.
func geoDistance(_ *types.Context, a []types.Datum) (types.Datum, error) {
	const earthRadius = 3958.747716
	radians := func(point types.Datum, n int64) float64 {
		degrees, _ := types.ShapeComponent(types.Float8)(nil, []types.Datum{point, types.Int(n)})
		return degrees.Float() / 360 * (2 * math.Pi)
	}
	from, to, eastward := radians(a[0], 1), radians(a[1], 1), math.Abs(radians(a[0], 0)-radians(a[1], 0))
	if eastward > math.Pi {
		eastward = 2*math.Pi - eastward
	}
	north, east := math.Sin(math.Abs(from-to)/2), math.Sin(eastward/2)
	halfChord := math.Sqrt(north*north + math.Cos(from)*math.Cos(to)*east*east)
	return types.Float(2 * earthRadius * math.Asin(min(halfChord, 1))), nil
}
