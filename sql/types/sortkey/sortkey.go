// Package sortkey orders strings by the rules of a language, and makes keys whose bytewise order is that order.
//
// The weights of the Unicode Collation Algorithm (UTS #10) come from golang.org/x/text/collate. This package adds what
// that library lacks: the C library's treatment of punctuation, capitals first, the reordering of scripts, compact
// keys, and fast paths for ASCII and for the European alphabets.
//
//	string ─→ weights of each level (weights.go) ─→ key (encode.go)
//
// Indexes store the keys, so any change to them needs a new Version.
package sortkey

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"
)

// Version identifies the keys of all rules. It consists of the release of CLDR and this package's revision.
const Version = collate.CLDRVersion + ".1"

// Punctuation says how spaces, punctuation and symbols affect the order.
type Punctuation uint8

const (
	// Significant sorts them before digits and letters. It is ICU's default.
	Significant Punctuation = iota
	// Shifted ignores spaces and punctuation, but not symbols. It is ICU's setting ka-shifted.
	Shifted
	// Deferred compares all three only if the strings are otherwise equal, as the GNU C library does (ISO/IEC 14651).
	Deferred
	// DeferredExceptSpace is like Deferred, but sorts a space before digits and letters.
	DeferredExceptSpace
)

// Options define an order.
type Options struct {
	// Language selects the alphabet. Its extensions co, kb, kn and ks apply.
	Language    language.Tag
	Punctuation Punctuation
	// UpperFirst sorts a capital before its small letter.
	UpperFirst bool
	// OwnScriptFirst sorts the letters of the language's script before Latin ones, if it satisfies IsMovedScript.
	OwnScriptFirst bool
	// WholeScript extends OwnScriptFirst to further scripts, and to letters that the language puts before the script's
	// usual first one, such as alef in Persian.
	WholeScript bool
	// Deterministic breaks ties by the bytes of the strings.
	Deterministic bool
}

// Rules implement an order. They are safe for concurrent use.
type Rules struct {
	options            Options
	numeric, backwards bool
	workers            sync.Pool // of *worker
	alphabets          atomic.Pointer[alphabets]

	// prepare computes the remaining fields at the first use, because most rules are never used.
	prepare sync.Once
	// ascii has the weights of each ASCII character. contracts marks the pairs whose weights are not those of their
	// two characters, such as ch in Czech. It is nil if there are none.
	ascii     [utf8.RuneSelf]element
	contracts *pairSet
	// short has the primary weights of the ASCII characters in ascending order. They take one byte in a key.
	short []uint32
	// latin is the first primary weight of the letters. Those from script[0] up to script[1] are moved there.
	latin  uint32
	script [2]uint32
}

// New returns the rules for some options.
func New(o Options) *Rules {
	return &Rules{
		options: o, numeric: o.Language.TypeForKey("kn") == "true", backwards: o.Language.TypeForKey("kb") == "true",
	}
}

// Key returns the sort key of s, cut off at MaxKeyBytes. A whole key of deterministic rules ends with s; see
// Value.
func (r *Rules) Key(s string) string { return r.KeyPrefix(s, MaxKeyBytes) }

// Value returns the string for which deterministic rules have made a key.
func Value(key []byte) []byte { return key[bytes.IndexByte(key, 0)+1:] }

// Compare returns the order of the whole keys of a and b, or Interrupted.
func (r *Rules) Compare(statement Interrupter, a, b string) int {
	r.prepare.Do(r.computeTables)
	if r.contracts == nil || (r.isSimple(a) && r.isSimple(b)) {
		order := r.compareASCIIPrefixes(a, b)
		if order != 0 {
			return order
		}
	}
	if statement.Interrupted() != nil {
		return Interrupted
	}
	w := r.worker()
	defer r.release(w)
	if max(len(a), len(b)) > shortBytes {
		return r.compareLong(statement, w, a, b)
	}
	if order := r.comparePrimaries(w, a, b); order != 0 {
		return order
	}
	return bytes.Compare(w.operands[0].keyOf(r, w, a), w.operands[1].keyOf(r, w, b))
}

// comparePrimaries compares the primary weights of two strings, and weighs them only up to their first difference. It
// returns 0 if they are equal, or if the rules change the library's order of those weights.
func (r *Rules) comparePrimaries(w *worker, a, b string) int {
	if r.numeric || r.script[0] != r.script[1] {
		return 0
	}
	if w.primaryCollator == nil {
		tag, _ := r.options.Language.SetTypeForKey("ks", "level1") // The key and its value are valid.
		w.primaryCollator = collate.New(tag, collate.IgnoreCase)
	}
	w.text = r.appendSubstituted(w.text[:0], a)
	n := len(w.text)
	w.text = r.appendSubstituted(w.text, b)
	return w.primaryCollator.Compare(w.text[:n], w.text[n:])
}

// An operand remembers the last string on one side of a comparison with its key, because it is often repeated: it may
// be a constant, the pivot of a sort or the maximum so far.
type operand struct{ text, key []byte }

func (o *operand) keyOf(r *Rules, w *worker, s string) []byte {
	if o.key == nil || string(o.text) != s {
		o.text, o.key = append(o.text[:0], s...), r.appendKey(o.key[:0], w, s)
	}
	return o.key
}

// compareASCIIPrefixes compares the primary weights of the ASCII characters with which two strings begin. It returns 0
// if they do not decide the order.
func (r *Rules) compareASCIIPrefixes(a, b string) int {
	// The next character matters too, because an accent can turn a letter into another one.
	isPlain := func(s string) bool { return s != "" && s[0]|s[min(1, len(s)-1)] < utf8.RuneSelf }
	isDigit := func(c byte) bool { return c >= '0' && c <= '9' }
	for isPlain(a) && isPlain(b) {
		x, y := r.ascii[a[0]].code, r.ascii[b[0]].code
		switch {
		case r.numeric && (isDigit(a[0]) || isDigit(b[0])):
			return 0
		case x == y:
			a, b = a[1:], b[1:]
		case x == 0:
			a = a[1:]
		case y == 0:
			b = b[1:]
		default:
			return cmp.Compare(x, y)
		}
	}
	return 0
}

// PrefixRange returns bounds such that low ≤ s < high for every string s that begins with prefix. Other strings lie
// between them too. ok is false if it finds no bounds.
func (r *Rules) PrefixRange(prefix string) (low, high string, ok bool) {
	if r.numeric || r.backwards {
		return "", "", false
	}
	const longest, successors = 256, 256
	w := r.worker()
	defer r.release(w)
	characters := []rune(prefix[:min(len(prefix), longest)])
	for i, last := range slices.Backward(characters) {
		// A contraction can begin with the last character, or with the one before it.
		pair := string(characters[max(i-1, 0) : i+1])
		if !r.endsWeights(w, string(last)) || (r.contracts != nil && !r.endsWeights(w, pair)) {
			continue
		}
		low = string(characters[:i+1])
		own := slices.Clone(r.primaries(w, low))
		for next := last + 1; next <= last+successors; next++ {
			high = string(characters[:i]) + string(next)
			other := r.primaries(w, high)
			if slices.Compare(other[:min(len(own), len(other))], own) > 0 {
				return low, high, true
			}
		}
	}
	return "", "", false
}

// endsWeights reports whether no character after the end of a prefix can change the prefix's primary weights or make it
// sort earlier. It finds the contractions of an alphabet by trying each next character, which TestPrefixRange shows to
// be enough. The East Asian scripts have contractions only in their own languages.
func (r *Rules) endsWeights(w *worker, end string) bool {
	const endOfArabic = 0x700
	last, _ := utf8.DecodeLastRuneInString(end)
	if last >= endOfArabic {
		base, _, _ := r.options.Language.Raw()
		isKana := (last >= 'ぁ' && last <= 'ん') || (last >= 'ァ' && last <= 'ン')
		isHan := last >= '一' && last <= '龥'
		isHangul := last >= '가' && last <= '힣'
		return (isHan && base.String() != "zh") || (isKana && base.String() != "ja") ||
			(isHangul && base.String() != "ko")
	}
	ends, known := w.ends[end]
	if known {
		return ends
	}
	own := slices.Clone(r.primaries(w, end))
	ends = !variables().symbols.has(last) && w.firstPrimary(last) != 0
	for next := rune(' '); ends && next < endOfArabic; next++ {
		both := r.primaries(w, end+string(next))
		ends = slices.Equal(both[:min(len(own), len(both))], own) &&
			(len(both) > len(own) || r.Key(end) <= r.Key(end+string(next)))
	}
	const mostEnds = 4096
	if len(w.ends) == mostEnds {
		clear(w.ends)
	}
	w.ends[end] = ends
	return ends
}
