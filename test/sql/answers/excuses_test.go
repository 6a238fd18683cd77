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
	// judge, unless it is empty, is such a comparison in SQL. PostgreSQL evaluates it for the geometries a and b.
	judge string
}

var excuses = append(extensionExcuses, []excuse{
	// The last digits depend on the C library.
	{call: regexp.MustCompile(`(sin|cos|tan|cot|exp|ln|log|pow|erf|cbrt|\^|\|\|/).*float8`), agree: near},
	{call: regexp.MustCompile(`polygon.*circle|circle.*polygon`), agree: near},
	// Which of two equal bounds survives is unspecified.
	{call: regexp.MustCompile(`(_union|_merge|_agg|\+).*num(multi)?range`), agree: near},
	// Only the sign is specified.
	{call: regexp.MustCompile(`_cmp\(`), agree: func(want, got string) bool { return signOf(want) == signOf(got) }},
	// The GNU C library has no weights for Hangul outside the Korean locale, whereas others do.
	{call: regexp.MustCompile(`( [<>]=? |(lt|le|gt|ge|cmp|larger|smaller|bucket|min|max)\()(?s:.*)한`)},
	// These overflow a signed integer in C.
	{call: regexp.MustCompile(`(levenshtein|index\(|subpath|"right")(?s:.*)214748364[78]`)},
	{call: regexp.MustCompile(`"time(tz)?".*2562047788:00|to_char.*214748364. (mons|days)`)},
	{call: regexp.MustCompile(`to_char\(\$1::int4.*214748364.*V`)},
	// OIDs are assigned by initdb, and the hash of an hstore depends on the byte order.
	{call: regexp.MustCompile(`"regconfig"::|regconfigsend|hstore_hash`)},
	// A minor release has changed the length of EUC_CN.
	{call: regexp.MustCompile(`pg_encoding_max_length.*\t2$`)},
	// These are SQL functions, so an error beside a NULL depends on the order of evaluation.
	{call: regexp.MustCompile(`(date_part.*"date"|"substring"\(.*\$3).* 9\t` + null)},
	// The answer depends on the plan: an oidvector has two orders, and the hash of a name ignores its collation.
	{call: regexp.MustCompile(`max\(k\).*-- oidvector`)},
	{call: regexp.MustCompile(`(EXCEPT|JOIN).*-- name COLLATE folded`)},
	// PostgreSQL's planner drops the second condition, so the result has rows for which that alone is false.
	{call: regexp.MustCompile(`k = .* AND k ~[<>]=~ .*-- char\(4\) COLLATE folded`)},
	// PostgreSQL returns invalid UTF-8.
	{call: regexp.MustCompile(`(::"bpchar"|bpchar\().*\t\\377$`)},
	// Cairn follows PostgreSQL 18, which has replaced these errors by results.
	{call: regexp.MustCompile(`("jsonb"::|^SELECT "?(bool|int.|float.|numeric)"?\().*\tnull$`)},
	{call: regexp.MustCompile(`(extract|part).*"interval".*\tweek`)},
}...)

// extensions has, by PostgreSQL's SQLSTATE, the calls that Cairn accepts on purpose. Each is documented in
// docs/reference/differences.md.
var extensions = map[string]*regexp.Regexp{
	"22003": regexp.MustCompile(`^SELECT avg\(.*"float8".*1\.7e308`),
	"22008": regexp.MustCompile(`^SELECT (sum|avg)\(.*"interval".*infinity`),
	"42P18": regexp.MustCompile(`(concat\(k, |collation for \(|(UNION|AS \() ?SELECT )\$1 COLLATE`),
	"42P22": regexp.MustCompile(`-- name COLLATE`),
	"42883": regexp.MustCompile(`^SELECT convert\(`),
	"42P01": regexp.MustCompile(`^SELECT regclass\(.*\t\d+$`),
}

// callText returns what excuse.call matches.
func callText(query string, arguments []string) string {
	return query + "\t" + strings.Join(arguments, "\t")
}

func (c *comparison) isExcused(query string, arguments []string, want, got answer) bool {
	call := callText(query, arguments)
	if pattern := extensions[want.code]; pattern != nil && got.code == "" && pattern.MatchString(call) {
		return true
	}
	return got.code == "" && (isPostGISLimit(arguments, want, got) || slices.ContainsFunc(excuses, func(e excuse) bool {
		return e.call.MatchString(call) && (e.agree == nil || e.agree(want.text, got.text)) &&
			(e.judge == "" || c.holds(e.judge, want.text, got.text))
	}))
}

func (c *comparison) holds(condition, a, b string) bool {
	query := "SELECT " + condition + " FROM (SELECT $1::geometry AS a, $2::geometry AS b) AS results"
	return c.ask(c.postgres, query, [][]string{{a, b}})[0] == answer{text: "t"}
}

func valueOf(text string) float64 {
	f, _ := strconv.ParseFloat(text, 64)
	return f
}

func signOf(text string) int {
	n, _ := strconv.Atoi(text)
	return min(max(n, -1), 1)
}

var number = regexp.MustCompile(`-?\d+(\.\d+)?(e[-+]\d+)?`)

// near reports whether two texts differ only by the rounding errors of a few operations.
func near(want, got string) bool { return isWithin(1e-14, want, got) }

// isWithin reports whether two texts differ only in their numbers, by at most a fraction of the largest one.
func isWithin(fraction float64, want, got string) bool {
	if number.ReplaceAllString(want, "0") != number.ReplaceAllString(got, "0") {
		return false
	}
	var largest, distance float64
	others := number.FindAllString(got, -1)
	for i, text := range number.FindAllString(want, -1) {
		a, b := valueOf(text), valueOf(others[i])
		largest, distance = max(largest, math.Abs(a)), max(distance, math.Abs(a-b))
	}
	return distance <= fraction*largest
}
