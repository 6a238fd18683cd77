package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// TriggerColumns returns the columns that the triggers of t may read or assign for an event. ok is false if that could
// be any. Otherwise the plan records the function bodies on which the answer depends.
func (b Binder) TriggerColumns(t *catalog.Table, event catalog.TriggerEvents) (columns []catalog.ColumnID, ok bool) {
	c := b.b.c
	for i := range t.Triggers {
		g := &t.Triggers[i]
		if !g.SeesRows(event) {
			continue
		}
		// A transaction may replace the function of a deferred trigger before it fires.
		if !g.ForEachRow || g.OldTable != "" || g.NewTable != "" || g.Constraint.Deferrable ||
			g.Function < catalog.FirstUserID || c.TriggerFields == nil {
			return nil, false
		}
		f, err := catalog.DefinitionByOID[*catalog.Function](b.b.ctx, c.Resolver, types.OID(g.Function))
		if err != nil || f.Language != catalog.LanguagePLpgSQL || f.MySQL {
			return nil, false
		}
		names, known := c.TriggerFields(f.Body)
		if !known {
			return nil, false
		}
		for _, name := range names {
			for _, column := range t.VisibleColumns() {
				if column.Name == name {
					columns = append(columns, column.ID)
				}
			}
		}
		if g.When != "" {
			condition, err := StoredTriggerCondition(c, t, g.When)
			if err != nil {
				return nil, false
			}
			for _, id := range plan.ColumnIDsOf(condition) {
				columns = append(columns, catalog.ColumnID((int(id)-1)%len(t.Columns)+1))
			}
		}
		if b.b.triggerFunctions == nil {
			b.b.triggerFunctions = map[catalog.ID]*catalog.Function{}
		}
		b.b.dependOnDescriptor(f)
		b.b.triggerFunctions[g.Function] = f
	}
	return columns, true
}
