//go:build integration

package queries

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/test/sql/exemption"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// checker runs statements on PostgreSQL and on Cairn, and compares the results.
type checker struct {
	postgres, single, cluster *session
	// shrinkFor bounds the time for shrinking one finding.
	shrinkFor time.Duration
	// schema is installed on all three servers.
	schema        []definition
	hasLargeTable bool
	typeNames     map[uint32]string
	// executions counts the executions on Cairn.
	executions int
	// nonEmpty counts the statements for which PostgreSQL has returned rows.
	nonEmpty int
	// outlines counts the plans whose outline has been checked.
	outlines int
	// hintsOnly omits the ways of execution without hints, and faultsOnly runs only statements with planted faults.
	hintsOnly, faultsOnly bool
	faultsPerStatement    int
	// plantedErrors counts the planted faults by their SQLSTATE.
	plantedErrors map[string]int
	// skipsSlow is set in a run with a duration. Any other run does the same work on every machine.
	skipsSlow bool
	tally     *exemption.Tally
	// reported has the errors that have been reported, without their details.
	reported map[string]bool
}

// A statement is skipped if it has more than maxRows rows. With checker.skipsSlow, so is one that exceeds
// postgresTimeout. The settings of a way can force a very poor plan on Cairn, so an execution is then also skipped if
// it exceeds largeTimeout in a round with a large table, or unoptimizedTimeout without some rewrites. Exceeding
// hangTimeout is a finding.
const (
	maxRows            = 2000
	postgresTimeout    = "statement_timeout = '250ms'"
	largeTimeout       = "statement_timeout = '500ms'"
	unoptimizedTimeout = "statement_timeout = '10s'"
	hangTimeout        = "statement_timeout = '3min'"
	queryCanceled      = "57014"
)

// setUp creates a database for each of oracle.Locales, with the objects that all rounds share.
func (s *session) setUp() error {
	for i, options := range oracle.Locales {
		s.begin()
		s.exec(fmt.Sprint("CREATE DATABASE locale", i, options))
		s.useLocale(i)
		s.exec("SET search_path = public; " + oracle.SampleDefinitions + ";\n" + commonDefinitions)
		if err := s.err(); err != nil {
			return err
		}
	}
	s.exec("RESET search_path; CREATE ROLE " + role)
	return s.err()
}

// useLocale connects to the database for an index of oracle.Locales.
func (s *session) useLocale(i int) {
	s.close()
	s.database = fmt.Sprint("locale", i)
	s.begin()
}

func (s *session) err() error {
	if s.failure.code == "" {
		return nil
	}
	return fmt.Errorf("%s:\n%s\n%s: %s", s.name, strings.Join(s.script, "\n"), s.failure.code, s.failure.message)
}

// install replaces the schema.
func (s *session) install(schema []definition) error {
	s.begin()
	s.exec("RESET ALL; RESET ROLE; DROP SCHEMA IF EXISTS generated CASCADE")
	s.exec("CREATE SCHEMA generated")
	for _, d := range schema {
		if s.isCairn || !d.cairnOnly {
			s.exec(plain(d.sql))
		}
	}
	s.exec("GRANT ALL ON SCHEMA generated TO " + role + "; GRANT ALL ON ALL TABLES IN SCHEMA generated TO " + role)
	return s.err()
}

// learnValues finds out which values of a type are equal.
func (c *checker) learnValues(t oracle.SampleType) error {
	s := c.postgres
	s.begin()
	s.representatives = nil
	values := strings.ReplaceAll(strings.Join(t.EdgeValues(), "), ("), "\x01", "\x04")
	r := s.exec(fmt.Sprintf("SELECT k, first_value(k) OVER (PARTITION BY k) FROM (VALUES (%s) "+
		"UNION ALL SELECT %s FROM generate_series(12, 1100) i) v(k)", values, t.Cast(t.Series)))
	representatives := map[string]string{}
	for _, row := range r.rows {
		representatives[row[0]] = row[1]
	}
	s.representatives, c.single.representatives, c.cluster.representatives = representatives, representatives,
		representatives
	return s.err()
}

// timeout returns the setting that limits an execution.
func (c *checker) timeout(s *session, w way) string {
	switch {
	case !c.skipsSlow:
	case !s.isCairn:
		return postgresTimeout
	case c.hasLargeTable:
		return largeTimeout
	case w.disablesRewrites():
		return unoptimizedTimeout
	}
	return hangTimeout
}

// run executes a statement in one way, and undoes its effects.
func (c *checker) run(s *session, st statement, w way, columnTypes []string) result {
	s.begin()
	settings := []string{"ROLE " + role, c.timeout(s, w)}
	if s.isCairn {
		settings = append(settings, w.settings...)
		c.executions++
	}
	if w.isolation == "" {
		s.exec("SET " + strings.Join(settings, "; SET "))
	} else {
		s.exec("BEGIN ISOLATION LEVEL " + w.isolation + "; " + st.obstacle + "; SET LOCAL " +
			strings.Join(settings, "; SET LOCAL "))
	}
	if !w.locks {
		st.lock = ""
	}
	st.sql += st.lock
	if w.hints != "" {
		st.sql = "/*+ " + w.hints + " */ " + st.sql
	}
	r := w.form.run(s, execution{st, columnTypes, w.choice})
	if st.writes && !st.planted {
		r.tables = c.contents(s)
	}
	if s.failure.code != "" {
		r = s.failure
	}
	script := s.script
	s.begin()
	if w.isolation == "" {
		s.exec("RESET ALL; RESET ROLE")
	} else {
		s.exec("ROLLBACK; DEALLOCATE ALL")
	}
	s.script = script
	return r
}

// contents returns the rows of all tables, each with the name of the table that stores it.
func (c *checker) contents(s *session) (rows [][]string) {
	s.exec("SET LOCAL ROLE NONE; SET LOCAL debug_print_plan = off")
	for _, d := range c.schema {
		if strings.HasPrefix(d.sql, "CREATE TABLE "+d.object+" ") {
			rows = append(rows, s.exec("SELECT tableoid::regclass::text, * FROM "+d.object).rows...)
		}
	}
	return rows
}

// isConstraintError reports whether an error is a legitimate outcome of a generated modification. If several rows are
// at fault, either of their errors is correct.
func isConstraintError(code string) bool {
	return strings.HasPrefix(code, "23") || slices.Contains([]string{"42501", "44000", "21000", "22001"}, code)
}

// expected returns PostgreSQL's result or error, and the types of its columns. usable is false if an exemption applies.
func (c *checker) expected(st statement) (want result, columnTypes []string, usable bool) {
	want = c.run(c.postgres, st, way{form: asText, isolation: "READ COMMITTED"}, nil)
	switch {
	case want.code == queryCanceled && c.skipsSlow:
		c.tally.Apply(exemption.SlowInPostgres, "")
	case want.code == "XX000":
		c.tally.Apply(exemption.PostgresFault, want.message)
	case strings.HasPrefix(want.message, "FULL JOIN is only supported"):
		c.tally.Apply(exemption.FullJoin, "")
	case len(want.rows) > maxRows:
		c.tally.Apply(exemption.TooManyRows, "")
	default:
		usable = true
	}
	for _, oid := range want.types {
		if c.typeNames[oid] == "" {
			c.postgres.begin()
			c.typeNames[oid] = c.postgres.exec(fmt.Sprintf("SELECT format_type(%d, -1)", oid)).rows[0][0]
		}
		columnTypes = append(columnTypes, c.typeNames[oid])
	}
	return want, columnTypes, usable
}

// details matches the parts of a message that name particular objects.
var details = regexp.MustCompile(`"[^"]*"|\d+`)

// difference describes how a result differs from the expected one, or returns "".
func difference(want, got result, st statement, w way) string {
	switch {
	case want.code == got.code && (want.code != "" || st.planted):
		return ""
	case want.code != "" && got.code != "":
		return fmt.Sprintf("error %s instead of %s: %s, instead of %s", got.code, want.code, got.message, want.message)
	case got.code != "":
		return fmt.Sprintf("error %s: %s", got.code, got.message)
	case want.code != "":
		return fmt.Sprintf("success instead of error %s: %s", want.code, want.message)
	case got.tag != "" && got.tag != want.tag && st.writes:
		return fmt.Sprintf("the tag %s instead of %s", got.tag, want.tag)
	case w.form == asText && !slices.EqualFunc(want.types, got.types, sameType):
		return fmt.Sprintf("the types %v instead of %v", got.types, want.types)
	}
	if d := rowDifference(want.rows, got.rows, st.ordered && w.form.keepsOrder); d != "" {
		return "other rows: " + d
	}
	if d := rowDifference(want.tables, got.tables, false); d != "" {
		return "other contents of the tables: " + d
	}
	return ""
}

func sameType(a, b uint32) bool { return min(a, oracle.FirstUserOID) == min(b, oracle.FirstUserOID) }

func rowDifference(want, got [][]string, ordered bool) string {
	return oracle.Difference(oracle.Outcome{Rows: want}, oracle.Outcome{Rows: got}, ordered)
}

func (c *checker) serverFor(w way) *session {
	if w.cluster {
		return c.cluster
	}
	return c.single
}

// compare runs a statement on Cairn in one way. It returns the difference from the expected result, unless an exemption
// applies.
func (c *checker) compare(st statement, w way, want result, columnTypes []string) string {
	got := c.run(c.serverFor(w), st, w, columnTypes)
	d := difference(want, got, st, w)
	switch {
	case d == "":
	case got.code == queryCanceled && c.timeout(c.serverFor(w), w) != hangTimeout:
		c.tally.Apply(exemption.SlowForcedPlan, "")
	case st.planted:
		return d
	case st.writes && isConstraintError(want.code) && isConstraintError(got.code):
		c.tally.Apply(exemption.SeveralOffendingRows, got.code+" instead of "+want.code)
	case strings.HasPrefix(want.code, "22") && got.code == "":
		c.tally.Apply(exemption.EvaluationOrder, want.message)
	default:
		inThisWay := c.run(c.postgres, st, w, columnTypes)
		if difference(want, inThisWay, st, w) == "" {
			return d
		}
		if difference(inThisWay, got, st, w) != "" {
			c.tally.Apply(exemption.DependsOnWay, w.form.name+" "+inThisWay.message)
		}
	}
	return ""
}

// check runs a statement in every way, and with planted faults. It returns a report of the first difference, or "".
// valid is false if the statement was skipped, or if PostgreSQL rejects it for another reason than a constraint.
func (c *checker) check(st statement, random *rand.Rand) (report string, valid bool) {
	want, columnTypes, usable := c.expected(st)
	if !usable {
		return "", false
	}
	if want.code != "" && !isConstraintError(want.code) {
		w := way{form: asText, isolation: "SERIALIZABLE"}
		if d := c.compare(st, w, want, nil); d != "" {
			report = c.reportOnce(finding{c.schema, st, w, d})
		}
		return report, false
	}
	if len(want.rows) > 0 {
		c.nonEmpty++
	}
	if want.code == "" {
		report = c.checkPlanted(st, random)
	}
	if report != "" || c.faultsOnly {
		return report, true
	}
	var ways []way
	if !c.hintsOnly {
		ways = waysFor(random, st)
	}
	outline, report := c.checkOutline(st, random)
	if report != "" {
		return report, true
	}
	for _, w := range append(ways, hintedWays(random, outline)...) {
		if len(columnTypes) == 0 && (w.form == inPLpgSQL || w.form == inSQLFunction) {
			continue // The statement has failed, so there are no columns for a function to return.
		}
		if d := c.compare(st, w, want, columnTypes); d != "" {
			return c.reportOnce(finding{c.schema, st, w, d}), true
		}
	}
	return "", true
}

// reportOnce is report, but returns "" for an error that has been reported before.
func (c *checker) reportOnce(f finding) string {
	kind := details.ReplaceAllString(f.difference, "")
	if c.reported[kind] {
		return ""
	}
	c.reported[kind] = strings.Contains(f.kind(), "error")
	return c.report(f)
}

// refusal returns the report for a definition that Cairn has just refused, although PostgreSQL accepts it.
func (c *checker) refusal(s *session) string {
	err := s.err()
	i := slices.IndexFunc(c.schema, func(d definition) bool { return plain(d.sql)+";" == s.script[len(s.script)-1] })
	if i < 0 {
		return err.Error()
	}
	f := finding{
		c.schema[:i], statement{sql: c.schema[i].sql},
		way{form: asText, isolation: "SERIALIZABLE", cluster: s == c.cluster},
		difference(result{}, s.failure, statement{}, way{}),
	}
	c.schema = nil
	return c.report(f)
}

// finding is a statement for which Cairn differs from PostgreSQL.
type finding struct {
	schema     []definition
	statement  statement
	way        way
	difference string
}

// kind returns the part of the difference that shrinking must preserve.
func (f finding) kind() string {
	kind, _, _ := strings.Cut(f.difference, ":")
	if strings.Contains(kind, "error") {
		return kind
	}
	return strings.Join(strings.Fields(kind)[:2], " ")
}

// shrinker makes a finding smaller.
type shrinker struct {
	*checker
	best     finding
	deadline time.Time
}

// try adopts the result of change if that still has the same kind of difference, and reports whether it does.
// It uses real time to limit shrinking, when the test has failed already.
func (s *shrinker) try(change func(*finding)) bool {
	f := s.best
	change(&f)
	if time.Now().After(s.deadline) {
		return false
	}
	if !slices.Equal(f.schema, s.schema) {
		s.schema = nil
		if s.postgres.install(f.schema) != nil || s.serverFor(f.way).install(f.schema) != nil {
			return false
		}
		s.schema = f.schema
	}
	want, columnTypes, usable := s.expected(f.statement)
	if !usable {
		return false
	}
	f.difference = s.compare(f.statement, f.way, want, columnTypes)
	if f.difference == "" || f.kind() != s.best.kind() {
		return false
	}
	s.best = f
	return true
}

func (s *shrinker) shrinkWay() {
	s.try(func(f *finding) { f.way.cluster = false })
	s.try(func(f *finding) { f.way.form = asText })
	s.try(func(f *finding) { f.way.locks = false })
	for i := len(s.best.way.settings) - 1; i >= 0; i-- {
		s.try(func(f *finding) { f.way.settings = slices.Delete(slices.Clone(f.way.settings), i, i+1) })
	}
}

func (s *shrinker) shrinkStatement() {
	shrink(s.best.statement.sql, func(sql marked) bool { return s.try(func(f *finding) { f.statement.sql = sql }) })
}

// shrinkSchema drops the objects that the statement does not mention, even indirectly. Then it drops single
// definitions, and simplifies the rest.
func (s *shrinker) shrinkSchema() {
	s.try(func(f *finding) {
		mentioned, objects := plain(f.statement.sql), map[string]bool{}
		for range 2 { // The first pass sees the later definitions of an object before it knows their dependencies.
			for _, d := range slices.Backward(f.schema) {
				if regexp.MustCompile(`\b` + d.object + `\b`).MatchString(mentioned) {
					mentioned, objects[d.object] = mentioned+" "+plain(d.sql), true
				}
			}
		}
		f.schema = slices.DeleteFunc(slices.Clone(f.schema), func(d definition) bool { return !objects[d.object] })
	})
	for i := len(s.best.schema) - 1; i >= 0; i-- {
		s.try(func(f *finding) { f.schema = slices.Delete(slices.Clone(f.schema), i, i+1) })
	}
	for i := len(s.best.schema) - 1; i >= 0; i-- {
		shrink(s.best.schema[i].sql, func(sql marked) bool {
			return s.try(func(f *finding) {
				f.schema = slices.Clone(f.schema)
				f.schema[i].sql = sql
			})
		})
	}
}

// report shrinks a finding, and returns a script that reproduces it. It leaves the schema in an unknown state.
func (c *checker) report(f finding) string {
	defer c.tally.Pause()()
	s := &shrinker{checker: c, best: f, deadline: time.Now().Add(c.shrinkFor)}
	s.shrinkWay()
	s.shrinkStatement()
	s.shrinkWay()
	s.shrinkSchema()
	s.deadline = time.Now().Add(c.shrinkFor)
	s.shrinkStatement()
	// Run the finding once more, to record its script.
	s.deadline = time.Now().Add(time.Hour)
	repeats := s.try(func(*finding) {})
	var text strings.Builder
	for _, d := range s.best.schema {
		text.WriteString(plain(d.sql) + ";\n")
	}
	server := c.serverFor(s.best.way)
	fmt.Fprintf(&text, "%s\n-- %s, %s gives %s\n", strings.Join(server.script, "\n"), s.best.way.form.name, server.name,
		s.best.difference)
	if !repeats {
		fmt.Fprintf(&text, "-- The finding does not always recur. The original was:\n%s\n", plain(f.statement.sql))
	}
	return text.String()
}
