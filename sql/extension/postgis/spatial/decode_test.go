package spatial_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/spatialtest"
	"github.com/cairndb/cairn/sql/pgerror"
)

// checkForms checks that the binary and text forms of a geometry lead back to its datum.
func checkForms(t *testing.T, g spatial.Geometry) {
	datum := g.Encode()
	g = spatial.Decode(datum)
	again, err := spatial.ParseWKB(string(spatial.WKB{BigEndian: true}.Append(nil, g)))
	if err != nil || again.Encode() != datum {
		t.Fatalf("%x is read back as %x, %v", datum, again.Encode(), err)
	}
	quick, b := spatial.BoundsOf(datum), g.Bounds()
	if g.IsFinite() && !(quick.Min.At(b.Min) && quick.Max.At(b.Max)) {
		t.Fatalf("%x has the bounds %v and %v", datum, quick, b)
	}
	w := spatial.WKT{Digits: 30}
	again, err = spatial.ParseWKT(w.Format(g))
	if (err == nil) != (g.CheckPaths() == nil) || (err == nil && w.Format(again) != w.Format(g)) {
		t.Fatalf("%s is read back as %s, %v", w.Format(g), w.Format(again), err)
	}
}

func FuzzDecoders(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 40 {
		g := spatialtest.Degenerate(r)
		f.Add(g.Encode())
		f.Add(string(spatial.WKB{ISO: true}.Append(nil, g)))
		f.Add("SRID=4326;" + spatial.WKT{Extended: true}.Format(g))
		f.Add(spatial.AsJSON(g))
	}
	f.Add("BOX3D(1 2 3,4 5 6)")
	f.Add(`SPHEROID["x",1,2]`)
	f.Fuzz(func(t *testing.T, input string) {
		for _, parse := range []func(string) (spatial.Geometry, error){spatial.Parse, spatial.ParseWKB} {
			g, err := parse(input)
			if err == nil {
				checkForms(t, g)
			}
		}
		box, err := spatial.ParseBox(input, spatial.XYZ)
		if err == nil {
			if _, err := spatial.ParseBox(string(spatial.AppendBox(nil, box)), spatial.XYZ); err != nil {
				t.Fatal(err)
			}
		}
		s, err := spatial.ParseSpheroid(input)
		again, _ := spatial.ParseSpheroid(s.String())
		if err == nil && again != s {
			t.Fatalf("%v is read back as %v", s, again)
		}
	})
}

func TestMalformedInput(t *testing.T) {
	for input, code := range map[string]string{
		"0102000000FFFFFFFF":                          pgerror.InvalidParameterValue,
		"010400000001000000010200000000000000":        pgerror.InvalidParameterValue,
		"LINESTRING(1 2,3 4 5)":                       pgerror.InvalidParameterValue,
		"POLYGON((0 0,1 0,1 1,0 1))":                  pgerror.InvalidParameterValue,
		"POINT(1 2) x":                                pgerror.InvalidParameterValue,
		`{"type":"Point","coordinates":[1,null]}`:     pgerror.InvalidParameterValue,
		"CIRCULARSTRING(0 0,1 1,2 0)":                 pgerror.FeatureNotSupported,
		strings.Repeat("GEOMETRYCOLLECTION(", 100000): pgerror.StatementTooComplex,
		strings.Repeat("010700000001000000", 100000):  pgerror.StatementTooComplex,
	} {
		if _, err := spatial.Parse(input); pgerror.Code(err) != code {
			t.Errorf("%.40s: got %v, want %s", input, err, code)
		}
	}
}
