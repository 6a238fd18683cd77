package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// TIDOf returns the value of the system column ctid for a row of t, which must include the primary key.
func (b *Builder) TIDOf(t *catalog.Table, row []TableColumn) Scalar {
	var key []Scalar
	var ts []*types.T
	for _, c := range t.Primary.Columns {
		key, ts = append(key, b.Variable(FindColumn(row, c.Column))), append(ts, t.Column(c.Column).Type)
	}
	call := strictCall("ctid", types.Tid, key, func(_ *types.Context, key []types.Datum) (types.Datum, error) {
		return rowenc.TID(ts, key)
	})
	call.Function.Overload.Args, call.Function.Meaning = ts, types.KeyToTID
	return call
}

// IsTIDOf reports whether s is a result of TIDOf.
func IsTIDOf(s Scalar) bool {
	c, ok := s.(*Call)
	return ok && c.Function.Meaning == types.KeyToTID
}

// KeyInTID returns the columns of the primary key, and their types, if s is a result of TIDOf that can be inverted.
// Otherwise it returns nil.
func KeyInTID(s Scalar) ([]Scalar, []*types.T) {
	if c, ok := s.(*Call); ok && IsTIDOf(c) && rowenc.CanDecodeTID(c.Function.Overload.Args) {
		return c.Arguments, c.Function.Overload.Args
	}
	return nil, nil
}

// KeyOfTID returns column i of the primary key, whose columns have the types ts, of the row with a given ctid. The
// value is NULL if no row can have that ctid.
func KeyOfTID(tid Scalar, ts []*types.T, i int) Scalar {
	decode := func(_ *types.Context, arguments []types.Datum) (types.Datum, error) {
		if key := rowenc.KeyOfTID(ts, arguments[0]); key != nil {
			return key[i], nil
		}
		return types.DNull, nil
	}
	return strictCall("key_of_ctid", ts[i], []Scalar{tid}, decode)
}

// KeysOfTIDs returns the results of rowenc.TIDSegment.Keys for a key of the type t. Both are NULL if there are no keys.
func KeysOfTIDs(s rowenc.TIDSegment, t *types.T, low, high Scalar) (first, last Scalar) {
	bound := func(name string, pick func(a, b int64) int64) Scalar {
		eval := func(_ *types.Context, tids []types.Datum) (types.Datum, error) {
			if first, last, ok := s.Keys(tids[0], tids[1]); ok {
				return types.Int(pick(first, last)), nil
			}
			return types.DNull, nil
		}
		return strictCall(name, t, []Scalar{low, high}, eval)
	}
	return bound("first_key_of_ctids", func(first, _ int64) int64 { return first }),
		bound("last_key_of_ctids", func(_, last int64) int64 { return last })
}

// TIDWithin returns one condition for several comparisons of tid, a result of TIDOf, with bounds. Each comparison must
// be <, <=, > or >=. The condition is cheaper, because it need not build the ctid.
func TIDWithin(tid *Call, comparisons []types.Comparison, bounds []Scalar) Scalar {
	ts := tid.Function.Overload.Args
	eval := func(_ *types.Context, arguments []types.Datum) (types.Datum, error) {
		for i, name := range comparisons {
			order, err := rowenc.CompareTID(ts, arguments[:len(ts)], arguments[len(ts)+i])
			if err != nil {
				return types.DNull, err
			}
			if (order < 0 && name[0] == '>') || (order > 0 && name[0] == '<') || (order == 0 && len(name) == 1) {
				return types.Bool(false), nil
			}
		}
		return types.Bool(true), nil
	}
	return strictCall("ctid_within", types.Boolean, slices.Concat(tid.Arguments, bounds), eval)
}

// MayHaveTIDs returns the result of rowenc.MayHaveTIDs.
func MayHaveTIDs(ts []*types.T, low, high Scalar) Scalar {
	eval := func(_ *types.Context, tids []types.Datum) (types.Datum, error) {
		return types.Bool(rowenc.MayHaveTIDs(ts, tids[0], tids[1])), nil
	}
	return strictCall("may_have_ctids", types.Boolean, []Scalar{low, high}, eval)
}

// strictCall is InternalCall for an immutable function that cannot fail and returns NULL if an argument is NULL.
func strictCall(name string, t *types.T, arguments []Scalar, eval types.EvalFunc) *Call {
	call := InternalCall(name, 'i', t, arguments, eval)
	f := call.Function
	f.CalledOnNull, f.Overload.CalledOnNull, f.Leakproof = false, false, true
	return call
}
