package exec

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// unmodifiedRows keeps UPDATE and DELETE from modifying a row that the transaction has modified since the statement's
// read view. The input's copy of such a row is stale, and index changes computed from it would corrupt the indexes.
//
// As in PostgreSQL, the row is skipped if the statement itself has modified it, either in another CTE or because a join
// yields it several times. If a nested statement has, in a trigger or a volatile function, that is error 27000.
type unmodifiedRows struct {
	rt      *runtime
	primary *rowenc.Layout
	// writer is the writer of the rows. It is nil for the rowTriggers below an operator that has it.
	writer *tableWriter
	reader *rowReader // extracts the old version of each row from the input
	event  catalog.TriggerEvents
	// merge makes a second modification an error instead of skipping it.
	merge bool
	// suspensions is the value of runtime.suspensions when the current rows were found to be unmodified.
	suspensions int

	keys      [][]byte
	selection []int32
	out       vector.Batch
}

func newUnmodifiedRows(
	rt *runtime, primary *rowenc.Layout, reader *rowReader, event catalog.TriggerEvents, merge bool,
) *unmodifiedRows {
	return &unmodifiedRows{rt: rt, primary: primary, reader: reader, event: event, merge: merge}
}

// filter returns the rows of b that may be modified, which can be none. For MERGE it returns error 21000 instead of
// removing a row.
func (u *unmodifiedRows) filter(ctx context.Context, b *vector.Batch) (*vector.Batch, error) {
	rt, w := u.rt, u.writer
	u.suspensions = rt.suspensions
	// Without runtime.ownRows, only the transaction knows which rows the statement has modified.
	tracked := rt.tracksOwnRowsOf(u.primary.Table)
	asksForOwn := w != nil && w.revisits() && !tracked
	if w != nil {
		flush := w.flushPeers
		if asksForOwn {
			flush = w.flush
		}
		if err := flush(ctx); err != nil {
			return nil, err
		}
	}
	if !asksForOwn && !tracked && rt.suspensions == 0 {
		return b, nil
	}
	u.keys = u.keys[:0]
	for n := range b.Length {
		key, err := u.primary.AppendKey(nil, u.reader.read(b.Columns, b.Row(n)))
		if err != nil {
			return nil, err
		}
		u.keys = append(u.keys, key)
	}
	var modified []bool
	if asksForOwn || rt.suspensions > 0 {
		var err error
		if modified, err = rt.env.Txn.Modified(ctx, rt.view, u.keys); err != nil {
			return nil, lockError(err, u.primary.Table)
		}
	}
	inBatch := make(map[string]struct{}, b.Length)
	u.selection = u.selection[:0]
	for n, key := range u.keys {
		_, again := inBatch[string(key)]
		_, own := rt.ownRows[string(key)]
		switch changed := modified != nil && modified[n]; {
		case !again && !own && !changed:
			inBatch[string(key)] = struct{}{}
			u.selection = append(u.selection, int32(b.Row(n)))
		case !again && !own && !asksForOwn:
			return nil, u.modifiedByNestedStatement()
		case u.merge:
			return nil, pgerror.New(pgerror.CardinalityViolation, "MERGE command cannot affect row a second time").
				WithHint("Ensure that not more than one source row matches any one target row.")
		}
	}
	u.out = vector.Batch{Columns: b.Columns, Length: len(u.selection), Selection: u.selection}
	return &u.out, nil
}

// confirm is called just before a row is modified. It returns error 27000 if a nested statement has modified the row
// since filter, for example in a function that a check constraint calls.
func (u *unmodifiedRows) confirm(ctx context.Context, old []types.Datum) error {
	if u.suspensions == u.rt.suspensions {
		return nil
	}
	key, err := u.primary.AppendKey(nil, old)
	if err != nil {
		return err
	}
	modified, err := u.rt.env.Txn.Modified(ctx, u.rt.view, [][]byte{key})
	if err != nil || modified == nil || !modified[0] {
		return lockError(err, u.primary.Table)
	}
	return u.modifiedByNestedStatement()
}

func (u *unmodifiedRows) modifiedByNestedStatement() error {
	if u.merge && u.writer != nil {
		return errModifiedByNestedStatement("updated or deleted")
	}
	return errModifiedByNestedStatement(strings.ToLower(u.event.String()) + "d")
}

// errModifiedByNestedStatement returns error 27000. change is "updated" or "deleted".
func errModifiedByNestedStatement(change string) error {
	return pgerror.Newf(pgerror.TriggeredDataChangeViolation,
		"tuple to be %s was already modified by an operation triggered by the current command", change).
		WithHint("Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.")
}

// revisits reports whether the statement can come upon a row that it has already modified in the writer's table.
func (w *tableWriter) revisits() bool { return w.repeats || w.contested }

// tracksOwnRowsOf reports whether runtime.ownRows has the rows of a table that the statement may come upon again.
func (rt *runtime) tracksOwnRowsOf(t *catalog.Table) bool {
	return rt.tracksOwnRows || rt.trackedMembers[t.ID]
}

// noteOwnRow records in runtime.ownRows that the statement modifies a row.
func (w *tableWriter) noteOwnRow(old []types.Datum) error {
	rt := w.rt
	if !w.revisits() || !rt.tracksOwnRowsOf(w.table) {
		return nil
	}
	key, err := w.primary.AppendKey(w.oldKey[:0], old)
	w.oldKey = key
	if err != nil {
		return err
	}
	if rt.ownRows == nil {
		rt.ownRows = map[string]struct{}{}
	}
	rt.ownRows[string(key)] = struct{}{}
	const entryBytes = 48
	return rt.memory.grow(int64(len(key)) + entryBytes)
}
