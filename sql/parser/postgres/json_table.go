package postgres

import (
	"cmp"
	"slices"
	"strconv"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/json"
)

// jsonTable lowers JSON_TABLE to a lateral subquery. Each path becomes one SELECT, whose nested paths are the branches
// of a union:
//
//	SELECT JSON_VALUE(item, '$.a'), n, nested.b, nested.c
//	FROM jsonb_array_elements(JSON_QUERY(document, path WITH WRAPPER)) WITH ORDINALITY AS level(item, n)
//	LEFT JOIN LATERAL (SELECT b, NULL FROM … UNION ALL SELECT NULL, c FROM …) AS nested ON true
//
// The document and the values of PASSING are computed once, in a first item of the outermost FROM clause.
type jsonTable struct {
	c      *converter
	e      *pg.JsonTable
	names  map[string]bool // of the columns and paths so far
	levels int
}

const jsonTableInput = "json_input"

func (c *converter) jsonTable(e *pg.JsonTable) parser.TableExpression {
	switch e.OnError.GetBtype() {
	case pg.JsonBehaviorType_JSON_BEHAVIOR_TYPE_UNDEFINED, pg.JsonBehaviorType_JSON_BEHAVIOR_ERROR,
		pg.JsonBehaviorType_JSON_BEHAVIOR_EMPTY, pg.JsonBehaviorType_JSON_BEHAVIOR_EMPTY_ARRAY:
	default:
		c.syntaxError(e.OnError.Location, "invalid ON ERROR behavior for JSON_TABLE()")
	}
	input := &parser.Select{Position: parser.NoPosition}
	document := castTo(c.jsonValue(e.ContextItem), &parser.TypeName{
		Position: parser.NoPosition, Names: []string{"pg_catalog", "jsonb"},
	})
	input.Targets = append(input.Targets, targetNamed("document", document))
	for i, n := range e.Passing {
		input.Targets = append(input.Targets, targetNamed(passingColumn(i), c.jsonValue(n.GetJsonArgument().Val)))
	}
	t := &jsonTable{c: c, e: e, names: map[string]bool{}}
	query := t.level(columnNamed(jsonTableInput, "document"), e.Pathspec, e.Columns)
	query.From = slices.Insert(query.From, 0,
		parser.TableExpression(&parser.SubqueryReference{Query: input, Alias: &parser.Alias{Name: jsonTableInput}}))
	// OFFSET 0 keeps the columns from being computed above an outer join if the query is restored into PostgreSQL.
	query.Offset = &parser.Constant{Position: parser.NoPosition, Kind: parser.IntegerConstant}
	return &parser.SubqueryReference{
		Query: query, Alias: cmp.Or(c.alias(e.Alias), &parser.Alias{Name: "json_table"}), Lateral: true,
	}
}

func passingColumn(i int) string { return "variable_" + strconv.Itoa(i+1) }

func targetNamed(name string, e parser.Expression) parser.Target {
	return parser.Target{Position: parser.NoPosition, Expression: e, Alias: name}
}

func castTo(e parser.Expression, t *parser.TypeName) parser.Expression {
	return &parser.Cast{Position: parser.NoPosition, Argument: e, Type: t}
}

func (t *jsonTable) passing() (out []parser.Expression) {
	for i, n := range t.e.Passing {
		out = append(out, impliedConstant(parser.StringConstant, n.GetJsonArgument().Name),
			columnNamed(jsonTableInput, passingColumn(i)))
	}
	return out
}

func (t *jsonTable) declareName(name string, at int32) {
	if t.names[name] {
		t.c.fail(pgerror.Newf(pgerror.DuplicateAlias, "duplicate JSON_TABLE column or path name: %s", name).
			WithPosition(parser.Character(t.c.text, position(at))))
	}
	t.names[name] = name != ""
}

// level returns the query for the items that a path finds in a document. As in PostgreSQL, the columns of nested paths
// follow all others.
func (t *jsonTable) level(document parser.Expression, path *pg.JsonTablePathSpec, columns []*pg.Node) *parser.Select {
	t.declareName(path.Name, path.NameLocation)
	t.levels++
	name := "json_level_" + strconv.Itoa(t.levels)
	items := &pg.JsonFuncExpr{
		Op: pg.JsonExprOp_JSON_QUERY_OP, Wrapper: pg.JsonWrapper_JSW_UNCONDITIONAL, Location: path.Location,
	}
	if t.e.OnError.GetBtype() == pg.JsonBehaviorType_JSON_BEHAVIOR_ERROR {
		items.OnError = t.e.OnError
	}
	var from parser.TableExpression = &parser.FunctionReference{
		Position: parser.NoPosition, Ordinality: true, Lateral: true,
		Alias: &parser.Alias{Name: name, Columns: []string{"item", "n"}},
		Functions: []parser.FunctionItem{{Call: &parser.Call{
			Position: parser.NoPosition, Names: []string{"jsonb_array_elements"}, BuiltIn: true,
			Arguments: []parser.Expression{t.c.jsonQuery(items, document, t.c.expression(path.String_), t.passing())},
		}}},
	}
	out := &parser.Select{Position: parser.NoPosition}
	var children []*pg.JsonTableColumn
	var raising []parser.Expression
	for _, n := range columns {
		if column := n.GetJsonTableColumn(); column.Coltype == pg.JsonTableColumnType_JTC_NESTED {
			children = append(children, column)
		} else {
			t.declareName(column.Name, column.Location)
			out.Targets = append(out.Targets, targetNamed(column.Name, t.column(name, column)))
			if column.OnEmpty.GetBtype() == pg.JsonBehaviorType_JSON_BEHAVIOR_ERROR ||
				column.OnError.GetBtype() == pg.JsonBehaviorType_JSON_BEHAVIOR_ERROR {
				raising = append(raising, t.column(name, column))
			}
		}
	}
	out.Where = evaluating(raising)
	if len(children) > 0 {
		nested, names := t.siblings(name, children)
		from = &parser.Join{
			Position: parser.NoPosition, Kind: parser.LeftJoin, Left: from,
			Right: &parser.SubqueryReference{Query: nested, Alias: &parser.Alias{Name: name + "_nested"},
				Lateral: true},
			On: impliedConstant(parser.BoolConstant, "true"),
		}
		for _, column := range names {
			out.Targets = append(out.Targets, targetNamed(column, columnNamed(name+"_nested", column)))
		}
	}
	out.From = []parser.TableExpression{from}
	return out
}

// evaluating returns a condition that is always true but evaluates some columns, so that they raise their errors even
// if the query does not use them. It returns nil if there are none.
func evaluating(columns []parser.Expression) parser.Expression {
	if columns == nil {
		return nil
	}
	count := &parser.Call{Position: parser.NoPosition, Names: []string{"num_nulls"}, BuiltIn: true, Arguments: columns}
	return &parser.Binary{
		Position: parser.NoPosition, Operator: ">=", Schema: parser.BuiltInOperators, Left: count,
		Right: &parser.Constant{Position: parser.NoPosition, Kind: parser.IntegerConstant},
	}
}

// siblings returns the union of the nested paths of a level, and the names of its columns.
func (t *jsonTable) siblings(level string, children []*pg.JsonTableColumn) (union parser.Query, names []string) {
	for _, child := range children {
		branch := t.level(columnNamed(level, "item"), child.Pathspec, child.Columns)
		own := branch.Targets
		branch.Targets = nil
		for _, other := range children {
			if other == child {
				branch.Targets = append(branch.Targets, own...)
			} else {
				branch.Targets = append(branch.Targets, t.nulls(other.Columns)...)
			}
		}
		for _, target := range own {
			names = append(names, target.Alias)
		}
		if union == nil {
			union = branch
		} else {
			union = &parser.SetOperation{Position: parser.NoPosition, All: true, Left: union, Right: branch}
		}
	}
	return union, names
}

// nulls returns a NULL for each of the columns that level would return.
func (t *jsonTable) nulls(columns []*pg.Node) []parser.Target {
	var own, nested []parser.Target
	for _, n := range columns {
		if column := n.GetJsonTableColumn(); column.Coltype == pg.JsonTableColumnType_JTC_NESTED {
			nested = append(nested, t.nulls(column.Columns)...)
		} else {
			own = append(own, targetNamed(column.Name,
				castTo(impliedConstant(parser.NullConstant, ""), t.typeOf(column))))
		}
	}
	return append(own, nested...)
}

func (t *jsonTable) typeOf(column *pg.JsonTableColumn) *parser.TypeName {
	if column.Coltype == pg.JsonTableColumnType_JTC_FOR_ORDINALITY {
		return &parser.TypeName{Position: parser.NoPosition, Names: []string{"pg_catalog", "int4"}}
	}
	return t.c.typeName(column.TypeName)
}

// column returns the value of a column that is not a nested path.
func (t *jsonTable) column(level string, column *pg.JsonTableColumn) parser.Expression {
	if column.Coltype == pg.JsonTableColumnType_JTC_FOR_ORDINALITY {
		return castTo(columnNamed(level, "n"), t.typeOf(column))
	}
	var path parser.Expression = impliedConstant(parser.StringConstant,
		"$."+string(json.AppendString(nil, column.Name)))
	if column.Pathspec != nil {
		path = t.c.expression(column.Pathspec.String_)
	}
	e := &pg.JsonFuncExpr{
		Op: pg.JsonExprOp_JSON_VALUE_OP, OnEmpty: column.OnEmpty, OnError: column.OnError, Wrapper: column.Wrapper,
		Quotes: column.Quotes, Location: column.Location,
	}
	if column.Coltype == pg.JsonTableColumnType_JTC_EXISTS {
		e.Op = pg.JsonExprOp_JSON_EXISTS_OP
		to := t.typeOf(column)
		isShort := slices.ContainsFunc(column.TypeName.GetTypmods(), func(n *pg.Node) bool {
			return int(n.GetAConst().GetIval().GetIval()) < len("false")
		})
		if isShort || last(to.Names) == "name" { // A cast would give another result than PostgreSQL.
			t.c.unsupported("an EXISTS column of the type name or of fewer than five characters", column.Location)
		}
		return castTo(t.c.jsonQuery(e, columnNamed(level, "item"), path, t.passing()), to)
	}
	e.Output = &pg.JsonOutput{TypeName: column.TypeName, Returning: &pg.JsonReturning{Format: column.Format}}
	typeName := t.typeOf(column)
	if column.Coltype == pg.JsonTableColumnType_JTC_FORMATTED || column.Wrapper != pg.JsonWrapper_JSW_UNSPEC ||
		column.Quotes != pg.JsonQuotes_JS_QUOTES_UNSPEC || typeName.ArrayDepth > 0 ||
		last(typeName.Names) == "json" || last(typeName.Names) == "jsonb" {
		e.Op = pg.JsonExprOp_JSON_QUERY_OP
	}
	call := t.c.jsonQuery(e, columnNamed(level, "item"), path, t.passing())
	call.JSON.TableColumn = true
	return call
}
