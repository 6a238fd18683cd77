package catalog

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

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
	// Added is the number of rows inserted since the last analysis.
	Added int64 `json:"added,omitempty"`
	// Unindexed is the sum of RowChanges.Unindexed since the last VACUUM.
	Unindexed int64 `json:"unindexed,omitempty"`
	// Unchecked is the number of rows that have changed since the table's vector indexes were last checked.
	Unchecked int64 `json:"unchecked,omitempty"`
	// Rows and Bytes are the size of the table at the last analysis or VACUUM.
	Rows  float64 `json:"rows,omitempty"`
	Bytes float64 `json:"bytes,omitempty"`
	// Assumed is set once a user has given the table a size in pg_class.
	Assumed bool `json:"assumed,omitempty"`
	// Analyzed and AutoAnalyzed are the times of the last manual and automatic analysis, in Unix nanoseconds. Analyses
	// and AutoAnalyses count them.
	Analyzed     int64 `json:"analyzed,omitempty"`
	AutoAnalyzed int64 `json:"autoAnalyzed,omitempty"`
	Analyses     int64 `json:"analyses,omitempty"`
	AutoAnalyses int64 `json:"autoAnalyses,omitempty"`
	// Vacuumed, AutoVacuumed, Vacuums and AutoVacuums are the same for VACUUM.
	Vacuumed     int64 `json:"vacuumed,omitempty"`
	AutoVacuumed int64 `json:"autoVacuumed,omitempty"`
	Vacuums      int64 `json:"vacuums,omitempty"`
	AutoVacuums  int64 `json:"autoVacuums,omitempty"`
	// Job is the ID of the pending auto-analyze job, or 0.
	Job int64 `json:"job,omitempty"`
	// At is the MVCC timestamp of the stored counters. All the changes that they count were committed before it.
	At hlc.Timestamp `json:"-"`
}

// RowChanges counts inserted, updated and deleted rows of one table.
type RowChanges struct {
	Table                      ID
	Inserted, Updated, Deleted int64
	// Unindexed counts the updated and deleted rows that have lost a term of a GIN index, whose segments may still name
	// them.
	Unindexed int64
	// Rekeyed counts the updated rows whose primary key has changed.
	Rekeyed int64

	// analyzed has the rows among these that an analysis in their own transaction has seen.
	analyzed growth
	// unexpected is set by MarkUnexpected.
	unexpected int64
}

// MarkUnexpected records that a statement has met a number of rows that the statistics did not predict.
func (c *RowChanges) MarkUnexpected(rows int64) { c.unexpected = max(1, rows) }

// growth counts inserted and deleted rows.
type growth struct{ inserted, deleted int64 }

func (g growth) plus(o growth) growth  { return growth{g.inserted + o.inserted, g.deleted + o.deleted} }
func (g growth) minus(o growth) growth { return growth{g.inserted - o.inserted, g.deleted - o.deleted} }

// MarkAnalyzed records that the table's statistics already include these changes.
func (c *RowChanges) MarkAnalyzed() { c.analyzed = growth{c.Inserted, c.Deleted} }

// growth returns the changes that the table's statistics do not include.
func (c *RowChanges) growth() growth { return growth{c.Inserted, c.Deleted}.minus(c.analyzed) }

func (t *RowCounters) grow(g growth) {
	t.Live, t.Added = max(0, t.Live+g.inserted-g.deleted), t.Added+g.inserted
}

// Rows returns the total number of changed rows.
func (c *RowChanges) Rows() int64 { return c.Inserted + c.Updated + c.Deleted }

// Add adds the counts of o, which must be for the same table.
func (c *RowChanges) Add(o *RowChanges) {
	c.Inserted, c.Updated, c.Deleted = c.Inserted+o.Inserted, c.Updated+o.Updated, c.Deleted+o.Deleted
	c.Unindexed, c.Rekeyed = c.Unindexed+o.Unindexed, c.Rekeyed+o.Rekeyed
	c.analyzed = c.analyzed.plus(o.analyzed)
}

// A table is due for analysis once dueAfter rows plus the fraction dueAfterFraction of its rows have changed. These
// correspond to PostgreSQL's autovacuum_analyze_threshold and autovacuum_analyze_scale_factor.
const (
	dueAfter         = 50
	dueAfterFraction = 0.1
)

// left returns how many more rows can change before the table is due for analysis.
func (t *RowCounters) left() int64 { return dueAfter + int64(dueAfterFraction*t.Rows) - t.Modified }

// mayExplain reports whether the changes since the last analysis may account for a number of unexpected rows.
func (t *RowCounters) mayExplain(unexpected int64) bool {
	const fraction = 4
	return unexpected > 0 && t.Modified > max(dueAfter, unexpected/fraction)
}

// IsDueForVacuum reports whether enough of the rows in the table's GIN indexes may be stale for an automatic VACUUM.
func (t *RowCounters) IsDueForVacuum() bool {
	const threshold, fraction = 1000, 0.3
	return t.Unindexed > threshold+int64(fraction*float64(t.Live))
}

// EverAnalyzed reports whether the table has been analyzed, and thus whether Rows and Bytes are valid.
func (t *RowCounters) EverAnalyzed() bool { return t.Analyses+t.AutoAnalyses > 0 || t.Assumed }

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
	if !x.HasSchemaLock(id) {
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

// changeCounters applies the function change to a table's row counters within transaction x. It does nothing if the
// table has no counters.
//
// The read takes a lock, which keeps the counters from changing, and is not added to x's read set. Otherwise, after
// ROLLBACK TO had undone the change and released the lock, a background update of the counters could make the user's
// transaction fail.
func changeCounters(ctx context.Context, x *txn.Txn, id ID, change func(*RowCounters)) error {
	responses, err := x.Send(ctx, &txn.Batch{Untracked: true, Latest: x.Options().Isolation.IsWeak(),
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
// of each table can change before the table is due again. The changes must have been passed to NoteChanges.
func (m *Manager) CountChanges(
	ctx context.Context, changes []*RowChanges, ask func(context.Context, *txn.Txn, ID) (int64, error),
) (left map[ID]int64, err error) {
	var grown []ID
	err = m.config.DB.Run(ctx, txn.Options{Name: "count changes"}, func(ctx context.Context, t *txn.Txn) error {
		left, grown = make(map[ID]int64, len(changes)), nil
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
			added := counters.Added
			counters.grow(c.growth())
			if counters.EverAnalyzed() && statistics.HasOutgrown(added, counters.Added) {
				grown = append(grown, c.Table)
			}
			counters.Modified += c.Rows()
			counters.Unindexed += c.Unindexed
			counters.Unchecked += c.Rows()
			if (counters.left() < 0 || counters.mayExplain(c.unexpected)) && counters.Job == 0 {
				if counters.Job, err = ask(ctx, t, c.Table); err != nil {
					return err
				}
			}
			left[c.Table] = counters.left()
			if counters.Job != 0 {
				// the threshold as it will be once the pending job has analyzed the table
				left[c.Table] = (&RowCounters{Rows: float64(counters.Live)}).left()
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
	m.statistics.forgetChanges(changes)
	if err == nil {
		m.tryToAnnounce(ctx, grown...)
	}
	return left, err
}

// ConfirmDue reports whether a table still has changes for its pending auto-analyze job. If not, for example after a
// manual ANALYZE, ConfirmDue records that the job has ended.
func (m *Manager) ConfirmDue(ctx context.Context, id ID) (due bool, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "confirm analysis"}, func(ctx context.Context, t *txn.Txn) error {
		return changeCounters(ctx, t, id, func(counters *RowCounters) {
			due = counters.Modified > dueAfter
			if !due {
				counters.Job = 0
			}
		})
	})
	return due, err
}

// RecordSize brings the size that a table's last analysis has recorded up to date with the changes counted since.
func (m *Manager) RecordSize(ctx context.Context, id ID) error {
	if t, err := m.ReadRowCounters(ctx, id); err != nil || t.Rows == 0 || t.Rows == float64(t.Live) {
		return err
	}
	return m.config.DB.Run(ctx, txn.Options{Name: "record size"}, func(ctx context.Context, x *txn.Txn) error {
		return changeCounters(ctx, x, id, func(t *RowCounters) {
			t.Rows, t.Bytes = float64(t.Live), t.Bytes*float64(t.Live)/max(t.Rows, 1)
		})
	})
}

// RecordVectorCheck records that the vector indexes of a table suit it after a part of RowCounters.Unchecked.
func (m *Manager) RecordVectorCheck(ctx context.Context, id ID, checked int64) error {
	return m.config.DB.Run(ctx, txn.Options{Name: "record vector check"}, func(ctx context.Context, x *txn.Txn) error {
		return changeCounters(ctx, x, id, func(t *RowCounters) { t.Unchecked = max(0, t.Unchecked-checked) })
	})
}

// RecordVacuum records a VACUUM of a table. cleaned is the part of RowCounters.Unindexed that it has dealt with.
func (m *Manager) RecordVacuum(ctx context.Context, id ID, cleaned int64, automatic bool) error {
	return m.config.DB.Run(ctx, txn.Options{Name: "record vacuum"}, func(ctx context.Context, x *txn.Txn) error {
		return changeCounters(ctx, x, id, func(t *RowCounters) {
			t.Unindexed = max(0, t.Unindexed-cleaned)
			if automatic {
				t.AutoVacuumed, t.AutoVacuums = m.timeOfDay(), t.AutoVacuums+1
			} else {
				t.Vacuumed, t.Vacuums = m.timeOfDay(), t.Vacuums+1
			}
		})
	})
}

// RowCountersOf implements Resolver. It reads the newest counters outside the transaction, so that concurrent updates
// of the counters cannot make the transaction fail.
func (x *Transaction) RowCountersOf(ctx context.Context, tables []*Table) (map[ID]*RowCounters, error) {
	if len(tables) == 0 {
		return nil, nil
	}
	first := countersKey(0)
	batch := &kvpb.BatchRequest{}
	const mostLookups = 64
	if len(tables) > mostLookups {
		end := keys.PrefixEnd(first[:len(first)-4])
		batch.Requests, tables = []kvpb.Request{{Kind: kvpb.Scan, Key: first, EndKey: end}}, nil
	}
	for _, t := range tables {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: countersKey(t.ID)})
	}
	response, err := x.manager.config.DB.NonTransactional().Send(ctx, batch)
	if err != nil {
		return nil, err
	}
	rows := response.Responses[0].Rows
	for i, t := range tables {
		if value := response.Responses[i].Value; value != nil {
			rows = append(rows, kvpb.KeyValue{Key: countersKey(t.ID), Value: value})
		}
	}
	all := make(map[ID]*RowCounters, len(rows)+len(x.analyzed))
	for _, row := range rows {
		t, err := decodeCounters(row.Value)
		if err != nil {
			return nil, err
		}
		all[ID(binary.BigEndian.Uint32(row.Key[len(first)-4:]))] = &t
	}
	for id, s := range x.analyzed {
		t := cmp.Or(all[id], &RowCounters{})
		t.Live, t.Rows, t.Bytes, t.Analyses = int64(s.Rows), s.Rows, s.Rows*s.Width, max(t.Analyses, 1)
		all[id] = t
	}
	return all, nil
}
