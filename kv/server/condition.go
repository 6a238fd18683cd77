package server

import (
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// This file reacts to sick stores. docs/design/sick-nodes.md gives the overview.

// Condition returns the store's most severe problem. It never blocks.
func (s *Server) Condition() kvpb.Condition { return s.store.Condition() }

// SetSlow calls raftstore.Store.SetSlow.
func (s *Server) SetSlow(c kvpb.Condition) { s.store.SetSlow(c) }

// ReachabilityChanged implements raftstore.Observer.
func (s *Server) ReachabilityChanged(peer kvpb.StoreID, now liveness.Reachability) {
	if s.OnReachability != nil {
		s.OnReachability(peer, now)
	}
	if now == liveness.Down { // The transactions of that node have just become abandoned.
		s.work.Go(func() {
			for _, r := range s.activeReplicas() {
				r.locks.RepeatPushes()
			}
		})
	}
}

// isDown reports whether a node's store has stopped answering this one.
func (s *Server) isDown(id kvpb.NodeID) bool {
	if s.Directory == nil {
		return false
	}
	node, _ := s.Directory.Status(id)
	return slices.ContainsFunc(node.Stores, func(store cluster.Store) bool {
		return s.store.PeerStatus(store.ID).Reachability == liveness.Down
	})
}

// cannotFollow reports whether a replica is known to receive no log entries at present.
func (s *Server) cannotFollow(m kvpb.ReplicaDescriptor) bool {
	status := s.store.PeerStatus(m.Store)
	return m.Store != s.Store && (status.Reachability == liveness.Down || status.Condition == kvpb.DiskFull)
}

// shedWorkers is the number of leases that a sick store transfers at once. Each transfer waits for its slow disk.
const shedWorkers = 16

// shedLeases offers all leases of a sick store to the allocator, starting with those of the active ranges. A stalled
// store cannot transfer its leases, and lets them expire.
func (s *Server) shedLeases(ctx context.Context) {
	isSick := func() bool { return s.Condition() != kvpb.Healthy && s.Condition() != kvpb.DiskStalled }
	if !isSick() {
		return
	}
	for _, replicas := range [][]*raftstore.Replica{s.usedReplicas(), s.store.Replicas()} {
		var transfers sync.WaitGroup
		slots := make(chan struct{}, shedWorkers)
		s.leased(replicas, func(raft *raftstore.Replica) bool {
			if s.planLease(raft).Urgency == allocator.Evacuate {
				slots <- struct{}{}
				transfers.Go(func() {
					s.maybeTransferLease(ctx, raft)
					<-slots
				})
			}
			return isSick() && ctx.Err() == nil
		})
		transfers.Wait()
	}
}

// checkRoom returns nil if the range may grow under this store's lease. A full store passes the lease on at once, and
// returns an error that makes the router look for it. The error is a *kvpb.StoreFullError if that cannot help.
func (r *replica) checkRoom(ctx context.Context) error {
	s, full := r.server, r.raft.FullVoter()
	if full == 0 && !s.Engines.Full() {
		return nil
	}
	if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
		return err
	}
	if full != 0 {
		return &kvpb.StoreFullError{Store: full}
	}
	s.placement.invalidate() // The view may be older than the lack of space.
	if s.planLease(r.raft).None() && s.Engines.Full() {
		return &kvpb.StoreFullError{Store: s.Store}
	}
	s.maybeTransferLease(ctx, r.raft)
	return &kvpb.NotLeaseholderError{Descriptor: *r.raft.Descriptor()}
}
