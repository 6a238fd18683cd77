// Package schemachange executes DDL statements. It validates a statement, changes descriptors through
// catalog.Transaction, backfills indexes and validates constraints as needed, and leaves cleanup to jobs.
//
//	parser.Node → Execute ─┬→ descriptors, in the statement's transaction
//	                       ├→ rows and index entries: in that transaction or, if there are many, in separate
//	                       │  transactions or as ingested SSTables
//	                       └→ jobs, which delete dropped data and undo failed index builds
//
// An exported function names the errors that are particular to it. Those of the binder, the catalog, locks and the
// transaction are passed on.
//
// # Concurrency with DML
//
// A statement that changes a table first locks it in the mode that PostgreSQL uses (lock_mode.go). It waits for the
// running transactions that conflict with that mode, and new ones wait for it. Under the lock, the whole change happens
// in one step and can be rolled back.
//
// CREATE INDEX outside a transaction block does not block writers of a large table. Separate transactions move the
// index to DeleteOnly and then to WriteOnly, and wait after each step until no transaction writes with the previous
// version. The existing rows are then backfilled in chunks while writers continue, and the statement's transaction
// makes the index public. A job removes the index if that transaction never commits.
//
// # Files
//
// Execute (execute.go) dispatches a statement to a method of Env (env.go), which coordinates these parts:
//
//	statement_txn.go  the statement's transaction, and the separate ones that work for it
//	reporter.go       error positions and notices
//	authorizer.go     role names and privilege checks
//	descriptors.go    looking up, locking and editing descriptors
//	binder.go         binding and printing of SQL
//	cleanup.go        creation of cleanup jobs
//	dialect*.go       the interface of another dialect, and the DDL that only it has
//
// Most other files implement the statements that they are named after. These are shared by several statements:
//
//	column.go, constraint.go, names.go    columns, constraints and their generated names
//	inherit*.go, partition*.go            inheritance and partitioning, and the recursion of ALTER TABLE
//	backfill.go, rewrite.go, validate.go  index backfills, table rewrites and constraint validation
//	bulk_load.go                          SSTable ingestion for COPY
//	database_template.go                  copying the rows of a template database
//	flashback*.go                         returning tables or a database to an earlier time
//	object.go, object_kinds.go            COMMENT, DROP, RENAME, SET SCHEMA and OWNER TO for all kinds of objects
//	definition.go, database_parts.go      what the kinds of definitions, and of parts of a database, have in common
//	removal*.go, describe.go              DROP and its CASCADE, over the dependency graph
//	row_type.go                           adapting the users of a composite or row type whose fields change
//	jobs.go                               the background jobs
package schemachange
