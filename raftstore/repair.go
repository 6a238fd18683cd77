package raftstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file fills the gaps that damaged SSTables have left in the state engine (see engine.Gaps).
//
// A replica with a gap has lost no vote and no log entry, and applying a command never reads the range's data. It
// therefore remains a voter, and splits and merges like any other replica. But its data must not be read: it uses no
// lease, serves no follower reads, sends no snapshots and takes no part in consistency checks.
//
// The store asks the leaseholder to rewrite the gap. The leaseholder proposes a command that deletes the span and sets
// the pairs that it has there itself. That changes nothing on an intact replica. The gap is closed once the local
// replica has applied the command, or a snapshot that follows it.
//
// If all replicas have gaps, there is no leaseholder. They then lead in turns, and each rewrites the keys that it still
// has. Only keys that all of them have lost cannot be repaired.

var errHasGaps = &RejectedError{Cause: "the replica is damaged and waits for its repair"}

// metadataSpan returns the keys of the metadata of all replicas. Other stores have no copy of it.
func metadataSpan() kvpb.Span {
	start, end := keys.AllReplicasSpan()
	return kvpb.Span{Key: start, EndKey: end}
}

// CheckRepairable returns an error unless other stores have copies of everything in the gaps.
func CheckRepairable(state engine.Reader, gaps engine.Gaps) error {
	if len(gaps.Within(metadataSpan())) > 0 {
		return errors.New("the damage includes the metadata of the store's replicas")
	}
	iter, err := state.NewIter(boundsOf(metadataSpan()))
	if err != nil {
		return err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		key, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return err
		}
		_, kind, _ := keys.DecodeReplica(key)
		if kind != kindDescriptor {
			continue
		}
		var d kvpb.RangeDescriptor
		if err := d.Unmarshal(iter.Value()); err != nil {
			return err
		}
		voters := slices.DeleteFunc(d.Replicas, func(m kvpb.ReplicaDescriptor) bool { return m.Type == kvpb.Learner })
		if len(voters) == 1 && len(gapsOf(&d, gaps)) > 0 {
			return fmt.Errorf("range %d has no other replica", d.Range)
		}
	}
	return iter.Error()
}

func boundsOf(s kvpb.Span) *pebble.IterOptions {
	return &pebble.IterOptions{LowerBound: engine.AppendKey(nil, s.Key), UpperBound: engine.AppendKey(nil, s.EndKey)}
}

// gapsOf returns the parts of the gaps in which a range may have keys.
func gapsOf(d *kvpb.RangeDescriptor, gaps engine.Gaps) (own engine.Gaps) {
	if len(gaps) == 0 {
		return nil
	}
	// The extent includes the other tenants of a divided group. Their keys are known in the indexes in which a gap
	// begins and ends. Any indexes between those may have been lost entirely.
	b := d.Bounds()
	for _, s := range withLocalKeys(b.Extent()) {
		for _, gap := range gaps.Within(s) {
			others := append(otherTenants(b, gap.Key), otherTenants(b, gap.EndKey)...)
			own = append(own, engine.Gaps{gap}.Without(others...)...)
		}
	}
	return own
}

// otherTenants returns the parts of a key's colocated index that lie outside some bounds, or nil for another key.
func otherTenants(b kvpb.Bounds, key []byte) []kvpb.Span {
	index := keys.ColocatedIndexOf(key)
	if index == nil {
		return nil
	}
	start, end := keys.ColocatedSpan(index)
	return engine.Gaps{{Key: start, EndKey: end}}.Without(b.Spans([][]byte{index})...)
}

// unfilledGaps returns the gaps of a store that a range has yet to fill.
func unfilledGaps(e *engine.Engines, d *kvpb.RangeDescriptor) engine.Gaps {
	return gapsOf(d, e.GapsFor(d.Bounds()))
}

func (r *Replica) gaps() engine.Gaps { return unfilledGaps(r.store.Engines, r.Descriptor()) }

// HasGaps reports whether the replica has lost keys and waits for its repair.
func (r *Replica) HasGaps() bool { return len(r.gaps()) > 0 }

// repairTurn is how long a replica with gaps leads if all other stores of its range are damaged too.
const repairTurn = 2 * time.Second

// passLeadershipOn is called on a leader with gaps. Such a replica must be able to win an election, because the intact
// ones may lack entries of its log. The choice is random because other replicas may have gaps too.
func (r *Replica) passLeadershipOn() {
	now := r.store.Clock.PhysicalNow()
	r.mu.Lock()
	if r.leasing.turnTerm != r.mu.term {
		r.leasing.turnTerm, r.leasing.turnEnds = r.mu.term, now+int64(repairTurn)
	}
	passing, hasTurn := r.leasing.leadership.Ended(), now < r.leasing.turnEnds
	r.mu.Unlock()
	candidates := slices.DeleteFunc(slices.Clone(r.Descriptor().Replicas), func(m kvpb.ReplicaDescriptor) bool {
		return m.Replica == r.replicaID || !m.Type.VotesNew() || !r.canTakeOver(&m)
	})
	intact := slices.DeleteFunc(slices.Clone(candidates), func(m kvpb.ReplicaDescriptor) bool {
		return r.store.PeerStatus(m.Store).Condition >= kvpb.Damaged
	})
	if len(intact) > 0 || hasTurn {
		candidates = intact
	}
	if !passing && len(candidates) > 0 {
		r.transferLeadership(candidates[rand.IntN(len(candidates))].Replica)
	}
}

// RewriteRequest asks the leaseholder of a range to rewrite a gap.
type RewriteRequest struct {
	Range  kvpb.RangeID
	Bounds kvpb.Bounds // those of the damaged replica
	// Indexes is engine.DividedIndexes of the damaged replica, on which deleted keys may have returned.
	Indexes [][]byte
	Span    kvpb.Span
	// Resume, if not nil, is the engine key of the version of Span.Key at which to begin.
	Resume []byte
}

// RewriteResponse says that the range's keys in the span were rewritten up to End, by a command at or before Index.
// Resume is for the request that continues at End.
type RewriteResponse struct {
	End, Resume []byte
	Index       uint64
	SizeBytes   int
	// Lost is set if nothing was rewritten, because the leader has lost the keys up to End too.
	Lost bool
}

// rewriteBytes is the size at which a rewrite stops, because the range's requests wait for it. It may stop between two
// versions of a key, whose number has no limit.
const rewriteBytes = 1 << 20

// NewRewrite adds the effects that rewrite the beginning of a span to an empty batch. The caller holds the lease,
// blocks all requests to the range until the batch has been applied, and then sets the Index of the response.
func (r *Replica) NewRewrite(batch *pebble.Batch, q *RewriteRequest) (*RewriteResponse, error) {
	own, err := r.spansToRewrite(q)
	if err != nil || len(own) == 0 {
		return &RewriteResponse{End: q.Span.EndKey}, err
	}
	bounds := boundsOf(own[0])
	if q.Resume != nil && bytes.Equal(own[0].Key, q.Span.Key) {
		bounds.LowerBound = q.Resume
	}
	iter, err := r.store.Engines.State.NewIter(bounds)
	if err != nil {
		return nil, err
	}
	defer iter.Close()
	pairs := r.store.Engines.State.NewBatch()
	defer pairs.Close()
	for iter.First(); iter.Valid() && pairs.Len() < rewriteBytes; iter.Next() {
		value, err := iter.ValueAndErr()
		if err != nil {
			return nil, err
		}
		if err := pairs.Set(iter.Key(), value, nil); err != nil {
			return nil, err
		}
	}
	response, end := &RewriteResponse{End: own[0].EndKey, SizeBytes: pairs.Len()}, bounds.UpperBound
	if iter.Valid() {
		end = bytes.Clone(iter.Key())
		response.Resume = end
		response.End, _, err = engine.DecodeKey(end)
	}
	return response, errors.Join(iter.Error(), err,
		batch.DeleteRange(bounds.LowerBound, end, nil), batch.Apply(pairs, nil))
}

// RewriteWithoutLease serves a request on a leader that has gaps itself, up to the first of them. No latch protects the
// command, so it is rejected if any other entry is applied after its evaluation.
func (r *Replica) RewriteWithoutLease(ctx context.Context, q RewriteRequest) (*RewriteResponse, error) {
	r.raftMu.Lock() // The descriptor must not be older than the index.
	c := &Command{Follows: r.raftMu.applied.index, LeaseSequence: r.raftMu.applied.lease.Sequence}
	r.unlockRaft()
	for _, gap := range r.gaps().Within(q.Span) {
		if bytes.Equal(gap.Key, q.Span.Key) {
			return &RewriteResponse{End: gap.EndKey, Lost: true}, nil
		}
		q.Span.EndKey = keys.Earlier(q.Span.EndKey, gap.Key)
	}
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	response, err := r.NewRewrite(batch, &q)
	if err != nil {
		return nil, err
	}
	c.Batch, response.Index = batch.Repr(), c.Follows+1
	p, err := r.Propose(ctx, c)
	if err != nil {
		return nil, err
	}
	return response, p.Wait(ctx)
}

// spansToRewrite returns the parts of a request's span in which either replica may have keys of the range.
func (r *Replica) spansToRewrite(q *RewriteRequest) ([]kvpb.Span, error) {
	b := r.Descriptor().Bounds()
	if !bytes.Equal(b.Start, q.Bounds.Start) || !bytes.Equal(b.End, q.Bounds.End) {
		return nil, fmt.Errorf("the bounds of range %d have changed", r.id)
	}
	indexes, err := engine.DividedIndexes(r.store.Engines.State, b)
	if err != nil {
		return nil, err
	}
	if err := checkIndexes(q.Indexes); err != nil {
		return nil, err
	}
	indexes = append(indexes, q.Indexes...)
	slices.SortFunc(indexes, bytes.Compare)
	return engine.Gaps(withLocalKeys(b.Spans(slices.CompactFunc(indexes, bytes.Equal))...)).Within(q.Span), nil
}

// RewriteFunc sends a request to a node.
type RewriteFunc func(context.Context, kvpb.NodeID, *RewriteRequest) (*RewriteResponse, error)

// FillGaps tries once to fill each of the store's gaps, and returns the last failure. Calls must not be concurrent.
func (s *Store) FillGaps(ctx context.Context, rewrite RewriteFunc) error {
	failure, earlier := s.closeUnusedGaps(ctx), s.partlyFilled
	s.partlyFilled = map[*kvpb.RangeDescriptor][]kvpb.Span{}
	for _, r := range s.Replicas() {
		if !r.HasGaps() {
			continue
		}
		d := r.Descriptor()
		filled, err := r.fillGaps(ctx, d, earlier[d], rewrite)
		if d.Bounds().IsContiguous() {
			err = errors.Join(err, s.Engines.CloseGaps(ctx, filled...))
		} else if err == nil {
			err = s.Engines.MarkValid(ctx, d.Bounds())
		} else {
			s.partlyFilled[d] = filled
		}
		if err != nil {
			failure = fmt.Errorf("range %d: %w", r.id, err)
		} else {
			s.Logger.Info("repaired a damaged replica", "range", r.id)
		}
	}
	return cmp.Or(s.closeUnusedGaps(ctx), failure)
}

// closeUnusedGaps closes the gaps that no replica has to fill. A new replica's snapshot replaces its spans.
func (s *Store) closeUnusedGaps(ctx context.Context) error {
	// The lock excludes the moments in which a split or a merge has taken keys from one replica but not given them to
	// the other.
	s.creating.Lock()
	unused := s.Engines.Gaps()
	for _, r := range s.Replicas() {
		unused = unused.Without(r.gaps()...)
	}
	s.creating.Unlock()
	return s.Engines.CloseGaps(ctx, unused...)
}

// fillGaps adds to filled the spans in which it has filled the keys of d, even after an error.
func (r *Replica) fillGaps(
	ctx context.Context, d *kvpb.RangeDescriptor, filled []kvpb.Span, rewrite RewriteFunc,
) (_ []kvpb.Span, skipped error) {
	pace := pacer{bytesPerSecond: r.store.sendingPacer.bytesPerSecond}
	indexes, err := engine.DividedIndexes(r.store.Engines.State, d.Bounds())
	if err != nil {
		return filled, err
	}
	for _, gap := range unfilledGaps(r.store.Engines, d).Without(filled...) {
		rest := &RewriteRequest{Range: r.id, Bounds: d.Bounds(), Indexes: indexes, Span: gap}
		for bytes.Compare(rest.Span.Key, gap.EndKey) < 0 {
			response, err := r.requestRewrite(ctx, rewrite, rest)
			if err != nil {
				return filled, err
			}
			if response.Lost {
				skipped = errors.New("the range's leader has lost some of the same keys")
			} else {
				filled = append(filled, kvpb.Span{Key: rest.Span.Key, EndKey: response.End})
			}
			rest.Span.Key, rest.Resume = response.End, response.Resume
			if err := pace.wait(ctx, response.SizeBytes); err != nil {
				return filled, err
			}
		}
	}
	return filled, skipped
}

// rewriteTimeout keeps one unavailable range from holding up the repair of the others.
const rewriteTimeout = 10 * time.Second

// requestRewrite returns when this replica has applied the rewrite.
func (r *Replica) requestRewrite(
	ctx context.Context, rewrite RewriteFunc, q *RewriteRequest,
) (*RewriteResponse, error) {
	leader, leads := r.Leader()
	if leads {
		r.passLeadershipOn()
	}
	if leads || leader.Node == 0 {
		r.Wake()
		return nil, errors.New("no other replica leads the range")
	}
	ctx, cancel := context.WithTimeout(ctx, rewriteTimeout)
	defer cancel()
	response, err := rewrite(ctx, leader.Node, q)
	if err != nil {
		return nil, err
	}
	_, err = poll(ctx, TickInterval/10, 0, func() bool { return r.AppliedIndex() >= response.Index })
	return response, err
}
