CREATE TABLE v (b boolean, s smallint, i int, l bigint, r real, d double precision, n numeric, n2 numeric(6,2), t text, vc varchar(5), c char(5), by bytea, da date, ti time, ts timestamp, tz timestamptz, iv interval, u uuid, j json, jb jsonb);
--> CREATE TABLE
\d v
-->                            Table "public.v"
-->  Column |            Type             | Collation | Nullable | Default
--> --------+-----------------------------+-----------+----------+---------
-->  b      | boolean                     |           |          |
-->  s      | smallint                    |           |          |
-->  i      | integer                     |           |          |
-->  l      | bigint                      |           |          |
-->  r      | real                        |           |          |
-->  d      | double precision            |           |          |
-->  n      | numeric                     |           |          |
-->  n2     | numeric(6,2)                |           |          |
-->  t      | text                        |           |          |
-->  vc     | character varying(5)        |           |          |
-->  c      | character(5)                |           |          |
-->  by     | bytea                       |           |          |
-->  da     | date                        |           |          |
-->  ti     | time without time zone      |           |          |
-->  ts     | timestamp without time zone |           |          |
-->  tz     | timestamp with time zone    |           |          |
-->  iv     | interval                    |           |          |
-->  u      | uuid                        |           |          |
-->  j      | json                        |           |          |
-->  jb     | jsonb                       |           |          |
INSERT INTO v VALUES (true, 1, 2, 3, 1.5, 2.5, 1.10, 1.005, 'text', 'abc', 'ab', '\xdeadbeef', '2024-02-29', '12:34:56.789', '2024-02-29 12:34:56', '2024-02-29 12:34:56+02', '1 year 2 days 03:04:05', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{"a": 1, "b" : [1,2]}', '{"b": [1,2], "a": 1}');
--> INSERT 0 1
INSERT INTO v (b) VALUES (NULL);
--> INSERT 0 1
SELECT * FROM v;
--> b | s | i | l | r | d | n | n2 | t | vc | c | by | da | ti | ts | tz | iv | u | j | jb
--> t | 1 | 2 | 3 | 1.5 | 2.5 | 1.10 | 1.01 | text | abc | "ab   " | \xdeadbeef | 2024-02-29 | 12:34:56.789 | 2024-02-29 12:34:56 | 2024-02-29 10:34:56+00 | 1 year 2 days 03:04:05 | a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11 | {"a": 1, "b" : [1,2]} | {"a": 1, "b": [1, 2]}
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT * FROM v;
--> b | s | i | l | r | d | n | n2 | t | vc | c | by | da | ti | ts | tz | iv | u | j | jb
--> t | 1 | 2 | 3 | 1.5 | 2.5 | 1.10 | 1.01 | text | abc | "ab   " | \xdeadbeef | 2024-02-29 | 12:34:56.789 | 2024-02-29 12:34:56 | 2024-02-29 10:34:56+00 | 1 year 2 days 03:04:05 | a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11 | {"a": 1, "b" : [1,2]} | {"a": 1, "b": [1, 2]}
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT 't'::bool, 'no'::bool, 'on'::bool, '1'::bool;
--> bool | bool | bool | bool
--> t | f | t | t
SELECT 'maybe'::bool;
--> ERROR 22P02 at 8: invalid input syntax for type boolean: "maybe"
SELECT '12'::int, ' 12 '::int, '-5'::smallint;
--> int4 | int4 | int2
--> 12 | 12 | -5
SELECT '12x'::int;
--> ERROR 22P02 at 8: invalid input syntax for type integer: "12x"
SELECT '99999999999'::int;
--> ERROR 22003 at 8: value "99999999999" is out of range for type integer
SELECT 70000::smallint;
--> ERROR 22003: smallint out of range
SELECT 1.5::int, 2.5::int, -1.5::int, 0.5::numeric::int, '1e3'::numeric, 1e-5::numeric;
--> int4 | int4 | ?column? | int4 | numeric | numeric
--> 2 | 3 | -2 | 1 | 1000 | 0.00001
SELECT 0.1 + 0.2, 0.1::float8 + 0.2::float8, 1/3.0, 2/3.0, 10.0/3, 1e10::float8, 1e20::float8, 1.0::real/3;
--> ?column? | ?column? | ?column? | ?column? | ?column? | float8 | float8 | ?column?
--> 0.3 | 0.30000000000000004 | 0.33333333333333333333 | 0.66666666666666666667 | 3.3333333333333333 | 10000000000 | 1e+20 | 0.3333333333333333
SELECT 'NaN'::float8, 'Infinity'::float8, '-inf'::float8, 'NaN'::numeric;
--> float8 | float8 | float8 | numeric
--> NaN | Infinity | -Infinity | NaN
SELECT round(2.5), round(-2.5), round(1.2345, 2), trunc(1.999, 1), ceil(1.1), floor(-1.1), abs(-5), sign(-2.0), mod(7, 3), power(2, 3), sqrt(2), exp(1.0), ln(10.0), log(100);
--> round | round | round | trunc | ceil | floor | abs | sign | mod | power | sqrt | exp | ln | log
--> 3 | -3 | 1.23 | 1.9 | 2 | -2 | 5 | -1 | 1 | 8 | 1.4142135623730951 | 2.7182818284590452 | 2.3025850929940457 | 2
SELECT 'abc'::varchar(2), 'abc'::char(5) || '|', 'abc'::char(2);
--> varchar | ?column? | bpchar
--> ab | abc| | ab
INSERT INTO v (vc) VALUES ('toolong');
--> ERROR 22001: value too long for type character varying(5)
SELECT '2024-01-31'::date + 1, '2024-01-31'::date - '2024-01-01'::date, '2024-01-31'::date + interval '1 month';
--> ?column? | ?column? | ?column?
--> 2024-02-01 | 30 | 2024-02-29 00:00:00
SELECT '2024-13-01'::date;
--> ERROR 22008 at 8: date/time field value out of range: "2024-13-01"
--> HINT: Perhaps you need a different "datestyle" setting.
SELECT 'garbage'::timestamp;
--> ERROR 22007 at 8: invalid input syntax for type timestamp: "garbage"
SELECT timestamp '2024-01-01 10:00' - timestamp '2023-12-25 08:30', date_trunc('month', timestamp '2024-05-17 11:22:33'), extract(year FROM date '2024-05-17'), extract(epoch FROM timestamp '2024-01-01'), date_part('dow', date '2024-05-17');
--> ?column? | date_trunc | extract | extract | date_part
--> 7 days 01:30:00 | 2024-05-01 00:00:00 | 2024 | 1704067200.000000 | 5
SELECT interval '1 day' * 2, interval '90 minutes', interval '1 mon -1 day', interval '-1:30', interval '1.5 years', justify_hours(interval '50 hours');
--> ?column? | interval | interval | interval | interval | justify_hours
--> 2 days | 01:30:00 | 1 mon -1 days | -01:30:00 | 1 year 6 mons | 2 days 02:00:00
SELECT to_char(timestamp '2024-05-07 03:04:05', 'YYYY-MM-DD HH24:MI:SS Dy Mon'), to_char(1234.5, '9,999.99'), to_date('17.05.2024', 'DD.MM.YYYY');
--> to_char | to_char | to_date
--> 2024-05-07 03:04:05 Tue May |  1,234.50 | 2024-05-17
SELECT age(timestamp '2024-05-17', timestamp '2020-02-29');
--> age
--> 4 years 2 mons 17 days
SELECT upper('abc'), lower('ABC'), length('häß'), substring('abcdef' FROM 2 FOR 3), substr('abc', 2), position('c' IN 'abc'), replace('aaa', 'a', 'b'), split_part('a,b,c', ',', 2), trim('  x '), ltrim('xxa', 'x'), lpad('5', 3, '0'), rpad('a', 3, '.'), left('abc', 2), right('abc', 2), reverse('abc'), initcap('hello world'), concat('a', NULL, 1), concat_ws('-', 'a', NULL, 'b'), repeat('ab', 2), md5('a'), chr(65), ascii('A'), translate('abc', 'ab', 'x'), strpos('abc', 'b');
--> upper | lower | length | substring | substr | position | replace | split_part | btrim | ltrim | lpad | rpad | left | right | reverse | initcap | concat | concat_ws | repeat | md5 | chr | ascii | translate | strpos
--> ABC | abc | 3 | bcd | bc | 3 | bbb | b | x | a | 005 | a.. | ab | bc | cba | Hello World | a1 | a-b | abab | 0cc175b9c0f1b6a831c399e269772661 | A | 65 | xc | 2
SELECT format('%s is %I and %L', 'a', 'b c', 'd''e'), quote_ident('A b'), quote_literal('it''s');
--> format | quote_ident | quote_literal
--> a is "b c" and 'd''e' | "A b" | 'it''s'
SELECT regexp_replace('foobar', 'o+', 'X'), regexp_matches('abc123', '([a-z]+)(\d+)'), 'abc' ~* 'B';
--> regexp_replace | regexp_matches | ?column?
--> fXbar | {abc,123} | t
SELECT '{"a": {"b": [1, 2]}}'::json -> 'a' ->> 'b', '{"a": 1}'::jsonb ->> 'a', '{"a": 1}'::jsonb @> '{"a": 1}', jsonb_build_object('x', 1, 'y', 'z'), '[1, 2]'::jsonb -> 0;
--> ?column? | ?column? | ?column? | jsonb_build_object | ?column?
--> [1, 2] | 1 | t | {"x": 1, "y": "z"} | 1
SELECT '{bad'::json;
--> ERROR 22P02 at 8: invalid input syntax for type json
--> DETAIL: Token "bad" is invalid.
--> CONTEXT: JSON data, line 1: {bad
SELECT 'a0eebc99'::uuid;
--> ERROR 22P02 at 8: invalid input syntax for type uuid: "a0eebc99"
SELECT encode('\x0102'::bytea, 'hex'), decode('AQI=', 'base64'), length('\x0102'::bytea);
--> encode | decode | length
--> 0102 | \x0102 | 2
SELECT pg_typeof(1), pg_typeof(1.5), pg_typeof('x'), pg_typeof(now()), pg_typeof(ARRAY[1]), pg_typeof(1::bigint + 1);
--> pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> integer | numeric | unknown | timestamp with time zone | integer[] | bigint
SELECT current_date = now()::date, current_user, current_schema();
--> ?column? | current_user | current_schema
--> t | postgres | public
SELECT 1::text || 'x', 'a' || 1, 'x' || NULL;
--> ?column? | ?column? | ?column?
--> 1x | a1 | NULL
SELECT cast('5' AS int) + 1, '5'::int::text::numeric;
--> ?column? | numeric
--> 6 | 5
SELECT timestamptz '2024-07-01 12:00:00+00' AT TIME ZONE 'Europe/Berlin', timestamp '2024-07-01 12:00:00' AT TIME ZONE 'America/New_York';
--> timezone | timezone
--> 2024-07-01 14:00:00 | 2024-07-01 16:00:00+00
SET TIME ZONE 'Europe/Berlin';
--> SET
SELECT timestamptz '2024-07-01 12:00:00+00';
--> timestamptz
--> 2024-07-01 14:00:00+02
SELECT '010'::xid, '0xffffffff'::xid, '-1'::xid, 'x'::xid, '010'::xid8, '0xffffffffffffffff'::xid8, '-1'::xid8, ''::xid8, '99999999999999999999999'::xid8, ' 12x'::xid8;
--> ERROR 22P02 at 50: invalid input syntax for type xid: "x"
SELECT '12:13:'::pg_snapshot, '12:18:14,16'::txid_snapshot, '12:16:14,14'::pg_snapshot, ARRAY['1:2:'::pg_snapshot];
--> pg_snapshot | txid_snapshot | pg_snapshot | array
--> 12:13: | 12:18:14,16 | 12:16:14 | {1:2:}
SELECT '31:12:'::pg_snapshot;
--> ERROR 22P02 at 8: invalid input syntax for type pg_snapshot: "31:12:"
SELECT '0:1:'::txid_snapshot;
--> ERROR 22P02 at 8: invalid input syntax for type pg_snapshot: "0:1:"
SELECT '12:13'::pg_snapshot;
--> ERROR 22P02 at 8: invalid input syntax for type pg_snapshot: "12:13"
SELECT '12:16:14,13'::pg_snapshot;
--> ERROR 22P02 at 8: invalid input syntax for type pg_snapshot: "12:16:14,13"
SELECT '1:9223372036854775808:3'::pg_snapshot;
--> ERROR 22P02 at 8: invalid input syntax for type pg_snapshot: "1:9223372036854775808:3"
SELECT pg_snapshot_xmin(s), pg_snapshot_xmax(s), pg_snapshot_xip(s), pg_typeof(pg_snapshot_xmin(s)) FROM (VALUES ('12:18:14,16'::pg_snapshot)) v (s);
--> pg_snapshot_xmin | pg_snapshot_xmax | pg_snapshot_xip | pg_typeof
--> 12 | 18 | 14 | xid8
--> 12 | 18 | 16 | xid8
SELECT i, pg_visible_in_snapshot(i::text::xid8, '12:18:14,16'), txid_visible_in_snapshot(i, '12:18:14,16') FROM generate_series(11, 19) i;
--> i | pg_visible_in_snapshot | txid_visible_in_snapshot
--> 11 | t | t
--> 12 | t | t
--> 13 | t | t
--> 14 | f | f
--> 15 | t | t
--> 16 | f | f
--> 17 | t | t
--> 18 | f | f
--> 19 | f | f
