package exec

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// bloomFilter is a runtime join filter. A hash join builds it from one integer key of its build (right) side and passes
// it to the scan below its probe (left) side. The scan then drops most rows that cannot match before it decodes their
// other columns or sends them over the network.
//
// It is a register-blocked Bloom filter that sets three bits of one 64-bit word per key (Lang et al.,
// "Performance-Optimal Filtering", VLDB 2019). It is immutable, and its hash function is the same on all nodes.
type bloomFilter struct {
	Column int    `json:"column"` // position among the scan's columns
	Words  []byte `json:"words"`  // 8-byte words; the length is a power of two
}

const (
	// minBloomFilterRows is the smallest estimated row count of a scan for which Bloom filters are built.
	minBloomFilterRows = 2 * vector.Size
	// maxBloomFilterKeys keeps a Bloom filter within the processor's caches, at one to two bytes per key.
	maxBloomFilterKeys = 1 << 20
)

func newBloomFilter(column int, keys []int64) bloomFilter {
	s := bloomFilter{Column: column, Words: make([]byte, max(8, 1<<bits.Len(uint(len(keys)))))}
	for _, key := range keys {
		word, mask := s.place(key)
		binary.LittleEndian.PutUint64(word, binary.LittleEndian.Uint64(word)|mask)
	}
	return s
}

func (s *bloomFilter) place(key int64) (word []byte, mask uint64) {
	h := mix(0, uint64(key)) * hashFactor
	return s.Words[int(h>>16)&(len(s.Words)-8):], 1<<(h>>58) | 1<<(h>>52&63) | 1<<(h>>46&63)
}

// apply returns the rows of r whose value in v may have a match, reusing dst.
func (s *bloomFilter) apply(v *vector.Vector, r rows, dst []int32) (rows, []int32) {
	kept := slices.Grow(dst[:0], r.n)
	for n := range r.n {
		i := r.at(n)
		if word, mask := s.place(v.Ints[i]); binary.LittleEndian.Uint64(word)&mask == mask && !v.Null(i) {
			kept = append(kept, int32(i))
		}
	}
	return rows{kept, len(kept)}, kept
}

// bloomColumn is a scan column that a hash join compares with a column of its right side.
type bloomColumn struct {
	scan          *scan
	column, right int
}

// bloomColumns returns the columns for which a hash join should build Bloom filters. Both of its inputs must have been
// compiled.
func (b *builder) bloomColumns(n *plan.Join, j *hashJoin) (all []bloomColumn) {
	dropsLeft := n.Kind == plan.Inner || n.Kind == plan.Semi || n.Kind == plan.Right
	if !dropsLeft || n.NullEqual || b.volatile || 2*n.Rows > n.Left.Estimated().Rows {
		return nil
	}
	for i, id := range n.EqualLeft {
		from := sourceOf(n.Left, id)
		if from == nil || from.Rows < minBloomFilterRows || from.Limit > 0 || from.Lock.Strength != kvpb.LockNone {
			continue
		}
		c := bloomColumn{
			scan: b.stats[from].op.(*scan), column: slices.Index(from.Output(), id), right: j.rightKeys[i],
		}
		if kindOf(c.scan.types[c.column]) == intKind && j.store.columns[c.right].kind == intKind {
			all = append(all, c)
		}
	}
	return all
}

// sourceOf returns the scan below n that produces column id, if it is safe to apply a Bloom filter on that column
// there, and otherwise nil. It is safe if dropping the scan's rows with some value removes exactly the output rows of n
// with that value. For example, it is not safe below a LIMIT, which would then return other rows.
func sourceOf(n plan.Node, id plan.ColumnID) *plan.Scan {
	if !slices.Contains(n.Output(), id) {
		return nil
	}
	switch n := n.(type) {
	case *plan.Scan:
		return n
	case *plan.Project, *plan.Filter, *plan.LookupJoin, *plan.IndexJoin:
		return sourceOf(n.Inputs()[0], id)
	case *plan.Aggregate:
		if len(n.GroupingSets) == 0 {
			return sourceOf(n.Input, id)
		}
	case *plan.Join:
		if n.Kind == plan.Inner && n.Method == plan.Hash && !n.Lateral && !slices.Contains(n.Left.Output(), id) {
			return sourceOf(n.Right, id)
		}
		if n.Kind != plan.Right && n.Kind != plan.Full {
			return sourceOf(n.Left, id)
		}
	}
	return nil
}

// pushDownBloomFilters builds the Bloom filters and passes them to their scans. The join must have its whole right side
// in memory. A scan that has already begun gets none.
func (j *hashJoin) pushDownBloomFilters() {
	if invariants.Enabled && j.spilled {
		invariants.Violated("a hash join builds Bloom filters from a part of its right side")
	}
	for _, c := range j.bloomColumns {
		if keys := j.store.columns[c.right].ints; len(keys) <= maxBloomFilterKeys && !c.scan.begun &&
			j.store.account.tryGrow(2*int64(len(keys))) {
			c.scan.bloomFilters = append(c.scan.bloomFilters, newBloomFilter(c.column, keys))
		}
	}
}
