package postgres

import (
	"cmp"
	"reflect"
	"slices"
	"sort"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file decides to which table references a clause applies. FOR SYSTEM_TIME AS OF belongs to the table that it
// follows. AS OF SYSTEM TIME has a narrow reading, which is the table that it follows or else its arm of a set
// operation, and a wide one, which is its whole query. The only such clause of a statement that is a query has the wide
// reading. Elsewhere the clause is refused if both readings are possible and differ.

// timedTables are the table references of one statement, in the order of their positions.
type timedTables struct {
	*asOfScanner
	references []*parser.TableReference
}

// attachToTables stores clauses in the table references of their statement, and in the statement if it is a query that
// can run in a historical transaction.
func (s *asOfScanner) attachToTables(statement *parser.Statement, clauses []*asOfClause) error {
	t := timedTables{asOfScanner: s}
	followed := map[int]*parser.TableReference{} // by the index of the next token
	if c, ok := statement.AST.(*parser.Copy); ok && c.Table != nil && !c.From {
		copyAsQuery(c)
	}
	walk(reflect.ValueOf(statement.AST), func(v reflect.Value) {
		if r, ok := reflect.TypeAssert[*parser.TableReference](v); ok && r != nil {
			t.references = append(t.references, r)
			afterName, afterAlias := s.endsOf(r)
			followed[afterName], followed[afterAlias] = r, r
		}
	})
	slices.SortFunc(t.references, func(a, b *parser.TableReference) int { return cmp.Compare(a.Position, b.Position) })
	whole := clauseOfWholeQuery(statement.AST, clauses)
	for _, c := range clauses {
		table := followed[c.first]
		statement.Parameters = max(statement.Parameters, c.parameters)
		c.OfQuery = c == whole || (c.mayEndQuery && c.query.selects)
		switch {
		case c == whole:
			c.Begin, c.End = c.query.begin, c.query.end
		case table != nil:
			c.Begin, c.End = table.Position, table.Position+1
		case c.OfQuery:
			c.Begin, c.End = c.arm.begin, c.arm.end
		default:
			return s.misplaced(c)
		}
	}
	if whole != nil && whole.parameters == 0 {
		statement.AsOf, statement.AsOfWithoutTables = whole.Operand, len(t.references) == 0
	}
	if statement.AsOfWithoutTables && len(clauses) == 1 {
		return nil
	}
	if err := t.assign(clauses); err != nil {
		return err
	}
	return t.checkWideReadings(clauses)
}

func (s *asOfScanner) misplaced(c *asOfClause) error {
	return pgerror.Unsupported(c.name + " without a table that the statement only reads").
		WithHint("Write FOR SYSTEM_TIME AS OF after the name of a table in FROM or USING.").WithPosition(s.at(c.first))
}

// within returns the references from one position to before another.
func (t timedTables) within(begin, end parser.Position) []*parser.TableReference {
	search := func(p parser.Position) int {
		return sort.Search(len(t.references), func(i int) bool { return t.references[i].Position >= p })
	}
	return t.references[search(begin):search(end)]
}

// assign gives each reference the innermost clause that covers it.
func (t timedTables) assign(clauses []*asOfClause) error {
	slices.SortStableFunc(clauses, func(a, b *asOfClause) int { return cmp.Compare(a.End-a.Begin, b.End-b.Begin) })
	for _, c := range clauses {
		covered, used := t.within(c.Begin, c.End), false
		for _, r := range covered {
			if r.AsOf == nil {
				r.AsOf, used = c.SystemTime, true
			}
		}
		if len(covered) == 0 {
			return t.misplaced(c)
		} else if !used {
			return t.givenTwice(c)
		}
	}
	return nil
}

// checkWideReadings returns error 0A000 if a clause could be meant for its query, of which a table has no time.
func (t timedTables) checkWideReadings(clauses []*asOfClause) error {
	checked := map[*extent]bool{}
	for _, c := range clauses {
		if !c.OfQuery || checked[c.query] {
			continue
		}
		checked[c.query] = true
		for _, r := range t.within(c.query.begin, c.query.end) {
			if r.AsOf == nil || r.AsOf.Position < c.query.begin || r.AsOf.Position >= c.query.end {
				return pgerror.Newf(pgerror.FeatureNotSupported, "it is ambiguous whether %s also applies to %q",
					asOfName, r.Name).
					WithHint("Write FOR SYSTEM_TIME AS OF after each table that is to be read at an earlier time.").
					WithPosition(t.at(c.first))
			}
		}
	}
	return nil
}

// clauseOfWholeQuery returns the clause that applies to all of a statement, or nil.
func clauseOfWholeQuery(n parser.Node, clauses []*asOfClause) *asOfClause {
	if explain, ok := n.(*parser.Explain); ok {
		n = explain.Statement
	}
	outermost := slices.DeleteFunc(slices.Clone(clauses), func(c *asOfClause) bool { return c.nested })
	if _, isQuery := n.(parser.Query); isQuery && len(outermost) == 1 && outermost[0].mayEndQuery {
		return outermost[0]
	}
	return nil
}

// endsOf returns the indexes of the tokens after the name of a table, and after its alias and list of columns.
func (s *asOfScanner) endsOf(r *parser.TableReference) (afterName, afterAlias int) {
	i := 1 + sort.Search(len(s.all), func(i int) bool { return s.all[i].begin >= int(r.Position) })
	for s.is(i, ".") {
		i += 2
	}
	if s.is(i, "*") {
		i++
	}
	afterName = i
	if s.is(i, "AS", "OF", "SYSTEM") || s.is(i, "FOR") {
		return i, i
	}
	if r.Alias != nil && s.is(i, "AS") {
		i += 2
	} else if r.Alias != nil {
		i++
	}
	if s.is(i, "(") {
		i = s.afterGroup(i)
	}
	return afterName, i
}

// copyAsQuery turns COPY table TO into COPY (query) TO, because only the binder knows the table's earlier columns.
func copyAsQuery(c *parser.Copy) {
	q := &parser.Select{
		Position: parser.NoPosition,
		From:     []parser.TableExpression{&parser.TableReference{TableName: *c.Table, Copied: true}},
	}
	add := func(column parser.ColumnReference) {
		column.Position = parser.NoPosition
		q.Targets = append(q.Targets, parser.Target{Position: parser.NoPosition, Expression: &column})
	}
	for _, name := range c.Columns {
		add(parser.ColumnReference{Names: []string{name}})
	}
	if len(c.Columns) == 0 {
		add(parser.ColumnReference{Star: true})
	}
	c.Table, c.Columns, c.Query = nil, nil, q
}

// walk calls visit once for each value in a syntax tree, also if several nodes share it.
func walk(root reflect.Value, visit func(reflect.Value)) {
	seen := map[any]bool{}
	for pending := []reflect.Value{root}; len(pending) > 0; {
		v := pending[len(pending)-1]
		pending = pending[:len(pending)-1]
		if !v.IsValid() || !v.CanInterface() || (v.Kind() == reflect.Pointer && seen[v.Interface()]) {
			continue
		}
		switch v.Kind() {
		case reflect.Interface:
			pending = append(pending, v.Elem())
			continue
		case reflect.Pointer:
			pending, seen[v.Interface()] = append(pending, v.Elem()), true
		case reflect.Slice, reflect.Array:
			for i := range v.Len() {
				pending = append(pending, v.Index(i))
			}
		case reflect.Struct:
			for i := range v.NumField() {
				pending = append(pending, v.Field(i))
			}
		}
		visit(v)
	}
}
