\set VERBOSITY verbose
SELECT ''::textrange;
--> ERROR 42704 at 12: type "textrange" does not exist
SELECT ''::int4range;
--> ERROR 22P02 at 8: malformed range literal: ""
--> DETAIL: Missing left parenthesis or bracket.
SELECT '-[a,z)'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "-[a,z)"
--> DETAIL: Missing left parenthesis or bracket.
SELECT '[1,9) - '::int4range;
--> ERROR 22P02 at 8: malformed range literal: "[1,9) - "
--> DETAIL: Junk after right parenthesis or bracket.
SELECT '(empty'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "(empty"
--> DETAIL: Unexpected end of input.
SELECT 'emptyx'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "emptyx"
--> DETAIL: Junk after "empty" key word.
SELECT '[,'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "[,"
--> DETAIL: Unexpected end of input.
SELECT '[1,2,3]'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "[1,2,3]"
--> DETAIL: Too many commas.
SELECT '[2,1]'::int4range;
--> ERROR 22000 at 8: range lower bound must be less than or equal to range upper bound
SELECT '[1'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "[1"
--> DETAIL: Unexpected end of input.
SELECT '1,2]'::int4range;
--> ERROR 22P02 at 8: malformed range literal: "1,2]"
--> DETAIL: Missing left parenthesis or bracket.
SELECT '[x,2]'::int4range;
--> ERROR 22P02 at 8: invalid input syntax for type integer: "x"
SELECT '["1","2"]'::int4range, ' empty '::int4range, 'EMPTY'::int4range, '[,]'::int4range, '(,)'::numrange, '[ 1 , 3 ]'::int4range, '[1,1)'::numrange, '(1,1]'::numrange, '[1,1]'::numrange, '(1,2)'::int4range, '(1,3)'::int4range, '[1,2]'::daterange;
--> ERROR 22007 at 230: invalid input syntax for type date: "1"
SELECT '[1,2]'::numrange, '(1,2)'::numrange, '[1.0,]'::numrange, '[infinity,infinity]'::numrange, '[-infinity,]'::numrange, '["2024-01-01 00:00","2024-01-02 00:00")'::tsrange, '[2024-01-01,2024-01-31]'::daterange, '[2024-01-01,infinity]'::daterange, '(-infinity,2024-01-01]'::daterange, '[infinity,]'::daterange;
--> numrange | numrange | numrange | numrange | numrange | tsrange | daterange | daterange | daterange | daterange
--> [1,2] | (1,2) | [1.0,) | [Infinity,Infinity] | [-Infinity,) | ["2024-01-01 00:00:00","2024-01-02 00:00:00") | [2024-01-01,2024-02-01) | [2024-01-01,infinity] | (-infinity,2024-01-02) | [infinity,)
SELECT '[2147483647,2147483647]'::int4range;
--> ERROR 22003 at 8: integer out of range
SELECT '[1,2147483647]'::int4range;
--> ERROR 22003 at 8: integer out of range
SELECT '[1,9223372036854775807]'::int8range;
--> ERROR 22003 at 8: bigint out of range
SELECT int4range(1, 10), int4range(1, 10, '[]'), int4range(1, 10, '()'), int4range(NULL, 10), int4range(1, NULL), int4range(NULL, NULL), int4range(3, 3), int4range(1, 10, '(]'), numrange(1.1, 2.2), daterange('2024-01-01', '2024-02-01');
--> int4range | int4range | int4range | int4range | int4range | int4range | int4range | int4range | numrange | daterange
--> [1,10) | [1,11) | [2,10) | (,10) | [1,) | (,) | empty | [2,11) | [1.1,2.2) | [2024-01-01,2024-02-01)
SELECT int4range(10, 1);
--> ERROR 22000: range lower bound must be less than or equal to range upper bound
SELECT int4range(1, 2, 'x');
--> ERROR 42601: invalid range bound flags
--> HINT: Valid values are "[]", "[)", "(]", and "()".
SELECT int4range(1, 2, '[[');
--> ERROR 42601: invalid range bound flags
--> HINT: Valid values are "[]", "[)", "(]", and "()".
SELECT int4range(1, 2, NULL);
--> ERROR 22000: range constructor flags argument must not be null
SELECT int4range('a', 2);
--> ERROR 22P02 at 18: invalid input syntax for type integer: "a"
SELECT int4range(1);
--> ERROR 42883 at 8: function int4range(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT int4range(1.5, 2);
--> ERROR 42883 at 8: function int4range(numeric, integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
CREATE TABLE numrange_test (nr numrange);
--> CREATE TABLE
CREATE INDEX numrange_test_btree ON numrange_test (nr);
--> CREATE INDEX
INSERT INTO numrange_test VALUES ('[,)'), ('[3,]'), ('[, 5)'), (numrange(1.1, 2.2)), ('empty'), (numrange(1.7, 1.7, '[]')), (NULL);
--> INSERT 0 7
SELECT * FROM numrange_test WHERE nr @> numrange(1.0, 10000.1);
--> nr
--> (,)
SELECT * FROM numrange_test WHERE nr = 'empty';
--> nr
--> empty
SELECT * FROM numrange_test WHERE nr = '(1.1, 2.2)';
--> nr
SELECT * FROM numrange_test WHERE nr < numrange(-1000.0, -1000.0, '[]') ORDER BY nr;
--> nr
--> empty
--> (,5)
--> (,)
SELECT * FROM numrange_test WHERE nr > numrange(0, 1) ORDER BY nr DESC NULLS LAST;
--> nr
--> [3,)
--> [1.7,1.7]
--> [1.1,2.2)
SELECT * FROM numrange_test ORDER BY nr;
--> nr
--> empty
--> (,5)
--> (,)
--> [1.1,2.2)
--> [1.7,1.7]
--> [3,)
--> NULL
SELECT numrange(2.0, 1.0);
--> ERROR 22000: range lower bound must be less than or equal to range upper bound
SELECT numrange(2.0, 3.0) -|- numrange(3.0, 4.0), numrange(2.0, 3.0, '[]') -|- numrange(3.0, 4.0), numrange(1, 2) -|- 'empty', range_adjacent(numrange(2.0, 3.0), numrange(3.1, 4.0)), '[1,2]'::int4range -|- '[3,4]', '(,1]'::numrange -|- '(1,)';
--> ?column? | ?column? | ?column? | range_adjacent | ?column? | ?column?
--> t | f | f | f | t | t
SELECT numrange(1.1, 3.3) <@ numrange(0.1, 10.1), 0.1 <@ numrange(0.1, 10.1), 'empty'::numrange <@ 'empty', 5 <@ int4range(1, 5), NULL::int <@ int4range(1, 5), int4range(1, 5) @> 3, int4range(1, 5) @> NULL::int, int4range(1, 5) @> 3::int8;
--> ERROR 42883 at 229: operator does not exist: int4range @> bigint
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT int4range(1, 5) @> 3.5;
--> ERROR 42883 at 24: operator does not exist: int4range @> numeric
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT numrange(1.1, 2.2) - numrange(2.0, 3.0), numrange(1.1, 2.2) - numrange(2.2, 3.0), numrange(1.1, 2.2, '[]') - numrange(2.0, 3.0), range_minus(numrange(10.1, 12.2, '[]'), numrange(110.0, 120.2, '(]')), numrange(1, 5) - 'empty', 'empty' - numrange(1, 5);
--> ?column? | ?column? | ?column? | range_minus | ?column? | ?column?
--> [1.1,2.0) | [1.1,2.2) | [1.1,2.0) | [10.1,12.2] | [1,5) | empty
SELECT int4range(1, 10) - int4range(3, 5);
--> ERROR 22000: result of range difference would not be contiguous
SELECT numrange(4.5, 5.5, '[]') && numrange(5.5, 6.5), numrange(1.0, 2.0) << numrange(3.0, 4.0), numrange(1.0, 3.0, '[]') << numrange(3.0, 4.0, '[]'), numrange(1.0, 2.0) &< numrange(1.0, 1.5), numrange(1, 2) >> 'empty', numrange(1, 2) &> numrange(0, 5), 'empty'::numrange && 'empty', int4range(1, 3) && int4range(3, 5);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | f | f | f | t | f | f
SELECT numrange(1.0, 2.0) + numrange(2.0, 3.0), numrange(1.0, 2.0) + numrange(1.5, 3.0), range_merge(numrange(1.0, 2.0), numrange(2.5, 3.0)), numrange(1.0, 2.0) * numrange(2.0, 3.0), numrange(1.0, 2.0) * numrange(1.5, 3.0), 'empty'::numrange + numrange(1, 2), 'empty'::numrange * numrange(1, 2), range_merge(int4range(1, 2), 'empty');
--> ?column? | ?column? | range_merge | ?column? | ?column? | ?column? | ?column? | range_merge
--> [1.0,3.0) | [1.0,3.0) | [1.0,3.0) | empty | [1.5,2.0) | [1,2) | empty | [1,2)
SELECT numrange(1.0, 2.0) + numrange(2.5, 3.0);
--> ERROR 22000: result of range union would not be contiguous
SELECT range_intersect_agg(nr), range_agg(nr) FROM numrange_test;
--> range_intersect_agg | range_agg
--> empty | {(,)}
SELECT range_intersect_agg(nr) FROM numrange_test WHERE false;
--> range_intersect_agg
--> NULL
SELECT range_intersect_agg(nr) FROM numrange_test WHERE nr @> 4.0;
--> range_intersect_agg
--> [3,5)
SELECT min(nr), max(nr), count(DISTINCT nr) FROM numrange_test;
--> ERROR 42883 at 8: function min(numrange) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT nr, count(*) FROM numrange_test GROUP BY nr ORDER BY nr;
--> nr | count
--> empty | 1
--> (,5) | 1
--> (,) | 1
--> [1.1,2.2) | 1
--> [1.7,1.7] | 1
--> [3,) | 1
--> NULL | 1
SELECT int4range(1, 2) = int8range(1, 2);
--> ERROR 42883 at 24: operator does not exist: int4range = int8range
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT lower('[1,5)'::int4range), upper('empty'::int4range), upper('[1,)'::int4range), lower_inc('empty'::int4range), lower_inf('(,5]'::daterange), upper(int4range(1, 5, '[]'));
--> ERROR 22007 at 129: invalid input syntax for type date: "5"
SELECT daterange('2000-01-10', '2000-01-20', '[]') * daterange('2000-01-15', NULL), daterange('2000-01-10', '2000-01-20') @> '2000-01-10'::date, daterange('2000-01-10', '2000-01-11', '()'), daterange(NULL, NULL) @> date 'infinity', tstzrange('2024-01-01 00:00+00', '2024-01-02 00:00+02') , tsrange('2024-01-01', 'infinity', '[]'), tsrange('-infinity', NULL);
--> ?column? | ?column? | daterange | ?column? | tstzrange | tsrange | tsrange
--> [2000-01-15,2000-01-21) | t | empty | t | ["2024-01-01 00:00:00+00","2024-01-01 22:00:00+00") | ["2024-01-01 00:00:00",infinity] | [-infinity,)
SELECT tsrange('2010-01-01', '2010-01-03') && tsrange('2010-01-02', '2010-01-04'), upper(tsrange('2010-01-01', '2010-01-03')) - lower(tsrange('2010-01-01', '2010-01-03'));
--> ?column? | ?column?
--> t | 2 days
SELECT int4range(1, 10)::text, '[1,10]'::text::int4range, int4range(1, 10)::int8range;
--> ERROR 42846 at 75: cannot cast type int4range to int8range
SELECT int4range(1, 5)::int4multirange, int4range(1, 5)::text || 'x', ARRAY[int4range(1, 2), 'empty'], row(int4range(1, 2), numrange(1, NULL));
--> int4range | ?column? | array | row
--> {[1,5)} | [1,5)x | {"[1,2)",empty} | ("[1,2)","[1,)")
SELECT to_json(int4range(1, 2)), to_jsonb(numrange(1, 2, '[]'));
--> to_json | to_jsonb
--> "[1,2)" | "[1,2]"
-- Multiranges.
SELECT '{}'::int4multirange, '{[1,2)}'::int4multirange, '{[1,2),[3,4)}'::int4multirange, '{[1,5),[3,8)}'::int4multirange, '{[1,2),[2,3)}'::int4multirange, '{[5,6),[1,2)}'::int4multirange, '{empty,[1,2)}'::int4multirange, ' { [1,2) , [4,5] } '::int4multirange, '{(,1),(5,)}'::nummultirange, '{(,)}'::nummultirange;
--> int4multirange | int4multirange | int4multirange | int4multirange | int4multirange | int4multirange | int4multirange | int4multirange | nummultirange | nummultirange
--> {} | {[1,2)} | {[1,2),[3,4)} | {[1,8)} | {[1,3)} | {[1,2),[5,6)} | {[1,2)} | {[1,2),[4,6)} | {(,1),(5,)} | {(,)}
SELECT ''::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: ""
--> DETAIL: Missing left brace.
SELECT '{'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{"
--> DETAIL: Unexpected end of input.
SELECT '{,}'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{,}"
--> DETAIL: Expected range start.
SELECT '{[1,2),}'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2),}"
--> DETAIL: Expected range start.
SELECT '{[1,2)},'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2)},"
--> DETAIL: Junk after closing right brace.
SELECT '{[a,c),[b,d]'::int4multirange;
--> ERROR 22P02 at 8: invalid input syntax for type integer: "a"
SELECT '{[2,1]}'::int4multirange;
--> ERROR 22000 at 8: range lower bound must be less than or equal to range upper bound
SELECT '[1,2]'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "[1,2]"
--> DETAIL: Missing left brace.
SELECT '{[1,2) [3,4)}'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2) [3,4)}"
--> DETAIL: Expected comma or end of multirange.
SELECT '{[1,2}'::int4multirange;
--> ERROR 22P02 at 8: malformed multirange literal: "{[1,2}"
--> DETAIL: Unexpected end of input.
SELECT int4multirange(), int4multirange(int4range(1, 2)), int4multirange(int4range(1, 2), int4range(5, 6), 'empty'), nummultirange(VARIADIC ARRAY[numrange(1, 2), numrange(2, 3)]), multirange(int4range(1, 2));
--> int4multirange | int4multirange | int4multirange | nummultirange | multirange
--> {} | {[1,2)} | {[1,2),[5,6)} | {[1,3)} | {[1,2)}
SELECT int4multirange(NULL);
--> int4multirange
--> NULL
SELECT int4multirange(1);
--> ERROR 42883 at 8: function int4multirange(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT lower('{[1,2),[5,9)}'::int4multirange), upper('{[1,2),[5,9)}'::int4multirange), isempty('{}'::int4multirange), lower_inc('{(1,2)}'::nummultirange), upper_inc('{(1,2]}'::nummultirange), lower_inf('{(,2]}'::nummultirange), upper_inf('{}'::nummultirange), range_merge('{[1,2),[5,9)}'::int4multirange), lower('{}'::int4multirange);
--> lower | upper | isempty | lower_inc | upper_inc | lower_inf | upper_inf | range_merge | lower
--> 1 | 9 | t | f | t | t | f | [1,9) | NULL
SELECT m + '{[2,3)}', m - '{[1,2)}', m * '{[0,7)}', m @> 1, m @> '[1,2)'::int4range, m && '{[2,5)}'::int4multirange, m << '{[20,21)}'::int4multirange, m -|- '{[9,10)}'::int4multirange, m = '{[1,2),[5,9)}', m < '{[1,3)}', m &< '{[1,6)}'::int4multirange, m >> int4range(0, 1), 1 <@ m, int4range(5, 6) <@ m FROM (VALUES ('{[1,2),[5,9)}'::int4multirange)) v(m);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> {[1,3),[5,9)} | {[5,9)} | {[1,2),[5,7)} | t | t | f | t | t | t | t | f | t | t | t
SELECT int4range(0, 10) @> '{[1,2),[5,9)}'::int4multirange, int4range(0, 6) && '{[1,2),[5,9)}'::int4multirange, int4range(3, 4) -|- '{[1,3),[5,9)}'::int4multirange, int4range(0, 1) << '{[1,2)}'::int4multirange, int4range(0, 1) &> '{[1,2)}'::int4multirange;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | f | t | f
SELECT unnest('{[1,2),[5,9)}'::int4multirange), unnest('{}'::int4multirange);
--> unnest | unnest
--> [1,2) | NULL
--> [5,9) | NULL
SELECT range_agg(r), range_intersect_agg(r) FROM (VALUES (int4range(1, 5)), (int4range(3, 9)), (int4range(20, 30)), (NULL)) v(r);
--> range_agg | range_intersect_agg
--> {[1,9),[20,30)} | empty
SELECT range_agg(m), range_intersect_agg(m) FROM (VALUES ('{[1,5),[7,9)}'::int4multirange), ('{[3,8)}'), (NULL)) v(m);
--> range_agg | range_intersect_agg
--> {[1,9)} | {[3,5),[7,8)}
SELECT range_agg(r) FROM (VALUES (1)) v(r);
--> ERROR 42883 at 8: function range_agg(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT m FROM (VALUES ('{[1,5)}'::int4multirange), ('{}'), ('{[1,5),[7,9)}'), (NULL), ('{(,3)}')) v(m) ORDER BY m DESC;
--> m
--> NULL
--> {[1,5),[7,9)}
--> {[1,5)}
--> {(,3)}
--> {}
SELECT '{[1,3)}'::int4multirange + 1;
--> ERROR 42883 at 34: operator does not exist: int4multirange + integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT '{[1,3)}'::int4multirange::text, '{[1,3)}'::int4multirange::int8multirange;
--> ERROR 42846 at 66: cannot cast type int4multirange to int8multirange
SELECT pg_typeof(int4range(1, 2)), pg_typeof(range_agg(int4range(1, 2))), pg_typeof(lower(int8range(1, 2)));
--> pg_typeof | pg_typeof | pg_typeof
--> int4range | int4multirange | bigint
CREATE TABLE reservations (during tstzrange PRIMARY KEY, nums int4multirange DEFAULT '{}');
--> CREATE TABLE
\d reservations
-->                       Table "public.reservations"
-->  Column |      Type      | Collation | Nullable |       Default
--> --------+----------------+-----------+----------+----------------------
-->  during | tstzrange      |           | not null |
-->  nums   | int4multirange |           |          | '{}'::int4multirange
--> Indexes:
-->     "reservations_pkey" PRIMARY KEY, btree (during)
INSERT INTO reservations VALUES ('[2024-01-01,2024-01-02)', '{[1,2)}'), ('[2024-01-03,)', DEFAULT);
--> INSERT 0 2
INSERT INTO reservations VALUES ('[2024-01-01 00:00+00,2024-01-02)');
--> ERROR 23505: duplicate key value violates unique constraint "reservations_pkey"
--> DETAIL: Key (during)=(["2024-01-01 00:00:00+00","2024-01-02 00:00:00+00")) already exists.
--> SCHEMA: public
--> TABLE: reservations
--> CONSTRAINT: reservations_pkey
SELECT * FROM reservations WHERE during @> timestamptz '2024-01-05' OR nums @> 1 ORDER BY 1;
--> during | nums
--> ["2024-01-01 00:00:00+00","2024-01-02 00:00:00+00") | {[1,2)}
--> ["2024-01-03 00:00:00+00",) | {}
