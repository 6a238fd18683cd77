package fuzzystrmatch

import "strings"

// DoubleMetaphone returns the primary and the alternate code of a text, each with up to four characters (Philips,
// C/C++ Users Journal 18(6), 2000). The codes differ where English and other languages pronounce letters differently.
func DoubleMetaphone(text string) (primary, alternate string) {
	const length = 4
	n := &name{word: newWord(text)}
	n.slavic = strings.ContainsAny(n.text, "WK") || strings.Contains(n.text, "CZ")
	if n.has(0, "GN,KN,PN,WR,PS") {
		n.at++
	} else if n.has(0, "X") {
		primary, alternate, n.at = "S", "S", 1
	}
	for n.at < len(text) && (len(primary) < length || len(alternate) < length) {
		s := n.sounds()
		primary, alternate, n.at = primary+s.primary, alternate+s.alternate, n.at+s.letters
	}
	return primary[:min(len(primary), length)], alternate[:min(len(alternate), length)]
}

// sounds are the two codes for a number of letters.
type sounds struct {
	primary, alternate string
	letters            int
}

func both(code string, letters int) sounds { return sounds{code, code, letters} }

// name is a word with the tests that Double Metaphone needs. slavic is set if it looks Slavic or Germanic.
type name struct {
	*word
	slavic bool
}

func (n *name) vowel(offset int) bool           { return n.in(offset, vowels+"Y") }
func (n *name) begins(alternatives string) bool { return n.has(-n.at, alternatives) }
func (n *name) germanic() bool                  { return n.begins("VAN ,VON ,SCH") }

// endsAt reports whether the last letter is at an offset.
func (n *name) endsAt(offset int) bool { return n.at+offset == len(n.text)-1 }

// span returns 2 if the next letter is one of the given ones, and otherwise 1.
func (n *name) span(letters string) int {
	if n.in(1, letters) {
		return 2
	}
	return 1
}

func (n *name) sounds() sounds {
	switch c := n.letter(0); {
	case n.vowel(0) && n.at == 0:
		return both("A", 1)
	case c == 0xc7: // Ç in ISO 8859-1. PostgreSQL examines the bytes whatever the encoding is.
		return both("S", 1)
	case c == 0xd1: // Ñ
		return both("N", 1)
	case n.in(0, "BFKNQV"):
		return both(string("PFKNKF"[strings.IndexByte("BFKNQV", c)]), n.span(string(c)))
	case c == 'C':
		return n.soundsOfC()
	case c == 'G':
		return n.soundsOfG()
	case c == 'J':
		return n.soundsOfJ()
	case c == 'S':
		return n.soundsOfS()
	case c == 'W':
		return n.soundsOfW()
	case n.in(0, "DT"):
		return n.soundsOfDentals()
	case c == 'H' && (n.at == 0 || n.vowel(-1)) && n.vowel(1):
		return both("H", 2)
	case n.has(0, "LL") && n.isSpanishLL():
		return sounds{"L", "", 2}
	case n.has(-1, "UMB") && (n.endsAt(1) || n.has(2, "ER")):
		return both("M", 2)
	case c == 'R' && n.endsAt(0) && !n.slavic && n.has(-2, "IE") && !n.has(-4, "ME,MA"): // as in French
		return sounds{"", "R", 1}
	case n.in(0, "LMR"):
		return both(string(c), n.span(string(c)))
	case n.has(0, "PH"):
		return both("F", 2)
	case c == 'P':
		return both("P", n.span("PB"))
	case c == 'X' && !(n.endsAt(0) && n.has(-2, "AU,OU")):
		return both("KS", n.span("CX"))
	case n.has(0, "ZH"):
		return both("J", 2)
	case c == 'Z' && (n.has(1, "ZO,ZI,ZA") || (n.slavic && n.at > 0 && !n.has(-1, "T"))):
		return sounds{"S", "TS", n.span("Z")}
	case c == 'Z':
		return both("S", n.span("Z"))
	}
	return both("", 1)
}

// isSpanishLL reports whether the LL at the current position is pronounced as in Spanish.
func (n *name) isSpanishLL() bool {
	if n.endsAt(2) && n.has(-1, "ILLO,ILLA,ALLE") {
		return true
	}
	last := len(n.text) - 1 - n.at
	return n.has(-1, "ALLE") && (n.has(last-1, "AS,OS") || n.in(last, "AO"))
}

func (n *name) soundsOfC() sounds {
	switch {
	case n.at > 1 && !n.vowel(-2) && n.has(-1, "ACH") && (!n.in(2, "IE") || n.has(-2, "BACHER,MACHER")):
		return both("K", 2)
	case n.at == 0 && n.has(0, "CAESAR"):
		return both("S", 2)
	case n.has(0, "CH"):
		return n.soundsOfCH()
	case n.has(0, "CZ") && !n.has(-2, "WICZ"):
		return sounds{"S", "X", 2}
	case n.has(1, "CIA"):
		return both("X", 3)
	case n.has(0, "CC") && !(n.at == 1 && n.begins("M")):
		if !n.in(2, "IEH") || n.has(2, "HU") {
			return both("K", 2)
		} else if (n.at == 1 && n.begins("A")) || n.has(-1, "UCCEE,UCCES") {
			return both("KS", 3)
		}
		return both("X", 3)
	case n.in(1, "KGQ"):
		return both("K", 2)
	case n.has(0, "CIO,CIE,CIA"):
		return sounds{"S", "X", 2}
	case n.in(1, softening):
		return both("S", 2)
	case n.has(1, " C, Q, G"):
		return both("K", 3)
	case n.has(1, "CE,CI"):
		return both("K", 1)
	}
	return both("K", n.span("C"))
}

func (n *name) soundsOfCH() sounds {
	switch {
	case n.has(0, "CHIA"):
		return both("K", 2)
	case n.at > 0 && n.has(0, "CHAE"):
		return sounds{"K", "X", 2}
	case n.at == 0 && n.has(1, "HARAC,HARIS,HOR,HYM,HIA,HEM") && !n.begins("CHORE"), // Greek roots
		n.germanic(), n.has(-2, "ORCHES,ARCHIT,ORCHID"), n.in(2, "TS"),
		(n.at == 0 || n.in(-1, "AOUE")) && n.in(2, "LRNMBHFVW "), n.at > 0 && n.begins("MC"):
		return both("K", 2)
	case n.at > 0:
		return sounds{"X", "K", 2}
	}
	return both("X", 2)
}

func (n *name) soundsOfDentals() sounds {
	switch {
	case n.has(0, "DG") && n.in(2, softening):
		return both("J", 3)
	case n.has(0, "DG"):
		return both("TK", 2)
	case n.has(0, "TION,TIA,TCH"):
		return both("X", 3)
	case n.has(0, "TH,TTH") && (n.has(2, "OM,AM") || n.germanic()):
		return both("T", 2)
	case n.has(0, "TH,TTH"):
		return sounds{"0", "T", 2}
	}
	return both("T", n.span("TD"))
}

func (n *name) soundsOfG() sounds {
	switch {
	case n.has(0, "GH"):
		return both(n.soundOfGH(), 2)
	case n.has(0, "GN") && n.at == 1 && n.vowel(-1) && !n.slavic:
		return sounds{"KN", "N", 2}
	case n.has(0, "GN") && !n.has(2, "EY") && !n.slavic:
		return sounds{"N", "KN", 2}
	case n.has(0, "GN"):
		return both("KN", 2)
	case n.has(1, "LI") && !n.slavic:
		return sounds{"KL", "L", 2}
	case n.at == 0 && n.has(1, "Y,ES,EP,EB,EL,EY,IB,IL,IN,IE,EI,ER"),
		n.has(1, "ER,Y") && !n.begins("DANGER,RANGER,MANGER") && !n.in(-1, "EI") && !n.has(-1, "RGY,OGY"):
		return sounds{"K", "J", 2}
	case !n.in(1, softening) && !n.has(-1, "AGGI,OGGI"):
		return both("K", n.span("G"))
	case n.germanic() || n.has(1, "ET"):
		return both("K", 2)
	case n.has(1, "IER "):
		return both("J", 2)
	}
	return sounds{"J", "K", 2}
}

func (n *name) soundOfGH() string {
	switch {
	case n.at == 0 && n.has(2, "I"):
		return "J"
	case !n.vowel(-1):
		return "K"
	case n.in(-2, "BHD") || n.in(-3, "BHD") || n.in(-4, "BH"):
		return ""
	case n.has(-1, "U") && n.in(-3, "CGLRT"):
		return "F"
	case n.has(-1, "I"):
		return ""
	}
	return "K"
}

func (n *name) soundsOfJ() sounds {
	switch letters := n.span("J"); {
	case n.at == 0 && n.has(0, "JOSE "), n.begins("SAN "):
		return both("H", 1)
	case n.has(0, "JOSE"):
		return sounds{"J", "H", 1}
	case n.at == 0:
		return sounds{"J", "A", letters}
	case n.vowel(-1) && !n.slavic && n.in(1, "AO"):
		return sounds{"J", "H", letters}
	case n.endsAt(0):
		return sounds{"J", "", letters}
	case n.in(1, "LTKSNMBZ") || n.in(-1, "SKL"):
		return both("", letters)
	default:
		return both("J", letters)
	}
}

func (n *name) soundsOfS() sounds {
	switch {
	case n.has(-1, "ISL,YSL"):
		return both("", 1)
	case n.at == 0 && n.has(0, "SUGAR"):
		return sounds{"X", "S", 1}
	case n.has(1, "HEIM,HOEK,HOLM,HOLZ"):
		return both("S", 2)
	case n.has(1, "H"):
		return both("X", 2)
	case n.has(1, "IO,IA") && n.slavic:
		return both("S", 3)
	case n.has(1, "IO,IA"):
		return sounds{"S", "X", 3}
	case n.at == 0 && n.in(1, "MNLW"), n.has(1, "Z"):
		return sounds{"S", "X", n.span("Z")}
	case n.has(1, "CHER,CHEN"):
		return sounds{"X", "SK", 3}
	case n.has(1, "CHOO,CHUY,CHED,CHEM"):
		return both("SK", 3)
	case n.has(1, "CH") && n.at == 0 && !n.vowel(3) && !n.has(3, "W"):
		return sounds{"X", "S", 3}
	case n.has(1, "CH"):
		return both("X", 3)
	case n.has(1, "C") && n.in(2, softening):
		return both("S", 3)
	case n.has(1, "C"):
		return both("SK", 3)
	case n.endsAt(0) && n.has(-2, "AI,OI"):
		return sounds{"", "S", 1}
	}
	return both("S", n.span("S"))
}

func (n *name) soundsOfW() sounds {
	s := both("", 1)
	switch {
	case n.has(0, "WR"):
		return both("R", 2)
	case n.at == 0 && n.vowel(1):
		s.primary, s.alternate = "A", "F"
	case n.at == 0 && n.has(0, "WH"):
		s.primary, s.alternate = "A", "A"
	}
	switch {
	case n.endsAt(0) && n.vowel(-1), n.has(-1, "EWSKI,EWSKY,OWSKI,OWSKY"), n.begins("SCH"):
		s.alternate += "F"
	case n.has(0, "WICZ,WITZ"):
		return sounds{s.primary + "TS", s.alternate + "FX", 4}
	}
	return s
}
