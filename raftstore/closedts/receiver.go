package closedts

import (
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Receiver is the receiving side of the side transport. It tracks the idle ranges whose leases other stores hold.
type Receiver struct {
	incarnation int64
	peers       map[kvpb.StoreID]*senderState
}

// senderState is the state received from one store.
type senderState struct {
	stream  int64
	version uint64
	closed  hlc.Timestamp
	idle    map[kvpb.RangeID]uint64 // the log index at which each range became idle
}

// NewReceiver returns an empty receiver. The argument incarnation has the same meaning as for NewSender.
func NewReceiver(incarnation int64) *Receiver {
	return &Receiver{incarnation: incarnation, peers: map[kvpb.StoreID]*senderState{}}
}

// Step handles a sender's message and returns the response. It returns false for a message of an outdated stream.
func (r *Receiver) Step(m Message) (answer Message, ok bool) {
	h := r.peers[m.From]
	if h == nil || h.stream < m.Stream {
		h = &senderState{stream: m.Stream, idle: map[kvpb.RangeID]uint64{}}
		r.peers[m.From] = h
	}
	if m.Stream < h.stream {
		return answer, false
	}
	if m.After <= h.version && h.version <= m.Version {
		h.take(&m)
	}
	return Message{
		From: m.To, To: m.From, Stream: m.Stream, Answer: true, Incarnation: r.incarnation, Version: h.version,
	}, true
}

func (h *senderState) take(m *Message) {
	for _, c := range m.Changes {
		if c.Index == 0 {
			delete(h.idle, c.Range)
		} else {
			h.idle[c.Range] = c.Index
		}
	}
	h.version, h.closed = m.Version, h.closed.Max(m.Closed)
}

// Closed returns the closed timestamp that the store by has announced for a range, for a replica that has applied its
// log up to index. It returns zero if the range is not idle or the replica is behind.
func (r *Receiver) Closed(by kvpb.StoreID, id kvpb.RangeID, index uint64) hlc.Timestamp {
	h := r.peers[by]
	if h == nil {
		return hlc.Timestamp{}
	}
	if at, rests := h.idle[id]; !rests || index < at {
		return hlc.Timestamp{}
	}
	return h.closed
}
