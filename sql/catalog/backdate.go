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

// SharedWrites returns the tables in which other sessions will find different rows after x's commit. written are the
// tables that x has written other than by a bulk load or a schema change.
//
// retired has the rows of the tables that x drops, empties, renames or takes a column from. A transaction that has
// written there cannot be ordered after x, because its data would be lost.
func (x *Transaction) SharedWrites(written []uint32) (tables []uint32, retired []kvpb.Span) {
	tables = slices.Clone(written)
	for id, d := range x.changes.descriptors.all() {
		t, _ := d.(*Table)
		old, _ := x.base().byID.get(id).(*Table)
		if t != nil && (old == nil || old.Primary.ID != t.Primary.ID) {
			tables = append(tables, uint32(id))
		}
		if old != nil && (t == nil || !keepsRows(old, t)) {
			prefix := old.IndexPrefix(&old.Primary)
			retired = append(retired, kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)})
		}
	}
	slices.Sort(tables)
	return slices.DeleteFunc(slices.Compact(tables), func(id uint32) bool { return !x.isShared(ID(id)) }), retired
}

// keepsRows reports whether the values in the old version of a table can be found in the same place in t.
func keepsRows(old, t *Table) bool {
	for _, was := range old.VisibleColumns() {
		is := t.Column(was.ID)
		hasItsName := func(c *Column) bool { return c.Name == was.Name && c.ID != was.ID }
		if is == nil || is.Dropped || slices.ContainsFunc(t.VisibleColumns(), hasItsName) {
			return false
		}
	}
	return t.Name == old.Name && t.Schema == old.Schema && slices.Equal(t.Parents, old.Parents) &&
		t.Truncations == old.Truncations && t.Flashbacks == old.Flashbacks
}
