package access

import (
	"errors"
	"strconv"
	"testing"
)

type testBudget struct{ free int64 }

func (b *testBudget) Grow(n int64) error {
	if n > b.free {
		return errors.New("out of memory")
	}
	b.free -= n
	return nil
}

func (b *testBudget) Shrink(n int64) { b.free += n }

// TestEntryFilterInParts checks that a filter with too little memory still judges each key, in exactly one part.
func TestEntryFilterInParts(t *testing.T) {
	const keys, memory = 100_000, 150 << 10
	budget := &testBudget{memory}
	f, err := NewEntryFilter(keys, 32, budget)
	if err != nil {
		t.Fatal(err)
	}
	key := func(i int) []byte { return strconv.AppendInt(nil, int64(i), 10) }
	parts, lacking := 0, 0
	for more := true; more; more = f.NextPart() {
		parts++
		for i := range keys {
			f.Add(key(i))
		}
		for i := range keys {
			if f.Lacks(key(i)) {
				t.Fatalf("the filter lacks the key %d, which was added", i)
			}
			if f.Lacks(key(keys + i)) {
				lacking++
			}
		}
	}
	if parts < 3 || lacking > keys || lacking < keys-30 {
		t.Errorf("in %d parts, the filter lacks %d of %d other keys", parts, lacking, keys)
	}
	if f.Close(); budget.free != memory {
		t.Errorf("%d of %d bytes are free after Close", budget.free, memory)
	}
}
