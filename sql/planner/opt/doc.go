// Package opt is the cost-based query optimizer. Optimize turns a bound statement (plan.Logical) into the cheapest
// physical plan that it can find. It resolves no names and does not import sql/planner/bind. When it needs an operator
// or constant folding, it calls the Binder interface.
//
// Optimize first rewrites the tree in three passes, which apply their rules without comparing costs. It then searches
// the alternatives in a memo:
//
//	normalize   inline CTEs, turn subqueries into joins, pull projections above joins
//	push        push conditions down, flatten inner joins, derive implied conditions
//	prune       remove unused columns and redundant joins and groupings
//	best        choose indexes, sort orders, join orders and methods by cost
//
// A rewrite must preserve more than the result. It must not change how often a volatile function is evaluated, make a
// query fail for a row that PostgreSQL would have filtered out first, or move an expression that is not leakproof below
// a security barrier. Rewrites copy the nodes that they change.
//
// Rewrites:
//
//	normalize.go             the first pass
//	subquery_unnest.go       subqueries to semi, anti and left joins
//	subquery_pullup.go       decorrelation: moving correlated conditions out of a subquery
//	subquery_bounds.go       uncorrelated subqueries as the bounds of index ranges
//	specialize.go            conditions that can use an index only with the values of their parameters
//	window_limit.go          a LIMIT above window functions
//	projection_pullup.go     moving projections above joins and filters
//	pushdown.go              predicate pushdown and outer-join simplification
//	equality.go              equivalence classes and transitive equalities
//	or_conditions.go         common factors of an OR, and the single-table conditions that it implies
//	date_comparison.go       comparisons of dates with timestamps
//	prune.go, eliminate.go   column pruning; elimination of joins and grouping columns
//	evaluation_errors.go     the expressions that may fail, and the order of conditions
//	input_order.go           the rows whose order decorrelation must not change
//	recheck.go               the conditions and expressions that READ COMMITTED evaluates again for a changed row
//	large_*.go               not fetching the values that are stored out of line
//	security_barrier.go      removal of unnecessary security barriers
//
// Search:
//
//	memo.go                  groups, required properties and the choice among candidates
//	physical.go              candidates for projections, aggregations, limits and other nodes
//	constraint.go            conditions as constraints on columns; see also pattern.go
//	access*.go               access paths: index spans, index unions, expression and partial indexes
//	hierarchy.go             partition pruning, and the plans of a hierarchy's members
//	join_graph.go            the join hypergraph and the valid reorderings
//	join_search.go           exhaustive and greedy join enumeration; see also join_beam.go
//	hedge.go                 a fallback for a plan that bets on an early LIMIT
//	trial.go                 the limits on the risk of a corrected plan
//	join_methods.go          hash, merge and nested-loop joins; see also join_lookup.go and join_semi_reduction.go
//	ordering.go              the sort orders that plans provide
//	locking.go               where row locks are acquired
//
// Estimates:
//
//	cost.go                  the cost model's constants
//	estimate*.go             selectivity and cardinality estimation from sql/catalog/statistics
package opt
