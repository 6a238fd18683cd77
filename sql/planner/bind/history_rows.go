package bind

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// RowChange is the net effect of a transaction on one row. It is valid only while it is visited.
type RowChange struct {
	// At is the commit timestamp.
	At       hlc.Timestamp
	Old, New RowVersion
}

// RowVersion is a row with the definition that its table had then.
type RowVersion struct {
	Table *catalog.Table
	// Values begins with those of Table.VisibleColumns. It is nil if there is no such row.
	Values []types.Datum
}

// changeList is a call of cairn.row_changes whose arguments have been evaluated.
type changeList struct {
	history      History
	since, until hlc.Timestamp
	// table is the version of the table to whose columns all rows are converted.
	table   *catalog.Table
	columns []*catalog.Column
	// rights are those of the user, or nil. guarded are the columns on which the user's policies depend.
	rights  *catalog.Rights
	guarded []catalog.ColumnID
	// use records the privileges that the references to the columns old and new need, whose IDs are rows.
	use  *relationUse
	rows [2]plan.ColumnID
}

// changeReader is a running changeList. The visitor of History.Changes runs in a coroutine, which Close ends.
type changeReader struct {
	*changeList
	types  *types.Context
	next   func() (*RowChange, error, bool)
	stop   func()
	cancel func()
	row    []types.Datum
	// times are the columns for the last commit timestamp, which is at.
	times [3]types.Datum
	at    hlc.Timestamp
	// versions describes the tables of the last old and the last new row.
	versions [2]tableVersion
}

// tableVersion has, for each column of a changeList, its position in the rows of a version of the table, or -1.
type tableVersion struct {
	table     *catalog.Table
	positions []int
}

// open is a types.RowsFunc.
func (l *changeList) open(c *types.Context, _ []types.Datum) (types.RowSource, error) {
	// A cursor outlives the statement that opens it, so each call of Next passes on the cancellation of its own.
	ctx, cancel := context.WithCancel(budget.WithMeter(context.Background(), c.Meter))
	r := &changeReader{changeList: l, types: c, cancel: cancel}
	r.next, r.stop = budget.Pull(ctx, func(yield func(*RowChange, error) bool) {
		more := true
		err := l.history.Changes(ctx, l.table, l.since, l.until, func(change *RowChange) error {
			more = yield(change, nil)
			if !more {
				return context.Canceled
			}
			return nil
		})
		if more && err != nil {
			yield(nil, err)
		}
	})
	return r, nil
}

// Close implements types.RowCloser.
func (r *changeReader) Close() {
	r.cancel()
	r.stop()
}

// Next implements types.RowSource. A row has the columns of binder.changeColumns.
func (r *changeReader) Next() ([]types.Datum, bool, error) {
	defer context.AfterFunc(r.types.Ctx, r.cancel)()
	change, err, ok := r.next()
	if !ok || err != nil {
		return nil, false, cmp.Or(r.types.Ctx.Err(), err)
	}
	if change.At != r.at {
		// The time is rounded up to a microsecond, so that a read at that time sees the change.
		r.at, r.times[0] = change.At, types.Int(datetime.TimestampOf(r.types.Clock.TimeOf(change.At.Prev()))+1)
		for i, at := range []hlc.Timestamp{change.At.Prev(), change.At} {
			exact, err := types.Parse(r.types, types.Numeric, fmt.Sprintf("%d.%010d", at.WallTime, at.Logical))
			if err != nil {
				return nil, false, err
			}
			r.times[1+i] = exact
		}
	}
	r.row = append(r.row[:0], r.times[:]...)
	err = r.appendSide(change.Old, &r.versions[0])
	if err == nil {
		err = r.appendSide(change.New, &r.versions[1])
	}
	return r.row, err == nil, err
}

// appendSide appends the columns of a changeSide to r.row.
func (r *changeReader) appendSide(row RowVersion, version *tableVersion) (err error) {
	if row.Values != nil && row.Table != version.table {
		if *version, err = r.versionOf(row.Table); err != nil {
			return err
		}
	}
	r.row = append(r.row, types.Bool(row.Values != nil))
	for i, c := range r.columns {
		value := types.DNull
		if row.Values != nil && version.positions[i] >= 0 {
			from := row.Table.Column(c.ID).Type
			if value, err = convertVersion(r.types, from, c.Type, row.Values[version.positions[i]]); err != nil {
				// The original message would quote the value, which a policy may hide.
				return pgerror.Newf(pgerror.DatatypeMismatch,
					"a value of column %q cannot be converted from type %s to %s", c.Name, from, c.Type).
					WithDetail("The column had type %s at %s.", from,
						row.Table.ModificationTime.Time().Format(plan.TimeLayout)).
					WithHint("List the changes before and after the change of the type separately.")
			}
		}
		r.row = append(r.row, value)
	}
	return nil
}

// versionOf locates the columns in a version of the table. The error is 42501 if the present privileges and policies
// cannot be applied to that version.
func (l *changeList) versionOf(t *catalog.Table) (tableVersion, error) {
	v, own := tableVersion{table: t}, t.VisibleColumns()
	for _, c := range l.columns {
		at := slices.IndexFunc(own, func(o *catalog.Column) bool { return o.ID == c.ID })
		if slices.Contains(l.guarded, c.ID) && (at < 0 || !own[at].Type.Equal(c.Type)) {
			return v, catalog.Denied(l.table).
				WithDetail("A policy depends on column %q, which was added or changed in this period.", c.Name)
		}
		v.positions = append(v.positions, at)
	}
	if l.rights == nil {
		return v, nil
	}
	return v, l.rights.RequireUnchanged(t)
}
