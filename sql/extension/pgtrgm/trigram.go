package pgtrgm

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/ctype"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// Trigram is three consecutive characters of a word, after the word has been padded with two leading spaces and one
// trailing space. If the characters take more than three bytes in UTF-8, the Trigram holds three bytes of their
// checksum instead, as in pg_trgm.
type Trigram [3]byte

func newTrigram(characters string) Trigram {
	if len(characters) == 3 {
		return Trigram([]byte(characters))
	}
	sum := textsearch.Checksum(characters)
	return Trigram{byte(sum), byte(sum >> 8), byte(sum >> 16)}
}

// String formats the trigram as show_trgm does.
func (t Trigram) String() string {
	for _, c := range t {
		if c != ' ' && (c >= utf8.RuneSelf || !ctype.Libc.IsAlphanumeric(rune(c))) {
			return fmt.Sprintf("0x%02x%02x%02x", t[0], t[1], t[2])
		}
	}
	return string(t[:])
}

// wordTrigrams returns the trigrams of a string in input order, and marks those that begin and end words. It ends early
// if the statement is canceled.
func wordTrigrams(limiter limit.Limiter, text string) (trigrams []Trigram, begins, ends []bool) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !ctype.Libc.IsAlphanumeric(r) }) {
		characters := []rune("  " + strings.Map(unicode.ToLower, word) + " ")
		for i := range len(characters) - 2 {
			if limiter.Interrupted() != nil {
				return nil, nil, nil
			}
			trigrams = append(trigrams, newTrigram(string(characters[i:i+3])))
			begins, ends = append(begins, i == 0), append(ends, i == len(characters)-3)
		}
	}
	return trigrams, begins, ends
}

// EachTrigram calls visit with the trigrams under which an index finds a text, with duplicates. Unlike those of
// Trigrams, they do not distinguish lowercase letters that have the same uppercase form, such as σ and ς.
//
// If atStart or atEnd is false, the text is a fragment of a longer one, so its first or last word may be incomplete and
// is not padded on that side.
func EachTrigram(limiter limit.Limiter, text string, atStart, atEnd bool, visit func(Trigram)) error {
	var window [3]rune
	known := 0 // the number of characters at the end of window that belong to the current word or its padding
	push := func(r rune) {
		window[0], window[1], window[2] = window[1], window[2], r
		known++
		if known < 3 {
			return
		}
		if window[0]|window[1]|window[2] < utf8.RuneSelf {
			visit(Trigram{byte(window[0]), byte(window[1]), byte(window[2])})
		} else {
			visit(newTrigram(string(window[:])))
		}
	}
	inWord := !atStart
	for i, r := range text {
		if i%1024 == 0 && limiter.Interrupted() != nil {
			break
		}
		switch isWord := ctype.Libc.IsAlphanumeric(r); {
		case isWord && !inWord:
			window, known, inWord = [3]rune{' ', ' ', ' '}, 2, true
			fallthrough
		case isWord:
			push(unicode.ToLower(unicode.ToUpper(r)))
		case inWord:
			push(' ')
			inWord = false
		}
	}
	if inWord && atEnd {
		push(' ')
	}
	return limiter.Interrupted()
}

// compareTrigrams compares signed bytes, as PostgreSQL does on amd64.
func compareTrigrams(a, b Trigram) int {
	return slices.CompareFunc(a[:], b[:], func(x, y byte) int { return int(int8(x)) - int(int8(y)) })
}

// Trigrams returns the trigrams of a string, sorted and without duplicates.
func Trigrams(limiter limit.Limiter, text string) ([]Trigram, error) {
	trigrams, _, _ := wordTrigrams(limiter, text)
	slices.SortFunc(trigrams, compareTrigrams)
	return slices.Compact(trigrams), limiter.Interrupted()
}

// jaccard returns the Jaccard index of two sets, given the sizes of their intersection and of each set.
func jaccard(common, a, b int) float32 { return float32(common) / float32(a+b-common) }

// Similarity returns the fraction of trigrams that two strings share, from 0 to 1.
func Similarity(limiter limit.Limiter, a, b string) (float32, error) {
	x, err := Trigrams(limiter, a)
	if len(x) == 0 || err != nil {
		return 0, err
	}
	y, err := Trigrams(limiter, b)
	if len(y) == 0 || err != nil {
		return 0, err
	}
	common := 0
	for _, t := range x {
		if _, ok := slices.BinarySearchFunc(y, t, compareTrigrams); ok {
			common++
		}
	}
	return jaccard(common, len(x), len(y)), nil
}

// extent is a span of one string's trigrams that is compared with the trigrams of another string.
type extent struct {
	wanted   map[Trigram]bool
	trigrams []Trigram
	last     map[Trigram]int // the last index of each trigram in the span
	from     int             // -1 until the span has begun
	distinct int
	common   int
}

func (e *extent) similarity() float32 { return jaccard(e.common, len(e.wanted), e.distinct) }

// shorten moves the start of the span forward to the index that gives the highest similarity, and returns that
// similarity. It considers the indexes up to and including to for which mayBegin returns true.
func (e *extent) shorten(to int, mayBegin func(i int) bool) float32 {
	best, shortest := e.similarity(), *e
	shorter := *e
	for i := e.from; i <= to; i++ {
		if mayBegin(i) {
			if s := shorter.similarity(); s > best {
				best, shortest = s, shorter
				shortest.from = i
			}
		}
		if t := e.trigrams[i]; e.last[t] == i {
			shorter.distinct--
			if e.wanted[t] {
				shorter.common--
			}
		}
	}
	for i := e.from; i < shortest.from; i++ {
		if t := e.trigrams[i]; e.last[t] == i {
			delete(e.last, t)
		}
	}
	*e = shortest
	return best
}

// WordSimilarity returns the greatest similarity between word and any span of text. If strict is set, the span must
// begin and end at word boundaries. It can take quadratic time, and fails if the statement is canceled.
func WordSimilarity(limiter limit.Limiter, word, text string, strict bool) (float32, error) {
	e := extent{wanted: make(map[Trigram]bool), last: make(map[Trigram]int), from: -1}
	wanted, err := Trigrams(limiter, word)
	if err != nil {
		return 0, err
	}
	for _, t := range wanted {
		e.wanted[t] = true
	}
	trigrams, begins, ends := wordTrigrams(limiter, text)
	e.trigrams = trigrams
	if strict {
		e.from = 0
	}
	best := float32(0)
	for i, t := range trigrams {
		if e.from >= 0 || e.wanted[t] {
			if _, ok := e.last[t]; !ok {
				e.distinct++
				if e.wanted[t] {
					e.common++
				}
			}
			e.last[t] = i
		}
		if (strict && !ends[i]) || (!strict && !e.wanted[t]) {
			continue
		}
		if e.from < 0 {
			e.from, e.distinct = i, 1
		}
		if err := limiter.Interrupted(); err != nil {
			return 0, err
		}
		best = max(best, e.shorten(i, func(i int) bool { return !strict || begins[i] }))
	}
	return best, limiter.Interrupted()
}
