package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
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
	if a.table.Foreign != nil { // It has no values to convert.
		column.Dialect = nil
		return a.retype(ctx, column, to, nil, c.Type)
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
	} else if from.OID != to.OID || from.Typmod != to.Typmod || from.Collation != to.Collation {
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
	t, env := a.table, a.env.withoutPositions()
	if value != nil {
		a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForType
		a.set = append(a.set, columnValue{column.ID, value, false})
	}
	if env.catalog.Names().Seal.Level == catalog.BuiltInSeal {
		// The table's own expressions may use the objects of users, which are printed with qualified names.
		defer env.useSeal(catalog.InternalSeal)()
	}
	written, err := a.expressionsUsing(ctx, column)
	if err != nil {
		return err
	}
	isUnchanged := catalog.StoredTypeOf(column.Type) == catalog.StoredTypeOf(to)
	column.Type, column.StoredType = to, catalog.StoredTypeOf(to)
	column.Declare(column.Dialect)
	column.Storage, column.Compression = 0, 0
	if !isUnchanged || column.Identity != catalog.NoIdentity { // The sequence of an identity may have another type.
		if err := a.retypeDefault(ctx, column, name, written[cmp.Or(column.Generated, column.Default)]); err != nil {
			return err
		}
	}
	for _, o := range t.Statistics {
		for i, sql := range o.Expressions {
			if written[sql] == nil {
				continue
			}
			b, err := env.binder.storeExpression(ctx, t, written[sql], nil, "statistics expressions")
			if err != nil {
				return err
			}
			o.Expressions[i] = b.text
		}
	}
	for i := range t.Checks {
		k := &t.Checks[i]
		if !slices.Contains(k.Columns, column.ID) {
			continue
		}
		b, err := env.binder.storeExpression(ctx, t, written[k.Expr], types.Boolean, "check constraints")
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
		b, err := env.binder.storeExpression(ctx, t, written[k.Computed], nil, "index expressions")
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

// expressionsUsing returns binder.asWritten for the default of a column and for the expressions that use the column.
func (a *alteration) expressionsUsing(
	ctx context.Context, column *catalog.Column,
) (written map[catalog.StoredSQL]parser.Expression, err error) {
	t := a.table
	var all []catalog.StoredSQL
	for _, k := range t.Checks {
		all = append(all, k.Expr)
	}
	for _, c := range t.ComputedColumns() {
		all = append(all, c.Computed)
	}
	for _, o := range t.Statistics {
		all = append(all, o.Expressions...)
	}
	all = slices.DeleteFunc(all, func(sql catalog.StoredSQL) bool { return !sql.UsesColumn(t.ID, column.ID) })
	if column.Identity == catalog.NoIdentity { // Its sequence may not have been stored yet.
		all = append(all, column.Generated, column.Default)
	}
	written = map[catalog.StoredSQL]parser.Expression{}
	for i := 0; i < len(all) && err == nil; i++ {
		written[all[i]], err = a.env.binder.asWritten(ctx, t, all[i])
	}
	if slices.ContainsFunc(column.Default.References(), func(r catalog.Reference) bool {
		return r.Form == catalog.AssignmentReference
	}) { // A row constructor keeps the type that the column has given it, which its text does not show.
		written[column.Default] = bind.StoredNode(column.Default)
	}
	return written, err
}

// sameStored reports whether every value of type from is also a value of type to, with the same encoding.
func sameStored(from, to *types.T) bool {
	text := func(t *types.T) bool {
		return t.OID == types.Text.OID || t.OID == types.Varchar.OID
	}
	switch {
	case from.Collation != to.Collation:
		return false
	case text(from) && text(to):
		return to.Typmod < 0 || (from.Typmod >= 0 && from.Typmod <= to.Typmod)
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
	row, err := env.typeOf(ctx, t)
	if err != nil {
		return err
	}
	if row.IsPartOf(to) {
		return selfContained(row)
	}
	if err := env.refuseRetyping(ctx, t, catalog.ColumnAddress(t.ID, column.ID)); err != nil {
		return err
	}
	return a.retypeIndexes(ctx, column.ID, to)
}

// retypingObstacles has the ending of the message for each kind of object that keeps a column's type from changing.
var retypingObstacles = map[catalog.Catalog]string{
	catalog.PgRewrite: "by a view or rule", catalog.PgProc: "by a function or procedure",
	catalog.PgPolicy: "in a policy definition", catalog.PgTrigger: "in a trigger definition",
	catalog.PgPublicationRel: "by a publication WHERE clause",
}

// refuseRetyping returns error 0A000 if stored SQL that ALTER TABLE does not bind again depends on a column of holder,
// which is a table or a composite type, or if a table stores values of its type.
func (env *Env) refuseRetyping(ctx context.Context, holder catalog.Descriptor, column catalog.Address) error {
	graph, name := env.catalog.Graph(ctx, holder), catalog.ColumnOf(holder, column.Column).Name
	for _, e := range graph.On(column) {
		user, obstacle := graph.Holder(e.Object), retypingObstacles[e.Object.Catalog]
		isOwn := user.Head().ID == holder.Head().ID
		switch t, _ := user.(*catalog.Table); {
		case e.Type != catalog.NormalDependency, t != nil && keyWithOID(t.ForeignKeys, e.Object.ID) != nil:
			continue
		case isOwn && e.Object.Catalog == catalog.PgAttrdef:
			return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used by a generated column").
				WithDetail("Column %q is used by generated column %q.", name, t.Column(e.Object.Column).Name)
		case isOwn && obstacle == "":
			continue
		}
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter type of a column used %s",
			cmp.Or(obstacle, "in a stored expression")).
			WithDetail("%s depends on column %q", env.objects.describeAddress(ctx, user, e.Object), name)
	}
	// As in PostgreSQL, this applies even if the new type is the old one.
	row, err := env.typeOf(ctx, holder.(catalog.Relation))
	if err != nil {
		return err
	}
	if err := env.requireNoValues(ctx, row, row); err != nil {
		return err
	}
	return graph.Rely()
}

// retypeDefault casts a column's default or generation expression to its new type.
func (a *alteration) retypeDefault(
	ctx context.Context, column *catalog.Column, name *parser.TypeName, written parser.Expression,
) error {
	binder := a.env.withoutPositions().binder
	if column.Generated != "" {
		b, err := binder.storeExpression(ctx, a.table, written, column.Type, "column generation expressions")
		if err != nil {
			return pgerror.Newf(pgerror.DatatypeMismatch,
				"generation expression for column %q cannot be cast automatically to type %s", column.Name,
				column.Type.String())
		}
		if plan.Volatility(withoutAssignmentCast(b.scalar)) != 'i' && b.immutableForm() == nil {
			return pgerror.New(pgerror.InvalidObjectDefinition, "generation expression is not immutable")
		}
		column.Generated = b.text
	}
	if column.Default == "" {
		return nil
	}
	if column.Identity != catalog.NoIdentity {
		if column.Type.Family != types.IntFamily {
			return pgerror.New(pgerror.InvalidParameterValue,
				"identity column type must be smallint, integer, or bigint")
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
	integers := []types.OID{types.Int2OID, types.Int4OID, types.Int8OID}
	if column.OwnedSequence != 0 && slices.Contains(integers, column.Type.DeclaredOID()) {
		return nil // The default of a serial column fits every integer type.
	}
	b, err := binder.storeExpression(ctx, a.table, written, column.Type, "DEFAULT expressions")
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
		isFrom := f.Table == t.ID && slices.ContainsFunc(f.Columns, listed)
		isTo := f.ReferencedTable == t.ID && slices.ContainsFunc(f.ReferencedColumns, listed)
		return f.ToPartition || (!isFrom && !isTo)
	})
}

// validateRetypedKeys checks the foreign keys from and to a partitioned table and its partitions, after the types of
// columns have changed in all of them.
func (a *alteration) validateRetypedKeys(ctx context.Context, stored *catalog.Table) error {
	if len(a.retypedColumns) == 0 || a.table.IsPartition() {
		return nil
	}
	env, done := a.env, map[catalog.ID]bool{}
	family, err := catalog.Family(ctx, env.catalog, stored)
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
				err = comparableKey(&f, ends[0], ends[1])
			}
			if err == nil {
				err = env.catalog.Lock(ctx, ends[0], ends[1])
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
