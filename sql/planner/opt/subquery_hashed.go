package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// hashExists keeps an EXISTS that cannot become a join from scanning a table for each outer row. If it is correlated
// only by equalities that no index serves, EXISTS (SELECT FROM u WHERE k = t.k AND c) becomes
//
//	coalesce(t.k IN (SELECT k FROM u WHERE c), EXISTS (…))
//
// where the IN is plan.Subquery.Tentative. Any other subquery is returned unchanged.
func (o *optimizer) hashExists(e *plan.Subquery) plan.Scalar {
	if e.Kind != plan.Exists {
		return e
	}
	inner, on, ok := o.pullUp(o.normalizedQuery(e), anyRow)
	if !ok || len(on) == 0 || plan.AnyNodeScalar(inner, hasTentative) { // Each level would double the plan.
		return e
	}
	own, comparison := plan.ColumnSetOf(inner.Output()...), &plan.And{}
	hashed := &plan.Subquery{
		Kind: plan.Any, Query: inner, Comparison: comparison, Inlined: e.Inlined, Tentative: true, T: e.T,
	}
	for _, c := range on {
		mine, outer, _ := o.correlation(c, own)
		if mine == nil || o.indexBeginsWith(inner, mine, on...) {
			return e
		}
		equal, id := c.(*plan.Call).Function, o.NewColumn("key", outer.Type())
		if plan.IsInteger(mine.Type()) && plan.IsInteger(outer.Type()) { // Only their types may differ.
			equal = builtIn(types.ResolveOperator("=", outer.Type(), mine.Type()))
		}
		hashed.Left, hashed.Placeholders = append(hashed.Left, outer), append(hashed.Placeholders, id)
		hashed.Columns = plan.UniqueIDs(slices.Concat(hashed.Columns, plan.ColumnIDsOf(mine)))
		comparison.Arguments = append(comparison.Arguments,
			&plan.Call{Function: equal, Arguments: []plan.Scalar{o.Variable(id), mine}, Operator: "="})
	}
	if left, _ := plan.RowEqualities(hashed); left == nil || !o.Apply(plan.DecorrelateSubquery) {
		return e
	}
	return &plan.Coalesce{Arguments: []plan.Scalar{hashed, e}, T: e.T}
}

func isTentative(s plan.Scalar) bool {
	q, ok := s.(*plan.Subquery)
	return ok && q.Tentative
}

func hasTentative(s plan.Scalar) bool { return plan.AnyScalar(s, isTentative) }
