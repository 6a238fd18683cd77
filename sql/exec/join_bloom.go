package exec

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/vector"
)

// sieve drops most of a scan's rows that a hash join above would find no match for: before their
// other columns are decoded, and before they leave their node. It is a Bloom filter of one integer key
// of the join's right side, with three bits of one word for a value (Lang et al.,
// "Performance-Optimal Filtering", VLDB 2019). It is the same on all nodes, and immutable.
type sieve struct {
	Column int    `json:"column"` // among the scan's
	Words  []byte `json:"words"`  // a power of two of them, of 8 bytes each
}

const (
	// minSievedRows is how many rows a scan must be expected to yield to get sieves.
	minSievedRows = 2 * vector.Size
	// maxSieveKeys bounds a sieve by what a processor's caches hold, at one to two bytes a key.
	maxSieveKeys = 1 << 20
)

func newSieve(column int, keys []int64) sieve {
	s := sieve{Column: column, Words: make([]byte, max(8, 1<<bits.Len(uint(len(keys)))))}
	for _, key := range keys {
		word, mask := s.place(key)
		binary.LittleEndian.PutUint64(word, binary.LittleEndian.Uint64(word)|mask)
	}
	return s
}

func (s *sieve) place(key int64) (word []byte, mask uint64) {
	h := mix(0, uint64(key)) * hashFactor
	return s.Words[int(h>>16)&(len(s.Words)-8):], 1<<(h>>58) | 1<<(h>>52&63) | 1<<(h>>46&63)
}

// sift returns those of r whose values in v may have a match, in dst's memory.
func (s *sieve) sift(v *vector.Vector, r rows, dst []int32) (rows, []int32) {
	kept := slices.Grow(dst[:0], r.n)
	for n := range r.n {
		i := r.at(n)
		if word, mask := s.place(v.Ints[i]); binary.LittleEndian.Uint64(word)&mask == mask && !v.Null(i) {
			kept = append(kept, int32(i))
		}
	}
	return rows{kept, len(kept)}, kept
}

// sievedColumn is a column of a scan that a join compares with one of its right side.
type sievedColumn struct {
	scan          *scan
	column, right int
}

// sievedColumns returns what a hash join makes sieves for, once its sides are built.
func (b *builder) sievedColumns(n *plan.Join, j *hashJoin) (all []sievedColumn) {
	dropsLeft := n.Kind == plan.Inner || n.Kind == plan.Semi || n.Kind == plan.Right
	if !dropsLeft || n.NullEqual || b.volatile || 2*n.Rows > n.Left.Estimated().Rows {
		return nil
	}
	for i, id := range n.EqualLeft {
		from := sourceOf(n.Left, id)
		if from == nil || from.Rows < minSievedRows || from.Limit > 0 || from.Lock.Strength != kvpb.LockNone {
			continue
		}
		c := sievedColumn{
			scan: b.stats[from].op.(*scan), column: slices.Index(from.Output(), id), right: j.rightKeys[i],
		}
		if kindOf(c.scan.types[c.column]) == intKind && j.store.columns[c.right].kind == intKind {
			all = append(all, c)
		}
	}
	return all
}

// sourceOf returns the scan that a column comes from, if rows that it leaves out are only missed
// as the rows of n with their values; otherwise nil.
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

// handDownSieves is for a join that has all of its right side, and has not asked its left one yet.
func (j *hashJoin) handDownSieves() {
	for _, c := range j.sieved {
		if keys := j.store.columns[c.right].ints; len(keys) <= maxSieveKeys &&
			j.store.account.wish(2*int64(len(keys))) {
			c.scan.sieves = append(c.scan.sieves, newSieve(c.column, keys))
		}
	}
}
