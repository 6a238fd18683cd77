package main

import (
	"database/sql"
	"testing/fstest"

	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"
)

const concurrentIndex = `-- +goose NO TRANSACTION
-- +goose Up
CREATE UNIQUE INDEX CONCURRENTLY books_title ON books (lower(title));
-- +goose Down
DROP INDEX CONCURRENTLY books_title;
`

func useGoose() {
	files := fstest.MapFS{
		"1_library.sql": {Data: []byte("-- +goose Up\n" + script("up.sql") + "-- +goose Down\n" + script("down.sql"))},
		"2_index.sql":   {Data: []byte(concurrentIndex)},
	}
	db := must(sql.Open("postgres", ""))
	provider := must(goose.NewProvider(goose.DialectPostgres, db, files,
		goose.WithSessionLocker(must(lock.NewPostgresSessionLocker()))))
	check(provider.Ping(ctx))
	ok("connect")

	equal(len(must(provider.Up(ctx))), 2)
	ok("migrate")

	equal(must(provider.HasPending(ctx)), false)
	equal(must(provider.Status(ctx))[1].State, goose.StateApplied)
	ok("introspect")

	useRows(db)

	equal(len(must(provider.DownTo(ctx, 0))), 2)
	equal(must(provider.GetDBVersion(ctx)), 0)
	ok("revert")
}
