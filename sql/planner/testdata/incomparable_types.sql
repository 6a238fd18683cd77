-- Arrays and rows can be compared only as far as their elements can.
CREATE TYPE tagged AS (tag int, body json);
--> CREATE TYPE
CREATE TABLE things (id int PRIMARY KEY, list json[], item tagged, ids xid[]);
--> CREATE TABLE
INSERT INTO things VALUES (1, ARRAY['1'::json], (1, '1'), '{1}'), (2, ARRAY['2'::json], (2, '2'), '{1}');
--> INSERT 0 2
SELECT id FROM things ORDER BY list;
--> ERROR 42883 at 32: could not identify an ordering operator for type json[]
--> HINT: Use an explicit ordering operator or modify the query.
SELECT id FROM things ORDER BY item;
--> ERROR 42883 at 32: could not identify an ordering operator for type tagged
--> HINT: Use an explicit ordering operator or modify the query.
SELECT id FROM things ORDER BY ids;
--> ERROR 42883 at 32: could not identify an ordering operator for type xid[]
--> HINT: Use an explicit ordering operator or modify the query.
SELECT DISTINCT ids FROM things;
--> ids
--> {1}
SELECT DISTINCT list FROM things;
--> ERROR 42883 at 17: could not identify an equality operator for type json[]
SELECT item FROM things GROUP BY item;
--> ERROR 42883 at 34: could not identify an equality operator for type tagged
SELECT greatest(list, list) FROM things;
--> ERROR 42883: could not identify a comparison function for type json[]
SELECT list = list FROM things;
--> ERROR 42883: could not identify an equality operator for type json
SELECT list < list FROM things;
--> ERROR 42883: could not identify a comparison function for type json
SELECT list @> list FROM things;
--> ERROR 42883: could not identify an equality operator for type json
SELECT array_position(list, '1') FROM things;
--> ERROR 42883: could not identify an equality operator for type json
SELECT array_remove(list, '1') FROM things;
--> ERROR 42883: could not identify an equality operator for type json
SELECT item = item FROM things;
--> ERROR 42883: could not identify an equality operator for type json
SELECT a.item < b.item, a.ids = b.ids FROM things a, things b WHERE a.id = 1 AND b.id = 2;
--> ?column? | ?column?
--> t | t
SELECT ARRAY[ROW(1, 2)] = ARRAY[ROW(1, 'x'::text)];
--> ERROR 42804: cannot compare dissimilar column types integer and text at record column 2
SELECT ARRAY[ROW(1, 2)] < ARRAY[ROW(1, 2, 3)];
--> ERROR 42804: cannot compare record types with different numbers of columns
SELECT ARRAY[ROW(1, 'x'::text)] < ARRAY[ROW(1, 'y'::text)];
--> ?column?
--> t
WITH RECURSIVE r (j) AS (SELECT '1'::json UNION SELECT j FROM r) SELECT * FROM r;
--> ERROR 42883 at 33: could not identify an equality operator for type json
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n FROM r) CYCLE n SET seen TO json '1' DEFAULT json '0' USING path
SELECT n FROM r;
--> ERROR 42883: could not identify an equality operator for type json
-- The terms of a recursive query must agree on the collation.
WITH RECURSIVE r (s) AS (
    SELECT s FROM (SELECT 'a' COLLATE "POSIX") AS t (s) UNION ALL SELECT (s || 'b') COLLATE "C" FROM r WHERE s = 'a')
SELECT * FROM r;
--> ERROR 42P21 at 38: recursive query "r" column 1 has collation "POSIX" in non-recursive term but collation "C" overall
--> HINT: Use the COLLATE clause to set the collation of the non-recursive term.
WITH RECURSIVE r (s) AS (SELECT 'a' COLLATE "POSIX" UNION ALL SELECT s || 'b' FROM r WHERE length(s) < 2)
SELECT * FROM r;
--> s
--> a
--> ab
