package postgres

import (
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

// jsonExpression lowers an SQL/JSON construct to a call, as types.SQLJSONPrefix describes. It returns nil for any other
// node.
func (c *converter) jsonExpression(n *pg.Node) parser.Expression {
	switch v := n.Node.(type) {
	case *pg.Node_JsonIsPredicate:
		e := v.JsonIsPredicate
		options := optionIf(e.UniqueKeys, types.JSONUniqueKeys) | map[pg.JsonValueType]types.JSONOptions{
			pg.JsonValueType_JS_TYPE_OBJECT: types.JSONIsObject, pg.JsonValueType_JS_TYPE_ARRAY: types.JSONIsArray,
			pg.JsonValueType_JS_TYPE_SCALAR: types.JSONIsScalar,
		}[e.ItemType]
		return c.jsonCall("is_json", e.Location, options, nil, c.expression(e.Expr))
	case *pg.Node_JsonParseExpr:
		e := v.JsonParseExpr
		return c.jsonCall("json", e.Location, optionIf(e.UniqueKeys, types.JSONUniqueKeys), nil, c.jsonText(e.Expr))
	case *pg.Node_JsonScalarExpr:
		return c.jsonCall("json_scalar", v.JsonScalarExpr.Location, 0, nil, c.expression(v.JsonScalarExpr.Expr))
	case *pg.Node_JsonSerializeExpr:
		e := v.JsonSerializeExpr
		return c.jsonCall("json_serialize", e.Location, 0, e.Output, c.jsonText(e.Expr))
	case *pg.Node_JsonObjectConstructor:
		e := v.JsonObjectConstructor
		call := c.jsonCall("json_object", e.Location, memberOptions(e.AbsentOnNull, e.Unique), e.Output)
		for _, member := range e.Exprs {
			pair := member.GetJsonKeyValue()
			call.Arguments = append(call.Arguments, c.expression(pair.Key), c.jsonValue(pair.Value))
		}
		return call
	case *pg.Node_JsonArrayConstructor:
		e := v.JsonArrayConstructor
		call := c.jsonCall("json_array", e.Location, memberOptions(e.AbsentOnNull, false), e.Output)
		for _, element := range e.Exprs {
			call.Arguments = append(call.Arguments, c.jsonValue(element.GetJsonValueExpr()))
		}
		return call
	case *pg.Node_JsonArrayQueryConstructor:
		return c.jsonArrayOfQuery(v.JsonArrayQueryConstructor)
	case *pg.Node_JsonObjectAgg:
		e := v.JsonObjectAgg
		return c.jsonAggregate("json_objectagg", e.Constructor, memberOptions(e.AbsentOnNull, e.Unique),
			c.expression(e.Arg.Key), c.jsonValue(e.Arg.Value))
	case *pg.Node_JsonArrayAgg:
		e := v.JsonArrayAgg
		return c.jsonAggregate("json_arrayagg", e.Constructor, memberOptions(e.AbsentOnNull, false), c.jsonValue(e.Arg))
	case *pg.Node_JsonFuncExpr:
		e := v.JsonFuncExpr
		return c.jsonQuery(e, c.jsonValue(e.ContextItem), c.expression(e.Pathspec), c.jsonPassing(e.Passing))
	}
	return nil
}

func optionIf(condition bool, option types.JSONOptions) types.JSONOptions {
	if condition {
		return option
	}
	return 0
}

func memberOptions(absentOnNull, uniqueKeys bool) types.JSONOptions {
	return optionIf(absentOnNull, types.JSONAbsentOnNull) | optionIf(uniqueKeys, types.JSONUniqueKeys)
}

func impliedConstant(kind parser.ConstantKind, text string) *parser.Constant {
	return &parser.Constant{Position: parser.NoPosition, Kind: kind, Text: text}
}

func columnNamed(names ...string) parser.Expression {
	return &parser.ColumnReference{Position: parser.NoPosition, Names: names}
}

func (c *converter) jsonCall(
	name string, at int32, options types.JSONOptions, output *pg.JsonOutput, arguments ...parser.Expression,
) *parser.Call {
	first := &parser.Constant{Position: parser.NoPosition, Kind: parser.IntegerConstant, Int: int32(options)}
	call := &parser.Call{
		Position: position(at), Names: []string{types.SQLJSONPrefix + name}, BuiltIn: true,
		Arguments: append([]parser.Expression{first}, arguments...), JSON: &parser.JSONClauses{Keyword: name},
	}
	if output != nil {
		c.checkJSONEncoding(output.Returning.GetFormat())
		call.JSON.Returning = c.typeName(output.TypeName)
	}
	return call
}

func (c *converter) checkJSONEncoding(f *pg.JsonFormat) {
	if e := f.GetEncoding(); e == pg.JsonEncoding_JS_ENC_UTF16 || e == pg.JsonEncoding_JS_ENC_UTF32 {
		c.unsupported("a JSON encoding other than UTF8", f.Location)
	}
}

// jsonText converts an argument that is JSON text whether or not FORMAT JSON follows it.
func (c *converter) jsonText(v *pg.JsonValueExpr) parser.Expression {
	c.checkJSONEncoding(v.Format)
	return c.expression(v.RawExpr)
}

// jsonValue converts an argument that FORMAT JSON may follow.
func (c *converter) jsonValue(v *pg.JsonValueExpr) parser.Expression {
	return c.formatted(c.jsonText(v), v.Format)
}

func (c *converter) formatted(e parser.Expression, f *pg.JsonFormat) parser.Expression {
	if f.GetFormatType() == pg.JsonFormatType_JS_FORMAT_JSON {
		return c.jsonCall("json", f.Location, 0, nil, e)
	}
	return e
}

func (c *converter) jsonAggregate(
	name string, e *pg.JsonAggConstructor, options types.JSONOptions, arguments ...parser.Expression,
) *parser.Call {
	call := c.jsonCall(name, e.Location, options, e.Output, arguments...)
	call.OrderBy, call.Filter = c.orderBy(e.AggOrder), c.expression(e.AggFilter)
	if e.Over != nil {
		call.Over = c.window(e.Over)
	}
	return call
}

// jsonArrayOfQuery lowers JSON_ARRAY(query) to (SELECT JSON_ARRAYAGG(a) FROM (query) q(a)).
func (c *converter) jsonArrayOfQuery(e *pg.JsonArrayQueryConstructor) parser.Expression {
	c.checkJSONEncoding(e.Format)
	aggregate := c.jsonCall("json_arrayagg", e.Location, types.JSONAbsentOnNull, e.Output,
		c.formatted(columnNamed("a"), e.Format))
	rows := &parser.SubqueryReference{
		Query: c.query(e.Query), Alias: &parser.Alias{Name: "q", Columns: []string{"a"}}, OneColumn: true,
	}
	return &parser.Subquery{Position: position(e.Location), Query: &parser.Select{
		Position: position(e.Location), From: []parser.TableExpression{rows},
		Targets: []parser.Target{{Position: position(e.Location), Expression: aggregate, Alias: "json_array"}},
	}}
}

// jsonPassing returns the names and values of a PASSING clause, alternating.
func (c *converter) jsonPassing(list []*pg.Node) (out []parser.Expression) {
	for _, n := range list {
		a := n.GetJsonArgument()
		out = append(out, impliedConstant(parser.StringConstant, a.Name), c.jsonValue(a.Val))
	}
	return out
}

var jsonQueryNames = map[pg.JsonExprOp]string{
	pg.JsonExprOp_JSON_EXISTS_OP: "json_exists", pg.JsonExprOp_JSON_QUERY_OP: "json_query",
	pg.JsonExprOp_JSON_VALUE_OP: "json_value",
}

// jsonQuery lowers JSON_EXISTS, JSON_QUERY or JSON_VALUE. It takes only the remaining clauses from e.
func (c *converter) jsonQuery(
	e *pg.JsonFuncExpr, document, path parser.Expression, passing []parser.Expression,
) *parser.Call {
	options := optionIf(e.Wrapper == pg.JsonWrapper_JSW_UNCONDITIONAL, types.JSONUnconditionalWrapper) |
		optionIf(e.Wrapper == pg.JsonWrapper_JSW_CONDITIONAL, types.JSONConditionalWrapper)
	if e.Quotes == pg.JsonQuotes_JS_QUOTES_OMIT {
		if options != 0 {
			c.syntaxError(e.Location, "SQL/JSON QUOTES behavior must not be specified when WITH WRAPPER is used")
		}
		options |= types.JSONOmitQuotes
	}
	if f := e.Output.GetReturning().GetFormat(); e.Op == pg.JsonExprOp_JSON_VALUE_OP &&
		f.GetFormatType() == pg.JsonFormatType_JS_FORMAT_JSON {
		c.syntaxError(f.Location, "cannot specify FORMAT JSON in RETURNING clause of JSON_VALUE()")
	}
	onEmpty, empty := c.jsonBehavior(e.Op, e.OnEmpty, "EMPTY",
		types.JSONErrorOnEmpty, types.JSONArrayOnEmpty, types.JSONObjectOnEmpty)
	onError, failed := c.jsonBehavior(e.Op, e.OnError, "ERROR",
		types.JSONErrorOnError, types.JSONArrayOnError, types.JSONObjectOnError)
	if e.Op == pg.JsonExprOp_JSON_EXISTS_OP && e.OnError == nil {
		onError = impliedConstant(parser.BoolConstant, "false")
	}
	return c.jsonCall(jsonQueryNames[e.Op], e.Location, options|empty|failed, e.Output,
		append([]parser.Expression{document, path, onEmpty, onError}, passing...)...)
}

// jsonBehavior converts ON EMPTY or ON ERROR to a default value, and to one of the three given options or none.
func (c *converter) jsonBehavior(
	op pg.JsonExprOp, b *pg.JsonBehavior, event string, raise, array, object types.JSONOptions,
) (parser.Expression, types.JSONOptions) {
	null := impliedConstant(parser.NullConstant, "")
	exists, query := op == pg.JsonExprOp_JSON_EXISTS_OP, op == pg.JsonExprOp_JSON_QUERY_OP
	switch kind := b.GetBtype(); {
	case b == nil, kind == pg.JsonBehaviorType_JSON_BEHAVIOR_NULL && !exists,
		kind == pg.JsonBehaviorType_JSON_BEHAVIOR_UNKNOWN && exists:
	case kind == pg.JsonBehaviorType_JSON_BEHAVIOR_ERROR:
		return null, raise
	case kind == pg.JsonBehaviorType_JSON_BEHAVIOR_DEFAULT && !exists:
		return c.expression(b.Expr), 0
	case kind == pg.JsonBehaviorType_JSON_BEHAVIOR_TRUE && exists:
		return impliedConstant(parser.BoolConstant, "true"), 0
	case kind == pg.JsonBehaviorType_JSON_BEHAVIOR_FALSE && exists:
		return impliedConstant(parser.BoolConstant, "false"), 0
	case kind == pg.JsonBehaviorType_JSON_BEHAVIOR_EMPTY_ARRAY && query:
		return null, array
	case kind == pg.JsonBehaviorType_JSON_BEHAVIOR_EMPTY_OBJECT && query:
		return null, object
	default:
		c.syntaxError(b.Location, "invalid ON %s behavior for %s()", event, strings.ToUpper(jsonQueryNames[op]))
	}
	return null, 0
}
