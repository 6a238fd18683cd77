package subscription

import (
	"context"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

const (
	// A batch is the source transactions that one local transaction applies. It takes no further one once it has
	// reached one of these limits, or if none is waiting.
	maxBatchChanges = 1000
	maxBatchTime    = 250 * time.Millisecond
	// maxRetainedBytes limits the messages that are kept so that a batch can be retried. A larger batch that fails is
	// requested from the publisher again.
	maxRetainedBytes = 8 << 20
	maxRetries       = 20
)

// applier applies the messages of one replication connection.
type applier struct {
	*worker
	session  Session
	receiver *receiver
	tables   map[catalog.ID]catalog.SubscribedTable
	// relations has the last description of each of the publisher's tables.
	relations map[uint32]*relation
	// skip and conflictCount are the committed Control.Skip and Control.Conflicts.
	skip          LSN
	conflictCount int64
	// winsTies is set if this cluster's write wins against one of the publisher with the same timestamp.
	winsTies bool
	// separateUntil is the position up to which each source transaction gets a batch of its own.
	separateUntil LSN

	batch batch
	// retained holds the steps of the batch, unless overflowed is set.
	retained      []step
	retainedBytes int64
	overflowed    bool
	// quiet is set if no transaction has arrived since the last keepalive message.
	quiet bool
	// confirmed is when confirmIdle has last stored a position.
	confirmed time.Time
}

// batch is the state of one attempt to apply a batch.
type batch struct {
	// source is the source transaction in progress, or nil between two of them.
	source *pglogrepl.BeginMessage
	// last is the commit of the last complete source transaction, or nil.
	last                  *pglogrepl.CommitMessage
	transactions, changes int
	// began is when the local transaction began, which it does at the first change. It is zero before.
	began time.Time
	// targets has the local table for each relation that the batch has used, or nil if it is not subscribed.
	targets map[*relation]*target
	inserts pendingInserts
	// conflicts counts the conflicts of each kind, and conflictCount all of them.
	conflicts     map[ConflictKind]int64
	conflictCount int64
}

// step is a message with the descriptions that its relations had when it arrived.
type step struct {
	message
	relations []*relation
}

// stream applies the changes of the subscription's slot until an error occurs.
func (w *worker) stream(ctx context.Context, session Session) error {
	a := &applier{worker: w, session: session}
	for {
		err := a.streamOnce(ctx)
		// A change has failed, and the earlier transactions of its batch were rolled back with it. Apply them one by
		// one, so that the subscription stops exactly before the failing transaction.
		if b := &a.batch; !isTemporary(err) && b.transactions > 0 && b.last.TransactionEndLSN > a.separateUntil {
			a.separateUntil = b.last.TransactionEndLSN
			continue
		}
		return err
	}
}

func (a *applier) streamOnce(ctx context.Context) error {
	a.relations, a.batch, a.quiet = map[uint32]*relation{}, batch{}, false
	p, c, err := a.startStreaming(ctx)
	if err != nil {
		return err
	}
	defer p.Close()
	if err := a.loadTables(ctx); err != nil {
		return err
	}
	a.skip, a.conflictCount = c.Skip, c.Conflicts
	systemID := c.Link.System
	a.winsTies = a.config.SystemID > systemID
	if a.definition.MultiLeader && a.config.SystemID == systemID {
		return pgerror.Unsupported("a subscription with origin = none to the same cluster")
	}
	a.update(func(s *Status) { s.Streaming = true })
	a.receiver = newReceiver(a.worker, p.conn)
	a.receiver.applied.Store(uint64(c.position()))
	receiving, stop := context.WithCancel(ctx)
	received := make(chan error, 1)
	go func() { received <- a.config.Jobs.Guard(func() error { return a.receiver.run(receiving) }) }()
	defer func() {
		a.session.Rollback()
		stop()
		for m := range a.receiver.queue {
			a.receiver.release(m)
		}
		a.forgetSteps()
	}()
	for m, ok := a.receiver.next(); ok; m, ok = a.receiver.next() {
		if err := a.receive(ctx, m); err != nil {
			return err
		}
	}
	return <-received
}

func (a *applier) loadTables(ctx context.Context) error {
	return a.config.DB.Run(ctx, txn.Options{Name: jobKind}, func(ctx context.Context, t *txn.Txn) error {
		a.tables = map[catalog.ID]catalog.SubscribedTable{}
		tables, err := ReadTables(ctx, t, a.definition.OID)
		for _, table := range tables {
			a.tables[table.Table] = table
		}
		return err
	})
}

// receive handles the next message, and commits the batch if that is due.
func (a *applier) receive(ctx context.Context, m message) error {
	s, err := a.resolve(m)
	if err != nil {
		a.receiver.release(m)
		return err
	}
	a.retain(s)
	keepalive, isKeepalive := m.body.(pglogrepl.PrimaryKeepaliveMessage)
	err = a.apply(ctx, s)
	due := a.batch.source == nil && (isKeepalive || a.isComplete())
	if _, isCommit := m.body.(*pglogrepl.CommitMessage); isCommit && err != nil {
		due = true
	}
	if err == nil && due {
		err = a.commit()
	}
	for attempt := 0; isConflictWithOthers(err) && !a.overflowed && attempt < maxRetries; attempt++ {
		err = a.retry(ctx, attempt, due)
	}
	if err != nil || !due {
		return err
	}
	a.finishBatch()
	if isKeepalive {
		if err := a.confirmIdle(ctx, keepalive.ServerWALEnd); err != nil {
			return err
		}
		if a.quiet {
			a.progress(func(s *Status) { s.Current, s.Idle, s.Delay = keepalive.ServerTime, true, 0 })
		}
		a.quiet = true
	}
	return nil
}

// resolve records the description of a relation, or finds those to which a message refers.
func (a *applier) resolve(m message) (step, error) {
	s := step{message: m}
	var ids []uint32
	if c, ok := changeOf(m.body); ok {
		ids = []uint32{c.relation}
	}
	switch body := m.body.(type) {
	case *pglogrepl.RelationMessage:
		a.relations[body.RelationID] = &relation{RelationMessage: body}
	case *pglogrepl.TruncateMessage:
		ids = body.RelationIDs
	case *pglogrepl.BeginMessage:
		a.quiet = false
		a.update(func(s *Status) { s.Current, s.Idle = body.CommitTime, false })
	}
	for _, id := range ids {
		if a.relations[id] == nil {
			return s, pgerror.Newf(pgerror.ProtocolViolation, "no relation map entry for remote relation ID %d", id)
		}
		s.relations = append(s.relations, a.relations[id])
	}
	return s, nil
}

// retain takes over the memory of a step, and keeps the step unless the batch is too large.
func (a *applier) retain(s step) {
	if a.overflowed || a.retainedBytes > maxRetainedBytes {
		a.forgetSteps()
		a.overflowed = true
	}
	a.retained, a.retainedBytes = append(a.retained, s), a.retainedBytes+s.bytes
}

func (a *applier) forgetSteps() {
	a.memory.Shrink(a.retainedBytes)
	clear(a.retained)
	a.retained, a.retainedBytes, a.overflowed = a.retained[:0], 0, false
}

// isComplete reports whether the batch should take no further source transaction.
func (a *applier) isComplete() bool {
	b := &a.batch
	return b.began.IsZero() || len(a.receiver.queue) == 0 || a.definition.MultiLeader || a.skip != 0 ||
		b.last.TransactionEndLSN <= a.separateUntil || b.changes >= maxBatchChanges ||
		time.Since(b.began) >= maxBatchTime || a.retainedBytes > maxRetainedBytes/2
}

func isConflictWithOthers(err error) bool {
	return err != nil &&
		(pgerror.Code(err) == pgerror.SerializationFailure || pgerror.Code(err) == pgerror.DeadlockDetected)
}

// retry applies the batch again in a new transaction.
func (a *applier) retry(ctx context.Context, attempt int, commit bool) error {
	a.session.Rollback()
	if err := hlc.Sleep(ctx, time.Duration(attempt)*time.Millisecond); err != nil {
		return err
	}
	a.batch = batch{}
	for _, s := range a.retained {
		if err := a.apply(ctx, s); err != nil {
			return err
		}
	}
	if commit {
		return a.commit()
	}
	return nil
}

// apply adds a step to the batch.
func (a *applier) apply(ctx context.Context, s step) (err error) {
	b := &a.batch
	begin, isBegin := s.body.(*pglogrepl.BeginMessage)
	commit, isCommit := s.body.(*pglogrepl.CommitMessage)
	switch {
	case !isBegin && !isCommit && s.relations == nil:
		return nil
	case isBegin == (b.source != nil):
		return pgerror.New(pgerror.ProtocolViolation, "logical replication message sent out of order")
	case isBegin:
		b.source = begin
	case isCommit:
		if err = a.flushInserts(); err == nil {
			b.source, b.last = nil, commit
			b.transactions++
		}
	default:
		if err = a.begin(ctx); err == nil && b.source.FinalLSN != a.skip {
			err = a.applyChange(s)
		}
	}
	if err != nil {
		return withContext(err, fmt.Sprintf("applying the transaction that finished at %s", b.source.FinalLSN))
	}
	return nil
}

// begin starts the local transaction, unless it has begun.
func (a *applier) begin(ctx context.Context) error {
	b := &a.batch
	if !b.began.IsZero() {
		return nil
	}
	if a.definition.MultiLeader {
		if err := a.waitUntilPast(ctx, b.source.CommitTime); err != nil {
			return err
		}
	}
	b.began, b.targets, b.conflicts = time.Now(), map[*relation]*target{}, map[ConflictKind]int64{}
	return a.session.Begin(originAt(b.source.CommitTime), a.definition.MultiLeader)
}

// commit stores the position and commits the local transaction, if there is one.
func (a *applier) commit() error {
	b := &a.batch
	if b.began.IsZero() {
		return nil
	}
	err := a.session.Do(func(ctx context.Context, x *catalog.Transaction, _ *types.Context) error {
		c, err := a.readControl(ctx, x.Txn(), kvpb.LockUpdate)
		if err != nil {
			return err
		}
		c.Applied, c.Skip, c.Conflicts = b.last.TransactionEndLSN, 0, a.conflictCount+b.conflictCount
		return put(ctx, x.Txn(), key(controlKind, a.definition.OID), &c)
	})
	if err == nil {
		err = a.session.Commit()
	}
	return withContext(err, fmt.Sprintf("committing the transaction that finished at %s", b.last.CommitLSN))
}

// finishBatch reports a batch that has committed, and starts the next one.
func (a *applier) finishBatch() {
	b := &a.batch
	if b.last != nil {
		a.Transactions.Add(int64(b.transactions))
		a.update(func(s *Status) { s.Idle, s.Delay = true, max(a.now().Sub(b.last.CommitTime), 0) })
	}
	if !b.began.IsZero() {
		a.receiver.applied.Store(uint64(b.last.TransactionEndLSN))
		a.progress(func(*Status) {})
		a.logConflicts()
		if a.skip == b.last.CommitLSN {
			a.logger.Info("skipped a transaction of a subscription", "lsn", a.skip.String())
		} else if a.skip != 0 {
			a.logger.Warn("the next transaction of a subscription was not the one to skip", "lsn", a.skip.String())
		}
		a.skip = 0
	}
	a.batch = batch{}
	a.forgetSteps()
}

// targetOf returns the local table for a relation, or nil if the source transaction must not change it.
func (a *applier) targetOf(r *relation) (*target, error) {
	t, known := a.batch.targets[r]
	if !known {
		err := a.session.Do(func(ctx context.Context, x *catalog.Transaction, _ *types.Context) error {
			table, err := TargetTable(ctx, x.Relation, r.name())
			if err == nil && a.tables[table.ID].Ready {
				t, err = r.targetFor(table)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		a.batch.targets[r] = t
	}
	if t == nil || uint64(a.batch.source.FinalLSN) < a.tables[t.table.ID].LSN {
		return nil, nil
	}
	return t, nil
}

func (a *applier) applyChange(s step) error {
	a.batch.changes++
	if truncate, ok := s.body.(*pglogrepl.TruncateMessage); ok {
		return a.truncate(s.relations, truncate.Option&pglogrepl.TruncateOptionRestartIdentity != 0)
	}
	t, err := a.targetOf(s.relations[0])
	if t == nil {
		return err
	}
	c, _ := changeOf(s.body)
	if err := t.check(c); err != nil {
		return err
	}
	if a.definition.MultiLeader {
		return a.applyIfNewer(t, c)
	}
	if c.old == nil {
		return a.insert(t, c.new, s.bytes)
	}
	if err := a.flushInserts(); err != nil {
		return err
	}
	found, err := a.modify(t, c)
	if err == nil && !found {
		return a.recordConflict(t, c, "missing", skipped, time.Time{})
	}
	return err
}

// modify applies an UPDATE or a DELETE, and reports whether it has found the row.
func (a *applier) modify(t *target, c change) (bool, error) {
	if c.new == nil {
		return a.exec(t, t.delete(c.old))
	}
	update, mayMiss := t.update(c.old, c.new)
	found, err := a.exec(t, update)
	if err == nil && !found && mayMiss {
		return a.exec(t, t.replace(c.old, c.new))
	}
	return found, err
}

// exec runs a statement on a table, and reports whether it has changed a row.
func (a *applier) exec(t *target, s *Statement) (bool, error) {
	s.Owner = t.table.Owner
	rows, err := a.session.Exec(s)
	if err != nil {
		return false, withContext(err, "changing table "+t.name.String())
	}
	return rows > 0, nil
}

// pendingInserts are consecutive rows for one table. One statement inserts them, which saves round trips.
type pendingInserts struct {
	target *target
	rows   []tuple
	bytes  int64
}

// These limit pendingInserts.
const (
	maxInsertRows   = 128
	maxInsertValues = 4096
	maxInsertBytes  = 1 << 20
)

func (a *applier) insert(t *target, row tuple, bytes int64) error {
	p := &a.batch.inserts
	if p.target != t || len(p.rows) == maxInsertRows || (len(p.rows)+1)*len(row) > maxInsertValues ||
		p.bytes > maxInsertBytes {
		if err := a.flushInserts(); err != nil {
			return err
		}
	}
	p.target, p.rows, p.bytes = t, append(p.rows, row), p.bytes+bytes
	return nil
}

func (a *applier) flushInserts() error {
	p := a.batch.inserts
	a.batch.inserts = pendingInserts{}
	for len(p.rows) > 0 {
		// The number of rows is a power of two, so that few statements need to be prepared.
		n := 1 << (bits.Len(uint(len(p.rows))) - 1)
		if len(p.target.columns) == 0 {
			n = 1
		}
		if _, err := a.exec(p.target, p.target.insert(p.rows[:n]...)); err != nil {
			return err
		}
		p.rows = p.rows[n:]
	}
	return nil
}

// truncate never cascades, because the publisher lists all published tables that it has truncated.
func (a *applier) truncate(relations []*relation, restartIdentity bool) error {
	if err := a.flushInserts(); err != nil {
		return err
	}
	var tables, owners []string
	hasTriggers := false
	for _, r := range relations {
		t, err := a.targetOf(r)
		if err != nil {
			return err
		}
		if t != nil {
			tables, owners = append(tables, t.reference), append(owners, t.table.Owner)
			hasTriggers = hasTriggers || t.table.IsPartitioned() || // Its partitions may have some.
				slices.ContainsFunc(t.table.Triggers,
					func(trigger catalog.Trigger) bool { return trigger.Firing.Fires(true) })
		}
	}
	if tables == nil {
		return nil
	}
	if a.definition.MultiLeader {
		return pgerror.Unsupported("TRUNCATE in a subscription with origin = none").WithHint(
			"It cannot be ordered against concurrent writes. Skip it, and DELETE the rows on this cluster.")
	}
	text := "TRUNCATE " + strings.Join(tables, ", ")
	if restartIdentity {
		text += " RESTART IDENTITY"
	}
	// Tables that refer to each other must be truncated together, even if their owners differ. The subscription's owner
	// may do so only if that fires no trigger.
	owner := owners[0]
	if slices.ContainsFunc(owners, func(other string) bool { return other != owner }) && !hasTriggers {
		owner = ""
	}
	_, err := a.session.Exec(&Statement{Owner: owner, Text: text})
	return err
}
