package rpc

import (
	"context"
	"errors"
	"net"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

// TestUnresponsiveNode uses a node that accepts connections but never responds. SetUnresponsive must end the call in
// flight, and later batches must fail without being sent until it responds again.
func TestUnresponsiveNode(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	address := listener.Addr().String()
	dialed := make(chan struct{}, 10)
	d := NewDialer(func(ctx context.Context, address string) (net.Conn, error) {
		defer func() { dialed <- struct{}{} }()
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	})
	defer d.Close()
	send := func() error {
		_, err := d.Sender(address).Send(context.Background(), &kvpb.BatchRequest{})
		return err
	}
	notSent := func(err error) bool {
		e, ok := errors.AsType[*ConnectError](err)
		return ok && e.NotSent()
	}

	lost := make(chan error, 1)
	go func() { lost <- send() }()
	<-dialed
	// Repeat, because the connection is registered only some time after it was dialed.
	for {
		d.SetUnresponsive(address, true)
		select {
		case err = <-lost:
		default:
			continue
		}
		break
	}
	if err == nil || notSent(err) {
		t.Errorf("the call in flight: %v", err)
	}
	if err := send(); !notSent(err) {
		t.Errorf("a batch for an unresponsive node: %v", err)
	}
	d.SetUnresponsive(address, false)
	// The node must be dialed again. The first attempt may still get the closed connection from the pool, and then
	// fails immediately.
	for tried := false; !tried; {
		go func() { lost <- send() }()
		select {
		case <-dialed:
			tried = true
		case <-lost:
		}
	}
	for {
		d.SetUnresponsive(address, true)
		select {
		case <-lost:
			return
		default:
		}
	}
}
