package sql_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// refused checks that err has the given SQLSTATE and that its message contains says.
func refused(t *testing.T, what string, err error, code, says string) {
	t.Helper()
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || e.Code != code || !strings.Contains(e.Message, says) {
		t.Errorf("%s: got %v, want %s with %q", what, err, code, says)
	}
}

// TestAsOfSystemTime checks that historical queries and transactions see the rows and the schema of their timestamp,
// for each way of writing the timestamp.
func TestAsOfSystemTime(t *testing.T) {
	s := sqlscript.StartNode(t)
	ctx := context.Background()
	conn := s.Connect(t, "")
	run := func(text string) {
		t.Helper()
		if _, err := conn.Exec(ctx, text, pgx.QueryExecModeSimpleProtocol); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	now := func() (text, nanoseconds string) {
		t.Helper()
		awaitNextMicrosecond(t)
		if err := conn.QueryRow(
			ctx,
			"SELECT clock_timestamp()::text, (extract(epoch from clock_timestamp()) * 1000000000)::numeric(30,0)::text",
		).Scan(&text, &nanoseconds); err != nil {
			t.Fatal(err)
		}
		awaitNextMicrosecond(t)
		return text, nanoseconds
	}
	empty, _ := now()
	run("CREATE TABLE past (id INT PRIMARY KEY, value INT); INSERT INTO past VALUES (1, 10), (2, 20)")
	first, firstNanoseconds := now()
	run(
		"UPDATE past SET value = value + 1; DELETE FROM past WHERE id = 2; ALTER TABLE past ADD COLUMN more " +
			"TEXT DEFAULT 'x'",
	)
	second, _ := now()
	run("DROP TABLE past; CREATE TABLE past (other TEXT)")

	sum := func(text string, mode pgx.QueryExecMode) (n int64, err error) {
		err = conn.QueryRow(ctx, text, mode).Scan(&n)
		return n, err
	}
	for name, mode := range map[string]pgx.QueryExecMode{
		"extended": pgx.QueryExecModeExec, "prepared": pgx.QueryExecModeCacheStatement,
		"simple": pgx.QueryExecModeSimpleProtocol,
	} {
		for _, c := range []struct {
			text string
			want int64
		}{
			{"SELECT sum(value) FROM past AS OF SYSTEM TIME '" + first + "'", 30},
			{"SELECT sum(value) FROM past AS OF SYSTEM TIME '" + second + "'", 11},
			{"SELECT sum(value) FROM past as of system time '" + first + "' WHERE id = 1", 10},
			{
				"SELECT sum(p.value) FROM past p JOIN past q USING (id) AS OF SYSTEM TIME timestamptz '" + first +
					"' GROUP BY p.id > 0 LIMIT 1",
				30,
			},
			{"SELECT sum(value) FROM past AS OF SYSTEM TIME '" + firstNanoseconds + "'", 30},
			{"SELECT sum(value) FROM past AS OF SYSTEM TIME " + firstNanoseconds, 30},
			{"SELECT sum(value) FROM past AS OF SYSTEM TIME " + firstNanoseconds + ".0000000001", 30},
			{"WITH x AS (SELECT value FROM past) SELECT sum(value) FROM x AS OF SYSTEM TIME '" + first + "'", 30},
			{"SELECT count(more) FROM past AS OF SYSTEM TIME '" + second + "'", 1},
			{"SELECT count(other) FROM past AS OF SYSTEM TIME follower_read_timestamp()", 0},
		} {
			if got, err := sum(c.text, mode); err != nil || got != c.want {
				t.Errorf("%s: %s: got %d (%v), want %d", name, c.text, got, err, c.want)
			}
		}
		_, err := sum("SELECT count(more) FROM past AS OF SYSTEM TIME '"+first+"'", mode)
		refused(t, "a column that was not there yet", err, "42703", `column "more" does not exist`)
		_, err = sum("SELECT count(*) FROM past AS OF SYSTEM TIME '"+empty+"'", mode)
		refused(t, "a table that was not there yet", err, "42P01", `relation "past" does not exist`)
		if got, err := sum("SELECT count(other) FROM past", mode); err != nil || got != 0 {
			t.Errorf("%s: the present: %d, %v", name, got, err)
		}
	}

	run("BEGIN AS OF SYSTEM TIME '" + first + "', ISOLATION LEVEL SERIALIZABLE")
	if got, err := sum("SELECT sum(value) FROM past", pgx.QueryExecModeSimpleProtocol); err != nil || got != 30 {
		t.Errorf("in a block: %d, %v", got, err)
	}
	if got, err := sum("SELECT sum(value) FROM past AS OF SYSTEM TIME '"+first+"'",
		pgx.QueryExecModeSimpleProtocol); err != nil || got != 30 {
		t.Errorf("in a block of the same time: %d, %v", got, err)
	}
	_, err := conn.Exec(ctx, "DELETE FROM past", pgx.QueryExecModeSimpleProtocol)
	refused(t, "a write", err, "25006", "cannot execute DELETE in a read-only transaction")
	run("ROLLBACK")
	run("BEGIN; SET TRANSACTION AS OF SYSTEM TIME '" + second + "'")
	if got, err := sum("SELECT sum(value) FROM past", pgx.QueryExecModeSimpleProtocol); err != nil || got != 11 {
		t.Errorf("after SET TRANSACTION: %d, %v", got, err)
	}
	run("COMMIT")
	// Later statements of the same query string or pipeline read current data again.
	run("SELECT * FROM past AS OF SYSTEM TIME '" + first + "'; INSERT INTO past VALUES ('now')")
	batch := &pgx.Batch{}
	batch.Queue("SELECT count(*) FROM past AS OF SYSTEM TIME now() - interval '1 microsecond'")
	batch.Queue("INSERT INTO past VALUES ('again')")
	if err := conn.SendBatch(ctx, batch).Close(); err != nil {
		t.Errorf("a pipeline: %v", err)
	}
	if got, err := sum("SELECT count(*) FROM past", pgx.QueryExecModeSimpleProtocol); err != nil || got != 2 {
		t.Errorf("the present again: %d, %v", got, err)
	}
	if got, err := sum("SELECT count(*) FROM pg_class AS OF SYSTEM TIME '-1ms' WHERE relname = 'past'",
		pgx.QueryExecModeSimpleProtocol); err != nil || got != 1 {
		t.Errorf("by an interval: %d, %v", got, err)
	}
}

// TestAsOfSystemTimeRefusals checks the errors for invalid and unsupported uses of AS OF SYSTEM TIME.
func TestAsOfSystemTimeRefusals(t *testing.T) {
	s := sqlscript.StartNode(t)
	ctx := context.Background()
	conn := s.Connect(t, "")
	if _, err := conn.Exec(ctx, "CREATE TABLE past (id INT)"); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ text, code, says string }{
		{"SELECT * FROM past AS OF SYSTEM TIME '2999-01-01'", "22023", "in the future"},
		{"SELECT * FROM past AS OF SYSTEM TIME '10s'", "22023", "must be negative"},
		{"SELECT * FROM past AS OF SYSTEM TIME interval '1 hour'", "22023", "must be negative"},
		{"SELECT * FROM past AS OF SYSTEM TIME '1950-01-01'", "22023", ""},
		{"SELECT * FROM past AS OF SYSTEM TIME 'yesteryear'", "22007", "invalid AS OF SYSTEM TIME"},
		{"SELECT * FROM past AS OF SYSTEM TIME NULL", "22004", "must not be NULL"},
		{"SELECT * FROM past AS OF SYSTEM TIME true", "42804", "takes a timestamp"},
		{"SELECT * FROM past AS OF SYSTEM TIME (SELECT now())", "0A000", "subquery"},
		{"SELECT * FROM past AS OF SYSTEM TIME id", "", ""},
		{"SELECT * FROM past AS OF SYSTEM TIME", "42601", "needs a timestamp"},
		{"SELECT * FROM past AS OF SYSTEM TIME '-1s' AS OF SYSTEM TIME '-1s'", "42601", ""},
		{"CREATE VIEW v AS SELECT * FROM past AS OF SYSTEM TIME '-1s'", "0A000", "in a stored definition"},
		{"WITH x AS (SELECT 1) INSERT INTO past SELECT * FROM x AS OF SYSTEM TIME '-1s'", "0A000", "AS OF SYSTEM TIME"},
		{"SET SESSION CHARACTERISTICS AS TRANSACTION AS OF SYSTEM TIME '-1s'", "0A000", "AS OF SYSTEM TIME"},
		{"BEGIN AS OF SYSTEM TIME '-1s', READ WRITE", "42601", "READ WRITE"},
		{"BEGIN; SELECT 1; SELECT 2 AS OF SYSTEM TIME '-1s'", "25001", "cannot differ"},
		{"BEGIN; SELECT count(*) FROM past; SET TRANSACTION AS OF SYSTEM TIME '-1s'", "25001", "before any query"},
		{"SELECT * FROM past AS OF SYSTEM TIME '-1ms' FOR UPDATE", "25006", "SELECT FOR UPDATE"},
		{"SELECT nextval('s') AS OF SYSTEM TIME '-99999999 years'", "", ""},
	} {
		_, err := conn.Exec(ctx, c.text, pgx.QueryExecModeSimpleProtocol)
		e, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || (c.code != "" && e.Code != c.code) || !strings.Contains(e.Message, c.says) || e.Code == "XX000" {
			t.Errorf("%s: got %v, want %s with %q", c.text, err, c.code, c.says)
		}
		if _, err := conn.Exec(ctx, "ROLLBACK", pgx.QueryExecModeSimpleProtocol); err != nil {
			t.Fatal(err)
		}
	}
	_, err := conn.Exec(ctx, "BEGIN AS OF SYSTEM TIME $1", "-1s")
	refused(t, "a parameter", err, "0A000", "a parameter in AS OF SYSTEM TIME")
	// The clause is not recognized within string literals and comments.
	var text string
	if err := conn.QueryRow(ctx,
		"SELECT 'as of system time ''-1s''' /* AS OF SYSTEM TIME '-1s' */").Scan(&text); err != nil ||
		text != "as of system time '-1s'" {
		t.Errorf("in a string: %q, %v", text, err)
	}
}

// TestAsOfSystemTimeUsesPresentCode requires that a historical read revives nothing but rows.
func TestAsOfSystemTimeUsesPresentCode(t *testing.T) {
	n := sqlscript.StartNode(t)
	c, reader := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Script(t, c, `CREATE ROLE guest; CREATE TABLE t AS SELECT 1 AS v; CREATE SCHEMA private -> CREATE SCHEMA
		CREATE FUNCTION private.moment() RETURNS timestamptz RETURN now() -> CREATE FUNCTION
		CREATE FUNCTION replaced() RETURNS text SECURITY DEFINER RETURN 'old' -> CREATE FUNCTION
		CREATE FUNCTION inlined() RETURNS text RETURN 'old' -> CREATE FUNCTION
		CREATE FUNCTION recreated() RETURNS text SECURITY DEFINER RETURN 'old' -> CREATE FUNCTION
		CREATE FUNCTION dropped(int) RETURNS int IMMUTABLE SECURITY DEFINER RETURN 1 -> CREATE FUNCTION
		CREATE INDEX ON t (dropped(v)); CREATE VIEW calling AS SELECT dropped(1) -> CREATE VIEW
		CREATE OPERATOR ### (FUNCTION = int4pl, LEFTARG = int, RIGHTARG = int) -> CREATE OPERATOR
		CREATE TABLE members AS SELECT 'guest' AS name; CREATE TABLE swapped AS SELECT 'old' AS v -> SELECT 1
		CREATE FUNCTION member() RETURNS bool SECURITY DEFINER RETURN EXISTS (TABLE members) -> CREATE FUNCTION
		CREATE FUNCTION peek() RETURNS text SECURITY DEFINER LANGUAGE sql AS 'TABLE swapped' -> CREATE FUNCTION
		CREATE TABLE guarded AS TABLE t; ALTER TABLE guarded ENABLE ROW LEVEL SECURITY -> ALTER TABLE
		CREATE POLICY p ON guarded USING (member()); GRANT SELECT ON t, guarded, members TO guest -> GRANT`)
	begin := "BEGIN AS OF SYSTEM TIME '" + sqltest.Rows(t, c, "SELECT clock_timestamp() FROM pg_sleep(0.002)") + "'; "
	sqltest.Script(t, reader, "SET ROLE guest -> SET\n"+begin+"SELECT replaced() -> (old)")
	sqltest.Script(t, c, `CREATE OR REPLACE FUNCTION replaced() RETURNS text RETURN 'new' -> CREATE FUNCTION
		CREATE OR REPLACE FUNCTION inlined() RETURNS text RETURN 'new'; DELETE FROM members -> DELETE 1
		DROP FUNCTION recreated; CREATE FUNCTION recreated() RETURNS text RETURN 'new' -> CREATE FUNCTION
		DROP FUNCTION dropped CASCADE; DROP OPERATOR ### (int, int); DELETE FROM t -> DELETE 1
		ALTER TABLE swapped RENAME TO hidden; CREATE TABLE swapped (v text) -> CREATE TABLE
		`+begin+`TABLE calling -> 42883`)
	again := "ROLLBACK; " + begin
	sqltest.Script(t, reader, `SELECT replaced(), inlined(), recreated(), v FROM t -> (new,new,new,1)
		SELECT dropped(1) -> 42883
		`+again+`SELECT 1 ### 1 -> 42883
		`+again+`SELECT peek() -> 42501
		`+again+`SELECT member() -> 42501
		`+again+`TABLE guarded -> 42501
		ROLLBACK -> ROLLBACK
		SELECT 1 FROM t AS OF SYSTEM TIME private.moment() -> 42501`)
	sqltest.Script(t, c, `ROLLBACK; CREATE FUNCTION yes() RETURNS bool SECURITY DEFINER RETURN true -> CREATE FUNCTION
		ALTER POLICY p ON guarded USING (yes()); GRANT USAGE ON SCHEMA private TO guest -> GRANT`)
	sqltest.Script(t, reader, `SELECT count(*) FROM t AS OF SYSTEM TIME private.moment() -> (0)
		`+begin+`TABLE guarded -> (1)`)
}

// TestWritesFollowTheirSchema checks that a transaction which began before a schema change and writes after it does
// not commit at a time at which the old schema still applied.
func TestWritesFollowTheirSchema(t *testing.T) {
	for change, setup := range map[string]string{
		"DROP INDEX i":                     "CREATE TABLE t (a int); CREATE INDEX i ON t (a)",
		"ALTER DOMAIN d DROP CONSTRAINT c": "CREATE DOMAIN d int CONSTRAINT c CHECK (VALUE > 1); CREATE TABLE t (a d)",
		"ALTER TYPE e ADD VALUE '1'":       "CREATE TYPE e AS ENUM (); CREATE TABLE t (a e)",
		"ALTER DOMAIN d DROP CONSTRAINT inner_check": `CREATE DOMAIN d int CONSTRAINT inner_check CHECK (VALUE > 1);
			CREATE DOMAIN outer_domain d; CREATE TABLE t (a outer_domain)`,
		"DROP TABLE one": `CREATE TABLE p (a int) PARTITION BY LIST (a);
			CREATE TABLE one PARTITION OF p FOR VALUES IN (1); CREATE TABLE t PARTITION OF p DEFAULT`,
	} {
		t.Run(change, func(t *testing.T) {
			s := sqlscript.StartNode(t)
			writer, other := s.Connect(t, ""), s.Connect(t, "")
			sqltest.Rows(t, writer, setup+"; CREATE TABLE u (id int)")
			sqltest.Script(t, writer, "BEGIN; SELECT FROM u -> SELECT 0")
			between := sqltest.Rows(t, other, "SELECT clock_timestamp()")
			sqltest.Rows(t, other, change)
			sqltest.Script(t, writer, `
				INSERT INTO t VALUES ('1'); COMMIT -> COMMIT
				BEGIN AS OF SYSTEM TIME '`+between+`' -> BEGIN
				SELECT count(*) FROM t WHERE a::text = '1' -> (0)
				COMMIT -> COMMIT`)
		})
	}
}

// awaitNextMicrosecond separates earlier from later writes at the precision of a timestamptz.
func awaitNextMicrosecond(t *testing.T) {
	now := time.Now().UnixMicro()
	wait.Until(t, "the clock advances", func() bool { return time.Now().UnixMicro() > now+1 })
}
