package concurrency

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
)

// What locking reads took is in memory only. A leaseholder that gives its lease away
// hands it over, so that nobody loses a lock because a range has moved. What only it
// knows goes, intents are found where they lie, and waiters come again.
//
//	version, count, transactions…, then for each lock: key, count, {transaction, taken[4]}…

// maxHandOverBytes bounds what is handed over: it goes through the range's log.
// Further locks are lost.
const maxHandOverBytes = 8 << 20

const handOverVersion = 1

var errHandOver = errors.New("malformed locks")

// HandOver returns the locks that locking reads hold, for TakeOver of the next
// leaseholder's manager, and the transactions that hold or wait for one; nil for
// none. Call it while nothing is evaluated.
func (m *Manager) HandOver() (held []byte, txns []kvpb.TxnMeta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var locks []byte
	var waiting []kvpb.TxnMeta
	index := map[kvpb.TxnID]uint64{}
	m.table.locks.Scan(func(l *lock) bool {
		for _, w := range l.queue {
			if t := w.guard.txnMeta(); !t.ID.IsZero() {
				waiting = append(waiting, t)
			}
		}
		var holders []byte
		n := 0
		for i := range l.holders {
			h := &l.holders[i]
			if h.taken == ([kvpb.LockUpdate]acquisitions{}) || m.table.finished.get(h.txn.ID) != nil {
				continue
			}
			at, known := index[h.txn.ID]
			if !known {
				at = uint64(len(txns))
				index[h.txn.ID] = at
				txns = append(txns, h.txn)
			}
			holders = protowire.AppendVarint(holders, at)
			for _, t := range h.taken {
				holders = protowire.AppendVarint(holders, uint64(t.first))
				holders = protowire.AppendVarint(holders, uint64(t.last))
			}
			n++
		}
		if n > 0 {
			locks = protowire.AppendBytes(locks, l.key)
			locks = protowire.AppendVarint(locks, uint64(n))
			locks = append(locks, holders...)
		}
		return len(locks) < maxHandOverBytes
	})
	if len(txns)+len(waiting) == 0 {
		return nil, nil
	}
	held = protowire.AppendVarint([]byte{handOverVersion}, uint64(len(txns)))
	for i := range txns {
		held = protowire.AppendBytes(held, txns[i].Append(nil))
	}
	return append(held, locks...), append(txns, waiting...)
}

// TakeOver gives the locks of HandOver to their holders. Call it before anything is
// evaluated under the new lease. held is kept.
func (m *Manager) TakeOver(held []byte) error {
	if len(held) == 0 || held[0] != handOverVersion {
		return errHandOver
	}
	r := handOverReader{rest: held[1:]}
	txns := make([]kvpb.TxnMeta, r.count())
	for i := range txns {
		if err := txns[i].Unmarshal(r.bytes()); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(r.rest) > 0 {
		key, holders := r.bytes(), r.count()
		if r.failed {
			return errHandOver
		}
		l := m.table.getOrCreate(key)
		for range holders {
			at := r.uint()
			if r.failed || at >= uint64(len(txns)) {
				return errHandOver
			}
			h := l.holder(txns[at].ID)
			if h == nil {
				l.holders = append(l.holders, holder{txn: txns[at]})
				h = &l.holders[len(l.holders)-1]
			}
			for s := range h.taken {
				if h.taken[s] = (acquisitions{int32(r.uint()), int32(r.uint())}); h.taken[s].first != 0 {
					h.strength = max(h.strength, kvpb.LockStrength(s+1))
				}
			}
		}
	}
	if r.failed {
		return errHandOver
	}
	return nil
}

// handOverReader reads what HandOver wrote; failed sticks.
type handOverReader struct {
	rest   []byte
	failed bool
}

func (r *handOverReader) take(n int) bool {
	if n < 0 {
		r.rest, r.failed = nil, true
		return false
	}
	r.rest = r.rest[n:]
	return true
}

func (r *handOverReader) uint() uint64 {
	v, n := protowire.ConsumeVarint(r.rest)
	r.take(n)
	return v
}

func (r *handOverReader) bytes() []byte {
	v, n := protowire.ConsumeBytes(r.rest)
	r.take(n)
	return v
}

// count reads how many of something follow, each of at least a byte.
func (r *handOverReader) count() int {
	n := r.uint()
	if n > uint64(len(r.rest)) {
		r.rest, r.failed = nil, true
		return 0
	}
	return int(n)
}
