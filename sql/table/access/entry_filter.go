package access

import (
	"hash/maphash"
	"math/bits"

	"github.com/cairndb/cairn/kv/budget"
)

// EntryFilter is a Bloom filter for the keys of index entries. It lets VACUUM and the consistency check compare the
// segments of an index with the rows of its table without a lookup for each entry. Each filter has its own random hash
// function, so a false positive is unlikely to recur.
//
// If the keys do not fit in memory, the filter divides them into parts by their hashes. It covers one part at a time,
// and its user makes a pass for each. An EntryFilter is not safe for concurrent use.
type EntryFilter struct {
	seed        maphash.Seed
	blocks      []filterBlock
	part, parts uint64
	budget      budget.Pool
}

// filterBlock is a cache line. A key sets one bit in each word of one block.
type filterBlock [8]uint64

const (
	filterBlockBytes = 64
	// A filter takes as much memory between these limits as it needs and its budget has.
	minFilterBytes = 64 << 10
	maxFilterBytes = 64 << 20
)

// NewEntryFilter returns an empty filter for about the given number of keys, which covers their first part. The rate of
// false positives is about 1% with 10 bits for each key, and 0.001% with 32. The filter's memory is charged to budget,
// which may be nil, until Close. NewEntryFilter returns the budget's error if it has almost no memory.
func NewEntryFilter(keys int64, bitsPerKey int, budget budget.Pool) (*EntryFilter, error) {
	needed := keys*int64(bitsPerKey)/8/filterBlockBytes + 1
	blocks := min(needed, maxFilterBytes/filterBlockBytes)
	for budget != nil {
		err := budget.Grow(blocks * filterBlockBytes)
		if err == nil {
			break
		}
		blocks /= 2
		if blocks*filterBlockBytes < minFilterBytes {
			return nil, err
		}
	}
	return &EntryFilter{
		seed: maphash.MakeSeed(), blocks: make([]filterBlock, blocks), parts: uint64((needed + blocks - 1) / blocks),
		budget: budget,
	}, nil
}

// Close releases the filter's memory.
func (f *EntryFilter) Close() {
	if f.budget != nil {
		f.budget.Shrink(int64(len(f.blocks)) * filterBlockBytes)
	}
	f.blocks = nil
}

// NextPart empties the filter and makes it cover the next part of the keys. It returns false if there is none.
func (f *EntryFilter) NextPart() bool {
	clear(f.blocks)
	f.part++
	return f.part < f.parts
}

// place returns a key's block and six bits for each of its words, or nil if the key is not in the current part.
func (f *EntryFilter) place(key []byte) (block *filterBlock, positions uint64) {
	hash := maphash.Bytes(f.seed, key)
	part, rest := bits.Mul64(hash, f.parts)
	if part != f.part {
		return nil, 0
	}
	i, _ := bits.Mul64(rest, uint64(len(f.blocks)))
	const oddMultiplier = 0x9e3779b97f4a7c15
	return &f.blocks[i], hash * oddMultiplier >> 16
}

// Add adds a key, if it is in the current part.
func (f *EntryFilter) Add(key []byte) {
	block, positions := f.place(key)
	for i := 0; block != nil && i < len(block); i++ {
		block[i] |= 1 << (positions >> (6 * i) & 63)
	}
}

// Lacks reports whether a key is in the current part and has certainly not been added.
func (f *EntryFilter) Lacks(key []byte) bool {
	block, positions := f.place(key)
	for i := 0; block != nil && i < len(block); i++ {
		if block[i]&(1<<(positions>>(6*i)&63)) == 0 {
			return true
		}
	}
	return false
}
