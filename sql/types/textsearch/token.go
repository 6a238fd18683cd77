package textsearch

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/ctype"
)

// TokenType is the type of a token. The values match PostgreSQL's.
type TokenType uint8

// The types of tokens of the default parser.
const (
	AsciiWord TokenType = 1 + iota
	Word
	NumberWord
	Email
	URL
	Host
	Scientific
	Version
	HyphenatedNumberPart
	HyphenatedPart
	HyphenatedAsciiPart
	Blank
	Tag
	Protocol
	HyphenatedNumberWord
	HyphenatedAsciiWord
	HyphenatedWord
	URLPath
	File
	Decimal
	SignedInteger
	UnsignedInteger
	Entity
)

// TokenTypes has the name and description of each token type t at index t-1.
var TokenTypes = [...]struct{ Alias, Description string }{
	{"asciiword", "Word, all ASCII"}, {"word", "Word, all letters"}, {"numword", "Word, letters and digits"},
	{"email", "Email address"}, {"url", "URL"}, {"host", "Host"}, {"sfloat", "Scientific notation"},
	{"version", "Version number"}, {"hword_numpart", "Hyphenated word part, letters and digits"},
	{"hword_part", "Hyphenated word part, all letters"}, {"hword_asciipart", "Hyphenated word part, all ASCII"},
	{"blank", "Space symbols"}, {"tag", "XML tag"}, {"protocol", "Protocol head"},
	{"numhword", "Hyphenated word, letters and digits"}, {"asciihword", "Hyphenated word, all ASCII"},
	{"hword", "Hyphenated word, all letters"}, {"url_path", "URL path"}, {"file", "File or path name"},
	{"float", "Decimal notation"}, {"int", "Signed integer"}, {"uint", "Unsigned integer"},
	{"entity", "XML entity"},
}

// TokenTypeNamed returns the token type with an alias.
func TokenTypeNamed(alias string) (TokenType, bool) {
	for i, t := range TokenTypes {
		if t.Alias == alias {
			return TokenType(i + 1), true
		}
	}
	return 0, false
}

// Token is a substring of a document, with its type.
type Token struct {
	Type TokenType
	Text string
}

// Tokenizer splits a string into tokens as PostgreSQL's default parser does. The tokens cover the input without gaps. A
// URL is additionally followed by its host and path, and a hyphenated word by its parts.
type Tokenizer struct {
	text string
	at   int
	// parts is set while the parts of a hyphenated word are being returned.
	parts bool
	// pending holds tokens that were found together with an earlier one.
	pending []Token
	// hidden is set within a <script> or <style> element.
	hidden bool
	// noHostBefore and openComment remember failed scans, so that adversarial input cannot cause quadratic time by
	// making the tokenizer repeat them. A scan has shown that no host name or email address begins before the offset
	// hostless. openComment is set once the rest of the input is known to contain no "-->".
	noHostBefore int
	openComment  bool
}

// NewTokenizer returns a Tokenizer for a string.
func NewTokenizer(text string) *Tokenizer { return &Tokenizer{text: text} }

// Next returns the next token, or false at the end of the input.
func (z *Tokenizer) Next() (Token, bool) {
	if len(z.pending) > 0 {
		t := z.pending[0]
		z.pending = z.pending[1:]
		return t, true
	}
	if z.at >= len(z.text) {
		return Token{}, false
	}
	if z.parts {
		if kind, end := z.part(); end > 0 {
			return z.take(kind, end), true
		}
		z.parts = false
	}
	kind, end := z.scan()
	if kind == HyphenatedAsciiWord || kind == HyphenatedWord || kind == HyphenatedNumberWord {
		z.parts = true
		return Token{kind, z.text[z.at:end]}, true
	}
	return z.take(kind, end), true
}

func (z *Tokenizer) take(kind TokenType, end int) Token {
	t := Token{kind, z.text[z.at:end]}
	z.at = end
	return t
}

func isASCIILetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isHostCharacter(c byte) bool { return isASCIILetter(c) || isDigit(c) }

func isFileCharacter(c byte) bool { return isHostCharacter(c) || c == '_' }

// character classifies characters by their role in words.
type character uint8

const (
	noWord      character = iota
	asciiLetter           // a-z
	digit                 // 0-9
	letter                // other letters, and digits of other scripts
	mark                  // can continue a word but not begin one
)

// spacingMarks continue a word in PostgreSQL although they are neither letters nor without a width.
const spacingMarks = "\u0f3e\u0f3f\u1b44\u1baa\ua953"

// character returns the class and length of the character at p, or noWord at the end of the input.
func (z *Tokenizer) character(p int) (character, int) {
	if p >= len(z.text) {
		return noWord, 0
	}
	c := z.text[p]
	switch {
	case isASCIILetter(c):
		return asciiLetter, 1
	case isDigit(c):
		return digit, 1
	case c < utf8.RuneSelf:
		return noWord, 1
	}
	r, size := utf8.DecodeRuneInString(z.text[p:])
	switch {
	case ctype.Libc.IsAlphanumeric(r):
		return letter, size
	case unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf), strings.ContainsRune(spacingMarks, r):
		return mark, size
	}
	return noWord, size
}

// byteAt returns the byte at p, or 0 beyond the end of the input.
func (z *Tokenizer) byteAt(p int) byte {
	if p < len(z.text) {
		return z.text[p]
	}
	return 0
}

// scan returns the type and end of the next token, outside of a hyphenated word.
func (z *Tokenizer) scan() (TokenType, int) {
	p := z.at
	c := z.text[p]
	if c == '<' {
		if end := z.tag(p + 1); end > 0 {
			return Tag, end
		}
	}
	if z.hidden {
		return Blank, z.blank(p)
	}
	class, _ := z.character(p)
	end := 0
	switch {
	case class == digit:
		return z.number(p)
	case class == asciiLetter || class == letter:
		return z.word(p)
	case (c == '-' || c == '+') && isDigit(z.byteAt(p+1)):
		return z.signed(p + 1)
	case c == '&':
		end = z.entity(p + 1)
		if end > 0 {
			return Entity, end
		}
	case c == '~':
		end = z.file(p+1, homeDirectory)
	case c == '/':
		end = z.file(p+1, directory)
	case c == '.':
		end = z.file(p+1, leadingDot)
	}
	if end > 0 {
		return File, end
	}
	return Blank, z.blank(p)
}

// blank returns the next offset at which a token other than a blank can begin.
func (z *Tokenizer) blank(p int) int {
	_, size := z.character(p)
	for p += size; p < len(z.text); p += size {
		var class character
		class, size = z.character(p)
		switch c := z.text[p]; {
		case c == '<':
			return p
		case z.hidden:
		case c == '-' || c == '+' || c == '&' || c == '/' || (class != noWord && class != mark):
			return p
		}
	}
	return p
}

// letters scans a run of letters, digits and marks, and returns its token type and end.
func (z *Tokenizer) letters(p int, kind TokenType) (TokenType, int) {
	for {
		class, size := z.character(p)
		switch {
		case class == noWord:
			return kind, p
		case class == digit:
			kind = NumberWord
		case class != asciiLetter && kind == AsciiWord:
			kind = Word
		}
		p += size
	}
}

func (z *Tokenizer) word(start int) (TokenType, int) {
	p := start
	for isASCIILetter(z.byteAt(p)) {
		p++
	}
	if p > start {
		c := z.byteAt(p)
		if kind, end := z.hostAfter(p); end > 0 {
			return kind, end
		}
		if c == ':' && strings.HasPrefix(z.text[p:], "://") {
			return Protocol, p + 3
		}
		if c == '/' || c == '.' {
			if end := z.fileAfter(p); end > 0 {
				return File, end
			}
		}
	}
	kind, end := z.letters(start, AsciiWord)
	if kind == NumberWord {
		return z.numberWord(end)
	}
	if hyphenated, whole := z.hyphenated(kind, end); whole > 0 {
		return hyphenated, whole
	}
	return kind, end
}

// numberWord continues scanning after a run of letters and digits.
func (z *Tokenizer) numberWord(p int) (TokenType, int) {
	switch z.byteAt(p) {
	case '@':
		if end := z.address(p + 1); end > 0 {
			return Email, end
		}
	case '/', '.':
		if end := z.fileAfter(p); end > 0 {
			return File, end
		}
	case '-':
		if kind, end := z.hyphenated(NumberWord, p); end > 0 {
			return kind, end
		}
	}
	return NumberWord, p
}

// hyphenated continues scanning after the first part of a hyphenated word. It returns 0 if the word is not hyphenated.
func (z *Tokenizer) hyphenated(kind TokenType, p int) (TokenType, int) {
	start := p
	for z.byteAt(p) == '-' {
		next := p + 1
		class, _ := z.character(next)
		// After a hyphen, digits continue the word only if letters follow them: "a-1b" is a hyphenated word, but "a-1"
		// is not.
		if class == digit {
			next = z.digits(next)
			class, _ = z.character(next)
			if class == noWord {
				break
			}
			kind = NumberWord
		} else if class == noWord || class == mark {
			break
		}
		kind, p = z.letters(next, kind)
	}
	if p == start {
		return 0, 0
	}
	return map[TokenType]TokenType{
		AsciiWord: HyphenatedAsciiWord, Word: HyphenatedWord, NumberWord: HyphenatedNumberWord,
	}[kind], p
}

// part scans the next part of a hyphenated word, or the hyphen between two. It returns 0 at the end of the word.
func (z *Tokenizer) part() (TokenType, int) {
	class, _ := z.character(z.at)
	switch {
	case z.text[z.at] == '-':
		class, _ = z.character(z.at + 1)
		if class != noWord {
			return Blank, z.at + 1
		}
		return 0, 0
	case class == noWord || class == mark:
		return 0, 0
	case class == digit:
		class, _ = z.character(z.digits(z.at))
		if class == noWord {
			return 0, 0
		}
	}
	kind, end := z.letters(z.at, AsciiWord)
	return map[TokenType]TokenType{
		AsciiWord: HyphenatedAsciiPart, Word: HyphenatedPart, NumberWord: HyphenatedNumberPart,
	}[kind], end
}

// exponent returns the end of the exponent, such as e-5, that begins at p, or 0 if there is none.
func (z *Tokenizer) exponent(p int) int {
	if z.byteAt(p)|0x20 != 'e' {
		return 0
	}
	p++
	if z.byteAt(p) == '-' || z.byteAt(p) == '+' {
		p++
	}
	return z.digits(p)
}

// digits returns the end of a run of digits, or 0 if there is none.
func (z *Tokenizer) digits(p int) int {
	start := p
	for isDigit(z.byteAt(p)) {
		p++
	}
	if p == start {
		return 0
	}
	return p
}

func (z *Tokenizer) number(start int) (TokenType, int) {
	p := z.digits(start)
	exponent := z.exponent(p)
	if exponent == 0 {
		if kind, end := z.hostAfter(p); end > 0 {
			return kind, end
		}
	}
	if z.byteAt(p) == '.' && isDigit(z.byteAt(p+1)) {
		p = z.digits(p + 1)
		if z.byteAt(p) == '.' && isDigit(z.byteAt(p+1)) {
			for z.byteAt(p) == '.' && isDigit(z.byteAt(p+1)) {
				p = z.digits(p + 1)
			}
			return Version, p
		}
		if end := z.exponent(p); end > 0 {
			return Scientific, end
		}
		return Decimal, p
	}
	if exponent > 0 {
		return Scientific, exponent
	}
	if _, end := z.letters(p, NumberWord); end > p {
		return z.numberWord(end)
	}
	if z.byteAt(p) == '/' {
		if end := z.file(p+1, directory); end > 0 {
			return File, end
		}
	}
	return UnsignedInteger, p
}

// signed scans a number that follows a + or - sign. start is the offset of its first digit. If the digits turn out to
// be a version number, as in "-1.2.3", only the sign is consumed, as a Blank token.
func (z *Tokenizer) signed(start int) (TokenType, int) {
	p := z.digits(start)
	kind := SignedInteger
	if z.byteAt(p) == '.' && isDigit(z.byteAt(p+1)) {
		kind, p = Decimal, z.digits(p+1)
		if z.byteAt(p) == '.' && isDigit(z.byteAt(p+1)) {
			return Blank, start
		}
	}
	if end := z.exponent(p); end > 0 {
		return Scientific, end
	}
	return kind, p
}
