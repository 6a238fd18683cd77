package pgwire

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strconv"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/charset"
	"github.com/cairndb/cairn/sql/types/limit"
)

const (
	// flushBytes is the default size at which buffered output is sent in the middle of a statement. Until then the
	// session can retry the statement transparently. The session's results_buffer_size overrides it.
	flushBytes     = 64 << 10
	keptWriteBytes = 256 << 10
)

// writer collects the messages to the client in one buffer. After a write error it discards all output.
type writer struct {
	sink io.Writer
	// beforeWrite, if set, is called on the connection's goroutine before the buffer goes to sink.
	beforeWrite func()

	out  []byte
	sent int64 // the number of bytes that have already been sent
	err  error
	// bufferBytes is the session's results_buffer_size, or 0 to use flushBytes.
	bufferBytes int
	// unfinished is the offset in out just after the type of a message that is still being written, or 0.
	unfinished int
	// pending delivers the result of a write that a canceled statement stopped waiting for, or is nil. The next flush
	// waits for it, so that the stream stays in order.
	pending chan error
	// heldUntil is the argument of client.Connection.HoldUntil.
	heldUntil int64
	// notices sends the notices in out early if their statement takes long.
	notices noticeSender
	// shown is above every mark after which a notice was sent early and then removed from out by rewind.
	shown int64
	// description is reused for RowDescriptions.
	description []pgproto3.FieldDescription
	// calling is set during a FunctionCall, whose row is sent as a FunctionCallResponse and which has no command tag.
	calling bool
	// encoding returns the client's encoding. It is nil before there is a session.
	encoding func() *charset.Encoding
	// memory is the session's account, or nil before there is a session. charged is the amount charged for a large
	// buffer.
	memory  *limit.Account
	charged int64
}

// flush sends the buffer, however long the client takes to accept it.
func (w *writer) flush() error {
	return w.flushTo(func(out []byte) (int, error) {
		if len(out) == 0 {
			return 0, nil
		}
		if w.beforeWrite != nil {
			w.beforeWrite()
		}
		return w.sink.Write(out)
	})
}

// flushTo is flush with another function to write the buffer, which it also calls if that is empty.
func (w *writer) flushTo(write func([]byte) (int, error)) error {
	w.finishNotices()
	if w.pending != nil {
		w.finishPending(<-w.pending)
	}
	if w.err == nil {
		_, w.err = write(w.out)
	}
	w.sent += int64(len(w.out))
	w.reuse(w.out)
	return w.err
}

func (w *writer) finishPending(err error) {
	w.pending = nil
	if w.err == nil {
		w.err = err
	}
}

// reuse makes a buffer that was sent the current one, unless it is too large to keep.
func (w *writer) reuse(buffer []byte) {
	if cap(buffer) > keptWriteBytes {
		buffer = nil
	}
	if w.charged > 0 {
		w.memory.Release(&w.charged)
	}
	w.out = buffer[:0]
}

// charge charges the session for a large buffer to which more bytes are about to be added.
func (w *writer) charge(more int) error {
	if size := int64(len(w.out) + more); size > max(keptWriteBytes, w.charged) && w.memory != nil {
		return w.memory.Resize(&w.charged, size)
	}
	return nil
}

var errTooMuchHeld = errors.New("the output is larger than the session has allowed for")

// flushDuring sends the buffer on behalf of a running statement, and returns ctx's error if the statement ends before
// the client accepts the data. The write then continues in its own goroutine until the connection is closed. A write
// deadline cannot be used instead, because it leaves a TLS connection unusable.
func (w *writer) flushDuring(ctx context.Context) error {
	if w.heldUntil > 0 {
		if w.mark() > w.heldUntil {
			return errTooMuchHeld
		}
		return nil
	}
	w.finishNotices()
	if err := w.awaitPending(ctx); err != nil {
		return err
	}
	if w.beforeWrite != nil {
		w.beforeWrite()
	}
	sink, out, result := w.sink, w.out, make(chan error, 1)
	w.out, w.pending = nil, result
	w.sent += int64(len(out))
	go func() {
		_, err := sink.Write(out)
		result <- err
	}()
	if err := w.awaitPending(ctx); err != nil {
		return err
	}
	w.reuse(out)
	return nil
}

func (w *writer) awaitPending(ctx context.Context) error {
	if w.pending != nil {
		select {
		case err := <-w.pending:
			w.finishPending(err)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return w.err
}

// full reports whether the buffer has reached the size at which it must be sent.
func (w *writer) full() bool { return len(w.out) >= cmp.Or(w.bufferBytes, flushBytes) }

// flushIfFull calls flushDuring if the buffer is full.
func (w *writer) flushIfFull(ctx context.Context) error {
	if w.full() {
		return w.flushDuring(ctx)
	}
	return w.err
}

// output returns the buffered output between two marks, or false if some of it has been sent.
func (w *writer) output(from, to int64) ([]byte, bool) {
	if from < w.sent || to > w.mark() || from > to {
		return nil, false
	}
	return w.out[from-w.sent : to-w.sent], true
}

func (w *writer) mark() int64 { return w.sent + int64(len(w.out)) }

func (w *writer) rewind(mark int64) bool {
	if mark < w.sent {
		return false
	}
	w.out = w.out[:mark-w.sent]
	if w.notices.rewind(len(w.out)) {
		w.shown = mark + 1
	}
	return mark >= w.shown
}

// send appends a message, using pgproto3 to encode it.
func (w *writer) send(m pgproto3.BackendMessage) {
	out, err := m.Encode(w.out)
	if err != nil {
		if w.err == nil {
			w.err = err
		}
		return
	}
	w.out = out
}

// begin starts a message and returns the offset of its length field, which end fills in.
func (w *writer) begin(kind byte) int {
	w.out = append(w.out, kind, 0, 0, 0, 0)
	w.unfinished = len(w.out) - 4
	return w.unfinished
}

func (w *writer) end(at int) {
	binary.BigEndian.PutUint32(w.out[at:], uint32(len(w.out)-at))
	w.unfinished = 0
}

// dropUnfinished removes a message that an error or a panic left half written.
func (w *writer) dropUnfinished() {
	if w.unfinished > 0 {
		w.out, w.unfinished = w.out[:w.unfinished-1], 0
	}
}

// emptyMessage appends a message without a body.
func (w *writer) emptyMessage(kind byte) { w.out = append(w.out, kind, 0, 0, 0, 4) }

func (w *writer) ready(status byte) { w.out = append(w.out, 'Z', 0, 0, 0, 5, status) }

func (w *writer) parameterStatus(name, value string) {
	at := w.begin('S')
	w.out = append(append(w.out, name...), 0)
	w.out = append(append(w.out, w.text(value)...), 0)
	w.end(at)
}

func (w *writer) complete(tag client.CommandTag) {
	if w.calling {
		return
	}
	at := w.begin('C')
	w.out = append(w.out, tag.Name...)
	if tag.Counted {
		w.out = append(w.out, ' ')
		w.out = strconv.AppendInt(w.out, tag.Rows, 10)
	}
	w.out = append(w.out, 0)
	w.end(at)
}

// failure appends an ErrorResponse.
func (w *writer) failure(severity string, e *pgerror.Error) {
	w.send((*pgproto3.ErrorResponse)(w.response(severity, e)))
}

// notice appends a NoticeResponse.
func (w *writer) notice(severity string, e *pgerror.Error) {
	begin := len(w.out)
	w.send((*pgproto3.NoticeResponse)(w.response(severity, e)))
	w.notices.notices = append(w.notices.notices, bufferedNotice{begin, len(w.out)})
}

// text converts a name or a message to the client's encoding.
func (w *writer) text(s string) string {
	if w.encoding == nil {
		return s
	}
	return w.encoding().EncodeMessage(s)
}

func (w *writer) response(severity string, e *pgerror.Error) *pgproto3.ErrorResponse {
	r := &pgproto3.ErrorResponse{
		Severity: severity, SeverityUnlocalized: severity, Code: e.Code, Message: w.text(e.Message),
		Detail: w.text(e.Detail), Hint: w.text(e.Hint), Position: e.Position, Where: w.text(e.Where),
		SchemaName: w.text(e.Schema), TableName: w.text(e.Table), ColumnName: w.text(e.Column),
		DataTypeName: w.text(e.DataType), ConstraintName: w.text(e.Constraint),
		InternalPosition: e.InternalPosition, InternalQuery: w.text(e.InternalQuery),
	}
	if e.Origin != nil {
		r.Routine, r.File, r.Line = e.Origin.Routine, e.Origin.File, e.Origin.Line
	}
	return r
}

// parameters appends a ParameterDescription. As in PostgreSQL, the count wraps around beyond 65,535. Only EXECUTE can
// run such a statement.
func (w *writer) parameters(list []*types.T) {
	at := w.begin('t')
	w.out = binary.BigEndian.AppendUint16(w.out, uint16(len(list)))
	for _, t := range list {
		w.out = binary.BigEndian.AppendUint32(w.out, uint32(t.DeclaredOID()))
	}
	w.end(at)
}

func (w *writer) columns(columns []plan.ResultColumn, formats []int16) {
	w.description = slices.Grow(w.description[:0], len(columns))[:len(columns)]
	r := client.Rows{Formats: formats}
	for i := range columns {
		c := &columns[i]
		w.description[i] = pgproto3.FieldDescription{
			Name:     append(w.description[i].Name[:0], w.text(c.Name)...),
			TableOID: uint32(c.Table), TableAttributeNumber: uint16(c.Attribute), DataTypeOID: uint32(c.Type.OID),
			DataTypeSize: c.Type.Size, TypeModifier: c.Type.Typmod, Format: r.Format(i),
		}
	}
	w.send(&pgproto3.RowDescription{Fields: w.description})
}
