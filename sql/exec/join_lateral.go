package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/types/vector"
)

// lateralJoin reruns its right input for each left row.
type lateralJoin struct {
	rt          *runtime
	left, right Operator
	output      *joinOutput
	outer       []outerUse
	current     []outerValue  // the values of outer for the left row whose right rows are being read
	memo        *memoized     // the same as right, or nil if its results cannot be reused
	batched     *batchedReads // may be nil
	input       *vector.Batch
	row         int
	open        bool // the right side is being read
	enough      bool // further right rows cannot change the result for this left row
	batch       *vector.Batch
	at          int
}

func (j *lateralJoin) Open(ctx context.Context) error {
	j.input, j.batch, j.open = nil, nil, false
	j.forgetResults()
	j.output.reset()
	return j.left.Open(ctx)
}

func (j *lateralJoin) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if j.input == nil {
			b, err := j.left.Next(ctx)
			if err != nil {
				return nil, err
			}
			if b == nil {
				return nil, nil
			}
			j.input, j.row = b, 0
		}
		if err := budget.Check(ctx); err != nil {
			return nil, err
		}
		done, err := j.add(ctx)
		out, err := j.output.flushBefore(err)
		if j.open && j.output.decided() && (err == nil || isRowError(err)) {
			j.enough, err = true, nil
		}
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

func (j *lateralJoin) add(ctx context.Context) (done bool, err error) {
	if j.open {
		// A subquery above this join may have set the same columns to the values of a row that was returned earlier.
		j.rt.restoreOuter(j.outer, j.current)
	}
	for ; j.row < j.input.Length; j.row++ {
		i := j.input.Row(j.row)
		if !j.open {
			if j.output.full() {
				return false, nil
			}
			j.current = j.current[:0]
			for _, u := range j.outer {
				j.rt.setOuter(u.id, j.input.Columns[u.position].Datum(i))
				j.current = append(j.current, j.rt.outer[u.id])
			}
			j.batched.follow(j.input, rowsOf(j.input), j.row+1)
			if err := j.right.Open(ctx); err != nil {
				return false, err
			}
			j.open, j.enough, j.batch = true, false, nil
		}
		for !j.enough {
			if j.batch == nil {
				if j.output.full() {
					return false, nil
				}
				if j.batch, err = j.right.Next(ctx); err != nil {
					return false, err
				}
				if j.batch == nil {
					break
				}
				j.at = 0
			}
			for ; j.at < j.batch.Length; j.at++ {
				if j.output.full() {
					return false, nil
				}
				to := j.output.add(j.input, i)
				from := j.batch.Row(j.at)
				for c, v := range j.output.right {
					v.Copy(to, j.batch.Columns[c], from)
				}
			}
			j.batch = nil
		}
		if j.output.full() {
			return false, nil
		}
		j.output.end(j.input, i, j.row)
		j.open = false
		if err := j.right.Close(); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (j *lateralJoin) forgetResults() {
	if j.memo != nil {
		j.memo.forget()
	}
}

func (j *lateralJoin) Close() error {
	j.input, j.batch = nil, nil
	j.forgetResults()
	err := j.left.Close()
	if e := j.right.Close(); err == nil {
		err = e
	}
	return err
}
