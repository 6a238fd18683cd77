package correction_test

import (
	"fmt"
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
//	VALUES WORK [misestimated] [failed] [costly]
//
// costly stands for a much higher estimate.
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
				words := strings.Fields(line)
				work, err := strconv.ParseInt(words[1], 10, 64)
				if err != nil {
					t.Fatal(err)
				}
				values, cost := uint64(words[0][0]), 100.0
				if slices.Contains(words, "costly") {
					cost = 10_000
				}
				e := correction.Execution{
					Values: values, Used: c.Findings(values, cost), Work: work, Cost: cost,
					Failed: slices.Contains(words, "failed"),
				}
				if slices.Contains(words, "misestimated") {
					e.Found = &plan.Findings{Rows: map[plan.RelationSet]float64{plan.RelationSet(i + 1): 1}}
				}
				c.Report(e)
				fmt.Fprintf(&out, "%d. %s: %s\n", i+1, line, nameOf(e.Used))
			}
			return out.String()
		})
	})
}

func nameOf(f *plan.Findings) string {
	if f == nil {
		return "original"
	}
	var executions []plan.RelationSet
	for execution := range f.Rows {
		executions = append(executions, execution)
	}
	slices.Sort(executions)
	return fmt.Sprint("corrected by ", executions)
}
