package pgcatalog

import (
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var triggerTables = map[string]systemtable.Definition{
	"pg_trigger": {
		Columns: `oid tgrelid tgname tgfoid tgtype tgenabled tgisinternal tgconstrrelid tgconstrindid tgconstraint
			tgdeferrable tginitdeferred tgnargs tgattr tgargs tgqual tgoldtable tgnewtable tgparentid`,
		Lookups: "tgrelid oid tgname", References: "tgconstraint", Rows: triggerRows,
	},
}

func triggerRows(s *systemtable.Scan) error {
	all, err := s.Relations()
	if err != nil {
		return err
	}
	for _, r := range all {
		t := catalog.TriggerTable(r)
		if t == nil {
			continue
		}
		for _, k := range t.KeyTriggers() {
			var index catalog.ID
			if s.Uses("tgconstrindid") {
				referenced, err := s.ReferencedTable(k.Key)
				if err != nil {
					return err
				}
				index = referencedIndex(referenced, k.Key)
			}
			emitTrigger(s, t, k.Definition(), true, index)
		}
		for _, g := range t.Triggers {
			emitTrigger(s, t, g, false, 0)
		}
	}
	return nil
}

func emitTrigger(s *systemtable.Scan, t *catalog.Table, g catalog.Trigger, internal bool, index catalog.ID) {
	kind := int64(g.Timing) | int64(g.Events)
	if g.ForEachRow {
		kind |= 1
	}
	var arguments strings.Builder
	for _, a := range g.Arguments {
		arguments.WriteString(a + "\x00")
	}
	c, columns := &g.Constraint, types.DNull
	if s.Uses("tgattr") {
		columns = systemtable.Integers(types.Int2Vector, t.AttributeNumbers(g.Columns))
	}
	s.Emit(systemtable.ID(g.OID), systemtable.ID(t.ID), types.String(g.Name), systemtable.ID(g.Function),
		types.Int(kind), char(g.Firing.Code()), types.Bool(internal), systemtable.ID(c.From), systemtable.ID(index),
		systemtable.ID(c.OID), types.Bool(c.Deferrable), types.Bool(c.InitiallyDeferred),
		types.Int(int64(len(g.Arguments))), columns,
		types.String(arguments.String()), g.When.NodeTree(), systemtable.TextOrNull(g.OldTable),
		systemtable.TextOrNull(g.NewTable), systemtable.ID(g.Parent))
}

// hasTriggers is the value of pg_class.relhastriggers for a table.
func hasTriggers(t *catalog.Table) bool {
	return len(t.Triggers)+len(t.ForeignKeys)+len(t.ReferencedBy) > 0
}
