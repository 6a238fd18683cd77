package rpc

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"storj.io/drpc"
	"storj.io/drpc/drpcconn"
	"storj.io/drpc/drpcpool"
)

// DialFunc opens a connection to an address, with TLS if the cluster uses it.
type DialFunc func(ctx context.Context, address string) (net.Conn, error)

// dialTimeout limits the time to connect to a node. A slower node is treated as unreachable.
const dialTimeout = 3 * time.Second

// Dialer pools connections to other nodes. A connection carries one call at a time, and idle connections are reused.
type Dialer struct {
	dial    DialFunc
	greeter Greeter // may be nil
	pool    *drpcpool.Pool[route, unaryConn]
	ctx     context.Context // canceled by Close
	cancel  context.CancelFunc

	mu      sync.Mutex
	remotes map[string]*remote // guarded by mu, including the values; by address
}

// remote is the state of the connections to one address.
type remote struct {
	// connections ends when the node is disconnected. That closes the connections to it and through it.
	connections   context.Context
	disconnect    context.CancelFunc
	unresponsive  bool
	relay         string // the address of the node through which to connect, or ""
	rerouting     bool   // Reroute is running
	directAnswers int    // consecutive pings that the direct link has carried since relay was set
	// acceptedAt is the last success of dialAccepted, and failingSince the first of the failures that have followed it.
	acceptedAt, failingSince time.Time
	// idle holds the unused connections for batches, with the most recently used last. expiry is set if there are any.
	idle   []*batchConn
	expiry *time.Timer
}

// refusalPatience is how long a node may refuse new connections and keep its existing ones.
const refusalPatience = time.Second

// hasKeptFailing records a failure to connect, and reports whether those have lasted for refusalPatience.
func (r *remote) hasKeptFailing() bool {
	if time.Since(r.failingSince) > dialTimeout { // An older failure belongs to another incident.
		r.failingSince = time.Now()
	}
	return time.Since(r.failingSince) >= refusalPatience
}

// route is the way to a node. relay is empty for the direct link.
type route struct{ address, relay string }

// NewDialer returns a Dialer that connects with dial.
func NewDialer(dial DialFunc) *Dialer {
	kept := drpcpool.Options{Expiration: idleTime, KeyCapacity: maxIdle}
	d := &Dialer{
		dial:    dial,
		pool:    drpcpool.New[route, unaryConn](kept),
		remotes: map[string]*remote{},
	}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	return d
}

// withRemote calls f with the state of an address, under the mutex.
func (d *Dialer) withRemote(address string, f func(*remote)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.remotes[address]
	if r == nil {
		r = new(remote)
		d.remotes[address] = r
	}
	if r.connections == nil || r.connections.Err() != nil {
		r.connections, r.disconnect = context.WithCancel(d.ctx)
	}
	f(r)
}

// routeTo returns the current route to an address.
func (d *Dialer) routeTo(address string) (to route) {
	d.withRemote(address, func(r *remote) { to = route{address, r.relay} })
	return to
}

// responsiveRoute is like routeTo, but returns a *ConnectError if the node is unresponsive.
func (d *Dialer) responsiveRoute(address string) (to route, err error) {
	d.withRemote(address, func(r *remote) {
		to = route{address, r.relay}
		if r.unresponsive {
			err = &ConnectError{Address: address, Cause: errUnresponsive}
		}
	})
	return to, err
}

// boundConn is a connection that is closed when one of the nodes on its route is disconnected.
type boundConn struct {
	net.Conn
	release func()
}

func (c boundConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}

// lifetime returns a context that ends when one of the nodes on a route is disconnected, or release is called.
func (d *Dialer) lifetime(to route, p purpose) (ctx context.Context, release func()) {
	if p == forPing {
		return context.WithCancel(d.ctx)
	}
	var cancel context.CancelFunc
	d.withRemote(to.address, func(r *remote) { ctx, cancel = context.WithCancel(r.connections) })
	if to.relay == "" {
		return ctx, cancel
	}
	var stop func() bool
	d.withRemote(to.relay, func(r *remote) { stop = context.AfterFunc(r.connections, cancel) })
	return ctx, func() { stop(); cancel() }
}

// unaryConn is a pooled connection that carries one request-response call at a time.
type unaryConn struct{ *drpcconn.Conn }

// Invoke implements drpc.Conn. drpc's implementation closes the stream as soon as it has the response, which costs
// another message. This one instead reads the server's end of stream, which arrives together with the response.
func (c unaryConn) Invoke(ctx context.Context, name string, encoding drpc.Encoding, in, out drpc.Message) error {
	stream, err := c.NewStream(ctx, name, encoding)
	if err != nil {
		return err
	}
	defer stream.Close()
	if err := stream.MsgSend(in, encoding); err != nil {
		return err
	}
	if err := stream.CloseSend(); err != nil {
		return err
	}
	if err := stream.MsgRecv(out, encoding); err != nil {
		return err
	}
	if err := stream.MsgRecv(&frame{}, encoding); !errors.Is(err, io.EOF) {
		return fmt.Errorf("rpc: the stream did not end after the response to %s: %w", name, err)
	}
	return nil
}

// dialUnary opens a connection for the pool.
func (d *Dialer) dialUnary(ctx context.Context, to route) (unaryConn, error) {
	conn, err := d.connect(ctx, to, forCalls)
	return unaryConn{conn}, err
}

// dialUnaryAccepted is like dialUnary, but uses dialAccepted.
func (d *Dialer) dialUnaryAccepted(ctx context.Context, to route) (accepted unaryConn, _ error) {
	_, err := d.dialAccepted(ctx, to, func(ctx context.Context, conn net.Conn) error {
		accepted.Conn = drpcconn.NewWithOptions(conn, drpcconn.Options{Manager: managerOptions(true)})
		keep := context.AfterFunc(ctx, func() { _ = accepted.Close() })
		err := accepted.Invoke(context.Background(), methodPing, frameEncoding{}, &frame{}, &frame{})
		if !keep() || err != nil {
			_ = accepted.Close()
			return cmp.Or(ctx.Err(), err)
		}
		return nil
	})
	return accepted, err
}

// dialAccepted opens a connection and calls greet, which waits until the node's process has accepted it. The node's
// kernel does that even if the process has no file descriptors left.
//
// A node that keeps refusing or ignoring new connections loses its existing ones too. Its heartbeats would
// otherwise let it keep leases that it cannot serve, and no other route to it would be tried.
func (d *Dialer) dialAccepted(
	ctx context.Context, to route, greet func(context.Context, net.Conn) error,
) (net.Conn, error) {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := d.open(limited, to, forCalls)
	if err == nil {
		if err = greet(limited, conn); err != nil {
			conn.Close()
		}
	}
	if err != nil {
		err = &ConnectError{Address: to.address, Cause: err}
	}
	d.withRemote(to.address, func(r *remote) {
		switch {
		case err == nil:
			r.acceptedAt, r.failingSince = time.Now(), time.Time{}
		case ctx.Err() != nil || r.acceptedAt.After(began):
		case time.Since(began) >= dialTimeout, r.hasKeptFailing():
			r.failingSince = time.Time{}
			r.disconnect()
		}
	})
	return conn, err
}

// purpose says what a connection carries.
type purpose int

const (
	forCalls purpose = iota
	// forPing is for a call that tests a route. It outlives the disconnection of its node, which a broken link causes
	// again and again.
	forPing
	forMessages
	// forBulk is for data whose receiver may stop reading for a long time, which is a snapshot or unknown.
	forBulk
)

// connect opens a connection outside the pool.
func (d *Dialer) connect(ctx context.Context, to route, p purpose) (*drpcconn.Conn, error) {
	conn, err := d.open(ctx, to, p)
	if err != nil {
		return nil, &ConnectError{Address: to.address, Cause: err}
	}
	calls := p == forCalls || p == forPing
	return drpcconn.NewWithOptions(conn, drpcconn.Options{Manager: managerOptions(calls)}), nil
}

// openUngreeted returns a byte stream to whatever listens at an address.
func (d *Dialer) openUngreeted(ctx context.Context, to route, p purpose) (net.Conn, error) {
	if d.ctx.Err() != nil {
		return nil, net.ErrClosed
	}
	lifetime, release := d.lifetime(to, p)
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	defer context.AfterFunc(lifetime, cancel)()
	conn, err := d.dial(ctx, cmp.Or(to.relay, to.address))
	if err == nil {
		context.AfterFunc(lifetime, func() { conn.Close() })
		if p != forBulk {
			err = limitSilence(conn)
		}
		if err == nil && to.relay != "" {
			err = requestTunnel(ctx, conn, to.address)
		}
	}
	if err != nil {
		if lifetime.Err() != nil {
			err = errUnresponsive // The caller's context has not been canceled.
		}
		release()
		return nil, err
	}
	return boundConn{conn, release}, nil
}

// ConnectError reports that no connection could be made, so nothing was sent.
type ConnectError struct {
	Address string
	Cause   error
}

func (e *ConnectError) Error() string {
	return fmt.Sprintf("can't connect to %s: %v", e.Address, e.Cause)
}

// Unwrap returns the cause.
func (e *ConnectError) Unwrap() error { return e.Cause }

// NotSent reports that the request cannot have arrived, so the router may safely retry it on another node.
func (e *ConnectError) NotSent() bool { return true }

// errUnresponsive reports that a node does not respond, although its machine may still accept connections.
var errUnresponsive = errors.New("the node is not responding")

// SetUnresponsive records the latest evidence on whether a node answers. If it does not, all connections to it are
// closed, so that their calls fail. Batches and binary calls then fail without being sent, because the result of one
// that was sent would be ambiguous. JSON calls are still sent, and end with the next such evidence.
func (d *Dialer) SetUnresponsive(address string, unresponsive bool) {
	d.withRemote(address, func(r *remote) {
		r.unresponsive = unresponsive
		if unresponsive {
			r.disconnect()
		}
	})
}

// IsUnresponsive returns the value that SetUnresponsive has last recorded.
func (d *Dialer) IsUnresponsive(address string) (unresponsive bool) {
	d.withRemote(address, func(r *remote) { unresponsive = r.unresponsive })
	return unresponsive
}

// Close closes all connections and prevents new ones.
func (d *Dialer) Close() error {
	d.cancel()
	d.mu.Lock()
	addresses := slices.Collect(maps.Keys(d.remotes))
	d.mu.Unlock()
	for _, address := range addresses {
		d.closeIdle(address, func(*batchConn) bool { return true })
	}
	return d.pool.Close()
}

// Call makes a JSON call to the handler that Handle registered under name. It returns an error of the handler as a
// *RemoteError.
func Call[Request, Result any](
	ctx context.Context, d *Dialer, address, name string, request *Request,
) (*Result, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	var out frame
	conn := d.pool.Get(ctx, d.routeTo(address), d.dialUnary)
	if err := conn.Invoke(ctx, jsonPrefix+name, frameEncoding{}, &frame{body}, &out); err != nil {
		return nil, err
	}
	result := new(Result)
	if err := decodeReply(out.bytes, result); err != nil {
		return nil, err
	}
	return result, nil
}

// CallBinary calls the handler that HandleBinary registered under name. It returns an error of the handler as a
// *RemoteError.
func (d *Dialer) CallBinary(ctx context.Context, address, name string, request []byte) ([]byte, error) {
	to, err := d.responsiveRoute(address)
	if err != nil {
		return nil, err
	}
	var out frame
	conn := d.pool.Get(ctx, to, d.dialUnaryAccepted)
	err = conn.Invoke(ctx, binaryPrefix+name, frameEncoding{}, &frame{request}, &out)
	switch {
	case err != nil:
		return nil, err
	case len(out.bytes) == 0:
		return nil, errors.New("rpc: empty reply")
	case out.bytes[0] == tagError:
		return nil, &RemoteError{Message: string(out.bytes[1:])}
	}
	return out.bytes[1:], nil
}
