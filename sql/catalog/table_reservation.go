package catalog

import (
	"context"
	"slices"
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

// EndReservations releases the locks of Reserve, except on the tables that x has since locked in a strong mode.
func (x *Transaction) EndReservations(ctx context.Context) {
	for _, h := range x.copyHolds() {
		if _, fenced := x.fenced[h.id]; h.reserved == 0 || fenced {
			continue
		}
		x.mu.Lock()
		held := x.hold(h.id)
		held.modes, held.reserved = held.modes&^modeSet(0).with(h.reserved), 0
		x.mu.Unlock()
		x.trimNames(ctx, h.id)
	}
}
