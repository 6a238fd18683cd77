package types

import (
	"slices"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
)

func TestInternalTypesAcceptNoInput(t *testing.T) {
	harmless, refused := []*T{Cstring, Void, CharType}, 0
	for _, typ := range All() {
		if (typ.Category != 'P' && typ.Category != 'Z') || slices.Contains(harmless, typ) || typ.Elem != nil {
			continue
		}
		refused++
		for _, input := range []string{"", "1234", "12345678", "{}", "(1)"} {
			_, textErr := Parse(nil, typ, input)
			_, binaryErr := ParseBinary(nil, typ, []byte(input))
			for _, err := range []error{textErr, binaryErr} {
				if pgerror.Code(err) != pgerror.FeatureNotSupported {
					t.Errorf("%q as %s: got %v, want 0A000", input, typ.Name, err)
				}
			}
		}
	}
	if refused < 20 || PgNodeTree.Category != 'Z' {
		t.Errorf("only %d types are internal, or pg_node_tree is not", refused)
	}
}
