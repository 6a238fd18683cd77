package rpc

import (
	"context"
	"errors"
	"net"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/cairndb/cairn/test/harness/wait"
)

// dropAllPackets makes the kernel ignore what arrives for a connection, as a firewall would. It demands a higher TTL
// than the packets have, because only root may attach a filter on some kernels.
func dropAllPackets(conn *net.TCPConn) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_MINTTL, 255)
	})
	return errors.Join(controlErr, err)
}

func TestCallOnSilentConnectionFails(t *testing.T) {
	t.Parallel()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	d := NewDialer(func(_ context.Context, address string) (net.Conn, error) {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return nil, err
		}
		accepted, err := listener.AcceptTCP()
		if err != nil {
			return nil, err
		}
		t.Cleanup(func() { accepted.Close() })
		return conn, dropAllPackets(accepted)
	})
	defer d.Close()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit) // TCP's own timeout is 15 minutes.
	defer cancel()
	_, err = Call[struct{}, struct{}](ctx, d, listener.Addr().String(), "any", nil)
	if err == nil || ctx.Err() != nil || errors.As(err, new(*ConnectError)) {
		t.Errorf("the call has ended with %v", err)
	}
}
