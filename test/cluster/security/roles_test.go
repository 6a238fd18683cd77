//go:build integration

package security

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/cluster"
)

// hostile is a node with a role that owns a schema, and has no other privileges than those of PUBLIC.
type hostile struct {
	target
	admin *pgx.Conn
}

// TestOneRoleCannotStopOthers runs the attacks with which a role could end a node or hold up its other users.
func TestOneRoleCannotStopOthers(t *testing.T) {
	n := hostile{target: target{cluster.StartSingle(t, t.TempDir(), "--cache=64MiB", "--max-sql-memory=256MiB")}}
	n.admin = n.Connect(t)
	n.administer(t, "CREATE ROLE attacker LOGIN; CREATE SCHEMA AUTHORIZATION attacker")
	t.Run("recursion", n.recursionEnds)
	t.Run("deep statements", n.deepStatementsWork)
	t.Run("nested types", n.typesStaySmall)
	t.Run("schema memory", n.schemaIsCharged)
	t.Run("parts of other objects", n.growthIsChargedToItsAuthor)
	t.Run("statistics", n.statisticsStaySmall)
	t.Run("ranges and prepared transactions", n.lastingThingsNeedPrivileges)
	t.Run("lockout", n.lockoutDoesNotWait)
	n.awaitRelease(t)
}

// attacker connects as the attacker. The session's temporary objects count against that role's quota, so they are
// dropped when the test ends. The end of the session would drop them only some time later.
func (n hostile) attacker(t *testing.T) *pgconn.PgConn {
	conn := n.target.attacker(t)
	t.Cleanup(func() { _, _ = run(context.Background(), conn, "DISCARD TEMP") })
	return conn
}

func (n hostile) administer(t *testing.T, statements string) {
	t.Helper()
	if got := sqlState(t, n.admin, statements); got != "" {
		t.Fatalf("%s: got SQLSTATE %s", statements, got)
	}
}

// ends runs query strings, of which the last must end with the SQLSTATE want and the others must succeed.
func ends(t *testing.T, conn *pgconn.PgConn, want string, texts ...string) {
	t.Helper()
	for i, text := range texts {
		got, err := run(t.Context(), conn, text)
		if last := i == len(texts)-1; err != nil || (last && got != want) || (!last && got != "") {
			t.Fatalf("%.100s: got SQLSTATE %q and error %v", text, got, err)
		}
	}
}

func nest(before, inside, after string, levels int) string {
	return strings.Repeat(before, levels) + inside + strings.Repeat(after, levels)
}

func (n hostile) recursionEnds(t *testing.T) {
	conn := n.attacker(t)
	const function = "CREATE FUNCTION pg_temp.%s(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN %s; RETURN 0; END $$"
	ends(t, conn, pgerror.StatementTooComplex, fmt.Sprintf(function, "again", "EXECUTE 'EXECUTE deep(1)'"),
		"PREPARE deep(int) AS SELECT "+nest("abs(", "pg_temp.again($1)", ")", 450), "EXECUTE deep(1)")
	ends(t, conn, pgerror.StatementTooComplex,
		fmt.Sprintf(function, "blocks", nest("BEGIN ", "PERFORM pg_temp.blocks(n)", "; END", 2000)),
		"SELECT pg_temp.blocks(1)")
	ends(t, conn, pgerror.InvalidObjectDefinition, "CREATE TEMP VIEW a AS SELECT 1 x",
		"CREATE TEMP VIEW b AS TABLE a", "CREATE OR REPLACE TEMP VIEW a AS TABLE b; TABLE a")
}

func (n hostile) deepStatementsWork(t *testing.T) {
	ends(t, n.attacker(t), "",
		"CREATE TEMP TABLE sums (n int DEFAULT "+nest("(", "1", " + 1)", 1500)+")",
		"INSERT INTO sums DEFAULT VALUES; SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef",
		"SELECT "+nest("abs(", "n", ")", 3000)+" FROM sums")
}

func (n hostile) typesStaySmall(t *testing.T) {
	conn := n.attacker(t)
	// Each statement names only small types, and enlarges those that contain them.
	ends(t, conn, pgerror.StatementTooComplex,
		"CREATE TYPE c0 AS (a int); "+list(36, "CREATE TYPE c# AS (a c~)", "; "),
		"DO $$ BEGIN FOR i IN REVERSE 36 .. 1 LOOP "+
			"EXECUTE format('ALTER TYPE c%s ADD ATTRIBUTE b c%s', i, i - 1); END LOOP; END $$")
	ends(t, conn, pgerror.StatementTooComplex,
		"SELECT * FROM "+nest("(SELECT ROW(x, x) x FROM ", "(SELECT 1 x) s", ") s", 40))
}

func (n hostile) schemaIsCharged(t *testing.T) {
	create := func(count int) string {
		return fmt.Sprintf(`DO $$ BEGIN FOR i IN 1 .. %d LOOP EXECUTE format(
			'CREATE FUNCTION pg_temp.%%I() RETURNS text LANGUAGE sql AS %%L', gen_random_uuid(), repeat(' ', 1000000));
			END LOOP; END $$`, count)
	}
	n.administer(t, "ALTER ROLE attacker SET check_function_bodies = off; "+
		"ALTER ROLE attacker SET max_schema_memory = '8MB'")
	conn := n.attacker(t)
	ends(t, conn, pgerror.OutOfMemory, create(100))
	ends(t, conn, pgerror.InsufficientPrivilege, "RESET max_schema_memory")
	ends(t, conn, pgerror.ConfigurationLimitExceeded, create(2), create(1))
	ends(t, conn, "", "DISCARD TEMP", create(1))
}

func (n hostile) growthIsChargedToItsAuthor(t *testing.T) {
	n.administer(t, `ALTER ROLE attacker SET max_schema_memory = '1MB'; GRANT CREATE ON DATABASE postgres TO attacker;
		CREATE TABLE public.shared (a int); GRANT TRIGGER ON public.shared TO attacker`)
	conn := n.attacker(t)
	ends(t, conn, "", "CREATE TYPE pg_temp.e AS ENUM ()",
		"CREATE FUNCTION pg_temp.f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN END'")
	// Each of these fits in the quota by itself, but no two do.
	text := "'" + strings.Repeat("x", 200_000) + "'"
	parts := []struct{ create, drop string }{
		{"CREATE PUBLICATION p; COMMENT ON PUBLICATION p IS " + text, "DROP PUBLICATION p"},
		{
			"CREATE CAST (pg_temp.e AS int) WITH INOUT; COMMENT ON CAST (pg_temp.e AS int) IS " + text,
			"DROP CAST (pg_temp.e AS int)",
		},
		{
			"CREATE TRIGGER g AFTER INSERT ON shared EXECUTE FUNCTION pg_temp.f(" + text + ")",
			"DROP FUNCTION pg_temp.f CASCADE",
		},
	}
	for i, part := range parts {
		ends(t, conn, pgerror.ConfigurationLimitExceeded, part.create, parts[(i+1)%len(parts)].create)
		ends(t, conn, "", part.drop)
	}
	// The role is also credited if another one drops the part.
	ends(t, conn, "", parts[0].create)
	n.administer(t, parts[0].drop)
	ends(t, conn, "", parts[1].create, "DISCARD TEMP")
	n.administer(t, "ALTER ROLE attacker RESET max_schema_memory")
}

func (n hostile) statisticsStaySmall(t *testing.T) {
	ends(t, n.attacker(t), "", "SET default_statistics_target = 10000; CREATE TEMP TABLE wide (a text)",
		"INSERT INTO wide SELECT repeat(md5(g::text), 31) FROM generate_series(1, 5000) g", "ANALYZE wide",
		`DO $$ BEGIN ASSERT (SELECT length(histogram_bounds::text) BETWEEN 1e6 AND 4.2e6
			FROM pg_stats WHERE tablename = 'wide'); END $$`)
}

func (n hostile) lastingThingsNeedPrivileges(t *testing.T) {
	texts := []string{
		"ALTER TABLE t SPLIT AT VALUES (1)",
		"ALTER TABLE t SET (replication_factor = 5)",
		"CREATE TEMP TABLE placed () WITH (lease_preferences = 'zone=a')",
		"BEGIN; SELECT lo_create(0); SAVEPOINT s; ALTER ROLE attacker PASSWORD 'x'; ROLLBACK TO s; " +
			"PREPARE TRANSACTION 'left'",
	}
	conn := n.attacker(t)
	ends(t, conn, "", "CREATE TABLE t (k int PRIMARY KEY)")
	for _, text := range append(texts, "SET allow_range_management = on",
		"ALTER ROLE attacker SET allow_prepared_transactions = on") {
		ends(t, conn, pgerror.InsufficientPrivilege, text)
	}
	n.administer(t, "ALTER ROLE attacker SET allow_range_management = on; "+
		"ALTER ROLE attacker SET allow_prepared_transactions = on")
	ends(t, n.attacker(t), "", texts...)
	n.administer(t, "ALTER ROLE attacker NOLOGIN")
	n.administer(t, "ALTER ROLE attacker LOGIN")
	n.administer(t, "ROLLBACK PREPARED 'left'")
}

func (n hostile) lockoutDoesNotWait(t *testing.T) {
	n.administer(t, `CREATE ROLE puppet CREATEROLE ROLE attacker; CREATE ROLE ward ADMIN puppet;
		CREATE FUNCTION public.change_password() RETURNS void
		SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN ALTER ROLE attacker PASSWORD 'x'; END $$`)
	const defaults = "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC"
	for _, c := range []struct{ holds, lockout, atCommit string }{
		{"SELECT lo_create(0)", "ALTER ROLE attacker NOLOGIN", ""},
		{"ALTER ROLE attacker PASSWORD 'mine'", "ALTER ROLE attacker NOLOGIN", pgerror.SerializationFailure},
		{"ALTER ROLE attacker SET work_mem = 100", "ALTER ROLE attacker PASSWORD 'new'", pgerror.SerializationFailure},
		{"SELECT change_password()", "ALTER ROLE attacker NOLOGIN", pgerror.SerializationFailure},
		{"SET ROLE puppet; ALTER ROLE ward PASSWORD 'x'", "ALTER ROLE ward PASSWORD 'y'", pgerror.SerializationFailure},
		{"SET ROLE puppet; GRANT ward TO attacker", "REVOKE ward FROM puppet CASCADE", pgerror.SerializationFailure},
		{"ALTER ROLE attacker PASSWORD 'x'", "ALTER ROLE attacker SET work_mem = 100", pgerror.SerializationFailure},
		{"ALTER ROLE attacker PASSWORD 'x'", "COMMENT ON ROLE attacker IS 'x'", pgerror.SerializationFailure},
		{defaults, "REVOKE CONNECT ON DATABASE postgres FROM PUBLIC", pgerror.SerializationFailure},
		{defaults, "CREATE PUBLICATION everything", pgerror.SerializationFailure},
	} {
		conn := n.attacker(t)
		ends(t, conn, "", "BEGIN; SELECT clock_timestamp(); "+c.holds)
		n.administer(t, c.lockout)
		if strings.Contains(c.lockout, "NOLOGIN") || strings.Contains(c.lockout, "CONNECT") {
			if _, err := pgconn.Connect(t.Context(), n.attackerURL()); err == nil {
				t.Errorf("the role can log in after %s", c.lockout)
			}
		}
		ends(t, conn, c.atCommit, "COMMIT")
		n.administer(t, "ALTER ROLE attacker LOGIN; GRANT CONNECT ON DATABASE postgres TO PUBLIC")
	}

	// A superuser does not wait for a role with CREATEROLE.
	n.administer(t, "ALTER ROLE attacker CREATEROLE; GRANT puppet TO attacker WITH ADMIN OPTION")
	conn := n.attacker(t)
	ends(t, conn, "", "BEGIN; ALTER ROLE puppet PASSWORD 'x'")
	n.administer(t, "ALTER ROLE puppet NOLOGIN; ALTER ROLE attacker NOCREATEROLE")
	ends(t, conn, pgerror.SerializationFailure, "COMMIT")

	// Superusers wait for each other.
	other := n.Connect(t).PgConn()
	ends(t, other, "", "BEGIN; ALTER ROLE attacker SET work_mem = 200")
	ends(t, n.admin.PgConn(), pgerror.LockNotAvailable, "SET LOCAL lock_timeout = 50; ALTER ROLE attacker NOLOGIN")
	ends(t, other, "", "COMMIT")
}
