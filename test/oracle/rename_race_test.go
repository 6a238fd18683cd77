package oracle_test

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
)

// TestChangeBesideOpenTransaction checks that stored SQL stays valid when an object that it names is renamed or dropped
// beside an open transaction. It is not an isolation script because PostgreSQL's waits depend on its minor version.
func TestChangeBesideOpenTransaction(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	var first, second *pgx.Conn
	for _, c := range []**pgx.Conn{&first, &second} {
		conn, err := pgx.Connect(t.Context(), node.URL())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())
		*c = conn
	}
	expect := func(conn *pgx.Conn, statement, want string) {
		t.Helper()
		_, err := conn.Exec(t.Context(), statement)
		failure, failed := errors.AsType[*pgconn.PgError](err)
		if failed && failure.Code != want || !failed && (err != nil || want != "") {
			t.Fatalf("%s returned %v, want SQLSTATE %q", statement, err, want)
		}
	}
	const (
		setup = `DROP SCHEMA IF EXISTS old, new CASCADE; CREATE SCHEMA old;
			CREATE TYPE old.pair AS (l int, n int); CREATE TABLE old.base (p old.pair, v int);
			CREATE SEQUENCE old.q OWNED BY old.base.v`
		rename     = "ALTER SCHEMA old RENAME TO new"
		useDefault = "ALTER TABLE old.base ALTER v SET DEFAULT nextval('old.q')"
	)
	for _, c := range []struct {
		open, beside string
		// waits says that the statement beside the open transaction waits for it, and commit is the SQLSTATE of the
		// transaction's COMMIT.
		waits  bool
		commit string
	}{
		{open: "CREATE TABLE old.t (id serial)", beside: rename, commit: "40001"},
		{open: rename, beside: "CREATE TABLE old.t (id serial)", commit: "40001"},
		{open: rename, beside: "CREATE TYPE old.e AS ENUM ('x')", commit: "40001"},
		{open: "CREATE TABLE old.t (v int DEFAULT 1)", beside: rename},
		{open: "SAVEPOINT s; CREATE TABLE old.t (id serial); ROLLBACK TO s; CREATE TABLE old.t ()", beside: rename},
		{
			open:   "CREATE VIEW old.v AS SELECT (p).n FROM old.base",
			beside: "ALTER TYPE old.pair RENAME ATTRIBUTE n TO m", commit: "40001",
		},
		{open: useDefault, beside: "ALTER SEQUENCE old.q RENAME TO r", waits: true},
		{open: "CREATE TABLE old.t (v int DEFAULT nextval('old.q'))", beside: "DROP SEQUENCE old.q", waits: true},
	} {
		expect(first, setup, "")
		expect(first, "BEGIN ISOLATION LEVEL READ COMMITTED; "+c.open, "")
		if c.waits {
			expect(second, "SET LOCAL lock_timeout = '20ms'; "+c.beside, "55P03")
		} else {
			expect(second, c.beside, "")
		}
		expect(first, "COMMIT", c.commit)
	}
}

// TestTypeChangeBesideNewUse checks that a change of a type notices an expression that is being stored, even if the
// type's list of dependents does not show it.
func TestTypeChangeBesideNewUse(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	var open, waiter, other *pgx.Conn
	for _, c := range []**pgx.Conn{&open, &waiter, &other} {
		conn, err := pgx.Connect(t.Context(), node.URL())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())
		*c = conn
	}
	outcome := func(conn *pgx.Conn, statement string) string {
		_, err := conn.Exec(t.Context(), statement)
		if failure, failed := errors.AsType[*pgconn.PgError](err); failed {
			return failure.Code
		} else if err != nil {
			return err.Error()
		}
		return ""
	}
	expect := func(conn *pgx.Conn, statement, want string) {
		t.Helper()
		if got := outcome(conn, statement); got != want {
			t.Fatalf("%s returned %q, want %q", statement, got, want)
		}
	}
	// startWaiting returns when a statement waits for a lock. The channel receives its outcome.
	startWaiting := func(statement string) <-chan string {
		t.Helper()
		done := make(chan string, 1)
		go func() { done <- outcome(waiter, statement) }()
		for waits := false; !waits; {
			if len(done) > 0 {
				t.Fatalf("%s returned %q without waiting", statement, <-done)
			}
			const query = "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
			if err := other.QueryRow(t.Context(), query).Scan(&waits); err != nil {
				t.Fatal(err)
			}
		}
		return done
	}
	const usesType = "CASE WHEN v > 0 THEN 'a'::e END IS NOT NULL"

	// The table is still listed as a dependent because of its dropped column.
	expect(open, "CREATE TYPE e AS ENUM ('a'); CREATE TABLE t (v int, x e); ALTER TABLE t DROP x", "")
	expect(open, "BEGIN; CREATE INDEX ON t (v) WHERE "+usesType, "")
	done := startWaiting("DROP TYPE e")
	expect(open, "COMMIT", "")
	if got := <-done; got != "2BP01" {
		t.Fatalf("DROP TYPE returned %q, want 2BP01", got)
	}

	// The table is not a dependent yet, and the online build waits for a writer after its first step.
	expect(open, "CREATE TYPE f AS ENUM ('a'); CREATE TYPE c AS (x f)", "")
	for enum, predicate := range map[string]string{
		"e": usesType, "f": "CASE WHEN v > 0 THEN '(a)'::c END IS NOT NULL",
	} {
		rename := "ALTER TYPE " + enum + " RENAME VALUE 'a' TO 'b'"
		expect(open, "CREATE TABLE u (v int)", "")
		expect(open, "BEGIN; INSERT INTO u VALUES (1)", "")
		done = startWaiting("CREATE INDEX CONCURRENTLY ON u (v) WHERE " + predicate)
		expect(other, "SET LOCAL lock_timeout = '20ms'; "+rename, "55P03")
		expect(open, "COMMIT", "")
		if got := <-done; got != "" {
			t.Fatalf("CREATE INDEX returned %q", got)
		}
		expect(other, rename, "")
		expect(other, "INSERT INTO t VALUES (1); INSERT INTO u VALUES (2); DROP TABLE u", "")
	}
}
