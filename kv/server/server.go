// Package server serves the ranges of a node's store: it evaluates requests at
// the leaseholder, replicates their effects, and keeps the ranges in shape.
//
//	Send ─→ lease ─→ latches and locks (kv/concurrency) ─→ lease, bounds again
//	          ─→ evaluate (kv/mvcc) ─┬→ reads: timestamp cache ─→ answer
//	                                 └→ writes: Propose (raftstore) ─ applied ─→ locks told ─→ answer
//	queues: split, replicate, spread leases, publish descriptors, collect garbage
//
// Reads of a time that is closed are answered by any replica (follower.go). For all
// others this must hold: the replica holds a usable lease
// at the later of the clock and the request's timestamps, both when it begins
// and after its view of State is fixed under its latches; its keys lie in the
// range then; no write lands below a read (timestampCache), and no transaction
// that has ended comes back (endedTransactions). Latches are held until a
// proposal's fate is known, whoever still waits for it: evaluation must see all
// that was proposed before.
//
// Locks: Server.mu and replica.mu guard short sections without I/O. Server.mu is
// taken first.
package server

import (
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
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/txn/hlc"
)

// Config is what a server is opened with.
type Config struct {
	Node      kvpb.NodeID
	Store     kvpb.StoreID
	Engines   *engine.Engines
	Clock     *hlc.Clock
	Transport raftstore.Transport
	Logger    *slog.Logger
	// Router reaches all ranges, this store's among them: for pushes, resolution
	// of intents, the allocation of range ids and the publication of
	// descriptors. It may call Send as soon as Open has returned.
	Router kv.Sender
	// Directory knows the live nodes and their stores, and is told where the
	// first range is.
	Directory *cluster.Directory
	// Version is what all nodes understand; nil: all that this binary does.
	Version *version.Cluster
	// MaxRangeBytes is the size at which a range is split; 0: DefaultMaxRangeBytes.
	MaxRangeBytes int64
	// GCTTL is how long overwritten versions can still be read where the database
	// does not say (gc_ttl); 0: DefaultGCTTL.
	GCTTL time.Duration
	// ReplaceDeadAfter is how long a node must be silent before its replicas are
	// made anew elsewhere; 0: 5 minutes.
	ReplaceDeadAfter time.Duration
	// MergeAfter is how long a range must not have been split or merged before
	// it is merged with a neighbour; 0: 5 minutes, negative: never.
	MergeAfter time.Duration
	// SplitRate is the requests a second from which on a range is split by load,
	// where a write counts as four; 0: 10,000, negative: never.
	SplitRate float64
	// CheckInterval is how often each range's replicas are compared with each
	// other; 0: DefaultCheckInterval, negative: never.
	CheckInterval time.Duration
	// ClosedLag is how far behind the clock timestamps are closed, so that all replicas
	// can read there; nil: closing.DefaultLag. It is called for each write.
	ClosedLag func() time.Duration
	// LastKnownRange is a range ID up to which all IDs count as used, whatever the cluster's counter says. The counter
	// can have gone back after a recovery from the loss of quorum.
	LastKnownRange kvpb.RangeID
	// Failed is told of a broken invariant or a disk that can't be written: the
	// store has stopped, the node must.
	Failed func(error)
}

// Defaults of Config.
const (
	DefaultMaxRangeBytes    = 512 << 20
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
	// finished is for meeting intents of ended transactions, on whatever range they
	// were anchored.
	finished *concurrency.Finished
	points   *pointReads // of all replicas' timestamp caches
	recent   *[recentRanges]recentRange

	mu sync.RWMutex
	// replicas are those of ranges that were used lately.
	replicas map[kvpb.RangeID]*replica // guarded by mu
	letGo    lettingGo                 // guarded by mu

	// serving is held for reading by each request, for writing once Close waits
	// for them to end.
	serving sync.RWMutex

	ctx       context.Context // ends at Close
	cancel    context.CancelFunc
	work      sync.WaitGroup // all goroutines
	queues    queues
	retention retentionPolicy
	// draining: no lease is kept that another store can take.
	draining  atomic.Bool
	placement placement
	rangeIDs  rangeIDs
	counters  counters
	served    atomic.Pointer[requestRates] // of all ranges together
	divergent atomic.Int64                 // replicas found to differ from the others, since the start
	followed  atomic.Int64                 // batches that were answered without the lease
}

var _ kv.Sender = (*Server)(nil)
var _ raftstore.Observer = (*Server)(nil)

// Open loads the store's replicas and serves them; its queues run from now on.
func Open(c Config) (*Server, error) {
	if c.MaxRangeBytes <= 0 {
		c.MaxRangeBytes = DefaultMaxRangeBytes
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
		Config: c, finished: concurrency.NewFinished(), points: new(pointReads), recent: new([recentRanges]recentRange),
		replicas: map[kvpb.RangeID]*replica{},
	}
	s.rangeIDs.asking = make(chan struct{}, 1)
	s.placement.unheardSince = map[kvpb.NodeID]int64{}
	s.served.Store(&requestRates{})
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.queues.init(s)
	store, err := raftstore.Open(raftstore.Config{
		Node: c.Node, Store: c.Store, Engines: c.Engines, Clock: c.Clock, Transport: c.Transport,
		Observer: s, Logger: c.Logger, Failed: c.Failed, Version: c.Version, Measure: measure, PassOn: s.passOn,
		ClosedLag:              c.ClosedLag,
		SnapshotBytesPerSecond: s.snapshotRate,
	})
	if err != nil {
		s.cancel()
		return nil, err
	}
	s.store = store
	for _, r := range store.Replicas() {
		s.tellFirstRange(r)
	}
	s.startQueues()
	return s, nil
}

// Bootstrap makes the first range of a new cluster, on this store.
func (s *Server) Bootstrap(context.Context) error {
	if len(s.store.Replicas()) > 0 {
		return errors.New("the store belongs to a cluster already")
	}
	if err := s.store.Bootstrap(); err != nil {
		return err
	}
	for _, r := range s.store.Replicas() {
		s.tellFirstRange(r)
	}
	return nil
}

// Report describes the store's replicas for a recovery from the loss of quorum.
func (s *Server) Report() raftstore.StoreReport { return s.store.Report() }

// HandleMessages takes in Raft messages of other stores.
func (s *Server) HandleMessages(m []raftstore.Message) { s.store.HandleMessages(m) }

// HandleSnapshot takes in a snapshot that another store sends.
func (s *Server) HandleSnapshot(ctx context.Context, h raftstore.SnapshotHeader, content io.Reader) error {
	return s.store.HandleSnapshot(ctx, h, content)
}

// Close stops the queues and the replicas, and returns when all goroutines
// have ended. Requests that are under way fail. The engines stay open: they are
// the caller's.
func (s *Server) Close() {
	s.cancel()
	s.store.Close() // proposals fail
	for !s.serving.TryLock() {
		// Whoever waits for a lock goes.
		for _, r := range s.used() {
			r.locks.LeaseLost()
		}
		time.Sleep(closePause)
	}
	s.work.Wait()
}

// closePause is how long Close waits before it looks again whether requests
// are still under way.
const closePause = time.Millisecond

// LeaseChanged implements raftstore.Observer.
func (s *Server) LeaseChanged(raft *raftstore.Replica, _, now raftstore.Lease) {
	self := raft.Self()
	if now.Holder.Replica != self.Replica || now.Holder.Store != self.Store {
		if r := s.present(raft); r != nil {
			r.locks.LeaseLost()
			r.spared.Store(nil)
			r.leave()
		}
	}
	s.queues.notice(raft.Range())
}

// DescriptorChanged implements raftstore.Observer.
func (s *Server) DescriptorChanged(raft *raftstore.Replica) {
	s.tellFirstRange(raft)
	s.queues.notice(raft.Range())
}

// Split implements raftstore.Observer.
func (s *Server) Split(leftRaft, rightRaft *raftstore.Replica) {
	s.queues.noteReshaped(s.Clock.PhysicalNow(), leftRaft.Range(), rightRaft.Range())
	left := s.present(leftRaft)
	if left == nil {
		return // nor has the right one anything that must be known
	}
	defer left.leave()
	start := rightRaft.Descriptor().Start
	left.intents.split(start)
	if rightRaft.Lease(s.Clock.Now()).Holder.Store != s.Store {
		left.splitDecisions(start, nil)
		left.locks.Split(start, nil) // the next lease here begins above all else that is known
		return
	}
	right := s.take(rightRaft)
	defer right.leave()
	if !rule.Broken(rule.SplitHandsOnReads) {
		right.reads.raise(left.reads.handOn())
		right.inherited.Store(left.inherited.Load())
	}
	right.spare(left)
	left.splitDecisions(start, right)
	right.protect(left.lastProtected())
	right.load.splitOff(&left.load, s.Clock.Now().Time())
	left.locks.Split(start, &right.locks)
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

// maxResolveRequests bounds the requests of one batch of resolutions.
const maxResolveRequests = 100

// Resolve implements concurrency.Pusher.
func (p pusher) Resolve(ctx context.Context, spans []kvpb.Span, txn *kvpb.Transaction, pendingAt hlc.Timestamp) error {
	requests := appendResolutions(nil, spans, txn, txn.Status == kvpb.Aborted)
	if txn.Status == kvpb.Pending && len(requests) > 0 {
		requests[0].Resolve.PendingAt = kvpb.ObservedTimestamp{Node: p.s.Node, Timestamp: pendingAt} // they share it
	}
	return p.s.sendResolutions(ctx, requests)
}

// appendResolutions appends requests that resolve a transaction's intents on
// spans.
func appendResolutions(requests []kvpb.Request, spans []kvpb.Span, txn *kvpb.Transaction, poison bool) []kvpb.Request {
	args := &kvpb.ResolveArgs{Txn: txn.TxnMeta, Status: txn.Status, IgnoredSeqNums: txn.IgnoredSeqNums, Poison: poison}
	for _, span := range spans {
		kind := kvpb.ResolveIntent
		if len(span.EndKey) > 0 {
			kind = kvpb.ResolveIntentRange
		}
		requests = append(requests, kvpb.Request{Kind: kind, Key: span.Key, EndKey: span.EndKey, Resolve: args})
	}
	return requests
}

// sendResolutions sends resolutions in batches, and again for what is left of
// spans with many intents.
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
