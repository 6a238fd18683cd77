package sql

import (
	"context"
	"regexp"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

var searchPathSetting = &setting{name: "search_path", standard: `"$user", public`}

// IsCustom reports whether a name is that of a custom parameter, such as "app.user", which has two or more parts.
func isCustomSetting(name string) bool { return strings.Contains(name, ".") }

var customSettingName = regexp.MustCompile(
	`^([A-Za-z_[:^ascii:]][\w$[:^ascii:]]*\.)+[A-Za-z_[:^ascii:]][\w$[:^ascii:]]*$`)

// FindForAssignment is like Find, but also accepts any valid name of a custom parameter, because assigning a value
// creates one.
func settingToAssign(name string) (*setting, error) {
	g, err := findSetting(name)
	switch {
	case err == nil || !isCustomSetting(name):
		return g, err
	case !customSettingName.MatchString(name):
		return nil, pgerror.Newf(pgerror.InvalidName, "invalid configuration parameter name \"%s\"", name).
			WithDetail("Custom parameter names must be two or more simple identifiers separated by dots.")
	}
	return &setting{name: name, kind: "string", context: "user"}, nil
}

// Settable returns error 55P02 if a session cannot change the parameter.
func (g *setting) settable() error {
	switch g.context {
	case "internal":
		return pgerror.Newf(pgerror.CantChangeRuntimeParam, "parameter \"%s\" cannot be changed", g.name)
	case "postmaster":
		return pgerror.Newf(pgerror.CantChangeRuntimeParam,
			"parameter \"%s\" cannot be changed without restarting the server", g.name)
	case "sighup":
		return pgerror.Newf(pgerror.CantChangeRuntimeParam, "parameter \"%s\" cannot be changed now", g.name)
	case "backend", "superuser-backend":
		return pgerror.Newf(pgerror.CantChangeRuntimeParam,
			"parameter \"%s\" cannot be set after connection start", g.name)
	}
	return nil
}

// NamesRole reports whether the parameter is that of SET ROLE or SET SESSION AUTHORIZATION.
func (g *setting) namesRole() bool { return g.name == "role" || g.name == "session_authorization" }

// authorizeSetting returns an error unless the current user may change a setting. Every way to change one calls it:
// SET, RESET, set_config, the startup packet, and the defaults of roles and databases.
func (s *Session) authorizeSetting(ctx context.Context, x *catalog.Transaction, g *setting) error {
	if g.context != "superuser" {
		return g.settable()
	}
	rights, err := x.Rights(ctx, s.CurrentUser())
	if err == nil && !rights.Superuser() {
		err = pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to set parameter \"%s\"", g.name)
	}
	return err
}

// authorizeSet is authorizeSetting in the session's transaction, which it opens only if it has to read the catalog.
func (s *Session) authorizeSet(g *setting) error {
	if g.context == "superuser" {
		s.open()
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
		return tag, s.resetAll()
	}
	g, err := settingToAssign(n.Name)
	if err != nil {
		return "", err
	}
	if n.Local && s.tx.state != inBlock && !s.tx.several {
		s.notice("WARNING",
			pgerror.New(pgerror.NoActiveSQLTransaction, "SET LOCAL can only be used in transaction blocks"))
	}
	if n.ToDefault {
		return tag, s.resetSetting(g, n.Local)
	}
	text, err := settingText(g, n.Values)
	if err != nil {
		return "", err
	}
	_, err = s.assign(g, text, n.Local)
	return tag, err
}

func (s *Session) runSetModes(ctx context.Context, n *parser.Set) error {
	if !n.Session {
		if s.current.mysql && s.tx.state != inBlock {
			s.variables.next = n.Modes
			return nil
		}
		if s.tx.state != inBlock && !s.tx.several {
			s.notice("WARNING",
				pgerror.New(pgerror.NoActiveSQLTransaction, "SET TRANSACTION can only be used in transaction blocks"))
			// It nevertheless applies to the statements that follow before the next Sync.
		}
		return s.setModes(ctx, n.Modes)
	}
	m := n.Modes
	if m.Isolation != "" {
		s.put(settingTable["default_transaction_isolation"], m.Isolation, false)
	}
	if m.ReadOnly != nil {
		s.put(settingTable["default_transaction_read_only"], onOff(*m.ReadOnly), false)
	}
	if m.Deferrable != nil {
		s.put(settingTable["default_transaction_deferrable"], onOff(*m.Deferrable), false)
	}
	return nil
}

// assign validates and sets the value of a setting, and returns the value as SHOW prints it.
func (s *Session) assign(g *setting, text string, local bool) (string, error) {
	switch g.name {
	case "transaction_isolation":
		value, err := g.canonical(text)
		if err != nil {
			return "", err
		}
		return value, s.setModes(s.types.Ctx, &parser.TransactionModes{Isolation: value})
	case "transaction_read_only", "transaction_deferrable":
		on, ok := parseBool(text)
		if !ok {
			_, err := g.canonical(text)
			return "", err
		}
		if g.name == "transaction_read_only" {
			return onOff(on), s.setModes(s.types.Ctx, &parser.TransactionModes{ReadOnly: &on})
		}
		return onOff(on), s.setModes(s.types.Ctx, &parser.TransactionModes{Deferrable: &on})
	case "session_authorization", "role":
		s.open()
		return text, s.setRole(s.types.Ctx, s.tx.catalog, g, text, local)
	case "standard_conforming_strings":
		if asksForBackslashes(g, text) && s.current.mysql {
			s.put(g, "off", local)
			return "off", nil
		}
	case "DateStyle":
		var err error
		if text, err = readDateStyle(text, s.show(g)); err != nil {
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
	if err := s.reserveSetting(g, text); err != nil {
		return "", err
	}
	value, err := g.canonical(strings.Clone(text)) // The text may be a small part of a large string.
	if err != nil {
		return "", err
	}
	s.put(g, value, local)
	return value, nil
}

// setRole runs SET ROLE and SET SESSION AUTHORIZATION. The session user decides which roles are allowed for the first,
// and the user that logged in for the second.
func (s *Session) setRole(ctx context.Context, x *catalog.Transaction, g *setting, name string, local bool) error {
	if s.acting != "" {
		return pgerror.Newf(pgerror.InsufficientPrivilege,
			"cannot set parameter \"%s\" within security-restricted operation", g.name)
	}
	x, err := x.Present(ctx)
	if err != nil {
		return err
	}
	user := s.request.User
	if g.name == "role" {
		user = s.SessionUser()
	}
	rights, err := x.Rights(ctx, user)
	if err != nil {
		return err
	}
	if name == "none" && g.name == "role" {
		s.put(g, name, local)
		s.put(settingTable["is_superuser"], onOff(rights.Superuser()), local)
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
	if !allowed && g.name == "role" {
		if allowed, err = catalog.IsMember(ctx, x, user, name); err != nil {
			return err
		}
	}
	if !allowed {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to set %s \"%s\"",
			strings.ReplaceAll(g.name, "_", " "), name)
	}
	s.become(g, role, local)
	return nil
}

// become makes a role the current user, and the session user too if g is session_authorization.
func (s *Session) become(g *setting, role *catalog.Role, local bool) {
	if _, known := s.identities.ids[role.Name]; !known || role.Name != s.request.User {
		s.identities.ids[role.Name] = role.ID
	}
	s.identities.epoch = 0
	s.put(g, role.Name, local)
	if g.name == "session_authorization" {
		s.put(settingTable["role"], "none", local)
	}
	s.put(settingTable["is_superuser"], onOff(role.Superuser), local)
}

// put stores and applies a value that is already in canonical form. local is set for SET LOCAL.
func (s *Session) put(g *setting, value string, local bool) {
	if isCustomSetting(g.name) && !s.customSettings[lower(g.name)] {
		s.customSettings[lower(g.name)] = true
		s.customSettingBytes += settingSize(g.name, "")
	}
	if local {
		s.current = s.current.with(g, value)
	} else if s.current == s.lasting {
		s.lasting = s.lasting.with(g, value)
		s.current = s.lasting
	} else {
		s.lasting = s.lasting.with(g, value)
		s.current = s.current.with(g, value)
	}
	s.applySettings()
}

// resetSetting restores the value that a setting had when the session began.
func (s *Session) resetSetting(g *setting, local bool) error {
	switch g.name {
	case "transaction_isolation", "transaction_read_only", "transaction_deferrable":
		return pgerror.Newf(pgerror.FeatureNotSupported, "parameter \"%s\" cannot be reset", g.name)
	case "session_authorization", "role":
		_, err := s.assign(g, s.initial.get(g), local)
		return err
	}
	if err := s.authorizeSet(g); err != nil {
		return err
	}
	if isCustomSetting(g.name) && !s.customSettings[lower(g.name)] {
		if err := s.reserveSetting(g, ""); err != nil {
			return err
		}
	}
	s.put(g, s.initial.get(g), local)
	return nil
}

// resetAll implements RESET ALL, which leaves the session's role unchanged.
func (s *Session) resetAll() error {
	next := s.initial
	for _, name := range []string{"session_authorization", "role", "is_superuser"} {
		g := settingTable[name]
		if v := s.current.get(g); v != next.get(g) {
			next = next.with(g, v)
		}
	}
	s.lasting, s.current = next, next
	s.applySettings()
	return nil
}

// applySettings copies the current settings to the evaluation context and to name resolution. It must be called after
// each change of settings.
func (s *Session) applySettings() {
	s.held.Trim(&s.settingsBytes, s.settingsSize())
	v := s.current
	if s.appliedTo == v {
		return
	}
	s.appliedTo = v
	s.applyNames()
	t := &s.types
	t.Location, t.DateStyle, t.DateOrder, t.IntervalStyle, t.ExtraFloatDigits, t.ByteaEscape = v.location, v.dateStyle,
		v.dateOrder, v.intervalStyle, v.extraFloatDigits, v.byteaEscape
}

// applyNames passes the current search path, user and temporary schema to the transaction's catalog.
func (s *Session) applyNames() {
	s.appliedNames = s.planNames()
	if s.tx.catalog != nil {
		s.tx.catalog.SetNames(s.names())
	}
}

// show returns the value of a setting as SHOW prints it.
func (s *Session) show(g *setting) string {
	modes := s.tx.state != idle
	switch g.name {
	case "transaction_isolation":
		if modes {
			return s.tx.isolation
		}
		return s.current.isolation
	case "transaction_read_only":
		if modes {
			return onOff(s.tx.readOnly)
		}
		return onOff(s.current.readOnly)
	case "transaction_deferrable":
		if modes {
			return onOff(s.tx.deferrable)
		}
		return onOff(s.current.deferrable)
	case "standard_conforming_strings":
		return onOff(s.dialect().mode&mysqltypes.EscapesKnown == 0)
	case "server_version":
		return PostgresVersion
	case "port":
		if p := s.request.ServerAddress.Port(); p != 0 {
			return strconv.Itoa(int(p))
		}
	}
	return s.current.get(g)
}

// find returns the built-in parameter with the given name, or a custom parameter that the session has set.
func (s *Session) showSetting(name string) (*setting, error) {
	g, err := findSetting(name)
	if err == nil {
		return g, nil
	}
	if _, ok := s.current.values[lower(name)]; ok || s.customSettings[lower(name)] {
		return &setting{name: name, kind: "string", context: "user"}, nil
	}
	return nil, err
}

func (s *Session) showColumns(name string) ([]plan.ResultColumn, error) {
	if name == "all" {
		return []plan.ResultColumn{textColumn("name"), textColumn("setting"), textColumn("description")}, nil
	}
	g, err := s.showSetting(name)
	if err != nil {
		return nil, err
	}
	return []plan.ResultColumn{textColumn(g.name)}, nil
}

// runShow runs SHOW.
func (s *Session) runShow(n *parser.Show, out *output) error {
	columns, err := s.showColumns(n.Name)
	if err != nil {
		return err
	}
	var rows [][]types.Datum
	if n.Name == "all" {
		for _, g := range settingList {
			if g.hidden {
				continue
			}
			rows = append(rows, []types.Datum{
				types.String(g.name), types.String(s.show(g)), types.String(g.description),
			})
		}
	} else {
		g, err := s.showSetting(n.Name)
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
		if err := s.forbidBlock("DISCARD ALL"); err != nil {
			return "", err
		}
		s.closePortals(func(*portal) bool { return true })
		for _, name := range []string{"session_authorization", "role"} {
			if err := s.resetSetting(settingTable[name], false); err != nil {
				return "", err
			}
		}
		if err := s.resetAll(); err != nil {
			return "", err
		}
		s.held.Release(&s.variables.bytes)
		s.variables, s.inserts = variables{}, inserts{}
		s.deallocateAll()
		clear(s.texts)
		s.sequences.Discard()
		s.AdvisoryUnlockAll(context.Background())
		return "DISCARD ALL", s.discardTemporary(ctx)
	case "plans":
		for _, p := range s.prepared {
			if !p.busy {
				p.cached, p.executable = nil, nil
			}
		}
		clear(s.texts)
		return "DISCARD PLANS", nil
	case "sequences":
		s.sequences.Discard()
		return "DISCARD SEQUENCES", nil
	default:
		return "DISCARD TEMP", s.discardTemporary(ctx)
	}
}
