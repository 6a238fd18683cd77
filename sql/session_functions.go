package sql

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"runtime"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/introspect"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// sessionFunctions is the session as built-in functions and system views see it. Keeping these methods apart leaves
// Session with the API that a connection uses.
type sessionFunctions struct {
	*Session
	*introspect.Inspector
	monitor.Monitor
	dialectFunctions
}

var (
	_ types.SessionFunctions = (*sessionFunctions)(nil)
	_ catalog.SessionState   = (*sessionFunctions)(nil)
)

// inspectedSession implements introspect.Session.
type inspectedSession struct{ s *Session }

func (i inspectedSession) Catalog() *catalog.Transaction {
	i.s.ensureTxn()
	return i.s.tx.catalog
}

func (i inspectedSession) BindContext(ctx context.Context, r catalog.Resolver) *bind.Context {
	return i.s.planner.bindContext(ctx, r, "", nil)
}

// Setting implements types.SessionFunctions.
func (s *sessionFunctions) Setting(_ context.Context, name string) (string, bool) {
	g, err := s.settings.find(name)
	if err != nil {
		return "", false
	}
	return s.settings.show(g), true
}

// SetSetting implements types.SessionFunctions.
func (s *sessionFunctions) SetSetting(_ context.Context, name string, value types.Datum, local bool) (string, error) {
	g, err := settings.FindForAssignment(name)
	if err != nil {
		return "", err
	}
	if s.frame.sponsor() != "" && !s.IsSuperuser(s.callUser()) { // The sponsor's SQL would run under the new value.
		return "", errNotForJob("set parameter " + strconv.Quote(name))
	}
	if value.Null {
		err := s.settings.reset(g, local)
		return s.settings.show(g), err
	}
	return s.settings.assign(g, value.S, local)
}

// CurrentDatabase implements types.SessionFunctions.
func (s *sessionFunctions) CurrentDatabase() string { return s.request.Database }

// SearchPath implements types.SessionFunctions.
func (s *sessionFunctions) SearchPath(ctx context.Context, withImplicit bool) ([]string, error) {
	s.ensureTxn()
	schemas, err := s.tx.catalog.SearchPath(ctx)
	if err != nil {
		return nil, err
	}
	list := make([]string, 0, len(schemas))
	if awaited, err := s.tx.catalog.NeedsTemporarySchema(ctx); err != nil {
		return nil, err
	} else if awaited {
		list, s.tx.showedTemporary = append(list, catalog.TemporarySchemaAlias), true
	}
	for _, schema := range schemas {
		if !withImplicit &&
			(schema.Name == catalog.PgCatalogSchemaName &&
				!slices.Contains(s.settings.current.SearchPath, catalog.PgCatalogSchemaName) || schema.IsTemporary() &&
				!slices.Contains(s.settings.current.SearchPath, catalog.TemporarySchemaAlias)) {
			continue
		}
		list = append(list, schema.Name)
	}
	return list, nil
}

// BackendPID implements types.SessionFunctions.
func (s *sessionFunctions) BackendPID() int32 { return s.pid }

// Version implements types.SessionFunctions.
func (s *sessionFunctions) Version() string {
	return "PostgreSQL " + s.types.Version.String() + " (Cairn " + s.server.config.Version + ") on " +
		runtime.GOARCH + "-" + runtime.GOOS + ", compiled by " + runtime.Version() + ", 64-bit"
}

// FollowerReadTimestamp implements types.SessionFunctions.
func (s *sessionFunctions) FollowerReadTimestamp(statement int64) int64 {
	if s.server.config.FollowerReadAge == nil {
		return statement - 1 // AS OF SYSTEM TIME requires a time in the past.
	}
	return statement - s.server.config.FollowerReadAge().Microseconds()
}

// ServerStartTime implements types.SessionFunctions.
func (s *sessionFunctions) ServerStartTime() int64 { return s.server.started }

// SettingsLoadTime implements types.SessionFunctions.
func (s *sessionFunctions) SettingsLoadTime() int64 { return s.server.started }

// ClientAddress implements types.SessionFunctions.
func (s *sessionFunctions) ClientAddress() netip.AddrPort { return s.request.ClientAddress }

// ServerAddress implements types.SessionFunctions.
func (s *sessionFunctions) ServerAddress() netip.AddrPort { return s.request.ServerAddress }

// CurrentQuery implements types.SessionFunctions.
func (s *sessionFunctions) CurrentQuery() string { return s.frame.query }

// TransactionID implements types.SessionFunctions.
func (s *sessionFunctions) TransactionID(ctx context.Context) (_ uint64, err error) {
	if s.ensureTxn(); s.tx.xid == 0 {
		s.tx.xid, err = s.tx.catalog.Number(ctx, s.server.xids)
		s.activity.xid.Store(uint32(s.tx.xid))
	}
	return s.tx.xid, err
}

// RecentTransactionID implements types.SessionFunctions.
func (s *sessionFunctions) RecentTransactionID(ctx context.Context) (_ uint64, err error) {
	if s.tx.recentXID = cmp.Or(s.tx.recentXID, s.tx.xid); s.tx.recentXID == 0 {
		s.tx.recentXID, err = s.server.xids.Next(ctx)
		s.server.xids.End(s.tx.recentXID, hlc.Timestamp{})
	}
	return s.tx.recentXID, err
}

// ShownTransactionID implements types.SessionFunctions.
func (s *sessionFunctions) ShownTransactionID(ctx context.Context, assign bool) (uint64, error) {
	if s.tx.xid == 0 && !assign {
		return 0, nil
	}
	id, err := s.TransactionID(ctx)
	if err != nil || id == s.tx.orderedXID {
		return id, err
	}
	if err := s.server.orderTransactionID(ctx, id); err != nil {
		return 0, err
	}
	s.tx.trackedXID = id
	if err := s.server.outcomes.Begin(ctx, id); err != nil {
		return 0, err
	}
	s.tx.orderedXID = id
	return id, nil
}

// Notice implements types.SessionFunctions.
func (s *sessionFunctions) Notice(severity, code, message string) {
	s.notice(severity, pgerror.New(code, message))
}

// SystemUser implements types.SessionFunctions.
func (s *sessionFunctions) SystemUser() string { return s.request.SystemUser }

// TypeByName implements types.SessionFunctions.
func (s *sessionFunctions) TypeByName(ctx context.Context, name string) (*types.T, error) {
	host := routineHost{s: s.Session}
	statements, err := host.Parse(ctx, "SELECT CAST(NULL AS "+name+"\n)")
	if err != nil && pgerror.Code(err) != pgerror.Syntax {
		return nil, err
	}
	if len(statements) == 1 {
		query, _ := statements[0].AST.(*parser.Select)
		if query != nil && len(query.Targets) == 1 {
			cast, _ := query.Targets[0].Expression.(*parser.Cast)
			if cast != nil && !cast.Type.SetOf {
				t, err := host.ResolveType(ctx, cast.Type)
				if err != nil {
					return nil, clientError(err).WithPosition(0)
				}
				return t, nil
			}
		}
	}
	return nil, pgerror.Newf(pgerror.Syntax, "invalid type name \"%s\"", name)
}

// DomainViolation implements types.SessionFunctions.
func (s *sessionFunctions) DomainViolation(ctx context.Context, t *types.T, d types.Datum) (*pgerror.Error, error) {
	s.frame.callAuthor = "" // The domain's owner has written the calls in its constraints.
	check, _, err := s.domainCheck(ctx, t)
	if err != nil {
		return nil, err
	}
	return check(d)
}

// domainCheck compiles the constraints of the domains in a type, and reports whether they call user-defined functions.
func (s *Session) domainCheck(ctx context.Context, t *types.T) (_ copyio.Check, callsRoutines bool, _ error) {
	const id = 1 << 16 // The binder numbers its own columns from 1.
	c := s.planner.bindContext(ctx, s.tx.catalog, "", nil)
	checked, err := bind.DomainOf(c, &plan.Variable{ID: id, T: t}, t)
	if err != nil {
		return nil, false, err
	}
	env := &exec.Env{}
	s.fillEnv(env)
	evaluator, err := exec.NewEvaluator(ctx, env, []plan.ColumnID{id}, []*types.T{t}, []plan.Scalar{checked})
	check := func(d types.Datum) (*pgerror.Error, error) {
		_, err := evaluator.Row([]types.Datum{d})
		// An error with a context comes from within a function, whose effects only a rollback can undo.
		e, _ := errors.AsType[*pgerror.Error](err)
		if e != nil && e.Where == "" && (e.Code == pgerror.CheckViolation || e.Code == pgerror.NotNullViolation) {
			return e, nil
		}
		return nil, err
	}
	return check, plan.AnyCall(checked, func(f *types.Bound) bool { return f.Routine != nil || f.RunsQueries }), err
}

// TemporaryBytes implements types.SessionFunctions.
func (s *sessionFunctions) TemporaryBytes() int64 {
	if s.disk() == nil {
		return 0
	}
	return s.disk().Used()
}
