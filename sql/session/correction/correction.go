// Package correction decides when a statement whose plan reads far more than estimated tries another plan, and which
// one it keeps. It does no I/O, and knows plans only by the findings from which they were made.
//
//	misestimated execution ─→ findings ─→ corrected plan ─→ further findings, at most maxAttempts times
//	                                            └─→ the plan that has read least stays
//
// A plan may be bad for only a few values of the parameters, and its replacement far worse for the others. So a
// correction first applies only to the values that have shown the need for it. One that applies to all values stays
// under observation, and is withdrawn for good at the first sign that it harms some of them.
package correction

import (
	"math"
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/planner/plan"
)

const (
	// maxAttempts is the number of corrected plans that one trial runs.
	maxAttempts = 3
	// minGain is how many times less a plan must read to replace the best one so far.
	minGain = 1.5
	// budgetFactor is how many times the work of the original plan an attempt may do before it gives up.
	budgetFactor = 2
	// maxTrials is the number of sets of values whose trials are remembered.
	maxTrials = 8
	// A correction applies to all values once the plan has been misestimated for minBadValues sets of them, and for
	// minBadRatio times as many executions as went well.
	minBadValues, minBadRatio = 3, 3
	// An execution of a correction for all values is expensive if it reads expensiveWork. Whenever such executions
	// have read probeFactor times as much as the original plan did, that runs once more for comparison.
	expensiveWork, probeFactor = 1000, 16
)

// Corrector holds the trials for one plan of one statement. It is safe for concurrent use.
type Corrector struct {
	mu sync.Mutex // guards the fields below
	// good counts the executions of the original plan that went as estimated, and bad the trials that others began.
	good, bad int
	// trials are those for particular values, latest first. general is that for all other values, or nil.
	trials  []*trial
	general *trial
	// originalWork is what the execution that began general has read. spent is what the expensive executions of
	// general have read since the original plan last ran.
	originalWork, spent int64
	// generalCost is the Cost of that execution.
	generalCost float64
	// doubted is set once an unfounded execution of general has made the original plan run again.
	doubted bool
}

// New returns the Corrector for a plan that has so far gone as estimated in good executions.
func New(good int) *Corrector { return &Corrector{good: good} }

// trial is a search for a better plan. Nil findings stand for the original plan.
type trial struct {
	values uint64
	// current runs next. best has read least, namely bestWork.
	current, best *plan.Findings
	bestWork      int64
	attempts      int
	settled       bool
}

// Execution describes an execution that has ended.
type Execution struct {
	// Values is a hash of the statement's constants and parameters.
	Values uint64
	// Cost is the estimate of its plan.
	Cost float64
	// Used is what Findings returned for it. Found is nil unless it was misestimated.
	Used, Found *plan.Findings
	// Unfounded is set if it has had far fewer rows than Used says.
	Unfounded bool
	// Work is the cost of its reads, in rows of a scan. Failed is set if it ended in an error, such as a timeout, and
	// might otherwise have read any amount.
	Work   int64
	Failed bool
}

// Findings returns those with which to plan an execution, or nil if it uses the original plan. cost is the estimate of
// that plan for the values. A correction for all values applies only if it was found for a similar estimate.
func (c *Corrector) Findings(values uint64, cost float64) *plan.Findings {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.ownTrial(values); t != nil {
		return t.current
	}
	if c.general != nil && c.spent < probeFactor*c.originalWork && plan.SimilarRows(cost, c.generalCost) {
		return c.general.current
	}
	return nil
}

func (c *Corrector) ownTrial(values uint64) *trial {
	if i := slices.IndexFunc(c.trials, func(t *trial) bool { return t.values == values }); i >= 0 {
		return c.trials[i]
	}
	return nil
}

// Report records an execution of the original plan or of a corrected one.
func (c *Corrector) Report(e Execution) {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.ownTrial(e.Values)
	switch {
	case e.Used != nil && own != nil:
		own.judge(e)
	case e.Used != nil && c.general != nil:
		c.judgeGeneral(e)
	case e.Used != nil || own != nil:
	case e.Found != nil:
		c.begin(e)
	case !e.Failed:
		c.good++
		c.withdrawGeneral()
	}
}

// judgeGeneral records an execution of a correction for all values.
func (c *Corrector) judgeGeneral(e Execution) {
	t := c.general
	if e.Work >= expensiveWork {
		c.spent += e.Work
	}
	if e.Work >= expensiveWork && e.Unfounded && !c.doubted {
		c.spent, c.doubted = probeFactor*c.originalWork, true
	}
	isHarmful := e.Work >= expensiveWork && (e.Found != nil || e.Work > c.originalWork)
	if t.settled && e.Used == t.current && isHarmful {
		c.withdrawGeneral()
	}
	t.judge(e)
}

// withdrawGeneral ends the correction for all values, if there is one.
func (c *Corrector) withdrawGeneral() {
	if c.general != nil {
		c.general.current, c.general.settled = nil, true
	}
}

// begin starts a trial after a misestimated execution of the original plan.
func (c *Corrector) begin(e Execution) {
	t := trial{values: e.Values, current: e.Found.WithBudget(budgetFactor * e.Work), bestWork: e.Work}
	if e.Failed {
		t.current, t.bestWork = e.Found, math.MaxInt64
	}
	c.trials = slices.Insert(c.trials[:min(len(c.trials), maxTrials-1)], 0, &t)
	c.bad, c.spent = c.bad+1, 0
	if c.general == nil && c.bad >= minBadValues && c.bad >= minBadRatio*c.good {
		c.general, c.originalWork, c.generalCost = new(t), e.Work, e.Cost
	}
}

// judge records an execution of a corrected plan. Sessions run side by side, so it may be that of an earlier attempt.
func (t *trial) judge(e Execution) {
	if t.settled || e.Used != t.current {
		return
	}
	if !e.Failed && minGain*float64(e.Work) <= float64(t.bestWork) {
		t.best, t.bestWork = e.Used.WithBudget(0), e.Work
	}
	t.attempts++
	switch {
	case t.attempts < maxAttempts && e.Found != nil:
		t.current = e.Used.With(e.Found).WithBudget(e.Used.Budget)
	case t.attempts < maxAttempts && e.Failed: // The error may have another cause, so the plan runs again.
	default:
		t.current, t.settled = t.best, true
	}
}
