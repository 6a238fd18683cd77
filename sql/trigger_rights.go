package sql

import (
	"context"
	"regexp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/types"
)

// Any role that has ever had the privilege TRIGGER may have defined a trigger, and neither 0.1.0 nor a dump records
// which. Where the rights of a superuser are withheld, the SQL in that definition therefore has no author unless it is
// Trusted. That is its WHEN condition, and the dynamic SQL into which its arguments may be spliced. The owner of any
// other table trusts the roles to which it grants TRIGGER, as in PostgreSQL.

func (r sessionRoles) EnterCondition(
	ctx context.Context, t *catalog.Table, g *catalog.Trigger,
) (leave func(), skip bool, _ error) {
	s := r.s
	if s.frame.inBuiltInDefiner && g.Function >= catalog.FirstUserID {
		// A built-in extension uses conditions to exclude the writes of its own routines. They could not recognize
		// those without the routine's rights.
		function, err := s.routines.find(ctx, types.OID(g.Function))
		if err != nil {
			return nil, false, err
		}
		skip = function.builtIn && function.descriptor.MemberOf == t.MemberOf
	}
	if g.Trusted {
		return s.enterCode(t.Owner, t.Owner), skip, nil
	}
	return s.enterCode(t.Owner, ""), skip, nil
}

func (r sessionRoles) EnterTrigger(ctx context.Context, t *catalog.Table, g *catalog.Trigger) (func(), error) {
	s := &r.s.functions
	if !s.frame.withholdsRights() {
		return func() {}, nil
	}
	if !s.IsSuperuser(t.Owner) {
		return s.Sponsor(t.Owner), nil
	}
	if err := s.checkChoiceOfRows(ctx, t, g); err != nil {
		return nil, err
	}
	if g.Borrowed {
		return func() {}, nil
	}
	steered, end := s.frame.steered, s.Sponsor(t.Owner)
	s.frame.steered = !g.Trusted && s.argumentsMaySteer(t, g)
	return func() {
		s.frame.steered = steered
		end()
	}, nil
}

// plainArgument matches a number or a name, which may be qualified, or an array of them.
var plainArgument = regexp.MustCompile(`^[\pL\pN_.{},]*$`)

// argumentsMaySteer reports whether a trigger's arguments can hold SQL, or names that an ordinary role can choose.
func (s *sessionFunctions) argumentsMaySteer(t *catalog.Table, g *catalog.Trigger) bool {
	mayBeSQL := func(argument string) bool { return !plainArgument.MatchString(argument) }
	admitsOthers := func(grant catalog.Grant) bool {
		return grant.Privileges&catalog.MayTrigger != 0 && !s.IsSuperuser(grant.Grantee)
	}
	return len(g.Arguments) > 0 &&
		(slices.ContainsFunc(g.Arguments, mayBeSQL) || slices.ContainsFunc(catalog.GrantsOf(t), admitsOthers))
}

// isSteered reports whether the arguments of a trigger may have become a part of the statement.
func (n *nestedStatement) isSteered() bool {
	return n.session.frame.steered && n.source.Kind == plpgsql.Dynamic
}

// dropRights leaves the running routine only the privileges of PUBLIC until restore is called.
func (s *Session) dropRights() (restore func()) {
	leave := s.actRestricted(catalog.JobRole)
	s.routines.refreshEnvironment()
	return func() {
		leave()
		s.routines.refreshEnvironment()
	}
}

// checkChoiceOfRows returns error 42501 if an ordinary role could use a trigger to choose the rows of a built-in
// extension's table. Such rows confer rights, like the user of a job of pg_cron.
func (s *sessionFunctions) checkChoiceOfRows(ctx context.Context, t *catalog.Table, g *catalog.Trigger) error {
	if !g.ForEachRow || g.Timing == catalog.After {
		return nil
	}
	extension, err := catalog.BuiltInExtensionOf(ctx, s.tx.catalog, t)
	if extension == "" {
		return err
	}
	function, err := s.routines.find(ctx, types.OID(g.Function))
	if err != nil || (!g.Borrowed && len(g.Arguments) == 0 && s.IsSuperuser(function.descriptor.Owner)) {
		return err
	}
	return pgerror.Newf(pgerror.InsufficientPrivilege, "trigger %q may not change the rows of table %q", g.Name,
		t.Name).WithHint("Drop the trigger, or let a superuser own its function and create it without arguments.")
}
