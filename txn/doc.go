// Package txn coordinates transactions: it is the side of the protocol that
// sits with the SQL session and speaks to the ranges through a kv.Sender.
//
//	sql ─→ Txn.Send ─┬─ writes → buffer (buffer.go)
//	                 ├─ reads ──→ ranges, buffer merged in ──→ read spans (refresh.go)
//	                 └─ commit ─→ buffer + EndTxn in one batch, which on several
//	                              ranges is a parallel commit (commit.go)
//	DB: heartbeats of those that hold locks, release of locks after the end
//
// A transaction reads at one timestamp and writes at another, at or above it.
// At Serializable it commits when the two are the same; below that only what its
// locking reads found must hold until it writes (isolation.go). What pushes the write timestamp up
// (somebody read what is written, a newer version, a push) or makes the read
// timestamp useless (a value within clock uncertainty) is repaired here by a
// refresh: if nothing that was read has changed up to the later timestamp, the
// transaction might as well have begun there. Otherwise it must be retried:
// IsRetryable, Restart. A transaction that must not fail removes its uncertainty first (barrier.go).
//
// Writes stay in the coordinator until the commit. A transaction whose writes
// lie on one range thus costs one replicated command, and leaves neither record
// nor intents on the way. Conditional writes lock their key when they are made,
// so that their condition still holds at the end. A buffer that grows beyond
// its bound is laid down as intents in the background (pipeline.go).
//
// Each statement has a read view (view.go), which it passes with its reads. Reads without one see the writes up to the
// last Step, and all writes before the first Step.
//
// A Txn may be used by several goroutines for reading at the same time. Whoever
// writes, commits, steps or restarts must be alone.
package txn
