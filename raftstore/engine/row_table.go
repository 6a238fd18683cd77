package engine

import (
	"bytes"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/hlc"
)

// rowTable stores one shard of the row cache. Records are appended to a ring of segments, and a full ring evicts its
// oldest segment, so a hot row costs one seek for each turn. Neither the records nor the index hold pointers that the
// garbage collector would have to follow. Of two keys with the same hash, only the later one is kept.
//
// A rowTable is not safe for concurrent use.
type rowTable struct {
	index    map[uint32]rowPosition // by hash
	segments []rowSegment
	current  int // the segment that is being filled

	segmentBytes, maxSegments int
	reserve                   func(bytes int) (release func())
}

type rowPosition struct{ segment, offset uint16 }

type rowSegment struct {
	records []byte
	release func()
}

// A record consists of a header with fields at these offsets, the key, the value, and padding.
const (
	rowHash        = 0
	rowWallTime    = 4
	rowLogical     = 12
	rowRecordBytes = 16
	rowKeyBytes    = 18
	rowValueBytes  = 20
	rowHeaderBytes = 22
)

const (
	// rowPadding lets a value grow a little in place.
	rowPadding = 8
	// rowOverhead is the memory that is reserved for each byte of a segment. The rest is an allowance for the index,
	// and for the garbage that Go permits in proportion to the live heap.
	rowOverhead = 2
	// Segments are small enough for a rowPosition, and a ring has at least minRowSegments of them.
	maxRowSegmentBytes, minRowSegments, maxRowSegments = 32 << 10, 4, 1 << 16
)

func newRowTable(limitBytes int64, reserve func(bytes int) (release func())) rowTable {
	limitBytes /= rowOverhead
	size := max(min(limitBytes/minRowSegments, maxRowSegmentBytes), 1)
	return rowTable{segmentBytes: int(size), maxSegments: int(min(limitBytes/size, maxRowSegments)), reserve: reserve}
}

func (t *rowTable) reservedBytes() int64 {
	return int64(len(t.segments) * t.segmentBytes * rowOverhead)
}

func rowLength(record []byte, field int) int { return int(binary.LittleEndian.Uint16(record[field:])) }

// record returns the record for a hash, or nil.
func (t *rowTable) record(hash uint32) []byte {
	p, ok := t.index[hash]
	if !ok {
		return nil
	}
	record := t.segments[p.segment].records[p.offset:]
	return record[:rowLength(record, rowRecordBytes)]
}

// get returns the row of a key. Its value is valid until the table changes.
func (t *rowTable) get(hash uint32, key []byte) (Row, bool) {
	record := t.record(hash)
	if record == nil || !bytes.Equal(record[rowHeaderBytes:][:rowLength(record, rowKeyBytes)], key) {
		return Row{}, false
	}
	at := hlc.Timestamp{
		WallTime: int64(binary.LittleEndian.Uint64(record[rowWallTime:])),
		Logical:  int32(binary.LittleEndian.Uint32(record[rowLogical:])),
	}
	return Row{at, record[rowHeaderBytes+len(key):][:rowLength(record, rowValueBytes)]}, true
}

// put sets the row of a key, or removes the key if the row would fill more than a quarter of a segment.
func (t *rowTable) put(hash uint32, key []byte, row Row) {
	size := rowHeaderBytes + len(key) + len(row.Value)
	if size > t.segmentBytes/4 {
		t.remove(hash)
		return
	}
	record := t.record(hash)
	if len(record) < size {
		record = t.allocate(hash, size+rowPadding)
	}
	binary.LittleEndian.PutUint64(record[rowWallTime:], uint64(row.Timestamp.WallTime))
	binary.LittleEndian.PutUint32(record[rowLogical:], uint32(row.Timestamp.Logical))
	binary.LittleEndian.PutUint16(record[rowKeyBytes:], uint16(len(key)))
	binary.LittleEndian.PutUint16(record[rowValueBytes:], uint16(len(row.Value)))
	copy(record[rowHeaderBytes:], key)
	copy(record[rowHeaderBytes+len(key):], row.Value)
}

func (t *rowTable) remove(hash uint32) { delete(t.index, hash) }

// allocate appends a record of the given size for a hash.
func (t *rowTable) allocate(hash uint32, size int) []byte {
	if t.index == nil {
		t.index = map[uint32]rowPosition{}
	}
	if len(t.segments) == 0 || len(t.segments[t.current].records)+size > t.segmentBytes {
		t.advance()
	}
	s := &t.segments[t.current]
	offset := len(s.records)
	s.records = s.records[:offset+size]
	t.index[hash] = rowPosition{uint16(t.current), uint16(offset)}
	record := s.records[offset:]
	binary.LittleEndian.PutUint32(record[rowHash:], hash)
	binary.LittleEndian.PutUint16(record[rowRecordBytes:], uint16(size))
	return record
}

// advance makes an empty segment the current one.
func (t *rowTable) advance() {
	if len(t.segments) < t.maxSegments {
		t.current = len(t.segments)
		release := t.reserve(t.segmentBytes * rowOverhead)
		t.segments = append(t.segments, rowSegment{make([]byte, 0, t.segmentBytes), release})
		return
	}
	t.current = (t.current + 1) % len(t.segments)
	s := &t.segments[t.current]
	for offset := 0; offset < len(s.records); offset += rowLength(s.records[offset:], rowRecordBytes) {
		hash := binary.LittleEndian.Uint32(s.records[offset+rowHash:])
		if int(t.index[hash].segment) == t.current {
			t.remove(hash)
		}
	}
	s.records = s.records[:0]
}

// clear removes all rows and returns their memory.
func (t *rowTable) clear() {
	for _, s := range t.segments {
		s.release()
	}
	t.index, t.segments = nil, nil
}
