package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var ruleTables = map[string]systemtable.Definition{
	"pg_rewrite": {
		Columns: "oid rulename ev_class ev_type ev_enabled is_instead", Lookups: "ev_class oid", Rows: rewriteRows,
	},
	"pg_rules": {Columns: "schemaname tablename rulename definition", Lookups: "tablename", Rows: rulesRows},
}

// ruleEvents has the values of pg_rewrite.ev_type other than that for SELECT.
var ruleEvents = map[catalog.TriggerEvents]byte{catalog.OnUpdate: '2', catalog.OnInsert: '3', catalog.OnDelete: '4'}

// hasViewRule reports whether a relation is a view or a materialized view.
func hasViewRule(r catalog.Descriptor) bool {
	t, ok := r.(*catalog.Table)
	return ok && t.Query != "" || r.Kind() == catalog.ViewKind
}

func rewriteRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	for _, r := range all {
		id := r.Head().ID
		if hasViewRule(r) {
			s.Emit(systemtable.ID(catalog.ViewRuleOID(id)), types.String(catalog.ViewRuleName),
				systemtable.ID(id), char('1'),
				char('O'), types.Bool(true))
		}
		for _, rule := range catalog.RulesOf(r).All() {
			s.Emit(systemtable.ID(rule.OID), types.String(rule.Name), systemtable.ID(id), char(ruleEvents[rule.Event]),
				char(rule.Firing.Code()), types.Bool(rule.Instead))
		}
	}
	return err
}

func rulesRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	all, err := s.Relations()
	for _, r := range all {
		for _, rule := range catalog.RulesOf(r).All() {
			definition, err := s.Session.RuleDefinition(s.Ctx, r, &rule)
			if err != nil {
				return err
			}
			s.Emit(s.SchemaName(r.SchemaOf()), types.String(r.Head().Name), types.String(rule.Name),
				types.String(definition))
		}
	}
	return err
}

// ofRules adds the dependencies of the rules of a table or view.
func (d *dependencies) ofRules(r catalog.Relation) {
	for _, rule := range catalog.RulesOf(r).All() {
		object := address{class: pgRewriteOID, id: rule.OID}
		d.add(object, relationAddress(r.Head().ID), automaticDependency)
		for _, id := range rule.DependsOn {
			d.add(object, relationAddress(id), normalDependency)
		}
		for _, text := range rule.Texts() {
			d.onNamesIn(object, *text)
		}
	}
}
