package functions

import (
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// charsets are the encodings that convert_from and convert_to know besides
// UTF8 and SQL_ASCII, by PostgreSQL's names.
var charsets = map[string]encoding.Encoding{
	"LATIN1": charmap.ISO8859_1, "LATIN2": charmap.ISO8859_2, "LATIN3": charmap.ISO8859_3, "LATIN4": charmap.ISO8859_4,
	"LATIN5": charmap.ISO8859_9, "LATIN6": charmap.ISO8859_10, "LATIN7": charmap.ISO8859_13,
	"LATIN8": charmap.ISO8859_14, "LATIN9": charmap.ISO8859_15, "LATIN10": charmap.ISO8859_16,
	"ISO_8859_5": charmap.ISO8859_5, "ISO_8859_6": charmap.ISO8859_6, "ISO_8859_7": charmap.ISO8859_7,
	"ISO_8859_8": charmap.ISO8859_8, "KOI8R": charmap.KOI8R, "KOI8U": charmap.KOI8U, "WIN866": charmap.CodePage866,
	"WIN874": charmap.Windows874, "WIN1250": charmap.Windows1250, "WIN1251": charmap.Windows1251,
	"WIN1252": charmap.Windows1252, "WIN1253": charmap.Windows1253, "WIN1254": charmap.Windows1254,
	"WIN1255": charmap.Windows1255, "WIN1256": charmap.Windows1256, "WIN1257": charmap.Windows1257,
	"WIN1258": charmap.Windows1258,
}

// encodingIDs maps PostgreSQL's encoding numbers to names, as pg_encoding_to_char does.
var encodingIDs = map[int64]string{
	0: "SQL_ASCII", 1: "EUC_JP", 2: "EUC_CN", 3: "EUC_KR", 4: "EUC_TW", 5: "EUC_JIS_2004", 6: "UTF8",
	7: "MULE_INTERNAL", 8: "LATIN1", 9: "LATIN2", 10: "LATIN3", 11: "LATIN4", 12: "LATIN5", 13: "LATIN6", 14: "LATIN7",
	15: "LATIN8", 16: "LATIN9", 17: "LATIN10", 18: "WIN1256", 19: "WIN1258", 20: "WIN866", 21: "WIN874", 22: "KOI8R",
	23: "WIN1251", 24: "WIN1252", 25: "ISO_8859_5", 26: "ISO_8859_6", 27: "ISO_8859_7", 28: "ISO_8859_8", 29: "WIN1250",
	30: "WIN1253", 31: "WIN1254", 32: "WIN1255", 33: "WIN1257", 34: "KOI8U", 35: "SJIS", 36: "BIG5", 37: "GBK",
	38: "UHC", 39: "GB18030", 40: "JOHAB",
	41: "SHIFT_JIS_2004",
}

// encodingName returns PostgreSQL's canonical name for an encoding, or "" if it is unknown.
func encodingName(spelling string) string {
	clean := func(s string) string {
		return strings.Map(func(r rune) rune {
			switch {
			case r >= 'A' && r <= 'Z':
				return r + 'a' - 'A'
			case r >= 'a' && r <= 'z' || r >= '0' && r <= '9':
				return r
			}
			return -1
		}, s)
	}
	wanted := clean(spelling)
	switch wanted {
	case "unicode":
		return "UTF8"
	case "iso88591":
		return "LATIN1"
	case "iso88592":
		return "LATIN2"
	case "iso88593":
		return "LATIN3"
	case "iso88594":
		return "LATIN4"
	case "iso88599":
		return "LATIN5"
	case "iso885910":
		return "LATIN6"
	case "iso885913":
		return "LATIN7"
	case "iso885914":
		return "LATIN8"
	case "iso885915":
		return "LATIN9"
	case "iso885916":
		return "LATIN10"
	case "koi8":
		return "KOI8R"
	case "windows1252":
		return "WIN1252"
	}
	for _, name := range encodingIDs {
		if clean(name) == wanted || strings.Replace(clean(name), "win", "windows", 1) == wanted {
			return name
		}
	}
	return ""
}

// DecodeFrom converts bytes in an encoding to UTF-8. It returns 22023 for an unknown encoding, and 0A000 for multibyte
// encodings other than UTF8.
func DecodeFrom(s, charset string) (string, error) { return decodeFrom(s, charset, "source") }

func decodeFrom(s, charset, what string) (string, error) {
	name := encodingName(charset)
	switch {
	case name == "":
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "invalid %s encoding name \"%s\"", what, charset)
	case name == "UTF8" || name == "SQL_ASCII":
		return s, validUTF8(s)
	}
	c, known := charsets[name]
	if !known {
		return "", pgerror.Unsupported("encoding " + name)
	}
	out, err := c.NewDecoder().String(s)
	return out, err
}

// EncodeTo is the inverse of DecodeFrom. It returns 22P05 for a character that the encoding lacks.
func EncodeTo(s, charset string) (string, error) {
	name := encodingName(charset)
	switch {
	case name == "":
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "invalid destination encoding name \"%s\"", charset)
	case name == "UTF8" || name == "SQL_ASCII":
		return s, nil
	}
	c, known := charsets[name]
	if !known {
		return "", pgerror.Unsupported("encoding " + name)
	}
	var out []byte
	for _, r := range s {
		one, err := c.NewEncoder().String(string(r))
		if err != nil {
			var b strings.Builder
			for i, c := range []byte(string(r)) {
				if i > 0 {
					b.WriteByte(' ')
				}
				b.WriteString("0x" + hex.EncodeToString([]byte{c}))
			}
			return "", pgerror.Newf(pgerror.UntranslatableCharacter,
				"character with byte sequence %s in encoding \"UTF8\" has no equivalent in encoding \"%s\"", b.String(),
				name)
		}
		out = append(out, one...)
	}
	return string(out), nil
}

func defineEncodings(d definitions) {
	d.scalar("convert_from(bytea,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := decodeFrom(a[0].S, a[1].S, "source")
		return types.String(s), err
	})
	d.scalar("convert_to(text,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := EncodeTo(a[0].S, a[1].S)
		return types.String(s), err
	})
	d.scalar("convert(bytea,name,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := decodeFrom(a[0].S, a[1].S, "source")
		if err != nil {
			return types.DNull, err
		}
		s, err = EncodeTo(s, a[2].S)
		return types.String(s), err
	})
	d.scalar("length(bytea,name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := decodeFrom(a[0].S, a[1].S, "")
		return types.Int(int64(utf8.RuneCountInString(s))), err
	})
	d.scalar("pg_encoding_to_char(int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(encodingIDs[a[0].I]), nil
	})
	d.scalar("pg_char_to_encoding(name)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		name := encodingName(a[0].S)
		for id, n := range encodingIDs {
			if n == name {
				return types.Int(id), nil
			}
		}
		return types.Int(-1), nil
	})
	d.scalar("getdatabaseencoding()", func(*types.Context, []types.Datum) (types.Datum, error) {
		return types.String("UTF8"), nil
	})
	d.scalar("pg_client_encoding()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		if ctx.Session() != nil {
			if value, ok := ctx.Session().Setting(ctx.Ctx, "client_encoding"); ok {
				return types.String(value), nil
			}
		}
		return types.String("UTF8"), nil
	})
	d.scalar("pg_encoding_max_length(int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		switch name := encodingIDs[a[0].I]; {
		case name == "":
			return types.DNull, nil
		case name == "UTF8" || name == "GB18030" || name == "EUC_TW" || name == "MULE_INTERNAL":
			return types.Int(4), nil
		case strings.HasPrefix(name, "EUC_J") || name == "EUC_KR" || name == "JOHAB":
			return types.Int(3), nil
		case name == "EUC_CN" || strings.Contains(name, "JIS") || name == "BIG5" || name == "GBK" || name == "UHC":
			return types.Int(2), nil
		}
		return types.Int(1), nil
	})
}

// validUTF8 returns 22021 if s is not valid UTF-8 or contains a zero byte.
func validUTF8(s string) error {
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		if r == 0 || r == utf8.RuneError && size <= 1 {
			var b strings.Builder
			for j := i; j < len(s) && j < i+sequenceLength(s[i]); j++ {
				b.WriteString(" 0x" + hex.EncodeToString([]byte{s[j]}))
			}
			return pgerror.Newf(pgerror.CharacterNotInRepertoire,
				"invalid byte sequence for encoding \"UTF8\":%s", b.String())
		}
		i += size
	}
	return nil
}

// sequenceLength returns the length of the UTF-8 sequence that begins with c.
func sequenceLength(c byte) int {
	switch {
	case c >= 0xf0 && c < 0xf8:
		return 4
	case c >= 0xe0 && c < 0xf0:
		return 3
	case c >= 0xc0 && c < 0xe0:
		return 2
	}
	return 1
}
