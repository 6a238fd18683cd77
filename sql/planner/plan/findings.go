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
}

// Outcome says what became of a corrected plan in one execution.
type Outcome uint8

const (
	// Completed means that it has yielded the result. That is also the Outcome of any other plan.
	Completed Outcome = iota
	// Unneeded means that the original plan has done so within Findings.Lead.
	Unneeded
	// Abandoned means that it has given way to Findings.Fallback.
	Abandoned
)

// RelationSet has bit n set for the RelationID n. It omits those above 63.
type RelationSet uint64

// AccessKey identifies a way to read a table, in any plan of one statement.
type AccessKey struct {
	Table catalog.ID
	// Whole is set if all of the index is read. Index is 0 for a search of inverted indexes. Together with Whole, 0
	// stands for any index.
	Index catalog.IndexID
	Whole bool
	// Outer has the relations whose rows are looked up, for a lookup join.
	Outer RelationSet
}

// Findings are what executions have shown a statement's estimates to miss, and how far that is trusted. The optimizer
// makes a corrected plan from them. Nil and empty findings yield the original plan. They are immutable.
type Findings struct {
	// Rows has the number of rows that a scan or a join has yielded at least.
	Rows map[RelationSet]float64
	// Costs has the cost of one run of each access that made up much of an execution's reads.
	Costs map[AccessKey]float64
	// EarlyMatches supposes that the rows which a LIMIT needs are among the first that a scan finds.
	EarlyMatches bool
	// Guess is set if the findings are a supposition that only running their plan can test.
	Guess bool

	// Budget is the work after which the plan gives way to that of Fallback, if it can be abandoned.
	Budget   int64
	Fallback *Findings
	// Lead is 0, or the work that the original plan may do before the corrected one begins.
	Lead int64
}

// IsEmpty reports whether the findings, which may be nil, change no estimate.
func (f *Findings) IsEmpty() bool {
	return f == nil || (len(f.Rows)+len(f.Costs) == 0 && !f.EarlyMatches)
}

// With returns the findings of f and other, which take precedence, without a Budget or a Lead. Either may be nil.
func (f *Findings) With(other *Findings) *Findings {
	both := &Findings{Rows: map[RelationSet]float64{}, Costs: map[AccessKey]float64{}}
	for _, one := range []*Findings{f, other} {
		if one != nil {
			maps.Copy(both.Rows, one.Rows)
			maps.Copy(both.Costs, one.Costs)
			both.EarlyMatches, both.Guess = both.EarlyMatches || one.EarlyMatches, both.Guess || one.Guess
		}
	}
	return both
}

// Within returns the same findings with another Budget and Fallback.
func (f *Findings) Within(budget int64, fallback *Findings) *Findings {
	c := f.With(nil)
	c.Budget, c.Fallback = budget, fallback
	return c
}

// After returns the same findings with another Lead.
func (f *Findings) After(lead int64) *Findings {
	c := *f
	c.Lead = lead
	return &c
}
