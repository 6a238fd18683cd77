package exec

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/sql/types/vector"
)

// mergeUnion executes UNION ALL by merging two sorted inputs.
type mergeUnion struct {
	rt    *runtime
	sides [2]mergeInput
	keys  []sortKey
	out   vector.Batch
}

// mergeInput is one of several sorted inputs that are being merged.
type mergeInput struct {
	Operator
	positions []int // of the result's columns in the operator's batches
	// batch is the current batch, whose rows before number next have been returned.
	batch *vector.Batch
	next  int
	ended bool
}

// compare compares the next rows of two inputs.
func (a *mergeInput) compare(rt *runtime, b *mergeInput, keys []sortKey) int {
	m, n := a.batch.Row(a.next), b.batch.Row(b.next)
	for _, k := range keys {
		x, y := a.batch.Columns[a.positions[k.position]], b.batch.Columns[b.positions[k.position]]
		switch {
		case x.Null(m) && y.Null(n):
		case x.Null(m) || y.Null(n):
			if x.Null(m) == k.nullsFirst {
				return -1
			}
			return 1
		default:
			if c := compareVectors(rt, x, m, y, n); c != 0 && k.descending {
				return -c
			} else if c != 0 {
				return c
			}
		}
	}
	return 0
}

// emit appends the next row to out, and reports whether the current batch has more.
func (a *mergeInput) emit(out *vector.Batch) (more bool) {
	for i, p := range a.positions {
		out.Columns[i].Copy(out.Length, a.batch.Columns[p], a.batch.Row(a.next))
	}
	out.Length++
	a.next++
	return a.next < a.batch.Length
}

func (u *mergeUnion) Open(ctx context.Context) error {
	for i := range u.sides {
		side := &u.sides[i]
		side.batch, side.ended = nil, false
		if err := side.Open(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Next ends its batch when that of an input ends, so that no input is read further than necessary.
func (u *mergeUnion) Next(ctx context.Context) (_ *vector.Batch, err error) {
	left, right := &u.sides[0], &u.sides[1]
	for _, side := range []*mergeInput{left, right} {
		if !side.ended && (side.batch == nil || side.next == side.batch.Length) {
			if side.batch, err = side.Next(ctx); err != nil {
				return nil, err
			}
			side.next, side.ended = 0, side.batch == nil
		}
	}
	if left.ended && right.ended {
		return nil, nil
	}
	rows := 0
	for i := range u.sides {
		if side := &u.sides[i]; !side.ended {
			rows += side.batch.Length - side.next
		}
	}
	rows = min(rows, vector.Size)
	prepareVectors(u.out.Columns, rows)
	for u.out.Length = 0; u.out.Length < rows; {
		side := left
		if left.ended || (!right.ended && left.compare(u.rt, right, u.keys) > 0) {
			side = right
		}
		if !side.emit(&u.out) {
			break
		}
	}
	return &u.out, nil
}

func (u *mergeUnion) Close() error {
	u.sides[0].batch, u.sides[1].batch = nil, nil
	return errors.Join(u.sides[0].Close(), u.sides[1].Close())
}
