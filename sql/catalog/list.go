package catalog

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/txn"
)

// Relations implements Resolver.
func (x *Transaction) Relations(ctx context.Context) ([]Relation, error) {
	return Find[Relation](ctx, x, ofClass(relationClass))
}

// Types implements Resolver.
func (x *Transaction) Types(ctx context.Context) ([]*Type, error) {
	return Find[*Type](ctx, x, ofClass(typeClass))
}

// StoredTables returns the database's tables and materialized views, without the temporary tables of other sessions.
func (x *Transaction) StoredTables(ctx context.Context) (tables []*Table, err error) {
	relations, err := x.Relations(ctx)
	for _, r := range relations {
		if t, ok := r.(*Table); ok && !t.IsVirtual() && t.Foreign == nil {
			if s, ok := x.peek(t.Schema).(*Schema); ok && (!s.IsTemporary() || s.Name == x.names.Temporary) {
				tables = append(tables, t)
			}
		}
	}
	return tables, err
}

// Schemas implements Resolver.
func (x *Transaction) Schemas(ctx context.Context) ([]*Schema, error) {
	return Find[*Schema](ctx, x, ofClass(schemaClass))
}

// Databases implements Resolver.
func (x *Transaction) Databases(ctx context.Context) ([]*Database, error) {
	return Find[*Database](ctx, x, ofClass(databaseClass))
}

// Roles implements Resolver.
func (x *Transaction) Roles(ctx context.Context) ([]*Role, error) {
	roles, err := Find[*Role](ctx, x, ofClass(roleClass))
	roles = slices.AppendSeq(roles, maps.Values(predefinedRoles))
	slices.SortFunc(roles, func(a, b *Role) int { return cmp.Compare(a.ID, b.ID) })
	return roles, err
}

// DescriptorCount implements Resolver.
func (x *Transaction) DescriptorCount() int { return x.base().byID.len() + x.changes.descriptors.len() }

// Find implements Resolver. It does not lock tables, so the result is suitable for inspection only.
func (x *Transaction) Find(ctx context.Context, searches ...Search) (found []Descriptor, _ error) {
	s, err := x.schemaAtSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	x.footprint.unbound()
	current := x.databaseID()
	for _, search := range searches {
		if search.database == 0 {
			for d := range virtualDescriptors.search(search) {
				d = inVersion(d, x.Version())
				if !isAbsent(d) {
					found = append(found, d)
				}
			}
			for _, d := range x.appendFound(nil, s, search) {
				if d.Head().ID == current || !selectsLocalPart(search, d) {
					found = append(found, d)
				}
			}
			search.database = current
		}
		found = x.appendFound(found, s, search)
	}
	return sortedByID(found), nil
}

// selectsLocalPart reports whether a search has selected the descriptor of a database for an object that only that
// database may see, such as a publication. Subscriptions are shared, as in PostgreSQL.
func selectsLocalPart(search Search, d Descriptor) bool {
	if d.Kind() != DatabaseKind || search.by != byOID || search.id == d.Head().ID {
		return false
	}
	_, isSubscription := PartAt(d, Address{Catalog: PgSubscription, ID: search.id})
	return !isSubscription
}

// appendFound appends the descriptors that a search of one database selects in s with x's changes applied.
func (x *Transaction) appendFound(found []Descriptor, s *snapshot, search Search) []Descriptor {
	hasChanges := x.changes.descriptors.len() > 0
	for d := range s.byID.search(search) {
		if !hasChanges || !x.changes.descriptors.has(d.Head().ID) {
			found = append(found, withCurrentTypes(x, d))
		}
	}
	if !hasChanges {
		return found
	}
	x.changes.descriptors.reindex()
	for d := range x.changes.descriptors.search(search) {
		found = append(found, withCurrentTypes(x, d))
	}
	return found
}

// sortedByID sorts descriptors and removes duplicates.
func sortedByID(all []Descriptor) []Descriptor {
	slices.SortFunc(all, func(a, b Descriptor) int { return cmp.Compare(a.Head().ID, b.Head().ID) })
	return slices.CompactFunc(all, func(a, b Descriptor) bool { return a.Head().ID == b.Head().ID })
}

// Finder searches a version of the schema.
type Finder interface {
	// Find returns the descriptors that any of the searches selects, ordered by ID.
	Find(context.Context, ...Search) ([]Descriptor, error)
}

// Find is like Finder.Find, but returns only the descriptors of type D.
func Find[D Descriptor](ctx context.Context, in Finder, searches ...Search) ([]D, error) {
	all, err := in.Find(ctx, searches...)
	return Only[D](all), err
}

// Only returns the descriptors of type D in a new slice.
func Only[D, From Descriptor](all []From) (found []D) {
	for i, d := range all {
		if v, ok := Descriptor(d).(D); ok {
			found = append(slices.Grow(found, len(all)-i), v)
		}
	}
	return found
}

// ObjectsIn returns the relations, types and functions in a schema, ordered by ID.
func ObjectsIn(ctx context.Context, in Finder, schema *Schema) ([]Relation, error) {
	search := Mentioning(schema.ID)
	search.database = schema.Database
	all, err := Find[Relation](ctx, in, search)
	return slices.DeleteFunc(all, func(r Relation) bool { return r.SchemaOf() != schema.ID }), err
}

// OwnedSequences returns the sequences that the columns of a table own, ordered by ID.
func OwnedSequences(ctx context.Context, in Finder, t *Table) ([]*Sequence, error) {
	search := Mentioning(t.ID)
	search.database = t.Database
	all, err := Find[*Sequence](ctx, in, search)
	return slices.DeleteFunc(all, func(q *Sequence) bool { return q.OwnerTable != t.ID }), err
}

// Freeze returns a Resolver for a fixed copy of the schema as x sees it now, which later changes by x or other
// transactions do not affect. A cursor uses it to read the system catalogs as of its DECLARE. The Resolver takes no
// locks and is valid until x ends.
func (x *Transaction) Freeze(ctx context.Context) (Resolver, error) {
	s, err := x.schemaAtSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	x.changes.descriptors.reindex()
	saved := x.Savepoint()
	changes := Savepoint{descriptors: saved.descriptors, names: saved.names}
	return &Transaction{manager: x.manager, txn: x.txn, names: x.namesAt(s), private: s, changes: changes,
		analyzed: x.analyzed}, nil
}

// Lister lists the objects of the schema.
type Lister interface {
	Finder
	Relations(context.Context) ([]Relation, error)
	Types(context.Context) ([]*Type, error)
	AllFunctions(context.Context) ([]*Function, error)
	EveryDescriptor(context.Context) ([]Descriptor, error)
}

// Newest returns a Lister for the newest committed schema plus x's own changes. x's own list methods, in contrast, show
// the schema at x's snapshot. A schema change uses Newest because it must not overlook an object that was created after
// its snapshot. The result is valid until x's next change.
func (x *Transaction) Newest() Lister { return x.listerAt(x.base()) }

// listerAt returns the lists of a committed schema with the changes of x.
func (x *Transaction) listerAt(s *snapshot) Lister {
	x.footprint.unbound()
	x.changes.descriptors.reindex()
	x.TypeSet() // The lists share x's types.
	return &Transaction{
		manager: x.manager, txn: x.txn, names: x.namesAt(s), private: s, changes: x.changes, types: x.types,
	}
}

// schemaAtSnapshot returns the committed schema that the reader's view sees.
func (x *Transaction) schemaAtSnapshot(ctx context.Context) (*snapshot, error) {
	if x.private != nil {
		return x.private, nil
	}
	if err := x.ensureLease(ctx); err != nil {
		return nil, err
	}
	view, _ := x.readView()
	at := x.txn.TimestampOf(view)
	if current := x.manager.current.Load(); !at.Less(current.asOf) {
		return current, nil
	}
	if x.listed == nil || x.listedAt != at {
		reader := x.txn
		if at != reader.ReadTimestamp() {
			reader = x.manager.config.DB.Begin(txn.Options{Name: "read schema", AsOf: at})
		}
		s, err := x.readOwnSnapshot(ctx, reader)
		if err != nil {
			return nil, err
		}
		x.listed, x.listedAt = s, reader.ReadTimestamp()
	}
	return x.listed, nil
}

// EveryDescriptor returns the descriptors of all databases, ordered by ID.
func (x *Transaction) EveryDescriptor(ctx context.Context) (all []Descriptor, _ error) {
	s, err := x.schemaAtSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	for id, d := range s.byID.all() {
		if !x.changes.descriptors.has(id) {
			all = append(all, withCurrentTypes(x, d))
		}
	}
	for _, d := range x.changes.descriptors.all() {
		if d != nil {
			all = append(all, withCurrentTypes(x, d))
		}
	}
	return sortedByID(all), nil
}
