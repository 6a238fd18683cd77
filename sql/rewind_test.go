package sql

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// classifiedFields lists the fields of Session, and those of its fields kept, tx and types. They are grouped by the way
// in which a rollback or a retry deals with them. See control.Mark.
var classifiedFields = map[string]string{
	"is restored": `kept.Settings kept.Statements kept.Portals kept.Advisory kept.Notifications kept.Sequences
		kept.Dialect audit control tx.State tx.KV tx.Catalog tx.Modes tx.Progress tx.StartSettings tx.HasSavepoints
		tx.Deferred tx.LargeObjects tx.orderedXID tx.trackedXID
		types.StatementTime types.TransactionTime types.ExpiryTime types.Random types.ZeroDates types.SettingsVersion
		types.Location types.DateStyle types.DateOrder types.IntervalStyle types.ExtraFloatDigits types.ByteaEscape
		types.ClientEncoding types.Version`,
	"does not change": `server client request secret memory forwarding env guard utility copier host
		tx.Cluster tx.Request tx.Types tx.Notices tx.Activity tx.Advisory tx.Settings tx.Scope tx.Dialect tx.Limits
		tx.Gateway tx.OnTie tx.OnStrongLock
		types.Clock types.session types.Abandoned types.Budget types.Meter types.Warn types.Irreversible`,
	"is a cache or a measurement": "observer activity account caches parameters views types.NotBefore tx.HighestXID",
	"belongs to a running statement or call": `timeoutStart gate notices planner routines ddl kept.Scope tx.Nesting
		types.Ctx types.background types.Reservation types.TriggerDepth types.DDLEvent types.Collation types.Call`,
	"decides on retries and rollbacks":                            "retrier tx.Retries tx.Irreversible tx.Extent",
	"is set in the same way by each attempt":                      "tx.NextModes",
	"prevents a retry when it changes":                            "kept.States tx.atEnd",
	"only names the temporary schema, which the catalog restores": "kept.Temporary",
}

// TestSessionStateIsClassified fails for a new field of the session, until a rewind restores it or there is a reason
// why it need not.
func TestSessionStateIsClassified(t *testing.T) {
	var classified []string
	for _, fields := range classifiedFields {
		classified = append(classified, strings.Fields(fields)...)
	}
	var existing []string
	for field := range reflect.TypeFor[Session]().Fields() {
		if !slices.Contains([]string{"kept", "tx", "types"}, field.Name) {
			existing = append(existing, field.Name)
			continue
		}
		for inner := range field.Type.Fields() {
			existing = append(existing, field.Name+"."+inner.Name)
		}
	}
	for _, name := range existing {
		if !slices.Contains(classified, name) {
			t.Errorf("the field %s is not classified; see session/control/rewind.go", name)
		}
	}
	for _, name := range classified {
		if !slices.Contains(existing, name) {
			t.Errorf("the field %s does not exist", name)
		}
	}
}

// retainedFields lists what a session keeps between transactions, by the way in which forwarding deals with it. See
// exportState, Forwarder.canMove and isStranded.
var retainedFields = map[string]string{
	"travels":                       "Settings Scope Statements Sequences",
	"is kept at the gateway":        "Temporary Advisory Notifications",
	"keeps the session where it is": "Portals Dialect States",
}

func TestRetainedStateIsClassified(t *testing.T) {
	classified := strings.Fields(strings.Join(slices.Collect(maps.Values(retainedFields)), " "))
	for field := range reflect.TypeFor[control.Retained]().Fields() {
		if !slices.Contains(classified, field.Name) {
			t.Errorf("a forwarded transaction would lose %s; see docs/design/forwarding.md", field.Name)
		}
	}
}

// nodeFields lists the state of a node, by the reason why a session cannot find it older on its gateway or its delegate
// than it has seen it on the other.
var nodeFields = map[string]string{
	"is in forward.Horizon":                         "Manager.current Manager.statistics Cluster.xids Cluster.Clock",
	"is current on all nodes when a commit returns": "Server.budgets Server.plans Server.features",
	"is stored, or collected from all nodes": `Server.scans Server.queue Server.statistics Server.planHistory
		Server.contention Server.ended Server.sessions Cluster.outcomes Manager.locks`,
	"is an estimate that may lag": "Server.changes",
	"is invisible to a session, or the same on all nodes": `Server.config Server.memory Server.cacheMemory Server.parsed
		Server.defaults Server.statements Server.cluster Server.notifying Server.notifiers Server.exchange Server.links
		Server.peers Server.conflicts Server.starting Server.mu Server.lastPID Server.closed
		Cluster.DB Cluster.Logger Cluster.Manager Cluster.Peers Cluster.Topology Cluster.floors
		Manager.changeSerial Manager.config Manager.process Manager.ctx Manager.cancel Manager.done Manager.expiration
		Manager.term Manager.rejoinedIn Manager.wasExcluded Manager.leased Manager.settled Manager.used
		Manager.leasePins Manager.pollNow Manager.resume Manager.peers Manager.changed Manager.refreshing Manager.mu
		Manager.nextID Manager.endID Manager.allocating Manager.polled Manager.acknowledged`,
	"describes the node that runs the statement": "Server.info Cluster.Node",
}

func TestNodeStateIsClassified(t *testing.T) {
	classified := strings.Fields(strings.Join(slices.Collect(maps.Values(nodeFields)), " "))
	for _, owner := range []reflect.Type{
		reflect.TypeFor[Server](), reflect.TypeFor[transaction.Cluster](), reflect.TypeFor[catalog.Manager](),
	} {
		for field := range owner.Fields() {
			if name := owner.Name() + "." + field.Name; !slices.Contains(classified, name) {
				t.Errorf("a forwarded session could see %s go back; see Session.horizon", name)
			}
		}
	}
}

// irreversibleFunctions are the volatile built-in functions that are meant to prevent a retry, and the handlers
// that SQL cannot call.
var irreversibleFunctions = strings.Fields(`setval pg_advisory_unlock pg_advisory_unlock_shared pg_advisory_unlock_all
	pg_cancel_backend pg_terminate_backend pg_export_snapshot reset_statements pg_stat_statements_reset
	pg_create_logical_replication_slot pg_drop_replication_slot pg_replication_slot_advance pg_logical_slot_get_changes
	pg_logical_slot_get_binary_changes pg_logical_slot_peek_changes pg_logical_slot_peek_binary_changes
	heap_tableam_handler bthandler hashhandler gisthandler ginhandler spghandler brinhandler dsnowball_init
	dsnowball_lexize plpgsql_call_handler plpgsql_inline_handler plpgsql_validator free_space`)

// TestVolatileFunctionsAreClassified fails for a new volatile built-in, until it is declared safe or listed above.
func TestVolatileFunctionsAreClassified(t *testing.T) {
	for oid := range types.OID(16384) {
		functions := []*types.Overload{types.MemberByOID(oid)}
		if oid == 0 {
			functions = slices.Concat(types.AllFunctions(), types.AllCairnFunctions())
		}
		for _, f := range functions {
			if f != nil && f.PreventsRetry() != slices.Contains(irreversibleFunctions, f.Name) {
				t.Errorf("the function %s must be either safe to retry or irreversible", f.Name)
			}
		}
	}
}
