// Package consistency checks that a table agrees with its indexes and satisfies its constraints. It implements the
// SQL function cairn.check, which the command "cairn check" calls.
//
// The checker reads key-value pairs directly and does not run queries, because the optimizer assumes the very facts
// that are in question: it may answer from an index, or drop a condition that a constraint implies.
//
// A table is checked in one pass over its rows and one over each secondary index:
//
//  1. For each batch of rows, the checker evaluates the NOT NULL, CHECK and domain constraints, looks up the index
//     entries that the rows should have, and looks up the rows that their foreign keys reference.
//  2. It then counts the entries of each index. Only if there are more than the first pass has matched does it look up
//     the row of each entry, to find those that belong to no row.
//
// Memory use is bounded by the size of a batch. All reads go through the caller's transaction, so they see one
// snapshot. Indexes that are being built and constraints that are NOT VALID are skipped.
package consistency
