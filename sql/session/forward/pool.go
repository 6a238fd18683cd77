package forward

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Cluster is what forwarding needs to know of the other nodes. It must be safe for concurrent use.
type Cluster interface {
	// Leaseholder returns the node that is believed to have the lease for a key, or 0. It does no I/O.
	Leaseholder(key []byte) kvpb.NodeID
	// DoubtLeaseholder discards that belief, and looks for the leaseholder in the background.
	DoubtLeaseholder(key []byte)
	// IsFit reports whether a node is healthy, is not draining and runs this version.
	IsFit(kvpb.NodeID) bool
	// Dial opens a connection for a Link. It is closed when the node stops answering, or the relay does. That is the
	// node through which it bypasses a broken network link, or 0.
	Dial(context.Context, kvpb.NodeID) (_ net.Conn, relay kvpb.NodeID, _ error)
	// WhileResponsive returns a context that ends when a node stops answering.
	WhileResponsive(kvpb.NodeID) context.Context
}

const (
	// idleTime is how long an unused link, and the delegate at its end, is kept at least.
	idleTime = time.Minute
	// maxSpareLinks limits the links to one node that belong to no session.
	maxSpareLinks = 64
)

// Pool holds the links that a gateway has opened, and knows which nodes to avoid. It is safe for concurrent use.
type Pool struct {
	Cluster Cluster
	Clock   *hlc.Clock
	// Forwarded counts the transactions that delegates have accepted, and Lost those whose link has broken.
	Forwarded, Lost atomic.Int64

	mu     sync.Mutex // guards the fields below
	open   map[*PooledLink]struct{}
	spare  map[kvpb.NodeID][]*PooledLink
	paused map[kvpb.NodeID]time.Time
	closed bool
}

// PooledLink is the gateway's end of a Link. Its user must hold a claim while it has a transaction at the delegate.
type PooledLink struct {
	*Link
	// Relay is as in Cluster.Dial.
	Node, Relay kvpb.NodeID

	pool *Pool
	mu   sync.Mutex // guards the fields below
	// used is set if the link has been claimed since expiry last ran.
	claimed, used bool
	expiry        *time.Timer
	// request is the context of the delegate's last Request, and cancelRequest ends it.
	request       context.Context
	cancelRequest context.CancelFunc
	// terminate is the argument of the last call of OnTerminate, or nil.
	terminate func(*pgerror.Error)
}

// Pause makes Accepts false for a node during some time.
func (p *Pool) Pause(node kvpb.NodeID, d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paused == nil {
		p.paused = map[kvpb.NodeID]time.Time{}
	}
	p.paused[node] = time.Now().Add(d)
}

// Accepts reports whether transactions may be forwarded to a node.
func (p *Pool) Accepts(node kvpb.NodeID) bool {
	p.mu.Lock()
	until, isPaused := p.paused[node]
	if isPaused && time.Now().After(until) {
		delete(p.paused, node)
		isPaused = false
	}
	p.mu.Unlock()
	return !isPaused && p.Cluster.IsFit(node)
}

// Take returns a claimed link that has no delegate. The caller must pass it to Put or Discard.
func (p *Pool) Take(ctx context.Context, node kvpb.NodeID) (*PooledLink, error) {
	for l := p.takeSpare(node); l != nil; l = p.takeSpare(node) {
		if l.Claim() {
			return l, nil
		}
	}
	conn, relay, err := p.Cluster.Dial(ctx, node)
	if err != nil {
		return nil, err
	}
	l := &PooledLink{Node: node, Relay: relay, pool: p, claimed: true, cancelRequest: func() {}}
	l.mu.Lock()
	l.Link, l.expiry = NewLink(conn, p.Clock, l.intercept), time.AfterFunc(idleTime, l.expire)
	l.mu.Unlock()
	p.mu.Lock()
	closed := p.closed
	if p.open == nil {
		p.open, p.spare = map[*PooledLink]struct{}{}, map[kvpb.NodeID][]*PooledLink{}
	}
	p.open[l] = struct{}{}
	p.mu.Unlock()
	if closed {
		l.Discard()
		return nil, net.ErrClosed
	}
	return l, nil
}

func (p *Pool) takeSpare(node kvpb.NodeID) (l *PooledLink) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if spare := p.spare[node]; len(spare) > 0 {
		l, p.spare[node] = spare[len(spare)-1], spare[:len(spare)-1]
	}
	return l
}

// Put ends the delegate of a claimed link, which must have no transaction, and keeps the link for another session.
func (p *Pool) Put(l *PooledLink) {
	isKept := l.Send(&Frame{Kind: Close}) == nil
	l.Release()
	p.mu.Lock()
	isKept = isKept && len(p.spare[l.Node]) < maxSpareLinks
	if isKept {
		p.spare[l.Node] = append(p.spare[l.Node], l)
	}
	p.mu.Unlock()
	if !isKept {
		l.Discard()
	}
}

// Close closes all links.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	var open []*PooledLink
	for l := range p.open {
		open = append(open, l)
	}
	p.mu.Unlock()
	for _, l := range open {
		l.Discard()
	}
}

// Claim keeps the link from expiring until Release. If it is broken, Claim discards it and returns false.
func (l *PooledLink) Claim() bool {
	l.mu.Lock()
	l.claimed, l.used = true, true
	l.mu.Unlock()
	if l.ctx.Err() != nil {
		l.Discard()
		return false
	}
	return true
}

// Release undoes Claim and OnTerminate.
func (l *PooledLink) Release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.claimed, l.terminate = false, nil
}

func (l *PooledLink) expire() {
	l.mu.Lock()
	isIdle := !l.claimed && !l.used
	l.used = false
	if isIdle {
		l.Break() // under the mutex, so that Claim notices it
	} else if l.ctx.Err() == nil || !l.claimed {
		l.expiry.Reset(idleTime)
	}
	l.mu.Unlock()
	if isIdle {
		l.Discard()
	}
}

// Discard closes the link, which ends its delegate. It may be called more than once.
func (l *PooledLink) Discard() {
	l.Close()
	l.mu.Lock()
	l.claimed = true
	l.expiry.Stop()
	l.mu.Unlock()
	p := l.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.open, l)
	p.spare[l.Node] = slices.DeleteFunc(p.spare[l.Node], func(other *PooledLink) bool { return other == l })
}

func (l *PooledLink) intercept(f *Frame) bool {
	if f.Kind != Request && f.Kind != Cancel && f.Kind != Terminate {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if f.Kind == Terminate && l.terminate != nil {
		l.terminate(f.Failure.Err())
	}
	l.cancelRequest()
	if f.Kind == Request {
		l.request, l.cancelRequest = context.WithCancel(l.ctx)
	}
	return f.Kind == Cancel
}

// OnTerminate sets the function that is called as soon as the delegate's session ends by itself, as after a timeout. It
// must not block.
func (l *PooledLink) OnTerminate(terminate func(*pgerror.Error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.terminate = terminate
}

// RequestContext returns a context that ends when the delegate cancels its last Request, or the link breaks.
func (l *PooledLink) RequestContext() context.Context {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.request
}
