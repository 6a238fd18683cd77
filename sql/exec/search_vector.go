package exec

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/table/access"
)

// vectorSearch finds the nearest rows approximately. It reads the partitions that access.VectorSearch chooses, and
// returns each of their rows that could be nearer than the wanted ones so far. The result is thus exact for those
// partitions, however coarse their entries are.
type vectorSearch struct {
	*nearestSearch
	partitions access.VectorSearch
	// pool has the rows of the partitions that have not been returned.
	pool     []rankedRow
	finished bool
}

type rankedRow struct {
	row      string
	distance float64 // a lower bound
}

// poolFactor is the least number of entries that a vector search ranks for each row that it returns, until it has
// enough rows. If a filter rejects most, it thus reads more partitions instead of returning the far ends of the first.
const poolFactor = 8

func (s *vectorSearch) next(ctx context.Context) ([]string, bool, error) {
	// The first batch has spare rows, because quantization disturbs the ranking. Each further one doubles the total.
	n, farthest := max(s.wanted+s.wanted/2+1, len(s.returned)), s.farthestWanted()
	tooFew := math.IsInf(farthest, 1)
	poolIsShort := func() bool { return !s.partitions.IsExhausted() && len(s.pool) < poolFactor*(len(s.returned)+n) }
	for !s.partitions.HasReadEnough(farthest) || (tooFew && poolIsShort()) {
		if ok, err := s.readPartition(ctx); !ok {
			return nil, false, err
		}
	}
	s.pool = slices.DeleteFunc(s.pool, func(r rankedRow) bool { return r.distance > farthest })
	if len(s.pool) == 0 {
		s.finished = !tooFew
		return nil, s.finished, nil
	}
	return s.takeBest(min(n, len(s.pool))), true, nil
}

// readPartition adds the entries of the next partition to the pool. It reports false if they do not fit in memory.
func (s *vectorSearch) readPartition(ctx context.Context) (ok bool, err error) {
	for spans := []postingSpan{postingSpanOf(s.partitions.NextPartition())}; len(spans) > 0; {
		var bytes int64
		spans, err = s.reader.read(ctx, spans, lastPageRows, func(_ int, row, value []byte) error {
			distance, err := s.partitions.Measure(value)
			s.pool = append(s.pool, rankedRow{s.reader.strings.Make(row), distance})
			bytes += int64(len(row)) + 2*postingOverhead
			return err
		})
		if err != nil || !s.reader.account.tryGrow(bytes) {
			return false, err
		}
	}
	return true, nil
}

// takeBest removes the n nearest rows from the pool, and returns them in key order.
func (s *vectorSearch) takeBest(n int) []string {
	// Only the front of the pool is sorted. It collects the rows that are nearer than the nth of those before.
	front, limit := 0, math.Inf(1)
	for i := range s.pool {
		if s.pool[i].distance < limit {
			s.pool[front], s.pool[i] = s.pool[i], s.pool[front]
			front++
		}
		if front == 2*n || i == len(s.pool)-1 {
			slices.SortFunc(s.pool[:front], func(a, b rankedRow) int { return cmp.Compare(a.distance, b.distance) })
			front, limit = n, s.pool[n-1].distance
		}
	}
	rows := make([]string, n)
	for i := range rows {
		rows[i] = s.pool[i].row
	}
	s.pool = s.pool[n:]
	slices.Sort(rows)
	return rows
}
