SELECT '{"a":1, "b" : [1, 2, {"c":null}], "a":2}'::json, '{"a":1, "b" : [1, 2, {"c":null}], "a":2}'::jsonb, '"x"'::jsonb, '1.50'::jsonb, '1e3'::jsonb, 'true'::json, ' null '::jsonb, '[]'::jsonb, '{}'::jsonb;
--> json | jsonb | jsonb | jsonb | jsonb | json | jsonb | jsonb | jsonb
--> {"a":1, "b" : [1, 2, {"c":null}], "a":2} | {"a": 2, "b": [1, 2, {"c": null}]} | "x" | 1.50 | 1000 | true | null | [] | {}
SELECT ''::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: The input string ended unexpectedly.
--> CONTEXT: JSON data, line 1:
SELECT '{'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: The input string ended unexpectedly.
--> CONTEXT: JSON data, line 1: {
SELECT '{"a"}'::jsonb;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected ":", but found "}".
--> CONTEXT: JSON data, line 1: {"a"}
SELECT '[1,]'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected JSON value, but found "]".
--> CONTEXT: JSON data, line 1: [1,]
SELECT '{"a":1,}'::jsonb;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Expected string, but found "}".
--> CONTEXT: JSON data, line 1: {"a":1,}
SELECT '01'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "01" is invalid.
--> CONTEXT: JSON data, line 1: 01
SELECT 'tru'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "tru" is invalid.
--> CONTEXT: JSON data, line 1: tru
SELECT '"\u00"'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: "\u" must be followed by four hexadecimal digits.
--> CONTEXT: JSON data, line 1: "\u00"
SELECT '"\u0000"'::jsonb;
--> ERROR 22P05 at 8: unsupported Unicode escape sequence
--> DETAIL: \u0000 cannot be converted to text.
--> CONTEXT: JSON data, line 1: "\u0000...
SELECT '"\ud83d\ude00"'::jsonb, '"a\tb\u00e9"'::jsonb;
--> jsonb | jsonb
--> "😀" | "a\tbé"
SELECT '"a
b"'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Character with value 0x0a must be escaped.
--> CONTEXT: JSON data, line 1: "a
SELECT '{"a":1} x'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "x" is invalid.
--> CONTEXT: JSON data, line 1: {"a":1} x
SELECT '[1' || ',2]';
--> ?column?
--> [1,2]
SELECT '{"a":{"b":[10,20]}}'::jsonb -> 'a' -> 'b' -> 1, '{"a":{"b":[10,20]}}'::jsonb #> '{a,b,0}', '{"a":{"b":[10,"x"]}}'::jsonb #>> '{a,b,-1}', '[1,2,3]'::jsonb -> -1, '[1,2,3]'::jsonb ->> 5, '{"a":null}'::jsonb -> 'a', '{"a":null}'::jsonb ->> 'a', '"s"'::jsonb -> 0, '{"1":2}'::jsonb -> '1', '[5]'::jsonb -> 'a';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 20 | 10 | x | 3 | NULL | null | NULL | "s" | 2 | NULL
SELECT ('{"a":[1,2]}'::jsonb)['a'][1], ('{"a":[1,2]}'::jsonb)['x'];
--> jsonb | jsonb
--> 2 | NULL
SELECT '{"a":1,"b":2}'::jsonb @> '{"a":1}', '{"a":1}'::jsonb <@ '{"a":1,"b":2}', '[1,2,3]'::jsonb @> '[3,1]', '[1,[2]]'::jsonb @> '[[2]]', '{"a":[1,2]}'::jsonb @> '{"a":[2]}', '"x"'::jsonb @> '"x"', '["x"]'::jsonb @> '"x"';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t | t | t
SELECT '{"a":1}'::jsonb ? 'a', '["a"]'::jsonb ? 'a', '{"a":1}'::jsonb ?| ARRAY['x', 'a'], '{"a":1}'::jsonb ?& ARRAY['x', 'a'];
--> ?column? | ?column? | ?column? | ?column?
--> t | t | t | f
SELECT '{"a":1}'::jsonb || '{"b":2}', '[1]'::jsonb || '2', '1'::jsonb || '2', '{"a":1}'::jsonb || '[1]', '{"a":1,"b":2}'::jsonb - 'a', '[1,2,3]'::jsonb - 1, '{"a":1,"b":2}'::jsonb - ARRAY['a', 'b'], '{"a":{"b":1}}'::jsonb #- '{a,b}';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> {"a": 1, "b": 2} | [1, 2] | [1, 2] | [{"a": 1}, 1] | {"b": 2} | [1, 3] | {} | {"a": {}}
SELECT '1'::jsonb - 'a';
--> ERROR 22023: cannot delete from scalar
SELECT '{"a":1}'::jsonb - 1;
--> ERROR 22023: cannot delete from object using integer index
SELECT '{"a":1}'::jsonb = '{"a":1.0}', '{"a":1}'::jsonb < '{"a":2}', '[1]'::jsonb < '{}', 'null'::jsonb < 'true', '"a"'::jsonb < '1', '[]'::jsonb < '[1]';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t | t
SELECT '{"a":1}'::json = '{"a":1}';
--> ERROR 42883 at 24: operator does not exist: json = unknown
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT to_json('x'::text), to_jsonb(1.50), to_json(ARRAY[1, NULL]), to_jsonb(ROW(1, 'a')), to_json(now()) IS NOT NULL, to_json(date '2024-01-01'), to_jsonb(timestamp '2024-01-01 10:00'), to_json(true), to_json(NULL::text), to_jsonb('{"a":1}'::json), to_json('nan'::float8), to_json(interval '1 day');
--> to_json | to_jsonb | to_json | to_jsonb | ?column? | to_json | to_jsonb | to_json | to_json | to_jsonb | to_json | to_json
--> "x" | 1.50 | [1,null] | {"f1": 1, "f2": "a"} | t | "2024-01-01" | "2024-01-01T10:00:00" | true | NULL | {"a": 1} | "NaN" | "1 day"
SELECT row_to_json(ROW(1, 'a')), row_to_json(t) FROM (SELECT 1 AS x, 'y' AS y, ARRAY[1, 2] AS z) t;
--> row_to_json | row_to_json
--> {"f1":1,"f2":"a"} | {"x":1,"y":"y","z":[1,2]}
SELECT row_to_json(t, true) FROM (SELECT 1 AS x, 'y' AS y) t;
--> row_to_json
--> {"x":1,
-->  "y":"y"}
SELECT json_build_object('a', 1, 'b', NULL, 'c', ARRAY[1, 2]), jsonb_build_object('a', 1, 'a', 2), json_build_array(1, 'a', NULL), jsonb_build_array(), json_object('{a,1,b,2}'), json_object('{a,b}', '{1,2}'), jsonb_object('{a,1}'), array_to_json(ARRAY[[1, 2], [3, 4]]), json_build_object();
--> json_build_object | jsonb_build_object | json_build_array | jsonb_build_array | json_object | json_object | jsonb_object | array_to_json | json_build_object
--> {"a" : 1, "b" : null, "c" : [1,2]} | {"a": 2} | [1, "a", null] | [] | {"a" : "1", "b" : "2"} | {"a" : "1", "b" : "2"} | {"a": "1"} | [[1,2],[3,4]] | {}
SELECT json_build_object('a');
--> ERROR 22023: argument list must have even number of elements
--> HINT: The arguments of json_build_object() must consist of alternating keys and values.
SELECT json_build_object(NULL, 1);
--> ERROR 22004: null value not allowed for object key
SELECT json_build_object(1, 2, 'x', ROW(1, 2));
--> json_build_object
--> {"1" : 2, "x" : {"f1":1,"f2":2}}
SELECT * FROM json_each('{"a":1,"b":"x"}'), jsonb_each_text('{"c":null}');
--> key | value | key | value
--> a | 1 | c | NULL
--> b | "x" | c | NULL
SELECT json_array_length('[1,2]'), jsonb_array_length('[]'), json_typeof('1'), jsonb_typeof('null'), json_object_keys('{"a":1,"b":2}'), jsonb_array_elements_text('["x","y"]');
--> json_array_length | jsonb_array_length | json_typeof | jsonb_typeof | json_object_keys | jsonb_array_elements_text
--> 2 | 0 | number | null | a | x
--> 2 | 0 | number | null | b | y
SELECT jsonb_array_length('{}');
--> ERROR 22023: cannot get array length of a non-array
SELECT jsonb_array_length('1');
--> ERROR 22023: cannot get array length of a scalar
SELECT jsonb_array_elements('{"a":1}');
--> ERROR 22023: cannot extract elements from an object
SELECT json_object_keys('[1]');
--> ERROR 22023: cannot call json_object_keys on an array
SELECT jsonb_each('[1]');
--> ERROR 22023: cannot call jsonb_each on a non-object
SELECT json_extract_path('{"a":{"b":1}}', 'a', 'b'), jsonb_extract_path_text('{"a":[1,"z"]}', 'a', '1');
--> json_extract_path | jsonb_extract_path_text
--> 1 | z
SELECT jsonb_set('{"a":{"b":1}}', '{a,b}', '2'), jsonb_set('{"a":1}', '{c}', '3'), jsonb_set('{"a":1}', '{c}', '3', false), jsonb_set('[1,2]', '{5}', '9'), jsonb_insert('[1,2]', '{1}', '9'), jsonb_insert('[1,2]', '{1}', '9', true), jsonb_set_lax('{"a":1}', '{a}', NULL, true, 'delete_key');
--> jsonb_set | jsonb_set | jsonb_set | jsonb_set | jsonb_insert | jsonb_insert | jsonb_set_lax
--> {"a": {"b": 2}} | {"a": 1, "c": 3} | {"a": 1} | [1, 2, 9] | [1, 9, 2] | [1, 2, 9] | {}
SELECT jsonb_set('1', '{a}', '2');
--> ERROR 22023: cannot set path in scalar
SELECT jsonb_insert('{"a":1}', '{a}', '2');
--> ERROR 22023: cannot replace existing key
--> HINT: Try using the function jsonb_set to replace key value.
SELECT jsonb_pretty('{"a":[1,{"b":2}],"c":{}}'), jsonb_strip_nulls('{"a":null,"b":{"c":null,"d":1}}'), json_strip_nulls('[1,null,{"a":null}]');
--> jsonb_pretty | jsonb_strip_nulls | json_strip_nulls
--> {
-->     "a": [
-->         1,
-->         {
-->             "b": 2
-->         }
-->     ],
-->     "c": {
-->     }
--> } | {"b": {"d": 1}} | [1,null,{}]
SELECT * FROM jsonb_to_record('{"a":1,"b":[1,2],"c":"x"}') AS x (a int, b int[], c text, d text);
--> a | b | c | d
--> 1 | {1,2} | x | NULL
SELECT '1'::jsonb::int, '1.7'::jsonb::int, 'true'::jsonb::bool, '1.5'::jsonb::numeric, '"x"'::jsonb::text;
--> int4 | int4 | bool | numeric | text
--> 1 | 2 | t | 1.5 | "x"
SELECT '"1"'::jsonb::int;
--> ERROR 22023: cannot cast jsonb string to type integer
SELECT '{}'::jsonb::bool;
--> ERROR 22023: cannot cast jsonb object to type boolean
CREATE TABLE js (id int PRIMARY KEY, j json, b jsonb DEFAULT '{}');
--> CREATE TABLE
\d js
-->                    Table "public.js"
-->  Column |  Type   | Collation | Nullable |   Default
--> --------+---------+-----------+----------+-------------
-->  id     | integer |           | not null |
-->  j      | json    |           |          |
-->  b      | jsonb   |           |          | '{}'::jsonb
--> Indexes:
-->     "js_pkey" PRIMARY KEY, btree (id)
INSERT INTO js VALUES (1, '{"x": 1}', '{"x": 1, "tags": ["a", "b"]}'), (2, NULL, '[1,2]'), (3, '5', '"str"');
--> INSERT 0 3
INSERT INTO js VALUES (4, '{bad}');
--> ERROR 22P02 at 27: invalid input syntax for type json
--> DETAIL: Token "bad" is invalid.
--> CONTEXT: JSON data, line 1: {bad...
INSERT INTO js VALUES (4, 5);
--> ERROR 42804 at 27: column "j" is of type json but expression is of type integer
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO js (id) VALUES (5) RETURNING b;
--> b
--> {}
--> INSERT 0 1
SELECT id, b ->> 'x' FROM js WHERE b ? 'x';
--> id | ?column?
--> 1 | 1
SELECT id FROM js WHERE b @> '{"tags": ["a"]}';
--> id
--> 1
SELECT DISTINCT j FROM js;
--> ERROR 42883 at 17: could not identify an equality operator for type json
SELECT DISTINCT b FROM js ORDER BY b;
--> b
--> "str"
--> [1, 2]
--> {}
--> {"x": 1, "tags": ["a", "b"]}
SELECT j FROM js ORDER BY j;
--> ERROR 42883 at 27: could not identify an ordering operator for type json
--> HINT: Use an explicit ordering operator or modify the query.
SELECT b, count(*) FROM js GROUP BY b ORDER BY b DESC;
--> b | count
--> {"x": 1, "tags": ["a", "b"]} | 1
--> {} | 1
--> [1, 2] | 1
--> "str" | 1
UPDATE js SET b = jsonb_set(b, '{x}', to_jsonb((b ->> 'x')::int + 1)) WHERE id = 1 RETURNING b;
--> b
--> {"x": 2, "tags": ["a", "b"]}
--> UPDATE 1
SELECT id, e.value FROM js, jsonb_array_elements(b -> 'tags') e ORDER BY 2;
--> id | value
--> 1 | "a"
--> 1 | "b"
SELECT id, e.* FROM js, jsonb_each(b) AS e (k, v) WHERE id = 1 ORDER BY k;
--> id | k | v
--> 1 | tags | ["a", "b"]
--> 1 | x | 2
SELECT max(b) FROM js;
--> ERROR 42883 at 8: function max(jsonb) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT json_agg(js ORDER BY id), jsonb_agg(b ORDER BY id) FROM js;
--> json_agg | jsonb_agg
--> [{"id":1,"j":{"x": 1},"b":{"x": 2, "tags": ["a", "b"]}},
-->  {"id":2,"j":null,"b":[1, 2]},
-->  {"id":3,"j":5,"b":"str"},
-->  {"id":5,"j":null,"b":{}}] | [{"x": 2, "tags": ["a", "b"]}, [1, 2], "str", {}]
CREATE INDEX ON js (b);
--> CREATE INDEX
CREATE INDEX ON js (j);
--> ERROR 42704: data type json has no default operator class for access method "btree"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
SELECT '{"a":1}'::jsonb -> NULL, NULL::jsonb -> 'a', '{"a":1}'::jsonb ->> NULL;
--> ?column? | ?column? | ?column?
--> NULL | NULL | NULL
SELECT '{"a":1}' -> 'a';
--> ERROR 42725 at 18: operator is not unique: unknown -> unknown
--> HINT: Could not choose a best candidate operator. You might need to add explicit type casts.
SELECT 1 -> 'a';
--> ERROR 42883 at 10: operator does not exist: integer -> unknown
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT json '{"a":1}' ->> 'a' || 'x';
--> ?column?
--> 1x
