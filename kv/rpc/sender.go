package rpc

import (
	"context"
	"fmt"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
)

// nodeSender is a kv.Sender that sends batches to another node.
type nodeSender struct {
	dialer  *Dialer
	address string
}

// Sender returns the kv.Sender of the node at address.
func (d *Dialer) Sender(address string) kv.Sender { return nodeSender{d, address} }

// Send implements kv.Sender. After an error that is neither a *kvpb.Error nor a *ConnectError, the batch may or may not
// have taken effect.
func (n nodeSender) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	response, bytes, err := n.dialer.exchange(ctx, n.address, b)
	if err != nil {
		return nil, err
	}
	if m := kvpb.MeterOf(ctx); m != nil {
		m.NetworkBytes.Add(int64(bytes))
	}
	switch tag, body := response[0], response[1:]; tag {
	case tagResponse:
		r := new(kvpb.BatchResponse)
		if err := r.Unmarshal(body); err != nil {
			return nil, err
		}
		if len(r.Responses) != len(b.Requests) {
			return nil, fmt.Errorf("rpc: %d responses to %d requests", len(r.Responses), len(b.Requests))
		}
		return r, nil
	case tagError:
		e := new(kvpb.Error)
		if err := e.Unmarshal(body); err != nil {
			return nil, err
		}
		return nil, e
	case tagFailure:
		return nil, &RemoteError{Message: string(body)}
	default:
		return nil, fmt.Errorf("rpc: unknown response tag %d", tag)
	}
}
