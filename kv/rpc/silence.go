package rpc

import (
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"time"
)

// maxSilence is how long a connection may go without an acknowledgment from the peer's kernel. A single connection can
// fail while its node answers on others, as when a firewall has forgotten it, and TCP's defaults would take 15 minutes
// to notice. A request may wait for any time, because the kernel also acknowledges keepalive probes.
const maxSilence = 3 * time.Second

// TCPConn has the methods that a wrapper of a *net.TCPConn must keep, so that a silent peer is noticed.
type TCPConn interface {
	syscall.Conn
	SetKeepAliveConfig(net.KeepAliveConfig) error
}

// limitSilence makes a TCP connection fail after maxSilence. It ignores other connections.
func limitSilence(conn net.Conn) error {
	if secured, ok := conn.(*tls.Conn); ok {
		conn = secured.NetConn()
	}
	tcp, ok := conn.(TCPConn)
	if !ok {
		return nil
	}
	probes := net.KeepAliveConfig{
		Enable: true, Idle: time.Second, Interval: time.Second, Count: int(maxSilence/time.Second) - 1,
	}
	return errors.Join(tcp.SetKeepAliveConfig(probes), limitRetransmission(tcp))
}
