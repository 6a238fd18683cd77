// Package liveness implements store liveness, on which the leader leases of all ranges depend. Each pair of stores
// exchanges five heartbeats per second, however many ranges they share.
//
//	         request(epoch, until, now)             every 0.2 s, for 0.9 s or more ahead
//	store A ───────────────────────────→ store B    B promises up to its horizon
//	        ←───────────────────────────
//	         promise(epoch, until, now)             A's replicas may lead until then
//
// Core is the protocol as a state machine without I/O. Its inputs are messages and ticks. Its outputs are records to
// persist, messages to send afterwards, and events. Package raftstore drives it from one goroutine per store.
// Fortification and Leadership hold the per-range state and are guarded by their replica.
//
// # Support
//
// Store A requests support from each store B with which it shares ranges, for an epoch and until a hybrid logical time.
// B promises to stay in that epoch until its clock has passed that time. Afterwards B withdraws its support: it
// increments the epoch and persists that before it acts on it. If A then asks in an older epoch, B responds with the
// new one, and A continues in it.
//
// A follower fortifies its leader with each response in the leader's term. The response carries the epoch in which the
// follower's store supports the leader's store. While that epoch lasts, the follower neither campaigns nor votes for
// another replica. It may vote for the same leader again. The fortification ends with the epoch, or when the follower
// hears from a leader of a later term.
//
// A leader is supported until the latest time that a quorum of voters (both quorums in a joint configuration) have
// promised to its store, each in the epoch of its fortification in this term. For its own store, the leader counts the
// horizon. A leader does not vote while it is supported.
//
// # Why two leases never overlap
//
// Let U be the end of a leaseholder's support from a quorum Q. The leaseholder serves only below U minus the maximum
// clock offset, so that it does not miss a write within a reader's uncertainty interval that a successor with a faster
// clock has acknowledged. A leader of a later term has the votes of a quorum, including some voter v in Q. The old
// leader counts v only if v fortified it before that vote. So v could vote only after its store had withdrawn its
// support, at or after U on its clock. Every message carries the sender's clock and advances the receiver's. The new
// leader's clock is therefore past U when it has v's vote, and its lease starts there. The proof does not need a bound
// on clock offsets. That bound is needed only for uncertainty intervals, and messages from clocks beyond it are
// refused.
//
// Configurations change one step at a time, and the quorums of adjacent configurations intersect. A leader proposes a
// change only when the current quorum supports it at least as long as any support that it has relied on, so the
// argument never has to span more than one step.
//
// A leadership transfer is the exception, because its votes bypass fortification. Before the old leader asks its
// successor to campaign, it stops relying on its support for the rest of the term. Everything that it has served is
// below its clock at that time, which the request carries.
//
// # Restarts
//
// A store persists three things before it relies on them: its own highest epoch, the epochs in which it supports
// others, and a horizon. It neither requests nor promises support beyond the horizon, and its leaders serve only below
// it. The horizon is extended in the background to 2.8 s ahead, so a heartbeat never waits for the disk, but a store
// whose disk hangs still loses its support. After a restart the store assumes that all promises reached the horizon.
// Once its clock has passed that, it requests support in a new epoch, which ends the fortification of its former
// leaders.
//
// A restarted store has forgotten which leaders its replicas fortified. It therefore keeps each promise until it
// expires but extends none, and its replicas neither vote nor campaign until the last one has expired. This is the
// restart wait (Core.RestartWaitEnd). During it, the store answers requests with an empty promise, so that other stores
// know not to transfer leases to it. A store that shuts down cleanly persists its last clock reading and releases its
// supporters. A store that has never had a peer depends on no other clock, and does not wait.
//
// # Timeouts
//
// The proof holds for support of any duration, and however late it is withdrawn. A store therefore derives the duration
// for each peer from the delay of its answers (timing.go).
//
// # Clock jumps
//
// Hybrid logical clocks never go backwards. If a supporter's clock jumps forward, its promises end early. Its messages
// then either carry a clock beyond those promises or are refused for exceeding the maximum offset. If the supported
// store's clock jumps forward, that store considers its own support expired. Package kv/timekeeper keeps the jump
// of one system clock from reaching the hybrid clock.
//
// The design follows CockroachDB's store liveness and leader fortification (pkg/kv/kvserver/storeliveness/doc.go,
// pkg/raft/tracker/fortificationtracker.go). Cairn implements it outside an unmodified Raft library.
package liveness
