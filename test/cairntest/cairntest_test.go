package cairntest_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	_ "github.com/jackc/pgx/v5/stdlib"
	"go.uber.org/goleak"

	"github.com/cairndb/cairn/test/cairntest"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func connect(t testing.TB, url string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

func execute(t testing.TB, conn *pgx.Conn, text string) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), text); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

func number(t testing.TB, conn *pgx.Conn, text string) (n int) {
	t.Helper()
	if err := conn.QueryRow(t.Context(), text).Scan(&n); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return n
}

func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return fmt.Sprint(err)
}

// runEventually repeats an idempotent statement on new connections until it succeeds.
func runEventually(t *testing.T, url, text string) {
	t.Helper()
	wait.Until(t, text+" succeeds", func() bool {
		conn, err := pgx.Connect(t.Context(), url)
		if err != nil {
			return false
		}
		defer conn.Close(t.Context())
		_, err = conn.Exec(t.Context(), text)
		return err == nil
	})
}

func TestAnyNodeMayBeKilledAtOnce(t *testing.T) {
	t.Parallel()
	for victim := range tier.Pick(1, 3, 3) {
		t.Run(fmt.Sprint(victim), func(t *testing.T) {
			t.Parallel()
			c := cairntest.Start(t, cairntest.Options{Nodes: 3})
			n := c.Node(victim)
			conn := connect(t, n.URL())
			n.Kill()
			if err := conn.Ping(t.Context()); err == nil || errors.As(err, new(*pgconn.PgError)) {
				t.Errorf("the client of a killed node got %v instead of a broken connection", err)
			}
			if _, err := pgx.Connect(t.Context(), n.URL()); err == nil || !strings.Contains(err.Error(), "refused") {
				t.Errorf("connecting to a killed node: %v", err)
			}
			runEventually(t, c.URL(), "CREATE TABLE IF NOT EXISTS t AS SELECT 7")
			n.Restart()
			if got := number(t, connect(t, n.URL()), "TABLE t"); got != 7 {
				t.Errorf("the restarted node read %d", got)
			}
		})
	}
}

func TestDataSurvivesKillingAllNodes(t *testing.T) {
	t.Parallel()
	for _, o := range []cairntest.Options{{Nodes: 1}, {Nodes: 3, Dir: t.TempDir()}} {
		t.Run(fmt.Sprint(o.Nodes), func(t *testing.T) {
			t.Parallel()
			c := cairntest.Start(t, o)
			execute(t, connect(t, c.URL()), "CREATE TABLE t AS SELECT 7")
			for i := range o.Nodes {
				c.Node(i).Kill()
			}
			for i := range o.Nodes {
				c.Node(i).Restart()
			}
			if o.Dir != "" {
				if err := c.Close(); err != nil {
					t.Fatal(err)
				}
				if _, err := cairntest.New(cairntest.Options{Dir: o.Dir}); err == nil {
					t.Fatal("one node started with the stores of three")
				}
				c = cairntest.Start(t, o)
			}
			db, err := sql.Open("pgx", c.URL())
			if err != nil {
				t.Fatal(err)
			}
			defer db.Close()
			var got int
			if err := db.QueryRow("TABLE t").Scan(&got); err != nil || got != 7 {
				t.Errorf("read %d, error %v", got, err)
			}
		})
	}
}

func TestNoAcknowledgedWriteIsLostWhileNodesRestart(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c := cairntest.Start(t, cairntest.Options{Nodes: 3})
	execute(t, connect(t, c.URL()), "CREATE TABLE t (n serial PRIMARY KEY)")
	ctx, stop := context.WithCancel(t.Context())
	var acknowledged atomic.Int64
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	for i := range 3 {
		writers.Go(func() {
			for ; ctx.Err() == nil; wait.Pause() {
				conn, err := pgx.Connect(ctx, c.Node(i).URL())
				if err != nil {
					continue
				}
				for ; err == nil; wait.Pause() {
					if _, err = conn.Exec(ctx, "INSERT INTO t DEFAULT VALUES"); err == nil {
						acknowledged.Add(1)
					}
				}
				conn.Close(ctx)
			}
		})
	}
	for i := range 3 {
		before := acknowledged.Load()
		wait.Until(t, "the writers make progress", func() bool { return acknowledged.Load() > before+20 })
		c.Node(i).Restart()
	}
	stop()
	writers.Wait()
	if rows := number(t, connect(t, c.URL()), "SELECT count(*) FROM t"); int64(rows) < acknowledged.Load() {
		t.Errorf("%d rows after %d acknowledged insertions", rows, acknowledged.Load())
	}
}

func TestOnlyTheMajorityWritesDuringAPartition(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c := cairntest.Start(t, cairntest.Options{Nodes: 3})
	minority := connect(t, c.Node(0).URL())
	execute(t, minority, "CREATE TABLE t (n int PRIMARY KEY)")
	c.Partition(0)
	runEventually(t, c.Node(1).URL(), "INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING")
	if _, err := minority.Exec(t.Context(), "SET statement_timeout = 200; INSERT INTO t VALUES (2)"); err == nil {
		t.Error("a node wrote without a quorum")
	}
	c.Heal()
	runEventually(t, c.Node(0).URL(), "SELECT 1 / count(*) FROM t WHERE n = 1")
}

func TestClockSkew(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c := cairntest.Start(t, cairntest.Options{Nodes: 3})
	n := c.Node(2)
	conn := connect(t, n.URL())
	ahead := func() time.Duration {
		before := time.Now()
		var now time.Time
		if err := conn.QueryRow(t.Context(), "SELECT now()").Scan(&now); err != nil {
			t.Fatal(err)
		}
		return now.Sub(before)
	}
	n.SkewClock(300 * time.Millisecond)
	wait.Until(t, "now() follows a small skew", func() bool { return ahead() > 200*time.Millisecond })
	n.SkewClock(2 * time.Hour)
	if ahead() > time.Hour {
		t.Error("now() follows one wrong clock of three")
	}
	c.Node(0).SkewClock(2 * time.Hour)
	wait.Until(t, "now() follows the majority", func() bool { return ahead() > time.Hour })
}

// TestTimesOfDayAfterACorrection checks the features that take a time, while timestamps are a day ahead of it.
func TestTimesOfDayAfterACorrection(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c, backups := cairntest.Start(t, cairntest.Options{}), t.TempDir()
	conn := connect(t, c.URL())
	text := func(conn *pgx.Conn, query string) (result string) {
		t.Helper()
		if err := conn.QueryRow(t.Context(), "SELECT ("+query+")::text").Scan(&result); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return result
	}
	job := func(conn *pgx.Conn, call string) { text(conn, "cairn.await_job("+text(conn, call)+")") }
	backup := "cairn.backup('" + backups + "', database => 'postgres')"
	execute(t, conn, "CREATE TABLE t AS SELECT 1 AS n")
	job(conn, backup)
	c.Node(0).SkewClock(24 * time.Hour)
	execute(t, conn, "UPDATE t SET n = 2")
	c.Node(0).SkewClock(0)
	execute(t, conn, "UPDATE t SET n = 3")
	then := "'" + text(conn, "now()") + "'"
	execute(t, conn, "UPDATE t SET n = 4")
	job(conn, backup)

	other := connect(t, cairntest.Start(t, cairntest.Options{}).URL())
	job(other, "cairn.restore('"+backups+"', tables => '{t}', as_of => "+then+")")
	past, restored := text(conn, "SELECT n FROM t FOR SYSTEM_TIME AS OF "+then), text(other, "TABLE t")
	if past != "3" || restored != "3" || text(other, "now() > "+then) != "true" {
		t.Errorf("at %s, the history has %s and the backup has %s", then, past, restored)
	}
}

func TestFailNextCommit(t *testing.T) {
	t.Parallel()
	c := cairntest.Start(t, cairntest.Options{})
	conn, ctx := connect(t, c.URL()), t.Context()
	execute(t, conn, `CREATE TABLE t (id serial PRIMARY KEY, n int);
		CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN INSERT INTO t (n) VALUES (1); COMMIT; END'`)
	const insert = "INSERT INTO t (n) VALUES ($1)"
	run := func(text string, arguments ...any) error {
		_, err := conn.Exec(ctx, text, arguments...)
		return err
	}
	ways := map[string]func() error{
		"simple":    func() error { return run("INSERT INTO t (n) VALUES (1)") },
		"extended":  func() error { return run(insert, 1) },
		"procedure": func() error { return run("CALL p()") },
		"block": func() error {
			return pgx.BeginFunc(ctx, conn, func(pgx.Tx) error { return run(insert, 1) })
		},
		"pipeline": func() error {
			var batch pgx.Batch
			batch.Queue(insert, 1)
			batch.Queue("SELECT 1")
			return conn.SendBatch(ctx, &batch).Close()
		},
		"copy": func() error {
			_, err := conn.CopyFrom(ctx, pgx.Identifier{"t"}, []string{"n"}, pgx.CopyFromRows([][]any{{1}}))
			return err
		},
	}
	for _, f := range []struct {
		fault cairntest.Fault
		state string
		rows  int
	}{
		{cairntest.SerializationFailure, "40001", 0},
		{cairntest.UnknownRolledBack, "40003", 0},
		{cairntest.UnknownCommitted, "40003", 1},
	} {
		for name, write := range ways {
			c.FailNextCommit(f.fault)
			before := number(t, conn, "SELECT count(*) FROM t") // A read does not use up the fault.
			state := sqlState(write())
			if rows := number(t, conn, "SELECT count(*) FROM t") - before; state != f.state || rows != f.rows {
				t.Errorf("fault %d, %s: %s and %d rows", f.fault, name, state, rows)
			}
			if err := write(); err != nil {
				t.Errorf("fault %d, %s: the next commit failed too: %v", f.fault, name, err)
			}
		}
		c.FailNextCommit(f.fault)
		state := sqlState(run("CREATE TABLE created ()"))
		if n := number(t, conn, "SELECT count(to_regclass('created'))"); state != f.state || n != f.rows {
			t.Errorf("fault %d, CREATE TABLE: %s and %d tables", f.fault, state, n)
		}
	}
}

func TestBackgroundWorkTakesNoFault(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	source, c := cairntest.Start(t, cairntest.Options{}), cairntest.Start(t, cairntest.Options{})
	publisher, conn := connect(t, source.URL()), connect(t, c.URL())
	execute(t, publisher, "CREATE TABLE t (n int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t")
	execute(t, conn, "CREATE TABLE t (n int PRIMARY KEY)")
	execute(t, conn, "CREATE SUBSCRIPTION s CONNECTION '"+source.URL()+"' PUBLICATION p")
	c.FailNextCommit(cairntest.SerializationFailure)
	execute(t, publisher, "INSERT INTO t VALUES (1)")
	wait.Until(t, "the row is replicated", func() bool { return number(t, conn, "SELECT count(*) FROM t") == 1 })
	if _, err := conn.Exec(t.Context(), "INSERT INTO t VALUES (2)"); sqlState(err) != "40001" {
		t.Errorf("the client got %v", err)
	}
}

func TestMistakesAreErrors(t *testing.T) {
	t.Parallel()
	for _, o := range []cairntest.Options{{Nodes: -1}, {Nodes: 2}, {Nodes: 10}, {Dir: "/dev/null/stores"}} {
		if _, err := cairntest.New(o); err == nil {
			t.Errorf("a cluster started with %+v", o)
		}
	}
	c, err := cairntest.New(cairntest.Options{})
	if err != nil {
		t.Fatal(err)
	}
	c.FailNextCommit(cairntest.UnknownCommitted)
	if c.Close() == nil {
		t.Error("a fault that met no commit was not reported")
	}
	if c.Node(0).Restart(); c.Node(0).Running() {
		t.Error("a node of a closed cluster has restarted")
	}
}

// BenchmarkStart measures the time until a new cluster has answered its first query.
func BenchmarkStart(b *testing.B) {
	for _, nodes := range []int{1, 3} {
		for _, storage := range []string{"memory", "disk"} {
			b.Run(fmt.Sprintf("nodes=%d/%s", nodes, storage), func(b *testing.B) {
				var closing time.Duration
				for b.Loop() {
					o := cairntest.Options{Nodes: nodes}
					if storage == "disk" {
						o.Dir = b.TempDir()
					}
					c := cairntest.Start(b, o)
					number(b, connect(b, c.URL()), "SELECT 1")
					b.StopTimer()
					began := time.Now()
					if err := c.Close(); err != nil {
						b.Fatal(err)
					}
					closing += time.Since(began)
					b.StartTimer()
				}
				b.ReportMetric(closing.Seconds()*1000/float64(b.N), "ms/close")
			})
		}
	}
}
