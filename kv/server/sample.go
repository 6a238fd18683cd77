package server

import (
	"context"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// samplePart is the uncompressed size in bytes of the key spans that Sample picks.
const samplePart = 64 << 10

// sample evaluates a Sample request, which picks random key spans for table statistics.
func (s *Server) sample(ctx context.Context, r *replica, q *kvpb.Request, a *kvpb.Response) error {
	d := r.raft.Descriptor()
	start, end := q.Key, q.Value
	if limit := d.Bounds().SpanEnd(start); len(end) == 0 || string(end) > string(limit) {
		end = limit
	}
	if string(start) >= string(end) {
		return malformed("a sample of an empty span")
	}
	stats := r.raft.Statistics()
	rangeBytes := uint64(max(stats.KeyBytes+stats.ValueBytes, 0))
	whole := string(start) == string(d.Start) && string(end) == string(d.End)
	usage := s.Engines.State.SpanUsage
	if whole && rangeBytes <= samplePart {
		// The range is a single part. Pebble's estimate would be slow and would only return the size of the enclosing
		// block.
		usage = func(_, _ []byte) (uint64, error) { return rangeBytes, nil }
	} else if err := s.Engines.FlushMost(ctx); err != nil { // Pebble's size estimates ignore the memtables.
		return err
	}
	size, err := usage(start, end)
	if err != nil {
		return err
	}
	a.Int = int64(size)
	interval := q.SampleInterval()
	if interval <= 0 {
		return nil
	}
	onDisk := a.Int
	if !whole {
		if onDisk, err = s.Engines.State.DiskUsage(d.Bounds()); err != nil {
			return err
		}
	}
	compressed := float64(onDisk) / float64(max(rangeBytes, 1))
	part := max(1024, uint64(samplePart*min(compressed, 1)))
	if uint64(interval) < 2*part {
		a.Found = true
		return nil
	}
	parts, err := mvcc.Sample(usage, start, end, part, uint64(interval))
	if err != nil {
		return err
	}
	for _, p := range parts {
		a.Rows = append(a.Rows, kvpb.KeyValue{
			Key: p.Start, Value: append(binary.BigEndian.AppendUint64(nil, p.Bytes), p.End...),
		})
	}
	return nil
}
