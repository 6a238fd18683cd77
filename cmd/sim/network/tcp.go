package network

import (
	"net"
	"syscall"
)

// loopback is the host name at which Host.Listen opens a real TCP port.
const loopback = "127.0.0.1"

// tcpListener is a real listener that belongs to a simulated process. Clients that know nothing of the simulation can
// connect to it. Links do not affect its connections, but a crash of the process resets them.
type tcpListener struct {
	*net.TCPListener
	host *Host
}

// listenTCPLocked opens a real port. It must not be used in virtual time.
func (h *Host) listenTCPLocked(at string) (net.Listener, error) {
	l, err := net.Listen("tcp", at)
	if err != nil {
		return nil, err
	}
	h.tcpListeners = append(h.tcpListeners, l)
	return tcpListener{l.(*net.TCPListener), h}, nil
}

// Accept implements net.Listener.
func (l tcpListener) Accept() (net.Conn, error) {
	accepted, err := l.AcceptTCP()
	h := l.host
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if h.dead {
		if err == nil {
			reset(accepted)
		}
		return nil, net.ErrClosed
	}
	if err != nil {
		return nil, err
	}
	h.tcpConns[accepted] = struct{}{}
	return tcpConn{accepted, h}, nil
}

// tcpConn is a connection that a tcpListener has accepted.
type tcpConn struct {
	*net.TCPConn
	host *Host
}

// Close implements net.Conn.
func (c tcpConn) Close() error {
	c.host.network.mu.Lock()
	delete(c.host.tcpConns, c.TCPConn)
	c.host.network.mu.Unlock()
	return c.TCPConn.Close()
}

// crashTCPLocked closes the real listeners of a process and resets their connections.
func (h *Host) crashTCPLocked() {
	for _, l := range h.tcpListeners {
		stopListening(l.(*net.TCPListener))
	}
	for c := range h.tcpConns {
		reset(c)
	}
}

func reset(c *net.TCPConn) {
	_ = c.SetLinger(0) // This fails only if the connection is closed already.
	c.Close()
}

// stopListening closes a listener, and makes its port refuse connections at once. Closing alone is not enough, because
// a child process that another goroutine is starting shares the socket until it has executed its program.
func stopListening(l *net.TCPListener) {
	raw, err := l.SyscallConn()
	if err == nil {
		// These calls fail only if the listener is closed already, or if the system cannot shut listeners down.
		_ = raw.Control(func(socket uintptr) { _ = syscall.Shutdown(int(socket), syscall.SHUT_RDWR) })
	}
	l.Close()
}
