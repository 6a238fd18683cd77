package node

import (
	"context"
	"net"
)

// listenTCP is like net.Listen, but its connections use raw system calls. See socket_linux.go.
func listenTCP(address string) (net.Listener, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return socketListener{l}, nil
}

type socketListener struct{ net.Listener }

func (l socketListener) Accept() (net.Conn, error) { return asSocket(l.Listener.Accept()) }

// dialTCP is like net.Dial, but its connection uses raw system calls.
func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return asSocket(new(net.Dialer).DialContext(ctx, "tcp", address))
}
