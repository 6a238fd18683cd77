package main

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cairndb/cairn/test/cluster/faults"
)

// drillsHeading begins the last section of the page, which can be regenerated without the others.
const drillsHeading = "\n## Drills\n"

//go:embed drills.md
var drillsIntroduction string

// drillsSection returns the section about the results in dir/data/drills, and writes their charts to dir/drills.
func drillsSection(dir string) (string, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "data", "drills", "*.json"))
	if err != nil {
		return "", err
	}
	var rows, details strings.Builder
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		var r faults.Result
		if err := json.Unmarshal(content, &r); err != nil {
			return "", fmt.Errorf("%s: %w", path, err)
		}
		title, verdict := strings.ToUpper(r.Name[:1])+strings.ReplaceAll(r.Name[1:], "-", " "), "**failed**"
		if r.Passed {
			verdict = "passed"
		}
		if i := r.Impact; i != nil {
			fmt.Fprintf(&rows, "| [%s](#%s) | %d | %d | %.2f | %.1f | %.1f | %s | %s |\n", title, r.Name, i.Requests,
				i.Failed, i.Longest, 1000*i.P99Before, 1000*i.P99During, i.Victim, verdict)
		}
		fmt.Fprintf(&details, "\n### %s\n\n%s The drill %s.\n", title, r.Description, verdict)
		if len(r.Findings) > 0 {
			fmt.Fprintf(&details, "\n- %s\n", strings.Join(r.Findings, "\n- "))
		}
		if len(r.Charts) == 0 {
			continue
		}
		fmt.Fprintf(&details, "\n![%s over time](drills/%s.svg)\n", r.Charts[0].Title, r.Name)
		if err := os.MkdirAll(filepath.Join(dir, "drills"), 0o755); err != nil {
			return "", err
		}
		if err := os.WriteFile(filepath.Join(dir, "drills", r.Name+".svg"), []byte(drawDrill(&r)), 0o644); err != nil {
			return "", err
		}
	}
	section := drillsHeading + "\n" + drillsIntroduction
	if rows.Len() > 0 {
		section += "\n| fault | requests | failed | longest, s | p99 before, ms | p99 during, ms " +
			"| faulty node | drill |\n|---|---|---|---|---|---|---|---|\n" + rows.String()
	}
	return section + details.String(), nil
}

// These are the dimensions of a chart, and the edges of its plot.
const (
	chartWidth, chartHeight = 790, 210
	plotLeft, plotRight     = 50, 760
	plotTop, plotBottom     = 34, 180
)

var lineColors = []string{"#3b7ea1", "#c4572e", "#4a9a5b"}

// drawDrill returns an SVG image with the charts of a drill below each other.
func drawDrill(r *faults.Result) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" `+
		`font-family="sans-serif" font-size="13"><rect width="100%%" height="100%%" fill="white"/>`+"\n",
		chartWidth, chartHeight*len(r.Charts))
	end := 1.0
	for _, c := range r.Charts {
		end = slices.Max(append(c.Times, end))
	}
	for i, c := range r.Charts {
		fmt.Fprintf(&b, `<g transform="translate(0 %d)">`+"\n", i*chartHeight)
		drawChart(&b, c, r.Faults, end)
		b.WriteString("</g>\n")
	}
	return b.String() + "</svg>\n"
}

// drawChart draws the time from 0 to end, in seconds.
func drawChart(b *strings.Builder, c faults.Chart, shaded []faults.Period, end float64) {
	top := 1.0
	for _, line := range c.Lines {
		top = slices.Max(append(line.Values, top))
	}
	step := roundStep(top / 5)
	top = step * math.Ceil(top/step)
	x := func(seconds float64) float64 { return plotLeft + seconds/end*(plotRight-plotLeft) }
	y := func(value float64) float64 { return plotBottom - value/top*(plotBottom-plotTop) }
	label := func(x, y float64, anchor, color, text string) {
		fmt.Fprintf(b, `<text x="%.1f" y="%.1f" text-anchor="%s" fill="%s">%s</text>`+"\n", x, y, anchor, color, text)
	}
	label(plotLeft, 20, "start", "black", c.Title+" (faults are shaded)")
	for _, p := range shaded {
		fmt.Fprintf(b, `<rect x="%.1f" y="%d" width="%.1f" height="%d" fill="#f5efe4"/>`+"\n",
			x(p.From), plotTop, x(p.To)-x(p.From), plotBottom-plotTop)
	}
	for value := 0.0; value <= top; value += step {
		fmt.Fprintf(b, `<path d="M%d %.1fH%d" stroke="#ddd"/>`, plotLeft, y(value), plotRight)
		label(plotLeft-6, y(value)+4, "end", "#555", fmt.Sprint(value))
	}
	unit, seconds := "s", 1.0
	if end > 600 {
		unit, seconds = "min", 60
	}
	for tick := 0.0; tick*seconds <= end; tick += roundStep(end / seconds / 10) {
		label(x(tick*seconds), plotBottom+18, "middle", "#555", fmt.Sprint(tick, " ", unit))
	}
	slices.SortFunc(c.Lines, func(a, b faults.Line) int { return strings.Compare(a.Name, b.Name) })
	for i, line := range c.Lines {
		color := lineColors[i%len(lineColors)]
		label(float64(plotRight+50-100*(len(c.Lines)-i)), 20, "middle", color, line.Name)
		fmt.Fprintf(b, `<polyline fill="none" stroke="%s" stroke-width="1.5" points="`, color)
		for j, value := range line.Values {
			fmt.Fprintf(b, "%.1f,%.1f ", x(c.Times[j]), y(value))
		}
		b.WriteString("\"/>\n")
	}
}

// roundStep returns the first of 1, 2, 5, 10, 20 and so on that is not below least.
func roundStep(least float64) float64 {
	for power := 1.0; ; power *= 10 {
		for _, step := range []float64{power, 2 * power, 5 * power} {
			if step >= least {
				return step
			}
		}
	}
}
