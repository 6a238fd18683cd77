package sql

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/exec/scancache"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/gateway/rolebudget"
	"github.com/cairndb/cairn/sql/host"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/observer"
	"github.com/cairndb/cairn/sql/session/planhistory"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/stream/notify"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	_ "github.com/cairndb/cairn/sql/system/informationschema"
	_ "github.com/cairndb/cairn/sql/system/pgcatalog"
	"github.com/cairndb/cairn/sql/types/datetime"
	_ "github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/vacuum"
	"github.com/cairndb/cairn/txn"
)

// Config holds the dependencies and limits of a Server.
type Config struct {
	DB      *txn.DB
	Catalog *catalog.Manager
	// Jobs runs all background work.
	Jobs      *jobs.Registry
	Clock     *hlc.Clock
	Node      kvpb.NodeID
	ClusterID string
	// DialSink opens the connections of changefeeds to Kafka and webhooks.
	DialSink func(ctx context.Context, network, address string) (net.Conn, error)
	Version  string // Cairn's own version
	Logger   *slog.Logger
	// Audit is the audit log. If it is nil, only the accesses to audited tables are recorded, in Logger.
	Audit *audit.Log
	// TLS is set if clients can encrypt their connections. It is the value of the setting "ssl".
	TLS bool
	// AuthenticationRules returns the rules that are in effect, for pg_hba_file_rules. It may be nil.
	AuthenticationRules func() []catalog.AuthenticationRule
	// IdentityMappings returns the user name maps that are in effect, for pg_ident_file_mappings. It may be nil.
	IdentityMappings func() []catalog.IdentityMapping
	// Peers reaches the other nodes. It is nil if there are none.
	Peers peer.Transport
	// Forwarding reaches the nodes that may run the transactions of this one's clients. It may be nil.
	Forwarding forward.Cluster
	// Topology describes the nodes and the ranges. If it is nil, cairn.nodes and cairn.ranges are empty.
	Topology feature.Topology
	// FollowerReadAge returns how old a timestamp must be for any replica to serve reads at it. It may be nil if there
	// are no followers.
	FollowerReadAge func() time.Duration
	// Locks returns up to limit locked keys of this node's ranges. It may be nil.
	Locks func(limit int) []peer.LockedKey
	// LocksIn answers peer.Request.LocksIn. It may be nil.
	LocksIn func(kvpb.Span) *peer.GrantedLocks
	// RangeSpans divides a key span by the nodes that hold its leases. If it is nil, this node serves all keys.
	RangeSpans func(context.Context, kvpb.Span) []exec.RangeSpan
	// SplitKeys returns split keys for a parallel scan of a key span. It is passed to the executor and may be nil.
	SplitKeys func(start, end []byte) [][]byte
	// ScanCache is passed to the executor and may be nil.
	ScanCache *scancache.Cache
	// MaxSQLMemory limits the total memory of all queries, sessions and jobs, in bytes. One session or job may use half
	// of it. 0 means no limit.
	MaxSQLMemory int64
	// Disk holds the temporary files of queries that spill.
	Disk *exec.Disk
	// Admission decides when statements run.
	Admission *admission.Controller
	// AdmitStage is exec.ExchangeConfig.Admit.
	AdmitStage func(context.Context) (release func(), _ error)
	// Trace records traces of statements. It may be nil.
	Trace observer.TraceFunc
	// ObserveStatement and ObserveTransaction receive the duration of each statement and transaction in seconds. They
	// must be safe for concurrent use, and may be nil.
	ObserveStatement, ObserveTransaction func(seconds float64)
	// TakeCommitFault reports whether a client's commit must fail with the given fault, and if so counts the fault as
	// injected. It must be safe for concurrent use. It is nil except in tests.
	TakeCommitFault func(control.CommitFault) bool
}

// Server is the SQL layer of a node. It owns the sessions and the state that they share, such as the statement cache
// and the plan cache. It is safe for concurrent use.
type Server struct {
	config      Config
	memory      *limit.Memory
	cacheMemory *limit.Memory // the part of memory for Session.caches
	budgets     *rolebudget.Registry
	plans       planning.Cache
	parsed      statement.Cache
	defaults    *settings.Values // the default settings
	info        host.ServerInfo
	statements  atomic.Int64
	conflicts   atomic.Int64
	cluster     transaction.Cluster
	notifying   atomic.Bool // notifying is set while catalogPeers.Remind has requests in flight.
	notifiers   sync.WaitGroup
	changes     *vacuum.Service
	scans       catalog.ScanCounts
	queue       *notify.Queue
	statistics  *querystats.Store
	planHistory *planhistory.Service
	contention  *querystats.ContentionLog
	ended       querystats.History
	exchange    *exec.Exchange // nil without Config.Peers
	links       *forward.Pool  // nil without Config.Forwarding
	peers       peer.Cluster
	features    *feature.Node
	starting    sync.WaitGroup // is done once all features have their services

	mu       sync.Mutex // guards the fields below
	sessions map[int32]*Session
	lastPID  int32
	closed   bool
}

// NewServer returns a server, which the caller must eventually close.
func NewServer(c Config) (*Server, error) {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Audit == nil {
		c.Audit = audit.ToLogger(c.Logger, false)
	}
	s := &Server{config: c, memory: limit.NewMemory(c.MaxSQLMemory, nil), sessions: make(map[int32]*Session)}
	s.cacheMemory = limit.NewMemory(c.MaxSQLMemory/cacheShare, s.memory)
	s.budgets = rolebudget.NewRegistry(rolebudget.Config{
		Node: c.Node, Memory: s.memory, Disk: c.Disk, Settings: c.Catalog.RoleSettings,
	})
	c.Catalog.OnChange(s.budgets.Refresh)
	c.Catalog.LimitStatistics(c.MaxSQLMemory / statisticsShare)
	s.defaults = settings.Defaults().With(settings.Builtin("ssl"), settings.OnOff(c.TLS))
	s.peers = peer.Cluster{Node: c.Node, Local: s.Answer, Transport: c.Peers, Logger: c.Logger}
	s.info = host.ServerInfo{
		Version: c.Version, Started: s.now(), FollowerReadAge: c.FollowerReadAge,
		AuthenticationRules: c.AuthenticationRules, IdentityMappings: c.IdentityMappings,
	}
	s.cluster = transaction.Cluster{
		DB: c.DB, Manager: c.Catalog, Clock: c.Clock, Node: c.Node, Peers: &s.peers, Topology: c.Topology,
		Logger: c.Logger,
	}
	s.cluster.Start()
	queue := notify.Config{DB: c.DB, Node: c.Node, Logger: c.Logger}
	if c.Peers != nil {
		queue.Peers = queuePeers{c.Peers}
		s.exchange = exec.NewExchange(exec.ExchangeConfig{
			Node: c.Node, Peers: c.Peers, DB: c.DB, Memory: s.memory, Disk: c.Disk, RangeSpans: s.rangeSpans,
			SplitKeys: c.SplitKeys, ScanCache: c.ScanCache, Scans: &s.scans, Logger: c.Logger, Admit: c.AdmitStage,
			Budgets: s.budgets,
		})
	}
	if c.Forwarding != nil {
		s.links = &forward.Pool{Cluster: c.Forwarding, Clock: c.Clock}
	}
	s.queue = notify.NewQueue(queue)
	s.statistics = querystats.NewStore(settings.MaxTrackedStatements)
	s.contention = querystats.NewContentionLog(s.identifyBlockers)
	c.Catalog.SetPeers(catalogPeers{s})
	c.Jobs.SetAccounts(s.newMemory)
	s.startFeatures()
	return s, nil
}

// newMemory returns the budget of a session or a job.
func (s *Server) newMemory() *limit.Memory { return limit.NewMemory(s.config.MaxSQLMemory/2, s.memory) }

// now returns the current time as a timestamptz.
func (s *Server) now() int64 {
	return datetime.TimestampOf(s.config.Clock.TimeOfDay())
}

// Sessions returns the number of open sessions, without delegates.
func (s *Server) Sessions() int {
	return len(slices.DeleteFunc(s.openSessions(), func(session *Session) bool { return session.isDelegate }))
}

// Forwarded returns the number of transactions that other nodes have run for this one, and of those that were lost.
func (s *Server) Forwarded() (forwarded, lost int64) {
	if s.links == nil {
		return 0, 0
	}
	return s.links.Forwarded.Load(), s.links.Lost.Load()
}

// NewLink is forward.NewLink for a delegate of this node.
func (s *Server) NewLink(conn net.Conn, intercept func(*forward.Frame) bool) *forward.Link {
	return forward.NewLink(conn, s.config.Clock, intercept)
}

// WhileResponsive is as in forward.Cluster.
func (s *Server) WhileResponsive(node kvpb.NodeID) context.Context {
	return s.config.Forwarding.WhileResponsive(node)
}

func (s *Server) openSessions() []*Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.sessions))
}

// MemoryBytes returns the memory that is charged to queries and sessions.
func (s *Server) MemoryBytes() int64 { return s.memory.Used() }

// Budgets returns the budgets of roles on this node.
func (s *Server) Budgets() *rolebudget.Registry { return s.budgets }

// Exchange returns the service that runs the stages of distributed queries. It is nil without Config.Peers.
func (s *Server) Exchange() *exec.Exchange { return s.exchange }

// Statements returns the number of statements begun so far. A statement of the extended protocol counts once for each
// message that does work for it.
func (s *Server) Statements() int64 { return s.statements.Load() }

// Conflicts returns the number of serialization failures that statements have reported at the default isolation level.
func (s *Server) Conflicts() int64 { return s.conflicts.Load() }

// Close terminates all sessions and stops the server's background work. Package pgwire closes the connections.
func (s *Server) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	for _, session := range s.openSessions() {
		session.Terminate(pgerror.New(pgerror.AdminShutdown, "terminating connection due to administrator command"))
	}
	if s.exchange != nil {
		s.exchange.Close()
	}
	if s.links != nil {
		s.links.Close()
	}
	s.features.Close()
	s.notifiers.Wait()
	s.contention.Close()
	s.queue.Close()
	s.cluster.Stop()
}

// Role returns a role for authentication, or nil if there is none. groups holds its name and the names of all roles
// that it is a member of. An expired password is removed from the result. The error is a *pgerror.Error, such as 57P03
// if the catalog is unavailable.
func (s *Server) Role(ctx context.Context, name string) (role *catalog.Role, groups []string, err error) {
	err = s.read(ctx, catalog.Names{Database: catalog.DefaultDatabaseName}, func(x *catalog.Transaction) error {
		if role, err = x.RoleNamed(ctx, name); role != nil {
			groups, err = x.Groups(ctx, name)
		}
		return err
	})
	if role != nil && role.ValidUntil != nil && *role.ValidUntil < s.now() {
		role = new(*role)
		role.Password = ""
	}
	return role, groups, err
}

// read is feature.Node.Read with errors for a client.
func (s *Server) read(ctx context.Context, names catalog.Names, fn func(*catalog.Transaction) error) error {
	if err := s.features.Read(ctx, names, fn); err != nil {
		return client.Error(err)
	}
	return nil
}

// Connect opens a session, which the caller must close. It returns error 28000 if the role does not exist or may not
// log in, 3D000 if the database does not exist, 42501 without the CONNECT privilege, 53300 if a connection limit is
// reached, or the error of an invalid setting or of a login trigger.
func (s *Server) Connect(r client.Request, connection client.Connection) (*Session, error) {
	session := newSession(s, r, connection)
	if err := s.register(session); err != nil {
		return nil, err
	}
	database, err := session.login()
	if err != nil {
		s.remove(session)
		return nil, err
	}
	s.cluster.PrepareIDs()
	session.control.Counters.Sessions.Add(1)
	if database.HasLoginTriggers() && !r.ForJob {
		err = session.fireLoginTriggers()
	}
	if err != nil {
		session.Close()
		return nil, err
	}
	return session, nil
}

// register gives a session its process ID and secret key, and makes it visible to other sessions.
func (s *Server) register(session *Session) error {
	var secret [4]byte
	if _, err := rand.Read(secret[:]); err != nil {
		return err
	}
	session.secret = int32(binary.BigEndian.Uint32(secret[:]))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return errShuttingDown()
	}
	for {
		// A process ID consists of 11 bits of the node ID and a 20-bit counter. It is unique in the cluster as long as
		// node IDs are below 2,048, and is not reused soon.
		s.lastPID = (s.lastPID + 1) & (1<<20 - 1)
		session.activity.PID = int32(s.config.Node&0x7ff)<<20 | s.lastPID
		if _, taken := s.sessions[session.activity.PID]; !taken && session.activity.PID != 0 {
			break
		}
	}
	s.sessions[session.activity.PID] = session
	return nil
}

// registerDelegate makes a delegate known under the process ID of its gateway's session. It replaces an earlier one,
// which the gateway has given up.
func (s *Server) registerDelegate(session *Session) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return errShuttingDown()
	}
	s.sessions[session.activity.PID] = session
	return nil
}

func (s *Server) session(pid int32) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sessions[pid]
}

func (s *Server) remove(session *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sessions[session.activity.PID] == session {
		delete(s.sessions, session.activity.PID)
	}
}

func errShuttingDown() error {
	return pgerror.New(pgerror.CannotConnectNow, "the database system is shutting down")
}

// startFeatures starts the services of the registered features.
func (s *Server) startFeatures() {
	s.starting.Add(1)
	defer s.starting.Done()
	c := &s.config
	s.features = &feature.Node{
		ID: c.Node, ClusterID: c.ClusterID, DB: c.DB, Catalog: c.Catalog, Jobs: c.Jobs, Logger: c.Logger,
		Admission: c.Admission, Peers: &s.peers, Topology: c.Topology, RangeSpans: s.rangeSpans,
		SplitKeys: c.SplitKeys, Timeline: timeline.NewKeeper(c.DB),
		Dial: c.DialSink, InSession: s.runForJob, Connect: s.openJobConnection, RunCommand: s.runCommand,
		Changes: &rowfeed.Source{
			DB: c.DB, Catalog: c.Catalog, Memory: s.memory, ParseExpression: schemachange.ParseExpression,
		},
	}
	s.features.Start()
	s.changes = feature.ServiceOf[vacuum.Service](s.features)
	s.planHistory = feature.ServiceOf[planhistory.Service](s.features)
}

// Features returns the node as features see it, which has their services.
func (s *Server) Features() *feature.Node { return s.features }

// rangeSpans divides a span into its ranges.
func (s *Server) rangeSpans(ctx context.Context, span kvpb.Span) []exec.RangeSpan {
	if s.config.RangeSpans == nil {
		return []exec.RangeSpan{{Span: span}}
	}
	return s.config.RangeSpans(ctx, span)
}

// Notifications returns the number of notifications that the node's sessions have sent, and the number that have
// reached its listeners.
func (s *Server) Notifications() (sent, delivered int64) { return s.queue.Sent(), s.queue.Delivered() }
