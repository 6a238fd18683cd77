package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// rowDecoder is a rowenc.Decoder that fetches large values through the execution's transaction. The values that it has
// fetched last are charged to the execution until it ends.
type rowDecoder struct {
	*rowenc.Decoder
	rt     *runtime
	past   *catalog.Past // that of the table, or nil
	memory account
	// listedIn is the last execution whose end releases the values.
	listedIn uint64
}

func (rt *runtime) newDecoder(l *rowenc.Layout, wanted []catalog.ColumnID) (*rowDecoder, error) {
	decoder, err := rowenc.NewDecoder(l, wanted)
	if err != nil {
		return nil, err
	}
	rt.footprint.defaults.Add(decoder.DefaultBytes())
	d := &rowDecoder{Decoder: decoder, rt: rt, past: l.Table.Past, memory: account{rt: rt}}
	d.Chunks = d
	return d, nil
}

// maxRetainedBytes is the size of the large values that the vectors of an idle plan may go on referring to.
const maxRetainedBytes = 256 << 10

// Reserve implements rowenc.ChunkReader.
func (d *rowDecoder) Reserve(bytes int64) error {
	list := d.rt.largeValues
	if list == nil { // No Close will follow.
		defer d.memory.release()
		return d.memory.grow(bytes)
	}
	list.mu.Lock()
	if d.listedIn != d.rt.execution {
		d.listedIn, list.decoders = d.rt.execution, append(list.decoders, d)
	}
	list.mu.Unlock()
	if bytes > maxRetainedBytes && d.memory.used <= maxRetainedBytes {
		list.add(new(limit.Reservation)) // Query.Close then replaces the operators.
	}
	return d.memory.resize(bytes)
}

// Room implements rowenc.ChunkReader. It leaves most of a small budget to others.
func (d *rowDecoder) Room() int {
	return int(max(d.rt.env.Memory.Available(4*vector.MaxBytes)/4, maxRetainedBytes))
}

// Read implements rowenc.ChunkReader.
func (d *rowDecoder) Read(b *txn.Batch) ([]kvpb.Response, error) {
	if d.past != nil {
		return d.past.Txn().Send(d.rt.ctx, b)
	}
	return d.rt.env.Txn.Send(d.rt.ctx, b)
}

// release drops the values that have been fetched.
func (d *rowDecoder) release() {
	d.Release()
	d.memory.release()
}

// decodeColumns decodes some columns of a stored row into their positions in row. key may be nil unless they include a
// column of the primary key.
func (rt *runtime) decodeColumns(
	l *rowenc.Layout, key, value []byte, ids []catalog.ColumnID, row []types.Datum,
) error {
	d, err := rt.newDecoder(l, ids)
	if err != nil {
		return err
	}
	defer d.release()
	values := make([]types.Datum, len(ids))
	err = d.Decode(key, value, values)
	for i, id := range ids {
		row[id-1] = values[i]
	}
	return err
}

// readColumns returns the stored columns of t that a deletion must read.
func readColumns(t *catalog.Table) (ids []catalog.ColumnID) {
	indexes := t.MaintainedIndexes()
	for _, c := range t.StoredColumns() {
		if t.Triggers.SeeRows(catalog.OnDelete) || !plan.MayLeaveUnread(t, c.ID, indexes) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// leaveUnread makes updates copy the stored columns that are not in read from the previous version.
func (w *tableWriter) leaveUnread(read []plan.TableColumn) {
	unread := make([]bool, len(w.table.Columns))
	for _, c := range w.table.StoredColumns() {
		unread[c.ID-1] = true
	}
	for _, c := range read {
		if !c.Column.IsSystem() {
			unread[c.Column-1] = false
		}
	}
	if slices.Contains(unread, true) {
		w.unread = unread
	}
}

// withUnread returns a copy of a new row that also has the unread columns, for an error message. stored is the value of
// the previous version.
func (w *tableWriter) withUnread(row []types.Datum, stored []byte) []types.Datum {
	var ids []catalog.ColumnID
	for i, unread := range w.unread {
		if unread {
			ids = append(ids, catalog.ColumnID(i+1))
		}
	}
	row = slices.Clone(row)
	if ids != nil && w.rt.decodeColumns(w.primary, nil, stored, ids, row) != nil {
		return nil
	}
	return row
}

// writeChunks queues the writes of large values. They need no locks, because the row's lock covers them.
func (w *tableWriter) writeChunks(chunks ...rowenc.Chunk) {
	for _, c := range chunks {
		kind := kvpb.Put
		if c.Value == nil {
			kind = kvpb.Delete
		}
		w.queue(kind, c.Key, c.Value)
	}
}

// fetch executes plan.Fetch.
type fetch struct {
	Operator
	decoder   *rowDecoder
	storedRow int
	key       int // -1 if the input lacks it
	keep      []int
	columns   []*vector.Vector
	// batch is the last batch of the input, and rest has the stored rows of those of its rows that remain.
	batch     *vector.Batch
	rest      []kvpb.KeyValue
	selection []int32
	out       vector.Batch
}

func (b *builder) fetch(n *plan.Fetch) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	fetched, wanted := tableSchema(n.Table, n.Columns)
	f := &fetch{Operator: op, storedRow: s.find(n.StoredRow), key: s.find(n.Key), columns: newVectors(fetched.types())}
	if f.keep, err = s.positions(n.Keep); err != nil {
		return nil, nil, err
	}
	var out schema
	for _, p := range f.keep {
		out = append(out, s[p])
	}
	f.decoder, err = b.rt.newDecoder(rowenc.NewLayout(n.Table, &n.Table.Primary), wanted)
	return f, out.plus(fetched), err
}

func (f *fetch) Open(ctx context.Context) error {
	f.rest = nil
	return f.Operator.Open(ctx)
}

func (f *fetch) Next(ctx context.Context) (_ *vector.Batch, err error) {
	if len(f.rest) == 0 {
		if f.batch, err = f.Operator.Next(ctx); err != nil || f.batch == nil {
			return nil, err
		}
		f.rest = make([]kvpb.KeyValue, f.batch.Length)
		for n := range f.rest {
			if d := f.batch.Columns[f.storedRow].Datum(f.batch.Row(n)); !d.Null {
				f.rest[n].Value = []byte(d.S)
			}
			if f.key >= 0 {
				f.rest[n].Key = []byte(f.batch.Columns[f.key].Datum(f.batch.Row(n)).S)
			}
		}
	}
	b := f.batch
	for _, v := range f.columns {
		*v = vector.Vector{Type: v.Type} // Release the values of the earlier rows.
	}
	prepareVectors(f.columns, b.End())
	f.selection = f.selection[:0]
	for range f.decoder.Fit(f.rest) {
		i := b.Row(b.Length - len(f.rest))
		if err := f.decodeFirst(i); err != nil {
			return nil, err
		}
		f.selection, f.rest = append(f.selection, int32(i)), f.rest[1:]
	}
	f.out.Columns = append(pick(f.out.Columns, b, f.keep), f.columns...)
	f.out.Length, f.out.Selection = len(f.selection), f.selection
	return &f.out, nil
}

// decodeFirst decodes the first remaining row into position i.
func (f *fetch) decodeFirst(i int) error {
	if f.rest[0].Value == nil {
		for _, v := range f.columns {
			v.SetNull(i)
		}
		return nil
	}
	if err := f.decoder.Prefetch(f.rest); err != nil {
		return err
	}
	return f.decoder.DecodeTo(f.rest[0].Key, f.rest[0].Value, f.columns, i)
}

func (f *fetch) Close() error {
	f.batch, f.rest = nil, nil
	return f.Operator.Close()
}
