package catalog

import (
	"cmp"
	"iter"
	"strings"

	"github.com/tidwall/btree"
)

// cowMap is an ordered copy-on-write map. Its versions share their unchanged nodes, so that a new version of the schema
// costs time and memory in proportion to the change. The zero value is empty. Concurrent reads are safe.
type cowMap[K cowKey[K], V any] struct{ tree *btree.BTreeG[cowItem] }

// cowItem is deliberately not generic. Go compiles each instantiation of the B-tree again in every package that imports
// this one, and one for each kind of map took a third of the time of a whole build.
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
	return cmp.Or(strings.Compare(k.name, o.name), cmp.Compare(k.low, o.low))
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

// fork returns a copy of m in constant time. Only the copy may be modified afterwards.
func (m cowMap[K, V]) fork() cowMap[K, V] {
	if m.tree == nil {
		return m
	}
	header := *m.tree // Copy writes to its receiver, which other goroutines may be reading.
	return cowMap[K, V]{header.Copy()}
}

func (m cowMap[K, V]) len() int {
	if m.tree == nil {
		return 0
	}
	return m.tree.Len()
}

func (m cowMap[K, V]) lookUp(key K) (value V, found bool) {
	if m.tree == nil {
		return value, false
	}
	item, found := m.tree.Get(cowItem{key: key.flatten()})
	value, _ = item.value.(V)
	return value, found
}

// get returns the value of a key, or the zero value if the key is absent.
func (m cowMap[K, V]) get(key K) V {
	value, _ := m.lookUp(key)
	return value
}

func (m cowMap[K, V]) has(key K) bool {
	_, found := m.lookUp(key)
	return found
}

func (m *cowMap[K, V]) set(key K, value V) {
	if m.tree == nil {
		less := func(a, b cowItem) bool { return a.key.compare(b.key) < 0 }
		m.tree = btree.NewBTreeGOptions(less, btree.Options{Degree: cowDegree, NoLocks: true})
	}
	m.tree.Set(cowItem{key.flatten(), value})
}

func (m *cowMap[K, V]) delete(key K) {
	if m.tree != nil {
		m.tree.Delete(cowItem{key: key.flatten()})
	}
}

// from yields the entries in order, starting with the first whose key is not below first.
func (m cowMap[K, V]) from(first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if m.tree != nil {
			m.tree.Ascend(cowItem{key: first.flatten()}, func(item cowItem) bool {
				value, _ := item.value.(V) // A nil interface has no type.
				return yield(first.unflatten(item.key), value)
			})
		}
	}
}

// all yields the entries in order. The zero key must be the lowest.
func (m cowMap[K, V]) all() iter.Seq2[K, V] {
	var first K
	return m.from(first)
}
