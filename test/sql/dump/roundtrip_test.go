//go:build integration

package dump

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
)

var allCopies = flag.Bool("all-copies", false, "copy each schema in every way, instead of in every second one")

// TestRoundTrip checks the dump of each schema in testdata, and then that of the whole cluster.
func TestRoundTrip(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*.sql")
	if err != nil || len(files) == 0 {
		t.Fatalf("no schemas: %v", err)
	}
	postgres, cairn := startPostgres(t), cluster.StartSingle(t, t.TempDir()).URL()
	for i, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".sql")
		t.Run(name, func(t *testing.T) {
			if !tier.IsLong() && (i%3 != 0 || name == "index_methods" || name == "hints") {
				t.Skip("two schemas in three, and the slowest ones, are left to make long-test")
			}
			script, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, server := range []string{postgres, cairn} {
				psql(t, createDatabase(t, server, name), string(script))
			}
			checkPsql(t, inDatabase(t, postgres, name), inDatabase(t, cairn, name))
			checkDatabase(t, postgres, cairn, name, i%2 == 0)
		})
	}
	if !t.Failed() {
		t.Run("pg_dumpall", func(t *testing.T) { checkCluster(t, postgres, cairn) })
	}
}

// TestIncrementalViews is apart from TestRoundTrip, because PostgreSQL does not know their storage parameter.
func TestIncrementalViews(t *testing.T) {
	t.Parallel()
	cairn := cluster.StartSingle(t, t.TempDir()).URL()
	original, restored := createDatabase(t, cairn, "original"), createDatabase(t, cairn, "restored")
	psql(t, original, `CREATE TABLE t (k int PRIMARY KEY, g text, v numeric);
		INSERT INTO t VALUES (1, 'a', 1.5), (2, 'a', 2), (3, NULL, 4);
		CREATE MATERIALIZED VIEW sums WITH (incremental) AS SELECT g, sum(v), min(v) FROM t GROUP BY g;
		CREATE MATERIALIZED VIEW by_key WITH (incremental) AS SELECT k, g, count(*) FROM t GROUP BY k;
		CREATE MATERIALIZED VIEW pairs WITH (incremental) AS SELECT a.k, b.v FROM t a JOIN t b USING (g);
		CREATE INDEX ON sums (g); CREATE UNIQUE INDEX ON pairs (k, v)`)
	directory := filepath.Join(t.TempDir(), "dump")
	run(t, "", "pg_dump", "--format=directory", "--no-sync", "--file", directory, original)
	run(t, "", "pg_restore", "--jobs=3", "--dbname", restored, directory)
	requireSameDump(t, "the copy differs", run(t, "", "pg_dump", original), run(t, "", "pg_dump", restored))
	const change = "DELETE FROM t WHERE k = 1; TABLE sums ORDER BY 1; TABLE by_key ORDER BY 1; TABLE pairs"
	if want, got := psql(t, original, change), psql(t, restored, change); got != want || strings.Contains(got, "1.5") {
		t.Errorf("the restored views have\n%s\ninstead of\n%s", got, want)
	}
}

// TestPropertyGraphs copies graphs, which PostgreSQL 17 does not have, in each way.
func TestPropertyGraphs(t *testing.T) {
	copyInEachWay(t, "property_graphs.sql", "{2001,2002,2004}",
		"TABLE routes ORDER BY 1, 2; TABLE neighbors; SELECT graph::text FROM cairn.property_graphs ORDER BY 1")
}

func TestColocatedTables(t *testing.T) {
	copyInEachWay(t, "colocation.sql", "82000", "SELECT sum(length(note)) FROM orders; SELECT * FROM cairn.check()")
}

func TestMapsAndVectors(t *testing.T) {
	tier.Extension(t, "postgis")
	copyInEachWay(t, "maps_and_vectors.sql", "BOX(0.6 8.6,20.4 9.4)", `TABLE whole; SELECT id FROM pieces;
		SELECT count(*) FROM gis.spatial_ref_sys; TABLE embeddings ORDER BY id; SELECT * FROM cairn.check()`)
}

// copyInEachWay copies the database of a script that only Cairn can run. The queries must give the same output in all
// copies, which must contain the expected text.
func copyInEachWay(t *testing.T, file, expected, queries string) {
	t.Parallel()
	script, err := os.ReadFile("testdata/cairn/" + file)
	if err != nil {
		t.Fatal(err)
	}
	cairn, backups := cluster.StartSingle(t, t.TempDir()).URL(), t.TempDir()
	original := createDatabase(t, cairn, "original")
	psql(t, original, string(script))
	psql(t, cairn, "CREATE DATABASE cloned TEMPLATE original; CREATE DATABASE cleaned TEMPLATE original;\n"+
		job("backup('%s', database => 'original')", backups)+job("restore('%s', into_database => 'restored')", backups))
	plain := run(t, "", "pg_dump", original)
	psql(t, createDatabase(t, cairn, "loaded"), plain)
	run(t, run(t, "", "pg_dump", "--format=custom", original),
		"pg_restore", "--clean", "--single-transaction", "--dbname", inDatabase(t, cairn, "cleaned"))
	want := psql(t, original, queries)
	for _, name := range []string{"cloned", "restored", "loaded", "cleaned"} {
		copied := inDatabase(t, cairn, name)
		requireSameDump(t, "database "+name+" differs", plain, run(t, "", "pg_dump", copied))
		if got := psql(t, copied, queries); got != want || !strings.Contains(got, expected) {
			t.Errorf("database %s has\n%s\ninstead of\n%s", name, got, want)
		}
	}
}

// checkDatabase compares the dumps of a database that both servers have, and restores Cairn's.
// Unless -all-copies is given, it uses either a backup and the directory format, or a template and the custom format.
func checkDatabase(t *testing.T, postgres, cairn, name string, inDirectories bool) {
	original := inDatabase(t, cairn, name)
	plain := run(t, "", "pg_dump", original)
	requireSameDump(t, "Cairn's dump differs from PostgreSQL's",
		run(t, "", "pg_dump", inDatabase(t, postgres, name)), plain)

	// Even in PostgreSQL, a restored database may dump slightly differently. Compare Cairn with a restored copy.
	reference := createDatabase(t, postgres, "copied")
	defer psql(t, postgres, "DROP DATABASE copied")
	psql(t, reference, plain)
	restored := run(t, "", "pg_dump", reference)

	copied := inDatabase(t, cairn, "copied")
	check := func(what, want string) {
		defer psql(t, cairn, "DROP DATABASE copied")
		requireSameDump(t, what+" differs", want, run(t, "", "pg_dump", copied))
		if problems := psql(t, copied, "SELECT * FROM cairn.check()"); problems != "" {
			t.Errorf("%s is inconsistent:\n%s", what, problems)
		}
	}
	if inDirectories || *allCopies {
		backups, directory := t.TempDir(), filepath.Join(t.TempDir(), "dump")
		psql(t, cairn, job("backup('%s', database => '%s')", backups, name)+
			job("restore('%s', into_database => 'copied')", backups))
		check("a restored backup", plain)

		run(t, "", "pg_dump", "--format=directory", "--jobs=3", "--no-sync", "--file", directory, original)
		run(t, "", "pg_restore", "--jobs=3", "--dbname", createDatabase(t, cairn, "copied"), directory)
		check("a restored dump in the directory format", restored)
	}
	if !inDirectories || *allCopies {
		psql(t, cairn, "CREATE DATABASE copied TEMPLATE "+name)
		check("a copy of the database", plain)

		options := []string{"--single-transaction", "--dbname", copied}
		if strings.Contains(plain, "ATTACH PARTITION") {
			// --clean tries to drop the inherited keys of partitions, which PostgreSQL refuses too.
			createDatabase(t, cairn, "copied")
		} else {
			psql(t, cairn, "CREATE DATABASE copied TEMPLATE "+name)
			options = append(options, "--clean")
		}
		run(t, run(t, "", "pg_dump", "--format=custom", original), "pg_restore", options...)
		check("a restored dump in the custom format", restored)
	}
}

// job returns a psql script that calls a function of the cairn schema and waits for its job.
func job(call string, arguments ...any) string {
	return "SELECT cairn." + fmt.Sprintf(call, arguments...) + " AS job \\gset\nSELECT cairn.await_job(:job);\n"
}

// checkCluster compares the output of pg_dumpall, and restores Cairn's into new servers.
func checkCluster(t *testing.T, postgres, cairn string) {
	dumpAll := func(server string) string {
		// The salt of a password is random.
		return run(t, "", "pg_dumpall", "--no-role-passwords", "--dbname", server)
	}
	script := dumpAll(cairn)
	requireSameDump(t, "Cairn's dump differs from PostgreSQL's", dumpAll(postgres), script)

	backups, empty := t.TempDir(), cluster.StartSingle(t, t.TempDir()).URL()
	psql(t, cairn, job("backup('%s')", backups))
	psql(t, empty, job("restore('%s')", backups))
	requireSameDump(t, "a backup of the cluster was restored differently", script, dumpAll(empty))

	script = strings.Replace(script, "CREATE ROLE postgres;\n", "", 1) // It fails in every new cluster.
	postgres, cairn = startPostgres(t), cluster.StartSingle(t, t.TempDir()).URL()
	psql(t, postgres, script)
	psql(t, cairn, script)
	requireSameDump(t, "the cluster was restored differently", dumpAll(postgres), dumpAll(cairn))
}
