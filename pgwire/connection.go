package pgwire

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/stream/notify"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/charset"
	"github.com/cairndb/cairn/sql/types/limit"
)

// session is the part of *sql.Session that a connection uses; see there for the methods. Tests substitute a fake.
//
// Errors for the client are of type *pgerror.Error. When a method returns an error, the session has already failed its
// transaction.
type session interface {
	ProcessID() int32
	Secret() int32
	Status() byte
	Query(text string) error
	Parse(name, text string, parameters []types.OID) error
	ParseCall(name string, function types.OID, arguments int) error
	Bind(portal, statement []byte, a *client.BindArguments) error
	DescribeStatement(name []byte) (client.Description, error)
	DescribePortal(name []byte) (client.Description, error)
	Execute(portal []byte, limit int64) error
	CloseStatement(name []byte)
	ClosePortal(name []byte)
	Sync() error
	Fail()
	Changed(report func(name, value string))
	IdleTimeout() (time.Duration, *pgerror.Error)
	Listening() bool
	AwaitNotifications()
	WaitingNotifications() int
	NextNotification() (notify.Notification, bool)
	ResultsBuffer() int
	Encoding() *charset.Encoding
	Memory() *limit.Account
	StatementContext() context.Context
	Terminated() *pgerror.Error
	Terminate(reason *pgerror.Error)
	Close()
}

// connection is the socket and the protocol state of one client.
type connection struct {
	server *Server
	conn   net.Conn
	login  *login
	// serverCertificate is the certificate that the server presented in the TLS handshake, or nil without encryption.
	serverCertificate *x509.Certificate
	reader            *reader
	writer            writer
	logger            *slog.Logger
	// session is nil until the client has logged in. Other goroutines must use shared instead.
	session session
	shared  atomic.Pointer[session]
	wakeup  wakeup
	// forwarder is nil unless the session may forward transactions, and delegate unless it runs those of another node.
	forwarder *sql.Forwarder
	forwarded forwarded
	delegate  *delegate

	bind     client.BindArguments
	skipping bool // messages are discarded until the next Sync, after an error
	hasLimit bool // a read deadline is set
	// afterReady is set if the last message in either direction was ReadyForQuery.
	afterReady bool
	// idleUntil is when the session's idle timeout expires, or zero if none is running.
	idleUntil time.Time
	// aborted is set when a request failed in a terminated session. The FATAL error is then the request's only
	// response, because clients would interpret a ReadyForQuery without a preceding error as success.
	aborted bool
}

// run serves the connection until it ends.
func (c *connection) run() {
	defer func() { _ = c.conn.Close() }()
	var reason *pgerror.Error
	if e := c.recovering(func() {
		if c.start() {
			reason = c.serve()
		}
	}); e != nil {
		reason = e
	}
	// The session releases its locks first, because the client may be slow to accept the last message.
	if c.session != nil {
		_ = c.recovering(c.session.Close)
	}
	if reason != nil {
		c.fatal(reason)
	}
}

// recovering calls fn and returns an internal error if it panics.
func (c *connection) recovering(fn func()) (e *pgerror.Error) {
	defer func() {
		if r := recover(); r != nil {
			c.logger.Error("connection handler panicked", "panic", fmt.Sprint(r), "stack", string(debug.Stack()))
			e = pgerror.Newf(pgerror.Internal, "internal error: %v", r).
				WithHint("Please report this error with the statement that caused it.")
		}
	}()
	fn()
	return nil
}

// fatal sends a FATAL error, which is the connection's last message.
func (c *connection) fatal(e *pgerror.Error) {
	_ = c.conn.SetWriteDeadline(time.Now().Add(lastWriteTimeout))
	c.writer.dropUnfinished()
	c.writer.failure("FATAL", e)
	_ = c.writer.flush()
}

const (
	// lastWriteTimeout is how long the client may take to accept a FATAL error.
	lastWriteTimeout = 5 * time.Second
	// terminationGrace is how long a terminated session keeps its locks for a client that is slow to accept the answer
	// to a finished statement.
	terminationGrace = 250 * time.Millisecond
	// maxPipelinedBytes limits the responses that are buffered until a Sync or Flush. It exceeds the largest
	// results_buffer_size.
	maxPipelinedBytes = 2 << 20
)

// serve answers messages until the connection ends. It returns the FATAL error to send, if there is one.
func (c *connection) serve() *pgerror.Error {
	c.reader.memory, c.writer.memory = c.session.Memory(), c.session.Memory()
	c.ready()
	for c.writer.err == nil {
		// A Sync that has already arrived is still answered, so that the client learns of a commit that succeeded.
		if e := c.session.Terminated(); e != nil && (c.aborted || !c.SyncFollows()) {
			return e
		}
		kind, body, err := c.read()
		if err != nil {
			if ends, reason := c.readFailed(err); ends {
				return reason
			}
		} else if e := c.session.Terminated(); e != nil && kind != 'S' {
			return e // The message arrived before the interruption woke the read.
		} else if !c.dispatch(kind, body) {
			break
		}
		c.keepBind(kind, body)
		if len(c.writer.out) > maxPipelinedBytes {
			_ = c.writer.flush()
		}
	}
	return nil
}

// read waits for the next message, subject to the session's idle timeouts.
func (c *connection) read() (byte, []byte, error) {
	if !c.reader.buffered() {
		limit := time.Duration(0)
		if c.afterReady {
			limit, _ = c.session.IdleTimeout()
		}
		if limit > 0 {
			if c.idleUntil.IsZero() {
				c.idleUntil = time.Now().Add(limit)
			}
			_ = c.conn.SetReadDeadline(c.idleUntil)
			c.hasLimit = true
		} else if c.hasLimit {
			_ = c.conn.SetReadDeadline(time.Time{})
			c.hasLimit = false
		}
		if c.session.Terminated() != nil {
			return 0, nil, os.ErrDeadlineExceeded
		}
		if c.server.draining.Load() && c.idle() {
			return 0, nil, errDraining
		}
		if c.afterReady && c.session.Listening() {
			return c.readListening()
		}
	}
	return c.reader.next()
}

// idle reports whether the connection has no request in progress and no open transaction block.
func (c *connection) idle() bool { return c.afterReady && c.session.Status() == 'I' }

var errDraining = errors.New("draining")

func shuttingDown() *pgerror.Error {
	return pgerror.New(pgerror.AdminShutdown, "terminating connection due to administrator command")
}

// readFailed handles an error in reading the next message. It reports whether the connection ends, and with which
// FATAL error, if any.
func (c *connection) readFailed(err error) (ends bool, reason *pgerror.Error) {
	if large, ok := errors.AsType[*tooLarge](err); ok {
		if !c.skipping {
			c.failed(large.kind != 'Q', large.response())
			if large.kind == 'Q' {
				c.ready()
			}
		}
		return false, nil
	}
	if broken, ok := errors.AsType[*pgerror.Error](err); ok {
		return true, broken
	}
	switch {
	case errors.Is(err, errDraining):
		return true, shuttingDown()
	case errors.Is(err, os.ErrDeadlineExceeded):
		if e := c.session.Terminated(); e != nil {
			return true, e
		}
		if !c.idleUntil.IsZero() && !time.Now().Before(c.idleUntil) {
			_, reason = c.session.IdleTimeout()
			return true, reason
		}
		// CloseIdle or a notification has woken the connection. The next read decides whether it may continue.
		c.hasLimit = true
		return false, nil
	case errors.Is(err, io.EOF) && c.session.Status() == 'I':
		c.logger.Debug("client disconnected without a Terminate message")
	default:
		c.logger.Info("connection lost", "error", err)
	}
	return true, nil
}

// ready reports changed settings, sends ReadyForQuery and flushes the output.
func (c *connection) ready() {
	if c.aborted {
		return
	}
	if c.delegate != nil {
		c.delegate.ready()
		return
	}
	c.forwarder.NoteReady()
	if c.session.Listening() {
		c.session.AwaitNotifications()
		c.SendNotifications()
	}
	c.session.Changed(c.writer.parameterStatus)
	c.writer.ready(c.session.Status())
	_ = c.writer.flush()
	c.writer.bufferBytes = c.session.ResultsBuffer()
	c.afterReady, c.idleUntil = true, time.Time{}
}

// failed responds with an error. In the extended protocol the error is flushed at once, because the messages up to the
// next Sync are skipped, including a Flush on which the client may be waiting.
func (c *connection) failed(extended bool, err error) {
	c.skipping = extended
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok {
		e = pgerror.New(pgerror.Internal, err.Error())
	}
	c.session.Fail()
	c.writer.dropUnfinished()
	c.aborted = c.session.Terminated() != nil
	// If the session was terminated, the client gets only the FATAL error and not the statement's own. The exception is
	// 40003, because the client must learn that its commit may have succeeded.
	if !c.aborted || e.Code == pgerror.StatementCompletionUnknown {
		c.writer.failure("ERROR", e)
	}
	if extended && !c.aborted {
		_ = c.writer.flush()
	}
}

// dispatch handles one message. It returns false if the connection must end.
func (c *connection) dispatch(kind byte, body []byte) bool {
	c.afterReady, c.idleUntil = false, time.Time{}
	isLeftOver := kind == 'd' || kind == 'c' || kind == 'f'
	if c.forwarder.IsActive() && kind != 'X' && !isLeftOver && c.forward(kind, body, nil) {
		return true
	}
	switch kind {
	case 'X':
		return false
	case 'S':
		if err := c.session.Sync(); err != nil {
			c.failed(false, err)
		}
		c.skipping = false
		c.ready()
		return true
	case 'd', 'c', 'f':
		// These messages are left over from a COPY that failed.
		return true
	}
	if c.skipping {
		return true
	}
	switch kind {
	case 'Q':
		f := fields{body: body}
		text := f.text()
		var err error
		if f.whole() {
			query := string(text)
			c.reader.release()
			var isForwarded bool
			if isForwarded, err = c.query(query); isForwarded {
				return true
			}
		} else {
			err = malformed("Query")
		}
		if err != nil {
			c.failed(false, err)
		}
		c.ready()
	case 'H':
		return c.writer.flush() == nil
	case 'F':
		if err := c.callFunction(&fields{body: body}); err != nil {
			c.failed(false, err)
		}
		c.ready()
	default:
		if err := c.extended(kind, body); err != nil {
			c.failed(true, err)
		}
	}
	return true
}

func malformed(message string) *pgerror.Error {
	return pgerror.Newf(pgerror.ProtocolViolation, "invalid message format: %s", message)
}

// extended handles a Parse, Bind, Execute, Describe or Close message.
func (c *connection) extended(kind byte, body []byte) error {
	f := fields{body: body}
	switch kind {
	case 'P':
		return c.parse(&f)
	case 'B':
		return c.bindPortal(&f)
	case 'E':
		portal, limit := f.name(), f.int32()
		if !f.whole() {
			return malformed("Execute")
		}
		return c.execute(portal, int64(max(limit, 0)), body)
	case 'D':
		return c.describe(&f)
	case 'C':
		what, name := f.uint8(), f.name()
		switch {
		case !f.whole():
			return malformed("Close")
		case what == 'S':
			c.session.CloseStatement(name)
		case what == 'P':
			c.session.ClosePortal(name)
		default:
			return pgerror.Newf(pgerror.ProtocolViolation, "invalid CLOSE message subtype %d", what)
		}
		c.writer.emptyMessage('3')
		return nil
	default:
		return pgerror.Newf(pgerror.ProtocolViolation, "unexpected message type 0x%02X", kind)
	}
}

func (c *connection) parse(f *fields) error {
	name, text := f.name(), f.text()
	oids := make([]types.OID, f.uint16())
	for i := range oids {
		oids[i] = types.OID(f.int32())
	}
	if !f.whole() {
		return malformed("Parse")
	}
	statement, query := string(name), string(text)
	c.reader.release()
	if err := c.session.Parse(statement, query, oids); err != nil {
		return err
	}
	c.writer.emptyMessage('1')
	return nil
}

func (c *connection) bindPortal(f *fields) error {
	portal, statement := f.name(), f.name()
	a := &c.bind
	// The parameters point into the read buffer. Clear them so that they do not keep the buffer of a large message
	// alive.
	defer func() { clear(a.Parameters) }()
	readParameters(f, a)
	a.ResultFormats = a.ResultFormats[:0]
	for range f.uint16() {
		a.ResultFormats = append(a.ResultFormats, int16(f.uint16()))
	}
	if !f.whole() {
		return malformed("Bind")
	}
	if err := c.session.Bind(portal, statement, a); err != nil {
		return err
	}
	c.writer.emptyMessage('2')
	return nil
}

// readParameters reads the formats and the values in a Bind or FunctionCall message.
func readParameters(f *fields, a *client.BindArguments) {
	a.ParameterFormats, a.Parameters = a.ParameterFormats[:0], a.Parameters[:0]
	for range f.uint16() {
		a.ParameterFormats = append(a.ParameterFormats, int16(f.uint16()))
	}
	for range f.uint16() {
		if f.broken {
			break
		}
		length := f.int32()
		if length == -1 {
			a.Parameters = append(a.Parameters, nil)
			continue
		}
		value := f.bytes(int(length))
		if value == nil {
			value = noBytes
		}
		a.Parameters = append(a.Parameters, value)
	}
}

var noBytes = []byte{}

func (c *connection) describe(f *fields) error {
	what, name := f.uint8(), f.name()
	if !f.whole() {
		return malformed("Describe")
	}
	var d client.Description
	var err error
	switch what {
	case 'S':
		d, err = c.session.DescribeStatement(name)
	case 'P':
		d, err = c.session.DescribePortal(name)
	default:
		err = pgerror.Newf(pgerror.ProtocolViolation, "invalid DESCRIBE message subtype %d", what)
	}
	if err != nil && !d.ColumnsFailed {
		return err
	}
	if what == 'S' {
		c.writer.parameters(d.Parameters)
	}
	if err != nil {
		return err
	}
	if d.Columns == nil {
		c.writer.emptyMessage('n')
		return nil
	}
	c.writer.columns(d.Columns, d.Formats)
	return nil
}
