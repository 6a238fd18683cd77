package rpc

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// pipeDialer returns a dialer whose connections are served by server, and a function that closes the server's ends.
func pipeDialer(t *testing.T, server *Server) (d *Dialer, dials *int, hangUp func()) {
	var accepted []net.Conn
	dials = new(int)
	d = NewDialer(func(context.Context, string) (net.Conn, error) {
		near, far := net.Pipe()
		accepted, *dials = append(accepted, far), *dials+1
		conn := &acceptedConn{Conn: far, listener: tunnelListener{server: server, ctx: t.Context()}}
		go func() {
			_, _ = conn.Read(make([]byte, 1))
			conn.Close()
		}()
		return near, nil
	})
	t.Cleanup(func() { d.Close() })
	return d, dials, func() {
		for _, conn := range accepted {
			conn.Close()
		}
	}
}

// watchedHandler reports when a batch has been canceled.
type watchedHandler chan struct{}

func (h watchedHandler) Send(ctx context.Context, _ *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	<-ctx.Done()
	close(h)
	return nil, ctx.Err()
}

func TestCancellationReachesTheHandler(t *testing.T) {
	for _, timeout := range []time.Duration{time.Millisecond, watchDelay, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			server, canceled := NewServer(func(net.Conn) Identity { return Node }), make(watchedHandler)
			server.HandleKV(canceled, nil)
			d, _, _ := pipeDialer(t, server)
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			if _, err := d.Sender("node").Send(ctx, &kvpb.BatchRequest{}); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v", err)
			}
			select {
			case <-canceled:
			case <-time.After(3 * watchDelay):
				t.Errorf("after a timeout of %s, the handler keeps running", timeout)
			}
		})
	}
}

func TestUnusedConnectionsAreReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := NewServer(func(net.Conn) Identity { return Node })
		server.HandleKV(echo{}, nil)
		d, dials, hangUp := pipeDialer(t, server)
		expect := func(when string, want int) {
			t.Helper()
			if _, err := d.Sender("node").Send(t.Context(), &kvpb.BatchRequest{}); err != nil || *dials != want {
				t.Fatalf("%s: %d connections, want %d: %v", when, *dials, want, err)
			}
		}
		for pause := time.Duration(0); pause < 4*watchDelay; pause += watchDelay / 2 {
			expect("after a short pause", 1)
			time.Sleep(pause)
		}
		hangUp()
		expect("after the node has closed a watched connection", 2)
		hangUp()
		expect("after a write has failed", 3)
		time.Sleep(3 * idleTime)
		expect("after a long pause", 4)
	})
}

func TestOnlyNodesSendBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := NewServer(func(net.Conn) Identity { return Administrator })
		server.HandleKV(echo{}, nil)
		d, _, _ := pipeDialer(t, server)
		if _, err := d.Sender("node").Send(t.Context(), &kvpb.BatchRequest{}); !errors.Is(err, errRefused) {
			t.Errorf("got %v", err)
		}
	})
}
