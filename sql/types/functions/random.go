package functions

import (
	"math"
	"math/rand/v2"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// unseeded is the process-wide source of random numbers.
type unseeded struct{}

func (unseeded) Uint64() uint64 { return rand.Uint64() }

func generatorOf(ctx *types.Context) *rand.Rand {
	if ctx.Random != nil {
		return rand.New(ctx.Random)
	}
	return rand.New(unseeded{})
}

func defineRandom(d Definitions) {
	d.Scalar("random()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		return types.Float(generatorOf(ctx).Float64()), nil
	})
	d.Scalar("random_normal(float8,float8)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Float(a[0].Float() + a[1].Float()*generatorOf(ctx).NormFloat64()), nil
	})
	d.Scalar("random(int4,int4)", randomInteger)
	d.Scalar("random(int8,int8)", randomInteger)
	d.Scalar("random(numeric,numeric)", randomNumeric)
	d.Scalar("setseed(float8)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		seed := a[0].Float()
		if !(seed >= -1 && seed <= 1) {
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue,
				"setseed parameter %s is out of allowed range [-1,1]", types.AppendText(nil, ctx, types.Float8, a[0]))
		}
		ctx.Random = rand.NewPCG(math.Float64bits(seed), 0x9e3779b97f4a7c15)
		return types.Datum{}, nil
	})
}

func errRandomBounds() error {
	return pgerror.New(pgerror.InvalidParameterValue, "lower bound must be less than or equal to upper bound")
}

func randomInteger(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	low, high := a[0].I, a[1].I
	switch {
	case low > high:
		return types.DNull, errRandomBounds()
	case low == math.MinInt64 && high == math.MaxInt64:
		return types.Int(int64(generatorOf(ctx).Uint64())), nil
	}
	return types.Int(low + int64(generatorOf(ctx).Uint64N(uint64(high-low)+1))), nil
}

// randomNumeric returns a value with the larger scale of the two bounds.
func randomNumeric(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	for i, name := range []string{"lower", "upper"} {
		switch bound := a[i].Decimal(); {
		case isNaN(bound):
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "%s bound cannot be NaN", name)
		case bound.Form == apd.Infinite:
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "%s bound cannot be infinity", name)
		}
	}
	width := add(subtract(a[1].Decimal(), a[0].Decimal()), apd.New(0, 0))
	if width.Sign() < 0 {
		return types.DNull, errRandomBounds()
	}
	// Eight more bytes than the width has make the bias of the remainder negligible.
	bytes, generator := make([]byte, width.Coeff.BitLen()/8+9), generatorOf(ctx)
	for i := range bytes {
		bytes[i] = byte(generator.Uint64())
	}
	offset, count := &apd.Decimal{Exponent: width.Exponent}, new(apd.BigInt).Add(&width.Coeff, apd.NewBigInt(1))
	offset.Coeff.Mod(new(apd.BigInt).SetBytes(bytes), count)
	return types.Decimal(add(a[0].Decimal(), offset)), nil
}
