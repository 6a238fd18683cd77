// Command report writes docs/benchmarks/reliability.md and its chart from what simulations
// did: the JSON lines of their statistics, and the table of what they found. It
// is run by make reliability.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"sort"
	"strings"
)

// line is a line of statistics: of a run, of a failover, or of a broken rule.
type line struct {
	Scenario       string         `json:"scenario"`
	Seed           uint64         `json:"seed"`
	VirtualSeconds float64        `json:"virtualSeconds"`
	RealSeconds    float64        `json:"realSeconds"`
	Operations     map[string]int `json:"operations"`
	Faults         map[string]int `json:"faults"`
	Anomaly        string         `json:"anomaly"`

	Failover string  `json:"failover"`
	Seconds  float64 `json:"seconds"`

	Processes       string `json:"processes"` // a run of real processes
	ProcessFailover string `json:"processFailover"`

	Rule    string `json:"rule"`
	Seeds   int    `json:"seeds"`
	Noticed string `json:"noticed"`
}

func main() {
	statistics := flag.String("statistics", "", "file of JSON lines")
	anomalies := flag.String("anomalies", "test/sim/testdata/anomalies.tsv", "table of what was found")
	out := flag.String("out", "docs/benchmarks/reliability.md", "the page; the chart is beside it")
	flag.Parse()
	if err := run(*statistics, *anomalies, *out); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(statistics, anomalies, out string) error {
	lines, err := read(statistics)
	if err != nil {
		return err
	}
	found, err := os.ReadFile(anomalies)
	if err != nil {
		return err
	}
	chart := strings.TrimSuffix(out, ".md") + ".svg"
	failovers := failovers(lines, func(l *line) string { return l.Failover })
	if err := os.WriteFile(chart, []byte(draw(failovers)), 0o644); err != nil {
		return err
	}
	return os.WriteFile(out, []byte(page(lines, failovers, string(found))), 0o644)
}

func read(name string) ([]line, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var all []line
	s := bufio.NewScanner(f)
	s.Buffer(nil, 1<<20)
	for s.Scan() {
		var l line
		if err := json.Unmarshal(s.Bytes(), &l); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all = append(all, l)
	}
	return all, s.Err()
}

// failover is what was measured of one kind of fault.
type failover struct {
	fault         string
	seconds       []float64
	median, worst float64
}

// failovers gathers what was measured by the fault that a line names, if any.
func failovers(lines []line, faultOf func(*line) string) []failover {
	byFault := map[string][]float64{}
	var order []string
	for _, l := range lines {
		fault := faultOf(&l)
		if fault == "" {
			continue
		}
		if _, known := byFault[fault]; !known {
			order = append(order, fault)
		}
		byFault[fault] = append(byFault[fault], l.Seconds)
	}
	var all []failover
	for _, fault := range order {
		s := byFault[fault]
		sort.Float64s(s)
		all = append(all, failover{fault, s, s[len(s)/2], s[len(s)-1]})
	}
	return all
}

// group is what the runs of one scenario did.
type group struct {
	name             string
	runs, operations int
	virtual, real    float64
	anomalies        int
}

func page(lines []line, failovers []failover, found string) string {
	var b strings.Builder
	groups, faults, operations := gather(lines)
	var total group
	for _, g := range groups {
		total.runs += g.runs
		total.operations += g.operations
		total.virtual += g.virtual
		total.real += g.real
		total.anomalies += g.anomalies
	}
	fmt.Fprintf(&b, `# Reliability

What simulation shows, with figures. `+"`make reliability`"+` runs it and writes this page; `+"`make sim HOURS=8`"+` goes on with random seeds
and stops at the first failure, with the seed and how to run it again.

Whole clusters, as `+"`cmd/node`"+` starts them and SQL clients and all, live in one process under virtual time: a network with latency, loss, cuts in one
direction or both; Raft's messages lost, doubled and reordered; disks that lose in a crash what was not synced, that are slow, stalled or full, fail to sync,
and flip bits; clocks that differ and jump; nodes that are killed, started, joined and decommissioned; ranges that split, merge and move. Clients write down what they asked for and were told, and
checkers judge the histories (`+"`test/sim/check`"+`). What is drawn from the seed is the same in every run; the order in which goroutines of one instant run is not.

These figures are of %d runs: %.1f hours of virtual time in %.1f minutes of real time (%.2f virtual hours a minute, on a machine with two cores that was shared
with others), %d operations judged, %d anomalies.

`, total.runs, total.virtual/3600, total.real/60, total.virtual/3600/max(total.real/60, 1e-9), total.operations, total.anomalies)
	b.WriteString(
		"| scenario | runs | virtual minutes | real seconds | operations | anomalies |\n|---|---|---|---|---|---|\n")
	for _, g := range groups {
		fmt.Fprintf(&b, "| %s | %d | %.1f | %.1f | %d | %d |\n", g.name, g.runs, g.virtual/60, g.real,
			g.operations, g.anomalies)
	}
	b.WriteString("\n## Operations judged\n\n| workload | operations |\n|---|---|\n")
	for _, k := range sorted(operations) {
		fmt.Fprintf(&b, "| %s | %d |\n", k, operations[k])
	}
	b.WriteString("\n## Faults injected\n\n| fault | times |\n|---|---|\n")
	for _, k := range sorted(faults) {
		fmt.Fprintf(&b, "| %s | %d |\n", k, faults[k])
	}
	b.WriteString(workloads)
	writeFailovers(&b, failovers)
	writeProcesses(&b, lines)
	writeRules(&b, lines)
	b.WriteString(
		"\n## Found and fixed\n\n| when | scenario | seed | what was seen | cause | fix |\n|---|---|---|---|---|---|\n")
	for l := range strings.Lines(found) {
		if l = strings.TrimSpace(l); l != "" && !strings.HasPrefix(l, "#") {
			fmt.Fprintf(&b, "| %s |\n", strings.ReplaceAll(l, "\t", " | "))
		}
	}
	return b.String()
}

// workloads says what is tried where.
const workloads = `
## What is tried, and where

| what must hold | simulated clusters (` + "`test/sim/workload`" + `) | real processes (` + "`test/cluster`" + `) |
|---|---|---|
| registers are linearizable (porcupine) | ` + "`Registers` | `registers`" + ` |
| the bank's total stays: one table, many tables, all levels | ` + "`Bank`, `SQLBank` | `bank`" + ` |
| sets lose nothing and keep nothing that was rolled back; counters count once | ` + "`Set` | `set`" + ` |
| monotonic, sequential, no long fork | ` + "`Order`" + ` | |
| lists have no cycle of dependencies that their level forbids (G0, G1a–c, G-single, G2) | ` + "`Lists` | `lists`" + `, at three levels |
| unique and foreign keys hold under races | ` + "`Constraints` | `set`" + ` |
| indexes say what their table says, whatever is built, dropped, changed or undone beside writes | ` + "`Schema`, `Constraints` | `set`" + ` |
| who is alive keeps its locks | ` + "`Patient`" + ` | |
| each term of a range has one leader | in every run | |

Write skew and the other anomalies of Adya's and Hermitage's lists are tried one by one at each isolation level, beside PostgreSQL 15 (` + "`test/oracle/testdata/isolation`" + `).
`

func gather(lines []line) (groups []group, faults, operations map[string]int) {
	faults, operations = map[string]int{}, map[string]int{}
	at := map[string]int{}
	for _, l := range lines {
		if l.Scenario == "" {
			continue
		}
		i, known := at[l.Scenario]
		if !known {
			i = len(groups)
			at[l.Scenario] = i
			groups = append(groups, group{name: l.Scenario})
		}
		g := &groups[i]
		g.runs++
		g.virtual += l.VirtualSeconds
		g.real += l.RealSeconds
		if l.Anomaly != "" {
			g.anomalies++
		}
		for k, n := range l.Operations {
			operations[k] += n
			g.operations += n
		}
		for k, n := range l.Faults {
			faults[k] += n
		}
	}
	return groups, faults, operations
}

func sorted(m map[string]int) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

func writeFailovers(b *strings.Builder, all []failover) {
	if len(all) == 0 {
		return
	}
	b.WriteString(
		"\n## Failover\n\nFrom a fault of the leaseholder until a write that another node's client began afterwards " +
			"succeeds, in virtual time:\n\n",
	)
	b.WriteString("![Failover times](reliability.svg)\n\n| fault | runs | median, s | worst, s |\n|---|---|---|---|\n")
	for _, f := range all {
		fmt.Fprintf(b, "| %s | %d | %.2f | %.2f |\n", f.fault, len(f.seconds), f.median, f.worst)
	}
}

// writeProcesses writes what was done to real processes (test/cluster).
func writeProcesses(b *strings.Builder, lines []line) {
	operations, faults := map[string]int{}, map[string]int{}
	var seconds float64
	runs, anomalies, judged := 0, 0, 0
	for _, l := range lines {
		if l.Processes == "" {
			continue
		}
		runs++
		seconds += l.RealSeconds
		if l.Anomaly != "" {
			anomalies++
		}
		for k, n := range l.Operations {
			operations[k] += n
			judged += n
		}
		for k, n := range l.Faults {
			faults[k] += n
		}
	}
	if runs == 0 {
		return
	}
	fmt.Fprintf(b, `
## Real processes

The same checkers judge what SQL clients of three processes were told (`+"`test/cluster`, `TestHistories`"+`): killed, stopped, cut off from each other, with clocks
that differ by up to 440 ms and change at each start, and a disk that fills up. %d runs, %.1f minutes, %d operations judged, %d anomalies.

| workload | operations |
|---|---|
`, runs, seconds/60, judged, anomalies)
	for _, k := range sorted(operations) {
		fmt.Fprintf(b, "| %s | %d |\n", k, operations[k])
	}
	b.WriteString(
		"\n| fault | times | the slowest client of another node wrote again after, median, s | worst, s |\n" +
			"|---|---|---|---|\n",
	)
	measured := map[string]failover{}
	for _, f := range failovers(lines, func(l *line) string { return l.ProcessFailover }) {
		measured[f.fault] = f
	}
	for _, k := range sorted(faults) {
		if f, ok := measured[k]; ok {
			fmt.Fprintf(b, "| %s | %d | %.2f | %.2f |\n", k, faults[k], f.median, f.worst)
		} else {
			fmt.Fprintf(b, "| %s | %d | | |\n", k, faults[k])
		}
	}
}

func writeRules(b *strings.Builder, lines []line) {
	header := false
	for _, l := range lines {
		if l.Rule == "" {
			continue
		}
		if !header {
			header = true
			b.WriteString(
				"\n## Broken rules\n\nEach of these rules of the store (`kv/faultinject`) is broken by " +
					"itself (`-tags " + "brokenrules`), and the simulation notices:\n\n",
			)
			b.WriteString("| rule | seeds tried | seconds | what was noticed |\n|---|---|---|---|\n")
		}
		fmt.Fprintf(b, "| %s | %d | %.1f | %s |\n", l.Rule, l.Seeds, l.Seconds, l.Noticed)
	}
}

// draw returns a chart of failover times as SVG: bars to the median, lines to the
// worst.
func draw(all []failover) string {
	const rowHeight, left, width = 34, 250, 460
	most := 1.0
	for _, f := range all {
		most = max(most, f.worst)
	}
	most = math.Ceil(most)
	height := rowHeight*len(all) + 50
	var b strings.Builder
	fmt.Fprintf(&b,
		"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"sans-serif\" "+
			"font-size=\"13\">\n",
		left+width+80, height)
	fmt.Fprintf(&b, "<rect width=\"100%%\" height=\"100%%\" fill=\"white\"/>\n")
	x := func(s float64) float64 { return left + s/most*width }
	for s := 0.0; s <= most; s++ {
		fmt.Fprintf(&b,
			"<line x1=\"%.1f\" y1=\"20\" x2=\"%.1f\" y2=\"%d\" stroke=\"#ddd\"/><text x=\"%.1f\" y=\"%d\" "+
				"text-anchor=\"middle\" fill=\"#555\">%.0f s</text>\n",
			x(s), x(s), height-25, x(s), height-8, s)
	}
	for i, f := range all {
		y := 26 + i*rowHeight
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>", left-10, y+15, f.fault)
		fmt.Fprintf(&b, "<rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"20\" fill=\"#3b7ea1\"/>", left, y,
			x(f.median)-left)
		fmt.Fprintf(&b, "<line x1=\"%.1f\" y1=\"%d\" x2=\"%.1f\" y2=\"%d\" stroke=\"#c4572e\" stroke-width=\"3\"/>\n",
			x(f.median), y+10, x(f.worst), y+10)
	}
	fmt.Fprintf(&b,
		"<text x=\"%d\" y=\"14\" fill=\"#3b7ea1\">median</text><text x=\"%d\" y=\"14\" "+
			"fill=\"#c4572e\">worst</text>\n</svg>\n",
		left, left+60)
	return b.String()
}
