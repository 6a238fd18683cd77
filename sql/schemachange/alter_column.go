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
	"github.com/cairndb/cairn/sql/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// missingValue encodes a value for catalog.Column.Missing. The result is never nil.
func missingValue(t *types.T, d types.Datum) []byte {
	return rowenc.AppendValue([]byte{}, t, d)
}

func decodeMissing(c *catalog.Column) (types.Datum, error) {
	return rowenc.DecodeValue(c.Missing, c.Type)
}

// numbering assigns the values of a new sequence, or new row IDs, to existing rows.
type numbering struct {
	column   catalog.ColumnID
	sequence *catalog.Sequence
	decimal  bool // the column has type numeric
}

// numbers returns the numberings for new serial and identity columns and for a new hidden row ID.
func (a *alteration) numbers(columns []catalog.ColumnID) (numbers []numbering) {
	for _, id := range columns {
		n := numbering{column: id, decimal: a.table.Column(id).Type.Family == types.DecimalFamily}
		if owned := a.table.Column(id).OwnedSequence; owned != 0 {
			for _, q := range a.sequences {
				if q.ID == owned {
					n.sequence = q
				}
			}
		}
		numbers = append(numbers, n)
	}
	return numbers
}

// next returns the value for the next row. It advances the sequence by changing its Base, which is safe because the
// sequence has not been stored yet.
func (n *numbering) next() (types.Datum, error) {
	if n.sequence == nil {
		return types.Int(catalog.NextRowID()), nil
	}
	q := n.sequence
	value := q.Base + q.Increment
	if value > q.Max || value < q.Min {
		which, limit := "maximum", q.Max
		if q.Increment < 0 {
			which, limit = "minimum", q.Min
		}
		return types.Datum{}, pgerror.Newf(pgerror.SequenceLimitExceeded,
			"nextval: reached %s value of sequence %q (%d)", which, q.Name, limit)
	}
	if q.Base = value; n.decimal {
		return types.Decimal(types.NumericFromInt(value)), nil
	}
	return types.Int(value), nil
}

func (a *alteration) dropColumn(ctx context.Context, c *parser.AlterCommand) error {
	t, env := a.table, a.env
	column := t.ColumnNamed(c.Name)
	if slices.Contains(systemColumns, c.Name) {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot drop system column %q", c.Name)
	}
	if column == nil || column.Hidden {
		if c.IfExists {
			env.notice(pgerror.SuccessfulCompletion, "column %q of relation %q does not exist, skipping",
				c.Name, t.Name)
			return nil
		}
		return catalog.UndefinedColumn(t, c.Name)
	}
	id := column.ID
	if c.NarrowIndexes {
		if err := cmp.Or(a.orphanViews(ctx, column), a.shrinkIndexes(ctx, id)); err != nil {
			return err
		}
	}
	what := "column " + quote(column.Name) + " of " + env.describe(ctx, t)
	d, err := a.columnDependents(ctx, column, what)
	if err != nil {
		return err
	}
	if len(d.described) > 0 && !c.Cascade {
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop %s because other objects depend on it", what).
			WithDetail("%s", joinLimited(d.described)).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	env.cascadeNotice(d.cascaded)
	if err := a.dropDependents(ctx, d); err != nil {
		return err
	}
	if column.OwnedSequence != 0 {
		r, err := env.Catalog.RelationByID(ctx, column.OwnedSequence)
		if err != nil {
			return err
		}
		if q, ok := r.(*catalog.Sequence); ok {
			a.dropped = append(a.dropped, q)
		}
	}
	a.dropElements(id)
	column = t.Column(id)
	column.Dropped, column.NotNull, column.Default, column.Generated, column.OwnedSequence = true, false, "", "", 0
	if t.Primary.IsKeyColumn(id) {
		a.replacePrimaryKeyWithRowID()
	}
	return nil
}

// dependents collects the objects that depend on a column or constraint and are dropped only with CASCADE.
type dependents struct {
	described []string // for example "view v depends on column a of table t"
	cascaded  []string
	views     []*catalog.View
	keys      []catalog.ForeignKey
	generated []catalog.ColumnID
	policies  []policyName
}

func (d *dependents) add(what, on string) {
	d.described = append(d.described, what+" depends on "+on)
	d.cascaded = append(d.cascaded, what)
}

// columnDependents finds the views, policies, generated columns and foreign keys of other tables that depend on a
// column.
func (a *alteration) columnDependents(ctx context.Context, column *catalog.Column, what string) (dependents, error) {
	t, env := a.table, a.env
	var d dependents
	for i := range t.Columns {
		g := &t.Columns[i]
		if g.Dropped || g.Generated == "" || g.ID == column.ID {
			continue
		}
		b, err := env.bindStored(ctx, t, g.Generated, g.Type, "column generation expressions")
		if err != nil {
			return d, err
		}
		if slices.Contains(b.columns, column.ID) {
			d.add("column "+quote(g.Name)+" of "+env.describe(ctx, t), what)
			d.generated = append(d.generated, g.ID)
		}
	}
	for _, f := range t.ReferencedBy {
		if f.Table == t.ID || !slices.Contains(f.ReferencedColumns, column.ID) {
			continue
		}
		other, err := env.Catalog.TableByID(ctx, f.Table)
		if err != nil {
			return d, err
		}
		d.add("constraint "+quote(f.Name)+" on "+env.describe(ctx, other), what)
		d.keys = append(d.keys, f)
	}
	var err error
	if d.policies, err = env.policiesUsing(ctx, t, column.Name); err != nil {
		return d, err
	}
	for _, p := range d.policies {
		d.add(env.describePolicy(ctx, p), what)
	}
	views, err := env.viewsUsing(ctx, t, column.ID)
	if err != nil {
		return d, err
	}
	return d, d.addViews(ctx, env, views, what)
}

// addViews adds views that depend on an object, and the views that depend on those.
func (d *dependents) addViews(ctx context.Context, env *Env, views []*catalog.View, on string) error {
	for _, v := range views {
		d.add(env.describe(ctx, v), on)
		d.views = append(d.views, v)
	}
	for i := 0; i < len(d.views); i++ {
		v := d.views[i]
		for _, id := range v.Dependents {
			r, err := env.Catalog.RelationByID(ctx, id)
			if err != nil {
				return err
			}
			if o, ok := r.(*catalog.View); ok &&
				!slices.ContainsFunc(d.views, func(e *catalog.View) bool { return e.ID == o.ID }) {
				d.add(env.describe(ctx, o), env.describe(ctx, v))
				d.views = append(d.views, o)
			}
		}
	}
	return nil
}

// dropGroupedViews drops the views that group by the table's primary key and select other columns, because they are
// invalid without that key. It is error 2BP01 if there are any and cascade is not set. what describes the key.
func (a *alteration) dropGroupedViews(ctx context.Context, what string, cascade bool) error {
	views, err := a.env.viewsWhere(ctx, a.table, func(c *bind.Context, query parser.Query) (bool, error) {
		tables, err := bind.PrimaryKeysUsed(c, query)
		return slices.Contains(tables, a.table.ID), err
	})
	if err != nil || len(views) == 0 {
		return err
	}
	var d dependents
	if err := d.addViews(ctx, a.env, views, what); err != nil {
		return err
	}
	if !cascade {
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop %s because other objects depend on it", what).
			WithDetail("%s", joinLimited(d.described)).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	a.env.cascadeNotice(d.cascaded)
	return a.dropDependents(ctx, d)
}

// dropDependents drops the dependents, as CASCADE requires.
func (a *alteration) dropDependents(ctx context.Context, d dependents) error {
	env := a.env
	if len(d.views) > 0 {
		r := env.newRemoval()
		r.cascade = true
		for _, v := range d.views {
			r.add(v)
		}
		// The statement stores its own copy of the table at the end, so the views must be removed from that copy as
		// well.
		for _, v := range d.views {
			a.table.Dependents = slices.DeleteFunc(a.table.Dependents, func(id catalog.ID) bool { return id == v.ID })
		}
		if err := r.run(ctx, false); err != nil {
			return err
		}
	}
	for _, p := range d.policies {
		if p.table.ID == a.table.ID {
			a.table.RemovePolicy(p.name)
		} else if err := env.removePolicy(ctx, p); err != nil {
			return err
		}
	}
	for _, f := range d.keys {
		if err := a.dropReferencingKey(ctx, f); err != nil {
			return err
		}
	}
	for _, id := range d.generated {
		a.dropElements(id)
		c := a.table.Column(id)
		c.Dropped, c.NotNull, c.Generated = true, false, ""
	}
	return nil
}

// dropReferencingKey removes a foreign key that references the table.
func (a *alteration) dropReferencingKey(ctx context.Context, f catalog.ForeignKey) error {
	same := func(o catalog.ForeignKey) bool { return o.OID == f.OID }
	a.table.ReferencedBy = slices.DeleteFunc(a.table.ReferencedBy, same)
	if f.Table == a.table.ID {
		a.table.ForeignKeys = slices.DeleteFunc(a.table.ForeignKeys, same)
		return nil
	}
	return a.changeOther(ctx, catalog.AccessExclusive, f.Table, func(o *catalog.Table) {
		o.ForeignKeys = slices.DeleteFunc(o.ForeignKeys, same)
	})
}

// changeOther locks the table at the other end of a foreign key and changes it. That table is stored at the end of the
// statement.
func (a *alteration) changeOther(
	ctx context.Context, mode catalog.TableMode, id catalog.ID, change func(*catalog.Table),
) error {
	if a.referenced[id] == nil {
		t, err := a.env.Catalog.TableByID(ctx, id)
		if err != nil {
			return err
		}
		n, err := a.env.lockTableIn(ctx, mode, t)
		if err != nil {
			return err
		}
		if a.referenced == nil {
			a.referenced = map[catalog.ID]*catalog.Table{}
		}
		a.referenced[id] = n
	}
	change(a.referenced[id])
	return nil
}

// dropElements drops the table's indexes, constraints and statistics objects that use a column.
func (a *alteration) dropElements(id catalog.ColumnID) {
	t := a.table
	t.RemoveIndexes(func(ix *catalog.Index) bool {
		if !t.UsesColumn(ix, id) {
			return false
		}
		a.clear.addIndex(t.ID, ix.ID)
		return true
	})
	t.Checks = slices.DeleteFunc(t.Checks, func(k catalog.Check) bool { return slices.Contains(k.Columns, id) })
	t.Statistics = slices.DeleteFunc(t.Statistics, func(o catalog.StatisticsObject) bool {
		return slices.Contains(o.Columns, id)
	})
	for _, f := range slices.Clone(t.ForeignKeys) {
		if slices.Contains(f.Columns, id) || f.ReferencedTable == t.ID && slices.Contains(f.ReferencedColumns, id) {
			a.dropOwnKey(f)
		}
	}
}

// dropOwnKey removes a foreign key of the table. removeBackReferences later updates the referenced table.
func (a *alteration) dropOwnKey(f catalog.ForeignKey) {
	same := func(o catalog.ForeignKey) bool { return o.OID == f.OID }
	a.table.ForeignKeys = slices.DeleteFunc(a.table.ForeignKeys, same)
	if f.ReferencedTable == a.table.ID {
		a.table.ReferencedBy = slices.DeleteFunc(a.table.ReferencedBy, same)
		return
	}
	a.unreferenced = append(a.unreferenced, f)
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

func (a *alteration) dropConstraint(ctx context.Context, c *parser.AlterCommand) error {
	t, env := a.table, a.env
	if i := slices.IndexFunc(t.Checks, func(k catalog.Check) bool { return k.Name == c.Name }); i >= 0 {
		t.Checks = slices.Delete(t.Checks, i, i+1)
		return nil
	}
	if i := slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.Name == c.Name }); i >= 0 {
		a.dropOwnKey(t.ForeignKeys[i])
		return a.removeBackReferences(ctx)
	}
	if i := slices.IndexFunc(
		t.UnresolvedKeys, func(k catalog.UnresolvedForeignKey) bool { return k.Name == c.Name },
	); i >= 0 {
		t.UnresolvedKeys = slices.Delete(t.UnresolvedKeys, i, i+1)
		return nil
	}
	var ix *catalog.Index
	if t.HasPrimaryKey() && t.Primary.Name == c.Name {
		ix = &t.Primary
	}
	for i := range t.Indexes {
		if t.Indexes[i].Constraint && t.Indexes[i].Name == c.Name {
			ix = &t.Indexes[i]
		}
	}
	if ix == nil {
		if c.IfExists {
			env.notice(pgerror.SuccessfulCompletion, "constraint %q of relation %q does not exist, skipping",
				c.Name, t.Name)
			return nil
		}
		return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of relation %q does not exist", c.Name, t.Name)
	}
	what := "constraint " + quote(c.Name) + " on " + env.describe(ctx, t)
	if ix.Primary {
		if err := a.dropGroupedViews(ctx, what, c.Cascade); err != nil {
			return err
		}
	}
	keys, err := env.keysReferencing(ctx, t, ix, what, c.Cascade)
	if err != nil {
		return err
	}
	for _, f := range keys {
		if err := a.dropReferencingKey(ctx, f); err != nil {
			return err
		}
	}
	if a.names.freed[ix.Name] = true; ix.Primary {
		a.replacePrimaryKeyWithRowID()
		return nil
	}
	a.clear.addIndex(t.ID, ix.ID)
	id := ix.ID
	t.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == id })
	return nil
}

// removeBackReferences removes the dropped foreign keys from the tables that they referenced.
func (a *alteration) removeBackReferences(ctx context.Context) error {
	for _, f := range a.unreferenced {
		err := a.changeOther(ctx, catalog.AccessExclusive, f.ReferencedTable, func(o *catalog.Table) {
			o.ReferencedBy = slices.DeleteFunc(o.ReferencedBy, func(r catalog.ForeignKey) bool {
				return r.OID == f.OID
			})
		})
		if err != nil {
			return err
		}
	}
	a.unreferenced = nil
	return nil
}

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
	from := column.Type
	var value plan.Scalar
	if c.Using != nil {
		b, err := env.bindExpression(ctx, a.old, c.Using, to, "transform expressions")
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
	if to.HasDomain() && catalog.StoredTypeOf(to) != catalog.StoredTypeOf(from) {
		if value == nil {
			value = &plan.Variable{ID: plan.ColumnID(column.ID), T: from}
		}
		if value, err = bind.DomainOf(env.storedContext(ctx), value, to); err != nil {
			return err
		}
	}
	column.Dialect = nil
	return a.retype(ctx, column, to, value, c.Type)
}

// retype changes a column's type to the one that was written as name, and rebinds the expressions that use the column.
// If value is not nil, a rewrite computes the column's new values from it.
func (a *alteration) retype(
	ctx context.Context, column *catalog.Column, to *types.T, value plan.Scalar, name *parser.TypeName,
) error {
	t, env := a.table, a.env
	if value != nil {
		a.rewrite = true
		a.set = append(a.set, columnValue{column.ID, value, false})
	}
	column.Type, column.StoredType = to, catalog.StoredTypeOf(to)
	if err := a.retypeDefault(ctx, column, name); err != nil {
		return err
	}
	for i := range t.Checks {
		k := &t.Checks[i]
		if !slices.Contains(k.Columns, column.ID) {
			continue
		}
		b, err := env.bindStored(ctx, t, k.Expr, types.Boolean, "check constraints")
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
		b, err := env.bindStored(ctx, t, k.Computed, nil, "index expressions")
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
		if err := rowenc.CanBeKey(b.scalar.Type()); err != nil {
			return err
		}
		// If the expression's type has changed, so has the encoding of the index entries.
		a.rewrite = a.rewrite || !k.Type.Equal(b.scalar.Type())
		k.Type = b.scalar.Type()
		env.describeComputed(t, k, b)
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
	if column.Generated != "" {
		return pgerror.Unsupported("ALTER COLUMN TYPE of a generated column")
	}
	for i := range t.Columns {
		g := &t.Columns[i]
		if g.Dropped || g.Generated == "" {
			continue
		}
		b, err := env.bindStored(ctx, t, g.Generated, g.Type, "column generation expressions")
		if err != nil {
			return err
		}
		if slices.Contains(b.columns, column.ID) {
			return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used by a generated column").
				WithDetail("Column %q is used by generated column %q.", column.Name, g.Name)
		}
	}
	views, err := env.viewsUsing(ctx, t, column.ID)
	if err != nil {
		return err
	}
	if len(views) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used by a view or rule").
			WithDetail("rule _RETURN on %s depends on column %q", env.describe(ctx, views[0]), column.Name)
	}
	if policies, err := env.policiesUsing(ctx, t, column.Name); err != nil {
		return err
	} else if len(policies) > 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot alter type of a column used in a policy definition").
			WithDetail("%s depends on column %q", env.describePolicy(ctx, policies[0]), column.Name)
	}
	indexed := t.Primary.IsKeyColumn(column.ID) ||
		slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return ix.IsKeyColumn(column.ID) })
	if indexed {
		return rowenc.CanBeKey(to)
	}
	return nil
}

// retypeDefault casts a column's default to its new type.
func (a *alteration) retypeDefault(ctx context.Context, column *catalog.Column, name *parser.TypeName) error {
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
		r, err := a.env.Catalog.RelationByID(ctx, column.OwnedSequence)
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
			return a.env.Catalog.Write(ctx, n)
		}
		return nil
	}
	b, err := a.env.bindStored(ctx, a.table, column.Default, column.Type, "DEFAULT expressions")
	if err != nil {
		return pgerror.Newf(pgerror.DatatypeMismatch, "default for column %q cannot be cast automatically to type %s",
			column.Name, column.Type.String())
	}
	column.Default = b.text
	return nil
}

// noteRetypedKeys records the foreign keys that have a column on either side. Their types are checked when all
// subcommands have run, because one statement may change both sides. If the column's values change, the keys are also
// validated again.
func (a *alteration) noteRetypedKeys(column catalog.ColumnID, rewritten bool) {
	t := a.table
	for _, f := range slices.Concat(t.ForeignKeys, t.ReferencedBy) {
		if f.Table == t.ID && slices.Contains(f.Columns, column) ||
			f.ReferencedTable == t.ID && slices.Contains(f.ReferencedColumns, column) {
			a.retypedKeys = append(a.retypedKeys, f.OID)
			if rewritten && !f.NotValid {
				a.keysToValidate = append(a.keysToValidate, f.OID)
			}
		}
	}
}

func (a *alteration) alterIdentity(ctx context.Context, c *parser.AlterCommand) error {
	env, t := a.env, a.table
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	switch c.Kind {
	case parser.AddIdentity:
		if !column.NotNull {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"column %q of relation %q must be declared NOT NULL before identity can be added", column.Name, t.Name)
		}
		if column.Identity != catalog.NoIdentity {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"column %q of relation %q is already an identity column", column.Name, t.Name)
		}
		if column.Default != "" {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"column %q of relation %q already has a default value", column.Name, t.Name)
		}
		return a.makeIdentity(ctx, column, c.Constraint)
	case parser.SetIdentity:
		return a.setIdentity(ctx, column, c)
	}
	if column.Identity == catalog.NoIdentity {
		if c.IfExists {
			env.notice(pgerror.SuccessfulCompletion, "column %q of relation %q is not an identity column, skipping",
				column.Name, t.Name)
			return nil
		}
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "column %q of relation %q is not an identity column",
			column.Name, t.Name)
	}
	r, err := env.Catalog.RelationByID(ctx, column.OwnedSequence)
	if err != nil {
		return err
	}
	if q, ok := r.(*catalog.Sequence); ok {
		a.dropped = append(a.dropped, q)
	}
	column.Identity, column.Default, column.OwnedSequence = catalog.NoIdentity, "", 0
	return nil
}

// setIdentity implements SET GENERATED and the SET forms that change options of the identity sequence.
func (a *alteration) setIdentity(ctx context.Context, column *catalog.Column, c *parser.AlterCommand) error {
	if column.Identity == catalog.NoIdentity {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "column %q of relation %q is not an identity column",
			column.Name, a.table.Name)
	}
	if c.Constraint != nil {
		column.Identity = catalog.IdentityByDefault
		if c.Constraint.Always {
			column.Identity = catalog.IdentityAlways
		}
	}
	if len(c.Sequence) == 0 {
		return nil
	}
	// The sequence is not stored yet if an earlier subcommand has added the identity.
	if i := slices.IndexFunc(a.sequences, func(q *catalog.Sequence) bool {
		return q.ID == column.OwnedSequence
	}); i >= 0 {
		q := a.sequences[i]
		first, counter := q.Base+q.Increment, q.Counter
		err := a.env.changeSequence(ctx, q, c.Sequence, false)
		if q.Counter == counter { // It was not restarted.
			q.Base = first - q.Increment
		}
		return err
	}
	q, err := a.sequenceOf(ctx, column)
	if err != nil {
		return err
	}
	return a.env.alterSequenceOf(ctx, q, c.Sequence)
}

// dropExpression turns a generated column into a plain one, which keeps its values.
func (a *alteration) dropExpression(c *parser.AlterCommand) error {
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	if column.Generated != "" {
		column.Generated = ""
		return nil
	}
	if c.IfExists {
		a.env.notice(pgerror.SuccessfulCompletion,
			"column %q of relation %q is not a stored generated column, skipping", column.Name, a.table.Name)
		return nil
	}
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"column %q of relation %q is not a stored generated column", column.Name, a.table.Name)
}
