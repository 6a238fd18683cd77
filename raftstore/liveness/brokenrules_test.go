//go:build brokenrules

package liveness

import (
	"fmt"
	"os"
	"strconv"
	"testing"

	"github.com/cairndb/cairn/kv/faultinject"
)

// TestWithRuleBroken checks that the simulation detects the violation of one protocol rule. TestBrokenRulesAreNoticed
// in test/sim runs it for each rule.
func TestWithRuleBroken(t *testing.T) {
	number, err := strconv.Atoi(os.Getenv("CAIRN_SIM_BREAK"))
	if err != nil {
		t.Skip("run by test/sim")
	}
	faultinject.Break(faultinject.Rule(number))
	defer faultinject.Keep()
	for seed := range uint64(2000) {
		fmt.Printf("trying seed %d\n", seed)
		if s := simulate(seed); s.violated != "" {
			t.Fatalf("seed %d: %s", seed, s.violated)
		}
	}
}
