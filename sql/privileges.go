package sql

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Rights implements catalog.SessionState. It returns the rights of the current user.
func (s *Session) Rights(ctx context.Context) (*catalog.Rights, error) { return s.rightsOf(ctx, "") }

// rightsOf returns the rights of a role, or of the current user if role is empty.
func (s *Session) rightsOf(ctx context.Context, role string) (*catalog.Rights, error) {
	s.ensureTxn()
	return s.tx.catalog.Rights(ctx, cmp.Or(role, s.CurrentUser()))
}

// require returns error 42501 unless the current user has at least one of the given privileges on an object.
func (s *Session) require(ctx context.Context, d catalog.Descriptor, anyOf catalog.Privileges) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	return rights.Require(d, anyOf)
}

// requireSchema returns error 42501 if the named schema exists and the current user may not use it.
func (s *Session) requireSchema(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	schema, err := s.tx.catalog.SchemaNamed(ctx, name)
	if err != nil || schema == nil {
		return err
	}
	return s.require(ctx, schema, catalog.MayUse)
}

// requireRole returns error 42501 with a message unless the current user has the privileges of a role.
func (s *Session) requireRole(ctx context.Context, role, message string) error {
	rights, err := s.Rights(ctx)
	if err == nil && !rights.Has(role) {
		err = pgerror.New(pgerror.InsufficientPrivilege, message)
	}
	return err
}

// identities records the IDs of the roles that a session has logged in as or has switched to.
//
// Sessions, grants and cached plans refer to roles by name. If a role is dropped or renamed and another one takes its
// name, a session that is still open would get the new role's privileges, so it is terminated instead.
type identities struct {
	ids map[string]catalog.ID
	// epoch is the schema epoch at which the names were last found to be valid.
	epoch uint64
}

// checkIdentity terminates the session if the name of one of its current roles has passed to another role.
func (s *Session) checkIdentity(ctx context.Context) error {
	epoch := s.server.config.Catalog.Epoch()
	if epoch == s.identities.epoch {
		return nil
	}
	now, err := s.tx.catalog.PresentSchema(ctx)
	if err != nil {
		return err
	}
	for _, name := range []string{s.request.User, s.SessionUser(), s.CurrentUser()} {
		role, err := now.RoleNamed(ctx, name)
		if err != nil {
			return err
		}
		if id, known := s.identities.ids[name]; known && role != nil && role.ID != id {
			e := pgerror.Newf(pgerror.InvalidAuthorization,
				"terminating connection because role %q has been replaced by another role of that name", name)
			s.Terminate(e)
			return e
		}
	}
	s.identities.epoch = epoch
	return nil
}

// RowSecurityActive implements types.SessionFunctions.
func (s *sessionFunctions) RowSecurityActive(ctx context.Context, table types.OID) (bool, error) {
	rights, err := s.Rights(ctx)
	if err != nil {
		return false, err
	}
	r, err := s.tx.catalog.Unlocked().RelationByID(ctx, catalog.ID(table))
	t, ok := r.(*catalog.Table)
	return ok && rights.SubjectToRowSecurity(t), err
}

// actAs makes role the current user until the caller calls restore. It is used to evaluate expressions that this role
// has defined, such as a table owner's constraints, on behalf of another user. restore also
// undoes any changes to settings, because an expression could otherwise change search_path and so redirect the user's
// later statements to its own objects.
func (s *Session) actAs(role string) (restore func()) {
	acting, before := s.frame.acting, s.settings.snapshot()
	s.frame.acting = role
	return func() {
		s.frame.acting = acting
		if s.settings.snapshot() != before {
			s.settings.restore(before)
			s.applySettings()
		}
	}
}

// restrictTo is actAs for a maintenance statement such as REFRESH MATERIALIZED VIEW, which a superuser may run on the
// objects of other roles. Their functions must not leave anything in the session that the user would later run with
// their own privileges, such as a temporary view or a prepared statement. PostgreSQL calls this a security-restricted
// operation (see CVE-2009-4136 and CVE-2020-25695).
func (s *Session) restrictTo(role string) (restore func()) {
	restricted, restoreRole := s.frame.restricted, s.actAs(role)
	s.frame.restricted = true
	return func() {
		s.frame.restricted = restricted
		restoreRole()
	}
}

// checkUnrestricted returns error 42501 in a security-restricted operation if a statement changes the state of the
// session. Temporary objects and deferred triggers are refused where they are created.
func (s *Session) checkUnrestricted(n parser.Node) error {
	if !s.frame.restricted {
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

// CurrentUser implements types.SessionFunctions.
func (s *Session) CurrentUser() string {
	if s.frame.acting != "" {
		return s.frame.acting
	}
	if role, _ := s.settings.current.Lookup("role"); role != "" && role != "none" {
		return role
	}
	return s.SessionUser()
}

// SessionUser implements types.SessionFunctions.
func (s *Session) SessionUser() string {
	if user, _ := s.settings.current.Lookup("session_authorization"); user != "" {
		return user
	}
	return s.request.User
}
