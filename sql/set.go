package sql

import (
	"context"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/settings"
	"github.com/cairndb/cairn/sql/types"
)

// authorizeSetting returns an error unless the current user may change a setting. Every way to change one calls it:
// SET, RESET, set_config, the startup packet, and the defaults of roles and databases.
func (s *Session) authorizeSetting(ctx context.Context, x *catalog.Transaction, g *settings.Parameter) error {
	if g.Context != "superuser" {
		return g.Settable()
	}
	rights, err := x.Rights(ctx, s.CurrentUser())
	if err == nil && !rights.Superuser() {
		err = pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to set parameter \"%s\"", g.Name)
	}
	return err
}

// authorizeSet is authorizeSetting in the session's transaction, which it opens only if it has to read the catalog.
func (s *Session) authorizeSet(g *settings.Parameter) error {
	if g.Context == "superuser" {
		s.ensureTxn()
	}
	return s.authorizeSetting(s.types.Ctx, s.tx.catalog, g)
}

// runSet runs SET and RESET.
func (s *Session) runSet(n *parser.Set) (tag string, err error) {
	tag = "SET"
	if n.Reset {
		tag = "RESET"
	}
	if n.Modes != nil {
		return tag, s.runSetModes(s.types.Ctx, n)
	}
	if n.Snapshot != nil {
		if n.Local {
			return "", pgerror.New(pgerror.FeatureNotSupported, "SET LOCAL TRANSACTION SNAPSHOT is not implemented")
		}
		return tag, s.importSnapshot(s.types.Ctx, *n.Snapshot)
	}
	if n.All {
		s.settings.resetAll()
		s.applySettings()
		return tag, nil
	}
	g, err := settings.FindForAssignment(n.Name)
	if err != nil {
		return "", err
	}
	if n.Local && !s.tx.spansStatements() {
		s.notice("WARNING",
			pgerror.New(pgerror.NoActiveSQLTransaction, "SET LOCAL can only be used in transaction blocks"))
	}
	if n.ToDefault {
		return tag, s.resetSetting(g, n.Local)
	}
	text, err := s.valueOf(g, n)
	if err != nil {
		return "", err
	}
	_, err = s.assign(g, text, n.Local)
	return tag, err
}

// valueOf returns the value that a SET assigns to the setting g.
func (s *Session) valueOf(g *settings.Parameter, n *parser.Set) (string, error) {
	if !n.FromCurrent {
		return settings.Text(g, n.Values)
	}
	g, err := s.settings.find(n.Name)
	if err != nil {
		return "", err
	}
	return s.show(g), nil
}

func (s *Session) runSetModes(ctx context.Context, n *parser.Set) error {
	if !n.Session {
		if s.dialect.deferModes(n.Modes) {
			return nil
		}
		if !s.tx.spansStatements() {
			s.notice("WARNING",
				pgerror.New(pgerror.NoActiveSQLTransaction, "SET TRANSACTION can only be used in transaction blocks"))
			// Despite the warning, the modes apply to the rest of the implicit transaction, that is, to any statements
			// before the next Sync.
		}
		return s.setModes(ctx, n.Modes)
	}
	m := n.Modes
	if m.Isolation != "" {
		s.put(settings.Builtin("default_transaction_isolation"), m.Isolation, false)
	}
	if m.ReadOnly != nil {
		s.put(settings.Builtin("default_transaction_read_only"), settings.OnOff(*m.ReadOnly), false)
	}
	if m.Deferrable != nil {
		s.put(settings.Builtin("default_transaction_deferrable"), settings.OnOff(*m.Deferrable), false)
	}
	return nil
}

// assign validates and sets the value of a setting, and returns the value as SHOW prints it.
func (s *Session) assign(g *settings.Parameter, text string, local bool) (string, error) {
	switch g.Name {
	case "transaction_isolation":
		value, err := g.Canonical(text)
		if err != nil {
			return "", err
		}
		return value, s.setModes(s.types.Ctx, &parser.TransactionModes{Isolation: value})
	case "transaction_read_only", "transaction_deferrable":
		on, ok := settings.ParseBool(text)
		if !ok {
			_, err := g.Canonical(text)
			return "", err
		}
		if g.Name == "transaction_read_only" {
			return settings.OnOff(on), s.setModes(s.types.Ctx, &parser.TransactionModes{ReadOnly: &on})
		}
		return settings.OnOff(on), s.setModes(s.types.Ctx, &parser.TransactionModes{Deferrable: &on})
	case "session_authorization", "role":
		s.ensureTxn()
		return text, s.setRole(s.types.Ctx, s.tx.catalog, g, text, local)
	case "DateStyle":
		var err error
		if text, err = settings.ReadDateStyle(text, s.show(g)); err != nil {
			return "", err
		}
	case "default_text_search_config":
		var err error
		if text, err = s.qualifiedConfiguration(g, text); err != nil {
			return "", err
		}
	case "seed":
		seed, err := types.Parse(&s.types, types.Float8, text)
		if err == nil {
			_, err = types.Functions("setseed")[0].Eval(&s.types, []types.Datum{seed})
		}
		return "unavailable", err
	}
	if err := s.authorizeSet(g); err != nil {
		return "", err
	}
	if err := s.settings.reserve(s.types.Ctx, g, text); err != nil {
		return "", err
	}
	// The text is copied because it may be a substring that would keep a much larger string in memory.
	value, err := g.Canonical(strings.Clone(text))
	if err != nil {
		return "", err
	}
	s.put(g, value, local)
	return value, nil
}

// setRole runs SET ROLE and SET SESSION AUTHORIZATION. SET ROLE is allowed if the session user is a member of the role
// or a superuser. SET SESSION AUTHORIZATION is allowed if the user that logged in is that role or a superuser.
func (s *Session) setRole(
	ctx context.Context, x *catalog.Transaction, g *settings.Parameter, name string, local bool,
) error {
	if s.frame.definer {
		return pgerror.Newf(pgerror.InsufficientPrivilege,
			"cannot set parameter \"%s\" within security-definer function", g.Name)
	}
	if s.frame.acting != "" || s.request.forJob {
		return pgerror.Newf(pgerror.InsufficientPrivilege,
			"cannot set parameter \"%s\" within security-restricted operation", g.Name)
	}
	x, err := x.PresentSchema(ctx)
	if err != nil {
		return err
	}
	user := s.request.User
	if g.Name == "role" {
		user = s.SessionUser()
	}
	rights, err := x.Rights(ctx, user)
	if err != nil {
		return err
	}
	if name == "none" && g.Name == "role" {
		s.put(g, name, local)
		s.put(settings.Builtin("is_superuser"), settings.OnOff(rights.Superuser()), local)
		return nil
	}
	role, err := x.RoleNamed(ctx, name)
	if err != nil {
		return err
	}
	if role == nil {
		return pgerror.Newf(pgerror.InvalidParameterValue, "role \"%s\" does not exist", name)
	}
	allowed := name == user || rights.Superuser()
	if !allowed && g.Name == "role" {
		if allowed, err = catalog.IsMember(ctx, x, user, name); err != nil {
			return err
		}
	}
	if !allowed {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to set %s \"%s\"",
			strings.ReplaceAll(g.Name, "_", " "), name)
	}
	s.become(g, role, local)
	return nil
}

// become makes a role the current user, and the session user too if g is session_authorization.
func (s *Session) become(g *settings.Parameter, role *catalog.Role, local bool) {
	if _, known := s.identities.ids[role.Name]; !known || role.Name != s.request.User {
		s.identities.ids[role.Name] = role.ID
	}
	s.identities.epoch = 0
	s.put(g, role.Name, local)
	if g.Name == "session_authorization" {
		s.put(settings.Builtin("role"), "none", local)
	}
	s.put(settings.Builtin("is_superuser"), settings.OnOff(role.Superuser), local)
}

// resetSetting restores the value that a setting had when the session began.
func (s *Session) resetSetting(g *settings.Parameter, local bool) error {
	switch g.Name {
	case "transaction_isolation", "transaction_read_only", "transaction_deferrable":
		return pgerror.Newf(pgerror.FeatureNotSupported, "parameter \"%s\" cannot be reset", g.Name)
	case "session_authorization", "role":
		_, err := s.assign(g, s.settings.initial.Get(g), local)
		return err
	}
	if err := s.authorizeSet(g); err != nil {
		return err
	}
	if settings.IsCustom(g.Name) && s.settings.custom[strings.ToLower(g.Name)] == 0 {
		if err := s.settings.reserve(s.types.Ctx, g, ""); err != nil {
			return err
		}
	}
	s.put(g, s.settings.initial.Get(g), local)
	return nil
}

// show returns the value of a setting as SHOW prints it.
func (s *Session) show(g *settings.Parameter) string {
	modes := s.tx.state != idle
	switch g.Name {
	case "transaction_isolation":
		if modes {
			return s.tx.isolation
		}
		return s.settings.current.Isolation
	case "transaction_read_only":
		if modes {
			return settings.OnOff(s.tx.readOnly)
		}
		return settings.OnOff(s.settings.current.ReadOnly)
	case "transaction_deferrable":
		if modes {
			return settings.OnOff(s.tx.deferrable)
		}
		return settings.OnOff(s.settings.current.Deferrable)
	case "standard_conforming_strings":
		if d := s.dialect.syntax(); d.mysql {
			return settings.OnOff(d.standardStrings())
		}
	case "server_version":
		return PostgresVersion
	case "port":
		if p := s.request.ServerAddress.Port(); p != 0 {
			return strconv.Itoa(int(p))
		}
	}
	return s.settings.current.Get(g)
}

// runShow runs SHOW.
func (s *Session) runShow(n *parser.Show, out *output) error {
	columns, err := s.settings.showColumns(n.Name)
	if err != nil {
		return err
	}
	var rows [][]types.Datum
	if n.Name == "all" {
		for _, g := range settings.All() {
			if g.Hidden {
				continue
			}
			rows = append(rows, []types.Datum{
				types.String(g.Name), types.String(s.show(g)), types.String(g.Description),
			})
		}
	} else {
		g, err := s.settings.find(n.Name)
		if err != nil {
			return err
		}
		rows = [][]types.Datum{{types.String(s.show(g))}}
	}
	out.columns(columns)
	return out.rows(columns, rows)
}

// runDiscard runs DISCARD.
func (s *Session) runDiscard(ctx context.Context, target string) (string, error) {
	switch target {
	case "all":
		if err := s.tx.forbidBlock("DISCARD ALL"); err != nil {
			return "", err
		}
		s.portals.closeIf(func(*portal) bool { return true })
		for _, name := range []string{"session_authorization", "role"} {
			if err := s.resetSetting(settings.Builtin(name), false); err != nil {
				return "", err
			}
		}
		s.settings.resetAll()
		s.applySettings()
		s.dialect.discard()
		s.prepared.removeNamed()
		clear(s.prepared.simple)
		if err := s.notifications.unlistenAll(); err != nil {
			return "", err
		}
		s.sequences.Discard()
		s.functions.AdvisoryUnlockAll(context.Background())
		return "DISCARD ALL", s.discardTemporary(ctx)
	case "plans":
		s.prepared.discardPlans()
		s.routines.reset()
		return "DISCARD PLANS", nil
	case "sequences":
		s.sequences.Discard()
		return "DISCARD SEQUENCES", nil
	default:
		return "DISCARD TEMP", s.discardTemporary(ctx)
	}
}

// qualifiedConfiguration checks a value of default_text_search_config, and adds the schema of a user-defined
// configuration, so that the value does not depend on the search path.
func (s *Session) qualifiedConfiguration(g *settings.Parameter, text string) (string, error) {
	d, err := types.Parse(&s.types, types.Regconfig, text)
	switch code := pgerror.Code(err); {
	case code == pgerror.UndefinedObject || code == pgerror.InvalidSchemaName:
		return "", pgerror.Newf(pgerror.InvalidParameterValue, `invalid value for parameter "%s": "%s"`, g.Name, text)
	case err != nil || d.I < int64(catalog.FirstUserID):
		return text, err
	}
	s.ensureTxn()
	f, err := catalog.TextSearchObject[*catalog.TextSearchConfiguration](s.types.Ctx, s.tx.catalog, types.OID(d.I))
	if err != nil {
		return "", err
	}
	return catalog.QualifiedName(s.types.Ctx, s.tx.catalog, f), nil
}
