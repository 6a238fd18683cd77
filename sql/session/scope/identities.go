package scope

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
)

// identities records the IDs of the roles that a session has logged in as or has switched to.
//
// Sessions, grants and cached plans refer to roles by name. If a role is dropped or renamed and another one takes its
// name, a session that is still open would get the new role's privileges, so it is terminated instead.
type identities struct {
	ids map[string]catalog.ID
	// epoch is the schema epoch at which the names were last found to be valid.
	epoch uint64
}

func (i *identities) set(name string, id catalog.ID) {
	if i.ids == nil {
		i.ids = map[string]catalog.ID{}
	}
	i.ids[name], i.epoch = id, 0
}

// SetLoginRole tells a delegate the result of LoginRole at its gateway.
func (sc *Scope) SetLoginRole(id catalog.ID) { sc.identities.set(sc.Request.User, id) }

// LoginRole returns the ID of the role that has logged in.
func (sc *Scope) LoginRole() catalog.ID { return sc.identities.ids[sc.Request.User] }

// CheckIdentity terminates the session if the name of one of its current roles has passed to another role. It then
// returns error 28000.
func (sc *Scope) CheckIdentity(ctx context.Context) error {
	epoch := sc.Manager.Epoch()
	if epoch == sc.identities.epoch {
		return nil
	}
	now, err := sc.catalog.PresentSchema(ctx)
	if err != nil {
		return err
	}
	for _, name := range []string{sc.Request.User, sc.SessionUser(), sc.CurrentUser()} {
		role, err := now.RoleNamed(ctx, name)
		if err != nil {
			return err
		}
		if id, known := sc.identities.ids[name]; known && role != nil && role.ID != id {
			e := pgerror.Newf(pgerror.InvalidAuthorization,
				"terminating connection because role %q has been replaced by another role of that name", name)
			sc.Activity.Terminate(e)
			return e
		}
	}
	sc.identities.epoch = epoch
	return nil
}

// Become makes a role the current user, and the session user too if g is session_authorization.
func (sc *Scope) Become(g *settings.Parameter, role *catalog.Role, local bool) {
	if _, known := sc.identities.ids[role.Name]; !known || role.Name != sc.Request.User {
		sc.identities.set(role.Name, role.ID)
	}
	sc.identities.epoch = 0
	sc.Settings.Put(g, role.Name, local)
	if g.Name == "session_authorization" {
		sc.Settings.Put(settings.Builtin("role"), "none", local)
	}
	sc.Settings.Put(settings.Builtin("is_superuser"), settings.OnOff(role.Superuser), local)
}

// LoggedInAsSuperuser reports whether the role that has logged in is now a superuser, whatever role it has assumed.
func (sc *Scope) LoggedInAsSuperuser() bool {
	role := sc.Manager.Role(sc.LoginRole())
	return role != nil && role.Superuser && !sc.Request.ForJob
}
