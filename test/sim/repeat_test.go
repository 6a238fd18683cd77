package sim

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

var twice = flag.Bool("twice", false, "check that a seed repeats a run; needs the overlay")

var digestPattern = regexp.MustCompile(`digest of the history: (\w+)`)

// runAlone runs a scenario in a new process and returns the digest of its history. In this process, the caches and
// pools that earlier runs have filled would change its course.
func runAlone(t *testing.T, s Scenario, seed uint64, environment ...string) string {
	name := regexp.QuoteMeta(strings.ReplaceAll(s.Name, " ", "_"))
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestScenarios$/^"+name+"$")
	command.Env = append(os.Environ(), fmt.Sprint("CAIRN_SEED=", seed), SeedsVariable+"=1")
	command.Env = append(command.Env, environment...)
	out, err := command.CombinedOutput()
	digest := digestPattern.FindSubmatch(out)
	if err != nil || digest == nil {
		t.Fatalf("the run failed: %v\n%s", err, out)
	}
	t.Logf("%s", digest[0])
	return string(digest[1])
}

// TestSeedRepeatsTheRun runs each scenario twice, with garbage collections at different times.
func TestSeedRepeatsTheRun(t *testing.T) {
	if !*twice {
		t.Skip("make random NAME=sim-twice")
	}
	for _, s := range scenarios {
		t.Run(s.Name, func(t *testing.T) {
			if s.RealFiles {
				t.Skip("the timing of real files differs between runs")
			}
			Seeds(t, 1, func(t *testing.T, seed uint64) {
				if runAlone(t, s, seed, "GOGC=100") != runAlone(t, s, seed, "GOGC=300") {
					t.Error("the histories differ")
				}
			})
		})
	}
}
