package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// mergeJoin joins two inputs that are sorted by their equality columns, ascending with NULLs last. It buffers the right
// rows of one key at a time, called the group.
//
//	left   1 2 2 5        right group  {1} → {2,2,2} → {4} → {5}
type mergeJoin struct {
	storedJoin
	group             *spool
	key               *rowStore // the group's values of the equality columns
	picked            []int32
	input             *vector.Batch // current left batch
	row               int
	rightBatch        *vector.Batch
	rightRow          int
	rightDone         bool
	hasGroup          bool
	next              int // next candidate in the group for row
	nextUnmatched     int
	emittingUnmatched bool // the group's unmatched rows are being emitted
	drained           bool
}

func (j *mergeJoin) Open(ctx context.Context) error {
	j.output.reset()
	j.output.marks = nil
	j.group.reset()
	j.key.reset()
	j.input, j.rightBatch = nil, nil
	j.rightDone, j.hasGroup, j.emittingUnmatched, j.drained = false, false, false, false
	j.next = 0
	if err := j.left.Open(ctx); err != nil {
		return err
	}
	return j.right.Open(ctx)
}

func (j *mergeJoin) keepsRight() bool { return j.kind == plan.Right || j.kind == plan.Full }

// nextGroup reads the right rows of the next key.
func (j *mergeJoin) nextGroup(ctx context.Context) error {
	j.group.reset()
	j.key.reset()
	for {
		if j.rightBatch == nil {
			if j.rightDone {
				break
			}
			b, err := j.right.Next(ctx)
			if err != nil {
				return err
			}
			if b == nil {
				j.rightDone = true
				break
			}
			j.rightBatch, j.rightRow = b, 0
		}
		j.keys, j.picked = pick(j.keys, j.rightBatch, j.rightKeys), j.picked[:0]
		for ; j.rightRow < j.rightBatch.Length; j.rightRow++ {
			i := j.rightBatch.Row(j.rightRow)
			if j.key.length == 0 {
				j.key.appendRow(j.keys, i)
			}
			if !equalRow(j.keys, i, j.key, 0) {
				break
			}
			j.picked = append(j.picked, int32(i))
		}
		if err := j.group.add(j.rightBatch.Columns, rows{j.picked, len(j.picked)}); err != nil {
			return err
		}
		if j.rightRow < j.rightBatch.Length {
			break
		}
		j.rightBatch = nil
	}
	j.hasGroup = j.group.length() > 0
	if j.hasGroup && j.keepsRight() {
		j.marks = make([]uint64, j.group.length()/64+1)
		j.output.marks = j.marks
		j.key.uncharged += int64(8 * len(j.marks))
	}
	j.nextUnmatched = 0
	return j.key.charge()
}

// compare compares the key of the left row at position i with that of the group.
func (j *mergeJoin) compare(i int) int {
	for k := range j.leftKeys {
		v, c := j.input.Columns[j.leftKeys[k]], &j.key.columns[k]
		ln, rn := v.Null(i), c.null(0)
		order := 0
		switch {
		case ln && rn && !j.nullEqual:
			order = -1 // NULLs do not match, so advance the left side
		case ln || rn:
			order = compareNulls(ln, rn, false)
		default:
			order = compareStored(j.key.account.rt, v, i, c, 0)
		}
		if order != 0 {
			return order
		}
	}
	return 0
}

func (j *mergeJoin) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if j.emittingUnmatched {
			// The output has been flushed, so it holds only unmatched right rows from here on.
			if out, err := j.unmatched(); out != nil || err != nil {
				return out, err
			}
			j.emittingUnmatched = false
			if err := j.nextGroup(ctx); err != nil {
				return nil, err
			}
			if j.drained && !j.hasGroup {
				return nil, nil
			}
			j.emittingUnmatched = j.drained
			continue
		}
		if j.drained {
			return nil, nil
		}
		if j.input == nil {
			b, err := j.left.Next(ctx)
			if err != nil {
				return nil, err
			}
			if b == nil {
				j.drained = true
				if j.keepsRight() {
					if !j.hasGroup {
						if err := j.nextGroup(ctx); err != nil {
							return nil, err
						}
					}
					j.emittingUnmatched = j.hasGroup
				}
				continue
			}
			j.input, j.row = b, 0
		}
		if err := budget.Check(ctx); err != nil {
			return nil, err
		}
		done, err := j.add(ctx)
		out, err := j.output.flushBefore(err)
		if err != nil {
			return rowsThenError(out, err)
		}
		if done {
			j.input = nil
		}
		if out != nil {
			return out, nil
		}
	}
}

// add adds candidate pairs until the output is full, the left batch is finished, or the group's unmatched rows must be
// emitted first.
func (j *mergeJoin) add(ctx context.Context) (done bool, err error) {
	for j.row < j.input.Length {
		if !j.hasGroup && (!j.rightDone || j.rightBatch != nil) {
			if err := j.nextGroup(ctx); err != nil {
				return false, err
			}
		}
		i := j.input.Row(j.row)
		order := -1
		if j.hasGroup {
			order = j.compare(i)
		}
		if order > 0 {
			if j.keepsRight() {
				j.emittingUnmatched = true
				return false, nil
			}
			if err := j.nextGroup(ctx); err != nil {
				return false, err
			}
			continue
		}
		for ; order == 0 && j.next < j.group.length(); j.next++ {
			if j.output.full() {
				return false, nil
			}
			rows, row, err := j.group.at(j.next)
			if err != nil {
				return false, err
			}
			j.output.addCopied(j.input, i, rows, row, j.next)
		}
		if j.output.full() {
			return false, nil
		}
		j.output.end(j.input, i, j.row)
		j.row, j.next = j.row+1, 0
	}
	return true, nil
}

// unmatched returns the next rows of the group that no left row matched, or nil at the end.
func (j *mergeJoin) unmatched() (*vector.Batch, error) {
	for ; j.nextUnmatched < j.group.length() && !j.output.full(); j.nextUnmatched++ {
		if j.marks[j.nextUnmatched>>6]&(1<<(j.nextUnmatched&63)) != 0 {
			continue
		}
		rows, row, err := j.group.at(j.nextUnmatched)
		if err != nil {
			return nil, err
		}
		j.output.addUnmatchedRight(rows, row)
	}
	return j.output.flushUnmatched(), nil
}

func (j *mergeJoin) Close() error {
	j.group.reset()
	j.key.reset()
	j.input, j.rightBatch, j.marks, j.output.marks = nil, nil, nil, nil
	err := j.left.Close()
	if e := j.right.Close(); err == nil {
		err = e
	}
	return err
}
