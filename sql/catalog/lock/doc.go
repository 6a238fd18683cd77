// Package lock implements PostgreSQL's table locks for a cluster. Each node has a Manager, and each transaction a
// Locker. The package knows a relation only by its ID and its State, which it reads and stores through a Catalog.
//
// # Weak and strong locks
//
// The locks of queries and DML are called weak, because they do not conflict with each other. As in PostgreSQL's fast
// path, a weak lock is normally just an entry in the memory of its Locker, and costs no request. A transaction that
// wants a strong lock first marks the relation, and waits until all nodes have seen the mark. A node that sees a mark
// transfers the weak locks of its running transactions to the KV lock table (Manager.Transfer), and later transactions
// take theirs there themselves. Only then is the strong lock requested.
//
//	lock "strong" ─→ mark ─→ each node transfers its weak locks ─→ lock "users" or "writers" (waits here)
//
// The quoted names are keys in the same KV lock table as row locks, so table locks share their queues, timeouts and
// deadlock detection. mode.go shows how the modes map to those keys.
//
// # Marks
//
// A mark is part of the relation's descriptor, so that nodes learn of it with the schema. There are two kinds.
//
//   - A Fence is the mark of a schema change (Locker.Fence). It names its owner, and keeps other transactions out even
//     if the owner's KV locks are lost. The change removes it in its own commit. Any node may remove the fence of a
//     node whose catalog lease has expired.
//   - A guard (State.Guarded) is the mark of any other strong lock (Locker.LockStrong). It has no owner and blocks no
//     transaction by itself. It outlasts the lock, so that repeated requests need not wait for the nodes again.
//
// # Invariants
//
//   - A strong request publishes its mark and then inspects the Lockers. A weak request records its mode and looks for
//     a mark under its Locker's mutex. At least one of them therefore sees the other.
//   - The lock on "strong" is taken before the relation is marked, and a guard is not removed while that lock is held.
//
// Manager.mu is acquired before Locker.mu. Neither is held across I/O.
package lock
