package monitor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
)

// blockerTimeout limits the requests for the detail of an error.
const blockerTimeout = 250 * time.Millisecond

// MaxShownStatement is the length in bytes at which an error's detail truncates a blocker's statement.
const MaxShownStatement = 1024

// DescribeBlockers adds information about the other side of a conflict to the DETAIL of e: the key, and the blocking
// process with its application name and statement. For a deadlock it adds PostgreSQL's description of the wait cycle,
// followed by that information for each member. It waits only briefly for other nodes, and omits what they do not
// report in time.
func (m Monitor) DescribeBlockers(ctx context.Context, err error, e *pgerror.Error) {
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
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), blockerTimeout)
	defer cancel()
	var lines []string
	separator := " "
	if e.Code == pgerror.DeadlockDetected && len(cycle) > 0 {
		lines, separator = m.describeCycle(ctx, cycle), "\n"
		e.Detail = "" // The lines about the cycle replace the generic detail.
	} else {
		if text := m.describeKey(ctx, key); text != "" {
			lines = append(lines, "Key: "+text+".")
		}
		if !blocker.ID.IsZero() {
			if a, ok := m.findTransaction(ctx, blocker); ok {
				lines = append(lines, "Blocked by "+describeProcess(&a))
			} else if name, ok := m.PreparedName(ctx, blocker.ID); ok {
				lines = append(lines, fmt.Sprintf("Blocked by the prepared transaction \"%s\".", name))
			} else {
				lines = append(lines,
					fmt.Sprintf("Blocked by transaction %s of node %d, which has since ended.", blocker.ID.Short(),
						blocker.Gateway))
			}
		}
	}
	if e.Detail != "" {
		lines = append([]string{e.Detail}, lines...)
	}
	e.Detail = strings.Join(lines, separator)
}

// findTransaction asks a transaction's gateway node for the session that runs it.
func (m Monitor) findTransaction(ctx context.Context, t kvpb.TxnMeta) (catalog.Activity, bool) {
	a, err := m.Session.Node().Peers.Ask(ctx, t.Gateway, &peer.Request{Transaction: t.ID.String()})
	if err != nil || len(a.Sessions) == 0 {
		return catalog.Activity{}, false
	}
	found := a.Sessions[0]
	hideActivity(m.observerRights(ctx), &found)
	return found, true
}

// describeProcess formats a session, for example `process 5 (application "psql", user "app", node 1): SELECT 1`.
func describeProcess(a *catalog.Activity) string {
	statement := strings.Join(strings.Fields(a.Query), " ")
	if len(statement) > MaxShownStatement {
		statement = strings.ToValidUTF8(statement[:MaxShownStatement], "") + "…"
	}
	state := ""
	if a.Ended {
		state = ", ended"
	} else if a.State != "active" && a.State != "" {
		state = ", " + a.State
	}
	return fmt.Sprintf("process %d (application %q, user %q, node %d%s): %s", a.PID, a.ApplicationName, a.User,
		catalog.NodeOfProcess(a.PID), state, statement)
}

// describeKey formats a KV key, for example `table "t", index "t_pkey", (id)=(5)`. It returns "" if the key belongs to
// no existing table. The column values are omitted unless the user may read them.
func (m Monitor) describeKey(ctx context.Context, key []byte) string {
	if text := describeAdvisory(key); text != "" {
		return text
	}
	id, indexID, _, ok := keys.DecodeIndex(key)
	if !ok {
		return ""
	}
	table := m.Session.Node().Catalog.Table(catalog.ID(id))
	if table == nil {
		return ""
	}
	text := fmt.Sprintf("table %q", table.Name)
	index := table.Index(catalog.IndexID(indexID))
	if index == nil {
		return text
	}
	text += fmt.Sprintf(", index %q", index.Name)
	values := rowenc.DescribeVisible(m.Session.Evaluation(), m.observerRights(ctx), table, index, key)
	if values != "" {
		text += ", " + values
	}
	return text
}

// describeWait names the lock that a transaction waits for. As in PostgreSQL, a wait for a row is reported as a wait
// for the transaction that holds the row.
func (m Monitor) describeWait(edge *kvpb.WaitEdge, waiter *catalog.Activity) string {
	if text := describeAdvisory(edge.Wait.Key); text != "" {
		return catalog.AdvisoryLock{Shared: edge.Wait.Strength == kvpb.LockShare}.Mode() + " on " + text
	}
	if isTableLock(edge.Wait.Key) {
		id, _, _, _ := keys.DecodeIndex(edge.Wait.Key)
		var database catalog.ID
		if table := m.Session.Node().Catalog.Table(catalog.ID(id)); table != nil {
			database = table.Database
		}
		return fmt.Sprintf("%s on relation %d of database %d", waiter.Wanted.Mode, id, database)
	}
	return fmt.Sprintf("ShareLock on transaction %d", catalog.TransactionNumber(edge.Holder.ID.String()))
}

// describeCycle describes a deadlock. It returns PostgreSQL's lines about the waits, followed by the statement and the
// awaited key of each process.
func (m Monitor) describeCycle(ctx context.Context, cycle []kvpb.WaitEdge) []string {
	var waits, processes []string
	sessions := map[kvpb.TxnID]catalog.Activity{}
	find := func(t kvpb.TxnMeta) catalog.Activity {
		a, known := sessions[t.ID]
		if !known {
			a, _ = m.findTransaction(ctx, t)
			// The session was waiting when the cycle was detected, although it may have continued since.
			a.State, a.Ended = "active", false
			sessions[t.ID] = a
		}
		return a
	}
	for _, edge := range cycle {
		waiter, holder := find(edge.Waiter), find(edge.Holder)
		waits = append(waits,
			fmt.Sprintf("Process %d waits for %s; blocked by process %d.", waiter.PID,
				m.describeWait(&edge, &waiter), holder.PID))
		line := "Process " + strings.TrimPrefix(describeProcess(&waiter), "process ")
		if text := m.describeKey(ctx, edge.Wait.Key); text != "" {
			line += "\nIt waits for " + text + "."
		}
		processes = append(processes, line)
	}
	return append(waits, processes...)
}
