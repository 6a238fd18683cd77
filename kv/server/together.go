package server

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

var _ kv.Committer = (*Server)(nil)

// CommitTogether implements kv.Committer. It is a one-phase commit on several ranges: under the
// latches of all, the range of the record says whether and when the transaction commits, the writes
// become versions at that timestamp, and raftstore has all commands take effect or none.
//
// It waits for no latch or lock, since it holds those of other ranges meanwhile. Whatever is
// unusual is left to the commit that works everywhere.
func (s *Server) CommitTogether(ctx context.Context, batches []*kvpb.BatchRequest) ([]*kvpb.BatchResponse, error) {
	if !s.serving.TryRLock() {
		return nil, nil
	}
	defer s.serving.RUnlock()
	all := make(together, len(batches))
	for i, b := range batches {
		r, err := s.find(b)
		if err != nil {
			return nil, nil
		}
		x := newExecution(s, r, b)
		defer func() {
			x.finish()
			x.release()
			r.leave()
		}()
		all[i], x.together = x, true
		twice := slices.ContainsFunc(all[:i], func(other *execution) bool { return other.replica == r }) // by outdated bounds
		if twice || x.begin() != nil {
			return nil, nil
		}
		if x.shape.grows {
			r.holdBack(ctx)
		}
	}
	responses := make([]*kvpb.BatchResponse, len(all))
	for i, x := range all {
		if x.sequence(ctx) != nil {
			return nil, nil
		}
		responses[i] = x.newResponse()
		x.answers = responses[i].Responses
	}
	parts, err := all.propose()
	if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok && retry.Reason == kvpb.RetrySerializable {
		return nil, all[0].refusal(retry) // it comes again when it has refreshed its reads
	}
	if parts == nil {
		return nil, nil
	}
	for i, x := range all {
		err = errors.Join(err, x.await(ctx, parts[i].Proposal))
		x.complete(responses[i])
	}
	if err != nil {
		return nil, s.wrap(batches[0], &kvpb.AmbiguousResultError{Cause: err.Error()})
	}
	return responses, nil
}

// together are the executions of one commit, that of the record's range first.
type together []*execution

// propose evaluates the batches and proposes their effects. Without parts nothing has happened.
func (all together) propose() (parts []*raftstore.Part, err error) {
	anchor := all[0]
	for _, x := range all {
		defer x.replica.raft.EndWrite(x.beginWrite())
		defer func() { err = x.closeWriter(err) }()
		if err := x.raiseAboveReads(); err != nil {
			return nil, err
		}
		anchor.writeAt = anchor.writeAt.Max(x.writeAt)
	}
	for _, x := range all {
		x.writeAt = anchor.writeAt
		command := &raftstore.Command{}
		if err := x.evaluateWrites(command); err != nil {
			return nil, err
		}
		if x.writeAt != anchor.writeAt || x.record != nil && x.record.Status != kvpb.Pending {
			return nil, nil
		}
		if err := x.underLease(command); err != nil {
			return nil, err
		}
		parts = append(parts, &raftstore.Part{Replica: x.replica.raft, Command: command})
	}
	committed := &kvpb.ResolveArgs{Txn: anchor.txn.TxnMeta, Status: kvpb.Committed}
	for _, x := range all[1:] {
		for i := range x.batch.Requests {
			x.effects.resolved = append(x.effects.resolved, resolution{committed, spanOf(&x.batch.Requests[i])})
		}
	}
	if !anchor.server.store.ProposeTogether(parts) {
		return nil, nil
	}
	return parts, nil
}
