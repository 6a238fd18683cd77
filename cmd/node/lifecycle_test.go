package node

import (
	"errors"
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
)

func TestEveryRefusalIsAnnouncedAndExplained(t *testing.T) {
	for p := range closedToClients + 1 {
		e, refuses := errors.AsType[*pgerror.Error](p.refusal())
		if refuses == (p == servingClients || p == givingNotice) || (p.notReady() == "") != (p == servingClients) {
			t.Errorf("phase %d: the refusal is %v, and the health check says %q", p, p.refusal(), p.notReady())
		}
		if refuses && (e.Code != pgerror.CannotConnectNow || e.Hint == "") {
			t.Errorf("phase %d: %+v", p, e)
		}
	}
}

func TestPhasesOfDrain(t *testing.T) {
	plan := drainPlan{notice: 2 * time.Second, pools: 3 * time.Second, transactions: 3 * time.Second}
	impatient, revocable := plan, plan
	impatient.transactions, revocable.revocable = time.Second, true
	plans := map[rune]drainPlan{'D': plan, 'I': impatient, 'R': revocable}
	seconds := map[rune]surroundings{
		'0': {}, '1': {sessions: 1}, 'a': {sessions: 1, alone: true}, 'l': {leaving: true}, 'g': {left: true},
	}
	letters := map[phase]string{
		servingClients: "s", givingNotice: "n", retiringPools: "r", closingSessions: "c", closedToClients: "x",
	}
	// Each event is a request for a drain or the surroundings in one second, and results in one phase.
	for name, c := range map[string]struct{ events, phases string }{
		"a client that stays uses up all limits":  {"D111111111", "nnnrrrcccx"},
		"the notice lasts even without clients":   {"D0000", "nnnrx"},
		"the last client ends the drain":          {"D11110", "nnnrrx"},
		"a node without peers does not wait":      {"D1aa0", "nnrcx"},
		"a repeated request does not start again": {"D11D1111D111", "nnnnrrrccccx"},
		"a later request can shorten the drain":   {"DI1111111", "nnnnrrrcx"},
		"recommissioning ends the drain":          {"Rllll0", "nnnrxs"},
		"but not after a signal":                  {"RlDl00", "nnnnrx"},
		"a decommissioned node does not wait":     {"Dgg", "nrx"},
	} {
		l, now, got := &lifecycle{phase: servingClients}, time.Now(), ""
		for _, event := range c.events {
			if p, found := plans[event]; found {
				l.drain(now, p)
			} else {
				l.step(now, seconds[event])
				now = now.Add(time.Second)
			}
			got += letters[l.current()]
		}
		if got != c.phases {
			t.Errorf("%s: got %s, want %s", name, got, c.phases)
		}
	}
}
