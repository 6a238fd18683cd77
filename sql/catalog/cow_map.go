package catalog

import (
	"cmp"
	"iter"
	"strings"

	"github.com/tidwall/btree"
)

// orderedKey is the key of a cowMap.
type orderedKey[K any] interface{ compare(K) int }

func (id ID) compare(other ID) int { return cmp.Compare(id, other) }

func (k nameKey) compare(o nameKey) int {
	if c := cmp.Or(cmp.Compare(k.parent, o.parent), cmp.Compare(k.space, o.space)); c != 0 {
		return c
	}
	return strings.Compare(k.name, o.name)
}

// cowMap is an ordered copy-on-write map. Its versions share their unchanged nodes, so that a new version of the schema
// costs time and memory in proportion to the change. The zero value is empty. Concurrent reads are safe.
type cowMap[K orderedKey[K], V any] struct{ tree *btree.BTreeG[cowItem[K, V]] }

type cowItem[K, V any] struct {
	key   K
	value V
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
	item, found := m.tree.Get(cowItem[K, V]{key: key})
	return item.value, found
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
		less := func(a, b cowItem[K, V]) bool { return a.key.compare(b.key) < 0 }
		m.tree = btree.NewBTreeGOptions(less, btree.Options{Degree: cowDegree, NoLocks: true})
	}
	m.tree.Set(cowItem[K, V]{key, value})
}

func (m *cowMap[K, V]) delete(key K) {
	if m.tree != nil {
		m.tree.Delete(cowItem[K, V]{key: key})
	}
}

// from yields the entries in order, starting with the first whose key is not below first.
func (m cowMap[K, V]) from(first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if m.tree != nil {
			m.tree.Ascend(cowItem[K, V]{key: first}, func(item cowItem[K, V]) bool {
				return yield(item.key, item.value)
			})
		}
	}
}

// all yields the entries in order. The zero key must be the lowest.
func (m cowMap[K, V]) all() iter.Seq2[K, V] {
	var first K
	return m.from(first)
}
