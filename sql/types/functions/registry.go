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

// Definitions maps signatures, such as "lpad(text,int4)", to implementations.
type Definitions map[string]*types.Overload

// Add defines a function of any kind.
func (d Definitions) Add(signature string, o types.Overload) {
	if d[signature] != nil {
		panic("functions: defined twice: " + signature)
	}
	d[signature] = &o
}

// Scalar defines a scalar function whose implementation does not depend on the actual argument types.
func (d Definitions) Scalar(signature string, eval types.EvalFunc) {
	d.Add(signature, types.Overload{Eval: eval})
}

// Bind defines a scalar function whose implementation depends on the actual argument types.
func (d Definitions) Bind(signature string, bind func(args []*types.T, ret *types.T) types.EvalFunc) {
	d.Add(signature, types.Overload{Bind: bind})
}

// Rows defines a set-returning function.
func (d Definitions) Rows(signature string, rows types.RowsFunc) {
	d.Add(signature, types.Overload{Kind: types.SetFunction, Rows: rows})
}

// BindRows defines a set-returning function whose implementation depends on the actual argument types.
func (d Definitions) BindRows(signature string, bind func(args []*types.T, ret *types.T) types.RowsFunc) {
	d.Add(signature, types.Overload{Kind: types.SetFunction, BindRows: bind})
}

// Aggregate defines an aggregate that skips rows with a NULL argument.
func (d Definitions) Aggregate(
	signature string, accumulate func(args []*types.T, ret *types.T) func() types.Accumulator,
) {
	d.Add(signature, types.Overload{Kind: types.AggregateFunction, Accumulate: accumulate})
}

// AggregateNulls defines an aggregate that also receives rows with NULL arguments.
func (d Definitions) AggregateNulls(
	signature string, accumulate func(args []*types.T, ret *types.T) func() types.Accumulator,
) {
	d.Add(signature, types.Overload{Kind: types.AggregateFunction, Accumulate: accumulate, CalledOnNull: true})
}

// Window defines a window function.
func (d Definitions) Window(signature string, window func(args []*types.T, ret *types.T) types.WindowFunc) {
	d.Add(signature, types.Overload{Kind: types.WindowFunction, Window: window, CalledOnNull: true})
}

// define returns all of the package's implementations.
func define() Definitions {
	d := Definitions{}
	for _, group := range []func(Definitions){
		defineStrings, defineBytes, defineRegularExpressions, defineMath, defineNumeric, defineTime, defineTimeFormats,
		defineJSONBuilding, defineJSON, defineJSONRecords, defineArrays, defineSets, defineSequences, defineSession,
		defineCatalog, definePrivileges, defineEnums, defineAggregates, defineStatistics, defineOrderedSets,
		defineHypotheticalSets, defineWindows, defineBitStrings, defineNetworks, defineMoney, defineRanges,
		defineJSONPaths, defineTextSearch, defineGeometry, defineUUIDs, defineXML,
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
	symbol        string // only in the tables of extensions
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
		o.Args = append(o.Args, TypeNamed(name))
	}
	o.Return = TypeNamed(f.ret)
	for _, out := range f.outs {
		name, typeName, _ := strings.Cut(out, ":")
		o.ReturnNames = append(o.ReturnNames, name)
		o.ReturnTypes = append(o.ReturnTypes, TypeNamed(typeName))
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

// TypeNamed returns a type of pg_catalog or of a registered extension. It panics if there is none.
func TypeNamed(name string) *types.T {
	t, ok := types.ByName(name)
	if !ok {
		t, ok = types.MemberType(name)
	}
	if !ok {
		panic("functions: no type " + name)
	}
	return t
}

// SessionOf returns the session, or 55000 if there is none.
func SessionOf(ctx *types.Context) (types.SessionFunctions, error) {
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

// SliceRows is a RowSource over precomputed rows.
type SliceRows struct {
	Rows [][]types.Datum
	next int
}

// Next implements types.RowSource.
func (s *SliceRows) Next() ([]types.Datum, bool, error) {
	if s.next >= len(s.Rows) {
		return nil, false, nil
	}
	s.next++
	return s.Rows[s.next-1], true, nil
}

// ValueRows is a single-column RowSource over precomputed values.
type ValueRows struct {
	Values []types.Datum
	next   int
}

// Next implements types.RowSource.
func (s *ValueRows) Next() ([]types.Datum, bool, error) {
	if s.next >= len(s.Values) {
		return nil, false, nil
	}
	s.next++
	return s.Values[s.next-1 : s.next], true, nil
}

// FuncRows adapts a function to the RowSource interface.
type FuncRows func() ([]types.Datum, bool, error)

// Next implements types.RowSource.
func (f FuncRows) Next() ([]types.Datum, bool, error) { return f() }
