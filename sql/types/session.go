package types

import (
	"context"
	"net/netip"
	"time"

	"github.com/cairndb/cairn/sql/types/textsearch"
)

// SessionFunctions gives built-in functions and the reg* types access to the running session: its sequences and
// settings, and the names, definitions and comments of catalog objects. Package sql implements it, and Context.Session
// returns it. It is not safe for concurrent use. Errors are *pgerror.Error with PostgreSQL's messages.
type SessionFunctions interface {
	SequenceFunctions
	SettingFunctions
	ConnectionFunctions
	TransactionFunctions
	AdvisoryFunctions
	ObjectFunctions
	RoutineFunctions
	NotificationFunctions
	LargeObjectFunctions
}

// LargeObjectFunctions gives access to large objects. A descriptor is valid until the end of the transaction. An
// unknown OID or descriptor causes 42704, a missing privilege 42501, and a change in a read-only transaction 25006.
type LargeObjectFunctions interface {
	// CreateLargeObject creates an empty object and returns its OID, which it chooses if the wanted one is 0.
	CreateLargeObject(ctx context.Context, wanted OID) (OID, error)
	UnlinkLargeObject(ctx context.Context, oid OID) error
	OpenLargeObject(ctx context.Context, oid OID, writable bool) (descriptor int, err error)
	CloseLargeObject(descriptor int) error
	// SeekLargeObject works like io.Seeker.
	SeekLargeObject(ctx context.Context, descriptor int, offset int64, whence int) (int64, error)
	// ReadLargeObject reads up to limit bytes, and WriteLargeObject writes all of data. Both advance the position.
	ReadLargeObject(ctx *Context, descriptor int, limit int64) ([]byte, error)
	WriteLargeObject(ctx context.Context, descriptor int, data string) error
	TruncateLargeObject(ctx context.Context, descriptor int, size int64) error
}

// NotificationFunctions implements the functions that accompany LISTEN and NOTIFY.
type NotificationFunctions interface {
	// Notify sends a notification when the transaction commits. It returns 22023 for an invalid channel or payload.
	Notify(channel, payload string) error
	// ListeningChannels returns the channels on which the session listens, without the changes of the open transaction.
	ListeningChannels() []string
	// NotificationQueueUsage returns the largest fraction of its queue that any listener of the cluster has filled.
	NotificationQueueUsage(ctx context.Context) float64
}

// SequenceFunctions implements nextval and related functions. Sequences are identified by OID. A relation that is not a
// sequence causes 42809.
type SequenceFunctions interface {
	// NextValue advances the sequence and returns its new value, or 2200H if it is exhausted. It may also allocate the
	// values for the other rows of the call's batch.
	NextValue(ctx context.Context, sequence OID, call Call) (int64, error)
	// NextIdentity is NextValue for the default of an identity column, which needs no privilege on the sequence.
	NextIdentity(ctx context.Context, sequence OID, call Call) (int64, error)
	// CurrentValue returns the last value that NextValue returned for the sequence in this session, or 55000 if there
	// is none.
	CurrentValue(ctx context.Context, sequence OID) (int64, error)
	// SetValue implements setval. If called (setval's is_called) is true, the next nextval returns the number after
	// value, and otherwise value itself. It returns 22003 if value is out of bounds.
	SetValue(ctx context.Context, sequence OID, value int64, called bool) error
	// LastValue returns the last value that NextValue returned for any sequence in this session, or 55000 if there is
	// none.
	LastValue(ctx context.Context) (int64, error)
	// SequenceParameters returns the sequence's options and data type, for pg_sequence_parameters. LastSequenceValue
	// returns its value as shown in pg_sequences, or false if it has not been used yet.
	SequenceParameters(ctx context.Context, sequence OID) (SequenceParameters, error)
	LastSequenceValue(ctx context.Context, sequence OID) (int64, bool, error)
	// RequireSequenceAccess returns 42501 unless the current user has USAGE or SELECT on a sequence.
	RequireSequenceAccess(ctx context.Context, sequence OID) error
}

// SequenceParameters are the options of a sequence.
type SequenceParameters struct {
	Start, Minimum, Maximum, Increment, Cache int64
	Cycle                                     bool
	Type                                      OID
}

// SettingFunctions gives access to the session's settings, as SHOW and SET do.
type SettingFunctions interface {
	// Setting returns a setting's value as SHOW prints it, or false if there is no such setting. Names are
	// case-insensitive.
	Setting(ctx context.Context, name string) (string, bool)
	// SetSetting changes a setting and returns the new value as SHOW prints it. If local is set, the change lasts until
	// the end of the transaction. A NULL value resets the setting.
	SetSetting(ctx context.Context, name string, value Datum, local bool) (string, error)
}

// ConnectionFunctions describes the session, its server and its transaction.
type ConnectionFunctions interface {
	CurrentUser() string
	SessionUser() string
	// SystemUser returns "method:identity" for an authenticated client, and "" for a trusted one.
	SystemUser() string
	CurrentDatabase() string
	// SearchPath returns the schemas of the search path that exist, in order. If the parameter implicit is true, it
	// includes schemas that are searched without being listed, such as pg_catalog. current_schema() is the first
	// element of the result when implicit is false.
	SearchPath(ctx context.Context, implicit bool) ([]string, error)
	// BackendPID returns the process ID that the session sent in BackendKeyData.
	BackendPID() int32
	// Version implements version(): "PostgreSQL 17.x (Cairn …) on …".
	Version() string
	// ServerStartTime and SettingsLoadTime are timestamptz values.
	ServerStartTime() int64
	// FollowerReadTimestamp returns the latest timestamptz at which every replica can serve follower reads, for a
	// statement that started at the given time.
	FollowerReadTimestamp(statement int64) int64
	SettingsLoadTime() int64
	// ClientAddress and ServerAddress return the endpoints of the connection, or the zero value if it has no IP
	// addresses.
	ClientAddress() netip.AddrPort
	ServerAddress() netip.AddrPort
	// CurrentQuery returns the query string that the client sent.
	CurrentQuery() string
	// AssumeSize sets reltuples and relpages of a table, except where the value is negative. It reports false for
	// another kind of relation. The error is 42501 unless the user may maintain the table.
	AssumeSize(ctx context.Context, schema, table string, rows float64, pages int64) (bool, error)
	// TemporaryBytes returns the size of the files to which the node's queries have spilled.
	TemporaryBytes() int64
	// CancelBackend cancels the running statement of the session with the given process ID, and TerminateBackend ends
	// that session. Both return false if there is no such session, and the caller then sends a warning.
	CancelBackend(ctx context.Context, pid int32) (bool, error)
	TerminateBackend(ctx context.Context, pid int32) (bool, error)
	// AwaitTermination waits for a terminated session to end. If it does not in time, it warns and returns false.
	AwaitTermination(ctx context.Context, pid int32, timeout time.Duration) (bool, error)
	// BlockingPIDs returns the sessions, on any node, that block the given session: first the holders of the lock, then
	// those ahead of it in the queue. The result is empty if the session is not waiting.
	BlockingPIDs(ctx context.Context, pid int32) ([]int32, error)
	// SafeSnapshotBlockers returns the sessions for whose transactions the DEFERRABLE one of the given session waits.
	SafeSnapshotBlockers(ctx context.Context, pid int32) []int32
	// Notice sends the client a message with the severity "NOTICE" or "WARNING".
	Notice(severity, code, message string)
	// RowSecurityActive reports whether row-level security restricts the current user on a table.
	RowSecurityActive(ctx context.Context, table OID) (bool, error)
}

// TransactionFunctions supports the functions about transaction IDs and snapshots.
type TransactionFunctions interface {
	// TransactionID returns the transaction's number for xmin, assigning one if necessary.
	TransactionID(ctx context.Context) (uint64, error)
	// ShownTransactionID returns that number for txid_current, and ensures that all later ones are higher on every
	// node. Unless assign is set, it returns 0 if the transaction has none.
	ShownTransactionID(ctx context.Context, assign bool) (uint64, error)
	// TransactionStatus returns the result of pg_xact_status. The error is 22023 if no node has reserved the number.
	TransactionStatus(ctx context.Context, id uint64) (status string, known bool, _ error)
	// RecentTransactionID returns the number from which age(xid) counts. It does not change during the transaction.
	RecentTransactionID(ctx context.Context) (uint64, error)
	// CurrentSnapshot lists the transactions whose outcome the statement may not see. The error is 40001 if a node has
	// died or restarted since the transaction's snapshot, or no longer remembers that time.
	CurrentSnapshot(ctx context.Context) (*Snapshot, error)
	// ExportSnapshot returns an identifier by which sessions on any node can share the transaction's snapshot, until
	// the transaction ends.
	ExportSnapshot(ctx context.Context) (string, error)
}

// AdvisoryFunctions supports the functions for advisory locks.
type AdvisoryFunctions interface {
	// AdvisoryLock acquires an advisory lock. It returns false if l.Try is set and the lock is unavailable.
	// AdvisoryUnlock releases a session-level lock, or warns and returns false if it is not held. AdvisoryUnlockAll
	// releases all session-level locks.
	AdvisoryLock(ctx context.Context, l AdvisoryLock) (bool, error)
	AdvisoryUnlock(ctx context.Context, l AdvisoryLock) (bool, error)
	AdvisoryUnlockAll(ctx context.Context)
}

// AdvisoryLock describes a request for an advisory lock.
type AdvisoryLock struct {
	Form   byte  // 1 for a bigint key, 2 for two integer keys, which are the halves of Number
	Number int64 // the key, which is scoped to the database
	Shared bool
	// Try fails instead of waiting. Transaction holds the lock until the end of the transaction instead of the session.
	Try, Transaction bool
}

// ObjectFunctions looks up catalog objects by name and OID.
type ObjectFunctions interface {
	// ObjectByName finds the object that a value of a reg* type names, such as Regclass, Regnamespace or Regrole.
	// Built-in types and functions are resolved without it. The name may be qualified or quoted, or be a number. It
	// returns false if the object or its schema does not exist, and 42602 if the name is malformed.
	ObjectByName(ctx context.Context, reg *T, name string) (OID, bool, error)
	// RoutinesNamed returns the routines of users and extensions with a name in a schema or, if schema is empty, those
	// that are visible in the search path.
	RoutinesNamed(ctx context.Context, schema, name string) ([]*Overload, error)
	// OperatorsNamed is like RoutinesNamed for operators.
	OperatorsNamed(ctx context.Context, schema, name string) ([]*Overload, error)
	// ObjectName returns an object's name as its reg* type prints it: quoted if necessary, and qualified if it is not
	// visible in the search path. It returns false if there is no such object.
	ObjectName(ctx context.Context, reg *T, object OID) (string, bool, error)
	// QualifyType adds the schema to a name of a built-in type, or of an extension's, if the search path does not lead
	// to that type.
	QualifyType(ctx context.Context, t *T, name string) string
	// ObjectVisible implements pg_table_is_visible and similar functions, which ask whether an object can be named
	// without its schema. catalog is the system catalog that lists the object, such as "pg_class" or "pg_type". If
	// exists is false, the function returns NULL.
	ObjectVisible(ctx context.Context, catalog string, object OID) (visible, exists bool, err error)
	// Comment implements obj_description. catalog is the system catalog that lists the object, and column is a column
	// number or 0. It returns false if there is no comment.
	Comment(ctx context.Context, catalog string, object OID, column int32) (string, bool, error)
	// DescribeObject implements pg_describe_object. class is the OID of the system catalog that lists the object. It
	// returns false if there is no such object.
	DescribeObject(ctx context.Context, class, object OID, column int32) (string, bool, error)
	// IdentifyObject is like DescribeObject for pg_identify_object. It returns the type, schema, name and identity,
	// each of which is empty for NULL.
	IdentifyObject(ctx context.Context, class, object OID, column int32) ([4]string, error)
	// TextSearchConfiguration and TextSearchDictionary return a user-defined object, or 42704. Unlike the other
	// methods, they may be called concurrently with each other.
	TextSearchConfiguration(ctx context.Context, configuration OID) (*textsearch.Configuration, error)
	TextSearchDictionary(ctx context.Context, dictionary OID) (*textsearch.Dictionary, error)
	// HasPrivilege implements has_*_privilege. If exists is false, the function returns NULL.
	HasPrivilege(ctx context.Context, check PrivilegeCheck) (has, exists bool, err error)
	// RoleName and RoleByName map between role OIDs and names. HasPrivilege checks membership.
	RoleName(ctx context.Context, role OID) (string, bool, error)
	RoleByName(ctx context.Context, name string) (OID, bool, error)
	// DatabaseName and DatabaseByName map between database OIDs and names.
	DatabaseName(ctx context.Context, database OID) (string, bool, error)
	DatabaseByName(ctx context.Context, name string) (OID, bool, error)
	// Definition implements pg_get_indexdef, pg_get_viewdef, pg_get_constraintdef and similar functions. It returns
	// false if there is no such object.
	Definition(ctx context.Context, request DefinitionRequest) (string, bool, error)
	// IndexMethodProperty implements pg_indexam_has_property. If known is false, the function returns NULL.
	IndexMethodProperty(method OID, property string) (has, known bool)
	// IndexProperty implements pg_index_has_property if column is 0, and otherwise pg_index_column_has_property.
	IndexProperty(ctx context.Context, index OID, column int, property string) (has, known bool, err error)
	// CheckIndexMaintenance checks the argument of a function such as gin_clean_pending_list. The error is 42809 unless
	// it is an index of the access method, and 42501 unless the user owns it.
	CheckIndexMaintenance(ctx context.Context, index OID, method string) error
	// PartitionTreeNode describes a table or an index. It returns nil unless that is partitioned or a partition.
	PartitionTreeNode(ctx context.Context, relation OID) (*PartitionTreeNode, error)
	// PartitionHash returns the hash of a key of a hash-partitioned table. The error is 22023 for another kind of
	// relation, and for values that do not fit the key.
	PartitionHash(ctx *Context, table OID, types []*T, values []Datum) (uint64, error)
	// Expression implements pg_get_expr. stored is the value of a pg_node_tree column of Cairn's system catalogs, such
	// as pg_attrdef.adbin. relation is the table that it belongs to, or 0.
	Expression(ctx context.Context, stored string, relation OID, pretty bool) (string, bool, error)
	// SerialSequence implements pg_get_serial_sequence, which returns the qualified name of the sequence that a column
	// owns. It returns an error for an unknown table or column, and false if the column owns no sequence.
	SerialSequence(ctx context.Context, table, column string) (string, bool, error)
	// RelationSize returns the size in bytes of a relation's data, its indexes, or both. It returns false if there is
	// no such relation.
	RelationSize(ctx context.Context, relation OID, part SizePart) (int64, bool, error)
	// AllowedChanges implements pg_relation_is_updatable. The result has the bits AllowsUpdate, AllowsInsert and
	// AllowsDelete. If column is not 0, AllowsUpdate requires that it can be set. triggers makes INSTEAD OF triggers
	// count.
	AllowedChanges(ctx context.Context, relation OID, column int, triggers bool) (int, error)
	// ClusterSize returns the sum of DatabaseSize for all databases.
	ClusterSize(ctx context.Context) (int64, error)
	// DatabaseSize returns the total size in bytes of a database's relations.
	DatabaseSize(ctx context.Context, database OID) (int64, bool, error)
}

// The bits in the result of pg_relation_is_updatable.
const AllowsUpdate, AllowsInsert, AllowsDelete = 4, 8, 16

// PrivilegeCheck asks whether a role has any of the given privileges on an object.
type PrivilegeCheck struct {
	// Role is the role to check. Zero means PUBLIC.
	Role OID
	// Catalog is the system catalog that lists the object, such as "pg_class", "pg_database", "pg_namespace",
	// "pg_proc", "pg_type" or "pg_language". For "pg_authid", the privileges MEMBER and USAGE check role membership.
	Catalog string
	Object  OID
	// Name, unless nil, takes the place of Object for a kind that has no schema and no reg* type, such as a language.
	// An unknown name causes 42704.
	Name *string
	// Column is a column number, 0 for the whole object, or AnyColumn for has_any_column_privilege. ColumnName can name
	// the column instead, in which case an unknown column causes 42703.
	Column     int32
	ColumnName string
	// Sequence is set if the object must be a sequence. Any other relation then causes error 42809.
	Sequence bool
	// Privileges are in upper case, such as "SELECT", and any one of them suffices. WithGrant[i] also requires the
	// grant option for Privileges[i].
	Privileges []string
	WithGrant  []bool
}

// AnyColumn is PrivilegeCheck.Column for any column or the whole table.
const AnyColumn int32 = -1

// DefinitionRequest identifies the object whose definition is requested, and how to format it.
type DefinitionRequest struct {
	Kind   DefinitionKind
	Object OID
	// Column selects one column of an IndexDefinition, counting from 1. Zero selects the whole CREATE INDEX statement.
	// It also selects the parameter of a FunctionArgumentDefault.
	Column int32
	Pretty bool
	// Wrap is the line width for a pretty-printed view definition, or -1 for the default.
	Wrap int32
}

// DefinitionKind identifies one of the pg_get_* functions.
type DefinitionKind uint8

// The kinds correspond, in order, to pg_get_indexdef, pg_get_viewdef, pg_get_constraintdef, pg_get_ruledef,
// pg_get_triggerdef, pg_get_functiondef, pg_get_partkeydef, pg_get_partition_constraintdef, pg_get_statisticsobjdef and
// pg_get_statisticsobjdef_columns, and, for user-defined functions, pg_get_function_arguments,
// pg_get_function_identity_arguments, pg_get_function_result, pg_get_function_arg_default and
// pg_get_function_sqlbody.
const (
	IndexDefinition DefinitionKind = iota
	ViewDefinition
	ConstraintDefinition
	RuleDefinition
	TriggerDefinition
	FunctionDefinition
	PartitionKeyDefinition
	PartitionConstraintDefinition
	StatisticsDefinition
	StatisticsColumnsDefinition
	FunctionArguments
	FunctionIdentity
	FunctionResult
	FunctionArgumentDefault
	FunctionBody
)

// SizePart says which part of a relation is measured.
type SizePart uint8

// The parts of a relation.
const (
	MainSize SizePart = iota
	IndexesSize
	TotalSize
)

// PartitionTreeNode is the place of a table or an index in a tree of partitions.
type PartitionTreeNode struct {
	Parent   OID // 0 for the root
	Children []OID
	IsLeaf   bool
}
