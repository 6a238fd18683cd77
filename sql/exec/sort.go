package exec

import (
	"context"
	"math"
	"strconv"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// sorter executes plan.Sort, with an optional limit. If the input is already sorted by a prefix of the keys, it sorts
// each group of rows with an equal prefix separately (incremental sort).
type sorter struct {
	hedged *hedge // the hedge whose budget the rows count against, or nil
	*rowSorter
	input  Operator
	above  *rowLimit // a LIMIT whose count was unknown during planning, or nil
	left   int64     // rows remaining under the limit, or -1 if there is none
	filled bool      // the rowSorter has rows to return
	end    bool      // the input is exhausted
	// These fields are used for an incremental sort. presorted lists the columns by which the input is already sorted,
	// and groupKey holds their values for the current group. The next input row is row number at of batch.
	presorted []int
	groupKey  *rowStore
	batch     *vector.Batch
	at        int
	keyed     []*vector.Vector
	picked    []int32
}

func (b *builder) sort(n *plan.Sort) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	if n.Presorted == 0 {
		b.allowAnyOrder(n.Input)
	}
	keys, err := sortKeys(n.Keys, s)
	if err != nil {
		return nil, nil, err
	}
	out := &sorter{hedged: b.hedged, rowSorter: newRowSorter(b.rt, s.types(), keys[n.Presorted:], n.Limit), input: op}
	if n.Presorted > 0 {
		var prefix schema
		for _, k := range keys[:n.Presorted] {
			out.presorted = append(out.presorted, k.position)
			prefix = append(prefix, s[k.position])
		}
		out.groupKey = newRowStore(b.rt, prefix.types())
	}
	return out, s, nil
}

func (s *sorter) Open(ctx context.Context) error {
	s.reset()
	s.peak, s.disk = 0, 0
	s.filled, s.end, s.batch = false, false, nil
	if l := s.above; l != nil {
		s.limit = 0
		if l.left > 0 && max(l.left, l.skip) < math.MaxInt32 {
			s.limit = l.left + l.skip
		}
	}
	s.left = -1
	if s.limit > 0 {
		s.left = s.limit
	}
	return s.input.Open(ctx)
}

func (s *sorter) Next(ctx context.Context) (*vector.Batch, error) {
	for s.left != 0 {
		if s.filled {
			b, err := s.next(ctx)
			if err != nil {
				return nil, err
			}
			if b != nil {
				if s.left > 0 {
					b.Length = int(min(int64(b.Length), s.left))
					s.left -= int64(b.Length)
				}
				return b, nil
			}
			s.filled = false
			s.reset()
		}
		if s.end {
			return nil, nil
		}
		if err := s.fill(ctx); err != nil {
			return nil, err
		}
		s.filled = true
	}
	return nil, nil
}

// fill reads and sorts the next group of presorted input, or otherwise all rows.
func (s *sorter) fill(ctx context.Context) error {
	for ended := false; !ended; {
		if s.batch == nil {
			if err := budget.Check(ctx); err != nil {
				return err
			}
			b, err := s.input.Next(ctx)
			if err != nil {
				return err
			}
			if b == nil {
				s.end = true
				break
			}
			s.rt.addWork(s.hedged, b.Length/storedPerPair)
			s.batch, s.at = b, 0
		}
		var err error
		if s.groupKey != nil {
			ended, err = s.addGroup()
		} else {
			err = s.add(s.batch.Columns, rowsOf(s.batch))
			s.batch = nil
		}
		if err != nil {
			return err
		}
	}
	if s.groupKey != nil {
		s.groupKey.reset()
	}
	return s.finish(ctx)
}

// addGroup adds the batch's rows that belong to the current group, and reports whether the group has ended.
func (s *sorter) addGroup() (ended bool, err error) {
	s.keyed = pick(s.keyed, s.batch, s.presorted)
	s.picked = s.picked[:0]
	for ; s.at < s.batch.Length; s.at++ {
		i := s.batch.Row(s.at)
		if s.groupKey.length == 0 {
			s.groupKey.appendRow(s.keyed, i)
		}
		ended = !equalRow(s.keyed, i, s.groupKey, 0)
		if ended {
			break
		}
		s.picked = append(s.picked, int32(i))
	}
	err = s.add(s.batch.Columns, rows{s.picked, len(s.picked)})
	if !ended {
		s.batch = nil
	}
	return ended, err
}

func (s *sorter) Close() error {
	s.reset()
	s.batch = nil
	return s.input.Close()
}

// details returns EXPLAIN ANALYZE's lines about the sort.
func (s *sorter) details() []string {
	switch {
	case s.disk > 0:
		return []string{"Sort Method: external merge  Disk: " + kilobytes(s.disk)}
	case s.limit > 0:
		return []string{"Sort Method: top-N heapsort  Memory: " + kilobytes(s.peak)}
	}
	return []string{"Sort Method: quicksort  Memory: " + kilobytes(s.peak)}
}

func kilobytes(bytes int64) string { return strconv.FormatInt((bytes+1023)/1024, 10) + "kB" }
