//go:build integration

package transactions_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/sql/exemption"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// knownDifference returns the exemption that can explain why a statement had the outcome got instead of want, if there
// is one. waiting are the statements that waited before the step.
func knownDifference(
	x *interleaving, taken []step, waiting []oracle.Event, want, got oracle.Event,
) (_ exemption.Exemption, found bool) {
	matches := func(pattern, s string) bool { return regexp.MustCompile(pattern).MatchString(s) }
	is := func(pattern string) bool { return matches(pattern, want.Statement) }
	waits := func(pattern string) bool {
		return slices.ContainsFunc(waiting, func(e oracle.Event) bool { return matches(pattern, e.Statement) })
	}
	// count returns the number of matching steps of the statement's own session, and of the others.
	count := func(pattern string) (own, others int) {
		for _, s := range taken {
			if matches(pattern, s.statement) && s.session == want.Session {
				own++
			} else if matches(pattern, s.statement) {
				others++
			}
		}
		return own, others
	}
	usesForeignKey := `INTO child|SET parent|(DELETE FROM|MERGE INTO) parent|parent SET id`
	if matches(`BEFORE .* ON (parent|child)`, strings.Join(x.schema, "\n")) {
		usesForeignKey += `|(UPDATE|INTO) (parent|child)` // The trigger may change any column.
	}
	const writesChild = `(UPDATE|INTO) child`
	ownLocks, otherLocks := count(`^LOCK`)
	childWrites, _ := count(writesChild)
	_, parentLocks := count(`parent.*(FOR UPDATE|SET id|SET code|DELETE|MODE)|DELETE FROM parent`)
	_, updateLocks := count(`FOR UPDATE|SET id|SET code`)
	switch blocked := isBlocked(want); {
	case !blocked && !isBlocked(got):
		if updateLocks > 0 && want.Err == nil && got.Err == nil && usesKeyShare(taken, want) {
			return exemption.KeyShareVersion, true
		}
	case want.Waits() && !got.Waits() && updateLocks > 0 && is(`FOR KEY SHARE.* (SKIP|NOWAIT)`):
		return exemption.NeverWaitsForRow, true
	case blocked && ownLocks+otherLocks > 1 && (waits(`^LOCK`) || (is(`^LOCK`) && isBlocked(got))):
		return exemption.StrongLockQueue, true
	case ownLocks+otherLocks > 0 && (is(usesForeignKey) || waits(usesForeignKey) || (is(`^LOCK`) && !blocked &&
		slices.ContainsFunc(taken, func(s step) bool { return matches(usesForeignKey, s.statement) }))):
		return exemption.EarlyTableLocks, true
	case want.SQLState() == "40P01" && got.Err == nil && waits(`^(UPDATE|DELETE|MERGE)`) && x.locksInBeforeTrigger():
		return exemption.AvoidedDeadlock, true
	case !blocked && x.locksInBeforeTrigger() && slices.ContainsFunc(waiting, func(e oracle.Event) bool {
		return matches(`^(UPDATE|DELETE|MERGE)`, e.Statement) &&
			(!got.Waits() || slices.Contains(got.Blockers, e.Session))
	}):
		return exemption.LockedBatch, true
	case blocked && childWrites > 1 && parentLocks > 0 && is(`^COMMIT|`+writesChild):
		return exemption.UnchangedForeignKey, true
	}
	return exemption.Exemption{}, false
}

// contestedRow is a version of a row in PostgreSQL for which several sessions wait.
type contestedRow struct{ table, ctid, key string }

// contestedRows finds them by their tuple locks, which the first waiter holds and the others await.
func contestedRows(ctx context.Context, postgres *pgconn.PgConn) (rows []contestedRow) {
	const query = "SELECT relation::regclass, (page, tuple) FROM pg_locks WHERE locktype = 'tuple' AND NOT granted"
	for _, result := range oracle.Ask(ctx, postgres, query).Results {
		for _, fields := range result.Rows {
			row := contestedRow{table: string(fields[0]), ctid: string(fields[1])}
			row.key = row.newestKey(ctx, postgres)
			if row.key != "" {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

// newestKey returns the primary key of the row's newest committed version, or "" if that cannot be read.
func (r contestedRow) newestKey(ctx context.Context, postgres *pgconn.PgConn) string {
	const query = `LOCK %[1]s IN ACCESS SHARE MODE NOWAIT;
		SELECT id FROM %[1]s WHERE ctid = (SELECT currtid2('%[1]s', '%[2]s'))`
	reply := oracle.Ask(ctx, postgres, fmt.Sprintf(query, r.table, r.ctid))
	if reply.Err != nil || len(reply.Results[1].Rows) == 0 {
		return ""
	}
	return string(reply.Results[1].Rows[0][0])
}

// hasNewKey reports whether a change of the row's primary key has been committed since contestedRows.
func (r contestedRow) hasNewKey(ctx context.Context, postgres *pgconn.PgConn) bool {
	key := r.newestKey(ctx, postgres)
	return key != "" && key != r.key
}

// overtakes reports whether a waiter has passed one behind which it has stayed in PostgreSQL.
func overtakes(want, got []oracle.Event) bool {
	for _, first := range want {
		for i, second := range want {
			if first.Resumed && slices.Contains(second.Blockers, first.Session) &&
				!slices.Contains(got[i].Blockers, first.Session) {
				return true
			}
		}
	}
	return false
}

var lockingBeforeTrigger = regexp.MustCompile(`UPDATE total.*\nCREATE TRIGGER \w+ BEFORE`)

func (x *interleaving) locksInBeforeTrigger() bool {
	return lockingBeforeTrigger.MatchString(strings.Join(x.schema, "\n"))
}

func isBlocked(e oracle.Event) bool {
	return e.Waits() || e.SQLState() == "55P03" || e.SQLState() == "40P01"
}

// usesKeyShare reports whether a statement, or the cursor from which it fetches, has FOR KEY SHARE.
func usesKeyShare(taken []step, e oracle.Event) bool {
	query := e.Statement
	if words := strings.Fields(query); words[0] == "FETCH" {
		for _, s := range taken {
			if strings.HasPrefix(s.statement, "DECLARE "+words[len(words)-1]+" ") {
				query = s.statement
			}
		}
	}
	return strings.Contains(query, "FOR KEY SHARE")
}
