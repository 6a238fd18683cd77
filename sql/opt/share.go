package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Several constructs use an operand more than once: x BETWEEN a AND b becomes x >= a AND x <= b, and an inlined
// function may mention a parameter many times. Small operands are copied, so that the planner can match the copies
// with indexes and statistics. Others are evaluated once by a Let, because copies would repeat side effects and
// would double the size of the tree with each level of nesting.

const (
	// maxCopiedNodes is the size of the largest operand that is copied where a Let could be used.
	maxCopiedNodes = 32
	// maxRepeatedNodes is the size of the largest operand that is copied where it must be.
	maxRepeatedNodes = 100_000
	// maxSubstitutionGrowth bounds the nodes that a rewrite may add by copying the values of computed columns.
	maxSubstitutionGrowth = 1000
	// maxSubstitutedHeight is the height of the highest expression that takes part in a substitution.
	maxSubstitutedHeight = 500
)

// sizeOf returns the number of nodes in s, including those of subqueries. It stops counting above limit.
func sizeOf(s Scalar, limit int) (size int) {
	anyScalar(s, func(Scalar) bool {
		size++
		return size > limit
	})
	return size
}

// heightOf returns the number of levels in s, not counting those in the queries of subqueries.
func heightOf(s Scalar) (height int) {
	scalarChildren(s, func(x Scalar) { height = max(height, heightOf(x)) })
	return height + 1
}

// tooHigh reports whether a value is too high to be substituted in another expression. Repeated substitution could
// otherwise make a tree of any height.
func tooHigh(s Scalar) bool { return heightOf(s) > maxSubstitutedHeight }

// sharing collects the operands of one construct that are evaluated once.
type sharing struct {
	b    *binder
	lets []Let // without their bodies
	err  error
}

// operand returns an expression with the value of x that may be used any number of times. The construct must be
// passed to finish.
func (h *sharing) operand(x Scalar) Scalar {
	if row, ok := rowConstructor(x); ok { // Row constructors are compared field by field.
		return mapChildren(row, h.operand, nil)
	}
	if h.b.keep { // The deparsed text has the copies.
		return h.repeated(x)
	}
	return h.value(x)
}

// value is operand for a construct that can be deparsed with its Let.
func (h *sharing) value(x Scalar) Scalar {
	if sizeOf(x, maxCopiedNodes) <= maxCopiedNodes && !isVolatile(x) && !HasSubquery(x) {
		return x
	}
	id := h.b.newColumn("value", x.Type(), columnLabel{})
	h.lets = append(h.lets, Let{ID: id, Value: x})
	return &Variable{ID: id, T: x.Type()}
}

// repeated returns x for a construct that must copy it, and makes finish fail if it is too large for that.
func (h *sharing) repeated(x Scalar) Scalar {
	if sizeOf(x, maxRepeatedNodes) > maxRepeatedNodes {
		h.err = pgerror.New(pgerror.StatementTooComplex, "expression is too deeply nested").
			WithDetail("An operand that is evaluated several times has more than %d parts.", maxRepeatedNodes)
	}
	return x
}

// finish wraps the construct in the Lets that it needs. It passes on the error of binding the construct.
func (h *sharing) finish(body Scalar, err error) (Scalar, error) {
	if err != nil {
		return nil, err
	}
	for _, let := range slices.Backward(h.lets) {
		h.b.poll()
		if !h.b.keep && countUses(body, let.ID) <= 1 && !tooHigh(let.Value) {
			body = substitute(body, map[ColumnID]Scalar{let.ID: let.Value})
			continue
		}
		let.Body = body
		body = &let
	}
	return body, h.err
}

// countUses returns how often s refers to a column. A reference in a subquery counts twice, because it may be
// evaluated for many rows.
func countUses(s Scalar, id ColumnID) (uses int) {
	switch x := s.(type) {
	case *Variable:
		if x.ID == id {
			return 1
		}
	case *Subquery:
		if slices.Contains(x.Outer, id) {
			return 2
		}
	}
	scalarChildren(s, func(x Scalar) { uses += countUses(x, id) })
	return uses
}

// growsTooMuch reports whether substituting values in s would copy so much that repeated substitution, as through
// nested subqueries in FROM, could take exponential time.
func growsTooMuch(s Scalar, values map[ColumnID]Scalar) bool {
	var seen columnSet
	growth := 0
	return tooHigh(s) || anyScalar(s, func(x Scalar) bool {
		if v, ok := x.(*Variable); ok && values[v.ID] != nil {
			if seen.has(v.ID) {
				growth += sizeOf(values[v.ID], maxSubstitutionGrowth+1) - 1
			}
			if !seen.has(v.ID) && tooHigh(values[v.ID]) {
				return true
			}
			seen.add(v.ID)
		}
		return growth > maxSubstitutionGrowth
	})
}
