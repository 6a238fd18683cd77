package exec

import (
	"hash/maphash"
	"math"
	"math/rand/v2"

	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

var (
	hashSeed = maphash.MakeSeed()
	// shortSeed prevents an attacker from choosing short strings that collide.
	shortSeed = maphash.String(hashSeed, "")
)

const (
	nullHash   = 0x9ae16a3b2f90404f
	hashFactor = 0x9e3779b97f4a7c15
)

func mix(h, v uint64) uint64 {
	h = (h ^ v) * hashFactor
	return h ^ h>>32
}

// floatBits returns the same bits for floats that compare equal: 0 and -0, and all NaNs.
func floatBits(f float64) uint64 {
	switch {
	case f == 0:
		return 0
	case f != f:
		return 0x7ff8000000000000
	}
	return math.Float64bits(f)
}

const (
	oidBPChar types.OID = 1042
	oidJSON   types.OID = 114
	oidJSONB  types.OID = 3802
)

// hashText hashes a string. Short strings, such as flags and codes, are hashed inline.
func hashText(s string) uint64 {
	if len(s) > 8 {
		return maphash.String(hashSeed, s)
	}
	h := uint64(len(s))
	for i := range len(s) {
		h = h<<8 ^ h>>56 ^ uint64(s[i])
	}
	return mix(shortSeed, h)
}

// hashDatum hashes a non-NULL value so that equal values have equal hashes. scratch is a buffer for the types that are
// hashed by their key encoding. It treats a cancellation as runtime.compare does.
func hashDatum(rt *runtime, t *types.T, d types.Datum, scratch []byte) (uint64, []byte) {
	switch t.Family {
	case types.BoolFamily, types.IntFamily:
		return uint64(d.I), scratch
	case types.FloatFamily:
		return floatBits(d.Float()), scratch
	case types.TupleFamily:
		return hashElements(rt, d.Tuple().Elems, func(i int) *types.T { return d.Tuple().Types[i] }, scratch)
	case types.DecimalFamily:
		return hashNumeric(d.Decimal()), scratch
	case types.ArrayFamily:
		if t.Collation.IsLinguistic() { // The elements seldom need their sort keys.
			return hashElements(rt, d.Array().Elems, func(int) *types.T { return t.Elem }, scratch)
		}
	case types.IntervalFamily, types.RangeFamily, types.MultirangeFamily:
	default:
		switch {
		case t.OID == oidBPChar && !t.Collation.IsNondeterministic():
			return hashText(unpadded(d.S)), scratch
		case t.IsEqualByBytes():
			return hashText(d.S), scratch
		case t.Collation.IsLinguistic() && rt.statement().Interrupted() != nil:
			rt.interrupted.Store(true)
			return rand.Uint64(), scratch // Equal hashes would make the rest of the batch take quadratic time.
		case t.Collation.IsLinguistic():
			return types.HashTo(0, t, d), scratch
		}
	}
	// Hash jsonb values directly, because computing their key encoding would require parsing the document.
	if t.OID == oidJSONB || (t.Elem != nil && t.Elem.OID == oidJSONB) {
		return types.HashTo(0, t, d), scratch
	}
	key, err := rowenc.AppendKey(scratch[:0], t, d, false)
	if err != nil { // a type without an ordering, such as an array of json
		return 0, scratch
	}
	return maphash.Bytes(hashSeed, key), key
}

func hashElements(
	rt *runtime, elements []types.Datum, typeOf func(int) *types.T, scratch []byte,
) (uint64, []byte) {
	h := uint64(1)
	for i, e := range elements {
		v := uint64(nullHash)
		if !e.Null {
			v, scratch = hashDatum(rt, typeOf(i), e, scratch)
		}
		h = mix(h, v)
	}
	return h, scratch
}

// hashColumn mixes a column's values at r into hashes, where hashes[n] belongs to row n of r.
func hashColumn(rt *runtime, v *vector.Vector, r rows, hashes []uint64, scratch []byte) []byte {
	switch k := kindOf(v.Type); {
	case k == intKind && !v.HasNulls:
		for n := range r.n {
			hashes[n] = mix(hashes[n], uint64(v.Ints[r.at(n)]))
		}
	case k == intKind:
		for n := range r.n {
			i := r.at(n)
			h := uint64(nullHash)
			if !v.Null(i) {
				h = uint64(v.Ints[i])
			}
			hashes[n] = mix(hashes[n], h)
		}
	case k == stringKind &&
		(v.Type.IsEqualByBytes() || (v.Type.OID == oidBPChar && !v.Type.Collation.IsNondeterministic())):
		padded := v.Type.OID == oidBPChar
		for n := range r.n {
			i := r.at(n)
			h := uint64(nullHash)
			if !v.Null(i) {
				text := v.Strings[i]
				if padded {
					text = unpadded(text)
				}
				h = hashText(text)
			}
			hashes[n] = mix(hashes[n], h)
		}
	case k == decimalKind:
		for n := range r.n {
			i := r.at(n)
			h := uint64(nullHash)
			switch d := v.Decimals[i]; {
			case v.Null(i):
			case d.Scale >= 0:
				h = hashDecimal(d)
			default:
				h = hashNumeric(v.Numeric(i))
			}
			hashes[n] = mix(hashes[n], h)
		}
	default:
		for n := range r.n {
			i := r.at(n)
			h := uint64(nullHash)
			if !v.Null(i) {
				h, scratch = hashDatum(rt, v.Type, v.Datum(i), scratch)
			}
			hashes[n] = mix(hashes[n], h)
		}
	}
	return scratch
}

// equalDatums reports whether two non-NULL values are equal.
func equalDatums(rt *runtime, t *types.T, a, b types.Datum) bool {
	switch t.Family {
	case types.BoolFamily, types.IntFamily:
		return a.I == b.I
	case types.FloatFamily:
		return floatBits(a.Float()) == floatBits(b.Float())
	case types.BytesFamily, types.UnknownFamily, types.VoidFamily:
		if t.IsEqualByBytes() {
			return a.S == b.S
		}
	}
	return rt.compare(t, a, b) == 0
}

// equalStored reports whether value i of v equals value j of c; NULLs are
// equal to each other.
func equalStored(rt *runtime, v *vector.Vector, i int, c *storedColumn, j int) bool {
	if vn, cn := v.Null(i), c.null(j); vn || cn {
		return vn && cn
	}
	switch c.kind {
	case intKind:
		return v.Ints[i] == c.ints[j]
	case floatKind:
		return floatBits(v.Floats[i]) == floatBits(c.floats[j])
	case stringKind:
		if v.Strings[i] == c.strings[j] {
			return true
		}
		if c.t.OID == oidBPChar && !c.t.Collation.IsNondeterministic() {
			return unpadded(v.Strings[i]) == unpadded(c.strings[j])
		}
		if c.t.IsEqualByBytes() {
			return false
		}
	case decimalKind:
		if order, ok := compareDecimals(v.Decimals[i], c.decimals[j]); ok {
			return order == 0
		}
	}
	return equalDatums(rt, c.t, v.Datum(i), c.datum(j))
}

// equalRow reports whether the values at position i of columns equal a row of a store.
func equalRow(columns []*vector.Vector, i int, s *rowStore, row int) bool {
	for c, v := range columns {
		if !equalStored(s.account.rt, v, i, &s.columns[c], row) {
			return false
		}
	}
	return true
}

// hashTable indexes the rows of a store by some key columns. Rows with equal keys are chained in insertion order. Its
// memory is charged to the store.
type hashTable struct {
	store   *rowStore
	keys    []int // columns of store
	buckets []int32
	hashes  []uint64 // by row
	next    []int32  // by row: 1 + the number of the next row in the same bucket; 0 at the end, -1 for a skipped row
	last    []int32  // by bucket: 1 + the number of the last row in its chain, or 0 if it is empty
	scratch []byte
	batch   [vector.Size]uint64
	// prefetched keeps the compiler from removing the reads of prefetch.
	prefetched uint64
}

func newHashTable(store *rowStore, keys []int) *hashTable {
	return &hashTable{store: store, keys: keys}
}

func (h *hashTable) reset() {
	if len(h.next) > keptRows {
		h.buckets, h.last, h.hashes, h.next = nil, nil, nil, nil
	} else {
		clear(h.buckets)
		clear(h.last)
		h.hashes, h.next = h.hashes[:0], h.next[:0]
	}
}

// hash computes the hashes of rows by their key vectors; the result is valid
// until the next call.
func (h *hashTable) hash(keys []*vector.Vector, r rows) []uint64 {
	hashes := h.batch[:r.n]
	clear(hashes)
	for _, v := range keys {
		h.scratch = hashColumn(h.store.account.rt, v, r, hashes, h.scratch)
	}
	return hashes
}

// minPrefetchBuckets is the size from which a hash table no longer fits in the processor's nearest caches.
const minPrefetchBuckets = 1 << 15

// prefetch reads the buckets of some hashes and their first rows, so that the processor has them in its caches when
// they are searched. The reads of one loop are independent, so their cache misses overlap, whereas a search must wait
// for each of its own.
func (h *hashTable) prefetch(hashes []uint64) {
	if len(h.buckets) < minPrefetchBuckets || len(h.next) == 0 {
		return
	}
	var links [vector.Size]int32
	for n, hash := range hashes {
		links[n] = h.buckets[hash&uint64(len(h.buckets)-1)]
	}
	var sum uint64
	for _, link := range links[:len(hashes)] {
		row := max(link-1, 0)
		sum += h.hashes[row] + uint64(h.next[row])
	}
	for _, c := range h.keys {
		if ints := h.store.columns[c].ints; len(ints) == len(h.next) {
			for _, link := range links[:len(hashes)] {
				sum += uint64(ints[max(link-1, 0)])
			}
		}
	}
	h.prefetched = sum
}

// insert adds the store's next row, which has been or is about to be
// appended, under its hash.
func (h *hashTable) insert(hash uint64) {
	row := int32(len(h.next))
	if int(row) >= len(h.buckets)*3/4 {
		h.growBuckets()
	}
	h.hashes = append(h.hashes, hash)
	h.next = append(h.next, 0)
	h.link(row, hash)
}

// skip reserves the hash table's slot for the store's next row, but links the row into no bucket, so that lookups never
// find it. A hash join uses it for rows with a NULL key.
func (h *hashTable) skip() {
	h.hashes = append(h.hashes, 0)
	h.next = append(h.next, -1)
}

func (h *hashTable) link(row int32, hash uint64) {
	b := hash & uint64(len(h.buckets)-1)
	if h.last[b] == 0 {
		h.buckets[b] = row + 1
	} else {
		h.next[h.last[b]-1] = row + 1
	}
	h.last[b] = row + 1
}

func (h *hashTable) growBuckets() {
	n := max(2*len(h.buckets), 64)
	h.store.uncharged += int64(n-len(h.buckets)) * (8 + 12)
	h.buckets, h.last = make([]int32, n), make([]int32, n)
	for row := range h.next {
		if h.next[row] < 0 {
			continue
		}
		h.store.account.rt.pace(row)
		h.next[row] = 0
		h.link(int32(row), h.hashes[row])
	}
}

// first returns the first row whose key equals position i of keys, or -1. following returns the further matches.
func (h *hashTable) first(keys []*vector.Vector, i int, hash uint64) int32 {
	if len(h.buckets) == 0 {
		return -1
	}
	return h.match(keys, i, hash, h.buckets[hash&uint64(len(h.buckets)-1)])
}

func (h *hashTable) following(keys []*vector.Vector, i int, hash uint64, row int32) int32 {
	return h.match(keys, i, hash, h.next[row])
}

func (h *hashTable) match(keys []*vector.Vector, i int, hash uint64, link int32) int32 {
	for ; link > 0; link = h.next[link-1] {
		row := int(link - 1)
		if h.hashes[row] != hash {
			continue
		}
		equal := true
		for k, c := range h.keys {
			if !equalStored(h.store.account.rt, keys[k], i, &h.store.columns[c], row) {
				equal = false
				break
			}
		}
		if equal {
			return int32(row)
		}
	}
	return -1
}

// findOrAdd returns the row whose key equals position i of keys. If there is none, it appends position i of columns as
// a new row.
func (h *hashTable) findOrAdd(keys, columns []*vector.Vector, i int, hash uint64) (row int, added bool) {
	if found := h.first(keys, i, hash); found >= 0 {
		return int(found), false
	}
	h.insert(hash)
	h.store.appendRow(columns, i)
	return h.store.length - 1, true
}

// pick returns the batch's vectors at the given positions, reusing dst.
func pick(dst []*vector.Vector, b *vector.Batch, positions []int) []*vector.Vector {
	dst = dst[:0]
	for _, p := range positions {
		dst = append(dst, b.Columns[p])
	}
	return dst
}

// anyNull reports whether one of the vectors is NULL at position i.
func anyNull(vectors []*vector.Vector, i int) bool {
	for _, v := range vectors {
		if v.Null(i) {
			return true
		}
	}
	return false
}
