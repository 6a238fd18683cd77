// Package hint reads optimizer hints in the syntax of the PostgreSQL extension pg_hint_plan, as its manual describes
// it. Package opt gives them their meaning. A Set is immutable once it has been passed to the planner.
package hint

import (
	"regexp"
	"slices"
	"strings"
)

// MaxBytes is the length of the longest list of hints.
const MaxBytes = 64 << 10

// Set holds the hints of one statement.
type Set struct {
	List []Hint
	// Pin is catalog.Pin.At if the hints come from a pin, and otherwise 0.
	Pin int64
}

// Kind says what a hint is about.
type Kind uint8

// The kinds of hints. Fallback is Cairn's own, and asks for a plan.Hedge.
const (
	Invalid Kind = iota
	Scan
	Join
	Leading
	Rows
	Setting
	Fallback
)

// Method is a set of ways to read a table or to join.
type Method uint8

// The methods. ReducedJoin is Cairn's own, and stands for plan.ReduceBySemiJoin.
const (
	SeqScan Method = 1 << iota
	IndexScan
	IndexOnlyScan
	BitmapScan
	NestLoop
	HashJoin
	MergeJoin
	ReducedJoin
)

var methodNames = map[Method]string{
	SeqScan: "SeqScan", IndexScan: "IndexScan", IndexOnlyScan: "IndexOnlyScan", BitmapScan: "BitmapScan",
	NestLoop: "NestLoop", HashJoin: "HashJoin", MergeJoin: "MergeJoin", ReducedJoin: "ReducedJoin",
}

// String returns the keyword of a single method.
func (m Method) String() string { return methodNames[m] }

// Hint is one hint.
type Hint struct {
	Kind Kind
	// Text is the hint as it was written, on one line. Problem says why it is Invalid.
	Text, Problem string
	// Relations are the names that the hint mentions, from left to right.
	Relations []string

	// A Scan or Join asks for Method, or rules it out if Negated is set.
	Method  Method
	Negated bool
	// Indexes or patterns, if there are any, select the indexes that a Scan may use.
	Indexes  []string
	patterns []*regexp.Regexp

	// Steps are the joins of a Leading, inputs first. If Directed is set, their sides must not be swapped.
	Steps    []Step
	Directed bool

	// Rows applies the operator, one of # + - *, with the operand.
	operator byte
	operand  float64

	// Name and Value are those of a Setting.
	Name, Value string
}

// Step joins Relations[Begin:Middle], the outer side, with Relations[Middle:End].
type Step struct{ Begin, Middle, End int }

// SelectsIndexes reports whether a Scan is restricted to some indexes.
func (h *Hint) SelectsIndexes() bool { return len(h.Indexes)+len(h.patterns) > 0 }

// AllowsIndex reports whether a Scan may use the index with a name.
func (h *Hint) AllowsIndex(name string) bool {
	return !h.SelectsIndexes() || slices.Contains(h.Indexes, name) ||
		slices.ContainsFunc(h.patterns, func(p *regexp.Regexp) bool { return p.MatchString(name) })
}

// maxRows keeps the products of corrected estimates finite.
const maxRows = 1e12

// Correct applies a hint of the kind Rows to an estimate.
func (h *Hint) Correct(rows float64) float64 {
	switch h.operator {
	case '#':
		rows = h.operand
	case '+':
		rows += h.operand
	case '-':
		rows -= h.operand
	default:
		rows *= h.operand
	}
	return min(max(rows, 1), maxRows)
}

// Quote returns a name as it must be written in a hint.
func Quote(name string) string {
	if name != "" && !strings.ContainsAny(name, delimiters) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// Result says what has become of a hint in a plan.
type Result struct {
	Text string
	// Problem is "" if the plan follows the hint. Absent is set if the hint's relations are not in the plan.
	Problem string
	Absent  bool
}
