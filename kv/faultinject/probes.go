package faultinject

import (
	"sync/atomic"

	"github.com/cairndb/cairn/kv/invariants"
)

// Probe names a branch that only faults lead to. A simulation reports the probes that it has reached, because a run
// says nothing about the others. The idea is FoundationDB's.
type Probe int

// These are the probes.
const (
	RecoveryCommitted Probe = iota
	RecoveryAborted
	LostCommitSucceeded
	LostCommitFailed
	LostCommitUnknown
	CommitWitnessed
	LeaseChangedDuringCommit
	GatewayDown
	LocksLost
	StalledProposalsAbandoned
	FullFollowerPaused
	LinkBypassed
	LargeRangeDivided
	ColocatedSnapshot
	CandidateSentSnapshot
	probeCount
)

var probeNames = [probeCount]string{
	RecoveryCommitted:         "a recovery committed a parallel commit",
	RecoveryAborted:           "a recovery aborted a parallel commit",
	LostCommitSucceeded:       "an ambiguous commit had succeeded",
	LostCommitFailed:          "an ambiguous commit had failed",
	LostCommitUnknown:         "an ambiguous commit stayed unknown",
	CommitWitnessed:           "a replica vouched for a commit without a record",
	LeaseChangedDuringCommit:  "the lease or the leader changed during a commit",
	GatewayDown:               "a transaction was abandoned because its gateway was down",
	LocksLost:                 "a renewal found its locks lost",
	StalledProposalsAbandoned: "a stalled leader abandoned its proposals",
	FullFollowerPaused:        "replication to a full store was paused",
	LinkBypassed:              "a broken link was bypassed",
	LargeRangeDivided:         "a large range was divided into pieces",
	ColocatedSnapshot:         "a snapshot had parts of colocated indexes",
	CandidateSentSnapshot:     "a candidate supplied a missing replica",
}

// reached is shared by all nodes of a process, so it is written only if assertions are enabled.
var reached [probeCount]atomic.Int64

// Reach counts that a probe was reached. It is safe for concurrent use, and does nothing in a normal build.
func Reach(p Probe) {
	if invariants.Enabled {
		reached[p].Add(1)
	}
}

// TakeProbes returns by name how often the process has reached each probe since the last call.
func TakeProbes() map[string]int {
	counts := map[string]int{}
	for p, name := range probeNames {
		counts[name] = int(reached[p].Swap(0))
	}
	return counts
}
