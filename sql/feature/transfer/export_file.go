package transfer

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/bulkio/parquetio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

const (
	// fileBytes is the size of the values in one exported file.
	fileBytes = 32 << 20
	// pageBytes is the size of one read of a table.
	pageBytes = 128 << 10
)

// fileWriter writes rows to a series of files, each of which it builds in memory. It charges that memory to its
// session, which releases it when it ends.
type fileWriter struct {
	request *Request
	store   objectstore.Store
	env     copyio.Env
	prefix  string // of the files' names
	names   []string
	types   []*types.T
	done    *written

	encoder interface {
		Row(b *vector.Batch, at int, positions []int) error
		End() error
	}
	file          bytes.Buffer
	size, charged int64 // of the values in the current file
}

func (w *fileWriter) begin() (err error) {
	w.file.Reset()
	w.size = 0
	if w.request.Format == Parquet {
		w.encoder, err = parquetio.NewWriter(w.env.Types, &w.file, w.names, w.types)
		return err
	}
	format, err := w.request.csvFormat(Export)
	if err != nil {
		return err
	}
	csv := copyio.NewWriter(w.env, format, w.types, func(line []byte) error {
		_, err := w.file.Write(line)
		return err
	})
	w.encoder = csv
	return csv.Begin(w.names)
}

// add writes a row, and reports whether it has completed a file. That depends only on the values, so a task that is
// repeated writes the same file.
func (w *fileWriter) add(ctx context.Context, b *vector.Batch, at int, positions []int) (ended bool, _ error) {
	if w.encoder == nil {
		if err := w.begin(); err != nil {
			return false, err
		}
	}
	for _, position := range positions {
		w.size += 8 + b.Columns[position].Datum(at).Size()
	}
	if needed := max(w.size, int64(w.file.Cap())); needed > w.charged {
		if err := w.env.Account.Resize(&w.charged, needed+pageBytes); err != nil {
			return false, err
		}
	}
	w.done.Rows++
	if err := w.encoder.Row(b, at, positions); err != nil || w.size < fileBytes {
		return false, err
	}
	return true, w.end(ctx)
}

// end stores the current file, if one has been begun.
func (w *fileWriter) end(ctx context.Context) error {
	if w.encoder == nil {
		return nil
	}
	if err := w.encoder.End(); err != nil {
		return err
	}
	if csv, ok := w.encoder.(*copyio.Writer); ok {
		csv.Close()
	}
	name := fmt.Sprintf("%s-%06d.%s", w.prefix, len(w.done.Files), w.request.Format)
	w.encoder, w.done.Files, w.done.Bytes = nil, append(w.done.Files, name), w.done.Bytes+int64(w.file.Len())
	return w.store.Put(ctx, name, w.file.Bytes())
}

// exportQuery writes the result of a query. Each attempt starts again, under new names, because the order of the rows
// may differ.
func (s *Service) exportQuery(
	ctx context.Context, job *jobs.Job, r *Request, at hlc.Timestamp, store objectstore.Store,
) (done written, _ error) {
	prefix := fmt.Sprint(filePrefix(job.ID), s.node.DB.Clock().Now().Time().UnixMilli())
	err := r.Login.run(ctx, s.node, at,
		func(ctx context.Context, session feature.JobSession) error {
			session.WorkFor(r.Login.User)
			q, columns, err := session.OpenQuery(ctx, r.Query)
			if err != nil {
				return err
			}
			defer func() { _ = q.Close() }()
			w := &fileWriter{request: r, store: store, env: session.CopyEnv(), prefix: prefix, done: &done}
			for _, c := range columns {
				w.names, w.types = append(w.names, c.Name), append(w.types, c.Type)
			}
			for err = w.begin(); err == nil; err = s.node.Admission.Pace(ctx) {
				before := done.Bytes
				b, err := q.Next(ctx)
				if err == nil && b == nil {
					err = w.end(ctx)
				}
				for i := 0; err == nil && b != nil && i < b.Length; i++ {
					_, err = w.add(ctx, b, b.Row(i), q.Columns)
				}
				if job.Advance(0, done.Bytes-before); err != nil || b == nil {
					return err
				}
			}
			return err
		})
	return done, err
}

// exportTask asks a node to write the next file of a part.
type exportTask struct {
	Request Request    `json:"request"`
	Job     int64      `json:"job"`
	Number  int        `json:"number"`
	Part    exportPart `json:"part"`
}

// exportFile runs an exportTask, and returns the advanced part.
func (s *Service) exportFile(ctx context.Context, t *exportTask) (*exportPart, error) {
	r, part := &t.Request, &t.Part
	store, err := objectstore.Open(r.Location)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	if err := objectstore.CheckShared(ctx, store, startedMarker(t.Job)); err != nil {
		return nil, err
	}
	return part, r.Login.run(ctx, s.node, part.Read.Until,
		func(ctx context.Context, session feature.JobSession) error {
			root, err := findTable(ctx, session, r.Table)
			if err != nil {
				return err
			}
			table, err := findTable(ctx, session, part.Table)
			if err != nil {
				return err
			}
			w := &fileWriter{request: r, store: store, env: session.CopyEnv(), done: &part.Done}
			w.prefix = fmt.Sprintf("%s%06d", filePrefix(t.Job), t.Number)
			var ids []catalog.ColumnID
			for _, c := range root.VisibleColumns() {
				if c.Generated == "" { // As in COPY, so that the files can be imported again.
					w.names, w.types = append(w.names, c.Name), append(w.types, c.Type)
					ids = append(ids, table.ColumnLike(root, c.ID))
				}
			}
			rows := exportedRows{expiry: table.Expiry(), now: session.CopyEnv().Types.ExpiryTime}
			if rows.expiry != nil {
				rows.ttlColumn = slices.Index(ids, rows.expiry.Column)
				if rows.ttlColumn < 0 {
					rows.ttlColumn, ids = len(ids), append(ids, rows.expiry.Column)
				}
			}
			rows.values = make([]types.Datum, len(ids))
			rows.decoder, err = rowenc.NewDecoder(rowenc.NewLayout(table, &table.Primary), ids)
			if err == nil && t.Number == 0 && len(part.Done.Files) == 0 {
				err = w.begin() // Even an empty table gets a file, which names its columns.
			}
			if err != nil {
				return err
			}
			rows.decoder.Chunks = rowenc.ChunksThrough(ctx, s.node.DB.ReadOnce)
			return s.fillFile(ctx, w, &rows, &part.Read)
		})
}

// exportedRows decodes the rows of a table.
type exportedRows struct {
	decoder *rowenc.Decoder
	// values holds the exported columns of the last row. If those lack the TTL column, it follows them.
	values []types.Datum
	// expiry is nil unless the table has a TTL. ttlColumn is a position in values, and now is the export's time.
	expiry    *catalog.Expiry
	ttlColumn int
	now       int64
}

// decode sets values, and reports false if the row has expired.
func (r *exportedRows) decode(key, value []byte) (live bool, _ error) {
	err := r.decoder.Decode(key, value, r.values)
	return r.expiry == nil || !r.expiry.Expired(r.values[r.ttlColumn], r.now), err
}

// fillFile writes rows until the file is full or the read is done.
func (s *Service) fillFile(ctx context.Context, w *fileWriter, source *exportedRows, read *txn.Export) error {
	batch, positions := vector.NewBatch(w.types), make([]int, len(w.types))
	for i := range positions {
		positions[i] = i
	}
	for !read.Done() {
		if err := s.node.Admission.Pace(ctx); err != nil {
			return err
		}
		rows, err := s.node.DB.Export(ctx, read, pageBytes, nil)
		if err != nil {
			return err
		}
		for n, row := range rows {
			if err := source.decoder.Prefetch(rows[n:]); err != nil {
				return err
			}
			if live, err := source.decode(row.Key, row.Value); err != nil {
				return err
			} else if !live {
				continue
			}
			for i, d := range source.values[:len(w.types)] {
				batch.Columns[i].Set(0, d)
			}
			if ended, err := w.add(ctx, batch, 0, positions); ended || err != nil {
				read.Span.Key = keys.Next(row.Key)
				return err
			}
		}
	}
	return w.end(ctx)
}
