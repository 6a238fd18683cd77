package rpc

import (
	"context"
	"errors"

	"storj.io/drpc"
	"storj.io/drpc/drpcconn"
	"storj.io/drpc/drpcmetadata"
)

// batchStream is a connection for batches, one at a time. They share a stream, since beginning and
// ending one wakes more goroutines than a batch does. The stream's metadata asks for that
// (keepOpen), and each answer says whether it is so (staysOpen): the first release ends a stream
// with its first answer.
type batchStream struct {
	*drpcconn.Conn
	stream drpc.Stream // nil: the next batch begins one
}

const keepOpen = "keep-open"

// exchange sends a batch to an address and returns the answer's tag and what that announces.
func (d *Dialer) exchange(ctx context.Context, address string, request []byte) (tag byte, body []byte, err error) {
	if err := ctx.Err(); err != nil {
		return 0, nil, err
	}
	l, ok := d.batchStreams.Take(address)
	if !ok {
		conn, err := d.connect(ctx, address, true)
		if err != nil {
			return 0, nil, err
		}
		l = &batchStream{Conn: conn}
	}
	// The other node learns that nobody waits any more by losing the connection.
	keep := context.AfterFunc(ctx, func() { _ = l.Close() })
	answer, err := l.exchange(request)
	if l.stream != nil && (err != nil || answer[0]&staysOpen == 0) {
		_ = l.stream.Close()
		l.stream = nil
	}
	if keep() {
		d.batchStreams.Put(address, l)
	} else if err != nil {
		err = ctx.Err()
	}
	if err != nil {
		return 0, nil, err
	}
	return answer[0] &^ staysOpen, answer[1:], nil
}

func (l *batchStream) exchange(request []byte) ([]byte, error) {
	if l.stream == nil {
		stream, err := l.NewStream(drpcmetadata.Add(context.Background(), keepOpen, ""), methodBatch, frameEncoding{})
		if err != nil {
			return nil, err
		}
		l.stream = stream
	}
	if err := l.stream.MsgSend(&frame{request}, frameEncoding{}); err != nil {
		return nil, err
	}
	var answer frame
	if err := l.stream.MsgRecv(&answer, frameEncoding{}); err != nil {
		return nil, err
	}
	if len(answer.bytes) == 0 {
		return nil, errors.New("rpc: empty answer to a batch")
	}
	return answer.bytes, nil
}

// Unblocked implements drpcpool.Conn: a line in the pool has no batch under way.
func (*batchStream) Unblocked() <-chan struct{} { return unblocked }

var unblocked = func() chan struct{} { c := make(chan struct{}); close(c); return c }()
