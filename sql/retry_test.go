package sql_test

import (
	"context"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sqltest"
)

// TestStatementRetryAtCommit checks that an autocommit statement whose reads are stale at commit time is retried
// without the client noticing, in both the simple and the extended protocol.
func TestStatementRetryAtCommit(t *testing.T) {
	s := startNode(t)
	ctx := context.Background()
	const clients, times = 4, 25
	for name, mode := range map[string]pgx.QueryExecMode{
		"extended": pgx.QueryExecModeExec, "prepared": pgx.QueryExecModeCacheStatement,
		"simple": pgx.QueryExecModeSimpleProtocol,
	} {
		first := s.Connect(t, "")
		if _, err := first.Exec(
			ctx, "DROP TABLE IF EXISTS counted; CREATE TABLE counted (id INT PRIMARY KEY)",
			pgx.QueryExecModeSimpleProtocol,
		); err != nil {
			t.Fatal(err)
		}
		var done sync.WaitGroup
		for range clients {
			conn := s.Connect(t, "")
			done.Go(func() {
				for range times {
					if _, err := conn.Exec(ctx, "INSERT INTO counted SELECT count(*) FROM counted", mode); err != nil {
						t.Errorf("%s: %v", name, err)
					}
				}
			})
		}
		done.Wait()
		var count, largest int
		if err := first.QueryRow(ctx, "SELECT count(*), max(id) FROM counted").Scan(&count, &largest); err != nil ||
			count != clients*times || largest != count-1 {
			t.Errorf("%s: %d rows, the largest %d: %v", name, count, largest, err)
		}
	}
}

// TestPipelineRetry checks that several statements before one Sync are retried as one transaction, and that the client
// receives each response once and in order.
func TestPipelineRetry(t *testing.T) {
	s := startNode(t)
	ctx := context.Background()
	first := s.Connect(t, "")
	if _, err := first.Exec(
		ctx, "CREATE TABLE counted (id INT PRIMARY KEY); CREATE TABLE written (id INT PRIMARY KEY, text TEXT)",
		pgx.QueryExecModeSimpleProtocol,
	); err != nil {
		t.Fatal(err)
	}
	const clients, times = 4, 25
	var done sync.WaitGroup
	for client := range clients {
		conn := s.Connect(t, "")
		done.Go(func() {
			for n := range times {
				batch := &pgx.Batch{}
				id := client*times + n
				batch.Queue("INSERT INTO counted SELECT count(*) FROM counted RETURNING id")
				batch.Queue("INSERT INTO written VALUES ($1, $2)", id, "by "+string(rune('a'+client)))
				batch.Queue("SELECT id, text FROM written WHERE id = $1", id)
				results := conn.SendBatch(ctx, batch)
				var counted, got int
				var text string
				if err := results.QueryRow().Scan(&counted); err != nil {
					t.Errorf("the first: %v", err)
				}
				if tag, err := results.Exec(); err != nil || tag.String() != "INSERT 0 1" {
					t.Errorf("the second: %s, %v", tag, err)
				}
				if err := results.QueryRow().Scan(&got, &text); err != nil || got != id {
					t.Errorf("the third: %d, %v", got, err)
				}
				if err := results.Close(); err != nil {
					t.Errorf("the commit: %v", err)
				}
			}
		})
	}
	done.Wait()
	var count, largest, written int
	if err := first.QueryRow(ctx,
		"SELECT count(*), max(id), (SELECT count(*) FROM written) FROM counted").Scan(&count, &largest,
		&written); err != nil || count != clients*times || largest != count-1 || written != count {
		t.Errorf("%d rows, the largest %d, %d written: %v", count, largest, written, err)
	}
}

// TestReadCommittedDoesNotFail checks that READ COMMITTED transactions that update the same rows wait for each other,
// and never return a serialization failure to the client.
func TestReadCommittedDoesNotFail(t *testing.T) {
	s := startNode(t)
	ctx := context.Background()
	first := s.Connect(t, "")
	if _, err := first.Exec(
		ctx,
		"CREATE TABLE counters (id INT PRIMARY KEY, n INT, last INT UNIQUE); INSERT INTO counters VALUES (1, 0, 1), "+
			"(2, 0, 2); CREATE TABLE history (id INT REFERENCES counters, n INT)",
		pgx.QueryExecModeSimpleProtocol,
	); err != nil {
		t.Fatal(err)
	}
	const clients, times = 8, 15
	var done sync.WaitGroup
	for range clients {
		conn := s.Connect(t, "")
		done.Go(func() {
			for range times {
				err := pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
					var sum, n int
					if err := tx.QueryRow(ctx, "SELECT sum(n) FROM counters").Scan(&sum); err != nil {
						return err
					}
					if err := tx.QueryRow(
						ctx, "UPDATE counters SET n = n + 1 WHERE id = 1 RETURNING n",
					).Scan(&n); err != nil {
						return err
					}
					if _, err := tx.Exec(ctx, "INSERT INTO history VALUES (1, $1)", n); err != nil {
						return err
					}
					_, err := tx.Exec(ctx, "UPDATE counters SET n = n + 1 WHERE n < 1000 AND id > 1")
					return err
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	done.Wait()
	var sum, history, distinct int
	if err := first.QueryRow(ctx,
		"SELECT sum(n), (SELECT count(*) FROM history), (SELECT count(DISTINCT n) FROM history) FROM counters").Scan(
		&sum, &history, &distinct); err != nil || sum != 2*clients*times || history != clients*times ||
		distinct != history {
		t.Errorf("the sum is %d, %d rows of history, %d of them distinct: %v", sum, history, distinct, err)
	}
}

// TestResultsBuffer checks the limits of results_buffer_size, and a result that is larger than the buffer.
func TestResultsBuffer(t *testing.T) {
	s := startNode(t)
	c := s.Connect(t, "")
	sqltest.Script(t, c, `
		show results_buffer_size -> (64kB)
		set results_buffer_size = '1MB' -> SET
		show results_buffer_size -> (1MB)
		set results_buffer_size = '1GB' -> 22023
		set results_buffer_size = 15 -> 22023
		select length(string_agg(repeat('x', 1000), '')) from generate_series(1, 3000) -> (3000000)`)
}

// TestDeferredUniquenessChecks checks that an INSERT that leaves its checks to the commit reports a duplicate key as
// any other does, and has no further effects.
func TestDeferredUniquenessChecks(t *testing.T) {
	s := startNode(t)
	for _, level := range []string{"serializable", "read committed"} {
		for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeSimpleProtocol, pgx.QueryExecModeCacheStatement} {
			conn := s.Connect(t, "")
			sqltest.Run(t, conn, "SET default_transaction_isolation = '"+level+`'; DROP TABLE IF EXISTS u;
				CREATE TABLE u (id serial PRIMARY KEY, name text UNIQUE, parent int REFERENCES u)`)
			for _, step := range [][2]string{
				{"INSERT INTO u (name) VALUES ('a') RETURNING id", "(1)"},
				{"INSERT INTO u (name) VALUES ('a') RETURNING id", "23505"},
				{"INSERT INTO u (name) VALUES ('b'), ('b')", "23505"},
				{"INSERT INTO u VALUES (200, 'c'), (1, 'd')", "23505"},
				{"INSERT INTO u VALUES (1, 'e', 99)", "23505"},
				{"INSERT INTO u VALUES (7, 'e', 99)", "23503"},
				{"INSERT INTO u VALUES (1, 'f') RETURNING repeat('x', 200000)", "23505"},
				{"INSERT INTO u VALUES (8, 'f') RETURNING repeat('x', 200000)", "INSERT 0 1"},
				{"INSERT INTO u VALUES (1, pg_try_advisory_lock(1)::text)", "23505"},
				{"SELECT pg_advisory_unlock(1), pg_advisory_unlock(1)", "(t,f)"},
				{"INSERT INTO u (name, parent) VALUES ('g', 5)", "INSERT 0 1"},
				{"SELECT id, name FROM u ORDER BY id", "(1,a;5,g;8,f)"},
			} {
				checkOutcome(t, conn, mode, step[0], step[1])
			}
		}
	}
}
