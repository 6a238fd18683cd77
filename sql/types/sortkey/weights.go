package sortkey

import (
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"
)

// The weights of a letter without an accent, and of a small letter.
const (
	commonSecondary = 0x20
	commonTertiary  = 0x02
)

// levels are the primary, secondary and tertiary weights of a string.
type levels [3][]uint32

// element has the weights of an ASCII character, which are zero at the levels that ignore it.
type element struct {
	weights [3]uint32
	code    byte // the primary weight as it is written in a key
	// expands is set if the character has several weights at one level.
	expands bool
}

// worker has the buffers of one goroutine.
type worker struct {
	collator *collate.Collator
	// primaryCollator ignores the other levels. It is made at its first use.
	primaryCollator *collate.Collator
	buffer          collate.Buffer
	levels, spare   levels
	text, key       []byte
	operands        [2]operand
	ends            map[string]bool // the results of endsWeights
}

func newWorker(tag language.Tag) *worker {
	return &worker{collator: collate.New(tag), ends: map[string]bool{}}
}

func (r *Rules) worker() *worker {
	r.prepare.Do(r.computeTables)
	w, ok := r.workers.Get().(*worker)
	if !ok {
		w = newWorker(r.options.Language)
	}
	return w
}

func (r *Rules) release(w *worker) {
	const largestKept = 1 << 16
	if max(cap(w.text), cap(w.key), cap(w.levels[1]), cap(w.spare[1])) <= largestKept {
		r.workers.Put(w)
	}
}

func (w *worker) reset() {
	for i := range w.levels {
		w.levels[i] = w.levels[i][:0]
	}
}

// read sets w.levels to the library's weights for s. In the library's keys, two zero bytes separate the levels. A
// primary weight has three bytes if its first bit is set and otherwise two, a secondary one two, and a tertiary one.
func (w *worker) read(s []byte) {
	w.reset()
	w.buffer.Reset()
	key, level := w.collator.Key(&w.buffer, s), 0
	for len(key) > 0 {
		weight, size := uint32(key[0]), 1
		if level < 2 {
			weight, size = weight<<8|uint32(key[1]), 2
		}
		if level == 0 && weight >= 0x8000 {
			weight, size = (weight-0x8000)<<8|uint32(key[2]), 3
		}
		key = key[size:]
		if weight == 0 {
			level++
		} else {
			w.levels[level] = append(w.levels[level], weight)
		}
	}
}

// firstPrimary returns the library's first primary weight for a character, or 0.
func (w *worker) firstPrimary(c rune) uint32 {
	w.read([]byte(string(c)))
	if len(w.levels[0]) == 0 {
		return 0
	}
	return w.levels[0][0]
}

// Weights returns the weights of s at each of the first three levels that the rules compare. The caller must bound the
// length of s.
func (r *Rules) Weights(s string) (weights [][]uint32) {
	w := r.worker()
	defer r.release(w)
	r.weigh(w, s)
	for i, level := range w.levels {
		if r.compares(i) {
			weights = append(weights, slices.Clone(level))
		}
	}
	return weights
}

// compares reports whether one of the first three levels has any weights.
func (r *Rules) compares(level int) bool { return r.ascii['a'].weights[level] != 0 }

// primaries returns the primary weights of s, which are valid until w is used again.
func (r *Rules) primaries(w *worker, s string) []uint32 {
	r.weigh(w, s)
	return w.levels[0]
}

// weigh sets w.levels to the weights of s.
func (r *Rules) weigh(w *worker, s string) {
	if r.numeric {
		s = withoutZeros(s)
	}
	w.text = r.appendSubstituted(w.text[:0], s)
	w.read(w.text)
	for i, weight := range w.levels[0] {
		switch {
		case weight < r.latin || weight >= r.script[1]:
		case weight >= r.script[0]:
			w.levels[0][i] -= r.script[0] - r.latin
		default:
			w.levels[0][i] += r.script[1] - r.script[0]
		}
	}
	for i, weight := range w.levels[2] {
		w.levels[2][i] = r.tertiary(weight)
	}
}

// appendSubstituted appends s with the characters that the library must weigh in place of its own.
func (r *Rules) appendSubstituted(b []byte, s string) []byte {
	var symbols *runeSet // has every character that is skipped
	if r.options.Punctuation != Significant {
		symbols = &variables().symbols
	} else if !r.options.Deterministic {
		return append(b, s...)
	}
	start := 0 // of the characters that have not been appended yet
	for i, c := range s {
		if (symbols == nil || !symbols.has(c)) && (c < '‘' || c > '‟') && c != utf8.RuneError {
			continue
		}
		if r.skips(c) {
			c = 1 // It has no weights, and keeps its neighbors from forming a contraction.
		} else if r.options.Deterministic {
			c = straightQuote(c)
		}
		_, size := utf8.DecodeRuneInString(s[i:])
		b, start = utf8.AppendRune(append(b, s[start:i]...), c), i+size
	}
	return append(b, s[start:]...)
}

// straightQuote makes typographic quotation marks and apostrophes sort with the plain ones, as they do since CLDR 42.
func straightQuote(c rune) rune {
	switch {
	case c >= '‘' && c <= '‛':
		return '\''
	case c >= '“' && c <= '‟':
		return '"'
	}
	return c
}

// tertiary translates a tertiary weight of the library. Those of capitals are listed in UTS #10, table 17, except
// that a capital that a language has moved directly follows its small letter.
func (r *Rules) tertiary(weight uint32) uint32 {
	isUpper := (weight >= 0x08 && weight <= 0x0c) || weight == 0x1d || weight == commonTertiary+1
	if r.options.UpperFirst && !isUpper {
		return weight + 0x20
	}
	return weight
}

// skips reports whether the first three levels ignore a character because of Options.Punctuation.
func (r *Rules) skips(c rune) bool {
	switch r.options.Punctuation {
	case Significant:
		return false
	case Shifted:
		return variables().punctuation.has(c)
	case DeferredExceptSpace:
		return c != ' ' && c != '\u00a0' && variables().symbols.has(c)
	}
	return variables().symbols.has(c)
}

// runeSet is a set of characters of the first two planes.
type runeSet [0x20000 / 64]uint64

func (s *runeSet) add(c rune) { s[c/64] |= 1 << (c % 64) }
func (s *runeSet) has(c rune) bool {
	return uint(c)/64 < uint(len(s)) && s[uint(c)/64]&(1<<(uint(c)%64)) != 0
}

// variableSets are the characters that sort before the symbols, and those that sort before the currency signs.
type variableSets struct{ punctuation, symbols runeSet }

// variables derives the sets from the weights, because the tables of package unicode change with Go's version.
var variables = sync.OnceValue(func() *variableSets {
	w, sets := newWorker(language.Und), &variableSets{}
	firstSymbol, firstExtender := w.firstPrimary('`'), w.firstPrimary('ː')
	for c := range rune(len(runeSet{}) * 64) {
		w.read([]byte(string(c)))
		isAccent := len(w.levels[0]) == 0 && len(w.levels[1]) > 0
		greatest := slices.Max(append(w.levels[0], 0))
		if greatest < firstSymbol && !isAccent {
			sets.punctuation.add(c)
		}
		isEmoji := c >= 0x1f300 && c < 0x1fb00 // Many of them are newer than the library's tables.
		if (greatest < firstExtender && !isAccent) || isEmoji {
			sets.symbols.add(c)
		}
	}
	return sets
})

// scriptBounds has the first letter of each script that OwnScriptFirst moves, and that of the next script. The last
// ones move all that follows them, which are the other scripts of East Asia.
var scriptBounds = map[string][2]rune{
	"Grek": {'α', 'ⲁ'}, "Cyrl": {'а', 'ⰰ'}, "Geor": {'ა', 'ա'}, "Armn": {'ա', 'א'}, "Hebr": {'א', 0x10900},
	"Arab": {'ء', 'ܐ'}, "Deva": {'ॐ', 'অ'}, "Thai": {'ก', 'ກ'},
	"Kore": {'ᄀ', utf8.MaxRune}, "Hans": {'ㄅ', utf8.MaxRune}, "Hant": {'ㄅ', utf8.MaxRune},
}

// furtherScriptBounds is like scriptBounds for the scripts that are moved only with Options.WholeScript.
var furtherScriptBounds = map[string][2]rune{
	"Ethi": {'ሀ', 'ॐ'}, "Guru": {'ੴ', 'ૐ'}, "Mlym": {'അ', 'අ'}, "Laoo": {'ກ', 'ꪀ'}, "Mymr": {'က', 'ក'},
}

// IsMovedScript reports whether Options.OwnScriptFirst alone moves a script.
func IsMovedScript(s language.Script) bool { return scriptBounds[s.String()] != [2]rune{} }

// leastLetter returns the least primary weight of the non-Latin letters in the block of 128 characters around a letter.
func (w *worker) leastLetter(letter rune) uint32 {
	const block = 128
	least, lastLatin := w.firstPrimary(letter), w.firstPrimary('z')
	for offset := range rune(block) {
		weight := w.firstPrimary(letter - letter%block + offset)
		if weight > lastLatin {
			least = min(least, weight)
		}
	}
	return least
}

func (r *Rules) computeTables() {
	w := newWorker(r.options.Language)
	script, _ := r.options.Language.Script()
	bounds, moves := scriptBounds[script.String()]
	if !moves && r.options.WholeScript {
		bounds, moves = furtherScriptBounds[script.String()]
	}
	if moves && r.options.OwnScriptFirst {
		r.latin, r.script = w.firstPrimary('a'), [2]uint32{w.firstPrimary(bounds[0]), w.firstPrimary(bounds[1])}
		if r.options.WholeScript {
			r.script[0] = w.leastLetter(bounds[0])
		}
	}
	for c := range r.ascii {
		r.weigh(w, string(rune(c)))
		for level, weights := range w.levels {
			if len(weights) > 0 {
				r.ascii[c].weights[level] = weights[0]
			}
			r.ascii[c].expands = r.ascii[c].expands || len(weights) > 1
		}
		r.short = append(r.short, w.levels[0]...)
	}
	slices.Sort(r.short)
	r.short = slices.Compact(r.short)
	for c, e := range r.ascii {
		if e.weights[0] != 0 {
			r.ascii[c].code = r.appendPrimary(nil, e.weights[0])[0]
		}
	}
	r.findContractions(w)
}

// pairSet is a set of pairs of ASCII characters.
type pairSet [utf8.RuneSelf][utf8.RuneSelf / 8]byte

func (s *pairSet) add(a, b byte)      { s[a][b/8] |= 1 << (b % 8) }
func (s *pairSet) has(a, b byte) bool { return s[a][b/8]&(1<<(b%8)) != 0 }

func (r *Rules) findContractions(w *worker) {
	var found pairSet
	isZero := func(weight uint32) bool { return weight == 0 }
	for a, first := range r.ascii {
		for b, second := range r.ascii {
			r.weigh(w, string([]byte{byte(a), byte(b)}))
			for level, weights := range w.levels {
				apart := slices.DeleteFunc([]uint32{first.weights[level], second.weights[level]}, isZero)
				if !slices.Equal(weights, apart) {
					found.add(byte(a), byte(b))
					r.contracts = &found
				}
			}
		}
	}
}

// isSimple reports whether the weights of s are those that r.ascii has for its bytes. It relies on every contraction
// containing one of two characters, which TestASCIIShortcuts checks.
func (r *Rules) isSimple(s string) bool {
	previous := byte(0)
	for _, c := range []byte(s) {
		if c >= utf8.RuneSelf || (r.contracts != nil && (r.contracts.has(previous, c) || r.ascii[c].expands)) {
			return false
		}
		previous = c
	}
	return !r.numeric && !r.backwards
}

// withoutZeros replaces the leading zeros of each number in a string with the digit 1. That keeps the order of the
// numbers, and avoids the number zero, which the library sorts wrongly if text follows it.
func withoutZeros(text string) string {
	var b strings.Builder
	for text != "" {
		n := len(text) - len(strings.TrimLeft(text, "0123456789"))
		if n > 0 {
			b.WriteString("1" + strings.TrimLeft(text[:n], "0"))
		} else {
			b.WriteByte(text[0])
		}
		text = text[max(n, 1):]
	}
	return b.String()
}
