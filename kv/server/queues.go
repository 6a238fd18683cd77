package server

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/txn/hlc"
)

// What keeps the ranges in shape is done by queues that know only the ranges
// that have something to be done:
//
//	Observer, requests ─→ notice ─┐
//	sweep: all ranges, slowly ────┴→ consider ─→ workQueues ─→ split, replicate, publish, merge, clean
//	pulse: ranges with requests, once a second ─────┘
//
// Events bring a range to consider at once. The sweep finds what has no event,
// what an event was lost of, and what a restart forgot: the death of a store, an
// uneven cluster. While it finds something it looks at sweepChunk ranges a second;
// once a whole round has found nothing, at calmChunk. So a store of a hundred is always
// looked at each second, one of 100,000 within 9 minutes, and what the death of a
// store has left to do begins as soon as the first of its ranges is met. Looking
// allocates nothing for a range that nobody uses.

// Paces of looking at ranges.
const (
	// queueInterval is how often sweep and pulse run.
	queueInterval = time.Second
	// sweepChunk and calmChunk bound the ranges that one sweep looks at.
	sweepChunk = 1000
	calmChunk  = 200
	// Moves that only even stores out begin in one of balanceTurns turns, balanceTurn apart.
	balanceTurns = 7
	balanceTurn  = 300 * time.Millisecond
)

// queueTimeout bounds one piece of work on one range, but for copying it. That may take
// slowestCopy times as long as by itself: others come first, and share the pace.
const (
	queueTimeout = time.Minute
	slowestCopy  = 10
)

// queues is what waits to be done for the store's ranges.
type queues struct {
	split, merge, replicate, publish, clean, check *workQueue
	// looks holds a token while there are noticed ranges.
	looks chan struct{}

	mu        sync.Mutex
	noticed   map[kvpb.RangeID]struct{} // guarded by mu; to be considered at once
	published map[kvpb.RangeID]int64    // guarded by mu; generation of the descriptor that is in the directory
	orphaned  map[kvpb.RangeID]int64    // guarded by mu; since when no leader is known, by the clock's wall time
	// reshaped is when ranges were split or merged, by the clock's wall time: those
	// that may still be too young to be merged, and others.
	reshaped map[kvpb.RangeID]int64 // guarded by mu

	started int64 // wall time of the store's start

	asked atomic.Int64 // wall time of the last question about a membership
}

func (q *queues) init(s *Server) {
	q.looks = make(chan struct{}, 1)
	q.started = s.Clock.PhysicalNow()
	q.noticed = map[kvpb.RangeID]struct{}{}
	q.published = map[kvpb.RangeID]int64{}
	q.orphaned = map[kvpb.RangeID]int64{}
	q.reshaped = map[kvpb.RangeID]int64{}
	q.split = newWorkQueue("split", 0, s.ledRange(s.keepSize))
	q.merge = newWorkQueue("merge", mergePace, s.keepMerged)
	q.replicate = newWorkQueue("replicate", 0, s.ledRange(s.keepReplicas))
	q.publish = newWorkQueue("publish", 0, s.led(s.publish))
	q.clean = newWorkQueue("clean", 0, s.cleanRange)
	q.check = newWorkQueue("check", 0, s.checkRange)
}

func (q *queues) all() []*workQueue {
	return []*workQueue{q.split, q.merge, q.replicate, q.publish, q.clean, q.check}
}

// Queues returns the totals of the queues that keep the ranges in shape.
func (s *Server) Queues() []QueueStatistics {
	var all []QueueStatistics
	for _, q := range s.queues.all() {
		all = append(all, q.statistics())
	}
	return all
}

// notice has a range considered soon.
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

// forget drops what is known of a range that is not here any more.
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

// unpublish has ranges published anew: the directory may not have what setPublished has
// said.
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

// noteReshaped notes that ranges were split or merged.
func (q *queues) noteReshaped(now int64, ids ...kvpb.RangeID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, id := range ids {
		q.reshaped[id] = now
	}
}

// unsettledFor returns how much longer a range must be left alone, given how long that
// is after it was split or merged, or the store was started.
func (q *queues) unsettledFor(id kvpb.RangeID, now int64, after time.Duration) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	wait := max(q.started, q.reshaped[id]) + int64(after) - now
	if wait <= 0 {
		delete(q.reshaped, id)
	}
	return time.Duration(max(wait, 0))
}

// Concurrency of the queues: snapshots are paced by raftstore, and a directory
// with many news is written in parallel.
const (
	splitWorkers     = 2
	mergeWorkers     = 1
	replicateWorkers = 2
	publishWorkers   = 4
	cleanWorkers     = 1
	checkWorkers     = 1
)

// mergePace keeps merges, which nothing waits for, from being many at once.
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
	start(cleanWorkers, s.queues.clean.work)
	start(checkWorkers, s.queues.check.work)
	start(1, s.sweep)
	start(1, s.pulse)
	start(1, s.runLeases)
}

// sweep looks at all ranges by and by, and at noticed ones at once.
func (s *Server) sweep(ctx context.Context) {
	ticker := time.NewTicker(queueInterval)
	defer ticker.Stop()
	var next []byte // where the round goes on
	restless, found := true, false
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.queues.looks:
			for id := range s.queues.takeNoticed() {
				if raft, ok := s.store.Replica(id); ok && s.consider(raft) {
					restless, found = true, true
				}
			}
		case <-ticker.C:
			ticker.Reset(s.Clock.InStep(queueInterval))
			chunk := calmChunk
			if restless {
				chunk = sweepChunk
			}
			some := s.store.ReplicasFrom(next, chunk)
			for _, raft := range some {
				if s.consider(raft) {
					restless, found = true, true
				}
			}
			if len(some) == chunk {
				next = keys.Next(some[chunk-1].Descriptor().Start)
			} else {
				next, restless, found = nil, found, false
			}
		}
	}
}

// consider finds out what there is to do for a range, by what is in memory.
// Idle ranges may have no lease: their leader gets one when there is something
// to do. It reports whether there may be more like it: the range has no leader, or its
// replicas are not where they should be.
func (s *Server) consider(raft *raftstore.Replica) (restless bool) {
	now := s.Clock.Now()
	q := &s.queues
	leader, leads := raft.Leader()
	if !leads {
		s.checkMembership(raft, leader.Store != 0, now.WallTime)
		return leader.Store == 0
	}
	q.led(raft.Range())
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
	if s.tooLarge(raft) {
		q.split.add(d.Range)
	}
	s.considerGarbage(raft, l.State == raftstore.LeaseExpired, now)
	a := s.planReplicas(raft)
	switch {
	case a.None():
	case a.Urgency == allocator.Balance:
		// Behind all repairs, and not all at the moment when a node is heard to have joined.
		q.replicate.addAfter(d.Range, time.Duration(d.Range%balanceTurns)*balanceTurn)
	default:
		q.replicate.add(d.Range)
	}
	s.considerMerge(raft)
	return !a.None()
}

// ledRange is led for work that needs what serves the range's requests.
func (s *Server) ledRange(
	work func(context.Context, *replica) error,
) func(context.Context, kvpb.RangeID) (time.Duration, error) {
	return s.led(func(ctx context.Context, raft *raftstore.Replica) error {
		r := s.take(raft)
		defer r.leave()
		return work(ctx, r)
	})
}

// led makes the process of a queue: it gets ranges that this replica leads, and that
// nobody else holds the lease of.
func (s *Server) led(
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
		stats := raft.Statistics()
		copying := time.Duration((stats.KeyBytes+stats.ValueBytes)/s.snapshotRate()) * time.Second
		ctx, cancel := context.WithTimeout(ctx, queueTimeout+slowestCopy*copying)
		defer cancel()
		err := work(ctx, raft)
		if err != nil && s.ctx.Err() == nil {
			s.Logger.Debug("a queue will try again", "range", id, "error", err)
		}
		return 0, err
	}
}

// noticeSize has a range split that has outgrown its size.
func (s *Server) noticeSize(r *replica) {
	if s.tooLarge(r.raft) && !r.noticed.Swap(true) {
		s.queues.split.add(r.raft.Range())
	}
}

func (s *Server) tooLarge(raft *raftstore.Replica) bool {
	stats := raft.Statistics()
	return stats.KeyBytes+stats.ValueBytes > s.MaxRangeBytes
}

// keepSize splits a range that is too large, or has too many requests.
func (s *Server) keepSize(ctx context.Context, r *replica) error {
	if key := r.splitKey.Swap(nil); key != nil {
		if err := s.splitLoad(ctx, r, *key); err != nil {
			return err
		}
	}
	r.noticed.Store(false)
	if !s.tooLarge(r.raft) || s.Clock.PhysicalNow() < r.splitAfter.Load() {
		return nil
	}
	r.noticed.Store(true)
	defer r.noticed.Store(false)
	if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
		return err
	}
	return s.splitLarge(ctx, r)
}

// keepReplicas makes the range's replicas what they should be, step by step.
func (s *Server) keepReplicas(ctx context.Context, r *replica) error {
	for ctx.Err() == nil {
		change := s.planReplicas(r.raft)
		if change.None() {
			return nil
		}
		if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
			return err
		}
		if err := s.carryOut(ctx, r, change); err != nil {
			return err
		}
		if change.Kind == allocator.TransferLease {
			return nil // the next leaseholder goes on
		}
	}
	return ctx.Err()
}

// orphanAge is how long a replica knows no leader before it asks whether it is
// still one of its range's.
const orphanAge = 20 * time.Second

// orphanPause is between two such questions, and bounds one.
const orphanPause = 2 * time.Second

// led notes that a range has a leader.
func (q *queues) led(id kvpb.RangeID) {
	q.mu.Lock()
	if len(q.orphaned) > 0 {
		delete(q.orphaned, id)
	}
	q.mu.Unlock()
}

// checkMembership has a replica that knows no leader for long ask whether its
// range has put it out unheard.
func (s *Server) checkMembership(raft *raftstore.Replica, led bool, now int64) {
	q := &s.queues
	if led {
		q.led(raft.Range())
		return
	}
	q.mu.Lock()
	since, known := q.orphaned[raft.Range()]
	if !known {
		q.orphaned[raft.Range()] = now
	}
	q.mu.Unlock()
	if !known || now-since < int64(orphanAge) || now-q.asked.Load() < int64(orphanPause) {
		return // one at a time: in an outage all ranges have no leader
	}
	q.asked.Store(now)
	q.mu.Lock()
	q.orphaned[raft.Range()] = now // ask again after as long
	q.mu.Unlock()
	s.work.Go(func() { s.askMembership(raft) })
}

// askMembership removes a replica that its range has put out.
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
		s.Logger.Error("a replica can't be removed", "range", raft.Range(), "error", err)
	}
}

// splitPause is how long a range that could not be split is left alone.
const splitPause = 2 * time.Minute

// splitLarge splits a range in the middle, and again while it is too large.
func (s *Server) splitLarge(ctx context.Context, r *replica) error {
	for s.tooLarge(r.raft) {
		d := r.raft.Descriptor()
		id, err := s.allocateRangeID(ctx)
		if err != nil {
			return err
		}
		stats := r.raft.Statistics()
		key, left, err := mvcc.SplitKey(s.Engines.State, d.Start, d.End, keys.SystemMin,
			min(stats.KeyBytes+stats.ValueBytes, 2*s.MaxRangeBytes))
		if err != nil || key == nil {
			// One key that is larger than a range can't be split; looking reads all
			// of it.
			r.splitAfter.Store(s.Clock.PhysicalNow() + int64(splitPause))
			return err
		}
		if err := s.split(ctx, r, id, key, left, false); err != nil {
			return err
		}
		if err := s.publish(ctx, r.raft); err != nil {
			return err
		}
	}
	return nil
}

// splitLoad splits a range at the key that its requests have given.
func (s *Server) splitLoad(ctx context.Context, r *replica, key []byte) error {
	d := r.raft.Descriptor()
	if !d.Contains(key) || bytes.Equal(d.Start, key) {
		return nil // it was split meanwhile
	}
	if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
		return err
	}
	if err := s.splitAt(ctx, r, key, false); err != nil {
		return err
	}
	return s.publish(ctx, r.raft)
}

// tellFirstRange tells the node's directory where the first range is.
func (s *Server) tellFirstRange(raft *raftstore.Replica) {
	if d := raft.Descriptor(); s.Directory != nil && bytes.Equal(d.Start, keys.Min) {
		s.Directory.SetFirstRange(d)
	}
}

// publish writes the range's descriptor to the directory of ranges, unless a
// newer one is there, and removes entries of ranges that it has subsumed.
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

// clearEntries removes the directory's older entries of ranges that end within
// a range, and returns the entry at its end: its value, and whether it is as
// new.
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

// maxStaleEntries bounds the entries of the directory that are read at once.
const maxStaleEntries = 1000

// replaceEntry replaces an entry of the directory; nil is none.
func (s *Server) replaceEntry(ctx context.Context, key, present, value []byte) error {
	_, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node},
		Requests: []kvpb.Request{{Kind: kvpb.ConditionalPut, Key: key, Value: value, Expected: present}}})
	return err
}

// Statistics are a store's totals.
type Statistics struct {
	Ranges int // replicas here
	// Arriving are ranges that are about to have a replica here.
	Arriving int
	// Leaders are the replicas here that lead their groups, Leases those of them that
	// hold their ranges' leases.
	Leaders, Leases int
	Awake           int // replicas that don't sleep: they exchange messages with others
	Used            int // ranges that had requests here lately
	// Underreplicated and Unavailable are the results of Server.Replication.
	Underreplicated, Unavailable int
	// LiveBytes and TotalBytes are of all replicas here, without and with old
	// versions, as the ranges count them.
	LiveBytes, TotalBytes int64
	// Reads and Writes are the requests a second that were served here, smoothed.
	Reads, Writes float64
	// DiskBytes is what the databases take on the disk.
	DiskBytes                     int64
	CapacityBytes, AvailableBytes int64 // of the disk; 0: unknown
	// Divergent counts the replicas that were found, since the start, to differ from
	// the others of ranges that are led from here.
	Divergent int64
	// Followed counts the batches of reads, since the start, that were answered here
	// although another store held the range's lease.
	Followed int64
	// SnapshotsSent and SnapshotsReceived are the bytes of replicas that have moved
	// since the start, as they go.
	SnapshotsSent, SnapshotsReceived int64
	// DiskStalled: the disk does not answer, and the store is silent until it does.
	DiskStalled bool
}

// Statistics returns the store's totals. It costs the same however many ranges there are
// that nobody uses.
func (s *Server) Statistics() Statistics {
	totals := s.store.Totals()
	t := Statistics{
		Ranges: totals.Replicas, Arriving: s.store.Arriving(), Leases: totals.Leases, Leaders: totals.Leaders,
		Awake: s.store.Awake(), Used: s.countUsed(),
		LiveBytes: totals.LiveBytes, TotalBytes: totals.TotalBytes,
		DiskBytes: int64(s.Engines.State.Metrics().DiskSpaceUsage() + s.Engines.Log.Metrics().DiskSpaceUsage()),
		Divergent: s.divergent.Load(), Followed: s.followed.Load(), DiskStalled: s.store.DiskStalled(),
	}
	t.Underreplicated, t.Unavailable = s.Replication()
	served := s.served.Load()
	t.Reads, t.Writes = served.reads, served.writes
	t.SnapshotsSent, t.SnapshotsReceived = s.store.SnapshotBytes()
	if usage, err := s.Engines.FS.GetDiskUsage(s.Engines.Dir); err == nil {
		t.CapacityBytes, t.AvailableBytes = int64(usage.TotalBytes), int64(usage.AvailBytes)
	}
	return t
}
