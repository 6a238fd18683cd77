package engine

import (
	"bytes"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// cutBytes is how much lies on the disk between two cuts at least.
const cutBytes = 1 << 20

// Cuts returns ascending keys between start and end, without versions, at which tables begin: who
// reads with several processors gives each a part. It reads no file.
func (s *State) Cuts(start, end []byte) (cuts [][]byte) {
	levels, err := s.SSTables(pebble.WithKeyRangeFilter(AppendKey(nil, start), AppendKey(nil, end)))
	if err != nil {
		return nil // one part is as correct
	}
	tables := slices.Concat(levels...)
	slices.SortFunc(tables, func(a, b pebble.SSTableInfo) int {
		return s.Compare(a.Smallest.UserKey, b.Smallest.UserKey)
	})
	passedBytes := uint64(0)
	for i := range tables {
		key, _, err := DecodeKey(tables[i].Smallest.UserKey)
		if err == nil && passedBytes >= cutBytes && bytes.Compare(start, key) < 0 && bytes.Compare(key, end) < 0 {
			start, passedBytes = bytes.Clone(key), 0
			cuts = append(cuts, start)
		}
		passedBytes += tables[i].Size
	}
	return cuts
}
