package informationschema

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

const (
	triggerColumns = `trigger_catalog trigger_schema trigger_name event_manipulation event_object_catalog
		event_object_schema event_object_table action_order action_condition action_statement action_orientation
		action_timing action_reference_old_table action_reference_new_table`
	updateColumnColumns = `trigger_catalog trigger_schema trigger_name event_object_catalog event_object_schema
		event_object_table event_object_column`
)

// triggerTables returns the tables and views with triggers on which the user has a privilege other than SELECT.
func (r *reader) triggerTables() (found []*catalog.Table) {
	for _, x := range r.all {
		if len(catalog.TriggersOf(x).All()) > 0 && r.has(x, anyPrivilege&^catalog.MaySelect) {
			found = append(found, catalog.TriggerTable(x))
		}
	}
	return found
}

// triggersRows emits a row for each event of each trigger. The standard has no TRUNCATE triggers.
func triggersRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil || s.Session == nil {
		return err
	}
	type class struct {
		event      catalog.TriggerEvents
		timing     catalog.TriggerTiming
		forEachRow bool
	}
	for _, t := range r.triggerTables() {
		order := map[class]int64{}
		for i := range t.Triggers {
			g := &t.Triggers[i]
			condition, action, err := s.Session.TriggerClauses(s.Ctx, g)
			if err != nil {
				return err
			}
			when, level := types.DNull, "STATEMENT"
			if condition != "" {
				when = r.forOwner(t, condition)
			}
			if g.ForEachRow {
				level = "ROW"
			}
			for _, event := range (g.Events &^ catalog.OnTruncate).List() {
				c := class{event, g.Timing, g.ForEachRow}
				order[c]++
				s.Emit(r.database, r.SchemaName(t.Schema), types.String(g.Name), types.String(event.String()),
					r.database,
					r.SchemaName(t.Schema), types.String(t.Name), types.Int(order[c]), when, types.String(action),
					types.String(level), types.String(g.Timing.String()), systemtable.TextOrNull(g.OldTable),
					systemtable.TextOrNull(g.NewTable))
			}
		}
	}
	return nil
}

func updateColumnsRows(s *systemtable.Scan) error {
	r, err := read(s)
	if err != nil {
		return err
	}
	for _, t := range r.triggerTables() {
		for _, g := range t.Triggers {
			for _, name := range t.ColumnNames(g.Columns) {
				s.Emit(r.database, r.SchemaName(t.Schema), types.String(g.Name), r.database, r.SchemaName(t.Schema),
					types.String(t.Name), types.String(name))
			}
		}
	}
	return nil
}
