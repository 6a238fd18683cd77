package txn

import (
	"bytes"
	"context"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Part is a sampled key span.
type Part struct {
	kvpb.Span
	// Bytes is the span's approximate size on disk, and Weight is the number of similar spans that it represents.
	Bytes  int64
	Weight float64
}

// Sample returns the size of a span on disk in bytes, and a sample of small parts of the span. The parameter space is
// the sampling interval: one part is chosen per that many bytes, and none if it is 0. A part is chosen with a
// probability proportional to its size, and the choice is repeatable while the data is unchanged. Sample reads no rows.
// The errors are those of kv.Router.Send.
func (db *DB) Sample(ctx context.Context, span kvpb.Span, space int64) (parts []Part, size int64, err error) {
	for key := span.Key; bytes.Compare(key, span.EndKey) < 0; {
		response, err := db.config.Sender.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{kvpb.SampleRequest(kvpb.Span{Key: key, EndKey: span.EndKey}, space)},
		})
		if err != nil {
			return nil, 0, err
		}
		found := &response.Responses[0]
		size += found.Int
		if len(response.Ranges) == 0 || !response.Ranges[0].Descriptor.Contains(key) {
			return nil, 0, &kvpb.RequestError{Message: "a sample response lacks the range's end key"}
		}
		end := response.Ranges[0].Descriptor.Bounds().SpanEnd(key)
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
			// A part is chosen with a probability proportional to its size, so weight it by the inverse.
			p.Weight = float64(space) / float64(max(p.Bytes, 1))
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
