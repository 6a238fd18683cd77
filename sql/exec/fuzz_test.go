package exec

import (
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// FuzzChunk checks that rows from another node cause no panic, even if their checksum is right.
func FuzzChunk(f *testing.F) {
	ts := []*types.T{
		types.Int8, types.Float8, types.Text, types.Numeric, types.Interval, types.Record,
		types.ArrayTypeOf(types.Record),
	}
	for i := range ts {
		f.Add(uint8(i), uint16(2), []byte{0, 1, 1, 1, 0, 0, 0})
		f.Add(uint8(i), uint16(1), []byte{0, 6, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0x7f})
	}
	f.Fuzz(func(_ *testing.T, which uint8, rows uint16, body []byte) {
		column := ts[int(which)%len(ts):][:1]
		header := []uint32{uint32(chunkHeader + len(body)), uint32(rows), crc32.Checksum(body, castagnoli)}
		chunk, _ := binary.Append(nil, binary.LittleEndian, header)
		r := resultReader{chunks: append(chunk, body...), page: newRowStore(nil, column)}
		_ = r.next(vector.NewBatch(column))
	})
}

// FuzzFragment checks that the envelope and the fragment of another node cause no panic when they are decoded.
func FuzzFragment(f *testing.F) {
	f.Add((&fragment{Version: fragmentVersion, Filter: []*expression{{}}, BloomFilters: []bloomFilter{{}}}).marshal())
	envelope, _ := encodeEnvelope(&message{Version: fragmentVersion}, nil)
	f.Add(envelope)
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = decodeEnvelope(b, new(message))
		_, _ = decodeEnvelope(b, new(stageResult))
		replaceRows(t.Context(), b, &kvpb.Response{Rows: []kvpb.KeyValue{{}}})
	})
}
