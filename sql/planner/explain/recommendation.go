package explain

import "fmt"

// Recommendation is a CREATE INDEX statement, and the cost that the explained statement would have after it.
type Recommendation struct {
	Statement string
	Cost      float64
}

func (e *explainer) recommendationLines() []string {
	if len(e.o.Recommendations) == 0 {
		return []string{"Index Recommendations: none"}
	}
	lines := []string{"Index Recommendations:"}
	for _, r := range e.o.Recommendations {
		lines = append(lines, fmt.Sprintf("  %s  -- cost=%.2f", r.Statement, r.Cost))
	}
	return lines
}

func (e *explainer) recommendationList() property {
	p := property{name: "Index Recommendations", list: true}
	for _, r := range e.o.Recommendations {
		var o object
		o.text("Statement", r.Statement)
		o.number("Total Cost", "%.2f", r.Cost)
		p.inner = append(p.inner, o)
	}
	return p
}
