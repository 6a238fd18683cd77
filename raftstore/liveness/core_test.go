package liveness

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

func at(d time.Duration) hlc.Timestamp { return hlc.Timestamp{WallTime: int64(time.Hour + d)} }

// open returns a core whose horizon is far away.
func open(id kvpb.StoreID, s State) *Core {
	c := New(id, s, minStasis)
	c.Extend(Horizon{Until: at(time.Hour)})
	return c
}

// ask sends a request from store 1 to c, the core of store 2, and returns the response.
func ask(t *testing.T, c *Core, now hlc.Timestamp, p Promise) (answer Promise, answered bool) {
	t.Helper()
	c.Step(now, Message{From: 1, To: 2, Promise: p, Now: now})
	r := c.Ready()
	for _, m := range r.Messages {
		if m.Answer {
			return m.Promise, true
		}
	}
	return Promise{}, false
}

func TestPromises(t *testing.T) {
	c := open(2, State{})
	want := func(what string, got, want Promise) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %+v, not %+v", what, got, want)
		}
	}
	got, _ := ask(t, c, at(0), Promise{1, at(MinDuration)})
	want("the first", got, Promise{1, at(MinDuration)})
	got, _ = ask(t, c, at(1), Promise{1, at(2)})
	want("never back", got, Promise{1, at(MinDuration)})
	got, _ = ask(t, c, at(2), Promise{1, at(2 + MinDuration)})
	want("extended", got, Promise{1, at(2 + MinDuration)})
	c.Refused(1) // There is no grace period then.
	if c.View().Given(1) != 1 {
		t.Error("it is not shown")
	}
	c.Tick(at(1 + MinDuration))
	if c.View().Given(1) != 1 {
		t.Error("withdrawn early")
	}
	c.Ready()
	c.Tick(at(2 + MinDuration))
	r := c.Ready()
	if len(r.Withdrawn) != 1 || r.Promised[1] != (Promise{Epoch: 2}) || c.View().Given(1) != 0 {
		t.Errorf("not withdrawn: %+v", r)
	}
	got, _ = ask(t, c, at(3+MinDuration), Promise{1, at(3 + 2*MinDuration)})
	want("in a withdrawn epoch", got, Promise{Epoch: 2})
	got, _ = ask(t, c, at(4+MinDuration), Promise{2, at(4 + 2*MinDuration)})
	want("in the next", got, Promise{2, at(4 + 2*MinDuration)})
	got, _ = ask(t, c, at(5+MinDuration), Promise{Epoch: 3})
	want("let go", got, Promise{Epoch: 3})
	if _, answered := ask(t, c, at(0), Promise{3, at(MinDuration)}); !answered {
		t.Error("no answer")
	}
}

// TestKeptPromiseIsKnownAsSuch checks that a promise from before a peer's restart still counts, but that the peer is
// reported as unable to lead.
func TestKeptPromiseIsKnownAsSuch(t *testing.T) {
	c := open(1, State{})
	c.Meet(at(0), 2)
	c.Tick(at(0))
	hear := func(now time.Duration, p Promise, answer bool) {
		c.Step(at(now), Message{From: 2, To: 1, Answer: answer, Promise: p, Now: at(now)})
	}
	hear(1, Promise{1, at(MinDuration)}, true)
	hear(1, Promise{1, at(1 + MinDuration)}, false)
	if v := c.View(); v.Silent(2) || v.Silent(3) {
		t.Errorf("%+v", v)
	}
	hear(2, Promise{Epoch: 1}, true)
	if v := c.View(); !v.Silent(2) || v.From(2, 1) != at(MinDuration) {
		t.Errorf("a promise that is kept: %+v", v)
	}
	hear(3, Promise{1, at(2 * MinDuration)}, true)
	if v := c.View(); v.Silent(2) {
		t.Errorf("a promise that is extended again: %+v", v)
	}
	hear(4, Promise{Epoch: 2}, false)
	if v := c.View(); !v.Silent(2) {
		t.Errorf("a store that lets go: %+v", v)
	}
}

// TestNextIsWhenTheClockMatters checks that Next returns the next heartbeat or the expiration of a promise.
func TestNextIsWhenTheClockMatters(t *testing.T) {
	c := open(2, State{})
	want := func(what string, next hlc.Timestamp) {
		t.Helper()
		if got := c.Next(); got != next {
			t.Errorf("%s: %s, not %s", what, got, next)
		}
	}
	c.Meet(at(0), 1)
	c.Refused(1)
	c.Tick(at(0))
	want("after a beat", at(Interval))
	ask(t, c, at(0), Promise{1, at(Interval / 2)})
	want("with a promise that ends earlier", at(Interval/2))
	c.Tick(at(Interval / 2))
	if r := c.Ready(); len(r.Withdrawn) != 1 {
		t.Errorf("it is not withdrawn then: %+v", r)
	}
	want("without it", at(Interval))
	c.Tick(at(Interval))
	want("after the next beat", at(2*Interval))
}

// TestDeafStoreIsLetGo checks that a store that receives no responses stops extending its support, and resumes when
// responses arrive again.
func TestDeafStoreIsLetGo(t *testing.T) {
	deaf, other := open(1, State{}), open(2, State{})
	deaf.Meet(at(0), 2)
	exchange := func(now time.Duration, hears bool) {
		deaf.Tick(at(now))
		other.Tick(at(now))
		for range 4 {
			r := deaf.Ready()
			for _, m := range r.Messages {
				other.Step(at(now), m)
			}
			r = other.Ready()
			for _, m := range r.Messages {
				if hears {
					deaf.Step(at(now), m)
				}
			}
		}
	}
	given := func() bool { return other.View().Given(1) != 0 }
	exchange(0, true)
	exchange(Interval, true)
	if !given() {
		t.Fatal("no support")
	}
	lost := Interval
	for now := 2 * Interval; given(); now += Interval {
		lost = now
		if now > 20*Interval {
			t.Fatal("a store that receives nothing is still supported")
		}
		exchange(now, false)
	}
	if lost > 4*Interval+MinDuration+grace {
		t.Errorf("it was let go only after %s", lost)
	}
	exchange(lost+Interval, true)
	exchange(lost+2*Interval, true)
	if !given() || deaf.View().From(2, other.View().Given(1)) != at(lost+2*Interval+MinDuration) {
		t.Errorf("heard again: %+v", deaf.View())
	}
}

func TestAStoreAloneDoesNotWait(t *testing.T) {
	if q := open(1, State{Own: Own{Epoch: 4}, Horizon: Horizon{Until: at(2)}}).RestartWaitEnd(); !q.IsEmpty() {
		t.Errorf("quiet until %s", q)
	}
}

func TestUntilTakesTheQuorum(t *testing.T) {
	v := &View{own: at(9), from: map[kvpb.StoreID]Promise{2: {1, at(5)}, 3: {4, at(3)}, 4: {1, at(7)}}}
	member := func(id int, as kvpb.ReplicaType) kvpb.ReplicaDescriptor {
		return kvpb.ReplicaDescriptor{Store: kvpb.StoreID(id), Replica: kvpb.ReplicaID(id), Type: as}
	}
	for _, c := range []struct {
		name     string
		replicas []kvpb.ReplicaDescriptor
		pledges  map[kvpb.ReplicaID]uint64
		want     hlc.Timestamp
	}{
		{"alone", []kvpb.ReplicaDescriptor{member(1, kvpb.Voter)}, nil, at(9)},
		{
			"two of three",
			[]kvpb.ReplicaDescriptor{member(1, kvpb.Voter), member(2, kvpb.Voter), member(3, kvpb.Voter)},
			map[kvpb.ReplicaID]uint64{2: 1}, at(5),
		},
		{
			"a pledge of another epoch",
			[]kvpb.ReplicaDescriptor{member(1, kvpb.Voter), member(2, kvpb.Voter), member(3, kvpb.Voter)},
			map[kvpb.ReplicaID]uint64{2: 2}, hlc.Timestamp{},
		},
		{"no pledge", []kvpb.ReplicaDescriptor{member(1, kvpb.Voter), member(2, kvpb.Voter)}, nil, hlc.Timestamp{}},
		{
			"learners don't count",
			[]kvpb.ReplicaDescriptor{member(1, kvpb.Voter), member(2, kvpb.Learner), member(3, kvpb.Voter)},
			map[kvpb.ReplicaID]uint64{2: 1, 3: 4}, at(3),
		},
		{
			"both quorums",
			[]kvpb.ReplicaDescriptor{member(1, kvpb.Voter), member(2, kvpb.Outgoing), member(3, kvpb.Incoming)},
			map[kvpb.ReplicaID]uint64{2: 1, 3: 4}, at(3),
		},
		{
			"four need three",
			[]kvpb.ReplicaDescriptor{
				member(1, kvpb.Voter), member(2, kvpb.Voter), member(3, kvpb.Voter), member(4, kvpb.Voter),
			},
			map[kvpb.ReplicaID]uint64{2: 1, 4: 1}, at(5),
		},
	} {
		var l Leadership
		l.Begin(5)
		for id, epoch := range c.pledges {
			l.Fortified(id, epoch)
		}
		if got := l.Until(v, 1, &kvpb.RangeDescriptor{Replicas: c.replicas}); got != c.want {
			t.Errorf("%s: %s", c.name, got)
		}
		l.End()
		if got := l.Rely(v, 1, &kvpb.RangeDescriptor{Replicas: c.replicas}); !got.IsEmpty() {
			t.Errorf("%s: relied on %s after its end", c.name, got)
		}
	}
}

func TestExtendRestartWait(t *testing.T) {
	restarted, fresh := open(1, State{Own: Own{Epoch: 4, Met: true}, Horizon: Horizon{Until: at(2)}}), open(1, State{})
	for _, c := range []*Core{restarted, fresh} {
		c.ExtendRestartWait(at(5))
		c.ExtendRestartWait(at(3))
	}
	if restarted.RestartWaitEnd() != at(5) || !fresh.RestartWaitEnd().IsEmpty() {
		t.Errorf("the waits end at %s and %s", restarted.RestartWaitEnd(), fresh.RestartWaitEnd())
	}
}

// TestRestartKeepsPromises checks that a promise is assumed to have reached the horizon, and is not extended.
func TestRestartKeepsPromises(t *testing.T) {
	c := open(2, State{
		Own: Own{Epoch: 4, Met: true}, Horizon: Horizon{Until: at(9)},
		Promised: map[kvpb.StoreID]Promise{1: {7, at(2)}},
	})
	got, _ := ask(t, c, at(1), Promise{7, at(MinDuration)})
	c.Tick(at(3))
	r := c.Ready()
	if c.RestartWaitEnd() != at(9) || got != (Promise{Epoch: 7}) || len(r.Withdrawn) > 0 || !r.Messages[0].Answer {
		t.Errorf("in the restart wait until %s, it promises %+v and has %+v", c.RestartWaitEnd(), got, r)
	}
	c.Tick(at(9))
	r = c.Ready()
	if len(r.Withdrawn) != 1 || len(r.Messages) != 1 || r.Messages[0].Promise != (Promise{5, at(9 + MinDuration)}) {
		t.Errorf("after the restart wait: %+v", r)
	}
}

func TestHeartbeatsStayBelowTheHorizonWithoutWrites(t *testing.T) {
	c := open(2, State{})
	c.Extend(Horizon{Until: at(time.Second)})
	ask(t, c, at(0), Promise{1, at(MinDuration)})
	c.Step(at(Interval), Message{From: 1, To: 2, Promise: Promise{1, at(time.Hour)}, Now: at(Interval)})
	c.Tick(at(Interval))
	r := c.Ready()
	if r.Own != nil || r.Promised != nil || len(r.Messages) != 2 {
		t.Fatalf("%+v", r)
	}
	for _, m := range r.Messages {
		if m.Until != at(time.Second) {
			t.Errorf("%+v does not end at the horizon", m)
		}
	}
}

// TestPausedStoreBlamesNoPeer checks that a store reads its messages before it acts on the time that it has missed.
func TestPausedStoreBlamesNoPeer(t *testing.T) {
	c := open(2, State{})
	ask(t, c, at(0), Promise{1, at(MinDuration)})
	c.Step(at(0), Message{From: 1, To: 2, Answer: true, Now: at(0), Asked: at(0)})
	c.Tick(at(time.Minute))
	r := c.Ready()
	if len(r.Withdrawn)+len(r.Changed) > 0 {
		t.Errorf("right after the pause: %+v", r)
	}
	c.Tick(at(time.Minute + grace))
	if len(c.Ready().Withdrawn) != 1 {
		t.Error("the support outlasts the grace period")
	}
}

func TestDurationFollowsRoundTrips(t *testing.T) {
	l, now := link{stasis: minStasis}, time.Duration(0)
	run := func(d, roundTrip time.Duration) {
		for end := now + d; now < end; now += Interval {
			l.answered(at(now+roundTrip), at(now))
		}
	}
	for _, roundTrip := range []time.Duration{time.Millisecond, time.Second, 300 * time.Millisecond, 0} {
		run(2*time.Minute, roundTrip)
		if l.duration() != max(MinDuration, minStasis+Interval+2*roundTrip) {
			t.Errorf("with round trips of %s, the duration is %s", roundTrip, l.duration())
		}
	}
	for end := now + 10*time.Second; now < end; now += Interval {
		l.answered(at(end), at(now))
	}
	if l.duration() != MinDuration {
		t.Errorf("after one outage, the duration is %s", l.duration())
	}
}

// TestPauseThatEndsSupportIsNoRoundTrip checks that one failover does not prolong the next.
func TestPauseThatEndsSupportIsNoRoundTrip(t *testing.T) {
	c := open(2, State{})
	answer := func(now time.Duration) {
		c.Step(at(now), Message{From: 1, To: 2, Answer: true, Now: at(now), Asked: at(now)})
	}
	ask(t, c, at(0), Promise{1, at(MinDuration)})
	answer(Interval)
	c.Tick(at(MinDuration))
	c.Tick(at(MinDuration + grace))
	answer(MinDuration + grace)
	if len(c.Ready().Withdrawn) != 1 || c.peers[1].link.duration() != MinDuration {
		t.Errorf("the link is %+v", c.peers[1].link)
	}
}
