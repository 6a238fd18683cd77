package pgwire

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/analyze"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/statistics"
	"github.com/cairndb/cairn/txn"
)

// BenchmarkBesideAnalysis has four clients read single rows as fast as they can, while their table is
// analyzed again and again at the pace of the job that keeps statistics fresh. That stands still in
// every other of many short turns, for the machine's moods change within seconds. It reports how many
// times as long the clients' p99 is in the others:
//
//	make bench-analysis
func BenchmarkBesideAnalysis(b *testing.B) {
	if testing.Short() {
		b.Skip("it takes minutes")
	}
	const rows, analyses, turn = 500_000, 6, 100 * time.Millisecond
	s := newStack(b, nil)
	clients := []*pgx.Conn{s.connect(b, ""), s.connect(b, ""), s.connect(b, ""), s.connect(b, "")}
	code(b, clients[0], "create table t (k int primary key, v text)")
	copyIn(b, clients[0], "t", lines(0, rows))
	code(b, clients[0], "analyze t")
	request := &analyze.Request{
		Table: tableOf(b, s, clients[0], "t"), Target: statistics.DefaultTarget, DB: s.db, Live: rows,
	}

	start := time.Now()
	var ended atomic.Bool
	var reading sync.WaitGroup
	var took [2][4][]time.Duration // beside the analysis, and alone; by client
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
		err := s.db.Run(b.Context(), txn.Options{ReadOnly: true}, func(ctx context.Context, x *txn.Txn) error {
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
	b.Logf("p99 %s alone, %s beside the analysis, in %d turns", p99[1], p99[0], time.Since(start)/turn)
	b.ReportMetric(float64(p99[0])/float64(p99[1]), "p99-times")
}

func tableOf(t testing.TB, s *stack, c *pgx.Conn, name string) (table *catalog.Table) {
	var id catalog.ID
	if _, err := fmt.Sscan(all(t, c, "select '"+name+"'::regclass::oid"), &id); err != nil {
		t.Fatal(err)
	}
	err := s.catalog.Run(t.Context(), "test", catalog.Names{}, func(ctx context.Context, x *catalog.Transaction) error {
		r, err := x.RelationByID(ctx, id)
		table, _ = r.(*catalog.Table)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// TestAnalysisIsNotDoneTwice: a job that ANALYZE has overtaken reads nothing.
func TestAnalysisIsNotDoneTwice(t *testing.T) {
	s := newStack(t, nil)
	c := s.connect(t, "")
	code(t, c, "create table t (k int primary key)")
	code(t, c, "insert into t select generate_series(1, 1000)")
	code(t, c, "analyze t")
	id := tableOf(t, s, c, "t").ID
	payload, _ := json.Marshal(analyze.Payload{Table: id})
	if err := analyze.Job(s.db, s.catalog)(t.Context(), &jobs.Job{Payload: payload}); err != nil {
		t.Fatal(err)
	}
	if tally, err := s.catalog.ReadTally(t.Context(), id); err != nil || tally.Analyses != 1 ||
		tally.AutoAnalyses != 0 || tally.Job != 0 {
		t.Errorf("%+v, %v", tally, err)
	}
}
