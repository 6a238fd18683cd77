package charset

import "unicode/utf8"

// exceptions has the characters to which PostgreSQL 15 gives another meaning than the tables of golang.org/x/text, by
// the name of their encoding. They were found by converting every character of up to two bytes, and those of EUC_JP, on
// both. utf8.RuneError marks a character that cannot be converted.
var exceptions = map[string]map[string]rune{
	"EUC_JP":  {"\x8f\xa2\xc3": 0xffe4},
	"EUC_CN":  {"\xa1\xa4": 0x30fb, "\xa1\xaa": 0x2015},
	"GB18030": {"\xa3\xa0": 0xe5e5},
	"KOI8U":   {"\xae": 0x255d, "\xbe": 0x256c},
	"BIG5": {
		"\xa1\x45": 0x2022, "\xa1\x4e": 0xff64, "\xa1\xc2": 0x203e, "\xa1\xe3": 0x223c, "\xa1\xf2": 0x2641,
		"\xa1\xf3": 0x2609, "\xa2\x41": 0xff0f, "\xa2\x42": 0xff3c, "\xa2\x44": 0xa5, "\xa2\x46": 0xa2,
		"\xa2\x47": 0xa3, "\xa1\x5a": utf8.RuneError, "\xa1\xc3": utf8.RuneError, "\xa1\xc5": utf8.RuneError,
		"\xa1\xfe": utf8.RuneError, "\xa2\x40": utf8.RuneError, "\xa2\xcc": utf8.RuneError, "\xa2\xce": utf8.RuneError,
	},
}

// exception returns the meaning of a character if the encoding's table does not apply to it.
func (e *Encoding) exception(character []byte) (rune, bool) {
	if e.Name == "BIG5" && string(character) >= "\xc6\xa1" && string(character) <= "\xc7\xfc" {
		return utf8.RuneError, true // The variants of Big5 disagree on this whole block of kana and symbols.
	}
	r, ok := exceptions[e.Name][string(character)]
	return r, ok
}

func (e *Encoding) isException(character []byte) bool {
	_, ok := e.exception(character)
	return ok
}

// exceptionFor returns the exception that stands for r, or "".
func (e *Encoding) exceptionFor(r rune) string {
	for character, meaning := range exceptions[e.Name] {
		if meaning == r && r != utf8.RuneError {
			return character
		}
	}
	return ""
}
