package engine

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Spans returns sorted spans of keys within some bounds. They cover every key there for which the state engine has a
// version or a local key. Only bounds that divide a group of colocated indexes cost a read; see DividedIndexes.
func Spans(from Reader, b kvpb.Bounds) ([]kvpb.Span, error) {
	indexes, err := DividedIndexes(from, b)
	return b.Spans(indexes), err
}

// keySpace is a part of the state engine whose keys are ordered like the global keys that they belong to.
type keySpace struct {
	span      func(start, end []byte) (from, to []byte)
	globalKey func(stored []byte) ([]byte, error)
}

// keySpaces has the versions first. They reveal nearly all indexes, which the searches of the local keys then skip,
// together with their many tombstones.
var keySpaces = [...]keySpace{
	{
		func(start, end []byte) (from, to []byte) { return start, end },
		func(stored []byte) ([]byte, error) { return stored, nil },
	},
	{keys.LockSpan, keys.DecodeLock},
	{keys.TxnRecordSpan, func(stored []byte) ([]byte, error) {
		key, _, err := keys.DecodeRangeLocal(stored)
		return key, err
	}},
}

// DividedIndexes returns the sorted prefixes of the indexes for which the state engine has a version or a local key, in
// the groups that some bounds divide. It costs about three seeks for each.
func DividedIndexes(from Reader, b kvpb.Bounds) (all [][]byte, _ error) {
	if b.IsContiguous() {
		return nil, nil
	}
	iter, err := from.NewIter(&pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly})
	if err != nil {
		return nil, err
	}
	for _, group := range b.DividedGroups() {
		var indexes [][]byte
		for i := 0; i < len(keySpaces) && err == nil; i++ {
			indexes, err = keySpaces[i].addIndexes(iter, group, indexes)
			if faultinject.Broken(faultinject.SpansCoverLocalKeys) {
				break
			}
		}
		all = append(all, indexes...)
	}
	return all, errors.Join(err, iter.Close())
}

// addIndexes searches a group between the known indexes, and inserts those that it finds.
func (s keySpace) addIndexes(iter *pebble.Iterator, group []byte, known [][]byte) ([][]byte, error) {
	for i, start := 0, group; ; i++ {
		end := keys.PrefixEnd(group)
		if i < len(known) {
			end, _ = keys.ColocatedSpan(known[i])
		}
		key, err := s.firstKey(iter, start, end)
		if key != nil {
			known = slices.Insert(known, i, bytes.Clone(keys.ColocatedIndexOf(key)))
		}
		if err != nil || i == len(known) {
			return known, err
		}
		start = keys.PrefixEnd(known[i])
	}
}

// firstKey returns the first global key in [start, end) for which something is stored, or nil.
func (s keySpace) firstKey(iter *pebble.Iterator, start, end []byte) ([]byte, error) {
	from, to := s.span(start, end)
	iter.SetBounds(AppendKey(nil, from), AppendKey(nil, to))
	if !iter.First() {
		return nil, iter.Error()
	}
	stored, _, err := DecodeKey(iter.Key())
	if err != nil {
		return nil, err
	}
	return s.globalKey(stored)
}

// SpanUsage estimates the bytes that the versions of the keys from start to end take in SSTables.
func (s *State) SpanUsage(start, end []byte) (uint64, error) {
	return s.EstimateDiskUsage(AppendKey(nil, start), AppendKey(nil, end))
}

// DiskUsage is the sum of SpanUsage over the spans within some bounds.
func (s *State) DiskUsage(b kvpb.Bounds) (total int64, _ error) {
	spans, err := Spans(s, b)
	for i := 0; i < len(spans) && err == nil; i++ {
		var used uint64
		used, err = s.SpanUsage(spans[i].Key, spans[i].EndKey)
		total += int64(used)
	}
	return total, err
}
