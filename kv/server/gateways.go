package server

import (
	"context"
	"sync"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// gatewayMeter finds out whether nearly all transactional requests to a range come from one node. The lease then
// belongs there: evaluating a small request costs that node less than sending it elsewhere, and saves a round trip.
//
// It uses the majority vote of Boyer and Moore (1981), which needs one counter for any number of nodes. It is safe for
// concurrent use.
type gatewayMeter struct {
	votes multicore.Striped[gatewayStripe] // of the current interval

	mu sync.Mutex // guards the fields below; acquired before the mutexes of the stripes
	// previous is the main gateway of the last busy interval, or 0. intervals counts the consecutive intervals in which
	// it has been that, and idle those since then.
	previous        kvpb.NodeID
	intervals, idle int
}

type gatewayStripe struct {
	mu   sync.Mutex
	vote gatewayVote // guarded by mu
}

// gatewayVote says that candidate leads all other gateways together by lead of the total requests.
type gatewayVote struct {
	candidate   kvpb.NodeID
	lead, total int
}

// add combines two votes.
func (v *gatewayVote) add(other gatewayVote) {
	v.total += other.total
	switch {
	case other.candidate == v.candidate:
		v.lead += other.lead
	case other.lead > v.lead:
		v.candidate, v.lead = other.candidate, other.lead-v.lead
	default:
		v.lead -= other.lead
	}
}

// leader returns the node that has sent about four fifths of the requests, or 0.
func (v *gatewayVote) leader() kvpb.NodeID {
	if 5*v.lead < 3*v.total {
		return 0
	}
	return v.candidate
}

const (
	// minGatewayRequests is the number of requests per interval below which a lease is not worth moving.
	minGatewayRequests = 10
	// steadyIntervals is the number of intervals after which a lease follows its main gateway.
	steadyIntervals = 2
	// idleIntervals is the number of intervals for which a lease stays with a main gateway that has paused.
	idleIntervals = 60
	// largeBatch is the number of requests from which a batch costs more to evaluate than to send.
	largeBatch = 128
)

// note counts a batch. A large batch, a pushed-down fragment or a cached scan counts against every gateway, because
// such work is better spread over the cluster.
func (m *gatewayMeter) note(b *kvpb.BatchRequest) {
	first := &b.Requests[0]
	if b.Txn == nil || b.AnyReplica || first.Key[0] < keys.TablePrefix {
		return
	}
	node, weight := b.Gateway, 1
	if first.Fragment != nil || first.Copy != nil || len(b.Requests) >= largeBatch {
		node, weight = 0, 8
	}
	stripe := m.votes.Local()
	stripe.mu.Lock()
	defer stripe.mu.Unlock()
	stripe.vote.add(gatewayVote{node, weight, weight})
}

// count returns the vote of the current interval. If ends is set, it begins the next interval.
func (m *gatewayMeter) count(ends bool) (vote gatewayVote) {
	for stripe := range m.votes.All() {
		stripe.mu.Lock()
		vote.add(stripe.vote)
		if ends {
			stripe.vote = gatewayVote{}
		}
		stripe.mu.Unlock()
	}
	return vote
}

// advance ends an interval.
func (m *gatewayMeter) advance() {
	m.mu.Lock()
	defer m.mu.Unlock()
	vote := m.count(true)
	switch leader := vote.leader(); {
	case vote.total < minGatewayRequests:
		m.intervals, m.idle = 0, m.idle+1
		if m.idle >= idleIntervals {
			m.previous = 0
		}
	case leader == m.previous:
		m.intervals, m.idle = m.intervals+1, 0
	default:
		m.previous, m.intervals, m.idle = leader, 1, 0
	}
}

// steady returns the node that has been the main gateway for steadyIntervals, or 0.
func (m *gatewayMeter) steady() kvpb.NodeID {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.intervals < steadyIntervals {
		return 0
	}
	return m.previous
}

// main is like steady, but needs less evidence for the node self. A lease that has just arrived then stays.
func (m *gatewayMeter) main(self kvpb.NodeID) kvpb.NodeID {
	m.mu.Lock()
	vote := m.count(false)
	isSelf := m.previous == self || (vote.total >= minGatewayRequests/2 && vote.leader() == self)
	m.mu.Unlock()
	if isSelf {
		return self
	}
	return m.steady()
}

// mainGateway returns the node from which nearly all requests to a range come, or 0.
func (s *Server) mainGateway(id kvpb.RangeID) kvpb.NodeID {
	reading := s.mu.RLock()
	r := s.replicas[id]
	reading.RUnlock()
	if r == nil {
		return 0
	}
	return r.load.gateways.main(s.Node)
}

// maxFollowed limits the leases that followGateways transfers at a time.
const maxFollowed = 64

// followGateways offers the leases of the ranges that another node uses steadily to the allocator.
func (s *Server) followGateways(ctx context.Context) {
	moved := 0
	for _, r := range s.activeReplicas() {
		if node := r.load.gateways.steady(); node == 0 || node == s.Node {
			continue
		}
		if s.maybeTransferLease(ctx, r.raft) {
			moved++
		}
		if moved == maxFollowed || ctx.Err() != nil {
			return
		}
	}
}
