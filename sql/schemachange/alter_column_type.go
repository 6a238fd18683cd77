package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// alterType implements ALTER COLUMN TYPE. It schedules a table rewrite unless the stored values remain valid.
func (a *alteration) alterType(ctx context.Context, c *parser.AlterCommand) error {
	env := a.env
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	to, err := env.collatedType(ctx, c.Type, c.Collation, column.Name)
	if err != nil {
		return err
	}
	if err := a.refuseAlterType(ctx, column, to); err != nil {
		return err
	}
	if column.Generated != "" && c.Using != nil {
		return pgerror.New(pgerror.InvalidColumnDefinition,
			"cannot specify USING when altering type of generated column").
			WithDetail("Column %q is a generated column.", column.Name)
	}
	from := column.Type
	var value plan.Scalar
	using := c.Using
	if defined, err := env.hasAssignmentCast(ctx, from, to); err != nil {
		return err
	} else if defined && using == nil {
		using = &parser.ColumnReference{Position: parser.NoPosition, Names: []string{column.Name}}
	}
	if using != nil {
		b, err := env.binder.bindExpression(ctx, a.old, using, to, "transform expressions")
		if err != nil {
			if pgerror.Code(err) == pgerror.DatatypeMismatch {
				return pgerror.Newf(pgerror.DatatypeMismatch,
					"result of USING clause for column %q cannot be cast automatically to type %s", column.Name,
					to.String()).
					WithHint("You might need to add an explicit cast.")
			}
			return err
		}
		value = b.scalar
	} else if from.OID != to.OID || from.Typmod != to.Typmod || !from.CollatesLike(to) {
		cast, ok := types.FindCast(from, to, types.AssignmentCast)
		if !ok {
			return pgerror.Newf(pgerror.DatatypeMismatch, "column %q cannot be cast automatically to type %s",
				column.Name, to.String()).
				WithHint("You might need to specify \"USING %s::%s\".", quote(column.Name), to.String())
		}
		if !sameStored(from, to) {
			value = &plan.Cast{Input: &plan.Variable{ID: plan.ColumnID(column.ID), T: from}, Cast: cast}
		}
	}
	if to.HasDomain() && (using != nil || catalog.StoredTypeOf(to) != catalog.StoredTypeOf(from)) {
		if value == nil {
			value = &plan.Variable{ID: plan.ColumnID(column.ID), T: from}
		}
		if value, err = bind.DomainOf(env.binder.storedContext(ctx), value, to); err != nil {
			return err
		}
	}
	column.Dialect = nil
	return a.retype(ctx, column, to, value, c.Type)
}

// retype changes a column's type to the type to, and rebinds the default, checks and index expressions that use the
// column. The parameter name is that type as the statement wrote it. If value is not nil, it is the expression with
// which a table rewrite computes the column's new values.
func (a *alteration) retype(
	ctx context.Context, column *catalog.Column, to *types.T, value plan.Scalar, name *parser.TypeName,
) error {
	t, env := a.table, a.env
	if value != nil {
		a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForType
		a.set = append(a.set, columnValue{column.ID, value, false})
	}
	column.Type, column.StoredType = to, catalog.StoredTypeOf(to)
	column.Storage, column.Compression = 0, 0
	if err := a.retypeDefault(ctx, column, name); err != nil {
		return err
	}
	for i := range t.Checks {
		k := &t.Checks[i]
		if !slices.Contains(k.Columns, column.ID) {
			continue
		}
		b, err := env.binder.bindStored(ctx, t, k.Expr, types.Boolean, "check constraints")
		if err != nil {
			return err
		}
		k.Expr = b.text
		if value != nil && !k.NotValid {
			a.checksToValidate = append(a.checksToValidate, k.Name)
		}
	}
	for _, k := range t.ComputedColumns() {
		if !slices.Contains(k.Uses, column.ID) {
			continue
		}
		b, err := env.binder.bindStored(ctx, t, k.Computed, nil, "index expressions")
		if err != nil {
			return err
		}
		part := "expression"
		if slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return ix.Predicate == k.ID }) {
			part = "predicate"
		}
		if err := requireImmutable(b, part); err != nil {
			return err
		}
		if err := a.retypeIndexes(ctx, k.ID, b.scalar.Type()); err != nil {
			return err
		}
		// If the expression's type has changed, so has the encoding of the index entries.
		a.rewrite = a.rewrite || !k.Type.Equal(b.scalar.Type())
		k.Type = b.scalar.Type()
		for i := range t.Indexes {
			ix := &t.Indexes[i]
			if !ix.Recorded && !plan.IsReproducible(b.scalar) && slices.Contains(t.ComputedColumnsOf(ix), k.ID) {
				ix.Recorded, a.rewrite = true, true
			}
		}
		env.binder.describeComputed(t, k, b)
	}
	a.noteRetypedKeys(column.ID, value != nil)
	return nil
}

// sameStored reports whether every value of type from is also a value of type to, with the same encoding.
func sameStored(from, to *types.T) bool {
	text := func(t *types.T) bool {
		return t.OID == types.Text.OID || t.OID == types.Varchar.OID
	}
	switch {
	case !from.CollatesLike(to):
		return false
	case text(from) && text(to):
		return to.Typmod < 0 || from.Typmod >= 0 && from.Typmod <= to.Typmod
	case from.OID == to.OID && from.OID == types.Numeric.OID:
		if to.Typmod < 0 {
			return true
		}
		if from.Typmod < 0 {
			return false
		}
		scale := func(m int32) int32 { return (m - 4) & 0x7ff }
		precision := func(m int32) int32 { return (m - 4) >> 16 }
		return scale(from.Typmod) == scale(to.Typmod) && precision(from.Typmod) <= precision(to.Typmod)
	case from.OID == to.OID:
		return to.Typmod < 0 && from.OID != types.BPChar.OID
	}
	return false
}

func (a *alteration) refuseAlterType(ctx context.Context, column *catalog.Column, to *types.T) error {
	t, env := a.table, a.env
	if old := a.old.Column(column.ID); old != nil &&
		catalog.StoredTypeOf(old.Type) != catalog.StoredTypeOf(column.Type) {
		// The rewrite converts the values that the table had before the statement.
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter type of column %q twice", column.Name)
	}
	for i := range t.Columns {
		g := &t.Columns[i]
		if g.Dropped || g.Generated == "" {
			continue
		}
		b, err := env.binder.bindStored(ctx, t, g.Generated, g.Type, "column generation expressions")
		if err != nil {
			return err
		}
		if slices.Contains(b.columns, column.ID) {
			return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used by a generated column").
				WithDetail("Column %q is used by generated column %q.", column.Name, g.Name)
		}
	}
	views, err := env.binder.viewsUsing(ctx, t, column.ID)
	if err != nil {
		return err
	}
	if len(views) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used by a view or rule").
			WithDetail("rule _RETURN on %s depends on column %q", env.objects.describe(ctx, views[0]), column.Name)
	}
	if routines, err := env.binder.routinesUsing(ctx, t, column.Name); err != nil {
		return err
	} else if len(routines) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported,
			"cannot alter type of a column used by a function or procedure").
			WithDetail("%s depends on column %q", env.objects.describe(ctx, routines[0]), column.Name)
	}
	if rules, err := env.rulesUsing(ctx, t, column.Name); err != nil {
		return err
	} else if len(rules) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used by a view or rule").
			WithDetail("%s depends on column %q", rules[0].description, column.Name)
	}
	if policies, err := env.binder.policiesUsing(ctx, t, column.Name); err != nil {
		return err
	} else if len(policies) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used in a policy definition").
			WithDetail("%s depends on column %q", env.objects.describePolicy(ctx, policies[0]), column.Name)
	}
	if publications, err := env.usingMemberships(ctx, t, column.ID); err != nil {
		return err
	} else if len(publications) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported,
			"cannot alter type of a column used by a publication WHERE clause").
			WithDetail("%s depends on column %q", env.describeMembership(ctx, t, publications[0]), column.Name)
	}
	if triggers, err := env.binder.triggersUsing(ctx, t, column); err != nil {
		return err
	} else if len(triggers) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used in a trigger definition").
			WithDetail("%s depends on column %q", env.objects.describeTrigger(ctx, t, triggers[0].Name), column.Name)
	}
	return a.retypeIndexes(ctx, column.ID, to)
}

// retypeDefault casts a column's default or generation expression to its new type.
func (a *alteration) retypeDefault(ctx context.Context, column *catalog.Column, name *parser.TypeName) error {
	if column.Generated != "" {
		b, err := a.env.binder.bindStored(ctx, a.table, column.Generated, column.Type, "column generation expressions")
		if err != nil {
			return pgerror.Newf(pgerror.DatatypeMismatch,
				"generation expression for column %q cannot be cast automatically to type %s", column.Name,
				column.Type.String())
		}
		if plan.Volatility(b.scalar) != 'i' {
			return pgerror.New(pgerror.InvalidObjectDefinition, "generation expression is not immutable")
		}
		column.Generated = b.text
	}
	if column.Default == "" {
		return nil
	}
	if column.Identity != catalog.NoIdentity || column.OwnedSequence != 0 {
		if column.Type.Family != types.IntFamily && column.Identity != catalog.NoIdentity {
			return pgerror.New(pgerror.InvalidParameterValue,
				"identity column type must be smallint, integer, or bigint")
		}
		if column.Identity == catalog.NoIdentity {
			return nil
		}
		r, err := a.env.catalog.RelationByID(ctx, column.OwnedSequence)
		if err != nil {
			return err
		}
		if q, ok := r.(*catalog.Sequence); ok {
			n := catalog.Clone(q)
			if err := a.env.changeSequence(
				ctx, n, []parser.SequenceOption{{Kind: parser.SequenceType, Type: name}}, false,
			); err != nil {
				return err
			}
			return a.env.catalog.Write(ctx, n)
		}
		return nil
	}
	b, err := a.env.binder.bindStored(ctx, a.table, column.Default, column.Type, "DEFAULT expressions")
	if err != nil {
		return pgerror.Newf(pgerror.DatatypeMismatch, "default for column %q cannot be cast automatically to type %s",
			column.Name, column.Type.String())
	}
	column.Default = b.text
	return nil
}

// noteRetypedKeys records the foreign keys in which a column whose type is changing takes part, as a referencing or a
// referenced column. Their types are checked only when all subcommands have run, because one statement may change both
// sides. If the rewritten parameter is true, the column's values change too, so the keys' existing rows are also
// validated again. In a partitioned table, that must wait until all partitions have changed (validateRetypedKeys).
func (a *alteration) noteRetypedKeys(column catalog.ColumnID, rewritten bool) {
	t := a.table
	if t.IsPartitioned() || t.IsPartition() {
		a.retypedColumns = append(a.retypedColumns, column)
		a.retypedValues = a.retypedValues || rewritten
		return
	}
	for _, f := range keysOnColumns(t, column) {
		a.retypedKeys = append(a.retypedKeys, f.OID)
		if rewritten && !f.NotValid {
			a.keysToValidate = append(a.keysToValidate, f.OID)
		}
	}
}

// keysOnColumns returns the foreign keys from and to t that have one of its columns. It omits the copies for referenced
// partitions, which hold only together.
func keysOnColumns(t *catalog.Table, columns ...catalog.ColumnID) []catalog.ForeignKey {
	listed := func(id catalog.ColumnID) bool { return slices.Contains(columns, id) }
	return slices.DeleteFunc(slices.Concat(t.ForeignKeys, t.ReferencedBy), func(f catalog.ForeignKey) bool {
		return f.ToPartition || !(f.Table == t.ID && slices.ContainsFunc(f.Columns, listed) ||
			f.ReferencedTable == t.ID && slices.ContainsFunc(f.ReferencedColumns, listed))
	})
}

// validateRetypedKeys checks the foreign keys from and to a partitioned table and its partitions, after the types of
// columns have changed in all of them.
func (a *alteration) validateRetypedKeys(ctx context.Context) error {
	if len(a.retypedColumns) == 0 || a.table.IsPartition() {
		return nil
	}
	env, done := a.env, map[catalog.ID]bool{}
	family, err := catalog.Family(ctx, env.catalog, a.table)
	if err != nil {
		return err
	}
	for _, t := range family {
		for _, f := range keysOnColumns(t, t.ColumnsLike(a.table, a.retypedColumns)...) {
			if done[f.OID] {
				continue
			}
			done[f.OID] = true
			ends, err := env.objects.tables(ctx, f.Table, f.ReferencedTable)
			if err == nil {
				err = cmp.Or(comparableKey(&f, ends[0], ends[1]), env.catalog.Lock(ctx, ends[0], ends[1]))
			}
			if err == nil && a.retypedValues && !f.NotValid {
				err = env.checkForeignKey(ctx, ends[0], false, ends[1], &f)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
