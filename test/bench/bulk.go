package main

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/workload"
)

const accounts = 100_000 * pgbenchScale

// accountRows returns the rows of pgbench_accounts.
func accountRows() io.Reader {
	const rest = "\t0\t                                                                                    "
	return workload.NewRows(accounts, func(b []byte, i int) []byte {
		b = append(strconv.AppendInt(b, int64(i+1), 10), '\t')
		return append(strconv.AppendInt(b, int64(i/100_000+1), 10), rest...)
	})
}

// copyRows returns a job that loads a new table like pgbench_accounts. more is appended to the column definitions.
func copyRows(more string) runner {
	return func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
		conn, err := pgx.Connect(ctx, s.url())
		if err != nil {
			return sample{}, err
		}
		defer conn.Close(ctx)
		if _, err := conn.Exec(
			ctx, "CREATE TABLE copied (aid INT NOT NULL, bid INT, abalance INT, filler CHAR(84)"+more+")",
		); err != nil {
			return sample{}, err
		}
		began := time.Now()
		tag, err := conn.PgConn().CopyFrom(ctx, accountRows(), "COPY copied FROM STDIN")
		took := time.Since(began)
		if err == nil && tag.RowsAffected() != accounts {
			err = fmt.Errorf("%d of %d rows were copied", tag.RowsAffected(), accounts)
		}
		if _, dropErr := conn.Exec(ctx, "DROP TABLE copied"); err == nil {
			err = dropErr
		}
		s.settle(ctx) // Keep the cleanup of the dropped table out of the other server's turn.
		return sample{value: accounts / took.Seconds(), count: accounts}, err
	}
}

// createIndex builds an index on pgbench_accounts.
func createIndex(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
	conn, err := pgx.Connect(ctx, s.url())
	if err != nil {
		return sample{}, err
	}
	defer conn.Close(ctx)
	began := time.Now()
	if _, err := conn.Exec(ctx, "CREATE INDEX measured ON pgbench_accounts (bid)"); err != nil {
		return sample{}, err
	}
	took := time.Since(began)
	_, err = conn.Exec(ctx, "DROP INDEX measured")
	s.settle(ctx)
	return sample{value: accounts / took.Seconds(), count: accounts}, err
}
