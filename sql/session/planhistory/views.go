package planhistory

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

func init() {
	feature.View{Name: "plan_history", Public: true, Rows: withReader((*reader).planRows),
		Columns: `database text, username text, queryid int8, query text, planid int8, plan text, hints text,
		first_executed timestamptz, last_executed timestamptz, calls int8, mean_exec_time float8, regressed bool,
		pinned bool, errors int8, misestimated int8, corrects int8, index_advice text`}.Register()
	feature.View{Name: "statement_history", Public: true, Rows: withReader((*reader).periodRows),
		Columns: `database text, username text, queryid int8, planid int8, period_start timestamptz, calls int8,
		total_exec_time float8, rows int8, errors int8`}.Register()
	feature.View{Name: "pinned_plans", Public: true, Rows: withReader((*reader).pinRows),
		Columns: `database text, queryid int8, query text, planid int8, hints text, pinned_by text,
		pinned_at timestamptz, last_executed timestamptz, valid bool, problem text`}.Register()
}

// reader reads the history for a session. It hides the statements of other roles from one without pg_read_all_stats.
type reader struct {
	session   feature.Session
	db        *txn.DB
	rights    *catalog.Rights
	roles     map[uint32]string
	databases map[uint32]*catalog.Database
	since     time.Time
}

type rowsFunc = func(context.Context, feature.Session, feature.Emit) error

func withReader(rows func(*reader, context.Context, feature.Emit) error) rowsFunc {
	return func(ctx context.Context, s feature.Session, emit feature.Emit) error {
		r, err := newReader(ctx, s)
		if err != nil {
			return err
		}
		return rows(r, ctx, emit)
	}
}

// newReader first makes all nodes store their buffers.
func newReader(ctx context.Context, s feature.Session) (*reader, error) {
	request := &peer.Request{StorePlans: true}
	answers, silent := s.Node().Peers.AskOthers(ctx, request)
	answers = append(answers, s.Node().Peers.Local(ctx, request))
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if len(silent) > 0 || slices.ContainsFunc(answers, func(a *peer.Answer) bool { return !a.PlansStored }) {
		s.Notice("WARNING", pgerror.Warning, "the latest executions are omitted because a node has not stored them")
	}
	rights, errRights := s.Rights(ctx)
	roles, errRoles := s.Transaction().Roles(ctx)
	databases, err := s.Transaction().Databases(ctx)
	r := &reader{
		session: s, db: s.Node().DB, rights: rights, roles: map[uint32]string{},
		databases: map[uint32]*catalog.Database{}, since: s.Node().Now().Add(-retention),
	}
	for _, role := range roles {
		r.roles[uint32(role.ID)] = role.Name
	}
	for _, d := range databases {
		r.databases[uint32(d.ID)] = d
	}
	return r, cmp.Or(errRights, errRoles, err)
}

func (r *reader) sees(k querystats.Key) bool {
	return r.databases[k.Database] != nil &&
		(r.roles[k.User] == r.session.CurrentUser() || r.rights.Has(catalog.ReadAllStats))
}

// entry is a plan together with its statement.
type entry struct {
	key querystats.Key
	storedPlan
}

// entries visits the plans of the statements under a prefix, whether or not the session may see them.
func (r *reader) entries(ctx context.Context, prefix []byte, visit func(entry) error) error {
	return scan(ctx, r.db, prefix, func(k activityKey, s statement) error {
		s.trim(r.since.UnixMicro())
		for _, p := range s.Plans {
			if err := visit(entry{k.Key, p}); err != nil {
				return err
			}
		}
		return nil
	})
}

// latest returns the wanted plan of a statement that has run last, or the zero entry.
func (r *reader) latest(ctx context.Context, d *catalog.Database, query int64, wanted func(entry) bool) (entry, error) {
	var found entry
	err := r.entries(ctx, appendQuery(prefixOf(statementTag), uint32(d.ID), query), func(e entry) error {
		if e.Last > found.Last && wanted(e) {
			found = e
		}
		return nil
	})
	return found, err
}

func (r *reader) describe(ctx context.Context, list ...entry) (found []Description, err error) {
	var stored [][]byte
	for _, e := range list {
		stored = append(stored, descriptionKey(e.key, e.ID))
	}
	err = r.db.Run(ctx, reading, func(ctx context.Context, t *txn.Txn) (err error) {
		found, err = get[Description](ctx, t, stored, kvpb.LockNone)
		return err
	})
	return found, err
}

func timeOrNull(micros int64) types.Datum {
	if micros == 0 {
		return types.DNull
	}
	return systemtable.TimeOrNull(time.UnixMicro(micros))
}

func (r *reader) planRows(ctx context.Context, emit feature.Emit) error {
	var batch []entry
	err := r.entries(ctx, prefixOf(statementTag), func(e entry) (err error) {
		if r.sees(e.key) {
			batch = append(batch, e)
		}
		if len(batch) == batchRecords {
			err, batch = r.emitPlans(ctx, batch, emit), batch[:0]
		}
		return err
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return r.emitPlans(ctx, batch, emit)
}

func (r *reader) emitPlans(ctx context.Context, list []entry, emit feature.Emit) error {
	text := systemtable.TextOrNull
	descriptions, err := r.describe(ctx, list...)
	for i := 0; i < len(list) && err == nil; i++ {
		e, d, database := list[i], descriptions[i], r.databases[list[i].key.Database]
		pin, mean := database.Pin(e.key.Query), types.DNull
		if e.Calls > 0 {
			mean = types.Float(e.Time / float64(e.Calls))
		}
		pinned := pin != nil && (pin.PlanID == e.ID || (pin.At == e.Pin && e.PinProblem == ""))
		err = emit(text(database.Name), text(r.roles[e.key.User]), types.Int(e.key.Query), text(d.Query),
			types.Int(e.ID), text(d.Plan), text(d.Hints), timeOrNull(e.First), timeOrNull(e.Last), types.Int(e.Calls),
			mean, types.Bool(e.Regressed), types.Bool(pinned), types.Int(e.Errors), types.Int(e.Misestimated),
			systemtable.IDOrNull(e.Corrects), text(e.Advice))
	}
	return err
}

func (r *reader) periodRows(ctx context.Context, emit feature.Emit) error {
	return scan(ctx, r.db, prefixOf(periodTag), func(k activityKey, t totals) error {
		if !r.sees(k.Key) || k.period < r.since.Unix() {
			return nil
		}
		return emit(types.String(r.databases[k.Database].Name), systemtable.TextOrNull(r.roles[k.User]),
			types.Int(k.Query), systemtable.IDOrNull(k.plan), systemtable.TimeOrNull(time.Unix(k.period, 0)),
			types.Int(t.Calls), types.Float(t.Time), types.Int(t.Rows), types.Int(t.Errors))
	})
}

func (r *reader) pinRows(ctx context.Context, emit feature.Emit) error {
	for _, id := range slices.Sorted(maps.Keys(r.databases)) {
		d := r.databases[id]
		if len(d.Pins) == 0 || (!r.rights.Owns(d) && !r.rights.Has(catalog.ReadAllStats)) {
			continue
		}
		indexes, err := indexNames(ctx, r.session, d)
		for i := 0; i < len(d.Pins) && err == nil; i++ {
			err = r.emitPin(ctx, d, d.Pins[i], indexes, emit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) emitPin(
	ctx context.Context, d *catalog.Database, pin catalog.Pin, indexes map[string]bool, emit feature.Emit,
) error {
	used, errUsed := r.latest(ctx, d, pin.QueryID, func(e entry) bool { return e.Pin == pin.At })
	seen, errSeen := r.latest(ctx, d, pin.QueryID, func(e entry) bool { return r.sees(e.key) })
	descriptions, err := r.describe(ctx, seen)
	if err := cmp.Or(errUsed, errSeen, err); err != nil {
		return err
	}
	text, problem := systemtable.TextOrNull, cmp.Or(problemOf(pin.Hints, indexes), used.PinProblem)
	return emit(text(d.Name), types.Int(pin.QueryID), text(descriptions[0].Query), systemtable.IDOrNull(pin.PlanID),
		text(pin.Hints), text(pin.By), types.Int(pin.At), timeOrNull(used.Last), types.Bool(problem == ""),
		text(problem))
}
