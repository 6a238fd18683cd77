package main

import (
	_ "embed"
	"fmt"
	"math"
	"slices"
	"strings"
)

//go:embed introductions/sustained.md
var sustainedIntroduction string

// sustainedSeries are the panels of the chart.
var sustainedSeries = []struct {
	title string
	of    func(sustainedPoint) float64
}{
	{"Transactions per second", func(p sustainedPoint) float64 { return p.Rate }},
	{"p99, ms", func(p sustainedPoint) float64 { return p.P99 }},
	{"Slowest transaction, ms", func(p sustainedPoint) float64 { return p.Slowest }},
	{"Memory, MiB", func(p sustainedPoint) float64 { return p.MemoryMiB }},
	{"Disk, GB", func(p sustainedPoint) float64 { return p.DiskGB }},
}

// values returns one series of a run, which may be nil.
func (r *sustainedRun) values(of func(sustainedPoint) float64) (all []float64) {
	if r == nil {
		return nil
	}
	for _, p := range r.Points {
		all = append(all, of(p))
	}
	return all
}

func (r *sustainedResults) page() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\nThe table has %s MB of rows and each cache %s MiB. The clients write for %s s.\n\n",
		sustainedIntroduction, number(float64(r.Megabytes)), number(float64(r.CacheMiB)), number(float64(r.Seconds)))
	b.WriteString("| | Server | First tenth, median | Last tenth, median | Lowest | Highest |\n")
	b.WriteString("|---|---|--:|--:|--:|--:|\n")
	median := func(v []float64) string { return number(slices.Sorted(slices.Values(v))[len(v)/2]) }
	for _, series := range sustainedSeries {
		for _, name := range sustainedServers {
			if v := r.Servers[name].values(series.of); len(v) > 0 {
				tenth := max(len(v)/10, 1)
				fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %s |\n", series.title, name, median(v[:tenth]),
					median(v[len(v)-tenth:]), number(slices.Min(v)), number(slices.Max(v)))
			}
		}
	}
	for _, name := range sustainedServers {
		s := r.Servers[name]
		if s == nil {
			fmt.Fprintf(&b, "\n%s has not been measured yet.\n", name)
			continue
		}
		fmt.Fprintf(&b, "\n%s was loaded and indexed in %.0f s.\nIt was measured on %s on %s.\n",
			s.Version, s.LoadSeconds, s.Date, s.Machine)
	}
	return b.String()
}

func (r *sustainedResults) chart() string {
	const left, width, top, height, panel, lines = 70, 640, 60, 120, 180, 4
	colors := []string{"#1f6feb", "#c2410c"}
	var b strings.Builder
	label := func(x, y float64, anchor, color, text string) {
		fmt.Fprintf(&b, `<text x="%.0f" y="%.0f" text-anchor="%s" fill="%s">%s</text>`+"\n", x, y, anchor, color, text)
	}
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" `+
		`font-size="13">`+"\n"+`<rect width="100%%" height="100%%" fill="white"/>`+"\n",
		left+width+40, top+panel*len(sustainedSeries)-20)
	for i, name := range sustainedServers {
		label(float64(left+80*i), 20, "start", colors[i], "● "+name)
	}
	x := func(second float64) float64 { return left + width*second/float64(r.Seconds) }
	for i, series := range sustainedSeries {
		most := 1e-3
		for _, name := range sustainedServers {
			most = slices.Max(append(r.Servers[name].values(series.of), most))
		}
		unit := math.Pow(10, math.Floor(math.Log10(most/lines)))
		step := unit * math.Ceil(most/lines/unit)
		y := func(value float64) float64 { return float64(top+panel*i+height) - height*value/step/lines }
		label(left, y(lines*step)-10, "start", "black", series.title)
		for line := 0.0; line <= lines; line++ {
			fmt.Fprintf(&b, `<path d="M%d %.0fh%d" stroke="#ddd"/>`+"\n", left, y(line*step), width)
			label(left-8, y(line*step)+4, "end", "#555", fmt.Sprintf("%.6g", line*step))
			second := line / lines * float64(r.Seconds)
			label(x(second), y(0)+16, "middle", "#555", fmt.Sprintf("%.3g min", second/60))
		}
		for j, name := range sustainedServers {
			b.WriteString(`<polyline points="`)
			for k, value := range r.Servers[name].values(series.of) {
				fmt.Fprintf(&b, "%.1f %.1f ", x(r.Servers[name].Points[k].Second), y(value))
			}
			fmt.Fprintf(&b, `" fill="none" stroke="%s" stroke-width="1.5"/>`+"\n", colors[j])
		}
	}
	return b.String() + "</svg>\n"
}
