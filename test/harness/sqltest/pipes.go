package sqltest

import (
	"context"
	"net"
	"sync"
	"testing"
)

// ListenInMemory is like Listen, but only Connect can reach the node. Unlike a socket, such a connection lets the
// virtual time of testing/synctest advance while a goroutine waits for it.
func (n *Node) ListenInMemory(t testing.TB, server WireServer) {
	l := &pipeListener{pending: make(chan net.Conn), closed: make(chan struct{})}
	n.dial = l.dial
	n.serve(t, server, l)
}

// pipeListener is a net.Listener whose connections are pipes.
type pipeListener struct {
	pending chan net.Conn
	closed  chan struct{}
	closing sync.Once
}

func (l *pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.pending <- server:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.pending:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return nil
}

func (*pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 5432} }
