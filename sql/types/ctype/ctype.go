// Package ctype classifies characters as a locale does. It is the only such classification: regular expressions, case
// conversion, text search, trigrams and ltree all use it. The properties come from package unicode, and never from the
// host. It is safe for concurrent use.
package ctype

import (
	"sync"
	"unicode"
	"unicode/utf8"
)

// Letters says which characters belong to classes such as \w and have case. It follows from the collation.
type Letters uint8

const (
	// Default is for the default collation of a database with the locale C. Classes have only ASCII characters, but all
	// letters have case.
	Default Letters = iota
	// ASCII is for the collation "C".
	ASCII
	// Libc is for the other locales of the GNU C library, which count the digits of other scripts as letters.
	Libc
	// Builtin is for PostgreSQL's own locale C.UTF-8, which counts them as neither.
	Builtin
	// ICU is for ICU locales, which count them as digits, and count neither marks as letters nor symbols as
	// punctuation.
	ICU
)

// HasUnicodeClasses reports whether the classes go beyond ASCII.
func (l Letters) HasUnicodeClasses() bool { return l >= Libc }

// IsAlphanumeric reports whether r is a letter or a digit.
func (l Letters) IsAlphanumeric(r rune) bool { return l.isAlpha(r) || l.isDigit(r) }

// IsWord reports whether r belongs to the class \w.
func (l Letters) IsWord(r rune) bool { return r == '_' || l.IsAlphanumeric(r) }

// IsSpace reports whether r belongs to the class \s.
func (l Letters) IsSpace(r rune) bool {
	switch {
	case l == ICU && r >= 0x1c && r <= 0x1f:
		return true
	case l == Libc && (r == 0x85 || r == 0xa0 || r == 0x2007 || r == 0x202f): // NEL and the no-break spaces
		return false
	}
	return l.covers(r) && unicode.IsSpace(r)
}

func (l Letters) covers(r rune) bool { return r < utf8.RuneSelf || l.HasUnicodeClasses() }

func (l Letters) isAlpha(r rune) bool {
	switch {
	case r < utf8.RuneSelf, l == ICU:
		return unicode.IsLetter(r)
	case l == Libc && unicode.IsDigit(r):
		return true
	}
	return l.covers(r) && unicode.In(r, unicode.L, unicode.Nl, unicode.Other_Alphabetic)
}

func (l Letters) isDigit(r rune) bool { return (r < utf8.RuneSelf || l == ICU) && unicode.IsDigit(r) }

func (l Letters) isUpper(r rune) bool {
	return unicode.IsUpper(r) || (l != ICU && unicode.Is(unicode.Other_Uppercase, r)) ||
		(l == Libc && unicode.ToLower(r) != r)
}

func (l Letters) isLower(r rune) bool {
	return unicode.IsLower(r) || (l != ICU && unicode.Is(unicode.Other_Lowercase, r)) ||
		(l == Libc && unicode.ToUpper(r) != r)
}

func (l Letters) isPrint(r rune) bool {
	if l == ICU {
		return unicode.IsGraphic(r) || unicode.Is(unicode.Z, r)
	}
	return unicode.IsGraphic(r) || unicode.In(r, unicode.Cf, unicode.Co)
}

func (l Letters) isGraph(r rune) bool {
	return (l.isPrint(r) || unicode.Is(unicode.Co, r)) && !l.IsSpace(r)
}

func (l Letters) isPunct(r rune) bool {
	switch l {
	case ICU:
		return unicode.IsPunct(r)
	case Builtin:
		return unicode.In(r, unicode.P, unicode.S) && !l.isAlpha(r)
	}
	return l.isGraph(r) && !l.IsAlphanumeric(r)
}

// fixedClasses are the same in all locales, as in PostgreSQL.
var fixedClasses = map[string][]rune{
	"ascii": {0, 127}, "blank": {'\t', '\t', ' ', ' '}, "cntrl": {0, 31, 127, 159},
	"xdigit": {'0', '9', 'A', 'F', 'a', 'f'},
}

// localClasses computes the other classes when they are first used. The slices are indexed by Letters.
var localClasses = func() map[string][]func() []rune {
	classes := map[string][]func() []rune{}
	for name, contains := range map[string]func(Letters, rune) bool{
		"alnum": Letters.IsAlphanumeric, "alpha": Letters.isAlpha, "digit": Letters.isDigit, "graph": Letters.isGraph,
		"lower": Letters.isLower, "print": Letters.isPrint, "punct": Letters.isPunct, "space": Letters.IsSpace,
		"upper": Letters.isUpper, "word": Letters.IsWord,
	} {
		for l := range ICU + 1 {
			classes[name] = append(classes[name], sync.OnceValue(func() []rune { return l.rangesOf(contains) }))
		}
	}
	return classes
}()

// Class returns the first and last characters of the ranges of the class [:name:] in order, or nil if there is no such
// class. The caller must not change the result.
func (l Letters) Class(name string) []rune {
	if class := localClasses[name]; class != nil {
		return class[l]()
	}
	return fixedClasses[name]
}

func (l Letters) rangesOf(contains func(Letters, rune) bool) (ranges []rune) {
	for r := rune(0); r <= unicode.MaxRune && l.covers(r); r++ {
		switch last := len(ranges) - 1; {
		case !contains(l, r):
		case last > 0 && ranges[last] == r-1:
			ranges[last] = r
		default:
			ranges = append(ranges, r, r)
		}
	}
	return ranges[:len(ranges):len(ranges)]
}

// ToLower returns the lowercase form of r.
func (l Letters) ToLower(r rune) rune {
	if l == ASCII && r >= utf8.RuneSelf {
		return r
	}
	return unicode.ToLower(r)
}

// IsCaseOfAny reports whether r is the uppercase or lowercase form of another character that satisfies a condition.
// That relation is not symmetric: Σ is a form of ς, but ς is none of Σ.
func (l Letters) IsCaseOfAny(r rune, satisfies func(rune) bool) bool {
	if l == ASCII {
		return l.isAlpha(r) && satisfies(r^('a'-'A'))
	}
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		isForm := l == Default || unicode.ToLower(other) == r || unicode.ToUpper(other) == r
		if isForm && satisfies(other) {
			return true
		}
	}
	// SimpleFold leaves out the Turkish letters.
	return l != Default && ((r == 'i' && satisfies('İ')) || (r == 'I' && satisfies('ı')))
}
