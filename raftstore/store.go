// Package raftstore manages the replicas of a store: their Raft groups, logs, leases and applied state, and the
// mechanics of splits, merges, membership changes and snapshots. It does not evaluate requests. Package kv/server
// evaluates them and proposes their effects as commands.
//
//	Propose ─→ Replica (RawNode) ─┬→ log writer ─ one fsync for all ranges ─→ log engine
//	                              ├→ Transport ─→ other stores
//	                              └→ apply ─→ state engine ─→ Proposal.Wait returns
//
// A store has two Pebble databases (see package engine). The log engine holds the Raft logs and is synced. The state
// engine holds the applied data and has no write-ahead log, so a command costs one fsync.
//
// A pool of workers handles the Raft Readys of all replicas, and Replica.raftMu ensures that only one goroutine
// processes a replica at a time. Log appends are asynchronous (raft.Config.AsyncStorageWrites).
//
// # Crash recovery
//
// After a crash, the state engine is as of its last flush and the log engine has everything that was synced. Each
// replica reapplies the entries above its applied index, which is written in the same batch as the commands' effects.
// A log may therefore be truncated only up to the flushed applied index.
//
// Creating a replica, removing one and installing a snapshot make the state engine durable before they return. They use
// a shared flush (flusher) or, for a large snapshot, an atomic ingestion (snapshot_staging.go). The log is replaced or
// deleted only afterwards. If it does not match the state engine at the next start, it restarts at the applied index. A
// split does not flush. If a crash loses it, the store reapplies it when it opens and finds the right-hand log intact
// (split_recovery.go).
//
// # Locking
//
// The lock order is Replica.raftMu, Store.creating, Replica.mu, Store.mu. The last two are not held during I/O on the
// state engine or calls of the transport or the observer. Replica.mu is held while Raft reads the log.
package raftstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/cockroachdb/pebble/v2"
	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// Key kinds of a replica's metadata in the state engine; see keys.Replica.
const (
	kindApplied    = 'a' // appliedState
	kindDescriptor = 'd' // range descriptor
	kindReplica    = 'r' // the ID of this store's replica
)

// TickInterval is the duration of a Raft tick. The election and heartbeat timeouts are in ticks.
const (
	TickInterval   = 100 * time.Millisecond
	electionTicks  = 10
	heartbeatTicks = 3
)

// Observer is notified of changes to replicas. Its methods are called during Raft processing, so they must not block or
// wait for a proposal.
type Observer interface {
	// LeaseChanged is called when a lease with a new sequence has been applied.
	LeaseChanged(r *Replica, old, now Lease)
	// DescriptorChanged is called when the range's bounds or members have changed.
	DescriptorChanged(r *Replica)
	// Split is called when right has been split off left, which already has its new bounds. The right replica starts
	// serving when Split returns. Calls of DescriptorChanged for both replicas follow.
	Split(left, right *Replica)
	// Merged is called just before left takes over the keys of right. No request for those keys is served until it
	// returns.
	Merged(left, right *Replica, m *MergeTrigger)
	// Removed is called when the replica has been removed from this store.
	Removed(r *Replica)
	// ReachabilityChanged is called when a store that shares ranges with this one has stopped or resumed answering.
	ReachabilityChanged(peer kvpb.StoreID, now liveness.Reachability)
}

// Config configures a store.
type Config struct {
	Node      kvpb.NodeID
	Store     kvpb.StoreID
	Engines   *engine.Engines
	Clock     *hlc.Clock
	Transport Transport
	Observer  Observer
	Logger    *slog.Logger
	// OnProposalEnd, if not nil, receives the duration and the outcome of each proposal. It must not block.
	OnProposalEnd func(time.Duration, error)
	// SnapshotBytesPerSecond limits the total rate of outgoing snapshots. It is called repeatedly, so the rate can
	// change. If it is nil, DefaultSnapshotBytesPerSecond applies.
	SnapshotBytesPerSecond func() int64
	// ClosedLag returns how far the closed timestamp lags behind the clock. It is called for each proposal. If it is
	// nil, closedts.DefaultLag applies.
	ClosedLag func() time.Duration
	// Measure computes a range's statistics from its data for a consistency check. If it is nil, the statistics are not
	// checked.
	Measure func(from engine.Reader, d *kvpb.RangeDescriptor) (kvpb.RangeStatistics, error)
	// Handover is called before a lease transfer. It returns in-memory state, such as unreplicated locks, that the next
	// leaseholder obtains from TakeHandover. This is best effort, because a leaseholder that dies hands over nothing.
	// The replica must not evaluate requests between its return and the call of done. It may be nil.
	Handover func(context.Context, *Replica) (state []byte, done func(), err error)
	// BeforeSnapshot, if not nil, is called before an outdated follower is sent a snapshot, unless the range has no
	// quorum without that follower. It may split the range.
	BeforeSnapshot func(context.Context, *Replica)
	// LargeRangeBytes is the size above which a range keeps its log for absent followers. If it is 0, no range does.
	LargeRangeBytes int64
	// TinyLogs divides the sizes at which logs are truncated by 1,024, so that tests soon outrun a follower.
	TinyLogs bool
	// Failed is called when the store has stopped because of a broken invariant or a failed write. The node must then
	// stop too.
	Failed func(error)
}

// Store manages the replicas in one pair of engines. It is safe for concurrent use.
type Store struct {
	Config
	log   *logWriter
	sched *scheduler
	stop  chan struct{}
	done  sync.WaitGroup
	// background tracks the goroutines that spawn has started.
	background sync.WaitGroup
	ctx        context.Context // canceled by Close
	cancel     context.CancelFunc
	nextID     atomic.Uint64 // the last command ID
	opened     hlc.Timestamp // when the store was opened
	isNew      bool          // set if it was opened without replicas or tombstones, and had met no other store
	missing    missingReplicas
	// These limit the concurrency and the rate of snapshots.
	outgoing, incoming, incomingLarge semaphore
	sendingPacer, receivingPacer      pacer
	arriving                          atomic.Int64 // see Arriving
	elections                         atomic.Int64 // see Elections
	// checks and hashing limit the concurrency and the rate of consistency checks.
	checks       semaphore
	hashing      pacer
	flusher      flusher
	group        appendGroup
	stalled      atomic.Bool  // see disk_stall.go
	slow         atomic.Int32 // a kvpb.Condition; see SetSlow
	commits      commitMemory
	entries      entryCaches
	sideloader   sideloader
	inFlight     atomic.Int64  // total bytes of undecided proposals
	splitRecords atomic.Uint64 // the number of split records written since the store was opened
	// creating serializes the creation and removal of replicas. It is held from the check for overlapping replicas
	// until the new one has been added. It is acquired before Replica.mu and Store.mu.
	creating engine.Mutex

	mu       multicore.RWMutex
	replicas map[kvpb.RangeID]*Replica // guarded by mu
	// receiving holds the ranges for which a snapshot is being received.
	receiving map[kvpb.RangeID]bool // guarded by mu
	// byStart indexes the replicas by start key. sorted caches its values, is never modified in place, and is nil if it
	// must be rebuilt.
	byStart btree.Map[string, *Replica] // guarded by mu
	sorted  []*Replica                  // guarded by mu
	stopped bool                        // guarded by mu

	totals        totalsTracker
	support       *supporter
	sideTransport *sideTransport
	failed        atomic.Bool  // set by fail
	active        atomic.Int64 // the number of active replicas at the last tick
	wakeMu        sync.Mutex   // acquired after Replica.mu
	wakeQueues    wakeQueues   // guarded by wakeMu
	// ticksResumed is signaled when a replica is added to the wake queues.
	ticksResumed chan struct{}
	// partlyFilled belongs to FillGaps. It has the progress of the ranges that share their gaps with others.
	partlyFilled map[*kvpb.RangeDescriptor][]kvpb.Span
}

// Open loads the replicas of a store and starts Raft processing. The transport may deliver messages once it has
// returned.
func Open(c Config) (*Store, error) {
	s, err := loadStore(c)
	if err != nil {
		return nil, err
	}
	s.Observer = c.Observer
	if err := s.support.extendHorizon(); err != nil {
		return nil, err
	}
	if err := s.support.step(); err != nil {
		return nil, err
	}
	c.Engines.OnCorruption(s.fail)
	s.sideloader.sweep() // Loading has truncated some logs.
	s.done.Go(s.support.keepHorizon)
	workers := multicore.Workers(4, 2)
	s.done.Add(4 + workers)
	go func() { defer s.done.Done(); s.support.run() }()
	go func() { defer s.done.Done(); s.watchDisk() }()
	go func() { defer s.done.Done(); s.log.run() }()
	go func() { defer s.done.Done(); s.tick() }()
	for range workers {
		go func() { defer s.done.Done(); s.sched.work() }()
	}
	for _, r := range s.Replicas() {
		r.start()
	}
	return s, nil
}

// loadStore loads the replicas of a store without starting Raft processing.
func loadStore(c Config) (*Store, error) {
	s := &Store{
		Config: c, stop: make(chan struct{}), ticksResumed: make(chan struct{}, 1),
		replicas: map[kvpb.RangeID]*Replica{},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if c.SnapshotBytesPerSecond == nil {
		c.SnapshotBytesPerSecond = func() int64 { return DefaultSnapshotBytesPerSecond }
	}
	s.sendingPacer.bytesPerSecond = c.SnapshotBytesPerSecond
	// Receive slightly faster than one store sends, so that the receiver throttles only concurrent senders.
	s.receivingPacer.bytesPerSecond = func() int64 { return c.SnapshotBytesPerSecond() * 5 / 4 }
	s.outgoing, s.incoming = make(semaphore, outgoingSnapshots), make(semaphore, incomingSnapshots)
	s.incomingLarge = make(semaphore, 1)
	s.totals.groups = map[groupKey]ReplicaGroup{}
	s.receiving = map[kvpb.RangeID]bool{}
	s.Transport = silentWhileStalled{Transport: c.Transport, store: s}
	s.checks, s.hashing.bytesPerSecond = make(semaphore,
		maxConcurrentChecks), func() int64 { return checkBytesPerSecond }
	s.group.store = s
	s.flusher.now = c.Engines.State.Flush
	if err := s.clearIncoming(); err != nil {
		return nil, err
	}
	s.nextID.Store(rand.Uint64())
	s.opened = c.Clock.Now()
	s.log = newLogWriter(s)
	s.sched = newScheduler()
	var err error
	if s.support, err = openSupport(s); err != nil {
		return nil, err
	}
	s.Observer = noopObserver{}
	s.sideTransport = newSideTransport(s)
	if err := s.loadSideloaded(); err != nil {
		return nil, err
	}
	if err := s.load(); errors.Is(err, errLostState) {
		return nil, c.Engines.MarkDamaged(err)
	} else if err != nil {
		return nil, err
	}
	return s, nil
}

// loadSideloaded unpacks the journal, and finds the files to which the logs then refer.
func (s *Store) loadSideloaded() error {
	if err := s.unpackJournal(); err != nil {
		return fmt.Errorf("recovering the journal: %w", err)
	}
	s.sideloader = sideloader{store: s, files: map[uint64]sideloadedFile{}}
	if err := s.sideloader.load(); err != nil {
		return fmt.Errorf("finding the SSTables of the Raft logs: %w", err)
	}
	return nil
}

// load loads all replicas in the state engine and repairs the effects of a crash.
func (s *Store) load() error {
	start, end := keys.AllReplicasSpan()
	iter, err := s.Engines.State.NewIter(&pebble.IterOptions{
		LowerBound: engine.AppendKey(nil, start), UpperBound: engine.AppendKey(nil, end)})
	if err != nil {
		return err
	}
	defer iter.Close()
	var ids, dead []kvpb.RangeID
	for iter.First(); iter.Valid(); iter.Next() {
		key, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return err
		}
		// A range's tombstone sorts before its replica ID.
		switch id, kind, ok := keys.DecodeReplica(key); {
		case ok && kind == kindReplica:
			ids = append(ids, kvpb.RangeID(id))
			if n := len(dead); n > 0 && dead[n-1] == kvpb.RangeID(id) {
				dead = dead[:n-1]
			}
		case ok && kind == kindTombstone:
			dead = append(dead, kvpb.RangeID(id))
		}
	}
	if err := iter.Error(); err != nil {
		return err
	}
	s.isNew = len(ids)+len(dead) == 0 && s.support.restartWaitEnd.IsEmpty()
	if err := s.dropDeadLogs(dead); err != nil {
		return err
	}
	read := make([]*Replica, len(ids))
	err = inParallel(len(ids), func(i int) (err error) {
		if read[i], err = readReplica(s, ids[i]); err != nil {
			err = fmt.Errorf("range %d: %w", ids[i], err)
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, r := range read {
		s.replicas[r.id] = r
	}
	if err := s.replaySplits(); err != nil {
		return err
	}
	if err := s.dropSubsumedReplicas(); err != nil {
		return err
	}
	all := slices.Collect(maps.Values(s.replicas))
	err = inParallel(len(all), func(i int) (err error) {
		if err = all[i].createRawNode(); err != nil {
			err = fmt.Errorf("range %d: %w", all[i].id, err)
		}
		return err
	})
	for _, r := range all {
		s.indexLocked(r) // No lock is needed, because the store is not shared yet.
	}
	return err
}

// inParallel calls f for 0 to n-1 on all processors. It starts no further calls after an error.
func inParallel(n int, f func(i int) error) error {
	var next atomic.Int64
	var failed atomic.Bool
	errs := make([]error, runtime.GOMAXPROCS(0))
	var working sync.WaitGroup
	for w := range errs {
		working.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && !failed.Load(); i = int(next.Add(1)) - 1 {
				errs[w] = f(i)
				if errs[w] != nil {
					failed.Store(true)
				}
			}
		})
	}
	working.Wait()
	return errors.Join(errs...)
}

// indexLocked adds the replica to byStart under its current start key.
func (s *Store) indexLocked(r *Replica) {
	start := string(r.Descriptor().Start)
	if at, ok := s.byStart.Get(start); ok && at == r {
		return
	}
	s.unindexLocked(r)
	r.indexed = start
	s.byStart.Set(start, r)
	s.sorted = nil
}

func (s *Store) unindexLocked(r *Replica) {
	if at, ok := s.byStart.Get(r.indexed); ok && at == r {
		s.byStart.Delete(r.indexed)
		s.sorted = nil
	}
}

// Bootstrap creates the first range of a new cluster. The range covers the whole key space and has its only replica on
// this store.
func (s *Store) Bootstrap() error {
	batch := s.Engines.State.NewBatch()
	if err := writeFirstReplica(batch, &s.Config, hlc.Timestamp{}); err != nil {
		return err
	}
	if err := s.Engines.State.Commit(batch); err != nil {
		return err
	}
	if err := s.Engines.State.Flush(); err != nil {
		return err
	}
	r, err := loadReplica(s, firstRange)
	if err != nil {
		return err
	}
	s.add(r)
	r.start()
	return nil
}

const firstRange kvpb.RangeID = 1

// writeFirstReplica writes the metadata of a range that has all keys and no other replica.
func writeFirstReplica(w *pebble.Batch, c *Config, closed hlc.Timestamp) error {
	me := kvpb.ReplicaDescriptor{Node: c.Node, Store: c.Store, Replica: 1}
	d := &kvpb.RangeDescriptor{
		Range: firstRange, Start: keys.Min, End: keys.Max, Replicas: []kvpb.ReplicaDescriptor{me}, NextReplicaID: 2,
		Generation: 1,
	}
	return writeReplica(w, d, me.Replica, &appliedState{index: initialIndex, term: initialTerm, closed: closed})
}

// writeReplica writes the metadata of a new replica.
func writeReplica(
	w *pebble.Batch, d *kvpb.RangeDescriptor, id kvpb.ReplicaID, applied *appliedState,
) error {
	if err := setReplica(w, d.Range, kindReplica, binary.BigEndian.AppendUint32(nil, uint32(id))); err != nil {
		return err
	}
	if err := setReplica(w, d.Range, kindDescriptor, d.Append(nil)); err != nil {
		return err
	}
	return setReplica(w, d.Range, kindApplied, applied.encode())
}

func setReplica(w *pebble.Batch, id kvpb.RangeID, kind byte, value []byte) error {
	return w.Set(engine.AppendKey(nil, keys.Replica(int64(id), kind)), value, nil)
}

func (s *Store) add(r *Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicas[r.id] = r
	s.indexLocked(r)
	r.noteChanged()
}

// reindex updates byStart after a replica's start key has changed.
func (s *Store) reindex(r *Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.indexLocked(r)
}

// forgetLocked removes a replica from the store's in-memory indexes.
func (s *Store) forgetLocked(r *Replica) {
	delete(s.replicas, r.id)
	s.unindexLocked(r)
	r.noteChanged()
}

// Replica returns the store's replica of a range.
func (s *Store) Replica(id kvpb.RangeID) (*Replica, bool) {
	defer s.mu.RLock().RUnlock()
	r, ok := s.replicas[id]
	return r, ok
}

// ReplicaFor returns the store's replica of the range that holds key.
func (s *Store) ReplicaFor(key []byte) (*Replica, bool) {
	var found *Replica
	key = keys.Address(key)
	reading := s.mu.RLock()
	// The unsafe conversion is safe because the tree does not retain the key.
	s.byStart.Descend(unsafe.String(unsafe.SliceData(key), len(key)), func(_ string, r *Replica) bool {
		found = r
		return false
	})
	reading.RUnlock()
	if found == nil || !found.Descriptor().Contains(key) {
		return nil, false
	}
	return found, true
}

// Replicas returns all replicas in key order. The caller must not modify the slice.
func (s *Store) Replicas() []*Replica {
	reading := s.mu.RLock()
	sorted := s.sorted
	reading.RUnlock()
	if sorted != nil {
		return sorted
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sorted == nil {
		s.sorted = s.byStart.Values()
	}
	return s.sorted
}

// ReplicasFrom returns up to count replicas whose ranges start at or after key, in key order.
func (s *Store) ReplicasFrom(key []byte, count int) (some []*Replica) {
	defer s.mu.RLock().RUnlock()
	s.byStart.Ascend(string(key), func(_ string, r *Replica) bool {
		some = append(some, r)
		return len(some) < count
	})
	return some
}

// ReplicasBefore returns up to count replicas whose ranges start before key, in descending key order.
func (s *Store) ReplicasBefore(key []byte, count int) (some []*Replica) {
	defer s.mu.RLock().RUnlock()
	s.byStart.Descend(string(key), func(start string, r *Replica) bool {
		if start != string(key) {
			some = append(some, r)
		}
		return len(some) < count
	})
	return some
}

// HandleMessages handles messages from other stores. A message never creates a replica; only a snapshot or a split
// does.
func (s *Store) HandleMessages(messages []Message) {
	s.group.expectFrom(messages)
	for i := range messages {
		m := &messages[i]
		// A message for another store is meant for one that had this address before, for example a damaged one.
		if m.To.Store != s.Config.Store || s.Clock.Update(m.Clock) != nil {
			continue
		}
		if m.Support != nil {
			s.support.receive(*m.Support)
		} else if m.Closed != nil {
			s.sideTransport.receive(m.Closed)
		} else if r, ok := s.Replica(m.Range); !ok {
			s.handleMissingReplica(m)
		} else if m.To.Replica == r.replicaID && m.report != nil {
			r.report(m.From.Replica, *m.report)
		} else if m.To.Replica == r.replicaID && m.Missing {
			r.supplyMissing(m.From, m.Raft)
		} else if m.To.Replica == r.replicaID {
			r.receive(*m)
		}
	}
}

// ActiveReplicas returns the number of replicas that are not quiesced.
func (s *Store) ActiveReplicas() int { return int(s.active.Load()) }

// tick runs the store's tick loop, which ticks the active replicas. It pauses while all replicas are quiesced.
func (s *Store) tick() {
	begun := time.Now()
	timer := time.NewTimer(TickInterval)
	defer timer.Stop()
	var active []*Replica
	for {
		select {
		case <-s.stop:
			return
		case <-timer.C:
		}
		active = append(active, s.takeWoken()...)
		if s.stalled.Load() {
			for _, r := range active {
				r.tickStalled()
			}
		} else {
			s.entries.tick()
			active = s.tickActive(active)
		}
		if len(active) == 0 && s.wakeQueuesEmpty() && s.entries.empty() {
			select {
			case <-s.stop:
				return
			case <-s.ticksResumed:
			}
		}
		timer.Reset(TickInterval - time.Since(begun)%TickInterval)
	}
}

// fail stops the store after a broken invariant or a failed write.
func (s *Store) fail(err error) {
	s.mu.Lock()
	already := s.stopped
	s.stopped = true
	if !already {
		// Fail the proposals now, because the node may take long to shut down. Use a goroutine, because the caller may
		// hold a replica's locks.
		s.background.Go(func() {
			for _, r := range s.Replicas() {
				r.failProposals("the store has failed")
			}
		})
	}
	s.mu.Unlock()
	if !already {
		s.failed.Store(true)
		s.Logger.Error("the store has failed and is stopping", "store", s.Config.Store, "error", err)
		s.Config.Failed(err)
	}
}

// failOnPanic is deferred wherever a client's goroutine does the store's work. If a caller recovers from the panic, the
// store must not continue with a broken invariant and its locks held.
func (s *Store) failOnPanic() {
	if p := recover(); p != nil {
		s.fail(fmt.Errorf("panic: %v\n%s", p, debug.Stack()))
		panic(p)
	}
}

func (s *Store) isStopped() bool {
	defer s.mu.RLock().RUnlock()
	return s.stopped
}

// Close stops Raft processing. Undecided proposals fail with an ambiguous result.
func (s *Store) Close() {
	s.mu.Lock()
	s.stopped = true
	s.mu.Unlock()
	close(s.stop)
	s.cancel()
	s.sched.close()
	s.log.close()
	s.done.Wait()
	s.group.end()
	for _, r := range s.Replicas() {
		r.failProposals("the node stopped")
	}
	s.background.Wait()
	s.support.close()
}

// spawn runs fn in a goroutine that Close waits for. It returns false, and does
// nothing, once the store is stopped.
func (s *Store) spawn(fn func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return false
	}
	s.background.Go(fn)
	return true
}

// waitContext waits until done is closed or ctx ends.
func waitContext(ctx context.Context, done <-chan struct{}) error {
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
