-- Plans that avoid reading whole tables must give the same results, also at the edges.
SET TimeZone = 'America/New_York';
--> SET
CREATE TABLE e (id int PRIMARY KEY, a int, b int, d date, ts timestamp, tz timestamptz, s text, state text, n numeric);
--> CREATE TABLE
INSERT INTO e SELECT i, nullif(i % 50, 0), CASE WHEN i % 100 = 0 THEN i END, date '2024-10-20' + i / 100,
    timestamp '2024-10-20' + i * interval '15 min', timestamptz '2024-10-20' + i * interval '15 min', 'k_' || i,
    CASE WHEN i % 10 = 0 THEN 'open' ELSE 'done' END, CASE WHEN i % 7 = 0 THEN i ELSE i / 4.0 END
FROM generate_series(1, 2000) i;
--> INSERT 0 2000
INSERT INTO e (id, d, ts, tz) VALUES (3000, 'infinity', 'infinity', 'infinity'), (3001, '-infinity', '-infinity', '-infinity');
--> INSERT 0 2
CREATE INDEX ON e (a, b);
--> CREATE INDEX
CREATE INDEX ON e (b DESC);
--> CREATE INDEX
CREATE INDEX ON e (d);
--> CREATE INDEX
CREATE INDEX ON e (ts);
--> CREATE INDEX
CREATE INDEX ON e (tz);
--> CREATE INDEX
CREATE INDEX ON e (s);
--> CREATE INDEX
CREATE INDEX ON e (a) WHERE state = 'open';
--> CREATE INDEX
CREATE TABLE f (id int PRIMARY KEY, e int, x int);
--> CREATE TABLE
INSERT INTO f SELECT i, i * 3 % 1500, nullif(i % 9, 0) FROM generate_series(1, 1200) i;
--> INSERT 0 1200
CREATE INDEX ON f (e);
--> CREATE INDEX
ANALYZE e, f;
--> ANALYZE

-- Dates and timestamps of different types, around the end of daylight saving time.
SELECT count(*), min(id) FROM e WHERE tz > date '2024-11-03';
--> count | min
--> 657 | 1345
SELECT count(*), max(id) FROM e WHERE tz < timestamp '2024-11-03 01:30';
--> count | max
--> 1354 | 3001
SELECT id FROM e WHERE tz = timestamp '2024-11-03 01:30';
--> id
--> 1354
SELECT count(*), min(id) FROM e WHERE ts >= timestamptz '2024-11-03 01:30-04';
--> count | min
--> 654 | 1348
SELECT count(*), max(id) FROM e WHERE ts <= timestamptz '2024-11-03 01:30-05';
--> count | max
--> 1351 | 3001
SELECT count(*), max(id) FROM e WHERE timestamptz '2024-11-03 01:30-04' > ts;
--> count | max
--> 1348 | 3001
SELECT count(*) FROM e WHERE d > timestamptz '2024-11-03 12:00';
--> count
--> 502
SELECT count(*) FROM e WHERE d = timestamp '2024-11-03 12:00';
--> count
--> 0
SELECT count(*) FROM e WHERE d <= timestamptz '2024-11-03 00:00';
--> count
--> 1500
SELECT count(*) FROM e WHERE ts < date '3000000-01-01';
--> count
--> 2001
SELECT count(*) FROM e WHERE tz > date '3000000-01-01';
--> count
--> 1
SELECT count(*) FROM e WHERE tz >= date 'infinity';
--> count
--> 1
SELECT count(*) FROM e WHERE d > now();
--> count
--> 1

-- Patterns, NULLs and several bounds.
SELECT count(*) FROM e WHERE s LIKE 'k\_12%';
--> count
--> 111
SELECT count(*) FROM e WHERE s LIKE 'k\_12';
--> count
--> 1
SELECT count(*) FROM e WHERE s LIKE 'k\_1_3';
--> count
--> 10
SELECT count(*) FROM e WHERE s ~ '^k_12?3';
--> count
--> 122
SELECT count(*) FROM e WHERE s ~ '^k_12*$';
--> count
--> 4
SELECT count(*) FROM e WHERE s ~ '^k_19|77$';
--> count
--> 130
SELECT count(*) FROM e WHERE s ~ '^k_12{0}5';
--> count
--> 111
SELECT count(*) FROM e WHERE s ^@ 'k_19';
--> count
--> 111
SELECT count(*), min(b), max(b) FROM e WHERE b IS NOT NULL;
--> count | min | max
--> 20 | 100 | 2000
SELECT min(b), max(b) FROM e;
--> min | max
--> 100 | 2000
SELECT count(*) FROM e WHERE a IS NULL AND b IS NOT NULL;
--> count
--> 20
SELECT count(*) FROM e WHERE id > 0 AND id >= 1990 AND id > 1990 AND id < 5000 AND id <= 1995;
--> count
--> 5
SELECT count(*), sum(a) FROM e WHERE state = 'open';
--> count | sum
--> 200 | 4000
SELECT state, a FROM e WHERE state = 'open' AND a = 10 ORDER BY id LIMIT 2;
--> state | a
--> open | 10
--> open | 10

-- Parameters that decide which index helps.
PREPARE optional (int, text) AS SELECT count(*) FROM e WHERE ($1 IS NULL OR a = $1) AND s LIKE coalesce($2, s);
--> PREPARE
EXECUTE optional(3, NULL);
--> count
--> 40
EXECUTE optional(NULL, 'k_1%');
--> count
--> 1111
EXECUTE optional(NULL, NULL);
--> count
--> 2000
EXECUTE optional(4, '%4');
--> count
--> 40
PREPARE by_state (text) AS SELECT count(*) FROM e WHERE state = $1 AND a = 10;
--> PREPARE
EXECUTE by_state('open');
--> count
--> 40
EXECUTE by_state('done');
--> count
--> 0
EXECUTE by_state(NULL);
--> count
--> 0
PREPARE around AS SELECT count(*) FROM e WHERE id::bigint BETWEEN $1 AND $1 + 20;
--> PREPARE
EXECUTE around(7);
--> count
--> 21

-- Bounds from subqueries.
SELECT id FROM e WHERE ts > (SELECT ts FROM e WHERE id = 1995) ORDER BY ts LIMIT 3;
--> id
--> 1996
--> 1997
--> 1998
SELECT count(*) FROM e WHERE id > (SELECT id FROM f WHERE id = -1);
--> count
--> 0
SELECT count(*) FROM e WHERE id <= (SELECT max(x) FROM f) + 1 OR b > (SELECT max(e) FROM f);
--> count
--> 15
SELECT id FROM e WHERE id > (SELECT id FROM f);
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT f.id, (SELECT count(*) FROM e WHERE e.a = f.x AND e.id < (SELECT max(e) FROM f)) FROM f WHERE id < 4 ORDER BY 1;
--> id | count
--> 1 | 30
--> 2 | 30
--> 3 | 30
SELECT f.id, e.id FROM f LEFT JOIN (SELECT id FROM e WHERE id < (SELECT min(x) + 5 FROM f)) e ON e.id = f.e WHERE f.id < 4 ORDER BY 1;
--> id | id
--> 1 | 3
--> 2 | NULL
--> 3 | NULL
UPDATE e SET a = a WHERE id < (SELECT max(x) FROM f);
--> UPDATE 7

-- Joins on ranges, ORs and arrays.
SELECT count(*), sum(e.id) FROM f JOIN e ON e.id BETWEEN f.e AND f.e + f.x WHERE f.id < 12;
--> count | sum
--> 49 | 1003
SELECT count(*), count(e.id) FROM f LEFT JOIN e ON e.id > f.e AND e.id < f.e + f.x WHERE f.id < 12;
--> count | count
--> 32 | 29
SELECT count(*) FROM f JOIN e ON e.id = f.e OR e.b = f.id WHERE f.id IN (100, 200);
--> count
--> 4
SELECT count(*) FROM f JOIN e ON e.id = ANY (ARRAY[f.e, f.x, f.e]) WHERE f.id < 12;
--> count
--> 21
SELECT count(*) FROM f JOIN e ON f.id - 3 <> 0 AND e.id BETWEEN 100 / (f.id - 3) AND 100 / (f.id - 3) + 2 WHERE f.id < 6;
--> count
--> 6

-- LIMIT and OFFSET.
SELECT e.id, f.x FROM e LEFT JOIN f ON f.e = e.id ORDER BY e.id DESC, f.x LIMIT 5;
--> id | x
--> 3001 | NULL
--> 3000 | NULL
--> 2000 | NULL
--> 1999 | NULL
--> 1998 | NULL
SELECT * FROM (SELECT b FROM e UNION ALL SELECT e FROM f) u ORDER BY b DESC LIMIT 3 OFFSET 1980;
--> b
--> NULL
--> NULL
--> 2000
SELECT * FROM (SELECT id FROM e UNION ALL SELECT id FROM f UNION ALL SELECT 3) u ORDER BY id LIMIT 8;
--> id
--> 1
--> 1
--> 2
--> 2
--> 3
--> 3
--> 3
--> 4
SELECT id, s FROM e ORDER BY id LIMIT 2 OFFSET 1500;
--> id | s
--> 1501 | k_1501
--> 1502 | k_1502
SELECT id, s FROM e ORDER BY ts LIMIT 3 OFFSET 1023;
--> id | s
--> 1023 | k_1023
--> 1024 | k_1024
--> 1025 | k_1025
SELECT id FROM e ORDER BY ts OFFSET 2000;
--> id
--> 2000
--> 3000
SELECT id FROM e ORDER BY id LIMIT 0 OFFSET 5;
--> id
SELECT d FROM e WHERE id < 1000 ORDER BY d OFFSET 197 FETCH FIRST 1 ROW WITH TIES;
--> d
--> 2024-10-21
--> 2024-10-21
SELECT f.id, l.id FROM f, LATERAL (SELECT id, s FROM e ORDER BY ts LIMIT 1 OFFSET f.id) l WHERE f.id < 4 ORDER BY 1;
--> id | id
--> 1 | 1
--> 2 | 2
--> 3 | 3
PREPARE page (int, int) AS SELECT id FROM e ORDER BY n DESC, id LIMIT $1 OFFSET $2;
--> PREPARE
EXECUTE page(2, 3);
--> id
--> 1988
--> 1981
EXECUTE page(NULL, 1999);
--> id
--> 3
--> 2
--> 1
EXECUTE page(4, NULL);
--> id
--> 3000
--> 3001
--> 1995
--> 1988

-- Window functions.
SELECT d, count(*) OVER (ORDER BY d), rank() OVER (ORDER BY d) FROM e ORDER BY d LIMIT 3;
--> d | count | rank
--> -infinity | 1 | 1
--> 2024-10-20 | 100 | 2
--> 2024-10-20 | 100 | 2
SELECT id, sum(a) OVER (ORDER BY id), lag(id) OVER (ORDER BY id) FROM e ORDER BY id LIMIT 3 OFFSET 2;
--> id | sum | lag
--> 3 | 6 | 2
--> 4 | 10 | 3
--> 5 | 15 | 4
SELECT id, lead(id) OVER (ORDER BY id), count(*) OVER (ORDER BY id ROWS BETWEEN CURRENT ROW AND 2 FOLLOWING) FROM e ORDER BY id LIMIT 2;
--> id | lead | count
--> 1 | 2 | 3
--> 2 | 3 | 3
SELECT id, sum(b) OVER w, count(b) OVER w, avg(a) OVER w, sum(n) OVER w, sum(id::bigint) FILTER (WHERE a > 2) OVER w
FROM e WHERE id BETWEEN 96 AND 110 WINDOW w AS (ORDER BY id ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING) ORDER BY id;
--> id | sum | count | avg | sum | sum
--> 96 | NULL | 0 | 46.5000000000000000 | 48.2500000000000000 | 193
--> 97 | NULL | 0 | 47.0000000000000000 | 146.2500000000000000 | 291
--> 98 | NULL | 0 | 47.5000000000000000 | 171.0000000000000000 | 390
--> 99 | 100 | 1 | 48.0000000000000000 | 172.0000000000000000 | 294
--> 100 | 100 | 1 | 32.6666666666666667 | 173.0000000000000000 | 197
--> 101 | 100 | 1 | 17.3333333333333333 | 100.5000000000000000 | 99
--> 102 | 100 | 1 | 2.0000000000000000 | 101.5000000000000000 | 103
--> 103 | NULL | 0 | 2.5000000000000000 | 102.5000000000000000 | 207
--> 104 | NULL | 0 | 3.5000000000000000 | 182.2500000000000000 | 312
--> 105 | NULL | 0 | 4.5000000000000000 | 183.2500000000000000 | 418
--> 106 | NULL | 0 | 5.5000000000000000 | 184.2500000000000000 | 422
--> 107 | NULL | 0 | 6.5000000000000000 | 185.2500000000000000 | 426
--> 108 | NULL | 0 | 7.5000000000000000 | 107.5000000000000000 | 430
--> 109 | NULL | 0 | 8.5000000000000000 | 108.5000000000000000 | 434
--> 110 | NULL | 0 | 9.0000000000000000 | 81.7500000000000000 | 327
SELECT sum(v) OVER (ORDER BY k ROWS 1 PRECEDING)
FROM (VALUES (1, 1.50), (2, 2), (3, 3), (4, 'NaN'), (5, 5), (6, 6), (7, NULL), (8, NULL), (9, 'infinity'), (10, 1)) t (k, v);
--> sum
--> 1.50
--> 3.50
--> 5
--> NaN
--> NaN
--> 11
--> 6
--> NULL
--> Infinity
--> Infinity

-- Rows in a subquery, with NULLs on either side.
SELECT count(*) FROM e WHERE (id, a) NOT IN (SELECT e, x FROM f);
--> count
--> 1846
SELECT count(*) FROM e WHERE (b, a) NOT IN (SELECT e::bigint, x FROM f WHERE x IS NOT NULL);
--> count
--> 1656
SELECT count(*) FROM e WHERE (b, a) NOT IN (SELECT e, x FROM f WHERE false);
--> count
--> 2002
SELECT (a, s) IN (SELECT x, 'k_' || id FROM f WHERE id < 10), count(*) FROM e GROUP BY 1 ORDER BY 1;
--> ?column? | count
--> f | 1991
--> t | 8
--> NULL | 3
SELECT count(*) FROM e WHERE (n, id) NOT IN (SELECT id / 4.00, id FROM f);
--> count
--> 973

-- Samoa skipped 30 December 2011, so two dates stand for one instant. The last date has no timestamp.
CREATE TABLE skipped_days (day date PRIMARY KEY, local timestamp UNIQUE, instant timestamptz UNIQUE);
--> CREATE TABLE
INSERT INTO skipped_days VALUES ('2011-12-29', '2011-12-29', '2011-12-29 UTC'), ('2011-12-30', '2011-12-30', NULL),
    ('2011-12-31', '2011-12-31', 'infinity');
--> INSERT 0 3
SET enable_seqscan = off;
--> SET
SET timezone = 'Pacific/Apia';
--> SET
SELECT day FROM skipped_days WHERE day >= '2011-12-31'::timestamptz ORDER BY 1;
--> day
--> 2011-12-30
--> 2011-12-31
SELECT day FROM skipped_days WHERE '2011-12-31'::timestamptz = day ORDER BY 1;
--> day
--> 2011-12-30
--> 2011-12-31
SELECT day FROM skipped_days WHERE day >= (SELECT '4714-11-24 12:00 BC'::timestamptz) ORDER BY 1;
--> ERROR 22008 at 51: timestamp out of range: "4714-11-24 12:00 BC"
SELECT day FROM skipped_days WHERE instant >= (SELECT '5874897-12-31'::date);
--> day
--> 2011-12-31
SELECT day FROM skipped_days WHERE instant < '5874897-12-31'::date;
--> day
--> 2011-12-29
SELECT day FROM skipped_days WHERE local = '5874897-12-31'::date;
--> day
SELECT min(day ORDER BY instant) FROM skipped_days;
--> min
--> 2011-12-29
RESET timezone;
--> RESET
RESET enable_seqscan;
--> RESET
-- A condition without columns guards a bound that has a subquery.
CREATE TABLE guarded (t int, d int, PRIMARY KEY (t, d));
--> CREATE TABLE
CREATE TABLE switches (k text PRIMARY KEY, n int, v text);
--> CREATE TABLE
INSERT INTO guarded SELECT i % 20, i FROM generate_series(1, 2000) i;
--> INSERT 0 2000
INSERT INTO switches VALUES ('a', 0, 'off'), ('b', 1, '1900');
--> INSERT 0 2
ANALYZE guarded, switches;
--> ANALYZE
SELECT count(*) FROM guarded
WHERE t = 1 AND (SELECT n FROM switches WHERE k = 'a') <> 0 AND d > 1000 / (SELECT n FROM switches WHERE k = 'a');
--> count
--> 0
SELECT count(*) FROM guarded WHERE t = 1 AND EXISTS (SELECT FROM switches WHERE k = 'a' AND v <> 'off')
AND d > (SELECT v::int FROM switches WHERE k = 'a');
--> count
--> 0
SELECT count(*) FROM guarded WHERE t = 1 AND EXISTS (SELECT FROM switches WHERE k = 'b' AND v <> 'off')
AND d > (SELECT v::int FROM switches WHERE k = 'b');
--> count
--> 5
SELECT count(*) FROM guarded WHERE t = 1 AND (SELECT n FROM switches WHERE k = 'a') <> 0
AND (SELECT 1 / n FROM switches WHERE k = 'a') > 0 AND d > (SELECT n FROM switches WHERE k = 'b');
--> count
--> 0
