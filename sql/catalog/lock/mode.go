package lock

import (
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// Mode is the mode of a table lock.
type Mode uint8

// The lock modes of PostgreSQL, with its numbers. The first three are weak, and the others strong.
const (
	AccessShare Mode = iota + 1
	RowShare
	RowExclusive
	ShareUpdateExclusive
	Share
	ShareRowExclusive
	Exclusive
	AccessExclusive
)

var modeNames = [...]string{
	"", "AccessShareLock", "RowShareLock", "RowExclusiveLock", "ShareUpdateExclusiveLock", "ShareLock",
	"ShareRowExclusiveLock", "ExclusiveLock", "AccessExclusiveLock",
}

// String returns the name that pg_locks has for the mode.
func (m Mode) String() string { return modeNames[min(int(m), len(modeNames)-1)] }

// IsWeak reports whether m is one of the modes of queries and DML.
func (m Mode) IsWeak() bool { return m <= RowExclusive }

// blocks reports whether the strong mode m conflicts with a weak mode. Either may be 0, which conflicts with nothing.
func (m Mode) blocks(weak Mode) bool {
	switch weak {
	case AccessShare:
		return m == AccessExclusive
	case RowShare:
		return m >= Exclusive
	case RowExclusive:
		return m >= Share
	}
	return false
}

// Request is a relation and a lock mode.
type Request struct {
	ID   ID
	Mode Mode
}

// modeSet is a set of lock modes.
type modeSet uint16

func (s modeSet) has(m Mode) bool        { return s&(1<<m) != 0 }
func (s modeSet) with(m Mode) modeSet    { return s | 1<<m }
func (s modeSet) without(m Mode) modeSet { return s &^ (1 << m) }

// weak returns the strongest weak mode in the set, or 0.
func (s modeSet) weak() Mode {
	for m := RowExclusive; m > 0; m-- {
		if s.has(m) {
			return m
		}
	}
	return 0
}

// Each relation has a few keys that exist only to be locked (keys.TableLock). PostgreSQL's conflict matrix for tables
// is composed from the conflicts of the row lock strengths on those keys:
//
//	                        strong     users       writers[0…7]
//	AccessShare                        KeyShare
//	RowShare                           Share
//	RowExclusive                       Share       Share, on all
//	ShareUpdateExclusive    Update
//	Share                   Share                  Update, on its own
//	ShareRowExclusive       Update                 Update, on one
//	Exclusive               Update     NoKeyUpdate
//	AccessExclusive         Update     Update
//
// A request for Share first makes one of the "writers" its own by locking the matching key of slots[0…7], so that two
// requests that wait for a writer do not wait for each other afterwards.
//
// Two more keys exist so that every wait for a descriptor version is an edge in the deadlock graph:
//
//   - The owner of a fence locks "fence" before it stores the fence. A statement that the fence excludes queues there,
//     and keeps its lock until it uses the relation, so that the next schema change cannot overtake it.
//   - A transaction that uses an older version of a table while an index is built or dropped online gets a lock on
//     "outdated". The index change waits for those transactions and for no others.
//
// The numbers are shared with the nodes of other releases, and must not change.
const (
	strongKey  = 0
	usersKey   = 1
	writersKey = 2
	// slots is how many transactions can hold Share at once.
	slots       = 8
	slotsKey    = writersKey + slots
	outdatedKey = slotsKey + slots
	fenceKey    = outdatedKey + 1
)

func keyLock(id ID, key byte, s kvpb.LockStrength) txn.NameLock {
	return txn.NameLock{Key: keys.TableLock(uint32(id), key), Strength: s}
}

// keyOf is the inverse of keyLock.
func keyOf(l txn.NameLock) byte { return l.Key[len(l.Key)-1] }

func slotLock(id ID, slot int) txn.NameLock { return keyLock(id, slotsKey+byte(slot), kvpb.LockUpdate) }

// fenceLock returns the lock of mode m on "fence". The strengths of a schema change and a statement conflict exactly if
// the change's Fence excludes the statement.
func (m Mode) fenceLock(id ID) txn.NameLock {
	switch {
	case m == AccessExclusive:
		return keyLock(id, fenceKey, kvpb.LockUpdate)
	case m >= Share:
		return keyLock(id, fenceKey, kvpb.LockNoKeyUpdate)
	case m == RowExclusive:
		return keyLock(id, fenceKey, kvpb.LockShare)
	default:
		return keyLock(id, fenceKey, kvpb.LockKeyShare)
	}
}

// queueLock returns the lock of the strong mode m on "strong", where strong requests queue behind each other.
func (m Mode) queueLock(id ID) txn.NameLock {
	if m == Share {
		return keyLock(id, strongKey, kvpb.LockShare)
	}
	return keyLock(id, strongKey, kvpb.LockUpdate)
}

// changeLocks returns the locks that a schema change takes before it fences the relation. Two changes in Share mode
// exclude each other, unlike in PostgreSQL, because each of them writes the descriptor.
func (m Mode) changeLocks(id ID) []txn.NameLock {
	if m < Share {
		return []txn.NameLock{m.queueLock(id)}
	}
	return []txn.NameLock{m.queueLock(id), m.fenceLock(id)}
}

// locks returns the locks of mode m on "users" and "writers". For Share and ShareRowExclusive, slot selects one of the
// "writers". A weak mode includes the locks of the weaker modes, so that it can be downgraded to them.
func (m Mode) locks(id ID, slot int) []txn.NameLock {
	switch m {
	case AccessShare:
		return []txn.NameLock{keyLock(id, usersKey, kvpb.LockKeyShare)}
	case RowShare:
		return append(AccessShare.locks(id, 0), keyLock(id, usersKey, kvpb.LockShare))
	case RowExclusive:
		all := RowShare.locks(id, 0)
		for i := range byte(slots) {
			all = append(all, keyLock(id, writersKey+i, kvpb.LockShare))
		}
		return all
	case Share, ShareRowExclusive:
		return []txn.NameLock{keyLock(id, writersKey+byte(slot), kvpb.LockUpdate)}
	case Exclusive:
		return []txn.NameLock{keyLock(id, usersKey, kvpb.LockNoKeyUpdate)}
	case AccessExclusive:
		return []txn.NameLock{keyLock(id, usersKey, kvpb.LockUpdate)}
	default:
		return nil
	}
}
