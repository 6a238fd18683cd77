package catalog

import (
	"context"
	"encoding/hex"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Config holds the dependencies and parameters of a Manager.
type Config struct {
	DB     *txn.DB
	Node   kvpb.NodeID
	Logger *slog.Logger
	// DecodeValue is rowenc.DecodeValue, which statistics need for the values of user-defined types.
	DecodeValue func([]byte, *types.T) (types.Datum, error)
	// Stalled, if not nil, reports whether the node's disk is stalled, so that its transactions may hang for any time.
	// The node then gives up its lease rather than make a schema change wait for them.
	Stalled func() bool
	// OnChange, if not nil, is called after a role has committed changes of the schema through this node, with a phrase
	// for each, such as "created table shop.public.t". It must not block.
	OnChange func(user string, changes []string)
	// LeaseDuration is how long a node may use its cached schema without renewing its lease. A dead node delays schema
	// changes by up to this long. The default is 4 s, of which 3 s are always left to bridge a failover.
	LeaseDuration time.Duration
	// PollInterval is how often an active node checks whether the schema has changed, which bounds how long a schema
	// change waits for other nodes. The default is 250 ms.
	PollInterval time.Duration
	// GuardDuration is how long a table remains Guarded after LOCK TABLE has marked it. The default is 30 s.
	GuardDuration time.Duration
}

// Manager holds a node's cache of the schema and its catalog lease. It is safe for concurrent use.
//
// The refreshing channel, which allows one refresh of the cache at a time, is acquired before mu and before the mutexes
// of package lock. Only refreshing is held across I/O.
type Manager struct {
	// changeSerial numbers the uncommitted schema changes of all transactions. See SchemaVersion.
	changeSerial atomic.Uint64

	config  Config
	process lock.Process
	ctx     context.Context // canceled by Close
	cancel  context.CancelFunc
	done    sync.WaitGroup

	// current is the newest known schema.
	current atomic.Pointer[snapshot]
	// expiration is the wall time at which the lease expires. term is incremented whenever the lease is acquired after
	// a gap, that is, after the previous one had expired.
	expiration atomic.Int64
	term       atomic.Int64
	// rejoinedIn is the term that ended the node's latest exclusion. wasExcluded, which refreshing guards, is set if
	// the next term will end one.
	rejoinedIn  atomic.Int64
	wasExcluded bool
	leased      atomic.Uint64 // the schema epoch that this node's stored lease records
	// settled is the result of the last wait for the other nodes, or nil.
	settled atomic.Pointer[settledLeases]
	// used is set if the cache has been used since poll last checked.
	used atomic.Bool
	// leasePins counts the transactions whose fences depend on the lease.
	leasePins atomic.Int32

	pollNow chan struct{}          // capacity 1; makes poll check for changes now
	resume  chan struct{}          // capacity 1; wakes poll after an idle period
	peers   atomic.Pointer[Peers]  // may be nil
	changed atomic.Pointer[func()] // see OnChange

	refreshing chan struct{} // a mutex that can be acquired with a context

	mu         sync.Mutex
	nextID     ID            // guarded by mu; the IDs in [nextID, endID) are reserved
	endID      ID            // guarded by mu
	allocating chan struct{} // a mutex for the ID allocator
	polled     chan struct{} // guarded by mu; closed when the next poll has ended
	// acknowledged has the newest epoch that each other node has acknowledged. It is guarded by mu.
	acknowledged map[int32]uint64

	locks *lock.Manager

	statistics statisticsCache
}

// Names is the part of a session's state that determines how unqualified names are resolved.
type Names struct {
	Database   string
	SearchPath []string // as set; may include "$user" and schemas that do not exist
	User       string
	// Temporary is the name of the session's temporary schema, or "" if it has none yet. It is searched first.
	Temporary string
	// Version selects the system catalogs.
	Version types.PostgresVersion
	// AllDatabases lets a lookup by ID find the objects of every database. It must not be set while a client can choose
	// the ID, or while a role's code runs.
	AllDatabases bool
	// Sponsor is the superuser whose SQL is being resolved while User is JobRole, or "".
	Sponsor string
	Seal    Seal
}

// SchemaUser returns the role that needs the USAGE privilege on the schemas of names, and that "$user" stands for.
func (n Names) SchemaUser() string {
	if n.Sponsor != "" {
		return n.Sponsor
	}
	return n.User
}

// ClusterWide returns the Names of internal work that belongs to no database, and finds its objects by their IDs.
func ClusterWide() Names { return Names{AllDatabases: true} }

// NewManager returns a Manager. Call Start before using it.
func NewManager(c Config) *Manager {
	if c.LeaseDuration == 0 {
		c.LeaseDuration = 4 * time.Second
	}
	if c.PollInterval == 0 {
		c.PollInterval = 250 * time.Millisecond
	}
	if c.GuardDuration == 0 {
		c.GuardDuration = 30 * time.Second
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	m := &Manager{
		config:     c,
		pollNow:    make(chan struct{}, 1),
		resume:     make(chan struct{}, 1),
		refreshing: make(chan struct{}, 1),
		allocating: make(chan struct{}, 1),
		polled:     make(chan struct{}),

		acknowledged: map[int32]uint64{},
	}
	var random [8]byte
	for i := range random {
		random[i] = byte(rand.Uint32())
	}
	m.process = lock.Process{Node: int32(c.Node), Incarnation: hex.EncodeToString(random[:])}
	m.locks = lock.NewManager(lockCatalog{m}, m.process)
	m.current.Store(m.emptySnapshot())
	setRowIDNode(c.Node)
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// Start reads the schema, acquires the lease, and starts the goroutine that renews the lease while it is in use.
func (m *Manager) Start(ctx context.Context) error {
	if err := m.renew(ctx, false); err != nil {
		return err
	}
	m.done.Go(m.poll)
	return nil
}

// Close stops the background goroutines and releases the lease. The node's transactions must have ended.
func (m *Manager) Close() {
	m.cancel()
	m.done.Wait()
	m.locks.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if m.expiration.Swap(0) != 0 {
		m.deleteLease(ctx)
	}
}

// Table returns the cached descriptor of a table, or nil. It ignores locks and fences, so the result is suitable only
// for display.
func (m *Manager) Table(id ID) *Table {
	t, _ := m.current.Load().byID.get(id).(*Table)
	return t
}

// Epoch returns the epoch of the newest schema that this node knows.
func (m *Manager) Epoch() uint64 { return m.current.Load().epoch }

// DescriptorsIfChanged returns the current epoch and, unless that equals known, the descriptors of all databases,
// ordered by ID. It takes no lease, so it does not delay schema changes, and the result may be outdated at once.
func (m *Manager) DescriptorsIfChanged(ctx context.Context, known uint64) (all []Descriptor, epoch uint64, _ error) {
	if err := m.refresh(ctx); err != nil {
		return nil, 0, err
	}
	s := m.current.Load()
	if s.epoch != known {
		for _, d := range s.byID.all() {
			all = append(all, d)
		}
	}
	return sortedByID(all), s.epoch, nil
}

// PollNow makes the node check for schema changes immediately, because another node has asked for that. The result is
// closed when the node has done so and has updated its lease.
func (m *Manager) PollNow() <-chan struct{} {
	m.mu.Lock()
	polled := m.polled
	m.mu.Unlock()
	select {
	case m.pollNow <- struct{}{}:
	default:
	}
	return polled
}

// beginPoll returns the channel that the caller must close when the poll has ended.
func (m *Manager) beginPoll() chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	polled := m.polled
	m.polled = make(chan struct{})
	return polled
}

// Begin returns the view of the schema for transaction t. The caller must end it with Committed or RolledBack.
func (m *Manager) Begin(t *txn.Txn, names Names) *Transaction {
	x := &Transaction{manager: m, txn: t, names: names, readViews: readViews{began: t.ReadTimestamp()}}
	m.locks.Begin(&x.locks, t)
	return x
}

// publish makes s the cached schema, unless the cache already has the same or a newer epoch.
func (m *Manager) publish(s *snapshot) {
	m.mu.Lock()
	isNewer := m.current.Load().epoch < s.epoch
	if isNewer {
		m.current.Store(s)
	}
	m.mu.Unlock()
	changed := m.changed.Load()
	if isNewer && changed != nil {
		(*changed)()
	}
}

// OnChange sets the function that is called after the cached schema has changed. It must not block.
func (m *Manager) OnChange(changed func()) { m.changed.Store(&changed) }

// committed applies the changes of a local transaction to the cache. If other transactions have changed the schema in
// between, it refreshes the cache instead.
func (m *Manager) committed(ctx context.Context, own descriptorMap, epoch uint64, at hlc.Timestamp) {
	changes := make(map[ID]Descriptor, own.len())
	for id, d := range own.all() {
		changes[id] = nil
		if d == nil {
			continue
		}
		d = cloneIndexed(d)
		d.Head().ModificationTime = at
		if q, ok := d.(*Sequence); ok {
			q.draft = nil
		}
		if t, ok := d.(*Type); ok {
			for i := range t.Labels {
				t.Labels[i].Uncommitted = false
			}
		}
		changes[id] = d
	}
	if s := m.current.Load(); s.epoch+1 == epoch {
		if n, err := s.with(changes, epoch, at, [][]ID{slices.Collect(maps.Keys(changes))}); err == nil {
			m.publish(n)
			return
		}
	}
	if err := m.refresh(ctx); err != nil {
		m.config.Logger.Warn("failed to read the schema after a schema change", "error", err)
		m.invalidate()
	}
}

// invalidate forces the next user of the cache to read the schema. The stored lease stays valid and would block the
// schema changes of other nodes until it expires, so poll must replace it even if the node is idle from now on.
func (m *Manager) invalidate() {
	m.expiration.Store(0)
	m.used.Store(true)
	m.PollNow()
}

// refresh reads the schema if it has changed.
func (m *Manager) refresh(ctx context.Context) error {
	select {
	case m.refreshing <- struct{}{}:
		defer func() { <-m.refreshing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	return m.config.DB.Run(ctx, txn.Options{Name: "schema", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			_, err := m.refreshThrough(ctx, t)
			return err
		})
}

// refreshThrough reads the epoch through t, and reads and publishes the schema if the epoch has changed. It also
// applies the statistics log. It returns the epoch that t sees.
func (m *Manager) refreshThrough(ctx context.Context, t *txn.Txn) (uint64, error) {
	at := t.ReadTimestamp()
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: epochKey}, {Kind: kvpb.Get, Key: statisticsLogKey}},
	})
	if err != nil {
		return 0, err
	}
	if err := m.statistics.applyLog(responses[1].Value); err != nil {
		return 0, err
	}
	s, err := m.readSnapshotOf(ctx, t, responses[0])
	if err == nil && t.ReadTimestamp() != at {
		s, err = m.readSnapshot(ctx, t)
	}
	if err != nil {
		return 0, err
	}
	m.publish(s)
	return s.epoch, nil
}

// poll keeps the cache current and renews the lease while the node is in use.
func (m *Manager) poll() {
	pause := m.config.PollInterval
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	var published []lock.OldVersion
	idle := 0
	for {
		select {
		case <-m.ctx.Done():
			return
		case <-ticker.C:
		case <-m.pollNow:
		}
		polled := m.beginPoll()
		if m.used.Swap(false) || m.leasePins.Load() > 0 || m.locks.InUse() || len(published) > 0 {
			idle = 0
		} else {
			idle++
		}
		// An idle node can poll less often, because a node that waits for it calls its PollNow.
		next := m.config.PollInterval
		if idle > idlePolls {
			next *= idlePolls
		}
		if next != pause {
			pause = next
			ticker.Reset(pause)
		}
		left := time.Duration(m.expiration.Load() - m.now())
		if idle > 0 && left <= 0 {
			// The lease has expired. The next user of the cache acquires a new one.
			close(polled)
			select {
			case <-m.ctx.Done():
				return
			case <-m.resume:
			case <-m.pollNow:
				m.PollNow()
			}
			continue
		}
		err := m.refresh(m.ctx)
		using := m.locks.OldVersions()
		// As long as this node's lease is valid, other nodes' schema changes wait for it to record the new epoch, and
		// to stop listing old versions that are no longer in use. So rewrite the lease as soon as either has changed.
		behind := m.current.Load().epoch != m.leased.Load() || !slices.Equal(using, published)
		released := behind && idle > idlePolls && m.release(m.ctx)
		isDue := idle <= idlePolls && left < m.config.LeaseDuration*3/4
		if err == nil && !released && (behind || isDue) {
			published = using
			err = m.renew(m.ctx, true)
		}
		close(polled)
		if idle <= idlePolls {
			m.unguard(m.ctx)
		}
		if err != nil && m.ctx.Err() == nil {
			m.config.Logger.Warn("failed to renew the catalog lease", "error", err)
		}
	}
}

// idlePolls is the number of polls without any use after which the lease is no longer renewed. It is also the factor by
// which the poll interval then grows.
const idlePolls = 4

// resumePoll wakes poll, which sleeps while the node has no lease.
func (m *Manager) resumePoll() {
	select {
	case m.resume <- struct{}{}:
	default:
	}
}

func (m *Manager) now() int64 { return m.config.DB.Clock().PhysicalNow() }

func (m *Manager) timeOfDay() int64 { return m.config.DB.Clock().TimeOfDay().UnixNano() }

// ensure renews the lease unless at least a quarter of its duration is left, and returns its expiration.
func (m *Manager) ensure(ctx context.Context) (expiration int64, err error) {
	if !m.used.Load() {
		m.used.Store(true)
	}
	enough := int64(m.config.LeaseDuration) / 4
	expiration = m.expiration.Load()
	if expiration-m.now() > enough {
		return expiration, nil
	}
	if err := m.renew(ctx, false); err != nil {
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		return 0, pgerror.Newf(pgerror.CannotConnectNow, "could not read the schema: %v", err)
	}
	return m.expiration.Load(), nil
}

// newID allocates a descriptor ID that has never been used.
func (m *Manager) newID(ctx context.Context) (ID, error) {
	select {
	case m.allocating <- struct{}{}:
		defer func() { <-m.allocating }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	const block = 128
	m.mu.Lock()
	empty := m.nextID == m.endID
	m.mu.Unlock()
	if empty {
		response, err := advanceCounter(ctx, m.config.DB.NonTransactional(),
			kvpb.IncrementRequest(keys.DescriptorIDAllocator, block))
		if err != nil {
			return 0, err
		}
		if response.Int > int64(maxID-FirstUserID) {
			return 0, pgerror.New(pgerror.ProgramLimitExceeded, "the cluster has run out of object identifiers")
		}
		end := FirstUserID + ID(response.Int)
		m.mu.Lock()
		m.nextID, m.endID = end-block, end
		m.mu.Unlock()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if invariants.Enabled && m.nextID >= m.endID {
		invariants.Violated("descriptor ID %d has not been reserved", m.nextID)
	}
	m.nextID++
	return m.nextID - 1, nil
}
