// Package sql is what a client's session is: it parses what the client says,
// keeps settings, prepared statements and portals, opens and ends
// transactions, has statements planned and run, and repeats them while that
// can't be noticed.
//
//	pgwire ── Session ─┬─ parser/postgres   text → syntax tree      (cached by text, or by its shape: text.go)
//	   ▲                ├─ parser/mysql      likewise, in that dialect (dialect.go)
//	   │                ├─ opt               syntax tree → plan      (cached by text, types, settings, catalog epoch)
//	   │ Client         ├─ exec              plan → rows
//	   └────────────────┤  schemachange      CREATE, ALTER, DROP
//	      rows, tags    └─ txn, catalog      the transaction and the schema that it sees
//
// # Transactions
//
// A Session is in one of PostgreSQL's transaction states. Outside a
// transaction block everything between two Syncs (or in one simple query) is
// an implicit transaction. It runs at the level asked for (snapshot.go): READ
// COMMITTED has a snapshot for each statement and is run again from a new one when
// it waited for a row that has changed; REPEATABLE READ has one snapshot, taken at
// its first statement. AS OF SYSTEM TIME reads rows and schema of the past.
//
// An implicit transaction, and the first statement of a block, is repeated by
// the server when it fails with an error that a repetition can mend, as long as
// nothing of its result was sent (Client.Rewind); so are several statements before
// one Sync (pipeline.go). An outcome that is not known (40003) is never repeated.
//
// # Concurrency
//
// A Session belongs to its connection's goroutine. Only Cancel, Terminate and
// what Server shows of it (pg_stat_activity) come from others. A Server is safe
// for concurrent use.
package sql
