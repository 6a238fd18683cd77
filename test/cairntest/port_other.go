//go:build !linux

package cairntest

import "net"

// port is a loopback port that was free. Unlike on Linux, another socket can take it while its node is down.
type port struct{ address string }

func reservePort() (*port, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return &port{address: l.Addr().String()}, l.Close()
}

func (*port) release() {}
