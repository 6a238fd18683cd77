-- Arrays and rows can be compared only as far as their elements can.
CREATE TYPE tagged AS (tag int, body json);
CREATE TABLE things (id int PRIMARY KEY, list json[], item tagged, ids xid[]);
INSERT INTO things VALUES (1, ARRAY['1'::json], (1, '1'), '{1}'), (2, ARRAY['2'::json], (2, '2'), '{1}');
SELECT id FROM things ORDER BY list;
SELECT id FROM things ORDER BY item;
SELECT id FROM things ORDER BY ids;
SELECT DISTINCT ids FROM things;
SELECT DISTINCT list FROM things;
SELECT item FROM things GROUP BY item;
SELECT greatest(list, list) FROM things;
SELECT list = list FROM things;
SELECT list < list FROM things;
SELECT list @> list FROM things;
SELECT array_position(list, '1') FROM things;
SELECT array_remove(list, '1') FROM things;
SELECT item = item FROM things;
SELECT a.item < b.item, a.ids = b.ids FROM things a, things b WHERE a.id = 1 AND b.id = 2;
SELECT ARRAY[ROW(1, 2)] = ARRAY[ROW(1, 'x'::text)];
SELECT ARRAY[ROW(1, 2)] < ARRAY[ROW(1, 2, 3)];
SELECT ARRAY[ROW(1, 'x'::text)] < ARRAY[ROW(1, 'y'::text)];
WITH RECURSIVE r (j) AS (SELECT '1'::json UNION SELECT j FROM r) SELECT * FROM r;
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n FROM r) CYCLE n SET seen TO json '1' DEFAULT json '0' USING path
SELECT n FROM r;
-- The terms of a recursive query must agree on the collation.
WITH RECURSIVE r (s) AS (
    SELECT s FROM (SELECT 'a' COLLATE "POSIX") AS t (s) UNION ALL SELECT (s || 'b') COLLATE "C" FROM r WHERE s = 'a')
SELECT * FROM r;
WITH RECURSIVE r (s) AS (SELECT 'a' COLLATE "POSIX" UNION ALL SELECT s || 'b' FROM r WHERE length(s) < 2)
SELECT * FROM r;
