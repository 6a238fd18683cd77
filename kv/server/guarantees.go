package server

import (
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// The locks in a lock table die with their leaseholder. A transaction must nevertheless commit only if it has held each
// of its locks without interruption. Checking that at the commit would not be enough, because the leaseholder can die
// right after the check. So each lock comes with a kvpb.Guarantee:
//
//   - The guarantee ends within the lease. A leaseholder that lacks the lock begins to serve above the guarantee's end.
//   - The transaction must commit below the end of all its guarantees (txn/guarantees.go). A later holder of the lock
//     reads above that time, so it either sees the commit or pushes the transaction beyond its deadline.
//   - RenewLocks extends a guarantee if the range has lost no lock since. The lease records when it last may have
//     (raftstore.Lease.MemorySince). Transfers, splits and merges lose none.

// guarantee adds the Guarantee to the response of a batch that has taken or renewed locks. Each colocated index gets
// its own, because requests will name its span.
func (x *execution) guarantee(response *kvpb.BatchResponse) {
	locked, renews := x.effects.locked, x.batch.Requests[0].Kind == kvpb.RenewLocks
	if !renews && (len(locked) == 0 || x.batch.Mode.IsProbe()) {
		return
	}
	s, d := x.server, x.replica.raft.Descriptor()
	g := kvpb.Guarantee{
		Range: d.Range, Generation: d.Generation, Since: x.memorySince(), At: x.began.Max(x.lease.Start),
		Crowded: s.isCrowded(),
	}
	// The only replica of a range serves again right after a restart, which other nodes' transactions survive.
	g.Until = x.began
	if len(d.Replicas) > 1 || x.txn.Gateway == s.Node {
		g.Until = g.Until.Max(s.guaranteeEnd(x.replica.raft, response.Now, x.lease.Sequence))
	}
	if renews {
		response.Guarantees = append(response.Guarantees, g)
		return
	}
	first := len(response.Guarantees)
	for _, l := range locked {
		at := len(response.Guarantees) - 1
		for at >= first && !keys.MayShareSpan(response.Guarantees[at].Span.Key, l.key) {
			at--
		}
		if at < first {
			at, g.Span.Key = len(response.Guarantees), l.key
			response.Guarantees = append(response.Guarantees, g)
		}
		own := &response.Guarantees[at]
		own.Span = kvpb.Span{Key: keys.Earlier(own.Span.Key, l.key), EndKey: keys.Later(own.Span.EndKey, l.key)}
		own.Locks++
	}
	for i := first; i < len(response.Guarantees); i++ {
		if own := &response.Guarantees[i]; own.Locks == 1 {
			own.Span.EndKey = nil
		} else {
			own.Span.EndKey = keys.Next(own.Span.EndKey)
		}
	}
}

// guaranteeEnd returns the end of a guarantee that is made at now under the lease with the given sequence, or zero if
// that lease is no longer usable.
func (s *Server) guaranteeEnd(raft *raftstore.Replica, now hlc.Timestamp, sequence int64) hlc.Timestamp {
	end := now.Add(kvpb.GuaranteeDuration).Min(raft.LeaseEnd(now, sequence))
	if s.ctx.Err() != nil {
		return hlc.Timestamp{}
	}
	return end
}

// memorySince returns the time since which the range has lost no lock. It reads the lease again, because a merge may
// have changed it after the batch had got it.
func (x *execution) memorySince() hlc.Timestamp { return x.replica.raft.Lease(x.began).MemorySince }

// renewLocks evaluates a RenewLocks request.
func (x *execution) renewLocks(r *kvpb.Request) error {
	if r.RefreshFrom.Less(x.memorySince()) && !faultinject.Broken(faultinject.LostLocksAreNotRenewed) {
		faultinject.Reach(faultinject.LocksLost)
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortLockLost, Key: r.Key}
	}
	return nil
}

// isCrowded reports whether the lock tables exceed their memory.
func (s *Server) isCrowded() bool { return s.lockBytes.Load() > s.LockBytes }

// outlastGuarantees waits for the end of the guarantees for locks that the stopping store could not hand over. Other
// stores may take its leases as soon as it has stopped.
func (s *Server) outlastGuarantees() {
	if slices.ContainsFunc(s.activeReplicas(), func(r *replica) bool {
		return !r.locks.Empty() && len(r.raft.Descriptor().Replicas) > 1
	}) {
		time.Sleep(kvpb.GuaranteeDuration)
	}
}
