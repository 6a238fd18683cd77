package engine

import (
	"context"
	"io"

	"github.com/cockroachdb/pebble/v2"
)

// State is the state engine, which holds the applied data of all ranges.
//
// It does not embed Pebble's DB, because each write must maintain the row cache. For the same reason, a batch must be
// written with State.Commit, and `make lint` rejects a call of the batch's own Commit. Concurrent writes must not touch
// the same key.
type State struct {
	db   *pebble.DB
	rows *rowCache
}

// Commit writes a batch. It is not durable until the next flush.
func (s *State) Commit(b *pebble.Batch) error {
	return s.rows.write(b, func() error { return s.db.Apply(b, pebble.NoSync) })
}

// Set writes one key-value pair.
func (s *State) Set(key, value []byte, o *pebble.WriteOptions) error {
	return s.rows.writeAny(func() error { return s.db.Set(key, value, o) })
}

// Delete deletes one key.
func (s *State) Delete(key []byte, o *pebble.WriteOptions) error {
	return s.rows.writeAny(func() error { return s.db.Delete(key, o) })
}

// DeleteRange deletes the keys in [start, end).
func (s *State) DeleteRange(start, end []byte, o *pebble.WriteOptions) error {
	return s.rows.writeAny(func() error { return s.db.DeleteRange(start, end, o) })
}

// Ingest durably adds SSTables, and removes their files.
func (s *State) Ingest(ctx context.Context, paths []string) error {
	return s.rows.writeAny(func() error { return s.db.Ingest(ctx, paths) })
}

// Excise removes a span from the SSTables.
func (s *State) Excise(ctx context.Context, span pebble.KeyRange) error {
	return s.rows.writeAny(func() error { return s.db.Excise(ctx, span) })
}

// IngestAndExcise combines Excise and Ingest atomically.
func (s *State) IngestAndExcise(
	ctx context.Context, paths []string, shared []pebble.SharedSSTMeta, external []pebble.ExternalFile,
	span pebble.KeyRange,
) (stats pebble.IngestOperationStats, err error) {
	err = s.rows.writeAny(func() error {
		stats, err = s.db.IngestAndExcise(ctx, paths, shared, external, span)
		return err
	})
	return stats, err
}

// The remaining methods change no data, and behave like those of pebble.DB.

// Get implements Reader.
func (s *State) Get(key []byte) ([]byte, io.Closer, error) { return s.db.Get(key) }

// NewIter implements Reader.
func (s *State) NewIter(o *pebble.IterOptions) (*pebble.Iterator, error) { return s.db.NewIter(o) }

// NewIterWithContext implements Reader.
func (s *State) NewIterWithContext(ctx context.Context, o *pebble.IterOptions) (*pebble.Iterator, error) {
	return s.db.NewIterWithContext(ctx, o)
}

// Close implements Reader. Only Engines.Close may call it.
func (s *State) Close() error { return s.db.Close() }

// NewBatch returns an empty batch for Commit.
func (s *State) NewBatch() *pebble.Batch { return s.db.NewBatch() }

// NewIndexedBatch is like NewBatch, but the batch can also be read, as an overlay on the engine.
func (s *State) NewIndexedBatch() *pebble.Batch { return s.db.NewIndexedBatch() }

// NewSnapshot returns a view of the current data.
func (s *State) NewSnapshot() *pebble.Snapshot { return s.db.NewSnapshot() }

// NewEventuallyFileOnlySnapshot returns a view of some spans that does not keep compactions from dropping old data.
func (s *State) NewEventuallyFileOnlySnapshot(spans []pebble.KeyRange) *pebble.EventuallyFileOnlySnapshot {
	return s.db.NewEventuallyFileOnlySnapshot(spans)
}

// Flush makes all earlier writes durable.
func (s *State) Flush() error { return s.db.Flush() }

// AsyncFlush starts a flush, and returns a channel that is closed at its end.
func (s *State) AsyncFlush() (<-chan struct{}, error) { return s.db.AsyncFlush() }

// Compact compacts the SSTables between two engine keys.
func (s *State) Compact(ctx context.Context, start, end []byte, parallelize bool) error {
	return s.db.Compact(ctx, start, end, parallelize)
}

// SSTables describes the SSTables of each level.
func (s *State) SSTables(options ...pebble.SSTablesOption) ([][]pebble.SSTableInfo, error) {
	return s.db.SSTables(options...)
}

// EstimateDiskUsage estimates the bytes that SSTables take between two engine keys.
func (s *State) EstimateDiskUsage(start, end []byte) (uint64, error) {
	return s.db.EstimateDiskUsage(start, end)
}

// Metrics returns Pebble's current metrics.
func (s *State) Metrics() *pebble.Metrics { return s.db.Metrics() }
