package server

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
	"github.com/cairndb/cairn/raftstore"
)

// This file runs the replica queues, which split, merge, replicate, publish, garbage collect and check ranges. A queue
// holds only the ranges that need its work:
//
//	Observer events, requests ─→ notice ─┐
//	scanReplicas: all ranges, slowly ────┴→ consider ─→ work queues
//	trackLoad: active ranges, once per second ──────────┘
//
// An event makes the store consider its range immediately. The scanner finds work that has no event, such as a dead
// store or an unbalanced cluster, and work that a restart has forgotten. It examines scanChunk ranges per second while
// it finds work, and idleScanChunk after a full round without any. A store with a hundred ranges is thus scanned every
// second, and one with 100,000 within 9 minutes. The scan speeds up as soon as it meets the first range of a dead
// store. Considering an inactive range allocates nothing.

// Pacing of the replica scanner.
const (
	// queueInterval is how often scanReplicas and trackLoad run.
	queueInterval = time.Second
	// scanChunk and idleScanChunk limit the ranges that the scanner examines per interval.
	scanChunk     = 1000
	idleScanChunk = 200
	// Rebalancing moves are spread over balanceTurns slots, which are balanceTurn apart.
	balanceTurns = 7
	balanceTurn  = 300 * time.Millisecond
)

// queueTimeout limits one piece of work on a range. Sending a snapshot may additionally take slowestCopy times its
// nominal duration, because it may be queued and share the rate limit.
const (
	queueTimeout = time.Minute
	slowestCopy  = 10
)

// queues holds the replica queues and the state that feeds them.
type queues struct {
	split, merge, replicate, publish, clean, intents, check *workQueue
	// looks is signaled when noticed is not empty.
	looks chan struct{}

	mu        sync.Mutex
	noticed   map[kvpb.RangeID]struct{} // guarded by mu; ranges to consider immediately
	published map[kvpb.RangeID]int64    // guarded by mu; the descriptor generation in the meta range
	orphaned  map[kvpb.RangeID]int64    // guarded by mu; the wall time since which the range has had no known leader
	// reshaped holds the wall time of each range's last split or merge. Entries are removed lazily.
	reshaped map[kvpb.RangeID]int64 // guarded by mu

	started int64 // the wall time at which the store was opened

	asked atomic.Int64 // the wall time of the last membership query
}

func (q *queues) init(s *Server) {
	q.looks = make(chan struct{}, 1)
	q.started = s.Clock.PhysicalNow()
	q.noticed = map[kvpb.RangeID]struct{}{}
	q.published = map[kvpb.RangeID]int64{}
	q.orphaned = map[kvpb.RangeID]int64{}
	q.reshaped = map[kvpb.RangeID]int64{}
	q.split = newWorkQueue("split", 0, s.onLeaderReplica(s.processSplit))
	q.merge = newWorkQueue("merge", mergePace, s.processMerge)
	q.replicate = newWorkQueue("replicate", 0, s.onLeaderReplica(s.processReplicate))
	q.publish = newWorkQueue("publish", 0, s.onLeader(s.publish))
	q.clean = newWorkQueue("clean", 0, s.cleanRange)
	q.intents = newWorkQueue("intents", 0, s.sweepIntents)
	q.check = newWorkQueue("check", 0, s.checkRange)
}

func (q *queues) all() []*workQueue {
	return []*workQueue{q.split, q.merge, q.replicate, q.publish, q.clean, q.intents, q.check}
}

// Queues returns the statistics of the replica queues.
func (s *Server) Queues() []QueueStatistics {
	var all []QueueStatistics
	for _, q := range s.queues.all() {
		all = append(all, q.statistics())
	}
	return all
}

// notice makes the scanner consider a range soon.
func (q *queues) notice(id kvpb.RangeID) {
	q.mu.Lock()
	q.noticed[id] = struct{}{}
	q.mu.Unlock()
	select {
	case q.looks <- struct{}{}:
	default:
	}
}

func (q *queues) takeNoticed() map[kvpb.RangeID]struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	taken := q.noticed
	q.noticed = make(map[kvpb.RangeID]struct{})
	return taken
}

// NoticeNewStore makes the store consider its ranges that have few replicas, because another store has just become able
// to take some. A new cluster thus replicates its data without waiting for the scanner, which finds the ranges beyond
// the first scanChunk. It is safe for concurrent use.
func (s *Server) NoticeNewStore() {
	s.placement.invalidate()
	for _, raft := range s.store.ReplicasFrom(nil, scanChunk) {
		if d := raft.Descriptor(); len(d.Replicas) < allocator.DefaultReplicationFactor {
			s.queues.notice(d.Range)
		}
	}
}

// forget drops all state of a removed range.
func (q *queues) forget(id kvpb.RangeID) {
	for _, w := range q.all() {
		w.remove(id)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.noticed, id)
	delete(q.published, id)
	delete(q.orphaned, id)
	delete(q.reshaped, id)
}

func (q *queues) isPublished(d *kvpb.RangeDescriptor) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.published[d.Range] >= d.Generation
}

func (q *queues) setPublished(all ...*kvpb.RangeDescriptor) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, d := range all {
		q.published[d.Range] = max(q.published[d.Range], d.Generation)
	}
}

// unpublish queues ranges to be published again, because the meta range may not have the descriptors that setPublished
// recorded.
func (q *queues) unpublish(ids ...kvpb.RangeID) {
	q.mu.Lock()
	for _, id := range ids {
		delete(q.published, id)
	}
	q.mu.Unlock()
	for _, id := range ids {
		q.notice(id)
	}
}

// noteReshaped records the time of a split or a merge.
func (q *queues) noteReshaped(now int64, ids ...kvpb.RangeID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, id := range ids {
		q.reshaped[id] = now
	}
}

// mergeDelay returns how much longer a range must wait to be merged. after is the minimum time since its last split or
// merge and since the store was opened.
func (q *queues) mergeDelay(id kvpb.RangeID, now int64, after time.Duration) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	wait := max(q.started, q.reshaped[id]) + int64(after) - now
	if wait <= 0 {
		delete(q.reshaped, id)
	}
	return time.Duration(max(wait, 0))
}

// These are the numbers of workers per queue. Package raftstore paces snapshots separately, and publishing is parallel
// because many ranges can change at once. The queues whose work grows with the writes have more on a large machine.
const (
	splitWorkers     = 2
	mergeWorkers     = 1
	replicateWorkers = 2
	publishWorkers   = 4
	cleanWorkers     = 2 // A pass over a large range must not hold up all others.
	intentWorkers    = 2
	checkWorkers     = 1

	processorsPerWorker = 8
)

// mergePace limits the rate of merges, which are never urgent.
const mergePace = 20 * time.Millisecond

func (s *Server) startQueues() {
	start := func(count int, run func(context.Context)) {
		for range count {
			s.work.Go(func() { run(s.ctx) })
		}
	}
	start(splitWorkers, s.queues.split.work)
	start(mergeWorkers, s.queues.merge.work)
	start(replicateWorkers, s.queues.replicate.work)
	start(publishWorkers, s.queues.publish.work)
	start(multicore.Workers(cleanWorkers, processorsPerWorker), s.queues.clean.work)
	start(multicore.Workers(intentWorkers, processorsPerWorker), s.queues.intents.work)
	start(1, s.reclaimAfterShrinking)
	start(1, s.trimLogs)
	start(checkWorkers, s.queues.check.work)
	start(1, s.scanReplicas)
	start(1, s.trackLoad)
	if !s.FixedLeases {
		start(1, s.runLeases)
	}
}

// scanReplicas is the replica scanner. It considers all ranges in turn, and noticed ones immediately.
func (s *Server) scanReplicas(ctx context.Context) {
	ticker := time.NewTicker(queueInterval)
	defer ticker.Stop()
	var next []byte // the key at which the round continues
	busy, found := true, false
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.queues.looks:
			for id := range s.queues.takeNoticed() {
				if raft, ok := s.store.Replica(id); ok && s.consider(raft) {
					busy, found = true, true
				}
			}
		case <-ticker.C:
			ticker.Reset(s.Clock.InStep(queueInterval))
			chunk := idleScanChunk
			if busy {
				chunk = scanChunk
			}
			some := s.store.ReplicasFrom(next, chunk)
			for _, raft := range some {
				if s.consider(raft) {
					busy, found = true, true
				}
			}
			if len(some) == chunk {
				next = keys.Next(some[chunk-1].Descriptor().Start)
			} else {
				next, busy, found = nil, found, false
			}
		}
	}
}

// consider adds a range to the queues that have work for it, using only in-memory state. An idle range may have no
// lease, in which case its leader acquires one for the work. consider reports whether the scan should speed up, because
// the range has no leader or misplaced replicas.
func (s *Server) consider(raft *raftstore.Replica) (busy bool) {
	now := s.Clock.Now()
	q := &s.queues
	leader, leads := raft.Leader()
	if !leads {
		s.checkMembership(raft, leader.Store != 0, now.WallTime)
		return leader.Store == 0
	}
	q.noteLeader(raft.Range())
	l := raft.Lease(now)
	if l.State != raftstore.LeaseExpired && !l.Mine {
		return false
	}
	d := raft.Descriptor()
	if l.Mine {
		s.considerCheck(d.Range)
	}
	if !q.isPublished(d) {
		q.publish.add(d.Range)
	}
	if s.wantsSplit(raft) || s.policyOf(d).splitKey != nil {
		q.split.add(d.Range)
	}
	if raft.Statistics().LockCount > 0 {
		q.intents.addAbsent(d.Range, sweepPause)
	}
	s.considerGarbage(raft, l.State == raftstore.LeaseExpired, now)
	a := s.planReplicas(raft)
	switch {
	case a.None(), a.Deferred:
	case a.Urgency == allocator.Balance:
		// Rebalance after any repairs, and do not start all moves at once when a node joins.
		q.replicate.addAfter(d.Range, time.Duration(d.Range%balanceTurns)*balanceTurn)
	default:
		q.replicate.add(d.Range)
	}
	s.considerMerge(raft)
	return !a.None()
}

// onLeaderReplica is like onLeader for work that needs the range's in-memory state.
func (s *Server) onLeaderReplica(
	work func(context.Context, *replica) error,
) func(context.Context, kvpb.RangeID) (time.Duration, error) {
	return s.onLeader(func(ctx context.Context, raft *raftstore.Replica) error {
		r := s.acquire(raft)
		defer r.release()
		return work(ctx, r)
	})
}

// onLeader returns a queue's process function. It runs work only if this replica is the Raft leader and no other
// replica holds the lease.
func (s *Server) onLeader(
	work func(context.Context, *raftstore.Replica) error,
) func(context.Context, kvpb.RangeID) (time.Duration, error) {
	return func(ctx context.Context, id kvpb.RangeID) (time.Duration, error) {
		raft, ok := s.store.Replica(id)
		if !ok {
			return 0, nil
		}
		if _, leads := raft.Leader(); !leads {
			return 0, nil
		}
		if l := raft.Lease(s.Clock.Now()); l.State != raftstore.LeaseExpired && !l.Mine {
			return 0, nil
		}
		copying := time.Duration(raft.SizeBytes()/s.snapshotRate()) * time.Second
		ctx, cancel := context.WithTimeout(ctx, queueTimeout+slowestCopy*copying)
		defer cancel()
		err := work(ctx, raft)
		if err != nil && s.ctx.Err() == nil {
			s.Logger.Debug("a replica queue failed and will retry", "range", id, "error", err)
		}
		return 0, err
	}
}

// processSplit is the split queue's work. It splits a range between placement policies, by load or by size.
func (s *Server) processSplit(ctx context.Context, r *replica) error {
	if key := s.policyOf(r.raft.Descriptor()).splitKey; key != nil {
		if err := s.splitWithin(ctx, r, key, boundary{}); err != nil {
			return err
		}
	}
	if key := r.splitKey.Swap(nil); key != nil {
		if err := s.splitWithin(ctx, r, *key, boundary{forLoad: true}); err != nil {
			return err
		}
	}
	return s.splitBySize(ctx, r)
}

// processReplicate is the replicate queue's work. It applies the allocator's membership changes one at a time.
func (s *Server) processReplicate(ctx context.Context, r *replica) error {
	for first := true; ctx.Err() == nil; first = false {
		// The range was sampled for its first action when it was queued.
		change := s.planReplicas(r.raft)
		if change.None() || (change.Deferred && !first) {
			return nil
		}
		if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
			return err
		}
		if len(change.Add) > 0 && s.divide(r) {
			return nil // Each piece is queued when it has been split off.
		}
		if err := s.carryOut(ctx, r, change); err != nil {
			return err
		}
		if change.Kind == allocator.TransferLease {
			return nil // The next leaseholder continues.
		}
	}
	return ctx.Err()
}

// orphanAge is how long a replica must be without a leader before it asks whether it is still a member of its range.
const orphanAge = 20 * time.Second

// orphanPause is the minimum time between two such queries, and the timeout of each.
const orphanPause = 2 * time.Second

// noteLeader records that a range has a leader.
func (q *queues) noteLeader(id kvpb.RangeID) {
	q.mu.Lock()
	if len(q.orphaned) > 0 {
		delete(q.orphaned, id)
	}
	q.mu.Unlock()
}

// checkMembership makes a replica that has long been without a leader ask whether it was removed while it was
// unreachable.
func (s *Server) checkMembership(raft *raftstore.Replica, led bool, now int64) {
	q := &s.queues
	if led {
		q.noteLeader(raft.Range())
		return
	}
	q.mu.Lock()
	since, known := q.orphaned[raft.Range()]
	if !known {
		q.orphaned[raft.Range()] = now
	}
	q.mu.Unlock()
	if !known || now-since < int64(orphanAge) || now-q.asked.Load() < int64(orphanPause) {
		return // Limit the rate of queries, because no range has a leader during an outage.
	}
	q.asked.Store(now)
	q.mu.Lock()
	q.orphaned[raft.Range()] = now // Ask again after another orphanAge.
	q.mu.Unlock()
	s.work.Go(func() { s.askMembership(raft) })
}

// askMembership asks the leaseholder for the range's descriptor, and removes the replica if it is no longer a member.
func (s *Server) askMembership(raft *raftstore.Replica) {
	ctx, cancel := context.WithTimeout(s.ctx, orphanPause)
	defer cancel()
	response, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node},
		Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: raft.Descriptor().Start}}})
	if err != nil || len(response.Ranges) == 0 {
		return
	}
	now := &response.Ranges[0].Descriptor
	if err := errors.Join(raft.Outdated(now), raft.Subsumed(now)); err != nil {
		s.Logger.Error("failed to remove an outdated replica", "range", raft.Range(), "error", err)
	}
}

// splitWithin splits a range at a key, if that still lies inside the range.
func (s *Server) splitWithin(ctx context.Context, r *replica, key []byte, kind boundary) error {
	d := r.raft.Descriptor()
	if !d.Contains(key) || bytes.Equal(d.Start, key) {
		return nil // The range has been split in the meantime.
	}
	if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
		return err
	}
	if err := s.splitAt(ctx, r, key, kind); err != nil {
		return err
	}
	return s.publish(ctx, r.raft)
}

// gossipFirstRange gossips the replica's descriptor if it belongs to the first range.
func (s *Server) gossipFirstRange(raft *raftstore.Replica) {
	if d := raft.Descriptor(); s.Directory != nil && bytes.Equal(d.Start, keys.Min) {
		s.Directory.SetFirstRange(d)
	}
}

// publish writes the range's descriptor to the meta range unless a newer one is there, and deletes the records of the
// ranges that it has subsumed.
func (s *Server) publish(ctx context.Context, raft *raftstore.Replica) error {
	for ctx.Err() == nil {
		d := raft.Descriptor()
		if s.queues.isPublished(d) {
			return nil
		}
		present, newer, err := s.clearEntries(ctx, d)
		if err == nil && !newer {
			err = s.replaceEntry(ctx, keys.Meta(d.End), present, d.Append(nil))
		}
		if _, changed := errors.AsType[*kvpb.ConditionFailedError](err); changed {
			continue
		}
		if err != nil {
			return err
		}
		s.queues.setPublished(d)
		if raft.Descriptor() == d {
			return nil
		}
	}
	return ctx.Err()
}

// clearEntries deletes the older meta records whose end keys lie within a range. It returns the record at the range's
// own end key, and whether that is at least as new as d.
func (s *Server) clearEntries(ctx context.Context, d *kvpb.RangeDescriptor) (present []byte, newer bool, err error) {
	key := keys.Meta(d.End)
	rest := &kvpb.Span{Key: keys.Meta(keys.Next(d.Start)), EndKey: keys.Next(key)}
	for rest != nil {
		found, err := s.Router.Send(ctx, &kvpb.BatchRequest{
			Header:   kvpb.Header{Gateway: s.Node, MaxKeys: maxStaleEntries},
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey}},
		})
		if err != nil {
			return nil, false, err
		}
		for _, row := range found.Responses[0].Rows {
			var published kvpb.RangeDescriptor
			if err := published.Unmarshal(row.Value); err != nil {
				return nil, false, err
			}
			switch newerThan := published.Generation >= d.Generation; {
			case bytes.Equal(row.Key, key):
				present, newer = row.Value, newerThan
			case !newerThan:
				if err := s.replaceEntry(ctx, row.Key, row.Value, nil); err != nil {
					return nil, false, err
				}
			}
		}
		rest = found.Responses[0].Resume
	}
	return present, newer, nil
}

// maxStaleEntries limits the meta records that are read at a time.
const maxStaleEntries = 1000

// replaceEntry conditionally replaces a meta record. A nil value means that there is no record.
func (s *Server) replaceEntry(ctx context.Context, key, present, value []byte) error {
	_, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node},
		Requests: []kvpb.Request{{Kind: kvpb.ConditionalPut, Key: key, Value: value, Expected: present}}})
	return err
}

// Statistics summarizes a store.
type Statistics struct {
	Ranges int // the number of replicas
	// Arriving counts the new replicas whose snapshots are being received.
	Arriving int
	// Leaders counts the Raft leaders, and Leases those of them that also hold the lease.
	Leaders, Leases int
	Unquiesced      int // replicas that are not quiesced
	Used            int // ranges with recent requests
	// Underreplicated and Unavailable count ranges, and Lagging lists nodes. See rangeHealth.
	Underreplicated, Unavailable int
	Lagging                      []kvpb.NodeID
	// LiveBytes and TotalBytes are the logical sizes of all replicas without and with old MVCC versions.
	LiveBytes, TotalBytes int64
	// Reads and Writes are moving averages of the requests per second.
	Reads, Writes float64
	// Scans is the work of large scans, as an equivalent number of requests per second.
	Scans float64
	// DiskBytes is the disk space that both engines use.
	DiskBytes                     int64
	CapacityBytes, AvailableBytes int64 // of the disk; 0 if unknown
	// Divergent counts the inconsistent replicas that this store's consistency checks have found since it was opened.
	Divergent int64
	// Batches counts the batches of reads and writes since the store was opened, and FollowerReads those of them that
	// were served as follower reads.
	Batches, FollowerReads int64
	// SnapshotsSent and SnapshotsReceived are the snapshot bytes since the store was opened, including snapshots in
	// progress.
	SnapshotsSent, SnapshotsReceived int64
	// Unreplicated is set if the store has the only voter of some range.
	Unreplicated bool
	// Elections is the result of raftstore.Store.Elections.
	Elections int64
}

// Statistics returns the store's statistics. Its cost does not depend on the number of idle ranges.
func (s *Server) Statistics() Statistics {
	totals := s.store.Totals()
	t := Statistics{
		Ranges: totals.Replicas, Arriving: s.store.Arriving(), Leases: totals.Leases, Leaders: totals.Leaders,
		Unquiesced: s.store.ActiveReplicas(), Used: s.countActive(),
		LiveBytes: totals.LiveBytes, TotalBytes: totals.TotalBytes,
		DiskBytes: int64(s.Engines.State.Metrics().DiskSpaceUsage() + s.Engines.Log.Metrics().DiskSpaceUsage()),
		Divergent: s.divergent.Load(), FollowerReads: s.followerReads.Load(), Unreplicated: s.hasOnlyVoter(),
	}
	s.countUnhealthy(&t)
	served := s.served.Load()
	t.Reads, t.Writes, t.Scans = served.reads, served.writes, served.scans
	t.SnapshotsSent, t.SnapshotsReceived = s.store.SnapshotBytes()
	t.Elections, t.Batches = s.store.Elections(), s.batches.Load()
	if usage, err := s.Engines.FS.GetDiskUsage(s.Engines.Dir); err == nil {
		// Like df, leave out the blocks that the file system reserves, which would otherwise count as used.
		t.CapacityBytes, t.AvailableBytes = int64(usage.UsedBytes+usage.AvailBytes), int64(usage.AvailBytes)
	}
	return t
}
