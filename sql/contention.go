package sql

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/session/querystats"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{Name: "contention", Rows: sessionRows((*Session).contentionRows),
		Columns: `started timestamptz, wait_time float8,
		database text, lock_type text, relation oid, table_name text, index_name text, key text, waiting_queryid int8,
		waiting_node int4, waiting_pid int4, waiting_user text, waiting_application text, waiting_query text,
		blocking_node int4, blocking_pid int4, blocking_user text, blocking_application text,
		blocking_query text`}.Register()
}

// recordWaits moves the lock waits of the observed statement to its statistics and to the contention log.
func (s *Session) recordWaits() {
	o := &s.observer
	waits, total := s.activity.waits.Take()
	o.execution.Contention += total
	if len(waits) == 0 {
		return
	}
	waiter := s.describeTransaction(kvpb.TxnID{}).Party
	waiter.Query = abbreviate(o.subject.normalizedText(), maxShownStatement)
	for _, w := range waits {
		w.Database, w.QueryID, w.Waiter = s.request.Database, o.execution.Query, waiter
		s.server.contention.Add(w)
	}
}

func (a *activity) addStatement(k querystats.Key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.statements.Add(k)
}

func (a *activity) forgetStatements() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.statements[:])
}

// lockHolders returns the transactions through which the session holds locks.
func (a *activity) lockHolders() (ids []kvpb.TxnID) {
	if open := a.txn.Load(); open != nil {
		ids = append(ids, open.ID())
	}
	a.advisory.mu.Lock()
	defer a.advisory.mu.Unlock()
	if locks := a.advisory.kvLocks; locks != nil {
		ids = append(ids, locks.Transaction())
	}
	return ids
}

// describeTransaction describes the session and its open transaction. It is safe for concurrent use.
func (s *Session) describeTransaction(id kvpb.TxnID) querystats.Transaction {
	a := &s.activity
	a.mu.Lock()
	defer a.mu.Unlock()
	return querystats.Transaction{Statements: a.statements, Party: querystats.Party{
		Transaction: id, Node: s.server.config.Node, PID: s.pid, User: s.request.User, Application: a.applicationName,
	}}
}

// rememberTransaction keeps a transaction that is ending identifiable for the sessions that have waited for it.
func (s *Session) rememberTransaction() {
	if s.tx.kv != nil && s.tx.kv.MayBlockOthers() {
		s.server.ended.Add(s.describeTransaction(s.tx.kv.ID()))
	}
}

// identifyBlockers is a querystats.IdentifyFunc.
func (s *Server) identifyBlockers(ctx context.Context, node kvpb.NodeID, ids []kvpb.TxnID) ([]querystats.Party, error) {
	a, err := s.ask(ctx, node, &PeerRequest{Blockers: ids})
	if err != nil {
		return nil, err
	}
	return a.Blockers, nil
}

// findBlockers describes open and recently ended transactions of this node. A transaction that ends meanwhile may
// appear twice, in which case the later element is the accurate one.
func (s *Server) findBlockers(ids []kvpb.TxnID) (blockers []querystats.Party) {
	wanted := map[kvpb.TxnID]bool{}
	for _, id := range ids {
		wanted[id] = !id.IsZero()
	}
	var open []querystats.Transaction
	for _, session := range s.allSessions() {
		for _, id := range session.activity.lockHolders() {
			if wanted[id] {
				open = append(open, session.describeTransaction(id))
			}
		}
	}
	for _, t := range append(open, s.ended.Find(wanted)...) {
		var texts []string
		for _, k := range t.Statements {
			if text := s.statistics.Text(k); text != "" {
				texts = append(texts, abbreviate(text, maxShownStatement))
			}
		}
		t.Query = strings.Join(texts, "; ")
		blockers = append(blockers, t.Party)
	}
	return blockers
}

func (s *Session) contentionRows(ctx context.Context, emit feature.Emit) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	var waits []querystats.LockWait
	for _, a := range s.gather(ctx, &PeerRequest{Contention: true}) {
		waits = append(waits, a.Contention...)
	}
	slices.SortFunc(waits, func(a, b querystats.LockWait) int { return b.Began.Compare(a.Began) })
	text := systemtable.TextOrNull
	for _, w := range waits {
		l := s.lockedObjectOf(rights, w.Key)
		row := []types.Datum{
			systemtable.TimeOrNull(w.Began), types.Float(querystats.Milliseconds(w.Duration)), text(w.Database),
			text(l.kind), systemtable.IDOrNull(int64(l.relation)), text(l.table), text(l.index), text(l.key),
			types.Int(w.QueryID),
		}
		for _, p := range []querystats.Party{w.Waiter, w.Blocker} {
			row = append(row, systemtable.IDOrNull(p.Node), systemtable.IDOrNull(p.PID), text(p.User),
				text(p.Application), text(p.Query))
		}
		if err := emit(row...); err != nil {
			return err
		}
	}
	return nil
}

// lockedObject is the meaning of a locked key. Fields that do not apply are zero.
type lockedObject struct {
	kind, table, index, key string
	relation                catalog.ID
}

func (s *Session) lockedObjectOf(rights *catalog.Rights, key []byte) lockedObject {
	if text := describeAdvisory(key); text != "" {
		return lockedObject{kind: "advisory", key: text}
	}
	id, indexID, _, ok := keys.DecodeIndex(key)
	if !ok || catalog.ID(id) < catalog.FirstUserID {
		return lockedObject{kind: "object"}
	}
	l := lockedObject{kind: "tuple", relation: catalog.ID(id)}
	if isTableLock(key) {
		l.kind = "relation"
	}
	if table := s.server.config.Catalog.Table(l.relation); table != nil {
		l.table = table.Name
		if index := table.Index(catalog.IndexID(indexID)); index != nil {
			l.index, l.key = index.Name, rowenc.DescribeVisible(&s.types, rights, table, index, key)
		}
	}
	return l
}
