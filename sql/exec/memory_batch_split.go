package exec

import (
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// A value that is repeated in many rows of a batch takes memory only once, so its producer sees no reason to end the
// batch. But the consumer may copy, hash or compare it for each row before it next accounts for its memory or looks
// for a cancel request. The batches of the operators that can repeat values are therefore split.

// maxRepeatedBytes is the size above which a batch is split, where a repeated value counts once for each occurrence. It
// is larger than vector.MaxBytes, so that batches that an operator has already limited to about that size are not split
// again.
const maxRepeatedBytes = 2 * vector.MaxBytes

// isOversized reports whether the values of a batch exceed maxRepeatedBytes.
func isOversized(b *vector.Batch) bool {
	var bytes int64
	for _, v := range b.Columns {
		switch k := kindOf(v.Type); {
		case k == stringKind && !v.HasNulls:
			for n := range b.Length {
				bytes += int64(len(v.Strings[b.Row(n)]))
			}
		case k == stringKind || k == refKind:
			for n := 0; n < b.Length && bytes <= maxRepeatedBytes; n++ {
				if i := b.Row(n); !v.Null(i) {
					bytes += v.Datum(i).Size()
				}
			}
		}
	}
	return bytes > maxRepeatedBytes
}

// splitter returns the rows of an oversized batch in parts of about vector.MaxBytes.
type splitter struct {
	whole  *vector.Batch // nil once all rows have been returned
	next   int
	most   int // rows in a part
	source []int32
	part   vector.Batch
}

// nextPart returns the next part of the batch. It copies the rows to the first positions of new vectors, so that the
// values that consumers compute for one part overwrite those of the previous part and do not accumulate. It fails with
// 53200 if the repetitions within a single row exceed the session's memory budget.
func (s *splitter) nextPart(c *types.Context) (*vector.Batch, error) {
	b := s.whole
	s.source = s.source[:0]
	for bytes := int64(0); s.next < b.Length && bytes < vector.MaxBytes && len(s.source) < s.most; s.next++ {
		i := b.Row(s.next)
		total, largest := rowBytes(b.Columns, i)
		if err := c.Reserve(total - largest); err != nil {
			return nil, err
		}
		s.source, bytes = append(s.source, int32(i)), bytes+total
	}
	if s.next == b.Length {
		s.whole = nil
	}
	s.part = vector.Batch{Columns: s.part.Columns[:0], Length: len(s.source)}
	for _, from := range b.Columns {
		v := &vector.Vector{}
		v.Prepare(from.Type, len(s.source))
		v.Gather(from, s.source, nil, len(s.source))
		s.part.Columns = append(s.part.Columns, v)
	}
	return &s.part, nil
}

// rowBytes returns the total size of the variable-length values in the row at position i, and the size of the largest
// one.
func rowBytes(columns []*vector.Vector, i int) (total, largest int64) {
	for c := range columns {
		bytes := ValueBytes(columns[c:c+1], i)
		total, largest = total+bytes, max(largest, bytes)
	}
	return total, largest
}
