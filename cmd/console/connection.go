package console

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/pgwire"
)

// maxMessageBytes limits a row that the console receives. A larger one ends the session.
const maxMessageBytes = 32 << 20

// connection is a SQL connection that concurrent requests take turns to use.
type connection struct {
	conn   *pgconn.PgConn
	turn   chan struct{} // holds a value while a request uses conn
	closed atomic.Bool
	// notice is the last notice of the server. It is guarded by turn.
	notice string
}

func connect(
	ctx context.Context, server *pgwire.Server, origin pgwire.Origin, who credentials, settings map[string]string,
) (*connection, error) {
	// Override whatever pgconn would take from the node's environment, above all a password.
	config, err := pgconn.ParseConfig("host=127.0.0.1 port=5432 sslmode=disable sslrootcert='' " +
		"sslnegotiation=postgres channel_binding=disable target_session_attrs=any")
	if err != nil {
		return nil, err
	}
	config.User, config.Password, config.Database = who.User, who.Password, who.Database
	config.RuntimeParams = settings
	if who.LDAPUser != "" {
		config.RuntimeParams[pgwire.LDAPUserParameter] = who.LDAPUser
	}
	askedForToken := false
	config.OAuthTokenProvider = func(context.Context) (string, error) {
		askedForToken = true
		return config.Password, nil
	}
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return server.Relay(ctx, origin) }
	c := &connection{turn: make(chan struct{}, 1)}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { c.notice = n.Message }
	conn, err := pgconn.ConnectConfig(ctx, config)
	config.Password = "" // The connection keeps the configuration.
	if _, ok := errors.AsType[*pgconn.PgError](err); err != nil && !ok && askedForToken && ctx.Err() == nil {
		// pgconn gives up on a refused token before the server has sent its error.
		return nil, refuse(http.StatusUnauthorized, "OAuth bearer authentication failed")
	}
	if err != nil {
		return nil, err
	}
	conn.Frontend().SetMaxBodyLen(maxMessageBytes)
	c.conn = conn
	return c, nil
}

// use calls fn once no other request uses the connection, unless ctx ends first.
func (c *connection) use(ctx context.Context, fn func(*pgconn.PgConn) error) error {
	select {
	case c.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-c.turn }()
	err := fn(c.conn)
	c.closed.Store(c.conn.IsClosed())
	return err
}

func (c *connection) isClosed() bool { return c.closed.Load() }

// close cancels the running statement and disconnects. It may be called while a request uses the connection.
func (c *connection) close() {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	// Both fail only if the server has closed the connection already.
	_ = c.conn.CancelRequest(ctx)
	_ = c.conn.Conn().Close()
}
