package boolquery

import (
	"fmt"

	"github.com/cairndb/cairn/sql/table/access"
)

// IndexQuery returns the query of an index for an expression, given those for its operands.
func IndexQuery[T fmt.Stringer](n *Node[T], operand func(T) access.Query) access.Query {
	switch {
	case n == nil || n.Operator == '!':
		return access.AllRows
	case n.Operator == '&':
		return access.Intersect(IndexQuery(n.Left, operand), IndexQuery(n.Right, operand))
	case n.Operator == '|':
		return access.Unite(IndexQuery(n.Left, operand), IndexQuery(n.Right, operand))
	}
	return operand(n.Operand)
}
