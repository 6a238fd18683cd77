package txn

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// model represents a write buffer as a list of all writes.
type model []struct {
	key, value string
	sequence   int32
}

func (m model) at(key string, sequence int32) (value string, found bool) {
	for _, w := range m {
		if w.key == key && w.sequence <= sequence {
			value, found = w.value, true
		}
	}
	return value, found
}

func pairs(rows []kvpb.KeyValue) string {
	var b strings.Builder
	for _, r := range rows {
		fmt.Fprintf(&b, "%s=%s ", r.Key, r.Value)
	}
	return b.String()
}

// TestBufferAgainstModel makes random writes, rollbacks and merging scans.
func TestBufferAgainstModel(t *testing.T) {
	for _, seed := range tier.Seeds(t, 200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var b writeBuffer
		var m model
		var sequence, keepUpTo, horizon int32
		for range seed % 2 * uint64(maxTreeKeys-random.IntN(8)) { // The buffer then grows and shrinks across the limit.
			sequence++
			b.put(fmt.Appendf(nil, "z%d", sequence), nil, sequence, 0, false)
			keepUpTo = sequence
		}
		for range 60 {
			switch random.IntN(8) {
			case 0: // a savepoint or a step
				horizon, keepUpTo = keepUpTo, sequence
			case 1: // roll back to it
				b.rollback(keepUpTo)
				m = slices.DeleteFunc(m, func(w struct {
					key, value string
					sequence   int32
				}) bool {
					return w.sequence > keepUpTo
				})
			case 2, 3:
				reverse := random.IntN(2) == 0
				checkMerge(t, seed, &b, m, random, reverse, []int32{sequence, keepUpTo, horizon}[random.IntN(3)])
			default:
				sequence++
				key := string(rune('a' + random.IntN(10)))
				value := fmt.Sprint(sequence)
				var buffered []byte
				if random.IntN(4) == 0 {
					value = ""
				} else {
					buffered = []byte(value)
				}
				b.dropHidden(b.put([]byte(key), buffered, sequence, keepUpTo, false), horizon)
				m = append(m, struct {
					key, value string
					sequence   int32
				}{key, value, sequence})
			}
		}
	}
}

func checkMerge(t *testing.T, seed uint64, b *writeBuffer, m model, random *rand.Rand, reverse bool, visible int32) {
	t.Helper()
	span := kvpb.Span{Key: []byte{byte('a' + random.IntN(5))}, EndKey: []byte{byte('f' + random.IntN(6))}}
	var below, want []kvpb.KeyValue
	for k := span.Key[0]; k < span.EndKey[0]; k++ {
		value, found := m.at(string(k), visible)
		onRange := random.IntN(2) == 0
		if onRange {
			below = append(below, kvpb.KeyValue{Key: []byte{k}, Value: []byte("below")})
		}
		switch {
		case found && value != "":
			want = append(want, kvpb.KeyValue{Key: []byte{k}, Value: []byte(value)})
		case !found && onRange:
			want = append(want, kvpb.KeyValue{Key: []byte{k}, Value: []byte("below")})
		}
	}
	if reverse {
		slices.Reverse(below)
		slices.Reverse(want)
	}
	for limit := range len(want) + 1 {
		got := b.merge(below, span, reverse, false, visible, int64(limit))
		if len(got) < min(limit+1, len(want)) || len(got) > len(want) || pairs(got) != pairs(want[:len(got)]) {
			t.Fatalf("seed %d: merged %s with the limit %d, want %s", seed, pairs(got), limit, pairs(want))
		}
	}
}

func TestBufferKeepsWhatCanStillBeSeen(t *testing.T) {
	var b writeBuffer
	b.put([]byte("k"), []byte("1"), 1, 0, false)
	b.put([]byte("k"), []byte("2"), 2, 0, false) // overwrites 1, which no read can see
	b.put([]byte("k"), []byte("3"), 3, 2, false) // a savepoint at 2
	b.put([]byte("k"), nil, 4, 2, false)
	var got []string
	for _, q := range b.sorted().nextFlushBatch() {
		for _, e := range q.Earlier {
			got = append(got, fmt.Sprintf("%d:%s", e.Sequence, e.Value))
		}
		got = append(got, fmt.Sprintf("%d:%s", q.Sequence, q.Value))
	}
	if s := strings.Join(got, " "); s != "2:2 4:" {
		t.Errorf("history %s", s)
	}
	if all := b.sorted().appendRequests(nil); len(all) != 1 || all[0].Kind != kvpb.Delete || all[0].Sequence != 4 {
		t.Errorf("newest %+v", all)
	}
}

func TestSpansAreCondensedWithinTheirBound(t *testing.T) {
	var s spanSet
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	var added []string
	for range 20_000 {
		key := fmt.Sprintf("key/%08d", random.IntN(1_000_000))
		added = append(added, key)
		s.add(kvpb.Span{Key: []byte(key)})
		if s.sizeBytes > maxSpanSetBytes {
			t.Fatalf("%d bytes", s.sizeBytes)
		}
	}
	spans := mergeSpans(s.spans)
	for _, key := range added {
		i := sort.Search(len(spans), func(i int) bool { return string(spans[i].Key) > key })
		if i == 0 || (string(spans[i-1].Key) != key && string(spans[i-1].EndKey) <= key) {
			t.Fatalf("%s is not covered", key)
		}
	}
	if len(spans) < 100 {
		t.Errorf("only %d spans are left", len(spans))
	}
}

func TestSpansOfABufferCoverItsKeys(t *testing.T) {
	for _, count := range []int{1, 2, 40, 5000} {
		var b writeBuffer
		for i := range count {
			b.put(fmt.Appendf(nil, "\x04%06d", i), nil, int32(i+1), 0, false)
		}
		b.put([]byte("\x01system"), nil, int32(count+1), 0, false)
		var s spanSet
		b.sorted().eachSpan(s.add)
		covered := 0
		for _, k := range b.sorted() {
			for _, span := range s.spans {
				if bytes.Equal(span.Key, k.key) ||
					(bytes.Compare(span.Key, k.key) < 0 && bytes.Compare(k.key, span.EndKey) < 0) {
					covered++
				}
			}
		}
		if covered != count+1 || len(s.spans[0].EndKey) > 0 || (count == 5000 && len(s.spans) > 200) {
			t.Errorf("%d keys: %d are covered by %d spans, the first %q", count+1, covered, len(s.spans), s.spans[0])
		}
	}
}

func TestMergeSpans(t *testing.T) {
	spans := []kvpb.Span{
		{Key: []byte("m")}, {Key: []byte("a"), EndKey: []byte("c")}, {Key: []byte("b"), EndKey: []byte("e")},
		{Key: []byte("d")}, {Key: []byte("m")}, {Key: []byte("e")}, {Key: []byte("x"), EndKey: []byte("z")},
		{Key: []byte("x")},
	}
	var got []string
	for _, s := range mergeSpans(spans) {
		got = append(got, fmt.Sprintf("%s-%s", s.Key, s.EndKey))
	}
	if s := strings.Join(got, " "); s != "a-e e- m- x-z" {
		t.Errorf("merged to %s", s)
	}
}

func TestIgnoredSequencesAreMerged(t *testing.T) {
	var r []kvpb.SequenceRange
	for _, next := range []kvpb.SequenceRange{
		{Start: 3, End: 5}, {Start: 8, End: 9}, {Start: 4, End: 12}, {Start: 13, End: 14}, {Start: 20, End: 21},
	} {
		r = ignore(r, next)
	}
	if s := fmt.Sprint(r); s != "[{3 14} {20 21}]" {
		t.Errorf("got %s", s)
	}
}
