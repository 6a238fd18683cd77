//go:build integration

package queries

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// way is one way to execute a statement. All ways must give the same result.
type way struct {
	form *form
	// isolation is the transaction's level. If it is "", the statement runs outside a transaction block.
	isolation string
	// settings are the assignments that SET makes on Cairn.
	settings []string
	// hints are put in a comment before the statement.
	hints string
	// locks adds the statement's locking clause, and cluster chooses three nodes instead of one.
	locks, cluster bool
	// choice varies the details of the form.
	choice int
}

func (w way) disablesRewrites() bool {
	return slices.ContainsFunc(w.settings, func(s string) bool { return strings.HasPrefix(s, disabledRewrites) })
}

// form is a construct through which a statement runs.
type form struct {
	name string
	// writes is set if the form can run a modification, and keepsOrder if its rows have the order of the statement's.
	writes, keepsOrder bool
	run                func(*session, execution) result
}

// execution is a statement that a form is about to run.
type execution struct {
	statement
	// columnTypes are the names of the types of its result columns.
	columnTypes []string
	choice      int
}

var asText = &form{"as text", true, true, func(s *session, e execution) result { return s.exec(plain(e.sql)) }}

var (
	throughCursor = &form{"through a cursor", false, true, runCursor}
	withRowLimit  = &form{"with a row limit", true, true, runInParts}
	inPLpgSQL     = &form{"in a PL/pgSQL function", true, true, runPLpgSQL}
	inSQLFunction = &form{"in a SQL function", true, false, runSQLFunction}
)

var forms = []*form{
	asText, throughCursor, withRowLimit, inPLpgSQL, inSQLFunction,
	{"prepared", true, true, runPrepared},
	{"as a view", false, true, runView},
	{"as a lateral subquery", false, false, runLateral},
}

var isolationLevels = []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}

// The settings that change how a statement runs. force_parallel_mode makes even the smallest statement use the scan
// cache, and all nodes of a cluster.
const (
	forceParallel    = "force_parallel_mode = on"
	forceSpill       = "debug_force_spill = on"
	disabledRewrites = "debug_disabled_rewrites = "
	printPlan        = "debug_print_plan = on"
)

// waysFor returns the ways in which a statement runs: every form, every isolation level, every setting and both kinds
// of server, in random combinations.
func waysFor(random *rand.Rand, s statement) []way {
	ways := []way{{form: asText, settings: []string{printPlan, "client_min_messages = log"}}}
	if s.writes {
		ways[0].isolation = "SERIALIZABLE"
	}
	usable := slices.DeleteFunc(slices.Clone(forms), func(f *form) bool { return s.writes && !f.writes })
	level := random.IntN(len(isolationLevels))
	add := func(w way) {
		level++
		w.isolation, w.choice = isolationLevels[level%len(isolationLevels)], random.IntN(60)
		w.settings = append(w.settings, randomSettings(random)...)
		ways = append(ways, w)
	}
	for _, f := range usable {
		add(way{form: f})
	}
	anyForm := func() *form { return usable[random.IntN(len(usable))] }
	add(way{form: asText, settings: []string{forceParallel}})
	add(way{form: asText, settings: []string{forceSpill, "debug_batch_rows = 2"}})
	add(way{form: anyForm(), cluster: true})
	add(way{form: asText, cluster: true, settings: []string{forceParallel}})
	if s.lock != "" {
		for _, f := range []*form{asText, throughCursor, withRowLimit, inPLpgSQL} {
			add(way{form: f, locks: true, cluster: random.IntN(4) == 0})
		}
	}
	return ways
}

var (
	rewrites = strings.Split(plan.AllRewrites.String(), ", ")
	// methodSets are planner methods to turn off together, so that the planner must choose another.
	methodSets = []string{
		"hashjoin nestloop", "mergejoin nestloop", "mergejoin hashjoin", "indexscan indexonlyscan bitmapscan",
		"seqscan sort", "seqscan", "hashagg hashjoin incremental_sort", "seqscan indexscan indexonlyscan",
	}
)

func randomSettings(random *rand.Rand) (settings []string) {
	if random.IntN(2) == 0 {
		oneIn := 2 << random.IntN(3)
		off := slices.DeleteFunc(slices.Clone(rewrites), func(string) bool { return random.IntN(oneIn) > 0 })
		settings = append(settings, disabledRewrites+"'"+strings.Join(off, ",")+"'")
	}
	if random.IntN(2) == 0 {
		for _, method := range strings.Fields(methodSets[random.IntN(len(methodSets))]) {
			settings = append(settings, "enable_"+method+" = off")
		}
	}
	if random.IntN(3) == 0 {
		settings = append(settings, fmt.Sprint("debug_batch_rows = ", 1+random.IntN(4)))
	}
	if random.IntN(8) == 0 {
		settings = append(settings, []string{forceParallel, forceSpill}[random.IntN(2)])
	}
	if random.IntN(4) == 0 {
		settings = append(settings, printPlan, "client_min_messages = log")
	}
	return settings
}

// parameters returns the statement with most of its literals replaced by format, in which %d is the number of a
// parameter, and those literals. Equal literals become the same parameter.
func (e execution) parameters(format string) (sql string, arguments []literal) {
	const most = 20
	var kept []literal
	sql = withLiterals(e.sql, func(l literal) string {
		i := slices.Index(arguments, l)
		if i < 0 && (slices.Contains(kept, l) || len(arguments) == most || (len(kept)+len(arguments)+e.choice)%5 == 0) {
			kept = append(kept, l)
			return l.sql
		}
		if i < 0 {
			i, arguments = len(arguments), append(arguments, l)
		}
		return fmt.Sprintf(format, i+1) + "::" + l.typeName
	})
	return sql, arguments
}

// others returns different arguments of the same types. Running a statement with them first reveals results that are
// kept for too long.
func others(arguments []literal) []literal {
	list := slices.Clone(arguments)
	for i, a := range arguments {
		switch a.typeName {
		case "int":
			list[i].sql = fmt.Sprint((a.sql[0] - '0' + 1) % 4)
		case "boolean":
			list[i].sql = fmt.Sprint(a.sql != "true")
		case "text":
			list[i].sql = "'b'::text"
		}
	}
	return list
}

func sqlOf(arguments []literal) string {
	var list []string
	for _, a := range arguments {
		list = append(list, a.sql)
	}
	return strings.Join(list, ", ")
}

// runPrepared executes a prepared statement ten times, which makes both custom and generic plans. It returns the result
// of the first execution if that differs from the tenth.
func runPrepared(s *session, e execution) result {
	sql, arguments := e.parameters("$%d")
	s.prepare(sql)
	execute := func(arguments []literal, tolerated bool) (r result) {
		if !e.writes {
			return s.executePrepared(arguments)
		}
		s.exec("SAVEPOINT before")
		if s.failure.code != "" {
			return r
		}
		r = s.executePrepared(arguments)
		if tolerated && isConstraintError(s.failure.code) {
			s.failure = result{}
		}
		s.exec("ROLLBACK TO before")
		return r
	}
	first := execute(arguments, false)
	for i := range 8 {
		execute([][]literal{arguments, others(arguments)}[i%2], true)
	}
	tenth := s.executePrepared(arguments)
	if rowDifference(first.rows, tenth.rows, e.ordered) != "" && s.failure.code == "" {
		s.failure = result{code: "XX000", message: "the first execution differs from the tenth: " +
			rowDifference(first.rows, tenth.rows, e.ordered)}
	}
	return tenth
}

func runCursor(s *session, e execution) (r result) {
	if e.choice%3 == 0 && e.lock == "" {
		s.exec("DECLARE c SCROLL CURSOR FOR " + plain(e.sql))
		s.exec("MOVE ALL c")
		r.rows = s.exec("FETCH BACKWARD ALL c").rows
		slices.Reverse(r.rows)
		return r
	}
	s.exec("DECLARE c CURSOR FOR " + plain(e.sql))
	for _, count := range []any{1, 1 + e.choice%4, "ALL"} {
		r.rows = append(r.rows, s.exec(fmt.Sprint("FETCH ", count, " c")).rows...)
	}
	return r
}

func runInParts(s *session, e execution) result {
	return s.executeInParts(plain(e.sql), []uint32{1, 2, 7, 100}[e.choice%4])
}

func runView(s *session, e execution) result {
	s.exec("CREATE VIEW wrapper AS " + plain(e.sql))
	return result{rows: s.exec("SELECT * FROM wrapper").rows}
}

// twice runs a lateral FROM item, which uses the columns o.p1, o.p2 and so on, for other arguments and then for the
// given ones. It returns the rows for the latter.
func twice(s *session, item string, arguments []literal) (r result) {
	row := func(n int, arguments []literal) string {
		return strings.TrimSuffix(fmt.Sprintf("(%d, %s", n, sqlOf(arguments)), ", ") + ")"
	}
	names := "n"
	for i := range arguments {
		names += fmt.Sprint(", p", i+1)
	}
	all := s.exec(fmt.Sprintf("SELECT o.n, item.* FROM (VALUES %s, %s) o(%s), LATERAL %s item",
		row(1, others(arguments)),
		row(2, arguments), names, item))
	for _, row := range all.rows {
		if row[0] == "2" {
			r.rows = append(r.rows, row[1:])
		}
	}
	return r
}

// runLateral turns the literals into references to an outer query, which makes most parts of a query correlated.
func runLateral(s *session, e execution) result {
	sql, arguments := e.parameters("o.p%d")
	return twice(s, "("+sql+")", arguments)
}

// createFunction creates the function wrapper, which has the statement's result columns.
func createFunction(s *session, e execution, arguments []literal, definition string) {
	var parameters, columns []string
	for _, a := range arguments {
		parameters = append(parameters, a.typeName)
	}
	for i, t := range e.columnTypes {
		columns = append(columns, fmt.Sprintf("out%d %s", i+1, t))
	}
	volatility := "VOLATILE"
	if !e.writes && e.lock == "" && e.choice%4 > 0 {
		volatility = "STABLE"
	}
	s.exec(fmt.Sprintf("CREATE FUNCTION wrapper(%s) RETURNS TABLE (%s) %s LANGUAGE %s", strings.Join(parameters, ", "),
		strings.Join(columns, ", "), volatility, definition))
}

func callFunction(s *session, arguments []literal) result {
	return result{rows: s.exec("SELECT * FROM wrapper(" + sqlOf(arguments) + ")").rows}
}

func runSQLFunction(s *session, e execution) result {
	sql, arguments := e.parameters("$%d")
	definition := "sql AS $$ " + sql + " $$"
	if e.choice%3 == 0 && !e.writes {
		definition = "sql BEGIN ATOMIC " + sql + "; END"
	}
	createFunction(s, e, arguments, definition)
	if e.writes {
		return callFunction(s, arguments)
	}
	var names []string
	for i := range arguments {
		names = append(names, fmt.Sprint("o.p", i+1))
	}
	return twice(s, "wrapper("+strings.Join(names, ", ")+")", arguments)
}

func runPLpgSQL(s *session, e execution) result {
	sql, arguments := e.parameters("$%d")
	var using, assignments string
	for i := range arguments {
		using += fmt.Sprint(", $", i+1)
	}
	for i := range e.columnTypes {
		assignments += fmt.Sprintf("out%d := found_row.c%[1]d; ", i+1)
	}
	body := []string{
		"RETURN QUERY " + sql,
		"FOR found_row IN " + sql + " LOOP " + assignments + "RETURN NEXT; END LOOP",
		"RETURN QUERY EXECUTE $q$ " + sql + " $q$" + strings.Replace(using, ",", " USING", 1),
	}[e.choice%3]
	createFunction(s, e, arguments, "plpgsql AS $$ DECLARE found_row record; BEGIN "+body+"; END $$")
	return callFunction(s, arguments)
}
