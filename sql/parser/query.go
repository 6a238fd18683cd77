package parser

// With is a WITH clause.
type With struct {
	Position  Position
	Recursive bool
	CTEs      []*CTE
}

// CTE is a common table expression: one entry of a WITH clause.
type CTE struct {
	Position     Position
	Name         string
	Columns      []string
	Query        Node         // a Query, or *Insert, *Update, *Delete, *Merge
	Materialized Materialized // the [NOT] MATERIALIZED hint
	Search       *Search      // nil if absent
	Cycle        *Cycle       // nil if absent
}

// Search is SEARCH DEPTH|BREADTH FIRST BY Columns SET Sequence.
type Search struct {
	Position Position
	Breadth  bool
	Columns  []string
	Sequence string
}

// Cycle is CYCLE Columns SET Mark [TO Value DEFAULT Default] USING Path.
type Cycle struct {
	Position       Position
	Columns        []string
	Mark           string
	Value, Default Expression
	Path           string
}

// Materialized is [NOT] MATERIALIZED.
type Materialized uint8

// The materialization hints of a CTE.
const (
	MaterializeDefault Materialized = iota
	MaterializeAlways
	MaterializeNever
)

// Select is one SELECT without set operations.
type Select struct {
	// ReturningOf is the target of a statement, if the query stands for its RETURNING list. It provides old and new.
	ReturningOf *TableName
	Position    Position
	With        *With
	Distinct    bool
	DistinctOn  []Expression
	Targets     []Target
	From        []TableExpression
	Where       Expression
	GroupBy     []Expression
	// GroupByDistinct is GROUP BY DISTINCT.
	GroupByDistinct bool
	Having          Expression
	Windows         []*Window
	Tail
	// MySQLSemantics selects MySQL's rules for SELECT; see dialect_nodes.go.
	MySQLSemantics bool
	// AnyValues allows any ungrouped column in a grouped query, and takes its value from an arbitrary row of the group.
	AnyValues bool
}

// Tail holds the clauses that may follow any query.
type Tail struct {
	OrderBy  []OrderItem
	Limit    Expression
	Offset   Expression
	WithTies bool
	Locks    []Lock
}

// SetOperation is Left UNION|INTERSECT|EXCEPT [ALL] Right.
type SetOperation struct {
	Position    Position
	With        *With
	Operator    SetOperator
	All         bool
	Left, Right Query
	Tail
	LooseCoercion bool
}

// SetOperator is the operator of a SetOperation.
type SetOperator uint8

// The set operators.
const (
	Union SetOperator = iota
	Intersect
	Except
)

// Values is VALUES (…), (…).
type Values struct {
	Position Position
	With     *With
	Rows     [][]Expression
	Tail
	LooseCoercion bool
}

// Target is an item of a select list or RETURNING list.
type Target struct {
	Position   Position
	Expression Expression
	Alias      string // "" if none is written
	// Label is the column name that the client sees, if that differs from the name by which the query refers to it.
	Label string
}

// OrderItem is an item of ORDER BY.
type OrderItem struct {
	Expression Expression
	Descending bool
	// NullsFirst is as written, or PostgreSQL's default for the direction.
	NullsFirst bool
	Using      string // ORDER BY x USING op
	// UsingPosition is the position of the USING operator.
	UsingPosition Position
	// EnumOrder sorts an ENUM column by the order of its members instead of alphabetically.
	EnumOrder bool
}

// Lock is FOR UPDATE|NO KEY UPDATE|SHARE|KEY SHARE [OF …] [NOWAIT|SKIP LOCKED].
type Lock struct {
	Strength LockStrength
	Of       []*TableName
	Wait     LockWait
}

// LockStrength is a Lock's strength.
type LockStrength uint8

// The row lock strengths, from weakest to strongest.
const (
	ForKeyShare LockStrength = iota
	ForShare
	ForNoKeyUpdate
	ForUpdate
)

// LockWait is the wait policy for a row that another transaction has locked.
type LockWait uint8

// The wait policies: the default, NOWAIT and SKIP LOCKED.
const (
	LockBlock LockWait = iota
	LockNoWait
	LockSkip
)

// TableExpression is an item of FROM.
type TableExpression interface{ tableExpression() }

// TableReference is a relation in FROM.
type TableReference struct {
	TableName
	Alias *Alias
	// Sample is TABLESAMPLE, nil if none.
	Sample *TableSample
	Hints  []IndexHint
	// IsTarget is set if the query stands for a part of a statement that modifies the relation, or for the condition of
	// one of its policies or triggers.
	IsTarget bool
	// AsOf is the time at which the relation is read, or nil.
	AsOf *SystemTime
	// Copied is set for the table of COPY TO, which omits generated columns and the rows of inheritance children.
	Copied bool
}

// SystemTime is a clause FOR SYSTEM_TIME AS OF or AS OF SYSTEM TIME. The references to which it applies share it.
type SystemTime struct {
	Position Position
	Operand  Expression
	// The clause applies to the references from Begin to before End that have no other. OfQuery is set if it may be
	// meant for a whole query.
	Begin, End Position
	OfQuery    bool
}

// TableSample is TABLESAMPLE Method (Arguments) [REPEATABLE (Seed)].
type TableSample struct {
	Position  Position
	Method    []string
	Arguments []Expression
	Seed      Expression
}

// SubqueryReference is (query) AS alias in FROM.
type SubqueryReference struct {
	Query   Query
	Alias   *Alias
	Lateral bool
	// OneColumn makes it an error for Query to have several columns, as in JSON_ARRAY(query).
	OneColumn bool
}

// FunctionReference is a function in FROM, or several in ROWS FROM.
type FunctionReference struct {
	Position   Position
	Functions  []FunctionItem
	RowsFrom   bool
	Ordinality bool
	Alias      *Alias
	Lateral    bool
	// Columns is the column definition list of a function that returns record.
	Columns []ColumnDefinitionItem
}

// XMLTable is XMLTABLE.
type XMLTable struct {
	Namespaces     []Target // the alias is the prefix
	Rows, Document Expression
	Columns        []XMLTableColumn
	Alias          *Alias
	Lateral        bool
}

// XMLTableColumn is a column of XMLTABLE. Type is nil for FOR ORDINALITY. Path and Default may be nil.
type XMLTableColumn struct {
	Name          string
	Type          *TypeName
	Path, Default Expression
	NotNull       bool
}

// FunctionItem is one function of a FunctionReference.
type FunctionItem struct {
	Call    Expression
	Columns []ColumnDefinitionItem
}

// ColumnDefinitionItem is one "name type" entry of a column definition list.
type ColumnDefinitionItem struct {
	Position Position
	Name     string
	Type     *TypeName
}

// Join is a JOIN.
type Join struct {
	Position      Position
	Kind          JoinKind
	Natural       bool
	Left, Right   TableExpression
	Using         []string
	UsingAlias    string
	On            Expression // nil for CROSS JOIN
	Alias         *Alias
	LooseCoercion bool
}

// JoinKind is the kind of a Join.
type JoinKind uint8

// The kinds of joins. A CROSS JOIN is an InnerJoin without On.
const (
	InnerJoin JoinKind = iota
	LeftJoin
	RightJoin
	FullJoin
)

func (*Select) statement()                  {}
func (*SetOperation) statement()            {}
func (*Values) statement()                  {}
func (*Select) query()                      {}
func (*SetOperation) query()                {}
func (*Values) query()                      {}
func (*TableReference) tableExpression()    {}
func (*SubqueryReference) tableExpression() {}
func (*FunctionReference) tableExpression() {}
func (*XMLTable) tableExpression()          {}
func (*Join) tableExpression()              {}
