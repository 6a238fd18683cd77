package pgwire

import (
	"math"
	"net"
	"syscall"

	"github.com/cairndb/cairn/sql/pgerror"
)

// descriptorLimit returns the number of file descriptors that the process may have.
func descriptorLimit() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxUint64
	}
	return limit.Cur
}

// takesReservedDescriptor reports whether a client's socket has one of the last quarter of the file descriptors. Those
// are kept for the store and for other nodes. The kernel always assigns the lowest free one, so no count is needed.
func takesReservedDescriptor(conn net.Conn, limit uint64) (reserved bool) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	return err == nil && raw.Control(func(fd uintptr) { reserved = uint64(fd) >= limit-limit/4 }) == nil && reserved
}

// refuseForLackOfDescriptors closes a new connection with error 53300. It does not wait for the client's first message.
func refuseForLackOfDescriptors(conn net.Conn) {
	w := writer{sink: conn}
	w.failure("FATAL", pgerror.New(pgerror.TooManyConnections, "the node has too few file descriptors left").
		WithHint("Connect to another node, or raise this one's limit on open files (ulimit -n)."))
	_ = w.flush() // The client may be gone.
	_ = conn.Close()
}
