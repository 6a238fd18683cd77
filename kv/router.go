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

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
	"github.com/cairndb/cairn/txn/hlc"
)

// RouterConfig is what a Router stands on.
type RouterConfig struct {
	Node  kvpb.NodeID
	Local Sender // this node's kv/server; may be set later with SetLocal
	// Remote returns the sender of another node, false if it isn't known.
	Remote func(kvpb.NodeID) (Sender, bool)
	// FirstRange returns the best known descriptor of the range that holds the
	// directory of ranges.
	FirstRange func() (kvpb.RangeDescriptor, bool)
	Clock      *hlc.Clock
	Logger     *slog.Logger // nil: none
	// ClosedLag is how old a moment is, at least, that replicas without the lease may
	// answer reads of; nil: all reads go to the leaseholders.
	ClosedLag func() time.Duration
	// Distance says how far another node is away; nil: all are as far.
	Distance func(kvpb.NodeID) float64
	// Patience is how long a batch is tried again while its range is
	// unavailable; 0: 30 s.
	Patience time.Duration
}

// Router is a Sender that brings each batch to the leaseholders of the ranges
// that its keys lie in; reads of the past go to the nearest replicas, and from there to
// the leaseholder if need be. It tries again by itself where nothing can have
// happened: another replica holds the lease, the range was split or has moved,
// a node can't be reached, the range has no leader for a moment.
//
// Errors, besides what the replicas say (*kvpb.Error): *kvpb.Error with
// *kvpb.UnavailableError when patience is exhausted or a range was not served for
// a while (see breaker), with
// *kvpb.AmbiguousResultError when a write that must not be repeated was lost on
// its way, or the context's.
type Router struct {
	config   RouterConfig
	local    atomic.Pointer[Sender]
	cache    *rangeCache
	breakers breakers
}

// NewRouter returns a router that knows no range yet.
func NewRouter(c RouterConfig) *Router {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Patience == 0 {
		c.Patience = 30 * time.Second
	}
	r := &Router{config: c, cache: &rangeCache{}}
	if c.Local != nil {
		r.SetLocal(c.Local)
	}
	return r
}

// SetLocal says who serves the ranges of this node.
func (r *Router) SetLocal(s Sender) {
	r.local.Store(&s)
	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()
	r.cache.expecter, _ = s.(Expecter)
}

// Unserved returns how many ranges were not served for so long that requests to
// them fail at once.
func (r *Router) Unserved() int { return r.breakers.openCount() }

// Learn takes in news about ranges from elsewhere.
func (r *Router) Learn(infos ...kvpb.RangeInfo) {
	for _, info := range infos {
		r.cache.insert(info)
	}
}

// errDivideAgain: the range does not hold all the keys of the batch any more;
// nothing took effect.
var errDivideAgain = errors.New("the range has changed")

// Place is the keys of a span that one range holds, and the node that serves it; 0: not known.
type Place struct {
	kvpb.Span
	Node kvpb.NodeID
}

// Places divides a span by what this node has heard of its ranges. Each key is in exactly one place,
// also where what was heard is of different times and overlaps; all else may have changed.
func (r *Router) Places(ctx context.Context, span kvpb.Span) ([]Place, error) {
	var places []Place
	for bytes.Compare(span.Key, span.EndKey) < 0 {
		known, err := r.find(ctx, span.Key)
		if err != nil {
			return nil, err
		}
		place := Place{span, known.leaseholder.Node}
		if bytes.Compare(known.descriptor.End, span.EndKey) < 0 {
			place.EndKey = known.descriptor.End
		}
		places, span.Key = append(places, place), place.EndKey
	}
	return places, nil
}

// find returns the range that holds key.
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
		// The descriptor is from before a split; the directory knows better.
	}
	found, current, err := r.readDirectory(ctx, key, r.config.Clock.Now().Add(-directoryLag))
	if err == nil && !current {
		found, _, err = r.readDirectory(ctx, key, hlc.Timestamp{})
	}
	if err == nil && found == nil {
		return nil, &kvpb.UnavailableError{Cause: fmt.Sprintf("no range is known to hold key %x", key)}
	}
	return found, err
}

// directoryLag is how far in the past the directory is read at first. It is written to
// whenever a range changes, and a read of the present waits for all those writes
// that are under way behind the key.
const directoryLag = 100 * time.Millisecond

// readDirectory returns the range that held a key at a timestamp (zero: now), as the
// directory has it; nil for none. current is false where nothing is known by that, or
// something newer of a part of the range.
func (r *Router) readDirectory(
	ctx context.Context, key []byte, at hlc.Timestamp,
) (found *cachedRange, current bool, err error) {
	response, err := r.Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{MaxKeys: 16, Timestamp: at},
		Requests: []kvpb.Request{{
			Kind: kvpb.Scan, Key: keys.Meta(keys.Next(key)), EndKey: keys.MetaMax,
		}},
	})
	if err != nil {
		return nil, false, err
	}
	// Among the entries that hold the key, the one of the highest generation: the
	// others are of ranges that were merged away, and will be removed.
	var next *kvpb.RangeDescriptor // the first after the key, or that holds it
	for _, row := range response.Responses[0].Rows {
		var d kvpb.RangeDescriptor
		if err := d.Unmarshal(row.Value); err != nil {
			return nil, false, fmt.Errorf("directory entry %x: %w", row.Key, err)
		}
		known := r.cache.insert(kvpb.RangeInfo{Descriptor: d})
		if d.Contains(key) && (found == nil || found.descriptor.Generation < d.Generation) {
			if found, current = known, known != nil; found == nil {
				// Something newer is known of a part of it; whoever we ask there
				// knows the rest.
				found = newCachedRange(&d, kvpb.ReplicaDescriptor{})
			}
		}
		if next == nil {
			next = &d
		}
	}
	if found == nil && next != nil {
		found = r.askBeside(ctx, key, next)
		return found, found != nil, nil
	}
	return found, current, nil
}

// askBeside finds a range that the directory does not tell of: it was just split, and
// the part behind it has published itself first. Both are on the same stores, and
// these know what they have. It returns nil where they don't.
func (r *Router) askBeside(ctx context.Context, key []byte, next *kvpb.RangeDescriptor) *cachedRange {
	// Without a range's id it is for the one that holds the key.
	question := &kvpb.BatchRequest{
		Header: kvpb.Header{Gateway: r.config.Node}, Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: key}},
	}
	for _, replica := range next.Replicas {
		var info kvpb.RangeInfo
		response, _, err := r.sendTo(ctx, replica, question)
		if err == nil && len(response.Ranges) > 0 {
			info = response.Ranges[0]
		} else if elsewhere, ok := errors.AsType[*kvpb.NotLeaseholderError](err); ok {
			info = kvpb.RangeInfo{Descriptor: elsewhere.Descriptor, Leaseholder: elsewhere.Leaseholder}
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

// backoff spaces attempts.
type backoff struct {
	wait time.Duration
	end  time.Time
	// lost: an attempt may have taken effect without our hearing of it, and the
	// batch was sent again.
	lost bool
}

func (r *Router) newBackoff() backoff { return backoff{} }

// maxPause is the mean of the pauses once there were a few: a client waits that
// much longer than a range is unavailable.
const maxPause = 150 * time.Millisecond

// pause waits before the next attempt; it fails when ctx or patience ends.
func (r *Router) pause(ctx context.Context, b *backoff, cause error) error {
	now := time.Now()
	if b.end.IsZero() {
		b.end, b.wait = now.Add(r.config.Patience), 5*time.Millisecond
	}
	if now.After(b.end) {
		return r.unavailable(cause)
	}
	timer := time.NewTimer(b.wait/2 + rand.N(b.wait))
	defer timer.Stop()
	b.wait = min(2*b.wait, maxPause)
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *Router) unavailable(cause error) error {
	if e, ok := errors.AsType[*kvpb.UnavailableError](cause); ok {
		return &kvpb.Error{Detail: e, Index: -1, Now: r.config.Clock.Now()}
	}
	return &kvpb.Error{Detail: &kvpb.UnavailableError{Cause: cause.Error()}, Index: -1, Now: r.config.Clock.Now()}
}

// attempts is the order in which a range's replicas are asked.
type attempts struct {
	replicas []kvpb.ReplicaDescriptor
	tried    int
}

// readsPast reports whether a batch reads what any replica may know for good by now.
func (r *Router) readsPast(b *kvpb.BatchRequest) bool {
	if r.config.ClosedLag == nil || !b.OnlyReads() {
		return false
	}
	at := b.Timestamp
	if b.Txn != nil {
		at = b.Txn.ReadTimestamp.Max(b.Txn.UncertaintyLimit)
	}
	return !at.IsEmpty() && at.WallTime+int64(r.config.ClosedLag()) <= r.config.Clock.PhysicalNow()
}

// nearest is order for a batch that any replica may answer: this node's own comes first.
// Where it has none it is the nearest node's, and of those that are as far the
// leaseholder.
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

// prefer makes d the next to be asked; false if it was asked already.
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

// notSent is implemented by errors of senders that say that nothing was sent.
type notSent interface{ NotSent() bool }

var errUnknownNode = &kvpb.UnavailableError{Cause: "the node of the replica is not known"}

// sendTo sends to one replica's node. sent is false if nothing can have arrived.
func (r *Router) sendTo(
	ctx context.Context, d kvpb.ReplicaDescriptor, b *kvpb.BatchRequest,
) (response *kvpb.BatchResponse, sent bool, err error) {
	var to Sender
	if d.Node == r.config.Node {
		if local := r.local.Load(); local != nil {
			to = *local
		}
	} else if remote, ok := r.config.Remote(d.Node); ok {
		to = remote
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

// sendToRange brings a batch, all of whose keys lie in a range, to the range's
// leaseholder, or to another replica that can answer it: also while nobody holds the
// lease.
func (r *Router) sendToRange(
	ctx context.Context, b *kvpb.BatchRequest, known *cachedRange, pauses *backoff,
) (*kvpb.BatchResponse, error) {
	routed := *b
	routed.AnyReplica = r.readsPast(b)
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
			// Everybody refused: the range may have moved away altogether.
			r.cache.evict(known)
			if err := r.breakers.failed(&known.descriptor.RangeDescriptor, time.Now(), last); err != nil {
				return nil, r.unavailable(err)
			}
			if err := r.pause(ctx, pauses, last); err != nil {
				return nil, err
			}
			return nil, errDivideAgain
		}
		response, sent, err := r.sendTo(ctx, replica, &routed)
		if err == nil {
			r.config.Clock.Update(response.Now)
			r.Learn(response.Ranges...)
			if response.Waited > 0 && kvpb.MeterOf(ctx) != nil {
				kvpb.MeterOf(ctx).Waited.Add(int64(response.Waited))
			}
			if routed.AnyReplica {
				return response, nil // it says nothing of the lease
			}
			r.breakers.succeeded(known.descriptor.Range)
			if known.leaseholder.Store != replica.Store {
				r.cache.setLeaseholder(known, replica)
			}
			return response, nil
		}
		last = err
		if detail, ok := errors.AsType[*kvpb.Error](err); ok {
			r.config.Clock.Update(detail.Now)
			if err := r.refused(ctx, detail, &routed, known, &order, pauses); err != nil {
				return nil, err
			}
			if err := ctx.Err(); err != nil {
				return nil, err // a canceled batch is unavailable everywhere
			}
			continue
		}
		if !sent {
			if known.leaseholder.Store == replica.Store {
				known = r.cache.setLeaseholder(known, kvpb.ReplicaDescriptor{})
			}
			continue
		}
		if !repeatable(&routed) && !rule.Broken(rule.UnknownIsNotRepeated) {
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

// refused decides what to do about what a replica said: nil to ask the next
// one of order.
func (r *Router) refused(
	ctx context.Context, e *kvpb.Error, b *kvpb.BatchRequest, known *cachedRange, order *attempts, pauses *backoff,
) error {
	switch detail := e.Detail.(type) {
	case *kvpb.NotLeaseholderError:
		// If the range has changed, its leaseholder knows what has become of the
		// keys.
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
		// Who learns what has become of the keys asks there at once: beside many
		// splits of one range he is behind several of them. News that are outdated
		// themselves lead nowhere.
		if now := r.cache.lookup(detail.Requested.Key); now != nil &&
			now.descriptor.Generation > known.descriptor.Generation && ctx.Err() == nil {
			return errDivideAgain
		}
		if err := r.pauseAfterMove(ctx, pauses, detail); err != nil {
			return err
		}
		return errDivideAgain
	case *kvpb.UnavailableError:
		return nil
	case *kvpb.AmbiguousResultError:
		if !repeatable(b) {
			return e
		}
		pauses.lost = true
		return nil
	default:
		return e
	}
}

// pauseAfterMove lets the first few corrections pass at once.
func (r *Router) pauseAfterMove(ctx context.Context, pauses *backoff, cause error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if pauses.end.IsZero() {
		pauses.end, pauses.wait = time.Now().Add(r.config.Patience), time.Millisecond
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

// repeatable reports whether a batch whose fate is unknown can be sent again:
// it writes nothing, or only what carries a sequence number of a transaction
// (a replica knows those again) or is of the protocol's own idempotent kinds.
func repeatable(b *kvpb.BatchRequest) bool {
	for i := range b.Requests {
		switch q := &b.Requests[i]; q.Kind {
		case kvpb.Put, kvpb.Delete:
			if b.Txn == nil {
				return false
			}
		case kvpb.ConditionalPut, kvpb.DeleteRange, kvpb.Increment, kvpb.Draw:
			return false
		case kvpb.EndTxn:
			if q.EndTxn == nil || q.EndTxn.Commit {
				return false
			}
		}
	}
	return true
}
