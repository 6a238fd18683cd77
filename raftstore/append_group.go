package raftstore

import (
	"sync"
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// appendGroup lets entries that are appended to several ranges at about the same time share one fsync, and one network
// write for each peer. Group commit alone does not achieve that: the first entry of a transaction would wake the log
// writer, and the others would have to wait for a second fsync.
//
// While the store expects further entries, it delays its Raft messages and the wakeup of its log writer. The
// expectation is only a hint. Any entry counts toward it, and nothing is delayed for longer than maxGroupDelay.
type appendGroup struct {
	store *Store

	mu       sync.Mutex // acquired after all other locks
	expected int        // guarded by mu; the number of entries still to come
	// The following fields are guarded by mu, and are meaningful only while expected is positive.
	began    time.Time
	timer    *time.Timer
	messages []delayedMessage
}

type delayedMessage struct {
	from    *Replica
	message []Message // of length one
}

// maxGroupDelay bounds the wait for an entry that does not come, for example because its request waits for a lock.
const maxGroupDelay = 500 * time.Microsecond

// ExpectProposals announces that commands are about to be proposed to n ranges, so that the store can persist and
// replicate them together. It is safe for concurrent use.
func (s *Store) ExpectProposals(n int) { s.group.expect(n) }

func (g *appendGroup) expect(entries int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.expected == 0 {
		g.began = time.Now()
		if g.timer == nil {
			g.timer = time.AfterFunc(maxGroupDelay, g.end)
		} else {
			g.timer.Reset(maxGroupDelay)
		}
	}
	g.expected += entries
}

// expectFrom expects the entries of some incoming messages, if they are for several ranges.
func (g *appendGroup) expectFrom(messages []Message) {
	entries, first, several := 0, -1, false
	for i := range messages {
		if m := messages[i].Raft; m.GetType() == raftpb.MsgApp && len(m.GetEntries()) > 0 {
			if first < 0 {
				first = i
			}
			entries, several = entries+len(m.GetEntries()), several || messages[i].Range != messages[first].Range
		}
	}
	if several {
		g.expect(entries)
	}
}

// appended counts entries that have been queued for the log writer, and wakes the writer unless more are expected.
func (g *appendGroup) appended(entries int) {
	g.mu.Lock()
	// The timer is not enough, because it fires late in a busy process.
	waits := g.expected > entries && time.Since(g.began) < maxGroupDelay
	if waits {
		g.expected -= entries
	}
	g.mu.Unlock()
	if !waits {
		g.end()
	}
}

// send sends a message of r now or at the end of the group.
func (g *appendGroup) send(r *Replica, message []Message) {
	g.mu.Lock()
	sent := true
	if g.expected > 0 {
		g.messages = append(g.messages, delayedMessage{r, message})
	} else {
		sent = g.store.Transport.Send(message[0].To.Store, message)
	}
	g.mu.Unlock()
	if !sent {
		r.reportUnreachable(&message[0])
	}
}

// end stops waiting. It sends the messages under the lock, so that later ones cannot overtake them.
func (g *appendGroup) end() {
	var unsent []delayedMessage
	g.mu.Lock()
	if g.expected > 0 {
		g.timer.Stop()
	}
	for _, d := range g.messages {
		if !g.store.Transport.Send(d.message[0].To.Store, d.message) {
			unsent = append(unsent, d)
		}
	}
	clear(g.messages)
	g.expected, g.messages = 0, g.messages[:0]
	g.mu.Unlock()
	g.store.log.signal()
	for _, d := range unsent {
		d.from.reportUnreachable(&d.message[0])
	}
}
