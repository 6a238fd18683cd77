package kv

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Bounds of what a parallel commit has in flight: the record lists it, and a
// recovery looks for each. Beyond them a commit takes two rounds.
const (
	maxInFlightWrites = 1024
	maxInFlightBytes  = 128 << 10 // of keys
)

var errLostWrite = errors.New("the answer to a write of the commit was lost")

// stagedEnd returns the arguments of an EndTxn whose transaction is committed
// once the writes are there too; nil where they must be there before.
func stagedEnd(end *kvpb.EndTxnArgs, writes []kvpb.Request) *kvpb.EndTxnArgs {
	if end == nil || !end.Parallel || len(end.InFlightWrites)+len(writes) > maxInFlightWrites {
		return nil
	}
	staged := *end
	staged.InFlightWrites = slices.Grow(slices.Clone(end.InFlightWrites), len(writes))
	size := 0
	for i := range writes {
		q := &writes[i]
		// An increment's result can't be had again.
		if !isPointWrite(q) || q.Kind == kvpb.Increment {
			return nil
		}
		if size += len(q.Key); size > maxInFlightBytes {
			return nil
		}
		staged.InFlightWrites = append(staged.InFlightWrites, kvpb.SequencedWrite{Key: q.Key, Sequence: q.Sequence})
	}
	return &staged
}

// sendWithEnd sends a transaction's EndTxn, with the writes on its record's
// range, and at the same time the writes on other ranges. If all succeed, the
// transaction that comes back is Staging, and the response to EndTxn says at
// which timestamp: it is committed if no range has moved it above (see
// kv/server/recovery.go).
//
// If something fails after the record was staged, or may have been, the error's
// transaction is Staging. A write that is refused as too old, or moved up, says
// that this attempt can't have committed, unless an answer to it was lost
// before: then it may have been there, the commit recovered by somebody and the
// intent resolved, and what the repeated write has met is its own version. That
// is an *kvpb.AmbiguousResultError.
func (r *Router) sendWithEnd(
	ctx context.Context, b *kvpb.BatchRequest, beside, end *part, pauses *backoff,
) (*kvpb.BatchResponse, error) {
	writes, ending := *b, *b
	writes.Requests, writes.CanForwardReadTimestamp = beside.requests, false
	ending.Requests, ending.CanForwardReadTimestamp = end.requests, false
	type result struct {
		response *kvpb.BatchResponse
		err      error
	}
	results := make(chan result, 1)
	itsPauses := r.newBackoff()
	go func() {
		response, err := r.send(ctx, &writes, &itsPauses)
		results <- result{response, beside.mapIndex(err)}
	}()
	ended, endErr := r.send(ctx, &ending, pauses)
	endErr = end.mapIndex(endErr)
	written := <-results
	if written.err != nil && itsPauses.lost {
		written.err = r.ambiguous(errLostWrite)
	}
	if err := worst([]error{endErr, written.err}); err != nil {
		return nil, r.stagedError(b, err, endErr, ended)
	}
	merged := mergeTxn(written.response.Txn, ended.Txn)
	if itsPauses.lost && ended.Txn != nil && merged != nil && ended.Txn.WriteTimestamp.Less(merged.WriteTimestamp) {
		return nil, r.stagedError(b, r.ambiguous(errLostWrite), nil, ended)
	}
	all := make([]kvpb.Response, len(b.Requests))
	for i, at := range beside.indexes {
		all[at] = written.response.Responses[i]
	}
	for i, at := range end.indexes {
		all[at] = ended.Responses[i]
	}
	return &kvpb.BatchResponse{
		Txn: merged, Now: ended.Now.Max(written.response.Now), Responses: all,
	}, nil
}

// stagedError marks the error of a parallel commit whose record may be staged.
func (r *Router) stagedError(b *kvpb.BatchRequest, err, endErr error, ended *kvpb.BatchResponse) error {
	refusal, refused := errors.AsType[*kvpb.Error](endErr)
	if refused && !errors.As(refusal.Detail, new(*kvpb.AmbiguousResultError)) &&
		(refusal.Txn == nil || refusal.Txn.Status != kvpb.Staging) {
		return err // EndTxn was not carried out
	}
	e, ok := errors.AsType[*kvpb.Error](err)
	if !ok {
		e = &kvpb.Error{Detail: &kvpb.AmbiguousResultError{Cause: err.Error()}, Index: -1, Now: r.config.Clock.Now()}
	}
	marked := *e
	t := b.Txn.Clone()
	if marked.Txn != nil {
		t = mergeTxn(t, marked.Txn).Clone()
	}
	if ended != nil && ended.Txn != nil {
		t = mergeTxn(t, ended.Txn).Clone()
	}
	t.Status = kvpb.Staging
	marked.Txn = t
	return &marked
}
