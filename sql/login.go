package sql

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// connectTimeout bounds how long a new session waits for the catalog.
const connectTimeout = 30 * time.Second

// login checks that an authenticated user may open the session, and applies the session's initial settings. The session
// must already be registered with the server, so that concurrent logins count each other.
func (s *Session) login() (database *catalog.Database, err error) {
	ctx, cancel := context.WithTimeout(s.activity.ctx, connectTimeout)
	defer cancel()
	err = s.server.read(ctx, s.names(), func(x *catalog.Transaction) (err error) {
		var role *catalog.Role
		role, database, err = s.checkLogin(ctx, x)
		if err != nil {
			return err
		}
		s.notifications.database, s.counters = uint32(database.ID), s.server.databases.Of(database.ID)
		s.observer.database, s.settings.locale = database.ID, database.Locale
		s.settings.restore(settingsSnapshot{current: s.server.defaults, nonLocal: s.server.defaults})
		if !s.request.forJob {
			s.settings.become(settings.Builtin("session_authorization"), role, false)
			s.useBudgetOf(role)
		}
		defaults, err := defaultSettings(ctx, x, role, database)
		if err != nil {
			return err
		}
		for _, setting := range defaults {
			name, value, _ := strings.Cut(setting, "=")
			if placement.IsParameter(name) {
				continue // It applies to the database's tables, not to sessions.
			}
			if err := s.settings.assignAtLogin(ctx, x, name, value, true); err != nil && !s.request.forJob {
				s.server.config.Logger.Warn("a default setting was not applied", "role", role.Name,
					"database", database.Name, "setting", name, "error", err)
			}
		}
		for _, w := range s.request.Settings {
			if err := s.settings.assignAtLogin(ctx, x, w.Name, w.Value, s.request.forJob); err != nil {
				return err
			}
		}
		s.settings.initial = s.settings.current
		return nil
	})
	return database, err
}

// fireLoginTriggers calls the triggers of the event login in one transaction. It retries after a conflict, because
// clients do not expect one while they connect.
func (s *Session) fireLoginTriggers() (err error) {
	const attempts = 20
	for range attempts {
		err = s.runExtended("", func(ctx context.Context) error {
			err := s.beginStatement(ctx)
			if err != nil {
				return err
			}
			e := &types.DDLEvent{Name: catalog.Login, Tag: "LOGIN"}
			for _, g := range s.tx.catalog.CurrentDatabase().TriggersOf(e.Name, e.Tag, s.settings.current.Replica) {
				err = s.callEventTrigger(ctx, g.Function, e)
				if err != nil {
					return err
				}
			}
			s.preventRetry() // There is no statement to replay.
			return nil
		})
		err = cmp.Or(err, s.Sync())
		if pgerror.Code(err) != pgerror.SerializationFailure {
			break
		}
	}
	return err
}

// defaultSettings returns the settings of a role in a database, as name=value. Later ones override earlier ones.
func defaultSettings(
	ctx context.Context, x *catalog.Transaction, role *catalog.Role, database *catalog.Database,
) (catalog.Settings, error) {
	first, err := catalog.BootstrapSuperuser(ctx, x)
	if err != nil {
		return nil, err
	}
	return slices.Concat(first.CommonSettings, database.Settings, role.Settings[0], role.Settings[database.ID]), nil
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
	if !role.Login && !s.request.forJob {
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
	if s.request.forJob {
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
	if role.Superuser || role.ConnLimit < 0 && database.ConnLimit == nil {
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

// assignAtLogin applies one setting to a new session. If the parameter stored is true, the setting is a default from
// ALTER ROLE or ALTER DATABASE … SET, and otherwise it comes from the client's startup packet. A stored default needs
// no privilege check, because that was done when it was stored. The exception is a setting that names a role, for which
// the user's membership is always checked now.
func (st *sessionSettings) assignAtLogin(
	ctx context.Context, x *catalog.Transaction, name, text string, stored bool,
) error {
	g, err := settings.FindForAssignment(name)
	if err != nil {
		return err
	}
	if g.NamesRole() {
		return st.setRole(ctx, x, g, text, false)
	}
	if !stored {
		if err := st.authorize(ctx, x, g); err != nil {
			return err
		}
	}
	value, err := g.Canonical(text)
	if err != nil {
		return err
	}
	st.put(g, value, false)
	return nil
}

// changeDefaults applies SET or RESET to the stored settings of a role, a database or a routine. As in PostgreSQL,
// RESET ALL keeps the settings that the user may not change.
func (st *sessionSettings) changeDefaults(
	ctx context.Context, old catalog.Settings, n *parser.Set,
) (catalog.Settings, error) {
	if n.Modes != nil {
		return nil, pgerror.Unsupported("a transaction mode as a default").
			WithHint("Set default_transaction_isolation or default_transaction_read_only.")
	}
	if n.All {
		return slices.DeleteFunc(slices.Clone(old), func(setting string) bool {
			name, _, _ := strings.Cut(setting, "=")
			g, err := settings.FindForAssignment(name)
			return err != nil || st.authorizeDefault(ctx, g) == nil
		}), nil
	}
	g, err := settings.FindForAssignment(n.Name)
	if err != nil {
		return nil, err
	}
	if err := st.authorizeDefault(ctx, g); err != nil {
		return nil, err
	}
	if n.ToDefault {
		return old.Without(g.Name), nil
	}
	isMode := strings.HasPrefix(g.Name, "transaction_") && g.Name != "transaction_timeout"
	if isMode || g.Name == "seed" || g.Name == "session_authorization" {
		return nil, pgerror.Unsupported("a default for " + g.Name)
	}
	text, err := st.valueOf(g, n)
	if err == nil {
		_, err = g.Canonical(text)
	}
	changed := old.With(g.Name, text)
	return changed, cmp.Or(err, checkDefaultsSize(changed))
}

// These bound one list of default settings, which the sessions of other roles may have to apply.
const (
	maxDefaults      = 1000
	maxDefaultsBytes = 256 << 10
)

func checkDefaultsSize(defaults catalog.Settings) error {
	size := 0
	for _, setting := range defaults {
		size += len(setting)
	}
	if len(defaults) > maxDefaults || size > maxDefaultsBytes {
		return pgerror.Newf(pgerror.ProgramLimitExceeded,
			"an object can have at most %d default settings with %d bytes together", maxDefaults, maxDefaultsBytes)
	}
	return nil
}

// authorizeDefault checks that the current user may store a default for the setting g with ALTER ROLE or ALTER DATABASE
// … SET. That needs the same privilege as SET, except that, as in PostgreSQL, only a superuser may store a default for
// a custom setting such as myapp.option.
func (st *sessionSettings) authorizeDefault(ctx context.Context, g *settings.Parameter) error {
	if _, err := settings.Find(g.Name); err != nil || g.Stored {
		g = &settings.Parameter{Name: g.Name, Context: "superuser"}
	}
	return st.authorize(ctx, st.session.tx.catalog, g)
}
