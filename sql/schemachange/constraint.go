package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// addConstraint queues a table constraint. finish or addPendingConstraints creates it.
func (c *tableChange) addConstraint(k *parser.Constraint) error {
	if err := c.refuseLocalConstraint(k); err != nil {
		return err
	}
	env := c.env
	switch k.Kind {
	case parser.PrimaryKey, parser.Unique:
		if k.UsingIndex != "" {
			return env.report.at(
				pgerror.New(pgerror.FeatureNotSupported, "cannot use an existing index in CREATE TABLE"), k.Position)
		}
		primary := k.Kind == parser.PrimaryKey
		if primary &&
			(c.table.PrimaryKeyConstraint() != nil ||
				slices.ContainsFunc(c.keys, func(o *keySpec) bool { return o.primary })) {
			err := pgerror.Newf(pgerror.InvalidTableDefinition, "multiple primary keys for table %q are not allowed",
				c.table.Name)
			if c.table.PrimaryKeyConstraint() != nil {
				return err // As in PostgreSQL, this error has no position.
			}
			return env.report.at(err, k.Position)
		}
		parameters, err := setIndexParameters(nil, k.IndexOptions, catalog.BTree)
		if err != nil {
			return err
		}
		if err = checkTablespace(k.IndexTablespace); err != nil {
			return err
		}
		c.keys = append(c.keys, &keySpec{
			position: k.Position, name: k.Name, columns: k.Columns, including: k.Including, primary: primary,
			nullsNotDistinct: k.NullsNotDistinct, deferrable: k.Deferrable, initiallyDeferred: k.InitiallyDeferred,
			parameters: parameters,
		})
	case parser.NotNull: // The parser has turned that of ALTER TABLE into SET NOT NULL.
		column := c.table.ColumnNamed(k.Columns[0])
		if column == nil || column.Hidden {
			return catalog.UndefinedColumn(c.table, k.Columns[0])
		}
		column.NotNull, column.NotNullName = true, k.Name
	case parser.Check:
		c.checks = append(c.checks, pendingCheck{constraint: k})
		return refuseCheckClauses(env, k)
	case parser.ForeignKey:
		c.foreign = append(c.foreign, k)
	case parser.Exclusion:
		c.keys = append(c.keys, &keySpec{
			position: k.Position, name: k.Name, exclusion: k.Index, deferrable: k.Deferrable,
			initiallyDeferred: k.InitiallyDeferred,
		})
		return checkTablespace(k.Index.Tablespace)
	default:
		return env.report.at(pgerror.Unsupported("this table constraint"), k.Position)
	}
	return nil
}

func refuseCheckClauses(env *Env, k *parser.Constraint) error {
	if k.Deferrable || k.InitiallyDeferred {
		return env.report.at(pgerror.New(pgerror.FeatureNotSupported, "CHECK constraints cannot be marked DEFERRABLE"),
			k.Position)
	}
	return nil
}

// bindCheck binds a check constraint and adds it to the table.
func (c *tableChange) bindCheck(ctx context.Context, p pendingCheck) error {
	t, env := c.table, c.env
	check := catalog.Check{}
	var b bound
	var err error
	if p.copied != nil {
		check.Name, check.Comment, check.SourceExpr = p.copied.Name, p.copied.Comment, p.copied.SourceExpr
		check.NoInherit = p.copied.NoInherit
		if p.inherited {
			check.Inherited, check.NotValid = p.copied.Inherited, p.copied.NotValid && !c.isNew
		}
		b, err = env.binder.bindStored(ctx, t, p.copied.Expr, types.Boolean, "check constraints")
	} else {
		check.Name, check.SourceExpr = p.constraint.Name, p.constraint.Written
		check.NotValid, check.NoInherit = p.constraint.NotValid && !c.isNew, p.constraint.NoInherit
		b, err = env.binder.storeExpression(ctx, t, p.constraint.Expression, types.Boolean, "check constraints")
	}
	if err != nil {
		return err
	}
	check.Expr, check.Columns = b.text, inOrderOfUse(b)
	if merged, err := c.mergeCheck(&check); merged || err != nil {
		return err
	}
	if check.Name == "" {
		column := ""
		if len(b.columns) == 1 {
			column = t.Column(b.columns[0]).Name
		}
		if check.Name, err = c.names.constraint(ctx, t.Name, column, "check"); err != nil {
			return err
		}
	} else if err := c.reserveConstraintName(check.Name); err != nil {
		return err
	}
	if check.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	t.Checks = append(t.Checks, check)
	return nil
}

// inOrderOfUse returns an expression's columns in the order of their first mention, as pg_constraint lists them.
func inOrderOfUse(b bound) (columns []catalog.ColumnID) {
	add := func(id catalog.ColumnID) {
		if !slices.Contains(columns, id) {
			columns = append(columns, id)
		}
	}
	plan.Walk(b.scalar, func(s plan.Scalar) {
		if v, ok := s.(*plan.Variable); ok && slices.Contains(b.columns, catalog.ColumnID(v.ID)) {
			add(catalog.ColumnID(v.ID))
		}
	})
	for _, id := range b.columns {
		add(id)
	}
	return columns
}

// reserveConstraintName reserves the name that the user has given to a check or foreign key constraint. It fails if the
// table already has a constraint of that name.
func (c *tableChange) reserveConstraintName(name string) error {
	if constraintNames(c.table)[name] {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for relation %q already exists", name, c.table.Name)
	}
	c.names.constraints[name] = true
	return nil
}

var actions = map[parser.ReferentialAction]catalog.Action{
	parser.NoAction: catalog.NoAction, parser.Restrict: catalog.Restrict, parser.Cascade: catalog.Cascade,
	parser.SetNull: catalog.SetNull, parser.SetDefault: catalog.SetDefault,
}

// makeForeignKey adds a foreign key to the table and to the referenced table, which it locks. It returns the key's
// index in ForeignKeys.
func (c *tableChange) makeForeignKey(ctx context.Context, k *parser.Constraint) (int, error) {
	t, env := c.table, c.env
	if k.Match == parser.MatchPartial {
		err := pgerror.New(pgerror.FeatureNotSupported, "MATCH PARTIAL not yet implemented")
		return 0, env.report.at(err, k.Position)
	}
	referenced, err := c.referencedTable(ctx, k)
	if err != nil {
		return 0, err
	}
	if err := env.checkKeyPersistence(ctx, t, referenced); err != nil {
		return 0, err
	}
	f := catalog.ForeignKey{
		Name: k.Name, Table: t.ID, ReferencedTable: referenced.ID, OnDelete: actions[k.OnDelete],
		OnUpdate: actions[k.OnUpdate], MatchFull: k.Match == parser.MatchFull, Deferrable: k.Deferrable,
		InitiallyDeferred: k.InitiallyDeferred, NotValid: k.NotValid && !c.isNew,
		ChecksOptional: t.TakeOptionalKey(k.Name) || k.ObeysForeignKeyChecks,
	}
	for i, name := range k.Columns {
		column := t.ColumnNamed(name)
		if column == nil || column.Hidden {
			return 0, env.report.at(
				pgerror.Newf(pgerror.UndefinedColumn,
					"column %q referenced in foreign key constraint does not exist", name),
				k.Position,
			)
		}
		if slices.Contains(k.Columns[:i], name) {
			return 0, env.report.at(
				pgerror.Newf(pgerror.InvalidForeignKey,
					"foreign key referencing-columns list must not contain duplicates"),
				k.Position,
			)
		}
		f.Columns = append(f.Columns, column.ID)
	}
	if f.DeleteSets, err = deleteSets(t, k); err != nil {
		return 0, err
	}
	if err := matchReferenced(&f, referenced, k.ReferencedColumns); err != nil {
		return 0, err
	}
	if referenced != t || !c.isNew {
		if err := env.auth.rights.RequireColumns(referenced, catalog.MayReference, f.ReferencedColumns); err != nil {
			return 0, err
		}
	}
	if f.Name == "" {
		if f.Name, err = c.names.constraint(ctx, t.Name, columnPart(k.Columns), "fkey"); err != nil {
			return 0, err
		}
	} else if err := c.reserveConstraintName(f.Name); err != nil {
		return 0, err
	}
	for i := range f.Columns {
		if err := comparableColumns(
			f.Name, t.Column(f.Columns[i]), referenced.Column(f.ReferencedColumns[i]),
		); err != nil {
			return 0, err
		}
		if column := t.Column(f.Columns[i]); column.Generated != "" &&
			(f.OnUpdate > catalog.Restrict || f.OnDelete > catalog.Cascade) {
			return 0, pgerror.New(pgerror.Syntax,
				"invalid ON DELETE or ON UPDATE action for foreign key constraint containing generated column")
		}
	}
	if f.OID, err = env.catalog.NewID(ctx); err != nil {
		return 0, err
	}
	t.ForeignKeys = append(t.ForeignKeys, f)
	referenced.ReferencedBy = append(referenced.ReferencedBy, f)
	return len(t.ForeignKeys) - 1, referenced.CheckExpiry()
}

// deleteSets resolves the column list of ON DELETE SET NULL or SET DEFAULT.
func deleteSets(t *catalog.Table, k *parser.Constraint) (ids []catalog.ColumnID, _ error) {
	for _, name := range k.OnDeleteColumns {
		switch column := t.ColumnNamed(name); {
		case column == nil || column.Hidden:
			return nil, pgerror.Newf(pgerror.UndefinedColumn,
				"column %q referenced in foreign key constraint does not exist", name)
		case !slices.Contains(k.Columns, name):
			return nil, pgerror.Newf(pgerror.InvalidColumnReference,
				"column %q referenced in ON DELETE SET action must be part of foreign key", name)
		case !slices.Contains(ids, column.ID):
			ids = append(ids, column.ID)
		}
	}
	return ids, nil
}

// isOwnRelation reports whether r, the result of looking up the table's name, is the table. A new one is not found.
func (c *tableChange) isOwnRelation(r catalog.Relation) bool {
	if r == nil {
		return c.isNew
	}
	return r.Head().ID == c.table.ID
}

// referencedTable returns the modifiable copy of the table that a foreign key references. That is either the table
// being changed or another one, which it locks.
func (c *tableChange) referencedTable(ctx context.Context, k *parser.Constraint) (*catalog.Table, error) {
	env, name := c.env, *k.References
	if name.Name == c.table.Name && (name.Schema == "" || name.Schema == c.schema.Name) {
		r, err := env.catalog.Relation(ctx, nameOf(name))
		if err == nil && c.isOwnRelation(r) {
			return c.table, nil
		}
	}
	r, err := env.catalog.Relation(ctx, nameOf(name))
	if err != nil {
		return nil, env.report.at(err, name.Position)
	}
	if r == nil {
		// As in PostgreSQL, this error has no position.
		return nil, catalog.UndefinedTable(nameOf(name))
	}
	t, ok := r.(*catalog.Table)
	if !ok || kindOf(t) != parser.ObjectTable {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "referenced relation %q is not a table", r.Head().Name)
	}
	if t.IsVirtual() {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog", t.Name)
	}
	if own := c.referenced[t.ID]; own != nil {
		return own, nil
	}
	if err := env.auth.rights.RequireColumns(t, catalog.MayReference, nil); err != nil {
		return nil, err
	}
	n, err := env.objects.lockTableIn(ctx, lock.ShareRowExclusive, t)
	if err != nil {
		return nil, err
	}
	if c.referenced == nil {
		c.referenced = map[catalog.ID]*catalog.Table{}
	}
	c.referenced[t.ID] = n
	return n, nil
}

// matchReferenced finds the unique index whose key consists of the referenced columns, in any order, and records it in
// f. If names is empty, it uses the primary key.
func matchReferenced(f *catalog.ForeignKey, t *catalog.Table, names []string) error {
	disagree := pgerror.New(pgerror.InvalidForeignKey,
		"number of referencing and referenced columns for foreign key disagree")
	if len(names) == 0 {
		if key := t.PrimaryKeyConstraint(); key != nil && key.Deferrable {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot use a deferrable primary key for referenced table %q", t.Name)
		}
		if !t.HasPrimaryKey() || t.Primary.Incomplete {
			return pgerror.Newf(pgerror.UndefinedObject, "there is no primary key for referenced table %q", t.Name)
		}
		if len(t.Primary.Columns) != len(f.Columns) {
			return disagree
		}
		for _, column := range t.Primary.Columns {
			f.ReferencedColumns = append(f.ReferencedColumns, column.Column)
		}
		f.ReferencedIndex = t.Primary.ID
		return nil
	}
	var wanted []catalog.ColumnID
	for i, name := range names {
		column := t.ColumnNamed(name)
		if column == nil || column.Hidden {
			return pgerror.Newf(pgerror.UndefinedColumn,
				"column %q referenced in foreign key constraint does not exist", name)
		}
		if slices.Contains(names[:i], name) {
			return pgerror.New(pgerror.InvalidForeignKey,
				"foreign key referenced-columns list must not contain duplicates")
		}
		wanted = append(wanted, column.ID)
	}
	if len(wanted) != len(f.Columns) {
		return disagree
	}
	ix := uniqueIndexOver(t, wanted)
	if ix == nil {
		if slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool {
			return ix.Deferrable && ix.DeclaredUnique() && len(ix.Columns) == len(wanted) &&
				!slices.ContainsFunc(wanted, func(id catalog.ColumnID) bool { return !ix.IsKeyColumn(id) })
		}) {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot use a deferrable unique constraint for referenced table %q", t.Name)
		}
		return pgerror.Newf(pgerror.InvalidForeignKey,
			"there is no unique constraint matching given keys for referenced table %q", t.Name)
	}
	f.ReferencedColumns, f.ReferencedIndex = wanted, ix.ID
	return nil
}

// uniqueIndexOver returns a unique index with exactly these key columns, in any order, or nil. It prefers the primary
// key.
func uniqueIndexOver(t *catalog.Table, columns []catalog.ColumnID) *catalog.Index {
	fits := func(ix *catalog.Index) bool {
		return ix.Unique && !ix.Incomplete && ix.Predicate == 0 && ix.State == catalog.Public &&
			len(ix.Columns) == len(columns) &&
			!slices.ContainsFunc(columns, func(id catalog.ColumnID) bool { return !ix.IsKeyColumn(id) })
	}
	if t.HasPrimaryKey() && fits(&t.Primary) {
		return &t.Primary
	}
	for i := range t.Indexes {
		if fits(&t.Indexes[i]) {
			return &t.Indexes[i]
		}
	}
	return nil
}

// comparableColumns checks that a foreign key's columns can be compared.
func comparableColumns(constraint string, from, to *catalog.Column) error {
	if exec.CanReference(from.Type, to.Type) {
		return nil
	}
	return pgerror.Newf(pgerror.DatatypeMismatch, "foreign key constraint %q cannot be implemented", constraint).
		WithDetail("Key columns %q and %q are of incompatible types: %s and %s.", from.Name, to.Name,
			from.Type.String(), to.Type.String())
}
