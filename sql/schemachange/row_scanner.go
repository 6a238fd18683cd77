package schemachange

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// A chunk ends when it reaches either of these limits.
const (
	chunkRows  = 2048
	chunkBytes = 1 << 20
)

// smallTable is the number of rows up to which a schema change does all its work in the statement's transaction instead
// of in separate ones.
const smallTable = 1000

// rowScanner reads the rows of a table by its primary index, chunk by chunk.
// It belongs to one goroutine.
type rowScanner struct {
	table   *catalog.Table
	decoder *rowenc.Decoder
	wanted  []catalog.ColumnID
	out     []types.Datum
	values  []types.Datum // backs the rows of the last chunk
	next    []byte        // start of the next chunk; nil at the end
	end     []byte
	limit   int64 // maximum number of rows in a chunk
	latest  bool  // see txn.Batch
	// fenced is set if the statement's transaction keeps all writers out, so that its reads need no validation. A
	// savepoint that lifts the fence also undoes the change that relied on them.
	fenced bool
}

// newRowScanner returns a scanner that decodes the columns for which wanted returns true, or all columns if wanted is
// nil.
func (env *Env) newRowScanner(t *catalog.Table, wanted func(catalog.ColumnID) bool) (*rowScanner, error) {
	if err := env.audit(t, catalog.ReadAccess); err != nil {
		return nil, err
	}
	s := &rowScanner{
		table: t, limit: chunkRows, latest: env.catalog.ScansNewestRows(t.ID), fenced: env.catalog.HasSchemaLock(t.ID),
	}
	for _, c := range t.StoredColumns() {
		if wanted == nil || wanted(c.ID) {
			s.wanted = append(s.wanted, c.ID)
		}
	}
	layout := rowenc.NewLayout(t, &t.Primary)
	var err error
	if s.decoder, err = rowenc.NewDecoder(layout, s.wanted); err != nil {
		return nil, err
	}
	s.out = make([]types.Datum, len(s.wanted))
	s.next, s.end = layout.Prefix(), keys.PrefixEnd(layout.Prefix())
	return s, nil
}

// fetch reads the next chunk of encoded rows through t, into buffer if that is not nil. It can be called again after an
// error, because only advance moves the scanner.
func (s *rowScanner) fetch(
	ctx context.Context, t *txn.Txn, buffer *kvpb.Buffer,
) (rows []kvpb.KeyValue, next []byte, err error) {
	if err := budget.Check(ctx); err != nil {
		return nil, nil, err
	}
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: s.next, EndKey: s.end, Buffer: buffer}},
		MaxKeys:  s.limit, TargetBytes: chunkBytes, Latest: s.latest, Untracked: s.fenced,
	})
	if err != nil {
		return nil, nil, err
	}
	rows = responses[0].Rows
	if n := s.decoder.Fit(rows); n < len(rows) {
		return rows[:n], bytes.Clone(rows[n].Key), nil
	}
	if responses[0].Resume != nil {
		next = responses[0].Resume.Key
	}
	return rows, next, nil
}

// decodeFirst decodes the first of some rows. The column with ID n is stored in row[n-1].
func (s *rowScanner) decodeFirst(rows []kvpb.KeyValue, row []types.Datum) error {
	if err := s.decoder.Prefetch(rows); err != nil {
		return err
	}
	if err := s.decoder.Decode(rows[0].Key, rows[0].Value, s.out); err != nil {
		return err
	}
	for i, id := range s.wanted {
		row[id-1] = s.out[i]
	}
	return nil
}

// chunk is like fetch, but decodes the rows. They are valid until the next call.
func (s *rowScanner) chunk(ctx context.Context, t *txn.Txn) (rows [][]types.Datum, next []byte, err error) {
	fetched, next, err := s.fetch(ctx, t, nil)
	if err != nil {
		return nil, nil, err
	}
	s.decoder.Chunks = rowenc.ChunksThrough(ctx, t.Send)
	rows, err = s.decodeAll(fetched)
	return rows, next, err
}

// decodeAll decodes some rows. The results are valid until the next call.
func (s *rowScanner) decodeAll(fetched []kvpb.KeyValue) (rows [][]types.Datum, _ error) {
	width := len(s.table.Columns)
	s.values = slices.Grow(s.values[:0], len(fetched)*width)
	all := s.values[:len(fetched)*width]
	for i := range all {
		all[i] = types.DNull
	}
	for i := range fetched {
		row := all[i*width : (i+1)*width : (i+1)*width]
		if err := s.decodeFirst(fetched[i:], row); err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (s *rowScanner) advance(next []byte) { s.next = next }

func (s *rowScanner) done() bool { return s.next == nil }

// hasFewRows reports whether transaction x sees at most smallTable rows in a table. The answer only chooses a method,
// so x need not validate it.
func hasFewRows(ctx context.Context, x *txn.Txn, t *catalog.Table) (bool, error) {
	span := indexSpan(t, &t.Primary)
	responses, err := x.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, MaxKeys: smallTable,
		Untracked: true,
	})
	if err != nil {
		return false, err
	}
	return responses[0].Resume == nil, nil
}

// eachRow calls f for all rows of a table, chunk by chunk. Rows can be missed unless the transaction has locked or
// created the table. If separate is set, each chunk is read in its own transaction, so the statement's transaction must
// not have written any of the rows. Only the given columns are decoded, or all if columns is nil.
func (env *Env) eachRow(
	ctx context.Context, t *catalog.Table, separate bool, columns []catalog.ColumnID,
	f func(rows [][]types.Datum, t *txn.Txn) error,
) error {
	wanted := func(id catalog.ColumnID) bool { return columns == nil || slices.Contains(columns, id) }
	s, err := env.newRowScanner(t, wanted)
	if err != nil {
		return err
	}
	defer env.session.Scanning(t)()
	for !s.done() {
		var next []byte
		work := func(ctx context.Context, t *txn.Txn) error {
			rows, n, err := s.chunk(ctx, t)
			if err != nil {
				return err
			}
			next = n
			return f(rows, t)
		}
		if separate {
			err = env.tx.db.Run(ctx, txn.Options{Name: "check rows", ReadOnly: true}, work)
		} else {
			err = work(ctx, env.tx.kv)
		}
		if err != nil {
			return err
		}
		s.advance(next)
	}
	return nil
}
