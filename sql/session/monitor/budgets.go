package monitor

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/gateway/rolebudget"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{Name: "role_budgets", Public: true, Rows: budgetRows,
		Columns: `username text, node int4, cpu_percent int8, cpu_time float8, cpu_wait_time float8,
		max_statements int8, running int8, queued int8, max_memory int8, memory int8, max_temp_disk int8,
		temp_disk int8`}.Register()
}

func budgetRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	var all []rolebudget.Usage
	for _, a := range gather(ctx, s, &peer.Request{Budgets: true}) {
		all = append(all, a.Budgets...)
	}
	slices.SortFunc(all, func(a, b rolebudget.Usage) int {
		return cmp.Or(cmp.Compare(a.Role, b.Role), cmp.Compare(a.Node, b.Node))
	})
	limit := func(n int64) types.Datum {
		if n == 0 {
			return types.DNull
		}
		return types.Int(n)
	}
	for _, u := range all {
		role, b := s.Node().Catalog.Role(u.Role), u.Budget
		if role == nil || (!rights.Has(role.Name) && !rights.Has(catalog.ReadAllStats)) {
			continue
		}
		err := emit(types.String(role.Name), types.Int(int64(u.Node)), limit(b.ProcessorPercent),
			types.Float(querystats.Milliseconds(u.Computed)), types.Float(querystats.Milliseconds(u.Paused)),
			limit(b.Statements), types.Int(u.Running), types.Int(u.Queued), limit(b.MemoryBytes),
			types.Int(u.MemoryBytes), limit(b.DiskBytes), types.Int(u.DiskBytes))
		if err != nil {
			return err
		}
	}
	return nil
}

// BlockedSessions returns the process IDs of the sessions that wait for other transactions.
func (m Monitor) BlockedSessions(ctx context.Context) (pids []int32) {
	p := newLockSnapshot(m.askForLocks(ctx))
	for i := range p.sessions {
		s := &p.sessions[i]
		if s.State == "active" && (s.WaitEventType == "Lock" || len(s.AwaitedWriters) > 0) {
			pids = append(pids, s.PID)
		}
	}
	return pids
}
