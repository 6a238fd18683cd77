package catalog

import (
	"context"
	"strconv"

	"github.com/cairndb/cairn/sql/types"
)

// VirtualTable makes the rows of a virtual table, which always are those that
// the running transaction would see.
type VirtualTable struct {
	// Lookups are the columns by which Rows can find rows quicker than by
	// making them all; the executor passes equality constraints on these.
	Lookups []ColumnID
	// Rows calls emit for each row, with one datum for each column in order;
	// emit must not keep the slice. Rows that don't meet the constraints may be
	// emitted, too: the caller still filters.
	Rows func(ctx context.Context, env *VirtualEnv, constraints []VirtualConstraint,
		emit func(row []types.Datum) error) error
}

// VirtualConstraint restricts a column to one of some values.
type VirtualConstraint struct {
	Column ColumnID
	Values []types.Datum
}

// VirtualEnv is what virtual tables are made from.
type VirtualEnv struct {
	Resolver Resolver
	// Session tells of the sessions and settings; nil in tests.
	Session SessionState
}

// SessionState is what virtual tables show of the running server. The session
// layer implements it.
type SessionState interface {
	// Rights returns the rights of the current user.
	Rights(context.Context) (*Rights, error)
	// Settings are the rows of pg_settings.
	Settings() []Setting
	// Activity are the rows of pg_stat_activity, of all nodes that answer.
	Activity(context.Context) []Activity
	// Locks are the rows of pg_locks, likewise.
	Locks(context.Context) []Lock
	// Cursors and PreparedStatements are the rows of pg_cursors and
	// pg_prepared_statements.
	Cursors() []Cursor
	PreparedStatements() []PreparedStatement
	// ShownSequenceValue is pg_sequences.last_value. It is NULL if no value has been taken, or if the user may neither
	// read nor use the sequence.
	ShownSequenceValue(context.Context, *Sequence) (types.Datum, error)
	// Expression is pg_get_expr.
	Expression(ctx context.Context, stored string, relation types.OID, pretty bool) (string, bool, error)
	// IsUpdatable reports whether a view is automatically updatable.
	IsUpdatable(context.Context, *View) (bool, error)
	// PrimaryKeysUsed returns the tables whose primary keys make the GROUP BY of a stored query valid.
	PrimaryKeysUsed(ctx context.Context, query string) ([]ID, error)
}

// Cursor is an open cursor or a portal that the client has bound.
type Cursor struct {
	Name, Statement          string
	Hold, Binary, Scrollable bool
	Created                  int64 // a timestamptz
}

// PreparedStatement is a statement of PREPARE or of the extended protocol.
type PreparedStatement struct {
	Name, Statement string
	Prepared        int64 // a timestamptz
	Parameters      []types.OID
	FromSQL         bool
	// GenericPlans and CustomPlans count the executions with the cached plan and with one for the parameters' values.
	GenericPlans, CustomPlans int64
}

// Setting is a run-time parameter.
type Setting struct {
	Name, Value, Unit, Category, Description, Context, VarType, Source, Default string
}

// Activity is a session.
type Activity struct {
	PID             int32
	Database        string
	User            string
	ApplicationName string
	ClientAddress   string
	ClientPort      int32
	State           string
	Query           string
	BackendStart    int64 // timestamptz, as in types
	QueryStart      int64
	XactStart       int64 // MinInt64: none
	StateChange     int64
	// Transaction names the one that is open, or with Ended the last one; "" for
	// none.
	Transaction string
	Ended       bool
	// WaitEventType and WaitEvent say what the session waits for; "": nothing.
	WaitEventType, WaitEvent string
	// Claims names the transaction that holds the advisory locks, "" for none.
	Claims   string         `json:",omitempty"`
	Advisory []AdvisoryLock `json:",omitempty"`
	// Tables are the locks on tables, Wanted the one that was asked for last.
	Tables []TableUse `json:",omitempty"`
	Wanted TableUse
}

// AdvisoryLock is an advisory lock that a session holds.
type AdvisoryLock struct {
	Database ID
	Form     byte // objsubid: 1 named by a bigint, 2 by two integers
	Number   int64
	Shared   bool
}

// Lock is a row of pg_locks.
type Lock struct {
	Type        string // transactionid, virtualxid, relation, tuple or advisory
	Database    string
	Relation    ID     // of relation and tuple
	Page, Tuple int64  // of tuple: a hash of the key, as there are neither
	Virtual     string // of virtualxid
	Transaction string // of transactionid: as in Activity
	PID         int32  // who holds it or waits for it
	Mode        string
	Advisory    AdvisoryLock
	Granted     bool
	WaitStart   int64 // timestamptz, MinInt64: does not wait
}

// TransactionNumber is the xid that stands for a transaction in pg_locks and
// pg_stat_activity: transactions have no numbers but random names.
func TransactionNumber(name string) int64 {
	n, err := strconv.ParseUint(name[:min(len(name), 8)], 16, 32)
	if err != nil || n < 3 {
		return 3 // the first normal one in PostgreSQL
	}
	return int64(n)
}
