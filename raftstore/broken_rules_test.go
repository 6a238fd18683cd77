//go:build brokenrules

package raftstore

import (
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/kv/faultinject"
)

func TestBrokenRules(t *testing.T) {
	faultinject.Break(faultinject.LoggedSplitsAreApplied)
	defer faultinject.Keep()
	synctest.Test(t, func(t *testing.T) {
		if keepsLoggedSplit(t) {
			t.Error("the test does not detect a skipped split")
		}
	})
}
