//go:build !linux

package rpc

import "net"

// limitRetransmission does nothing, because only Linux has TCP_USER_TIMEOUT.
func limitRetransmission(*net.TCPConn) error { return nil }
