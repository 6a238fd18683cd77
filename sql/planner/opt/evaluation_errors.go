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
	// rareOverflow is that of types with a very large range. likelyOverflow is that of integers and of numeric(p, s).
	rareOverflow
	likelyOverflow
	// invalidInput is an error for ordinary values. It is assumed for any operation that is not known to be safer.
	invalidInput
)

// riskOf returns the risk of the operation at the root of s. For a subquery, that includes the operators of its query.
func riskOf(s plan.Scalar) risk {
	switch e := s.(type) {
	case *plan.Constant, *plan.Variable, *plan.Parameter, *plan.And, *plan.Or, *plan.Not, *plan.IsNull, *plan.IsTruth,
		*plan.Case, *plan.Let, *plan.Coalesce, *plan.Extremum, *plan.RowOf, *plan.Field, *plan.Subscript:
		return noRisk
	case *plan.Call:
		return riskOfCall(e.Function, e.Arguments...)
	case *plan.AnyAll:
		return riskOfCall(e.Operator, e.Left, e.Array)
	case *plan.Distinct, *plan.NullIf, *plan.InList:
		return riskOfCall(plan.FunctionOf(s))
	case *plan.Cast:
		return riskOfTraits(e.Cast.Traits, e.Cast.To)
	case *plan.ArrayOf:
		if !e.Nested && !e.T.IsVector() {
			return noRisk
		}
	case *plan.Subquery:
		if e.Kind != plan.One && e.Kind != plan.Rows { // These fail for several rows, or for arrays of unequal sizes.
			return riskOfOperators(e.Query)
		}
	}
	return invalidInput
}

// riskOfCall returns the risk of a function. Arguments that are omitted may have any value.
func riskOfCall(f *types.Bound, arguments ...plan.Scalar) risk {
	isFixed := func(i int) bool { return i < len(arguments) && plan.ColumnsOf(arguments[i]).Empty() }
	switch {
	case f.Compares != "":
		return noRisk
	case f.Has(types.ChecksFirstArgument) && !isFixed(0), f.Has(types.ChecksSecondArgument) && !isFixed(1):
		return invalidInput
	case f.Meaning == types.Divide || f.Meaning == types.Modulo:
		divisor, ok := arguments[1].(*plan.Constant)
		if !ok || (!divisor.Value.Null && isZero(divisor)) {
			return invalidInput
		}
		if f.Meaning == types.Modulo || (plan.IsInteger(f.Return) && divisor.Value.I != -1) {
			return noRisk
		}
		return riskOfTraits(types.Overflows, f.Return)
	case (f.Meaning == types.Sum || f.Meaning == types.Average) && plan.IsInteger(f.Args[0]):
		return noRisk // The result has a wider type.
	}
	return riskOfTraits(f.Traits, f.Return)
}

// riskOfTraits returns the risk of a function or a cast whose checked arguments are valid.
func riskOfTraits(traits types.Traits, result *types.T) risk {
	isNarrow := plan.IsInteger(result) || (result.Family == types.DecimalFamily && result.Typmod >= 0)
	switch {
	case traits&types.Overflows != 0 && isNarrow:
		return likelyOverflow
	case traits&types.Overflows != 0:
		return rareOverflow
	case traits&(types.Total|types.ChecksFirstArgument|types.ChecksSecondArgument) != 0:
		return noRisk
	}
	return invalidInput
}

// riskOfOperators returns the highest risk of the nodes of a tree, apart from their expressions.
func riskOfOperators(n plan.Node) (highest risk) {
	switch x := n.(type) {
	case *plan.Aggregate, *plan.Window, *plan.FunctionScan, *plan.ProjectSet:
		for _, f := range plan.NodeFunctions(n) {
			highest = max(highest, riskOfCall(f))
		}
	case *plan.Limit:
		if !plan.ColumnsOf(x.Count, x.Offset).Empty() { // It may be negative.
			return invalidInput
		}
	case *plan.Scan, *plan.VirtualScan, *plan.Append, *plan.Values, *plan.Input, *plan.Fetch, *plan.Filter,
		*plan.Project, *plan.Join, *plan.JoinGroup, *plan.IndexJoin, *plan.LookupJoin, *plan.Sort, *plan.DistinctRows,
		*plan.SetOperation, *plan.Hedge, *plan.LockRows, *plan.With, *plan.CTEScan, *plan.RecursiveUnion,
		*plan.WorkScan, *plan.BidirectionalSearch:
	default:
		return invalidInput
	}
	for _, input := range n.Inputs() {
		highest = max(highest, riskOfOperators(input))
	}
	return highest
}

// isReachedBy reports whether any part of s has at least the risk r. A rare overflow that depends on no column, such
// as the cast of a parameter, does not count.
func (r risk) isReachedBy(s plan.Scalar) bool {
	return plan.AnyScalar(s, func(x plan.Scalar) bool {
		own := riskOf(x)
		return own >= r && (own > rareOverflow || !plan.ColumnsOf(x).Empty())
	})
}

// isReachedIn reports whether any operator or expression of a tree has at least the risk r.
func (r risk) isReachedIn(n plan.Node) bool {
	return riskOfOperators(n) >= r || plan.AnyNodeScalar(n, r.isReachedBy)
}

// mayFail reports whether a condition can raise an error for some row. It ignores overflow, because PostgreSQL too
// evaluates conditions for arbitrary rows.
func mayFail(s plan.Scalar) bool { return invalidInput.isReachedBy(s) }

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
// than the query asks for. A likely overflow counts in a projection, which PostgreSQL evaluates only for the rows that
// pass the conditions.
func queryMayFail(n plan.Node) bool { return invalidInput.isReachedIn(n) || projectionMayOverflow(n) }

func projectionMayOverflow(n plan.Node) bool {
	overflows := func(i plan.Item) bool { return likelyOverflow.isReachedBy(i.Value) }
	p, ok := n.(*plan.Project)
	return (ok && slices.ContainsFunc(p.Items, overflows)) || slices.ContainsFunc(n.Inputs(), projectionMayOverflow)
}

func aggregateMayFail(a plan.AggregateItem) bool { return riskOfCall(a.Function) == invalidInput }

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
