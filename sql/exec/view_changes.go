package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// The table writers of a statement record their changes to the base tables of incremental views. The statement applies
// them to the views when it ends, before another statement runs inside it, and whenever they exceed maxChangeBytes. So
// all other statements find the views up to date, and a savepoint never separates a change from its effect on a view.

// ViewMaintainer gives the executor access to the incremental views of a session.
type ViewMaintainer interface {
	// WithView locks a view and its base tables, and calls apply as the view's owner with the environment for the
	// view's plans. It does nothing if the view has been dropped.
	WithView(ctx context.Context, view catalog.ID, apply func(*IncrementalView, *Env) error) error
}

// maxChangeBytes limits the memory of the recorded changes, and that of the groups that they affect.
const maxChangeBytes = 4 << 20

// viewChanges are the changes of a statement that have not been applied to the views.
type viewChanges struct {
	tables []*changedTable
	// before is the sequence number of the transaction's last write before the changes.
	before int32
	memory account
}

// changedTable holds the net changes of one table.
type changedTable struct {
	layout *rowenc.Layout
	rows   []changedRow
	// positions maps the part of an identity that a row contributes to the row's position in rows.
	positions map[string]int
}

// changedRow is a row's entry in the primary index. A value is nil if the row did not or does not exist.
type changedRow struct {
	key    []byte
	values [2][]byte // indexed by rowVersion
}

// rowVersion selects the rows before or after the changes.
type rowVersion int

const (
	oldVersion rowVersion = iota
	newVersion
)

const changedRowBytes = 160

func (c *viewChanges) table(id catalog.ID) *changedTable {
	if i := slices.IndexFunc(c.tables, func(t *changedTable) bool { return t.layout.Table.ID == id }); i >= 0 {
		return c.tables[i]
	}
	return nil
}

// reset discards the changes.
func (c *viewChanges) reset() {
	if c.tables != nil {
		c.memory.release()
		*c = viewChanges{}
	}
}

// recordChange records the change of old to row, either of which may be nil, for the table's incremental views. The
// writer must queue the change next, without evaluating an expression in between.
func (w *tableWriter) recordChange(ctx context.Context, old, row []types.Datum) error {
	rt, c := w.rt, &w.rt.viewChanges
	if len(w.table.MaintainedViews) == 0 {
		return nil
	}
	if rt.env.Views == nil || w.loaders != nil {
		return internalf("a write to table %s that cannot maintain its views", w.table.Name)
	}
	if c.memory.used > maxChangeBytes {
		if err := rt.maintainViews(ctx); err != nil {
			return err
		}
	}
	if c.tables == nil {
		c.before, c.memory.rt = rt.env.Txn.ViewOfAllWrites().Sequence, rt
	}
	t := c.table(w.table.ID)
	if t == nil {
		t = &changedTable{layout: w.primary, positions: map[string]int{}}
		c.tables = append(c.tables, t)
	}
	for version, values := range [...][]types.Datum{oldVersion: old, newVersion: row} {
		if values == nil {
			continue
		}
		bytes, err := t.record(w, rowVersion(version), values)
		if err == nil {
			err = c.memory.grow(bytes)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// record notes that a row has been removed (oldVersion) or added (newVersion), and returns the memory that this takes.
func (t *changedTable) record(w *tableWriter, version rowVersion, row []types.Datum) (int64, error) {
	value := func(_ int, c catalog.ColumnID) types.Datum { return row[c-1] }
	identity, err := appendIdentity(nil, t.layout.Table, value)
	if err != nil {
		return 0, err
	}
	i, known := t.positions[string(identity)]
	if !known {
		key, err := t.layout.AppendKey(nil, row)
		if err != nil {
			return 0, err
		}
		i, t.rows = len(t.rows), append(t.rows, changedRow{key: key})
		t.positions[string(identity)] = i
	}
	values := &t.rows[i].values
	if known && version == oldVersion {
		values[newVersion] = nil // The views have never seen this version.
		return 0, nil
	}
	values[version], err = w.encoder.Inline(w.rt.env.Types, row)
	return int64(changedRowBytes + 2*len(identity) + len(values[version])), err
}

// appendIdentity appends the encoding of a row's primary key. value returns the key's column number i, which is c.
func appendIdentity(
	b []byte, t *catalog.Table, value func(i int, c catalog.ColumnID) types.Datum,
) (_ []byte, err error) {
	for i, c := range t.Primary.Columns {
		if b, err = rowenc.AppendKey(b, t.Column(c.Column).Type, value(i, c.Column), false); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// maintainViews applies the recorded changes to the views. An error also fails the statement if a routine handles it.
func (rt *runtime) maintainViews(ctx context.Context) error {
	if rt.viewChanges.tables == nil {
		return nil
	}
	rt.endCall()
	changes := rt.viewChanges
	rt.viewChanges = viewChanges{}
	defer changes.reset()
	var views []catalog.ID
	for _, t := range changes.tables {
		views = append(views, t.layout.Table.MaintainedViews...)
	}
	slices.Sort(views)
	err := rt.sendPending(ctx)
	for _, id := range slices.Compact(views) {
		if err == nil {
			err = rt.env.Views.WithView(ctx, id, func(v *IncrementalView, env *Env) error {
				return v.apply(ctx, env, &changes)
			})
		}
	}
	rt.failure = err
	return err
}

// sourceChanges are the changes of a table that matter to one reference in a view's query.
type sourceChanges struct {
	table *changedTable
	// matters is set for each of the table's rows that differs in a column that the reference uses.
	matters []bool
	// rows has the versions of those rows, in the form of the plan.Input.
	rows [2]*spool
}

// includes reports whether the changes include the row with the given part of an identity.
func (s *sourceChanges) includes(identity []byte) bool {
	if s.table == nil {
		return false
	}
	i, ok := s.table.positions[string(identity)]
	return ok && s.matters[i]
}

// collect selects and decodes the changes. The caller must call release, even after an error.
func (s *sourceChanges) collect(rt *runtime, source *incremental.Source) error {
	decoder, err := rowenc.NewDecoder(s.table.layout, source.Used)
	if err != nil {
		return err
	}
	ts := make([]*types.T, len(source.Columns))
	for i, c := range source.Columns {
		ts[i] = source.Table.Column(c).Type
	}
	var used [2][]types.Datum
	for version := range used {
		used[version], s.rows[version] = make([]types.Datum, len(source.Used)), newSpool(rt, ts)
	}
	input := slices.Repeat([]types.Datum{types.DNull}, len(ts))
	s.matters = make([]bool, len(s.table.rows))
	for i, r := range s.table.rows {
		for version, value := range r.values {
			if value == nil {
				s.matters[i] = true
			} else if err := decoder.Decode(r.key, value, used[version]); err != nil {
				return err
			}
		}
		for j, t := range decoder.Types() {
			s.matters[i] = s.matters[i] || !identical(t, used[oldVersion][j], used[newVersion][j])
		}
		for version, value := range r.values {
			if value == nil || !s.matters[i] {
				continue
			}
			for j, c := range source.Used {
				input[slices.Index(source.Columns, c)] = used[version][j]
			}
			if err := s.rows[version].addRow(input); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *sourceChanges) release() {
	for _, rows := range s.rows {
		if rows != nil {
			rows.reset()
		}
	}
}
