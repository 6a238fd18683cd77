package mvcc

import (
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestUnchanged checks which versions and intents count as a change, both in the memtable and in SSTables, where a
// block property filter hides old blocks.
func TestUnchanged(t *testing.T) {
	s := newScript(t)
	for _, line := range []string{
		"put k=a v=1 ts=10", "put k=b v=1 ts=10", "del k=b ts=20", "begin txn=T ts=30", "put txn=T k=d v=1",
	} {
		s.run(line)
	}
	for _, flushed := range []bool{false, true} {
		for _, c := range []struct {
			from, to string
			since    int64
			want     bool
		}{
			{"a", "b", 11, true}, {"a", "b", 10, false}, {"a", "c", 11, false}, {"a", "c", 20, false},
			{"a", "d", 21, true}, {"a", "e", 21, false}, {"c", "e", 40, false}, {"e", "f", 1, true},
		} {
			for _, narrowed := range []bool{false, true} {
				r := NewReader(s.state, true)
				if narrowed {
					r.OnlyLocksAt([][]byte{key("d")})
				}
				span := kvpb.Span{Key: key(c.from), EndKey: key(c.to)}
				got, err := r.Unchanged(span, hlc.Timestamp{WallTime: c.since})
				if r.Close(); got != c.want || err != nil {
					t.Errorf("%+v, flushed %t, narrowed %t: got %t, %v", c, flushed, narrowed, got, err)
				}
			}
		}
		if err := s.state.Flush(); err != nil {
			t.Fatal(err)
		}
	}
}
