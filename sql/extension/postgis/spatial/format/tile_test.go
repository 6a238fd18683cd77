package format

import (
	"bytes"
	"testing"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
)

func TestCommands(t *testing.T) {
	for text, want := range map[string][]byte{
		"MULTIPOINT(1 2,0 5)":                   {17, 2, 4, 1, 6},
		"MULTILINESTRING((1 1,2 1),(0 0,0 -3))": {9, 2, 2, 10, 2, 0, 9, 3, 1, 10, 0, 5},
		"POLYGON((0 0,4 0,4 4,0 0))":            {9, 0, 0, 18, 8, 0, 0, 8, 15},
	} {
		g, err := spatial.ParseWKT(text)
		if err != nil || !bytes.Equal(commands(g), want) {
			t.Errorf("%s: got %v, %v; want %v", text, commands(g), err, want)
		}
	}
}
