package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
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
	if schema.ID != t.Schema {
		return pgerror.Unsupported("CREATE STATISTICS in another schema than the table's")
	}
	if found, _, err := env.objects.statisticsNamed(ctx, s.Name); err != nil || found != nil && s.IfNotExists {
		if err == nil {
			env.report.notice(pgerror.DuplicateObject, "statistics object %q already exists, skipping", s.Name.Name)
		}
		return err
	}
	o := catalog.StatisticsObject{Name: s.Name.Name, Owner: env.auth.user}
	for _, name := range s.Columns {
		c := t.ColumnNamed(name)
		switch {
		case c == nil || c.Hidden:
			return pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", name)
		case slices.Contains(o.Columns, c.ID):
			return pgerror.New(pgerror.DuplicateColumn, "duplicate column name in statistics definition")
		}
		o.Columns = append(o.Columns, c.ID)
	}
	if len(o.Columns) > maxStatisticsColumns {
		return pgerror.Newf(pgerror.TooManyColumns, "cannot have more than %d columns in statistics",
			maxStatisticsColumns)
	}
	if len(o.Columns) < 2 {
		return pgerror.New(pgerror.InvalidObjectDefinition, "extended statistics require at least 2 columns")
	}
	slices.Sort(o.Columns)
	if o.Kinds, err = catalog.ParseStatisticsKinds(s.Kinds); err != nil {
		return err
	}
	if o.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	return env.objects.amend(ctx, t, func(d catalog.Descriptor) error {
		n := d.(*catalog.Table)
		n.Statistics = append(n.Statistics, o)
		return nil
	})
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
	case !env.auth.rights.Has(cmp.Or(o.Owner, t.Owner)):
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
