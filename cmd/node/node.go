// Package node assembles the layers of Cairn into a running node. It opens the listeners and the store, creates or
// joins a cluster, and starts and stops the layers in order. The cairn command, the demo and tests all start nodes
// through this package.
//
//	listeners → store → identity (existing, or from creating or joining a cluster)
//	  → kv/server ↔ kv/rpc ↔ other nodes → kv.Router → txn.DB
//	  → catalog.Manager → sql.Server → pgwire.Server → clients
//
// It also implements the cluster's administration: joining and gossip (membership.go), the cluster state and upgrades
// (state.go, upgrade.go), draining and decommissioning (lifecycle.go, drain.go, decommission.go), and recovery from
// damaged stores and the loss of quorum (scrub.go, repair.go, rebuild.go, salvage.go, recovery.go).
package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/cmd/console"
	"github.com/cairndb/cairn/cmd/tracing"
	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/eventlog"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/kv/server"
	"github.com/cairndb/cairn/kv/timekeeper"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/exec/scancache"
	_ "github.com/cairndb/cairn/sql/feature/builtin"
	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/gateway/backstop"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/txn"
)

// Node is a running node.
type Node struct {
	config     Config
	rpcAddress string // address at which other nodes reach this one
	sqlAddress string
	web        web
	timings    *timings
	started    time.Time
	token      uint64 // random; tells this process from any other

	security atomic.Pointer[security]
	tlsConns certs.Connections // those of RPC and HTTP
	audit    *audit.Log

	sqlListener, rpcListener, httpListener net.Listener

	rpcServer *rpc.Server
	dialer    *rpc.Dialer // reaches only members
	visitor   *rpc.Dialer // reaches any node, but only for the calls of an rpc.Visitor
	greeter   *greeter
	transport *rpc.Transport
	time      *timekeeper.Keeper
	clock     *hlc.Clock
	engines   *engine.Engines
	identity  *identity
	recovery  *Recovery // the plan that the node was started with, or nil; set before hasIdentity is closed
	directory *cluster.Directory
	delays    atomic.Pointer[cluster.Delays] // see slowness.go
	figures   storeFigures
	kv        *server.Server
	scrubber  *raftstore.Scrubber
	router    *kv.Router
	events    *eventlog.Log
	db        *txn.DB
	catalog   *catalog.Manager
	jobs      *jobs.Registry
	admission *admission.Controller
	backstop  *backstop.Backstop
	incoming  *admission.Remote
	sqlDisk   *exec.Disk
	scanCache *scancache.Cache // nil if the block cache is too small to share
	sql       *sql.Server
	pgwire    *pgwire.Server

	sqlMetrics sqlMetrics
	tracer     *tracing.Tracer // nil without --trace-endpoint

	// initAnswer is the outcome of the attempt from initialize that has won the vote.
	initialize chan initAttempt
	voter      voter
	initAnswer chan error
	// hasIdentity is closed when the node is a member of a cluster, hasRanges when its replicas have been loaded, and
	// serving when the cluster's ranges can be reached through it.
	hasIdentity chan struct{}
	hasRanges   chan struct{}
	serving     chan struct{}
	ready       atomic.Bool // all layers have started
	stopping    stoppingPeers
	life        lifecycle
	// clientsGone is closed when an irrevocable drain has reached its last phase, and drained when handingOver has also
	// moved the leases.
	clientsGone, drained chan struct{}
	handingOver          sync.Once

	// version is the active cluster version. See state.go.
	version  *version.Cluster
	adopting sync.Mutex
	// persisted is the identity as it is on disk. It is guarded by adopting. Its immutable fields can also be read from
	// identity.
	persisted identity
	accepted  atomic.Uint32 // persisted.RefusesBelow
	// followerReadLag is the cluster setting in nanoseconds. Zero means the default.
	followerReadLag atomic.Int64
	// leave is closed when the cluster has decommissioned the node.
	leave     chan struct{}
	leaveOnce sync.Once
	running   context.Context // ends when the node stops
	ballast   *ballast

	// acceptedPlan is the ID of the recovery for which the node is about to restart. It is guarded by accepting.
	acceptedPlan string
	accepting    engine.Mutex

	failed chan error
	// abandon cancels Start with a fatal error. It has no effect once the node serves.
	abandon context.CancelCauseFunc
	// cancel cancels running.
	cancel    context.CancelFunc
	tasks     sync.WaitGroup
	killed    atomic.Bool
	closedSQL sync.Once
	closedKV  sync.Once
	closed    sync.Once
}

// Start starts a node and returns when it serves clients. It blocks while the cluster is not initialized or has no
// quorum. It returns early if ctx ends or the store fails.
func Start(ctx context.Context, c Config) (*Node, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	if c.FS == nil {
		c.FS = vfs.Default
	}
	if c.Clock == nil {
		c.Clock = hlc.SystemClock
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Listen == nil {
		c.Listen = listenTCP
	}
	if c.Binary.Own == 0 {
		c.Binary = version.This
	}
	n := &Node{
		config: c, drained: make(chan struct{}), leave: make(chan struct{}), started: time.Unix(0, c.Clock()),
		initialize: make(chan initAttempt), hasIdentity: make(chan struct{}), serving: make(chan struct{}),
		failed: make(chan error, 1), time: newTimekeeper(&c), token: rand.Uint64(),
	}
	n.clock = hlc.NewClockFrom(n.time, c.MaxOffset)
	n.hasRanges, n.clientsGone = make(chan struct{}), make(chan struct{})
	n.greeter = newGreeter(n)
	n.delays.Store(new(cluster.Delays))
	n.web.registry = console.NewRegistry()
	n.timings = newTimings(n.web.registry)
	starting, abandon := context.WithCancelCause(ctx)
	defer abandon(nil)
	n.abandon = abandon
	if err := n.start(starting); err != nil {
		if starting.Err() != nil && ctx.Err() == nil {
			err = context.Cause(starting)
		}
		if late, ok := errors.AsType[*lateObjection](err); ok {
			err = errors.Join(err, n.saveObjections(nil, []objection{late.objection}))
		}
		n.close()
		if n.initAnswer != nil {
			n.initAnswer <- err
		}
		if errors.Is(err, errMayFound) {
			return found(ctx, c)
		}
		return nil, err
	}
	if n.initAnswer != nil {
		n.initAnswer <- nil
	}
	return n, nil
}

func (n *Node) start(ctx context.Context) error {
	running, cancel := context.WithCancel(context.Background())
	n.cancel, n.running = cancel, running
	if err := checkStoreVersion(n.config.FS, n.config.StoreDir, n.config.Binary); err != nil {
		return err
	}
	if err := n.config.checkStoreDirectory(); err != nil {
		return err
	}
	if err := n.loadSecurity(); err != nil {
		return err
	}
	if err := n.openAudit(); err != nil {
		return err
	}
	n.run(func() { n.reloadOnRequest(running) })
	if err := n.listen(); err != nil {
		return err
	}
	n.serveSQL(running)
	n.serveHTTP()
	n.dialer = rpc.NewDialer(n.dialFunc())
	n.rpcServer = rpc.NewServer(n.identify)
	n.visitor = rpc.NewDialer(n.dialFunc())
	n.dialer.GreetWith(n.greeter)
	n.rpcServer.GreetWith(n.greeter)
	n.handleCalls()
	n.run(func() { n.serveRPC(running) })

	err := n.openStore(ctx)
	if err != nil {
		return err
	}
	if n.identity == nil {
		n.life.enter(awaitingCluster)
		if n.identity, err = n.becomeMember(ctx); err != nil {
			return err
		}
		if err := n.identity.markAsOwner(n.engines); err != nil {
			return err
		}
	}
	n.persisted, n.version = *n.identity, version.NewCluster(n.identity.ClusterVersion)
	n.accepted.Store(uint32(n.identity.RefusesBelow))
	if err := n.applyRecovery(); err != nil {
		return err
	}
	if err := n.openRoster(); err != nil {
		return err
	}
	n.directory = cluster.NewDirectory(n.identity.ClusterID, cluster.Node{
		ID: n.identity.Node, Incarnation: n.started.UnixNano(), RPCAddress: n.rpcAddress, SQLAddress: n.sqlAddress,
		HTTPAddress: n.httpListener.Addr().String(), Locality: n.config.Locality, Version: Version,
		Binary: n.config.Binary,
		Stores: []cluster.Store{{ID: n.identity.Store}},
	}, time.Now)
	close(n.hasIdentity)
	n.life.enter(awaitingMajority)
	if err := n.introduce(ctx); err != nil {
		return err
	}
	if err := n.resumeClock(ctx); err != nil {
		return err
	}
	if err := n.adopt(); err != nil {
		return err
	}
	if n.tracer, err = tracing.New(tracing.Config{
		Endpoint: n.config.TraceEndpoint, SampleRate: n.config.TraceSampleRate, Node: n.identity.Node,
		ClusterID: n.identity.ClusterID, Version: Version, Logger: n.config.Logger,
	}); err != nil {
		return err
	}
	if err := n.startKV(running); err != nil {
		return err
	}
	if err := n.startSQL(ctx, running); err != nil {
		return err
	}
	n.startEvents(running)
	return nil
}

// run starts a background task that Stop waits for.
func (n *Node) run(task func()) {
	n.tasks.Add(1)
	go func() { defer n.tasks.Done(); task() }()
}

func (n *Node) listen() error {
	for _, l := range []struct {
		listener      *net.Listener
		flag, address string
	}{{&n.sqlListener, "--listen", n.config.SQLAddress}, {&n.rpcListener, "--rpc", n.config.RPCAddress},
		{&n.httpListener, "--http", n.config.HTTPAddress}} {
		var err error
		if *l.listener, err = n.config.Listen(l.address); err != nil {
			if errors.Is(err, syscall.EADDRINUSE) {
				return hint(fmt.Errorf("%s=%s: the port is in use", l.flag, l.address),
					"another program (perhaps another node) listens there: stop it, or choose another port with "+
						"%s=HOST:PORT",
					l.flag)
			}
			return hint(fmt.Errorf("%s=%s: %w", l.flag, l.address, err),
				"use an address of this machine and a port that you are allowed to listen on")
		}
	}
	n.sqlAddress, n.rpcAddress = n.sqlListener.Addr().String(), n.rpcListener.Addr().String()
	if n.config.AdvertiseRPC != "" {
		n.rpcAddress = n.config.AdvertiseRPC
	}
	return nil
}

// isSelf reports whether an RPC address is this node's own.
func (n *Node) isSelf(address string) bool {
	return address == n.rpcAddress || address == n.rpcListener.Addr().String()
}

func (n *Node) serveRPC(ctx context.Context) {
	listener := n.secured(n.rpcListener, "rpc", (*certs.Set).ForRPC)
	if err := n.rpcServer.Serve(ctx, listener); err != nil {
		n.fail(ownListenerFailed, fmt.Errorf("serving --rpc: %w", err))
	}
}

// startKV starts the range server, the router and gossip.
func (n *Node) startKV(running context.Context) error {
	n.transport = rpc.NewTransport(n.dialer, n.addressOfStore, n.config.Logger)
	n.router = kv.NewRouter(kv.RouterConfig{
		Node: n.identity.Node, Remote: n.senderOf, FirstRange: n.directory.FirstRange, Clock: n.clock,
		Logger: n.config.Logger, ClosedLag: n.closedLag, Distance: n.distance,
	})
	n.events = eventlog.New(n.router, n.identity.Node, n.clock.PhysicalNow)
	var transport raftstore.Transport = n.transport
	if n.config.Transport != nil {
		transport = n.config.Transport(transport)
	}
	var err error
	var lockBytes, pieceBytes int64
	if n.config.TinyLimits {
		lockBytes, pieceBytes = 1000, 64<<10
	}
	n.kv, err = server.Open(server.Config{
		Node: n.identity.Node, Store: n.identity.Store, Engines: n.engines, Clock: n.clock, Transport: transport,
		Logger: n.config.Logger, Router: n.router, Directory: n.directory, Failed: n.storeFailed,
		ClosedLag:      n.closedLag,
		OnProposalEnd:  n.timings.proposal,
		OnReachability: n.noteReachability,
		AwaitPolicies:  true,
		ProcessorTime:  n.config.ProcessorTime,
		PieceBytes:     pieceBytes,
		TinyLogs:       n.config.TinyLogs,
		FixedLeases:    n.config.FixedLeases,
		LockBytes:      lockBytes,
		LastKnownRange: n.recovery.lastRange(),

		// The upper bound keeps the Raft entry of an intent within the size of a message between nodes.
		MaxEarlierBytes: min(max(n.config.MaxSQLMemory.Resolve()/16, 16<<20), 128<<20),
	})
	if err != nil {
		if damage := n.engines.Damage(); damage != nil {
			return &RestartError{Cause: damage}
		}
		return err
	}
	n.scrubber, err = n.kv.NewScrubber(n.scrubSettings)
	if err != nil {
		return err
	}
	n.run(func() { n.scrubber.Run(running) })
	n.run(func() { n.repair(running) })
	n.incoming = admission.NewRemote(exec.NewLeaseholder(n.kv))
	close(n.hasRanges)
	n.router.SetLocal(n.tracer.Local(n.kv))
	n.rpcServer.HandleKV(n.tracer.Incoming(n.incoming), n.kv)
	n.run(func() { n.exchange(running) })
	n.run(func() { n.keepTime(running) })
	n.run(func() { n.keepRoster(running) })
	n.run(func() { n.watchDisk(running) })
	n.run(func() { n.watchSpeed(running) })
	if n.config.ChartInterval > 0 {
		n.run(func() { n.recordCharts(running) })
	}
	return nil
}

// rangeSpans divides a span among its leaseholders. If they cannot be determined, it assigns the whole span to this
// node.
func (n *Node) rangeSpans(ctx context.Context, span kvpb.Span) []exec.RangeSpan {
	places, err := n.router.Places(ctx, span)
	if err != nil {
		return []exec.RangeSpan{{Span: span, Node: n.identity.Node, Local: true}}
	}
	parts := make([]exec.RangeSpan, len(places))
	for i, p := range places {
		parts[i] = exec.RangeSpan{Span: p.Span, Node: p.Node, Local: p.Node == n.identity.Node}
	}
	return parts
}

func (n *Node) addressOfStore(store kvpb.StoreID) (string, bool) {
	node, ok := n.directory.NodeOf(store)
	if !ok {
		return "", false
	}
	return n.directory.Address(node)
}

func (n *Node) senderOf(node kvpb.NodeID) (kv.Sender, bool) {
	if n.killed.Load() {
		return killedSender{}, true
	}
	address, ok := n.directory.Address(node)
	if !ok || n.stopping.contains(node) {
		return nil, false
	}
	return n.tracer.Outgoing(timedSender{n, address}), true
}

// clockPeers implements txn.Config.ClockPeers.
func (n *Node) clockPeers() txn.ClockPeers {
	known := n.directory.ClockPeers(n.dialer.IsUnresponsive)
	peers := txn.ClockPeers{Nodes: map[string]kv.Sender{}, Complete: known.Complete, HasSpare: known.HasSpare}
	for _, address := range known.Addresses {
		peers.Nodes[address] = n.tracer.Outgoing(n.dialer.Sender(address))
	}
	return peers
}

// startSQL waits until the cluster's ranges are available and then starts the SQL layer.
func (n *Node) startSQL(ctx, running context.Context) error {
	if n.identity.Bootstrapping {
		if err := n.bootstrap(ctx); err != nil {
			return err
		}
	}
	transactions := txn.Config{
		Sender: n.router, Clock: n.clock, Node: n.identity.Node, Logger: n.config.Logger, Version: n.version,
		ClockPeers: n.clockPeers, BoundsCommits: n.kv.BoundsCommits,
		OnCommit: n.timings.commit, OnRestart: n.timings.restart,
		OnDistributedCommit: n.timings.distributedCommit,
		LargeBufferBytes:    int(min(n.config.MaxSQLMemory.Resolve()/32, 64<<20)),
	}
	if n.config.TinyLimits {
		transactions.BufferBytes, transactions.LargeBufferBytes, transactions.SpillLocks = 300, 0, 3
	}
	n.db = txn.NewDB(transactions)
	n.catalog = catalog.NewManager(catalog.Config{
		DB: n.db, Node: n.identity.Node, Logger: n.config.Logger, OnChange: n.recordSchemaChange,
		Stalled: func() bool { return n.condition() == kvpb.DiskStalled }, DecodeValue: rowenc.DecodeValue,
	})
	n.admission = admission.NewController()
	n.admission.ProcessorTime = n.config.ProcessorTime
	n.jobs = jobs.NewRegistry(jobs.Config{
		DB: n.db, Node: n.identity.Node, Logger: n.config.Logger, Unfit: func() bool { return n.handicap() != "" },
		OnFailure: n.recordJobFailure,
	})
	schemachange.RegisterJobs(n.jobs, n.db, n.catalog)
	n.jobs.SetPeers(peers{n})
	if n.identity.Bootstrapping {
		if err := n.db.Run(ctx, txn.Options{Name: "bootstrap"}, n.identity.Initial.Bootstrap); err != nil {
			return fmt.Errorf("creating the first database: %w", err)
		}
		n.adopting.Lock()
		n.persisted.Bootstrapping, n.persisted.Initial = false, catalog.Initial{}
		err := writeIdentity(n.config.FS, n.config.StoreDir, n.persisted)
		n.adopting.Unlock()
		if err != nil {
			return err
		}
	}
	if err := n.startServices(ctx); err != nil {
		return err
	}
	n.run(func() { n.keepState(running) })
	close(n.serving)
	if spare := n.engines.SpareCacheBytes(); spare > 0 {
		n.scanCache = scancache.New(spare, n.engines.ReserveCache)
	}
	var err error
	if n.sql, err = sql.NewServer(sql.Config{
		DB: n.db, Catalog: n.catalog, Jobs: n.jobs, Clock: n.clock, Node: n.identity.Node,
		ClusterID: n.identity.ClusterID, Version: Version, Logger: n.config.Logger, Peers: peers{n},
		FollowerReadAge: n.followerReadAge, Locks: n.lockedKeys, RangeSpans: n.rangeSpans, Topology: topology{n},
		LocksIn:   n.grantedLocks,
		SplitKeys: n.engines.State.SplitKeys, MaxSQLMemory: n.config.MaxSQLMemory.Resolve(), Disk: n.sqlDisk,
		Audit: n.audit, TLS: n.secure(), AuthenticationRules: n.authenticationRules,
		Admission: n.admission, Trace: n.tracer.Statements(), ScanCache: n.scanCache,
		ObserveStatement: n.sqlMetrics.statements.Observe, ObserveTransaction: n.sqlMetrics.transactions.Observe,
		TakeCommitFault: n.config.TakeCommitFault, AdmitStage: n.incoming.AdmitStage,
		IdentityMappings: n.identityMappings, Forwarding: forwarding{n},
		DialSink: func(ctx context.Context, _, address string) (net.Conn, error) {
			return orTCP(n.config.Dial)(ctx, address)
		},
	}); err != nil {
		return err
	}
	n.incoming.ChargeRoles(n.sql.Budgets().Serve)
	n.run(func() { n.followSchema(running) })
	n.backstop = n.sql.NewBackstop(n.config.Process)
	if n.config.Process != nil {
		n.run(func() { n.backstop.Run(running) })
	}
	n.pgwire.Attach(n.sql, n.identity.ClusterID)
	n.rpcServer.HandleStreams(n.pgwire.ServeLink)
	n.ready.Store(true)
	n.life.enter(servingClients)
	return nil
}

// serveSQL answers clients from the start, so that they learn at once if the node cannot serve them yet.
func (n *Node) serveSQL(running context.Context) {
	config := pgwire.Config{
		Logger: n.config.Logger, Audit: n.audit,
		Refusal: func() error { return n.life.current().refusal() },
		Rules:   func() hba.Rules { return n.security.Load().rules },
	}
	if n.secure() {
		config.TLS = func() *tls.Config { return n.certs().ForClients() }
		config.CheckRevocation = func(chains [][]*x509.Certificate) error { return n.certs().CheckRevocation(chains) }
	}
	n.pgwire = pgwire.NewServer(config)
	n.tlsConns.OnEnforce(n.pgwire.TerminateRevoked)
	n.run(func() {
		if err := n.pgwire.Serve(running, n.sqlListener); err != nil {
			n.fail(ownListenerFailed, fmt.Errorf("serving --listen: %w", err))
		}
	})
}

// bootstrap creates the first range of a new cluster and its initial keys. It is repeated after a crash.
func (n *Node) bootstrap(ctx context.Context) error {
	if len(n.kv.Report().Replicas) == 0 {
		if err := n.kv.Bootstrap(ctx); err != nil {
			return fmt.Errorf("creating the first range: %w", err)
		}
	}
	return n.writeFirstKeys(ctx)
}

// startServices registers the node and starts the catalog cache and the jobs. It retries for as long as the cluster has
// no quorum.
func (n *Node) startServices(ctx context.Context) error {
	logged := false
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := n.clock.AwaitConfirmed(attempt)
		if err == nil {
			err = n.finishRecovery(attempt)
		}
		if err == nil {
			err = n.register(attempt)
		}
		if err == nil {
			err = n.catalog.Start(attempt)
		}
		if err == nil {
			err = n.jobs.Start(attempt)
		}
		cancel()
		if err == nil {
			return nil
		}
		if _, refused := errors.AsType[*HintError](err); refused {
			return err
		}
		if pgerror.Code(err) == pgerror.FeatureNotSupported { // The catalog needs what this build lacks.
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if !logged {
			n.config.Logger.Info("waiting for enough of the cluster's nodes", "error", err)
			logged = true
		}
		if err := hlc.Sleep(ctx, retryInterval); err != nil {
			return err
		}
	}
}

// storeCloseGrace is how long the store may take to close before the connections to other nodes are closed.
const storeCloseGrace = time.Second

// closeSQL stops the layers that run transactions. They may need the other nodes in order to release their locks.
func (n *Node) closeSQL() {
	n.closedSQL.Do(func() {
		if n.pgwire != nil {
			n.pgwire.Close()
		}
		if n.sql != nil {
			n.sql.Close()
		}
		if n.scanCache != nil {
			n.scanCache.Clear()
		}
		if n.jobs != nil {
			n.jobs.Close()
			n.catalog.Close()
		}
		if n.db != nil {
			n.db.Close()
		}
	})
}

func (n *Node) closeKV() {
	if n.kv != nil {
		n.closedKV.Do(n.kv.Close)
	}
}

// close stops the layers that have been started, in reverse order.
func (n *Node) close() (err error) {
	n.closed.Do(func() {
		n.closeSQL()
		n.cancel()
		for _, l := range []net.Listener{n.sqlListener, n.rpcListener} {
			if l != nil {
				l.Close()
			}
		}
		if n.web.server != nil {
			n.web.server.Close()
			n.web.console.Close()
		} else if n.httpListener != nil {
			n.httpListener.Close()
		}
		stored := make(chan struct{})
		go func() {
			defer close(stored)
			n.closeKV()
		}()
		// Keep the connections open while the store sends its final liveness messages. Requests that wait for other
		// nodes can prevent it from closing, so the wait is limited.
		select {
		case <-stored:
		case <-time.After(storeCloseGrace):
		}
		if n.transport != nil {
			n.transport.Close()
		}
		if n.dialer != nil {
			n.dialer.Close()
			n.visitor.Close()
		}
		<-stored
		n.tasks.Wait()
		n.tracer.Close()
		n.audit.Close()
		if n.engines != nil {
			err = n.engines.Close()
		}
	})
	return err
}

// Close stops the node without draining it. The outcome of requests in progress is unknown to their clients.
func (n *Node) Close() error { return n.close() }

// DB returns the node's transaction coordinator, for tests in the same process.
func (n *Node) DB() *txn.DB { return n.db }

// Router returns the node's router, for tests in the same process.
func (n *Node) Router() *kv.Router { return n.router }

// Catalog returns the node's copy of the schema.
func (n *Node) Catalog() *catalog.Manager { return n.catalog }

// Server returns the node's range server, for tests in the same process.
func (n *Node) Server() *server.Server { return n.kv }

// ID returns the node's ID.
func (n *Node) ID() kvpb.NodeID { return n.identity.Node }

// ClusterID returns the ID of the node's cluster.
func (n *Node) ClusterID() string { return n.identity.ClusterID }

// clusterID is like ClusterID, but it is safe to call during the start, once hasIdentity is closed.
func (n *Node) clusterID() string { return n.directory.ClusterID() }

// HTTPAddress returns the address of the console, /health and /metrics.
func (n *Node) HTTPAddress() string { return n.httpListener.Addr().String() }
