package monitor

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{Name: "contention", Rows: contentionRows,
		Columns: `started timestamptz, wait_time float8,
		database text, lock_type text, relation oid, table_name text, index_name text, key text, waiting_queryid int8,
		waiting_node int4, waiting_pid int4, waiting_user text, waiting_application text, waiting_query text,
		blocking_node int4, blocking_pid int4, blocking_user text, blocking_application text,
		blocking_query text`}.Register()
}

func contentionRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	var waits []querystats.LockWait
	for _, a := range gather(ctx, s, &peer.Request{Contention: true}) {
		waits = append(waits, a.Contention...)
	}
	slices.SortFunc(waits, func(a, b querystats.LockWait) int { return b.Began.Compare(a.Began) })
	text := systemtable.TextOrNull
	for _, w := range waits {
		l := lockedObjectOf(s, rights, w.Key)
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

func lockedObjectOf(s feature.Session, rights *catalog.Rights, key []byte) lockedObject {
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
	if table := s.Node().Catalog.Table(l.relation); table != nil {
		l.table = table.Name
		if index := table.Index(catalog.IndexID(indexID)); index != nil {
			l.index, l.key = index.Name, rowenc.DescribeVisible(s.Evaluation(), rights, table, index, key)
		}
	}
	return l
}
