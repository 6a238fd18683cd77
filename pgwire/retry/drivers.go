package retry

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// PgxBeginner is a *pgxpool.Pool, a *pgx.Conn or a *pgxpool.Conn. Only a pool replaces a lost connection.
type PgxBeginner interface {
	BeginTx(context.Context, pgx.TxOptions) (pgx.Tx, error)
}

// SQLBeginner is a *sql.DB or a *sql.Conn.
type SQLBeginner interface {
	BeginTx(context.Context, *sql.TxOptions) (*sql.Tx, error)
}

type pgxTransaction struct{ pgx.Tx }

func (t pgxTransaction) lost() bool                         { return t.Conn() != nil && t.Conn().IsClosed() }
func (t pgxTransaction) commit(ctx context.Context) error   { return t.Commit(ctx) }
func (t pgxTransaction) rollback(ctx context.Context) error { return t.Rollback(ctx) }

type sqlTransaction struct{ *sql.Tx }

func (t sqlTransaction) lost() bool                     { return false } // Commit detects a lost connection.
func (t sqlTransaction) commit(context.Context) error   { return t.Commit() }
func (t sqlTransaction) rollback(context.Context) error { return t.Rollback() }

// isRolledBack reports whether the server answered COMMIT with ROLLBACK, which means that the function ignored a
// database error.
func isRolledBack(err error) bool { return errors.Is(err, pgx.ErrTxCommitRollback) }

// isClosed reports whether a driver has found its connection closed.
func isClosed(err error) bool {
	return errors.Is(err, pgconn.ErrConnClosed) || errors.Is(err, driver.ErrBadConn)
}

// failedToConnect reports whether err is known to have occurred before a connection was made.
func failedToConnect(err error) bool {
	_, ok := errors.AsType[*pgconn.ConnectError](err)
	return ok
}

// Pgx runs fn in a transaction of db and commits it, with retries as described in the package comment. fn must neither
// commit nor roll back. Pgx returns fn's error, the server's error, an *UnknownOutcomeError, or the context's error
// wrapped together with that of the last attempt.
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

// SQL is like Pgx for database/sql. It works with any driver whose errors have a SQLState() string method, such as
// pgx's stdlib and lib/pq.
func SQL(ctx context.Context, db SQLBeginner, o Options, fn func(*sql.Tx) error) error {
	options := &sql.TxOptions{ReadOnly: o.ReadOnly, Isolation: map[Isolation]sql.IsolationLevel{
		ReadCommitted: sql.LevelReadCommitted, RepeatableRead: sql.LevelRepeatableRead,
		Serializable: sql.LevelSerializable}[o.Isolation]}
	return run(ctx, o, func(ctx context.Context) (sqlTransaction, error) {
		tx, err := db.BeginTx(ctx, options)
		return sqlTransaction{tx}, err
	}, func(t sqlTransaction) error { return fn(t.Tx) })
}
