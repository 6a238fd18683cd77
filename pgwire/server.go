package pgwire

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"hash/maphash"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/session/client"
)

// Config configures a Server. The server calls the functions for each connection, so their results may change.
type Config struct {
	// SQL runs the sessions. If it is nil, Refusal must turn all clients away until Attach has been called.
	SQL *sql.Server
	// Refusal returns the error for new sessions, or nil if they are admitted. It must not call the server, and may
	// be nil. Cancel requests are served in either case.
	Refusal func() error
	// TLS returns the configuration for encryption, which has exactly one certificate. If TLS is nil, encryption is not
	// offered. A verified client certificate proves the role of its common name.
	TLS func() *tls.Config
	// CheckRevocation fails if a client's verified chains contain a revoked certificate. It may be nil.
	CheckRevocation func(chains [][]*x509.Certificate) error
	// Rules returns the rules that decide how clients authenticate.
	Rules  func() hba.Rules
	Logger *slog.Logger
	// Audit receives a record of each login attempt. It may be nil.
	Audit *audit.Log
	// MaxConnections limits the sessions. If it is 0, the limit is DefaultMaxConnections.
	MaxConnections int
}

// DefaultMaxConnections is the default for Config.MaxConnections.
const DefaultMaxConnections = 10000

// Server serves PostgreSQL's protocol on one or more listeners. It is safe for concurrent use.
type Server struct {
	config   Config
	engine   engine
	layer    *sql.Server // nil if engine is a fake
	saltKey  string
	attached atomic.Bool // engine and saltKey may be read
	draining atomic.Bool // see CloseIdle
	started  time.Time
	throttle throttle

	mu          sync.Mutex // guards the fields below
	connections map[*connection]struct{}
	logins      map[*login]struct{} // the connections that have not been admitted yet
	sessions    int                 // the number of admitted connections
	delegates   map[*delegate]struct{}
	listeners   map[net.Listener]struct{}
	closed      bool

	running sync.WaitGroup
}

// engine is the part of *sql.Server that the server uses. Tests substitute a fake.
type engine interface {
	Role(ctx context.Context, name string) (role *catalog.Role, groups []string, err error)
	Connect(r client.Request, client client.Connection) (session, error)
	Cancel(pid, secret int32)
}

type sqlEngine struct{ *sql.Server }

func (e sqlEngine) Connect(r client.Request, client client.Connection) (session, error) {
	s, err := e.Server.Connect(r, client)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// NewServer returns a server. It accepts no connections until Serve is called.
func NewServer(c Config) *Server {
	s := newServer(c, nil)
	if c.SQL != nil {
		s.Attach(c.SQL, "")
	}
	return s
}

// Attach supplies the SQL layer of a server that was created without one. saltKey is a value that all nodes share and
// that clients do not know before they log in.
func (s *Server) Attach(layer *sql.Server, saltKey string) {
	s.engine, s.layer, s.saltKey = sqlEngine{layer}, layer, saltKey
	s.attached.Store(true)
}

func newServer(c Config, e engine) *Server {
	if c.MaxConnections == 0 {
		c.MaxConnections = DefaultMaxConnections
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Refusal == nil {
		c.Refusal = func() error { return nil }
	}
	s := &Server{config: c, engine: e, started: time.Now(), throttle: throttle{seed: maphash.MakeSeed()},
		connections: make(map[*connection]struct{}), logins: make(map[*login]struct{}),
		listeners: make(map[net.Listener]struct{}), delegates: make(map[*delegate]struct{})}
	s.attached.Store(e != nil)
	return s
}

// Serve accepts connections until ctx ends, the listener is closed or Close is called. It retries after
// other errors of the listener, and closes the listener before it returns.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return l.Close()
	}
	s.listeners[l] = struct{}{}
	s.mu.Unlock()
	stop := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer stop()
	defer func() {
		_ = l.Close()
		s.mu.Lock()
		delete(s.listeners, l)
		s.mu.Unlock()
	}()
	for {
		conn, err := l.Accept()
		switch {
		case err == nil && takesReservedDescriptor(conn, descriptorLimit()):
			refuseForLackOfDescriptors(conn)
		case err == nil:
			s.waitForLoginSlot(ctx)
			s.startConnection(conn)
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return nil
		default:
			// The usual cause is a lack of file descriptors, which ends when other clients disconnect.
			s.config.Logger.Warn("failed to accept a SQL connection", "error", err)
			if hlc.Sleep(ctx, acceptPause) != nil {
				return nil
			}
		}
	}
}

const acceptPause = 100 * time.Millisecond

// startConnection registers an accepted socket and starts its goroutine.
func (s *Server) startConnection(conn net.Conn) {
	l := &login{Conn: conn, server: s, budget: maxLoginBytes}
	c := &connection{server: s, conn: conn, login: l, reader: newReader(l),
		logger: s.config.Logger.With("client", conn.RemoteAddr().String())}
	c.writer.sink = conn
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || (s.draining.Load() && len(s.logins) >= maxLogins) {
		_ = conn.Close()
		return
	}
	l.ctx, l.cancel = context.WithTimeout(context.Background(), startupTimeout)
	s.connections[c], s.logins[l] = struct{}{}, struct{}{}
	s.running.Go(func() {
		c.run()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.connections, c)
		delete(s.logins, l)
		if l.budget == unlimited {
			s.sessions--
		}
	})
}

// Sessions returns the number of clients that have logged in, and of the transactions of other nodes' clients. It does
// not rise while Config.Refusal returns an error.
func (s *Server) Sessions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.sessions
	for d := range s.delegates {
		if d.isBusy.Load() {
			n++
		}
	}
	return n
}

// CloseIdle sets whether each connection is closed with error 57P01 as soon as it is between transactions.
func (s *Server) CloseIdle(on bool) {
	was := s.draining.Swap(on)
	if was || !on {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.connections {
		if c.shared.Load() != nil {
			_ = c.conn.SetReadDeadline(time.Now()) // Wake the connection if it is waiting for its client.
		}
	}
}

func (s *Server) closeListeners() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for l := range s.listeners {
		_ = l.Close()
	}
}

// Terminate ends all sessions with error 57P01 and cancels all logins, without waiting for them.
func (s *Server) Terminate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for l := range s.logins {
		l.cancel()
	}
	for d := range s.delegates {
		d.link.Break() // Its client stays connected.
	}
	for c := range s.connections {
		if session := c.shared.Load(); session != nil {
			(*session).Terminate(shuttingDown())
		}
		_ = c.conn.SetReadDeadline(time.Now())
	}
}

// closeTimeout is how long Close lets connections send their FATAL errors before it closes their sockets.
const closeTimeout = time.Second

// Close terminates all connections and waits for their goroutines.
func (s *Server) Close() {
	s.draining.Store(true)
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.closeListeners()
	s.Terminate()
	gone := make(chan struct{})
	go func() {
		s.running.Wait()
		close(gone)
	}()
	select {
	case <-gone:
	case <-time.After(closeTimeout):
		s.mu.Lock()
		for c := range s.connections {
			_ = c.conn.Close()
		}
		s.mu.Unlock()
		<-gone
	}
}
