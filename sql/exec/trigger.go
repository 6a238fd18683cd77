package exec

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// triggerSet holds the triggers that one kind of change to one relation can fire. It belongs to an operator, or to a
// referential action.
//
// Its methods take rows in the layout of rowenc, and nil for a row that the event does not have. Trigger functions see
// only the visible columns.
type triggerSet struct {
	rt       *runtime
	table    *catalog.Table
	event    catalog.TriggerEvents
	assigned []catalog.ColumnID // as in plan.Update
	// before has the BEFORE ROW triggers or, for a view, the INSTEAD OF triggers.
	before, after, beforeStatement, afterStatement []*trigger
	visible                                        []*catalog.Column
	// unassignedKeys are the key columns that only a BEFORE trigger can change.
	unassignedKeys []*catalog.Column
	// keepsOld and keepsNew say which transition tables the triggers need.
	keepsOld, keepsNew bool
	// capture, if set, adds a change to the transition tables of the table that the statement names, instead of those
	// of this member of its hierarchy.
	capture func(old, row []types.Datum) error
	// withoutKeys is set for the deletion of a row that moves to another partition, whose foreign keys the caller
	// handles.
	withoutKeys bool
	partition   *partitionCheck                  // see requireSamePartition
	functions   map[catalog.ID]*catalog.Function // plan.Plan.TriggerFunctions

	// rowType is the relation's row type, and fieldTypes are the types of its fields. They are looked up for the first
	// call.
	rowType    *types.T
	fieldTypes []*types.T
	schemaName string

	queued  queuedRows
	scratch []types.Datum
}

// trigger is a trigger with its compiled WHEN condition.
type trigger struct {
	*catalog.Trigger
	// when is compiled when it is first needed. execution is the one to which it is attached.
	when      *Evaluator
	execution uint64
	event     types.TriggerEvent
	rows      triggerRows
}

// newTriggerSet returns the triggers for an event, or nil if the relation has none.
func newTriggerSet(
	rt *runtime, t *catalog.Table, event catalog.TriggerEvents, assigned []catalog.ColumnID,
) *triggerSet {
	if !t.Triggers.MayFire(event) {
		return nil
	}
	s := &triggerSet{rt: rt, table: t, event: event, assigned: assigned, visible: t.VisibleColumns()}
	matching := func(timing catalog.TriggerTiming, forEachRow bool) (found []*trigger) {
		for _, d := range t.Triggers.Matching(timing, forEachRow, event, assigned) {
			found = append(found, &trigger{Trigger: d})
			s.keepsOld, s.keepsNew = s.keepsOld || d.OldTable != "", s.keepsNew || d.NewTable != ""
		}
		return found
	}
	s.before = append(matching(catalog.Before, true), matching(catalog.InsteadOf, true)...)
	s.after, s.afterStatement = matching(catalog.After, true), matching(catalog.After, false)
	s.beforeStatement = matching(catalog.Before, false)
	for _, c := range s.visible {
		if len(s.before) > 0 && !slices.Contains(assigned, c.ID) && plan.AssignsKey(t, []catalog.ColumnID{c.ID}) {
			s.unassignedKeys = append(s.unassignedKeys, c)
		}
	}
	return s
}

// triggerSet is newTriggerSet for a node of the plan.
func (b *builder) triggerSet(t *catalog.Table, event catalog.TriggerEvents, assigned []catalog.ColumnID) *triggerSet {
	var s *triggerSet
	switch m := b.member; {
	case m == nil:
		s = newTriggerSet(b.rt, t, event, assigned)
	case m.id.moved:
		s = m.triggerSet(t, event, catalog.OnUpdate, assigned)
	default:
		s = m.triggerSet(t, event, event, assigned)
	}
	if s != nil {
		b.triggers, s.functions = true, b.plan.TriggerFunctions
	}
	return s
}

// hasBefore reports whether the set, which may be nil, has BEFORE ROW triggers.
func (s *triggerSet) hasBefore() bool { return s != nil && len(s.before) > 0 }

// fires reports whether a trigger is enabled in this session and its WHEN condition holds.
func (s *triggerSet) fires(ctx context.Context, t *trigger, old, row []types.Datum) (bool, error) {
	if !t.Firing.Fires(s.rt.env.Replica) {
		return false, nil
	}
	if t.When == "" {
		return true, nil
	}
	leave, skip, err := s.rt.env.Roles.EnterCondition(ctx, s.table, t.Trigger)
	if err != nil {
		return false, err
	}
	defer leave()
	if skip {
		return false, nil
	}
	if t.when == nil {
		if err := s.compileCondition(ctx, t); err != nil {
			return false, err
		}
	}
	own := t.when.rt
	own.env, own.ctx = s.rt.env, ctx
	if t.execution != s.rt.execution {
		t.execution = s.rt.execution
		own.execution++
	}
	width := len(s.table.Columns)
	for _, c := range s.visible {
		if old != nil {
			t.when.batch.Columns[c.ID-1].Set(0, old[c.ID-1])
		}
		if row != nil {
			t.when.batch.Columns[width+int(c.ID)-1].Set(0, row[c.ID-1])
		}
	}
	out, err := t.when.Row(nil)
	return err == nil && !out[0].Null && out[0].Bool(), err
}

func (s *triggerSet) compileCondition(ctx context.Context, t *trigger) error {
	condition, err := s.rt.env.BindTriggerCondition(ctx, s.table, t.When)
	if err != nil {
		return err
	}
	ts := columnTypes(s.table)
	t.when, err = NewEvaluator(ctx, s.rt.env, firstColumnIDs(2*len(ts)), slices.Concat(ts, ts),
		[]plan.Scalar{condition})
	return err
}

// fireBefore calls the BEFORE ROW or INSTEAD OF triggers, and changes row to the one that they return. It reports false
// if a trigger has skipped the change.
func (s *triggerSet) fireBefore(ctx context.Context, old, row []types.Datum) (bool, error) {
	for _, t := range s.before {
		if fires, err := s.fires(ctx, t, old, row); err != nil {
			return false, err
		} else if !fires {
			continue
		}
		fields := s.fields(row)
		for i := range fields {
			if s.visible[i].Generated != "" {
				fields[i] = types.DNull // It is computed after the last trigger.
			}
		}
		result, err := s.call(ctx, t, s.fields(old), fields, s.originOf(old, row), nil)
		if err != nil || result.Null {
			return false, err
		}
		if row == nil {
			continue
		}
		returned := result.Tuple().Elems
		if len(returned) != len(s.visible) {
			return false, pgerror.New(pgerror.DatatypeMismatch,
				"returned row structure does not match the structure of the triggering table")
		}
		for i, c := range s.visible {
			if c.Generated == "" {
				row[c.ID-1] = returned[i]
			}
		}
		if err := s.requireSamePartition(ctx, t, row); err != nil {
			return false, err
		}
	}
	return true, nil
}

// fields returns the visible columns of a row in a new slice, or nil if row is nil.
func (s *triggerSet) fields(row []types.Datum) []types.Datum {
	if row == nil {
		return nil
	}
	return s.appendFields(make([]types.Datum, 0, len(s.visible)), row)
}

func (s *triggerSet) appendFields(fields, row []types.Datum) []types.Datum {
	if row != nil {
		for _, c := range s.visible {
			fields = append(fields, row[c.ID-1])
		}
	}
	return fields
}

// rowOf is the inverse of fields. The invisible columns of the result are NULL.
func (s *triggerSet) rowOf(fields []types.Datum) []types.Datum {
	if fields == nil {
		return nil
	}
	row := slices.Repeat([]types.Datum{types.DNull}, len(s.table.Columns))
	for i, c := range s.visible {
		row[c.ID-1] = fields[i]
	}
	return row
}

// describe looks up the names and types that trigger functions see.
func (s *triggerSet) describe(ctx context.Context) error {
	if s.rowType != nil {
		return nil
	}
	d, err := catalog.RowTypeDescriptor(ctx, s.rt.env.Resolver, s.table)
	if err != nil {
		return err
	}
	s.rowType, s.schemaName = d.T(), d.SchemaName
	for _, f := range s.rowType.Fields {
		s.fieldTypes = append(s.fieldTypes, f.Type)
	}
	return nil
}

func (s *triggerSet) tuple(fields []types.Datum) types.Datum {
	if fields == nil {
		return types.DNull
	}
	return types.TupleOf(&types.Tuple{Type: s.rowType, Types: s.fieldTypes, Elems: fields})
}

// call calls a trigger's function with the fields of the old and the new row, of which it takes ownership. changes
// supplies the transition tables of an AFTER trigger.
func (s *triggerSet) call(
	ctx context.Context, t *trigger, old, row []types.Datum, origin rowOrigin, changes *tableChanges,
) (types.Datum, error) {
	if err := budget.Check(ctx); err != nil {
		return types.DNull, err
	}
	if err := s.describe(ctx); err != nil {
		return types.DNull, err
	}
	t.rows = triggerRows{s, t.Timing, old, row, origin}
	t.event = types.TriggerEvent{
		Name: t.Name, Arguments: t.Arguments, When: t.Timing.String(), Operation: s.event.String(),
		ForEachRow: t.ForEachRow, Table: types.OID(s.table.ID), TableSchema: s.schemaName, TableName: s.table.Name,
		RowType: s.rowType, Old: s.tuple(old), New: s.tuple(row), Rows: &t.rows, Planned: s.functions[t.Function],
	}
	if t.OldTable != "" || t.NewTable != "" {
		t.event.TransitionTables = changes.transitionTables(s, t)
	}
	env := s.rt.env
	if env.Statistics {
		defer s.rt.after.measure(s.table, t.Trigger, time.Now())
	}
	callers, depth := env.Callers, len(env.Callers.firing)
	callers.firing = append(callers.firing, s.table)
	env.Types.TriggerDepth++
	defer func() {
		callers.firing, t.event = slices.Delete(callers.firing, depth, depth+1), types.TriggerEvent{}
		t.rows = triggerRows{}
		env.Types.TriggerDepth--
	}()
	var result types.Datum
	var err error
	if t.Function < catalog.FirstUserID && t.Function != catalog.CatalogWriteFunction {
		result, err = s.callBuiltin(t.Function, &t.event)
	} else {
		leave, refusal := env.Roles.EnterTrigger(ctx, s.table, t.Trigger)
		if refusal != nil {
			return types.DNull, refusal
		}
		result, err = env.Types.Session().CallTrigger(ctx, types.OID(t.Function), &t.event)
		leave()
	}
	if err != nil {
		return types.DNull, s.rt.earlierViolationOr(ctx, err)
	}
	return result, s.rt.failure
}

// earlierViolationOr is called when a trigger has failed with err. It returns the unique violation of an earlier row
// instead, if one is among the pending writes, because PostgreSQL would not have fired the trigger then.
func (rt *runtime) earlierViolationOr(ctx context.Context, err error) error {
	if _, ok := errors.AsType[*pgerror.Error](err); !ok || rt.failure != nil || ctx.Err() != nil {
		return rt.outcome(err)
	}
	if pgerror.Code(rt.sendPending(ctx)) != pgerror.UniqueViolation {
		rt.failure = nil
	}
	return rt.outcome(err)
}

// lockIfKeyChanged locks a row FOR UPDATE if its new version has another value in a key. A row has only been locked FOR
// NO KEY UPDATE if the statement assigns no key column, but a BEFORE trigger can change any column.
func (s *triggerSet) lockIfKeyChanged(ctx context.Context, old, row []types.Datum) error {
	changed := func(c *catalog.Column) bool { return !identical(c.Type, old[c.ID-1], row[c.ID-1]) }
	if !s.hasBefore() || !slices.ContainsFunc(s.unassignedKeys, changed) {
		return nil
	}
	locker := newRowLocker(s.rt, s.table, plan.Locking{Strength: kvpb.LockUpdate})
	locker.batch.Latest = s.rt.env.Isolation == kvpb.ReadCommitted // The row may be newer than the snapshot.
	key, err := locker.primary.AppendKey(nil, old)
	if err == nil {
		_, err = locker.lockKeys(ctx, [][]byte{key})
	}
	return err
}

// FireTruncateTriggers calls the BEFORE or the AFTER triggers of a table for TRUNCATE.
func FireTruncateTriggers(ctx context.Context, env *Env, t *catalog.Table, timing catalog.TriggerTiming) error {
	s := newTriggerSet(&runtime{env: env, ctx: ctx, execution: 1}, t, catalog.OnTruncate, nil)
	switch {
	case s == nil:
		return nil
	case timing == catalog.Before:
		return s.fireAll(ctx, s.beforeStatement)
	}
	return s.fireAll(ctx, s.afterStatement)
}

// fireAll calls statement-level triggers that have no transition tables.
func (s *triggerSet) fireAll(ctx context.Context, triggers []*trigger) error {
	for _, t := range triggers {
		fires, err := s.fires(ctx, t, nil, nil)
		if fires {
			_, err = s.call(ctx, t, nil, nil, rowOrigin{}, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
