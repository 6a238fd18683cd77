package planhistory

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// The records are JSON, and have these keys under keys.PlanHistoryPrefix. Numbers are big-endian.
//
//	s <database> <query> <role>                   statement
//	d <database> <query> <role> <plan>            Description, which is written once because it is large
//	p <^period> <database> <query> <role> <plan>  totals, with the latest period first
const statementTag, descriptionTag, periodTag = 's', 'd', 'p'

const (
	retention            = 14 * 24 * time.Hour
	maxPlans, maxPeriods = 10_000, 200_000
	// A node enforces those limits after a flush, if this time has passed or it has added this many records.
	pruneInterval, pruneAfterRecords = time.Hour, 5000
	// batchRecords is the number of records in one transaction or request.
	batchRecords = 128
)

func prefixOf(tag byte) []byte { return append(slices.Clip(keys.PlanHistoryPrefix), tag) }

func appendInt(key []byte, n int64) []byte { return binary.BigEndian.AppendUint64(key, uint64(n)) }

func appendQuery(key []byte, database uint32, query int64) []byte {
	return appendInt(binary.BigEndian.AppendUint32(key, database), query)
}

func appendKey(key []byte, k querystats.Key) []byte {
	return binary.BigEndian.AppendUint32(appendQuery(key, k.Database, k.Query), k.User)
}

func statementKey(k querystats.Key) []byte { return appendKey(prefixOf(statementTag), k) }

func descriptionKey(k querystats.Key, plan int64) []byte {
	return appendInt(appendKey(prefixOf(descriptionTag), k), plan)
}

func periodKey(k activityKey) []byte {
	return appendInt(appendKey(appendInt(prefixOf(periodTag), ^k.period), k.Key), k.plan)
}

// decodeKey reads the result of statementKey or periodKey.
func decodeKey(key []byte) (k activityKey, _ error) {
	order, rest := binary.BigEndian, key[len(keys.PlanHistoryPrefix)+1:]
	if len(rest) == 8+16+8 {
		k.period, k.plan, rest = ^int64(order.Uint64(rest)), int64(order.Uint64(rest[24:])), rest[8:24]
	}
	if len(rest) != 16 {
		return k, pgerror.Newf(pgerror.DataCorrupted, "the plan history has the damaged key %x", key)
	}
	k.Database, k.Query, k.User = order.Uint32(rest), int64(order.Uint64(rest[4:])), order.Uint32(rest[12:])
	return k, nil
}

// decode returns a record, which is zero if there is no value.
func decode[Record any](value []byte) (r Record, _ error) {
	if value == nil {
		return r, nil
	}
	if err := json.Unmarshal(value, &r); err != nil {
		return r, pgerror.Newf(pgerror.DataCorrupted, "a record of the plan history is damaged: %v", err)
	}
	return r, nil
}

// get reads the records that have some keys.
func get[Record any](ctx context.Context, t *txn.Txn, list [][]byte, lock kvpb.LockStrength) ([]Record, error) {
	var b txn.Batch
	for _, key := range list {
		b.Requests = append(b.Requests, kvpb.Request{Kind: kvpb.Get, Key: key, Lock: lock})
	}
	responses, err := t.Send(ctx, &b)
	records := make([]Record, len(list))
	for i := 0; i < len(list) && err == nil; i++ {
		records[i], err = decode[Record](responses[i].Value)
	}
	return records, err
}

var reading, writing = txn.Options{Name: "read plan history", ReadOnly: true}, txn.Options{Name: "store plan history"}

// scanPages visits the pairs under a prefix. Each page has its own transaction, so that a reader delays no flush.
func scanPages(ctx context.Context, db *txn.DB, prefix []byte, visit func([]kvpb.KeyValue) error) error {
	for rest := (&kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}); rest != nil; {
		var page kvpb.Response
		err := db.Run(ctx, reading, func(ctx context.Context, t *txn.Txn) error {
			responses, err := t.Send(ctx, &txn.Batch{
				Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey}},
				MaxKeys:  4 * batchRecords,
			})
			if err == nil {
				page = responses[0]
			}
			return err
		})
		if err == nil {
			err = visit(page.Rows)
		}
		if err != nil {
			return err
		}
		rest = page.Resume
	}
	return nil
}

// scan is scanPages for single statements or totals.
func scan[Record any](ctx context.Context, db *txn.DB, prefix []byte, visit func(activityKey, Record) error) error {
	return scanPages(ctx, db, prefix, func(page []kvpb.KeyValue) error {
		for _, row := range page {
			key, errKey := decodeKey(row.Key)
			record, err := decode[Record](row.Value)
			if err := cmp.Or(errKey, err); err != nil {
				return err
			}
			if err := visit(key, record); err != nil {
				return err
			}
		}
		return nil
	})
}

// changes collects the writes of a transaction.
type changes []kvpb.Request

func (c *changes) put(key []byte, record any) {
	value, _ := json.Marshal(record) // The records have only strings and finite numbers.
	*c = append(*c, kvpb.Request{Kind: kvpb.Put, Key: key, Value: value})
}

func (c *changes) delete(key []byte) { *c = append(*c, kvpb.Request{Kind: kvpb.Delete, Key: key}) }

// trim calls statement.trim, and deletes the descriptions of the removed plans.
func (c *changes) trim(key querystats.Key, s *statement, since int64) {
	for _, p := range s.trim(since) {
		c.delete(descriptionKey(key, p.ID))
	}
}

func (c changes) commit(ctx context.Context, t *txn.Txn) error {
	_, err := t.Send(ctx, &txn.Batch{Requests: slices.Clone(c), Commit: true})
	return err
}

// store adds activities to the records. They are ordered by their statement and then by their beginning.
func (s *Service) store(ctx context.Context, list []*activity) error {
	var statementKeys, periodKeys [][]byte
	var groups [][]*activity
	for i, a := range list {
		if i == 0 || a.key.Key != list[i-1].key.Key {
			statementKeys, groups = append(statementKeys, statementKey(a.key.Key)), append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], a)
		periodKeys = append(periodKeys, periodKey(a.key))
	}
	var found []regression
	err := s.node.DB.Run(ctx, writing, func(ctx context.Context, t *txn.Txn) error {
		statements, err := get[statement](ctx, t, statementKeys, kvpb.LockUpdate)
		if err != nil {
			return err
		}
		periods, err := get[totals](ctx, t, periodKeys, kvpb.LockNone)
		if err != nil {
			return err
		}
		var c changes
		found = nil
		for i, group := range groups {
			found = append(found, c.merge(&statements[i], group)...)
		}
		for i, a := range list {
			if periods[i] == (totals{}) {
				s.added++
			}
			if a.totals != (totals{}) {
				periods[i].add(a.totals)
				c.put(periodKeys[i], periods[i])
			}
		}
		return c.commit(ctx, t)
	})
	if err != nil {
		return err
	}
	for _, r := range found {
		s.Regressions.Add(1)
		s.node.Logger.Warn("a change of plan has made a statement slower; see cairn.plan_history",
			"dbid", r.key.Database, "userid", r.key.User, "queryid", r.key.Query, "planid", r.to, "ms", r.toTime,
			"previous_planid", r.from, "previous_ms", r.fromTime)
	}
	return nil
}

// merge calls statement.merge, and writes the statement with its new descriptions.
func (c *changes) merge(s *statement, list []*activity) []regression {
	key := list[0].key.Key
	planned := slices.DeleteFunc(slices.Clone(list), func(a *activity) bool { return a.key.plan == 0 })
	if len(planned) == 0 {
		return nil
	}
	found := s.merge(planned)
	c.trim(key, s, 0)
	for _, a := range planned {
		p := s.plan(a.key.plan)
		if p != nil && !p.Described && a.description.Plan+a.description.Hints != "" {
			p.Described = true
			c.put(descriptionKey(key, p.ID), a.description)
		}
	}
	c.put(statementKey(key), s)
	return found
}

// Limits says which records to keep: those since a time, and of those the latest plans and periods.
type Limits struct {
	Since          time.Time
	Plans, Periods int
}

// Prune deletes the history that exceeds the limits, in several transactions.
func Prune(ctx context.Context, db *txn.DB, l Limits) error {
	if err := prunePlans(ctx, db, l); err != nil {
		return err
	}
	return scanPages(ctx, db, prefixOf(periodTag), func(page []kvpb.KeyValue) error {
		var c changes
		for _, row := range page {
			key, err := decodeKey(row.Key)
			if err != nil {
				return err
			}
			l.Periods--
			if l.Periods < 0 || key.period < l.Since.Unix() {
				c.delete(row.Key)
			}
		}
		if c == nil {
			return nil
		}
		return db.Run(ctx, writing, c.commit)
	})
}

// prunePlans first removes plans of the role and database that have the most, so that a flood of distinct statements
// does not erase the history of other applications.
func prunePlans(ctx context.Context, db *txn.DB, l Limits) error {
	type use struct {
		key  querystats.Key
		last int64
		rank int // among the plans of its role and database, latest first
	}
	var uses []use
	err := scan(ctx, db, prefixOf(statementTag), func(k activityKey, s statement) error {
		for _, p := range s.Plans {
			uses = append(uses, use{key: k.Key, last: p.Last})
		}
		return nil
	})
	if err != nil {
		return err
	}
	slices.SortFunc(uses, func(a, b use) int { return cmp.Compare(b.last, a.last) })
	counts := map[[2]uint32]int{}
	for i, u := range uses {
		owner := [2]uint32{u.key.Database, u.key.User}
		uses[i].rank = counts[owner]
		counts[owner]++
	}
	slices.SortStableFunc(uses, func(a, b use) int { return a.rank - b.rank })
	since := map[querystats.Key]int64{}
	for i, u := range uses {
		if i >= l.Plans || u.last < l.Since.UnixMicro() {
			since[u.key] = max(since[u.key], u.last+1)
		}
	}
	for list := range slices.Chunk(slices.SortedFunc(maps.Keys(since), compareKeys), batchRecords) {
		err := db.Run(ctx, writing, func(ctx context.Context, t *txn.Txn) error { return trimAll(ctx, t, list, since) })
		if err != nil {
			return err
		}
	}
	return nil
}

// compareKeys orders statements like their keys. All nodes lock them in this order, to avoid deadlocks.
func compareKeys(a, b querystats.Key) int {
	return cmp.Or(cmp.Compare(a.Database, b.Database), cmp.Compare(uint64(a.Query), uint64(b.Query)),
		cmp.Compare(a.User, b.User))
}

// trimAll removes the plans of some statements that have not run since the time given for each, and commits.
func trimAll(ctx context.Context, t *txn.Txn, list []querystats.Key, since map[querystats.Key]int64) error {
	var stored [][]byte
	for _, key := range list {
		stored = append(stored, statementKey(key))
	}
	statements, err := get[statement](ctx, t, stored, kvpb.LockUpdate)
	if err != nil {
		return err
	}
	var c changes
	for i, s := range statements {
		c.trim(list[i], &s, since[list[i]])
		if len(s.Plans) == 0 {
			c.delete(stored[i])
		} else {
			c.put(stored[i], s)
		}
	}
	return c.commit(ctx, t)
}
