package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// base returns the committed schema on top of which x's own changes apply.
func (x *Transaction) base() *snapshot {
	if x.private != nil {
		return x.private
	}
	return x.manager.current.Load()
}

// named returns the ID of the descriptor that owns a name, or 0.
func (x *Transaction) named(k nameKey) ID {
	if id, own := x.changes.names.lookUp(k); own {
		return id
	}
	if isVirtualSchema(k.parent) && k.space == relationNames {
		if isAbsent(inVersion(virtualByID[virtualNames[k]], x.Version())) {
			return 0
		}
		return virtualNames[k]
	}
	id := x.base().names.get(k)
	x.footprint.noteName(k, id)
	return id
}

// refreshAfterMiss is called when a name or ID was not found in the node's schema cache, which may be stale. It
// refreshes the cache and returns true, so that the caller repeats the lookup. It returns false if the cache is
// unchanged since x last refreshed it, in which case the object does not exist.
//
// The lookup must be repeated even if the refresh itself finds nothing new, because another goroutine may have updated
// the cache between the caller's lookup and this call.
func (x *Transaction) refreshAfterMiss(ctx context.Context) (again bool, err error) {
	if x.private != nil {
		return false, nil
	}
	if x.manager.current.Load() == x.checked {
		return false, nil
	}
	if err := x.ensureLease(ctx); err != nil {
		return false, err
	}
	if err := x.manager.refresh(ctx); err != nil {
		return false, err
	}
	x.checked = x.manager.current.Load()
	return true, nil
}

// get returns the descriptor with the given ID as x sees it, or nil. It locks a table or view in AccessShare mode.
func (x *Transaction) get(ctx context.Context, id ID) (Descriptor, error) {
	d, err := x.getVersion(ctx, id)
	return x.hosted.adopt(withCurrentTypes(x, d)), err
}

// getVersion returns the descriptor with the given ID as x sees it, or nil, and locks a table in AccessShare mode.
// Unlike get, it does not bring the descriptor's user-defined types up to date, so it may miss a new enum label, for
// example.
func (x *Transaction) getVersion(ctx context.Context, id ID) (Descriptor, error) {
	if x.private != nil || virtualByID[id] != nil {
		return x.peek(id), nil
	}
	if x.changed(id) {
		return x.ownAtView(ctx, x.peek(id))
	}
	if d := x.manager.current.Load().byID.get(id); !HasRowType(d) {
		if err := x.ensureLease(ctx); err != nil {
			return nil, err
		}
		d = x.manager.current.Load().byID.get(id)
		if !HasRowType(d) {
			return x.peek(id), nil
		}
	}
	d, err := x.useRelation(ctx, TableUse{id, lock.AccessShare})
	x.footprint.noteDescriptor(id, d)
	if t, isTable := d.(*Table); isTable {
		d, err = x.atSnapshot(ctx, t)
	}
	if err == nil {
		err = x.checkUsedTables(true)
	}
	if err != nil || d == nil {
		return nil, err
	}
	if !x.amends(id) {
		return d, nil
	}
	own, seen := x.changes.descriptors.get(id), d.Head()
	if v := own.Head().Version; v > seen.Version || (v == seen.Version && !seen.Uncommitted) {
		return own, nil
	}
	// Another transaction has changed the relation since x amended it, or since x took its snapshot.
	if d, err = amended(d, x.changes.amendments); err != nil {
		return nil, err
	}
	d.Head().Uncommitted = true
	return d, nil
}

// Unlocked resolves relations without locking them and without waiting for schema changes. It is for functions that
// only describe a relation, such as the casts of regclass: a query on pg_locks must not queue behind the locks that it
// shows.
type Unlocked struct{ x *Transaction }

// Unlocked returns a view of x that takes no locks.
func (x *Transaction) Unlocked() Unlocked { return Unlocked{x} }

func (u Unlocked) get(ctx context.Context, id ID) (Descriptor, error) {
	if u.x.private == nil {
		if err := u.x.ensureLease(ctx); err != nil {
			return nil, err
		}
	}
	return withCurrentTypes(u.x, u.x.peek(id)), nil
}

// Relation is Resolver.Relation without a lock.
func (u Unlocked) Relation(ctx context.Context, name Name) (Relation, error) {
	return u.x.relation(ctx, name, u.get)
}

// Index is Resolver.Index without a lock.
func (u Unlocked) Index(ctx context.Context, name Name) (*Table, *Index, error) {
	return u.x.index(ctx, name, u.get)
}

// RelationByID is Resolver.RelationByID without a lock.
func (u Unlocked) RelationByID(ctx context.Context, id ID) (Relation, error) {
	return u.x.relationByID(ctx, id, u.get)
}

// getter is Transaction.get or Unlocked.get.
type getter func(context.Context, ID) (Descriptor, error)

// Epoch implements Resolver.
func (x *Transaction) Epoch() uint64 {
	if x.changes.descriptors.len() > 0 || x.private != nil {
		return 0
	}
	return x.manager.current.Load().epoch
}

// SchemaVersion identifies the schema that a transaction sees, including its own changes. Two transactions of a node
// that have equal versions see the same schema.
type SchemaVersion struct {
	epoch, change uint64
	private       bool
}

// SchemaVersion returns the version of x's schema. Unlike Epoch, it stays useful after x has changed the schema.
func (x *Transaction) SchemaVersion() SchemaVersion {
	if x.historical { // It makes no changes, but its routines are those of the present.
		return SchemaVersion{epoch: x.past.epoch, change: x.present.epoch, private: true}
	}
	return SchemaVersion{epoch: x.base().epoch, change: x.changes.serial, private: x.private != nil}
}

// CurrentDatabase implements Resolver.
func (x *Transaction) CurrentDatabase() *Database {
	d, _ := x.peek(x.databaseID()).(*Database)
	if d == nil && x.historical { // It did not exist yet, and so appears empty.
		d, _ = Image{x.present}.named(nameKey{0, databaseNames, x.names.Database}).(*Database)
	}
	return d
}

// Version implements Resolver.
func (x *Transaction) Version() types.PostgresVersion { return x.names.Version }

// peek returns a descriptor from x's changes or from the cache. Unlike get, it takes no lock and does no I/O.
func (x *Transaction) peek(id ID) Descriptor {
	if d, own := x.changes.descriptors.lookUp(id); own {
		return d
	}
	if d := virtualByID[id]; d != nil {
		return inVersion(d, x.Version())
	}
	d := x.base().byID.get(id)
	x.footprint.noteDescriptor(id, d)
	return d
}

func (x *Transaction) databaseID() ID {
	if x.historical {
		return x.pastDatabaseID(x.present)
	}
	return x.named(nameKey{0, databaseNames, x.names.Database})
}

// SearchPath implements Resolver.
func (x *Transaction) SearchPath(ctx context.Context) ([]*Schema, error) {
	if x.private == nil {
		if err := x.ensureLease(ctx); err != nil {
			return nil, err
		}
	}
	s := x.base()
	if x.path != nil && x.pathOf == s {
		return x.path, nil
	}
	database := x.databaseID()
	path := make([]*Schema, 0, len(x.names.SearchPath)+2)
	if own := x.schemaNamed(database, TemporarySchemaAlias); own != nil &&
		!slices.Contains(x.names.SearchPath, TemporarySchemaAlias) {
		path = append(path, own)
	}
	if !slices.Contains(x.names.SearchPath, PgCatalogSchemaName) {
		path = append(path, virtualSchemas[PgCatalogSchemaName])
	}
	for _, name := range x.names.SearchPath {
		if name == "$user" {
			name = x.names.SchemaUser()
		}
		schema := x.schemaNamed(database, name)
		if schema == nil || slices.Contains(path, schema) {
			continue
		}
		if may, err := x.mayLookInto(ctx, schema); err != nil {
			return nil, err
		} else if may {
			path = append(path, schema)
		}
	}
	x.path, x.pathOf = path, s
	return path, nil
}

// mayLookInto reports whether a schema counts in the user's search path, which requires the USAGE privilege.
func (x *Transaction) mayLookInto(ctx context.Context, s *Schema) (bool, error) {
	hasDefaultPrivileges := !x.historical && !s.Granted
	usableByDefault := s.Owner == x.names.User || s.Name == PublicSchemaName
	if x.names.User == "" || (hasDefaultPrivileges && usableByDefault) {
		return true, nil
	}
	rights, err := x.Rights(ctx, x.names.SchemaUser())
	return err == nil && rights.May(s, MayUse), err
}

func (x *Transaction) schemaNamed(database ID, name string) *Schema {
	if name == TemporarySchemaAlias {
		name = x.names.Temporary
		if name == "" {
			return nil
		}
	}
	if s := virtualSchemas[name]; s != nil {
		return s
	}
	id, isPinned := x.pinnedSchemas[name]
	if !isPinned {
		id = x.named(nameKey{database, schemaNames, name})
	}
	s, _ := x.peek(id).(*Schema)
	return s
}

// CreationSchema implements Resolver.
func (x *Transaction) CreationSchema(ctx context.Context) (*Schema, error) {
	path, err := x.SearchPath(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range path {
		name := s.Name
		if s.IsTemporary() {
			name = TemporarySchemaAlias
		}
		if (name != PgCatalogSchemaName && name != TemporarySchemaAlias) || slices.Contains(x.names.SearchPath, name) {
			return s, nil
		}
	}
	return nil, pgerror.New(pgerror.InvalidSchemaName, "no schema has been selected to create in")
}

// NeedsTemporarySchema reports whether new objects belong in a temporary schema that the session does not have yet,
// because no existing schema precedes pg_temp in the search path.
func (x *Transaction) NeedsTemporarySchema(ctx context.Context) (bool, error) {
	at := slices.Index(x.names.SearchPath, TemporarySchemaAlias)
	if at < 0 {
		return false, nil
	}
	path, err := x.SearchPath(ctx)
	earlier := x.names.SearchPath[:at]
	return err == nil && !slices.ContainsFunc(path, func(s *Schema) bool {
		isListedAsUser := s.Name == x.names.User && slices.Contains(earlier, "$user")
		return s.IsTemporary() || slices.Contains(earlier, s.Name) || isListedAsUser
	}), err
}

// Relation implements Resolver.
func (x *Transaction) Relation(ctx context.Context, name Name) (Relation, error) {
	return x.relation(ctx, name, func(ctx context.Context, id ID) (Descriptor, error) {
		return x.getAdmitted(ctx, name, id)
	})
}

func (x *Transaction) relation(ctx context.Context, name Name, get getter) (Relation, error) {
	d, _, err := x.lookUp(ctx, relationNames, name, get, func(d Descriptor, object string) bool {
		return d.Head().Name == object
	})
	if err != nil || d == nil {
		return nil, err
	}
	return d.(Relation), nil
}

// Index implements Resolver.
func (x *Transaction) Index(ctx context.Context, name Name) (*Table, *Index, error) {
	return x.index(ctx, name, x.get)
}

func (x *Transaction) index(ctx context.Context, name Name, get getter) (*Table, *Index, error) {
	var index *Index
	d, _, err := x.lookUp(ctx, relationNames, name, get, func(d Descriptor, object string) bool {
		t, ok := d.(*Table)
		if !ok {
			return false
		}
		index = t.IndexNamed(object)
		return index != nil
	})
	if err != nil || d == nil {
		return nil, nil, err
	}
	return d.(*Table), index, nil
}

// Type implements Resolver.
func (x *Transaction) Type(ctx context.Context, name Name) (*Type, error) {
	if err := x.requireOwnDatabase(name); err != nil {
		return nil, err
	}
	for {
		if t, err := x.cachedType(ctx, name); t != nil || err != nil {
			return t, err
		}
		member, err := memberTypeNamed(ctx, x, name, nil)
		_, isBuiltIn := types.ByName(name.Object)
		isKnown := (isBuiltIn && name.Schema == "") || member != nil
		if isKnown || err != nil {
			return nil, err // The name is known, so there is no reason to suspect the cache.
		}
		if again, err := x.refreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

// cachedType is like Type, but does not refresh the cache.
func (x *Transaction) cachedType(ctx context.Context, name Name) (*Type, error) {
	schemas, err := x.schemasFor(ctx, name)
	for _, s := range schemas {
		key := nameKey{scopeOf(s.ID, x.databaseID()), typeNames, name.Object}
		if t, ok := x.peek(x.named(key)).(*Type); ok && !x.Hides(name, t) {
			return withCurrentTypes(x, t), x.CheckChoice(ctx, name, t, nil)
		}
		// The name can also be that of one of the relation's indexes.
		relation := x.named(nameKey{s.ID, relationNames, name.Object})
		if t := x.rowType(relation); t != nil && t.Name == name.Object && !x.Hides(name, x.peek(relation)) {
			return t, x.CheckChoice(ctx, name, x.peek(relation), nil)
		}
	}
	return nil, err
}

func (x *Transaction) requireOwnDatabase(name Name) error {
	if name.Database != "" && name.Database != x.names.Database {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cross-database references are not implemented: %q",
			name.String())
	}
	return nil
}

// lookUp returns the first descriptor that owns a name, if that satisfies accept. It searches the name's schema, or the
// search path if the name is unqualified. An index thus hides a table of a later schema, and conversely.
func (x *Transaction) lookUp(
	ctx context.Context, space nameSpace, name Name, get getter, accept func(d Descriptor, object string) bool,
) (Descriptor, *Schema, error) {
	if err := x.requireOwnDatabase(name); err != nil {
		return nil, nil, err
	}
search:
	for {
		mark := x.MarkNames()
		schemas, err := x.schemasFor(ctx, name)
		if err != nil {
			return nil, nil, err
		}
		for _, s := range schemas {
			key := nameKey{s.ID, space, name.Object}
			id := x.named(key)
			if id == 0 {
				continue
			}
			d, err := get(ctx, id)
			if err != nil {
				return nil, nil, err
			}
			if x.named(key) != id || x.NamesMayHaveChanged(mark) {
				continue search // the schema change that get waited for has dropped or renamed the relation
			}
			if d == nil {
				continue
			}
			if accept(d, name.Object) {
				return d, s, nil
			}
			break
		}
		again, err := x.refreshAfterMiss(ctx)
		if err != nil || !again {
			return nil, nil, err
		}
	}
}

// schemasFor returns the schemas in which a name is looked up, in order.
func (x *Transaction) schemasFor(ctx context.Context, name Name) ([]*Schema, error) {
	if name.MySQL && x.names.Temporary != "" {
		return x.schemasInMySQL(ctx, name)
	}
	if name.Schema == "" {
		return x.SearchPath(ctx)
	}
	if x.private == nil {
		if err := x.ensureLease(ctx); err != nil {
			return nil, err
		}
	}
	if s := x.schemaNamed(x.databaseID(), name.Schema); s != nil {
		return []*Schema{s}, nil
	}
	return nil, nil
}

// RelationByID implements Resolver.
func (x *Transaction) RelationByID(ctx context.Context, id ID) (Relation, error) {
	return x.relationByID(ctx, id, x.get)
}

func (x *Transaction) relationByID(ctx context.Context, id ID, get getter) (Relation, error) {
	for {
		d, err := x.getWithinDatabase(ctx, id, get)
		if err != nil {
			return nil, err
		}
		if r, ok := d.(Relation); ok {
			return r, nil
		}
		if t := x.rowType(RelationOfRowType(types.OID(id))); t != nil && t.ID == id && x.reaches(t) {
			return t, nil
		}
		if again, err := x.refreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

// reaches reports whether a lookup by ID may return d, which may be nil. IDs are unique in the cluster, but those of
// another database must seem unused, because the user may have no right to connect to it.
func (x *Transaction) reaches(d Descriptor) bool {
	database := DatabaseOf(d)
	return database == 0 || x.names.AllDatabases || database == x.databaseID()
}

// getWithinDatabase is like get, but returns nil for an object that x does not reach, without waiting for its lock.
func (x *Transaction) getWithinDatabase(ctx context.Context, id ID, get getter) (Descriptor, error) {
	cached := x.base().byID.get(id)
	if !x.reaches(cached) {
		return nil, nil
	}
	d, err := get(ctx, id)
	if err != nil || (cached == nil && !x.reaches(d)) {
		return nil, err
	}
	return d, nil
}

// TableByID implements Resolver.
func (x *Transaction) TableByID(ctx context.Context, id ID) (*Table, error) {
	r, err := x.RelationByID(ctx, id)
	if err != nil {
		return nil, err
	}
	if t, ok := r.(*Table); ok {
		return t, nil
	}
	return nil, pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", id)
}

// SchemaNamed implements Resolver.
func (x *Transaction) SchemaNamed(ctx context.Context, name string) (*Schema, error) {
	return find(ctx, x, func() *Schema { return x.schemaNamed(x.databaseID(), name) })
}

// SchemaByID implements Resolver.
func (x *Transaction) SchemaByID(ctx context.Context, id ID) (*Schema, error) {
	return find(ctx, x, func() *Schema {
		s, ok := x.peek(id).(*Schema)
		if !ok || !x.reaches(s) {
			return nil
		}
		return s
	})
}

// DatabaseNamed implements Resolver.
func (x *Transaction) DatabaseNamed(ctx context.Context, name string) (*Database, error) {
	return find(ctx, x, func() *Database {
		d, _ := x.peek(x.named(nameKey{0, databaseNames, name})).(*Database)
		return d
	})
}

// RoleNamed implements Resolver.
func (x *Transaction) RoleNamed(ctx context.Context, name string) (*Role, error) {
	if r := predefinedRoles[name]; r != nil || name == JobRole {
		return r, nil
	}
	return find(ctx, x, func() *Role {
		r, _ := x.peek(x.named(nameKey{0, roleNames, name})).(*Role)
		return r
	})
}

// find calls the function look, which searches the node's schema cache. If look returns nil, find refreshes the cache
// and calls it again. It returns nil only if the object is missing from an up-to-date cache.
func find[D any](ctx context.Context, x *Transaction, look func() *D) (*D, error) {
	for {
		if x.private == nil {
			if err := x.ensureLease(ctx); err != nil {
				return nil, err
			}
		}
		if d := look(); d != nil {
			return d, nil
		}
		if again, err := x.refreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

// NameTaken reports whether a relation or index in a schema has the given name, according to the cache. Create and
// Write make the authoritative check.
func (x *Transaction) NameTaken(schema ID, name string) bool {
	return x.named(nameKey{schema, relationNames, name}) != 0
}
