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

// CommitTogether implements kv.Committer. It is a one-phase commit on several ranges: under the
// latches of all, the range of the record says whether and when the transaction commits, the writes
// become versions at that timestamp, and raftstore has all commands take effect or none.
//
// It waits for no latch or lock, since it holds those of other ranges meanwhile. Whatever is
// unusual is left to the commit that works everywhere.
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
		return nil, anchor.refusal(retry) // it comes again when it has refreshed its reads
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

// commit is a CommitTogether under way. It is pooled, and its shares with it.
type commit struct {
	shares []*share // that of the record's range first
	parts  []*raftstore.Part
	// near is the share that was looked for last: keys come in order.
	near int
}

// share is what a commit does on one range.
type share struct {
	*execution // nil until the range is found
	requests   kvpb.BatchRequest
	places     []int // of the requests in the whole batch
	responses  []kvpb.Response
	writing    closing.Write
	part       raftstore.Part
}

var commits = sync.Pool{New: func() any { return new(commit) }}

// find returns the share that something holds for, nil for none.
func (c *commit) find(holds func(*share) bool) *share {
	for range c.shares {
		if holds(c.shares[c.near]) {
			return c.shares[c.near]
		}
		c.near = (c.near + 1) % len(c.shares)
	}
	return nil
}

// shareOf returns the share of a range, which it makes if need be.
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

// sequence takes the latches on all ranges, and reports whether it could.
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

// writes reports whether the commit writes a key; c may be nil.
func (c *commit) writes(key []byte) bool {
	if c == nil {
		return false
	}
	h := c.find(func(h *share) bool { return h.replica.raft.Descriptor().Contains(key) })
	return h != nil && h.written(key)
}

// propose evaluates the shares and proposes their effects. Otherwise nothing has happened.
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

// release lets go of the latches and the ranges.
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
