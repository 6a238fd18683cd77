package sql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/rowenc"
)

// maxShownStatement is how much of a blocker's statement an error shows, in
// bytes.
const maxShownStatement = 1024

// nameBlockers adds to the DETAIL of an error about a conflict what the client
// needs to find the other side: the key, and the blocker's process, application
// and statement. For a deadlock it is PostgreSQL's account of who waits for
// whom, with that behind it. The nodes of the blockers are asked for a moment
// only; what is not known is left out.
func (s *Session) nameBlockers(ctx context.Context, err error, e *pgerror.Error) {
	var key []byte
	var blocker kvpb.TxnMeta
	var cycle []kvpb.WaitEdge
	if locked, ok := errors.AsType[*kvpb.LockNotAvailableError](err); ok {
		key, blocker = locked.Key, locked.Holder
	} else if aborted, ok := errors.AsType[*kvpb.TransactionAbortedError](err); ok {
		key, blocker, cycle = aborted.Key, aborted.Blocker, aborted.Cycle
	} else if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok {
		key, blocker = retry.Key, retry.Conflict
	} else if old, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok {
		key = old.Key
	} else if uncertain, ok := errors.AsType[*kvpb.UncertaintyError](err); ok {
		key = uncertain.Key
	} else {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), blockerPatience)
	defer cancel()
	var lines []string
	if e.Code == pgerror.DeadlockDetected && len(cycle) > 0 {
		lines = s.describeCycle(ctx, cycle)
		e.Detail = "" // what it says otherwise is in them
	} else {
		if text := s.describeKey(ctx, key); text != "" {
			lines = append(lines, "Key: "+text+".")
		}
		if !blocker.ID.IsZero() {
			if a, ok := s.findTransaction(ctx, blocker); ok {
				lines = append(lines, "Blocked by "+describeProcess(&a, blocker.Gateway))
			} else {
				lines = append(lines,
					fmt.Sprintf("Blocked by transaction %s of node %d, which is not open any more.", blocker.ID.Short(),
						blocker.Gateway))
			}
		}
	}
	if e.Detail != "" {
		lines = append([]string{e.Detail}, lines...)
	}
	e.Detail = strings.Join(lines, "\n")
}

// findTransaction asks the transaction's node for its session.
func (s *Session) findTransaction(ctx context.Context, t kvpb.TxnMeta) (catalog.Activity, bool) {
	a, err := s.server.ask(ctx, t.Gateway, &PeerRequest{Transaction: t.ID.String()})
	if err != nil || len(a.Sessions) == 0 {
		return catalog.Activity{}, false
	}
	found := a.Sessions[0]
	hideActivity(s.observerRights(ctx), &found)
	return found, true
}

// describeProcess is "process 5 (application "psql", …): SELECT 1".
func describeProcess(a *catalog.Activity, node kvpb.NodeID) string {
	statement := strings.Join(strings.Fields(a.Query), " ")
	if len(statement) > maxShownStatement {
		statement = strings.ToValidUTF8(statement[:maxShownStatement], "") + "…"
	}
	state := ""
	if a.Ended {
		state = ", ended"
	} else if a.State != "active" && a.State != "" {
		state = ", " + a.State
	}
	return fmt.Sprintf("process %d (application %q, user %q, node %d%s): %s", a.PID, a.ApplicationName, a.User, node,
		state, statement)
}

// describeKey is `table "t", index "t_pkey", (id)=(5)`, and "" for what belongs
// to no table that still exists. The values are left out unless the user may see them.
func (s *Session) describeKey(ctx context.Context, key []byte) string {
	if text := describeAdvisory(key); text != "" {
		return text
	}
	id, indexID, _, ok := keys.DecodeIndex(key)
	if !ok {
		return ""
	}
	table := s.server.config.Catalog.Table(catalog.ID(id))
	if table == nil {
		return ""
	}
	text := fmt.Sprintf("table %q", table.Name)
	index := table.Index(catalog.IndexID(indexID))
	if index == nil {
		return text
	}
	text += fmt.Sprintf(", index %q", index.Name)
	var columns []catalog.ColumnID
	for _, c := range slices.Concat(index.Columns, table.Primary.Columns) {
		columns = append(columns, c.Column)
	}
	if rights := s.observerRights(ctx); rights == nil || !rights.MaySee(table, columns...) {
		return text
	}
	if described, err := rowenc.Describe(&s.types, rowenc.NewLayout(table, index), key); err == nil {
		text += ", " + described
	}
	return text
}

// describeWait says what a transaction waits for, as PostgreSQL does: who wants a
// row waits for the transaction that has it.
func (s *Session) describeWait(edge *kvpb.WaitEdge, waiter *catalog.Activity) string {
	if text := describeAdvisory(edge.Wait.Key); text != "" {
		return advisoryMode(catalog.AdvisoryLock{Shared: edge.Wait.Strength == kvpb.LockShare}) + " on " + text
	}
	if isTableLock(edge.Wait.Key) {
		id, _, _, _ := keys.DecodeIndex(edge.Wait.Key)
		var database catalog.ID
		if table := s.server.config.Catalog.Table(catalog.ID(id)); table != nil {
			database = table.Database
		}
		return fmt.Sprintf("%s on relation %d of database %d", waiter.Wanted.Mode, id, database)
	}
	return fmt.Sprintf("ShareLock on transaction %d", catalog.TransactionNumber(edge.Holder.ID.String()))
}

// describeCycle tells of a deadlock: first as PostgreSQL does, then what each
// one runs and waits for.
func (s *Session) describeCycle(ctx context.Context, cycle []kvpb.WaitEdge) []string {
	var waits, processes []string
	sessions := map[kvpb.TxnID]catalog.Activity{}
	find := func(t kvpb.TxnMeta) catalog.Activity {
		a, known := sessions[t.ID]
		if !known {
			a, _ = s.findTransaction(ctx, t)
			// It was waiting when the cycle was found. Now that the cycle is broken it
			// may have gone on.
			a.State, a.Ended = "active", false
			sessions[t.ID] = a
		}
		return a
	}
	for _, edge := range cycle {
		waiter, holder := find(edge.Waiter), find(edge.Holder)
		waits = append(waits,
			fmt.Sprintf("Process %d waits for %s; blocked by process %d.", waiter.PID,
				s.describeWait(&edge, &waiter), holder.PID))
		line := "Process " + strings.TrimPrefix(describeProcess(&waiter, edge.Waiter.Gateway), "process ")
		if text := s.describeKey(ctx, edge.Wait.Key); text != "" {
			line += "\nIt waits for " + text + "."
		}
		processes = append(processes, line)
	}
	return append(waits, processes...)
}
