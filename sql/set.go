package sql

import (
	"context"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// authorize returns an error unless the current user may change a setting. Every way to change one calls it:
// SET, RESET, set_config, the startup packet, and the defaults of roles and databases.
func (st *sessionSettings) authorize(ctx context.Context, x *catalog.Transaction, g *settings.Parameter) error {
	if g.Context != "superuser" {
		return g.Settable()
	}
	rights, err := x.Rights(ctx, st.session.CurrentUser())
	if err == nil && !rights.Superuser() {
		err = pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to set parameter \"%s\"", g.Name)
	}
	return err
}

// authorizeSet is authorize in the session's transaction, which it opens only if it has to read the catalog.
func (st *sessionSettings) authorizeSet(g *settings.Parameter) error {
	s := st.session
	if g.Context == "superuser" {
		s.ensureTxn()
	}
	return st.authorize(s.types.Ctx, s.tx.catalog, g)
}

// runSet runs SET and RESET.
func (st *sessionSettings) runSet(n *parser.Set) (tag string, err error) {
	s := st.session
	tag = "SET"
	if n.Reset {
		tag = "RESET"
	}
	if n.Modes != nil {
		return tag, st.runSetModes(s.types.Ctx, n)
	}
	if n.Snapshot != nil {
		if n.Local {
			return "", pgerror.New(pgerror.FeatureNotSupported, "SET LOCAL TRANSACTION SNAPSHOT is not implemented")
		}
		return tag, s.importSnapshot(s.types.Ctx, *n.Snapshot)
	}
	if n.All {
		st.resetAll()
		st.apply()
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
		return tag, st.reset(g, n.Local)
	}
	text, err := st.valueOf(g, n)
	if err != nil {
		return "", err
	}
	_, err = st.assign(g, text, n.Local)
	return tag, err
}

// valueOf returns the value that a SET assigns to the setting g.
func (st *sessionSettings) valueOf(g *settings.Parameter, n *parser.Set) (string, error) {
	if !n.FromCurrent {
		return settings.Text(g, n.Values)
	}
	g, err := st.find(n.Name)
	if err != nil {
		return "", err
	}
	return st.show(g), nil
}

func (st *sessionSettings) runSetModes(ctx context.Context, n *parser.Set) error {
	s := st.session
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
		st.put(settings.Builtin("default_transaction_isolation"), m.Isolation, false)
	}
	if m.ReadOnly != nil {
		st.put(settings.Builtin("default_transaction_read_only"), settings.OnOff(*m.ReadOnly), false)
	}
	if m.Deferrable != nil {
		st.put(settings.Builtin("default_transaction_deferrable"), settings.OnOff(*m.Deferrable), false)
	}
	return nil
}

// assign validates and sets the value of a setting, and returns the value as SHOW prints it.
func (st *sessionSettings) assign(g *settings.Parameter, text string, local bool) (string, error) {
	s := st.session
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
		return text, st.setRole(s.types.Ctx, s.tx.catalog, g, text, local)
	case "DateStyle":
		var err error
		if text, err = settings.ReadDateStyle(text, st.show(g)); err != nil {
			return "", err
		}
	case "default_text_search_config":
		var err error
		if text, err = st.qualifiedConfiguration(g, text); err != nil {
			return "", err
		}
	case "seed":
		seed, err := types.Parse(&s.types, types.Float8, text)
		if err == nil {
			_, err = types.Functions("setseed")[0].Eval(&s.types, []types.Datum{seed})
		}
		return "unavailable", err
	}
	if err := st.authorizeSet(g); err != nil {
		return "", err
	}
	if err := st.reserve(s.types.Ctx, g, text); err != nil {
		return "", err
	}
	// The text is copied because it may be a substring that would keep a much larger string in memory.
	value, err := g.Canonical(strings.Clone(text))
	if err != nil {
		return "", err
	}
	st.put(g, value, local)
	return value, nil
}

// setRole runs SET ROLE and SET SESSION AUTHORIZATION. SET ROLE is allowed if the session user is a member of the role
// or a superuser. SET SESSION AUTHORIZATION is allowed if the user that logged in is that role or a superuser.
func (st *sessionSettings) setRole(
	ctx context.Context, x *catalog.Transaction, g *settings.Parameter, name string, local bool,
) error {
	s := st.session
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
		st.put(g, name, local)
		st.put(settings.Builtin("is_superuser"), settings.OnOff(rights.Superuser()), local)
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
		if allowed, err = catalog.MaySetRole(ctx, x, user, name); err != nil {
			return err
		}
	}
	if !allowed {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to set %s \"%s\"",
			strings.ReplaceAll(g.Name, "_", " "), name)
	}
	st.become(g, role, local)
	return nil
}

// become makes a role the current user, and the session user too if g is session_authorization.
func (st *sessionSettings) become(g *settings.Parameter, role *catalog.Role, local bool) {
	s := st.session
	if _, known := s.identities.ids[role.Name]; !known || role.Name != s.request.User {
		s.identities.ids[role.Name] = role.ID
	}
	s.identities.epoch = 0
	st.put(g, role.Name, local)
	if g.Name == "session_authorization" {
		st.put(settings.Builtin("role"), "none", local)
	}
	st.put(settings.Builtin("is_superuser"), settings.OnOff(role.Superuser), local)
}

// reset restores the value that a setting had when the session began.
func (st *sessionSettings) reset(g *settings.Parameter, local bool) error {
	switch g.Name {
	case "transaction_isolation", "transaction_read_only", "transaction_deferrable":
		return pgerror.Newf(pgerror.FeatureNotSupported, "parameter \"%s\" cannot be reset", g.Name)
	case "session_authorization", "role":
		_, err := st.assign(g, st.initial.Get(g), local)
		return err
	}
	if err := st.authorizeSet(g); err != nil {
		return err
	}
	if settings.IsCustom(g.Name) && st.custom[strings.ToLower(g.Name)] == 0 {
		if err := st.reserve(st.session.types.Ctx, g, ""); err != nil {
			return err
		}
	}
	st.put(g, st.initial.Get(g), local)
	return nil
}

// show returns the value of a setting as SHOW prints it.
func (st *sessionSettings) show(g *settings.Parameter) string {
	s := st.session
	modes := s.tx.state != idle
	switch g.Name {
	case "transaction_isolation":
		if modes {
			return s.tx.isolation
		}
		return st.current.Isolation
	case "transaction_read_only":
		if modes {
			return settings.OnOff(s.tx.readOnly)
		}
		return settings.OnOff(st.current.ReadOnly)
	case "transaction_deferrable":
		if modes {
			return settings.OnOff(s.tx.deferrable)
		}
		return settings.OnOff(st.current.Deferrable)
	case "standard_conforming_strings":
		if d := s.dialect.syntax(); d.mysql {
			return settings.OnOff(d.standardStrings())
		}
	case "server_version":
		return st.current.Version.String()
	case "server_version_num":
		return strconv.Itoa(st.current.Version.Number())
	case "lc_collate":
		return st.locale.Collate
	case "lc_ctype":
		return st.locale.CType
	case "port":
		if p := s.request.ServerAddress.Port(); p != 0 {
			return strconv.Itoa(int(p))
		}
	}
	return st.current.Get(g)
}

// runShow runs SHOW.
func (st *sessionSettings) runShow(n *parser.Show, out *output) error {
	columns, err := st.showColumns(n.Name)
	if err != nil {
		return err
	}
	var rows [][]types.Datum
	if n.Name == "all" {
		for _, g := range settings.All() {
			if !g.IsListedIn(st.current.Version) {
				continue
			}
			rows = append(rows, []types.Datum{
				types.String(g.Name), types.String(st.show(g)), types.String(g.Description),
			})
		}
	} else {
		g, err := st.find(n.Name)
		if err != nil {
			return err
		}
		rows = [][]types.Datum{{types.String(st.show(g))}}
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
			if err := s.settings.reset(settings.Builtin(name), false); err != nil {
				return "", err
			}
		}
		s.settings.resetAll()
		s.settings.apply()
		s.dialect.discard()
		s.prepared.removeNamed()
		clear(s.prepared.simple)
		if err := s.notifications.unlistenAll(); err != nil {
			return "", err
		}
		s.sequences.Discard(ctx)
		s.functions.AdvisoryUnlockAll(context.Background())
		return "DISCARD ALL", s.temporary.discard(ctx)
	case "plans":
		s.prepared.discardPlans()
		s.routines.reset()
		return "DISCARD PLANS", nil
	case "sequences":
		s.sequences.Discard(ctx)
		return "DISCARD SEQUENCES", nil
	default:
		return "DISCARD TEMP", s.temporary.discard(ctx)
	}
}

// qualifiedConfiguration checks a value of default_text_search_config, and adds the schema of a user-defined
// configuration, so that the value does not depend on the search path.
func (st *sessionSettings) qualifiedConfiguration(g *settings.Parameter, text string) (string, error) {
	s := st.session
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
