package forward

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
)

const (
	headerBytes = 4
	// bufferBytes is the size of a link's read buffer, and the most that it keeps for writing.
	bufferBytes = 8 << 10
	// queuedFrames lets a Cancel overtake the few frames that may precede it. Beyond it, the sender waits.
	queuedFrames = 4
)

// Link carries the frames of one session at a time, in order, each after its length in 4 bytes. It is safe for
// concurrent use.
type Link struct {
	// Frames delivers the frames that have arrived. It is closed after the last one.
	Frames <-chan *Frame

	conn  net.Conn
	clock *hlc.Clock
	// ctx ends when the link is closed or broken.
	ctx    context.Context
	cancel context.CancelFunc

	// out holds the buffer for the next frame, unless a frame is being written.
	out chan []byte
}

// NewLink returns a link that the caller must close. Its goroutine calls intercept for each frame as soon as that
// arrives, and delivers the frame unless the result is true.
func NewLink(conn net.Conn, clock *hlc.Clock, intercept func(*Frame) bool) *Link {
	frames := make(chan *Frame, queuedFrames)
	l := &Link{Frames: frames, conn: conn, clock: clock, out: make(chan []byte, 1)}
	l.out <- nil
	l.ctx, l.cancel = context.WithCancel(context.Background())
	go func() {
		defer close(frames)
		defer l.Break()
		for in := bufio.NewReaderSize(conn, bufferBytes); ; {
			f, err := l.read(in)
			if err != nil {
				return
			}
			if intercept(f) {
				continue
			}
			select {
			case frames <- f:
			case <-l.ctx.Done():
				return
			}
		}
	}()
	return l
}

func (l *Link) read(in *bufio.Reader) (*Frame, error) {
	header, err := in.Peek(headerBytes)
	if err != nil {
		return nil, err
	}
	content := make([]byte, headerBytes+int(binary.BigEndian.Uint32(header)))
	if _, err := io.ReadFull(in, content); err != nil {
		return nil, err
	}
	f := &Frame{}
	if err := f.Unmarshal(content[headerBytes:]); err != nil {
		return nil, err
	}
	return f, l.clock.Update(f.Now)
}

// Send writes a frame. An error breaks the link, and means that the other side has not received the frame.
func (l *Link) Send(f *Frame) (err error) {
	kept := <-l.out
	defer func() { l.out <- kept }()
	f.Now = l.clock.Now()
	out := f.Append(append(kept[:0], make([]byte, headerBytes)...))
	if cap(out) <= bufferBytes {
		kept = out
	}
	binary.BigEndian.PutUint32(out, uint32(len(out)-headerBytes))
	switch {
	case l.ctx.Err() != nil:
		return net.ErrClosed
	case len(out) > math.MaxInt32:
		err = fmt.Errorf("a frame of %d bytes is too large", len(out))
	default:
		var n int
		if n, err = l.conn.Write(out); n == len(out) {
			return nil
		}
	}
	l.Break()
	return err
}

// Context returns a context that ends when the link is broken.
func (l *Link) Context() context.Context { return l.ctx }

// Break closes the connection. The frames that have been delivered can still be received.
func (l *Link) Break() {
	l.cancel()
	_ = l.conn.Close()
}

// Close breaks the link and waits for its goroutine.
func (l *Link) Close() {
	l.Break()
	for range l.Frames {
	}
}

// Gateway makes a Call from a delegate, and returns the error that it had at the gateway. It fails with 08006 if the
// link is broken, which also ends the delegate's session. It is nil in any other session.
type Gateway func(context.Context, *Call) (*Result, error)

// SetError stores the error of a Call, which may be nil.
func (r *Result) SetError(err error) {
	if e, ok := errors.AsType[*kvpb.LockNotAvailableError](err); ok {
		r.Conflict = &kvpb.Error{Detail: e, Index: -1}
	} else if e, ok := errors.AsType[*kvpb.TransactionAbortedError](err); ok {
		r.Conflict = &kvpb.Error{Detail: e, Index: -1}
	} else if err != nil {
		r.Failure = FailureOf(client.Error(err))
	}
}

// Err returns the error that SetError has stored.
func (r *Result) Err() error {
	switch {
	case r.Conflict != nil:
		return r.Conflict
	case r.Failure != nil:
		return r.Failure.Err()
	}
	return nil
}

// FailureOf converts an error.
func FailureOf(e *pgerror.Error) *Failure {
	return &Failure{Code: e.Code, Message: e.Message, Detail: e.Detail, Hint: e.Hint}
}

// Err is the inverse of FailureOf.
func (f *Failure) Err() *pgerror.Error {
	return &pgerror.Error{Code: f.Code, Message: f.Message, Detail: f.Detail, Hint: f.Hint}
}
