package mysqlparser

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	tidbmysql "github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

var star = []parser.Target{
	{Position: noPosition, Expression: &parser.ColumnReference{Position: noPosition, Star: true}},
}

// query lowers a query. It never returns nil.
func (l *lowering) query(n ast.Node) parser.Query {
	defer l.leave()
	if !l.enter() {
		return &parser.Select{}
	}
	switch x := n.(type) {
	case *ast.SubqueryExpr:
		return l.query(x.Query)
	case *ast.SelectStmt:
		return l.selectStatement(x)
	case *ast.SetOprStmt:
		return l.around(l.query(x.SelectList), x.With, x.OrderBy, x.Limit)
	case *ast.SetOprSelectList:
		return l.around(l.setOperations(x.Selects), x.With, x.OrderBy, x.Limit)
	}
	l.unknownNode(n)
	return &parser.Select{}
}

// around applies WITH, ORDER BY and LIMIT clauses that are written outside a query.
func (l *lowering) around(
	q parser.Query, with *ast.WithClause, order *ast.OrderByClause, limit *ast.Limit,
) parser.Query {
	if with == nil && order == nil && limit == nil {
		return q
	}
	common, tail := l.with(with), l.tail(order, limit)
	plain := !slices.ContainsFunc(tail.OrderBy, func(o parser.OrderItem) bool {
		c, isName := o.Expression.(*parser.ColumnReference)
		_, isPlace := o.Expression.(*parser.Constant)
		return !isPlace && !(isName && len(c.Names) == 1)
	})
	if s, ok := q.(*parser.SetOperation); ok && plain && s.With == nil && s.OrderBy == nil && s.Limit == nil {
		s.With, s.Tail = common, tail
		return s
	}
	from := &parser.SubqueryReference{Query: q, Alias: &parser.Alias{Name: "result"}}
	return &parser.Select{
		Position: noPosition, With: common, Targets: star, From: []parser.TableExpression{from}, Tail: tail,
		MySQLSemantics: true,
	}
}

var setOperators = map[ast.SetOprType]parser.SetOperation{
	ast.Union: {}, ast.UnionAll: {All: true}, ast.Except: {Operator: parser.Except},
	ast.ExceptAll: {Operator: parser.Except, All: true}, ast.Intersect: {Operator: parser.Intersect},
	ast.IntersectAll: {Operator: parser.Intersect, All: true},
}

// setOperations combines a list of queries by the set operator before each. INTERSECT binds more tightly than the
// others.
func (l *lowering) setOperations(operands []ast.Node) parser.Query {
	if l.depth+len(operands) > maxDepth {
		l.fail(tooComplex())
	}
	whole := l.query(operands[0])
	last := &whole // the left operand of a following INTERSECT
	for _, n := range operands[1:] {
		var after *ast.SetOprType
		switch x := n.(type) {
		case *ast.SelectStmt:
			after = x.AfterSetOperator
		case *ast.SetOprSelectList:
			after = x.AfterSetOperator
		}
		if after == nil {
			l.unknownNode(n)
			break
		}
		s := setOperators[*after]
		s.Position, s.Right, s.LooseCoercion = noPosition, l.query(n), true
		if s.Operator == parser.Intersect {
			s.Left, *last = *last, &s
		} else {
			s.Left, whole, last = whole, &s, &s.Right
		}
	}
	return whole
}

func (l *lowering) with(w *ast.WithClause) *parser.With {
	if w == nil {
		return nil
	}
	out := &parser.With{Position: noPosition, Recursive: w.IsRecursive}
	for _, t := range w.CTEs {
		out.CTEs = append(out.CTEs, &parser.CTE{
			Position: noPosition, Name: name(t.Name), Columns: names(t.ColNameList), Query: l.query(t.Query),
		})
	}
	return out
}

func (l *lowering) selectStatement(x *ast.SelectStmt) parser.Query {
	l.refuseIf(x.SelectIntoOpt != nil, "SELECT … INTO")
	l.optimizerHints(x.TableHints)
	if o := x.SelectStmtOpts; o != nil {
		l.refuseIf(o.CalcFoundRows, "SQL_CALC_FOUND_ROWS")
		l.priority(o.Priority)
		l.joinOrder(o.StraightJoin)
	}
	with, tail := l.with(x.With), l.tail(x.OrderBy, x.Limit)
	if x.Kind == ast.SelectStmtKindValues {
		out := &parser.Values{Position: noPosition, With: with, Tail: tail, LooseCoercion: true}
		for _, row := range x.Lists {
			l.refuseIf(len(row.Values) == 0, "a row without values")
			out.Rows = append(out.Rows, l.expressions(row.Values))
		}
		return out
	}
	out := &parser.Select{
		Position: noPosition, With: with, Distinct: x.Distinct, Targets: star, Tail: tail, MySQLSemantics: true,
		AnyValues: l.mode&mysqltypes.AnyValues != 0,
	}
	if x.Fields != nil {
		out.Targets = l.targets(x.Fields.Fields)
	}
	out.From, out.Where = l.from(x.From), l.condition(x.Where)
	if x.GroupBy != nil {
		l.groups(out, x.GroupBy)
	}
	if x.Having != nil {
		out.Having = l.condition(x.Having.Expr)
	}
	for i := range x.WindowSpecs {
		out.Windows = append(out.Windows, l.window(&x.WindowSpecs[i]))
	}
	hasAggregate := func(f *ast.SelectField) bool { return f.Expr != nil && ast.HasAggFlag(f.Expr) }
	aggregates := x.Fields != nil && slices.ContainsFunc(x.Fields.Fields, hasAggregate)
	l.lock(out, x.LockInfo, x.Distinct || x.GroupBy != nil || aggregates)
	return out
}

func (l *lowering) optimizerHints(hints []*ast.TableOptimizerHint) {
	for _, h := range hints {
		l.notice("the optimizer hint %s has no effect", strings.ToUpper(h.HintName.O))
	}
}

func (l *lowering) priority(p tidbmysql.PriorityEnum) {
	if p != tidbmysql.NoPriority {
		l.notice("%s has no effect: reads and writes do not wait for a table-level lock", tidbmysql.Priority2Str[p])
	}
}

func (l *lowering) joinOrder(straight bool) {
	const notice = "STRAIGHT_JOIN is a JOIN: the planner chooses the order"
	if straight && !slices.Contains(l.notices, notice) {
		l.notice(notice)
	}
}

// maxLabel is the maximum length in bytes of a result column's name.
const maxLabel = 255

func (l *lowering) targets(fields []*ast.SelectField) (out []parser.Target) {
	for _, f := range fields {
		if w := f.WildCard; w != nil {
			all := &parser.ColumnReference{Position: noPosition, Star: true}
			if w.Table.O != "" {
				all.Names = qualified(w.Schema, w.Table)
			}
			out = append(out, parser.Target{Position: noPosition, Expression: all})
			continue
		}
		t := parser.Target{Position: l.at(f.Expr), Expression: l.expression(f.Expr), Label: f.AsName.O}
		k, isLiteral := t.Expression.(*parser.Constant)
		switch c, isColumn := withoutParentheses(f.Expr).(*ast.ColumnNameExpr); {
		case t.Label != "":
		case isColumn:
			t.Label = c.Name.Name.O
		case isLiteral && k.Kind == parser.StringConstant:
			t.Label = k.Text
		default:
			t.Label = f.OriginalText() // Text would copy it at each level of nested queries.
		}
		if isLiteral && k.Kind == parser.BitConstant {
			t.Expression = call("as_binary", t.Position, k)
		}
		t.Label = strings.ToValidUTF8(strings.ReplaceAll(t.Label[:min(len(t.Label), maxLabel)], "\x00", ""), "")
		t.Alias = folded(t.Label)
		out = append(out, t)
	}
	return out
}

// withoutParentheses strips parentheses and unary plus signs, which have no effect.
func withoutParentheses(e ast.ExprNode) ast.ExprNode {
	for {
		switch x := e.(type) {
		case *ast.ParenthesesExpr:
			e = x.Expr
		case *ast.UnaryOperationExpr:
			if x.Op != opcode.Plus {
				return e
			}
			e = x.V
		default:
			return e
		}
	}
}

// key lowers an item of ORDER BY or GROUP BY. In MySQL only a bare number refers to a position in the select list. Any
// other constant is wrapped in COALESCE, so that the binder treats it as an expression.
func (l *lowering) key(e ast.ExprNode) parser.Expression {
	out := l.expression(e)
	if _, isPlace := e.(*ast.PositionExpr); !isPlace {
		if _, isLiteral := out.(*parser.Constant); isLiteral {
			return &parser.Coalesce{Position: out.At(), Arguments: []parser.Expression{out}, LooseCoercion: true}
		}
	}
	return out
}

func (l *lowering) order(o *ast.OrderByClause) (out []parser.OrderItem) {
	if o == nil {
		return nil
	}
	for _, item := range o.Items {
		out = append(out, parser.OrderItem{
			Expression: l.key(item.Expr), Descending: item.Desc, NullsFirst: !item.Desc, UsingPosition: noPosition,
			EnumOrder: true,
		})
	}
	return out
}

func (l *lowering) tail(order *ast.OrderByClause, limit *ast.Limit) parser.Tail {
	out := parser.Tail{OrderBy: l.order(order)}
	if limit != nil {
		out.Limit, out.Offset = l.count(limit.Count), l.count(limit.Offset)
	}
	return out
}

// count lowers an operand of LIMIT. MySQL users write the largest 64-bit number to mean "all rows".
func (l *lowering) count(e ast.ExprNode) parser.Expression {
	out := l.optional(e)
	if k, ok := out.(*parser.Constant); ok && k.Kind == parser.NumberConstant {
		n, _ := strconv.ParseInt(k.Text, 10, 64)
		return numberConstant(strconv.FormatInt(min(n, math.MaxInt64/2), 10), noPosition)
	}
	return out
}

// groups lowers GROUP BY. WITH ROLLUP also orders the result so that each subtotal follows its groups.
func (l *lowering) groups(q *parser.Select, g *ast.GroupByClause) {
	for _, item := range g.Items {
		if item.Desc {
			l.failAt(item.Expr,
				pgerror.New(pgerror.Syntax, "syntax error: GROUP BY has no direction").WithHint("Use ORDER BY."))
		}
		q.GroupBy = append(q.GroupBy, l.key(item.Expr))
	}
	if !g.Rollup {
		return
	}
	keys := q.GroupBy
	q.GroupBy = []parser.Expression{
		&parser.GroupingSet{Position: noPosition, Kind: parser.RollupGroupingSet, Elements: keys},
	}
	if len(q.OrderBy) > 0 || q.Distinct {
		return
	}
	for _, key := range keys {
		if k, ok := key.(*parser.Constant); ok && k.Int >= 1 && int(k.Int) <= len(q.Targets) {
			key = q.Targets[k.Int-1].Expression
		}
		q.OrderBy = append(q.OrderBy,
			parser.OrderItem{Expression: &parser.Grouping{Position: noPosition, Arguments: []parser.Expression{key}}},
			parser.OrderItem{Expression: key, NullsFirst: true})
	}
}

var locks = map[ast.SelectLockType]parser.Lock{
	ast.SelectLockForUpdate:           {Strength: parser.ForUpdate},
	ast.SelectLockForUpdateNoWait:     {Strength: parser.ForUpdate, Wait: parser.LockNoWait},
	ast.SelectLockForUpdateSkipLocked: {Strength: parser.ForUpdate, Wait: parser.LockSkip},
	ast.SelectLockForShare:            {Strength: parser.ForShare},
	ast.SelectLockForShareNoWait:      {Strength: parser.ForShare, Wait: parser.LockNoWait},
	ast.SelectLockForShareSkipLocked:  {Strength: parser.ForShare, Wait: parser.LockSkip},
}

func (l *lowering) lock(q *parser.Select, info *ast.SelectLockInfo, aggregates bool) {
	if info == nil || info.LockType == ast.SelectLockNone {
		return
	}
	lock, ok := locks[info.LockType]
	l.refuseIf(!ok, "FOR UPDATE WAIT")
	for _, t := range l.tableNames(info.Tables) {
		lock.Of = append(lock.Of, &t)
	}
	table, single := singleTable(q.From)
	if !single || !aggregates {
		q.Locks = []parser.Lock{lock}
		return
	}
	// MySQL allows a locking clause in a query with aggregates or DISTINCT, and PostgreSQL does not. Move the scan and
	// the lock into a subquery, so that rows are locked before they are aggregated.
	rows := &parser.Select{
		Position: noPosition, Targets: star, From: q.From, Where: q.Where,
		Tail:           parser.Tail{Locks: []parser.Lock{lock}},
		MySQLSemantics: true,
	}
	q.From, q.Where = []parser.TableExpression{
		&parser.SubqueryReference{Query: rows, Alias: &parser.Alias{Name: visibleName(table)}},
	}, nil
}

func (l *lowering) from(c *ast.TableRefsClause) []parser.TableExpression {
	if c == nil {
		return nil
	}
	var list []parser.TableExpression
	for pending := []ast.ResultSetNode{c.TableRefs}; len(pending) > 0; {
		last := len(pending) - 1
		if j, ok := pending[last].(*ast.Join); ok && j.Right != nil && j.Tp == ast.CrossJoin && j.On == nil &&
			j.Using == nil && !j.NaturalJoin {
			l.joinOrder(j.StraightJoin)
			pending = append(pending[:last], j.Right, j.Left)
		} else {
			list, pending = append(list, l.table(pending[last])), pending[:last]
		}
	}
	if len(list) > maxDepth {
		l.fail(tooComplex())
	}
	return list
}

func singleTable(from []parser.TableExpression) (*parser.TableReference, bool) {
	if len(from) != 1 {
		return nil, false
	}
	t, ok := from[0].(*parser.TableReference)
	return t, ok
}

func visibleName(t *parser.TableReference) string {
	if t.Alias != nil {
		return t.Alias.Name
	}
	return t.Name
}

func (l *lowering) table(n ast.ResultSetNode) parser.TableExpression {
	defer l.leave()
	if !l.enter() {
		return nil
	}
	switch x := n.(type) {
	case *ast.Join:
		return l.join(x)
	case *ast.TableName:
		return &parser.TableReference{TableName: l.tableName(x), Hints: l.indexHints(x.IndexHints)}
	case *ast.TableSource:
		var alias *parser.Alias
		if x.AsName.O != "" {
			alias = &parser.Alias{Name: name(x.AsName), Columns: names(x.ColumnNames)}
		}
		if t, ok := x.Source.(*ast.TableName); ok {
			return &parser.TableReference{TableName: l.tableName(t), Alias: alias, Hints: l.indexHints(t.IndexHints)}
		}
		return &parser.SubqueryReference{Query: l.query(x.Source), Alias: alias, Lateral: x.Lateral}
	}
	l.unknownNode(n)
	return nil
}

func (l *lowering) join(x *ast.Join) parser.TableExpression {
	if x.Right == nil {
		return l.table(x.Left)
	}
	l.joinOrder(x.StraightJoin)
	kind := map[ast.JoinType]parser.JoinKind{
		ast.CrossJoin: parser.InnerJoin, ast.LeftJoin: parser.LeftJoin, ast.RightJoin: parser.RightJoin,
	}[x.Tp]
	out := &parser.Join{
		Position: noPosition, Kind: kind, Natural: x.NaturalJoin, Left: l.table(x.Left), Right: l.table(x.Right),
		LooseCoercion: true,
	}
	for _, c := range x.Using {
		out.Using = append(out.Using, name(c.Name))
	}
	if x.On != nil {
		out.On = l.condition(x.On.Expr)
	}
	return out
}

func (l *lowering) indexHints(hints []*ast.IndexHint) (out []parser.IndexHint) {
	for _, h := range hints {
		l.refuseIf(h.HintScope != ast.HintForScan, "an index hint FOR JOIN, ORDER BY or GROUP BY")
		out = append(out, parser.IndexHint{
			Keys: names(h.IndexNames), Ignore: h.HintType == ast.HintIgnore, Force: h.HintType == ast.HintForce,
		})
	}
	return out
}
