//go:build integration

package plans

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// leastRows is the number of rows that one of the servers must read for a query to count.
	leastRows = 1000
	// At most mostBadPercent of the queries may have a ratio above badRatio, and none one above worstRatio.
	badRatio, worstRatio = 10, 100
	mostBadPercent       = 0.5
)

// measurement is a query that counts.
type measurement struct {
	*query
	seed            uint64
	number          int
	cairn, postgres outcome
	// plans has the plans of both servers if the ratio is bad.
	plans string
}

// ratio compares the rows that the last execution has read, and firstRatio those of the first with the same constants.
func (m *measurement) ratio() float64 {
	return float64(m.cairn.last) / float64(max(1, m.postgres.last))
}

func (m *measurement) firstRatio() float64 {
	return float64(m.cairn.first) / float64(max(1, m.postgres.first))
}

func (m *measurement) String() string {
	text := fmt.Sprintf("SEED=%d QUERY=%d: %.0f times; Cairn reads %d rows and PostgreSQL %d (%s, %s)\n%s", m.seed,
		m.number, m.ratio(), m.cairn.last, m.postgres.last, m.shape, m.way, m.with(m.executions[len(m.executions)-1]))
	if len(m.executions) > measuredExecutions {
		text += fmt.Sprintf("\nafter %d executions with parameters such as %q", earlierExecutions, m.executions[0])
	}
	return text + "\n" + m.plans
}

type distribution []*measurement

// above returns the number of queries whose ratio exceeds a bound.
func (d distribution) above(bound float64, ratio func(*measurement) float64) (n int) {
	for _, m := range d {
		if ratio(m) > bound {
			n++
		}
	}
	return n
}

func (d distribution) percent(n int) float64 { return 100 * float64(n) / float64(max(1, len(d))) }

// worstFirst returns the queries in descending order of their ratios.
func (d distribution) worstFirst() distribution {
	return slices.SortedStableFunc(slices.Values(d), func(a, b *measurement) int {
		return cmp.Compare(b.ratio(), a.ratio())
	})
}

// table returns a Markdown table that summarizes all queries, those of each way and those of each shape.
func (d distribution) table() string {
	groups := map[string]distribution{}
	for _, m := range d.worstFirst() {
		history := "Constants: always the same"
		if len(m.executions) > measuredExecutions {
			history = "Constants: changed"
		}
		for _, name := range []string{"All", history, "Sent as: " + string(m.way), "Shape: " + m.shape} {
			groups[name] = append(groups[name], m)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "| | queries | median | 99th percentile | highest | over %d | over %d |\n", badRatio, worstRatio)
	b.WriteString("|---|---|---|---|---|---|---|\n")
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		g := groups[name]
		bad := g.above(badRatio, (*measurement).ratio)
		fmt.Fprintf(&b, "| %s | %d | %.2f | %.1f | %.0f | %d (%.2f%%) | %d |\n", name, len(g), g[len(g)/2].ratio(),
			g[len(g)/100].ratio(), g[0].ratio(), bad, g.percent(bad), g.above(worstRatio, (*measurement).ratio))
	}
	return b.String()
}

// bars are the classes of the chart. Each has the ratios above its bound, up to that of the next.
var bars = []struct {
	bound float64
	label string
}{
	{-1, "up to 1/100"}, {0.01, "1/100 to 1/10"}, {0.1, "1/10 to 1/3"}, {1.0 / 3, "1/3 to 1"}, {1, "1 to 3"},
	{3, "3 to 10"}, {badRatio, "10 to 100"}, {worstRatio, "over 100"},
}

// chart returns an SVG histogram of the ratios.
func (d distribution) chart() string {
	const rowHeight, left, width, top = 30, 120, 600, 34
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" `+
		`font-size="13">`+"\n"+`<rect width="100%%" height="100%%" fill="white"/>`+"\n",
		left+width+100, top+rowHeight*len(bars)+10)
	for i, bar := range bars {
		y := top + i*rowHeight
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end">%s</text>`+"\n", left-10, y+15, bar.label)
		if bar.bound == badRatio {
			fmt.Fprintf(&b, `<line x1="10" y1="%d" x2="%d" y2="%[1]d" stroke="black"/>`+"\n", y-4, left+width)
		}
	}
	for s, series := range []struct {
		name, color string
		ratio       func(*measurement) float64
	}{{"first execution", "#c4572e", (*measurement).firstRatio}, {"fifth execution", "#3b7ea1", (*measurement).ratio}} {
		fmt.Fprintf(&b, `<text x="%d" y="16" fill="%s">%s</text>`+"\n", left+110*s, series.color, series.name)
		for i, bar := range bars {
			n := d.above(bar.bound, series.ratio)
			if i+1 < len(bars) {
				n -= d.above(bars[i+1].bound, series.ratio)
			}
			y, length := top+i*rowHeight+12*s, d.percent(n)/100*width
			fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%.1f" height="11" fill="%s"/>`+
				`<text x="%.1f" y="%d" font-size="10" fill="#555">%d (%.2f%%)</text>`+"\n",
				left, y, length, series.color, left+length+4, y+9, n, d.percent(n))
		}
	}
	fmt.Fprintf(&b, `<text x="%d" y="16" fill="#555">queries by the rows read, relative to PostgreSQL</text>`, left+220)
	b.WriteString("\n</svg>\n")
	return b.String()
}

const introduction = `# The quality of plans

[A generator](../contributing.md#the-generator-of-plans) runs an application's queries on one node of Cairn and on
PostgreSQL %s. The data is skewed and correlated, and up to 8%% of it is newer than the statistics. Most queries run
with other constants first, and then five times with the same ones. Each ratio is the number of table rows and index
entries that Cairn has read in the fifth execution, divided by PostgreSQL's. PostgreSQL does not count the
entries that a B-tree rejects by itself, so those are estimated from the pages that it has read.

The page covers %d queries that read at least %d rows on either server, out of %d from the seeds %d to %d. The goal is
that at most %g%% have a ratio over %d, and none one over %d. ` + "`make bench NAME=plans`" + ` regenerates this page.

![The distribution of the ratios](plans.svg)

`

// page returns docs/benchmarks/plans.md.
func (d distribution) page(postgresVersion string, generated int) string {
	return fmt.Sprintf(introduction, postgresVersion, len(d), leastRows, generated, d[0].seed, d[len(d)-1].seed,
		mostBadPercent, badRatio, worstRatio) + d.table()
}
