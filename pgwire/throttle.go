package pgwire

import (
	"hash/maphash"
	"net/netip"
	"sync"
	"time"

	"github.com/cairndb/cairn/pgwire/hba"
)

const (
	// freeFailures is how many wrong passwords in quick succession are answered without a delay.
	freeFailures = 10
	// failureInterval is the time between the answers to further attempts.
	failureInterval = time.Second
	// maxLoginDelay is the longest that an attempt is delayed. Attempts that would wait longer are refused.
	maxLoginDelay = 5 * time.Second
	// maxPendingAttempts is how many attempts of one host and role can await the verdict of another server.
	maxPendingAttempts = 8
)

// throttle limits how fast one host can guess the password of one role, however many connections it uses. It follows
// the generic cell rate algorithm. Its size is fixed, because clients choose the keys; two keys that collide share a
// limit. It is safe for concurrent use.
type throttle struct {
	seed maphash.Seed
	mu   sync.Mutex
	// forgiven is indexed by a hash of the host and role. Each entry is the time at which that pair's past failures
	// stop counting. Every failure moves it failureInterval later.
	forgiven [1 << 16]time.Duration
	// turns is indexed likewise, and holds the results of turnsOf.
	turns [1 << 10]chan struct{}
}

// attempt records the outcome of a password check at the time now, which is measured from any fixed origin. It returns
// how long to delay the response, or allowed = false if the attempt must be refused without revealing whether the
// password was right. Neither result depends on this attempt's outcome, so a client cannot infer it from the delay and
// disconnect early.
func (t *throttle) attempt(c hba.Client, succeeded bool, now time.Duration) (delay time.Duration, allowed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	forgiven := &t.forgiven[t.hash(c)%uint64(len(t.forgiven))]
	delay = max(0, *forgiven-now-(freeFailures-1)*failureInterval)
	if delay > maxLoginDelay {
		return 0, false
	}
	if !succeeded {
		*forgiven = max(*forgiven, now) + failureInterval
	}
	return delay, true
}

// turnsOf returns the semaphore that enforces maxPendingAttempts for a client.
func (t *throttle) turnsOf(c hba.Client) chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	turns := &t.turns[t.hash(c)%uint64(len(t.turns))]
	if *turns == nil {
		*turns = make(chan struct{}, maxPendingAttempts)
	}
	return *turns
}

func (t *throttle) hash(c hba.Client) uint64 {
	key := struct {
		host netip.Prefix
		user string
	}{user: c.User}
	// An IPv6 host usually has a whole /64 network to itself.
	key.host, _ = c.Address.Prefix(min(c.Address.BitLen(), 64))
	return maphash.Comparable(t.seed, key)
}
