package main

import (
	"context"
	"errors"
	"log"
	"time"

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

// Cache stores strings and hashes that expire, like the Redis commands of the same names. A TTL of 0 means forever. It
// is safe for concurrent use.
type Cache struct{ pool *pgxpool.Pool }

// Set replaces a string and its TTL.
func (c *Cache) Set(ctx context.Context, key, value string, ttl time.Duration) error {
	return c.exec(ctx, `
		INSERT INTO cache.strings VALUES ($1, $2, now() + nullif($3::interval, '0'))
		ON CONFLICT (key) DO UPDATE SET value = excluded.value, expires_at = excluded.expires_at`, key, value, ttl)
}

// Get returns a string. The query needs no condition on the time, because no statement sees an expired row.
func (c *Cache) Get(ctx context.Context, key string) (value string, found bool, err error) {
	err = retry.Statement(ctx, idempotent, func() error {
		return c.pool.QueryRow(ctx, `SELECT value FROM cache.strings WHERE key = $1`, key).Scan(&value)
	})
	if errors.Is(err, pgx.ErrNoRows) {
		return "", false, nil
	}
	return value, err == nil, err
}

// HSet atomically replaces some fields of a hash and their TTL. The other fields keep theirs.
func (c *Cache) HSet(ctx context.Context, key string, fields map[string]string, ttl time.Duration) error {
	return c.exec(ctx, `
		INSERT INTO cache.hashes SELECT $1, f.key, f.value, now() + nullif($3::interval, '0') FROM jsonb_each_text($2) f
		ON CONFLICT (key, field) DO UPDATE SET value = excluded.value, expires_at = excluded.expires_at`,
		key, fields, ttl)
}

// HGetAll returns the fields of a hash. A missing hash has none.
func (c *Cache) HGetAll(ctx context.Context, key string) (fields map[string]string, err error) {
	err = retry.Statement(ctx, idempotent, func() error {
		return c.pool.QueryRow(ctx, `SELECT jsonb_object_agg(field, value) FROM cache.hashes WHERE key = $1`, key).
			Scan(&fields)
	})
	return fields, err
}

// exec runs an idempotent statement.
func (c *Cache) exec(ctx context.Context, sql string, arguments ...any) error {
	return retry.Statement(ctx, idempotent, func() error {
		_, err := c.pool.Exec(ctx, sql, arguments...)
		return err
	})
}
