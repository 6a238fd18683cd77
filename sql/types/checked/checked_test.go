package checked

import (
	"math"
	"math/big"
	"testing"
)

func TestBoundariesAgreeWithBigIntegers(t *testing.T) {
	values := []int64{0, 1, 2, 1 << 31, 1 << 32, 3037000499, 3037000500, 1 << 62, math.MaxInt64}
	for _, v := range values {
		values = append(values, -v, -v-1)
	}
	for name, operation := range map[string]struct {
		checked func(a, b int64) (int64, bool)
		exact   func(result, a, b *big.Int) *big.Int
	}{"+": {Add, (*big.Int).Add}, "-": {Subtract, (*big.Int).Sub}, "*": {Multiply, (*big.Int).Mul}} {
		for _, a := range values {
			for _, b := range values {
				want := operation.exact(new(big.Int), big.NewInt(a), big.NewInt(b))
				got, ok := operation.checked(a, b)
				if ok != want.IsInt64() || (ok && got != want.Int64()) {
					t.Errorf("%d %s %d = %d, %v, want %s", a, name, b, got, ok, want)
				}
			}
		}
	}
}
