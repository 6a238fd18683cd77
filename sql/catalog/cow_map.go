package catalog

import (
	"cmp"
	"iter"
	"strings"

	"github.com/tidwall/btree"
)

// cowMap is an ordered copy-on-write map. Its versions share their unchanged nodes, so that a new version of the schema
// costs time and memory in proportion to the change. The zero value is empty. Concurrent reads are safe.
type cowMap[K cowKey[K], V any] struct{ tree cowTree }

// cowTree is the part of a cowMap that does not depend on its types. Go compiles a generic type again in each package
// that can reach it through fields, signatures or inlined code. That took a quarter of the time for Cairn's packages,
// so the type of the B-tree appears only in the bodies of functions that are not inlined.
type cowTree struct{ items any } // nil, or see itemsOf

func itemsOf(t cowTree) *btree.BTreeG[cowItem] { return t.items.(*btree.BTreeG[cowItem]) }

type cowItem struct {
	key   flatKey
	value any
}

// flatKey is the common form of all keys. It is ordered by its fields, of which high may wrap around.
type flatKey struct {
	high uint64
	name string
	low  uint64
}

func (k flatKey) compare(o flatKey) int {
	if k.high != o.high {
		return int(int64(k.high - o.high))
	}
	if k.name != o.name {
		return strings.Compare(k.name, o.name)
	}
	return cmp.Compare(k.low, o.low)
}

// cowKey is the key of a cowMap. unflatten is the inverse of flatten, and ignores its receiver.
type cowKey[K any] interface {
	flatten() flatKey
	unflatten(flatKey) K
}

func (id ID) flatten() flatKey    { return flatKey{high: uint64(id)} }
func (ID) unflatten(k flatKey) ID { return ID(k.high) }

func (k nameKey) flatten() flatKey {
	return flatKey{high: uint64(k.parent)<<8 | uint64(k.space), name: k.name}
}

func (nameKey) unflatten(k flatKey) nameKey {
	return nameKey{ID(k.high >> 8), nameSpace(k.high), k.name}
}

// cowDegree is small, because a change copies each node on the path to its key.
const cowDegree = 8

//go:noinline
func (t cowTree) fork() cowTree {
	if t.items == nil {
		return t
	}
	header := *itemsOf(t) // Copy writes to its receiver, which other goroutines may be reading.
	return cowTree{header.Copy()}
}

//go:noinline
func (t cowTree) len() int {
	if t.items == nil {
		return 0
	}
	return itemsOf(t).Len()
}

//go:noinline
func (t cowTree) lookUp(key flatKey) (value any, found bool) {
	if t.items == nil {
		return nil, false
	}
	item, found := itemsOf(t).Get(cowItem{key: key})
	return item.value, found
}

//go:noinline
func (t *cowTree) set(key flatKey, value any) {
	if t.items == nil {
		less := func(a, b cowItem) bool { return a.key.compare(b.key) < 0 }
		t.items = btree.NewBTreeGOptions(less, btree.Options{Degree: cowDegree, NoLocks: true})
	}
	itemsOf(*t).Set(cowItem{key, value})
}

//go:noinline
func (t cowTree) delete(key flatKey) {
	if t.items != nil {
		itemsOf(t).Delete(cowItem{key: key})
	}
}

//go:noinline
func (t cowTree) ascend(first flatKey, yield func(cowItem) bool) {
	if t.items != nil {
		itemsOf(t).Ascend(cowItem{key: first}, yield)
	}
}

// fork returns a copy of m in constant time. Only the copy may be modified afterwards.
func (m cowMap[K, V]) fork() cowMap[K, V] { return cowMap[K, V]{m.tree.fork()} }

func (m cowMap[K, V]) len() int { return m.tree.len() }

func (m cowMap[K, V]) lookUp(key K) (V, bool) {
	stored, found := m.tree.lookUp(key.flatten())
	value, _ := stored.(V)
	return value, found
}

// get returns the value of a key, or the zero value if the key is absent.
func (m cowMap[K, V]) get(key K) V {
	value, _ := m.lookUp(key)
	return value
}

func (m cowMap[K, V]) has(key K) bool {
	_, found := m.tree.lookUp(key.flatten())
	return found
}

func (m *cowMap[K, V]) set(key K, value V) { m.tree.set(key.flatten(), value) }

func (m *cowMap[K, V]) delete(key K) { m.tree.delete(key.flatten()) }

// from yields the entries in order, starting with the first whose key is not below first.
func (m cowMap[K, V]) from(first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		m.tree.ascend(first.flatten(), func(item cowItem) bool {
			value, _ := item.value.(V) // A nil interface has no type.
			return yield(first.unflatten(item.key), value)
		})
	}
}

// all yields the entries in order. The zero key must be the lowest.
func (m cowMap[K, V]) all() iter.Seq2[K, V] {
	var first K
	return m.from(first)
}
