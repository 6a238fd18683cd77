// Package txn is the transaction coordinator. It runs on the gateway node next to the SQL session, and sends requests
// to the ranges through a kv.Sender.
//
//	sql ─→ Txn.Send ─┬─ writes ─→ write buffer (buffer.go)
//	                 ├─ reads ──→ ranges, merged with the buffer ─→ read spans (refresh.go)
//	                 └─ commit ─→ buffer and EndTxn in one batch: a one-phase commit on
//	                              one range, a parallel commit on several (package commit)
//	DB: heartbeats (heartbeat.go) and asynchronous intent resolution (intent_resolver.go)
//
// A transaction has a read timestamp and a write timestamp at or above it. At Serializable, it can commit only when the
// two are equal. At weaker levels its locks protect it (isolation.go), and at all levels it commits only while they are
// guaranteed (guarantees.go).
//
// A later read, a newer version or a push can raise the write timestamp, and a value in the uncertainty interval can
// invalidate the read timestamp. The coordinator then refreshes: if none of its reads has changed up to the later
// timestamp, it moves the read timestamp there. Otherwise the transaction must be retried (IsRetryable, Restart). A
// transaction that must not fail removes its uncertainty first (barrier.go). A migration can be backdated
// (backdate.go).
//
// Writes are buffered until the commit. A transaction that writes to one range therefore costs one Raft command and
// creates neither a record nor intents. A conditional write locks its key immediately, so that its condition still
// holds at commit. A buffer that exceeds its limit is flushed as intents in the background (pipeline.go).
//
// Prepare takes the place of Commit in a two-phase commit (prepare.go).
//
// Each statement has a read view (view.go), which it passes with its reads. Reads without one see the writes up to the
// last Step, or all writes if there has been no Step.
//
// Several goroutines may read through a Txn concurrently. Writing, committing, stepping and restarting require
// exclusive use.
package txn
