package catalog

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/statistics"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/hlc"
)

// Planner statistics are stored apart from descriptors, because they are larger, change more often, and need not reach
// all nodes before a statement returns. These keys lie under keys.StatisticsPrefix:
//
//	log            the most recently analyzed tables, and the number of analyses so far (the statistics epoch)
//	content/<id>   the planner statistics of a table (statistics.Table)
//	counters/<id>  how many rows have changed, and when the table was last analyzed (RowCounters)
//
// A node reads a table's statistics when it first plans a query on it. It caches them until the log, which it polls
// together with the schema epoch, shows that the table has been analyzed again.

// statisticsFormat is the format version of the statistics log, and its first byte.
const statisticsFormat = 1

// statisticsLogKey stores the statistics log: the format, the epoch (8 bytes, big endian), and then the ID (4 bytes)
// and epoch of each recently analyzed table, newest first.
var statisticsLogKey = append(slices.Clone(keys.StatisticsPrefix), 0)

const (
	logHeaderSize = 1 + 8
	logEntrySize  = 4 + 8
	maxLogEntries = 100
	// maxCachedStatistics is the number of tables whose statistics a node caches.
	maxCachedStatistics = 2000
)

func contentKey(id ID) []byte {
	return binary.BigEndian.AppendUint32(append(slices.Clone(keys.StatisticsPrefix), 'c'), uint32(id))
}

func countersKey(id ID) []byte {
	return binary.BigEndian.AppendUint32(append(slices.Clone(keys.StatisticsPrefix), 't'), uint32(id))
}

// RowCounters counts the changes to a table's rows and records its analyses. It drives auto-analyze and is shown in
// pg_stat_user_tables.
type RowCounters struct {
	// Inserted, Updated and Deleted count rows since the table was created.
	Inserted int64 `json:"inserted,omitempty"`
	Updated  int64 `json:"updated,omitempty"`
	Deleted  int64 `json:"deleted,omitempty"`
	// Live is the estimated number of rows. Modified is the number of rows changed since the last analysis.
	Live     int64 `json:"live,omitempty"`
	Modified int64 `json:"modified,omitempty"`
	// Rows and Bytes are the size of the table at the last analysis.
	Rows  float64 `json:"rows,omitempty"`
	Bytes float64 `json:"bytes,omitempty"`
	// Analyzed and AutoAnalyzed are the times of the last manual and automatic analysis, in Unix nanoseconds. Analyses
	// and AutoAnalyses count them.
	Analyzed     int64 `json:"analyzed,omitempty"`
	AutoAnalyzed int64 `json:"autoAnalyzed,omitempty"`
	Analyses     int64 `json:"analyses,omitempty"`
	AutoAnalyses int64 `json:"autoAnalyses,omitempty"`
	// Job is the ID of the pending auto-analyze job, or 0.
	Job int64 `json:"job,omitempty"`
	// At is the MVCC timestamp of the stored counters. All the changes that they count were committed before it.
	At hlc.Timestamp `json:"-"`
}

// RowChanges counts inserted, updated and deleted rows of one table.
type RowChanges struct {
	Table                      ID
	Inserted, Updated, Deleted int64
}

// Rows returns the total number of changed rows.
func (c *RowChanges) Rows() int64 { return c.Inserted + c.Updated + c.Deleted }

// Add adds the counts of o, which must be for the same table.
func (c *RowChanges) Add(o *RowChanges) {
	c.Inserted, c.Updated, c.Deleted = c.Inserted+o.Inserted, c.Updated+o.Updated, c.Deleted+o.Deleted
}

// A table is due for analysis once dueAfter rows plus the fraction dueAfterFraction of its rows have changed. These
// correspond to PostgreSQL's autovacuum_analyze_threshold and autovacuum_analyze_scale_factor.
const (
	dueAfter         = 50
	dueAfterFraction = 0.1
)

// left returns how many more rows can change before the table is due for analysis.
func (t *RowCounters) left() int64 { return dueAfter + int64(dueAfterFraction*t.Rows) - t.Modified }

// EverAnalyzed reports whether the table has been analyzed, and thus whether Rows and Bytes are valid.
func (t *RowCounters) EverAnalyzed() bool { return t.Analyses+t.AutoAnalyses > 0 }

// statisticsCache is a node's cache of planner statistics.
type statisticsCache struct {
	epoch atomic.Uint64

	mu sync.Mutex // guards the fields below
	// known holds the cached statistics. A nil entry means that the table has none.
	known map[ID]*statistics.Table
	// changed holds the epoch of each table's last analysis, if that is above floor. Any table may have been analyzed
	// at or below floor.
	changed map[ID]uint64
	floor   uint64
}

// sinceLocked reports whether a table may have been analyzed after the given epoch.
func (c *statisticsCache) sinceLocked(id ID, epoch uint64) bool {
	return c.floor > epoch || c.changed[id] > epoch
}

// applyLog evicts the tables that the statistics log lists as analyzed since the cache's epoch. If the log no longer
// reaches back that far, it evicts all tables.
func (c *statisticsCache) applyLog(log []byte) error {
	epoch, err := statisticsLogEpoch(log)
	if err != nil || epoch <= c.epoch.Load() {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.epoch.Load()
	if epoch <= before {
		return nil
	}
	entries := log[logHeaderSize:]
	if before+uint64(len(entries)/logEntrySize) < epoch {
		c.floor = epoch
		clear(c.known)
		clear(c.changed)
	}
	for ; len(entries) >= logEntrySize; entries = entries[logEntrySize:] {
		id, at := ID(binary.BigEndian.Uint32(entries)), binary.BigEndian.Uint64(entries[4:])
		if at > before {
			delete(c.known, id)
			if c.changed == nil {
				c.changed = map[ID]uint64{}
			}
			c.changed[id] = max(c.changed[id], at)
		}
	}
	c.epoch.Store(epoch)
	return nil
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

// StatisticsEpoch returns a number that increases whenever a table is analyzed.
func (m *Manager) StatisticsEpoch() uint64 { return m.statistics.epoch.Load() }

// AnalyzedSince reports whether any of the tables may have been analyzed after the given statistics epoch.
func (m *Manager) AnalyzedSince(epoch uint64, tables []*Table) bool {
	c := &m.statistics
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(tables, func(t *Table) bool { return c.sinceLocked(t.ID, epoch) })
}

// Statistics returns the planner statistics of a table, or nil if there are none.
func (m *Manager) Statistics(ctx context.Context, id ID) (*statistics.Table, error) {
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
		if c.known == nil {
			c.known = map[ID]*statistics.Table{}
		}
		for other := range c.known {
			if len(c.known) < maxCachedStatistics {
				break
			}
			delete(c.known, other)
		}
		c.known[id] = s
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
				s = s.WithRows(float64(counters.Live))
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

func decodeCounters(value []byte) (t RowCounters, err error) {
	if value == nil {
		return t, nil
	}
	if err := json.Unmarshal(value, &t); err != nil {
		return t, pgerror.Newf(pgerror.DataCorrupted, "the stored row counters of a table are damaged: %v", err)
	}
	return t, nil
}

// ReadRowCounters returns the committed row counters of a table.
func (m *Manager) ReadRowCounters(ctx context.Context, id ID) (t RowCounters, err error) {
	response, err := m.config.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: countersKey(id)}},
	})
	if err != nil {
		return t, err
	}
	t, err = decodeCounters(response.Responses[0].Value)
	t.At = response.Responses[0].Timestamp
	return t, err
}

// ReadRowCounters is like Manager.ReadRowCounters, but includes x's own changes if x owns the table.
func (x *Transaction) ReadRowCounters(ctx context.Context, id ID) (t RowCounters, err error) {
	if !x.Owns(id) {
		return x.manager.ReadRowCounters(ctx, id)
	}
	responses, err := x.txn.Send(ctx, &txn.Batch{Untracked: true,
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: countersKey(id)}}})
	if err != nil {
		return t, err
	}
	t, err = decodeCounters(responses[0].Value)
	t.At = responses[0].Timestamp
	return t, err
}

// CountTruncation updates a table's row counters as if all its rows had been deleted.
func (x *Transaction) CountTruncation(ctx context.Context, id ID) error {
	return changeCounters(ctx, x.txn, id, func(t *RowCounters) {
		t.Deleted, t.Modified, t.Live = t.Deleted+t.Live, t.Modified+t.Live, 0
	})
}

// changeCounters changes a table's row counters, if it has any. The lock protects the read, which is not tracked: once
// ROLLBACK TO has undone the change, a background update of the counters must not make the user's transaction fail.
func changeCounters(ctx context.Context, x *txn.Txn, id ID, change func(*RowCounters)) error {
	responses, err := x.Send(ctx, &txn.Batch{Untracked: true,
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: countersKey(id), Lock: kvpb.LockUpdate}}})
	if err != nil || responses[0].Value == nil {
		return err
	}
	t, err := decodeCounters(responses[0].Value)
	if err != nil {
		return err
	}
	change(&t)
	value, err := json.Marshal(t)
	if err != nil {
		return err
	}
	_, err = x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: countersKey(id), Value: value}}})
	return err
}

// CountChanges adds changes to the row counters of their tables. For each table that becomes due for analysis it calls
// ask, which creates an auto-analyze job in the same transaction and returns its ID. The result says how many more rows
// of each table can change before the table is due again.
func (m *Manager) CountChanges(
	ctx context.Context, changes []*RowChanges, ask func(context.Context, *txn.Txn, ID) (int64, error),
) (left map[ID]int64, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "count changes"}, func(ctx context.Context, t *txn.Txn) error {
		left = make(map[ID]int64, len(changes))
		batch := &txn.Batch{}
		for _, c := range changes {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: descriptorKey(c.Table)},
				kvpb.Request{Kind: kvpb.Get, Key: countersKey(c.Table), Lock: kvpb.LockUpdate})
		}
		responses, err := t.Send(ctx, batch)
		if err != nil {
			return err
		}
		write := &txn.Batch{}
		for i, c := range changes {
			if responses[2*i].Value == nil {
				continue // the table has been dropped
			}
			counters, err := decodeCounters(responses[2*i+1].Value)
			if err != nil {
				return err
			}
			counters.Inserted, counters.Updated, counters.Deleted = counters.Inserted+c.Inserted,
				counters.Updated+c.Updated,
				counters.Deleted+c.Deleted
			counters.Live, counters.Modified = max(0, counters.Live+c.Inserted-c.Deleted), counters.Modified+c.Rows()
			if counters.left() < 0 && counters.Job == 0 {
				if counters.Job, err = ask(ctx, t, c.Table); err != nil {
					return err
				}
			}
			if left[c.Table] = counters.left(); counters.Job != 0 {
				left[c.Table] = (&RowCounters{Rows: float64(counters.Live)}).left() // the value after the job has run
			}
			value, err := json.Marshal(counters)
			if err != nil {
				return err
			}
			write.Requests = append(write.Requests, kvpb.Request{
				Kind: kvpb.Put, Key: countersKey(c.Table), Value: value,
			})
		}
		if len(write.Requests) == 0 {
			return nil
		}
		_, err = t.Send(ctx, write)
		return err
	})
	return left, err
}

// ConfirmDue reports whether a table is still due for its pending auto-analyze job. If it is not, for example after a
// manual ANALYZE, ConfirmDue records that the job has ended.
func (m *Manager) ConfirmDue(ctx context.Context, id ID) (due bool, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "confirm analysis"}, func(ctx context.Context, t *txn.Txn) error {
		return changeCounters(ctx, t, id, func(counters *RowCounters) {
			if due = counters.left() < 0; !due {
				counters.Job = 0
			}
		})
	})
	return due, err
}

// Analysis is the result of analyzing a table.
type Analysis struct {
	Content *statistics.Table
	// Before holds the table's row counters from before its rows were read.
	Before RowCounters
	// Automatic is set for auto-analyze.
	Automatic bool
}

// StoreStatistics is like Manager.StoreStatistics for a table that x sees. If x owns the table, other transactions do
// not see the statistics until x commits.
func (x *Transaction) StoreStatistics(ctx context.Context, id ID, a *Analysis) error {
	if !x.Owns(id) {
		return x.manager.StoreStatistics(ctx, id, a)
	}
	content, err := storeAnalysis(ctx, x.txn, id, a, x.manager.now())
	if err != nil {
		return err
	}
	if x.analyzed == nil {
		x.analyzed = map[ID]*statistics.Table{}
	}
	x.analyzed[id] = content
	if !x.Created(id) {
		x.OnCommit(func(ctx context.Context) {
			if err := x.manager.announce(ctx, id, nil); err != nil {
				x.manager.config.Logger.Debug("failed to announce new table statistics", "table", id, "error", err)
			}
		})
	}
	return nil
}

// StoreStatistics stores the result of an analysis and makes all nodes use it. Earlier statistics of columns that were
// not analyzed are kept.
func (m *Manager) StoreStatistics(ctx context.Context, id ID, a *Analysis) error {
	return m.announce(ctx, id, func(ctx context.Context, t *txn.Txn) error {
		_, err := storeAnalysis(ctx, t, id, a, m.now())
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
	m.notifyOtherNodes()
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
	content := a.Content.Over(before)
	body, err := json.Marshal(content)
	if err != nil {
		return nil, err
	}
	counters.Live = max(0, int64(content.Rows)+counters.Live-a.Before.Live)
	counters.Modified = max(0, counters.Modified-a.Before.Modified)
	counters.Rows, counters.Bytes = content.Rows, content.Rows*content.Width
	if a.Automatic {
		counters.AutoAnalyzed, counters.AutoAnalyses, counters.Job = now, counters.AutoAnalyses+1, 0
	} else {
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
	if t.IsVirtual() {
		return nil, nil
	}
	if known := x.analyzed[t.ID]; known != nil || x.Created(t.ID) {
		return known, nil
	}
	return x.manager.Statistics(ctx, t.ID)
}

// AllRowCounters implements Resolver. It reads the newest counters outside the transaction, so that concurrent updates
// of the counters cannot make the transaction fail.
func (x *Transaction) AllRowCounters(ctx context.Context) (map[ID]*RowCounters, error) {
	first := countersKey(0)
	response, err := x.manager.config.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: first, EndKey: keys.PrefixEnd(first[:len(first)-4])}}})
	if err != nil {
		return nil, err
	}
	rows := response.Responses[0].Rows
	all := make(map[ID]*RowCounters, len(rows)+len(x.analyzed))
	for id, s := range x.analyzed {
		all[id] = &RowCounters{Live: int64(s.Rows), Rows: s.Rows, Bytes: s.Rows * s.Width, Analyses: 1}
	}
	for _, row := range rows {
		t, err := decodeCounters(row.Value)
		if err != nil {
			return nil, err
		}
		all[ID(binary.BigEndian.Uint32(row.Key[len(first)-4:]))] = &t
	}
	return all, nil
}
