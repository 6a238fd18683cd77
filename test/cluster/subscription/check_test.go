//go:build integration

package subscription

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

func TestCheckBeforeMigrating(t *testing.T) {
	t.Parallel()
	server, err := postgres.Start("wal_level=logical", "fsync=off", "autovacuum=off",
		"shared_preload_libraries=pg_stat_statements")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	source := connect(t, server.URL)
	expect := func(succeeds bool, parts ...string) {
		t.Helper()
		const written = "SELECT pg_snapshot_xmax(pg_current_snapshot()), count(*) FROM pg_replication_slots"
		before := source.query(written)
		out, err := exec.CommandContext(t.Context(), cluster.Binary(t), "migrate", "--check", "--from="+server.URL,
			"--pg-dump="+postgres.Program("pg_dump")).CombinedOutput()
		source.expect(written, before)
		rest, found := string(out), succeeds == (err == nil)
		for i := 0; found && i < len(parts); i++ {
			_, rest, found = strings.Cut(rest, parts[i])
		}
		if !found {
			t.Fatalf("%v; want %q in:\n%s", err, parts, out)
		}
		t.Log(string(out))
	}
	source.query(`CREATE ROLE app; CREATE SCHEMA AUTHORIZATION app;
		CREATE TABLE app.items (id serial PRIMARY KEY, added timestamptz); GRANT ALL ON app.items TO app;
		CREATE FUNCTION app.total() RETURNS int8 LANGUAGE sql AS 'SELECT count(*) FROM app.items'`)
	expect(true, "Not checked", "install pg_stat_statements", "Nothing that was checked would be refused")

	source.query(`CREATE EXTENSION pg_stat_statements; SET ROLE app; DELETE FROM items WHERE id = 1;
		SELECT now() - interval '1 day'; RESET ROLE`)
	expect(true, "Prepared", "cannot be prepared in their recorded form")

	source.query(`CREATE TABLE keyless (n int); CREATE EXTENSION pageinspect;
		CREATE VIEW pages AS SELECT get_raw_page('keyless', 0); CREATE EXTENSION pg_buffercache;
		SELECT pg_reload_conf() FROM pg_stat_statements LIMIT 0`)
	expect(false, "Cairn would refuse", "public.keyless", "pageinspect", "pg_buffercache", "pg_reload_conf",
		"as a consequence", "CREATE VIEW public.pages", "Not checked")
}
