// Package concurrency implements latches, the lock table and deadlock detection for one range. Each replica has one
// Manager, which is used while the replica holds the lease. A Manager keeps all of its state in memory. Locks that must
// be durable are stored in the range as intents.
//
//	           Sequence                                    Finish
//	request ─┬─→ latches ──→ lock table ──┬─→ evaluation ────┬──→ done
//	         │                  │ conflict │                  │ found an intent
//	         │  latches released▼          │                  ▼
//	         └───────────── queue ←────────┴──────────── HandleConflict
//	                          │ after PushDelay
//	                          ▼
//	                  Pusher.Push ──→ PushTxn on the holder's record ──→ WaitForPush
//	                  Pusher.Resolve ──→ LocksResolved ──→ the first waiter proceeds
//
// Latches are held while a request is evaluated and replicated. They order overlapping requests by arrival. Locks are
// held until a transaction ends. They are either intents, which are durable, or the locks of locking reads, which exist
// only in memory. The lock table contains all in-memory locks, but only those intents that a request has run into.
// Every lock that a request is told it has is recorded; the table has no limit of its own. Package kv/server keeps it
// small by having large holders move their locks to storage, and deals with its loss in a failure. The locks of a bulk
// write are packed into runs (lock_runs.go).
//
// Each lock has a queue in the order in which requests arrived. A request keeps its position in every queue until it
// finishes, so a later request cannot overtake it between the release of a lock and its acquisition. Compatible waiters
// at the head of a queue proceed together. There is one exception to the order: a request for a row lock that is
// compatible with the row's current holders acquires it immediately.
//
// A request that has waited for PushDelay pushes the transaction that blocks it. A push that cannot succeed waits in
// the transaction wait queue of the range that stores the pushee's record. Deadlocks are detected there (deadlock.go).
//
// The decision logic (latches.go, lock_table.go and findCycle) performs no I/O and reads no clock. Sequence and
// WaitForPush do the waiting. The latch set has one mutex, and the lock table and the pushes have another. A
// non-locking read of one key normally needs neither (point_reads.go). None of these mutexes is held during a wait or
// together with another. A Manager is safe for concurrent use. A Guard belongs to a single request.
package concurrency
