package pgwire

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/sql/pgerror"
)

// CopyIn implements client.Connection.
func (c *connection) CopyIn(columns int, binary bool) error {
	overall, codes := copyFormats(columns, binary)
	c.writer.send(&pgproto3.CopyInResponse{OverallFormat: overall, ColumnFormatCodes: codes})
	// In the extended protocol, a client may send Sync right after Execute, before it knows that the statement is a
	// COPY, and then sends another Sync after the data. Discard the first one now. Otherwise, if the statement were
	// canceled before it read any data, that Sync would get an extra ReadyForQuery.
	for c.reader.buffered() && (c.reader.peek() == 'S' || c.reader.peek() == 'H') {
		if _, _, err := c.reader.next(); err != nil {
			return c.lostInCopy(err)
		}
	}
	return c.Flush()
}

// copyFormats returns the format codes for CopyInResponse and CopyOutResponse.
func copyFormats(columns int, binary bool) (overall byte, codes []uint16) {
	codes = make([]uint16, columns)
	if binary {
		overall = 1
		for i := range codes {
			codes[i] = 1
		}
	}
	return overall, codes
}

// CopyInData implements client.Connection. As in PostgreSQL, Flush and Sync are ignored while data is expected.
func (c *connection) CopyInData() ([]byte, error) {
	for {
		kind, body, err := c.readDuring(c.session.StatementContext())
		if err != nil {
			return nil, err
		}
		switch kind {
		case 'd':
			return body, nil
		case 'c':
			return nil, io.EOF
		case 'f':
			f := fields{body: body}
			return nil, pgerror.Newf(pgerror.QueryCanceled, "COPY from stdin failed: %s", f.text())
		case 'H', 'S':
		default:
			// The client believes that it is in another state, so none of its later messages can be trusted.
			e := pgerror.Newf(pgerror.ProtocolViolation, "unexpected message type 0x%02X during COPY from stdin", kind)
			c.writer.failure("ERROR", e)
			c.session.Terminate(protocolViolation("terminating connection because protocol synchronization was lost"))
			return nil, e
		}
	}
}

// readDuring reads a message on behalf of a running statement, and returns ctx's error if the statement ends first.
func (c *connection) readDuring(ctx context.Context) (kind byte, body []byte, err error) {
	if !c.reader.buffered() {
		c.hasLimit = true
		defer context.AfterFunc(ctx, func() { _ = c.conn.SetReadDeadline(time.Now()) })()
	}
	for ctx.Err() == nil {
		kind, body, err = c.reader.next()
		if err == nil {
			return kind, body, nil
		}
		if large, ok := errors.AsType[*tooLarge](err); ok {
			return 0, nil, large.response()
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, nil, c.lostInCopy(err)
		}
		// The deadline may be that of an idle timeout or of CloseIdle, neither of which ends a statement.
		_ = c.conn.SetReadDeadline(time.Time{})
	}
	return 0, nil, ctx.Err()
}

// lostInCopy terminates a session whose connection broke during COPY FROM STDIN.
func (c *connection) lostInCopy(err error) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok {
		e = pgerror.New(pgerror.ConnectionFailure, "unexpected EOF on client connection with an open transaction")
	}
	c.session.Terminate(e)
	return e
}

// CopyOut implements client.Connection.
func (c *connection) CopyOut(columns int, binary bool) {
	overall, codes := copyFormats(columns, binary)
	c.writer.send(&pgproto3.CopyOutResponse{OverallFormat: overall, ColumnFormatCodes: codes})
}

// CopyOutData implements client.Connection.
func (c *connection) CopyOutData(row []byte) error {
	if err := c.writer.charge(len(row)); err != nil {
		return err
	}
	at := c.writer.begin('d')
	c.writer.out = append(c.writer.out, row...)
	c.writer.end(at)
	return c.writer.flushIfFull(c.session.StatementContext())
}

// CopyOutDone implements client.Connection.
func (c *connection) CopyOutDone() { c.writer.emptyMessage('c') }

// CopyBoth implements client.Connection.
func (c *connection) CopyBoth() {
	at := c.writer.begin('W')
	c.writer.out = append(c.writer.out, 0, 0, 0)
	c.writer.end(at)
	c.hasLimit = true // CopyBothData sets deadlines.
	c.reader.release()
}

// maxFeedbackBytes limits a client's message in a replication stream. Such a message needs no memory accounting, so it
// can be read while another goroutine writes.
const maxFeedbackBytes = 256

// CopyBothData implements client.Connection.
func (c *connection) CopyBothData(ctx context.Context) ([]byte, error) {
	defer context.AfterFunc(ctx, func() { _ = c.conn.SetReadDeadline(time.Now()) })()
	for ctx.Err() == nil {
		kind, body, err := c.reader.nextSmall(maxFeedbackBytes)
		switch {
		case c.server.draining.Load(): // The client resumes through another node.
			err = pgerror.New(pgerror.AdminShutdown, "terminating connection due to administrator command")
		case errors.Is(err, os.ErrDeadlineExceeded):
			_ = c.conn.SetReadDeadline(time.Time{})
			continue
		case err != nil:
		case kind == 'd':
			return body, nil
		case kind == 'c':
			return nil, io.EOF
		case kind == 'X':
			err = io.EOF
		default:
			err = protocolViolation("invalid standby message type \"%c\"", kind)
		}
		e, ok := errors.AsType[*pgerror.Error](err)
		if !ok {
			e = pgerror.New(pgerror.ConnectionFailure, "the client has closed the replication connection")
		}
		c.session.Terminate(e)
		return nil, e
	}
	return nil, ctx.Err()
}
