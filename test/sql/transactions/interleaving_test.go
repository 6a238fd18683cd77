//go:build integration

package transactions_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sql/exemption"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var onlyLevel = flag.String("level", "", "the isolation level of all interleavings; both if empty")

// interleavings runs random interleavings on PostgreSQL and on Cairn.
type interleavings struct {
	t *testing.T
	// servers has the URL of PostgreSQL and those of Cairn's nodes, and schemas the schema that each has now.
	servers [2][]string
	schemas [2][]string
	// steps counts the steps whose outcome was checked, and waits those of them that have waited.
	steps, waits int
	// tally counts the interleavings at READ COMMITTED.
	tally     *exemption.Tally
	shrinking bool
	nodes     []*pgconn.PgConn
}

// finding is a wrong outcome of an interleaving.
type finding struct {
	kind       string // stays the same while the script is shrunk
	transcript string
	taken      []step
}

const (
	// observations is how often a statement must be seen waiting.
	observations = 2
	stuck        = "a statement is stuck"
	neverWoken   = "a session waits for one that has released its locks"
)

// compareInterleavings runs count interleavings, or as many as fit in half of the -duration flag.
// It uses real time to limit the length of a long run.
func compareInterleavings(t *testing.T, nodes []string, seed uint64, count int) {
	r := &interleavings{t: t, tally: exemption.NewTally(t)}
	for i, urls := range [][]string{{oracle.StartPostgres(t)}, nodes} {
		conn := connect(t, urls[0])
		for _, sql := range []string{"DROP DATABASE IF EXISTS mixed WITH (FORCE)", "CREATE DATABASE mixed"} {
			if err := oracle.Ask(t.Context(), conn, sql).Err; err != nil {
				t.Fatal(err)
			}
		}
		conn.Close(t.Context())
		for _, url := range urls {
			r.servers[i] = append(r.servers[i], url+"&dbname=mixed")
		}
	}
	for _, url := range nodes {
		conn := connect(t, url)
		defer conn.Close(t.Context())
		r.nodes = append(r.nodes, conn)
	}
	deadline, n, findings := time.Now().Add(*duration/2), 0, 0
	for ; findings < *maxFindings && ((*duration == 0 && n < count) || time.Now().Before(deadline)); n++ {
		seed := seed + uint64(n)
		x := newInterleaving(seed, cmp.Or(*onlyLevel, []string{readCommitted, readCommitted, serializable}[seed%3]))
		if x.level == readCommitted {
			r.tally.Cases++
		}
		f := r.check(x)
		if f == nil {
			continue
		}
		findings++
		f = r.shrink(x, f)
		script := x.script(f.taken)
		if *directory != "" {
			name := filepath.Join(*directory, fmt.Sprintf("interleaving-%d.txt", seed))
			commented := "# " + strings.ReplaceAll(f.kind+"\n"+f.transcript, "\n", "\n# ") + "\n" + script
			if err := os.WriteFile(name, []byte(commented), 0o600); err != nil {
				t.Fatal(err)
			}
			script = name
		}
		t.Errorf("seed %d, %s: %s\n%s\n%s", seed, x.level, f.kind, f.transcript, script)
	}
	t.Logf("%d interleavings from seed %d: %d steps, of which %d waited", n, seed, r.steps, r.waits)
	if findings == 0 && r.waits == 0 {
		t.Error("no statement has waited")
	}
}

// shrink removes sessions and steps from x for as long as the same kind of finding remains.
func (r *interleavings) shrink(x *interleaving, f *finding) *finding {
	if f.kind == stuck {
		return f
	}
	defer r.tally.Pause()()
	r.shrinking = true
	defer func() { r.shrinking = false }()
	try := func(steps []step) {
		smaller := &interleaving{level: x.level, schema: x.schema, steps: steps}
		if len(steps) == len(x.steps) {
			return
		}
		if again := r.check(smaller); again != nil && again.kind == f.kind {
			x.steps, f = steps, again
		}
	}
	try(slices.DeleteFunc(slices.Clone(x.steps), func(s step) bool { return !slices.Contains(f.taken, s) }))
	for _, name := range []string{"a", "b", "c", "d"} {
		try(slices.DeleteFunc(slices.Clone(x.steps), func(s step) bool { return s.session == name }))
	}
	for _, size := range []int{4, 1, 1} {
		for end := len(x.steps); end >= size; end -= size {
			try(slices.Delete(slices.Clone(x.steps), end-size, end))
		}
	}
	return f
}

// open connects to a server, and gives it the schema and the initial rows of x.
func (r *interleavings) open(ctx context.Context, server int, x *interleaving) *oracle.Sessions {
	sessions, err := oracle.OpenSessions(ctx, r.servers[server], observations)
	if err != nil {
		r.t.Fatal(err)
	}
	if r.shrinking { // The test has failed already.
		sessions.Patience = 100 * time.Millisecond
	}
	setup := []string{"SET default_transaction_isolation = 'read committed'"}
	if !slices.Equal(r.schemas[server], x.schema) {
		setup, r.schemas[server] = append(setup, x.schema...), x.schema
	}
	if err := sessions.SetUp(ctx, append(setup, strings.Join(initialRows, ";"))); err != nil {
		r.t.Fatal(err)
	}
	return sessions
}

// check runs an interleaving, and returns nil if its outcome is correct.
func (r *interleavings) check(x *interleaving) *finding {
	ctx, cancel := context.WithTimeout(r.t.Context(), wait.Limit)
	defer cancel()
	postgres, cairn := r.open(ctx, 0, x), r.open(ctx, 1, x)
	defer postgres.Close(ctx)
	defer cairn.Close(ctx)
	f := &finding{}
	if x.level == serializable {
		f.kind = r.findSerialOrder(ctx, x, postgres, cairn, f)
	} else {
		f.kind = r.compareSteps(ctx, x, postgres, cairn, f)
	}
	if f.kind == "" {
		return nil
	}
	return f
}

// nextStep moves the first step whose session does not wait from steps to f. It returns false if there is none.
func nextStep(cairn *oracle.Sessions, steps *[]step, f *finding) (step, bool) {
	i := slices.IndexFunc(*steps, func(s step) bool { return !cairn.Waits(s.session) })
	if i < 0 {
		return step{}, false
	}
	s := (*steps)[i]
	*steps, f.taken = slices.Delete(*steps, i, i+1), append(f.taken, s)
	return s, true
}

// takeStep takes a step on Cairn and records its events in f. It returns the kind of a finding if a statement is stuck
// or fails in a way that none may.
func (r *interleavings) takeStep(
	ctx context.Context, cairn *oracle.Sessions, s step, f *finding, expected func([]oracle.Event) bool,
) (_ []oracle.Event, kind string) {
	events, err := cairn.Step(ctx, s.session, s.statement, expected)
	if err != nil {
		f.transcript += err.Error()
		return nil, stuck
	}
	r.steps++
	if events[0].Waits() {
		r.waits++
	}
	for _, e := range events {
		if !strings.HasPrefix(e.Statement, "SET") {
			f.transcript += e.String()
		}
		if code := e.SQLState(); e.Err != nil && (code == "" || code[:2] == "XX" || code[:2] == "42") {
			kind = "an unexpected error " + code
		}
	}
	return events, kind
}

// compareSteps requires that each step has the same outcome on both servers. It stops early where PostgreSQL's own
// outcome depends on timing.
func (r *interleavings) compareSteps(
	ctx context.Context, x *interleaving, postgres, cairn *oracle.Sessions, f *finding,
) (kind string) {
	var waiting []oracle.Event
	deadlocks := r.deadlocks(ctx)
	for steps := x.complete(); len(steps) > 0; {
		s, ok := nextStep(cairn, &steps, f)
		if !ok {
			return neverWoken
		}
		var contested []contestedRow
		if len(waiting) > 1 {
			contested = contestedRows(ctx, postgres.Control)
		}
		want, err := postgres.Step(ctx, s.session, s.statement, nil)
		if err != nil {
			r.t.Fatalf("PostgreSQL: %v\n%s", err, x.script(f.taken))
		}
		moved := slices.ContainsFunc(contested, func(c contestedRow) bool { return c.hasNewKey(ctx, postgres.Control) })
		exempt := func(got []oracle.Event) (exemption.Exemption, bool) {
			switch i := firstDifference(want, got); {
			case hasDeadlock(want) && r.deadlocks(ctx) != deadlocks:
				return exemption.DeadlockVictim, true
			case wokeSeveral(waiting, want):
				return exemption.WakeTogether, true
			case i >= 0 && moved && overtakes(want, got):
				return exemption.RaceToNewKey, true
			case i >= 0:
				return knownDifference(x, f.taken, waiting, want[i], got[i])
			}
			return exemption.Exemption{}, false
		}
		got, kind := r.takeStep(ctx, cairn, s, f, func(got []oracle.Event) bool {
			_, found := exempt(got)
			return found || firstDifference(want, got) < 0
		})
		if kind != "" {
			return kind
		}
		if e, found := exempt(got); found {
			r.tally.Apply(e, "")
			return ""
		}
		if i := firstDifference(want, got); i >= 0 {
			f.transcript += fmt.Sprintf("-- PostgreSQL: %s: %s\n%s", want[i].Session, summarize(want[i]), want[i].Reply)
			return fmt.Sprintf("%s where PostgreSQL has %s", summarize(got[i]), summarize(want[i]))
		}
		waiting = slices.DeleteFunc(want, func(e oracle.Event) bool { return !e.Waits() })
	}
	want, got := oracle.Ask(ctx, postgres.Control, finalRows), oracle.Ask(ctx, cairn.Control, finalRows)
	if r.deadlocks(ctx) != deadlocks {
		if !x.locksInBeforeTrigger() {
			return "a retry has hidden a deadlock"
		}
		r.tally.Apply(exemption.RetriedDeadlock, "")
	}
	if want.String() != got.String() {
		f.transcript += fmt.Sprintf("-- final rows\n%s-- PostgreSQL\n%s", got, want)
		return "other final rows"
	}
	return ""
}

// firstDifference returns the index of the first event that differs, or -1.
func firstDifference(want, got []oracle.Event) int {
	for i := range want {
		if essence(want[i], false) != essence(got[i], false) {
			return i
		}
	}
	return -1
}

// deadlocks returns the deadlock counters of Cairn's nodes, which include those that a retry has hidden.
func (r *interleavings) deadlocks(ctx context.Context) (counts string) {
	for _, conn := range r.nodes {
		counts += oracle.Ask(ctx, conn, "SELECT deadlocks FROM pg_stat_database WHERE datname = 'mixed'").String()
	}
	return counts
}

func hasDeadlock(events []oracle.Event) bool {
	return slices.ContainsFunc(events, func(e oracle.Event) bool { return e.SQLState() == "40P01" })
}

// wokeSeveral reports whether a step has let more than one of the waiting statements run.
func wokeSeveral(waiting, after []oracle.Event) bool {
	woken := 0
	for _, before := range waiting {
		i := slices.IndexFunc(after, func(e oracle.Event) bool { return e.Session == before.Session })
		if !slices.Equal(before.Blockers, after[i].Blockers) {
			woken++
		}
	}
	return woken > 1
}

func summarize(e oracle.Event) string {
	switch {
	case e.Waits():
		return "a wait"
	case e.Err != nil:
		return "error " + e.SQLState()
	default:
		return "a result"
	}
}

// essence returns the part of an event that must be equal on both servers.
func essence(e oracle.Event, hideDrawn bool) string {
	if e.Waits() || e.Err != nil {
		return summarize(e)
	}
	var out strings.Builder
	for _, result := range e.Results {
		var rows []string
		for _, row := range result.Rows {
			if hideDrawn && result.FieldDescriptions[0].Name == "drawn" {
				row = row[1:]
			}
			rows = append(rows, fmt.Sprintf("%q", row))
		}
		if strings.Contains(e.Statement, "RETURNING") {
			slices.Sort(rows)
		}
		fmt.Fprintln(&out, rows, result.CommandTag)
	}
	return out.String()
}

// committed is a transaction that has committed on Cairn.
type committed struct {
	statements []oracle.Event
	// began and ended are numbers of steps.
	began, ended int
}

// findSerialOrder runs x on Cairn, and requires that PostgreSQL gives the same results and final rows if it runs the
// committed transactions one at a time, in some order.
func (r *interleavings) findSerialOrder(
	ctx context.Context, x *interleaving, postgres, cairn *oracle.Sessions, f *finding,
) (kind string) {
	var history []*committed
	open, inBlock := map[string]*committed{}, map[string]bool{}
	for steps := x.complete(); len(steps) > 0; {
		s, ok := nextStep(cairn, &steps, f)
		if !ok {
			return neverWoken
		}
		// Any wait is acceptable as long as another session can take a step.
		events, kind := r.takeStep(ctx, cairn, s, f, func(events []oracle.Event) bool {
			return slices.ContainsFunc(steps, func(s step) bool {
				waits := func(e oracle.Event) bool { return e.Session == s.session && e.Waits() }
				return !slices.ContainsFunc(events, waits)
			})
		})
		if kind != "" {
			return kind
		}
		for _, e := range events {
			if open[e.Session] == nil {
				open[e.Session] = &committed{began: len(f.taken)}
			}
			if e.Waits() {
				continue
			}
			c, succeeded := open[e.Session], e.Err == nil
			switch code := e.SQLState(); {
			case strings.HasPrefix(e.Statement, "BEGIN"):
				inBlock[e.Session] = true
			case e.Statement == "COMMIT" || e.Statement == "ROLLBACK":
				inBlock[e.Session] = false
				succeeded = succeeded && e.Results[0].CommandTag.String() == "COMMIT"
			case code == "40001" || code == "40P01" || code == "55P03" || code == "25P02":
				// The statement has failed because of concurrency, and the block commits only after ROLLBACK TO.
			case !strings.HasPrefix(e.Statement, "SET") && !strings.Contains(e.Statement, "advisory"):
				c.statements = append(c.statements, e)
			}
			if inBlock[e.Session] {
				continue
			}
			c.ended = len(f.taken)
			if succeeded && len(c.statements) > 0 {
				history = append(history, c)
			}
			delete(open, e.Session)
		}
	}
	final := oracle.Event{Statement: finalRows, Reply: oracle.Ask(ctx, cairn.Control, finalRows)}
	r.must(ctx, postgres, "BEGIN")
	if r.hasSerialOrder(ctx, postgres, history, final) {
		return ""
	}
	f.transcript += "-- final rows\n" + final.Reply.String()
	return "no serial order has this outcome"
}

// hasSerialOrder tries each of the transactions as the next one, under a savepoint on PostgreSQL. A transaction cannot
// precede one that had ended before it began.
func (r *interleavings) hasSerialOrder(
	ctx context.Context, postgres *oracle.Sessions, left []*committed, final oracle.Event,
) bool {
	differs := func(e oracle.Event) bool {
		serial := oracle.Event{Statement: e.Statement, Reply: oracle.Ask(ctx, postgres.Control, e.Statement)}
		return essence(serial, true) != essence(e, true)
	}
	if len(left) == 0 {
		return !differs(final)
	}
	savepoint := fmt.Sprintf("left_%d", len(left))
	r.must(ctx, postgres, "SAVEPOINT "+savepoint)
	for i, c := range left {
		if slices.ContainsFunc(left, func(other *committed) bool { return other.ended < c.began }) {
			continue
		}
		const commit = "CLOSE ALL; SET CONSTRAINTS ALL IMMEDIATE; SET CONSTRAINTS ALL DEFERRED"
		if !slices.ContainsFunc(c.statements, differs) && oracle.Ask(ctx, postgres.Control, commit).Err == nil &&
			r.hasSerialOrder(ctx, postgres, slices.Delete(slices.Clone(left), i, i+1), final) {
			return true
		}
		r.must(ctx, postgres, "ROLLBACK TO "+savepoint)
	}
	return false
}

func (r *interleavings) must(ctx context.Context, sessions *oracle.Sessions, sql string) {
	if err := oracle.Ask(ctx, sessions.Control, sql).Err; err != nil {
		r.t.Fatalf("%s: %v", sql, err)
	}
}
