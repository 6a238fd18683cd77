package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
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
	dial         DialFunc
	pool         *drpcpool.Pool[string, unaryConn]
	batchStreams *drpcpool.Pool[string, *batchStream]

	mu           sync.Mutex
	open         map[string]map[*trackedConn]struct{} // guarded by mu; by address
	unresponsive map[string]bool                      // guarded by mu; see MarkUnresponsive
	closed       bool                                 // guarded by mu
}

// NewDialer returns a Dialer that connects with dial.
func NewDialer(dial DialFunc) *Dialer {
	kept := drpcpool.Options{Expiration: time.Minute, KeyCapacity: 64}
	return &Dialer{
		dial:         dial,
		pool:         drpcpool.New[string, unaryConn](kept),
		batchStreams: drpcpool.New[string, *batchStream](kept),
		open:         map[string]map[*trackedConn]struct{}{},
		unresponsive: map[string]bool{},
	}
}

// trackedConn is a connection that removes itself from Dialer.open when it is closed.
type trackedConn struct {
	net.Conn
	dialer  *Dialer
	address string
}

func (c *trackedConn) Close() error {
	c.dialer.mu.Lock()
	delete(c.dialer.open[c.address], c)
	c.dialer.mu.Unlock()
	return c.Conn.Close()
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
func (d *Dialer) dialUnary(ctx context.Context, address string) (unaryConn, error) {
	conn, err := d.connect(ctx, address, true)
	return unaryConn{conn}, err
}

// connect opens a connection outside the pool. See managerOptions for calls.
func (d *Dialer) connect(ctx context.Context, address string, calls bool) (*drpcconn.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := d.dial(ctx, address)
	if err != nil {
		return nil, &ConnectError{Address: address, Cause: err}
	}
	conn := &trackedConn{Conn: raw, dialer: d, address: address}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		raw.Close()
		return nil, &ConnectError{Address: address, Cause: net.ErrClosed}
	}
	if d.open[address] == nil {
		d.open[address] = map[*trackedConn]struct{}{}
	}
	d.open[address][conn] = struct{}{}
	return drpcconn.NewWithOptions(conn, drpcconn.Options{Manager: managerOptions(calls)}), nil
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

// pooledConn returns a pooled connection, which dials on its first use.
func (d *Dialer) pooledConn(ctx context.Context, address string) drpc.Conn {
	return d.pool.Get(ctx, address, d.dialUnary)
}

// errUnresponsive reports that a node does not respond, although its machine may still accept connections.
var errUnresponsive = errors.New("the node is not responding")

// MarkUnresponsive closes all connections to a node that has stopped responding without closing them, so that their
// calls fail. Until MarkResponsive is called, the node's Sender rejects batches without sending them, because the
// result of a batch that was sent would be ambiguous.
func (d *Dialer) MarkUnresponsive(address string) {
	d.mu.Lock()
	d.unresponsive[address] = true
	d.mu.Unlock()
	d.disconnect(address)
}

// MarkResponsive records that the node at an address has responded to a call.
func (d *Dialer) MarkResponsive(address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.unresponsive, address)
}

func (d *Dialer) isUnresponsive(address string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.unresponsive[address]
}

// disconnect closes all connections to an address.
func (d *Dialer) disconnect(address string) {
	d.mu.Lock()
	conns := d.open[address]
	delete(d.open, address)
	d.mu.Unlock()
	for c := range conns {
		c.Conn.Close()
	}
}

// Close closes all connections and prevents new ones.
func (d *Dialer) Close() error {
	d.mu.Lock()
	d.closed = true
	addresses := make([]string, 0, len(d.open))
	for a := range d.open {
		addresses = append(addresses, a)
	}
	d.mu.Unlock()
	for _, a := range addresses {
		d.disconnect(a)
	}
	return errors.Join(d.pool.Close(), d.batchStreams.Close())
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
	if err := d.pooledConn(ctx, address).Invoke(ctx, jsonPrefix+name, frameEncoding{}, &frame{body}, &out); err != nil {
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
	if d.isUnresponsive(address) {
		return nil, &ConnectError{Address: address, Cause: errUnresponsive}
	}
	var out frame
	err := d.pooledConn(ctx, address).Invoke(ctx, binaryPrefix+name, frameEncoding{}, &frame{request}, &out)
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
