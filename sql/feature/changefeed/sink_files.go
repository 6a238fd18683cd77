package changefeed

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/bulkio/parquetio"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// fileSink collects the messages of each table in memory and stores them as a file:
//
//	<date>/<timestamp>-<writer>-<number>-<table>.ndjson or .parquet
//	<date>/<timestamp>.resolved
//	_timeline-<mark>
//
// A file's changes are above the timestamp in its name. Reading the files in the order of their names therefore meets
// the versions of each row in order, and a resolved timestamp after all changes up to it.
type fileSink struct {
	request *Request
	store   objectstore.Store
	memory  budget.Pool
	checked bool            // the location is known to be the same for all nodes
	marks   []timeline.Mark // as of the last call of readMarks

	writer  uint32 // a random number
	above   hlc.Timestamp
	number  int
	files   []*file
	byTable map[*rowfeed.Table]*file
	// size is that of the messages in files, of which charged bytes are accounted for.
	size, charged int64
	encoder       encoder
}

// file is a file that is being written.
type file struct {
	name    string
	content bytes.Buffer
	// The following fields are set for Parquet.
	parquet   *parquetio.Writer
	row       *vector.Batch
	columns   []int // the positions in the table's rows
	positions []int // in row
}

// fileBytes is the size of the messages that a sink collects before it stores them.
const fileBytes = 16 << 20

func newFileSink(r *Request, memory budget.Pool) (sink, error) {
	store, err := objectstore.Open(r.Sink)
	if err != nil {
		return nil, err
	}
	return &fileSink{
		request: r, store: store, memory: memory, writer: rand.Uint32(), byTable: map[*rowfeed.Table]*file{},
	}, nil
}

// marker is the name of a file that tells nodes that they see the same location. Readers of Parquet directories ignore
// names that begin with an underscore.
const marker = "_changefeed"

// writeMarker marks the location as used. The error is 55000 if the location has any other file, and 0A000 if the
// format cannot hold a table.
func (f *fileSink) writeMarker(ctx context.Context, tables []*rowfeed.Table) error {
	for _, t := range tables {
		if _, err := f.begin(t, f.request.Format == Parquet); err != nil {
			return err
		}
	}
	entries, err := f.store.List(ctx, "")
	if err != nil {
		return err
	}
	if slices.ContainsFunc(entries, func(e objectstore.Entry) bool { return e.Name != marker }) {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s is not empty", f).
			WithHint("Give each changefeed a location of its own.")
	}
	return f.store.Put(ctx, marker, []byte("This location holds the files of a Cairn changefeed.\n"))
}

func (f *fileSink) prefix() string {
	return string(appendTimestamp([]byte(f.above.Time().UTC().Format("2006-01-02/")), f.above))
}

func (f *fileSink) emit(ctx context.Context, m *message, _ []*rowfeed.Table) (err error) {
	if m.table == nil {
		return f.put(ctx, f.prefix()+".resolved", append(m.value, '\n'))
	}
	out := f.byTable[m.table]
	if asParquet := f.request.Format == Parquet && m.change != nil; out == nil || asParquet != (out.parquet != nil) {
		if out, err = f.begin(m.table, asParquet); err != nil {
			return err
		}
	}
	if out.parquet == nil {
		out.content.Write(m.value)
		out.content.WriteByte('\n')
	} else if err := f.appendParquet(out, m.change); err != nil {
		return err
	}
	// A buffer may have twice the capacity that it uses. A node that is short of memory writes smaller files.
	f.size += int64(len(m.value))
	if 2*f.size > f.charged {
		more := 2*f.size - f.charged + batchBytes/4
		if f.size >= fileBytes || f.memory.Grow(more) != nil {
			return f.flush(ctx, f.above)
		}
		f.charged += more
	}
	return nil
}

var invalidInName = regexp.MustCompile(`[^\pL\pN._-]`)

func (f *fileSink) begin(t *rowfeed.Table, asParquet bool) (_ *file, err error) {
	f.number++
	out := &file{name: fmt.Sprintf("%s-%08x-%08d-%s", f.prefix(), f.writer, f.number,
		invalidInName.ReplaceAllString(t.Schema+"."+t.As.Name, "_"))}
	f.files, f.byTable[t] = append(f.files, out), out
	if !asParquet {
		out.name += ".ndjson"
		return out, nil
	}
	out.name += ".parquet"
	out.columns = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.Positions, t.Key))))
	names, columnTypes := []string{"_op", "_timestamp", "_before"}, []*types.T{types.Text, types.Text, types.Text}
	for _, i := range out.columns {
		if slices.Contains(names, t.Columns[i].Name) {
			return nil, pgerror.Unsupported("a column named " + t.Columns[i].Name + " in a changefeed to Parquet")
		}
		names, columnTypes = append(names, t.Columns[i].Name), append(columnTypes, t.Columns[i].Type)
	}
	for i := range names {
		out.positions = append(out.positions, i)
	}
	out.row = &vector.Batch{Length: 1}
	for _, t := range columnTypes {
		v := &vector.Vector{}
		v.Prepare(t, 1)
		out.row.Columns = append(out.row.Columns, v)
	}
	out.parquet, err = parquetio.NewWriter(&f.encoder.types, &out.content, names, columnTypes)
	return out, err
}

func (f *fileSink) appendParquet(out *file, c *rowfeed.Change) error {
	before := types.DNull
	if f.request.Before && c.Op == rowfeed.Update {
		f.encoder.begin(c.Table)
		before = types.String(string(f.encoder.appendRow(nil, c.Before, c.Table.Positions)))
	}
	for i, d := range []types.Datum{
		types.String(nativeOps[c.Op]), types.String(FormatTimestamp(c.At)), before,
	} {
		out.row.Columns[i].Set(0, d)
	}
	for n, i := range out.columns {
		out.row.Columns[len(out.positions)-len(out.columns)+n].Set(0, c.Row()[i])
	}
	return out.parquet.Row(out.row, 0, out.positions)
}

func (f *fileSink) send(context.Context) error { return nil }

func (f *fileSink) flush(ctx context.Context, above hlc.Timestamp) error {
	for _, out := range f.files {
		if out.parquet != nil {
			if err := out.parquet.End(); err != nil {
				return err
			}
		}
		if err := f.put(ctx, out.name, out.content.Bytes()); err != nil {
			return err
		}
	}
	clear(f.byTable)
	f.memory.Shrink(f.charged)
	f.files, f.size, f.charged, f.above = nil, 0, 0, above
	return nil
}

// put stores a file. The job tries again after any error of the location, because an operator can correct it.
func (f *fileSink) put(ctx context.Context, name string, content []byte) (err error) {
	if !f.checked {
		err = objectstore.CheckShared(ctx, f.store, marker)
	}
	f.checked = err == nil
	if f.checked {
		err = f.store.Put(ctx, name, content)
	}
	if err != nil {
		return fmt.Errorf("could not write to %s: %v", f, err)
	}
	return nil
}

const markPrefix = "_timeline-"

// writeMark adds a file, so that it cannot overwrite the mark of another history, and removes the older ones.
func (f *fileSink) writeMark(ctx context.Context, h timeline.History) error {
	if err := f.put(ctx, markPrefix+h.Last().String(), []byte("\n")); err != nil {
		return err
	}
	for _, m := range f.marks {
		if h.Contains(m) && m != h.Last() {
			_ = f.store.Delete(ctx, markPrefix+m.String()) // The next call tries again.
		}
	}
	return nil
}

// readMarks looks twice, because a listing can miss both the old and the new file while a mark is being replaced.
func (f *fileSink) readMarks(ctx context.Context) ([]timeline.Mark, error) {
	f.marks = nil
	for attempt := 0; attempt < 2 && f.marks == nil; attempt++ {
		entries, err := f.store.List(ctx, "")
		if err != nil {
			return nil, fmt.Errorf("could not read %s: %v", f, err)
		}
		for _, e := range entries {
			text, hasPrefix := strings.CutPrefix(e.Name, markPrefix)
			if m, ok := timeline.ParseMark(text); ok && hasPrefix {
				f.marks = append(f.marks, m)
			}
		}
	}
	return f.marks, nil
}

func (f *fileSink) close() {
	f.memory.Shrink(f.charged)
	f.store.Close()
}

func (f *fileSink) String() string { return f.store.String() }
