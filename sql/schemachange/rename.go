package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) renameRelation(ctx context.Context, o object, s *parser.Rename) error {
	r := o.holder.(catalog.Relation)
	if t, ok := r.(*catalog.Table); ok && !o.isWhole() {
		return env.renameIndex(ctx, t, t.IndexWithOID(o.ID).ID, s.NewName)
	}
	if s.NewName == r.Head().Name || env.catalog.NameTaken(r.SchemaOf(), s.NewName) {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.NewName)
	}
	if err := env.auth.requireCreateInSchemaOf(ctx, r); err != nil {
		return err
	}
	return env.move(ctx, r, s.NewName, 0)
}

// move changes the name or schema of a relation.
func (env *Env) move(ctx context.Context, r catalog.Relation, name string, schema catalog.ID) error {
	if t, ok := r.(*catalog.Table); ok {
		locked, err := env.objects.lockTable(ctx, t)
		if err != nil {
			return err
		}
		r = locked
	}
	return env.catalog.Rename(ctx, catalog.Clone(r), name, schema)
}

func (env *Env) renameIndex(ctx context.Context, t *catalog.Table, id catalog.IndexID, name string) error {
	if err := env.auth.requireCreateInSchemaOf(ctx, t); err != nil {
		return err
	}
	if env.catalog.NameTaken(t.Schema, name) {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", name)
	}
	n, err := env.objects.lockTableIn(ctx, lock.ShareRowExclusive, t)
	if err != nil {
		return err
	}
	ix := n.Index(id)
	if ix == nil {
		return pgerror.New(pgerror.UndefinedObject, "the index does not exist")
	}
	ix.Name = name
	return env.catalog.Write(ctx, n)
}

func (env *Env) renameColumn(ctx context.Context, o object, s *parser.Rename) error {
	r := o.holder.(catalog.Relation)
	if t, ok := r.(*catalog.Type); ok {
		return env.renameAttribute(ctx, t, s)
	}
	if catalog.IsSystemColumn(s.NewName) {
		return pgerror.Newf(pgerror.DuplicateColumn, "column name %q conflicts with a system column name", s.NewName)
	}

	if v, ok := r.(*catalog.View); ok {
		n := catalog.Clone(v)
		i := slices.IndexFunc(n.Columns, func(c catalog.Column) bool { return c.Name == s.Part })
		if i < 0 {
			return missingColumn(s.Part)
		}
		if slices.ContainsFunc(n.Columns, func(c catalog.Column) bool { return c.Name == s.NewName }) {
			return existingColumn(r, s.NewName)
		}
		n.Columns[i].Name = s.NewName
		return env.catalog.Write(ctx, n)
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return pgerror.Newf(pgerror.WrongObjectType, "cannot rename columns of relation %q", r.Head().Name).
			WithDetail("This operation is not supported for sequences.")
	}
	if t.OfType != 0 {
		return wrongObject("cannot rename column of typed table")
	}
	return env.renameTableColumn(ctx, t, s)
}

func missingColumn(name string) error {
	return pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", name)
}

func existingColumn(r catalog.Relation, name string) error {
	return pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q already exists", name, r.Head().Name)
}

// renameTableColumn renames a column in a table and its descendants.
func (env *Env) renameTableColumn(ctx context.Context, t *catalog.Table, s *parser.Rename) error {
	origin := func(t *catalog.Table) catalog.Inherited {
		return cmp.Or(t.ColumnNamed(s.Part), &catalog.Column{}).Inherited
	}
	return env.renameInFamily(ctx, t, s, "column", origin, func(t *catalog.Table) error {
		return env.renameOwnColumn(ctx, t, s)
	})
}

func (env *Env) renameOwnColumn(ctx context.Context, t *catalog.Table, s *parser.Rename) error {
	n, err := env.objects.lockTable(ctx, t)
	if err != nil {
		return err
	}
	column := n.ColumnNamed(s.Part)
	if catalog.IsSystemColumn(s.Part) {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot rename system column %q", s.Part)
	}
	if column == nil || column.Hidden {
		return missingColumn(s.Part)
	}
	if other := n.ColumnNamed(s.NewName); other != nil && !other.Hidden {
		return existingColumn(n, s.NewName)
	} else if other != nil {
		(&tableChange{env: env, table: n}).renameRowID(other)
	}
	column.Name = s.NewName
	renameInParameters(n, s.Part, s.NewName)
	renameInDialect(n, column.ID, s.Part)
	if err := env.binder.describeIndexExpressions(ctx, n); err != nil {
		return err
	}
	return env.catalog.Write(ctx, n)
}

func (env *Env) renameConstraint(ctx context.Context, o object, s *parser.Rename) error {
	t, ok := o.holder.(*catalog.Table)
	if !ok {
		return wrongObject("%q is not a table", o.holder.Head().Name)
	}
	rename := func(t *catalog.Table) error { return env.renameOwnConstraint(ctx, t, s) }
	if !isInheritableCheck(t, s.Part) {
		return rename(t)
	}
	return env.renameInFamily(ctx, t, s, "constraint", func(t *catalog.Table) catalog.Inherited {
		return cmp.Or(checkNamed(t, s.Part), &catalog.Check{}).Inherited
	}, rename)
}

func (env *Env) renameOwnConstraint(ctx context.Context, t *catalog.Table, s *parser.Rename) error {
	n, err := env.objects.lockTable(ctx, t)
	if err != nil {
		return err
	}
	if !constraintNames(n)[s.Part] {
		return pgerror.Newf(pgerror.UndefinedObject, "constraint %q for table %q does not exist", s.Part, n.Name)
	}
	if constraintNames(n)[s.NewName] {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for relation %q already exists", s.NewName, n.Name)
	}
	if g := n.Triggers.ConstraintNamed(s.Part); g != nil {
		g.Constraint.Name = s.NewName
		return env.catalog.Write(ctx, n)
	}
	for i := range n.Checks {
		if n.Checks[i].Name == s.Part {
			n.Checks[i].Name = s.NewName
			return env.catalog.Write(ctx, n)
		}
	}
	for i := range n.ForeignKeys {
		if f := &n.ForeignKeys[i]; f.Name == s.Part {
			f.Name = s.NewName
			return env.renameReferencedKey(ctx, n, *f)
		}
	}
	if ix := n.IndexNamed(s.Part); ix != nil {
		if env.catalog.NameTaken(n.Schema, s.NewName) {
			return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.NewName)
		}
		ix.Name = s.NewName
	}
	return env.catalog.Write(ctx, n)
}

// renameReferencedKey renames a foreign key in the table that it references, and stores both tables.
func (env *Env) renameReferencedKey(ctx context.Context, n *catalog.Table, f catalog.ForeignKey) error {
	other := n
	if f.ReferencedTable != n.ID {
		r, err := env.catalog.TableByID(ctx, f.ReferencedTable)
		if err != nil {
			return err
		}
		if other, err = env.objects.lockTableIn(ctx, lock.ShareRowExclusive, r); err != nil {
			return err
		}
	}
	for i := range other.ReferencedBy {
		if other.ReferencedBy[i].OID == f.OID {
			other.ReferencedBy[i].Name = f.Name
		}
	}
	if other != n {
		if err := env.catalog.Write(ctx, other); err != nil {
			return err
		}
	}
	return env.catalog.Write(ctx, n)
}

func (env *Env) renameSchema(ctx context.Context, o object, s *parser.Rename) error {
	schema := o.holder.(*catalog.Schema)
	if err := env.auth.rights.Require(env.catalog.CurrentDatabase(), catalog.MayCreate); err != nil {
		return err
	}
	if s.NewName == schema.Name {
		return pgerror.Newf(pgerror.DuplicateSchema, "schema %q already exists", s.NewName)
	}
	if reservedSchema(s.NewName) {
		return pgerror.Newf(pgerror.ReservedName, "unacceptable schema name %q", s.NewName).
			WithDetail("The prefix \"pg_\" is reserved for system schemas.")
	}
	graph := env.catalog.Graph(ctx, nil)
	contents := graph.On(catalog.AddressOf(schema))
	if err := graph.Rely(); err != nil {
		return err
	}
	n := catalog.Clone(schema)
	n.PinDefaultGrants(s.NewName)
	err := env.catalog.Rename(ctx, n, s.NewName, 0)
	for _, e := range contents { // A type has the name of its schema, so that it can be printed without the catalog.
		if t, ok := graph.Holder(e.Object).(*catalog.Type); ok && err == nil {
			t = catalog.Clone(t)
			t.SchemaName = s.NewName
			err = env.catalog.Write(ctx, t)
		}
	}
	return err
}

func (env *Env) renameDatabase(ctx context.Context, o object, s *parser.Rename) error {
	if !env.tx.autoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction, "ALTER DATABASE RENAME cannot run inside a transaction block")
	}
	d := o.holder.(*catalog.Database)
	if !env.auth.rights.MayCreateDatabases() {
		return notPermitted("permission denied to rename database")
	}
	if d.Name == env.catalog.Names().Database {
		return pgerror.New(pgerror.FeatureNotSupported, "current database cannot be renamed")
	}
	if err := env.session.VacateDatabase(ctx, "database", d.Name, false); err != nil {
		return err
	}
	return env.catalog.Rename(ctx, catalog.Clone(d), s.NewName, 0)
}

func (env *Env) setRelationSchema(ctx context.Context, o object, schema *catalog.Schema) error {
	r := o.holder.(catalog.Relation)
	if !o.isWhole() {
		return wrongObject("cannot change schema of index %q", o.name.Name.Name).
			WithHint("Change the schema of the table instead.")
	}
	if q, ok := r.(*catalog.Sequence); ok && q.OwnerTable != 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot move an owned sequence into another schema").
			WithDetail("Sequence %q is linked to table %q.", q.Name, env.objects.tableName(ctx, q.OwnerTable))
	}
	return env.moveRelation(ctx, r, schema)
}

// moveRelation moves a table, view or sequence to a schema, unless it is there already.
func (env *Env) moveRelation(ctx context.Context, r catalog.Relation, schema *catalog.Schema) error {
	if r.SchemaOf() == schema.ID {
		return nil
	}
	if env.catalog.NameTaken(schema.ID, r.Head().Name) {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists in schema %q",
			r.Head().Name, schema.Name)
	}
	if err := env.move(ctx, r, r.Head().Name, schema.ID); err != nil {
		return err
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return nil
	}
	// The table's owned sequences move with it.
	owned, err := catalog.OwnedSequences(ctx, env.catalog.Newest(), t)
	if err != nil {
		return err
	}
	for _, q := range owned {
		if err := env.move(ctx, q, q.Name, schema.ID); err != nil {
			return err
		}
	}
	return nil
}
