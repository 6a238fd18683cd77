-- TABLESAMPLE. The servers choose different rows, but about the same number of them.
CREATE TABLE many AS SELECT n FROM generate_series(1, 10000) AS n;
--> SELECT 10000
SELECT count(*) BETWEEN 700 AND 1300, avg(n) BETWEEN 4000 AND 6000 FROM many TABLESAMPLE BERNOULLI (10);
--> ?column? | ?column?
--> t | t
SELECT count(*) BETWEEN 2100 AND 2900 FROM many AS m TABLESAMPLE BERNOULLI (50) REPEATABLE (1) JOIN many TABLESAMPLE BERNOULLI (50) REPEATABLE (2) USING (n);
--> ?column?
--> t
SELECT n FROM many TABLESAMPLE SYSTEM (30) REPEATABLE (7) EXCEPT SELECT n FROM many TABLESAMPLE SYSTEM (30) REPEATABLE (7);
--> n
SELECT p, (SELECT count(*) FROM many TABLESAMPLE SYSTEM (p)) FROM (VALUES (0), (100)) AS v (p);
--> p | count
--> 0 | 0
--> 100 | 10000
CREATE VIEW sampled AS SELECT n FROM many TABLESAMPLE SYSTEM (5 - 5) REPEATABLE (2);
--> CREATE VIEW
SELECT pg_get_viewdef('sampled'), (SELECT count(*) FROM sampled);
--> pg_get_viewdef | count
-->  SELECT n
-->    FROM many TABLESAMPLE system ((5 - 5)) REPEATABLE (2); | 0
SELECT * FROM sampled TABLESAMPLE SYSTEM (1);
--> ERROR 0A000 at 15: TABLESAMPLE clause can only be applied to tables and materialized views
SELECT * FROM many TABLESAMPLE SYSTEM (101);
--> ERROR 2202H: sample percentage must be between 0 and 100
SELECT * FROM many TABLESAMPLE SYSTEM (NULL);
--> ERROR 2202H: TABLESAMPLE parameter cannot be null
SELECT * FROM many TABLESAMPLE SYSTEM (1) REPEATABLE (NULL);
--> ERROR 2202G: TABLESAMPLE REPEATABLE parameter cannot be null
SELECT * FROM many TABLESAMPLE SYSTEM (1, 2);
--> ERROR 2202H at 32: tablesample method system requires 1 argument, not 2
SELECT * FROM many TABLESAMPLE SYSTEM (true);
--> ERROR 42804 at 40: argument of TABLESAMPLE must be type real, not type boolean
SELECT * FROM many TABLESAMPLE lottery (1);
--> ERROR 42704 at 32: tablesample method lottery does not exist

-- WHERE CURRENT OF.
CREATE TABLE seats (line text, seat int, guest int, PRIMARY KEY (line, seat));
--> CREATE TABLE
INSERT INTO seats VALUES ('a', 1, 1), ('a', 2, 2), ('b', 1, 3);
--> INSERT 0 3
PREPARE leave AS DELETE FROM seats WHERE CURRENT OF c RETURNING *;
--> PREPARE
EXECUTE leave;
--> ERROR 34000: cursor "c" does not exist
\set ON_ERROR_ROLLBACK on
BEGIN;
--> BEGIN
DECLARE c SCROLL CURSOR FOR SELECT guest FROM seats;
--> DECLARE CURSOR
EXECUTE leave;
--> ERROR 24000: cursor "c" is not positioned on a row
FETCH 2 c;
--> guest
--> 1
--> 2
--> FETCH 2
UPDATE seats SET guest = guest + 10 WHERE CURRENT OF c;
--> UPDATE 1
UPDATE seats SET guest = guest + 10 WHERE CURRENT OF c RETURNING *;
--> line | seat | guest
--> a | 2 | 22
--> UPDATE 1
DELETE FROM many WHERE CURRENT OF c;
--> ERROR 24000: cursor "c" is not a simply updatable scan of table "many"
MOVE FIRST c;
--> MOVE 1
EXECUTE leave;
--> line | seat | guest
--> a | 1 | 1
--> DELETE 1
EXECUTE leave;
--> line | seat | guest
--> DELETE 0
FETCH ALL c;
--> guest
--> 2
--> 3
--> FETCH 2
EXECUTE leave;
--> ERROR 24000: cursor "c" is not positioned on a row
DECLARE joined CURSOR FOR SELECT line FROM seats JOIN many ON n = guest ORDER BY n DESC FOR UPDATE OF many;
--> DECLARE CURSOR
FETCH joined;
--> line
--> a
--> FETCH 1
DELETE FROM many WHERE CURRENT OF joined RETURNING n;
--> n
--> 22
--> DELETE 1
DELETE FROM seats WHERE CURRENT OF joined;
--> ERROR 24000: cursor "joined" does not have a FOR UPDATE/SHARE reference to table "seats"
DECLARE counted CURSOR FOR SELECT count(*) FROM seats;
--> DECLARE CURSOR
FETCH counted;
--> count
--> 2
--> FETCH 1
DELETE FROM seats WHERE CURRENT OF counted;
--> ERROR 24000: cursor "counted" is not a simply updatable scan of table "seats"
DECLARE broken CURSOR WITH HOLD FOR SELECT 1 / (n - 1) FROM many;
--> DECLARE CURSOR
FETCH broken;
--> ERROR 22012: division by zero
FETCH broken;
--> ERROR 55000: portal "broken" cannot be run
DECLARE held CURSOR WITH HOLD FOR SELECT FROM seats;
--> DECLARE CURSOR
COMMIT;
--> COMMIT
DELETE FROM seats WHERE CURRENT OF held;
--> ERROR 24000: cursor "held" is held from a previous transaction

-- COPY with a condition, and in another encoding.
CREATE TABLE loaded (id serial, word text NOT NULL);
--> CREATE TABLE
COPY loaded (word) FROM STDIN (ENCODING 'latin1') WHERE id <> 2 AND word <> 'no';
ä
b
no
\N
\.
--> COPY 1
SELECT * FROM loaded;
--> id | word
--> 1 | Ã¤
COPY loaded TO STDOUT (ENCODING 'win1252');
--> "1\tä\n"
--> COPY 1
COPY loaded TO STDOUT (ENCODING 'koi8r');
--> ERROR 22P05: character with byte sequence 0xc3 0x83 in encoding "UTF8" has no equivalent in encoding "KOI8R"
COPY loaded TO STDOUT (ENCODING 'none');
--> ERROR 22023 at 24: argument to option "encoding" must be a valid encoding name
COPY loaded FROM STDIN WHERE count(*) > 1;
--> ERROR 42803 at 30: aggregate functions are not allowed in COPY FROM WHERE conditions
COPY loaded FROM STDIN WHERE id IN (SELECT 1);
--> ERROR 0A000 at 33: cannot use subquery in COPY FROM WHERE condition
COPY loaded FROM STDIN WHERE id;
--> ERROR 42804 at 30: argument of WHERE must be type boolean, not type integer
