package rangefeed

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// errGap means that the polls cannot continue, so that the feed must catch up from the history.
var errGap = errors.New("rangefeed: the polls have missed changes")

const (
	// pollPause is the least time between two polls of a range. It makes the batches of a busy range large.
	pollPause = 10 * time.Millisecond
	// maxPolls limits the concurrent polls of an ordered feed, each of which may need a connection.
	maxPolls = 16
	// frontierCost, times the number of ranges, is the least time between two computations of the resolved timestamp.
	frontierCost = 50 * time.Microsecond
)

// part is the share of one range in a feed.
type part struct {
	spans    []kvpb.Span
	cursor   kvpb.ChangeCursor // owned by the goroutine that polls the range
	resolved hlc.Timestamp     // owned by the goroutine of Run
}

// pollResult is the outcome of a poll. The memory of its versions has been reserved.
type pollResult struct {
	*kvpb.Changes
	part *part
	err  error
}

// follow catches up and then polls. It returns nil once the feed's end is known, and errGap if it must start again.
func (f *feed) follow(ctx context.Context) error {
	parts, start, err := f.getCursors(ctx)
	if err == nil {
		err = f.catchUp(ctx, start)
	}
	if err != nil || f.end != hlc.MaxTimestamp {
		return err
	}
	if len(parts) == 0 {
		return hlc.Sleep(ctx, f.Lag)
	}
	defer f.releaseAll()
	var polling sync.WaitGroup
	defer polling.Wait()
	pollCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, slots := make(chan pollResult), make(chan struct{}, maxPolls)
	for _, p := range parts {
		polling.Go(func() { f.pollRange(pollCtx, p, slots, results) })
	}
	return f.receive(ctx, parts, results)
}

// getCursors divides the spans by range. The polls from the parts' cursors return all versions above start.
func (f *feed) getCursors(ctx context.Context) (parts []*part, start hlc.Timestamp, _ error) {
	start = f.target()
	byLog := map[uint64]*part{} // A range has a span in each colocated index.
	for spans := f.Spans; len(spans) > 0; {
		response, err := f.poll(ctx, &kvpb.PollArgs{Spans: spans[:1]})
		if err != nil {
			return nil, start, err
		}
		changes := response.Responses[0].Changes
		p := byLog[changes.Cursor.Log]
		if p == nil {
			p = &part{cursor: changes.Cursor}
			parts, byLog[changes.Cursor.Log] = append(parts, p), p
		}
		for len(spans) > 0 && bytes.Compare(spans[0].Key, changes.End) < 0 {
			span := spans[0]
			p.spans = append(p.spans, kvpb.Span{Key: span.Key, EndKey: keys.Earlier(span.EndKey, changes.End)})
			spans = spans[1:]
			if bytes.Compare(changes.End, span.EndKey) < 0 {
				spans = slices.Concat([]kvpb.Span{{Key: changes.End, EndKey: span.EndKey}}, spans)
			}
		}
		start = start.Max(response.Now)
	}
	return parts, start, nil
}

func (f *feed) poll(ctx context.Context, args *kvpb.PollArgs) (*kvpb.BatchResponse, error) {
	return send(ctx, f.DB,
		&kvpb.BatchRequest{Requests: []kvpb.Request{{Kind: kvpb.PollChanges, Key: args.Spans[0].Key, Poll: args}}})
}

// pollRange polls a range until ctx ends or it has sent an error. An unordered feed waits at the leaseholder for the
// next change. An ordered one gains nothing from that, so it polls only for resolved timestamps.
func (f *feed) pollRange(ctx context.Context, p *part, slots chan struct{}, results chan<- pollResult) {
	for due := time.Now(); ; {
		args, began := &kvpb.PollArgs{Spans: p.spans, Cursor: p.cursor}, time.Now()
		args.Wait = due.Sub(began)
		if args.Wait <= 0 || f.Ordered {
			args.Wait, args.Lag, due = 0, f.Lag, began.Add(f.Interval)
		}
		r := f.pollOnce(ctx, p, args, slots)
		select {
		case results <- r:
		case <-ctx.Done():
			return
		}
		next := began.Add(pollPause)
		if f.Ordered {
			next = due
		}
		if r.err != nil || (!r.More && hlc.Sleep(ctx, time.Until(next)) != nil) {
			return
		}
	}
}

func (f *feed) pollOnce(ctx context.Context, p *part, args *kvpb.PollArgs, slots chan struct{}) pollResult {
	if f.Ordered {
		slots <- struct{}{} // The other polls end with ctx.
		defer func() { <-slots }()
	}
	response, err := f.poll(ctx, args)
	if err != nil {
		return pollResult{err: err}
	}
	changes := response.Responses[0].Changes
	if changes.Gap || !f.reserve(sizeOf(changes.Versions...)) {
		return pollResult{err: errGap}
	}
	p.cursor = changes.Cursor
	return pollResult{Changes: changes, part: p}
}

// receive delivers the results of the polls, and returns as follow does.
func (f *feed) receive(ctx context.Context, parts []*part, results <-chan pollResult) error {
	var waiting []kvpb.Change // for the resolved timestamp, in an ordered feed
	var computed time.Time
	for f.end == hlc.MaxTimestamp {
		var r pollResult
		select {
		case r = <-results:
		case <-ctx.Done():
			return ctx.Err()
		}
		if r.err != nil {
			return r.err
		}
		size := sizeOf(r.Versions...)
		fresh := slices.DeleteFunc(r.Versions, func(c kvpb.Change) bool { return c.Timestamp.LessEq(f.resolved) })
		if f.Ordered {
			waiting, size = append(waiting, fresh...), size-sizeOf(fresh...)
		} else if err := f.deliverAtOnce(ctx, fresh); err != nil || f.end != hlc.MaxTimestamp {
			return err
		}
		f.release(size)
		r.part.resolved = r.part.resolved.Max(r.Resolved)
		if r.Resolved.IsEmpty() || time.Since(computed) < time.Duration(len(parts)-1)*frontierCost {
			continue
		}
		frontier := hlc.MaxTimestamp
		for _, p := range parts {
			frontier = frontier.Min(p.resolved)
		}
		var err error
		if waiting, err = f.advance(ctx, frontier, waiting); err != nil {
			return err
		}
		computed = time.Now()
	}
	return nil
}

// deliverAtOnce delivers the changes of an unordered feed, unless it learns of the feed's end.
func (f *feed) deliverAtOnce(ctx context.Context, changes []kvpb.Change) error {
	if len(changes) == 0 {
		return nil
	}
	latest := slices.MaxFunc(changes, func(a, b kvpb.Change) int { return a.Timestamp.Compare(b.Timestamp) })
	if _, err := f.limit(ctx, latest.Timestamp); err != nil || f.end != hlc.MaxTimestamp {
		return err
	}
	for i := range changes[:min(len(changes), maxRemembered-len(f.delivered))] {
		f.delivered = append(f.delivered, version{string(changes[i].Key), changes[i].Timestamp})
	}
	return f.OnChanges(ctx, Batch{changes: changes})
}

// advance delivers the waiting changes up to a timestamp that all ranges have resolved, and returns the others.
func (f *feed) advance(ctx context.Context, to hlc.Timestamp, waiting []kvpb.Change) ([]kvpb.Change, error) {
	to, err := f.limit(ctx, to)
	if err != nil {
		return nil, err
	}
	var due []kvpb.Change
	waiting = slices.DeleteFunc(waiting, func(c kvpb.Change) bool {
		if to.Less(c.Timestamp) {
			return false
		}
		due = append(due, c)
		return true
	})
	slices.SortFunc(due, compareChanges)
	defer f.release(sizeOf(due...))
	if err := f.deliverSorted(ctx, due); err != nil {
		return nil, err
	}
	return waiting, f.resolve(ctx, to)
}
