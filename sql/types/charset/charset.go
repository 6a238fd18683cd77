// Package charset converts text between UTF-8, in which Cairn stores all text, and the other encodings that PostgreSQL
// knows (section 24.3 of its manual). The tables come from golang.org/x/text. Everything here is safe for concurrent
// use.
package charset

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Encoding is a character set encoding. In all of them, a byte below 0x80 that begins a character is ASCII.
type Encoding struct {
	// ID and Name identify the encoding in PostgreSQL. MaxBytes is the length of its longest character.
	ID       int
	Name     string
	MaxBytes int

	aliases string            // other names, in the form that normalize returns
	table   encoding.Encoding // nil if there is nothing to convert, or Cairn cannot convert it
}

// UTF8 is the encoding of all databases.
var UTF8 = &Encoding{ID: 6, Name: "UTF8", MaxBytes: 4, aliases: "unicode"}

// sqlASCII declares nothing about the bytes above 0x7f, so they are taken as they are.
var sqlASCII = &Encoding{ID: 0, Name: "SQL_ASCII", MaxBytes: 1}

// all lists the encodings in the order of their IDs.
var all = []*Encoding{
	sqlASCII,
	{1, "EUC_JP", 3, "", japanese.EUCJP},
	{2, "EUC_CN", 2, "", simplifiedchinese.GBK},
	{3, "EUC_KR", 3, "", korean.EUCKR},
	{4, "EUC_TW", 4, "", nil},
	{5, "EUC_JIS_2004", 3, "", nil},
	UTF8,
	{7, "MULE_INTERNAL", 4, "", nil},
	{8, "LATIN1", 1, "iso88591", charmap.ISO8859_1},
	{9, "LATIN2", 1, "iso88592", charmap.ISO8859_2},
	{10, "LATIN3", 1, "iso88593", charmap.ISO8859_3},
	{11, "LATIN4", 1, "iso88594", charmap.ISO8859_4},
	{12, "LATIN5", 1, "iso88599", charmap.ISO8859_9},
	{13, "LATIN6", 1, "iso885910", charmap.ISO8859_10},
	{14, "LATIN7", 1, "iso885913", charmap.ISO8859_13},
	{15, "LATIN8", 1, "iso885914", charmap.ISO8859_14},
	{16, "LATIN9", 1, "iso885915", charmap.ISO8859_15},
	{17, "LATIN10", 1, "iso885916", charmap.ISO8859_16},
	{18, "WIN1256", 1, "windows1256", charmap.Windows1256},
	{19, "WIN1258", 1, "windows1258 abc tcvn tcvn5712 vscii", charmap.Windows1258},
	{20, "WIN866", 1, "windows866 alt", charmap.CodePage866},
	{21, "WIN874", 1, "windows874", charmap.Windows874},
	{22, "KOI8R", 1, "koi8", charmap.KOI8R},
	{23, "WIN1251", 1, "windows1251 win", charmap.Windows1251},
	{24, "WIN1252", 1, "windows1252", charmap.Windows1252},
	{25, "ISO_8859_5", 1, "", charmap.ISO8859_5},
	{26, "ISO_8859_6", 1, "", charmap.ISO8859_6},
	{27, "ISO_8859_7", 1, "", charmap.ISO8859_7},
	{28, "ISO_8859_8", 1, "", charmap.ISO8859_8},
	{29, "WIN1250", 1, "windows1250", charmap.Windows1250},
	{30, "WIN1253", 1, "windows1253", charmap.Windows1253},
	{31, "WIN1254", 1, "windows1254", charmap.Windows1254},
	{32, "WIN1255", 1, "windows1255", charmap.Windows1255},
	{33, "WIN1257", 1, "windows1257", charmap.Windows1257},
	{34, "KOI8U", 1, "", charmap.KOI8U},
	{35, "SJIS", 2, "shiftjis mskanji win932 windows932", japanese.ShiftJIS},
	{36, "BIG5", 2, "win950 windows950", traditionalchinese.Big5},
	{37, "GBK", 2, "win936 windows936", simplifiedchinese.GBK},
	{38, "UHC", 2, "win949 windows949", korean.EUCKR},
	{39, "GB18030", 4, "", simplifiedchinese.GB18030},
	{40, "JOHAB", 3, "", nil},
	{41, "SHIFT_JIS_2004", 2, "", nil},
}

// ByID returns the encoding with PostgreSQL's number, or nil.
func ByID(id int64) *Encoding {
	if id < 0 || id >= int64(len(all)) {
		return nil
	}
	return all[id]
}

// Named returns the encoding with a name or alias, or nil. It ignores case and punctuation, so "utf-8" is UTF8.
func Named(name string) *Encoding {
	if e := byName[name]; e != nil {
		return e
	}
	return byName[normalize(name)]
}

var byName = func() map[string]*Encoding {
	names := map[string]*Encoding{}
	for _, e := range all {
		for _, name := range append(strings.Fields(e.aliases), e.Name, normalize(e.Name)) {
			names[name] = e
		}
	}
	return names
}()

func normalize(name string) string {
	return strings.Map(func(r rune) rune {
		if r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// RequireSupported returns 0A000 for the few encodings that Cairn cannot convert. The conversions must not be used with
// those.
func (e *Encoding) RequireSupported() error {
	if e.table == nil && e != UTF8 && e != sqlASCII {
		return pgerror.Newf(pgerror.FeatureNotSupported, "conversion between %s and UTF8 is not supported", e.Name)
	}
	return nil
}

// Converts reports whether text in the encoding differs from UTF-8. The receiver may be nil, which stands for UTF8,
// here and in the conversions.
func (e *Encoding) Converts() bool { return e != nil && e.table != nil }

// Decode converts text to UTF-8. It may return its argument, which it does not validate if there is nothing to convert.
// It fails with 22021 for an invalid byte sequence, and with 22P05 for a character that Unicode lacks.
func (e *Encoding) Decode(text []byte) ([]byte, error) {
	if !e.Converts() || isASCII(text) {
		return text, nil
	}
	out, decoder := make([]byte, 0, 2*len(text)), e.table.NewDecoder()
	var decoded [2 * utf8.UTFMax]byte
	for len(text) > 0 {
		n := e.characterBytes(text)
		switch character := text[:min(n, len(text))]; {
		case text[0] < utf8.RuneSelf || e.isControl(rune(text[0])):
			out = utf8.AppendRune(out, rune(text[0]))
		case n > len(text) || !e.isWellFormed(character):
			return nil, pgerror.Newf(pgerror.CharacterNotInRepertoire, "invalid byte sequence for encoding \"%s\": %s",
				e.Name, hexBytes(character))
		default:
			if r, ok := e.exception(character); ok && r == utf8.RuneError {
				return nil, untranslatable(character, e, UTF8)
			} else if ok {
				out = utf8.AppendRune(out, r)
				break
			}
			length, _, err := decoder.Transform(decoded[:], character, true)
			if r, _ := utf8.DecodeRune(decoded[:length]); err != nil || r == utf8.RuneError {
				return nil, untranslatable(character, e, UTF8)
			}
			out = append(out, decoded[:length]...)
		}
		text = text[n:]
	}
	return out, nil
}

// Encode converts valid UTF-8 to the encoding. It may return its argument. It fails with 22P05 for a character that the
// encoding lacks.
func (e *Encoding) Encode(text []byte) ([]byte, error) { return e.encode(text, false) }

// EncodeMessage is like Encode for text that must be delivered in any case, such as an error message. It substitutes a
// question mark for a character that the encoding lacks.
func (e *Encoding) EncodeMessage(text string) string {
	if !e.Converts() {
		return text
	}
	out, _ := e.encode([]byte(text), true) // It does not fail if it may substitute.
	return string(out)
}

func (e *Encoding) encode(text []byte, substitute bool) ([]byte, error) {
	if !e.Converts() || isASCII(text) {
		return text, nil
	}
	out, encoder := make([]byte, 0, len(text)), e.table.NewEncoder()
	var encoded [2 * utf8.UTFMax]byte
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		if r < utf8.RuneSelf || e.isControl(r) {
			out = append(out, byte(r))
		} else if character := e.exceptionFor(r); character != "" {
			out = append(out, character...)
		} else if length, _, err := encoder.Transform(encoded[:], text[:n], true); err == nil &&
			length == e.characterBytes(encoded[:length]) && e.isWellFormed(encoded[:length]) &&
			!e.isException(encoded[:length]) {
			out = append(out, encoded[:length]...)
		} else if substitute {
			out = append(out, '?')
		} else {
			return nil, untranslatable(text[:n], UTF8, e)
		}
		text = text[n:]
	}
	return out, nil
}

// CompleteBytes returns the length of text without a last character that is cut off. It lets a stream be decoded in
// pieces.
func (e *Encoding) CompleteBytes(text []byte) (length int) {
	if !e.Converts() || e.MaxBytes == 1 {
		return len(text)
	}
	for length < len(text) {
		next := length + e.characterBytes(text[length:])
		if next > len(text) {
			break
		}
		length = next
	}
	return length
}

// characterBytes returns the length of the character with which text begins.
func (e *Encoding) characterBytes(text []byte) int {
	switch first := text[0]; {
	case first < utf8.RuneSelf || e.MaxBytes == 1:
		return 1
	case e.Name == "SJIS" && first >= 0xa1 && first <= 0xdf: // half-width katakana
		return 1
	case e.Name == "EUC_JP" && first == 0x8f:
		return 3
	case e.Name == "GB18030" && len(text) > 1 && text[1] >= '0' && text[1] <= '9':
		return 4
	}
	return 2
}

// isWellFormed checks the bytes of a character that is not ASCII. It keeps the EUC encodings apart from their
// supersets, whose tables they use. In any encoding, it keeps a lead byte from swallowing a quote.
func (e *Encoding) isWellFormed(character []byte) bool {
	euc := strings.HasPrefix(e.Name, "EUC_")
	for i, b := range character {
		shift := i == 0 && e.Name == "EUC_JP" && (b == 0x8e || b == 0x8f)
		if b < '0' || (euc && !shift && (b < 0xa1 || b == 0xff)) {
			return false
		}
	}
	return true
}

// isControl reports whether r is one of the C1 controls of an ISO 8859 encoding, which the tables leave out.
func (e *Encoding) isControl(r rune) bool {
	return r >= 0x80 && r < 0xa0 && (strings.HasPrefix(e.Name, "LATIN") || strings.HasPrefix(e.Name, "ISO_"))
}

func isASCII(text []byte) bool {
	for _, b := range text {
		if b >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

func untranslatable(character []byte, from, to *Encoding) error {
	return pgerror.Newf(pgerror.UntranslatableCharacter,
		"character with byte sequence %s in encoding \"%s\" has no equivalent in encoding \"%s\"", hexBytes(character),
		from.Name, to.Name)
}

func hexBytes(b []byte) string { return fmt.Sprintf("% #x", b) }
