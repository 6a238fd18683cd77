package engine

import "sync"

// Mutex is a fair mutex that may be held during I/O or other waits. Its waiters block on channels. Under
// testing/synctest, virtual time does not advance while a goroutine waits for a sync.Mutex, so a simulated disk
// operation under such a mutex would never finish.
type Mutex struct {
	mu      sync.Mutex
	held    bool            // guarded by mu
	waiting []chan struct{} // guarded by mu; in order of arrival
}

// Lock acquires the mutex, blocking until it is free.
func (m *Mutex) Lock() {
	m.mu.Lock()
	if !m.held {
		m.held = true
		m.mu.Unlock()
		return
	}
	turn := make(chan struct{})
	m.waiting = append(m.waiting, turn)
	m.mu.Unlock()
	<-turn
}

// TryLock acquires the mutex if it is free, and reports whether it did.
func (m *Mutex) TryLock() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.held {
		return false
	}
	m.held = true
	return true
}

// Unlock releases the mutex to the longest waiter.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.waiting) == 0 {
		m.held = false
		return
	}
	close(m.waiting[0])
	m.waiting[0] = nil
	m.waiting = m.waiting[1:]
}
