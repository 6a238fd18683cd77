package node

import (
	"context"
	"net"
)

// listenTCP is net.Listen for connections that are read and written as socket does.
func listenTCP(address string) (net.Listener, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return socketListener{l}, nil
}

type socketListener struct{ net.Listener }

func (l socketListener) Accept() (net.Conn, error) { return asSocket(l.Listener.Accept()) }

// dialTCP is the other side of listenTCP.
func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return asSocket(new(net.Dialer).DialContext(ctx, "tcp", address))
}
