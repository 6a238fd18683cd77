//go:build !linux || race

package node

import "net"

// asSocket returns the connection unchanged. The race detector needs the standard library's calls, from which it learns
// that a write happens before the corresponding read.
func asSocket(conn net.Conn, err error) (net.Conn, error) { return conn, err }
