package pgwire

import (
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
)

// BenchmarkBesideAnalysis has four clients read single rows as fast as they can, by turns alone and
// while the job runs that keeps their table's statistics fresh. It reports the median of how many
// times as long their p99 is then:
//
//	make bench-analysis
func BenchmarkBesideAnalysis(b *testing.B) {
	if testing.Short() {
		b.Skip("it takes minutes")
	}
	const rows, turns = 500_000, 7
	const alone = 6 * time.Second // a job waits until its table's last change is 5 s old
	s := newStack(b, nil)
	clients := []*pgx.Conn{s.connect(b, ""), s.connect(b, ""), s.connect(b, ""), s.connect(b, "")}
	code(b, clients[0], "create table t (k int primary key, v text)")
	copyIn(b, clients[0], "t", lines(0, rows))
	code(b, clients[0], "analyze t")
	var table catalog.ID
	if _, err := fmt.Sscan(all(b, clients[0], "select 't'::regclass::oid"), &table); err != nil {
		b.Fatal(err)
	}
	payload, _ := json.Marshal(analyze.Payload{Table: table})
	p99While := func(wait func()) time.Duration {
		var ended atomic.Bool
		var reading sync.WaitGroup
		took := make([][]time.Duration, len(clients))
		for i, c := range clients {
			reading.Go(func() {
				for !ended.Load() && !b.Failed() {
					began := time.Now()
					if _, err := c.Exec(b.Context(), "select v from t where k = $1", rand.IntN(rows)); err != nil {
						b.Error(err)
					}
					took[i] = append(took[i], time.Since(began))
				}
			})
		}
		wait()
		ended.Store(true)
		reading.Wait()
		sorted := slices.Sorted(slices.Values(slices.Concat(took...)))
		return sorted[len(sorted)*99/100]
	}
	var ratios []float64
	for range turns {
		before, began := p99While(func() { time.Sleep(alone) }), time.Now()
		during := p99While(func() {
			if err := analyze.Job(s.db, s.catalog)(b.Context(), &jobs.Job{Payload: payload}); err != nil {
				b.Error(err)
			}
		})
		b.Logf("p99 %s alone, %s during %s of analysis", before, during, time.Since(began).Round(100*time.Millisecond))
		ratios = append(ratios, float64(during)/float64(before))
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[turns/2], "p99-times")
}
