package rpc

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

// countedConn counts the writes to a connection.
type countedConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c countedConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

type countedListener struct {
	net.Listener
	writes *atomic.Int64
}

func (l countedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return countedConn{conn, l.writes}, err
}

// echo responds to empty batches and rejects all others.
type echo struct{}

func (echo) Send(_ context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if len(b.Requests) > 0 {
		return nil, errors.New("not empty")
	}
	return &kvpb.BatchResponse{}, nil
}

// startEcho serves echo. It returns a dialer, the server's address, and a counter of the writes of both sides.
func startEcho(t testing.TB) (d *Dialer, address string, writes *atomic.Int64) {
	t.Helper()
	server := NewServer(func(net.Conn) Identity { return Node })
	server.HandleKV(echo{}, nil)
	return startServer(t, server)
}

func startServer(t testing.TB, server *Server) (d *Dialer, address string, writes *atomic.Int64) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	writes = new(atomic.Int64)
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error)
	go func() { served <- server.Serve(ctx, countedListener{listener, writes}) }()
	d = NewDialer(func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return countedConn{conn, writes}, err
	})
	t.Cleanup(func() {
		d.Close()
		cancel()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return d, listener.Addr().String(), writes
}

// TestCallWritesOnceEachWay checks that a call takes one write on each side, whether it succeeds or fails, and that its
// connection is reused.
func TestCallWritesOnceEachWay(t *testing.T) {
	d, address, writes := startEcho(t)
	dials, dial := 0, d.dial
	d.dial = func(ctx context.Context, address string) (net.Conn, error) {
		dials++
		return dial(ctx, address)
	}
	for i := range 100 {
		_, err := d.Sender(address).Send(context.Background(), &kvpb.BatchRequest{})
		if err != nil {
			t.Fatal(err)
		}
		_, err = d.Sender(address).Send(context.Background(), &kvpb.BatchRequest{Requests: make([]kvpb.Request, 1)})
		if err == nil || !strings.Contains(err.Error(), "not empty") {
			t.Fatalf("call %d: %v", i, err)
		}
	}
	if n := writes.Load(); n != 2+400 { // A new connection begins with a handshake.
		t.Errorf("200 calls took %d writes", n)
	}
	if dials != 1 {
		t.Errorf("%d connections", dials)
	}
}

func TestCancelledCallEnds(t *testing.T) {
	d, address, _ := startEcho(t)
	var done sync.WaitGroup
	for range 8 {
		done.Go(func() {
			for range 100 {
				ctx, cancel := context.WithCancel(context.Background())
				go cancel()
				_, _ = d.Sender(address).Send(ctx, &kvpb.BatchRequest{})
				if _, err := d.Sender(address).Send(context.Background(), &kvpb.BatchRequest{}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	done.Wait()
}

func BenchmarkCall(b *testing.B) {
	d, address, writes := startEcho(b)
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, err := d.Sender(address).Send(context.Background(), &kvpb.BatchRequest{}); err != nil {
				b.Error(err)
			}
		}
	})
	b.ReportMetric(float64(writes.Load())/float64(b.N), "writes/op")
}

func TestStartingNodeRefusesBatchesUnambiguously(t *testing.T) {
	server := NewServer(func(net.Conn) Identity { return Node })
	d, address, _ := startServer(t, server)
	for range 100 {
		_, err := d.Sender(address).Send(t.Context(), &kvpb.BatchRequest{})
		if e, ok := errors.AsType[*kvpb.Error](err); !ok || !errors.As(e.Detail, new(*kvpb.UnavailableError)) {
			t.Fatalf("before HandleKV: %v", err)
		}
	}
	server.HandleKV(echo{}, nil)
	if _, err := d.Sender(address).Send(t.Context(), &kvpb.BatchRequest{}); err != nil {
		t.Errorf("after HandleKV: %v", err)
	}
}

func TestCallsCheckTheCallerAndReturnErrors(t *testing.T) {
	for _, caller := range []Identity{Unauthenticated, Administrator, Node} {
		server := NewServer(func(net.Conn) Identity { return caller })
		Handle(server, "halve", Administrator, func(_ context.Context, n *int) (*int, error) {
			if *n%2 != 0 {
				return nil, errors.New("odd")
			}
			return new(*n / 2), nil
		})
		server.HandleBinary("echo", func(_ context.Context, request []byte) ([]byte, error) {
			if len(request) == 0 {
				return nil, errors.New("empty")
			}
			return request, nil
		})
		d, address, _ := startServer(t, server)
		expect := func(required Identity, err error, want string) (succeeded bool) {
			t.Helper()
			if caller < required {
				want = "permission denied"
			}
			if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
				t.Errorf("caller %d got %v, want %q", caller, err, want)
			}
			return err == nil
		}
		half, err := Call[int, int](t.Context(), d, address, "halve", new(4))
		if expect(Administrator, err, "") && *half != 2 {
			t.Errorf("got %d", *half)
		}
		_, err = Call[int, int](t.Context(), d, address, "halve", new(3))
		expect(Administrator, err, "odd")
		_, err = Call[string, int](t.Context(), d, address, "halve", new("4"))
		expect(Administrator, err, "malformed request")
		_, err = Call[int, int](t.Context(), d, address, "unknown", new(4))
		expect(Node, err, "does not answer")
		echoed, err := d.CallBinary(t.Context(), address, "echo", []byte("abc"))
		if expect(Node, err, "") && string(echoed) != "abc" {
			t.Errorf("got %q", echoed)
		}
		_, err = d.CallBinary(t.Context(), address, "echo", nil)
		expect(Node, err, "empty")
	}
}
