package inspect

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// rowLocks yields the visible rows of a table that sessions and prepared transactions have locked. It asks all nodes
// for a page of locks at a time, so the result is no snapshot. Neither is it in PostgreSQL.
type rowLocks struct {
	session feature.Session
	// decoder decodes the primary key. It is nil if the user must not see that, because a ctid would reveal it.
	decoder *rowenc.Decoder
	// rest is the part of the table that follows the current page.
	rest kvpb.Span
	// page has the locks of each remaining key of the current page, and lockers describes their transactions.
	page    [][]peer.GrantedLock
	lockers map[string]locker
	rows    feature.RowList
}

// locker is an open transaction. The pid of a prepared one is 0.
type locker struct {
	xid uint32
	pid int32
}

// listRowLocks implements cairn.row_locks. It returns 42501 unless the user may read the table or is a member of
// pg_stat_scan_tables.
func listRowLocks(ctx context.Context, s feature.Session, a *feature.Arguments) (types.RowSource, error) {
	t, ix, err := storedRelation(ctx, s.Transaction(), catalog.ID(a.Get("relation").I), pgerror.WrongObjectType)
	if err != nil {
		return nil, err
	}
	if ix != nil {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a table", ix.Name)
	}
	rights, err := s.Rights(ctx)
	if err != nil {
		return nil, err
	}
	denied := rights.Require(t, catalog.MaySelect)
	if denied != nil && !rights.Has("pg_stat_scan_tables") {
		return nil, denied
	}
	if err := s.AuditAccess(t, catalog.ReadAccess); err != nil {
		return nil, err
	}
	prefix := t.IndexPrefix(&t.Primary)
	l := &rowLocks{session: s, rest: kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}}
	schema, err := s.Transaction().SchemaByID(ctx, t.Schema)
	readsAllRows := denied == nil && !rights.SubjectToRowSecurity(t)
	if err == nil && readsAllRows && (schema.IsTemporary() || rights.May(schema, catalog.MayUse)) {
		var key []catalog.ColumnID
		for _, c := range t.Primary.Columns {
			key = append(key, c.Column)
		}
		l.decoder, err = rowenc.NewDecoder(rowenc.NewLayout(t, &t.Primary), key)
	}
	return l, err
}

// Next implements types.RowSource.
func (l *rowLocks) Next() (_ []types.Datum, _ bool, err error) {
	ctx := l.session.Evaluation().Statement()
	for len(l.rows) == 0 {
		switch {
		case len(l.page) > 0:
			err = l.readRows(ctx)
		case bytes.Compare(l.rest.Key, l.rest.EndKey) < 0:
			err = l.readPage(ctx)
		default:
			return nil, false, nil
		}
		if err := cmp.Or(l.session.Evaluation().Interrupted(), err); err != nil {
			return nil, false, err
		}
	}
	return l.rows.Next()
}

// readPage collects the next locks of open transactions.
func (l *rowLocks) readPage(ctx context.Context) error {
	peers, request := l.session.Node().Peers, &peer.Request{Sessions: true, LocksIn: &l.rest}
	answers, silent := peers.AskOthers(ctx, request)
	if len(silent) > 0 {
		l.session.Notice("WARNING", pgerror.Warning,
			fmt.Sprintf("the locks of the nodes %v are missing, because they did not answer", silent))
	}
	prepared, err := l.session.(catalog.SessionState).PreparedTransactions(ctx)
	if err != nil {
		return err
	}
	l.lockers = map[string]locker{}
	for _, p := range prepared {
		l.lockers[p.Transaction] = locker{xid: uint32(p.XID)}
	}
	var locks []peer.GrantedLock
	end := l.rest.EndKey
	for _, a := range append(answers, peers.Local(ctx, request)) {
		for _, s := range a.Sessions {
			if !s.Ended {
				l.lockers[s.Transaction] = locker{cmp.Or(s.XID, catalog.TransactionNumber(s.Transaction)), s.PID}
			}
		}
		switch {
		case a.Granted == nil:
			return pgerror.Unsupported("listing the row locks of this server")
		case a.Granted.Error != "":
			return pgerror.Newf(pgerror.Internal, "could not list the row locks: %s", a.Granted.Error)
		case bytes.Compare(a.Granted.End, end) < 0:
			end = a.Granted.End
		}
		locks = append(locks, a.Granted.Locks...)
	}
	l.rest.Key = end
	l.page = groupByKey(slices.DeleteFunc(locks, func(g peer.GrantedLock) bool {
		_, open := l.lockers[g.Transaction]
		return !open || bytes.Compare(g.Key, end) >= 0
	}))
	return nil
}

// groupByKey sorts locks into one list for each key, with the strongest lock of each transaction.
func groupByKey(locks []peer.GrantedLock) (groups [][]peer.GrantedLock) {
	slices.SortFunc(locks, func(a, b peer.GrantedLock) int {
		return cmp.Or(bytes.Compare(a.Key, b.Key), cmp.Compare(a.Transaction, b.Transaction))
	})
	for i, g := range locks {
		switch last := len(groups) - 1; {
		case i == 0 || !bytes.Equal(g.Key, locks[i-1].Key):
			groups = append(groups, []peer.GrantedLock{g})
		case g.Transaction != locks[i-1].Transaction:
			groups[last] = append(groups[last], g)
		default:
			same := &groups[last][len(groups[last])-1]
			same.Strength, same.Changes = max(same.Strength, g.Strength), same.Changes || g.Changes
		}
	}
	return groups
}

// readRows turns the first keys of the page into rows. A key without a visible row, such as a new one, has none.
func (l *rowLocks) readRows(ctx context.Context) error {
	const batchRows = 128
	batch := &txn.Batch{Untracked: true}
	for _, locks := range l.page[:min(len(l.page), batchRows)] {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: locks[0].Key})
	}
	found, err := l.session.Transaction().Txn().Send(ctx, batch)
	for i := 0; err == nil && i < len(found); i++ {
		if found[i].Value != nil {
			var tid types.Datum
			tid, err = l.tidOf(l.page[0][0].Key, found[i].Value)
			l.rows = append(l.rows, l.describe(tid, l.page[0]))
		}
		l.page = l.page[1:]
	}
	return err
}

func (l *rowLocks) tidOf(key, value []byte) (types.Datum, error) {
	if l.decoder == nil {
		return types.DNull, nil
	}
	values := make([]types.Datum, len(l.decoder.Types()))
	if err := l.decoder.Decode(key, value, values); err != nil {
		return types.DNull, err
	}
	return rowenc.TID(l.decoder.Types(), values)
}

var strengthNames = map[kvpb.LockStrength]string{
	kvpb.LockKeyShare: "Key Share", kvpb.LockShare: "Share", kvpb.LockNoKeyUpdate: "No Key Update",
	kvpb.LockUpdate: "Update",
}

// describe returns the result for one row. Its locker is NULL if there are several, because Cairn has no multixacts.
func (l *rowLocks) describe(tid types.Datum, locks []peer.GrantedLock) []types.Datum {
	slices.SortFunc(locks, func(a, b peer.GrantedLock) int { return cmp.Compare(a.Strength, b.Strength) })
	var xids, modes, pids []types.Datum
	for _, g := range locks {
		mode, holder := strengthNames[g.Strength], l.lockers[g.Transaction]
		if !g.Changes {
			mode = "For " + mode
		}
		xids, pids = append(xids, types.Int(int64(holder.xid))), append(pids, types.Int(int64(holder.pid)))
		modes = append(modes, types.String(mode))
	}
	only := xids[0]
	if len(xids) > 1 {
		only = types.DNull
	}
	return []types.Datum{
		tid, only, types.Bool(only.Null), types.ArrayOf(types.NewArray(types.Xid, xids)),
		types.ArrayOf(types.NewArray(types.Text, modes)), types.ArrayOf(types.NewArray(types.Int4, pids)),
	}
}
