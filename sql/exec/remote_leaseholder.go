package exec

import (
	"context"
	"encoding/binary"
	"sync"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
	"github.com/cairndb/cairn/txn"
)

// Sender carries out batches on the ranges of this node: a kv.Sender.
type Sender interface {
	Send(context.Context, *kvpb.BatchRequest) (*kvpb.BatchResponse, error)
}

// Leaseholder answers other nodes' batches as the Sender below it does, but that the rows
// of scans which have a program go through that before they leave:
//
//	gateway: scan ── program ──→ Leaseholder → ranges
//	              ←── block ───              ← rows
//
// By then the reads are done, with all that must hold for them. Where a program can't be
// carried out, fails, or makes more bytes than it saves, the rows go as they are: who has
// sent it works on them himself, and has the error that belongs there. It is safe for
// concurrent use.
type Leaseholder struct {
	ranges  Sender
	buffers sync.Pool // of *kvpb.Buffer
}

// NewLeaseholder returns a Leaseholder over this node's ranges.
func NewLeaseholder(ranges Sender) *Leaseholder { return &Leaseholder{ranges: ranges} }

// programMemory bounds what one program may keep beside its rows.
const programMemory = 4 * pageBytes

// Send implements kv.Sender.
func (l *Leaseholder) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	programs := false
	for i := range b.Requests {
		if q := &b.Requests[i]; len(q.Fragment) > 0 {
			programs = true
			if q.Buffer, _ = l.buffers.Get().(*kvpb.Buffer); q.Buffer == nil {
				q.Buffer = &kvpb.Buffer{}
			}
		}
	}
	response, err := l.ranges.Send(ctx, b)
	if err != nil || !programs {
		return response, err
	}
	for i := range b.Requests {
		q, a := &b.Requests[i], &response.Responses[i]
		if len(q.Fragment) > 0 && replaceRows(ctx, q.Fragment, a) {
			l.buffers.Put(q.Buffer)
		}
	}
	return response, nil
}

// replaceRows makes the rows of an answer a block, if that works and is worth it.
func replaceRows(ctx context.Context, program []byte, a *kvpb.Response) bool {
	if len(a.Rows) == 0 {
		return false
	}
	bytes := int64(0)
	for k := range a.Rows {
		bytes += int64(len(a.Rows[k].Key) + len(a.Rows[k].Value))
	}
	block, err := runProgram(ctx, program, a.Rows)
	if err != nil || int64(len(block)) >= bytes {
		return false
	}
	a.FragmentResult, a.Int, a.NumKeys, a.Rows = block, bytes, int64(len(a.Rows)), nil
	return true
}

// foundRows is the Transaction of a program: whatever is scanned, they are found.
type foundRows []kvpb.KeyValue

func (f *foundRows) Step() {}

func (f *foundRows) View() txn.View { return txn.View{} }

func (f *foundRows) Modified(context.Context, txn.View, [][]byte) ([]bool, error) { return nil, nil }

func (f *foundRows) Send(context.Context, *txn.Batch) ([]kvpb.Response, error) {
	rows := *f
	*f = nil
	return []kvpb.Response{{Rows: rows}}, nil
}

// runProgram returns what a program makes of rows, as a block: how many numbers follow, those of
// the rows that its scan and each stage have yielded, and chunks.
func runProgram(ctx context.Context, raw []byte, found foundRows) ([]byte, error) {
	p, err := readProgram(raw)
	if err != nil {
		return nil, err
	}
	plan, below, err := p.plan()
	if err != nil {
		return nil, err
	}
	memory := NewMemory(programMemory, nil)
	env := &Env{Txn: &found, Types: &types.Context{Ctx: ctx, Budget: memory}, Memory: memory, Statistics: true}
	q, err := Build(ctx, env, plan)
	if err != nil {
		return nil, err
	}
	defer func() { _ = q.Close() }()
	if err := q.Open(ctx); err != nil {
		return nil, err
	}
	q.prepared.stats[below[0]].op.(*scan).sieves = p.Sieves
	rows := newRowStore(q.prepared.rt, q.prepared.types)
	defer rows.reset()
	chunks := []byte{}
	for {
		b, err := q.Next(ctx)
		if err != nil {
			return nil, err
		}
		if b == nil {
			break
		}
		rows.appendBatch(b)
		if err := rows.charge(); err != nil {
			return nil, err
		}
		chunks = appendChunks(chunks, rows)
		rows.reset()
	}
	counts := binary.AppendUvarint(nil, uint64(len(below)))
	for _, n := range below {
		counts = binary.AppendUvarint(counts, uint64(q.Actual(n).Rows))
	}
	return append(counts, chunks...), nil
}

// block reads the answer to a program.
type block struct {
	yielded []int64 // rows of the scan and the stages that it was made by
	chunks  []byte
	page    *rowStore
	file    tempFile
}

// start takes a block.
func (b *block) start(raw []byte) error {
	counts, n := binary.Uvarint(raw)
	for b.yielded = b.yielded[:0]; n > 0 && counts > 0; counts-- {
		raw = raw[n:]
		var rows uint64
		rows, n = binary.Uvarint(raw)
		b.yielded = append(b.yielded, int64(rows))
	}
	if n <= 0 {
		return damagedBlock()
	}
	b.chunks = raw[n:]
	return nil
}

// next fills a batch with the rows of the next of chunks, which must not be empty.
func (b *block) next(out *vector.Batch) error {
	if len(b.chunks) < chunkHeader {
		return damagedBlock()
	}
	length, n := binary.LittleEndian.Uint32(b.chunks), binary.LittleEndian.Uint32(b.chunks[4:])
	if length < chunkHeader || int(length) > len(b.chunks) || n > vector.Size {
		return damagedBlock()
	}
	if b.file.readChunk(b.chunks[chunkHeader:length], b.page, int(n), binary.LittleEndian.Uint32(b.chunks[8:])) != nil {
		return damagedBlock()
	}
	b.chunks = b.chunks[length:]
	b.page.emit(out, 0)
	return nil
}

func damagedBlock() error {
	return pgerror.New(pgerror.DataCorrupted, "another node's answer is damaged")
}
