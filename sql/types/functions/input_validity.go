package functions

import (
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// defineInputValidity defines the functions that test whether a text is a value of a type. They count as running
// queries, because the constraints of a domain can call any function.
func defineInputValidity(d Definitions) {
	isValid := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		invalid, err := inputError(ctx, a[0].S, a[1].S)
		return types.Bool(invalid == nil), err
	}
	d.QueryingScalar("pg_input_is_valid(text,text)", isValid)
	d.Add("pg_input_error_info(text,text)", types.Overload{RunsQueries: true, Bind: inputErrorInfo})
	d.Add("jsonb_populate_record_valid(anyelement,jsonb)", types.Overload{RunsQueries: true, Bind: canPopulate})
}

func inputErrorInfo(_ []*types.T, ret *types.T) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		invalid, err := inputError(ctx, a[0].S, a[1].S)
		if invalid == nil {
			invalid = &pgerror.Error{}
		}
		row := &types.Tuple{Type: ret, Types: slices.Repeat([]*types.T{types.Text}, 4)}
		for _, field := range []string{invalid.Message, invalid.Detail, invalid.Hint, invalid.Code} {
			row.Elems = append(row.Elems, types.Datum{S: field, Null: field == ""})
		}
		return types.TupleOf(row), err
	}
}

func canPopulate(args []*types.T, _ *types.T) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if err := requireRowType("jsonb_populate_record", args[0]); err != nil || a[1].Null {
			return types.Bool(true), err
		}
		value, err := recordOf(ctx, "jsonb_populate_record", args[0], a[0], a[1].S)
		invalid, err := judgeInput(ctx, args[0], value, err)
		return types.Bool(invalid == nil), err
	}
}

// inputError returns the reason why a text is not a value of the named type, or nil.
func inputError(ctx *types.Context, text, typeName string) (invalid *pgerror.Error, _ error) {
	s, err := SessionOf(ctx)
	if err != nil {
		return nil, err
	}
	t, err := s.TypeByName(ctx.Statement(), typeName)
	if err != nil {
		return nil, err
	}
	value, err := types.Parse(ctx, t, text)
	return judgeInput(ctx, t, value, err)
}

// judgeInput takes the result of an input function, and returns the reason why it is not a value of t, or nil.
func judgeInput(ctx *types.Context, t *types.T, value types.Datum, err error) (invalid *pgerror.Error, _ error) {
	if types.IsInputError(err) {
		invalid, _ = errors.AsType[*pgerror.Error](err)
		return invalid, nil
	}
	if err != nil || !t.HasDomain() {
		return nil, err
	}
	s, err := SessionOf(ctx)
	if err != nil {
		return nil, err
	}
	return s.DomainViolation(ctx.Statement(), t, value)
}
