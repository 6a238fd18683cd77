package rowenc

import (
	"bytes"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/cairndb/cairn/sql/types"
)

// A hash-sharded index spreads sequential keys over several ranges. One byte between the index's prefix and the key
// columns holds the shard, which is computed from a hash of the first key column. A lookup that gives that column
// therefore reads one span, as in any other index. Only a scan of a range of it must read all shards.

// MaxShards is the largest number of shards of an index.
const MaxShards = 128

func (l *Layout) shardOf(firstColumn []byte) byte {
	return byte(xxhash.Sum64(firstColumn) % uint64(l.Index.Shards))
}

// appendFirstColumn appends the index's prefix, the shard if there is one, and a value of the first key column.
func (l *Layout) appendFirstColumn(b []byte, d types.Datum) ([]byte, error) {
	b = append(b, l.prefix...)
	if l.Index.Shards == 0 {
		return l.key[0].append(b, d)
	}
	shard := len(b)
	b, err := l.key[0].append(append(b, 0), d)
	if err == nil {
		b[shard] = l.shardOf(b[shard+1:])
	}
	return b, err
}

// appendEncodedKey appends the key whose key columns have the given encoding.
func (l *Layout) appendEncodedKey(b, columns []byte) ([]byte, error) {
	b = append(b, l.prefix...)
	if l.Index.Shards > 0 {
		rest, err := SkipKey(columns, l.key[0].typ, l.key[0].descending)
		if err != nil {
			return nil, err
		}
		b = append(b, l.shardOf(columns[:len(columns)-len(rest)]))
	}
	return append(b, columns...), nil
}

// keyColumnBytes returns the part of a key that follows the index's prefix and the shard.
func (l *Layout) keyColumnBytes(key []byte) ([]byte, error) {
	rest, ok := bytes.CutPrefix(key, l.prefix)
	if !ok {
		return nil, damaged("key belongs to another index")
	}
	if l.Index.Shards > 0 && len(rest) > 0 {
		return rest[1:], nil
	}
	return rest, nil
}

// ShardPrefixes returns the prefixes that the first key column can follow, in newly allocated memory. There is one for
// each shard, or only Prefix if the index is not sharded.
func (l *Layout) ShardPrefixes() [][]byte {
	if l.Index.Shards == 0 {
		return [][]byte{slices.Clone(l.prefix)}
	}
	prefixes := make([][]byte, l.Index.Shards)
	for i := range prefixes {
		prefixes[i] = append(slices.Clone(l.prefix), byte(i))
	}
	return prefixes
}
