package projection

import (
	"math"
	"testing"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/pgerror"
)

func TestEachSystemReturnsToItsStart(t *testing.T) {
	globe, _ := Lookup(spatial.WGS84)
	for _, e := range Entries() {
		s, err := Lookup(e.SRID)
		if err != nil || e.SRID == 0 || len(e.WKT()) > 2048 {
			t.Fatalf("%d, %s: %v", e.SRID, e.WKT(), err)
		}
		start := spatial.Vertex{X: math.Remainder(s.meridian+2.1, 360),
			Y: 0.9*parametersOf(e.Proj()).number("lat_0", 0) + 1}
		if s.IsGeographic() && len(s.regions) > 0 { // Far from its area, a datum's ellipsoid is far from the surface.
			start = spatial.Vertex{X: s.regions[0].west + 0.1, Y: s.regions[0].south + 0.1}
		}
		there, _ := Transform(spatial.Geometry{}.NewPoint(start), globe, s)
		back, err := Transform(there, s, globe)
		tolerance := 1e-10
		if s.shift != globe.shift { // A change of datum drops the height.
			tolerance = 1e-6
		}
		if err != nil || back.Bounds().Distance(spatial.BoxAround(start)) > tolerance {
			t.Errorf("%d: %v comes back as %v, %v", e.SRID, start, back.Vertices, err)
		}
	}
}

func TestNoParameterIsIgnored(t *testing.T) {
	for _, definition := range []string{
		"+proj=stere", "+proj=merc +axis=neu", "+proj=longlat +pm=paris", "+proj=utm +zone=1 +datum=NAD27", "EPSG:1",
	} {
		if _, err := Parse(definition); pgerror.Code(err) != pgerror.FeatureNotSupported {
			t.Errorf("%s: %v", definition, err)
		}
	}
}
