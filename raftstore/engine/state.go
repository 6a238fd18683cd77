package engine

import (
	"context"

	"github.com/cockroachdb/pebble/v2"
)

// State is the state engine, which holds the applied data of all ranges.
//
// All writes must use the methods in this file, because they maintain the row cache. In particular, a batch must be
// written with State.Commit and not with its own Commit. Concurrent writes must not touch the same key.
type State struct {
	*pebble.DB
	rows *rowCache
}

// Commit writes a batch. It is not durable until the next flush.
func (s *State) Commit(b *pebble.Batch) error { return s.Apply(b, pebble.NoSync) }

// Apply implements pebble.Writer.
func (s *State) Apply(b *pebble.Batch, o *pebble.WriteOptions) error {
	return s.rows.write(b, func() error { return s.DB.Apply(b, o) })
}

// Set implements pebble.Writer.
func (s *State) Set(key, value []byte, o *pebble.WriteOptions) error {
	return s.rows.writeAny(func() error { return s.DB.Set(key, value, o) })
}

// Delete implements pebble.Writer.
func (s *State) Delete(key []byte, o *pebble.WriteOptions) error {
	return s.rows.writeAny(func() error { return s.DB.Delete(key, o) })
}

// DeleteRange implements pebble.Writer.
func (s *State) DeleteRange(start, end []byte, o *pebble.WriteOptions) error {
	return s.rows.writeAny(func() error { return s.DB.DeleteRange(start, end, o) })
}

// Ingest durably adds SSTables, and removes their files.
func (s *State) Ingest(ctx context.Context, paths []string) error {
	return s.rows.writeAny(func() error { return s.DB.Ingest(ctx, paths) })
}

// Excise removes a span from the SSTables.
func (s *State) Excise(ctx context.Context, span pebble.KeyRange) error {
	return s.rows.writeAny(func() error { return s.DB.Excise(ctx, span) })
}

// IngestAndExcise combines Excise and Ingest atomically.
func (s *State) IngestAndExcise(
	ctx context.Context, paths []string, shared []pebble.SharedSSTMeta, external []pebble.ExternalFile,
	span pebble.KeyRange,
) (stats pebble.IngestOperationStats, err error) {
	err = s.rows.writeAny(func() error {
		stats, err = s.DB.IngestAndExcise(ctx, paths, shared, external, span)
		return err
	})
	return stats, err
}
