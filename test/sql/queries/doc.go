// Package queries generates random statements over the whole query language, and checks that Cairn answers each of them
// as PostgreSQL does, however it is executed.
//
//	schema.go      tables, partitions, children, indexes, policies, triggers, functions and views
//	query.go       queries: joins, LATERAL, CTEs, set operations, grouping, windows, set-returning functions
//	expression.go  expressions, with subqueries at any depth
//	dml.go         INSERT, UPDATE, DELETE and MERGE with RETURNING
//	marks.go       the structure of generated text, and its simplifications
//	faults.go      the faults that are planted in valid statements, one at a time, to compare their SQLSTATEs
//	ways.go        the ways to execute a statement: prepared, through a cursor, in a function, with spilling, …
//	session.go     connections and results
//	check.go       the comparison with PostgreSQL, and the shrinking of a finding to a small script
//
// Each round draws a schema and one of oracle.OrderedTypes, whose boundary values fill the column k of every table.
// Over the rounds, every type thus passes through every operator. The rounds alternate between oracle.Locales.
//
// A generated statement has only one correct result. A LIMIT or an order-sensitive window sorts by all columns, an
// UPDATE never changes a key in a way that depends on the order of its rows, and a query raises no error. SQL still
// leaves open which of several equal values represents a group, such as 1.0 or 1.00, so results are compared up to
// equality.
//
// "make random NAME=queries" runs the generator for longer. A new feature of the language belongs in it: TestQueries
// fails if a kind of plan node or expression is never generated.
package queries
