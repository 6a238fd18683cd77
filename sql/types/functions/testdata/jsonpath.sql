-- The language of paths in jsonb.
SELECT ''::jsonpath;
--> ERROR 22P02 at 8: invalid input syntax for type jsonpath: ""
SELECT '$'::jsonpath, 'strict $'::jsonpath, 'lax $'::jsonpath, '$.a'::jsonpath, '$."a b".c'::jsonpath, '$.*'::jsonpath, '$[*].b'::jsonpath, '$.a[0, 2 to last, $.b]'::jsonpath;
--> jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath
--> $ | strict $ | $ | $."a" | $."a b"."c" | $.* | $[*]."b" | $."a"[0,2 to last,$."b"]
SELECT '$.a.**.b'::jsonpath, '$.**{2}'::jsonpath, '$.**{2 to 5}.a'::jsonpath, '$.**{last}'::jsonpath, '$.**{3 to last}'::jsonpath, '$+1'::jsonpath, '($.a + 2) * -3 - 1'::jsonpath, '-(1 + $.b)'::jsonpath;
--> jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath
--> $."a".**."b" | $.**{2} | $.**{2 to 5}."a" | $.**{last} | $.**{3 to last} | ($ + 1) | (($."a" + 2) * -3 - 1) | (-(1 + $."b"))
SELECT '$ ? (@.a == 1 && !(@.b > 2) || exists(@.c))'::jsonpath, '$ ? ((@.a > 1) is unknown)'::jsonpath, '$.a ? (@ starts with "x")'::jsonpath, '$ ? (@ like_regex "^a.c" flag "iis")'::jsonpath, '$.a.type().size()'::jsonpath, '(1).abs()'::jsonpath;
--> jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath
--> $?(@."a" == 1 && !(@."b" > 2) || exists (@."c")) | $?((@."a" > 1) is unknown) | $."a"?(@ starts with "x") | $?(@ like_regex "^a.c" flag "is") | $."a".type().size() | (1).abs()
SELECT '$a + $"b c"'::jsonpath, '1.50'::jsonpath, '1e3'::jsonpath, '.5'::jsonpath, '-1'::jsonpath, '"a\u0041\n"'::jsonpath, 'null'::jsonpath, 'true'::jsonpath, '$.a <> 1'::jsonpath, '$.a/+-1'::jsonpath, '1 + (2 - 3)'::jsonpath;
--> jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath | jsonpath
--> ($"a" + $"b c") | 1.50 | 1000 | 0.5 | -1 | "aA\n" | null | true | ($."a" != 1) | ($."a" / -1) | (1 + (2 - 3))
SELECT 'last'::jsonpath;
--> ERROR 42601 at 8: LAST is allowed only in array subscripts
SELECT '@ + 1'::jsonpath;
--> ERROR 42601 at 8: @ is not allowed in root expressions
SELECT '$.a +'::jsonpath;
--> ERROR 42601 at 8: syntax error at end of jsonpath input
SELECT '$ ? (1)'::jsonpath;
--> ERROR 42601 at 8: syntax error at or near ")" of jsonpath input
SELECT '$.a b'::jsonpath;
--> ERROR 42601 at 8: syntax error at end of jsonpath input
SELECT '1a'::jsonpath;
--> ERROR 42601 at 8: trailing junk after numeric literal at or near "1a" of jsonpath input
SELECT '$ ? (@ like_regex "a" flag "a")'::jsonpath;
--> ERROR 42601 at 8: invalid input syntax for type jsonpath
--> DETAIL: Unrecognized flag character "a" in LIKE_REGEX predicate.
SELECT jsonb '{"a": 12}' @? '$.a', jsonb '{"a": 12}' @? '$.b', jsonb '{"a": {"a": 12}}' @? '$.a.a', jsonb '[1, 2]' @? '$[3]', jsonb '[1, 2]' @? 'strict $[3]', jsonb '{"a": 12}' @@ '$.a == 12', jsonb '{"a": 12}' @@ '$.a', jsonb '{"a": "x"}' @@ '$.a > 1';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | t | f | NULL | t | NULL | NULL
SELECT jsonb_path_query('{"a": {"b": [1, 2, {"c": 3}]}}', '$.a.b[*]');
--> jsonb_path_query
--> 1
--> 2
--> {"c": 3}
SELECT jsonb_path_query('{"a": {"b": [1, 2, {"c": 3}]}}', '$.**');
--> jsonb_path_query
--> {"a": {"b": [1, 2, {"c": 3}]}}
--> {"b": [1, 2, {"c": 3}]}
--> [1, 2, {"c": 3}]
--> 1
--> 2
--> {"c": 3}
--> 3
SELECT jsonb_path_query('{"a": {"b": [1, 2, {"c": 3}]}}', '$.**{last}');
--> jsonb_path_query
--> 1
--> 2
--> 3
SELECT jsonb_path_query('[{"a": 1}, {"a": 2}, {"b": 3}, {"a": [4, 5]}]', '$.a');
--> jsonb_path_query
--> 1
--> 2
--> [4, 5]
SELECT jsonb_path_query('[{"a": 1}, {"a": 2}, {"b": 3}, {"a": [4, 5]}]', '$[*] ? (@.a > 1)');
--> jsonb_path_query
--> {"a": 2}
--> {"a": [4, 5]}
SELECT jsonb_path_query('[1, 2, 3]', 'strict $.a');
--> ERROR 2203A: jsonpath member accessor can only be applied to an object
SELECT jsonb_path_query('{"b": 1}', 'strict $.a');
--> ERROR 2203A: JSON object does not contain key "a"
SELECT jsonb_path_query('1', 'strict $[*]');
--> ERROR 22039: jsonpath wildcard array accessor can only be applied to an array
SELECT jsonb_path_query('1', 'strict $.*');
--> ERROR 2203C: jsonpath wildcard member accessor can only be applied to an object
SELECT jsonb_path_query('[1]', 'strict $[1]');
--> ERROR 22033: jsonpath array subscript is out of bounds
SELECT jsonb_path_query('[1]', '$["a"]');
--> ERROR 22033: jsonpath array subscript is not a single numeric value
SELECT jsonb_path_query('[1]', 'strict $[10000000000000000]');
--> ERROR 22033: jsonpath array subscript is out of integer range
SELECT jsonb_path_query('{"b": 1}', 'strict $.a', silent => true);
--> jsonb_path_query
SELECT jsonb_path_query('[1, 2, 3]', '$ + 1');
--> ERROR 22038: left operand of jsonpath operator + is not a single numeric value
SELECT jsonb_path_query('"a"', '-$');
--> ERROR 2203B: operand of unary jsonpath operator - is not a numeric value
SELECT jsonb_path_query('0', '1 / $');
--> ERROR 22012: division by zero
SELECT jsonb_path_query('[1, 2, 3]', '-$'), jsonb_path_query('[1.5, -2.5]', '$.floor()'), jsonb_path_query('[1.5, -2.5, -0.3]', '$.ceiling()'), jsonb_path_query('[1.5, -2.50]', '$.abs()');
--> jsonb_path_query | jsonb_path_query | jsonb_path_query | jsonb_path_query
--> -1 | 1 | 2 | 1.5
--> -2 | -3 | -2 | 2.50
--> -3 | NULL | 0 | NULL
SELECT jsonb_path_query('[null, 1, true, "a", [], {}]', '$[*].type()'), jsonb_path_query('[1, [1, 2], {}]', '$[*].size()');
--> jsonb_path_query | jsonb_path_query
--> "null" | 1
--> "number" | 2
--> "boolean" | 1
--> "string" | NULL
--> "array" | NULL
--> "object" | NULL
SELECT jsonb_path_query('"a"', '$.abs()');
--> ERROR 22036: jsonpath item method .abs() can only be applied to a numeric value
SELECT jsonb_path_query('["1.23", 4, "1e2"]', '$.double()');
--> jsonb_path_query
--> 1.23
--> 4
--> 100
SELECT jsonb_path_query('{"a": 1, "b": [1, 2]}', '$.keyvalue()');
--> jsonb_path_query
--> {"id": 0, "key": "a", "value": 1}
--> {"id": 0, "key": "b", "value": [1, 2]}
SELECT jsonb_path_query('[1]', '$.keyvalue()');
--> ERROR 2203C: jsonpath item method .keyvalue() can only be applied to an object
SELECT jsonb_path_query('[1, 2, 3, 4]', '$[*] ? (@ > $min && @ < $max)', '{"min": 1, "max": 4}');
--> jsonb_path_query
--> 2
--> 3
SELECT jsonb_path_query('[1]', '$x');
--> ERROR 42704: could not find jsonpath variable "x"
SELECT jsonb_path_query('[1]', '$x', '[1]');
--> ERROR 22023: "vars" argument is not an object
--> DETAIL: Jsonpath parameters should be encoded as key-value pairs of "vars" object.
SELECT jsonb_path_query_array('[1, 2, 3]', '$[*] ? (@ >= 2)'), jsonb_path_query_first('[1, 2, 3]', '$[*] ? (@ >= 2)'), jsonb_path_query_first('[1]', '$[5]'), jsonb_path_query_array('[1]', '$[5]');
--> jsonb_path_query_array | jsonb_path_query_first | jsonb_path_query_first | jsonb_path_query_array
--> [2, 3] | 2 | NULL | []
SELECT jsonb_path_exists('[1, 2]', '$[*] ? (@ > 5)'), jsonb_path_match('[1, 2]', '$[*] > 1'), jsonb_path_match('[1, "a"]', 'strict $[*] > 1');
--> jsonb_path_exists | jsonb_path_match | jsonb_path_match
--> f | t | NULL
SELECT jsonb_path_match('1', '$');
--> ERROR 22038: single boolean result is expected
SELECT jsonb_path_query('["abc", "Abd", "xab", 1, null]', '$[*] ? (@ like_regex "^ab" flag "i")'), jsonb_path_query('["abc", "abd", "xab", 1]', '$[*] ? (@ starts with "ab")');
--> jsonb_path_query | jsonb_path_query
--> "abc" | "abc"
--> "Abd" | "abd"
SELECT jsonb_path_query('[null, 1, "a"]', '$[*] ? (@ != null)'), jsonb_path_query('[1, "a"]', '$[*] ? ((@ > 0) is unknown)'), jsonb_path_query('[1, 2, 3]', '$[last]'), jsonb_path_query('[1, 2, 3]', '$[last - 1 to last]');
--> jsonb_path_query | jsonb_path_query | jsonb_path_query | jsonb_path_query
--> 1 | "a" | 3 | 2
--> "a" | NULL | NULL | 3
CREATE TABLE paths (p jsonpath, j jsonb);
--> CREATE TABLE
INSERT INTO paths VALUES ('$.a', '{"a": 1}'), ('$.b', '{"a": 1}');
--> INSERT 0 2
SELECT p, j @? p AS found FROM paths;
--> p | found
--> $."a" | t
--> $."b" | f
CREATE INDEX ON paths (p);
--> ERROR 42704: data type jsonpath has no default operator class for access method "btree"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.

-- datetime()
SELECT '$.datetime("HH24").datetime()'::jsonpath;
--> jsonpath
--> $.datetime("HH24").datetime()
SELECT jsonb_path_query(j, '$.datetime()'), jsonb_path_query(j, '$.datetime().type()')
    FROM CAST('["2024-02-29", "01:02:03", "01:02:03.5-04", "2024-02-29 23:00:00", "2024-02-29T23:00:00+05:30"]' AS jsonb) AS j;
--> jsonb_path_query | jsonb_path_query
--> "2024-02-29" | "date"
--> "01:02:03" | "time without time zone"
--> "01:02:03.5-04:00" | "time with time zone"
--> "2024-02-29T23:00:00" | "timestamp without time zone"
--> "2024-02-29T23:00:00+05:30" | "timestamp with time zone"
SELECT jsonb_path_query('"29.02.2024 7 -3"', '$.datetime("DD.MM.YYYY HH24 TZH")');
--> jsonb_path_query
--> "2024-02-29T07:00:00-03:00"
SELECT jsonb_path_query('"29.02.2024 7"', '$.datetime("DD.MM.YYYY")');
--> ERROR 22007: trailing characters remain in input string after datetime format
SELECT jsonb_path_query('"29.02"', '$.datetime("DD.MM.YYYY")');
--> ERROR 22007: input string is too short for datetime format
SELECT jsonb_path_query('"29/02"', '$.datetime("DD.MM")');
--> ERROR 22007: unmatched format separator "."
SELECT jsonb_path_query('"29+02"', '$.datetime("DD+MM")');
--> ERROR 22007: invalid datetime format separator: "+"
SELECT jsonb_path_query('"29 +02"', '$.datetime("DD TZH")');
--> ERROR 22007: datetime format is zoned but not timed
SELECT jsonb_path_query('"soon"', '$.datetime()');
--> ERROR 22031: datetime format is not recognized: "soon"
--> HINT: Use a datetime template argument to specify the input data format.
SELECT jsonb_path_query('1', '$.datetime()');
--> ERROR 22031: jsonpath item method .datetime() can only be applied to a string
SELECT jsonb_path_query_array('["2024-02-28", "2024-02-29 00:00:01", "12:00:00", "x"]', '$[*] ? (@.datetime() > "2024-02-29".datetime())');
--> jsonb_path_query_array
--> ["2024-02-29 00:00:01"]
SELECT jsonb '"2024-02-29"' @@ '$.datetime() == "2024-02-29"';
--> ?column?
--> NULL
SELECT jsonb_path_match('"2024-02-29 01:00:00+02"', '$.datetime() < "2024-02-29".datetime()');
--> ERROR 0A000: cannot convert value from date to timestamptz without time zone usage
--> HINT: Use *_tz() function for time zone support.
SELECT jsonb_path_match_tz('"2024-02-29 01:00:00+02"', '$.datetime() < "2024-02-29".datetime()');
--> jsonb_path_match_tz
--> t
