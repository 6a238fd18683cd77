package routine

import (
	"context"
	"regexp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/types"
)

// Any role that has ever had the privilege TRIGGER may have defined a trigger, and neither 0.1.0 nor a dump records
// which. Where the rights of a superuser are withheld, the SQL in that definition therefore has no author unless it is
// Trusted. That is its WHEN condition, and the dynamic SQL into which its arguments may be spliced. The owner of any
// other table trusts the roles to which it grants TRIGGER, as in PostgreSQL.

// sessionRoles implements exec.Roles, which documents the methods.
type sessionRoles struct {
	*privilege.Guard
	runner *Runner
}

// Roles returns the switches of roles for the executor.
func (rn *Runner) Roles(g *privilege.Guard) exec.Roles { return &sessionRoles{Guard: g, runner: rn} }

func (r *sessionRoles) EnterCondition(
	ctx context.Context, t *catalog.Table, g *catalog.Trigger,
) (leave func(), skip bool, _ error) {
	rn := r.runner
	if rn.Scope.InBuiltInDefiner && g.Function >= catalog.FirstUserID {
		// A built-in extension uses conditions to exclude the writes of its own routines. They could not recognize
		// those without the routine's rights.
		function, err := rn.find(ctx, types.OID(g.Function))
		if err != nil {
			return nil, false, err
		}
		skip = function.builtIn && function.descriptor.MemberOf == t.MemberOf
	}
	if g.Trusted {
		return rn.Guard.EnterCode(t.Owner, t.Owner), skip, nil
	}
	return rn.Guard.EnterCode(t.Owner, ""), skip, nil
}

func (r *sessionRoles) EnterTrigger(ctx context.Context, t *catalog.Table, g *catalog.Trigger) (func(), error) {
	rn := r.runner
	if !rn.Scope.WithholdsRights() {
		return func() {}, nil
	}
	if !rn.Guard.IsSuperuser(t.Owner) {
		return rn.Scope.AttributeCall(t.Owner), nil
	}
	if err := rn.checkChoiceOfRows(ctx, t, g); err != nil {
		return nil, err
	}
	if g.Borrowed {
		return func() {}, nil
	}
	steered, end := rn.Scope.Steered, rn.Scope.AttributeCall(t.Owner)
	rn.Scope.Steered = !g.Trusted && rn.argumentsMaySteer(t, g)
	return func() {
		rn.Scope.Steered = steered
		end()
	}, nil
}

// plainArgument matches a number or a name, which may be qualified, or an array of them.
var plainArgument = regexp.MustCompile(`^[\pL\pN_.{},]*$`)

// argumentsMaySteer reports whether a trigger's arguments can hold SQL, or names that an ordinary role can choose.
func (rn *Runner) argumentsMaySteer(t *catalog.Table, g *catalog.Trigger) bool {
	mayBeSQL := func(argument string) bool { return !plainArgument.MatchString(argument) }
	admitsOthers := func(grant catalog.Grant) bool {
		return grant.Privileges&catalog.MayTrigger != 0 && !rn.Guard.IsSuperuser(grant.Grantee)
	}
	return len(g.Arguments) > 0 &&
		(slices.ContainsFunc(g.Arguments, mayBeSQL) || slices.ContainsFunc(catalog.GrantsOf(t), admitsOthers))
}

// isSteered reports whether the arguments of a trigger may have become a part of the statement.
func (n *nestedStatement) isSteered() bool {
	return n.runner.Scope.Steered && n.source.Kind == plpgsql.Dynamic
}

// checkChoiceOfRows returns error 42501 if an ordinary role could use a trigger to choose the rows of a built-in
// extension's table. Such rows confer rights, like the user of a job of pg_cron.
func (rn *Runner) checkChoiceOfRows(ctx context.Context, t *catalog.Table, g *catalog.Trigger) error {
	if !g.ForEachRow || g.Timing == catalog.After {
		return nil
	}
	extension, err := catalog.BuiltInExtensionOf(ctx, rn.Tx.Catalog, t)
	if extension == "" {
		return err
	}
	function, err := rn.find(ctx, types.OID(g.Function))
	if err != nil || (!g.Borrowed && len(g.Arguments) == 0 && rn.Guard.IsSuperuser(function.descriptor.Owner)) {
		return err
	}
	return pgerror.Newf(pgerror.InsufficientPrivilege, "trigger %q may not change the rows of table %q", g.Name,
		t.Name).WithHint("Drop the trigger, or let a superuser own its function and create it without arguments.")
}
