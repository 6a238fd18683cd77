package server

import (
	"bytes"
	"context"
	"sort"
	"time"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// This file serves kvpb.PollChanges. A poll that resolves a timestamp is an ordinary read at that timestamp: its latch
// waits for the writes in flight, it pushes the transactions of pending intents, and the timestamp cache keeps later
// writes above it. It proposes nothing, so an idle range stays quiescent.

// These constants bound the arguments of a poll and the size of its result.
const (
	maxPollWait  = 2 * time.Second
	maxPollLag   = 30 * time.Second
	maxPollBytes = 1 << 20
)

// pollChanges waits for a change and then executes the poll.
func (s *Server) pollChanges(ctx context.Context, r *replica, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if err := inspectBatch(b).err; err != nil {
		return nil, err
	}
	args := b.Requests[0].Poll
	if applied := r.changes.idle(args.Cursor); applied != nil && args.Wait > 0 {
		timer := time.NewTimer(min(args.Wait, maxPollWait))
		defer timer.Stop()
		select {
		case <-applied:
		case <-timer.C:
		case <-s.ctx.Done():
			return nil, errStopping
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	stamped := *b
	if args.Lag > 0 {
		stamped.Timestamp = hlc.Timestamp{WallTime: max(1, s.Clock.PhysicalNow()-int64(min(args.Lag, maxPollLag)))}
	}
	x := newExecution(s, r, &stamped)
	defer x.release()
	response, err := x.run(ctx)
	if err != nil {
		return nil, x.refusal(err)
	}
	// These intents are overdue, and their coordinator may have died. The next poll tries again after a failure.
	var requests []kvpb.Request
	for _, intent := range x.unresolved.Some {
		requests = append(requests, kvpb.Request{Kind: kvpb.ResolveIntent, Key: intent.Key, Resolve: intent.Args})
	}
	if err := s.sendResolutions(ctx, requests); err != nil {
		s.Logger.Debug("failed to resolve intents for a rangefeed", "range", r.raft.Range(), "error", err)
	}
	return response, nil
}

// checkPoll returns an error unless a batch with a PollChanges is well formed.
func checkPoll(b *kvpb.BatchRequest, r *kvpb.Request) error {
	if len(b.Requests) > 1 || b.Txn != nil || r.Poll == nil || len(r.Poll.Spans) == 0 ||
		!bytes.Equal(r.Key, r.Poll.Spans[0].Key) {
		return malformed("a poll must be alone in a non-transactional batch, and begin at its first span")
	}
	return nil
}

// polledSpan returns a span that contains the range's watched keys.
func (x *execution) polledSpan(r *kvpb.Request) kvpb.Span {
	end := r.Poll.Spans[len(r.Poll.Spans)-1].EndKey
	return kvpb.Span{Key: r.Key, EndKey: keys.Earlier(end, x.replica.bounds().Extent().EndKey)}
}

// declarePoll declares the latch of a poll that resolves a timestamp, and the intents that it has met.
func (x *execution) declarePoll(q *concurrency.Request, r *kvpb.Request) {
	if r.Poll.Lag == 0 {
		return
	}
	q.Latches = append(q.Latches, concurrency.Latch{Span: x.polledSpan(r), Timestamp: x.readAt})
	for _, key := range x.met {
		q.Locks = append(q.Locks, concurrency.LockAccess{Span: kvpb.Span{Key: key}})
	}
}

// poll evaluates PollChanges. It reads the log after the engine view has been pinned, so the log has the version of
// every intent that the view no longer has.
func (x *execution) poll(r *kvpb.Request, a *kvpb.Response) error {
	d := x.replica.raft.Descriptor()
	entries, end, gap := x.replica.changes.read(r.Poll.Cursor, x.lease.Sequence, d.Generation)
	c := &kvpb.Changes{Cursor: end, Gap: gap, End: d.Bounds().SpanEnd(r.Key)}
	a.Changes = c
	if gap {
		return nil
	}
	if r.Poll.Lag > 0 {
		var err error
		if c.Resolved, err = x.resolveTimestamp(r); err != nil {
			return err
		}
	}
	size, stopped := 0, false
	for i, e := range entries {
		if !watches(r.Poll.Spans, kvpb.Span{Key: e.Key, EndKey: e.end}) {
			continue
		}
		if e.end != nil {
			a.Changes = &kvpb.Changes{Cursor: end, Gap: true, End: c.End}
			return nil
		}
		if !stopped {
			change, found, err := x.reader.Change(e.Version)
			if err != nil {
				return err
			}
			if found && size < maxPollBytes {
				c.Versions = append(c.Versions, change)
				size += len(change.Key) + len(change.Value) + len(change.Previous) + changeOverhead
				continue
			}
			stopped, c.Cursor.Position, c.More = true, r.Poll.Cursor.Position+uint64(i), found
		}
		if c.Resolved.IsEmpty() {
			break
		}
		c.Resolved = c.Resolved.Min(e.Timestamp.Prev())
	}
	return nil
}

// resolveTimestamp returns the highest timestamp up to the batch's at or below which no intent will become a version.
func (x *execution) resolveTimestamp(r *kvpb.Request) (hlc.Timestamp, error) {
	whole, bounds := x.polledSpan(r), x.replica.bounds()
	x.unresolved = mvcc.Unresolved{}
	for _, span := range r.Poll.Spans {
		if !bounds.Contains(span.Key) {
			continue
		}
		span.EndKey = keys.Earlier(span.EndKey, bounds.SpanEnd(span.Key))
		if err := x.reader.FindUnresolved(span, x.readOptions(r), &x.unresolved); err != nil {
			return hlc.Timestamp{}, err
		}
	}
	x.replica.reads.add(whole, x.readAt, x.id)
	if oldest := x.unresolved.Oldest; !oldest.IsEmpty() {
		return oldest.Prev(), nil
	}
	return x.readAt, nil
}

// watches reports whether some sorted spans have a key in common with s.
func watches(spans []kvpb.Span, s kvpb.Span) bool {
	i := sort.Search(len(spans), func(i int) bool { return bytes.Compare(s.Key, spans[i].EndKey) < 0 })
	return i < len(spans) && touch(spans[i], s)
}
