package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

func (env *Env) createDomain(ctx context.Context, s *parser.CreateDomain) error {
	env = env.withoutPositions()
	t, err := env.newType(ctx, s.Name, catalog.DomainForm)
	if err != nil {
		return err
	}
	if t.Base, err = env.typeNamed(ctx, s.Type); err != nil {
		return env.report.at(err, s.Type.Position)
	}
	if t.Base.IsPseudo() {
		return env.report.at(
			pgerror.Newf(pgerror.DatatypeMismatch, "%q is not a valid base type for a domain", t.Base.Name),
			s.Type.Position)
	}
	if err := env.auth.requireTypeUsage(ctx, t.Base); err != nil {
		return err
	}
	if t.Base, err = env.collated(ctx, t.Base, s.Collation); err != nil {
		return err
	}
	if t.Default, err = catalog.DefaultOf(ctx, env.catalog, &catalog.Column{Type: t.Base}); err != nil {
		return err
	}
	said, hasDefault := false, false
	for _, k := range s.Constraints {
		switch k.Kind {
		case parser.NotNull, parser.NullAllowed:
			if said && t.NotNull() != (k.Kind == parser.NotNull) {
				return env.report.at(pgerror.New(pgerror.Syntax, "conflicting NULL/NOT NULL constraints"), k.Position)
			}
			said = true
			if k.Kind == parser.NotNull && !t.NotNull() {
				err = env.addDomainConstraint(ctx, t, catalog.Check{Name: k.Name}, "not_null")
			}
		case parser.DefaultValue:
			if hasDefault {
				return env.report.at(pgerror.New(pgerror.Syntax, "multiple default expressions"), k.Position)
			}
			hasDefault = true
			err = env.setDomainDefault(ctx, t, k.Expression)
		default:
			err = env.addDomainCheck(ctx, t, k)
		}
		if err != nil {
			return err
		}
	}
	return env.create(ctx, t)
}

func (env *Env) setDomainDefault(ctx context.Context, t *catalog.Type, e parser.Expression) (err error) {
	table := &catalog.Table{Header: t.Header} // A sequence records the domain as its dependent.
	t.Default, err = env.bindDefault(ctx, table, &catalog.Column{Name: t.Name, Type: t.Base}, e)
	return err
}

// addDomainCheck adds a check constraint to a domain, and rejects any other kind of constraint.
func (env *Env) addDomainCheck(ctx context.Context, t *catalog.Type, k *parser.Constraint) error {
	if what := map[parser.ConstraintKind]string{
		parser.Unique: "unique", parser.PrimaryKey: "primary key", parser.Exclusion: "exclusion",
		parser.ForeignKey: "foreign key",
	}[k.Kind]; what != "" {
		return env.report.at(pgerror.New(pgerror.Syntax, what+" constraints not possible for domains"), k.Position)
	}
	if k.Kind != parser.Check {
		return env.report.at(pgerror.Unsupported("this constraint of a domain"), k.Position)
	}
	if k.NoInherit {
		return env.report.at(
			pgerror.New(pgerror.InvalidObjectDefinition, "check constraints for domains cannot be marked NO INHERIT"),
			k.Position)
	}
	b, err := env.binder.storeExpression(ctx, t.ValueTable(), k.Expression, types.Boolean, "check constraints")
	if err != nil {
		return err
	}
	return env.addDomainConstraint(ctx, t, catalog.Check{Name: k.Name, NotValid: k.NotValid, Expr: b.text}, "check")
}

// addDomainConstraint adds a constraint to a domain. One without a name gets a name that ends in suffix.
func (env *Env) addDomainConstraint(
	ctx context.Context, t *catalog.Type, check catalog.Check, suffix string,
) (err error) {
	taken := func(name string) bool {
		return slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return c.Name == name })
	}
	if check.Name != "" && taken(check.Name) {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for domain %q already exists", check.Name, t.Name)
	}
	for names := env.newNamer(t.Schema); check.Name == "" || taken(check.Name); {
		check.Name, err = names.constraint(ctx, t.Name, "", suffix)
		if err != nil {
			return err
		}
	}
	if check.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	t.Checks = append(t.Checks, check)
	return nil
}

func (env *Env) alterDomain(ctx context.Context, s *parser.AlterDomain) error {
	env = env.withoutPositions()
	t, err := env.ownedType(ctx, s.Name)
	if err != nil {
		return err
	}
	if t.Form != catalog.DomainForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%s is not a domain", t.SQLName())
	}
	n, c := catalog.Clone(t), &s.Command
	at := slices.IndexFunc(n.Checks, func(k catalog.Check) bool { return k.Name == c.Name })
	switch c.Kind {
	case parser.SetColumnDefault:
		err = env.setDomainDefault(ctx, n, c.Default)
	case parser.DropColumnDefault:
		n.Default = ""
	case parser.SetNotNull:
		err = env.setDomainNotNull(ctx, n, "")
	case parser.DropNotNull:
		n.Checks = n.Conditions()
	case parser.AddConstraint:
		if c.Constraint.Kind == parser.NotNull {
			err = env.setDomainNotNull(ctx, n, c.Constraint.Name)
			break
		}
		if err = env.addDomainCheck(ctx, n, c.Constraint); err == nil && !c.Constraint.NotValid {
			err = env.validateDomainCheck(ctx, n, &n.Checks[len(n.Checks)-1])
		}
	case parser.DropConstraint:
		if at >= 0 {
			n.Checks = slices.Delete(n.Checks, at, at+1)
		} else if c.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion, "constraint %q of domain %q does not exist, skipping",
				c.Name, t.Name)
		} else {
			err = pgerror.Newf(pgerror.UndefinedObject, "constraint %q of domain %q does not exist", c.Name, t.Name)
		}
	case parser.ValidateConstraint:
		if at < 0 {
			return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of domain %q does not exist", c.Name, t.Name)
		}
		if n.Checks[at].IsNotNull() {
			return pgerror.Newf(pgerror.WrongObjectType, "constraint %q of domain %q is not a check constraint", c.Name,
				t.Name)
		}
		n.Checks[at].NotValid = false
		err = env.validateDomainCheck(ctx, n, &n.Checks[at])
	}
	if err != nil {
		return err
	}
	return env.catalog.Write(ctx, n)
}

func (env *Env) setDomainNotNull(ctx context.Context, t *catalog.Type, name string) error {
	if t.NotNull() {
		return nil
	}
	if err := env.addDomainConstraint(ctx, t, catalog.Check{Name: name}, "not_null"); err != nil {
		return err
	}
	return env.checkDomainColumns(ctx, t, func(table *catalog.Table, c *catalog.Column, d types.Datum) error {
		if d.Null {
			return pgerror.Newf(pgerror.NotNullViolation, "column %q of table %q contains null values",
				c.Name, table.Name)
		}
		return nil
	})
}

// validateDomainCheck verifies that all stored values of a domain satisfy a check constraint.
func (env *Env) validateDomainCheck(ctx context.Context, t *catalog.Type, k *catalog.Check) error {
	b, err := env.binder.bindStored(ctx, t.ValueTable(), k.Expr, types.Boolean, "check constraints")
	if err != nil {
		return err
	}
	e, err := env.evaluator(ctx, t.ValueTable(), b.scalar)
	if err != nil {
		return err
	}
	return env.checkDomainColumns(ctx, t, func(table *catalog.Table, c *catalog.Column, d types.Datum) error {
		out, err := e.Row([]types.Datum{d})
		if err != nil || out[0].Null || out[0].Bool() {
			return err
		}
		return pgerror.Newf(pgerror.CheckViolation,
			"column %q of table %q contains values that violate the new constraint", c.Name, table.Name)
	})
}

// checkColumns calls check for every stored value in some columns of a locked table. separate is as for eachRow.
func (env *Env) checkColumns(
	ctx context.Context, t *catalog.Table, separate bool, columns []catalog.ColumnID,
	check func(*catalog.Table, *catalog.Column, types.Datum) error,
) error {
	checkRow := func(row []types.Datum) error {
		for _, id := range columns {
			if err := check(t, t.Column(id), row[id-1]); err != nil {
				return err
			}
		}
		return nil
	}
	if t.StoresAggregateStates() {
		// Only the grouping keys are stored. The other columns are computed, and cast to their types, by each read.
		groups := incremental.KeyOf(t).Groups
		columns = slices.DeleteFunc(columns, func(id catalog.ColumnID) bool { return !slices.Contains(groups, id) })
		return env.checkGroups(ctx, t, separate, checkRow)
	}
	return env.eachRow(ctx, t, separate, nil, func(rows [][]types.Datum, _ *txn.Txn) error {
		for _, row := range rows {
			if err := checkRow(row); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkDomainColumns calls check for every value in the columns of a domain and of the domains based on it. It blocks
// the writers of those tables until the transaction ends.
func (env *Env) checkDomainColumns(
	ctx context.Context, t *catalog.Type, check func(*catalog.Table, *catalog.Column, types.Datum) error,
) error {
	var above []*catalog.Type
	graph := env.catalog.Graph(ctx, nil)
	users := graph.UsersOf(t)
	if err := graph.Rely(); err != nil {
		return err
	}
	for _, user := range users {
		r, err := env.catalog.RelationByID(ctx, user.Head().ID)
		if err != nil {
			return err
		}
		switch r := r.(type) {
		case *catalog.Type:
			if r.Form == catalog.DomainForm && r.Base.Domain == types.OID(t.ID) {
				above = append(above, r)
			} else if err := env.requireNoValues(ctx, r, t); err != nil && r.Contains(t.ID) {
				return err
			}
		case *catalog.Table:
			var columns []catalog.ColumnID
			for _, c := range r.StoredColumns() {
				if c.Type.Domain == types.OID(t.ID) {
					columns = append(columns, c.ID)
				} else if c.UsesType(t.ID) {
					return typeInUse(t, r.Name, c.Name)
				}
			}
			if len(columns) == 0 {
				continue
			}
			if row, err := env.typeOf(ctx, r); err != nil {
				return err
			} else if err := env.requireNoValues(ctx, row, t); err != nil {
				return err
			}
			separate := env.tx.canUseSeparateTxns(r)
			table, err := env.objects.lockTableIn(ctx, lock.Share, r)
			if err == nil {
				err = env.deleteExpired(ctx, table)
			}
			if err != nil {
				return err
			}
			if err := env.checkColumns(ctx, table, separate, columns, check); err != nil {
				return err
			}
			// Writing the locked table removes its fence when the transaction commits.
			if err := env.catalog.Write(ctx, table); err != nil {
				return err
			}
		}
	}
	for _, domain := range above {
		if err := env.checkDomainColumns(ctx, domain, check); err != nil {
			return err
		}
	}
	return nil
}

func (env *Env) renameDomainCheck(ctx context.Context, o object, s *parser.Rename) error {
	t := o.holder.(*catalog.Type)
	n := catalog.Clone(t)
	named := func(name string) int {
		return slices.IndexFunc(n.Checks, func(k catalog.Check) bool { return k.Name == name })
	}
	at := named(s.Part)
	if at < 0 {
		return pgerror.Newf(pgerror.UndefinedObject, "constraint %q for domain %s does not exist", s.Part, t.SQLName())
	}
	if named(s.NewName) >= 0 {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for domain %s already exists",
			s.NewName, t.SQLName())
	}
	n.Checks[at].Name = s.NewName
	return env.catalog.Write(ctx, n)
}
