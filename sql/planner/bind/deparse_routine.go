package bind

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file prints the statements of a routine's SQL-standard body. The query printer handles only queries, so the
// clauses of a statement that writes are bound as queries over the same relations, and printed one after the other:
//
//	UPDATE t SET a = x FROM u WHERE c RETURNING r   →   SELECT x FROM t, u WHERE c;  SELECT r FROM t, u
//
// Each of those queries gets the statement's CTEs, among which one that writes is replaced by its RETURNING query.

// StoreRoutineStatement returns the stored form of a valid statement of the routine c.Routine. The error is 0A000 if
// there is none.
func StoreRoutineStatement(c *Context, statement parser.Node) (catalog.StoredSQL, error) {
	p := &routinePrinter{c: c, style: deparser{store: &store{c: c}}, level: statementIndent}
	p.statement(statement)
	return p.finish(func(c *Context, statement parser.Node) error {
		_, err := resultOfStatement(c, statement)
		return err
	})
}

// finish is store.finish for the statement that has been printed.
func (p *routinePrinter) finish(bind func(*Context, parser.Node) error) (catalog.StoredSQL, error) {
	if p.err != nil {
		return "", p.err
	}
	return p.style.store.finish(string(p.text), func(c *Context, sql catalog.StoredSQL) error {
		statement, err := parseOne[parser.Node](c.parse(sql))
		if err != nil {
			return err
		}
		return bind(c.within(sql), statement)
	})
}

// stored parses a stored statement, and calls print for it.
func (p *routinePrinter) stored(sql catalog.StoredSQL, print func(parser.Node)) {
	statement, err := parseOne[parser.Node](p.c.parse(sql))
	p.err = cmp.Or(p.err, err)
	if p.err == nil {
		p.c = p.c.within(sql)
		print(statement)
	}
}

// DeparseRoutineBody prints the SQL-standard body of the routine c.Routine as pg_get_function_sqlbody does.
func DeparseRoutineBody(c *Context) (string, error) {
	p := &routinePrinter{c: c, style: deparser{session: c}, level: statementIndent}
	body := c.Routine.Standard
	returnStatement := func(query parser.Node) { p.returnStatement(query.(*parser.Select), body.Atomic) }
	if !body.Atomic {
		p.stored(body.Statements[0], returnStatement)
		return string(p.text), p.err
	}
	p.text = []byte("BEGIN ATOMIC\n")
	for i, sql := range body.Statements {
		if slices.Contains(body.Returns, i) {
			p.stored(sql, returnStatement)
		} else {
			p.stored(sql, p.statement)
		}
		p.text = append(p.text, ";\n"...)
	}
	return string(p.text) + "END", p.err
}

// returnStatement prints the query SELECT x as RETURN x.
func (p *routinePrinter) returnStatement(query *parser.Select, indented bool) {
	p.part(query, p.level+indentClause, func(q *queryPrinter) {
		q.lines = indented
		if indented {
			q.text(" ")
		}
		q.text("RETURN ")
		q.expression(q.trace.selects[query].targets[0].value, false)
	})
}

// parameter prints $n or, for display, the name of a routine's parameter. As in PostgreSQL, the name is qualified
// wherever a column could hide it.
func (d *deparser) parameter(x *plan.Parameter) {
	if d.session == nil || d.session.Routine == nil || d.printer == nil ||
		d.session.Routine.Inputs()[x.Index-1].Name == "" {
		d.text("$" + strconv.Itoa(x.Index))
		return
	}
	f := d.session.Routine
	if len(d.printer.inScope) > 0 {
		d.text(types.QuoteIdentifier(f.Name) + ".")
	}
	d.text(types.QuoteIdentifier(f.Inputs()[x.Index-1].Name))
}

// routinePrinter prints statements. It records the first failure in err.
type routinePrinter struct {
	c     *Context
	style deparser
	text  []byte
	err   error
	// level is the indentation of the statement, and ctes are the CTEs that are in scope but have been printed.
	level int
	ctes  *parser.With
}

// statementIndent is the indentation level of the statements in BEGIN ATOMIC.
const statementIndent = 1

// part binds a query, and calls print to append any of its clauses to the text.
func (p *routinePrinter) part(query parser.Query, level int, print func(*queryPrinter)) {
	if p.err != nil {
		return
	}
	d := p.style
	d.b, d.level, d.print, d.inherited = p.text, level, print, p.ctes
	if with := withOf(query); p.ctes != nil && *with == nil {
		*with = p.ctes
		defer func() { *with = nil }()
	} else if p.ctes != nil && *with != p.ctes {
		p.refuse("WITH both before and inside INSERT or a data-modifying WITH query")
		return
	}
	text, err := deparseQuery(p.c, query, &d, nil)
	p.text, p.err = []byte(text), err
}

// clauses is like part for a query that stands for clauses of a statement that writes. Its literals stay untyped.
func (p *routinePrinter) clauses(query *parser.Select, print func(*queryPrinter, *tracedSelect)) {
	p.style.keepUnknown = true
	p.part(query, p.level+indentClause, func(q *queryPrinter) {
		q.chooseAliases(query.From...)
		print(q, q.trace.selects[query])
	})
	p.style.keepUnknown = false
}

func (p *routinePrinter) refuse(what string) {
	if p.err == nil && p.style.rule != nil {
		p.err = pgerror.Unsupported(what + " in a rule")
	} else if p.err == nil {
		p.err = pgerror.Unsupported(what + " in an unquoted SQL function body").
			WithHint("Write the body as a string constant after AS.")
	}
}

// withOf returns the address of a statement's WITH clause.
func withOf(statement parser.Node) **parser.With {
	switch s := statement.(type) {
	case *parser.Select:
		return &s.With
	case *parser.SetOperation:
		return &s.With
	case *parser.Values:
		return &s.With
	case *parser.Insert:
		return &s.With
	case *parser.Update:
		return &s.With
	case *parser.Delete:
		return &s.With
	}
	return &statement.(*parser.Merge).With
}

func (p *routinePrinter) statement(statement parser.Node) {
	query, isQuery := statement.(parser.Query)
	_, isMerge := statement.(*parser.Merge)
	p.style.merges = p.style.merges || isMerge
	own := withOf(statement)
	if with := *own; with != nil && (!isQuery || slices.ContainsFunc(with.CTEs, isModifying)) {
		outer := p.ctes
		p.with(with)
		*own = nil
		defer func() { *own, p.ctes = with, outer }()
	}
	switch s := statement.(type) {
	case *parser.Insert:
		p.insert(s)
	case *parser.Update:
		set := singleAssignments(s.Set)
		p.change(&parser.Select{Targets: assignedValues(set), From: returningOf(s).From, Where: s.Where}, s.Cursor, set)
	case *parser.Delete:
		p.change(&parser.Select{From: returningOf(s).From, Where: s.Where}, s.Cursor, nil)
	case *parser.Merge:
		p.merge(s)
	default:
		p.part(query, p.level, func(q *queryPrinter) { _ = q.query(s, nil, false) }) // q.err has the error.
	}
	if returning := returningOf(statement); returning != nil && len(returning.Targets) > 0 {
		p.part(returning, p.level+indentClause, func(q *queryPrinter) {
			q.chooseAliases(returning.From...)
			q.keyword(" RETURNING", -indentClause, indentClause, 1)
			// The names of the columns matter only in a CTE, but PostgreSQL also prints them in a rule.
			q.targets(q.trace.selects[returning], nil, p.level > statementIndent || q.rule != nil)
		})
	}
}

func isModifying(t *parser.CTE) bool { return returningOf(t.Query) != nil }

// returningOf returns the query that stands for the RETURNING clause of a statement, and nil if it cannot have one.
func returningOf(statement parser.Node) *parser.Select {
	var q parser.Select
	switch s := statement.(type) {
	case *parser.Insert:
		q.With, q.Targets, q.ReturningOf = s.With, s.Returning, &s.Table
		q.From = withTarget(s.Table, insertAlias(s), nil)
	case *parser.Update:
		q.With, q.Targets, q.ReturningOf = s.With, s.Returning, &s.Table
		q.From = withTarget(s.Table, s.Alias, s.From)
	case *parser.Delete:
		q.With, q.Targets, q.ReturningOf = s.With, s.Returning, &s.Table
		q.From = withTarget(s.Table, s.Alias, s.Using)
	case *parser.Merge:
		q.With, q.Targets, q.ReturningOf = s.With, s.Returning, &s.Table
		q.From = append([]parser.TableExpression{s.Source}, withTarget(s.Table, s.Alias, nil)...)
	default:
		return nil
	}
	return &q
}

// addRowVersions lets a query that stands for a RETURNING list refer to old and new.
func (q *selectBinder) addRowVersions() error {
	for name, build := range map[string]*func() *relation{"old": &q.s.oldRow, "new": &q.s.newRow} {
		_, found, err := q.b.tableExpression(&scope{}, withTarget(*q.e.ReturningOf, &parser.Alias{Name: name}, nil)[0])
		if err != nil {
			return err
		}
		*build = func() *relation { return found[0] }
	}
	return nil
}

func insertAlias(s *parser.Insert) *parser.Alias {
	if s.Alias == "" {
		return nil
	}
	return &parser.Alias{Name: s.Alias}
}

// with prints a WITH clause, and brings its CTEs into scope for the parts that follow.
func (p *routinePrinter) with(written *parser.With) {
	if p.ctes != nil {
		p.refuse("WITH inside a data-modifying WITH query")
		return
	}
	with := &parser.With{Recursive: written.Recursive, CTEs: slices.Clone(written.CTEs)}
	p.style.modifying = map[*parser.CTE]func(*queryPrinter){}
	for i, t := range written.CTEs {
		if !isModifying(t) {
			continue
		}
		_, isMerge := t.Query.(*parser.Merge)
		p.style.merges = p.style.merges || isMerge
		reading := *t
		reading.Query, with.CTEs[i] = returningOf(t.Query), &reading
		p.style.modifying[&reading] = func(q *queryPrinter) {
			inner := *p
			inner.text, inner.level, inner.ctes = q.b, q.level, with
			if !with.Recursive {
				inner.ctes = &parser.With{CTEs: with.CTEs[:i]}
			}
			inner.statement(t.Query)
			q.b, q.err = inner.text, cmp.Or(q.err, inner.err)
		}
	}
	p.part(&parser.Select{With: with}, p.level, func(q *queryPrinter) {
		q.inScope = []string{""} // The statement's own relations are in scope, so parameters are qualified.
		q.with(with)
	})
	p.ctes = with
}

func withTarget(table parser.TableName, alias *parser.Alias, others []parser.TableExpression) []parser.TableExpression {
	target := &parser.TableReference{TableName: table, Alias: alias, IsTarget: true}
	return append([]parser.TableExpression{target}, others...)
}

// singleAssignments rewrites SET (a, b) = (x, y) as SET a = x, b = y. In SET (a, b) = (SELECT …) it makes the subquery
// an EXISTS, which may have several columns.
func singleAssignments(list []parser.Assignment) (single []parser.Assignment) {
	for _, a := range list {
		row, isRow := a.Value.(*parser.Row)
		if subquery, ok := a.Value.(*parser.Subquery); ok && a.Multiple {
			a.Value = &parser.Subquery{Kind: parser.ExistsSubquery, Query: subquery.Query}
		}
		if !a.Multiple || !isRow || len(row.Elements) != len(a.Columns) {
			single = append(single, a)
			continue
		}
		for i, value := range row.Elements {
			single = append(single, parser.Assignment{Columns: a.Columns[i : i+1], Value: value})
		}
	}
	return single
}

func isDefault(e parser.Expression) bool {
	_, ok := e.(*parser.Default)
	return ok
}

// assignedValues returns the values of a SET list, other than DEFAULT, as a select list.
func assignedValues(set []parser.Assignment) (targets []parser.Target) {
	for _, a := range set {
		if !isDefault(a.Value) {
			targets = append(targets, parser.Target{Expression: a.Value})
		}
	}
	return targets
}

// change prints an UPDATE with the assignments set, or a DELETE if there are none, up to its RETURNING clause.
func (p *routinePrinter) change(query *parser.Select, cursor string, set []parser.Assignment) {
	if cursor != "" {
		p.refuse("WHERE CURRENT OF")
	}
	p.clauses(query, func(q *queryPrinter, s *tracedSelect) {
		others := " FROM "
		if set == nil {
			others = " USING "
			q.text(" DELETE FROM ")
			q.table(query.From[0])
		} else {
			q.text(" UPDATE ")
			q.table(query.From[0])
			p.assignments(q, q.trace.relations[query.From[0]].relation, set, s.targets)
		}
		for i, item := range query.From[1:] {
			if i == 0 {
				q.keyword(others, -indentClause, indentClause, 2)
			} else {
				q.text(", ")
				q.keyword("", -indentClause, indentClause, indentColumn)
			}
			q.table(item)
		}
		q.condition(s.where)
	})
}

// condition prints a WHERE clause, unless its condition is nil.
func (p *queryPrinter) condition(where plan.Scalar) {
	if where != nil {
		p.keyword(" WHERE ", -indentClause, indentClause, 1)
		p.expression(where, false)
	}
}

func (p *routinePrinter) assignments(q *queryPrinter, r catalog.Relation, set []parser.Assignment, values []target) {
	separator := " SET "
	for _, a := range set {
		q.text(separator)
		separator = ", "
		if !a.Multiple {
			q.text(p.columnName(q, r, a.Columns[0]) + " = ")
			values = q.assignedValue(r, a.Columns[0], a.Value, values)
			continue
		}
		subquery, ok := a.Value.(*parser.Subquery)
		if !ok {
			q.err = pgerror.Unsupported("this assignment to several columns in a rule or an unquoted SQL function body")
			return
		}
		q.text(p.columnList(q, r, a.Columns) + " = (")
		_ = q.query(subquery.Query, nil, false) // q.err has the error.
		q.text(")")
		values = values[1:]
	}
}

func (p *routinePrinter) columnList(q *queryPrinter, r catalog.Relation, columns []parser.InsertColumn) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = p.columnName(q, r, c)
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// columnName returns the name of a column that a statement writes.
func (p *routinePrinter) columnName(q *queryPrinter, r catalog.Relation, c parser.InsertColumn) string {
	if len(c.Steps) > 0 {
		q.err = pgerror.Unsupported("an assignment to a part of a column in a rule or an unquoted SQL function body")
	}
	column := q.targetColumn(r, c.Name)
	if q.store != nil && r.Head().ID >= catalog.FirstUserID {
		return targetReference(r.Head().ID, column.ID)
	}
	return types.QuoteIdentifier(column.Name)
}

// targetColumn returns the column of a modified relation that has a name or a marker.
func (p *queryPrinter) targetColumn(r catalog.Relation, name string) *catalog.Column {
	t := catalog.TriggerTable(r)
	column := t.ColumnNamed(p.binder.currentName(t, name))
	if column == nil {
		p.binder.Check(catalog.UndefinedColumn(t, name))
	}
	return column
}

// convertedFor returns the value for a column with the conversions that depend on the catalog: the type of a literal
// or a row constructor, and a user-defined cast.
func (p *queryPrinter) convertedFor(c *catalog.Column, value plan.Scalar) plan.Scalar {
	b, t := p.binder, c.Type.AsDomain(nil).WithTypmod(-1)
	dependsOnCatalog := func(from *types.T) bool { return t.HasNamedRows() || b.definedCast(from, t) != nil }
	if from := value.Type(); isUnknown(value) || (from.OID != t.OID && dependsOnCatalog(from)) {
		if typed, err := b.mustCoerce(value, t, types.AssignmentCast, parser.NoPosition); err == nil {
			return typed
		}
	}
	return value
}

// assignedValue prints the value e for a column. Unless e is DEFAULT, it takes the bound form from the front of values.
// It returns the values that remain.
func (p *queryPrinter) assignedValue(
	r catalog.Relation, column parser.InsertColumn, e parser.Expression, values []target,
) []target {
	if isDefault(e) {
		p.text("DEFAULT")
		return values
	}
	p.expression(p.convertedFor(p.targetColumn(r, column.Name), values[0].value), false)
	return values[1:]
}

func (p *routinePrinter) insert(s *parser.Insert) {
	values, ok := s.Source.(*parser.Values)
	switch {
	case s.Source == nil:
		p.clauses(&parser.Select{}, func(q *queryPrinter, _ *tracedSelect) {
			p.insertTarget(q, s, 0)
			q.text("DEFAULT VALUES")
		})
	case ok && !hasTail(values) && !slices.ContainsFunc(values.Rows[0], isStar):
		p.insertValues(s, values.Rows)
	default:
		p.style.keepUnknown = true
		p.part(s.Source, p.level+indentClause, func(q *queryPrinter) {
			r, columns := p.insertTarget(q, s, q.trace.width)
			if source, ok := s.Source.(*parser.Select); ok && r != nil {
				traced := q.trace.selects[source]
				for i, t := range traced.targets[:min(traced.visible, len(columns))] {
					_, isRow := plan.RowConstructor(t.value)
					c := q.targetColumn(r, columns[i].Name)
					if isRow || (isUnknown(t.value) && c.Type.Category != 'S') {
						traced.targets[i].value = q.convertedFor(c, t.value)
					}
				}
			}
			_ = q.query(s.Source, nil, false) // q.err has the error.
		})
		p.style.keepUnknown = false
	}
	if s.OnConflict != nil {
		p.onConflict(s.OnConflict, s.Table, insertAlias(s))
	}
}

// insertTarget prints the beginning of an INSERT whose rows have the given number of values. It always lists the
// columns, so that the statement keeps its meaning when the table changes. It returns the table and those columns.
func (p *routinePrinter) insertTarget(
	q *queryPrinter, s *parser.Insert, width int,
) (catalog.Relation, []parser.InsertColumn) {
	r, err := q.binder.resolve(s.Table)
	if err != nil {
		q.err = err
		return nil, nil
	}
	q.text(" INSERT INTO " + q.relationName(r, r.Head().Name, nil) + " ")
	q.inScope = append(q.inScope, r.Head().Name)
	if s.Alias != "" {
		q.text("AS " + types.QuoteIdentifier(s.Alias) + " ")
	}
	columns := insertedColumns(r, s.Columns, width)
	if len(columns) > 0 {
		q.text(p.columnList(q, r, columns) + " ")
	}
	q.text(overridingClauses[s.Overriding])
	return r, columns
}

var overridingClauses = [...]string{"", "OVERRIDING USER VALUE ", "OVERRIDING SYSTEM VALUE "}

// insertedColumns returns the columns that an INSERT lists or, if it lists none, the first columns of its table.
func insertedColumns(r catalog.Relation, listed []parser.InsertColumn, width int) []parser.InsertColumn {
	columns := slices.Clip(listed)
	for _, c := range catalog.RelationColumns(r) {
		if len(columns) < width && !c.Dropped && !c.Hidden {
			columns = append(columns, parser.InsertColumn{Name: c.Name})
		}
	}
	return columns
}

// targetsOf returns the values other than DEFAULT as a select list.
func targetsOf(values []parser.Expression) (targets []parser.Target) {
	for _, e := range values {
		if !isDefault(e) {
			targets = append(targets, parser.Target{Expression: e})
		}
	}
	return targets
}

// assignedRow prints a row of VALUES in parentheses. values and the result are as for assignedValue.
func (p *queryPrinter) assignedRow(
	r catalog.Relation, columns []parser.InsertColumn, row []parser.Expression, values []target, separator string,
) []target {
	p.text("(")
	for i, e := range row {
		if i > 0 {
			p.text(separator)
		}
		values = p.assignedValue(r, columns[i], e, values)
	}
	p.text(")")
	return values
}

func (p *routinePrinter) insertValues(s *parser.Insert, rows [][]parser.Expression) {
	p.clauses(&parser.Select{Targets: targetsOf(slices.Concat(rows...))}, func(q *queryPrinter, traced *tracedSelect) {
		r, columns := p.insertTarget(q, s, len(rows[0]))
		if r == nil {
			return
		}
		values, separator := traced.targets, ", "
		if len(rows) == 1 {
			q.keyword("VALUES ", -indentClause, indentClause, 2)
		} else {
			q.text("VALUES ")
			separator = ","
		}
		for i, row := range rows {
			if i > 0 {
				q.text(", ")
			}
			values = q.assignedRow(r, columns, row, values, separator)
		}
	})
}

func (p *routinePrinter) onConflict(c *parser.OnConflict, table parser.TableName, alias *parser.Alias) {
	arbiter := &parser.Select{From: withTarget(table, alias, nil), Where: c.Predicate}
	for _, e := range c.Elements {
		if e.Expression != nil {
			arbiter.Targets = append(arbiter.Targets, parser.Target{Expression: e.Expression})
		}
	}
	p.clauses(arbiter, func(q *queryPrinter, s *tracedSelect) {
		q.text(" ON CONFLICT")
		expressions, separator := s.targets, "("
		for _, e := range c.Elements {
			q.text(separator)
			separator = ", "
			if e.Expression == nil {
				r := q.trace.relations[arbiter.From[0]].relation
				q.text(p.columnName(q, r, parser.InsertColumn{Name: e.Column}))
				continue
			}
			q.parenthesized(expressions[0].value)
			expressions = expressions[1:]
		}
		if len(c.Elements) > 0 {
			q.text(")")
		}
		if q.condition(s.where); c.Constraint != "" {
			q.text(" ON CONSTRAINT " + q.keyName(q.trace.relations[arbiter.From[0]].relation, c.Constraint))
		}
	})
	if !c.Update {
		p.text = append(p.text, " DO NOTHING"...)
		return
	}
	set := singleAssignments(c.Set)
	from := withTarget(table, alias, withTarget(table, &parser.Alias{Name: "excluded"}, nil))
	p.clauses(&parser.Select{Targets: assignedValues(set), From: from, Where: c.Where},
		func(q *queryPrinter, s *tracedSelect) {
			q.text(" DO UPDATE")
			p.assignments(q, q.trace.relations[from[0]].relation, set, s.targets)
			q.condition(s.where)
		})
}

// keyName returns the name to print for the constraint of a modified relation that has a name or a marker.
func (p *queryPrinter) keyName(r catalog.Relation, name string) string {
	t := catalog.TriggerTable(r)
	name = p.binder.currentName(t, name)
	if ix := t.IndexNamed(name); ix != nil && p.store != nil {
		return nameReference(catalog.PgConstraint, types.OID(ix.ConstraintOID))
	}
	return types.QuoteIdentifier(name)
}

func (p *routinePrinter) merge(s *parser.Merge) {
	both := withTarget(s.Table, s.Alias, []parser.TableExpression{s.Source})
	var table catalog.Relation
	p.clauses(&parser.Select{From: both, Where: s.On}, func(q *queryPrinter, traced *tracedSelect) {
		table = q.trace.relations[both[0]].relation
		q.text(" MERGE INTO ")
		q.table(both[0])
		q.keyword(" USING ", -indentClause, indentClause, 2)
		q.table(s.Source)
		q.keyword(" ON ", -indentClause, indentClause, 2)
		q.expression(traced.where, false)
	})
	for _, c := range s.Clauses {
		set, when := singleAssignments(c.Set), string(c.Match)
		query := &parser.Select{Targets: assignedValues(set), From: both, Where: c.Condition}
		switch c.Match {
		case parser.NotMatchedBySource:
			query.From = both[:1]
		case parser.NotMatchedByTarget:
			query.Targets, query.From = targetsOf(c.Values), both[1:]
			if s.Has(parser.NotMatchedBySource) {
				when += " BY TARGET"
			}
		}
		p.clauses(query, func(q *queryPrinter, traced *tracedSelect) {
			if q.keyword(" WHEN "+when, -indentClause, indentClause, 2); traced.where != nil {
				q.keyword(" AND ", -indentClause, indentClause, 3)
				q.expression(traced.where, false)
			}
			q.keyword(" THEN ", -indentClause, indentClause, 3)
			switch q.text([...]string{"DO NOTHING", "INSERT ", "UPDATE", "DELETE"}[c.Kind]); {
			case c.Kind == parser.MergeUpdate:
				p.assignments(q, table, set, traced.targets)
			case c.Kind == parser.MergeInsert && len(c.Values) == 0:
				q.text("DEFAULT VALUES")
			case c.Kind == parser.MergeInsert:
				columns := insertedColumns(table, c.Columns, len(c.Values))
				q.text(p.columnList(q, table, columns) + " " + overridingClauses[c.Overriding])
				q.keyword(" VALUES ", -indentClause, indentClause, 4)
				q.assignedRow(table, columns, c.Values, traced.targets, ", ")
			}
		})
	}
}
