//go:build integration

package schemas

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var (
	seed      = flag.Uint64("seed", 1, "of the first round; each further round has the next seed")
	duration  = flag.Duration("duration", 0, "for how long to run; by default, for one round")
	steps     = flag.Int("steps", 150, "the number of statements in a round")
	findings  = flag.Int("findings", 1, "after how many findings to stop")
	shrinkFor = flag.Duration("shrink-for", 2*time.Minute, "the time for shrinking each finding")
	ignore    = flag.String("ignore", "", "a regular expression for the differences that do not count")
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

// TestSchemas compares random DDL with PostgreSQL.
func TestSchemas(t *testing.T) {
	c := &checker{counts: map[string]int{}, reported: map[string]bool{}}
	for i, server := range []string{oracle.StartPostgres(t), cluster.StartSingle(t, t.TempDir()).URL()} {
		c.servers[i] = connect(t, server, "postgres")
		c.servers[i].must("CREATE ROLE keeper SUPERUSER; CREATE ROLE reader IN ROLE pg_read_all_data")
	}
	start, rounds, found := time.Now(), uint64(0), 0
	for ; found < *findings && (rounds == 0 || time.Since(start) < *duration); rounds++ {
		for _, f := range c.round(*seed+rounds, *findings-found) {
			step := f.step
			f = c.shrink(f)
			t.Errorf("seed %d, step %d:\n%s;\n-- %s", *seed+rounds, step, strings.Join(f.script, ";\n"),
				strings.Join(f.differences, "\n-- "))
			found++
		}
	}
	t.Logf("%d rounds", rounds)
	for _, what := range slices.Sorted(maps.Keys(c.counts)) {
		t.Logf("%6d %s", c.counts[what], what)
	}
	if c.counts[accepted] < c.counts[rejected] {
		t.Error("the generator writes too many invalid statements")
	}
}

const (
	accepted = "statements were accepted"
	rejected = "statements were rejected by both servers"

	normalSettings = "RESET ALL; RESET ROLE; SET search_path = public, a"
	// underHostility begins a step that has the hostile settings, and copies is the step that ends a round.
	underHostility = "/* hostile */ "
	copies         = "/* copy, dump and restore */"
)

// session is a connection to one database.
type session struct {
	t   *testing.T
	url string
	*pgconn.PgConn
}

func connect(t *testing.T, server, database string) *session {
	u, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	u.Path = "/" + database
	conn, err := pgconn.Connect(t.Context(), u.String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return &session{t, u.String(), conn}
}

// create replaces a database, and connects to it.
func (s *session) create(database, options string) *session {
	s.must("DROP DATABASE IF EXISTS " + database + " WITH (FORCE)")
	s.must("CREATE DATABASE " + database + options)
	return connect(s.t, s.url, database)
}

func (s *session) exec(sql string) oracle.Outcome {
	o, err := oracle.Execute(s.t.Context(), s.PgConn, sql)
	if err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
	return o
}

func (s *session) must(sql string) oracle.Outcome {
	o := s.exec(sql)
	if o.SQLState != "" {
		s.t.Fatalf("%s: %s", sql, o.Message)
	}
	return o
}

// attempt runs statements, whose failure does not abort a transaction.
func (s *session) attempt(sql string) oracle.Outcome {
	if s.TxStatus() == 'I' {
		return s.exec(sql)
	}
	s.must("SAVEPOINT attempt")
	o := s.exec(sql)
	if o.SQLState != "" {
		s.must("ROLLBACK TO attempt")
	}
	return o
}

// facts is a query for the objects of a database and their dependencies. It omits what belongs to the implementation:
// the original members of extensions, array types, TOAST tables, the triggers of foreign keys, and dependencies on
// built-in dictionaries, on operator classes and families, and of a function or a domain on itself or on the output
// functions of its base type.
const facts = `SELECT DISTINCT fact FROM (
  SELECT concat_ws(' ', pg_describe_object(classid, objid, objsubid), '-' || deptype::text || '->',
    pg_describe_object(refclassid, refobjid, refobjsubid), pg_identify_object(classid, objid, objsubid))
  FROM pg_depend WHERE objid >= 16384 AND classid NOT IN (2602, 2603) AND (refclassid <> 3600 OR refobjid >= 16384)
    AND refclassid NOT IN (2616, 2753)
    AND objid <> ALL (ARRAY(SELECT objid FROM pg_depend WHERE deptype = 'e' AND NOT ` + isAdded + `))
    -- In Cairn, as since version 17, a multirange type joins an extension with its range type.
    AND objid <> ALL (ARRAY(SELECT rngmultitypid FROM pg_range JOIN pg_depend ON objid = rngtypid AND deptype = 'e'))
    AND NOT EXISTS (SELECT FROM pg_type t WHERE t.oid = objid AND refobjid IN (typoutput, typsend))
    AND (classid, refclassid, deptype) <> (1247, 1247, 'i') AND (classid NOT IN (1247, 1255) OR objid <> refobjid)
  UNION ALL SELECT concat_ws(' ', 'column', attname, 'of', attrelid::regclass, format_type(atttypid, atttypmod),
    nullif(attcollation, 0)::regcollation, attgenerated, attnotnull, attinhcount)
  FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped
    AND attrelid = ANY (ARRAY(SELECT oid FROM pg_class WHERE oid >= 16384 AND relkind NOT IN ('i', 'I', 'S')))
  UNION ALL SELECT 'keeper owns ' || oid::regclass FROM pg_class WHERE relowner = 'keeper'::regrole
  UNION ALL SELECT pg_describe_object(classoid, objoid, objsubid) || ' is called ' || description FROM pg_description
  WHERE objoid >= 16384 AND length(description) < 7
  UNION ALL SELECT 'schema ' || nspname FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema|cairn)'
  UNION ALL SELECT 'language grants ' || unnest(coalesce(lanacl, acldefault('l', lanowner)))::text FROM pg_language
  WHERE lanispl
  UNION ALL SELECT 'publication ' || pubname FROM pg_publication OFFSET 0
) f (fact) WHERE fact !~ 'hostile|pg_toast|RI_Constraint'`

// state is what a database shows: the outcome of each of some queries.
type state map[string]oracle.Outcome

// state reads the facts, and the rows of the relations of a world.
func (s *session) state(w *world) state {
	s.must("SET search_path = ''")
	all := state{"the catalogs": s.attempt(facts)}
	for who, settings := range []string{normalSettings, hostileSettings + "; SET ROLE reader"} {
		s.must(settings)
		for _, t := range w.Types {
			if t.isRelation() {
				all["TABLE "+t.Name+[]string{"", " for a hostile reader"}[who]] = s.attempt("TABLE " + t.Name)
			}
		}
	}
	s.must(normalSettings)
	return all
}

func (s *session) world() *world {
	s.must("SET search_path = ''")
	w := &world{}
	if err := json.Unmarshal([]byte(s.must(readWorld).Rows[0][0]), w); err != nil {
		s.t.Fatal(err)
	}
	s.must(normalSettings)
	return w
}

// dependsOnPlan reports whether an outcome is an error in evaluating an expression, which another plan may avoid.
func dependsOnPlan(o oracle.Outcome) bool {
	return slices.Contains([]string{"22", "23", "54"}, (o.SQLState + "00")[:2]) || o.SQLState == "42P22"
}

// differences describes how the state got differs from the state want.
func (want state) differences(got state) (all []string) {
	for _, query := range slices.Sorted(maps.Keys(want)) {
		if !dependsOnPlan(want[query]) && !dependsOnPlan(got[query]) {
			all = append(all, differences(query, want[query], got[query])...)
		}
	}
	return all
}

// differences compares the SQLSTATE and the rows, in any order.
func differences(query string, want, got oracle.Outcome) (all []string) {
	if want.SQLState != got.SQLState {
		return []string{query + ": " + oracle.Difference(want, got, false)}
	}
	surplus := map[string]int{}
	for i, o := range []oracle.Outcome{want, got} {
		for _, row := range o.Rows {
			surplus[strings.Join(row, " | ")] += 2*i - 1
		}
	}
	for _, row := range slices.Sorted(maps.Keys(surplus)) {
		if surplus[row] != 0 {
			all = append(all, fmt.Sprintf("%s: %+d in Cairn: %s", query, surplus[row], row))
		}
	}
	return all
}

// kindOf returns a difference without the names in it.
func kindOf(difference string) string { return details.ReplaceAllString(difference, "") }

var details = regexp.MustCompile(`"[^"]*\D"|\w+\.|` +
	`\b([abtxAST]|status|order|lower|text|pg_am|abs|new|sum|f1|it's|integer|boolean)(_\w+|\b)|\W`)

// finding is a script after whose last statement the servers differ.
type finding struct {
	step                int
	script, differences []string
}

// checker runs scripts on both servers. Its arrays have a session of PostgreSQL and one of Cairn.
type checker struct {
	servers, sessions [2]*session
	counts            map[string]int
	// reported has the kinds of differences that have been found.
	reported map[string]bool
}

// reset begins with empty databases.
func (c *checker) reset() {
	for i, server := range c.servers {
		c.sessions[i] = server.create("generated", "")
		c.sessions[i].must(hostile + ";" + normalSettings)
	}
}

// round runs new statements until it has a number of findings.
func (c *checker) round(seed uint64, limit int) (found []finding) {
	var script []string
	next := "" // the template of the statement that follows up on the previous one
	c.reset()
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), world: c.sessions[0].world()}
	for step := 0; step <= *steps && len(found) < limit; step++ {
		sql := g.expand(next)
		switch inTransaction, n := c.sessions[0].TxStatus() != 'I', g.IntN(100); {
		case step == *steps:
			sql = copies
		case sql != "":
		case inTransaction && n < 20:
			sql = pick(g, []string{"COMMIT", "ROLLBACK"})
		case !inTransaction && n < 3:
			sql = "BEGIN"
		case step < 3:
			sql = g.statement(creations[:4])
		case n < 15:
			sql = underHostility + g.statement(uses)
		case n < 55 || step < *steps/4:
			sql = g.statement(creations)
		default:
			sql = g.statement(changes)
		}
		outcome, all := c.run(sql)
		switch next = ""; {
		case outcome != accepted:
		case strings.HasPrefix(sql, "CREATE TABLE"):
			next = filling
		case strings.HasPrefix(sql, "ALTER TYPE"):
			next = probe
		}
		if c.counts[outcome]++; outcome == accepted {
			g.world = c.sessions[0].world()
			all = append(all, c.compare(g.world)...)
		}
		all = slices.DeleteFunc(all, func(d string) bool {
			return c.reported[kindOf(d)] || *ignore != "" && regexp.MustCompile(*ignore).MatchString(d)
		})
		for _, d := range all {
			c.reported[kindOf(d)] = true
		}
		if len(all) > 0 {
			found = append(found, finding{step, append(slices.Clip(script), sql), all})
		}
		if outcome == accepted {
			script = append(script, sql)
		}
	}
	return found
}

func (c *checker) compare(w *world) []string {
	return c.sessions[0].state(w).differences(c.sessions[1].state(w))
}

// run runs a step on both servers, or on neither if one refuses it. It returns what has happened, and the differences.
func (c *checker) run(sql string) (outcome string, _ []string) {
	pg, cairn := c.sessions[0], c.sessions[1]
	switch {
	case sql == copies:
		return c.checkCopies()
	case sql == "BEGIN" || sql == "COMMIT" || sql == "ROLLBACK":
		return accepted, differences(sql, pg.exec(sql), cairn.exec(sql))
	case strings.HasPrefix(sql, underHostility):
		for _, s := range c.sessions {
			s.must(hostileSettings)
			defer s.must(normalSettings)
		}
	}
	begin, commit, rollback := "BEGIN", "COMMIT", "ROLLBACK"
	if pg.TxStatus() != 'I' {
		begin, commit, rollback = "SAVEPOINT step", "RELEASE step", "ROLLBACK TO step"
	}
	pg.must(begin)
	want := pg.exec(sql)
	var got oracle.Outcome
	switch {
	case want.SQLState == "42601" || dependsOnPlan(want) && !strings.HasPrefix(want.SQLState, "23"),
		strings.Contains(want.Message, "constant expression as partition key"): // It depends on what is inlined.
		pg.must(rollback)
		return "statements were skipped after error " + want.SQLState + " in PostgreSQL", nil
	case want.SQLState != "":
		cairn.must(begin)
		got = cairn.exec(sql)
		cairn.must(rollback)
	default:
		got = cairn.attempt(sql)
	}
	if want.SQLState == "" && got.SQLState == "" {
		pg.must(commit)
		return accepted, differences("the statement", want, got)
	}
	pg.must(rollback)
	switch {
	case got.SQLState == want.SQLState:
		return rejected, nil
	case want.SQLState == "" && (got.SQLState == "0A000" || got.SQLState == "54001" ||
		strings.HasSuffix(got.Message, "must be marked IMMUTABLE")): // PostgreSQL looks at an inlined body.
		return "statements were refused: " + got.Message, nil
	case want.SQLState != "" && got.SQLState != "" && !strings.HasPrefix(got.SQLState, "XX"):
		// A statement with several faults may report any of them.
		return "statements failed with " + got.SQLState + " instead of " + want.SQLState, nil
	}
	return "statements differed", differences("the statement", want, got)
}

// restore loads a dump of the session's database into a new database of a server.
func (s *session) restore(server *session) (*session, oracle.Outcome) {
	var errors strings.Builder
	command := exec.CommandContext(s.t.Context(), postgres.Program("pg_dump"), "--inserts", s.url)
	command.Stderr = &errors
	dump, err := command.Output()
	restored := server.create("copied", "")
	if err != nil {
		return restored, oracle.Outcome{SQLState: "pg_dump", Message: errors.String()}
	}
	return restored, restored.exec(psqlCommands.ReplaceAllString(string(dump), ""))
}

var psqlCommands = regexp.MustCompile(`(?m)^\\(un)?restrict .*`)

// checkCopies is run for a copy of Cairn's database and for its dump.
func (c *checker) checkCopies() (outcome string, all []string) {
	pg, cairn := c.sessions[0], c.sessions[1]
	pg.must("ROLLBACK")
	cairn.must("ROLLBACK")
	w := pg.world()
	original := cairn.state(w)
	cairn.Close(cairn.t.Context()) // A template must have no sessions.
	for _, d := range original.differences(c.servers[1].create("copied", " TEMPLATE generated").state(w)) {
		all = append(all, "in the copy, "+d)
	}
	c.sessions[1] = connect(cairn.t, cairn.url, "generated")
	// A dump does not preserve everything, and PostgreSQL cannot restore all of its own.
	reference, failure := pg.restore(c.servers[0])
	if failure.SQLState != "" {
		return "dumps were skipped, because PostgreSQL cannot restore its own: " + failure.Message, all
	}
	want := reference.state(w)
	for i, name := range []string{"PostgreSQL", "Cairn"} {
		restored, failure := cairn.restore(c.servers[i])
		found := []string{failure.Message}
		if failure.SQLState == "" {
			found = want.differences(restored.state(w))
		}
		for _, d := range found {
			all = append(all, "in the dump as "+name+" restores it, "+d)
		}
	}
	return "dumps were restored", all
}

// replay runs a script in empty databases, and returns the differences at its end.
func (c *checker) replay(script []string) (all []string) {
	c.reset()
	for _, sql := range script {
		_, all = c.run(sql)
	}
	return append(all, c.compare(c.sessions[0].world())...)
}

// shrink removes the statements without which a script still ends with the same kind of difference.
func (c *checker) shrink(f finding) finding {
	deadline, kind := time.Now().Add(*shrinkFor), kindOf(f.differences[0])
	for size := (len(f.script) + 1) / 3; size > 0; size /= 2 {
		for end := len(f.script) - 1; end > 0 && time.Now().Before(deadline); end -= size {
			shorter := slices.Delete(slices.Clone(f.script), max(0, end-size), end)
			all := slices.DeleteFunc(c.replay(shorter), func(d string) bool { return kindOf(d) != kind })
			if len(all) > 0 {
				f.script, f.differences = shorter, all
			}
		}
	}
	return f
}
