//go:build brokenrules

package raftstore

import (
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/kv/faultinject"
)

func TestBrokenRules(t *testing.T) {
	defer faultinject.Keep()
	for rule, holds := range map[faultinject.Rule]func(*testing.T) bool{
		faultinject.LoggedSplitsAreApplied:       keepsLoggedSplit,
		faultinject.SplitsAndMergesSuspendBounds: suspendsBound,
		faultinject.RestartedClocksWait:          outlastsEarlierClock,
	} {
		faultinject.Break(rule)
		synctest.Test(t, func(t *testing.T) {
			if holds(t) {
				t.Errorf("%s: the test does not detect a violation", rule)
			}
		})
	}
}
