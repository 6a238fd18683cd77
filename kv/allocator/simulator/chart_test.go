package simulator

import (
	"fmt"
	"html"
	"strings"
	"time"
)

// chart records the imbalance over time and the events that caused it.
type chart struct {
	at     []time.Duration
	values []Imbalance
	marks  []mark
}

type mark struct {
	at   time.Duration
	text string
}

func (c *chart) add(at time.Duration, v Imbalance) {
	c.at, c.values = append(c.at, at), append(c.values, v)
}

func (c *chart) mark(at time.Duration, text string) { c.marks = append(c.marks, mark{at, text}) }

// Size of the drawing in pixels, and the margins around the plot.
const (
	chartWidth, chartHeight = 960, 420
	left, right             = 50, 20
	top, bottom             = 70, 40
	// worst is the imbalance at the top of the y axis.
	worst = 2.5
)

// svg draws the chart.
func (c *chart) svg() string {
	var b strings.Builder
	end := max(c.at[len(c.at)-1], time.Second)
	x := func(at time.Duration) float64 {
		return left + float64(at)/float64(end)*(chartWidth-left-right)
	}
	y := func(v float64) float64 {
		return chartHeight - bottom - (min(v, worst)-1)/(worst-1)*(chartHeight-top-bottom)
	}
	fmt.Fprintf(&b,
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">`+"\n",
		chartWidth, chartHeight)
	fmt.Fprintf(&b, `<rect width="%d" height="%d" fill="white"/>`+"\n", chartWidth, chartHeight)
	for v := 1.0; v <= worst; v += 0.25 {
		fmt.Fprintf(&b,
			`<line x1="%d" x2="%d" y1="%.1f" y2="%.1f" stroke="#ddd"/>`+
				`<text x="%d" y="%.1f" text-anchor="end">%.2f</text>`+"\n",
			left, chartWidth-right, y(v), y(v), left-6, y(v)+4, v)
	}
	for h := time.Duration(0); h <= end; h += max(time.Hour, (end / 12).Round(time.Hour)) {
		fmt.Fprintf(&b, `<text x="%.1f" y="%d" text-anchor="middle">%d h</text>`+"\n", x(h),
			chartHeight-bottom+18, h/time.Hour)
	}
	for i, m := range c.marks {
		fmt.Fprintf(&b,
			`<line x1="%.1f" x2="%.1f" y1="%d" y2="%d" stroke="#999" stroke-dasharray="3 3"/>`+
				`<text x="%.1f" y="%d" fill="#555" font-size="11">%d</text><title>%s</title>`+"\n",
			x(m.at), x(m.at), top-8, chartHeight-bottom, x(m.at)+3, top+4, i+1, html.EscapeString(m.text))
	}
	var legend []string
	for i, m := range c.marks {
		legend = append(legend, fmt.Sprintf("%d %s", i+1, m.text))
	}
	half := (len(legend) + 1) / 2
	fmt.Fprintf(&b,
		`<text x="%d" y="38" fill="#555" font-size="11">%s</text>`+
			`<text x="%d" y="52" fill="#555" font-size="11">%s</text>`+"\n",
		left, html.EscapeString(strings.Join(legend[:half], " · ")), left,
		html.EscapeString(strings.Join(legend[half:], " · ")))
	lines := []struct {
		name, color string
		of          func(Imbalance) float64
	}{
		{"load", "#d95f02", func(i Imbalance) float64 { return i.Load }},
		{"bytes", "#7570b3", func(i Imbalance) float64 { return i.Bytes }},
		{"leases", "#1b9e77", func(i Imbalance) float64 { return i.Leases }},
		{"replicas", "#000000", func(i Imbalance) float64 { return i.Replicas }},
	}
	// Draw about one point per pixel.
	step := max(1, len(c.at)/chartWidth)
	for i, l := range lines {
		fmt.Fprintf(&b, `<polyline fill="none" stroke="%s" stroke-width="1.5" points="`, l.color)
		for j := 0; j < len(c.at); j += step {
			fmt.Fprintf(&b, "%.1f,%.1f ", x(c.at[j]), y(l.of(c.values[j])))
		}
		fmt.Fprintf(&b, `"/><text x="%d" y="18" fill="%s">%s</text>`+"\n", left+300+i*90, l.color, l.name)
	}
	fmt.Fprintf(&b,
		`<text x="%d" y="18" font-weight="bold">Worst store over the mean, in virtual time</text>`+"\n</svg>\n", left)
	return b.String()
}
