package retry_test

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	pool, err := pgxpool.New(ctx, "postgresql://postgres@localhost:5432/postgres")
	if err != nil {
		log.Fatal(err)
	}
	defer pool.Close()
	err = retry.Pgx(ctx, pool, retry.Options{
		OnRetry: func(a retry.Attempt) { log.Printf("attempt %d: %v; again in %v", a.Number, a.Err, a.Pause) },
	}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "UPDATE accounts SET balance = balance - 10 WHERE id = 1"); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "UPDATE accounts SET balance = balance + 10 WHERE id = 2")
		return err
	})
	if errors.Is(err, retry.ErrUnknownOutcome) {
		log.Print("look whether the money has moved before trying again")
	}
}

func ExampleSQL() {
	ctx := context.Background()
	db, err := sql.Open("pgx", "postgresql://postgres@localhost:5432/postgres") // with pgx's stdlib imported
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	var total int64
	err = retry.SQL(ctx, db, retry.Options{ReadOnly: true, Attempts: 5}, func(tx *sql.Tx) error {
		return tx.QueryRowContext(ctx, "SELECT sum(balance) FROM accounts").Scan(&total)
	})
	if err != nil {
		log.Print(err)
	}
}
