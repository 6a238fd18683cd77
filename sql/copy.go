package sql

import (
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/vector"
)

// runCopy runs COPY.
func (s *Session) runCopy(ctx context.Context, n *parser.Copy, p *prepared) (CommandTag, error) {
	tag := CommandTag{Name: "COPY", Counted: true}
	switch {
	case n.Program:
		return tag, pgerror.Unsupported("COPY … PROGRAM").WithHint("Use psql's \\copy.")
	case n.File != "":
		return tag, pgerror.Unsupported("COPY with a file on the server").
			WithHint("Use STDIN or STDOUT, or psql's \\copy.")
	}
	format, err := readCopyOptions(n, p.text)
	if err != nil {
		return tag, err
	}
	if n.From {
		tag.Rows, err = s.copyFrom(ctx, n, format, p)
	} else {
		tag.Rows, err = s.copyTo(ctx, n, format, p)
	}
	return tag, err
}

// copyColumns resolves the column list of a COPY. An empty list means all visible columns that are not generated.
func copyColumns(t *catalog.Table, names []string, from bool) ([]*catalog.Column, error) {
	var columns []*catalog.Column
	if len(names) == 0 {
		for _, c := range t.VisibleColumns() {
			if c.Generated == "" {
				columns = append(columns, c)
			}
		}
		return columns, nil
	}
	seen := make(map[string]bool)
	for _, name := range names {
		c := t.ColumnNamed(name)
		switch {
		case c == nil || c.Hidden:
			return nil, pgerror.Newf(pgerror.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist",
				name, t.Name)
		case seen[name]:
			return nil, pgerror.Newf(pgerror.DuplicateColumn, "column \"%s\" specified more than once", name)
		case c.Generated != "" && from:
			return nil, pgerror.Newf(pgerror.InvalidColumnReference, "column \"%s\" is a generated column", name).
				WithDetail("Generated columns cannot be used in COPY.")
		}
		seen[name] = true
		columns = append(columns, c)
	}
	return columns, nil
}

// copyFrom runs COPY table FROM STDIN and returns the number of rows.
func (s *Session) copyFrom(ctx context.Context, n *parser.Copy, format *copyFormat, p *prepared) (int64, error) {
	if err := s.beginStatement(ctx); err != nil {
		return 0, err
	}
	var table *catalog.Table
	var columns []*catalog.Column
	var ids []catalog.ColumnID
	insert, _, _, err := s.planAndLock(ctx, func(r catalog.Resolver) (_ *plan.Plan, err error) {
		if table, err = s.copyTarget(ctx, n.Table, r); err != nil {
			return nil, err
		}
		if columns, err = copyColumns(table, n.Columns, true); err != nil {
			return nil, err
		}
		if err := format.resolve(table, columns); err != nil {
			return nil, err
		}
		ids = make([]catalog.ColumnID, len(columns))
		for i, c := range columns {
			ids[i] = c.ID
		}
		return planner.BuildCopyFrom(s.planContext(ctx, r, p.text, nil), table, ids, n.Where)
	})
	if err != nil {
		return 0, err
	}
	if err := s.checkPlanWritable(ctx, insert, "COPY FROM"); err != nil {
		return 0, err
	}
	s.tx.consumed = true
	if err := s.client.CopyIn(len(columns), format.binary); err != nil {
		return 0, err
	}
	in := &copyInput{session: s, format: format, table: table, columns: columns}
	rows, err := s.feed(ctx, insert, in, func(t *catalog.Table) (*plan.Plan, error) {
		return planner.BuildCopyFrom(s.planContext(ctx, s.tx.catalog, p.text, nil), t, ids, n.Where)
	})
	if err != nil {
		return 0, in.locate(s.failure(ctx, err))
	}
	return rows, nil
}

// copyTarget resolves the table of a COPY FROM.
func (s *Session) copyTarget(ctx context.Context, name *parser.TableName, r catalog.Resolver) (*catalog.Table, error) {
	relation, err := s.resolveRelation(ctx, name, r.Relation)
	if err != nil {
		return nil, err
	}
	table, ok := relation.(*catalog.Table)
	if !ok || table.Query != "" {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot copy to %s \"%s\"",
			catalog.KindName(relation), relation.Head().Name)
	}
	if table.IsVirtual() {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege,
			"permission denied: \"%s\" is a system catalog", table.Name)
	}
	return table, nil
}

// bulkLoadBytes is the amount of input from which a bulk load is worthwhile.
const copyLoadBytes = 256 << 10

// runCopyInsert runs the plan that inserts the rows of a COPY FROM. A large input for a nearly empty table is
// bulk-loaded as SSTables instead of being written through the transaction. The load writes to new indexes, so replan
// is called to make a plan for the table descriptor that has them.
func (s *Session) feed(
	ctx context.Context, plan *plan.Plan, in *copyInput, replan func(*catalog.Table) (*plan.Plan, error),
) (int64, error) {
	s.tx.statements++
	defer s.held.Release(&in.bytes)
	env := &exec.Env{Input: in.next}
	s.fillEnv(env)
	var load *schemachange.Load
	if in.readAhead(ctx) && !s.tx.readOnly {
		var err error
		if load, err = s.schemaEnv("").BeginLoad(ctx, in.table); err != nil {
			return 0, err
		}
		if load != nil {
			if plan, err = replan(load.Table); err != nil {
				return 0, err
			}
			env.NewLoader = s.server.config.DB.NewLoader
		}
	}
	q, err := exec.Build(ctx, env, plan)
	if err != nil {
		return 0, err
	}
	defer func() { _ = q.Close() }()
	rows, err := q.Run(ctx)
	if err == nil && load != nil {
		err = load.Finish(ctx)
	}
	if err != nil {
		if e, ok := errors.AsType[*pgerror.Error](err); ok && load != nil && e.Code == pgerror.UniqueViolation {
			in.first = 0 // The duplicate was found while sorting, when line numbers were no longer known.
		}
		return 0, err
	}
	// The client may send more data after the end marker \., which must be read and ignored.
	return rows, in.finish()
}

// copyInput turns the client's data into batches of rows.
type copyInput struct {
	session *Session
	format  *copyFormat
	table   *catalog.Table
	columns []*catalog.Column
	batch   *vector.Batch // the batch that is being filled
	// ahead holds the batches that ReadAhead has parsed, and failure is the error that follows them.
	ahead    []copyBatch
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
	scanner     copyScanner
	started     bool // the header of the binary format has been read
}

// parsedBatch is a batch of parsed rows with the numbers of its first and last lines.
type copyBatch struct {
	rows        *vector.Batch
	first, last int64
}

func (in *copyInput) types() []*types.T {
	list := make([]*types.T, len(in.columns))
	for i, c := range in.columns {
		list[i] = c.Type
	}
	return list
}

// more waits for the next piece of data from the client.
func (in *copyInput) more() error {
	piece, err := in.session.client.CopyInData()
	if errors.Is(err, io.EOF) {
		in.ended = true
		return nil
	}
	if err != nil {
		in.ended = true
		return err
	}
	if in.closed {
		return nil
	}
	if piece, err = in.format.recode(functions.DecodeFrom, piece); err != nil {
		return err
	}
	if err := in.session.held.Resize(&in.bytes, 3*int64(len(in.data)+len(piece))); err != nil {
		return err
	}
	in.data = append(in.data, piece...)
	in.received += int64(len(piece))
	if len(in.data) > maxCopyLine {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "a line of COPY data is longer than %d bytes", maxCopyLine)
	}
	return nil
}

// maxLineBytes limits the length of a line, or of a field in the binary format.
const maxCopyLine = 256 << 20

// ReadAhead reports whether the client has enough data for a bulk load. It parses the rows as they arrive, so that a
// malformed row is reported without waiting for more data. Next returns the parsed rows and any error.
func (in *copyInput) readAhead(ctx context.Context) bool {
	for !in.hasMuchData() {
		var b copyBatch
		if b, in.failure = in.parse(ctx); b.rows == nil {
			return false
		}
		in.ahead, in.batch = append(in.ahead, b), nil
		if in.closed || in.ended && len(in.data) == 0 {
			break
		}
	}
	return in.hasMuchData()
}

// hasMuchData reports whether the input justifies a bulk load. It also considers the parsed values, which can be much
// larger than their text.
func (in *copyInput) hasMuchData() bool {
	return in.received >= copyLoadBytes || in.parsed >= vector.MaxBytes
}

// Next returns the next batch of rows, or nil at the end of the data. The batch is valid until the next call.
func (in *copyInput) next(ctx context.Context) (*vector.Batch, error) {
	var b copyBatch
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
func (in *copyInput) parse(ctx context.Context) (copyBatch, error) {
	if in.batch == nil {
		in.batch = vector.NewBatch(in.types())
	}
	in.batch.Reset()
	rows := 0
	var first, last int64
	for end := in.parsed + vector.MaxBytes; rows < vector.Size && in.parsed < end; {
		in.rowBytes = 0
		ok, err := in.rowInto(rows)
		if err != nil {
			return copyBatch{}, err
		}
		if !ok {
			break
		}
		if last = in.line; rows == 0 {
			first = last
		}
		in.parsed += in.rowBytes
		rows++
		if len(in.data) == 0 && ctx.Err() != nil {
			return copyBatch{}, ctx.Err()
		}
	}
	if rows == 0 {
		return copyBatch{}, nil
	}
	in.batch.Length = rows
	return copyBatch{in.batch, first, last}, nil
}

// rowInto parses the next row into the batch. It returns false at the end of the data.
func (in *copyInput) rowInto(row int) (bool, error) {
	if in.format.binary {
		return in.binaryRow(row)
	}
	fields, ok, err := in.row()
	if err != nil || !ok {
		return false, err
	}
	return true, in.fill(row, fields)
}

// row returns the fields of the next row, or false at the end of the data.
func (in *copyInput) row() ([]copyField, bool, error) {
	for {
		if in.closed || in.ended && len(in.data) == 0 {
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
		line := in.data[:used]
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
func (in *copyInput) consume(n int) {
	in.data = in.data[n:]
	in.scanner.reset()
}

func (in *copyInput) checkHeader(line []byte) error {
	if in.format.header != matchHeader {
		return nil
	}
	fields, err := in.scanner.fields(in.format)
	if err != nil {
		return in.at(err, in.line, "", line)
	}
	if len(fields) != len(in.columns) {
		return in.at(
			pgerror.Newf(pgerror.BadCopyFileFormat, "wrong number of fields in header line: got %d, expected %d",
				len(fields), len(in.columns)),
			in.line, "", line,
		)
	}
	for i, f := range fields {
		if f.null {
			return in.at(
				pgerror.Newf(pgerror.BadCopyFileFormat,
					"column name mismatch in header line field %d: got null value (\"%s\"), expected \"%s\"", i+1,
					in.format.null, in.columns[i].Name),
				in.line, "", line,
			)
		}
		if string(f.text) != in.columns[i].Name {
			return in.at(
				pgerror.Newf(pgerror.BadCopyFileFormat,
					"column name mismatch in header line field %d: got \"%s\", expected \"%s\"", i+1, f.text,
					in.columns[i].Name),
				in.line, "", line,
			)
		}
	}
	return nil
}

// fill converts the fields of a row to their columns' types and stores them in the batch.
func (in *copyInput) fill(row int, fields []copyField) error {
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
		f := fields[i]
		if in.format.isNull(f, i) {
			in.batch.Columns[i].SetNull(row)
			continue
		}
		if err := checkText(f.text); err != nil {
			return in.at(err, in.line, "", nil)
		}
		if (c.Type.OID == types.Int4OID || c.Type.OID == types.Int8OID) && len(f.text) < 10 {
			if v, ok := shortInteger(f.text); ok {
				in.batch.Columns[i].Set(row, types.Int(v))
				continue
			}
		}
		if c.Type.OID == types.NumericOID {
			if coefficient, scale, ok := types.ShortNumeric(c.Type, f.text); ok {
				in.batch.Columns[i].Decimals[row] = vector.Decimal{Coefficient: coefficient, Scale: scale}
				continue
			}
		}
		d, err := types.Parse(&in.session.types, c.Type, string(f.text))
		if err == nil {
			err = in.session.types.ReserveFor(d, &in.rowBytes)
		}
		if err != nil {
			return in.at(err, in.line, c.Name, f.text)
		}
		in.batch.Columns[i].Set(row, d)
	}
	return nil
}

// at adds a position in the data to an error, in the format of PostgreSQL's CONTEXT line.
func (in *copyInput) at(err error, line int64, column string, text []byte) error {
	e := *clientError(err)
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
func (in *copyInput) locate(e *pgerror.Error) error {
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
	for len(text) > 0 && (text[len(text)-1] == '\n' || text[len(text)-1] == '\r') {
		text = text[:len(text)-1]
	}
	if len(text) <= most {
		return string(text)
	}
	end := most
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return string(text[:end]) + "..."
}

// Finish reads and discards the rest of the client's data.
func (in *copyInput) finish() error {
	for !in.ended {
		if err := in.more(); err != nil {
			return err
		}
		in.data = in.data[:0]
	}
	return nil
}

// CheckClientText returns error 22021 if text from a client is not valid UTF-8 or contains a zero byte.
func checkText(b []byte) error {
	for i := 0; i < len(b); {
		if b[i] < 0x80 {
			if b[i] == 0 {
				return pgerror.New(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8": 0x00`)
			}
			i++
			continue
		}
		r, n := utf8.DecodeRune(b[i:])
		if r == utf8.RuneError && n == 1 {
			text := ""
			for _, c := range b[i:min(len(b), i+sequenceLength(b[i]))] {
				text += " 0x" + strconv.FormatInt(int64(c)+256, 16)[1:]
			}
			return pgerror.Newf(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8":%s`, text)
		}
		i += n
	}
	return nil
}

// sequenceLength returns the length of the UTF-8 sequence that begins with the given byte.
func sequenceLength(first byte) int {
	switch {
	case first >= 0xf0 && first < 0xf8:
		return 4
	case first >= 0xe0:
		return 3
	case first >= 0xc0:
		return 2
	}
	return 1
}

// copyTo runs COPY TO STDOUT and returns the number of rows.
func (s *Session) copyTo(ctx context.Context, n *parser.Copy, format *copyFormat, p *prepared) (int64, error) {
	query, names, err := s.copyQuery(ctx, n, format)
	if err != nil {
		return 0, err
	}
	c, err := s.buildPlan(ctx, query, p.text, nil, nil)
	if err != nil {
		return 0, err
	}
	columns := c.plan.Columns
	if names == nil {
		for _, k := range columns {
			names = append(names, k.Name)
		}
		if err := format.resolveNames(names, nil); err != nil {
			return 0, err
		}
	}
	if err := s.beginStatement(ctx); err != nil {
		return 0, err
	}
	if err := s.checkPlanWritable(ctx, c.plan, tagNames[c.plan.Tag]); err != nil {
		return 0, err
	}
	if err := s.takeCertainSnapshot(ctx); err != nil {
		return 0, err
	}
	s.tx.statements++
	env := &exec.Env{}
	s.fillEnv(env)
	q, err := exec.Build(ctx, env, c.plan)
	if err != nil {
		return 0, err
	}
	if err := q.Open(ctx); err != nil {
		return 0, err
	}
	defer func() { _ = q.Close() }()
	return s.sendCopy(ctx, q, columns, names, format)
}

// copyQuery returns the query of a COPY TO. For a table it builds a SELECT, and also returns the column names.
func (s *Session) copyQuery(ctx context.Context, n *parser.Copy, format *copyFormat) (parser.Node, []string, error) {
	if n.Table == nil {
		if !isPlanned(n.Query) {
			return nil, nil, pgerror.Unsupported("COPY of this statement")
		}
		if len(resultless(n.Query)) > 0 {
			return nil, nil, pgerror.New(pgerror.FeatureNotSupported, "COPY query must have a RETURNING clause")
		}
		return n.Query, nil, nil
	}
	relation, err := s.relationOf(ctx, n.Table)
	if err != nil {
		return nil, nil, err
	}
	table, ok := relation.(*catalog.Table)
	if !ok || table.Query != "" {
		e := pgerror.Newf(pgerror.WrongObjectType, "cannot copy from %s \"%s\"", catalog.KindName(relation),
			relation.Head().Name)
		if relation.Kind() != catalog.SequenceKind {
			e = e.WithHint("Try the COPY (SELECT ...) TO variant.")
		}
		return nil, nil, e
	}
	columns, err := copyColumns(table, n.Columns, false)
	if err != nil {
		return nil, nil, err
	}
	if err := format.resolve(table, columns); err != nil {
		return nil, nil, err
	}
	q := &parser.Select{
		Position: parser.NoPosition, From: []parser.TableExpression{&parser.TableReference{TableName: *n.Table}},
	}
	names := make([]string, 0, len(columns))
	for _, c := range columns {
		q.Targets = append(q.Targets, parser.Target{
			Position:   parser.NoPosition,
			Expression: &parser.ColumnReference{Position: parser.NoPosition, Names: []string{c.Name}},
		})
		names = append(names, c.Name)
	}
	return q, names, nil
}

// resultless returns the command name of a data-modifying statement without RETURNING, and "" for other statements.
func resultless(n parser.Node) string {
	switch q := n.(type) {
	case *parser.Insert:
		if q.Returning == nil {
			return "INSERT"
		}
	case *parser.Update:
		if q.Returning == nil {
			return "UPDATE"
		}
	case *parser.Delete:
		if q.Returning == nil {
			return "DELETE"
		}
	}
	return ""
}

func (s *Session) sendCopy(
	ctx context.Context, q *exec.Query, columns []plan.ResultColumn, names []string, format *copyFormat,
) (int64, error) {
	s.client.CopyOut(len(columns), format.binary)
	if format.binary {
		return s.sendBinaryCopy(ctx, q, columns)
	}
	send := func(line []byte) error {
		line, err := format.recode(functions.EncodeTo, line)
		if err != nil {
			return err
		}
		return s.client.CopyOutData(line)
	}
	var row, value []byte
	if format.header != noHeader {
		plain := *format
		plain.forceQuoteAll, plain.quotedColumns = false, nil
		for i, name := range names {
			row = plain.appendField(row, []byte(name), i, false, len(names))
		}
		if err := send(append(row, '\n')); err != nil {
			return 0, err
		}
	}
	count, err := eachRow(ctx, q, func(b *vector.Batch, at int) error {
		row = row[:0]
		for j, position := range q.Columns {
			v := b.Columns[position]
			if v.Null(at) {
				row = format.appendField(row, nil, j, true, len(columns))
				continue
			}
			value = types.AppendText(value[:0], &s.types, columns[j].Type, v.Datum(at))
			if err := s.chargeRow(len(row) + 2*len(value)); err != nil {
				return err
			}
			row = format.appendField(row, value, j, false, len(columns))
		}
		row = append(row, '\n')
		return send(row)
	})
	if err == nil {
		s.client.CopyOutDone()
	}
	return count, err
}

// sendBinaryCopy is sendCopy for the binary format.
func (s *Session) sendBinaryCopy(ctx context.Context, q *exec.Query, columns []plan.ResultColumn) (int64, error) {
	var out binaryOutput
	// As in PostgreSQL, the header shares a message with the first row, because clients count one row per message.
	header := slices.Clone(out.header())
	send := func(data []byte) error {
		if header != nil {
			data, header = append(header, data...), nil
		}
		return s.client.CopyOutData(data)
	}
	count, err := eachRow(ctx, q, func(b *vector.Batch, at int) error {
		out.begin(len(columns))
		for j, position := range q.Columns {
			v := b.Columns[position]
			if v.Null(at) {
				out.null()
			} else if err := out.value(columns[j].Type, v.Datum(at)); err != nil {
				return err
			}
			if err := s.chargeRow(len(out.row)); err != nil {
				return err
			}
		}
		return send(out.row)
	})
	if err != nil {
		return count, err
	}
	if err := send(out.trailer()); err != nil {
		return count, err
	}
	s.client.CopyOutDone()
	return count, nil
}

// eachRow calls send for each row of a query and counts them.
func eachRow(ctx context.Context, q *exec.Query, send func(b *vector.Batch, at int) error) (count int64, err error) {
	q.Expect(0)
	for {
		b, err := q.Next(ctx)
		if err != nil || b == nil {
			return count, err
		}
		for i := range b.Length {
			if err := send(b, b.Row(i)); err != nil {
				return count, err
			}
			count++
		}
	}
}
