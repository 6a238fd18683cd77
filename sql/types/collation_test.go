package types

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"unicode"
)

// TestSortKeysAreStable guards stored data: indexes contain these keys, and descriptors these names. If a new version
// of the library changes them, Cairn must keep the old tables for existing data.
func TestSortKeysAreStable(t *testing.T) {
	sum := sha256.New()
	for _, c := range Collations() {
		if fmt.Fprint(sum, c.Name); c.IsLinguistic() {
			fmt.Fprint(sum, c.sortKey("aA åäöñ ch ll ß İı ё ω 中 か 한 10"))
		}
	}
	root, err := CollationNamed("und-x-icu")
	if err != nil {
		t.Fatal(err)
	}
	for r := range unicode.MaxRune / 8 {
		fmt.Fprint(sum, root.sortKey(string(r)))
	}
	if got, want := fmt.Sprintf("%.8x", sum.Sum(nil)), "3a46a3186a97c9a1"; got != want {
		t.Errorf("the keys' hash is %s, and was %s", got, want)
	}
}
