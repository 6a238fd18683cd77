package mysqltypes

import "testing"

// TestModesKeepTheirValues protects declaration.View.Mode, which descriptors and dumps store.
func TestModesKeepTheirValues(t *testing.T) {
	stored := []Mode{
		ANSIQuotes, PipesAsConcat, NoBackslashEscapes, HighNotPrecedence, RealAsFloat, AnyValues, ZeroIsValue,
		SignedSubtraction, Lax, ZeroDates, EscapesKnown,
	}
	for bit, mode := range stored {
		if mode != 1<<bit {
			t.Errorf("the flag of bit %d has become %#x", bit, mode)
		}
	}
}
