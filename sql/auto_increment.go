package sql

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
	"github.com/cairndb/cairn/sql/vector"
)

// inserts is the state behind AUTO_INCREMENT, LAST_INSERT_ID() and ROW_COUNT().
type inserts struct {
	lastID, rowCount int64
	// generated holds the first AUTO_INCREMENT values that the running statement has generated.
	drawn []int64
	// left is the number of rows that remain in the current batch, and generating is set once one of its rows has
	// needed a generated value.
	left    int
	drawing bool
	// skipping is a sequence that must still be advanced past largest, the largest explicit value inserted so far.
	// Advancing it is a synced write, so that is done once per batch.
	skipping *catalog.Sequence
	largest  int64
}

// AutoIncrement implements mysqltypes.Session. A user who may insert into the table needs no privilege on the sequence.
func (s *Session) AutoIncrement(sequence types.OID, given types.Datum, call types.Call) (n int64, err error) {
	ctx, x := s.types.Ctx, &s.inserts
	q, err := s.sequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	if call.First {
		x.left, x.drawing = call.Rows, false
	}
	x.left--
	draws := given.Null || given.I == 0 && s.variables.mode&mysqltypes.ZeroIsValue == 0
	if draws || x.skipping != nil && x.skipping.ID != q.ID {
		if err := s.skipGiven(ctx); err != nil {
			return 0, err
		}
	}
	if !draws {
		if x.skipping, x.largest = q, max(x.largest, given.I); x.left <= 0 {
			err = s.skipGiven(ctx)
		}
		return given.I, err
	}
	n, err = s.sequences.Next(ctx, q, types.Call{First: !x.drawing, Rows: max(x.left+1, 1)})
	if x.drawing = true; len(x.drawn) < 2*vector.Size {
		x.drawn = append(x.drawn, n)
	}
	return n, err
}

// skipGiven advances the sequence past the explicit values that have been inserted.
func (s *Session) skipGiven(ctx context.Context) error {
	x := &s.inserts
	q, largest := x.skipping, x.largest
	if x.skipping, x.largest = nil, 0; q == nil {
		return nil
	}
	return s.sequences.Skip(ctx, q, largest)
}

// notInserted implements exec.Env.NotInserted. It forgets a generated value whose row was not inserted after all.
func (x *inserts) notInserted(value int64) {
	if i := slices.Index(x.drawn, value); i >= 0 {
		x.drawn = slices.Delete(x.drawn, i, i+1)
	}
}

// afterRun updates ROW_COUNT() and LAST_INSERT_ID() when a portal has run to completion.
func (s *Session) ended(ctx context.Context, p *portal) error {
	x := &s.inserts
	if x.rowCount = p.affected; p.columns != nil {
		x.rowCount = -1
	}
	if len(x.drawn) > 0 {
		x.lastID = x.drawn[0]
	}
	return s.skipGiven(ctx)
}

// LastInsertID implements mysqltypes.Session.
func (s *Session) LastInsertID() int64 { return s.inserts.lastID }

// SetLastInsertID implements mysqltypes.Session.
func (s *Session) SetLastInsertID(id int64) { s.inserts.lastID = id }

// RowCount implements mysqltypes.Session.
func (s *Session) RowCount() int64 { return s.inserts.rowCount }

var _ mysqltypes.Session = (*Session)(nil)
