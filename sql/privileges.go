package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// Rights implements catalog.SessionState. It returns the rights of the current user.
func (s *Session) Rights(ctx context.Context) (*catalog.Rights, error) {
	return s.rightsOf(ctx, s.CurrentUser())
}

// rightsOf returns the rights of a role, or of statementUser if role is empty.
func (s *Session) rightsOf(ctx context.Context, role string) (*catalog.Rights, error) {
	s.ensureTxn()
	if role == "" {
		role = s.statementUser()
	}
	return s.tx.catalog.Rights(ctx, role)
}

// require returns error 42501 unless callUser has at least one of the given privileges on an object.
func (s *Session) require(ctx context.Context, d catalog.Descriptor, anyOf catalog.Privileges) error {
	return s.requireOf(ctx, s.callUser(), d, anyOf)
}

// requireOf is require for another role.
func (s *Session) requireOf(ctx context.Context, role string, d catalog.Descriptor, anyOf catalog.Privileges) error {
	rights, err := s.rightsOf(ctx, role)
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
	return s.requireOf(ctx, s.statementUser(), schema, catalog.MayUse)
}

// requireAllowed returns error 42501 unless the current user is a superuser or a setting that only a superuser can
// change is on. action completes "permission denied to".
func (s *Session) requireAllowed(ctx context.Context, setting, action string) error {
	if s.settings.current.Get(settings.Builtin(setting)) == "on" {
		return nil
	}
	rights, err := s.Rights(ctx)
	if err != nil || rights.Superuser() {
		return err
	}
	return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to "+action).
		WithHint("A superuser can allow it for new sessions with ALTER ROLE %s SET %s = on.",
			types.QuoteIdentifier(s.SessionUser()), setting)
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
