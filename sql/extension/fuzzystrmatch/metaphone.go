package fuzzystrmatch

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// word is a text in upper case, with a current position.
type word struct {
	text string
	at   int
}

func newWord(text string) *word {
	b := []byte(text)
	for i, c := range b {
		if c >= 'a' && c <= 'z' {
			b[i] = c - 'a' + 'A'
		}
	}
	return &word{text: string(b)}
}

// letter returns the byte at an offset from the current position. It is 0 before the text and a space after it.
func (w *word) letter(offset int) byte {
	switch i := w.at + offset; {
	case i < 0:
		return 0
	case i >= len(w.text):
		return ' '
	default:
		return w.text[i]
	}
}

func (w *word) isLetter(offset int) bool { return w.letter(offset) >= 'A' && w.letter(offset) <= 'Z' }

// in reports whether the byte at an offset is one of the given ones.
func (w *word) in(offset int, letters string) bool {
	return strings.IndexByte(letters, w.letter(offset)) >= 0
}

// has reports whether one of some strings, which are separated by commas, begins at an offset.
func (w *word) has(offset int, alternatives string) bool {
	matches, at := true, offset
	for _, c := range []byte(alternatives) {
		switch {
		case c != ',':
			matches, at = matches && w.letter(at) == c, at+1
		case matches:
			return true
		default:
			matches, at = true, offset
		}
	}
	return matches
}

func (w *word) skipToLetter() {
	for w.at < len(w.text) && !w.isLetter(0) {
		w.at++
	}
}

// Soundex returns the four characters of the Soundex code, or "" if the text has no letters.
func Soundex(text string) string {
	w := newWord(text)
	digit := func(offset int) byte {
		if !w.isLetter(offset) {
			return w.letter(offset)
		}
		return "01230120022455012623010202"[w.letter(offset)-'A']
	}
	if w.skipToLetter(); w.at == len(text) {
		return ""
	}
	code := []byte{w.letter(0)}
	for w.at++; w.at < len(text) && len(code) < 4; w.at++ {
		if w.isLetter(0) && digit(0) != '0' && digit(0) != digit(-1) {
			code = append(code, digit(0))
		}
	}
	return (string(code) + "000")[:4]
}

// Difference returns the number of positions, from 0 to 4, at which the Soundex codes of two texts agree.
func Difference(a, b string) (same int) {
	a, b = Soundex(a)+"    ", Soundex(b)+"    "
	for i := range 4 {
		if a[i] == b[i] {
			same++
		}
	}
	return same
}

// Metaphone returns up to length characters of the Metaphone code (Philips, Computer Language 7(12), 1990).
func Metaphone(text string, length int) (string, error) {
	switch {
	case text == "":
		return "", nil
	case len(text) > maxLength:
		return "", pgerror.Newf(pgerror.InvalidParameterValue,
			"argument exceeds the maximum length of %d bytes", maxLength)
	case length > maxLength:
		return "", pgerror.Newf(pgerror.InvalidParameterValue,
			"output exceeds the maximum length of %d bytes", maxLength)
	case length <= 0:
		return "", pgerror.New(pgerror.ZeroLengthCharacterString, "output cannot be empty string")
	}
	w := newWord(text)
	w.skipToLetter()
	code, used := w.firstSound()
	for w.at += used; w.at < len(text) && len(code) < length; w.at += used {
		var sound string
		sound, used = w.sound()
		code += sound
	}
	return code[:min(len(code), length)], nil
}

const (
	vowels = "AEIOU"
	// softening are the letters before which C and G are soft.
	softening = "EIY"
)

// firstSound returns the code for the letters that are special at the start of a word, and their number.
func (w *word) firstSound() (string, int) {
	switch {
	case w.has(0, "AE,GN,KN,PN,WH,WR"):
		return string(w.letter(1)), 2
	case w.has(0, "W") && w.in(1, vowels):
		return "W", 2
	case w.has(0, "X"):
		return "S", 1
	case w.in(0, vowels):
		return string(w.letter(0)), 1
	}
	return "", 0
}

// sound returns the code for the letters at the current position, and their number.
func (w *word) sound() (string, int) {
	switch c := w.letter(0); {
	case !w.isLetter(0), w.in(0, vowels), c == w.letter(-1) && c != 'C', w.has(-1, "MB,CK"),
		w.in(0, "HWY") && !w.in(1, vowels), c == 'H' && w.in(-1, "CGPST"):
		return "", 1
	case !w.in(0, "CDGPQSTVXZ"):
		return w.text[w.at : w.at+1], 1
	case w.has(0, "CIA,SH"), w.has(0, "CH") && !w.has(2, "R") && !w.has(-1, "S"):
		return "X", 2
	case w.has(0, "CH"):
		return "K", 2
	case c == 'C' && w.in(1, softening) && w.has(-1, "S"):
		return "", 1
	case c == 'C' && w.in(1, softening):
		return "S", 1
	case w.has(0, "DG") && w.in(2, softening):
		return "J", 2
	case w.has(0, "GH") && (w.in(-3, "BDH") || w.has(-4, "H")), w.has(0, "GN") && (!w.isLetter(2) || w.has(2, "ED")):
		return "", 1
	case w.has(0, "GH"):
		return "F", 2
	case c == 'G' && w.in(1, softening):
		return "J", 1
	case w.has(0, "SCHW"):
		return "X", 3
	case w.has(0, "SIO,SIA,TIO,TIA"):
		return "X", 1
	case w.has(0, "TH"):
		return "0", 2
	case w.has(0, "PH,V"):
		return "F", 1
	case w.in(0, "CGQ"):
		return "K", 1
	case c == 'D':
		return "T", 1
	case c == 'X':
		return "KS", 1
	case c == 'Z':
		return "S", 1
	default:
		return string(c), 1
	}
}
