package functions

import (
	"math/big"
	"testing"

	"github.com/cockroachdb/apd/v3"
)

// The numbers lie around the squares of powers of two and of three.
func TestIntegerSquareRoot(t *testing.T) {
	for i := range int64(2 * 140 * 3) {
		n := new(big.Int).Exp(big.NewInt(2+i%2), big.NewInt(i/6*2), nil)
		n.Add(n, big.NewInt(i%3-1))
		var root apd.BigInt
		integerSquareRoot(&root, new(apd.BigInt).SetMathBigInt(n))
		if want := new(big.Int).Sqrt(n); root.MathBigInt().Cmp(want) != 0 {
			t.Errorf("the root of %v is %v, not %v", n, want, &root)
		}
	}
}
