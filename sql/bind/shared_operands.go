package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
)

// Several constructs use an operand more than once: x BETWEEN a AND b becomes x >= a AND x <= b, and an inlined
// function may mention a parameter many times. Small operands are copied, so that the optimizer can match the copies
// with indexes and statistics. Others are evaluated once by a Let, because copies would repeat side effects and would
// double the size of the tree with each level of nesting.

const (
	// maxCopiedNodes is the size of the largest operand that is copied where a Let could be used.
	maxCopiedNodes = 32
	// maxRepeatedNodes is the size of the largest operand that is copied where a Let cannot be used.
	maxRepeatedNodes = 100_000
)

// sharedOperands collects the operands of one construct that are evaluated only once.
type sharedOperands struct {
	b    *binder
	lets []plan.Let // without their bodies
	err  error
}

// operand returns an expression with the value of x that may be used any number of times. The construct must be
// passed to finish.
func (h *sharedOperands) operand(x plan.Scalar) plan.Scalar {
	if row, ok := plan.RowConstructor(x); ok { // Row constructors are compared field by field.
		return plan.MapChildren(row, h.operand, nil)
	}
	if h.b.asWritten { // The deparsed text has the copies.
		return h.repeated(x)
	}
	return h.value(x)
}

// value is like operand for a construct that can be deparsed with its Let.
func (h *sharedOperands) value(x plan.Scalar) plan.Scalar {
	if plan.SizeOf(x, maxCopiedNodes) <= maxCopiedNodes && !plan.IsVolatile(x) && !plan.HasSubquery(x) {
		return x
	}
	id := h.b.NewColumn("value", x.Type())
	h.lets = append(h.lets, plan.Let{ID: id, Value: x})
	return &plan.Variable{ID: id, T: x.Type()}
}

// repeated returns x for a construct that must copy it, and makes finish fail if it is too large for that.
func (h *sharedOperands) repeated(x plan.Scalar) plan.Scalar {
	if plan.SizeOf(x, maxRepeatedNodes) > maxRepeatedNodes {
		h.err = pgerror.New(pgerror.StatementTooComplex, "expression is too deeply nested").
			WithDetail("An operand that is evaluated several times has more than %d parts.", maxRepeatedNodes)
	}
	return x
}

// finish wraps the construct in the Lets that it needs. It passes on the error of binding the construct.
func (h *sharedOperands) finish(body plan.Scalar, err error) (plan.Scalar, error) {
	if err != nil {
		return nil, err
	}
	for _, let := range slices.Backward(h.lets) {
		h.b.Poll()
		if !h.b.asWritten && countUses(body, let.ID) <= 1 && !plan.TooHighToSubstitute(let.Value) {
			body = plan.Substitute(body, map[plan.ColumnID]plan.Scalar{let.ID: let.Value})
			continue
		}
		let.Body = body
		body = &let
	}
	return body, h.err
}

// countUses returns how often s refers to a column. A reference in a subquery counts twice, because it may be
// evaluated for many rows.
func countUses(s plan.Scalar, id plan.ColumnID) (uses int) {
	switch x := s.(type) {
	case *plan.Variable:
		if x.ID == id {
			return 1
		}
	case *plan.Subquery:
		if slices.Contains(x.Outer, id) {
			return 2
		}
	}
	plan.VisitChildren(s, func(x plan.Scalar) { uses += countUses(x, id) })
	return uses
}
