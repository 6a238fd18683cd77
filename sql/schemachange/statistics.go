package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
)

// maxStatisticsColumns is the maximum number of columns in a statistics object, as in PostgreSQL.
const maxStatisticsColumns = 8

// createStatistics implements CREATE STATISTICS.
func (env *Env) createStatistics(ctx context.Context, s *parser.CreateStatistics) error {
	t, err := env.findTable(ctx, s.Table, false)
	if err != nil {
		return err
	}
	schema, err := env.creationSchema(ctx, s.Name)
	if err != nil {
		return err
	}
	qualified := parser.TableName{Schema: schema.Name, Name: s.Name.Name}
	if found, _, err := env.objects.statisticsNamed(ctx, qualified); err != nil || found != nil && s.IfNotExists {
		if err == nil {
			env.report.notice(pgerror.DuplicateObject, "statistics object %q already exists, skipping", s.Name.Name)
		}
		return err
	}
	o := catalog.StatisticsObject{Name: s.Name.Name, Owner: env.auth.user, Schema: schema.ID}
	if err := env.defineStatistics(ctx, t, &o, s); err != nil {
		return err
	}
	if o.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	err = env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
		n.Statistics = append(n.Statistics, o)
		return nil
	})
	return err
}

// defineStatistics sets the columns, expressions and kinds of a new statistics object.
func (env *Env) defineStatistics(
	ctx context.Context, t *catalog.Table, o *catalog.StatisticsObject, s *parser.CreateStatistics,
) (err error) {
	keys := len(s.Columns) + len(s.Expressions)
	if keys > maxStatisticsColumns {
		return pgerror.Newf(pgerror.TooManyColumns, "cannot have more than %d columns in statistics",
			maxStatisticsColumns)
	}
	for _, name := range s.Columns {
		c := t.ColumnNamed(name)
		switch {
		case catalog.IsSystemColumn(name):
			return pgerror.New(pgerror.FeatureNotSupported, "statistics creation on system columns is not supported")
		case c == nil || c.Hidden:
			return pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", name)
		}
		o.Columns = append(o.Columns, c.ID)
	}
	for _, e := range s.Expressions {
		b, err := env.binder.storeExpression(ctx, t, e, nil, "statistics expressions")
		if err != nil {
			return err
		}
		if v, ok := b.scalar.(*plan.Variable); ok {
			o.Columns = append(o.Columns, catalog.ColumnID(v.ID))
		} else if slices.Contains(o.Expressions, b.text) {
			return pgerror.New(pgerror.DuplicateColumn, "duplicate expression in statistics definition")
		} else {
			o.Expressions, o.Uses = append(o.Expressions, b.text), append(o.Uses, b.columns...)
		}
	}
	slices.Sort(o.Columns)
	switch {
	case len(slices.Compact(slices.Clone(o.Columns))) < len(o.Columns):
		return pgerror.New(pgerror.DuplicateColumn, "duplicate column name in statistics definition")
	case keys > 1:
		o.Kinds, err = catalog.ParseStatisticsKinds(s.Kinds)
	case len(o.Expressions) == 0:
		err = pgerror.New(pgerror.InvalidObjectDefinition, "extended statistics require at least 2 columns")
	case len(s.Kinds) > 0:
		err = pgerror.New(pgerror.FeatureNotSupported,
			"when building statistics on a single expression, statistics kinds may not be specified")
	}
	return err
}

// alterStatistics implements ALTER STATISTICS ... SET STATISTICS.
func (env *Env) alterStatistics(ctx context.Context, s *parser.AlterStatistics) error {
	target, err := env.statisticsTarget(s.Target)
	if err != nil {
		return err
	}
	err = env.changeStatistics(ctx, s.Name, func(o *catalog.StatisticsObject) { o.Target = target })
	if pgerror.Code(err) == pgerror.UndefinedObject && s.IfExists {
		env.report.notice(pgerror.SuccessfulCompletion, "statistics object %q does not exist, skipping",
			display(s.Name))
		return nil
	}
	return err
}

// moveStatistics gives a statistics object another name or schema. An empty argument keeps the current one.
func (env *Env) moveStatistics(ctx context.Context, name parser.TableName, newName, newSchema string) error {
	_, o, err := env.statisticsToChange(ctx, name)
	if err != nil {
		return err
	}
	to := parser.TableName{Schema: cmp.Or(newSchema, env.objects.schemaName(o.Schema)),
		Name: cmp.Or(newName, o.Name)}
	schema, err := env.objects.schemaNamed(ctx, to.Schema)
	if err != nil || newName == "" && schema.ID == o.Schema {
		return err
	}
	if err := env.auth.requireCreate(schema); err != nil {
		return err
	}
	if other, _, err := env.objects.statisticsNamed(ctx, to); err != nil {
		return err
	} else if other != nil {
		return pgerror.Newf(pgerror.DuplicateObject, "statistics object %q already exists in schema %q",
			to.Name, to.Schema)
	}
	return env.changeStatistics(ctx, name, func(o *catalog.StatisticsObject) { o.Name, o.Schema = to.Name, schema.ID })
}

// changeStatistics changes a statistics object, which the user must own.
func (env *Env) changeStatistics(
	ctx context.Context, name parser.TableName, change func(*catalog.StatisticsObject),
) error {
	t, o, err := env.statisticsToChange(ctx, name)
	if err != nil {
		return err
	}
	return env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
		for i := range n.Statistics {
			if n.Statistics[i].OID == o.OID {
				change(&n.Statistics[i])
			}
		}
		return nil
	})
}

// changeStatisticsOwner implements ALTER STATISTICS ... OWNER TO.
func (env *Env) changeStatisticsOwner(ctx context.Context, name parser.TableName, owner string) error {
	t, _, err := env.statisticsToChange(ctx, name)
	if err != nil {
		return err
	}
	if err := env.auth.checkNewOwner(ctx, t, owner); err != nil {
		return err
	}
	return env.changeStatistics(ctx, name, func(o *catalog.StatisticsObject) { o.Owner = owner })
}

// statisticsOwnedBy returns the statistics objects of a descriptor that belong to one of some roles.
func statisticsOwnedBy(d catalog.Descriptor, roles ...string) (owned []*catalog.StatisticsObject) {
	if t, ok := d.(*catalog.Table); ok {
		for i := range t.Statistics {
			if slices.Contains(roles, t.Statistics[i].Owner) {
				owned = append(owned, &t.Statistics[i])
			}
		}
	}
	return owned
}

// statisticsToChange finds a statistics object and its table, and checks that the user owns the object.
func (env *Env) statisticsToChange(
	ctx context.Context, name parser.TableName,
) (*catalog.Table, *catalog.StatisticsObject, error) {
	t, o, err := env.objects.statisticsNamed(ctx, name)
	switch {
	case err != nil:
		return nil, nil, err
	case t == nil:
		return nil, nil, pgerror.Newf(pgerror.UndefinedObject, "statistics object %q does not exist", display(name))
	case !env.auth.rights.Has(o.Owner):
		return nil, nil, pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of statistics object %s", o.Name)
	}
	return t, o, nil
}

// dropStatistics implements DROP STATISTICS.
func (env *Env) dropStatistics(ctx context.Context, s *parser.Drop) error {
	for _, name := range s.Names {
		t, o, err := env.statisticsToChange(ctx, name)
		if pgerror.Code(err) == pgerror.UndefinedObject && s.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion, "statistics object %q does not exist, skipping",
				display(name))
			continue
		}
		if err != nil {
			return err
		}
		oid := o.OID
		err = env.objects.amend(ctx, t, func(d catalog.Descriptor) error {
			n := d.(*catalog.Table)
			n.Statistics = slices.DeleteFunc(n.Statistics,
				func(o catalog.StatisticsObject) bool { return o.OID == oid })
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
