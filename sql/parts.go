package sql

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/host"
	"github.com/cairndb/cairn/sql/routine"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/introspect"
	"github.com/cairndb/cairn/sql/session/listen"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/session/observer"
	"github.com/cairndb/cairn/sql/session/parameter"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/throttle"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/utility"
	"github.com/cairndb/cairn/sql/utility/copier"
	"github.com/cairndb/cairn/sql/utility/ddl"
)

// This file connects the parts of a session. Each part is a package that receives the parts before it in this file.
// The few calls in the other direction are function values. They are needed because SQL is recursive: a statement can
// call a routine, which runs statements.

func newSession(node *Server, r client.Request, connection client.Connection) *Session {
	s := &Session{server: node, client: connection, request: r, memory: node.newMemory()}
	s.account = limit.Account{Budget: s.memory, Allowance: sessionAllowance}
	s.caches = limit.Account{Budget: node.cacheMemory, Allowance: sessionAllowance}
	s.kept.Sequences = catalog.NewSequenceState(node.config.DB)
	inspector := s.host.NewInspector()
	s.kept.Dialect = host.NewDialect(host.DialectParts{
		Account: &s.account, Request: &s.request, Types: &s.types, Notices: &s.notices, Settings: &s.kept.Settings,
		Tx: &s.tx, Guard: &s.guard, Statements: &s.kept.Statements, Portals: &s.kept.Portals, Control: &s.control,
		Retrier: &s.retrier, Inspector: inspector, Sequences: s.kept.Sequences, LockTable: s.utility.RunLock,
	})
	s.connectState()
	s.connectQueries()
	s.connectControl()
	s.connectCommands(inspector)
	s.connectHost(inspector)

	s.types.Clock = node.config.Clock
	s.activity.Init()
	s.kept.Settings.Init(node.defaults)
	s.kept.Scope.Barred = r.ForJob
	s.types.SetSession(&s.host)
	s.types.Ctx, s.types.Budget = s.activity.Ctx, s.memory
	s.types.Meter, s.types.Abandoned = &s.activity.Meter, &s.activity.Abandoned
	s.types.Irreversible = &s.tx.Irreversible
	return s
}

// connectState connects the parts that say who the user is, and what the session and its transaction hold.
func (s *Session) connectState() {
	node, c := s.server, &s.server.config
	s.notices = client.Notices{Client: s.client, Types: &s.types}
	s.kept.Advisory = advisory.Locks{DB: c.DB, Account: &s.account, Terminate: s.activity.Terminate}
	s.activity = activity.Activity{
		Types: &s.types, Node: c.Node, Client: s.client, Request: &s.request, Advisory: &s.kept.Advisory,
	}
	s.kept.Settings = scope.Settings{
		Account: &s.account, Types: &s.types, Notices: &s.notices, Activity: &s.activity, Scope: &s.kept.Scope,
	}
	s.kept.Scope = scope.Scope{
		Manager: c.Catalog, Request: &s.request, Types: &s.types, Activity: &s.activity, Settings: &s.kept.Settings,
	}
	s.kept.Temporary = scope.Temporary{
		Jobs: c.Jobs, Holder: c.Jobs.Self(), Advisory: &s.kept.Advisory, Scope: &s.kept.Scope,
	}
	s.tx = transaction.Transaction{
		Cluster: &node.cluster, Request: &s.request, Types: &s.types, Notices: &s.notices, Activity: &s.activity,
		Advisory: &s.kept.Advisory, Settings: &s.kept.Settings, Scope: &s.kept.Scope, Dialect: s.kept.Dialect,
		Limits: catalog.Limits{Account: &s.account, Quota: s.schemaQuota, SessionUser: s.kept.Scope.SessionUser},
	}
	s.guard = privilege.Guard{
		Defaults: node.defaults, Request: &s.request, Types: &s.types, Settings: &s.kept.Settings, Scope: &s.kept.Scope,
		Tx: &s.tx,
	}
	s.audit = auditor.Auditor{
		Log: c.Audit, Manager: c.Catalog, Request: &s.request, Types: &s.types, Activity: &s.activity,
		Scope: &s.kept.Scope, Tx: &s.tx,
	}
	s.kept.Notifications = listen.Channels{
		Peers: &node.peers, Queue: node.queue, Account: &s.account, Client: s.client, Memory: s.memory,
		Activity: &s.activity, Tx: &s.tx,
	}
}

// connectQueries connects the parts that admit, parse, plan and run a query.
func (s *Session) connectQueries() {
	node, c := s.server, &s.server.config
	s.gate = throttle.Gate{
		Admission: c.Admission, Memory: s.memory, Types: &s.types, Activity: &s.activity, Advisory: &s.kept.Advisory,
		Settings: &s.kept.Settings, Tx: &s.tx, Monitor: &s.host.Monitor,
	}
	s.env = execution.Environment{
		Client: s.client, Memory: s.memory, Disk: c.Disk, Types: &s.types, Settings: &s.kept.Settings, Tx: &s.tx,
		Dialect: s.kept.Dialect,
		Base: exec.Env{
			RangeSpans: c.RangeSpans, SplitKeys: c.SplitKeys, ScanCache: c.ScanCache, Exchange: node.exchange,
			Scans: &node.scans, TransactionID: s.tx.TransactionID, Changed: s.tx.CountChanges,
			BindExpression: s.planner.BoundExpression, BindTriggerCondition: s.planner.BoundTriggerCondition,
			Members: s.planner.ForMembers(), Views: &s.views, Roles: s.routines.Roles(&s.guard),
			RunReferentialAction: s.routines.RunReferentialAction, Session: &s.host,
		},
	}
	s.planner = planning.Planner{
		Cache: &node.plans, Manager: c.Catalog, RowChanges: node.features.Changes, Memory: s.memory, Types: &s.types,
		Notices: &s.notices, Settings: &s.kept.Settings, Scope: &s.kept.Scope, Tx: &s.tx, Guard: &s.guard,
		Audit: &s.audit, Env: &s.env, Dialect: s.kept.Dialect, Vacuum: node.changes,
		CurrentKey: s.kept.Portals.CurrentKey, TriggerFields: plpgsql.TriggerFields,
	}
	s.views = planning.ViewMaintainer{
		Manager: c.Catalog, Types: &s.types, Scope: &s.kept.Scope, Tx: &s.tx, Guard: &s.guard, Env: &s.env,
		Planner: &s.planner, StopView: s.ddl.StopView,
	}
	s.kept.Statements = statement.Set{
		Cache: &node.parsed, Account: &s.account, Caches: &s.caches, Memory: s.memory, Types: &s.types,
		Settings: &s.kept.Settings, Tx: &s.tx, Env: &s.env, Planner: &s.planner, Dialect: s.kept.Dialect,
		ResolveType: s.resolveType,
	}
	s.observer = observer.Observer{
		Contention: node.contention, Ended: &node.ended, Logger: c.Logger, PlanHistory: node.planHistory,
		Statistics: node.statistics, Request: &s.request, Types: &s.types, Activity: &s.activity,
		Settings: &s.kept.Settings, Scope: &s.kept.Scope, Tx: &s.tx, Audit: &s.audit, Statements: &s.kept.Statements,
		Dialect: s.kept.Dialect,
		Trace:   c.Trace, ObserveStatement: c.ObserveStatement, ObserveTransaction: c.ObserveTransaction,
	}
	s.kept.Portals = portal.Set{
		Account: &s.account, Client: s.client, Memory: s.memory, Types: &s.types, Activity: &s.activity,
		Scope: &s.kept.Scope, Tx: &s.tx, Guard: &s.guard, Env: &s.env, Planner: &s.planner,
		Statements: &s.kept.Statements, Observer: &s.observer, Dialect: s.kept.Dialect,
		RunUtility: s.utility.Run, CanRestart: s.retrier.CanRestart,
	}
}

// connectControl connects the parts that commit, roll back and retry.
func (s *Session) connectControl() {
	node, c := s.server, &s.server.config
	s.control = control.Control{
		Retained: &s.kept, Manager: c.Catalog, Vacuum: node.changes, Account: &s.account, Request: &s.request,
		Types: &s.types, Tx: &s.tx, Audit: &s.audit, Gate: &s.gate, Env: &s.env, Planner: &s.planner,
		Observer: &s.observer, Monitor: &s.host.Monitor, EndTemporary: s.ddl.CommitTemporary,
	}
	if !s.request.ForJob {
		s.control.TakeFault = c.TakeCommitFault
	}
	s.retrier = control.Retrier{
		Control: &s.control, Client: s.client, Notices: &s.notices, Guard: &s.guard, Rerun: s.rerun,
	}
}

// connectCommands connects the parts that run routines, and the statements that do not go through the planner.
func (s *Session) connectCommands(inspector *introspect.Inspector) {
	node, c := s.server, &s.server.config
	s.parameters = parameter.Editor{
		Request: &s.request, Types: &s.types, Notices: &s.notices, Activity: &s.activity, Settings: &s.kept.Settings,
		Scope: &s.kept.Scope, Tx: &s.tx, Guard: &s.guard, Control: &s.control, Dialect: s.kept.Dialect,
	}
	s.routines = routine.Runner{
		Logger: c.Logger, Manager: c.Catalog, Account: &s.account, Caches: &s.caches, Client: s.client,
		Memory: s.memory, Request: &s.request, Types: &s.types, Notices: &s.notices, Activity: &s.activity,
		Settings: &s.kept.Settings, Scope: &s.kept.Scope, Tx: &s.tx, Guard: &s.guard, Env: &s.env, Planner: &s.planner,
		Statements: &s.kept.Statements, Portals: &s.kept.Portals, Control: &s.control, Parameters: &s.parameters,
		Dialect: s.kept.Dialect, Inspector: inspector, RunUtility: s.utility.Run,
		Rows: exec.RowEnv{Types: &s.types},
	}
	s.ddl = ddl.Changer{
		Cluster: &node.cluster, Admission: c.Admission, DB: c.DB, Jobs: c.Jobs, Logger: c.Logger, Manager: c.Catalog,
		Peers: &node.peers, Services: node.features, Types: &s.types, Notices: &s.notices, Activity: &s.activity,
		Settings: &s.kept.Settings, Scope: &s.kept.Scope, Temporary: &s.kept.Temporary, Tx: &s.tx, Guard: &s.guard,
		Audit: &s.audit, Gate: &s.gate, Env: &s.env, Planner: &s.planner, Views: &s.views,
		Statements: &s.kept.Statements, Portals: &s.kept.Portals, Retrier: &s.retrier, Parameters: &s.parameters,
		Routines: &s.routines, Dialect: s.kept.Dialect, Monitor: &s.host.Monitor, Sequences: s.kept.Sequences,
	}
	s.copier = copier.Copier{
		DB: c.DB, Account: &s.account, Client: s.client, Types: &s.types, Notices: &s.notices, Activity: &s.activity,
		Tx: &s.tx, Guard: &s.guard, Env: &s.env, Planner: &s.planner, Control: &s.control, DDL: &s.ddl,
	}
	s.utility = utility.Runner{
		Cluster: &node.cluster, DB: c.DB, Request: &s.request, Types: &s.types, Notices: &s.notices,
		Activity: &s.activity, Advisory: &s.kept.Advisory, Settings: &s.kept.Settings, Scope: &s.kept.Scope, Tx: &s.tx,
		Guard: &s.guard, Audit: &s.audit, Notifications: &s.kept.Notifications, Env: &s.env, Planner: &s.planner,
		Statements: &s.kept.Statements, Portals: &s.kept.Portals, Control: &s.control, Retrier: &s.retrier,
		Parameters: &s.parameters, Routines: &s.routines, DDL: &s.ddl, Copier: &s.copier, Dialect: s.kept.Dialect,
		Features: &s.host, Sequences: s.kept.Sequences,
	}
}

// connectHost connects the part through which built-in functions, system views and features see all the others.
func (s *Session) connectHost(inspector *introspect.Inspector) {
	node, c := s.server, &s.server.config
	s.host = host.Host{
		AdvisoryFunctions: &host.AdvisoryLocks{
			Notices: &s.notices, Advisory: &s.kept.Advisory, Settings: &s.kept.Settings, Tx: &s.tx,
			Monitor: &s.host.Monitor, Sequences: s.kept.Sequences,
		},
		LargeObjectFunctions:  &host.LargeObjects{Scope: &s.kept.Scope, Tx: &s.tx, Guard: &s.guard},
		SequenceFunctions:     &host.Sequences{Clock: c.Clock, Tx: &s.tx, Guard: &s.guard, Sequences: s.kept.Sequences},
		NotificationFunctions: &s.kept.Notifications, RoutineFunctions: &s.routines, SettingFunctions: &s.parameters,
		TransactionFunctions: &s.tx, Inspector: inspector,
		Monitor: monitor.Monitor{Session: &s.host, PreparedName: node.cluster.PreparedName},

		Server: &node.info, Cluster: &node.cluster, Jobs: c.Jobs, Services: node.features, Vacuum: node.changes,
		Account: &s.account, Client: s.client, Request: &s.request, FeatureStates: &s.kept.States, Types: &s.types,
		Notices: &s.notices, OwnActivity: &s.activity, Settings: &s.kept.Settings, Scope: &s.kept.Scope, Tx: &s.tx,
		Guard: &s.guard, Audit: &s.audit, Gate: &s.gate, Env: &s.env, Planner: &s.planner,
		Statements: &s.kept.Statements, Portals: &s.kept.Portals, Parameters: &s.parameters, Routines: &s.routines,
		DDL: &s.ddl, Copier: &s.copier, Dialect: s.kept.Dialect, Sequences: s.kept.Sequences,
	}
}
