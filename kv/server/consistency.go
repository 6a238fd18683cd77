package server

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// DefaultCheckInterval is the default time between two consistency checks of a range.
const DefaultCheckInterval = 24 * time.Hour

// considerCheck schedules a range's consistency check unless it is already queued. It picks a random time within the
// interval, so that the checks after a start are spread out.
func (s *Server) considerCheck(id kvpb.RangeID) {
	if s.CheckInterval > 0 {
		s.queues.check.addAbsent(id, time.Duration(rand.Int64N(int64(s.CheckInterval))))
	}
}

// checkRange runs the consistency check of a range whose lease this store holds, repairs any divergence, and schedules
// the next check.
func (s *Server) checkRange(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error) {
	raft, ok := s.store.Replica(id)
	if !ok {
		return 0, nil
	}
	if l := raft.Lease(s.Clock.Now()); !l.Mine || l.State != raftstore.LeaseUsable {
		return 0, nil // The next leaseholder checks the range.
	}
	// Each check keeps the SSTables of its part from being deleted while it runs.
	err = s.eachPart(raft, raft.Descriptor().Bounds(), func(part kvpb.Bounds) error {
		result, err := raft.CheckConsistency(ctx, part)
		if err != nil {
			return err
		}
		err = s.repair(ctx, raft, &result)
		if err != nil {
			s.Logger.Error("failed to remove an inconsistent replica", "range", id, "error", err)
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return s.CheckInterval, nil
}

// repair acts on the result of a consistency check. It removes divergent replicas, which the replicate queue then
// replaces. If this replica has diverged, it stops the node, whose responses cannot be trusted.
func (s *Server) repair(ctx context.Context, raft *raftstore.Replica, v *raftstore.CheckResult) error {
	d := raft.Descriptor()
	if v.Undecided {
		s.divergent.Add(1)
		s.Logger.Error("consistency check failed: the replicas differ and there is no majority", "range", d.Range,
			"unknown", v.Unknown, "unreadable", v.Divergent)
	}
	self := raft.Self()
	var remove []kvpb.StoreID
	for _, m := range v.Divergent {
		s.divergent.Add(1)
		s.Logger.Error("consistency check failed: a replica differs from the majority", "range", d.Range,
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
		s.Logger.Info("removed inconsistent replicas", "range", d.Range, "stores", remove)
		s.queues.notice(d.Range)
		return nil
	}
	return s.correctStatistics(ctx, raft, v)
}

// correctStatistics corrects range statistics that have drifted from the data because of a bug. Both figures were taken
// at the same log index, so their difference is still valid.
func (s *Server) correctStatistics(ctx context.Context, raft *raftstore.Replica, v *raftstore.CheckResult) error {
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
		s.Logger.Error("the intent count in the range statistics is wrong", "range", raft.Range(), "counted",
			have.LockCount, "found", want.LockCount)
	} else {
		s.Logger.Info("correcting drifted range statistics", "range", raft.Range(), "drift", drift)
	}
	lease := raft.Lease(s.Clock.Now())
	p, err := raft.Propose(ctx, &raftstore.Command{LeaseSequence: lease.Sequence, Stats: drift})
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// measure computes a range's statistics from its data.
func measure(from engine.Reader, d *kvpb.RangeDescriptor) (kvpb.RangeStatistics, error) {
	return mvcc.Statistics(from, d.Bounds())
}
