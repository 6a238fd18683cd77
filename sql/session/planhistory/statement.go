package planhistory

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/gateway/querystats"
)

// A plan has regressed if its executions since it replaced another take regressionFactor times as long as the other's,
// if there were regressionRuns of them, and if they have lost regressionLoss milliseconds together.
const regressionFactor, regressionRuns, regressionLoss = 2, 3, 5

// maxPlansOfStatement is the number of a statement's latest plans that are kept.
const maxPlansOfStatement = 16

// totals are the figures of the views. Time is in milliseconds, and covers the successful executions.
type totals struct {
	Calls, Rows, Errors int64
	Time                float64
}

func (t *totals) add(o totals) {
	*t = totals{t.Calls + o.Calls, t.Rows + o.Rows, t.Errors + o.Errors, t.Time + o.Time}
}

// timing has the times by which plans are compared, in milliseconds. It leaves out lock waits, and includes canceled
// executions, because a very bad plan may never finish.
type timing struct {
	Runs         int64
	Sum, Slowest float64
}

func (t *timing) add(o timing) {
	*t = timing{t.Runs + o.Runs, t.Sum + o.Sum, max(t.Slowest, o.Slowest)}
}

// typical returns the mean without the slowest execution, which often has included planning or met cold caches.
func (t *timing) typical() float64 {
	if t.Runs < 2 {
		return t.Sum
	}
	return (t.Sum - t.Slowest) / float64(t.Runs-1)
}

// usage is the sum of some executions of a plan.
type usage struct {
	totals
	Timing timing
	// First and Last are when the first and the latest began, in microseconds since 1970, or 0 if there are none.
	First, Last int64
	// Family, Pin and PinProblem are those of the latest querystats.Execution.
	Family     int64  `json:",omitempty"`
	Pin        int64  `json:",omitempty"`
	PinProblem string `json:",omitempty"`
	// Misestimated counts the executions that read far more than estimated. Corrects and Advice are those of the latest
	// querystats.Execution that had any.
	Misestimated int64  `json:",omitempty"`
	Corrects     int64  `json:",omitempty"`
	Advice       string `json:",omitempty"`
}

func usageOf(x *querystats.Execution) usage {
	u := usage{First: x.Began.UnixMicro(), Last: x.Began.UnixMicro(), Pin: x.Pin, PinProblem: x.PinProblem}
	u.Family, u.Corrects, u.Advice = x.Family, x.Corrects, x.Advice
	if x.Misestimated && x.Outcome != querystats.Auxiliary {
		u.Misestimated = 1
	}
	switch x.Outcome {
	case querystats.Succeeded:
		u.Calls, u.Rows, u.Time = 1, x.Rows, querystats.Milliseconds(x.Duration)
	case querystats.Failed:
		u.Errors = 1
	}
	if u.Calls > 0 || x.Canceled {
		ms := querystats.Milliseconds(max(0, x.Duration-x.Contention))
		u.Timing = timing{1, ms, ms}
	}
	return u
}

func (u *usage) add(o *usage) {
	u.totals.add(o.totals)
	u.Timing.add(o.Timing)
	u.Misestimated += o.Misestimated
	u.Corrects, u.Advice = cmp.Or(o.Corrects, u.Corrects), cmp.Or(o.Advice, u.Advice)
	if u.First == 0 || (o.First != 0 && o.First < u.First) {
		u.First = o.First
	}
	if o.Last >= u.Last {
		u.Last, u.Family, u.Pin, u.PinProblem = o.Last, o.Family, o.Pin, o.PinProblem
	}
}

// statement is the stored history of one querystats.Key.
type statement struct{ Plans []storedPlan }

type storedPlan struct {
	ID int64
	usage
	// Recent covers the executions from the time Since, when the plan last took over from another.
	Recent timing
	Since  int64
	// Described is set once the plan's Description has been stored.
	Described, Regressed bool
}

// regression describes a change of plan. The times are typical ones.
type regression struct {
	key              querystats.Key
	from, to         int64
	fromTime, toTime float64
}

// plan returns the plan with an ID, or nil.
func (s *statement) plan(id int64) *storedPlan {
	for i := range s.Plans {
		if s.Plans[i].ID == id {
			return &s.Plans[i]
		}
	}
	return nil
}

// merge adds activities, which are ordered by their beginning, and returns the regressions that they reveal.
func (s *statement) merge(list []*activity) (found []regression) {
	for _, a := range list {
		if s.plan(a.key.plan) == nil {
			s.Plans = append(s.Plans, storedPlan{ID: a.key.plan})
		}
		s.plan(a.key.plan).add(&a.usage)
	}
	for _, a := range list {
		p := s.plan(a.key.plan)
		before := s.predecessor(p)
		if p.Since == 0 || (before != nil && before.Last > p.Since) {
			p.Since, p.Recent = a.First, timing{}
			p.Regressed = p.Regressed && before != nil && before.Last > a.First // A new takeover is reported again.
		}
		p.Recent.add(a.Timing)
	}
	// All plans are judged, because another node may have stored the later plan first.
	for i := range s.Plans {
		p := &s.Plans[i]
		before := s.predecessor(p)
		// Plans that alternate or are cached together serve different parameters, so their times cannot be compared.
		if before == nil || before.Last > p.Since || (p.Family != 0 && p.Family == before.Family) {
			continue
		}
		was, is, flagged := before.Timing.typical(), p.Recent.typical(), p.Regressed
		p.Regressed = p.Recent.Runs >= regressionRuns && is >= regressionFactor*was &&
			(is-was)*float64(p.Recent.Runs) >= regressionLoss
		if p.Regressed && !flagged {
			found = append(found, regression{list[0].key.Key, before.ID, p.ID, was, is})
		}
	}
	return found
}

// predecessor returns the plan that has run last among the others that were known when p last ran, or nil.
func (s *statement) predecessor(p *storedPlan) (found *storedPlan) {
	for i := range s.Plans {
		other := &s.Plans[i]
		if other != p && other.Timing.Runs > 0 && other.First <= p.Last && (found == nil || other.Last > found.Last) {
			found = other
		}
	}
	return found
}

// trim removes the plans that are too many or have not run since a time, and returns them.
func (s *statement) trim(since int64) (removed []storedPlan) {
	slices.SortStableFunc(s.Plans, func(a, b storedPlan) int { return cmp.Compare(b.Last, a.Last) })
	n := min(len(s.Plans), maxPlansOfStatement)
	for n > 0 && s.Plans[n-1].Last < since {
		n--
	}
	s.Plans, removed = s.Plans[:n], s.Plans[n:]
	return removed
}
