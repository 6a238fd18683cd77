package privilege

import (
	"cmp"

	"github.com/cairndb/cairn/sql/catalog"
)

// A job never acts as a superuser. Where it would, its current user is catalog.JobRole, which has the privileges of
// PUBLIC, and the superuser becomes its sponsor. The SQL that the job or a superuser has written may then use the
// relations, sequences, schemas and routines that it names. Every other check sees only JobRole.
//
// A routine inherits the sponsor only if a superuser owns it and has also written the call, which the binder reports
// through bind.JobSession.Sponsor. A call that nothing reports loses the sponsor, so an omission denies access.

// assume makes a role the current user. Apart from SECURITY DEFINER, it is the only way in which a job gets rights.
func (gd *Guard) assume(role string) {
	a := &gd.Scope.Authority
	a.Acting, a.Barred, a.InBuiltInDefiner = role, false, false
	if role == catalog.JobRole || (gd.Scope.InJob() && role != "" && gd.IsSuperuser(role)) {
		a.Acting, a.RestrictedTo, a.Sponsored = catalog.JobRole, role, role != catalog.JobRole
	}
	gd.Scope.ApplyNames()
}

// EnterCode gives the code of an owner its rights until leave is called. author has written the call, and is "" if any
// role may have.
func (gd *Guard) EnterCode(author, owner string) (leave func()) {
	switch {
	case !gd.Scope.WithholdsRights(), gd.Scope.Barred:
	case !gd.IsSuperuser(author):
		return gd.actRestricted(cmp.Or(author, catalog.JobRole))
	case !gd.IsSuperuser(owner):
		return gd.actRestricted(cmp.Or(owner, catalog.JobRole))
	case gd.Scope.InBuiltInDefiner: // A superuser has extended the routine's work, which may reach the code of others.
		leave = gd.ActAs(gd.Scope.Acting)
		gd.Scope.LikeJob = true
		gd.assume(gd.Scope.Acting)
		return leave
	}
	return func() {}
}

// KeepRestriction returns a function that returns to the current role, or nil unless rights may be withheld from
// that role. A cursor needs it, because the code that fetches its rows may have those rights.
func (gd *Guard) KeepRestriction() (enter func() (leave func())) {
	role := gd.Scope.Acting
	if !gd.Scope.InJob() || gd.Scope.Sponsor() != "" {
		return nil
	}
	return func() func() { return gd.actRestricted(role) }
}

// DropRights leaves the running routine only the privileges of PUBLIC until restore is called.
func (gd *Guard) DropRights() (restore func()) { return gd.actRestricted(catalog.JobRole) }
