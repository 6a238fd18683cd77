package types

import (
	"fmt"
	"hash/crc32"
	"testing"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// TestDataBelongsToAVersion notices a new table or toolchain that changes the results of immutable functions.
func TestDataBelongsToAVersion(t *testing.T) {
	const want = "26: zones a0cb0686, Unicode 15.0.0 15.0.0 15.0.0"
	got := fmt.Sprintf("%d: zones %08x, Unicode %s %s %s", version.Results,
		crc32.ChecksumIEEE([]byte(datetime.ZoneRules)),
		unicode.Version, cases.UnicodeVersion, norm.Version)
	if got != want {
		t.Errorf("got %q, want %q; if that version has been released, raise version.Results", got, want)
	}
}
