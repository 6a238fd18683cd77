package catalog

import (
	"bytes"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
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

// CompleteWindow adds to w the rows that x changes by bulk loads and schema changes, and removes those that no other
// session can read. It returns false if x must not be backdated.
func (x *Transaction) CompleteWindow(w *txn.Window) bool {
	for id, d := range x.changes.descriptors.all() {
		t, _ := d.(*Table)
		old, _ := x.base().byID.get(id).(*Table)
		if t == nil || old == nil || old.Primary.ID != t.Primary.ID || !slices.Equal(old.Parents, t.Parents) {
			w.Spans = append(append(w.Spans, indexSpans(old)...), indexSpans(t)...)
		}
		if domain, isType := d.(*Type); isType && !x.Created(id) && len(domain.Checks) > 0 {
			return false // It has been checked against the newest rows only, and x may have copied older ones.
		}
	}
	w.Spans = slices.DeleteFunc(w.Spans, func(s kvpb.Span) bool {
		id, inTable := keys.TableOf(s.Key)
		return !inTable || !x.isShared(ID(id))
	})
	w.Indexes = map[uint32][]uint32{}
	for _, span := range w.Spans {
		id, _ := keys.TableOf(span.Key)
		t, isTable := x.peek(ID(id)).(*Table)
		if !isTable || w.Indexes[id] != nil {
			continue
		}
		if x.joinsParent(t) || w.From.Less(x.base().typesModified(t, map[types.OID]bool{})) {
			return false
		}
		w.Indexes[id] = []uint32{uint32(t.Primary.ID)}
		for _, ix := range t.PublicIndexes() {
			w.Indexes[id] = append(w.Indexes[id], uint32(ix.ID))
		}
	}
	return true
}

// joinsParent reports whether x makes t a child of an existing table, whose readers have not read any keys of t.
func (x *Transaction) joinsParent(t *Table) bool {
	old, _ := x.base().byID.get(t.ID).(*Table)
	return slices.ContainsFunc(t.Parents, func(parent ID) bool {
		return !x.Created(parent) && (old == nil || !slices.Contains(old.Parents, parent))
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
	base := x.base()
	var add func(Descriptor)
	add = func(d Descriptor) {
		if t, isTable := d.(*Table); isTable {
			spans = append(spans, indexSpans(t)[0])
			for _, child := range t.Children {
				add(base.byID.get(child))
			}
		}
	}
	for id, d := range x.changes.descriptors.all() {
		switch old := base.byID.get(id).(type) {
		case *Table:
			t, _ := d.(*Table)
			isRead := slices.Contains(readNewest, uint32(id))
			if t == nil || !keepsRows(old, t) || (isRead && old.Primary.ID != t.Primary.ID) {
				add(old)
			}
		case *View:
			successor := x.named(nameKey{old.Schema, relationNames, old.Name})
			kept := appendSources(nil, successor, x.peek)
			for _, source := range appendSources(nil, id, base.byID.get) {
				if successor != 0 && !slices.Contains(kept, source) {
					add(base.byID.get(source))
				}
			}
		case *Schema:
			for member := range base.byID.search(Search{database: DatabaseOf(old), by: byMention, id: id}) {
				if parentOf(member) == id && renamesSchema(old, d) {
					add(member)
				}
			}
		}
	}
	return spans
}

// appendSources appends a relation and, if it is a view, all that it depends on.
func appendSources(list []ID, id ID, get Getter) []ID {
	if slices.Contains(list, id) {
		return list
	}
	list = append(list, id)
	if v, isView := get(id).(*View); isView {
		for _, edge := range DependenciesOf(v, get) {
			list = appendSources(list, edge.On.ID, get)
		}
	}
	return list
}

// renamesSchema reports whether d is the schema old with another name. Either may be nil.
func renamesSchema(old, d Descriptor) bool {
	return old != nil && d != nil && d.Kind() == SchemaKind && d.Head().Name != old.Head().Name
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
		if !reflect.DeepEqual(old.Triggers.Named(t.Triggers[i].Name), &t.Triggers[i]) {
			return false
		}
	}
	return len(t.Rules) <= len(old.Rules) &&
		t.Name == old.Name && t.Schema == old.Schema && slices.Equal(t.Parents, old.Parents) &&
		t.Truncations == old.Truncations && t.Flashbacks == old.Flashbacks
}
