// Package planhistory keeps the history of statements and their plans, and lets an operator pin a plan to a statement.
//
//	execution ─→ Service.Record ─→ buffer ─→ Service.Flush ─→ KV records ─→ cairn.plan_history, statement_history
//	cairn.pin_plan ─→ catalog.Database.Pins ─→ the hints with which sessions plan the statement
//
// All nodes add to the same records, in transactions. Service.flushing is taken before Service.mu.
package planhistory

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/planner/hint"
)

const (
	// flushInterval is how long an execution stays in the buffer, and thus how much history a crash can lose.
	flushInterval = time.Minute
	// closeTimeout limits the flush of a node that is stopping, perhaps without a quorum.
	closeTimeout = time.Second
	// maxBufferBytes limits the buffer, which is flushed early when it is half full.
	maxBufferBytes = 16 << 20
	activityBytes  = 512
	// period is the resolution of cairn.statement_history.
	period = 15 * time.Minute
)

// Service is a node's part of the history. It is safe for concurrent use.
type Service struct {
	// Regressions counts the plans that this node has flagged, Unfollowed the executions that did not follow their pin,
	// and Dropped those for which the buffer had no room.
	Regressions, Unfollowed, Dropped atomic.Int64

	node  *feature.Node
	chore *jobs.Chore

	// flushing is a lock that observes a context. It guards pruned, the time of the last call of Prune, and added, the
	// number of records that have been created since.
	flushing chan struct{}
	pruned   time.Time
	added    int

	mu     sync.Mutex // guards the fields below
	buffer map[activityKey]*activity
	bytes  int
	due    bool // a flush is scheduled
}

// Description has the texts of a statement and one of its plans, which must have no constants.
type Description struct{ Query, Plan, Hints string }

type activityKey struct {
	querystats.Key
	plan   int64 // 0 for executions without a plan
	period int64 // its start, in seconds since 1970
}

// activity is the sum of some executions with one activityKey.
type activity struct {
	key activityKey
	usage
	description Description
}

func (a *activity) bytes() int {
	return activityBytes + len(a.description.Query) + len(a.description.Plan) + len(a.description.Hints)
}

func init() {
	feature.RegisterService(func(n *feature.Node) *Service {
		s := &Service{node: n, flushing: make(chan struct{}, 1), buffer: map[activityKey]*activity{}}
		s.chore = n.Jobs.NewChore("store the plan history", flushInterval, s.Flush)
		return s
	})
}

func keyOf(x *querystats.Execution) activityKey {
	const seconds = int64(period / time.Second)
	return activityKey{x.Key, x.Plan, x.Began.Unix() / seconds * seconds}
}

// Record counts an execution. If it returns false, the caller should call Describe. It allocates only for the first
// execution of a plan after a flush.
func (s *Service) Record(x *querystats.Execution) (described bool) {
	if x.PinProblem != "" && x.Outcome != querystats.Auxiliary {
		s.Unfollowed.Add(1)
	}
	key, u := keyOf(x), usageOf(x)
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.buffer[key]
	if a == nil {
		s.addLocked(&activity{key: key, usage: u})
		a = s.buffer[key]
	} else {
		a.add(&u)
	}
	// Health checks and queries of system views only join the next flush, so that they let an idle cluster sleep.
	if x.UsesTables && !s.due {
		s.due = true
		s.chore.RunWithin(flushInterval)
	}
	return a == nil || a.description.Query != ""
}

// Describe supplies the texts for an execution that has been recorded.
func (s *Service) Describe(x *querystats.Execution, d Description) {
	if len(d.Hints) > hint.MaxBytes {
		d.Hints = ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addLocked(&activity{key: keyOf(x), description: d})
}

func (s *Service) addLocked(a *activity) {
	known, before := s.buffer[a.key], s.bytes
	switch {
	case known != nil:
		s.bytes -= known.bytes()
		known.add(&a.usage)
		known.description = cmp.Or(known.description, a.description)
		s.bytes += known.bytes()
	case s.bytes < maxBufferBytes:
		s.buffer[a.key] = a
		s.bytes += a.bytes()
	default:
		s.Dropped.Add(a.Calls + a.Errors)
	}
	if before < maxBufferBytes/2 && s.bytes >= maxBufferBytes/2 {
		s.chore.RunWithin(time.Second)
	}
}

// Flush stores the buffer. After an error, the rest stays in it for a later attempt.
func (s *Service) Flush(ctx context.Context) error {
	select {
	case s.flushing <- struct{}{}:
		defer func() { <-s.flushing }()
	case <-ctx.Done():
		s.putBack(nil)
		return ctx.Err()
	}
	s.mu.Lock()
	rest := slices.Collect(maps.Values(s.buffer))
	s.buffer, s.bytes, s.due = map[activityKey]*activity{}, 0, false
	s.mu.Unlock()
	slices.SortFunc(rest, func(a, b *activity) int {
		return cmp.Or(compareKeys(a.key.Key, b.key.Key), cmp.Compare(a.First, b.First))
	})
	for len(rest) > 0 {
		n := min(len(rest), batchRecords)
		for n < len(rest) && rest[n].key.Key == rest[n-1].key.Key {
			n++
		}
		if err := s.store(ctx, rest[:n]); err != nil {
			s.putBack(rest)
			return err
		}
		rest = rest[n:]
	}
	if s.added < pruneAfterRecords && time.Since(s.pruned) < pruneInterval {
		return nil
	}
	clock := s.node.DB.Clock()
	if err := Prune(ctx, s.node.DB, Limits{clock.TimeOf(clock.Ago(retention)), maxPlans, maxPeriods}); err != nil {
		s.putBack(nil)
		return err
	}
	s.pruned, s.added = time.Now(), 0
	return nil
}

// putBack returns activities to the buffer, and schedules another flush.
func (s *Service) putBack(list []*activity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range list {
		s.addLocked(a)
	}
	s.due = true
	s.chore.RunWithin(flushInterval)
}

// Close makes a last attempt to store the buffer.
func (s *Service) Close() {
	s.mu.Lock()
	due := s.due
	s.mu.Unlock()
	if !due {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := s.Flush(ctx); err != nil {
		s.node.Logger.Info("the latest plan history could not be stored before stopping", "error", err)
	}
}
