package subscription

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// keptConflicts is the number of its latest conflicts that a subscription stores.
const keptConflicts = 10_000

// ConflictKind is the part of a Conflict that reveals no data.
type ConflictKind struct {
	Table string `json:"table"`
	// Operation is insert, update or delete.
	Operation string `json:"operation"`
	// Found is the state of the local row: missing, exists, changed or deleted.
	Found      string `json:"found"`
	Resolution string `json:"resolution"`
}

// Conflict describes a change that did not find the local row in the state that it expected.
type Conflict struct {
	ConflictKind
	// Number counts the conflicts of the subscription from 1.
	Number   int64     `json:"number"`
	Detected time.Time `json:"detected"`
	// Key is the replica identity, and Row the incoming row, if there is one.
	Key        string    `json:"key"`
	Row        string    `json:"row,omitempty"`
	RemoteTime time.Time `json:"remoteTime"`
	// LocalTime is when the local row was written or deleted, or zero if that is unknown.
	LocalTime time.Time `json:"localTime,omitzero"`
}

// The resolutions of conflicts say what has happened to the incoming change.
const (
	skipped = "skipped"
	applied = "applied"
)

// recordConflict stores a conflict in the transaction of the batch.
func (a *applier) recordConflict(t *target, c change, found, resolution string, local time.Time) error {
	b, kind := &a.batch, ConflictKind{t.name.String(), c.operation(), found, resolution}
	b.conflicts[kind]++
	b.conflictCount++
	conflict := &Conflict{
		ConflictKind: kind, Number: a.conflictCount + b.conflictCount, Detected: a.now(),
		Key: t.describe(c.key(), t.identity), RemoteTime: b.source.CommitTime, LocalTime: local,
	}
	if c.new != nil {
		all := make([]int, len(c.new))
		for i := range all {
			all[i] = i
		}
		conflict.Row = t.describe(c.new, all)
	}
	return a.session.Do(func(ctx context.Context, x *catalog.Transaction, _ *types.Context) error {
		position := catalog.ID(conflict.Number % keptConflicts)
		return put(ctx, x.Txn(), key(conflictKind, a.definition.OID, position), conflict)
	})
}

// key returns the row that holds the replica identity under which the change arrives.
func (c change) key() tuple {
	if c.old == nil {
		return c.new
	}
	return c.old
}

// describe formats some columns of a row as the details of errors do: "(a, b)=(1, x)".
func (t *target) describe(row tuple, columns []int) string {
	var names, values []string
	for _, i := range columns {
		data := row[i].Data[:min(len(row[i].Data), maxShownBytes)]
		value := string(data)
		switch row[i].DataType {
		case pglogrepl.TupleDataTypeNull:
			value = "null"
		case pglogrepl.TupleDataTypeToast:
			value = "unchanged"
		case pglogrepl.TupleDataTypeBinary:
			value = `\x` + hex.EncodeToString(data)
		}
		names, values = append(names, t.columns[i].Name), append(values, value)
	}
	return abbreviate("(" + quoteAll(names) + ")=(" + strings.Join(values, ", ") + ")")
}

// logConflicts logs and counts the conflicts of a batch that has committed.
func (a *applier) logConflicts() {
	a.Conflicts.Add(a.batch.conflictCount)
	a.conflictCount += a.batch.conflictCount
	for c, rows := range a.batch.conflicts {
		a.logger.Warn("replication conflict; see cairn.subscription_conflicts", "table", c.Table, "rows", rows,
			"operation", c.Operation, "found", c.Found, "resolution", c.Resolution)
	}
}

// maxClockLead is how far the clock of another leader may be ahead of this node's.
const maxClockLead = 10 * time.Second

// waitUntilPast waits until the local clock has passed a time on the publisher. A local write that overwrites an
// applied one then has the later timestamp, so it also wins on the publisher, even if that has a faster clock.
func (w *worker) waitUntilPast(ctx context.Context, remote time.Time) error {
	for {
		lead := remote.Add(time.Microsecond).Sub(w.now())
		if lead <= 0 {
			return nil
		}
		if lead > maxClockLead {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "the publisher's clock is %s ahead", lead).
				WithHint("Synchronize the clocks of both clusters.")
		}
		if err := hlc.Sleep(ctx, lead); err != nil {
			return err
		}
	}
}

// CheckMultiLeader returns error 0A000 if the last writer of a table's rows cannot be determined.
func CheckMultiLeader(t *catalog.Table) error {
	if t.HasPrimaryKey() {
		return nil
	}
	return pgerror.Unsupported("origin = none for a table without a primary key").
		WithDetail("Table %q has no primary key that is checked immediately.", t.Name)
}

// applyIfNewer applies a change unless the local row has been written or deleted later.
func (a *applier) applyIfNewer(t *target, c change) error {
	if !t.byPrimaryKey {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"the replica identity of %s on the publisher must include its primary key on this cluster", t.name)
	}
	if c.old != nil && c.new != nil &&
		slices.ContainsFunc(t.identity, func(i int) bool { return !sameValue(c.old[i], c.new[i]) }) {
		if err := a.applyIfNewer(t, change{old: c.old}); err != nil { // Each key has its own last writer.
			return err
		}
		c.old = nil
	}
	local, err := a.lastWrite(t, c.key())
	if err != nil {
		return err
	}
	if local.winsAgainst(a.batch.source.CommitTime, a.winsTies) {
		return a.recordConflict(t, c, local.state(), skipped, local.time)
	}
	found, err := a.modify(t, change{old: c.key(), new: c.new})
	if err == nil && !found && c.new != nil {
		if err = t.check(change{new: c.new}); err == nil {
			_, err = a.exec(t, t.insert(c.new))
		}
	}
	switch {
	case err != nil || local.own:
	case found && c.old == nil:
		return a.recordConflict(t, c, "exists", applied, local.time)
	case !found && c.old != nil:
		return a.recordConflict(t, c, local.state(), applied, local.time)
	}
	return err
}

// write describes a version of a local row.
type write struct {
	// at is empty if the row has never existed, or its deletion has been forgotten.
	at hlc.Timestamp
	// time is that of the write as the other leader knows it, in whole microseconds. It is zero if at is empty.
	time               time.Time
	replicated, exists bool
	// own is set, and nothing else, if an earlier change of the same source transaction has written the row.
	own bool
	// fromPublisher is set if the write is known to be an earlier change of the same stream.
	fromPublisher bool
}

// winsAgainst reports whether the write supersedes a change of the publisher. If it came from the publisher too, the
// change is later whatever the clocks have said.
func (w write) winsAgainst(remote time.Time, winsTies bool) bool {
	winsTie := w.time.Equal(remote) && !w.replicated && winsTies
	return !w.fromPublisher && (w.time.After(remote) || winsTie)
}

// hasOtherLeaders reports whether a database gets the writes of more than one other leader.
func hasOtherLeaders(d *catalog.Database) bool {
	leaders := 0
	for _, s := range d.Subscriptions {
		if s.MultiLeader {
			leaders++
		}
	}
	return leaders > 1
}

func (w write) state() string {
	switch {
	case w.exists:
		return "changed"
	case w.at.IsEmpty():
		return "missing"
	}
	return "deleted"
}

func (a *applier) readWrite(ctx context.Context, t *txn.Txn, key []byte, lock kvpb.LockStrength) (w write, _ error) {
	responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: lock}}})
	if err != nil {
		return w, err
	}
	w.exists = responses[0].Value != nil
	w.at, w.replicated, err = t.WrittenAt(ctx, key)
	if w.replicated { // Its origin is such a time already.
		w.time = w.at.Time().Truncate(time.Microsecond)
	} else if !w.at.IsEmpty() {
		w.time = timeline.OrderedTime(a.config.DB.Clock().Calendar(), w.at).Truncate(time.Microsecond)
	}
	return w, err
}

// lastWrite locks the row with the primary key of row, and returns its last write.
func (a *applier) lastWrite(t *target, row tuple) (w write, _ error) {
	err := a.session.Do(func(ctx context.Context, x *catalog.Transaction, tc *types.Context) error {
		key, err := t.rowKey(ctx, x, tc, row)
		if key == nil {
			return err
		}
		own, err := x.Txn().Modified(ctx, txn.View{}, [][]byte{key})
		w.own = slices.Contains(own, true)
		if w.own || err != nil {
			return err
		}
		if w, err = a.readWrite(ctx, x.Txn(), key, kvpb.LockUpdate); err == nil {
			w, err = a.skipUnpublished(ctx, key, w)
		}
		w.fromPublisher = w.replicated && !hasOtherLeaders(x.CurrentDatabase())
		return err
	})
	return w, err
}

// skipUnpublished returns the last write of a key, from w backwards, of which the other leader is told. A transaction
// that inserts a row and deletes it again leaves a tombstone, but publishes no change, so it must not win.
func (a *applier) skipUnpublished(ctx context.Context, key []byte, w write) (write, error) {
	for !w.exists && !w.replicated && w.winsAgainst(a.batch.source.CommitTime, a.winsTies) {
		var before write
		options := txn.Options{Name: jobKind, AsOf: w.at.Prev()}
		err := a.config.DB.Run(ctx, options, func(ctx context.Context, t *txn.Txn) (err error) {
			before, err = a.readWrite(ctx, t, key, kvpb.LockNone)
			return err
		})
		if _, forgotten := errors.AsType[*kvpb.BatchTimestampBeforeGCError](err); forgotten {
			break
		}
		if err != nil || before.exists {
			return w, err
		}
		w = before
	}
	return w, nil
}

// rowKey returns the key of a row in the primary index of the table or its partition, or nil if it has no partition.
func (t *target) rowKey(ctx context.Context, x *catalog.Transaction, tc *types.Context, row tuple) ([]byte, error) {
	byName := map[string]types.Datum{}
	for _, i := range t.identity {
		var err error
		switch c := t.columns[i]; row[i].DataType {
		case pglogrepl.TupleDataTypeText:
			byName[c.Name], err = types.Parse(tc, c.Type, string(row[i].Data))
		case pglogrepl.TupleDataTypeBinary:
			byName[c.Name], err = types.ParseClientBinary(tc, c.Type, row[i].Data)
		default:
			err = pgerror.Newf(pgerror.NotNullViolation, "a row of %s has no value for column %q", t.name, c.Name)
		}
		if err != nil {
			return nil, err
		}
	}
	table := t.table
	valuesOf := func(key []catalog.IndexColumn) (values []types.Datum) {
		for _, c := range key {
			values = append(values, byName[table.Column(c.Column).Name])
		}
		return values
	}
	for table.IsPartitioned() { // The primary key includes the partition key.
		id, err := partition.Find(tc, table, valuesOf(table.Partitioning.Key))
		if id == 0 || err != nil {
			return nil, err
		}
		if table, err = x.TableByID(ctx, id); err != nil {
			return nil, err
		}
	}
	key, _, err := rowenc.NewLayout(table, &table.Primary).AppendPartialKey(nil, valuesOf(table.Primary.Columns))
	return key, err
}
