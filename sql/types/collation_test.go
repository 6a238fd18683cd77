package types

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"slices"
	"strings"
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

// TestTailoring checks that a new definition has the order of its language, and that one which release 0.1.0 has stored
// keeps its own. The hash guards the stored keys of the new definitions.
func TestTailoring(t *testing.T) {
	sum := sha256.New()
	for _, c := range []struct {
		provider              byte
		locale, old, tailored string
	}{
		{ICUProvider, "nb-NO", "ærlig ål and øl ost", "and ost ærlig øl ål"},
		{LibcProvider, "nb_NO.UTF-8", "ærlig ål and øl ost", "and ost ærlig øl ål"},
		{LibcProvider, "no_NO", "ærlig ål and øl ost", "and ost ærlig øl ål"},
		{ICUProvider, "sr-Latn", "ča cb", "cb ča"}, {LibcProvider, "bs_BA", "ča cb", "cb ča"},
		{LibcProvider, "gl_ES", "ña nb", "nb ña"}, {LibcProvider, "ast_ES", "ña nb", "nb ña"},
		{ICUProvider, "fr-CA", "coté côte", "côte coté"}, {LibcProvider, "fr_CA", "coté côte", "côte coté"},
		{ICUProvider, "th", "a-c ab", "ab a-c"}, {ICUProvider, "fa", "ب z ا", "ا ب z"},
		{ICUProvider, "tt", "я z", "z я"}, {ICUProvider, "am", "z ሀ", "ሀ z"},
	} {
		old := CollationDefinition{Provider: c.provider, Locale: c.locale, CType: c.locale}
		tailored, err := old.ForNewObject()
		if err != nil {
			t.Fatal(err)
		}
		for d, words := range map[CollationDefinition]string{old: c.old, tailored: c.tailored} {
			rules := d.mustBuild().Rules
			byKey := func(a, b string) int { return strings.Compare(rules.Key(a), rules.Key(b)) }
			if !slices.IsSortedFunc(strings.Fields(words), byKey) {
				t.Errorf("%+v does not have the order %s", d, words)
			}
		}
		fmt.Fprint(sum, tailored.mustBuild().Rules.Key(c.tailored))
	}
	if got, want := fmt.Sprintf("%.8x", sum.Sum(nil)), "fd8f112fff870965"; got != want {
		t.Errorf("the keys' hash is %s, and was %s", got, want)
	}
}
