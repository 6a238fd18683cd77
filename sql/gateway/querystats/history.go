package querystats

import (
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/kvpb"
)

// ring holds the most recently added values, in no particular order.
type ring[T any] struct {
	values []T
	oldest int
}

func (r *ring[T]) add(v T, capacity int) {
	if len(r.values) < capacity {
		r.values = append(r.values, v)
		return
	}
	r.values[r.oldest], r.oldest = v, (r.oldest+1)%capacity
}

// StatementList holds the distinct statements of a transaction. If there are too many, it has the first few and the
// latest. Unused elements are zero.
type StatementList [8]Key

// Add adds a statement.
func (l *StatementList) Add(k Key) {
	i := slices.IndexFunc(l[:], func(have Key) bool { return have == k || have == Key{} })
	if i < 0 {
		i = len(l) - 1
	}
	l[i] = k
}

// Transaction describes a transaction that may have blocked others. Its Query is empty, because the texts of the
// statements are looked up only for actual blockers.
type Transaction struct {
	Party
	Statements StatementList
}

// maxHistory is the number of transactions in a History. They need to stay only for identifyInterval.
const maxHistory = 8192

// History holds a node's most recently ended transactions. The zero value is ready for use.
type History struct {
	mu    sync.Mutex // guards ended
	ended ring[Transaction]
}

// Add adds a transaction.
func (h *History) Add(t Transaction) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ended.add(t, maxHistory)
}

// Find returns those of the wanted transactions that the history has.
func (h *History) Find(wanted map[kvpb.TxnID]bool) (found []Transaction) {
	h.mu.Lock()
	defer h.mu.Unlock()
	// Blockers are asked about at once, so the search begins with the latest transaction and seldom goes far.
	all := h.ended.values
	for age := 1; age <= len(all) && len(found) < len(wanted); age++ {
		if t := &all[(h.ended.oldest-age+len(all))%len(all)]; wanted[t.Transaction] {
			found = append(found, *t)
		}
	}
	return found
}
