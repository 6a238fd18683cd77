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
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/exemption"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var (
	duration  = flag.Duration("duration", 0, "for how long to run; by default, for one round in each locale")
	steps     = flag.Int("steps", 150, "the number of statements in a round")
	every     = flag.Int("every", 5, "after how many accepted statements to compare the objects and rows")
	findings  = flag.Int("findings", 1, "after how many findings to stop")
	shrinkFor = flag.Duration("shrink-for", 2*time.Minute, "the time for shrinking each finding")
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

// TestSchemas compares random DDL with PostgreSQL.
// It uses real time to limit the length of a long run.
func TestSchemas(t *testing.T) {
	seed := tier.Seed(t)
	c := &checker{tally: exemption.NewTally(t), counts: map[string]int{}, reported: map[string]bool{}}
	c.entries = exemption.NewTally(t)
	for i, server := range []string{oracle.StartPostgres(t), cluster.StartSingle(t, t.TempDir()).URL()} {
		c.servers[i] = connect(t, server, "postgres")
		c.servers[i].must("CREATE ROLE keeper SUPERUSER; CREATE ROLE reader IN ROLE pg_read_all_data")
	}
	start, rounds, found := time.Now(), uint64(0), 0
	for ; found < *findings && (int(rounds) < len(oracle.Locales) || time.Since(start) < *duration); rounds++ {
		for _, f := range c.round(seed+rounds, *findings-found) {
			step := f.step
			f = c.shrink(f)
			t.Errorf("seed %d, step %d:\n%s;\n-- %s", seed+rounds, step, strings.Join(f.script, ";\n"),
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
	exempt   = "steps were exempt"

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

// facts is a query for the objects of a database and their dependencies. It omits those that belong to a server's
// implementation, which package exemption lists.
const facts = `SELECT DISTINCT fact FROM (
  SELECT concat_ws(' ', pg_describe_object(classid, objid, objsubid), '-' || deptype::text || '->',
    pg_describe_object(refclassid, refobjid, refobjsubid), pg_identify_object(classid, objid, objsubid))
  FROM pg_depend WHERE objid >= 16384 AND classid NOT IN (2602, 2603) AND (refclassid <> 3600 OR refobjid >= 16384)
    AND refclassid NOT IN (2616, 2753)
    AND objid <> ALL (ARRAY(SELECT objid FROM pg_depend WHERE deptype = 'e' AND NOT ` + isAdded + `))
    AND NOT EXISTS (SELECT FROM pg_type t WHERE t.oid = objid AND refobjid IN (typoutput, typsend))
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

// catalogs is the key of the facts in a state.
const catalogs = "the catalogs"

// state reads the facts, and the rows of the relations of a world.
func (s *session) state(w *world) state {
	s.must("SET search_path = ''")
	all := state{catalogs: s.attempt(facts)}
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
	return slices.Contains([]string{"22", "23", "54"}, (o.SQLState + "00")[:2]) || o.SQLState == "42P22" ||
		strings.HasSuffix(o.Message, "has no handler")
}

// dependsOnPostgresPlan is dependsOnPlan for an outcome of PostgreSQL, whose inlining checks even a function that is
// never called.
func dependsOnPostgresPlan(o oracle.Outcome) bool {
	return dependsOnPlan(o) || strings.HasPrefix(o.Message, "return type mismatch")
}

// evaluationDiffers reports whether only the order of evaluation can explain why two outcomes differ.
func evaluationDiffers(want, got oracle.Outcome) bool {
	return want.SQLState != got.SQLState && (want.SQLState == "" || dependsOnPostgresPlan(want)) &&
		(got.SQLState == "" || dependsOnPlan(got))
}

// stateDifferences describes how the state got differs from the state want.
func (c *checker) stateDifferences(want, got state) (all []string) {
	for _, query := range slices.Sorted(maps.Keys(want)) {
		all = append(all, c.unexplained(query, want[query], got[query])...)
	}
	return all
}

// unexplained returns the differences between the outcomes of a query to which no exemption applies.
func (c *checker) unexplained(query string, want, got oracle.Outcome) []string {
	if !evaluationDiffers(want, got) {
		return differences(query, want, got)
	}
	if !c.exempted[query] {
		c.exempted[query] = true
		c.tally.Apply(exemption.EvaluationOrder, "reading: "+describeErrors(want, got))
	}
	return nil
}

func describeErrors(want, got oracle.Outcome) string {
	return fmt.Sprintf("[%s %s] instead of [%s %s]", got.SQLState, got.Message, want.SQLState, want.Message)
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
	// tally counts statements, and entries counts the entries of dumps.
	tally, entries *exemption.Tally
	// locale is the element of oracle.Locales that the round uses.
	locale string
	counts map[string]int
	// reported has the kinds of differences that have been found.
	reported map[string]bool
	// exempted has the queries of the state that the round has counted, because each step repeats them.
	exempted map[string]bool
}

// reset begins with empty databases.
func (c *checker) reset() {
	c.exempted = map[string]bool{}
	for i, server := range c.servers {
		c.sessions[i] = server.create("generated", c.locale)
		c.sessions[i].must(hostile + ";" + normalSettings)
	}
}

// round runs new statements until it has a number of findings.
func (c *checker) round(seed uint64, limit int) (found []finding) {
	var script []string
	next := "" // the template of the statement that follows up on the previous one
	c.locale = oracle.Locales[int(seed)%len(oracle.Locales)]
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
		c.tally.Cases++
		outcome, all := c.run(sql)
		switch next = ""; {
		case outcome != accepted:
		case strings.HasPrefix(sql, "CREATE TABLE"):
			next = filling
		case strings.HasPrefix(sql, "ALTER TYPE"):
			next = probe
		}
		c.counts[outcome]++
		if outcome == accepted {
			g.world = c.sessions[0].world()
		}
		if sql == copies || (outcome == accepted && len(script)%*every == 0) {
			all = append(all, c.compare(c.sessions[0].world())...)
		}
		all = slices.DeleteFunc(all, func(d string) bool { return c.reported[kindOf(d)] })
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
	return c.stateDifferences(c.sessions[0].state(w), c.sessions[1].state(w))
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
	before := pg.formerNames(sql)
	want := pg.exec(sql)
	if want.SQLState == "" && pg.formerNames(sql) > before {
		pg.must(rollback)
		c.tally.Apply(exemption.CopiedIndexName, "")
		return exempt, nil
	}
	var got oracle.Outcome
	if want.SQLState != "" {
		cairn.must(begin)
		got = cairn.exec(sql)
		cairn.must(rollback)
	} else {
		got = cairn.attempt(sql)
	}
	if want.SQLState == "" && got.SQLState == "" {
		pg.must(commit)
		return accepted, c.unexplained("the statement", want, got)
	}
	pg.must(rollback)
	if got.SQLState == want.SQLState {
		return rejected, nil
	}
	if e, found := c.exemptionFor(strings.TrimPrefix(sql, underHostility), want, got); found {
		c.tally.Apply(e, describeErrors(want, got))
		return exempt, nil
	}
	return "statements differed", differences("the statement", want, got)
}

var copiesIndexes = regexp.MustCompile(`PARTITION OF|ATTACH PARTITION|INCLUDING`)

// formerNames counts the columns of PostgreSQL's indexes that still have a name from before a RENAME. It returns 0
// unless a statement can copy indexes.
func (s *session) formerNames(sql string) int {
	if !copiesIndexes.MatchString(sql) {
		return 0
	}
	return len(s.must(`SELECT FROM pg_index JOIN pg_attribute i ON i.attrelid = indexrelid
		JOIN pg_attribute t ON (t.attrelid, t.attnum) = (indrelid, indkey[i.attnum - 1])
		WHERE indrelid >= 16384 AND NOT starts_with(i.attname, t.attname)`).Rows)
}

// exemptionFor returns the exemption that allows a statement to have different SQLSTATEs, if there is one.
func (c *checker) exemptionFor(sql string, want, got oracle.Outcome) (_ exemption.Exemption, found bool) {
	switch {
	case strings.HasPrefix(got.SQLState, "XX"):
	case strings.HasPrefix(want.SQLState, "XX"):
		return exemption.PostgresFault, true
	case strings.HasPrefix(want.Message, "FULL JOIN is only supported"):
		return exemption.FullJoin, true
	case got.SQLState == "0A000" && want.SQLState == "":
		return exemption.Refused, true
	case want.SQLState != "" && got.SQLState != "":
		return exemption.SeveralFaults, true
	case want.SQLState == "23P01" && (strings.Contains(sql, "UPDATE ") || strings.Contains(sql, "CALL ")):
		return exemption.TransientConflict, true
	case strings.HasPrefix(want.Message, "value for domain") && definitionWithLiteral.MatchString(sql):
		return exemption.LateLiteralCheck, true
	case c.lacksEnumOperator(want):
		return exemption.EnumDomain, true
	case onlyStores.MatchString(sql):
	case dependsOnPostgresPlan(want) && !strings.HasPrefix(want.SQLState, "23") && evaluates.MatchString(sql):
		return exemption.EvaluationOrder, true
	}
	return exemption.Exemption{}, false
}

// definitionWithLiteral matches DDL that has a literal for a row, an array or a range.
var definitionWithLiteral = regexp.MustCompile(`^(CREATE|ALTER) .*'[({[]`)

// onlyStores matches the forms of ALTER that store an expression without evaluating it.
var onlyStores = regexp.MustCompile(`^ALTER (TABLE|DOMAIN) .* (SET DEFAULT |NOT VALID$)`)

// evaluates matches the statements that evaluate or fold their expressions, unless onlyStores matches too.
var evaluates = regexp.MustCompile(`^(INSERT|UPDATE|DELETE|CALL|REFRESH|ALTER (TABLE|DOMAIN))` +
	`|^CREATE (MATERIALIZED|(UNIQUE )?INDEX|TABLE .*(STORED|PARTITION BY|AS \(*(SELECT|WITH)))`)

// lacksEnumOperator reports whether PostgreSQL has found no operator for a domain over an enum.
func (c *checker) lacksEnumOperator(o oracle.Outcome) bool {
	operands, found := strings.CutPrefix(o.Message, "operator does not exist: ")
	const domains = "SELECT oid::regtype FROM pg_type WHERE typtype = 'd' AND typcategory = 'E'"
	return found && slices.ContainsFunc(c.sessions[0].must(domains).Rows, func(row []string) bool {
		return strings.HasPrefix(operands, row[0]+" ") || strings.HasSuffix(operands, " "+row[0])
	})
}

// restore loads the entries of a dump of the session's database into a new database of a server, except those that have
// failed in earlier. It also returns the outcome of each entry: its error, or "" if it has succeeded.
func (s *session) restore(server *session, locale string, earlier map[string]string) (*session, map[string]string) {
	var errors strings.Builder
	command := exec.CommandContext(s.t.Context(), postgres.Program("pg_dump"), "--inserts", s.url)
	command.Stderr = &errors
	dump, err := command.Output()
	if err != nil {
		return nil, map[string]string{"pg_dump": errors.String()}
	}
	restored, outcomes, seen := server.create("copied", locale), map[string]string{}, map[string]int{}
	for entry := range strings.SplitSeq(psqlCommands.ReplaceAllString(string(dump), ""), "\n\n--\n") {
		heading, _, _ := strings.Cut(entry, "\n")
		seen[heading]++ // The overloads of an operator have the same heading.
		key := fmt.Sprintf("%s #%d", heading, seen[heading])
		if earlier[key] != "" {
			continue
		}
		outcomes[key] = restored.exec(entry + "\n; SELECT").Message
	}
	return restored, outcomes
}

var psqlCommands = regexp.MustCompile(`(?m)^\\(un)?restrict .*`)

const addedMembers = `SELECT extname, type, identity
FROM pg_depend JOIN pg_extension ON oid = refobjid, pg_identify_object(classid, objid, 0) WHERE ` + isAdded

// checkCopies is run for a copy of Cairn's database and for its dump.
func (c *checker) checkCopies() (outcome string, all []string) {
	pg, cairn := c.sessions[0], c.sessions[1]
	pg.must("ROLLBACK")
	cairn.must("ROLLBACK")
	w := pg.world()
	original := cairn.state(w)
	cairn.Close(cairn.t.Context()) // A template must have no sessions.
	for _, d := range c.stateDifferences(original, c.servers[1].create("copied", " TEMPLATE generated").state(w)) {
		all = append(all, "in the copy, "+d)
	}
	c.sessions[1] = connect(cairn.t, cairn.url, "generated")
	// A dump omits the objects that have been added to an extension.
	for _, row := range pg.must(addedMembers).Rows {
		sql := fmt.Sprintf("ALTER EXTENSION %s DROP %s %s", row[0], object{Kind: row[1]}.keywords(), row[2])
		all = append(all, differences(sql, pg.exec(sql), c.sessions[1].exec(sql))...)
	}
	// A dump does not preserve everything. The entries that PostgreSQL cannot restore from its own are left out.
	reference, referenceOutcomes := pg.restore(c.servers[0], c.locale, nil)
	if reference == nil {
		c.tally.Apply(exemption.PostgresFault, "pg_dump has failed")
		return exempt, all
	}
	for _, message := range referenceOutcomes {
		c.entries.Cases++
		if message != "" {
			c.entries.Apply(exemption.UnrestorableDump, message)
		}
	}
	want := reference.state(w)
	for i, name := range []string{"PostgreSQL", "Cairn"} {
		restored, outcomes := cairn.restore(c.servers[i], c.locale, referenceOutcomes)
		var found []string
		for _, entry := range slices.Sorted(maps.Keys(outcomes)) {
			if outcomes[entry] != "" {
				found = append(found, outcomes[entry]+" "+entry)
			}
		}
		if found == nil {
			found = c.stateDifferences(want, restored.state(w))
		}
		for _, d := range found {
			_, fact, _ := strings.Cut(d, catalogs+": +1 in Cairn: ")
			isKept := func(row []string) bool { return row[0] == fact }
			if strings.Contains(fact, "-n-> operator") && slices.ContainsFunc(original[catalogs].Rows, isKept) {
				c.tally.Apply(exemption.LossyDump, "")
				continue
			}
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
// It uses real time to limit shrinking, when the test has failed already.
func (c *checker) shrink(f finding) finding {
	defer c.tally.Pause()()
	defer c.entries.Pause()()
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
