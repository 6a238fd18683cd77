package types

import (
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// CairnSchema qualifies the names of Cairn's own functions, which PostgreSQL does not have. It is not a schema of the
// catalog, so users may create a schema of the same name.
const CairnSchema = "cairn"

// CheckColumnTypes are the types of the columns that cairn.check returns.
var CheckColumnTypes = []*T{Text, Text, Text, Text, Text}

var checkFunction = &Overload{
	OID: 9100, Name: "check", Kind: SetFunction, Volatility: 'v', OrderedSetArgs: -1,
	Args:        []*T{Regclass, Boolean},
	ArgNames:    []string{"relation", "progress"},
	Defaults:    []Datum{Int(0), Bool(false)},
	Return:      Record,
	ReturnNames: []string{"relation", "object", "kind", "key", "detail"},
	ReturnTypes: CheckColumnTypes,
	// The function is not strict, because a strict one would return no rows for a NULL relation, and an empty result
	// means that no inconsistency was found.
	CalledOnNull: true,
	Rows: func(ctx *Context, args []Datum) (RowSource, error) {
		if args[0].Null {
			return nil, pgerror.New(pgerror.NullValueNotAllowed, "the relation to check must not be null")
		}
		if ctx.Session() == nil {
			return nil, pgerror.Unsupported("cairn.check outside a session")
		}
		return ctx.Session().CheckConsistency(ctx.Ctx, OID(args[0].I), !args[1].Null && args[1].Bool())
	},
}

var resetStatementsFunction = &Overload{
	OID: 9150, Name: "reset_statements", Volatility: 'v', OrderedSetArgs: -1,
	Args:     []*T{OIDType, OIDType, Int8},
	ArgNames: []string{"userid", "dbid", "queryid"},
	Defaults: []Datum{Int(0), Int(0), Int(0)},
	Return:   Void,
	Eval: func(ctx *Context, args []Datum) (Datum, error) {
		if ctx.Session() == nil {
			return Datum{}, pgerror.Unsupported("cairn.reset_statements outside a session")
		}
		return Datum{}, ctx.Session().ResetStatements(ctx.Ctx, OID(args[0].I), OID(args[1].I), args[2].I)
	},
}

// cairnFunctions is constant after package initialization.
var cairnFunctions = map[string][]*Overload{
	checkFunction.Name: {checkFunction}, resetStatementsFunction.Name: {resetStatementsFunction},
}

// RegisterCairnFunction adds a function to CairnSchema. It may be called only during package initialization.
func RegisterCairnFunction(f *Overload) { cairnFunctions[f.Name] = append(cairnFunctions[f.Name], f) }

// AllCairnFunctions returns the functions of CairnSchema, in no particular order.
func AllCairnFunctions() []*Overload {
	return slices.Concat(slices.Collect(maps.Values(cairnFunctions))...)
}

// CairnFunctions returns the overloads of the function with a name in CairnSchema, or nil if there is none.
func CairnFunctions(name string) []*Overload { return cairnFunctions[name] }
