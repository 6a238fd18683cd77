//go:build !linux

package rpc

// limitRetransmission does nothing, because only Linux has TCP_USER_TIMEOUT.
func limitRetransmission(TCPConn) error { return nil }
