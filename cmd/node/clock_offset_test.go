package node

import (
	"testing"
	"time"
)

// measurement is a peer's clock reading and the end of the request, both relative to its start.
type measurement struct {
	peer        string
	read, heard time.Duration
}

func newOffsets() *offsets {
	return &offsets{bound: 500 * time.Millisecond, byAddress: map[string]time.Duration{}}
}

func (m measurement) note(o *offsets, peers int) error {
	const asked = int64(time.Hour)
	o.note(m.peer, asked, asked+int64(m.read), asked+int64(m.heard))
	return o.checkRunning(m.peer, peers)
}

func TestTheNodeWithTheWrongClockStops(t *testing.T) {
	right := func(peer string) measurement { return measurement{peer, 499 * time.Millisecond, 0} }
	ahead := func(peer string) measurement { return measurement{peer, 2 * time.Second, 0} }
	behind := func(peer string) measurement { return measurement{peer, -time.Second, time.Second} }
	slow := func(peer string) measurement { return measurement{peer, 2 * time.Second, 1900 * time.Millisecond} }
	a, b := ahead("a"), ahead("b")
	for name, c := range map[string]struct {
		peers    int
		measured []measurement
		stops    bool // at the last measurement
	}{
		"all peers are ahead":           {2, []measurement{right("a"), right("b"), a, b}, true},
		"most peers are behind":         {3, []measurement{right("a"), behind("b"), behind("c")}, true},
		"the only peer differs":         {1, []measurement{a}, true},
		"one of two peers is wrong":     {2, []measurement{right("b"), a, a, a, a, a, a, a}, false},
		"the wrong peer answers first":  {2, []measurement{a, right("b"), a, right("b")}, false},
		"the right peer is briefly out": {2, []measurement{a, a, a, right("b"), slow("b"), a, a, a}, false},
		"the other peer is down":        {2, []measurement{a, a, a, a, a, a}, true},
		"the other peer is always slow": {2, []measurement{right("b"), slow("b"), a, a, a, slow("b"), a, a, a}, true},
		"all round trips are slow":      {1, []measurement{slow("a"), slow("a")}, false},
		"the clock is set back":         {1, []measurement{{"a", 0, -2 * time.Second}}, false},
	} {
		o := newOffsets()
		for i, m := range c.measured {
			err := m.note(o, c.peers)
			if want := c.stops && i == len(c.measured)-1; (err != nil) != want {
				t.Errorf("%s: measurement %d: %v", name, i, err)
			}
		}
	}
}

func TestAStartingNodeGivesWay(t *testing.T) {
	o := newOffsets()
	if err := (measurement{"a", time.Second, 0}).note(o, 2); err != nil || o.checkStarting() == nil {
		t.Errorf("the node starts although it disagrees with the only running peer (%v)", err)
	}
	if err := (measurement{"b", 0, 0}).note(o, 2); err != nil || o.checkStarting() != nil {
		t.Errorf("the node does not start although it agrees with one of two peers (%v)", err)
	}
}
