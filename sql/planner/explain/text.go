package explain

import (
	"fmt"
	"strings"
	"time"
)

// text appends a node and its children to lines in the text format, indented as in PostgreSQL.
func (e *explainer) text(x *explained, depth int, lines *[]string) {
	prefix := ""
	if depth > 0 {
		prefix = strings.Repeat(" ", 6*depth-4) + "->  "
	}
	*lines = append(*lines, prefix+x.title+e.costs(x))
	indent := strings.Repeat(" ", 6*depth+2)
	for _, l := range e.properties(x) {
		*lines = append(*lines, indent+l[0]+": "+l[1])
	}
	if e.o.Verbose {
		if x.node != nil {
			if out := e.columns(x.node.Output()); out != "" {
				*lines = append(*lines, indent+"Output: "+out)
			}
		}
	}
	if s := e.actual(x); s != nil {
		for _, l := range s.Extra {
			*lines = append(*lines, indent+l)
		}
		for _, l := range e.reads(s) {
			*lines = append(*lines, indent+l[0]+": "+l[1])
		}
	}
	for _, c := range x.children {
		if c.label != "" {
			*lines = append(*lines, indent+c.label)
			inner := len(*lines)
			e.text(c, depth+1, lines)
			// PostgreSQL indents a labeled subplan by two more spaces.
			for i := inner; i < len(*lines); i++ {
				(*lines)[i] = "  " + (*lines)[i]
			}
			continue
		}
		e.text(c, depth+1, lines)
	}
}

func (e *explainer) costs(x *explained) string {
	var b strings.Builder
	if e.o.Costs && x.node != nil {
		est := x.node.Estimated()
		fmt.Fprintf(&b, "  (cost=%.2f..%.2f rows=%.0f width=%d)", est.Startup, est.Cost, max(est.Rows, 1),
			e.width(x.node))
	}
	if !e.o.Analyze {
		return b.String()
	}
	s := e.actual(x)
	if s == nil || s.Loops == 0 {
		b.WriteString(" (never executed)")
		return b.String()
	}
	if e.o.Timing {
		fmt.Fprintf(&b, " (actual time=%s..%s rows=%d loops=%d)", milliseconds(s.Startup/time.Duration(s.Loops)),
			milliseconds(s.Total/time.Duration(s.Loops)), s.Rows/s.Loops, s.Loops)
	} else {
		fmt.Fprintf(&b, " (actual rows=%d loops=%d)", s.Rows/s.Loops, s.Loops)
	}
	return b.String()
}
