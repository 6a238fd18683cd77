package rpc

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/test/harness/wait"
)

// snapshotHandler is a RaftHandler that passes the content of each snapshot to a function.
type snapshotHandler func(content io.Reader) error

func (snapshotHandler) HandleMessages([]raftstore.Message) {}

func (s snapshotHandler) HandleSnapshot(_ context.Context, _ raftstore.SnapshotHeader, content io.Reader) error {
	return s(content)
}

// TestRejectedSnapshotDoesNotBlockSender checks that the sender of a large snapshot returns if the receiver rejects it
// or does not read all of it.
func TestRejectedSnapshotDoesNotBlockSender(t *testing.T) {
	refused := errors.New("out of disk space")
	for name, handler := range map[string]snapshotHandler{
		"at once": func(io.Reader) error { return refused },
		"in between": func(content io.Reader) error {
			_, _ = io.CopyN(io.Discard, content, 3*chunkBytes)
			return refused
		},
		"not needed":  func(io.Reader) error { return nil },
		"taken whole": func(content io.Reader) error { _, err := io.Copy(io.Discard, content); return err },
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			server := NewServer(func(net.Conn) Identity { return Node })
			server.HandleKV(echo{}, handler)
			ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
			served := make(chan error)
			go func() { served <- server.Serve(ctx, listener) }()
			dialer := NewDialer(func(ctx context.Context, address string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, "tcp", address)
			})
			transport := NewTransport(dialer,
				func(kvpb.StoreID) (string, bool) { return listener.Addr().String(), true },
				slog.New(slog.DiscardHandler))
			err = transport.Snapshot(ctx, raftstore.SnapshotHeader{}, io.LimitReader(endless{}, 64<<20))
			if wanted := handler(strings.NewReader("")) == nil; (wanted && err != nil) ||
				(!wanted && (err == nil || !strings.Contains(err.Error(), refused.Error()))) {
				t.Errorf("the sender got %v", err)
			}
			transport.Close()
			dialer.Close()
			cancel()
			if err := <-served; err != nil {
				t.Error(err)
			}
		})
	}
}

// endless is an infinite io.Reader.
type endless struct{}

func (endless) Read(b []byte) (int, error) { return len(b), nil }
