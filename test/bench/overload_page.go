package main

import (
	_ "embed"
	"fmt"
	"math"
	"strings"
	"time"
)

//go:embed introductions/overload.md
var overloadIntroduction string

// overloadSettings are the values of admission_control for the two series.
var overloadSettings = [2]string{"on", "off"}

func (p overloadPoint) row(setting string) string {
	return fmt.Sprintf("| %s | %g× | %.0f | %d | %.0f | %d | %.0f |\n", setting, p.factor, p.goodput,
		p.p99.Milliseconds(), p.dropped, p.probe.Milliseconds(), p.unreachable)
}

func peakGoodput(series [2][]overloadPoint) float64 {
	peak := 1.0
	for _, points := range series {
		for _, p := range points {
			peak = max(peak, p.goodput)
		}
	}
	return peak
}

func overloadPage(capacity, load float64, series [2][]overloadPoint) string {
	var b strings.Builder
	share := func(i int) float64 { return 100 * series[i][len(series[i])-1].goodput / peakGoodput(series) }
	fmt.Fprintf(&b, "%s\nThe capacity was %.0f transactions per second. At ten times that load, goodput was "+
		"**%.0f%%** of its peak with admission\ncontrol, and %.0f%% without.\n\n",
		overloadIntroduction, capacity, share(0), share(1))
	b.WriteString("| admission control | offered load | goodput per second | its p99, ms | dropped per second | " +
		"slowest probe, ms | unreachable nodes |\n|---|---|---|---|---|---|---|\n")
	for i, points := range series {
		for _, p := range points {
			b.WriteString(p.row(overloadSettings[i]))
		}
	}
	fmt.Fprintf(&b, "\nMeasured on %s on %s. The load average at the start was %.1f.\n",
		time.Now().UTC().Format(time.DateOnly), describe(), load)
	return b.String()
}

func overloadChart(series [2][]overloadPoint) string {
	step := 10 * math.Ceil(peakGoodput(series)/50)
	x := func(factor float64) float64 { return 60 + 56*factor }
	y := func(goodput float64) float64 { return 290 - 48*goodput/step }
	var b strings.Builder
	label := func(x, y float64, anchor, color, text string) {
		fmt.Fprintf(&b, `<text x="%.0f" y="%.0f" text-anchor="%s" fill="%s">%s</text>`+"\n", x, y, anchor, color, text)
	}
	b.WriteString(`<svg xmlns="http://www.w3.org/2000/svg" width="650" height="345" font-family="sans-serif" ` +
		`font-size="13">` + "\n" + `<rect width="100%" height="100%" fill="white"/>` + "\n")
	label(20, 25, "start", "black", "Goodput, transactions per second")
	label(x(5), 333, "middle", "black", "Offered load, as a multiple of the capacity")
	for i := 0.0; i <= 5; i++ {
		fmt.Fprintf(&b, `<path d="M%.0f %.0fH%.0f" stroke="#ddd"/>`+"\n", x(0), y(i*step), x(10))
		label(x(0)-8, y(i*step)+4, "end", "black", fmt.Sprint(i*step))
		label(x(2*i), y(0)+20, "middle", "black", fmt.Sprint(2*i, "×"))
	}
	for i, color := range []string{"#1f6feb", "#c2410c"} {
		label(float64(310+165*i), 25, "start", color, "● admission control "+overloadSettings[i])
		line := fmt.Sprint(x(0), y(0))
		for _, p := range series[i] {
			line += fmt.Sprintf(" %.0f %.0f", x(p.factor), y(p.goodput))
			fmt.Fprintf(&b, `<circle cx="%.0f" cy="%.0f" r="4" fill="%s"/>`+"\n", x(p.factor), y(p.goodput), color)
		}
		fmt.Fprintf(&b, `<polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>`+"\n", line, color)
	}
	return b.String() + "</svg>\n"
}
