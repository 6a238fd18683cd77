package pghash

import (
	"encoding/hex"
	"sync"

	"github.com/cairndb/cairn/sql/types/sortkey"
)

// PostgreSQL hashes the ICU sort key of a string with a nondeterministic collation. Cairn's sort keys come from
// golang.org/x/text, which has other numbers for the same weights, so they are translated weight by weight. Strings
// that are equal in Cairn therefore always have equal hashes. The weights below are those that ucol_getSortKey of
// ICU 72 returns for the root locale. They cover ASCII and the common accents.

// icuPunctuation has the primary weights of the ASCII characters other than letters and digits.
var icuPunctuation = map[rune]string{
	'\t': "0304", '\n': "0306", '\r': "030c", ' ': "04", '_': "050a", '-': "050e", ',': "06", ';': "072a", ':': "0736",
	'!': "075a", '?': "0764", '.': "08", '\'': "096e", '"': "097c", '(': "0992", ')': "0994", '[': "0996", ']': "0998",
	'{': "099a", '}': "099c", '@': "0a92", '*': "0a94", '/': "0a9e", '\\': "0aa0", '&': "0aa4", '#': "0aaa",
	'%': "0aac", '`': "0c04", '^': "0c0a", '+': "0c7a", '<': "0c82", '=': "0c84", '>': "0c86", '|': "0c8a", '~': "0c8e",
	'$': "0d90",
}

// icuAccents has the secondary weights of combining characters.
var icuAccents = map[rune]byte{
	0x301: 0x88, 0x300: 0x8a, 0x306: 0x8c, 0x302: 0x8e, 0x30c: 0x90, 0x30a: 0x92, 0x308: 0x96, 0x30b: 0x98, 0x303: 0x9a,
	0x307: 0x9c, 0x338: 0x9e, 0x327: 0xa0, 0x328: 0xa2, 0x304: 0xa4, 0x335: 0xb2,
}

// icuCommon is the secondary weight of a character without an accent, and the tertiary weight of a small letter.
const icuCommon = "\x05"

// icuWeights maps the weights of each of the three levels to ICU's.
var icuWeights = sync.OnceValue(func() [3]map[uint32]string {
	root := sortkey.New(sortkey.Options{})
	weight := func(r rune, level int) uint32 { return root.Weights(string(r))[level][0] }
	levels := [3]map[uint32]string{{}, {weight('a', 1): icuCommon}, {weight('a', 2): icuCommon, weight('A', 2): "\xdc"}}
	for i := range byte(26) {
		levels[0][weight('a'+rune(i), 0)] = string([]byte{0x2a + 2*i})
	}
	for i := range byte(10) {
		levels[0][weight('0'+rune(i), 0)] = string([]byte{0x13 + 2*i})
	}
	for r, digits := range icuPunctuation {
		primary, _ := hex.DecodeString(digits) // The table has only valid digits.
		levels[0][weight(r, 0)] = string(primary)
	}
	for r, secondary := range icuAccents {
		levels[1][weight(r, 1)] = string([]byte{secondary})
	}
	return levels
})

// icuKey returns ICU's sort key for the weights of a string, or Cairn's own key if icuWeights lacks one of them.
func icuKey(levels [][]uint32, own []byte) []byte {
	var out []byte
	for level, weights := range levels {
		if level > 0 {
			out = append(out, 1)
		}
		commons := 0
		for _, weight := range weights {
			translated, ok := icuWeights()[level][weight]
			switch {
			case !ok:
				return own
			case level > 0 && translated == icuCommon:
				commons++
			default:
				out, commons = append(appendCommons(out, level, commons, false), translated...), 0
			}
		}
		out = appendCommons(out, level, commons, true)
	}
	return append(out, 0)
}

// appendCommons appends a run of common weights in ICU's compressed form. Its last byte counts up from the common
// weight at the end of a level, and otherwise down from twice the distance to the middle byte.
func appendCommons(out []byte, level, count int, atEnd bool) []byte {
	if count == 0 {
		return out
	}
	low, distance := int(icuCommon[0]), [...]int{1: 0x20, 2: 0x60}[level]
	for count--; count > distance; count -= distance + 1 {
		out = append(out, byte(low+distance))
	}
	if atEnd {
		return append(out, byte(low+count))
	}
	return append(out, byte(low+2*distance-count))
}
