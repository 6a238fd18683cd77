package plan

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Plan is a statement that is ready to run.
type Plan struct {
	// Bytes is the estimated memory size of the plan.
	Bytes int64
	Root  Node
	Hinting
	// Rewritten is set if rules have turned the statement into others. Root then has no rows, and only describes the
	// result.
	Rewritten *Rewritten
	// Columns are the result columns in order. A statement that returns no rows has none.
	Columns []ResultColumn
	// RowKeys is the number of trailing Columns that a cursor hides from the client. They hold the primary keys of the
	// current row, for WHERE CURRENT OF.
	RowKeys int
	// Parameters are the types of $1, $2, ….
	Parameters []*types.T
	// AutoParameters has one entry for each parameter if literals were replaced by parameters. Otherwise it is empty.
	AutoParameters []AutoParameter
	// ConstantExpressions would have been constant-folded if their literals had not been auto-parameterized. They are
	// evaluated before each execution, because an error in one must fail the statement even if no row reaches it, as it
	// does in PostgreSQL.
	ConstantExpressions []Scalar
	// Metadata describes all columns of the plan, indexed by ColumnID - 1.
	Metadata []ColumnMetadata
	Tag      Tag
	// ReadOnly is true if the statement neither writes nor locks rows.
	ReadOnly bool
	// Rechecks is true for a plan that was made for READ COMMITTED. See LockRows.
	Rechecks bool
	// Changed are the tables whose rows the statement modifies, except through referential actions. Locked are those of
	// its locking clauses.
	Changed, Locked []*catalog.Table
	// Volatile is true if the statement calls a volatile function, so that a retry could have visible effects.
	Volatile bool
	// CallsRoutines is true if the statement calls a user-defined function that was not inlined. Such a function can
	// run statements of its own, and any of them can write, whatever ReadOnly says. CallsVolatileRoutines is true if
	// one of the functions is VOLATILE, so that it sees the rows that the statement has written so far.
	CallsRoutines, CallsVolatileRoutines bool
	// Assumptions say for which values of the parameters the plan may be used.
	Assumptions Assumptions
	// ReadsHistory is true if times were evaluated while the plan was built, so that it serves only one execution.
	// AwaitsValues is true if they depend on parameters without values. The plan then only describes the statement.
	ReadsHistory, AwaitsValues bool
	// Rewrites are those that were applied while the plan was built.
	Rewrites Rewrites
	// Epoch is the catalog's epoch at the time of planning, or 0 if the plan must not be cached.
	Epoch uint64
	// Settings names the session settings, such as the time zone, whose values were used during planning. A cached plan
	// is valid only for the same values.
	Settings []string
	// Literals has the values of the literals that are dates, times or intervals. It must not be modified.
	Literals map[Literal]types.Datum
	// DependsOnLiterals is true if binding would give a different plan for other values of the auto-parameterized
	// literals, so that this plan must not be reused for them.
	DependsOnLiterals bool
	// TriggerFunctions has the versions of functions from which the plan has concluded that a trigger does not need
	// some columns.
	TriggerFunctions map[catalog.ID]*catalog.Function
	// Strict is true if a warning about a value must be raised as an error. See types.Context.Warn.
	Strict bool
}

// Rewritten holds the statements into which rules have turned a statement.
type Rewritten struct {
	// Steps run one after the other, with the same parameters.
	Steps []*Plan
	// Counted is the index of the step whose row count is reported, and Returning is that of the step whose rows are
	// returned. Each is -1 if there is none.
	Counted, Returning int
}

// Statements returns the plans that run: p itself, or those into which rules have turned it.
func (p *Plan) Statements() []*Plan {
	if p.Rewritten != nil {
		return p.Rewritten.Steps
	}
	return []*Plan{p}
}

// Literal is a string literal, with the type as which it was read.
type Literal struct {
	Text   string
	Type   types.OID
	Typmod int32
}

// Tag identifies the kind of statement in the command tag that the client receives.
type Tag uint8

// The tags of planned statements.
const (
	TagSelect Tag = iota
	TagInsert
	TagUpdate
	TagDelete
	TagMerge
)

// ResultColumn is a column of a statement's result.
type ResultColumn struct {
	ID   ColumnID
	Name string
	Type *types.T
	// Table and Attribute are the table ID and the attribute number of the source column, if the result is a plain
	// column reference. Otherwise they are 0.
	Table     catalog.ID
	Attribute int
	// Label is the name reported to the client, if that differs from Name. See parser.Target.
	Label string
	// Original is set if the query defines a table or a view in a dialect whose columns then keep their attributes.
	Original *Original
}

// Original describes the column of a table that a result column copies. Both pointers are nil for a computed value.
type Original struct {
	Table  *catalog.Table
	Column *catalog.Column
	// Padded is set if an outer join or a grouping set can put NULL in its place.
	Padded bool
}

// ColumnMetadata describes a column of a plan, for EXPLAIN and RowDescription.
type ColumnMetadata struct {
	Name string
	Type *types.T
	// Relation is the alias or name by which the query refers to the column's relation, or "" if it has none.
	Relation  string
	Table     catalog.ID
	Attribute catalog.ColumnID
	// Readable is set if the statement may see the column's value in every row of Table, and thus in its statistics.
	Readable bool

	Source *catalog.Table // the descriptor of Table
}

// SetSource records that the column is a column of a table.
func (m *ColumnMetadata) SetSource(t *catalog.Table, column catalog.ColumnID) {
	m.Table, m.Attribute, m.Source = t.ID, column, t
}

// TimeLayout is the format in which plans and errors show an earlier time in UTC.
const TimeLayout = "2006-01-02 15:04:05.999999-07"
