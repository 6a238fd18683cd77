package concurrency

import (
	"errors"

	"github.com/cairndb/cairn/kv/kvpb"
)

// The locks of locking reads are unreplicated: they exist only in the leaseholder's memory. A leaseholder that
// transfers its lease hands them over, so that no transaction loses a lock because a range has moved. Intents need no
// handover, because the new leaseholder finds them in storage, and waiting requests are sent again.

var errMalformedHandover = errors.New("malformed lock handover")

// HandOver returns the unreplicated locks, encoded for the next leaseholder's TakeOver. It also returns the
// transactions that hold one of these locks or wait for a lock. No request may be evaluating during the call.
func (m *Manager) HandOver() (held []byte, txns []kvpb.TxnMeta) {
	h, waiting := m.collectLocks()
	return h.Append(nil), append(h.txns, waiting...)
}

// collectLocks returns the unreplicated locks of unfinished transactions, and the transactions that wait for a lock.
func (m *Manager) collectLocks() (result lockHandover, waiting []kvpb.TxnMeta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	index := map[kvpb.TxnID]uint64{}
	m.table.unpackAll(kvpb.Span{EndKey: pastAllKeys})
	m.table.locks.Scan(func(l *lock) bool {
		for _, w := range l.queue {
			if t := w.guard.txnMeta(); !t.ID.IsZero() {
				waiting = append(waiting, t)
			}
		}
		var holders []handedHolder
		for i := range l.holders {
			h := &l.holders[i]
			handed := h.handedAcquisitions()
			if len(handed) == 0 || m.table.finished.get(h.txn.ID) != nil {
				continue
			}
			at, known := index[h.txn.ID]
			if !known {
				at = uint64(len(result.txns))
				index[h.txn.ID] = at
				result.txns = append(result.txns, h.txn)
			}
			holders = append(holders, handedHolder{at, handed})
		}
		if len(holders) > 0 {
			result.locks = append(result.locks, handedLock{l.key, holders})
		}
		return true
	})
	return result, waiting
}

// handedAcquisitions returns the strengths at which locking reads have acquired the lock.
func (h *holder) handedAcquisitions() (result []handedAcquisition) {
	for s, t := range h.taken {
		if t.first != 0 || t.last != 0 {
			result = append(result, handedAcquisition{kvpb.LockStrength(s + 1), t.first, t.last})
		}
	}
	return result
}

// TakeOver installs the locks that the previous leaseholder's HandOver returned. It must be called before any request
// is evaluated under the new lease. The manager keeps references into held. It fails if the encoding is malformed.
func (m *Manager) TakeOver(held []byte) error {
	var handover lockHandover
	if err := handover.Unmarshal(held); err != nil || !handover.isValid() {
		return errMalformedHandover
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, handed := range handover.locks {
		l := m.table.getOrCreate(handed.key)
		for _, from := range handed.holders {
			h := m.table.hold(l, &handover.txns[from.txn])
			clear(h.taken[:])
			h.changes = mayChange
			for _, a := range from.acquisitions {
				t := &h.taken[a.strength-1]
				t.first, t.last = a.first, a.last
				if t.first != 0 {
					h.strength = max(h.strength, a.strength)
				}
			}
		}
	}
	return nil
}

// isValid reports whether all transaction indexes and lock strengths are in range.
func (h *lockHandover) isValid() bool {
	for _, l := range h.locks {
		for _, holder := range l.holders {
			if holder.txn >= uint64(len(h.txns)) {
				return false
			}
			for _, a := range holder.acquisitions {
				if a.strength == kvpb.LockNone || a.strength > kvpb.LockUpdate {
					return false
				}
			}
		}
	}
	return true
}
