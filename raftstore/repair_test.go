package raftstore

import (
	"bytes"
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A range must have each lost key that it owns in a gap, and a gap within one index must affect no other tenants.
func TestGapsOfColocatedRanges(t *testing.T) {
	const tenants = 4
	var all [][]byte
	for i := range uint32(3 * tenants) {
		all = append(all, append(keys.ColocatedIndex(1, 2+i/tenants, 1), 'a'+byte(i%tenants)))
	}
	bounds := [][]byte{keys.SystemMin, keys.Address(all[1]), keys.Address(all[3]), keys.Group(2)}
	for i := range len(bounds) - 1 {
		d := &kvpb.RangeDescriptor{Start: bounds[i], End: bounds[i+1]}
		for first := range all {
			for last := first; last < len(all); last++ {
				lost := all[first : last+1]
				own := gapsOf(d, engine.Gaps{{Key: all[first], EndKey: keys.Next(all[last])}})
				for _, key := range lost {
					if d.Contains(key) && len(own.Within(kvpb.Span{Key: key, EndKey: keys.Next(key)})) == 0 {
						t.Errorf("range %d has no gap at %x", i, key)
					}
				}
				inOneIndex := bytes.Equal(keys.ColocatedIndexOf(all[first]), keys.ColocatedIndexOf(all[last]))
				if inOneIndex && len(own) > 0 && !slices.ContainsFunc(lost, d.Contains) {
					t.Errorf("range %d has the gaps %x of other tenants", i, own)
				}
			}
		}
	}
}
