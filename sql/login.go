package sql

import (
	"context"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// connectTimeout bounds how long a new session waits for the catalog.
const connectTimeout = 30 * time.Second

// login checks that an authenticated user may open the session, and applies the session's initial settings. The session
// must already be registered with the server, so that concurrent logins count each other.
func (s *Session) login() (database *catalog.Database, err error) {
	ctx, cancel := context.WithTimeout(s.activity.Ctx, connectTimeout)
	defer cancel()
	err = s.server.read(ctx, s.kept.Scope.Names(), func(x *catalog.Transaction) (err error) {
		var role *catalog.Role
		role, database, err = s.checkLogin(ctx, x)
		if err != nil {
			return err
		}
		s.useDatabase(database)
		s.kept.Settings.Init(s.server.defaults)
		if !s.request.ForJob {
			s.kept.Scope.Become(settings.Builtin("session_authorization"), role, false)
			s.useBudgetOf(role.ID)
		}
		defaults, err := privilege.DefaultSettings(ctx, x, role, database)
		if err != nil {
			return err
		}
		for _, setting := range defaults {
			name, value, _ := strings.Cut(setting, "=")
			if placement.IsParameter(name) {
				continue // It applies to the database's tables, not to sessions.
			}
			if err := s.parameters.AssignAtLogin(ctx, x, name, value, true); err != nil && !s.request.ForJob {
				s.server.config.Logger.Warn("a default setting was not applied", "role", role.Name,
					"database", database.Name, "setting", name, "error", err)
			}
		}
		for _, w := range s.request.Settings {
			if err := s.parameters.AssignAtLogin(ctx, x, w.Name, w.Value, s.request.ForJob); err != nil {
				return err
			}
		}
		s.kept.Settings.Initial = s.kept.Settings.Current
		return nil
	})
	return database, err
}

func (s *Session) useDatabase(d *catalog.Database) {
	s.kept.Notifications.Database, s.control.Counters = uint32(d.ID), s.server.info.Databases.Of(d.ID)
	s.observer.Database, s.kept.Settings.Locale = d.ID, d.Locale
}

func (s *Session) useBudgetOf(role catalog.ID) {
	budget := s.server.budgets.Role(role)
	s.gate.UseBudget(budget)
	s.env.Disk = budget.Disk
}

// fireLoginTriggers calls the triggers of the event login in one transaction. It retries after a conflict, because
// clients do not expect one while they connect.
func (s *Session) fireLoginTriggers() error {
	return s.runExtended("", func(ctx context.Context) error {
		s.activity.RestartTimeout(0) // As in PostgreSQL, statement_timeout does not apply.
		return s.retrier.RunFirst(ctx, attempt.Login, func() error {
			if err := s.tx.BeginStatement(ctx); err != nil {
				return err
			}
			e := &types.DDLEvent{Name: catalog.Login, Tag: "LOGIN"}
			triggers := s.tx.Catalog.CurrentDatabase().TriggersOf(e.Name, e.Tag, s.kept.Settings.Current.Replica)
			for _, g := range triggers {
				if err := s.routines.CallEventTrigger(ctx, g.Function, e); err != nil {
					return err
				}
			}
			return s.control.Commit(ctx)
		})
	})
}

// checkLogin returns the session's role and database, or the reason why the role may not connect to it.
func (s *Session) checkLogin(ctx context.Context, x *catalog.Transaction) (*catalog.Role, *catalog.Database, error) {
	role, err := x.RoleNamed(ctx, s.request.User)
	if err != nil {
		return nil, nil, err
	}
	if role == nil {
		return nil, nil, pgerror.Newf(pgerror.InvalidAuthorization, "role \"%s\" does not exist", s.request.User)
	}
	if !role.Login && !s.request.ForJob {
		return nil, nil, pgerror.Newf(pgerror.InvalidAuthorization, "role \"%s\" is not permitted to log in", role.Name)
	}
	if s.request.Replication && !replication.MayReplicate(role) {
		return nil, nil,
			pgerror.New(pgerror.InsufficientPrivilege, "must be superuser or replication role to start walsender")
	}
	database, err := x.DatabaseNamed(ctx, s.request.Database)
	if err != nil {
		return nil, nil, err
	}
	if database == nil {
		return nil, nil, pgerror.Newf(pgerror.InvalidCatalogName, "database \"%s\" does not exist", s.request.Database)
	}
	if s.request.ForJob {
		return role, database, nil
	}
	if database.RefusesConnections {
		return nil, nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"database %q is not currently accepting connections", database.Name)
	}
	rights, err := x.Rights(ctx, role.Name)
	if err != nil {
		return nil, nil, err
	}
	if !rights.May(database, catalog.MayConnect) {
		return nil, nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for database \"%s\"",
			database.Name).WithDetail("User does not have CONNECT privilege.")
	}
	return role, database, s.checkConnectionLimits(ctx, role, database)
}

// checkConnectionLimits enforces CONNECTION LIMIT across all nodes that answer. As in PostgreSQL, superusers are
// exempt, and two logins that compete for the last slot may both be refused.
func (s *Session) checkConnectionLimits(ctx context.Context, role *catalog.Role, database *catalog.Database) error {
	if role.Superuser || (role.ConnLimit < 0 && database.ConnLimit == nil) {
		return nil
	}
	var ofRole, ofDatabase int32
	for _, a := range s.server.peers.AskAll(ctx, &peer.Request{Sessions: true}).Sessions {
		if a.User == role.Name {
			ofRole++
		}
		if a.Database == database.Name {
			ofDatabase++
		}
	}
	switch {
	case role.ConnLimit >= 0 && ofRole > role.ConnLimit:
		return pgerror.Newf(pgerror.TooManyConnections, "too many connections for role \"%s\"", role.Name)
	case database.ConnLimit != nil && ofDatabase > *database.ConnLimit:
		return pgerror.Newf(pgerror.TooManyConnections, "too many connections for database \"%s\"", database.Name)
	}
	return nil
}
