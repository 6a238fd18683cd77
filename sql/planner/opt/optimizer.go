package opt

import (
	"maps"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Binder does the type resolution that the optimizer needs when it creates expressions. bind.Binder implements it.
type Binder interface {
	plan.Operators
	// HasEquality reports whether values of a type can be compared for equality, as grouping requires.
	HasEquality(*types.T) bool
	// IndexExpression binds the index expression or partial-index predicate that column stands for, over the columns of
	// a scan of t.
	IndexExpression(t *catalog.Table, column *catalog.Column, scanned []plan.TableColumn) (plan.Scalar, error)
	// TriggerColumns returns the columns that the triggers of t may use for an event, or false if that could be any.
	TriggerColumns(t *catalog.Table, event catalog.TriggerEvents) ([]catalog.ColumnID, bool)
}

// Options are the inputs of the optimizer other than the statement.
type Options struct {
	// Resolver provides table statistics.
	Resolver catalog.Resolver
	// Unlocked finds the members of a hierarchy for estimates, without locking them. PlanMembers makes the plan include
	// those of the members, for EXPLAIN.
	Unlocked    catalog.IDResolver
	PlanMembers bool
	// Disabled are the methods to avoid wherever there is an alternative.
	Disabled plan.Methods
	// Hints take precedence over costs and over Disabled. They may be nil.
	Hints *hint.Set
	// Values are the expected values of the parameters, if they are known. plan.Plan.Assumptions says
	// for which others the plan may be used.
	Values []types.Datum
	// Findings correct the estimates. They may be nil.
	Findings *plan.Findings
}

// Optimize sets the Root of logical.Plan to the cheapest plan that it finds for a bound statement. It returns the error
// of reading statistics, or that of a constant expression which cannot be evaluated. It panics if it exceeds one of the
// plan.Limits, so it must run before their End.
func Optimize(logical plan.Logical, binder Binder, options Options) error {
	o := &optimizer{Builder: logical.Builder, logical: logical, binder: binder, options: options}
	if err := o.readStatistics(); err != nil {
		return err
	}
	// Copy the map now, so that only errors in expressions that the user wrote can fail the statement. The rewrites
	// fold new expressions of their own, and the binder records those errors in the original map.
	foldErrors := maps.Clone(logical.FoldErrors)
	if logical.HasBarriersInScans {
		o.exposed = exposureOf(logical.Root)
	}
	var wanted plan.ColumnSet
	for _, column := range logical.Plan.Columns {
		wanted.Add(column.ID)
	}
	o.bindHints()
	o.verify("bind", logical.Root)
	root := o.postponeItems(logical.Root, wanted)
	o.verify("postpone items", root)
	root = o.normalize(root)
	o.verify("normalize", root)
	root = o.push(root, nil)
	o.verify("push", root)
	root = o.prune(root, wanted)
	o.verify("prune", root)
	if err := foldErrorIn(root, foldErrors); err != nil {
		return err
	}
	whole, main := o.searchCorrected(root, options.Findings)
	o.verify("search", whole)
	logical.Plan.Root = main
	o.describePlan(logical.Plan)
	if whole != main {
		logical.Plan.TriedID, logical.Plan.HasFallback = o.triedID(whole), true
	}
	logical.Plan.Root = o.postponeFetches(o.sortOnlyKeys(whole))
	o.verify("postpone", logical.Plan.Root)
	o.finishAssumptions()
	return nil
}

// optimizer holds the state of one call of Optimize. It rebuilds nodes instead of modifying them.
type optimizer struct {
	*plan.Builder
	logical plan.Logical
	binder  Binder
	// reordered and orderedCTEs are described in input_order.go.
	reordered   map[plan.Node]bool
	orderedCTEs map[*plan.CTE]bool
	options     Options
	// joined maps each decorrelated subquery to the expression that replaces it. A subquery can occur several times,
	// for example as the operand of BETWEEN.
	joined map[*plan.Subquery]plan.Scalar
	// joinedColumns are the columns of those subqueries. A copy of one that reads other outer columns, such as a
	// view's column for the old and the new row, has the same ones, and so must not be joined too.
	joinedColumns plan.ColumnSet
	// normalized caches the normalized query of each subquery.
	normalized map[*plan.Subquery]plan.Node
	// inCorrelated is set while the query of a correlated subquery is being normalized.
	inCorrelated bool
	// planned caches the planned form of each subquery that remains a subplan.
	planned map[*plan.Subquery]*plan.Subquery
	// equals has the columns that any inner join of the statement equates. See equalAmong for those of one node.
	equals  equalColumns
	exposed *exposure
	// statistics has an entry for each scanned table that has statistics.
	statistics  map[catalog.ID]*statistics.Table
	expressions []analyzedExpression
	// cteRows has the estimated row count of each CTE that has been planned, and workRows that of each WorkScan.
	cteRows  map[*plan.CTE]float64
	workRows map[*plan.WorkTable]float64
	// hierarchySizes caches the results of hierarchySize.
	hierarchySizes map[catalog.ID]float64
	// assumed holds the estimates that depend on parameters, and ofOneRow the columns of the scans that find one row.
	assumed  []assumedRows
	ofOneRow plan.ColumnSet
	// unmatched identifies the elements of plan.Assumptions.Unmatched.
	unmatched []unmatchedIndex
	// replanning is the current nesting depth of addParameterizedJoin, which maxReplanning limits.
	replanning int
	// joiningNearest is set while joinNearestFirst plans a join again, which it must not do recursively.
	joiningNearest bool
	// derivedSelectivity maps an OR over several tables to the selectivity of the single-table conditions that were
	// derived from it, so that it is not counted twice. See deriveFromOr.
	derivedSelectivity map[*plan.Or]float64
	// closedClass maps an equality to the number of its equivalence class if closeEqualities has given that class a
	// condition for each pair of its columns. Only then may a join omit some. closedClasses is the last such number.
	closedClass   map[plan.Scalar]int
	closedClasses int
	// expressionOrders holds the order of each projection that addExpressionOrders has planned. It may refer to the
	// projection's items as well as to the columns of its input.
	expressionOrders map[*plan.Project][]plan.OrderKey
	// sampled caches the results of sampledSelectivity, and equalPairs those of statistics.EqualPairs.
	sampled    map[plan.Scalar]float64
	equalPairs map[[2]*statistics.Column]float64
	// hints is nil if the statement has none. shapes caches the results of shapeOf.
	hints  *hinting
	shapes map[plan.Node]*shape
	// hasDeepOffset is set once bestForLimit has met a deep OFFSET.
	hasDeepOffset bool
	// plansMember is set by OptimizeMember.
	plansMember bool
}
