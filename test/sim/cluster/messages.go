package cluster

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// MessageFaults gives the percentages of Raft messages that are lost, duplicated or delayed.
type MessageFaults struct {
	Lost, Doubled int
	// Late messages are delayed by up to LateBy, so that others overtake them.
	Late   int
	LateBy time.Duration
}

// SetMessageFaults sets the faults for all later Raft messages.
func (c *Cluster) SetMessageFaults(f MessageFaults) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.messages = f
}

// copyOf returns a deep copy of a message.
func copyOf(m *raftstore.Message) raftstore.Message {
	b := m.Encode(nil, nil)
	c, _, err := raftstore.DecodeMessage(b)
	if err != nil {
		panic(err)
	}
	return c
}

// leadership is a term of a range.
type leadership struct {
	of   kvpb.RangeID
	term uint64
}

// watch inspects the messages that a machine sends. It checks that each term has at most one leader, and calls the
// callback of AfterVote.
func (c *Cluster) watch(from *Machine, messages []raftstore.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range messages {
		m := messages[i].Raft
		switch m.GetType() {
		case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap:
			led := leadership{messages[i].Range, m.GetTerm()}
			if other, known := c.leaders[led]; known && other != m.GetFrom() {
				c.t.Errorf("seed %d: two leaders: replicas %d and %d of range %d, both in term %d", c.options.Seed,
					other, m.GetFrom(), led.of, led.term)
			}
			c.leaders[led] = m.GetFrom()
		case raftpb.MsgVoteResp:
			if c.afterVote != nil && !m.GetReject() {
				voted := c.afterVote
				c.afterVote = nil
				to := messages[i].To.Node
				c.wait.Go(func() { voted(from, to) })
			}
		}
	}
}

// AfterVote arranges for voted to be called once, when some replica is about to grant a vote. A nil callback cancels
// that. AfterVote reports whether an earlier callback was still pending. It is safe for concurrent use.
func (c *Cluster) AfterVote(voted func(voter *Machine, candidate kvpb.NodeID)) (waited bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	waited = c.afterVote != nil
	c.afterVote = voted
	return waited
}

// faultyTransport drops, duplicates and reorders outgoing messages.
type faultyTransport struct {
	raftstore.Transport
	cluster *Cluster
	machine *Machine // the sender
}

// Send implements raftstore.Transport.
func (t faultyTransport) Send(to kvpb.StoreID, messages []raftstore.Message) bool {
	c := t.cluster
	c.watch(t.machine, messages)
	c.mu.Lock()
	f, stopping := c.messages, c.stopping
	if f == (MessageFaults{}) || stopping {
		c.mu.Unlock()
		return t.Transport.Send(to, messages)
	}
	var now []raftstore.Message
	late := map[time.Duration]raftstore.Message{}
	for _, m := range messages {
		switch {
		case c.random.IntN(100) < f.Lost:
			c.faults["message lost"]++
			continue
		case c.random.IntN(100) < f.Doubled:
			c.faults["message duplicated"]++
			late[time.Duration(c.random.Int64N(int64(f.LateBy)+1))] = m
			now = append(now, m)
		case c.random.IntN(100) < f.Late:
			c.faults["message late"]++
			late[time.Duration(c.random.Int64N(int64(f.LateBy)+1))] = m
		default:
			now = append(now, m)
		}
	}
	for delay, m := range late {
		m := copyOf(&m)
		c.wait.Go(func() {
			time.Sleep(delay)
			t.Transport.Send(to, []raftstore.Message{m})
		})
	}
	c.mu.Unlock()
	return len(now) == 0 || t.Transport.Send(to, now)
}
