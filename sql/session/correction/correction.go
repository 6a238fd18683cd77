// Package correction decides when a statement whose plan reads too much tries another plan, and which one it keeps. It
// does no I/O, and knows plans only by the findings from which they were made.
//
//	misestimated execution ─→ findings ─→ corrected plan ─→ further findings, at most maxCorrections times
//	repeated expensive one ─→ guesses ──→ guessed plan ───→ the plan that has done least work stays
//
// Plans are compared only for equal values of the parameters. Even these do not make executions equal, because the
// data, the time and the tenant of a policy differ. So a plan that has won keeps the original as its fallback, and
// stays under observation. Unless it is cheap, the original runs before it for a part of its work.
package correction

import (
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// ExpensiveWork is the work from which another plan could be worth the planning.
const ExpensiveWork = 1000

const (
	// maxCorrections is the number of corrected plans that one trial runs. All trials together make maxAttempts plans,
	// of which maxGuesses may be guessed.
	maxCorrections, maxAttempts, maxGuesses = 3, 64, 16
	// minGain is how many times less work a plan must do to replace the best one so far. A guess is abandoned unless it
	// does guessGain times less.
	minGain, guessGain = 1.5, 2
	// budgetFactor is how many times the work of the original plan a correction that has won may do.
	budgetFactor = 2
	// Before a correction, the original plan may do its work divided by leadDivisor, if that is at least minLead.
	leadDivisor, minLead = 4, 100
	// An expensive correction without a fallback is forgotten after probeFactor times the work of the original plan.
	probeFactor = 16
	// maxTrials is the number of sets of values whose trials are remembered.
	maxTrials = 8
	// A correction applies to all values once the plan has been misestimated for minBadValues sets of them. It runs
	// first if those are minBadRatio times as many as the executions that went well.
	minBadValues, minBadRatio = 3, 3
)

// Corrector holds the trials for one plan of one statement. It is safe for concurrent use.
type Corrector struct {
	mu sync.Mutex // guards the fields below
	// good counts the executions of the original plan that went as estimated, and bad the trials that others began.
	good, bad int
	// attempts counts the plans that trials have run or skipped, and guesses those that were guessed.
	attempts, guesses int
	// trials are those for particular values, latest first.
	trials []*trial
	// general is the correction for all other values, or nil. revisions counts the times that it has gone wrong.
	general   *plan.Findings
	revisions int
}

// New returns the Corrector for a plan that has so far gone as estimated in good executions.
func New(good int) *Corrector { return &Corrector{good: good} }

// trial is a search for the best plan for some values. Nil findings stand for the original plan.
type trial struct {
	values uint64
	// current runs next. best has done least work, namely bestWork.
	current, best *plan.Findings
	bestWork      int64
	// firstWork is that of the execution which began the trial. isCut is set if that failed and no other has run.
	firstWork int64
	isCut     bool
	// known has the findings of all executions, and is nil if none was misestimated.
	known *plan.Findings
	// waiting are the plans that have yet to run, and guesses the suppositions that have yet to be added to known.
	waiting, guesses []*plan.Findings
	// tried has the IDs of the plans that have run.
	tried       []int64
	corrections int
	// settled is set once the search has ended. spent is the work of expensive executions without a fallback since.
	settled bool
	spent   int64
}

// Execution describes an execution that has ended.
type Execution struct {
	// Values is a hash of the statement's constants and parameters.
	Values uint64
	// Used is what Findings returned for it. Plan and HasFallback are as in the plan.Hinting that resulted.
	Used        *plan.Findings
	Plan        int64
	HasFallback bool
	Outcome     plan.Outcome
	// Found is nil unless the plan was misestimated. Guesses are suppositions that could lead to a better one.
	Found   *plan.Findings
	Guesses []*plan.Findings
	// Work is its cost, in rows of a scan. Failed is set if it ended in an error, such as a timeout, and might
	// otherwise have done any amount.
	Work   int64
	Failed bool
}

// Findings returns those with which to plan an execution, or nil if it uses the original plan.
func (c *Corrector) Findings(values uint64) *plan.Findings {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.trialOf(values); t != nil {
		return t.current
	}
	return c.general
}

// Skip reports whether the findings that Findings has returned are obsolete, because the plan with the given TriedID
// that they have led to has already been tried for the values.
func (c *Corrector) Skip(values uint64, f *plan.Findings, id int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.trialOf(values)
	if t == nil || f != t.current || f == t.best || !slices.Contains(t.tried, id) {
		return false
	}
	c.attempts++
	c.advance(t, nil)
	return true
}

func (c *Corrector) trialOf(values uint64) *trial {
	if i := slices.IndexFunc(c.trials, func(t *trial) bool { return t.values == values }); i >= 0 {
		return c.trials[i]
	}
	return nil
}

// ReportCheap records an execution of the original plan that was neither expensive nor misestimated.
func (c *Corrector) ReportCheap() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.good++
}

// Report records any other execution. Sessions run side by side, so its plan may no longer be the current one.
func (c *Corrector) Report(e Execution) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch t := c.trialOf(e.Values); {
	case t == nil && e.Used == nil:
		c.judgeOriginal(e)
	case t == nil && e.Used == c.general:
		c.judgeGeneral(e)
	case t == nil || e.Used != t.current:
	case !t.settled:
		c.judge(t, e)
	case e.Used != nil:
		c.judgeWinner(t, e)
	}
}

func (c *Corrector) forget(t *trial) {
	c.trials = slices.DeleteFunc(c.trials, func(other *trial) bool { return other == t })
}

// begin returns a new trial for the values of an execution, which it remembers unless no attempts are left. Among the
// older half of the trials, it prefers to displace one whose values have not been repeated.
func (c *Corrector) begin(e Execution) *trial {
	t := &trial{
		values: e.Values, best: e.Used, bestWork: e.Work, firstWork: e.Work, isCut: e.Failed, guesses: e.Guesses,
		tried: []int64{e.Plan},
	}
	if c.attempts >= maxAttempts {
		return t
	}
	if len(c.trials) == maxTrials {
		oldest := maxTrials - 1
		for i := maxTrials / 2; i < maxTrials; i++ {
			if len(c.trials[i].tried) == 1 {
				oldest = i
			}
		}
		c.trials = slices.Delete(c.trials, oldest, oldest+1)
	}
	c.trials = slices.Insert(c.trials, 0, t)
	return t
}

// judgeOriginal records an execution of the original plan for values that have no trial.
func (c *Corrector) judgeOriginal(e Execution) {
	if e.Found == nil {
		c.good++
		if len(e.Guesses) > 0 && !e.Failed && c.guesses < maxGuesses {
			c.begin(e) // The plan runs once more, so that it has the same benefit from caches as its rivals.
		}
		return
	}
	c.advance(c.begin(e), e.Found)
	c.bad++
	if c.bad != minBadValues {
		return
	}
	c.general = e.Found.Within(budgetFactor*e.Work, nil)
	if c.bad < minBadRatio*c.good {
		c.general = c.general.After(ExpensiveWork)
	}
}

// judgeGeneral records an execution with the correction for all values.
func (c *Corrector) judgeGeneral(e Execution) {
	switch {
	case e.Outcome == plan.Unneeded:
		c.judgeOriginal(Execution{Values: e.Values, Guesses: e.Guesses, Work: e.Work, Failed: e.Failed})
		return
	case e.Failed && !e.HasFallback:
		c.general = nil
		return
	case e.Work < ExpensiveWork:
		return
	}
	t := c.begin(e)
	t.known, t.waiting = c.general.With(nil), []*plan.Findings{{}}
	if e.Outcome == plan.Completed && e.Used.Lead > 0 {
		t.waiting = append(t.waiting, t.known)
	}
	c.advance(t, e.Found)

	switch hasFailed := e.Found != nil || e.Outcome == plan.Abandoned; {
	case hasFailed && c.revisions == maxCorrections:
		c.general = nil
	case hasFailed:
		c.revisions++
		c.general = t.known.Within(max(c.general.Budget, e.Work), nil).After(max(c.general.Lead, ExpensiveWork))
	default:
		c.general = withLead(c.general, max(e.Work, leadDivisor*ExpensiveWork))
	}
}

// withLead returns findings whose lead suits an execution with some work. It changes them only for a much longer one.
func withLead(f *plan.Findings, work int64) *plan.Findings {
	if lead := work / leadDivisor; lead >= minLead && lead > 2*f.Lead {
		return f.After(lead)
	}
	return f
}

// judge records the execution of a trial's current plan.
func (c *Corrector) judge(t *trial, e Execution) {
	if e.Used != t.best {
		c.attempts++
	}
	hasCompleted := e.Outcome == plan.Completed && !e.Failed
	switch {
	case e.Used == t.best:
		t.bestWork = min(t.bestWork, e.Work)
	case t.isCut && e.Outcome == plan.Abandoned: // The budget was too small to show anything.
		c.forget(t)
	case hasCompleted && (t.isCut || minGain*float64(e.Work) <= float64(t.bestWork)):
		t.best, t.bestWork = t.winner(e), e.Work
		if !e.Used.Guess {
			t.guesses = e.Guesses
		}
	}
	t.tried, t.isCut = append(t.tried, e.Plan), false
	c.advance(t, e.Found)
}

// winner returns the findings with which the plan of an execution runs after it has won.
func (t *trial) winner(e Execution) *plan.Findings {
	if e.Used.IsEmpty() {
		return nil
	}
	f := e.Used.Within(budgetFactor*t.firstWork, nil)
	f.Guess = false
	if e.HasFallback {
		return withLead(f, e.Work)
	}
	return f
}

// judgeWinner records an execution of the plan that a trial has kept.
func (c *Corrector) judgeWinner(t *trial, e Execution) {
	switch {
	case e.Outcome == plan.Unneeded:
	case e.Outcome == plan.Abandoned || (e.Failed && !e.HasFallback):
		c.forget(t)
	case e.HasFallback:
		t.best = withLead(t.best, e.Work)
		t.current = t.best
	case e.Work >= ExpensiveWork:
		t.spent += e.Work
		if t.spent > probeFactor*t.firstWork || e.Work > t.firstWork {
			c.forget(t)
		}
	}
}

// advance chooses the next plan of a trial, given the findings of its last execution, which may be nil.
func (c *Corrector) advance(t *trial, found *plan.Findings) {
	if found != nil && t.corrections < maxCorrections {
		t.corrections++
		t.known = t.known.With(found)
		t.waiting = append(t.waiting, t.known)
	}
	switch {
	case len(t.waiting) > 0:
		t.current, t.waiting = t.waiting[0].Within(t.bestWork, t.best), t.waiting[1:]
	case len(t.guesses) > 0 && c.guesses < maxGuesses && t.bestWork >= ExpensiveWork:
		c.guesses++
		t.current, t.guesses = t.known.With(t.guesses[0]).Within(t.bestWork/guessGain, t.best), t.guesses[1:]
	default:
		t.current, t.settled = t.best, true
	}
}
