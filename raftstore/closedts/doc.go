// Package closedts implements closed timestamps. A timestamp is closed when the range will accept no more writes at or
// below it. Any replica that has applied the log far enough can then serve reads at that timestamp without the lease
// (follower reads).
//
//	leaseholder                                                follower
//	  Range   forwards writes above the closed timestamp;
//	          each command carries a new one ──────Raft log──→ applied state
//	  Sender  closes all idle ranges with one message
//	          per pair of stores ────────────side transport──→ Receiver
//
// Range, Sender and Receiver are state machines without I/O, which package raftstore drives. None of them is safe for
// concurrent use.
//
// # The guarantee
//
// Suppose that a replica has applied the command that closes C, or the index at which an idle range was closed up to C.
// It then has every version and intent that will ever exist at or below C. Such an intent can still be committed,
// pushed or aborted, so a follower that meets one leaves the read to the leaseholder. The guarantee rests on these
// invariants:
//
//  1. A write starts above the closed timestamp (Range.Begin), and no timestamp is closed at or above a write that has
//     not been proposed yet (Range.Close). A write is proposed before it ends (Range.End), and a command's closed
//     timestamp is chosen before the command is proposed. All writes at or below that timestamp therefore precede the
//     command in the log.
//  2. Resolving an intent creates a version at or above the intent's timestamp. The intent obeyed rule 1, including an
//     intent of a staged transaction whose record is on another range. Pushes only increase timestamps. Garbage
//     collection deletes only below the threshold that the same command sets.
//  3. Only the leaseholder closes timestamps, and only below its clock. The next lease starts above the previous
//     holder's clock, and its holder writes above both the lease's start and the closed timestamp in its log.
//  4. The right-hand range of a split inherits the closed timestamp, and no request is evaluated during the split. A
//     range that is frozen for a merge closes nothing above the time of the freeze, and later writes to its keys are
//     above that time. A snapshot carries the closed timestamp of its state.
//
// # The side transport
//
// When a leaseholder has no writes in flight, its range becomes idle. The Sender tells the other replicas' stores once
// at which log index that happened. From then on, the store closes all of its idle ranges with a single timestamp, in
// one message per peer and Interval, however many ranges there are. A range becomes active again before it evaluates or
// proposes anything. At that point it learns the side transport's closed timestamp and writes above it.
//
// A follower may believe that a range is idle although it has become active and accepted writes. It must not apply a
// later closed timestamp to that range. So the changes to the set of idle ranges travel with the timestamp, and a
// message closes a timestamp only if it brings the receiver fully up to date. Changes are numbered. A receiver that has
// missed some ignores the message and responds with the number that it has. Its earlier information stays true, because
// the range became active above the timestamp that it knows.
//
// All of this requires a valid lease. A range stays idle only while a quorum supports its leader (package liveness),
// and the store closes a timestamp only after it has checked that all of its support has continued without
// interruption. After an interruption it rechecks each range.
//
// Closing timestamps through both commands and a side transport is CockroachDB's design (pkg/kv/kvserver/closedts).
// CockroachDB examines every range in each interval.
package closedts

import "time"

// DefaultLag is how far the closed timestamp lags behind the clock by default. A transaction that runs longer has its
// writes pushed above the closed timestamp and must refresh its reads.
const DefaultLag = 3 * time.Second

// Interval is the time between two side transport messages to a store.
const Interval = 500 * time.Millisecond

// Slack is the delay, in addition to the lag, until followers of a healthy range know that a timestamp is closed. A
// range becomes idle half a second after its last write, and is included in the next message.
const Slack = 1500 * time.Millisecond
