package consistency

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Kind classifies a problem. The values are shown to users and documented in docs/reference/sql.md.
type Kind string

// The kinds of problems.
const (
	MissingEntry  Kind = "missing_entry"  // a row has no entry in an index
	DanglingEntry Kind = "dangling_entry" // an index entry belongs to no row
	WrongEntry    Kind = "wrong_entry"    // an index entry has the row's key but not its other values
	Unreadable    Kind = "unreadable"     // a row or entry cannot be decoded, or a stored expression fails
	NotNull       Kind = "not_null"
	Check         Kind = "check"
	Domain        Kind = "domain"
	Unique        Kind = "unique"
	Exclusion     Kind = "exclusion"
	ForeignKey    Kind = "foreign_key"
	Partition     Kind = "partition" // a row lies outside the bounds of its partition
)

// Problem is one inconsistency in a table.
type Problem struct {
	// Object names the index or constraint. For NotNull and Domain it names the column.
	Object string
	Kind   Kind
	// Key is the primary key of the row, as in "(id)=(7)", or the stored key in hexadecimal if it cannot be decoded.
	// It is empty for a problem of the object's definition.
	Key    string
	Detail string
}

// Checker checks tables. It belongs to one goroutine.
type Checker struct {
	// Binding resolves the stored expressions of tables, and Env reads rows and evaluates these expressions.
	Binding *bind.Context
	Env     *exec.Env
	// Report receives each problem. If it returns an error, the check ends with that error.
	Report func(Problem) error
	// Progress is called after each batch, with the number of rows and index entries in it.
	Progress func(pairs int) error
}

// A batch has at most this many key-value pairs, or about this many bytes.
const (
	batchPairs = 2048
	batchBytes = 1 << 20
)

// tableCheck is the check of one table. Rows are slices that have the column with ID n at position n-1.
type tableCheck struct {
	*Checker
	table   *catalog.Table
	primary *rowenc.Layout
	rows    *rowDecoder
	// largestRow is the size in bytes of the largest row, which bounds how many rows are looked up at once.
	largestRow int
	// chunks counts the chunks of large values that the rows refer to. failure is the first error of reading one, which
	// must not be taken for a problem of its row.
	chunks  int
	failure error
}

// Table reports all problems of a base table. An error means that the check is incomplete.
func (c *Checker) Table(ctx context.Context, t *catalog.Table) (err error) {
	tc := &tableCheck{Checker: c, table: t, primary: rowenc.NewLayout(t, &t.Primary)}
	if tc.rows, err = newRowDecoder(tc.primary); err != nil {
		return err
	}
	send := func(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
		responses, err := c.Env.Txn.Send(ctx, b)
		tc.failure = cmp.Or(tc.failure, err)
		return responses, err
	}
	tc.rows.decoder.Chunks = rowenc.ChunksThrough(ctx, send)
	constraints, err := tc.newConstraintCheck(ctx)
	if err != nil {
		return err
	}
	var indexes []indexChecker
	for _, ix := range t.PublicIndexes() {
		if index, err := tc.newIndexCheck(ctx, ix); err == nil {
			defer index.close()
			indexes = append(indexes, index)
		} else if err := tc.reportDefinition(ix.Name, err); err != nil {
			return err
		}
	}
	err = tc.scan(ctx, tc.primary, func(pairs []kvpb.KeyValue) error {
		rows, err := tc.decodeRows(pairs)
		if err != nil {
			return err
		}
		for _, index := range indexes {
			if err := index.checkRows(ctx, rows); err != nil {
				return err
			}
		}
		return constraints.checkRows(ctx, rows)
	})
	if err != nil {
		return err
	}
	for _, index := range indexes {
		if err := index.checkEntries(ctx); err != nil {
			return err
		}
	}
	if tc.failure != nil {
		return tc.failure
	}
	return tc.checkChunks(ctx)
}

// checkChunks reports the large values to which no row refers. The missing ones have made their rows unreadable.
func (c *tableCheck) checkChunks(ctx context.Context) error {
	extra := -c.chunks
	err := c.scanPrefix(ctx, c.primary.LargePrefix(), func(pairs []kvpb.KeyValue) error {
		extra += len(pairs)
		return nil
	})
	if err != nil || extra <= 0 {
		return err
	}
	detail := fmt.Sprintf("%d chunks of large values belong to no row.", extra)
	return c.Report(Problem{Object: c.table.Primary.Name, Kind: DanglingEntry, Detail: detail})
}

// scan passes all pairs of an index to visit, a batch at a time.
func (c *tableCheck) scan(ctx context.Context, l *rowenc.Layout, visit func([]kvpb.KeyValue) error) error {
	return c.scanPrefix(ctx, l.Prefix(), func(pairs []kvpb.KeyValue) error {
		for len(pairs) > 0 {
			n := len(pairs)
			if l == c.primary {
				n = c.rows.decoder.Fit(pairs)
			}
			if err := cmp.Or(visit(pairs[:n]), c.failure); err != nil {
				return err
			}
			pairs = pairs[n:]
		}
		return nil
	})
}

func (c *tableCheck) scanPrefix(ctx context.Context, prefix []byte, visit func([]kvpb.KeyValue) error) error {
	end := keys.PrefixEnd(prefix)
	for start := prefix; ; {
		if err := budget.Check(ctx); err != nil {
			return err
		}
		responses, err := c.Env.Txn.Send(ctx, &txn.Batch{
			Requests:    []kvpb.Request{{Kind: kvpb.Scan, Key: start, EndKey: end}},
			MaxKeys:     batchPairs,
			TargetBytes: batchBytes,
			LockTimeout: c.Env.LockTimeout,
		})
		if err != nil {
			return err
		}
		page := responses[0]
		if err := visit(page.Rows); err != nil {
			return err
		}
		if err := c.Progress(len(page.Rows)); err != nil || page.Resume == nil {
			return err
		}
		start = page.Resume.Key
	}
}

// get looks up keys of one index. The value of a key that does not exist is nil.
func (c *tableCheck) get(ctx context.Context, wanted ...[]byte) ([]kvpb.Response, error) {
	batch := &txn.Batch{Coarse: true, LockTimeout: c.Env.LockTimeout}
	for _, key := range wanted {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
	}
	return c.Env.Txn.Send(ctx, batch)
}

// decodeRows returns the rows of a batch that are readable, and reports the others.
func (c *tableCheck) decodeRows(pairs []kvpb.KeyValue) ([][]types.Datum, error) {
	rows := make([][]types.Datum, 0, len(pairs))
	for i, pair := range pairs {
		c.largestRow = max(c.largestRow, len(pair.Key)+len(pair.Value))
		// Decoding the row reports what makes these calls fail.
		_, _ = c.primary.EachChunk(pair.Value, func([]byte) { c.chunks++ }), c.rows.decoder.Prefetch(pairs[i:])
		row, err := c.rows.decode(pair.Key, pair.Value)
		if c.failure != nil {
			return nil, c.failure
		}
		if err != nil {
			if err := c.reportUnreadable(c.primary, pair.Key, err); err != nil {
				return nil, err
			}
			continue
		}
		rows = append(rows, row)
		if key, err := c.primary.AppendKey(nil, row); err != nil || !bytes.Equal(key, pair.Key) {
			err := c.reportRow(c.table.Primary.Name, WrongEntry, row, "The row is stored under the key %x.", pair.Key)
			if err != nil {
				return nil, err
			}
		}
	}
	return rows, nil
}

func (c *tableCheck) reportRow(object string, kind Kind, row []types.Datum, format string, args ...any) error {
	key := c.describe(row, c.table.Primary.KeyColumnIDs())
	return c.Report(Problem{Object: object, Kind: kind, Key: key, Detail: fmt.Sprintf(format, args...)})
}

func (c *tableCheck) reportUnreadable(l *rowenc.Layout, key []byte, cause error) error {
	return c.Report(Problem{Object: l.Index.Name, Kind: Unreadable, Key: fmt.Sprintf("%x", key), Detail: cause.Error()})
}

// definitionErrors are the SQLSTATE classes of errors that the text of a stored expression can cause.
var definitionErrors = []string{"0A", "22", "3F", "42"}

// reportDefinition reports an index or constraint whose stored expression cannot be bound, so that the check can go on
// without it. Any other error, such as a canceled statement, is returned.
func (c *tableCheck) reportDefinition(object string, cause error) error {
	if code := pgerror.Code(cause); code != pgerror.DataCorrupted && !slices.Contains(definitionErrors, code[:2]) {
		return cause
	}
	detail := fmt.Sprintf("Its definition is invalid: %v.", cause)
	return c.Report(Problem{Object: object, Kind: Unreadable, Detail: detail})
}

// maxShownBytes is how much of a value a problem shows.
const maxShownBytes = 200

// describe formats some columns of a row as the details of errors do: "(a, b)=(1, x)".
func (c *tableCheck) describe(row []types.Datum, columns []catalog.ColumnID) string {
	values := make([]string, len(columns))
	for i, id := range columns {
		values[i] = c.text(row, id)
		if len(values[i]) > maxShownBytes {
			values[i] = strings.ToValidUTF8(values[i][:maxShownBytes], "") + "..."
		}
	}
	return "(" + strings.Join(c.table.ColumnNames(columns), ", ") + ")=(" + strings.Join(values, ", ") + ")"
}

func (c *tableCheck) text(row []types.Datum, id catalog.ColumnID) string {
	if row[id-1].Null {
		return "null"
	}
	return string(types.AppendText(nil, c.Env.Types, c.table.Column(id).Type, row[id-1]))
}

// rowDecoder turns the pairs of an index into rows. Columns that the index does not store are NULL.
type rowDecoder struct {
	decoder *rowenc.Decoder
	columns []catalog.ColumnID
	values  []types.Datum
	width   int
}

func newRowDecoder(l *rowenc.Layout) (d *rowDecoder, err error) {
	d = &rowDecoder{width: len(l.Table.Columns)}
	for _, column := range l.Table.Columns {
		if !column.Dropped && l.Contains(column.ID) {
			d.columns = append(d.columns, column.ID)
		}
	}
	d.values = make([]types.Datum, len(d.columns))
	d.decoder, err = rowenc.NewDecoder(l, d.columns)
	return d, err
}

func (d *rowDecoder) decode(key, value []byte) ([]types.Datum, error) {
	if err := d.decoder.Decode(key, value, d.values); err != nil {
		return nil, err
	}
	row := slices.Repeat([]types.Datum{types.DNull}, d.width)
	for i, id := range d.columns {
		row[id-1] = d.values[i]
	}
	return row, nil
}
