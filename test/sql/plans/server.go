//go:build integration

package plans

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/wait"
)

// way is how a client sends a query.
type way string

const (
	asText     way = "text"
	asUnnamed  way = "parameters"
	asPrepared way = "prepared"
)

var ways = []way{asText, asUnnamed, asPrepared}

// server is a connection to Cairn or to PostgreSQL. Its methods end the test if a statement fails.
type server struct {
	t       *testing.T
	conn    *pgconn.PgConn
	isCairn bool
	// script receives the statements in a form that psql can run.
	script io.Writer
}

// These queries return two counts of the table rows and index entries that have been read, of which the one that grows
// more applies. In Cairn, the entries of a primary key's index are the rows. PostgreSQL does not count the entries that
// a B-tree itself rejects, as it does when only a later column has a condition. Its second count estimates them from
// the pages that were read beyond each descent.
const (
	cairnCounter = `SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables) +
		(SELECT sum(idx_tup_read) FROM pg_stat_user_indexes), 0`
	postgresCounter = `SELECT pg_stat_get_tuples_returned(oid) + pg_stat_get_tuples_fetched(oid),
		CASE WHEN relam = (SELECT oid FROM pg_am WHERE amname = 'btree') THEN
			(pg_stat_get_blocks_fetched(oid) - 4 * pg_stat_get_numscans(oid)) * (reltuples / relpages)::int ELSE 0 END
		FROM pg_class WHERE oid = ANY ('%s') ORDER BY oid`
)

func connect(t *testing.T, url string, isCairn bool, script io.Writer) *server {
	conn, err := pgconn.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	return &server{t: t, conn: conn, isCairn: isCairn, script: script}
}

// rows runs statements that are not a part of the script, and returns the rows of the last one.
func (s *server) rows(sql string) []string {
	results, err := s.conn.Exec(s.t.Context(), sql).ReadAll()
	if err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
	return lines(results[len(results)-1])
}

func lines(r *pgconn.Result) (lines []string) {
	for _, row := range r.Rows {
		lines = append(lines, string(bytes.Join(row, []byte("|"))))
	}
	return lines
}

func (s *server) exec(statements ...string) {
	for _, sql := range statements {
		fmt.Fprintf(s.script, "%s;\n", sql)
		s.rows(sql)
	}
}

func (s *server) copy(t *table, first, end int) {
	sql, data := "COPY "+t.name+" FROM STDIN", t.text(first, end)
	fmt.Fprintf(s.script, "%s;\n%s\\.\n", sql, data)
	if _, err := s.conn.CopyFrom(s.t.Context(), strings.NewReader(data), sql); err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
}

// install replaces the tables of the previous round.
func (s *server) install(d *database) {
	s.exec("DROP SCHEMA IF EXISTS generated CASCADE", "CREATE SCHEMA generated", "SET search_path = generated")
	s.exec(d.enums...)
	loaded := 0
	for _, t := range d.tables {
		s.exec(t.definition())
		s.copy(t, 0, d.analyzedRows(t))
		loaded += d.analyzedRows(t)
	}
	s.exec(d.indexes...)
	if s.isCairn { // Rows that are counted only after ANALYZE would make the tables due for another.
		wait.Until(s.t, "the rows to be counted", func() bool {
			return s.rows("SELECT sum(n_tup_ins) FROM pg_stat_user_tables")[0] == strconv.Itoa(loaded)
		})
	}
	for _, t := range d.tables {
		s.exec("VACUUM ANALYZE " + t.name)
		if s.isCairn { // It may collect statistics to correct a plan.
			s.exec("ALTER TABLE " + t.name + " RESET (autovacuum_enabled)")
		}
		s.copy(t, d.analyzedRows(t), t.rows)
	}
	s.exec("SET statement_timeout = '30s'")
	counter := cairnCounter
	if !s.isCairn {
		s.exec("SET max_parallel_workers_per_gather = 0") // Workers report their counts later.
		counter = fmt.Sprintf(postgresCounter,
			s.rows("SELECT array_agg(oid) FROM pg_class WHERE relnamespace = 'generated'::regnamespace")[0])
	}
	s.rows("PREPARE counter AS " + counter)
}

// rowsRead returns the table rows and index entries that the server reads during a call.
func (s *server) rowsRead(call func()) (sum int64) {
	before := s.counters()
	call()
	for i, after := range s.counters() {
		sum += max(after[0]-before[i][0], after[1]-before[i][1])
	}
	return sum
}

func (s *server) counters() [][2]int64 {
	if !s.isCairn {
		s.rows("SELECT pg_stat_force_next_flush()")
	}
	rows := s.rows("EXECUTE counter")
	counters := make([][2]int64, len(rows))
	for i, row := range rows {
		if _, err := fmt.Sscanf(row, "%d|%d", &counters[i][0], &counters[i][1]); err != nil {
			s.t.Fatalf("counters %q: %v", row, err)
		}
	}
	return counters
}

// outcome describes the measured executions of a query.
type outcome struct {
	// results has the rows of each execution that has finished. The first one that does not ends the sequence.
	results [][]string
	// first and last are the rows that the first and the last execution with the final constants have read. last is
	// that of the canceled execution if there is one.
	first, last int64
}

// run performs the executions of a query.
func (s *server) run(q *query) (o outcome) {
	if q.way == asPrepared {
		fmt.Fprintf(s.script, "PREPARE q AS %s;\n", q.sql)
		if _, err := s.conn.Prepare(s.t.Context(), "q", q.sql, nil); err != nil {
			s.t.Fatalf("%s: %v", q.sql, err)
		}
		defer s.exec("DEALLOCATE q")
	}
	firstMeasured := len(q.executions) - measuredExecutions
	for i, parameters := range q.executions {
		var rows []string
		finished := true
		if i > firstMeasured && !s.isCairn && q.way != asPrepared { // PostgreSQL would choose the same plan again.
			rows = o.results[i-1]
		} else {
			o.last = s.rowsRead(func() { rows, finished = s.execute(q, parameters) })
		}
		if i <= firstMeasured {
			o.first = o.last
		}
		if !finished {
			break
		}
		o.results = append(o.results, rows)
	}
	return o
}

// execute returns the rows of one execution, or false if it has exceeded statement_timeout. An error of Cairn takes
// the place of the rows, so that it is reported like a wrong result.
func (s *server) execute(q *query, parameters []string) (rows []string, finished bool) {
	var values [][]byte
	var literals, quoted []string
	for _, p := range parameters {
		values, literals, quoted = append(values, []byte(p)), append(literals, literal(p)), append(quoted, "'"+p+"'")
	}
	var result *pgconn.Result
	switch ctx := s.t.Context(); q.way {
	case asText:
		fmt.Fprintf(s.script, "%s;\n", q.with(parameters))
		results, err := s.conn.Exec(ctx, q.with(parameters)).ReadAll()
		result = &pgconn.Result{Err: err}
		if err == nil {
			result = results[0]
		}
	case asUnnamed:
		fmt.Fprintf(s.script, "%s \\bind %s \\g\n", q.sql, strings.Join(quoted, " "))
		result = s.conn.ExecParams(ctx, q.sql, values, nil, nil, nil).Read()
	case asPrepared:
		fmt.Fprintf(s.script, "EXECUTE q%s;\n", strings.TrimSuffix("("+strings.Join(literals, ", ")+")", "()"))
		result = s.conn.ExecPrepared(ctx, "q", values, nil, nil).Read()
	}
	if e, ok := errors.AsType[*pgconn.PgError](result.Err); ok && e.Code == "57014" {
		return nil, false
	}
	if result.Err != nil && s.isCairn && !s.conn.IsClosed() {
		return []string{result.Err.Error()}, true
	}
	if result.Err != nil {
		s.t.Fatalf("%s: %v", q.with(parameters), result.Err)
	}
	return lines(result), true
}

// explain returns the plan for the final constants of a query. Parameters remain parameters.
func (s *server) explain(q *query) string {
	final := q.executions[len(q.executions)-1]
	if q.way == asText || len(final) == 0 {
		return strings.Join(s.rows("EXPLAIN ANALYZE "+q.with(final)), "\n")
	}
	defer s.rows("DEALLOCATE shown")
	s.rows("PREPARE shown AS " + q.sql)
	literals := make([]string, len(final))
	for i, p := range final {
		literals[i] = literal(p)
	}
	return strings.Join(s.rows("EXPLAIN ANALYZE EXECUTE shown("+strings.Join(literals, ", ")+")"), "\n")
}
