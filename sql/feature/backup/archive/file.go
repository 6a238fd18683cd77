package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"sort"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// File describes a data file. Its versions are sorted by key, and those of one key from the newest to the oldest. A
// version without a timestamp belongs to a snapshot, and a nil value is a deletion.
//
// In a block, a version is five unsigned varints followed by the end of the key and the value. The numbers are the
// length of the prefix that the key shares with the previous one, the length of the rest, the length of the value plus
// one (0 for a deletion), and the two parts of the timestamp.
type File struct {
	Trailer
	First []byte `json:"first"`
	Last  []byte `json:"last"`
	// Bytes is the size of the keys and values before compression.
	Bytes int64 `json:"bytes"`
}

// indexEntry is an element of a data file's trailer.
type indexEntry struct {
	Block
	Last []byte `json:"last"`
}

// blockBytes is the size of a block before compression. A reader holds one block at a time.
const blockBytes = 1 << 20

// Writer builds a data file in memory. It is not safe for concurrent use.
type Writer struct {
	out   blockWriter
	file  File
	entry []byte // scratch space
	index []indexEntry
}

// NewWriter begins a data file of the backup with an ID.
func (a Archive) NewWriter(id string) *Writer {
	return &Writer{out: blockWriter{archive: a, name: newFileName(id)}}
}

// Add appends a version, which must sort after the previous one.
func (w *Writer) Add(v kvpb.KeyValue) error {
	if w.file.First == nil {
		w.file.First = bytes.Clone(v.Key)
	}
	shared, last := 0, w.file.Last
	for w.out.pending > 0 && shared < min(len(last), len(v.Key)) && last[shared] == v.Key[shared] {
		shared++
	}
	size := uint64(len(v.Value))
	if v.Value != nil {
		size++
	}
	w.entry = w.entry[:0]
	for _, n := range [...]uint64{
		uint64(shared), uint64(len(v.Key) - shared), size, uint64(v.Timestamp.WallTime), uint64(v.Timestamp.Logical),
	} {
		w.entry = binary.AppendUvarint(w.entry, n)
	}
	w.entry = append(append(w.entry, v.Key[shared:]...), v.Value...)
	w.file.Last = append(last[:shared], v.Key[shared:]...)
	w.file.Bytes += int64(len(v.Key) + len(v.Value))
	if err := w.out.write(w.entry); err != nil || w.out.pending < blockBytes {
		return err
	}
	return w.endBlock()
}

// Bytes returns the size of the keys and values so far.
func (w *Writer) Bytes() int64 { return w.file.Bytes }

// Memory returns the number of bytes that the writer holds.
func (w *Writer) Memory() int64 { return int64(len(w.out.data) + cap(w.entry) + w.out.pending) }

func (w *Writer) endBlock() (err error) {
	if w.out.pending == 0 {
		return nil
	}
	entry := indexEntry{Last: bytes.Clone(w.file.Last)}
	entry.Block, err = w.out.endBlock()
	w.index = append(w.index, entry)
	return err
}

// Finish stores the file.
func (w *Writer) Finish(ctx context.Context) (_ File, err error) {
	if err = w.endBlock(); err == nil {
		w.file.Trailer, err = w.out.finish(ctx, w.index)
	}
	return w.file, err
}

// Reader iterates over a data file. It is not safe for concurrent use.
type Reader struct {
	// Version is the current version, which is valid until the reader moves. Its Key is nil at the end of the file.
	Version kvpb.KeyValue

	archive     Archive
	name        string
	index       []indexEntry // the blocks after the current one
	block, rest []byte
}

// NewReader returns a reader at the first version whose key is at least from.
func (a Archive) NewReader(ctx context.Context, f File, from []byte) (*Reader, error) {
	r := &Reader{archive: a, name: f.Name}
	if err := a.readTrailer(ctx, f.Trailer, &r.index); err != nil {
		return nil, err
	}
	r.index = r.index[sort.Search(len(r.index), func(i int) bool { return bytes.Compare(r.index[i].Last, from) >= 0 }):]
	for {
		if err := r.Next(ctx); err != nil || r.Version.Key == nil || bytes.Compare(r.Version.Key, from) >= 0 {
			return r, err
		}
	}
}

// Next moves to the next version.
func (r *Reader) Next(ctx context.Context) (err error) {
	if len(r.rest) == 0 {
		if len(r.index) == 0 {
			r.Version = kvpb.KeyValue{}
			return nil
		}
		if r.block, err = r.archive.readBlock(ctx, r.name, r.index[0].Block, r.block); err != nil {
			return err
		}
		r.rest, r.index = r.block, r.index[1:]
	}
	var numbers [5]uint64
	for i := range numbers {
		var n int
		numbers[i], n = binary.Uvarint(r.rest)
		if n <= 0 {
			return r.archive.damaged(r.name, "is malformed")
		}
		r.rest = r.rest[n:]
	}
	v, left := &r.Version, uint64(len(r.rest))
	shared, own, size := numbers[0], numbers[1], max(numbers[2], 1)-1
	if shared > uint64(len(v.Key)) || own > left || size > left-own || shared+own == 0 {
		return r.archive.damaged(r.name, "is malformed")
	}
	v.Key, v.Value = append(v.Key[:shared], r.rest[:own]...), nil
	if numbers[2] != 0 {
		v.Value = r.rest[own : own+size]
	}
	v.Timestamp, r.rest = hlc.Timestamp{WallTime: int64(numbers[3]), Logical: int32(numbers[4])}, r.rest[own+size:]
	return nil
}

// Each calls visit for all versions of a file. They are valid only during the call.
func (a Archive) Each(ctx context.Context, f File, visit func(kvpb.KeyValue) error) error {
	r, err := a.NewReader(ctx, f, nil)
	for ; err == nil && r.Version.Key != nil; err = r.Next(ctx) {
		if err := visit(r.Version); err != nil {
			return err
		}
	}
	return err
}
