package explain

import (
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// triggerLines describes the triggers that have fired, in the text format.
func (e *explainer) triggerLines() (lines []string) {
	all := e.o.Triggers
	several := slices.ContainsFunc(all, func(t plan.TriggerStats) bool { return t.Relation != all[0].Relation })
	for _, t := range all {
		line := "Trigger"
		if e.o.Verbose || t.Constraint == "" {
			line += " " + t.Name
		}
		if t.Constraint != "" {
			line += " for constraint " + t.Constraint
		}
		if several {
			line += " on " + t.Relation
		}
		line += ":"
		if e.o.Timing {
			line += " time=" + milliseconds(t.Time)
		}
		lines = append(lines, fmt.Sprintf("%s calls=%d", line, t.Calls))
	}
	return lines
}

// triggerList is triggerLines for the other formats.
func (e *explainer) triggerList() property {
	p := property{name: "Triggers", list: true}
	for _, t := range e.o.Triggers {
		var o object
		o.text("Trigger Name", t.Name)
		o.text("Constraint Name", t.Constraint)
		o.text("Relation", t.Relation)
		if e.o.Timing {
			o.time("Time", t.Time)
		}
		o.number("Calls", "%d", t.Calls)
		p.inner = append(p.inner, o)
	}
	return p
}
