package answers

import (
	"slices"
	"strings"
)

func split(values string) []string { return strings.Split(values, "¦") }

// scripts has text in many scripts, with their marks, spaces and special cases.
var scripts = split("Straße ẞ¦İıIi¦ΟΔΟΣ ος¦Ёлка ёж¦ǅa ǆ ﬁ¦किताब १२¦กิน น้ำ¦كِتاب ٣¦שָׁלוֹם¦日本\u3000語ｱＡ¦한국 어¦தமிழ்¦" +
	"ქართული¦e\u0301 é¦a\u00a0b\u2003c¦😀ⅷⓐ²")

var texts = slices.Concat(scripts, split(`¦ ¦a¦A¦b¦ab¦a ¦ a b ¦abcabc¦a,b,,c¦,¦o'neil x_y 1st¦"a"¦a\b¦a.b¦12¦`+
	"The Fat rats\tran\nhome¦%a_"))

const (
	smallIntegers = "0¦1¦-1¦2¦3¦-2¦5¦12¦31¦64¦-7¦100"
	fractions     = "0¦1¦-1¦2¦0.5¦-0.5¦2.5¦-3.5¦0.1¦10¦90¦-1234.567¦1e-10¦1e20¦2147483647.5¦NaN¦Infinity¦-Infinity"
	days          = "2000-02-29¦1999-12-31¦2021-01-03¦0001-01-01¦0001-12-31 BC¦0100-03-01 BC¦" +
		"12345-06-07¦infinity¦-infinity"
	moments = days + "¦2024-03-10 02:30¦2024-11-03 01:30¦2023-07-31 23:59:59.999999¦1883-11-18 12:00:00.5¦" +
		"4714-11-25 BC¦294276-12-30 12:00"
	documents = `null¦1¦-1.50¦1e2¦true¦"a"¦"É\n"¦"12"¦"2024-03-10 02:30:00"¦[]¦{}¦[1, "a", null, [2]]¦["a", "B"]¦` +
		`{"a": 1, "b": null}¦{"b": {"a": [1, 2.5]}, "a": "Fat rats", "a": "x"}¦[{"a": 1}, {"a": null}]¦` +
		`"all"¦["key", "string"]¦{"a": {"a": [[{"a": {"b": [1], "é\"": 2}}]]}}`
	productNumbers = "978-0-393-04002-9¦0-393-04002-X¦1436-4522¦M-1234-5678-5¦220356483481¦" +
		"979-10-90636-07-1¦0-11-000322-1!"
)

// values has the arguments of each type by its name in pg_type.
var values = map[string][]string{
	"text": texts, "varchar": texts, "bpchar": texts, "name": texts, "citext": texts,
	"bool":    split("t¦false¦on"),
	"char":    split(`¦a¦B¦\377`),
	"int2":    split(smallIntegers + "¦32767¦-32768"),
	"int4":    split(smallIntegers + "¦2000¦2147483647¦-2147483648"),
	"int8":    split(smallIntegers + "¦4294967296¦9007199254740993¦9223372036854775807¦-9223372036854775808"),
	"float4":  split(fractions + "¦-0¦3.4e38¦1e-45"),
	"float8":  split(fractions + "¦-0¦1.7e308¦5e-324"),
	"numeric": split(fractions + "¦0.00¦1.000¦99999.99995¦9223372036854775807.5¦1e-40"),
	"money":   split("0¦1.25¦-$1,234.57¦92233720368547758.07¦-92233720368547758.08"),
	"bytea":   split(`¦a¦abcabc¦\x00¦\x00ff80¦\xc3a9¦a\\\001`),
	"bit":     split("¦0¦1¦101¦010¦100000001¦xFFFFFFFF"),
	"varbit":  split("¦0¦1¦101¦010¦100000001"),
	"date":    split(days + "¦4714-11-24 BC¦5874897-12-31"),
	"time":    split("00:00¦24:00¦12:34:56.789¦23:59:59.999999¦1:02 PM"),
	"timetz":  split("00:00+15:59¦24:00-15:59¦12:34:56.789+01¦11:34:56.789Z¦01:02:03-04:05:06"),

	"timestamp": split(moments), "timestamptz": split(moments + "¦2024-11-03T05:30Z"),
	"interval": split("0¦1 mon¦30 days¦-1 day¦25:00¦-1 us¦1.5 s¦1 day -24:00¦-14 mons 3 days -04:05:06.7¦P1Y2M3DT4H¦" +
		"1234 years¦2147483647 days¦-2147483648 mons¦2562047788:00¦infinity¦-infinity"),
	"uuid":     split("00000000-0000-0000-0000-000000000000¦c232ab00-9414-11ec-b3c8-9f6bdeced846"),
	"inet":     split("10.1.2.3¦10.1.2.3/8¦0.0.0.0/0¦255.255.255.255¦::1¦::ffff:10.0.0.1¦ffff:0:0:1::/64"),
	"cidr":     split("10¦10.128/9¦0.0.0.0/0¦192.168.1.1¦::/0¦2001:db8::/32"),
	"macaddr":  split("00:00:00:00:00:00¦0800.2b01.02ff"),
	"macaddr8": split("08:00:2b:01:02:03¦ff-00-2b-01-02-03-04-05"),
	"pg_lsn":   split("0/0¦1/A¦FFFFFFFF/FFFFFFFF"),
	"tid":      split("(0,0)¦(4294967295,65535)"),
	"xid8":     split("0¦12¦18446744073709551615"),

	"json": split(documents), "jsonb": split(documents),
	"jsonpath": split(`$¦$.a¦strict $.a¦$[*]¦$[last]¦$[0 to 1]¦$.**¦$.*¦-$[*]¦$ / 3¦$ == 1¦$[*] ? (@ > "B")¦` +
		`$a¦$.size()¦$.type()¦$.double()¦$.floor()¦$.string()¦$.integer()¦$.boolean()¦$.decimal(3, 1)¦$.datetime()¦` +
		`$.date()¦$.timestamp_tz()¦$ like_regex "^\\w"¦$ like_regex "é" flag "i"¦$ starts with "a"¦` +
		`exists($.b)¦$.keyvalue().key¦$.a.a[*][*].a.b¦$.* ? (@ == $.a || @ != $.a)`),
	"xml":       split(`<a/>¦text¦<a b="1">x&amp;<b>é</b></a>¦<?xml version="1.0"?><a/>`),
	"tsvector":  split("¦a¦a:1 b:2¦a:1A,3 b:2B fat:5 rat:6C¦ab é:16383"),
	"tsquery":   split("¦a¦!a¦a & b¦a | !b¦a <-> b¦a:*A¦fat <2> !rat¦(a | fat) <-> (b & !c)"),
	"regconfig": split("english¦simple¦german¦russian"),

	"point":   split("(0,0)¦(1,1)¦(-3,4.5)¦(2,0)¦(1e-7,0)"),
	"lseg":    split("[(0,0),(2,2)]¦[(0,2),(2,0)]¦[(1,1),(1,1)]¦[(3,-1),(3,5)]¦[(0,0),(4,0)]"),
	"line":    split("{1,-1,0}¦{0,1,-2}¦{1,0,3}¦{2,-2,4}"),
	"box":     split("(2,2),(0,0)¦(1,1),(1,1)¦(1,-1),(5,1)¦(3,3),(2,2)"),
	"path":    split("[(0,0),(1,1),(2,0)]¦((0,0),(0,3),(3,0))¦((1,1))"),
	"polygon": split("((0,0),(0,3),(3,0))¦((1,1))¦((0,0),(2,2),(2,0),(0,2))¦((5,5),(6,5),(6,6))"),
	"circle":  split("<(0,0),1>¦<(2,0),1>¦<(1,1),0>¦<(1,2),10>"),

	"int4range":      split("empty¦(,)¦[1,3)¦[3,5]¦(,2)¦[2,)¦[0,2147483647)"),
	"int8range":      split("empty¦[1,3]¦(2,)"),
	"numrange":       split("empty¦(,)¦[1,2)¦[1.0,2.00]¦(2,2.5]¦[2,2]¦[1,Infinity]¦[1,)"),
	"daterange":      split("empty¦[2000-01-01,infinity]¦(-infinity,2000-02-29]¦[infinity,infinity]"),
	"tsrange":        split("empty¦[2000-01-01,)"),
	"tstzrange":      split("empty¦[2000-01-01,)"),
	"int4multirange": split("{}¦{(,)}¦{[1,3)}¦{[1,2),[3,5)}¦{(,0),[5,)}"),
	"nummultirange":  split("{}¦{(,)}¦{[1,2)}¦{[1,2),(2,3]}¦{[1.0,2.00]}"),
	"_int4":          split("{}¦{1}¦{NULL}¦{3,1,NULL,1}¦{1,2,5}¦{{1,2},{3,4}}¦[0:1]={1,2}"),
	"_numeric":       split("{}¦{1}¦{1.0,2}¦{0.5,NaN,NULL}"),
	"_float4":        split("{}¦{0.1,0.2,0.4,1}¦{-1,0,1,0.5}"),
	"_float8":        split("{}¦{0.5}¦{1,0}¦{0,0.25,1}¦{NULL,1}"),
	"_text":          split(`{}¦{a}¦{B,a}¦{a,b}¦{b,a,-1}¦{0}¦{a,NULL}¦{"",é,"a "}¦{{a,1},{b,2}}`),
	"_char":          split("{}¦{a,B}"),
	"mood":           split("sad¦ok¦happy"),
	"pair":           split(`(,)¦(1,)¦(1,a)¦(1.0,B)¦(1,"")`),

	"hstore":    split(`¦a=>1¦a=>1, b=>NULL¦n=>2.50, s=>"é x", ab=>t`),
	"ltree":     split("¦a¦a.b¦a.b.c.a.b¦A.b_c¦a-b"),
	"_ltree":    split("{}¦{a.b.c,a.b}¦{A,a}"),
	"lquery":    split("a¦*.b¦a@.b%¦!a.*{,2}¦a*|b{1,2}.*"),
	"_lquery":   split("{}¦{a,*.b}"),
	"ltxtquery": split("a¦a@ & !b¦c% | b*"),
	"cube":      split("(0)¦(1,2)¦(1,2),(0,0)¦(-1,5,2),(3,0,2)"),
	"ean13":     split(productNumbers), "isbn": split(productNumbers), "issn": split(productNumbers),
}

var (
	units = split("microseconds¦ms¦second¦minute¦HOUR¦day¦week¦month¦quarter¦year¦decade¦century¦millennium¦dow¦" +
		"isodow¦doy¦isoyear¦julian¦epoch¦timezone¦timezone_hour¦timezone_minute¦x")
	zones    = split("UTC¦Europe/Berlin¦australia/lord_howe¦Pacific/Apia¦EST¦MSK¦+03¦-3:30¦UTC+3¦EST5EDT¦AAA3BBB¦x")
	patterns = split(`¦a¦.¦^a¦(a)(x)?¦(a|ab)(c)?¦b*¦.*?b¦\w+¦\W¦\s¦\d¦\y¦\m.¦(.).*\1¦[[:alpha:]]+¦[[:upper:]]¦` +
		`[[:lower:]]+¦[[:punct:]]¦[^a-z]+¦(?<=a).¦.$¦σ¦i¦ß¦É¦ǆ¦(`)
	wildcards = split(`¦%¦_¦a%¦%B%¦_ ¦a\\b¦\%%¦a\¦%ß¦%οσ%¦i%¦%É¦(a|b)*¦%\"b\"%¦[a-c]+`)
	flags     = split("¦i¦g¦gi¦n¦x¦q¦w")
	encodings = split("UTF8¦LATIN1¦WIN1251¦SQL_ASCII")
)

// vocabularies has the values of parameters whose text is more than a string. The key has the function's name in
// pg_proc and the position among its string parameters, from 1.
var vocabularies = map[string][]string{
	`(date_part|date_trunc|extract) 1`:                                       units,
	`timezone 1|date_trunc 2|make_timestamptz 1`:                             zones,
	`(.*regex.*|substring) 2`:                                                patterns,
	`regexp_replace 3`:                                                       split(`¦<\&>¦\1\2¦\\¦\¦$1`),
	`regexp_replace 4|regexp_(match.*|split.*|like|count|instr|substr) 3`:    flags,
	`(text|name|bpchar|not)?(ic)?n?like 2|(similar|like).*escape 1`:          wildcards,
	`encode 1|decode 2`:                                                      split("hex¦base64¦escape"),
	`convert_from 1|convert_to 2|convert .|to_ascii 2|pg_char_to_encoding 1`: encodings,
	`(normalize|is_normalized) 2`:                                            split("NFC¦NFD¦NFKC¦nfkd"),

	`format 1`:                         split("%s¦%I %L¦%5s|%-5s¦%2$s%s¦%*s¦%%¦%"),
	`pg_size_bytes 1`:                  split("1¦-1.5 kB¦1e3MB¦9 PB¦1 bytes¦.5gb"),
	`(xpath|xpath_exists|xmlexists) 1`: split("/a¦//text()¦count(//*)¦/a/@b¦string(/)"),
	`ts_headline 2`:                    split("¦MaxWords=2, MinWords=1¦MaxFragments=2"),
}
