//go:build integration

package oracle_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
)

const raceSchema = `DROP SCHEMA IF EXISTS old, new, mine CASCADE; CREATE SCHEMA old; CREATE SCHEMA mine;
	CREATE TYPE old.e AS ENUM ('a'); CREATE TYPE old.pair AS (l int, n int); CREATE DOMAIN old.d AS int;
	CREATE SEQUENCE old.q; CREATE VIEW old.base AS SELECT 1 AS a; CREATE COLLATION old.c FROM "C";
	CREATE FUNCTION old.f(int, int) RETURNS bool IMMUTABLE RETURN true;
	CREATE FUNCTION old.make(int) RETURNS old.pair IMMUTABLE LANGUAGE sql AS 'SELECT NULL::old.pair';
	CREATE TYPE old.outer_type AS (i int); CREATE TABLE old.holder (o old.outer_type, i int);
	CREATE OPERATOR old.=== (LEFTARG = int, RIGHTARG = int, FUNCTION = old.f)`

// TestConcurrentDependencies changes an object in one transaction while another one begins to use it, in both orders.
// Either the two are compatible and the new object works afterwards, or the second to commit fails. It is not an
// isolation script, because PostgreSQL waits in some of these cases and leaves a broken catalog in others.
func TestConcurrentDependencies(t *testing.T) {
	connect := startNodeAlone(t)
	first, second, watcher := connect(), connect(), connect()
	check := func(t *testing.T, statement string, err error, want string) {
		t.Helper()
		failure, failed := errors.AsType[*pgconn.PgError](err)
		if (failed && failure.Code != want) || (!failed && (err != nil || want != "")) {
			t.Fatalf("%s returned %v, want SQLSTATE %q", statement, err, want)
		}
	}
	expect := func(t *testing.T, conn *pgx.Conn, statement, want string) {
		t.Helper()
		_, err := conn.Exec(t.Context(), statement)
		check(t, statement, err, want)
	}
	// These changes lock a relation, so the second transaction waits and then sees the effect of the first. The values
	// are its SQLSTATEs after the use and after the change.
	afterWaiting := map[string][2]string{
		"DROP VIEW old.base":                {"2BP01", "42P01"},
		"ALTER VIEW old.base RENAME a TO b": {"", "42703"},
	}
	const view, table = "CREATE VIEW mine.x AS SELECT ", "CREATE TABLE mine.x "
	for _, c := range []struct {
		use, change string
		conflict    bool
	}{
		{view + "1::old.d", "DROP DOMAIN old.d", true},
		{view + "'a'::old.e", "DROP TYPE old.e", true},
		{view + "* FROM old.base", "DROP VIEW old.base", true},
		{view + "1 OPERATOR(old.===) 2", "DROP FUNCTION old.f CASCADE", true},
		{view + "('(1,2)'::old.pair).n", "ALTER TYPE old.pair DROP ATTRIBUTE n", true},
		{view + "'a' COLLATE old.c", "DROP COLLATION old.c", true},
		{table + "(v int DEFAULT nextval('old.q'))", "DROP SEQUENCE old.q", true},
		{table + "(v old.d)", "ALTER DOMAIN old.d ADD CHECK (VALUE > 0)", true},
		{table + "(v old.pair)", "ALTER TYPE old.pair ALTER ATTRIBUTE n TYPE text", true},
		{table + "OF old.pair", "ALTER TYPE old.pair RENAME ATTRIBUTE n TO m CASCADE", true},
		{table + "(i int) PARTITION BY LIST ((ROW(i, i)::old.pair))", "ALTER TYPE old.pair DROP ATTRIBUTE l", true},
		{"CREATE UNIQUE INDEX ON old.holder (old.make(i))", "ALTER TYPE old.pair ADD ATTRIBUTE z int", true},
		{"ALTER TYPE old.outer_type ADD ATTRIBUTE p old.pair", "ALTER TYPE old.pair DROP ATTRIBUTE l", true},
		{
			"CREATE OR REPLACE FUNCTION old.make(int) RETURNS old.pair RETURN '(1,2)'::old.pair",
			"ALTER TYPE old.pair ALTER ATTRIBUTE l TYPE text", true,
		},
		{table + "(v old.e[])", "DROP SCHEMA old CASCADE", true},
		{"CREATE TYPE old.t AS ENUM ('x'); " + view + "'x'::old.t", "ALTER SCHEMA old RENAME TO new", true},

		{view + "('(1,2)'::old.pair).n", "ALTER TYPE old.pair RENAME TO couple", false},
		{view + "'a'::old.e", "ALTER TYPE old.e RENAME VALUE 'a' TO 'b'", false},
		{view + "old.f(1, 2), nextval('old.q'), 'a'::old.e", "ALTER SCHEMA old RENAME TO new", false},
		{view + "a FROM old.base", "ALTER VIEW old.base RENAME a TO b", false},
		{"SAVEPOINT s; " + view + "1::old.d; ROLLBACK TO s; " + view + "1", "DROP DOMAIN old.d", false},
	} {
		t.Run(c.change, func(t *testing.T) {
			for i, order := range [][2]string{{c.use, c.change}, {c.change, c.use}} {
				expect(t, first, raceSchema, "")
				expect(t, first, "BEGIN ISOLATION LEVEL READ COMMITTED; "+order[0], "")
				statement := "BEGIN; SET LOCAL lock_timeout = '2min'; " + order[1] + "; COMMIT"
				if codes, waits := afterWaiting[c.change]; waits {
					done := startWaiting(t, second, watcher, statement)
					expect(t, first, "COMMIT", "")
					check(t, statement, <-done, codes[i])
					expect(t, second, "ROLLBACK", "")
					if order[0] == c.change {
						continue
					}
				} else {
					expect(t, second, statement, "")
					if c.conflict {
						expect(t, first, "COMMIT", "40001")
						continue
					}
					expect(t, first, "COMMIT", "")
				}
				expect(t, first, "SELECT pg_get_viewdef('mine.x'), * FROM mine.x", "")
			}
		})
	}
}

// TestDropDuringOnlineIndexBuild checks that an index that is not finished yet keeps its type from being dropped, and
// follows the renaming of a label.
func TestDropDuringOnlineIndexBuild(t *testing.T) {
	connect := startNodeAlone(t)
	writer, builder, other := connect(), connect(), connect()
	run := func(conn *pgx.Conn, statement string) {
		t.Helper()
		if _, err := conn.Exec(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	run(writer, "CREATE TYPE e AS ENUM ('a'); CREATE TABLE u (v int)")
	run(writer, "BEGIN; INSERT INTO u VALUES (1)")
	// The build waits for the writer after its first step.
	done := startWaiting(t, builder, other,
		"CREATE INDEX CONCURRENTLY ON u (v) WHERE CASE WHEN v > 0 THEN 'a'::e END IS NOT NULL")
	_, err := other.Exec(t.Context(), "DROP TYPE e")
	if failure, _ := errors.AsType[*pgconn.PgError](err); failure == nil || failure.Code != "2BP01" {
		t.Fatalf("DROP TYPE returned %v, want error 2BP01", err)
	}
	run(other, "ALTER TYPE e RENAME VALUE 'a' TO 'b'")
	run(writer, "COMMIT")
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	run(other, "INSERT INTO u VALUES (2)")
}

// TestDropOfTableThatIsBeingDropped checks that a cascade ends when a table that it has found is gone.
func TestDropOfTableThatIsBeingDropped(t *testing.T) {
	connect := startNodeAlone(t)
	first, second, watcher := connect(), connect(), connect()
	for _, statement := range []string{"CREATE SCHEMA s; CREATE TABLE s.t ()", "BEGIN; DROP TABLE s.t"} {
		if _, err := first.Exec(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	done := startWaiting(t, second, watcher, "DROP SCHEMA s CASCADE")
	if _, err := first.Exec(t.Context(), "COMMIT"); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

// startWaiting returns when a statement waits for a lock. The channel receives its outcome.
func startWaiting(t *testing.T, conn, watcher *pgx.Conn, statement string) <-chan error {
	done := make(chan error, 1)
	go func() {
		_, err := conn.Exec(t.Context(), statement)
		done <- err
	}()
	for waits := false; !waits; {
		const query = "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
		if err := watcher.QueryRow(t.Context(), query).Scan(&waits); err != nil || len(done) > 0 {
			t.Fatalf("%s did not wait: %v", statement, err)
		}
	}
	return done
}

// startNodeAlone starts a node without PostgreSQL, and returns a function that opens a connection to it.
func startNodeAlone(t *testing.T) func() *pgx.Conn {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	return func() *pgx.Conn {
		conn, err := pgx.Connect(t.Context(), node.URL())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close(context.Background()) })
		return conn
	}
}
