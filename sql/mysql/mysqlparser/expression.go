package mysqlparser

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	tidbmysql "github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

const noPosition = parser.NoPosition

var null = &parser.Constant{Position: noPosition}

func stringConstant(s string) *parser.Constant {
	return &parser.Constant{Position: noPosition, Kind: parser.StringConstant, Text: s}
}

// numberConstant returns the literal for a string of digits.
func numberConstant(digits string, at parser.Position) *parser.Constant {
	if n, err := strconv.ParseInt(digits, 10, 32); err == nil && n > math.MinInt32 {
		return &parser.Constant{Position: at, Kind: parser.IntegerConstant, Int: int32(n)}
	}
	return &parser.Constant{Position: at, Kind: parser.NumberConstant, Text: digits}
}

func integerConstant(n int) *parser.Constant { return numberConstant(strconv.Itoa(n), noPosition) }

// typeName returns the syntax node that names a Cairn type.
func typeName(t *types.T) *parser.TypeName {
	n := &parser.TypeName{Position: noPosition, Names: []string{"pg_catalog", t.Name}}
	modifiers := []int32{t.Typmod}
	switch {
	case t.Typmod < 0:
		modifiers = nil
	case t.OID == types.NumericOID:
		modifiers = []int32{(t.Typmod - 4) >> 16, (t.Typmod - 4) & 0xffff}
	case t.OID == types.VarcharOID:
		modifiers[0] -= 4
	case t.OID == types.IntervalOID:
		modifiers = []int32{t.Typmod >> 16, t.Typmod & 0xffff}
	}
	for _, m := range modifiers {
		n.Modifiers = append(n.Modifiers, integerConstant(int(m)))
	}
	return n
}

func castTo(t *types.T, e parser.Expression) parser.Expression {
	return &parser.Cast{Position: noPosition, Argument: e, Type: typeName(t)}
}

// call returns a call of a function that sql/mysql/mysqltypes implements.
func call(function string, at parser.Position, arguments ...parser.Expression) *parser.Call {
	return &parser.Call{
		Position: at, Names: []string{"pg_catalog", mysqltypes.Prefix + function}, Arguments: arguments,
		LooseCoercion: true,
	}
}

func binary(operator string, at parser.Position, left, right parser.Expression) *parser.Binary {
	return &parser.Binary{Position: at, Operator: operator, Left: left, Right: right, LooseCoercion: true}
}

func negated(e parser.Expression, not bool) parser.Expression {
	if !not {
		return e
	}
	return &parser.Logical{Position: e.At(), Operator: parser.Not, Arguments: []parser.Expression{e}}
}

func (l *lowering) expressions(list []ast.ExprNode) []parser.Expression {
	out := make([]parser.Expression, len(list))
	for i, e := range list {
		out[i] = l.expression(e)
	}
	return out
}

// optional is like expression, but returns nil for nil.
func (l *lowering) optional(e ast.ExprNode) parser.Expression {
	if e == nil {
		return nil
	}
	return l.expression(e)
}

// condition lowers an optional expression that is used as a truth value.
func (l *lowering) condition(e ast.ExprNode) parser.Expression {
	switch x := l.optional(e).(type) {
	case nil, *parser.Logical, *parser.Test, *parser.Between, *parser.In, *parser.Distinct:
		return x
	case *parser.Binary:
		if !strings.Contains("+-*/", x.Operator) {
			return x
		}
		return &parser.Test{Position: x.At(), Kind: parser.IsNonZero, Argument: x}
	case *parser.Subquery:
		if x.Kind != parser.ScalarSubquery {
			return x
		}
		return &parser.Test{Position: x.At(), Kind: parser.IsNonZero, Argument: x}
	default:
		return &parser.Test{Position: x.At(), Kind: parser.IsNonZero, Argument: x}
	}
}

// expression lowers a scalar expression. It never returns nil.
func (l *lowering) expression(e ast.ExprNode) parser.Expression {
	defer l.leave()
	if !l.enter() {
		return null
	}
	at := l.at(e)
	switch x := e.(type) {
	case *driver.ParamMarkerExpr:
		n := l.numbers[l.begin+x.Offset]
		l.parameters = max(l.parameters, n)
		return &parser.Parameter{Position: parser.Position(l.begin + x.Offset), Number: n}
	case *driver.ValueExpr:
		return l.literal(x)
	case *ast.ParenthesesExpr:
		return l.expression(x.Expr)
	case *ast.ColumnNameExpr:
		if p := l.parameterNamed(x.Name, at); p != nil {
			return p
		}
		return l.column(x.Name, at)
	case *ast.ValuesExpr:
		if l.proposed == nil {
			l.unsupported("VALUES() outside of ON DUPLICATE KEY UPDATE")
		}
		return &parser.ColumnReference{Position: at, Names: []string{proposedRow, name(x.Column.Name.Name)}}
	case *ast.DefaultExpr:
		l.refuseIf(x.Name != nil, "DEFAULT(column)")
		return &parser.Default{Position: at}
	case *ast.VariableExpr:
		l.refuseIf(x.Value != nil, ":= within an expression")
		return &parser.Variable{Position: at, Name: strings.ToLower(x.Name), System: x.IsSystem}
	case *ast.BinaryOperationExpr:
		return l.binary(x)
	case *ast.UnaryOperationExpr:
		return l.unary(x)
	case *ast.RowExpr:
		return &parser.Row{Position: at, Elements: l.expressions(x.Values), Explicit: true}
	case *ast.CaseExpr:
		return l.caseOf(x)
	case *ast.SetCollationExpr:
		return &parser.Collate{
			Position: at, Argument: call("as_char", at, l.expression(x.Expr)), Names: l.collation(x.Collate),
		}
	case *ast.FuncCallExpr:
		return l.function(x)
	case *ast.FuncCastExpr:
		return l.cast(x)
	case *ast.AggregateFuncExpr:
		return l.aggregate(x.F, at, x.Args, x.Distinct, x.Order, nil)
	case *ast.WindowFuncExpr:
		l.refuseIf(x.IgnoreNull || x.FromLast, "IGNORE NULLS and FROM LAST")
		return l.aggregate(x.Name, at, x.Args, x.Distinct, nil, l.window(&x.Spec))
	case *ast.TimeUnitExpr:
		return stringConstant(x.Unit.String())
	case *ast.GetFormatSelectorExpr:
		return stringConstant(x.Selector.String())
	case *ast.PositionExpr:
		l.refuseIf(x.P != nil, "a parameter for a place in the select list")
		return integerConstant(x.N)
	}
	return l.predicate(e, at)
}

func (l *lowering) predicate(e ast.ExprNode, at parser.Position) parser.Expression {
	switch x := e.(type) {
	case *ast.IsNullExpr:
		return &parser.Test{Position: at, Kind: parser.IsNull, Argument: l.expression(x.Expr), Not: x.Not}
	case *ast.IsTruthExpr:
		return &parser.Test{
			Position: at, Kind: map[bool]parser.TestKind{true: parser.IsTrue, false: parser.IsFalse}[x.True != 0],
			Argument: l.condition(x.Expr), Not: x.Not,
		}
	case *ast.BetweenExpr:
		return &parser.Between{
			Position: at, Argument: l.expression(x.Expr), Low: l.expression(x.Left), High: l.expression(x.Right),
			Not: x.Not, LooseCoercion: true,
		}
	case *ast.PatternInExpr:
		if x.Sel != nil {
			return negated(l.subquery(parser.AnySubquery, at, x.Sel, "=", x.Expr), x.Not)
		}
		return &parser.In{
			Position: at, Left: l.expression(x.Expr), List: l.expressions(x.List), Not: x.Not, LooseCoercion: true,
		}
	case *ast.PatternLikeOrIlikeExpr:
		return negated(l.like(l.expression(x.Expr), x), x.Not)
	case *ast.PatternRegexpExpr:
		return negated(call("regexp_like", at, l.expression(x.Expr), l.expression(x.Pattern)), x.Not)
	case *ast.SubqueryExpr:
		return l.subquery(parser.ScalarSubquery, at, x, "", nil)
	case *ast.ExistsSubqueryExpr:
		return negated(l.subquery(parser.ExistsSubquery, at, x.Sel, "", nil), x.Not)
	case *ast.CompareSubqueryExpr:
		l.refuseIf(x.Op == opcode.NullEQ, "<=> with ANY or ALL")
		return l.subquery(map[bool]parser.SubqueryKind{false: parser.AnySubquery, true: parser.AllSubquery}[x.All], at,
			x.R, sharedOperators[x.Op], x.L)
	case *ast.MatchAgainst:
		l.unsupported("MATCH … AGAINST")
	default:
		l.unknownNode(e)
	}
	return null
}

func (l *lowering) subquery(
	kind parser.SubqueryKind, at parser.Position, query ast.ExprNode, operator string, left ast.ExprNode,
) parser.Expression {
	out := &parser.Subquery{Position: at, Kind: kind, Operator: operator, Left: l.optional(left), LooseCoercion: true}
	proposed := l.proposed
	defer func() { l.proposed = proposed }()
	if proposed != nil {
		// Within a subquery of ON DUPLICATE KEY UPDATE, column names never refer to the row being inserted.
		l.proposed = func(*ast.ColumnName) string { return "" }
	}
	out.Query = l.query(query)
	return out
}

func (l *lowering) like(subject parser.Expression, x *ast.PatternLikeOrIlikeExpr) parser.Expression {
	l.refuseIf(!x.IsLike, "ILIKE")
	out := call("like", l.at(x), subject, l.expression(x.Pattern))
	if x.Escape != '\\' || (l.mode&mysqltypes.NoBackslashEscapes != 0 && !x.EscapeExplicit) {
		out.Arguments = append(out.Arguments, stringConstant(strings.Trim(string(rune(x.Escape)), "\x00\\")))
	}
	return out
}

// proposedRow is the binder's name for the row that an INSERT proposes.
const proposedRow = "excluded"

func (l *lowering) column(c *ast.ColumnName, at parser.Position) parser.Expression {
	if g, ok := l.generated[name(c.Name)]; ok {
		return l.inline(g)
	}
	if l.proposed != nil {
		if column := l.proposed(c); column != "" {
			return &parser.ColumnReference{Position: at, Names: []string{proposedRow, column}}
		}
	}
	return &parser.ColumnReference{Position: at, Names: qualified(c.Schema, c.Table, c.Name), ColumnOnly: true}
}

// qualified returns the parts of a qualified name that are not empty.
func qualified(parts ...ast.CIStr) (out []string) {
	for _, part := range parts {
		if part.O != "" {
			out = append(out, name(part))
		}
	}
	if out == nil {
		return []string{""}
	}
	return out
}

func (l *lowering) literal(x *driver.ValueExpr) parser.Expression {
	at := l.at(x)
	switch x.Kind() {
	case driver.KindNull:
		return &parser.Constant{Position: at}
	case driver.KindInt64:
		if x.Type.GetFlag()&tidbmysql.IsBooleanFlag != 0 {
			return &parser.Constant{
				Position: at, Kind: parser.BoolConstant, Text: strconv.FormatBool(x.GetInt64() != 0),
			}
		}
		return numberConstant(strconv.FormatInt(x.GetInt64(), 10), at)
	case driver.KindUint64:
		return numberConstant(strconv.FormatUint(x.GetUint64(), 10), at)
	case driver.KindMysqlDecimal:
		return numberConstant(x.GetMysqlDecimal().String(), at)
	case driver.KindFloat32, driver.KindFloat64:
		return castTo(types.Float8, stringConstant(strconv.FormatFloat(x.GetFloat64(), 'e', -1, 64)))
	case driver.KindBinaryLiteral:
		if x.Type.GetFlag()&tidbmysql.UnderScoreCharsetFlag == 0 {
			return &parser.Constant{Position: at, Kind: parser.BitConstant, Text: fmt.Sprintf("x%x", x.GetBytes())}
		}
	case driver.KindString, driver.KindBytes:
	default:
		l.unknownNode(x)
	}
	s := x.GetString()
	if x.Type.GetCharset() == "binary" || strings.IndexByte(s, 0) >= 0 || x.Kind() == driver.KindBinaryLiteral {
		bytes := castTo(types.Bytea, stringConstant(fmt.Sprintf(`\x%x`, s)))
		if x.Kind() == driver.KindBinaryLiteral && x.Type.GetCharset() != "binary" {
			return call("as_char", at, bytes)
		}
		return bytes
	}
	return &parser.Constant{Position: at, Kind: parser.StringConstant, Text: s}
}

// sharedOperators are lowered to PostgreSQL's operators with LooseCoercion, and functionOperators to function calls.
var (
	sharedOperators = map[opcode.Op]string{
		opcode.EQ: "=", opcode.NE: "<>", opcode.LT: "<", opcode.LE: "<=", opcode.GT: ">", opcode.GE: ">=",
		opcode.Plus: "+", opcode.Minus: "-", opcode.Mul: "*", opcode.Div: "/",
	}
	functionOperators = map[opcode.Op]string{
		opcode.IntDiv: "div", opcode.Mod: "mod", opcode.And: "bitand", opcode.Or: "bitor", opcode.Xor: "bitxor",
		opcode.LeftShift: "shift_left", opcode.RightShift: "shift_right",
	}
)

func (l *lowering) binary(x *ast.BinaryOperationExpr) parser.Expression {
	at := l.at(x)
	switch x.Op {
	case opcode.LogicAnd, opcode.LogicOr:
		return l.logical(x)
	case opcode.LogicXor:
		return binary("<>", at, l.condition(x.L), l.condition(x.R))
	case opcode.NullEQ:
		return &parser.Distinct{
			Position: at, Left: l.expression(x.L), Right: l.expression(x.R), Not: true, LooseCoercion: true,
		}
	case opcode.Plus, opcode.Minus, opcode.Mul, opcode.Div:
		out := binary(sharedOperators[x.Op], at, l.operand(x.L), l.operand(x.R))
		out.Signed = x.Op == opcode.Minus && l.mode&mysqltypes.SignedSubtraction != 0
		return out
	case opcode.IntDiv:
		return call(functionOperators[x.Op], at, l.integerOperand(x.L), l.integerOperand(x.R))
	}
	if operator, ok := sharedOperators[x.Op]; ok {
		return binary(operator, at, l.expression(x.L), l.expression(x.R))
	}
	if function, ok := functionOperators[x.Op]; ok {
		return call(function, at, l.expression(x.L), l.expression(x.R))
	}
	l.unsupported("the operator " + x.Op.String())
	return null
}

// operand lowers an operand of +, -, * or /. The number of digits in a decimal literal such as 1.50 determines the
// scale of the result, so the statement cache must not replace the literal with a parameter. The cache finds literals
// by their position, so operand removes it.
func (l *lowering) operand(e ast.ExprNode) parser.Expression {
	out := l.expression(e)
	if k, ok := out.(*parser.Constant); ok && k.Kind == parser.NumberConstant && strings.Contains(k.Text, ".") {
		k.Position = noPosition
	}
	return out
}

// integerOperand lowers an operand of DIV. A literal between the limits of BIGINT and BIGINT UNSIGNED has the latter
// type, and so has the result. The statement cache must therefore not replace a literal that is no BIGINT.
func (l *lowering) integerOperand(e ast.ExprNode) parser.Expression {
	out := l.expression(e)
	k, ok := out.(*parser.Constant)
	if !ok || k.Kind != parser.NumberConstant {
		return out
	}
	if _, err := strconv.ParseInt(k.Text, 10, 64); err == nil {
		return out
	}
	k.Position = noPosition
	if _, err := strconv.ParseUint(k.Text, 10, 64); err == nil {
		return call("as_unsigned", noPosition, k)
	}
	return out
}

// logical flattens a chain of ANDs or ORs of any length into one node.
func (l *lowering) logical(x *ast.BinaryOperationExpr) parser.Expression {
	out := &parser.Logical{
		Position: l.at(x),
		Operator: map[opcode.Op]parser.LogicalOperator{opcode.LogicAnd: parser.And, opcode.LogicOr: parser.Or}[x.Op],
	}
	for pending := []ast.ExprNode{x}; len(pending) > 0; {
		last := len(pending) - 1
		if link, ok := pending[last].(*ast.BinaryOperationExpr); ok && link.Op == x.Op {
			pending = append(pending[:last], link.R, link.L)
		} else {
			out.Arguments, pending = append(out.Arguments, l.condition(pending[last])), pending[:last]
		}
	}
	return out
}

func (l *lowering) unary(x *ast.UnaryOperationExpr) parser.Expression {
	at := l.at(x)
	switch x.Op {
	case opcode.Not, opcode.Not2:
		return negated(l.condition(x.V), true)
	case opcode.BitNeg:
		return call("bitnot", at, l.expression(x.V))
	case opcode.Plus:
		return l.expression(x.V)
	}
	operand := l.expression(x.V)
	if k, ok := operand.(*parser.Constant); ok && k.Kind == parser.IntegerConstant {
		return numberConstant(strconv.Itoa(-int(k.Int)), at)
	} else if ok && k.Kind == parser.NumberConstant && k.Text[0] != '-' {
		return numberConstant("-"+k.Text, at)
	}
	return binary("-", at, nil, operand)
}

func (l *lowering) caseOf(x *ast.CaseExpr) parser.Expression {
	out := &parser.Case{Position: l.at(x), Argument: l.optional(x.Value), LooseCoercion: true}
	test := l.expression
	if x.Value == nil {
		test = l.condition
	}
	for _, w := range x.WhenClauses {
		out.Whens = append(out.Whens, parser.When{
			Position: l.at(w.Expr), Condition: test(w.Expr), Result: l.expression(w.Result),
		})
	}
	out.Else = l.optional(x.ElseClause)
	return out
}

// collation returns the Cairn collation that corresponds to a MySQL collation.
func (l *lowering) collation(name string) []string {
	return mysqltypes.CollationInCatalog(l.substituteCollation(name))
}

func (l *lowering) substituteCollation(name string) string {
	substitute, err := mysqltypes.SubstituteCollation(name)
	if err != nil {
		l.fail(err)
		return mysqltypes.BinaryCollation
	}
	return substitute
}
