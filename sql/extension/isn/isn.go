// Package isn implements the product numbers of PostgreSQL's extension isn. Each is stored as the EAN-13 to which it
// corresponds. All functions are safe for concurrent use.
package isn

import (
	"cmp"
	_ "embed"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Kind is a numbering standard.
type Kind string

// EAN13 includes the numbers of all other kinds.
const (
	EAN13 Kind = "EAN13"
	ISBN  Kind = "ISBN"
	ISMN  Kind = "ISMN"
	ISSN  Kind = "ISSN"
	UPC   Kind = "UPC"
)

// Number is twice the value of the 13 digits, plus Corrected if that applies. PostgreSQL orders and hashes the same
// integer.
type Number int64

// Corrected marks a Number that was entered with a wrong check digit.
const Corrected = 1

func (n Number) digits() string { return strconv.FormatUint(1e13+uint64(n)>>1, 10)[1:] }

func kindOf(digits string) Kind {
	switch {
	case digits[0] == '0':
		return UPC
	case digits[:3] == "977":
		return ISSN
	case digits[:4] == "9790":
		return ISMN
	case digits[:3] == "978" || digits[:3] == "979":
		return ISBN
	}
	return EAN13
}

// checkModulo10 returns the check digit that follows the first 12 digits of an EAN-13.
func checkModulo10(digits string) string {
	sum := 0
	for i, c := range digits {
		sum += int(c-'0') * (1 + i%2*2)
	}
	return strconv.Itoa(9 * sum % 10)
}

// checkModulo11 returns the check digit that follows the other digits of a short ISBN or ISSN.
func checkModulo11(digits string) string {
	sum := 0
	for i, c := range digits {
		sum += int(c-'0') * (len(digits) + 1 - i)
	}
	return string("0123456789X"[10*sum%11])
}

func cannotCast(from, to Kind, text string) error {
	return pgerror.Newf(pgerror.InvalidTextRepresentation, "cannot cast %s to %s for number: \"%s\"", from, to, text)
}

// Check returns 22P02 unless a number is of the kind k, which must not be EAN13.
func (k Kind) Check(n Number) error {
	switch actual := kindOf(n.digits()); actual {
	case k:
		return nil
	case EAN13:
		return cannotCast(actual, k, n.digits())
	default:
		return cannotCast("EAN13("+actual+")", k, n.digits())
	}
}

var separators = strings.NewReplacer("-", "", " ", "")

// splitNumber returns the body of a number without separators and mark, and its check digit. body is "" if the syntax
// is wrong.
func splitNumber(text string) (body, check string) {
	if text == "" {
		return "", ""
	}
	body, check = text[:len(text)-1], text[len(text)-1:]
	digits, isISMN := strings.CutPrefix(body, "M")
	n := len(digits)
	hasLength := (isISMN && n == 8) || (!isISMN && slices.Contains([]int{7, 9, 11, 12}, n))
	if !hasLength || leadingDigits(digits) < n || !strings.Contains("0123456789X?", check) {
		return "", ""
	}
	return body, check
}

func leadingDigits(text string) int { return len(text) - len(strings.TrimLeft(text, "0123456789")) }

// expand returns the notation of a number without its check digit, the first 12 digits of its EAN-13, and the check
// digit that it must have in that notation.
func expand(body string) (notation Kind, digits, check string) {
	switch {
	case body[0] == 'M':
		notation, digits = ISMN, "9790"+body[1:]
	case len(body) == 7:
		return ISSN, "977" + body + "00", checkModulo11(body)
	case len(body) == 9:
		return ISBN, "978" + body, checkModulo11(body)
	case len(body) == 11:
		notation, digits = UPC, "0"+body
	default:
		notation, digits = EAN13, body
	}
	return notation, digits, checkModulo10(digits)
}

// endsWell reports whether a check digit suits the body of a number, and is followed by no separator where PostgreSQL
// recognizes the notation by the end of the text.
func endsWell(text, body, check string) bool {
	text = strings.TrimSuffix(text, "!")
	if (check == "X" && len(body) > 9) || strings.Contains(text, "!") {
		return false
	}
	isRecognized := body[0] == 'M' || len(body) == 7 || len(body) == 12
	return strings.TrimRight(text, "- ") == text || (isRecognized && check != "X" && check != "?")
}

// Parse reads a number in its long or short notation. "?" stands for the right check digit. A wrong one is corrected
// if "!" follows it or weak returns true. The errors are 22003 for too many digits, and otherwise 22P02.
func (k Kind) Parse(text string, weak func() bool) (Number, error) {
	compact, marked := strings.CutSuffix(strings.ToUpper(separators.Replace(text)), "!")
	body, given := splitNumber(compact)
	switch {
	case leadingDigits(compact) > 13:
		return 0, pgerror.Newf(pgerror.NumericValueOutOfRange, "value \"%s\" is out of range for %s type", text, k)
	case body == "" || !endsWell(text, body, given):
		return 0, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for %s number: \"%s\"", k, text)
	}
	actual, digits, check := expand(body)
	if actual == EAN13 && k != EAN13 {
		actual = kindOf(digits)
	}
	value, _ := strconv.ParseInt(digits+checkModulo10(digits), 10, 64)
	switch {
	case actual != k:
		return 0, cannotCast(actual, k, text)
	case given == "?" || (given == check && !marked):
		return Number(2 * value), nil
	case marked || weak():
		return Number(2*value + Corrected), nil
	}
	return 0, pgerror.Newf(pgerror.InvalidTextRepresentation,
		"invalid check digit for %s number: \"%s\", should be %s", k, text, check)
}

// Format returns the number with hyphens. If short is set, it uses the short notation of its kind, if there is one.
// As in PostgreSQL, those of UPC and ISSN do not show that the number is Corrected.
func (n Number) Format(short bool) string {
	digits := n.digits()
	body, check := hyphenate(digits[:12]), digits[12:]
	mark := strings.Repeat("!", int(n&Corrected))
	switch kind := kindOf(digits); {
	case !short:
	case kind == UPC:
		return digits[1:]
	case kind == ISSN:
		return digits[3:7] + "-" + digits[7:10] + checkModulo11(digits[3:10])
	case kind == ISMN:
		body = "M" + strings.TrimPrefix(body, "979-0")
	case digits[:3] == "978":
		body, check = strings.TrimPrefix(body, "978-"), checkModulo11(digits[3:12])
	}
	return body + "-" + check + mark
}

//go:embed ranges.txt
var rangeData string

// ranges maps the leading parts of a number, each followed by a hyphen, to the first and last values of the ranges in
// which the next part can lie.
var ranges = sync.OnceValue(func() map[string][][2]string {
	all := map[string][][2]string{}
	for line := range strings.Lines(rangeData) {
		if line[0] == '#' {
			continue
		}
		prefix, list, _ := strings.Cut(line, ":")
		for item := range strings.FieldsSeq(list) {
			first, last, _ := strings.Cut(item, "-")
			all[prefix] = append(all[prefix], [2]string{first, cmp.Or(last, first)})
		}
	}
	return all
})

// nextPart returns the length of the part with which digits begins after a prefix, or 0 if it is in no known range.
func nextPart(prefix, digits string) int {
	for _, r := range ranges()[prefix] {
		part := digits[:min(len(r[0]), len(digits))]
		if r[0] <= part && part <= r[1] {
			return len(part)
		}
	}
	return 0
}

// hyphenate separates the GS1 prefix, the group and the publisher in the first 12 digits, as far as they are known.
func hyphenate(digits string) string {
	const longestGroup = 5
	if nextPart("", digits) == 0 {
		return digits
	}
	prefix, rest := digits[:3]+"-", digits[3:]
	if kindOf(digits) == ISSN {
		return prefix + rest[:4] + "-" + rest[4:7] + "-" + rest[7:]
	}
	for i := 1; i <= longestGroup; i++ {
		group := prefix + rest[:i] + "-"
		end := i + nextPart(group, rest[i:])
		if end > i {
			return group + rest[i:end] + "-" + rest[end:]
		}
	}
	return prefix + rest
}
