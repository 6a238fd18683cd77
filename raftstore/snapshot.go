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

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A snapshot is all that State has of a range; stream.go has its form.
//
//	State, pinned ─→ pacer ─→ Transport ─→ incomingState ─→ State
//
// The sender reads from a pinned state of Pebble's, and neither side ever has more than
// a few buffers of it in memory. A store sends and receives few snapshots at a
// time, the others wait in line, and all of them share the bytes a second that
// Config.SnapshotBytesPerSecond allows, so that clients are not starved by ranges
// that move. One that fails leaves nothing behind.
//
// Of large ones a store takes in one at a time. Then the sender's pace holds all the way, and
// each piece is done with before the next comes. Senders that the receiver holds back fill the
// network's buffers instead, megabytes at a time, and clients wait for the processors meanwhile.

// Bounds of the snapshots of a store at a time, and how long one waits in line.
const (
	outgoingSnapshots = 2
	incomingSnapshots = 4
	snapshotPatience  = time.Minute
)

// DefaultSnapshotBytesPerSecond is how fast a store sends ranges.
const DefaultSnapshotBytesPerSecond = 52 << 20

// span is keys of State in [from, to).
type span struct{ from, to []byte }

// Places in what spansOf returns.
const (
	locksSpan = 1
	dataSpan  = 2

	numberOfSpans = 3
)

// spansOf returns where a range's replicated data lies, in order.
func spansOf(d *kvpb.RangeDescriptor) []span {
	records, recordsEnd := keys.TxnRecordSpan(d.Start, d.End)
	locks, locksEnd := keys.LockSpan(d.Start, d.End)
	return []span{
		{engine.AppendKey(nil, records), engine.AppendKey(nil, recordsEnd)},
		{engine.AppendKey(nil, locks), engine.AppendKey(nil, locksEnd)},
		{engine.AppendKey(nil, d.Start), engine.AppendKey(nil, d.End)},
	}
}

func clearRange(w *pebble.Batch, d *kvpb.RangeDescriptor) error {
	for _, s := range spansOf(d) {
		if err := w.DeleteRange(s.from, s.to, nil); err != nil {
			return err
		}
	}
	return nil
}

func clearReplica(w *pebble.Batch, id kvpb.RangeID) error {
	from, to := keys.ReplicaSpan(int64(id))
	return w.DeleteRange(engine.AppendKey(nil, from), engine.AppendKey(nil, to), nil)
}

// receivedSnapshot is a snapshot that has arrived whole.
type receivedSnapshot struct {
	header  SnapshotHeader
	content *incomingState
}

// errNoLeader: a snapshot is a leader's to send.
var errNoLeader = &RejectedError{Cause: "the replica does not lead any more"}

// sendSnapshot sends the range's present state to a replica and returns its index.
// The log behind it is kept until unpin is called, which is nil after an error. message
// is raft's, nil where the sender counts on nothing but the replica's coming to be.
func (r *Replica) sendSnapshot(
	ctx context.Context, to kvpb.ReplicaDescriptor, message *raftpb.Message,
) (index uint64, unpin func(), err error) {
	if err := r.store.outgoing.acquire(ctx, snapshotPatience); err != nil {
		return 0, nil, err
	}
	defer r.store.outgoing.release()
	if _, leads := r.Leader(); !leads {
		return 0, nil, errNoLeader
	}
	d := r.Descriptor()
	pinned, err := r.pinState(d)
	if err != nil {
		return 0, nil, err
	}
	defer pinned.Close()
	var applied appliedState
	if err := readState(pinned, r.id, kindApplied, applied.decode); err != nil {
		return 0, nil, err
	}
	header := SnapshotHeader{From: r.Self(), To: to, Index: applied.index, Term: applied.term,
		Checksummed: r.store.Version.Active(version.SnapshotFiles)}
	if err := readState(pinned, r.id, kindDescriptor, header.Descriptor.Unmarshal); err != nil {
		return 0, nil, err
	}
	if bytes.Compare(header.Descriptor.Start, d.Start) < 0 || bytes.Compare(d.End, header.Descriptor.End) < 0 {
		return 0, nil, errors.New("the range's bounds changed")
	}
	unpin = r.pinLog(applied.index)
	if message != nil {
		header.Clock = r.store.Clock.Now()
		header.Message = proto.Clone(message).(*raftpb.Message)
		header.Message.Snapshot = &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: proto.Uint64(applied.index), Term: proto.Uint64(applied.term),
			ConfState: confStateOf(&header.Descriptor)}}
	}
	content := pull(func(out io.Writer) error { return writeSnapshot(out, pinned, &header, &applied) })
	defer content.stop() // before the pinned state is let go
	if err := r.store.Transport.Snapshot(ctx, header, r.store.sending.reader(ctx, content)); err != nil {
		unpin()
		return 0, nil, err
	}
	return applied.index, unpin, nil
}

// largeRangeBytes is from which size on disk a range is dealt with table by table.
const largeRangeBytes = 4 << 20

// isLarge reports whether a range is known to take largeRangeBytes here.
func (s *Store) isLarge(d *kvpb.RangeDescriptor) bool {
	data := spansOf(d)[dataSpan]
	size, err := s.Engines.State.EstimateDiskUsage(data.from, data.to)
	return err == nil && size >= largeRangeBytes
}

// pinState returns the replica's present state, to be read once and closed. It keeps what is
// excised meanwhile: this replica may lose its leadership and take a snapshot in itself.
func (r *Replica) pinState(d *kvpb.RangeDescriptor) (engine.Reader, error) {
	s := r.store
	if !s.isLarge(d) || s.Engines.Full() {
		return s.Engines.State.NewEventuallyFileOnlySnapshot(r.pinnedRanges(d)), nil
	}
	// A checkpoint costs a flush and some files, and leaves the caches to clients.
	if err := s.flusher.flush(); err != nil {
		return nil, err
	}
	return s.Engines.Checkpoint(s.scratchPath(r.id, "checkpoint"), r.pinnedRanges(d))
}

// pinLog keeps the log behind a snapshot's position until unpin.
func (r *Replica) pinLog(index uint64) (unpin func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pins = append(r.pins, index)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		at := slices.Index(r.pins, index)
		r.pins = slices.Delete(r.pins, at, at+1)
	}
}

// sendRaftSnapshot sends what raft asked for and tells it how it went.
func (r *Replica) sendRaftSnapshot(to kvpb.ReplicaDescriptor, m *raftpb.Message) {
	status := raft.SnapshotFinish
	if !r.introduced(to.Replica) {
		_, unpin, err := r.sendSnapshot(r.store.ctx, to, m)
		if err != nil {
			status = raft.SnapshotFailure
			r.store.Logger.Debug("snapshot not sent", "range", r.id, "to", to.Store, "error", err)
		} else {
			defer unpin() // once raft knows that it goes on behind it
		}
	}
	r.mu.Lock()
	if !r.sole {
		r.node.ReportSnapshot(m.GetTo(), status)
	}
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// HandleSnapshot takes in a snapshot that another store's Transport sends. It
// returns once the range's replica here has it, or an error where nothing of it
// will be used. content is closed, if it can be, when the store is.
func (s *Store) HandleSnapshot(ctx context.Context, header SnapshotHeader, content io.Reader) error {
	if header.To.Store != s.Config.Store {
		return fmt.Errorf("the snapshot is for store %d, this is store %d", header.To.Store, s.Config.Store)
	}
	id := header.Descriptor.Range
	if !s.hearClock(header.Clock) {
		return fmt.Errorf("the clock of store %d is too far from that of store %d", header.From.Store, s.Config.Store)
	}
	if s.Engines.Full() {
		return fmt.Errorf("the disk of store %d has no room for range %d", s.Config.Store, id)
	}
	if _, here := s.Replica(id); !here {
		s.arriving.Add(1)
		defer s.arriving.Add(-1)
	}
	if err := s.incoming.acquire(ctx, snapshotPatience); err != nil {
		return fmt.Errorf("store %d takes no snapshot now: %w", s.Config.Store, err)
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
		return fmt.Errorf("store %d takes in a snapshot of range %d already, or stops", s.Config.Store, id)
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

// Arriving returns how many ranges are about to have a replica here: their
// snapshots are coming in, or wait in line.
func (s *Store) Arriving() int { return int(s.arriving.Load()) }

// SnapshotBytes returns how many bytes of snapshots the store has sent and taken in
// since it was opened, those of snapshots under way among them.
func (s *Store) SnapshotBytes() (sent, received int64) {
	return s.sending.passed.Load(), s.takingIn.passed.Load()
}

func (s *Store) receiveSnapshot(ctx context.Context, header SnapshotHeader, content io.Reader) error {
	if r, here := s.Replica(header.Descriptor.Range); here {
		if header.Message == nil && r.replicaID == header.To.Replica {
			return nil // raft's own was faster
		}
	} else if header.Message != nil {
		if err := s.admitMissing(&header); err != nil {
			return err
		}
	}
	received := &receivedSnapshot{header: header, content: s.newIncomingState(&header.Descriptor)}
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
	if header.Message == nil || r.replicaID != header.To.Replica {
		received.content.discard()
		return fmt.Errorf("store %d already has replica %d of range %d", s.Config.Store, r.replicaID, r.id)
	}
	// Together, so that whoever drives finds both or neither.
	r.driving.Lock()
	r.pendingSnapshots = append(r.pendingSnapshots, received)
	r.receive(Message{Range: r.id, From: header.From, To: header.To, Raft: header.Message})
	r.endDriving()
	return nil
}

// dropSnapshots removes what has arrived and raft did not accept; driving is
// held.
func (r *Replica) dropSnapshots() {
	for _, p := range r.pendingSnapshots {
		p.content.discard()
	}
	r.pendingSnapshots = nil
}

// discardOrphans removes replicas that are in a snapshot's way: an earlier one of
// the range, that was put out while it could not be reached; and those that were
// sent here and then not made members of their range: a split or another change
// came between. The snapshot is of a later state.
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
		if bytes.Compare(d.Start, h.Descriptor.End) >= 0 || bytes.Compare(h.Descriptor.Start, d.End) >= 0 {
			continue
		}
		if d.Generation <= h.Descriptor.Generation && !r.isMember() && !r.wasHeard() {
			if err := r.discard(); err != nil {
				return err
			}
		}
	}
	return nil
}

// isMember reports whether the replica's own state has it among the range's
// replicas.
func (r *Replica) isMember() bool {
	_, ok := replicaByID(r.Descriptor(), r.replicaID)
	return ok
}

// wasHeard reports whether a leader has written to the replica: then it is, or
// was, a member, whether or not it has got so far in the log. The leader counts
// on what it has acknowledged.
func (r *Replica) wasHeard() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.leader != 0 || r.log.last > r.log.truncatedIndex
}

// discard removes a replica that is not, or no longer, one of its range's.
func (r *Replica) discard() error {
	r.driving.Lock()
	defer r.endDriving()
	r.mu.Lock()
	removed := r.removed
	r.mu.Unlock()
	if removed {
		return nil
	}
	r.store.Logger.Info("discarding a replica that is not of its range", "range", r.id, "replica", r.replicaID)
	return r.remove()
}

// Outdated tells the store what the range's descriptor is, as its leaseholder
// has it: where the replica here is not in it, it is removed. A replica that
// was taken away while it could not be reached learns of it in no other way.
func (r *Replica) Outdated(now *kvpb.RangeDescriptor) error {
	d := r.Descriptor()
	if now.Range != r.id || now.Generation < d.Generation || now.Generation == d.Generation && r.isMember() {
		return nil
	}
	if _, still := replicaByID(now, r.replicaID); still {
		return nil
	}
	return r.discard()
}

// checkOverlap refuses a range that other replicas here are in the way of.
// Those of ranges that it has subsumed are not.
func (s *Store) checkOverlap(d *kvpb.RangeDescriptor) error {
	for _, r := range s.Replicas() {
		other := r.Descriptor()
		if bytes.Compare(other.Start, d.End) < 0 && bytes.Compare(d.Start, other.End) < 0 && !subsumes(d, other) {
			return fmt.Errorf("range %d of store %d overlaps the snapshot of range %d", other.Range,
				s.Config.Store, d.Range)
		}
	}
	return nil
}

// createFromSnapshot makes a replica that was not here.
func (s *Store) createFromSnapshot(ctx context.Context, received *receivedSnapshot) error {
	d := &received.header.Descriptor
	if s.isStopped() {
		return errors.New("the store is stopped")
	}
	taken := s.takeSubsumed(d)
	defer func() { s.giveBack(taken) }()
	s.creating.Lock()
	defer s.creating.Unlock()
	if received.header.Message != nil {
		if err := s.admitMissing(&received.header); err != nil {
			return err
		}
	} else if err := s.checkOverlap(d); err != nil {
		return err
	}
	// An earlier replica's log must not be taken for this one's.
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
	s.giveHeld(r)
	return nil
}

// installSnapshot replaces the replica's state by the snapshot that raft has
// accepted; driving is held.
func (r *Replica) installSnapshot(m *raftpb.Message) error {
	index, term := m.GetSnapshot().GetMetadata().GetIndex(), m.GetSnapshot().GetMetadata().GetTerm()
	at := slices.IndexFunc(r.pendingSnapshots, func(p *receivedSnapshot) bool {
		return p.header.Index == index && p.header.Term == term
	})
	if at < 0 {
		return fmt.Errorf("raft accepted a snapshot at %d that is not here", index)
	}
	received := r.pendingSnapshots[at]
	// What was to be appended before must not land on top of it.
	if err := r.store.log.drain(); err != nil {
		return err
	}
	d := &received.header.Descriptor
	taken := r.store.takeSubsumed(d)
	defer func() { r.store.giveBack(taken) }()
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
	before := r.applied.lease
	if err := readState(r.store.Engines.State, r.id, kindApplied, r.applied.decode); err != nil {
		return err
	}
	if err := r.replaceLog(m, received); err != nil {
		return err
	}
	r.setDescriptor(d)
	r.store.reindex(r)
	if n := len(m.GetEntries()); n > 0 {
		r.mu.Lock()
		r.written = m.GetEntries()[n-1].GetIndex()
		r.mu.Unlock()
	}
	r.persisted(m.GetEntries(), m.GetResponses())
	if r.applied.lease.Sequence != before.Sequence {
		r.store.Observer.LeaseChanged(r, before, r.applied.lease)
	}
	r.store.Observer.DescriptorChanged(r)
	return nil
}

func (r *Replica) setReplacing(replacing bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.replacing = replacing
}

// replaceLog makes the log begin behind a snapshot whose state is in place.
func (r *Replica) replaceLog(m *raftpb.Message, received *receivedSnapshot) error {
	index := received.header.Index
	r.rewriting.Lock()
	defer r.rewriting.Unlock()
	batch := r.store.Engines.Log.NewBatch()
	defer batch.Close()
	r.mu.Lock()
	r.log.reset(batch, index, received.header.Term)
	r.written = index
	if r.holds(&r.applied.lease) {
		// What was served under it may be of an earlier life, and what is in
		// flight is not known any more.
		r.disownLocked(r.applied.lease.Sequence)
	}
	r.publish()
	r.failProposalsLocked("a snapshot took the place of the replica's log")
	r.mu.Unlock()
	hardState := &raftpb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
	if err := writeLog(batch, r.id, m.GetEntries(), hardState, index); err != nil {
		return err
	}
	return r.store.Engines.Log.Commit(batch, pebble.Sync)
}
