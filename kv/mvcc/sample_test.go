package mvcc

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"
)

// TestSample checks that the sampled parts cover the whole span and give a good estimate of its row count, even if the
// keys are unevenly distributed.
func TestSample(t *testing.T) {
	var all [][]byte
	for i := range 100_000 {
		n := i
		if i%2 == 0 {
			n = i / 50 // half of the keys are in a fiftieth of the space
		}
		all = append(all, fmt.Appendf(nil, "table/%08d/%d", n, i))
	}
	slices.SortFunc(all, bytes.Compare)
	place := func(key []byte) int {
		i, _ := slices.BinarySearchFunc(all, key, bytes.Compare)
		return i
	}
	const keyBytes, count = 100, 200
	calls := 0
	usage := func(start, end []byte) (uint64, error) {
		calls++
		// As on disk, only whole blocks are counted.
		const block = 20
		return uint64(place(end)/block-place(start)/block+1) * block * keyBytes, nil
	}
	const space = 100_000 * keyBytes / count
	parts, err := Sample(usage, []byte("table/"), []byte("table0"), 50*keyBytes, space)
	if err != nil {
		t.Fatal(err)
	}
	if len(parts) < count-1 || len(parts) > count+1 {
		t.Errorf("%d parts", len(parts))
	}
	rows := 0.0
	for i, p := range parts {
		if i > 0 && bytes.Compare(parts[i-1].End, p.Start) > 0 && !bytes.Equal(parts[i-1].Start, p.Start) {
			t.Fatalf("part %d begins before the end of the last", i)
		}
		rows += float64(place(p.End)-place(p.Start)) * space / float64(p.Bytes)
	}
	if math.Abs(rows-100_000) > 5000 {
		t.Errorf("the parts stand for %.0f keys", rows)
	}
	if calls > 80*count {
		t.Errorf("%d looks at the disk", calls)
	}
}

// TestSampleOfSmallSpans checks that a tenth of the spans are picked if each is a tenth of the sampling interval.
func TestSampleOfSmallSpans(t *testing.T) {
	picked := 0
	for i := range 3000 {
		start := []byte{byte(i >> 8), byte(i)}
		parts, err := Sample(func(_, _ []byte) (uint64, error) { return 100, nil }, start, append(start, 0xff),
			100, 1000)
		if err != nil {
			t.Fatal(err)
		}
		picked += len(parts)
	}
	if picked < 250 || picked > 350 {
		t.Errorf("%d of 3000 are picked", picked)
	}
}
