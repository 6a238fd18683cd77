package main

import (
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

func usePgx() {
	pool := must(pgxpool.New(ctx, databaseURL))
	check(pool.Ping(ctx))
	ok("connect")

	must(pool.Exec(ctx, script("up.sql")))
	ok("migrate")

	conn := must(pool.Acquire(ctx))
	equal(len(must(conn.Conn().LoadTypes(ctx, []string{"book_status", "_book_status"}))) >= 2, true)
	equal(must(conn.Conn().LoadType(ctx, "authors")).Name, "authors")
	description := must(conn.Conn().Prepare(ctx, "", "SELECT title, price FROM books WHERE id = $1"))
	equal(description.ParamOIDs, []uint32{20})
	equal(description.Fields[1].TypeModifier, 8<<16+2+4)
	conn.Release()
	ok("introspect")

	equal(must(pool.CopyFrom(ctx, pgx.Identifier{"authors"}, []string{"name"},
		pgx.CopyFromRows([][]any{{"Ann"}, {"Bo"}}))), 2)
	type book struct {
		Title, Status string
		Tags          []string
		Details       map[string]any
		Price         float64
	}
	want := book{"Stones", "published", []string{"a", "b c"}, map[string]any{"lang": "en"}, 12.5}
	batch := &pgx.Batch{}
	batch.Queue("INSERT INTO books (author_id, title, status, tags, details, price) VALUES (1, $1, $2, $3, $4, 5)",
		want.Title, want.Status, want.Tags, want.Details)
	batch.Queue("UPDATE books SET price = $1 WHERE tags && $2", want.Price, []string{"a"})
	batch.Queue("DELETE FROM authors WHERE name = $1", "Bo")
	check(pool.SendBatch(ctx, batch).Close())
	rows := must(pool.Query(ctx,
		"SELECT title, status, tags, details, price FROM books WHERE details @> $1", want.Details))
	equal(must(pgx.CollectRows(rows, pgx.RowToStructByName[book])), []book{want})
	ok("crud")

	check(pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		err := pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "INSERT INTO authors (name) VALUES ('Di'), ('Ann')")
			return err
		})
		failure, _ := errors.AsType[*pgconn.PgError](err)
		equal(failure.ConstraintName, "authors_name_key")
		_, err = tx.Exec(ctx, "INSERT INTO authors (name) VALUES ('Cy')")
		return err
	}))
	ok("transactions")

	var names []string
	survive(func() error {
		return pool.QueryRow(ctx, "SELECT array_agg(name ORDER BY name) FROM authors").Scan(&names)
	})
	equal(names, []string{"Ann", "Cy"})
	equal(must(pool.Exec(ctx, "DELETE FROM authors")).RowsAffected(), 2)
	ok("reconnect")

	must(pool.Exec(ctx, script("down.sql")))
	ok("revert")
}
