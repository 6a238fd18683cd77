//go:build brokenrules && invariants

package server

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/faultinject"
)

const breakVariable = "CAIRN_BROKEN_RULE"

func init() {
	if rule, err := strconv.Atoi(os.Getenv(breakVariable)); err == nil {
		faultinject.Break(faultinject.Rule(rule))
	}
}

// TestBrokenRulesViolateInvariants breaks a rule in a child process that runs other tests of this package, and requires
// an assertion to name the violation.
func TestBrokenRulesViolateInvariants(t *testing.T) {
	for _, c := range []struct {
		rule           faultinject.Rule
		tests, message string
	}{
		{faultinject.WritesAboveReads, "Bank", "lands below an earlier read"},
		{faultinject.LatchesUntilApplied, "Bank", "released its latches"},
		{faultinject.PointReadsWaitForWrites, "Bank", "conflicting latches"},
		{faultinject.WriteTooOld, "Bank|ABatch", "is not above the version"},
		{faultinject.NewLeaseAboveReads, "FollowTheLease|Transfer", "below the start of its lease"},
		{faultinject.CommitAtReadTimestamp, "Bank", "and commits at"},
		{faultinject.AbortedStaysAborted, "Abandoned|Deadlock", "resurrected"},
	} {
		t.Run(c.rule.String(), func(t *testing.T) {
			out := runWithBrokenRule(c.rule, c.tests)
			_, violation, _ := strings.Cut(out, "panic: invariant violated: ")
			violation, _, _ = strings.Cut(violation, "\n")
			if !strings.Contains(violation, c.message) {
				t.Errorf("no assertion says %q:\n%.2000s", c.message, out)
			}
		})
	}
}

func TestBrokenRulesOfLargeRanges(t *testing.T) {
	detectors := map[faultinject.Rule]struct{ test, message string }{
		faultinject.SnapshotsArePieces:     {"TestLargeRangeIsReplicatedInPiecesAndMerged", "a snapshot had"},
		faultinject.LargeRangesKeepTheLog:  {"TestShortOutageCausesNoSnapshot", "the follower needed snapshots"},
		faultinject.CandidatesSupplyVoters: {"TestCatchUpOutlivesItsSender", "the two remaining nodes"},
		faultinject.PartsCoverTheRange:     {"TestConsistencyCheckCoversAllParts", "found 0 divergent replicas"},
	}
	for _, rule := range faultinject.All() {
		if !rule.OfLargeRanges() {
			continue
		}
		d, ok := detectors[rule]
		if !ok {
			t.Fatalf("%s: no test detects it", rule)
		}
		out := runWithBrokenRule(rule, d.test)
		if !strings.Contains(out, d.message) {
			t.Errorf("%s: %s does not say %q:\n%.2000s", rule, d.test, d.message, out)
		}
	}
}

// runWithBrokenRule returns the output of the tests that match a pattern.
func runWithBrokenRule(rule faultinject.Rule, tests string) string {
	child := exec.Command(os.Args[0], "-test.run="+tests)
	child.Env = append(os.Environ(), fmt.Sprintf("%s=%d", breakVariable, rule))
	out, _ := child.CombinedOutput()
	return string(out)
}
