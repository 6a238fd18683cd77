package raftstore

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
	"github.com/cairndb/cairn/raftstore/engine"
)

// What keeps a slow follower from growing a leader's memory and log, and a fast
// leader from leaving a slow follower behind:
//
//	Propose ─(room?)─→ raft ─(in flight a peer)─→ follower
//	                    └─→ log ─→ truncated up to what followers have
//
// Raft bounds what is on its way to each follower. Proposals wait while one that
// goes forward has fallen behind by more than backlogBytes, and while those of the
// store have more under way than engine.Memory.InFlight. The log is kept for such a follower, up to
// maxLogBytes. One that does not go forward for givenUpTicks, though it is
// heard of, is waited for no more: it will need a snapshot.

// Bounds of flow.
const (
	// truncateBytes is how large a log grows before its applied part is dropped.
	truncateBytes = 8 << 20
	// maxLogBytes is how large it grows for the sake of followers.
	maxLogBytes = 64 << 20
	// backlogBytes is how far a follower may be behind before proposals wait.
	backlogBytes = 16 << 20
	// watchBytes is the size of a log whose followers are looked at.
	watchBytes   = 4 << 20
	givenUpTicks = 50
	// flushTicks is how long an idle replica waits for the flush that lets it drop its log and sleep.
	flushTicks = 50
	// roomPatience is how long a proposal waits for room. After it the proposal
	// goes on where a follower is behind, and is rejected where the store is full
	// of others.
	roomPatience = 2 * time.Second
	roomInterval = 5 * time.Millisecond
)

// followerWatch is how a follower goes forward.
type followerWatch struct {
	match uint64
	ticks int // since match changed
	// silent counts the ticks since it was last heard of. Raft's own word for it
	// is taken back at each check of the quorum.
	silent int
}

// waitForRoom waits until the range's followers have come nearer and the store has
// less under way.
func (r *Replica) waitForRoom(ctx context.Context) error {
	deadline := time.Now().Add(roomPatience)
	timer := time.NewTimer(roomInterval)
	defer timer.Stop()
	for r.backlogged.Load() || r.store.tooMuchInFlight() {
		select {
		case <-timer.C:
		case <-ctx.Done():
			return &RejectedError{Cause: "the wait for room in the log ended: " + ctx.Err().Error()}
		case <-r.store.ctx.Done():
			return &RejectedError{Cause: "the store is stopped"}
		}
		if time.Now().After(deadline) {
			if r.store.tooMuchInFlight() {
				return &RejectedError{Cause: "the store has too many writes under way"}
			}
			return nil
		}
		timer.Reset(roomInterval)
	}
	return nil
}

// tooMuchInFlight reports whether proposals must wait because the store has too
// many undecided ones. One alone may be larger than the bound.
func (s *Store) tooMuchInFlight() bool { return s.inFlight.Load() > s.Engines.Memory.InFlight }

// watchFollowersLocked is called each tick at the leader of a log that is not
// small. It says up to where followers need the log no more, and notes whether
// proposals must wait for them.
func (r *Replica) watchFollowersLocked() (needed uint64) {
	last := r.log.last
	needed = last
	slowest := last
	seen := make([]kvpb.ReplicaID, 0, 8)
	r.eachProgressLocked(func(id kvpb.ReplicaID, p tracker.Progress) {
		w := r.followers[id]
		if id == r.replicaID || w == nil && !p.RecentActive {
			return
		}
		if w == nil {
			w = &followerWatch{match: p.Match}
			if r.followers == nil {
				r.followers = map[kvpb.ReplicaID]*followerWatch{}
			}
			r.followers[id] = w
		}
		if w.silent++; p.RecentActive {
			w.silent = 0
		}
		if w.silent > electionTicks {
			return // and is forgotten
		}
		seen = append(seen, id)
		if w.ticks++; p.Match != w.match || p.Match >= last {
			w.match, w.ticks = p.Match, 0
		}
		if p.State == tracker.StateSnapshot {
			// It has nothing to do with the log before the snapshot; pins keep what
			// comes after one that is being sent.
			needed = min(needed, max(p.Match, p.PendingSnapshot))
			return
		}
		if w.ticks > givenUpTicks {
			return
		}
		needed = min(needed, p.Match)
		// Otherwise it has not told this leader yet what it has, or waits for its first
		// snapshot, however long that takes: writers have nothing to wait for.
		if p.Match > 0 {
			slowest = min(slowest, p.Match)
		}
	})
	for id := range r.followers {
		if !slices.Contains(seen, id) {
			delete(r.followers, id)
		}
	}
	r.backlogged.Store(r.log.bytesBehind(slowest) > backlogBytes)
	return needed
}

// keepLogShort is called each tick, for a log that is not small.
func (r *Replica) keepLogShort(leads bool) {
	r.mu.Lock()
	if r.removed {
		r.mu.Unlock()
		return
	}
	to := r.log.last
	if leads {
		to = r.watchFollowersLocked()
	} else {
		r.forgetFollowersLocked()
	}
	for _, pin := range r.pins {
		to = min(to, pin)
	}
	if r.log.bytes > maxLogBytes {
		to = r.log.last
	}
	bytes, begin := r.log.bytes, r.log.truncatedIndex
	r.mu.Unlock()
	if bytes <= truncateBytes || to <= begin || r.truncating.Swap(true) {
		return
	}
	// Not here: whoever ticks must not wait for a disk that is stuck.
	started := r.store.spawn(func() {
		defer r.truncating.Store(false)
		r.truncate(to)
	})
	if !started {
		r.truncating.Store(false)
	}
}

// forgetFollowersLocked ends the waiting for followers.
func (r *Replica) forgetFollowersLocked() {
	if r.followers != nil {
		r.followers = nil
		r.backlogged.Store(false)
	}
}

// durableState returns what State will have of the replica after a crash.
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

// truncate drops the log up to an index, as far as State will not need it again.
func (r *Replica) truncate(to uint64) {
	durable, err := r.durableState()
	if err != nil {
		r.store.Logger.Warn("can't read what is flushed", "error", err)
		return
	}
	if !r.rewriting.TryLock() {
		return
	}
	defer r.rewriting.Unlock()
	r.mu.Lock()
	if r.removed {
		r.mu.Unlock()
		return
	}
	if !rule.Broken(rule.LogKeepsUnflushed) {
		to = min(to, durable.index)
	}
	if to <= r.log.truncatedIndex {
		stuck := (r.log.bytes > 4*truncateBytes || r.quiet >= flushTicks) && durable.index <= r.log.truncatedIndex
		r.mu.Unlock()
		if stuck {
			// State's memtable has not filled up for long: flush it.
			r.store.beginFlush()
		}
		return
	}
	term, err := r.log.Term(to)
	if err != nil {
		r.mu.Unlock()
		return
	}
	r.log.truncate(to, term)
	value := r.log.begin().encode()
	r.mu.Unlock()
	batch := r.store.Engines.Log.NewBatch()
	defer batch.Close()
	_ = batch.Set(logKey(r.id, logTruncated), value, nil)
	// with what is left from before it was sole
	_ = batch.DeleteRange(logEntryKey(r.id, 0), logEntryKey(r.id, to+1), nil)
	// Not synced: a truncation that is lost is done again. The marker and the
	// deletion are lost together or not at all.
	if err := r.store.Engines.Log.Commit(batch, pebble.NoSync); err != nil {
		r.store.Logger.Warn("can't truncate a raft log", "range", r.id, "error", err)
	}
}

// entryCaches bounds what the logs of a store's replicas keep in memory, all
// together: the caches that have not grown for longest go first.
type entryCaches struct {
	bytes atomic.Int64 // of all caches
	clock atomic.Int64 // counts the store's ticks

	mu      sync.Mutex
	holders map[*Replica]struct{} // guarded by mu; those whose cache may not be empty
}

// Bounds of the caches.
const (
	// idleCacheTicks is how long an unused cache is kept, and cacheSweepTicks how
	// often that is looked at.
	idleCacheTicks  = 100
	cacheSweepTicks = 50
)

func (c *entryCaches) hold(r *Replica) {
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

// tick drops caches that have not grown for long.
func (c *entryCaches) tick() {
	now := c.clock.Add(1)
	if now%cacheSweepTicks == 0 {
		c.drop(func(used int64) bool { return used <= now-idleCacheTicks })
	}
}

// trim drops caches until they are within their bound. To be called with no
// replica's mutex held.
func (c *entryCaches) trim(bound int64) {
	if c.bytes.Load() <= bound {
		return
	}
	now := c.clock.Load()
	for _, age := range []int64{idleCacheTicks / 2, idleCacheTicks / 10, 2, 0} {
		c.drop(func(used int64) bool { return c.bytes.Load() > bound/2 && used <= now-age })
	}
}

// drop drops the caches that were last used at a time that which says.
func (c *entryCaches) drop(which func(used int64) bool) {
	c.mu.Lock()
	all := make([]*Replica, 0, len(c.holders))
	for r := range c.holders {
		all = append(all, r)
	}
	c.mu.Unlock()
	for _, r := range all {
		r.mu.Lock()
		if which(r.log.usedAt) {
			if !r.sole { // it became so since it was held, and has dropped what counted
				r.log.dropCache()
			}
			c.mu.Lock()
			delete(c.holders, r)
			c.mu.Unlock()
		}
		r.mu.Unlock()
	}
}
