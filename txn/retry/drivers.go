package retry

import (
	"context"
	"database/sql"
	"errors"

	"github.com/jackc/pgx/v5"
)

// PgxBeginner begins pgx's transactions: a *pgxpool.Pool, a *pgx.Conn or a
// *pgxpool.Conn. A connection that was lost is replaced by a pool only.
type PgxBeginner interface {
	BeginTx(context.Context, pgx.TxOptions) (pgx.Tx, error)
}

// SQLBeginner begins database/sql's transactions: a *sql.DB or a *sql.Conn.
type SQLBeginner interface {
	BeginTx(context.Context, *sql.TxOptions) (*sql.Tx, error)
}

type pgxTransaction struct{ pgx.Tx }

func (t pgxTransaction) lost() bool                         { return t.Conn() != nil && t.Conn().IsClosed() }
func (t pgxTransaction) commit(ctx context.Context) error   { return t.Commit(ctx) }
func (t pgxTransaction) rollback(ctx context.Context) error { return t.Rollback(ctx) }

type sqlTransaction struct{ *sql.Tx }

func (t sqlTransaction) lost() bool                     { return false } // Commit tells by itself
func (t sqlTransaction) commit(context.Context) error   { return t.Commit() }
func (t sqlTransaction) rollback(context.Context) error { return t.Rollback() }

// isRolledBack reports whether COMMIT was answered with ROLLBACK: the function
// has hidden an error of the database.
func isRolledBack(err error) bool { return errors.Is(err, pgx.ErrTxCommitRollback) }

// Pgx runs fn in a transaction of db and commits it, again and again as the
// package comment says. fn must neither commit nor roll back. Errors: fn's own;
// the server's; *UnknownOutcomeError; the context's, with the last attempt's
// behind it.
func Pgx(ctx context.Context, db PgxBeginner, o Options, fn func(pgx.Tx) error) error {
	options := pgx.TxOptions{IsoLevel: map[Isolation]pgx.TxIsoLevel{
		ReadCommitted: pgx.ReadCommitted, RepeatableRead: pgx.RepeatableRead,
		Serializable: pgx.Serializable}[o.Isolation]}
	if o.ReadOnly {
		options.AccessMode = pgx.ReadOnly
	}
	return run(ctx, o, func(ctx context.Context) (pgxTransaction, error) {
		tx, err := db.BeginTx(ctx, options)
		return pgxTransaction{tx}, err
	}, func(t pgxTransaction) error { return fn(t.Tx) })
}

// SQL is Pgx for database/sql, with any driver whose errors tell their SQLSTATE
// (SQLState() string), as those of pgx's stdlib and of lib/pq do.
func SQL(ctx context.Context, db SQLBeginner, o Options, fn func(*sql.Tx) error) error {
	options := &sql.TxOptions{ReadOnly: o.ReadOnly, Isolation: map[Isolation]sql.IsolationLevel{
		ReadCommitted: sql.LevelReadCommitted, RepeatableRead: sql.LevelRepeatableRead,
		Serializable: sql.LevelSerializable}[o.Isolation]}
	return run(ctx, o, func(ctx context.Context) (sqlTransaction, error) {
		tx, err := db.BeginTx(ctx, options)
		return sqlTransaction{tx}, err
	}, func(t sqlTransaction) error { return fn(t.Tx) })
}
