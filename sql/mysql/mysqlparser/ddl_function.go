package mysqlparser

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	tidbmysql "github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// The grammar does not support stored functions. This file parses those that consist of one expression directly from
// their tokens:
//
//	CREATE FUNCTION name (parameter type, …) RETURNS type [characteristics] RETURN expression
//	DROP FUNCTION [IF EXISTS] name

// tokenStatement parses CREATE FUNCTION or DROP FUNCTION. It returns nil for any other statement.
func (l *lowering) tokenStatement() parser.Node {
	switch {
	case l.is(0, "CREATE", "FUNCTION"):
		return l.createFunction()
	case l.is(0, "DROP", "FUNCTION"):
		at, ifExists := 2, l.is(2, "IF", "EXISTS")
		if ifExists {
			at += 2
		}
		function, end := l.functionName(at)
		if end != len(l.tokens) {
			l.fail(pgerror.New(pgerror.Syntax, "syntax error: DROP FUNCTION takes one name"))
		}
		drop := parser.NewDrop(parser.ObjectFunction, ifExists, function)
		drop.KeepDependentViews = true
		return ddlBatch("DROP FUNCTION", drop)
	}
	return nil
}

// functionName reads the name that begins at a token index, and returns the index after it.
func (l *lowering) functionName(at int) (parser.TableName, int) {
	switch {
	case at+2 < len(l.tokens) && l.is(at+1, "."):
		return parser.TableName{Position: noPosition, Schema: l.identifier(at), Name: l.identifier(at + 2)}, at + 3
	case at < len(l.tokens):
		return parser.TableName{Position: noPosition, Name: l.identifier(at)}, at + 1
	}
	return parser.TableName{}, at + 1
}

// characteristics are the words that can begin a function's characteristics or its body.
const characteristics = "DETERMINISTIC|NOT|NO|READS|MODIFIES|CONTAINS|LANGUAGE|SQL|COMMENT|RETURN|BEGIN"

func (l *lowering) createFunction() parser.Node {
	function, open := l.functionName(2)
	if !l.is(open, "(") || !l.is(l.closing(open)+1, "RETURNS") {
		l.fail(
			pgerror.New(pgerror.Syntax,
				"syntax error: CREATE FUNCTION name (parameters) RETURNS type RETURN expression is expected"),
		)
		return nil
	}
	closed := l.closing(open)
	typeEnd := closed + 2
	for typeEnd < len(l.tokens) && !l.is(typeEnd, characteristics) {
		typeEnd++
	}
	body := typeEnd
	for body < len(l.tokens) && !l.is(body, "RETURN|BEGIN") {
		body++
	}
	if !l.is(body, "RETURN") || body == len(l.tokens)-1 {
		l.unsupported("a stored function whose body is more than RETURN and an expression")
		return nil
	}
	// To have the grammar parse the types, write the result and the parameters as the columns of a dummy CREATE TABLE.
	columns := "`the result` " + l.text[l.tokens[closed+1].end:l.tokens[typeEnd].begin]
	if closed > open+1 {
		columns += ", " + l.source(open+1, closed-1)
	}
	table, _ := l.parse(l, "CREATE TABLE t ("+columns+"\n)").(*ast.CreateTableStmt)
	if table == nil {
		return nil
	}
	const harmless = mysqltypes.EscapesKnown | mysqltypes.AnyValues | mysqltypes.ZeroIsValue | mysqltypes.Lax |
		mysqltypes.ZeroDates
	l.refuseIf(l.mode&^harmless != 0,
		"a stored function in an sql_mode that changes how it is read")
	out := &parser.CreateFunction{
		Name: function, MySQL: true,
		RoutineOptions: parser.RoutineOptions{Options: []parser.Option{
			{Name: "language", Value: "sql"}, {Name: "volatility", Value: "volatile"},
		}},
	}
	if said := strings.ToUpper(l.source(typeEnd, body)); strings.Contains(said, "DETERMINISTIC") &&
		!strings.Contains(said, "NOT") {
		out.Options[1].Value = "stable"
	}
	var result declaration.Type
	var declared []declaredParameter
	for i, c := range table.Cols {
		t := l.columnType(c.Name.Name.L, c.Tp)
		namesCollation := c.Tp.GetCollate() != "" || tidbmysql.HasBinaryFlag(c.Tp.GetFlag())
		l.refuseIf(len(c.Options) > 0 || (mysqltypes.Storage(&t).IsCollatable() && namesCollation),
			"a collation or an attribute of a stored function's parameter or result")
		l.refuseIf(t.Name == "bit", "a stored function with a parameter or a result of the type BIT")
		if i == 0 {
			out.Returns, result = typeName(mysqltypes.Storage(&t)), t
			continue
		}
		// Declare the parameter with the widest type of its class, such as int8 for any integer type, so that any
		// value of that class can be passed.
		wide := mysqltypes.ClassOf(mysqltypes.Storage(&t)).Type()
		if t.Name == "timestamp" {
			wide = types.TimestampTZ
		}
		declared = append(declared, declaredParameter{name(c.Name.Name), t})
		out.Parameters = append(out.Parameters, parser.FunctionParameter{
			Name: name(c.Name.Name), Type: typeName(wide),
		})
	}
	text := fmt.Sprintf("%s(%s, %s, %s)", mysqltypes.DeclaredFunction, l.source(body+1, len(l.tokens)-1),
		mysqltypes.Quote(asJSON(result)), mysqltypes.Quote(asJSON(declared)))
	if result.HasMembers() { // The result is an ordinary string.
		text = "CONCAT(" + text + ")"
	}
	out.Options = append(out.Options, parser.Option{Name: "as", List: []string{"SELECT " + text}})
	return ddlBatch("CREATE FUNCTION", out)
}

// declaredCall lowers a call of mysqltypes.DeclaredFunction. An optional third argument lists the parameters that the
// first one can use.
func (l *lowering) declaredCall(x *ast.FuncCallExpr) parser.Expression {
	arguments := x.Args
	if len(arguments) == 3 {
		defer func(outer []declaredParameter) { l.declared = outer }(l.declared)
		list, ok := l.expression(arguments[2]).(*parser.Constant)
		arguments, l.declared = arguments[:2], nil
		if !ok || json.Unmarshal([]byte(list.Text), &l.declared) != nil {
			l.fail(pgerror.Newf(pgerror.InvalidParameterValue, "invalid parameters for %s", x.FnName.L))
		}
	}
	return declaredAs(l.at(x), l.expressions(arguments)...)
}

func declaredAs(at parser.Position, arguments ...parser.Expression) parser.Expression {
	names := []string{mysqltypes.DeclaredFunction}
	return &parser.Call{Position: at, Names: names, Arguments: arguments, LooseCoercion: true}
}

// A declaredParameter is a parameter of a stored function.
type declaredParameter struct {
	Name string           `json:"name"`
	Type declaration.Type `json:"type"`
}

// parameterNamed returns the value of the parameter with a name, or nil. As in MySQL, it hides a column of that name.
func (l *lowering) parameterNamed(n *ast.ColumnName, at parser.Position) parser.Expression {
	for i, p := range l.declared {
		if n.Table.O == "" && p.Name == name(n.Name) {
			return declaredAs(at, &parser.Parameter{Position: at, Number: i + 1},
				&parser.Constant{Position: noPosition, Kind: parser.StringConstant, Text: asJSON(p.Type)})
		}
	}
	return nil
}

func asJSON(value any) string {
	text, _ := json.Marshal(value) // The types have only strings, integers and Booleans.
	return string(text)
}
