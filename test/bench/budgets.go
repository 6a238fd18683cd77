package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/cmd/workload"
	"github.com/cairndb/cairn/test/cluster"
)

const (
	heavyQueries = 32
	budgetRounds = 3
	budgetRows   = 300_000
	// readInterval is the pause between two point reads.
	readInterval = time.Millisecond
)

var heavyStatements = []string{
	"SELECT count(DISTINCT md5(note)) FROM items",
	"SELECT a.kind, count(*) FROM items a JOIN items b USING (note) GROUP BY 1 ORDER BY 2 DESC LIMIT 1",
	"SELECT max(n) FROM (SELECT rank() OVER (PARTITION BY kind ORDER BY note) AS n FROM items) ranked",
	"SELECT count(*) FROM items WHERE note ~ '(a.*b|c.*d).*[0-9]{6}$'",
}

// budgetPhase is one condition under which the point reads are measured.
type budgetPhase struct {
	name            string
	queries, share  int
	latencies       workload.Histogram
	computed, spent time.Duration
}

// budgets measures the point reads of one role beside the heavy queries of another, and writes the page and its chart.
func (m *measurement) budgets() error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/budgets.md"
	}
	phases := []*budgetPhase{{name: "no heavy queries"}}
	for _, share := range []int{5, 10, 25, 50} {
		name := fmt.Sprintf("budget_cpu_percent = %d", share)
		phases = append(phases, &budgetPhase{name: name, queries: heavyQueries, share: share})
	}
	phases = append(phases, &budgetPhase{name: "no budget", queries: heavyQueries})
	o, load := &owner{log: m.log}, loadAverage()
	defer o.end()
	err := o.attempt(func() {
		node := cluster.StartSingle(o, o.TempDir())
		_, err := node.Connect(o).Exec(context.Background(), fmt.Sprintf(`
			CREATE TABLE items (id int PRIMARY KEY, kind int, note text);
			INSERT INTO items SELECT i, i %% 1000, md5(i::text) FROM generate_series(1, %d) i; ANALYZE;
			CREATE ROLE reports LOGIN; GRANT SELECT ON items TO reports`, budgetRows))
		o.check(err)
		o.check(new(budgetPhase).measure(node.URL(), m.duration)) // The load leaves work in the background.
		for range budgetRounds {
			for _, p := range phases {
				o.check(p.measure(node.URL(), m.duration))
				fmt.Fprint(m.log, p.row(phases[0]))
			}
		}
	})
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(m.out, []byte(budgetsPage(phases, m.duration, load)), 0o644),
		os.WriteFile(strings.TrimSuffix(m.out, ".md")+".svg", []byte(budgetsChart(phases)), 0o644))
}

// measure adds the point reads of one round to p.
func (p *budgetPhase) measure(url string, d time.Duration) error {
	ctx := context.Background()
	reader, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer reader.Close(ctx)
	if _, err := reader.Exec(ctx, fmt.Sprint("ALTER ROLE reports SET budget_cpu_percent = ", p.share)); err != nil {
		return err
	}
	var heavy errgroup.Group
	for i := range p.queries {
		heavy.Go(func() error { return runHeavy(url, heavyStatements[i%len(heavyStatements)], d+time.Minute) })
	}
	time.Sleep(time.Second)
	err = p.read(ctx, reader, d)
	_, endErr := reader.Exec(ctx, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'reports'")
	return errors.Join(err, endErr, heavy.Wait())
}

func (p *budgetPhase) read(ctx context.Context, reader *pgx.Conn, d time.Duration) error {
	const computed = "SELECT coalesce(sum(cpu_time), 0) FROM cairn.role_budgets"
	var before, after float64
	err := reader.QueryRow(ctx, computed).Scan(&before)
	began := time.Now()
	for err == nil && time.Since(began) < d {
		time.Sleep(readInterval)
		sent := time.Now()
		err = reader.QueryRow(ctx, "SELECT note FROM items WHERE id = $1", 1+rand.IntN(budgetRows)).Scan(new(string))
		p.latencies.Add(time.Since(sent), 1)
	}
	err = errors.Join(err, reader.QueryRow(ctx, computed).Scan(&after))
	p.computed += time.Duration((after - before) * float64(time.Millisecond))
	p.spent += time.Since(began)
	return err
}

// runHeavy repeats a query until its session is terminated.
func runHeavy(url, query string, most time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), most)
	defer cancel()
	conn, err := pgx.Connect(ctx, url+"&user=reports")
	for err == nil {
		_, err = conn.Exec(ctx, query)
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == "57P01" {
		return nil
	}
	return err
}

func (p *budgetPhase) ratio(alone *budgetPhase) float64 {
	return float64(p.latencies.Quantile(0.99)) / float64(alone.latencies.Quantile(0.99))
}

func (p *budgetPhase) row(alone *budgetPhase) string {
	used := ""
	if p.share > 0 {
		used = fmt.Sprintf("%.1f%%", 100*float64(p.computed)/float64(p.spent)/float64(runtime.GOMAXPROCS(0)))
	}
	return fmt.Sprintf("| %s | %s | %d | %d | %d | %.2f |\n", p.name, used, p.latencies.Quantile(0.5).Microseconds(),
		p.latencies.Quantile(0.99).Microseconds(), p.latencies.Quantile(0.999).Microseconds(), p.ratio(alone))
}

func budgetsPage(phases []*budgetPhase, d time.Duration, load float64) string {
	var b strings.Builder
	fmt.Fprintf(&b, `# Budgets of roles

One role runs %d heavy queries at a time on one node: hash aggregates, joins, sorts and regular expressions over
%d rows. Another reads one random row of the same table, pauses for a millisecond, and reads the next. The clients
share the node's processors. Each condition is measured %d times for %v, in turns.

Measured on %s on %s. The load average at the start was %.1f.

![The 99th percentile of the point reads](budgets.svg)

| the first role has | its measured share | median, µs | p99, µs | p99.9, µs | p99 as a multiple |
|---|--:|--:|--:|--:|--:|
`, heavyQueries, budgetRows, budgetRounds, d, time.Now().Format(time.DateOnly), describe(), load)
	for _, p := range phases {
		b.WriteString(p.row(phases[0]))
	}
	return b.String()
}

func budgetsChart(phases []*budgetPhase) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="680" height="%d" font-family="sans-serif" `+
		`font-size="13">
<rect width="100%%" height="100%%" fill="white"/>
<text x="10" y="22">p99 of the point reads, as a multiple of that on an idle node (logarithmic scale)</text>
`, 45+28*len(phases))
	for i, p := range phases {
		y, ratio := 40+28*i, p.ratio(phases[0])
		width := max(30*math.Log2(2*ratio), 1)
		fmt.Fprintf(&b, `<text x="190" y="%d" text-anchor="end">%s</text>`+
			`<rect x="200" y="%d" width="%.0f" height="20" fill="#2f6fb3"/><text x="%.0f" y="%d">%.1f</text>`+"\n",
			y+15, p.name, y, width, 206+width, y+15, ratio)
	}
	return b.String() + "</svg>\n"
}
