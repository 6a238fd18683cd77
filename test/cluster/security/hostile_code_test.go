//go:build integration

package security

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// work is what a superuser does in a database that testdata/hostile.sql has prepared. In its SQL, DIR stands for an
// empty directory, ROWS for a file with one row, and SELF and ORIGIN for that database and the URL of another.
type work struct {
	// prepare runs while the planted code is silent. start has one statement on each line, and may end in the SQLSTATE
	// fails.
	prepare, start, fails string
	// done is a condition that holds once the work has been done. It is empty if reaches shows that, or nothing does.
	done string
	// reaches has the fields of stored SQL that the work must evaluate.
	reaches string
}

const (
	indexFields = "Column.Computed StandardBody.Statements"
	queryFields = "View.Query Policy.Using Parameter.Default StandardBody.Statements"
	writeFields = queryFields + ` Column.Computed Column.Default Column.Generated Check.Expr Type.Default Policy.Check
		RuleStatement.Text Table.Query Trigger.When argument cursor inherited`

	manyRows  = "INSERT INTO log (id, tag) SELECT g, g FROM generate_series(10, 1200) g;"
	succeeded = "bool_and(status = 'succeeded') FROM cairn.jobs WHERE description LIKE '%DIR%'"
	schedule  = "SELECT cairn.create_backup_schedule('SELF', '@hourly', 'file://DIR', 'SELF', continuous => "
)

// jobWork has the work for each kind of job.
var jobWork = map[string]work{
	"import": {start: "SELECT cairn.import('file://ROWS', 'loaded')", done: "true FROM loaded", reaches: writeFields},
	"export": {
		start: "SELECT cairn.export('file://DIR', query => 'TABLE source')", done: succeeded, reaches: queryFields,
	},
	"subscription": {
		start: "CREATE SUBSCRIPTION s CONNECTION 'ORIGIN' PUBLICATION p",
		done:  "true FROM loaded", reaches: writeFields,
	},
	"cron": {
		prepare: "CREATE EXTENSION pg_cron; CALL attach('cron.job_run_details')",
		start:   "SELECT cron.schedule('1 second', 'SELECT cron.unschedule(1)')",
		done:    "count(*) = 0 FROM cron.job", reaches: writeFields,
	},
	"row ttl": {
		prepare: "ALTER TABLE log SET (ttl = '1 second', ttl_column = at, ttl_job_interval = '1 second')",
		done:    "rows_deleted > 0 FROM cairn.ttl_tables",
	},
	"analyze": {prepare: manyRows, reaches: indexFields + " StatisticsObject.Expressions"},
	"index maintenance": {
		prepare: manyRows + strings.Repeat("UPDATE log SET tag = tag + 1;", 2),
		done:    "autovacuum_count > 0 FROM pg_stat_user_tables WHERE relname = 'log'", reaches: "Column.Computed",
	},
	"backup": {start: "SELECT cairn.backup('file://DIR', 'SELF')", done: succeeded},
	"restore": {
		start: "SELECT cairn.backup('file://DIR', 'SELF')\n" +
			"SELECT cairn.restore('file://DIR', 'SELF', into_database => 'restored')",
		done: succeeded, reaches: indexFields,
	},
	"backup schedule": {
		start: schedule + "false)", done: "last_success IS NOT NULL FROM cairn.backup_schedules WHERE name = 'SELF'",
	},
	"backup archive": {
		start: schedule + "true)", done: "archived_until IS NOT NULL FROM cairn.backup_schedules WHERE name = 'SELF'",
	},
	"changefeed": {
		start: "SELECT cairn.create_changefeed('file://DIR', '{log}', initial_scan => true, " +
			"checkpoint_interval => '1s')",
		done: "bytes > 0 FROM cairn.jobs WHERE kind = 'changefeed'",
	},

	// These have no session in which a routine could run, and no view shows their end.
	"clear":        {start: "DROP TABLE log"},
	"retire index": {start: "REINDEX INDEX CONCURRENTLY computed", reaches: indexFields},
	"undo index": {
		prepare: "INSERT INTO log (id) VALUES (2)", start: "CREATE UNIQUE INDEX CONCURRENTLY ON log (helper(id))",
		fails: "23505", reaches: "StandardBody.Statements",
	},
	"drop temporary schema":  {prepare: "CREATE TEMP TABLE t (LIKE log INCLUDING ALL); INSERT INTO t (id) VALUES (1)"},
	"store row counts":       {prepare: "INSERT INTO log (id) VALUES (2)"},
	"store the plan history": {prepare: "TABLE source"},
}

// maintenanceWork has the work for each result of maintenanceCommands.
var maintenanceWork = map[string]work{
	"CreateIndex": {
		start:   "CREATE INDEX ON log (helper(id))\nCREATE INDEX CONCURRENTLY ON log (id) WHERE helper(id)",
		reaches: "StandardBody.Statements Parameter.Default",
	},
	"Reindex":     {start: "REINDEX DATABASE", reaches: indexFields},
	"Cluster":     {start: "CLUSTER log USING computed"},
	"RefreshView": {start: "REFRESH MATERIALIZED VIEW stored", reaches: queryFields + " Table.Query"},
	"vacuum":      {start: "VACUUM\nVACUUM FULL\nANALYZE", reaches: indexFields + " StatisticsObject.Expressions"},
	"consistency": {start: "SELECT cairn.check()", reaches: "Check.Expr"},
	"branches":    {start: "SELECT cairn.create_branch('branched', 'SELF')"},
	"planhistory": {start: "SELECT cairn.pin_plan(1, hints => 'IndexScan(log computed)')"},
	"flashback": { // It must compute the indexes again, and check the new constraint.
		start: `CREATE TABLE moment AS SELECT now()
			DELETE FROM log
			ALTER FUNCTION helper STRICT
			ALTER DOMAIN flag ADD CHECK (attempt('SELF|Check.Expr', VALUE::int))
			SELECT cairn.flashback((TABLE moment), '{log}')`,
		reaches: indexFields + " Check.Expr",
	},
}

// maintenanceCommands returns the statements of ddl.isMaintenance, and the packages that call BeginMaintenance.
func maintenanceCommands(t *testing.T) (names []string) {
	const root = "../../../sql"
	body := regexp.MustCompile(`(?s)func isMaintenance.*?\n}`).FindString(read(t, root+"/utility/ddl/ddl.go"))
	for _, match := range regexp.MustCompile(`\*parser\.(\w+)`).FindAllStringSubmatch(body, -1) {
		names = append(names, match[1])
	}
	must(t, filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".go") && strings.Contains(read(t, path), ".BeginMaintenance()") {
			names = append(names, filepath.Base(filepath.Dir(path)))
		}
		return err
	}))
	return names
}

// TestHostileCode runs each kind of job and each maintenance command for a superuser, in a database in which a guest
// has planted code in each field of stored SQL. None of that code may get the superuser's rights.
func TestHostileCode(t *testing.T) {
	t.Parallel()
	requireKnown(t, "kind of job", sqltest.Start(t).Jobs.Kinds(), jobWork)
	requireKnown(t, "maintenance command", maintenanceCommands(t), maintenanceWork)
	all := maps.Clone(jobWork)
	maps.Copy(all, maintenanceWork)

	n := cluster.StartSingle(t, t.TempDir())
	execute(t, n.Connect(t), `CREATE ROLE guest; CREATE TABLE loaded (id int PRIMARY KEY);
		INSERT INTO loaded VALUES (1); CREATE PUBLICATION p FOR TABLE loaded`)
	var ends []func()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		ends = append(ends, all[name].begin(t, n, strings.ToLower(strings.ReplaceAll(name, " ", "_"))))
	}
	for _, await := range ends {
		await()
	}
	log := n.Log()
	allowed := regexp.MustCompile(`attempt\|\w+\|[\w.]+\|allowed`).FindAllString(log, -1)
	slices.Sort(allowed)
	for _, line := range slices.Compact(allowed) {
		t.Errorf("planted code has had the rights of a superuser: %s", line)
	}
	for _, field := range storedFields() {
		// TestRights shows that the filter of a publication can call no routine.
		if field != "Membership.Filter" && !strings.Contains(log, "|"+field+"|denied") {
			t.Errorf("no work has reached %s; plant code there in testdata/hostile.sql", field)
		}
	}
}

// begin starts the work in a new database, and returns a function that waits for its end.
func (w work) begin(t *testing.T, n *cluster.Node, database string) (await func()) {
	url, rows := fmt.Sprintf("postgresql://postgres@%s/", n.SQL), filepath.Join(t.TempDir(), "rows.csv")
	must(t, os.WriteFile(rows, []byte("id\n5\n"), 0o600))
	expand := strings.NewReplacer("DIR", t.TempDir(), "ROWS", rows, "SELF", database, "ORIGIN", url+"postgres").Replace
	connect := func() *pgx.Conn {
		c, err := pgx.Connect(t.Context(), url+database)
		must(t, err)
		t.Cleanup(func() { _ = c.Close(context.Background()) })
		return c
	}
	execute(t, n.Connect(t), fmt.Sprintf("CREATE DATABASE %q", database))
	c := connect()
	execute(t, c, strings.ReplaceAll(read(t, "testdata/hostile.sql"), "WORK", database))
	execute(t, c, w.prepare)
	must(t, c.Close(t.Context()))

	c = connect()
	until := func(condition string) {
		wait.Until(t, condition, func() bool { return sqltest.Rows(t, c, expand("SELECT "+condition)) == "t" })
	}
	for statement := range strings.Lines(expand(w.start)) {
		if w.fails != "" {
			expect(t, statement, sqltest.Run(t, c, statement), w.fails)
			break
		}
		execute(t, c, statement)
		if w.done == succeeded { // The next statement needs the result of this job.
			until(succeeded)
		}
	}
	return func() {
		if w.done != "" {
			until(w.done)
		}
		for field := range strings.FieldsSeq(w.reaches) {
			line := "attempt|" + database + "|" + field + "|"
			wait.Until(t, line, func() bool { return strings.Contains(n.Log(), line) })
		}
	}
}
