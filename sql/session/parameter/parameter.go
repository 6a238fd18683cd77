// Package parameter runs SET, RESET and SHOW, and applies the default settings of roles, databases and routines.
// Package settings defines the parameters, and package scope stores their values.
package parameter

import (
	"context"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// Editor runs SET, RESET and SHOW. It validates values and checks privileges before they reach scope.Settings, and
// knows the parameters that stand for other state, such as transaction_isolation and role.
type Editor struct {
	Request  *client.Request
	Types    *types.Context
	Notices  *client.Notices
	Activity *activity.Activity
	Settings *scope.Settings
	Scope    *scope.Scope
	Tx       *transaction.Transaction
	Guard    *privilege.Guard
	Control  *control.Control
	Dialect  dialect.Hooks

	// reported holds the values that were last sent to the client in ParameterStatus messages.
	reported map[string]string
}

// authorize returns an error unless the current user may change a setting. Every way to change one calls it:
// SET, RESET, set_config, the startup packet, and the defaults of roles and databases.
func (ed *Editor) authorize(ctx context.Context, x *catalog.Transaction, g *settings.Parameter) error {
	if g.Context != "superuser" {
		return g.Settable()
	}
	rights, err := x.Rights(ctx, ed.Scope.CurrentUser())
	if err == nil && !rights.Superuser() {
		err = pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to set parameter \"%s\"", g.Name)
	}
	return err
}

// authorizeSet is authorize in the session's transaction, which it opens only if it has to read the catalog.
func (ed *Editor) authorizeSet(g *settings.Parameter) error {
	if g.Context == "superuser" {
		ed.Tx.Open()
	}
	return ed.authorize(ed.Types.Ctx, ed.Tx.Catalog, g)
}

// RunSet runs SET and RESET. It returns error 42704 for an unknown parameter, and the errors of Assign.
func (ed *Editor) RunSet(n *parser.Set) (tag string, err error) {
	tag = "SET"
	if n.Reset {
		tag = "RESET"
	}
	if n.Modes != nil {
		return tag, ed.runSetModes(ed.Types.Ctx, n)
	}
	if n.Snapshot != nil {
		if n.Local {
			return "", pgerror.New(pgerror.FeatureNotSupported, "SET LOCAL TRANSACTION SNAPSHOT is not implemented")
		}
		return tag, ed.Tx.ImportSnapshot(ed.Types.Ctx, *n.Snapshot)
	}
	if n.All {
		ed.Settings.ResetAll()
		ed.Settings.Apply()
		return tag, nil
	}
	g, err := settings.FindForAssignment(n.Name)
	if err != nil {
		return "", err
	}
	if n.Local && !ed.Tx.SpansStatements() {
		ed.Notices.Send("WARNING",
			pgerror.New(pgerror.NoActiveSQLTransaction, "SET LOCAL can only be used in transaction blocks"))
	}
	if n.ToDefault {
		return tag, ed.Reset(g, n.Local)
	}
	text, err := ed.valueOf(g, n)
	if err != nil {
		return "", err
	}
	_, err = ed.Assign(g, text, n.Local)
	return tag, err
}

// valueOf returns the value that a SET assigns to the setting g.
func (ed *Editor) valueOf(g *settings.Parameter, n *parser.Set) (string, error) {
	if !n.FromCurrent {
		return settings.Text(g, n.Values)
	}
	g, err := ed.Settings.Find(n.Name)
	if err != nil {
		return "", err
	}
	return ed.Show(g), nil
}

func (ed *Editor) runSetModes(ctx context.Context, n *parser.Set) error {
	if !n.Session {
		if ed.Dialect.DefersModes() {
			ed.Tx.NextModes = n.Modes
			return nil
		}
		if !ed.Tx.SpansStatements() {
			ed.Notices.Send("WARNING",
				pgerror.New(pgerror.NoActiveSQLTransaction, "SET TRANSACTION can only be used in transaction blocks"))
			// Despite the warning, the modes apply to the rest of the implicit transaction, that is, to any statements
			// before the next Sync.
		}
		return ed.Control.SetModes(ctx, n.Modes)
	}
	m := n.Modes
	if m.Isolation != "" {
		ed.Settings.Put(settings.Builtin("default_transaction_isolation"), m.Isolation, false)
	}
	if m.ReadOnly != nil {
		ed.Settings.Put(settings.Builtin("default_transaction_read_only"), settings.OnOff(*m.ReadOnly), false)
	}
	if m.Deferrable != nil {
		ed.Settings.Put(settings.Builtin("default_transaction_deferrable"), settings.OnOff(*m.Deferrable), false)
	}
	return nil
}

// Assign validates and sets the value of a setting, and returns the value as SHOW prints it. It returns error 22023 for
// a bad value, 42501 without the privilege, and 55P02 for a parameter that cannot be changed.
func (ed *Editor) Assign(g *settings.Parameter, text string, local bool) (string, error) {
	switch g.Name {
	case "transaction_isolation":
		value, err := g.Canonical(text)
		if err != nil {
			return "", err
		}
		return value, ed.Control.SetModes(ed.Types.Ctx, &parser.TransactionModes{Isolation: value})
	case "transaction_read_only", "transaction_deferrable":
		on, ok := settings.ParseBool(text)
		if !ok {
			_, err := g.Canonical(text)
			return "", err
		}
		if g.Name == "transaction_read_only" {
			return settings.OnOff(on), ed.Control.SetModes(ed.Types.Ctx, &parser.TransactionModes{ReadOnly: &on})
		}
		return settings.OnOff(on), ed.Control.SetModes(ed.Types.Ctx, &parser.TransactionModes{Deferrable: &on})
	case "session_authorization", "role":
		ed.Tx.Open()
		return text, ed.setRole(ed.Types.Ctx, ed.Tx.Catalog, g, text, local)
	case "DateStyle":
		var err error
		if text, err = settings.ReadDateStyle(text, ed.Show(g)); err != nil {
			return "", err
		}
	case "default_text_search_config":
		var err error
		if text, err = ed.qualifiedConfiguration(g, text); err != nil {
			return "", err
		}
	case "seed":
		seed, err := types.Parse(ed.Types, types.Float8, text)
		if err == nil {
			_, err = types.Functions("setseed")[0].Eval(ed.Types, []types.Datum{seed})
		}
		return "unavailable", err
	}
	if err := ed.authorizeSet(g); err != nil {
		return "", err
	}
	if err := ed.Settings.Reserve(ed.Types.Ctx, g, text); err != nil {
		return "", err
	}
	// The text is copied because it may be a substring that would keep a much larger string in memory.
	value, err := g.Canonical(strings.Clone(text))
	if err != nil {
		return "", err
	}
	ed.Settings.Put(g, value, local)
	return value, nil
}

// setRole runs SET ROLE and SET SESSION AUTHORIZATION. SET ROLE is allowed if the session user is a member of the role
// or a superuser. SET SESSION AUTHORIZATION is allowed if the user that logged in is that role or a superuser.
func (ed *Editor) setRole(
	ctx context.Context, x *catalog.Transaction, g *settings.Parameter, name string, local bool,
) error {
	if ed.Scope.Definer {
		return pgerror.Newf(pgerror.InsufficientPrivilege,
			"cannot set parameter \"%s\" within security-definer function", g.Name)
	}
	if ed.Scope.Acting != "" || ed.Request.ForJob {
		return pgerror.Newf(pgerror.InsufficientPrivilege,
			"cannot set parameter \"%s\" within security-restricted operation", g.Name)
	}
	x, err := x.PresentSchema(ctx)
	if err != nil {
		return err
	}
	user := ed.Request.User
	if g.Name == "role" {
		user = ed.Scope.SessionUser()
	}
	rights, err := x.Rights(ctx, user)
	if err != nil {
		return err
	}
	if name == "none" && g.Name == "role" {
		ed.Settings.Put(g, name, local)
		ed.Settings.Put(settings.Builtin("is_superuser"), settings.OnOff(rights.Superuser()), local)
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
	ed.Scope.Become(g, role, local)
	return nil
}

// Reset restores the value that a setting had when the session began. It returns the errors of Assign, and 0A000 for a
// mode of the transaction.
func (ed *Editor) Reset(g *settings.Parameter, local bool) error {
	switch g.Name {
	case "transaction_isolation", "transaction_read_only", "transaction_deferrable":
		return pgerror.Newf(pgerror.FeatureNotSupported, "parameter \"%s\" cannot be reset", g.Name)
	case "session_authorization", "role":
		_, err := ed.Assign(g, ed.Settings.Initial.Get(g), local)
		return err
	}
	if err := ed.authorizeSet(g); err != nil {
		return err
	}
	if ed.Settings.IsUndefined(g) {
		if err := ed.Settings.Reserve(ed.Types.Ctx, g, ""); err != nil {
			return err
		}
	}
	ed.Settings.Put(g, ed.Settings.Initial.Get(g), local)
	return nil
}

// Show returns the value of a setting as SHOW prints it.
func (ed *Editor) Show(g *settings.Parameter) string {
	modes := ed.Tx.State != transaction.Idle
	switch g.Name {
	case "transaction_isolation":
		if modes {
			return ed.Tx.Isolation
		}
		return ed.Settings.Current.Isolation
	case "transaction_read_only":
		if modes {
			return settings.OnOff(ed.Tx.ReadOnly)
		}
		return settings.OnOff(ed.Settings.Current.ReadOnly)
	case "transaction_deferrable":
		if modes {
			return settings.OnOff(ed.Tx.Deferrable)
		}
		return settings.OnOff(ed.Settings.Current.Deferrable)
	case "standard_conforming_strings":
		if d := ed.Dialect.Syntax(); !d.IsPostgres() {
			return settings.OnOff(d.Other.StandardStrings())
		}
	case "server_version":
		return ed.Settings.Current.Version.String()
	case "server_version_num":
		return strconv.Itoa(ed.Settings.Current.Version.Number())
	case "lc_collate":
		return ed.Settings.Locale.Collate
	case "lc_ctype":
		return ed.Settings.Locale.CType
	case "port":
		if p := ed.Request.ServerAddress.Port(); p != 0 {
			return strconv.Itoa(int(p))
		}
	}
	return ed.Settings.Current.Get(g)
}

// RunShow runs SHOW. It returns error 42704 for an unknown parameter.
func (ed *Editor) RunShow(n *parser.Show, out *execution.Output) error {
	columns, err := ed.ShowColumns(n.Name)
	if err != nil {
		return err
	}
	var rows [][]types.Datum
	if n.Name == "all" {
		for _, g := range settings.All() {
			if !g.IsListedIn(ed.Settings.Current.Version) {
				continue
			}
			rows = append(rows, []types.Datum{
				types.String(g.Name), types.String(ed.Show(g)), types.String(g.Description),
			})
		}
	} else {
		g, err := ed.Settings.Find(n.Name)
		if err != nil {
			return err
		}
		rows = [][]types.Datum{{types.String(ed.Show(g))}}
	}
	out.SendColumns(columns)
	return out.SendRows(columns, rows)
}

// qualifiedConfiguration checks a value of default_text_search_config, and adds the schema of a user-defined
// configuration, so that the value does not depend on the search path.
func (ed *Editor) qualifiedConfiguration(g *settings.Parameter, text string) (string, error) {
	d, err := types.Parse(ed.Types, types.Regconfig, text)
	switch code := pgerror.Code(err); {
	case code == pgerror.UndefinedObject || code == pgerror.InvalidSchemaName:
		return "", pgerror.Newf(pgerror.InvalidParameterValue, `invalid value for parameter "%s": "%s"`, g.Name, text)
	case err != nil || d.I < int64(catalog.FirstUserID):
		return text, err
	}
	ed.Tx.Open()
	f, err := catalog.TextSearchObject[*catalog.TextSearchConfiguration](ed.Types.Ctx, ed.Tx.Catalog, types.OID(d.I))
	if err != nil {
		return "", err
	}
	return catalog.QualifiedName(ed.Types.Ctx, ed.Tx.Catalog, f), nil
}

// ShowColumns returns the result columns of SHOW. It returns error 42704 for an unknown parameter.
func (ed *Editor) ShowColumns(name string) ([]plan.ResultColumn, error) {
	if name == "all" {
		return []plan.ResultColumn{TextColumn("name"), TextColumn("setting"), TextColumn("description")}, nil
	}
	g, err := ed.Settings.Find(name)
	if err != nil {
		return nil, err
	}
	return []plan.ResultColumn{TextColumn(g.Name)}, nil
}

// ReportChanges calls report for each ParameterStatus setting whose value has changed since the previous call.
func (ed *Editor) ReportChanges(report func(name, value string)) {
	if !ed.Settings.TakeChange() {
		return
	}
	for _, name := range settings.Reported {
		value := ed.Show(settings.Builtin(strings.ToLower(name)))
		if old, ok := ed.reported[name]; !ok || old != value {
			if ed.reported == nil {
				ed.reported = map[string]string{}
			}
			ed.reported[name] = value
			report(name, value)
		}
	}
	ed.Activity.SetApplicationName(ed.Settings.Current.ApplicationName)
}

// Setting implements types.SettingFunctions.
func (ed *Editor) Setting(_ context.Context, name string) (string, bool) {
	g, err := ed.Settings.Find(name)
	if err != nil {
		return "", false
	}
	return ed.Show(g), true
}

// SetSetting implements types.SettingFunctions.
func (ed *Editor) SetSetting(_ context.Context, name string, value types.Datum, local bool) (string, error) {
	g, err := settings.FindForAssignment(name)
	if err != nil {
		return "", err
	}
	// The sponsor's SQL would run under the new value.
	if ed.Scope.Sponsor() != "" && !ed.Guard.IsSuperuser(ed.Scope.CallUser()) {
		return "", scope.NotForJob("set parameter " + strconv.Quote(name))
	}
	if value.Null {
		err := ed.Reset(g, local)
		return ed.Show(g), err
	}
	return ed.Assign(g, value.S, local)
}

// TextColumn returns a result column of type text.
func TextColumn(name string) plan.ResultColumn {
	return plan.ResultColumn{Name: name, Type: types.Text}
}
