package copyio

import (
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Writer formats the rows of a COPY TO. It sends each row as one message.
type Writer struct {
	env     Env
	format  *Format
	columns []*types.T
	send    func([]byte) error

	row, value []byte // scratch space for the text and CSV formats
	binary     binaryOutput
	header     []byte // the header of the binary format, until it has been sent
	bytes      int64  // the memory charged for the row
}

// NewWriter returns a writer of rows with the given column types. The data passed to send is valid only during the
// call. The caller must call Begin, then Row for each row, then End, and must close the writer.
func NewWriter(env Env, format *Format, columns []*types.T, send func([]byte) error) *Writer {
	return &Writer{env: env, format: format, columns: columns, send: send}
}

// Close releases the memory that the writer has charged.
func (w *Writer) Close() { w.env.Account.Release(&w.bytes) }

// Begin writes the header, if the format has one. names holds the names of the columns.
func (w *Writer) Begin(names []string) error {
	if w.format.binary {
		// As in PostgreSQL, the header shares a message with the first row, because clients count one row per message.
		w.header = w.binary.header()
		return nil
	}
	if w.format.header == noHeader {
		return nil
	}
	plain := *w.format
	plain.forceQuoteAll, plain.quotedColumns = false, nil
	for i, name := range names {
		w.row = plain.appendField(w.row, []byte(name), i, false, len(names))
	}
	return w.sendLine()
}

// Row writes row number at of a batch. positions holds the index in the batch of each column.
func (w *Writer) Row(b *vector.Batch, at int, positions []int) error {
	if w.format.binary {
		return w.binaryRow(b, at, positions)
	}
	w.row = w.row[:0]
	for j, position := range positions {
		v := b.Columns[position]
		w.value = w.value[:0]
		if !v.Null(at) {
			w.value = types.AppendText(w.value, w.env.Types, w.columns[j], v.Datum(at))
		}
		if err := w.charge(len(w.row) + 2*len(w.value) + len(w.format.null)); err != nil {
			return err
		}
		w.row = w.format.appendField(w.row, w.value, j, v.Null(at), len(w.columns))
	}
	return w.sendLine()
}

// End writes the trailer, if the format has one.
func (w *Writer) End() error {
	if w.format.binary {
		return w.sendBinary(w.binary.trailer())
	}
	return nil
}

func (w *Writer) sendLine() error {
	w.row = append(w.row, '\n')
	line, err := w.format.streamEncoding(w.env).Encode(w.row)
	if err != nil {
		return err
	}
	return w.send(line)
}

func (w *Writer) binaryRow(b *vector.Batch, at int, positions []int) error {
	out := &w.binary
	out.begin(len(w.columns))
	for j, position := range positions {
		v := b.Columns[position]
		if v.Null(at) {
			out.null()
		} else if err := out.value(w.env.Types, w.columns[j], v.Datum(at)); err != nil {
			return err
		}
		if err := w.charge(len(out.row)); err != nil {
			return err
		}
	}
	return w.sendBinary(out.row)
}

func (w *Writer) sendBinary(data []byte) error {
	if w.header != nil {
		data, w.header = append(w.header, data...), nil
	}
	return w.send(data)
}

// charge charges the memory of the row that is being built. That can be far larger than its batch, because a row may
// repeat a large value in each of its columns.
func (w *Writer) charge(bytes int) error {
	if int64(bytes) <= w.bytes {
		return nil
	}
	if err := w.env.Types.Ctx.Err(); err != nil {
		return err
	}
	return w.env.Account.Resize(&w.bytes, int64(bytes))
}

// appendField appends a field of COPY TO, preceded by a delimiter unless it is the first.
func (f *Format) appendField(row, value []byte, column int, null bool, columns int) []byte {
	if column > 0 {
		row = append(row, f.delimiter)
	}
	switch {
	case null:
		return append(row, f.null...)
	case f.csv:
		return f.appendCSV(row, value, column, columns)
	default:
		return f.appendEscaped(row, value)
	}
}

func (f *Format) appendEscaped(row, value []byte) []byte {
	for _, c := range value {
		switch c {
		case '\\':
			row = append(row, '\\', '\\')
		case '\b':
			row = append(row, '\\', 'b')
		case '\f':
			row = append(row, '\\', 'f')
		case '\n':
			row = append(row, '\\', 'n')
		case '\r':
			row = append(row, '\\', 'r')
		case '\t':
			row = append(row, '\\', 't')
		case '\v':
			row = append(row, '\\', 'v')
		case f.delimiter:
			row = append(row, '\\', c)
		default:
			row = append(row, c)
		}
	}
	return row
}

func (f *Format) appendCSV(row, value []byte, column, columns int) []byte {
	isForced := f.forceQuoteAll || marked(f.quotedColumns, column)
	looksLikeEndOfData := columns == 1 && string(value) == `\.`
	quote := isForced || string(value) == f.null || looksLikeEndOfData
	if !quote {
		for _, c := range value {
			if c == f.delimiter || c == f.quote || c == '\n' || c == '\r' {
				quote = true
				break
			}
		}
	}
	if !quote {
		return append(row, value...)
	}
	row = append(row, f.quote)
	for _, c := range value {
		if c == f.quote || c == f.escape {
			row = append(row, f.escape)
		}
		row = append(row, c)
	}
	return append(row, f.quote)
}
