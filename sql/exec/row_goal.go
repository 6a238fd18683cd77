package exec

import (
	"math"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// rowGoal tells a scan that a LIMIT above it will probably stop the query early. The scan then starts with a small
// page, and so do the lookups and joins that it feeds. Unlike demand it is only an estimate: a scan that must go on
// fetches ever larger pages. The zero value stands for no limit.
type rowGoal struct {
	limit *rowLimit
	// rows is the optimizer's estimate of the rows that the limit's input has in all.
	rows float64
}

// goalOf returns the goal of a consumer other than a LIMIT that will probably stop after some rows of n.
func goalOf(rows int64, n plan.Node) rowGoal {
	return rowGoal{&rowLimit{left: rows}, n.Estimated().Rows}
}

// onInputs returns the goal for the inputs of a node that has the goal g.
func (g rowGoal) onInputs(n plan.Node) rowGoal {
	if n.Properties().Has(plan.ReadsAllInput) {
		return rowGoal{}
	}
	return g
}

// firstPage returns the number of entries that a scan is expected to read, or 0 if that is unknown. The limit must have
// been opened.
func (g rowGoal) firstPage(n *plan.Scan) int64 {
	if g.limit == nil || g.limit.left <= 0 {
		return 0
	}
	wanted, entries := min(g.limit.skip, lastPageRows)+min(g.limit.left, lastPageRows), n.Rows
	if len(n.Filter) > 0 {
		entries = max(entries, n.Cost-n.Startup)
	}
	if entries == g.rows && len(n.Filter) == 0 {
		return wanted
	}
	// Estimates of a few rows are unreliable, and a second page costs more than a few needless rows.
	perRow := min(max(entries/max(g.rows, 1), 1), lastPageRows)
	return int64(math.Ceil(1.25*perRow*float64(wanted))) + 1
}
