package monitor

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// lockSnapshot holds the sessions and locks that the cluster's nodes reported at about the same time. It is not atomic:
// a lock may change hands between the answers of two nodes.
type lockSnapshot struct {
	sessions []catalog.Activity
	locks    []peer.LockedKey
	// open maps the ID of each open transaction to the index of its session.
	open map[string]int
}

// lockSnapshot collects the sessions and locks of all nodes, and sets the wait event of each blocked session.
// It warns the client of the nodes that are missing.
func (m Monitor) lockSnapshot(ctx context.Context) *lockSnapshot {
	a := m.askForLocks(ctx)
	warnOfSilentNodes(m.Session, "sessions and locks", a.Silent)
	return newLockSnapshot(a)
}

func (m Monitor) askForLocks(ctx context.Context) *peer.Answer {
	return m.Session.Node().Peers.AskAll(ctx, &peer.Request{Sessions: true, Locks: peer.MaxLocks})
}

func newLockSnapshot(a *peer.Answer) *lockSnapshot {
	p := &lockSnapshot{sessions: a.Sessions, locks: a.Locks, open: make(map[string]int, len(a.Sessions))}
	for i := range p.sessions {
		t := &p.sessions[i]
		if t.Transaction != "" && !t.Ended {
			p.open[t.Transaction] = i
		}
		if t.AdvisoryTransaction != "" {
			p.open[t.AdvisoryTransaction] = i
		}
	}
	for i := range p.locks {
		for _, w := range p.locks[i].Waiters {
			session := p.sessionOf(w.Transaction)
			if session == nil || len(w.BlockedBy) == 0 {
				continue
			}
			session.WaitEventType, session.WaitEvent = "Lock", "transactionid"
			if describeAdvisory(p.locks[i].Key) != "" {
				session.WaitEvent = "advisory"
			} else if isTableLock(p.locks[i].Key) {
				session.WaitEvent = "relation"
			} else if isQueued(&p.locks[i], &w) {
				session.WaitEvent = "tuple"
			}
		}
	}
	return p
}

// sessionOf returns the session that has a transaction open, or nil if there is none.
func (p *lockSnapshot) sessionOf(transaction string) *catalog.Activity {
	if i, ok := p.open[transaction]; ok {
		return &p.sessions[i]
	}
	return nil
}

// xidOf returns the number under which a transaction that holds a lock is shown.
func (p *lockSnapshot) xidOf(transaction string) uint32 {
	if session := p.sessionOf(transaction); session != nil && session.XID != 0 {
		return session.XID
	}
	return catalog.TransactionNumber(transaction)
}

// isTableLock reports whether a key represents a lock on a whole table.
func isTableLock(key []byte) bool {
	_, index, part, ok := keys.DecodeIndex(key)
	return ok && index == 0 && len(part) == 1
}

// isQueued reports whether a waiter is queued behind another waiter. In PostgreSQL it would then wait for the tuple
// lock, which the first waiter holds.
func isQueued(k *peer.LockedKey, w *peer.WaitingLock) bool {
	for _, other := range k.Waiters {
		if other.Transaction != w.Transaction && slices.Contains(w.BlockedBy, other.Transaction) {
			return true
		}
	}
	return false
}

// blocking returns the process IDs of the sessions that block a session.
func (p *lockSnapshot) blocking(pid int32) []int32 {
	var pids []int32
	for i := range p.locks {
		for _, w := range p.locks[i].Waiters {
			if session := p.sessionOf(w.Transaction); session == nil || session.PID != pid {
				continue
			}
			for _, t := range w.BlockedBy {
				if blocker := p.sessionOf(t); blocker != nil && blocker.PID != pid &&
					!slices.Contains(pids, blocker.PID) {
					pids = append(pids, blocker.PID)
				}
			}
		}
	}
	return pids
}

// tupleModes holds PostgreSQL's tuple lock mode for each row lock strength.
var tupleModes = [...]string{"", "AccessShareLock", "RowShareLock", "ExclusiveLock", "AccessExclusiveLock"}

// rows returns the rows of pg_locks. As in PostgreSQL, a row lock without waiters is not listed. The first waiter is
// shown as waiting for the holder's transaction, and later ones as waiting for the tuple lock.
func (p *lockSnapshot) rows() []catalog.Lock {
	var rows []catalog.Lock
	for i := range p.sessions {
		a := &p.sessions[i]
		for _, l := range a.Advisory {
			rows = append(rows, catalog.Lock{
				Type: "advisory", Advisory: l, PID: a.PID, Mode: l.Mode(), Granted: true,
				WaitStart: catalog.NoTime,
			})
		}
		if a.Transaction == "" || a.Ended {
			continue
		}
		for _, t := range a.Tables {
			rows = append(rows, catalog.Lock{
				Type: "relation", Database: a.Database, Relation: catalog.ID(t.ID), PID: a.PID, Mode: t.Mode.String(),
				Granted: true, WaitStart: catalog.NoTime,
			})
		}
		rows = append(rows, catalog.Lock{
			Type: "virtualxid", Virtual: fmt.Sprintf("%d/1", a.PID), PID: a.PID, Mode: "ExclusiveLock", Granted: true,
			WaitStart: catalog.NoTime,
		})
		if a.XID != 0 {
			rows = append(rows, catalog.Lock{
				Type: "transactionid", XID: a.XID, PID: a.PID, Mode: "ExclusiveLock", Granted: true,
				WaitStart: catalog.NoTime,
			})
		}
	}
	for i := range p.locks {
		k := &p.locks[i]
		table, index, _, ok := keys.DecodeIndex(k.Key)
		for j := range k.Waiters {
			if w := &k.Waiters[j]; len(w.BlockedBy) > 0 {
				rows = p.appendWaiter(rows, k, w, catalog.ID(table), ok && index != 0)
			}
		}
	}
	return rows
}

// appendWaiter appends the pg_locks rows of one waiter.
func (p *lockSnapshot) appendWaiter(
	rows []catalog.Lock, k *peer.LockedKey, w *peer.WaitingLock, table catalog.ID, isRow bool,
) []catalog.Lock {
	session := p.sessionOf(w.Transaction)
	if session == nil {
		return rows
	}
	since := w.Since/1000 - datetime.EpochMicros
	if database, form, number, ok := keys.DecodeAdvisory(k.Key); ok {
		l := catalog.AdvisoryLock{
			Database: catalog.ID(database), Form: form, Number: number, Shared: w.Strength == kvpb.LockShare,
		}
		return append(rows, catalog.Lock{
			Type: "advisory", Advisory: l, PID: session.PID, Mode: l.Mode(), WaitStart: since,
		})
	}
	if isTableLock(k.Key) {
		return append(rows, catalog.Lock{
			Type: "relation", Database: session.Database, Relation: table, PID: session.PID,
			Mode: session.Wanted.Mode.String(), WaitStart: since,
		})
	}
	queued := isQueued(k, w)
	if isRow && w.Strength != kvpb.LockNone {
		h := fnv.New64a()
		h.Write(k.Key)
		place := h.Sum64()
		l := catalog.Lock{
			Type: "tuple", Database: session.Database, Relation: table, Page: int64(place >> 33),
			Tuple: int64(place&0x7ffe) + 1, PID: session.PID, Mode: tupleModes[min(int(w.Strength), len(tupleModes)-1)],
			Granted: !queued, WaitStart: catalog.NoTime,
		}
		if queued {
			l.WaitStart = since
			return append(rows, l)
		}
		rows = append(rows, l)
	}
	return append(rows, catalog.Lock{
		Type: "transactionid", XID: p.xidOf(w.BlockedBy[0]), PID: session.PID, Mode: "ShareLock", WaitStart: since,
	})
}

// describeAdvisory formats the key of an advisory lock as PostgreSQL does: the database, the two halves of the number,
// and whether it was given as one or two integers. It returns "" for other keys.
func describeAdvisory(key []byte) string {
	database, form, number, ok := keys.DecodeAdvisory(key)
	if !ok {
		return ""
	}
	return fmt.Sprintf("advisory lock [%d,%d,%d,%d]", database, uint32(number>>32), uint32(number), form)
}
