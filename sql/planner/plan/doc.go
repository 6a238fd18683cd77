// Package plan defines query plans: trees of relational operators (Node) with scalar expressions (Scalar). It is the
// shared vocabulary of the SQL pipeline, and imports none of its stages:
//
//	parser.Node → sql/planner/bind → Logical → sql/planner/opt → Plan → sql/exec, sql/planner/explain
//
// Logical and physical plans use the same node types. The binder scans each table through its primary index and makes
// every join a nested loop. The optimizer then chooses indexes, join orders and join methods, and sets each node's
// Estimate.
//
// Invariants:
//
//   - A finished Plan is immutable. The plan cache shares it between sessions, which may run it concurrently. Rewrites
//     copy the nodes and expressions that they change, and share the rest.
//   - Each column has a ColumnID that is unique within its plan. Expressions refer to columns by ID, never by position,
//     and the executor maps IDs to positions in its batches.
//   - An expression uses only the output columns of its node's inputs, the columns that the node itself reads, and the
//     columns of enclosing queries.
//
// The types are defined in these files:
//
//	plan.go             Plan, result columns and column metadata
//	node.go             Node, through which each relational operator declares its structure and properties
//	node_*.go           the operators by family, such as node_scan.go, node_join.go and node_write.go
//	scalar.go           expressions
//	column_set.go       sets of column IDs
//	auto_parameter.go   parameters that replace literals, for the plan cache
//	methods.go          the plan methods that the enable_* settings control
//	rewrites.go         the names of the optional rewrites
//	stats.go            the measurements of EXPLAIN ANALYZE
//
// The other files have the operations that more than one stage needs:
//
//	builder.go, limits.go                 the state of a plan under construction, and its memory and depth limits
//	construct.go, projector.go            constructors of common nodes and expressions
//	node_walk.go, scalar_walk.go          traversal and rewriting
//	scalar_equal.go, subquery_equal.go    structural equality
//	scalar_properties.go                  volatility, leakproofness, size and cost of expressions
//	node_properties.go                    keys, functional dependencies and nullability
//	conditions.go, implication.go         conjuncts and equalities; proofs that conditions imply a predicate
//	verify.go, dump.go                    the check of the invariants above; the structure of a plan as text
package plan
