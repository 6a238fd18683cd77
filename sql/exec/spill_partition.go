package exec

import (
	"fmt"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Each level of partitioning splits rows into fanOut partitions by the next fanBits high bits of their hashes. After
// maxDepth levels, only the low bits that the hash tables use are left.
const (
	fanBits  = 4
	fanOut   = 1 << fanBits
	maxDepth = 8
	// stagingBytes is the amount of data that is buffered before it is written to the partitions.
	stagingBytes = 1 << 20
)

// partitioner spills rows into hash partitions. It preserves their order within each partition.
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

// reset discards all rows.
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

// add buffers rows, given the hash of each, and spills them when the buffer is full.
func (p *partitioner) add(columns []*vector.Vector, r rows, hashes []uint64, depth int) error {
	p.staging.appendVectors(columns, r)
	p.hashes = append(p.hashes, hashes[:r.n]...)
	fits, err := p.staging.fits()
	if err != nil || (fits && p.staging.account.used < stagingBytes) {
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

// write spills all rows of a store.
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

// partitions holds the rows that a hash-based operator has spilled. After the operator has finished the rows in memory,
// it processes one partition at a time, and may spill that partition again at the next level. An operator with two
// inputs partitions both in the same way.
//
//	put, put, … → next → read, read, … (put, …) → next → … → reset
type partitions struct {
	rt    *runtime
	sides []*partitioner
	// active is set if the operator has started to spill since the last call of next.
	active  bool
	waiting []spilledPartition
	// current is the partition being read. Its depth is 0 while the operator reads its inputs.
	current spilledPartition
	readers []*runReader
	batches []*vector.Batch
	// count is the number of partitions read, and disk the number of bytes spilled, for EXPLAIN.
	count int
	disk  int64
}

// hashDetails returns EXPLAIN ANALYZE's line about a hash table that used at most peak bytes of memory.
func (p *partitions) hashDetails(peak int64) []string {
	line := fmt.Sprintf("Batches: %d  Memory Usage: %s", p.count+1, kilobytes(peak))
	if p.disk > 0 {
		line += "  Disk Usage: " + kilobytes(p.disk)
	}
	return []string{line}
}

// spilledPartition is one hash partition. It has a run for each side, which is nil if that side has no rows.
type spilledPartition struct {
	runs  []*run
	depth int // number of times its rows have been partitioned
	// skewed is set if the partition received most of its parent's rows, so that partitioning again would not help.
	skewed bool
}

// newPartitions returns an empty set of partitions for inputs with the given column types.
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

// put spills rows of one side.
func (p *partitions) put(side int, columns []*vector.Vector, r rows, hashes []uint64) error {
	if r.n == 0 {
		return nil
	}
	return p.sides[side].add(columns, r, hashes, p.current.depth)
}

// reading reports whether the operator is reading a partition and not its inputs.
func (p *partitions) reading() bool { return p.readers != nil }

// next advances to the next partition. It returns false if there is none.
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
	// Take the newest partitions first, because they are the smallest and their disk space can then be reused.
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

// close ends the spilling of the current input or partition. It flushes the buffered rows, and adds the new partitions
// to p.waiting.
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
		next := spilledPartition{depth: p.current.depth + 1}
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

// reset discards all partitions and statistics.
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
	p.waiting, p.active, p.current, p.count, p.disk = nil, false, spilledPartition{}, 0, 0
}

// overflowRows collects the rows of a batch that must be spilled, with their hashes.
type overflowRows struct {
	positions []int32
	hashes    []uint64
}

func (l *overflowRows) reset() { l.positions, l.hashes = l.positions[:0], l.hashes[:0] }

func (l *overflowRows) add(i int, hash uint64) {
	l.positions, l.hashes = append(l.positions, int32(i)), append(l.hashes, hash)
}

func (l *overflowRows) rows() rows { return rows{l.positions, len(l.positions)} }
