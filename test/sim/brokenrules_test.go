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
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/test/sim/workload"
)

// brokenRule pairs a rule with a scenario that detects its violation.
type brokenRule struct {
	rule     faultinject.Rule
	scenario Scenario
}

// seedsTried is the number of seeds after which a violation counts as undetected. Runs are not exactly reproducible,
// and some violations show in only one run of three.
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
func registers() workload.Workload    { return &workload.Registers{Keys: 8} }
func oneRegister() workload.Workload  { return &workload.Registers{Keys: 1} }
func counter() workload.Workload      { return &workload.Set{OnlyCounter: true} }
func bank() workload.Workload         { return &workload.Bank{Accounts: 8} }
func manyAccounts() workload.Workload { return &workload.Bank{Accounts: 16} }
func sqlBank() workload.Workload      { return &workload.SQLBank{Level: "SERIALIZABLE"} }
func set() workload.Workload          { return &workload.Set{} }
func longLocks() workload.Workload    { return &workload.LongLocks{} }
func large() workload.Workload        { return &workload.Large{} }
func past() workload.Workload         { return &workload.Past{} }
func constraints() workload.Workload  { return &workload.Constraints{} }
func prepared() workload.Workload     { return &workload.TwoPhase{} }
func queue() workload.Workload        { return &workload.Queue{} }
func scans() workload.Workload        { return &workload.Scans{} }
func flashbacks() workload.Workload   { return &workload.Flashbacks{} }
func views() workload.Workload        { return &workload.Views{} }
func lockOrder() workload.Workload    { return &workload.LockOrder{} }
func foreignKeys() workload.Workload  { return &workload.ForeignKeys{} }
func schema() workload.Workload       { return &workload.Schema{} }

// busy returns a scenario without hardware faults.
func busy(nodes int, w func() workload.Workload, faults ...nemesis.Fault) Scenario {
	return Scenario{Nodes: nodes, Workloads: only(w), Clients: 9, For: 8 * time.Second, Think: 3 * time.Millisecond,
		Plan: nemesis.Plan{Faults: faults, Operate: 300 * time.Millisecond}}
}

// hard returns a scenario with hardware faults.
func hard(w func() workload.Workload, faults ...nemesis.Fault) Scenario {
	return Scenario{
		Nodes: 3, Workloads: only(w), Clients: 9, For: 40 * time.Second, Think: 20 * time.Millisecond,
		Plan: nemesis.Plan{
			Faults: faults, Pause: 1500 * time.Millisecond, Last: 5 * time.Second, Operate: 500 * time.Millisecond,
		},
	}
}

// bursts returns a scenario whose faults all strike while the clients are busy.
func bursts(w func() workload.Workload, faults ...nemesis.Fault) Scenario {
	s := light("", 3, only(w), faults)
	s.Plan.Pause, s.Plan.Last, s.For = 8*time.Second, 100*time.Millisecond, 2*time.Minute
	return s
}

// alone changes a scenario to one node with busy clients.
func alone(s Scenario) Scenario {
	s.Nodes, s.Think, s.For, s.Plan.Last = 1, 3*time.Millisecond, 15*time.Second, 200*time.Millisecond
	return s
}

// brief shortens a scenario to a few faults.
func brief(s Scenario) Scenario {
	s.For = 3 * s.Plan.Pause
	return s
}

// moment shortens a scenario without faults to half a second.
func moment(s Scenario) Scenario {
	s.For = 500 * time.Millisecond
	return s
}

// crowded gives a scenario more clients and more time.
func crowded(s Scenario) Scenario {
	s.Clients, s.For, s.Plan.Operate = 30, max(s.For, 20*time.Second), min(s.Plan.Operate, 150*time.Millisecond)
	return s
}

// restless returns a scenario with constant lease transfers. Many clients contend for one key, so some request checks
// the lease, waits for a latch during a transfer, and then proposes under the old lease. That proposal must be
// rejected.
func restless(w func() workload.Workload) Scenario {
	s := busy(3, w, nemesis.Transfer)
	s.For, s.Plan.Operate = 3*time.Second, 60*time.Millisecond
	return s
}

// leisurely returns a scenario in which the clocks stay skewed. Raft messages synchronize the hybrid clocks of
// replicas, but two of the five nodes have no replica and few requests, so their clocks can be behind.
func leisurely(w func() workload.Workload) Scenario {
	return Scenario{Nodes: 5, Workloads: only(w), Clients: 5, For: 20 * time.Second, Think: 100 * time.Millisecond}
}

// cutOff returns a scenario in which a node with clients is partitioned for longer than the follower read lag.
func cutOff(w func() workload.Workload) Scenario {
	s := hard(w, nemesis.Partition, nemesis.OneWay)
	s.Plan.Last = 15 * time.Second
	return s
}

// elections returns a scenario that restarts nodes right after they vote, so that unsynced votes are lost.
func elections(w func() workload.Workload) Scenario {
	s := hard(w, nemesis.KillVoter)
	s.Clients, s.For, s.Plan.Last = 3, 2*time.Minute, 15*time.Second
	return s
}

var brokenRules = []brokenRule{
	{faultinject.WritesAboveReads, busy(1, lists)},
	{faultinject.ReadsCheckUncertainty, leisurely(oneRegister)},
	// With several nodes, their logs would diverge and a run could take many minutes to end.
	{faultinject.SyncBeforeAcknowledging, brief(alone(hard(set, nemesis.KillAll)))},
	{faultinject.ClockJumpsAreConfirmed, wrongClocks("", 3, nemesis.WrongClock)},
	{faultinject.RemoteClocksAreBounded, wrongClocks("", 1)},
	{faultinject.ClocksResumeAtStoredTime, wrongClocks("", 1, nemesis.WrongClocks)},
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
	{faultinject.LiveTxnsAreNotAborted, busy(1, longLocks)},
	{faultinject.RolledBackIsGone, busy(1, lists)},
	{faultinject.LatchesUntilApplied, busy(3, lists)},
	{faultinject.PointReadsWaitForWrites, busy(3, lists)},
	{faultinject.AmbiguousIsNotRetried, hard(set, nemesis.Kill, nemesis.Stop)},
	{faultinject.SnapshotCarriesLocks, crowded(busy(4, slowLists, nemesis.Move, nemesis.Transfer))},
	{faultinject.LogKeepsUnflushed, hard(large, nemesis.KillAll)},
	{faultinject.UniqueChecked, busy(1, constraints)},
	{faultinject.ForeignKeysChecked, busy(1, constraints)},
	{faultinject.RecoveryChecksWrites, hard(lists, nemesis.Kill, nemesis.Stop, nemesis.Split, nemesis.Transfer)},
	{faultinject.FollowerReadsAreClosed, cutOff(past)},
	{faultinject.WritersMaintainNewIndexes, busy(3, schema)},
	{faultinject.AcknowledgmentsListUsers, busy(3, schema)},
	{faultinject.SyncErrorsAreFatal, hard(set, nemesis.SyncError, nemesis.KillAll)},
	{faultinject.VotesPersist, elections(registers)},
	{faultinject.CandidatesSyncFirst, hard(registers, nemesis.KillCandidate)},
	{faultinject.PreparedIsNotAbandoned, busy(1, prepared)},
	{faultinject.PreparedReadsAreRefreshed, busy(1, prepared)},
	{faultinject.WritesUpdateCachedRows, moment(busy(1, lists))},
	{faultinject.WritesEndDeadSpans, busy(1, queue)},
	{faultinject.SpansCoverLocalKeys, ofTenants(crowded(busy(4, sparseLists, nemesis.Operator...)))},
	{faultinject.SplitsDivideLocksByAddress, ofTenants(busy(1, mutexes, nemesis.Split, nemesis.Merge))},
	{faultinject.SplitsDivideIntentsByAddress, ofTenants(busy(1, slowLists, nemesis.Split, nemesis.Merge))},
	{faultinject.EarlyResolutionLeavesReceipt, bursts(manyAccounts, nemesis.KillAll, nemesis.Split)},
	{faultinject.WritesCheckDeferredReads, busy(1, lists)},
	{faultinject.SharedReadsAreRecorded, busy(3, sqlBank)},
	{faultinject.ReplayComparesResults, busy(1, sqlBank)},
	{faultinject.RetriesDrawNewValues, moment(busy(1, ledger))},
	{faultinject.DeferredChecksAreSent, busy(1, constraints)},
	{faultinject.CachedScansAreChecked, busy(1, sqlBank)},
	{faultinject.IntentsHoldBackResolved, hard(changes, nemesis.Split, nemesis.Transfer, nemesis.Kill, nemesis.Stop)},
	{faultinject.ChangeLogsEndWithLease, hard(changes, nemesis.Transfer, nemesis.Split, nemesis.Merge)},
	{faultinject.FeedsReportReplacedRows, hard(changes)},
	{faultinject.FlashbacksCheckForeignKeys, hard(flashbacks)},
	{faultinject.ViewJoinsAreValidated, moment(busy(1, views))},
	{faultinject.ViewJoinsAreLocked, moment(busy(1, views))},
	{faultinject.PartialRowsAreLocked, moment(busy(1, views))},
	{faultinject.LocksAreRecorded, tiny(busy(1, mutexes))},
	{faultinject.StoredLocksAreMet, tiny(busy(1, mutexes))},
	{faultinject.CommitsWithinGuarantees, hard(mutexes, nemesis.Kill)},
	{faultinject.LostLocksAreNotRenewed, hard(mutexes, nemesis.Kill)},
	{faultinject.CommitsWhileSessionLocksLast, hard(mutexes, nemesis.Stop, nemesis.Partition)},
	{faultinject.ChangedRowsAreRechecked, moment(busy(1, weakBank))},
	{faultinject.RequestsLeaveDownNodes, sickNodes("", 3, nemesis.StalledDisk)},
	{faultinject.FullStoresShedLeases, once(nemesis.NearlyFullDisk, 1)},
	{faultinject.SlowStoresShedLeases, once(nemesis.SlowDisk, 1)},
	{faultinject.BrokenLinksAreBypassed, once(nemesis.Bridge, 1)},
	{faultinject.CutOffNodesAreUnready, once(nemesis.Partition, 1)},
	{faultinject.UnreadyNodesServe, plannedRestarts("")},
	{faultinject.HealthFollowsProgress, plannedRestarts("")},
	{faultinject.FollowersWitnessCommits, lostCommits()},
	{faultinject.CommandsDeclareCommits, once(nemesis.StalledDisk, 1)},
	{faultinject.ShortScansAreComplete, moment(busy(3, scans))},
	{faultinject.LongScansPassTheBarrier, leisurely(scans)},
	{faultinject.BackupsStayInTimeline, timelines("one node", 1, nemesis.Plan{})},
	{faultinject.RestoresStayInTimeline, timelines("one node", 1, nemesis.Plan{})},
	{faultinject.SchedulesFollowRenames, timelines("one node", 1, nemesis.Plan{})},
	{faultinject.StreamsStayInTimeline, timelines("one node", 1, nemesis.Plan{})},
	{faultinject.CronCommitsNeedPermit, cronJobs(nemesis.Kill, nemesis.Stop)},
	{faultinject.CopiesReadOneSnapshot, branches(nemesis.Kill)},
	{faultinject.StrangersAreIgnored, mistaken("", nemesis.ReusedAddress)},
	{faultinject.InitIsAgreed, mistaken("", nemesis.ParallelInit)},
	{faultinject.PeersAreRemembered, mistaken("", nemesis.StaleJoin)},
	{faultinject.OldStoresAreRefused, mistaken("", nemesis.OldDisk)},
	{faultinject.RowLocksOrderCommits, busy(1, lockOrder)},
	{faultinject.AdvisoryLocksOrderCommits, busy(1, lockOrder)},
	{faultinject.SnapshotsAvoidNewerIndexes, leisurely(foreignKeys)},
}

// directedTests has the rules whose violation is detected by a simulation with a fixed script. Random workloads keep
// little state in their sessions, and send no pipelines.
var directedTests = map[faultinject.Rule]func(*testing.T){
	faultinject.LostCommitsAreUnknown:   TestLostResponses,
	faultinject.OnlyReadsRunAgain:       TestLostResponses,
	faultinject.LostBlocksStayFailed:    TestLostPipeline,
	faultinject.LocksOutlastLostCommits: TestLocksOutlastLostCommit,
	faultinject.TableLocksAreHandedOver: TestSchemaChangeWaitsForParsedStatement,
	faultinject.StatePrecedesOutput:     TestSessionSurvivesItsDelegate,
	faultinject.CommitsAreAnnounced:     TestLostResponses,
}

// lostCommits returns a scenario that kills nodes while commits are in flight.
func lostCommits() Scenario {
	s := bursts(func() workload.Workload { return &workload.Liveness{} }, nemesis.Kill)
	s.Plan.Least, s.Plan.Pause, s.For = 2*time.Second, 12*time.Second, 4*time.Minute
	return s
}

func weakBank() workload.Workload { return &workload.SQLBank{Level: "READ COMMITTED"} }

func mutexes() workload.Workload { return &workload.Locks{} }

// ofTenants makes a scenario use colocated indexes.
func ofTenants(s Scenario) Scenario {
	s.Colocated = true
	return s
}

// sparseLists has many colocated indexes whose first write is still an intent.
func sparseLists() workload.Workload {
	return &workload.Lists{Keys: 400, Linger: 300 * time.Millisecond}
}

func ledger() workload.Workload  { return &workload.Ledger{} }
func changes() workload.Workload { return &workload.Changes{} }

// breakVariable is the environment variable that tells a child process which rule to break.
const breakVariable = "CAIRN_SIM_BREAK"

// TestWithRuleBroken runs in a separate process for each rule, because a violation can crash the process.
func TestWithRuleBroken(t *testing.T) {
	number, err := strconv.Atoi(os.Getenv(breakVariable))
	if err != nil {
		t.Skip("run by TestBrokenRulesAreNoticed")
	}
	if test := directedTests[faultinject.Rule(number)]; test != nil {
		fmt.Println("trying seed 1")
		faultinject.Break(faultinject.Rule(number))
		test(t)
		return
	}
	at := slices.IndexFunc(brokenRules, func(b brokenRule) bool { return int(b.rule) == number })
	if at < 0 {
		t.Fatalf("no scenario for rule %d (%s)", number, faultinject.Rule(number))
	}
	b := brokenRules[at]
	b.scenario.Name = "broken: " + b.rule.String()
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

// exitOnFailure ends the process at the first failure. The rest of the run adds nothing, and a cluster with divergent
// logs may never finish.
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

// TestBrokenRulesAreNoticed breaks each rule in turn and requires the simulation to fail: a checker finds an anomaly,
// the cluster does not recover, or a node stops.
func TestBrokenRulesAreNoticed(t *testing.T) {
	for _, r := range slices.DeleteFunc(faultinject.All(), faultinject.Rule.HasOwnTest) {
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

// TestBrokenRulesOfTheClockBarrier arranges the races itself, because messages keep the clocks of replicas so close
// that a random run rarely has one.
func TestBrokenRulesOfTheClockBarrier(t *testing.T) {
	for rule, holds := range map[faultinject.Rule]func(*barrierRace) bool{
		faultinject.OnlyLeaseholdersBoundCommits: seesRemoteCommit,
		faultinject.BarriersSpareOneNode:         seesRemoteCommit,
		faultinject.IntentsNeedAllLeases:         seesPushedIntent,
	} {
		synctest.Test(t, func(t *testing.T) {
			race := startBarrierRace(t)
			faultinject.Break(rule)
			defer faultinject.Keep()
			if holds(race) {
				t.Errorf("%s: the test does not detect a violation", rule)
			}
		})
	}
}

// noticed records how the violation of a rule was detected.
type noticed struct {
	Rule    string  `json:"rule"`
	Seeds   int     `json:"seeds"` // number of seeds tried
	Seconds float64 `json:"seconds"`
	Noticed string  `json:"noticed"`
}

// ruleTimeout limits the real time for one rule.
const ruleTimeout = 8 * time.Minute

// withBrokenRule runs a rule's scenario in a child process. Rules of store liveness use that package's own simulation.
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

// complaint returns the line of the output that reports the failure.
func complaint(out string) string {
	for line := range strings.Lines(out) {
		if (strings.Contains(line, "seed ") && !strings.Contains(line, "trying") &&
			!strings.Contains(line, "virtual time")) || strings.HasPrefix(line, "panic:") {
			if _, what, ok := strings.Cut(line, ": seed "); ok {
				_, line, _ = strings.Cut(what, ": ")
			}
			return strings.TrimRight(strings.TrimSpace(line), ":")
		}
	}
	return "it ended in another way"
}
