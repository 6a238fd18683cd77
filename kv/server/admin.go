package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// admin executes a request that operates on a whole range.
func (s *Server) admin(ctx context.Context, r *replica, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if err := inspectBatch(b).err; err != nil {
		return nil, err
	}
	q := &b.Requests[0]
	response := &kvpb.BatchResponse{Responses: make([]kvpb.Response, 1)}
	if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
		return nil, err
	}
	d := r.raft.Descriptor()
	if err := s.checkBounds(d, b); err != nil {
		return nil, err
	}
	var err error
	a := &response.Responses[0]
	switch q.Kind {
	case kvpb.LeaseInfo, kvpb.RangeStats:
		a.Stats = r.statistics()
	case kvpb.Checksum:
		a.Value, err = s.checksum(d)
	case kvpb.Sample:
		err = s.sample(ctx, r, q, a)
	case kvpb.Purge:
		err = s.purge(ctx, r, b, a)
	case kvpb.AdminUnsplit:
		err = s.adminUnsplit(ctx, r, keys.Address(q.Key))
	case kvpb.AdminSplit, kvpb.AdminChangeReplicas, kvpb.AdminTransferLease, kvpb.AdminMerge, kvpb.AdminSettleMerge:
		if q.Admin == nil {
			return nil, malformed("an admin request without arguments")
		}
		switch q.Kind {
		case kvpb.AdminSplit:
			err = s.adminSplit(ctx, r, keys.Address(q.Admin.SplitKey))
		case kvpb.AdminChangeReplicas:
			err = s.changeReplicas(ctx, r, q.Admin.Targets)
		case kvpb.AdminMerge:
			err = s.adminMerge(ctx, r, keys.Address(q.Admin.SplitKey))
		case kvpb.AdminSettleMerge:
			a.Found, err = s.adminSettleMerge(ctx, r, q.Key, q.Admin)
		default:
			err = s.transferLease(ctx, r, q.Admin.Store)
		}
	}
	if err != nil {
		return nil, err
	}
	response.Now = s.Clock.Now()
	response.Ranges = []kvpb.RangeInfo{
		{Descriptor: *r.raft.Descriptor(), Leaseholder: r.raft.Lease(response.Now).Holder},
	}
	if q.Kind == kvpb.AdminSplit {
		// Return the new range too, which saves the caller a lookup.
		if right, ok := s.store.ReplicaFor(q.Admin.SplitKey); ok && right != r.raft {
			response.Ranges = append(response.Ranges, kvpb.RangeInfo{
				Descriptor: *right.Descriptor(), Leaseholder: right.Lease(response.Now).Holder,
			})
		}
	}
	return response, nil
}

func (r *replica) statistics() *kvpb.RangeStatistics {
	stats := r.raft.Statistics()
	rates := r.load.update(r.server.Clock.Now().Time())
	stats.Reads, stats.Writes, stats.MostlyScans = rates.reads, rates.writes, rates.mostlyScans()
	return &stats
}

// commit evaluates and replicates an internal change of the range under latches. evaluate writes to batch and sets any
// trigger in the command. If it does neither, nothing is proposed. A rejected command is evaluated again, because a
// range that has just been split off briefly has no leader.
func (r *replica) commit(
	ctx context.Context, latches []concurrency.Latch, evaluate func(batch *pebble.Batch, c *raftstore.Command) error,
) error {
	deadline := time.Now().Add(leaseTimeout)
	for backoff := leaseBackoff; ; backoff = min(2*backoff, maxLeaseBackoff) {
		err := r.tryCommit(ctx, latches, evaluate)
		if _, rejected := errors.AsType[*raftstore.RejectedError](err); !rejected || time.Now().After(deadline) ||
			hlc.Sleep(ctx, backoff) != nil {
			return err
		}
	}
}

func (r *replica) tryCommit(
	ctx context.Context, latches []concurrency.Latch, evaluate func(batch *pebble.Batch, c *raftstore.Command) error,
) error {
	lease, err := r.serve(ctx, hlc.Timestamp{})
	if err != nil {
		return err
	}
	guard, err := r.locks.Sequence(ctx, nil, concurrency.Request{Latches: latches, NoLockTable: true})
	if err != nil {
		return err
	}
	x := &execution{server: r.server, replica: r, guard: guard, batch: &kvpb.BatchRequest{}}
	defer func() {
		if x.guard != nil {
			x.finish()
		}
	}()
	batch := r.server.Engines.State.NewBatch()
	defer batch.Close()
	// Keep the closed timestamp below any clock reading that evaluate takes.
	_, write := r.raft.BeginWrite(r.server.Clock.Now())
	defer r.raft.EndWrite(write)
	now := r.raft.Lease(r.server.Clock.Now())
	if !now.Mine || now.State != raftstore.LeaseUsable || now.Sequence != lease.Sequence {
		return &raftstore.RejectedError{Cause: "the lease has changed"}
	}
	c := &raftstore.Command{LeaseSequence: lease.Sequence}
	if err := evaluate(batch, c); err != nil {
		return err
	}
	c.Batch = nonEmpty(batch)
	if c.Batch == nil && c.Split == nil && c.Merge == nil && c.Freeze == nil && c.Thaw == 0 && c.Amend == nil {
		return nil
	}
	proposal, err := r.raft.Propose(ctx, c)
	if err != nil {
		return err
	}
	err = proposal.Wait(ctx)
	if err != nil && ctx.Err() != nil && !proposal.Decided() {
		x.detach(proposal)
	}
	return err
}

// adminSplit splits the range at key. If the range already starts there, it only makes the boundary sticky.
func (s *Server) adminSplit(ctx context.Context, r *replica, key []byte) error {
	d := r.raft.Descriptor()
	switch {
	case bytes.Equal(key, d.Start) && d.Sticky:
		return nil
	case bytes.Equal(key, d.Start):
		return s.stick(ctx, r, key, true)
	case bytes.Compare(key, keys.SystemMin) < 0:
		return malformed("the meta range cannot be split")
	case !d.Contains(key):
		// The router will find the range that contains the key.
		return &kvpb.RangeKeyMismatchError{Requested: kvpb.Span{Key: key}, Ranges: []kvpb.RangeInfo{{Descriptor: *d}}}
	}
	return s.splitAt(ctx, r, key, boundary{sticky: true})
}

// boundary says why a range is split. See the fields Sticky and ForLoad of kvpb.RangeDescriptor.
type boundary struct{ sticky, forLoad bool }

// splitAt splits the range at key.
func (s *Server) splitAt(ctx context.Context, r *replica, key []byte, kind boundary) error {
	id, err := s.allocateRangeID(ctx)
	if err != nil {
		return err
	}
	var update splitMetaUpdate
	var done *raftstore.SplitTrigger
	err = s.commitSplit(ctx, r, key, func(batch *pebble.Batch, c *raftstore.Command, right kvpb.RangeStatistics) error {
		s.releaseMetaUpdate(&update) // Undo an earlier attempt that was rejected.
		d := r.raft.Descriptor()
		if c.Split, err = r.raft.NewSplit(key, id, right, s.rightLeaseholder(r, id)); err != nil {
			return unavailable(err)
		}
		c.Split.Right.Sticky, c.Split.Right.ForLoad = kind.sticky, kind.forLoad
		done = c.Split
		s.reserveMetaUpdate(&update, d, c.Split)
		return s.copyRangeState(batch, d.Start, key)
	})
	if err == nil {
		s.noteRightLease(done)
		s.Logger.Info("split a range", "range", r.raft.Range(), "new", id, "at", fmt.Sprintf("%x", key))
	}
	if err != nil || s.publishSplit(ctx, &update) != nil {
		s.releaseMetaUpdate(&update)
	}
	return err
}

// splitMetaUpdate is the meta range update for a split. The splitting goroutine writes both descriptors in one batch,
// which is cheaper than having the publish queue write each of them. The queue takes over if that fails.
type splitMetaUpdate struct {
	whole *kvpb.RangeDescriptor // nil if the queue is responsible
	parts *raftstore.SplitTrigger
}

// reserveMetaUpdate keeps the publish queue from publishing the descriptors of a split.
func (s *Server) reserveMetaUpdate(n *splitMetaUpdate, whole *kvpb.RangeDescriptor, parts *raftstore.SplitTrigger) {
	if s.queues.isPublished(whole) {
		n.whole, n.parts = whole, parts
		s.queues.setPublished(&parts.Left, &parts.Right)
	}
}

// releaseMetaUpdate leaves the publication of a split to the queue.
func (s *Server) releaseMetaUpdate(n *splitMetaUpdate) {
	if n.whole != nil {
		s.queues.unpublish(n.parts.Left.Range, n.parts.Right.Range)
		n.whole = nil
	}
}

// publishTimeout is how long a split waits for its meta range update.
const publishTimeout = time.Second

func (s *Server) publishSplit(ctx context.Context, n *splitMetaUpdate) error {
	if n.whole == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	_, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node}, Requests: []kvpb.Request{
		{Kind: kvpb.ConditionalPut, Key: keys.Meta(n.parts.Left.End), Value: n.parts.Left.Append(nil)},
		{
			Kind: kvpb.ConditionalPut, Key: keys.Meta(n.whole.End), Value: n.parts.Right.Append(nil),
			Expected: n.whole.Append(nil),
		},
	}})
	return err
}

// copyRangeState copies the abort span and the GC threshold, which are stored under the range's start key, to the
// right-hand range.
func (s *Server) copyRangeState(batch *pebble.Batch, start, right []byte) error {
	state := s.Engines.State
	err := eachAbortSpanEntry(state, start, func(id kvpb.TxnID, value []byte) error {
		return batch.Set(engine.AppendKey(nil, keys.AbortSpanKey(right, id)), value, nil)
	})
	if err != nil {
		return err
	}
	threshold, err := loadGCThreshold(state, start)
	if err != nil || threshold.IsEmpty() {
		return err
	}
	return batch.Set(engine.AppendKey(nil, keys.GCThreshold(right)), appendTimestamp(nil, threshold), nil)
}

// rangeIDs is a block of range IDs that the store has reserved, because the whole cluster shares one counter. IDs that
// are left when the node stops are never used.
type rangeIDs struct {
	asking chan struct{} // held while a new block is being reserved

	mu        sync.Mutex
	next, end kvpb.RangeID // guarded by mu; [next, end)
}

// rangeIDsAtOnce is the size of a reserved block.
const rangeIDsAtOnce = 64

func (r *rangeIDs) take() (id kvpb.RangeID, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == r.end {
		return 0, false
	}
	r.next++
	return r.next - 1, true
}

// allocateRangeID returns an unused range ID. The first range predates the counter and has the ID 1.
func (s *Server) allocateRangeID(ctx context.Context) (kvpb.RangeID, error) {
	if id, ok := s.rangeIDs.take(); ok {
		return id, nil
	}
	select {
	case s.rangeIDs.asking <- struct{}{}:
		defer func() { <-s.rangeIDs.asking }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	if id, ok := s.rangeIDs.take(); ok {
		return id, nil
	}
	id, err := s.reserveRangeIDs(ctx, 0)
	if err == nil && id <= s.LastKnownRange {
		id, err = s.reserveRangeIDs(ctx, int64(s.LastKnownRange-id))
	}
	if err != nil {
		return 0, fmt.Errorf("allocating a range id: %w", err)
	}
	s.rangeIDs.mu.Lock()
	defer s.rangeIDs.mu.Unlock()
	s.rangeIDs.next, s.rangeIDs.end = id+1, id+rangeIDsAtOnce
	return id, nil
}

// reserveRangeIDs skips some IDs in the cluster's counter, takes the next rangeIDsAtOnce and returns the first of them.
func (s *Server) reserveRangeIDs(ctx context.Context, skip int64) (kvpb.RangeID, error) {
	response, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node},
		Requests: []kvpb.Request{kvpb.IncrementRequest(keys.RangeIDAllocator, skip+rangeIDsAtOnce)}})
	if err != nil {
		return 0, err
	}
	return kvpb.RangeID(response.Responses[0].Int+2) - rangeIDsAtOnce, nil
}

// changeReplicas changes the range's voters to targets.
func (s *Server) changeReplicas(ctx context.Context, r *replica, targets []kvpb.ReplicaTarget) error {
	if len(targets) == 0 {
		return malformed("a range needs at least one replica")
	}
	wanted := map[kvpb.StoreID]bool{}
	for _, t := range targets {
		wanted[t.Store] = true
	}
	var remove []kvpb.StoreID
	for _, m := range r.raft.Descriptor().Replicas {
		if !wanted[m.Store] {
			remove = append(remove, m.Store)
		}
	}
	if err := r.raft.ChangeReplicas(ctx, targets, remove); err != nil {
		return unavailable(err)
	}
	return nil
}

// unavailable converts a raftstore error to one that the router retries, unless it is ambiguous.
func unavailable(err error) error {
	if _, ok := errors.AsType[*kvpb.AmbiguousResultError](err); ok {
		return err
	}
	return &kvpb.UnavailableError{Cause: err.Error()}
}

// transferLease transfers the lease to another store. Requests are redirected in the meantime.
func (s *Server) transferLease(ctx context.Context, r *replica, to kvpb.StoreID) error {
	if to == s.Store {
		return nil
	}
	if r.transferring.Swap(true) {
		return &kvpb.UnavailableError{Cause: "the lease is already being transferred"}
	}
	defer r.transferring.Store(false)
	if err := r.raft.TransferLease(ctx, to); err != nil {
		return unavailable(err)
	}
	return nil
}

// checksum hashes a range's replicated state.
func (s *Server) checksum(d *kvpb.RangeDescriptor) ([]byte, error) {
	snapshot := s.Engines.State.NewSnapshot()
	defer snapshot.Close()
	return s.store.HashContent(snapshot, d)
}
