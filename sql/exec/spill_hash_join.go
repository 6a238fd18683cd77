package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// blocks is the state of a hash join that has fallen back to a block nested loop. The right input is loaded one
// memory-sized block at a time, and the left input, which is saved on disk in the run left, is read again for each
// block.
type blocks struct {
	active bool
	// ahead is the first batch of the next block, or nil if the current block is the last.
	ahead   *vector.Batch
	left    *run
	reader  *runReader
	batch   *vector.Batch
	account account
}

// partitionInputs spills both sides into hash partitions and advances to the first partition.
func (j *hashJoin) partitionInputs(ctx context.Context) error {
	j.spill.active = true
	if err := j.spill.sides[rightSide].write(j.store, j.table.hashes, j.spill.current.depth); err != nil {
		return err
	}
	j.clear()
	for _, side := range []struct {
		number int
		keys   []int
		next   func(context.Context) (*vector.Batch, error)
	}{{rightSide, j.rightKeys, j.nextRight}, {leftSide, j.leftKeys, j.leftInput}} {
		for {
			b, err := side.next(ctx)
			if err != nil {
				return err
			}
			if b == nil {
				break
			}
			j.keys = pick(j.keys, b, side.keys)
			if err := j.spill.put(side.number, b.Columns, rowsOf(b), j.table.hash(j.keys, rowsOf(b))); err != nil {
				return err
			}
		}
	}
	_, err := j.spill.next()
	return err
}

// endBlock is called when the right rows in memory have filled a block of the block nested loop. It reads one batch
// ahead to learn whether another block follows. If so, it saves the left input to disk, unless that was done for an
// earlier block, so that it can be read once per block.
func (j *hashJoin) endBlock(ctx context.Context) error {
	ahead, err := j.nextRight(ctx)
	if err != nil {
		return err
	}
	if ahead != nil && !j.blocks.active {
		if err := j.keepLeft(ctx); err != nil {
			return err
		}
	}
	j.blocks.ahead = ahead
	return nil
}

// keepLeft spills the left side, to be read once for each block.
func (j *hashJoin) keepLeft(ctx context.Context) error {
	k := &j.blocks
	ts := j.spill.typesOf(leftSide)
	k.left = j.rt.newRun()
	rows := newSpool(j.rt, ts)
	defer rows.reset()
	for {
		if err := budget.Check(ctx); err != nil {
			return err
		}
		b, err := j.leftInput(ctx)
		if err != nil {
			return err
		}
		if b == nil {
			break
		}
		rows.rows.appendBatch(b)
		rows.order = rows.order[:0]
		for row := range b.Length {
			rows.order = append(rows.order, int32(row))
		}
		if err := k.left.write(rows.rows, rows.order); err != nil {
			return err
		}
		rows.rows.reset()
	}
	k.active, k.batch = true, &vector.Batch{Columns: newVectors(ts)}
	if j.kind != plan.Inner && j.kind != plan.Right {
		if err := k.account.grow(k.left.rows / 8); err != nil {
			return err
		}
		j.output.leftMarks = make([]uint64, k.left.rows/64+1)
	}
	return nil
}

func (j *hashJoin) endBlocks() {
	if !j.blocks.active {
		j.blocks.ahead = nil
		return
	}
	if j.blocks.reader != nil {
		j.blocks.reader.close()
	}
	j.blocks.left.release()
	j.blocks.account.release()
	j.blocks = blocks{account: j.blocks.account}
	j.output.leftMarks = nil
}

// advance moves to the next block or partition. It returns false if there is none.
func (j *hashJoin) advance() (bool, error) {
	if j.blocks.ahead != nil {
		j.clear()
		return true, nil
	}
	j.endBlocks()
	more, err := j.spill.next()
	if more {
		j.clear()
	}
	return more, err
}
