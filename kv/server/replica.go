package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// replica is the in-memory state that a leaseholder needs to serve a range. It is evicted when the range has been idle
// for a while. active_replicas.go explains how each field is rebuilt, which any new field must also allow.
type replica struct {
	server *Server
	raft   *raftstore.Replica
	// users counts acquire minus release. It is incremented only under Server.mu, so it cannot be underestimated by the
	// holder of the write lock.
	users multicore.Counter
	// transferring is set during a lease transfer.
	transferring atomic.Bool
	// ready is the sequence of the lease for which prepare has loaded the state.
	ready       atomic.Int64
	abortedSize atomic.Int64 // the size of aborted
	gcThreshold atomic.Pointer[hlc.Timestamp]
	// inherited is the time from which this store has served the keys that a merge added, or nil. See decidesSince.
	inherited atomic.Pointer[hlc.Timestamp]
	// since is the time after which this store knows the outcome of every transaction without a record. It is valid for
	// the lease decidedUnder and the keys up to decidedUpTo.
	since atomic.Pointer[hlc.Timestamp]
	reads timestampCache
	locks concurrency.Manager
	// storedLocks is nil only if the range has no persisted locks. It is replaced whenever some are added.
	storedLocks atomic.Pointer[storedLocks]
	load        loadMeter

	// intents is the set of keys that have intents.
	intents intentKeys
	// dead caches the spans whose keys are all deleted. Like intents, it begins anew with each lease, and it is nil
	// while a command with an ambiguous outcome may still apply.
	dead       atomic.Pointer[mvcc.DeadSpans]
	lastWrites lastWrites
	changes    changeLog // serves rangefeeds, which recover from its loss
	// pendingSplit is nil unless a split holds splitting.
	pendingSplit atomic.Pointer[pendingSplit]
	splitting    chan struct{}

	mu      sync.Mutex
	aborted map[kvpb.TxnID]struct{} // guarded by mu; a cache of the abort span
	// protectedAt is when the last verified protected timestamp was written. It is guarded by mu. See mvcc_gc.go.
	protectedAt hlc.Timestamp

	// The following fields belong to the queues, each of which processes a range on one goroutine at a time.
	noticed atomic.Bool // the range has been queued because it is large
	// dividing is set while the range is split into pieces.
	dividing atomic.Bool
	gc       gcState
	// survivors may be nil. See handover.go.
	survivors    atomic.Pointer[survivors]
	decisions    decisions
	decidedUnder int64  // guarded by mu
	decidedUpTo  []byte // guarded by mu
	loadSplit    loadSplit
	// splitKey is the key that load-based splitting has chosen.
	splitKey atomic.Pointer[[]byte]
	// splitAfter is the wall time before which no split is attempted.
	splitAfter atomic.Int64
}

// noTime is a shared zero timestamp, which must not be modified.
var noTime hlc.Timestamp

func newReplica(s *Server, raft *raftstore.Replica, known *evictedBounds) *replica {
	r := &replica{server: s, raft: raft, protectedAt: known.protected, splitting: make(chan struct{}, 1)}
	r.reads.points, r.reads.holders = s.points, s.holders
	r.locks.Init(concurrency.Config{
		Pusher: pusher{s}, Clock: s.Clock, Logger: s.Logger, Finished: s.finished, Bytes: &s.lockBytes,
		Committed: r.reads.addHolder,
	})
	r.gcThreshold.Store(&noTime)
	r.reads.raise(known.read)
	r.decisions.since = known.decided
	r.since.Store(&noTime)
	if !known.inherited.IsEmpty() {
		inherited := known.inherited
		r.inherited.Store(&inherited)
	}
	return r
}

// These constants bound the retries while the leadership or the lease is moving.
const (
	leaseBackoff    = 5 * time.Millisecond
	maxLeaseBackoff = 100 * time.Millisecond
	leaseTimeout    = 2 * time.Second
)

// serve ensures that the replica holds a lease that is usable at the later of the clock and ts, and has loaded its
// state for that lease. Otherwise it returns *kvpb.NotLeaseholderError or *kvpb.UnavailableError.
func (r *replica) serve(ctx context.Context, ts hlc.Timestamp) (raftstore.LeaseStatus, error) {
	backoff := leaseBackoff
	var deadline time.Time
	for {
		if r.server.ctx.Err() != nil {
			return raftstore.LeaseStatus{}, errStopping
		}
		now := r.server.Clock.Bound()
		l := r.raft.Lease(now.Max(ts))
		if l.Mine && l.State == raftstore.LeaseUsable {
			if r.ready.Load() != l.Sequence {
				if err := r.prepare(&l.Lease, r.raft.Descriptor()); err != nil {
					return l, err
				}
			}
			return l, nil
		}
		if err := r.redirect(&l, now); err != nil {
			return l, err
		}
		err := r.raft.AcquireLease(ctx)
		if err == nil {
			continue
		}
		if ctx.Err() != nil {
			return l, &kvpb.UnavailableError{Cause: "the range's lease was not obtained in time"}
		}
		if deadline.IsZero() {
			deadline = time.Now().Add(leaseTimeout)
		} else if time.Now().After(deadline) {
			return l, &kvpb.UnavailableError{Cause: err.Error()}
		}
		if err := hlc.Sleep(ctx, backoff); err != nil {
			return l, &kvpb.UnavailableError{Cause: "the range's lease was not obtained in time"}
		}
		backoff = min(2*backoff, maxLeaseBackoff)
	}
}

// redirect returns the error that sends a request to another replica, or nil if this replica may try to acquire the
// lease.
func (r *replica) redirect(l *raftstore.LeaseStatus, now hlc.Timestamp) error {
	d := r.raft.Descriptor()
	self := r.raft.Self()
	holds := l.Sequence > 0 && l.Holder.Store == self.Store && l.Holder.Replica == self.Replica
	if _, member := d.ReplicaOn(self.Store); !member || r.raft.IsRemoved() {
		return &kvpb.RangeNotFoundError{Range: d.Range, Store: r.server.Store}
	}
	if r.transferring.Load() || (len(d.Replicas) > 1 && r.server.Condition() == kvpb.DiskStalled) {
		return &kvpb.NotLeaseholderError{Descriptor: *d}
	}
	if !holds && l.State != raftstore.LeaseExpired && r.raft.Lease(now).State != raftstore.LeaseExpired {
		return &kvpb.NotLeaseholderError{Descriptor: *d, Leaseholder: l.Holder}
	}
	leader, leads := r.raft.Leader()
	if !leads && len(d.Replicas) > 1 {
		r.raft.Wake()
		return &kvpb.NotLeaseholderError{Descriptor: *d, Leaseholder: leader}
	}
	return nil
}

// prepare loads the in-memory state for a new lease, or for the new descriptor d after a merge.
func (r *replica) prepare(l *raftstore.Lease, d *kvpb.RangeDescriptor) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ready.Load() >= l.Sequence {
		return nil // Keep the state of a later lease. A request under the earlier one will be refused.
	}
	start := d.Start
	state := r.server.Engines.State
	aborted, err := loadAbortSpan(state, start)
	if err != nil {
		return err
	}
	threshold, err := loadGCThreshold(state, start)
	if err != nil {
		return err
	}
	if err := r.intents.load(l.Sequence, state, d); err != nil {
		return err
	}
	r.dead.Store(new(mvcc.DeadSpans))
	if err := r.findPersistedLocks(d); err != nil {
		return err
	}
	r.aborted = aborted
	r.abortedSize.Store(int64(len(aborted)))
	r.raiseGCThreshold(threshold)
	if err := r.server.Clock.Update(l.Start); err != nil {
		return err
	}
	if !faultinject.Broken(faultinject.NewLeaseAboveReads) {
		r.reads.raise(l.Start)
	}
	if err := r.prepareDecisions(l, d); err != nil {
		return fmt.Errorf("range %d: %w", d.Range, err)
	}
	r.ready.Store(l.Sequence)
	return nil
}

// prepareDecisions determines the time after which the store knows the outcomes of all transactions without a record.
func (r *replica) prepareDecisions(l *raftstore.Lease, d *kvpb.RangeDescriptor) error {
	since := r.decidesSince(l.Start)
	if state := r.raft.TakeHandover(l.Sequence); state != nil {
		var err error
		if since, err = r.takeOver(state); err != nil {
			return err
		}
	} else if r.decidedUnder > 0 && l.Sequence <= r.decidedUnder+1 && bytes.Compare(d.End, r.decidedUpTo) <= 0 {
		// No other store has held the lease in between, and no snapshot has extended the range through a merge.
		since = *r.since.Load()
	} else {
		_, known := r.decisions.all()
		r.decisions.restart(known)
		r.survivors.Store(nil)
	}
	r.decisions.raise(since)
	r.since.Store(&since)
	r.decidedUnder, r.decidedUpTo = l.Sequence, d.End
	return nil
}

// lockCount returns the range's intent count as of the applied index.
func (r *replica) lockCount() int64 { return r.raft.Statistics().LockCount }

func (r *replica) raiseGCThreshold(ts hlc.Timestamp) {
	for {
		old := r.gcThreshold.Load()
		if ts.LessEq(*old) || r.gcThreshold.CompareAndSwap(old, &ts) {
			return
		}
	}
}

// knowsAborted reports whether the transaction is in the range's abort span. Its intents here may have been removed, so
// it must not read any more.
func (r *replica) knowsAborted(id kvpb.TxnID) bool {
	if r.abortedSize.Load() == 0 {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.aborted[id]
	return ok
}

func (r *replica) setAborted(id kvpb.TxnID, aborted bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if aborted {
		if r.aborted == nil {
			r.aborted = map[kvpb.TxnID]struct{}{}
		}
		r.aborted[id] = struct{}{}
	} else {
		delete(r.aborted, id)
	}
	r.abortedSize.Store(int64(len(r.aborted)))
}

// eachAbortSpanEntry calls fn for each entry of the abort span of the range that starts at start. The value is the wall
// time at which the entry was written.
func eachAbortSpanEntry(from engine.Reader, start []byte, fn func(id kvpb.TxnID, value []byte) error) error {
	low, high := keys.AbortSpan(start)
	iter, err := from.NewIter(&pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly,
		LowerBound: engine.AppendKey(nil, low), UpperBound: engine.AppendKey(nil, high)})
	if err != nil {
		return err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		key, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return err
		}
		if len(key) != len(low)+len(kvpb.TxnID{}) {
			return errors.New("malformed abort marker")
		}
		if err := fn(kvpb.TxnID(key[len(low):]), iter.Value()); err != nil {
			return err
		}
	}
	return iter.Error()
}

func loadAbortSpan(from engine.Reader, start []byte) (map[kvpb.TxnID]struct{}, error) {
	var found map[kvpb.TxnID]struct{}
	err := eachAbortSpanEntry(from, start, func(id kvpb.TxnID, _ []byte) error {
		if found == nil {
			found = map[kvpb.TxnID]struct{}{}
		}
		found[id] = struct{}{}
		return nil
	})
	return found, err
}

// loadGCThreshold reads a range's GC threshold, which is stored as a 12-byte timestamp.
func loadGCThreshold(from engine.Reader, start []byte) (ts hlc.Timestamp, err error) {
	value, closer, err := from.Get(engine.AppendKey(nil, keys.GCThreshold(start)))
	if errors.Is(err, pebble.ErrNotFound) {
		return ts, nil
	}
	if err != nil {
		return ts, err
	}
	defer closer.Close()
	return decodeTimestamp(value)
}

// decodeTimestamp reads 8 bytes of wall time and 4 of logical time.
func decodeTimestamp(b []byte) (hlc.Timestamp, error) {
	if len(b) != 12 {
		return hlc.Timestamp{}, errors.New("malformed timestamp")
	}
	return hlc.Timestamp{
		WallTime: int64(binary.BigEndian.Uint64(b)), Logical: int32(binary.BigEndian.Uint32(b[8:])),
	}, nil
}
