package sortkey

import (
	"slices"
	"sync/atomic"
	"unicode"
)

// endOfAlphabets follows the Latin, Greek and Cyrillic letters.
const endOfAlphabets = 0x530

// alphabets weighs the strings of those scripts several times faster than the library. Like isSimple, it relies on a
// string without combining marks having the weights of its characters if each pair of neighbors has, which
// TestAlphabets checks.
type alphabets struct {
	weights [endOfAlphabets]levels
	// pairs has two bits for each pair of characters. They are set when the pair is first seen.
	pairs [endOfAlphabets * endOfAlphabets / 16]atomic.Uint32
}

const pairIsKnown, pairIsIndependent = 1, 2

// withAlphabets lists the last rules that got alphabets. Earlier ones lose theirs, because each takes half a megabyte
// and users can define any number of collations.
var withAlphabets struct {
	rules [64]atomic.Pointer[Rules]
	count atomic.Uint64
}

func (r *Rules) loadAlphabets() *alphabets {
	a := r.alphabets.Load()
	if a != nil {
		return a
	}
	a = r.newAlphabets()
	if r.alphabets.CompareAndSwap(nil, a) {
		place := withAlphabets.count.Add(1) % uint64(len(withAlphabets.rules))
		if oldest := withAlphabets.rules[place].Swap(r); oldest != nil {
			oldest.alphabets.Store(nil)
		}
	}
	return a
}

func (r *Rules) newAlphabets() *alphabets {
	a, w := &alphabets{}, newWorker(r.options.Language)
	for c := range a.weights {
		r.weigh(w, string(rune(c)))
		for i, level := range w.levels {
			a.weights[c][i] = slices.Clone(level)
		}
	}
	return a
}

// weighQuickly has the same result as weigh.
func (r *Rules) weighQuickly(w *worker, s string) {
	if !r.weighByTable(w, s) {
		r.weigh(w, s)
	}
}

// weighByTable is like weigh, but reports false unless the string qualifies.
func (r *Rules) weighByTable(w *worker, s string) bool {
	if r.numeric || r.backwards {
		return false
	}
	a, previous := r.loadAlphabets(), rune(0)
	for _, c := range s {
		if c >= endOfAlphabets || !r.areIndependent(a, w, previous, c) {
			return false
		}
		previous = c
	}
	w.reset()
	for _, c := range s {
		for i, level := range &a.weights[c] {
			w.levels[i] = append(w.levels[i], level...)
		}
	}
	return true
}

func (r *Rules) areIndependent(a *alphabets, w *worker, first, second rune) bool {
	n := first*endOfAlphabets + second
	word, shift := &a.pairs[n/16], n%16*2
	bits := word.Load() >> shift
	if bits&pairIsKnown == 0 {
		r.weigh(w, string([]rune{first, second}))
		bits = pairIsKnown | pairIsIndependent
		for i, level := range w.levels {
			apart := slices.Concat(a.weights[first][i], a.weights[second][i])
			if unicode.IsMark(second) || !slices.Equal(level, apart) {
				bits = pairIsKnown
			}
		}
		word.Or(bits << shift)
	}
	return bits&pairIsIndependent != 0
}
