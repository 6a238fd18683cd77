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
	// A minor release has changed the length of EUC_CN.
	{regexp.MustCompile(`pg_encoding_max_length.*\t2$`), nil},
	// These are SQL functions, so an error beside a NULL depends on the order of evaluation.
	{regexp.MustCompile(`(date_part.*"date"|"substring"\(.*\$3).* 9\t` + null), nil},
	// The answer depends on the plan: an oidvector has two orders, and the hash of a name ignores its collation.
	{regexp.MustCompile(`max\(k\).*-- oidvector`), nil},
	{regexp.MustCompile(`(EXCEPT|JOIN).*-- name COLLATE folded`), nil},
	// PostgreSQL returns invalid UTF-8.
	{regexp.MustCompile(`(::"bpchar"|bpchar\().*\t\\377$`), nil},
	// Cairn follows PostgreSQL 18, which has replaced these errors by results.
	{regexp.MustCompile(`("jsonb"::|^SELECT "?(bool|int.|float.|numeric)"?\().*\tnull$`), nil},
	{regexp.MustCompile(`(extract|part).*"interval".*\tweek`), nil},
}

// extensions has, by PostgreSQL's SQLSTATE, the calls that Cairn accepts on purpose. Each is documented in
// docs/reference/differences.md.
var extensions = map[string]*regexp.Regexp{
	"42P22": regexp.MustCompile(`-- name COLLATE`),
	"42883": regexp.MustCompile(`^SELECT convert\(`),
	"42P01": regexp.MustCompile(`^SELECT regclass\(.*\t\d+$`),
}

func isExcused(query string, arguments []string, want, got answer) bool {
	call := query + "\t" + strings.Join(arguments, "\t")
	if pattern := extensions[want.code]; pattern != nil && got.code == "" && pattern.MatchString(call) {
		return true
	}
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
