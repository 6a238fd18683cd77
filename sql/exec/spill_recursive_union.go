package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// seenRows are the rows that WITH RECURSIVE … UNION has found, of which it returns
// none twice. Where memory is short they lie on disk, apart by their hashes; what a
// round finds waits there too, and is compared with them partition by partition when
// the round has ended.
type seenRows struct {
	rt     *runtime
	types  []*types.T
	store  *rowStore // all rows, or those of a partition
	table  *hashTable
	known  *partitioner // nil: they are in memory
	found  *partitioner // of the present round
	part   int          // the partition being compared
	reader *runReader   // of found; nil: none
	batch  *vector.Batch
	// selection are the new rows of a batch, hashes theirs.
	selection []int32
	hashes    []uint64
}

func newSeenRows(rt *runtime, ts []*types.T) *seenRows {
	s := &seenRows{rt: rt, types: ts, store: newRowStore(rt, ts)}
	s.table = newHashTable(s.store, firstNumbers(len(ts)))
	return s
}

func (s *seenRows) reset() {
	s.forget()
	if s.known == nil {
		return
	}
	if s.reader != nil {
		s.reader.close()
	}
	s.known.reset()
	s.found.reset()
	s.known, s.found, s.reader, s.part = nil, nil, nil, 0
}

func (s *seenRows) forget() {
	s.store.reset()
	s.table.reset()
}

// filter returns the rows of a batch that were not seen before, as far as that can be
// said before the round ends.
func (s *seenRows) filter(b *vector.Batch) (rows, error) {
	hashes := s.table.hash(b.Columns, rowsOf(b))
	if s.known != nil {
		return rows{}, s.found.add(b.Columns, rowsOf(b), hashes, 0)
	}
	new := s.add(b, hashes)
	fits, err := s.store.fits()
	if err != nil || fits {
		return new, err
	}
	s.known, s.found = newPartitioner(s.rt, s.types), newPartitioner(s.rt, s.types)
	err = s.known.write(s.store, s.table.hashes, 0)
	s.forget()
	return new, err
}

// add adds the rows of a batch that the table doesn't have, and returns them.
func (s *seenRows) add(b *vector.Batch, hashes []uint64) rows {
	s.selection, s.hashes = s.selection[:0], s.hashes[:0]
	for n := range b.Length {
		if _, added := s.table.findOrAdd(b.Columns, b.Columns, b.Row(n), hashes[n]); added {
			s.selection, s.hashes = append(s.selection, int32(b.Row(n))), append(s.hashes, hashes[n])
		}
	}
	return rows{s.selection, len(s.selection)}
}

// endRound returns new rows of the round that has ended, nil when there are no more.
func (s *seenRows) endRound(ctx context.Context) (*vector.Batch, error) {
	if s.known == nil {
		return nil, nil
	}
	for {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if s.reader == nil {
			if more, err := s.nextPart(); err != nil || !more {
				return nil, err
			}
		}
		if err := s.reader.next(s.batch); err != nil {
			return nil, err
		}
		if s.batch.Length == 0 {
			s.forget()
			if err := s.known.flush(0); err != nil {
				return nil, err
			}
			s.reader, s.found.runs[s.part] = nil, nil
			s.part++
			continue
		}
		new := s.add(s.batch, s.table.hash(s.batch.Columns, rowsOf(s.batch)))
		if err := s.store.charge(); err != nil {
			return nil, err
		}
		if new.n == 0 {
			continue
		}
		if err := s.known.add(s.batch.Columns, new, s.hashes, 0); err != nil {
			return nil, err
		}
		s.batch.Selection, s.batch.Length = new.selection, new.n
		return s.batch, nil
	}
}

// nextPart reads what is known of the next partition in which the round found rows;
// false if there is none.
func (s *seenRows) nextPart() (bool, error) {
	if s.part == 0 {
		if err := s.found.flush(0); err != nil {
			return false, err
		}
		s.batch = &vector.Batch{Columns: newVectors(s.types)}
	}
	for s.part < fanOut && s.found.runs[s.part] == nil {
		s.part++
	}
	if s.part == fanOut {
		s.part = 0
		return false, nil
	}
	if r := s.known.runs[s.part]; r != nil {
		known := newRunReader(s.rt, r, s.types, false)
		for {
			if err := known.next(s.batch); err != nil {
				return false, err
			}
			if s.batch.Length == 0 {
				break
			}
			s.add(s.batch, s.table.hash(s.batch.Columns, rowsOf(s.batch)))
			if err := s.store.charge(); err != nil {
				return false, err
			}
		}
	}
	s.reader = newRunReader(s.rt, s.found.runs[s.part], s.types, true)
	return true, nil
}
