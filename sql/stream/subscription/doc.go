// Package subscription implements the subscriber of PostgreSQL's logical replication. Each enabled subscription has one
// job, whose worker first copies the tables that are not ready, and then applies the stream of the replication slot.
//
//	publisher ── temporary slot, COPY ──→ copy.go ────────────────────────────→ Session ──→ rows and the table's state
//	publisher ── slot, pgoutput ──→ receiver.go ── bounded queue ──→ apply.go ─→ Session ──→ rows and the position
//
// A transaction of the worker also stores how far it has come, so each change is applied exactly once. After any
// failure, the worker starts again from the stored state. Each such transaction checks that the control record still
// names the worker (store.go). A statement that changes the subscription clears that name, and so does a worker that
// takes over, which supersedes the previous one.
//
// Besides the errors that it names, a function that reads or writes the store may return those of package txn.
//
// The definition is a catalog.Subscription, which package schemachange maintains. docs/design/subscriptions.md explains
// the design.
//
//	service.go     the Service, and the changes that statements make
//	store.go       the stored state
//	publisher.go   connections and requests to the publisher
//	worker.go      the job: takeovers, restarts, backoff and status
//	copy.go        the initial copy
//	receiver.go    the replication connection
//	timeline.go    the checks against copies of either side
//	apply.go       transactions and batches
//	statements.go  the SQL statements for changes
//	conflict.go    conflicts, and their resolution by the last writer
package subscription
