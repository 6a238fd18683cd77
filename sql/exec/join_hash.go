package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// hashJoin builds a hash table of the right input and probes it with each left row. Without equality columns it is a
// nested loop join.
//
// If the right input does not fit in memory, both inputs are spilled into partitions by the hash of the equality
// columns, and the partitions are joined one after the other (Grace hash join). Rows that cannot be partitioned are
// joined by a block nested loop, which reads the left input once for each block of the right input that fits in memory.
type hashJoin struct {
	storedJoin
	rt            *runtime
	store         *rowStore
	table         *hashTable // nil if the join has no equality columns, so that every pair of rows is a candidate
	built         bool
	nullRows      []int32 // right rows with a NULL key, in a null-aware join
	input         *vector.Batch
	hashes        []uint64
	row           int   // current row of input
	next          int32 // next candidate for row, or -1 if there is none
	begun         bool  // next has been initialized for row
	nullAt        int
	nextUnmatched int // next right row to examine for being unmatched
	drained       bool
	// firstDecides is set for a semi or anti join without a residual condition. The first candidate then proves that
	// the left row has a match, and further candidates are skipped.
	firstDecides bool
	spill        *partitions
	blocks       blocks
	peak         int64 // in bytes
	bloomColumns []bloomColumn
	spilled      bool // the right input did not fit in memory
	singleRight  bool // see plan.Join
	lazy         lazyRight
	peeked       []*measured // see inputsToPeek
}

func (b *builder) hashJoin(
	n *plan.Join, base storedJoin, leftSchema, rightSchema schema, lazy bool,
) (*hashJoin, error) {
	if base.nullAware && len(n.EqualLeft) == 0 {
		if len(n.On) != 1 {
			return nil, internalf("a null-aware join without equality columns")
		}
		base.nullAware, base.output.unknownPasses = false, true
	}
	store := newRowStore(b.rt, rightSchema.types())
	base.output.store = store
	var table *hashTable
	if len(n.EqualLeft) > 0 {
		table = newHashTable(store, base.rightKeys)
	}
	j := &hashJoin{
		storedJoin: base, rt: b.rt, store: store, table: table,
		spill: newPartitions(b.rt, rightSchema.types(), leftSchema.types()), blocks: blocks{account: account{rt: b.rt}},
		firstDecides: (n.Kind == plan.Semi || n.Kind == plan.Anti) && len(n.On) == 0,
	}
	j.lazy.enabled, j.singleRight = lazy, n.SingleRight
	if !lazy {
		j.bloomColumns = b.bloomColumns(n, j)
		b.allowAnyOrder(n.Right)
	}
	j.peeked = b.inputsToPeek(n, len(j.bloomColumns) > 0)
	return j, nil
}

func (j *hashJoin) Open(ctx context.Context) error {
	j.reset()
	if err := j.left.Open(ctx); err != nil {
		return err
	}
	return j.right.Open(ctx)
}

func (j *hashJoin) reset() {
	j.endBlocks()
	j.spill.reset()
	j.output.reset()
	j.clear()
	j.peak, j.spilled = 0, false
	j.lazy = lazyRight{enabled: j.lazy.enabled, growing: j.lazy.enabled}
}

// clear discards the right rows in memory, before the next block or partition is read.
func (j *hashJoin) clear() {
	j.peak = max(j.peak, j.store.account.used)
	j.store.reset()
	if j.table != nil {
		j.table.reset()
	}
	j.nullRows = j.nullRows[:0]
	j.built, j.input, j.nextUnmatched, j.drained = false, nil, 0, false
	j.marks, j.output.marks = nil, nil
}

// nextRight and nextLeft return the next rows of a side: first from the input, and then from the current spilled
// partition.
func (j *hashJoin) nextRight(ctx context.Context) (*vector.Batch, error) {
	if b := j.blocks.ahead; b != nil {
		j.blocks.ahead = nil
		return b, nil
	}
	if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	if j.spill.reading() {
		return j.spill.read(rightSide)
	}
	return j.right.Next(ctx)
}

func (j *hashJoin) nextLeft(ctx context.Context) (*vector.Batch, error) {
	if j.blocks.active {
		b := j.blocks.batch
		j.output.leftBase += b.Length
		if err := j.blocks.reader.next(b); err != nil || b.Length == 0 {
			return nil, err
		}
		return b, nil
	}
	return j.leftInput(ctx)
}

func (j *hashJoin) leftInput(ctx context.Context) (*vector.Batch, error) {
	if b := j.lazy.unread; b != nil {
		j.lazy.unread = nil
		return b, nil
	}
	if j.spill.reading() {
		return j.spill.read(leftSide)
	}
	return j.left.Next(ctx)
}

// build reads the right side into memory. If it does not fit, build partitions the inputs or stops at the end of a
// block. A lazy join only doubles the rows that it has.
func (j *hashJoin) build(ctx context.Context) error {
	for enough := 2 * j.store.length; !j.lazy.growing || j.store.length <= enough; {
		b, err := j.nextRight(ctx)
		if err != nil {
			return err
		}
		if b == nil {
			j.lazy.growing = false
			break
		}
		if j.table != nil {
			j.keys = pick(j.keys, b, j.rightKeys)
			hashes := j.table.hash(j.keys, rowsOf(b))
			for n := range b.Length {
				if !j.nullEqual && anyNull(j.keys, b.Row(n)) {
					if j.nullAware {
						j.nullRows = append(j.nullRows, int32(j.store.length+n))
					}
					j.table.skip()
					continue
				}
				j.table.insert(hashes[n])
			}
		}
		j.store.appendBatch(b)
		j.output.pace.rt.addWork(j.output.hedged, b.Length/storedPerPair)
		if j.singleRight && j.store.length > 1 {
			return internalf("the input of a join has more than one row")
		}
		fits, err := j.store.fits()
		if err != nil {
			return err
		}
		if fits {
			continue
		}
		j.spilled, j.lazy.growing = true, false
		if j.table == nil || j.nullAware || j.blocks.active || j.spill.current.skewed ||
			j.spill.current.depth == maxDepth {
			if err := j.endBlock(ctx); err != nil {
				return err
			}
			break
		}
		if err := j.partitionInputs(ctx); err != nil {
			return err
		}
	}
	if j.kind == plan.Right || j.kind == plan.Full {
		if err := j.store.account.grow(int64(j.store.length / 8)); err != nil {
			return err
		}
		j.marks = make([]uint64, j.store.length/64+1)
		j.output.marks = j.marks
	}
	j.built = true
	return nil
}

// prepare builds the hash table if that has not been done yet, so that left rows can be probed.
func (j *hashJoin) prepare(ctx context.Context) error {
	if j.built {
		return nil
	}
	for _, input := range j.peeked {
		if isEmpty, err := input.peek(ctx); isEmpty || err != nil {
			j.built, j.drained = true, true
			return err
		}
	}
	if err := j.build(ctx); err != nil {
		return err
	}
	if j.blocks.active {
		j.blocks.reader = newRunReader(j.rt, j.blocks.left, j.spill.typesOf(leftSide), j.blocks.ahead == nil)
		j.blocks.batch.Length, j.output.leftBase, j.output.lastBlock = 0, 0, j.blocks.ahead == nil
	}
	if !j.spilled {
		j.pushDownBloomFilters()
	}
	j.drained = j.store.length == 0 && (j.kind == plan.Inner || j.kind == plan.Right || j.kind == plan.Semi)
	if j.kind == plan.Anti && j.firstDecides && j.table == nil && j.store.length > 0 && !j.spilled {
		j.drained = true // Each left row has a match.
	}
	return nil
}

func (j *hashJoin) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if j.lazy.starved {
			j.wantMoreRight()
		}
		if err := j.prepare(ctx); err != nil {
			return nil, err
		}
		for !j.drained && !j.lazy.starved {
			if j.input == nil {
				b, err := j.nextLeft(ctx)
				if err != nil {
					return nil, err
				}
				if b == nil {
					j.drained = true
					break
				}
				j.startBatch(b)
			}
			if err := budget.Check(ctx); err != nil {
				return nil, err
			}
			done := j.addCandidates()
			out, err := j.output.flush()
			if err != nil {
				return rowsThenError(out, err)
			}
			if done {
				j.input = nil
			} else if j.begun && j.output.decided() {
				j.next, j.lazy.starved, j.lazy.settled = -1, false, true
			}
			if out != nil {
				return out, nil
			}
		}
		if j.lazy.starved {
			continue
		}
		if out := j.unmatched(); out != nil {
			return out, nil
		}
		if more, err := j.advance(); err != nil || !more {
			return nil, err
		}
	}
}

func (j *hashJoin) startBatch(b *vector.Batch) {
	j.input, j.row, j.begun = b, 0, false
	if j.table != nil {
		j.keys = pick(j.keys, b, j.leftKeys)
		j.hashes = j.table.hash(j.keys, rowsOf(b))
		j.table.prefetch(j.hashes)
	}
}

// firstTested is the number of right rows after which a nested-loop semi or anti join first tests whether a left row
// has found its match. It tests again whenever the number has doubled.
const firstTested = 16

// addCandidates adds candidate pairs until they are due to be tested or the left batch is finished.
func (j *hashJoin) addCandidates() (done bool) {
	// In a semi or anti join, a match in an earlier block decides the row.
	decided := j.output.leftMarks != nil && (j.kind == plan.Semi || j.kind == plan.Anti)
	for ; j.row < j.input.Length; j.row++ {
		if decided && !j.begun && j.output.hasMatched(j.row) {
			continue
		}
		i := j.input.Row(j.row)
		if !j.begun {
			j.begun, j.next, j.nullAt = true, j.firstCandidate(i), 0
			j.lazy.seen, j.lazy.settled = 0, j.lazy.growing && !j.nullEqual && j.table != nil && anyNull(j.keys, i)
		}
		for j.next >= 0 {
			if j.output.full() {
				return false
			}
			j.output.addSlot(j.input, i, false, j.next)
			j.next = j.following(i)
			if j.firstDecides {
				j.next, j.lazy.settled = -1, true
			}
			if j.table == nil && !j.output.yieldsRight() && j.next >= firstTested && j.next&(j.next-1) == 0 {
				return false
			}
		}
		if j.lazy.growing && !j.lazy.settled {
			j.lazy.starved = true
			return false
		}
		for ; j.nullAware && j.nullAt < len(j.nullRows); j.nullAt++ {
			if j.output.full() {
				return false
			}
			j.output.addSlot(j.input, i, false, j.nullRows[j.nullAt])
		}
		if j.output.full() {
			return false
		}
		j.output.end(j.input, i, j.row)
		j.begun = false
	}
	return true
}

func (j *hashJoin) firstCandidate(i int) int32 {
	if j.table == nil || (j.nullAware && anyNull(j.keys, i)) {
		if int(j.lazy.seen) == j.store.length {
			return -1
		}
		return j.lazy.seen
	}
	if !j.nullEqual && anyNull(j.keys, i) {
		return -1
	}
	return j.table.first(j.keys, i, j.hashes[j.row])
}

func (j *hashJoin) following(i int) int32 {
	if j.table == nil || (j.nullAware && anyNull(j.keys, i)) {
		if int(j.next)+1 == j.store.length {
			return -1
		}
		return j.next + 1
	}
	return j.table.following(j.keys, i, j.hashes[j.row], j.next)
}

// unmatched returns the next right rows that no left row matched, or nil at the end.
func (j *hashJoin) unmatched() *vector.Batch {
	if j.kind != plan.Right && j.kind != plan.Full {
		return nil
	}
	for ; j.nextUnmatched < j.store.length && !j.output.full(); j.nextUnmatched++ {
		if j.marks[j.nextUnmatched>>6]&(1<<(j.nextUnmatched&63)) == 0 {
			j.output.addUnmatchedRight(j.store, j.nextUnmatched)
		}
	}
	return j.output.flushUnmatched()
}

// details returns EXPLAIN ANALYZE's lines about the hash table.
func (j *hashJoin) details() []string {
	if j.table == nil {
		return nil
	}
	return j.spill.hashDetails(max(j.peak, j.store.account.used))
}

func (j *hashJoin) Close() error {
	j.reset()
	err := j.left.Close()
	if e := j.right.Close(); err == nil {
		err = e
	}
	return err
}
