package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// Several constructs use an operand more than once: x BETWEEN a AND b becomes x >= a AND x <= b, and an inlined
// function may mention a parameter many times. Small operands are copied, so that the optimizer can match the copies
// with indexes and statistics. Others are evaluated once by a Let, because copies would repeat side effects and would
// double the size of the tree with each level of nesting.

const (
	// maxCopiedNodes is the size, in expression nodes, up to which an operand that is used several times is copied. A
	// larger one is evaluated once by a plan.Let.
	maxCopiedNodes = 32
	// maxRepeatedNodes limits the size, in expression nodes, of an operand that must be copied because a plan.Let
	// cannot be used, as in an expression that will be deparsed. A larger operand is an error.
	maxRepeatedNodes = 100_000
)

// sharedOperands collects the operands of one construct that are evaluated only once.
type sharedOperands struct {
	b    *binder
	lets []plan.Let // lets has one plan.Let for each shared operand. finish fills in their bodies.
	err  error
	// neverCopies gives even a small operand a plan.Let, so that the operations on it match no grouping expression.
	neverCopies bool
}

// operand returns an expression with the value of x that the caller may use any number of times: either x itself or a
// variable that a plan.Let will define. The caller must pass the expression that it builds to finish, which adds those
// Lets.
func (h *sharedOperands) operand(x plan.Scalar) plan.Scalar {
	// Share each field separately and keep the ROW(…), because row constructors are compared field by field.
	if row, ok := plan.RowConstructor(x); ok {
		return plan.MapChildren(row, h.operand, nil)
	}
	// The expression will be printed as SQL, which has no syntax for a Let, so the operand must be copied.
	if h.b.asWritten {
		return h.mustCopy(x)
	}
	return h.value(x)
}

// value returns x if it is small and can safely be evaluated several times. Otherwise it returns a variable that a
// plan.Let will define. Unlike operand, it does so even for an expression that will be deparsed, which suits CASE x
// WHEN …, because the deparser can print that Let.
func (h *sharedOperands) value(x plan.Scalar) plan.Scalar {
	if !h.neverCopies && plan.SizeOf(x, maxCopiedNodes) <= maxCopiedNodes && !plan.IsVolatile(x) &&
		!plan.HasSubquery(x) {
		return x
	}
	id := h.b.NewColumn("value", x.Type())
	h.lets = append(h.lets, plan.Let{ID: id, Value: x})
	return &plan.Variable{ID: id, T: x.Type()}
}

// chargeCopy accounts for another use of an expression, which the later stages treat as a copy.
func (b *binder) chargeCopy(x plan.Scalar) {
	plan.AnyScalar(x, func(plan.Scalar) bool {
		b.Charge(plan.ScalarBytes)
		return false
	})
}

// mustCopy returns x unchanged, for a caller that will copy it instead of sharing it through a plan.Let. If x is larger
// than maxRepeatedNodes, it records an error, which finish returns.
func (h *sharedOperands) mustCopy(x plan.Scalar) plan.Scalar {
	if plan.SizeOf(x, maxRepeatedNodes) > maxRepeatedNodes {
		h.err = pgerror.New(pgerror.StatementTooComplex, "expression is too deeply nested").
			WithDetail("An operand that is evaluated several times has more than %d parts.", maxRepeatedNodes)
	}
	return x
}

// finish wraps body, the expression that was built from the shared operands, in the plan.Let nodes that define them. An
// operand that turns out to be used at most once is normally substituted instead. If err is not nil, finish just
// returns it, so that a binding call can be passed directly as its arguments.
func (h *sharedOperands) finish(body plan.Scalar, err error) (plan.Scalar, error) {
	if err != nil {
		return nil, err
	}
	for _, let := range slices.Backward(h.lets) {
		h.b.Poll()
		if !h.b.asWritten && !h.neverCopies && countUses(body, let.ID) <= 1 && !plan.TooHighToSubstitute(let.Value) {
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
