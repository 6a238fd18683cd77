package exec

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec/scancache"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// A large join, aggregate, DISTINCT or sort runs on all nodes that serve its data. The gateway cuts that part of the
// plan into stages and runs one stage after the other, each on several nodes at once. A stage reads a scan or an inbox,
// applies operators, and sends its rows to inboxes on other nodes:
//
//	         scan orders ─→ filter ─→ broadcast ─┐
//	                                             ▼
//	scan lineitem ─→ filter ─→ hash join with the inbox ─→ partial aggregate ─→ hash of the group ─┐
//	                                                                                               ▼
//	                                                     gateway ←─ sort ←─ final aggregate ←─ inbox
//
// An inbox is complete before a stage reads it. Stages therefore cannot deadlock, and the gateway knows the size of a
// join's right side when it decides how to move it. The gateway also collects the whole result before it returns a row.
// If anything fails, be it a node or an expression, the gateway runs that part of the plan by itself, and meets any
// lasting error at the right row.
//
//	exchange_gather.go    whether to distribute, and what to do after a failure
//	exchange_steps.go     which operators other nodes can run
//	exchange_schedule.go  the stages and how rows move between them
//	exchange_stage.go     the wire form of a stage, and its execution
//	exchange_outbox.go    routing of rows, and flow control
//	exchange_inbox.go     storage of received rows, and spilling
//	exchange.go           messages, and the state that a node keeps between stages

// ExchangePeers connects an Exchange to those of the other nodes. It is safe for concurrent use.
type ExchangePeers interface {
	// Nodes returns the other nodes that appear to be live.
	Nodes() []kvpb.NodeID
	// Exchange calls Exchange.Answer on another node.
	Exchange(ctx context.Context, node kvpb.NodeID, request []byte) ([]byte, error)
}

// ExchangeConfig holds the dependencies of an Exchange. The fields from Disk on are as in Env.
type ExchangeConfig struct {
	Node   kvpb.NodeID
	Peers  ExchangePeers
	DB     *txn.DB
	Logger *slog.Logger
	// Memory is the node's budget, of which one query may use half.
	Memory     *limit.Memory
	Disk       *Disk
	RangeSpans func(context.Context, kvpb.Span) []RangeSpan
	SplitKeys  func(start, end []byte) [][]byte
	ScanCache  *scancache.Cache
	Scans      *catalog.ScanCounts
	// Admit waits until a stage of another gateway may run. It may be nil.
	Admit func(context.Context) (release func(), _ error)
	// Budgets is needed for the stages of roles that have one.
	Budgets RoleBudgets
}

// RoleBudgets is the part of rolebudget.Registry that an Exchange uses.
type RoleBudgets interface {
	Serve(ctx context.Context, role uint32, waits bool) (_ context.Context, done func())
	Resources(role uint32) (*limit.Memory, *Disk)
}

// Exchange runs the stages of distributed queries on one node, and keeps their rows in between. It is safe for
// concurrent use.
type Exchange struct {
	config ExchangeConfig
	// background tracks the goroutines that outlast a query. They end within heartbeatTimeout.
	background                sync.WaitGroup
	completed, failed, stages atomic.Int64

	mu    sync.Mutex
	flows map[flowID]*flow // guarded by mu
}

// ExchangeStatistics counts the work of an Exchange.
type ExchangeStatistics struct {
	// Completed and Failed count the distributed parts of this node's queries. It has repeated the failed ones alone.
	Completed, Failed int64
	// Stages counts the stages that this node has run for any gateway.
	Stages int64
}

// NewExchange returns an Exchange, which the caller must eventually close.
func NewExchange(c ExchangeConfig) *Exchange { return &Exchange{config: c, flows: map[flowID]*flow{}} }

// Statistics returns the current figures.
func (x *Exchange) Statistics() ExchangeStatistics {
	return ExchangeStatistics{Completed: x.completed.Load(), Failed: x.failed.Load(), Stages: x.stages.Load()}
}

// Flows visits this node's parts of distributed queries, each with its charge in bytes. cancel makes its stages fail,
// so that the gateway repeats the work alone. It is nil if that has been done already. visit must not use the Exchange.
func (x *Exchange) Flows(visit func(charged int64, age time.Duration, cancel func())) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, f := range x.flows {
		cancel := f.cancel
		if f.ctx.Err() != nil {
			cancel = nil
		}
		visit(f.env.Memory.Used(), time.Since(f.began), cancel)
	}
}

// Close cancels all stages and discards their rows.
func (x *Exchange) Close() {
	x.mu.Lock()
	flows := x.flows
	x.flows = map[flowID]*flow{}
	x.mu.Unlock()
	for _, f := range flows {
		f.end()
	}
	x.background.Wait()
}

// The gateway sends a heartbeat to each node every heartbeatInterval, and gives up on a node that does not answer
// within heartbeatTimeout. A node discards a flow of which it has not heard for flowTimeout.
const (
	heartbeatInterval = time.Second
	heartbeatTimeout  = 5 * time.Second
	flowTimeout       = 15 * time.Second
)

// flowID identifies one distributed execution. Its number is random, so it differs across restarts.
type flowID struct {
	Gateway kvpb.NodeID `json:"gateway"`
	Number  uint64      `json:"number"`
}

// flow is the state of one distributed execution on one node. It exists while it has users or inboxes.
type flow struct {
	env    Env // only Memory, Disk and DiskLimit are set
	ctx    context.Context
	cancel context.CancelFunc
	expiry *time.Timer
	began  time.Time

	users   int            // guarded by Exchange.mu
	inboxes map[int]*inbox // guarded by Exchange.mu; by number
}

// end stops the stages of a flow that has been removed from Exchange.flows, and frees its inboxes.
func (f *flow) end() {
	f.cancel()
	f.expiry.Stop()
	for _, in := range f.inboxes {
		in.close()
	}
}

// use returns a message's flow, and creates it if necessary. The caller must call done.
func (x *Exchange) use(m *message) (f *flow, done func()) {
	id := m.Flow
	x.mu.Lock()
	defer x.mu.Unlock()
	f = x.flows[id]
	if f == nil {
		memory, disk := x.config.Memory, x.config.Disk
		if m.Role != 0 {
			memory, disk = x.config.Budgets.Resources(m.Role)
		}
		memory = limit.NewMemory(x.config.Memory.Limit()/2, memory)
		f = &flow{env: Env{Memory: memory, Disk: disk, DiskLimit: m.DiskLimit}, inboxes: map[int]*inbox{}}
		f.ctx, f.cancel = context.WithCancel(context.Background())
		f.began = time.Now()
		f.expiry = time.AfterFunc(flowTimeout, func() { x.discard(id) })
		x.flows[id] = f
	}
	f.users++
	return f, func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		f.users--
		if invariants.Enabled && f.users < 0 {
			invariants.Violated("flow %v is released more often than it was used", id)
		}
		if f.users == 0 && len(f.inboxes) == 0 && x.flows[id] == f {
			delete(x.flows, id)
			f.end()
		}
	}
}

// discard ends a flow if it exists.
func (x *Exchange) discard(id flowID) {
	x.mu.Lock()
	f := x.flows[id]
	delete(x.flows, id)
	x.mu.Unlock()
	if f != nil {
		f.end()
	}
}

var errFlowEnded = errors.New("the distributed query has been abandoned")

// deliver adds rows to an inbox, and takes ownership of chunks.
func (x *Exchange) deliver(m *message, chunks []byte) error {
	f, done := x.use(m)
	defer done()
	x.mu.Lock()
	if x.flows[m.Flow] != f {
		x.mu.Unlock()
		return errFlowEnded
	}
	in := f.inboxes[m.Deliver.Inbox]
	if in == nil {
		in = newInbox(&f.env)
		f.inboxes[m.Deliver.Inbox] = in
	}
	x.mu.Unlock()
	return in.add(m.Deliver.From, chunks, m.Deliver.Rows)
}

// take hands an inbox over to the caller, who must close it. It fails unless the inbox has the given number of rows,
// because a node that has restarted or has let the flow expire would otherwise take lost rows for an empty input.
func (x *Exchange) take(id flowID, f *flow, number int, rows int64) (*inbox, error) {
	var in *inbox
	x.mu.Lock()
	if x.flows[id] == f {
		in = f.inboxes[number]
		delete(f.inboxes, number)
	}
	x.mu.Unlock()
	if in == nil {
		in = newInbox(&f.env)
	}
	if have := in.length(); have != rows {
		in.close()
		return nil, fmt.Errorf("node %d has %d of the %d rows that were sent to it", x.config.Node, have, rows)
	}
	return in, nil
}

// message is a request to an Exchange. It is a heartbeat if none of Run, Deliver and Discard is set.
type message struct {
	Version   int           `json:"version"` // fragmentVersion
	Flow      flowID        `json:"flow"`
	DiskLimit int64         `json:"diskLimit,omitempty"`
	Role      uint32        `json:"role,omitempty"` // see budget.Meter
	Run       *stageRequest `json:"run,omitempty"`
	Deliver   *delivery     `json:"deliver,omitempty"`
	Discard   bool          `json:"discard,omitempty"`
}

// delivery describes the chunks that follow a message or a stageResult.
type delivery struct {
	Inbox int         `json:"inbox"`
	From  kvpb.NodeID `json:"from"`
	Rows  int64       `json:"rows"`
}

// encodeEnvelope encodes a request or a response: the length of the header as a uvarint, the header as JSON, and chunks
// of rows.
func encodeEnvelope(header any, chunks []byte) ([]byte, error) {
	encoded, err := json.Marshal(header)
	b := make([]byte, 0, binary.MaxVarintLen64+len(encoded)+len(chunks))
	return append(append(binary.AppendUvarint(b, uint64(len(encoded))), encoded...), chunks...), err
}

// decodeEnvelope is the inverse of encodeEnvelope. The chunks alias b.
func decodeEnvelope(b []byte, header any) (chunks []byte, err error) {
	length, n := binary.Uvarint(b)
	if n <= 0 || length > uint64(len(b)-n) {
		return nil, errMalformedFragment
	}
	return b[n+int(length):], json.Unmarshal(b[n:n+int(length)], header)
}

// Answer serves a request from another node's Exchange, and takes ownership of it. The request is trusted: the gateway
// has checked the user's privileges. A panic becomes an error.
func (x *Exchange) Answer(ctx context.Context, request []byte) (response []byte, err error) {
	err = pgerror.Guard(func() (err error) {
		response, err = x.answer(ctx, request)
		return err
	})
	return response, err
}

func (x *Exchange) answer(ctx context.Context, request []byte) ([]byte, error) {
	var m message
	chunks, err := decodeEnvelope(request, &m)
	switch {
	case err != nil:
		return nil, err
	case m.Version != fragmentVersion:
		return nil, fmt.Errorf("node %d runs another version of Cairn", x.config.Node)
	case m.Run != nil:
		return encodeEnvelope(x.runStage(ctx, &m))
	case m.Deliver != nil:
		return nil, x.deliver(&m, chunks)
	case m.Discard:
		x.discard(m.Flow)
		return nil, nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if f := x.flows[m.Flow]; f != nil {
		f.expiry.Reset(flowTimeout)
	}
	return nil, nil
}

// send sends a message to any node, including this one.
func (x *Exchange) send(ctx context.Context, to kvpb.NodeID, m message, chunks []byte) ([]byte, error) {
	if to == x.config.Node && m.Deliver != nil {
		return nil, x.deliver(&m, chunks)
	}
	m.Version = fragmentVersion
	request, err := encodeEnvelope(&m, chunks)
	if err != nil {
		return nil, err
	}
	if to == x.config.Node {
		return x.Answer(ctx, request)
	}
	response, err := x.config.Peers.Exchange(ctx, to, request)
	if err != nil {
		return nil, fmt.Errorf("node %d: %w", to, err)
	}
	return response, nil
}

// post is send for a goroutine that needs no response. A panic becomes an error.
func (x *Exchange) post(ctx context.Context, to kvpb.NodeID, m message, chunks []byte) error {
	return pgerror.Guard(func() error {
		_, err := x.send(ctx, to, m, chunks)
		return err
	})
}

// notify sends a message without rows to some nodes concurrently, and waits for at most heartbeatTimeout.
func (x *Exchange) notify(ctx context.Context, nodes []kvpb.NodeID, m message) error {
	ctx, cancel := context.WithTimeout(ctx, heartbeatTimeout)
	defer cancel()
	errs := make([]error, len(nodes))
	var sending sync.WaitGroup
	for i, node := range nodes {
		sending.Go(func() { errs[i] = x.post(ctx, node, m, nil) })
	}
	sending.Wait()
	return errors.Join(errs...)
}

// relocate updates this node's range cache for some keys in the background. A gateway that leaves all reading to other
// nodes would otherwise never learn that a lease has moved.
func (x *Exchange) relocate(keys [][]byte) {
	if len(keys) == 0 {
		return
	}
	x.background.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), heartbeatTimeout)
		defer cancel()
		for i := 0; i < len(keys) && ctx.Err() == nil; i++ {
			_, _ = x.config.DB.Locate(ctx, keys[i]) // Only the side effect matters.
		}
	})
}
