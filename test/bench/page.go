package main

import (
	_ "embed"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// These are the texts with which the generated pages begin.
var (
	//go:embed introductions/oltp.md
	oltpIntroduction string
	//go:embed introductions/tpch.md
	tpchIntroduction string
	//go:embed introductions/tpch-cold.md
	tpchColdIntroduction string
	//go:embed introductions/tpch-writers.md
	tpchWritersIntroduction string
	//go:embed introductions/expressions.md
	expressionsText string
	//go:embed introductions/routines.md
	routinesText string
	//go:embed introductions/indexes.md
	indexesText string
)

// page returns docs/benchmarks/oltp.md.
func page(r *Results) string {
	var b strings.Builder
	b.WriteString(oltpIntroduction)
	b.WriteString("\n![Cairn's throughput as a multiple of PostgreSQL's](oltp.svg)\n")
	for _, nodes := range []int{1, 3} {
		rates := slices.DeleteFunc(slices.Clone(r.Rows), func(row Row) bool {
			return row.Nodes != nodes || row.Clients == 0
		})
		if len(rates) > 0 {
			fmt.Fprintf(&b, "\n## %s\n", title(nodes))
			writeRates(&b, rates)
		}
	}
	writeOthers(&b, r)
	b.WriteString(runsTable(r, "repetitions", func(run Run) string {
		return fmt.Sprintf("%d times %g s", run.Repetitions, run.Seconds)
	}))
	return b.String()
}

// runsTable returns the table of runs. Its last column has the heading how and the values that of returns.
func runsTable(r *Results, how string, of func(Run) string) string {
	var b strings.Builder
	fmt.Fprintf(&b,
		"\n## Runs\n\n| run | date | PostgreSQL | machine | load average | durable write of 8 KiB | %s |\n"+
			"|---|---|---|---|---|---|---|\n",
		how)
	for _, run := range r.Runs {
		fmt.Fprintf(&b, "| %d | %s | %s | %s | %.1f | %d µs | %s |\n", run.Number, run.Date,
			run.Postgres, run.Machine, run.Load, run.Sync, of(run))
	}
	return b.String()
}

func title(nodes int) string {
	if nodes == 1 {
		return "One node"
	}
	return "Three nodes"
}

func writeRates(b *strings.Builder, rows []Row) {
	family := ""
	for _, row := range rows {
		if row.Family != family {
			family = row.Family
			fmt.Fprintf(b,
				"\n%s, %s:\n\n| | clients | Cairn | PostgreSQL | ratio | Cairn p50 / p95 / p99 | PostgreSQL p50 / "+
					"p95 / p99 | CPU, Cairn / PostgreSQL | run |\n",
				family, row.Unit)
			b.WriteString("|---|---|---|---|---|---|---|---|---|\n")
		}
		ratio := ""
		if v := row.ratio(); v > 0 {
			ratio = fmt.Sprintf("%.2f", v)
		}
		cpu := ""
		if row.Cairn.CPU > 0 && row.Postgres.CPU > 0 {
			cpu = number(row.Cairn.CPU) + " / " + number(row.Postgres.CPU)
		}
		fmt.Fprintf(b, "| %s | %d | %s | %s | %s | %s | %s | %s | %d |\n", row.Workload, row.Clients, figure(row.Cairn),
			figure(row.Postgres), ratio, latencies(row.Cairn), latencies(row.Postgres), cpu, row.Run)
	}
}

const otherMeasurements = `
## Other measurements

"Memory" is the resident memory of the largest node after the pgbench runs. "Idle CPU" is the processor time of all
nodes during 30 s, beginning 45 s after those runs. "Start" is the time from restarting a node until it has answered a
query on its data.

`

// writeOthers writes the table of the measurements that are not throughputs.
func writeOthers(b *strings.Builder, r *Results) {
	header := false
	for _, row := range r.Rows {
		if row.Clients != 0 {
			continue
		}
		if !header {
			header = true
			b.WriteString(otherMeasurements)
			b.WriteString("| | nodes | Cairn | PostgreSQL | | run |\n|---|---|---|---|---|---|\n")
		}
		fmt.Fprintf(b, "| %s | %d | %s | %s | %s | %d |\n", row.Workload, row.Nodes, figure(row.Cairn),
			figure(row.Postgres), row.Unit, row.Run)
	}
}

// figure formats a value together with its failures and its error.
func figure(f Figures) string {
	if f.Absent {
		return ""
	}
	var parts []string
	if f.Value != 0 || f.Error == "" {
		parts = append(parts, number(f.Value))
	}
	if f.Failed > 0 {
		parts = append(parts, fmt.Sprintf("%d failed", f.Failed))
	}
	if f.Error != "" {
		parts = append(parts, "**"+strings.NewReplacer("|", `\|`, "\n", " ").Replace(f.Error)+"**")
	}
	return strings.Join(parts, ", ")
}

func latencies(f Figures) string {
	if f.P50 == 0 {
		return ""
	}
	return number(f.P50) + " / " + number(f.P95) + " / " + number(f.P99)
}

// number formats v with about three significant digits, and large values with thousands separators.
func number(v float64) string {
	if v < 100 {
		digits := 2
		if v >= 10 {
			digits = 1
		}
		return strconv.FormatFloat(v, 'f', digits, 64)
	}
	text := strconv.FormatInt(int64(math.Round(v)), 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// chartClients is the client count that the chart shows for workloads that are measured with several.
const chartClients = 8

// charted returns the rows with rates that the chart shows: one for each
// workload and number of nodes.
func charted(r *Results) []Row {
	var all []Row
	for _, row := range r.Rows {
		if row.Clients == 0 || row.ratio() == 0 {
			continue
		}
		same := slices.IndexFunc(all, func(other Row) bool {
			return other.Nodes == row.Nodes && other.Family == row.Family && other.Workload == row.Workload
		})
		switch {
		case same < 0:
			all = append(all, row)
		case row.Clients == chartClients:
			all[same] = row
		}
	}
	return all
}

// chart returns an SVG bar chart of the ratios, with bars for one node and for three nodes per workload.
func chart(r *Results) string {
	rows := charted(r)
	var labels []string
	most := 1.2
	label := func(row Row) string { return row.Family + " " + row.Workload }
	for _, row := range rows {
		most = max(most, row.ratio())
		if !slices.Contains(labels, label(row)) {
			labels = append(labels, label(row))
		}
	}
	const rowHeight, left, width, top = 30, 390, 460, 34
	step := 0.2
	for most/step > 10 {
		step *= 2
	}
	height := top + rowHeight*len(labels) + 30
	x := func(ratio float64) float64 { return left + ratio/most*width }
	var b strings.Builder
	fmt.Fprintf(&b,
		"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"sans-serif\" "+
			"font-size=\"13\">\n",
		left+width+60, height)
	b.WriteString("<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n")
	for v := 0.0; v <= most+1e-9; v += step {
		fmt.Fprintf(&b,
			"<line x1=\"%.1f\" y1=\"%d\" x2=\"%.1f\" y2=\"%d\" stroke=\"#ddd\"/><text x=\"%.1f\" y=\"%d\" "+
				"text-anchor=\"middle\" fill=\"#555\">%.1f</text>\n",
			x(v), top-8, x(v), height-24, x(v), height-8, v)
	}
	for i, l := range labels {
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>\n", left-10, top+i*rowHeight+15, l)
	}
	colours := map[int]string{1: "#3b7ea1", 3: "#c4572e"}
	for _, row := range rows {
		y := top + slices.Index(labels, label(row))*rowHeight
		if row.Nodes > 1 {
			y += 12
		}
		fmt.Fprintf(&b,
			"<rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"11\" fill=\"%s\"/><text x=\"%.1f\" y=\"%d\" "+
				"font-size=\"10\" fill=\"#555\">%.2f</text>\n",
			left, y, x(row.ratio())-left, colours[row.Nodes], x(row.ratio())+4, y+9, row.ratio())
	}
	fmt.Fprintf(&b, "<line x1=\"%.1f\" y1=\"%d\" x2=\"%.1f\" y2=\"%d\" stroke=\"black\"/>\n", x(1), top-8,
		x(1), height-24)
	fmt.Fprintf(&b,
		"<text x=\"%d\" y=\"16\" fill=\"%s\">one node</text><text x=\"%d\" y=\"16\" fill=\"%s\">three "+
			"nodes</text><text x=\"%d\" y=\"16\" fill=\"#555\">throughput relative to PostgreSQL</text>\n</svg>\n",
		left, colours[1], left+75, colours[3], left+175)
	return b.String()
}
