package catalog

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Role is a user or a group. Roles belong to the cluster, not to a database.
type Role struct {
	Header
	Superuser   bool `json:"superuser,omitempty"`
	CreateDB    bool `json:"createdb,omitempty"`
	CreateRole  bool `json:"createrole,omitempty"`
	Login       bool `json:"login,omitempty"`
	Inherit     bool `json:"inherit,omitempty"`
	Replication bool `json:"replication,omitempty"`
	BypassRLS   bool `json:"bypassRLS,omitempty"`
	// Password is a SCRAM-SHA-256 verifier as in pg_authid, never the password itself. ValidUntil is the timestamptz
	// after which it is not accepted, or nil.
	Password   string `json:"password,omitempty"`
	ValidUntil *int64 `json:"validUntil,omitempty"`
	// MemberOf are the roles that have been granted to this one, with an entry for each grantor.
	MemberOf []RoleGrant `json:"memberOf,omitempty"`
	// ConnLimit is how many sessions the role may have in the whole cluster, or -1 for any number.
	ConnLimit int32 `json:"connLimit,omitempty"`
	// Settings are the role's defaults by the ID of the database that they apply in, or 0 for all databases.
	Settings map[ID]Settings `json:"settings,omitempty"`
	// CommonSettings are the defaults of ALTER ROLE ALL SET. Only the bootstrap superuser has them.
	CommonSettings Settings `json:"commonSettings,omitempty"`
	// Tablespaces are likewise stored only in the bootstrap superuser.
	Tablespaces []SystemGrants `json:"tablespaces,omitempty"`
}

// RoleGrant is a membership in a role, as in pg_auth_members.
type RoleGrant struct {
	OID     ID     `json:"oid"`
	Role    string `json:"role"`
	Grantor string `json:"grantor"`
	// Admin lets the member grant the role, Inherit gives it the role's privileges, and Set lets it use SET ROLE.
	Admin   bool `json:"admin,omitempty"`
	Inherit bool `json:"inherit,omitempty"`
	Set     bool `json:"set,omitempty"`
}

func isAny(RoleGrant) bool         { return true }
func isInherited(g RoleGrant) bool { return g.Inherit }
func isSettable(g RoleGrant) bool  { return g.Set }

// IsAdminOf reports whether the admin option on a role has been granted to r itself.
func (r *Role) IsAdminOf(role string) bool {
	return slices.ContainsFunc(r.MemberOf, func(g RoleGrant) bool { return g.Role == role && g.Admin })
}

// Settings are defaults for run-time parameters, each as "name=value". The slice is never changed in place.
type Settings []string

// Without returns a copy of the settings that omits the named parameter.
func (s Settings) Without(name string) Settings {
	return slices.DeleteFunc(slices.Clone(s), func(setting string) bool { return isSettingOf(setting, name) })
}

// With returns the settings with a new value for a parameter.
func (s Settings) With(name, value string) Settings {
	s = slices.Clone(s)
	if i := slices.IndexFunc(s, func(setting string) bool { return isSettingOf(setting, name) }); i >= 0 {
		s[i] = name + "=" + value
		return s
	}
	return append(s, name+"="+value)
}

func isSettingOf(setting, name string) bool {
	own, _, _ := strings.Cut(setting, "=")
	return strings.EqualFold(own, name)
}

// The predefined roles that give their members special rights; see "Predefined Roles" in the PostgreSQL manual.
const (
	ReadAllData     = "pg_read_all_data"
	WriteAllData    = "pg_write_all_data"
	ReadAllSettings = "pg_read_all_settings"
	ReadAllStats    = "pg_read_all_stats"
	SignalBackend   = "pg_signal_backend"
	Checkpoint      = "pg_checkpoint"
	Maintain        = "pg_maintain"
)

// predefinedRoles are the same in every cluster and are not stored. The OIDs are PostgreSQL's. pg_database_owner is an
// exception: Bootstrap stores it.
var predefinedRoles = func() map[string]*Role {
	roles := map[string]*Role{}
	for name, id := range map[string]ID{
		"pg_monitor": 3373, ReadAllSettings: 3374, ReadAllStats: 3375, "pg_stat_scan_tables": 3377, SignalBackend: 4200,
		Checkpoint: 4544, "pg_read_server_files": 4569, "pg_write_server_files": 4570,
		"pg_execute_server_program": 4571, ReadAllData: 6181, WriteAllData: 6182, Maintain: 6337,
		"pg_use_reserved_connections": 4550, "pg_create_subscription": 6304,
	} {
		roles[name] = &Role{Header: Header{ID: id, Name: name, Version: 1}, Inherit: true, ConnLimit: -1}
	}
	const firstOID = 10226
	for i, name := range []string{ReadAllSettings, ReadAllStats, "pg_stat_scan_tables"} {
		roles["pg_monitor"].MemberOf = append(roles["pg_monitor"].MemberOf,
			RoleGrant{OID: firstOID + ID(i), Role: name, Grantor: DefaultSuperuserName, Inherit: true, Set: true})
	}
	return roles
}()

// IsPredefined reports whether the role is one of PostgreSQL's own, which cannot be altered or dropped.
func (r *Role) IsPredefined() bool {
	return predefinedRoles[r.Name] != nil || r.ID == DatabaseOwnerRoleID
}

// IsMember reports whether a role is another one or a direct or indirect member of it, whether or not it inherits its
// privileges. Being a superuser does not count.
func IsMember(ctx context.Context, r Resolver, role, of string) (bool, error) {
	roles, err := memberships(ctx, r, role, isAny)
	return slices.ContainsFunc(roles, func(m *Role) bool { return m.Name == of }), err
}

// MaySetRole is like IsMember, but follows only the memberships with the option SET.
func MaySetRole(ctx context.Context, r Resolver, role, to string) (bool, error) {
	roles, err := memberships(ctx, r, role, isSettable)
	return slices.ContainsFunc(roles, func(m *Role) bool { return m.Name == to }), err
}

// RoleGrantor returns the role that is recorded as the grantor when this role grants another one, or "" if there is
// none. That is the nearest role with the admin option whose privileges it has.
func (r *Rights) RoleGrantor(granted string) string {
	if r.Superuser() {
		return DefaultSuperuserName
	}
	for _, own := range r.roles {
		if own.IsAdminOf(granted) {
			return own.Name
		}
	}
	return ""
}

// IsAdmin reports whether a role has the admin option on another one, directly or through its memberships. Being a
// superuser does not count.
func IsAdmin(ctx context.Context, r Resolver, role, of string) (bool, error) {
	roles, err := memberships(ctx, r, role, isAny)
	return slices.ContainsFunc(roles, func(m *Role) bool { return m.IsAdminOf(of) }), err
}

// memberships returns the named role and all roles that it is a direct or indirect member of, nearest first. The result
// is empty if the role does not exist. Only the memberships for which follow returns true count.
func memberships(ctx context.Context, r Resolver, name string, follow func(RoleGrant) bool) (roles []*Role, _ error) {
	database := r.CurrentDatabase()
	for pending := []string{name}; len(pending) > 0; pending = pending[1:] {
		if slices.ContainsFunc(roles, func(seen *Role) bool { return seen.Name == pending[0] }) {
			continue
		}
		role, err := r.RoleNamed(ctx, pending[0])
		if err != nil {
			return nil, err
		}
		if role == nil {
			continue
		}
		roles = append(roles, role)
		for _, g := range role.MemberOf {
			if follow(g) {
				pending = append(pending, g.Role)
			}
		}
		if database != nil && database.Owner == role.Name {
			pending = append(pending, DatabaseOwnerRoleName)
		}
	}
	return roles, nil
}

// roleReferences returns the places where a descriptor names a role. PUBLIC is the empty name.
func roleReferences(d Descriptor) []*string {
	names := []*string{&d.Head().Owner}
	add := func(list []string) {
		for i := range list {
			names = append(names, &list[i])
		}
	}
	for _, acl := range ACLsOf(d) {
		for i := range *acl {
			names = append(names, &(*acl)[i].Grantee, &(*acl)[i].Grantor)
		}
	}
	switch d := d.(type) {
	case *Role:
		for i := range d.MemberOf {
			names = append(names, &d.MemberOf[i].Role, &d.MemberOf[i].Grantor)
		}
	case *Database:
		for i := range d.DefaultPrivileges {
			names = append(names, &d.DefaultPrivileges[i].Role)
		}
	case *Table:
		for _, p := range d.Policies {
			add(p.Roles)
		}
	}
	for p := range Parts(d) {
		if p.Owner != nil {
			names = append(names, p.Owner)
		}
	}
	return names
}

// NamesRole reports whether a descriptor refers to a role, for example as its owner or in an ACL.
func NamesRole(d Descriptor, role string) bool {
	return slices.ContainsFunc(roleReferences(d), func(name *string) bool { return *name == role })
}

// ReplaceRole replaces every reference to role from with role to in a descriptor, which must be a clone.
func ReplaceRole(d Descriptor, from, to string) {
	for _, name := range roleReferences(d) {
		if *name == from {
			*name = to
		}
	}
}

// checkRoles detects, at commit, a conflict over role names. It returns a retryable error if x has stored a reference
// to a role that a concurrent transaction has dropped or renamed, or if x drops or renames a role to which a concurrent
// transaction has added a reference. Descriptors refer to roles by name, so a role created later under that name would
// otherwise get the old role's privileges. latest is the newest committed schema, which cannot change because x has
// locked the schema epoch.
func (x *Transaction) checkRoles(latest *snapshot) error {
	exists := func(role string) bool {
		if role == "" || predefinedRoles[role] != nil {
			return true
		}
		key := nameKey{0, roleNames, role}
		if id, own := x.changes.names.lookUp(key); own {
			return id != 0
		}
		return latest.names.get(key) != 0
	}
	for id, d := range x.changes.descriptors.all() {
		if d == nil {
			continue
		}
		for _, name := range roleReferences(d) {
			// A reference that was dangling before must not keep the descriptor from being changed.
			if old := latest.byID.get(id); !exists(*name) && (old == nil || !NamesRole(old, *name)) {
				return x.StaleDescriptorError(id)
			}
		}
	}
	for key, id := range x.changes.names.all() {
		if key.space != roleNames || id != 0 {
			continue
		}
		for other, d := range latest.byID.all() {
			if _, changed := x.changes.descriptors.lookUp(other); !changed && NamesRole(d, key.name) {
				return x.StaleDescriptorError(other)
			}
		}
	}
	return nil
}

// BootstrapSuperuser returns the role that was created with the cluster. It can be renamed but not dropped. The error
// is XX001 if it is missing.
func BootstrapSuperuser(ctx context.Context, x *Transaction) (*Role, error) {
	d, err := x.get(ctx, BootstrapSuperuserID)
	if r, ok := d.(*Role); ok {
		return r, nil
	}
	return nil, cmp.Or[error](err, pgerror.New(pgerror.DataCorrupted, "the bootstrap superuser is missing"))
}

// JobRole is the current user of a job that works for a superuser. No role can have this name, so it has the
// privileges of PUBLIC and can own nothing.
const JobRole = "pg_cairn_job"

// BudgetPrefix begins the names of the settings that make up the budget of a role.
const BudgetPrefix = "budget_"

// Role returns a role from the node's cache, or nil.
func (m *Manager) Role(id ID) *Role {
	r, _ := m.current.Load().byID.get(id).(*Role)
	return r
}

// RoleSettings returns the settings from which a role takes its budget, and whether the node's cache has the role.
// Those of ALTER ROLE ALL do not apply to superusers, who must be able to correct them.
func (m *Manager) RoleSettings(id ID) (Settings, bool) {
	r, first := m.Role(id), m.Role(BootstrapSuperuserID)
	switch {
	case r == nil:
		return nil, false
	case r.Superuser || first == nil:
		return r.Settings[0], true
	}
	return slices.Concat(first.CommonSettings, r.Settings[0]), true
}
