package kv

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// RouterConfig configures a Router.
type RouterConfig struct {
	Node  kvpb.NodeID
	Local Sender // this node's kv/server; may be set later with SetLocal
	// Remote returns the sender for another node, or false if the node is unknown.
	Remote func(kvpb.NodeID) (Sender, bool)
	// FirstRange returns the best known descriptor of the first range, which holds the meta records.
	FirstRange func() (kvpb.RangeDescriptor, bool)
	Clock      *hlc.Clock
	Logger     *slog.Logger // may be nil
	// ClosedLag returns the minimum age of a timestamp for a follower read. If it is nil, all reads go to the
	// leaseholder.
	ClosedLag func() time.Duration
	// Distance returns the relative distance to another node. If it is nil, all nodes are equally far.
	Distance func(kvpb.NodeID) float64
	// RetryTimeout is how long a batch is retried while its range is unavailable. The default is 30 s.
	RetryTimeout time.Duration
}

// Router is a Sender that routes each batch to the leaseholders of its ranges, like CockroachDB's DistSender. A
// historical read goes to the nearest replica first. The router retries a batch when it is known to have had no effect:
// the lease is elsewhere, the range has split or moved, a node is unreachable, or the range has no leader yet.
//
// Send returns a replica's *kvpb.Error, the context's error, or a *kvpb.Error with one of these details:
//   - *kvpb.UnavailableError if the retries time out or the range's circuit breaker is open.
//   - *kvpb.AmbiguousResultError if the response to a write that cannot be retried safely was lost.
type Router struct {
	config   RouterConfig
	local    atomic.Pointer[Sender]
	cache    *rangeCache
	breakers breakers
}

// NewRouter returns a router with an empty range cache.
func NewRouter(c RouterConfig) *Router {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.RetryTimeout == 0 {
		c.RetryTimeout = 30 * time.Second
	}
	r := &Router{config: c, cache: &rangeCache{}}
	if c.Local != nil {
		r.SetLocal(c.Local)
	}
	return r
}

// SetLocal sets the sender that serves this node's ranges.
func (r *Router) SetLocal(s Sender) { r.local.Store(&s) }

// OpenBreakers returns the number of ranges whose circuit breakers are open.
func (r *Router) OpenBreakers() int { return r.breakers.openCount() }

// Learn adds range descriptors and leaseholders to the range cache.
func (r *Router) Learn(infos ...kvpb.RangeInfo) {
	for _, info := range infos {
		r.cache.insert(info)
	}
}

// LearnLeaseholder makes sure that the range of a key has a lease, unless its leaseholder is already cached. It ignores
// errors, which the next request to the range will meet too.
func (r *Router) LearnLeaseholder(ctx context.Context, key []byte) {
	if known := r.cache.lookup(key); known == nil || known.leaseholder.Node == 0 {
		_, _ = r.Send(ctx, &kvpb.BatchRequest{
			Header: kvpb.Header{Gateway: r.config.Node}, Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: key}},
		})
	}
}

// CachedLeaseholder returns the node that is believed to have the lease for a key, or 0.
func (r *Router) CachedLeaseholder(key []byte) kvpb.NodeID {
	if known := r.cache.lookup(key); known != nil {
		return known.leaseholder.Node
	}
	return 0
}

// ForgetLeaseholder makes CachedLeaseholder return 0 for a key, until a request has found the leaseholder again. It
// returns false if that was so already.
func (r *Router) ForgetLeaseholder(key []byte) bool {
	known := r.cache.lookup(key)
	if known == nil || known.leaseholder.Node == 0 {
		return false
	}
	r.cache.setLeaseholder(known, kvpb.ReplicaDescriptor{})
	return true
}

// errResplit means that the batch had no effect and must be split by range again.
var errResplit = errors.New("the range has changed")

// Place is the part of a span that lies in one range, with the range's leaseholder node, or 0 if that is unknown.
type Place struct {
	kvpb.Span
	Node kvpb.NodeID
}

// Places splits a span by the cached range boundaries. Each key is in exactly one place, even if the cache changes
// during the call. The boundaries and nodes may be outdated. The error is a *kvpb.UnavailableError if a range cannot be
// found, or one of Send.
func (r *Router) Places(ctx context.Context, span kvpb.Span) ([]Place, error) {
	var places []Place
	for bytes.Compare(span.Key, span.EndKey) < 0 {
		known, err := r.find(ctx, span.Key)
		if err != nil {
			return nil, err
		}
		place := Place{span, known.leaseholder.Node}
		place.EndKey, err = known.partEnd(&kvpb.Request{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey})
		if err != nil {
			return nil, err
		}
		places, span.Key = append(places, place), place.EndKey
	}
	return places, nil
}

// find returns the range that contains key, from the cache or from the meta range.
func (r *Router) find(ctx context.Context, key []byte) (*cachedRange, error) {
	if known := r.cache.lookup(key); known != nil {
		return known, nil
	}
	first, ok := r.config.FirstRange()
	if !ok {
		return nil, &kvpb.UnavailableError{Cause: "this node has not heard yet where the first range is"}
	}
	if first.Contains(key) {
		if known := r.cache.insert(kvpb.RangeInfo{Descriptor: first}); known != nil {
			return known, nil
		}
		if string(key) < string(keys.MetaMax) {
			return newCachedRange(&first, kvpb.ReplicaDescriptor{}), nil
		}
		// The first range's descriptor predates a split, so consult the meta range.
	}
	found, current, err := r.readMeta(ctx, key, r.config.Clock.Now().Add(-metaLag))
	if err == nil && !current {
		found, _, err = r.readMeta(ctx, key, hlc.Timestamp{})
	}
	if err == nil && found == nil {
		return nil, &kvpb.UnavailableError{Cause: fmt.Sprintf("no range is known to hold key %x", key)}
	}
	return found, err
}

// metaLag is how far in the past the meta range is read first. Every range change writes to it, and a current read
// would wait for all such writes in flight after the key.
const metaLag = 100 * time.Millisecond

// readMeta looks up the range that contained key at a timestamp (zero for now) in the meta range. It returns nil if
// there is none. current is false if nothing was found or the cache has a newer descriptor for a part of the range.
func (r *Router) readMeta(
	ctx context.Context, key []byte, at hlc.Timestamp,
) (found *cachedRange, current bool, err error) {
	response, err := r.Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{MaxKeys: 16, Timestamp: at},
		Requests: []kvpb.Request{{
			Kind: kvpb.Scan, Key: keys.Meta(keys.Next(keys.Address(key))), EndKey: keys.MetaMax,
		}},
	})
	if err != nil {
		return nil, false, err
	}
	// Of the records that contain the key, use the one with the highest generation. The others belong to ranges that
	// were merged away, and will be deleted.
	var next *kvpb.RangeDescriptor // the first range that ends after the key
	for _, row := range response.Responses[0].Rows {
		var d kvpb.RangeDescriptor
		if err := d.Unmarshal(row.Value); err != nil {
			return nil, false, fmt.Errorf("directory entry %x: %w", row.Key, err)
		}
		known := r.cache.insert(kvpb.RangeInfo{Descriptor: d})
		if d.Contains(key) && (found == nil || found.descriptor.Generation < d.Generation) {
			found, current = known, known != nil
			if found == nil {
				// The cache has a newer descriptor for a part of the range. The replica that we ask will correct the
				// rest.
				found = newCachedRange(&d, kvpb.ReplicaDescriptor{})
			}
		}
		if next == nil {
			next = &d
		}
	}
	if found == nil && next != nil {
		found = r.askNeighbor(ctx, key, next)
		return found, found != nil, nil
	}
	return found, current, nil
}

// askNeighbor finds a range that is missing from the meta range because it has just been split and the right-hand range
// has published its descriptor first. Both have replicas on the same stores, so it asks those. It returns nil if none
// of them knows the range.
func (r *Router) askNeighbor(ctx context.Context, key []byte, next *kvpb.RangeDescriptor) *cachedRange {
	// A batch without a range ID goes to whichever replica contains the key.
	question := &kvpb.BatchRequest{
		Header: kvpb.Header{Gateway: r.config.Node}, Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: key}},
	}
	for _, replica := range next.Replicas {
		var info kvpb.RangeInfo
		response, _, err := r.sendTo(ctx, replica, question)
		if err == nil && len(response.Ranges) > 0 {
			info = response.Ranges[0]
		} else if redirect, ok := errors.AsType[*kvpb.NotLeaseholderError](err); ok {
			info = kvpb.RangeInfo{Descriptor: redirect.Descriptor, Leaseholder: redirect.Leaseholder}
		}
		if !info.Descriptor.Contains(key) {
			continue
		}
		if known := r.cache.insert(info); known != nil {
			return known
		}
		return newCachedRange(&info.Descriptor, info.Leaseholder)
	}
	return nil
}

// backoff is the retry state of a batch.
type backoff struct {
	wait time.Duration
	end  time.Time
	// lost is set if the batch was resent after an attempt whose outcome is unknown.
	lost bool
}

// The mean backoff grows to failoverPause within a few retries, and to maxPause if the outage outlasts a failover. A
// client waits up to that much longer than a range is unavailable.
const (
	failoverPause = 40 * time.Millisecond
	maxPause      = 150 * time.Millisecond
)

// pause waits before the next attempt. It fails if ctx ends or RetryTimeout has passed.
func (r *Router) pause(ctx context.Context, b *backoff, cause error) error {
	now := time.Now()
	if b.end.IsZero() {
		b.end, b.wait = now.Add(r.config.RetryTimeout), 5*time.Millisecond
	}
	if now.After(b.end) {
		return r.unavailable(cause)
	}
	wait := b.wait/2 + rand.N(b.wait)
	waited := r.config.RetryTimeout - b.end.Sub(now)
	b.wait = min(2*b.wait, max(failoverPause, waited/25), maxPause)
	return hlc.Sleep(ctx, wait)
}

func (r *Router) unavailable(cause error) error {
	if e, ok := errors.AsType[*kvpb.UnavailableError](cause); ok {
		return &kvpb.Error{Detail: e, Index: -1, Now: r.config.Clock.Now()}
	}
	return &kvpb.Error{Detail: &kvpb.UnavailableError{Cause: cause.Error()}, Index: -1, Now: r.config.Clock.Now()}
}

// attempts is the order in which a range's replicas are tried.
type attempts struct {
	replicas []kvpb.ReplicaDescriptor
	tried    int
}

// canUseFollower reports whether a batch only reads at a timestamp that is probably closed.
func (r *Router) canUseFollower(b *kvpb.BatchRequest) bool {
	if r.config.ClosedLag == nil || !b.IsNonLockingRead() {
		return false
	}
	at := b.Timestamp
	if b.Txn != nil {
		at = b.Txn.ReadTimestamp.Max(b.Txn.UncertaintyLimit)
	}
	return !at.IsEmpty() && at.WallTime+int64(r.config.ClosedLag()) <= r.config.Clock.PhysicalNow()
}

// nearest returns the order of replicas for a follower read. The local replica comes first. Without one, the replicas
// are sorted by distance, with the leaseholder first among equals.
func (r *Router) nearest(known *cachedRange) attempts {
	a := r.order(known)
	own := slices.IndexFunc(a.replicas, func(d kvpb.ReplicaDescriptor) bool { return d.Node == r.config.Node })
	switch {
	case own >= 0:
		a.prefer(a.replicas[own])
	case r.config.Distance != nil:
		slices.SortStableFunc(a.replicas, func(x, y kvpb.ReplicaDescriptor) int {
			return cmp.Compare(r.config.Distance(x.Node), r.config.Distance(y.Node))
		})
	}
	return a
}

func (r *Router) order(known *cachedRange) attempts {
	var a attempts
	add := func(d kvpb.ReplicaDescriptor) {
		for _, have := range a.replicas {
			if have.Store == d.Store {
				return
			}
		}
		a.replicas = append(a.replicas, d)
	}
	if known.leaseholder.Store != 0 {
		add(known.leaseholder)
	}
	for _, d := range known.descriptor.Replicas {
		if d.Node == r.config.Node && d.Type != kvpb.Learner {
			add(d)
		}
	}
	for _, d := range known.descriptor.Replicas {
		if d.Type != kvpb.Learner {
			add(d)
		}
	}
	return a
}

func (a *attempts) next() (kvpb.ReplicaDescriptor, bool) {
	if a.tried == len(a.replicas) {
		return kvpb.ReplicaDescriptor{}, false
	}
	a.tried++
	return a.replicas[a.tried-1], true
}

// prefer makes d the next replica to try. It returns false if d has already been tried.
func (a *attempts) prefer(d kvpb.ReplicaDescriptor) bool {
	for i, have := range a.replicas {
		if have.Store != d.Store {
			continue
		}
		if i < a.tried {
			return false
		}
		a.replicas[i], a.replicas[a.tried] = a.replicas[a.tried], a.replicas[i]
		return true
	}
	a.replicas = append(a.replicas, d)
	last := len(a.replicas) - 1
	a.replicas[last], a.replicas[a.tried] = a.replicas[a.tried], a.replicas[last]
	return true
}

// notSent is implemented by sender errors that guarantee that nothing was sent.
type notSent interface{ NotSent() bool }

var errUnknownNode = &kvpb.UnavailableError{Cause: "the node of the replica is not known"}

// sendTo sends a batch to one replica's node. sent is false if the batch cannot have arrived.
func (r *Router) sendTo(
	ctx context.Context, d kvpb.ReplicaDescriptor, b *kvpb.BatchRequest,
) (response *kvpb.BatchResponse, sent bool, err error) {
	var to Sender
	if d.Node == r.config.Node {
		if local := r.local.Load(); local != nil {
			to = *local
		}
	} else if remote, ok := r.config.Remote(d.Node); ok {
		to, b.Role = remote, int64(budget.RoleOf(ctx))
	}
	if to == nil {
		return nil, false, errUnknownNode
	}
	response, err = to.Send(ctx, b)
	if n, ok := errors.AsType[interface {
		error
		notSent
	}](err); ok && n.NotSent() {
		return nil, false, err
	}
	return response, true, err
}

// sendToRange sends a single-range batch to the leaseholder. A follower read may be served by any replica, even while
// the range has no leaseholder.
func (r *Router) sendToRange(
	ctx context.Context, b *kvpb.BatchRequest, known *cachedRange, pauses *backoff,
) (*kvpb.BatchResponse, error) {
	if invariants.Enabled && !within(b.Requests, &known.descriptor.RangeDescriptor) {
		invariants.Violated("a batch is sent to range %d, which does not contain all its keys", known.descriptor.Range)
	}
	routed := *b
	routed.AnyReplica = r.canUseFollower(b)
	var order attempts
	if routed.AnyReplica {
		order = r.nearest(known)
	} else {
		if err := r.breakers.admit(&known.descriptor.RangeDescriptor, time.Now()); err != nil {
			return nil, r.unavailable(err)
		}
		order = r.order(known)
	}
	routed.Range, routed.Generation = known.descriptor.Range, known.descriptor.Generation
	if routed.Gateway == 0 {
		routed.Gateway = r.config.Node
	}
	var last error
	for {
		replica, more := order.next()
		if !more {
			// All replicas refused, so the range may have moved to other nodes.
			r.cache.evict(known)
			if err := r.breakers.failed(&known.descriptor.RangeDescriptor, time.Now(), last); err != nil {
				return nil, r.unavailable(err)
			}
			if err := r.pause(ctx, pauses, last); err != nil {
				return nil, err
			}
			return nil, errResplit
		}
		response, sent, err := r.sendTo(ctx, replica, &routed)
		if err == nil {
			if invariants.Enabled && len(response.Responses) != len(b.Requests) {
				invariants.Violated("%d requests have %d responses", len(b.Requests), len(response.Responses))
			}
			if err := r.config.Clock.Update(response.Now); err != nil {
				// This node's clock is behind, so a read may have missed acknowledged writes.
				if b.IsNonLockingRead() {
					return nil, r.unavailable(err)
				}
				return nil, r.ambiguous(err)
			}
			r.Learn(response.Ranges...)
			kvpb.ReportBatch(ctx, replica.Node, response.Contention)
			if response.LockWaitTime > 0 && kvpb.MeterOf(ctx) != nil {
				kvpb.MeterOf(ctx).LockWaitNanos.Add(int64(response.LockWaitTime))
			}
			if routed.AnyReplica {
				return response, nil // A follower read says nothing about the lease.
			}
			r.breakers.succeeded(known.descriptor.Range)
			if known.leaseholder.Store != replica.Store {
				r.cache.setLeaseholder(known, replica)
			}
			return response, nil
		}
		last = err
		if detail, ok := errors.AsType[*kvpb.Error](err); ok {
			_ = r.config.Clock.Update(detail.Now) // The error is valid whatever the time is.
			kvpb.ReportBatch(ctx, replica.Node, detail.Contention)
			if err := r.handleReplicaError(ctx, detail, &routed, known, &order, pauses); err != nil {
				return nil, err
			}
			if err := ctx.Err(); err != nil {
				return nil, err // Every replica would report a canceled batch as unavailable.
			}
			continue
		}
		if !sent {
			if known.leaseholder.Store == replica.Store {
				known = r.cache.setLeaseholder(known, kvpb.ReplicaDescriptor{})
			}
			continue
		}
		if !isIdempotent(&routed) && !faultinject.Broken(faultinject.AmbiguousIsNotRetried) {
			return nil, r.ambiguous(err)
		}
		pauses.lost = true
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if known.leaseholder.Store == replica.Store {
			known = r.cache.setLeaseholder(known, kvpb.ReplicaDescriptor{})
		}
	}
}

// handleReplicaError handles a replica's error. It returns nil if the next replica should be tried.
func (r *Router) handleReplicaError(
	ctx context.Context, e *kvpb.Error, b *kvpb.BatchRequest, known *cachedRange, order *attempts, pauses *backoff,
) error {
	switch detail := e.Detail.(type) {
	case *kvpb.NotLeaseholderError:
		// If the range has changed, its leaseholder knows which range now has the keys.
		r.Learn(kvpb.RangeInfo{Descriptor: detail.Descriptor, Leaseholder: detail.Leaseholder})
		if detail.Leaseholder.Store != 0 && order.prefer(detail.Leaseholder) {
			r.cache.setLeaseholder(known, detail.Leaseholder)
		}
		return nil
	case *kvpb.RangeNotFoundError:
		return nil
	case *kvpb.RangeKeyMismatchError:
		r.cache.evict(known)
		r.Learn(detail.Ranges...)
		// Retry immediately if the error taught us a newer descriptor, because during many splits of one range the
		// cache is several steps behind. Otherwise the error's information is outdated too, so back off.
		if now := r.cache.lookup(detail.Requested.Key); now != nil &&
			now.descriptor.Generation > known.descriptor.Generation && ctx.Err() == nil {
			return errResplit
		}
		if err := r.pauseAfterMove(ctx, pauses, detail); err != nil {
			return err
		}
		return errResplit
	case *kvpb.UnavailableError:
		return nil
	case *kvpb.AmbiguousResultError:
		if !isIdempotent(b) {
			return e
		}
		pauses.lost = true
		return nil
	default:
		return e
	}
}

// pauseAfterMove is like pause, but does not wait before the first retry.
func (r *Router) pauseAfterMove(ctx context.Context, pauses *backoff, cause error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if pauses.end.IsZero() {
		pauses.end, pauses.wait = time.Now().Add(r.config.RetryTimeout), time.Millisecond
		return nil
	}
	return r.pause(ctx, pauses, cause)
}

func (r *Router) ambiguous(cause error) error {
	return &kvpb.Error{
		Detail: &kvpb.AmbiguousResultError{Cause: cause.Error()},
		Index:  -1,
		Now:    r.config.Clock.Now(),
	}
}

// isIdempotent reports whether a batch with an unknown outcome can be sent again. That is the case for reads, for
// writes with a transaction sequence number, which a replica recognizes, and for the idempotent requests of the
// transaction protocol.
func isIdempotent(b *kvpb.BatchRequest) bool {
	for i := range b.Requests {
		switch q := &b.Requests[i]; q.Kind {
		case kvpb.Put, kvpb.ConditionalPut, kvpb.Delete, kvpb.DeleteRange:
			if b.Txn == nil {
				return false
			}
		case kvpb.Increment, kvpb.AllocateSequence:
			return false
		case kvpb.EndTxn:
			if q.EndTxn == nil || (q.EndTxn.Commit && q.EndTxn.Prepare == nil) {
				return false
			}
		}
	}
	return true
}

// InOneRange reports whether the range cache shows that one range has both keys.
func (r *Router) InOneRange(first, last []byte) bool {
	known := r.cache.lookup(first)
	return known != nil && known.descriptor.Contains(last)
}
