package rpc

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
)

// This file routes around a broken link. The connections to the unreachable node are opened as tunnels through a third
// node, which only copies bytes. Batches, Raft messages, snapshots and all other calls thus continue unchanged:
//
//	dialer ── tunnelMark, length, address ──→ relay ── connects ──→ node
//	       ←─────────── tunnelMark ──────────
//
// Each hop has its own TLS session. A relay always uses its direct link, so there are no loops.

const (
	// patience is how much longer than twice the round trip of another route the current one may take to answer.
	patience = 200 * time.Millisecond
	// steadyAnswers is the number of consecutive pings that a broken link must carry before it is used again.
	steadyAnswers = 5
	// pingBytes exceeds a jumbo frame, because a link with a wrong MTU carries only small packets.
	pingBytes = 10_000
)

// Relay returns the address of the node through which an address is reached, or "" if the link is direct.
func (d *Dialer) Relay(address string) string { return d.routeTo(address).relay }

// Reroute looks for a better route to a node that does not answer. It tries the direct link and the nodes at the
// addresses relays. If one of them works and the current route does not, it closes the existing connections and returns
// true. It returns false at once if another call for the address is running.
func (d *Dialer) Reroute(ctx context.Context, address string, relays []string) (changed bool) {
	var running bool
	d.withRemote(address, func(r *remote) { running, r.rerouting = r.rerouting, true })
	if running {
		return false
	}
	defer d.withRemote(address, func(r *remote) { r.rerouting = false })
	current := d.routeTo(address)
	var others []route
	for _, relay := range append([]string{""}, relays...) {
		if relay != current.relay {
			others = append(others, route{address, relay})
		}
	}
	began := time.Now()
	better, found := d.firstToAnswer(ctx, dialTimeout, others...)
	if !found {
		return false
	}
	if !d.outruns(ctx, better, current, patience+2*time.Since(began)) {
		return false
	}
	faultinject.Reach(faultinject.LinkBypassed)
	d.withRemote(address, func(r *remote) {
		r.relay, r.directAnswers = better.relay, 0
		r.disconnect()
	})
	return true
}

// outruns reports whether one route answers before another that has been given a head start. A node that is merely
// paused or overloaded answers on the second one first.
func (d *Dialer) outruns(ctx context.Context, better, current route, headStart time.Duration) bool {
	ctx, cancel := context.WithCancel(ctx)
	var pinging sync.WaitGroup
	defer pinging.Wait()
	defer cancel()
	pinging.Go(func() {
		if d.ping(ctx, current) {
			cancel()
		}
	})
	if hlc.Sleep(ctx, headStart) != nil {
		return false
	}
	_, answers := d.firstToAnswer(ctx, headStart, better)
	return answers && ctx.Err() == nil
}

// RetryDirect pings a node that is reached through a relay on the direct link. After steadyAnswers successful calls
// in a row, it makes new calls use that link and returns true.
func (d *Dialer) RetryDirect(ctx context.Context, address string) (restored bool) {
	if d.Relay(address) == "" {
		return false
	}
	answers := d.ping(ctx, route{address: address})
	d.withRemote(address, func(r *remote) {
		r.directAnswers++
		if !answers {
			r.directAnswers = 0
		}
		if r.directAnswers == steadyAnswers {
			r.relay, restored = "", true
		}
	})
	return restored
}

// firstToAnswer pings a node on several routes at once.
func (d *Dialer) firstToAnswer(ctx context.Context, timeout time.Duration, routes ...route) (first route, found bool) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var pinging sync.WaitGroup
	var once sync.Once
	for _, to := range routes {
		pinging.Go(func() {
			if d.ping(ctx, to) {
				once.Do(func() { first, found = to, true })
				cancel()
			}
		})
	}
	pinging.Wait()
	return first, found
}

// ping reports whether a node answers on a new connection.
func (d *Dialer) ping(ctx context.Context, to route) bool {
	conn, err := d.connect(ctx, to, forPing)
	if err != nil {
		return false
	}
	defer conn.Close()
	return unaryConn{conn}.Invoke(ctx, methodPing, frameEncoding{}, &frame{make([]byte, pingBytes)}, &frame{}) == nil
}

// requestTunnel asks the node at the other end of a new connection to forward it to an address.
func requestTunnel(ctx context.Context, conn net.Conn, address string) error {
	request := binary.BigEndian.AppendUint16([]byte{tunnelMark}, uint16(len(address)))
	if err := handshake(ctx, conn, append(request, address...)); err != nil {
		return fmt.Errorf("through %s: %w", conn.RemoteAddr(), err)
	}
	return nil
}

// HandleTunnels lets other nodes connect through this one to the addresses for which isMember is true.
func (s *Server) HandleTunnels(d *Dialer, isMember func(address string) bool) {
	s.forward = func(ctx context.Context, address string) (net.Conn, error) {
		if !isMember(address) {
			return nil, fmt.Errorf("%q is not a member of the cluster", address)
		}
		return d.openUngreeted(ctx, route{address: address}, forBulk)
	}
}

// tunnelListener wraps each connection in an acceptedConn.
type tunnelListener struct {
	net.Listener
	server *Server
	ctx    context.Context // of Serve
}

func (l tunnelListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &acceptedConn{Conn: conn, listener: l}, nil
}

// acceptedConn is a connection that may turn out to be a tunnel or to carry frames. Its first Read then serves it to
// its end, so drpc owns the goroutine and sees a connection without calls.
type acceptedConn struct {
	net.Conn
	listener tunnelListener
	examined bool
	// admission is set once a member has greeted. It ends the watch over that membership.
	admission atomic.Pointer[func() bool]
}

func (c *acceptedConn) Read(p []byte) (int, error) {
	if c.examined || len(p) == 0 {
		return c.Conn.Read(p)
	}
	n, err := io.ReadFull(c.Conn, p[:1])
	switch {
	case err == nil && p[0] == tunnelMark:
		if err := c.serveTunnelOrGreeting(); err != nil {
			return 0, err
		}
		return c.Read(p)
	case err == nil && (p[0] == batchMark || p[0] == raftMark):
		return 0, c.listener.server.serveFrames(c.listener.ctx, c, p[0])
	case err == nil && p[0] == streamMark:
		return 0, c.listener.server.serveStream(c.listener.ctx, c)
	}
	c.examined = true
	return n, err
}

// serveTunnelOrGreeting serves a connection after its tunnelMark. It returns nil only after the greeting of a member.
func (c *acceptedConn) serveTunnelOrGreeting() error {
	if c.identity() < Visitor || c.admission.Load() != nil {
		return errRefused
	}
	var length uint16
	if err := binary.Read(c.Conn, binary.BigEndian, &length); err != nil {
		return err
	}
	if length == 0 {
		return c.answerGreeting()
	}
	return c.listener.server.serveTunnel(c.listener.ctx, c.Conn, length)
}

// serveTunnel serves a tunnel after the length of its address. It returns the reason for its end, which is never nil.
func (s *Server) serveTunnel(ctx context.Context, from net.Conn, length uint16) error {
	if s.forward == nil {
		return errors.New("this node opens no tunnels")
	}
	address := make([]byte, length)
	if _, err := io.ReadFull(from, address); err != nil {
		return err
	}
	to, err := s.forward(ctx, string(address))
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { to.Close() })()
	var back sync.WaitGroup
	back.Go(func() {
		_, _ = io.Copy(from, io.MultiReader(bytes.NewReader([]byte{tunnelMark}), to)) // The other copy then fails too.
		from.Close()
	})
	_, err = io.Copy(to, from)
	to.Close()
	back.Wait()
	return cmp.Or(err, io.EOF)
}
