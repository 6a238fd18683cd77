-- PostgreSQL 18
SELECT round(erf(0.5)::numeric, 12), erfc('inf'), gamma(6), lgamma(1), lgamma('-inf'), random_normal(3, 0);
--> round | erfc | gamma | lgamma | lgamma | random_normal
--> 0.520499877813 | 0 | 120 | 0 | Infinity | 3
SELECT array_agg(DISTINCT random(-1, 1)), array_agg(DISTINCT random(0.9, 1.1)), max(scale(random(1e3, 2e3))),
  count(DISTINCT random(-9223372036854775808, 9223372036854775807)) FROM generate_series(1, 500);
--> array_agg | array_agg | max | count
--> {-1,0,1} | {0.9,1.0,1.1} | 0 | 500
SELECT a, array_reverse(a), array_sort(a), array_sort(a, true), array_sort(a, true, false), array_sort(a, false, true),
  array_sort(array_shuffle(a)), array_dims(array_sample(a, least(cardinality(a), 1)))
FROM (VALUES ('[0:2]={2,NULL,1}'::int[]), ('{{2,1},{1,NULL},{1,5}}'), ('{}')) v (a);
--> a | array_reverse | array_sort | array_sort | array_sort | array_sort | array_sort | array_dims
--> [0:2]={2,NULL,1} | [0:2]={1,NULL,2} | [0:2]={1,2,NULL} | [0:2]={NULL,2,1} | [0:2]={2,1,NULL} | [0:2]={NULL,1,2} | [0:2]={1,2,NULL} | [1:1]
--> {{2,1},{1,NULL},{1,5}} | {{1,5},{1,NULL},{2,1}} | {{1,5},{1,NULL},{2,1}} | {{2,1},{1,NULL},{1,5}} | {{2,1},{1,NULL},{1,5}} | {{1,5},{1,NULL},{2,1}} | {{1,5},{1,NULL},{2,1}} | [1:1][1:2]
--> {} | {} | {} | {} | {} | {} | {} | NULL
SELECT array_sort('{b,A,a,B}'::text[] COLLATE "en-x-icu"), casefold('Straße' COLLATE "de-x-icu"), unicode_assigned(U&'\0378');
--> array_sort | casefold | unicode_assigned
--> {a,A,b,B} | strasse | f
SELECT to_bin(-2), to_oct(64::int8), crc32('cairn'), crc32c('cairn'), reverse('\x00c3a9'::bytea), xmltext('<"a" & b>');
--> to_bin | to_oct | crc32 | crc32c | reverse | xmltext
--> 11111111111111111111111111111110 | 100 | 1798294882 | 1861085110 | \xa9c300 | &lt;&quot;a&quot; &amp; b&gt;
SELECT (-2)::int2::bytea, 258::int8::bytea, '\xff'::bytea::int2, '\xfffe'::bytea::int2, ''::bytea::int;
--> bytea | bytea | int2 | int2 | int4
--> \xfffe | \x0000000000000102 | 255 | -2 | 0
SELECT min(b), max(b), min((i, b)), max((i, b)) FROM (VALUES (2, '\x01'::bytea), (1, '\xff')) v (i, b);
--> min | max | min | max
--> \x01 | \xff | (1,"\\xff") | (2,"\\x01")
SELECT json_agg_strict(v), jsonb_agg_strict(NULL::int), json_object_agg_strict(k, v), json_object_agg_unique(k, v),
  jsonb_object_agg_unique_strict(k, v) FROM (VALUES ('a', NULL), ('b', 1), ('c', 2)) p (k, v);
--> json_agg_strict | jsonb_agg_strict | json_object_agg_strict | json_object_agg_unique | jsonb_object_agg_unique_strict
--> [1, 2] | [] | { "b" : 1, "c" : 2 } | { "a" : null, "b" : 1, "c" : 2 } | {"b": 1, "c": 2}
SELECT json_object_agg_unique_strict('a', v) FROM (VALUES (NULL), (1)) p (v);
--> ERROR 22030: duplicate JSON object key value: "a"
SELECT 'null'::jsonb::int, 'null'::jsonb::bool, jsonb_strip_nulls('[null, {"a": [null]}]', true), json_strip_nulls('[null]');
--> int4 | bool | jsonb_strip_nulls | json_strip_nulls
--> NULL | NULL | [{"a": []}] | [null]
SET timezone = 'America/Lima';
--> SET
SELECT date_add(t, '1 day', 'Europe/Oslo'), date_subtract(t, '1 day'), t AT LOCAL, timestamp '2024-01-01' AT LOCAL,
  ARRAY(SELECT generate_series(t, t + '1 day', '1 day', 'Europe/Oslo')) FROM (VALUES (timestamptz '2024-03-30 12:00Z')) v (t);
--> date_add | date_subtract | timezone | timezone | array
--> 2024-03-31 06:00:00-05 | 2024-03-29 07:00:00-05 | 2024-03-30 07:00:00 | 2024-01-01 00:00:00-05 | {"2024-03-30 07:00:00-05","2024-03-31 06:00:00-05"}
SELECT to_timestamp('2012-06-01 10 MSK', 'YYYY-MM-DD HH24 TZ'), to_timestamp('2012-06-01 10 -01:30', 'YYYY-MM-DD HH24 OF');
--> to_timestamp | to_timestamp
--> 2012-06-01 01:00:00-05 | 2012-06-01 06:30:00-05
SELECT extract(week FROM interval '15 days'), width_bucket(0::float8, -1e308, 1e308, 4), SYSTEM_USER;
--> extract | width_bucket | system_user
--> 2 | 3 | NULL
\set VERBOSITY sqlstate
SELECT gamma(-1);
--> ERROR 22003
SELECT gamma(-200.5);
--> ERROR 22003
SELECT lgamma(0);
--> ERROR 22003
SELECT random(2, 1);
--> ERROR 22023
SELECT random(0, 'nan'::numeric);
--> ERROR 22023
SELECT array_sample('{1}'::int[], 2);
--> ERROR 22023
SELECT array_sort(ARRAY[ROW(point '1,1'), ROW(point '2,2')]);
--> ERROR 42883
SELECT max(ROW(p)) FROM unnest(ARRAY[point '1,1', '2,2']) p;
--> ERROR 42883
SELECT '\x010203'::bytea::int2;
--> ERROR 22003
SELECT to_timestamp('2012 XYZ', 'YYYY TZ');
--> ERROR 22007

CREATE TYPE pair AS (a int, b int);
--> CREATE TYPE
CREATE TABLE pairs (p pair UNIQUE);
--> CREATE TABLE
INSERT INTO pairs VALUES ('(1,)'), ('(2,2)'), ('(3,)'), (NULL);
--> INSERT 0 4
SELECT min(p), max(p) FROM pairs;
--> min | max
--> (1,) | (3,)
