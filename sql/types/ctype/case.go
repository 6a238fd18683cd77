package ctype

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"
)

// This file converts case as ICU does, by the rules in section 3.13 of the Unicode Standard and in SpecialCasing.txt.
// Package cases only approximates those that depend on the context, so it is used just for the others.

const (
	acute     = '\u0301'
	dotAbove  = '\u0307'
	diaeresis = '\u0308'
)

// IsTurkic reports whether a language pairs I with ı and İ with i.
func IsTurkic(l language.Tag) bool { return l == language.Turkish || l == language.Azerbaijani }

// FullLower converts a string to lower case as ICU does for a language.
func FullLower(l language.Tag, s string) string {
	return string(appendLower(make([]byte, 0, len(s)), l, s, 0, len(s)))
}

// appendLower converts s[begin:end]. The rest of s is its context.
func appendLower(b []byte, l language.Tag, s string, begin, end int) []byte {
	turkic, lithuanian := IsTurkic(l), l == language.Lithuanian
	for i, r := range s[begin:end] {
		before, after := s[:begin+i], s[min(begin+i+utf8.RuneLen(r), len(s)):]
		switch {
		case r == 'Σ' && isCased(lastOther(before, isCaseIgnorable)) && !isCased(firstOther(after, isCaseIgnorable)):
			b = append(b, "ς"...)
		case r == 'İ' && !turkic:
			b = append(b, "i\u0307"...)
		case turkic && r == 'I' && firstOther(after, isLowMark) != dotAbove:
			b = append(b, "ı"...)
		case turkic && r == dotAbove && lastOther(before, isLowMark) == 'I':
		case lithuanian && strings.ContainsRune("ÌÍĨ", r): // An i keeps its dot under an accent.
			b = append(append(b, "i\u0307"...), norm.NFD.String(string(r))[1:]...)
		case lithuanian && strings.ContainsRune("IJĮ", r) && combiningClass(firstOther(after, isLowMark)) == above:
			b = utf8.AppendRune(utf8.AppendRune(b, unicode.ToLower(r)), dotAbove)
		default:
			b = utf8.AppendRune(b, unicode.ToLower(r))
		}
	}
	return b
}

// firstOther returns the first character of s that is not to be skipped, or utf8.RuneError.
func firstOther(s string, skip func(rune) bool) rune {
	r, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(s, skip))
	return r
}

// lastOther is like firstOther for the last character.
func lastOther(s string, skip func(rune) bool) rune {
	r, _ := utf8.DecodeLastRuneInString(strings.TrimRightFunc(s, skip))
	return r
}

func isCased(r rune) bool { return Builtin.isLower(r) || Builtin.isUpper(r) || unicode.IsTitle(r) }

func isCaseIgnorable(r rune) bool {
	return unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf, unicode.Lm, unicode.Sk) ||
		strings.ContainsRune(betweenLetters, r)
}

// above is the combining class of the marks above a letter.
const above = 230

func combiningClass(r rune) uint8 { return norm.NFD.PropertiesString(string(r)).CCC() }

// isLowMark reports whether r is a combining mark that does not compete for the place above its letter.
func isLowMark(r rune) bool {
	class := combiningClass(r)
	return class != 0 && class != above
}

// FullUpper is like FullLower for upper case.
func FullUpper(l language.Tag, s string) string {
	switch {
	case IsTurkic(l):
		s = strings.ReplaceAll(s, "i", "İ")
	case l == language.Greek:
		s = upperGreek(s)
	case l == language.Armenian:
		s = strings.ReplaceAll(s, "և", "եվ")
	case l == language.Lithuanian:
		var b strings.Builder
		for i, r := range s {
			if r != dotAbove || !unicode.Is(unicode.Soft_Dotted, lastOther(s[:i], isLowMark)) {
				b.WriteRune(r)
			}
		}
		s = b.String()
	}
	return cases.Upper(language.Und).String(s)
}

// greekMarks are the diacritics of a Greek letter that matter for its capital.
type greekMarks struct {
	hasAccent, hasDiaeresis bool
	iotas                   int
}

// read adds the diacritics at the start of s, and returns the rest.
func (m *greekMarks) read(s string) string {
	for i, r := range s {
		switch r {
		case '\u0300', acute, '\u0302', '\u0303', '\u0311', '\u0342':
			m.hasAccent = true
		case diaeresis:
			m.hasDiaeresis = true
		case '\u0344':
			m.hasAccent, m.hasDiaeresis = true, true
		case '\u0345':
			m.iotas++
		case '\u0304', '\u0306', '\u0313', '\u0314', '\u0343': // lengths and breathings
		default:
			return s[i:]
		}
	}
	return ""
}

func isGreekLetter(r rune) bool {
	const firstPhonetic, lastPhonetic = 0x1d00, 0x1dbf
	return unicode.Is(unicode.Greek, r) && unicode.IsLetter(r) && (r < firstPhonetic || r > lastPhonetic)
}

// upperGreek converts the Greek letters to capitals, which have no accents. A diaeresis then shows that two vowels are
// no diphthong, as in ΜΑΪΟΣ for Μάιος. The word ή keeps its accent.
func upperGreek(s string) string {
	var b strings.Builder
	// accentEnd is the end of the last vowel that has lost its accent, and wasComposed says that they were one rune.
	accentEnd, wasComposed := -1, false
	for begin, end := 0, 0; begin < len(s); begin = end {
		letter, size := utf8.DecodeRuneInString(s[begin:])
		end = begin + size
		if !isGreekLetter(letter) {
			b.WriteString(s[begin:end])
			continue
		}
		var own greekMarks
		decomposed := norm.NFD.PropertiesString(s[begin:]).Decomposition()
		if decomposed != nil {
			letter, size = utf8.DecodeRune(decomposed)
			own.read(string(decomposed[size:]))
		}
		all := own
		end, letter = len(s)-len(all.read(s[end:])), unicode.ToUpper(letter)
		isSecondVowel := accentEnd == begin && (letter == 'Ι' || letter == 'Υ')
		mark, composes := "", false
		switch {
		case letter == 'Η' && all.hasAccent && all.iotas == 0 &&
			!isCased(lastOther(s[:begin], isCaseIgnorable)) && !isCased(firstOther(s[end:], isCaseIgnorable)):
			mark, composes = string(acute), own.hasAccent
		case isSecondVowel || all.hasDiaeresis:
			wantsComposed := own.hasDiaeresis || (isSecondVowel && wasComposed)
			mark, composes = string(diaeresis), letter != 'ϒ' && wantsComposed
		case all.hasAccent && strings.ContainsRune("ΑΕΗΙΟΥΩ", letter):
			accentEnd, wasComposed = end, own.hasAccent
		}
		if composes {
			b.WriteString(norm.NFC.String(string(letter) + mark))
		} else {
			b.WriteString(string(letter) + mark)
		}
		b.WriteString(strings.Repeat("Ι", all.iotas))
	}
	return b.String()
}

// dutchDigraph matches the ij at the start of a word, both letters of which become capitals.
var dutchDigraph = regexp.MustCompile(`^((?i)[iı]j|(?:í|[iı]\x{301})j\x{301})(?:\PM|$)`)

// FullTitle is like FullLower, but capitalizes the first letter, number or symbol of each word.
func FullTitle(l language.Tag, s string) string {
	b, title := make([]byte, 0, len(s)), cases.Title(language.Und)
	for begin, end := 0, 0; begin < len(s); begin = end {
		end = begin + wordLength(s[begin:])
		word := strings.TrimLeftFunc(s[begin:end], func(r rune) bool {
			return !unicode.In(r, unicode.L, unicode.N, unicode.S, unicode.Co) ||
				(unicode.Is(unicode.Lm, r) && !isCased(r))
		})
		b = append(b, s[begin:end-len(word)]...)
		var digraph []string
		if l == language.Dutch {
			digraph = dutchDigraph.FindStringSubmatch(word)
		}
		r, size := utf8.DecodeRuneInString(word)
		switch {
		case digraph != nil:
			b, size = append(b, strings.ToUpper(digraph[1])...), len(digraph[1])
		case r == 'i' && IsTurkic(l):
			b = append(b, "İ"...)
		case r == 'և' && l == language.Armenian:
			b = append(b, "Եվ"...)
		case r < utf8.RuneSelf:
			b = append(b, byte(unicode.ToUpper(r)))
		case word != "":
			b = append(b, title.String(word[:size])...)
		}
		b = appendLower(b, l, s, end-len(word)+size, end)
	}
	return string(b)
}
