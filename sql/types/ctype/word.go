package ctype

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// wordClass is the role of a character in the rules for word boundaries of Unicode Standard Annex 29.
type wordClass uint8

const (
	separate wordClass = iota
	wordLetter
	wordDigit
	connector // such as _
)

// These characters do not end a word if they stand between two letters, or between two digits.
const (
	betweenEither  = "'.\u2018\u2019\u2024\ufe52\uff07\uff0e"
	betweenLetters = betweenEither + ":\u00b7\u0387\u055f\u05f4\u2027\ufe13\ufe55\uff1a"
	betweenDigits  = betweenEither + ",;\u037e\u0589\u060c\u060d\u066c\u07f8\u2044\ufe50\ufe54\uff0c\uff1b"
)

// letterLike has the first and last characters of the ranges of symbols and punctuation that count as letters.
var letterLike = []rune{
	0xb8, 0xb8, 0x2c2, 0x2c5, 0x2d2, 0x2d7, 0x2de, 0x2df, 0x2e5, 0x2ff, 0x55a, 0x55c, 0x55e, 0x55e, 0x58a, 0x58a,
	0x5f3, 0x5f3, 0x109e, 0x109f, 0x19da, 0x19da, 0x19de, 0x19df, 0x1aa0, 0x1aad, 0xa708, 0xa721, 0xa789, 0xa78a,
	0xab5b, 0xab5b,
}

func isLetterLike(r rune) bool {
	i, isBound := slices.BinarySearch(letterLike, r)
	return isBound || i%2 == 1
}

// classInWord returns the class of a character. As in ICU, the letters of Thai and similar scripts continue a word, and
// those of Chinese, Japanese and Korean do not. Boundaries within such scripts do not matter, because they lack case.
func classInWord(r rune) wordClass {
	switch {
	case unicode.IsDigit(r), r == '\u066b':
		return wordDigit
	case r == '_', r == '\u202f':
		return connector
	case r < utf8.RuneSelf && unicode.IsLetter(r):
		return wordLetter
	case r < utf8.RuneSelf, r >= '가' && r <= '힣', (r >= '〱' && r <= '〵') || strings.ContainsRune("ーｰ", r),
		unicode.In(r, unicode.Ideographic, unicode.Han, unicode.Hiragana, unicode.Katakana), extendsCharacter(r):
		return separate
	case unicode.Is(unicode.Pc, r):
		return connector
	case Builtin.isAlpha(r), isLetterLike(r):
		return wordLetter
	}
	return separate
}

// extendsCharacter reports whether r belongs to the character before it, as marks do.
func extendsCharacter(r rune) bool {
	const zeroWidthSpace, firstSkinTone, lastSkinTone = 0x200b, 0x1f3fb, 0x1f3ff
	if r < utf8.RuneSelf || r == zeroWidthSpace {
		return false
	}
	return unicode.In(r, unicode.M, unicode.Cf, unicode.Other_Grapheme_Extend) ||
		(r >= firstSkinTone && r <= lastSkinTone)
}

// cutCharacter returns the first character of s, and the text after its marks.
func cutCharacter(s string) (r rune, rest string) {
	r, size := utf8.DecodeRuneInString(s)
	return r, strings.TrimLeftFunc(s[size:], extendsCharacter)
}

// wordLength returns the distance in bytes to the first word boundary after the start of s.
func wordLength(s string) int {
	r, rest := cutCharacter(s)
	for last := classInWord(r); last != separate; {
		r, after := cutCharacter(rest)
		next := classInWord(r)
		if (last == wordLetter && strings.ContainsRune(betweenLetters, r)) ||
			(last == wordDigit && strings.ContainsRune(betweenDigits, r)) {
			r, after = cutCharacter(after)
			if classInWord(r) == last {
				next = last
			}
		}
		if next == separate {
			break
		}
		last, rest = next, after
	}
	return len(s) - len(rest)
}
