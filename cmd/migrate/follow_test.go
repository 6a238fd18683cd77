package migrate

import (
	"testing"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestStall(t *testing.T) {
	const (
		duplicate = `duplicate key value violates unique constraint "t_pkey" (SQLSTATE 23505).`
		denied    = "could not copy: ERROR: permission denied for table t (SQLSTATE 42501) (SQLSTATE 08006)."
		slotInUse = "could not start: ERROR: replication slot is active (SQLSTATE 55006) (SQLSTATE 08006)."
		refused   = "could not connect to the publisher: connection refused (SQLSTATE 08006)."
	)
	failed := func(failures int64, text string) state { return state{failure: text, failures: failures} }
	for _, c := range []struct {
		name     string
		states   []state
		hopeless bool // after the last state, and never before it
	}{
		{"permanent", []state{{}, failed(1, duplicate), failed(3, duplicate)}, true},
		{"permanent on PostgreSQL", []state{failed(1, denied), failed(3, denied)}, true},
		{"repaired before the command", []state{failed(50, duplicate), failed(51, duplicate), {failures: 51}}, false},
		{"dead node", []state{failed(1, "no route"), failed(4, "no route"), failed(9, slotInUse)}, false},
		{"unreachable", []state{failed(1, refused), failed(11, refused), failed(12, refused)}, true},
		{"recovered", []state{failed(1, refused), {failures: 11}, failed(12, refused)}, false},
		{"copying", []state{failed(1, refused), {failure: refused, failures: 12, ready: 1}}, false},
		{"applying", []state{failed(1, refused), {failure: refused, failures: 12, applied: "0/1"}}, false},
	} {
		var series stall
		for i, s := range c.states {
			if got, want := series.isHopeless(s), c.hopeless && i == len(c.states)-1; got != want {
				t.Errorf("%s: isHopeless is %t after state %d", c.name, got, i)
			}
		}
	}
}
