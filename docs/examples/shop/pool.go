package main

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Connect returns a pool that spreads its connections over all hosts in url. By itself, pgx would use the second host
// only while the first one is down. The pool also gives up a connection to a node that has stopped answering.
func Connect(ctx context.Context, url string) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	// Each address has two entries with sslmode=prefer, of which the one with TLS must stay first.
	c := config.ConnConfig
	all := append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
	var starts []int
	for i, entry := range all {
		if i == 0 || entry.Host != all[i-1].Host || entry.Port != all[i-1].Port {
			starts = append(starts, i)
		}
	}
	var connections atomic.Uint64
	config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
		start := starts[(connections.Add(1)-1)%uint64(len(starts))]
		order := slices.Concat(all[start:], all[:start])
		c.Host, c.Port, c.TLSConfig, c.Fallbacks = order[0].Host, order[0].Port, order[0].TLSConfig, order[1:]
		return nil
	}
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, connectTimeout)
	c.Tracer, config.PingTimeout = deadline{}, connectTimeout
	return pgxpool.NewWithConfig(ctx, config)
}

const (
	connectTimeout = 5 * time.Second
	// statementTimeout is longer than a failover, during which a healthy node may not answer either.
	statementTimeout = 15 * time.Second
)

// deadline is a pgx tracer that limits the wait for each statement or batch, including BEGIN and COMMIT. A node that
// hangs or loses power does not close its connections, and cannot enforce the setting statement_timeout. After the
// deadline, pgx closes the connection, and the retry library treats it as lost.
type deadline struct{}

type cancelKey struct{}

func (deadline) start(ctx context.Context) context.Context {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	return context.WithValue(ctx, cancelKey{}, cancel)
}

func (deadline) end(ctx context.Context) { ctx.Value(cancelKey{}).(context.CancelFunc)() }

func (d deadline) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	return d.start(ctx)
}

func (d deadline) TraceBatchStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceBatchStartData) context.Context {
	return d.start(ctx)
}

func (d deadline) TraceQueryEnd(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryEndData) {
	d.end(ctx)
}
func (d deadline) TraceBatchEnd(ctx context.Context, _ *pgx.Conn, _ pgx.TraceBatchEndData) {
	d.end(ctx)
}
func (deadline) TraceBatchQuery(context.Context, *pgx.Conn, pgx.TraceBatchQueryData) {}
