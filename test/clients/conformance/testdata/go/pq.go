package main

import (
	"database/sql"
	"errors"

	"github.com/lib/pq"
)

func usePq() {
	db := must(sql.Open("postgres", ""))
	check(db.Ping())
	ok("connect")

	must(db.Exec(script("up.sql")))
	ok("migrate")

	rows := must(db.Query("SELECT tags, price FROM books"))
	types := must(rows.ColumnTypes())
	check(rows.Close())
	precision, scale, _ := types[1].DecimalSize()
	equal([]any{types[0].DatabaseTypeName(), precision, scale}, []any{"_TEXT", int64(8), int64(2)})
	ok("introspect")

	useRows(db)

	must(db.Exec(script("down.sql")))
	ok("revert")
}

// useRows runs the steps crud, transactions and reconnect with lib/pq. The migration tools share it.
func useRows(db *sql.DB) {
	author := value[int](db, "INSERT INTO authors (name) VALUES ($1) RETURNING id", "Ann")
	must(db.Exec("INSERT INTO books (author_id, title, tags) VALUES ($1, 'Stones', $2), ($1, 'Paths', '{}')",
		author, pq.StringArray{"a", "b c"}))
	equal(value[string](db, "UPDATE books SET price = $1 WHERE $2 = ANY (tags) RETURNING price", 12.5, "a"), "12.50")
	equal(must(must(db.Exec("DELETE FROM books WHERE price IS NULL")).RowsAffected()), 1)
	equal(value[pq.StringArray](db, "SELECT tags FROM books"), pq.StringArray{"a", "b c"})
	ok("crud")

	tx := must(db.Begin())
	must(tx.Exec("DELETE FROM books"))
	_, err := tx.Exec("INSERT INTO books (author_id, title) VALUES (99, 'Orphan')")
	failure, _ := errors.AsType[*pq.Error](err)
	equal(failure.Code.Name()+" "+failure.Constraint, "foreign_key_violation books_author_id_fkey")
	check(tx.Rollback())
	tx = must(db.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelRepeatableRead}))
	must(tx.Exec("UPDATE books SET status = 'published'"))
	check(tx.Commit())
	ok("transactions")

	survive(db.Ping)
	equal(value[string](db, "DELETE FROM books RETURNING status"), "published")
	ok("reconnect")
}
