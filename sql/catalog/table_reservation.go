package catalog

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// A reservation is a strong table lock that the session takes on its own initiative, so that no other transaction can
// invalidate the next attempt of a statement. Unlike the lock of LOCK TABLE, it can end before the transaction does.

// AddReservations returns list with the locks that would protect what x has done so far. A table that x has only read
// needs Share. One in which it has changed or locked rows needs Exclusive, so that x never waits for a row whose holder
// waits for the table. The list has one entry for each table.
func (x *Transaction) AddReservations(list []TableUse) []TableUse {
	for _, h := range x.copyHolds() {
		t, ok := x.manager.current.Load().byID.get(h.id).(*Table)
		if !ok || t.ID < FirstUserID || x.IsTemporary(t) {
			continue
		}
		mode := Share
		if h.modes.weak() >= RowShare {
			mode = Exclusive
		}
		i := slices.IndexFunc(list, func(u TableUse) bool { return u.ID == h.id })
		if i < 0 {
			list = append(list, TableUse{h.id, mode})
		} else {
			list[i].Mode = max(list[i].Mode, mode)
		}
	}
	return list
}

// Reserve is LockTable for a lock that EndReservations releases.
func (x *Transaction) Reserve(ctx context.Context, u TableUse) error {
	if err := x.LockTable(ctx, u); err != nil {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.hold(u.ID).reserved = u.Mode
	return nil
}

// ReserveUntil is like Reserve, but the reservation lapses at a deadline, whatever the session is doing by then. Such
// reservations exclude each other, so that overlapping ones cannot keep a writer waiting.
func (x *Transaction) ReserveUntil(ctx context.Context, u TableUse, deadline time.Time) error {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	u.Mode = max(u.Mode, ShareRowExclusive)
	if err := x.Reserve(ctx, u); err != nil {
		return err
	}
	x.lapseAt(u, deadline)
	return nil
}

// lapseAt ends a reservation at a deadline, or at an earlier one that it has already.
func (x *Transaction) lapseAt(u TableUse, deadline time.Time) {
	var once sync.Once
	x.mu.Lock()
	h := x.hold(u.ID)
	release := h.lapse
	if release == nil {
		release = func() { x.releaseOnlyStrongLock(u) }
	}
	lapse := func() { once.Do(release) }
	h.lapse = lapse
	x.mu.Unlock()
	timer := time.AfterFunc(time.Until(deadline), lapse)
	x.OnEnd(func(context.Context) {
		timer.Stop()
		once.Do(func() {}) // This waits for a lapse that has begun.
	})
}

// lapseNow ends a table's reservation if it has a time limit.
func (x *Transaction) lapseNow(id ID) {
	if lapse := x.copyHold(id).lapse; lapse != nil {
		lapse()
	}
}

// releaseOnlyStrongLock releases u, which must be x's only strong lock on the table. Unlike trimNames it may run while
// the session takes weak locks, because it keeps all strengths that those use.
func (x *Transaction) releaseOnlyStrongLock(u TableUse) {
	x.mu.Lock()
	h := x.hold(u.ID)
	h.modes, h.reserved = h.modes.without(u.Mode), 0
	x.mu.Unlock()
	var kept []txn.NameLock
	for part := byte(usersPart); part < writersPart+writerParts; part++ {
		kept = append(kept, nameLock(u.ID, part, kvpb.LockShare))
	}
	// The waiting writers go first, and then the next strong lock.
	x.txn.DowngradeNames(x.manager.ctx, kept)
	x.txn.DowngradeNames(x.manager.ctx, []txn.NameLock{nameLock(u.ID, strongPart, kvpb.LockNone)})
}

// EndReservations releases the locks of Reserve after a delay, except on the tables that x has since locked in a strong
// mode.
func (x *Transaction) EndReservations(delay time.Duration) {
	for _, h := range x.copyHolds() {
		if _, fenced := x.fenced[h.id]; h.reserved != 0 && !fenced {
			x.lapseAt(TableUse{h.id, h.reserved}, time.Now().Add(delay))
		}
		if delay == 0 {
			x.lapseNow(h.id)
		}
	}
}
