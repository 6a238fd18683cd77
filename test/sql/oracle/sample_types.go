package oracle

import (
	"fmt"
	"strings"
)

// SampleType is a type with values for generated queries.
type SampleType struct {
	Name string // as in a column definition
	// Series is an expression that maps each small integer i to a value.
	Series string
	// Edges are extreme values, and values that are equal but look different, separated by "|". Each is a
	// literal without its quotes, or an expression in parentheses after "=".
	Edges string
}

// SampleDefinitions creates the user-defined types among the samples.
const SampleDefinitions = `CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE EXTENSION ltree;
CREATE EXTENSION cube;
CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy');
CREATE TYPE pair AS (n numeric, s text);
CREATE TYPE box_of AS (p pair, c char(3), a interval[]);
CREATE DOMAIN amount AS numeric CHECK (VALUE > -1000);
CREATE DOMAIN tags AS text[]`

// OrderedTypes have equality and an order.
var OrderedTypes = []SampleType{
	{"boolean", "i % 2 = 0", "t|f"},
	{"smallint", "i", "0|-1|32767|-32768"},
	{"integer", "i", "0|-1|2147483647|-2147483648"},
	{"bigint", "i * 4294967296", "0|-1|9223372036854775807|-9223372036854775808"},
	{"real", "i / 4.0", "0|-0|NaN|Infinity|-Infinity|1e-40|-1.5"},
	{"double precision", "i / 4.0", "0|-0|NaN|Infinity|-Infinity|5e-324|-1.5"},
	{"numeric", "i / 4.0", "0|0.00|1|1.0|-1.50|NaN|Infinity|-Infinity|1e30|1000000000000000000000000000000.0|" +
		"1e-30|9223372036854775808|1.0000000000000000000000000"},
	{"numeric(8, 2)", "i / 4.0", "0|1|-999999.99|NaN"},
	{"money", "i", "0|-0.01|92233720368547758.07|-92233720368547758.08"},
	{"text", "i::text", "|a|a |A|é|abcdefgh|abcdefghi|\x01"},
	{`text COLLATE "en-x-icu"`, "chr(65 + i % 50) || i", "|a|A|b|B|é|e|a |-a|\u00e5|a\u030a"},
	{"varchar(5)", "i::text", "|a|a |A|é"},
	{"char(4)", "i::text", "|a|a |a\x01|A|é"},
	{"bpchar", "i::text", "| |a|a  |a\x01|b"},
	{"name", "i::text", "|a|A|a "},
	{`"char"`, "chr(65 + i % 50)", `|a|A|\377`},
	{"citext", "'k' || i", "a|A|b|B|K1|"},
	{"ltree", "'top.n' || i", "|top|top.a|top.a.b|top.a_b|top-a|top.a-b|top0|Top"},
	{"cube", "cube(ARRAY[i, -i])", "(0,0)|(-0,0)|(1,2),(0,0)|(0,0),(1,2)|(-1,5)|(inf,1)"},
	{"bytea", "int4send(i)", `|\x00|\x0000|\x00ff|\xff|\x01`},
	{"bit(3)", "i", "000|001|100|111"},
	{"varbit", "i::bit(12)", "|0|00|1|10|100000000|10000000"},
	{"uuid", "md5(i::text)", "00000000-0000-0000-0000-000000000000|ffffffff-ffff-ffff-ffff-ffffffffffff"},
	{"date", "date '2000-01-01' + i", "infinity|-infinity|4714-11-24 BC|5874897-12-31|2000-01-01"},
	{"time", "time '00:00' + i * interval '1 s'", "00:00|24:00|23:59:59.999999"},
	{"timetz", "timetz '00:00+02' + i * interval '1 s'", "12:00+01|11:00+00|00:00+15:59|24:00-15:59|00:00-01"},
	{"timestamp", "timestamp '2000-01-01' + i * interval '1 h'",
		"infinity|-infinity|4714-11-24 BC|294276-12-31 23:59:59|2000-01-01"},
	{"timestamptz", "timestamptz '2000-01-01Z' + i * interval '1 h'",
		"infinity|-infinity|2000-01-01 01:00+01|2000-01-01 00:00Z|294270-01-01 00:00Z"},
	{"interval", "i * interval '12 h'", "0|1 mon|30 days|720:00|1 day -24:00|-1 us|2147483647 days 24:00|" +
		"2147483647 mons 30 days|-2147483647 mons|2562047788:00"},
	{"inet", "inet '10.0.0.0' + i", "10.0.0.1|10.0.0.1/8|10.0.0.0/8|10.0.0.0/9|0.0.0.0/0|::1|::ffff:10.0.0.1|::/0"},
	{"cidr", "inet '10.0.0.0' + i", "10.0.0.0/8|10.0.0.0/9|10.128.0.0/9|0.0.0.0/0|::/0"},
	{"macaddr", "substr(md5(i::text), 1, 12)", "00:00:00:00:00:00|ff:ff:ff:ff:ff:ff|80:00:00:00:00:00"},
	{"macaddr8", "substr(md5(i::text), 1, 16)", "00:00:00:00:00:00:00:00|ff:ff:ff:ff:ff:ff:ff:ff"},
	{"oid", "i", "0|2147483648|4294967295|=(-1)::int2"},
	{"tid", "'(' || i || ',1)'", "(0,0)|(0,65535)|(4294967295,0)|(2147483648,1)"},
	{"xid8", "i::text", "0|9223372036854775808|18446744073709551615"},
	{"pg_lsn", "'0/' || i", "0/0|80000000/0|FFFFFFFF/FFFFFFFF"},
	{"oidvector", "i || ' 1'", "|25|=(ARRAY[25::oid])|1 2|=(ARRAY[1::oid, 2])|30|4294967295"},
	{"int2vector", "i || ' 1'", "1|1 2|2|-1"},
	{"jsonb", "jsonb_build_object('a', i)", `null|1|1.0|"1"|[]|{}|[1]|[1.00]|[[]]|true|false|{"a": 1}|{"a": 1.0}|` +
		`{"b": 0, "aa": 1}|{"c": 0, "ab": 1}|[1, 2]|[2]|1e30`},
	{"tsvector", "'w' || i", "|a|a:1|a:1A|a:2|a b|b|aa"},
	{"tsquery", "'w' || i", "a|b|a & b|b & a|!a|a:*|a <-> b"},
	{"int4range", "int4range(i, i + 2)", "empty|[1,1)|(,)|[1,2]|[1,3)|(,3)|[1,)"},
	{"int8range", "int8range(i, i + 2)", "empty|(,)|[1,2]|[1,3)"},
	{"numrange", "numrange(i, i + 1)", "empty|(,)|[1,2)|[1.0,2.00)|[1,2]|(1,2]|[1,Infinity]|[1,)"},
	{"daterange", "daterange(date '2000-01-01' + i, NULL)", "empty|[2000-01-01,infinity)|[2000-01-01,)|(,)"},
	{"tsrange", "tsrange(date '2000-01-01' + i, NULL)", "empty|[-infinity,infinity]|(,)"},
	{"tstzrange", "tstzrange(date '2000-01-01' + i, NULL)", "empty|[2000-01-01 01:00+01,)|[2000-01-01 00:00Z,)"},
	{"int4multirange", "int4multirange(int4range(i, i + 2))", "{}|{[1,2),[2,3)}|{[1,3)}|{[1,3),[5,6)}|{(,)}"},
	{"int8multirange", "int8multirange(int8range(i, i + 2))", "{}|{[1,2]}|{[1,3)}"},
	{"nummultirange", "nummultirange(numrange(i, i + 1))", "{}|{[1,2)}|{[1.0,2)}|{[1,2),[3,4)}"},
	{"datemultirange", "datemultirange(daterange(date '2000-01-01' + i, NULL))", "{}|{(,)}"},
	{"tsmultirange", "tsmultirange(tsrange(date '2000-01-01' + i, NULL))", "{}|{(,)}"},
	{"tstzmultirange", "tstzmultirange(tstzrange(date '2000-01-01' + i, NULL))", "{}|{(,)}"},
	{"integer[]", "ARRAY[i, 1]", "{}|{1}|{NULL}|{1,NULL}|{1,2}|{{1,2}}|{{1},{2}}|[0:1]={1,2}|[2:2][1:2]={{1,2}}"},
	{"numeric[]", "ARRAY[i]", "{}|{1}|{1.0}|{NaN}|{1e30,NULL}"},
	{"double precision[]", "ARRAY[i]", "{0}|{-0}|{NaN}"},
	{"text[]", "ARRAY[i::text]", `{}|{""}|{NULL}|{a}|{a,""}|{"a "}|{B}`},
	{`text[] COLLATE "en-x-icu"`, "ARRAY[chr(65 + i % 50)]", "{}|{a}|{A}|{b}|{B}|{é}"},
	{"bpchar[]", "ARRAY[i::text]", `{a}|{"a "}|{b}`},
	{"citext[]", "ARRAY['k' || i]", "{a}|{A}|{B}|{K1}"},
	{"interval[]", "ARRAY[i * interval '1 day']", `{"1 mon"}|{"30 days"}|{}`},
	{"jsonb[]", "ARRAY[to_jsonb(i)]", `{1}|{1.0}|{"null"}|{NULL}|{[]}`},
	{"int2vector[]", "ARRAY[(i || ' 1')::int2vector]", `{}|{"1 2"}|{1,2}`},
	{"oidvector[]", "ARRAY[(i || ' 1')::oidvector]", `{}|{"1 2"}|{3}|{1,2}`},
	{"mood", "(ARRAY['sad', 'ok', 'happy'])[1 + i % 3]", "sad|ok|happy"},
	{"mood[]", "ARRAY[(ARRAY['sad', 'ok', 'happy'])[1 + i % 3]]", "{}|{sad}|{happy,sad}|{ok}"},
	{"pair", "ROW(i, 'x')", `(,)|(1,)|(,a)|(1,a)|(1.0,a)|(1,"")|(1,x)`},
	{"pair[]", "ARRAY[ROW(i, 'x')::pair]", `{}|{NULL}|{"(,)"}|{"(1,a)"}|{"(1.0,a)"}`},
	{"box_of", "ROW(ROW(i, 'x'), 'c', NULL)", `(,,)|("(,)",,)|(,a,"{""1 mon""}")|(,"a ","{""30 days""}")`},
	{"amount", "i / 4.0", "0|1|1.0|NaN"},
	{"tags", "ARRAY[i::text]", "{}|{a}|{a,b}"},
}

// UnorderedTypes can only be carried through operators.
var UnorderedTypes = []SampleType{
	{"json", "to_json(i)", `null|{"a":  1}|[]`},
	{"lquery", "'*.n' || i", "a|*{1,2}.!b@"},
	{"json[]", "ARRAY[to_json(i)]", "{}|{1,NULL}"},
	{"jsonpath", "'$[' || i || ']'", "$|strict $.a"},
	{"xml", "'<a>' || i || '</a>'", "<a/>|text"},
	{"point", "point(i, 1)", "(0,0)|(NaN,1)"},
	{"polygon", "box(point(0, 0), point(i, 1))", "((0,0),(1,1),(2,0))"},
	{"xid", "i::text", "0|4294967295"},
}

// Cast converts an expression to the type.
func (t SampleType) Cast(expression string) string {
	return "((" + expression + ")::" + t.Name + ")"
}

// EdgeValues returns the edges as expressions.
func (t SampleType) EdgeValues() (values []string) {
	for edge := range strings.SplitSeq(t.Edges, "|") {
		expression, computed := strings.CutPrefix(edge, "=")
		if !computed {
			expression = "'" + edge + "'"
		}
		values = append(values, t.Cast(expression))
	}
	return values
}

// ValueOf returns an expression over the integer i: each edge in turn, then NULL, then the series.
func (t SampleType) ValueOf() string {
	var b strings.Builder
	b.WriteString("CASE i")
	for i, value := range append(t.EdgeValues(), "NULL") {
		fmt.Fprintf(&b, " WHEN %d THEN %s", i, value)
	}
	return b.String() + " ELSE " + t.Cast(t.Series) + " END"
}
