package catalog

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// MayReadNewest implements a part of txn.Backdater. Storage that the committed schema does not know belongs to the
// reading transaction. The reads of a table without a view are those with which a schema change checks or copies rows.
func (m *Manager) MayReadNewest(key []byte, inView bool) bool {
	id, _ := keys.TableOf(key)
	d := m.current.Load().byID.get(ID(id))
	t, isTable := d.(*Table)
	if !isTable {
		return d == nil && ID(id) >= FirstUserID
	}
	if !inView {
		return true
	}
	if _, index, _, inIndex := keys.DecodeIndex(key); inIndex {
		return t.Index(IndexID(index)) == nil
	}
	return !bytes.HasPrefix(key, keys.LargeValues(id, uint32(t.Primary.ID)))
}

// ChangesSharedSchema reports whether x has changed an object that is not temporary, or has locked one for that.
func (x *Transaction) ChangesSharedSchema() bool {
	for id := range x.fenced {
		if x.isShared(id) {
			return true
		}
	}
	return x.shared
}

// WritesSharedTables reports whether x has locked a table that is not temporary in order to write it.
func (x *Transaction) WritesSharedTables() bool {
	return slices.ContainsFunc(x.copyHolds(), func(h tableHold) bool {
		_, isTable := h.table.(*Table)
		return isTable && h.modes.has(RowExclusive) && x.isShared(h.id)
	})
}

// isShared reports whether other sessions can read the keys with a table ID, before or after x's commit.
func (x *Transaction) isShared(id ID) bool {
	if x.Created(id) {
		d := x.peek(id)
		return d != nil && !x.IsTemporary(d)
	}
	return id != keys.NotificationTable && !x.IsTemporary(x.base().byID.get(id))
}

// SharedWrites returns the spans in which other sessions will find different rows after x's commit. written are those
// that x has written other than by a bulk load or a schema change.
func (x *Transaction) SharedWrites(written []kvpb.Span) []kvpb.Span {
	for id, d := range x.changes.descriptors.all() {
		t, _ := d.(*Table)
		old, _ := x.base().byID.get(id).(*Table)
		if t == nil || old == nil || old.Primary.ID != t.Primary.ID || !keepsRows(old, t) {
			written = append(append(written, indexSpans(old)...), indexSpans(t)...)
		}
	}
	return slices.DeleteFunc(written, func(s kvpb.Span) bool {
		id, inTable := keys.TableOf(s.Key)
		return !inTable || !x.isShared(ID(id))
	})
}

// indexSpans returns the spans of the indexes of t, which may be nil, beginning with the primary index.
func indexSpans(t *Table) (spans []kvpb.Span) {
	if t == nil {
		return nil
	}
	for _, ix := range append([]*Index{&t.Primary}, t.PublicIndexes()...) {
		prefix := t.IndexPrefix(ix)
		spans = append(spans, kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)})
	}
	return spans
}

// PrecededByWriters returns the rows of the tables whose writers cannot be ordered after x. Either x would lose their
// data, or its queries have seen that in a rewritten table, which is then among readNewest.
func (x *Transaction) PrecededByWriters(readNewest []uint32) (spans []kvpb.Span) {
	for id, d := range x.changes.descriptors.all() {
		t, _ := d.(*Table)
		old, _ := x.base().byID.get(id).(*Table)
		if old == nil {
			continue
		}
		isRead := slices.Contains(readNewest, uint32(id))
		if t == nil || !keepsRows(old, t) || (isRead && old.Primary.ID != t.Primary.ID) {
			spans = append(spans, indexSpans(old)[0])
		}
	}
	return spans
}

// MayWriteOutdatedRows reports whether x may store what it has read at an old snapshot. It may not if it changes a
// domain, whose constraints it has checked against the newest rows only. Nor may it if it redirects writers to a copy,
// by creating a table and changing a view or renaming a schema.
func (x *Transaction) MayWriteOutdatedRows() bool {
	creates, redirects := false, false
	for id, d := range x.changes.descriptors.all() {
		switch old := x.base().byID.get(id).(type) {
		case nil:
			creates = creates || (d != nil && d.Kind() == TableKind && x.isShared(id))
		case *View:
			redirects = redirects || x.HasSchemaLock(id)
		case *Schema:
			redirects = redirects || d == nil || d.Head().Name != old.Name
		case *Type:
			if t, exists := d.(*Type); exists && len(t.Checks) > 0 {
				return false
			}
		}
	}
	return !creates || !redirects
}

// keepsRows reports whether the values in the old version of a table can be found in the same place in t, and have
// missed no new trigger or rule.
func keepsRows(old, t *Table) bool {
	for _, was := range old.VisibleColumns() {
		is := t.Column(was.ID)
		hasItsName := func(c *Column) bool { return c.Name == was.Name && c.ID != was.ID }
		if is == nil || is.Dropped || slices.ContainsFunc(t.VisibleColumns(), hasItsName) {
			return false
		}
	}
	for i := range t.Triggers {
		if old.Triggers.Named(t.Triggers[i].Name) == nil {
			return false
		}
	}
	return len(t.Rules) <= len(old.Rules) &&
		t.Name == old.Name && t.Schema == old.Schema && slices.Equal(t.Parents, old.Parents) &&
		t.Truncations == old.Truncations && t.Flashbacks == old.Flashbacks
}
