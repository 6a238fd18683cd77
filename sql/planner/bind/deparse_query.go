package bind

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// DeparseQuery prints a stored query as pg_get_viewdef does, without the semicolon. It qualifies the names that are
// not on the search path. If columns are given, they replace the names of the query's result columns.
func DeparseQuery(c *Context, sql catalog.StoredSQL, pretty bool, columns ...string) (string, error) {
	return deparseStored(c, sql, &deparser{pretty: pretty, session: c}, columns)
}

// DeparseCondition prints a condition that has the stored form of catalog.Policy.Using or catalog.Trigger.When.
func DeparseCondition(c *Context, sql catalog.StoredSQL, pretty bool) (string, error) {
	return deparseStored(c, sql, &deparser{pretty: pretty, session: c, onlyCondition: true}, nil)
}

func deparseStored(c *Context, sql catalog.StoredSQL, d *deparser, columns []string) (string, error) {
	query, err := parseOne[parser.Query](c.parse(sql))
	if err != nil {
		return "", err
	}
	return deparseQuery(c.within(sql), query, d, columns)
}

// ColumnOrigins returns the origin of each result column of a stored query.
func ColumnOrigins(c *Context, sql catalog.StoredSQL) ([]catalog.ColumnOrigin, error) {
	return withBinder(c, func(b *binder) ([]catalog.ColumnOrigin, error) {
		q, err := b.storedQuery(sql, "", "", queryOptions{})
		if err != nil {
			return nil, err
		}
		origins := make([]catalog.ColumnOrigin, len(q.columns))
		for i, k := range q.columns {
			if m := b.Metadata[k.id-1]; m.Table != 0 {
				origins[i] = catalog.ColumnOrigin{Relation: m.Table, Attribute: m.Source.AttributeNumber(m.Attribute)}
			}
		}
		return origins, nil
	})
}

// deparseQuery binds a query and prints it with d.
func deparseQuery(c *Context, query parser.Query, d *deparser, columns []string) (string, error) {
	return withBinder(c, func(b *binder) (string, error) { return b.deparseQuery(query, d, columns) })
}

func (b *binder) deparseQuery(query parser.Query, d *deparser, columns []string) (string, error) {
	b.asWritten = true
	b.trace = newTrace()
	b.opaqueViews = d.store == nil || !hasDeclaredTypes(query)
	s := &scope{clause: clauseSelect, top: true}
	if d.rule != nil {
		b.enterRule(s, d.rule)
	}
	if d.merges { // The call is only printed, so any function of the type text can stand for it.
		f, err := types.ResolveFunction("version", nil, nil, false)
		if err != nil {
			return "", err
		}
		b.mergeAction = &plan.Call{Function: f, Operator: "MERGE_ACTION()"}
	}
	q, err := b.query(s, query, queryOptions{keepUnknown: d.keepUnknown})
	if err != nil {
		return "", err
	}
	b.trace.width = len(q.columns)
	if len(b.parameters) > 0 && b.body == nil {
		return "", pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
	}
	b.trace.rename(query, columns)
	d.lines, d.trace = true, b.trace
	p := &queryPrinter{
		deparser: d, binder: b, aliases: map[*relation]string{}, columnAliases: map[parser.TableExpression][]string{},
	}
	d.names = func(id plan.ColumnID) string {
		if (d.onlyCondition && d.inSubquery == 0 && len(query.(*parser.Select).From) == 1) || b.trace.omitsQualifiers {
			return types.QuoteIdentifier(b.label(id).column)
		}
		return p.columnName(columnName{b.trace.owners[id], b.label(id).column})
	}
	d.call = (*deparser).traced
	d.query = (*deparser).sublink
	d.printer = p
	if p.numberDuplicateColumns(); d.store == nil {
		p.followCurrentColumns()
	}
	for i := 0; d.store != nil && i < len(b.trace.groupedByKey); i++ {
		d.store.imply(catalog.Address{Catalog: catalog.PgConstraint, ID: b.trace.groupedByKey[i]})
	}
	if d.print != nil {
		d.print(p)
		return string(d.b), p.err
	}
	if d.onlyCondition {
		e := query.(*parser.Select)
		for _, item := range e.From {
			table := item.(*parser.TableReference)
			name := b.trace.relations[table].relation.Head().Name
			if len(e.From) > 1 {
				name = table.Alias.Name
			}
			p.aliases[b.trace.items[table]], p.inScope = name, append(p.inScope, name)
		}
		p.expression(b.trace.selects[e].where, false)
		return string(d.b), p.err
	}
	var names []string
	if _, ok := query.(*parser.SetOperation); ok {
		names = p.outputNames(query)
	}
	if d.printsVersion(16) && d.rule == nil && b.body == nil && hasOneItem(query) {
		b.trace.soleItemQuery = query
	}
	err = p.query(query, names, true)
	return string(d.b), err
}

// hasOneItem reports whether a query reads one item of FROM that is not a join.
func hasOneItem(query parser.Query) bool {
	s, ok := query.(*parser.Select)
	if !ok || len(s.From) != 1 {
		return false
	}
	_, isJoin := s.From[0].(*parser.Join)
	return !isJoin
}

// queryPrinter prints queries. It records a failure in err, which the caller checks at the end.
type queryPrinter struct {
	*deparser
	binder *binder
	err    error
	// aliases are the printed names of the FROM items. inScope has the names in use in the current query and the
	// enclosing ones.
	aliases map[*relation]string
	inScope []string
	// columnAliases are the lists that take the place of the written ones. See followCurrentColumns.
	columnAliases map[parser.TableExpression][]string
}

// query prints a query. names, if given, override the names of its result columns. visible is true if those names can
// be seen from outside, so that each must be printed.
func (p *queryPrinter) query(q parser.Node, names []string, visible bool) error {
	defer p.trace.omitQualifiers(q == p.trace.soleItemQuery)()
	level, inScope := p.level, p.inScope
	switch x := q.(type) {
	case *parser.Select:
		p.chooseAliases(x.From...)
		p.with(x.With)
		p.selectQuery(x, names, visible)
	case *parser.SetOperation:
		p.with(x.With)
		p.setOperation(x, names, visible)
		p.setTail(&x.Tail)
	case *parser.Values:
		p.with(x.With)
		p.values(x)
		p.setTail(&x.Tail)
	case *parser.PropertyGraph:
		p.propertyGraph(x)
	default:
		p.err = pgerror.Unsupported("this kind of query in a view")
	}
	p.level, p.inScope = level, inScope
	return p.err
}

func (p *queryPrinter) with(w *parser.With) {
	if w == nil || w == p.inherited {
		return
	}
	p.level += indentClause
	p.text(" ")
	separator := "WITH "
	if w.Recursive {
		separator = "WITH RECURSIVE "
	}
	for _, t := range w.CTEs {
		p.text(separator + types.QuoteIdentifier(t.Name))
		separator = ", "
		if len(t.Columns) > 0 {
			p.text("(" + quoteAll(t.Columns) + ")")
		}
		p.text(" AS ")
		switch t.Materialized {
		case parser.MaterializeAlways:
			p.text("MATERIALIZED ")
		case parser.MaterializeNever:
			p.text("NOT MATERIALIZED ")
		}
		p.text("(")
		p.keyword("", 0, 0, 0)
		if print := p.modifying[t]; print != nil {
			print(p)
		} else if err := p.query(t.Query, nil, true); err != nil {
			return
		}
		p.keyword("", 0, 0, 0)
		p.text(")")
		p.tracks(t)
	}
	p.level -= indentClause
	p.keyword("", 0, 0, 0)
}

// tracks prints the SEARCH and CYCLE clauses.
func (p *queryPrinter) tracks(t *parser.CTE) {
	if s := t.Search; s != nil {
		p.text(
			map[bool]string{false: " SEARCH DEPTH FIRST BY ", true: " SEARCH BREADTH FIRST BY "}[s.Breadth] +
				quoteAll(s.Columns) + " SET " + types.QuoteIdentifier(s.Sequence),
		)
	}
	if c := t.Cycle; c != nil {
		p.text(" CYCLE " + quoteAll(c.Columns) + " SET " + types.QuoteIdentifier(c.Mark))
		value, dflt := p.trace.scalars[c.Value], p.trace.scalars[c.Default]
		if !isLiteral(value, true) || !isLiteral(dflt, false) {
			p.text(" TO ")
			p.expression(value, true)
			p.text(" DEFAULT ")
			p.expression(dflt, true)
		}
		p.text(" USING " + types.QuoteIdentifier(c.Path))
	}
}

// isLiteral reports whether s is the given boolean constant.
func isLiteral(s plan.Scalar, value bool) bool {
	k, ok := s.(*plan.Constant)
	return ok && k.T.OID == types.BooleanOID && !k.Value.Null && k.Value.Bool() == value
}

func quoteAll(names []string) string {
	quoted := make([]string, len(names))
	for i, n := range names {
		quoted[i] = types.QuoteIdentifier(n)
	}
	return strings.Join(quoted, ", ")
}

// outputNames returns the column names of a set operation, which are those of its leftmost query.
func (p *queryPrinter) outputNames(q parser.Query) []string {
	for {
		x, ok := q.(*parser.SetOperation)
		if !ok {
			break
		}
		q = x.Left
	}
	e, ok := q.(*parser.Select)
	if !ok || p.trace.selects[e] == nil {
		return nil
	}
	s := p.trace.selects[e]
	var names []string
	for _, t := range s.targets[:s.visible] {
		names = append(names, t.name)
	}
	return names
}

func (p *queryPrinter) selectQuery(e *parser.Select, names []string, visible bool) {
	s := p.trace.selects[e]
	if s == nil {
		p.err = pgerror.New(pgerror.Internal, "a query was not bound")
		return
	}
	p.level += indentClause
	if p.lines {
		p.text(" ")
	}
	p.text("SELECT")
	if e.Distinct {
		p.text(" DISTINCT")
	}
	if len(s.on) > 0 {
		p.text(" DISTINCT ON (")
		for i, t := range s.distinctOn() {
			if i > 0 {
				p.text(", ")
			}
			p.sortTarget(s, t)
		}
		p.text(")")
	}
	p.targets(s, names, visible)
	p.from(e.From)
	p.condition(s.where)
	p.groups(e, s)
	if s.having != nil {
		p.keyword(" HAVING ", -indentClause, indentClause, 0)
		p.expression(s.having, false)
	}
	for i, w := range e.Windows {
		if i == 0 {
			p.keyword(" WINDOW ", -indentClause, indentClause, 1)
		} else {
			p.text(", ")
		}
		p.text(types.QuoteIdentifier(w.Name) + " AS ")
		p.window(w, s.windows[w])
	}
	if len(s.order) > 0 {
		p.keyword(" ORDER BY ", -indentClause, indentClause, 1)
		for i, k := range s.order {
			if i > 0 {
				p.text(", ")
			}
			p.sortTarget(s, k.target)
			p.direction(k.descending, k.nullsFirst)
		}
	}
	p.limits(&e.Tail)
	for _, l := range e.Locks {
		p.keyword(" "+lockName(l.Strength), -indentClause, indentClause, 0)
		for i, of := range l.Of {
			p.text(map[bool]string{true: " OF ", false: ", "}[i == 0] +
				types.QuoteIdentifier(p.lockedAlias(e.From, of.Name)))
		}
		p.text([...]string{"", " NOWAIT", " SKIP LOCKED"}[l.Wait])
	}
}

func (p *queryPrinter) direction(descending, nullsFirst bool) {
	if descending {
		p.text(" DESC")
	}
	if nullsFirst != descending {
		p.text(map[bool]string{true: " NULLS FIRST", false: " NULLS LAST"}[nullsFirst])
	}
}

// sortTarget prints a key of ORDER BY or DISTINCT ON. Stored SQL refers to an item of the select list by its position
// if a copy may not be recognized as the same expression, or may be taken for an equal volatile one.
func (p *queryPrinter) sortTarget(s *tracedSelect, i int) {
	value := s.targets[i].value
	needsPosition := func() bool {
		return plan.HasSubquery(value) || isSignedConstant(value) || plan.IsVolatile(value) ||
			slices.ContainsFunc(plan.ColumnsOf(value).IDs(), p.trace.isCall)
	}
	if p.session == nil && i < s.visible && needsPosition() {
		p.text(strconv.Itoa(i + 1))
		return
	}
	name, isColumn := p.columnOf(value)
	isCaptured := isColumn && slices.ContainsFunc(s.targets[:s.visible], func(t target) bool {
		own, _ := p.columnOf(t.value)
		return t.name == name && own != name
	})
	defer p.trace.omitQualifiers(p.trace.omitsQualifiers && !isCaptured)()
	p.sortExpression(value)
}

func isSignedConstant(s plan.Scalar) bool {
	return isOperatorCall(s) && len(s.(*plan.Call).Arguments) == 1 && plan.ColumnsOf(s).Empty()
}

// sortExpression prints a key of ORDER BY, GROUP BY or DISTINCT ON.
func (p *queryPrinter) sortExpression(s plan.Scalar) {
	if _, isColumn := p.columnOf(s); isColumn {
		p.expression(s, true)
		return
	}
	if k, ok := s.(*plan.Constant); ok {
		t := k.T
		if isUnknown(k) { // It must match the item of the select list, which is printed as a text.
			t = types.Text
		}
		before, after := p.collateClause(k)
		p.text(before)
		// A bare number would be read as a position in the select list.
		p.constant(k, false)
		p.text("::" + p.typeName(t) + after)
		return
	}
	if isSignedConstant(s) {
		// So would a number with a sign.
		p.parenthesized(s)
		p.text("::" + p.typeName(s.Type()))
		return
	}
	if row, ok := s.(*plan.RowOf); ok && row.WholeRowOf != nil {
		// A bare name could be taken for that of a result column.
		starred := *row
		starred.Star = true
		s = &starred
	}
	v, isVariable := s.(*plan.Variable)
	parentheses := p.pretty || isFunctionCall(s) || (isVariable && p.trace.groupings[v.ID] == nil)
	if parentheses {
		p.text("(")
	}
	p.expression(s, true)
	if parentheses {
		p.text(")")
	}
}

// distinctOn returns the targets of DISTINCT ON, beginning with those in ORDER BY.
func (s *tracedSelect) distinctOn() []int {
	var out []int
	for _, k := range s.order {
		if slices.Contains(s.on, k.target) {
			out = append(out, k.target)
		}
	}
	for _, t := range s.on {
		if !slices.Contains(out, t) {
			out = append(out, t)
		}
	}
	return out
}

func (p *queryPrinter) targets(s *tracedSelect, names []string, visible bool) {
	list := s.targets[:s.visible]
	separator := " "
	for i, t := range list {
		p.text(separator)
		separator = ", "
		value := t.value
		if s.out != nil && isUnknown(value) && s.out.columns[i].value != nil {
			value = s.out.columns[i].value
		}
		printed := p.deparser.b
		p.deparser.b = nil
		p.listItem(value)
		name, own := t.name, noName
		if i < len(names) {
			name = names[i]
		}
		if column, ok := p.columnOf(value); ok && p.store == nil {
			own = column
		} else if visible || p.store != nil {
			own = ""
		}
		if name != own {
			p.text(" AS " + types.QuoteIdentifier(name))
		}
		text := string(p.deparser.b)
		p.deparser.b = printed
		if !strings.HasPrefix(text, "\n") && i > 0 {
			p.keyword("", -indentClause, indentClause, indentColumn)
		} else if strings.HasPrefix(text, "\n") {
			p.deparser.b = bytes.TrimRight(p.deparser.b, " ")
		}
		p.text(text)
	}
}

func (p *queryPrinter) groups(e *parser.Select, s *tracedSelect) {
	if len(e.GroupBy) == 0 {
		return
	}
	p.keyword(" GROUP BY ", -indentClause, indentClause, 1)
	if e.GroupByDistinct {
		p.text("DISTINCT ")
	}
	for i, g := range e.GroupBy {
		if i > 0 {
			p.text(", ")
		}
		p.group(g, s)
	}
}

func (p *queryPrinter) group(e parser.Expression, s *tracedSelect) {
	list := func(items []parser.Expression) {
		p.text("(")
		for i, x := range items {
			if i > 0 {
				p.text(", ")
			}
			p.group(x, s)
		}
		p.text(")")
	}
	switch x := e.(type) {
	case *parser.GroupingSet:
		if x.Kind == parser.SetsGroupingSet {
			p.groupingSets(x, s)
			return
		}
		p.text([...]string{"", "", "ROLLUP", "CUBE", "GROUPING SETS "}[x.Kind])
		list(x.Elements)
		return
	case *parser.Row:
		if !x.Explicit {
			list(x.Elements)
			return
		}
	case *parser.Constant:
		if x.Kind == parser.IntegerConstant && int(x.Int) >= 1 && int(x.Int) <= s.visible {
			p.sortExpression(s.targets[x.Int-1].value)
			return
		}
	}
	if v := p.trace.scalars[e]; v != nil {
		p.sortExpression(v)
		return
	}
	if r, ok := e.(*parser.ColumnReference); ok && len(r.Names) == 1 {
		for _, t := range s.targets[:s.visible] {
			if t.name == r.Names[0] {
				p.sortExpression(t.value)
				return
			}
		}
	}
	p.err = pgerror.Unsupported("this GROUP BY in a view")
}

// groupingSets prints GROUPING SETS, with each set in parentheses.
func (p *queryPrinter) groupingSets(x *parser.GroupingSet, s *tracedSelect) {
	p.text("GROUPING SETS (")
	for i, e := range x.Elements {
		if i > 0 {
			p.text(", ")
		}
		switch e.(type) {
		case *parser.GroupingSet, *parser.Row:
			p.group(e, s)
		default:
			p.text("(")
			p.group(e, s)
			p.text(")")
		}
	}
	p.text(")")
}

func (p *queryPrinter) limits(t *parser.Tail) {
	if t.Offset != nil {
		p.keyword(" OFFSET ", -indentClause, indentClause, 0)
		p.expression(p.trace.scalars[t.Offset], false)
	}
	if t.Limit == nil {
		return
	}
	if t.WithTies {
		p.keyword(" FETCH FIRST ", -indentClause, indentClause, 0)
		p.text("(")
		p.expression(p.trace.scalars[t.Limit], false)
		p.text(") ROWS WITH TIES")
		return
	}
	p.keyword(" LIMIT ", -indentClause, indentClause, 0)
	p.expression(p.trace.scalars[t.Limit], false)
}

// setTail prints the ORDER BY of a set operation, by column number, and its LIMIT.
func (p *queryPrinter) setTail(t *parser.Tail) {
	for i, o := range t.OrderBy {
		if i == 0 {
			p.keyword(" ORDER BY ", -indentClause, indentClause, 1)
		} else {
			p.text(", ")
		}
		p.text(strconv.Itoa(p.trace.positions[o.Expression]))
		p.direction(o.Descending, o.NullsFirst)
	}
	p.limits(t)
}

func (p *queryPrinter) values(x *parser.Values) {
	p.text(" VALUES ")
	for i, r := range p.trace.rows[x] {
		if i > 0 {
			p.text(", ")
		}
		p.text("(")
		for j, e := range r {
			if j > 0 {
				p.text(",")
			}
			v, err := p.binder.textIfUnknown(e, parser.NoPosition)
			if err != nil {
				p.err = err
				return
			}
			p.expression(v, false)
		}
		p.text(")")
	}
}

func (p *queryPrinter) setOperation(x *parser.SetOperation, names []string, visible bool) {
	left, isSet := x.Left.(*parser.SetOperation)
	if isSet && !hasTail(left) && (left.Operator != x.Operator || left.All != x.All) {
		p.text("(")
		p.keyword("", indentClause, 0, 0)
		p.setOperation(left, names, visible)
		p.keyword(") ", -indentClause, 0, 0)
	} else {
		p.operand(x.Left, names, visible)
		p.keyword("", 0, 0, 0)
	}
	p.text(setOperatorNames[x.Operator] + " ")
	if x.All {
		p.text("ALL ")
	}
	if right, ok := x.Right.(*parser.SetOperation); ok && !hasTail(right) {
		p.text("(")
		p.keyword("", indentClause, 0, 0)
		p.setOperation(right, names, false)
		p.level -= indentClause
		p.keyword(")", 0, 0, 0)
		return
	}
	p.keyword("", 0, 0, 0)
	p.operand(x.Right, names, false)
}

// operand prints an operand of a set operation, in parentheses if it has its own WITH, ORDER BY, LIMIT or locking
// clause.
func (p *queryPrinter) operand(q parser.Query, names []string, visible bool) {
	if inner, ok := q.(*parser.SetOperation); ok && !hasTail(q) {
		p.setOperation(inner, names, visible)
		return
	}
	if hasTail(q) {
		p.text("(")
	}
	if p.query(q, names, visible) != nil {
		return
	}
	if hasTail(q) {
		p.text(")")
	}
}

func hasTail(q parser.Query) bool {
	tail := func(w *parser.With, t *parser.Tail) bool {
		return w != nil || len(t.OrderBy) > 0 || t.Limit != nil || t.Offset != nil || len(t.Locks) > 0
	}
	switch x := q.(type) {
	case *parser.Select:
		return tail(x.With, &x.Tail)
	case *parser.SetOperation:
		return tail(x.With, &x.Tail)
	case *parser.Values:
		return tail(x.With, &x.Tail)
	}
	return false
}

// sublink prints a subquery expression.
func (d *deparser) sublink(x *plan.Subquery) {
	e := d.trace.subqueries[x]
	if e == nil {
		d.printer.err = pgerror.Unsupported("this subquery in a view")
		return
	}
	if x.Kind == plan.Rows {
		d.text("ARRAY")
	}
	left, operator := d.comparedWith(x, e.Operator)
	d.text("(")
	if len(x.Left) > 0 {
		if len(x.Left) > 1 {
			d.text("(")
		}
		d.list(left, true)
		if len(x.Left) > 1 {
			d.text(")")
		}
	}
	parentheses := true
	switch x.Kind {
	case plan.Exists:
		d.text("EXISTS ")
	case plan.Any:
		if e.Kind == parser.ScalarSubquery {
			d.text(" " + operator + " ")
		} else if operator == "=" {
			d.text(" IN ")
		} else {
			d.text(" " + operator + " ANY ")
		}
	case plan.All:
		d.text(" " + operator + " ALL ")
	default:
		parentheses = false
	}
	if parentheses {
		d.text("(")
	}
	d.inSubquery++
	defer func() { d.inSubquery-- }()
	if d.printer.query(e.Query, nil, false) != nil {
		return
	}
	d.text(")")
	if parentheses {
		d.text(")")
	}
}

// comparedWith returns the operands and the operator name to print for "left operator ANY (subquery)" or the same with
// ALL. The operands include the implicit casts that the comparison applies to them.
func (d *deparser) comparedWith(x *plan.Subquery, operator string) (left []plan.Scalar, name string) {
	left, name = slices.Clone(x.Left), operator
	comparisons := []plan.Scalar{x.Comparison}
	if and, ok := x.Comparison.(*plan.And); ok {
		comparisons = and.Arguments
	}
	for i, comparison := range comparisons {
		call, ok := comparison.(*plan.Call)
		if !ok || len(comparisons) != len(left) {
			break
		}
		if c, ok := call.Arguments[0].(*plan.Cast); ok {
			left[i] = &plan.Cast{Input: left[i], Cast: c.Cast, Implicit: true}
		}
		left[i] = d.argument(left[i], call.Function, 0)
		if i == len(left)-1 {
			name = d.operatorName(operator, d.commonOperator(comparisons))
		}
	}
	return left, name
}

// writtenCall returns e for plan.Call.Syntax, or nil if it is not a call in PostgreSQL's dialect.
func writtenCall(e parser.Expression) *parser.Call {
	if call, ok := e.(*parser.Call); ok && call != nil && !call.LooseCoercion {
		return call
	}
	return nil
}

// CheckStored binds the query of a view, the body of a routine, or the conditions or actions of a policy or a rule.
// object is that one of the objects of the descriptor d.
func CheckStored(c *Context, d catalog.Descriptor, object catalog.Address) (err error) {
	if f, ok := d.(*catalog.Function); ok && f.Standard != nil {
		if c, err = c.InRoutine(f); err == nil {
			_, err = DeparseRoutineBody(c)
		}
		return err
	}
	var queries []catalog.StoredSQL
	switch d := d.(type) {
	case *catalog.View:
		queries = append(queries, d.Query)
	case *catalog.Table:
		for _, p := range d.Policies {
			if p.OID == object.ID {
				queries = append(queries, p.Using, p.Check)
			}
		}
		queries = append(queries, d.Query)
	}
	for _, rule := range catalog.RulesOf(d).All() {
		if rule.OID == object.ID {
			_, err = DeparseRule(c, d.(catalog.Relation), &rule, false)
			return err
		}
	}
	for _, sql := range queries {
		if sql != "" && err == nil {
			_, err = DeparseQuery(c, sql, false)
		}
	}
	return err
}
