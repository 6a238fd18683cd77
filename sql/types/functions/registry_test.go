package functions

import (
	"sort"
	"testing"
)

// TestDeclarations checks that the rows of pg_proc.tsv and the implementations correspond one to one.
func TestDeclarations(t *testing.T) {
	implementations := define()
	seen := make(map[string]bool)
	for _, f := range parseDeclarations(declarationData) {
		seen[f.signature()] = true
		if implementations[f.signature()] == nil {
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
