package catalog

import (
	"cmp"
	"iter"
	"reflect"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/types"
)

// Search selects descriptors through the index of the schema cache, in time that does not depend on the number of other
// descriptors. It is an argument of Lister.Find. Unless it says otherwise, it covers the current database, the system
// catalogs, and the databases and roles themselves.
type Search struct {
	database ID // 0 stands for the current database in a Search, and for no database in an indexEntry
	by       searchKind
	name     string
	id       ID
}

type searchKind uint8

const (
	byOID     searchKind = iota
	byName               // id is the parent, or 0 in a search of all parents
	byPrefix             // like byName for all names that start with name; not stored in the index
	byMention            // id is the mentioned object
	byClass              // id is one of the following classes
)

const (
	relationClass ID = iota // tables, views and sequences
	typeClass
	definitionClass
	schemaClass
	databaseClass
	roleClass
	danglingClass
	extensionClass
	guardedClass // tables that are Guarded, in all databases
	typedClass   // descriptors with user-defined types, in all databases
	onlineClass  // tables with a running online change, in all databases
)

// WithOID selects the descriptor that has an OID or contains an object with it, such as an index, a constraint, a
// trigger, a column default, a row type or an array type.
func WithOID(oid ID) Search {
	return Search{by: byOID, id: cmp.Or(RelationOfRowType(types.OID(oid)), oid)}
}

// Named selects the descriptors in all schemas that have a name or contain an index, a constraint, a trigger or a
// statistics object with it.
func Named(name string) Search { return Search{by: byName, name: name} }

// NamedIn is like Named for one schema.
func NamedIn(schema ID, name string) Search { return Search{by: byName, name: name, id: schema} }

// NamedLike is like Named for all names that start with a prefix.
func NamedLike(prefix string) Search { return Search{by: byPrefix, name: prefix} }

// Mentioning selects the descriptors that refer to another object by its OID. For a table, these include the sequences
// that it owns, the tables at the other ends of its foreign keys, and the views that read it. For a schema, they
// include its objects.
func Mentioning(oid ID) Search { return Search{by: byMention, id: oid} }

// Dangling selects the tables with unresolved foreign keys and the orphaned views.
func Dangling() Search { return ofClass(danglingClass) }

// Databases selects all databases.
func Databases() Search { return ofClass(databaseClass) }

// Definitions selects all descriptors that are a Definition.
func Definitions() Search { return ofClass(definitionClass) }

// ExtensionsOf selects the extensions of a database, except for plpgsql.
func ExtensionsOf(database ID) Search {
	return Search{database: database, by: byClass, id: extensionClass}
}

// Roles selects all stored roles.
func Roles() Search { return ofClass(roleClass) }

// ContentsOf returns the searches that together select the schemas of a database and all objects in them.
func ContentsOf(database ID) []Search {
	searches := []Search{ofClass(schemaClass), ofClass(relationClass), ofClass(typeClass), ofClass(definitionClass)}
	for i := range searches {
		searches[i].database = database
	}
	return searches
}

func ofClass(class ID) Search { return Search{by: byClass, id: class} }

// indexEntry records that a Search selects a descriptor.
type indexEntry struct {
	Search
	descriptor ID
}

func (e indexEntry) flatten() flatKey {
	return flatKey{uint64(e.database)<<8 | uint64(e.by), e.name, uint64(e.id)<<32 | uint64(e.descriptor)}
}

func (indexEntry) unflatten(k flatKey) indexEntry {
	return indexEntry{Search{ID(k.high >> 8), searchKind(k.high), k.name, ID(k.low >> 32)}, ID(k.low)}
}

func (e indexEntry) compare(o indexEntry) int { return e.flatten().compare(o.flatten()) }

// descriptorMap holds descriptors by ID, with an index for searches. In the changes of a transaction, a nil descriptor
// is a dropped one.
type descriptorMap struct {
	cowMap[ID, Descriptor]
	// index has the descriptor in the entry for its kind's class, so that listing a class needs no lookups. The values
	// of the other entries are nil, because they would all have to be replaced with each version.
	index cowMap[indexEntry, Descriptor]
	// stale has the versions that the index still shows of the descriptors that were set since the last call of
	// reindex.
	stale cowMap[ID, Descriptor]
}

func (m descriptorMap) fork() descriptorMap {
	return descriptorMap{m.cowMap.fork(), m.index.fork(), m.stale.fork()}
}

// set stores a descriptor that no other goroutine knows yet. reindex must be called before the next search.
func (m *descriptorMap) set(id ID, d Descriptor) {
	if !m.stale.has(id) {
		m.stale.set(id, m.get(id))
	}
	m.cowMap.set(id, d)
}

// replace stores a descriptor in place of an indexed one that has the same index entries.
func (m *descriptorMap) replace(d Descriptor) {
	m.cowMap.set(d.Head().ID, d)
	m.index.set(classEntryOf(d), d)
}

func classEntryOf(d Descriptor) indexEntry {
	return indexEntry{Search{database: DatabaseOf(d), by: byClass, id: kinds[d.Kind()].class}, d.Head().ID}
}

func (m *descriptorMap) delete(id ID) {
	m.set(id, nil)
	m.cowMap.delete(id)
}

// reindex brings the index up to date. It is a step of its own, because most transactions never search their changes.
func (m *descriptorMap) reindex() {
	if m.stale.len() == 0 {
		return
	}
	for id, old := range m.stale.all() {
		d := m.get(id)
		before, after := indexEntriesOf(old), indexEntriesOf(d)
		typed := indexEntry{ofClass(typedClass), id}
		if d != nil {
			d.Head().entries = after
		}
		if d != nil && d.Head().types != nil {
			m.index.set(typed, nil)
		} else if old != nil && old.Head().types != nil {
			m.index.delete(typed)
		}
		m.replaceEntries(before, after)
		if d != nil {
			m.index.set(classEntryOf(d), d)
		}
	}
	m.stale = cowMap[ID, Descriptor]{}
}

// replaceEntries applies the difference between two sorted lists to the index.
func (m *descriptorMap) replaceEntries(before, after []indexEntry) {
	if invariants.Enabled && !slices.IsSortedFunc(after, indexEntry.compare) {
		invariants.Violated("the index entries of descriptor %d are not sorted", after[0].descriptor)
	}
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(before) > 0 && len(after) > 0 && before[0] == after[0]:
			before, after = before[1:], after[1:]
		case len(after) == 0 || (len(before) > 0 && before[0].compare(after[0]) < 0):
			m.index.delete(before[0])
			before = before[1:]
		default:
			m.index.set(after[0], nil)
			after = after[1:]
		}
	}
}

// search yields the descriptors that s selects in exactly the database that it names.
func (m descriptorMap) search(s Search) iter.Seq[Descriptor] {
	if invariants.Enabled && m.stale.len() > 0 {
		invariants.Violated("a search precedes the reindexing of %d descriptors", m.stale.len())
	}
	return func(yield func(Descriptor) bool) {
		s, isPrefix := s, s.by == byPrefix
		if isPrefix {
			s.by = byName
		}
		for e, d := range m.index.from(indexEntry{Search: s}) {
			if isPrefix && strings.HasPrefix(e.name, s.name) {
				e.name = s.name
			}
			if s.by == byName && s.id == 0 {
				e.id = 0
			}
			if e.Search != s {
				return
			}
			if d == nil {
				d = m.get(e.descriptor)
			} else if invariants.Enabled && d != m.get(e.descriptor) {
				invariants.Violated("the index has another version of descriptor %d", e.descriptor)
			}
			if !yield(d) {
				return
			}
		}
	}
}

// indexEntriesOf returns the sorted index entries of a descriptor, which may be nil.
func indexEntriesOf(d Descriptor) []indexEntry {
	if d == nil {
		return nil
	}
	if entries := d.Head().entries; entries != nil {
		return entries
	}
	h, database, parent := d.Head(), DatabaseOf(d), parentOf(d)
	entries := make([]indexEntry, 0, 32)
	add := func(database ID, s Search) {
		s.database = database
		entries = append(entries, indexEntry{s, h.ID})
	}
	entries = append(entries, classEntryOf(d))
	own := map[ID]bool{}
	visitSearchKeys(d, func(oid ID, name string) {
		if oid != 0 {
			own[oid] = true
			add(database, Search{by: byOID, id: oid})
		}
		if name != "" {
			add(database, NamedIn(parent, name))
		}
	})
	for _, oid := range mentionsOf(d) {
		if oid != database && !own[oid] {
			add(database, Mentioning(oid))
		}
	}
	if isDangling(d) {
		add(database, Dangling())
	}
	if d.Kind() == ExtensionKind {
		add(database, ofClass(extensionClass))
	}
	if h.Guarded {
		add(0, ofClass(guardedClass))
	}
	if t, ok := d.(*Table); ok && t.changesOnline() {
		add(0, ofClass(onlineClass))
	}
	slices.SortFunc(entries, indexEntry.compare)
	return slices.Clone(slices.Compact(entries)) // The descriptor keeps the result, so it has no spare capacity.
}

func isDangling(d Descriptor) bool {
	t, isTable := d.(*Table)
	v, isView := d.(*View)
	return (isTable && len(t.UnresolvedKeys) > 0) || (isView && v.Orphaned != "")
}

// visitSearchKeys calls visit with the OID and the name of a descriptor, and with those of each object that is stored
// in it. The OID is 0 or the name is empty if the object has none by which it can be searched for.
func visitSearchKeys(d Descriptor, visit func(oid ID, name string)) {
	id := d.Head().ID
	visit(id, d.Head().Name)
	for p := range Parts(d) {
		if p.searchable {
			visit(p.ID, *p.Name)
		} else {
			visit(p.ID, "")
		}
	}
	for _, g := range TriggersOf(d).All() {
		visit(g.Constraint.OID, g.Constraint.Name)
	}
	for _, c := range columnsOf(d) {
		if c.Default != "" || c.Generated != "" {
			visit(DefaultOID(id, c.ID), "")
		}
	}
	for i := 0; MembershipsOf(d) != nil && i < len(*MembershipsOf(d)); i++ {
		visit((*MembershipsOf(d))[i].OID, "")
	}
	switch d := d.(type) {
	case *View:
		visit(ViewRuleOID(id), "")
	case *Type:
		visit(d.ArrayID, "")
		visit(d.RelationID, "")
		for _, l := range d.Labels {
			visit(ID(l.OID), "")
		}
	case *Table:
		visitTableSearchKeys(d, visit)
	}
}

func visitTableSearchKeys(t *Table, visit func(oid ID, name string)) {
	if t.Query != "" {
		visit(ViewRuleOID(t.ID), "")
	}
	visitIndex := func(ix *Index) {
		visit(ix.OID, ix.Name)
		visit(ix.ConstraintOID, "")
	}
	visitIndex(&t.Primary)
	for i := range t.Indexes {
		visitIndex(&t.Indexes[i])
	}
	for _, f := range t.ForeignKeys {
		visit(f.OID, f.Name)
	}
	for _, k := range t.KeyTriggers() {
		visit(k.OID, k.Name)
	}
}

// mentionsOf returns the OIDs in a descriptor, except for those of built-in objects.
func mentionsOf(d Descriptor) (oids []ID) {
	v := reflect.ValueOf(d).Elem()
	for i := range v.NumField() {
		switch v.Field(i).Type() {
		case reflect.TypeFor[Header](), reflect.TypeFor[DefinitionHeader](), reflect.TypeFor[MaintainedViews]():
			continue
		}
		visitOIDs(v, i, func(oid ID) ID {
			if !(Address{ID: oid}).IsBuiltIn() {
				oids = append(oids, oid)
			}
			return oid
		})
	}
	if extension := d.Head().MemberOf; extension != 0 {
		oids = append(oids, extension)
	}
	if f, ok := d.(*Function); ok && f.Language == LanguagePLpgSQL {
		oids = append(oids, PLpgSQLLanguageID)
	}
	return append(oids, parentOf(d))
}
