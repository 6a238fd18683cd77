//go:build integration

package answers

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An excuse covers differences in which PostgreSQL's own answer depends on its platform or its version, or is
// unspecified. A fault of Cairn must never get one.
type excuse struct {
	// call matches the query followed by its arguments, each after a tab.
	call *regexp.Regexp
	// agree is the weaker comparison that the results must still pass, or nil.
	agree func(want, got string) bool
}

var excuses = []excuse{
	// The last digits depend on the C library.
	{regexp.MustCompile(`(sin|cos|tan|cot|exp|ln|log|pow|erf|cbrt|\^|\|\|/).*float8`), near},
	{regexp.MustCompile(`polygon.*circle|circle.*polygon`), near},
	// Which of two equal bounds survives is unspecified.
	{regexp.MustCompile(`(_union|_merge|\+).*num(multi)?range`), near},
	// Only the sign is specified.
	{regexp.MustCompile(`_cmp\(`), func(want, got string) bool { return signOf(want) == signOf(got) }},
	// The GNU C library has no weights for Hangul outside the Korean locale, whereas others do.
	{regexp.MustCompile(`( [<>]=? |(lt|le|gt|ge|cmp|larger|smaller|bucket)\()(?s:.*)한`), nil},
	// These overflow a signed integer in C.
	{regexp.MustCompile(`(levenshtein|index\(|subpath|"right")(?s:.*)214748364[78]`), nil},
	{regexp.MustCompile(`"time(tz)?".*2562047788:00|to_char.*214748364. (mons|days)`), nil},
	{regexp.MustCompile(`to_char\(\$1::int4.*214748364.*V`), nil},
	// OIDs are assigned by initdb, and the hash of an hstore depends on the byte order.
	{regexp.MustCompile(`"regconfig"::|regconfigsend|hstore_hash`), nil},
	// Cairn follows PostgreSQL 18, which has replaced these errors by results.
	{regexp.MustCompile(`("jsonb"::|^SELECT "?(bool|int.|float.|numeric)"?\().*\tnull$`), nil},
	{regexp.MustCompile(`(extract|part).*"interval".*\tweek`), nil},
}

func isExcused(query string, arguments []string, want, got answer) bool {
	call := query + "\t" + strings.Join(arguments, "\t")
	return got.code == "" && slices.ContainsFunc(excuses, func(e excuse) bool {
		return e.call.MatchString(call) && (e.agree == nil || e.agree(want.text, got.text))
	})
}

func signOf(text string) int {
	n, _ := strconv.Atoi(text)
	return min(max(n, -1), 1)
}

var number = regexp.MustCompile(`-?\d+(\.\d+)?(e[-+]\d+)?`)

// near reports whether two texts differ only by rounding errors, relative to the largest of their numbers.
func near(want, got string) bool {
	if number.ReplaceAllString(want, "0") != number.ReplaceAllString(got, "0") {
		return false
	}
	var largest, distance float64
	others := number.FindAllString(got, -1)
	for i, text := range number.FindAllString(want, -1) {
		a, _ := strconv.ParseFloat(text, 64)
		b, _ := strconv.ParseFloat(others[i], 64)
		largest, distance = max(largest, math.Abs(a)), max(distance, math.Abs(a-b))
	}
	return distance <= 1e-14*largest
}
