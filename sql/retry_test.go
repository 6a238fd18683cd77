package sql_test

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestStatementRetryAtCommit checks that an autocommit statement whose reads are stale at commit time is retried
// without the client noticing, in both the simple and the extended protocol.
func TestStatementRetryAtCommit(t *testing.T) {
	s := sqlscript.StartNode(t)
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
	s := sqlscript.StartNode(t)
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
	s := sqlscript.StartNode(t)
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
	s := sqlscript.StartNode(t)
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
	s := sqlscript.StartNode(t)
	for _, level := range []string{"serializable", "read committed"} {
		for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeSimpleProtocol, pgx.QueryExecModeCacheStatement} {
			conn := s.Connect(t, "")
			sqltest.Rows(t, conn, "SET default_transaction_isolation = '"+level+`'; DROP TABLE IF EXISTS u;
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

// conflictScripts each run one query string that reads the table t and then updates a row that another session changes
// in the meantime. That session also draws a value of the sequence s. The first line of a script prepares the session,
// the second is the part of the string before the update, and the others check the session afterwards.
var conflictScripts = map[string]string{
	"the time and sequence values are new": `SELECT nextval('s')
		INSERT INTO log VALUES (now()), (statement_timestamp()), ('now'::timestamptz) -> UPDATE 1
		SELECT count(*) FROM log WHERE note::timestamptz > (SELECT changed FROM t) -> (3)`,
	"currval and lastval are restored": `SELECT nextval('s')
		INSERT INTO log SELECT currval('s') || ',' || lastval(); INSERT INTO log VALUES (nextval('s')) -> UPDATE 1
		SELECT string_agg(note, ' ' ORDER BY note) FROM log -> (1,1 4)`,
	"cached sequence values are not returned": `ALTER SEQUENCE s CACHE 10
		INSERT INTO log VALUES (nextval('s')) -> UPDATE 1
		TABLE log -> (2)`,
	"a held cursor moves once": `DECLARE c CURSOR WITH HOLD FOR SELECT generate_series(1, 9)
		MOVE c; DO $$DECLARE c refcursor = 'c'; BEGIN MOVE c; END$$ -> UPDATE 1
		FETCH c -> (3)`,
	"a cursor is declared once": `SELECT
		DECLARE c CURSOR WITH HOLD FOR SELECT n FROM t -> UPDATE 1
		FETCH c -> (100)`,
	"a session lock is taken once": `SELECT
		SELECT pg_advisory_lock(7); CREATE TEMP TABLE schema_change () -> UPDATE 1
		SELECT pg_advisory_unlock(7) AND NOT pg_advisory_unlock(7) -> (t)`,
	"a setting changes once": `SET app.n = 1
		SELECT set_config('app.n', (current_setting('app.n')::int + 1)::text, false) -> UPDATE 1
		SHOW app.n -> (2)`,
	"a setting changes once in a block": `SET app.n = 1; COMMIT; BEGIN
		WITH x AS (INSERT INTO log SELECT set_config('app.n', current_setting('app.n') || n, false) FROM t RETURNING 1)
		SHOW app.n -> (1100)`,
	"a statement is prepared once": `SELECT
		PREPARE q AS SELECT 5; LISTEN c; CREATE TEMP TABLE mine AS SELECT n FROM t -> UPDATE 1
		EXECUTE q -> (5)
		SELECT count(*) FROM pg_listening_channels(), mine WHERE n = 100 -> (1)`,
	"a large object descriptor is opened once": `SELECT lo_from_bytea(1, 'abc')
		INSERT INTO log SELECT lo_open(1, 262144); SELECT lo_put(1, length(lo_get(1)), loread(0, 1)) -> UPDATE 1
		SELECT note || encode(lo_get(1), 'escape') FROM log -> (0abca)`,
	"a seeded generator advances once": `SELECT setseed(0.5); INSERT INTO log VALUES (random()); SELECT setseed(0.5)
		INSERT INTO log VALUES (random()); SELECT setseed(0.1) -> UPDATE 1
		SELECT count(DISTINCT note) FROM log -> (1)`,
	"an unlock is not repeated": `SELECT pg_advisory_lock(7), pg_advisory_lock(7)
		SELECT pg_advisory_unlock(7) -> 40001
		SELECT pg_advisory_unlock(7) -> (t)`,
	"setval is not repeated": `SELECT
		SELECT setval('s', 10) -> 40001`,
	"a closed cursor prevents the retry": `DECLARE c CURSOR WITH HOLD FOR SELECT 1
		CLOSE c -> 40001`,
	"DEALLOCATE prevents the retry": `PREPARE q AS SELECT 1
		DEALLOCATE q -> 40001`,
}

// TestRetryRewindsSession checks that a retry has each effect on the session once, or is not made.
func TestRetryRewindsSession(t *testing.T) {
	n := sqlscript.StartNode(t)
	other, watcher := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, other, `CREATE TABLE t (id int PRIMARY KEY, n int, changed timestamptz);
		INSERT INTO t VALUES (0, 0); CREATE TABLE log (note text); CREATE SEQUENCE s; CREATE SEQUENCE arrived`)
	for name, script := range conflictScripts {
		t.Run(name, func(t *testing.T) {
			c, lines := n.Connect(t, ""), strings.SplitN(script+"\n", "\n", 3)
			sqltest.Rows(t, c, "UPDATE t SET n = 0; DELETE FROM log; ALTER SEQUENCE s RESTART CACHE 1")
			sqltest.Rows(t, c, "ALTER SEQUENCE arrived RESTART")
			sqltest.Rows(t, c, lines[0])
			sqltest.Rows(t, other, "BEGIN; SELECT FROM t FOR UPDATE")
			before, want, several := strings.Cut(lines[1], " -> ")
			update := " UPDATE t SET n = (SELECT max(n) + 1 FROM t)"
			if several {
				update = "; SELECT max(n), nextval('arrived') FROM t;" + update
			} else {
				update, want = update+" WHERE id = (SELECT nextval('arrived') * 0 FROM x)", "UPDATE 1"
			}
			outcome := make(chan string, 1)
			go func() { outcome <- sqltest.Run(t, c, before+update) }()
			for len(outcome) == 0 && sqltest.Rows(t, watcher, "SELECT is_called FROM arrived") == "f" {
				wait.Pause()
			}
			sqltest.Rows(t, other, "SELECT nextval('s'); UPDATE t SET n = 100, changed = clock_timestamp(); COMMIT")
			if got := <-outcome; got != want {
				t.Fatalf("got %s, want %s", got, want)
			}
			sqltest.Script(t, c, lines[2]+"SELECT count(pg_advisory_unlock_all()) -> (1)")
			sqltest.Rows(t, c, "ROLLBACK")
		})
	}
}

// TestLongStatementBesideWriter checks that a statement whose reads are always overwritten succeeds in its third
// attempt, and that a writer who uses the tables in the opposite order does not fail because of that.
func TestLongStatementBesideWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startVirtualNode(t)
		c, writer := n.Connect(t, ""), n.Connect(t, "")
		sqltest.Rows(t, c, `CREATE TABLE source (id int PRIMARY KEY, n int); INSERT INTO source VALUES (0, 0);
		CREATE TABLE target (n int); CREATE SEQUENCE attempts; SET default_transaction_isolation = serializable;
		CREATE ROLE reader; GRANT SELECT ON source TO reader; GRANT ALL ON target, attempts TO reader; SET ROLE reader`)
		sqltest.Rows(t, writer, "SET default_transaction_isolation = 'read committed'")
		var stop atomic.Bool
		var done sync.WaitGroup
		done.Go(func() {
			// Reading the target keeps the statement from committing in the past.
			const write = `INSERT INTO target VALUES (-1); SELECT count(*), pg_sleep(0.005) FROM target;
			UPDATE source SET n = n + 1`
			for !stop.Load() {
				if got := sqltest.Run(t, writer, write); got != "UPDATE 1" {
					t.Errorf("the writer got %s", got)
				}
			}
		})
		// Only a statement that takes some time reserves its tables.
		got := sqltest.Run(t, c, `DO $$BEGIN
		PERFORM nextval('attempts');
		INSERT INTO target SELECT n FROM source;
		PERFORM pg_sleep(0.15);
	END$$`)
		stop.Store(true)
		done.Wait()
		attempts := sqltest.Rows(t, c, "SELECT last_value <= 3 FROM attempts")
		if got != "DO" || attempts != "t" {
			t.Errorf("got %s; at most three attempts: %s", got, attempts)
		}
	})
}

// TestLongStatementInABlock checks that the conflict is found, and avoided, before the client has seen the row count.
func TestLongStatementInABlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startVirtualNode(t)
		c, writer := n.Connect(t, ""), n.Connect(t, "")
		sqltest.Rows(t, c, "CREATE TABLE source AS SELECT 0 AS n")
		var stop atomic.Bool
		var done sync.WaitGroup
		done.Go(func() {
			for !stop.Load() {
				sqltest.Rows(t, writer, "INSERT INTO source SELECT 1 FROM pg_sleep(0.005)")
			}
		})
		got := sqltest.Run(t, c, `BEGIN;
			CREATE TABLE target AS SELECT n FROM source WHERE n > 0 OR pg_sleep(0.25) IS NULL; COMMIT`)
		stop.Store(true)
		done.Wait()
		if got != "COMMIT" {
			t.Errorf("got %s", got)
		}
	})
}

// TestReservationLapses checks that a role that may only read a table cannot keep its writers waiting.
func TestReservationLapses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startVirtualNode(t)
		c, writer := n.Connect(t, ""), n.Connect(t, "")
		sqltest.Rows(t, c, `CREATE TABLE source AS SELECT 0 AS n; CREATE TABLE target (n int); CREATE SEQUENCE attempts;
		CREATE ROLE reader; GRANT SELECT ON source TO reader; GRANT ALL ON target, attempts TO reader;
		SET max_reservation_time = '300ms'; SET ROLE reader`)
		sqltest.Script(t, c, "SET max_reservation_time = '1h' -> 42501")
		outcome := make(chan string, 1)
		go func() {
			// Each attempt waits until the writer has invalidated it. The third has the reservation.
			outcome <- sqltest.Run(t, c, `DO $$DECLARE attempt int; BEGIN
			INSERT INTO target SELECT n FROM source;
			attempt = nextval('attempts');
			PERFORM pg_sleep(0.2) WHERE attempt = 1;
			WHILE attempt <= 5 AND attempt = (SELECT last_value FROM attempts) LOOP PERFORM pg_sleep(0.001); END LOOP;
		END$$`)
		}()
		for range 3 {
			const waiting = "SELECT is_called AND last_value % 2 = 1 FROM attempts"
			for len(outcome) == 0 && sqltest.Rows(t, writer, waiting) == "f" {
				wait.Pause()
			}
			sqltest.Script(t, writer, `SET lock_timeout = '5s'; UPDATE source SET n = n + 1 -> UPDATE 1
			SELECT count(*), nextval('attempts') FROM target -> SELECT 1`)
		}
		if got := <-outcome; got != "DO" {
			t.Errorf("got %s", got)
		}
		sqltest.Script(t, writer, "TABLE target -> (3)")
	})
}

// TestSequenceOrder checks that a serializable transaction cannot commit after it has seen the row of one that drew a
// higher value.
func TestSequenceOrder(t *testing.T) {
	n := sqlscript.StartNode(t)
	a, b := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, a, `CREATE TABLE ledger (id serial PRIMARY KEY); CREATE TABLE total (id int PRIMARY KEY, n int);
		INSERT INTO total VALUES (0, 0)`)
	const draw, add = "INSERT INTO ledger DEFAULT VALUES RETURNING id", "UPDATE total SET n = n * 2 WHERE id = 0"
	for other, want := range map[string]string{add: "COMMIT", draw + "; " + add: "40001"} {
		sqltest.Rows(t, a, "BEGIN; "+draw)
		sqltest.Rows(t, b, other)
		sqltest.Script(t, a, add+" -> UPDATE 1\nCOMMIT -> "+want)
	}
	// The transaction that began first draws last, so it must not commit into the snapshot of the other.
	sqltest.Rows(t, b, "DELETE FROM ledger; COMMIT; BEGIN; SELECT FROM total")
	sqltest.Rows(t, a, "BEGIN; SELECT nextval('ledger_id_seq')")
	sqltest.Script(t, b, draw+"; COMMIT -> COMMIT")
	sqltest.Script(t, a, "SELECT count(*) FROM ledger -> (0)")
}

// TestInsertThenCount lets another transaction insert a row and count it, between the same two steps of a block. The
// block commits unless it can have learned of the other one.
func TestInsertThenCount(t *testing.T) {
	n := sqlscript.StartNode(t)
	a, b := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, a, `CREATE TABLE post (id int PRIMARY KEY, n int, sum numeric(9, 2), at timestamp(6), body text);
		CREATE TABLE reply (id serial PRIMARY KEY, post int REFERENCES post); INSERT INTO post VALUES (1, 0, 0);
		CREATE PROCEDURE bump(p int) LANGUAGE plpgsql AS 'BEGIN UPDATE post SET n = n + 1 WHERE id = p; END'`)
	const insert, add = "INSERT INTO reply (post) VALUES (1) RETURNING id", "UPDATE post SET n = n + 1 WHERE id = 1"
	check := func(begin, update string, commits bool) {
		t.Helper()
		sqltest.Rows(t, a, begin+"; "+insert)
		sqltest.Script(t, b, insert+"; "+add+" -> UPDATE 1")
		got := sqltest.Run(t, a, update) + sqltest.Run(t, a, "COMMIT")
		if strings.HasSuffix(got, "COMMIT") != commits || strings.Contains(got, "40001") == commits {
			t.Errorf("%s; %s: %s", begin, update, got)
		}
	}
	check("BEGIN", add, true)
	check("BEGIN", "UPDATE post SET n = COALESCE(n, 0) + 1, sum = sum - 1.5, at = now() WHERE id = 1", true)
	check("BEGIN", "CALL bump(1); "+insert+"; "+add, true)
	sqltest.Script(t, a, "SELECT n, (SELECT count(*) FROM reply) FROM post -> (7,7)")
	check("BEGIN ISOLATION LEVEL SERIALIZABLE", add, false)
	check("BEGIN", add+" RETURNING n", false)
	check("BEGIN", add+" AND n > 0", false)
	check("BEGIN", add+"; SELECT n FROM post WHERE id = 1", false)
	check("BEGIN", "UPDATE post SET n = n + 1, sum = 5 WHERE id = 1", false)
	check("BEGIN", "UPDATE post SET sum = n + 1 WHERE id = 1", false)
	sqltest.Rows(t, a, "ALTER TABLE post ADD CHECK (n > 0)")
	check("BEGIN", add, false)
}
