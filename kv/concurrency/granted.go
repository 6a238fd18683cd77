package concurrency

import (
	"bytes"
	"sort"

	"github.com/cairndb/cairn/kv/kvpb"
)

// GrantedLock describes the lock of one transaction on one key.
type GrantedLock struct {
	Key      []byte
	Txn      kvpb.TxnID
	Strength kvpb.LockStrength
	// Changes is set if the transaction has written the key, or has locked it in order to.
	Changes bool
}

// EachGranted calls visit for the locks in the table from the key start on, in no particular order. visit reports
// whether larger keys are still of interest. It must not call the Manager or retain the key.
func (m *Manager) EachGranted(start []byte, visit func(GrantedLock) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.locks.Ascend(&lock{key: start}, func(l *lock) bool {
		for _, h := range l.holders {
			if !visit(GrantedLock{l.key, h.txn.ID, h.strength, h.durable || h.changes != 0}) {
				return false
			}
		}
		return true
	})
	for _, r := range m.table.runs {
		first := sort.Search(len(r.locks), func(i int) bool { return bytes.Compare(r.key(i), start) >= 0 })
		for i := first; i < len(r.locks); i++ {
			if r.locks[i].isHeld() && !visit(GrantedLock{r.key(i), r.txn.ID, r.strength, r.locks[i].changes != 0}) {
				break
			}
		}
	}
}
