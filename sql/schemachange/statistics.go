package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// maxStatisticsColumns is the maximum number of columns in a statistics object, as in PostgreSQL.
const maxStatisticsColumns = 8

// statisticsName returns the name that a statement gives, or else an unused one in the table's schema.
func (env *Env) statisticsName(
	ctx context.Context, t *catalog.Table, s *parser.CreateStatistics,
) (parser.TableName, error) {
	name := s.Name
	if name.Name != "" {
		return name, nil
	}
	schema, err := env.catalog.SchemaByID(ctx, t.Schema)
	if err != nil {
		return name, err
	}
	columns := slices.Concat(s.Columns, slices.Repeat([]string{"expr"}, len(s.Expressions)))
	for pass := 0; ; pass++ {
		name.Schema, name.Name = schema.Name, objectName(t.Name, strings.Join(columns, "_"), numbered("stat", pass))
		found, _, err := env.objects.statisticsNamed(ctx, name)
		if err != nil || found == nil {
			return name, err
		}
	}
}

// createStatistics implements CREATE STATISTICS.
func (env *Env) createStatistics(ctx context.Context, s *parser.CreateStatistics) error {
	t, err := env.findTable(ctx, s.Table, false)
	if err != nil {
		return err
	}
	name, err := env.statisticsName(ctx, t, s)
	if err != nil {
		return err
	}
	schema, err := env.creationSchema(ctx, name)
	if err != nil {
		return err
	}
	qualified := parser.TableName{Schema: schema.Name, Name: name.Name}
	found, _, err := env.objects.statisticsNamed(ctx, qualified)
	switch {
	case err != nil:
		return err
	case found != nil && s.IfNotExists:
		env.report.notice(pgerror.DuplicateObject, "statistics object %q already exists, skipping", name.Name)
		return nil
	case found != nil:
		return pgerror.Newf(pgerror.DuplicateObject, "statistics object %q already exists", name.Name)
	}
	o := catalog.StatisticsObject{Name: name.Name, Owner: env.auth.user, Schema: schema.ID}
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
	o, err := env.findOwned(ctx, parser.ObjectName{Kind: parser.ObjectStatistics, Name: s.Name})
	if pgerror.Code(err) == pgerror.UndefinedObject && s.IfExists {
		env.report.notice(pgerror.SuccessfulCompletion, "statistics object %q does not exist, skipping",
			display(s.Name))
		return nil
	} else if err != nil {
		return err
	}
	return env.changeStatistics(ctx, o, func(o *catalog.StatisticsObject) { o.Target = target })
}

func (env *Env) findStatistics(ctx context.Context, n parser.ObjectName) (object, error) {
	t, o, err := env.objects.statisticsNamed(ctx, n.Name)
	if t == nil {
		return object{}, cmp.Or[error](err, env.requireSchemaOf(ctx, n.Name),
			pgerror.Newf(pgerror.UndefinedObject, "statistics object %q does not exist", display(n.Name)))
	}
	address := catalog.Address{Catalog: catalog.PgStatisticExt, ID: o.OID}
	return object{Address: address, holder: t, schema: o.Schema}, nil
}

func (env *Env) renameStatistics(ctx context.Context, o object, s *parser.Rename) error {
	schema, err := env.catalog.SchemaByID(ctx, o.schema)
	if err == nil {
		err = env.auth.requireCreate(schema)
	}
	if err != nil {
		return err
	}
	return env.moveStatistics(ctx, o, s.NewName, schema)
}

func (env *Env) setStatisticsSchema(ctx context.Context, o object, schema *catalog.Schema) error {
	return env.moveStatistics(ctx, o, o.name.Name.Name, schema)
}

func (env *Env) moveStatistics(ctx context.Context, o object, name string, schema *catalog.Schema) error {
	to := parser.TableName{Schema: schema.Name, Name: name}
	if other, _, err := env.objects.statisticsNamed(ctx, to); err != nil {
		return err
	} else if other != nil {
		return pgerror.Newf(pgerror.DuplicateObject, "statistics object %q already exists in schema %q", name,
			schema.Name)
	}
	return env.changeStatistics(ctx, o, func(o *catalog.StatisticsObject) { o.Name, o.Schema = name, schema.ID })
}

func (env *Env) changeStatistics(ctx context.Context, o object, change func(*catalog.StatisticsObject)) error {
	return env.catalog.Amend(ctx, o.holder.Head().ID, func(n *catalog.Table) error {
		for i := range n.Statistics {
			if n.Statistics[i].OID == o.ID {
				change(&n.Statistics[i])
			}
		}
		return nil
	})
}

// dropStatistics does not lock the tables, because nothing can depend on a statistics object.
func (env *Env) dropStatistics(ctx context.Context, _ *parser.Drop, objects []object) (err error) {
	for i := 0; i < len(objects) && err == nil; i++ {
		err = env.objects.amend(ctx, objects[i].holder, func(d catalog.Descriptor) error {
			catalog.RemovePart(d, objects[i].Address)
			return nil
		})
	}
	return err
}
