package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// lockPolicyTable finds and locks the table of a statement about a policy, and returns a clone.
func (env *Env) lockPolicyTable(ctx context.Context, name parser.TableName) (*catalog.Table, error) {
	t, err := env.findTable(ctx, name, false)
	if err != nil {
		return nil, err
	}
	if kindOf(t) != parser.ObjectTable {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a table", t.Name)
	}
	return env.objects.lockTable(ctx, t)
}

func duplicatePolicy(t *catalog.Table, name string) error {
	return pgerror.Newf(pgerror.DuplicateObject, "policy %q for table %q already exists", name, t.Name)
}

func undefinedPolicy(t *catalog.Header, name string) error {
	return pgerror.Newf(pgerror.UndefinedObject, "policy %q for table %q does not exist", name, t.Name)
}

// createPolicy runs CREATE POLICY.
func (env *Env) createPolicy(ctx context.Context, s *parser.CreatePolicy) error {
	t, err := env.lockPolicyTable(ctx, s.Table)
	if err != nil {
		return err
	}
	if t.PolicyNamed(s.Name) != nil {
		return duplicatePolicy(t, s.Name)
	}
	p := catalog.Policy{Name: s.Name, Restrictive: s.Restrictive}
	for command, keyword := range catalog.PolicyCommands {
		if strings.EqualFold(keyword, s.Command) {
			p.Command = command
		}
	}
	if s.Check != nil && (p.Command == catalog.SelectCommand || p.Command == catalog.DeleteCommand) {
		return pgerror.New(pgerror.Syntax, "WITH CHECK cannot be applied to SELECT or DELETE")
	}
	if p.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	t.Policies = append(t.Policies, p)
	return env.storePolicy(ctx, t, t.PolicyNamed(s.Name), &s.Policy)
}

// alterPolicy runs ALTER POLICY.
func (env *Env) alterPolicy(ctx context.Context, s *parser.AlterPolicy) error {
	t, err := env.lockPolicyTable(ctx, s.Table)
	if err != nil {
		return err
	}
	p := t.PolicyNamed(s.Name)
	switch {
	case p == nil:
		return undefinedPolicy(t.Head(), s.Name)
	case s.Check != nil && (p.Command == catalog.SelectCommand || p.Command == catalog.DeleteCommand):
		return pgerror.New(pgerror.Syntax, "only USING expression allowed for SELECT, DELETE")
	}
	return env.storePolicy(ctx, t, p, &s.Policy)
}

func policyNamed(holder catalog.Descriptor, name string) (catalog.Address, error) {
	if t, ok := holder.(*catalog.Table); ok && t.PolicyNamed(name) != nil {
		return catalog.Address{Catalog: catalog.PgPolicy, ID: t.PolicyNamed(name).OID}, nil
	}
	return catalog.Address{}, undefinedPolicy(holder.Head(), name)
}

func (env *Env) renamePolicy(ctx context.Context, _ object, s *parser.Rename) error {
	t, err := env.lockPolicyTable(ctx, s.Name)
	switch {
	case err != nil:
		return err
	case t.PolicyNamed(s.NewName) != nil:
		return duplicatePolicy(t, s.NewName)
	case t.PolicyNamed(s.Part) == nil:
		return undefinedPolicy(t.Head(), s.Part)
	}
	t.PolicyNamed(s.Part).Name = s.NewName
	return env.catalog.Write(ctx, t)
}

// storePolicy applies the TO, USING and WITH CHECK clauses of the statement s to p, which is a policy of the locked
// table t. It then writes the table.
func (env *Env) storePolicy(ctx context.Context, t *catalog.Table, p *catalog.Policy, s *parser.Policy) (err error) {
	if s.Using != nil && p.Command == catalog.InsertCommand {
		return pgerror.New(pgerror.Syntax, "only WITH CHECK expression allowed for INSERT")
	}
	if len(s.Roles) > 0 {
		if p.Roles, err = env.auth.grantees(ctx, &parser.Grant{Roles: s.Roles}); err != nil {
			return err
		}
		if slices.Contains(p.Roles, "") && len(p.Roles) > 1 {
			env.report.send("WARNING",
				pgerror.New(pgerror.InvalidParameterValue, "ignoring specified roles other than PUBLIC").
					WithHint("All roles are members of the PUBLIC role."))
			p.Roles = []string{""}
		}
	}
	for _, clause := range []struct {
		written parser.Expression
		stored  *catalog.StoredSQL
	}{{s.Using, &p.Using}, {s.Check, &p.Check}} {
		if clause.written != nil {
			if *clause.stored, err = env.policyText(ctx, t, clause.written); err != nil {
				return err
			}
		}
	}
	return env.catalog.Write(ctx, t)
}

// policyText binds a condition of a policy and returns it in the form of catalog.Policy.Using.
func (env *Env) policyText(
	ctx context.Context, t *catalog.Table, condition parser.Expression,
) (catalog.StoredSQL, error) {
	name := parser.TableName{Position: parser.NoPosition, Schema: env.objects.schemaName(t.Schema), Name: t.Name}
	query := &parser.Select{
		Position: parser.NoPosition, Where: condition,
		From: []parser.TableExpression{&parser.TableReference{TableName: name, IsTarget: true}},
	}
	c := env.binder.planContext(ctx)
	c.Text = "" // PostgreSQL reports no positions in a policy.
	text, err := bind.StoreQuery(c, query)
	if e, ok := err.(*pgerror.Error); ok {
		worded := *e
		worded.Message = strings.NewReplacer("argument of WHERE", "argument of POLICY",
			"allowed in WHERE", "allowed in policy expressions").Replace(e.Message)
		return "", &worded
	}
	return text, err
}

// setRowSecurity runs the subcommands ENABLE, DISABLE, FORCE and NO FORCE ROW LEVEL SECURITY.
func (a *alteration) setRowSecurity(kind parser.AlterCommandKind) error {
	switch kind {
	case parser.EnableRowSecurity, parser.DisableRowSecurity:
		a.table.RowSecurity = kind == parser.EnableRowSecurity
	default:
		a.table.ForceRowSecurity = kind == parser.ForceRowSecurity
	}
	return nil
}
