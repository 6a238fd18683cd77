package network

import (
	"net"
	"syscall"
	"testing"
)

func TestStoppedListenerRefusesWhileItsSocketIsShared(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(loopback)})
	if err != nil {
		t.Fatal(err)
	}
	inherited, err := l.File()
	if err != nil {
		t.Fatal(err)
	}
	defer inherited.Close()
	stopListening(l)
	listens, err := syscall.GetsockoptInt(int(inherited.Fd()), syscall.SOL_SOCKET, syscall.SO_ACCEPTCONN)
	if listens != 0 || err != nil {
		t.Errorf("the socket still listens: %v", err)
	}
}
