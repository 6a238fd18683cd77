package exemption

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// allowance is how often an exemption may apply beyond its share, because a short run can meet a rare case.
const allowance = 2

// Tally counts the cases of one run, and the exemptions that apply to them. It is not safe for concurrent use.
type Tally struct {
	// Cases is the number of statements, sessions or interleavings so far. The generator increments it.
	Cases int

	applied  map[Exemption]int
	examples map[Exemption]map[string]int
	// lastCase has the value of Cases at which each exemption was last counted.
	lastCase map[Exemption]int
	paused   bool
}

// NewTally returns an empty tally. When the test ends, it logs the counts and fails if one exceeds its cap.
func NewTally(t testing.TB) *Tally {
	y := &Tally{applied: map[Exemption]int{}, examples: map[Exemption]map[string]int{}}
	y.lastCase = map[Exemption]int{}
	t.Cleanup(func() { y.report(t) })
	return y
}

var quotedNames = regexp.MustCompile(`"[^"]*"`)

// Apply notes that an exemption applies to the current case, which counts once however often it is executed. example is
// a short description for the log, such as an error message, or "".
func (y *Tally) Apply(e Exemption, example string) {
	if y.paused || (y.applied[e] > 0 && y.lastCase[e] == y.Cases) {
		return
	}
	if y.applied[e] == 0 {
		y.examples[e] = map[string]int{}
	}
	y.applied[e]++
	y.lastCase[e] = y.Cases
	if example != "" {
		y.examples[e][quotedNames.ReplaceAllString(example, "…")]++
	}
}

// Pause makes Apply do nothing until resume is called, because shrinking a finding repeats one case many times.
func (y *Tally) Pause() (resume func()) {
	y.paused = true
	return func() { y.paused = false }
}

func (y *Tally) report(t testing.TB) {
	t.Logf("%d exemptions have applied in %d cases", len(y.applied), y.Cases)
	byReason := func(a, b Exemption) int { return strings.Compare(a.reason, b.reason) }
	for _, e := range slices.SortedFunc(maps.Keys(y.applied), byReason) {
		limit := allowance + int(e.percent*float64(y.Cases)/100)
		t.Logf("%5d of at most %d: %s", y.applied[e], limit, e.reason)
		for _, example := range slices.Sorted(maps.Keys(y.examples[e])) {
			t.Logf("%10d %s", y.examples[e][example], example)
		}
		if y.applied[e] > limit {
			t.Errorf("this exemption has applied too often, so it may hide a fault: %s", e.reason)
		}
	}
}
