package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file sends and receives Raft snapshots, which hold all of a range's replicated state. snapshot_format.go defines
// their wire format.
//
//	Pebble snapshot ─→ pacer ─→ Transport ─→ incomingState ─→ state engine
//
// Neither side holds more than a few buffers in memory. A store sends and receives only a few snapshots at a time and
// queues the others. They share the rate of Config.SnapshotBytesPerSecond, so that rebalancing does not starve clients.
// A failed snapshot leaves nothing behind.
//
// A store receives only one large snapshot at a time. The sender's pacing then governs the whole path, and each piece
// is processed before the next one arrives. If the receiver throttled several senders instead, they would fill the
// network buffers with megabytes at a time, and processing those bursts would delay clients.

// These constants limit a store's concurrent snapshots and the time that a snapshot waits in the queue.
const (
	outgoingSnapshots    = 2
	incomingSnapshots    = 4
	snapshotQueueTimeout = time.Minute
)

// DefaultSnapshotBytesPerSecond is the default rate at which a store sends snapshots.
const DefaultSnapshotBytesPerSecond = 52 << 20

// span is the keys [from, to) of the state engine.
type span struct{ from, to []byte }

// withLocalKeys returns the spans of the transaction records, then of the locks, and then of the data that belong to
// some sorted spans of global keys. That is their order in the state engine.
func withLocalKeys(global ...kvpb.Span) []kvpb.Span {
	n := len(global)
	all := slices.Repeat(global, 3)
	for i, s := range global {
		all[i].Key, all[i].EndKey = keys.TxnRecordSpan(s.Key, s.EndKey)
		all[n+i].Key, all[n+i].EndKey = keys.LockSpan(s.Key, s.EndKey)
	}
	return all
}

// engineSpans is withLocalKeys with the keys of the state engine.
func engineSpans(global ...kvpb.Span) (spans []span) {
	for _, s := range withLocalKeys(global...) {
		spans = append(spans, span{engine.AppendKey(nil, s.Key), engine.AppendKey(nil, s.EndKey)})
	}
	return spans
}

// dataSpanOf returns the position of the data among the engineSpans of contiguous bounds, and -1 for other bounds. Only
// that span can be replaced with whole SSTables, because Pebble excises one span in an ingestion.
func dataSpanOf(b kvpb.Bounds) int {
	if b.IsContiguous() {
		return 2
	}
	return -1
}

// clearBounds adds the deletion of everything that the state engine has within some bounds to a batch.
func clearBounds(state engine.Reader, w *pebble.Batch, b kvpb.Bounds) error {
	global, err := engine.Spans(state, b)
	for _, s := range engineSpans(global...) {
		if err == nil {
			err = w.DeleteRange(s.from, s.to, nil)
		}
	}
	return err
}

func clearReplica(w *pebble.Batch, id kvpb.RangeID) error {
	from, to := keys.ReplicaSpan(int64(id))
	return w.DeleteRange(engine.AppendKey(nil, from), engine.AppendKey(nil, to), nil)
}

// receivedSnapshot is a snapshot that has been received completely.
type receivedSnapshot struct {
	header  SnapshotHeader
	content *incomingState
}

// errNoLeader is returned if a replica loses its leadership before it can send a snapshot.
var errNoLeader = &RejectedError{Cause: "the replica is no longer the Raft leader"}

// sendSnapshot sends the range's current state to a replica and returns the snapshot's index. The log after that index
// is retained until the caller calls unpin, which is nil after an error. message is Raft's MsgSnap, the response of a
// missing replica to a candidate, or nil for a learner's initial snapshot.
func (r *Replica) sendSnapshot(
	ctx context.Context, to kvpb.ReplicaDescriptor, message *raftpb.Message,
) (index uint64, unpin func(), err error) {
	if err := r.store.outgoing.acquire(ctx, snapshotQueueTimeout); err != nil {
		return 0, nil, err
	}
	defer r.store.outgoing.release()
	if _, leads := r.Leader(); !leads && message.GetType() != raftpb.MsgPreVoteResp {
		return 0, nil, errNoLeader
	}
	d := r.Descriptor()
	if len(unfilledGaps(r.store.Engines, d)) > 0 {
		return 0, nil, errHasGaps
	}
	pinned, err := r.pinState(d)
	if err != nil {
		return 0, nil, err
	}
	defer pinned.Close()
	var applied appliedState
	if err := readState(pinned, r.id, kindApplied, applied.decode); err != nil {
		return 0, nil, err
	}
	header := SnapshotHeader{From: r.Self(), To: to, Index: applied.index, Term: applied.term}
	header.SizeBytes = applied.stats.KeyBytes + applied.stats.ValueBytes
	if err := readState(pinned, r.id, kindDescriptor, header.Descriptor.Unmarshal); err != nil {
		return 0, nil, err
	}
	if bytes.Compare(header.Descriptor.Start, d.Start) < 0 || bytes.Compare(d.End, header.Descriptor.End) < 0 {
		return 0, nil, errors.New("the range's bounds changed")
	}
	if header.Indexes, err = engine.DividedIndexes(pinned, header.Descriptor.Bounds()); err != nil {
		return 0, nil, err
	}
	header.History, err = readSplitHistory(pinned, r.id)
	if err != nil {
		return 0, nil, err
	}
	unpin = r.pinLog(applied.index)
	if message != nil {
		header.Clock = r.store.Clock.Now()
		header.Message = proto.Clone(message).(*raftpb.Message)
		header.Message.Snapshot = &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: proto.Uint64(applied.index), Term: proto.Uint64(applied.term),
			ConfState: confStateOf(&header.Descriptor)}}
	}
	content := pull(func(out io.Writer) error {
		return writeSnapshot(out, pinned, &header, applied.encode())
	})
	defer content.stop() // This must run before the pinned state is closed.
	if err := r.store.Transport.Snapshot(ctx, header, r.store.sendingPacer.reader(ctx, content)); err != nil {
		unpin()
		return 0, nil, err
	}
	return applied.index, unpin, nil
}

// largeRangeBytes is the size on disk from which a range is sent and deleted as whole SSTables.
const largeRangeBytes = 4 << 20

// isLarge reports whether a range is known to take at least largeRangeBytes on this store.
func (s *Store) isLarge(d *kvpb.RangeDescriptor) bool {
	size, err := s.Engines.State.DiskUsage(d.Bounds())
	return err == nil && size >= largeRangeBytes
}

// largeSpans returns those spans of a range's data that are known to take at least largeRangeBytes.
func (s *Store) largeSpans(d *kvpb.RangeDescriptor) (large []pebble.KeyRange, _ error) {
	spans, err := engine.Spans(s.Engines.State, d.Bounds())
	for _, span := range spans {
		data := pebble.KeyRange{Start: engine.AppendKey(nil, span.Key), End: engine.AppendKey(nil, span.EndKey)}
		if size, err := s.Engines.State.EstimateDiskUsage(data.Start, data.End); err == nil && size >= largeRangeBytes {
			large = append(large, data)
		}
	}
	return large, err
}

// pinState returns a consistent view of the replica's current state, which the caller reads once and closes. The view
// survives an excision, because this replica may lose its leadership and receive a snapshot itself.
func (r *Replica) pinState(d *kvpb.RangeDescriptor) (engine.Reader, error) {
	s := r.store
	if !s.isLarge(d) || s.Engines.Full() {
		return s.Engines.State.NewEventuallyFileOnlySnapshot(r.pinnedRanges(d)), nil
	}
	// A Pebble checkpoint costs a flush and a few files, but reading it bypasses the caches that clients use.
	if err := s.flusher.flush(); err != nil {
		return nil, err
	}
	return s.Engines.Checkpoint(s.scratchPath(r.id, "checkpoint"), r.pinnedRanges(d))
}

// pinLog prevents the truncation of the log after index until unpin is called.
func (r *Replica) pinLog(index uint64) (unpin func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.flow.pins = append(r.flow.pins, index)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		at := slices.Index(r.flow.pins, index)
		r.flow.pins = slices.Delete(r.flow.pins, at, at+1)
	}
}

// sendRaftSnapshot sends a snapshot that Raft has asked for and reports the outcome to Raft.
func (r *Replica) sendRaftSnapshot(to kvpb.ReplicaDescriptor, m *raftpb.Message) {
	status := raft.SnapshotFinish
	if !r.awaitInitialSnapshot(to.Replica) {
		others := func(m kvpb.ReplicaDescriptor) bool {
			return m.Replica == r.replicaID || (m.Replica != to.Replica && !r.store.Silent(m.Store))
		}
		if r.store.BeforeSnapshot != nil && r.Descriptor().HasQuorum(others) {
			r.store.BeforeSnapshot(r.store.ctx, r)
		}
		_, unpin, err := r.sendSnapshot(r.store.ctx, to, m)
		if err != nil {
			status = raft.SnapshotFailure
			r.store.Logger.Debug("failed to send a snapshot", "range", r.id, "to", to.Store, "error", err)
		} else {
			defer unpin() // Unpin only after Raft knows that the follower continues from the snapshot.
		}
	}
	r.mu.Lock()
	r.mu.node.ReportSnapshot(m.GetTo(), status)
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// HandleSnapshot receives a snapshot from another store. It returns nil once the snapshot has been handed to the local
// replica, or an error if none of it will be used. If content is an io.Closer, it is closed when the store closes.
func (s *Store) HandleSnapshot(ctx context.Context, header SnapshotHeader, content io.Reader) error {
	if header.To.Store != s.Config.Store {
		return fmt.Errorf("the snapshot is for store %d, this is store %d", header.To.Store, s.Config.Store)
	}
	id := header.Descriptor.Range
	if err := checkIndexes(header.Indexes); err != nil {
		return err
	}
	if s.Clock.Update(header.Clock) != nil {
		return fmt.Errorf("the clock of store %d is too far from that of store %d", header.From.Store, s.Config.Store)
	}
	if !s.hasRoomFor(&header) {
		return fmt.Errorf("the disk of store %d has no space for range %d", s.Config.Store, id)
	}
	if _, here := s.Replica(id); !here {
		s.arriving.Add(1)
		defer s.arriving.Add(-1)
	}
	if err := s.incoming.acquire(ctx, snapshotQueueTimeout); err != nil {
		return fmt.Errorf("store %d cannot receive a snapshot now: %w", s.Config.Store, err)
	}
	defer s.incoming.release()
	s.mu.Lock()
	already := s.receiving[id] || s.stopped
	if !already {
		s.receiving[id] = true
		s.background.Add(1)
	}
	s.mu.Unlock()
	if already {
		return fmt.Errorf("store %d is stopping or is already receiving a snapshot of range %d", s.Config.Store, id)
	}
	defer func() {
		s.mu.Lock()
		delete(s.receiving, id)
		s.mu.Unlock()
		s.background.Done()
	}()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, func() {
		cancel()
		if c, ok := content.(io.Closer); ok {
			c.Close()
		}
	})()
	return s.receiveSnapshot(ctx, header, content)
}

// checkIndexes returns an error unless a list from another store could be the result of engine.DividedIndexes.
func checkIndexes(indexes [][]byte) error {
	var previous []byte
	for _, index := range indexes {
		if bytes.Compare(previous, index) >= 0 || !bytes.Equal(index, keys.ColocatedIndexOf(index)) {
			return fmt.Errorf("the prefix %x of a colocated index is malformed or out of order", index)
		}
		previous = index
	}
	return nil
}

// Arriving returns the number of new replicas whose snapshots are queued or being received.
func (s *Store) Arriving() int { return int(s.arriving.Load()) }

// SnapshotBytes returns the snapshot bytes that the store has sent and received since it was opened, including
// snapshots in progress.
func (s *Store) SnapshotBytes() (sent, received int64) {
	return s.sendingPacer.passed.Load(), s.receivingPacer.passed.Load()
}

func (s *Store) receiveSnapshot(ctx context.Context, header SnapshotHeader, content io.Reader) error {
	if r, here := s.Replica(header.Descriptor.Range); here {
		if header.Message.GetType() != raftpb.MsgSnap && r.replicaID == header.To.Replica {
			return nil // Another snapshot or a split has created the replica.
		}
	} else if header.Message != nil {
		if err := s.admitMissing(&header); err != nil {
			return err
		}
	}
	received := &receivedSnapshot{header: header, content: s.newIncomingState(&header)}
	if err := s.readSnapshot(ctx, received, content); err != nil {
		received.content.discard()
		return err
	}
	if err := s.discardOrphans(&header); err != nil {
		received.content.discard()
		return err
	}
	r, here := s.Replica(header.Descriptor.Range)
	if !here {
		defer received.content.discard()
		return s.createFromSnapshot(ctx, received)
	}
	if header.Message.GetType() != raftpb.MsgSnap || r.replicaID != header.To.Replica {
		received.content.discard()
		return fmt.Errorf("store %d already has replica %d of range %d", s.Config.Store, r.replicaID, r.id)
	}
	r.raftMu.Lock()
	defer r.unlockRaft()
	err := r.applyLoggedSplits(&header)
	if err != nil {
		received.content.discard()
		return err
	}
	// Add both under raftMu, so that Raft processing sees the message only together with its content.
	r.raftMu.pendingSnapshots = append(r.raftMu.pendingSnapshots, received)
	r.receive(Message{Range: r.id, From: header.From, To: header.To, Raft: header.Message})
	return nil
}

// dropSnapshots discards the received snapshots that Raft has not accepted. The caller holds raftMu.
func (r *Replica) dropSnapshots() {
	for _, p := range r.raftMu.pendingSnapshots {
		p.content.discard()
	}
	r.raftMu.pendingSnapshots = nil
}

// discardOrphans removes outdated replicas that would block a snapshot. One kind is an earlier replica of the same
// range that was removed while it was unreachable. The other is a replica that received an initial snapshot but never
// became a member, because a split or another change intervened.
func (s *Store) discardOrphans(h *SnapshotHeader) error {
	if r, here := s.Replica(h.Descriptor.Range); here && r.replicaID < h.To.Replica {
		if err := r.Outdated(&h.Descriptor); err != nil {
			return err
		}
	}
	if h.Message != nil {
		return nil
	}
	for _, r := range s.Replicas() {
		d := r.Descriptor()
		if !d.Bounds().Overlaps(h.Descriptor.Bounds()) {
			continue
		}
		if d.Generation <= h.Descriptor.Generation && !r.isMember() && !r.wasContacted() {
			if err := r.discard(); err != nil {
				return err
			}
		}
	}
	return nil
}

// isMember reports whether the replica's own descriptor lists it.
func (r *Replica) isMember() bool {
	_, ok := replicaByID(r.Descriptor(), r.replicaID)
	return ok
}

// wasContacted reports whether a leader has contacted the replica. If so, the replica is or was a member even if it has
// not applied that change yet, and the leader relies on the entries that it has acknowledged.
func (r *Replica) wasContacted() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mu.leader != 0 || r.mu.log.last > r.mu.log.truncatedIndex
}

// discard removes a replica that is not a member of its range.
func (r *Replica) discard() error {
	r.raftMu.Lock()
	defer r.unlockRaft()
	r.mu.Lock()
	removed := r.mu.removed
	r.mu.Unlock()
	if removed {
		return nil
	}
	r.store.Logger.Info("removing a replica that is no longer a member of its range", "range", r.id,
		"replica", r.replicaID)
	return r.remove()
}

// Outdated removes the replica if now, the leaseholder's descriptor of the range, shows that it is no longer a member.
// A replica that was removed while it was unreachable has no other way to learn that.
func (r *Replica) Outdated(now *kvpb.RangeDescriptor) error {
	d := r.Descriptor()
	isNoNews := now.Generation < d.Generation || (now.Generation == d.Generation && r.isMember())
	if now.Range != r.id || isNoNews {
		return nil
	}
	if _, still := replicaByID(now, r.replicaID); still {
		return nil
	}
	return r.discard()
}

// checkOverlap returns an error if a local replica overlaps the range d, unless d subsumes it.
func (s *Store) checkOverlap(d *kvpb.RangeDescriptor) error {
	for _, r := range s.Replicas() {
		other := r.Descriptor()
		if other.Bounds().Overlaps(d.Bounds()) && !subsumes(d, other) {
			return fmt.Errorf("range %d of store %d overlaps the snapshot of range %d", other.Range,
				s.Config.Store, d.Range)
		}
	}
	return nil
}

// createFromSnapshot creates a new replica from a snapshot.
func (s *Store) createFromSnapshot(ctx context.Context, received *receivedSnapshot) error {
	d := &received.header.Descriptor
	if s.isStopped() {
		return errors.New("the store is stopped")
	}
	taken := s.takeSubsumed(d)
	defer func() { s.resumeSubsumed(taken) }()
	s.creating.Lock()
	defer s.creating.Unlock()
	if received.header.Message != nil {
		if err := s.admitMissing(&received.header); err != nil {
			return err
		}
	} else if err := s.checkOverlap(d); err != nil {
		return err
	}
	// Delete any log of an earlier replica, so that the new one does not inherit it.
	if err := s.Engines.Log.DeleteRange(logKey(d.Range, 0), logKey(d.Range, 0xff), pebble.Sync); err != nil {
		return err
	}
	if err := received.content.install(ctx, nil); err != nil {
		return err
	}
	if err := s.dropSubsumed(d, taken); err != nil {
		return err
	}
	taken = nil
	r, err := loadReplica(s, d.Range)
	if err != nil {
		return err
	}
	s.add(r)
	r.start()
	s.deliverPostponedVote(r)
	return nil
}

// installSnapshot replaces the replica's state with a snapshot that Raft has accepted. The caller holds raftMu.
func (r *Replica) installSnapshot(m *raftpb.Message) error {
	index, term := m.GetSnapshot().GetMetadata().GetIndex(), m.GetSnapshot().GetMetadata().GetTerm()
	at := slices.IndexFunc(r.raftMu.pendingSnapshots, func(p *receivedSnapshot) bool {
		return p.header.Index == index && p.header.Term == term
	})
	if at < 0 {
		return fmt.Errorf("the snapshot at index %d that Raft accepted has not been received", index)
	}
	received := r.raftMu.pendingSnapshots[at]
	// Earlier appends must not be written on top of the new log.
	if err := r.store.log.drain(); err != nil {
		return err
	}
	d := &received.header.Descriptor
	taken := r.store.takeSubsumed(d)
	defer func() { r.store.resumeSubsumed(taken) }()
	r.setReplacing(true)
	defer r.setReplacing(false)
	if err := received.content.install(r.store.ctx, r.Descriptor()); err != nil {
		return err
	}
	r.store.creating.Lock()
	err := r.store.dropSubsumed(d, taken)
	r.store.creating.Unlock()
	if err != nil {
		return err
	}
	taken = nil
	r.beginWitnessing()
	before := r.raftMu.applied.lease
	if err := readState(r.store.Engines.State, r.id, kindApplied, r.raftMu.applied.decode); err != nil {
		return err
	}
	if err := r.replaceLog(m, received); err != nil {
		return err
	}
	r.setDescriptor(d)
	r.store.reindex(r)
	if n := len(m.GetEntries()); n > 0 {
		r.mu.Lock()
		r.mu.written = m.GetEntries()[n-1].GetIndex()
		r.mu.Unlock()
	}
	r.persisted(m.GetEntries(), m.GetResponses())
	if r.raftMu.applied.lease.Sequence != before.Sequence {
		r.store.Observer.LeaseChanged(r, before, r.raftMu.applied.lease)
	}
	r.store.Observer.DescriptorChanged(r)
	return nil
}

func (r *Replica) setReplacing(replacing bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.mu.replacing = replacing
}

// replaceLog resets the log to start after an installed snapshot.
func (r *Replica) replaceLog(m *raftpb.Message, received *receivedSnapshot) error {
	index := received.header.Index
	if invariants.Enabled {
		r.assertProcessing()
		r.assertDurable(index)
	}
	r.flow.rewriteMu.Lock()
	defer r.flow.rewriteMu.Unlock()
	batch := r.store.Engines.Log.NewBatch()
	defer batch.Close()
	r.mu.Lock()
	r.mu.log.reset(batch, index, received.header.Term)
	r.mu.written = index
	if r.holds(&r.raftMu.applied.lease) {
		// The lease may have been used before a restart, and the outcome of the proposals in flight is unknown.
		r.disownLocked(r.raftMu.applied.lease.Sequence)
	}
	r.publish()
	r.failProposalsLocked("a snapshot replaced the replica's log")
	r.mu.Unlock()
	hardState := &raftpb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
	if err := writeLog(batch, r.id, m.GetEntries(), hardState, index); err != nil {
		return err
	}
	return r.store.Engines.Log.Commit(batch, pebble.Sync)
}
