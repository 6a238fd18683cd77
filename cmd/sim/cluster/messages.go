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
	b := m.Encode(nil)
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

// ballot identifies the vote of one replica in one term.
type ballot struct {
	leadership
	voter uint64
}

// vote is the content of a ballot, and the process that first announced it.
type vote struct {
	candidate uint64
	cast      *process
}

// watch inspects the messages that a process sends. It checks that each term has at most one leader and that no replica
// forgets a vote, and it calls the callback of AfterVote.
//
// A crashed process keeps running until it notices its cancellation, although its writes and messages are discarded. It
// can even win an election with a vote that its disk has lost, so watch ignores it.
func (c *Cluster) watch(from *process, messages []raftstore.Message) {
	from.mu.Lock()
	dead := from.dead
	from.mu.Unlock()
	if dead {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range messages {
		m := messages[i].Raft
		term := leadership{messages[i].Range, m.GetTerm()}
		switch m.GetType() {
		case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap:
			if other, known := c.leaders[term]; known && other != m.GetFrom() {
				c.reportf("two leaders: replicas %d and %d of range %d, both in term %d",
					other, m.GetFrom(), term.of, term.term)
			}
			c.leaders[term] = m.GetFrom()
		case raftpb.MsgVote:
			c.checkVoteLocked(ballot{term, m.GetFrom()}, vote{m.GetFrom(), from})
			if c.campaigned != nil {
				close(c.campaigned)
				c.campaigned = nil
			}
		case raftpb.MsgVoteResp:
			if m.GetReject() {
				continue
			}
			c.checkVoteLocked(ballot{term, m.GetFrom()}, vote{m.GetTo(), from})
			if voted := c.afterVote; voted != nil {
				c.afterVote = nil
				to := messages[i].To.Node
				c.wait.Go(func() { voted(from.machine, to) })
			}
		}
	}
}

// checkVoteLocked fails the test if a replica votes for two candidates in one term, or campaigns for the same term
// again after a restart.
func (c *Cluster) checkVoteLocked(b ballot, v vote) {
	switch earlier, known := c.votes[b]; {
	case !known:
		c.votes[b] = v
	case earlier.candidate != v.candidate:
		c.reportf("replica %d of range %d voted for both %d and %d in term %d",
			b.voter, b.of, earlier.candidate, v.candidate, b.term)
	case v.candidate == b.voter && earlier.cast != v.cast:
		c.reportf("replica %d of range %d campaigned twice for term %d",
			b.voter, b.of, b.term)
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

// NextCampaign returns a channel that is closed when a replica next asks for votes. It is safe for concurrent use.
func (c *Cluster) NextCampaign() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.campaigned == nil {
		c.campaigned = make(chan struct{})
	}
	return c.campaigned
}

// faultyTransport drops, duplicates and reorders outgoing messages.
type faultyTransport struct {
	raftstore.Transport
	cluster *Cluster
	process *process // the sender
}

// Send implements raftstore.Transport.
func (t faultyTransport) Send(to kvpb.StoreID, messages []raftstore.Message) bool {
	c := t.cluster
	c.watch(t.process, messages)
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
