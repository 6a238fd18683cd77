// Package sim runs an application's SQL against a simulated cluster with random faults, and checks its invariants. It
// is the engine of "cairn sim".
//
//	setup ─→ clients run scripts ─ each commit wakes ─→ the checker runs the invariants ─→ Violation
//	                ↑                                                                         ↑
//	         nemesis injects faults ────────────────────→ timeline ───────────────────────────┘
//
// The subpackages are shared with the library test/cairntest and with Cairn's own simulation in test/sim:
//
//	cluster   machines that run real nodes on an in-memory network, disk and clock
//	nemesis   random hardware faults and administrative operations
//	network   the in-memory network
//	crashfs   the in-memory disk
//	damage    the corruption of stored files
//	origin    the initial data from a backup or a running cluster
//	script    the language of pgbench
package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/cmd/sim/origin"
	"github.com/cairndb/cairn/cmd/sim/script"
	"github.com/cairndb/cairn/kv/hlc"
)

// Options define a simulation. All durations are in virtual time.
type Options struct {
	// Data, unless it is nil, is restored before the setup. It must have been downloaded.
	Data *origin.Data
	// Migration, unless it is nil, begins after a quarter of Duration. It is repeated until it has run to its end once.
	Migration *script.Script
	// Setup runs once, in order, before the faults begin.
	Setup []*script.Script
	// Scripts are the clients' work. There must be at least one.
	Scripts []WeightedScript
	// Invariants hold queries that must return no rows. There must be at least one.
	Invariants []*script.Script
	// Variables are the initial variables of all scripts, in addition to those that pgbench defines.
	Variables script.Variables

	Nodes, Clients int
	Seed           uint64
	// Isolation is the default_transaction_isolation of the clients.
	Isolation string
	Faults    []FaultGroup
	// Duration is how long the clients run. Think is the maximum pause between two scripts of a client, and
	// CheckInterval the minimum pause between two checks of the invariants.
	Duration, Think, CheckInterval time.Duration
	// MaxTries limits the attempts of a transaction that fails with 40001 or 40P01.
	MaxTries int
	// AllowedErrors lists the SQLSTATEs, and the classes of two characters, that end only one run of a script instead
	// of the simulation.
	AllowedErrors []string
	// History receives a line for each statement and each fault. It may be nil.
	History io.Writer
}

// WeightedScript is a script that clients choose in proportion to its weight, which must be positive.
type WeightedScript struct {
	*script.Script
	Weight int
}

// Statistics counts the events of a simulation. It may be read while the simulation runs.
type Statistics struct {
	// Elapsed is the virtual time since the clients began, in nanoseconds.
	Elapsed atomic.Int64
	// These count the runs of scripts by their outcomes. A run is Interrupted by a fault, Exhausted after
	// Options.MaxTries, or Rejected with one of Options.AllowedErrors.
	Completed, Interrupted, Exhausted, Rejected atomic.Int64
	// Commits counts the committed transactions that wrote, and Checks the times that all invariants held.
	Commits, Retries, Faults, Checks atomic.Int64
}

// simulation is the state of Run.
type simulation struct {
	Options
	statistics *Statistics
	cluster    *cluster.Cluster
	timeline   *timeline
	// running ends when the time is up or the simulation has failed.
	running context.Context
	stop    context.CancelFunc
	// committed is signaled whenever a transaction may have committed.
	committed chan struct{}
	// completed counts the completed runs of each script.
	completed []atomic.Int64
	// timedOut is set for each script in which a statement has had no answer.
	timedOut []atomic.Bool
	// began is set when the setup has ended.
	began atomic.Bool

	mu      sync.Mutex
	failure error // guarded by mu; the first one
}

// Run runs a simulation. It must be called in a testing/synctest bubble. See InVirtualTime.
//
// It returns a *Violation if an invariant is violated. It returns nil only if the invariants held at every check
// including a final one, every script ran to its end at least once and none is stuck, and some transaction committed
// writes.
func Run(o Options, statistics *Statistics) error {
	if o.Data != nil {
		time.Sleep(time.Until(o.Data.Opened)) // Virtual time begins in the year 2000, before the data was written.
	}
	if o.Migration != nil {
		o.Scripts = append(slices.Clip(o.Scripts), WeightedScript{Script: o.Migration}) // No client chooses it.
	}
	s := &simulation{
		Options: o, statistics: statistics, committed: make(chan struct{}, 1),
		completed: make([]atomic.Int64, len(o.Scripts)), timedOut: make([]atomic.Bool, len(o.Scripts)),
	}
	s.running, s.stop = context.WithCancel(context.Background())
	defer s.stop()
	s.cluster = cluster.New(cluster.Options{
		Nodes: o.Nodes, Seed: o.Seed, Skewed: s.injects(Clock),
		Configure: func(_ int, c *node.Config) { c.TakeCommitFault = s.takeCommitFault },
	}, func(err error) { s.fail(fmt.Errorf("a bug in Cairn, not in your scripts: %w", err)) })
	defer s.cluster.Close()
	if err := s.cluster.Boot(); err != nil {
		return fmt.Errorf("starting the cluster: %w", err)
	}
	if err := s.setUp(); err != nil {
		return err
	}
	s.timeline = newTimeline(o.History)
	checker, err := s.newChecker()
	if err != nil {
		return err
	}
	defer checker.session.close()
	plan, err := s.plan()
	if err != nil {
		return err
	}
	s.runClients(checker, plan)
	return s.verdict(checker)
}

// fail ends the simulation with an error, unless it has one.
func (s *simulation) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure = cmp.Or(s.failure, err)
	s.stop()
}

func (s *simulation) err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure
}

// wakeChecker requests a check of the invariants. It does not block.
func (s *simulation) wakeChecker() {
	select {
	case s.committed <- struct{}{}:
	default:
	}
}

// sleep waits, and reports whether the simulation is still running.
func (s *simulation) sleep(d time.Duration) bool {
	_ = hlc.Sleep(s.running, d)
	return s.running.Err() == nil
}

// variables returns the initial variables of a client.
func (s *simulation) variables(client int) script.Variables {
	seed := script.Text(fmt.Sprint(int64(s.Seed)))
	all := script.Variables{
		"client_id": script.Text(fmt.Sprint(client)), "scale": script.Text("1"),
		"random_seed": seed, "default_seed": seed,
	}
	maps.Copy(all, s.Variables)
	return all
}

// These select the random numbers of the setup and of the invariants. Those of the clients are lower.
const (
	setupStream     = 1 << 62
	invariantStream = 1 << 63
)

// setupTimeout limits one statement of the setup.
const setupTimeout = 10 * time.Minute

func (s *simulation) restore() error {
	config, err := s.cluster.Machines()[0].ClientConfig()
	if err != nil {
		return err
	}
	return s.Data.Restore(s.running, config)
}

func (s *simulation) setUp() error {
	if s.Data != nil {
		if err := s.restore(); err != nil {
			return err
		}
	}
	session := &session{}
	if err := session.connect(s.cluster.Machines()[0], nil); err != nil {
		return fmt.Errorf("connecting for the setup: %w", err)
	}
	defer session.close()
	for i, setup := range s.Setup {
		for cursor := setup.Start(s.variables(0), s.Seed, setupStream+uint64(i)); ; {
			step, err := cursor.Next()
			if err != nil {
				return err
			} else if step == nil {
				break
			} else if step.SQL == "" {
				time.Sleep(step.Pause)
				continue
			}
			r, err := session.execute(step.SQL, setupTimeout)
			if err != nil {
				return statementError(step, err)
			}
			if err := cursor.Store(step, r.columns, r.last, r.count); err != nil {
				return err
			}
		}
		if session.inTransaction() {
			return errOpenTransaction(setup)
		}
	}
	return nil
}

// runClients runs the clients, the checker and the faults until the time is up or one of them fails. Afterwards the
// faults are healed.
func (s *simulation) runClients(checker *checker, plan nemesis.Plan) {
	s.timeline.began = time.Now() // The first check has taken a time that the seed does not determine.
	s.began.Store(true)
	faults := nemesis.Start(s.cluster, plan)
	var work sync.WaitGroup
	for id := range s.Clients {
		work.Go(s.newClient(id).run)
	}
	work.Go(checker.run)
	if s.Migration != nil {
		work.Go(s.newClient(s.Clients).migrate)
	}
	const tick = 100 * time.Millisecond
	for elapsed := time.Duration(0); elapsed < s.Duration && s.sleep(min(tick, s.Duration-elapsed)); {
		elapsed = s.timeline.now()
		s.statistics.Elapsed.Store(int64(elapsed))
	}
	s.stop()
	faults.Stop()
	s.timeline.addFault("all faults end")
	work.Wait()
}

// verdict checks the invariants for the last time, and returns the result of Run.
func (s *simulation) verdict(checker *checker) error {
	err := s.err()
	for i := range s.Scripts {
		if err == nil && s.timedOut[i].Load() && s.Scripts[i].Script != s.Migration {
			err = s.newClient(0).requireProgress(i)
		}
	}
	if err == nil {
		err = checker.insist()
	}
	if err == nil {
		err = s.err()
	}
	if v, ok := errors.AsType[*Violation](err); ok {
		v.timeline = s.timeline.explain(v)
	}
	if err != nil {
		return err
	}
	for i, w := range s.Scripts {
		if s.completed[i].Load() == 0 {
			return fmt.Errorf("nothing was shown about %s, because it never ran to its end", w.Name)
		}
	}
	if s.statistics.Commits.Load() == 0 {
		return errors.New("nothing was shown, because no transaction committed any writes")
	}
	return nil
}
