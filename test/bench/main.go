// Command bench compares Cairn with PostgreSQL. It starts its own servers, runs the same workloads on them
// alternately, and writes the results to docs/benchmarks. The make targets bench-oltp, bench-tpch,
// bench-expressions and bench-routines run it.
//
//	workload families → start and load servers → alternate runs → results → page and chart
//
// A failed workload is recorded as such, and the others continue. The results are saved after each row, so an
// interrupted run can be resumed.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

// measurement holds the options of a run.
type measurement struct {
	families    []family
	nodes       []int
	clients     []int
	workloads   *regexp.Regexp // matched with "family/workload"
	duration    time.Duration
	repetitions int
	resume      bool
	out         string // path of the page, from which those of the chart and the results are derived
	page, chart func(*Results) string
	conclusion  func(*Results) string // returns the end of the output; may be nil
	log         io.Writer
}

func main() {
	m := measurement{
		conclusion: goalsTable,
		families:   slices.Concat(spreadFamilies, families, scalingFamilies),
		page:       page, chart: chart, log: os.Stdout,
	}
	nodes := flag.String("nodes", "1,3", "cluster sizes to measure")
	clients := flag.String("clients", "1,8,32", "client counts, for workloads that do not set their own")
	workloads := flag.String("workloads", "", "regular expression that selects family/workload names; see -list")
	flag.DurationVar(&m.duration, "duration", 3*time.Second, "how long each run of a workload takes, in whole seconds")
	flag.IntVar(&m.repetitions, "repetitions", 3, "number of runs on each server")
	flag.BoolVar(&m.resume, "resume", false,
		"skip the rows of the last run, if it had the same versions, machine and settings")
	flag.StringVar(&m.out, "out", "docs/benchmarks/oltp.md", "path of the generated page")
	quick := flag.Bool("quick", false,
		"take only a few minutes: one node, 8 clients, one run of 2 s, pgbench only")
	list := flag.Bool("list", false, "list the workloads and exit")
	render := flag.Bool("render", false, "only regenerate the page and its chart from the stored results")
	scale := flag.Float64("tpch", 0, "measure TPC-H at this scale instead, into docs/benchmarks/tpch.md")
	queries := flag.String("queries", "all", "with -tpch: numbers from 1 to 22")
	conditions := flag.String("conditions", "warm", "with -tpch: warm, cold or writers")
	limit := flag.Duration("limit", time.Minute, "with -tpch: how long a query may take")
	evaluate := flag.Bool("expressions", false,
		"measure expressions over a million rows instead, into docs/benchmarks/expressions.md")
	procedural := flag.Bool("routines", false,
		"measure PL/pgSQL functions and triggers instead, into docs/benchmarks/routines.md")
	schemas := flag.Bool("catalog", false,
		"measure schema changes and catalog queries instead, into docs/benchmarks/catalog.md")
	indexed := flag.Bool("indexes", false, "measure GIN and GiST indexes instead, into docs/benchmarks/indexes.md")
	embedded := flag.Int("vectors", 0, "search this many vectors instead, into docs/benchmarks/vectors.md")
	mapped := flag.Int("maps", 0, "search this many shapes instead, into docs/benchmarks/maps.md")
	branched := flag.Int("branches", 0, "copy databases of this many MiB instead, into docs/benchmarks/branches.md")
	shaped := flag.Bool("shapes", false, "measure typical statements instead, into docs/benchmarks/shapes.md")
	overload := flag.Bool("overload", false, "measure admission control instead, into docs/benchmarks/overload.md")
	budgets := flag.Bool("budgets", false, "measure the budgets of roles instead, into docs/benchmarks/budgets.md")
	backup := flag.Int("backup", 0, "measure backups of this many MiB instead, into docs/benchmarks/backup.md")
	archive := flag.Int("archive", 0,
		"measure archiving in phases of this many seconds, into docs/benchmarks/archive.md")
	scaleOut := flag.Bool("scale-out", false, "measure 3, 5 and 9 nodes instead, into docs/benchmarks/scale-out.md")
	peers := flag.Bool("peers", false, "compare with Galera and Patroni instead, into docs/benchmarks/peers.md")
	distributed := flag.Float64("distributed-queries", 0,
		"measure TPC-H at this scale on three nodes instead, into docs/benchmarks/distributed-queries.md")
	serial := flag.Int("serial", 0, "profile each workload for this many seconds, into docs/benchmarks/serial.md")
	var sustained sustainedSize
	flag.IntVar(&sustained.Megabytes, "sustained", 0,
		"write to a table of this many MB instead, into docs/benchmarks/sustained.md")
	flag.IntVar(&sustained.CacheMiB, "cache", 1024, "with -sustained: the cache of each server in MiB")
	flag.IntVar(&sustained.Seconds, "seconds", 1800, "with -sustained: how long the clients write")
	only := flag.String("server", "", "with -sustained: measure only Cairn or only PostgreSQL")
	flag.Parse()
	var run func() error
	switch {
	case *overload:
		run = m.overload
	case *budgets:
		run = m.budgets
	case *backup > 0:
		run = func() error { return m.backup(*backup) }
	case *archive > 0:
		run = func() error { return m.archive(*archive) }
	case *serial > 0:
		run = func() error { return m.serial(*serial) }
	case sustained.Megabytes > 0:
		run = func() error { return m.sustained(sustained, *only) }
	case *peers:
		run = m.peers
	case *scaleOut:
		run = m.scaleOut
	case *distributed > 0:
		run = func() error { return m.distributedQueries(*distributed) }
	}
	if run != nil {
		if err := run(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if *scale > 0 {
		numbers, err := workload.TPCHNumbers(*queries)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		c, ok := tpchConditions[*conditions]
		if !ok {
			fmt.Fprintln(os.Stderr, "-conditions must be warm, cold or writers")
			os.Exit(2)
		}
		m.ofQueries(tpch(*scale, *limit, c), c.introduction, c.page)
		*workloads = tpchPattern(numbers)
	}
	if *evaluate {
		m.ofQueries(expressions(*limit), expressionsIntroduction(), "docs/benchmarks/expressions.md")
	}
	if *procedural {
		m.ofQueries(routines(*limit), routinesIntroduction(), "docs/benchmarks/routines.md")
	}
	if *indexed {
		m.ofQueries(indexMethods(*limit), indexesIntroduction(), "docs/benchmarks/indexes.md")
	}
	if *shaped {
		m.ofQueries(shapes(*limit), shapesIntroduction, "docs/benchmarks/shapes.md")
	}
	if *mapped > 0 {
		m.ofQueries(spatialQueries(*mapped, *limit), mapsIntroduction, "docs/benchmarks/maps.md")
	}
	if *embedded > 0 {
		m.ofQueries(vectors(*embedded, *limit, m.log), vectorsIntroduction, "docs/benchmarks/vectors.md")
	}
	if *branched > 0 {
		m.ofQueries(family{}, branchesIntroduction, "docs/benchmarks/branches.md")
		m.families = branchFamilies(*branched)
	}
	if *schemas {
		m.ofQueries(family{}, catalogIntroduction, "docs/benchmarks/catalog.md")
		m.families = catalogFamilies()
	}
	if *list {
		for _, f := range m.families {
			for _, j := range f.workloads {
				fmt.Println(f.name + "/" + j.name)
			}
		}
		return
	}
	if *render {
		if err := m.render(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if *quick {
		defaults := map[string]string{
			"nodes": "1", "clients": "8", "duration": "2s", "repetitions": "1", "workloads": "^(pgbench|bulk)/",
		}
		flag.Visit(func(f *flag.Flag) { delete(defaults, f.Name) })
		for name, value := range defaults {
			if err := flag.Set(name, value); err != nil {
				panic(err) // The map names an unknown flag.
			}
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	var err [3]error
	m.nodes, err[0] = numbers(*nodes)
	m.clients, err[1] = numbers(*clients)
	m.workloads, err[2] = regexp.Compile(*workloads)
	if err := errors.Join(err[:]...); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if err := m.run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// ofQueries configures m to time the individual queries of f and to write their page.
func (m *measurement) ofQueries(f family, introduction, out string) {
	m.families, m.chart, m.conclusion = []family{f}, queriesChart, geometricMean
	m.page = func(r *Results) string { return queriesPage(introduction, r) }
	if m.out == flag.Lookup("out").DefValue {
		m.out = out
	}
}

func numbers(list string) ([]int, error) {
	var all []int
	for word := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil || n < 1 {
			return nil, fmt.Errorf("%q: expected a comma-separated list of numbers", list)
		}
		all = append(all, n)
	}
	return all, nil
}

// run measures all selected workloads. If some fail, it measures the rest and then returns an error.
func (m *measurement) run(ctx context.Context) error {
	began := time.Now()
	file := resultsFile(m.out)
	results, err := readResults(file)
	if err != nil {
		return err
	}
	run, err := m.describe()
	if err != nil {
		return err
	}
	number := results.begin(run, m.resume)
	fmt.Fprintf(m.log, "%s and PostgreSQL %s on %s; a durable write takes %d µs\n", run.Cairn, run.Postgres,
		run.Machine, run.Sync)
	var order []Key
	for _, f := range m.families {
		for _, j := range f.workloads {
			order = append(order, Key{Family: f.name, Workload: j.name})
		}
	}
	failed := 0
	for _, nodes := range m.nodes {
		for _, f := range m.families {
			var todo []todo
			for _, t := range m.selected(f, nodes) {
				if old := results.find(t.key); !m.resume || old == nil || old.Run != number ||
					old.Cairn.Error+old.Postgres.Error != "" {
					todo = append(todo, t)
				}
			}
			if len(todo) == 0 {
				continue
			}
			err := m.measure(ctx, f, nodes, todo, func(row Row) error {
				if row.Cairn.Error+row.Postgres.Error != "" {
					failed++
				}
				row.Run = number
				results.put(row, order)
				return m.write(results, file)
			})
			if ctx.Err() != nil {
				return errors.New("interrupted; continue with -resume (RESUME=1)")
			}
			if err != nil {
				return err
			}
		}
	}
	fmt.Fprintf(m.log, "wrote %s after %v\n", m.out, time.Since(began).Round(time.Second))
	if m.conclusion != nil {
		defer fmt.Fprintln(m.log, m.conclusion(results))
	}
	if failed > 0 {
		return fmt.Errorf("%d workloads failed; the page says why", failed)
	}
	return nil
}

// describe returns the versions, machine and settings of this run.
func (m *measurement) describe() (run Run, err error) {
	o := &owner{log: m.log}
	err = o.attempt(func() {
		out, err := exec.Command(cluster.Binary(o), "version").Output()
		if err != nil {
			o.Fatalf("cairn version: %v", err)
		}
		run.Cairn = strings.TrimSpace(string(out))
	})
	if err != nil {
		return run, err
	}
	if run.Postgres, err = postgres.Version(); err != nil {
		return run, err
	}
	sync, err := syncTime()
	run.Sync, run.Load = sync.Microseconds(), loadAverage()
	run.Date, run.Machine = time.Now().UTC().Format(time.DateOnly), describe()
	run.Seconds, run.Repetitions = m.duration.Seconds(), m.repetitions
	return run, err
}

// render regenerates the page and the chart without measuring anything.
func (m *measurement) render() error {
	results, err := readResults(resultsFile(m.out))
	if err != nil {
		return err
	}
	return m.write(results, resultsFile(m.out))
}

// write writes the results, the page and the chart.
func (m *measurement) write(r *Results, file string) error {
	chartFile := strings.TrimSuffix(m.out, filepath.Ext(m.out)) + ".svg"
	return errors.Join(r.write(file), os.WriteFile(m.out, []byte(m.page(r)), 0o644),
		os.WriteFile(chartFile, []byte(m.chart(r)), 0o644))
}

// todo is a row that is to be measured.
type todo struct {
	key Key
	job job
}

// selected returns the rows of a family that the options select.
func (m *measurement) selected(f family, nodes int) []todo {
	var all []todo
	if f.nodes != 0 && f.nodes != nodes {
		return nil
	}
	for _, j := range f.workloads {
		if !m.workloads.MatchString(f.name+"/"+j.name) || (f.long && m.workloads.String() == "") {
			continue
		}
		clients := j.clients
		if clients == nil {
			clients = m.clients
		}
		for _, c := range clients {
			all = append(all, todo{Key{nodes, f.name, j.name, c}, j})
		}
	}
	return all
}

// measure starts and loads the servers, runs the jobs, and passes each row to report. It returns only report's errors.
func (m *measurement) measure(ctx context.Context, f family, nodes int, rows []todo, report func(Row) error) error {
	o := &owner{log: m.log}
	defer o.end()
	var servers [3]*server
	var broken [3]error
	if _, err := exec.LookPath(f.needs); f.needs != "" && err != nil {
		broken[0] = fmt.Errorf("%s is missing: install %s", f.needs, f.from)
		broken[1] = broken[0]
	}
	for i, start := range []func(*owner, int, ...string) *server{startCairn, startPostgres, f.more} {
		if broken[i] != nil || start == nil || (f.alone && i > 0) {
			continue
		}
		var flags []string
		if i < len(f.flags) {
			flags = f.flags[i]
		}
		broken[i] = o.attempt(func() { servers[i] = start(o, nodes, flags...) })
		if broken[i] != nil {
			fmt.Fprintf(m.log, "%s: %v\n", f.name, broken[i])
			continue
		}
		began := time.Now()
		loading, cancel := context.WithTimeoutCause(ctx, jobTimeout, errors.New("the load timed out"))
		broken[i] = f.load(loading, servers[i])
		cancel()
		servers[i].used = time.Now()
		if broken[i] == nil {
			fmt.Fprintf(m.log, "%s: %s loaded in %.1f s\n", f.name, servers[i].name, time.Since(began).Seconds())
			servers[i].settle(ctx)
		}
	}
	for _, t := range rows {
		var samples [3][]timed
		errs := broken
		repetitions := m.repetitions
		if t.key.Clients == 0 {
			repetitions = 1
		}
		for range repetitions {
			for i, s := range servers {
				if last := len(samples[i]) - 1; s == nil || errs[i] != nil || (last >= 0 && samples[i][last].givenUp) {
					continue
				}
				one, err := measureOnce(ctx, s, t, cmp.Or(t.job.duration, m.duration))
				errs[i] = err
				if err == nil {
					samples[i] = append(samples[i], one)
				}
			}
		}
		if ctx.Err() != nil {
			return nil
		}
		row := Row{
			Key: t.key, Unit: t.job.unit, Cairn: medians(samples[0], errs[0]), Postgres: medians(samples[1], errs[1]),
		}
		if len(samples[2]) > 0 {
			row.DuckDB = medians(samples[2], errs[2])
		}
		fmt.Fprintln(m.log, line(&row))
		if err := report(row); err != nil {
			return err
		}
	}
	return nil
}

// line formats a row for the progress output.
func line(r *Row) string {
	text := fmt.Sprintf("%d × %-34s %3d clients  %12s %12s %s", r.Nodes, r.Family+" "+r.Workload, r.Clients,
		figure(r.Cairn), figure(r.Postgres), r.Unit)
	if ratio := r.ratio(); r.Clients > 0 && ratio > 0 {
		text += fmt.Sprintf("  %.2f", ratio)
	}
	return text
}

// timed is a sample and the server's processor time for each transaction or row.
type timed struct {
	sample
	cpu time.Duration
}

// jobTimeout limits a load, and how far a run may exceed its duration.
const jobTimeout = 20 * time.Minute

func measureOnce(ctx context.Context, s *server, t todo, d time.Duration) (timed, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, d+jobTimeout, errors.New("the run timed out"))
	defer cancel()
	if t.job.before != nil {
		if err := t.job.before(ctx, s); err != nil {
			return timed{}, err
		}
	}
	before, err := s.cpu()
	if err != nil {
		return timed{}, err
	}
	one, err := t.job.run(ctx, s, t.key.Clients, d)
	if err != nil || one.count == 0 {
		return timed{sample: one}, err
	}
	s.used = time.Now()
	after, err := s.cpu()
	return timed{one, (after - before) / time.Duration(one.count)}, err
}

// medians returns the medians of a server's samples. err is the reason why samples are missing, if any.
func medians(samples []timed, err error) Figures {
	var f Figures
	if err != nil {
		f.Error = err.Error()
	}
	if len(samples) == 0 {
		f.Absent = err == nil
		return f
	}
	median := func(of func(timed) float64) float64 {
		values := make([]float64, len(samples))
		for i, s := range samples {
			values[i] = of(s)
		}
		return digits(middle(values))
	}
	quantile := func(share float64) float64 {
		return median(func(s timed) float64 {
			if s.latencies == nil {
				return 0
			}
			return s.latencies.Quantile(share).Seconds() * 1000
		})
	}
	f.Value = median(func(s timed) float64 { return s.value })
	f.P50, f.P95, f.P99 = quantile(0.5), quantile(0.95), quantile(0.99)
	f.CPU = median(func(s timed) float64 { return s.cpu.Seconds() * 1e6 })
	f.RowsRead = median(func(s timed) float64 { return s.rowsRead })
	for _, s := range samples {
		f.Failed += s.failed
	}
	return f
}

// middle sorts values and returns their median.
func middle(values []float64) float64 {
	slices.Sort(values)
	return (values[len(values)/2] + values[(len(values)-1)/2]) / 2
}

// digits rounds v to four significant digits.
func digits(v float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 4, 64), 64)
	return rounded
}

// resultsFile returns the file in which the raw measurements for a page are kept. It is in the folder "data" next to
// the page.
func resultsFile(page string) string {
	return filepath.Join(filepath.Dir(page), "data", strings.TrimSuffix(filepath.Base(page), ".md")+".json")
}
