//go:build integration

package ttl

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// tables has one table for each way in which the job finds expired rows.
const tables = `
	CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END';
	CREATE TABLE scanned (id int UNIQUE, at timestamptz) WITH TTL;
	CREATE TABLE indexed (id int PRIMARY KEY, at timestamptz) WITH TTL;
	CREATE TABLE sharded (id int PRIMARY KEY, at timestamptz) WITH TTL;
	CREATE TABLE keyed (id int, at timestamptz, PRIMARY KEY (at, id)) WITH TTL;
	CREATE INDEX ON scanned (twice(id));
	CREATE INDEX ON indexed (at DESC);
	CREATE INDEX ON sharded (at) WITH (shards = 4);`

var tableNames = []string{"scanned", "indexed", "sharded", "keyed"}

// forAll returns a statement for each of the tables, with its name in place of %s.
func forAll(format string) (all string) {
	for _, name := range tableNames {
		all += fmt.Sprintf(format, name) + ";"
	}
	return all
}

// addExpired adds 1,200 expired rows to each table, with IDs from first on.
func addExpired(t *testing.T, c *pgx.Conn, first int) {
	rows := fmt.Sprintf("SELECT %d + g, OLD - g * interval '1 s' FROM generate_series(0, 1199) g", first)
	must(t, c, forAll("ALTER TABLE %s SET (ttl = '10 days', ttl_job_interval = '1 s')")+
		forAll("INSERT INTO %s "+rows)+forAll("ALTER TABLE %s EXPIRE"))
}

func TestJobSurvivesItsNode(t *testing.T) {
	t.Parallel()
	nodes := cluster.StartCluster(t, 3)
	nodes.WaitReplicated(t)
	c := nodes.Nodes[0].Connect(t)
	must(t, c, tables+forAll("INSERT INTO %s SELECT -g, now() FROM generate_series(1, 1200) g"))
	addExpired(t, c, 0)
	const deleted = "SELECT rows_deleted, error FROM cairn.ttl_tables"
	awaitRows(t, c, deleted, strings.Repeat(";1200,NULL", 4)[1:])
	sqltest.Script(t, c, "SELECT index FROM cairn.ttl_tables -> (NULL;indexed_at_idx;sharded_at_idx;keyed_pkey)")
	working := slices.IndexFunc(nodes.Nodes, func(n *cluster.Node) bool {
		rows, _ := n.Metric("cairn_ttl_deleted_rows_total")
		return rows == 4*1200
	})
	if working < 0 {
		t.Fatal("no single node has deleted all rows")
	}
	nodes.Nodes[working].Kill(t)

	c = nodes.Nodes[(working+1)%3].Connect(t)
	addExpired(t, c, 1200)
	awaitRows(t, c, deleted, strings.Repeat(";2400,NULL", 4)[1:])
	sqltest.Script(t, c, `
		SELECT count(*) FROM cairn.jobs WHERE kind = 'row ttl' -> (1)
		SET force_parallel_mode = on -> SET
		SELECT count(*) FROM scanned JOIN indexed USING (id) JOIN sharded USING (id) JOIN keyed USING (id) -> (1200)
		SELECT * FROM cairn.check() -> ()`)
	must(t, c, forAll("ALTER TABLE %s RESET (ttl)"))
	awaitRows(t, c, "SELECT count(*) FROM cairn.jobs WHERE kind = 'row ttl'", "0")
}

// TestCopies checks that exports and dumps omit expired rows, and that copies of a database keep the TTL and get a job.
func TestCopies(t *testing.T) {
	t.Parallel()
	node := cluster.StartSingle(t, t.TempDir())
	in := func(database string) string {
		return strings.Replace(node.URL(), "/postgres?", "/"+database+"?", 1)
	}
	connect := func(database string) *pgx.Conn {
		c, err := pgx.Connect(t.Context(), in(database))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close(t.Context()) })
		return c
	}
	admin := node.Connect(t)
	must(t, admin, "CREATE DATABASE original")
	must(t, admin, "CREATE DATABASE dumped")
	c := connect("original")
	job := func(call string, arguments ...any) {
		must(t, c, "SELECT cairn.await_job("+sqltest.Rows(t, c, "SELECT cairn."+fmt.Sprintf(call, arguments...))+")")
	}
	must(t, c, `
		CREATE TABLE t (id int PRIMARY KEY, made timestamptz,
			"At" timestamptz GENERATED ALWAYS AS (made) STORED) PARTITION BY LIST (id)
			WITH (ttl = '10 days', ttl_column = "At", ttl_job_enabled = false, ttl_job_interval = '1 s');
		CREATE TABLE rest PARTITION OF t DEFAULT;
		INSERT INTO t VALUES (1, NULL), (2, OLD);
		ALTER TABLE t EXPIRE`)

	exported, backups := t.TempDir(), t.TempDir()
	job("export('%s', 't', format => 'csv', header => 'false')", exported)
	files, _ := filepath.Glob(filepath.Join(exported, "*.csv"))
	var content []byte
	for _, file := range files {
		part, _ := os.ReadFile(file)
		content = append(content, part...)
	}
	if string(content) != "1,\n" {
		t.Errorf("the export has %q", content)
	}

	dump, err := exec.CommandContext(t.Context(), postgres.Program("pg_dump"), in("original")).Output()
	if err != nil {
		t.Fatal(err)
	}
	restore := exec.CommandContext(t.Context(), postgres.Program("psql"), "-Xq", "-v", "ON_ERROR_STOP=1", in("dumped"))
	restore.Stdin = strings.NewReader(string(dump))
	if out, err := restore.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	job("backup('%s', database => 'original')", backups)
	job("restore('%s', into_database => 'restored')", backups)
	_ = c.Close(t.Context())
	must(t, admin, "CREATE DATABASE copied TEMPLATE original")

	for database, stored := range map[string]string{"dumped": "0", "restored": "1", "copied": "1"} {
		c := connect(database)
		sqltest.Script(t, c, `
			SELECT id FROM t -> (1)
			SELECT relation, ttl_column, ttl, status FROM cairn.ttl_tables -> (rest,At,24:00:00,disabled)
			ALTER TABLE t RESET (ttl_job_enabled) -> ALTER TABLE`)
		awaitRows(t, c, "SELECT rows_deleted FROM cairn.ttl_tables WHERE finished IS NOT NULL", stored)
	}
}
