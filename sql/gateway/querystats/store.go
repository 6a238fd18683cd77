// Package querystats keeps a node's statistics about the statements of its sessions, in bounded memory.
//
//	finished statement ─→ Store          totals for each normalized statement  ─→ pg_stat_statements
//	its lock waits     ─→ ContentionLog  recent waits with both parties        ─→ cairn.contention
//	ended transaction  ─→ History        lets any node's ContentionLog name it as a blocker
//
// Package sql feeds these types, and package monitor merges the contents of all nodes, which travel as JSON. Nothing is
// persisted. The three types are safe for concurrent use.
package querystats

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"
)

// Key identifies a normalized statement of one role in one database.
type Key struct {
	Database, User uint32 // OIDs
	Query          int64
}

// Outcome says how an Execution counts.
type Outcome uint8

// The outcomes. As in PostgreSQL, only a statement that has succeeded adds to the calls, rows and times. Auxiliary
// stands for work that the protocol separates from the execution, such as the commit at a Sync message.
const (
	Succeeded Outcome = iota
	Failed
	Auxiliary
)

// Execution describes one execution of a statement.
type Execution struct {
	Key
	Outcome              Outcome
	Began                time.Time
	Duration, Contention time.Duration
	Rows, Retries        int64
	// Schema identifies the version of the schema for which the statement was planned.
	Schema uint64

	// The other fields are for the plan history, to which the execution belongs if InHistory is set. Canceled is set if
	// it failed with 57014, and UsesTables if it read or wrote a stored table.
	InHistory, Canceled, UsesTables bool
	// Plan is the ID of the plan and Pin the time of its pin, or 0. PinProblem says why the pin was not followed.
	Plan, Pin  int64
	PinProblem string
	// Family is the same for the plans that a node keeps side by side, for different values. It may be 0.
	Family int64
	// Misestimated is set if it read far more than estimated. Corrects is the ID of the plan that this one has replaced
	// for that reason, or 0. Advice creates the indexes that would improve a plan after such an execution.
	Misestimated bool
	Corrects     int64
	Advice       string
}

// Totals are the accumulated executions of a statement. Times are in milliseconds.
type Totals struct {
	Calls, Rows, Errors, Retries int64
	Time, Min, Max, Contention   float64
	// Squares is the sum of the squared deviations of the times from their mean.
	Squares float64
}

// Mean returns the mean time of a call.
func (t *Totals) Mean() float64 { return t.Time / float64(max(t.Calls, 1)) }

// Deviation returns the population standard deviation of the time of a call.
func (t *Totals) Deviation() float64 { return math.Sqrt(t.Squares / float64(max(t.Calls, 1))) }

// add adds o to t. It combines the variances by the formula of Chan, Golub and LeVeque (1979).
func (t *Totals) add(o *Totals) {
	t.Errors += o.Errors
	t.Retries += o.Retries
	t.Contention += o.Contention
	if o.Calls == 0 {
		return
	}
	if t.Calls == 0 {
		t.Min = o.Min
	}
	delta := o.Mean() - t.Mean()
	t.Squares += o.Squares + delta*delta*float64(t.Calls)*float64(o.Calls)/float64(t.Calls+o.Calls)
	t.Min, t.Max = min(t.Min, o.Min), max(t.Max, o.Max)
	t.Calls += o.Calls
	t.Rows += o.Rows
	t.Time += o.Time
}

// Milliseconds converts a duration to the unit of PostgreSQL's statistics.
func Milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// Statement is the statistics of one Key.
type Statement struct {
	Key
	Totals
	Text, Plan string
	// First and Last are when the first and the latest execution began, and Sampled when the one with Plan did.
	First, Last, Sampled time.Time
}

// Merge combines the statements that have the same key, and orders the result by descending total time.
func Merge(all []Statement) (merged []Statement) {
	positions := map[Key]int{}
	for _, s := range all {
		i, seen := positions[s.Key]
		if !seen {
			positions[s.Key], merged = len(merged), append(merged, s)
			continue
		}
		m := &merged[i]
		m.add(&s.Totals)
		m.Text = min(m.Text, s.Text) // The spelling must not depend on the order in which the nodes answer.
		if m.First.IsZero() || (!s.First.IsZero() && s.First.Before(m.First)) {
			m.First = s.First
		}
		if s.Last.After(m.Last) {
			m.Last = s.Last
		}
		if s.Plan != "" && (m.Plan == "" || s.Sampled.After(m.Sampled)) {
			m.Plan, m.Sampled = s.Plan, s.Sampled
		}
	}
	slices.SortFunc(merged, func(a, b Statement) int { return cmp.Compare(b.Time, a.Time) })
	return merged
}

// Info describes a Store as a whole.
type Info struct {
	// Evictions is how often the store has been full since Reset, the time at which it was last empty.
	Evictions int64
	Reset     time.Time
}

const (
	// maxTextBytes limits the total size of the texts and plans in a store.
	maxTextBytes = 16 << 20
	// planLifetime is the age at which a sampled plan is replaced even though the schema is unchanged.
	planLifetime = 10 * time.Second
)

// Store holds the statistics of a node's statements. When it is full, it evicts those that are used least.
type Store struct {
	capacity int

	mu      sync.Mutex // guards the fields below
	entries map[Key]*entry
	bytes   int
	info    Info
}

type entry struct {
	Statement
	schema uint64 // Execution.Schema of the sample
	// usage grows with the number and the time of executions, and decays with each eviction.
	usage float64
}

// NewStore returns a store for up to capacity statements.
func NewStore(capacity int) *Store {
	return &Store{capacity: capacity, entries: map[Key]*entry{}, info: Info{Reset: time.Now()}}
}

// Text returns the text of a statement, or "" if the store does not have it.
func (s *Store) Text(k Key) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[k]; e != nil {
		return e.Text
	}
	return ""
}

// Add adds a statement without executions, unless the store has it.
func (s *Store) Add(k Key, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries[k] == nil {
		s.bytes += len(text)
		s.shrinkLocked(s.capacity - 1)
		s.entries[k] = &entry{Statement: Statement{Key: k, Text: text}, usage: 1}
	}
}

// Record counts an execution, if its statement has been added and is still known. If wantsPlan is set, the caller
// should pass the execution's plan to SetPlan. Record does not allocate.
func (s *Store) Record(x *Execution) (known, wantsPlan bool) {
	t := Totals{Retries: x.Retries, Contention: Milliseconds(x.Contention)}
	ms := Milliseconds(x.Duration)
	switch x.Outcome {
	case Succeeded:
		t.Calls, t.Rows, t.Time, t.Min, t.Max = 1, x.Rows, ms, ms, ms
	case Failed:
		t.Errors = 1
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.entries[x.Key]
	if e == nil {
		return false, false
	}
	e.add(&t)
	e.First, e.Last = cmp.Or(e.First, x.Began), x.Began
	e.usage += 1 + ms/100
	if e.Sampled.IsZero() || x.Schema > e.schema || x.Began.Sub(e.Sampled) > planLifetime {
		e.Sampled, e.schema, wantsPlan = x.Began, x.Schema, true
	}
	return true, wantsPlan
}

// SetPlan replaces the sampled plan of a statement.
func (s *Store) SetPlan(k Key, plan string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[k]; e != nil {
		s.bytes += len(plan) - len(e.Plan)
		e.Plan = plan
		s.shrinkLocked(s.capacity)
	}
}

// shrinkLocked evicts entries until at most limit remain and their texts fit. It evicts a tenth at a time, because
// choosing them takes a sort.
func (s *Store) shrinkLocked(limit int) {
	for len(s.entries) > limit || (s.bytes > maxTextBytes && len(s.entries) > 0) {
		s.info.Evictions++
		byUsage := slices.SortedFunc(maps.Values(s.entries), func(a, b *entry) int {
			return cmp.Compare(a.usage, b.usage)
		})
		for i, e := range byUsage {
			e.usage *= 0.98
			if i <= len(byUsage)/10 {
				s.removeLocked(e)
			}
		}
	}
}

func (s *Store) removeLocked(e *entry) {
	s.bytes -= len(e.Text) + len(e.Plan)
	delete(s.entries, e.Key)
}

// Reset removes the statements that match the fields of pattern that are not 0.
func (s *Store) Reset(pattern Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, e := range s.entries {
		wanted := Key{
			cmp.Or(pattern.Database, k.Database), cmp.Or(pattern.User, k.User), cmp.Or(pattern.Query, k.Query),
		}
		if k == wanted {
			s.removeLocked(e)
		}
	}
	if pattern == (Key{}) {
		s.info = Info{Reset: time.Now()}
	}
}

// Statements returns the statements of which an execution has been recorded, in no particular order.
func (s *Store) Statements() []Statement {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]Statement, 0, len(s.entries))
	for _, e := range s.entries {
		if !e.Last.IsZero() {
			list = append(list, e.Statement)
		}
	}
	return list
}

// Info returns the store's summary.
func (s *Store) Info() Info {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.info
}
