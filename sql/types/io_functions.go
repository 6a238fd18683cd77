package types

import (
	_ "embed"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed pgdata/io_functions.tsv
var inputOutputData string

// inputOutputFunction is one of PostgreSQL's type I/O functions. Clients look them up by name to distinguish arrays
// from other types.
type inputOutputFunction struct {
	OID        OID
	Name       string
	Arguments  []OID
	Return     OID
	Volatility byte
}

// InputOutput holds the OIDs of a type's I/O functions, with 0 for those that it lacks.
type InputOutput struct {
	Input, Output, Receive, Send, ModifierInput, ModifierOutput OID
}

type inputOutput struct {
	functions []inputOutputFunction
	byName    map[string]OID
	byType    map[OID]InputOutput
	// volatility maps each function's OID to its volatility.
	volatility map[OID]byte
}

var readInputOutput = sync.OnceValue(func() *inputOutput {
	x := &inputOutput{byName: map[string]OID{}, byType: map[OID]InputOutput{}, volatility: map[OID]byte{}}
	for _, c := range pgdata.Rows(inputOutputData) {
		if c[0] == "type" {
			x.byType[oidOf(c[1])] = InputOutput{
				oidOf(c[2]), oidOf(c[3]), oidOf(c[4]), oidOf(c[5]), oidOf(c[6]), oidOf(c[7]),
			}
			continue
		}
		f := inputOutputFunction{OID: oidOf(c[1]), Name: c[2], Return: oidOf(c[4]), Volatility: c[5][0]}
		for argument := range strings.FieldsSeq(c[3]) {
			f.Arguments = append(f.Arguments, oidOf(argument))
		}
		x.functions, x.byName[f.Name] = append(x.functions, f), f.OID
		x.volatility[f.OID] = f.Volatility
	}
	return x
})

// oidOf parses an OID in the embedded table. It panics on malformed input, because the table is generated.
func oidOf(text string) OID {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		panic("types: io_functions.tsv: " + text)
	}
	return OID(n)
}

// registerInputOutput registers the I/O functions of all implemented types.
func registerInputOutput() {
	for _, f := range readInputOutput().functions {
		o := Overload{OID: f.OID, Name: f.Name, Return: builtins[f.Return], Volatility: f.Volatility}
		for _, oid := range f.Arguments {
			o.Args = append(o.Args, builtins[oid])
		}
		if o.Return != nil && !slices.Contains(o.Args, nil) {
			o.Bind = f.bind
			Register(o)
		}
	}
}

// outputsWithoutForm belong to pseudo-types that say nothing about the form of their values.
var outputsWithoutForm = strings.Fields(
	"any_out anyelement_out anynonarray_out anycompatible_out anycompatiblenonarray_out")

// bind selects the implementation by the suffix of the function's name.
func (f inputOutputFunction) bind(args []*T, ret *T) EvalFunc {
	return func(ctx *Context, a []Datum) (Datum, error) {
		switch {
		case strings.Contains(f.Name, "typmod") || strings.HasSuffix(f.Name, "recv") || (len(a) == 3 && a[2].I >= 0):
			return DNull, pgerror.Unsupported("this call of " + f.Name)
		case slices.Contains(outputsWithoutForm, f.Name):
			return DNull, pgerror.Newf(pgerror.FeatureNotSupported, "cannot display a value of type %s",
				strings.TrimSuffix(f.Name, "_out"))
		case strings.HasSuffix(f.Name, "out"):
			return String(args[0].Text(ctx, a[0])), nil
		case strings.HasSuffix(f.Name, "send"):
			b, err := AppendBinary(nil, args[0], a[0])
			return String(string(b)), err
		}
		return Parse(ctx, ret, a[0].S)
	}
}

// InputOutput returns the type's I/O functions.
func (t *T) InputOutput() InputOutput {
	x := readInputOutput()
	own, builtin := x.byType[t.OID]
	form := ""
	switch {
	case builtin:
	case t.Category == 'E':
		form = "enum"
	case t.Category == 'A':
		form = "array"
	case t.OID.IsOfExtension():
		own = memberInputOutput(t)
	case t.Family == TupleFamily:
		form = "record"
	case t.Family == RangeFamily:
		form = "range"
	case t.Family == MultirangeFamily:
		form = "multirange"
	}
	if form != "" {
		own = InputOutput{
			Input: x.byName[form+"_in"], Output: x.byName[form+"_out"], Receive: x.byName[form+"_recv"],
			Send: x.byName[form+"_send"],
		}
	}
	if t.Domain != 0 {
		own.Input, own.Receive, own.ModifierInput, own.ModifierOutput = x.byName["domain_in"],
			x.byName["domain_recv"], 0, 0
	}
	return own
}

// textVolatility returns the volatility of the input and output functions of a type, or of a domain's base type.
func textVolatility(t *T) (input, output byte) {
	x := readInputOutput()
	if own, ok := x.byType[t.OID]; ok {
		return x.volatility[own.Input], x.volatility[own.Output]
	}
	switch t.Family {
	case ArrayFamily, TupleFamily, RangeFamily, MultirangeFamily:
		return 's', 's'
	}
	if t.IsEnum() {
		return 's', 's'
	}
	if t.Base != nil && t.Base.InputSetting != "" {
		return 's', 'i'
	}
	return 'i', 'i'
}
