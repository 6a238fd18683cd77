package schemachange

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func reservedRoleName(name string) *pgerror.Error {
	return pgerror.Newf(pgerror.ReservedName, "role name %q is reserved", name)
}

// checkRoleName refuses a name that a role cannot be given.
func (env *Env) checkRoleName(ctx context.Context, name string) error {
	if strings.HasPrefix(name, "pg_") {
		return reservedRoleName(name).WithDetail("Role names starting with \"pg_\" are reserved.")
	}
	if slices.Contains([]string{"public", "none", "current_user", "session_user"}, name) {
		return reservedRoleName(name)
	}
	old, err := env.catalog.RoleNamed(ctx, name)
	if err == nil && old != nil {
		err = pgerror.Newf(pgerror.DuplicateObject, "role %q already exists", name)
	}
	return err
}

// restrictedAttributes are those that only a role that has them may give or take away.
var restrictedAttributes = []struct {
	name, option string
	of           func(*catalog.Role) bool
}{
	{"SUPERUSER", "superuser", func(r *catalog.Role) bool { return r.Superuser }},
	{"CREATEDB", "createdb", func(r *catalog.Role) bool { return r.CreateDB }},
	{"REPLICATION", "isreplication", func(r *catalog.Role) bool { return r.Replication }},
	{"BYPASSRLS", "bypassrls", func(r *catalog.Role) bool { return r.BypassRLS }},
}

func (env *Env) createRole(ctx context.Context, s *parser.CreateRole) error {
	r := &catalog.Role{Header: catalog.Header{Name: s.Name}, Inherit: true, Login: s.User, ConnLimit: -1}
	options, err := env.roleOptions(r, s.Options)
	if err != nil {
		return err
	}
	denied := notPermitted("permission denied to create role")
	if !env.auth.rights.MayCreateRoles() {
		return denied.WithDetail("Only roles with the CREATEROLE attribute may create roles.")
	}
	for _, a := range restrictedAttributes {
		if a.of(r) && !env.auth.rights.HasAttribute(a.of) {
			return denied.WithDetail("Only roles with the %s attribute may create roles with the %[1]s attribute.",
				a.name)
		}
	}
	if err := env.checkRoleName(ctx, s.Name); err != nil {
		return err
	}
	if err := env.catalog.Create(ctx, r); err != nil {
		return err
	}
	_, err = env.grantRole(ctx, &parser.GrantRole{Granted: options["addroleto"].List, Roles: []string{r.Name}})
	if err != nil {
		return err
	}
	return env.addFirstMembers(ctx, r.Name, options["rolemembers"].List, options["adminmembers"].List)
}

func (env *Env) alterRole(ctx context.Context, s *parser.AlterRole) error {
	if s.Set != nil {
		return env.alterRoleSettings(ctx, s)
	}
	r, err := env.auth.roleToAlter(ctx, s.Name)
	if err != nil {
		return err
	}
	n := catalog.Clone(r)
	options, err := env.roleOptions(n, s.Options)
	if err != nil {
		return err
	}
	members, isAlterGroup := options["rolemembers"]
	if isAlterGroup { // It has no other options.
		_, err = env.grantRole(ctx,
			&parser.GrantRole{Revoke: s.DropMembers, Granted: []string{r.Name}, Roles: members.List})
		return err
	}
	err = env.checkRoleChange(ctx, r, options)
	if err != nil {
		return err
	}
	if r.ID == catalog.BootstrapSuperuserID && !n.Superuser {
		return pgerror.New(pgerror.FeatureNotSupported, "permission denied to alter role").
			WithDetail("The bootstrap superuser must have the SUPERUSER attribute.")
	}
	return env.catalog.Write(ctx, n)
}

// checkRoleChange returns error 42501 unless the user may apply the options of ALTER ROLE to a role.
func (env *Env) checkRoleChange(ctx context.Context, r *catalog.Role, options map[string]parser.Option) error {
	has := func(name string) bool { return options[name].Name != "" }
	denied := notPermitted("permission denied to alter role")
	err := env.auth.requireManager(ctx, r, "alter")
	switch {
	case pgerror.Code(err) != pgerror.InsufficientPrivilege || (!r.Superuser && has("superuser")):
	case r.Superuser || len(options) > 1 || !has("password"):
		return err
	case r.Name == env.auth.user:
		return nil
	default:
		return denied.WithDetail("To change another role's password, the current user must have the CREATEROLE " +
			"attribute and the ADMIN option on the role.")
	}
	for _, a := range restrictedAttributes {
		if has(a.option) && !env.auth.rights.HasAttribute(a.of) {
			return denied.WithDetail("Only roles with the %s attribute may change the %[1]s attribute.", a.name)
		}
	}
	return err
}

// alterCommonSettings runs ALTER ROLE ALL SET and RESET without IN DATABASE.
func (env *Env) alterCommonSettings(ctx context.Context, s *parser.Set) error {
	if !env.auth.rights.Superuser() {
		return notPermitted("permission denied to alter setting").
			WithDetail("Only roles with the SUPERUSER attribute may alter settings globally.")
	}
	r, err := catalog.BootstrapSuperuser(ctx, env.catalog)
	if err != nil {
		return err
	}
	r = catalog.Clone(r)
	if r.CommonSettings, err = env.session.ChangeSettings(ctx, r.CommonSettings, s); err != nil {
		return err
	}
	return env.catalog.Write(ctx, r)
}

func setsBudget(s *parser.Set) bool {
	return !s.ToDefault && strings.HasPrefix(strings.ToLower(s.Name), catalog.BudgetPrefix) &&
		!strings.Contains(s.Name, ".")
}

// changeLocalSettings is Session.ChangeSettings for the settings that apply within a database or a routine.
func (env *Env) changeLocalSettings(
	ctx context.Context, old catalog.Settings, s *parser.Set,
) (catalog.Settings, error) {
	if setsBudget(s) {
		return nil, pgerror.Unsupported("a budget for a database or a routine").
			WithHint("Use ALTER ROLE ... SET without IN DATABASE.")
	}
	return env.session.ChangeSettings(ctx, old, s)
}

// alterRoleSettings runs ALTER ROLE … SET and RESET.
func (env *Env) alterRoleSettings(ctx context.Context, s *parser.AlterRole) error {
	if s.Name == "" && s.Database == "" {
		return env.alterCommonSettings(ctx, s.Set)
	}
	if s.Name == "" {
		return env.alterDatabase(ctx, &parser.AlterDatabase{Name: s.Database, Set: s.Set})
	}
	r, err := env.auth.roleToAlter(ctx, s.Name)
	if err == nil && r.Name != env.auth.user {
		err = env.auth.requireManager(ctx, r, "alter")
	}
	if err != nil {
		return err
	}
	var database catalog.ID
	if s.Database != "" {
		d, err := env.objects.databaseNamed(ctx, s.Database)
		if err != nil {
			return err
		}
		database = d.ID
	}
	change := env.changeLocalSettings
	if database == 0 {
		change = env.session.ChangeSettings
	}
	if setsBudget(s.Set) && !r.Login {
		env.warn(pgerror.Newf(pgerror.Warning, "role %q cannot log in, and its budget does not apply to its members",
			r.Name))
	}
	settings, err := change(ctx, r.Settings[database], s.Set)
	if err != nil {
		return err
	}
	n := catalog.Clone(r)
	if n.Settings == nil {
		n.Settings = map[catalog.ID]catalog.Settings{}
	}
	n.Settings[database] = settings
	if len(settings) == 0 {
		delete(n.Settings, database)
	}
	return env.catalog.Write(ctx, n)
}

// roleOptions applies the attributes of CREATE ROLE or ALTER ROLE to a role. It returns all options by name, including
// those about members, which are left to the caller.
func (env *Env) roleOptions(r *catalog.Role, list []parser.Option) (map[string]parser.Option, error) {
	flags := map[string]*bool{
		"superuser": &r.Superuser, "createdb": &r.CreateDB, "createrole": &r.CreateRole, "canlogin": &r.Login,
		"inherit": &r.Inherit, "isreplication": &r.Replication, "bypassrls": &r.BypassRLS,
	}
	options := map[string]parser.Option{}
	for _, o := range list {
		if _, repeated := options[o.Name]; repeated {
			return nil, env.report.at(pgerror.New(pgerror.Syntax, "conflicting or redundant options"), o.Position)
		}
		options[o.Name] = o
		var err error
		switch o.Name {
		case "connectionlimit":
			r.ConnLimit, err = env.connectionLimit(o)
		case "validUntil":
			var until types.Datum
			until, err = types.Parse(env.types, types.TimestampTZ, o.Value)
			r.ValidUntil = &until.I
		case "password":
			if o.HasValue && o.Value == "" {
				env.report.notice(pgerror.SuccessfulCompletion,
					"empty string is not a valid password, clearing password")
			}
			r.Password, err = catalog.StoredPassword(o.Value)
		case "adminmembers", "rolemembers", "addroleto":
		default:
			if flags[o.Name] == nil {
				return nil, env.report.at(pgerror.Unsupported("role option "+strings.ToUpper(o.Name)), o.Position)
			}
			*flags[o.Name] = o.Value != "false" && o.Value != "0"
		}
		if err != nil {
			return nil, err
		}
	}
	return options, nil
}

// connectionLimit reads the value of CONNECTION LIMIT.
func (env *Env) connectionLimit(o parser.Option) (int32, error) {
	n, err := strconv.ParseInt(o.Value, 10, 32)
	if err != nil || n < -1 {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid connection limit: %s", o.Value)
	}
	if n == -1 {
		return -1, nil
	}
	return int32(n), nil
}

func (env *Env) dropRoles(ctx context.Context, s *parser.DropRole) error {
	if !env.auth.rights.MayCreateRoles() {
		return notPermitted("permission denied to drop role").WithDetail(
			"Only roles with the CREATEROLE attribute and the ADMIN option on the target roles may drop roles.")
	}
	var dropped []string
	for _, name := range s.Names {
		r, err := env.catalog.RoleNamed(ctx, name)
		switch {
		case err != nil:
		case r != nil:
			dropped, err = append(dropped, name), env.prepareDropRole(ctx, r)
		case s.IfExists:
			env.report.notice(pgerror.SuccessfulCompletion, "role %q does not exist, skipping", name)
		default:
			err = pgerror.Newf(pgerror.UndefinedObject, "role %q does not exist", name)
		}
		if err != nil {
			return err
		}
	}
	err := env.removeMemberships(ctx, func(member string, g catalog.RoleGrant) bool {
		return slices.Contains(dropped, member) || slices.Contains(dropped, g.Role)
	})
	for i := 0; i < len(dropped) && err == nil; i++ {
		err = env.dropRole(ctx, dropped[i])
	}
	return err
}

// prepareDropRole checks that the user may drop a role, and locks it.
func (env *Env) prepareDropRole(ctx context.Context, r *catalog.Role) error {
	denied := env.auth.requireManager(ctx, r, "drop")
	switch {
	case r.Name == env.auth.user:
		return pgerror.New(pgerror.ObjectInUse, "current user cannot be dropped")
	case r.Name == env.auth.sessionUser:
		return pgerror.New(pgerror.ObjectInUse, "session user cannot be dropped")
	case denied != nil:
		return denied
	case r.ID < catalog.FirstUserID:
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop role %s because it is required by the database system", r.Name)
	}
	return env.catalog.LockRole(ctx, r.Name, kvpb.LockUpdate)
}

func (env *Env) dropRole(ctx context.Context, name string) error {
	r, err := env.catalog.RoleNamed(ctx, name)
	if r == nil { // The statement may name it twice.
		return err
	}
	dependencies, err := env.dependenciesOnRole(ctx, r.Name)
	if err != nil {
		return err
	}
	if len(dependencies) > 0 {
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"role %q cannot be dropped because some objects depend on it", r.Name).
			WithDetail("%s", joinLimited(dependencies))
	}
	return env.catalog.Drop(ctx, r)
}

func (env *Env) findRole(ctx context.Context, n parser.ObjectName) (object, error) {
	r, err := env.auth.roleToAlter(ctx, n.Name.Name)
	if err != nil {
		return object{}, err
	}
	return objectOf(r), nil
}

// requireRoleManager is objectKind.requireOwner for roles, which have no owners.
func (env *Env) requireRoleManager(ctx context.Context, o object) error {
	r, denied := o.holder.(*catalog.Role), notPermitted("permission denied")
	err := env.auth.requireManager(ctx, r, "alter")
	switch {
	case pgerror.Code(err) != pgerror.InsufficientPrivilege:
		return err
	case r.Superuser:
		return denied.WithDetail("The current user must have the SUPERUSER attribute.")
	case !env.auth.rights.MayCreateRoles():
		return denied.WithDetail("The current user must have the CREATEROLE attribute.")
	}
	return denied.WithDetail("The current user must have the ADMIN option on role %q.", r.Name)
}

func (env *Env) renameRole(ctx context.Context, o object, s *parser.Rename) (err error) {
	r := o.holder.(*catalog.Role)
	switch {
	case r.Name == env.auth.sessionUser:
		return pgerror.New(pgerror.FeatureNotSupported, "session user cannot be renamed")
	case r.Name == env.auth.user:
		return pgerror.New(pgerror.FeatureNotSupported, "current user cannot be renamed")
	case r.IsPredefined():
		return reservedRoleName(r.Name).WithDetail("Role names starting with \"pg_\" are reserved.")
	}
	if err := env.checkRoleName(ctx, s.NewName); err != nil {
		return err
	}
	if err := env.auth.requireManager(ctx, r, "rename"); err != nil {
		return err
	}
	if r.ID == catalog.BootstrapSuperuserID {
		return pgerror.Unsupported("renaming the bootstrap superuser")
	}
	if err := env.catalog.LockRole(ctx, r.Name, kvpb.LockUpdate); err != nil {
		return err
	}
	all, err := env.catalog.Newest().EveryDescriptor(ctx)
	if err != nil {
		return err
	}
	renamed := catalog.Clone(r)
	catalog.ReplaceRole(renamed, r.Name, s.NewName) // It may be the grantor of its own memberships.
	if err := env.catalog.Rename(ctx, renamed, s.NewName, 0); err != nil {
		return err
	}
	for _, d := range all {
		if d.Head().ID == r.ID || !catalog.NamesRole(d, r.Name) {
			continue
		}
		err := env.objects.amend(ctx, d, func(n catalog.Descriptor) error {
			catalog.ReplaceRole(n, r.Name, s.NewName)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
