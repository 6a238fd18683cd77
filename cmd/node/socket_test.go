package node

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// TestSocketIsAConnection checks the contract of net.Conn. It uses real time for the deadline of a read that would
// otherwise never end.
func TestSocketIsAConnection(t *testing.T) {
	l, err := listenTCP("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	from, err := dialTCP(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	to, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	to.SetReadDeadline(time.Now().Add(time.Millisecond))
	if _, err := to.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a read beyond its deadline: %v", err)
	}
	to.SetReadDeadline(time.Time{})

	sent := make([]byte, 16<<20) // larger than the kernel's socket buffers
	rand.Read(sent)
	written := make(chan error)
	go func() {
		_, err := from.Write(sent)
		written <- errors.Join(err, from.Close())
	}()
	got, err := io.ReadAll(to)
	if err := errors.Join(err, <-written); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d of %d bytes arrived: %v", len(got), len(sent), err)
	}
	if _, err := to.Write(sent); err == nil {
		t.Error("a write to a closed peer succeeded")
	}
	to.Close()
	if _, err := to.Read(got); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a read after Close: %v", err)
	}
}
