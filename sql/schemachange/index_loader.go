package schemachange

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// indexLoader ingests the entries of rows into one index. It combines them into segments if the index uses those.
type indexLoader struct {
	index  *access.Index
	types  *types.Context
	loader *txn.Loader
	chunks *txn.Loader    // for large values; nil unless the index is a primary one
	packer *access.Packer // may be nil
	// reserved is the memory that the packer may use, in bytes.
	reserved int64
}

// packerStep is the amount by which an indexLoader reserves memory for its packer.
const packerStep = 256 << 10

// readAt sets the timestamp at which the following rows were read.
func (l *indexLoader) readAt(ts hlc.Timestamp) {
	if l.packer == nil || l.packer.Bytes() == 0 { // Otherwise the loader has yet to see rows that were read earlier.
		l.loader.ReadAt(ts)
	}
}

func (l *indexLoader) add(ctx context.Context, row []types.Datum) error {
	if !l.index.HasEntryFor(row) {
		return nil
	}
	add := func(key, value []byte) error {
		if l.chunks != nil && bytes.HasPrefix(key, l.index.LargePrefix()) {
			return l.chunks.Add(ctx, key, value)
		}
		return l.loader.Add(ctx, key, value)
	}
	if err := l.index.Record(row, add); err != nil {
		return err
	}
	if l.packer == nil {
		return l.index.Entries(l.types, row, add)
	}
	if err := l.packer.Add(l.types, row); err != nil {
		return err
	}
	for int64(l.packer.Bytes()) > l.reserved {
		if budget := l.types.Budget; l.reserved >= access.PackerBytes || (budget != nil &&
			budget.Grow(packerStep) != nil) {
			return l.flushPacker(ctx)
		}
		l.reserved += packerStep
	}
	return nil
}

func (l *indexLoader) flushPacker(ctx context.Context) error {
	return l.packer.Flush(func(key, value []byte) error { return l.loader.Add(ctx, key, value) })
}

// finish waits until all entries have been ingested.
func (l *indexLoader) finish(ctx context.Context) error {
	if l.packer != nil {
		if err := l.flushPacker(ctx); err != nil {
			return err
		}
	}
	if l.chunks != nil {
		if err := l.chunks.Finish(ctx); err != nil {
			return err
		}
	}
	return l.loader.Finish(ctx)
}

// close releases the loader's memory.
func (l *indexLoader) close() {
	l.loader.Close()
	if l.chunks != nil {
		l.chunks.Close()
	}
	if l.types.Budget != nil {
		l.types.Budget.Shrink(l.reserved)
	}
}
