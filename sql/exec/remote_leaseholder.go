package exec

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// Sender executes batches on this node's ranges. It has the method of kv.Sender.
type Sender interface {
	Send(context.Context, *kvpb.BatchRequest) (*kvpb.BatchResponse, error)
}

// Leaseholder runs the plan fragments that other nodes push down. It passes each batch to the underlying Sender, and
// then replaces the rows of each scan that carries a fragment with the fragment's result:
//
//	gateway: scan ── fragment ──→ Leaseholder → ranges
//	              ←── result ────             ← rows
//
// The fragment runs after the KV read has completed, so it does not affect the read's guarantees. If the fragment is
// not understood, fails, panics, or yields a result that is no smaller than the rows, the rows are returned unchanged.
// The gateway then processes them itself, and meets any error at the right row. A Leaseholder is safe for concurrent
// use.
type Leaseholder struct {
	ranges  Sender
	buffers sync.Pool // of *kvpb.Buffer
}

// NewLeaseholder returns a Leaseholder over this node's ranges.
func NewLeaseholder(ranges Sender) *Leaseholder { return &Leaseholder{ranges: ranges} }

// fragmentMemory is the memory budget of one fragment, in addition to the scanned rows.
const fragmentMemory = 4 * pageBytes

// Send implements kv.Sender.
func (l *Leaseholder) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	hasFragments := false
	for i := range b.Requests {
		if q := &b.Requests[i]; len(q.Fragment) > 0 {
			hasFragments = true
			q.Buffer, _ = l.buffers.Get().(*kvpb.Buffer)
			if q.Buffer == nil {
				q.Buffer = &kvpb.Buffer{}
			}
		}
	}
	response, err := l.ranges.Send(ctx, b)
	if err != nil || !hasFragments {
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

// replaceRows replaces the rows of a response with the fragment's result, if the fragment succeeds and its result is
// smaller. It reports whether it did.
func replaceRows(ctx context.Context, encoded []byte, a *kvpb.Response) bool {
	if len(a.Rows) == 0 {
		return false
	}
	bytes := int64(0)
	for k := range a.Rows {
		bytes += int64(len(a.Rows[k].Key) + len(a.Rows[k].Value))
	}
	var block []byte
	err := pgerror.Guard(func() (err error) {
		block, err = runFragment(ctx, encoded, a.Rows)
		return err
	})
	if err != nil || int64(len(block)) >= bytes {
		return false
	}
	a.FragmentResult, a.Int, a.NumKeys, a.Rows = block, bytes, int64(len(a.Rows)), nil
	return true
}

// foundRows is the fake Transaction under which a leaseholder runs a fragment. It holds the rows that the KV read has
// already returned. It answers the fragment's first scan request with all of them, whatever the span, and later
// requests with none.
type foundRows struct {
	Transaction // nil, because a fragment does not write
	rows        []kvpb.KeyValue
}

func (f *foundRows) Step() {}

func (f *foundRows) View() txn.View { return txn.View{} }

func (f *foundRows) Modified(context.Context, txn.View, [][]byte) ([]bool, error) { return nil, nil }

func (f *foundRows) Send(_ context.Context, b *txn.Batch) ([]kvpb.Response, error) {
	if b.Requests[0].Immutable {
		return nil, rowenc.ErrOutOfLine
	}
	rows := f.rows
	f.rows = nil
	return []kvpb.Response{{Rows: rows}}, nil
}

// runFragment runs the encoded fragment raw over the rows in found, and returns a zero byte followed by its rows as
// chunks (see spill_chunk.go).
func runFragment(ctx context.Context, raw []byte, found []kvpb.KeyValue) ([]byte, error) {
	p, err := readFragment(raw)
	if err != nil {
		return nil, err
	}
	plan, err := p.plan()
	if err != nil {
		return nil, err
	}
	memory := limit.NewMemory(fragmentMemory, nil)
	env := &Env{Txn: &foundRows{rows: found}, Types: &types.Context{Ctx: ctx, Budget: memory}, Memory: memory}
	env.Types.Meter = budget.MeterOf(ctx)
	q, err := Build(ctx, env, plan)
	if err != nil {
		return nil, err
	}
	defer func() { _ = q.Close() }()
	if err := q.Open(ctx); err != nil {
		return nil, err
	}
	q.prepared.stats[plan.Root].op.(*scan).bloomFilters = p.BloomFilters
	rows := newRowStore(q.prepared.rt, q.prepared.types)
	defer rows.reset()
	// The wire format cannot tell an empty result from none, so it begins with a byte that has no other meaning.
	chunks := []byte{0}
	for {
		b, err := q.Next(ctx)
		if err != nil {
			return nil, err
		}
		if b == nil {
			return chunks, nil
		}
		rows.appendBatch(b)
		if err := rows.charge(); err != nil {
			return nil, err
		}
		chunks = appendChunks(chunks, rows)
		rows.reset()
	}
}

// appendChunks encodes a store's rows in the format that resultReader reads.
func appendChunks(b []byte, s *rowStore) []byte {
	order := make([]int32, s.length)
	for i := range order {
		order[i] = int32(i)
	}
	file := &tempFile{}
	for rows := range slices.Chunk(order, vector.Size) {
		b = file.appendChunk(b, s, rows)
	}
	return b
}

// resultReader decodes rows that another node has sent.
type resultReader struct {
	chunks []byte
	page   *rowStore
	file   tempFile
}

// next fills a batch with the rows of the next chunk. b.chunks must not be empty.
func (b *resultReader) next(out *vector.Batch) error {
	if len(b.chunks) < chunkHeader {
		return damagedResult()
	}
	length, n := binary.LittleEndian.Uint32(b.chunks), binary.LittleEndian.Uint32(b.chunks[4:])
	if length < chunkHeader || int(length) > len(b.chunks) || n > vector.Size {
		return damagedResult()
	}
	// For speed, readChunk trusts a chunk whose checksum is right, and leaves its lengths to Go's bounds checks.
	err := pgerror.Guard(func() error {
		checksum := binary.LittleEndian.Uint32(b.chunks[8:])
		err := b.file.readChunk(b.chunks[chunkHeader:length:length], b.page, int(n), checksum)
		if err == nil {
			b.page.emit(out, 0)
		}
		return err
	})
	if err != nil {
		return damagedResult()
	}
	b.chunks = b.chunks[length:]
	return nil
}

func damagedResult() error {
	return pgerror.New(pgerror.DataCorrupted, "the result of a plan fragment from another node is corrupted")
}
