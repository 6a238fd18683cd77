package sql

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
)

// This file decides whose rights the code of users gets. See "Whose code runs with whose rights" in
// docs/reference/security.md.

// authority is the part of a statement's state that overrides the session's user. The zero value means that code runs
// as that user.
type authority struct {
	// acting is the role whose privileges apply in place of the user's, or "". definer is set if it is the owner of a
	// SECURITY DEFINER routine.
	acting  string
	definer bool
	// invoker is the role that has called the innermost SECURITY DEFINER routine, or "".
	invoker string
	// restrictedTo is the role of the innermost security-restricted operation, or "". isolated is set if that
	// operation must not see the session's temporary schema. See Session.restrictTo.
	restrictedTo string
	isolated     bool
	// barred is set while no routine may run, because a job or a maintenance statement has not named the owner on
	// whose behalf it works. callStack.runBody enforces it.
	barred bool
	// borrowed is set in a historical transaction below a SECURITY DEFINER routine whose caller lacks the privileges of
	// its owner.
	borrowed bool
	// sponsored is set in a job if restrictedTo is a superuser, for whom catalog.JobRole acts. See job_rights.go.
	sponsored bool
	// inBuiltInDefiner is set while the rights of acting come from a SECURITY DEFINER routine of a built-in extension.
	inBuiltInDefiner bool
	// steered is set below a trigger whose arguments may direct dynamic SQL. See trigger_rights.go.
	steered bool
	// guardsNames is set if the routines of users get catalog.OwnerSeal, as they always do in a job.
	guardsNames bool
	// ownPath is their catalog.Seal.OwnPath.
	ownPath bool
	// likeJob is set if the rules of job_rights.go apply outside a job.
	likeJob bool
	// seal limits what the names in the running SQL can mean.
	seal catalog.Seal
}

// CurrentUser implements types.SessionFunctions. It is "" in a job that acts for no role, which has the privileges of
// PUBLIC.
func (s *Session) CurrentUser() string {
	if s.frame.acting != "" || s.request.forJob {
		return s.frame.acting
	}
	if role, _ := s.settings.current.Lookup("role"); role != "" && role != "none" {
		return role
	}
	return s.SessionUser()
}

// SessionUser implements types.SessionFunctions.
func (s *Session) SessionUser() string {
	if s.frame.sponsored {
		return catalog.JobRole
	}
	if s.request.forJob {
		return s.frame.restrictedTo
	}
	if user, _ := s.settings.current.Lookup("session_authorization"); user != "" {
		return user
	}
	return s.request.User
}

// checkNotBarred returns error 42501 unless a routine may run now.
func (a *authority) checkNotBarred() error {
	if a.barred {
		return pgerror.New(pgerror.InsufficientPrivilege,
			"cannot call a routine while maintenance is not acting as the owner of an object")
	}
	return nil
}

// setBarred sets barred until restore is called.
func (a *authority) setBarred(barred bool) (restore func()) {
	before := a.barred
	a.barred = barred
	return func() { a.barred = before }
}

// isMaintenance reports whether a statement evaluates the expressions of a table only as its owner. As in PostgreSQL,
// other schema changes, such as ALTER TABLE, evaluate all but those of indexes as the current user.
func isMaintenance(n parser.Node) bool {
	switch n.(type) {
	case *parser.CreateIndex, *parser.Reindex, *parser.Cluster, *parser.RefreshView:
		return true
	}
	return false
}

// actAs makes role the current user until the caller calls restore. It is used to evaluate expressions that this role
// has defined, such as a table owner's constraints, on behalf of another user. restore also undoes any changes to
// settings, because an expression could otherwise change search_path and so redirect the user's later statements to its
// own objects.
func (s *Session) actAs(role string) (restore func()) {
	outer, before := s.frame.authority, s.settings.snapshot()
	s.assume(role)
	return func() {
		s.frame.authority = outer
		if s.settings.snapshot() != before {
			s.settings.restore(before)
			s.settings.apply()
		}
		s.settings.applyNames()
	}
}

// safeSearchPath is the search path in which no user can hide a system object. The temporary schema would come first
// if it were not named.
const safeSearchPath = catalog.PgCatalogSchemaName + ", " + catalog.TemporarySchemaAlias

// restrictTo is actAs for work such as REFRESH MATERIALIZED VIEW, in which neither role need trust the other.
//
// The functions of role must not leave anything in the session that the user would later run with their own privileges,
// such as a temporary view or a prepared statement. PostgreSQL calls this a security-restricted operation (see
// CVE-2009-4136 and CVE-2020-25695). Conversely, a user who lacks the privileges of role must not choose what the names
// in those functions mean, so they then get safeSearchPath and no temporary schema.
func (s *Session) restrictTo(role string) (restore func()) {
	trusted, x := false, s.tx.catalog
	var names catalog.Names // A schema change may have set its own.
	if x != nil {
		rights, err := s.rightsOf(s.types.Ctx, "")
		trusted, names = err == nil && rights.Has(role), x.Names()
	}
	restoreRole := s.actRestricted(role)
	if !trusted {
		s.frame.isolated = true
		s.useSafeSearchPath()
	}
	return func() {
		restoreRole()
		if x != nil {
			x.SetNames(names)
		}
	}
}

// actRestricted is like restrictTo, but keeps the search path.
func (s *Session) actRestricted(role string) (restore func()) {
	restore = s.actAs(role)
	s.frame.restrictedTo, s.frame.definer, s.frame.sponsored = role, false, s.frame.sponsor() != ""
	return restore
}

// maintainAs is restrictTo for a maintenance command. Since PostgreSQL 17 it always has safeSearchPath, because a third
// role may be able to create objects in the user's path.
func (s *Session) maintainAs(owner string) (restore func()) {
	restore = s.restrictTo(owner)
	if s.settings.current.Version.Major() >= 17 || s.mayImposeVersionOn(owner) {
		s.useSafeSearchPath()
	} else {
		s.guardNames()
	}
	return restore
}

// validateAs is restrictTo for a test of stored rows against their constraints. PostgreSQL never evaluates those with
// safeSearchPath, so their functions may rely on that of the application, which is the user's or the owner's.
func (s *Session) validateAs(ctx context.Context, owner string) (restore func(), _ error) {
	ownersPath, err := s.defaultSearchPath(ctx, owner)
	if err != nil {
		return nil, err
	}
	restore = s.restrictTo(owner)
	path := []string{
		catalog.PgCatalogSchemaName, s.settings.value("search_path"), ownersPath, catalog.PublicSchemaName,
		catalog.TemporarySchemaAlias,
	}
	path = slices.DeleteFunc(path, func(part string) bool { return strings.Trim(part, `" `) == "" })
	s.settings.put(settings.Builtin("search_path"), strings.Join(path, ", "), true)
	s.frame.ownPath = true
	s.guardNames()
	return restore, nil
}

// mayImposeVersionOn reports whether postgres_version may come from a database owner who lacks a role's privileges.
func (s *Session) mayImposeVersionOn(role string) bool {
	s.ensureTxn()
	database := s.tx.catalog.CurrentDatabase()
	isVersion := func(setting string) bool { return strings.HasPrefix(setting, "postgres_version=") }
	if database == nil || !slices.ContainsFunc(database.Settings, isVersion) {
		return false
	}
	rights, err := s.tx.catalog.Rights(s.types.Ctx, database.Owner)
	return err != nil || !rights.Has(role)
}

// internalSeal is the seal of the statements that the server composes.
var internalSeal = catalog.Seal{Level: catalog.InternalSeal}

// setSeal applies a seal to the resolution of names until restore is called.
func (s *Session) setSeal(seal catalog.Seal) (restore func()) {
	outer := s.frame.seal
	if seal == outer {
		return func() {}
	}
	apply := func(seal catalog.Seal) {
		s.frame.seal = seal
		s.settings.applyNames()
		s.routines.refreshEnvironment()
	}
	apply(seal)
	return func() { apply(outer) }
}

// usersSeal returns the seal for the SQL of a user that the running SQL calls.
func (s *Session) usersSeal(author string) catalog.Seal {
	switch {
	case s.frame.seal.Level == catalog.PackageSeal:
		return s.frame.seal
	case s.frame.guardsNames, s.request.forJob:
		return catalog.Seal{Level: catalog.OwnerSeal, Author: author, OwnPath: s.frame.ownPath}
	}
	return catalog.Seal{}
}

// guardNames keeps third roles from capturing names until the end of the enclosing restrictTo.
func (s *Session) guardNames() {
	s.frame.guardsNames = true
	if s.frame.seal.Level == catalog.Unsealed {
		s.frame.seal = s.usersSeal(s.frame.restrictedTo)
	}
	s.settings.applyNames()
}

// useSafeSearchPath sets safeSearchPath until the end of the enclosing restrictTo.
func (s *Session) useSafeSearchPath() {
	if path := settings.Builtin("search_path"); s.settings.current.Get(path) != safeSearchPath {
		s.settings.put(path, safeSearchPath, true)
	}
	s.settings.applyNames()
}

// workFor makes a job act as the owner of its object for the rest of its transaction, including the deferred checks and
// the commit. With the role "" it takes all rights away again.
func (s *Session) workFor(role string) {
	s.frame.authority = authority{restrictedTo: role}
	s.assume(role)
	s.frame.barred = role == ""
}

// defaultSearchPath returns the search path with which a session of a role would begin. The owner of the database
// controls that path, so the result is safeSearchPath unless that owner has the role's privileges anyway.
func (s *Session) defaultSearchPath(ctx context.Context, user string) (string, error) {
	x := s.tx.catalog
	database := x.CurrentDatabase()
	rights, err := x.Rights(ctx, database.Owner)
	if err != nil || !rights.Has(user) {
		return safeSearchPath, err
	}
	role, err := x.RoleNamed(ctx, user)
	if err != nil || role == nil {
		return safeSearchPath, err
	}
	path := s.server.defaults.Get(settings.Builtin("search_path"))
	defaults, err := defaultSettings(ctx, x, role, database)
	for _, setting := range defaults {
		if value, ok := strings.CutPrefix(setting, "search_path="); ok {
			path = value
		}
	}
	return path, err
}

// visibleTemporary returns the name of the temporary schema that name resolution may use, or "".
func (s *Session) visibleTemporary() string {
	if s.frame.isolated {
		return ""
	}
	return s.temporary.schema
}

// sessionRoles implements exec.Roles, which documents the methods.
type sessionRoles struct{ s *Session }

func (r sessionRoles) ActAs(role string) (restore func())      { return r.s.actAs(role) }
func (r sessionRoles) RestrictTo(role string) (restore func()) { return r.s.restrictTo(role) }

func (r sessionRoles) Deferring(trigger bool) (role string, allowed bool) {
	a := &r.s.frame.authority
	allowed = a.restrictedTo == "" || r.s.request.forJob // The commit of a job is a part of its restricted operation.
	if trigger {
		return a.restrictedTo, allowed // As in PostgreSQL, a SECURITY DEFINER routine does not lend its rights.
	}
	return cmp.Or(a.sponsor(), a.acting), allowed
}

// checkUnrestricted returns error 42501 in a security-restricted operation if a statement changes the state of the
// session. Temporary objects and deferred checks are refused where they are created.
func (s *Session) checkUnrestricted(n parser.Node) error {
	if s.frame.restrictedTo == "" {
		return nil
	}
	var action string
	switch n := n.(type) {
	case *parser.Prepare, *parser.Deallocate, *parser.Discard:
		action = "execute " + commandName(n)
	case *parser.CloseCursor:
		action = "execute CLOSE"
	case *parser.Listen:
		if n.Kind != "notify" {
			action = "execute " + commandName(n)
		}
	case *parser.DeclareCursor:
		if n.Hold {
			action = "create a cursor WITH HOLD"
		}
	}
	if action == "" {
		return nil
	}
	return pgerror.Restricted(action)
}

// checkHistoricalUse returns error 42501 if a routine of a historical transaction may not read relations. The user has
// chosen the time, and must not thereby revive a permission that was stored in a row.
func (s *Session) checkHistoricalUse(relations []catalog.Relation) error {
	switch {
	case len(relations) == 0:
	case s.frame.borrowed:
		return catalog.Denied(relations[0]).
			WithDetail("A SECURITY DEFINER function cannot read old rows for a role that lacks its owner's privileges.")
	case s.tx.guardsHistory && s.calls.depth > 0:
		return catalog.Denied(relations[0]).
			WithDetail("A function cannot read old rows in a transaction in which a policy or a view may depend on it.")
	}
	return nil
}
