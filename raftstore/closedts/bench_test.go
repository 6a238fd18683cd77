package closedts

import (
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

// BenchmarkWrite measures the cost of tracking one write.
func BenchmarkWrite(b *testing.B) {
	var r Range
	b.ReportAllocs()
	for i := int64(0); b.Loop(); i++ {
		_, w := r.Begin(at(i + 1000))
		r.Close(at(i))
		r.End(w)
	}
}

// BenchmarkBeat measures one side transport round for 100,000 idle ranges with three replicas each.
func BenchmarkBeat(b *testing.B) {
	s := NewSender(1, 1)
	receivers := map[kvpb.StoreID]*Receiver{2: NewReceiver(1), 3: NewReceiver(1)}
	for id := range kvpb.RangeID(100_000) {
		s.MarkIdle(
			&kvpb.RangeDescriptor{
				Range: id + 1, Replicas: []kvpb.ReplicaDescriptor{{Store: 1}, {Store: 2}, {Store: 3}},
			},
			10,
		)
	}
	beat := func(now int64) {
		s.Close(at(now))
		for _, m := range s.Messages(everybody) {
			for more := true; more; {
				answer, _ := receivers[m.To].Step(m)
				m, more = s.Step(answer)
			}
		}
	}
	beat(1)
	b.ReportAllocs()
	for now := int64(2); b.Loop(); now++ {
		beat(now)
	}
	if receivers[2].Closed(1, 100_000, 10).WallTime < int64(b.N) {
		b.Error("the last range is not closed")
	}
}
