package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// The unit of cost is reading one row in key order, which takes one to two microseconds. The other costs were measured
// relative to that.
const (
	startCost     = 30.0 // starting a scan or a lookup: one request and one seek
	lookupCost    = 10.0 // looking up one row by key, as part of a batch
	hashCost      = 0.4  // inserting a row into a hash table
	probeCost     = 0.15 // probing a hash table with a row
	mergeCost     = 0.3  // reading a row from either input of a merge join
	aggregateCost = 1.0  // finding the group of a row by hashing
	orderedCost   = 0.1  // aggregating a row of sorted input
	compareCost   = 0.15 // comparing a pair of rows in a nested loop
	callCost      = 0.15 // one unit of plan.ExpensiveCost
)

func sortCost(rows float64) float64 { return rows * math.Log2(rows+2) * 0.1 }

// filterCost returns the cost of the expensive functions in some conditions for a number of rows. Each condition sees
// only the rows that satisfy the cheaper ones. The other costs include that of ordinary operators.
func (o *optimizer) filterCost(conditions []plan.Scalar, rows float64) (cost float64) {
	if !slices.ContainsFunc(conditions, isExpensive) {
		return 0
	}
	conditions = cheapestFirst(conditions)
	first := slices.IndexFunc(conditions, isExpensive)
	rows *= o.selectivity(conditions[:first])
	for i := first; i < len(conditions); i++ {
		cost += rows * float64(plan.ExpensiveCost(conditions[i])) * callCost
		rows *= o.selectivity(conditions[i : i+1])
	}
	return cost
}

// matchingCost is filterCost for the pairs of rows that have equal keys in a hash or merge join.
func (o *optimizer) matchingCost(p *joinPair, pairs float64) float64 {
	if !slices.ContainsFunc(p.rest, isExpensive) {
		return 0
	}
	keys := slices.DeleteFunc(slices.Clone(p.on), func(c plan.Scalar) bool { return slices.Contains(p.rest, c) })
	return o.filterCost(p.rest, pairs*o.selectivity(keys))
}

func isExpensive(s plan.Scalar) bool { return plan.ExpensiveCost(s) > 0 }

// costed sets the estimates of n and returns n.
func costed(n plan.Node, rows, startup, total float64) plan.Node {
	*n.Estimated() = plan.Estimate{Rows: rows, Startup: startup, Cost: total}
	return n
}

// disabledCost is the cost added for using a disabled method, like disable_cost in PostgreSQL.
const disabledCost = 1e10

// penalty returns disabledCost for each of the methods m that is disabled.
func (o *optimizer) penalty(m plan.Methods) float64 {
	cost := 0.0
	for penalty := o.options.Disabled & m; penalty != 0; penalty &= penalty - 1 {
		cost += disabledCost
	}
	return cost
}
