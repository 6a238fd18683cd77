package catalog

import (
	"context"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// A branch keeps the owners, privileges and policies of all objects, so one of the present gives the parent's owner
// nothing new. One of the past also brings back whatever has been revoked or repaired since, including permissions that
// were stored in rows. Each of its objects must therefore belong to the creator, or be unable to matter.

// authorizeBranch returns the present rights of a branch's creator in the parent, or error 42501.
func (x *Transaction) authorizeBranch(ctx context.Context, o *Original, r BranchRequest) (*Rights, error) {
	view := &Transaction{manager: x.manager, private: o.present.s}
	var owner string
	var err error
	if now, ok := o.present.Get(o.Database.ID).(*Database); ok {
		view.names.Database, owner = now.Name, now.Owner
	} else if owner, _, err = x.manager.LastOwner(ctx, o.Database.ID, o.At, o.past, o.present); err != nil {
		return nil, err
	}
	rights, err := view.Rights(ctx, r.Creator)
	switch {
	case err != nil || rights.Superuser():
		return rights, err
	case !rights.MayCreateDatabases():
		return nil, pgerror.New(pgerror.InsufficientPrivilege, "permission denied to create database")
	case owner == "" || !rights.Has(owner):
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of database %s", r.Parent)
	case r.At.IsEmpty():
		return rights, nil
	}
	check := pastCheck{o, rights}
	refuse := func(d Descriptor, reason string) error {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to branch database %q at an earlier time",
			r.Parent).WithDetail("The %s %s.", Describe(d), reason).
			WithHint("Branch the present state, or ask a superuser.")
	}
	for _, d := range o.Objects {
		reason := check.obstacle(d)
		if reason != "" {
			return nil, refuse(d, reason)
		}
		if o.present.Get(d.Head().ID) != nil || !check.hadOwner(d) {
			continue
		}
		last, _, err := x.manager.LastOwner(ctx, d.Head().ID, o.At, o.past, o.present)
		if err != nil {
			return nil, err
		} else if !check.controls(last) {
			return nil, refuse(d, "belonged to another role when it was dropped")
		}
	}
	return rights, x.ReadOriginal(ctx, o, func(past *Transaction) error {
		return past.EachLargeObject(ctx, o.Database.ID, false, func(object *LargeObject) error {
			if check.hadOwner(object) {
				return nil
			}
			return refuse(object, "belonged to another role")
		})
	})
}

// pastCheck decides which old objects a role that owns their database, and is no superuser, may bring back.
type pastCheck struct {
	*Original
	rights *Rights
}

// controls reports whether the creator has all that the code of a role, named as it is now, could lend.
func (c pastCheck) controls(name string) bool {
	role, _ := c.present.named(nameKey{0, roleNames, name}).(*Role)
	return name == DatabaseOwnerRoleName || (role != nil && !role.Superuser && c.rights.Has(name))
}

// hadOwner reports whether the creator controls the old owner of an object.
func (c pastCheck) hadOwner(d Descriptor) bool {
	name, exists := c.presentRole(d.Head().Owner)
	return exists && c.controls(name)
}

// owns reports whether an object is the creator's, both in the branch and, unless it has been dropped, in the parent.
func (c pastCheck) owns(d Descriptor) bool {
	if d.Kind() == CastKind { // The owner of either type may create a cast.
		return slices.ContainsFunc(c.past.Dependencies(d), func(used Descriptor) bool {
			return used.Kind() != FunctionKind && used.Kind() != CastKind && c.owns(used)
		})
	}
	now := c.present.Get(d.Head().ID)
	if now == nil {
		return c.hadOwner(d)
	}
	inBranch, _ := c.presentRole(d.Head().Owner)
	return c.controls(inBranch) && c.controls(now.Head().Owner)
}

// obstacle returns why the creator may not bring back an object, as the predicate of a sentence, or "".
func (c pastCheck) obstacle(d Descriptor) string {
	if old, ok := d.(*Database); ok {
		now, exists := c.present.Get(old.ID).(*Database)
		if !exists {
			now = &Database{}
		}
		if !equalLists(old.EventTriggers, now.EventTriggers) || (exists && !equalLists(old.Languages, now.Languages)) {
			return "had other event triggers or other privileges on languages"
		}
		return ""
	}
	extension, _ := c.past.Get(d.Head().MemberOf).(*Extension)
	builtIn := extension != nil && types.ExtensionNamed(extension.Name) != nil
	switch {
	case c.owns(d) && !needsSuperuser(d):
	case PartOf(d) != 0 && isCode(d) && !lendsRights(d): // Its type decides.
	case builtIn && !c.HasChanged(d): // These keep no permissions in rows.
	case builtIn && c.owns(extension) && c.present.Get(extension.ID) == nil && d.Kind() != TableKind && !lendsRights(d):
		// The creator could install the extension again.
	case c.HasChanged(d):
		return "is under the control of another role, and has been changed or dropped since"
	case lendsRights(d):
		return "acts with the rights of another role"
	case !c.mayReadAll(d):
		return "may have rows or columns that the current user cannot read"
	}
	return ""
}

// equalLists is reflect.DeepEqual without a difference between nil and empty.
func equalLists[T any](a, b []T) bool {
	return slices.EqualFunc(a, b, func(x, y T) bool { return reflect.DeepEqual(x, y) })
}

// needsSuperuser reports whether d is a routine that its owner could not have defined.
func needsSuperuser(d Descriptor) bool {
	f, ok := d.(*Function)
	if !ok || f.Aggregate != nil {
		return false
	}
	isTrusted := f.Language == LanguageSQL || f.Language == LanguagePLpgSQL
	return f.Leakproof || !isTrusted
}

// lendsRights reports whether using an object can do something with the privileges of its owner, depending on rows.
func lendsRights(d Descriptor) bool {
	switch d := d.(type) {
	case *Function:
		return d.SecurityDefiner
	case *View:
		return !d.SecurityInvoker() || len(d.Rules) > 0
	case *Table:
		return len(d.Rules) > 0
	}
	return false
}

// mayReadAll reports whether the creator may read all rows and columns of an unchanged object, if it has any.
func (c pastCheck) mayReadAll(d Descriptor) bool {
	t, ok := d.(*Table)
	return !ok || (c.rights.May(t, MaySelect) && !c.rights.SubjectToRowSecurity(t))
}
