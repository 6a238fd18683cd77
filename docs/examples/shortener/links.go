package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"log"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// idempotent retries after conflicts, lost connections and unknown outcomes. It suits only work that may commit twice.
var idempotent = retry.Options{
	Reconnect:  true,
	Idempotent: true,
	OnRetry:    func(a retry.Attempt) { log.Print("retrying after: ", a.Err) },
}

// Links maps short codes to URLs. It is safe for concurrent use.
type Links struct{ pool *pgxpool.Pool }

// Shorten returns a code for url that is valid for at least ttl. A URL has one code at a time, so a repeated call
// returns the same one.
func (l *Links) Shorten(ctx context.Context, url string, ttl time.Duration) (code string, err error) {
	hash := sha256.Sum256([]byte(url))
	for {
		candidate := rand.Text()[:8] // 40 random bits in base 32
		err = retry.Statement(ctx, idempotent, func() error {
			return l.pool.QueryRow(ctx, `
				INSERT INTO shortener.links AS l VALUES ($1, $2, $3, now() + $4::interval)
				ON CONFLICT (url_hash) DO UPDATE SET expires_at = greatest(l.expires_at, excluded.expires_at)
				RETURNING code`, candidate, hash[:], url, ttl).Scan(&code)
		})
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.ConstraintName != "links_pkey" {
			return code, err
		}
		// Another URL has this code.
	}
}

// Resolve returns the URL of a code, or pgx.ErrNoRows if the code is unknown or has expired.
func (l *Links) Resolve(ctx context.Context, code string) (url string, err error) {
	err = retry.Statement(ctx, idempotent, func() error {
		return l.pool.QueryRow(ctx, `SELECT url FROM shortener.links WHERE code = $1`, code).Scan(&url)
	})
	return url, err
}
