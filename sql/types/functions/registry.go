package functions

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed pg_proc.tsv
var declarationData string

// definitions maps signatures to implementations.
type definitions map[string]*types.Overload

func (d definitions) add(signature string, o types.Overload) {
	if d[signature] != nil {
		panic("functions: defined twice: " + signature)
	}
	d[signature] = &o
}

// scalar defines a scalar function whose implementation does not depend on the actual argument types.
func (d definitions) scalar(signature string, eval types.EvalFunc) {
	d.add(signature, types.Overload{Eval: eval})
}

// bind defines a scalar function whose implementation depends on the actual argument types.
func (d definitions) bind(signature string, bind func(args []*types.T, ret *types.T) types.EvalFunc) {
	d.add(signature, types.Overload{Bind: bind})
}

// rows defines a set-returning function.
func (d definitions) rows(signature string, rows types.RowsFunc) {
	d.add(signature, types.Overload{Kind: types.SetFunction, Rows: rows})
}

// bindRows defines a set-returning function whose implementation depends on the actual argument types.
func (d definitions) bindRows(signature string, bind func(args []*types.T, ret *types.T) types.RowsFunc) {
	d.add(signature, types.Overload{Kind: types.SetFunction, BindRows: bind})
}

// aggregate defines an aggregate that skips rows with a NULL argument.
func (d definitions) aggregate(
	signature string, accumulate func(args []*types.T, ret *types.T) func() types.Accumulator,
) {
	d.add(signature, types.Overload{Kind: types.AggregateFunction, Accumulate: accumulate})
}

// aggregateNulls defines an aggregate that also receives rows with NULL arguments.
func (d definitions) aggregateNulls(
	signature string, accumulate func(args []*types.T, ret *types.T) func() types.Accumulator,
) {
	d.add(signature, types.Overload{Kind: types.AggregateFunction, Accumulate: accumulate, CalledOnNull: true})
}

// window defines a window function.
func (d definitions) window(signature string, window func(args []*types.T, ret *types.T) types.WindowFunc) {
	d.add(signature, types.Overload{Kind: types.WindowFunction, Window: window, CalledOnNull: true})
}

// define returns all of the package's implementations.
func define() definitions {
	d := definitions{}
	for _, group := range []func(definitions){
		defineStrings, defineBytes, defineRegularExpressions, defineMath, defineNumeric, defineTime, defineTimeFormats,
		defineJSONBuilding, defineJSON, defineJSONRecords, defineArrays, defineSets, defineSequences, defineSession,
		defineCatalog, definePrivileges, defineEnums, defineAggregates, defineStatistics, defineOrderedSets,
		defineHypotheticalSets, defineWindows, defineBitStrings, defineNetworks, defineMoney, defineRanges,
		defineJSONPaths, defineTextSearch, defineGeometry, defineCitext, defineUUIDs, defineXML,
		defineHashes, defineTypeLimits, defineLargeObjects, defineLargeObjectValues, defineMonitoring,
		defineConstants, defineArrayOrder, defineInputValidity,
	} {
		group(d)
	}
	return d
}

// declaration is a row of pg_proc.tsv.
type declaration struct {
	oid           types.OID
	name          string
	kind          byte // pg_proc.prokind: f, a or w
	args          []string
	variadic      bool
	argNames      []string
	ret           string
	volatility    byte
	strict, setOf bool
	outs          []string // name:type
	defaults      string
	withinGroup   bool
	directArgs    int
	symbol        string // only in extension_functions.tsv
	description   string
}

func (f *declaration) signature() string { return f.name + "(" + strings.Join(f.args, ",") + ")" }

func splitList(s string) []string {
	if s == "" {
		return nil
	}
	return strings.Split(s, ",")
}

// parseDeclarations parses pg_proc.tsv. It panics on malformed input, because the table is generated.
func parseDeclarations(table string) []declaration {
	var out []declaration
	for _, c := range pgdata.Rows(table) {
		oid, err := strconv.ParseUint(c[0], 10, 32)
		if err != nil || len(c) < 16 {
			panic("functions: pg_proc.tsv: " + c[0])
		}
		direct, _ := strconv.Atoi(c[14])
		out = append(out, declaration{
			oid: types.OID(oid), name: c[1], kind: c[2][0], args: splitList(c[3]), variadic: c[4] != "",
			argNames: splitList(c[6]), ret: c[7], volatility: c[8][0], strict: c[9] != "", setOf: c[10] != "",
			outs: splitList(c[11]), defaults: c[12], withinGroup: c[13] == "o" || c[13] == "h", directArgs: direct,
			description: c[15], symbol: strings.Join(c[16:], ""),
		})
	}
	return out
}

func init() {
	implementations := define()
	var overloads []types.Overload
	for _, f := range parseDeclarations(declarationData) {
		if o := implementations[f.signature()]; o != nil {
			f.complete(o)
			overloads = append(overloads, *o)
		}
	}
	types.Register(slices.Concat(overloads, xmlSyntax(), sqlJSON())...)
	registerMembers()
	types.RegisterPathDatetimeParser(readPathDatetime)
}

// complete fills in an overload's catalog information from its declaration.
func (f *declaration) complete(o *types.Overload) {
	o.OID, o.Name, o.Variadic, o.ArgNames = f.oid, f.name, f.variadic, f.argNames
	o.Volatility, o.Description, o.Symbol = f.volatility, f.description, f.symbol
	if o.Kind == types.ScalarFunction || o.Kind == types.SetFunction {
		o.CalledOnNull = !f.strict
	}
	for _, name := range f.args {
		o.Args = append(o.Args, typeNamed(name))
	}
	o.Return = typeNamed(f.ret)
	for _, out := range f.outs {
		name, typeName, _ := strings.Cut(out, ":")
		o.ReturnNames = append(o.ReturnNames, name)
		o.ReturnTypes = append(o.ReturnTypes, typeNamed(typeName))
	}
	if len(o.ReturnTypes) == 1 {
		o.OutName = o.ReturnNames[0]
		o.ReturnTypes, o.ReturnNames = nil, nil
	}
	o.WithinGroup = f.withinGroup
	if f.withinGroup {
		o.OrderedSetArgs = f.directArgs
	}
	if f.defaults != "" {
		values := strings.Split(f.defaults, ", ")
		first := len(o.Args) - len(values)
		for i, value := range values {
			o.Defaults = append(o.Defaults, defaultValue(o.Args[first+i], value))
		}
	}
}

// defaultValue parses an argument's default, in the form that pg_get_expr prints.
func defaultValue(t *types.T, text string) types.Datum {
	text, _, _ = strings.Cut(text, "::")
	if text == "NULL" {
		return types.DNull
	}
	value, err := types.Parse(&types.Context{}, t, strings.Trim(text, "'"))
	if err != nil {
		panic(fmt.Sprintf("functions: default %s: %v", text, err))
	}
	return value
}

func typeNamed(name string) *types.T {
	t, ok := types.ByName(name)
	if !ok {
		t, ok = types.MemberType(name)
	}
	if !ok {
		panic("functions: no type " + name)
	}
	return t
}

// sessionOf returns the session, or 55000 if there is none.
func sessionOf(ctx *types.Context) (types.SessionFunctions, error) {
	if ctx.Session() == nil {
		return nil, pgerror.New(pgerror.ObjectNotInPrerequisiteState, "function cannot be called outside of a session")
	}
	return ctx.Session(), nil
}

// textArray converts a slice of strings to a text[] datum.
func textArray(items []string) types.Datum {
	elements := make([]types.Datum, len(items))
	for i, item := range items {
		elements[i] = types.String(item)
	}
	return arrayOf(types.Text, elements)
}

// arrayOf returns a one-dimensional array, or the empty array if there are no elements.
func arrayOf(element *types.T, elements []types.Datum) types.Datum {
	a := &types.Array{Elem: element, Elems: elements}
	if len(elements) > 0 {
		a.Dims, a.Bounds = []int32{int32(len(elements))}, []int32{1}
	}
	return types.ArrayOf(a)
}

// sliceRows is a RowSource over precomputed rows.
type sliceRows struct {
	rows [][]types.Datum
	next int
}

func (s *sliceRows) Next() ([]types.Datum, bool, error) {
	if s.next >= len(s.rows) {
		return nil, false, nil
	}
	s.next++
	return s.rows[s.next-1], true, nil
}

// valueRows is a single-column RowSource over precomputed values.
type valueRows struct {
	values []types.Datum
	next   int
}

func (s *valueRows) Next() ([]types.Datum, bool, error) {
	if s.next >= len(s.values) {
		return nil, false, nil
	}
	s.next++
	return s.values[s.next-1 : s.next], true, nil
}

// funcRows adapts a function to the RowSource interface.
type funcRows func() ([]types.Datum, bool, error)

func (f funcRows) Next() ([]types.Datum, bool, error) { return f() }
