package replication

import (
	"hash/maphash"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// uniqueKeys finds the updates of a transaction that a subscriber cannot apply in an arbitrary order. A stream has only
// the net effect on each row, so if two rows have swapped the values of a unique column, there is no valid order at
// all. A row that gives up a key which another row takes is therefore sent as a deletion, and later as an insertion.
type uniqueKeys struct {
	// indexes lists the unique secondary indexes and the exclusion constraints of each table.
	indexes map[*rowfeed.Table][]uniqueIndex
	// taken counts, by hash, the keys that the transaction's rows have newly taken. If there are more than maxTaken,
	// overflowed is set and every key counts as taken.
	taken      map[uint64]int
	overflowed bool
	seed       maphash.Seed
	buffer     []byte
}

// uniqueIndex describes a unique index by the positions of the columns that it depends on.
type uniqueIndex struct {
	positions []int
	// plain is false for an exclusion constraint or an index with expressions or a predicate, all of whose keys are
	// taken to be equal.
	plain bool
}

const maxTaken = 1 << 18

func newUniqueKeys(tables []*rowfeed.Table) uniqueKeys {
	u := uniqueKeys{indexes: map[*rowfeed.Table][]uniqueIndex{}, seed: maphash.MakeSeed()}
	for _, t := range tables {
		for _, ix := range t.Source.PublicIndexes() {
			if ix.Unique || ix.Exclusion != nil {
				u.indexes[t] = append(u.indexes[t], describeUnique(t, ix))
			}
		}
	}
	return u
}

func describeUnique(t *rowfeed.Table, ix *catalog.Index) uniqueIndex {
	index, ids := uniqueIndex{plain: ix.Exclusion == nil}, []catalog.ColumnID{ix.Predicate}
	for _, k := range ix.Columns {
		ids = append(ids, k.Column)
	}
	for _, id := range ids {
		used := []catalog.ColumnID{id}
		if c := t.Source.Column(id); c != nil && c.Computed != "" {
			used, index.plain = c.Uses, false
		}
		for _, id := range used {
			if at := t.Position(id); at >= 0 {
				index.positions = append(index.positions, at)
			}
		}
	}
	return index
}

func (u *uniqueKeys) reset() { u.taken, u.overflowed = nil, false }

func (u *uniqueKeys) anyTaken() bool { return u.taken != nil }

// hash returns a hash of the values in a row that an index depends on.
func (u *uniqueKeys) hash(t *rowfeed.Table, index *uniqueIndex, row []types.Datum) uint64 {
	u.buffer = u.buffer[:0]
	for _, at := range index.positions {
		if key, err := rowenc.AppendKey(u.buffer, t.Columns[at].Type, row[at], false); err == nil {
			u.buffer = key
		} else if !row[at].Null { // An expression can use a type without an order.
			u.buffer = rowenc.AppendValue(u.buffer, t.Columns[at].Type, row[at])
		}
	}
	return maphash.Bytes(u.seed, u.buffer)
}

// eachMove calls visit with the old and the new key of each index in which a change moves or adds its row.
func (u *uniqueKeys) eachMove(c *rowfeed.Change, visit func(from, to uint64)) {
	indexes := u.indexes[c.Table]
	for i := 0; c.After != nil && i < len(indexes); i++ {
		from, to := uint64(0), u.hash(c.Table, &indexes[i], c.After)
		if c.Before != nil {
			from = u.hash(c.Table, &indexes[i], c.Before)
		}
		if from == to {
			continue
		}
		if !indexes[i].plain {
			from, to = 0, 0
		}
		index := uint64(c.Table.Source.ID)<<32 | uint64(i)
		visit(from^index, to^index)
	}
}

// noteTaken must be called for all changes of the transaction before blocksOthers.
func (u *uniqueKeys) noteTaken(c *rowfeed.Change) {
	u.eachMove(c, func(_, to uint64) {
		if u.taken == nil {
			u.taken = map[uint64]int{}
		}
		u.overflowed = u.overflowed || len(u.taken) >= maxTaken
		if !u.overflowed {
			u.taken[to]++
		}
	})
}

// blocksOthers reports whether a change is an update that gives up a key which another row may take.
func (u *uniqueKeys) blocksOthers(c *rowfeed.Change) (blocks bool) {
	if c.Op == rowfeed.Update && u.anyTaken() {
		u.eachMove(c, func(from, to uint64) {
			blocks = blocks || u.overflowed || u.taken[from] > 1 || (u.taken[from] == 1 && from != to)
		})
	}
	return blocks
}
