package exec

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// IncrementalView writes the stored rows of an incremental materialized view. It can be used any number of times, and
// is not safe for concurrent use.
type IncrementalView struct {
	table *catalog.Table
	shape *incremental.Shape
	// deltas has the delta query for each source, or only that for all rows.
	deltas []*Prepared
	// joinKeys are ordered by their distance.
	joinKeys []joinKeyQuery

	rt      *runtime
	writer  *tableWriter
	groups  *groupWriter // nil unless the query aggregates
	running bool
	// row is a buffer for a stored row, values for a row of a query, and identity for the identity of that.
	row, values []types.Datum
	identity    []byte
}

// baseReads says how the delta query of a view reads the base tables. The zero value is for ordinary reads.
type baseReads uint8

const (
	// validatedReads must still be valid at the commit. They are for REPEATABLE READ, whose snapshot can lack the rows
	// of a transaction that has released its join locks.
	validatedReads baseReads = iota + 1
	// latestReads ignore the snapshot. They are for tables whose writers are locked out.
	latestReads
)

// NewIncrementalView compiles the delta queries of a view, which have the given shape. There must be one for each
// source or, for Fill, the one for all rows. joinKeys has a query for each source and join. computed are the
// expressions of the view's indexes.
func NewIncrementalView(
	ctx context.Context, pool budget.Pool, view *catalog.Table, shape *incremental.Shape, deltas []*plan.Plan,
	joinKeys []JoinKeys, computed []plan.ColumnValue,
) (_ *IncrementalView, err error) {
	v := &IncrementalView{table: view, shape: shape, rt: &runtime{}, row: make([]types.Datum, len(view.Columns))}
	for _, p := range deltas {
		prepared, err := Prepare(ctx, pool, p)
		if err != nil {
			return nil, err
		}
		v.deltas = append(v.deltas, prepared)
	}
	for _, j := range joinKeys {
		q := joinKeyQuery{JoinLock: j.JoinLock}
		if q.query, err = Prepare(ctx, pool, j.Plan); err != nil {
			return nil, err
		}
		for _, c := range j.Plan.Columns {
			q.types = append(q.types, c.Type)
		}
		v.joinKeys = append(v.joinKeys, q)
	}
	slices.SortStableFunc(v.joinKeys, func(a, b joinKeyQuery) int { return a.Distance - b.Distance })
	v.rt.memory.rt, v.rt.writes = v.rt, true
	if v.writer, err = newTableWriter(v.rt, view, computed); err != nil {
		return nil, err
	}
	v.writer.overwrites = true
	if shape.Grouped {
		v.groups, err = newGroupWriter(v.writer, shape)
	}
	return v, err
}

// write calls addRows, and then completes the writes that it has caused.
func (v *IncrementalView) write(ctx context.Context, env *Env, addRows func() error) error {
	if v.running { // Only a function in one of the view's indexes or domains can cause this.
		return pgerror.Newf(pgerror.ObjectInUse,
			"cannot change a table of materialized view %q while the view is being maintained", v.table.Name)
	}
	// The reads of other nodes and of the scan cache would not be made as baseReads requires.
	env.Exchange, env.ScanCache, env.Callers = nil, nil, nil
	rt := v.rt
	rt.env, rt.ctx, rt.view, v.running = env, ctx, env.Txn.ViewOfAllWrites(), true
	rt.execution++
	rt.interrupted.Store(false)
	v.writer.reset()
	defer func() {
		if v.groups != nil {
			v.groups.reset()
		}
		v.writer.account.release()
		v.writer.discard()
		rt.memory.release()
		rt.closeTemporary()
		clear(v.row)
		clear(v.values)
		v.running = false
	}()
	err := addRows()
	if err == nil && v.groups != nil {
		err = v.groups.flush(ctx)
	}
	if err != nil {
		return err
	}
	return v.writer.send(ctx)
}

// Fill stores the result of the view's query. The view must be empty, and the writers of its tables must be locked out.
// Fill changes env.
func (v *IncrementalView) Fill(ctx context.Context, env *Env) error {
	return v.write(ctx, env, func() error {
		env.View, env.baseReads = &v.rt.view, latestReads
		return v.run(ctx, v.deltas[0], env, false, func(row []types.Datum) error { return v.change(ctx, row, 1, nil) })
	})
}

// delta is a set of changes, as the sources of one view see it.
type delta struct {
	rt      *runtime
	sources []sourceChanges
	// sequences select the transaction's own writes before and after the changes.
	sequences [2]int32
}

// env returns the environment for a query in which the changed rows of a source stand for its table, and all tables are
// in the given version. It returns nil if there are no such rows.
func (d *delta) env(source int, version rowVersion) *Env {
	rows := d.sources[source].rows[version]
	if rows == nil || rows.length() == 0 {
		return nil
	}
	env, view := *d.rt.env, d.rt.view
	view.Sequence, env.View = d.sequences[version], &view
	env.TransitionTables = []types.TransitionTable{{Name: incremental.ChangedRows, Rows: rows}}
	if env.Isolation != kvpb.ReadCommitted && !faultinject.Broken(faultinject.ViewJoinsAreValidated) {
		env.baseReads = validatedReads
	}
	return &env
}

// apply removes the rows that involved a changed row before the changes, and then adds those that involve one now. It
// reads the other tables of a join as they were at each of these times, so it never evaluates an expression for a
// combination of rows that has not existed.
func (v *IncrementalView) apply(ctx context.Context, env *Env, changes *viewChanges) error {
	return v.write(ctx, env, func() error {
		sources := make([]sourceChanges, len(v.shape.Sources))
		for i := range sources {
			s, source := &sources[i], &v.shape.Sources[i]
			s.table = changes.table(source.Table.ID)
			if s.table == nil {
				continue
			}
			defer s.release()
			if err := s.collect(v.rt, source); err != nil {
				return err
			}
		}
		d := &delta{v.rt, sources, [...]int32{oldVersion: changes.before, newVersion: v.rt.view.Sequence}}
		if len(v.joinKeys) > 0 && !faultinject.Broken(faultinject.ViewJoinsAreLocked) {
			if err := v.lockJoins(ctx, d); err != nil {
				return err
			}
		}
		for version, sign := range [...]int64{oldVersion: -1, newVersion: 1} {
			for i := range sources {
				env := d.env(i, rowVersion(version))
				if env == nil {
					continue
				}
				// A row that violates a newer constraint of a domain can still be removed.
				change := func(row []types.Datum) error { return v.change(ctx, row, sign, sources[:i]) }
				if err := v.run(ctx, v.deltas[i], env, sign < 0, change); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// run calls emit for each row of a query. The row is valid until emit returns.
func (v *IncrementalView) run(
	ctx context.Context, query *Prepared, env *Env, skipDomainChecks bool, emit func([]types.Datum) error,
) (err error) {
	q, err := query.Start(ctx, env)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, q.Close()) }()
	q.prepared.rt.skipDomainChecks = skipDomainChecks
	q.Expect(0)
	if err := q.Open(ctx); err != nil {
		return err
	}
	v.values = slices.Grow(v.values[:0], len(q.Columns))[:len(q.Columns)]
	for {
		b, err := q.Next(ctx)
		if err != nil || b == nil {
			return err
		}
		for n := range b.Length {
			for i, position := range q.Columns {
				v.values[i] = b.Columns[position].Datum(b.Row(n))
			}
			if err := emit(v.values); err != nil {
				return err
			}
		}
	}
}

// change adds a row of a delta query to the view if sign is 1, and removes it if it is -1. It omits a row that involves
// a change of one of the first sources, because the query for that source has yielded it.
func (v *IncrementalView) change(
	ctx context.Context, values []types.Datum, sign int64, handled []sourceChanges,
) (err error) {
	keyValue := func(i int, _ catalog.ColumnID) types.Datum { return values[i] }
	v.identity = v.identity[:0]
	for i := range v.shape.Sources {
		t, start := v.shape.Sources[i].Table, len(v.identity)
		v.identity, err = appendIdentity(v.identity, t, keyValue)
		if err != nil || (i < len(handled) && handled[i].includes(v.identity[start:])) {
			return err
		}
		values = values[len(t.Primary.Columns):]
	}
	if v.groups != nil {
		return v.groups.change(ctx, sign, v.identity, values)
	}
	copy(v.row, values) // The visible columns come first.
	v.row[v.table.Primary.Columns[0].Column-1] = types.String(string(v.identity))
	if sign < 0 {
		return v.writer.delete(ctx, nil, v.row)
	}
	return v.writer.insert(ctx, v.row)
}
