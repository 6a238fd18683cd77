package functions

import (
	"cmp"
	_ "embed"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/regex"
)

// This file has what only extensions use.

// RegisterMembers registers the functions in the table of an extension, which has the fields of pg_proc.tsv and the
// symbol of each function in PostgreSQL's source. d has the implementations by signature or by symbol. Those of the I/O
// functions of types, and of the symbols that pg_catalog has, can be left out. RegisterMembers must only be called from
// init functions, and panics if a function has no implementation.
func (d Definitions) RegisterMembers(table string) {
	for _, f := range parseDeclarations(table) {
		implementation := cmp.Or(d[f.signature()], d[f.symbol], f.asInputOutput(), types.Implementation(f.symbol))
		if implementation == nil {
			panic("functions: no implementation of " + f.signature())
		}
		o := *implementation
		f.complete(&o)
		types.Register(o)
	}
}

// asInputOutput returns the implementation of an I/O function, or nil if f is not one.
func (f *declaration) asInputOutput() *types.Overload {
	reads := slices.Contains(f.args, "cstring") || slices.Contains(f.args, "internal")
	writes := f.ret == "cstring" || strings.HasSuffix(f.name, "send")
	if reads || writes || strings.HasSuffix(f.name, "typmod_in") {
		return &types.Overload{Bind: types.InputOutputFunction(f.name)}
	}
	return nil
}

// BuiltIn returns the function of pg_catalog that has a signature. It panics if there is none.
func BuiltIn(signature string) *types.Overload {
	name, arguments, _ := strings.Cut(strings.TrimSuffix(signature, ")"), "(")
	isNamed := func(t *types.T, name string) bool { return t.Name == name }
	for _, o := range types.Functions(name) {
		if slices.EqualFunc(o.Args, splitList(arguments), isNamed) {
			return o
		}
	}
	panic("functions: no function " + signature)
}

// TextResult returns the outcome of a function whose result is of the bytes family.
func TextResult(text string, err error) (types.Datum, error) { return types.String(text), err }

// ElementsWithoutNulls returns the elements of an array, or error 22004 if one is NULL.
func ElementsWithoutNulls(array types.Datum) ([]types.Datum, error) {
	elements := array.Array().Elems
	if slices.ContainsFunc(elements, func(e types.Datum) bool { return e.Null }) {
		return nil, pgerror.New(pgerror.NullValueNotAllowed, "array must not contain nulls")
	}
	return elements, nil
}

// Floats returns the values of float datums, which must not be NULL.
func Floats(elements []types.Datum) []float64 {
	values := make([]float64, len(elements))
	for i, e := range elements {
		values[i] = e.Float()
	}
	return values
}

// Ordering defines the comparison functions of a type, which are named after it: t_cmp, t_eq, t_lt and so on.
func (d Definitions) Ordering(t *types.T) {
	arguments := "(" + t.Name + "," + t.Name + ")"
	d.Scalar(t.Name+"_cmp"+arguments, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(types.Compare(t, a[0], a[1]))), nil
	})
	for suffix, signs := range map[string][]int{
		"_eq": {0}, "_ne": {-1, 1}, "_lt": {-1}, "_le": {-1, 0}, "_gt": {1}, "_ge": {0, 1},
	} {
		d.Scalar(t.Name+suffix+arguments, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(slices.Contains(signs, types.Compare(t, a[0], a[1]))), nil
		})
	}
}

// Commuted defines a function of two arguments as the one with the signature of, which takes them in the other order.
func (d Definitions) Commuted(signature, of string) {
	o := d[of]
	d.Bind(signature, func(args []*types.T, ret *types.T) types.EvalFunc {
		eval := o.Eval
		if eval == nil {
			eval = o.Bind([]*types.T{args[1], args[0]}, ret)
		}
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return eval(ctx, []types.Datum{a[1], a[0]})
		}
	})
}

// Cached returns a function that is like parse, but remembers its results. It is safe for concurrent use.
func Cached[V any](parse func(string) (V, error)) func(string) (V, error) {
	var cache regex.Cache[string, V]
	return func(text string) (V, error) { return regex.Cached(&cache, text, parse) }
}
