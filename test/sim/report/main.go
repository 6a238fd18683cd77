// Command report writes docs/benchmarks/reliability.md and its charts from the statistics that the simulation tests
// record as JSON lines, and from the results of test/cluster/faults. "make bench NAME=reliability" runs it, and so do
// those drills.
package main

import (
	"bufio"
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
)

// line is one JSON line, which describes a run, a failover or a broken rule.
type line struct {
	Scenario       string         `json:"scenario"`
	Seed           uint64         `json:"seed"`
	VirtualSeconds float64        `json:"virtualSeconds"`
	RealSeconds    float64        `json:"realSeconds"`
	Operations     map[string]int `json:"operations"`
	Faults         map[string]int `json:"faults"`
	Probes         map[string]int `json:"probes"`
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
	statistics := flag.String("statistics", "", "file of JSON lines; without it, only the drills are updated")
	out := flag.String("out", "docs/benchmarks/reliability.md", "path of the generated page")
	flag.Parse()
	if err := run(*statistics, *out); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(statistics, out string) error {
	simulation, err := simulationSections(statistics, out)
	if err != nil {
		return err
	}
	drills, err := drillsSection(filepath.Dir(out))
	if err != nil {
		return err
	}
	return os.WriteFile(out, []byte(simulation+drills), 0o644)
}

// simulationSections returns the page up to the drills, and writes its chart. Without statistics, both stay the same.
func simulationSections(statistics, out string) (string, error) {
	if statistics == "" {
		old, err := os.ReadFile(out)
		kept, _, _ := strings.Cut(string(old), drillsHeading)
		return kept, err
	}
	lines, err := read(statistics)
	if err != nil {
		return "", err
	}
	chart := strings.TrimSuffix(out, ".md") + ".svg"
	failovers := failovers(lines, func(l *line) string { return l.Failover })
	return page(lines, failovers), os.WriteFile(chart, []byte(draw(failovers)), 0o644)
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

// failover holds the failover times for one kind of fault.
type failover struct {
	fault         string
	seconds       []float64
	median, worst float64
}

// failovers groups the failover times by the fault that faultOf returns. It skips lines without a fault.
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

// group sums the runs of one scenario.
type group struct {
	name             string
	runs, operations int
	virtual, real    float64
	anomalies        int
}

func page(lines []line, failovers []failover) string {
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
	b.WriteString(introduction)
	fmt.Fprintf(&b, `
## Simulated runs

%d runs covered %.1f hours of virtual time in %.1f minutes of real time (%.2f virtual hours per minute).
They checked %d operations and found %d anomalies.

`, total.runs, total.virtual/3600, total.real/60, total.virtual/3600/max(total.real/60, 1e-9), total.operations,
		total.anomalies)
	b.WriteString(
		"| scenario | runs | virtual minutes | real seconds | operations | anomalies |\n|---|---|---|---|---|---|\n")
	for _, g := range groups {
		fmt.Fprintf(&b, "| %s | %d | %.1f | %.1f | %d | %d |\n", g.name, g.runs, g.virtual/60, g.real,
			g.operations, g.anomalies)
	}
	b.WriteString("\n## Operations checked\n\n| workload | operations |\n|---|---|\n")
	for _, k := range sorted(operations) {
		fmt.Fprintf(&b, "| %s | %d |\n", k, operations[k])
	}
	b.WriteString("\n## Faults injected\n\n| fault | times |\n|---|---|\n")
	for _, k := range sorted(faults) {
		fmt.Fprintf(&b, "| %s | %d |\n", k, faults[k])
	}
	writeProbes(&b, lines)
	writeFailovers(&b, failovers)
	writeProcesses(&b, lines)
	writeRules(&b, lines)
	return b.String()
}

func writeProbes(b *strings.Builder, lines []line) {
	times, runs := map[string]int{}, 0
	for _, l := range lines {
		for probe, n := range l.Probes {
			times[probe] += n
		}
		if l.Probes != nil {
			runs++
		}
	}
	fmt.Fprintf(b, `
## Rare branches

A run says nothing about the code that it has not reached. Probes (kv/faultinject) counted these events in %d runs.

| event | times |
|---|---|
`, runs)
	for _, probe := range sorted(times) {
		fmt.Fprintf(b, "| %s | %d |\n", probe, times[probe])
	}
}

//go:embed introduction.md
var introduction string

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
	b.WriteString(`
## Failover

The failover time is the virtual time from a fault of the leaseholder until the first successful write that a client
of another node began after the fault.

`)
	b.WriteString("![Failover times](reliability.svg)\n\n| fault | runs | median, s | worst, s |\n|---|---|---|---|\n")
	for _, f := range all {
		fmt.Fprintf(b, "| %s | %d | %.2f | %.2f |\n", f.fault, len(f.seconds), f.median, f.worst)
	}
}

// writeProcesses writes the results of the tests with real processes in test/cluster.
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

TestHistories in test/cluster applies the same checkers to a cluster of three processes. The processes are killed,
suspended and partitioned. Their clocks differ by up to 440 ms and change with each restart, and one disk fills up.
The recovery time is how long the slowest client of another node waited until it could write again.

Runs: %d. Duration: %.1f minutes. Operations checked: %d. Anomalies: %d.

| workload | operations |
|---|---|
`, runs, seconds/60, judged, anomalies)
	for _, k := range sorted(operations) {
		fmt.Fprintf(b, "| %s | %d |\n", k, operations[k])
	}
	b.WriteString(
		"\n| fault | times | median recovery, s | worst, s |\n" +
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
			b.WriteString(`
## Broken rules

To show that the checkers work, "make test NAME=broken-rules" violates each rule of kv/faultinject in turn. The
simulation must detect every violation.

`)
			b.WriteString("| rule | seeds tried | seconds | detected as |\n|---|---|---|---|\n")
		}
		fmt.Fprintf(b, "| %s | %d | %.1f | %s |\n", l.Rule, l.Seeds, l.Seconds, l.Noticed)
	}
}

// draw returns an SVG chart of failover times, with a bar for the median and a line to the maximum.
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
