package bind

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Row-level security adds two kinds of conditions to a statement. See "Policies Applied by Command Type" in the
// PostgreSQL manual. Existing rows are filtered below a security barrier, and new rows are checked before any
// constraint:
//
//	Update ← Filter (check new rows) ← Project ← Filter (WHERE) ← barrier ← Filter (USING) ← Scan

// rowSecurity holds the row-level security policies that apply to one use of a table.
type rowSecurity struct {
	table      *catalog.Table
	role       string
	policies   []catalog.Policy
	historical bool
	// barrier is the security barrier above scan. Both are nil if the use reads no existing rows, as in INSERT.
	// filterRows adds the policy conditions below the barrier later, because whether the SELECT policies also apply to
	// an UPDATE or DELETE is known only after all its clauses have been bound.
	barrier *plan.Limit
	scan    *plan.Scan
}

// secure sets u.security if u is a use of a table whose rows are restricted for its role.
func (b *binder) secure(u *relationUse) error {
	t, ok := u.relation.(*catalog.Table)
	if !ok || t.ID == b.c.Authorized || b.c.Rights == nil || b.c.DescribeOnly || b.asWritten {
		return nil
	}
	rights, err := b.c.Rights(b.ctx, u.role)
	if err != nil || !rights.SubjectToRowSecurity(t) {
		return err
	}
	b.dependOnSetting("row_security")
	// No policy has been written for JobRole, so filtering would silently change what a trigger does.
	if enabled, _ := b.types.Setting("row_security"); enabled == "off" || rights.Name() == catalog.JobRole {
		e := pgerror.Newf(pgerror.InsufficientPrivilege,
			"query would be affected by row-level security policy for table %q", t.Name)
		if rights.Owns(t) {
			e = e.WithHint("To disable the policy for the table's owner, use ALTER TABLE NO FORCE ROW LEVEL SECURITY.")
		}
		return e
	}
	u.security = &rowSecurity{table: t, role: u.role, policies: rights.Policies(t), historical: rights.IsHistorical()}
	slices.SortFunc(u.security.policies, func(p, q catalog.Policy) int { return strings.Compare(p.Name, q.Name) })
	return nil
}

// visibleRows returns the node from which the statement must read the rows of scan: a security barrier if row-level
// security applies, and otherwise scan itself. The barrier returns no rows until filterRows has installed the policy
// conditions.
func (u *relationUse) visibleRows(scan *plan.Scan) plan.Node {
	if u.security == nil {
		return scan
	}
	u.security.scan, u.security.barrier = scan, plan.NewBarrier(&plan.Filter{
		Input: scan, Conditions: []plan.Scalar{plan.BoolConstant(false)},
	})
	return u.security.barrier
}

// commandsOf returns the commands whose policies apply: command, and also SELECT if the statement reads the rows.
func (u *relationUse) commandsOf(command catalog.PolicyCommand) []catalog.PolicyCommand {
	if command != catalog.SelectCommand && u.needs()&catalog.MaySelect != 0 {
		return []catalog.PolicyCommand{command, catalog.SelectCommand}
	}
	return []catalog.PolicyCommand{command}
}

// filterRows installs the USING conditions of the policies for command below the security barrier that visibleRows
// returned.
func (b *binder) filterRows(u *relationUse, command catalog.PolicyCommand) error {
	s := u.baseTableUse().security
	if s == nil {
		return nil
	}
	conditions, err := b.policyConditions(s, u.commandsOf(command), false, s.scan.Columns)
	if err != nil {
		return err
	}
	f := &plan.Filter{Input: s.scan}
	for _, c := range conditions {
		f.Conditions = plan.Conjuncts(c.condition, f.Conditions)
	}
	s.barrier.Input = f
	if !slices.ContainsFunc(f.Conditions, func(c plan.Scalar) bool {
		return plan.HasSubquery(c) || plan.IsVolatile(c)
	}) {
		s.barrier.InScan, b.hasBarriersInScans = true, true
	}
	return nil
}

// checkNewRows returns calls that raise error 42501 for a row that a command may not write.
func (b *binder) checkNewRows(
	u *relationUse, command catalog.PolicyCommand, row []plan.TableColumn,
) ([]plan.Scalar, error) {
	s := u.baseTableUse().security
	if s == nil {
		return nil, nil
	}
	conditions, err := b.policyConditions(s, u.commandsOf(command), true, row)
	return s.enforce(conditions, "new row violates row-level security policy%s for table %q"), err
}

// checkTargetRows returns calls that raise error 42501 if an existing row fails the USING conditions of the policies
// for command. MERGE and ON CONFLICT report such a row instead of skipping it. subject names the row in the error.
func (b *binder) checkTargetRows(
	u *relationUse, command catalog.PolicyCommand, row []plan.TableColumn, subject string,
) ([]plan.Scalar, error) {
	s := u.baseTableUse().security
	if s == nil {
		return nil, nil
	}
	conditions, err := b.policyConditions(s, u.commandsOf(command), false, row)
	return s.enforce(conditions, subject+" violates row-level security policy%s (USING expression) for table %q"), err
}

func (s *rowSecurity) enforce(conditions []policyCondition, format string) (calls []plan.Scalar) {
	for _, c := range conditions {
		policy := ""
		if c.policy != "" {
			policy = fmt.Sprintf(" %q", c.policy)
		}
		check := func(_ *types.Context, arguments []types.Datum) (types.Datum, error) {
			if arguments[0].Null || !arguments[0].Bool() {
				return types.DNull, pgerror.Newf(pgerror.InsufficientPrivilege, format, policy, s.table.Name)
			}
			return types.Bool(true), nil
		}
		calls = append(calls,
			plan.DeclaredCall(rowSecurityCheck, []plan.Scalar{c.condition}, check))
	}
	return calls
}

// policyCondition is the condition of one restrictive policy, or the disjunction of the permissive ones, which has no
// name.
type policyCondition struct {
	policy    string
	condition plan.Scalar
}

// policyConditions binds the conditions that the policies of the commands impose on row, which is a new row if isNew is
// set and otherwise an existing row.
func (b *binder) policyConditions(
	s *rowSecurity, commands []catalog.PolicyCommand, isNew bool, row []plan.TableColumn,
) (all []policyCondition, _ error) {
	var before []plan.Scalar
	for _, command := range commands {
		var permissive []plan.Scalar
		var restrictive []policyCondition
		for _, p := range s.policies {
			text := p.Using
			if isNew && command != catalog.SelectCommand {
				text = cmp.Or(p.Check, p.Using)
			}
			if text == "" || (p.Command != command && p.Command != catalog.AllCommands) {
				continue
			}
			condition, err := b.policyCondition(s, text, row)
			if err != nil {
				return nil, err
			}
			if p.Restrictive {
				restrictive = append(restrictive, policyCondition{p.Name, condition})
			} else {
				permissive = append(permissive, condition)
			}
		}
		either := policyCondition{condition: plan.BoolConstant(false)}
		if len(permissive) == 1 {
			either.condition = permissive[0]
		} else if len(permissive) > 1 {
			either.condition = b.fold(&plan.Or{Arguments: permissive})
		}
		for _, c := range append([]policyCondition{either}, restrictive...) {
			// Skip duplicates, which are common because a policy for ALL applies to each command.
			if !slices.ContainsFunc(before, func(other plan.Scalar) bool {
				return plan.EqualScalars(other, c.condition)
			}) {
				all, before = append(all, c), append(before, c.condition)
			}
		}
	}
	return all, nil
}

// policyCondition binds one stored policy condition. Its references to the row need no privilege, but its subqueries
// are subject to privileges and policies like any others.
func (b *binder) policyCondition(
	s *rowSecurity, sql catalog.StoredSQL, row []plan.TableColumn,
) (plan.Scalar, error) {
	stored := b.expand(sql)
	if sql.ReadsRelations() && slices.Contains(b.policyTables, s.table.ID) {
		return nil, pgerror.Newf(pgerror.InvalidObjectDefinition,
			"infinite recursion detected in policy for relation %q", s.table.Name)
	}
	query, err := parseStored[*parser.Select](b, stored)
	if err != nil {
		return nil, err
	}
	from := query.From[0].(*parser.TableReference)
	r := &relation{name: from.Name, table: s.table, nameVisible: true, columnsVisible: true}
	for _, c := range row {
		column := s.table.Column(c.Column)
		if column == nil { // The rows of a hierarchy also have the column tableoid.
			column = s.table.AsHierarchy().Column(c.Column)
		}
		if column != nil && column.State == catalog.Public {
			r.columns = append(r.columns, relationColumn{
				name: column.Name, value: b.Variable(c.ID), hidden: column.Hidden,
			})
		}
	}
	r.sortColumns()
	defer b.enterStored(stored, s.role, "")()
	b.policyTables = append(b.policyTables, s.table.ID)
	defer func() { b.policyTables = b.policyTables[:len(b.policyTables)-1] }()
	uses := len(b.uses)
	condition, err := b.boolean(&scope{clause: clauseWhere, relations: []*relation{r}}, query.Where, "POLICY")
	if err != nil || !s.historical {
		return condition, err
	}
	// In a historical read, the policy would also see old rows, and so honor permissions that have since been deleted.
	if len(b.uses) > uses {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege,
			"permission denied for a historical read of table %q", s.table.Name).
			WithDetail("A policy reads other rows, which may have changed since.")
	}
	b.guardHistory()
	return condition, nil
}

// secureUpdate makes an UPDATE check its new rows.
func (b *binder) secureUpdate(u *relationUse, update *plan.Update) error {
	checks, err := b.checkNewRows(u, catalog.UpdateCommand, update.New)
	update.Input = securedInput(update.Table, update.Input, checks, &update.Checks)
	return err
}

// secure makes an INSERT check its proposed rows and, with ON CONFLICT DO UPDATE, also the existing and the updated
// rows.
func (x *insertBinder) secure(insert *plan.Insert) error {
	b, u, c := x.b, x.use, insert.OnConflict
	if x.unread {
		u = &relationUse{need: catalog.MayInsert, security: u.security}
	}
	if u.baseTableUse().security != nil && c != nil && (c.Replace || (c.InOrder && c.Update)) {
		return pgerror.Unsupported("REPLACE or ON DUPLICATE KEY UPDATE with row-level security")
	}
	checks, err := b.checkNewRows(u, catalog.InsertCommand, insert.Row)
	insert.Input = securedInput(insert.Table, insert.Input, checks, &insert.Checks)
	if err != nil || c == nil || !c.Update {
		return err
	}
	// The policies come before the WHERE clause of DO UPDATE, whose outcome would reveal the values of a hidden row.
	if checks, err = b.checkTargetRows(u, catalog.UpdateCommand, c.Existing, "new row"); err != nil {
		return err
	}
	for i, check := range checks {
		c.Visible = slices.Insert(c.Visible, i, plan.Check{Expr: check})
	}
	checks, err = b.checkNewRows(u, catalog.UpdateCommand, insert.Row)
	for _, check := range checks {
		insert.Checks = append(insert.Checks, plan.Check{Expr: check, AfterConflict: true})
	}
	return err
}

var rowSecurityCheck = types.Overload{
	Name: "row_security_check", Volatility: 'v', Return: types.Boolean, Meaning: types.RowSecurityCheck,
	Traits: types.RetrySafe | types.Stateless,
}
