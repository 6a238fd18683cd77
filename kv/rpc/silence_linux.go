package rpc

import (
	"errors"

	"golang.org/x/sys/unix"
)

// limitRetransmission applies maxSilence to data in flight, during which TCP sends no keepalive probes.
func limitRetransmission(conn TCPConn) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(maxSilence.Milliseconds()))
	})
	return errors.Join(controlErr, err)
}
