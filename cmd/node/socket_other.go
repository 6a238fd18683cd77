//go:build !linux || race

package node

import "net"

// asSocket leaves a connection as it is. The race detector learns from the standard library's
// calls that what is read was written before.
func asSocket(conn net.Conn, err error) (net.Conn, error) { return conn, err }
