// Package scope holds the state that decides what a session's SQL means and on whose behalf it runs: the settings, the
// current roles and the temporary schema. It checks no privileges and reads no rows. Packages privilege and parameter
// do that before they change it.
//
// Each change ends with Settings.Apply or Scope.ApplyNames, which pass it on to the evaluation context and to the
// catalog of the open transaction.
package scope

import (
	"cmp"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// Scope says on whose behalf a session's SQL runs, and what the names in it mean. Besides the settings, that depends on
// the routines and the maintenance commands that are in progress.
type Scope struct {
	Manager  *catalog.Manager
	Request  *client.Request
	Types    *types.Context
	Activity *activity.Activity
	Settings *Settings

	Authority
	// CallAuthor is the role that has written the function call that is being made, or "". See AttributeCall.
	CallAuthor string
	// Extension is the extension whose script is running, or 0.
	Extension catalog.ID
	// TemporarySchema is the name of the session's temporary schema, or "" before its first temporary relation.
	TemporarySchema string
	// Binding is the result of CurrentBinding at the last call of ApplyNames. Cached plans are compared with it.
	Binding Binding

	identities identities
	catalog    *catalog.Transaction // nil unless a KV transaction is open
}

// Attach makes ApplyNames keep the names of a transaction's catalog up to date. x is nil between transactions.
func (sc *Scope) Attach(x *catalog.Transaction) { sc.catalog = x }

// CurrentUserID returns the OID of the current user, or 0 unless the session has logged in as it or switched to it.
func (sc *Scope) CurrentUserID() catalog.ID { return sc.identities.ids[sc.CurrentUser()] }

// CurrentUser returns the role whose privileges apply. It is "" in a job that acts for no role, which has the
// privileges of PUBLIC.
func (sc *Scope) CurrentUser() string {
	if sc.Acting != "" || sc.Request.ForJob {
		return sc.Acting
	}
	if role, _ := sc.Settings.Current.Lookup("role"); role != "" && role != "none" {
		return role
	}
	return sc.SessionUser()
}

// SessionUser returns the value of session_user.
func (sc *Scope) SessionUser() string {
	if sc.Sponsored {
		return catalog.JobRole
	}
	if sc.Request.ForJob {
		return sc.RestrictedTo
	}
	if user, _ := sc.Settings.Current.Lookup("session_authorization"); user != "" {
		return user
	}
	return sc.Request.User
}

// visibleTemporary returns the name of the temporary schema that name resolution may use, or "".
func (sc *Scope) visibleTemporary() string {
	if sc.Isolated {
		return ""
	}
	return sc.TemporarySchema
}

// StatementUser returns the role whose privileges apply to the objects that the running statement names.
func (sc *Scope) StatementUser() string { return cmp.Or(sc.Sponsor(), sc.CurrentUser()) }

// CallUser returns the role whose privileges apply to the function that is being called, and to its arguments.
func (sc *Scope) CallUser() string { return cmp.Or(sc.CallAuthor, sc.CurrentUser()) }

// ApplyNames passes the current search path, user and temporary schema to the transaction's catalog.
func (sc *Scope) ApplyNames() {
	sc.Binding = sc.CurrentBinding()
	sc.Types.SettingsVersion++
	if x := sc.catalog; x != nil {
		names := sc.Names()
		names.Database = x.Names().Database // A schema change may be working in another database.
		x.SetNames(names)
	}
}

// Names returns the context in which the catalog resolves the names of this session.
func (sc *Scope) Names() catalog.Names {
	return catalog.Names{
		Database: sc.Request.Database, SearchPath: sc.Settings.Current.SearchPath, User: sc.CurrentUser(),
		Temporary: sc.visibleTemporary(), Version: sc.Settings.Current.Version,
		Sponsor: sc.Sponsor(), Seal: sc.Seal,
	}
}

// Binding is the session state that determines name resolution and the enabled planner methods.
type Binding struct {
	database, User, SearchPath, Temporary string
	disabled                              plan.Methods
	disabledRewrites                      plan.Rewrites
	version                               types.PostgresVersion
	Seal                                  catalog.Seal
	restrictedKinds                       catalog.RestrictedKinds
	// forJob and Sponsor keep apart the plans that track the authors of their parts.
	Sponsor string
	forJob  bool
	// hints is pg_hint_plan.enable_hint.
	hints bool
}

// CurrentBinding returns the state on which the binding of a statement would now depend.
func (sc *Scope) CurrentBinding() Binding {
	return Binding{
		database: sc.Request.Database, User: sc.CurrentUser(),
		SearchPath: sc.Settings.Current.Get(settings.Builtin("search_path")), Temporary: sc.visibleTemporary(),
		disabled: sc.Settings.Current.Disabled, disabledRewrites: sc.Settings.Current.DisabledRewrites,
		Seal: sc.Seal, restrictedKinds: sc.Settings.Current.RestrictedKinds, Sponsor: sc.Sponsor(),
		forJob: sc.InJob(), version: sc.Settings.Current.Version, hints: sc.Settings.Current.EnableHints,
	}
}
