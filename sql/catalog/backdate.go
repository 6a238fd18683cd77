package catalog

import (
	"bytes"
	"context"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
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
	for id := range x.locks.Fenced() {
		if x.isShared(ID(id)) {
			return true
		}
	}
	return x.shared
}

// WritesSharedTables reports whether x has locked a table that is not temporary in order to write it.
func (x *Transaction) WritesSharedTables() bool {
	for u := range x.locks.Uses() {
		if _, isTable := u.Relation.(*Table); isTable && u.Mode == lock.RowExclusive && x.isShared(ID(u.ID)) {
			return true
		}
	}
	return false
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
func (x *Transaction) CompleteWindow(ctx context.Context, w *txn.Window) (bool, error) {
	for id, d := range x.changes.descriptors.all() {
		t, _ := d.(*Table)
		old, _ := x.base().byID.get(id).(*Table)
		if x.replacesRows(old, t) {
			w.Spans = append(append(w.Spans, indexSpans(old)...), indexSpans(t)...)
		}
		// The constraints of a domain have been checked against the newest rows only, and x may have copied older ones.
		domain, isType := d.(*Type)
		isCheckedDomain := isType && !x.Created(id) && len(domain.Checks) > 0
		if isType && (x.hasNewerTypes(d, w.From) || isCheckedDomain) {
			return false, nil
		}
	}
	w.Indexes = map[uint32][]uint32{}
	for i := 0; i < len(w.Spans); i++ {
		id, _ := keys.TableOf(w.Spans[i].Key)
		if _, isListed := w.Indexes[id]; isListed {
			continue
		}
		t, _ := x.peek(ID(id)).(*Table)
		w.Indexes[id] = nil
		if t == nil {
			continue
		}
		relatives, err := x.newRelatives(ctx, t, w.From)
		if err != nil || x.hasNewerTypes(t, w.From) {
			return false, err
		}
		w.Spans = append(w.Spans, relatives...)
		for _, ix := range append([]*Index{&t.Primary}, t.PublicIndexes()...) {
			w.Indexes[id] = append(w.Indexes[id], uint32(ix.ID))
		}
	}
	w.Spans = slices.DeleteFunc(w.Spans, func(s kvpb.Span) bool {
		id, inTable := keys.TableOf(s.Key)
		return !inTable || !x.isShared(ID(id))
	})
	return true, nil
}

// replacesRows reports whether a query can have another result with x's version of a table than with the old one, apart
// from the rows that have been written through the transaction. Either version may be nil.
func (x *Transaction) replacesRows(old, t *Table) bool {
	switch {
	case t == nil:
		return true
	case old == nil:
		return t.Primary.ID > 1 // It has been loaded or rewritten.
	}
	named := x.named(nameKey{old.Schema, relationNames, old.Name})
	nameIsReused := named != 0 && named != t.ID
	return old.Primary.ID != t.Primary.ID || !slices.Equal(old.Parents, t.Parents) || nameIsReused ||
		slices.ContainsFunc(old.VisibleColumns(), t.reusesNameOf)
}

// reusesNameOf reports whether t has another column with the name of one in an older version.
func (t *Table) reusesNameOf(was *Column) bool {
	return slices.ContainsFunc(t.VisibleColumns(), func(c *Column) bool { return c.Name == was.Name && c.ID != was.ID })
}

func (x *Transaction) hasNewerTypes(d Descriptor, than hlc.Timestamp) bool {
	return than.Less(x.base().typesModified(d, map[types.OID]bool{}))
}

// newRelatives returns the spans of the hierarchies that t has joined since a time. Their readers have read no key of
// t, but would have.
func (x *Transaction) newRelatives(ctx context.Context, t *Table, since hlc.Timestamp) (spans []kvpb.Span, _ error) {
	if len(t.Parents) == 0 {
		return nil, nil
	}
	old, err := x.manager.tableAsOf(ctx, t.ID, since)
	if err != nil || (old != nil && slices.Equal(old.Parents, t.Parents)) {
		return nil, err
	}
	ancestors, err := Ancestors(ctx, x.Unlocked(), t)
	for _, ancestor := range ancestors {
		for _, id := range appendSources(nil, ancestor.ID, x.peek) {
			relative, _ := x.peek(id).(*Table)
			spans = append(spans, indexSpans(relative)...)
		}
	}
	return spans, err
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
	var retired []ID
	for id, d := range x.changes.descriptors.all() {
		switch old := base.byID.get(id).(type) {
		case *Table:
			t, _ := d.(*Table)
			isRead := slices.Contains(readNewest, uint32(id))
			if t == nil || !keepsRows(old, t) || (isRead && old.Primary.ID != t.Primary.ID) {
				retired = append(retired, appendSources(nil, id, base.byID.get)...)
			}
		case *View:
			successor := x.named(nameKey{old.Schema, relationNames, old.Name})
			kept := appendSources(nil, successor, x.peek)
			for _, source := range appendSources(nil, id, base.byID.get) {
				if successor != 0 && !slices.Contains(kept, source) {
					retired = append(retired, source)
				}
			}
		case *Schema:
			for member := range base.byID.search(Search{database: DatabaseOf(old), by: byMention, id: id}) {
				if parentOf(member) == id && (d == nil || renamesSchema(old, d)) {
					retired = append(retired, appendSources(nil, member.Head().ID, base.byID.get)...)
				}
			}
		}
	}
	for _, id := range retired {
		if t, isTable := base.byID.get(id).(*Table); isTable {
			spans = append(spans, indexSpans(t)[0])
		}
	}
	return spans
}

// appendSources appends a relation and the objects from which it takes rows, as a view or as a parent.
func appendSources(list []ID, id ID, get Getter) []ID {
	if slices.Contains(list, id) {
		return list
	}
	list = append(list, id)
	switch d := get(id).(type) {
	case *View:
		for _, edge := range DependenciesOf(d, get) {
			list = appendSources(list, edge.On.ID, get)
		}
	case *Table:
		for _, child := range d.Children {
			list = appendSources(list, child, get)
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
		if is := t.Column(was.ID); is == nil || is.Dropped || t.reusesNameOf(was) {
			return false
		}
	}
	for _, is := range t.Triggers {
		was := old.Triggers.Named(is.Name)
		if was != nil {
			is.Comment = was.Comment
		}
		if is.Firing != FiresNever && !reflect.DeepEqual(was, &is) {
			return false
		}
	}
	return slices.Equal(t.Parents, old.Parents) && differsOnlyIn(old, t, keepsRowsFields)
}
