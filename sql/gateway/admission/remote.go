package admission

import (
	"bytes"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

const (
	// maxLookups is the number of Gets above which a batch counts as a scan.
	maxLookups = 128
	// lockWait is the time after which a locking read is assumed to wait for its lock, and loses its slot.
	lockWait = 5 * time.Millisecond
)

// Remote admits the batches and query stages of other gateways. They do not share the slots of statements, because
// the statements of two nodes would then wait for each other. It is safe for concurrent use.
type Remote struct {
	next kv.Sender
	// The queues are separate, because a scan can cost as much as a thousand lookups, and a stage can wait for both.
	lookups, scans, stages *Controller
	serve                  atomic.Pointer[ServeFunc]
}

// ServeFunc is rolebudget.Registry.Serve.
type ServeFunc func(ctx context.Context, role uint32, waits bool) (_ context.Context, done func())

// ChargeRoles makes r charge later batches to the budgets of their roles.
func (r *Remote) ChargeRoles(serve ServeFunc) { r.serve.Store(&serve) }

// readsTables reports whether a batch only reads the rows of tables.
func readsTables(b *kvpb.BatchRequest) bool {
	return !slices.ContainsFunc(b.Requests, func(q kvpb.Request) bool {
		isRead := q.Kind == kvpb.Get || q.Kind == kvpb.Scan || q.Kind == kvpb.ReverseScan
		return !isRead || !bytes.HasPrefix(q.Key, keys.TableMin) || keys.IsNotification(q.Key)
	})
}

// NewRemote returns a Remote that passes batches on to next.
func NewRemote(next kv.Sender) *Remote {
	return &Remote{next: next, lookups: NewController(), scans: NewController(), stages: NewController()}
}

// controllerOf returns the controller that admits a batch, or nil if the batch must not wait. Only reads of tables
// wait, and only if their transaction holds no locks, so no other request can be waiting for them.
func (r *Remote) controllerOf(b *kvpb.BatchRequest) *Controller {
	if len(b.Requests) == 0 {
		return nil
	}
	takesFirstLock := b.Opens && b.Requests[0].Kind == kvpb.Get && b.Mode != kvpb.ModeYield
	if !takesFirstLock && !b.IsNonLockingRead() {
		return nil
	}
	c := r.lookups
	for i := range b.Requests {
		q := &b.Requests[i]
		if !bytes.HasPrefix(q.Key, keys.TableMin) || keys.IsNotification(q.Key) {
			return nil
		}
		if q.Kind != kvpb.Get || i >= maxLookups {
			c = r.scans
		}
	}
	return c
}

// Send implements kv.Sender.
func (r *Remote) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	c, serve := r.controllerOf(b), r.serve.Load()
	if b.Role != 0 && serve != nil {
		var done func()
		ctx, done = (*serve)(ctx, uint32(b.Role), readsTables(b))
		defer done()
		if budget.MeterOf(ctx).Throttled() {
			c = nil // Its pauses must not occupy a slot.
		}
	}
	if c == nil {
		return r.next.Send(ctx, b)
	}
	slot, err := c.Admit(ctx, false, nil)
	if err != nil {
		return nil, &kvpb.Error{Detail: &kvpb.UnavailableError{Cause: err.Error()}, Index: -1}
	}
	if b.Requests[0].Lock == kvpb.LockNone {
		defer c.Release(slot)
		return r.next.Send(ctx, b)
	}
	expiry := time.AfterFunc(lockWait, func() { c.Release(slot) })
	response, err := r.next.Send(ctx, b)
	if expiry.Stop() {
		c.Release(slot)
	}
	return response, err
}

// AdmitStage waits until a stage of a distributed query may run. The only error is that of ctx.
func (r *Remote) AdmitStage(ctx context.Context) (release func(), _ error) {
	slot, err := r.stages.Admit(ctx, false, nil)
	if err != nil {
		return nil, err
	}
	return func() { r.stages.Release(slot) }, nil
}

// Statistics returns the figures about waits, summed over the queues.
func (r *Remote) Statistics() (sum Statistics) {
	for _, c := range []*Controller{r.lookups, r.scans, r.stages} {
		s := c.Statistics()
		sum.Waiting += s.Waiting
		sum.Delayed += s.Delayed
		sum.Waited += s.Waited
	}
	return sum
}
