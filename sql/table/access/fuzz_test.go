package access

import (
	"testing"
)

// FuzzSegment checks that the rows of a segment consist of its bytes.
func FuzzSegment(f *testing.F) {
	f.Add(appendSegmentRow(appendSegmentRow(nil, nil, []byte("ab")), []byte("ab"), []byte("ac")))
	f.Fuzz(func(t *testing.T, value []byte) {
		r := SegmentReader{rest: value}
		for r.Next() == nil && len(r.row) > 0 {
			if len(r.row) > len(value) {
				t.Fatalf("row %x is longer than its segment", r.row)
			}
		}
	})
}
