package exec

import (
	"math"
	"testing"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/vector"
)

// TestNumericKernelsMatchTypes checks that the kernels agree with sql/types, both for numerics that fit in 64 bits and
// for larger ones.
func TestNumericKernelsMatchTypes(t *testing.T) {
	texts := []string{
		"0", "0.00", "1", "1.0", "1.000000000000000000000000", "-1", "100", "1e2", "0.01", "-0.01",
		"12345678901234567890123", "9223372036854775807", "-9223372036854775808", "9223372036854775807.5",
		"0.000000000000000000000000000001", "3.14", "NaN", "Infinity", "-Infinity",
	}
	ctx := &types.Context{Ctx: t.Context()}
	n := len(texts) * len(texts)
	a, b := vector.New(types.Numeric), vector.New(types.Numeric)
	for i := range n {
		for v, text := range map[*vector.Vector]string{a: texts[i/len(texts)], b: texts[i%len(texts)]} {
			d, err := types.Parse(ctx, types.Numeric, text)
			if err != nil {
				t.Fatal(err)
			}
			v.Set(i, d)
			if got := types.Numeric.Text(ctx, v.Datum(i)); got != types.Numeric.Text(ctx, d) {
				t.Errorf("%s comes back as %s", text, got)
			}
		}
	}
	// The minimum int64 is a 64-bit Decimal if arithmetic produced it, but Large if it was parsed.
	least := vector.New(types.Numeric)
	least.Decimals[0] = vector.Decimal{Coefficient: math.MinInt64}
	least.SetNumeric(1, least.Numeric(0))
	var hashesOfLeast [2]uint64
	hashColumn(nil, least, rows{n: 2}, hashesOfLeast[:], nil)
	if least.Decimals[1].Scale != vector.Large || hashesOfLeast[0] != hashesOfLeast[1] {
		t.Errorf("the minimum int64 hashes as %v", hashesOfLeast)
	}
	all := rows{n: n}
	var hashes [2][vector.Size]uint64
	hashColumn(nil, a, all, hashes[0][:n], nil)
	hashColumn(nil, b, all, hashes[1][:n], nil)
	stored := storedColumn{t: types.Numeric, kind: kindOf(types.Numeric)}
	for i := range n {
		stored.append(b, i, i)
	}
	for i := range n {
		order := decimal.Compare(a.Numeric(i), b.Numeric(i))
		name := texts[i/len(texts)] + " and " + texts[i%len(texts)]
		if order == 0 && hashes[0][i] != hashes[1][i] {
			t.Errorf("%s are equal and hash differently", name)
		}
		if got := compareVectors(nil, a, i, b, i); (got < 0) != (order < 0) || (got > 0) != (order > 0) {
			t.Errorf("%s: %d instead of %d", name, got, order)
		}
		if equalStored(&runtime{}, a, i, &stored, i) != (order == 0) {
			t.Errorf("%s: not equal as stored", name)
		}
	}
	for name, op := range map[string]func(a, b *apd.Decimal) (*apd.Decimal, error){
		"numeric_add": types.AddNumeric, "numeric_sub": types.SubtractNumeric, "numeric_mul": types.MultiplyNumeric,
	} {
		out := vector.New(types.Numeric)
		if err := binaryKernels[name].run(out, a, b, all); err != nil {
			t.Fatal(err)
		}
		for i := range n {
			want, err := op(a.Numeric(i), b.Numeric(i))
			if err != nil {
				t.Fatal(err)
			}
			if got, want := types.Numeric.Text(ctx, out.Datum(i)), types.Numeric.Text(
				ctx, types.Decimal(want),
			); got != want {
				t.Errorf("%s of %s and %s is %s instead of %s", name, texts[i/len(texts)], texts[i%len(texts)],
					got, want)
			}
		}
	}
	// Compare the sum of every suffix of the values with arbitrary-precision addition.
	for from := range len(texts) {
		sum := &numericSum{}
		sum.grow(1)
		var want *apd.Decimal
		some := rows{}
		for i := from; i < len(texts)-3; i++ { // without NaN and the infinities
			some.selection = append(some.selection, int32(i))
			some.n++
			var err error
			if want == nil {
				want = b.Numeric(i)
			} else if want, err = types.AddNumeric(want, b.Numeric(i)); err != nil {
				t.Fatal(err)
			}
		}
		if some.n == 0 {
			break
		}
		if err := sum.add(&vector.Batch{Columns: []*vector.Vector{b}}, some, make([]int32, some.n)); err != nil {
			t.Fatal(err)
		}
		out := vector.New(types.Numeric)
		if err := sum.result(0, out, 0); err != nil {
			t.Fatal(err)
		}
		if got, want := types.Numeric.Text(ctx, out.Datum(0)), types.Numeric.Text(
			ctx, types.Decimal(want),
		); got != want {
			t.Errorf("the sum from %s on is %s instead of %s", texts[from], got, want)
		}
	}
}

func TestLikeInParts(t *testing.T) {
	for _, pattern := range []string{
		"", "%", "a", "a%", "%a", "%a%", "%ab%ba%", "a%a", "%%", "a_%", `a\%%`, "ab%ab%ab",
	} {
		for _, text := range []string{"", "a", "ab", "aba", "abba", "abab", "ababab", "a%b", "baab", "xabyybaz"} {
			l := &like{rt: &runtime{ctx: t.Context()}}
			l.splitPattern(pattern)
			got, err := l.matches(text)
			want, wantErr := types.Like(t.Context(), text, pattern, false)
			if got != want || err != nil || wantErr != nil {
				t.Errorf("%q LIKE %q is %v instead of %v (%v, %v)", text, pattern, got, want, err, wantErr)
			}
		}
	}
}
