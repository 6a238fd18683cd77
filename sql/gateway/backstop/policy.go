package backstop

import (
	"cmp"
	"slices"
	"time"
)

// Statement describes a running statement.
type Statement struct {
	// Charged is the memory in the session's budget, in bytes.
	Charged int64
	// Age does not include the wait for admission.
	Age time.Duration
	// Cancel ends the statement with error 53200. It is nil if the statement has been canceled already.
	Cancel func()
}

const (
	// A statement with a charge of largeCharge is handling large values, whose working memory is only an estimate.
	largeCharge = 1 << 20
	// Any other statement cannot have allocated much before it is minAge old.
	minAge = 250 * time.Millisecond
)

// margin returns the distance between the levels in the package comment.
func margin(limit int64) int64 { return min(limit/16, 1<<30) }

// Target returns the resident memory below which the garbage collector should keep a process with a limit.
func Target(limit int64) int64 { return limit - 4*margin(limit) }

func high(limit int64) int64     { return limit - 3*margin(limit) }
func critical(limit int64) int64 { return limit - 2*margin(limit) }

// sample is a measurement during a shortage.
type sample struct {
	resident, limit int64
	// reclaimed is set if the garbage has been collected since the previous sample.
	reclaimed bool
}

// shortage decides what to do while resident memory stays above the high level. It performs no I/O.
type shortage struct {
	// confirmed is set once garbage cannot explain the memory, or there is no time to find out.
	confirmed bool
	// floor is the lowest resident memory since the last cancellation, and listed that since the statements were
	// listed.
	floor, listed int64
	// guesses counts the statements that were canceled without a large charge.
	guesses int
}

// victims returns the statements to cancel. It lists them only if there is news, because there can be thousands.
func (s *shortage) victims(m sample, list func() []Statement) (victims []Statement) {
	s.floor = min(cmp.Or(s.floor, m.resident), m.resident)
	isCritical := m.resident >= critical(m.limit)
	s.confirmed = s.confirmed || m.reclaimed || isCritical
	s.listed = min(s.listed, m.resident)
	if !s.confirmed || (!m.reclaimed && m.resident < s.listed+margin(m.limit)/16) {
		return nil
	}
	s.listed = m.resident
	large, small, ending := classify(list())
	switch {
	case len(large) > 0 && isCritical:
		victims = large
	case len(large) > 0 && m.reclaimed:
		victims = large[:1]
	case len(large) > 0, m.resident < s.floor+margin(m.limit)/4:
		// Memory that does not grow is not the work of a running statement.
	case ending && m.resident < m.limit-margin(m.limit):
	case isCritical && s.guesses > 0:
		victims = small
	default:
		victims = small[:min(len(small), s.guesses+1)]
		s.guesses += len(victims)
	}
	if len(victims) > 0 {
		s.floor = m.resident
	}
	return victims
}

// classify returns the suspects with large charges, largest first, and the others, youngest first, because a statement
// that has been running for long has been harmless so far. ending is set if a canceled one is about to free memory.
func classify(all []Statement) (large, small []Statement, ending bool) {
	for _, s := range all {
		switch {
		case s.Cancel == nil:
			ending = ending || s.Charged >= largeCharge
		case s.Charged >= largeCharge:
			large = append(large, s)
		case s.Age >= minAge:
			small = append(small, s)
		}
	}
	slices.SortFunc(large, func(a, b Statement) int { return cmp.Compare(b.Charged, a.Charged) })
	slices.SortFunc(small, func(a, b Statement) int { return cmp.Compare(a.Age, b.Age) })
	return large, small, ending
}
