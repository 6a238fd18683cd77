package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) rename(ctx context.Context, s *parser.Rename) error {
	switch s.Kind {
	case parser.ObjectTable, parser.ObjectView, parser.ObjectSequence, parser.ObjectIndex,
		parser.ObjectMaterializedView:
		return env.renameRelation(ctx, s)
	case parser.ObjectColumn:
		return env.renameColumn(ctx, s)
	case parser.ObjectConstraint:
		return env.renameConstraint(ctx, s)
	case parser.ObjectType, parser.ObjectDomain:
		t, err := env.typeToChange(ctx, s.Table)
		if err != nil {
			return err
		}
		return env.moveType(ctx, t, s.NewName, nil)
	case parser.ObjectFunction, parser.ObjectProcedure, parser.ObjectRoutine, parser.ObjectAggregate,
		parser.ObjectOperator, parser.ObjectCollation, parser.ObjectConfiguration, parser.ObjectDictionary:
		return env.moveFunction(ctx, routineName{s.Kind, s.Table, s.Parameters}, s.NewName, "")
	case parser.ObjectStatistics:
		return env.moveStatistics(ctx, s.Table, s.NewName, "")
	case parser.ObjectAttribute:
		return env.renameAttribute(ctx, s)
	case parser.ObjectDomainConstraint:
		return env.renameDomainCheck(ctx, s)
	case parser.ObjectSchema:
		return env.renameSchema(ctx, s)
	case parser.ObjectDatabase:
		return env.renameDatabase(ctx, s)
	case parser.ObjectRole:
		return env.renameRole(ctx, s)
	}
	return pgerror.Unsupported("ALTER " + kindName(s.Kind) + " RENAME")
}

func (env *Env) renameRelation(ctx context.Context, s *parser.Rename) error {
	r, err := env.catalog.Relation(ctx, nameOf(s.Table))
	if err != nil {
		return err
	}
	if r == nil {
		t, ix, err := env.catalog.Index(ctx, nameOf(s.Table))
		if err != nil {
			return err
		}
		if t != nil {
			return env.renameIndex(ctx, t, ix.ID, s.NewName)
		}
	}
	if r, err = env.findRelation(ctx, s.Table, s.IfExists); err != nil || r == nil {
		return err
	}
	got := kindOf(r)
	if s.Kind != got && s.Kind != parser.ObjectTable && s.Kind != parser.ObjectIndex {
		article := map[parser.ObjectKind]string{parser.ObjectView: "a view", parser.ObjectSequence: "a sequence",
			parser.ObjectMaterializedView: "a materialized view"}
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not %s", r.Head().Name, article[s.Kind])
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
	if !env.auth.rights.Owns(t) {
		return notPermitted("must be owner of index %s", t.Index(id).Name)
	}
	if err := env.auth.requireCreateInSchemaOf(ctx, t); err != nil {
		return err
	}
	if env.catalog.NameTaken(t.Schema, name) {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", name)
	}
	n, err := env.objects.lockTableIn(ctx, catalog.ShareRowExclusive, t)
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

func (env *Env) renameColumn(ctx context.Context, s *parser.Rename) error {
	r, err := env.findRelation(ctx, s.Table, s.IfExists)
	if err != nil || r == nil {
		return err
	}
	if catalog.IsSystemColumn(s.NewName) {
		return pgerror.Newf(pgerror.DuplicateColumn, "column name %q conflicts with a system column name", s.NewName)
	}

	if v, ok := r.(*catalog.View); ok {
		n := catalog.Clone(v)
		i := slices.IndexFunc(n.Columns, func(c catalog.Column) bool { return c.Name == s.Name })
		if i < 0 {
			return missingColumn(s.Name)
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
		return cmp.Or(t.ColumnNamed(s.Name), &catalog.Column{}).Inherited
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
	column := n.ColumnNamed(s.Name)
	if catalog.IsSystemColumn(s.Name) {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot rename system column %q", s.Name)
	}
	if column == nil || column.Hidden {
		return missingColumn(s.Name)
	}
	if other := n.ColumnNamed(s.NewName); other != nil && !other.Hidden {
		return existingColumn(n, s.NewName)
	} else if other != nil {
		(&tableChange{env: env, table: n}).renameRowID(other)
	}
	column.Name = s.NewName
	renameTTLColumn(n, s.Name, s.NewName)
	for i := range n.Checks {
		if k := &n.Checks[i]; slices.Contains(k.Columns, column.ID) {
			k.SourceExpr = ""
		}
	}
	if err := env.binder.describeIndexExpressions(ctx, n); err != nil {
		return err
	}
	return env.catalog.Write(ctx, n)
}

func (env *Env) renameConstraint(ctx context.Context, s *parser.Rename) error {
	t, err := env.findTable(ctx, s.Table, s.IfExists)
	if err != nil || t == nil {
		return err
	}
	rename := func(t *catalog.Table) error { return env.renameOwnConstraint(ctx, t, s) }
	if !isInheritableCheck(t, s.Name) {
		return rename(t)
	}
	return env.renameInFamily(ctx, t, s, "constraint", func(t *catalog.Table) catalog.Inherited {
		return cmp.Or(checkNamed(t, s.Name), &catalog.Check{}).Inherited
	}, rename)
}

func (env *Env) renameOwnConstraint(ctx context.Context, t *catalog.Table, s *parser.Rename) error {
	n, err := env.objects.lockTable(ctx, t)
	if err != nil {
		return err
	}
	if !constraintNames(n)[s.Name] {
		return pgerror.Newf(pgerror.UndefinedObject, "constraint %q for table %q does not exist", s.Name, n.Name)
	}
	if constraintNames(n)[s.NewName] {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for relation %q already exists", s.NewName, n.Name)
	}
	if g := n.Triggers.ConstraintNamed(s.Name); g != nil {
		g.Constraint.Name = s.NewName
		return env.catalog.Write(ctx, n)
	}
	for i := range n.Checks {
		if n.Checks[i].Name == s.Name {
			n.Checks[i].Name = s.NewName
			return env.catalog.Write(ctx, n)
		}
	}
	for i := range n.ForeignKeys {
		if f := &n.ForeignKeys[i]; f.Name == s.Name {
			f.Name = s.NewName
			return env.renameReferencedKey(ctx, n, *f)
		}
	}
	if ix := n.IndexNamed(s.Name); ix != nil {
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
		if other, err = env.objects.lockTableIn(ctx, catalog.ShareRowExclusive, r); err != nil {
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

func (env *Env) renameSchema(ctx context.Context, s *parser.Rename) error {
	schema, err := env.catalog.SchemaNamed(ctx, s.Table.Name)
	if err != nil {
		return err
	}
	if schema == nil {
		return catalog.UndefinedSchema(s.Table.Name)
	}
	if err := env.auth.requireOwner(schema); err != nil {
		return err
	}
	if err := env.auth.rights.Require(env.catalog.CurrentDatabase(), catalog.MayCreate); err != nil {
		return err
	}
	if schema.Virtual || reservedSchema(s.NewName) {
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
	err = env.catalog.Rename(ctx, n, s.NewName, 0)
	for _, e := range contents { // A type has the name of its schema, so that it can be printed without the catalog.
		if t, ok := graph.Holder(e.Object).(*catalog.Type); ok && err == nil {
			t = catalog.Clone(t)
			t.SchemaName = s.NewName
			err = env.catalog.Write(ctx, t)
		}
	}
	return err
}

func (env *Env) renameDatabase(ctx context.Context, s *parser.Rename) error {
	if !env.tx.autoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction, "ALTER DATABASE RENAME cannot run inside a transaction block")
	}
	d, err := env.catalog.DatabaseNamed(ctx, s.Table.Name)
	if err != nil {
		return err
	}
	if d == nil {
		return pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", s.Table.Name)
	}
	if err := env.auth.requireOwner(d); err != nil {
		return err
	}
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

func (env *Env) setSchema(ctx context.Context, s *parser.SetSchema) error {
	switch s.Kind {
	case parser.ObjectTable, parser.ObjectView, parser.ObjectSequence, parser.ObjectMaterializedView:
	case parser.ObjectStatistics:
		return env.moveStatistics(ctx, s.Table, "", s.Schema)
	case parser.ObjectExtension:
		return env.moveExtension(ctx, s)
	case parser.ObjectType, parser.ObjectDomain:
		return env.setTypeSchema(ctx, s)
	case parser.ObjectFunction, parser.ObjectProcedure, parser.ObjectRoutine, parser.ObjectAggregate,
		parser.ObjectOperator, parser.ObjectCollation, parser.ObjectConfiguration, parser.ObjectDictionary:
		return env.moveFunction(ctx, routineName{s.Kind, s.Table, s.Parameters}, "", s.Schema)
	default:
		return pgerror.Unsupported("ALTER " + kindName(s.Kind) + " SET SCHEMA")
	}
	r, err := env.findRelation(ctx, s.Table, s.IfExists)
	if err != nil || r == nil {
		return err
	}
	if s.Kind != parser.ObjectTable && s.Kind != kindOf(r) {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a %s", r.Head().Name, strings.ToLower(kindName(s.Kind)))
	}
	schema, err := env.catalog.SchemaNamed(ctx, s.Schema)
	if err != nil {
		return err
	}
	if schema == nil {
		return catalog.UndefinedSchema(s.Schema)
	}
	if err := env.auth.requireCreate(schema); err != nil {
		return err
	}
	if temporary, err := env.objects.isTemporary(ctx, r); err != nil {
		return err
	} else if temporary || schema.IsTemporary() {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot move objects into or out of temporary schemas")
	}
	if r.SchemaOf() == schema.ID {
		return nil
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
