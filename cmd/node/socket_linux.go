//go:build !race

package node

import (
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"unsafe"
)

// socket is a TCP connection whose system calls are not announced to Go's scheduler. They never
// block, yet take long enough for the scheduler to think so: it wakes its monitor for each,
// which hands the processor to another thread, and looks again every 20 µs. Waiting, deadlines
// and Close are the standard library's.
type socket struct {
	net.Conn
	raw     syscall.RawConn
	in, out transfer
}

// transfer is one direction of a socket.
type transfer struct {
	call    uintptr
	attempt func(fd uintptr) (done bool) // try, bound once so that no call allocates

	mu     sync.Mutex // held throughout a Read or Write, as net.Conn holds its own
	buffer []byte     // guarded by mu, as are the results
	moved  int
	errno  syscall.Errno
}

// maxTransferBytes bounds one system call, which the garbage collector may have to wait for.
const maxTransferBytes = 256 << 10

// asSocket makes a socket of a TCP connection, unless there is an error.
func asSocket(conn net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	s := &socket{Conn: conn, raw: raw}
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

// moveLocked moves some of b, which is not empty, as soon as the socket is ready for it.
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
