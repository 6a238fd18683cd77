package timekeeper

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

const (
	maxOffset = 500 * time.Millisecond
	day       = 24 * time.Hour
)

// world is a cluster whose nodes gossip without delay.
type world struct {
	*testing.T
	now      int64
	machines []*machine
}

type machine struct {
	*Keeper
	systemError, monotonicError time.Duration
	cutOff                      bool
}

func newWorld(t *testing.T, size int) *world {
	w := &world{T: t, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()}
	for i := range size {
		w.machines = append(w.machines, &machine{})
		w.start(w.machines[i], 0, nil)
	}
	w.run(5 * time.Second)
	return w
}

func (w *world) start(m *machine, stored int64, calendar hlc.Calendar) {
	m.Keeper = New(Config{
		System:    func() int64 { return w.now + int64(m.systemError) },
		Monotonic: func() int64 { return w.now + int64(m.monotonicError) }, MaxOffset: maxOffset,
	})
	m.Advance(stored, calendar)
}

// run lets time pass, and checks that no clock runs backwards.
func (w *world) run(d time.Duration) {
	for range d / time.Second {
		w.now += int64(time.Second)
		for _, m := range w.machines {
			before := m.Now()
			if w.gossip(m) {
				w.gossip(m)
			}
			if m.Now() < before {
				w.Fatalf("a clock has gone back by %s", time.Duration(before-m.Now()))
			}
		}
	}
}

func (w *world) gossip(m *machine) (survey bool) {
	voters := Electorate{HasQuorum: func(peers []kvpb.NodeID) bool { return 2*(len(peers)+1) > len(w.machines) }}
	for i, peer := range w.machines {
		if peer != m && !peer.cutOff && !m.cutOff {
			voters.Peers = append(voters.Peers, kvpb.NodeID(i+1))
			m.Measure()(kvpb.NodeID(i+1), peer.Read())
		}
	}
	voters.Complete = len(voters.Peers)+1 == len(w.machines)
	return m.Steer(voters, func(hlc.Calendar) {})
}

// expect checks that all connected nodes serve and agree, and that their time of day is ahead of true time by off.
func (w *world) expect(off time.Duration) {
	w.Helper()
	for i, m := range w.machines {
		got := time.Duration(hlc.NewClockFrom(m, maxOffset).TimeOfDay().UnixNano() - w.now)
		apart := time.Duration(m.Now() - w.machines[0].Now())
		if !m.cutOff && (!m.Confirmed() || (got-off).Abs() > maxOffset || apart.Abs() > maxOffset) {
			w.Fatalf("node %d: confirmed %t, ahead by %s, %s from the first; %v", i+1, m.Confirmed(), got, apart,
				m.Calendar())
		}
	}
}

func TestMinorityIsIgnored(t *testing.T) {
	for _, jump := range []time.Duration{time.Second, -time.Second, day, -day} {
		for _, thirdIsDown := range []bool{false, true} {
			w := newWorld(t, 3)
			wrong := w.machines[0]
			wrong.systemError, w.machines[2].cutOff = jump, thirdIsDown
			if wrong.Confirmed() {
				t.Fatal("the time is confirmed right after a jump")
			}
			w.run(time.Second)
			w.expect(0)
			w.start(wrong, wrong.Now(), nil)
			w.run(time.Minute)
			w.expect(0)
			if wrong.SystemError() != jump || len(wrong.Calendar()) > 0 {
				t.Errorf("after a jump of %s: error %s, calendar %v", jump, wrong.SystemError(), wrong.Calendar())
			}
		}
	}
}

func TestSlewedClockIsHeld(t *testing.T) {
	for _, rate := range []time.Duration{83 * time.Millisecond, -83 * time.Millisecond} { // chrony's fastest
		w := newWorld(t, 3)
		for range 300 {
			w.machines[1].systemError += rate
			w.machines[1].monotonicError += rate
			w.run(time.Second)
		}
		w.expect(0)
		if len(w.machines[0].Calendar()) > 0 {
			t.Errorf("the other nodes have followed: %v", w.machines[0].Calendar())
		}
	}
}

func TestLargeStepWaitsForAbsentLeaseholders(t *testing.T) {
	w := newWorld(t, 3)
	w.machines[0].systemError, w.machines[1].systemError, w.machines[2].cutOff = day, day, true
	w.run(settleTime)
	if w.machines[0].Confirmed() || w.machines[1].Confirmed() {
		t.Error("a node serves while the third may still use its leases")
	}
	w.run(3 * time.Second)
	w.expect(day)
}

func TestNodeInTheFutureAgesNothing(t *testing.T) {
	for name, fault := range map[string]func(*world, *machine){
		"stored time": func(w *world, m *machine) { w.start(m, w.now+int64(365*day), nil) },
		"both clocks": func(_ *world, m *machine) { m.systemError, m.monotonicError = 365*day, 365*day },
	} {
		w := newWorld(t, 3)
		fault(w, w.machines[2])
		w.run(5 * time.Second)
		w.expect(0)
		kept := time.Duration(w.now - hlc.NewClockFrom(w.machines[0], maxOffset).Ago(day).WallTime)
		if kept < day {
			t.Errorf("%s: a day of history has shrunk to %s", name, kept)
		}
	}
}

func TestImplausibleYearLeavesNoLead(t *testing.T) {
	w := newWorld(t, 1)
	for _, off := range []time.Duration{70 * 365 * day, 0} {
		w.machines[0].systemError = off
		w.run(2 * time.Second)
		w.expect(off)
		if w.machines[0].Now() != w.now {
			t.Errorf("physical time has moved by %s", time.Duration(w.machines[0].Now()-w.now))
		}
	}
}

func TestTimeReturnsAfterAnyFaults(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := newWorld(t, 1+random.IntN(5))
		for range 30 {
			m, amount := w.machines[random.IntN(len(w.machines))], time.Millisecond<<random.IntN(33)
			switch random.IntN(5) {
			case 0:
				m.systemError = 300 * amount
			case 1:
				m.systemError = -amount
			case 2:
				m.cutOff = !m.cutOff
			case 3:
				w.start(m, m.Now(), m.Calendar())
			case 4: // All machines are suspended.
				w.now += int64(amount)
				for _, m := range w.machines {
					m.monotonicError -= amount
				}
			}
			w.run(time.Duration(random.IntN(4)) * time.Second)
		}
		for _, m := range w.machines {
			m.systemError, m.cutOff = 0, false
		}
		w.run(15 * time.Second)
		w.expect(0)
		settled := w.machines[0].Calendar().Last()
		w.run(15 * time.Second)
		if w.machines[0].Calendar().Last() != settled {
			t.Fatalf("seed %d: the corrections do not end", seed)
		}
	}
}
