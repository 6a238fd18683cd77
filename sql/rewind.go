package sql

import (
	"context"
	"math/rand/v2"
	"unsafe"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file has the only list of the session state that can be undone. ROLLBACK, errors, savepoints, exception blocks
// and retries all call Session.mark beforehand, and Session.rewind to return to the mark.
//
// A retry undoes more than a rollback does, because the client has asked for each effect only once. An effect that no
// part can undo must call Session.preventRetry. That happens by default for volatile built-in functions
// (types.Overload.PreventsRetry) and for utility statements (isRetrySafe). A test fails for a field of Session that
// has not been classified.

// sessionPart is one kind of session state.
type sessionPart interface {
	// mark stores the part's state in its fields of m.
	mark(s *Session, m *sessionMark)
	// rewind restores that state. Only transactionPart can fail.
	rewind(ctx context.Context, s *Session, m *sessionMark, why rewindCause) error
}

// transactionalPart is a part that a rollback undoes. A client can keep any number of its marks as savepoints.
type transactionalPart interface {
	sessionPart
	// bytes estimates the memory that a new mark keeps alive in addition to the previous one, which is empty if there
	// is none. It does not include the fields of the mark themselves.
	bytes(s *Session, m, previous *sessionMark) int64
}

// transactionalParts are undone by a rollback, as in PostgreSQL, in this order. A retry then undoes retriedParts too.
var (
	transactionalParts = [...]transactionalPart{
		portalPart{}, transactionPart{}, advisoryPart{}, constraintPart{}, notificationPart{}, largeObjectPart{},
		settingsPart{},
	}
	retriedParts = [...]sessionPart{heldCursorPart{}, preparedPart{}, sequencePart{}, randomPart{}, dialectPart{}}
)

// markKind is a set of flags that say how a mark will be used.
type markKind uint8

const (
	// wholeTransaction is set if the KV transaction has done no work before the mark, so that a rewind ends or restarts
	// it. Otherwise the mark sets a savepoint.
	wholeTransaction markKind = 1 << iota
	// forRetry is set if the mark includes the parts that are not transactional.
	forRetry
)

// rewindCause is the reason for a rewind.
type rewindCause uint8

const (
	rolledBack rewindCause = iota
	// failed is an error in a block. The portals keep their names until the client rolls back.
	failed
	// retried means that the work since the mark is about to run again. It needs a mark with forRetry.
	retried
)

// sessionMark is a state to which the session can return, any number of times.
type sessionMark struct {
	kind         markKind
	irreversible int64

	portals       int64 // the serial number of the last portal created before the mark
	transaction   transactionMark
	advisory      int64 // the serial number of the last advisory lock acquired before the mark
	constraints   exec.DeferredSavepoint
	notifications notificationMark
	largeObjects  openLargeObjects
	settings      settingsSnapshot

	cursors        []cursorMark
	unnamedCursors int64
	prepared       int64 // the serial number of the last PREPARE before the mark
	sequences      catalog.SequenceMark
	random         rand.PCG
	seeded         bool
	dialect        dialectMark
}

func (m *sessionMark) isWhole() bool { return m.kind&wholeTransaction != 0 }

// mark stores the session's state in m.
func (s *Session) mark(m *sessionMark, kind markKind) {
	m.kind, m.irreversible = kind, s.tx.irreversible.Load()
	for _, part := range transactionalParts {
		part.mark(s, m)
	}
	if kind&forRetry != 0 {
		for _, part := range retriedParts {
			part.mark(s, m)
		}
	}
}

// rewind returns the session to a mark. It fails only if the mark is a savepoint to which the KV transaction cannot
// return. The transaction must then be rolled back.
func (s *Session) rewind(ctx context.Context, m *sessionMark, why rewindCause) error {
	err := rewindParts(ctx, s, m, why, transactionalParts[:])
	if err == nil && why == retried {
		err = rewindParts(ctx, s, m, why, retriedParts[:])
	}
	return err
}

func rewindParts[P sessionPart](ctx context.Context, s *Session, m *sessionMark, why rewindCause, parts []P) error {
	for _, part := range parts {
		if err := part.rewind(ctx, s, m, why); err != nil {
			return err
		}
	}
	return nil
}

// preventRetry records an effect that no rewind undoes, so that the work since any earlier mark is not run again.
func (s *Session) preventRetry() { s.tx.irreversible.Add(1) }

// canRetryFrom reports whether a rewind would undo everything that the session has done since a mark.
func (s *Session) canRetryFrom(m *sessionMark) bool {
	for _, c := range m.cursors {
		p := s.portals.byName[c.name]
		if p == nil || p.cursor != c.cursor || !p.held && p.cursor.position != c.position {
			return false // A cursor has been closed, or has moved without retaining its rows.
		}
	}
	return s.tx.irreversible.Load() == m.irreversible && !(m.isWhole() && s.tx.continued)
}

// portalPart holds the portals and cursors that end with the transaction. They are stopped first, because they read in
// the transaction.
type portalPart struct{}

func (portalPart) mark(s *Session, m *sessionMark) {
	m.portals = s.portals.serial
	if m.isWhole() {
		m.portals = 0 // Bind can create a portal before the transaction begins.
	}
}

func (portalPart) rewind(_ context.Context, s *Session, m *sessionMark, why rewindCause) error {
	switch {
	case why == failed:
		s.portals.fail(m.portals)
	case why == retried && m.isWhole():
		s.portals.resetForRetry()
	default:
		s.portals.closeIf(func(p *portal) bool { return !p.held && p.serial > m.portals })
	}
	return nil
}

func (portalPart) bytes(*Session, *sessionMark, *sessionMark) int64 { return 0 }

// transactionPart holds the writes, schema changes, row and table locks, modes and timestamps of the transaction.
type transactionPart struct{}

type transactionMark struct {
	state transactionState
	modes transactionModes
	// These fields are set only for a savepoint.
	kv         txn.Savepoint
	locks      txn.LockMark
	catalog    catalog.Savepoint
	tableLocks lock.Savepoint
	audited    int
}

func (transactionPart) mark(s *Session, m *sessionMark) {
	t := &m.transaction
	if !m.isWhole() {
		s.ensureTxn()
		t.kv, t.locks, t.audited = s.tx.kv.Savepoint(), s.tx.kv.MarkLocks(), s.audit.changes
		t.catalog, t.tableLocks = s.tx.catalog.Savepoint(), s.tx.catalog.Locker().Savepoint()
	}
	t.state, t.modes = s.tx.state, s.tx.transactionModes
}

func (transactionPart) rewind(ctx context.Context, s *Session, m *sessionMark, why rewindCause) error {
	t := &m.transaction
	switch {
	case m.isWhole() && why == retried:
		s.restartTransaction(t)
		return nil
	case m.isWhole():
		s.rollbackKV()
		return nil
	}
	if err := s.tx.kv.RollbackTo(ctx, t.kv); err != nil {
		return err
	}
	if s.audit.changes > t.audited {
		s.audit.undo(t.audited)
	}
	s.tx.kv.ReleaseLocks(ctx, t.locks)
	s.tx.catalog.RollbackTo(t.catalog)
	s.tx.readOnly = t.modes.readOnly
	return s.tx.catalog.ReleaseLocks(ctx, t.tableLocks)
}

func (transactionPart) bytes(s *Session, m, previous *sessionMark) int64 {
	return m.transaction.tableLocks.Bytes() + s.tx.catalog.BytesSince(previous.transaction.catalog)
}

// advisoryPart holds the advisory locks. A retry also releases the session-level ones, because it acquires them again.
type advisoryPart struct{}

func (advisoryPart) mark(s *Session, m *sessionMark) { m.advisory = s.advisory.serial }

func (advisoryPart) rewind(_ context.Context, s *Session, m *sessionMark, why rewindCause) error {
	s.advisory.releaseSince(m.advisory, why == retried)
	return nil
}

func (advisoryPart) bytes(*Session, *sessionMark, *sessionMark) int64 { return 0 }

// constraintPart holds the modes of SET CONSTRAINTS and the pending checks.
type constraintPart struct{}

func (constraintPart) mark(s *Session, m *sessionMark) { m.constraints = s.tx.deferred.Savepoint() }

func (constraintPart) rewind(_ context.Context, s *Session, m *sessionMark, _ rewindCause) error {
	if m.isWhole() {
		s.tx.deferred.Reset() // This also frees the rows of pending triggers.
	}
	s.tx.deferred.RollbackTo(m.constraints)
	return nil
}

func (constraintPart) bytes(_ *Session, m, _ *sessionMark) int64 { return m.constraints.Bytes() }

// notificationPart holds the transaction's LISTEN, UNLISTEN and NOTIFY statements.
type notificationPart struct{}

func (notificationPart) mark(s *Session, m *sessionMark) { m.notifications = s.notifications.mark() }

func (notificationPart) rewind(_ context.Context, s *Session, m *sessionMark, _ rewindCause) error {
	s.notifications.rollbackTo(m.notifications)
	return nil
}

func (notificationPart) bytes(*Session, *sessionMark, *sessionMark) int64 { return 0 }

// largeObjectPart holds the descriptors of large objects. Only a retry restores their positions.
type largeObjectPart struct{}

func (largeObjectPart) mark(s *Session, m *sessionMark) { m.largeObjects = s.tx.largeObjects }

func (largeObjectPart) rewind(_ context.Context, s *Session, m *sessionMark, why rewindCause) error {
	if why == retried {
		s.tx.largeObjects = m.largeObjects
	} else {
		s.tx.largeObjects = s.tx.largeObjects.openedBefore(m.largeObjects)
	}
	return nil
}

func (largeObjectPart) bytes(_ *Session, m, _ *sessionMark) int64 {
	return int64(cap(m.largeObjects)) * int64(unsafe.Sizeof(openLargeObject{}))
}

// settingsPart holds the settings. Only a retry makes the names of custom settings undefined again.
type settingsPart struct{}

func (settingsPart) mark(s *Session, m *sessionMark) { m.settings = s.settings.snapshot() }

func (settingsPart) rewind(_ context.Context, s *Session, m *sessionMark, why rewindCause) error {
	if why == retried {
		s.settings.rewind(m.settings)
	} else {
		s.settings.restore(m.settings)
	}
	s.settings.apply()
	return nil
}

func (settingsPart) bytes(s *Session, m, previous *sessionMark) int64 {
	if m.settings.current == previous.settings.current {
		return 0
	}
	return s.settings.size()
}

// heldCursorPart holds the positions of the cursors that exist at the mark, and the counter for the names of new ones.
type heldCursorPart struct{}

type cursorMark struct {
	name     string
	cursor   *cursor
	position int64
	current  []types.Datum
}

func (heldCursorPart) mark(s *Session, m *sessionMark) {
	clear(m.cursors)
	m.cursors, m.unnamedCursors = m.cursors[:0], s.portals.unnamed
	if n := len(s.portals.byName); n == 0 || n == 1 && s.portals.byName[""] != nil {
		return // This is the usual case, and iterating over a map is slow.
	}
	for name, p := range s.portals.byName {
		// A restart of the whole transaction begins the other portals again.
		if c := p.cursor; c != nil && (p.held || !m.isWhole()) {
			m.cursors = append(m.cursors, cursorMark{name, c, c.position, c.current})
		}
	}
}

func (heldCursorPart) rewind(_ context.Context, s *Session, m *sessionMark, _ rewindCause) error {
	for _, c := range m.cursors {
		c.cursor.position, c.cursor.current = c.position, c.current
	}
	s.portals.unnamed = m.unnamedCursors
	return nil
}

// preparedPart holds the statements that PREPARE creates. Removing or replacing one prevents a retry.
type preparedPart struct{}

func (preparedPart) mark(s *Session, m *sessionMark) { m.prepared = s.prepared.serial }

func (preparedPart) rewind(_ context.Context, s *Session, m *sessionMark, _ rewindCause) error {
	if s.prepared.serial == m.prepared {
		return nil
	}
	for name, p := range s.prepared.byName {
		if p.serial > m.prepared {
			s.prepared.remove(name)
		}
	}
	return nil
}

// sequencePart holds currval and lastval. The retry draws new values, like one by the client.
type sequencePart struct{}

func (sequencePart) mark(s *Session, m *sessionMark) { m.sequences = s.sequences.Mark() }

func (sequencePart) rewind(_ context.Context, s *Session, m *sessionMark, _ rewindCause) error {
	// An INSERT that has deferred its checks runs again only to report a duplicate key. PostgreSQL would have run it
	// once, so it should not leave a larger gap in the sequence.
	s.sequences.Rewind(m.sequences, s.tx.deferredChecks)
	s.tx.deferredChecks = false
	return nil
}

// randomPart holds the generator that setseed has started, if there is one.
type randomPart struct{}

func (randomPart) mark(s *Session, m *sessionMark) {
	m.seeded = s.types.Random != nil
	if m.seeded {
		m.random = *s.types.Random
	}
}

func (randomPart) rewind(_ context.Context, s *Session, m *sessionMark, _ rewindCause) error {
	s.types.Random = nil
	if m.seeded {
		s.types.Random = new(m.random)
	}
	return nil
}

// dialectPart holds the state of MySQL mode that a statement changes while it runs.
type dialectPart struct{}

func (dialectPart) mark(s *Session, m *sessionMark) { m.dialect = s.dialect.mark() }

func (dialectPart) rewind(_ context.Context, s *Session, m *sessionMark, _ rewindCause) error {
	s.dialect.rewind(m.dialect)
	return nil
}
