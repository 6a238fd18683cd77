// Package bind is the binder, which performs semantic analysis. It resolves the names and types in a syntax tree,
// checks privileges, and builds a logical plan for sql/planner/opt. It corresponds to PostgreSQL's parse analysis and
// rewriter together, because it also expands views, inlines SQL functions, applies row-level security and folds
// constants.
//
// Most callers use sql/planner, which calls With and Binder.Statement and then the optimizer. Schema changes also bind
// single expressions with TableExpression. The package contains the deparser too, which prints bound expressions and
// queries as SQL, because printing a query requires binding it again.
//
// The binder builds the plan bottom-up in one pass. Each query level has a scope with the FROM items that names can
// refer to. Aggregate, window and set-returning calls are collected in their scope and replaced by references to their
// result columns, and the nodes that compute them are added after all clauses have been bound. Errors have PostgreSQL's
// SQLSTATE, wording and position.
//
// The binder must record everything that a plan depends on besides the statement, because plans are cached and shared.
// See dependOnSetting, dependOnDescriptor and binder.uncacheable.
//
// Core:
//
//	statement.go, context.go, binder.go   entry points, inputs and state
//	scope.go, scope_errors.go             name resolution, and the hints for unknown names
//	coercion.go, domain.go                type resolution, casts and domain checks
//	row_cast.go                           casts of a child's row to its parent's type
//	privilege.go, row_security.go         privileges and row-level security
//
// Expressions:
//
//	scalar.go, comparison.go              operators, CASE, casts, IN and BETWEEN
//	composite.go, subquery.go             arrays, rows, subscripts and subqueries
//	call.go, aggregate*.go, window.go     function calls
//	routine_call.go                       calls of user-defined functions and procedures
//	routine_body.go, routine_inline.go    the bodies of SQL functions, and their inlining
//	shared_operands.go                    operands that are used several times but evaluated once
//	fold.go                               constant folding
//	auto_parameters.go                    replacing literals by parameters for the plan cache
//	stored.go, store.go                   binding and creating stored SQL
//	table_expression.go                   defaults, checks, generated columns and index expressions
//
// Queries:
//
//	select.go, group.go, column_names.go  SELECT, GROUP BY and the names of result columns
//	from*.go                              tables, views, joins, functions and TABLESAMPLE in FROM
//	set_operation.go                      UNION, INTERSECT, EXCEPT and VALUES
//	cte.go, cte_search_cycle.go           WITH
//	graph_*.go                            property graphs and GRAPH_TABLE
//	lock.go, cursor.go                    FOR UPDATE and WHERE CURRENT OF
//
// Writes:
//
//	write_target.go, updatable_view.go    the modified relation, its rows and RETURNING
//	insert*.go, on_conflict.go            INSERT
//	update.go, delete.go, merge.go        UPDATE, DELETE and MERGE
//	assign_part.go                        assignments to array elements and fields
//	copy_from.go                          COPY FROM
//	hierarchy.go                          writes to partitions and inheriting tables
//
// The deparser is in deparse*.go. dialect.go has the interface through which another dialect takes part.
package bind
