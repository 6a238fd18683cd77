package catalog

import (
	"context"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/types"
)

// VirtualTable generates the rows of a virtual table, as the running transaction sees them.
type VirtualTable struct {
	// Lookups are the columns by which Rows can find rows without generating all of them. The executor passes equality
	// constraints on these columns.
	Lookups []ColumnID
	// Schema is the column with the name or OID of the schema, or 0. A constraint on it is passed as well. It
	// narrows a lookup by name, and by itself limits Rows to the objects of those schemas.
	Schema ColumnID
	// Kind is a column of the type "char", or 0. A constraint on it is passed too, and may save generating some kinds.
	Kind ColumnID
	// IsSmall is set if the cost of all rows does not grow with the number of relations.
	IsSmall bool
	// IsView is set if PostgreSQL implements the relation as a view. It affects only how the catalogs list it.
	IsView bool
	// Query, if not empty, computes the rows from other system tables. The binder expands it like a view's.
	Query string
	// Versions has the table's descriptor for each version of PostgreSQL, or nil where that is the registered one. All
	// have the same columns, so that stored SQL works in any session. Those that a version lacks are hidden in it.
	Versions [types.PostgresVersions]*Table
	// Rows calls emit for each row, with one datum per column. emit must not retain the slice. Rows may also emit rows
	// that do not satisfy the constraints, because the caller filters them again.
	Rows func(ctx context.Context, env *VirtualEnv, constraints []VirtualConstraint,
		emit func(row []types.Datum) error) error
}

// inVersion returns a virtual descriptor, which may be nil, as a version of PostgreSQL has it.
func inVersion(d Descriptor, v types.PostgresVersion) Descriptor {
	t, ok := d.(*Table)
	if ok && t.Virtual.Versions[v] != nil {
		return t.Virtual.Versions[v]
	}
	return d
}

// isAbsent reports whether a result of inVersion is a table that the version lacks.
func isAbsent(d Descriptor) bool {
	t, ok := d.(*Table)
	return ok && !slices.ContainsFunc(t.Columns, func(c Column) bool { return !c.Hidden })
}

// IsSystemView reports whether t is a virtual table that the catalogs list as a view.
func (t *Table) IsSystemView() bool { return t.Virtual != nil && t.Virtual.IsView }

// VirtualConstraint restricts a column to a list of values.
type VirtualConstraint struct {
	Column ColumnID
	Values []types.Datum
}

// VirtualEnv holds the sources from which virtual tables generate their rows.
type VirtualEnv struct {
	Resolver Resolver
	// Session provides information about sessions and settings. It is nil in tests.
	Session SessionState
	// Columns are the columns that the query uses, or nil for all. The others may be given any value.
	Columns []ColumnID
}

// SessionState gives virtual tables access to the state of the running server. Package sql implements it.
type SessionState interface {
	// Rights returns the rights of the current user.
	Rights(context.Context) (*Rights, error)
	// StatementRights returns the rights with which the running statement uses its tables. They differ only in a job.
	StatementRights(context.Context) (*Rights, error)
	// AuditAccess must be called before the rows of a table are used. It records that if the table is audited, and
	// fails with 58030 if the audit log does.
	AuditAccess(*Table, Access) error
	// Notice sends a message to the client.
	Notice(severity, code, message string)
	// ShownSettings returns the rows of pg_settings.
	ShownSettings() []Setting
	// Activity returns the rows of pg_stat_activity from all reachable nodes.
	Activity(context.Context) []Activity
	// DatabaseStatistics returns this node's counters for a database.
	DatabaseStatistics(ID) DatabaseStatistics
	// RecentTransactionID returns the number from which age(xid) counts.
	RecentTransactionID(context.Context) (uint64, error)
	// Scans returns the sum of the ScanCounts of all reachable nodes.
	Scans(context.Context) map[ID]ScanCount
	// TransactionChanges returns the number of rows that the transaction has changed in each table.
	TransactionChanges() []RowChanges
	// LargeObjectComment returns the comment on a large object, or "" if there is no such comment or object.
	LargeObjectComment(ctx context.Context, oid ID) (string, error)
	// EachLargeObject and EachLargeObjectPage visit the large objects of the current database, and their stored pages.
	EachLargeObject(context.Context, func(*LargeObject) error) error
	EachLargeObjectPage(context.Context, func(oid ID, page int64, data []byte) error) error
	// EachPackage is Transaction.EachPackage.
	EachPackage(context.Context, func(*extension.Package)) error
	// Locks returns the rows of pg_locks from all reachable nodes.
	Locks(context.Context) []Lock
	// Cursors and PreparedStatements return the rows of pg_cursors and pg_prepared_statements.
	Cursors() []Cursor
	PreparedStatements() []PreparedStatement
	// AuthenticationRules returns the rows of pg_hba_file_rules for this node.
	AuthenticationRules() []AuthenticationRule
	// IdentityMappings returns the rows of pg_ident_file_mappings for this node.
	IdentityMappings() []IdentityMapping
	// PreparedTransactions returns the rows of pg_prepared_xacts.
	PreparedTransactions(context.Context) ([]PreparedTransaction, error)
	// ReplicationSlots lists the slots of the cluster.
	ReplicationSlots(context.Context) ([]ReplicationSlot, error)
	// SubscriptionState returns the state of a subscription. It omits the tables that have been dropped.
	SubscriptionState(context.Context, ID) (*SubscriptionState, error)
	// ShownSequenceValue is pg_sequences.last_value. It is NULL if no value has been taken, or if the user may neither
	// read nor use the sequence.
	ShownSequenceValue(context.Context, *Sequence) (types.Datum, error)
	// Expression implements pg_get_expr.
	Expression(ctx context.Context, stored string, relation types.OID, pretty bool) (string, bool, error)
	// Definition implements pg_get_viewdef and the related functions.
	Definition(context.Context, types.DefinitionRequest) (string, bool, error)
	// TriggerClauses returns a trigger's WHEN condition, which may be empty, and its EXECUTE FUNCTION clause.
	TriggerClauses(context.Context, *Trigger) (condition, action string, err error)
	// RuleDefinition returns the CREATE RULE statement of a rule.
	RuleDefinition(context.Context, Relation, *Rule) (string, error)
	// Updatability reports which changes a view allows.
	Updatability(context.Context, *View) (Updatability, error)
	// ColumnOrigins returns the origin of each result column of a stored query.
	ColumnOrigins(ctx context.Context, query StoredSQL) ([]ColumnOrigin, error)
}

// ColumnOrigin is the column of a relation that a query returns unchanged. It is zero for a computed column.
type ColumnOrigin struct {
	Relation  ID
	Attribute int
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
	Results         []types.OID // nil if the statement returns no rows
	FromSQL         bool
	// GenericPlans and CustomPlans count the executions with the cached plan and with one for the parameters' values.
	GenericPlans, CustomPlans int64
}

// PreparedTransaction describes a transaction of PREPARE TRANSACTION. It is stored as JSON under its name.
type PreparedTransaction struct {
	// Transaction is the ID under which it holds its locks.
	Transaction string `json:"-"`

	Name     string `json:"-"`
	XID      uint64 `json:"xid"`
	Prepared int64  `json:"prepared"` // a timestamptz
	Owner    ID     `json:"owner"`
	Database ID     `json:"database"`
}

// AuthenticationRule is a row of pg_hba_file_rules. Empty fields are NULL.
type AuthenticationRule struct {
	Line                           int
	Type, Address, Netmask, Method string
	Databases, Users, Options      []string
}

// IdentityMapping is a row of pg_ident_file_mappings.
type IdentityMapping struct {
	Line                int
	Map, Identity, Role string
}

// Setting is a row of pg_settings.
type Setting struct {
	Name, Value, Unit, Category, Description, Context, VarType, Source, Default string
	// Reset is the value that RESET restores. Minimum and Maximum are set for numbers, and Choices for enums.
	Reset, Minimum, Maximum string
	Choices                 []string
}

// NoTime stands for NULL in a timestamptz field of Activity or Lock.
const NoTime = -1 << 63

// Activity describes a session for pg_stat_activity and pg_locks. It is sent between nodes as JSON.
type Activity struct {
	PID             int32
	Database        string
	User            string
	ApplicationName string
	ClientAddress   string
	ClientPort      int32
	State           string
	Query           string
	BackendStart    int64 // a timestamptz, as are the next three fields
	QueryStart      int64
	XactStart       int64 // NoTime outside a transaction
	StateChange     int64
	// Transaction is the ID of the open transaction or, if Ended is set, of the last one. It is empty if there is none.
	Transaction string
	Ended       bool
	// XID is backend_xid. It is 0 unless the open transaction has written, locked or asked for its number.
	XID uint32
	// SerializableWriter is set if the open transaction is SERIALIZABLE and not READ ONLY. AwaitedWriters are the
	// sessions with such a transaction for which a DEFERRABLE one waits.
	SerializableWriter bool    `json:",omitempty"`
	AwaitedWriters     []int32 `json:",omitempty"`
	// WaitEventType and WaitEvent describe what the session is waiting for. They are empty if it is not waiting.
	WaitEventType, WaitEvent string
	// AdvisoryTransaction is the ID of the transaction that holds the session's advisory locks, or "".
	AdvisoryTransaction string         `json:"Claims,omitempty"`
	Advisory            []AdvisoryLock `json:",omitempty"`
	// Tables are the table locks that the session holds, and Wanted is the one that it requested last.
	Tables []lock.Request `json:",omitempty"`
	Wanted lock.Request
	TLS    *TLSInfo `json:",omitempty"` // nil if the connection is not encrypted
	// Delegate is set in the row of a node that runs a transaction for the session's gateway.
	Delegate bool `json:",omitempty"`
	// Progress is nil unless the session is running a command that reports its progress.
	Progress *Progress `json:",omitempty"`
}

// TLSInfo describes the encryption of a connection, for pg_stat_ssl.
type TLSInfo struct {
	Version, Cipher string
	Bits            int
	// These fields describe the client's certificate, and are empty without one.
	Subject, Issuer, Serial string
}

// DatabaseStatistics counts the sessions, transactions and changed rows of a database on one node.
type DatabaseStatistics struct {
	Sessions, Commits, Rollbacks, Deadlocks int64
	Inserted, Updated, Deleted              int64
	Since                                   int64 // a timestamptz
}

// AdvisoryLock is an advisory lock that a session holds.
type AdvisoryLock struct {
	Database ID
	Form     byte // objsubid: 1 for a bigint key, 2 for a pair of integers
	Number   int64
	Shared   bool
}

// Mode returns the value of pg_locks.mode.
func (l AdvisoryLock) Mode() string {
	if l.Shared {
		return "ShareLock"
	}
	return "ExclusiveLock"
}

// Lock is a row of pg_locks.
type Lock struct {
	Type        string // transactionid, virtualxid, relation, tuple or advisory
	Database    string
	Relation    ID     // for relation and tuple locks
	Page, Tuple int64  // for tuple locks; a hash of the key, because Cairn has no pages
	Virtual     string // for virtualxid locks
	XID         uint32 // for transactionid locks
	PID         int32  // the session that holds or awaits the lock
	Mode        string
	Advisory    AdvisoryLock
	Granted     bool
	WaitStart   int64 // a timestamptz, or NoTime if not waiting
}

// TransactionNumber derives an xid from the ID of a transaction, which is a random string. pg_locks and
// pg_stat_activity show it for a transaction that has only locked, and so has no number for pg_current_xact_id yet.
func TransactionNumber(name string) uint32 {
	n, err := strconv.ParseUint(name[:min(len(name), 8)], 16, 32)
	if err != nil || n < 3 {
		return 3 // PostgreSQL's FirstNormalTransactionId
	}
	return uint32(n)
}

// Updatability describes the changes that a view allows automatically or through rules.
type Updatability struct {
	// Updatable means that both UPDATE and DELETE are allowed.
	Insertable, Updatable bool
	// Columns has an element for each column of the view, which is true if the view and the column are updatable.
	Columns []bool
}

// NodeOfProcess returns the node that is encoded in a session's process ID.
func NodeOfProcess(pid int32) kvpb.NodeID { return kvpb.NodeID(pid >> 20 & 0x7ff) }
