package exec

import (
	"math"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// rowGoal tells a scan or a join that a LIMIT above it will probably stop the query early, so that it starts with a
// few rows. Unlike demand it is only an estimate: an operator that must go on reads ever more at a time. The zero value
// stands for no limit.
type rowGoal struct {
	limit *rowLimit
	// rows is the optimizer's estimate of the rows that the limit's input has in all.
	rows float64
}

// minGoalRows is the least number of rows that a join processes at once under a goal.
const minGoalRows = 16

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
	switch {
	case len(n.Filter) > 0:
		return g.needed(max(n.Rows, n.Cost-n.Startup))
	case n.Rows == g.rows: // Each entry reaches the limit.
		return g.wanted()
	}
	return g.needed(n.Rows)
}

// wanted returns the number of rows that the limit still skips or returns, or 0 if that is unknown.
func (g rowGoal) wanted() int64 {
	if g.limit == nil || g.limit.left <= 0 {
		return 0
	}
	return min(g.limit.skip, lastPageRows) + min(g.limit.left, lastPageRows)
}

// needed returns how many of an estimated number of entries or rows are expected to satisfy the limit, or 0 if that is
// unknown.
func (g rowGoal) needed(entries float64) int64 {
	return g.neededAt(min(max(entries/max(g.rows, 1), 1), lastPageRows))
}

// neededAt is like needed, given the number of entries or rows for each row that reaches the limit.
func (g rowGoal) neededAt(perRow float64) int64 {
	if g.wanted() == 0 {
		return 0
	}
	// Estimates of a few rows are unreliable, and a second page costs more than a few needless rows.
	return int64(math.Ceil(1.25*perRow*float64(g.wanted()))) + 1
}

// atFirst returns how many of the needed entries or rows to read at once. Beyond a usual first page the estimate is not
// trusted, because the matches may well come first.
func (g rowGoal) atFirst(needed int64) int64 {
	return min(needed, max(firstPageRows, g.neededAt(1)))
}

// after returns how many rows to process next, after some that have not satisfied the limit. wantedAtFirst is the
// result of wanted before those. The steps always grow with the rows taken, because the matches may become rarer.
func (g rowGoal) after(taken int, wantedAtFirst int64) int {
	step := 2 * taken
	if found := wantedAtFirst - g.wanted(); found > 0 {
		step = min(step, max(int(g.neededAt(float64(taken)/float64(found))), taken/4))
	}
	return max(step, minGoalRows)
}
