package rpc

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// batchConn is a pooled connection that carries one batch at a time.
type batchConn struct {
	*frameConn
	route route
	stale bool // it has been in the pool since the last call of expireIdle; guarded by Dialer.mu
}

// A node keeps up to maxIdle unused connections to each other node, for at least idleTime.
const (
	maxIdle  = 64
	idleTime = time.Minute
)

// exchange sends a batch to a node, and returns the tagged response and the number of bytes in both directions.
func (d *Dialer) exchange(ctx context.Context, address string, b *kvpb.BatchRequest) ([]byte, int, error) {
	for {
		c, isNew, err := d.takeBatchConn(ctx, address)
		if err != nil {
			return nil, 0, err
		}
		// Closing the connection tells the other node that the request was canceled.
		keep := context.AfterFunc(ctx, func() { c.conn.Close() })
		request := b.Append(c.newFrame())
		var response []byte
		unsent, err := c.write(request)
		if err == nil {
			response, err = c.read()
		}
		if err == nil && len(response) == 0 {
			err = errors.New("rpc: empty response to a batch")
		}
		if keep() && err == nil {
			d.putBatchConn(c)
		} else {
			c.close()
		}
		switch {
		case err == nil:
			return response, len(request) + len(response), nil
		case ctx.Err() != nil:
			return nil, 0, ctx.Err()
		case unsent && isNew:
			return nil, 0, &ConnectError{Address: address, Cause: err}
		}
		// The other connections have probably failed too, and the outcome of a batch on one would be unknown.
		d.closeIdle(address, func(*batchConn) bool { return true })
		if !unsent {
			return nil, 0, err
		}
	}
}

// takeBatchConn returns an unused connection on the current route, or a *ConnectError.
func (d *Dialer) takeBatchConn(ctx context.Context, address string) (c *batchConn, isNew bool, _ error) {
	for {
		to, err := d.responsiveRoute(address)
		if err = cmp.Or(ctx.Err(), err); err != nil {
			return nil, false, err
		}
		c = nil
		d.withRemote(address, func(r *remote) {
			if last := len(r.idle) - 1; last >= 0 {
				c = r.idle[last]
				r.idle = slices.Delete(r.idle, last, last+1)
			}
		})
		if c == nil {
			conn, err := d.dialAccepted(ctx, to, func(ctx context.Context, conn net.Conn) error {
				return handshake(ctx, conn, []byte{batchMark})
			})
			if err != nil {
				return nil, false, err
			}
			return &batchConn{frameConn: newFrameConn(context.Background(), conn), route: to}, true, nil
		}
		if c.route == to && c.ctx.Err() == nil {
			return c, false, nil
		}
		c.close()
	}
}

func (d *Dialer) putBatchConn(c *batchConn) {
	c.leave()
	kept := false
	d.withRemote(c.route.address, func(r *remote) {
		kept = len(r.idle) < maxIdle && d.ctx.Err() == nil
		if !kept {
			return
		}
		c.stale, r.idle = false, append(r.idle, c)
		if r.expiry == nil {
			r.expiry = time.AfterFunc(idleTime, func() { d.expireIdle(c.route.address) })
		}
	})
	if !kept {
		c.close()
	}
}

// expireIdle closes the connections that have not been used since its last call.
func (d *Dialer) expireIdle(address string) {
	d.closeIdle(address, func(c *batchConn) (stale bool) {
		stale, c.stale = c.stale, true
		return stale
	})
	d.withRemote(address, func(r *remote) {
		if len(r.idle) > 0 {
			r.expiry.Reset(idleTime)
		} else {
			r.expiry = nil
		}
	})
}

// closeIdle closes the unused connections to a node for which selects returns true under the mutex.
func (d *Dialer) closeIdle(address string, selects func(*batchConn) bool) {
	var closed []*batchConn
	d.withRemote(address, func(r *remote) {
		r.idle = slices.DeleteFunc(r.idle, func(c *batchConn) bool {
			selected := selects(c)
			if selected {
				closed = append(closed, c)
			}
			return selected
		})
	})
	for _, c := range closed {
		c.close()
	}
}
