package mvcc

import (
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestChangedKeys checks which versions and intents count as a change, both in the memtable and in SSTables, where a
// block property filter hides old blocks.
func TestChangedKeys(t *testing.T) {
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
			want     int
		}{
			{"a", "b", 11, 0}, {"a", "b", 10, 1}, {"a", "c", 11, 1}, {"a", "c", 20, 1}, {"a", "e", 10, 3},
			{"a", "d", 21, 0}, {"a", "e", 21, 1}, {"c", "e", 40, 1}, {"e", "f", 1, 0},
		} {
			for _, narrowed := range []bool{false, true} {
				r := NewReader(s.state, true)
				if narrowed {
					r.OnlyLocksAt([][]byte{key("d")})
				}
				span := kvpb.Span{Key: key(c.from), EndKey: key(c.to)}
				got, few, err := r.ChangedKeys(span, hlc.Timestamp{WallTime: c.since}, false, 2)
				if r.Close(); len(got) != c.want || few != (c.want <= 2) || err != nil {
					t.Errorf("%+v, flushed %t, narrowed %t: got %q, %v", c, flushed, narrowed, got, err)
				}
			}
		}
		if err := s.state.Flush(); err != nil {
			t.Fatal(err)
		}
	}
}
