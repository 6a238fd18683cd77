package exec

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// runActions executes a constraint's referential actions for removed keys. It returns the keys that still need a NO
// ACTION check at the end of the statement.
func (k *keyChecks) runActions(ctx context.Context, l *keyList) (*keyList, error) {
	// Deleted keys follow ON DELETE, and updated keys follow ON UPDATE.
	deleted, changed := *l, *l
	deleted.keys, deleted.replacements, changed.keys, changed.replacements = nil, nil, nil, nil
	for i, key := range l.keys {
		to := &deleted
		if l.replacements[i] != nil {
			to = &changed
		}
		to.keys, to.replacements = append(to.keys, key), append(to.replacements, l.replacements[i])
	}
	rest := keyList{table: l.table, fk: l.fk, removed: true}
	for _, part := range []struct {
		list   *keyList
		action catalog.Action
	}{{&deleted, l.fk.OnDelete}, {&changed, l.fk.OnUpdate}} {
		if len(part.list.keys) == 0 {
			continue
		}
		if part.action == catalog.NoAction {
			rest.keys = append(rest.keys, part.list.keys...)
			continue
		}
		m, err := k.mapper(ctx, l.fk)
		if err != nil {
			return nil, err
		}
		if part.action == catalog.Restrict {
			err = k.checkUnreferenced(ctx, m, part.list.keys)
		} else {
			err = k.propagateAll(ctx, part.list, m, part.action)
		}
		mayRound := part.action == catalog.Cascade && part.list == &changed && !sameTypes(m)
		if part.action == catalog.SetDefault || mayRound {
			// Check these keys again at the end of the statement, because rows may still reference them after the
			// action: the column's default may equal the removed key, and so may a cascaded key after it has been
			// rounded to the referencing column's type.
			rest.keys = append(rest.keys, part.list.keys...)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(rest.keys) == 0 {
		return nil, nil
	}
	return &rest, nil
}

// sameTypes reports whether both sides of a foreign key have the same types and type modifiers.
func sameTypes(m *KeyMapper) bool {
	return !slices.ContainsFunc(m.columns, func(c keyConversion) bool {
		return c.referencing.OID != c.referenced.OID || c.referencing.Typmod != c.referenced.Typmod
	})
}

// propagateAll runs an action for the list's keys. If the referencing table has BEFORE ROW triggers, it does so for one
// key at a time, because the action for a key must see the changes that the triggers made for the earlier ones.
func (k *keyChecks) propagateAll(ctx context.Context, l *keyList, m *KeyMapper, action catalog.Action) error {
	if env := k.rt.env; env.Isolation == kvpb.ReadCommitted { // The action reads a snapshot, like any statement.
		k.rt.step()
		if err := env.Txn.RemoveUncertainty(ctx); err != nil {
			return err
		}
	}
	event := catalog.OnUpdate
	if action == catalog.Cascade && l.replacements[0] == nil {
		event = catalog.OnDelete
	}
	if m.referencing.IsPartitioned() {
		return k.propagateToPartitions(ctx, l, m, action, event)
	}
	if t := m.referencing; t.Rules.Has(event) || (t.IsPartition() && event == catalog.OnUpdate) {
		return k.propagateAsStatements(ctx, l, m, action)
	}
	if !m.referencing.Triggers.HasRowTrigger(catalog.Before, event) {
		return k.propagate(ctx, l, m, action, event)
	}
	for i := range l.keys {
		one := keyList{table: l.table, fk: l.fk, keys: l.keys[i : i+1], replacements: l.replacements[i : i+1]}
		if err := k.propagate(ctx, &one, m, action, event); err != nil {
			return err
		}
	}
	return nil
}

// propagate deletes or updates the rows that reference the list's keys.
func (k *keyChecks) propagate(
	ctx context.Context, l *keyList, m *KeyMapper, action catalog.Action, event catalog.TriggerEvents,
) error {
	rt, t := k.rt, m.referencing
	columns := t.StoredColumnIDs()
	if event == catalog.OnDelete {
		columns = readColumns(t)
	}
	r, err := newReferencing(ctx, rt, m, columns)
	if err != nil {
		return err
	}
	defer r.decoder.release()
	// In PostgreSQL the action is itself a trigger, which pg_trigger_depth counts.
	rt.env.Types.TriggerDepth++
	defer func() { rt.env.Types.TriggerDepth-- }()
	deleted := l.replacements[0] == nil
	p, err := k.beginPropagation(ctx, m, action, event, deleted)
	if err != nil {
		return err
	}
	// A trigger's statements must see this writer's changes too.
	rt.writers = append(rt.writers, p.writer)
	defer func() { rt.writers = slices.Delete(rt.writers, len(rt.writers)-1, len(rt.writers)) }()
	lock := kvpb.LockNoKeyUpdate
	if p.deletes || plan.AssignsKey(t, targetsOf(m.fk, deleted)) {
		lock = kvpb.LockUpdate
	}
	err = r.findReferencing(ctx, l.keys, lock, func(key int, old []types.Datum) error {
		return p.change(ctx, r.stored, old, l.replacements[key])
	})
	if err != nil {
		return err
	}
	if err := p.writer.send(ctx); err != nil {
		return err
	}
	rt.step()
	if p.triggers == nil {
		return nil
	}
	return p.triggers.endStatement(ctx)
}

// propagation is one referential action on the rows of a table. For the table's triggers it is a statement.
type propagation struct {
	checks     *keyChecks
	mapper     *KeyMapper
	action     catalog.Action
	deletes    bool
	writer     *tableWriter
	triggers   *triggerSet // may be nil
	unmodified *unmodifiedRows
	cascade    *cascade // nil until a row is updated
}

func (k *keyChecks) beginPropagation(
	ctx context.Context, m *KeyMapper, action catalog.Action, event catalog.TriggerEvents, deleted bool,
) (*propagation, error) {
	rt, t := k.rt, m.referencing
	p := &propagation{checks: k, mapper: m, action: action, deletes: event == catalog.OnDelete}
	computed, err := k.computedColumns(ctx, t)
	if err != nil {
		return nil, err
	}
	if p.writer, err = newTableWriter(rt, t, computed); err != nil {
		return nil, err
	}
	if t.Triggers.MayFire(event) {
		if p.triggers, err = k.cascadeTriggers(ctx, t, m.fk, event, deleted); err != nil {
			return nil, err
		}
		if err := p.beginStatement(ctx); err != nil {
			return nil, err
		}
	}
	p.unmodified = newUnmodifiedRows(rt, p.writer.primary, nil, event, false)
	p.unmodified.suspensions = rt.suspensions
	return p, nil
}

// targetsOf returns the columns that the action of a key sets after the referenced row was deleted, or else updated.
func targetsOf(fk *catalog.ForeignKey, deleted bool) []catalog.ColumnID {
	return slices.DeleteFunc(slices.Clone(fk.Columns), func(id catalog.ColumnID) bool { return !fk.Sets(id, deleted) })
}

// assignedColumns returns plan.Update.Assigned for an action that sets the columns of a foreign key of t.
func (k *keyChecks) assignedColumns(
	ctx context.Context, t *catalog.Table, targets []catalog.ColumnID,
) ([]catalog.ColumnID, error) {
	assigned := slices.Clone(targets)
	for _, c := range t.StoredColumns() {
		if c.Generated == "" {
			continue
		}
		e, err := k.bind(ctx, t, c.Generated, nil)
		if err != nil {
			return nil, err
		}
		used := plan.ColumnsOf(e)
		if t.Triggers.HasRowTrigger(catalog.Before, catalog.OnUpdate) ||
			slices.ContainsFunc(targets, func(id catalog.ColumnID) bool { return used.Has(plan.ColumnID(id)) }) {
			assigned = append(assigned, c.ID)
		}
	}
	return assigned, nil
}

// beginStatement fires the BEFORE STATEMENT triggers. As in PostgreSQL, BEFORE triggers run as the table's owner.
func (p *propagation) beginStatement(ctx context.Context) error {
	rt := p.checks.rt
	defer rt.asOwner(p.writer.table)()
	suspensions := rt.suspensions
	err := p.triggers.beginStatement(ctx)
	if err == nil && suspensions != rt.suspensions {
		rt.step()
	}
	return err
}

// change deletes or updates a row whose referenced key was updated to replacement, or deleted if that is nil. It
// acts as the table's owner, who has defined the defaults, constraints, index expressions and BEFORE triggers.
func (p *propagation) change(ctx context.Context, stored []byte, old, replacement []types.Datum) (err error) {
	defer p.checks.rt.asOwner(p.writer.table)()
	var row []types.Datum
	if !p.deletes {
		if p.cascade == nil {
			if p.cascade, err = p.checks.newCascade(ctx, p.mapper, p.action); err != nil {
				return err
			}
		}
		row = p.cascade.row
		copy(row, old)
		if err := p.cascade.assign(replacement); err != nil {
			return err
		}
	}
	if p.triggers.hasBefore() {
		if passed, err := p.fireBefore(ctx, old, row); err != nil || !passed {
			return err
		}
	}
	if !p.deletes {
		if err := p.cascade.complete(ctx, old); err != nil {
			return err
		}
	}
	if err := p.unmodified.confirm(ctx, old); err != nil {
		return err
	}
	return p.writer.change(ctx, p.triggers, stored, old, row)
}

func (p *propagation) fireBefore(ctx context.Context, old, row []types.Datum) (bool, error) {
	if err := p.unmodified.confirm(ctx, old); err != nil {
		return false, err
	}
	return p.triggers.fireBefore(ctx, old, row)
}

// cascade computes the rows that a referential action writes. It sets the constraint's columns, recomputes the
// generated columns and evaluates the check constraints.
type cascade struct {
	rt     *runtime
	table  *catalog.Table
	fk     *catalog.ForeignKey
	action catalog.Action
	// casts is used for ON UPDATE CASCADE, and converts the new referenced values to the types of the referencing
	// columns. defaults is used for SET DEFAULT, and is evaluated again for each row.
	casts     []*types.BoundCast
	defaults  *Evaluator
	generated []catalog.ColumnID
	checks    []string
	// generator evaluates the generated columns. checker evaluates the checks, and then the constraint's columns that
	// have domains. Each is nil if it has no expressions.
	generator, checker *Evaluator
	row                []types.Datum
}

func (k *keyChecks) newCascade(ctx context.Context, m *KeyMapper, action catalog.Action) (*cascade, error) {
	t, fk := m.referencing, m.fk
	c := &cascade{rt: k.rt, table: t, fk: fk, action: action, row: make([]types.Datum, len(t.Columns))}
	if err := k.prepareValues(ctx, c, m); err != nil {
		return nil, err
	}
	var generated, expressions []plan.Scalar
	for i := range t.Columns {
		column := &t.Columns[i]
		if column.Dropped || column.Generated == "" {
			continue
		}
		e, err := k.bind(ctx, t, column.Generated, column.Type)
		if err != nil {
			return nil, err
		}
		c.generated, generated = append(c.generated, column.ID), append(generated, e)
	}
	for i := range t.Checks {
		check := &t.Checks[i]
		if check.State != catalog.Public && check.State != catalog.WriteOnly {
			continue
		}
		e, err := k.bind(ctx, t, check.Expr, types.Boolean)
		if err != nil {
			return nil, err
		}
		c.checks, expressions = append(c.checks, check.Name), append(expressions, e)
	}
	for _, id := range fk.Columns {
		column := t.Columns[id-1]
		if !column.Type.HasDomain() {
			continue
		}
		e, err := k.bind(ctx, t, catalog.StoredColumn(t.ID, column.ID), column.Type)
		if err != nil {
			return nil, err
		}
		expressions = append(expressions, e)
	}
	var err error
	if len(generated) > 0 {
		c.generator, err = NewEvaluator(ctx, k.rt.env, firstColumnIDs(len(t.Columns)), columnTypes(t), generated)
	}
	if len(expressions) > 0 && err == nil {
		c.checker, err = NewEvaluator(ctx, k.rt.env, firstColumnIDs(len(t.Columns)), columnTypes(t), expressions)
	}
	return c, err
}

// firstColumnIDs returns the IDs from 1 to n.
func firstColumnIDs(n int) []plan.ColumnID {
	ids := make([]plan.ColumnID, n)
	for i := range ids {
		ids[i] = plan.ColumnID(i + 1)
	}
	return ids
}

// columnTypes returns the types of all columns of a table, including the dropped ones.
func columnTypes(t *catalog.Table) []*types.T {
	ts := make([]*types.T, len(t.Columns))
	for i := range t.Columns {
		ts[i] = cmp.Or(t.Columns[i].Type, types.Unknown)
	}
	return ts
}

// prepareValues sets up how a cascade computes the new values of the constraint's columns.
func (k *keyChecks) prepareValues(ctx context.Context, c *cascade, m *KeyMapper) (err error) {
	var defaults []plan.Scalar
	for i, id := range c.fk.Columns {
		column := &c.table.Columns[id-1]
		switch c.action {
		case catalog.Cascade:
			from := m.columns[i].referenced
			cast, ok := types.FindCast(from, column.Type, types.AssignmentCast)
			if !ok {
				return pgerror.Newf(pgerror.DatatypeMismatch, "column %q is of type %s but expression is of type %s",
					column.Name, column.Type, from)
			}
			c.casts = append(c.casts, cast)
		case catalog.SetDefault:
			text, err := catalog.DefaultOf(ctx, k.rt.env.Resolver, column)
			if err != nil {
				return err
			}
			var e plan.Scalar = &plan.Constant{Value: types.DNull, T: column.Type}
			if text != "" {
				if e, err = k.bind(ctx, c.table, text, column.Type); err != nil {
					return err
				}
			}
			defaults = append(defaults, e)
		}
	}
	if defaults != nil {
		c.defaults, err = NewEvaluator(ctx, k.rt.env, nil, nil, defaults)
	}
	return err
}

func (k *keyChecks) bind(
	ctx context.Context, t *catalog.Table, text catalog.StoredSQL, want *types.T,
) (plan.Scalar, error) {
	if k.rt.env.BindExpression == nil {
		return nil, internalf("a referential action needs %q to be bound", text)
	}
	return k.rt.env.BindExpression(ctx, t, text, want)
}

// computedColumns binds the table's index expressions and partial index predicates.
func (k *keyChecks) computedColumns(ctx context.Context, t *catalog.Table) ([]plan.ColumnValue, error) {
	var computed []plan.ColumnValue
	for _, c := range t.ComputedColumns() {
		e, err := k.bind(ctx, t, c.Computed, nil)
		if err != nil {
			return nil, err
		}
		computed = append(computed, plan.ColumnValue{Column: c.ID, Value: e})
	}
	plan.GuardByPredicates(t, computed)
	return computed, nil
}

// complete computes the generated columns of c.row, which replaces old, and checks its constraints.
func (c *cascade) complete(ctx context.Context, old []types.Datum) error {
	if c.generator != nil {
		// One pass is enough, because generated columns cannot refer to each other.
		out, err := c.generator.Row(c.row)
		if err != nil {
			return err
		}
		for i, id := range c.generated {
			c.row[id-1] = out[i]
		}
	}
	if c.checker != nil {
		out, err := c.checker.Row(c.row)
		if err != nil {
			return err
		}
		for i, name := range c.checks {
			if d := out[i]; !d.Null && !d.Bool() {
				return checkViolation(ctx, c.rt, c.table, name, failingRow(ctx, c.rt, c.table, c.row, nil))
			}
		}
	}
	for i := range c.table.Columns {
		if column := &c.table.Columns[i]; refusesNull(column) && c.row[i].Null && !old[i].Null {
			return notNullViolation(ctx, c.rt, c.table, column, failingRow(ctx, c.rt, c.table, c.row, nil))
		}
	}
	return nil
}

// asOwner makes the owner of a table the current user until restore is called.
func (rt *runtime) asOwner(t *catalog.Table) (restore func()) {
	if rt.env.Roles == nil {
		return func() {}
	}
	return rt.env.Roles.ActAs(t.Owner)
}

// assign sets the constraint's columns of the new row.
func (c *cascade) assign(replacement []types.Datum) (err error) {
	var defaults []types.Datum
	if c.defaults != nil {
		if defaults, err = c.defaults.Row(nil); err != nil {
			return err
		}
	}
	for i, id := range c.fk.Columns {
		switch {
		case !c.fk.Sets(id, replacement == nil):
		case c.action == catalog.SetDefault:
			c.row[id-1] = defaults[i]
		case c.action == catalog.SetNull || replacement[i].Null:
			c.row[id-1] = types.DNull
		default:
			if c.row[id-1], err = c.casts[i].Eval(c.rt.env.Types, replacement[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// cascadeTriggers returns the triggers that the action of a foreign key fires in the referencing table t. They are
// prepared once for the statement.
func (k *keyChecks) cascadeTriggers(
	ctx context.Context, t *catalog.Table, fk *catalog.ForeignKey, event catalog.TriggerEvents, deleted bool,
) (*triggerSet, error) {
	q, id := &k.rt.after, cascadeID{fk.OID, t.ID, event, deleted}
	if q.cascades[id] == nil {
		assigned, err := k.assignedColumns(ctx, t, targetsOf(fk, deleted))
		if err != nil {
			return nil, err
		}
		if q.cascades == nil {
			q.cascades = map[cascadeID]*triggerSet{}
		}
		q.cascades[id] = newTriggerSet(k.rt, t, event, assigned)
	}
	return q.cascades[id], nil
}
