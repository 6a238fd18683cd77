package opt

import (
	"maps"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/statistics"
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
}

// Options are the inputs of the optimizer other than the statement.
type Options struct {
	// Resolver provides table statistics.
	Resolver catalog.Resolver
	// Disabled are the methods to avoid wherever there is an alternative.
	Disabled plan.Methods
	// Values are the expected values of the parameters, if they are known. They affect only the estimates: the plan is
	// correct for all other values too.
	Values []types.Datum
}

// Optimize sets the Root of logical.Plan to the cheapest plan that it finds for a bound statement. It returns the error
// of reading statistics, or that of a constant expression which cannot be evaluated. It panics if it exceeds one of the
// plan.Limits, so it must run before their End.
func Optimize(logical plan.Logical, binder Binder, options Options) error {
	o := &optimizer{Builder: logical.Builder, logical: logical, binder: binder, options: options}
	if err := o.readStatistics(); err != nil {
		return err
	}
	// The copy omits the errors of expressions that the rewrites themselves put together.
	foldErrors := maps.Clone(logical.FoldErrors)
	if logical.HasBarriersInScans {
		o.exposed = exposureOf(logical.Root)
	}
	var wanted plan.ColumnSet
	for _, column := range logical.Plan.Columns {
		wanted.Add(column.ID)
	}
	root := o.normalize(logical.Root)
	root = o.push(root, nil)
	root = o.prune(root, wanted)
	if err := failureIn(root, foldErrors); err != nil {
		return err
	}
	logical.Plan.Root = o.best(o.groupOf(root), everything)
	logical.Plan.ParameterSensitive = o.varies
	return nil
}

// optimizer turns what the binder made into a plan:
//
//	normalize   common tables in place, subqueries to joins
//	push        conditions down to where they can be checked first
//	prune       columns that nobody needs
//	best        indexes, orders, join orders and methods, by cost, in the memo
//
// Nodes are rebuilt rather than changed, except for CommonTables.
type optimizer struct {
	*plan.Builder
	logical plan.Logical
	binder  Binder
	options Options
	// joined are the subqueries that became joins, with what stands for them:
	// one may be used several times (BETWEEN).
	joined map[*plan.Subquery]plan.Scalar
	// normalized are the queries of subqueries that were looked at.
	normalized map[*plan.Subquery]plan.Node
	// planned are subqueries that were planned, and what became of them.
	planned map[*plan.Subquery]*plan.Subquery
	equals  equalColumns
	exposed *exposure
	// statistics are of the tables that the statement reads, where there are any.
	statistics map[catalog.ID]*statistics.Table
	varies     bool // see Plan.Varies
	replanning int  // see maxReplanning
	// impliedShares are the shares of pairs of rows that are left for an OR by what was
	// derived from it for single tables.
	impliedShares map[*plan.Or]float64
}
