package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
)

// FlashbackReport describes the effect of a flashback.
type FlashbackReport struct {
	Changes []FlashbackChange
	// Undo is the time of the state that the flashback replaces. UndoTables has the qualified names with which a
	// flashback to that time undoes this one, and is nil for a whole database.
	Undo       hlc.Timestamp
	UndoTables []string
}

// FlashbackChange is a row of the result of cairn.flashback, which docs/reference/history.md describes.
type FlashbackChange struct {
	Action, Kind, Object string
	// Rows is nil unless the object is a table.
	Rows *catalog.RowChanges
}

// Add appends a change without rows.
func (r *FlashbackReport) Add(action, kind, object string) {
	r.Changes = append(r.Changes, FlashbackChange{Action: action, Kind: kind, Object: object})
}

func (v *schemaVersion) objectsOf(id catalog.ID) []pgcatalog.Object {
	d := v.Get(id)
	if t, ok := d.(*catalog.Table); ok {
		t = catalog.Clone(t)
		t.ForeignKeys = slices.DeleteFunc(t.ForeignKeys, func(k catalog.ForeignKey) bool { return k.ToPartition })
		d = t
	}
	objects := pgcatalog.ObjectsOf(d, v.Get)
	if id == v.database.ID {
		objects = slices.Insert(objects, 0, pgcatalog.Object{Type: "database", Identity: quote(v.database.Name)})
	}
	return objects
}

func (f *flashback) report(ctx context.Context) *FlashbackReport {
	r := &FlashbackReport{Undo: f.present.at}
	for _, id := range f.changedIDs() {
		f.reportDescriptor(r, id)
	}
	for _, view := range f.staleViews() {
		if f.present.Get(view) != nil {
			r.Add("refresh", "materialized view", f.target.objectsOf(view)[0].Identity)
		}
	}
	for t, ix := range f.staleIndexes {
		r.Add("refresh", "index", quote(f.target.Get(t.Schema).Head().Name)+"."+quote(ix.Name))
	}
	if f.isWhole() && f.rows[f.largeObjects().ID].Rows() > 0 {
		r.Add("update", "large objects", quote(f.present.database.Name))
	}
	for _, a := range f.skipped {
		r.Add("skip", "dependent", f.past.describe(ctx, a))
	}
	return r
}

func (f *flashback) reportDescriptor(r *FlashbackReport, id catalog.ID) {
	before, after, now, d := f.present.objectsOf(id), f.target.objectsOf(id), f.present.Get(id), f.changes[id]
	own, t := slices.Concat(after, before)[0], cmp.Or(f.table(id), f.present.table(id))
	c := FlashbackChange{Kind: own.Type, Object: own.Identity}
	if t != nil && t.Incremental == nil && !t.IsPartitioned() {
		c.Rows = f.rows[id]
	}
	_, isView := cmp.Or(d, now).(*catalog.View)
	canBeNamed := (t != nil && t.Incremental == nil) || (isView && now != nil)
	if canBeNamed && f.scope[id] && !f.isWhole() {
		r.UndoTables = append(r.UndoTables, slices.Concat(before, after)[0].Identity)
	}
	switch {
	case now == nil:
		c.Action = "restore"
	case d == nil:
		c.Action = "drop"
	case f.redefines(id):
		c.Action = "alter"
	case f.advanced[id]:
		c.Action = "advance"
	case f.rows[id] != nil && f.rows[id].Rows() > 0:
		c.Action = "update"
	default:
		return
	}
	r.Changes = append(r.Changes, c)
	if c.Action != "alter" {
		return
	}
	existed, exists := byAddress(before), byAddress(after)
	for _, o := range after {
		switch old := existed[o.Address]; {
		case old == nil:
			r.Add("restore", o.Type, o.Identity)
		case o.Address == own.Address && old.Identity != o.Identity,
			old.Own != o.Own && o.Class != catalog.PgType && o.Class != catalog.PgAttrdef:
			r.Add("rename", o.Type, old.Identity+" to "+o.Identity)
		}
	}
	for _, o := range before {
		if exists[o.Address] == nil {
			r.Add("drop", o.Type, o.Identity)
		}
	}
	withPresentAccess := catalog.Clone(d)
	copyAccess(withPresentAccess, now)
	if !catalog.Equal(definitionOf(withPresentAccess), definitionOf(d)) {
		r.Add("restore", "privileges", own.Identity)
	}
}
