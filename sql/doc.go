// Package sql implements client sessions. A Session receives the messages of PostgreSQL's protocol from package pgwire,
// keeps the settings, prepared statements and portals, begins and ends transactions, and passes each statement through
// the stages in the subpackages. A Server holds the sessions of one node and the caches that they share.
//
//	pgwire ── Session ─┬─ parser/postgres   text → syntax tree, kept in the statement cache
//	   ▲               ├─ planner           syntax tree → plan (bind, then opt), kept in the plan cache
//	   │ Client        ├─ exec              plan → rows
//	   └───────────────┤  schemachange      CREATE, ALTER, DROP
//	      rows, tags   └─ txn, catalog      the transaction and the schema that it sees
//
// # Transactions
//
// A session is in one of PostgreSQL's transaction states. Outside a transaction block, the statements between two Sync
// messages, or in one simple query, form an implicit transaction. The KV transaction begins when a statement first
// needs it. READ COMMITTED takes a snapshot for each statement, and the other levels take one for the transaction.
// AS OF SYSTEM TIME reads both the rows and the schema at a past timestamp.
//
// # Retries
//
// The session retries work transparently as long as none of its output has been sent (see Client.Rewind):
//
//   - An implicit transaction, or the first statement of a block, is retried after a retryable error such as a
//     serialization failure. That includes a pipeline of several statements before one Sync.
//   - A statement that requests a strong table lock is retried if its place in the lock queue caused a deadlock.
//
// Every retry and every rollback restores the session with the one list of its parts in rewind.go.
//
// A transaction whose results have been sent is replayed, and continues if they are the same (see replay.go).
//
// A commit with an unknown outcome (SQLSTATE 40003) is never retried, and neither is a CALL that has committed.
//
// # Concurrency
//
// A Session belongs to the goroutine of its connection. Other goroutines use only its activity, to cancel or terminate
// it and to show it in pg_stat_activity. A Server is safe for concurrent use.
//
// # Files
//
// The API and the path of a statement:
//
//   - server.go, login.go, session.go and client.go define Server, Session and the Client that receives the output.
//   - simple_query.go and extended_query.go handle the messages of the two protocols.
//   - statement_cache.go parses and auto-parameterizes. plan_cache.go plans, and validates cached plans. cache.go is
//     the map behind both. table_locks.go takes the table locks that a plan needs.
//   - admit.go makes the statement wait if the node is overloaded.
//   - execute.go runs a plan and sends its rows. errors.go converts errors.
//
// The parts of a Session, each of which owns its state and the operations on it:
//
//   - transaction.go and savepoint.go: the transaction. retry.go, reservation.go, replay.go, backdate.go,
//     uncertainty.go, as_of.go, export_snapshot.go and constraints.go add retries, snapshots and deferred constraints.
//   - frame.go: the running statement.
//   - prepared.go, portal.go and cursor.go: prepared statements, portals and cursors.
//   - settings.go: the values of run-time parameters, which package settings defines.
//   - activity.go: cancellation, timeouts and everything else that other goroutines see.
//   - advisory.go, temporary.go, privileges.go and memory.go: advisory locks, temporary tables, roles and memory.
//   - notifications.go: LISTEN and NOTIFY. Package notify carries the notifications between sessions.
//   - dialect.go: the only way in which the other files reach MySQL mode, which mysql*.go implement.
//
// Routines:
//
//   - routine.go calls functions and triggers, and call.go runs DO and CALL. call_stack.go holds the calls in progress.
//   - routine_cache.go compiles bodies, with routine_sql.go for SQL and routine_host.go for package plpgsql.
//   - catalog_writes.go turns changes of the few writable system catalogs into statements.
//   - nested.go, nested_plan.go and nested_cursor.go plan and run the statements in a body.
//
// Statements that do not go through the planner:
//
//   - utility.go dispatches them to ddl.go, set.go, explain.go, copy.go, the files above and package vacuum. The
//     data formats of COPY are in package copyio.
//   - audit.go logs schema changes, and database.go disconnects sessions for DROP DATABASE.
//
// Services for built-in functions and system views:
//
//   - session_functions.go, sequences.go, large_objects.go and session_state.go. Functions that describe database
//     objects are in package introspect, and those about other sessions in package monitor.
//
// Monitoring:
//
//   - observer.go measures each statement. statement_log.go logs it, and statement_text.go keeps secrets out of its
//     text. Package monitor shows what package querystats has collected on all nodes.
//   - trace.go makes a statement the root of a trace.
//
// Services of the node:
//
//   - features.go, job_session.go and job_connection.go implement the interfaces of package feature, through which
//     backups, changefeeds and other features reach sessions.
//   - replication_connection.go lets package replication run the commands of its protocol.
//   - peers.go answers the requests of package peer.
package sql
