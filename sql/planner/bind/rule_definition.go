package bind

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file validates the condition and the actions of a rule, and prints them.

// placeholderRows returns rows of the relation t for binding a rule without a statement.
func (b *binder) placeholderRows(t *catalog.Table, owner *scope, hasOld, hasNew bool) *ruleRows {
	node := &plan.Values{}
	row := func(name string, exists bool) map[catalog.ColumnID]plan.Scalar {
		if !exists {
			return nil
		}
		values := map[catalog.ColumnID]plan.Scalar{}
		for _, c := range t.VisibleColumns() {
			id := b.newColumn(c.Name, c.Type, columnLabel{scope: owner, relation: name, column: c.Name})
			node.Columns, values[c.ID] = append(node.Columns, id), b.Variable(id)
		}
		return values
	}
	return &ruleRows{table: t, node: node, old: row("old", hasOld), new: row("new", hasNew)}
}

// DefineRule validates the condition and the actions of s, and sets their stored forms in rule, whose Event must be
// set. t is the rule's table, or its view as a table. Besides the errors of binding, it returns 42P17 or 0A000 for a
// rule of a form that PostgreSQL does not allow.
func DefineRule(c *Context, t *catalog.Table, s *parser.CreateRule, rule *catalog.Rule) (err error) {
	if s.Where != nil {
		if rule.Condition, err = defineRuleStatement(c, t, s, rule.Event, nil); err != nil {
			return err
		}
	}
	returns := false
	for _, action := range s.Actions {
		_, notifies := action.(*parser.Listen)
		switch {
		case notifies && s.Where != nil:
			return pgerror.New(pgerror.InvalidObjectDefinition,
				"rules with WHERE conditions can only have SELECT, INSERT, UPDATE, or DELETE actions")
		case !hasReturning(action):
		case returns:
			return pgerror.New(pgerror.FeatureNotSupported, "cannot have multiple RETURNING lists in a rule")
		case s.Where != nil:
			return pgerror.New(pgerror.FeatureNotSupported, "RETURNING lists are not supported in conditional rules")
		case !s.Instead:
			return pgerror.New(pgerror.FeatureNotSupported, "RETURNING lists are not supported in non-INSTEAD rules")
		}
		returns = returns || hasReturning(action)
		stored, err := defineRuleStatement(c, t, s, rule.Event, withExpandedRows(t, action))
		if err != nil {
			return err
		}
		rule.Actions = append(rule.Actions, stored)
	}
	return nil
}

// defineRuleStatement returns the stored form of an action of s or, if action is nil, of its condition.
func defineRuleStatement(
	c *Context, t *catalog.Table, s *parser.CreateRule, event catalog.TriggerEvents, action parser.Node,
) (stored catalog.RuleStatement, err error) {
	isCondition := action == nil
	check := func(c *Context, statement parser.Node) (usesRow bool, _ error) {
		checking := *c
		checking.DescribeOnly, checking.NoParameters = true, true
		return withBinder(&checking, func(b *binder) (bool, error) {
			b.rules.checking = true
			if isCondition {
				return b.checkRuleCondition(t, event, statement.(*parser.Select).Where)
			}
			return b.checkRuleAction(t, event, statement, s.Where != nil)
		})
	}
	if isCondition {
		action = &parser.Select{Position: parser.NoPosition, Where: s.Where}
	}
	if stored.UsesRow, err = check(c, action); err != nil {
		return stored, err
	}
	rule := &printedRule{table: t, event: event, isCondition: isCondition}
	p := &routinePrinter{c: c, style: deparser{store: &store{c: c}, rule: rule}}
	p.ruleStatement(action)
	stored.Text, err = p.finish(func(c *Context, statement parser.Node) error {
		_, err := check(c, statement)
		return err
	})
	return stored, err
}

// watchRows records which of the relations of a scope are referred to, and returns a function that tells by name.
func watchRows(s *scope) (used func(name string) bool) {
	for _, r := range s.relations {
		new(relationUse).attach(r)
	}
	return func(name string) bool {
		return slices.ContainsFunc(s.relations, func(r *relation) bool { return r.name == name && r.use.need != 0 })
	}
}

func (b *binder) checkRuleCondition(
	t *catalog.Table, event catalog.TriggerEvents, where parser.Expression,
) (usesRow bool, _ error) {
	s := b.placeholderRows(t, nil, event != catalog.OnInsert, event != catalog.OnDelete).scope(true)
	for _, r := range s.relations {
		for _, c := range r.columns {
			b.label(c.value.(*plan.Variable).ID).scope = s
		}
	}
	used := watchRows(s)
	_, err := b.boolean(s, where, "WHERE")
	return used("old") || used("new"), err
}

func (b *binder) checkRuleAction(
	t *catalog.Table, event catalog.TriggerEvents, action parser.Node, conditional bool,
) (usesRow bool, _ error) {
	r, source := b.placeholderRows(t, nil, true, true), action
	if insert, ok := action.(*parser.Insert); ok {
		source = insert.Source
	}
	_, isSetOperation := source.(*parser.SetOperation)
	if isSetOperation && !conditional {
		r.node = plan.EmptyRow()
	}
	outer := r.scope(false)
	used := watchRows(outer)
	q, err := b.ruleAction(action, r, outer)
	switch usesRow = used("old") || used("new"); {
	case err != nil:
		return false, err
	case event == catalog.OnInsert && used("old"):
		return false, pgerror.New(pgerror.InvalidObjectDefinition, "ON INSERT rule cannot use OLD")
	case event == catalog.OnDelete && used("new"):
		return false, pgerror.New(pgerror.InvalidObjectDefinition, "ON DELETE rule cannot use NEW")
	case isSetOperation && usesRow:
		return false, pgerror.New(pgerror.InvalidColumnReference,
			"UNION/INTERSECT/EXCEPT member statement cannot refer to other relations of same query level")
	case hasReturning(action):
		return usesRow, b.checkRuleReturning(t, q)
	}
	return usesRow, nil
}

// checkRuleReturning returns error 42P17 unless an action returns a row of the rule's relation.
func (b *binder) checkRuleReturning(t *catalog.Table, q *query) error {
	columns := t.VisibleColumns()
	for i, k := range q.columns {
		if i >= len(columns) {
			return pgerror.New(pgerror.InvalidObjectDefinition, "RETURNING list has too many entries")
		}
		got, want, difference := b.TypeOf(k.id), columns[i].Type, "size"
		if got.DeclaredOID() != want.DeclaredOID() {
			got, want, difference = got.WithTypmod(-1), want.WithTypmod(-1), "type"
		} else if got.Typmod == want.Typmod || got.Typmod == -1 || want.Typmod == -1 {
			continue
		}
		return pgerror.Newf(pgerror.InvalidObjectDefinition,
			"RETURNING list's entry %d has different %s from column %q", i+1, difference, columns[i].Name).
			WithDetail("RETURNING list entry has type %s, but column has type %s.", got.String(), want.String())
	}
	if len(q.columns) < len(columns) {
		return pgerror.New(pgerror.InvalidObjectDefinition, "RETURNING list has too few entries")
	}
	return nil
}

// printedRule tells a deparser that it prints a part of a rule.
type printedRule struct {
	table       *catalog.Table
	event       catalog.TriggerEvents
	isCondition bool
}

// enterRule makes the relations old and new visible to the traced query level s.
func (b *binder) enterRule(s *scope, rule *printedRule) {
	hasOld, hasNew := rule.event != catalog.OnInsert, rule.event != catalog.OnDelete
	s.parent = b.placeholderRows(rule.table, s, hasOld, hasNew).scope(rule.isCondition)
	for _, r := range s.parent.relations {
		for _, c := range r.columns {
			id, column := c.value.(*plan.Variable).ID, catalog.ColumnAddress(rule.table.ID, c.columnOf(rule.table))
			b.trace.owners[id], b.trace.sources[id] = r, columnSource{column: column, isTarget: true}
		}
	}
}

// ruleStatement prints an action of a rule, or the query that stands for its condition.
func (p *routinePrinter) ruleStatement(statement parser.Node) {
	s, ok := statement.(*parser.Listen)
	if !ok {
		p.statement(statement)
		return
	}
	p.text = append(bytes.TrimRight(p.text, " "), "\n NOTIFY "+types.QuoteIdentifier(s.Channel)...)
	if s.Payload != "" {
		p.text = append(p.text, ", '"+strings.ReplaceAll(s.Payload, "'", "''")+"'"...)
	}
}

// withExpandedRows returns an action in whose VALUES list old.* and new.* are replaced by the columns of t.
func withExpandedRows(t *catalog.Table, action parser.Node) parser.Node {
	switch s := action.(type) {
	case *parser.Insert:
		insert := *s
		insert.Source, _ = withExpandedRows(t, s.Source).(parser.Query)
		return &insert
	case *parser.Values:
		values := *s
		values.Rows = nil
		for _, row := range s.Rows {
			values.Rows = append(values.Rows, expandRuleRows(t, row))
		}
		return &values
	}
	return action
}

// expandRuleRows replaces old.* and new.* in a row of VALUES by the columns of t.
func expandRuleRows(t *catalog.Table, row []parser.Expression) (expanded []parser.Expression) {
	for _, e := range row {
		star, ok := e.(*parser.ColumnReference)
		if !ok || !star.Star || len(star.Names) != 1 || !slices.Contains(ruleRowNames, star.Names[0]) {
			expanded = append(expanded, e)
			continue
		}
		for _, c := range t.VisibleColumns() {
			expanded = append(expanded,
				&parser.ColumnReference{Position: star.Position, Names: []string{star.Names[0], c.Name}})
		}
	}
	return expanded
}

// DeparseRule prints the part of CREATE RULE that follows the name of the relation r, as pg_get_ruledef does.
func DeparseRule(c *Context, r catalog.Relation, rule *catalog.Rule, pretty bool) (string, error) {
	printed := &printedRule{table: catalog.TriggerTable(r), event: rule.Event}
	p := &routinePrinter{c: c, style: deparser{session: c, pretty: pretty, rule: printed}}
	if rule.Condition.Text != "" {
		p.text, printed.isCondition = []byte("\n   WHERE "), true
		p.stored(rule.Condition.Text, func(statement parser.Node) {
			query := statement.(*parser.Select)
			p.part(query, indentClause, func(q *queryPrinter) { q.expression(q.trace.selects[query].where, false) })
		})
		printed.isCondition = false
	}
	p.text = append(p.text, " DO "...)
	if rule.Instead {
		p.text = append(p.text, "INSTEAD "...)
	}
	switch len(rule.Actions) {
	case 0:
		p.text = append(p.text, "NOTHING"...)
	case 1:
		p.stored(rule.Actions[0].Text, p.ruleStatement)
	default:
		p.text = append(p.text, '(')
		for _, action := range rule.Actions {
			p.stored(action.Text, p.ruleStatement)
			p.text = append(p.text, ";\n"...)
		}
		p.text = append(p.text, ')')
	}
	return string(p.text) + ";", p.err
}
