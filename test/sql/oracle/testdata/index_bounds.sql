-- Plans that avoid reading whole tables must give the same results, also at the edges.
SET TimeZone = 'America/New_York';
CREATE TABLE e (id int PRIMARY KEY, a int, b int, d date, ts timestamp, tz timestamptz, s text, state text, n numeric);
INSERT INTO e SELECT i, nullif(i % 50, 0), CASE WHEN i % 100 = 0 THEN i END, date '2024-10-20' + i / 100,
    timestamp '2024-10-20' + i * interval '15 min', timestamptz '2024-10-20' + i * interval '15 min', 'k_' || i,
    CASE WHEN i % 10 = 0 THEN 'open' ELSE 'done' END, CASE WHEN i % 7 = 0 THEN i ELSE i / 4.0 END
FROM generate_series(1, 2000) i;
INSERT INTO e (id, d, ts, tz) VALUES (3000, 'infinity', 'infinity', 'infinity'), (3001, '-infinity', '-infinity', '-infinity');
CREATE INDEX ON e (a, b);
CREATE INDEX ON e (b DESC);
CREATE INDEX ON e (d);
CREATE INDEX ON e (ts);
CREATE INDEX ON e (tz);
CREATE INDEX ON e (s);
CREATE INDEX ON e (a) WHERE state = 'open';
CREATE TABLE f (id int PRIMARY KEY, e int, x int);
INSERT INTO f SELECT i, i * 3 % 1500, nullif(i % 9, 0) FROM generate_series(1, 1200) i;
CREATE INDEX ON f (e);
ANALYZE e, f;

-- Dates and timestamps of different types, around the end of daylight saving time.
SELECT count(*), min(id) FROM e WHERE tz > date '2024-11-03';
SELECT count(*), max(id) FROM e WHERE tz < timestamp '2024-11-03 01:30';
SELECT id FROM e WHERE tz = timestamp '2024-11-03 01:30';
SELECT count(*), min(id) FROM e WHERE ts >= timestamptz '2024-11-03 01:30-04';
SELECT count(*), max(id) FROM e WHERE ts <= timestamptz '2024-11-03 01:30-05';
SELECT count(*), max(id) FROM e WHERE timestamptz '2024-11-03 01:30-04' > ts;
SELECT count(*) FROM e WHERE d > timestamptz '2024-11-03 12:00';
SELECT count(*) FROM e WHERE d = timestamp '2024-11-03 12:00';
SELECT count(*) FROM e WHERE d <= timestamptz '2024-11-03 00:00';
SELECT count(*) FROM e WHERE ts < date '3000000-01-01';
SELECT count(*) FROM e WHERE tz > date '3000000-01-01';
SELECT count(*) FROM e WHERE tz >= date 'infinity';
SELECT count(*) FROM e WHERE d > now();

-- Patterns, NULLs and several bounds.
SELECT count(*) FROM e WHERE s LIKE 'k\_12%';
SELECT count(*) FROM e WHERE s LIKE 'k\_12';
SELECT count(*) FROM e WHERE s LIKE 'k\_1_3';
SELECT count(*) FROM e WHERE s ~ '^k_12?3';
SELECT count(*) FROM e WHERE s ~ '^k_12*$';
SELECT count(*) FROM e WHERE s ~ '^k_19|77$';
SELECT count(*) FROM e WHERE s ~ '^k_12{0}5';
SELECT count(*) FROM e WHERE s ^@ 'k_19';
SELECT count(*), min(b), max(b) FROM e WHERE b IS NOT NULL;
SELECT min(b), max(b) FROM e;
SELECT count(*) FROM e WHERE a IS NULL AND b IS NOT NULL;
SELECT count(*) FROM e WHERE id > 0 AND id >= 1990 AND id > 1990 AND id < 5000 AND id <= 1995;
SELECT count(*), sum(a) FROM e WHERE state = 'open';
SELECT state, a FROM e WHERE state = 'open' AND a = 10 ORDER BY id LIMIT 2;

-- Parameters that decide which index helps.
PREPARE optional (int, text) AS SELECT count(*) FROM e WHERE ($1 IS NULL OR a = $1) AND s LIKE coalesce($2, s);
EXECUTE optional(3, NULL);
EXECUTE optional(NULL, 'k_1%');
EXECUTE optional(NULL, NULL);
EXECUTE optional(4, '%4');
PREPARE by_state (text) AS SELECT count(*) FROM e WHERE state = $1 AND a = 10;
EXECUTE by_state('open');
EXECUTE by_state('done');
EXECUTE by_state(NULL);
PREPARE around AS SELECT count(*) FROM e WHERE id::bigint BETWEEN $1 AND $1 + 20;
EXECUTE around(7);

-- Bounds from subqueries.
SELECT id FROM e WHERE ts > (SELECT ts FROM e WHERE id = 1995) ORDER BY ts LIMIT 3;
SELECT count(*) FROM e WHERE id > (SELECT id FROM f WHERE id = -1);
SELECT count(*) FROM e WHERE id <= (SELECT max(x) FROM f) + 1 OR b > (SELECT max(e) FROM f);
SELECT id FROM e WHERE id > (SELECT id FROM f);
SELECT f.id, (SELECT count(*) FROM e WHERE e.a = f.x AND e.id < (SELECT max(e) FROM f)) FROM f WHERE id < 4 ORDER BY 1;
SELECT f.id, e.id FROM f LEFT JOIN (SELECT id FROM e WHERE id < (SELECT min(x) + 5 FROM f)) e ON e.id = f.e WHERE f.id < 4 ORDER BY 1;
UPDATE e SET a = a WHERE id < (SELECT max(x) FROM f);

-- Joins on ranges, ORs and arrays.
SELECT count(*), sum(e.id) FROM f JOIN e ON e.id BETWEEN f.e AND f.e + f.x WHERE f.id < 12;
SELECT count(*), count(e.id) FROM f LEFT JOIN e ON e.id > f.e AND e.id < f.e + f.x WHERE f.id < 12;
SELECT count(*) FROM f JOIN e ON e.id = f.e OR e.b = f.id WHERE f.id IN (100, 200);
SELECT count(*) FROM f JOIN e ON e.id = ANY (ARRAY[f.e, f.x, f.e]) WHERE f.id < 12;
SELECT count(*) FROM f JOIN e ON f.id - 3 <> 0 AND e.id BETWEEN 100 / (f.id - 3) AND 100 / (f.id - 3) + 2 WHERE f.id < 6;

-- LIMIT and OFFSET.
SELECT e.id, f.x FROM e LEFT JOIN f ON f.e = e.id ORDER BY e.id DESC, f.x LIMIT 5;
SELECT * FROM (SELECT b FROM e UNION ALL SELECT e FROM f) u ORDER BY b DESC LIMIT 3 OFFSET 1980;
SELECT * FROM (SELECT id FROM e UNION ALL SELECT id FROM f UNION ALL SELECT 3) u ORDER BY id LIMIT 8;
SELECT id, s FROM e ORDER BY id LIMIT 2 OFFSET 1500;
SELECT id, s FROM e ORDER BY ts LIMIT 3 OFFSET 1023;
SELECT id FROM e ORDER BY ts OFFSET 2000;
SELECT id FROM e ORDER BY id LIMIT 0 OFFSET 5;
SELECT d FROM e WHERE id < 1000 ORDER BY d OFFSET 197 FETCH FIRST 1 ROW WITH TIES;
SELECT f.id, l.id FROM f, LATERAL (SELECT id, s FROM e ORDER BY ts LIMIT 1 OFFSET f.id) l WHERE f.id < 4 ORDER BY 1;
PREPARE page (int, int) AS SELECT id FROM e ORDER BY n DESC, id LIMIT $1 OFFSET $2;
EXECUTE page(2, 3);
EXECUTE page(NULL, 1999);
EXECUTE page(4, NULL);

-- Window functions.
SELECT d, count(*) OVER (ORDER BY d), rank() OVER (ORDER BY d) FROM e ORDER BY d LIMIT 3;
SELECT id, sum(a) OVER (ORDER BY id), lag(id) OVER (ORDER BY id) FROM e ORDER BY id LIMIT 3 OFFSET 2;
SELECT id, lead(id) OVER (ORDER BY id), count(*) OVER (ORDER BY id ROWS BETWEEN CURRENT ROW AND 2 FOLLOWING) FROM e ORDER BY id LIMIT 2;
SELECT id, sum(b) OVER w, count(b) OVER w, avg(a) OVER w, sum(n) OVER w, sum(id::bigint) FILTER (WHERE a > 2) OVER w
FROM e WHERE id BETWEEN 96 AND 110 WINDOW w AS (ORDER BY id ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING) ORDER BY id;
SELECT sum(v) OVER (ORDER BY k ROWS 1 PRECEDING)
FROM (VALUES (1, 1.50), (2, 2), (3, 3), (4, 'NaN'), (5, 5), (6, 6), (7, NULL), (8, NULL), (9, 'infinity'), (10, 1)) t (k, v);

-- Rows in a subquery, with NULLs on either side.
SELECT count(*) FROM e WHERE (id, a) NOT IN (SELECT e, x FROM f);
SELECT count(*) FROM e WHERE (b, a) NOT IN (SELECT e::bigint, x FROM f WHERE x IS NOT NULL);
SELECT count(*) FROM e WHERE (b, a) NOT IN (SELECT e, x FROM f WHERE false);
SELECT (a, s) IN (SELECT x, 'k_' || id FROM f WHERE id < 10), count(*) FROM e GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM e WHERE (n, id) NOT IN (SELECT id / 4.00, id FROM f);

-- Samoa skipped 30 December 2011, so two dates stand for one instant. The last date has no timestamp.
CREATE TABLE skipped_days (day date PRIMARY KEY, local timestamp UNIQUE, instant timestamptz UNIQUE);
INSERT INTO skipped_days VALUES ('2011-12-29', '2011-12-29', '2011-12-29 UTC'), ('2011-12-30', '2011-12-30', NULL),
    ('2011-12-31', '2011-12-31', 'infinity');
SET enable_seqscan = off;
SET timezone = 'Pacific/Apia';
SELECT day FROM skipped_days WHERE day >= '2011-12-31'::timestamptz ORDER BY 1;
SELECT day FROM skipped_days WHERE '2011-12-31'::timestamptz = day ORDER BY 1;
SELECT day FROM skipped_days WHERE day >= (SELECT '4714-11-24 12:00 BC'::timestamptz) ORDER BY 1;
SELECT day FROM skipped_days WHERE instant >= (SELECT '5874897-12-31'::date);
SELECT day FROM skipped_days WHERE instant < '5874897-12-31'::date;
SELECT day FROM skipped_days WHERE local = '5874897-12-31'::date;
SELECT min(day ORDER BY instant) FROM skipped_days;
RESET timezone;
RESET enable_seqscan;
