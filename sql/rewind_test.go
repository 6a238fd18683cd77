package sql

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types"
)

// rewoundFields lists, for each part, the fields of Session, transaction and types.Context that it restores.
var rewoundFields = map[sessionPart]string{
	portalPart{}: "portals",
	transactionPart{}: `tx.state tx.kv tx.catalog tx.transactionModes tx.savepoints tx.statements tx.ranDDL audit
		tx.showedTemporary tx.xid tx.recentXID tx.orderedXID tx.changed tx.guardsHistory tx.firstDraw tx.slow
		tx.trackedXID
		tx.lockedRows types.StatementTime types.TransactionTime types.ExpiryTime`,
	advisoryPart{}:     "advisory",
	constraintPart{}:   "tx.deferred",
	notificationPart{}: "notifications",
	largeObjectPart{}:  "tx.largeObjects",
	settingsPart{}: `settings types.SettingsVersion types.Location types.DateStyle types.DateOrder types.IntervalStyle
		types.ExtraFloatDigits types.ByteaEscape types.ClientEncoding types.Version`,
	heldCursorPart{}: "portals",
	preparedPart{}:   "prepared",
	sequencePart{}:   "sequences tx.deferredChecks",
	randomPart{}:     "types.Random",
	dialectPart{}:    "dialect types.ZeroDates",
}

// otherFields lists the fields that no part restores, by the reason why that is right.
var otherFields = map[string]string{
	"does not change": `server client request pid secret counters memory schemaLimits functions callbacks tx.account
		types.Clock types.session types.Abandoned types.Budget
		budget types.Meter types.Warn types.Irreversible planner copier`,
	"is a cache or a measurement": "identities observer activity account caches routines tx.snapshot",
	"belongs to a running statement or call": `frame callers calls views tx.inRoutine tx.multiStatement tx.moreFollows
		types.Ctx types.background types.Reservation types.TriggerDepth types.DDLEvent types.Collation types.Call`,
	"decides on retries and rollbacks": `tx.start tx.attempt tx.replay tx.irreversible tx.retried tx.pipelined
		tx.failedAt tx.undoErr`,
	"prevents a retry when it changes":                            "features tx.continued tx.unused",
	"only names the temporary schema, which the catalog restores": "temporary",
}

// TestSessionStateIsClassified fails for a new field of the session, until a part restores it or there is a reason why
// none needs to.
func TestSessionStateIsClassified(t *testing.T) {
	var classified []string
	for _, part := range transactionalParts {
		classified = append(classified, strings.Fields(rewoundFields[part])...)
	}
	for _, part := range retriedParts {
		classified = append(classified, strings.Fields(rewoundFields[part])...)
	}
	for _, fields := range otherFields {
		classified = append(classified, strings.Fields(fields)...)
	}
	var existing []string
	for field := range reflect.TypeFor[Session]().Fields() {
		if field.Name != "tx" && field.Name != "types" {
			existing = append(existing, field.Name)
			continue
		}
		for inner := range field.Type.Fields() {
			existing = append(existing, field.Name+"."+inner.Name)
		}
	}
	for _, name := range existing {
		if !slices.Contains(classified, name) {
			t.Errorf("the field %s is not classified; see rewind.go", name)
		}
	}
	for _, name := range classified {
		if !slices.Contains(existing, name) {
			t.Errorf("the field %s does not exist", name)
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
