//go:build integration

package vacuum_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/vacuum/analyze"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/txn"
)

// BenchmarkLatencyDuringAnalyze measures how automatic statistics collection affects latency. Four clients read single
// rows as fast as they can while their table is analyzed repeatedly, throttled like the background job. The analysis is
// paused in every second of many short periods, because the machine's speed varies within seconds. The benchmark
// reports the ratio of the clients' p99 latency with and without the analysis:
//
//	make bench NAME=analysis
func BenchmarkLatencyDuringAnalyze(b *testing.B) {
	if testing.Short() {
		b.Skip("it takes minutes")
	}
	const rows, analyses, turn = 500_000, 6, 100 * time.Millisecond
	s := sqlscript.StartNode(b)
	clients := []*pgx.Conn{s.Connect(b, ""), s.Connect(b, ""), s.Connect(b, ""), s.Connect(b, "")}
	sqltest.Rows(b, clients[0], "create table t (k int primary key, v text)")
	sqltest.Rows(b, clients[0], fmt.Sprintf("insert into t select k, 'v' || k from generate_series(0, %d) k", rows-1))
	sqltest.Rows(b, clients[0], "analyze t")
	request := &analyze.Request{
		Table: sqltest.TableOf(b, s, clients[0], "t"), Target: statistics.DefaultTarget, DB: s.DB, Live: rows,
	}

	start := time.Now()
	var ended atomic.Bool
	var reading sync.WaitGroup
	var took [2][4][]time.Duration // latencies with and without the analysis, by client
	for i, c := range clients {
		reading.Go(func() {
			for !ended.Load() && !b.Failed() {
				began := time.Since(start)
				if _, err := c.Exec(b.Context(), "select v from t where k = $1", rand.IntN(rows)); err != nil {
					b.Error(err)
				}
				took[began/turn%2][i] = append(took[began/turn%2][i], time.Since(start)-began)
			}
		})
	}
	pace := analyze.Paced(b.Context())
	request.Yield = func() {
		pace()
		if at := time.Since(start); at/turn%2 == 1 {
			time.Sleep(turn - at%turn)
			pace = analyze.Paced(b.Context())
		}
	}
	for range analyses {
		err := s.DB.Run(b.Context(), txn.Options{ReadOnly: true}, func(ctx context.Context, x *txn.Txn) error {
			request.Read = x.Send
			_, err := analyze.Run(ctx, request)
			return err
		})
		if err != nil {
			b.Error(err)
		}
	}
	ended.Store(true)
	reading.Wait()
	var p99 [2]time.Duration
	for i := range took {
		sorted := slices.Sorted(slices.Values(slices.Concat(took[i][:]...)))
		p99[i] = sorted[len(sorted)*99/100]
	}
	b.Logf("p99 %s alone, %s during the analysis, over %d periods", p99[1], p99[0], time.Since(start)/turn)
	b.ReportMetric(float64(p99[0])/float64(p99[1]), "p99-times")
}

// TestAnalysisIsNotDoneTwice checks that a statistics job does nothing if a manual ANALYZE has already run.
func TestAnalysisIsNotDoneTwice(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	sqltest.Rows(t, c, "create table t (k int primary key)")
	sqltest.Rows(t, c, "insert into t select generate_series(1, 1000)")
	sqltest.Rows(t, c, "analyze t")
	id := sqltest.TableOf(t, s, c, "t").ID
	payload, _ := json.Marshal(analyze.Payload{Table: id})
	if err := analyze.Job(s.DB, s.Catalog, nil, nil)(t.Context(), &jobs.Job{Payload: payload}); err != nil {
		t.Fatal(err)
	}
	if tally, err := s.Catalog.ReadRowCounters(t.Context(), id); err != nil || tally.Analyses != 1 ||
		tally.AutoAnalyses != 0 || tally.Job != 0 {
		t.Errorf("%+v, %v", tally, err)
	}
}

// TestAutoAnalyze checks that a newly filled table is analyzed automatically, and that statements are then replanned
// with the new statistics.
func TestAutoAnalyze(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	for _, text := range []string{
		"CREATE TABLE facts (id INT PRIMARY KEY, kind INT, value TEXT)",
		"CREATE INDEX facts_kind ON facts (kind)",
		"INSERT INTO facts SELECT i, CASE WHEN i < 10 THEN i ELSE 100 END, 'x' FROM generate_series(0, 4999) AS i",
		"PREPARE q (int) AS SELECT * FROM facts WHERE kind = $1",
	} {
		if _, err := c.Exec(t.Context(), text); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	wait.Until(t, "the table is analyzed", func() bool {
		return sqltest.Rows(t, c, "SELECT autoanalyze_count FROM pg_stat_user_tables WHERE relname = 'facts'") != "0"
	})
	sqltest.Script(t, c, `
		SELECT n_live_tup FROM pg_stat_user_tables WHERE relname = 'facts' -> (5000)
		SELECT most_common_vals::text FROM pg_stats WHERE tablename = 'facts' AND attname = 'kind' -> ({100})`)
	rare, frequent := sqltest.Explain(t, c, "EXECUTE q (3)"), sqltest.Explain(t, c, "EXECUTE q (100)")
	if !strings.Contains(rare, "facts_kind") || !strings.Contains(frequent, "Seq Scan") {
		t.Errorf("rare values are found by\n%s\nfrequent ones by\n%s", rare, frequent)
	}
}

// TestAnalyzeLargeTable checks that sampling a large table gives nearly exact statistics.
func TestAnalyzeLargeTable(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	if _, err := c.Exec(t.Context(), "CREATE TABLE large (id INT PRIMARY KEY, part INT, name TEXT)"); err != nil {
		t.Fatal(err)
	}
	const count = 400_000
	rows := pgx.CopyFromSlice(count, func(i int) ([]any, error) {
		return []any{i, i * 7919 % 1000, fmt.Sprint("name ", i/10)}, nil
	})
	if _, err := c.CopyFrom(t.Context(), pgx.Identifier{"large"}, []string{"id", "part", "name"}, rows); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Exec(t.Context(), "ANALYZE large"); err != nil {
		t.Fatal(err)
	}
	near := func(what, query string, want, factor float64) {
		t.Helper()
		var got float64
		if err := c.QueryRow(t.Context(), query).Scan(&got); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		t.Logf("%s: %g of %g", what, got, want)
		if got/want > factor || want/got > factor {
			t.Errorf("%s is %g, not about %g", what, got, want)
		}
	}
	near("the number of rows", "SELECT reltuples FROM pg_class WHERE relname = 'large'", count, 1.1)
	near("the number of ids", "SELECT -n_distinct FROM pg_stats WHERE tablename = 'large' AND attname = 'id'", 1, 1.2)
	near("the number of parts", "SELECT n_distinct FROM pg_stats WHERE tablename = 'large' AND attname = 'part'",
		1000, 1.1)
	near("the number of names", "SELECT n_distinct FROM pg_stats WHERE tablename = 'large' AND attname = 'name'",
		-0.1, 1.3)
	near("the median",
		"SELECT (histogram_bounds)[51]::int FROM pg_stats WHERE tablename = 'large' AND attname = 'id'", count/2, 1.1)
}
