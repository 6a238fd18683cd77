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

func (env *Env) createRole(ctx context.Context, s *parser.CreateRole) error {
	r := &catalog.Role{Header: catalog.Header{Name: s.Name}, Inherit: true, Login: s.User, ConnLimit: -1}
	options, err := env.roleOptions(r, s.Options)
	switch superuser := env.auth.rights.Superuser(); {
	case err != nil:
		return err
	case r.Superuser && !superuser:
		return notPermitted("must be superuser to create superusers")
	case r.Replication && !superuser:
		return notPermitted("must be superuser to create replication users")
	case r.BypassRLS && !superuser:
		return notPermitted("must be superuser to create bypassrls users")
	case !env.auth.rights.MayCreateRoles():
		return notPermitted("permission denied to create role")
	}
	if err := env.checkRoleName(ctx, s.Name); err != nil {
		return err
	}
	if err := env.catalog.Create(ctx, r); err != nil {
		return err
	}
	for _, of := range options["addroleto"].List {
		if err := env.changeMembers(ctx, env.auth.user, of, []string{r.Name}, false, false); err != nil {
			return err
		}
	}
	if err := env.changeMembers(ctx, env.auth.user, r.Name, options["adminmembers"].List, false, true); err != nil {
		return err
	}
	return env.changeMembers(ctx, env.auth.user, r.Name, options["rolemembers"].List, false, false)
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
	has := func(name string) bool { return options[name].Name != "" }
	if has("rolemembers") { // ALTER GROUP has no other options.
		return env.changeMembers(ctx, env.auth.user, r.Name, options["rolemembers"].List, s.DropMembers, false)
	}
	ownPassword := r.Name == env.auth.user && len(options) == 1 && has("password")
	switch {
	case env.auth.rights.Superuser():
	case r.Superuser || has("superuser"):
		return notPermitted("must be superuser to alter superuser roles or change superuser attribute")
	case r.Replication || has("isreplication"):
		return notPermitted("must be superuser to alter replication roles or change replication attribute")
	case has("bypassrls"):
		return notPermitted("must be superuser to change bypassrls attribute")
	case !env.auth.rights.MayCreateRoles() && !ownPassword:
		return notPermitted("permission denied")
	}
	if r.ID == catalog.BootstrapSuperuserID && !n.Superuser {
		// PostgreSQL 16 refuses this too. Cairn has no single-user mode in which to restore a superuser.
		return pgerror.New(pgerror.FeatureNotSupported, "permission denied to alter role").
			WithDetail("The bootstrap user must have the SUPERUSER attribute.")
	}
	return env.catalog.Write(ctx, n)
}

// alterCommonSettings runs ALTER ROLE ALL SET and RESET without IN DATABASE.
func (env *Env) alterCommonSettings(ctx context.Context, s *parser.Set) error {
	if !env.auth.rights.Superuser() {
		return notPermitted("must be superuser to alter settings globally")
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

// alterRoleSettings runs ALTER ROLE … SET and RESET.
func (env *Env) alterRoleSettings(ctx context.Context, s *parser.AlterRole) error {
	if s.Name == "" && s.Database == "" {
		return env.alterCommonSettings(ctx, s.Set)
	}
	if s.Name == "" {
		return env.alterDatabase(ctx, &parser.AlterDatabase{Name: s.Database, Set: s.Set})
	}
	r, err := env.auth.roleToAlter(ctx, s.Name)
	switch {
	case err != nil:
		return err
	case r.Superuser && !env.auth.rights.Superuser():
		return notPermitted("must be superuser to alter superusers")
	case !env.auth.rights.MayCreateRoles() && r.Name != env.auth.user:
		return notPermitted("permission denied")
	}
	var database catalog.ID
	if s.Database != "" {
		d, err := env.objects.databaseNamed(ctx, s.Database)
		if err != nil {
			return err
		}
		database = d.ID
	}
	settings, err := env.session.ChangeSettings(ctx, r.Settings[database], s.Set)
	if err != nil {
		return err
	}
	n := catalog.Clone(r)
	if n.Settings == nil {
		n.Settings = map[catalog.ID]catalog.Settings{}
	}
	if n.Settings[database] = settings; len(settings) == 0 {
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
			r.Password, err = passwordVerifier(o.Value)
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

// passwordVerifier returns the stored form of a password. As in PostgreSQL, a text that is already a verifier is kept.
func passwordVerifier(password string) (string, error) {
	if _, ok := catalog.ParseVerifier(password); ok || password == "" {
		return password, nil
	}
	if strings.HasPrefix(password, "md5") && len(password) == 35 {
		return "", pgerror.Unsupported("a password in MD5 form")
	}
	return catalog.NewVerifier(password)
}

func (env *Env) dropRoles(ctx context.Context, s *parser.DropRole) error {
	if !env.auth.rights.MayCreateRoles() {
		return notPermitted("permission denied to drop role")
	}
	for _, name := range s.Names {
		r, err := env.catalog.RoleNamed(ctx, name)
		switch {
		case err != nil:
		case r != nil:
			err = env.dropRole(ctx, r)
		case s.IfExists:
			env.report.notice(pgerror.SuccessfulCompletion, "role %q does not exist, skipping", name)
		default:
			err = pgerror.Newf(pgerror.UndefinedObject, "role %q does not exist", name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (env *Env) dropRole(ctx context.Context, r *catalog.Role) error {
	switch {
	case r.Name == env.auth.user:
		return pgerror.New(pgerror.ObjectInUse, "current user cannot be dropped")
	case r.Name == env.auth.sessionUser:
		return pgerror.New(pgerror.ObjectInUse, "session user cannot be dropped")
	case r.Superuser && !env.auth.rights.Superuser():
		return notPermitted("must be superuser to drop superusers")
	case r.ID < catalog.FirstUserID:
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop role %s because it is required by the database system", r.Name)
	}
	if err := env.catalog.LockRole(ctx, r.Name, kvpb.LockUpdate); err != nil {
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
	all, err := env.catalog.Newest().EveryDescriptor(ctx)
	if err != nil {
		return err
	}
	for _, d := range all {
		if member, ok := d.(*catalog.Role); ok && slices.Contains(member.MemberOf, r.Name) {
			if err := env.removeMember(ctx, r, member, false); err != nil {
				return err
			}
		}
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
func (env *Env) requireRoleManager(_ context.Context, o object) error {
	switch {
	case o.holder.(*catalog.Role).Superuser && !env.auth.rights.Superuser():
		return notPermitted("must be superuser")
	case !env.auth.rights.MayCreateRoles():
		return notPermitted("must have CREATEROLE privilege")
	}
	return nil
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
	switch {
	case r.Superuser && !env.auth.rights.Superuser():
		return notPermitted("must be superuser to rename superusers")
	case !env.auth.rights.MayCreateRoles():
		return notPermitted("permission denied to rename role")
	case r.ID == catalog.BootstrapSuperuserID:
		return pgerror.Unsupported("renaming the bootstrap superuser")
	}
	if err := env.catalog.LockRole(ctx, r.Name, kvpb.LockUpdate); err != nil {
		return err
	}
	all, err := env.catalog.Newest().EveryDescriptor(ctx)
	if err != nil {
		return err
	}
	if err := env.catalog.Rename(ctx, catalog.Clone(r), s.NewName, 0); err != nil {
		return err
	}
	for _, d := range all {
		if !catalog.NamesRole(d, r.Name) {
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
