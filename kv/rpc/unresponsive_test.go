package rpc

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/wait"
)

// hanging reports the arrival of each batch, and never responds.
type hanging chan struct{}

func (h hanging) Send(ctx context.Context, _ *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	h <- struct{}{}
	<-ctx.Done()
	return nil, ctx.Err()
}

// startHanging returns a dialer, the address of a hanging node, and a function that sends it a batch in the background.
func startHanging(t *testing.T, arrived hanging) (d *Dialer, address string, send func() <-chan error) {
	server := NewServer(func(net.Conn) Identity { return Node })
	server.HandleKV(arrived, nil)
	d, address, _ = startServer(t, server)
	return d, address, func() <-chan error {
		result := make(chan error, 1)
		go func() {
			_, err := d.Sender(address).Send(context.Background(), &kvpb.BatchRequest{})
			result <- err
		}()
		return result
	}
}

func wantSent(t *testing.T, result <-chan error, sent bool) {
	t.Helper()
	err := <-result
	if _, notSent := errors.AsType[*ConnectError](err); err == nil || notSent == sent {
		t.Errorf("with sent=%t, the error is %v", sent, err)
	}
}

// TestUnresponsiveNode checks that SetUnresponsive ends the call in flight, and that later batches fail without being
// sent until the node responds again.
func TestUnresponsiveNode(t *testing.T) {
	arrived := make(hanging, 1)
	d, address, send := startHanging(t, arrived)
	inFlight := send()
	<-arrived
	d.SetUnresponsive(address, true)
	wantSent(t, inFlight, true)
	wantSent(t, send(), false)
	d.SetUnresponsive(address, false)
	for {
		select {
		case <-arrived:
			return
		case <-send(): // The attempt may have got the closed connection from the pool.
		}
	}
}

// TestNodeThatAcceptsNothingIsDisconnected sends all connections but the first to a listener that leaves them in its
// backlog, or refuses them.
func TestNodeThatAcceptsNothingIsDisconnected(t *testing.T) {
	for _, symptom := range []string{"silence", "refusal"} {
		t.Run(symptom, func(t *testing.T) {
			t.Parallel()
			backlog, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer backlog.Close()
			arrived := make(hanging, 1)
			d, _, send := startHanging(t, arrived)
			inFlight := send()
			<-arrived
			d.dial = func(ctx context.Context, _ string) (net.Conn, error) {
				if symptom == "refusal" {
					return nil, syscall.ECONNREFUSED
				}
				return new(net.Dialer).DialContext(ctx, "tcp", backlog.Addr().String())
			}
			for ; len(inFlight) == 0; wait.Pause() {
				wantSent(t, send(), false)
			}
			wantSent(t, inFlight, true)
		})
	}
}
