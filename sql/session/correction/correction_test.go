package correction_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/correction"
)

// TestScripts runs the scripts in testdata. Each command has a Corrector of its own, and a line for each execution:
//
//	VALUES WORK [misestimated] [failed] [abandoned] [unneeded] [unhedged] [guessable] [same]
//
// guessable stands for two guesses. With same, the first plan that is proposed equals the original.
// The argument good=N gives the number of earlier executions that went well. The output names the plan that each
// execution has used. A corrected one is named after the executions that have contributed to its findings.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var good int
			d.MaybeScanArgs(t, "good", &good)
			c := correction.New(good)
			var out strings.Builder
			for i, line := range strings.Split(d.Input, "\n") {
				fmt.Fprintf(&out, "%d. %s: %s\n", i+1, line, nameOf(execute(t, c, i+1, strings.Fields(line))))
			}
			return out.String()
		})
	})
}

// execute reports the execution with a number and a line of a script, and returns the findings that it has used.
func execute(t *testing.T, c *correction.Corrector, number int, words []string) *plan.Findings {
	work, err := strconv.ParseInt(words[1], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	const original = -1
	e := correction.Execution{Values: uint64(words[0][0]), Plan: original, Work: work, HasFallback: true}
	e.Used = c.Findings(e.Values)
	for _, word := range words[2:] {
		switch word {
		case "misestimated":
			e.Found = &plan.Findings{Rows: map[plan.RelationSet]float64{plan.RelationSet(number): 1}}
		case "guessable":
			e.Guesses = []*plan.Findings{
				{EarlyMatches: true, Guess: true}, {Costs: map[plan.AccessKey]float64{{}: 1}, Guess: true},
			}
		case "unhedged":
			e.HasFallback = false
		case "failed":
			e.Failed = true
		case "abandoned":
			e.Outcome = plan.Abandoned
		case "unneeded":
			e.Outcome = plan.Unneeded
		case "same":
			if c.Skip(e.Values, e.Used, original) {
				e.Used = c.Findings(e.Values)
			}
		default:
			t.Fatalf("unknown word %q", word)
		}
	}
	if e.Used != nil {
		e.Plan = int64(number)
	}
	c.Report(e)
	return e.Used
}

func nameOf(f *plan.Findings) string {
	name := "original"
	if f == nil {
		return name
	}
	if len(f.Rows) > 0 {
		name = fmt.Sprint("corrected by ", slices.Sorted(maps.Keys(f.Rows)))
	}
	if f.EarlyMatches {
		name += " with guess 1"
	}
	if len(f.Costs) > 0 {
		name += " with guess 2"
	}
	if f.Budget > 0 {
		name = fmt.Sprintf("%s up to %d, then %s", name, f.Budget, nameOf(f.Fallback))
	}
	if f.Lead > 0 {
		name = fmt.Sprintf("original up to %d, then %s", f.Lead, name)
	}
	return name
}

// However the executions turn out, and even for more values than it remembers, a Corrector soon stops changing plans.
func TestPlansDoNotFlap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		c, kinds := correction.New(r.IntN(3)), 1+r.IntN(20)
		changes, last := map[string]int{}, map[string]*plan.Findings{}
		guesses := 0
		for i := range 2000 {
			words := []string{string(rune('a' + r.IntN(kinds))), strconv.Itoa(1000 << r.IntN(12))}
			for _, word := range []string{"misestimated", "guessable", "failed", "abandoned", "unhedged", "same"} {
				if r.IntN(3) == 0 {
					words = append(words, word)
				}
			}
			used := execute(t, c, i+1, words)
			if used != last[words[0]] && i >= 1500 {
				changes[words[0]]++
			}
			if used != nil && used.Guess {
				guesses++
			}
			last[words[0]] = used
		}
		if len(changes) > 0 || guesses > 16 {
			t.Fatalf("the plans have still changed %v times, with %d guesses", changes, guesses)
		}
	}
}
