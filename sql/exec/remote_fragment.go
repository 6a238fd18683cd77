package exec

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// fragmentVersion is the version of the encoding of fragments, stages and their results. A node that receives another
// version returns plain rows or refuses the stage, so that mixed-version clusters work. Increment it for every change,
// even a new field, because an older node would ignore that field.
const fragmentVersion = 6

// fragment is the wire form of the part of a plan that leaseholders run on the rows of a Scan. It depends on nothing
// but those rows: it uses no settings, no user-defined types and only immutable functions. Parameters, outer columns
// and other expressions that are constant in an execution are replaced by their values.
type fragment struct {
	Version int `json:"version"`
	indexRead
	Filter       []*expression `json:"filter,omitempty"`
	BloomFilters []bloomFilter `json:"bloomFilters,omitempty"`
}

// maxBloomFilterBytes limits the Bloom filters of a fragment, which is sent with the request for every page.
const maxBloomFilterBytes = pageBytes / 64

// indexRead is the wire form of an index and of the columns that a plan node reads from it.
type indexRead struct {
	Table catalog.ID `json:"table"`
	// Database and Tenant are as in catalog.Table.
	Database catalog.ID       `json:"database,omitempty"`
	Tenant   catalog.ColumnID `json:"tenant,omitempty"`
	// Columns are the table columns that are read or belong to a key, reduced to the fields that decoding needs.
	Columns []catalog.Column   `json:"columns"`
	Primary catalog.Index      `json:"primary"`
	Index   catalog.Index      `json:"index"`
	Reads   []plan.TableColumn `json:"reads"`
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
	letForm // arguments: the value of Column, and the body
	nullIfForm
)

// overload is the wire form of a types.Bound.
type overload struct {
	OID       types.OID            `json:"oid"`
	Operator  bool                 `json:"operator,omitempty"`
	Arguments []catalog.StoredType `json:"arguments"`
	// Result is the type text with the collation of the result, which may not follow from the arguments.
	Result catalog.StoredType `json:"result"`
}
