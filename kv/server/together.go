package server

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/closing"
)

var _ kv.Committer = (*Server)(nil)

// CommitLocal implements kv.Committer with a one-phase commit on several ranges. It latches all of them, and the anchor
// range decides whether and at which timestamp the transaction commits. The writes become versions at that timestamp,
// and raftstore applies either all commands or none.
//
// It never waits for a latch or a lock, because it already holds latches on other ranges. In any unusual case it falls
// back to the general commit protocol.
func (s *Server) CommitTogether(
	ctx context.Context, b *kvpb.BatchRequest, ranges []kvpb.RangeID,
) (*kvpb.BatchResponse, error) {
	if !s.serving.TryRLock() {
		return nil, nil
	}
	defer s.serving.RUnlock()
	c := commits.Get().(*commit)
	defer c.release()
	c.divide(b, ranges)
	if !c.sequence(ctx, s) {
		return nil, nil
	}
	anchor := c.shares[0].execution
	proposed, err := c.propose()
	if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok && retry.Reason == kvpb.RetrySerializable {
		return nil, anchor.refusal(retry) // The coordinator retries after refreshing its reads.
	}
	if !proposed {
		return nil, nil
	}
	raftstore.WaitTogether(ctx, c.parts)
	response := &kvpb.BatchResponse{Responses: make([]kvpb.Response, len(b.Requests))}
	for _, h := range c.shares {
		err = errors.Join(err, h.await(ctx, h.part.Proposal))
		for i, at := range h.places {
			response.Responses[at] = h.answers[i]
		}
	}
	if err != nil {
		return nil, s.wrap(b, &kvpb.AmbiguousResultError{Cause: err.Error()})
	}
	anchor.complete(response)
	return response, nil
}

// commit is the state of a CommitLocal call. It is pooled together with its sub-batches.
type commit struct {
	shares []*share // the anchor range's comes first
	parts  []*raftstore.Part
	// near is the index of the last match. It speeds up the search, because keys arrive in order.
	near int
}

// subBatch is the part of a local commit on one range.
type share struct {
	*execution // nil until the replica has been acquired
	requests   kvpb.BatchRequest
	places     []int // the requests' indexes in the whole batch
	responses  []kvpb.Response
	writing    closing.Write
	part       raftstore.Part
}

var commits = sync.Pool{New: func() any { return new(commit) }}

// find returns a sub-batch that satisfies holds, or nil.
func (c *commit) find(holds func(*share) bool) *share {
	for range c.shares {
		if holds(c.shares[c.near]) {
			return c.shares[c.near]
		}
		c.near = (c.near + 1) % len(c.shares)
	}
	return nil
}

// subBatchOf returns the sub-batch for a range, creating it if necessary.
func (c *commit) shareOf(id kvpb.RangeID, header *kvpb.Header) *share {
	if h := c.find(func(h *share) bool { return h.requests.Range == id }); h != nil {
		return h
	}
	c.near = len(c.shares)
	c.shares = slices.Grow(c.shares, 1)[:c.near+1]
	if c.shares[c.near] == nil {
		c.shares[c.near] = new(share)
	}
	h := c.shares[c.near]
	h.requests.Header = *header
	h.requests.Range = id
	return h
}

func (c *commit) divide(b *kvpb.BatchRequest, ranges []kvpb.RangeID) {
	c.shareOf(ranges[len(ranges)-1], &b.Header)
	for i, id := range ranges {
		h := c.shareOf(id, &b.Header)
		h.requests.Requests, h.places = append(h.requests.Requests, b.Requests[i]), append(h.places, i)
	}
}

// sequence acquires the latches on all ranges and reports whether it succeeded.
func (c *commit) sequence(ctx context.Context, s *Server) bool {
	for _, h := range c.shares {
		r, err := s.find(&h.requests)
		if err != nil {
			return false
		}
		h.execution = newExecution(s, r, &h.requests)
		h.responses = slices.Grow(h.responses, len(h.places))[:len(h.places)]
		h.commit, h.answers = c, h.responses
		if h.begin() != nil {
			return false
		}
		if h.shape.grows {
			r.holdBack(ctx)
		}
	}
	return !slices.ContainsFunc(c.shares, func(h *share) bool { return h.sequence(ctx) != nil })
}

// writes reports whether the commit writes a key. c may be nil.
func (c *commit) writes(key []byte) bool {
	if c == nil {
		return false
	}
	h := c.find(func(h *share) bool { return h.replica.raft.Descriptor().Contains(key) })
	return h != nil && h.written(key)
}

// propose evaluates the sub-batches and proposes their effects atomically. If proposed is false, nothing has changed.
func (c *commit) propose() (proposed bool, err error) {
	anchor := c.shares[0]
	for _, h := range c.shares {
		h.writing = h.beginWrite()
	}
	defer func() {
		for _, h := range c.shares {
			err = h.closeWriter(err)
			h.replica.raft.EndWrite(h.writing)
		}
	}()
	for _, h := range c.shares {
		if err := h.raiseAboveReads(); err != nil {
			return false, err
		}
		anchor.writeAt = anchor.writeAt.Max(h.writeAt)
	}
	for _, h := range c.shares {
		h.writeAt, h.part.Replica = anchor.writeAt, h.replica.raft
		if err := h.evaluateWrites(&h.part.Command); err != nil {
			return false, err
		}
		if h.writeAt != anchor.writeAt || h.record != nil && h.record.Status != kvpb.Pending {
			return false, nil
		}
		if err := h.underLease(&h.part.Command); err != nil {
			return false, err
		}
		c.parts = append(c.parts, &h.part)
	}
	committed := &kvpb.ResolveArgs{Txn: anchor.txn.TxnMeta, Status: kvpb.Committed}
	for _, h := range c.shares[1:] {
		for i := range h.batch.Requests {
			h.effects.resolved = append(h.effects.resolved, resolution{committed, spanOf(&h.batch.Requests[i])})
		}
	}
	return anchor.server.store.ProposeTogether(c.parts), nil
}

// release releases the latches and the replicas.
func (c *commit) release() {
	for _, h := range c.shares {
		if x := h.execution; x != nil {
			x.finish()
			x.replica.leave()
			x.release()
		}
		clear(h.requests.Requests)
		clear(h.responses)
		*h = share{
			requests: kvpb.BatchRequest{Requests: h.requests.Requests[:0]}, places: h.places[:0],
			responses: h.responses[:0],
		}
	}
	*c = commit{shares: c.shares[:0], parts: c.parts[:0]}
	commits.Put(c)
}
