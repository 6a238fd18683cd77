package pgwire

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Origin describes how a client has reached another port of this process, such as that of the web console.
type Origin struct {
	Remote, Local net.Addr
	TLS           *tls.ConnectionState // nil without encryption
	// TokenExpiry, unless it is nil, receives the expiry of the token with which the client logs in.
	TokenExpiry *atomic.Pointer[time.Time]
}

// relayedConn is the server's end of a connection from Relay.
type relayedConn struct {
	net.Conn
	origin Origin
}

func (c relayedConn) RemoteAddr() net.Addr { return c.origin.Remote }
func (c relayedConn) LocalAddr() net.Addr  { return c.origin.Local }

// Relay returns a private connection to the server, on which the caller speaks the protocol without TLS. The server
// authenticates, throttles and audits it as if it came from origin. A server that is stopping closes it at once.
func (s *Server) Relay(ctx context.Context, origin Origin) (net.Conn, error) {
	// net.Pipe has no buffer, so the last message to an idle client would hold up a drain.
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	clientFile, serverFile := os.NewFile(uintptr(pair[0]), "relay"), os.NewFile(uintptr(pair[1]), "relay")
	defer clientFile.Close()
	defer serverFile.Close()
	client, err := net.FileConn(clientFile)
	if err != nil {
		return nil, err
	}
	server, err := net.FileConn(serverFile)
	if err != nil {
		return nil, errors.Join(err, client.Close())
	}
	s.waitForLoginSlot(ctx)
	s.startConnection(relayedConn{server, origin})
	return client, nil
}

// LoginTerms holds everything that decides whether a client is authenticated, except the secret that it supplies and
// the verdict of a directory or a provider. Those apart, a client that was authenticated would be authenticated again
// for as long as its terms compare equal.
type LoginTerms struct {
	role          catalog.ID
	mayLogIn      bool
	verifier      string
	rule, subject string
}

// LoginTerms returns the current terms for a client. It fails if the catalog cannot be read.
func (s *Server) LoginTerms(ctx context.Context, origin Origin, user, database string) (terms LoginTerms, _ error) {
	user, database = types.TruncateName(user), types.TruncateName(database)
	role, groups, err := s.engine.Role(ctx, user)
	if role == nil || err != nil {
		return terms, err
	}
	conn := relayedConn{origin: origin}
	terms.role, terms.mayLogIn, terms.verifier = role.ID, role.Login, role.Password
	certificate, client := certificateOf(conn), clientOf(conn, user, database, groups)
	if certificate != nil {
		terms.subject = hba.Subject(certificate)
	}
	rule := s.config.Rules().Match(client)
	if rule != nil {
		terms.rule = rule.Terms(client)
	}
	return terms, nil
}
