package certs

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// handshakeTimeout is how long a peer may take for the TLS handshake.
	handshakeTimeout = 10 * time.Second
	// maxHandshakes limits the handshakes in progress on one listener. One more closes the oldest, so that silent
	// sockets cannot keep others out.
	maxHandshakes = 512
)

// Listen returns a listener whose Accept returns a *tls.Conn that has completed its handshake. It calls config for each
// connection, and refused, from any goroutine, for each handshake that fails. Closing it closes inner.
// The accepted connections are added to c.
func (c *Connections) Listen(
	inner net.Listener, config func() *tls.Config, refused func(peer net.Addr, err error),
) net.Listener {
	l := &listener{Listener: inner, open: c, config: config, refused: refused, results: make(chan accepted)}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.running.Go(l.run)
	return l
}

type listener struct {
	net.Listener
	open    *Connections
	config  func() *tls.Config
	refused func(net.Addr, error)
	results chan accepted
	ctx     context.Context // ends when the listener is closed
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	pending list.List // of net.Conn, the oldest first; guarded by mu
}

type accepted struct {
	conn net.Conn
	err  error
}

func (l *listener) run() {
	for {
		conn, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			l.cancel()
			return
		}
		if err != nil {
			// The caller of Accept decides whether to continue and how long to pause.
			if !l.deliver(accepted{err: err}) {
				return
			}
			continue
		}
		l.mu.Lock()
		if l.pending.Len() == maxHandshakes {
			_ = l.pending.Remove(l.pending.Front()).(net.Conn).Close()
		}
		entry := l.pending.PushBack(conn)
		l.mu.Unlock()
		l.running.Go(func() { l.handshake(conn, entry) })
	}
}

func (l *listener) handshake(conn net.Conn, entry *list.Element) {
	ctx, cancel := context.WithTimeout(l.ctx, handshakeTimeout)
	defer cancel()
	secure := tls.Server(conn, l.config())
	err := secure.HandshakeContext(ctx)
	if err == nil {
		err = l.open.Add(secure)
	}
	l.mu.Lock()
	l.pending.Remove(entry) // does nothing if run has removed it
	l.mu.Unlock()
	if err != nil {
		l.refused(conn.RemoteAddr(), err)
	}
	if err != nil || !l.deliver(accepted{conn: secure}) {
		_ = conn.Close()
	}
}

// deliver hands a result to Accept. It returns false if the listener was closed first.
func (l *listener) deliver(a accepted) bool {
	select {
	case l.results <- a:
		return true
	case <-l.ctx.Done():
		return false
	}
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case a := <-l.results:
		return a.conn, a.err
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It returns when all handshakes have ended.
func (l *listener) Close() error {
	l.cancel()
	err := l.Listener.Close()
	l.running.Wait()
	return err
}
