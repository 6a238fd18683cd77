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

// Statistics of tables' content are not part of descriptors: they are larger, change
// more often, and nobody has to wait until all nodes know them. Under
// keys.StatisticsPrefix there are
//
//	news           which tables were analyzed last, and how many ever were (the epoch)
//	content/<id>   what the planner knows of a table (statistics.Table)
//	tally/<id>     how many rows came and went, and who looked at them when (Tally)
//
// A node reads a table's content when it first plans with it, and keeps it until the
// news, which it reads together with the schema's epoch, say that there is more.

// statisticsFormat is the first byte of the news.
const statisticsFormat = 1

// newsKey holds the format, the epoch (8 bytes, big endian), and for each of the tables
// that were analyzed last its id (4 bytes) and epoch.
var newsKey = append(slices.Clone(keys.StatisticsPrefix), 0)

const (
	newsHead  = 1 + 8
	newsEntry = 4 + 8
	maxNews   = 100
	// maxKnownStatistics is of how many tables a node keeps the content.
	maxKnownStatistics = 2000
)

func contentKey(id ID) []byte {
	return binary.BigEndian.AppendUint32(append(slices.Clone(keys.StatisticsPrefix), 'c'), uint32(id))
}

func tallyKey(id ID) []byte {
	return binary.BigEndian.AppendUint32(append(slices.Clone(keys.StatisticsPrefix), 't'), uint32(id))
}

// Tally counts what happened to a table's rows.
type Tally struct {
	// Inserted, Updated and Deleted are since the table was made.
	Inserted int64 `json:"inserted,omitempty"`
	Updated  int64 `json:"updated,omitempty"`
	Deleted  int64 `json:"deleted,omitempty"`
	// Live is how many rows there are, as far as is known; Modified how many changes there
	// were since the last analysis.
	Live     int64 `json:"live,omitempty"`
	Modified int64 `json:"modified,omitempty"`
	// Rows and Bytes are as of the last analysis.
	Rows  float64 `json:"rows,omitempty"`
	Bytes float64 `json:"bytes,omitempty"`
	// Analyzed and AutoAnalyzed are when that was done last, in nanoseconds since 1970,
	// Analyses and AutoAnalyses how often.
	Analyzed     int64 `json:"analyzed,omitempty"`
	AutoAnalyzed int64 `json:"autoAnalyzed,omitempty"`
	Analyses     int64 `json:"analyses,omitempty"`
	AutoAnalyses int64 `json:"autoAnalyses,omitempty"`
	// Job is an analysis that was asked for and has not ended; 0: none.
	Job int64 `json:"job,omitempty"`
	// At is when the tally was stored; not stored itself. All rows that it counts were
	// committed before.
	At hlc.Timestamp `json:"-"`
}

// Changes are rows of a table that came, changed and went.
type Changes struct {
	Table                      ID
	Inserted, Updated, Deleted int64
}

// Rows returns how many rows it was.
func (c *Changes) Rows() int64 { return c.Inserted + c.Updated + c.Deleted }

// Add adds others of the same table.
func (c *Changes) Add(o *Changes) {
	c.Inserted, c.Updated, c.Deleted = c.Inserted+o.Inserted, c.Updated+o.Updated, c.Deleted+o.Deleted
}

// A table is due for an analysis after so many changes, as with PostgreSQL's
// autovacuum_analyze_threshold and autovacuum_analyze_scale_factor.
const (
	dueAfter      = 50
	dueAfterShare = 0.1
)

// left returns how many more rows may change until the table is due.
func (t *Tally) left() int64 { return dueAfter + int64(dueAfterShare*t.Rows) - t.Modified }

// EverAnalyzed reports whether Rows and Bytes mean anything.
func (t *Tally) EverAnalyzed() bool { return t.Analyses+t.AutoAnalyses > 0 }

// statisticsCache is what a node knows of tables' content.
type statisticsCache struct {
	epoch atomic.Uint64

	mu sync.Mutex // guards the fields below
	// known has nil for tables of which nothing is stored.
	known map[ID]*statistics.Table
	// changed is the epoch of a table's last analysis, as far as it is above floor.
	changed map[ID]uint64
	floor   uint64
}

// since reports whether a table may have been analyzed after an epoch.
func (c *statisticsCache) sinceLocked(id ID, epoch uint64) bool {
	return c.floor > epoch || c.changed[id] > epoch
}

// learn takes in the news.
func (c *statisticsCache) learn(news []byte) error {
	epoch, err := newsEpoch(news)
	if err != nil || epoch <= c.epoch.Load() {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.epoch.Load()
	if epoch <= before {
		return nil
	}
	entries := news[newsHead:]
	if before+uint64(len(entries)/newsEntry) < epoch {
		c.floor = epoch
		clear(c.known)
		clear(c.changed)
	}
	for ; len(entries) >= newsEntry; entries = entries[newsEntry:] {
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

func newsEpoch(news []byte) (uint64, error) {
	switch {
	case len(news) == 0:
		return 0, nil
	case len(news) < newsHead || news[0] != statisticsFormat || (len(news)-newsHead)%newsEntry != 0:
		return 0, pgerror.Newf(pgerror.DataCorrupted, "the news of statistics are damaged: %x", news)
	}
	return binary.BigEndian.Uint64(news[1:]), nil
}

// addNews returns the news after a table was analyzed.
func addNews(news []byte, id ID) ([]byte, error) {
	epoch, err := newsEpoch(news)
	if err != nil {
		return nil, err
	}
	epoch++
	next := binary.BigEndian.AppendUint64([]byte{statisticsFormat}, epoch)
	next = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(next, uint32(id)), epoch)
	if len(news) > newsHead {
		entries := news[newsHead:]
		next = append(next, entries[:min(len(entries), (maxNews-1)*newsEntry)]...)
	}
	return next, nil
}

// StatisticsEpoch changes whenever a table was analyzed.
func (m *Manager) StatisticsEpoch() uint64 { return m.statistics.epoch.Load() }

// AnalyzedSince reports whether one of some tables may have been analyzed after an
// epoch.
func (m *Manager) AnalyzedSince(epoch uint64, tables []*Table) bool {
	c := &m.statistics
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(tables, func(t *Table) bool { return c.sinceLocked(t.ID, epoch) })
}

// Statistics returns what is known of a table's content, nil for nothing.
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
			if len(c.known) < maxKnownStatistics {
				break
			}
			delete(c.known, other)
		}
		c.known[id] = s
	}
	return s, nil
}

// readStatistics reads the stored content of a table, with its present number of rows.
func (m *Manager) readStatistics(ctx context.Context, id ID) (s *statistics.Table, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "read statistics", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			responses, err := t.Send(ctx, &txn.Batch{
				Requests: []kvpb.Request{{Kind: kvpb.Get, Key: contentKey(id)}, {Kind: kvpb.Get, Key: tallyKey(id)}},
			})
			if err != nil {
				return err
			}
			tally, err := decodeTally(responses[1].Value)
			if err != nil {
				return err
			}
			if s, err = decodeContent(responses[0].Value); err != nil {
				return err
			}
			switch {
			case s != nil:
				s = s.WithRows(float64(tally.Live))
			case responses[1].Value != nil:
				s = &statistics.Table{Rows: float64(tally.Live)}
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
		return nil, pgerror.Newf(pgerror.DataCorrupted, "stored statistics are damaged: %v", err)
	}
	return s, nil
}

func decodeTally(value []byte) (t Tally, err error) {
	if value == nil {
		return t, nil
	}
	if err := json.Unmarshal(value, &t); err != nil {
		return t, pgerror.Newf(pgerror.DataCorrupted, "the stored tally of a table is damaged: %v", err)
	}
	return t, nil
}

// ReadTally returns a table's tally.
func (m *Manager) ReadTally(ctx context.Context, id ID) (t Tally, err error) {
	response, err := m.config.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: tallyKey(id)}},
	})
	if err != nil {
		return t, err
	}
	t, err = decodeTally(response.Responses[0].Value)
	t.At = response.Responses[0].Timestamp
	return t, err
}

// ReadTally is Manager.ReadTally as the transaction sees it, where it has the table for
// itself.
func (x *Transaction) ReadTally(ctx context.Context, id ID) (t Tally, err error) {
	if !x.Owns(id) {
		return x.manager.ReadTally(ctx, id)
	}
	responses, err := x.txn.Send(ctx, &txn.Batch{Untracked: true,
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: tallyKey(id)}}})
	if err != nil {
		return t, err
	}
	t, err = decodeTally(responses[0].Value)
	t.At = responses[0].Timestamp
	return t, err
}

// Emptied counts all rows of a table as deleted.
func (x *Transaction) Emptied(ctx context.Context, id ID) error {
	return changeTally(ctx, x.txn, id, func(t *Tally) {
		t.Deleted, t.Modified, t.Live = t.Deleted+t.Live, t.Modified+t.Live, 0
	})
}

// changeTally changes a table's tally, if it has one. The lock protects the read, which is not tracked: once ROLLBACK
// TO has undone the change, a background update of the tally must not make the user's transaction fail.
func changeTally(ctx context.Context, x *txn.Txn, id ID, change func(*Tally)) error {
	responses, err := x.Send(ctx, &txn.Batch{Untracked: true,
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: tallyKey(id), Lock: kvpb.LockUpdate}}})
	if err != nil || responses[0].Value == nil {
		return err
	}
	t, err := decodeTally(responses[0].Value)
	if err != nil {
		return err
	}
	change(&t)
	value, err := json.Marshal(t)
	if err != nil {
		return err
	}
	_, err = x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: tallyKey(id), Value: value}}})
	return err
}

// CountChanges adds changes to the tallies of their tables. For those that are due it calls
// ask, which has them analyzed once the transaction has committed and returns the job's id. It
// returns how many more rows of each table may change until that is due.
func (m *Manager) CountChanges(
	ctx context.Context, changes []*Changes, ask func(context.Context, *txn.Txn, ID) (int64, error),
) (left map[ID]int64, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "count changes"}, func(ctx context.Context, t *txn.Txn) error {
		left = make(map[ID]int64, len(changes))
		batch := &txn.Batch{}
		for _, c := range changes {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: descriptorKey(c.Table)},
				kvpb.Request{Kind: kvpb.Get, Key: tallyKey(c.Table), Lock: kvpb.LockUpdate})
		}
		responses, err := t.Send(ctx, batch)
		if err != nil {
			return err
		}
		write := &txn.Batch{}
		for i, c := range changes {
			if responses[2*i].Value == nil {
				continue // it was dropped
			}
			tally, err := decodeTally(responses[2*i+1].Value)
			if err != nil {
				return err
			}
			tally.Inserted, tally.Updated, tally.Deleted = tally.Inserted+c.Inserted, tally.Updated+c.Updated,
				tally.Deleted+c.Deleted
			tally.Live, tally.Modified = max(0, tally.Live+c.Inserted-c.Deleted), tally.Modified+c.Rows()
			if tally.left() < 0 && tally.Job == 0 {
				if tally.Job, err = ask(ctx, t, c.Table); err != nil {
					return err
				}
			}
			if left[c.Table] = tally.left(); tally.Job != 0 {
				left[c.Table] = (&Tally{Rows: float64(tally.Live)}).left() // as the job will leave it
			}
			value, err := json.Marshal(tally)
			if err != nil {
				return err
			}
			write.Requests = append(write.Requests, kvpb.Request{Kind: kvpb.Put, Key: tallyKey(c.Table), Value: value})
		}
		if len(write.Requests) == 0 {
			return nil
		}
		_, err = t.Send(ctx, write)
		return err
	})
	return left, err
}

// ConfirmDue reports whether a table is still due for the analysis that was asked for. If it is not,
// as after an ANALYZE, that one counts as ended.
func (m *Manager) ConfirmDue(ctx context.Context, id ID) (due bool, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "confirm analysis"}, func(ctx context.Context, t *txn.Txn) error {
		return changeTally(ctx, t, id, func(tally *Tally) {
			if due = tally.left() < 0; !due {
				tally.Job = 0
			}
		})
	})
	return due, err
}

// Analysis is what an analysis of a table came to.
type Analysis struct {
	Content *statistics.Table
	// Before is the table's tally from before its rows were read.
	Before Tally
	// Automatic: nobody asked for it.
	Automatic bool
}

// StoreStatistics is Manager.StoreStatistics for a table that the transaction sees. Where
// it has the table for itself, nobody else learns of it before it commits.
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
				x.manager.config.Logger.Debug("nobody was told of new statistics", "table", id, "error", err)
			}
		})
	}
	return nil
}

// StoreStatistics stores what an analysis came to and has all nodes plan by it. What
// earlier ones found of other columns stays.
func (m *Manager) StoreStatistics(ctx context.Context, id ID, a *Analysis) error {
	return m.announce(ctx, id, func(ctx context.Context, t *txn.Txn) error {
		_, err := storeAnalysis(ctx, t, id, a, m.now())
		return err
	})
}

// announce has all nodes plan by the statistics of a table, which store, unless nil,
// stores first.
func (m *Manager) announce(ctx context.Context, id ID, store func(context.Context, *txn.Txn) error) error {
	var news []byte
	err := m.config.DB.Run(ctx, txn.Options{Name: "store statistics"}, func(ctx context.Context, t *txn.Txn) error {
		news = nil
		responses, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{
				{Kind: kvpb.Get, Key: descriptorKey(id)}, {Kind: kvpb.Get, Key: newsKey, Lock: kvpb.LockUpdate},
			},
		})
		if err != nil || responses[0].Value == nil {
			return err // it was dropped meanwhile
		}
		if store != nil {
			if err := store(ctx, t); err != nil {
				return err
			}
		}
		if news, err = addNews(responses[1].Value, id); err != nil {
			return err
		}
		_, err = t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Put, Key: newsKey, Value: news}}, Commit: true,
		})
		return err
	})
	if err != nil || news == nil {
		return err
	}
	m.remindOthers()
	return m.statistics.learn(news)
}

// storeAnalysis writes the content and the tally of a table, and returns the former.
func storeAnalysis(ctx context.Context, t *txn.Txn, id ID, a *Analysis, now int64) (*statistics.Table, error) {
	responses, err := t.Send(ctx, &txn.Batch{Untracked: true, Requests: []kvpb.Request{
		{Kind: kvpb.Get, Key: contentKey(id)}, {Kind: kvpb.Get, Key: tallyKey(id), Lock: kvpb.LockUpdate},
	}})
	if err != nil {
		return nil, err
	}
	before, err := decodeContent(responses[0].Value)
	if err != nil {
		return nil, err
	}
	tally, err := decodeTally(responses[1].Value)
	if err != nil {
		return nil, err
	}
	content := a.Content.Over(before)
	body, err := json.Marshal(content)
	if err != nil {
		return nil, err
	}
	tally.Live = max(0, int64(content.Rows)+tally.Live-a.Before.Live)
	tally.Modified = max(0, tally.Modified-a.Before.Modified)
	tally.Rows, tally.Bytes = content.Rows, content.Rows*content.Width
	if a.Automatic {
		tally.AutoAnalyzed, tally.AutoAnalyses, tally.Job = now, tally.AutoAnalyses+1, 0
	} else {
		tally.Analyzed, tally.Analyses = now, tally.Analyses+1
	}
	counts, err := json.Marshal(tally)
	if err != nil {
		return nil, err
	}
	_, err = t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{
			{Kind: kvpb.Put, Key: contentKey(id), Value: body}, {Kind: kvpb.Put, Key: tallyKey(id), Value: counts},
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

// Tallies implements Resolver. They are as of now, whatever else the transaction sees: it
// must not fail because others go on counting.
func (x *Transaction) Tallies(ctx context.Context) (map[ID]*Tally, error) {
	first := tallyKey(0)
	response, err := x.manager.config.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: first, EndKey: keys.PrefixEnd(first[:len(first)-4])}}})
	if err != nil {
		return nil, err
	}
	rows := response.Responses[0].Rows
	all := make(map[ID]*Tally, len(rows)+len(x.analyzed))
	for id, s := range x.analyzed {
		all[id] = &Tally{Live: int64(s.Rows), Rows: s.Rows, Bytes: s.Rows * s.Width, Analyses: 1}
	}
	for _, row := range rows {
		t, err := decodeTally(row.Value)
		if err != nil {
			return nil, err
		}
		all[ID(binary.BigEndian.Uint32(row.Key[len(first)-4:]))] = &t
	}
	return all, nil
}
