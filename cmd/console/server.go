package console

import (
	"container/list"
	"net"
	"net/http"
	"sync"
	"time"
)

// maxConnections limits the connections of one server, which anybody may open without logging in.
const maxConnections = 512

// NewServer returns a server for handler that bounds the memory and the file descriptors that clients can occupy.
func NewServer(handler http.Handler) *http.Server {
	limiter := &connectionLimiter{entries: map[net.Conn]*list.Element{}}
	return &http.Server{Handler: handler, ConnState: limiter.note,
		ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 16 << 10}
}

// connectionLimiter closes the least recently used connection when there are too many. Refusing the new one instead
// would let silent sockets keep a load balancer's health check out.
type connectionLimiter struct {
	mu      sync.Mutex
	order   list.List                  // of net.Conn, the least recently used first; guarded by mu
	entries map[net.Conn]*list.Element // guarded by mu
}

func (l *connectionLimiter) note(conn net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	entry := l.entries[conn]
	switch {
	case state == http.StateNew:
		if l.order.Len() == maxConnections {
			// Closing a TLS connection writes to it, which can block.
			go l.removeLocked(l.order.Front()).Close()
		}
		l.entries[conn] = l.order.PushBack(conn)
	case entry == nil: // it has been evicted
	case state == http.StateClosed || state == http.StateHijacked:
		l.removeLocked(entry)
	default:
		l.order.MoveToBack(entry)
	}
}

func (l *connectionLimiter) removeLocked(entry *list.Element) net.Conn {
	conn := l.order.Remove(entry).(net.Conn)
	delete(l.entries, conn)
	return conn
}
