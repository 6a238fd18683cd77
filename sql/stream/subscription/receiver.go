package subscription

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/sql/pgerror"
)

const (
	// feedbackInterval is how often the publisher is told the applied position, and asked for a keepalive message.
	feedbackInterval = 500 * time.Millisecond
	// receiveTimeout is how long the publisher may stay silent, as in PostgreSQL's default wal_receiver_timeout.
	receiveTimeout = time.Minute
	// The receiver stops reading while the queue has this many messages or bytes.
	maxQueuedMessages = 4096
	maxQueuedBytes    = 8 << 20
	// columnOverhead estimates the memory of a decoded column or message, in addition to its data.
	columnOverhead = 64
)

// message is a decoded message from the publisher.
type message struct {
	// body is a pglogrepl.Message or a pglogrepl.PrimaryKeepaliveMessage.
	body any
	// bytes is charged to worker.memory until the applier has finished with the message.
	bytes int64
}

// receiver reads the replication stream into a bounded queue, and reports the applier's position to the publisher. It
// goes on reporting while the queue is full, so that a slow applier is not mistaken for a dead one.
type receiver struct {
	worker *worker
	conn   *pgconn.PgConn
	queue  chan message
	// queuedBytes is the size of the messages in the queue. taken is signaled when the applier takes one.
	queuedBytes atomic.Int64
	taken       chan struct{}
	// applied is the position up to which the publisher may forget its changes.
	applied      atomic.Uint64
	nextFeedback time.Time
}

func newReceiver(w *worker, conn *pgconn.PgConn) *receiver {
	return &receiver{worker: w, conn: conn, queue: make(chan message, maxQueuedMessages), taken: make(chan struct{}, 1)}
}

// run fills the queue until the connection fails or the context ends, and then closes the queue.
func (r *receiver) run(ctx context.Context) error {
	defer close(r.queue)
	socket := r.conn.Conn()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	for heard := time.Now(); ; {
		if err := r.sendFeedback(); err != nil {
			return err
		}
		// A deadline on the socket is much cheaper than a context for each message.
		received, err := r.conn.ReceiveMessage(context.Background())
		if pgconn.Timeout(err) && time.Since(heard) < receiveTimeout {
			continue
		}
		switch m := received.(type) {
		case *pgproto3.CopyData:
			if err := r.enqueue(ctx, m.Data); err != nil {
				return err
			}
			heard = time.Now()
		case *pgproto3.ErrorResponse:
			err = pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyDone, *pgproto3.CommandComplete:
			err = io.EOF
		}
		if err != nil {
			return publisherError("receive data from WAL stream", err)
		}
	}
}

// sendFeedback sends a status update if one is due.
func (r *receiver) sendFeedback() error {
	now := time.Now()
	if now.Before(r.nextFeedback) {
		return nil
	}
	r.nextFeedback = now.Add(feedbackInterval)
	socket, applied := r.conn.Conn(), LSN(r.applied.Load())
	err := errors.Join(socket.SetReadDeadline(r.nextFeedback), socket.SetWriteDeadline(now.Add(receiveTimeout)))
	if err == nil {
		err = pglogrepl.SendStandbyStatusUpdate(context.Background(), r.conn,
			pglogrepl.StandbyStatusUpdate{WALWritePosition: applied, ReplyRequested: len(r.queue) == 0})
	}
	r.worker.update(func(s *Status) { s.Confirmed, s.ConfirmTime = max(s.Confirmed, applied), now })
	return publisherError("send data to WAL stream", err)
}

func (r *receiver) enqueue(ctx context.Context, data []byte) error {
	for len(r.queue) == cap(r.queue) || r.queuedBytes.Load() > maxQueuedBytes {
		select {
		case <-r.taken:
		case <-time.After(time.Until(r.nextFeedback)):
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := r.sendFeedback(); err != nil {
			return err
		}
	}
	m, position, sent, err := decode(data)
	if err != nil {
		return pgerror.Newf(pgerror.ProtocolViolation, "invalid logical replication message: %v", err)
	}
	if err := r.worker.memory.Grow(m.bytes); err != nil {
		return err
	}
	r.worker.update(func(s *Status) {
		s.Received, s.SendTime, s.ReceiptTime = max(s.Received, position), sent, r.worker.now()
	})
	r.queuedBytes.Add(m.bytes)
	r.queue <- m
	return nil
}

// next returns the next message, or false if the queue is closed. The caller must release the message.
func (r *receiver) next() (message, bool) {
	m, ok := <-r.queue
	r.queuedBytes.Add(-m.bytes)
	select {
	case r.taken <- struct{}{}:
	default:
	}
	return m, ok
}

func (r *receiver) release(m message) { r.worker.memory.Shrink(m.bytes) }

// decode decodes the contents of a CopyData message. The result shares no memory with data.
func decode(data []byte) (m message, position LSN, sent time.Time, err error) {
	defer func() {
		if p := recover(); p != nil { // pglogrepl does not check all lengths.
			err = fmt.Errorf("the message is truncated: %v", p)
		}
	}()
	data = data[:len(data):len(data)]
	m.bytes = int64(len(data)) + columnOverhead
	switch data[0] {
	case pglogrepl.PrimaryKeepaliveMessageByteID:
		keepalive, err := pglogrepl.ParsePrimaryKeepaliveMessage(data[1:])
		m.body = keepalive
		return m, keepalive.ServerWALEnd, keepalive.ServerTime, err
	case pglogrepl.XLogDataByteID:
		x, err := pglogrepl.ParseXLogData(data[1:])
		if err == nil && overstatesLength(x.WALData) {
			err = errOverstatedLength
		}
		if err != nil {
			return m, 0, sent, err
		}
		m.body, err = pglogrepl.Parse(x.WALData)
		if c, ok := changeOf(m.body); ok {
			m.bytes += int64(len(c.old)+len(c.new)) * columnOverhead
		}
		return m, x.WALStart, x.ServerTime, err
	}
	return m, 0, sent, fmt.Errorf("unknown message type %q", data[0])
}

var errOverstatedLength = errors.New("the message is shorter than a length in it")

// overstatesLength reports whether a message of pgoutput announces more bytes than it has. pglogrepl would allocate
// them, up to 16 GiB, before it notices. Like pglogrepl, it panics if the message is truncated elsewhere.
func overstatesLength(b []byte) bool {
	switch pglogrepl.MessageType(b[0]) {
	case pglogrepl.MessageTypeTruncate:
		return int(binary.BigEndian.Uint32(b[1:])) > len(b)/4
	case pglogrepl.MessageTypeInsert, pglogrepl.MessageTypeUpdate, pglogrepl.MessageTypeDelete:
		// The relation's OID is followed by tuples, each of which begins with its kind and its number of columns.
		for at := 5; at < len(b); {
			columns := binary.BigEndian.Uint16(b[at+1:])
			at += 3
			for range columns {
				if b[at] == pglogrepl.TupleDataTypeText || b[at] == pglogrepl.TupleDataTypeBinary {
					at += 4 + int(binary.BigEndian.Uint32(b[at+1:]))
				}
				at++
				if at > len(b) {
					return true
				}
			}
		}
	}
	return false
}
