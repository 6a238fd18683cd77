package server

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// DefaultCheckInterval is how often each range's replicas are compared.
const DefaultCheckInterval = 24 * time.Hour

// considerCheck has a range's replicas compared at some time within the interval,
// if that is not arranged yet: after a start not all at once.
func (s *Server) considerCheck(id kvpb.RangeID) {
	if s.CheckInterval > 0 {
		s.queues.check.addAbsent(id, time.Duration(rand.Int64N(int64(s.CheckInterval))))
	}
}

// checkRange has the replicas of a range that this store holds the lease of
// compared, puts right what differs, and puts the range back for the next time.
func (s *Server) checkRange(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error) {
	raft, ok := s.store.Replica(id)
	if !ok {
		return 0, nil
	}
	if l := raft.Lease(s.Clock.Now()); !l.Mine || l.State != raftstore.LeaseUsable {
		return 0, nil // the next holder's to do
	}
	if !s.Version.Active(version.ReplicaChecksums) {
		return s.CheckInterval, nil
	}
	verdict, err := raft.CheckConsistency(ctx)
	if err != nil {
		return 0, err
	}
	if err := s.repair(ctx, raft, &verdict); err != nil {
		s.Logger.Error("a replica that differs from the others stays for now", "range", id, "error", err)
		return 0, err
	}
	return s.CheckInterval, nil
}

// repair acts on the verdict of a check: replicas that differ from most are
// removed, and made anew from the others as any range with too few replicas is. Where
// this replica is the one, the node stops: what it answers can't be trusted.
func (s *Server) repair(ctx context.Context, raft *raftstore.Replica, v *raftstore.Verdict) error {
	d := raft.Descriptor()
	if v.Undecided {
		s.divergent.Add(1)
		s.Logger.Error("the replicas of a range differ, and none has the content of most", "range", d.Range,
			"unheard or differing", v.Unheard, "unreadable", v.Divergent)
	}
	self := raft.Self()
	var remove []kvpb.StoreID
	for _, m := range v.Divergent {
		s.divergent.Add(1)
		s.Logger.Error("a replica has another content than most of its range's replicas", "range", d.Range,
			"store", m.Store, "node", m.Node, "replica", m.Replica)
		if m.Replica == self.Replica {
			if len(v.Agreeing) > 0 {
				raft.StopDivergent()
			}
			return nil
		}
		remove = append(remove, m.Store)
	}
	if len(remove) > 0 {
		if err := raft.ChangeReplicas(ctx, nil, remove); err != nil {
			return err
		}
		s.Logger.Info("removed replicas that differed", "range", d.Range, "stores", remove)
		s.queues.notice(d.Range)
		return nil
	}
	return s.correctStatistics(ctx, raft, v)
}

// correctStatistics makes the range's statistics what its content gave, where
// they have drifted: by splits beside writes, or by a bug. Both were taken at one
// position in the log, so their difference holds later, too.
func (s *Server) correctStatistics(ctx context.Context, raft *raftstore.Replica, v *raftstore.Verdict) error {
	if v.Measured == (kvpb.RangeStatistics{}) {
		return nil
	}
	have, want := v.Statistics, v.Measured
	drift := kvpb.RangeStatistics{
		LiveBytes: want.LiveBytes - have.LiveBytes, LiveCount: want.LiveCount - have.LiveCount,
		KeyBytes: want.KeyBytes - have.KeyBytes, ValueBytes: want.ValueBytes - have.ValueBytes,
		KeyCount: want.KeyCount - have.KeyCount, VersionCount: want.VersionCount - have.VersionCount,
		LockCount: want.LockCount - have.LockCount,
	}
	if drift == (kvpb.RangeStatistics{}) {
		return nil
	}
	if drift.LockCount != 0 {
		s.Logger.Error("a range's number of locks was counted wrong", "range", raft.Range(), "counted", have.LockCount,
			"found", want.LockCount)
	} else {
		s.Logger.Info("a range's statistics have drifted; they are put right", "range", raft.Range(), "drift", drift)
	}
	lease := raft.Lease(s.Clock.Now())
	p, err := raft.Propose(ctx, &raftstore.Command{LeaseSequence: lease.Sequence, Stats: drift})
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// measure counts a range's statistics in its content.
func measure(from engine.Reader, d *kvpb.RangeDescriptor) (kvpb.RangeStatistics, error) {
	return mvcc.Statistics(from, d.Start, d.End)
}
