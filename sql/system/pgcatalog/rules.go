package pgcatalog

import (
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var ruleTables = map[string]systemtable.Definition{
	"pg_rewrite": {
		Columns: "oid rulename ev_class ev_type ev_enabled is_instead ev_action",
		Lookups: "ev_class oid", Rows: rewriteRows,
	},
	"pg_rules": {
		Columns: "schemaname tablename rulename definition", Lookups: "tablename", Schema: "schemaname",
		Rows: rulesRows,
	},
}

// ruleEvents has the values of pg_rewrite.ev_type other than that for SELECT.
var ruleEvents = map[catalog.TriggerEvents]byte{catalog.OnUpdate: '2', catalog.OnInsert: '3', catalog.OnDelete: '4'}

// hasViewRule reports whether a relation is a view or a materialized view.
func hasViewRule(r catalog.Descriptor) bool {
	t, ok := r.(*catalog.Table)
	return (ok && t.Query != "") || r.Kind() == catalog.ViewKind
}

func rewriteRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	for _, r := range all {
		id := r.Head().ID
		if hasViewRule(r) {
			action, err := viewAction(s, r)
			if err != nil {
				return err
			}
			s.Emit(systemtable.ID(catalog.ViewRuleOID(id)), types.String(catalog.ViewRuleName),
				systemtable.ID(id), char('1'),
				char('O'), types.Bool(true), action)
		}
		for _, rule := range catalog.RulesOf(r).All() {
			s.Emit(systemtable.ID(rule.OID), types.String(rule.Name), systemtable.ID(id), char(ruleEvents[rule.Event]),
				char(rule.Firing.Code()), types.Bool(rule.Instead), types.String("<>"))
		}
	}
	return err
}

// viewAction returns ev_action for a view or a materialized view. Of PostgreSQL's query tree it has only the origins of
// the columns, from which tools such as PostgREST infer the keys of the view.
func viewAction(s *systemtable.Scan, r catalog.Relation) (types.Datum, error) {
	if s.Session == nil || !s.Uses("ev_action") {
		return types.String("<>"), nil
	}
	var query catalog.StoredSQL
	switch r := r.(type) {
	case *catalog.View:
		query = r.Query
	case *catalog.Table:
		query = r.Query
	}
	if query == "" { // The view is orphaned.
		return types.String("<>"), nil
	}
	origins, err := s.Session.ColumnOrigins(s.Ctx, query)
	entries := make([]string, len(origins))
	for i, o := range origins {
		entries[i] = fmt.Sprintf("{TARGETENTRY :resno %d :resorigtbl %d :resorigcol %d}", i+1, o.Relation, o.Attribute)
	}
	return types.String("({QUERY :targetList (" + strings.Join(entries, " ") + ")})"), err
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
