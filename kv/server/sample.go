package server

import (
	"context"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// samplePart is the size in bytes of the parts that Sample picks, before compression.
const samplePart = 64 << 10

// sample answers a kvpb.Sample.
func (s *Server) sample(ctx context.Context, r *replica, q *kvpb.Request, a *kvpb.Response) error {
	d := r.raft.Descriptor()
	start, end := q.Key, q.Value
	if len(end) == 0 || string(end) > string(d.End) {
		end = d.End
	}
	if string(start) >= string(end) {
		return malformed("a sample of an empty span")
	}
	// What is in memory only has no size yet.
	if err := s.Engines.FlushMost(ctx); err != nil {
		return err
	}
	usage := mvcc.DiskUsage(s.Engines.State)
	size, err := usage(start, end)
	if err != nil {
		return err
	}
	a.Int = int64(size)
	if q.Delta <= 0 {
		return nil
	}
	whole, err := usage(d.Start, d.End)
	if err != nil {
		return err
	}
	stats := r.raft.Statistics()
	compressed := float64(whole) / float64(max(stats.KeyBytes+stats.ValueBytes, 1))
	part := max(1024, uint64(samplePart*min(compressed, 1)))
	if uint64(q.Delta) < 2*part {
		a.Found = true
		return nil
	}
	parts, err := mvcc.Sample(usage, start, end, part, uint64(q.Delta))
	if err != nil {
		return err
	}
	for _, p := range parts {
		a.Rows = append(a.Rows, kvpb.KeyValue{Key: p.Start, Value: append(binary.BigEndian.AppendUint64(nil, p.Bytes), p.End...)})
	}
	return nil
}
