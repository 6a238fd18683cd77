package server

import (
	"testing"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// interval sends a number of batches from each node in turn, and then ends the interval.
func (m *gatewayMeter) interval(size int, batches map[kvpb.NodeID]int) {
	requests := make([]kvpb.Request, size)
	requests[0].Key = keys.Table(100)
	for i := range 100 {
		for node, count := range batches {
			if i < count {
				m.note(&kvpb.BatchRequest{
					Header: kvpb.Header{Txn: &kvpb.Transaction{}, Gateway: node}, Requests: requests,
				})
			}
		}
	}
	m.advance()
}

func TestGatewayMeter(t *testing.T) {
	for name, c := range map[string]struct {
		size    int
		batches map[kvpb.NodeID]int
		want    kvpb.NodeID
	}{
		"one gateway":     {1, map[kvpb.NodeID]int{2: 50}, 2},
		"a main gateway":  {1, map[kvpb.NodeID]int{2: 90, 3: 10}, 2},
		"a mere majority": {1, map[kvpb.NodeID]int{2: 60, 3: 40}, 0},
		"few requests":    {1, map[kvpb.NodeID]int{2: minGatewayRequests - 1}, 0},
		"large batches":   {largeBatch, map[kvpb.NodeID]int{2: 50}, 0},
	} {
		var m gatewayMeter
		for range steadyIntervals {
			if node := m.steady(); node != 0 {
				t.Errorf("%s: node %d is the main gateway too early", name, node)
			}
			m.interval(c.size, c.batches)
		}
		if got := m.steady(); got != c.want {
			t.Errorf("%s: the main gateway is node %d, but should be %d", name, got, c.want)
		}
	}
}

func TestALeaseStaysWithAGatewayThatPauses(t *testing.T) {
	var m gatewayMeter
	m.interval(1, map[kvpb.NodeID]int{2: 50})
	for range idleIntervals {
		if m.main(2) != 2 || m.main(3) != 0 {
			t.Fatal("during a pause, only node 2 itself should take node 2 for the main gateway")
		}
		m.advance()
	}
	if m.main(2) != 0 {
		t.Error("an idle range still has a main gateway")
	}
}
