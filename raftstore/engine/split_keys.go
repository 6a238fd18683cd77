package engine

import (
	"bytes"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// splitKeyBytes is the minimum size on disk between two split keys.
const splitKeyBytes = 1 << 20

// SplitKeys returns ascending keys between start and end that divide the span for a parallel scan. They are the first
// keys of SSTables, without timestamps. SplitKeys reads no file.
func (s *State) SplitKeys(start, end []byte) (splits [][]byte) {
	levels, err := s.SSTables(pebble.WithKeyRangeFilter(AppendKey(nil, start), AppendKey(nil, end)))
	if err != nil {
		return nil // A scan without split keys is equally correct.
	}
	tables := slices.Concat(levels...)
	slices.SortFunc(tables, func(a, b pebble.SSTableInfo) int {
		return s.Compare(a.Smallest.UserKey, b.Smallest.UserKey)
	})
	passedBytes := uint64(0)
	for i := range tables {
		key, _, err := DecodeKey(tables[i].Smallest.UserKey)
		if err == nil && passedBytes >= splitKeyBytes && bytes.Compare(start, key) < 0 && bytes.Compare(key, end) < 0 {
			start, passedBytes = bytes.Clone(key), 0
			splits = append(splits, start)
		}
		passedBytes += tables[i].Size
	}
	return splits
}
