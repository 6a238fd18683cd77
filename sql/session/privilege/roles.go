package privilege

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/settings"
)

// ActAs makes role the current user until the caller calls restore. It is used to evaluate expressions that this role
// has defined, such as a table owner's constraints, on behalf of another user. restore also undoes any changes to
// settings, because an expression could otherwise change search_path and so redirect the user's later statements to its
// own objects.
func (gd *Guard) ActAs(role string) (restore func()) {
	outer, before := gd.Scope.Authority, gd.Settings.Snapshot()
	gd.assume(role)
	return func() {
		gd.Scope.Authority = outer
		if gd.Settings.Snapshot() != before {
			gd.Settings.Restore(before)
			gd.Settings.Apply()
		}
		gd.Scope.ApplyNames()
	}
}

// RestrictTo is ActAs for work such as REFRESH MATERIALIZED VIEW, in which neither role need trust the other.
//
// The functions of role must not leave anything in the session that the user would later run with their own privileges,
// such as a temporary view or a prepared statement. PostgreSQL calls this a security-restricted operation (see
// CVE-2009-4136 and CVE-2020-25695). Conversely, a user who lacks the privileges of role must not choose what the names
// in those functions mean, so they then get scope.SafeSearchPath and no temporary schema.
func (gd *Guard) RestrictTo(role string) (restore func()) {
	trusted, x := false, gd.Tx.Catalog
	var names catalog.Names // A schema change may have set its own.
	if x != nil {
		rights, err := gd.RightsOf(gd.Types.Ctx, "")
		trusted, names = err == nil && rights.Has(role), x.Names()
	}
	restoreRole := gd.actRestricted(role)
	if !trusted {
		gd.Scope.Isolated = true
		gd.Scope.UseSafeSearchPath()
	}
	return func() {
		restoreRole()
		if x != nil {
			x.SetNames(names)
		}
	}
}

// actRestricted is like RestrictTo, but keeps the search path.
func (gd *Guard) actRestricted(role string) (restore func()) {
	restore = gd.ActAs(role)
	gd.Scope.RestrictedTo, gd.Scope.Definer, gd.Scope.Sponsored = role, false, gd.Scope.Sponsor() != ""
	return restore
}

// MaintainAs is RestrictTo for a maintenance command. Since PostgreSQL 17 it always has scope.SafeSearchPath, because a
// third role may be able to create objects in the user's path.
func (gd *Guard) MaintainAs(owner string) (restore func()) {
	restore = gd.RestrictTo(owner)
	if gd.Settings.Current.Version.Major() >= 17 || gd.mayImposeVersionOn(owner) {
		gd.Scope.UseSafeSearchPath()
	} else {
		gd.Scope.GuardNames()
	}
	return restore
}

// ValidateAs is RestrictTo for a test of stored rows against their constraints. PostgreSQL never evaluates those with
// scope.SafeSearchPath, so their functions may rely on that of the application, which is the user's or the owner's.
func (gd *Guard) ValidateAs(ctx context.Context, owner string) (restore func(), _ error) {
	ownersPath, err := gd.DefaultSearchPath(ctx, owner)
	if err != nil {
		return nil, err
	}
	restore = gd.RestrictTo(owner)
	path := []string{
		catalog.PgCatalogSchemaName, gd.Settings.Value("search_path"), ownersPath, catalog.PublicSchemaName,
		catalog.TemporarySchemaAlias,
	}
	path = slices.DeleteFunc(path, func(part string) bool { return strings.Trim(part, `" `) == "" })
	gd.Settings.Put(settings.Builtin("search_path"), strings.Join(path, ", "), true)
	gd.Scope.OwnPath = true
	gd.Scope.GuardNames()
	return restore, nil
}

// mayImposeVersionOn reports whether postgres_version may come from a database owner who lacks a role's privileges.
func (gd *Guard) mayImposeVersionOn(role string) bool {
	gd.Tx.Open()
	database := gd.Tx.Catalog.CurrentDatabase()
	isVersion := func(setting string) bool { return strings.HasPrefix(setting, "postgres_version=") }
	if database == nil || !slices.ContainsFunc(database.Settings, isVersion) {
		return false
	}
	rights, err := gd.Tx.Catalog.Rights(gd.Types.Ctx, database.Owner)
	return err != nil || !rights.Has(role)
}

// WorkFor makes a job act as the owner of its object for the rest of its transaction, including the deferred checks and
// the commit. With the role "" it takes all rights away again.
func (gd *Guard) WorkFor(role string) {
	gd.Scope.Authority = scope.Authority{RestrictedTo: role}
	gd.assume(role)
	gd.Scope.Barred = role == ""
}

// DefaultSearchPath returns the search path with which a session of a role would begin. The owner of the database
// controls that path, so the result is scope.SafeSearchPath unless that owner has the role's privileges anyway.
func (gd *Guard) DefaultSearchPath(ctx context.Context, user string) (string, error) {
	x := gd.Tx.Catalog
	database := x.CurrentDatabase()
	rights, err := x.Rights(ctx, database.Owner)
	if err != nil || !rights.Has(user) {
		return scope.SafeSearchPath, err
	}
	role, err := x.RoleNamed(ctx, user)
	if err != nil || role == nil {
		return scope.SafeSearchPath, err
	}
	path := gd.Defaults.Get(settings.Builtin("search_path"))
	defaults, err := DefaultSettings(ctx, x, role, database)
	for _, setting := range defaults {
		if value, ok := strings.CutPrefix(setting, "search_path="); ok {
			path = value
		}
	}
	return path, err
}

// DefaultSettings returns the settings of a role in a database, as name=value. Later ones override earlier ones.
func DefaultSettings(
	ctx context.Context, x *catalog.Transaction, role *catalog.Role, database *catalog.Database,
) (catalog.Settings, error) {
	first, err := catalog.BootstrapSuperuser(ctx, x)
	if err != nil {
		return nil, err
	}
	return slices.Concat(first.CommonSettings, database.Settings, role.Settings[0], role.Settings[database.ID]), nil
}
