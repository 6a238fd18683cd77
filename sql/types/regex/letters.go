package regex

import (
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Letters says which characters belong to classes such as \w and have case. It follows from the collation.
type Letters uint8

const (
	// DefaultLetters is for the default collation. Classes have only ASCII characters, but all letters have case.
	DefaultLetters Letters = iota
	// ASCIILetters is for the locale C.
	ASCIILetters
	// LibcLetters is for the other locales of the C library, which count only ASCII digits as digits.
	LibcLetters
	// ICULetters is for ICU locales, which do not count symbols as punctuation.
	ICULetters
)

func (l Letters) hasUnicodeClasses() bool { return l >= LibcLetters }

// class returns the ranges of the class [:name:], or nil if there is none.
func (l Letters) class(name string) []rune {
	if l.hasUnicodeClasses() {
		if ranges := unicodeClasses()[l-LibcLetters][name]; ranges != nil {
			return ranges
		}
	}
	return namedClasses[name]
}

// unicodeClasses has the classes that differ from namedClasses for LibcLetters and for ICULetters.
var unicodeClasses = sync.OnceValue(func() [2]map[string][]rune {
	l, m, n, p, s := unicode.L, unicode.M, unicode.N, unicode.P, unicode.S
	alphanumeric := rangesOf(l, unicode.Nd, unicode.Nl, unicode.Other_Alphabetic)
	libc := map[string][]rune{
		"alpha": complement(merged(append(complement(alphanumeric), '0', '9'))), "alnum": alphanumeric,
		"punct": rangesOf(p, s, unicode.No),
		"space": {9, 13, ' ', ' ', 0x1680, 0x1680, 0x2000, 0x2006, 0x2008, 0x200a, 0x2028, 0x2029, 0x205f, 0x205f,
			0x3000, 0x3000},
	}
	icu := map[string][]rune{
		"alpha": rangesOf(l), "alnum": rangesOf(l, unicode.Nd), "digit": rangesOf(unicode.Nd), "punct": rangesOf(p),
		"space": merged(append(rangesOf(unicode.White_Space), 0x1c, 0x1f)),
	}
	for _, classes := range []map[string][]rune{libc, icu} {
		classes["lower"], classes["upper"] = rangesOf(unicode.Ll), rangesOf(unicode.Lu)
		classes["graph"], classes["print"] = rangesOf(l, m, n, p, s), rangesOf(l, m, n, p, s, unicode.Zs)
		classes["word"] = merged(append([]rune{'_', '_'}, classes["alnum"]...))
	}
	return [2]map[string][]rune{libc, icu}
})

func rangesOf(tables ...*unicode.RangeTable) []rune {
	var c class
	add := func(low, high, stride rune) {
		if stride == 1 {
			c.add(low, high)
			return
		}
		for r := low; r <= high; r += stride {
			c.add(r, r)
		}
	}
	for _, table := range tables {
		for _, r := range table.R16 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
		for _, r := range table.R32 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
	}
	return merged(c.ranges)
}

func (l Letters) isWord(r rune) bool { return (&class{ranges: l.class("word")}).contains(r) }

// otherCase returns the next of the characters that differ from r only in case, as unicode.SimpleFold does.
func (l Letters) otherCase(r rune) rune {
	switch {
	case l != ASCIILetters:
		return unicode.SimpleFold(r)
	case r < utf8.RuneSelf && unicode.IsLetter(r):
		return r ^ ('a' - 'A')
	}
	return r
}

// equalFold reports whether two strings differ only in case.
func (l Letters) equalFold(a, b string) bool {
	if l != ASCIILetters {
		return strings.EqualFold(a, b)
	}
	lower := func(r rune) rune { return max(r, l.otherCase(r)) }
	return strings.Map(lower, a) == strings.Map(lower, b)
}
