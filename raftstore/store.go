// Package raftstore keeps a store's replicas: their Raft groups, logs, leases
// and state, and the mechanics of splits, membership changes and snapshots. It
// owns all state of a replica and no logic of requests: commands come in as
// effects that were evaluated above (kv/server).
//
//	Propose ─→ Replica (RawNode) ─┬→ log writer ─ one fsync for all ranges ─→ Log
//	                              ├→ Transport ─→ other stores
//	                              └→ apply ─→ State ─→ Proposal.Wait returns
//
// A few workers drive all replicas; a replica is driven by one of them at a
// time. Raft's writes go through the log writer asynchronously
// (AsyncStorageWrites); committed commands are applied by the worker, into a
// database without a write-ahead log, so that a command costs one fsync. A leader that has no
// other replica to agree with writes its log without a RawNode (sole.go), into
// a journal that all such replicas share (journal.go).
//
// # Crashes
//
// State comes back as of its last flush, Log with all that was synced. Each
// replica then applies again what its log has beyond State's applied index,
// which is written in the same batch as the commands' effects (but see recordApplied). So a log may be
// truncated only below the applied index that is flushed. Creating,
// receiving and removing replicas make State durable before they
// return: by a flush, which many share (flusher), or, for a large snapshot, by
// ingesting its files, which replaces the old content and the replica's records in
// one step (incoming.go). Only then is the log replaced or deleted; one that does
// not agree with State at the next start begins anew there. A split flushes nothing: one that is
// lost with the memtable is applied again when the store opens, and finds the
// right range's log as it was (birth.go).
//
// # Locks
//
// Order: Replica.mu before Store.mu. Neither is held across I/O on State, the
// transport or the observer; Replica.mu is held while raft reads its log.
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

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/txn/hlc"
)

// Kinds of a replica's own keys in State, see keys.Replica.
const (
	kindApplied    = 'a' // appliedState
	kindDescriptor = 'd' // range descriptor
	kindReplica    = 'r' // this store's replica id
)

// TickInterval is Raft's tick; an election takes ElectionTicks of them.
const (
	TickInterval   = 100 * time.Millisecond
	electionTicks  = 10
	heartbeatTicks = 3
	workers        = 4
)

// Observer hears what happens to replicas. Its methods are called by the
// worker that drives the replica: they must not block and must not wait for a
// proposal.
type Observer interface {
	// LeaseChanged: a lease with another sequence took effect.
	LeaseChanged(r *Replica, old, now Lease)
	// DescriptorChanged: bounds or replicas changed.
	DescriptorChanged(r *Replica)
	// Split: right was split off left, which has its new bounds already. The right
	// serves once this returns; DescriptorChanged of both follows.
	Split(left, right *Replica)
	// Merged: left is about to take right's keys over; nobody serves from them
	// before it returns.
	Merged(left, right *Replica, m *MergeTrigger)
	// Removed: the replica is gone from this store.
	Removed(r *Replica)
}

// Config is what a store is opened with.
type Config struct {
	Node      kvpb.NodeID
	Store     kvpb.StoreID
	Engines   *engine.Engines
	Clock     *hlc.Clock
	Transport Transport
	Observer  Observer
	Logger    *slog.Logger
	// Version is what all nodes understand; nil: all that this binary does.
	Version *version.Cluster
	// SnapshotBytesPerSecond bounds what snapshots send, of all ranges together; it is asked
	// again and again. nil: DefaultSnapshotBytesPerSecond.
	SnapshotBytesPerSecond func() int64
	// ClosedLag is how far behind the clock timestamps are closed; nil:
	// closing.DefaultLag. It is called for each proposal.
	ClosedLag func() time.Duration
	// Measure counts a range's statistics in its content, for checks of
	// consistency; nil: they are not compared.
	Measure func(from engine.Reader, d *kvpb.RangeDescriptor) (kvpb.RangeStatistics, error)
	// PassOn is asked before a replica gives its lease away, with what only the
	// leaseholder knows and the next one shall have (TakePassedOn): best effort, since
	// a holder that dies passes on nothing. From its return until done is called the
	// replica must evaluate nothing. nil: nothing is passed on.
	PassOn func(context.Context, *Replica) (state []byte, done func(), err error)
	// Failed is told of a broken invariant or a disk that can't be written:
	// the store has stopped, the node must.
	Failed func(error)
}

// Store is the replicas on one pair of databases.
type Store struct {
	Config
	log   *logWriter
	sched *scheduler
	stop  chan struct{}
	done  sync.WaitGroup
	// background are snapshots being sent and requests for leases; see spawn.
	background sync.WaitGroup
	ctx        context.Context // ends at Close
	cancel     context.CancelFunc
	nextID     atomic.Uint64 // of commands
	opened     hlc.Timestamp // when this life began
	missing    missingReplicas
	// Snapshots: how many at a time, and how fast.
	outgoing, incoming, incomingLarge slots
	sending, takingIn                 pacer
	arriving                          atomic.Int64 // see Arriving
	// checks and hashing bound the checks of consistency.
	checks   slots
	hashing  pacer
	flusher  flusher
	stalled  atomic.Bool // see disk.go
	entries  entryCaches
	inFlight atomic.Int64  // bytes of proposals that are not decided
	births   atomic.Uint64 // counts what noteBirth has written in this life
	// creating is held by who makes a replica, from the look whether there is room
	// for it until it is there, and by who removes one. Taken before mu's.
	creating engine.Mutex

	mu       sync.RWMutex
	replicas map[kvpb.RangeID]*Replica // guarded by mu
	// receiving are the ranges of which a snapshot is coming in.
	receiving map[kvpb.RangeID]bool // guarded by mu
	// byStart are the replicas by their ranges' start keys, sorted the same in a
	// slice that is replaced whole; nil while it must be made anew.
	byStart btree.Map[string, *Replica] // guarded by mu
	sorted  []*Replica                  // guarded by mu
	stopped bool                        // guarded by mu

	tally    tally
	support  *supporter
	atRest   *atRest
	failed   atomic.Bool  // the store has stopped by itself
	awake    atomic.Int64 // replicas that are ticked, as of the last tick
	sleeping sync.Mutex   // taken after replicas' mu
	sleepers sleepers     // guarded by sleeping
	// roused holds a token after sleepers have got another one.
	roused chan struct{}
}

// Open loads the replicas of a store and starts to drive them. The transport
// may deliver messages to the store from now on.
func Open(c Config) (*Store, error) {
	s, err := loadStore(c)
	if err != nil {
		return nil, err
	}
	s.Observer = c.Observer
	if err := s.support.turn(); err != nil {
		return nil, err
	}
	c.Engines.OnCorruption(s.fail)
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

// loadStore loads the replicas of a store without driving them.
func loadStore(c Config) (*Store, error) {
	s := &Store{
		Config: c, stop: make(chan struct{}), roused: make(chan struct{}, 1), replicas: map[kvpb.RangeID]*Replica{},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if c.SnapshotBytesPerSecond == nil {
		c.SnapshotBytesPerSecond = func() int64 { return DefaultSnapshotBytesPerSecond }
	}
	s.sending.bytesPerSecond = c.SnapshotBytesPerSecond
	// A little more, so that only several senders together are held back.
	s.takingIn.bytesPerSecond = func() int64 { return c.SnapshotBytesPerSecond() * 5 / 4 }
	s.outgoing, s.incoming = make(slots, outgoingSnapshots), make(slots, incomingSnapshots)
	s.incomingLarge = make(slots, 1)
	s.tally.groups = map[groupKey]ReplicaGroup{}
	s.receiving = map[kvpb.RangeID]bool{}
	s.Transport = silentWhileStalled{Transport: c.Transport, store: s}
	s.checks, s.hashing.bytesPerSecond = make(slots, checksAtOnce), func() int64 { return checkBytesPerSecond }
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
	s.Observer = unheard{}
	s.atRest = newAtRest(s)
	if err := s.unpackJournal(); err != nil {
		return nil, fmt.Errorf("the journal: %w", err)
	}
	if err := s.load(); errors.Is(err, errLostState) {
		return nil, c.Engines.MarkDamaged(err)
	} else if err != nil {
		return nil, err
	}
	return s, nil
}

// load finds the replicas that State knows.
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
		// A grave sorts before what is kept of a replica.
		switch id, kind, ok := keys.DecodeReplica(key); {
		case ok && kind == kindReplica:
			ids = append(ids, kvpb.RangeID(id))
			if n := len(dead); n > 0 && dead[n-1] == kvpb.RangeID(id) {
				dead = dead[:n-1]
			}
		case ok && kind == kindGrave:
			dead = append(dead, kvpb.RangeID(id))
		}
	}
	if err := iter.Error(); err != nil {
		return err
	}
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
	if err := s.settleBirths(); err != nil {
		return err
	}
	if err := s.dropSubsumedReplicas(); err != nil {
		return err
	}
	all := slices.Collect(maps.Values(s.replicas))
	err = inParallel(len(all), func(i int) (err error) {
		if err = all[i].makeNode(); err != nil {
			err = fmt.Errorf("range %d: %w", all[i].id, err)
		}
		return err
	})
	for _, r := range all {
		s.indexLocked(r) // nobody else has the store yet
	}
	return err
}

// inParallel calls f for 0 to n-1 on all processors. After an error no more is begun than
// is under way.
func inParallel(n int, f func(i int) error) error {
	var next atomic.Int64
	var failed atomic.Bool
	errs := make([]error, runtime.GOMAXPROCS(0))
	var working sync.WaitGroup
	for w := range errs {
		working.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && !failed.Load(); i = int(next.Add(1)) - 1 {
				if errs[w] = f(i); errs[w] != nil {
					failed.Store(true)
				}
			}
		})
	}
	working.Wait()
	return errors.Join(errs...)
}

// indexLocked notes where a replica's range starts.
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

// Bootstrap makes the first range of a new cluster, with its only replica
// here, holding the whole key space.
func (s *Store) Bootstrap() error {
	me := kvpb.ReplicaDescriptor{Node: s.Node, Store: s.Config.Store, Replica: 1}
	d := &kvpb.RangeDescriptor{
		Range: 1, Start: keys.Min, End: keys.Max, Replicas: []kvpb.ReplicaDescriptor{me}, NextReplicaID: 2,
		Generation: 1,
	}
	batch := s.Engines.State.NewBatch()
	if err := writeReplica(batch, d, me.Replica, &appliedState{index: initialIndex, term: initialTerm}); err != nil {
		return err
	}
	if err := batch.Commit(pebble.NoSync); err != nil {
		return err
	}
	if err := s.Engines.State.Flush(); err != nil {
		return err
	}
	r, err := loadReplica(s, d.Range)
	if err != nil {
		return err
	}
	s.add(r)
	r.start()
	return nil
}

// writeReplica writes the state of a replica that is new to the store.
func writeReplica(w *pebble.Batch, d *kvpb.RangeDescriptor, id kvpb.ReplicaID, applied *appliedState) error {
	if err := setReplica(w, d.Range, kindReplica, binary.BigEndian.AppendUint32(nil, uint32(id))); err != nil {
		return err
	}
	if err := setReplica(w, d.Range, kindDescriptor, d.Append(nil)); err != nil {
		return err
	}
	return setReplica(w, d.Range, kindApplied, applied.append(nil))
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

// reindex notes where a replica's range starts now.
func (s *Store) reindex(r *Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.indexLocked(r)
}

// forgetLocked takes a replica out of the store.
func (s *Store) forgetLocked(r *Replica) {
	delete(s.replicas, r.id)
	r.forgotten.Store(true)
	s.unindexLocked(r)
	r.noteChanged()
}

// Replica returns the store's replica of a range.
func (s *Store) Replica(id kvpb.RangeID) (*Replica, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	r, ok := s.replicas[id]
	return r, ok
}

// ReplicaFor returns the store's replica of the range that holds key.
func (s *Store) ReplicaFor(key []byte) (*Replica, bool) {
	var found *Replica
	s.mu.RLock()
	// The tree does not keep the key.
	s.byStart.Descend(unsafe.String(unsafe.SliceData(key), len(key)), func(_ string, r *Replica) bool {
		found = r
		return false
	})
	s.mu.RUnlock()
	if found == nil || !found.Descriptor().Contains(key) {
		return nil, false
	}
	return found, true
}

// Replicas returns all replicas in the order of their keys. The slice must
// not be changed.
func (s *Store) Replicas() []*Replica {
	s.mu.RLock()
	sorted := s.sorted
	s.mu.RUnlock()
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

// ReplicasFrom returns the first replicas whose ranges start at or behind a key, in the
// order of their keys: count, or all that there are.
func (s *Store) ReplicasFrom(key []byte, count int) (some []*Replica) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.byStart.Ascend(string(key), func(_ string, r *Replica) bool {
		some = append(some, r)
		return len(some) < count
	})
	return some
}

// HandleMessages takes in messages of other stores. A replica that is not here
// comes to be by a snapshot only.
func (s *Store) HandleMessages(messages []Message) {
	for i := range messages {
		m := &messages[i]
		// A message for another store is meant for one that had this address before, for example a damaged one.
		if m.To.Store != s.Config.Store || !s.hearClock(m.Clock) {
			continue
		}
		if m.Support != nil {
			s.support.hear(*m.Support)
		} else if m.Closing != nil {
			s.atRest.hear(m.Closing)
		} else if r, ok := s.Replica(m.Range); !ok {
			s.heardForMissing(m)
		} else if m.To.Replica == r.replicaID && m.report != nil {
			r.report(m.From.Replica, *m.report)
		} else if m.To.Replica == r.replicaID {
			r.receive(*m)
		}
	}
}

// Awake returns how many replicas don't sleep.
func (s *Store) Awake() int { return int(s.awake.Load()) }

// tick drives Raft's clock, of the replicas that are awake. While all sleep it stands
// still.
func (s *Store) tick() {
	begun := time.Now()
	timer := time.NewTimer(TickInterval)
	defer timer.Stop()
	var awake []*Replica
	for {
		select {
		case <-s.stop:
			return
		case <-timer.C:
		}
		if !s.stalled.Load() { // otherwise its groups are led by others until the disk is back
			s.entries.tick()
			awake = s.tickAwake(awake)
		}
		if len(awake) == 0 && s.allSleep() && s.entries.empty() {
			select {
			case <-s.stop:
				return
			case <-s.roused:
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
		// Nobody waits for what a failed store will not learn, however long the node
		// takes to end. The caller may hold a replica's locks.
		s.background.Go(func() {
			for _, r := range s.Replicas() {
				r.failProposals("the store has failed")
			}
		})
	}
	s.mu.Unlock()
	if !already {
		s.failed.Store(true)
		s.Logger.Error("the store stops", "store", s.Config.Store, "error", err)
		s.Config.Failed(err)
	}
}

// failOnPanic is deferred where clients' goroutines do the store's work. Whoever recovers
// above must not have the store go on after a broken invariant, with its locks held.
func (s *Store) failOnPanic() {
	if p := recover(); p != nil {
		s.fail(fmt.Errorf("panic: %v\n%s", p, debug.Stack()))
		panic(p)
	}
}

func (s *Store) isStopped() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.stopped
}

// Close stops driving the replicas. Proposals that are still open fail as
// ambiguous.
func (s *Store) Close() {
	s.mu.Lock()
	s.stopped = true
	s.mu.Unlock()
	close(s.stop)
	s.cancel()
	s.sched.close()
	s.log.close()
	s.done.Wait()
	for _, r := range s.Replicas() {
		r.failProposals("the node stopped")
	}
	s.background.Wait()
	if !s.failed.Load() {
		s.recordAll()
	}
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

// scheduler hands replicas that have work to a fixed number of workers.
type scheduler struct {
	mu     sync.Mutex
	ready  sync.Cond
	queue  []*Replica // guarded by mu; each at most once, see Replica.queued
	closed bool       // guarded by mu
}

func newScheduler() *scheduler {
	s := &scheduler{}
	s.ready.L = &s.mu
	return s
}

func (s *scheduler) enqueue(r *Replica) {
	if r.queued.Swap(true) {
		return
	}
	s.mu.Lock()
	s.queue = append(s.queue, r)
	s.mu.Unlock()
	s.ready.Signal()
}

// waiting returns how many replicas wait for a worker.
func (s *scheduler) waiting() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.queue)
}

func (s *scheduler) close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.ready.Broadcast()
}

func (s *scheduler) work() {
	for {
		s.mu.Lock()
		for len(s.queue) == 0 && !s.closed {
			s.ready.Wait()
		}
		if s.closed {
			s.mu.Unlock()
			return
		}
		r := s.queue[0]
		s.queue = s.queue[1:]
		s.mu.Unlock()
		r.queued.Store(false)
		r.drive()
	}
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
