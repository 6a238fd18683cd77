package catalog

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file has the ways in which a branch differs from the copy of a template. See docs/design/branches.md.

// Branch records the origin of a database that was created as a branch. The branch does not depend on its parent.
type Branch struct {
	// Parent is the name under which the branch's creator has named the parent.
	Parent  string        `json:"parent"`
	At      hlc.Timestamp `json:"at"`
	Created time.Time     `json:"created"`
}

// BranchRequest describes a branch that is to be created.
type BranchRequest struct {
	Name, Creator string
	// Parent is the name that the parent had at the time At or, if no database had that name, its present name.
	Parent string
	// At is empty for the present.
	At hlc.Timestamp
}

// PlanBranch returns the arguments of PlanCopy for a branch. It changes nothing. The error is 3D000 if the parent did
// not exist, 22023 for a time in the future, 42501 if the creator lacks a privilege, and a
// *kvpb.BatchTimestampBeforeGCError if the history is gone.
func (x *Transaction) PlanBranch(ctx context.Context, r BranchRequest) (*Original, *Database, error) {
	present, now, err := x.manager.presentImage(ctx)
	if err != nil {
		return nil, nil, err
	}
	o := &Original{At: now, past: present, present: present}
	if now.Less(r.At) {
		return nil, nil, pgerror.New(pgerror.InvalidParameterValue, "the time of the branch is in the future")
	}
	if !r.At.IsEmpty() {
		o.At = r.At
		if o.past, err = x.manager.ImageAt(ctx, r.At); err != nil {
			return nil, nil, err
		}
	}
	if o.Database, err = o.findParent(r.Parent); err != nil {
		return nil, nil, err
	}
	o.Objects = o.past.Contents(o.Database)
	rights, err := x.authorizeBranch(ctx, o, r)
	if err != nil {
		return nil, nil, err
	}
	d := &Database{Header: Header{Name: r.Name, Owner: r.Creator, Granted: true}, Locale: o.Database.Locale}
	d.Grants = ACL{ // Other roles may not connect.
		{Grantor: r.Creator, Privileges: MayCreateTemporary},
		{Grantee: r.Creator, Grantor: r.Creator, Privileges: AllPrivileges(d)},
	}
	d.Branch = &Branch{Parent: r.Parent, At: o.At, Created: now.Time()}
	d.Settings = o.settingsFor(rights)
	return o, d, x.manager.probeHistory(ctx, append(slices.Clip(o.Objects), LargeObjectTable(o.Database.ID)), o.At)
}

func (o *Original) findParent(name string) (*Database, error) {
	if d, err := o.past.Database(name); err == nil {
		return d, nil
	}
	now, err := o.present.Database(name)
	if err != nil {
		return nil, err
	}
	if d, ok := o.past.Get(now.ID).(*Database); ok {
		return d, nil
	}
	return nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q did not exist at the time of the branch", name)
}

// settingsFor returns the settings of a branch. They are the parent's present ones, because an old one may be a
// permission that a superuser has withdrawn.
func (o *Original) settingsFor(creator *Rights) Settings {
	parent, exists := o.present.Get(o.Database.ID).(*Database)
	var owner string
	switch {
	case exists:
		owner = parent.Owner
	case creator.Superuser():
		parent = o.Database
		owner, _ = o.presentRole(parent.Owner)
	default:
		return nil
	}
	if owner != creator.Name() { // Jobs trust the search path of a database as much as its owner.
		return parent.Settings.Without("search_path")
	}
	return parent.Settings
}

// HasChanged reports whether one of the Objects has been altered or dropped since.
func (o *Original) HasChanged(d Descriptor) bool {
	now := o.present.Get(d.Head().ID)
	return now == nil || now.Head().Version != d.Head().Version
}

// QualifiedName returns the name of one of the Objects, with its schema if it has one. It is only for display.
func (o *Original) QualifiedName(d Descriptor) string {
	if schema, ok := o.past.Get(parentOf(d)).(*Schema); ok {
		return schema.Name + "." + d.Head().Name
	}
	return d.Head().Name
}

// IsUnbranched reports whether d is one of the types.Extension.UnbranchedTables, which are empty in a branch.
func (o *Original) IsUnbranched(d Descriptor) bool {
	extension, isMember := o.past.Get(d.Head().MemberOf).(*Extension)
	if !isMember || d.Kind() != TableKind {
		return false
	}
	e := types.ExtensionNamed(extension.Name)
	return e != nil && slices.Contains(e.UnbranchedTables, d.Head().Name)
}

// presentRole returns the present name of the role that had a name at the time of o, and whether it still exists. The
// heir of a dropped role is pg_database_owner. That puts its objects into the hands of the branch's owner without
// lending that owner's rights to their code.
func (o *Original) presentRole(name string) (string, bool) {
	if name == "" || predefinedRoles[name] != nil {
		return name, true
	}
	if role, ok := o.present.Get(o.past.s.names.get(nameKey{0, roleNames, name})).(*Role); ok {
		return role.Name, true
	}
	return DatabaseOwnerRoleName, false
}

// PresentRoleID is like presentRole for the ID of a role, or 0 for PUBLIC. It is safe for concurrent use.
func (o *Original) PresentRoleID(role ID) ID {
	if role >= FirstUserID && o.present.Get(role) == nil {
		return DatabaseOwnerRoleID
	}
	return role
}
