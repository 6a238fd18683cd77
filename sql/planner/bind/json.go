package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

// The positions of the arguments of JSON_EXISTS, JSON_QUERY and JSON_VALUE. See types.SQLJSONPrefix.
const (
	jsonDocument = iota + 1
	jsonPath
	jsonOnEmpty
	jsonOnError
	jsonPassing
)

// jsonQueryTypes has the result types of the query functions without RETURNING.
var jsonQueryTypes = map[string]*types.T{"json_exists": types.Boolean, "json_query": types.JSONB,
	"json_value": types.Text}

// resolveJSON is resolveCall for a call that stands for an SQL/JSON construct.
func (b *binder) resolveJSON(
	e *parser.Call, values []plan.Scalar, at []parser.Position,
) (_ []plan.Scalar, _ *types.Bound, err error) {
	keyword := e.JSON.Keyword
	result := jsonQueryTypes[keyword]
	isQuery := result != nil
	if written := e.JSON.Returning; written != nil {
		if result, err = b.typeName(written); err != nil {
			return nil, nil, err
		}
		switch {
		case written.SetOf || result.IsPseudo() || result.HasDomain():
			return nil, nil, b.unsupported(written.Position, "a set, a pseudo-type or a domain as an SQL/JSON result")
		case !isQuery && !holdsJSON(result):
			return nil, nil, b.fail(written.Position, pgerror.CannotCoerce, "cannot cast type json to %s", result)
		case e.JSON.TableColumn && result.Family == types.TupleFamily:
			keyword = "json_query"
		}
	}
	values = slices.Clone(values)
	if isQuery {
		if err := b.coerceJSONQuery(values, at, result); err != nil {
			return nil, nil, err
		}
	}
	for i := range values {
		if values[i], err = b.textIfUnknown(values[i], at[i]); err != nil {
			return nil, nil, err
		}
	}
	switch {
	case keyword == "is_json" && !holdsJSON(values[1].Type()):
		return nil, nil, b.fail(at[1], pgerror.DatatypeMismatch, "cannot use type %s in IS JSON predicate",
			values[1].Type())
	case (keyword == "json" || keyword == "json_serialize") && !holdsJSON(values[1].Type()):
		return nil, nil, b.fail(at[1], pgerror.CannotCoerce, "cannot cast type %s to json", values[1].Type())
	case isQuery && dependsOnSettings(values, result):
		keyword += types.ZoneSuffix
	}
	name := types.SQLJSONPrefix + keyword
	arguments, bound, err := b.resolveCall(name,
		&parser.Call{Position: e.Position, Names: []string{name}, BuiltIn: true}, values, at)
	if keyword == "json_serialize" && result == nil {
		result = types.Text
	}
	if err == nil && result != nil {
		bound.SetReturn(b.collatedJSONResult(e.JSON.Keyword, bound, result))
	}
	return arguments, bound, err
}

// collatedJSONResult gives the result of an SQL/JSON construct its collation. As in PostgreSQL, that of the arguments
// is kept by the constructors and the query functions, but not by the aggregates and JSON_SERIALIZE.
func (b *binder) collatedJSONResult(keyword string, bound *types.Bound, result *types.T) *types.T {
	if jsonQueryTypes[keyword] != nil || keyword == "json_object" || keyword == "json_array" {
		// The resolution of the call has given all strings their common collation.
		if i := slices.IndexFunc(bound.Args, (*types.T).IsCollatable); i >= 0 {
			result = b.builtInResolution().CastResult(bound.Args[i], result)
		}
	}
	return result.OrCollation(b.Collation)
}

// holdsJSON reports whether the values of a type can be JSON text.
func holdsJSON(t *types.T) bool {
	switch t.OID {
	case types.JSONOID, types.JSONBOID, types.ByteaOID, types.TextOID, types.VarcharOID, types.BPCharOID:
		return true
	}
	return false
}

// coerceJSONQuery converts the document, the path and the defaults of a query function in place.
func (b *binder) coerceJSONQuery(values []plan.Scalar, at []parser.Position, result *types.T) (err error) {
	for i, t := range []*types.T{types.JSONB, types.JSONPath, result, result} {
		i += jsonDocument
		if !isUnknown(values[i]) && values[i].Type().Equal(t) {
			continue
		}
		context := types.ExplicitCast
		if i >= jsonOnEmpty && t.Typmod >= 0 {
			context = types.AssignmentCast // A default that is too long is an error.
		}
		x, ok, err := b.coerce(values[i], t, context, at[i])
		if err != nil {
			return err
		} else if !ok {
			return b.fail(at[i], pgerror.CannotCoerce, "cannot cast type %s to %s", values[i].Type(), t)
		}
		values[i] = x
	}
	for _, i := range []int{jsonOnEmpty, jsonOnError} {
		if plan.IsVolatile(values[i]) { // It would be evaluated even where it is not needed.
			return b.unsupported(at[i], "a volatile DEFAULT of an SQL/JSON function")
		}
	}
	return nil
}

// datetimeMethod matches a method that yields a date or a time in the stored form of a path, whose keys are quoted.
var datetimeMethod = regexp.MustCompile(`\.(date|time)\w*\(`)

// dependsOnSettings reports whether the result of a query function may depend on the session's time zone or formats.
func dependsOnSettings(values []plan.Scalar, result *types.T) bool {
	path, isConstant := values[jsonPath].(*plan.Constant)
	if !isConstant || datetimeMethod.MatchString(path.Value.S) {
		return true
	}
	return slices.ContainsFunc(append(typesOfScalars(values[jsonPassing:]), result), func(t *types.T) bool {
		if t.Elem != nil {
			t = t.Elem
		}
		from, ok := types.FindCast(types.Text, t, types.ExplicitCast)
		return !ok || from.Volatility == 's'
	})
}

// jsonClause is the text of an option of an SQL/JSON construct.
type jsonClause struct {
	option types.JSONOptions
	text   string
}

var jsonClauses = []jsonClause{
	{types.JSONIsObject, " OBJECT"}, {types.JSONIsArray, " ARRAY"}, {types.JSONIsScalar, " SCALAR"},
	{types.JSONUniqueKeys, " WITH UNIQUE KEYS"}, {types.JSONUnconditionalWrapper, " WITH UNCONDITIONAL WRAPPER"},
	{types.JSONConditionalWrapper, " WITH CONDITIONAL WRAPPER"}, {types.JSONOmitQuotes, " OMIT QUOTES"},
}

// jsonConstruct returns the keyword and the options of a call that stands for an SQL/JSON construct. The keyword is
// empty for any other call.
func jsonConstruct(f *types.Bound, arguments []plan.Scalar) (string, types.JSONOptions) {
	keyword, ok := strings.CutPrefix(f.Name, types.SQLJSONPrefix)
	if !ok || f.Routine != nil || len(arguments) == 0 {
		return "", 0
	}
	options, ok := arguments[0].(*plan.Constant)
	if !ok {
		return "", 0
	}
	return strings.TrimSuffix(keyword, types.ZoneSuffix), types.JSONOptions(options.Value.I)
}

// jsonSyntax prints a call as the SQL/JSON construct that it stands for, and reports whether there is one. order is the
// ORDER BY of JSON_ARRAYAGG.
func (d *deparser) jsonSyntax(f *types.Bound, a []plan.Scalar, order []sortKey) bool {
	keyword, options := jsonConstruct(f, a)
	if keyword == "" {
		return false
	}
	clauses := func() {
		for _, c := range jsonClauses {
			if options.Has(c.option) {
				d.text(c.text)
			}
		}
	}
	returning := " RETURNING " + d.typeName(f.Return)
	switch keyword {
	case "is_json":
		d.text("(")
		d.operand(a[1], nil, false, false)
		d.text(" IS JSON")
		clauses()
	case "json_exists", "json_query", "json_value":
		d.text(strings.ToUpper(keyword) + "(")
		d.expression(a[jsonDocument], true)
		d.text(", ")
		d.withoutCast(a[jsonPath])
		separator := " PASSING "
		for i := jsonPassing; i+1 < len(a); i += 2 {
			variable := a[i]
			if cast, ok := variable.(*plan.Cast); ok { // It has been given the collation of the values.
				variable = cast.Input
			}
			if name, ok := variable.(*plan.Constant); ok {
				d.text(separator)
				d.expression(a[i+1], true)
				d.text(" AS " + types.QuoteIdentifier(name.Value.S))
				separator = ", "
			}
		}
		if keyword == "json_exists" {
			d.jsonExistsOnError(a[jsonOnError], options)
			break
		}
		d.text(returning)
		if keyword == "json_query" && options&(types.JSONUnconditionalWrapper|types.JSONConditionalWrapper) == 0 {
			d.text(" WITHOUT WRAPPER")
		}
		clauses()
		if keyword == "json_query" && !options.Has(types.JSONOmitQuotes) {
			d.text(" KEEP QUOTES")
		}
		d.jsonBehavior("EMPTY", a[jsonOnEmpty], options.Has(types.JSONErrorOnEmpty),
			options.Has(types.JSONArrayOnEmpty), options.Has(types.JSONObjectOnEmpty))
		d.jsonBehavior("ERROR", a[jsonOnError], options.Has(types.JSONErrorOnError),
			options.Has(types.JSONArrayOnError), options.Has(types.JSONObjectOnError))
	default:
		d.text(strings.ToUpper(keyword) + "(")
		isObject, isArray := strings.HasPrefix(keyword, "json_object"), strings.HasPrefix(keyword, "json_array")
		for i, x := range a[1:] {
			if isObject && i%2 == 1 {
				d.text(" : ")
			} else if i > 0 {
				d.text(", ")
			}
			if isObject && i%2 == 0 && x.Type().OID == types.TextOID {
				d.withoutCast(x)
				continue
			}
			d.expression(d.argument(x, f, i+1), true)
		}
		if len(order) > 0 {
			d.text(" ORDER BY ")
			d.sortKeys(order)
		}
		switch absent := options.Has(types.JSONAbsentOnNull); {
		case len(a) == 1:
			returning = returning[1:]
		case isObject && absent:
			d.text(" ABSENT ON NULL")
		case isArray && !absent:
			d.text(" NULL ON NULL")
		}
		if clauses(); keyword != "json" && keyword != "json_scalar" {
			d.text(returning)
		}
	}
	d.text(")")
	return true
}

// withoutCast prints a key or a path. A constant needs no cast there.
func (d *deparser) withoutCast(x plan.Scalar) {
	k, isConstant := x.(*plan.Constant)
	if !isConstant || k.Value.Null || k.T.Domain != 0 || strings.Contains(k.Value.S, `\`) {
		d.expression(x, true)
		return
	}
	d.text(functions.QuoteLiteral(k.Value.S))
}

func (d *deparser) jsonExistsOnError(value plan.Scalar, options types.JSONOptions) {
	switch k, ok := value.(*plan.Constant); {
	case options.Has(types.JSONErrorOnError):
		d.text(" ERROR ON ERROR")
	case !ok || k.Value.Null:
		d.text(" UNKNOWN ON ERROR")
	case k.Value.Bool():
		d.text(" TRUE ON ERROR")
	}
}

func (d *deparser) jsonBehavior(event string, value plan.Scalar, raise, array, object bool) {
	k, isConstant := value.(*plan.Constant)
	if c, ok := value.(*plan.Cast); ok {
		k, isConstant = c.Input.(*plan.Constant)
	}
	switch {
	case raise:
		d.text(" ERROR")
	case array:
		d.text(" EMPTY ARRAY")
	case object:
		d.text(" EMPTY OBJECT")
	case isConstant && k.Value.Null:
		return
	default:
		d.text(" DEFAULT ")
		d.expression(value, true)
	}
	d.text(" ON " + event)
}
