package cairntest

import (
	"fmt"
	"syscall"
)

// port is a loopback port that stays reserved while its node is down, so that no other socket can take it. The
// reservation is a socket that is bound but does not listen. Linux refuses connections to it, and lets the node listen
// on the same port.
type port struct {
	address string
	socket  int
}

func reservePort() (*port, error) {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	var bound syscall.Sockaddr
	err = syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	if err == nil {
		err = syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})
	}
	if err == nil {
		bound, err = syscall.Getsockname(socket)
	}
	if err != nil {
		syscall.Close(socket)
		return nil, err
	}
	return &port{address: fmt.Sprint("127.0.0.1:", bound.(*syscall.SockaddrInet4).Port), socket: socket}, nil
}

func (p *port) release() { syscall.Close(p.socket) }
