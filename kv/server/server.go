// Package server serves the ranges of a store. It evaluates requests on the leaseholder, replicates their effects, and
// runs the background queues that maintain the ranges.
//
//	Send ─→ check lease ─→ latches and locks (kv/concurrency) ─→ recheck lease and bounds
//	          ─→ evaluate (kv/mvcc) ─┬→ reads: update timestamp cache ─→ respond
//	                                 └→ writes: Propose (raftstore) ─→ update lock table ─→ respond
//
// Any replica can serve a read at a closed timestamp (follower_read.go). All other requests obey these invariants:
//
//   - The replica holds a lease that is usable at the later of the clock and the request's timestamps, and the range
//     contains the request's keys. Both are checked at the start, and again after the request has pinned its engine
//     view under its latches.
//   - No write lands below an earlier read (timestampCache).
//   - No finished transaction is resurrected (endedTransactions).
//   - Latches are held until a proposal's outcome is known, even if the client has gone, because evaluation must see
//     everything that was proposed before.
//
// A request passes through send.go, batch_validation.go and evaluate.go. Transaction records and pushes are in
// transactions.go, and parallel commit recovery is in txn_recovery.go. The background work starts in replica_queues.go.
//
// Server.mu is acquired before replica.mu. Both guard short sections.
package server

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// Config configures a server.
type Config struct {
	Node      kvpb.NodeID
	Store     kvpb.StoreID
	Engines   *engine.Engines
	Clock     *hlc.Clock
	Transport raftstore.Transport
	Logger    *slog.Logger
	// Router reaches all ranges, including this store's. The server uses it for pushes, intent resolution, range ID
	// allocation and meta range updates. It may call Send as soon as Open has returned.
	Router kv.Sender
	// Directory provides the gossiped state of all nodes. The server gossips the first range's descriptor through it.
	Directory *cluster.Directory
	// AwaitPolicies keeps the ranges of tables from being moved or merged before the first call of SetPolicies.
	AwaitPolicies bool
	// MaxRangeBytes is the size at which any range is split, and PieceBytes the size at which one is split if it may
	// have to be copied to another store. The defaults are DefaultMaxRangeBytes and DefaultPieceBytes.
	MaxRangeBytes, PieceBytes int64
	// TinyLogs is passed on in raftstore.Config.
	TinyLogs bool
	// FixedLeases turns off the rebalancing of leases, for tests that need them to stay where they are.
	FixedLeases bool
	// LockBytes is the memory for the locks of all ranges. Beyond it, transactions move their locks to storage. The
	// default is DefaultLockBytes.
	LockBytes int64
	// MaxEarlierBytes is passed on in mvcc.Writer.
	MaxEarlierBytes int64
	// GCTTL is how long overwritten versions stay readable unless their database sets gc_ttl. The default is
	// DefaultGCTTL.
	GCTTL time.Duration
	// ReplaceDeadAfter is how long a node must be unreachable before its replicas are replaced. The default is 5
	// minutes.
	ReplaceDeadAfter time.Duration
	// MergeAfter is the minimum time after a split or merge before a range is merged automatically. The default is 5
	// minutes, and a negative value disables automatic merges.
	MergeAfter time.Duration
	// SplitRate is the number of requests per second at which a range is split by load. A write counts as four
	// requests. The default is 10,000, and a negative value disables load-based splitting.
	SplitRate float64
	// ProcessorTime returns the processor time that the process has used. If it is nil, the processors count as
	// saturated for load-based splitting.
	ProcessorTime func() time.Duration
	// CheckInterval is the time between two consistency checks of a range. The default is DefaultCheckInterval, and a
	// negative value disables the checks.
	CheckInterval time.Duration
	// ClosedLag returns how far the closed timestamp lags behind the clock. It is called for each write. If it is nil,
	// closedts.DefaultLag applies.
	ClosedLag func() time.Duration
	// OnProposalEnd is passed to raftstore.Config.
	OnProposalEnd func(time.Duration, error)
	// OnReachability, if not nil, is called when another store has stopped or resumed answering. It must not block.
	OnReachability func(kvpb.StoreID, liveness.Reachability)
	// LastKnownRange is a range ID up to which all IDs count as used, whatever the cluster's counter says. The counter
	// can have gone back after a recovery from the loss of quorum.
	LastKnownRange kvpb.RangeID
	// Failed is called when the store has stopped because of a broken invariant or a failed write. The node must then
	// stop too.
	Failed func(error)
}

// Defaults of Config.
const (
	DefaultMaxRangeBytes    = 64 << 30
	DefaultPieceBytes       = 512 << 20
	DefaultLockBytes        = 64 << 20
	DefaultGCTTL            = time.Hour
	DefaultReplaceDeadAfter = 5 * time.Minute
	DefaultMergeAfter       = 5 * time.Minute
	DefaultSplitRate        = 10000
)

// Server serves the ranges of one store. It is safe for concurrent use.
type Server struct {
	Config
	store    *raftstore.Store
	ended    endedTransactions
	recorded recordFilter
	// finished caches the outcomes of transactions, wherever they were anchored, for requests that meet their intents.
	finished  *concurrency.Finished
	points    *pointReads  // shared by the timestamp caches of all replicas
	holders   *pointReads  // likewise
	lockBytes atomic.Int64 // the memory of all lock tables
	touched   touchedTransactions
	// recentReads is used only if assertions are enabled.
	recentReads recentReads

	mu multicore.RWMutex
	// replicas holds the in-memory state of the active ranges.
	replicas map[kvpb.RangeID]*replica // guarded by mu
	evicted  evictedBounds             // guarded by mu

	// Each request read-locks one stripe of serving. Close write-locks them all to wait for the requests.
	serving multicore.Striped[sync.RWMutex]

	ctx       context.Context // canceled by Close
	cancel    context.CancelFunc
	work      sync.WaitGroup // all goroutines
	queues    queues
	retention retentionPolicy
	// draining is set once the store transfers away all leases that it can.
	draining      atomic.Bool
	placement     placement
	rangeIDs      rangeIDs
	counters      counters
	served        atomic.Pointer[requestRates] // summed over all ranges
	divergent     atomic.Int64                 // inconsistent replicas found since the store was opened
	batches       multicore.Counter            // batches that have begun to execute
	followerReads atomic.Int64                 // batches served as follower reads
}

var _ kv.Sender = (*Server)(nil)
var _ raftstore.Observer = (*Server)(nil)

// Open loads the store's replicas, starts serving them, and starts the queues. The errors are those of raftstore.Open.
func Open(c Config) (*Server, error) {
	if c.MaxRangeBytes <= 0 {
		c.MaxRangeBytes = DefaultMaxRangeBytes
	}
	c.PieceBytes = min(cmp.Or(c.PieceBytes, DefaultPieceBytes), c.MaxRangeBytes)
	if c.LockBytes <= 0 {
		c.LockBytes = DefaultLockBytes
	}
	if c.GCTTL <= 0 {
		c.GCTTL = DefaultGCTTL
	}
	if c.ReplaceDeadAfter <= 0 {
		c.ReplaceDeadAfter = DefaultReplaceDeadAfter
	}
	if c.MergeAfter == 0 {
		c.MergeAfter = DefaultMergeAfter
	}
	if c.SplitRate == 0 {
		c.SplitRate = DefaultSplitRate
	}
	if c.CheckInterval == 0 {
		c.CheckInterval = DefaultCheckInterval
	}
	s := &Server{
		Config: c, finished: concurrency.NewFinished(), points: new(pointReads), holders: new(pointReads),
		replicas: map[kvpb.RangeID]*replica{},
	}
	s.rangeIDs.asking = make(chan struct{}, 1)
	s.placement.unheardSince = map[kvpb.NodeID]int64{}
	s.served.Store(&requestRates{})
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.queues.init(s)
	store, err := raftstore.Open(raftstore.Config{
		Node: c.Node, Store: c.Store, Engines: c.Engines, Clock: c.Clock, Transport: c.Transport,
		Observer: s, Logger: c.Logger, Failed: c.Failed, Measure: measure,
		BeforeSnapshot:         s.divideForSnapshot,
		LargeRangeBytes:        c.PieceBytes,
		TinyLogs:               c.TinyLogs,
		Handover:               s.collectHandover,
		OnProposalEnd:          c.OnProposalEnd,
		ClosedLag:              c.ClosedLag,
		SnapshotBytesPerSecond: s.snapshotRate,
	})
	if err != nil {
		s.cancel()
		return nil, err
	}
	s.store = store
	for _, r := range store.Replicas() {
		s.gossipFirstRange(r)
	}
	s.startQueues()
	return s, nil
}

// Bootstrap creates the first range of a new cluster on this store. It fails if the store already belongs to a cluster.
func (s *Server) Bootstrap(context.Context) error {
	if len(s.store.Replicas()) > 0 {
		return errors.New("the store already belongs to a cluster")
	}
	if err := s.store.Bootstrap(); err != nil {
		return err
	}
	for _, r := range s.store.Replicas() {
		s.gossipFirstRange(r)
	}
	return nil
}

// Report describes the store's replicas for a recovery from the loss of quorum.
func (s *Server) Report() raftstore.StoreReport { return s.store.Report() }

// BoundsCommits is raftstore.Store.BoundsCommits.
func (s *Server) BoundsCommits(spans []kvpb.Span) bool { return s.store.BoundsCommits(spans) }

// HandleMessages handles Raft messages from other stores.
func (s *Server) HandleMessages(m []raftstore.Message) { s.store.HandleMessages(m) }

// HandleSnapshot receives a snapshot from another store.
func (s *Server) HandleSnapshot(ctx context.Context, h raftstore.SnapshotHeader, content io.Reader) error {
	return s.store.HandleSnapshot(ctx, h, content)
}

// Close stops the queues and the replicas and waits for all goroutines. Running requests fail. The caller remains
// responsible for closing the engines.
func (s *Server) Close() {
	s.cancel()
	s.outlastGuarantees()
	s.store.Close() // This fails all proposals.
	for serving := range s.serving.All() {
		for !serving.TryLock() {
			// Make the requests that wait for locks give up.
			for _, r := range s.activeReplicas() {
				r.locks.LeaseLost()
			}
			time.Sleep(closePause)
		}
	}
	s.work.Wait()
}

// closePause is how often Close checks whether requests are still running.
const closePause = time.Millisecond

// LeaseChanged implements raftstore.Observer.
func (s *Server) LeaseChanged(raft *raftstore.Replica, _, now raftstore.Lease) {
	self := raft.Self()
	if now.Holder.Replica != self.Replica || now.Holder.Store != self.Store {
		if r := s.acquireIfActive(raft); r != nil {
			if raft.Frozen() == nil { // The merge that may already be proposed needs the locks.
				r.locks.LeaseLost()
			}
			r.survivors.Store(nil)
			r.load.restart(requestRates{})
			r.dividing.Store(false)
			r.release()
		}
	} else {
		s.queues.intents.addAbsent(raft.Range(), sweepPause) // The range's statistics do not count persisted locks.
	}
	s.queues.notice(raft.Range())
}

// DescriptorChanged implements raftstore.Observer.
func (s *Server) DescriptorChanged(raft *raftstore.Replica) {
	s.gossipFirstRange(raft)
	s.queues.notice(raft.Range())
}

// Split implements raftstore.Observer.
func (s *Server) Split(leftRaft, rightRaft *raftstore.Replica) {
	s.queues.noteReshaped(s.Clock.PhysicalNow(), leftRaft.Range(), rightRaft.Range())
	left := s.acquireIfActive(leftRaft)
	if left == nil {
		return // An inactive range has no in-memory state to hand over.
	}
	defer left.release()
	start := rightRaft.Descriptor().Start
	left.intents.split(start)
	if rightRaft.Lease(s.Clock.Now()).Holder.Store != s.Store {
		left.splitDecisions(start, nil)
		// Nothing else is needed, because a later lease on this store starts above all that is known here.
		left.locks.Split(start, nil)
		return
	}
	right := s.acquire(rightRaft)
	defer right.release()
	if !faultinject.Broken(faultinject.SplitKeepsReads) {
		right.reads.raise(left.reads.maxTimestamp())
		right.inherited.Store(left.inherited.Load())
	}
	right.addSurvivors(left)
	left.splitDecisions(start, right)
	right.protect(left.lastProtected())
	right.load.splitOff(&left.load, s.Clock.Now().Time())
	left.locks.Split(start, &right.locks)
	if left.dividing.Load() && s.isLarge(rightRaft) {
		right.dividing.Store(true) // The range is considered when it has a leader.
	}
}

// Removed implements raftstore.Observer.
func (s *Server) Removed(raft *raftstore.Replica) {
	s.forgetReplica(raft)
}

// pusher implements concurrency.Pusher over the router.
type pusher struct{ s *Server }

var _ concurrency.Pusher = pusher{}

// Push implements concurrency.Pusher.
func (p pusher) Push(ctx context.Context, args *kvpb.PushArgs) (*kvpb.Transaction, error) {
	return p.s.push(ctx, kvpb.PushTxn, args)
}

// push sends PushTxn or QueryTxn to the range of the pushee's record.
func (s *Server) push(ctx context.Context, kind kvpb.Kind, args *kvpb.PushArgs) (*kvpb.Transaction, error) {
	response, err := s.Router.Send(ctx,
		&kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node}, Requests: []kvpb.Request{
			{Kind: kind, Key: args.Pushee.Key, Push: args}}})
	if err != nil {
		return nil, err
	}
	return response.Responses[0].Txn, nil
}

// maxResolveRequests limits the size of one intent resolution batch.
const maxResolveRequests = 100

// Resolve implements concurrency.Pusher.
func (p pusher) Resolve(ctx context.Context, spans []kvpb.Span, txn *kvpb.Transaction, pendingAt hlc.Timestamp) error {
	spans, err := p.s.widenResolution(spans, txn)
	if err != nil {
		return err
	}
	requests := appendResolutions(nil, spans, txn, txn.Status == kvpb.Aborted)
	if txn.Status == kvpb.Pending && len(requests) > 0 {
		// All requests share these arguments.
		requests[0].Resolve.PendingAt = kvpb.ObservedTimestamp{Node: p.s.Node, Timestamp: pendingAt}
	}
	return p.s.sendResolutions(ctx, requests)
}

// appendResolutions appends requests that resolve a transaction's intents on
// spans.
func appendResolutions(requests []kvpb.Request, spans []kvpb.Span, txn *kvpb.Transaction, poison bool) []kvpb.Request {
	args := txn.Resolution()
	args.Poison, args.Receipts = poison, len(txn.LockSpans) > 0 && txn.Status == kvpb.Committed // It is a record.
	for _, span := range spans {
		kind := kvpb.ResolveIntent
		if len(span.EndKey) > 0 {
			kind = kvpb.ResolveIntentRange
		}
		requests = append(requests, kvpb.Request{Kind: kind, Key: span.Key, EndKey: span.EndKey, Resolve: args})
	}
	return requests
}

// sendResolutions sends intent resolution requests in batches, and follows their resume spans.
func (s *Server) sendResolutions(ctx context.Context, requests []kvpb.Request) error {
	for len(requests) > 0 {
		n := min(len(requests), maxResolveRequests)
		batch, rest := requests[:n:n], requests[n:]
		response, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node}, Requests: batch})
		if err != nil {
			return err
		}
		var left []kvpb.Request
		for i := range response.Responses {
			if resume := response.Responses[i].Resume; resume != nil {
				q := batch[i]
				q.Key, q.EndKey = resume.Key, resume.EndKey
				left = append(left, q)
			}
		}
		if len(left) > 0 {
			rest = append(left, rest...)
		}
		requests = rest
	}
	return nil
}
