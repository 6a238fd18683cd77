//go:build integration

package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

var (
	concurrencyFor = flag.Duration("concurrency", 3*time.Second, "how long TestRandomConcurrency runs")
	concurrencyAll = flag.Bool("concurrency-all", false, "TestRandomConcurrency continues after its first finding")
)

// historyLength is how many statements of a session a finding shows.
const historyLength = 12

// TestRandomConcurrency runs writers, read-only transactions and schema changes on three nodes with different clocks,
// at all isolation levels. It fails if:
//
//   - a statement hangs, or outlives its timeout or its cancellation, even if its client has stopped reading;
//   - a statement waits for a lock that would not block it in PostgreSQL;
//   - a read-only transaction fails, sees an inconsistent snapshot, or misses an acknowledged commit;
//   - a row violates a constraint that was added successfully;
//   - an index disagrees with its table after a concurrent rename of a name in its predicate;
//   - a statement fails with an error that the workload cannot cause;
//   - the consistency check at the end finds a problem.
//
// The seed fixes each session's choices, but not how the sessions interleave. A finding therefore comes with the recent
// statements of its session.
//
// It uses real time for the length of the run, in which each session has at least one turn.
func TestRandomConcurrency(t *testing.T) {
	seed := tier.Seed(t)
	t.Logf("to repeat: make random NAME=concurrency SEED=%d DURATION=%s", seed, *concurrencyFor)
	offsets := []string{"0s", "150ms", "-150ms"}
	c := StartClusterWith(t, len(offsets), func(*Node) []string {
		offset := offsets[0]
		offsets = offsets[1:]
		return []string{"--clock-offset=" + offset}
	})
	c.WaitReplicated(t)
	w := &concurrentRun{t: t, cluster: c, seed: seed, counts: map[string]int{}, findings: map[string]int{},
		writing: map[*randomSession]chan struct{}{}}
	w.ctx, w.stop = context.WithCancel(t.Context())
	defer w.stop()
	admin := w.session("setup", 0)
	defer admin.close()
	for _, statement := range concurrencySchema {
		if _, err := admin.exec(statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	roles := []func(*randomSession){
		(*randomSession).changeConstraints, (*randomSession).changeStructure, (*randomSession).probeLocks,
		(*randomSession).probeTimeouts, (*randomSession).probeOldSnapshots, (*randomSession).probeStalledClients,
		(*randomSession).probeRenames, (*randomSession).read, (*randomSession).read, (*randomSession).read,
	}
	for range concurrentWriters {
		roles = append(roles, (*randomSession).write)
	}
	end := time.Now().Add(*concurrencyFor)
	var sessions sync.WaitGroup
	for i, role := range roles {
		sessions.Go(func() {
			s := w.session(fmt.Sprintf("session %d", i), i)
			defer s.close()
			for first := true; w.ctx.Err() == nil && (first || time.Now().Before(end)); first = false {
				role(s)
			}
		})
	}
	sessions.Wait()
	t.Logf("outcomes: %v", w.counts)
	if len(w.findings) > 0 {
		t.Fatalf("findings: %v", w.findings)
	}
	if problems, err := admin.exec("SELECT * FROM cairn.check()"); err != nil || len(problems) > 0 {
		t.Errorf("the consistency check reports %v, %v", problems, err)
	}
	admin.expect("SELECT sum(balance) FROM account", accountTotal, "the accounts' total has changed")
}

// concurrentRun is the state that the sessions of TestRandomConcurrency share.
type concurrentRun struct {
	t       *testing.T
	cluster *Cluster
	seed    uint64
	ctx     context.Context // ends with the first finding
	stop    context.CancelFunc
	// acknowledged is the highest value of the table "counter" whose commit has been acknowledged.
	acknowledged atomic.Int64

	mu       sync.Mutex
	counts   map[string]int // guarded by mu; outcomes by role
	findings map[string]int // guarded by mu; by kind
	// writing has a channel for the latest transaction of each writer, which is closed when that transaction has ended.
	// It is guarded by mu.
	writing map[*randomSession]chan struct{}
}

// beginWriting registers a writer's transaction. The writer calls the returned function when the transaction has ended.
func (s *randomSession) beginWriting() (end func()) {
	ended := make(chan struct{})
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	s.run.writing[s] = ended
	return func() { close(ended) }
}

// awaitWriters waits until the writers' open transactions have ended. The watchdog bounds each of their statements.
func (w *concurrentRun) awaitWriters() {
	w.mu.Lock()
	open := slices.Collect(maps.Values(w.writing))
	w.mu.Unlock()
	for _, ended := range open {
		<-ended
	}
}

func (w *concurrentRun) count(outcome string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[outcome]++
}

// randomSession is a connection with its own source of random choices. It belongs to one goroutine.
type randomSession struct {
	run     *concurrentRun
	name    string
	number  int
	random  *rand.Rand
	conn    *pgconn.PgConn // nil until it is needed, and after it was lost
	history []string
	partner *randomSession // see other
}

func (w *concurrentRun) session(name string, number int) *randomSession {
	return &randomSession{run: w, name: name, number: number,
		random: rand.New(rand.NewPCG(w.seed, uint64(number)))}
}

// other returns a second session on the next node.
func (s *randomSession) other() *randomSession {
	if s.partner == nil {
		s.partner = s.run.session(s.name+"'s partner", s.number+100)
	}
	return s.partner
}

func (s *randomSession) close() {
	if s.conn != nil {
		_ = s.conn.Conn().Close()
		s.conn = nil
	}
	if s.partner != nil {
		s.partner.close()
	}
}

// report records a finding. Only the first of each kind is shown.
func (s *randomSession) report(kind, format string, args ...any) {
	w := s.run
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return // the run is being stopped, which fails statements
	}
	w.findings[kind]++
	if w.findings[kind] == 1 {
		w.t.Errorf("%s: %s: %s\nits last statements:\n\t%s", s.name, kind, fmt.Sprintf(format, args...),
			strings.Join(s.history, "\n\t"))
	}
	if !*concurrencyAll {
		w.stop()
	}
}

// exec runs a statement under the watchdog and returns its rows.
func (s *randomSession) exec(statement string) (rows [][]string, err error) {
	ctx, cancel := context.WithTimeout(s.run.ctx, wait.Limit)
	defer cancel()
	if s.conn == nil {
		nodes := s.run.cluster.Nodes
		if s.conn, err = pgconn.Connect(ctx, nodes[s.number%len(nodes)].URL()); err != nil {
			s.report("no connection", "%v", err)
			return nil, err
		}
	}
	began := time.Now()
	results, err := s.conn.Exec(ctx, statement).ReadAll()
	const clock = "15:04:05.000"
	entry := fmt.Sprintf("%s %s; -- until %s", began.Format(clock), statement, time.Now().Format(clock))
	if err != nil {
		entry += ", " + err.Error()
	}
	s.history = append(s.history[max(0, len(s.history)+1-historyLength):], entry)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		s.report("a statement hangs", "no answer within %s\n%s", wait.Limit, s.run.waits())
	}
	if s.conn.IsClosed() {
		s.conn = nil
	}
	for _, result := range results {
		for _, row := range result.Rows {
			values := make([]string, len(row))
			for i := range row {
				values[i] = string(row[i])
			}
			rows = append(rows, values)
		}
	}
	return rows, err
}

// waits describes what the cluster's sessions are waiting for.
func (w *concurrentRun) waits() string {
	ctx, cancel := context.WithTimeout(w.ctx, wait.Limit)
	defer cancel()
	conn, err := pgconn.Connect(ctx, w.cluster.Nodes[0].URL())
	if err != nil {
		return err.Error()
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, `SELECT format('%s blocked by %s, %s since %s: %s', pid, pg_blocking_pids(pid),
		state,
		query_start, left(query, 100)) FROM pg_stat_activity WHERE state <> 'idle'`).ReadAll()
	if err != nil {
		return err.Error()
	}
	var lines []string
	for _, row := range results[0].Rows {
		lines = append(lines, "\t"+string(row[0]))
	}
	return strings.Join(lines, "\n")
}

// sqlState returns the SQLSTATE of an error: "" for nil, and "lost" if the server has sent none.
func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	} else if err != nil {
		return "lost"
	}
	return ""
}

// try runs statements until one fails, and returns its SQLSTATE. An error that is not among the allowed ones is a
// finding, as is a deadlock that the server could only suspect because a wait was missing from its graph.
func (s *randomSession) try(allowed []string, statements ...string) string {
	for _, statement := range statements {
		if _, err := s.exec(statement); err != nil {
			e, _ := errors.AsType[*pgconn.PgError](err)
			if e != nil && (!slices.Contains(allowed, e.Code) || strings.Contains(e.Detail, "not registered")) {
				s.report("unexpected error "+e.Code, "%v %s", err, e.Detail)
			}
			return sqlState(err)
		}
	}
	return ""
}

// must runs statements that cannot fail, and reports whether they did not.
func (s *randomSession) must(statements ...string) bool { return s.try(nil, statements...) == "" }

// rollback ends the open transaction, if there is one.
func (s *randomSession) rollback() {
	if s.conn != nil && s.conn.TxStatus() != 'I' {
		s.must("ROLLBACK")
	}
}

// numbers runs a statement of a read-only transaction, and returns its first column. Any error is a finding.
func (s *randomSession) numbers(query string) (all []int64, ok bool) {
	rows, err := s.exec(query)
	if err != nil {
		if code := sqlState(err); code != "lost" {
			s.report("a read-only transaction fails with "+code, "%v", err)
		}
		return nil, false
	}
	for _, row := range rows {
		n, _ := strconv.ParseInt(row[0], 10, 64)
		all = append(all, n)
	}
	return all, true
}

// sum is numbers for the sum of the first column.
func (s *randomSession) sum(query string) (sum int64, ok bool) {
	all, ok := s.numbers(query)
	for _, n := range all {
		sum += n
	}
	return sum, ok
}

// expect reports a finding of the given kind unless the query's first column has the wanted sum.
func (s *randomSession) expect(query string, want int64, kind string) {
	if got, ok := s.sum(query); ok && got != want {
		s.report(kind, "%s yields %d, want %d", query, got, want)
	}
}

func (s *randomSession) oneOf(choices ...string) string { return choices[s.random.IntN(len(choices))] }

func (s *randomSession) level() string {
	return s.oneOf("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
}

// linger lets other sessions run, for up to the given time.
//
// It uses real time to vary the interleaving.
func (s *randomSession) linger(limit time.Duration) {
	time.Sleep(time.Duration(s.random.Int64N(int64(limit))))
}
