package exec

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// inbox holds the rows that one stage has sent to this node, still encoded. The blocks that do not fit in memory are
// spilled to a temporary file of the inbox's own. It is safe for concurrent use.
type inbox struct {
	// turn holds a token while the other fields are in use. Unlike a mutex, it lets virtual time advance in a
	// simulation while its holder waits for the disk.
	turn    chan struct{}
	rt      runtime
	account account
	queues  map[kvpb.NodeID][]block // by sender, in the order of arrival; nil once the inbox is closed
	spilled *run
	rows    int64
}

// An inbox holds at most 1/inboxShare of the free memory. Spilling it costs less than spilling the hash table of the
// stage that reads it.
const inboxShare = 4

// block is a sequence of chunks. If chunks is nil, they are in inbox.spilled at the given offset.
type block struct {
	chunks     []byte
	at, length int64
}

func newInbox(env *Env) *inbox {
	in := &inbox{turn: make(chan struct{}, 1), rt: runtime{env: env}, queues: map[kvpb.NodeID][]block{}}
	in.account.rt = &in.rt
	return in
}

func (in *inbox) lock()   { in.turn <- struct{}{} }
func (in *inbox) unlock() { <-in.turn }

func (in *inbox) add(from kvpb.NodeID, chunks []byte, rows int64) (err error) {
	in.lock()
	defer in.unlock()
	b := block{chunks: chunks, length: int64(len(chunks))}
	switch size := int64(cap(chunks)); {
	case in.queues == nil:
		return errFlowEnded
	case in.rt.env.Disk == nil:
		err = in.account.grow(size)
	case in.account.used+size > in.rt.env.Memory.Available(math.MaxInt64)/inboxShare || !in.account.tryGrow(size):
		if in.spilled == nil {
			in.spilled = in.rt.newRun()
		}
		b.chunks, b.at = nil, in.spilled.length
		err = in.spilled.append(chunks)
	}
	if err == nil {
		in.queues[from], in.rows = append(in.queues[from], b), in.rows+rows
	}
	return err
}

// length returns the number of rows that have been added.
func (in *inbox) length() int64 {
	in.lock()
	defer in.unlock()
	return in.rows
}

func (in *inbox) senders() []kvpb.NodeID {
	in.lock()
	defer in.unlock()
	return slices.Sorted(maps.Keys(in.queues))
}

// pop removes and returns the next block of a sender, or nil if there is none.
func (in *inbox) pop(from kvpb.NodeID) ([]byte, error) {
	in.lock()
	defer in.unlock()
	queue := in.queues[from]
	if len(queue) == 0 {
		return nil, nil
	}
	b := queue[0]
	queue[0], in.queues[from] = block{}, queue[1:]
	if b.chunks != nil {
		return b.chunks, in.account.resize(in.account.used - int64(cap(b.chunks)))
	}
	chunks := make([]byte, b.length)
	return chunks, in.spilled.readAt(chunks, b.at)
}

// close frees the memory and the disk space.
func (in *inbox) close() {
	in.lock()
	defer in.unlock()
	in.queues = nil
	in.account.release()
	in.rt.closeTemporary()
}

// inboxScan is the wire form of a plan node that reads an inbox.
type inboxScan struct {
	plan.Estimate
	Number  int                  `json:"number"`
	Columns []plan.ColumnID      `json:"columns"`
	Types   []catalog.StoredType `json:"types"`

	inbox *inbox // set by the node that runs the stage
}

// Output implements plan.Node.
func (n *inboxScan) Output() []plan.ColumnID { return n.Columns }

// Inputs implements plan.Node.
func (*inboxScan) Inputs() []plan.Node { return nil }

// InputColumns implements plan.Node.
func (*inboxScan) InputColumns(int) plan.ColumnSet { return plan.ColumnSet{} }

// Properties implements plan.Node.
func (*inboxScan) Properties() plan.Properties { return plan.Pure | plan.NoExtraRows }

func (b *builder) inboxScan(n *inboxScan) (Operator, schema, error) {
	var s schema
	for i, id := range n.Columns {
		t, err := typeOfStored(&n.Types[i])
		if err != nil {
			return nil, nil, err
		}
		s = append(s, column{id, t})
	}
	return newInboxReader(b.rt, n.inbox, n.inbox.senders(), s.types()), s, nil
}

// inboxReader yields the rows of some senders, one sender after the other. It cannot be restarted.
type inboxReader struct {
	inbox   *inbox
	senders []kvpb.NodeID
	reader  resultReader
	out     vector.Batch
}

func newInboxReader(rt *runtime, in *inbox, senders []kvpb.NodeID, ts []*types.T) *inboxReader {
	return &inboxReader{
		inbox: in, senders: senders, reader: resultReader{page: newRowStore(rt, ts)},
		out: vector.Batch{Columns: newVectors(ts)},
	}
}

func (r *inboxReader) Open(context.Context) error { return nil }

func (r *inboxReader) Next(context.Context) (_ *vector.Batch, err error) {
	for len(r.reader.chunks) == 0 {
		if len(r.senders) == 0 {
			return nil, nil
		}
		if r.reader.chunks, err = r.inbox.pop(r.senders[0]); err != nil {
			return nil, err
		}
		if r.reader.chunks == nil {
			r.senders = r.senders[1:]
		}
	}
	return &r.out, r.reader.next(&r.out)
}

func (r *inboxReader) Close() error {
	r.reader.page.reset()
	return nil
}

// mergeSenders returns an operator that merges the sorted rows of one or more senders.
func mergeSenders(rt *runtime, in *inbox, senders []kvpb.NodeID, ts []*types.T, keys []sortKey) Operator {
	if len(senders) == 1 {
		return newInboxReader(rt, in, senders, ts)
	}
	u := &mergeUnion{rt: rt, keys: keys, out: vector.Batch{Columns: newVectors(ts)}}
	for i, half := range [][]kvpb.NodeID{senders[:len(senders)/2], senders[len(senders)/2:]} {
		u.sides[i] = mergeInput{Operator: mergeSenders(rt, in, half, ts, keys), positions: firstNumbers(len(ts))}
	}
	return u
}
