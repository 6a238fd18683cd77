package server

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/closedts"
)

var _ kv.Committer = (*Server)(nil)

// CommitLocal implements kv.Committer with a one-phase commit on several ranges. It latches all of them, and the anchor
// range decides whether and at which timestamp the transaction commits. The writes become versions at that timestamp,
// and raftstore applies either all commands or none.
//
// It never waits for a latch or a lock, because it already holds latches on other ranges. In any unusual case it falls
// back to the general commit protocol.
func (s *Server) CommitLocal(
	ctx context.Context, b *kvpb.BatchRequest, ranges []kvpb.RangeID,
) (*kvpb.BatchResponse, error) {
	if !s.serving.TryRLock() {
		return nil, nil
	}
	defer s.serving.RUnlock()
	c := commits.Get().(*commit)
	defer c.release()
	c.splitByRange(b, ranges)
	if !c.sequence(ctx, s) {
		return nil, nil
	}
	anchor := c.subBatches[0].execution
	proposed, err := c.propose()
	if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok && retry.Reason == kvpb.RetrySerializable {
		return nil, anchor.refusal(retry) // The coordinator retries after refreshing its reads.
	}
	if !proposed {
		return nil, nil
	}
	raftstore.WaitAll(ctx, c.parts)
	response := &kvpb.BatchResponse{Responses: make([]kvpb.Response, len(b.Requests))}
	for _, h := range c.subBatches {
		err = errors.Join(err, h.await(ctx, h.part.Proposal))
		for i, at := range h.indexes {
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
	subBatches []*subBatch // the anchor range's comes first
	parts      []*raftstore.RangeCommand
	// near is the index of the last match. It speeds up the search, because keys arrive in order.
	near int
}

// subBatch is the part of a local commit on one range.
type subBatch struct {
	*execution // nil until the replica has been acquired
	requests   kvpb.BatchRequest
	indexes    []int // the requests' indexes in the whole batch
	responses  []kvpb.Response
	writing    closedts.Write
	part       raftstore.RangeCommand
}

var commits = sync.Pool{New: func() any { return new(commit) }}

// find returns a sub-batch that satisfies holds, or nil.
func (c *commit) find(holds func(*subBatch) bool) *subBatch {
	for range c.subBatches {
		if holds(c.subBatches[c.near]) {
			return c.subBatches[c.near]
		}
		c.near = (c.near + 1) % len(c.subBatches)
	}
	return nil
}

// subBatchOf returns the sub-batch for a range, creating it if necessary.
func (c *commit) subBatchOf(id kvpb.RangeID, header *kvpb.Header) *subBatch {
	if h := c.find(func(h *subBatch) bool { return h.requests.Range == id }); h != nil {
		return h
	}
	c.near = len(c.subBatches)
	c.subBatches = slices.Grow(c.subBatches, 1)[:c.near+1]
	if c.subBatches[c.near] == nil {
		c.subBatches[c.near] = new(subBatch)
	}
	h := c.subBatches[c.near]
	h.requests.Header = *header
	h.requests.Range = id
	return h
}

func (c *commit) splitByRange(b *kvpb.BatchRequest, ranges []kvpb.RangeID) {
	c.subBatchOf(ranges[len(ranges)-1], &b.Header)
	for i := 0; i < len(ranges); {
		h, first := c.subBatchOf(ranges[i], &b.Header), i
		for ; i < len(ranges) && ranges[i] == ranges[first]; i++ {
			h.indexes = append(h.indexes, i)
		}
		// The extra slot is for the EndTxn.
		h.requests.Requests = append(slices.Grow(h.requests.Requests, i-first+1), b.Requests[first:i]...)
	}
}

// sequence acquires the latches on all ranges and reports whether it succeeded.
func (c *commit) sequence(ctx context.Context, s *Server) bool {
	for _, h := range c.subBatches {
		r, err := s.find(&h.requests)
		if err != nil {
			return false
		}
		h.execution = newExecution(s, r, &h.requests)
		h.responses = slices.Grow(h.responses, len(h.indexes))[:len(h.indexes)]
		h.commit, h.answers = c, h.responses
		if h.begin() != nil || (h.info.grows && h.server.Engines.Full()) {
			return false
		}
	}
	return !slices.ContainsFunc(c.subBatches, func(h *subBatch) bool { return h.sequence(ctx) != nil })
}

// writes reports whether the commit writes a key. c may be nil.
func (c *commit) writes(key []byte) bool {
	if c == nil {
		return false
	}
	h := c.find(func(h *subBatch) bool { return h.replica.raft.Descriptor().Contains(key) })
	return h != nil && h.written(key)
}

// propose evaluates the sub-batches and proposes their effects atomically. If proposed is false, nothing has changed.
func (c *commit) propose() (proposed bool, err error) {
	anchor := c.subBatches[0]
	for _, h := range c.subBatches {
		h.writing = h.beginWrite()
	}
	defer func() {
		for _, h := range c.subBatches {
			err = h.closeWriter(err)
			h.replica.raft.EndWrite(h.writing)
		}
	}()
	for _, h := range c.subBatches {
		if err := h.raiseAboveReads(); err != nil {
			return false, err
		}
		anchor.writeAt = anchor.writeAt.Max(h.writeAt)
	}
	for _, h := range c.subBatches {
		h.writeAt, h.part.Replica = anchor.writeAt, h.replica.raft
		if err := h.evaluateWrites(&h.part.Command); err != nil {
			return false, err
		}
		if h.writeAt != anchor.writeAt || (h.record != nil && h.record.Status != kvpb.Pending) {
			return false, nil
		}
		if err := h.underLease(&h.part.Command); err != nil {
			return false, err
		}
		c.parts = append(c.parts, &h.part)
	}
	committed := &kvpb.ResolveArgs{Txn: anchor.txn.TxnMeta, Status: kvpb.Committed}
	for _, h := range c.subBatches[1:] {
		h.effects.resolved = slices.Grow(h.effects.resolved, len(h.batch.Requests))
		for i := range h.batch.Requests {
			h.effects.resolved = append(h.effects.resolved, resolution{committed, spanOf(&h.batch.Requests[i])})
		}
	}
	for _, h := range c.subBatches {
		h.replica.changes.add(h.execution)
		h.replica.lastWrites.note(h.execution)
	}
	proposed = anchor.server.store.ProposeAtomically(c.parts)
	if !proposed {
		for _, h := range c.subBatches {
			h.replica.changes.discard()
		}
	}
	return proposed, nil
}

// release releases the latches and the replicas.
func (c *commit) release() {
	for _, h := range c.subBatches {
		if x := h.execution; x != nil {
			x.finish()
			x.replica.release()
			x.release()
		}
		if len(h.indexes) > maxPooledRequests {
			*h = subBatch{}
		}
		clear(h.requests.Requests)
		clear(h.responses)
		*h = subBatch{
			requests: kvpb.BatchRequest{Requests: h.requests.Requests[:0]}, indexes: h.indexes[:0],
			responses: h.responses[:0],
		}
	}
	*c = commit{subBatches: c.subBatches[:0], parts: c.parts[:0]}
	commits.Put(c)
}

// ExpectWrites implements kv.Committer.
func (s *Server) ExpectWrites(n int) { s.store.ExpectProposals(n) }
