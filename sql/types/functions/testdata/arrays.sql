SELECT ARRAY[1, 2, 3], ARRAY[[1, 2], [3, 4]], ARRAY['a', NULL, 'b c', 'd"e', '', 'NULL', '{x}'], ARRAY[]::int[], '{1,2,3}'::int[], '{{1,2},{3,4}}'::int[], '{}'::text[], '[0:2]={1,2,3}'::int[], '{ a , "b,c" , null }'::text[];
--> array | array | array | array | int4 | int4 | text | int4 | text
--> {1,2,3} | {{1,2},{3,4}} | {a,NULL,"b c","d\"e","","NULL","{x}"} | {} | {1,2,3} | {{1,2},{3,4}} | {} | [0:2]={1,2,3} | {a,"b,c",NULL}
SELECT ARRAY[];
--> ERROR 42P18 at 8: cannot determine type of empty array
--> HINT: Explicitly cast to the desired type, for example ARRAY[]::integer[].
SELECT ARRAY[1, 'x'];
--> ERROR 22P02 at 17: invalid input syntax for type integer: "x"
SELECT ARRAY[1, true];
--> ERROR 42804 at 17: ARRAY types integer and boolean cannot be matched
SELECT ARRAY[1, 2.5], pg_typeof(ARRAY[1, 2.5]), pg_typeof(ARRAY[NULL]), pg_typeof(ARRAY['a']), pg_typeof('{}'::varchar(3)[]);
--> array | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> {1,2.5} | numeric[] | text[] | text[] | character varying[]
SELECT ARRAY[[1], [2, 3]];
--> ERROR 2202E: multidimensional arrays must have array expressions with matching dimensions
SELECT '{1,2'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{1,2"
--> DETAIL: Unexpected end of input.
SELECT '1,2'::int[];
--> ERROR 22P02 at 8: malformed array literal: "1,2"
--> DETAIL: Array value must start with "{" or dimension information.
SELECT '{1,a}'::int[];
--> ERROR 22P02 at 8: invalid input syntax for type integer: "a"
SELECT '{{1,2},{3}}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{{1,2},{3}}"
--> DETAIL: Multidimensional arrays must have sub-arrays with matching dimensions.
SELECT '{1,,2}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{1,,2}"
--> DETAIL: Unexpected "," character.
SELECT '{1}x'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{1}x"
--> DETAIL: Junk after closing right brace.
SELECT '[2:1]={1}'::int[];
--> ERROR 2202E at 8: upper bound cannot be less than lower bound
SELECT (ARRAY[1, 2, 3])[1], (ARRAY[1, 2, 3])[4], (ARRAY[1, 2, 3])[NULL], (ARRAY[[1, 2], [3, 4]])[2][1], (ARRAY[[1, 2], [3, 4]])[1], (ARRAY[1, 2, 3])[2:], (ARRAY[1, 2, 3])[:2], (ARRAY[1, 2, 3, 4])[2:3], (ARRAY[[1, 2], [3, 4]])[1:2][1:1], (ARRAY[1, 2])[3:4];
--> array | array | array | array | array | array | array | array | array | array
--> 1 | NULL | NULL | 3 | NULL | {2,3} | {1,2} | {2,3} | {{1},{3}} | {}
SELECT (1)[1];
--> ERROR 42804 at 9: cannot subscript type integer because it does not support subscripting
SELECT (ARRAY[1])['a'];
--> ERROR 22P02 at 19: invalid input syntax for type integer: "a"
SELECT ARRAY[1, 2] || 3, 0 || ARRAY[1, 2], ARRAY[1] || ARRAY[2, 3], ARRAY[1] || NULL, NULL || ARRAY[1], ARRAY[1, 2] || '{3}', ARRAY[[1, 2]] || ARRAY[3, 4], '{1}'::int[] || '{}';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> {1,2,3} | {0,1,2} | {1,2,3} | {1} | {1} | {1,2,3} | {{1,2},{3,4}} | {1}
SELECT ARRAY[1] || 'x';
--> ERROR 22P02 at 20: malformed array literal: "x"
--> DETAIL: Array value must start with "{" or dimension information.
SELECT ARRAY[1] || 2.5;
--> ?column?
--> {1,2.5}
SELECT ARRAY[1] || ARRAY['a'];
--> ERROR 42883 at 17: operator does not exist: integer[] || text[]
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT ARRAY[1, 2] = ARRAY[1, 2], ARRAY[1, 2] < ARRAY[1, 3], ARRAY[1] < ARRAY[1, 0], ARRAY[1, NULL] = ARRAY[1, NULL], ARRAY[1, 2] @> ARRAY[1], ARRAY[1] <@ ARRAY[1, 2], ARRAY[1, 2] && ARRAY[2, 3], ARRAY[NULL]::int[] @> ARRAY[NULL]::int[], '{}'::int[] <@ ARRAY[1];
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t | t | t | f | t
SELECT ARRAY[1] = ARRAY['a'];
--> ERROR 42883 at 17: operator does not exist: integer[] = text[]
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT ARRAY[1] = ARRAY[1.0];
--> ERROR 42883 at 17: operator does not exist: integer[] = numeric[]
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT array_length(ARRAY[1, 2], 1), array_length(ARRAY[1, 2], 2), array_length('{}'::int[], 1), cardinality(ARRAY[[1, 2], [3, 4]]), cardinality('{}'::int[]), array_ndims(ARRAY[[1]]), array_dims('[2:3]={1,2}'::int[]), array_upper(ARRAY[1, 2], 1), array_lower('[0:1]={1,2}'::int[], 1);
--> array_length | array_length | array_length | cardinality | cardinality | array_ndims | array_dims | array_upper | array_lower
--> 2 | NULL | NULL | 4 | 0 | 2 | [2:3] | 2 | 0
SELECT array_append(ARRAY[1], 2), array_prepend(0, ARRAY[1]), array_cat(ARRAY[1], ARRAY[2]), array_append(NULL::int[], 1), array_remove(ARRAY[1, 2, 1], 1), array_remove(ARRAY[1, NULL], NULL), array_replace(ARRAY[1, 2], 2, 9), array_position(ARRAY['a', 'b'], 'b'), array_position(ARRAY[1], 5), array_positions(ARRAY[1, 2, 1], 1), array_fill(7, ARRAY[2, 2]), array_fill(0, ARRAY[2], ARRAY[5]), trim_array(ARRAY[1, 2, 3], 2), array_to_string(ARRAY[1, NULL, 3], '-', 'x');
--> array_append | array_prepend | array_cat | array_append | array_remove | array_remove | array_replace | array_position | array_position | array_positions | array_fill | array_fill | trim_array | array_to_string
--> {1,2} | {0,1} | {1,2} | {1} | {2} | {1} | {1,9} | 2 | NULL | {1,3} | {{7,7},{7,7}} | [5:6]={0,0} | {1} | 1-x-3
SELECT array_position(ARRAY[[1]], 1);
--> ERROR 0A000: searching for elements in multidimensional arrays is not supported
SELECT trim_array(ARRAY[1], 5);
--> ERROR 2202E: number of elements to trim must be between 0 and 1
SELECT array_fill(1, ARRAY[NULL]::int[]);
--> ERROR 22004: dimension values cannot be null
SELECT array_append(ARRAY[1], 'x'::text);
--> ERROR 42883 at 8: function array_append(integer[], text) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT unnest(ARRAY[1, 2]), unnest(ARRAY['a', 'b', 'c']);
--> unnest | unnest
--> 1 | a
--> 2 | b
--> NULL | c
SELECT unnest(ARRAY[[1, 2], [3, 4]]);
--> unnest
--> 1
--> 2
--> 3
--> 4
SELECT * FROM unnest(ARRAY[1, 2]) WITH ORDINALITY AS t(v, n), unnest(ARRAY['x']) AS u;
--> v | n | u
--> 1 | 1 | x
--> 2 | 2 | x
SELECT * FROM unnest(ARRAY[1, 2], ARRAY['a']) AS t(a, b);
--> a | b
--> 1 | a
--> 2 | NULL
SELECT 1 = ANY(ARRAY[1, 2]), 3 = ANY(ARRAY[1, NULL]), 3 <> ALL(ARRAY[1, 2]), 'a' = ANY('{a,b}'), NULL = ANY(ARRAY[1]), 1 = ANY(NULL::int[]), 1 = ALL('{}'::int[]), 2 > ANY(ARRAY[[1], [2]]);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | NULL | t | t | NULL | NULL | t | t
SELECT 1 = ANY(ARRAY['a']);
--> ERROR 42883 at 10: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 1 = ANY('{a}');
--> ERROR 22P02 at 16: invalid input syntax for type integer: "a"
CREATE TABLE arr (id int PRIMARY KEY, i int[], t text[], n numeric(4,1)[], m int[][], f int ARRAY, g varchar(3)[3]);
--> CREATE TABLE
\d arr
-->                         Table "public.arr"
-->  Column |          Type          | Collation | Nullable | Default
--> --------+------------------------+-----------+----------+---------
-->  id     | integer                |           | not null |
-->  i      | integer[]              |           |          |
-->  t      | text[]                 |           |          |
-->  n      | numeric(4,1)[]         |           |          |
-->  m      | integer[]              |           |          |
-->  f      | integer[]              |           |          |
-->  g      | character varying(3)[] |           |          |
--> Indexes:
-->     "arr_pkey" PRIMARY KEY, btree (id)
INSERT INTO arr VALUES (1, '{1,2,3}', ARRAY['a', 'b'], '{1.25,2}', '{{1,2},{3,4}}', NULL, '{abc}'), (2, ARRAY[]::int[], '{}', NULL, ARRAY[1], '{1}', ARRAY['x']);
--> INSERT 0 2
INSERT INTO arr (id, g) VALUES (3, '{abcd}');
--> ERROR 22001: value too long for type character varying(3)
INSERT INTO arr (id, i) VALUES (3, '{x}');
--> ERROR 22P02 at 36: invalid input syntax for type integer: "x"
INSERT INTO arr (id, i) VALUES (3, ARRAY['x']);
--> ERROR 42804 at 36: column "i" is of type integer[] but expression is of type text[]
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO arr (id, i) VALUES (3, ARRAY['1', '2']);
--> ERROR 42804 at 36: column "i" is of type integer[] but expression is of type text[]
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO arr (id, i) VALUES (4, ARRAY[1.6, 2.4]);
--> INSERT 0 1
INSERT INTO arr (id, t) VALUES (5, ARRAY[1, 2]);
--> INSERT 0 1
SELECT * FROM arr ORDER BY id;
--> id | i | t | n | m | f | g
--> 1 | {1,2,3} | {a,b} | {1.3,2.0} | {{1,2},{3,4}} | NULL | {abc}
--> 2 | {} | {} | NULL | {1} | {1} | {x}
--> 4 | {2,2} | NULL | NULL | NULL | NULL | NULL
--> 5 | NULL | {1,2} | NULL | NULL | NULL | NULL
UPDATE arr SET i = i || 9, t = array_append(t, 'z') WHERE id = 2 RETURNING i, t;
--> i | t
--> {9} | {z}
--> UPDATE 1
SELECT id FROM arr WHERE 20 = ANY(i) OR i @> '{9}' ORDER BY id;
--> id
--> 2
SELECT id, unnest(t) FROM arr ORDER BY 1, 2;
--> id | unnest
--> 1 | a
--> 1 | b
--> 2 | z
--> 5 | 1
--> 5 | 2
SELECT i, count(*) FROM arr GROUP BY i ORDER BY i;
--> i | count
--> {1,2,3} | 1
--> {2,2} | 1
--> {9} | 1
--> NULL | 1
SELECT max(i), min(t) FROM arr;
--> max | min
--> {9} | {1,2}
SELECT array_agg(i) FROM arr WHERE id < 3;
--> ERROR 2202E: cannot accumulate arrays of different dimensionality
SELECT array_agg(id ORDER BY id DESC), array_agg(t ORDER BY id) FROM arr WHERE id IN (1);
--> array_agg | array_agg
--> {1} | {{a,b}}
SELECT array(SELECT id FROM arr ORDER BY id), array(SELECT i FROM arr WHERE i IS NOT NULL AND id = 4);
--> array | array
--> {1,2,4,5} | {{2,2}}
SELECT '{1,2}'::int[]::text, '{1,2}'::int[]::bigint[], '{1,2}'::text[]::int[], ARRAY[1, 2]::text[], '{t,f}'::bool[], ARRAY[1.234]::numeric(4,1)[];
--> text | int8 | int4 | array | bool | array
--> {1,2} | {1,2} | {1,2} | {1,2} | {t,f} | {1.2}
SELECT ARRAY['x']::int[];
--> ERROR 22P02 at 14: invalid input syntax for type integer: "x"
SELECT string_to_array('1,2', ',')::int[], array_to_json(ARRAY[1, 2]), ARRAY[date '2024-01-01'], ARRAY[ROW(1, 2)], ARRAY['{"a":1}'::jsonb], ARRAY['\x01'::bytea], ARRAY[interval '1 day'], ARRAY[1.5::float8];
--> string_to_array | array_to_json | array | array | array | array | array | array
--> {1,2} | [1,2] | {2024-01-01} | {"(1,2)"} | {"{\"a\": 1}"} | {"\\x01"} | {"1 day"} | {1.5}
SELECT generate_subscripts(ARRAY[5, 6], 1), i FROM arr WHERE id = 4;
--> generate_subscripts | i
--> 1 | {2,2}
--> 2 | {2,2}
SELECT array_agg(x) FILTER (WHERE x > 1) FROM unnest(ARRAY[1, 2, 3]) x;
--> array_agg
--> {2,3}
SELECT width_bucket(5, ARRAY[1, 3, 6]);
--> width_bucket
--> 2
