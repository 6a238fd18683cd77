package lock

import (
	"context"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// Reserve is LockStrong for a reservation, which is a lock that the session takes on its own initiative, so that no
// other transaction can invalidate the next attempt of a statement. Unlike other locks, it can end before the
// transaction does.
func (l *Locker) Reserve(ctx context.Context, r Request) error {
	if err := l.LockStrong(ctx, r); err != nil {
		return err
	}
	l.update(r.ID, func(e *entry) { e.reserved = r.Mode })
	return nil
}

// ReserveUntil is like Reserve, but the reservation lapses at a deadline, whatever the session is doing by then. Such
// reservations exclude each other, so that overlapping ones cannot keep a writer waiting.
func (l *Locker) ReserveUntil(ctx context.Context, r Request, deadline time.Time) error {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	r.Mode = max(r.Mode, ShareRowExclusive)
	if err := l.Reserve(ctx, r); err != nil {
		return err
	}
	l.lapseAt(r, deadline)
	return nil
}

// EndReservations releases the reservations after a delay, except on the relations that the transaction has since
// locked in a strong mode.
func (l *Locker) EndReservations(delay time.Duration) {
	for _, e := range l.copyEntries() {
		if e.reserved != 0 && !l.HasFenced(e.id) {
			l.lapseAt(Request{e.id, e.reserved}, time.Now().Add(delay))
		}
		if delay == 0 {
			l.lapseNow(e.id)
		}
	}
}

// lapse is the end of a reservation with a time limit.
type lapse struct {
	request Request
	once    sync.Once
	timers  []*time.Timer
}

// cancel keeps the lapse from beginning, or waits for it.
func (p *lapse) cancel() {
	for _, t := range p.timers {
		t.Stop()
	}
	p.once.Do(func() {})
}

// lapseAt ends a reservation at a deadline, or at an earlier one that it has already.
func (l *Locker) lapseAt(r Request, deadline time.Time) {
	p := l.copyEntry(r.ID).lapse
	if p == nil {
		p = &lapse{request: r}
		l.update(r.ID, func(e *entry) { e.lapse = p })
		l.lapses = append(l.lapses, p)
	}
	p.timers = append(p.timers, time.AfterFunc(time.Until(deadline), func() { l.lapseNow(r.ID) }))
}

// lapseNow ends a relation's reservation if it has a time limit, or waits until another call has. It is safe for
// concurrent use.
func (l *Locker) lapseNow(id ID) {
	if p := l.copyEntry(id).lapse; p != nil {
		p.once.Do(func() { l.releaseOnlyStrongLock(p.request) })
	}
}

// releaseOnlyStrongLock releases r, which must be the transaction's only strong lock on the relation. Unlike trimKeys
// it may run while the session takes weak locks, because it keeps all strengths that those use.
func (l *Locker) releaseOnlyStrongLock(r Request) {
	l.update(r.ID, func(e *entry) { e.modes, e.reserved = e.modes.without(r.Mode), 0 })
	var kept []txn.NameLock
	for key := byte(usersKey); key < writersKey+slots; key++ {
		kept = append(kept, keyLock(r.ID, key, kvpb.LockShare))
	}
	// The waiting writers go first, and then the next strong lock.
	l.txn.DowngradeNames(l.manager.ctx, kept)
	l.txn.DowngradeNames(l.manager.ctx, []txn.NameLock{keyLock(r.ID, strongKey, kvpb.LockNone)})
}
