-- Ranges and multiranges.
SELECT ''::int4range;
--> ERROR 22P02 at 8: malformed range literal: ""
--> DETAIL: Missing left parenthesis or bracket.
SELECT '-[a,z)'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "-[a,z)"
--> DETAIL: Missing left parenthesis or bracket.
SELECT '[1,2) - bad'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "[1,2) - bad"
--> DETAIL: Junk after right parenthesis or bracket.
SELECT '(",1)'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "(",1)"
--> DETAIL: Unexpected end of input.
SELECT '[1;2]'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "[1;2]"
--> DETAIL: Missing comma after lower bound.
SELECT '[1,2,3]'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "[1,2,3]"
--> DETAIL: Too many commas.
SELECT 'empty x'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "empty x"
--> DETAIL: Junk after "empty" key word.
SELECT '[2,1]'::int4range;
--> ERROR 22000 at 8: range lower bound must be less than or equal to range upper bound
SELECT '[a,1]'::int4range;
--> ERROR 22P02 at 8: invalid input syntax for type integer: "a"
SELECT '  empty  '::int4range, ' ( empty, 2 )'::numrange;
--> ERROR 22P02 at 32: invalid input syntax for type numeric: " empty"
SELECT ' EMPTY '::int4range, ' [ 1 , 5 ] '::int4range, '(1,5)'::int4range, '(1,2)'::int4range, '(,)'::int4range, '[,5]'::int8range, '["2020-01-01",2020-02-01]'::daterange, '[1,1)'::numrange, '[1.50,2.0]'::numrange;
--> int4range | int4range | int4range | int4range | int4range | int8range | daterange | numrange | numrange
--> empty | [1,6) | [2,5) | empty | (,) | (,6) | [2020-01-01,2020-02-02) | empty | [1.50,2.0]
SELECT '[2020-01-01 10:00,)'::tsrange, '[2020-01-01 10:00+02,infinity]'::tstzrange, '(2020-01-01,2020-01-02]'::daterange, '[2147483647,2147483647]'::int4range;
--> ERROR 22003 at 123: integer out of range
SELECT '[-infinity,infinity]'::daterange, '[2020-01-01,infinity)'::daterange, daterange('2000-01-10', '2000-01-20', '[]');
--> daterange | daterange | daterange
--> [-infinity,infinity] | [2020-01-01,infinity) | [2000-01-10,2000-01-21)
SELECT int4range(1, 10), int4range(1, 10, '[]'), int4range(NULL, 10, '()'), numrange(1.1, 2.2, '(]'), int8range(5, NULL), int4range(3, 3);
--> int4range | int4range | int4range | numrange | int8range | int4range
--> [1,10) | [1,11) | (,10) | (1.1,2.2] | [5,) | empty
SELECT int4range(1, 2, '[x');
--> ERROR 42601: invalid range bound flags
--> HINT: Valid values are "[]", "[)", "(]", and "()".
SELECT int4range(1, 2, NULL);
--> ERROR 22000: range constructor flags argument must not be null
SELECT int4range(3, 1);
--> ERROR 22000: range lower bound must be less than or equal to range upper bound
CREATE TABLE spans (id int PRIMARY KEY, r numrange);
--> CREATE TABLE
INSERT INTO spans VALUES (1, '[,)'), (2, '[3,]'), (3, '[, 5)'), (4, numrange(1.1, 2.2)), (5, 'empty'), (6, numrange(1.7, 1.7, '[]')), (7, NULL);
--> INSERT 0 7
SELECT id, r, isempty(r), lower(r), upper(r), lower_inc(r), upper_inc(r), lower_inf(r), upper_inf(r) FROM spans ORDER BY r, id;
--> id | r | isempty | lower | upper | lower_inc | upper_inc | lower_inf | upper_inf
--> 5 | empty | t | NULL | NULL | f | f | f | f
--> 3 | (,5) | f | NULL | 5 | f | f | t | f
--> 1 | (,) | f | NULL | NULL | f | f | t | t
--> 4 | [1.1,2.2) | f | 1.1 | 2.2 | t | f | f | f
--> 6 | [1.7,1.7] | f | 1.7 | 1.7 | t | t | f | f
--> 2 | [3,) | f | 3 | NULL | t | f | f | t
--> 7 | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT id FROM spans WHERE r @> 4.9 ORDER BY id;
--> id
--> 1
--> 2
--> 3
SELECT id FROM spans WHERE 1.7 <@ r ORDER BY id;
--> id
--> 1
--> 3
--> 4
--> 6
SELECT a.id, b.id, a.r = b.r AS eq, a.r < b.r AS lt, a.r @> b.r AS has, a.r <@ b.r AS within, a.r && b.r AS ov, a.r << b.r AS bf, a.r >> b.r AS af, a.r &< b.r AS nl, a.r &> b.r AS nr, a.r -|- b.r AS ad, a.r * b.r AS common
  FROM spans a, spans b WHERE a.id < 7 AND b.id < 7 ORDER BY a.id, b.id;
--> id | id | eq | lt | has | within | ov | bf | af | nl | nr | ad | common
--> 1 | 1 | t | f | t | t | t | f | f | t | t | f | (,)
--> 1 | 2 | f | t | t | f | t | f | f | t | f | f | [3,)
--> 1 | 3 | f | f | t | f | t | f | f | f | t | f | (,5)
--> 1 | 4 | f | t | t | f | t | f | f | f | f | f | [1.1,2.2)
--> 1 | 5 | f | f | t | f | f | f | f | f | f | f | empty
--> 1 | 6 | f | t | t | f | t | f | f | f | f | f | [1.7,1.7]
--> 2 | 1 | f | f | f | t | t | f | f | t | t | f | [3,)
--> 2 | 2 | t | f | t | t | t | f | f | t | t | f | [3,)
--> 2 | 3 | f | f | f | f | t | f | f | f | t | f | [3,5)
--> 2 | 4 | f | f | f | f | f | f | t | f | t | f | empty
--> 2 | 5 | f | f | t | f | f | f | f | f | f | f | empty
--> 2 | 6 | f | f | f | f | f | f | t | f | t | f | empty
--> 3 | 1 | f | t | f | t | t | f | f | t | t | f | (,5)
--> 3 | 2 | f | t | f | f | t | f | f | t | f | f | [3,5)
--> 3 | 3 | t | f | t | t | t | f | f | t | t | f | (,5)
--> 3 | 4 | f | t | t | f | t | f | f | f | f | f | [1.1,2.2)
--> 3 | 5 | f | f | t | f | f | f | f | f | f | f | empty
--> 3 | 6 | f | t | t | f | t | f | f | f | f | f | [1.7,1.7]
--> 4 | 1 | f | f | f | t | t | f | f | t | t | f | [1.1,2.2)
--> 4 | 2 | f | t | f | f | f | t | f | t | f | f | empty
--> 4 | 3 | f | f | f | t | t | f | f | t | t | f | [1.1,2.2)
--> 4 | 4 | t | f | t | t | t | f | f | t | t | f | [1.1,2.2)
--> 4 | 5 | f | f | t | f | f | f | f | f | f | f | empty
--> 4 | 6 | f | t | t | f | t | f | f | f | f | f | [1.7,1.7]
--> 5 | 1 | f | t | f | t | f | f | f | f | f | f | empty
--> 5 | 2 | f | t | f | t | f | f | f | f | f | f | empty
--> 5 | 3 | f | t | f | t | f | f | f | f | f | f | empty
--> 5 | 4 | f | t | f | t | f | f | f | f | f | f | empty
--> 5 | 5 | t | f | t | t | f | f | f | f | f | f | empty
--> 5 | 6 | f | t | f | t | f | f | f | f | f | f | empty
--> 6 | 1 | f | f | f | t | t | f | f | t | t | f | [1.7,1.7]
--> 6 | 2 | f | t | f | f | f | t | f | t | f | f | empty
--> 6 | 3 | f | f | f | t | t | f | f | t | t | f | [1.7,1.7]
--> 6 | 4 | f | f | f | t | t | f | f | t | t | f | [1.7,1.7]
--> 6 | 5 | f | f | t | f | f | f | f | f | f | f | empty
--> 6 | 6 | t | f | t | t | t | f | f | t | t | f | [1.7,1.7]
SELECT numrange(1, 2) -|- numrange(2, 3), numrange(1, 2, '[]') -|- numrange(2, 3), int4range(1, 2, '[]') -|- int4range(3, 4), numrange(1, 2) + numrange(2, 3), numrange(1, 3) - numrange(2, 5), numrange(1, 5) - numrange(0, 2, '[]');
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | t | [1,3) | [1,2) | (2,5)
SELECT numrange(1, 2) + numrange(3, 4);
--> ERROR 22000: result of range union would not be contiguous
SELECT numrange(1, 5) - numrange(2, 3);
--> ERROR 22000: result of range difference would not be contiguous
SELECT range_merge(numrange(1, 2), numrange(7, 9)), '[1,5)'::int4range @> 3, '[1,5)'::int4range @> '[2,3)';
--> range_merge | ?column? | ?column?
--> [1,9) | t | t
SELECT '[1,5)'::int4range @> 3::bigint;
--> ERROR 42883 at 27: operator does not exist: int4range @> bigint
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT '[1,5)'::int4range && '[1,5)'::int8range;
--> ERROR 42883 at 27: operator does not exist: int4range && int8range
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT '[a,b]'::text = '[a,b]', pg_typeof(int4range(1, 2)), ARRAY[int4range(1, 2), 'empty'], '{"[1,2)",empty}'::int4range[];
--> ?column? | pg_typeof | array | int4range
--> t | int4range | {"[1,2)",empty} | {"[1,2)",empty}
SELECT lower('ABC'), upper(numrange(1, 2)), lower(int4range(1, 2)) + 1;
--> lower | upper | ?column?
--> abc | 2 | 2
CREATE INDEX spans_r ON spans (r);
--> CREATE INDEX
CREATE TABLE unique_spans (r int4range PRIMARY KEY, d daterange UNIQUE);
--> CREATE TABLE
INSERT INTO unique_spans VALUES ('[1,5]', NULL), ('empty', '[2020-01-01,2020-01-03]'), ('(,3)', NULL), ('(3,)', NULL), ('[1,3]', '(,)');
--> INSERT 0 5
INSERT INTO unique_spans VALUES ('[1,6)', NULL);
--> ERROR 23505: duplicate key value violates unique constraint "unique_spans_pkey"
--> DETAIL: Key (r)=([1,6)) already exists.
SELECT * FROM unique_spans ORDER BY r DESC;
--> r | d
--> [4,) | NULL
--> [1,6) | NULL
--> [1,4) | (,)
--> (,3) | NULL
--> empty | [2020-01-01,2020-01-04)
SELECT * FROM unique_spans WHERE r = '[1,4)';
--> r | d
--> [1,4) | (,)
SELECT r, count(*) FROM (VALUES (numrange(1.0, 2)), (numrange(1, 2.00)), ('empty')) v (r) GROUP BY r ORDER BY r;
--> r | count
--> empty | 1
--> [1.0,2) | 2
\d unique_spans
-->              Table "public.unique_spans"
-->  Column |   Type    | Collation | Nullable | Default
--> --------+-----------+-----------+----------+---------
-->  r      | int4range |           | not null |
-->  d      | daterange |           |          |
--> Indexes:
-->     "unique_spans_pkey" PRIMARY KEY, btree (r)
-->     "unique_spans_d_key" UNIQUE CONSTRAINT, btree (d)
SELECT ''::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: ""
--> DETAIL: Missing left brace.
SELECT '{,}'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{,}"
--> DETAIL: Expected range start.
SELECT '{[1,2), 3}'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2), 3}"
--> DETAIL: Expected range start.
SELECT '{[1,2)'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2)"
--> DETAIL: Unexpected end of input.
SELECT '{[1,2)[3,4)}'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2)[3,4)}"
--> DETAIL: Expected comma or end of multirange.
SELECT '{[1,2)} x'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2)} x"
--> DETAIL: Junk after closing right brace.
SELECT '{}'::int4multirange, '{ empty , [5,6], [1,3), [3,4] }'::int4multirange, '{(,5),(7,)}'::nummultirange, '{["2020-01-01",2020-02-01]}'::datemultirange;
--> int4multirange | int4multirange | nummultirange | datemultirange
--> {} | {[1,7)} | {(,5),(7,)} | {[2020-01-01,2020-02-02)}
SELECT int4multirange(), int4multirange(int4range(1, 2)), int4multirange(int4range(5, 7), int4range(1, 2), int4range(6, 9)), multirange(numrange(1, 2)), int4range(1, 2)::int4multirange, nummultirange(VARIADIC ARRAY[numrange(1, 2), numrange(4, 5)]);
--> int4multirange | int4multirange | int4multirange | multirange | int4range | nummultirange
--> {} | {[1,2)} | {[1,2),[5,9)} | {[1,2)} | {[1,2)} | {[1,2),[4,5)}
SELECT int4multirange(int4range(1, 2), NULL);
--> ERROR 22004: multirange values cannot contain null members
SELECT lower(m), upper(m), isempty(m), lower_inc(m), upper_inc(m), lower_inf(m), upper_inf(m), range_merge(m) FROM (VALUES ('{[1,2),[5,)}'::int4multirange), ('{}')) v (m);
--> lower | upper | isempty | lower_inc | upper_inc | lower_inf | upper_inf | range_merge
--> 1 | NULL | f | t | f | f | t | [1,)
--> NULL | NULL | t | f | f | f | f | empty
SELECT unnest('{[1,2),[5,7)}'::int4multirange);
--> unnest
--> [1,2)
--> [5,7)
SELECT m, m @> 3, m @> int4range(2, 4), m && int4range(3, 5), m + '{[2,6)}', m - '{[2,6)}', m * '{[2,8)}', m << int4range(20, 21), m -|- int4range(9, 12), 3 <@ m, int4range(1, 9) @> m, m <@ int4range(1, 9) FROM (VALUES ('{[1,4),[7,9)}'::int4multirange)) v (m);
--> m | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> {[1,4),[7,9)} | t | t | t | {[1,6),[7,9)} | {[1,2),[7,9)} | {[2,4),[7,8)} | t | t | t | t | t
SELECT range_agg(r), range_intersect_agg(r) FROM (VALUES (int4range(1, 5)), (NULL), (int4range(3, 9)), (int4range(20, 21))) v (r);
--> range_agg | range_intersect_agg
--> {[1,9),[20,21)} | empty
SELECT range_agg(r), range_intersect_agg(r), min(lower(r)) FROM spans WHERE id IN (3, 4);
--> range_agg | range_intersect_agg | min
--> {(,5)} | [1.1,2.2) | 1.1
SELECT m FROM (VALUES ('{[1,4),[7,9)}'::int4multirange), ('{}'), ('{[1,4)}'), ('{[0,1)}')) v (m) ORDER BY m;
--> m
--> {}
--> {[0,1)}
--> {[1,4)}
--> {[1,4),[7,9)}
CREATE TABLE several (m int4multirange PRIMARY KEY);
--> CREATE TABLE
INSERT INTO several VALUES ('{[1,4),[7,9)}'), ('{}'), ('{[1,4)}'), ('{[0,1),(4,)}');
--> INSERT 0 4
SELECT * FROM several ORDER BY m DESC;
--> m
--> {[1,4),[7,9)}
--> {[1,4)}
--> {[0,1),[5,)}
--> {}
SELECT typname, typtype, typcategory FROM pg_type WHERE typtype IN ('r', 'm') ORDER BY oid;
--> typname | typtype | typcategory
--> int4range | r | R
--> numrange | r | R
--> tsrange | r | R
--> tstzrange | r | R
--> daterange | r | R
--> int8range | r | R
--> int4multirange | m | R
--> nummultirange | m | R
--> tsmultirange | m | R
--> tstzmultirange | m | R
--> datemultirange | m | R
--> int8multirange | m | R
SELECT rngtypid::regtype, rngsubtype::regtype, rngmultitypid::regtype FROM pg_range ORDER BY rngtypid;
--> rngtypid | rngsubtype | rngmultitypid
--> int4range | integer | int4multirange
--> numrange | numeric | nummultirange
--> tsrange | timestamp without time zone | tsmultirange
--> tstzrange | timestamp with time zone | tstzmultirange
--> daterange | date | datemultirange
--> int8range | bigint | int8multirange
