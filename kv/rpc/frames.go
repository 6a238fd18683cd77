package rpc

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

// This file implements the connections for batches and Raft messages, which do not use drpc. A drpc connection has a
// goroutine that reads and hands over each message, and those wakeups cost more than a small batch does.
//
//	dialer ── mark ──→ node, which checks the dialer's identity
//	       ←── mark ──
//	       ←─ frames ─→   each is a length of 4 bytes, followed by that many bytes

// The first byte of a connection says what it carries. No drpc frame begins with one of these.
const (
	tunnelMark = 0xff // see relay.go
	batchMark  = 0xfe
	raftMark   = 0xfd
	streamMark = 0xfc // see stream.go
)

const (
	frameHeaderBytes = 4
	// frameBufferBytes is the size of a connection's read buffer, and the most that it keeps for writing.
	frameBufferBytes = 32 << 10
	// watchDelay is the interval at which a connection is checked for a reader. See frameConn.leave.
	watchDelay = 10 * time.Millisecond
)

// frameConn is a connection that carries frames. It has one user at a time, who reads on its own goroutine.
type frameConn struct {
	conn net.Conn
	in   *bufio.Reader
	out  []byte // the buffer of the next frame
	// ctx ends when the connection is closed, or is found to be broken while it has been left.
	ctx    context.Context
	cancel context.CancelFunc

	mu    sync.Mutex  // guards the following fields
	timer *time.Timer // runs check
	armed bool        // the timer is running
	left  bool        // leave has been called since the last read
	fresh bool        // leave has been called since the last check
	// watching is closed when check no longer reads. It is nil unless check has begun to.
	watching chan struct{}
}

func newFrameConn(ctx context.Context, conn net.Conn) *frameConn {
	c := &frameConn{conn: conn, in: bufio.NewReaderSize(conn, frameBufferBytes)}
	c.ctx, c.cancel = context.WithCancel(ctx)
	return c
}

// refusal is the answer to a mark from anybody but a node.
const refusal = 0

var errRefused = errors.New("permission denied: only nodes may open this connection")

// handshake sends a request and reads an answer of one byte. It closes the connection if ctx ends.
func handshake(ctx context.Context, conn net.Conn, request []byte) error {
	keep := context.AfterFunc(ctx, func() { conn.Close() })
	_, err := conn.Write(request)
	if err == nil {
		_, err = io.ReadFull(conn, request[:1])
	}
	if err == nil && request[0] == refusal {
		err = errRefused
	}
	if !keep() {
		err = ctx.Err()
	}
	return err
}

// newFrame returns an empty frame, to which the caller appends its content.
func (c *frameConn) newFrame() []byte { return append(c.out[:0], make([]byte, frameHeaderBytes)...) }

// write sends a frame from newFrame. incomplete is set if the other side cannot have received it.
func (c *frameConn) write(frame []byte) (incomplete bool, err error) {
	size := len(frame) - frameHeaderBytes
	if size > maxMessageBytes {
		return false, fmt.Errorf("rpc: a message of %d bytes is too large", size)
	}
	binary.BigEndian.PutUint32(frame, uint32(size))
	if cap(frame) <= frameBufferBytes {
		c.out = frame
	}
	n, err := c.conn.Write(frame)
	return n < len(frame), err
}

// read returns the content of the next frame, which belongs to the caller.
func (c *frameConn) read() ([]byte, error) {
	c.resume()
	header, err := c.in.Peek(frameHeaderBytes)
	if err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header)
	if size > maxMessageBytes {
		return nil, fmt.Errorf("rpc: a message of %d bytes is too large", size)
	}
	_, _ = c.in.Discard(frameHeaderBytes) // The bytes are in the buffer.
	content := make([]byte, size)
	_, err = io.ReadFull(c.in, content)
	return content, err
}

// leave announces that the user may not read for a long time. Only a read can notice that the other side has closed
// the connection, so another goroutine begins one unless the user is back within one or two watchDelays.
func (c *frameConn) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.left, c.fresh = true, true
	if c.timer == nil {
		c.timer = time.AfterFunc(watchDelay, c.check)
	} else if !c.armed {
		c.timer.Reset(watchDelay)
	}
	c.armed = true
}

func (c *frameConn) check() {
	c.mu.Lock()
	c.armed = c.left && c.fresh
	if c.armed {
		c.fresh = false
		c.timer.Reset(watchDelay)
	}
	if c.armed || !c.left || c.watching != nil {
		c.mu.Unlock()
		return
	}
	watching := make(chan struct{})
	c.watching = watching
	c.mu.Unlock()
	defer close(watching)
	if _, err := c.in.Peek(1); err != nil {
		c.cancel()
		c.conn.Close()
	}
}

// resume undoes leave. If another goroutine is reading, it waits until that has seen data or an error.
func (c *frameConn) resume() {
	c.mu.Lock()
	watching := c.watching
	c.left, c.watching = false, nil
	c.mu.Unlock()
	if watching != nil {
		<-watching
	}
}

// close closes the connection and waits for any goroutine that reads it.
func (c *frameConn) close() {
	c.cancel()
	c.conn.Close()
	c.resume()
}
