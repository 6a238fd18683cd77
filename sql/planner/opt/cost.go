package opt

import (
	"math"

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
)

func sortCost(rows float64) float64 { return rows * math.Log2(rows+2) * 0.1 }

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
