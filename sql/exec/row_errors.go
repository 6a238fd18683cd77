package exec

import (
	"errors"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// An expression that fails for one row of a batch must not fail the rows before it, because a LIMIT or a cursor may
// never ask for that row. An operator therefore evaluates a failed batch again row by row, returns the rows before
// the failing one, and reports the error only when it is asked for more. The same fallback bounds the memory of
// computed values.

// errBatchTooLarge interrupts an expression whose values for one batch exceed vector.MaxBytes.
var errBatchTooLarge = errors.New("the values of a batch are too large")

// isRowError reports whether an error is caused by the rows being processed, rather than by the state of the
// transaction or the node.
func isRowError(err error) bool {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok {
		return err == errBatchTooLarge
	}
	switch e.Code[:2] {
	case "08", "25", "40", "53", "55", "57", "58", "XX":
		return false
	}
	return true
}

// laterError is an error that follows the rows with which it is returned. The wrapper around each operator
// (measured) passes the rows on and reports the error in the next call.
type laterError struct{ error }

// rowsThenError builds the return values of Next for an operator that produced the rows b and then met err. Either may
// be nil. If there are rows and the error was caused by a later row, it returns both and wraps the error in a
// laterError, so that the consumer sees the rows first. Any other error is returned without rows.
func rowsThenError(b *vector.Batch, err error) (*vector.Batch, error) {
	switch {
	case b == nil || b.Length == 0:
		return nil, err
	case err == nil:
		return b, nil
	case isRowError(err):
		return b, laterError{err}
	}
	return nil, err
}

// retryable compiles expressions for an operator that evaluates them again row by row after a failure. They may
// fail with errBatchTooLarge.
func (b *builder) retryable(es []plan.Scalar, s schema) ([]scalar, error) {
	outer := b.canRetryRowByRow
	defer func() { b.canRetryRowByRow = outer }()
	b.canRetryRowByRow = true
	return b.scalars(es, s)
}

// conditions compiles the conditions of a filter or a join. Conditions that advance a sequence run row by row,
// because they could not be evaluated a second time.
func (b *builder) conditions(es []plan.Scalar, s schema) ([]scalar, error) {
	sequences := len(b.effects.sequences)
	compiled, err := b.retryable(es, s)
	b.effects.ordered = b.effects.ordered || len(b.effects.sequences) > sequences
	return compiled, err
}

// selectUntilError narrows r to the rows for which all conditions are true, like selectTrue. If a condition raises an
// error for some row, it returns the rows that passed before that row together with the error. The result may use the
// memory of dst, which must not overlap r.
func selectUntilError(conditions []scalar, b *vector.Batch, r rows, dst []int32) (rows, []int32, error) {
	kept, dst, err := selectTrue(conditions, b, r, dst)
	if err == nil {
		return kept, dst, nil
	}
	if r.n == 1 || !isRowError(err) {
		return rows{}, dst, err
	}
	var row vector.Batch
	dst, err = dst[:0], nil
	for n := 0; n < r.n && err == nil; n++ {
		var holds bool
		if holds, err = allTrue(conditions, isolateRow(&row, b, r.at(n))); holds {
			dst = append(dst, int32(r.at(n)))
		}
	}
	return rows{dst, len(dst)}, dst, err
}

// allTrue reports whether all conditions are true for a batch of one row at position 0.
func allTrue(conditions []scalar, row *vector.Batch) (bool, error) {
	var selection [1]int32
	r, _, err := selectTrue(conditions, row, rows{n: 1}, selection[:0])
	return err == nil && r.n == 1, err
}

// ValueBytes estimates the memory of the variable-length values at position i.
func ValueBytes(columns []*vector.Vector, i int) (bytes int64) {
	for _, v := range columns {
		switch k := kindOf(v.Type); {
		case v.Null(i):
		case k == stringKind:
			bytes += int64(len(v.Strings[i]))
		case k == refKind:
			bytes += types.RefSize(v.Refs[i])
		}
	}
	return bytes
}
