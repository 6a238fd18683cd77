package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// addPendingConstraints creates the constraints that the last subcommand has added.
func (a *alteration) addPendingConstraints(ctx context.Context) error {
	t := a.table
	for _, p := range a.checks {
		if err := a.bindCheck(ctx, p); err != nil {
			return err
		}
		if k := &t.Checks[len(t.Checks)-1]; !k.NotValid {
			a.checksToValidate = append(a.checksToValidate, k.Name)
		}
	}
	a.checks = nil
	for _, k := range a.keys {
		if err := a.addKey(ctx, k); err != nil {
			return err
		}
	}
	a.keys = nil
	for _, k := range a.foreign {
		if unresolved, err := a.recordUnresolvedKey(ctx, k); err != nil {
			return err
		} else if unresolved {
			continue
		}
		i, err := a.makeForeignKey(ctx, k)
		if err != nil {
			return err
		}
		if f := &t.ForeignKeys[i]; !f.NotValid && !a.env.dialect.ignoresKey(f) {
			a.keysToValidate = append(a.keysToValidate, f.OID)
		}
	}
	a.foreign = nil
	return nil
}

func (a *alteration) addNewConstraint(ctx context.Context, k *parser.Constraint) error {
	if k.Name != "" && (k.Kind == parser.PrimaryKey || k.Kind == parser.Unique) && k.UsingIndex == "" &&
		a.names.relationTaken(k.Name) {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", k.Name)
	}
	if k.Name != "" && k.Kind != parser.Check && constraintNames(a.table)[k.Name] {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for relation %q already exists",
			k.Name, a.table.Name)
	}
	if k.UsingIndex != "" {
		return a.constraintUsingIndex(ctx, k)
	}
	if err := a.addConstraint(k); err != nil {
		return err
	}
	return a.addPendingConstraints(ctx)
}

// constraintUsingIndex turns a unique index into a primary key or unique constraint (ADD CONSTRAINT ... USING INDEX).
func (a *alteration) constraintUsingIndex(ctx context.Context, k *parser.Constraint) (err error) {
	t := a.table
	ix := t.IndexNamed(k.UsingIndex)
	switch {
	case ix == nil && a.names.relationTaken(k.UsingIndex):
		err = pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "index %q does not belong to table %q", k.UsingIndex,
			t.Name)
	case ix == nil:
		err = pgerror.Newf(pgerror.UndefinedObject, "index %q does not exist", k.UsingIndex)
	case ix.Constraint:
		err = pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "index %q is already associated with a constraint",
			ix.Name)
	default:
		err = canBackConstraint(t, ix)
	}
	if err != nil {
		return a.env.report.at(err, k.Position)
	}
	if k.Name != "" && k.Name != ix.Name {
		a.env.report.notice(pgerror.SuccessfulCompletion,
			"ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index %q to %q", ix.Name, k.Name)
		if a.names.relationTaken(k.Name) {
			return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", k.Name)
		}
		ix.Name = k.Name
	}
	if k.Kind == parser.PrimaryKey {
		if ix.NullsNotDistinct {
			return invalidTable("primary keys cannot use NULLS NOT DISTINCT indexes")
		}
		if t.PrimaryKeyConstraint() != nil {
			return pgerror.Newf(pgerror.InvalidTableDefinition, "multiple primary keys for table %q are not allowed",
				t.Name)
		}
		ix.Primary = true
		a.requireKeyNotNull(t.ColumnNames(ix.KeyColumnIDs()))
	}
	ix.Constraint = true
	if ix.ConstraintOID, err = a.env.catalog.NewID(ctx); err != nil {
		return err
	}
	if k.Deferrable {
		return a.makeDeferrable(ix, k.InitiallyDeferred)
	}
	if !ix.Primary {
		return nil
	}
	// The rows move into the index, which keeps its ID until the rewrite so that foreign keys follow it.
	key := *ix
	key.Encoding = catalog.PrimaryEncoding
	t.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == key.ID })
	a.clear.addIndex(t, t.Primary.ID)
	a.clear.addLargeValues(t.ID, t.Primary.ID)
	a.replacePrimaryIndex(key)
	return nil
}

// makeDeferrable makes a unique index that of a deferrable constraint, whose entries have another form.
func (a *alteration) makeDeferrable(ix *catalog.Index, initiallyDeferred bool) error {
	t := a.table
	if slices.ContainsFunc(t.ReferencedBy, func(f catalog.ForeignKey) bool { return f.ReferencedIndex == ix.ID }) {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"cannot use a deferrable unique constraint for referenced table %q", t.Name)
	}
	ix.Unique, ix.Deferrable, ix.InitiallyDeferred = false, true, initiallyDeferred
	a.clear.addIndex(t, ix.ID)
	ix.ID = t.NextIndex
	t.NextIndex++
	a.built = append(a.built, ix.ID)
	return nil
}

// requireKeyNotNull makes the named columns of a new primary key NOT NULL. It ignores unknown names.
func (a *alteration) requireKeyNotNull(names []string) {
	for _, name := range names {
		if c := a.table.ColumnNamed(name); c != nil && !c.NotNull {
			c.NotNull = true
			a.requireNotNull(c)
		}
	}
}

// canBackConstraint fails unless an index is one that a UNIQUE constraint could have created.
func canBackConstraint(t *catalog.Table, ix *catalog.Index) error {
	unfit := func(format string, args ...any) error {
		return pgerror.Newf(pgerror.WrongObjectType, format, args...).
			WithDetail("Cannot create a primary key or unique constraint using such an index.")
	}
	isComputed := func(c catalog.IndexColumn) bool { return t.Column(c.Column).Computed != "" }
	unusual := slices.IndexFunc(ix.Columns, func(c catalog.IndexColumn) bool {
		return c.Descending || c.NullsFirst || c.Class != "" || c.Collation != ""
	})
	switch {
	case ix.State != catalog.Public:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "index %q is not valid", ix.Name)
	case !ix.Unique:
		return unfit("%q is not a unique index", ix.Name)
	case slices.ContainsFunc(ix.Columns, isComputed): // A column with another collation is an expression too.
		return unfit("index %q contains expressions", ix.Name)
	case ix.Predicate != 0:
		return unfit("%q is a partial index", ix.Name)
	case unusual >= 0:
		return unfit("index %q column number %d does not have default sorting behavior", ix.Name, unusual+1)
	}
	return nil
}

// addKey adds a PRIMARY KEY, UNIQUE or EXCLUDE constraint.
func (a *alteration) addKey(ctx context.Context, k *keySpec) error {
	t := a.table
	if k.primary {
		a.requireKeyNotNull(k.columns)
	}
	ix, err := a.keyIndex(ctx, k)
	if err != nil {
		return err
	}
	if ix.Encoding != catalog.PrimaryEncoding {
		t.Indexes = append(t.Indexes, ix)
		a.built = append(a.built, ix.ID)
		return nil
	}
	ix.ID = t.Primary.ID // The rewrite renumbers all indexes.
	a.replacePrimaryIndex(ix)
	return nil
}

// replacePrimaryIndex schedules a rewrite that stores the rows of a table without a primary key in ix.
func (a *alteration) replacePrimaryIndex(ix catalog.Index) {
	t := a.table
	// The table had no primary key, so its rows were keyed by the hidden row ID. Drop that column, because the rewrite
	// stores the rows under the new key.
	for _, column := range t.Primary.Columns {
		if c := t.Column(column.Column); c != nil && c.Hidden {
			c.Dropped = true
			// If this statement has also dropped the old primary key, it has just added this row ID column. Cancel the
			// plan to fill it.
			a.set = slices.DeleteFunc(a.set, func(v columnValue) bool { return v.column == c.ID })
		}
	}
	t.Primary = ix
	a.rewrite = true
}

func (a *alteration) validateConstraint(name string) error {
	t := a.table
	for i := range t.Checks {
		if k := &t.Checks[i]; k.Name == name {
			if k.NotValid {
				k.NotValid = false
				a.checksToValidate = append(a.checksToValidate, name)
			}
			return nil
		}
	}
	for i := range t.ForeignKeys {
		if f := &t.ForeignKeys[i]; f.Name == name {
			if f.NotValid {
				f.NotValid = false
				a.keysToValidate = append(a.keysToValidate, f.OID)
			}
			return nil
		}
	}
	if constraintNames(t)[name] {
		return pgerror.Newf(pgerror.WrongObjectType,
			"constraint %q of relation %q is not a foreign key or check constraint", name, t.Name)
	}
	return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of relation %q does not exist", name, t.Name)
}

// alterConstraint implements ALTER CONSTRAINT, which changes only whether a foreign key is deferred.
func (a *alteration) alterConstraint(ctx context.Context, k *parser.Constraint) error {
	t := a.table
	change := func(keys []catalog.ForeignKey, oid catalog.ID) {
		for i := range keys {
			if keys[i].OID == oid {
				keys[i].Deferrable, keys[i].InitiallyDeferred = k.Deferrable, k.InitiallyDeferred
			}
		}
	}
	for i := range t.ForeignKeys {
		f := t.ForeignKeys[i]
		if f.Name != k.Name {
			continue
		}
		change(t.ForeignKeys, f.OID)
		if f.ReferencedTable == t.ID {
			change(t.ReferencedBy, f.OID)
			return nil
		}
		// The referenced table stores a copy of the key. Only its writers care whether the key is deferred, so the lock
		// need not block its readers.
		return a.changeOther(ctx, lock.ShareRowExclusive, f.ReferencedTable, func(o *catalog.Table) {
			change(o.ReferencedBy, f.OID)
		})
	}
	if constraintNames(t)[k.Name] {
		return pgerror.Newf(pgerror.WrongObjectType, "constraint %q of relation %q is not a foreign key constraint",
			k.Name, t.Name)
	}
	return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of relation %q does not exist", k.Name, t.Name)
}

// validateOnline implements VALIDATE CONSTRAINT. Writers have enforced the constraint since it was added, so it is
// enough to check the rows of any later snapshot.
func (env *Env) validateOnline(ctx context.Context, id catalog.ID, name string) error {
	if _, err := env.catalog.LockStatementTables(ctx, nil, []catalog.TableUse{
		{ID: id, Mode: lock.RowShare},
	}); err != nil {
		return err
	}
	t, err := env.objects.cloneTable(ctx, id)
	if err != nil {
		return err
	}
	a := &alteration{tableChange: &tableChange{env: env, table: t}, online: true}
	if err := a.validateConstraint(name); err != nil || len(a.checksToValidate)+len(a.keysToValidate) == 0 {
		return err
	}
	for _, key := range a.keysToValidate {
		if err := env.validateInPartitions(ctx, t, key); err != nil {
			return err
		}
	}
	if t.Expiry() != nil && !env.tx.canUseSeparateTxns(t) { // The statement's own transaction deletes the expired rows.
		if _, err := env.catalog.LockStatementTables(ctx, nil, []catalog.TableUse{
			{ID: id, Mode: lock.RowExclusive},
		}); err != nil {
			return err
		}
	}
	if err := env.deleteExpired(ctx, t); err != nil {
		return err
	}
	wrote := env.catalog.Wrote(id)
	for _, f := range t.ForeignKeys {
		if f.Name == name {
			wrote = wrote || env.catalog.Wrote(f.ReferencedTable)
		}
	}
	switch {
	case !wrote:
		// A separate transaction reads the current rows, and later writes to them cannot make the statement's commit
		// fail.
		o := txn.Options{Name: "validate constraint", ReadOnly: true}
		err = env.tx.db.Run(ctx, o, func(ctx context.Context, x *txn.Txn) error {
			if err := x.RemoveUncertainty(ctx); err != nil {
				return err
			}
			separate := *env
			separate.tx.kv, a.env = x, &separate
			return a.validate(ctx, false)
		})
	case env.tx.kv.Options().Isolation == kvpb.ReadCommitted:
		err = a.validate(ctx, false)
	default:
		// The check must see both the transaction's own writes and the current rows, which requires blocking writers.
		if err = env.catalog.LockForSchemaChange(ctx, lock.Share, t); err == nil {
			err = a.validate(ctx, false)
		}
	}
	if err != nil {
		return err
	}
	return env.catalog.Amend(ctx, id, func(n *catalog.Table) error {
		return (&alteration{tableChange: &tableChange{table: n}}).validateConstraint(name)
	})
}

func (a *alteration) dropConstraint(ctx context.Context, c *parser.AlterCommand) error {
	t, env := a.table, a.env
	if i := slices.IndexFunc(
		t.UnresolvedKeys, func(k catalog.UnresolvedForeignKey) bool { return k.Name == c.Name },
	); i >= 0 {
		t.UnresolvedKeys = slices.Delete(t.UnresolvedKeys, i, i+1)
		return nil
	}
	if oid := t.ConstraintNamed(c.Name); oid != 0 {
		return a.dropPart(ctx, c.Cascade, catalog.ConstraintAddress(oid))
	}
	if c.IfExists {
		env.report.notice(pgerror.SuccessfulCompletion, "constraint %q of relation %q does not exist, skipping",
			c.Name, t.Name)
		return nil
	}
	return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of relation %q does not exist", c.Name, t.Name)
}

// changeOther locks a parent, or the table at the other end of a foreign key, and changes it. That table is stored at
// the end of the statement.
func (c *tableChange) changeOther(
	ctx context.Context, mode lock.Mode, id catalog.ID, change func(*catalog.Table),
) error {
	if c.referenced[id] == nil {
		t, err := c.env.catalog.TableByID(ctx, id)
		if err != nil {
			return err
		}
		n, err := c.env.objects.lockTableIn(ctx, mode, t)
		if err != nil {
			return err
		}
		if c.referenced == nil {
			c.referenced = map[catalog.ID]*catalog.Table{}
		}
		c.referenced[id] = n
	}
	change(c.referenced[id])
	return nil
}

// replacePrimaryKeyWithRowID adds a hidden row ID column and schedules a rewrite that makes it the primary key.
func (a *alteration) replacePrimaryKeyWithRowID() {
	t := a.table
	old := t.Primary.ID
	next := t.NextIndex
	a.addRowID()
	t.NextIndex = next
	t.Primary.ID = old // the rewrite renumbers all indexes
	a.rewrite = true
	a.set = append(a.set, columnValue{t.Primary.Columns[0].Column, nil, false})
}
