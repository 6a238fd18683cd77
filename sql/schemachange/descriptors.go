package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// descriptors looks up, describes, locks and edits the descriptors that a statement works on. It checks no privileges.
type descriptors struct {
	catalog *catalog.Transaction
}

// schemaNamed returns a schema, or error 3F000.
func (ds *descriptors) schemaNamed(ctx context.Context, name string) (*catalog.Schema, error) {
	s, err := ds.catalog.SchemaNamed(ctx, name)
	if err == nil && s == nil {
		err = catalog.UndefinedSchema(name)
	}
	return s, err
}

// databaseNamed returns a database, or error 3D000.
func (ds *descriptors) databaseNamed(ctx context.Context, name string) (*catalog.Database, error) {
	d, err := ds.catalog.DatabaseNamed(ctx, name)
	if err == nil && d == nil {
		err = pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", name)
	}
	return d, err
}

// relationExists reports whether a schema has a relation or index with the given name.
func (ds *descriptors) relationExists(ctx context.Context, schema *catalog.Schema, name string) (bool, error) {
	if ds.catalog.NameTaken(schema.ID, name) {
		return true, nil
	}
	r, err := ds.catalog.Relation(ctx, catalog.Name{Schema: schema.Name, Object: name})
	return r != nil, err
}

func (ds *descriptors) isTemporary(ctx context.Context, r catalog.Relation) (bool, error) {
	s, err := ds.catalog.SchemaByID(ctx, r.SchemaOf())
	return s != nil && s.IsTemporary(), err
}

// readsTemporary reports whether a stored query uses a temporary relation.
func (ds *descriptors) readsTemporary(ctx context.Context, query catalog.StoredSQL) (bool, error) {
	graph := ds.catalog.Graph(ctx, nil)
	reads := slices.ContainsFunc(query.Uses(), func(a catalog.Address) bool {
		holder := graph.Holder(a)
		return a.Catalog == catalog.PgClass && holder != nil && ds.catalog.IsTemporary(holder)
	})
	return reads, graph.Err()
}

// usersOf returns the other descriptors with an object that depends on d or on one of its columns. The transaction
// fails at its commit if there are more by then.
func (ds *descriptors) usersOf(ctx context.Context, d catalog.Descriptor) (users []catalog.Descriptor, _ error) {
	graph := ds.catalog.Graph(ctx, nil)
	for _, e := range graph.On(catalog.AddressOf(d)) {
		if user := graph.Holder(e.Object); user != nil && user.Head().ID != d.Head().ID &&
			!slices.Contains(users, user) {
			users = append(users, user)
		}
	}
	return users, graph.Rely()
}

// statisticsNamed finds a statistics object and its table. It returns nil if there is none.
func (ds *descriptors) statisticsNamed(
	ctx context.Context, name parser.TableName,
) (*catalog.Table, *catalog.StatisticsObject, error) {
	relations, err := ds.catalog.Newest().Find(ctx, catalog.Named(name.Name))
	if err != nil {
		return nil, nil, err
	}
	path, err := ds.catalog.SearchPath(ctx)
	if err != nil {
		return nil, nil, err
	}
	if name.Schema != "" {
		schema, err := ds.catalog.SchemaNamed(ctx, name.Schema)
		if err != nil || schema == nil {
			return nil, nil, err
		}
		path = []*catalog.Schema{schema}
	}
	for _, schema := range path {
		for _, r := range relations {
			t, ok := r.(*catalog.Table)
			if !ok {
				continue
			}
			if i := slices.IndexFunc(t.Statistics, func(o catalog.StatisticsObject) bool {
				return o.Name == name.Name && o.Schema == schema.ID
			}); i >= 0 {
				return t, &t.Statistics[i], nil
			}
		}
	}
	return nil, nil, nil
}

// reachableObjects returns the objects that REASSIGN OWNED and DROP OWNED consider: all databases, and the objects
// within the current database.
func (ds *descriptors) reachableObjects(ctx context.Context) ([]catalog.Descriptor, error) {
	return ds.catalog.Newest().Find(ctx,
		append(catalog.ContentsOf(ds.catalog.CurrentDatabase().ID), catalog.Databases())...)
}

func (ds *descriptors) schemaName(id catalog.ID) string {
	s, err := ds.catalog.SchemaByID(context.Background(), id)
	if err != nil || s == nil {
		return ""
	}
	return s.Name
}

func (ds *descriptors) tableName(ctx context.Context, id catalog.ID) string {
	r, err := ds.catalog.RelationByID(ctx, id)
	if err != nil || r == nil {
		return ""
	}
	return r.Head().Name
}

// describeDefaults names an entry of default privileges as messages about dependencies do.
func (ds *descriptors) describeDefaults(p catalog.DefaultPrivileges) string {
	class := map[byte]string{
		'r': "relations", 'S': "sequences", 'f': "functions", 'T': "types", 'n': "schemas",
	}[p.Class]
	text := "default privileges on new " + class + " belonging to role " + p.Role
	if p.Schema != 0 {
		text += " in schema " + ds.schemaName(p.Schema)
	}
	return text
}

// lockTable locks a table in AccessExclusive mode and returns a clone to change.
func (ds *descriptors) lockTable(ctx context.Context, t *catalog.Table) (*catalog.Table, error) {
	return ds.lockTableIn(ctx, lock.AccessExclusive, t)
}

// lockTableIn is like lockTable in a given mode. A mode below AccessExclusive lets readers continue with the previous
// version, so the change must leave everything in place that they may read.
func (ds *descriptors) lockTableIn(
	ctx context.Context, mode lock.Mode, t *catalog.Table,
) (*catalog.Table, error) {
	if err := ds.catalog.LockForSchemaChange(ctx, mode, t); err != nil {
		return nil, err
	}
	return ds.cloneTable(ctx, t.ID)
}

// cloneTable returns a clone of the transaction's current version of a table.
func (ds *descriptors) cloneTable(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	t, err := ds.catalog.TableByID(ctx, id)
	if err != nil {
		return nil, err
	}
	return catalog.Clone(t), nil
}

// edit locks a table, changes a clone of it and stores that.
func (ds *descriptors) edit(
	ctx context.Context, mode lock.Mode, id catalog.ID, change func(*catalog.Table) error,
) error {
	t, err := ds.catalog.Unlocked().TableByID(ctx, id)
	if err == nil {
		t, err = ds.lockTableIn(ctx, mode, t)
	}
	if err == nil {
		err = change(t)
	}
	if err != nil {
		return err
	}
	return ds.catalog.Write(ctx, t)
}

// tables returns the current versions of some tables.
func (ds *descriptors) tables(ctx context.Context, ids ...catalog.ID) (tables []*catalog.Table, _ error) {
	for _, id := range ids {
		t, err := ds.catalog.TableByID(ctx, id)
		if err != nil {
			return nil, err
		}
		tables = append(tables, t)
	}
	return tables, nil
}

// amend applies a change that running transactions need not wait for, such as a comment or a privilege. It takes no
// lock, and may call change several times with newer versions of the descriptor.
func (ds *descriptors) amend(ctx context.Context, r catalog.Descriptor, change func(catalog.Descriptor) error) error {
	if o, ok := r.(*catalog.LargeObject); ok { // It is not shared, so it need not be cloned.
		if err := change(o); err != nil {
			return err
		}
		return ds.catalog.WriteLargeObject(ctx, o)
	}
	if o, ok := r.(*catalog.SystemObject); ok { // The same holds for it.
		if err := change(o); err != nil {
			return err
		}
		return ds.catalog.WriteSystemGrants(ctx, o)
	}
	if catalog.HasRowType(r) {
		return ds.catalog.AmendRelation(ctx, r.Head().ID, change)
	}
	n := catalog.Clone(r)
	if err := change(n); err != nil {
		return err
	}
	return ds.catalog.Write(ctx, n)
}

// removeForeignKey removes a foreign key from both its tables, which it locks, and its copies for partitions.
func (ds *descriptors) removeForeignKey(ctx context.Context, f catalog.ForeignKey) error {
	same := func(o catalog.ForeignKey) bool { return o.OID == f.OID }
	ids := []catalog.ID{f.Table}
	if f.ReferencedTable != f.Table {
		ids = append(ids, f.ReferencedTable)
	}
	for _, id := range ids {
		d, err := ds.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		t, ok := d.(*catalog.Table)
		if !ok {
			continue
		}
		n, err := ds.lockTable(ctx, t)
		if err != nil {
			return err
		}
		n.ForeignKeys = slices.DeleteFunc(n.ForeignKeys, same)
		n.ReferencedBy = slices.DeleteFunc(n.ReferencedBy, same)
		if err := ds.catalog.Write(ctx, n); err != nil {
			return err
		}
	}
	return ds.removeDerivedKeys(ctx, f)
}

// moveReferences updates the foreign keys that reference t's indexes with the new index IDs.
func (ds *descriptors) moveReferences(
	ctx context.Context, t *catalog.Table, moved map[catalog.IndexID]catalog.IndexID,
) error {
	for i := range t.ReferencedBy {
		f := &t.ReferencedBy[i]
		id, ok := moved[f.ReferencedIndex]
		if !ok {
			continue
		}
		f.ReferencedIndex = id
		if f.Table == t.ID {
			for j := range t.ForeignKeys {
				if t.ForeignKeys[j].OID == f.OID {
					t.ForeignKeys[j].ReferencedIndex = id
				}
			}
			continue
		}
		r, err := ds.catalog.TableByID(ctx, f.Table)
		if err != nil {
			return err
		}
		other, err := ds.lockTableIn(ctx, lock.ShareRowExclusive, r)
		if err != nil {
			return err
		}
		for j := range other.ForeignKeys {
			if other.ForeignKeys[j].OID == f.OID {
				other.ForeignKeys[j].ReferencedIndex = id
			}
		}
		if err := ds.catalog.Write(ctx, other); err != nil {
			return err
		}
	}
	return nil
}

// setOwnedSequence changes a column's OwnedSequence to the ID to, if it currently equals from.
func (ds *descriptors) setOwnedSequence(
	ctx context.Context, table catalog.ID, column catalog.ColumnID, from, to catalog.ID,
) error {
	r, err := ds.catalog.RelationByID(ctx, table)
	t, ok := r.(*catalog.Table)
	if err != nil || !ok || t.Column(column) == nil || t.Column(column).OwnedSequence != from {
		return err
	}
	n, err := ds.lockTableIn(ctx, lock.ShareRowExclusive, t)
	if err != nil {
		return err
	}
	n.Column(column).OwnedSequence = to
	return ds.catalog.Write(ctx, n)
}

// setSequenceOwner makes a column the owner of q, or removes the owner if t is nil. The column records q unless it
// already owns a sequence.
func (ds *descriptors) setSequenceOwner(
	ctx context.Context, q *catalog.Sequence, t *catalog.Table, column *catalog.Column,
) error {
	if q.OwnerTable != 0 && (t == nil || t.ID != q.OwnerTable || column.ID != q.OwnerColumn) {
		if err := ds.setOwnedSequence(ctx, q.OwnerTable, q.OwnerColumn, q.ID, 0); err != nil {
			return err
		}
	}
	q.OwnerTable, q.OwnerColumn = 0, 0
	if t == nil {
		return nil
	}
	q.OwnerTable, q.OwnerColumn = t.ID, column.ID
	if q.ID == 0 {
		id, err := ds.catalog.NewID(ctx)
		if err != nil {
			return err
		}
		q.ID = id
	}
	return ds.setOwnedSequence(ctx, t.ID, column.ID, 0, q.ID)
}
