package server

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// placement feeds the gossiped state of the cluster to kv/allocator, which decides where the replicas and leases of
// this store's ranges belong.
type placement struct {
	policies atomic.Pointer[allocator.Policies] // nil until SetPolicies

	mu    sync.Mutex
	view  *allocator.ClusterView // guarded by mu; nil if it must be rebuilt
	at    int64                  // guarded by mu; the wall time at which the view was built
	round uint64                 // guarded by mu; counts the rebuilds
	// done holds the actions that the gossiped store statistics may not reflect yet.
	done []*doneAction // guarded by mu, including the elements
	// unheardSince is the wall time at which each member was first found to have sent no heartbeat.
	unheardSince map[kvpb.NodeID]int64 // guarded by mu
}

// unheardForLocked returns how long a member has been known without ever being heard from.
func (p *placement) unheardForLocked(id kvpb.NodeID, now int64) time.Duration {
	if _, ok := p.unheardSince[id]; !ok {
		p.unheardSince[id] = now
	}
	return time.Duration(now - p.unheardSince[id])
}

// doneAction is an allocator action that this store has started.
type doneAction struct {
	began, at int64 // wall times; at is 0 until the action has completed
	moved     allocator.Range
	allocator.Action
}

// viewAge is how long a cluster view is reused. actionAge is how long an action takes to show in statistics without a
// timestamp, which needs a heartbeat and a gossip exchange. leaveAge is how long a removed replica may take to be
// deleted.
const (
	viewAge   = int64(time.Second)
	actionAge = int64(3 * time.Second)
	leaveAge  = int64(time.Second)
)

// unseen returns the part of the action that the store statistics do not reflect yet. figures holds the time of each
// store's statistics. A new replica counts at its store from the start of its snapshot. Counting an action twice would
// make the stores look unbalanced and move replicas in circles.
func (d *doneAction) unseen(figures map[kvpb.StoreID]int64, now int64) allocator.Action {
	if d.at != 0 && now-d.at >= 2*actionAge {
		return allocator.Action{}
	}
	shown := func(store kvpb.StoreID, since int64) bool {
		if at := figures[store]; at != 0 {
			return at >= since
		}
		return d.at != 0 && now-d.at >= actionAge
	}
	left := d.Action
	if d.Kind == allocator.TransferLease {
		targetShowsIt := d.at != 0 && shown(d.Lease, d.at)
		if targetShowsIt && (d.moved.Leaseholder == 0 || shown(d.moved.Leaseholder, d.at)) {
			return allocator.Action{}
		}
		return left
	}
	left.Add, left.Remove = nil, nil
	for _, t := range d.Add {
		if !shown(t.Store, d.began+viewAge/2) {
			left.Add = append(left.Add, t)
		}
	}
	for _, store := range d.Remove {
		if d.at == 0 || !shown(store, d.at+leaveAge) {
			left.Remove = append(left.Remove, store)
		}
	}
	if len(left.Add)+len(left.Remove) == 0 {
		return allocator.Action{}
	}
	return left
}

// withClusterView calls f with the allocator's current view of the cluster.
func (s *Server) withClusterView(f func(*allocator.ClusterView)) {
	p := &s.placement
	now := s.Clock.PhysicalNow()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.view == nil || now-p.at >= viewAge || now < p.at {
		p.at = now
		p.round++
		p.view = allocator.NewClusterView(s.stores(), s.options(p.round))
		figures := s.statisticsTimes()
		p.done = slices.DeleteFunc(p.done, func(d *doneAction) bool {
			left := d.unseen(figures, now)
			if !left.None() {
				p.view.Applied(&d.moved, left)
			}
			return left.None() && d.at != 0
		})
	}
	f(p.view)
}

// statisticsTimes returns the time at which each store took its gossiped statistics, if it reported one.
func (s *Server) statisticsTimes() map[kvpb.StoreID]int64 {
	figures := map[kvpb.StoreID]int64{}
	if s.Directory != nil {
		for _, n := range s.Directory.Nodes() {
			for _, store := range n.Stores {
				figures[store.ID] = store.At
			}
		}
	}
	return figures
}

// beginAction adds an action that is about to start to the cluster view.
func (s *Server) beginAction(r allocator.Range, a allocator.Action) *doneAction {
	p := &s.placement
	p.mu.Lock()
	defer p.mu.Unlock()
	d := &doneAction{began: s.Clock.PhysicalNow(), moved: r, Action: a}
	p.done = append(p.done, d)
	if p.view != nil {
		p.view.Applied(&r, a)
	}
	return d
}

// endAction records the outcome of an action.
func (s *Server) endAction(d *doneAction, err error) {
	p := &s.placement
	p.mu.Lock()
	defer p.mu.Unlock()
	d.at = s.Clock.PhysicalNow()
	if err != nil {
		p.done = slices.DeleteFunc(p.done, func(other *doneAction) bool { return other == d })
		p.view = nil
	}
}

// invalidate makes the next use rebuild the cluster view.
func (p *placement) invalidate() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.view = nil
}

func (s *Server) options(round uint64) allocator.Options {
	o := allocator.Options{TimeUntilDead: s.ReplaceDeadAfter, Round: round}
	if s.Directory != nil {
		settings := s.Directory.State().Settings
		o.ReplicationFactor = s.Directory.ReplicationFactor()
		if settings.TimeUntilDead > 0 {
			o.TimeUntilDead = settings.TimeUntilDead
		}
	}
	return o
}

// snapshotRate returns the rate limit for outgoing snapshots in bytes per second.
func (s *Server) snapshotRate() int64 {
	if s.Directory == nil {
		return raftstore.DefaultSnapshotBytesPerSecond
	}
	return cmp.Or(s.Directory.State().Settings.SnapshotRate, raftstore.DefaultSnapshotBytesPerSecond)
}

// stores returns the stores of all known nodes. The caller holds placement.mu.
func (s *Server) stores() []allocator.Store {
	if s.Directory == nil {
		return []allocator.Store{{ID: s.Store, Node: s.Node, Live: true}}
	}
	var all []allocator.Store
	for _, n := range s.Directory.Nodes() {
		// The locality was validated by its own node. Treat an invalid one as empty.
		locality, _ := allocator.ParseLocality(n.Locality)
		for _, store := range n.Stores {
			all = append(all, allocator.Store{
				ID: store.ID, Node: n.ID, Locality: locality,
				CapacityBytes: store.CapacityBytes, AvailableBytes: store.AvailableBytes,
				Ranges: store.Ranges, Leases: store.Leases, Load: store.Reads + store.Writes + store.Scans,
				Live: n.Live, Silent: n.Silent, Unsteady: n.Unsteady || s.store.Silent(store.ID),
				Condition:       max(n.Condition, s.store.PeerStatus(store.ID).Condition),
				Draining:        n.Draining || (n.ID == s.Node && s.draining.Load()),
				Decommissioning: n.Membership == cluster.Decommissioning,
				Decommissioned:  n.Membership == cluster.Decommissioned,
			})
		}
	}
	// A node that was lost before this one started sends no heartbeats, but its replicas must be replaced too.
	for id, m := range s.Directory.State().Members {
		if _, heard := s.Directory.NodeOf(m.Store); !heard && m.Store != 0 {
			all = append(all, allocator.Store{
				ID: m.Store, Node: id, Silent: s.placement.unheardForLocked(id, s.Clock.PhysicalNow()),
				Decommissioning: m.Membership == cluster.Decommissioning,
				Decommissioned:  m.Membership == cluster.Decommissioned,
			})
		}
	}
	return all
}

// allocatorRange describes a range for the allocator, with this store as the leaseholder.
func (s *Server) allocatorRange(raft *raftstore.Replica) allocator.Range {
	d := raft.Descriptor()
	return allocator.Range{
		ID: d.Range, Replicas: d.Replicas, Leaseholder: s.Store, Bytes: raft.SizeBytes(),
		Load: s.rate(d.Range), Policy: s.policyOf(d).Policy, Gateway: s.mainGateway(d.Range),
	}
}

// planReplicas returns the next membership change that the allocator wants for a range.
func (s *Server) planReplicas(raft *raftstore.Replica) (a allocator.Action) {
	policy, r := s.policyOf(raft.Descriptor()), s.allocatorRange(raft)
	r.Policy = policy.Policy // The policies may have been replaced in between.
	s.withClusterView(func(p *allocator.ClusterView) { a = p.Plan(&r) })
	if !policy.uniform && a.Kind != allocator.Finish {
		return allocator.Action{} // A move could take some of the range's rows where they must not be.
	}
	return a
}

// carryOut executes an allocator action.
func (s *Server) carryOut(ctx context.Context, r *replica, a allocator.Action) error {
	moved := s.allocatorRange(r.raft)
	switch a.Kind {
	case allocator.TransferLease:
		d := s.beginAction(moved, a)
		err := s.transferLease(ctx, r, a.Lease)
		s.endAction(d, err)
		return err
	case allocator.Finish:
		// An empty change finishes an interrupted one.
		if err := r.raft.ChangeReplicas(ctx, nil, nil); err != nil {
			return err
		}
	default:
		if err := s.refuseLeavingTargets(ctx, a.Add); err != nil {
			return err
		}
		d := s.beginAction(moved, a)
		err := r.raft.ChangeReplicas(ctx, a.Add, a.Remove)
		if s.endAction(d, err); err != nil {
			return err
		}
		var added []kvpb.StoreID
		for _, t := range a.Add {
			added = append(added, t.Store)
		}
		s.Logger.Info("moved replicas", "range", moved.ID, "to", added, "from", a.Remove, "reason", a.Reason)
	}
	return s.publish(ctx, r.raft)
}

// membershipTimeout bounds the read of the cluster's state before a replica is added.
const membershipTimeout = time.Second

// refuseLeavingTargets returns an error if one of the nodes that are to get a replica is being decommissioned. The
// allocator learns of that by gossip, which can take longer than the decommissioning of an empty node, so this reads
// the stored state. If that is unavailable the change goes ahead, because repairs must not depend on another range.
func (s *Server) refuseLeavingTargets(ctx context.Context, targets []kvpb.ReplicaTarget) error {
	if len(targets) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()
	state, _, err := cluster.ReadState(ctx, s.Router)
	if err != nil {
		s.Logger.Debug("the membership of the nodes that get a replica is unknown", "error", err)
		return nil
	}
	for _, t := range targets {
		if m := state.Membership(t.Node); m != cluster.Active {
			return fmt.Errorf("node %d cannot get a replica because it is %s", t.Node, m)
		}
	}
	return nil
}

// leasePacing is how long the other stores' lease counts take to reflect a transfer.
const leasePacing = 3 * time.Second

// leaseScanCost is the pause per replica after a scan that found no lease to transfer. It limits the processor time of
// such scans.
const leaseScanCost = 100 * time.Microsecond

// runLeases runs the lease rebalancer.
func (s *Server) runLeases(ctx context.Context) {
	var next []byte
	for pause := queueInterval; hlc.Sleep(ctx, queueInterval) == nil; {
		if !s.draining.Load() {
			s.shedLeases(ctx)
			s.followGateways(ctx)
			s.followTables(ctx)
			s.spreadScannedLeases(ctx)
		}
		pause -= queueInterval
		if pause <= 0 {
			next, pause = s.rebalanceLeases(ctx, next)
		}
	}
}

// rebalanceLeases transfers leases away if this store has clearly more leases or load than its peers, or is being
// decommissioned. It scans the ranges in key order, starting at from, until it has seen all of them or has used its
// budget of transfers. It returns where and after how long to continue.
func (s *Server) rebalanceLeases(ctx context.Context, from []byte) (next []byte, pause time.Duration) {
	if s.draining.Load() {
		return from, queueInterval // Drain transfers the leases.
	}
	budget, spares, leaves := 0, false, false
	s.withClusterView(func(p *allocator.ClusterView) {
		budget, spares, leaves = p.LeaseBudget(
			s.Store), p.SparesLeases(s.Store), p.State(s.Store) == allocator.Decommissioning
	})
	if !spares {
		return from, queueInterval
	}
	gave := false
	for left := s.store.Totals().Replicas; left > 0; {
		some := s.store.ReplicasFrom(from, min(left, scanChunk))
		left -= len(some)
		if len(some) == 0 {
			if from == nil {
				break
			}
			from = nil // Wrap around to the first range.
		}
		for _, raft := range some {
			from = keys.Next(raft.Descriptor().Start)
			if s.maybeTransferLease(ctx, raft) {
				gave = true
				budget--
			}
			if ctx.Err() != nil || (budget <= 0 && !leaves) {
				return from, leasePacing
			}
		}
	}
	if gave {
		return from, leasePacing
	}
	return from, max(queueInterval, time.Duration(s.store.Totals().Replicas)*leaseScanCost)
}

// maybeTransferLease transfers a range's lease if this store holds it and the allocator prefers another store. It
// reports whether it tried.
func (s *Server) maybeTransferLease(ctx context.Context, raft *raftstore.Replica) (tried bool) {
	if l := raft.Lease(s.Clock.Now()); !l.Mine || l.State != raftstore.LeaseUsable {
		return false
	}
	a := s.planLease(raft)
	if a.None() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, queueTimeout)
	defer cancel()
	r := s.acquire(raft)
	defer r.release()
	if err := s.carryOut(ctx, r, a); err != nil {
		s.Logger.Debug("failed to transfer a lease", "range", raft.Range(), "error", err)
	}
	return true
}

func (s *Server) planLease(raft *raftstore.Replica) (a allocator.Action) {
	r := s.allocatorRange(raft)
	if s.isScanned(r.ID) {
		r.Before, r.After = s.neighborLeases(raft.Descriptor())
	}
	if tables, found := s.rangeOfAllTables(); found {
		r.Unbalanced = true
		if raft != tables {
			r.Gateway = tables.Lease(s.Clock.Now()).Holder.Node
		}
	}
	s.withClusterView(func(p *allocator.ClusterView) { a = p.PlanLease(&r) })
	return a
}

// firstRelationKey is above the keys of the system and of the notification queue.
var firstRelationKey = keys.PrefixEnd(keys.Table(keys.NotificationTable))

// rangeOfAllTables returns the range that has all tables, if there is one that is on every node and does not have the
// system's keys too. The leases of the other ranges then follow its lease, because a node with all leases needs no
// clock barrier, and commits a schema change or a notification without asking another leaseholder.
func (s *Server) rangeOfAllTables() (_ *raftstore.Replica, found bool) {
	raft, found := s.store.ReplicaFor(firstRelationKey)
	if !found {
		return nil, false
	}
	d := raft.Descriptor()
	startsWithTables := bytes.Equal(d.Start, firstRelationKey) || bytes.Equal(d.Start, keys.TableMin)
	return raft, startsWithTables && bytes.Equal(d.End, keys.Max) && s.isEverywhere(d)
}

// followTables offers the leases of the ranges before rangeOfAllTables to the allocator.
func (s *Server) followTables(ctx context.Context) {
	if tables, found := s.rangeOfAllTables(); found {
		for _, raft := range s.store.ReplicasBefore(tables.Descriptor().Start, maxFollowed) {
			s.maybeTransferLease(ctx, raft)
		}
	}
}

// maxSpread limits the leases that spreadScannedLeases transfers at a time.
const maxSpread = 8

// spreadScannedLeases offers the leases of the ranges that mostly serve large reads to the allocator.
func (s *Server) spreadScannedLeases(ctx context.Context) {
	moved := 0
	for _, r := range s.activeReplicas() {
		if r.load.rates().mostlyScans() && s.maybeTransferLease(ctx, r.raft) {
			moved++
		}
		if moved == maxSpread || ctx.Err() != nil {
			return
		}
	}
}

// neighborLeases returns the values of allocator.Range.Before and After.
func (s *Server) neighborLeases(d *kvpb.RangeDescriptor) (before, after []kvpb.StoreID) {
	now := s.Clock.Now()
	holders := func(nearest []*raftstore.Replica) (stores []kvpb.StoreID) {
		previous := d
		for _, raft := range nearest {
			n := raft.Descriptor()
			adjacent := bytes.Equal(n.Start, previous.End) || bytes.Equal(n.End, previous.Start)
			if !adjacent || !onSameStores(n, d) {
				break
			}
			stores, previous = append(stores, raft.Lease(now).Holder.Store), n
		}
		return stores
	}
	return holders(s.store.ReplicasBefore(d.Start, allocator.Neighbors)),
		holders(s.store.ReplicasFrom(d.End, allocator.Neighbors))
}

func onSameStores(a, b *kvpb.RangeDescriptor) bool {
	for _, r := range a.Replicas {
		if _, shared := b.ReplicaOn(r.Store); !shared {
			return false
		}
	}
	return len(a.Replicas) == len(b.Replicas)
}

// splitLeaseIdle is how long a range must have been leased here without writes before a split may give the right-hand
// lease to another store. By then, its transactions have either ended or written a record.
const splitLeaseIdle = 3 * time.Second

// rightLeaseholder returns the store that should get the right-hand lease of a split, or 0 for this store. Spreading
// leases at the split saves transferring them later when a table is split into very many ranges. The lease stays here
// if this store may have unreplicated locks or transaction state, or has more pieces to split off.
func (s *Server) rightLeaseholder(r *replica, right kvpb.RangeID) kvpb.StoreID {
	now := s.Clock.Now()
	if now.Add(-splitLeaseIdle).Less(r.raft.Lease(now).Start) || r.load.unwritten(now.Time()) < splitLeaseIdle ||
		!r.locks.Empty() || r.dividing.Load() || s.FixedLeases {
		return 0
	}
	d := r.raft.Descriptor()
	x := allocator.Range{ID: right, Replicas: d.Replicas, Leaseholder: s.Store, Policy: s.policyOf(d).Policy}
	var a allocator.Action
	s.withClusterView(func(p *allocator.ClusterView) { a = p.PlanLease(&x) })
	return a.Lease
}

// noteRightLease adds the lease that a split has given to another store to the cluster view.
func (s *Server) noteRightLease(t *raftstore.SplitTrigger) {
	if t.RightLease != nil {
		to := allocator.Action{Kind: allocator.TransferLease, Lease: t.RightLease.Holder.Store}
		s.endAction(s.beginAction(allocator.Range{ID: t.Right.Range}, to), nil) // No store loses a lease.
	}
}

// leased calls f for each of the replicas whose lease this store holds, until f returns false.
func (s *Server) leased(all []*raftstore.Replica, f func(*raftstore.Replica) (goOn bool)) {
	for _, raft := range all {
		if l := raft.Lease(s.Clock.Now()); l.Mine && l.State != raftstore.LeaseExpired && !f(raft) {
			return
		}
	}
}

// usedReplicas returns the replicas that have had requests recently.
func (s *Server) usedReplicas() (used []*raftstore.Replica) {
	for _, r := range s.activeReplicas() {
		used = append(used, r.raft)
	}
	return used
}

// drainPause is the time between two attempts to transfer the remaining leases.
const drainPause = 20 * time.Millisecond

// Drain transfers all leases that other live nodes can take, starting with the active ranges. It returns when none is
// left or ctx ends. The store can still acquire leases afterwards, which another call transfers. The error is that of a
// transfer.
func (s *Server) Drain(ctx context.Context) error {
	s.BeginDrain()
	// given holds the ranges whose leases have been transferred. The store must keep running until another replica has
	// become their Raft leader.
	given := map[kvpb.RangeID]*raftstore.Replica{}
	for {
		var failed error
		give := func(raft *raftstore.Replica) bool {
			a := s.planLease(raft)
			if a.Kind != allocator.TransferLease {
				return ctx.Err() == nil
			}
			given[raft.Range()] = raft
			r := s.acquire(raft)
			if err := s.carryOut(ctx, r, a); err != nil {
				failed = err
			}
			r.release()
			return ctx.Err() == nil
		}
		s.leased(s.usedReplicas(), give)
		s.leased(s.store.Replicas(), give)
		for id, raft := range given {
			if _, leads := raft.Leader(); leads {
				failed = errors.Join(failed, fmt.Errorf("this store is still the Raft leader of range %d", id))
			} else {
				delete(given, id)
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if failed == nil {
			return nil
		}
		if hlc.Sleep(ctx, drainPause) != nil {
			return failed
		}
	}
}

// BeginDrain is the first step of Drain, and does not wait. Afterwards LeasesToMove counts the leases that Drain will
// transfer.
func (s *Server) BeginDrain() {
	s.draining.Store(true)
	s.placement.invalidate()
}

// LeasesToMove returns the number of leases that Drain would transfer.
func (s *Server) LeasesToMove() int {
	n := 0
	s.leased(s.store.Replicas(), func(raft *raftstore.Replica) bool {
		if s.planLease(raft).Kind == allocator.TransferLease {
			n++
		}
		return true
	})
	return n
}
