package plan

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Builder is the state that the binder and the optimizer share while they build one plan: its columns and the limits
// on the work. It is used by one goroutine.
type Builder struct {
	Limits
	// Collation is the default collation of the database.
	Collation *types.Collation
	// Metadata describes the columns allocated so far, indexed by ColumnID - 1.
	Metadata []ColumnMetadata
	// Relations are those bound so far, indexed by RelationID - 1.
	Relations []Relation
	// DisabledRewrites must not be applied. AppliedRewrites have been, if only to an alternative that was not chosen.
	DisabledRewrites, AppliedRewrites Rewrites
}

// NewColumn allocates a column. The name is used only by EXPLAIN and in error messages.
func (b *Builder) NewColumn(name string, t *types.T) ColumnID {
	b.Charge(ColumnBytes)
	t = t.WithCollation(t.Collation, false).OrCollation(b.Collation)
	b.Metadata = append(b.Metadata, ColumnMetadata{Name: name, Type: t})
	return ColumnID(len(b.Metadata))
}

// TypeOf returns the type of a column.
func (b *Builder) TypeOf(id ColumnID) *types.T { return b.Metadata[id-1].Type }

// Variable returns a reference to a column.
func (b *Builder) Variable(id ColumnID) *Variable { return &Variable{ID: id, T: b.TypeOf(id)} }

// Logical is a bound statement: the output of the binder and the input of the optimizer.
type Logical struct {
	// Plan has the statement's Tag, Columns and Parameters. The optimizer sets its Root.
	Plan *Plan
	// Root computes the statement as it was written. No indexes, join orders or join methods have been chosen.
	Root Node
	// Builder has allocated the columns of Root.
	Builder *Builder
	// Types is the context in which constant expressions are evaluated.
	Types *types.Context
	// Tables are the tables that the statement scans, for looking up their statistics.
	Tables map[catalog.ID]*catalog.Table
	// FoldErrors maps the constant expressions that failed during constant folding to their errors. The statement fails
	// if the rewrites do not remove such an expression.
	FoldErrors map[Scalar]error
	// TargetPositions maps the columns of select lists to their positions, starting at 1. It covers only queries that
	// compute some select-list items after the sort for ORDER BY. If the optimizer finds that sort unnecessary, it uses
	// the positions to evaluate the items from left to right again.
	TargetPositions map[ColumnID]int
	// HasBarriersInScans is true if any security barrier has Limit.InScan set, so that the optimizer should check
	// whether it can be removed.
	HasBarriersInScans bool
}
