package types

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"testing"
	"unicode"

	"github.com/cairndb/cairn/sql/types/sortkey"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestSortKeysAreStable guards stored data: indexes contain these keys, and descriptors these names. If a new version
// of the library changes them, sortkey.Version must change too.
func TestSortKeysAreStable(t *testing.T) {
	tier.Integration(t)
	sum := sha256.New()
	for _, c := range Collations() {
		if fmt.Fprint(sum, c.Name); c.IsLinguistic() {
			fmt.Fprint(sum, c.Rules.Key("aA åäöñ ch ll ß İı ё ω 中 か 한 10"))
		}
	}
	root, err := CollationNamed("und-x-icu")
	if err != nil {
		t.Fatal(err)
	}
	for r := range unicode.MaxRune / 8 {
		fmt.Fprint(sum, root.Rules.Key(string(r)))
	}
	if got, want := fmt.Sprintf("%s %.8x", sortkey.Version, sum.Sum(nil)), "23.1 310d548a34d915cd"; got != want {
		t.Errorf("the keys' hash is %s, and was %s", got, want)
	}
}

func TestUnusedCollationsAreForgotten(t *testing.T) {
	used := CollationDefinition{OID: firstUserCollationOID, Name: "used", Provider: ICUProvider, Locale: "de"}
	unused := used
	unused.Name = "unused"
	kept, _ := used.Collation()
	if _, err := unused.Collation(); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the unused collation to be forgotten", func() bool {
		runtime.GC()
		_, known := definedCollations.Load(unused)
		return !known
	})
	if again, _ := used.Collation(); again != kept {
		t.Error("a collation that is in use has lost its identity")
	}
}
