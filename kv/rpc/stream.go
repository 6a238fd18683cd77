package rpc

import (
	"context"
	"net"
)

// HandleStreams registers the function that serves each connection from DialStream, until that is closed. Like HandleKV
// it may be called while the server is running.
func (s *Server) HandleStreams(serve func(net.Conn)) { s.streams.Store(&serve) }

// serveStream serves a connection after its mark. It returns the reason for its end, which is never nil.
func (s *Server) serveStream(ctx context.Context, conn *acceptedConn) error {
	serve := s.streams.Load()
	if serve == nil || conn.identity() < Node {
		_, _ = conn.Write([]byte{refusal}) // The connection ends in any case.
		return errRefused
	}
	if _, err := conn.Write([]byte{streamMark}); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { conn.Conn.Close() })()
	(*serve)(conn.Conn)
	return net.ErrClosed
}

// DialStream opens a connection that carries a protocol of the caller. It is closed when the node becomes unresponsive,
// or the relay does. That is the address of the node through which it passes, or "". The error is a *ConnectError.
func (d *Dialer) DialStream(ctx context.Context, address string) (_ net.Conn, relay string, _ error) {
	to, err := d.responsiveRoute(address)
	if err != nil {
		return nil, "", err
	}
	conn, err := d.dialAccepted(ctx, to, func(ctx context.Context, conn net.Conn) error {
		return handshake(ctx, conn, []byte{streamMark})
	})
	return conn, to.relay, err
}

// WhileResponsive returns a context that ends when the connections to a node are closed because it does not answer.
func (d *Dialer) WhileResponsive(address string) (ctx context.Context) {
	d.withRemote(address, func(r *remote) {
		ctx = r.connections
		if r.unresponsive {
			r.disconnect()
		}
	})
	return ctx
}
