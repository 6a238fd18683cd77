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

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/audit"
)

// Config configures a Server. The server calls the functions for each connection, so their results may change.
type Config struct {
	SQL *sql.Server
	// TLS returns the configuration for encryption, which has exactly one certificate. If TLS is nil, encryption is not
	// offered. A verified client certificate proves the role of its common name.
	TLS func() *tls.Config
	// CheckRevocation fails if a client's verified chains contain a revoked certificate. It may be nil.
	CheckRevocation func(chains [][]*x509.Certificate) error
	// Rules returns the rules that decide how clients authenticate.
	Rules func() hba.Rules
	// SaltKey is a value that all nodes share and that clients do not know before they log in.
	SaltKey string
	Logger  *slog.Logger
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
	draining atomic.Bool
	started  time.Time
	throttle throttle

	mu          sync.Mutex // guards the fields below
	connections map[*connection]struct{}
	logins      map[*login]struct{} // the connections that have not been admitted yet
	sessions    int                 // the number of admitted connections
	listeners   map[net.Listener]struct{}
	closed      bool
	ended       chan struct{} // closed and replaced whenever a connection ends

	running sync.WaitGroup
}

// engine is the part of *sql.Server that the server uses. Tests substitute a fake.
type engine interface {
	Role(ctx context.Context, name string) (role *catalog.Role, groups []string, err error)
	Connect(r sql.ConnectRequest, client sql.Client) (session, error)
	Cancel(pid, secret int32)
}

type sqlEngine struct{ *sql.Server }

func (e sqlEngine) Connect(r sql.ConnectRequest, client sql.Client) (session, error) {
	s, err := e.Server.Connect(r, client)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// NewServer returns a server. It accepts no connections until Serve is called.
func NewServer(c Config) *Server { return newServer(c, sqlEngine{c.SQL}) }

func newServer(c Config, e engine) *Server {
	if c.MaxConnections == 0 {
		c.MaxConnections = DefaultMaxConnections
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return &Server{config: c, engine: e, started: time.Now(), throttle: throttle{seed: maphash.MakeSeed()},
		connections: make(map[*connection]struct{}), logins: make(map[*login]struct{}),
		listeners: make(map[net.Listener]struct{}), ended: make(chan struct{})}
}

// Serve accepts connections until ctx ends, the listener is closed, Drain returns or Close is called. It retries after
// other errors of the listener, and closes the listener before it returns.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	s.mu.Lock()
	if s.closed || s.draining.Load() {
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
		case ctx.Err() != nil || s.draining.Load() || errors.Is(err, net.ErrClosed):
			return nil
		default:
			// The usual cause is a lack of file descriptors, which ends when other clients disconnect.
			s.config.Logger.Warn("failed to accept a SQL connection", "error", err)
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(acceptPause):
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
	if s.closed || s.draining.Load() && len(s.logins) >= maxLogins {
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
		close(s.ended)
		s.ended = make(chan struct{})
	})
}

// Drain lets clients finish their transactions, and then closes the listeners. Idle clients are disconnected with error
// 57P01. As in PostgreSQL's smart shutdown, new sessions are refused with 57P03 meanwhile, but cancel requests are
// served. Drain returns nil when no client is left. If ctx ends first, it terminates the remaining sessions and returns
// ctx's error.
func (s *Server) Drain(ctx context.Context) error {
	s.draining.Store(true)
	defer s.closeListeners()
	var earlier []*connection // Later connections cannot begin a session.
	s.mu.Lock()
	for c := range s.connections {
		_ = c.conn.SetReadDeadline(time.Now()) // Wake the connection if it is waiting for its client.
		earlier = append(earlier, c)
	}
	s.mu.Unlock()
	for {
		s.mu.Lock()
		for ; len(earlier) > 0; earlier = earlier[1:] {
			if _, open := s.connections[earlier[0]]; open {
				break
			}
		}
		ended := s.ended
		s.mu.Unlock()
		if len(earlier) == 0 {
			return nil
		}
		select {
		case <-ended:
		case <-ctx.Done():
			s.terminate(shuttingDown())
			return ctx.Err()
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

// terminate terminates all sessions and cancels all logins, without waiting for them.
func (s *Server) terminate(reason *pgerror.Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for l := range s.logins {
		l.cancel()
	}
	for c := range s.connections {
		if session := c.shared.Load(); session != nil {
			(*session).Terminate(reason)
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
	s.terminate(shuttingDown())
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
