package catalog

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Planner statistics are stored apart from descriptors, because they are larger, change more often, and need not reach
// all nodes before a statement returns. These keys lie under keys.StatisticsPrefix:
//
//	log            the most recently analyzed tables, and the number of analyses so far (the statistics epoch)
//	content/<id>   the planner statistics of a table (statistics.Table)
//	counters/<id>  how many rows have changed, and when the table was last analyzed (RowCounters)
//
// A node reads a table's statistics when it first plans a query on it. It caches them until the log, which it polls
// together with the schema epoch, shows that the table has been analyzed again. A table that has grown markedly since
// its analysis counts as analyzed again, because its estimates change (see statistics.Table.Grown).

// statisticsFormat is the format version of the statistics log, and its first byte.
const statisticsFormat = 1

// statisticsLogKey stores the statistics log: the format, the epoch (8 bytes, big endian), and then the ID (4 bytes)
// and epoch of each recently analyzed table, newest first.
var statisticsLogKey = append(slices.Clone(keys.StatisticsPrefix), 0)

const (
	logHeaderSize = 1 + 8
	logEntrySize  = 4 + 8
	maxLogEntries = 100
	// maxChangedTables bounds statisticsCache.changed.
	maxChangedTables = 1 << 16
	// Statistics of more than largeStatisticsBytes are charged to each transaction that uses them, because it may keep
	// them in memory after the cache has evicted them.
	largeStatisticsBytes = 256 << 10
)

func contentKey(id ID) []byte {
	return binary.BigEndian.AppendUint32(append(slices.Clone(keys.StatisticsPrefix), 'c'), uint32(id))
}

func countersKey(id ID) []byte {
	return binary.BigEndian.AppendUint32(append(slices.Clone(keys.StatisticsPrefix), 't'), uint32(id))
}

// statisticsCache is a node's cache of planner statistics.
type statisticsCache struct {
	// epoch increases whenever statistics become outdated. It has a meaning only on this node.
	epoch atomic.Uint64
	// log is the last statistics log that has been applied, or nil. It is replaced under mu.
	log atomic.Pointer[[]byte]

	mu sync.Mutex // guards the fields below
	// unstored has the changes that this node's sessions have committed, and that the row counters do not include yet.
	unstored map[ID]unstoredChanges
	// known holds the cached statistics. A nil entry means that the table has none.
	known map[ID]*statistics.Table
	// bytes is the memory of known. It exceeds limit only if there is a single entry.
	bytes, limit int64
	// changed maps a table to the statistics epoch of its last analysis. It is complete only for epochs above floor,
	// because the node may have missed earlier log entries. Any table must be assumed to have been analyzed as late as
	// floor.
	changed map[ID]uint64
	floor   uint64
}

type unstoredChanges struct {
	growth
	// unseen is the number of the inserted rows for which the cached statistics do not allow.
	unseen int64
}

// NoteChanges tells the node's planner of the changes of a committed transaction, without waiting for CountChanges.
func (m *Manager) NoteChanges(changes []RowChanges) {
	for i := range changes {
		if g := changes[i].growth(); g != (growth{}) {
			m.statistics.noteGrowth(changes[i].Table, g)
		}
	}
}

func (c *statisticsCache) noteGrowth(id ID, g growth) {
	c.mu.Lock()
	defer c.mu.Unlock()
	u := c.unstored[id]
	u.growth, u.unseen = u.plus(g), u.unseen+g.inserted
	if c.unstored == nil {
		c.unstored = map[ID]unstoredChanges{}
	}
	c.unstored[id] = u
	s := c.known[id]
	if s == nil || s.At == 0 || u.inserted < statistics.MinGrowth {
		return
	}
	if statistics.HasOutgrown(s.Added, s.Added+u.unseen) {
		c.outdateLocked(id)
		c.epoch.Add(1)
	}
}

// forgetChanges removes changes from c.unstored.
func (c *statisticsCache) forgetChanges(changes []*RowChanges) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, stored := range changes {
		u := c.unstored[stored.Table]
		u.growth = u.minus(stored.growth())
		if u.inserted > 0 || u.deleted > 0 {
			c.unstored[stored.Table] = u
		} else {
			delete(c.unstored, stored.Table)
		}
	}
}

// takeUnstored returns the unstored changes of a table whose statistics are being read, unless they are few.
func (c *statisticsCache) takeUnstored(id ID) growth {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.unstored[id].growth
	if g.inserted < statistics.MinGrowth {
		return growth{}
	}
	c.unstored[id] = unstoredChanges{growth: g}
	return g
}

// outdateLocked evicts a table, and records that it has changed in the next epoch, which the caller must begin.
func (c *statisticsCache) outdateLocked(id ID) {
	if len(c.changed) > maxChangedTables {
		c.outdateAllLocked()
	}
	c.evictLocked(id)
	if c.changed == nil {
		c.changed = map[ID]uint64{}
	}
	c.changed[id] = c.epoch.Load() + 1
}

// outdateAllLocked is outdateLocked for all tables.
func (c *statisticsCache) outdateAllLocked() {
	c.floor, c.bytes = c.epoch.Load()+1, 0
	clear(c.known)
	clear(c.changed)
}

// defaultStatisticsBytes is the size of the cache until LimitStatistics is called.
const defaultStatisticsBytes = 16 << 20

// LimitStatistics sets the bytes of planner statistics that the node caches.
func (m *Manager) LimitStatistics(bytes int64) {
	m.statistics.mu.Lock()
	defer m.statistics.mu.Unlock()
	m.statistics.limit = bytes
}

// evictLocked removes a table from the cache, if it is there.
func (c *statisticsCache) evictLocked(id ID) {
	if s, ok := c.known[id]; ok {
		c.bytes -= s.Memory()
		delete(c.known, id)
	}
}

// addLocked caches the statistics of a table, which may be nil, and evicts random others to make room.
func (c *statisticsCache) addLocked(id ID, s *statistics.Table) {
	c.evictLocked(id)
	c.bytes += s.Memory()
	for other := range c.known {
		if c.bytes <= cmp.Or(c.limit, defaultStatisticsBytes) {
			break
		}
		c.evictLocked(other)
	}
	if c.known == nil {
		c.known = map[ID]*statistics.Table{}
	}
	c.known[id] = s
}

// sinceLocked reports whether a table may have been analyzed after the given epoch.
func (c *statisticsCache) sinceLocked(id ID, epoch uint64) bool {
	return c.floor > epoch || c.changed[id] > epoch
}

// applyLog evicts the tables that the statistics log lists as analyzed since its last call. If the log no longer
// reaches back that far, it evicts all tables.
func (c *statisticsCache) applyLog(log []byte) error {
	epoch, err := statisticsLogEpoch(log)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	_, before := c.lastLog()
	if epoch <= before {
		return nil
	}
	entries := log[logHeaderSize:]
	if before+uint64(len(entries)/logEntrySize) < epoch {
		c.outdateAllLocked()
	}
	for ; len(entries) >= logEntrySize; entries = entries[logEntrySize:] {
		id, at := ID(binary.BigEndian.Uint32(entries)), binary.BigEndian.Uint64(entries[4:])
		if at > before {
			c.outdateLocked(id)
		}
	}
	c.log.Store(new(slices.Clone(log)))
	c.epoch.Add(1)
	return nil
}

// lastLog returns the last statistics log that has been applied, and its epoch.
func (c *statisticsCache) lastLog() (log []byte, epoch uint64) {
	if last := c.log.Load(); last != nil {
		return *last, binary.BigEndian.Uint64((*last)[1:])
	}
	return nil, 0
}

// ExportAnalyses returns the statistics log for ImportAnalyses on another node, or nil if that knows it already. shared
// is the epoch that both nodes know, which either method updates. The caller must not change the result.
func (m *Manager) ExportAnalyses(shared *uint64) []byte {
	log, epoch := m.statistics.lastLog()
	if epoch <= *shared {
		return nil
	}
	*shared = epoch
	return log
}

// ImportAnalyses discards the statistics that are outdated according to the result of ExportAnalyses, without waiting
// for the next poll. It returns error XX001 if the log is damaged.
func (m *Manager) ImportAnalyses(shared *uint64, log []byte) error {
	epoch, err := statisticsLogEpoch(log)
	if err != nil || epoch == 0 {
		return err
	}
	*shared = max(*shared, epoch)
	return m.statistics.applyLog(log)
}

func statisticsLogEpoch(log []byte) (uint64, error) {
	switch {
	case len(log) == 0:
		return 0, nil
	case len(log) < logHeaderSize || log[0] != statisticsFormat || (len(log)-logHeaderSize)%logEntrySize != 0:
		return 0, pgerror.Newf(pgerror.DataCorrupted, "the statistics log is damaged: %x", log)
	}
	return binary.BigEndian.Uint64(log[1:]), nil
}

// appendStatisticsLog returns the statistics log with a new entry for an analyzed table.
func appendStatisticsLog(log []byte, id ID) ([]byte, error) {
	epoch, err := statisticsLogEpoch(log)
	if err != nil {
		return nil, err
	}
	epoch++
	next := binary.BigEndian.AppendUint64([]byte{statisticsFormat}, epoch)
	next = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(next, uint32(id)), epoch)
	if len(log) > logHeaderSize {
		entries := log[logHeaderSize:]
		next = append(next, entries[:min(len(entries), (maxLogEntries-1)*logEntrySize)]...)
	}
	return next, nil
}

// StatisticsEpoch returns a number that increases whenever a table is analyzed or outgrows its statistics.
func (m *Manager) StatisticsEpoch() uint64 { return m.statistics.epoch.Load() }

// AnalyzedSince reports whether any of the tables may have been analyzed after the given statistics epoch.
func (m *Manager) AnalyzedSince(epoch uint64, tables []*Table) bool {
	c := &m.statistics
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(tables, func(t *Table) bool { return c.sinceLocked(t.ID, epoch) })
}

// packedStatistics returns the planner statistics of a table, or nil if there are none. They may have packed values.
func (m *Manager) packedStatistics(ctx context.Context, id ID) (*statistics.Table, error) {
	c := &m.statistics
	c.mu.Lock()
	s, ok := c.known[id]
	epoch := c.epoch.Load()
	c.mu.Unlock()
	if ok {
		return s, nil
	}
	s, err := m.readStatistics(ctx, id)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.sinceLocked(id, epoch) {
		c.addLocked(id, s)
	}
	return s, nil
}

// readStatistics reads the stored statistics of a table, and adjusts them to its current row count.
func (m *Manager) readStatistics(ctx context.Context, id ID) (s *statistics.Table, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "read statistics", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			responses, err := t.Send(ctx, &txn.Batch{
				Requests: []kvpb.Request{{Kind: kvpb.Get, Key: contentKey(id)}, {Kind: kvpb.Get, Key: countersKey(id)}},
			})
			if err != nil {
				return err
			}
			counters, err := decodeCounters(responses[1].Value)
			if err != nil {
				return err
			}
			if s, err = decodeContent(responses[0].Value); err != nil {
				return err
			}
			switch {
			case s != nil:
				counters.grow(m.statistics.takeUnstored(id))
				s = s.Grown(float64(counters.Live), counters.Added, m.now())
			case responses[1].Value != nil:
				s = &statistics.Table{Rows: float64(counters.Live)}
			}
			return nil
		})
	return s, err
}

func decodeContent(value []byte) (*statistics.Table, error) {
	if value == nil {
		return nil, nil
	}
	s := new(statistics.Table)
	if err := json.Unmarshal(value, s); err != nil {
		return nil, pgerror.Newf(pgerror.DataCorrupted, "stored table statistics are damaged: %v", err)
	}
	return s, nil
}

// Analysis is the result of analyzing a table.
type Analysis struct {
	Content *statistics.Table
	// Before holds the table's row counters from before its rows were read.
	Before RowCounters
	// Automatic is set for auto-analyze.
	Automatic bool
	// assumed is set if Content has a size that a user has given.
	assumed bool
}

// StoreStatistics is like Manager.StoreStatistics for a table that x sees. If x owns the table, other transactions do
// not see the statistics until x commits.
func (x *Transaction) StoreStatistics(ctx context.Context, id ID, a *Analysis) error {
	if !x.HasSchemaLock(id) {
		return x.manager.StoreStatistics(ctx, id, a)
	}
	return x.storeOwnStatistics(ctx, id, a)
}

// AssumeSize replaces the size in a table's statistics, except where an argument is negative. Other transactions see it
// when x commits.
func (x *Transaction) AssumeSize(ctx context.Context, t *Table, rows, bytes float64) error {
	if err := x.LockTable(ctx, TableUse{ID: t.ID, Mode: lock.ShareUpdateExclusive}); err != nil {
		return err
	}
	all, err := x.RowCountersOf(ctx, []*Table{t})
	old := cmp.Or(all[t.ID], &RowCounters{})
	if err != nil || (rows < 0 && !old.EverAnalyzed()) {
		return err
	}
	if rows < 0 {
		rows = old.Rows
	}
	if bytes < 0 {
		bytes = old.Bytes
	}
	size := &statistics.Table{Rows: rows, Width: bytes / max(rows, 1), At: x.manager.now()}
	return x.storeOwnStatistics(ctx, t.ID, &Analysis{Content: size, assumed: true})
}

func (x *Transaction) storeOwnStatistics(ctx context.Context, id ID, a *Analysis) error {
	content, err := storeAnalysis(ctx, x.txn, id, a, x.manager.timeOfDay())
	if err != nil {
		return err
	}
	if err := x.Retain(content.Memory()); err != nil {
		return err
	}
	if x.analyzed == nil {
		x.analyzed = map[ID]*statistics.Table{}
	}
	x.analyzed[id] = content.Grown(content.Rows, 0, content.At)
	if !x.Created(id) {
		x.OnCommit(func(ctx context.Context) { x.manager.tryToAnnounce(ctx, id) })
	}
	return nil
}

// tryToAnnounce makes all nodes reload the statistics of some tables. If that fails, they go on with the old ones.
func (m *Manager) tryToAnnounce(ctx context.Context, tables ...ID) {
	for _, id := range tables {
		if err := m.announce(ctx, id, nil); err != nil {
			m.config.Logger.Debug("failed to announce new table statistics", "table", id, "error", err)
			return
		}
	}
}

// StoreStatistics stores the result of an analysis and makes all nodes use it. Earlier statistics of columns that were
// not analyzed are kept.
func (m *Manager) StoreStatistics(ctx context.Context, id ID, a *Analysis) error {
	return m.announce(ctx, id, func(ctx context.Context, t *txn.Txn) error {
		_, err := storeAnalysis(ctx, t, id, a, m.timeOfDay())
		return err
	})
}

// announce adds a table to the statistics log, which makes all nodes reload its statistics. If store is not nil,
// announce first calls it in the same transaction.
func (m *Manager) announce(ctx context.Context, id ID, store func(context.Context, *txn.Txn) error) error {
	var log []byte
	err := m.config.DB.Run(ctx, txn.Options{Name: "store statistics"}, func(ctx context.Context, t *txn.Txn) error {
		log = nil
		responses, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{
				{Kind: kvpb.Get, Key: descriptorKey(id)},
				{Kind: kvpb.Get, Key: statisticsLogKey, Lock: kvpb.LockUpdate},
			},
		})
		if err != nil || responses[0].Value == nil {
			return err // the table has been dropped
		}
		if store != nil {
			if err := store(ctx, t); err != nil {
				return err
			}
		}
		if log, err = appendStatisticsLog(responses[1].Value, id); err != nil {
			return err
		}
		_, err = t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Put, Key: statisticsLogKey, Value: log}}, Commit: true,
		})
		return err
	})
	if err != nil || log == nil {
		return err
	}
	if peers := m.peers.Load(); peers != nil {
		(*peers).Remind()
	}
	return m.statistics.applyLog(log)
}

// storeAnalysis writes the statistics and row counters of a table, and returns the merged statistics.
func storeAnalysis(ctx context.Context, t *txn.Txn, id ID, a *Analysis, now int64) (*statistics.Table, error) {
	responses, err := t.Send(ctx, &txn.Batch{Untracked: true, Requests: []kvpb.Request{
		{Kind: kvpb.Get, Key: contentKey(id)}, {Kind: kvpb.Get, Key: countersKey(id), Lock: kvpb.LockUpdate},
	}})
	if err != nil {
		return nil, err
	}
	before, err := decodeContent(responses[0].Value)
	if err != nil {
		return nil, err
	}
	counters, err := decodeCounters(responses[1].Value)
	if err != nil {
		return nil, err
	}
	content := a.Content.MergeWithEarlier(before).Bounded()
	body, err := json.Marshal(content)
	if err != nil {
		return nil, err
	}
	counters.Live = max(0, int64(content.Rows)+counters.Live-a.Before.Live)
	counters.Modified = max(0, counters.Modified-a.Before.Modified)
	counters.Added = max(0, counters.Added-a.Before.Added)
	counters.Rows, counters.Bytes = content.Rows, content.Rows*content.Width
	switch {
	case a.assumed:
		counters.Live, counters.Assumed = int64(content.Rows), true
	case a.Automatic:
		counters.AutoAnalyzed, counters.AutoAnalyses, counters.Job = now, counters.AutoAnalyses+1, 0
	default:
		counters.Analyzed, counters.Analyses = now, counters.Analyses+1
	}
	counts, err := json.Marshal(counters)
	if err != nil {
		return nil, err
	}
	_, err = t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{
			{Kind: kvpb.Put, Key: contentKey(id), Value: body}, {Kind: kvpb.Put, Key: countersKey(id), Value: counts},
		},
	})
	return content, err
}

// Statistics implements Resolver.
func (x *Transaction) Statistics(ctx context.Context, t *Table) (*statistics.Table, error) {
	s, err := x.packedStatistics(ctx, t)
	typeOf := func(oid types.OID) *types.T {
		defined, _ := x.TypeSet().ByOID(oid)
		return defined
	}
	return s.Unpacked(typeOf, x.manager.config.DecodeValue), err
}

func (x *Transaction) packedStatistics(ctx context.Context, t *Table) (*statistics.Table, error) {
	if t.IsVirtual() {
		return nil, nil
	}
	if known := x.analyzed[t.ID]; known != nil || x.Created(t.ID) {
		return known, nil
	}
	s, err := x.manager.packedStatistics(ctx, t.ID)
	if err != nil || s.Memory() <= largeStatisticsBytes || slices.Contains(x.largeStatistics, t.ID) {
		return s, err
	}
	x.statisticsBytes += s.Memory()
	if err := x.charge(); err != nil {
		x.statisticsBytes -= s.Memory()
		return nil, err
	}
	x.largeStatistics = append(x.largeStatistics, t.ID)
	return s, nil
}
