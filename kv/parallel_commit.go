package kv

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// These constants limit the in-flight writes of a parallel commit, because the transaction record lists them and
// recovery queries each one. A larger commit takes two rounds.
const (
	maxInFlightWrites = 1024
	maxInFlightBytes  = 128 << 10 // of keys
)

var errLostWrite = errors.New("the response to a write of the commit was lost")

// stagedEnd returns the EndTxn arguments for a parallel commit with the given writes. It returns nil if the writes must
// succeed before the EndTxn is sent.
func stagedEnd(end *kvpb.EndTxnArgs, writes []kvpb.Request) *kvpb.EndTxnArgs {
	if end == nil || !end.Parallel || len(end.InFlightWrites)+len(writes) > maxInFlightWrites {
		return nil
	}
	staged := *end
	staged.InFlightWrites = slices.Grow(slices.Clone(end.InFlightWrites), len(writes))
	size := 0
	for i := range writes {
		q := &writes[i]
		// An increment is not idempotent, so its result cannot be recovered.
		if !isPointWrite(q) || q.Kind == kvpb.Increment {
			return nil
		}
		size += len(q.Key)
		if size > maxInFlightBytes {
			return nil
		}
		staged.InFlightWrites = append(staged.InFlightWrites, kvpb.SequencedWrite{Key: q.Key, Sequence: q.Sequence})
	}
	return &staged
}

// sendWithEnd performs a parallel commit. It sends the EndTxn, with the writes on the record's range, concurrently with
// the writes on other ranges. If all succeed, the returned transaction is Staging, and the EndTxn response has the
// staging timestamp. The transaction is committed if no range pushed a write above that timestamp (see
// kv/server/txn_recovery.go).
//
// If a request fails after the record was or may have been staged, the error's transaction is Staging. A write that is
// pushed or refused as too old normally proves that this attempt did not commit. That is not true if an earlier
// response to the write was lost. The first write may have succeeded, another transaction may have recovered the commit
// and resolved the intent, and the retry may have met its own version. The result is then *kvpb.AmbiguousResultError.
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
	var itsPauses backoff
	r.expectWrites(b.Requests)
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

// stagedError marks the error of a parallel commit whose record may have been staged.
func (r *Router) stagedError(b *kvpb.BatchRequest, err, endErr error, ended *kvpb.BatchResponse) error {
	refusal, refused := errors.AsType[*kvpb.Error](endErr)
	isCertain := refused && !errors.As(refusal.Detail, new(*kvpb.AmbiguousResultError))
	if isCertain && (refusal.Txn == nil || refusal.Txn.Status != kvpb.Staging) {
		return err // The EndTxn was not applied.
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
