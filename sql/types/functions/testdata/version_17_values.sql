\set VERBOSITY terse
SELECT 1.2 ^ 345, 2.0 ^ 10, 10.0 ^ -20, 0.12 ^ -20, 0.0 ^ 0, 2 ^ 2.000000000000000000;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 2077446682327378559843444695.6 | 1024.0000000000000 | 0.000000000000000000010000000000000000 | 2608405330458882702.55 | 1.0000000000000000 | 4.000000000000000000
SELECT '{{},{}}'::int[], pg_size_bytes('3 B'), to_regrole('a.b'), '0x10'::xid, '-1'::xid, '010'::xid8;
--> int4 | pg_size_bytes | to_regrole | xid | xid | xid8
--> {} | 3 | NULL | 16 | 4294967295 | 8
SELECT '{{},{1}}'::int[];
--> ERROR 22P02 at 8: malformed array literal: "{{},{1}}"
SELECT 'x'::xid;
--> ERROR 22P02 at 8: invalid input syntax for type xid: "x"
SELECT '4294967296'::xid;
--> ERROR 22003 at 8: value "4294967296" is out of range for type xid
SELECT interval '1 day ago';
--> interval
--> -1 days
SELECT interval 'ago 1 day';
--> ERROR 22007 at 17: invalid input syntax for type interval: "ago 1 day"
SELECT interval '1 day day';
--> ERROR 22007 at 17: invalid input syntax for type interval: "1 day day"
SELECT "timestamp"(date '2020-01-02', time '03:04'), timestamptz(date '2020-01-02', timetz '03:04+02');
--> timestamp | timestamptz
--> 2020-01-02 03:04:00 | 2020-01-02 01:04:00+00
SELECT JSON_VALUE('null', '$t' PASSING timestamptz '2020-01-02 03:04+02' AS t),
  JSON_QUERY('["2020-01-01", "2021-01-01"]', '$[*] ? (@.date() > $d)' PASSING date '2020-06-01' AS d);
--> json_value | json_query
--> 2020-01-02 01:04:00+00 | "2021-01-01"
SELECT JSON_VALUE('null', '$x.type()' PASSING float8 'NaN' AS x);
--> ERROR 0A000: NaN or infinity in PASSING is not supported
SELECT JSON_EXISTS('1', '$ ? (@ < $x)' PASSING numeric 'Infinity' AS x);
--> ERROR 0A000: NaN or infinity in PASSING is not supported
CREATE EXTENSION ltree;
--> CREATE EXTENSION
CREATE TABLE paths AS SELECT 'a-b.c'::ltree AS p;
--> SELECT 1
CREATE INDEX ON paths USING hash (p);
--> CREATE INDEX
SELECT p FROM paths WHERE p = 'a-b.c';
--> p
--> a-b.c
