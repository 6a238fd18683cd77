package rpc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"storj.io/drpc/drpcctx"
)

// This file keeps strangers apart. Batches and Raft messages do not name their cluster, so two nodes begin each
// connection with their greetings, and each closes it unless the other is a member:
//
//	dialer ── greetingMark, length, greeting ──→ node
//	       ←──────── length, greeting ──────────
//
// Greetings pass through a relay like any other bytes.

// greetingMark is the request for a tunnel without an address, upon which release 0.1.0 closes the connection.
const greetingMark = "\xff\x00\x00"

const maxGreetingBytes = 4 << 20

// Greeter decides which nodes are members of the cluster. It must be safe for concurrent use.
type Greeter interface {
	// Greeting returns this node's greeting for a connection that it opens or accepts.
	Greeting(dialing bool) ([]byte, error)
	// Admit returns an error unless a greeting is that of a member. The connection is closed when membership ends.
	Admit(greeting []byte) (membership context.Context, err error)
	// CheckUngreeted returns an error unless the node at an address is a member that is too old to greet.
	CheckUngreeted(ctx context.Context, address string) error
	// AcceptsUngreeted reports whether connections from a host can be attributed to such members. See CallerHost.
	AcceptsUngreeted(host string) bool
}

// GreetWith makes the dialer connect only to members. It must be called before any other method.
func (d *Dialer) GreetWith(g Greeter) { d.greeter = g }

// GreetWith makes the server treat a node that has not greeted as a Visitor. It must be called before Serve.
func (s *Server) GreetWith(g Greeter) { s.greeter = g }

// open returns a byte stream to a node. With a Greeter, that node is a member.
func (d *Dialer) open(ctx context.Context, to route, p purpose) (net.Conn, error) {
	conn, err := d.openUngreeted(ctx, to, p)
	if err != nil || d.greeter == nil {
		return conn, err
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	greeting, err := d.greet(ctx, conn)
	if err != nil {
		conn.Close()
		if ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
			return nil, errUnresponsive
		}
		if err := d.greeter.CheckUngreeted(ctx, to.address); err != nil {
			return nil, err
		}
		return d.openUngreeted(ctx, to, p)
	}
	membership, err := d.greeter.Admit(greeting)
	if err != nil {
		conn.Close()
		return nil, err
	}
	stop := context.AfterFunc(membership, func() { conn.Close() })
	return boundConn{conn, func() { stop() }}, nil
}

// greet sends this node's greeting and returns the answer. It closes the connection if ctx ends.
func (d *Dialer) greet(ctx context.Context, conn net.Conn) (answer []byte, err error) {
	keep := context.AfterFunc(ctx, func() { conn.Close() })
	err = writeGreeting(conn, d.greeter, true)
	if err == nil {
		answer, err = readGreeting(conn)
	}
	if !keep() {
		return nil, ctx.Err()
	}
	return answer, err
}

// answerGreeting serves a connection after its greetingMark. A stranger gets an answer too, so that it can tell its
// operator what is wrong.
func (c *acceptedConn) answerGreeting() error {
	greeter := c.listener.server.greeter
	if greeter == nil {
		return errRefused
	}
	greeting, err := readGreeting(c.Conn)
	if err != nil {
		return err
	}
	membership, refusal := greeter.Admit(greeting)
	if err := errors.Join(refusal, writeGreeting(c.Conn, greeter, false)); err != nil {
		return err
	}
	stop := context.AfterFunc(membership, func() { c.Conn.Close() })
	c.admission.Store(&stop)
	return nil
}

func (c *acceptedConn) Close() error {
	if stop := c.admission.Load(); stop != nil {
		(*stop)()
	}
	return c.Conn.Close()
}

// identity returns the permissions of the other side.
func (c *acceptedConn) identity() Identity {
	s := c.listener.server
	if c.isFromMember() {
		return s.identify(c.Conn)
	}
	return min(s.identify(c.Conn), Visitor)
}

// isFromMember can change at any time for a connection without a greeting.
func (c *acceptedConn) isFromMember() bool {
	greeter := c.listener.server.greeter
	return greeter == nil || c.admission.Load() != nil || greeter.AcceptsUngreeted(c.host())
}

func (c *acceptedConn) host() string {
	host, _, _ := net.SplitHostPort(c.RemoteAddr().String()) // All addresses without a port count as one host.
	return host
}

// CallerHost returns the host from which a handler has been called, or "" if the call is local.
func CallerHost(ctx context.Context) string {
	transport, _ := drpcctx.Transport(ctx)
	if conn, ok := transport.(*acceptedConn); ok {
		return conn.host()
	}
	return ""
}

func writeGreeting(conn net.Conn, g Greeter, dialing bool) error {
	greeting, err := g.Greeting(dialing)
	if err != nil {
		return err
	}
	var header []byte
	if dialing {
		header = []byte(greetingMark)
	}
	header = binary.BigEndian.AppendUint32(header, uint32(len(greeting)))
	_, err = conn.Write(append(header, greeting...))
	return err
}

func readGreeting(conn net.Conn) ([]byte, error) {
	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > maxGreetingBytes {
		return nil, fmt.Errorf("rpc: a greeting of %d bytes is too large", size)
	}
	greeting := make([]byte, size)
	_, err := io.ReadFull(conn, greeting)
	return greeting, err
}
