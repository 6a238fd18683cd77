package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/cmd/workload"
	"github.com/cairndb/cairn/test/harness/usage"
)

//go:embed introductions/scale-out.md
var scaleOutIntroduction string

//go:embed introductions/distributed-queries.md
var distributedQueriesIntroduction string

// introductions/scale-out.md describes the workload.
const (
	scaleOutRanges = 36
	scaleOutRate   = 360 // transactions per second, which two cores sustain with nine nodes
)

var (
	scaleOutSizes   = []int{3, 5, 9}
	scaleOutScripts = []script{selectOnly, simpleUpdate}
)

// work is the processor time of each node.
type work []time.Duration

func (w work) total() (sum time.Duration) {
	for _, d := range w {
		sum += d
	}
	return sum
}

// busiest returns the largest share of one node.
func (w work) busiest() float64 { return slices.Max(w).Seconds() / max(w.total().Seconds(), 1e-9) }

// workDuring measures the processor time that each node uses while f runs.
func (s *server) workDuring(f func()) work {
	w := make(work, len(s.pids()))
	for _, sign := range []time.Duration{-1, 1} {
		for i, pid := range s.pids() {
			used, err := usage.CPU(pid)
			s.owner.check(err)
			w[i] += sign * used
		}
		if sign < 0 {
			f()
		}
	}
	return w
}

// scaleOutPoint is the result of one script on one cluster size.
type scaleOutPoint struct {
	nodes        int
	script       string
	microseconds float64 // of processor time per transaction
	busiest      float64
	remark       string
}

// scaleOut measures clusters of several sizes, and writes the page and its chart.
func (m *measurement) scaleOut() error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/scale-out.md"
	}
	var points []scaleOutPoint
	page := scaleOutIntroduction + measuredOn() +
		"\n![Processor time and the busiest node's share](scale-out.svg)\n\n" +
		"| script | nodes | CPU per transaction, µs | busiest node's share | even share | |\n" +
		"|---|--:|--:|--:|--:|---|\n"
	for _, measure := range []func(*server) []scaleOutPoint{growingTPCC, fixedTPCC, scaleOutPgbench} {
		for _, nodes := range scaleOutSizes {
			o := &owner{log: m.log}
			err := o.attempt(func() {
				measured := measure(startCairn(o, nodes))
				points = append(points, measured...)
				o.Logf("%+v", measured)
			})
			if o.end(); err != nil {
				return err
			}
		}
	}
	slices.SortStableFunc(points, func(a, b scaleOutPoint) int { return strings.Compare(b.script, a.script) })
	for _, p := range points {
		page += fmt.Sprintf("| `%s` | %d | %.0f | %.0f%% | %.0f%% | %s |\n", p.script, p.nodes, p.microseconds,
			100*p.busiest, 100/float64(p.nodes), p.remark)
	}
	return errors.Join(os.WriteFile(m.out, []byte(page), 0o644),
		os.WriteFile(strings.TrimSuffix(m.out, ".md")+".svg", []byte(scaleOutChart(points)), 0o644))
}

func measuredOn() string {
	return fmt.Sprintf("\nMeasured on %s on %s. The load average at the start was %.1f.\n",
		time.Now().UTC().Format(time.DateOnly), describe(), loadAverage())
}

func scaleOutPgbench(s *server) (points []scaleOutPoint) {
	s.owner.check(loadSpreadPgbench(context.Background(), s, scaleOutRanges))
	s.settle(context.Background())
	for _, script := range scaleOutScripts {
		points = append(points, measureScaleOut(s, script))
	}
	return points
}

// measureScaleOut runs a script through all nodes at once, first to warm up and then to measure.
func measureScaleOut(s *server, script script) scaleOutPoint {
	ctx, counts := context.Background(), make([]int64, len(s.urls))
	run := func(d time.Duration) {
		var clients errgroup.Group
		for i, url := range s.urls {
			clients.Go(func() error {
				one, err := pgbench("-b", script.builtin, "-M", "prepared", "-R",
					strconv.Itoa(scaleOutRate/len(s.urls)))(ctx, &server{urls: []string{url}}, 2, d)
				counts[i] = one.count
				return err
			})
		}
		s.owner.check(clients.Wait())
	}
	run(longRun / 4)
	w, transactions := s.workDuring(func() { run(longRun) }), int64(0)
	for _, count := range counts {
		transactions += count
	}
	p := scaleOutPoint{
		nodes: len(s.urls), script: script.name, busiest: w.busiest(),
		microseconds: float64(w.total().Microseconds()) / float64(transactions),
	}
	conn, err := pgx.Connect(ctx, s.url())
	s.owner.check(err)
	defer conn.Close(ctx)
	s.owner.check(conn.QueryRow(ctx, `SELECT format('busiest range: %s, %s%% of all requests',
			CASE WHEN start_key = '/min' THEN 'the first range' ELSE substring(start_key FROM 'public\.(\w+)') END,
			round(100 * rate / sum(rate) OVER ()))
		FROM (SELECT start_key, reads_per_second + writes_per_second AS rate FROM cairn.ranges) r
		ORDER BY rate DESC LIMIT 1`).Scan(&p.remark))
	return p
}

// scaleOutChart returns an SVG chart with a row for each point: a bar for its processor time, and one for its busiest
// node with a mark at the even share.
func scaleOutChart(points []scaleOutPoint) string {
	const top, rowHeight, timeLeft, shareLeft, width = 40, 26, 190, 510, 240
	most := 1.0
	for _, p := range points {
		most = max(most, p.microseconds)
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="840" height="%d" font-family="sans-serif" `+
		`font-size="13">`+"\n"+`<rect width="100%%" height="100%%" fill="white"/>`+"\n", top+rowHeight*len(points)+10)
	label := func(x float64, y int, text string) {
		fmt.Fprintf(&b, `<text x="%.0f" y="%d">%s</text>`+"\n", x, y, text)
	}
	drawBar := func(x float64, y int, length float64, color, text string) {
		fmt.Fprintf(&b, `<rect x="%.0f" y="%d" width="%.0f" height="18" fill="%s"/>`+"\n", x, y, length, color)
		label(x+length+6, y+14, text)
	}
	label(timeLeft, 24, "Processor time per transaction")
	label(shareLeft, 24, "Busiest node's share (line: even share)")
	for i, p := range points {
		y := top + i*rowHeight
		label(10, y+14, fmt.Sprintf("%s, %d nodes", p.script, p.nodes))
		drawBar(timeLeft, y, width*p.microseconds/most, "#3b7ea1", fmt.Sprintf("%.0f µs", p.microseconds))
		drawBar(shareLeft, y, 2*width*p.busiest, "#e0946f", fmt.Sprintf("%.0f%%", 100*p.busiest))
		fmt.Fprintf(&b, `<path d="M%d %dv22" stroke="black"/>`+"\n", shareLeft+2*width/p.nodes, y-2)
	}
	return b.String() + "</svg>\n"
}

// joinHeavy lists the TPC-H queries that join two large tables.
var joinHeavy = []int{3, 4, 5, 7, 8, 9, 10, 12, 13, 18, 21}

// distributedQueries measures how three nodes share the work of TPC-H's joins, and writes the page.
func (m *measurement) distributedQueries(scale float64) error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/distributed-queries.md"
	}
	o, ctx := &owner{log: m.log}, context.Background()
	defer o.end()
	page := distributedQueriesIntroduction + measuredOn() + fmt.Sprintf("The scale is %g.\n\n", scale) +
		"| query | gateway alone: ms | CPU, ms | busiest node | all nodes: ms | CPU, ms | busiest node |\n" +
		"|---|--:|--:|--:|--:|--:|--:|\n"
	err := o.attempt(func() {
		s := startCairn(o, 3)
		o.check(loadSpreadTPCH(ctx, s, scale))
		s.settle(ctx)
		conn, err := pgx.Connect(ctx, s.urls[0])
		o.check(err)
		defer conn.Close(ctx)
		run := func(number, workers int) (w work, took time.Duration) {
			began := time.Now()
			w = s.workDuring(func() {
				_, err := conn.Exec(ctx, fmt.Sprintf("SET max_parallel_workers_per_gather = %d; %s", workers,
					workload.TPCHQuery(number, scale)))
				o.check(err)
			})
			return w, time.Since(began)
		}
		for _, number := range slices.Repeat(joinHeavy, 3) { // The leases are balanced by this load meanwhile.
			run(number, 2)
		}
		var cells [2][]string
		for i, workers := range []int{2, 0} {
			for _, number := range joinHeavy {
				w, took := run(number, workers)
				cells[i] = append(cells[i],
					fmt.Sprintf("%d | %d | %.0f%%", took.Milliseconds(), w.total().Milliseconds(), 100*w.busiest()))
			}
		}
		for i, number := range joinHeavy {
			page += fmt.Sprintf("| %d | %s | %s |\n", number, cells[1][i], cells[0][i])
		}
	})
	if err != nil {
		return err
	}
	o.Logf("%s", page[strings.Index(page, "|"):])
	return os.WriteFile(m.out, []byte(page), 0o644)
}

func loadSpreadTPCH(ctx context.Context, s *server, scale float64) error {
	if err := tpch(scale, 0, tpchCondition{}).load(ctx, s); err != nil {
		return err
	}
	orders, parts, customers := int(6e6*scale), int(2e5*scale), int(1.5e5*scale)
	return s.spread(ctx, splitEvenly("TABLE lineitem", orders, 12), splitEvenly("TABLE orders", orders, 6),
		splitEvenly("TABLE partsupp", parts, 3), splitEvenly("TABLE part", parts, 3),
		splitEvenly("TABLE customer", customers, 3), splitEvenly("INDEX orders_o_custkey_idx", customers, 3),
		splitEvenly("INDEX lineitem_l_partkey_l_suppkey_idx", parts, 3))
}
