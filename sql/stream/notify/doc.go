// Package notify carries the notifications of NOTIFY to the listeners on all nodes. docs/design/notifications.md gives
// the reasons for its design.
//
//	Queue.Commit ─→ one entry, written by the sender's transaction ─→ feed of each node with listeners ─→ Listener
//	      └─→ Queue.Await, which those nodes keep calling ────────────→ wakes the feed
//
// The entries in the key space are the only source of notifications. Messages between nodes merely tell a feed when to
// read, and it also reads once a second, so a lost message or a dead sender causes only a delay.
//
// # Invariants
//
// Each process writes to a stream of its own, in which an entry's key is its position, a reading of the node's clock.
//
//   - If one commit is acknowledged before another begins, it has the lower position, whichever nodes they ran on.
//   - An entry has a floor. All commits of its stream with a position below the floor ended before its own began.
//
// Entries do not appear in the order of their positions, so a feed remembers which ones it has delivered above the
// floor of each stream.
//
// # Errors
//
// Besides the errors that it names, a function that reads or writes the store may return those of package txn.
//
// # Files
//
// entry.go defines the keys and values, queue.go writes entries, feed.go and cursor.go read them, listener.go holds
// notifications until a session takes them, and sweep.go deletes old entries.
//
// The lock order is Queue.mu, feed.mu, Listener.mu.
package notify
