package copyio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Env is what a Reader or Writer needs from its session.
type Env struct {
	// Types is the context for parsing and printing values.
	Types *types.Context
	// Account is charged for buffered data.
	Account *limit.Account
	// ClientError converts any error to one with a SQLSTATE, so that a position can be added to it.
	ClientError func(error) *pgerror.Error
	// Notice tells the client about skipped rows. Only ON_ERROR needs it.
	Notice func(message string)
}

// Check returns the constraint violation that makes a value invalid, or nil.
type Check func(types.Datum) (*pgerror.Error, error)

// ColumnRules is what the options DEFAULT and ON_ERROR need to know about a column.
type ColumnRules struct {
	HasDefault bool
	Check      Check // nil if the type has no domain
}

// Reader parses the data of a COPY FROM into batches of rows.
type Reader struct {
	env     Env
	receive func() ([]byte, error)
	format  *Format
	table   *catalog.Table
	columns []*catalog.Column
	batch   *vector.Batch // the batch that is being filled
	// ahead holds the batches that ReadAhead has parsed, and failure is the error that follows them.
	ahead    []parsedBatch
	failure  error
	received int64 // bytes received from the client
	// parsed is the size of the values of all rows so far, and rowBytes is that of the current row.
	parsed, rowBytes int64
	bytes            int64 // the memory charged for data and for the values parsed from it

	data   []byte // input that has been received but not yet parsed
	ended  bool   // the client has sent all its data
	closed bool   // the end marker \. has been seen, and further input is ignored
	line   int64  // the number of lines read
	// first and last are the line numbers of the batch that Next returned last.
	first, last int64
	scanner     scanner
	started     bool // the header of the binary format has been read
	// cutOff is the beginning of a character whose rest is in the next piece of data.
	cutOff []byte
	// stopsAtNull is set by StopAtNull, and invalid once a row has had such a value.
	stopsAtNull, invalid bool
	rules                []ColumnRules
	skipped              int64 // rows
}

// parsedBatch is a batch of parsed rows with the numbers of its first and last lines.
type parsedBatch struct {
	rows        *vector.Batch
	first, last int64
}

// NewReader returns a reader of rows for the given columns of a table. receive returns the next piece of the client's
// data, or io.EOF at its end. The caller must close the reader.
func NewReader(
	env Env, format *Format, table *catalog.Table, columns []*catalog.Column, receive func() ([]byte, error),
) *Reader {
	return &Reader{
		env: env, receive: receive, format: format, table: table, columns: columns,
		rules: make([]ColumnRules, len(columns)),
	}
}

// SetRules sets the rules for column i.
func (in *Reader) SetRules(i int, rules ColumnRules) { in.rules[i] = rules }

// Close releases the memory that the reader has charged.
func (in *Reader) Close() { in.env.Account.Release(&in.bytes) }

// StopAtNull makes a row with NULL in a NOT NULL column the last of its batch, so that the statement fails without
// waiting for more data. The caller must not use it if a trigger or a condition could change or skip the row.
func (in *Reader) StopAtNull() { in.stopsAtNull = true }

// setNull stores NULL in column i of a row.
func (in *Reader) setNull(row, i int) {
	in.batch.Columns[i].SetNull(row)
	in.invalid = in.invalid || (in.stopsAtNull && in.columns[i].NotNull)
}

// ForgetLines keeps Locate from naming any lines, for an error that does not concern the last batch.
func (in *Reader) ForgetLines() { in.first = 0 }

func (in *Reader) types() []*types.T {
	list := make([]*types.T, len(in.columns))
	for i, c := range in.columns {
		list[i] = c.Type
	}
	if in.format.HasDefaults() {
		list = append(list, slices.Repeat([]*types.T{types.Boolean}, len(list))...)
	}
	return list
}

// more waits for the next piece of data from the client.
func (in *Reader) more() error {
	piece, err := in.receive()
	encoding := in.format.streamEncoding(in.env)
	if errors.Is(err, io.EOF) {
		in.ended = true
		_, err := encoding.Decode(in.cutOff)
		return err
	}
	if err != nil {
		in.ended = true
		return err
	}
	if in.closed {
		return nil
	}
	if encoding.Converts() {
		piece = append(in.cutOff, piece...)
		complete := encoding.CompleteBytes(piece)
		in.cutOff = slices.Clone(piece[complete:])
		if piece, err = encoding.Decode(piece[:complete]); err != nil {
			return err
		}
	}
	if err := in.env.Account.Resize(&in.bytes, 3*int64(len(in.data)+len(piece))); err != nil {
		return err
	}
	in.data = append(in.data, piece...)
	in.received += int64(len(piece))
	if len(in.data) > maxLineBytes {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "a line of COPY data is longer than %d bytes", maxLineBytes)
	}
	return nil
}

// maxLineBytes limits the length of a line, or of a field in the binary format.
const maxLineBytes = 1<<30 - 1

// ReadAhead reports whether the client has enough data for a bulk load. It parses the rows as they arrive, so that a
// malformed row is reported without waiting for more data. Next returns the parsed rows and any error.
func (in *Reader) ReadAhead(ctx context.Context) bool {
	for !in.hasMuchData() {
		var b parsedBatch
		b, in.failure = in.parse(ctx)
		if b.rows == nil {
			return false
		}
		in.ahead, in.batch = append(in.ahead, b), nil
		if in.invalid || in.closed || (in.ended && len(in.data) == 0) {
			break
		}
	}
	return in.hasMuchData()
}

// hasMuchData reports whether the input justifies a bulk load. It also considers the parsed values, which can be much
// larger than their text.
func (in *Reader) hasMuchData() bool {
	return in.received >= bulkLoadBytes || in.parsed >= vector.MaxBytes
}

// Next returns the next batch of rows, or nil at the end of the data. The batch is valid until the next call.
func (in *Reader) Next(ctx context.Context) (*vector.Batch, error) {
	var b parsedBatch
	if len(in.ahead) > 0 {
		b = in.ahead[0]
		in.ahead = slices.Delete(in.ahead, 0, 1)
	} else if in.failure == nil {
		b, in.failure = in.parse(ctx)
	}
	if b.rows == nil {
		return nil, in.failure
	}
	in.batch, in.first, in.last = b.rows, b.first, b.last // The next call may reuse the batch.
	return b.rows, nil
}

// parse reads the next batch, which has no rows at the end of the data or after an error.
func (in *Reader) parse(ctx context.Context) (parsedBatch, error) {
	if in.batch == nil {
		in.batch = vector.NewBatch(in.types())
	}
	in.batch.Reset()
	in.invalid = false
	rows := 0
	var first, last int64
	for end := in.parsed + vector.MaxBytes; rows < vector.Size && in.parsed < end; {
		in.rowBytes = 0
		ok, err := in.rowInto(rows)
		if err != nil {
			return parsedBatch{}, err
		}
		if !ok {
			break
		}
		last = in.line
		if rows == 0 {
			first = last
		}
		in.parsed += in.rowBytes
		rows++
		if len(in.data) == 0 && ctx.Err() != nil {
			return parsedBatch{}, ctx.Err()
		}
		if in.invalid {
			break
		}
	}
	if rows == 0 {
		return parsedBatch{}, nil
	}
	in.batch.Length = rows
	return parsedBatch{in.batch, first, last}, nil
}

// rowInto parses the next row into the batch. It returns false at the end of the data.
func (in *Reader) rowInto(row int) (bool, error) {
	if in.format.binary {
		return in.binaryRow(row)
	}
	for {
		fields, ok, err := in.row()
		if err != nil || !ok {
			return false, err
		}
		err = in.fill(row, fields)
		if err != errSkipped {
			return true, err
		}
		for _, column := range in.batch.Columns {
			column.UnsetNull(row)
		}
		in.invalid, in.rowBytes = false, 0
		err = in.env.Types.Interrupted()
		if err != nil {
			return false, err
		}
	}
}

// Skipped returns the number of rows that ON_ERROR has left out so far.
func (in *Reader) Skipped() int64 { return in.skipped }

// errSkipped tells rowInto to read another line into the same row.
var errSkipped = errors.New("the row was skipped")

// reject returns the error for an invalid value of a column, or errSkipped. text is nil for NULL.
func (in *Reader) reject(cause error, column string, text []byte) error {
	f := in.format
	if !f.skipsInvalid || !types.IsInputError(cause) {
		return in.at(cause, in.line, column, text)
	}
	in.skipped++
	if f.verbosity == "verbose" {
		value := "null input"
		if text != nil {
			value = `"` + shortened(text) + `"`
		}
		in.env.Notice(fmt.Sprintf(`skipping row due to data type incompatibility at line %d for column "%s": %s`,
			in.line, column, value))
	}
	if f.rejectLimit > 0 && in.skipped > f.rejectLimit {
		cause = pgerror.Newf(pgerror.InvalidTextRepresentation,
			"skipped more than REJECT_LIMIT (%d) rows due to data type incompatibility", f.rejectLimit)
		return in.at(cause, in.line, column, text)
	}
	return errSkipped
}

// row returns the fields of the next row, or false at the end of the data.
func (in *Reader) row() ([]field, bool, error) {
	for {
		if in.closed || (in.ended && len(in.data) == 0) {
			return nil, false, nil
		}
		used, complete, err := in.scanner.scan(in.format, in.data, in.ended)
		if err != nil {
			return nil, false, in.at(err, in.line+1, "", nil)
		}
		if !complete {
			if in.ended {
				return nil, false, nil
			}
			if err := in.more(); err != nil {
				return nil, false, in.at(err, in.line+1, "", nil)
			}
			continue
		}
		line := in.scanner.line
		in.line++
		if in.scanner.end {
			in.closed, in.data = true, nil
			return nil, false, nil
		}
		if in.line == 1 && in.format.header != noHeader {
			if err := in.checkHeader(line); err != nil {
				return nil, false, err
			}
			in.consume(used)
			continue
		}
		fields, err := in.scanner.fields(in.format)
		if err != nil {
			return nil, false, in.at(err, in.line, "", line)
		}
		in.consume(used)
		return fields, true, nil
	}
}

// consume advances to the next line. The fields of the previous line stay valid until more data is received.
func (in *Reader) consume(n int) {
	in.data = in.data[n:]
	in.scanner.reset()
}

// checkHeader compares the header line with the column names, for HEADER MATCH.
func (in *Reader) checkHeader(line []byte) error {
	if in.format.header != matchHeader {
		return nil
	}
	fields, err := in.scanner.fields(in.format)
	if err != nil {
		return in.at(err, in.line, "", line)
	}
	mismatch := func(format string, args ...any) error {
		return in.at(pgerror.Newf(pgerror.BadCopyFileFormat, format, args...), in.line, "", line)
	}
	if len(fields) != len(in.columns) {
		return mismatch("wrong number of fields in header line: got %d, expected %d", len(fields), len(in.columns))
	}
	for i, f := range fields {
		if f.null {
			return mismatch(`column name mismatch in header line field %d: got null value ("%s"), expected "%s"`,
				i+1, in.format.null, in.columns[i].Name)
		}
		if string(f.text) != in.columns[i].Name {
			return mismatch(`column name mismatch in header line field %d: got "%s", expected "%s"`,
				i+1, f.text, in.columns[i].Name)
		}
	}
	return nil
}

// fill converts the fields of a row to their columns' types and stores them in the batch.
func (in *Reader) fill(row int, fields []field) error {
	if len(in.columns) == 0 && len(in.scanner.line) == 0 {
		return nil // A row without columns is an empty line, which otherwise has one empty field.
	}
	if len(fields) > len(in.columns) {
		return in.at(pgerror.New(pgerror.BadCopyFileFormat, "extra data after last expected column"), in.line, "",
			in.scanner.line)
	}
	for i, c := range in.columns {
		if i >= len(fields) {
			if len(in.columns) == 1 && len(fields) == 0 {
				break
			}
			return in.at(pgerror.Newf(pgerror.BadCopyFileFormat, "missing data for column \"%s\"", c.Name), in.line, "",
				in.scanner.line)
		}
		err := in.fillColumn(row, i, fields[i])
		if err != nil {
			return err
		}
	}
	return nil
}

func (in *Reader) fillColumn(row, i int, f field) (err error) {
	c, rules := in.columns[i], in.rules[i]
	if in.format.HasDefaults() {
		in.batch.Columns[len(in.columns)+i].Set(row, types.Bool(f.isDefault))
	}
	switch {
	case f.isDefault && !rules.HasDefault:
		return in.at(pgerror.New(pgerror.BadCopyFileFormat, "unexpected default marker in COPY data").
			WithDetail("Column \"%s\" has no default value.", c.Name), in.line, "", in.scanner.line)
	case f.isDefault:
		in.batch.Columns[i].SetNull(row)
		return nil
	case in.format.isNull(f, i):
		in.setNull(row, i)
		f.text = nil
	default:
		err = in.parseValue(row, i, f.text)
	}
	if err != nil || rules.Check == nil {
		return err
	}
	violation, err := rules.Check(in.batch.Columns[i].Datum(row))
	if violation != nil {
		return in.reject(violation, c.Name, f.text)
	}
	return err
}

// parseValue stores the value of a text in column i of a row.
func (in *Reader) parseValue(row, i int, text []byte) error {
	c := in.columns[i]
	if err := types.CheckClientText(text); err != nil {
		return in.at(err, in.line, "", nil)
	}
	if (c.Type.OID == types.Int4OID || c.Type.OID == types.Int8OID) && len(text) < 10 {
		if v, ok := types.ShortInteger(text); ok {
			in.batch.Columns[i].Set(row, types.Int(v))
			return nil
		}
	}
	if c.Type.OID == types.NumericOID {
		if coefficient, scale, ok := types.ShortNumeric(c.Type, text); ok {
			in.batch.Columns[i].Decimals[row] = vector.Decimal{Coefficient: coefficient, Scale: scale}
			return nil
		}
	}
	d, err := types.Parse(in.env.Types, c.Type, string(text))
	if err != nil {
		return in.reject(err, c.Name, text)
	}
	err = in.env.Types.ReserveFor(d, &in.rowBytes)
	if err != nil {
		return in.at(err, in.line, c.Name, text)
	}
	in.batch.Columns[i].Set(row, d)
	return nil
}

// at adds a position in the data to an error, in the format of PostgreSQL's CONTEXT line.
func (in *Reader) at(err error, line int64, column string, text []byte) error {
	e := *in.env.ClientError(err)
	if e.Where != "" {
		return &e
	}
	e.Where = "COPY " + in.table.Name + ", line " + strconv.FormatInt(line, 10)
	if column != "" {
		e.Where += ", column " + column
	}
	if text != nil {
		e.Where += ": \"" + shortened(text) + "\""
	}
	return &e
}

// Locate adds the line numbers of the last batch to an error that occurred while that batch was inserted.
func (in *Reader) Locate(e *pgerror.Error) error {
	if e.Where != "" || in.first == 0 {
		return e
	}
	copied := *e
	copied.Where = "COPY " + in.table.Name + ", line " + strconv.FormatInt(in.first, 10)
	if in.first < in.last {
		copied.Where = "COPY " + in.table.Name + ", lines " + strconv.FormatInt(in.first, 10) + " to " +
			strconv.FormatInt(in.last, 10)
	}
	return &copied
}

// shortened truncates text to 100 bytes, as PostgreSQL does in an error's context.
func shortened(text []byte) string {
	const most = 100
	if len(text) <= most {
		return string(text)
	}
	end := most
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return string(text[:end]) + "..."
}

// Finish reads and discards the rest of the client's data, and reports the number of skipped rows.
func (in *Reader) Finish() error {
	switch {
	case in.skipped == 0 || in.format.verbosity == "silent":
	case in.skipped == 1:
		in.env.Notice("1 row was skipped due to data type incompatibility")
	default:
		in.env.Notice(fmt.Sprintf("%d rows were skipped due to data type incompatibility", in.skipped))
	}
	for !in.ended {
		if err := in.more(); err != nil {
			return err
		}
		in.data = in.data[:0]
	}
	return nil
}

// bulkLoadBytes is the amount of input from which a bulk load is worthwhile.
const bulkLoadBytes = 256 << 10
