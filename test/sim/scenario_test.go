package sim

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/workload"
)

func keyValue() []workload.Workload {
	return []workload.Workload{
		&workload.Lists{Keys: 8}, &workload.Registers{Keys: 4}, &workload.Bank{Accounts: 8}, &workload.Set{},
		&workload.Order{}, &workload.Past{}, &workload.Queue{},
	}
}

func sqlWorkloads() []workload.Workload {
	return []workload.Workload{&workload.SQLBank{Level: "SERIALIZABLE"}, &workload.Constraints{}}
}

// everything is the plan with all hardware faults and administrative operations.
var everything = nemesis.Plan{
	Faults: append(append([]nemesis.Fault(nil), nemesis.Hardware...), nemesis.Operator...),
	Pause:  4 * time.Second, Last: 6 * time.Second, Operate: 2 * time.Second,
}

var scenarios = []Scenario{
	{
		Name: "one node, no faults", Nodes: 1, Workloads: keyValue, Clients: 8, For: 5 * time.Second,
		Think: 5 * time.Millisecond,
		Plan:  nemesis.Plan{Faults: []nemesis.Fault{nemesis.Split}, Operate: 500 * time.Millisecond},
	},
	{
		Name: "one node, crashes", Nodes: 1, Workloads: mixedLevels, Clients: 8, For: 30 * time.Second,
		Think: 10 * time.Millisecond,
		Plan: nemesis.Plan{
			Faults: []nemesis.Fault{nemesis.Split, nemesis.Merge, nemesis.KillSyncing}, Pause: 4 * time.Second,
			Last: 500 * time.Millisecond, Operate: 100 * time.Millisecond,
		},
	},
	{
		Name: "three nodes, operator", Nodes: 3, Workloads: keyValue, Clients: 9, For: 10 * time.Second,
		Think: 10 * time.Millisecond, Plan: nemesis.Plan{Faults: nemesis.Operator, Operate: 500 * time.Millisecond},
	},
	{
		Name: "three nodes, everything", Nodes: 3, Workloads: keyValue, Clients: 9, For: 60 * time.Second,
		Think: 40 * time.Millisecond, Plan: everything,
	},
	{
		Name: "five nodes, everything", Nodes: 5, Workloads: keyValue, Clients: 10, For: 60 * time.Second,
		Think: 50 * time.Millisecond, Plan: everything,
	},
	// On slow links, the leadership follows the lease late, so that a move can overlap with a transfer.
	{
		Name: "moves on slow links", Nodes: 5, Clients: 8, For: 40 * time.Second, Think: 50 * time.Millisecond,
		Workloads: func() []workload.Workload { return []workload.Workload{&workload.Set{}} },
		Plan: nemesis.Plan{
			Faults: []nemesis.Fault{nemesis.SlowLinks, nemesis.Move, nemesis.Move, nemesis.Split, nemesis.Merge},
			Pause:  100 * time.Millisecond, Last: 4 * time.Second, Operate: 300 * time.Millisecond,
		},
	},
	// This scenario produces ambiguous commits, which need lease transfers during faults, and checks them with
	// historical reads.
	{
		Name: "historical reads, everything", Nodes: 5, Workloads: thePast, Clients: 10, For: 40 * time.Second,
		Think: 40 * time.Millisecond,
		Plan: nemesis.Plan{
			Faults: everything.Faults, Pause: 2 * time.Second, Last: 5 * time.Second, Operate: 700 * time.Millisecond,
		},
	},
	{
		Name: "nodes come and go", Nodes: 4, Workloads: keyValue, Clients: 8, For: 60 * time.Second,
		Think: 60 * time.Millisecond,
		Plan: nemesis.Plan{
			Faults:  []nemesis.Fault{nemesis.Split, nemesis.Transfer, nemesis.Merge, nemesis.Replace},
			Operate: 2 * time.Second,
		},
	},
	wrongClocks("one wrong clock", 3, nemesis.WrongClock, nemesis.Sleep, nemesis.Split, nemesis.Transfer),
	wrongClocks("wrong clock of a single node", 1, nemesis.WrongClocks, nemesis.KillAll, nemesis.Split),
	wrongClocks("all clocks wrong", 3, nemesis.WrongClocks, nemesis.Split, nemesis.Transfer),
	wrongClocks("all clocks wrong, everything", 5,
		append(slices.Repeat([]nemesis.Fault{nemesis.WrongClocks}, 8), everything.Faults...)...),
	{
		Name: "repeatable read", Nodes: 3, Workloads: atLevel(kvpb.Snapshot, "REPEATABLE READ"), Clients: 8,
		For: 20 * time.Second, Think: 15 * time.Millisecond, Plan: everything,
	},
	{
		Name: "read committed", Nodes: 3, Workloads: atLevel(kvpb.ReadCommitted, "READ COMMITTED"), Clients: 8,
		For: 20 * time.Second, Think: 15 * time.Millisecond, Plan: everything,
	},
	{
		Name: "short and long scans, everything", Nodes: 4, Workloads: rangeScans, Clients: 6, For: 40 * time.Second,
		Think: 150 * time.Millisecond, Plan: everything,
	},
	{
		Name: "sql, one node", Nodes: 1, Workloads: sqlWorkloads, Clients: 6, For: 5 * time.Second,
		Think: 5 * time.Millisecond,
	},
	{
		Name: "sql, three nodes, everything", Nodes: 3, Workloads: sqlWorkloads, Clients: 8, For: 40 * time.Second,
		Think: 30 * time.Millisecond, Plan: everything,
	},
	{
		Name: "locks, everything", Nodes: 3, Workloads: locks, Clients: 9, For: 60 * time.Second,
		Think: 300 * time.Millisecond, Plan: everything,
	},
	{
		Name: "locks, tiny limits, everything", Nodes: 3, Workloads: locks, Clients: 9, For: 60 * time.Second,
		Think: 300 * time.Millisecond, Plan: everything, TinyLimits: true,
	},
	{
		Name: "locks, tiny limits, operator", Nodes: 3, Workloads: lastingLocks, Clients: 9, For: 30 * time.Second,
		Think: 300 * time.Millisecond, Plan: nemesis.Plan{Faults: nemesis.Operator, Operate: 500 * time.Millisecond},
		TinyLimits: true,
	},
	{
		Name: "order of locks, everything", Nodes: 3, Workloads: orderedLocks, Clients: 9, For: 40 * time.Second,
		Think: 20 * time.Millisecond, Plan: everything,
	},
	{
		Name: "foreign keys and index builds, everything", Nodes: 3, Workloads: reindexedKeys, Clients: 6,
		For: 40 * time.Second, Think: 100 * time.Millisecond, Plan: everything,
	},
	{
		Name: "triggers, everything", Nodes: 3, Workloads: triggers, Clients: 6, For: 25 * time.Second,
		Think: 40 * time.Millisecond, Plan: everything,
	},
	{
		Name: "ledger, one node", Nodes: 1, Workloads: ledgers, Clients: 9, For: 500 * time.Millisecond,
		Think: 3 * time.Millisecond,
	},
	{
		Name: "incremental views, one node", Nodes: 1, Workloads: busyViews, Clients: 9, For: 500 * time.Millisecond,
		Think: 3 * time.Millisecond,
	},
	{
		Name: "incremental views, everything", Nodes: 3, Workloads: incrementalViews, Clients: 6, For: 20 * time.Second,
		Think: 60 * time.Millisecond, Plan: everything,
	},
	{
		Name: "flashbacks, everything", Nodes: 3, Workloads: undoing, Clients: 5, For: 20 * time.Second,
		Think: 80 * time.Millisecond, Plan: everything,
	},
	{
		Name: "index methods, everything", Nodes: 3, Workloads: indexMethods, Clients: 6, For: 15 * time.Second,
		Think: 60 * time.Millisecond, Plan: everything,
	},
	{
		Name: "schema changes", Nodes: 1, Workloads: schemaChanges, Clients: 6, For: 10 * time.Second,
		Think: 20 * time.Millisecond,
	},
	{
		Name: "schema changes, everything", Nodes: 3, Workloads: schemaChanges, Clients: 8, For: 25 * time.Second,
		Think: 30 * time.Millisecond, Plan: everything,
	},
	{
		Name: "two-phase commit, everything", Nodes: 3, Workloads: twoPhase, Clients: 6, For: 30 * time.Second,
		Think: 50 * time.Millisecond, Plan: everything,
	},
	{
		Name: "notifications, everything", Nodes: 3, Workloads: notifications, Clients: 6, For: 25 * time.Second,
		Think: 400 * time.Millisecond, Plan: everything,
	},
	{
		Name: "change streams, operator", Nodes: 3, Workloads: changeStreams, Clients: 6, For: 15 * time.Second,
		Think: 80 * time.Millisecond, Plan: nemesis.Plan{Faults: nemesis.Operator, Operate: 400 * time.Millisecond},
	},
	{
		Name: "change streams, everything", Nodes: 3, Workloads: changeStreams, Clients: 6, For: 50 * time.Second,
		Think: 100 * time.Millisecond, Plan: everything,
	},
	plannedRestarts("planned restarts"),
	plannedRestarts("planned restarts, everything", everything.Faults...),
	light("transaction outcomes, light", 3, outcomes, everything.Faults),
	{
		Name: "transaction outcomes, everything", Nodes: 3, Workloads: outcomes, Clients: 12, For: 40 * time.Second,
		Think: 100 * time.Millisecond, Plan: everything,
	},
	cronJobs(everything.Faults...),
	{
		Name: "archive, everything", Nodes: 3, Clients: 3, For: 40 * time.Second, Think: 300 * time.Millisecond,
		Workloads: func() []workload.Workload { return []workload.Workload{&workload.Archive{}} }, Plan: everything,
		RealFiles: true,
	},
	timelines("one node", 1, nemesis.Plan{}),
	timelines("three nodes", 3, nemesis.Plan{}),
	timelines("everything", 3, everything),
	branches(everything.Faults...),
	light("light, three nodes", 3, keyValue, everything.Faults),
	light("light, five nodes", 5, keyValue, everything.Faults),
	mistaken("mistakes", nemesis.Mistakes...),
	mistaken("mistakes, everything", slices.Concat(nemesis.Mistakes, everything.Faults)...),
	sickNodes("sick nodes", 3, sicknesses...),
	sickNodes("sick nodes of five", 5, sicknesses...),
	light("light, sql", 3, mixedSQL, everything.Faults),
	colocated("transactions", 4, mixedTransactions),
	colocated("streams and schemas", 4, streamsAndSchemas),
	tiny(colocated("locks, tiny limits", 5, locksAndPrepared)),
	// The logs outrun an absent node, and the next node fails before that one has received all pieces.
	{
		Name: "outrun followers", Nodes: 3, Workloads: withBallast, Clients: 6, For: 60 * time.Second,
		Think: 100 * time.Millisecond, TinyLimits: true, TinyLogs: true,
		Plan: nemesis.Plan{
			Faults: []nemesis.Fault{nemesis.Kill, nemesis.Partition, nemesis.Split, nemesis.Merge, nemesis.Transfer},
			Pause:  4 * time.Second, Least: 8 * time.Second, Last: 6 * time.Second, Operate: time.Second,
		},
	},
	{
		Name: "tiny logs, everything", Nodes: 5, Workloads: withBallast, Clients: 8, For: 60 * time.Second,
		Think: 100 * time.Millisecond, TinyLimits: true, TinyLogs: true, Colocated: true, Plan: everything,
	},
	// Each new replica makes its range divide, and the pieces are merged again.
	{
		Name: "large ranges, everything", Nodes: 3, Workloads: withBallast, Clients: 6, For: 40 * time.Second,
		Think: 100 * time.Millisecond, TinyLimits: true, Colocated: true,
		Plan: nemesis.Plan{
			Faults: append([]nemesis.Fault{nemesis.Move, nemesis.Merge, nemesis.Transfer}, nemesis.Hardware...),
			Pause:  4 * time.Second, Last: 4 * time.Second, Operate: 300 * time.Millisecond,
		},
	},
}

// colocated returns a scenario in which the ranges of colocated indexes split, merge and move under all faults.
func colocated(name string, nodes int, workloads func() []workload.Workload) Scenario {
	plan := everything
	plan.Operate = 500 * time.Millisecond
	return Scenario{
		Name: "colocated " + name, Nodes: nodes, Workloads: workloads, Clients: 8, For: 40 * time.Second,
		Think: 150 * time.Millisecond, Plan: plan, Colocated: true,
	}
}

// wrongClocks returns a scenario that checks histories and the time of day while clocks are wrong by up to years.
func wrongClocks(name string, nodes int, faults ...nemesis.Fault) Scenario {
	s := light(name, nodes, func() []workload.Workload {
		return []workload.Workload{
			&workload.Clocks{MostAreRight: !slices.Contains(faults, nemesis.WrongClocks)},
			&workload.Lists{Keys: 8}, &workload.Registers{Keys: 2}, &workload.Bank{Accounts: 8},
		}
	}, faults)
	s.Think, s.Burst, s.Plan.Last = 500*time.Millisecond, time.Millisecond, 8*time.Second
	return s
}

// cronJobs returns a scenario in which two scheduled minutes of pg_cron pass under faults.
func cronJobs(faults ...nemesis.Fault) Scenario {
	return Scenario{
		Name: "cron jobs", Nodes: 3, Clients: 3, For: 125 * time.Second, Think: 2 * time.Second,
		Workloads: func() []workload.Workload { return []workload.Workload{&workload.Cron{}} },
		Plan: nemesis.Plan{
			Faults: faults, Pause: 6 * time.Second, Last: 15 * time.Second, Operate: 3 * time.Second,
		},
	}
}

// branches returns a scenario in which databases are branched, written and dropped under faults.
func branches(faults ...nemesis.Fault) Scenario {
	s := light("branches", 3, func() []workload.Workload { return []workload.Workload{&workload.Branches{}} }, faults)
	s.Clients, s.For, s.Burst = 4, 15*time.Second, 25*time.Millisecond
	return s
}

// tiny makes the transactions of a scenario store their locks.
func tiny(s Scenario) Scenario {
	s.TinyLimits = true
	return s
}

func mixedTransactions() []workload.Workload {
	return append(sqlWorkloads(), &workload.Lists{Keys: 24}, &workload.Triggers{})
}

func streamsAndSchemas() []workload.Workload { return append(changeStreams(), &workload.Schema{}) }

func locksAndPrepared() []workload.Workload { return append(locks(), &workload.TwoPhase{}) }

func withBallast() []workload.Workload {
	return []workload.Workload{&workload.Lists{Keys: 12}, &workload.Bank{Accounts: 8}, &workload.Ballast{}}
}

// light returns a scenario whose clients are nearly idle, except when a fault is about to strike.
func light(name string, nodes int, workloads func() []workload.Workload, faults []nemesis.Fault) Scenario {
	return Scenario{
		Name: name, Nodes: nodes, Workloads: workloads, Clients: 6, For: time.Minute, Think: 3 * time.Second,
		Burst: 40 * time.Millisecond,
		Plan: nemesis.Plan{
			Faults: faults, Pause: 2 * time.Second, Last: 3 * time.Second, Operate: time.Second,
			Lead: 25 * time.Millisecond,
		},
	}
}

func locks() []workload.Workload { return []workload.Workload{&workload.Locks{}} }

func lastingLocks() []workload.Workload {
	return []workload.Workload{&workload.Locks{NoFailures: true}}
}

func orderedLocks() []workload.Workload { return []workload.Workload{&workload.LockOrder{}} }

func reindexedKeys() []workload.Workload { return []workload.Workload{&workload.ForeignKeys{}} }

func notifications() []workload.Workload { return []workload.Workload{&workload.Notifications{}} }

func changeStreams() []workload.Workload { return []workload.Workload{&workload.Changes{}} }

func twoPhase() []workload.Workload { return []workload.Workload{&workload.TwoPhase{}} }

func mixedLevels() []workload.Workload {
	return append(keyValue(), &workload.SQLBank{Level: "READ COMMITTED"})
}

func mixedSQL() []workload.Workload {
	return append(sqlWorkloads(), &workload.Lists{Keys: 8, Isolation: kvpb.ReadCommitted})
}

func thePast() []workload.Workload { return []workload.Workload{&workload.Past{}} }

func rangeScans() []workload.Workload { return []workload.Workload{&workload.Scans{}} }

func triggers() []workload.Workload { return []workload.Workload{&workload.Triggers{}} }

func ledgers() []workload.Workload { return []workload.Workload{&workload.Ledger{}} }

func undoing() []workload.Workload { return []workload.Workload{&workload.Flashbacks{}} }

func busyViews() []workload.Workload { return []workload.Workload{&workload.Views{}} }

func incrementalViews() []workload.Workload {
	return []workload.Workload{&workload.Views{SchemaChanges: true}}
}

func indexMethods() []workload.Workload { return []workload.Workload{&workload.Indexes{}} }

func schemaChanges() []workload.Workload { return []workload.Workload{&workload.Schema{}} }

// atLevel returns workloads that run at a weaker isolation level than serializable.
func atLevel(isolation kvpb.Isolation, level string) func() []workload.Workload {
	return func() []workload.Workload {
		return []workload.Workload{
			&workload.Lists{Keys: 8, Isolation: isolation}, &workload.SQLBank{Level: level}, &workload.Constraints{},
		}
	}
}

// TestEndless runs scenarios with random seeds for CAIRN_SIM_HOURS hours, or until the first failure. Run it with
// "make random NAME=sim HOURS=…".
func TestEndless(t *testing.T) {
	hours, err := strconv.ParseFloat(os.Getenv(HoursVariable), 64)
	if err != nil {
		t.Skip("make random NAME=sim HOURS=…")
	}
	random := rand.New(rand.NewPCG(tier.Seed(t), 0))
	for end := time.Now().Add(time.Duration(hours * float64(time.Hour))); time.Now().Before(end); {
		s, seed := scenarios[random.IntN(len(scenarios))], random.Uint64N(1<<40)
		if !t.Run(fmt.Sprintf("%s/seed=%d", s.Name, seed), func(t *testing.T) { runAlone(t, s, seed) }) {
			return
		}
	}
}

// replayAttempts is the number of times that TestReplay repeats a run.
const replayAttempts = 50

// TestReplay repeats the run that a record describes until it fails. The seed alone repeats a run of TestEndless, if
// the code is unchanged. For other records, the further attempts keep the faults, their victims and their times and the
// clients' operations, and vary the order of goroutines.
func TestReplay(t *testing.T) {
	path := os.Getenv(ReplayVariable)
	if path == "" {
		t.Skip("make random NAME=sim-replay RECORD=…")
	}
	first, events, err := readRecord(path)
	at := slices.IndexFunc(scenarios, func(s Scenario) bool { return s.Name == first.Scenario })
	if err != nil || at < 0 {
		t.Fatalf("cannot replay the scenario %q: %v", first.Scenario, err)
	}
	s := scenarios[at]
	t.Run("seed", func(t *testing.T) { runAlone(t, s, first.Seed) })
	s.Plan.Replay = events
	for attempt := 1; attempt <= replayAttempts && !t.Failed(); attempt++ {
		t.Run(fmt.Sprint("attempt=", attempt), func(t *testing.T) { Run(t, s, first.Seed) })
	}
}

// TestReplayRepeatsTheFaults replays a run with another seed. The same machines must fail for the same time.
func TestReplayRepeatsTheFaults(t *testing.T) {
	tier.Integration(t)
	s := light("replayed", 3, thePast, []nemesis.Fault{nemesis.Kill, nemesis.Partition, nemesis.SlowDisk})
	s.For = 15 * time.Second
	var notes [2][]string
	for i := range notes {
		r := newRecord(t, s.Name, uint64(i))
		synctest.Test(t, func(t *testing.T) { run(t, s, uint64(i), r) })
		content, err := os.ReadFile(r.file.Name())
		if err == nil {
			_, s.Plan.Replay, err = readRecord(r.file.Name())
		}
		if r.finish(t); err != nil || !bytes.Contains(content, []byte("check.PastWrite")) {
			t.Fatalf("the record lacks the history: %v", err)
		}
		var previous recordLine
		for text := range bytes.Lines(content) {
			var line recordLine
			if err := json.Unmarshal(text, &line); err != nil {
				t.Fatal(err)
			}
			if line.Event != nil {
				previous = line
			} else if line.Note != "" && previous.Event.At < s.For-s.Plan.Last {
				notes[i] = append(notes[i], fmt.Sprint(previous.Event.At+line.Time-previous.Time, " ", line.Note))
			}
		}
	}
	if len(notes[0]) < 4 || !slices.Equal(notes[0], notes[1]) {
		t.Errorf("the run:\n%q\nits replay:\n%q", notes[0], notes[1])
	}
}

// quickScenarios names the scenarios of the first tier.
var quickScenarios = []string{"one node, crashes", "three nodes, everything", "sql, three nodes, everything"}

func TestScenarios(t *testing.T) {
	for _, name := range quickScenarios {
		if !slices.ContainsFunc(scenarios, func(s Scenario) bool { return s.Name == name }) {
			t.Errorf("there is no scenario %q", name)
		}
	}
	for _, s := range scenarios {
		t.Run(s.Name, func(t *testing.T) {
			if !slices.Contains(quickScenarios, s.Name) {
				tier.Integration(t)
			}
			if s.Nodes > 4 {
				tier.Long(t)
			}
			if !tier.IsLong() && s.Burst == 0 {
				// The light scenarios inject more faults in less time.
				s.For, s.Think = min(s.For, 20*time.Second), 4*s.Think
			}
			Seeds(t, 1, func(t *testing.T, seed uint64) { Run(t, s, seed) })
		})
	}
}
