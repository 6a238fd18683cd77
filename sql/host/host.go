// Package host presents a session to the code that statements call: built-in functions, system views, features, jobs
// and other dialects. These know only the interfaces of packages types, catalog and feature, which Host implements with
// the parts of the session.
package host

import (
	"context"
	"net/netip"
	"runtime"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/routine"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/introspect"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/session/parameter"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/throttle"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/utility/copier"
	"github.com/cairndb/cairn/sql/utility/ddl"
	"github.com/cairndb/cairn/sql/vacuum"
)

// Host is a session as built-in functions, system views and features see it. They reach it through
// types.Context.Session. Other parts implement the embedded interfaces.
type Host struct {
	types.AdvisoryFunctions
	types.LargeObjectFunctions
	types.NotificationFunctions
	types.RoutineFunctions
	types.SequenceFunctions
	types.SettingFunctions
	types.TransactionFunctions
	*introspect.Inspector
	monitor.Monitor

	Cluster       *transaction.Cluster
	Jobs          *jobs.Registry
	Services      *feature.Node
	Vacuum        *vacuum.Service
	Account       *limit.Account
	Client        client.Connection
	Request       *client.Request
	FeatureStates *feature.States
	Types         *types.Context
	Notices       *client.Notices
	OwnActivity   *activity.Activity
	Settings      *scope.Settings
	Scope         *scope.Scope
	Tx            *transaction.Transaction
	Guard         *privilege.Guard
	Audit         *auditor.Auditor
	Gate          *throttle.Gate
	Env           *execution.Environment
	Planner       *planning.Planner
	Statements    *statement.Set
	Portals       *portal.Set
	Parameters    *parameter.Editor
	Routines      *routine.Runner
	DDL           *ddl.Changer
	Copier        *copier.Copier
	Dialect       dialect.Hooks
	Sequences     *catalog.SequenceState

	// Server describes the node.
	Server *ServerInfo
}

// ServerInfo is what functions and views show of a node.
type ServerInfo struct {
	// Version is Cairn's own version, and Started is the timestamptz at which the node started.
	Version string
	Started int64
	// FollowerReadAge, AuthenticationRules and IdentityMappings are as in the server's configuration, and may be nil.
	FollowerReadAge     func() time.Duration
	AuthenticationRules func() []catalog.AuthenticationRule
	IdentityMappings    func() []catalog.IdentityMapping
	Databases           monitor.Databases
}

// These methods implement types.SessionFunctions, catalog.SessionState and bind.JobSession, which document them.

func (h *Host) CurrentUser() string { return h.Scope.CurrentUser() }

func (h *Host) SessionUser() string { return h.Scope.SessionUser() }

func (h *Host) InJob() bool { return h.Scope.InJob() }

func (h *Host) Sponsor(author string) (end func()) { return h.Scope.AttributeCall(author) }

func (h *Host) IsSuperuser(role string) bool { return h.Guard.IsSuperuser(role) }

func (h *Host) ProcessID() int32 { return h.OwnActivity.PID }

func (h *Host) Memory() *limit.Account { return h.Account }

func (h *Host) Rights(ctx context.Context) (*catalog.Rights, error) { return h.Guard.Rights(ctx) }

func (h *Host) StatementRights(ctx context.Context) (*catalog.Rights, error) {
	return h.Guard.StatementRights(ctx)
}

func (h *Host) AuditAccess(t *catalog.Table, kind catalog.Access) error {
	return h.Audit.AuditAccess(t, kind)
}

// SessionDialect returns the state of the session's dialect, for the built-in functions of that dialect.
func (h *Host) SessionDialect() any { return h.Dialect }

var (
	_ types.SessionFunctions = (*Host)(nil)
	_ catalog.SessionState   = (*Host)(nil)
	_ bind.JobSession        = (*Host)(nil)
)

// inspectedSession implements introspect.Session.
type inspectedSession struct{ host *Host }

// NewInspector returns the functions that describe database objects.
func (h *Host) NewInspector() *introspect.Inspector { return introspect.New(inspectedSession{h}) }

func (i inspectedSession) Catalog() *catalog.Transaction {
	i.host.Tx.Open()
	return i.host.Tx.Catalog
}

func (i inspectedSession) BindContext(ctx context.Context, r catalog.Resolver) *bind.Context {
	return i.host.Planner.BindContext(ctx, r, "", nil)
}

// CurrentDatabase implements types.ConnectionFunctions.
func (h *Host) CurrentDatabase() string { return h.Request.Database }

// SearchPath implements types.ConnectionFunctions.
func (h *Host) SearchPath(ctx context.Context, withImplicit bool) ([]string, error) {
	h.Tx.Open()
	schemas, err := h.Tx.Catalog.SearchPath(ctx)
	if err != nil {
		return nil, err
	}
	list := make([]string, 0, len(schemas))
	if awaited, err := h.Tx.Catalog.NeedsTemporarySchema(ctx); err != nil {
		return nil, err
	} else if awaited {
		list, h.Tx.ShowedTemporary = append(list, catalog.TemporarySchemaAlias), true
	}
	for _, schema := range schemas {
		name := schema.Name
		if schema.IsTemporary() {
			name = catalog.TemporarySchemaAlias
		}
		isSearchedAnyway := name == catalog.PgCatalogSchemaName || schema.IsTemporary()
		if withImplicit || !isSearchedAnyway || slices.Contains(h.Settings.Current.SearchPath, name) {
			list = append(list, schema.Name)
		}
	}
	return list, nil
}

// BackendPID implements types.ConnectionFunctions.
func (h *Host) BackendPID() int32 { return h.OwnActivity.PID }

// Version implements types.ConnectionFunctions.
func (h *Host) Version() string {
	return "PostgreSQL " + h.Types.Version.String() + " (Cairn " + h.Server.Version + ") on " +
		runtime.GOARCH + "-" + runtime.GOOS + ", compiled by " + runtime.Version() + ", 64-bit"
}

// FollowerReadTimestamp implements types.ConnectionFunctions.
func (h *Host) FollowerReadTimestamp(statement int64) int64 {
	if h.Server.FollowerReadAge == nil {
		return statement - 1 // AS OF SYSTEM TIME requires a time in the past.
	}
	return statement - h.Server.FollowerReadAge().Microseconds()
}

// ServerStartTime implements types.ConnectionFunctions.
func (h *Host) ServerStartTime() int64 { return h.Server.Started }

// SettingsLoadTime implements types.ConnectionFunctions.
func (h *Host) SettingsLoadTime() int64 { return h.Server.Started }

// ClientAddress implements types.ConnectionFunctions.
func (h *Host) ClientAddress() netip.AddrPort { return h.Request.ClientAddress }

// ServerAddress implements types.ConnectionFunctions.
func (h *Host) ServerAddress() netip.AddrPort { return h.Request.ServerAddress }

// CurrentQuery implements types.ConnectionFunctions.
func (h *Host) CurrentQuery() string { return h.Statements.Query }

// Notice implements types.ConnectionFunctions.
func (h *Host) Notice(severity, code, message string) {
	h.Notices.Send(severity, pgerror.New(code, message))
}

// SystemUser implements types.ConnectionFunctions.
func (h *Host) SystemUser() string { return h.Request.SystemUser }

// TemporaryBytes implements types.ConnectionFunctions.
func (h *Host) TemporaryBytes() int64 {
	if h.Env.Disk == nil {
		return 0
	}
	return h.Env.Disk.Used()
}

// Definition implements types.ObjectFunctions.
func (h *Host) Definition(ctx context.Context, request types.DefinitionRequest) (string, bool, error) {
	return h.Settings.PrintedSQL(h.Inspector.Definition(ctx, request))
}

// Expression implements types.ObjectFunctions.
func (h *Host) Expression(
	ctx context.Context, stored string, relation types.OID, pretty bool,
) (string, bool, error) {
	return h.Settings.PrintedSQL(h.Inspector.Expression(ctx, stored, relation, pretty))
}

// RowSecurityActive implements types.ConnectionFunctions.
func (h *Host) RowSecurityActive(ctx context.Context, table types.OID) (bool, error) {
	rights, err := h.Guard.Rights(ctx)
	if err != nil {
		return false, err
	}
	r, err := h.Tx.Catalog.Unlocked().RelationByID(ctx, catalog.ID(table))
	t, ok := r.(*catalog.Table)
	return ok && rights.SubjectToRowSecurity(t), err
}

// AssumeSize implements types.ConnectionFunctions.
func (h *Host) AssumeSize(
	ctx context.Context, schema, table string, rows float64, pages int64,
) (bool, error) {
	h.Tx.Open()
	if err := h.Guard.RequireSchema(ctx, schema); err != nil {
		return false, err
	}
	r, err := h.Tx.Catalog.Relation(ctx, catalog.Name{Schema: schema, Object: table})
	if r == nil && err == nil { // It may be an index, which has the size of its table.
		_, err = types.Parse(h.Types, types.Regclass, types.QuoteIdentifier(schema)+"."+types.QuoteIdentifier(table))
	}
	t, ok := r.(*catalog.Table)
	if !ok || t.IsVirtual() {
		return false, err
	}
	return true, h.Guard.AssumeSize(ctx, t, rows, pages)
}

func init() {
	types.Register(types.Overload{
		OID: 3086, Name: "pg_extension_config_dump", Args: []*types.T{types.Regclass, types.Text}, Return: types.Void,
		Volatility: 'v', Traits: types.RetrySafe, RunsQueries: true, Eval: dumpAsConfiguration,
	})
}

func dumpAsConfiguration(c *types.Context, a []types.Datum) (types.Datum, error) {
	h, ok := c.Session().(*Host)
	if !ok || h.Scope.Extension == 0 {
		return types.DNull, pgerror.New(pgerror.FeatureNotSupported,
			"pg_extension_config_dump() can only be called from an SQL script executed by CREATE EXTENSION")
	}
	if err := h.Routines.UseTransaction(c.Ctx); err != nil {
		return types.DNull, err
	}
	table := catalog.ConfigurationTable{Relation: catalog.ID(a[0].I), Condition: a[1].S}
	return types.Datum{}, h.DDL.SchemaEnv().AddConfigurationTable(c.Ctx, table)
}
