package rowenc

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// ChunkReader fetches the chunks of large values for a Decoder.
type ChunkReader interface {
	// Reserve is called with the total size of some values before they are fetched. The Decoder has then dropped those
	// that it has fetched before.
	Reserve(bytes int64) error
	// Room returns the size of the values that may be fetched together. It may be called concurrently.
	Room() int
	// Read sends a batch of reads.
	Read(*txn.Batch) ([]kvpb.Response, error)
}

// ChunksThrough returns a ChunkReader that does not account for memory. send is the Send method of the transaction that
// has read the rows, or txn.DB.ReadOnce if the rows are committed.
func ChunksThrough(ctx context.Context, send func(context.Context, *txn.Batch) ([]kvpb.Response, error)) ChunkReader {
	return chunkSender(func(b *txn.Batch) ([]kvpb.Response, error) { return send(ctx, b) })
}

type chunkSender func(*txn.Batch) ([]kvpb.Response, error)

func (chunkSender) Reserve(int64) error { return nil }

func (chunkSender) Room() int { return vector.MaxBytes }

func (s chunkSender) Read(b *txn.Batch) ([]kvpb.Response, error) { return s(b) }

// ErrOutOfLine is returned by a Decoder that has met a large value and has no ChunkReader.
var ErrOutOfLine = errors.New("a value is stored out of line")

// fetchBytes is the size of the chunks that one batch reads.
const fetchBytes = 4 << 20

// wantedValue is a large value in a wanted column.
type wantedValue struct {
	reference
	slot int32
}

// appendWanted appends the large values that an entry has in the wanted columns.
func (d *Decoder) appendWanted(wanted []wantedValue, value []byte) ([]wantedValue, error) {
	if !d.wantsLarge || !HasReferences(value) {
		return wanted, nil
	}
	id := uint32(0)
	for rest := value[1:]; len(rest) > 0; {
		delta, kind, raw, after, err := nextColumn(rest)
		if err != nil {
			return nil, err
		}
		rest, id = after, id+delta
		if kind == wireElsewhere && raw != nil && id < uint32(len(d.slots)) && d.slots[id] >= 0 {
			r, err := decodeReference(raw)
			if err != nil {
				return nil, err
			}
			wanted = append(wanted, wantedValue{r, d.slots[id]})
		}
	}
	return wanted, nil
}

// Bytes returns the size of an entry's value, including the large values in its wanted columns.
func (d *Decoder) Bytes(value []byte) int { return len(value) + d.largeBytes(value) }

func (d *Decoder) largeBytes(value []byte) (sum int) {
	var few [4]wantedValue
	wanted, _ := d.appendWanted(few[:0], value) // Decoding reports the error.
	for _, w := range wanted {
		sum += w.bytes
	}
	return sum
}

// Fit returns the number of leading entries whose wanted large values fit in ChunkReader.Room together, but at least
// one unless there are none. Unlike the other methods, it may be called concurrently.
func (d *Decoder) Fit(entries []kvpb.KeyValue) int {
	room := vector.MaxBytes
	for i, sum := 0, 0; d.wantsLarge && i < len(entries); i++ {
		if !HasReferences(entries[i].Value) {
			continue
		}
		if sum == 0 && d.Chunks != nil {
			room = d.Chunks.Room()
		}
		sum += d.largeBytes(entries[i].Value)
		if sum > room {
			return max(i, 1)
		}
	}
	return len(entries)
}

// HasLarge reports whether any of the entries has a large value in a wanted column.
func (d *Decoder) HasLarge(entries []kvpb.KeyValue) bool {
	return slices.ContainsFunc(entries, func(e kvpb.KeyValue) bool { return d.largeBytes(e.Value) > 0 })
}

// Prefetch may be called before the first of some entries is decoded. If that needs large values that have not been
// fetched, it fetches them together with those of the following entries, as far as they Fit.
func (d *Decoder) Prefetch(entries []kvpb.KeyValue) error {
	if !d.wantsLarge || !HasReferences(entries[0].Value) {
		return nil
	}
	wanted, err := d.appendWanted(nil, entries[0].Value)
	if err != nil || d.hasFetched(wanted) {
		return err
	}
	entries = entries[:min(len(entries), vector.Size)]
	for _, e := range entries[1:d.Fit(entries)] {
		if wanted, err = d.appendWanted(wanted, e.Value); err != nil {
			return err
		}
	}
	return d.fetch(wanted)
}

func (d *Decoder) hasFetched(wanted []wantedValue) bool {
	for _, w := range wanted {
		if _, ok := d.fetched[w.id]; !ok {
			return false
		}
	}
	return true
}

// fetchFor makes sure that d.fetched has the large values in the wanted columns of an entry.
func (d *Decoder) fetchFor(value []byte) error {
	if !HasReferences(value) {
		return nil
	}
	return d.Prefetch([]kvpb.KeyValue{{Value: value}})
}

// elsewhere returns the value of a column of the kind wireElsewhere, which must have been fetched unless it is NULL.
func (d *Decoder) elsewhere(raw []byte) (types.Datum, error) {
	if raw == nil {
		return types.DNull, nil
	}
	r, err := decodeReference(raw)
	v, ok := d.fetched[r.id]
	if err == nil && !ok {
		err = damaged("unexpected reference to a large value")
	}
	return v, err
}

// Release drops the large values that have been fetched.
func (d *Decoder) Release() { d.fetched = nil }

// fetch replaces d.fetched with the given values.
func (d *Decoder) fetch(wanted []wantedValue) error {
	if d.Release(); d.Chunks == nil {
		return ErrOutOfLine
	}
	fetched, total := make(map[valueID]types.Datum, len(wanted)), 0
	var distinct []wantedValue
	var requests []kvpb.Request
	for _, w := range wanted {
		if _, again := fetched[w.id]; again {
			continue
		}
		fetched[w.id], distinct, total = types.DNull, append(distinct, w), total+w.bytes
		for chunk := range w.chunks() {
			requests = append(requests,
				kvpb.Request{Kind: kvpb.Get, Key: d.layout.chunkKey(w.id, chunk), Immutable: true})
		}
	}
	if err := d.Chunks.Reserve(int64(total)); err != nil {
		return err
	}
	chunks := chunkStream{layout: d.layout, reader: d.Chunks, requests: requests}
	for _, w := range distinct {
		payload, err := chunks.assemble(w.reference)
		if err != nil {
			return err
		}
		if t := d.typs[w.slot]; t.Family == types.BytesFamily {
			fetched[w.id] = types.String(payload)
		} else if fetched[w.id], err = DecodeValue([]byte(payload), t); err != nil {
			return err
		}
	}
	d.fetched = fetched
	return nil
}

// chunkStream reads a list of chunks a batch at a time.
type chunkStream struct {
	layout *Layout
	reader ChunkReader
	// requests are those of the remaining chunks, and responses answer the first of them.
	requests  []kvpb.Request
	responses []kvpb.Response
}

// assemble joins the next chunks, which are those of r.
func (s *chunkStream) assemble(r reference) (_ string, err error) {
	var value strings.Builder
	value.Grow(r.bytes)
	for chunk := range r.chunks() {
		if len(s.responses) == 0 || s.responses[0].Resume != nil {
			batch := &txn.Batch{
				Requests: s.requests[:min(len(s.requests), vector.Size)], GetBytes: fetchBytes, Untracked: true,
			}
			if s.responses, err = s.reader.Read(batch); err != nil {
				return "", err
			}
		}
		part := s.responses[0].Value
		if len(part) != min(chunkBytes, r.bytes-value.Len()) {
			// An ordinary read fails if the history that the snapshot needs has been collected.
			probe := []kvpb.Request{{Kind: kvpb.Get, Key: s.requests[0].Key}}
			if _, err := s.reader.Read(&txn.Batch{Requests: probe, Untracked: true}); err != nil {
				return "", err
			}
			return "", pgerror.Newf(pgerror.DataCorrupted, "missing chunk number %d for large value %x in table %q",
				chunk, r.id, s.layout.Table.Name).WithHint("Run cairn.check on the table.")
		}
		value.Write(part)
		s.requests, s.responses = s.requests[1:], s.responses[1:]
	}
	return value.String(), nil
}

// DecodeInline is like Decode, but fetches nothing. For a value that is stored out of line, it sets out[i] to a number
// that identifies the value, and largeBytes[i] to its size. It sets the other sizes to 0.
func (d *Decoder) DecodeInline(key, value []byte, out []types.Datum, largeBytes []int) error {
	wanted, err := d.appendWanted(nil, value)
	if err != nil {
		return err
	}
	defer d.Release()
	clear(largeBytes)
	if len(wanted) > 0 {
		d.fetched = map[valueID]types.Datum{}
	}
	for _, w := range wanted {
		d.fetched[w.id], largeBytes[w.slot] = types.Int(int64(binary.BigEndian.Uint64(w.id[8:]))), w.bytes
	}
	return d.decode(key, value, out)
}
