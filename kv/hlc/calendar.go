package hlc

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Correction records that the time of day was set for a whole cluster, or that no node was running for a while.
type Correction struct {
	// From and To are the physical times before and after the correction, in nanoseconds. They differ if physical time
	// has skipped ahead, and the interval between them is then called a gap.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Lead is how far physical time is ahead of the time of day from To on. It is a whole number of microseconds, and
	// is negative only while the clocks show an implausible year.
	Lead time.Duration `json:"lead,omitempty"`
}

// Calendar relates timestamps to the time of day. The two are equal until the clocks of a cluster are set back.
// Timestamps cannot follow them then, and lead the time of day by a constant.
//
// The corrections are ordered by To. A Calendar is immutable, and nil is the calendar without corrections.
type Calendar []Correction

// maxCorrections limits the length of a calendar.
const maxCorrections = 64

// Last returns the newest correction, or the zero value.
func (c Calendar) Last() Correction {
	if len(c) == 0 {
		return Correction{}
	}
	return c[len(c)-1]
}

// Time returns the time of day, in UTC, at which a timestamp was current.
func (c Calendar) Time(t Timestamp) time.Time {
	for _, correction := range slices.Backward(c) {
		if correction.To <= t.WallTime {
			return t.Time().Add(-correction.Lead)
		}
	}
	return t.Time()
}

// Timestamp is the inverse of Time, for a time of day in nanoseconds since the Unix epoch. If the clocks have shown
// that time more than once until now, it returns the latest occasion. If they have skipped it, it returns a timestamp
// just before they did. It returns a timestamp after now for a future time that they have never shown, and for a time
// that they have skipped more than once, because it cannot know on which occasion they were right.
func (c Calendar) Timestamp(timeOfDay int64, now Timestamp) Timestamp {
	// A time that the clocks are about to show may come from a node that is slightly ahead.
	const tolerance = time.Second
	end := now.Add(tolerance).WallTime
	var passedAt, skippedAt, skips int64
	for i := len(c); i >= 0; i-- {
		period := c[:i].Last()
		switch lead := int64(period.Lead); {
		case i > 0 && timeOfDay < period.To-lead:
			passedAt = period.To
		case timeOfDay < end-lead:
			return Timestamp{WallTime: timeOfDay + lead}
		case passedAt != 0:
			skippedAt, passedAt, skips = passedAt, 0, skips+1
		}
		end = period.From
	}
	switch {
	case skips == 0 || timeOfDay >= c.Time(now).UnixNano():
		// The sum can overflow.
		return Timestamp{WallTime: max(timeOfDay, timeOfDay+int64(c.Last().Lead), now.Add(tolerance).WallTime)}
	case skips == 1:
		return Timestamp{WallTime: skippedAt - 1}
	}
	return Timestamp{WallTime: math.MaxInt64}
}

// Before returns the timestamp since which the cluster has been running for d. Gaps do not count, because they may be
// the work of a wrong clock. Every decision to delete something because of its age must use Before, HasPassed or
// SettledTime.
func (c Calendar) Before(now Timestamp, d time.Duration) Timestamp {
	at, left := now.WallTime, int64(d)
	for _, gap := range slices.Backward(c) {
		if gap.To <= at-left {
			break
		}
		left -= max(at-gap.To, 0)
		at = min(at, gap.From)
	}
	return Timestamp{WallTime: at - left}
}

// HasPassed reports whether a deadline in physical time has passed. Each gap after since postpones it.
func (c Calendar) HasPassed(since Timestamp, deadline time.Time, now Timestamp) bool {
	return !now.Time().Before(deadline) && since.WallTime <= c.Before(now, deadline.Sub(since.Time())).WallTime
}

// SettledTime returns the time of day at now, less the forward jumps after which the cluster has not yet run for the
// duration probation.
func (c Calendar) SettledTime(now Timestamp, probation time.Duration) time.Time {
	settled, at, elapsed := c.Time(now), now.WallTime, time.Duration(0)
	for i, jump := range slices.Backward(c) {
		elapsed += time.Duration(max(at-jump.To, 0))
		if elapsed >= probation {
			break
		}
		at = min(at, jump.From)
		if without := c[:i].Time(Timestamp{WallTime: at}).Add(elapsed); without.Before(settled) {
			settled = without
		}
	}
	return settled
}

// Merge returns the union of two calendars. If that is too long, it forgets the shortest gaps, and then the oldest
// changes of the lead.
func (c Calendar) Merge(other Calendar) Calendar {
	if len(other) == 0 {
		return c
	}
	all := slices.Concat(c, other)
	slices.SortFunc(all, func(a, b Correction) int {
		return cmp.Or(cmp.Compare(a.To, b.To), cmp.Compare(a.From, b.From), cmp.Compare(a.Lead, b.Lead))
	})
	all = slices.Compact(all)
	for len(all) > maxCorrections {
		i := all[:len(all)/2].leastImportant()
		all = slices.Delete(all, i, i+1)
	}
	return all
}

// leastImportant returns the index of the shortest gap that does not change the lead, or else 0.
func (c Calendar) leastImportant() int {
	least := -1
	for i, gap := range c {
		if gap.Lead == c[:i].Last().Lead && (least < 0 || gap.To-gap.From < c[least].To-c[least].From) {
			least = i
		}
	}
	return max(least, 0)
}
