package incremental

import (
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// This file has the functions with which a query computes a view's rows from the stored ones. SQL cannot name them.

// Combine returns the aggregate function that adds up encoded states.
func Combine() *types.Bound {
	arguments := []*types.T{types.Bytea}
	return &types.Bound{
		Overload: &types.Overload{
			Name: "combine_states", Kind: types.AggregateFunction, Args: arguments, Return: types.Bytea,
			Volatility: 'i', OrderedSetArgs: -1,
		},
		Args: arguments, Return: types.Bytea, NewAccumulator: func() types.Accumulator { return &combination{} },
	}
}

// combination is the accumulator of Combine. Most groups have one partial row, which it need not decode.
type combination struct {
	first  []byte
	others State
}

func (c *combination) Add(_ *types.Context, a []types.Datum) error {
	if c.first == nil {
		c.first = []byte(a[0].S)
		return nil
	}
	return c.others.AddEncoded(a[0].S)
}

func (c *combination) Result(*types.Context) (types.Datum, error) {
	if !c.others.IsEmpty() {
		if err := c.others.AddEncoded(string(c.first)); err != nil {
			return types.DNull, err
		}
		c.first, c.others = []byte(c.others.Encode()), State{}
	}
	return types.String(string(c.first)), nil
}

func (c *combination) MemoryBytes() int64 { return 48 + int64(cap(c.first)) + c.others.Bytes() }

// Bytes estimates the memory that s holds.
func (s *State) Bytes() (bytes int64) {
	for i := range s.terms {
		bytes += int64(s.terms[i].total.BitLen() / 8)
	}
	return bytes + 48*int64(cap(s.terms))
}

// HasRows returns the condition that a group with the given combined state exists.
func HasRows(state plan.Scalar) plan.Scalar {
	return plan.InternalCall("has_rows", 'i', types.Boolean, []plan.Scalar{state},
		func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			rows, err := CountRows(a[0].S)
			return types.Bool(rows > 0), err
		})
}

// Result returns the value of a count, sum or average for a combined state.
func (s *Shape) Result(a Aggregate, state plan.Scalar) plan.Scalar {
	grouped := len(s.Groups) > 0
	return plan.InternalCall("final_value", 'i', a.Result, []plan.Scalar{state},
		func(_ *types.Context, d []types.Datum) (types.Datum, error) {
			if grouped && d[0].S == "" {
				// The group does not exist. A condition such as 1 / count(*) > 0 may be tested before HasRows.
				return types.DNull, nil
			}
			return a.result(d[0].S)
		})
}

// InputBounds returns the inclusive lower and the exclusive upper bound of the entries of a group's input rows.
func (s *Shape) InputBounds(a Aggregate, group []plan.Scalar) (low, high plan.Scalar) {
	bound := func(name string, adjust func([]byte) []byte) plan.Scalar {
		return plan.InternalCall(name, 'i', types.Bytea, group,
			func(_ *types.Context, d []types.Datum) (types.Datum, error) {
				prefix, err := s.AppendInputPrefix(nil, a, d)
				return types.String(string(adjust(prefix))), err
			})
	}
	return bound("first_input", func(b []byte) []byte { return b }), bound("end_of_inputs", keys.PrefixEnd)
}

// EncodeInput returns the value of the state column in an input row.
func (a Aggregate) EncodeInput(input types.Datum) types.Datum {
	return types.String(string(rowenc.AppendValue(nil, a.Input, input)))
}

// DecodeInput returns the inverse of EncodeInput for an expression. NULL stays NULL.
func (a Aggregate) DecodeInput(stored plan.Scalar) plan.Scalar {
	return plan.InternalCall("input_value", 'i', a.Result, []plan.Scalar{stored},
		func(_ *types.Context, d []types.Datum) (types.Datum, error) {
			if d[0].Null {
				return types.DNull, nil
			}
			return rowenc.DecodeValue([]byte(d[0].S), a.Input)
		})
}
