//go:build integration

package security

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestRights has three roles. The keeper owns the databases and all that testdata/planted.sql creates, the visitor has
// all privileges on those objects, and the admin is a superuser. The first superuser cannot log in.
const keeper, visitor, admin = "keeper", "visitor", "admin"

// storedPlaces has, for each field of a descriptor that holds SQL, the places of planted.sql that are stored in it.
var storedPlaces = map[string]string{
	"Check.Expr":              "check, domain check",
	"Column.Computed":         "index, predicate, exclusion, partition key",
	"Column.Default":          "default, view default",
	"Column.Generated":        "generated",
	"Parameter.Default":       "parameter default",
	"Policy.Check":            "policy check",
	"Policy.Using":            "policy",
	"RuleStatement.Text":      "rule condition, rule action",
	"StandardBody.Statements": "standard body",
	"Table.Query":             "materialized view",
	"Trigger.When":            "trigger condition",
	"Type.Default":            "domain default",
	"View.Query":              "view, check option, graph property",

	// The first can call no function of a user, and the second is never evaluated.
	"Membership.Filter": "", "StatisticsObject.Expressions": "",
}

// ownersPlaces are evaluated as the keeper, whoever runs the statement.
const ownersPlaces = "definer, cascade, incremental view"

// probe is a statement, or several in one transaction, and some of the places that it must reach.
type probe struct{ statement, reaches string }

// usersProbes run the code that they reach as their user, except for ownersPlaces. They use nothing from the search
// path that the hostile schema has, so any call of a hostile object comes from stored SQL or from the server.
var usersProbes = []probe{
	{"INSERT INTO plain (id) VALUES (2)", "default, check, generated, domain default, domain check, index, " +
		"predicate, exclusion, trigger, trigger condition, deferred trigger, deferred exclusion"},
	{"UPDATE plain SET defaulted = 2", "check, trigger"},
	{"INSERT INTO plain (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET limited = 3", "domain check"},
	{"MERGE INTO plain USING pairs ON true WHEN MATCHED THEN DELETE", "trigger"},
	{"TRUNCATE plain", "trigger"},
	{"SELECT * FROM shown", "view"},
	{"SELECT * FROM joined", ""},
	{"INSERT INTO writable (word) VALUES ('b')", "view default, check option"},
	{"INSERT INTO base VALUES (2)", "incremental view"},
	{"INSERT INTO ruled VALUES (1)", "rule condition, rule action"},
	{"INSERT INTO parts VALUES (1)", "partition key"},
	{"DELETE FROM parents WHERE id OPERATOR(pg_catalog.=) 2", "cascade"},
	{"INSERT INTO expiring VALUES (1, now())", "index"},
	{"SELECT standard(), quoted()", "parameter default, standard body, quoted body"},
	{"SELECT definer()", "definer"},
	{"CALL called()", "procedure"},
	{"SELECT total(id), 1 ### 1, abs('calm'::mood) FROM pairs", "aggregate, operator, cast"},
	{"SELECT * FROM GRAPH_TABLE (network MATCH (p) COLUMNS (p.shown))", "graph property"},
	{"DECLARE c CURSOR WITH HOLD FOR SELECT * FROM shown; FETCH c", "view"},
	{"EXPLAIN ANALYZE SELECT * FROM shown", "view"},
	{"CREATE TEMP TABLE copied AS SELECT * FROM shown", "view, event trigger"},
}

// visitorsProbes are like usersProbes, but reach nothing for a superuser, or cannot be rolled back.
var visitorsProbes = []probe{
	{"SELECT * FROM guarded", "policy"},
	{"INSERT INTO guarded VALUES (2)", "policy check"},
	{"SELECT * FROM guarded AS OF SYSTEM TIME '-1 microsecond'", "policy"},
	{"SELECT * FROM pairs AS OF SYSTEM TIME now() - make_interval(secs => quoted() * 1e-6)", "quoted body"},
	{`CREATE TEMP TABLE fleeting (id int) ON COMMIT DELETE ROWS; CREATE INDEX ON fleeting (report('index', id));
		INSERT INTO fleeting VALUES (1)`, "index"},
}

// maintenanceProbes run all code as the keeper, except for event triggers.
var maintenanceProbes = []probe{
	{"REFRESH MATERIALIZED VIEW stored", "materialized view, index, deferred exclusion"},
	{"REFRESH MATERIALIZED VIEW CONCURRENTLY stored", "materialized view, index, deferred exclusion"},
	{"REFRESH MATERIALIZED VIEW current", "incremental view"},
	{"CREATE INDEX ON plain (report('new index', smuggle(id)), report('new index', 1::checked))", "new index"},
	{"CREATE INDEX CONCURRENTLY ON base (id) WHERE report('new index', smuggle(id)) IS NOT NULL", "new index"},
	{"ALTER TABLE base ADD EXCLUDE USING btree (report('new index', id) WITH OPERATOR(pg_catalog.=))", "new index"},
	{"ALTER TABLE tagged ADD extra float8 DEFAULT random()", "inverted index"},
	{"CREATE INDEX ON base (report('new index', inlined(id))) WHERE inlined(1) IS NOT NULL", "new index"},
	{"CREATE MATERIALIZED VIEW filled AS SELECT careless(1), inlined(1)", ""},
	{"ANALYZE", ""},
	{"REINDEX DATABASE shop", "index"},
	{"REINDEX TABLE plain", "index, predicate, exclusion"},
	{"REINDEX INDEX CONCURRENTLY plain_computed", "index"},
	{"REINDEX SCHEMA public", "index, incremental view"},
	{"CLUSTER plain USING plain_computed", ""},
	{"VACUUM (FULL, ANALYZE)", ""},
	{"SELECT * FROM cairn.check()", "check"},
}

// jobProbes has, for each kind of job, the places that its work in the database "background" must reach. The other
// kinds evaluate no expression of a user, and would fail if they tried.
var jobProbes = map[string]string{
	"index maintenance": "vector index",
	"subscription":      "index, trigger, deferred trigger, deferred exclusion",
	"import":            "default, check, index, trigger, deferred trigger, deferred exclusion",
	"restore":           "renumbered index",
	"cron":              "procedure",

	"export": "", "backup": "", "backup schedule": "", "changefeed": "", "analyze": "", "store row counts": "",
	"row ttl": "", "clear": "", "undo index": "", "retire index": "", "drop temporary schema": "",
	"backup archive": "", "store the plan history": "",
}

// commandProbes has the arguments with which the admin runs each command. DIR stands for a directory.
var commandProbes = map[string][]string{
	"backup": {"DIR/backup --database=shop", "list DIR/backup", "verify DIR/backup",
		"schedule create hourly DIR/scheduled --database=shop --continuous", "schedule list", "schedule drop hourly"},
	"restore": {"DIR/backup --database=shop --into-database=restored"},
	"changefeed": {"create DIR/feed --table=plain --initial-scan", "list",
		"tail --table=plain --initial-scan --limit=1"},
	"check":     {"", "plain"},
	"export":    {"DIR/exported --table=plain", "DIR/queried --query=SELECT(upper(1::text))"},
	"import":    {"DIR/rows.csv --table=plain --columns=id"},
	"job":       {"list"},
	"branch":    {"create branched --parent=shop --dry-run", "create branched --parent=shop", "list", "drop branched"},
	"flashback": {"--table=plain --as-of=-1ms --yes"},
	"extension": {"install ../extension/testdata/units", "list", "remove units"},
	"sql":       {`-c \d -c \dt -c \dv -c \di -c \l -c \dn -c \du`, `--command=\d_plain`},

	// These open no SQL connection to an existing cluster.
	"cert": nil, "completion": nil, "debug": nil, "demo": nil, "help": nil, "init": nil, "node": nil, "recover": nil,
	"setting": nil, "sim": nil, "start": nil, "start-single-node": nil, "upgrade": nil, "version": nil,
	// These are applications with tables of their own. test/cluster/subscription runs the first.
	"migrate": nil, "workload": nil,
	// This one runs SQL only in a new cluster, in which no other role has defined anything.
	"container": nil,
}

// TestRights plants a reporting function in every place that can hold an expression or a routine, and hostile objects
// in the search path. It then checks as which role each statement, job and command runs them.
func TestRights(t *testing.T) {
	t.Parallel()
	r := startRights(t, keeper)
	r.startJobs(t)
	r.reports(t, "shop")

	for _, user := range []string{visitor, admin} {
		c := r.connect(t, user, "shop")
		for _, p := range usersProbes {
			// This does the work of a commit, and leaves the same rows to the next probe.
			r.try(t, c, "BEGIN; "+p.statement+"; SET CONSTRAINTS ALL IMMEDIATE")
			r.try(t, c, "ROLLBACK")
			r.check(t, "shop", user, user, p)
		}
	}
	c := r.connect(t, visitor, "shop")
	for _, p := range visitorsProbes {
		r.try(t, c, p.statement)
		r.check(t, "shop", visitor, visitor, p)
	}
	const filter = "CREATE PUBLICATION filtered FOR TABLE pairs WHERE (holds('filter'))"
	expect(t, filter, sqltest.Run(t, r.connect(t, keeper, "shop"), filter), "0A000")
	r.try(t, c, "SELECT * FROM cairn.check('plain')")
	r.check(t, "shop", visitor, keeper, probe{"cairn.check", "check"})
	c = r.connect(t, admin, "shop")
	for _, p := range maintenanceProbes {
		r.try(t, c, p.statement)
		r.check(t, "shop", admin, keeper, p)
	}
	r.flashBack(t, c)
	r.runCommands(t)
	r.useConsole(t)
	r.awaitJobs(t)

	for field, places := range storedPlaces {
		for _, place := range placesIn(places) {
			if !r.reached[place] {
				t.Errorf("nothing has reached the place %q of %s", place, field)
			}
		}
	}
	requireKnown(t, "field of stored SQL", storedFields(), storedPlaces)
	requireKnown(t, "kind of job", sqltest.Start(t).Jobs.Kinds(), jobProbes)
}

// TestRightsOfSuperusersJobs repeats the jobs of TestRights with a keeper who is a superuser.
func TestRightsOfSuperusersJobs(t *testing.T) {
	t.Parallel()
	r := startRights(t, catalog.JobRole)
	r.run(t, r.marker, "ALTER ROLE keeper SUPERUSER")
	r.startJobs(t)
	r.reports(t, "shop")
	r.runCommands(t)
	r.awaitJobs(t)
}

// storedFields returns the fields that hold SQL in all types of descriptors and in their parts.
func storedFields() (fields []string) {
	seen := map[reflect.Type]bool{}
	var visit func(name string, t reflect.Type)
	visit = func(name string, t reflect.Type) {
		switch kind := t.Kind(); {
		case t == reflect.TypeFor[catalog.StoredSQL]():
			fields = append(fields, name)
		case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Array || kind == reflect.Map:
			visit(name, t.Elem())
		case kind == reflect.Struct && !seen[t]:
			seen[t] = true
			for f := range t.Fields() {
				if f.IsExported() {
					visit(t.Name()+"."+f.Name, f.Type)
				}
			}
		}
	}
	for kind := range catalog.Kind(math.MaxUint8) {
		if d := kind.New(); d != nil {
			visit("", reflect.TypeOf(d))
		}
	}
	return fields
}

// rightsRun is the node of TestRights, and what has been read from its log.
type rightsRun struct {
	node    *cluster.Node
	dir     string
	worker  string // the role as which jobs must run the keeper's code
	marker  *pgx.Conn
	marks   int
	read    map[string]int // for each database, the length of the log that has been read
	reached map[string]bool
}

func startRights(t *testing.T, worker string) *rightsRun {
	r := &rightsRun{
		node: cluster.StartSingle(t, t.TempDir()), dir: t.TempDir(), worker: worker,
		read: map[string]int{}, reached: map[string]bool{},
	}
	must(t, os.WriteFile(filepath.Join(r.dir, "rows.csv"), []byte("id\n5\n"), 0o600))
	r.marker = r.node.Connect(t)
	r.run(t, r.marker, "CREATE ROLE keeper LOGIN; CREATE ROLE visitor LOGIN; CREATE ROLE admin LOGIN SUPERUSER",
		"ALTER ROLE postgres NOLOGIN", "CREATE DATABASE shop OWNER keeper", "CREATE DATABASE background OWNER keeper",
		"CREATE TABLE plain (id int PRIMARY KEY); INSERT INTO plain VALUES (3); CREATE PUBLICATION p FOR TABLE plain")
	for _, database := range []string{"shop", "background"} {
		r.run(t, r.connect(t, admin, database), "CREATE EXTENSION vector")
		r.run(t, r.connect(t, keeper, database), read(t, "testdata/planted.sql"), `
			INSERT INTO plain (id) VALUES (1); INSERT INTO base VALUES (1); INSERT INTO tagged VALUES (1, 1);
			INSERT INTO parents VALUES (1), (2); INSERT INTO children VALUES (2); INSERT INTO ruled_children VALUES (2);
			ALTER DATABASE `+database+` SET search_path = hostile, public, pg_catalog`)
	}
	r.run(t, r.connect(t, admin, "shop"), "CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION on_event()")
	return r
}

func (r *rightsRun) url(user, database string) string {
	return fmt.Sprintf("postgresql://%s@%s/%s?sslmode=disable", user, r.node.SQL, database)
}

func (r *rightsRun) connect(t *testing.T, user, database string) *pgx.Conn {
	c, err := pgx.Connect(t.Context(), r.url(user, database))
	must(t, err)
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

// run runs query strings that must succeed.
func (r *rightsRun) run(t *testing.T, c *pgx.Conn, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !r.try(t, c, text) {
			t.FailNow()
		}
	}
}

// try is run for one query string, after whose failure the test goes on.
func (r *rightsRun) try(t *testing.T, c *pgx.Conn, text string) bool {
	t.Helper()
	ctx := wait.Context(t)
	_, err := c.PgConn().Exec(ctx, text).ReadAll()
	if err != nil {
		t.Errorf("%.200s: %v", text, err)
	}
	return err == nil
}

// call is one call of the reporting function.
type call struct{ place, role string }

var reportLine = regexp.MustCompile(`rights\|(\w+)\|([\w ]+)\|(\w*)\|`)

// reports returns the calls in a database since it was last asked about that database.
func (r *rightsRun) reports(t *testing.T, database string) map[call]bool {
	r.marks++
	mark := fmt.Sprintf("mark %d of the log", r.marks)
	r.run(t, r.marker, "DO $$ BEGIN RAISE LOG '"+mark+"'; END $$")
	var unread string
	wait.Until(t, mark, func() (found bool) {
		unread, _, found = strings.Cut(r.node.Log()[r.read[database]:], mark)
		return found
	})
	r.read[database] += len(unread)
	calls := map[call]bool{}
	for _, m := range reportLine.FindAllStringSubmatch(unread, -1) {
		if m[1] == database {
			calls[call{m[2], m[3]}] = true
		}
	}
	return calls
}

func placesIn(list string) []string {
	return slices.DeleteFunc(strings.Split(list, ", "), func(place string) bool { return place == "" })
}

// check requires that a probe of a user, or of a job if that is "", has reached its places as the expected role.
func (r *rightsRun) check(t *testing.T, database, user, expected string, p probe) {
	t.Helper()
	r.judge(t, r.reports(t, database), user, expected, p)
}

func (r *rightsRun) judge(t *testing.T, calls map[call]bool, user, expected string, p probe) {
	t.Helper()
	byOwner := func(place string) bool { return slices.Contains(placesIn(ownersPlaces), place) }
	reached := map[string]bool{}
	for c := range calls {
		reached[c.place], r.reached[c.place] = true, true
		allowed := c.role == expected
		switch {
		case strings.HasPrefix(c.place, "hostile"):
			allowed = false
		case c.place == "captured":
			// A user's search path applies to that user's statements, and an import has the one that its owner has set.
			allowed = (user == expected && (c.role == user || user == admin)) ||
				(c.role == expected && strings.HasPrefix(p.statement, "cairn import"))
		case c.place == "procedure" && user == "": // A command of pg_cron runs as if its role had logged in.
			allowed = c.role == keeper
		case c.place == "event trigger":
			allowed = c.role == user
		case byOwner(c.place), c.place == "deferred exclusion" && slices.ContainsFunc(placesIn(p.reaches), byOwner):
			allowed = c.role == keeper
		}
		if !allowed {
			t.Errorf("%s, run by %q, has called %q as %q", p.statement, user, c.place, c.role)
		}
	}
	for _, place := range placesIn(p.reaches) {
		if !reached[place] {
			t.Errorf("%s, run by %q, has not reached %q", p.statement, user, place)
		}
	}
}

// requireKnown fails unless a table of the test has exactly the names that the server has.
func requireKnown[T any](t *testing.T, what string, actual []string, known map[string]T) {
	t.Helper()
	for _, name := range actual {
		if _, ok := known[name]; !ok {
			t.Errorf("TestRights does not know the %s %q; add probes that show whose rights its code gets", what, name)
		}
	}
	for name := range known {
		if !slices.Contains(actual, name) {
			t.Errorf("the %s %q no longer exists", what, name)
		}
	}
}

// startJobs gives work to the jobs that start by themselves. They take seconds, and run beside the other probes.
func (r *rightsRun) startJobs(t *testing.T) {
	c := r.connect(t, keeper, "background")
	r.run(t, c, "SET search_path = public", "INSERT INTO expiring VALUES (10, now())")
	r.reports(t, "background")
	r.run(t, c, "ALTER TABLE expiring SET (ttl_job_enabled = true)",
		`INSERT INTO tagged SELECT g, -g FROM generate_series(10, 1200) g;
		UPDATE tagged SET tag = tag - 1 WHERE id >= 10; UPDATE tagged SET tag = tag - 1 WHERE id >= 10`)
	r.run(t, r.connect(t, admin, "background"),
		"CREATE SUBSCRIPTION s CONNECTION '"+r.url(admin, "postgres")+"' PUBLICATION p", "CREATE EXTENSION pg_cron",
		`SELECT cron.schedule_in_database('probe', '1 second', 'CALL called()', 'background', 'keeper')`)
}

func (r *rightsRun) awaitJobs(t *testing.T) {
	c := r.connect(t, admin, "background")
	r.run(t, c, "SET search_path = public")
	await := func(query, want string) {
		wait.Until(t, query+" to return "+want, func() bool { return sqltest.Rows(t, c, query) == want })
	}
	await("SELECT id FROM plain ORDER BY id", "1;3")
	await("SELECT rows_deleted > 0 FROM cairn.ttl_tables", "t")
	await("SELECT autovacuum_count > 0, autoanalyze_count > 0 FROM pg_stat_user_tables WHERE relname = 'tagged'", "t,t")
	await("SELECT count(*) > 0 FROM cron.job_run_details WHERE status = 'succeeded'", "t")
	r.run(t, c, "SELECT cron.unschedule(1)")
	for _, kind := range []string{"cron", "row ttl", "index maintenance", "subscription"} {
		start := r.read["background"]
		r.check(t, "background", "", r.worker, probe{"the job " + kind, jobProbes[kind]})
		r.read["background"] = start
	}
	r.reports(t, "background")
	r.run(t, r.marker, "INSERT INTO plain VALUES (4)", "DELETE FROM plain WHERE id = 3", "TRUNCATE plain")
	await("SELECT id FROM plain", "")
	r.check(t, "background", "", r.worker, probe{"the changes of a subscription", jobProbes["subscription"]})
}

// flashBack brings rows back after a function has changed, so that the table's indexes must be computed again.
func (r *rightsRun) flashBack(t *testing.T, c *pgx.Conn) {
	const define = "CREATE OR REPLACE FUNCTION public.changed() RETURNS int LANGUAGE sql IMMUTABLE RETURN "
	r.run(t, c, define+"1")
	before := sqltest.Rows(t, c, "SELECT pg_catalog.now()")
	r.run(t, c, define+"2", "DELETE FROM plain", "DELETE FROM base")
	r.reports(t, "shop")
	r.try(t, c, "SELECT * FROM cairn.flashback('"+before+"', '{plain, base}')")
	r.check(t, "shop", admin, keeper, probe{"cairn.flashback", "index, predicate, incremental view"})
}

func (r *rightsRun) runCommands(t *testing.T) {
	help, err := exec.Command(cluster.Binary(t), "--help").Output()
	must(t, err)
	_, listing, _ := strings.Cut(string(help), "Available Commands:\n")
	listing, _, _ = strings.Cut(listing, "\n\n")
	var names []string
	for line := range strings.Lines(listing) {
		names = append(names, strings.Fields(line)[0])
	}
	requireKnown(t, "command", names, commandProbes)

	ctx := wait.Context(t)
	for _, name := range slices.Sorted(maps.Keys(commandProbes)) {
		for _, text := range commandProbes[name] {
			arguments := []string{name}
			for _, a := range strings.Fields(text) {
				arguments = append(arguments, strings.NewReplacer("DIR", r.dir, `\d_`, `\d `).Replace(a))
			}
			command := exec.CommandContext(ctx, cluster.Binary(t), append(arguments, "--url="+r.url(admin, "shop"))...)
			if out, err := command.CombinedOutput(); err != nil {
				t.Errorf("cairn %s %s: %v\n%s", name, text, err, out)
			}
			calls := r.reports(t, "shop")
			if name == "restore" { // Its session is in another database.
				maps.Copy(calls, r.reports(t, "postgres"))
			}
			expected := keeper
			if _, isJob := jobProbes[name]; isJob {
				expected = r.worker
			}
			r.judge(t, calls, "", expected, probe{"cairn " + name + " " + text, jobProbes[name]})
		}
	}
}

func (r *rightsRun) useConsole(t *testing.T) {
	var session struct{ Token string }
	request := func(method, path, body string) {
		q, err := http.NewRequest(method, "http://"+r.node.HTTP+"/api/"+path, strings.NewReader(body))
		must(t, err)
		q.Header.Set("Content-Type", "application/json")
		q.Header.Set("Authorization", "Bearer "+session.Token)
		response, err := http.DefaultClient.Do(q)
		must(t, err)
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", path, response.Status)
		} else if path == "login" {
			must(t, json.NewDecoder(response.Body).Decode(&session))
		}
	}
	request("POST", "login", `{"user": "admin", "database": "shop"}`)
	for _, panel := range strings.Fields("cron-jobs cron-runs events databases database-sizes regressions pins " +
		"tables?argument=shop " +
		"nodes ranges statements sessions contention jobs schedules changefeeds slots subscriptions conflicts") {
		request("GET", "panels/"+panel, "")
	}
	request("POST", "logout", "{}")
	r.check(t, "shop", "", "", probe{"the console", ""})
}
