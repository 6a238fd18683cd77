package schemachange

import (
	"context"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// This file decides whether a query can be maintained incrementally. Its errors are 0A000 and name the obstacle.

var systemSchemas = []string{catalog.PgCatalogSchemaName, catalog.InformationSchemaName, catalog.CairnSchemaName}

// incrementalTables checks the clauses of an incremental view's stored query, and returns the tables in its FROM clause
// from left to right.
func (env *Env) incrementalTables(ctx context.Context, sql catalog.StoredSQL) (ids []catalog.ID, _ error) {
	query, err := bind.ParseStored(env.binder.storedContext(ctx), sql)
	if err != nil {
		return nil, err
	}
	obstacle := ""
	system := ""
	visit(reflect.ValueOf(query), func(n any) {
		if r, ok := n.(*parser.TableReference); ok && slices.Contains(systemSchemas, r.Schema) {
			system = "table " + r.Name
		}
		if obstacle == "" {
			obstacle = obstacleIn(n)
		}
	})
	if obstacle != "" {
		return nil, bind.NotIncremental(obstacle)
	}
	const onlyTables = "The query can read only ordinary tables."
	if system != "" {
		return nil, bind.NotIncremental(system).WithDetail(onlyTables)
	}
	for _, reference := range sql.References() {
		isRead := reference.Catalog == catalog.PgClass && reference.Column == 0 &&
			reference.Form != catalog.ImpliedReference
		isCalled := reference.Catalog == catalog.PgProc || reference.Catalog == catalog.PgOperator ||
			reference.Catalog == catalog.PgTSConfig || reference.Catalog == catalog.PgTSDict
		if (!isRead && !isCalled) || reference.ID < catalog.FirstUserID {
			continue
		}
		r, err := env.catalog.RelationByID(ctx, reference.ID)
		if err != nil {
			return nil, err
		}
		if r == nil {
			return nil, env.catalog.StaleDescriptorError(reference.ID)
		}
		if isCalled {
			return nil, bind.NotIncremental("the user-defined " + env.objects.describe(ctx, r)).
				WithDetail("Its definition can be replaced, which would change the result for existing rows.").
				WithHint("Store the value in a generated column of the table.")
		}
		if t, ok := r.(*catalog.Table); !ok || kindOf(t) != parser.ObjectTable {
			return nil, bind.NotIncremental(env.objects.describe(ctx, r)).WithDetail(onlyTables)
		}
		ids = append(ids, reference.ID)
	}
	return ids, nil
}

// obstacleIn returns the part of one node of a syntax tree that cannot be maintained, or "".
func obstacleIn(n any) string {
	switch n := n.(type) {
	case *parser.Select:
		return obstacleInSelect(n)
	case *parser.SetOperation:
		return "UNION, INTERSECT or EXCEPT"
	case *parser.Values:
		return "VALUES"
	case *parser.Subquery, *parser.SubqueryReference:
		return "a subquery"
	case *parser.FunctionReference, *parser.XMLTable:
		return "a function in FROM"
	case *parser.GraphTable:
		return "GRAPH_TABLE"
	case *parser.TableSample:
		return "TABLESAMPLE"
	case *parser.GroupingSet, *parser.Grouping:
		return "GROUPING SETS, ROLLUP or CUBE"
	case *parser.Join:
		if n.Kind != parser.InnerJoin {
			return "an outer join"
		}
	case *parser.ColumnReference:
		if len(n.Names) > 0 && !n.Star && catalog.IsSystemColumn(n.Names[len(n.Names)-1]) {
			return "a system column"
		}
	case *parser.Call:
		switch {
		case n.Over != nil:
			return "a window function"
		case n.Distinct:
			return "an aggregate with DISTINCT"
		case len(n.OrderBy) > 0:
			return "an aggregate with ORDER BY"
		}
	}
	return ""
}

func obstacleInSelect(n *parser.Select) string {
	switch {
	case n.With != nil:
		return "WITH"
	case n.Distinct || len(n.DistinctOn) > 0:
		return "DISTINCT"
	case n.Limit != nil || n.Offset != nil:
		return "LIMIT or OFFSET"
	case len(n.OrderBy) > 0:
		return "ORDER BY"
	case len(n.Locks) > 0:
		return "a locking clause"
	case len(n.From) == 0:
		return "a query without FROM"
	}
	return ""
}

// describeIncremental checks the tables, expressions and types of an incremental view. Its results are those of
// bind.DescribeIncremental.
func (env *Env) describeIncremental(ctx context.Context, view *catalog.Table) (*incremental.Shape, []int, error) {
	tables, err := env.objects.tables(ctx, view.Incremental.Tables...)
	if err != nil {
		return nil, nil, err
	}
	for _, t := range tables {
		if what := obstacleInTable(t); what != "" {
			return nil, nil, bind.NotIncremental(what).WithDetail("The query reads %s.", env.objects.describe(ctx, t))
		}
	}
	shape, shown, err := bind.DescribeIncremental(env.binder.storedContext(ctx), view)
	if err != nil {
		return nil, nil, err
	}
	keys := slices.Clone(shape.Groups)
	for _, a := range shape.Aggregates {
		if a.KeepsInputs() {
			if a.Input.NeedsOrderedKeys() { // The keys of input rows lack OrderedKeys.
				return nil, nil, bind.NotIncremental("min or max of type " + a.Input.String())
			}
			keys = append(keys, a.Input)
		}
	}
	for _, t := range keys {
		if rowenc.CanBeKey(t) != nil || hasChangingValues(t) {
			return nil, nil, bind.NotIncremental("a grouping key, min or max of type " + t.String())
		}
	}
	for _, source := range shape.Sources {
		for _, id := range source.Used {
			if c := source.Table.Column(id); hasChangingValues(c.Type) {
				return nil, nil, bind.NotIncremental("a column of type "+c.Type.String()).
					WithDetail("The view depends on column %q of table %q.", c.Name, source.Table.Name)
			}
		}
	}
	return shape, shown, nil
}

// hasChangingValues reports whether stored values of a type can change without a write. ALTER TYPE changes composite
// values, and a copy of the database changes those that name objects.
func hasChangingValues(t *types.T) bool {
	return catalog.NamesObjects(t) || t.Family == types.TupleFamily || (t.Elem != nil && hasChangingValues(t.Elem))
}

// obstacleInTable returns the property that keeps a table from being read by an incremental view, or "". With each of
// them, the rows that a query sees depend on more than the table's own stored rows.
func obstacleInTable(t *catalog.Table) string {
	switch {
	case t.IsPartitioned():
		return "a partitioned table"
	case t.IsParent():
		return "a table with inheritance children"
	case t.RowSecurity:
		return "a table with row-level security"
	case t.Expiry() != nil:
		return "a table with row TTL"
	}
	return ""
}

// checkStillMaintainable returns an error if a change has made t unsuitable for the incremental views that read it.
func checkStillMaintainable(t *catalog.Table) error {
	if what := obstacleInTable(t); what != "" && len(t.MaintainedViews) > 0 {
		return bind.NotIncremental(what).WithDetail("An incremental materialized view reads table %q.", t.Name).
			WithHint("Drop the view first.")
	}
	return nil
}

// checkIncrementalIndex returns an error unless t can have an index. In a view with aggregates, a group has several
// stored rows, and only their grouping keys are the values that a query sees.
func checkIncrementalIndex(t *catalog.Table, ix *catalog.Index) error {
	if !t.StoresAggregateStates() {
		return nil
	}
	groups := incremental.KeyOf(t).Groups
	onGroups := !slices.ContainsFunc(append(ix.KeyColumnIDs(), ix.Stored...), func(id catalog.ColumnID) bool {
		return !slices.Contains(groups, id) || t.Column(id).Hidden
	})
	if onGroups && ix.IsOrdered() && !ix.Unique && ix.Predicate == 0 {
		return nil
	}
	return bind.NotIncremental("this index").
		WithDetail("A view with aggregates can have only B-tree indexes on its grouping columns, " +
			"which are neither unique nor partial.")
}
