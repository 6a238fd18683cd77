package cluster

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// MessageFaults are what happens to Raft's messages, in percent of them.
type MessageFaults struct {
	Lost, Doubled int
	// Late ones are overtaken by others: they take up to LateBy more.
	Late   int
	LateBy time.Duration
}

// SetMessageFaults says what happens to Raft's messages from now on.
func (c *Cluster) SetMessageFaults(f MessageFaults) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.messages = f
}

// copyOf returns a message that shares nothing with Raft.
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

// watch looks at what a machine is about to say: each term has one leader at most,
// and who waits for a vote (AfterVote) is told of it.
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

// AfterVote has voted called, once, when a replica on some machine is about to tell a
// candidate on another node that it has its vote; nil: nothing is called any more. It
// reports whether somebody was still waiting for a vote. Safe for concurrent use.
func (c *Cluster) AfterVote(voted func(voter *Machine, candidate kvpb.NodeID)) (waited bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	waited = c.afterVote != nil
	c.afterVote = voted
	return waited
}

// faultyTransport loses, doubles and reorders messages before they are sent.
type faultyTransport struct {
	raftstore.Transport
	cluster *Cluster
	machine *Machine // that sends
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
			c.faults["message doubled"]++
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
