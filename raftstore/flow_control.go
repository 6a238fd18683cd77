package raftstore

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file implements flow control and log truncation. They keep a slow follower from growing the leader's memory and
// log without bound, and a fast leader from leaving a slow follower behind:
//
//	Propose ─(backpressure)─→ Raft ─(in-flight limit per peer)─→ follower
//	                           └─→ log ─→ truncated up to the followers' match index
//
// Raft limits the entries in flight to each follower. Proposals wait while a follower that is making progress is more
// than backlogBytes behind, and while the store's undecided proposals exceed engine.Memory.InFlight. The log is
// retained for such a follower up to maxLogBytes or the size of one snapshot, whichever is more. A reachable follower
// that makes no progress for stuckFollowerTicks no longer holds anything back, and will need a snapshot.
//
// A snapshot of a large range (Config.LargeRangeBytes) costs far more than its log, and a short outage would otherwise
// cause one. All replicas of such a range therefore keep the log for any absent follower, up to a share of the range's
// size. Proposals do not wait while the follower works through that backlog. A follower that misses a split needs
// snapshots of both sides, so a range counts with its former size until the split has left its log.

// Limits of flow control and log truncation.
const (
	// truncateBytes is the log size above which the applied prefix is truncated.
	truncateBytes = 8 << 20
	// maxLogBytes is the log size above which a small range truncates its log even if followers still need it.
	maxLogBytes = 64 << 20
	// A large range keeps a log of up to 1/largeLogShare of its size.
	largeLogShare = 8
	// backlogBytes is how far a follower may lag before proposals wait.
	backlogBytes = 16 << 20
	// watchBytes is the log size above which the leader tracks its followers' progress.
	watchBytes         = 4 << 20
	stuckFollowerTicks = 50
	// flushTicks is how long an idle replica waits before it forces the flush that lets it truncate its log and
	// quiesce.
	flushTicks = 50
	// backpressureTimeout is how long a proposal waits for backpressure to end. Afterwards it proceeds if the cause is
	// a lagging follower, and is rejected if the store has too many bytes in flight.
	backpressureTimeout  = 2 * time.Second
	backpressureInterval = 5 * time.Millisecond
)

// logLimit applies Config.TinyLogs to one of the log's limits.
func (r *Replica) logLimit(bytes int64) int64 {
	if r.store.TinyLogs {
		return bytes >> 10
	}
	return bytes
}

// flowControl is a replica's state for backpressure and log truncation.
type flowControl struct {
	// pins holds the indexes of the snapshots that are being sent. The log after them is retained for their receivers.
	// It is guarded by Replica.mu.
	pins []uint64
	// followers is maintained while the log exceeds watchBytes. It is guarded by Replica.mu.
	followers map[kvpb.ReplicaID]*followerWatch
	// replicated is the latest envelope.Replicated from a leader. It is guarded by Replica.mu.
	replicated uint64
	// backlogged is set while proposals wait for a lagging follower.
	backlogged atomic.Bool
	// splitIndex is the index of the last split that the replica has applied since it was loaded, or 0.
	splitIndex atomic.Uint64
	// splitBytes is the result of Replica.bytesAtStakeLocked just before that split. It is guarded by Replica.mu.
	splitBytes int64
	// truncating is set while a background truncation runs.
	truncating atomic.Bool
	// rewriteMu is held while the log is truncated or replaced, from the change in memory until the change on disk. It
	// is acquired before Replica.mu.
	rewriteMu engine.Mutex
}

// followerWatch tracks whether a follower is making progress.
type followerWatch struct {
	match uint64
	ticks int // since match last changed
	// silent counts the ticks since the follower was last active. Raft's RecentActive is not enough, because each
	// quorum check resets it.
	silent int
	// returning is set from the time when the follower is more than maxLogBytes behind until it has caught up.
	returning bool
}

// waitForBackpressure waits until the range's followers have caught up and the store has fewer bytes in flight.
func (r *Replica) waitForBackpressure(ctx context.Context) error {
	deadline := time.Now().Add(backpressureTimeout)
	timer := time.NewTimer(backpressureInterval)
	defer timer.Stop()
	for r.flow.backlogged.Load() || r.store.tooMuchInFlight() {
		select {
		case <-timer.C:
		case <-ctx.Done():
			return &RejectedError{Cause: "the wait for replication backpressure was interrupted: " + ctx.Err().Error()}
		case <-r.store.ctx.Done():
			return &RejectedError{Cause: "the store is stopped"}
		}
		if time.Now().After(deadline) {
			if r.store.tooMuchInFlight() {
				return &RejectedError{Cause: "the store has too many writes in flight"}
			}
			return nil
		}
		timer.Reset(backpressureInterval)
	}
	return nil
}

// tooMuchInFlight reports whether new proposals must wait because the store's undecided proposals exceed their memory
// budget. A single proposal may be larger than the budget.
func (s *Store) tooMuchInFlight() bool { return s.inFlight.Load() > s.Engines.Memory.InFlight }

// watchFollowersLocked is called on each tick of a leader whose log exceeds watchBytes. It returns the index up to
// which no follower needs the log, and updates whether proposals must wait for the followers.
func (r *Replica) watchFollowersLocked() (needed uint64) {
	last := r.mu.log.last
	needed = last
	slowest := last
	seen := make([]kvpb.ReplicaID, 0, 8)
	r.eachProgressLocked(func(id kvpb.ReplicaID, p tracker.Progress) {
		w := r.flow.followers[id]
		if id == r.replicaID || (w == nil && !p.RecentActive) {
			return
		}
		if w == nil {
			w = &followerWatch{match: p.Match}
			if r.flow.followers == nil {
				r.flow.followers = map[kvpb.ReplicaID]*followerWatch{}
			}
			r.flow.followers[id] = w
		}
		w.silent++
		if p.RecentActive {
			w.silent = 0
		}
		if w.silent > electionTicks {
			return // The follower is dropped from the map below.
		}
		seen = append(seen, id)
		w.ticks++
		if p.Match != w.match || p.Match >= last {
			w.match, w.ticks = p.Match, 0
		}
		if p.State == tracker.StateSnapshot {
			// The follower does not need the entries before its snapshot. The pins retain the entries after a snapshot
			// that is being sent.
			needed = min(needed, max(p.Match, p.PendingSnapshot))
			return
		}
		if w.ticks > stuckFollowerTicks {
			return
		}
		needed = min(needed, p.Match)
		// A match index of zero means that the follower has not answered this leader yet or is waiting for its first
		// snapshot. That can take long, so writers do not wait for it. Nor do they wait for a sick store.
		follower, _ := replicaByID(r.Descriptor(), id)
		behind := r.mu.log.bytesBehind(p.Match)
		w.returning = behind > r.logLimit(maxLogBytes) || (w.returning && behind > backlogBytes)
		if p.Match > 0 && !w.returning && r.store.PeerStatus(follower.Store).Condition == kvpb.Healthy {
			slowest = min(slowest, p.Match)
		}
	})
	for id := range r.flow.followers {
		if !slices.Contains(seen, id) {
			delete(r.flow.followers, id)
		}
	}
	r.flow.backlogged.Store(r.mu.log.bytesBehind(slowest) > backlogBytes)
	return needed
}

// bytesAtStakeLocked returns the size of the snapshots that a follower would need in place of the log.
func (r *Replica) bytesAtStakeLocked() int64 {
	if r.mu.log.truncatedIndex < r.flow.splitIndex.Load() {
		return max(r.SizeBytes(), r.flow.splitBytes)
	}
	return r.SizeBytes()
}

// noteSplit is called when a split has been applied, before the range's new size is published.
func (r *Replica) noteSplit(index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.flow.splitBytes = r.bytesAtStakeLocked()
	r.flow.splitIndex.Store(index)
}

// keepsLogLocked reports whether the range keeps its log for absent followers.
func (r *Replica) keepsLogLocked() bool {
	return r.store.LargeRangeBytes > 0 && r.bytesAtStakeLocked() > r.store.LargeRangeBytes &&
		!faultinject.Broken(faultinject.LargeRangesKeepTheLog)
}

// replicatedLocked returns the index up to which no follower of a large range needs the log. A follower that has not
// answered this leader may need all of it, and one that is behind its beginning needs none.
func (r *Replica) replicatedLocked() uint64 {
	if !r.leads() {
		return r.flow.replicated
	}
	index := r.mu.log.last
	r.eachProgressLocked(func(_ kvpb.ReplicaID, p tracker.Progress) {
		if p.Match == 0 || p.Match >= r.mu.log.truncatedIndex {
			index = min(index, p.Match)
		}
	})
	return index
}

// maybeTruncateLog is called on each tick while the log exceeds watchBytes.
func (r *Replica) maybeTruncateLog(leads bool) {
	r.mu.Lock()
	if r.mu.removed {
		r.mu.Unlock()
		return
	}
	to := r.mu.log.last
	if leads {
		to = r.watchFollowersLocked()
	} else {
		r.forgetFollowersLocked()
	}
	for _, pin := range r.flow.pins {
		to = min(to, pin)
	}
	bytes, begin := r.mu.log.bytes, r.mu.log.truncatedIndex
	stake, full := r.bytesAtStakeLocked(), r.store.Engines.Full()
	share := stake / largeLogShare
	switch {
	case bytes > r.logLimit(maxLogBytes) && (full || bytes > max(share, min(stake, r.store.LargeRangeBytes))):
		to = r.mu.log.last
	case r.keepsLogLocked() && !full && bytes <= max(r.logLimit(maxLogBytes), share):
		to = min(to, r.replicatedLocked())
	}
	r.mu.Unlock()
	if bytes <= r.logLimit(truncateBytes) || to <= begin || r.flow.truncating.Swap(true) {
		return
	}
	// Truncate in the background, because the ticking goroutine must not block on a stalled disk.
	started := r.store.spawn(func() {
		defer r.flow.truncating.Store(false)
		if r.truncate(to) {
			r.store.sideloader.sweep()
		}
	})
	if !started {
		r.flow.truncating.Store(false)
	}
}

// forgetFollowersLocked stops tracking the followers and ends any backpressure that they cause.
func (r *Replica) forgetFollowersLocked() {
	if r.flow.followers != nil {
		r.flow.followers = nil
		r.flow.backlogged.Store(false)
	}
}

// durableState returns the applied state that would survive a crash, which is the one last flushed.
func (r *Replica) durableState() (durable appliedState, err error) {
	iter, err := r.store.Engines.State.NewIter(&pebble.IterOptions{OnlyReadGuaranteedDurable: true})
	if err != nil {
		return durable, err
	}
	key := engine.AppendKey(nil, keys.Replica(int64(r.id), kindApplied))
	if iter.SeekGE(key) && string(iter.Key()) == string(key) {
		err = durable.decode(append([]byte(nil), iter.Value()...))
	}
	if err == nil {
		err = iter.Error()
	}
	if closeErr := iter.Close(); err == nil {
		err = closeErr
	}
	return durable, err
}

// truncate deletes the log up to an index, but not beyond the flushed applied index. It reports whether it has
// deleted anything.
func (r *Replica) truncate(to uint64) bool {
	durable, err := r.durableState()
	if err != nil {
		r.store.Logger.Warn("failed to read the flushed applied state", "error", err)
		return false
	}
	if !r.flow.rewriteMu.TryLock() {
		return false
	}
	defer r.flow.rewriteMu.Unlock()
	r.mu.Lock()
	if r.mu.removed {
		r.mu.Unlock()
		return false
	}
	if !faultinject.Broken(faultinject.LogKeepsUnflushed) {
		to = min(to, durable.index)
	}
	if to <= r.mu.log.truncatedIndex {
		stuck := (r.mu.log.bytes > 4*r.logLimit(truncateBytes) || r.quiescence.idleTicks >= flushTicks) &&
			durable.index <= r.mu.log.truncatedIndex
		r.mu.Unlock()
		if stuck {
			// The memtable has not filled up for a long time, so force a flush.
			r.store.beginFlush()
		}
		return false
	}
	term, err := r.mu.log.Term(to)
	if err != nil {
		r.mu.Unlock()
		return false
	}
	if invariants.Enabled && durable.index < to {
		invariants.Violated("range %d truncates its log up to %d, but has flushed only up to %d", r.id, to,
			durable.index)
	}
	r.mu.log.truncate(to, term)
	value := r.mu.log.begin().encode()
	r.mu.Unlock()
	batch := r.store.Engines.Log.NewBatch()
	defer batch.Close()
	_ = batch.Set(logKey(r.id, logTruncated), value, nil)
	// Start at index 0 to include any entries that release 0.1.0 has left below its journal.
	_ = batch.DeleteRange(logEntryKey(r.id, 0), logEntryKey(r.id, to+1), nil)
	// No sync is needed, because a lost truncation is simply repeated. The batch keeps the marker and the deletion
	// atomic.
	if err := r.store.Engines.Log.Commit(batch, pebble.NoSync); err != nil {
		r.store.Logger.Warn("failed to truncate a Raft log", "range", r.id, "error", err)
	}
	return true
}

// entryCaches limits the total size of the Raft entry caches of a store's replicas. The caches that have gone longest
// without an append are evicted first.
type entryCaches struct {
	bytes atomic.Int64 // total size of all caches
	clock atomic.Int64 // counts the store's ticks

	mu      sync.Mutex
	holders map[*Replica]struct{} // guarded by mu; the replicas whose caches may hold entries
}

// Eviction of idle entry caches.
const (
	// idleCacheTicks is how long an unused cache is kept, and cacheSweepTicks is the interval between checks.
	idleCacheTicks  = 100
	cacheSweepTicks = 50
)

func (c *entryCaches) register(r *Replica) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.holders == nil {
		c.holders = map[*Replica]struct{}{}
	}
	c.holders[r] = struct{}{}
}

// empty reports whether there are no caches.
func (c *entryCaches) empty() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.holders) == 0
}

// tick evicts the caches that have been idle for idleCacheTicks.
func (c *entryCaches) tick() {
	now := c.clock.Add(1)
	if now%cacheSweepTicks == 0 {
		c.drop(func(used int64) bool { return used <= now-idleCacheTicks })
	}
}

// trim evicts caches until their total size is within the bound. The caller must not hold any replica's mutex.
func (c *entryCaches) trim(bound int64) {
	if c.bytes.Load() <= bound {
		return
	}
	now := c.clock.Load()
	for _, age := range []int64{idleCacheTicks / 2, idleCacheTicks / 10, 2, 0} {
		c.drop(func(used int64) bool { return c.bytes.Load() > bound/2 && used <= now-age })
	}
}

// drop evicts the caches whose time of last use satisfies which.
func (c *entryCaches) drop(which func(used int64) bool) {
	c.mu.Lock()
	all := make([]*Replica, 0, len(c.holders))
	for r := range c.holders {
		all = append(all, r)
	}
	c.mu.Unlock()
	for _, r := range all {
		r.mu.Lock()
		if which(r.mu.log.usedAt) {
			r.mu.log.dropCache()
			c.mu.Lock()
			delete(c.holders, r)
			c.mu.Unlock()
		}
		r.mu.Unlock()
	}
}
