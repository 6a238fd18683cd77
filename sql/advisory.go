package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// advisoryLocks are the session's advisory locks. PostgreSQL counts how often each
// was taken for the session and for the transaction; so does the list here. What
// it names is claimed (txn.Claims) as long as it is in the list.
type advisoryLocks struct {
	claims *txn.SessionLocks // nil before the first
	taken  []advisoryTaking
	serial int64 // of the last taking
	bytes  int64 // the part of Session.held that taken takes
}

// advisoryTaking is one time that a lock was taken. The list is in the order of
// serials.
type advisoryTaking struct {
	lock        catalog.AdvisoryLock
	transaction bool // until the transaction's end
	serial      int64
}

// advisoryLock qualifies the key of an advisory lock function with the current database.
func (s *Session) advisoryLock(l types.AdvisoryLock) catalog.AdvisoryLock {
	s.open()
	named := catalog.AdvisoryLock{Form: l.Form, Number: l.Number, Shared: l.Shared}
	if d := s.tx.catalog.CurrentDatabase(); d != nil {
		named.Database = d.ID
	}
	return named
}

func advisoryKey(l catalog.AdvisoryLock) []byte {
	return keys.Advisory(uint32(l.Database), l.Form, l.Number)
}

// AdvisoryLock implements types.SessionFunctions.
func (s *Session) AdvisoryLock(ctx context.Context, request types.AdvisoryLock) (bool, error) {
	a, lock := &s.advisory, s.advisoryLock(request)
	if !s.server.config.DB.Version().Active(version.LockStrengths) {
		return false, pgerror.Unsupported("an advisory lock before the cluster's upgrade is final")
	}
	if err := cmp.Or(ctx.Err(), s.held.Resize(&a.bytes, int64(len(a.taken)+1)*advisoryLockBytes)); err != nil {
		return false, err
	}
	if !slices.ContainsFunc(a.taken, func(t advisoryTaking) bool { return t.lock == lock }) {
		if a.claims == nil {
			s.mu.Lock()
			a.claims = s.server.config.DB.NewSessionLocks()
			s.mu.Unlock()
		}
		o := txn.SessionLockOptions{Shared: lock.Shared, Timeout: s.current.lockTimeout, Companion: s.tx.kv}
		if request.Try {
			o.Wait, o.Timeout = kvpb.WaitError, 0
		}
		err := a.claims.Acquire(ctx, advisoryKey(lock), o)
		if _, refused := errors.AsType[*kvpb.LockNotAvailableError](err); refused && request.Try {
			return false, nil
		}
		if err != nil {
			if ctx.Err() != nil {
				return false, err
			}
			// The error must not look retryable, because retrying the session's transaction would not help.
			e := clientError(err)
			s.nameBlockers(ctx, err, e)
			return false, e
		}
		a.claims.Accompany(s.tx.kv)
		// The previous holder of the lock may have committed after this transaction began.
		s.tx.kv.Renew()
	}
	a.serial++
	a.taken = append(a.taken, advisoryTaking{lock, request.Transaction, a.serial})
	s.showAdvisory()
	return true, nil
}

// AdvisoryUnlock implements types.SessionFunctions.
func (s *Session) AdvisoryUnlock(ctx context.Context, request types.AdvisoryLock) (bool, error) {
	lock := s.advisoryLock(request)
	for i, t := range slices.Backward(s.advisory.taken) {
		if t.lock == lock && !t.transaction {
			s.giveBack(ctx, func(other advisoryTaking) bool { return other.serial == s.advisory.taken[i].serial })
			return true, nil
		}
	}
	s.notice("WARNING", pgerror.Newf(pgerror.Warning, "you don't own a lock of type %s", advisoryMode(lock)))
	return false, nil
}

// AdvisoryUnlockAll implements types.SessionFunctions.
func (s *Session) AdvisoryUnlockAll(ctx context.Context) {
	s.giveBack(ctx, func(t advisoryTaking) bool { return !t.transaction })
}

// giveBack takes takings off the list, and gives up what it no longer names.
func (s *Session) giveBack(ctx context.Context, which func(advisoryTaking) bool) {
	a := &s.advisory
	if !slices.ContainsFunc(a.taken, which) {
		return
	}
	var kept, gone []advisoryTaking
	for _, t := range a.taken {
		if which(t) {
			gone = append(gone, t)
		} else {
			kept = append(kept, t)
		}
	}
	a.taken = kept
	s.held.Trim(&a.bytes, int64(len(kept))*advisoryLockBytes)
	s.showAdvisory()
	held := make(map[catalog.AdvisoryLock]bool, len(kept)+len(gone))
	for _, t := range kept {
		held[t.lock] = true
	}
	for _, t := range gone {
		if !held[t.lock] {
			held[t.lock] = true
			a.claims.Release(ctx, advisoryKey(t.lock), t.lock.Shared)
		}
	}
}

// releaseAdvisory gives up what the transaction has taken since a serial; with all
// also what was taken for the session, for a statement that is run again.
func (s *Session) releaseAdvisory(since int64, all bool) {
	if len(s.advisory.taken) > 0 {
		s.giveBack(context.Background(), func(t advisoryTaking) bool {
			return t.serial > since && (all || t.transaction)
		})
	}
}

// closeAdvisory ends the session's locks.
func (s *Session) closeAdvisory() {
	if s.advisory.claims != nil {
		s.advisory.claims.Close(context.Background())
		s.advisory.taken = nil
	}
}

// checkAdvisory terminates the session if its advisory locks expired because its node was unreachable. The session must
// not continue as if it still held them.
func (s *Session) checkAdvisory() error {
	if s.advisory.claims == nil || !s.advisory.claims.Lost() {
		return nil
	}
	e := pgerror.New(pgerror.AdminShutdown, "terminating connection because its advisory locks were lost").
		WithDetail("The node was unreachable for so long that the locks expired.")
	s.Terminate(e)
	return e
}

// showAdvisory notes the locks for others to see.
func (s *Session) showAdvisory() {
	var shown []catalog.AdvisoryLock
	seen := map[catalog.AdvisoryLock]bool{}
	for _, t := range s.advisory.taken {
		if len(shown) == maxShownLocks {
			break
		}
		if !seen[t.lock] {
			seen[t.lock] = true
			shown = append(shown, t.lock)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shownAdvisory = shown
}

func advisoryMode(l catalog.AdvisoryLock) string {
	if l.Shared {
		return "ShareLock"
	}
	return "ExclusiveLock"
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
