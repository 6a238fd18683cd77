package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// Two neighbouring ranges become one: the left one subsumes the right one.
//
//	right's log:  … ─ Freeze ─────────────────────────────── (Thaw) …
//	                    │ every replica's log has it
//	left's log:   … ────┴─ Merge ─ applied on each store: right's replica goes, its data are left's
//
// kv/server leads through it (kv/server/merge.go); what must hold below:
//
//  1. A frozen range applies no command but requests for its lease and a Thaw
//     that names its Freeze. It serves nothing. So its data, statistics and
//     bounds stay as they are at the Freeze.
//  2. A Merge names the left range's generation and the right's Freeze. It is
//     proposed only when every replica of the right range has the Freeze in its
//     synced log, and the two ranges' replicas are voters on the same stores.
//     Both sets stay so: any change of the left's raises its generation, so that
//     the Merge is rejected, and the right's is frozen.
//  3. Thus a store that applies the Merge has the right replica's log up to the
//     Freeze, and knows it to be committed. What of it is not applied yet it
//     applies first. Then one batch takes the right replica out, buries it, adds
//     its statistics to the left's and widens the left's bounds.
//  4. A crash that loses the tail of State loses a suffix of these batches: the
//     left's log is applied again and finds the right's log as it was, since that
//     is deleted only when State is flushed.
//  5. A Thaw is proposed only when the Merge can't take effect any more: it was
//     never proposed, or was rejected, or the left's generation has passed the one
//     that it names without it (an Amend raises it for that purpose). Whether it
//     took effect can be told for good: the Merge leaves a mark in the left's data
//     (keys.MergeMark).
//  6. A store that was away and gets the merged range as a snapshot has the right
//     replica still, perhaps from long before. Such a replica is told by its
//     first key lying in a range of a higher generation, and is taken out with the
//     snapshot: a range's first key never moves away from it but by a merge.

// Freeze says what a range is frozen for.
type Freeze struct {
	// Index is the command's position in the log, which names the freeze.
	Index uint64
	// Left is the range that is to subsume this one, and its generation and
	// first key then.
	Left           kvpb.RangeID
	LeftGeneration int64
	LeftStart      []byte
	// At is when: nothing was served above it.
	At hlc.Timestamp
}

// index names the freeze; 0: there is none.
func (f *Freeze) index() uint64 {
	if f == nil {
		return 0
	}
	return f.Index
}

func (f *Freeze) append(b []byte) []byte {
	b = protowire.AppendVarint(b, f.Index)
	b = protowire.AppendVarint(b, uint64(f.Left))
	b = protowire.AppendVarint(b, uint64(f.LeftGeneration))
	b = protowire.AppendBytes(b, f.LeftStart)
	return appendTime(b, f.At)
}

func (f *Freeze) decode(b []byte, outer *cursor) {
	r := cursor{b: b}
	f.Index, f.Left, f.LeftGeneration = r.uint(), kvpb.RangeID(r.uint()), int64(r.uint())
	f.LeftStart = append([]byte(nil), r.bytes()...)
	f.At = r.time()
	if r.err != nil {
		outer.fail()
	}
}

// MergeTrigger says how a range subsumes the next one.
type MergeTrigger struct {
	// Generation is the left range's before.
	Generation int64
	// Left is the left range afterwards, Right the right one as it was frozen.
	Left, Right kvpb.RangeDescriptor
	// Frozen names the right range's freeze.
	Frozen uint64
	// FrozenAt is when; Since is from when on the node that merges has decided
	// alone about what the right range held.
	FrozenAt, Since hlc.Timestamp
}

func (m *MergeTrigger) append(b []byte) []byte {
	b = protowire.AppendVarint(b, uint64(m.Generation))
	b = protowire.AppendBytes(b, m.Left.Append(nil))
	b = protowire.AppendBytes(b, m.Right.Append(nil))
	b = protowire.AppendVarint(b, m.Frozen)
	b = appendTime(b, m.FrozenAt)
	return appendTime(b, m.Since)
}

func (m *MergeTrigger) decode(b []byte, outer *cursor) {
	r := cursor{b: b}
	m.Generation = int64(r.uint())
	r.message(&m.Left)
	r.message(&m.Right)
	m.Frozen = r.uint()
	m.FrozenAt, m.Since = r.time(), r.time()
	if r.err != nil {
		outer.fail()
	}
}

// Aligned reports whether two ranges have voters on the same stores and nothing
// else: only such can be merged.
func Aligned(left, right *kvpb.RangeDescriptor) bool {
	if len(left.Replicas) != len(right.Replicas) {
		return false
	}
	for _, m := range left.Replicas {
		other, ok := right.ReplicaOn(m.Store)
		if !ok || m.Type != kvpb.Voter || other.Type != kvpb.Voter {
			return false
		}
	}
	return true
}

// NewMerge returns the trigger with which the range subsumes the next one, whose
// replica here is right. The caller proposes it in a command, holding off
// requests to the range meanwhile; it has made sure that every replica of the
// right range has the freeze in its log (HaveAll).
func (r *Replica) NewMerge(right *Replica, since hlc.Timestamp) (*MergeTrigger, error) {
	left, other, frozen := r.Descriptor(), right.Descriptor(), right.Frozen()
	switch {
	case string(left.End) != string(other.Start):
		return nil, fmt.Errorf("range %d does not follow range %d", right.id, r.id)
	case frozen == nil || frozen.Left != r.id || frozen.LeftGeneration != left.Generation:
		return nil, fmt.Errorf("range %d is not frozen for range %d", right.id, r.id)
	case !Aligned(left, other):
		return nil, fmt.Errorf("ranges %d and %d have replicas on different stores", r.id, right.id)
	}
	merged := *left
	merged.End = other.End
	merged.Generation = max(left.Generation, other.Generation) + 1
	return &MergeTrigger{
		Generation: left.Generation, Left: merged, Right: *other, Frozen: frozen.Index, FrozenAt: frozen.At,
		Since: since,
	}, nil
}

// Frozen returns what the range is frozen for, as applied here; nil: it isn't.
func (r *Replica) Frozen() *Freeze { return r.view.Load().frozen }

// HaveAll reports whether every replica of the range has its log up to index,
// synced. False where this replica does not lead.
func (r *Replica) HaveAll(index uint64) bool {
	d := r.Descriptor()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.removed || r.leader != r.replicaID {
		return false
	}
	if r.sole {
		return r.log.last >= index
	}
	for _, m := range d.Replicas {
		if p, ok := r.progressLocked(m.Replica); !ok || p.Match < index {
			return false
		}
	}
	return true
}

// Hold keeps others from splitting the range or changing its replicas from here
// until release is called; false where somebody does so now.
func (r *Replica) Hold() (release func(), ok bool) {
	if !r.changing.TryLock() {
		return nil, false
	}
	return r.changing.Unlock, true
}

// shapeRejection says why a command that changes the range's shape, or meets a
// frozen range, has no effect; nil where it has.
func (r *Replica) shapeRejection(c *Command) error {
	d := r.Descriptor()
	frozen := r.applied.frozen.index()
	next := func(generation int64) error {
		if generation != d.Generation+1 {
			return errRangeChanged
		}
		return nil
	}
	switch {
	case frozen != 0 && c.Thaw != frozen:
		return &RejectedError{Cause: "the range is being merged"}
	case c.Thaw != 0 && frozen == 0:
		return &RejectedError{Cause: "the range is not frozen"}
	case c.change != nil:
		return next(c.change.Generation)
	case c.Split != nil:
		return next(c.Split.Left.Generation)
	case c.Amend != nil:
		return next(c.Amend.Generation)
	case c.Merge != nil && c.Merge.Generation != d.Generation:
		return errRangeChanged
	case c.Freeze != nil && !Aligned(d, d):
		return &RejectedError{Cause: "the range's replicas are being changed"}
	}
	return nil
}

var errRangeChanged = &RejectedError{Cause: "the range changed meanwhile"}

// freezeOrThaw carries out a command that is not rejected.
func (r *Replica) freezeOrThaw(c *Command) {
	switch {
	case c.Freeze != nil:
		frozen := *c.Freeze
		frozen.Index = r.applied.index
		r.applied.frozen = &frozen
	case c.Thaw != 0:
		r.applied.frozen = nil
	}
}

// prepareMerge brings the right range's replica up to its freeze, and adds to
// the batch what takes it out. The replica is held (see absorbing) until the
// batch is committed.
func (r *Replica) prepareMerge(batch *pebble.Batch, m *MergeTrigger) error {
	right, ok := r.store.Replica(m.Right.Range)
	if !ok {
		return fmt.Errorf("range %d, which is to be subsumed, has no replica on this store", m.Right.Range)
	}
	right.driving.Lock()
	r.absorbing = right
	if err := right.catchUp(m.Frozen); err != nil {
		return fmt.Errorf("range %d, which is to be subsumed: %w", right.id, err)
	}
	if right.applied.frozen.index() != m.Frozen {
		return fmt.Errorf("range %d, which is to be subsumed, is not frozen at %d", right.id, m.Frozen)
	}
	if err := setReplica(batch, r.id, kindDescriptor, m.Left.Append(nil)); err != nil {
		return err
	}
	if err := clearReplica(batch, right.id); err != nil {
		return err
	}
	if err := bury(batch, right.id, right.replicaID); err != nil {
		return err
	}
	addStatistics(&r.applied.stats, &right.applied.stats, 1)
	return nil
}

// catchUp applies the replica's log up to an index that is known to be
// committed; driving is held.
func (r *Replica) catchUp(to uint64) error {
	for r.applied.index < to {
		r.mu.Lock()
		entries, err := r.log.Entries(r.applied.index+1, to+1, catchUpBytes)
		r.mu.Unlock()
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			return fmt.Errorf("its log ends before %d", to)
		}
		if err := r.apply(entries); err != nil {
			return err
		}
	}
	return nil
}

// catchUpBytes bounds what is read of a log at once.
const catchUpBytes = 4 << 20

// finishMerge makes a merge known, after its batch is committed.
func (r *Replica) finishMerge(m *MergeTrigger) error {
	right := r.absorbing
	right.mu.Lock()
	right.removed = true
	right.failProposalsLocked("the range was merged into another")
	right.mu.Unlock()
	// Before the new bounds are seen: whoever serves from them needs it.
	r.store.Observer.Merged(r, right, m)
	r.store.creating.Lock()
	r.store.mu.Lock()
	r.store.forgetLocked(right)
	r.describe(&m.Left)
	r.store.mu.Unlock()
	r.store.creating.Unlock()
	r.release()
	r.store.Observer.DescriptorChanged(r)
	// The log is of use until State can't lose the merge any more.
	r.store.spawn(func() { r.store.deleteLogs([]*Replica{right}) })
	return nil
}

// release lets go of the replica that is subsumed.
func (r *Replica) release() {
	if r.absorbing != nil {
		r.absorbing.endDriving()
		r.absorbing = nil
	}
}

// Subsumed tells the replica that a range of another id has the range's first
// key now: the range was merged into it. The replica goes when the left range's
// replica here has got there; where there is none, at once.
func (r *Replica) Subsumed(by *kvpb.RangeDescriptor) error {
	d := r.Descriptor()
	if by.Range == r.id || by.Generation <= d.Generation || !by.Contains(d.Start) {
		return nil
	}
	for _, other := range r.store.Replicas() {
		if string(other.Descriptor().End) == string(d.Start) {
			return nil
		}
	}
	return r.discard()
}

// subsumes reports whether a range's descriptor shows that another range was
// merged into it, or into one that it was split off: it holds the other's first
// key, later.
func subsumes(d, other *kvpb.RangeDescriptor) bool {
	return d.Range != other.Range && d.Generation > other.Generation && d.Contains(other.Start)
}

// takeSubsumed stops the replicas of ranges that a snapshot of a range shows to
// be subsumed, so that they write nothing more. They are held, until they are
// dropped or given back.
func (s *Store) takeSubsumed(d *kvpb.RangeDescriptor) (taken []*Replica) {
	for _, r := range s.Replicas() {
		if !subsumes(d, r.Descriptor()) {
			continue
		}
		r.driving.Lock()
		r.mu.Lock()
		gone := r.removed
		if !gone {
			r.removed = true
			r.failProposalsLocked("the range was merged into another")
		}
		r.mu.Unlock()
		if gone {
			r.endDriving()
			continue
		}
		taken = append(taken, r)
	}
	return taken
}

// giveBack lets replicas go on where the snapshot was not installed.
func (s *Store) giveBack(taken []*Replica) {
	for _, r := range taken {
		r.mu.Lock()
		r.removed = false
		r.mu.Unlock()
		r.driving.Unlock()
		s.sched.enqueue(r)
	}
}

// dropSubsumed takes replicas out whose data a snapshot has replaced; creating
// is held. Where a crash comes before it is durable, load does it again.
func (s *Store) dropSubsumed(d *kvpb.RangeDescriptor, taken []*Replica) error {
	if len(taken) == 0 {
		return nil
	}
	batch := s.Engines.State.NewBatch()
	defer batch.Close()
	for _, r := range taken {
		if err := clearSubsumed(batch, d, r.Descriptor(), r.replicaID); err != nil {
			return err
		}
	}
	if err := batch.Commit(pebble.NoSync); err != nil {
		return err
	}
	s.mu.Lock()
	for _, r := range taken {
		s.forgetLocked(r)
	}
	s.mu.Unlock()
	for _, r := range taken {
		r.endDriving()
		s.Observer.Removed(r)
	}
	s.spawn(func() { s.deleteLogs(taken) })
	return nil
}

// clearSubsumed adds to the batch what takes a subsumed replica out: its own
// keys, and the data that lie beyond the range that subsumed it.
func clearSubsumed(batch *pebble.Batch, by, d *kvpb.RangeDescriptor, id kvpb.ReplicaID) error {
	if string(by.End) < string(d.End) {
		beyond := *d
		beyond.Start = by.End
		if err := clearRange(batch, &beyond); err != nil {
			return err
		}
	}
	if err := clearReplica(batch, d.Range); err != nil {
		return err
	}
	return bury(batch, d.Range, id)
}

// deleteLogs deletes the logs of replicas that are taken out, once State can't
// lose that any more. Where the store stops before, the next start does it
// (dropDeadLogs).
func (s *Store) deleteLogs(gone []*Replica) {
	if err := s.flusher.flush(); err != nil {
		s.Logger.Warn("can't flush", "error", err)
		return
	}
	for _, r := range gone {
		if err := r.deleteLog(); err != nil && !s.isStopped() {
			s.Logger.Warn("can't delete a log", "range", r.id, "error", err)
		}
	}
}

// dropSubsumedReplicas does at the start of the store what a crash has kept
// dropSubsumed from: of two replicas that overlap the one that the other has
// subsumed goes.
func (s *Store) dropSubsumedReplicas() error {
	batch := s.Engines.State.NewBatch()
	defer batch.Close()
	var dead []kvpb.RangeID
	// Nobody else has the store yet.
	sorted := slices.SortedFunc(maps.Values(s.replicas), func(a, b *Replica) int {
		return bytes.Compare(a.Descriptor().Start, b.Descriptor().Start)
	})
	for i, r := range sorted {
		by := r.Descriptor()
		for _, other := range sorted[i+1:] {
			over, gone := by, other
			if string(other.Descriptor().Start) >= string(by.End) {
				break
			}
			if subsumes(other.Descriptor(), by) { // they begin with the same key
				over, gone = other.Descriptor(), r
			}
			if !subsumes(over, gone.Descriptor()) || slices.Contains(dead, gone.id) {
				continue
			}
			if err := clearSubsumed(batch, over, gone.Descriptor(), gone.replicaID); err != nil {
				return err
			}
			dead = append(dead, gone.id)
		}
	}
	if len(dead) == 0 {
		return nil
	}
	if err := batch.Commit(pebble.NoSync); err != nil {
		return err
	}
	if err := s.Engines.State.Flush(); err != nil {
		return err
	}
	for _, id := range dead {
		delete(s.replicas, id)
	}
	return s.dropDeadLogs(dead)
}

// dropDeadLogs deletes the logs of replicas that were buried, where a crash came
// before that. dead are ranges without a replica here.
func (s *Store) dropDeadLogs(dead []kvpb.RangeID) error {
	for _, id := range dead {
		iter, err := s.Engines.Log.NewIter(&pebble.IterOptions{LowerBound: logKey(id, 0), UpperBound: logKey(id, 0xff)})
		if err != nil {
			return err
		}
		some := iter.First()
		if err := errors.Join(iter.Error(), iter.Close()); err != nil {
			return err
		}
		if !some {
			continue
		}
		if err := s.Engines.Log.DeleteRange(logKey(id, 0), logKey(id, 0xff), pebble.NoSync); err != nil {
			return err
		}
	}
	return nil
}
