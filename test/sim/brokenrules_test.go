//go:build brokenrules

package sim

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/test/sim/nemesis"
	"github.com/cairndb/cairn/test/sim/workload"
)

// brokenRule says which scenario shows that a rule is broken.
type brokenRule struct {
	rule     faultinject.Rule
	scenario Scenario
}

// seedsTried is how many are tried before the rule counts as not missed. Runs are not
// exactly repeatable, and some rules show in one of three only.
const seedsTried = 40

func only(w func() workload.Workload) func() []workload.Workload {
	return func() []workload.Workload { return []workload.Workload{w()} }
}

func lists() workload.Workload     { return &workload.Lists{Keys: 8} }
func manyLists() workload.Workload { return &workload.Lists{Keys: 30} }
func slowLists() workload.Workload { return &workload.Lists{Keys: 30, Linger: 300 * time.Millisecond} }
func slowestLists() workload.Workload {
	return &workload.Lists{Keys: 20, Linger: 2500 * time.Millisecond}
}
func registers() workload.Workload   { return &workload.Registers{Keys: 8} }
func oneRegister() workload.Workload { return &workload.Registers{Keys: 1} }
func counter() workload.Workload     { return &workload.Set{OnlyCounter: true} }
func bank() workload.Workload        { return &workload.Bank{Accounts: 8} }
func set() workload.Workload         { return &workload.Set{} }
func patient() workload.Workload     { return &workload.Patient{} }
func large() workload.Workload       { return &workload.Large{} }
func past() workload.Workload        { return &workload.Past{} }
func constraints() workload.Workload { return &workload.Constraints{} }
func schema() workload.Workload      { return &workload.Schema{} }

// busy is a scenario without faults of hardware.
func busy(nodes int, w func() workload.Workload, faults ...nemesis.Fault) Scenario {
	return Scenario{Nodes: nodes, Workloads: only(w), Clients: 9, For: 8 * time.Second, Think: 3 * time.Millisecond,
		Plan: nemesis.Plan{Faults: faults, Operate: 300 * time.Millisecond}}
}

// hard is a scenario with faults of hardware.
func hard(w func() workload.Workload, faults ...nemesis.Fault) Scenario {
	return Scenario{
		Nodes: 3, Workloads: only(w), Clients: 9, For: 40 * time.Second, Think: 20 * time.Millisecond,
		Plan: nemesis.Plan{
			Faults: faults, Pause: 1500 * time.Millisecond, Last: 5 * time.Second, Operate: 500 * time.Millisecond,
		},
	}
}

// alone has one node, whose clients keep it busy.
func alone(s Scenario) Scenario {
	s.Nodes, s.Think, s.For, s.Plan.Last = 1, 3*time.Millisecond, 15*time.Second, 200*time.Millisecond
	return s
}

// brief ends after a few faults.
func brief(s Scenario) Scenario {
	s.For = 3 * s.Plan.Pause
	return s
}

// crowded has more clients, for longer.
func crowded(s Scenario) Scenario {
	s.Clients, s.For, s.Plan.Operate = 30, max(s.For, 20*time.Second), min(s.Plan.Operate, 150*time.Millisecond)
	return s
}

// restless is a scenario in which leases are given away all the time. Many clients
// are at one key, so somebody has looked at the lease, waits for a latch while it
// is given away, and proposes behind it: what then is rejected must not take effect.
func restless(w func() workload.Workload) Scenario {
	s := busy(3, w, nemesis.Transfer)
	s.For, s.Plan.Operate = 3*time.Second, 60*time.Millisecond
	return s
}

// leisurely is a scenario in which clocks stay apart: what replicas of a range say
// to each other brings their clocks together, but two nodes of the five have none,
// and their clients rarely ask. Whoever writes or reads next may be on a clock that
// is behind.
func leisurely(w func() workload.Workload) Scenario {
	return Scenario{Nodes: 5, Workloads: only(w), Clients: 5, For: 20 * time.Second, Think: 100 * time.Millisecond}
}

// cutOff is a scenario in which a node hears nothing for longer than followers wait
// before they read, and has clients all the same.
func cutOff(w func() workload.Workload) Scenario {
	s := hard(w, nemesis.Partition, nemesis.OneWay)
	s.Plan.Last = 15 * time.Second
	return s
}

// elections is a scenario in which there are elections, and votes given in them are
// forgotten if they can be.
func elections(w func() workload.Workload) Scenario {
	s := hard(w, nemesis.KillVoter)
	s.Clients, s.For, s.Plan.Last = 3, 2*time.Minute, 15*time.Second
	return s
}

var brokenRules = []brokenRule{
	{faultinject.WritesAboveReads, busy(1, lists)},
	{faultinject.ReadsCheckUncertainty, leisurely(oneRegister)},
	// With several nodes, whose logs then contradict each other, a run may take many minutes to end.
	{faultinject.SyncBeforeAcknowledging, brief(alone(hard(set, nemesis.KillAll)))},
	{faultinject.LeaseEnds, hard(registers, nemesis.Stop, nemesis.Partition, nemesis.OneWay)},
	{faultinject.NewLeaseAboveReads, busy(3, lists, nemesis.Transfer, nemesis.Split)},
	{faultinject.LeaseCheckedTwice, restless(counter)},
	{faultinject.RefreshChecksReads, busy(1, lists)},
	{faultinject.CommitAtReadTimestamp, busy(1, lists)},
	{faultinject.SplitKeepsIntents, busy(1, manyLists, nemesis.Split)},
	{faultinject.SplitKeepsReads, busy(1, slowLists, nemesis.Split)},
	{faultinject.WriteTooOld, leisurely(oneRegister)},
	{faultinject.ReadsWaitForIntents, busy(1, bank)},
	{faultinject.AbortedStaysAborted, crowded(hard(slowestLists, nemesis.Stop, nemesis.Partition))},
	{faultinject.LiveTxnsAreNotAborted, busy(1, patient)},
	{faultinject.RolledBackIsGone, busy(1, lists)},
	{faultinject.LatchesUntilApplied, busy(3, lists)},
	{faultinject.AmbiguousIsNotRetried, hard(set, nemesis.Kill, nemesis.Stop)},
	{faultinject.SnapshotCarriesLocks, crowded(busy(4, slowLists, nemesis.Move, nemesis.Transfer))},
	{faultinject.LogKeepsUnflushed, hard(large, nemesis.KillAll)},
	{faultinject.UniqueChecked, busy(1, constraints)},
	{faultinject.ForeignKeysChecked, busy(1, constraints)},
	{faultinject.RecoveryChecksWrites, hard(lists, nemesis.Kill, nemesis.Stop, nemesis.Split, nemesis.Transfer)},
	{faultinject.FollowerReadsAreClosed, cutOff(past)},
	{faultinject.WritersMaintainNewIndexes, busy(3, schema)},
	{faultinject.SyncErrorsAreFatal, hard(set, nemesis.SyncError, nemesis.KillAll)},
	{faultinject.VotesPersist, elections(registers)},
	{faultinject.LocalCommitIsOneWrite, alone(hard(bank, nemesis.Split, nemesis.KillSyncing))},
}

// breakVariable names the rule that a child process breaks.
const breakVariable = "CAIRN_SIM_BREAK"

// TestWithRuleBroken is run in a process of its own for each rule: what is broken
// may end it in any way.
func TestWithRuleBroken(t *testing.T) {
	number, err := strconv.Atoi(os.Getenv(breakVariable))
	if err != nil {
		t.Skip("run by TestBrokenRulesAreNoticed")
	}
	at := slices.IndexFunc(brokenRules, func(b brokenRule) bool { return int(b.rule) == number })
	if at < 0 {
		t.Fatalf("no scenario for rule %d (%s)", number, faultinject.Rule(number))
	}
	b := brokenRules[at]
	b.scenario.Name = "broken: " + b.faultinject.String()
	b.scenario.Prepared = func() { faultinject.Break(b.rule) }
	go exitOnFailure(t)
	for seed := range uint64(seedsTried) {
		fmt.Printf("trying seed %d\n", seed+1)
		Run(t, b.scenario, seed+1)
		faultinject.Keep()
		if t.Failed() {
			return
		}
	}
}

// exitOnFailure ends the process at the first complaint. The rest of the run has nothing
// to add, and a cluster whose logs contradict each other may never get to its end.
func exitOnFailure(t *testing.T) {
	for ticks := time.Tick(100 * time.Millisecond); !t.Failed(); {
		select {
		case <-ticks:
		case <-t.Context().Done():
			return
		}
	}
	os.Exit(1)
}

// TestBrokenRulesAreNoticed breaks each rule and has the simulation notice it:
// a checker complains, the cluster does not come back, or a node stops because of
// what it finds.
func TestBrokenRulesAreNoticed(t *testing.T) {
	for _, r := range faultinject.All() {
		t.Run(r.String(), func(t *testing.T) {
			t.Parallel()
			began := time.Now()
			out, failed := withBrokenRule(t, r)
			seeds := strings.Count(out, "trying seed")
			if !failed {
				t.Fatalf("%s: %d seeds passed, in %s", r, seeds, time.Since(began).Round(time.Millisecond))
			}
			if seeds == 0 {
				t.Fatalf("%s: nothing was simulated:\n%.2000s", r, out)
			}
			n := noticed{r.String(), seeds, time.Since(began).Seconds(), complaint(out)}
			t.Logf("%s: noticed at seed %d after %.1f s: %s", n.Rule, n.Seeds, n.Seconds, n.Noticed)
			if err := writeStatistics(&n); err != nil {
				t.Error(err)
			}
		})
	}
}

// noticed is what showed that a rule is broken.
type noticed struct {
	Rule    string  `json:"rule"`
	Seeds   int     `json:"seeds"` // that were tried
	Seconds float64 `json:"seconds"`
	Noticed string  `json:"noticed"`
}

// ruleTimeout bounds the real time that one rule takes.
const ruleTimeout = 8 * time.Minute

// withBrokenRule runs the scenario of a rule in another process: of the whole cluster,
// or of the support protocol by itself.
func withBrokenRule(t *testing.T, r faultinject.Rule) (out string, failed bool) {
	ctx, cancel := context.WithTimeout(context.Background(), ruleTimeout)
	defer cancel()
	c := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestWithRuleBroken$", "-test.v")
	if r.OfSupport() {
		c = exec.CommandContext(ctx, "go", "test", "-count=1", "-tags=brokenrules", "-run=^TestWithRuleBroken$", "-v",
			"github.com/cairndb/cairn/raftstore/liveness")
	}
	c.Env = append(os.Environ(), fmt.Sprintf("%s=%d", breakVariable, r), "CAIRN_SIM_STATISTICS=")
	raw, err := c.CombinedOutput()
	if ctx.Err() != nil {
		t.Fatalf("not done after %s:\n%.2000s", ruleTimeout, raw)
	}
	return string(raw), err != nil
}

// complaint returns the line of an output that says what was noticed.
func complaint(out string) string {
	for line := range strings.Lines(out) {
		if strings.Contains(line, "seed ") && !strings.Contains(line, "trying") &&
			!strings.Contains(line, "virtual time") || strings.HasPrefix(line, "panic:") {
			if _, what, ok := strings.Cut(line, ": seed "); ok {
				_, line, _ = strings.Cut(what, ": ")
			}
			return strings.TrimRight(strings.TrimSpace(line), ":")
		}
	}
	return "it ended in another way"
}
