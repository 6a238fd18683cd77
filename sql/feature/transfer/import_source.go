package transfer

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/bulkio/parquetio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/vector"
)

const (
	// decoders is the number of files that are read at once, and batchesAhead how far each may run ahead of the COPY.
	decoders, batchesAhead = 4, 8
	// requestBytes is the size of one read of a CSV file.
	requestBytes = 2 << 20
	// bulkLoadBytes is the size of the files from which a bulk load is worthwhile.
	bulkLoadBytes = 128 << 10
)

// fileSource is the copyio.Source of an import. It decodes several files at once, each in a session of its own, and
// returns their rows in order, because sorted rows load much faster.
type fileSource struct {
	*inputFiles
	service *Service
	job     *jobs.Job // nil in a task
	request *Request
	table   *catalog.Table
	columns []*catalog.Column

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	bytes   int64       // the size of all files
	started []*decoding // for the first elements of files, from which the finished ones are removed
	current string      // the file of the last batch
}

// decoding is the work on one file.
type decoding struct {
	batches chan decodedBatch
	err     error // valid once batches is closed
}

type decodedBatch struct {
	rows    *vector.Batch
	charged int64
}

func (s *Service) newFileSource(
	ctx context.Context, r *Request, in *inputFiles, t *catalog.Table, columns []*catalog.Column,
) *fileSource {
	f := &fileSource{service: s, request: r, inputFiles: in, table: t, columns: columns, bytes: sizeOf(in.files)}
	f.ctx, f.cancel = context.WithCancel(ctx)
	return f
}

func sizeOf(files []objectstore.Entry) (bytes int64) {
	for _, file := range files {
		bytes += file.Size
	}
	return bytes
}

// Next implements copyio.Source.
func (f *fileSource) Next(ctx context.Context) (*vector.Batch, error) {
	for ; len(f.files) > 0; f.files, f.started = f.files[1:], f.started[1:] {
		for len(f.started) < min(decoders, len(f.files)) {
			f.started = append(f.started, f.decode(f.files[len(f.started)]))
		}
		f.current = f.files[0].Name
		if b, ok := <-f.started[0].batches; ok {
			f.memory.Shrink(b.charged)
			return b.rows, f.service.node.Admission.Pace(ctx)
		}
		if err := f.started[0].err; err != nil {
			return nil, err
		}
	}
	f.current = ""
	return nil, nil
}

// ReadAhead implements copyio.Source.
func (f *fileSource) ReadAhead(context.Context) bool { return f.bytes >= bulkLoadBytes }

// ForgetLines implements copyio.Source.
func (f *fileSource) ForgetLines() { f.current = "" }

// Locate implements copyio.Source.
func (f *fileSource) Locate(e *pgerror.Error) error { return inFile(e, f.current) }

// Close implements copyio.Source.
func (f *fileSource) Close() {
	f.cancel()
	for _, d := range f.started {
		for b := range d.batches {
			f.memory.Shrink(b.charged)
		}
	}
	f.running.Wait()
}

// inFile adds the name of a file, unless it is empty, to the detail of an error.
func inFile(err error, name string) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok || name == "" {
		return err
	}
	located := *e
	located.Detail = strings.TrimSpace(e.Detail + " In file " + strings.TrimSuffix(name+": "+e.Where, ": ") + ".")
	return &located
}

// decode starts to decode a file.
func (f *fileSource) decode(file objectstore.Entry) *decoding {
	d, node := &decoding{batches: make(chan decodedBatch, batchesAhead)}, f.service.node
	emit := func(b *vector.Batch) error {
		var size int64
		for _, v := range b.Columns {
			for i := range b.Length {
				size += 16 + v.Datum(i).Size()
			}
		}
		if err := f.memory.Grow(size); err != nil {
			return err
		}
		d.batches <- decodedBatch{b, size} // Close drains the channel.
		return f.ctx.Err()
	}
	f.running.Go(func() {
		defer close(d.batches)
		d.err = f.request.Login.run(f.ctx, node, hlc.Timestamp{},
			func(ctx context.Context, s feature.JobSession) error {
				s.WorkFor(f.table.Owner)
				in := &fileReader{ctx: ctx, store: f.store, file: file, job: f.job}
				if f.request.Format == Parquet {
					return f.decodeParquet(s.CopyEnv(), in, emit)
				}
				return f.decodeCSV(s.CopyEnv(), in, emit)
			})
	})
	return d
}

func (f *fileSource) decodeParquet(env copyio.Env, in *fileReader, emit func(*vector.Batch) error) error {
	file, err := parquetio.Open(in, in.file.Size)
	if err != nil {
		return err
	}
	if f.request.Columns == nil && len(file.Columns()) != len(f.columns) {
		return pgerror.New(pgerror.BadCopyFileFormat, "the Parquet files have different columns")
	}
	if err := env.Account.Resize(new(int64), min(file.Memory(), 4*in.file.Size)); err != nil {
		return err
	}
	return file.Read(env.Types, f.columns, emit)
}

func (f *fileSource) decodeCSV(env copyio.Env, in *fileReader, emit func(*vector.Batch) error) error {
	format, err := f.request.csvFormat(Import)
	if err != nil {
		return err
	}
	stream := bufio.NewReaderSize(io.NewSectionReader(in, 0, in.file.Size), int(min(requestBytes, in.file.Size)))
	if strings.HasSuffix(in.file.Name, ".gz") {
		unzipped, err := gzip.NewReader(stream)
		if err != nil {
			return explainUnreadable(err)
		}
		stream = bufio.NewReader(unzipped)
	}
	piece, first := make([]byte, 64<<10), true
	reader := copyio.NewReader(env, format, f.table, f.columns, func() ([]byte, error) {
		n, err := io.ReadAtLeast(stream, piece, 1)
		if err != nil && err != io.EOF {
			err = explainUnreadable(err)
		}
		if first {
			first = false
			return bytes.TrimPrefix(piece[:n], []byte("\ufeff")), err // Spreadsheets write a byte order mark.
		}
		return piece[:n], err
	})
	defer reader.Close()
	for {
		b, err := reader.Take(in.ctx)
		if err != nil || b == nil {
			return err
		}
		if err := emit(b); err != nil {
			return err
		}
	}
}

// explainUnreadable gives the errors of gzip a SQLSTATE, so that the job does not retry.
func explainUnreadable(err error) error {
	if _, ok := errors.AsType[*pgerror.Error](err); ok || errors.Is(err, context.Canceled) {
		return err
	}
	return pgerror.Newf(pgerror.BadCopyFileFormat, "could not decompress the file: %v", err)
}

// fileReader reads a file, and reports that as the progress of a job unless job is nil.
type fileReader struct {
	ctx   context.Context
	store objectstore.Store
	file  objectstore.Entry
	job   *jobs.Job
}

// ReadAt implements io.ReaderAt.
func (r *fileReader) ReadAt(buffer []byte, offset int64) (int, error) {
	length := min(int64(len(buffer)), r.file.Size-offset)
	if length <= 0 || offset < 0 {
		return 0, io.EOF
	}
	data, err := r.store.Read(r.ctx, r.file.Name, offset, length)
	switch {
	case err != nil:
	case int64(len(data)) < length:
		err = pgerror.New(pgerror.IOError, "the file was truncated during the import")
	case len(data) < len(buffer):
		err = io.EOF
	}
	if r.job != nil {
		r.job.Advance(length, length)
	}
	return copy(buffer, data), err
}
