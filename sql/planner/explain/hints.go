package explain

import (
	"strconv"
	"strings"
)

// hintProperties returns the names and values that say what has become of the statement's hints, and those that the
// option HINTS adds.
func (e *explainer) hintProperties() [][2]string {
	var x explained
	if e.p.Hints != nil && !e.o.Executable {
		var followed, others []string
		for _, r := range e.p.HintResults {
			if r.Problem == "" {
				followed = append(followed, r.Text)
			} else {
				others = append(others, r.Text+": "+r.Problem)
			}
		}
		subject := "Hints"
		if e.p.Hints.Pin != 0 {
			subject = "Pinned Hints"
		}
		x.add(subject+" Followed", strings.Join(followed, " "))
		x.add(subject+" Not Followed", strings.Join(others, "; "))
	}
	if e.o.Hints {
		x.add("Plan Hints", e.p.Outline)
		x.add("Plan Identifier", strconv.FormatInt(e.p.PlanID, 10))
	}
	return x.lines
}
