\set VERBOSITY verbose
SELECT '""'::json, $$''$$::json;
--> ERROR 22P02 at 20: invalid input syntax for type json
--> DETAIL: Token "'" is invalid.
--> CONTEXT: JSON data, line 1: '...
SELECT '"abc'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token ""abc" is invalid.
--> CONTEXT: JSON data, line 1: "abc
SELECT E'"abc\ndef"'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Character with value 0x0a must be escaped.
--> CONTEXT: JSON data, line 1: "abc
SELECT '"\n\"\\"'::json;
--> json
--> "\n\"\\"
SELECT '"\v"'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Escape sequence "\v" is invalid.
--> CONTEXT: JSON data, line 1: "\v...
SELECT '"\u"'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: "\u" must be followed by four hexadecimal digits.
--> CONTEXT: JSON data, line 1: "\u"
SELECT '"\u00"'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: "\u" must be followed by four hexadecimal digits.
--> CONTEXT: JSON data, line 1: "\u00"
SELECT '"\u000g"'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: "\u" must be followed by four hexadecimal digits.
--> CONTEXT: JSON data, line 1: "\u000g...
SELECT '"\u0045"'::jsonb, '"\ud83d\ude04"'::jsonb, '"\u00e9"'::json, '"\u0000"'::json;
--> jsonb | jsonb | json | json
--> "E" | "😄" | "\u00e9" | "\u0000"
SELECT '"\u0000"'::jsonb;
--> ERROR 22P05 at 8: unsupported Unicode escape sequence
--> DETAIL: \u0000 cannot be converted to text.
--> CONTEXT: JSON data, line 1: "\u0000...
SELECT '"\ude04X"'::jsonb;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Unicode low surrogate must follow a high surrogate.
--> CONTEXT: JSON data, line 1: "\ude04...
SELECT '1'::json, '0'::json, '01'::json;
--> ERROR 22P02 at 30: invalid input syntax for type json
--> DETAIL: Token "01" is invalid.
--> CONTEXT: JSON data, line 1: 01
SELECT '0.1'::json, '9223372036854775808'::json, '1e100'::json, '1.3e100'::json, '-0'::jsonb, '1e5'::jsonb, '1.50'::jsonb, '-1E-3'::jsonb;
--> json | json | json | json | jsonb | jsonb | jsonb | jsonb
--> 0.1 | 9223372036854775808 | 1e100 | 1.3e100 | 0 | 100000 | 1.50 | -0.001
SELECT '1f2'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "1f2" is invalid.
--> CONTEXT: JSON data, line 1: 1f2
SELECT '0.x1'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "0.x1" is invalid.
--> CONTEXT: JSON data, line 1: 0.x1
SELECT '1.3ex100'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "1.3ex100" is invalid.
--> CONTEXT: JSON data, line 1: 1.3ex100
SELECT '+1'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "+" is invalid.
--> CONTEXT: JSON data, line 1: +...
SELECT '.5'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "." is invalid.
--> CONTEXT: JSON data, line 1: ....
SELECT '[]'::json, '[[[[]]]]'::jsonb, '[1,2]'::json;
--> json | jsonb | json
--> [] | [[[[]]]] | [1,2]
SELECT '[1,2,]'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected JSON value, but found "]".
--> CONTEXT: JSON data, line 1: [1,2,]
SELECT '[1,2'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: The input string ended unexpectedly.
--> CONTEXT: JSON data, line 1: [1,2
SELECT '[1,[2]'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: The input string ended unexpectedly.
--> CONTEXT: JSON data, line 1: [1,[2]
SELECT '{}'::json, '{"abc":1}'::json, '{"abc":{"def":{"ghi":{"jkl":{"mno":123}}}}}'::jsonb;
--> json | json | jsonb
--> {} | {"abc":1} | {"abc": {"def": {"ghi": {"jkl": {"mno": 123}}}}}
SELECT '{"abc"}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected ":", but found "}".
--> CONTEXT: JSON data, line 1: {"abc"}
SELECT '{1:"abc"}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected string or "}", but found "1".
--> CONTEXT: JSON data, line 1: {1...
SELECT '{"abc",1}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected ":", but found ",".
--> CONTEXT: JSON data, line 1: {"abc",...
SELECT '{"abc"=1}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "=" is invalid.
--> CONTEXT: JSON data, line 1: {"abc"=...
SELECT '{"abc"::1}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected JSON value, but found ":".
--> CONTEXT: JSON data, line 1: {"abc"::...
SELECT '{"abc":1:2}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected "," or "}", but found ":".
--> CONTEXT: JSON data, line 1: {"abc":1:...
SELECT '{"abc":1,3}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected string, but found "3".
--> CONTEXT: JSON data, line 1: {"abc":1,3...
SELECT '{"a":1,"b":2,"a":3}'::jsonb, '{"a":1,"b":2,"a":3}'::json, '{"bb":1,"a":2,"ccc":3,"":4}'::jsonb;
--> jsonb | json | jsonb
--> {"a": 3, "b": 2} | {"a":1,"b":2,"a":3} | {"": 4, "a": 2, "bb": 1, "ccc": 3}
SELECT 'true'::json, ' false '::json, 'null'::jsonb;
--> json | json | jsonb
--> true | " false " | null
SELECT 'true false'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected end of input, but found "false".
--> CONTEXT: JSON data, line 1: true false
SELECT 'trues'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "trues" is invalid.
--> CONTEXT: JSON data, line 1: trues
SELECT ''::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: The input string ended unexpectedly.
--> CONTEXT: JSON data, line 1:
SELECT '    '::jsonb;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: The input string ended unexpectedly.
--> CONTEXT: JSON data, line 1:    
SELECT '{
		"one": 1,
		"two":,"two",
		"three":
		true}'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected JSON value, but found ",".
--> CONTEXT: JSON data, line 3: 		"two":,...
SELECT '{
		"one": 1,
		"averyveryveryveryveryveryveryveryveryverylongfieldname":}'::jsonb;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected JSON value, but found "}".
--> CONTEXT: JSON data, line 3: ...yveryveryveryveryveryveryveryverylongfieldname":}
SELECT array_to_json('{{1,5},{99,100}}'::int[]), array_to_json('{{1,5},{99,100}}'::int[], true), array_to_json(ARRAY[jsonb '{"a":1}', jsonb '{"b":[2,3]}']), array_to_json(ARRAY[]::int[]), to_json(ARRAY[1.5, NULL]);
--> array_to_json | array_to_json | array_to_json | array_to_json | to_json
--> [[1,5],[99,100]] | [[1,5],
-->  [99,100]] | [{"a": 1},{"b": [2, 3]}] | [] | [1.5,null]
SELECT row_to_json(row(1, 'foo')), row_to_json(q) FROM (SELECT $$a$$ || x AS b, y AS c, ARRAY[ROW(x, ARRAY[1,2,3]), ROW(y, ARRAY[4,5,6])] AS z FROM generate_series(1, 2) x, generate_series(4, 5) y) q;
--> row_to_json | row_to_json
--> {"f1":1,"f2":"foo"} | {"b":"a1","c":4,"z":[{"f1":1,"f2":[1,2,3]},{"f1":4,"f2":[4,5,6]}]}
--> {"f1":1,"f2":"foo"} | {"b":"a1","c":5,"z":[{"f1":1,"f2":[1,2,3]},{"f1":5,"f2":[4,5,6]}]}
--> {"f1":1,"f2":"foo"} | {"b":"a2","c":4,"z":[{"f1":2,"f2":[1,2,3]},{"f1":4,"f2":[4,5,6]}]}
--> {"f1":1,"f2":"foo"} | {"b":"a2","c":5,"z":[{"f1":2,"f2":[1,2,3]},{"f1":5,"f2":[4,5,6]}]}
SELECT row_to_json(q, true) FROM (SELECT 1 AS a, 'x' AS b, NULL::int AS n, '{"k":[1]}'::jsonb AS j) q;
--> row_to_json
--> {"a":1,
-->  "b":"x",
-->  "n":null,
-->  "j":{"k": [1]}}
SELECT to_json(timestamp '2014-05-28 12:22:35.614298'), to_jsonb(timestamptz '2014-05-28 12:22:35.614298-04'), to_json(date '2014-05-28'), to_json(date 'Infinity'), to_jsonb(timestamp '-Infinity'), to_json(interval '1 day'), to_json(time '10:00'), to_json(1.50), to_json('NaN'::float8), to_json('a"b'::text), to_json(true), to_json(NULL::int), to_json('\x01'::bytea), to_json('{1,2}'::int[]), to_json(1::money), to_json('a'::name);
--> to_json | to_jsonb | to_json | to_json | to_jsonb | to_json | to_json | to_json | to_json | to_json | to_json | to_json | to_json | to_json | to_json | to_json
--> "2014-05-28T12:22:35.614298" | "2014-05-28T16:22:35.614298+00:00" | "2014-05-28" | "infinity" | "-infinity" | "1 day" | "10:00:00" | 1.50 | "NaN" | "a\"b" | true | NULL | "\\x01" | [1,2] | "$1.00" | "a"
SELECT j -> 'a', j ->> 'a', j -> 'arr' -> 1, j -> 'arr' ->> -1, j #> '{arr,1,x}', j #>> '{arr,1,x}', j #> '{}', j -> 'nosuch', j -> NULL::text, j #> '{a,b}', j -> 'arr' -> 'x', j #> '{arr,-2}', j #> '{arr,x}' FROM (VALUES ('{"a":"v","arr":[1,{"x":"y"}]}'::json)) v(j);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> "v" | v | {"x":"y"} | {"x":"y"} | "y" | y | {"a":"v","arr":[1,{"x":"y"}]} | NULL | NULL | NULL | NULL | 1 | NULL
SELECT j -> 'a', j ->> 'a', j -> 'arr' -> 1, j -> 'arr' ->> -1, j #> '{arr,1,x}', j #>> '{arr,1,x}', j #> '{}', j -> 'nosuch', j -> 0, j ? 'a', j ?| '{b,arr}', j ?& '{a,b}', j - 'a', j - '{a,arr}'::text[], j #- '{arr,0}', j || '{"a":null}', j -> 'arr' - 0, j -> 'arr' - -1 FROM (VALUES ('{"a":"v","arr":[1,{"x":"y"}]}'::jsonb)) v(j);
--> ERROR 22P02 at 247: invalid input syntax for type integer: "arr"
SELECT '"x"'::jsonb - 'a';
--> ERROR 22023: cannot delete from scalar
SELECT '"x"'::jsonb - 1;
--> ERROR 22023: cannot delete from scalar
SELECT '{"a":1}'::jsonb - 1;
--> ERROR 22023: cannot delete from object using integer index
SELECT '[1,2]'::jsonb || '3', '3'::jsonb || '[1]', '{"a":1}'::jsonb || '[2]', '[1]'::jsonb || '[]', '"a"'::jsonb || '"b"';
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> [1, 2, 3] | [3, 1] | [{"a": 1}, 2] | [1] | ["a", "b"]
SELECT '"a"'::jsonb || '{}';
--> ?column?
--> ["a", {}]
SELECT json_array_length('[1,2,3,{"f1":1,"f2":[5,6]},4]'), json_array_length('[]'), jsonb_array_length('[[1]]');
--> json_array_length | json_array_length | jsonb_array_length
--> 5 | 0 | 1
SELECT json_array_length('{"f1":1,"f2":[5,6]}');
--> ERROR 22023: cannot get array length of a non-array
SELECT json_array_length('4');
--> ERROR 22023: cannot get array length of a scalar
SELECT jsonb_array_length('"x"');
--> ERROR 22023: cannot get array length of a scalar
SELECT * FROM json_each('{"f1":[1,2,3],"f2":{"f3":1},"f4":null,"f5":99,"f6":"stringy"}') q;
--> key | value
--> f1 | [1,2,3]
--> f2 | {"f3":1}
--> f4 | null
--> f5 | 99
--> f6 | "stringy"
SELECT * FROM jsonb_each_text('{"f1":[1,2,3],"f2":{"f3":1},"f4":null,"f5":99,"f6":"stringy"}') q;
--> key | value
--> f1 | [1, 2, 3]
--> f2 | {"f3": 1}
--> f4 | NULL
--> f5 | 99
--> f6 | stringy
SELECT * FROM json_each('[1]');
--> ERROR 22023: cannot deconstruct an array as an object
SELECT * FROM json_array_elements('[1,true,[1,[2,3]],null,{"f1":1,"f2":[7,8,9]},false,"stringy"]'), jsonb_array_elements_text('[1,null]') LIMIT 5;
--> value | value
--> 1 | 1
--> 1 | NULL
--> true | 1
--> true | NULL
--> [1,[2,3]] | 1
SELECT json_array_elements('{}');
--> ERROR 22023: cannot call json_array_elements on a non-array
SELECT jsonb_array_elements('5');
--> ERROR 22023: cannot extract elements from a scalar
SELECT json_object_keys('{"b":1,"a":2,"b":3}'), jsonb_object_keys('{"b":1,"a":2}');
--> json_object_keys | jsonb_object_keys
--> b | a
--> a | b
--> b | NULL
SELECT json_object_keys('[]');
--> ERROR 22023: cannot call json_object_keys on an array
SELECT jsonb_object_keys('1');
--> ERROR 22023: cannot call jsonb_object_keys on a scalar
SELECT json_extract_path('{"f2":{"f3":1},"f4":{"f5":99,"f6":"stringy"}}', 'f4', 'f6'), json_extract_path_text('{"f2":{"f3":1},"f4":[0,1,2,null]}', 'f4', '3'), jsonb_extract_path_text('{"a":[{"b":"c"}]}', 'a', '0', 'b');
--> json_extract_path | json_extract_path_text | jsonb_extract_path_text
--> "stringy" | NULL | c
CREATE TYPE jpop AS (a text, b int, c timestamp);
--> CREATE TYPE
SELECT * FROM json_populate_record(NULL::jpop, '{"a":"blurfl","x":43.2}');
--> a | b | c
--> blurfl | NULL | NULL
SELECT * FROM json_populate_record(row('x', 3, '2012-12-31 15:30:56')::jpop, '{"a":"blurfl","x":43.2}');
--> a | b | c
--> blurfl | 3 | 2012-12-31 15:30:56
SELECT * FROM json_populate_record(row('x', 3, '2012-12-31 15:30:56')::jpop, '{"c":[100,200,false],"x":43.2}');
--> ERROR 22007: invalid input syntax for type timestamp: "[100,200,false]"
SELECT * FROM jsonb_populate_recordset(NULL::jpop, '[{"a":"blurfl","x":43.2},{"b":3,"c":"2012-01-20 10:42:53"}]') q;
--> a | b | c
--> blurfl | NULL | NULL
--> NULL | 3 | 2012-01-20 10:42:53
SELECT * FROM json_populate_recordset(NULL::jpop, '{"a":1}');
--> ERROR 22023: cannot call json_populate_recordset on an object
SELECT * FROM json_to_recordset('[{"a":1,"b":"foo","d":false},{"a":2,"b":"bar","c":true}]') AS x(a int, b text, c boolean);
--> a | b | c
--> 1 | foo | NULL
--> 2 | bar | t
SELECT * FROM json_to_record('{"a":"x"}') AS x(a int);
--> ERROR 22P02: invalid input syntax for type integer: "x"
SELECT json_build_array('a', 1, 'b', 1.2, 'c', true, 'd', null, 'e', json '{"x": 3, "y": [1,2,3]}'), json_build_array(), json_build_object('a', 1, 'b', null, 3, 'x'), jsonb_build_object(), json_build_object('a', json_build_object('b', false, 'c', 99)), jsonb_build_array(VARIADIC ARRAY[1, 2]);
--> json_build_array | json_build_array | json_build_object | jsonb_build_object | json_build_object | jsonb_build_array
--> ["a", 1, "b", 1.2, "c", true, "d", null, "e", {"x": 3, "y": [1,2,3]}] | [] | {"a" : 1, "b" : null, "3" : "x"} | {} | {"a" : {"b" : false, "c" : 99}} | [1, 2]
SELECT json_build_object('a');
--> ERROR 22023: argument list must have even number of elements
--> HINT: The arguments of json_build_object() must consist of alternating keys and values.
SELECT json_build_object(NULL, 'x');
--> ERROR 22004: null value not allowed for object key
SELECT json_build_object('{1,2}'::int[], 3);
--> ERROR 22023: key value must be scalar, not array, composite, or json
SELECT jsonb_build_object(1, 2, 3);
--> ERROR 22023: argument list must have even number of elements
--> HINT: The arguments of jsonb_build_object() must consist of alternating keys and values.
SELECT json_object('{a,1,b,2,3,NULL,"d e f","a b c"}'), json_object('{{a,1},{b,2}}'), json_object('{a,b}', '{1,2}'), jsonb_object('{}'), json_object('{}', '{}');
--> json_object | json_object | json_object | jsonb_object | json_object
--> {"a" : "1", "b" : "2", "3" : null, "d e f" : "a b c"} | {"a" : "1", "b" : "2"} | {"a" : "1", "b" : "2"} | {} | {}
SELECT json_object('{a,b,c}');
--> ERROR 2202E: array must have even number of elements
SELECT json_object('{a,b,c}', '{d,e}');
--> ERROR 2202E: mismatched array dimensions
SELECT json_object('{a,NULL}', '{d,e}');
--> ERROR 22004: null value not allowed for object key
SELECT json_object('{{a},{b}}');
--> ERROR 2202E: array must have two columns
SELECT json_object('{{{a,b},{c,d}},{{b,c},{d,e}}}');
--> ERROR 2202E: wrong number of array subscripts
SELECT json_strip_nulls('{"a":null,"b":{"c":null,"d":[null,1]}}'), jsonb_strip_nulls('[1,{"a":null}]'), jsonb_pretty('{"a":[1,{"b":null}],"c":{},"d":[]}'), jsonb_typeof('1'), json_typeof('null'), jsonb_typeof('[]'), json_typeof('"a"'), json_typeof('true');
--> json_strip_nulls | jsonb_strip_nulls | jsonb_pretty | jsonb_typeof | json_typeof | jsonb_typeof | json_typeof | json_typeof
--> {"b":{"d":[null,1]}} | [1, {}] | {
-->     "a": [
-->         1,
-->         {
-->             "b": null
-->         }
-->     ],
-->     "c": {
-->     },
-->     "d": [
-->     ]
--> } | number | null | array | string | boolean
SELECT jsonb_set('{"n":null,"a":1,"b":[1,2],"c":{"1":2}}', '{b,-1}', '[3]'), jsonb_set('{"a":1}', '{z}', '1', false), jsonb_set('{"a":1}', '{z}', '1'), jsonb_set('{"b":[1]}', '{b,5}', '2'), jsonb_set('{"b":[1]}', '{b,-5}', '2'), jsonb_set('[]', '{0}', '1'), jsonb_set_lax('{"a":1}', '{a}', NULL, true, 'delete_key'), jsonb_set_lax('{"a":1}', '{a}', NULL);
--> jsonb_set | jsonb_set | jsonb_set | jsonb_set | jsonb_set | jsonb_set | jsonb_set_lax | jsonb_set_lax
--> {"a": 1, "b": [1, [3]], "c": {"1": 2}, "n": null} | {"a": 1} | {"a": 1, "z": 1} | {"b": [1, 2]} | {"b": [2, 1]} | [1] | {} | {"a": null}
SELECT jsonb_set('"a"', '{a}', '1');
--> ERROR 22023: cannot set path in scalar
SELECT jsonb_set('{"b":[1]}', '{b,x}', '2');
--> ERROR 22P02: path element at position 2 is not an integer: "x"
SELECT jsonb_set_lax('{"a":1}', '{a}', NULL, true, 'raise_exception');
--> ERROR 22004: JSON value must not be null
--> DETAIL: Exception was raised because null_value_treatment is "raise_exception".
--> HINT: To avoid, either change the null_value_treatment argument or ensure that an SQL NULL is not passed.
SELECT jsonb_insert('{"a":[0,1,2]}', '{a,1}', '"new"'), jsonb_insert('{"a":[0,1,2]}', '{a,1}', '"new"', true), jsonb_insert('{"a":1}', '{b}', '2'), jsonb_insert('{"a":[0]}', '{a,-1}', '9', true);
--> jsonb_insert | jsonb_insert | jsonb_insert | jsonb_insert
--> {"a": [0, "new", 1, 2]} | {"a": [0, 1, "new", 2]} | {"a": 1, "b": 2} | {"a": [0, 9]}
SELECT jsonb_insert('{"a":{"b":"value"}}', '{a,b}', '"new_value"');
--> ERROR 22023: cannot replace existing key
--> HINT: Try using the function jsonb_set to replace key value.
SELECT '{"a":[1,2]}'::jsonb @> '{"a":[1]}', '[1,2]'::jsonb @> '1', '{"a":1}'::jsonb <@ '{"a":1,"b":2}', '[[1]]'::jsonb @> '[1]', '{"a":{}}'::jsonb @> '{"a":{}}', '[1,1]'::jsonb <@ '[1]', '{"a":1}'::jsonb = '{"a":1.0}', '1'::jsonb < '2', '[]'::jsonb < 'null', '{"a":1}'::jsonb > '[1,2]', '"a"'::jsonb < '"b"', 'true'::jsonb > 'false';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | f | t | t | t | t | t | t | t | t
SELECT j FROM (VALUES ('{"a":1}'::jsonb), ('[]'), ('[1]'), ('"a"'), ('"B"'), ('1'), ('null'), ('true'), ('{}'), ('{"b":0}'), ('[2]'), (NULL), ('0.5')) v(j) ORDER BY j;
--> j
--> []
--> null
--> "B"
--> "a"
--> 0.5
--> 1
--> true
--> [1]
--> [2]
--> {}
--> {"a": 1}
--> {"b": 0}
--> NULL
SELECT '{"a":1}'::json = '{"a":1}'::json;
--> ERROR 42883 at 24: operator does not exist: json = json
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT DISTINCT j FROM (VALUES ('1'::json)) v(j);
--> ERROR 42883 at 17: could not identify an equality operator for type json
SELECT j FROM (VALUES ('1'::json)) v(j) ORDER BY j;
--> ERROR 42883 at 50: could not identify an ordering operator for type json
--> HINT: Use an explicit ordering operator or modify the query.
CREATE TABLE js (id int, test_json jsonb);
--> CREATE TABLE
INSERT INTO js VALUES (1, '{}'), (2, '{"key":"value"}');
--> INSERT 0 2
SELECT '123'::jsonb::int, '1.6'::jsonb::int, 'true'::jsonb::bool, '1.5'::jsonb::float8, '12'::jsonb::int8, '"a"'::jsonb::text, '[1]'::jsonb::json, '1.5'::jsonb::numeric;
--> int4 | int4 | bool | float8 | int8 | text | json | numeric
--> 123 | 2 | t | 1.5 | 12 | "a" | [1] | 1.5
SELECT '"a"'::jsonb::int;
--> ERROR 22023: cannot cast jsonb string to type integer
SELECT '[]'::jsonb::bool;
--> ERROR 22023: cannot cast jsonb array to type boolean
SELECT '100000'::jsonb::int2;
--> ERROR 22003: smallint out of range
SELECT '{"a":1}'::jsonb::text::json, '1'::int::text::jsonb, 1::jsonb;
--> ERROR 42846 at 62: cannot cast type integer to jsonb
SELECT jsonb_path_query('{"a":[1,2,{"b":3}]}', '$.a[*]'), jsonb_path_query('[1,2,3]', '$[*] ? (@ > 1)'), jsonb_path_exists('{"a":1}', '$.b'), jsonb_path_match('{"a":1}', '$.a == 1'), jsonb_path_query_array('[1,2]', '$[*] * 2'), jsonb_path_query_first('[1,2]', '$[last]'), '{"a":1}'::jsonb @? '$.a', '{"a":1}'::jsonb @@ '$.a > 0';
--> ERROR 22038: left operand of jsonpath operator * is not a single numeric value
SELECT jsonb_path_query('{"a":1}', 'strict $.b');
--> ERROR 2203A: JSON object does not contain key "b"
SELECT jsonb_path_query('[1]', 'strict $[3]');
--> ERROR 22033: jsonpath array subscript is out of bounds
SELECT jsonb_path_query('{"a":1}', 'strict $.b', silent => true);
--> jsonb_path_query
SELECT jsonb_path_match('{"a":1}', '$.a');
--> ERROR 22038: single boolean result is expected
SELECT jsonb_path_query('[1,"2",{}]', '$[*].type()'), jsonb_path_query('[1.5,-2]', '$[*].floor()'), jsonb_path_query('{"x":1,"y":2}', '$.keyvalue()'), jsonb_path_query('"1.5"', '$.double()'), jsonb_path_query('[[1,2],3]', '$.size()');
--> jsonb_path_query | jsonb_path_query | jsonb_path_query | jsonb_path_query | jsonb_path_query
--> "number" | 1 | {"id": 0, "key": "x", "value": 1} | 1.5 | 2
--> "string" | -2 | {"id": 0, "key": "y", "value": 2} | NULL | NULL
--> "object" | NULL | NULL | NULL | NULL
SELECT jsonb_path_query('1', '$ / 0');
--> ERROR 22012: division by zero
SELECT jsonb_path_query('"a"', '$ + 1');
--> ERROR 22038: left operand of jsonpath operator + is not a single numeric value
SELECT jsonb_path_query('{"a":{"b":1}}', '$.**'), jsonb_path_query('{"a":{"b":1}}', '$.**{1}'), jsonb_path_query('{"a":5}', '$.a ? (@ > $x)', '{"x":3}');
--> jsonb_path_query | jsonb_path_query | jsonb_path_query
--> {"a": {"b": 1}} | {"b": 1} | 5
--> {"b": 1} | NULL | NULL
--> 1 | NULL | NULL
SELECT jsonb_path_query('{"a":5}', '$.a ? (@ > $x)');
--> ERROR 42704: could not find jsonpath variable "x"
SELECT jsonb_path_query('["abc","abd","x"]', '$[*] ? (@ like_regex "^ab")'), jsonb_path_query('["abc","xbd"]', '$[*] ? (@ starts with "ab")'), jsonb_path_query('[{"a":1},{"b":2}]', '$[*] ? (exists (@.a))'), jsonb_path_query('[1,2,3]', '$[0 to 1]');
--> jsonb_path_query | jsonb_path_query | jsonb_path_query | jsonb_path_query
--> "abc" | "abc" | {"a": 1} | 1
--> "abd" | NULL | NULL | 2
SELECT '$.a[*] ? (@.b == 1 && !(@.c > 2))'::jsonpath, '$."a b".c'::jsonpath, 'lax $.a.**{2 to last}'::jsonpath, '$.a + -1 * 2'::jsonpath, 'strict $'::jsonpath;
--> jsonpath | jsonpath | jsonpath | jsonpath | jsonpath
--> $."a"[*]?(@."b" == 1 && !(@."c" > 2)) | $."a b"."c" | $."a".**{2 to last} | ($."a" + -1 * 2) | strict $
SELECT '$a.'::jsonpath;
--> ERROR 42601 at 8: syntax error at end of jsonpath input
SELECT '@'::jsonpath;
--> ERROR 42601 at 8: @ is not allowed in root expressions
SELECT ''::jsonpath;
--> ERROR 22P02 at 8: invalid input syntax for type jsonpath: ""
SELECT '$ ? (@ like_regex "(")'::jsonpath;
--> ERROR 2201B at 8: invalid regular expression: parentheses () not balanced
SELECT 'last'::jsonpath;
--> ERROR 42601 at 8: LAST is allowed only in array subscripts

-- Edits at each position, and the layouts of the results.
SELECT i, jsonb_set(j, p, '0'), jsonb_set(j, p, '0', false), jsonb_insert(j, p, '0'), jsonb_insert(j, p, '0', true),
    jsonb_set_lax(j, p, NULL, true, 'delete_key'), jsonb_set(j, p || '{aa}', '1.50')
FROM generate_series(-3, 2) i, LATERAL (SELECT '{"a": [1, {"b": 2, "ccc": 3}]}'::jsonb j, ARRAY['a', i::text] p) x;
--> i | jsonb_set | jsonb_set | jsonb_insert | jsonb_insert | jsonb_set_lax | jsonb_set
--> -3 | {"a": [0, 1, {"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}]} | {"a": [0, 1, {"b": 2, "ccc": 3}]} | {"a": [0, 1, {"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}]}
--> -2 | {"a": [0, {"b": 2, "ccc": 3}]} | {"a": [0, {"b": 2, "ccc": 3}]} | {"a": [0, 1, {"b": 2, "ccc": 3}]} | {"a": [1, 0, {"b": 2, "ccc": 3}]} | {"a": [{"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}]}
--> -1 | {"a": [1, 0]} | {"a": [1, 0]} | {"a": [1, 0, {"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}, 0]} | {"a": [1]} | {"a": [1, {"b": 2, "aa": 1.50, "ccc": 3}]}
--> 0 | {"a": [0, {"b": 2, "ccc": 3}]} | {"a": [0, {"b": 2, "ccc": 3}]} | {"a": [0, 1, {"b": 2, "ccc": 3}]} | {"a": [1, 0, {"b": 2, "ccc": 3}]} | {"a": [{"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}]}
--> 1 | {"a": [1, 0]} | {"a": [1, 0]} | {"a": [1, 0, {"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}, 0]} | {"a": [1]} | {"a": [1, {"b": 2, "aa": 1.50, "ccc": 3}]}
--> 2 | {"a": [1, {"b": 2, "ccc": 3}, 0]} | {"a": [1, {"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}, 0]} | {"a": [1, {"b": 2, "ccc": 3}, 0]} | {"a": [1, {"b": 2, "ccc": 3}]} | {"a": [1, {"b": 2, "ccc": 3}]}
SELECT jsonb_pretty('[[], {}, {"a": [null]}]'), json_strip_nulls('{"b": [null, {"c": null}], "a": 1e2, "b": "\u0041"}');
--> jsonb_pretty | json_strip_nulls
--> [
-->     [
-->     ],
-->     {
-->     },
-->     {
-->         "a": [
-->             null
-->         ]
-->     }
--> ] | {"b":[null,{}],"a":1e2,"b":"A"}
SELECT '<' || e || '>' AS element FROM json_array_elements(' [ 1 , "\ud800" , { "a" : [ ] } ,null
] ') e;
--> element
--> <1>
--> <"\ud800">
--> <{ "a" : [ ] }>
--> <null>
