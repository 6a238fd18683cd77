\set VERBOSITY verbose
CREATE TABLE arrtest (a int2[], b int4[][][], c name[], d text[][], e float8[], f char(5)[], g varchar(5)[]);
--> CREATE TABLE
\d arrtest
-->                       Table "public.arrtest"
-->  Column |          Type          | Collation | Nullable | Default
--> --------+------------------------+-----------+----------+---------
-->  a      | smallint[]             |           |          |
-->  b      | integer[]              |           |          |
-->  c      | name[]                 |           |          |
-->  d      | text[]                 |           |          |
-->  e      | double precision[]     |           |          |
-->  f      | character(5)[]         |           |          |
-->  g      | character varying(5)[] |           |          |
INSERT INTO arrtest (a, b, c, d, e) VALUES ('{1,2,3,4,5}', '{{{0,0},{1,2}}}', '{foobar}', '{{elt1, elt2}}', '{3.4, 6.7}');
--> INSERT 0 1
INSERT INTO arrtest (a, b, c, d, f, g) VALUES ('{}', '{3,4}', '{foo,bar}', '{bar,foo}', '{"abc","abcde"}', '{"abc","abcde"}');
--> INSERT 0 1
INSERT INTO arrtest (g) VALUES ('{"abcdef"}');
--> ERROR 22001: value too long for type character varying(5)
INSERT INTO arrtest (f) VALUES ('{"abcde  "}');
--> INSERT 0 1
SELECT * FROM arrtest WHERE a[1] < 5 AND c = '{"foobar"}'::_name;
--> a | b | c | d | e | f | g
--> {1,2,3,4,5} | {{{0,0},{1,2}}} | {foobar} | {{elt1,elt2}} | {3.4,6.7} | NULL | NULL
UPDATE arrtest SET c[2:2] = '{"new_word"}' WHERE array_dims(c) IS NOT NULL;
--> UPDATE 2
INSERT INTO arrtest (a) VALUES ('{1,null,3}');
--> INSERT 0 1
UPDATE arrtest SET a[4] = NULL WHERE a[2] IS NULL;
--> UPDATE 3
SELECT a FROM arrtest WHERE a[2] IS NULL;
--> a
--> [4:4]={NULL}
--> [4:4]={NULL}
--> {1,NULL,3,NULL}
DELETE FROM arrtest WHERE a[2] IS NULL AND b IS NULL;
--> DELETE 2
SELECT ('{{1,2,3},{4,5,6},{7,8,9}}'::int[])[1:2][2], ('{{{1,2,3},{4,5,6},{7,8,9}}}'::int[])[1][1][1], ('[0:2][0:2]={{1,2,3},{4,5,6},{7,8,9}}'::int[])[1:2][2], ('[0:2][0:2]={{1,2,3},{4,5,6},{7,8,9}}'::int[])[1:2], ('{1,2,3}'::int[])[5], ('{1,2,3}'::int[])[2:1], ('{1,2,3}'::int[])[NULL], ('{1,2,3}'::int[])[NULL:1];
--> int4 | int4 | int4 | int4 | int4 | int4 | int4 | int4
--> {{1,2},{4,5}} | 1 | {{5,6},{8,9}} | {{4,5,6},{7,8,9}} | NULL | {} | NULL | NULL
CREATE TABLE small (a int);
--> CREATE TABLE
INSERT INTO small SELECT 1;
--> INSERT 0 1
SELECT (ARRAY[1, 2, 3])[a] FROM small;
--> array
--> 1
UPDATE arrtest SET c[NULL] = '{"can''t assign"}' WHERE array_dims(c) IS NOT NULL;
--> ERROR 22004: array subscript in assignment must not be null
UPDATE arrtest SET c[NULL:1] = '{"can''t assign"}' WHERE array_dims(c) IS NOT NULL;
--> ERROR 22004: array subscript in assignment must not be null
UPDATE arrtest SET c[1:NULL] = '{"can''t assign"}' WHERE array_dims(c) IS NOT NULL;
--> ERROR 22004: array subscript in assignment must not be null
UPDATE arrtest SET a[2:1] = '{1}';
--> ERROR 2202E: upper bound cannot be less than lower bound
UPDATE arrtest SET a[1:3] = '{1}';
--> ERROR 2202E: source array too small
UPDATE arrtest SET b[1] = 5 WHERE array_dims(b) = '[1:1][1:2][1:2]';
--> ERROR 2202E: wrong number of array subscripts
UPDATE arrtest SET a[1][1] = 5 WHERE a[1] = 16;
--> UPDATE 0
SELECT (now())[1];
--> ERROR 42804 at 9: cannot subscript type timestamp with time zone because it does not support subscripting
SELECT (5)[1];
--> ERROR 42804 at 9: cannot subscript type integer because it does not support subscripting
CREATE TEMP TABLE arrtest_s (a int2[], b int2[][]);
--> CREATE TABLE
INSERT INTO arrtest_s VALUES (NULL, NULL), ('{}', '{}'), ('{1,2,3,4,5}', '{{1,2,3}, {4,5,6}, {7,8,9}}'), ('[0:4]={1,2,3,4,5}', '[0:2][0:2]={{1,2,3}, {4,5,6}, {7,8,9}}');
--> INSERT 0 4
SELECT a[:3], b[:2][:2], a[2:], b[2:][2:], a[:], b[:] FROM arrtest_s;
--> a | b | a | b | a | b
--> NULL | NULL | NULL | NULL | NULL | NULL
--> {} | {} | {} | {} | {} | {}
--> {1,2,3} | {{1,2},{4,5}} | {2,3,4,5} | {{5,6},{8,9}} | {1,2,3,4,5} | {{1,2,3},{4,5,6},{7,8,9}}
--> {1,2,3,4} | {{1,2,3},{4,5,6},{7,8,9}} | {3,4,5} | {{9}} | {1,2,3,4,5} | {{1,2,3},{4,5,6},{7,8,9}}
UPDATE arrtest_s SET a[:] = '{23, 24, 25}';
--> ERROR 2202E: array slice subscript must provide both boundaries
--> DETAIL: When assigning to a slice of an empty array value, slice boundaries must be fully specified.
UPDATE arrtest_s SET a[:] = '{23, 24, 25, 26, 27}';
--> ERROR 2202E: array slice subscript must provide both boundaries
--> DETAIL: When assigning to a slice of an empty array value, slice boundaries must be fully specified.
-- Elements go beyond the bounds.
CREATE TEMP TABLE arrtest1 (i int[], t text[]);
--> CREATE TABLE
INSERT INTO arrtest1 VALUES (ARRAY[1, 2, NULL, 4], ARRAY['one', 'two', NULL, 'four']);
--> INSERT 0 1
UPDATE arrtest1 SET i[2] = 22, t[2] = 'twenty-two';
--> UPDATE 1
UPDATE arrtest1 SET i[5] = 5, t[5] = 'five';
--> UPDATE 1
UPDATE arrtest1 SET i[8] = 8, t[8] = 'eight';
--> UPDATE 1
UPDATE arrtest1 SET i[0] = 0, t[0] = 'zero';
--> UPDATE 1
UPDATE arrtest1 SET i[-3] = -3, t[-3] = 'minus-three';
--> UPDATE 1
SELECT * FROM arrtest1;
--> i | t
--> [-3:8]={-3,NULL,NULL,0,1,22,NULL,4,5,NULL,NULL,8} | [-3:8]={minus-three,NULL,NULL,zero,one,twenty-two,NULL,four,five,NULL,NULL,eight}
UPDATE arrtest1 SET i[0:2] = ARRAY[10, 11, 12], t[0:2] = ARRAY['ten', 'eleven', 'twelve'];
--> UPDATE 1
UPDATE arrtest1 SET i[8:10] = ARRAY[18, NULL, 20], t[8:10] = ARRAY['p18', NULL, 'p20'];
--> UPDATE 1
UPDATE arrtest1 SET i[15:16] = ARRAY[NULL, 26], t[15:16] = ARRAY[NULL, 'p26'];
--> UPDATE 1
UPDATE arrtest1 SET i[-5:-3] = ARRAY[-15, -14, -13];
--> UPDATE 1
SELECT * FROM arrtest1;
--> i | t
--> [-5:16]={-15,-14,-13,NULL,NULL,10,11,12,NULL,4,5,NULL,NULL,18,NULL,20,NULL,NULL,NULL,NULL,NULL,26} | [-3:16]={minus-three,NULL,NULL,ten,eleven,twelve,NULL,four,five,NULL,NULL,p18,NULL,p20,NULL,NULL,NULL,NULL,NULL,p26}
-- Text of arrays.
SELECT '{1,2,3}'::int[], '{ 1 , 2 }'::int[], '{{1,2},{3,4}}'::int[], '[2:3]={1,2}'::int[], '[-1:0][1:1]={{1},{2}}'::int[], '{NULL,null,"NULL"}'::text[], '{"a b", a b ,"a\"b","a\\b",""}'::text[], '{a\ b}'::text[], '{}'::int[], '{ }'::int[], '  {1}  '::int[];
--> int4 | int4 | int4 | int4 | int4 | text | text | text | int4 | int4 | int4
--> {1,2,3} | {1,2} | {{1,2},{3,4}} | [2:3]={1,2} | [-1:0][1:1]={{1},{2}} | {NULL,NULL,"NULL"} | {"a b","a b","a\"b","a\\b",""} | {"a b"} | {} | {} | {1}
SELECT '{{1,{2}},{2,3}}'::text[];
--> ERROR 22P02 at 8: malformed array literal: "{{1,{2}},{2,3}}"
--> DETAIL: Multidimensional arrays must have sub-arrays with matching dimensions.
SELECT '{ }'::text[];
--> text
--> {}
SELECT E'{{1,2},\\{2,3}}'::text[];
--> ERROR 22P02 at 8: malformed array literal: "{{1,2},\{2,3}}"
--> DETAIL: Multidimensional arrays must have sub-arrays with matching dimensions.
SELECT '{{"1 2" x},{3}}'::text[];
--> ERROR 22P02 at 8: malformed array literal: "{{"1 2" x},{3}}"
--> DETAIL: Incorrectly quoted array element.
SELECT '{}}'::text[];
--> ERROR 22P02 at 8: malformed array literal: "{}}"
--> DETAIL: Junk after closing right brace.
SELECT '{ }}'::text[];
--> ERROR 22P02 at 8: malformed array literal: "{ }}"
--> DETAIL: Junk after closing right brace.
SELECT array[];
--> ERROR 42P18 at 8: cannot determine type of empty array
--> HINT: Explicitly cast to the desired type, for example ARRAY[]::integer[].
SELECT '{1,2'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{1,2"
--> DETAIL: Unexpected end of input.
SELECT '1,2}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "1,2}"
--> DETAIL: Array value must start with "{" or dimension information.
SELECT '{1,,2}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{1,,2}"
--> DETAIL: Unexpected "," character.
SELECT '{1,2,}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{1,2,}"
--> DETAIL: Unexpected "}" character.
SELECT '{1 2}'::int[];
--> ERROR 22P02 at 8: invalid input syntax for type integer: "1 2"
SELECT '{"a"b}'::text[];
--> ERROR 22P02 at 8: malformed array literal: "{"a"b}"
--> DETAIL: Incorrectly quoted array element.
SELECT '{{1,2},{3}}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{{1,2},{3}}"
--> DETAIL: Multidimensional arrays must have sub-arrays with matching dimensions.
SELECT '[1:2]={1}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "[1:2]={1}"
--> DETAIL: Specified array dimensions do not match array contents.
SELECT '[2:1]={1}'::int[];
--> ERROR 2202E at 8: upper bound cannot be less than lower bound
SELECT '[1:x]={1}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "[1:x]={1}"
--> DETAIL: Missing array dimension value.
SELECT '[1:2={1,2}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "[1:2={1,2}"
--> DETAIL: Missing "]" after array dimensions.
SELECT '{{{{{{{1}}}}}}}'::int[];
--> ERROR 54000 at 8: number of array dimensions exceeds the maximum allowed (6)
SELECT '{a,1}'::int[];
--> ERROR 22P02 at 8: invalid input syntax for type integer: "a"
SELECT ''::int[];
--> ERROR 22P02 at 8: malformed array literal: ""
--> DETAIL: Array value must start with "{" or dimension information.
SELECT array[]::text[], '[0:1]={1.1,2.2}'::float8[], array[1, 2.5], array['1', 2], array[NULL], array[NULL]::int[], array[array[1, 2], array[3, 4]], array[array[]::int[]], array['a', 'b']::varchar[], ARRAY[1, NULL]::text[];
--> array | float8 | array | array | array | array | array | array | array | array
--> {} | [0:1]={1.1,2.2} | {1,2.5} | {1,2} | {NULL} | {NULL} | {{1,2},{3,4}} | {} | {a,b} | {1,NULL}
SELECT array[1, 'a'];
--> ERROR 22P02 at 17: invalid input syntax for type integer: "a"
SELECT array[1, true];
--> ERROR 42804 at 17: ARRAY types integer and boolean cannot be matched
SELECT array[array[1, 2], array[3]];
--> ERROR 2202E: multidimensional arrays must have array expressions with matching dimensions
SELECT array[array[1, 2], 3];
--> ERROR 42804 at 27: ARRAY types integer[] and integer cannot be matched
SELECT pg_typeof(array[1, 2.5]), pg_typeof(array['a']), pg_typeof(array[1::int2, 2]), pg_typeof(array[1::float4, 2]), pg_typeof(array[date '2024-01-01', timestamp '2024-01-01']), pg_typeof(array['a'::char(3), 'b'::text]), pg_typeof('{1}'::int[] || 2::int8);
--> pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> numeric[] | text[] | integer[] | real[] | timestamp without time zone[] | character[] | bigint[]
-- Functions.
SELECT array_append(array[42], 6), array_append(NULL::int[], 6), array_append('{}'::int[], NULL), array_prepend(6, array[42]), array_cat(ARRAY[1, 2], ARRAY[3, 4]), array_cat(ARRAY[1, 2], ARRAY[[3, 4], [5, 6]]), array_cat(ARRAY[[3, 4], [5, 6]], ARRAY[1, 2]), array_cat(NULL, '{1}'::int[]), array_cat('{1}'::int[], NULL), array_cat('[0:1]={1,2}'::int[], '{3}'), array_append('[0:1]={1,2}'::int[], 3), array_prepend(0, '[0:1]={1,2}'::int[]);
--> array_append | array_append | array_append | array_prepend | array_cat | array_cat | array_cat | array_cat | array_cat | array_cat | array_append | array_prepend
--> {42,6} | {6} | {NULL} | {6,42} | {1,2,3,4} | {{1,2},{3,4},{5,6}} | {{3,4},{5,6},{1,2}} | {1} | {1} | [0:2]={1,2,3} | [0:2]={1,2,3} | [0:2]={0,1,2}
SELECT array_cat(ARRAY[[1, 2]], ARRAY[3]);
--> ERROR 2202E: cannot concatenate incompatible arrays
--> DETAIL: Arrays with differing dimensions are not compatible for concatenation.
SELECT ARRAY[0, 0] || ARRAY[1, 1] || ARRAY[2, 2], 0 || ARRAY[1, 2], ARRAY[1, 2] || 3, ARRAY[[['hello', 'world']]] || ARRAY[[['happy', 'birthday']]], ARRAY[1.1] || ARRAY[2, 3], ARRAY[1] || NULL, NULL || ARRAY[1], ARRAY[1] || NULL::int, ARRAY['a'] || 'b'::text, ARRAY[1] || '{2}';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> {0,0,1,1,2,2} | {0,1,2} | {1,2,3} | {{{hello,world}},{{happy,birthday}}} | {1.1,2,3} | {1} | {1} | {1,NULL} | {a,b} | {1,2}
SELECT ARRAY['a'] || 'b';
--> ERROR 22P02 at 22: malformed array literal: "b"
--> DETAIL: Array value must start with "{" or dimension information.
SELECT ARRAY[[1, 2], [3, 4]] || ARRAY[5, 6], ARRAY[1, 2] = '{1,2}', ARRAY[1, 2] < ARRAY[1, 3], ARRAY[1, 2] < ARRAY[1, 2, 0], ARRAY[1, NULL] = ARRAY[1, NULL], ARRAY[1, NULL] > ARRAY[1, 5], ARRAY[[1, 2]] = ARRAY[1, 2], ARRAY[]::int[] < ARRAY[NULL::int], '[0:0]={1}'::int[] = '{1}', ARRAY[1] <> ARRAY[2];
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> {{1,2},{3,4},{5,6}} | t | t | t | t | t | f | t | f | t
SELECT ARRAY[1, 2] = ARRAY[1::int8, 2];
--> ERROR 42883 at 20: operator does not exist: integer[] = bigint[]
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT array_position(ARRAY[1, 2, 3, 4, 5], 4), array_position(ARRAY[5, 3, 4, 2, 1], 4), array_position(ARRAY[1, NULL], NULL), array_position(ARRAY['sun', 'mon', 'tue'], 'mon'), array_position(ARRAY['sun', 'mon', 'tue'], 'sat'), array_position(ARRAY[1, 4, 2, 4], 4, 3), array_position('[2:4]={1,2,3}'::int[], 1), array_positions(ARRAY[1, 2, 3, 4, 5, 6, 1, 2], 1), array_positions(ARRAY[1, 2], 5), array_positions(ARRAY[1, NULL, NULL], NULL), array_position(NULL::int[], 1), array_positions('[2:4]={1,2,1}'::int[], 1);
--> array_position | array_position | array_position | array_position | array_position | array_position | array_position | array_positions | array_positions | array_positions | array_position | array_positions
--> 4 | 3 | 2 | 2 | NULL | 4 | 2 | {1,7} | {} | {2,3} | NULL | {2,4}
SELECT array_position(ARRAY[[1, 2], [3, 4]], 3);
--> ERROR 0A000: searching for elements in multidimensional arrays is not supported
SELECT array_position(ARRAY[1, 2], 1, NULL);
--> ERROR 22004: initial position must not be null
SELECT array_position(ids, (1, 1)), array_positions(ids, (1, 1)) FROM (VALUES (ARRAY[(0, 0), (1, 1)]), (ARRAY[(1, 1)])) AS f (ids);
--> array_position | array_positions
--> 2 | {2}
--> 1 | {1}
SELECT array_remove(array[1, 2, 2, 3], 2), array_remove(array[1, 2, 2, 3], 5), array_remove(array[1, NULL, NULL, 3], NULL), array_remove(array['A', 'CC', 'D', 'C', 'RR'], 'RR'), array_remove(array[1, 1], 1), array_remove('[0:2]={1,2,3}'::int[], 1), array_replace(array[1, 2, 5, 4], 5, 3), array_replace(array[1, 2, 5, 4], 5, NULL), array_replace(array[1, 2, NULL, 4, NULL], NULL, 5), array_replace(array['A', 'B', 'DD', 'B'], 'B', 'CC'), array_replace(array[[1, 2], [2, 3]], 2, 0);
--> array_remove | array_remove | array_remove | array_remove | array_remove | array_remove | array_replace | array_replace | array_replace | array_replace | array_replace
--> {1,3} | {1,2,2,3} | {1,3} | {A,CC,D,C} | {} | [0:1]={2,3} | {1,2,3,4} | {1,2,NULL,4} | {1,2,5,4,5} | {A,CC,DD,CC} | {{1,0},{0,3}}
SELECT array_remove(array[[1, 2, 2], [1, 4, 3]], 2);
--> ERROR 0A000: removing elements from multidimensional arrays is not supported
SELECT array_length(ARRAY[[1, 2, 3], [4, 5, 6]], 1), array_length(ARRAY[[1, 2, 3], [4, 5, 6]], 2), array_length(ARRAY[1], 3), array_length(ARRAY[1], 0), array_length('{}'::int[], 1), cardinality(NULL::int[]), cardinality('{}'::int[]), cardinality(array[[1, 2, 3], [4, 5, 6]]), array_upper('[0:5]={0,1,2,3,4,5}'::int[], 1), array_lower('{}'::int[], 1), array_ndims('{}'::int[]), array_dims('{}'::int[]);
--> array_length | array_length | array_length | array_length | array_length | cardinality | cardinality | cardinality | array_upper | array_lower | array_ndims | array_dims
--> 2 | 3 | NULL | NULL | NULL | NULL | 0 | 6 | 5 | NULL | NULL | NULL
SELECT array_fill(7, array[3, 3]), array_fill(7, array[3, 3], array[2, 2]), array_fill('juhu'::text, array[3, 3]), array_fill(NULL::int, array[2]), array_fill(7, array[4], array[7]), array_fill(1, '{}'), array_fill(1, array[0]), array_fill(1, array[3, 0]);
--> array_fill | array_fill | array_fill | array_fill | array_fill | array_fill | array_fill | array_fill
--> {{7,7,7},{7,7,7},{7,7,7}} | [2:4][2:4]={{7,7,7},{7,7,7},{7,7,7}} | {{juhu,juhu,juhu},{juhu,juhu,juhu},{juhu,juhu,juhu}} | {NULL,NULL} | [7:10]={7,7,7,7} | {} | {} | {}
SELECT array_fill(1, NULL, array[2, 2]);
--> ERROR 22004: dimension array or low bound array cannot be null
SELECT array_fill(1, array[2, 2], NULL);
--> ERROR 22004: dimension array or low bound array cannot be null
SELECT array_fill(1, array[2, 2], '{}');
--> ERROR 2202E: wrong number of array subscripts
--> DETAIL: Low bound array has different size than dimensions array.
SELECT array_fill(1, array[3, 3], array[1, 1, 1]);
--> ERROR 2202E: wrong number of array subscripts
--> DETAIL: Low bound array has different size than dimensions array.
SELECT array_fill(1, array[1, 2, NULL]);
--> ERROR 22004: dimension values cannot be null
SELECT array_fill(1, array[[1, 2], [3, 4]]);
--> ERROR 2202E: wrong number of array subscripts
--> DETAIL: Dimension array must be one dimensional.
SELECT array_fill(1, array[-1]);
--> ERROR 54000: array size exceeds the maximum allowed (134217727)
SELECT array_fill(NULL, array[1]);
--> ERROR 42804: could not determine polymorphic type because input has type unknown
SELECT trim_array('{1,2,3,4,5,6}'::int[], 2), trim_array('{1,2}'::int[], 0), trim_array('[5:8]={1,2,3,4}'::int[], 1), trim_array('{{1,10},{2,20}}'::int[], 1), trim_array('{1,2}'::int[], 2);
--> trim_array | trim_array | trim_array | trim_array | trim_array
--> {1,2,3,4} | {1,2} | {1,2,3} | {{1,10}} | {}
SELECT trim_array(ARRAY[1, 2, 3], -1);
--> ERROR 2202E: number of elements to trim must be between 0 and 3
SELECT trim_array(ARRAY[1, 2, 3], 10);
--> ERROR 2202E: number of elements to trim must be between 0 and 3
SELECT trim_array(ARRAY[]::int[], 1);
--> ERROR 2202E: number of elements to trim must be between 0 and 0
SELECT * FROM unnest(array[1, 2, 3]), unnest(array[[4, 5], [6, 7]]) u(x) WHERE x > 6;
--> unnest | x
--> 1 | 7
--> 2 | 7
--> 3 | 7
SELECT * FROM unnest(array[1, 2], array['a', 'b', 'c'], array[true]) AS t(a, b, c);
--> a | b | c
--> 1 | a | t
--> 2 | b | NULL
--> NULL | c | NULL
SELECT unnest(array[1, 2], array[3]);
--> ERROR 42883 at 8: function unnest(integer[], integer[]) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT unnest(NULL::int[]), unnest('{}'::text[]);
--> unnest | unnest
SELECT unnest(array[1, 2]) AS a, unnest(array['x', 'y', 'z']) AS b;
--> a | b
--> 1 | x
--> 2 | y
--> NULL | z
SELECT unnest('{1,2}');
--> ERROR 42725 at 8: function unnest(unknown) is not unique
--> HINT: Could not choose a best candidate function. You might need to add explicit type casts.
SELECT generate_subscripts('{{1,2},{3,4},{5,6}}'::int[], 1) s, generate_subscripts('{{1,2},{3,4}}'::int[], 2, true) r;
--> s | r
--> 1 | 2
--> 2 | 1
--> 3 | NULL
SELECT generate_subscripts('{1}'::int[], 5);
--> generate_subscripts
-- Any and all.
SELECT 33 = ANY ('{1,2,3}'), 33 = ANY ('{1,2,33}'), 33 = ALL ('{1,2,33}'), 33 >= ALL ('{1,2,33}'), 33 = ANY (NULL::int[]), 33 = ANY ('{1,null,3}'), 33 = ANY ('{1,null,33}'), 33 = ALL ('{33,null,33}'), 33 = ALL ('{}'::int[]), 33 = ANY ('{}'::int[]), NULL::int = ANY ('{1,2,3}'), NULL::int = ANY ('{}'::int[]), NULL::int = ALL ('{}'::int[]), 2.0 = ANY (ARRAY[1, 2]), 'a' = ANY ('{a,b}'::varchar[]);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> f | t | f | t | NULL | NULL | t | NULL | t | f | NULL | f | t | t | t
SELECT 33 * ANY ('{1,2,3}');
--> ERROR 42809 at 11: op ANY/ALL (array) requires operator to yield boolean
SELECT 33 * ANY (44);
--> ERROR 42809 at 11: op ANY/ALL (array) requires array on right side
SELECT 33 = ANY (44);
--> ERROR 42809 at 11: op ANY/ALL (array) requires array on right side
SELECT 33 = ANY ('abc');
--> ERROR 22P02 at 18: malformed array literal: "abc"
--> DETAIL: Array value must start with "{" or dimension information.
SELECT 1 = ANY (ARRAY['a']);
--> ERROR 42883 at 10: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 1 IN (1, 'x');
--> ERROR 22P02 at 17: invalid input syntax for type integer: "x"
SELECT 1 IN (1, NULL), 3 NOT IN (1, NULL), NULL IN (1), 1 IN (SELECT 1 WHERE false), '5' IN (1, 5), 1.5 IN (1, 1.5);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | NULL | NULL | f | t | t
SELECT ARRAY[1, 2] && ARRAY[2, 3], ARRAY[1, 2] @> ARRAY[2], ARRAY[1, 2] <@ ARRAY[2, 3, 1], ARRAY[1, NULL] @> ARRAY[NULL::int], ARRAY[]::int[] <@ ARRAY[1], ARRAY[]::int[] && ARRAY[1], ARRAY[1, 1] <@ ARRAY[1], ARRAY[[1, 2], [3, 4]] @> ARRAY[4];
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | f | t | f | t | t
SELECT ARRAY[1, 2] && ARRAY['a'];
--> ERROR 42883 at 20: operator does not exist: integer[] && text[]
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT ARRAY[(1, 'a'), (2, 'b')], ARRAY[ROW(1, 2)] = ARRAY[ROW(1, 2)], ARRAY[row(1, 2), row(3, NULL)]::text;
--> array | ?column? | array
--> {"(1,a)","(2,b)"} | t | {"(1,2)","(3,)"}
-- Aggregates, sorting, grouping.
SELECT array_agg(x ORDER BY x DESC), array_agg(DISTINCT x), array_agg(x) FILTER (WHERE x > 5), array_agg(ARRAY[x, 1] ORDER BY x) FROM (VALUES (1), (3), (NULL), (1)) v(x);
--> array_agg | array_agg | array_agg | array_agg
--> {NULL,3,1,1} | {1,3,NULL} | NULL | {{1,1},{1,1},{3,1},{NULL,1}}
SELECT array_agg(a) FROM (VALUES (ARRAY[1]), (ARRAY[1, 2])) v(a);
--> ERROR 2202E: cannot accumulate arrays of different dimensionality
SELECT array_agg('{}'::int[]) FROM generate_series(1, 2);
--> ERROR 2202E: cannot accumulate empty arrays
SELECT array_agg(NULL::int[]) FROM generate_series(1, 2);
--> ERROR 22004: cannot accumulate null arrays
SELECT array(SELECT x FROM generate_series(1, 3) x ORDER BY 1 DESC), array(SELECT 1 WHERE false), array(SELECT ARRAY[x, x] FROM generate_series(1, 2) x), array(SELECT 'a'::char(2));
--> array | array | array | array
--> {3,2,1} | {} | {{1,1},{2,2}} | {"a "}
SELECT array(SELECT 1, 2);
--> ERROR 42601 at 8: subquery must return only one column
SELECT array(SELECT NULL);
--> array
--> {NULL}
SELECT a, count(*) FROM (VALUES (ARRAY[1, 2]), (ARRAY[1, 2]), (ARRAY[NULL::int]), ('{}'), (NULL), ('[0:1]={1,2}')) v(a) GROUP BY a ORDER BY a;
--> a | count
--> {} | 1
--> [0:1]={1,2} | 1
--> {1,2} | 2
--> {NULL} | 1
--> NULL | 1
SELECT DISTINCT a FROM (VALUES ('{b,a}'::text[]), ('{a}'), ('{a,NULL}')) v(a) ORDER BY a DESC;
--> a
--> {b,a}
--> {a,NULL}
--> {a}
SELECT min(a), max(a) FROM (VALUES ('{b,a}'::text[]), ('{a}'), ('{a,NULL}')) v(a);
--> min | max
--> {a} | {b,a}
CREATE TABLE arr_keys (k int[] PRIMARY KEY, v text[] UNIQUE);
--> CREATE TABLE
INSERT INTO arr_keys VALUES ('{1,2}', '{a}'), ('{1}', '{b}'), ('{}', '{}'), ('{NULL}', '{NULL}');
--> INSERT 0 4
INSERT INTO arr_keys VALUES ('{1,2}', '{z}');
--> ERROR 23505: duplicate key value violates unique constraint "arr_keys_pkey"
--> DETAIL: Key (k)=({1,2}) already exists.
--> SCHEMA: public
--> TABLE: arr_keys
--> CONSTRAINT: arr_keys_pkey
INSERT INTO arr_keys VALUES ('{5}', '{"b"}');
--> ERROR 23505: duplicate key value violates unique constraint "arr_keys_v_key"
--> DETAIL: Key (v)=({b}) already exists.
--> SCHEMA: public
--> TABLE: arr_keys
--> CONSTRAINT: arr_keys_v_key
SELECT * FROM arr_keys ORDER BY k;
--> k | v
--> {} | {}
--> {1} | {b}
--> {1,2} | {a}
--> {NULL} | {NULL}
SELECT * FROM arr_keys WHERE k > '{1}' ORDER BY v;
--> k | v
--> {1,2} | {a}
--> {NULL} | {NULL}
SELECT ARRAY[1,2,3]::text, ARRAY[1,2,3]::text::int[], ARRAY['1', '2']::int[], ARRAY[1.7]::int[], ARRAY['x']::int[];
--> ERROR 22P02 at 104: invalid input syntax for type integer: "x"
SELECT '{1,2}'::int2vector, '1 2'::int2vector, ('1 2'::int2vector)[0], '1 2'::oidvector::oid[], '3 4'::int2vector = '3 4'::int2vector;
--> ERROR 22P02 at 8: invalid input syntax for type smallint: "{1,2}"
SELECT string_to_array('1,2,3', ',')::int[], (string_to_array('a b c', ' '))[2:], array_to_string(ARRAY[[1, 2], [3, NULL]], '-', 'x'), array_to_json(ARRAY[[1, 2]]), to_json(ARRAY['a', NULL]);
--> string_to_array | string_to_array | array_to_string | array_to_json | to_json
--> {1,2,3} | {b,c} | 1-2-3-x | [[1,2]] | ["a",null]
SELECT (ARRAY[1, 2, 3])[2:][1], (ARRAY[1, 2, 3])[1::int8], (ARRAY[1, 2, 3])['2'], (ARRAY[1, 2, 3])[1.7];
--> array | array | array | array
--> {} | 1 | 2 | 2
SELECT (ARRAY[1, 2, 3])['x'];
--> ERROR 22P02 at 25: invalid input syntax for type integer: "x"
SELECT (ARRAY[1, 2, 3])[true];
--> ERROR 42804 at 25: array subscript must have type integer
SELECT (ARRAY[1, 2, 3])[1][2][3][4][5][6][7];
--> ERROR 54000: number of array dimensions (7) exceeds the maximum allowed (6)
SELECT array_ndims(5);
--> ERROR 42883 at 8: function array_ndims(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT array_length('a', 1);
--> ERROR 42804: could not determine polymorphic type because input has type unknown
SELECT array_agg(1, 2);
--> ERROR 42883 at 8: function array_agg(integer, integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.

-- The upper bound must fit in an integer.
SELECT array_fill(1, ARRAY[2], ARRAY[2147483645]);
--> array_fill
--> [2147483645:2147483646]={1,1}
SELECT array_fill(1, ARRAY[2], ARRAY[2147483646]);
--> ERROR 54000: array lower bound is too large: 2147483646
SELECT array_fill(1, ARRAY[1, 2], ARRAY[1, 2147483647]);
--> ERROR 54000: array lower bound is too large: 2147483647
SELECT '[2147483646:2147483647]={1,2}'::int[];
--> ERROR 54000 at 8: array upper bound is too large: 2147483647
SELECT literal, detail FROM unnest(ARRAY['{{1},2}', '{{},1}', '{1,{}}', '{{1},}', '{{1},,{2}}', '{{1}{2}}', '{{1}\2}',
    '{"a"{}', '{"a"\b}', '{"a""b"}', '{a"b}']) literal, pg_input_error_info(literal, 'text[]');
--> literal | detail
--> {{1},2} | Multidimensional arrays must have sub-arrays with matching dimensions.
--> {{},1} | Multidimensional arrays must have sub-arrays with matching dimensions.
--> {1,{}} | Multidimensional arrays must have sub-arrays with matching dimensions.
--> {{1},} | Unexpected "}" character.
--> {{1},,{2}} | Unexpected "," character.
--> {{1}{2}} | Unexpected "{" character.
--> {{1}\2} | Unexpected array element.
--> {"a"{} | Unexpected "{" character.
--> {"a"\b} | Incorrectly quoted array element.
--> {"a""b"} | Incorrectly quoted array element.
--> {a"b} | Incorrectly quoted array element.
