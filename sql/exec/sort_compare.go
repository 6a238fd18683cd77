package exec

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// sortKey is a sort column, identified by its position.
type sortKey struct {
	position   int
	descending bool
	nullsFirst bool
}

func sortKeys(keys []plan.OrderKey, s schema) ([]sortKey, error) {
	out := make([]sortKey, len(keys))
	for i, k := range keys {
		p := s.find(k.ID)
		if p < 0 {
			return nil, internalf("sort column %d is not in the input", k.ID)
		}
		out[i] = sortKey{p, k.Descending, k.NullsFirst}
	}
	return out, nil
}

// compareFloats compares in PostgreSQL's order, in which NaN equals itself and is greater than all other values.
func compareFloats(a, b float64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	case a == b:
		return 0
	case a == a:
		return -1
	case b == b:
		return 1
	}
	return 0
}

// compareNulls orders two values of which at least one is NULL. a and b say whether the first and the second value is
// NULL.
func compareNulls(a, b, nullsFirst bool) int {
	switch {
	case a == b:
		return 0
	case a == nullsFirst:
		return -1
	default:
		return 1
	}
}

// compareColumns compares value i of a with value j of b. They must have the same type and not be NULL.
func compareColumns(rt *runtime, a *storedColumn, i int, b *storedColumn, j int) int {
	if invariants.Enabled && (a.null(i) || b.null(j)) {
		invariants.Violated("a stored NULL is compared as a value of type %s", a.t)
	}
	switch a.kind {
	case intKind:
		if !a.t.IsUnsigned() {
			return cmp.Compare(a.ints[i], b.ints[j])
		}
	case floatKind:
		return compareFloats(a.floats[i], b.floats[j])
	case stringKind:
		if a.t.IsOrderedByBytes() {
			return strings.Compare(a.strings[i], b.strings[j])
		}
	case decimalKind:
		if order, ok := compareDecimals(a.decimals[i], b.decimals[j]); ok {
			return order
		}
	}
	return rt.compare(a.t, a.datum(i), b.datum(j))
}

// compareStores orders row i of a and row j of b by keys. See runtime.compare for cancellations.
func compareStores(rt *runtime, keys []sortKey, a *rowStore, i int, b *rowStore, j int) int {
	for k := range keys {
		key := &keys[k]
		ac, bc := &a.columns[key.position], &b.columns[key.position]
		order := 0
		if an, bn := ac.null(i), bc.null(j); an || bn {
			order = compareNulls(an, bn, key.nullsFirst)
		} else {
			order = compareColumns(rt, ac, i, bc, j)
			if key.descending {
				order = -order
			}
		}
		if order != 0 {
			return order
		}
	}
	return 0
}

// sorted returns the store's row numbers sorted by keys, reusing order. The sort is stable. If limit is positive, the
// result may lack the rows after that many. It fails only if the statement is canceled.
func (s *rowStore) sorted(keys []sortKey, order []int32, limit int64) ([]int32, error) {
	order = slices.Grow(order[:0], s.length)
	for i := range s.length {
		order = append(order, int32(i))
	}
	if len(keys) == 0 {
		return order, nil
	}
	first, descending := &s.columns[keys[0].position], keys[0].descending
	if len(keys) == 1 && first.hasPlainInts() && countingSort(first.ints, descending, order) {
		return order, nil
	}
	entries, abbreviate := make([]sortEntry, s.length), first.hasPrefixes()
	watch := sortWatch{statement: s.account.rt.statement()}
	for i := range entries {
		if watch.step() {
			return nil, watch.err
		}
		entries[i] = sortEntry{row: int32(i)}
		flip := !keys[0].nullsFirst
		if !first.null(i) {
			flip = descending
			if abbreviate {
				entries[i].prefix = first.prefix(i)
			}
		}
		if flip {
			entries[i].prefix ^= math.MaxUint64
		}
	}
	cache := s.newKeyCache(keys)
	compare := func(a, b sortEntry) int {
		if watch.step() {
			return 0 // Equal entries end the sort quickly.
		}
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		if cache != nil {
			return cmp.Or(cache.compare(a.row, b.row), cmp.Compare(a.row, b.row))
		}
		return cmp.Or(compareStores(s.account.rt, keys, s, int(a.row), s, int(b.row)), cmp.Compare(a.row, b.row))
	}
	if limit > 0 && limit < int64(len(entries)/4) {
		entries = dropBeyond(entries, int(limit), compare)
	}
	slices.SortFunc(entries, compare)
	for i, e := range entries {
		order[i] = e.row
	}
	return order[:len(entries)], watch.statement.Interrupted()
}

// A sortWatch looks for a cancellation during a sort.
type sortWatch struct {
	statement *types.Context
	steps     uint
	err       error
}

// step reports whether the sort should end.
func (w *sortWatch) step() bool {
	const stepsPerCheck = 32
	w.steps++
	if w.steps%stepsPerCheck == 0 {
		w.err = w.statement.Interrupted()
	}
	return w.err != nil
}

// keyCache keeps the collation keys of recently compared strings, which cost far more to compute than to compare. It
// can be much smaller than the input, because quicksort finishes one part of the rows before it begins the next.
type keyCache struct {
	store   *rowStore
	keys    []sortKey
	entries []cachedKey
}

type cachedKey struct {
	row, column int32
	key         string
}

// These limits keep a keyCache within a few megabytes.
const maxCachedKeys, maxCachedStringBytes, maxCachedKeyBytes = 1 << 14, 256, 768

// newKeyCache returns nil if no sort column has collation keys.
func (s *rowStore) newKeyCache(keys []sortKey) *keyCache {
	if !slices.ContainsFunc(keys, func(k sortKey) bool { return s.columns[k.position].t.SortKey != nil }) {
		return nil
	}
	return &keyCache{store: s, keys: keys}
}

// compare is like compareStores.
func (c *keyCache) compare(i, j int32) (order int) {
	for n := 0; n < len(c.keys) && order == 0; n++ {
		column := &c.store.columns[c.keys[n].position]
		switch {
		case column.kind != stringKind || column.t.SortKey == nil || column.null(int(i)) || column.null(int(j)) ||
			max(len(column.strings[i]), len(column.strings[j])) > maxCachedStringBytes:
			order = compareStores(c.store.account.rt, c.keys[n:n+1], c.store, int(i), c.store, int(j))
		case column.strings[i] == column.strings[j]:
		case c.keys[n].descending:
			order = strings.Compare(c.key(n, j), c.key(n, i))
		default:
			order = strings.Compare(c.key(n, i), c.key(n, j))
		}
	}
	return order
}

// key returns the collation key of a row for the sort column c.keys[n].
func (c *keyCache) key(n int, row int32) string {
	if c.entries == nil {
		c.entries = make([]cachedKey, min(c.store.length*len(c.keys), maxCachedKeys))
	}
	e := &c.entries[(n*c.store.length+int(row))%len(c.entries)]
	if e.key == "" || e.row != row || e.column != int32(n) {
		column := &c.store.columns[c.keys[n].position]
		key := column.t.SortKey(column.strings[row])
		if len(key) > maxCachedKeyBytes {
			return key
		}
		*e = cachedKey{row, int32(n), key}
	}
	return e.key
}

// dropBeyond removes most of the entries that are not among the n smallest. It compares each entry with the nth
// smallest so far, and updates that bound whenever it has collected n more.
func dropBeyond(entries []sortEntry, n int, compare func(a, b sortEntry) int) []sortEntry {
	kept := entries[:2*n]
	for _, e := range entries[2*n:] {
		if len(kept) == 2*n {
			slices.SortFunc(kept, compare)
			kept = kept[:n]
		}
		if compare(e, kept[n-1]) < 0 {
			kept = append(kept, e)
		}
	}
	return kept
}

// sortEntry is a row number with a prefix of its first sort key, which decides most comparisons without access to the
// row (Nyberg et al., AlphaSort, SIGMOD 1994).
type sortEntry struct {
	prefix uint64
	row    int32
}

// hasPrefixes reports whether prefix may be used. The coefficients of numerics are comparable only at the same scale.
func (c *storedColumn) hasPrefixes() bool {
	scale := int32(vector.Large)
	for i, d := range c.decimals {
		if c.null(i) {
			continue
		}
		if d.Scale == vector.Large || (scale != vector.Large && d.Scale != scale) {
			return false
		}
		scale = d.Scale
	}
	return true
}

// prefix returns an abbreviated key for a non-NULL value. A greater prefix implies a greater value, but equal prefixes
// imply nothing.
func (c *storedColumn) prefix(i int) uint64 {
	switch {
	case c.kind == intKind && !c.t.IsUnsigned():
		return uint64(c.ints[i]) ^ 1<<63
	case c.kind == decimalKind:
		return uint64(c.decimals[i].Coefficient) ^ 1<<63
	case c.kind == floatKind && math.IsNaN(c.floats[i]):
		return math.MaxUint64
	case c.kind == floatKind && c.floats[i] < 0:
		return ^math.Float64bits(c.floats[i])
	case c.kind == floatKind:
		return math.Float64bits(c.floats[i]) | 1<<63 // Both zeros get the same prefix.
	case c.kind == stringKind && (c.t.IsOrderedByBytes() || c.t.SortKey != nil):
		var first [8]byte
		if c.t.SortKey != nil {
			copy(first[:], c.t.SortKeyPrefix(c.strings[i], len(first)))
		} else {
			copy(first[:], c.strings[i])
		}
		return binary.BigEndian.Uint64(first[:])
	}
	return 0
}

// hasPlainInts reports whether a column can be sorted by comparing its ints directly.
func (c *storedColumn) hasPlainInts() bool {
	return c.kind == intKind && len(c.nulls) == 0 && !c.t.IsUnsigned()
}

// countingSort sets order to the row numbers sorted by values. It returns false, without sorting, if the values span
// too wide a range for a counting sort to be fastest.
func countingSort(values []int64, descending bool, order []int32) bool {
	if len(values) < 2 {
		return true
	}
	least, greatest := slices.Min(values), slices.Max(values)
	if uint64(greatest)-uint64(least) >= uint64(2*len(values)) {
		return false
	}
	bucket := func(v int64) int {
		if descending {
			return int(greatest - v)
		}
		return int(v - least)
	}
	starts := make([]int32, greatest-least+2)
	for _, v := range values {
		starts[bucket(v)+1]++
	}
	for i := 1; i < len(starts); i++ {
		starts[i] += starts[i-1]
	}
	for i, v := range values {
		b := bucket(v)
		order[starts[b]] = int32(i)
		starts[b]++
	}
	return true
}

// compareVectors compares value i of a with value j of b. They must have the same type and not be NULL.
func compareVectors(rt *runtime, a *vector.Vector, i int, b *vector.Vector, j int) int {
	if invariants.Enabled && (a.Null(i) || b.Null(j)) {
		invariants.Violated("a NULL is compared as a value of type %s", a.Type)
	}
	switch kindOf(a.Type) {
	case intKind:
		if !a.Type.IsUnsigned() {
			return cmp.Compare(a.Ints[i], b.Ints[j])
		}
	case floatKind:
		return compareFloats(a.Floats[i], b.Floats[j])
	case stringKind:
		if a.Type.IsOrderedByBytes() {
			return strings.Compare(a.Strings[i], b.Strings[j])
		}
	case decimalKind:
		if order, ok := compareDecimals(a.Decimals[i], b.Decimals[j]); ok {
			return order
		}
	}
	return rt.compare(a.Type, a.Datum(i), b.Datum(j))
}

// compareStored compares value i of v with value j of c. Neither may be NULL.
func compareStored(rt *runtime, v *vector.Vector, i int, c *storedColumn, j int) int {
	switch c.kind {
	case intKind:
		if !c.t.IsUnsigned() {
			return cmp.Compare(v.Ints[i], c.ints[j])
		}
	case floatKind:
		return compareFloats(v.Floats[i], c.floats[j])
	case stringKind:
		if c.t.IsOrderedByBytes() {
			return strings.Compare(v.Strings[i], c.strings[j])
		}
	case decimalKind:
		if order, ok := compareDecimals(v.Decimals[i], c.decimals[j]); ok {
			return order
		}
	}
	return rt.compare(c.t, v.Datum(i), c.datum(j))
}
