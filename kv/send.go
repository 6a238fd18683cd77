package kv

import (
	"bytes"
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// maxParallel limits the number of ranges to which one batch is sent concurrently.
const maxParallel = 16

var errEmptyBatch = &kvpb.Error{Detail: &kvpb.RequestError{Message: "a batch without requests"}, Index: -1}

// Send implements Sender. It splits the batch by range and sends each part to its range, normally in parallel. If the
// batch ends a transaction and spans ranges, the EndTxn is sent after or alongside the other parts (see sendThenEnd). A
// batch with a limit on keys or bytes visits its ranges one after another, unless it consists of lookups (see
// areLookups).
func (r *Router) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if len(b.Requests) == 0 {
		return nil, errEmptyBatch
	}
	if invariants.Enabled {
		assertRoutable(b.Requests)
	}
	var pauses backoff
	if len(b.Requests) >= 2*fewLookups && runtime.GOMAXPROCS(0) > 1 && r.areLookups(b) {
		// Split the lookups even if they are on one range, to use several processors. See spread.
		response, err := r.sendSplit(ctx, b, &pauses)
		if _, unsent := err.(*kvpb.UnavailableError); !unsent && !errors.Is(err, errResplit) {
			return response, err
		}
	}
	return r.send(ctx, b, &pauses)
}

// send is Send for a part of a batch that shares the batch's retry backoff.
func (r *Router) send(ctx context.Context, b *kvpb.BatchRequest, pauses *backoff) (*kvpb.BatchResponse, error) {
	for {
		first, err := r.find(ctx, b.Requests[0].Key)
		if err == nil {
			var response *kvpb.BatchResponse
			if within(b.Requests, &first.descriptor.RangeDescriptor) {
				response, err = r.sendToRange(ctx, b, first, pauses)
			} else {
				response, err = r.sendSplit(ctx, b, pauses)
			}
			if err == nil {
				return response, nil
			}
		}
		if unavailable, ok := err.(*kvpb.UnavailableError); ok { // The range lookup failed, so nothing was sent.
			err = r.pause(ctx, pauses, unavailable)
			if err == nil {
				continue
			}
		}
		if !errors.Is(err, errResplit) {
			return nil, err
		}
	}
}

func within(requests []kvpb.Request, d *kvpb.RangeDescriptor) bool {
	for i := range requests {
		if q := &requests[i]; bounded(q) {
			if !d.ContainsRequest(q) {
				return false
			}
		} else if !d.Contains(q.Key) {
			return false
		}
	}
	return true
}

var errSpansIndexes = &kvpb.Error{
	Detail: &kvpb.RequestError{Message: "the span of a request enters or leaves a colocated index"}, Index: -1,
}

// isRoutable reports whether a span request that touches a group of colocated indexes can be divided among its ranges.
// See keys.MayShareSpan.
func isRoutable(q *kvpb.Request) bool {
	return q.Kind == kvpb.VerifyProtection || kvpb.Span{Key: q.Key, EndKey: q.EndKey}.InOneIndex()
}

// assertRoutable finds the requests that would fail once their group has been divided.
func assertRoutable(requests []kvpb.Request) {
	for i := range requests {
		q := &requests[i]
		touchesGroup := keys.GroupOf(q.Key) != nil || keys.GroupOf(q.EndKey) != nil
		if bounded(q) && touchesGroup && !isRoutable(q) {
			invariants.Violated("a request of kind %d from %x to %x leaves a colocated index", q.Kind, q.Key, q.EndKey)
		}
	}
}

// partEnd returns the end of the first part of a span request that begins in the range.
func (r *cachedRange) partEnd(q *kvpb.Request) ([]byte, error) {
	end := r.descriptor.RequestEnd(q)
	if bytes.Compare(q.EndKey, end) <= 0 {
		return q.EndKey, nil
	}
	if !r.descriptor.Bounds().IsContiguous() && !isRoutable(q) {
		return nil, errSpansIndexes
	}
	return end, nil
}

// spanEnd returns the end key of a span request, or nil for a point request.
func spanEnd(q *kvpb.Request) []byte {
	switch q.Kind {
	case kvpb.Scan, kvpb.ReverseScan, kvpb.DeleteRange, kvpb.ResolveIntentRange, kvpb.RefreshRange, kvpb.GarbageCollect,
		kvpb.AddSSTable, kvpb.VerifyProtection, kvpb.Backfill, kvpb.PersistLocks, kvpb.RenewLocks:
		return q.EndKey
	default:
		return nil
	}
}

// sendSplit sends a batch that spans several ranges.
func (r *Router) sendSplit(ctx context.Context, b *kvpb.BatchRequest, pauses *backoff) (*kvpb.BatchResponse, error) {
	last := len(b.Requests) - 1
	if b.Requests[last].Kind == kvpb.EndTxn && last > 0 {
		return r.sendThenEnd(ctx, b, pauses)
	}
	if response, err := r.sendFirstParts(ctx, b, pauses); response != nil || err != nil {
		return response, err
	}
	// All ranges must read at the same timestamp, so none may forward it by itself.
	stamped := *b
	stamped.CanForwardReadTimestamp = false
	if b.Txn == nil && b.Timestamp.IsEmpty() {
		stamped.Timestamp = r.config.Clock.Now()
	}
	if b.InOrder {
		stamped.Wait = kvpb.WaitError
	}
	b = &stamped
	limited := b.MaxKeys > 0 || b.TargetBytes > 0
	if limited && !r.areLookups(b) {
		return r.sendBounded(ctx, b, pauses)
	}
	parts, err := r.splitByRange(ctx, b)
	if err != nil {
		return nil, err
	}
	if limited {
		parts = spread(parts, len(b.Requests))
	}
	if len(parts) == 1 {
		// The ranges have changed since the caller looked them up.
		if err := r.pauseAfterMove(ctx, pauses, errResplit); err != nil {
			return nil, err
		}
		return nil, errResplit
	}
	// The ranges answer in parallel, so they share the limit.
	stamped.GetBytes = min(b.GetBytes, max(b.GetBytes/int64(len(parts)), minGetBytes))
	var response *kvpb.BatchResponse
	if limited {
		response, err = r.sendLookups(ctx, b, parts, pauses)
	} else {
		response, err = r.sendParts(ctx, b, parts, pauses)
	}
	if err != nil && b.InOrder && isConflict(err) {
		return nil, &OutOfOrderError{err}
	}
	if err == nil && spentOnLaterGets(b, response) {
		return r.sendBounded(ctx, b, pauses)
	}
	return response, err
}

// sendFirstParts ends each scan that has its own limit at the end of its first range, so that the batch can be sent as
// lookups. It returns neither a response nor an error if that changes nothing.
func (r *Router) sendFirstParts(
	ctx context.Context, b *kvpb.BatchRequest, pauses *backoff,
) (*kvpb.BatchResponse, error) {
	if len(b.Requests) < 2 || !hasOwnLimit(&b.Requests[0]) {
		return nil, nil
	}
	clipped, rests := *b, map[int]*kvpb.Span{}
	clipped.Requests = slices.Clone(b.Requests)
	for i, q := range b.Requests {
		part, rest, err := r.firstPart(ctx, q)
		if err != nil {
			return nil, err
		}
		if rest != nil && hasOwnLimit(&q) {
			clipped.Requests[i], rests[i] = part, rest
		}
	}
	if len(rests) == 0 {
		return nil, nil
	}
	response, err := r.send(ctx, &clipped, pauses)
	if err != nil {
		return nil, err
	}
	for i, rest := range rests {
		a := &response.Responses[i]
		a.Resume = joinResume(b.Requests[i].Kind, a.Resume, rest)
	}
	return response, nil
}

// OutOfOrderError means that a batch with kvpb.Header.InOrder has met a conflict on one of its ranges. It may have
// locked any of its keys.
type OutOfOrderError struct{ Conflict error }

func (e *OutOfOrderError) Error() string {
	return "could not lock all ranges at once: " + e.Conflict.Error()
}

// isConflict reports whether a locking read that has failed with err could succeed after a wait or a refresh.
func isConflict(err error) bool {
	return errors.As(err, new(*kvpb.LockNotAvailableError)) || errors.As(err, new(*kvpb.WriteTooOldError)) ||
		errors.As(err, new(*kvpb.UncertaintyError))
}

// minGetBytes is the least share of a batch's GetBytes that a range gets.
const minGetBytes = 64 << 10

// spentOnLaterGets reports whether one of the first Gets of a batch was postponed, which can be because the ranges
// spent GetBytes on later ones (see visitingOrder). The sender uses the answers only up to the first postponed Get, so
// it might never make progress.
func spentOnLaterGets(b *kvpb.BatchRequest, response *kvpb.BatchResponse) bool {
	return b.GetBytes > 0 && b.Requests[0].Lock == kvpb.LockNone &&
		slices.ContainsFunc(response.Responses[:min(len(b.Requests), fewLookups)],
			func(a kvpb.Response) bool { return a.Resume != nil })
}

// areLookups reports whether a batch with a byte limit consists of several non-locking reads that each lie within one
// range, as lookup joins and IN lists send them. Such a batch can be sent in parallel, because the byte limit allows it
// to stop early at any point.
func (r *Router) areLookups(b *kvpb.BatchRequest) bool {
	if len(b.Requests) < 2 || b.TargetBytes == 0 {
		return false
	}
	var known *cachedRange
	for i := range b.Requests {
		q := &b.Requests[i]
		isLookup := q.Kind == kvpb.Get || q.Kind == kvpb.Scan || hasOwnLimit(q)
		if !isLookup || q.Lock != kvpb.LockNone || q.Fragment != nil {
			return false
		}
		if known == nil || !known.descriptor.Contains(q.Key) {
			known = r.cache.lookup(q.Key)
		}
		if known == nil || !within(b.Requests[i:i+1], &known.descriptor.RangeDescriptor) {
			return false
		}
	}
	return true
}

// fewLookups is the number of lookups that take about as long as handing them to another processor. maxSpread is the
// most processors that one batch uses.
const (
	fewLookups = 32
	maxSpread  = 4
)

// spread splits the parts that have more than one processor's share of a batch's lookups.
func spread(parts []*part, lookups int) (cut []*part) {
	share := max(fewLookups, 1+lookups/min(runtime.GOMAXPROCS(0), maxSpread))
	for _, p := range parts {
		for len(p.requests) >= share+fewLookups/2 {
			cut = append(cut, &part{known: p.known, requests: p.requests[:share], indexes: p.indexes[:share]})
			p.requests, p.indexes = p.requests[share:], p.indexes[share:]
		}
		cut = append(cut, p)
	}
	return cut
}

// sendLookups sends all parts in parallel, each with its share of the limits. The results after the first incomplete
// scan are discarded and returned as resume spans.
func (r *Router) sendLookups(
	ctx context.Context, b *kvpb.BatchRequest, parts []*part, pauses *backoff,
) (*kvpb.BatchResponse, error) {
	requests, n := 0, int64(len(parts))
	for _, p := range parts {
		requests += len(p.requests)
	}
	// There are more requests than before if a range has just been split.
	if requests > len(b.Requests) || (b.MaxKeys > 0 && b.MaxKeys < n) {
		return r.sendBounded(ctx, b, pauses)
	}
	shared := *b
	shared.MaxKeys, shared.TargetBytes = b.MaxKeys/n, max(b.TargetBytes/n, 1)
	response, err := r.sendParts(ctx, &shared, parts, pauses)
	if err != nil {
		return nil, err
	}
	ended := false
	for i := range b.Requests {
		q, a := &b.Requests[i], &response.Responses[i]
		if ended && bounded(q) {
			*a = kvpb.Response{Resume: &kvpb.Span{Key: q.Key, EndKey: q.EndKey}}
		}
		ended = ended || (a.Resume != nil && !hasOwnLimit(q))
	}
	return response, nil
}

// sendThenEnd sends a transaction's writes on other ranges first, and then its EndTxn together with the writes on the
// range of its record. Those become committed versions without first being intents. For a parallel commit, it sends
// both at once (sendWithEnd).
func (r *Router) sendThenEnd(ctx context.Context, b *kvpb.BatchRequest, pauses *backoff) (*kvpb.BatchResponse, error) {
	before, end, err := r.splitEnd(ctx, b)
	if err != nil {
		return nil, err
	}
	if staged := stagedEnd(b.Requests[len(b.Requests)-1].EndTxn, before.requests); staged != nil {
		end.requests[len(end.requests)-1].EndTxn = staged
		return r.sendWithEnd(ctx, b, &before, &end, pauses)
	}
	early := *b
	early.Requests, early.CanForwardReadTimestamp = before.requests, false
	response, err := r.send(ctx, &early, pauses)
	if err != nil {
		return nil, before.mapIndex(err)
	}
	late := *b
	late.Requests = end.requests
	if response.Txn != nil {
		late.Txn = response.Txn
	}
	ended, err := r.send(ctx, &late, pauses)
	if err != nil {
		err = end.mapIndex(err)
		if e, ok := errors.AsType[*kvpb.Error](err); ok && e.Txn == nil {
			moved := *e
			moved.Txn = response.Txn
			return nil, &moved
		}
		return nil, err
	}
	all := make([]kvpb.Response, len(b.Requests))
	for i, at := range before.indexes {
		all[at] = response.Responses[i]
	}
	for i, at := range end.indexes {
		all[at] = ended.Responses[i]
	}
	response.Txn = mergeTxn(response.Txn, ended.Txn)
	response.Now = response.Now.Max(ended.Now)
	response.Responses = all
	return response, nil
}

// splitEnd splits a multi-range batch that ends with EndTxn into the requests that must precede the EndTxn and those
// that accompany it. Neither part is empty.
func (r *Router) splitEnd(ctx context.Context, b *kvpb.BatchRequest) (before, end part, err error) {
	last := len(b.Requests) - 1
	if end.known, err = r.find(ctx, b.Requests[last].Key); err != nil {
		return before, end, err
	}
	d := &end.known.descriptor.RangeDescriptor
	together := true
	for i := range b.Requests[:last] {
		// Requests that may overlap must keep their order.
		together = together && (isPointWrite(&b.Requests[i]) || !touches(&b.Requests[i], d))
	}
	for i := range b.Requests {
		if q := &b.Requests[i]; i == last || (together && d.Contains(q.Key)) {
			end.add(*q, i)
		} else {
			before.add(*q, i)
		}
	}
	if len(before.requests) == 0 {
		// The ranges have changed since the caller looked them up.
		return before, end, errResplit
	}
	return before, end, nil
}

func isPointWrite(q *kvpb.Request) bool {
	switch q.Kind {
	case kvpb.Put, kvpb.ConditionalPut, kvpb.Delete, kvpb.Increment:
		return true
	default:
		return false
	}
}

// touches reports whether a request overlaps a range.
func touches(q *kvpb.Request, d *kvpb.RangeDescriptor) bool {
	end := spanEnd(q)
	if len(end) == 0 {
		return d.Contains(q.Key)
	}
	return d.Bounds().Overlaps(kvpb.Span{Key: q.Key, EndKey: end}.Bounds())
}

// sendBounded sends the requests one by one, each range by range in its scan direction, until the batch's limit is
// reached.
func (r *Router) sendBounded(ctx context.Context, b *kvpb.BatchRequest, pauses *backoff) (*kvpb.BatchResponse, error) {
	total := &kvpb.BatchResponse{Timestamp: b.Timestamp, Responses: make([]kvpb.Response, len(b.Requests))}
	maxKeys, targetBytes := b.MaxKeys, b.TargetBytes
	txn, gotBytes := b.Txn, int64(0)
	for i := range b.Requests {
		q := b.Requests[i]
		if b.GetBytes > 0 && gotBytes >= b.GetBytes {
			total.Responses[i].Resume = &kvpb.Span{Key: q.Key}
			continue
		}
		for {
			hasAllKeys, hasAllBytes := b.MaxKeys > 0 && maxKeys <= 0, b.TargetBytes > 0 && targetBytes <= 0
			if (hasAllKeys || hasAllBytes) && bounded(&q) {
				rest := kvpb.Span{Key: q.Key, EndKey: q.EndKey}
				total.Responses[i].Resume = &rest
				break
			}
			part, rest, err := r.firstPart(ctx, q)
			if err != nil {
				return nil, err
			}
			one := *b
			one.Txn, one.Requests, one.MaxKeys, one.TargetBytes = txn, []kvpb.Request{part}, maxKeys, targetBytes
			response, err := r.send(ctx, &one, pauses)
			if err != nil {
				return nil, indexed(err, i)
			}
			txn = mergeTxn(txn, response.Txn)
			total.Now, total.Guarantees = total.Now.Max(response.Now), append(total.Guarantees, response.Guarantees...)
			got := &response.Responses[0]
			maxKeys -= int64(len(got.Rows))
			gotBytes += int64(len(got.Value))
			if part.Kind == kvpb.DeleteRange || part.Kind == kvpb.ResolveIntentRange {
				maxKeys -= got.NumKeys - int64(len(got.Rows))
			}
			for _, row := range got.Rows {
				targetBytes -= int64(len(row.Key) + len(row.Value))
			}
			appendResponse(&total.Responses[i], got)
			// The results of a pushed-down fragment on different ranges cannot be concatenated.
			if got.Resume != nil || (rest != nil && q.Fragment != nil) {
				total.Responses[i].Resume = joinResume(part.Kind, got.Resume, rest)
				if !hasOwnLimit(&q) {
					maxKeys, targetBytes = exhaust(b, maxKeys, targetBytes)
				}
				break
			}
			if rest == nil {
				break
			}
			q.Key, q.EndKey = rest.Key, rest.EndKey
			q.Buffer = nil // The buffer holds the rows of the previous range.
		}
	}
	total.Txn = txn
	return total, nil
}

// exhaust marks the batch's limit as reached. A range has stopped early, so later requests must not run either.
func exhaust(b *kvpb.BatchRequest, maxKeys, targetBytes int64) (int64, int64) {
	if b.MaxKeys > 0 {
		return 0, targetBytes
	}
	return maxKeys, 0
}

func bounded(q *kvpb.Request) bool { return len(spanEnd(q)) > 0 }

// hasOwnLimit reports whether a scan may stop early without ending its batch. See kvpb.Scan.
func hasOwnLimit(q *kvpb.Request) bool { return q.RowLimit() > 0 }

// joinResume returns the resume span of a scan from the rest of the current range (which may be nil) and the span of
// the following ranges.
func joinResume(kind kvpb.Kind, left, behind *kvpb.Span) *kvpb.Span {
	if left == nil {
		return behind
	}
	joined := *left
	if behind != nil {
		if kind == kvpb.ReverseScan {
			joined.Key = behind.Key
		} else {
			joined.EndKey = behind.EndKey
		}
	}
	return &joined
}

// firstPart splits a request into the part on the first range that it visits and the rest.
func (r *Router) firstPart(ctx context.Context, q kvpb.Request) (part kvpb.Request, rest *kvpb.Span, err error) {
	if !bounded(&q) {
		return q, nil, nil
	}
	// The last range of a reverse scan is searched from the front, because the range cache and the meta range are
	// ordered by end key. Its descriptor's start is of no use. That may predate a split of which only the left half is
	// known, and send would then divide the same request again without end.
	for part = q; ; {
		known, err := r.find(ctx, part.Key)
		if err != nil {
			return q, nil, err
		}
		end, err := known.partEnd(&part)
		if err != nil || bytes.Equal(end, q.EndKey) {
			return part, rest, err
		}
		if q.Kind != kvpb.ReverseScan {
			part.EndKey = end
			return part, &kvpb.Span{Key: end, EndKey: q.EndKey}, nil
		}
		part.Key, rest = end, &kvpb.Span{Key: q.Key, EndKey: end}
	}
}

// part is the portion of a batch that lies in one range.
type part struct {
	known    *cachedRange
	requests []kvpb.Request
	indexes  []int // of the requests in the original batch
}

func (p *part) add(q kvpb.Request, index int) {
	p.requests = append(p.requests, q)
	p.indexes = append(p.indexes, index)
}

// mapIndex translates an error's request index to the original batch.
func (p *part) mapIndex(err error) error {
	if e, ok := errors.AsType[*kvpb.Error](err); ok && e.Index >= 0 && int(e.Index) < len(p.indexes) {
		return indexed(err, p.indexes[e.Index])
	}
	return err
}

// visitingOrder returns the indexes of the requests in their original order. Many non-locking Gets are sorted by key
// instead, so that consecutive reads reuse the same SSTable and index block.
func visitingOrder(requests []kvpb.Request) []int {
	order, gets := make([]int, len(requests)), len(requests) >= fewLookups
	for i := range requests {
		order[i], gets = i, gets && requests[i].Kind == kvpb.Get && requests[i].Lock == kvpb.LockNone
	}
	if gets {
		slices.SortFunc(order, func(a, b int) int { return bytes.Compare(requests[a].Key, requests[b].Key) })
	}
	return order
}

// splitByRange splits the batch's requests at range boundaries. Within each part they are in visitingOrder.
func (r *Router) splitByRange(ctx context.Context, b *kvpb.BatchRequest) ([]*part, error) {
	// An outdated descriptor gets a part of its own. The replica that receives it corrects the cache.
	type version struct {
		id         kvpb.RangeID
		generation int64
	}
	var parts []*part
	byRange := map[version]*part{}
	var p *part // the part of the previous request
	for done, i := range visitingOrder(b.Requests) {
		q := b.Requests[i]
		for {
			if p == nil || !p.known.descriptor.Contains(q.Key) {
				known, err := r.find(ctx, q.Key)
				if err != nil {
					return nil, err
				}
				v := version{known.descriptor.Range, known.descriptor.Generation}
				p = byRange[v]
				if p == nil {
					room := (len(b.Requests) - done) >> min(len(parts), 16)
					p = &part{known: known, requests: make([]kvpb.Request, 0, room), indexes: make([]int, 0, room)}
					byRange[v] = p
					parts = append(parts, p)
				}
			}
			if !bounded(&q) || p.known.descriptor.ContainsRequest(&q) {
				p.add(q, i)
				break
			}
			end, err := p.known.partEnd(&q)
			if err != nil {
				return nil, err
			}
			q.Fragment = nil
			cut := q
			cut.EndKey, q.Key = end, end
			p.add(cut, i)
		}
	}
	return parts, nil
}

// sendParts sends the parts in parallel and combines the responses. It waits for all of them even after an error,
// because the other parts still take effect.
func (r *Router) sendParts(
	ctx context.Context, b *kvpb.BatchRequest, parts []*part, pauses *backoff,
) (*kvpb.BatchResponse, error) {
	responses := make([]*kvpb.BatchResponse, len(parts))
	failures := make([]error, len(parts))
	theirs := make([]backoff, len(parts))
	sendOne := func(i int) {
		p := parts[i]
		one := *b
		one.Requests = p.requests
		responses[i], failures[i] = r.send(ctx, &one, &theirs[i])
		failures[i] = p.mapIndex(failures[i])
	}
	switch b.Requests[0].Kind {
	case kvpb.ResolveIntent, kvpb.FinalizeTxn, kvpb.DeleteTxn:
		r.expectWrites(b.Requests)
	}
	var running sync.WaitGroup
	slots := make(chan struct{}, maxParallel)
	isCharged := budget.RoleOf(ctx) != 0
	// Local parts that are short and do not wait are not worth a goroutine.
	own := []int{0}
	few := (len(b.Requests) < fewLookups && b.TargetBytes > 0) || b.Requests[0].Kind == kvpb.AnnounceCommit
	for i := 1; i < len(parts); i++ {
		if few && parts[i].known.leaseholder.Node == r.config.Node {
			own = append(own, i)
			continue
		}
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			if isCharged {
				defer budget.Join(ctx)()
			}
			sendOne(i)
		})
	}
	for _, i := range own {
		sendOne(i)
	}
	running.Wait()
	for i := range theirs {
		pauses.lost = pauses.lost || theirs[i].lost
	}
	if err := worst(failures); err != nil {
		return nil, err
	}
	total := &kvpb.BatchResponse{Txn: b.Txn, Timestamp: b.Timestamp, Responses: make([]kvpb.Response, len(b.Requests))}
	// A reverse scan returns the rows of the last range first.
	order := slices.Clone(parts)
	byPart := map[*part]*kvpb.BatchResponse{}
	for i, p := range parts {
		byPart[p] = responses[i]
		total.Txn = mergeTxn(total.Txn, responses[i].Txn)
		total.Now = total.Now.Max(responses[i].Now)
		total.Guarantees = append(total.Guarantees, responses[i].Guarantees...)
	}
	slices.SortStableFunc(order, func(a, b *part) int {
		// Sort by end key, because the start key of an outdated descriptor may be arbitrarily low.
		return bytes.Compare(a.known.descriptor.End, b.known.descriptor.End)
	})
	for _, p := range order {
		for i, index := range p.indexes {
			if b.Requests[index].Kind != kvpb.ReverseScan {
				appendResponse(&total.Responses[index], &byPart[p].Responses[i])
			}
		}
	}
	for i := range total.Responses {
		// A batch without limits stops early only because of a request's own limit.
		if resume := total.Responses[i].Resume; resume != nil {
			total.Responses[i].Resume = &kvpb.Span{Key: resume.Key, EndKey: b.Requests[i].EndKey}
		}
	}
	for _, p := range slices.Backward(order) {
		for i, index := range p.indexes {
			if b.Requests[index].Kind == kvpb.ReverseScan {
				appendResponse(&total.Responses[index], &byPart[p].Responses[i])
			}
		}
	}
	return total, nil
}

// appendResponse adds the next range's response to the combined response of a request.
func appendResponse(to, next *kvpb.Response) {
	rows, numKeys, found, resume := to.Rows, to.NumKeys, to.Found, to.Resume
	revisions := append(to.Revisions, next.Revisions...)
	*to = *next
	to.Revisions = revisions
	if resume != nil {
		// An earlier range stopped early, so everything after it must be visited again.
		to.Resume = resume
	}
	if len(rows) > 0 {
		to.Rows = append(rows, next.Rows...)
	}
	to.NumKeys += numKeys
	to.Found = to.Found || found
}

// worst returns the error that best describes the outcome of the whole batch.
func worst(failures []error) error {
	var chosen error
	rank := func(err error) int {
		switch {
		case err == nil:
			return 0
		case errors.As(err, new(*kvpb.AmbiguousResultError)):
			return 5
		case errors.As(err, new(*kvpb.TransactionAbortedError)):
			return 4
		case errors.As(err, new(*kvpb.TransactionRetryError)), errors.As(err, new(*kvpb.UncertaintyError)),
			errors.As(err, new(*kvpb.WriteTooOldError)):
			return 2
		case errors.As(err, new(*kvpb.Error)):
			return 3
		default:
			return 1
		}
	}
	for _, err := range failures {
		if rank(err) > rank(chosen) {
			chosen = err
		}
	}
	return chosen
}

func indexed(err error, i int) error {
	if e, ok := errors.AsType[*kvpb.Error](err); ok && e.Index >= 0 {
		moved := *e
		moved.Index = int32(i)
		return &moved
	}
	return err
}

// mergeTxn combines the transaction states that two ranges returned. It takes the later timestamps and the union of the
// observed timestamps.
func mergeTxn(a, b *kvpb.Transaction) *kvpb.Transaction {
	if a == nil || b == nil || a == b {
		if b != nil {
			return b
		}
		return a
	}
	merged := b.Clone()
	merged.WriteTimestamp = a.WriteTimestamp.Max(b.WriteTimestamp)
	merged.ReadTimestamp = a.ReadTimestamp.Max(b.ReadTimestamp)
	merged.Status = max(a.Status, b.Status)
	for _, o := range a.ObservedTimestamps {
		observe(merged, o)
	}
	return merged
}

// observe records a node's clock reading in a transaction. The earliest reading is kept.
func observe(t *kvpb.Transaction, o kvpb.ObservedTimestamp) {
	i, found := slices.BinarySearchFunc(t.ObservedTimestamps, o.Node,
		func(have kvpb.ObservedTimestamp, node kvpb.NodeID) int {
			return int(have.Node) - int(node)
		})
	if !found {
		t.ObservedTimestamps = slices.Insert(t.ObservedTimestamps, i, o)
	} else if o.Timestamp.Less(t.ObservedTimestamps[i].Timestamp) {
		t.ObservedTimestamps[i].Timestamp = o.Timestamp
	}
}
