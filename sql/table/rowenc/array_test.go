package rowenc

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestLazyArrays(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	number := func() types.Datum { return types.Int(int64(random.Uint64()) >> random.IntN(64)) }
	text := func() types.Datum { return types.String(strings.Repeat("\x00é", random.IntN(60))) }
	for _, element := range []*types.T{types.Int8, types.Float8, types.Text} {
		typ, value := types.ArrayTypeOf(element), number
		if element == types.Text {
			value = text
		}
		for n := range 300 {
			want := make([]types.Datum, n/3)
			for i := range want {
				want[i] = value()
				if random.IntN(10) < n%3 {
					want[i] = types.DNull
				}
			}
			array := types.NewArray(element, want)
			if len(want) > 0 && n%2 == 0 {
				array.Dims, array.Bounds = []int32{1, array.Dims[0]}, []int32{-5, 300}
			}
			encoded := AppendValue(nil, typ, types.ArrayOf(array))
			for i := range want {
				d, err := DecodeValue(encoded, typ)
				if err != nil || d.ArrayElement(i) != want[i] {
					t.Fatalf("element %d of %v differs; the error is %v", i, want, err)
				}
			}
			if _, err := DecodeValue(encoded[:random.IntN(len(encoded))], typ); err == nil {
				t.Fatalf("a part of %v was accepted", want)
			}
			d, _ := DecodeValue(encoded, typ)
			clear(encoded)
			size := d.Size()
			dims, bounds := d.ArrayShape()
			if !slices.Equal(dims, array.Dims) || !slices.Equal(bounds, array.Bounds) ||
				!slices.Equal(d.Array().Elems, want) || size != d.Size() || size < types.ArrayOf(array).Size() {
				t.Fatalf("%+v was decoded as %+v, with the size %d", array, d.Array(), size)
			}
		}
	}
}
