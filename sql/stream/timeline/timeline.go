// Package timeline tells apart the histories that copies of one cluster go on to have. A cluster's ID and a timestamp
// cannot do so, because stores can be cloned or put back. docs/design/timelines.md explains the design.
//
// Before data leaves the cluster, and after it has been read, the cluster commits a Mark, which goes with the data. A
// cluster whose History contains the mark therefore has that data too. A store cannot know that it is a copy, but a
// copy always runs in new processes, so the first mark of each process begins a timeline with a random name:
//
//	a.1 ── a.2 ─┬─ a.3 ── b.4 ── b.5     the original, restarted once: a.3,b.5
//	            └─ c.3 ── c.4            a copy that was taken after a.2: a.2,c.4
//
// A recovery can lose data of any age, so it begins a history that contains no earlier mark.
package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Mark is a point in a history. Its number grows along the history. The zero value stands for the data of release
// 0.1.0, which has no marks.
type Mark struct {
	Timeline string `json:"timeline"`
	Number   int64  `json:"number"`
}

// IsZero reports whether m is the zero value.
func (m Mark) IsZero() bool { return m == Mark{} }

// String returns the form that ParseMark accepts.
func (m Mark) String() string { return fmt.Sprintf("%s.%d", m.Timeline, m.Number) }

// ParseMark is the inverse of Mark.String.
func ParseMark(text string) (_ Mark, ok bool) {
	name, digits, _ := strings.Cut(text, ".")
	number, err := strconv.ParseInt(digits, 10, 64)
	return Mark{name, number}, err == nil && name != ""
}

// History has the last mark of each timeline that a cluster has passed through, oldest first. It is immutable.
type History []Mark

// Last returns the newest mark, or the zero value if there is none.
func (h History) Last() Mark {
	if len(h) == 0 {
		return Mark{}
	}
	return h[len(h)-1]
}

// Contains reports whether the history has passed through a mark. Every history contains the zero mark.
func (h History) Contains(m Mark) bool {
	return m.IsZero() || slices.ContainsFunc(h, func(last Mark) bool {
		return last.Timeline == m.Timeline && m.Number <= last.Number
	})
}

// Includes reports whether the history has passed through any part of a timeline.
func (h History) Includes(timeline string) bool { return h.Contains(Mark{Timeline: timeline}) }

// String returns the marks, separated by commas.
func (h History) String() string {
	texts := make([]string, len(h))
	for i, m := range h {
		texts[i] = m.String()
	}
	return strings.Join(texts, ",")
}
