package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Conditions and values may fail for some rows: a division by zero, a text that is no
// number. A query must not fail for rows that other conditions keep from it, as far as
// PostgreSQL doesn't.

// mayFail reports whether evaluating s can be an error for some row. An overflow of a sum
// or a product is taken to be out of question.
func mayFail(s plan.Scalar) bool {
	return plan.AnyScalar(s, func(x plan.Scalar) bool {
		switch e := x.(type) {
		case *plan.Call:
			return callMayFail(e)
		case *plan.Cast:
			return !e.Cast.Relabel && !plan.IsText(e.Cast.To) &&
				!types.CanCast(e.Input.Type(), e.Cast.To, types.ImplicitCast)
		case *plan.Subquery:
			return e.Kind == plan.One // of several rows
		case *plan.DomainValue:
			return true
		}
		return false
	})
}

func callMayFail(c *plan.Call) bool {
	switch c.Function.Name {
	case "=", "<>", "<", "<=", ">", ">=", "+", "-", "*", "||", "~~", "!~~", "~~*", "!~~*", "->", "->>", "@>", "<@",
		"&&", "lower", "upper", "length", "char_length", "btrim", "abs", "date_part", "extract", "date_trunc":
		return false
	case "/", "%":
		divisor, ok := c.Arguments[len(c.Arguments)-1].(*plan.Constant)
		return !ok || !divisor.Value.Null && isZero(divisor)
	}
	return true
}

func isZero(k *plan.Constant) bool {
	switch k.T.Family {
	case types.IntFamily:
		return k.Value.I == 0
	case types.FloatFamily:
		return k.Value.Float() == 0
	case types.DecimalFamily:
		return k.Value.Decimal().IsZero()
	}
	return true
}

// queryMayFail is mayFail for all that a query computes.
func queryMayFail(n plan.Node) bool { return plan.AnyNodeScalar(n, mayFail) }

// guardedKey returns a join key that is computed only for rows that meet the join's conditions on the key's own side,
// if it can fail. For other rows it is NULL, which matches nothing. For example, d <> 0 guards the key 10 / d in
// a LEFT JOIN b ON a.d <> 0 AND b.id = 10 / a.d.
func guardedKey(key plan.Scalar, conditions []plan.Scalar, side plan.ColumnSet) plan.Scalar {
	guards, _ := plan.Partition(conditions, func(c plan.Scalar) bool {
		return plan.ColumnsOf(c).SubsetOf(side) && notVolatile(c)
	})
	if len(guards) == 0 || !mayFail(key) {
		return key
	}
	return &plan.Case{
		Whens: []plan.When{{Condition: plan.Conjunction(cheapestFirst(guards)), Result: key}}, T: key.Type(),
	}
}

// cheapestFirst puts conditions into the order in which they are checked: those with the
// fewest calls first, otherwise as they are written. People rely on it, for PostgreSQL
// does so: d <> 0 guards 1/d > 0 wherever it stands.
func cheapestFirst(conditions []plan.Scalar) []plan.Scalar {
	if len(conditions) < 2 {
		return conditions
	}
	costs := make(map[plan.Scalar]int, len(conditions))
	for _, c := range conditions {
		costs[c] = plan.EvaluationCost(c)
	}
	byCost := func(a, b plan.Scalar) int { return costs[a] - costs[b] }
	if slices.IsSortedFunc(conditions, byCost) {
		return conditions
	}
	sorted := slices.Clone(conditions)
	slices.SortStableFunc(sorted, byCost)
	return sorted
}

// failureIn returns the error of the first expression of constants that failed while
// the statement was bound and is still in the tree. It is the statement's, even if
// no row would come to it: PostgreSQL's planner works constants out as well.
func failureIn(n plan.Node, failures map[plan.Scalar]error) (err error) {
	if len(failures) == 0 {
		return nil
	}
	var visit func(plan.Scalar)
	visit = func(s plan.Scalar) {
		if err == nil {
			err = failures[s]
		}
		plan.VisitChildren(s, visit)
	}
	plan.VisitNodeScalars(n, visit)
	for _, in := range n.Inputs() {
		if err == nil {
			err = failureIn(in, failures)
		}
	}
	return err
}
