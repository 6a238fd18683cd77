package types

import (
	"strconv"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
)

// CheckClientText returns error 22021 if text from a client is not valid UTF-8 or contains a zero byte.
func CheckClientText(b []byte) error {
	for i := 0; i < len(b); {
		if b[i] < 0x80 {
			if b[i] == 0 {
				return pgerror.New(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8": 0x00`)
			}
			i++
			continue
		}
		r, n := utf8.DecodeRune(b[i:])
		if r == utf8.RuneError && n == 1 {
			text := ""
			for _, c := range b[i:min(len(b), i+sequenceLength(b[i]))] {
				text += " 0x" + strconv.FormatInt(int64(c)+256, 16)[1:]
			}
			return pgerror.Newf(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8":%s`, text)
		}
		i += n
	}
	return nil
}

// sequenceLength returns the length of the UTF-8 sequence that begins with the given byte.
func sequenceLength(first byte) int {
	switch {
	case first >= 0xf0 && first < 0xf8:
		return 4
	case first >= 0xe0:
		return 3
	case first >= 0xc0:
		return 2
	}
	return 1
}

// ShortInteger parses an integer of up to nine digits without allocating. It returns false for any other text.
func ShortInteger(b []byte) (int64, bool) {
	negative := len(b) > 0 && b[0] == '-'
	if negative {
		b = b[1:]
	}
	if len(b) == 0 || len(b) > 9 {
		return 0, false
	}
	var n int64
	for _, c := range b {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int64(c-'0')
	}
	if negative {
		n = -n
	}
	return n, true
}
