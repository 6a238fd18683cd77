package access

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// A segment is an entry of a GIN index that stands for several rows with the same term:
//
//	key    /table/<id>/<index>/<column number><term><first primary key><random ID>
//	value  segmentTag, and for each further row in ascending order:
//	       uvarint length of the prefix shared with the row before, uvarint length of the rest, the rest
//
// Index builds and large inserts write segments. Updates and deletions leave them alone, because changing one would
// conflict with the writers of its other rows. A segment may therefore name rows that no longer have its term, until
// VACUUM removes them. The ID keeps a segment from replacing another that begins with the same row.
const (
	segmentTag     = 2
	segmentIDBytes = 8
	// segmentBytes is the size of a value at which a segment ends.
	segmentBytes = 1024
)

// UsesSegments reports whether an index can have segments.
func UsesSegments(ix *catalog.Index) bool { return ix.Method == "gin" }

// IsSegment reports whether the entry with a value is a segment. The entry's index must use segments.
func IsSegment(value []byte) bool { return len(value) > 0 && value[0] == segmentTag }

func errDamagedSegment() error {
	return pgerror.New(pgerror.DataCorrupted, "a segment of a GIN index is damaged").
		WithHint("Rebuild the index with REINDEX.")
}

// SegmentReader iterates over the rows of a segment in ascending order. A row is a primary key without the primary
// index's prefix.
type SegmentReader struct {
	row  []byte // empty at the end
	rest []byte
}

// Reset moves to the first row of a segment. afterTerm is the part of its key that follows the term. The reader keeps a
// reference to value. It fails with XX001 if the segment is damaged.
func (r *SegmentReader) Reset(afterTerm, value []byte) error {
	if len(afterTerm) <= segmentIDBytes {
		return errDamagedSegment()
	}
	r.row, r.rest = append(r.row[:0], afterTerm[:len(afterTerm)-segmentIDBytes]...), value[1:]
	return nil
}

// Valid reports whether the reader is at a row.
func (r *SegmentReader) Valid() bool { return len(r.row) > 0 }

// Row returns the current row, which is valid until the next call of Next.
func (r *SegmentReader) Row() []byte { return r.row }

// MaxRows returns an upper bound on the number of remaining rows, including the current one.
func (r *SegmentReader) MaxRows() int { return 1 + len(r.rest)/3 }

// Next moves to the next row. It fails with XX001 if the segment is damaged.
func (r *SegmentReader) Next() error {
	if len(r.rest) == 0 {
		r.row = r.row[:0]
		return nil
	}
	shared, n := binary.Uvarint(r.rest)
	length, m := binary.Uvarint(r.rest[max(n, 0):])
	if n <= 0 || m <= 0 || shared > uint64(len(r.row)) || length == 0 || length > uint64(len(r.rest)-n-m) {
		return errDamagedSegment()
	}
	end := n + m + int(length)
	r.row, r.rest = append(r.row[:shared], r.rest[n+m:end]...), r.rest[end:]
	return nil
}

// appendSegmentRow appends a row to the value of a segment whose last row is previous.
func appendSegmentRow(value, previous, row []byte) []byte {
	shared := 0
	for shared < len(previous) && shared < len(row)-1 && previous[shared] == row[shared] {
		shared++
	}
	value = binary.AppendUvarint(binary.AppendUvarint(value, uint64(shared)), uint64(len(row)-shared))
	return append(value, row[shared:]...)
}

// EachInSegment calls visit with the keys of the single entries that a segment stands for. They are valid only during
// the call. It fails with XX001 if the segment is damaged.
func (x *Index) EachInSegment(key, value []byte, visit func(entry []byte)) error {
	afterTerm, err := x.afterTerm(key)
	if err != nil {
		return err
	}
	var r SegmentReader
	term := len(key) - len(afterTerm)
	entry := slices.Clone(key[:term])
	for err = r.Reset(afterTerm, value); err == nil && r.Valid(); err = r.Next() {
		entry = append(entry[:term], r.Row()...)
		visit(entry)
	}
	return err
}

// PruneSegment removes the rows for whose single entry keep returns false. It returns the remaining segment in new
// memory, or nil if no row remains. The key changes if the first row is removed.
func (x *Index) PruneSegment(key, value []byte, keep func(entry []byte) bool) (newKey, newValue []byte, err error) {
	var previous []byte
	err = x.EachInSegment(key, value, func(entry []byte) {
		if !keep(entry) {
			return
		}
		row, _ := x.afterTerm(entry) // EachInSegment has decoded the same term.
		if newKey == nil {
			newKey, newValue = slices.Concat(entry, key[len(key)-segmentIDBytes:]), []byte{segmentTag}
		} else {
			newValue = appendSegmentRow(newValue, previous, row)
		}
		previous = append(previous[:0], row...)
	})
	return newKey, newValue, err
}

// Packer collects the entries of many new rows and combines those of each term into segments. It is not safe for
// concurrent use.
type Packer struct {
	index *Index
	// terms has the keys of the entries up to the primary key, and numbers has the position of each in terms.
	terms   []string
	numbers map[string]int32
	rows    []packedRow
	// rowKeys has the primary keys of all rows, and rowTerms the numbers of their terms.
	rowKeys   []byte
	rowTerms  []int32
	termBytes int
}

// packedRow locates a row in Packer.rowKeys and Packer.rowTerms.
type packedRow struct{ key, keyEnd, terms, termsEnd int32 }

// PackerBytes is the size at which a Packer should be flushed.
const PackerBytes = 16 << 20

// NewPacker returns a Packer for the index, or nil if the index does not use segments. The Packer shares the buffers of
// the Index.
func (x *Index) NewPacker() *Packer {
	if !UsesSegments(x.Index) {
		return nil
	}
	return &Packer{index: x}
}

// Add collects the entries of a row, as Index.Entries computes them.
func (p *Packer) Add(ctx *types.Context, row []types.Datum) error {
	x, first := p.index, len(p.rowTerms)
	if p.numbers == nil {
		p.numbers = map[string]int32{}
	}
	err := x.Entries(ctx, row, func(key, _ []byte) error {
		term := key[:len(key)-len(x.rowID())]
		number, known := p.numbers[string(term)]
		if !known {
			number = int32(len(p.terms))
			p.terms = append(p.terms, string(term))
			p.numbers[p.terms[number]], p.termBytes = number, p.termBytes+len(term)
		}
		p.rowTerms = append(p.rowTerms, number)
		return nil
	})
	if err != nil || len(p.rowTerms) == first {
		p.rowTerms = p.rowTerms[:first]
		return err
	}
	key := len(p.rowKeys)
	p.rowKeys = append(p.rowKeys, x.rowID()...)
	p.rows = append(p.rows, packedRow{int32(key), int32(len(p.rowKeys)), int32(first), int32(len(p.rowTerms))})
	return nil
}

// Bytes estimates the memory that the Packer holds, and that Flush will need. It is 0 if the Packer is empty.
func (p *Packer) Bytes() int {
	const perTerm, perRow, perEntry = 80, 16, 8
	return p.termBytes + perTerm*len(p.terms) + len(p.rowKeys) + perRow*len(p.rows) + perEntry*len(p.rowTerms)
}

// Reset discards the collected entries.
func (p *Packer) Reset() { *p = Packer{index: p.index} }

// Flush calls visit with the segments in key order, and empties the Packer. A row that shares a term with no other gets
// a single entry. The key and value are valid only during the call.
func (p *Packer) Flush(visit func(key, value []byte) error) error {
	defer p.Reset()
	lists := p.postingLists()
	slices.Sort(p.terms)
	id := rand.Uint64()
	var key, value []byte
	for _, term := range p.terms {
		for rows := lists[p.numbers[term]]; len(rows) > 0; {
			key, value = append(append(key[:0], term...), p.keyOf(p.rows[rows[0]])...), append(value[:0], segmentTag)
			n := 1
			for ; n < len(rows) && len(value) < segmentBytes; n++ {
				value = appendSegmentRow(value, p.keyOf(p.rows[rows[n-1]]), p.keyOf(p.rows[rows[n]]))
			}
			rows = rows[n:]
			if n == 1 {
				value = append(value[:0], invertedValue...)
			} else {
				key = binary.BigEndian.AppendUint64(key, id)
			}
			if err := visit(key, value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *Packer) keyOf(r packedRow) []byte { return p.rowKeys[r.key:r.keyEnd] }

// postingLists sorts the rows, and returns for each term number the positions of its rows in ascending order.
func (p *Packer) postingLists() [][]int32 {
	slices.SortFunc(p.rows, func(a, b packedRow) int { return bytes.Compare(p.keyOf(a), p.keyOf(b)) })
	counts := make([]int32, len(p.terms))
	for _, number := range p.rowTerms {
		counts[number]++
	}
	lists, free := make([][]int32, len(p.terms)), make([]int32, len(p.rowTerms))
	for number, count := range counts {
		lists[number], free = free[:0:count], free[count:]
	}
	for i, r := range p.rows {
		for _, number := range p.rowTerms[r.terms:r.termsEnd] {
			lists[number] = append(lists[number], int32(i))
		}
	}
	return lists
}
