package sortkey

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// The weights of a string can take 200 times its memory, and its key 30 times. A long string is therefore weighed in
// pieces, which end where that does not change the weights, and its key is produced in parts.
const (
	// shortBytes is the length up to which a string is weighed at once.
	shortBytes = 4 << 10
	// pieceBytes is the least length of a piece other than the last.
	pieceBytes = 2 << 10
	// longestPiece ends a piece even within a number or a sequence of accents, which then counts as two, except in
	// ExactKey.
	longestPiece = 256 << 10
	// sequenceCost is the memory that it takes to weigh one byte of such a sequence.
	sequenceCost = 48
	// lookahead is longer than any contraction.
	lookahead = 64
)

// MaxKeyBytes is the length at which Key cuts a key off. It is far more than a stored key can have.
const MaxKeyBytes = 1 << 20

// Interrupted is the result of a comparison that was canceled.
const Interrupted = math.MinInt32

// An Interrupter reports whether a statement has been canceled.
type Interrupter interface{ Interrupted() error }

// A Statement also pays for memory until release is called.
type Statement interface {
	Interrupter
	Hold(bytes int64) (release func(), _ error)
}

// pieceLength returns the length of the first piece of s. It cuts even a sequence once the piece has longest bytes.
func (r *Rules) pieceLength(w *worker, s string, longest int) int {
	const mostTests = 16 // more than the characters of any contraction
	for n, tests := pieceBytes, 0; n < len(s)-1; n++ {
		if !utf8.RuneStart(s[n]) && n < longest+utf8.UTFMax {
			continue
		}
		if n >= longest || (r.contracts == nil && !r.numeric && s[n-1]|s[n]|s[n+1] < utf8.RuneSelf) {
			return n
		}
		if r.continuesSequence(s, n) {
			continue
		}
		tests++
		if tests == mostTests || r.separates(w, s, n) {
			return n
		}
	}
	return len(s)
}

// continuesSequence reports whether the character at a position is an accent, or a further digit of a number.
func (r *Rules) continuesSequence(s string, n int) bool {
	before, _ := utf8.DecodeLastRuneInString(s[:n])
	after, _ := utf8.DecodeRuneInString(s[n:])
	inNumber := r.numeric && unicode.IsNumber(before) && unicode.IsNumber(after)
	return inNumber || norm.NFKD.PropertiesString(s[n:]).LeadCCC() != 0
}

// separates reports whether the characters before and after a position have the same weights apart as together.
func (r *Rules) separates(w *worker, s string, n int) bool {
	end := min(n+lookahead, len(s))
	for end < len(s) && end > n && !utf8.RuneStart(s[end]) {
		end--
	}
	r.weighQuickly(w, s[:end])
	w.levels, w.spare = w.spare, w.levels
	rest := w.spare
	for _, part := range [...]string{s[:n], s[n:end]} {
		r.weighQuickly(w, part)
		for i, weights := range w.levels {
			if len(weights) > len(rest[i]) {
				return false
			}
			own, others := rest[i][:len(weights)], rest[i][len(weights):]
			if r.isBackwards(i) {
				own, others = rest[i][len(others):], rest[i][:len(others)]
			}
			if !slices.Equal(own, weights) {
				return false
			}
			rest[i] = others
		}
	}
	return len(rest[0])+len(rest[1])+len(rest[2]) == 0
}

// isBackwards reports whether the weights of a level run from the end of a string to its start.
func (r *Rules) isBackwards(level int) bool { return r.backwards && level == 1 }

// ExactKey visits the parts of the key that results from weighing all of s at once. Everything that is stored must be
// derived from this key. A part may be empty, and is valid until the next. The statement pays for sequences that are
// longer than a piece. The errors are those of the statement and of visit.
func (r *Rules) ExactKey(statement Statement, s string, visit func(part []byte) error) error {
	w := r.worker()
	defer r.release(w)
	if len(s) <= shortBytes {
		w.key = r.appendKey(w.key[:0], w, s)
		return cmp.Or(visit(w.key), statement.Interrupted())
	}
	k, longest := keyReader{Rules: r, w: w, rest: s}, longestPiece
	for statement.Interrupted() == nil {
		n := r.pieceLength(w, k.rest, longest)
		if n >= longest && n < len(k.rest) {
			more := min(longest/2, len(k.rest)-longest)
			release, err := statement.Hold(sequenceCost * int64(more))
			if err != nil {
				return err
			}
			defer release()
			longest += more
			continue
		}
		if n > 0 {
			k.take(n)
		}
		part, ok := k.next()
		if !ok {
			return nil
		}
		if err := visit(part); err != nil {
			return err
		}
	}
	return statement.Interrupted()
}

// The sections of a key that follow those of its three levels.
const (
	deferredSection = len(levels{}) + iota
	stringSection
)

// A keyReader produces the key of a string in parts, with one pass over the pieces for each section.
type keyReader struct {
	*Rules
	w *worker
	// The first pass moves the string from rest to pieces.
	rest   string
	pieces []string
	// done counts the pieces of the current section, and run its common weights that have not been written yet.
	section, done, run int
}

// next returns the next part, or false at the end.
func (k *keyReader) next() ([]byte, bool) {
	if k.section > stringSection || (k.section == stringSection && !k.options.Deterministic) {
		return nil, false
	}
	if k.rest != "" && k.done == len(k.pieces) {
		k.take(k.pieceLength(k.w, k.rest, longestPiece))
	}
	if k.done < len(k.pieces) {
		k.w.key = k.appendPiece(k.w.key[:0])
	} else {
		k.w.key = k.endSection(k.w.key[:0])
	}
	return k.w.key, true
}

// take makes a piece of the next n bytes.
func (k *keyReader) take(n int) { k.pieces, k.rest = append(k.pieces, k.rest[:n]), k.rest[n:] }

func (k *keyReader) appendPiece(key []byte) []byte {
	piece := k.pieces[k.done]
	k.done++
	if k.isBackwards(k.section) {
		piece = k.pieces[len(k.pieces)-k.done]
	}
	switch {
	case k.section == 0:
		k.weighQuickly(k.w, piece)
		return k.appendPrimaries(key, k.w)
	case k.section == stringSection:
		return append(key, piece...)
	case k.section == deferredSection:
		key, k.run = appendFullRuns(k.appendDeferred(key, piece, k.run))
	case k.compares(k.section):
		k.weighQuickly(k.w, piece)
		key, k.run = appendFullRuns(k.appendLevel(key, k.w, k.section, k.run))
	}
	return key
}

func (k *keyReader) endSection(key []byte) []byte {
	if k.section == 0 {
		key = append(key, endOfLevel)
	} else if k.section != stringSection {
		key = endLevel(key, k.run)
	}
	k.section, k.done, k.run = k.section+1, 0, 0
	if k.section == deferredSection && k.options.Punctuation < Deferred {
		k.section++
	}
	if k.section == stringSection && k.options.Deterministic {
		key = append(key, 0)
	}
	return key
}

// KeyPrefix returns the first n bytes of the key of s, or the whole key if it is shorter.
func (r *Rules) KeyPrefix(s string, n int) string {
	w := r.worker()
	defer r.release(w)
	if len(s) <= shortBytes {
		w.key = r.appendKey(w.key[:0], w, s)
		return string(w.key[:min(n, len(w.key))])
	}
	var key, part []byte
	reader := keyReader{Rules: r, w: w, rest: s}
	for more := true; more && len(key) < n; {
		part, more = reader.next()
		key = append(key, part[:min(len(part), n-len(key))]...)
	}
	return string(key)
}

// compareLong is Compare for strings of any length. It stops at the first difference of their keys.
func (r *Rules) compareLong(statement Interrupter, w *worker, a, b string) int {
	// Pieces with which both strings begin do not affect their order.
	for !r.backwards && len(a) > shortBytes && len(b) > shortBytes && a[:shortBytes] == b[:shortBytes] {
		if statement.Interrupted() != nil {
			return Interrupted
		}
		n := r.pieceLength(w, a, longestPiece)
		if n+lookahead >= shortBytes {
			break
		}
		a, b = a[n:], b[n:]
	}
	ofA, ofB := keyReader{Rules: r, w: w, rest: a}, keyReader{Rules: r, w: r.worker(), rest: b}
	defer r.release(ofB.w)
	var x, y []byte
	for moreOfA, moreOfB := true, true; statement.Interrupted() == nil; {
		switch n := min(len(x), len(y)); {
		case len(x) == 0 && moreOfA:
			x, moreOfA = ofA.next()
		case len(y) == 0 && moreOfB:
			y, moreOfB = ofB.next()
		case n == 0 || !bytes.Equal(x[:n], y[:n]):
			return bytes.Compare(x, y)
		default:
			x, y = x[n:], y[n:]
		}
	}
	return Interrupted
}
