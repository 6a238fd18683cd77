package schemachange

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/types"
)

func (env *Env) createView(ctx context.Context, s *parser.CreateView) error {
	v, err := env.bindView(ctx, s)
	if err != nil {
		return err
	}
	temporary, err := env.readsTemporary(ctx, v.DependsOn)
	if err != nil {
		return err
	}
	if temporary && !s.Temporary && s.Name.Schema == "" {
		env.notice(pgerror.SuccessfulCompletion, "view %q will be a temporary view", s.Name.Name)
	}
	schema, err := env.relationSchema(ctx, s.Name, temporary || s.Temporary)
	if err != nil {
		return err
	}
	v.Schema, v.Database, v.Name, v.Owner = schema.ID, env.Catalog.CurrentDatabase().ID, s.Name.Name, env.User
	old, err := env.Catalog.Relation(ctx, catalog.Name{Schema: schema.Name, Object: s.Name.Name})
	if err != nil {
		return err
	}
	if old == nil {
		if err := env.create(ctx, v); err != nil {
			return err
		}
		if err := env.registerUses(ctx, v); err != nil {
			return err
		}
		return env.addDependents(ctx, v, nil)
	}
	if !s.Replace {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.Name.Name)
	}
	previous, ok := old.(*catalog.View)
	if !ok {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a view", s.Name.Name)
	}
	if err := env.requireOwner(previous); err != nil {
		return err
	}
	if err := replaceable(previous, v); err != nil && (!s.AnyColumns || len(previous.Dependents) > 0) {
		return err
	}
	if slices.Contains(v.DependsOn, previous.ID) {
		return pgerror.Newf(pgerror.InvalidObjectDefinition,
			"infinite recursion detected in rules for relation %q", v.Name)
	}
	for i, old := range previous.Columns {
		if i < len(v.Columns) && v.Columns[i].Name == old.Name {
			v.Columns[i].Grants, v.Columns[i].Comment = old.Grants, old.Comment
		}
	}
	n := catalog.Clone(previous)
	n.Query, n.Columns, n.DependsOn, n.Check, n.Orphaned = v.Query, v.Columns, v.DependsOn, v.Check, false
	n.Parameters = v.Parameters
	if err := env.storeReplaced(ctx, previous, n); err != nil {
		return err
	}
	if err := env.registerUses(ctx, n); err != nil {
		return err
	}
	return env.addDependents(ctx, n, previous.DependsOn)
}

// storeReplaced stores the new version of a view. If it has more columns, the views that read it are adjusted.
func (env *Env) storeReplaced(ctx context.Context, old, v *catalog.View) error {
	write := func() error { return env.Catalog.Write(ctx, v) }
	if len(v.Columns) == len(old.Columns) {
		return write()
	}
	layout := make([]bind.LayoutColumn, len(v.Columns))
	for i, c := range v.Columns {
		layout[i] = bind.LayoutColumn{Name: c.Name, Added: i >= len(old.Columns)}
	}
	return env.withRenaming(ctx, bind.Renaming{ColumnOf: v.ID, Layout: layout}, []catalog.Relation{v}, write)
}

// describeQuery returns the columns of a query. It evaluates nothing and does not require the query's materialized
// views to be populated, because the query may never run.
func (env *Env) describeQuery(ctx context.Context, query parser.Query) (*plan.Plan, error) {
	c := env.planContext(ctx)
	c.DescribeOnly = true
	return planner.Build(c, query)
}

// bindView binds a view's query and returns its columns, text and dependencies.
func (env *Env) bindView(ctx context.Context, s *parser.CreateView) (*catalog.View, error) {
	plan, err := env.describeQuery(ctx, s.Query)
	if err != nil {
		return nil, err
	}
	if len(plan.Parameters) > 0 {
		return nil, pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
	}
	if len(s.Columns) > len(plan.Columns) {
		return nil, pgerror.New(pgerror.Syntax, "CREATE VIEW specifies more column names than columns")
	}
	v := &catalog.View{}
	for i, column := range plan.Columns {
		name, t := column.Name, column.Type
		if i < len(s.Columns) {
			name = s.Columns[i]
		}
		if t.OID == types.Unknown.OID {
			t = types.Text
		}
		if t.IsPseudo() {
			return nil, pgerror.Newf(pgerror.InvalidTableDefinition, "column %q has pseudo-type %s", name, t.String())
		}
		if slices.ContainsFunc(v.Columns, func(c catalog.Column) bool { return c.Name == name }) {
			return nil, pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", name)
		}
		if err := env.requireTypeUsage(ctx, t); err != nil {
			return nil, err
		}
		v.Columns = append(v.Columns, catalog.Column{
			ID: catalog.ColumnID(i + 1), Name: name, Type: t, Dialect: spellingOf(name, column),
		})
	}
	if v.Query, err = bind.DeparseQuery(env.planContext(ctx), s.Query, bind.StoredQuery); err != nil {
		return nil, err
	}
	stored, err := viewQuery(v)
	if err == nil {
		_, err = bind.DeparseQuery(env.storedContext(ctx), stored, bind.StoredQuery)
	}
	if strings.HasPrefix(pgerror.Code(err), "42") {
		return nil, pgerror.Unsupported("this query in a view").
			WithDetail("The stored form of the query could not be read back: %v.", err)
	} else if err != nil {
		return nil, err
	}
	v.Check = s.Check
	if !s.Materialized {
		if err := env.setViewOptions(ctx, v, s.Options); err != nil {
			return nil, err
		}
	}
	if v.DependsOn, err = env.relationsOf(ctx, s.Query); err != nil {
		return nil, err
	}
	used, _ := catalog.RelationsIn(v.Query)
	for _, id := range used {
		if d, err := env.Catalog.RelationByID(ctx, id); err != nil {
			return nil, err
		} else if d != nil && !slices.Contains(v.DependsOn, id) {
			v.DependsOn = append(v.DependsOn, id)
		}
	}
	return v, nil
}

var viewParameters = map[string]storageParameter{
	"security_barrier": booleanParameter, "security_invoker": booleanParameter,
}

// setViewOptions applies the options of CREATE VIEW … WITH or ALTER VIEW … SET, and validates the check option.
func (env *Env) setViewOptions(ctx context.Context, v *catalog.View, options []parser.Option) (err error) {
	var others []parser.Option
	for _, o := range options {
		if o.Name != "check_option" {
			others = append(others, o)
		} else if v.Check = strings.ToLower(o.Value); v.Check != "local" && v.Check != "cascaded" {
			return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for enum option \"check_option\": %s",
				o.Value).WithDetail("Valid values are \"local\" and \"cascaded\".")
		}
	}
	if v.Parameters, err = setParameters(v.Parameters, others, viewParameters); err != nil {
		return err
	}
	if v.Check != "" {
		if why := bind.NotUpdatable(env.storedContext(ctx), v); why != "" {
			return pgerror.New(pgerror.FeatureNotSupported,
				"WITH CHECK OPTION is supported only on automatically updatable views").WithHint("%s", why)
		}
	}
	if len(others) == 0 {
		return nil
	}
	return env.requireAccessControl("view option " + others[0].Name)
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

// addDependents registers a view as a dependent of the relations that it reads. before lists the relations that its
// previous version read.
func (env *Env) addDependents(ctx context.Context, v *catalog.View, before []catalog.ID) error {
	return env.addDependentsOf(ctx, v.ID, v.DependsOn, before)
}

func (env *Env) addDependentsOf(ctx context.Context, view catalog.ID, dependsOn, before []catalog.ID) error {
	for _, id := range before {
		if slices.Contains(dependsOn, id) {
			continue
		}
		err := env.changeDependents(ctx, id, func(ids []catalog.ID) []catalog.ID {
			return slices.DeleteFunc(ids, func(d catalog.ID) bool { return d == view })
		})
		if err != nil {
			return err
		}
	}
	for _, id := range dependsOn {
		// A relation is written even if it already lists the view, so that a concurrent rename of a column conflicts.
		if err := env.addDependent(ctx, id, view); err != nil {
			return err
		}
	}
	return nil
}

// relationsOf returns the IDs of the user relations that a query names.
func (env *Env) relationsOf(ctx context.Context, query parser.Node) (ids []catalog.ID, err error) {
	common := map[string]bool{}
	var references []*parser.TableReference
	visit(reflect.ValueOf(query), func(n any) {
		switch n := n.(type) {
		case *parser.CTE:
			common[n.Name] = true
		case *parser.TableReference:
			references = append(references, n)
		}
	})
	for _, t := range references {
		if t.Schema == "" && common[t.Name] {
			continue
		}
		r, err := env.Catalog.Relation(ctx, nameOf(t.TableName))
		if err != nil {
			return nil, err
		}
		if r != nil && r.Head().ID >= catalog.FirstUserID && !slices.Contains(ids, r.Head().ID) {
			ids = append(ids, r.Head().ID)
		}
	}
	return ids, nil
}

// visit calls f with a pointer to each struct in a syntax tree, parents before children.
func visit(v reflect.Value, f func(any)) {
	switch v.Kind() {
	case reflect.Interface:
		if !v.IsNil() {
			visit(v.Elem(), f)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			visit(v.Elem(), f)
		}
	case reflect.Struct:
		if v.CanAddr() && v.CanInterface() {
			f(v.Addr().Interface())
		}
		for i := range v.NumField() {
			visit(v.Field(i), f)
		}
	case reflect.Slice:
		for i := range v.Len() {
			visit(v.Index(i), f)
		}
	}
}

// viewQuery parses a view's stored query.
func viewQuery(v *catalog.View) (parser.Query, error) { return parseStoredQuery(v.Query) }

// parseStoredQuery parses a query as the catalog stores it. The caller may change the result.
func parseStoredQuery(text string) (parser.Query, error) {
	statements, err := postgres.ParseStored(text)
	if err != nil {
		return nil, err
	}
	if len(statements) == 1 {
		if q, ok := statements[0].AST.(parser.Query); ok {
			return q, nil
		}
	}
	return nil, pgerror.Newf(pgerror.DataCorrupted, "stored query %q is damaged", text)
}

// viewsUsing returns the views that use a column of a table.
func (env *Env) viewsUsing(ctx context.Context, t *catalog.Table, column catalog.ColumnID) ([]*catalog.View, error) {
	return env.viewsWhere(ctx, t, func(c *bind.Context, query parser.Query) (bool, error) {
		return bind.QueryUsesColumn(c, query, t.ID, t.Column(column).Name)
	})
}

// viewsWhere returns the views that read a table and whose queries satisfy test.
func (env *Env) viewsWhere(
	ctx context.Context, t *catalog.Table, test func(*bind.Context, parser.Query) (bool, error),
) (views []*catalog.View, err error) {
	for _, id := range t.Dependents {
		r, err := env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return nil, err
		}
		v := asView(r)
		if v == nil {
			continue
		}
		query, err := viewQuery(v)
		if err != nil {
			return nil, err
		}
		uses, err := test(env.storedContext(ctx), query)
		if err != nil && !v.Orphaned {
			return nil, err
		}
		if uses {
			views = append(views, v)
		}
	}
	return views, nil
}
