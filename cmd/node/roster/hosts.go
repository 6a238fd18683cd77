package roster

import (
	"maps"
	"sync"
	"time"
)

// ContactMemory is how long a contact with a stranger or with a node of release 0.1.0 counts as current.
const ContactMemory = 30 * time.Second

// Hosts attributes the connections of release 0.1.0, which names its cluster only in gossip, by the host that they come
// from. The zero value trusts no host. It is safe for concurrent use.
type Hosts struct {
	mu   sync.Mutex
	last map[source]time.Time // guarded by mu
}

type source struct {
	host     string
	isMember bool
}

// NoteGossip records that a member or a stranger has sent gossip without a greeting.
func (h *Hosts) NoteGossip(now time.Time, host string, isMember bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.last == nil {
		h.last = map[source]time.Time{}
	}
	maps.DeleteFunc(h.last, func(_ source, at time.Time) bool { return now.Sub(at) >= ContactMemory })
	h.last[source{host, isMember}] = now
}

// Trusts reports whether a member currently gossips from a host, and no stranger does.
func (h *Hosts) Trusts(now time.Time, host string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	member, stranger := h.last[source{host, true}], h.last[source{host, false}]
	return now.Sub(member) < ContactMemory && now.Sub(stranger) >= ContactMemory
}
