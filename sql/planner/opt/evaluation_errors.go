package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// An expression can raise an error for some rows, for example a division by zero or an invalid cast. If PostgreSQL
// would filter out such a row before evaluating the expression, the query must not fail here either. The functions in
// this file tell the rewrites which expressions must therefore stay behind their conditions.

// risk says for which values an operation raises an error. A rewrite that evaluates it for more rows accepts those
// risks that PostgreSQL takes in the same place.
type risk int

const (
	noRisk risk = iota
	// rareOverflow is that of types with a very large range, and of implicit casts. integerOverflow is more likely.
	rareOverflow
	integerOverflow
	// invalidInput is an error for ordinary values.
	invalidInput
)

// riskOf returns the risk of the operation at the root of s.
func riskOf(s plan.Scalar) risk {
	switch e := s.(type) {
	case *plan.Call:
		switch {
		case callMayFail(e):
			return invalidInput
		case !e.Function.Has(types.Overflows):
			return noRisk
		case plan.IsInteger(e.Type()):
			return integerOverflow
		}
		return rareOverflow
	case *plan.Cast:
		switch {
		case e.Cast.Relabel || plan.IsText(e.Cast.To):
		case !types.CanCast(e.Input.Type(), e.Cast.To, types.ImplicitCast):
			return invalidInput
		case !plan.IsInteger(e.Input.Type()):
			return rareOverflow
		}
	case *plan.Subquery:
		if e.Kind == plan.One { // It fails if it yields several rows.
			return invalidInput
		}
	case *plan.DomainValue:
		return invalidInput
	}
	return noRisk
}

// isReachedBy reports whether any part of s has at least the risk r. A rare overflow that depends on no column, such
// as the cast of a parameter, does not count.
func (r risk) isReachedBy(s plan.Scalar) bool {
	return plan.AnyScalar(s, func(x plan.Scalar) bool {
		own := riskOf(x)
		return own >= r && (own > rareOverflow || !plan.ColumnsOf(x).Empty())
	})
}

// mayFail reports whether a condition can raise an error for some row. It ignores overflow, because PostgreSQL too
// evaluates conditions for arbitrary rows.
func mayFail(s plan.Scalar) bool { return invalidInput.isReachedBy(s) }

func callMayFail(c *plan.Call) bool {
	switch f := c.Function; {
	case isTotal(f) || f.Compares != "":
		return false
	case f.Has(types.ChecksFirstArgument):
		return !plan.ColumnsOf(c.Arguments[0]).Empty()
	case f.Has(types.ChecksSecondArgument):
		return !plan.ColumnsOf(c.Arguments[1]).Empty()
	case f.Meaning == types.Divide || f.Meaning == types.Modulo:
		divisor, ok := c.Arguments[1].(*plan.Constant)
		return !ok || (!divisor.Value.Null && isZero(divisor))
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

// queryMayFail reports whether a tree can raise an error for some row, so that it must not be computed for more rows
// than the query asks for. Integer overflow counts in a projection, which PostgreSQL evaluates only for the rows that
// pass the conditions.
func queryMayFail(n plan.Node) bool {
	fails := false
	switch x := n.(type) {
	case *plan.Project:
		fails = slices.ContainsFunc(x.Items, func(i plan.Item) bool { return integerOverflow.isReachedBy(i.Value) })
	case *plan.Aggregate:
		fails = slices.ContainsFunc(x.Aggregates, aggregateMayFail)
	case *plan.Window:
		fails = slices.ContainsFunc(x.Functions, func(f plan.WindowItem) bool { return !isTotal(f.Function) })
	case *plan.FunctionScan:
		fails = slices.ContainsFunc(x.Sets, setMayFail)
	case *plan.ProjectSet:
		fails = slices.ContainsFunc(x.Sets, setMayFail)
	}
	plan.VisitNodeScalars(n, func(s plan.Scalar) { fails = fails || mayFail(s) })
	return fails || slices.ContainsFunc(n.Inputs(), queryMayFail)
}

func aggregateMayFail(a plan.AggregateItem) bool { return !isTotal(a.Function) }

func setMayFail(s plan.SetItem) bool { return s.Function != nil && !isTotal(s.Function) }

// isTotal reports whether a function is known to accept all inputs whose result is in range.
func isTotal(f *types.Bound) bool { return f.Has(types.Total | types.Overflows) }

// guardedKey wraps a join key that may raise an error in a CASE, so that it is computed only for rows that satisfy
// those join conditions which use only the key's own input. The parameter side holds that input's columns. For other
// rows the key is NULL, which matches nothing. For example, in a LEFT JOIN b ON a.d <> 0 AND b.id = 10 / a.d, the key
// 10 / a.d is computed only where a.d <> 0.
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

// cheapestFirst returns conditions in evaluation order: by increasing cost, and otherwise as written. PostgreSQL does
// the same and applications rely on it. For example, d <> 0 guards 1/d > 0 whichever is written first.
func cheapestFirst(conditions []plan.Scalar) []plan.Scalar {
	if len(conditions) < 2 {
		return conditions
	}
	costs := make(map[plan.Scalar]int, len(conditions))
	for _, c := range conditions {
		costs[c] = plan.EvaluationCost(c)
		if plan.IsUnexpired(c) {
			costs[c] = -1 // No condition may fail because of an expired row.
		}
	}
	byCost := func(a, b plan.Scalar) int { return costs[a] - costs[b] }
	if slices.IsSortedFunc(conditions, byCost) {
		return conditions
	}
	sorted := slices.Clone(conditions)
	slices.SortStableFunc(sorted, byCost)
	return sorted
}

// foldErrorIn returns the error of the first expression in the tree that failed during constant folding. The statement
// fails even if no row would reach that expression, because PostgreSQL's planner also evaluates constant expressions.
func foldErrorIn(n plan.Node, failures map[plan.Scalar]error) (err error) {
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
			err = foldErrorIn(in, failures)
		}
	}
	return err
}
