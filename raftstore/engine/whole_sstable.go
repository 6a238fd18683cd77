package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/cockroachkvs"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// This file lets a snapshot send SSTables unchanged. Data that has not been written for a while lies in SSTables that
// hold everything between their first and last keys. Another store can ingest such a file without decompressing,
// parsing, rebuilding or recompressing it. Cassandra's zero-copy streaming (CASSANDRA-14556) does the same.

// minWholeBytes is the smallest SSTable that is worth sending as a file.
const minWholeBytes = 128 << 10

// WholeSSTable is an SSTable of a Checkpoint whose keys no other SSTable affects.
type WholeSSTable struct {
	First, Last []byte // the smallest and largest keys
	SizeBytes   int64

	reader *sstable.Reader
}

// EachWholeSSTable calls visit for each whole SSTable within [from, to) in order. The argument is valid only during the
// call.
func (c *Checkpoint) EachWholeSSTable(from, to []byte, visit func(*WholeSSTable) error) error {
	levels, err := c.SSTables(pebble.WithKeyRangeFilter(from, to))
	if err != nil {
		return err
	}
	tables := slices.Concat(levels...)
	slices.SortFunc(tables, func(a, b pebble.SSTableInfo) int {
		return cockroachkvs.Compare(a.Smallest.UserKey, b.Smallest.UserKey)
	})
	for i := range tables {
		t := &tables[i]
		// If all keys have the same sequence number, none of them occurs twice.
		if t.Virtual || t.Size < minWholeBytes || t.SmallestSeqNum != t.LargestSeqNum ||
			t.Largest.IsExclusiveSentinel() || cockroachkvs.Compare(t.Smallest.UserKey, from) < 0 ||
			cockroachkvs.Compare(t.Largest.UserKey, to) >= 0 {
			continue
		}
		alone, err := c.liesAlone(t, tables)
		if err == nil && alone {
			err = c.read(t, func(r *sstable.Reader) error {
				if can, err := isIngestible(r); !can {
					return err
				}
				return visit(&WholeSSTable{
					First: t.Smallest.UserKey, Last: t.Largest.UserKey, SizeBytes: int64(t.Size), reader: r,
				})
			})
		}
		if pebble.IsCorruptionError(err) {
			c.engines.noteCorruption(fmt.Sprintf("%s or an overlapping SSTable", fileOf(t)), err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func fileOf(t *pebble.SSTableInfo) string { return t.BackingSSTNum.String() + ".sst" }

// read opens an SSTable for the duration of a call.
func (c *Checkpoint) read(t *pebble.SSTableInfo, use func(*sstable.Reader) error) error {
	return readTable(c.fs, c.fs.PathJoin(c.dir, fileOf(t)), c.engines.readerOptions(), use)
}

// readTable opens an SSTable for the duration of a call.
func readTable(fs vfs.FS, path string, o sstable.ReaderOptions, use func(*sstable.Reader) error) error {
	file, err := fs.Open(path)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(file)
	if err != nil {
		return errors.Join(err, file.Close())
	}
	r, err := sstable.NewReader(context.Background(), readable, o)
	if err != nil {
		return errors.Join(err, file.Close())
	}
	defer r.Close()
	return use(r)
}

// liesAlone reports whether no other SSTable has a key or tombstone within the bounds of t. Comparing bounds is not
// enough, because a flush of just two rows can span the whole key space.
func (c *Checkpoint) liesAlone(t *pebble.SSTableInfo, tables []pebble.SSTableInfo) (bool, error) {
	first, last := t.Smallest.UserKey, t.Largest.UserKey
	for i := range tables {
		other := &tables[i]
		if other == t || cockroachkvs.Compare(other.Largest.UserKey, first) < 0 ||
			cockroachkvs.Compare(last, other.Smallest.UserKey) < 0 {
			continue
		}
		var found bool
		err := c.read(other, func(r *sstable.Reader) (err error) {
			found, err = touches(r, first, last)
			return err
		})
		if found || err != nil {
			return false, err
		}
	}
	return true, nil
}

// touches reports whether an SSTable sets or deletes a key in [first, last].
func touches(r *sstable.Reader, first, last []byte) (bool, error) {
	points, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return false, err
	}
	point := points.SeekGE(first, 0)
	found := point != nil && cockroachkvs.Compare(point.K.UserKey, last) <= 0
	if err := cmp.Or(points.Error(), points.Close()); found || err != nil {
		return found, err
	}
	deletions, err := r.NewRawRangeDelIter(context.Background(), sstable.NoFragmentTransforms, sstable.NoReadEnv)
	if deletions == nil || err != nil {
		return false, err
	}
	defer deletions.Close()
	deletion, err := deletions.SeekGE(first)
	return deletion != nil && cockroachkvs.Compare(deletion.Start, last) <= 0, err
}

// isIngestible reports whether the keys of an SSTable, which all have the same sequence number, are stored with the
// number 0.
func isIngestible(r *sstable.Reader) (bool, error) {
	points, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return false, err
	}
	first := points.First()
	return first != nil && first.K.SeqNum() == 0, cmp.Or(points.Error(), points.Close())
}

// contentBlocks returns an SSTable's data, value, filter and properties blocks, in the order of the file.
func contentBlocks(layout *sstable.Layout) []block.Handle {
	blocks := append(layout.ValueBlock, layout.Properties)
	for _, data := range layout.Data {
		blocks = append(blocks, data.Handle)
	}
	for _, filter := range layout.Filter {
		blocks = append(blocks, filter.Handle)
	}
	slices.SortFunc(blocks, func(a, b block.Handle) int { return cmp.Compare(a.Offset, b.Offset) })
	return blocks
}

// CopyTo writes the SSTable's file to w. It verifies the block checksums, so that corruption does not spread to other
// stores.
func (t *WholeSSTable) CopyTo(w io.Writer) error {
	layout, err := t.reader.Layout() // This reads and verifies the index blocks.
	if err != nil {
		return err
	}
	file, copied := t.reader.BlockReader(), uint64(0)
	var content []byte
	copyUpTo := func(end uint64) error {
		content = slices.Grow(content[:0], int(end-copied))[:end-copied]
		if err := file.Readable().ReadAt(context.Background(), content, int64(copied)); err != nil {
			return err
		}
		copied = end
		_, err := w.Write(content)
		return err
	}
	for _, b := range contentBlocks(layout) {
		before := b.Offset - copied
		if err := copyUpTo(b.Offset + b.Length + block.TrailerLen); err != nil {
			return err
		}
		if err := block.ValidateChecksum(file.ChecksumType(), content[before:], b); err != nil {
			return err
		}
	}
	return copyUpTo(uint64(t.SizeBytes))
}
