package parser

import (
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/boolean"
)

// Statement is one parsed statement and its location in the query string.
type Statement struct {
	AST Node
	// Text is the statement's own text, without the semicolon.
	Text string
	// Offset is the byte offset of Text in the query string.
	Offset int
	// Parameters is the highest $n.
	Parameters int
	// AsOf is the operand of a query's AS OF SYSTEM TIME clause, which is a Cairn extension. The query's table
	// references have it too, for use in a transaction of another time. AsOfWithoutTables is set if there are none.
	AsOf              Expression
	AsOfWithoutTables bool
	// Notices describe clauses that were accepted but have no effect. The client receives them on every execution.
	Notices []string
	// LongNames has the identifiers that PostgreSQL's grammar has truncated.
	LongNames []string
	// Diagnostic is set for a statement such as SHOW WARNINGS, which must not clear the previous statement's warnings.
	Diagnostic bool
}

// Character converts a byte offset in the query string to the position that error responses carry, which counts
// characters from 1. It returns zero for NoPosition.
func Character(text string, p Position) int32 {
	if p < 0 || int(p) > len(text) {
		return 0
	}
	return int32(utf8.RuneCountInString(text[:p])) + 1
}

// Characters is Character for many positions. It counts from the previous one, so that a pass over a text takes linear
// time. Its zero value is ready for use.
type Characters struct {
	text   string
	at     Position
	before int32 // the number of characters before at
}

// At returns Character(text, p).
func (c *Characters) At(text string, p Position) int32 {
	if p < 0 || int(p) > len(text) {
		return 0
	}
	if c.text != text || p < c.at-p {
		*c = Characters{text: text}
	}
	if c.at <= p {
		c.before += int32(utf8.RuneCountInString(text[c.at:p]))
	} else {
		c.before -= int32(utf8.RuneCountInString(text[p:c.at]))
	}
	c.at = p
	return c.before + 1
}

// Node is the syntax tree of a statement.
type Node interface{ statement() }

// Query is a statement that returns rows without modifying data: *Select, *SetOperation or *Values.
type Query interface {
	Node
	query()
}

// TableName is a relation's name as written.
type TableName struct {
	Position Position
	Database string
	Schema   string
	Name     string
	Only     bool // ONLY name
	// MySQL is set if a temporary table counts as part of the database for which it was created; see catalog.Name.
	MySQL bool
}

// Alias is a table alias with optional column aliases.
type Alias struct {
	Name    string
	Columns []string
}

// Explain is EXPLAIN.
type Explain struct {
	Statement Node
	Options   []Option
}

// Option is a name with a value, as in WITH (…) and EXPLAIN (…).
type Option struct {
	Position  Position
	Namespace string
	Name      string
	// Value is the string, number or name as written, or "" if there is none.
	Value    string
	HasValue bool
	// List is set where the value is a list of names or values.
	List []string
	// Star is set if the value is *.
	Star bool
}

// Boolean returns the value of an option that is true when it is given without one. The error is 42601.
func (o Option) Boolean() (bool, error) {
	if !o.HasValue {
		return true, nil
	}
	return boolean.ParseOption(o.Name, o.Value)
}

// TransactionKind is the kind of a transaction control statement.
type TransactionKind uint8

// The transaction statements.
const (
	Begin TransactionKind = iota
	Commit
	Rollback
	Savepoint
	Release
	RollbackTo
	PrepareTransaction
	CommitPrepared
	RollbackPrepared
)

// Transaction is BEGIN, COMMIT, ROLLBACK, SAVEPOINT …
type Transaction struct {
	Kind  TransactionKind
	Name  string // of the savepoint or the prepared transaction
	Modes TransactionModes
	Start bool // written START TRANSACTION
	Chain bool
}

// TransactionModes are the modes of BEGIN and SET TRANSACTION, as written.
type TransactionModes struct {
	Isolation  string // "serializable", …; "" if not given
	ReadOnly   *bool
	Deferrable *bool
	AsOf       Expression // AS OF SYSTEM TIME, an extension
}

// Set is SET and RESET.
type Set struct {
	Name string // in lower case; empty if All is set
	// Values are the values as written. There are none if ToDefault is set.
	Values    []Expression
	ToDefault bool
	// FromCurrent is set for SET name FROM CURRENT, which has no Values either.
	FromCurrent bool
	Local       bool
	Reset       bool // RESET name, or RESET ALL if All is set
	All         bool
	// Modes is set for SET TRANSACTION and SET SESSION CHARACTERISTICS.
	Modes   *TransactionModes
	Session bool // SESSION CHARACTERISTICS
	// Snapshot is the identifier of SET TRANSACTION SNAPSHOT, and nil in other statements.
	Snapshot *string
}

// Show is SHOW.
type Show struct{ Name string }

// Prepare is PREPARE.
type Prepare struct {
	Name  string
	Types []*TypeName
	Query Node
	// Replace allows the statement to replace a prepared statement of the same name.
	Replace bool
	// KeepsSearchPath is set if the statement must not follow a later change of the search path.
	KeepsSearchPath bool
}

// Execute is EXECUTE.
type Execute struct {
	Name      string
	Arguments []Expression
}

// Deallocate is DEALLOCATE; Name is "" for ALL.
type Deallocate struct{ Name string }

// Discard is DISCARD.
type Discard struct{ Target string } // all, plans, sequences, temporary

// DeclareCursor is DECLARE CURSOR.
type DeclareCursor struct {
	Name                    string
	Binary, Hold            bool
	Scroll, NoScroll        bool
	Insensitive, Asensitive bool
	Query                   Query
}

// Fetch is FETCH or MOVE.
type Fetch struct {
	Cursor    string
	Move      bool
	Direction FetchDirection
	Count     int64 // math.MaxInt64 for ALL
}

// FetchDirection is a Fetch's direction.
type FetchDirection uint8

// The directions of FETCH and MOVE.
const (
	FetchForward FetchDirection = iota
	FetchBackward
	FetchAbsolute
	FetchRelative
)

// CloseCursor is CLOSE; Name is "" for ALL.
type CloseCursor struct{ Name string }

// Copy is COPY.
type Copy struct {
	Table   *TableName // nil if Query is set
	Columns []string
	Query   Node
	From    bool
	File    string // a file or program on the server; "" for STDIN and STDOUT
	Program bool
	Options []Option
	Where   Expression
}

// Vacuum is VACUUM or ANALYZE.
type Vacuum struct {
	Analyze bool // ANALYZE rather than VACUUM
	// AlsoAnalyze is the option ANALYZE of VACUUM.
	AlsoAnalyze bool
	SkipLocked  bool
	// SkipIndexes is the option INDEX_CLEANUP OFF.
	SkipIndexes bool
	// SkipMain is PROCESS_MAIN OFF, and SkipTables is ONLY_DATABASE_STATS.
	SkipMain, SkipTables bool
	// BufferLimit is the value of BUFFER_USAGE_LIMIT, or "".
	BufferLimit string
	Tables      []VacuumTable
}

// VacuumTable is a table of a Vacuum.
type VacuumTable struct {
	Table   TableName
	Columns []string
}

// Maintenance is a statement for which Cairn has no work to do: CHECKPOINT, or an ALTER TABLE without effect. Tag is
// its command tag.
type Maintenance struct {
	Tag    string
	Tables []TableName
}

// Cluster is CLUSTER.
type Cluster struct {
	Table *TableName // nil for all tables
	Index string     // "" for the index that was used before
}

// Reindex is REINDEX.
type Reindex struct {
	// Kind is ObjectIndex, ObjectTable, ObjectSchema or ObjectDatabase. For the last two, only Name.Name is set.
	Kind ObjectKind
	Name TableName
	// System restricts ObjectDatabase to the system catalogs.
	System                bool
	Concurrently, Verbose bool
	Tablespace            string
}

// Listen is LISTEN, NOTIFY and UNLISTEN.
type Listen struct {
	Kind    string // listen, notify, unlisten
	Channel string // "" for all
	Payload string
}

// LockTable is LOCK TABLE.
type LockTable struct {
	Tables []TableName
	Mode   int
	NoWait bool
}

// Do is an anonymous code block.
type Do struct{ Language, Body string }

// CallProcedure is CALL.
type CallProcedure struct{ Call *Call }

// SetConstraints is SET CONSTRAINTS.
type SetConstraints struct {
	Names    []TableName // empty for ALL
	Deferred bool
}

func (*Explain) statement()        {}
func (*Transaction) statement()    {}
func (*Set) statement()            {}
func (*Show) statement()           {}
func (*Prepare) statement()        {}
func (*Execute) statement()        {}
func (*Deallocate) statement()     {}
func (*Discard) statement()        {}
func (*DeclareCursor) statement()  {}
func (*Fetch) statement()          {}
func (*CloseCursor) statement()    {}
func (*Copy) statement()           {}
func (*Vacuum) statement()         {}
func (*Maintenance) statement()    {}
func (*Cluster) statement()        {}
func (*Reindex) statement()        {}
func (*Listen) statement()         {}
func (*LockTable) statement()      {}
func (*Do) statement()             {}
func (*CallProcedure) statement()  {}
func (*SetConstraints) statement() {}
