package exec

import (
	"sort"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// spool buffers rows in insertion order for repeated random access. If they do not fit in memory, the earlier rows are
// spilled to disk and only the latest remain in memory.
type spool struct {
	rt    *runtime
	types []*types.T
	rows  *rowStore // the rows in memory; the earlier ones, numbered below first, are on disk
	first int
	run   *run // nil while all rows are in memory
	order []int32
	// pages caches recently read chunks of run. oldest is the next one to be evicted.
	pages   [spoolPages]spoolPage
	oldest  int
	account account // memory of pages and of the run's chunk index
	bytes   int64   // in-memory size of all rows, including spilled ones
}

// spoolPages is the number of spilled chunks that a spool caches. A reader can alternate between that many places in
// the spool, such as the current row and the edges of its window frame, without reading from disk each time.
const spoolPages = 4

type spoolPage struct {
	rows  *rowStore
	first int // number of the page's first row
}

func newSpool(rt *runtime, ts []*types.T) *spool {
	return &spool{rt: rt, types: ts, rows: newRowStore(rt, ts), account: account{rt: rt}}
}

// length returns the number of rows.
func (s *spool) length() int { return s.first + s.rows.length }

// reset discards the rows.
func (s *spool) reset() {
	s.rows.reset()
	s.bytes = 0
	if s.run == nil {
		return
	}
	s.run.release()
	s.run, s.first, s.order, s.pages = nil, 0, nil, [spoolPages]spoolPage{}
	s.account.release()
}

// add appends rows.
func (s *spool) add(columns []*vector.Vector, r rows) error {
	s.rows.appendVectors(columns, r)
	return s.chargeOrSpill()
}

// addRow appends one row.
func (s *spool) addRow(row []types.Datum) error {
	s.rows.appendDatums(row)
	return s.chargeOrSpill()
}

// row returns a copy of row n.
func (s *spool) row(n int) ([]types.Datum, error) {
	rows, i, err := s.at(n)
	if err != nil {
		return nil, err
	}
	row := make([]types.Datum, len(rows.columns))
	for c := range row {
		row[c] = rows.columns[c].datum(i)
	}
	return row, nil
}

// chargeOrSpill charges the rows that were appended to s.rows, and spills them if they do not fit.
func (s *spool) chargeOrSpill() error {
	s.bytes += s.rows.uncharged
	fits, err := s.rows.fits()
	if err != nil || fits {
		return err
	}
	return s.spill()
}

// spill writes the rows that are in memory to disk. The query must have a Disk.
func (s *spool) spill() error {
	if s.rows.length == 0 {
		return nil
	}
	if invariants.Enabled && s.rt.env.Disk == nil {
		invariants.Violated("a query without a disk spills %d rows", s.rows.length)
	}
	if s.run == nil {
		s.run = s.rt.newRun()
		s.run.indexed = true
	}
	s.order = s.order[:0]
	for row := range s.rows.length {
		s.order = append(s.order, int32(row))
	}
	if err := s.run.write(s.rows, s.order); err != nil {
		return err
	}
	s.first += s.rows.length
	s.rows.reset()
	const chunkStartBytes = 16
	s.account.release()
	_, err := s.account.fits(spoolPages*s.run.largest + chunkStartBytes*int64(len(s.run.chunks)))
	return err
}

// at returns the store that holds a row, and the row's position in it. The result stays valid during one further call
// of at, but not after rows are added.
func (s *spool) at(row int) (*rowStore, int, error) {
	if row >= s.first {
		return s.rows, row - s.first, nil
	}
	for i := range s.pages {
		p := &s.pages[i]
		if p.rows != nil && row >= p.first && row < p.first+p.rows.length {
			if i == s.oldest {
				s.oldest = (s.oldest + 1) % spoolPages
			}
			return p.rows, row - p.first, nil
		}
	}
	chunks := s.run.chunks
	chunk := chunks[sort.Search(len(chunks), func(i int) bool { return chunks[i].row > int64(row) })-1]
	p := &s.pages[s.oldest]
	s.oldest = (s.oldest + 1) % spoolPages
	if p.rows == nil {
		p.rows = newRowStore(s.rt, s.types)
	}
	if _, err := s.run.read(p.rows, chunk.at); err != nil {
		p.rows = nil
		return nil, 0, err
	}
	p.first = int(chunk.row)
	return p.rows, row - p.first, nil
}

// emit fills a batch with rows starting at number first, and returns their count. It returns at least one row if any
// remain.
func (s *spool) emit(b *vector.Batch, first int) (int, error) {
	rows, i, err := s.at(first)
	if err != nil {
		return 0, err
	}
	return rows.emit(b, i), nil
}

// RowList stores rows for a session beyond the end of the query that produced them, and spills them if necessary. It is
// not safe for concurrent use.
type RowList struct{ spool *spool }

// NewRowList returns an empty list of rows of the given types, which uses the Memory and Disk of env.
func NewRowList(env *Env, ts []*types.T) *RowList {
	return &RowList{newSpool(&runtime{env: env}, ts)}
}

// Append adds a row.
func (l *RowList) Append(row []types.Datum) error { return l.spool.addRow(row) }

// Row returns row n, counting from 0.
func (l *RowList) Row(n int) ([]types.Datum, error) { return l.spool.row(n) }

// Bytes returns the in-memory size of all rows, including those that were spilled.
func (l *RowList) Bytes() int64 { return l.spool.bytes }

// Close releases the list's memory and disk space.
func (l *RowList) Close() {
	l.spool.reset()
	l.spool.rt.closeTemporary()
}
