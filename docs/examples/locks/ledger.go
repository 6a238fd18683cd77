package main

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// ErrFenced means that the ledger has seen a higher token, so the caller no longer holds the lock.
var ErrFenced = errors.New("the lock has passed to another holder")

// Ledger is the resource that a lock protects. It knows nothing about the lock, except that its tokens increase.
type Ledger struct {
	pool *pgxpool.Pool
	name string
}

// NextNumber returns the number for the next invoice. It also raises the fence, because an earlier holder could
// otherwise append an invoice after this read.
func (l *Ledger) NextNumber(ctx context.Context, token int64) (number int64, err error) {
	err = retry.Pgx(ctx, l.pool, idempotent, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `
			INSERT INTO locks.ledgers AS l VALUES ($1, $2)
			ON CONFLICT (name) DO UPDATE SET fence = $2 WHERE l.fence <= $2`, l.name, token)
		if err != nil {
			return err
		}
		if tag.RowsAffected() == 0 {
			return ErrFenced
		}
		return tx.QueryRow(ctx, `
			SELECT coalesce((SELECT number FROM locks.invoices WHERE ledger = $1 ORDER BY token DESC LIMIT 1), 0) + 1`,
			l.name).Scan(&number)
	})
	return number, err
}

// Append adds the one invoice that a token allows, or returns ErrFenced.
func (l *Ledger) Append(ctx context.Context, token, number int64) error {
	return retry.Pgx(ctx, l.pool, idempotent, func(tx pgx.Tx) error {
		var fence int64
		var exists bool
		err := tx.QueryRow(ctx, `
			SELECT fence, EXISTS (SELECT FROM locks.invoices WHERE ledger = $1 AND token = $2)
			FROM locks.ledgers WHERE name = $1 FOR UPDATE`, l.name, token).Scan(&fence, &exists)
		if err != nil || exists {
			return err // If the invoice exists, an earlier attempt has committed while the token was still valid.
		}
		if fence != token {
			return ErrFenced
		}
		_, err = tx.Exec(ctx, `INSERT INTO locks.invoices VALUES ($1, $2, $3)`, l.name, token, number)
		return err
	})
}
