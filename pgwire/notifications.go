package pgwire

import (
	"encoding/binary"
	"os"
	"sync"
	"time"
)

// wakeup lets another goroutine end a connection's wait for the client's next message, without disturbing its other
// reads, such as those of COPY.
type wakeup struct {
	mu sync.Mutex // guards the fields below
	// waiting is set while a listening session waits for its client between transactions.
	waiting bool
	// woken is set if notifications may have arrived since they were last sent.
	woken bool
}

// Wake implements client.Connection.
func (c *connection) Wake() {
	w := &c.wakeup
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiting && !w.woken {
		_ = c.conn.SetReadDeadline(time.Now())
	}
	w.woken = true
}

// SendNotifications implements client.Connection. It appends the notifications to the output, and flushes that whenever
// it is full. It leaves those that arrive meanwhile, so that it ends even if they never cease.
func (c *connection) SendNotifications() {
	for left := c.session.WaitingNotifications(); left > 0 && c.writer.err == nil; left-- {
		n, ok := c.session.NextNotification()
		if !ok {
			return
		}
		at := c.writer.begin('A')
		c.writer.out = binary.BigEndian.AppendUint32(c.writer.out, uint32(n.PID))
		c.writer.out = append(append(c.writer.out, c.writer.text(n.Channel)...), 0)
		c.writer.out = append(append(c.writer.out, c.writer.text(n.Payload)...), 0)
		c.writer.end(at)
		if c.writer.full() {
			_ = c.writer.flush()
		}
	}
}

// readListening is reader.next for an idle session that listens. It first sends the waiting notifications, and returns
// os.ErrDeadlineExceeded when more have arrived.
func (c *connection) readListening() (kind byte, body []byte, err error) {
	w := &c.wakeup
	w.mu.Lock()
	w.woken = false
	w.mu.Unlock()
	c.SendNotifications()
	if c.writer.flush() != nil {
		return 0, nil, os.ErrDeadlineExceeded
	}

	w.mu.Lock()
	w.waiting = true
	if w.woken {
		// More have arrived meanwhile. The read still gets a moment, so that a steady flow of notifications cannot keep
		// the connection from seeing the client's messages.
		_ = c.conn.SetReadDeadline(time.Now().Add(busyReadTime))
	}
	w.mu.Unlock()
	kind, body, err = c.reader.next()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waiting = false
	if w.woken {
		_ = c.conn.SetReadDeadline(time.Time{})
		if c.session.Terminated() != nil {
			c.Interrupt() // Its deadline may have been removed just now.
		}
	}
	return kind, body, err
}

const busyReadTime = time.Millisecond
