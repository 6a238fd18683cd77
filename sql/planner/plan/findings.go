package plan

import (
	"maps"

	"github.com/cairndb/cairn/sql/catalog"
)

// Observed holds what a node has done in one execution. Rows is its output in all Loops, and Pairs is the number of
// rows and index entries that it has read itself. Work is the cost of those reads, in rows of a scan.
type Observed struct {
	Node                     Node
	Rows, Loops, Pairs, Work int64
	// Ended is set if the last loop has yielded all of its rows.
	Ended bool
}

// RelationSet has bit n set for the RelationID n. It omits those above 63.
type RelationSet uint64

// AccessKey identifies a way to read a table, in any plan of one statement.
type AccessKey struct {
	Table catalog.ID
	// Index is 0 for a search of inverted indexes. Whole is set if all of the index is read.
	Index catalog.IndexID
	Whole bool
	// Outer has the relations whose rows are looked up, for a lookup join.
	Outer RelationSet
}

// Findings are what executions have shown a statement's estimates to miss. The optimizer makes a corrected plan from
// them. They are immutable.
type Findings struct {
	// Rows has the number of rows that a scan or a join has yielded at least.
	Rows map[RelationSet]float64
	// Costs has the cost of one run of each access that made up much of an execution's reads.
	Costs map[AccessKey]float64
	// Budget is the work after which a corrected plan that is on trial gives way to the original, or 0.
	Budget int64
}

// WithBudget returns the same findings with another Budget.
func (f *Findings) WithBudget(budget int64) *Findings {
	return &Findings{Rows: f.Rows, Costs: f.Costs, Budget: budget}
}

// With returns the findings of f and other, without a Budget. Those of other take precedence.
func (f *Findings) With(other *Findings) *Findings {
	both := &Findings{Rows: map[RelationSet]float64{}, Costs: map[AccessKey]float64{}}
	for _, one := range []*Findings{f, other} {
		maps.Copy(both.Rows, one.Rows)
		maps.Copy(both.Costs, one.Costs)
	}
	return both
}
