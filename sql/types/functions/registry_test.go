package functions

import (
	"flag"
	"maps"
	"os"
	"sort"
	"strings"
	"testing"
)

var allDeclarations = flag.String("all", "", "rewrite pg_proc.tsv from this output of pg_proc.sql")

// TestDeclarations checks that the rows of pg_proc.tsv and the implementations correspond one to one. With -all, it
// rewrites pg_proc.tsv first.
func TestDeclarations(t *testing.T) {
	implementations := define()
	table := declarationData
	if *allDeclarations != "" {
		all, err := os.ReadFile(*allDeclarations)
		if err != nil {
			t.Fatal(err)
		}
		var kept strings.Builder
		wanted := maps.Clone(implementations)
		// Keep the rows of extensions and of Cairn's own functions.
		for _, f := range parseDeclarations(string(all) + declarationData) {
			if wanted[f.signature()] != nil {
				delete(wanted, f.signature())
				kept.WriteString(f.line + "\n")
			}
		}
		table = kept.String()
		if err := os.WriteFile("pg_proc.tsv", []byte(table), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	seen := make(map[string]bool)
	for _, f := range parseDeclarations(table) {
		if seen[f.signature()] = true; implementations[f.signature()] == nil {
			t.Errorf("pg_proc.tsv has %s, which isn't implemented", f.signature())
		}
	}
	var missing []string
	for signature := range implementations {
		if !seen[signature] {
			missing = append(missing, signature)
		}
	}
	sort.Strings(missing)
	for _, signature := range missing {
		t.Errorf("pg_proc.tsv lacks %s", signature)
	}
}
