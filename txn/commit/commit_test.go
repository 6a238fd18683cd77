package commit

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// These are the names of the constants, in their order.
var (
	batches  = strings.Fields("no-requests plain-reads point-writes other-requests")
	starts   = strings.Fields("ReadOnce SendBatch Flush EndReads ConfirmReads CommitWrites")
	outcomes = strings.Fields("succeeded staged staged-too-early pushed late refused unknown")
	steps    = strings.Fields(`Validate SendTogether WriteIntents SendEnd SendEndRefreshing ResistPushes ExtendDeadline
Release Finalize Fail Recover`)
)

// TestScripts runs the scripts in testdata. Each line of a command's input is one situation:
//
//	begin                    the kind of batch, followed by the properties of the transaction
//	commit [weak] [flushed]  the outcomes of the steps that send an EndTxn; "Step:outcome" is that of another step
//	prepare [weak]           the same for the first phase of a two-phase commit
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			for line := range strings.SplitSeq(d.Input, "\n") {
				var result string
				switch words := strings.Fields(line); d.Cmd {
				case "begin":
					result = starts[Begin(situationOf(t, words))]
				case "commit":
					result = run(t, ForWrites(d.HasArg("weak"), !d.HasArg("flushed")), words)
				case "prepare":
					result = run(t, ForPrepare(d.HasArg("weak")), words)
				default:
					d.Fatalf(t, "unknown command %s", d.Cmd)
				}
				fmt.Fprintf(&out, "%s: %s\n", line, result)
			}
			return out.String()
		})
	})
}

func valueOf(t *testing.T, names []string, name string) int {
	i := slices.Index(names, name)
	if i < 0 {
		t.Fatalf("%q is not one of %q", name, names)
	}
	return i
}

func situationOf(t *testing.T, words []string) Situation {
	s := Situation{Batch: Batch(valueOf(t, batches, words[0]))}
	flags := map[string]*bool{
		"untouched": &s.Untouched, "writes": &s.HasWrites, "flushing": &s.Flushing, "locks": &s.ReliesOnLocks,
		"past-deadline": &s.PastDeadline,
	}
	for _, word := range words[1:] {
		if flag := flags[word]; flag != nil {
			*flag = true
		} else if _, err := fmt.Sscanf(word, "bytes=%d", &s.Bytes); err != nil {
			t.Fatalf("unknown property %q", word)
		}
	}
	return s
}

func sendsEnd(s Step) bool { return s == SendTogether || s == SendEnd || s == SendEndRefreshing }

// run returns the steps of a machine that meets the given outcomes.
func run(t *testing.T, m Machine, words []string) string {
	var taken []string
	for !m.Step().IsFinal() {
		if len(words) == 0 {
			t.Fatalf("the outcomes end after %q", taken)
		}
		name, outcome := steps[m.Step()], Succeeded
		if word, named := strings.CutPrefix(words[0], name+":"); named || sendsEnd(m.Step()) {
			outcome, words = Outcome(valueOf(t, outcomes, word)), words[1:]
		}
		taken = append(taken, name)
		m.Advance(outcome)
	}
	if len(words) > 0 {
		t.Fatalf("the outcomes %q are left after %q", words, taken)
	}
	return strings.Join(append(taken, steps[m.Step()]), " ")
}

// TestEveryCommitEnds checks the promises of the package comment for all sequences of outcomes.
func TestEveryCommitEnds(t *testing.T) {
	var explore func(m Machine, taken []Step)
	explore = func(m Machine, taken []Step) {
		step := m.Step()
		switch {
		case len(taken) > 4*maxExtensions+10:
			t.Fatalf("the commit does not end: %v", taken)
		case sendsEnd(step) && taken[len(taken)-1] != Validate:
			t.Fatalf("an EndTxn is sent without validation after %v", taken)
		case (step == SendTogether || step == ResistPushes) && slices.Contains(taken, step):
			t.Fatalf("%s is repeated after %v", steps[step], taken)
		case (step == SendEnd || step == SendEndRefreshing) && m.unsent:
			t.Fatalf("the transaction ends without its writes after %v", taken)
		case step.IsFinal():
			return
		}
		for outcome := range Unknown + 1 {
			next := m
			next.Advance(outcome)
			explore(next, append(taken, step))
		}
	}
	for _, weak := range []bool{false, true} {
		explore(ForWrites(weak, true), nil)
		explore(ForWrites(weak, false), nil)
		explore(ForPrepare(weak), nil)
	}
}
