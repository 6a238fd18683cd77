//go:build integration

package builtins

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// A sample is a text that can be made as long as a test needs: prefix, n units, middle, n closers, suffix. A # in the
// unit stands for its number. A sample without a unit has one length.
type sample struct {
	prefix, unit, middle, closer, suffix string
	// most limits n, for samples that stay just within a limit of their type. Zero means no limit.
	most int
}

// samples are the arguments of all calls. A type gets those that its input function accepts, so a new type is covered
// as soon as one of them fits it.
var samples = append(fixed(
	"0", "1", "-1", "2", "255", "1000", "32767", "1000000", "200000000", "2147483647", "-2147483648",
	"9223372036854775807", "-9223372036854775808", "1e308", "1e-307", "0.5", "2999.5", "1.000000001", "NaN", "Infinity",
	"1e131071", "1e-16383", "true", "false", "", " ", "a", "b", ",", "g", "hex", "escape", "base64", "UTF8", "LATIN1",
	"NFKD", "english", "english_stem", "sha256", "year", "UTC", "{}", "{1,2}", "{3000,3000}", "{a,b}", "[1,2)", "$",
	"4713-01-01 BC", "294276-12-31 23:59:59", "2000-01-01", "23:59:59", "178000000 years", "1 microsecond",
	"::1/128", "08:00:2b:01:02:03", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "(1,2)", "((0,0),(1,1))", "<(0,0),1>",
	"0/0", "10:20:", "<a/>", "%2000000000s", "(a*)*b", `(a*)*\1b`, "(a|aa)+$", "(a)*", "(?<=a*)b", "(?=a*b)a", "a*b|a",
	"((a{200}){200})", "(((((){255}){255}){255}){255}){255}", "$.**.**.**", "$[*] ? (@ == $[*] + 1)", "$[*].keyvalue()",
	"$[*] ? ($[*] < $[*])", "$[*]", "//*", "//a[count(//a[count(//a) > 0]) > 0]", "a <-> a", "a:* & !b",
	"MaxFragments=1000000", "MaxWords=1000000, MinWords=999999", "a=>1", "*.a.*", "aes", "bf", "_J9..salt", "$1$salt",
	"POINT(0 0)", "SRID=4326;POINT(1 1)", "LINESTRING(-1 0.5,1e6 0.5)", "POLYGON((0 0,1e6 0,1e6 1e6,0 0))",
	"BOX(0 0,1000 1000)", "BOX3D(0 0 0,9 9 9)", `SPHEROID["a",6378137,298]`, "endcap=flat join=mitre", "quad_segs=4000",
	"4326", "3857", "method=linework", "T********", "{1:1}/1000000000",
), []sample{
	// Strings and patterns.
	{unit: "a"}, {unit: "a", suffix: "b"}, {unit: "é"}, {unit: "ü", suffix: "é"}, {unit: "ﷺ"}, {unit: " "}, {unit: ","},
	{prefix: "a", unit: "\u0301\u0316"}, {unit: "\x01"}, {unit: `\`}, {unit: `"`}, {unit: "'"}, {unit: "&"},
	{unit: "a "}, {unit: "w# "}, {unit: "a-"}, {unit: "a."}, {unit: "a@"}, {unit: "a/"}, {unit: "<a "}, {unit: "%a"},
	{prefix: "%", unit: "a", suffix: "b"}, {prefix: "%", unit: "_", suffix: "b"}, {unit: "%1$s"}, {unit: `\&`},
	{unit: "$0"}, {unit: "(", middle: "a", closer: ")"}, {unit: "(a)"}, {unit: "(a?)", most: 5000}, {unit: "w#|"},
	{unit: `\w`}, {unit: `\pL`}, {prefix: "[", unit: "ab", suffix: "]"}, {unit: "Month"}, {unit: "%M"}, {unit: "9G"},
	// The types of extensions.
	{unit: "k#=>v,"}, {unit: "a.", suffix: "a", most: 65000}, {unit: "*.", suffix: "b", most: 65000},
	{unit: "1|", suffix: "2", most: 9000},
	{prefix: "[", unit: "#,", suffix: "1]", most: 15999},
	{prefix: "{", unit: "#:1,", suffix: "99999:1}/99999", most: 15999},
	// Geometries whose parts coincide, cross, share a vertex, nest, or only have overlapping boxes.
	{prefix: "MULTIPOINT(", unit: "0 0,", suffix: "0 0)"},
	{prefix: "SRID=4326;MULTIPOINT(", unit: "0.# 0.#,", suffix: "0 0)"},
	{prefix: "MULTIPOINT(", unit: "# 0.5,", suffix: "0 0)"}, {prefix: "LINESTRING(", unit: "0 0,", suffix: "1 1)"},
	{prefix: "LINESTRING(", unit: "0 0,1 1,", suffix: "0 0)"}, {prefix: "LINESTRING(", unit: "# #,", suffix: "0 0)"},
	{prefix: "LINESTRING(", unit: "# 0,# 1,", suffix: "1e7 0)"},
	{prefix: "LINESTRING(", unit: "# 0,-# 1,", suffix: "0 0)"},
	{prefix: "LINESTRING(", unit: "# 0 1,0 # 2,", suffix: "0 1e7 0)"},
	{prefix: "MULTILINESTRING(", unit: "(0 0,# 1),", suffix: "(0 0,0 1))"},
	{prefix: "MULTILINESTRING(", unit: "(# 0,0 #),", suffix: "EMPTY)"},
	{prefix: "MULTILINESTRING(", unit: "(# 0,# 1),", suffix: "EMPTY)"},
	{prefix: "MULTILINESTRING(", unit: "(# #,-# #,-# -#,# -#,# #),", suffix: "EMPTY)"},
	{prefix: "POLYGON((0 -1,", unit: "# 0,#.5 1,", suffix: "1e7 -1,0 -1))"},
	{prefix: "POLYGON((", unit: "0 0,120 1,-120 1,", suffix: "0 0))"},
	{prefix: "POLYGON((0 -1,1e7 -1,0 9,0 -1)", unit: ",(# 0,#.5 0,# 1,# 0)", suffix: ")"},
	{prefix: "MULTIPOLYGON(", unit: "((0 0,1 0,0 1,0 0)),", suffix: "EMPTY)"},
	{prefix: "MULTIPOLYGON(", unit: "((# 0,#.9 0,# 9,# 0),(#.1 1,#.2 1,#.1 2,#.1 1)),", suffix: "EMPTY)"},
	{prefix: "MULTIPOLYGON(", unit: "EMPTY,", suffix: "EMPTY)"},
	{prefix: "GEOMETRYCOLLECTION(", unit: "POINT(# 2),POLYGON((# 0,#.5 0,# 1,# 0)),", suffix: "LINESTRING(0 0,1 1))"},
	{unit: "GEOMETRYCOLLECTION(POINT(0 0),", middle: "POINT(1 1)", closer: ")", most: 190},
	{prefix: "{", unit: "POINT(0 0):", suffix: "NULL}"}, {prefix: "{", unit: "LINESTRING(0 0,# 1):", suffix: "NULL}"},
	{prefix: "{", unit: "POLYGON((# 0,#.5 0,# 1,# 0)):", suffix: "NULL}"},
	{prefix: `{"type":"Point","coordinates":[1,1,1`, unit: `,{"":{"":{"":{"":{"":{"":{"":{"":1}}}}}}}}`, suffix: "]}"},
	{prefix: `{"type":"MultiPolygon","coordinates":[`, unit: "[[[]]],", suffix: "[]]}"},
	{prefix: `{"type":"GeometryCollection","geometries":[`, unit: "{},", suffix: "{}]}"}, {unit: "?"},
	// Numbers and bit strings.
	{unit: "1"}, {unit: "9", most: 131000}, {unit: "#", most: 28000}, {prefix: "0.", unit: "7", most: 16383},
	{prefix: "1.", unit: "0", suffix: "1", most: 16000}, {unit: "1 day "},
	// JSON and its paths.
	{prefix: "[", unit: "1,", suffix: "1]"}, {prefix: "[", unit: "#,", suffix: "-1]"},
	{prefix: "[", unit: `"k#",`, suffix: "[]]"}, {prefix: "[", unit: `{"a":#},`, suffix: "{}]"},
	{prefix: "{", unit: `"k#":1,`, suffix: `"a":null}`}, {prefix: "[", unit: "1e99999,", suffix: "1]"},
	{prefix: `"`, unit: `\n`, suffix: `"`}, {prefix: `"`, unit: "ﷺ", suffix: `"`}, {unit: "[", closer: "]"},
	{unit: "[1,", middle: "1", closer: "]", most: 5000}, {unit: `{"b":0,"a":`, middle: "1", closer: "}", most: 5000},
	{prefix: "$", unit: ".a"}, {prefix: "$", unit: "[0]"}, {prefix: "$", unit: "+1"}, {prefix: "$", unit: ".**"},
	{prefix: "$[", unit: "0 to last,", suffix: "0]"}, {unit: "-", suffix: "$"},
	{prefix: "$ ? (", unit: "@ > 1 || ", suffix: "@ > 1)"},
	// Arrays, multiranges, snapshots and shapes.
	{prefix: "{", unit: "1,", suffix: "1}"}, {prefix: "{", unit: "#,", suffix: "0}"}, {unit: "{", closer: "}"},
	{prefix: "{", unit: "{k#,v},", suffix: "{k,v}}"}, {prefix: "{", unit: "a", suffix: "}"},
	{prefix: "{", unit: "1e99999,", suffix: "1}"}, {prefix: "{", unit: "2000-01-01,", suffix: "NULL}"},
	{prefix: "{", unit: "[#0,#5),", suffix: "empty}"}, {prefix: "{", unit: `"[#0,#5)",`, suffix: "empty}"},
	{prefix: "{", unit: "ﷺ", suffix: "}"}, {prefix: "{", unit: strings.Repeat("ﷺ", 20) + "#,", suffix: "a}"},
	{unit: "1 "}, {prefix: "1:9999999:", unit: "#,", suffix: "9999998"},
	{prefix: "(", unit: "(#,1),(#,2),", suffix: "(0,0))"},
	{prefix: "(", unit: "(-#,-1),", suffix: "(-1,-9))"},
	// XML and XPath.
	{prefix: "<a>", unit: "<a/>", suffix: "</a>"}, {unit: "<a>", closer: "</a>"},
	{unit: "<a>aaaaaaaaaaaaaaaa<a/><a/>", closer: "</a>", most: 250},
	{prefix: "<a", unit: ` xmlns:a#="u"`, suffix: "/>"}, {unit: "//a"}, {unit: "a|", suffix: "a"},
	{unit: "a[", middle: "a", closer: "]"},
	// Text search.
	{unit: "w#:1,2,3 "}, {prefix: "a:", unit: "#,", suffix: "1"}, {unit: "w# | ", suffix: "a"},
	{unit: "!", suffix: "a"}, {unit: "w#:* | ", suffix: "a", most: 3000}, {unit: "a <-> ", suffix: "a", most: 3000},
	{unit: "w:* & ", suffix: "a"},
}...)

func fixed(texts ...string) []sample {
	list := make([]sample, len(texts))
	for i, text := range texts {
		list[i].prefix = text
	}
	return list
}

// units returns the number of units with which the sample has about size bytes.
func (s sample) units(size int) int {
	if s.unit == "" {
		return 0
	}
	n := size / (len(s.unit) + len(s.closer) + 4*strings.Count(s.unit, "#"))
	if s.most > 0 {
		return min(n, s.most)
	}
	return n
}

// text returns the sample with about size bytes.
func (s sample) text(size int) string {
	n := s.units(size)
	if !strings.Contains(s.unit, "#") {
		return s.prefix + strings.Repeat(s.unit, n) + s.middle + strings.Repeat(s.closer, n) + s.suffix
	}
	b, parts := []byte(s.prefix), strings.Split(s.unit, "#")
	for i := range n {
		b = append(b, parts[0]...)
		for _, part := range parts[1:] {
			b = append(strconv.AppendInt(b, int64(i+1), 10), part...)
		}
	}
	return string(b) + s.middle + strings.Repeat(s.closer, n) + s.suffix
}

// expression returns SQL that recomputes the text for each row of a query with an integer column g.
func (s sample) expression(size int) string {
	n := s.units(size)
	units := fmt.Sprintf("repeat(%s, %d + g * 0)", literal(s.unit), n)
	if strings.Contains(s.unit, "#") {
		units = fmt.Sprintf("(SELECT string_agg(replace(%s, '#', i::text), '') FROM generate_series(1, %d + g * 0) i)",
			literal(s.unit), n)
	}
	return fmt.Sprintf("concat(%s, %s, %s, repeat(%s, %d), %s)",
		literal(s.prefix), units, literal(s.middle), literal(s.closer), n, literal(s.suffix))
}

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func (s sample) String() string {
	if s.unit == "" {
		return strconv.Quote(s.prefix)
	}
	return strconv.Quote(s.prefix + s.unit + "…" + s.middle + s.closer + s.suffix)
}

// samplesOf returns the samples that a type accepts while they are short: those that grow, and the others.
func samplesOf(t *types.T) (long, short []sample) {
	for _, s := range samples {
		_, err := types.Parse(&types.Context{}, t, s.text(64))
		switch {
		case err != nil:
		case s.unit != "":
			long = append(long, s)
		default:
			short = append(short, s)
		}
	}
	return long, short
}
