package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// searchCycleColumn is a column that SEARCH or CYCLE adds to a recursive CTE. Both clauses are shorthand for columns
// that the query could compute itself. first is the column's expression over the non-recursive term. next is its
// expression over the recursive term, in which the column's own name refers to its value in the previous row.
type searchCycleColumn struct {
	name        string
	first, next parser.Expression
}

// checkTracks checks that a CTE with SEARCH or CYCLE has the form of a recursive query.
func (b *binder) checkTracks(t *parser.CTE, recursive bool) error {
	if t.Search == nil && t.Cycle == nil {
		return nil
	}
	union, ok := t.Query.(*parser.SetOperation)
	if !recursive || !ok || union.Operator != parser.Union {
		return b.fail(t.Position, pgerror.Syntax, "WITH query is not recursive")
	}
	for _, side := range []struct {
		name  string
		query parser.Query
	}{{"left", union.Left}, {"right", union.Right}} {
		if _, ok := side.query.(*parser.SetOperation); ok {
			return pgerror.Newf(pgerror.Syntax,
				"with a SEARCH or CYCLE clause, the %s side of the UNION must be a SELECT", side.name)
		}
	}
	return nil
}

// searchCycleColumnsOf checks the SEARCH and CYCLE clauses of the CTE t, and returns the columns that they add to it.
// The parameter names lists the CTE's own columns.
func (b *binder) searchCycleColumnsOf(t *parser.CTE, names []string) ([]searchCycleColumn, error) {
	var tracks []searchCycleColumn
	if s := t.Search; s != nil {
		if err := b.checkListed(names, "search", s.Columns, s.Position); err != nil {
			return nil, err
		}
		if err := b.checkUnused(names, "search sequence", s.Sequence, s.Position); err != nil {
			return nil, err
		}
		if s.Breadth {
			tracks = append(tracks, depthTrack(s.Sequence, s.Columns))
		} else {
			tracks = append(tracks, pathTrack(s.Sequence, s.Columns))
		}
	}
	if c := t.Cycle; c != nil {
		if err := b.checkCycle(t, names); err != nil {
			return nil, err
		}
		// The cycle mark is CASE WHEN seen THEN value ELSE default END. The non-recursive term also uses this CASE,
		// with seen = false, so that the mark has the same type in both terms.
		mark := func(seen parser.Expression) parser.Expression {
			return &parser.Case{
				Position: parser.NoPosition, Whens: []parser.When{{Condition: seen, Result: c.Value}}, Else: c.Default,
			}
		}
		never := &parser.Constant{Position: parser.NoPosition, Kind: parser.BoolConstant, Text: "false"}
		inPath := &parser.AnyAll{
			Position: parser.NoPosition, Operator: "=", Left: rowOfColumns(c.Columns), Array: namedColumn(c.Path),
		}
		tracks = append(tracks, searchCycleColumn{c.Mark, mark(never), mark(inPath)}, pathTrack(c.Path, c.Columns))
	}
	return tracks, nil
}

// checkCycle checks the TO and DEFAULT values and the column names in the CYCLE clause of the CTE t. The parameter
// names lists the CTE's own columns.
func (b *binder) checkCycle(t *parser.CTE, names []string) error {
	c := t.Cycle
	marks, at, err := b.scalars(&scope{clause: clauseSelect}, []parser.Expression{c.Value, c.Default})
	if err == nil {
		marks, _, err = b.unify("CYCLE", marks, at)
	}
	if err == nil {
		err = b.comparable(marks[0].Type(), parser.NoPosition)
	}
	if err != nil {
		return err
	}
	if b.trace != nil {
		b.trace.scalars[c.Value], b.trace.scalars[c.Default] = marks[0], marks[1]
	}
	if err := b.checkListed(names, "cycle", c.Columns, c.Position); err != nil {
		return err
	}
	if err := b.checkUnused(names, "cycle mark", c.Mark, c.Position); err != nil {
		return err
	}
	if err := b.checkUnused(names, "cycle path", c.Path, c.Position); err != nil {
		return err
	}
	if c.Mark == c.Path {
		return b.fail(c.Position, pgerror.Syntax, "cycle mark column name and cycle path column name are the same")
	}
	if t.Search != nil {
		for _, o := range [][2]string{{c.Mark, "mark"}, {c.Path, "path"}} {
			if o[0] == t.Search.Sequence {
				return b.fail(t.Search.Position, pgerror.Syntax,
					"search sequence column name and cycle %s column name are the same", o[1])
			}
		}
	}
	return nil
}

// checkListed checks that the columns listed in a SEARCH or CYCLE clause are distinct and exist in the CTE. The
// parameter names lists the CTE's columns, and what is "search" or "cycle".
func (b *binder) checkListed(names []string, what string, columns []string, at parser.Position) error {
	for i, c := range columns {
		if !slices.Contains(names, c) {
			return b.fail(at, pgerror.Syntax, "%s column %q not in WITH query column list", what, c)
		}
		if slices.Contains(columns[:i], c) {
			return b.fail(at, pgerror.DuplicateColumn, "%s column %q specified more than once", what, c)
		}
	}
	return nil
}

// checkUnused checks that a column which SEARCH or CYCLE adds does not have the same name as a column of the CTE. The
// parameter names lists the CTE's columns.
func (b *binder) checkUnused(names []string, what, name string, at parser.Position) error {
	if slices.Contains(names, name) {
		return b.fail(at, pgerror.Syntax, "%s column name %q already used in WITH query column list", what, name)
	}
	return nil
}

// pathTrack returns the column that SEARCH DEPTH FIRST adds, which is also the path column of CYCLE. It is an array
// with one ROW(columns…) for each row on the path from the non-recursive term to the current row.
func pathTrack(name string, columns []string) searchCycleColumn {
	return searchCycleColumn{
		name:  name,
		first: &parser.Array{Position: parser.NoPosition, Elements: []parser.Expression{rowOfColumns(columns)}},
		next: &parser.Binary{
			Position: parser.NoPosition, Operator: "||", Left: namedColumn(name), Right: rowOfColumns(columns),
		},
	}
}

// depthTrack returns the column that SEARCH BREADTH FIRST adds. Its value is ROW(depth, columns…), where depth is 0 in
// the non-recursive term and grows by 1 in each iteration.
func depthTrack(name string, columns []string) searchCycleColumn {
	number := func(text string) parser.Expression {
		return &parser.Cast{
			Position: parser.NoPosition,
			Argument: &parser.Constant{Position: parser.NoPosition, Kind: parser.NumberConstant, Text: text},
			Type:     &parser.TypeName{Names: []string{"pg_catalog", "int8"}},
		}
	}
	depth := &parser.Indirection{
		Position: parser.NoPosition, Argument: namedColumn(name), Steps: []parser.IndirectionStep{{Field: "f1"}},
	}
	deeper := &parser.Binary{Position: parser.NoPosition, Operator: "+", Left: depth, Right: number("1")}
	return searchCycleColumn{name: name, first: rowOfColumns(columns, number("0")), next: rowOfColumns(columns, deeper)}
}

// rowOfColumns returns ROW(before…, columns…).
func rowOfColumns(columns []string, before ...parser.Expression) parser.Expression {
	r := &parser.Row{Position: parser.NoPosition, Explicit: true, Elements: before}
	for _, c := range columns {
		r.Elements = append(r.Elements, namedColumn(c))
	}
	return r
}

func namedColumn(name string) *parser.ColumnReference {
	return &parser.ColumnReference{Position: parser.NoPosition, Names: []string{name}}
}

// startTracks adds the columns of SEARCH and CYCLE to the non-recursive term. It returns the recursive term, extended
// to select the values of those columns from the previous row.
func (b *binder) startTracks(
	s *scope, bound *boundCTE, union *parser.SetOperation, left *query,
) (parser.Query, error) {
	t := bound.parsed
	names := make([]string, len(left.columns))
	for i, c := range left.columns {
		names[i] = c.name
	}
	var err error
	if bound.tracks, err = b.searchCycleColumnsOf(t, names); err != nil {
		return nil, err
	}
	own := slices.Clone(left.columns)
	if err := b.addTracks(
		s, bound, left, own, func(k searchCycleColumn) parser.Expression { return k.first },
	); err != nil {
		return nil, err
	}
	step, ok := union.Right.(*parser.Select)
	if !ok {
		return nil, pgerror.New(pgerror.FeatureNotSupported,
			"with a SEARCH or CYCLE clause, the right side of the UNION must be a SELECT")
	}
	name := ""
	for _, e := range step.From {
		if name == "" {
			name = referenceTo(t.Name, e)
		}
	}
	if name == "" {
		bound.beginRecursiveTerm(own, b.nesting)
		if _, err := b.operand(s, step); err != nil {
			return nil, err
		}
		if !bound.referenced {
			return nil, b.fail(t.Position, pgerror.Syntax, "WITH query is not recursive")
		}
		return nil, pgerror.Newf(pgerror.FeatureNotSupported,
			"with a SEARCH or CYCLE clause, the recursive reference to WITH query %q must be at the top level of its "+
				"right-hand SELECT",
			t.Name)
	}
	tracked := *step
	tracked.Targets = slices.Clone(step.Targets)
	for _, k := range bound.tracks {
		tracked.Targets = append(tracked.Targets, parser.Target{Position: parser.NoPosition, Alias: k.name,
			Expression: &parser.ColumnReference{Position: parser.NoPosition, Names: []string{name, k.name}}})
	}
	return &tracked, nil
}

// referenceTo looks in the FROM item e for a reference to the CTE whose name is the parameter table. It returns the
// alias of that reference, or the CTE's name if it has no alias, or "" if there is no reference.
func referenceTo(table string, e parser.TableExpression) string {
	switch x := e.(type) {
	case *parser.TableReference:
		switch {
		case x.Schema != "" || x.Name != table:
			return ""
		case x.Alias != nil:
			return x.Alias.Name
		}
		return table
	case *parser.Join:
		if name := referenceTo(table, x.Left); name != "" {
			return name
		}
		return referenceTo(table, x.Right)
	}
	return ""
}

// continueTracks computes the columns of SEARCH and CYCLE in the recursive term, and stops the recursion at rows that
// close a cycle.
func (b *binder) continueTracks(s *scope, bound *boundCTE, right *query) error {
	if len(right.columns) != len(bound.columns) {
		return b.fail(parser.NoPosition, pgerror.Syntax, "each UNION query must have the same number of columns")
	}
	columns := slices.Clone(right.columns)
	for i := range columns {
		columns[i].name = bound.columns[i].name
	}
	right.columns = right.columns[:len(columns)-len(bound.tracks)]
	if c := bound.parsed.Cycle; c != nil {
		inner := b.scopeOf(s, bound.parsed.Name, columns)
		notCycle, err := b.boolean(inner,
			&parser.Binary{Position: parser.NoPosition, Operator: "<>", Left: namedColumn(c.Mark), Right: c.Value},
			"WHERE")
		if err != nil {
			return err
		}
		right.node = &plan.Filter{Input: right.node, Conditions: plan.Conjuncts(notCycle, nil)}
	}
	return b.addTracks(s, bound, right, columns, func(k searchCycleColumn) parser.Expression { return k.next })
}

// addTracks appends the columns that SEARCH and CYCLE add to the result of q, one term of a recursive CTE. The function
// value returns each column's expression for that term, and the parameter columns lists the columns that those
// expressions can refer to.
func (b *binder) addTracks(
	s *scope, bound *boundCTE, q *query, columns []queryColumn, value func(searchCycleColumn) parser.Expression,
) error {
	inner := b.scopeOf(s, bound.parsed.Name, columns)
	p := b.NewProjector(q.node)
	for _, k := range bound.tracks {
		v, err := b.scalar(inner, value(k))
		if err != nil {
			return err
		}
		if v, err = b.textIfUnknown(v, parser.NoPosition); err != nil {
			return err
		}
		q.columns = append(q.columns, queryColumn{name: k.name, id: p.Named(v, k.name), position: parser.NoPosition})
	}
	q.node = p.Finish()
	return nil
}

// scopeOf returns a scope with a single relation, which has the given name and columns.
func (b *binder) scopeOf(s *scope, name string, columns []queryColumn) *scope {
	inner := &scope{parent: s.parent, ctes: s.ctes, clause: clauseSelect}
	r := &relation{name: name, nameVisible: true, columnsVisible: true}
	for _, c := range columns {
		r.columns = append(r.columns, relationColumn{name: c.name, value: b.Variable(c.id)})
	}
	inner.relations = []*relation{r}
	return inner
}
