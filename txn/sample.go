package txn

import (
	"bytes"
	"context"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// Part is a span of keys that stands for others.
type Part struct {
	kvpb.Span
	// Bytes is the part's size on disk, roughly, Weight how many parts like it it stands
	// for.
	Bytes  int64
	Weight float64
}

// CanSample reports whether all nodes understand Sample.
func (db *DB) CanSample() bool { return db.config.Version.Active(version.Sampling) }

// Sample returns the size of a span on disk, in bytes, and one small part of it for each
// space of them; none where space is 0. A part's chance to be returned is proportional to
// its size, but the same is returned as long as nothing changes. It reads none of the rows.
func (db *DB) Sample(ctx context.Context, span kvpb.Span, space int64) (parts []Part, size int64, err error) {
	for key := span.Key; bytes.Compare(key, span.EndKey) < 0; {
		response, err := db.config.Sender.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{{Kind: kvpb.Sample, Key: key, Value: span.EndKey, Delta: space}},
		})
		if err != nil {
			return nil, 0, err
		}
		found := &response.Responses[0]
		size += found.Int
		if len(response.Ranges) == 0 || bytes.Compare(response.Ranges[0].Descriptor.End, key) <= 0 {
			return nil, 0, &kvpb.RequestError{Message: "a sample of a range that does not say where it ends"}
		}
		end := response.Ranges[0].Descriptor.End
		if bytes.Compare(end, span.EndKey) > 0 {
			end = span.EndKey
		}
		if found.Found {
			parts = append(parts, Part{Span: kvpb.Span{Key: key, EndKey: end}, Bytes: found.Int, Weight: 1})
		}
		for _, row := range found.Rows {
			if len(row.Value) < 8 {
				return nil, 0, &kvpb.RequestError{Message: "a part of a sample without a size"}
			}
			p := Part{
				Span: kvpb.Span{Key: row.Key, EndKey: row.Value[8:]}, Bytes: int64(binary.BigEndian.Uint64(row.Value)),
			}
			p.Weight = float64(space) / float64(max(p.Bytes, 1)) // large ones are picked more often
			if n := len(parts); n > 0 && bytes.Equal(parts[n-1].Key, p.Key) {
				parts[n-1].Weight += p.Weight
				continue
			}
			parts = append(parts, p)
		}
		key = end
	}
	return parts, size, nil
}
