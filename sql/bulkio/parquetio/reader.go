package parquetio

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// File is an open Parquet file. Its methods return SQLSTATE 22P04 if it is malformed.
type File struct{ file *parquet.File }

// readBytes is the size of the buffer of each column, and so of the requests to the storage.
const readBytes = 256 << 10

// Open reads the metadata of a file.
func Open(in io.ReaderAt, size int64) (f File, err error) {
	defer explainMalformed(&err)
	if err := checkFooter(in, size); err != nil {
		return f, err
	}
	f.file, err = parquet.OpenFile(in, size,
		parquet.ReadBufferSize(readBytes), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	return f, err
}

// explainMalformed, when deferred, converts the errors of the Parquet library and its panics on bad input.
func explainMalformed(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%v", p)
	}
	if e, ok := errors.AsType[*pgerror.Error](*err); ok {
		*err = e
	} else if *err != nil && !errors.Is(*err, context.Canceled) {
		*err = pgerror.Newf(pgerror.BadCopyFileFormat, "invalid Parquet file: %v", *err)
	}
}

// Columns returns the names of the top-level columns.
func (f File) Columns() (names []string) {
	for _, c := range f.file.Root().Columns() {
		names = append(names, c.Name())
	}
	return names
}

// Memory estimates the number of bytes that Read needs for a buffer and a page of each column.
func (f File) Memory() int64 { return int64(len(f.file.Schema().Columns())) * 2 * readBytes }

// Read passes the values of some columns to emit, in new batches. It finds the columns by name, and converts their
// values through text. The error is 42703 if one is missing, and 0A000 if it is nested other than as a simple list.
func (f File) Read(c *types.Context, columns []*catalog.Column, emit func(*vector.Batch) error) (err error) {
	defer explainMalformed(&err)
	r := &reader{types: c, byLeaf: make([]*columnReader, len(f.file.Schema().Columns())), emit: emit}
	for position, column := range columns {
		if err := r.addColumn(f.file.Root().Column(column.Name), column, position); err != nil {
			return err
		}
	}
	for _, group := range f.file.RowGroups() {
		if err := r.readGroup(group); err != nil {
			return err
		}
	}
	if r.count != f.file.NumRows() {
		return fmt.Errorf("it has %d rows instead of %d", r.count, f.file.NumRows())
	}
	return r.flush()
}

type reader struct {
	types        *types.Context
	columnTypes  []*types.T
	byLeaf       []*columnReader // nil for the file's columns that are not wanted
	emit         func(*vector.Batch) error
	batch        *vector.Batch
	count, bytes int64 // the rows of the file so far, and the size of batch
}

type columnReader struct {
	column   *catalog.Column
	position int
	text     func(parquet.Value) string
	// elementLevel is the definition level from which a list has an element, or 0 if the column is not a list.
	elementLevel int
}

func (r *reader) addColumn(node *parquet.Column, column *catalog.Column, position int) error {
	if node == nil {
		return pgerror.Newf(pgerror.UndefinedColumn, "the Parquet file has no column %q", column.Name)
	}
	c, target := &columnReader{column: column, position: position}, column.Type
	if parts := node.Columns(); !node.Repeated() && len(parts) == 1 && parts[0].Repeated() {
		node = parts[0]
	}
	if node.Repeated() && target.Elem != nil {
		c.elementLevel, target = node.MaxDefinitionLevel(), target.Elem
		if parts := node.Columns(); len(parts) == 1 {
			node = parts[0]
		}
	}
	if node.Leaf() && node.MaxRepetitionLevel() == min(c.elementLevel, 1) {
		c.text = printerOf(node.Type(), target)
	}
	if c.text == nil {
		return pgerror.Unsupported(fmt.Sprintf("reading the type of Parquet column %q as %s", column.Name, column.Type))
	}
	r.byLeaf[node.Index()], r.columnTypes = c, append(r.columnTypes, column.Type)
	return nil
}

func (r *reader) readGroup(group parquet.RowGroup) error {
	rows, buffer := group.Rows(), make([]parquet.Row, 64)
	defer rows.Close()
	for {
		n, err := rows.ReadRows(buffer)
		if err != nil && err != io.EOF {
			return err
		}
		for _, row := range buffer[:n] {
			if err := r.addRow(row); err != nil {
				return err
			}
		}
		if err == io.EOF || n == 0 {
			return nil
		}
	}
}

func (r *reader) addRow(row parquet.Row) error {
	r.count++
	if r.batch == nil {
		r.batch, r.bytes = vector.NewBatch(r.columnTypes), 0
	}
	leaves := 0
	for leaf, values := range row.Range {
		c := r.byLeaf[leaf]
		leaves++
		if c == nil {
			continue
		}
		d, err := c.datum(r.types, values)
		if e, ok := errors.AsType[*pgerror.Error](err); ok {
			located := *e
			located.AddContext(fmt.Sprintf("row %d, column %s", r.count, c.column.Name))
			return &located
		} else if err != nil {
			return err
		}
		r.batch.Columns[c.position].Set(r.batch.Length, d)
		r.bytes += d.Size()
	}
	if leaves != len(r.byLeaf) {
		return fmt.Errorf("row %d lacks columns", r.count)
	}
	r.batch.Length++
	if r.batch.Length < vector.Size && r.bytes < vector.MaxBytes {
		return nil
	}
	return r.flush()
}

func (r *reader) flush() error {
	batch := r.batch
	r.batch = nil
	if batch == nil {
		return nil
	}
	return r.emit(batch)
}

var escapeElement = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// datum converts the values that the column has in one row.
func (c *columnReader) datum(ctx *types.Context, values []parquet.Value) (types.Datum, error) {
	var text string
	switch first := values[0]; {
	case (c.elementLevel == 0 && first.IsNull()) || first.DefinitionLevel() < c.elementLevel-1:
		return types.DNull, nil
	case c.elementLevel == 0:
		text = c.text(first)
	case first.DefinitionLevel() < c.elementLevel:
		text = "{}"
	default:
		elements := slices.Repeat([]string{"NULL"}, len(values))
		for i, v := range values {
			if !v.IsNull() {
				elements[i] = `"` + escapeElement.Replace(c.text(v)) + `"`
			}
		}
		text = "{" + strings.Join(elements, ",") + "}"
	}
	if err := types.CheckClientText([]byte(text)); err != nil {
		return types.DNull, err
	}
	return types.Parse(ctx, c.column.Type, text)
}

// checkFooter verifies that the lists in a file's metadata have the elements that they announce, by skipping over them.
// The library allocates a list before it reads it, so a file of 20 bytes could otherwise exhaust the node's memory.
func checkFooter(in io.ReaderAt, size int64) error {
	var tail struct {
		Length uint32
		Magic  [4]byte
	}
	end := size - int64(binary.Size(tail))
	if end < 0 {
		return io.ErrUnexpectedEOF
	}
	if err := binary.Read(io.NewSectionReader(in, end, size), binary.LittleEndian, &tail); err != nil {
		return err
	}
	if string(tail.Magic[:]) != "PAR1" || int64(tail.Length) > end {
		return errors.New("it does not end with an unencrypted footer")
	}
	footer := make([]byte, tail.Length)
	if _, err := in.ReadAt(footer, end-int64(tail.Length)); err != nil {
		return err
	}
	return thrift.NewDecoder(new(thrift.CompactProtocol).NewReaderFromBytes(footer)).Decode(&struct{}{})
}
