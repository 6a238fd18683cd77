package network

import (
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// segment holds the data of one Write.
type segment struct {
	bytes []byte
	at    time.Time // arrival time
}

// half is one direction of a connection. Its fields are guarded by the
// network's mutex.
type half struct {
	network        *Network
	link           *link
	writer, reader *Host
	segments       []segment
	buffered       int
	// ended is true once the writer has closed or crashed. The reader receives the error end at the time endAt.
	ended      bool
	end        error
	endAt      time.Time
	readerGone bool
	readBy     time.Time     // the reader's deadline
	writeBy    time.Time     // the writer's deadline
	changed    chan struct{} // closed and replaced whenever another field changes
}

// window is the maximum number of unread bytes.
const window = 1 << 20

func (h *half) changeLocked() {
	close(h.changed)
	h.changed = make(chan struct{})
}

// endLocked ends the stream. The reader receives cause after all data that was sent.
func (h *half) endLocked(cause error) {
	if h.ended {
		return
	}
	h.ended, h.end = true, cause
	h.endAt = h.network.instantLocked(h.link)
	if n := len(h.segments); n > 0 && h.endAt.Before(h.segments[n-1].at) {
		h.endAt = h.segments[n-1].at
	}
	h.changeLocked()
}

// Conn is one end of a connection. It implements net.Conn.
type Conn struct {
	in, out       *half
	local, remote address
	closed        bool // guarded by the network's mutex
}

var _ net.Conn = (*Conn)(nil)

// connectLocked creates a connection from one process to a listening process.
func (n *Network) connectLocked(from, to *Host, at string) (near, far *Conn) {
	there := &half{
		network: n, link: n.linkLocked(from.name, to.name), writer: from, reader: to, changed: make(chan struct{}),
	}
	back := &half{
		network: n, link: n.linkLocked(to.name, from.name), writer: to, reader: from, changed: make(chan struct{}),
	}
	n.halves[there], n.halves[back] = struct{}{}, struct{}{}
	client := address(from.name + ":0")
	return &Conn{in: back, out: there, local: client, remote: address(at)},
		&Conn{in: there, out: back, local: address(at), remote: client}
}

// pause waits until the given time or until changed is closed. A zero time means no timeout.
func pause(until time.Time, changed <-chan struct{}) {
	var due <-chan time.Time
	if !until.IsZero() {
		timer := time.NewTimer(time.Until(until))
		defer timer.Stop()
		due = timer.C
	}
	select {
	case <-due:
	case <-changed:
	}
}

// sooner returns the earlier of two times. A zero time means never.
func sooner(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// Read implements net.Conn.
func (c *Conn) Read(p []byte) (int, error) {
	n, h := c.in.network, c.in
	for {
		n.mu.Lock()
		now := time.Now()
		var wait time.Time
		switch {
		case c.closed || h.readerGone:
			n.mu.Unlock()
			return 0, net.ErrClosed
		case !h.readBy.IsZero() && !now.Before(h.readBy):
			n.mu.Unlock()
			return 0, os.ErrDeadlineExceeded
		case h.link.cut:
			// Wait until the link is healed.
		case len(h.segments) > 0 && !now.Before(h.segments[0].at):
			s := &h.segments[0]
			read := copy(p, s.bytes)
			s.bytes = s.bytes[read:]
			full := h.buffered >= window
			h.buffered -= read
			if len(s.bytes) == 0 {
				h.segments = h.segments[1:]
			}
			if full {
				h.changeLocked()
			}
			n.mu.Unlock()
			return read, nil
		case len(h.segments) > 0:
			wait = h.segments[0].at
		case h.ended && !now.Before(h.endAt):
			n.mu.Unlock()
			return 0, h.end
		case h.ended:
			wait = h.endAt
		}
		changed := h.changed
		wait = sooner(wait, h.readBy)
		n.mu.Unlock()
		pause(wait, changed)
	}
}

// Write implements net.Conn. It keeps a copy of p.
func (c *Conn) Write(p []byte) (int, error) {
	n, h := c.out.network, c.out
	for {
		n.mu.Lock()
		switch {
		case c.closed || h.writer.dead:
			n.mu.Unlock()
			return 0, net.ErrClosed
		case h.ended, c.in.ended && !c.in.link.cut && !time.Now().Before(c.in.endAt):
			n.mu.Unlock()
			return 0, syscall.EPIPE
		case h.readerGone:
			// The writer has not yet learned that the reader is gone.
			n.mu.Unlock()
			return len(p), nil
		case !h.writeBy.IsZero() && !time.Now().Before(h.writeBy):
			n.mu.Unlock()
			return 0, os.ErrDeadlineExceeded
		case h.buffered < window:
			at := n.instantLocked(h.link)
			if l := len(h.segments); l > 0 && at.Before(h.segments[l-1].at) {
				at = h.segments[l-1].at
			}
			h.segments = append(h.segments, segment{append([]byte(nil), p...), at})
			h.buffered += len(p)
			if len(h.segments) == 1 {
				h.changeLocked()
			}
			n.mu.Unlock()
			return len(p), nil
		}
		changed, wait := h.changed, h.writeBy
		n.mu.Unlock()
		pause(wait, changed)
	}
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	n := c.out.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.closed = true
	c.out.endLocked(io.EOF)
	c.in.readerGone = true
	c.in.segments, c.in.buffered = nil, 0
	c.in.changeLocked()
	for _, h := range []*half{c.in, c.out} {
		if h.ended && h.readerGone {
			delete(n.halves, h)
		}
	}
	return nil
}

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.in.network.mu.Lock()
	defer c.in.network.mu.Unlock()
	c.in.readBy = t
	c.in.changeLocked()
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *Conn) SetWriteDeadline(t time.Time) error {
	c.out.network.mu.Lock()
	defer c.out.network.mu.Unlock()
	c.out.writeBy = t
	c.out.changeLocked()
	return nil
}
