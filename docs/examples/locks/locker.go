package main

import (
	"context"
	"errors"
	"log"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// idempotent retries after conflicts, lost connections and unknown outcomes. It suits only work that may commit twice.
var idempotent = retry.Options{
	Reconnect:  true,
	Idempotent: true,
	OnRetry:    func(a retry.Attempt) { log.Print("retrying after: ", a.Err) },
}

// Locker grants named locks. A holder can lose its lock without noticing, so it must pass its token to the resource.
type Locker interface {
	// Acquire waits for a lock, and returns a token that is higher than those of all earlier holders.
	Acquire(ctx context.Context, name string) (token int64, release func(), err error)
}

// Leases are locks that are rows. They outlast connections and nodes, and expire ttl after their acquisition.
type Leases struct {
	pool *pgxpool.Pool
	ttl  time.Duration
}

// Acquire implements Locker by polling.
func (l *Leases) Acquire(ctx context.Context, name string) (token int64, release func(), err error) {
	holder := uuid.New() // After an unknown outcome, it lets the next attempt recognize its own lease.
	for {
		err = retry.Statement(ctx, idempotent, func() error {
			return l.pool.QueryRow(ctx, `
				INSERT INTO locks.leases AS l VALUES ($1, 1, $2, now() + $3::interval)
				ON CONFLICT (name) DO UPDATE SET token = l.token + 1, holder = $2, expires_at = excluded.expires_at
				WHERE l.expires_at <= now() OR l.holder = $2
				RETURNING token`, name, holder, l.ttl).Scan(&token)
		})
		if err == nil {
			return token, func() { l.release(ctx, name, token) }, nil
		}
		if !errors.Is(err, pgx.ErrNoRows) {
			return 0, nil, err
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return 0, nil, ctx.Err()
		}
	}
}

// release ends a lease unless it has passed to another holder. If that fails, the lease expires by itself.
func (l *Leases) release(ctx context.Context, name string, token int64) {
	_, err := l.pool.Exec(ctx, `UPDATE locks.leases SET expires_at = '-infinity' WHERE name = $1 AND token = $2`,
		name, token)
	if err != nil {
		log.Printf("releasing the lease %q: %v", name, err)
	}
}

// AdvisoryLocks are locks that belong to a connection. One ends with its connection, which the server closes if the
// holder leaves it idle for ttl. Waiters are woken without polling.
type AdvisoryLocks struct {
	url string
	ttl time.Duration
}

// Acquire implements Locker. It does not use a pool, which would hand the connection and its lock to other callers.
func (a *AdvisoryLocks) Acquire(ctx context.Context, name string) (token int64, release func(), err error) {
	err = retry.Statement(ctx, idempotent, func() error {
		conn, err := pgx.Connect(ctx, a.url)
		if err != nil {
			return err
		}
		release = func() { _ = conn.Close(ctx) }
		if token, err = a.lock(ctx, conn, name); err != nil {
			release()
		}
		return err
	})
	return token, release, err
}

func (a *AdvisoryLocks) lock(ctx context.Context, conn *pgx.Conn, name string) (token int64, err error) {
	_, err = conn.Exec(ctx, `
		SELECT set_config('idle_session_timeout', $2, false), pg_advisory_lock(hashtextextended($1, 0))`,
		name, strconv.FormatInt(a.ttl.Milliseconds(), 10))
	if err != nil {
		return 0, err
	}
	// The token is drawn on the same connection, because that fails if the lock has already been lost.
	err = conn.QueryRow(ctx, `
		INSERT INTO locks.advisory_tokens AS t VALUES ($1, 1)
		ON CONFLICT (name) DO UPDATE SET token = t.token + 1 RETURNING token`, name).Scan(&token)
	return token, err
}
