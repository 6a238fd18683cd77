package sql_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestRunawayRoutines checks that no routine can run on after its timeout or overflow the stack, even if it has a
// handler for every error.
func TestRunawayRoutines(t *testing.T) {
	tier.Integration(t)
	n := sqlscript.StartNode(t)
	c := n.Connect(t, "")
	deep := strings.Repeat("BEGIN ", 400) + "PERFORM blocks();" + strings.Repeat(" END;", 400)
	const twice = "BEGIN RETURN twice(); EXCEPTION WHEN OTHERS THEN RETURN twice(); END"
	sqltest.Script(t, c, `
		CREATE TABLE t (n int) -> CREATE TABLE
		CREATE FUNCTION self(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN self(n + 1); END' -> CREATE FUNCTION
		SELECT self(1) -> 54001
		CREATE FUNCTION blocks() RETURNS void LANGUAGE plpgsql AS '`+deep+`' -> CREATE FUNCTION
		SELECT blocks() -> 54001
		CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN DO $$BEGIN CALL p(); END$$; END' -> CREATE PROCEDURE
		CALL p() -> 54001
		CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO t SELECT; END' -> CREATE FUNCTION
		CREATE TRIGGER more AFTER INSERT ON t EXECUTE FUNCTION f() -> CREATE TRIGGER
		INSERT INTO t VALUES (1) -> 54001
		DO 'BEGIN PERFORM self(1); EXCEPTION WHEN statement_too_complex THEN NULL; END' -> DO
		DO '`+strings.Repeat("BEGIN ", 100000)+`' -> 54001
		CREATE FUNCTION twice() RETURNS int LANGUAGE plpgsql AS '`+twice+`' -> CREATE FUNCTION`)
	for _, endless := range []string{
		"SELECT twice()",
		"DO 'BEGIN LOOP END LOOP; END'",
		"DO 'BEGIN FOR i IN 1..2e9 LOOP CONTINUE; END LOOP; END'",
		"DO 'BEGIN LOOP BEGIN PERFORM pg_sleep(1); EXCEPTION WHEN query_canceled THEN END; END LOOP; END'",
		"DO 'BEGIN LOOP COMMIT; END LOOP; END'",
	} {
		sqltest.Script(t, n.Connect(t, "&statement_timeout=50"), endless+" -> 57014")
	}
	sqltest.Script(t, c, "SELECT count(*) FROM t -> (0)")
}

// connectWithNotices returns a connection that appends the messages of its notices to *notices.
func connectWithNotices(t *testing.T, n *sqltest.Node, notices *[]string) *pgx.Conn {
	config := n.Connect(t, "").Config()
	config.OnNotice = func(_ *pgconn.PgConn, notice *pgconn.Notice) { *notices = append(*notices, notice.Message) }
	c, err := pgx.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

// interfere runs a statement on c whose routine reads the table t, advances the sequence arrived, waits for advisory
// lock 1 and then writes. Meanwhile it updates t, so that the routine's transaction cannot commit. It returns the
// statement's outcome.
func interfere(t *testing.T, n *sqltest.Node, c *pgx.Conn, statement string) (outcome string) {
	other := n.Connect(t, "")
	sqltest.Script(t, other, "SELECT count(pg_advisory_lock(1)) -> (1)")
	var done sync.WaitGroup
	done.Go(func() { outcome = sqltest.Run(t, c, statement) })
	for sqltest.Rows(t, other, "SELECT is_called::text FROM arrived") == "false" {
		wait.Pause()
	}
	sqltest.Script(t, other, `
		UPDATE t SET n = n + 100 -> UPDATE 1
		SELECT count(pg_advisory_unlock(1)) -> (1)`)
	done.Wait()
	return outcome
}

// TestRoutineRetries checks that a retry repeats no notice, that no handler sees a serialization failure, and that
// neither a procedure's committed work nor the earlier statements of a READ COMMITTED routine are repeated.
func TestRoutineRetries(t *testing.T) {
	const conflict = `
		SELECT n INTO seen FROM t;
		RAISE NOTICE 'saw %', seen;
		BEGIN
			UPDATE t SET n = n + 1
			WHERE id = (SELECT length(pg_advisory_xact_lock(sign(nextval('arrived'))::int)::text));
		EXCEPTION WHEN OTHERS THEN RAISE NOTICE 'caught %', SQLSTATE;
		END;`
	for _, test := range []struct{ name, isolation, before, want string }{
		{"serializable", "serializable", "", "DO [saw 100] 101 1"},
		{"repeatable read", "repeatable read", "", "DO [saw 100] 101 1"},
		{"read committed", "read committed", "", "DO [saw 0] 101 1"},
		{"after a commit", "serializable", "COMMIT;", "40001 [saw 0] 100 1"},
		{"read committed after a commit", "read committed", "COMMIT;", "DO [saw 0] 101 1"},
	} {
		runInVirtualTime(t, test.name, func(t *testing.T) {
			n := startVirtualNode(t)
			var notices []string
			c := connectWithNotices(t, n, &notices)
			sqltest.Script(t, c, `
				CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (0, 0) -> INSERT 0 1
				CREATE SEQUENCE arrived -> CREATE SEQUENCE
				CREATE TABLE calls () -> CREATE TABLE
				SET default_transaction_isolation = '`+test.isolation+`' -> SET`)
			outcome := interfere(t, n, c,
				"DO $$DECLARE seen int; BEGIN INSERT INTO calls DEFAULT VALUES; "+test.before+conflict+"END$$")
			got := fmt.Sprint(outcome, " ", notices, " ", sqltest.Rows(t, c, "SELECT n FROM t"), " ",
				sqltest.Rows(t, c, "SELECT count(*) FROM calls"))
			if got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

// TestNoticeOfWaitingRoutine checks that a notice arrives while its routine waits, and that the statement is not
// retried afterwards, because the client has seen a value of its attempt.
func TestNoticeOfWaitingRoutine(t *testing.T) {
	n := sqlscript.StartNode(t)
	other := n.Connect(t, "")
	sqltest.Script(t, other, `
		CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (0, 0) -> INSERT 0 1
		SELECT count(pg_advisory_lock(1)) -> (1)`)
	var notices []string
	config := other.Config()
	config.OnNotice = func(_ *pgconn.PgConn, notice *pgconn.Notice) {
		notices = append(notices, notice.Message)
		if len(notices) == 1 {
			sqltest.Script(t, other, `
				UPDATE t SET n = 100 -> UPDATE 1
				SELECT count(pg_advisory_unlock(1)) -> (1)`)
		}
	}
	c, err := pgx.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(context.Background())
	outcome := sqltest.Run(t, c, `DO $$BEGIN
		RAISE NOTICE 'saw %', (SELECT n FROM t);
		PERFORM pg_advisory_xact_lock(1);
		UPDATE t SET n = n + 1;
	END$$`)
	got := fmt.Sprint(outcome, " ", notices, " ", sqltest.Rows(t, c, "SELECT n FROM t"))
	if want := "40001 [saw 0] 100"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestManyNotices checks that notices are sent as they accumulate, instead of filling the session's memory.
func TestManyNotices(t *testing.T) {
	n := sqlscript.StartNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	config := n.Connect(t, "").Config()
	config.OnNotice = func(*pgconn.PgConn, *pgconn.Notice) { cancel() }
	c, err := pgx.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(context.Background())
	_, err = c.Exec(ctx, "DO 'BEGIN LOOP RAISE NOTICE ''again''; END LOOP; END'")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the endless loop ended with %v before a notice arrived", err)
	}
}

// TestCallWithParameters calls a procedure that commits through the extended protocol.
func TestCallWithParameters(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (n int);
		CREATE PROCEDURE add(step int, OUT total bigint, INOUT label text) LANGUAGE plpgsql AS $$
		BEGIN INSERT INTO t VALUES (step); COMMIT; total := sum(n) FROM t; label := label || '!'; END$$`)
	for i, mode := range []pgx.QueryExecMode{
		pgx.QueryExecModeCacheStatement, pgx.QueryExecModeCacheStatement, pgx.QueryExecModeDescribeExec,
	} {
		var total int
		var label string
		err := c.QueryRow(t.Context(), "CALL add($1, NULL, $2)", mode, 10, "a").Scan(&total, &label)
		if err != nil || total != 10*(i+1) || label != "a!" {
			t.Errorf("call %d returned %d, %q, %v", i, total, label, err)
		}
	}
}

// TestFunctionCannotDisturbItsPortal checks that a function can neither close nor fetch from the portal that calls it.
func TestFunctionCannotDisturbItsPortal(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Script(t, c, `
		CREATE FUNCTION run(q text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE q; RETURN 1; END' -> CREATE FUNCTION
		BEGIN; DECLARE c CURSOR FOR SELECT run('CLOSE c'); FETCH c -> 24000
		ROLLBACK; BEGIN; DECLARE c CURSOR FOR SELECT run('MOVE c'); FETCH c -> 55000
		ROLLBACK -> ROLLBACK`)
	for _, q := range []string{"CLOSE ALL", "DEALLOCATE ALL", "DISCARD PLANS", "DISCARD TEMP", "DROP FUNCTION run"} {
		var sum int
		err := c.QueryRow(t.Context(), "SELECT sum(run($1)) FROM generate_series(1, 1)", pgx.QueryExecModeExec, q).
			Scan(&sum)
		if err != nil || sum != 1 {
			t.Errorf("%s: %d, %v", q, sum, err)
		}
	}
}

// TestRoutinesCannotUndermineStatements checks that a routine cannot change the table under a running schema change or
// under a statement that is writing to it, and that replacing a function keeps its indexes correct.
func TestRoutinesCannotUndermineStatements(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Script(t, c, `
		CREATE FUNCTION run(q text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE q; RETURN 1; END' -> CREATE FUNCTION
		CREATE FUNCTION hide(q text, n int) RETURNS int IMMUTABLE RETURN run(q) + n -> CREATE FUNCTION
		CREATE TYPE pair AS (a int); CREATE TABLE log (n int) -> CREATE TABLE
		CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE, p pair); INSERT INTO t VALUES (1, 1), (2, 2) -> INSERT 0 2
		ALTER TABLE t ADD z int DEFAULT run('ALTER TABLE t ADD q int') -> 55006
		ALTER TABLE t ADD z int DEFAULT hide('DROP TABLE t', 1) -> 55006
		ALTER TABLE t ALTER v TYPE text USING v + run('INSERT INTO t VALUES (9, 9)') -> 55006
		ALTER TABLE t ADD CHECK (hide('UPDATE t SET v = -v', v) > 0) -> 55006
		CREATE INDEX ON t (hide('DELETE FROM public.t', v)) -> 55006
		INSERT INTO t VALUES (3, run('ALTER TYPE pair ADD ATTRIBUTE b int') + 2) -> 55006
		INSERT INTO t VALUES (3, run('REINDEX TABLE t') + 2) -> 55006
		UPDATE t SET v = v * run('DROP SCHEMA IF EXISTS public CASCADE') -> 55006
		ALTER TABLE t ADD z int DEFAULT run('INSERT INTO log SELECT count(*) FROM t') -> ALTER TABLE
		SELECT n FROM log -> (2;2)
		CREATE TEMP TABLE scratch AS SELECT 1 -> SELECT 1
		SELECT run('DISCARD TEMP') FROM scratch -> 55006
		CREATE TABLE made AS SELECT run('CREATE TABLE other ()') -> SELECT 1
		CREATE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN n * 2; CREATE INDEX ON t (f(v)) -> CREATE INDEX
		CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN n * 3 -> CREATE FUNCTION
		DELETE FROM t WHERE id = 1 -> DELETE 1
		CREATE FUNCTION g(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 0; END' -> CREATE FUNCTION
		CREATE INDEX ON t (g((p).a)); ALTER FUNCTION g STRICT; DELETE FROM t -> DELETE 1
		SELECT count(*) FROM cairn.check() -> (0)`)
}

// TestTemporaryRowTypeInIndexedTable checks that the job that drops a temporary table can rewrite a table that contains
// its row type and has an expression index, although the job has no session.
func TestTemporaryRowTypeInIndexedTable(t *testing.T) {
	n := sqlscript.StartNode(t)
	c, other := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Script(t, c, `
		CREATE TEMP TABLE scratch (a int); CREATE TYPE outer_row AS (a int, b scratch) -> CREATE TYPE
		CREATE TABLE t (x outer_row, n int); CREATE INDEX ON t ((n + 1)) -> CREATE INDEX
		INSERT INTO t VALUES (ROW(1, NULL), 1) -> INSERT 0 1`)
	if err := c.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	for sqltest.Rows(t, other, "SELECT count(*) FROM pg_class WHERE relname = 'scratch'") != "0" {
		wait.Pause()
	}
	sqltest.Script(t, other, "SELECT count(*) FROM t WHERE n + 1 = 2 AND x::text = '(1)' -> (1)")
}
