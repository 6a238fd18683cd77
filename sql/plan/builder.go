package plan

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Builder is the state that the binder and the optimizer share while they build one plan: its columns and the limits
// on the work. It is used by one goroutine.
type Builder struct {
	Limits
	// Metadata describes the columns allocated so far, indexed by ColumnID - 1.
	Metadata []ColumnMetadata
}

// NewColumn allocates a column. The name is used only by EXPLAIN and in error messages.
func (b *Builder) NewColumn(name string, t *types.T) ColumnID {
	b.Charge(ColumnBytes)
	b.Metadata = append(b.Metadata, ColumnMetadata{Name: name, Type: t.WithCollation(t.Collation, false)})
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
	// TargetPositions maps columns to their positions in their select lists, starting at 1, for the queries that
	// evaluate some targets after sorting. It keeps volatile targets in their written order.
	TargetPositions map[ColumnID]int
	// HasBarriersInScans reports whether any Limit has InScan set.
	HasBarriersInScans bool
}
