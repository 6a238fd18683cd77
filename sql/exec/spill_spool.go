package exec

import (
	"sort"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// spool keeps rows in the order in which they come, to be read any number of times
// and from anywhere: the last ones in memory, those before them on disk where memory
// is short.
type spool struct {
	rt    *runtime
	types []*types.T
	rows  *rowStore // from row first on
	first int
	run   *run // nil: all rows are in memory
	order []int32
	// pages are chunks of run that were read lately, the next to go first.
	pages   [spoolPages]spoolPage
	oldest  int
	account account // of pages and of the run's index
	bytes   int64   // that all rows take in memory
}

// spoolPages is how many chunks are kept that were read: rows of so many places may be
// used at a time.
const spoolPages = 4

type spoolPage struct {
	rows  *rowStore
	first int // row
}

func newSpool(rt *runtime, ts []*types.T) *spool {
	return &spool{rt: rt, types: ts, rows: newRowStore(rt, ts), account: account{rt: rt}}
}

// length returns how many rows there are.
func (s *spool) length() int { return s.first + s.rows.length }

// reset forgets the rows.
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
	return s.settle()
}

// settle accounts for rows that were appended to s.rows, and writes them to disk if
// they have to go.
func (s *spool) settle() error {
	s.bytes += s.rows.fresh
	fits, err := s.rows.fits()
	if err != nil || fits {
		return err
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
	_, err = s.account.fits(spoolPages*s.run.largest + chunkStartBytes*int64(len(s.run.chunks)))
	return err
}

// at returns where a row is: in a store that stays as it is while one other row is asked
// for, until rows are added.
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

// emit fills a batch with some of the rows from first on, at least one if there is
// any, and returns their number.
func (s *spool) emit(b *vector.Batch, first int) (int, error) {
	rows, i, err := s.at(first)
	if err != nil {
		return 0, err
	}
	return rows.emit(b, i), nil
}

// RowList keeps rows for a session, in memory and on disk, beyond the query that they
// come from. It belongs to one goroutine.
type RowList struct{ spool *spool }

// NewRowList returns a list of rows of the given types, which takes memory and disk
// from env.
func NewRowList(env *Env, ts []*types.T) *RowList {
	return &RowList{newSpool(&runtime{env: env}, ts)}
}

// Append adds a row.
func (l *RowList) Append(row []types.Datum) error {
	l.spool.rows.appendDatums(row)
	return l.spool.settle()
}

// Row returns row n, from 0.
func (l *RowList) Row(n int) ([]types.Datum, error) {
	rows, i, err := l.spool.at(n)
	if err != nil {
		return nil, err
	}
	row := make([]types.Datum, len(rows.columns))
	for c := range row {
		row[c] = rows.columns[c].datum(i)
	}
	return row, nil
}

// Bytes returns how much memory all rows take, or would.
func (l *RowList) Bytes() int64 { return l.spool.bytes }

// Close gives memory and disk back.
func (l *RowList) Close() {
	l.spool.reset()
	l.spool.rt.closeTemporary()
}
