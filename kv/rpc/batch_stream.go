package rpc

import (
	"context"
	"errors"

	"storj.io/drpc"
	"storj.io/drpc/drpcconn"
)

// batchStream is a pooled connection that carries one batch at a time. Consecutive batches share a drpc stream, because
// opening and closing a stream wakes more goroutines than a batch does.
type batchStream struct {
	*drpcconn.Conn
	stream drpc.Stream // nil if the next batch must open a stream
}

// exchange sends an encoded batch to a node, and returns the tag and the body of the response.
func (d *Dialer) exchange(ctx context.Context, to route, request []byte) (tag byte, body []byte, err error) {
	if err := ctx.Err(); err != nil {
		return 0, nil, err
	}
	s, ok := d.batchStreams.Take(to)
	if !ok {
		conn, err := d.dialAccepted(ctx, to)
		if err != nil {
			return 0, nil, err
		}
		s = &batchStream{Conn: conn.Conn}
	}
	// Closing the connection tells the other node that the request was canceled.
	keep := context.AfterFunc(ctx, func() { _ = s.Close() })
	response, err := s.exchange(request)
	if s.stream != nil && err != nil {
		_ = s.stream.Close()
		s.stream = nil
	}
	if keep() {
		d.batchStreams.Put(to, s)
	} else if err != nil {
		err = ctx.Err()
	}
	if err != nil {
		return 0, nil, err
	}
	return response[0], response[1:], nil
}

func (s *batchStream) exchange(request []byte) ([]byte, error) {
	if s.stream == nil {
		stream, err := s.NewStream(context.Background(), methodBatch, frameEncoding{})
		if err != nil {
			return nil, err
		}
		s.stream = stream
	}
	if err := s.stream.MsgSend(&frame{request}, frameEncoding{}); err != nil {
		return nil, err
	}
	var response frame
	if err := s.stream.MsgRecv(&response, frameEncoding{}); err != nil {
		return nil, err
	}
	if len(response.bytes) == 0 {
		return nil, errors.New("rpc: empty response to a batch")
	}
	return response.bytes, nil
}

// Unblocked implements drpcpool.Conn. A batchStream in the pool never has a batch in flight.
func (*batchStream) Unblocked() <-chan struct{} { return unblocked }

var unblocked = func() chan struct{} { c := make(chan struct{}); close(c); return c }()
