package functions

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"hash/crc32"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func defineBytes(d Definitions) {
	d.Scalar("md5(text)", text1(md5Hex))
	d.Scalar("md5(bytea)", text1(md5Hex))
	d.Scalar("sha224(bytea)", text1(func(s string) string { h := sha256.Sum224([]byte(s)); return string(h[:]) }))
	d.Scalar("sha256(bytea)", text1(func(s string) string { h := sha256.Sum256([]byte(s)); return string(h[:]) }))
	d.Scalar("sha384(bytea)", text1(func(s string) string { h := sha512.Sum384([]byte(s)); return string(h[:]) }))
	d.Scalar("sha512(bytea)", text1(func(s string) string { h := sha512.Sum512([]byte(s)); return string(h[:]) }))
	for name, base := range map[string]int{"to_bin": 2, "to_oct": 8, "to_hex": 16} {
		d.Scalar(name+"(int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.String(strconv.FormatUint(uint64(uint32(a[0].I)), base)), nil
		})
		d.Scalar(name+"(int8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.String(strconv.FormatUint(uint64(a[0].I), base)), nil
		})
	}
	for name, polynomial := range map[string]uint32{"crc32": crc32.IEEE, "crc32c": crc32.Castagnoli} {
		d.Scalar(name+"(bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(int64(crc32.Checksum([]byte(a[0].S), crc32.MakeTable(polynomial)))), nil
		})
	}
	d.Scalar("reverse(bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		reversed := []byte(a[0].S)
		slices.Reverse(reversed)
		return types.String(string(reversed)), nil
	})
	d.Scalar("encode(bytea,text)", encodeBytes)
	d.Scalar("decode(text,text)", decodeBytes)

	d.Scalar("substring(bytea,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(subbytes(a[0].S, max(a[1].I-1, 0), int64(len(a[0].S)))), nil
	})
	d.Scalar("substr(bytea,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(subbytes(a[0].S, max(a[1].I-1, 0), int64(len(a[0].S)))), nil
	})
	substringFor := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		start, end, err := bounds(a[1].I, a[2].I)
		return types.String(subbytes(a[0].S, start, end)), err
	}
	d.Scalar("substring(bytea,int4,int4)", substringFor)
	d.Scalar("substr(bytea,int4,int4)", substringFor)
	d.Scalar("overlay(bytea,bytea,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return overlay(a, int64(len(a[1].S)), subbytes)
	})
	d.Scalar("overlay(bytea,bytea,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return overlay(a, a[3].I, subbytes)
	})
	d.Scalar("position(bytea,bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(strings.Index(a[0].S, a[1].S) + 1)), nil
	})
	d.Scalar("btrim(bytea,bytea)", text2(func(s, set string) string { return trimBytes(s, set, true, true) }))
	d.Scalar("ltrim(bytea,bytea)", text2(func(s, set string) string { return trimBytes(s, set, true, false) }))
	d.Scalar("rtrim(bytea,bytea)", text2(func(s, set string) string { return trimBytes(s, set, false, true) }))
	d.Scalar("bit_count(bytea)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		count := 0
		for i := range len(a[0].S) {
			count += bits.OnesCount8(a[0].S[i])
		}
		return types.Int(int64(count)), nil
	})
	defineBits(d)
	defineEncodings(d)
}

func md5Hex(s string) string {
	sum := md5.Sum([]byte(s))
	return hex.EncodeToString(sum[:])
}

// subbytes is like substring, but counts bytes.
func subbytes(s string, start, end int64) string {
	end = min(end, int64(len(s)))
	if start >= end {
		return ""
	}
	return s[start:end]
}

func trimBytes(s, set string, left, right bool) string {
	var inSet [256]bool
	for i := range len(set) {
		inSet[set[i]] = true
	}
	for left && s != "" && inSet[s[0]] {
		s = s[1:]
	}
	for right && s != "" && inSet[s[len(s)-1]] {
		s = s[:len(s)-1]
	}
	return s
}

func defineBits(d Definitions) {
	index := func(a []types.Datum, length int64) error {
		if a[1].I < 0 || a[1].I >= length {
			return pgerror.Newf(pgerror.ArraySubscriptError, "index %d out of valid range, 0..%d", a[1].I, length-1)
		}
		return nil
	}
	d.Scalar("get_byte(bytea,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if err := index(a, int64(len(a[0].S))); err != nil {
			return types.DNull, err
		}
		return types.Int(int64(a[0].S[a[1].I])), nil
	})
	d.Scalar("set_byte(bytea,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if err := index(a, int64(len(a[0].S))); err != nil {
			return types.DNull, err
		}
		b := []byte(a[0].S)
		b[a[1].I] = byte(a[2].I)
		return types.String(string(b)), nil
	})
	d.Scalar("get_bit(bytea,int8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if err := index(a, int64(len(a[0].S))*8); err != nil {
			return types.DNull, err
		}
		return types.Int(int64(a[0].S[a[1].I/8] >> (a[1].I % 8) & 1)), nil
	})
	d.Scalar("set_bit(bytea,int8,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if err := index(a, int64(len(a[0].S))*8); err != nil {
			return types.DNull, err
		}
		if a[2].I != 0 && a[2].I != 1 {
			return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "new bit must be 0 or 1")
		}
		b := []byte(a[0].S)
		mask := byte(1) << (a[1].I % 8)
		b[a[1].I/8] &^= mask
		if a[2].I == 1 {
			b[a[1].I/8] |= mask
		}
		return types.String(string(b)), nil
	})
}

func encodeBytes(_ *types.Context, a []types.Datum) (types.Datum, error) {
	s := a[0].S
	switch strings.ToLower(a[1].S) {
	case "hex":
		return types.String(hex.EncodeToString([]byte(s))), nil
	case "base64":
		encoded := base64.StdEncoding.EncodeToString([]byte(s))
		var out strings.Builder
		for len(encoded) > 76 {
			out.WriteString(encoded[:76])
			out.WriteByte('\n')
			encoded = encoded[76:]
		}
		out.WriteString(encoded)
		return types.String(out.String()), nil
	case "escape":
		var out strings.Builder
		for i := range len(s) {
			switch c := s[i]; {
			case c == '\\':
				out.WriteString(`\\`)
			case c == 0 || c >= 0x80:
				out.Write([]byte{'\\', '0' + c>>6, '0' + c>>3&7, '0' + c&7})
			default:
				out.WriteByte(c)
			}
		}
		return types.String(out.String()), nil
	}
	return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized encoding: \"%s\"", a[1].S)
}

func decodeBytes(_ *types.Context, a []types.Datum) (types.Datum, error) {
	switch strings.ToLower(a[1].S) {
	case "hex":
		return decodeHex(a[0].S)
	case "base64":
		return decodeBase64(a[0].S)
	case "escape":
		return decodeEscape(a[0].S)
	}
	return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized encoding: \"%s\"", a[1].S)
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

func decodeHex(s string) (types.Datum, error) {
	out := make([]byte, 0, len(s)/2)
	for i := 0; i < len(s); {
		if isSpace(s[i]) {
			i++
			continue
		}
		high, ok := hexValue(s[i])
		if !ok {
			return types.DNull, errHexDigit(s[i:])
		}
		if i+1 >= len(s) {
			return types.DNull, pgerror.New(pgerror.InvalidParameterValue,
				"invalid hexadecimal data: odd number of digits")
		}
		low, ok := hexValue(s[i+1])
		if !ok {
			return types.DNull, errHexDigit(s[i+1:])
		}
		out = append(out, high<<4|low)
		i += 2
	}
	return types.String(string(out)), nil
}

func errHexDigit(s string) error {
	_, size := utf8.DecodeRuneInString(s)
	return pgerror.Newf(pgerror.InvalidParameterValue, "invalid hexadecimal digit: \"%s\"", s[:size])
}

func decodeBase64(s string) (types.Datum, error) {
	var out []byte
	var buffer uint32
	count, padding := 0, 0
	for i := range len(s) {
		c := s[i]
		if isSpace(c) {
			continue
		}
		value := strings.IndexByte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", c)
		switch {
		case c == '=':
			if padding == 0 {
				switch count {
				case 2:
					padding = 1
				case 3:
					padding = 2
				default:
					return types.DNull, pgerror.New(pgerror.InvalidParameterValue,
						"unexpected \"=\" while decoding base64 sequence")
				}
			}
			value = 0
		case value < 0:
			_, size := utf8.DecodeRuneInString(s[i:])
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue,
				"invalid symbol \"%s\" found while decoding base64 sequence", s[i:i+size])
		}
		buffer = buffer<<6 | uint32(value)
		count++
		if count == 4 {
			out = append(out, byte(buffer>>16))
			if padding == 0 || padding > 1 {
				out = append(out, byte(buffer>>8))
			}
			if padding == 0 {
				out = append(out, byte(buffer))
			}
			buffer, count = 0, 0
		}
	}
	if count != 0 {
		return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "invalid base64 end sequence").
			WithHint("Input data is missing padding, is truncated, or is otherwise corrupted.")
	}
	return types.String(string(out)), nil
}

func decodeEscape(s string) (types.Datum, error) {
	var out []byte
	isOctal := func(c, limit byte) bool { return c >= '0' && c <= limit }
	for i := 0; i < len(s); {
		switch {
		case s[i] != '\\':
			out = append(out, s[i])
			i++
		case i+1 < len(s) && s[i+1] == '\\':
			out = append(out, '\\')
			i += 2
		case i+3 < len(s) && isOctal(s[i+1], '3') && isOctal(s[i+2], '7') && isOctal(s[i+3], '7'):
			out = append(out, (s[i+1]-'0')<<6|(s[i+2]-'0')<<3|(s[i+3]-'0'))
			i += 4
		default:
			return types.DNull, pgerror.Newf(pgerror.InvalidTextRepresentation,
				"invalid input syntax for type %s", "bytea")
		}
	}
	return types.String(string(out)), nil
}
