package exec

import (
	"fmt"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// Rows are put apart into fanOut partitions at a time, by as many bits of their
// hashes. After maxDepth times there are no bits left that hash tables don't use.
const (
	fanBits  = 4
	fanOut   = 1 << fanBits
	maxDepth = 8
	// stagingBytes is how much is collected before it is written to the partitions.
	stagingBytes = 1 << 20
)

// partitioner writes rows to disk, those with the same bits of their hashes
// together, in the order in which they come.
type partitioner struct {
	rt      *runtime
	staging *rowStore
	hashes  []uint64 // of the rows in staging
	order   [fanOut][]int32
	runs    [fanOut]*run
}

func newPartitioner(rt *runtime, ts []*types.T) *partitioner {
	return &partitioner{rt: rt, staging: newRowStore(rt, ts)}
}

// reset forgets all rows.
func (p *partitioner) reset() {
	p.staging.reset()
	p.hashes = p.hashes[:0]
	for i, r := range p.runs {
		if r != nil {
			r.release()
			p.runs[i] = nil
		}
	}
}

// add takes rows, with the hash of each.
func (p *partitioner) add(columns []*vector.Vector, r rows, hashes []uint64, depth int) error {
	p.staging.appendVectors(columns, r)
	p.hashes = append(p.hashes, hashes[:r.n]...)
	fits, err := p.staging.fits()
	if err != nil || fits && p.staging.account.used < stagingBytes {
		return err
	}
	return p.flush(depth)
}

func (p *partitioner) flush(depth int) error {
	err := p.write(p.staging, p.hashes, depth)
	p.staging.reset()
	p.hashes = p.hashes[:0]
	return err
}

// write takes the rows of a store.
func (p *partitioner) write(s *rowStore, hashes []uint64, depth int) error {
	shift := max(64-fanBits*(depth+1), 0)
	for i := range p.order {
		p.order[i] = p.order[i][:0]
	}
	for row, hash := range hashes {
		part := hash >> shift & (fanOut - 1)
		p.order[part] = append(p.order[part], int32(row))
	}
	for i, order := range p.order {
		if len(order) == 0 {
			continue
		}
		if p.runs[i] == nil {
			p.runs[i] = p.rt.newRun()
		}
		if err := p.runs[i].write(s, order); err != nil {
			return err
		}
		if cap(order) > keptRows {
			p.order[i] = nil
		}
	}
	return nil
}

// partitions hold the rows that an operator has put aside because it had no memory
// to go on with them. When it is done with the others it begins anew with those of
// one partition after the other, which may be put apart again. Operators with two
// inputs put both apart alike.
//
//	put, put, … → next → read, read, … (put, …) → next → … → reset
type partitions struct {
	rt    *runtime
	sides []*partitioner
	// active: rows are being put aside since the last next.
	active  bool
	waiting []partition
	// What is being read: the inputs' rows at first (depth 0), then a partition's.
	current partition
	readers []*runReader
	batches []*vector.Batch
	// For EXPLAIN: how many partitions were read, and the bytes written.
	count int
	disk  int64
}

// hashDetails is EXPLAIN ANALYZE's line about a hash table, of which peak bytes were
// in memory at a time.
func (p *partitions) hashDetails(peak int64) []string {
	line := fmt.Sprintf("Batches: %d  Memory Usage: %s", p.count+1, kilobytes(peak))
	if p.disk > 0 {
		line += "  Disk Usage: " + kilobytes(p.disk)
	}
	return []string{line}
}

// partition is rows that were put aside together, of each side. nil: none.
type partition struct {
	runs  []*run
	depth int // how often its rows were put apart
	// skewed: it has most of the rows that were put apart, so that doing that again
	// would not help.
	skewed bool
}

// newPartitions returns none, for inputs with columns of the given types.
func newPartitions(rt *runtime, sides ...[]*types.T) *partitions {
	p := &partitions{rt: rt}
	for _, ts := range sides {
		p.sides = append(p.sides, newPartitioner(rt, ts))
	}
	return p
}

func (p *partitions) typesOf(side int) []*types.T {
	var ts []*types.T
	for _, c := range p.sides[side].staging.columns {
		ts = append(ts, c.t)
	}
	return ts
}

// put puts rows of a side aside.
func (p *partitions) put(side int, columns []*vector.Vector, r rows, hashes []uint64) error {
	if r.n == 0 {
		return nil
	}
	return p.sides[side].add(columns, r, hashes, p.current.depth)
}

// reading reports whether a partition is being read, not the inputs.
func (p *partitions) reading() bool { return p.readers != nil }

// next goes on to the next partition, or returns false if there is none.
func (p *partitions) next() (bool, error) {
	p.stopReading()
	if p.active {
		if err := p.close(); err != nil {
			return false, err
		}
	}
	if len(p.waiting) == 0 {
		return false, nil
	}
	// The last ones first: those are the smallest, and their room is used again.
	p.current = p.waiting[len(p.waiting)-1]
	p.waiting = p.waiting[:len(p.waiting)-1]
	p.count++
	for side, r := range p.current.runs {
		if r == nil {
			r = p.rt.newRun()
		}
		ts := p.typesOf(side)
		reader := newRunReader(p.rt, r, ts, true)
		if _, err := reader.page.account.fits(r.largest); err != nil {
			return false, err
		}
		p.readers = append(p.readers, reader)
		if len(p.batches) < len(p.sides) {
			p.batches = append(p.batches, &vector.Batch{Columns: newVectors(ts)})
		}
	}
	return true, nil
}

// close makes partitions of what was put aside.
func (p *partitions) close() error {
	total := int64(0)
	for _, s := range p.sides {
		if err := s.flush(p.current.depth); err != nil {
			return err
		}
	}
	p.active = false
	for _, r := range p.sides[0].runs {
		if r != nil {
			total += r.rows
		}
	}
	for i := range fanOut {
		next := partition{depth: p.current.depth + 1}
		some := false
		for _, s := range p.sides {
			if r := s.runs[i]; r != nil {
				some = true
				p.disk += r.length
			}
			next.runs = append(next.runs, s.runs[i])
			s.runs[i] = nil
		}
		if first := next.runs[0]; first != nil {
			next.skewed = first.rows > total-total/8
		}
		if some {
			p.waiting = append(p.waiting, next)
		}
	}
	return nil
}

// read returns the next rows of a side of the partition, nil at the end.
func (p *partitions) read(side int) (*vector.Batch, error) {
	b := p.batches[side]
	if err := p.readers[side].next(b); err != nil || b.Length == 0 {
		return nil, err
	}
	return b, nil
}

func (p *partitions) stopReading() {
	for _, r := range p.readers {
		r.close()
	}
	p.readers = nil
}

// reset forgets everything.
func (p *partitions) reset() {
	if !p.active && p.count == 0 && len(p.waiting) == 0 {
		return
	}
	p.stopReading()
	for _, s := range p.sides {
		s.reset()
	}
	for _, w := range p.waiting {
		for _, r := range w.runs {
			if r != nil {
				r.release()
			}
		}
	}
	p.waiting, p.active, p.current, p.count, p.disk = nil, false, partition{}, 0, 0
}
