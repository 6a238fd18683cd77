package functions

import (
	_ "embed"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/pgdata"
	"github.com/cairndb/cairn/sql/types/regex"
)

// test/sql/tables generates the declarations of the members of most extensions. The functions of citext, pg_trgm
// and uuid-ossp are declared with those of pg_catalog.

//go:embed extension_functions.tsv
var memberFunctionData string

//go:embed extension_operators.tsv
var memberOperatorData string

//go:embed extension_casts.tsv
var memberCastData string

// defineMembers returns the implementations of the functions in extension_functions.tsv.
func defineMembers() definitions {
	d := definitions{}
	for _, group := range []func(definitions){
		defineCrypto, defineHstore, defineLtree, defineIntarray, defineCube, defineDistances, definePGP,
		defineFuzzyMatching, defineTableFunctions, defineUnaccent, defineVectors, defineProductNumbers,
	} {
		group(d)
	}
	for _, f := range parseDeclarations(memberFunctionData) {
		if slices.Contains(f.args, "cstring") || slices.Contains(f.args, "internal") || f.ret == "cstring" ||
			strings.HasSuffix(f.name, "send") || strings.HasSuffix(f.name, "typmod_in") {
			d.bind(f.signature(), types.InputOutputFunction(f.name))
		}
	}
	return d
}

// registerMembers registers the functions, casts and operators of extensions.
func registerMembers() {
	implementations := defineMembers()
	for _, f := range parseDeclarations(memberFunctionData) {
		if o := implementations[f.signature()]; o != nil {
			f.complete(o)
			types.Register(*o)
		}
	}
	oid := func(text string) types.OID {
		n, _ := strconv.ParseUint(text, 10, 32)
		return types.OID(n)
	}
	contexts := map[string]types.CastContext{
		"i": types.ImplicitCast, "a": types.AssignmentCast, "e": types.ExplicitCast,
	}
	for _, c := range pgdata.Rows(memberCastData) {
		types.RegisterCast(oid(c[0]), contexts[c[1]])
	}
	for _, c := range pgdata.Rows(memberOperatorData) {
		o := *types.MemberByOID(oid(c[2]))
		o.Procedure, o.ProcedureOID, o.OID = o.Name, o.OID, oid(c[0])
		o.Commutator, o.Negator, o.Mergeable, o.Hashable = oid(c[3]), oid(c[4]), c[5] == "t", c[6] == "t"
		o.Compares = types.Comparison(c[7])
		types.RegisterOperator(c[1], o)
	}
}

// ordering defines the comparison functions of a type, which are named after it: t_cmp, t_eq, t_lt and so on.
func (d definitions) ordering(t *types.T) {
	arguments := "(" + t.Name + "," + t.Name + ")"
	d.scalar(t.Name+"_cmp"+arguments, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(types.Compare(t, a[0], a[1]))), nil
	})
	for suffix, signs := range map[string][]int{
		"_eq": {0}, "_ne": {-1, 1}, "_lt": {-1}, "_le": {-1, 0}, "_gt": {1}, "_ge": {0, 1},
	} {
		d.scalar(t.Name+suffix+arguments, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(slices.Contains(signs, types.Compare(t, a[0], a[1]))), nil
		})
	}
}

// commuted defines a function of two arguments as the one with the signature of, which takes them in the other order.
func (d definitions) commuted(signature, of string) {
	o := d[of]
	d.bind(signature, func(args []*types.T, ret *types.T) types.EvalFunc {
		eval := o.Eval
		if eval == nil {
			eval = o.Bind([]*types.T{args[1], args[0]}, ret)
		}
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return eval(ctx, []types.Datum{a[1], a[0]})
		}
	})
}

// cached returns a function that is like parse, but remembers its results. It is safe for concurrent use.
func cached[V any](parse func(string) (V, error)) func(string) (V, error) {
	var cache regex.Cache[string, V]
	return func(text string) (V, error) { return regex.Cached(&cache, text, parse) }
}
