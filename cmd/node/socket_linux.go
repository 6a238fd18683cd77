//go:build !race

package node

import (
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"unsafe"

	"github.com/cairndb/cairn/kv/rpc"
)

// socket is a TCP connection that uses raw system calls, which bypass Go's scheduler. The calls never block, but
// ordinary ones take long enough for the scheduler's monitor thread to assume that they do. It then hands the processor
// to another thread and polls every 20 µs. The standard library still implements waiting, deadlines and Close.
// docs/design/performance.md has the measured gain.
type socket struct {
	*net.TCPConn
	raw     syscall.RawConn
	in, out transfer
}

var _ rpc.TCPConn = (*socket)(nil)

// transfer is one direction of a socket.
type transfer struct {
	call    uintptr
	attempt func(fd uintptr) (done bool) // the method try, bound once to avoid an allocation per call

	mu     sync.Mutex // held throughout a Read or Write, as in net.Conn
	buffer []byte     // guarded by mu, as are the results
	moved  int
	errno  syscall.Errno
}

// maxTransferBytes limits one system call, because a garbage collection must wait until a raw call returns.
const maxTransferBytes = 256 << 10

// asSocket wraps a TCP connection in a socket. It passes err through.
func asSocket(conn net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	tcp := conn.(*net.TCPConn)
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	s := &socket{TCPConn: tcp, raw: raw}
	s.in.call, s.in.attempt = syscall.SYS_READ, s.in.try
	s.out.call, s.out.attempt = syscall.SYS_WRITE, s.out.try
	return s, nil
}

func (t *transfer) try(fd uintptr) (done bool) {
	for {
		moved, _, errno := syscall.RawSyscall(t.call, fd, uintptr(unsafe.Pointer(&t.buffer[0])),
			uintptr(min(len(t.buffer), maxTransferBytes)))
		if errno != syscall.EINTR {
			t.moved, t.errno = int(moved), errno
			return errno != syscall.EAGAIN
		}
	}
}

// moveLocked waits until the socket is ready and then transfers part of b, which must not be empty.
func (s *socket) moveLocked(
	t *transfer, name string, whenReady func(syscall.RawConn, func(uintptr) bool) error, b []byte,
) (int, error) {
	t.buffer = b
	err := whenReady(s.raw, t.attempt)
	t.buffer = nil
	switch {
	case err != nil:
		return 0, err
	case t.errno != 0:
		return 0, &net.OpError{Op: name, Net: "tcp", Source: s.LocalAddr(), Addr: s.RemoteAddr(), Err: t.errno}
	case t.moved == 0:
		return 0, io.EOF
	}
	return t.moved, nil
}

func (s *socket) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	s.in.mu.Lock()
	defer s.in.mu.Unlock()
	return s.moveLocked(&s.in, "read", syscall.RawConn.Read, b)
}

func (s *socket) Write(b []byte) (written int, err error) {
	s.out.mu.Lock()
	defer s.out.mu.Unlock()
	for n := 0; written < len(b) && err == nil; written += n {
		n, err = s.moveLocked(&s.out, "write", syscall.RawConn.Write, b[written:])
	}
	return written, err
}
