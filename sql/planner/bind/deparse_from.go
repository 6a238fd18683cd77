package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

func (p *queryPrinter) from(list []parser.TableExpression) {
	for i, item := range list {
		if i == 0 {
			p.keyword(" FROM ", -indentClause, indentClause, 2)
		} else {
			p.text(", ")
			p.keyword("", -indentClause, indentClause, indentColumn)
		}
		p.table(item)
	}
}

// alias prints the alias of a FROM item and its column aliases. a may be nil.
func (p *queryPrinter) alias(e parser.TableExpression, a *parser.Alias) {
	p.text(" " + types.QuoteIdentifier(p.aliasOf(p.trace.items[e])))
	columns, replaced := p.columnAliases[e]
	if !replaced {
		columns = columnAliases(a)
	}
	if len(columns) > 0 {
		p.text("(" + quoteAll(columns) + ")")
	}
}

func (p *queryPrinter) table(e parser.TableExpression) {
	switch x := e.(type) {
	case *parser.TableReference:
		p.tableReference(x)
		p.sample(x.Sample)
	case *parser.SubqueryReference:
		if x.Lateral {
			p.text("LATERAL ")
		}
		p.text("(")
		if p.query(x.Query, nil, true) != nil {
			return
		}
		p.text(")")
		p.alias(x, x.Alias)
	case *parser.FunctionReference:
		p.functions(x)
	case *parser.XMLTable:
		p.xmlTable(x)
	case *parser.GraphTable:
		p.graphTable(x)
	case *parser.Join:
		p.join(x)
	}
}

func (p *queryPrinter) sample(s *parser.TableSample) {
	if s == nil {
		return
	}
	method, handler := s.Method[len(s.Method)-1], samplingHandler(s)
	if handler != nil {
		method = p.functionName(&types.Bound{Overload: handler})
	}
	p.text(" TABLESAMPLE " + method + " (")
	p.expression(p.trace.scalars[s.Arguments[0]], false)
	if s.Seed != nil {
		p.text(") REPEATABLE (")
		p.expression(p.trace.scalars[s.Seed], false)
	}
	p.text(")")
}

func (p *queryPrinter) tableReference(x *parser.TableReference) {
	traced, alias := p.trace.relations[x], p.aliasOf(p.trace.items[x])
	r, name := traced.relation, x.Name
	if r == nil {
		p.text(types.QuoteIdentifier(name))
	} else {
		if x.Only {
			p.text("ONLY ")
		}
		item := &traced
		if x.IsTarget || r.Kind() == catalog.SequenceKind {
			item = nil
		}
		name = r.Head().Name
		if p.store != nil && r.Head().ID >= catalog.FirstUserID {
			name = alias
		}
		p.text(p.relationName(r, name, item))
	}
	if x.Alias != nil || alias != name || len(p.columnAliases[x]) > 0 {
		p.alias(x, x.Alias)
	}
}

// relationName returns the name of a relation, qualified if necessary. storedName and item are as for storedRelation.
func (p *queryPrinter) relationName(r catalog.Relation, storedName string, item *tracedRelation) string {
	if p.store != nil && r.Head().ID >= catalog.FirstUserID {
		return storedRelation(r, storedName, item)
	}
	name, schema := types.QuoteIdentifier(r.Head().Name), p.binder.schemaName(r, "")
	if p.store != nil {
		return types.QuoteIdentifier(schema) + "." + name
	}
	found, err := p.binder.c.Resolver.Relation(p.binder.ctx, catalog.Name{Object: r.Head().Name})
	if err == nil && found != nil && found.Head().ID == r.Head().ID {
		return name
	}
	return types.QuoteIdentifier(schema) + "." + name
}

func (p *queryPrinter) functions(x *parser.FunctionReference) {
	traced := p.trace.relations[x]
	if x.Lateral || slices.ContainsFunc(traced.sets, p.isLateral) {
		p.text("LATERAL ")
	}
	several := x.RowsFrom || len(traced.sets) > 1
	unnests := len(traced.sets) > 1 && !slices.ContainsFunc(traced.sets, func(s plan.SetItem) bool {
		return s.Function == nil || s.Function.Name != "unnest" || len(s.Columns) > 1
	})
	switch {
	case unnests:
		p.text("UNNEST(")
	case several:
		p.text("ROWS FROM(")
	}
	for i, f := range traced.functions {
		if i > 0 {
			p.text(", ")
		}
		_, isCast := f.Call.(*parser.Cast) // Only this form of a cast is allowed in FROM.
		switch set := traced.sets[i]; {
		case unnests:
			p.list(set.Arguments, true)
		case set.Scalar != nil && isCast:
			p.text("CAST(")
			p.expression(set.Scalar, true)
			p.text(" AS " + p.typeName(set.Scalar.Type()) + ")")
		case set.Scalar != nil:
			p.expression(set.Scalar, true)
		default:
			p.function(&plan.Call{Function: set.Function, Arguments: set.Arguments, Syntax: writtenCall(f.Call)})
		}
		if len(f.Columns) > 0 {
			p.definitions(" AS ", f.Columns)
		}
	}
	if several {
		p.text(")")
	}
	if x.Ordinality {
		p.text(" WITH ORDINALITY")
	}
	name := traced.columns
	if len(name) == 0 {
		return
	}
	p.text(" " + types.QuoteIdentifier(p.aliasOf(p.trace.items[x])))
	columns, replaced := p.columnAliases[x]
	switch {
	case len(x.Columns) > 0:
		p.definitions("", x.Columns)
	case p.store != nil && traced.frozen != nil:
		p.text("(" + string(catalog.Reference{Columns: traced.frozen}.SQL()) + ")")
	case replaced && len(columns) > 0:
		p.text("(" + quoteAll(columns) + ")")
	case !replaced:
		p.text("(" + quoteAll(name[1:]) + ")")
	}
}

// isLateral reports whether a function in FROM refers to another item of the same clause.
func (p *queryPrinter) isLateral(set plan.SetItem) bool {
	used := plan.ColumnsOf(set.Arguments...)
	plan.AddColumns(&used, set.Scalar)
	level := p.binder.label(set.Columns[0]).scope
	return p.binder.levelOf(level, used) == level
}

func (p *queryPrinter) definitions(before string, list []parser.ColumnDefinitionItem) {
	p.text(before + "(")
	for i, c := range list {
		if i > 0 {
			p.text(", ")
		}
		t, err := p.binder.typeName(c.Type)
		if err != nil {
			p.err = err
			return
		}
		p.text(types.QuoteIdentifier(c.Name) + " " + p.typeName(t))
	}
	p.text(")")
}

func (p *queryPrinter) join(x *parser.Join) {
	if !p.pretty || x.Alias != nil {
		p.text("(")
	}
	p.table(x.Left)
	word := [...]string{" JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN "}[x.Kind]
	using := p.usingList(p.trace.relations[x])
	if x.Kind == parser.InnerJoin && x.On == nil && len(using) == 0 {
		word = " CROSS JOIN "
	}
	p.keyword(word, -indentClause, indentClause, indentJoin)
	_, nested := x.Right.(*parser.Join)
	if nested && p.pretty {
		p.text("(")
	}
	p.table(x.Right)
	if nested && p.pretty {
		p.text(")")
	}
	switch {
	case len(using) > 0:
		p.text(" USING (" + strings.Join(using, ", ") + ")")
		if x.UsingAlias != "" {
			p.text(" AS " + types.QuoteIdentifier(x.UsingAlias))
		}
	case x.On != nil:
		p.text(" ON ")
		p.open()
		p.expression(p.trace.scalars[x.On], false)
		p.close()
	case x.Kind != parser.InnerJoin:
		p.text(" ON TRUE")
	}
	if !p.pretty || x.Alias != nil {
		p.text(")")
	}
	if x.Alias != nil {
		p.alias(x, x.Alias)
	}
}

// usingList returns the entries of the USING list of a join.
func (p *queryPrinter) usingList(join tracedRelation) (list []string) {
	for i, name := range join.columns {
		list = append(list, types.QuoteIdentifier(name))
		if p.store == nil {
			continue
		}
		for _, id := range plan.ColumnsOf(join.equalities[i]).IDs() {
			p.useColumn(id)
		}
		if call, ok := join.equalities[i].(*plan.Call); ok && !isBuiltInOperator(call.Function) {
			list = append(list, nameReference(catalog.PgOperator, call.Function.OID))
		}
	}
	return list
}
