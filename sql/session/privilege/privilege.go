// Package privilege checks the privileges of a session's current user, and decides whose rights the code of users gets.
// See "Whose code runs with whose rights" in docs/reference/security.md.
package privilege

import (
	"cmp"
	"context"
	"math"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
	"github.com/cairndb/cairn/sql/types"
)

// Guard checks the privileges of a session's current user, and switches to the role as which some code must run.
type Guard struct {
	Defaults *settings.Values
	Request  *client.Request
	Types    *types.Context
	Settings *scope.Settings
	Scope    *scope.Scope
	Tx       *transaction.Transaction
}

// Deferring implements exec.Roles.
func (gd *Guard) Deferring(trigger bool) (role string, allowed bool) {
	a := &gd.Scope.Authority
	allowed = a.RestrictedTo == "" || gd.Request.ForJob // The commit of a job is a part of its restricted operation.
	if trigger {
		return a.RestrictedTo, allowed // As in PostgreSQL, a SECURITY DEFINER routine does not lend its rights.
	}
	return cmp.Or(a.Sponsor(), a.Acting), allowed
}

// Rights returns the rights of the current user.
func (gd *Guard) Rights(ctx context.Context) (*catalog.Rights, error) {
	return gd.RightsOf(ctx, gd.Scope.CurrentUser())
}

// RightsOf returns the rights of a role, or of scope.Scope.StatementUser if role is empty.
func (gd *Guard) RightsOf(ctx context.Context, role string) (*catalog.Rights, error) {
	gd.Tx.Open()
	if role == "" {
		role = gd.Scope.StatementUser()
	}
	return gd.Tx.Catalog.Rights(ctx, role)
}

// Require returns error 42501 unless scope.Scope.CallUser has at least one of the given privileges on an object.
func (gd *Guard) Require(ctx context.Context, d catalog.Descriptor, anyOf catalog.Privileges) error {
	return gd.RequireOf(ctx, gd.Scope.CallUser(), d, anyOf)
}

// RequireOf is Require for another role.
func (gd *Guard) RequireOf(ctx context.Context, role string, d catalog.Descriptor, anyOf catalog.Privileges) error {
	rights, err := gd.RightsOf(ctx, role)
	if err != nil {
		return err
	}
	return rights.Require(d, anyOf)
}

// RequireSchema returns error 42501 if the named schema exists and the current user may not use it.
func (gd *Guard) RequireSchema(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	schema, err := gd.Tx.Catalog.SchemaNamed(ctx, name)
	if err != nil || schema == nil {
		return err
	}
	return gd.RequireOf(ctx, gd.Scope.StatementUser(), schema, catalog.MayUse)
}

// RequireAllowed returns error 42501 unless the current user is a superuser or a setting that only a superuser can
// change is on. action completes "permission denied to".
func (gd *Guard) RequireAllowed(ctx context.Context, setting, action string) error {
	if gd.Settings.Current.Get(settings.Builtin(setting)) == "on" {
		return nil
	}
	rights, err := gd.Rights(ctx)
	if err != nil || rights.Superuser() {
		return err
	}
	return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to "+action).
		WithHint("A superuser can allow it for new sessions with ALTER ROLE %s SET %s = on.",
			types.QuoteIdentifier(gd.Scope.SessionUser()), setting)
}

// IsSuperuser reports whether the role with a name is a superuser.
func (gd *Guard) IsSuperuser(role string) bool {
	gd.Tx.Open()
	return gd.Tx.Catalog.IsSuperuser(role)
}

// StatementRights returns the rights that apply to the objects which the running statement names.
func (gd *Guard) StatementRights(ctx context.Context) (*catalog.Rights, error) {
	return gd.RightsOf(ctx, "")
}

// CheckUnrestricted returns error 42501 in a security-restricted operation if a statement changes the state of the
// session. Temporary objects and deferred checks are refused where they are created.
func (gd *Guard) CheckUnrestricted(n parser.Node) error {
	if gd.Scope.RestrictedTo == "" {
		return nil
	}
	var action string
	switch n := n.(type) {
	case *parser.Prepare, *parser.Deallocate, *parser.Discard:
		action = "execute " + dialect.CommandName(n)
	case *parser.CloseCursor:
		action = "execute CLOSE"
	case *parser.Listen:
		if n.Kind != "notify" {
			action = "execute " + dialect.CommandName(n)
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

// CheckHistoricalUse returns error 42501 if a routine of a historical transaction may not read relations. The user has
// chosen the time, and must not thereby revive a permission that was stored in a row.
func (gd *Guard) CheckHistoricalUse(relations []catalog.Relation) error {
	switch {
	case len(relations) == 0:
	case gd.Scope.Borrowed:
		return catalog.Denied(relations[0]).
			WithDetail("A SECURITY DEFINER function cannot read old rows for a role that lacks its owner's privileges.")
	case gd.Tx.GuardsHistory && gd.Tx.InRoutine():
		return catalog.Denied(relations[0]).
			WithDetail("A function cannot read old rows in a transaction in which a policy or a view may depend on it.")
	}
	return nil
}

// AssumeSize sets the size that the planner assumes for a table until it is analyzed again. It returns error 42501
// unless the user may maintain the table, 25006 in a read-only transaction, and 22003 for a number of rows that is out
// of range.
func (gd *Guard) AssumeSize(ctx context.Context, t *catalog.Table, rows float64, pages int64) error {
	x := gd.Tx.Catalog
	rights, err := gd.Rights(ctx)
	if err == nil && !rights.Owns(x.CurrentDatabase()) {
		err = rights.Require(t, catalog.MayMaintain)
	}
	if err != nil {
		return err
	}
	if err := gd.Tx.CheckWritable("a change of statistics"); err != nil {
		return err
	}
	if math.IsNaN(rows) || rows >= math.MaxInt64 {
		return pgerror.New(pgerror.NumericValueOutOfRange, "reltuples is out of range")
	}
	return x.AssumeSize(ctx, t, rows, float64(pages*pgcatalog.PageBytes))
}
