package attempt_test

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/sql/session/attempt"
)

var (
	works = map[string]attempt.Work{
		"first": attempt.FirstWork, "later": attempt.LaterWork, "locking": attempt.LockingStatement,
		"schema": attempt.SchemaChange, "login": attempt.Login,
	}
	failures = map[string]attempt.Failure{
		"permanent": attempt.Permanent, "row-conflict": attempt.RowConflict, "other-conflict": attempt.OtherConflict,
		"newer-value": attempt.NewerValue, "early-output": attempt.EarlyOutput, "aborted": attempt.Aborted,
		"deadlock": attempt.Deadlock, "queue-deadlock": attempt.QueueDeadlock,
	}
	actions     = []string{"report", "repeat statement", "restart", "replay"}
	protections = []string{"unprotected", "optimistic", "barrier if needed", "barrier first"}
)

// TestScripts runs the scripts in testdata. Each line of input is a situation of its own:
//
//	decide work=KIND   FAILURE FACT... [reserved] [after=N], where N attempts have failed in the same way before
//	protect            FACT...
//
// A fact is the name of a Boolean field, or NAME=DURATION. Each field must matter in some line, in the sense that the
// result changes without it.
func TestScripts(t *testing.T) {
	matters := map[string]bool{}
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			run := func(words []string) string { return protect(t, words) }
			if d.Cmd == "decide" {
				run = func(words []string) string { return decide(t, lookUp(t, works, d.CmdArgs[0].Vals[0]), words) }
			}
			var out strings.Builder
			for line := range strings.Lines(d.Input) {
				words := strings.Fields(line)
				result := run(words)
				fmt.Fprintf(&out, "%s: %s\n", strings.Join(words, " "), result)
				for i, word := range words {
					if name, _, _ := strings.Cut(word, "="); run(append(words[:i:i], words[i+1:]...)) != result {
						matters[d.Cmd+" "+name] = true
					}
				}
			}
			return out.String()
		})
	})
	for command, facts := range map[string]any{"decide": attempt.Situation{}, "protect": attempt.Query{}} {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(facts)) {
			if !f.Anonymous && f.Name != "Failure" && !matters[command+" "+f.Name] {
				t.Errorf("no line of %s depends on %s", command, f.Name)
			}
		}
	}
}

func decide(t *testing.T, work attempt.Work, words []string) string {
	var s attempt.Situation
	earlier, reserved := 0, false
	for _, word := range words {
		failure, isFailure := failures[word]
		count, isCount := strings.CutPrefix(word, "after=")
		switch {
		case isFailure:
			s.Failure = failure
		case isCount:
			earlier, _ = strconv.Atoi(count)
		case word == "reserved":
			reserved = true
		default:
			setFact(t, &s, word)
		}
	}
	d := attempt.Decider{Work: work}
	for range earlier {
		d.Decide(s)
	}
	d.Reserved = reserved
	next := d.Decide(s)
	result := actions[next.Action]
	for _, detail := range []struct {
		applies bool
		text    string
	}{
		{next.MaxDelay > 0, fmt.Sprint("within ", next.MaxDelay)}, {next.UnlessHeld, "unless the table is held"},
		{next.NewSnapshot, "with a new snapshot"}, {next.KeepsLocks, "keeping locks"},
		{next.ReserveWithin > 0, fmt.Sprint("reserving within ", next.ReserveWithin)},
	} {
		if detail.applies {
			result += ", " + detail.text
		}
	}
	return result
}

func protect(t *testing.T, words []string) string {
	var q attempt.Query
	for _, word := range words {
		setFact(t, &q, word)
	}
	return protections[attempt.Protect(q)]
}

func setFact(t *testing.T, facts any, word string) {
	name, value, isDuration := strings.Cut(word, "=")
	field := reflect.ValueOf(facts).Elem().FieldByName(name)
	if !field.IsValid() {
		t.Fatalf("there is no fact %s", name)
	}
	if !isDuration {
		field.SetBool(true)
		return
	}
	d, err := time.ParseDuration(value)
	if err != nil {
		t.Fatal(err)
	}
	field.SetInt(int64(d))
}

func lookUp[V any](t *testing.T, values map[string]V, name string) V {
	v, ok := values[name]
	if !ok {
		t.Fatalf("unknown name %s", name)
	}
	return v
}
