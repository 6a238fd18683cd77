package main

import (
	"context"
	"log"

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

// Feed keeps posts and the timelines of their readers. It is safe for concurrent use.
type Feed struct{ pool *pgxpool.Pool }

// Entry is a post in a timeline.
type Entry struct {
	Position     int64
	Author, Body string
}

// Follow subscribes a reader to an author's future posts. It creates the users if necessary.
func (f *Feed) Follow(ctx context.Context, reader, author string) error {
	return f.exec(ctx, `
		WITH created AS (INSERT INTO feed.users VALUES ($1), ($2) ON CONFLICT DO NOTHING)
		INSERT INTO feed.follows VALUES ($1, $2) ON CONFLICT DO NOTHING`, author, reader)
}

// Post stores a post, which the trigger adds to the timelines of the author's readers. If the ID exists, no row is
// inserted and the trigger does not fire.
func (f *Feed) Post(ctx context.Context, id uuid.UUID, author, body string) error {
	return f.exec(ctx, `INSERT INTO feed.posts VALUES ($1, $2, $3) ON CONFLICT (id) DO NOTHING`, id, author, body)
}

// Page returns at most size entries before a position, newest first. Unlike with OFFSET, every page costs the same, and
// new posts do not shift the pages.
func (f *Feed) Page(ctx context.Context, reader string, before int64, size int) (page []Entry, err error) {
	err = retry.Statement(ctx, idempotent, func() (err error) {
		rows, _ := f.pool.Query(ctx, `
			SELECT t.position, p.author, p.body FROM feed.timelines t JOIN feed.posts p ON p.id = t.post
			WHERE t.reader = $1 AND t.position < $2 ORDER BY t.position DESC LIMIT $3`, reader, before, size)
		page, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Entry]) // It also reports the error of Query.
		return err
	})
	return page, err
}

// Watch calls yield once for each entry after a position, in order and as soon as it exists, until yield returns false.
func (f *Feed) Watch(ctx context.Context, reader string, after int64, yield func(Entry) bool) error {
	return retry.Statement(ctx, idempotent, func() error {
		conn, err := pgx.ConnectConfig(ctx, f.pool.Config().ConnConfig) // LISTEN needs a connection of its own.
		if err != nil {
			return err
		}
		defer conn.Close(ctx)
		if _, err := conn.Exec(ctx, "LISTEN "+pgx.Identifier{"feed_" + reader}.Sanitize()); err != nil {
			return err
		}
		// Notifications that were sent without a connection are lost. They therefore only prompt a query, and the first
		// query follows LISTEN without waiting for one.
		for {
			rows, _ := conn.Query(ctx, `
				SELECT t.position, p.author, p.body FROM feed.timelines t JOIN feed.posts p ON p.id = t.post
				WHERE t.reader = $1 AND t.position > $2 ORDER BY t.position`, reader, after)
			entries, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Entry])
			if err != nil {
				return err
			}
			for _, e := range entries {
				after = e.Position
				if !yield(e) {
					return nil
				}
			}
			if _, err := conn.WaitForNotification(ctx); err != nil {
				return err
			}
		}
	})
}

// exec runs an idempotent statement.
func (f *Feed) exec(ctx context.Context, sql string, arguments ...any) error {
	return retry.Statement(ctx, idempotent, func() error {
		_, err := f.pool.Exec(ctx, sql, arguments...)
		return err
	})
}
