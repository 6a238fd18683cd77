package pgwire

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
)

const (
	// reservedConnections is the number of session slots that only superusers may use, like
	// superuser_reserved_connections.
	reservedConnections = 3
	// maxLogins limits the connections that have not logged in yet. They do not count as sessions.
	maxLogins = 2048
	// maxLoginBytes limits what a client may send before it has logged in, including the TLS handshake.
	maxLoginBytes = 64 << 10
	// loginStallTimeout is how long a client may keep the server waiting before a newer connection can take its slot.
	loginStallTimeout = 500 * time.Millisecond
)

var errLoginTooLarge = errors.New("the client sent too much data before it logged in")

// login wraps the socket of a client until it has logged in. It limits the client's input and measures how long the
// client keeps the server waiting. Time that the server spends does not count, so a busy server drops no honest client.
type login struct {
	net.Conn
	server *Server
	ctx    context.Context // canceled when the login times out, is dropped or has finished
	cancel context.CancelFunc
	// budget is how many more bytes the client may send. Only the connection's goroutine uses it.
	budget int
	// waited is the total duration of the finished waits. waitingSince is when the current wait began, as a duration
	// since the server's start, or 0 if there is none.
	waited, waitingSince atomic.Int64
}

// Read implements net.Conn, and enforces the input limit until the client has logged in. A TLS connection wraps the
// login, so it keeps reading through this method afterwards.
func (l *login) Read(p []byte) (int, error) {
	if l.budget == unlimited {
		return l.Conn.Read(p)
	}
	if l.budget == 0 {
		return 0, errLoginTooLarge
	}
	defer l.wait()()
	n, err := l.Conn.Read(p[:min(len(p), l.budget)])
	l.budget -= n
	return n, err
}

// unlimited is the budget of a client that has logged in.
const unlimited = -1

// wait begins a wait that counts against the client, and returns the function that ends it.
func (l *login) wait() (end func()) {
	l.waitingSince.Store(int64(time.Since(l.server.started)))
	return func() { l.waited.Add(int64(time.Since(l.server.started)) - l.waitingSince.Swap(0)) }
}

// pause delays a client that has had too many failed attempts.
func (l *login) pause(d time.Duration) error {
	if d == 0 {
		return nil
	}
	defer l.wait()()
	return hlc.Sleep(l.ctx, d)
}

// stalled returns how long the client has kept the server waiting in total, or 0 if the server is not waiting for it
// now.
func (l *login) stalled(now time.Duration) time.Duration {
	since := l.waitingSince.Load()
	if since == 0 {
		return 0
	}
	return time.Duration(l.waited.Load()-since) + now
}

// waitForLoginSlot returns when fewer than maxLogins connections are logging in, or when the server stops. It drops the
// client that has stalled the longest, so that silent sockets delay other clients only briefly. Meanwhile new
// connections wait in the kernel's queue.
func (s *Server) waitForLoginSlot(ctx context.Context) {
	for ctx.Err() == nil && !s.draining.Load() && !s.dropStalledLogin() {
		time.Sleep(loginStallTimeout / 100)
	}
}

// dropStalledLogin drops a client if that is necessary and possible, and reports whether a login slot is free.
func (s *Server) dropStalledLogin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.logins) < maxLogins {
		return true
	}
	var worst *login
	now, longest := time.Since(s.started), loginStallTimeout
	for l := range s.logins {
		if d := l.stalled(now); d >= longest {
			worst, longest = l, d
		}
	}
	if worst == nil {
		return false
	}
	delete(s.logins, worst)
	worst.cancel()
	_ = worst.Close()
	return true
}

// admit counts an authenticated client as a session. It fails with 53300 if there are too many.
func (s *Server) admit(c *connection, superuser bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.config.Refusal(); err != nil { // The answer may have changed during the authentication.
		return err
	}
	switch free := s.config.MaxConnections - s.sessions; {
	case free <= 0:
		return pgerror.New(pgerror.TooManyConnections, "sorry, too many clients already")
	case free <= reservedConnections && !superuser:
		return pgerror.New(pgerror.TooManyConnections,
			"remaining connection slots are reserved for non-replication superuser connections")
	}
	delete(s.logins, c.login)
	s.sessions++
	c.login.budget = unlimited
	return nil
}
