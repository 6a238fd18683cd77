package pgwire

import (
	"cmp"
	"io"
	"slices"
	"sync"
	"time"
)

// noticeSender sends the notices of a long statement while it is still running, and leaves the rest of the output in
// the writer's buffer. The protocol allows a NoticeResponse between any two messages, so the notices may overtake the
// other output. A failed commit can then still withdraw the statement's CommandComplete.
//
// The connection's goroutine calls the methods. A timer's goroutine writes to the socket, and the connection takes over
// that write in finish before it writes anything itself.
type noticeSender struct {
	// notices lists the notices in the writer's buffer. Only the connection's goroutine uses it.
	notices []bufferedNotice

	mu sync.Mutex // guards the fields below
	// waiting holds copies of the notices that the timer will send. They follow the first sent ones in notices.
	waiting [][]byte
	sent    int
	timer   *time.Timer // nil unless it is running or its goroutine is writing
	// writing delivers the result of the timer's last write, or is nil.
	writing chan error
}

// bufferedNotice holds the offsets of a NoticeResponse in the writer's buffer.
type bufferedNotice struct{ begin, end int }

// schedule arranges that the notices in buffer are written to sink after at most delay, unless finish is called first.
func (n *noticeSender) schedule(sink io.Writer, buffer []byte, delay time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, notice := range n.notices[n.sent+len(n.waiting):] {
		n.waiting = append(n.waiting, slices.Clone(buffer[notice.begin:notice.end]))
	}
	if n.timer != nil {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(delay, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		// Stop does not wait for a timer that has fired, so this one may have been replaced.
		for n.timer == timer {
			if len(n.waiting) == 0 {
				n.timer = nil
			} else if n.writeLocked(sink) != nil {
				return // The timer stays set, so that no later write hides the error from finish.
			}
		}
	})
	n.timer = timer
}

// writeLocked writes the waiting notices. It releases the mutex meanwhile, because the client may not be reading.
func (n *noticeSender) writeLocked(sink io.Writer) error {
	data, result := slices.Concat(n.waiting...), make(chan error, 1)
	n.sent, n.waiting, n.writing = n.sent+len(n.waiting), nil, result
	n.mu.Unlock()
	defer n.mu.Lock()
	_, err := sink.Write(data)
	result <- err
	return err
}

// rewind forgets the notices from an offset onward, because the buffer is cut off there. It reports whether one of
// them has been sent.
func (n *noticeSender) rewind(offset int) (shown bool) {
	kept, _ := slices.BinarySearchFunc(n.notices, offset, func(notice bufferedNotice, offset int) int {
		return cmp.Compare(notice.begin, offset)
	})
	n.notices = n.notices[:kept]
	n.mu.Lock()
	defer n.mu.Unlock()
	shown, n.sent = n.sent > kept, min(n.sent, kept)
	n.waiting = n.waiting[:min(len(n.waiting), kept-n.sent)]
	return shown
}

// finish stops the timer and removes the notices that have been sent from buffer, in place. If the channel is not nil,
// the caller must receive the result of the timer's write from it before it writes the rest.
func (n *noticeSender) finish(buffer []byte) (rest []byte, writing chan error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.timer != nil {
		n.timer.Stop()
	}
	rest, from := buffer[:0], 0
	for _, notice := range n.notices[:n.sent] {
		rest, from = append(rest, buffer[from:notice.begin]...), notice.end
	}
	rest, writing = append(rest, buffer[from:]...), n.writing
	n.notices, n.waiting, n.sent, n.timer, n.writing = nil, nil, 0, nil, nil
	return rest, writing
}

// finishNotices prepares the buffer for being sent. See noticeSender.finish.
func (w *writer) finishNotices() {
	if w.notices.notices == nil {
		return
	}
	rest, writing := w.notices.finish(w.out)
	// The removed notices count as sent, so that the positions of later output do not change.
	w.sent, w.out = w.sent+int64(len(w.out)-len(rest)), rest
	if writing != nil {
		w.pending = writing
	}
}
