package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// A bit string is stored with one byte per bit, so the helpers for bytea also work for it.
func defineBitStrings(d Definitions) {
	length := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(len(a[0].S))), nil
	}
	d.Scalar("length(bit)", length)
	d.Scalar("bit_length(bit)", length)
	d.Scalar("octet_length(bit)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(len(a[0].S)+7) / 8), nil
	})
	d.Scalar("bit_count(bit)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(strings.Count(a[0].S, "1"))), nil
	})
	d.Scalar("position(bit,bit)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].S == "" {
			return types.Int(0), nil
		}
		return types.Int(int64(strings.Index(a[0].S, a[1].S) + 1)), nil
	})
	d.Scalar("substring(bit,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(subbytes(a[0].S, max(a[1].I-1, 0), int64(len(a[0].S)))), nil
	})
	d.Scalar("substring(bit,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		start, end, err := bounds(a[1].I, a[2].I)
		return types.String(subbytes(a[0].S, start, end)), err
	})
	d.Scalar("overlay(bit,bit,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return overlay(a, int64(len(a[1].S)), subbytes)
	})
	d.Scalar("overlay(bit,bit,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return overlay(a, a[3].I, subbytes)
	})
	index := func(a []types.Datum) error {
		if a[1].I < 0 || a[1].I >= int64(len(a[0].S)) {
			return pgerror.Newf(pgerror.ArraySubscriptError, "bit index %d out of valid range (0..%d)", a[1].I,
				len(a[0].S)-1)
		}
		return nil
	}
	d.Scalar("get_bit(bit,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if err := index(a); err != nil {
			return types.DNull, err
		}
		return types.Int(int64(a[0].S[a[1].I] - '0')), nil
	})
	d.Scalar("set_bit(bit,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if err := index(a); err != nil {
			return types.DNull, err
		}
		if a[2].I != 0 && a[2].I != 1 {
			return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "new bit must be 0 or 1")
		}
		return types.String(a[0].S[:a[1].I] + string('0'+rune(a[2].I)) + a[0].S[a[1].I+1:]), nil
	})
	for name, op := range map[string]func(x, y byte) byte{
		"and": func(x, y byte) byte { return x & y },
		"or":  func(x, y byte) byte { return x | y },
		"xor": func(x, y byte) byte { return x ^ y },
	} {
		d.Aggregate("bit_"+name+"(bit)", Always(func() types.Accumulator {
			return &fold{combine: func(_ *types.Context, a, b types.Datum) (types.Datum, error) {
				return types.CombineBits(a.S, b.S, strings.ToUpper(name), op)
			}}
		}))
	}
}

// fold is an aggregate that applies a binary function to its values in turn.
type fold struct {
	combine func(ctx *types.Context, a, b types.Datum) (types.Datum, error)
	value   types.Datum
	some    bool
}

func (f *fold) Add(ctx *types.Context, a []types.Datum) (err error) {
	if !f.some {
		f.value, f.some = a[0], true
		return nil
	}
	f.value, err = f.combine(ctx, f.value, a[0])
	return err
}

func (f *fold) Result(*types.Context) (types.Datum, error) {
	if !f.some {
		return types.DNull, nil
	}
	return f.value, nil
}

func (f *fold) MemoryBytes() int64 { return 2*datumBytes + int64(len(f.value.S)) }

func (f *fold) Merge(ctx *types.Context, o types.Accumulator) error {
	if other := o.(*fold); other.some {
		return f.Add(ctx, []types.Datum{other.value})
	}
	return nil
}
