package exec

import (
	"bytes"
	"context"
	"hash/crc32"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// routing says where the rows of a stage go. If none of Hash and Lookup is set, each of Nodes receives all rows. If
// Nodes is empty too, the rows stay on the node that produces them.
type routing struct {
	Inbox   int             `json:"inbox"`
	Columns []plan.ColumnID `json:"columns"`
	Nodes   []kvpb.NodeID   `json:"nodes,omitempty"`
	// Hash lists the columns whose hash selects one of Nodes.
	Hash []plan.ColumnID `json:"hash,omitempty"`
	// Lookup sends a row to the node that serves the key which the row is about to look up.
	Lookup *lookupRouting `json:"lookup,omitempty"`
}

// lookupRouting divides an index among nodes. The keys from Starts[i] on belong to routing.Nodes[Owners[i]].
type lookupRouting struct {
	Index  indexRead     `json:"index"`
	Key    []*expression `json:"key"`
	Starts [][]byte      `json:"starts"`
	Owners []int         `json:"owners"`
}

// blockBytes is the size at which encoded rows are sent. A sender has at most one block in flight to each receiver, and
// the receiver answers when it has stored the block in memory or on disk. A slow receiver thus slows its senders down.
const blockBytes = 256 << 10

// outbox sends the rows of one stage on one node.
type outbox struct {
	exchange *Exchange
	header   message // without Deliver
	inbox    int
	columns  []int
	// route sets targets[n] to the channel of row n. It is nil if there is only one channel.
	route    func(b *vector.Batch, targets []int) error
	channels []*channel
	picked   []*vector.Vector
	targets  [vector.Size]int
}

// channel buffers the rows for one node, or for all nodes of a broadcast.
type channel struct {
	to        []kvpb.NodeID
	selection []int32
	rows      *rowStore // not yet encoded
	block     []byte    // not yet sent
	blockRows int64
	account   account      // for block
	pending   []chan error // the deliveries in flight
	total     traffic
}

// traffic measures the rows that a node has been sent.
type traffic struct {
	Rows  int64 `json:"rows"`
	Bytes int64 `json:"bytes"`
}

// newOutbox returns an outbox for batches with the schema s. The caller must close it.
func (x *Exchange) newOutbox(rt *runtime, header message, r *routing, s schema) (_ *outbox, err error) {
	o := &outbox{exchange: x, header: header, inbox: r.Inbox}
	if o.columns, err = s.positions(r.Columns); err != nil {
		return nil, err
	}
	receivers := [][]kvpb.NodeID{r.Nodes}
	switch {
	case len(r.Nodes) == 0:
		receivers[0] = []kvpb.NodeID{x.config.Node}
	case r.Hash != nil:
		o.route, err = routeByHash(rt, r, s)
	case r.Lookup != nil:
		o.route, err = routeByLookup(rt, r.Lookup, s)
	}
	if o.route != nil {
		receivers = slices.Collect(slices.Chunk(r.Nodes, 1))
	}
	ts := make([]*types.T, len(o.columns))
	for i, p := range o.columns {
		ts[i] = s[p].t
	}
	for _, to := range receivers {
		o.channels = append(o.channels, &channel{to: to, rows: newRowStore(rt, ts), account: account{rt: rt}})
	}
	return o, err
}

// routeByHash sends rows with equal keys to the same node. It cannot use hashColumn, whose seed differs among nodes.
func routeByHash(rt *runtime, r *routing, s schema) (func(*vector.Batch, []int) error, error) {
	keys, err := s.positions(r.Hash)
	var encoded []byte
	return func(b *vector.Batch, targets []int) (err error) {
		for n := range b.Length {
			i, h := b.Row(n), uint64(nullHash) // This start keeps the hash independent of the receiver's hash table.
			for _, p := range keys {
				switch v := b.Columns[p]; {
				case v.Null(i):
					h = mix(h, nullHash)
				case kindOf(v.Type) == intKind:
					h = mix(h, uint64(v.Ints[i]))
				case v.Datum(i).Size() > rowenc.ShortValueBytes:
					sum := crc32.New(castagnoli)
					if err := rowenc.HashKey(rt.statement(), sum, v.Type, v.Datum(i)); err != nil {
						return err
					}
					h = mix(h, uint64(sum.Sum32()))
				default: // Equal values have the same key encoding.
					if encoded, err = rowenc.AppendKey(encoded[:0], v.Type, v.Datum(i), false); err != nil {
						return err
					}
					h = mix(h, uint64(crc32.Checksum(encoded, castagnoli)))
				}
			}
			target, _ := bits.Mul64(h*hashFactor, uint64(len(r.Nodes)))
			targets[n] = int(target)
		}
		return nil
	}, err
}

// routeByLookup sends rows to the leaseholders of their keys. Any other node could look them up too, only more slowly.
func routeByLookup(rt *runtime, r *lookupRouting, s schema) (func(*vector.Batch, []int) error, error) {
	table, err := r.Index.table()
	if err != nil {
		return nil, err
	}
	scalars, err := scalarsOf(r.Key)
	if err != nil {
		return nil, err
	}
	compiled, err := (&builder{rt: rt}).scalars(scalars, s)
	layout, values := rowenc.NewLayout(table, &r.Index.Index), make([]types.Datum, len(r.Key))
	var vectors []*vector.Vector
	var key []byte
	return func(b *vector.Batch, targets []int) (err error) {
		if vectors, err = appendValues(vectors[:0], compiled, b); err != nil {
			return err
		}
		for n := range b.Length {
			i := b.Row(n)
			if anyNull(vectors, i) {
				targets[n] = r.Owners[n%len(r.Owners)]
				continue
			}
			for k, v := range vectors {
				values[k] = v.Datum(i)
			}
			if key, _, err = layout.AppendPartialKey(key[:0], values); err != nil {
				return err
			}
			part, found := slices.BinarySearchFunc(r.Starts, key, bytes.Compare)
			if !found {
				part = max(part-1, 0)
			}
			targets[n] = r.Owners[part]
		}
		return nil
	}, err
}

// drain sends all rows that next yields. It returns the last block for the gateway instead of sending it, because that
// block can travel with the stage's result.
func (o *outbox) drain(
	ctx context.Context, next func(context.Context) (*vector.Batch, error),
) (last *delivery, chunks []byte, err error) {
	for {
		b, err := next(ctx)
		if err == nil && b != nil {
			err = o.add(ctx, b)
		}
		if err != nil {
			return nil, nil, err
		}
		if b == nil {
			break
		}
	}
	for _, c := range o.channels {
		if _, err := c.encode(); err != nil {
			return nil, nil, err
		}
		if len(c.to) == 1 && c.to[0] == o.header.Flow.Gateway && c.blockRows > 0 {
			last, chunks = o.describe(c), c.block
		} else if err := o.send(ctx, c); err != nil {
			return nil, nil, err
		}
	}
	return last, chunks, o.wait()
}

func (o *outbox) add(ctx context.Context, b *vector.Batch) error {
	o.picked = pick(o.picked, b, o.columns)
	if o.route == nil {
		return o.addTo(ctx, o.channels[0], rowsOf(b))
	}
	if err := o.route(b, o.targets[:]); err != nil {
		return err
	}
	for n, target := range o.targets[:b.Length] {
		c := o.channels[target]
		c.selection = append(c.selection, int32(b.Row(n)))
	}
	for _, c := range o.channels {
		if err := o.addTo(ctx, c, rows{c.selection, len(c.selection)}); err != nil {
			return err
		}
		c.selection = c.selection[:0]
	}
	return nil
}

// addTo adds rows to a channel. It sends them at once if memory is scarce.
func (o *outbox) addTo(ctx context.Context, c *channel, r rows) error {
	c.rows.appendVectors(o.picked, r)
	fits, err := c.rows.fits()
	hasFewRows := c.rows.length < vector.Size/2 && c.rows.account.used < blockBytes
	if err != nil || (fits && hasFewRows) {
		return err
	}
	if blockFits, err := c.encode(); err != nil || (fits && blockFits && len(c.block) < blockBytes) {
		return err
	}
	return o.send(ctx, c)
}

// encode moves the channel's rows to its block, and reports whether that fits in memory.
func (c *channel) encode() (fits bool, err error) {
	before := len(c.block)
	c.block, c.blockRows = appendChunks(c.block, c.rows), c.blockRows+int64(c.rows.length)
	added := int64(len(c.block) - before)
	c.total = c.total.plus(traffic{int64(c.rows.length), added})
	c.rows.reset()
	return c.account.fits(added)
}

func (o *outbox) describe(c *channel) *delivery {
	return &delivery{Inbox: o.inbox, From: o.exchange.config.Node, Rows: c.blockRows}
}

// send waits for the channel's previous block, and then begins to send the current one.
func (o *outbox) send(ctx context.Context, c *channel) error {
	if err := c.wait(); err != nil || c.blockRows == 0 {
		return err
	}
	m, block := o.header, c.block
	m.Deliver, c.block, c.blockRows = o.describe(c), nil, 0
	for _, to := range c.to {
		done := make(chan error, 1)
		c.pending = append(c.pending, done)
		go func() { done <- o.exchange.post(ctx, to, m, block) }()
	}
	c.account.release()
	return nil
}

func (c *channel) wait() (first error) {
	for _, done := range c.pending {
		if err := <-done; first == nil {
			first = err
		}
	}
	c.pending = nil
	return first
}

func (o *outbox) wait() (first error) {
	for _, c := range o.channels {
		if err := c.wait(); first == nil {
			first = err
		}
	}
	return first
}

// sent returns the totals by receiver.
func (o *outbox) sent() map[kvpb.NodeID]traffic {
	totals := map[kvpb.NodeID]traffic{}
	for _, c := range o.channels {
		for _, to := range c.to {
			totals[to] = c.total
		}
	}
	return totals
}

// close waits for the deliveries in flight, and frees the memory.
func (o *outbox) close() {
	_ = o.wait() // The stage has already failed if any are left.
	for _, c := range o.channels {
		c.rows.reset()
		c.account.release()
	}
}
