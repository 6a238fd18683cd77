package exec

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// fragmentVersion is the version of the encoding of fragments and their results. A node that receives another version
// returns plain rows, so that mixed-version clusters work. Increment it for every change, even a new field, because an
// older node would ignore that field.
const fragmentVersion = 3

// fragment is the wire form of the part of a plan that leaseholders run on the rows of a Scan. It depends on nothing
// but those rows: it uses no settings, no user-defined types and only immutable functions. Parameters, outer columns
// and other expressions that are constant in an execution are replaced by their values.
type fragment struct {
	Version int        `json:"version"`
	Table   catalog.ID `json:"table"`
	// Columns are the table columns that are read or belong to a key, reduced to the fields that decoding needs.
	Columns      []catalog.Column   `json:"columns"`
	Primary      catalog.Index      `json:"primary"`
	Index        catalog.Index      `json:"index"`
	Reads        []plan.TableColumn `json:"reads"`
	Filter       []*expression      `json:"filter,omitempty"`
	BloomFilters []bloomFilter      `json:"sieves,omitempty"`
	// If Aggregated is set, the scan's rows pass through Operators in order, and are then grouped by the columns
	// GroupBy to compute the partial aggregates in Partials.
	Operators  []fragmentOperator `json:"stages,omitempty"`
	Aggregated bool               `json:"aggregated,omitempty"`
	GroupBy    []plan.ColumnID    `json:"groupBy,omitempty"`
	Partials   []partial          `json:"partials,omitempty"`
}

// partial is the wire form of one partial aggregate (a plan.AggregateItem). It carries no column ID. The leaseholder
// numbers the partial aggregates -1, -2 and so on, which cannot collide with the plan's positive IDs.
type partial struct {
	Function  *overload       `json:"function"`
	Arguments []plan.ColumnID `json:"arguments,omitempty"`
	Filter    plan.ColumnID   `json:"filter,omitempty"`
}

// expression is the wire form of a plan.Scalar.
type expression struct {
	Is        form                `json:"is"`
	Arguments []*expression       `json:"arguments,omitempty"`
	Column    plan.ColumnID       `json:"column,omitempty"`
	Type      *catalog.StoredType `json:"type,omitempty"`
	Value     []byte              `json:"value,omitempty"` // encoded by rowenc.AppendValue
	Null      bool                `json:"null,omitempty"`
	Function  *overload           `json:"function,omitempty"`
	Truth     plan.Truth          `json:"truth,omitempty"`
	// Flag holds the one boolean field that some expression types have: Negated (as in IS NOT NULL), Least (LEAST
	// instead of GREATEST) or All (ALL instead of ANY).
	Flag bool `json:"flag,omitempty"`
}

// form identifies the Scalar type of an expression. Renumbering requires a new fragmentVersion.
type form uint8

const (
	constantForm form = iota
	columnForm
	callForm
	castForm
	andForm
	orForm
	notForm
	isNullForm
	isTruthForm
	distinctForm
	caseForm // arguments: condition, result, …, and the ELSE result if their number is odd
	coalesceForm
	extremumForm
	inListForm
	anyAllForm
)

// overload is the wire form of a types.Bound.
type overload struct {
	OID       types.OID            `json:"oid"`
	Operator  bool                 `json:"operator,omitempty"`
	Arguments []catalog.StoredType `json:"arguments"`
}
