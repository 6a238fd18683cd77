package sql

import (
	"cmp"
	"context"
	"errors"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// A job never acts as a superuser. Where it would, its current user is catalog.JobRole, which has the privileges of
// PUBLIC, and the superuser becomes its sponsor. The SQL that the job or a superuser has written may then use the
// relations, sequences, schemas and routines that it names. Every other check sees only JobRole.
//
// A routine inherits the sponsor only if a superuser owns it and has also written the call, which the binder reports
// through Sponsor. A call that nothing reports loses the sponsor, so an omission denies access.

var _ bind.JobSession = (*sessionFunctions)(nil)

// assume makes a role the current user. Apart from SECURITY DEFINER, it is the only way in which a job gets rights.
func (s *Session) assume(role string) {
	a := &s.frame.authority
	a.acting, a.barred, a.inBuiltInDefiner = role, false, false
	if role == catalog.JobRole || (s.functions.InJob() && role != "" && s.functions.IsSuperuser(role)) {
		a.acting, a.restrictedTo, a.sponsored = catalog.JobRole, role, role != catalog.JobRole
	}
	s.settings.applyNames()
}

// sponsor returns the superuser for whom catalog.JobRole runs the current statement, or "".
func (a *authority) sponsor() string {
	if a.sponsored && a.acting == catalog.JobRole {
		return a.restrictedTo
	}
	return ""
}

// withholdsRights reports whether the running SQL has rights that the code which it reaches must not inherit.
func (a *authority) withholdsRights() bool { return a.inBuiltInDefiner || a.sponsor() != "" }

// statementUser returns the role whose privileges apply to the objects that the running statement names.
func (s *Session) statementUser() string { return cmp.Or(s.frame.sponsor(), s.CurrentUser()) }

// callUser returns the role whose privileges apply to the function that is being called, and to its arguments.
func (s *Session) callUser() string { return cmp.Or(s.frame.callAuthor, s.CurrentUser()) }

// InJob implements bind.JobSession.
func (s *sessionFunctions) InJob() bool { return s.request.forJob || s.frame.likeJob }

// IsSuperuser implements bind.JobSession.
func (s *sessionFunctions) IsSuperuser(role string) bool {
	s.ensureTxn()
	return s.tx.catalog.IsSuperuser(role)
}

// Sponsor implements bind.JobSession.
func (s *sessionFunctions) Sponsor(author string) (end func()) {
	if !s.frame.withholdsRights() {
		return func() {}
	}
	s.frame.callAuthor = author
	return func() { s.frame.callAuthor = "" }
}

// takeCallAuthor returns the author of the call that is being made, which must not apply to the calls within it.
func (f *statementFrame) takeCallAuthor() (author string) {
	author, f.callAuthor = f.callAuthor, ""
	return author
}

// enterCode gives the code of an owner its rights until leave is called. author has written the call, and is "" if any
// role may have.
func (s *Session) enterCode(author, owner string) (leave func()) {
	switch {
	case !s.frame.withholdsRights(), s.frame.barred:
	case !s.functions.IsSuperuser(author):
		return s.actRestricted(cmp.Or(author, catalog.JobRole))
	case !s.functions.IsSuperuser(owner):
		return s.actRestricted(cmp.Or(owner, catalog.JobRole))
	case s.frame.inBuiltInDefiner: // A superuser has extended the routine's work, which may reach the code of others.
		leave = s.actAs(s.frame.acting)
		s.frame.likeJob = true
		s.assume(s.frame.acting)
		return leave
	}
	return func() {}
}

// keepRestriction returns a function that returns to the current role, or nil unless rights may be withheld from
// that role. A cursor needs it, because the code that fetches its rows may have those rights.
func (s *Session) keepRestriction() (enter func() (leave func())) {
	role := s.frame.acting
	if !s.functions.InJob() || s.frame.sponsor() != "" {
		return nil
	}
	return func() func() { return s.actRestricted(role) }
}

// checkCursorUse returns error 42501 if a cursor has been opened with the rights of a sponsor, and the running SQL
// lacks them. It could otherwise read the rows, or replace them.
func (s *Session) checkCursorUse(p *portal) error {
	if p.cursor == nil || !p.cursor.sponsored || s.functions.IsSuperuser(s.statementUser()) {
		return nil
	}
	return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for cursor %q", p.name)
}

// StatementRights implements catalog.SessionState.
func (s *Session) StatementRights(ctx context.Context) (*catalog.Rights, error) {
	return s.rightsOf(ctx, "")
}

func (r sessionRoles) StatementRights(ctx context.Context) (*catalog.Rights, error) {
	return r.s.StatementRights(ctx)
}

// explainDenial adds a hint to error 42501 if the running SQL has no author.
func (a *authority) explainDenial(err error) {
	e, ok := errors.AsType[*pgerror.Error](err)
	if ok && e.Code == pgerror.InsufficientPrivilege && e.Hint == "" && a.acting == catalog.JobRole && !a.sponsored {
		e.Hint = "This code has only the privileges of PUBLIC, because an ordinary role may have chosen it, " +
			"for example in a trigger from a dump. If you trust that trigger, create it again as a superuser."
	}
}

// checkJobDDL returns error 42501 if the code that a job runs as catalog.JobRole tries to change a definition.
func (a *authority) checkJobDDL(n parser.Node) error {
	switch n.(type) {
	case *parser.Truncate, *parser.RefreshView:
		return nil
	}
	if a.acting != catalog.JobRole || a.barred {
		return nil
	}
	return errNotForJob("run " + ddlName(n))
}

func errNotForJob(action string) error {
	return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to %s as %s", action, catalog.JobRole).
		WithDetail("A job does not have the rights of a superuser.").
		WithHint("Do this in a SECURITY DEFINER function, or give the table to an ordinary role.")
}
