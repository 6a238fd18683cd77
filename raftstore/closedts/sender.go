package closedts

import (
	"slices"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// maxChanges limits the number of changes in one message.
const maxChanges = 4096

// Sender is the sending side of the side transport. It tracks the idle ranges whose leases the store holds.
type Sender struct {
	self        kvpb.StoreID
	incarnation int64
	closed      hlc.Timestamp
	peers       map[kvpb.StoreID]*stream
}

// stream is the sender's state for one receiving store.
type stream struct {
	id          int64
	incarnation int64  // of the receiver; 0 if not known yet
	version     uint64 // of the last change
	known       uint64 // the highest version that the receiver has acknowledged
	changes     btree.Map[uint64, Change]
	byRange     map[kvpb.RangeID]uint64 // the version of each range's change
}

// NewSender returns a store's sender. incarnation is the store's start time in nanoseconds, and must increase with each
// restart.
func NewSender(self kvpb.StoreID, incarnation int64) *Sender {
	return &Sender{self: self, incarnation: incarnation, peers: map[kvpb.StoreID]*stream{}}
}

// MarkIdle adds a range to the side transport. All of its writes are at or below the log index.
func (s *Sender) MarkIdle(d *kvpb.RangeDescriptor, index uint64) { s.change(d, index) }

// MarkActive removes a range from the side transport and returns its closed timestamp. d must be the descriptor that
// was passed to MarkIdle.
func (s *Sender) MarkActive(d *kvpb.RangeDescriptor) hlc.Timestamp {
	s.change(d, 0)
	return s.closed
}

func (s *Sender) change(d *kvpb.RangeDescriptor, index uint64) {
	for i := range d.Replicas {
		id := d.Replicas[i].Store
		if id == s.self {
			continue
		}
		p := s.peers[id]
		if p == nil {
			p = &stream{id: s.incarnation, byRange: map[kvpb.RangeID]uint64{}}
			s.peers[id] = p
		}
		p.add(Change{d.Range, index})
	}
}

func (p *stream) add(c Change) {
	p.changes.Delete(p.byRange[c.Range])
	p.version++
	p.changes.Set(p.version, c)
	p.byRange[c.Range] = p.version
}

// Closed returns the closed timestamp of the idle ranges.
func (s *Sender) Closed() hlc.Timestamp { return s.closed }

// Close advances the closed timestamp of all idle ranges.
func (s *Sender) Close(upTo hlc.Timestamp) { s.closed = s.closed.Max(upTo) }

// Messages returns an update for each live store that has a replica of an idle range or has yet to learn that a range
// has become active.
func (s *Sender) Messages(alive func(kvpb.StoreID) bool) []Message {
	var all []Message
	for id, p := range s.peers {
		if p.changes.Len() > 0 && alive(id) {
			all = append(all, s.message(id, p))
		}
	}
	slices.SortFunc(all, func(a, b Message) int { return int(a.To) - int(b.To) })
	return all
}

func (s *Sender) message(to kvpb.StoreID, p *stream) Message {
	m := Message{From: s.self, To: to, Stream: p.id, After: p.known, Version: p.known}
	whole := true
	p.changes.Ascend(p.known+1, func(version uint64, c Change) bool {
		whole = len(m.Changes) < maxChanges
		if whole {
			m.Changes, m.Version = append(m.Changes, c), version
		}
		return whole
	})
	if whole {
		m.Version, m.Closed = p.version, s.closed
	}
	return m
}

// Step handles a response. It returns a message to send immediately if changes did not fit into the previous one, or if
// the receiver has restarted and needs all of them.
func (s *Sender) Step(m Message) (next Message, more bool) {
	p := s.peers[m.From]
	if p == nil || m.Stream != p.id || m.Incarnation < p.incarnation {
		return next, false
	}
	restarted := p.incarnation != 0 && m.Incarnation > p.incarnation
	p.incarnation = m.Incarnation
	if restarted {
		p.restart()
	} else if p.acknowledge(m.Version) < maxChanges {
		return next, false
	}
	return s.message(m.From, p), p.known < p.version
}

// restart starts a new stream for a receiver that has lost its state.
func (p *stream) restart() {
	old := p.changes
	*p = stream{id: p.id + 1, incarnation: p.incarnation, byRange: map[kvpb.RangeID]uint64{}}
	old.Scan(func(_ uint64, c Change) bool {
		if c.Index != 0 {
			p.add(c)
		}
		return true
	})
}

// acknowledge records the receiver's version, drops the changes that need not be resent, and returns the number of
// newly acknowledged changes.
func (p *stream) acknowledge(version uint64) (acknowledged int) {
	if version <= p.known {
		return 0
	}
	var activated []uint64
	p.changes.Ascend(p.known+1, func(at uint64, c Change) bool {
		if at > version {
			return false
		}
		acknowledged++
		if c.Index == 0 {
			activated = append(activated, at)
			delete(p.byRange, c.Range)
		}
		return true
	})
	for _, at := range activated {
		p.changes.Delete(at)
	}
	p.known = version
	return acknowledged
}
