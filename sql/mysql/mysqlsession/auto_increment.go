package mysqlsession

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// inserts is the state behind AUTO_INCREMENT, LAST_INSERT_ID() and ROW_COUNT().
type inserts struct {
	lastID, rowCount int64
	// generated holds the first AUTO_INCREMENT values that the running statement has generated.
	generated []int64
	// left is the number of rows that remain in the current batch, and generating is set once one of its rows has
	// needed a generated value.
	left       int
	generating bool
	// skipping is an AUTO_INCREMENT sequence that must still be advanced past largest, the largest value that the
	// INSERT has explicitly supplied for the column so far. It is nil if there is none. Advancing a sequence is a
	// synced write, so it is done once per batch instead of once per row.
	skipping *catalog.Sequence
	largest  int64
}

// AutoIncrement implements mysqltypes.Session. A user who may insert into the table needs no privilege on the sequence.
func (m *session) AutoIncrement(sequence types.OID, given types.Datum, call types.Call) (n int64, err error) {
	ctx, x := m.Types.Ctx, &m.inserts
	q, err := m.Guard.Sequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	if call.First {
		x.left, x.generating = call.Rows, false
	}
	x.left--
	generates := given.Null || (given.I == 0 && m.variables.mode&mysqltypes.ZeroIsValue == 0)
	if generates || (x.skipping != nil && x.skipping.ID != q.ID) {
		if err := m.skipGiven(ctx); err != nil {
			return 0, err
		}
	}
	if !generates {
		x.skipping, x.largest = q, max(x.largest, given.I)
		if x.left <= 0 {
			err = m.skipGiven(ctx)
		}
		return given.I, err
	}
	n, err = m.Sequences.Next(ctx, q, types.Call{First: !x.generating, Rows: max(x.left+1, 1)},
		m.Tx.KV.NewestSeen())
	x.generating = true
	if len(x.generated) < 2*vector.Size {
		x.generated = append(x.generated, n)
	}
	return n, err
}

// skipGiven advances the sequence past the explicit values that have been inserted.
func (m *session) skipGiven(ctx context.Context) error {
	x := &m.inserts
	q, largest := x.skipping, x.largest
	x.skipping, x.largest = nil, 0
	if q == nil {
		return nil
	}
	return m.Sequences.AdvancePast(ctx, q, largest)
}

// notInserted implements exec.Env.NotInserted. It forgets a generated value whose row was not inserted after all.
func (x *inserts) notInserted(value int64) {
	if i := slices.Index(x.generated, value); i >= 0 {
		x.generated = slices.Delete(x.generated, i, i+1)
	}
}

// AfterRun updates ROW_COUNT() and LAST_INSERT_ID() when a portal has run to completion.
func (m *session) AfterRun(ctx context.Context, affected int64, returnsRows bool) error {
	x := &m.inserts
	x.rowCount = affected
	if returnsRows {
		x.rowCount = -1
	}
	if len(x.generated) > 0 {
		x.lastID = x.generated[0]
	}
	return m.skipGiven(ctx)
}

// LastInsertID implements mysqltypes.Session.
func (m *session) LastInsertID() int64 { return m.inserts.lastID }

// SetLastInsertID implements mysqltypes.Session.
func (m *session) SetLastInsertID(id int64) { m.inserts.lastID = id }

// RowCount implements mysqltypes.Session.
func (m *session) RowCount() int64 { return m.inserts.rowCount }

// BeforeRun discards the warnings and generated values of an earlier attempt of the statement.
func (m *session) BeforeRun(plan *plan.Plan) {
	m.diagnostics.beginRun(plan.Strict)
	m.inserts.generated, m.inserts.skipping, m.inserts.largest = m.inserts.generated[:0], nil, 0
}
