package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// seenRows removes duplicates for WITH RECURSIVE … UNION by remembering all rows returned so far. If they do not fit in
// memory, they are spilled into hash partitions. The rows of each later iteration are then spilled as well, and are
// compared with them one partition at a time at the end of the iteration.
type seenRows struct {
	rt     *runtime
	types  []*types.T
	keys   int       // the number of leading columns that are compared
	store  *rowStore // all seen rows, or those of one partition
	table  *hashTable
	known  *partitioner // the spilled seen rows; nil while they fit in memory
	found  *partitioner // rows of the current iteration
	part   int          // the partition being compared
	reader *runReader   // reads that partition of found, or is nil
	batch  *vector.Batch
	// selection and hashes describe the new rows of a batch.
	selection []int32
	hashes    []uint64
}

func newSeenRows(rt *runtime, ts []*types.T, keys int) *seenRows {
	s := &seenRows{rt: rt, types: ts, keys: keys, store: newRowStore(rt, ts)}
	s.table = newHashTable(s.store, firstNumbers(keys))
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

func (s *seenRows) hash(b *vector.Batch) []uint64 { return s.table.hash(b.Columns[:s.keys], rowsOf(b)) }

// filter returns the rows of a batch that have not been seen before. After spilling has begun it returns none, and
// endRound returns them instead.
func (s *seenRows) filter(b *vector.Batch) (rows, error) {
	hashes := s.hash(b)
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

// add inserts the rows of a batch that are not yet in the hash table, and returns them.
func (s *seenRows) add(b *vector.Batch, hashes []uint64) rows {
	s.selection, s.hashes = s.selection[:0], s.hashes[:0]
	for n := range b.Length {
		if _, added := s.table.findOrAdd(b.Columns[:s.keys], b.Columns, b.Row(n), hashes[n]); added {
			s.selection, s.hashes = append(s.selection, int32(b.Row(n))), append(s.hashes, hashes[n])
		}
	}
	return rows{s.selection, len(s.selection)}
}

// endRound returns the next new rows among those that the finished iteration spilled, or nil if there are no more.
func (s *seenRows) endRound(ctx context.Context) (*vector.Batch, error) {
	if s.known == nil {
		return nil, nil
	}
	for {
		if err := budget.Check(ctx); err != nil {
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
		new := s.add(s.batch, s.hash(s.batch))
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

// nextPart loads the seen rows of the next partition in which the iteration found rows. It returns false if there is
// none.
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
			s.add(s.batch, s.hash(s.batch))
			if err := s.store.charge(); err != nil {
				return false, err
			}
		}
	}
	s.reader = newRunReader(s.rt, s.found.runs[s.part], s.types, true)
	return true, nil
}
