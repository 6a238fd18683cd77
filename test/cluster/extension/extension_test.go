//go:build integration

// Package extension tests installed extensions and pg_cron on real processes.
package extension

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// expect runs a program, and checks whether it succeeds and a part of its output.
func expect(t *testing.T, succeeds bool, part, program string, arguments ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, arguments...).CombinedOutput()
	if succeeds != (err == nil) || !strings.Contains(string(out), part) {
		t.Fatalf("%s %s: %v; want %q in:\n%s", program, arguments, err, part, out)
	}
}

func TestPackageSurvivesBackupAndDump(t *testing.T) {
	t.Parallel()
	cairn, dir := cluster.Binary(t), t.TempDir()
	source, target := cluster.StartSingle(t, t.TempDir()), cluster.StartSingle(t, t.TempDir())
	from, to := "--url="+source.URL(), "--url="+target.URL()
	expect(t, true, "installed extension units", cairn, "extension", "install", "testdata/units", from)
	sqltest.Script(t, source.Connect(t), `
		CREATE EXTENSION units VERSION '1.0' CASCADE -> CREATE EXTENSION
		INSERT INTO units.lengths (name, meters) VALUES ('league', 4828) -> INSERT 0 1
		REVOKE SELECT ON units.lengths FROM PUBLIC -> REVOKE
		CREATE TABLE walks (length units.amount) -> CREATE TABLE
		CREATE EXTENSION pg_cron -> CREATE EXTENSION
		SELECT cron.schedule('never', '0 0 30 2 *', 'VACUUM') -> (1)`)
	expect(t, false, `database "postgres" uses it`, cairn, "extension", "remove", "units", from)
	const intact = `
		SELECT units.meters('FOOT'), units.meters('League'), nextval('units.lengths_id_seq') -> (0.3048,4828,3)
		SELECT has_table_privilege('public', 'units.lengths', 'SELECT') -> (f)
		SELECT extconfig::regclass[] FROM pg_extension WHERE extname = 'units' -> ({units.lengths,units.lengths_id_seq})
		SELECT jobname FROM cron.job -> (never)
		DROP TABLE units.lengths -> 2BP01
		DROP TABLE walks; DROP SCHEMA units CASCADE; DROP EXTENSION citext, pg_cron -> DROP EXTENSION`

	c, backup, dump := target.Connect(t), filepath.Join(dir, "backup"), filepath.Join(dir, "dump")
	sqltest.Script(t, c, "CREATE ROLE forces_new_oids -> CREATE ROLE")
	expect(t, true, "", cairn, "backup", backup, "--database=postgres", from)
	expect(t, false, "CREATE EXTENSION", cairn, "restore", backup, "--database=postgres", "--table=walks", to)
	expect(t, true, "", cairn, "restore", backup, "--database=postgres", to)
	expect(t, true, "Units of length", cairn, "extension", "list", to)
	sqltest.Script(t, c, "ALTER EXTENSION units UPDATE -> ALTER EXTENSION"+intact)

	expect(t, true, "", postgres.Program("pg_dump"), "--file="+dump, source.URL())
	expect(t, true, "", postgres.Program("psql"), "-X", "--set=ON_ERROR_STOP=on", "--file="+dump, target.URL())
	sqltest.Script(t, c, intact)
	expect(t, true, "removed", cairn, "extension", "remove", "units", to)

	for name, text := range map[string]string{"a.control": "", "a--1.sql": "", "b.control": "", "b--1.sql": "\nSELEC"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect(t, false, `file "b--1.sql", line 2: syntax error`, cairn, "extension", "install", dir, to)
	sqltest.Script(t, c, "SELECT count(*) FROM cairn.extensions WHERE NOT built_in -> (0)")
}

func connectTo(t *testing.T, n *cluster.Node, database string) *pgx.Conn {
	t.Helper()
	c, err := pgx.Connect(t.Context(), n.URL()+"&dbname="+database)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(t.Context()) })
	return c
}

func TestMembersInCatalogBelongToOneDatabase(t *testing.T) {
	t.Parallel()
	cairn, n, backup := cluster.Binary(t), cluster.StartSingle(t, t.TempDir()), filepath.Join(t.TempDir(), "backup")
	const install = `CREATE EXTENSION lo SCHEMA pg_catalog; CREATE EXTENSION unaccent SCHEMA pg_catalog;
		CREATE TABLE t (a lo)`
	c := n.Connect(t)
	run(t, c, install)
	run(t, c, "CREATE DATABASE copied TEMPLATE postgres")
	run(t, c, "CREATE DATABASE other")
	other := connectTo(t, n, "other")
	sqltest.Script(t, other, "CREATE TABLE t (a lo) -> 42704\nSELECT 'unaccent'::regdictionary -> 42704")
	run(t, other, install)
	run(t, c, "DROP EXTENSION lo, unaccent CASCADE")
	expect(t, true, "", cairn, "backup", backup, "--url="+n.URL())
	expect(t, true, "", cairn, "restore", backup, "--database=other", "--into-database=restored", "--url="+n.URL())
	for _, database := range []string{"copied", "other", "restored"} {
		sqltest.Script(t, connectTo(t, n, database), `
			INSERT INTO t VALUES (1::lo) RETURNING a, ts_lexize('unaccent', 'É') -> (1,{E})
			DROP EXTENSION lo -> 2BP01
			DROP EXTENSION lo CASCADE -> DROP EXTENSION`)
	}
}
