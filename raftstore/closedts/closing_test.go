package closedts

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

func at(wall int64) hlc.Timestamp { return hlc.Timestamp{WallTime: wall} }

// script runs datadriven commands on ranges that store 1 leads and store 2 follows. The script decides when messages
// are delivered.
type script struct {
	ranges      map[kvpb.RangeID]*Range
	writes      map[string]Write
	sender      *Sender
	receiver    *Receiver
	incarnation int64
	messages    map[string]Message
}

func descriptor(id kvpb.RangeID) *kvpb.RangeDescriptor {
	return &kvpb.RangeDescriptor{Range: id, Replicas: []kvpb.ReplicaDescriptor{{Store: 1}, {Store: 2}}}
}

func everybody(kvpb.StoreID) bool { return true }

func show(ts hlc.Timestamp) string {
	switch ts {
	case hlc.Timestamp{}:
		return "nothing"
	case at(ts.WallTime):
		return fmt.Sprint(ts.WallTime)
	case at(ts.WallTime).Next():
		return fmt.Sprintf("just above %d", ts.WallTime)
	default:
		return fmt.Sprintf("just below %d", ts.WallTime+1)
	}
}

func (m *Message) show() string {
	if m.Answer {
		return fmt.Sprintf("store %d knows %d", m.From, m.Version)
	}
	var changes []string
	for _, c := range m.Changes {
		if c.Index == 0 {
			changes = append(changes, fmt.Sprintf("range %d has stirred", c.Range))
		} else {
			changes = append(changes, fmt.Sprintf("range %d rests at %d", c.Range, c.Index))
		}
	}
	return fmt.Sprintf("after %d up to %d: [%s], closed: %s", m.After, m.Version, strings.Join(changes, ", "),
		show(m.Closed))
}

func (s *script) run(t *testing.T, d *datadriven.TestData) string {
	var id, index, ts int64
	d.MaybeScanArgs(t, "range", &id)
	d.MaybeScanArgs(t, "index", &index)
	d.MaybeScanArgs(t, "at", &ts)
	r := s.ranges[kvpb.RangeID(id)]
	if r == nil {
		r = &Range{}
		s.ranges[kvpb.RangeID(id)] = r
	}
	name := ""
	if len(d.CmdArgs) > 0 && len(d.CmdArgs[0].Vals) == 0 {
		name = d.CmdArgs[0].Key
	}
	switch d.Cmd {
	case "begin":
		from, w := r.Begin(at(ts))
		s.writes[name] = w
		return "at " + show(from)
	case "end":
		r.End(s.writes[name])
		return fmt.Sprintf("busy: %t", r.Busy())
	case "close":
		return "closed: " + show(r.Close(at(ts)))
	case "rest":
		s.sender.MarkIdle(descriptor(kvpb.RangeID(id)), uint64(index))
		return "it rests"
	case "stir":
		return "it was closed up to " + show(s.sender.MarkActive(descriptor(kvpb.RangeID(id))))
	case "close-all":
		s.sender.Close(at(ts))
		return "closed: " + show(s.sender.closed)
	case "tell":
		all := s.sender.Messages(everybody)
		if len(all) == 0 {
			return "there is nothing to tell"
		}
		s.messages[name] = all[0]
		return all[0].show()
	case "hear":
		answer, ok := s.receiver.Step(s.messages[name])
		if !ok {
			return "no answer"
		}
		s.messages["answer"] = answer
		return answer.show()
	case "answer":
		if next, more := s.sender.Step(s.messages["answer"]); more {
			return next.show()
		}
		return "heard"
	case "restart-sender":
		s.incarnation += 100
		s.sender = NewSender(1, s.incarnation)
		return "it knows nothing of its earlier life"
	case "restart-receiver":
		s.incarnation += 100
		s.receiver = NewReceiver(s.incarnation)
		return "it has heard nothing"
	case "closed":
		return show(s.receiver.Closed(1, kvpb.RangeID(id), uint64(index)))
	default:
		t.Fatalf("unknown command %q", d.Cmd)
		return ""
	}
}

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := &script{
			ranges: map[kvpb.RangeID]*Range{}, writes: map[string]Write{}, sender: NewSender(1, 1),
			receiver: NewReceiver(1), incarnation: 1, messages: map[string]Message{},
		}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string { return s.run(t, d) + "\n" })
	})
}

// TestLargeSetsTravelInParts checks that no timestamp is closed before the last part of a large update has arrived, and
// that the parts are sent without a pause.
func TestLargeSetsTravelInParts(t *testing.T) {
	s, r := NewSender(1, 1), NewReceiver(1)
	const count = 2*maxChanges + 10
	for id := range kvpb.RangeID(count) {
		s.MarkIdle(descriptor(id+1), 7)
	}
	s.Close(at(5))
	m, parts := s.Messages(everybody)[0], 1
	for {
		answer, _ := r.Step(m)
		if closed := r.Closed(1, 1, 7); closed.IsEmpty() != (parts < 3) {
			t.Errorf("after %d parts range 1 is closed up to %s", parts, closed)
		}
		next, more := s.Step(answer)
		if !more {
			break
		}
		m, parts = next, parts+1
	}
	if closed := r.Closed(1, count, 7); parts != 3 || closed != at(5) {
		t.Errorf("after %d parts the last range is closed up to %s", parts, closed)
	}
}

// entry is a write in the log of a range.
type entry struct{ at hlc.Timestamp }

// world simulates a leaseholder's store whose ranges alternate between writes and idleness, a follower's store, and a
// network that loses, duplicates and reorders messages.
type world struct {
	random   *rand.Rand
	now      int64
	sender   *Sender
	receiver *Receiver
	ranges   []*simulatedRange
	underWay []Message
}

type simulatedRange struct {
	d *kvpb.RangeDescriptor
	Range
	idle bool
	log  []entry
	// closedBy holds the closed timestamp of each log entry.
	closedBy []hlc.Timestamp
	writes   []write
	applied  int // by the follower
}

type write struct {
	at   hlc.Timestamp
	name Write
}

const worldLag = 30

func (w *world) step() {
	r := w.ranges[w.random.IntN(len(w.ranges))]
	w.now += w.random.Int64N(3)
	switch w.random.IntN(12) {
	case 0, 1: // A write begins, possibly of an old transaction.
		if r.idle {
			r.idle = false
			r.Close(w.sender.MarkActive(r.d))
		}
		ts, name := r.Begin(at(w.now - w.random.Int64N(3*worldLag)))
		r.writes = append(r.writes, write{ts, name})
	case 2, 3, 4: // A write is proposed.
		if len(r.writes) == 0 {
			return
		}
		i := w.random.IntN(len(r.writes))
		one := r.writes[i]
		r.log, r.closedBy = append(r.log, entry{one.at}), append(r.closedBy, r.Close(at(w.now-worldLag)))
		r.End(one.name)
		r.writes = append(r.writes[:i], r.writes[i+1:]...)
	case 5: // The range becomes idle.
		if !r.idle && !r.Busy() && len(r.log) > 0 {
			r.idle = true
			w.sender.MarkIdle(r.d, uint64(len(r.log)))
		}
	case 6, 7:
		w.sender.Close(at(w.now - worldLag))
		w.underWay = append(w.underWay, w.sender.Messages(everybody)...)
	case 8, 9:
		w.deliver()
	case 10:
		if r.applied < len(r.log) {
			r.applied += 1 + w.random.IntN(len(r.log)-r.applied)
		}
	default:
		if w.random.IntN(50) == 0 {
			w.receiver = NewReceiver(w.now)
		}
	}
}

func (w *world) deliver() {
	if len(w.underWay) == 0 {
		return
	}
	i := w.random.IntN(len(w.underWay))
	m := w.underWay[i]
	if w.random.IntN(5) > 0 {
		w.underWay = append(w.underWay[:i], w.underWay[i+1:]...)
	}
	switch {
	case w.random.IntN(4) == 0: // lost
	case m.Answer:
		if next, more := w.sender.Step(m); more {
			w.underWay = append(w.underWay, next)
		}
	default:
		if answer, ok := w.receiver.Step(m); ok {
			w.underWay = append(w.underWay, answer)
		}
	}
}

// missing returns the follower's closed timestamp and any write at or below it that the follower has not applied.
func (r *simulatedRange) missing(receiver *Receiver) (closed, lacking hlc.Timestamp) {
	closed = receiver.Closed(1, r.d.Range, uint64(r.applied))
	if r.applied > 0 {
		closed = closed.Max(r.closedBy[r.applied-1])
	}
	for _, e := range r.log[r.applied:] {
		if e.at.LessEq(closed) {
			return closed, e.at
		}
	}
	for _, one := range r.writes {
		if one.at.LessEq(closed) {
			return closed, one.at
		}
	}
	return closed, hlc.Timestamp{}
}

// TestFollowersLackNothingThatIsClosed checks the guarantee for random orders of writes, idle periods and messages.
func TestFollowersLackNothingThatIsClosed(t *testing.T) {
	reached := 0
	for _, seed := range tier.Seeds(t, 500) {
		w := &world{
			random: rand.New(rand.NewPCG(seed, 1)), now: 1000, sender: NewSender(1, 1), receiver: NewReceiver(1),
		}
		for id := range kvpb.RangeID(4) {
			w.ranges = append(w.ranges, &simulatedRange{d: descriptor(id + 1)})
		}
		for range 2000 {
			w.step()
			for _, r := range w.ranges {
				closed, lacking := r.missing(w.receiver)
				if !lacking.IsEmpty() {
					t.Fatalf("seed %d: range %d is closed up to %s, and a write at %s is missing", seed, r.d.Range,
						closed, lacking)
				}
				if r.idle && at(w.now-2*worldLag).Less(closed) {
					reached++
				}
			}
		}
	}
	if reached < 10_000 {
		t.Errorf("followers were up to date %d times only", reached)
	}
}
