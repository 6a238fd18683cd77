package planning

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// ViewMaintainer implements exec.ViewMaintainer, and caches the plans that maintain a session's incremental views.
type ViewMaintainer struct {
	Manager *catalog.Manager
	Types   *types.Context
	Scope   *scope.Scope
	Tx      *transaction.Transaction
	Guard   *privilege.Guard
	Env     *execution.Environment
	Planner *Planner

	// StopView ends the maintenance of a view.
	StopView func(context.Context, *catalog.Table) error

	// views were all planned for the version of the schema in schema.
	views  map[catalog.ID]*maintainedView
	schema catalog.SchemaVersion
}

// maxMaintainedViews limits the views whose plans a session keeps.
const maxMaintainedViews = 64

// maintainedView is an incremental view with its plans.
type maintainedView struct {
	*exec.IncrementalView
	// Cached has no plan. It lists the tables, and records the age of their statistics.
	Cached
	// transaction is set if the plans use descriptors that are private to it.
	transaction *catalog.Transaction
}

// WithView implements exec.ViewMaintainer.
func (m *ViewMaintainer) WithView(
	ctx context.Context, id catalog.ID, apply func(*exec.IncrementalView, *exec.Env) error,
) error {
	view, err := m.lock(ctx, id)
	if err != nil || view == nil {
		return err
	}
	writer := m.Scope.CurrentUser()
	defer m.Guard.RestrictTo(view.Owner)()
	env := m.viewEnv()
	v, err := m.planned(ctx, view, env.Types)
	if err == nil {
		err = apply(v.IncrementalView, env)
	}
	e, ok := err.(*pgerror.Error)
	if !ok {
		return err
	}
	located := *e
	if class := e.Code[:2]; class == "22" || class == "23" { // Such an error may quote the rows of any base table.
		if may, _ := m.Tx.Catalog.MayReadBaseTables(ctx, writer, view); !may {
			located = pgerror.Error{Code: e.Code, Message: "the change would make a materialized view invalid"}
		}
	}
	if located.Where != "" {
		return err
	}
	located.Where = "maintenance of materialized view " + types.QuoteIdentifier(view.Name)
	return &located
}

// lock locks a view for a change of one of its tables, and returns it. It returns nil if the view has been dropped or
// stopped. It stops a view whose owner may no longer read its tables.
func (m *ViewMaintainer) lock(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	x := m.Tx.Catalog
	r, err := x.Unlocked().RelationByID(ctx, id)
	view, ok := r.(*catalog.Table)
	if err != nil || !ok || view.Unpopulated {
		return nil, err
	}
	if may, err := x.MayReadBaseTables(ctx, view.Owner, view); err != nil {
		return nil, err
	} else if !may {
		return nil, m.StopView(ctx, view)
	}
	// The tables come first, as in TRUNCATE and REFRESH. Their mode is one that fails if the snapshot is older than a
	// rewrite, because the rows that the snapshot shows could then not be validated.
	var uses []catalog.TableUse
	if tables := view.Incremental.Tables; len(tables) > 1 {
		m.Tx.Step() // At READ COMMITTED, the statement's snapshot may be older than a rewrite.
		for _, table := range tables {
			uses = append(uses, catalog.TableUse{ID: table, Mode: lock.RowShare})
		}
	}
	uses = append(uses, catalog.TableUse{ID: id, Mode: lock.RowExclusive})
	if err := m.Tx.CheckNotScanned(uses); err != nil {
		return nil, err
	}
	if _, err := x.LockStatementTables(ctx, nil, uses); err != nil {
		return nil, err
	}
	r, err = x.RelationByID(ctx, id)
	if view, ok = r.(*catalog.Table); !ok || view.Unpopulated {
		return nil, err
	}
	return view, err
}

// planned returns the plans for a locked view.
func (m *ViewMaintainer) planned(
	ctx context.Context, view *catalog.Table, settings *types.Context,
) (*maintainedView, error) {
	x := m.Tx.Catalog
	if now := x.SchemaVersion(); now != m.schema || m.views == nil || len(m.views) >= maxMaintainedViews {
		m.views, m.schema = map[catalog.ID]*maintainedView{}, now
	}
	if v := m.views[view.ID]; v != nil && (v.transaction == nil || v.transaction == x) &&
		m.Planner.StatisticsAreCurrent(&v.Cached) {
		if current, err := v.Lock(ctx, x); err != nil || current {
			return v, err
		}
	}
	v, r := &maintainedView{}, &recorder{Resolver: x}
	v.statisticsEpoch.Store(m.Manager.StatisticsEpoch())
	r.note(view)
	sources := make([]int, len(view.Incremental.Tables))
	for i := range sources {
		sources[i] = i
	}
	c := m.bindContext(ctx, r, settings)
	c.Disabled = plan.FullScans // Such a scan would conflict with all writers of its table.
	c.DisabledRewrites = 0
	var err error
	if v.IncrementalView, err = planView(c, view, sources...); err != nil {
		return nil, err
	}
	v.lockedRelations = r.lockedRelations
	if r.uncommitted {
		v.transaction = x
	}
	m.views[view.ID] = v
	return v, nil
}

// viewEnv returns the environment for the plans that write a view. Its settings are the defaults, because all sessions
// must compute the same rows.
func (m *ViewMaintainer) viewEnv() *exec.Env {
	env, settings := &exec.Env{}, *m.Types
	m.Env.Fill(env)
	settings.Location, settings.DateStyle, settings.DateOrder, settings.IntervalStyle = nil, 0, 0, 0
	settings.ExtraFloatDigits, settings.ByteaEscape, settings.Warn = 0, false, nil
	env.Types = &settings
	return env
}

// bindContext returns the context for the plans that write a view. They check no privileges, because a writer must
// not fail for those of another role. The maintenance ends when the owner loses theirs.
func (m *ViewMaintainer) bindContext(ctx context.Context, r catalog.Resolver, settings *types.Context) *bind.Context {
	c := m.Planner.BindContext(ctx, r, "", nil)
	c.Types, c.Rights, c.Substitution, c.Trigger, c.Disabled = settings, nil, nil, nil, 0
	return c
}

// planView plans the queries that maintain a view, for all of its sources or for bind.AllRows.
func planView(c *bind.Context, view *catalog.Table, sources ...int) (_ *exec.IncrementalView, err error) {
	var shape *incremental.Shape
	var joinKeys []exec.JoinKeys
	deltas := make([]*plan.Plan, len(sources))
	for i, source := range sources {
		if deltas[i], shape, err = planner.BuildViewDelta(c, view, source); err != nil {
			return nil, err
		}
		for join := range len(sources) - 1 {
			p, lock, err := planner.BuildViewJoinKeys(c, view, source, join)
			if err != nil {
				return nil, err
			}
			joinKeys = append(joinKeys, exec.JoinKeys{JoinLock: lock, Plan: p})
		}
	}
	computed, err := bind.IndexExpressions(c, view)
	if err != nil {
		return nil, err
	}
	return exec.NewIncrementalView(c.Ctx, c.Types.Budget, view, shape, deltas, joinKeys, computed)
}

// Fill implements schemachange.Session.FillIncrementalView.
func (m *ViewMaintainer) Fill(ctx context.Context, view *catalog.Table) error {
	defer m.Guard.MaintainAs(view.Owner)()
	env := m.viewEnv()
	v, err := planView(m.bindContext(ctx, m.Tx.Catalog, env.Types), view, bind.AllRows)
	if err != nil {
		return err
	}
	return v.Fill(ctx, env)
}
