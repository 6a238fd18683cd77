//go:build integration

package protocol

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// schema is what each session starts from. The observer holds advisory lock 1 throughout.
const schema = `
	DROP TABLE IF EXISTS t, child, shape;
	CREATE TABLE t (k int PRIMARY KEY, v text);
	CREATE TABLE child (k int REFERENCES t DEFERRABLE INITIALLY DEFERRED);
	CREATE TABLE shape (a int);
	INSERT INTO shape VALUES (1)`

const (
	resetRows = `DELETE FROM child; DELETE FROM t; INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, NULL), (4, 'd')`
	// contents shows what a session has committed.
	contents = `SELECT (SELECT array_agg(t ORDER BY k) FROM t), (SELECT array_agg(k ORDER BY k) FROM child)`
	blocked  = `pg_advisory_xact_lock(1)`
)

// statementGroups are the statements that sessions use, each group with its weight. In a statement, # stands for a
// small number, @ for the name of a portal and % for that of a prepared statement.
var statementGroups = []struct {
	weight     int
	statements []string
}{
	{24, []string{
		"SELECT #", "SELECT", "SELECT k, v FROM t ORDER BY k", "SELECT v FROM t WHERE k = $1",
		"SELECT $1::int + 1, $2::int", "SELECT i FROM generate_series(1, #) i",
		"SELECT i FROM generate_series(1, 1500) i", "SELECT * FROM shape",
		"SELECT k FROM t WHERE k > # ORDER BY k FOR UPDATE",
		"SELECT 1.50, true, date '2020-02-29', ARRAY[#], NULL::text", "SELECT count(*) FROM t", "VALUES (1), (2)",
		"SELECT k FROM t WHERE false",
	}},
	{16, []string{
		"INSERT INTO t VALUES (#, 'new')", "INSERT INTO t VALUES ($1, 'bound') ON CONFLICT DO NOTHING",
		"INSERT INTO t VALUES (1#, 'x'), (2#, 'y') RETURNING k", "UPDATE t SET v = 'changed' WHERE k >= #",
		"DELETE FROM t WHERE k = # RETURNING v", "INSERT INTO child VALUES (#)",
		"INSERT INTO child VALUES (#) RETURNING k",
		"WITH d AS (DELETE FROM t WHERE k > # RETURNING k) SELECT k FROM d ORDER BY k",
		"INSERT INTO shape (a) SELECT 2 LIMIT 0",
	}},
	{18, []string{
		"BEGIN", "BEGIN", "BEGIN", "BEGIN READ ONLY", "COMMIT", "COMMIT", "ROLLBACK", "SAVEPOINT s",
		"SAVEPOINT s", "ROLLBACK TO s", "ROLLBACK TO s", "RELEASE s", "SET CONSTRAINTS ALL IMMEDIATE", "LOCK t",
	}},
	{12, []string{
		"DECLARE @ NO SCROLL CURSOR FOR SELECT k FROM t ORDER BY k", "DECLARE @ BINARY CURSOR FOR SELECT 258, 'x'",
		"DECLARE @ CURSOR WITH HOLD FOR SELECT i FROM generate_series(1, 5) i", "FETCH @", "FETCH 2 IN @",
		"FETCH ALL IN @", "DECLARE @ CURSOR FOR SELECT k FROM t WHERE k > $1 ORDER BY k", "MOVE 2 IN @", "CLOSE @",
		"CLOSE ALL",
	}},
	{12, []string{
		"", "-- nothing", "SHOW application_name", "SET application_name = 'n#'", "SET LOCAL application_name = 'l#'",
		"RESET application_name", "PREPARE c AS SELECT k FROM t ORDER BY k", "PREPARE c AS SELECT * FROM shape",
		"EXECUTE c", "DEALLOCATE %", "DEALLOCATE ALL", "DISCARD ALL", "DISCARD PLANS",
		"EXPLAIN (COSTS OFF) SELECT $1 + 1",
		"DROP TABLE IF EXISTS nothing",
	}},
	{2, []string{
		"ALTER TABLE shape ADD COLUMN b int", "ALTER TABLE shape DROP COLUMN b", "ALTER TABLE shape RENAME TO other",
		"ALTER TABLE shape ALTER a TYPE boolean USING a IS NULL",
	}},
	{6, []string{
		"COPY t FROM STDIN", "COPY t FROM STDIN", "COPY (SELECT * FROM t ORDER BY k) TO STDOUT",
		"COPY (SELECT k FROM t WHERE k > # ORDER BY k) TO STDOUT (FORMAT binary)", "COPY nothing FROM STDIN",
		"COPY (SELECT 1 / (k - k) FROM t) TO STDOUT",
	}},
	{5, []string{
		"SELEC", "SELECT * FROM nothing", "SELECT 1 / 0", "SELECT 1 / (k - k) FROM t", "SELECT 'x'::int",
		"SELECT 1; SELECT 2", "UPDATE t SET k = k / (k - k) RETURNING k", "SELECT $2::int",
	}},
	{4, []string{
		"SELECT " + blocked, "INSERT INTO t SELECT 3#, 'lost' FROM " + blocked,
		"SELECT pg_sleep(CASE WHEN pg_cancel_backend(pg_backend_pid()) THEN 60 END)",
		"INSERT INTO t SELECT 4#, 'lost' FROM pg_sleep(CASE WHEN pg_terminate_backend(pg_backend_pid()) THEN 60 END)",
	}},
}

// timedOut is a query string whose last statement can end only by its timeout, however slow the machine is.
const timedOut = "INSERT INTO child SELECT 1; SET LOCAL statement_timeout = '10ms'; " +
	"DO 'BEGIN PERFORM FROM " + blocked + "; END'"

// signal is a way to interrupt a session from outside.
type signal string

const (
	noSignal      signal = ""
	cancelRequest signal = "CancelRequest"
	cancel        signal = "pg_cancel_backend"
	terminate     signal = "pg_terminate_backend"
)

// step is what the client sends before it waits for an answer.
type step struct {
	// before interrupts the session while it is idle.
	before signal
	// messages are of the extended protocol, and end is a Sync or a Flush. Or end is a Query, and there are no others.
	messages []pgproto3.FrontendMessage
	end      pgproto3.FrontendMessage
	// whenBlocked interrupts the session if it waits for the observer's lock.
	whenBlocked signal
	// copyData is the answer to CopyInResponse, and duringCopy interrupts the session before it is sent.
	copyData   []pgproto3.FrontendMessage
	duringCopy signal
}

type session struct {
	isolation string
	steps     []step
}

// generator makes one session. It remembers what it has prepared and bound, so that most messages are valid.
type generator struct {
	*rand.Rand
	prepared map[string]string
	bound    []string
	// writingStatements and writingPortals are the names that have ever had a statement with RETURNING.
	writingStatements, writingPortals map[string]bool
}

func generate(seed uint64) session {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), prepared: map[string]string{}}
	g.writingStatements, g.writingPortals = map[string]bool{}, map[string]bool{}
	s := session{isolation: pick(g, "read committed", "repeatable read", "serializable")}
	if g.chance(40) {
		s.steps = append(s.steps, step{end: &pgproto3.Query{String: pick(g, "BEGIN", "BEGIN; SAVEPOINT s")}})
	}
	for range 3 + g.IntN(12) {
		s.steps = append(s.steps, g.step())
	}
	s.steps = append(s.steps, step{end: &pgproto3.Sync{}})
	if g.chance(50) {
		s.steps = append(s.steps, step{end: &pgproto3.Query{String: "COMMIT"}})
	}
	return s
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) step() step {
	s := step{whenBlocked: pick(g, cancelRequest, cancel, terminate)}
	if g.chance(3) {
		s.before = pick(g, cancelRequest, cancel, terminate)
	}
	s.copyData, s.duringCopy = g.copyData()
	if g.chance(40) {
		s.end = &pgproto3.Query{String: g.queryString()}
		return s
	}
	for range 1 + g.IntN(3) {
		s.messages = append(s.messages, g.messages()...)
		// While a portal that has written is suspended, PostgreSQL hides its writes from the next statement, and Cairn
		// does not. So such a portal is always run to its end.
		if n := len(s.messages); n > 0 {
			if m, ok := s.messages[n-1].(*pgproto3.Execute); ok && m.MaxRows > 0 && g.writingPortals[m.Portal] {
				s.messages = append(s.messages, &pgproto3.Execute{Portal: m.Portal})
			}
		}
	}
	s.end = (&pgproto3.Sync{})
	if g.chance(25) {
		s.end = &pgproto3.Flush{}
	}
	return s
}

func (g *generator) statement() string {
	total := 0
	for _, group := range statementGroups {
		total += group.weight
	}
	n := g.IntN(total)
	for _, group := range statementGroups {
		n -= group.weight
		if n < 0 {
			return strings.NewReplacer("#", strconv.Itoa(1+g.IntN(6)), "@", pick(g, "p", "q"), "%", pick(g, "a", "c")).
				Replace(pick(g, group.statements...))
		}
	}
	panic("unreachable")
}

func (g *generator) queryString() string {
	switch {
	case g.chance(2):
		return pick(g, timedOut, timedOut, "VACUUM t")
	case g.chance(20):
		return pick(g, "ROLLBACK", "ROLLBACK TO s", "ROLLBACK; BEGIN") // so that failed blocks do not last
	}
	statements := make([]string, pick(g, 1, 1, 1, 2, 3))
	for i := range statements {
		statements[i] = g.statement()
	}
	// Parameters become constants. A second COPY would need data of its own.
	text := strings.ReplaceAll(strings.Join(statements, "\n; "), "$", "")
	if strings.Count(text, "STDIN") > 1 {
		return statements[0]
	}
	return text
}

func (g *generator) statementName() string { return pick(g, "", "", "a", "b") }

func (g *generator) portalName() string {
	if len(g.bound) > 0 && g.chance(70) {
		return g.bound[len(g.bound)-1-g.IntN(min(len(g.bound), 2))]
	}
	return pick(g, "", "p", "q")
}

// messages returns one message, or a few that drivers send together.
func (g *generator) messages() []pgproto3.FrontendMessage {
	statement, portal := g.statementName(), pick(g, "", "", "p", "q")
	var out []pgproto3.FrontendMessage
	add := func(percent int, m func() pgproto3.FrontendMessage) {
		if g.chance(percent) {
			out = append(out, m())
		}
	}
	switch n := g.IntN(100); {
	case n < 2: // a statement of PREPARE
		out = append(out, g.bind(portal, "c"), g.execute(portal))
	case n < 70:
		if _, exists := g.prepared[statement]; !exists || statement == "" || g.chance(25) {
			if exists && statement != "" {
				add(90, func() pgproto3.FrontendMessage { return &pgproto3.Close{ObjectType: 'S', Name: statement} })
			}
			add(97, func() pgproto3.FrontendMessage { return g.parse(statement) })
		}
		add(25, func() pgproto3.FrontendMessage { return &pgproto3.Describe{ObjectType: 'S', Name: statement} })
		if g.chance(90) {
			out = append(out, g.bind(portal, statement))
			add(40, func() pgproto3.FrontendMessage { return &pgproto3.Describe{ObjectType: 'P', Name: portal} })
			add(80, func() pgproto3.FrontendMessage { return g.execute(portal) })
		}
	case n < 88:
		out = append(out, g.execute(g.portalName()))
	default:
		out = append(out,
			pick[pgproto3.FrontendMessage](g, &pgproto3.Describe{ObjectType: 'P', Name: g.portalName()},
				&pgproto3.Close{ObjectType: 'P', Name: g.portalName()},
				&pgproto3.Describe{ObjectType: 'S', Name: statement}, &pgproto3.Close{ObjectType: 'S', Name: statement},
				&pgproto3.Flush{}, &pgproto3.Describe{ObjectType: 'X'}))
	}
	return out
}

const int4OID = 23

func (g *generator) parse(name string) *pgproto3.Parse {
	m := &pgproto3.Parse{Name: name, Query: g.statement()}
	if strings.Contains(m.Query, "$1") && g.chance(50) {
		m.ParameterOIDs = []uint32{pick[uint32](g, 0, int4OID)}
	}
	g.prepared[name] = m.Query
	g.writingStatements[name] = g.writingStatements[name] || strings.Contains(m.Query, "RETURNING")
	return m
}

func (g *generator) bind(portal, statement string) *pgproto3.Bind {
	m := &pgproto3.Bind{DestinationPortal: portal, PreparedStatement: statement}
	count := strings.Count(g.prepared[statement], "$")
	if g.chance(2) {
		count++
	}
	isBinary := g.chance(30)
	if isBinary {
		m.ParameterFormatCodes = []int16{1}
	}
	for range count {
		n := 1 + g.IntN(6)
		value := []byte(strconv.Itoa(n))
		if isBinary {
			value = binary.BigEndian.AppendUint32(nil, uint32(n))
		}
		if g.chance(8) {
			value = pick(g, nil, []byte("wrong"))
		}
		m.Parameters = append(m.Parameters, value)
	}
	if g.chance(30) {
		m.ResultFormatCodes = pick(g, []int16{0}, []int16{1}, []int16{1}, []int16{1}, []int16{1, 0})
	}
	g.bound = append(g.bound, portal)
	g.writingPortals[portal] = g.writingPortals[portal] || g.writingStatements[statement]
	return m
}

func (g *generator) execute(portal string) *pgproto3.Execute {
	return &pgproto3.Execute{Portal: portal, MaxRows: pick[uint32](g, 0, 0, 0, 1, 1, 2, 4, 1024)}
}

// copyData returns the client's side of COPY t FROM STDIN. It has at most one fault, because a server that buffers
// rows may notice two faults in either order.
func (g *generator) copyData() ([]pgproto3.FrontendMessage, signal) {
	rows := fmt.Sprintf("%d\tcopied\n%d\t\\N\n", 1000+g.IntN(1e6), -g.IntN(1e6))
	cut := g.IntN(len(rows))
	data := []pgproto3.FrontendMessage{
		&pgproto3.CopyData{Data: []byte(rows[:cut])}, &pgproto3.CopyData{Data: []byte(rows[cut:])},
		&pgproto3.CopyDone{},
	}
	switch g.IntN(10) {
	case 0:
		data[2] = &pgproto3.CopyFail{Message: "never mind"}
	case 1:
		data = slices.Insert[[]pgproto3.FrontendMessage, pgproto3.FrontendMessage](data, 2,
			&pgproto3.CopyData{Data: []byte(pick(g, "x\ty\n", "1\n", "7\ta\n7\tb\n"))})
	case 2:
		data = slices.Insert(data, 1, pick[pgproto3.FrontendMessage](g, &pgproto3.Flush{}, &pgproto3.Sync{}))
	case 3:
		return data, pick(g, cancelRequest, cancel, terminate)
	}
	return data, noSignal
}

// String lists the messages of a session, a step to a line.
func (s session) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "at %s:\n", s.isolation)
	for i, step := range s.steps {
		fmt.Fprintf(&b, "  %d.", i+1)
		if step.before != noSignal {
			fmt.Fprintf(&b, " (%s)", step.before)
		}
		for _, m := range append(slices.Clip(step.messages), step.end) {
			b.WriteString(" " + showRequest(m))
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func showRequest(m pgproto3.FrontendMessage) string {
	switch m := m.(type) {
	case *pgproto3.Query:
		return fmt.Sprintf("Query(%q)", m.String)
	case *pgproto3.Parse:
		return fmt.Sprintf("Parse(%q, %q, %v)", m.Name, m.Query, m.ParameterOIDs)
	case *pgproto3.Bind:
		return fmt.Sprintf("Bind(%q, %q, %v, %q, %v)",
			m.DestinationPortal, m.PreparedStatement, m.ParameterFormatCodes, m.Parameters, m.ResultFormatCodes)
	case *pgproto3.Describe:
		return fmt.Sprintf("Describe(%c, %q)", m.ObjectType, m.Name)
	case *pgproto3.Close:
		return fmt.Sprintf("Close(%c, %q)", m.ObjectType, m.Name)
	case *pgproto3.Execute:
		return fmt.Sprintf("Execute(%q, %d)", m.Portal, m.MaxRows)
	case *pgproto3.CopyData:
		return fmt.Sprintf("CopyData(%q)", m.Data)
	}
	return messageType(m)
}

func messageType(m any) string { return strings.TrimPrefix(fmt.Sprintf("%T", m), "*pgproto3.") }
