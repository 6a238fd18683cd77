package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

func (env *Env) createView(ctx context.Context, s *parser.CreateView) error {
	v, err := env.bindView(ctx, s)
	if err != nil {
		return err
	}
	temporary, err := env.objects.readsTemporary(ctx, v.Query)
	if err != nil {
		return err
	}
	if temporary && s.Name.MySQL {
		return pgerror.Newf(pgerror.FeatureNotSupported, "View's SELECT refers to a temporary table")
	}
	if temporary && !s.Temporary && s.Name.Schema == "" {
		env.report.notice(pgerror.SuccessfulCompletion, "%s %q will be a temporary %[1]s",
			catalog.KindName(v), s.Name.Name)
	}
	schema, err := env.relationSchema(ctx, s.Name, temporary || s.Temporary)
	if err != nil {
		return err
	}
	v.Schema, v.Database, v.Name, v.Owner = schema.ID, env.catalog.CurrentDatabase().ID, s.Name.Name, env.auth.user
	name := catalog.Name{Schema: schema.Name, Object: s.Name.Name}
	if s.Replace {
		if err := env.catalog.QueueForChange(ctx, lock.AccessExclusive, false, name); err != nil {
			return err
		}
	}
	old, err := env.catalog.Relation(ctx, name)
	if err != nil {
		return err
	}
	if old == nil {
		return env.create(ctx, v)
	}
	if !s.Replace {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.Name.Name)
	}
	previous, ok := old.(*catalog.View)
	if !ok {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a view", s.Name.Name)
	}
	if err := env.auth.requireOwner(previous); err != nil {
		return err
	}
	if err := env.checkReplaced(ctx, previous); err != nil {
		return err
	}
	if previous.Graph && !v.Graph {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is a property graph", s.Name.Name)
	}
	if s.AnyColumns && !v.Graph {
		if _, err := env.prepareNewColumns(ctx, previous, v); err != nil {
			return err
		}
	}
	if mismatch := replaceable(previous, v); mismatch != nil {
		if users, err := env.objects.usersOf(ctx, previous); err != nil || !s.AnyColumns || len(users) > 0 {
			return cmp.Or(err, mismatch)
		}
	}
	if !v.Graph {
		return env.replaceView(ctx, previous, v)
	}
	if len(previous.Triggers)+len(previous.Rules) > 0 {
		return notGraph(previous)
	}
	return env.replaceGraph(ctx, previous, v, false)
}

// replaceView gives the view previous the query, the columns and the options of v.
func (env *Env) replaceView(ctx context.Context, previous, v *catalog.View) error {
	for i, old := range previous.Columns {
		if i < len(v.Columns) && v.Columns[i].Name == old.Name {
			v.Columns[i].Grants, v.Columns[i].Comment = old.Grants, old.Comment
			if v.Columns[i].Type.OID == old.Type.OID {
				v.Columns[i].Default = old.Default
			}
		}
	}
	n := catalog.Clone(previous)
	n.Query, n.Columns, n.Check, n.Orphaned, n.Parameters, n.Graph = v.Query, v.Columns, v.Check, "", v.Parameters,
		v.Graph
	n.Source = v.Source
	err := env.changeFields(ctx, fieldChange{old: previous, changed: n},
		func() error { return env.catalog.Write(ctx, n) })
	if err != nil {
		return err
	}
	return env.refuseGraphCycle(ctx, n)
}

// setViewDefault implements ALTER VIEW … ALTER COLUMN … SET DEFAULT and DROP DEFAULT.
func (env *Env) setViewDefault(ctx context.Context, id catalog.ID, c *parser.AlterCommand) error {
	r, err := env.catalog.RelationByID(ctx, id)
	if err != nil {
		return err
	}
	v := catalog.Clone(r.(*catalog.View))
	table := v.AsTable()
	column := table.ColumnNamed(c.Name)
	if column == nil {
		return pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", c.Name, v.Name)
	}
	column.Default = ""
	if c.Kind == parser.SetColumnDefault {
		if column.Default, err = env.bindDefault(ctx, table, column, c.Default); err != nil {
			return err
		}
	}
	return env.catalog.Write(ctx, v)
}

// bindView binds a view's query and returns its columns and stored form.
func (env *Env) bindView(ctx context.Context, s *parser.CreateView) (*catalog.View, error) {
	written, isGraph := s.Query.(*parser.PropertyGraph)
	if isGraph {
		g, err := env.completeGraph(ctx, written)
		if err != nil {
			return nil, err
		}
		s = &parser.CreateView{Query: g, Columns: s.Columns, Options: s.Options}
	}
	plan, err := env.binder.describeQuery(ctx, s.Query, nil)
	if err != nil {
		return nil, err
	}
	if len(plan.Parameters) > 0 {
		return nil, pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
	}
	if len(s.Columns) > len(plan.Columns) {
		return nil, pgerror.New(pgerror.Syntax, "CREATE VIEW specifies more column names than columns")
	}
	v := &catalog.View{Graph: isGraph}
	for i, column := range plan.Columns {
		name, t := column.Name, column.Type
		if i < len(s.Columns) {
			name = s.Columns[i]
		}
		if t.OID == types.Unknown.OID {
			t = env.withDefaultCollation(types.Text)
		}
		if t.IsPseudo() {
			return nil, pgerror.Newf(pgerror.InvalidTableDefinition, "column %q has pseudo-type %s", name, t.String())
		}
		if slices.ContainsFunc(v.Columns, func(c catalog.Column) bool { return c.Name == name }) {
			return nil, pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", name)
		}
		if err := env.auth.requireTypeUsage(ctx, t); err != nil {
			return nil, err
		}
		v.Columns = append(v.Columns, catalog.Column{ID: catalog.ColumnID(i + 1), Name: name, Type: t})
		v.Columns[i].Declare(declarationOf(name, column))
	}
	if v.Query, err = bind.StoreQuery(env.binder.planContext(ctx), s.Query); err != nil {
		return nil, err
	}
	v.Check = s.Check
	if s.Source != nil {
		v.Source = new(*s.Source)
		for _, c := range plan.Columns {
			v.Source.Columns = append(v.Source.Columns, c.Name)
		}
	}
	if s.Materialized {
		return v, nil
	}
	options := s.Options
	if dumped := takeDialectParameter(&options); dumped != nil && !v.Graph {
		if err := env.restoreDialect(ctx, v, dumped.Value); err != nil {
			return nil, err
		}
	}
	if err := env.setViewOptions(ctx, v, options); err != nil {
		return nil, err
	}
	return v, nil
}

var viewParameters = map[string]storageParameter{
	"security_barrier": booleanParameter, "security_invoker": booleanParameter,
}

// setViewOptions applies the options of CREATE VIEW … WITH or ALTER VIEW … SET, and validates the check option.
func (env *Env) setViewOptions(ctx context.Context, v *catalog.View, options []parser.Option) (err error) {
	if v.Graph && len(options) > 0 {
		return pgerror.Unsupported("option " + options[0].Name + " on a property graph")
	}
	var others []parser.Option
	for _, o := range options {
		if o.Name != "check_option" {
			others = append(others, o)
			continue
		}
		v.Check = strings.ToLower(o.Value)
		if v.Check != "local" && v.Check != "cascaded" {
			return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for enum option \"check_option\": %s",
				o.Value).WithDetail("Valid values are \"local\" and \"cascaded\".")
		}
	}
	if v.Parameters, err = setParameters(v.Parameters, others, viewParameters); err != nil {
		return err
	}
	if v.Check != "" {
		if why := bind.NotUpdatable(env.binder.storedContext(ctx), v); why != "" {
			return pgerror.New(pgerror.FeatureNotSupported,
				"WITH CHECK OPTION is supported only on automatically updatable views").WithHint("%s", why)
		}
	}
	return nil
}

// alterViewOptions runs ALTER VIEW … SET or RESET.
func (env *Env) alterViewOptions(ctx context.Context, v *catalog.View, c *parser.AlterCommand) error {
	if c.Kind == parser.SetStorageOptions {
		return env.setViewOptions(ctx, v, c.Options)
	}
	v.Parameters = resetParameters(v.Parameters, c.Options)
	if slices.ContainsFunc(c.Options, func(o parser.Option) bool { return o.Name == "check_option" }) {
		v.Check = ""
	}
	return nil
}

// replaceable returns an error unless CREATE OR REPLACE VIEW may replace the columns of old with those of v.
func replaceable(old, v *catalog.View) error {
	if len(v.Columns) < len(old.Columns) {
		return pgerror.New(pgerror.InvalidTableDefinition, "cannot drop columns from view")
	}
	for i := range old.Columns {
		o, n := &old.Columns[i], &v.Columns[i]
		if o.Name != n.Name {
			return pgerror.Newf(pgerror.InvalidTableDefinition, "cannot change name of view column %q to %q",
				o.Name, n.Name).
				WithHint("Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.")
		}
		if o.Type.String() == n.Type.String() && o.Type.CollationOID() != n.Type.CollationOID() {
			return pgerror.Newf(pgerror.InvalidTableDefinition,
				"cannot change collation of view column %q from %q to %q",
				o.Name, collationName(o.Type), collationName(n.Type))
		}
		if !o.Type.Equal(n.Type) {
			return pgerror.Newf(pgerror.InvalidTableDefinition,
				"cannot change data type of view column %q from %s to %s", o.Name, o.Type.String(), n.Type.String())
		}
	}
	return nil
}

func collationName(t *types.T) string {
	if t.Collation == nil {
		return "default"
	}
	return t.Collation.Name
}
