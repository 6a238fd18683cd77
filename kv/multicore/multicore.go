// Package multicore adapts pools of workers and shared state to the number of processors.
//
// A mutex or an atomic variable that every request changes limits a large machine, however short the critical section
// is, because its cache line must visit one processor after the other. Such state is divided into stripes, of which a
// request touches one and a rare reader of the whole visits all. docs/benchmarks/serial.md measures the stages that
// remain serial. Any package may import this one.
package multicore

import (
	"iter"
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/invariants"
)

// Workers returns the size of a pool with one worker for the given number of processors, but at least least workers.
func Workers(least, processorsEach int) int { return max(least, runtime.GOMAXPROCS(0)/processorsEach) }

const (
	processorsPerStripe = 4
	// maxStripes bounds the memory of a Striped and the cost of visiting all of it.
	maxStripes     = 16
	cacheLineBytes = 64
)

// stripeCount returns a power of two. A small machine has one stripe, except that the tests always have several.
func stripeCount() int {
	least := 1
	if invariants.Enabled {
		least = 2
	}
	return 1 << (bits.Len(uint(min(Workers(least, processorsPerStripe), maxStripes))) - 1)
}

// Striped holds several values of type T in separate cache lines. T must synchronize its own use. The zero value has
// zero values, and allocates them when it is first used.
type Striped[T any] struct{ stripes atomic.Pointer[[]padded[T]] }

type padded[T any] struct {
	value T
	_     [cacheLineBytes]byte
}

func (s *Striped[T]) load() []padded[T] {
	if all := s.stripes.Load(); all != nil {
		return *all
	}
	s.stripes.CompareAndSwap(nil, new(make([]padded[T], stripeCount())))
	return *s.stripes.Load()
}

// At returns the stripe that the lowest four bits of a hash select.
func (s *Striped[T]) At(hash uint32) *T {
	all := s.load()
	return &all[hash&uint32(len(all)-1)].value
}

// A sync.Pool keeps an item for each processor, so these numbers tell the processors apart.
var (
	lastProcessorNumber atomic.Uint32
	processorNumbers    = sync.Pool{New: func() any { return new(lastProcessorNumber.Add(1)) }}
)

// Local returns any stripe. It is usually the same one for the same processor, which then has it in its cache.
func (s *Striped[T]) Local() *T {
	all := s.load()
	if len(all) == 1 {
		return &all[0].value
	}
	number := processorNumbers.Get().(*uint32)
	defer processorNumbers.Put(number)
	return &all[*number&uint32(len(all)-1)].value
}

// All yields the stripes, always in the same order.
func (s *Striped[T]) All() iter.Seq[*T] {
	return func(yield func(*T) bool) {
		all := s.load()
		for i := range all {
			if !yield(&all[i].value) {
				return
			}
		}
	}
}

// Counter is an integer that is changed much more often than it is read. It is safe for concurrent use.
type Counter struct{ parts Striped[atomic.Int64] }

// Add adds n to the counter.
func (c *Counter) Add(n int64) { c.parts.Local().Add(n) }

// Load returns the sum. It includes any subset of the concurrent additions.
func (c *Counter) Load() (sum int64) {
	for part := range c.parts.All() {
		sum += part.Load()
	}
	return sum
}

// RWMutex is like sync.RWMutex, but readers on different processors do not slow each other down. A writer is slower.
type RWMutex struct{ stripes Striped[sync.RWMutex] }

// RLock locks m for reading. The caller must call RUnlock of the result.
func (m *RWMutex) RLock() *sync.RWMutex {
	stripe := m.stripes.Local()
	stripe.RLock()
	return stripe
}

// Lock locks m for writing.
func (m *RWMutex) Lock() {
	for stripe := range m.stripes.All() {
		stripe.Lock()
	}
}

// Unlock undoes Lock.
func (m *RWMutex) Unlock() {
	for stripe := range m.stripes.All() {
		stripe.Unlock()
	}
}

// TimedMutex is a mutex that measures how long goroutines wait for it. That costs nothing while it is uncontended.
type TimedMutex struct {
	mu     sync.Mutex
	waited atomic.Int64
}

// Lock locks m.
func (m *TimedMutex) Lock() {
	if m.mu.TryLock() {
		return
	}
	began := time.Now()
	m.mu.Lock()
	m.waited.Add(int64(time.Since(began)))
}

// Unlock unlocks m.
func (m *TimedMutex) Unlock() { m.mu.Unlock() }

// Waited returns the total time that all calls of Lock have waited.
func (m *TimedMutex) Waited() time.Duration { return time.Duration(m.waited.Load()) }
