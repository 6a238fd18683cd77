-- A column of a view, a subquery or a CTE is computed only for the rows that reach it.
CREATE TABLE answers (id int PRIMARY KEY, kind text, given text, score int, tries int);
--> CREATE TABLE
INSERT INTO answers VALUES (1, 'number', '5', 8, 2), (2, 'word', 'blue', 0, 0), (3, 'number', '7', 9, 3);
--> INSERT 0 3
CREATE VIEW rates AS SELECT id, tries, score / tries AS rate, (SELECT 10 / a.tries FROM answers WHERE id = a.id) AS share FROM answers a;
--> CREATE VIEW
SELECT sum(rate) FILTER (WHERE tries > 0), sum(share) FILTER (WHERE tries = 2), array_agg(DISTINCT rate ORDER BY rate DESC) FILTER (WHERE tries > 0) FROM rates;
--> sum | sum | array_agg
--> 7 | 5 | {4,3}
SELECT id, sum(rate) FILTER (WHERE tries > 0) OVER (ORDER BY id), CASE WHEN tries > 0 THEN share END FROM rates;
--> id | sum | case
--> 1 | 4 | 5
--> 2 | 4 | NULL
--> 3 | 7 | 3
SELECT CASE WHEN tries > 0 THEN rate * rate + share END, coalesce(nullif(id, 1), rate), tries = 0 OR share > 3, tries > 0 AND rate > 3 FROM rates;
--> case | coalesce | ?column? | ?column?
--> 21 | 4 | t | t
--> NULL | 2 | t | f
--> 12 | 3 | f | f
SELECT id FROM rates WHERE tries = 0 OR share > 3;
--> id
--> 1
--> 2
SELECT CASE WHEN tries > 0 THEN twice END FROM (SELECT tries, rate + rate AS twice FROM rates) r;
--> case
--> 8
--> NULL
--> 6
SELECT rate FROM rates r WHERE id = 1 OR (SELECT kind FROM answers WHERE id = r.id) = 'number';
--> rate
--> 4
--> 3
SELECT a.id, r.rate FROM answers a LEFT JOIN rates r ON r.id = a.id * 2 - 1 ORDER BY 1;
--> id | rate
--> 1 | 4
--> 2 | 3
--> 3 | NULL
SELECT a.id, r.* FROM answers a LEFT JOIN (SELECT id, coalesce(score, 0) + 1 AS s, 1 + 1 / coalesce(tries + 1, 0) AS t FROM answers) r ON r.id = a.id + 1 ORDER BY 1;
--> id | id | s | t
--> 1 | 2 | 1 | 2
--> 2 | 3 | 10 | 1
--> 3 | NULL | NULL | NULL
SELECT a.id, CASE WHEN r.tries > 0 THEN r.share END FROM answers a JOIN rates r ON r.id >= a.id ORDER BY 1, 2;
--> id | case
--> 1 | 3
--> 1 | 5
--> 1 | NULL
--> 2 | 3
--> 2 | NULL
--> 3 | 3
SELECT share FROM rates ORDER BY tries DESC LIMIT 2;
--> share
--> 3
--> 5
SELECT sum(rate) FROM rates;
--> ERROR 22012: division by zero
WITH typed AS (SELECT kind, given::int AS n FROM answers) SELECT max(n) FILTER (WHERE kind = 'number') FROM typed;
--> max
--> 7
CREATE FUNCTION costly(i bigint) RETURNS bigint STABLE LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE 'call %', i; RETURN i; END$$;
--> CREATE FUNCTION
WITH details AS (SELECT id, costly(id) FROM answers) SELECT a.id, (SELECT json_agg(d) FILTER (WHERE d.id = a.id) FROM details d) FROM answers a ORDER BY a.id;
--> NOTICE: call 1
--> NOTICE: call 2
--> NOTICE: call 3
--> id | json_agg
--> 1 | [{"id":1,"costly":1}]
--> 2 | [{"id":2,"costly":2}]
--> 3 | [{"id":3,"costly":3}]
SELECT id, costly(id) FROM answers ORDER BY score DESC LIMIT 1;
--> NOTICE: call 3
--> id | costly
--> 3 | 3
SELECT sum(c) FROM answers a JOIN (SELECT kind, costly(max(id)) AS c FROM answers WHERE id <> 2 GROUP BY kind) g ON g.kind = a.kind;
--> NOTICE: call 3
--> sum
--> 6
-- Joins that read their inner side only as far as they need it.
CREATE TABLE big (id int PRIMARY KEY, k int, v int, note text);
--> CREATE TABLE
CREATE INDEX ON big (k, v);
--> CREATE INDEX
INSERT INTO big SELECT i, nullif(i / 500, 1), i % 700, 'note ' || i * 7 % 2003 FROM generate_series(1, 2003) i;
--> INSERT 0 2003
CREATE TABLE small (n int);
--> CREATE TABLE
INSERT INTO small VALUES (3), (NULL), (699), (0), (700), (2), (1), (2002), (4);
--> INSERT 0 9
ANALYZE;
--> ANALYZE
SELECT n FROM small WHERE EXISTS (SELECT FROM big WHERE id + 0 > n) ORDER BY 1;
--> n
--> 0
--> 1
--> 2
--> 3
--> 4
--> 699
--> 700
--> 2002
SELECT n FROM small WHERE NOT EXISTS (SELECT FROM big WHERE v + 0 > n) ORDER BY 1;
--> n
--> 699
--> 700
--> 2002
--> NULL
SELECT n FROM small WHERE EXISTS (SELECT FROM big WHERE v + 0 = n) ORDER BY 1;
--> n
--> 0
--> 1
--> 2
--> 3
--> 4
--> 699
SELECT n FROM small WHERE NOT EXISTS (SELECT FROM big WHERE v + 0 = n AND id > 1400 + n) ORDER BY 1;
--> n
--> 0
--> 1
--> 2
--> 3
--> 4
--> 699
--> 700
--> 2002
--> NULL
SELECT n FROM small WHERE NOT EXISTS (SELECT FROM big WHERE k = n) ORDER BY 1;
--> n
--> 1
--> 699
--> 700
--> 2002
--> NULL
SELECT n FROM small WHERE EXISTS (SELECT FROM big WHERE k = n AND v % 600 = 599 - n) ORDER BY 1;
--> n
--> 2
--> 3
SELECT n, EXISTS (SELECT FROM big WHERE k = n), EXISTS (SELECT FROM big WHERE v > n) FROM small ORDER BY 1;
--> n | exists | exists
--> 0 | t | t
--> 1 | f | t
--> 2 | t | t
--> 3 | t | t
--> 4 | t | t
--> 699 | f | f
--> 700 | f | f
--> 2002 | f | f
--> NULL | f | f
SELECT count(*), sum(id * n) FROM (SELECT * FROM small LEFT JOIN big ON v + 0 > n LIMIT 100000) j;
--> count | sum
--> 9979 | 19985865
SELECT count(*), sum(id * n) FROM (SELECT * FROM small JOIN big ON v + 0 < n LIMIT 100000) j;
--> count | sum
--> 6033 | 6824424009
SELECT n, b.id FROM small LEFT JOIN big b ON b.id = (SELECT id FROM big WHERE k = n ORDER BY v DESC LIMIT 1) ORDER BY 1;
--> n | id
--> 0 | 499
--> 1 | NULL
--> 2 | 1399
--> 3 | 1999
--> 4 | 2003
--> 699 | NULL
--> 700 | NULL
--> 2002 | NULL
--> NULL | NULL
SELECT n FROM small LEFT JOIN big ON k = n WHERE k IS NULL ORDER BY 1;
--> n
--> 1
--> 699
--> 700
--> 2002
--> NULL
SELECT n, count(*) FROM small LEFT JOIN big ON v = n WHERE k IS NULL GROUP BY 1 ORDER BY 1;
--> n | count
--> 0 | 1
--> 1 | 1
--> 2 | 1
--> 3 | 1
--> 4 | 1
--> 699 | 1
--> 700 | 1
--> 2002 | 1
--> NULL | 1
SELECT n, id FROM small FULL JOIN big ON id = n * 2 WHERE id < 5 ORDER BY 2;
--> n | id
--> NULL | 1
--> 1 | 2
--> NULL | 3
--> 2 | 4
SELECT n, (SELECT max(v) FROM big WHERE k = n), (SELECT min(id) FROM big WHERE id > n) FROM small ORDER BY 1;
--> n | max | min
--> 0 | 499 | 1
--> 1 | NULL | 2
--> 2 | 699 | 3
--> 3 | 599 | 4
--> 4 | 603 | 5
--> 699 | NULL | 700
--> 700 | NULL | 701
--> 2002 | NULL | 2003
--> NULL | NULL | NULL
SELECT id FROM big WHERE (k, v) > (SELECT k, v FROM big WHERE id = 2001) AND NOT id >= 2003;
--> id
--> 2002
SELECT EXISTS (SELECT DISTINCT v FROM big ORDER BY 1 FETCH FIRST 5 ROWS WITH TIES);
--> exists
--> t
UPDATE answers a SET score = CASE WHEN r.tries > 0 THEN r.rate + r.share END FROM rates r WHERE r.id = a.id;
--> UPDATE 3
SELECT id, score FROM answers ORDER BY id;
--> id | score
--> 1 | 9
--> 2 | NULL
--> 3 | 6
-- Pages.
SELECT * FROM big WHERE v % 3 > 0 ORDER BY id DESC LIMIT 2 OFFSET 1100;
--> id | k | v | note
--> 350 | 0 | 350 | note 447
--> 349 | 0 | 349 | note 440
SELECT * FROM big WHERE 1 / (id - 30) < 5 ORDER BY id LIMIT 2 OFFSET 20;
--> id | k | v | note
--> 21 | 0 | 21 | note 147
--> 22 | 0 | 22 | note 154
SELECT * FROM big WHERE v > 0 ORDER BY k, v OFFSET 1999;
--> id | k | v | note
--> 698 | NULL | 698 | note 880
--> 699 | NULL | 699 | note 887
SELECT * FROM big ORDER BY note, id LIMIT 2 OFFSET 1900;
--> id | k | v | note
--> 1274 | 2 | 574 | note 906
--> 988 | NULL | 288 | note 907
SELECT * FROM big WHERE v > 5 ORDER BY note DESC LIMIT 2 OFFSET 1500;
--> id | k | v | note
--> 205 | 0 | 205 | note 1435
--> 491 | 0 | 491 | note 1434
SELECT * FROM big ORDER BY k DESC, v DESC LIMIT 2 OFFSET 1999;
--> id | k | v | note
--> 4 | 0 | 4 | note 28
--> 3 | 0 | 3 | note 21
SELECT r, count(*), max(s) FROM (SELECT rank() OVER w AS r, sum(v) OVER w AS s FROM big WINDOW w AS (ORDER BY k)) x WHERE r <= 500 GROUP BY r ORDER BY r;
--> r | count | max
--> 1 | 499 | 124750
--> 500 | 500 | 329500
SELECT id FROM (SELECT id, row_number() OVER (ORDER BY id DESC) AS r FROM big) x WHERE r = 3;
--> id
--> 2001
SELECT id FROM (SELECT id, row_number() OVER (ORDER BY id DESC) AS r FROM big) x WHERE r < -1;
--> id
-- A policy checks only the rows that a join lets through.
CREATE ROLE needed_work_writer;
--> CREATE ROLE
GRANT ALL ON answers, small TO needed_work_writer;
--> GRANT
CREATE POLICY low ON answers USING (tries IS NULL OR id < 10);
--> CREATE POLICY
ALTER TABLE answers ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
SET ROLE needed_work_writer;
--> SET
UPDATE answers SET id = id + 100 FROM small WHERE n = id + 5000;
--> UPDATE 0
UPDATE answers SET id = id + 100 FROM small WHERE n = id;
--> ERROR 42501: new row violates row-level security policy for table "answers"
RESET ROLE;
--> RESET
DROP OWNED BY needed_work_writer;
--> DROP OWNED
DROP ROLE needed_work_writer;
--> DROP ROLE

-- A subquery in a branch, and the actions of a MERGE, evaluate a column only where they use it.
CREATE TABLE divisor (id int PRIMARY KEY, x int);
--> CREATE TABLE
CREATE TABLE quotient (id int PRIMARY KEY, y int);
--> CREATE TABLE
INSERT INTO divisor VALUES (1, 0), (2, 5), (3, 0), (4, 2);
--> INSERT 0 4
INSERT INTO quotient VALUES (1, 0), (2, 0), (5, 0);
--> INSERT 0 3
CREATE VIEW divided AS SELECT id, x, 10 / x AS r, (SELECT 20 / x) AS q FROM divisor;
--> CREATE VIEW
SELECT id, CASE WHEN x > 0 THEN (SELECT r) END, x > 0 AND EXISTS (SELECT FROM quotient WHERE id = q - 2)
  FROM divided ORDER BY 1;
--> id | case | ?column?
--> 1 | NULL | f
--> 2 | 2 | t
--> 3 | NULL | f
--> 4 | 5 | f
MERGE INTO quotient t USING divided s ON s.id = t.id WHEN MATCHED AND s.x > 0 THEN UPDATE SET y = r;
--> MERGE 1
MERGE INTO quotient t USING divided s ON s.id = t.id
  WHEN MATCHED AND s.x > 0 THEN UPDATE SET y = y + r + q
  WHEN MATCHED THEN UPDATE SET y = -1;
--> MERGE 2
MERGE INTO quotient t USING divided s ON s.id = t.id
  WHEN NOT MATCHED THEN INSERT VALUES (id, CASE WHEN x > 0 THEN r + q END) RETURNING t.*;
--> id | y
--> 3 | NULL
--> 4 | 15
--> MERGE 2
UPDATE quotient t SET y = CASE WHEN x > 0 THEN y + r ELSE y END FROM divided s WHERE s.id = t.id;
--> UPDATE 4
SELECT * FROM quotient ORDER BY 1;
--> id | y
--> 1 | -1
--> 2 | 10
--> 3 | NULL
--> 4 | 20
--> 5 | 0
MERGE INTO quotient t USING divided s ON s.id = t.id WHEN MATCHED THEN UPDATE SET y = r;
--> ERROR 22012: division by zero

-- A LIMIT above window functions that look ahead or have partitions.
CREATE TABLE reading (id int PRIMARY KEY, part int, at int, c char(4), n name, ip inet);
--> CREATE TABLE
INSERT INTO reading SELECT i, nullif(i % 4, 0), i / 2, 'a' || i, 'a' || i, inet '10.0.0.250/24' + i
  FROM generate_series(1, 12) i;
--> INSERT 0 12
SELECT id, lead(id) OVER w, lead(id, 3) OVER w, lag(id, -2) OVER w FROM reading WINDOW w AS (ORDER BY id) ORDER BY id
  LIMIT 2 OFFSET 1;
--> id | lead | lead | lag
--> 2 | 3 | 5 | 4
--> 3 | 4 | 6 | 5
SELECT at, lead(at, 2) OVER (ORDER BY at) IS NULL FROM reading ORDER BY at LIMIT 2;
--> at | ?column?
--> 0 | f
--> 1 | f
SELECT id, lead(id) OVER (ORDER BY id) FROM reading ORDER BY id DESC LIMIT 2;
--> id | lead
--> 12 | NULL
--> 11 | 12
SELECT id, lead(id) OVER w, count(*) OVER w FROM reading WINDOW w AS (PARTITION BY part ORDER BY id)
  ORDER BY part DESC, id LIMIT 4;
--> id | lead | count
--> 4 | 8 | 1
--> 8 | 12 | 2
--> 12 | NULL | 3
--> 3 | 7 | 1
SELECT id, sum(id) OVER (PARTITION BY part ORDER BY id) FROM reading ORDER BY part, id DESC LIMIT 4;
--> id | sum
--> 9 | 15
--> 5 | 6
--> 1 | 1
--> 10 | 18
SELECT id, sum(id) OVER (PARTITION BY part) FROM reading ORDER BY part, id LIMIT 1;
--> id | sum
--> 1 | 15
SELECT id, rank() OVER (PARTITION BY part, at ORDER BY id) FROM reading ORDER BY part, id DESC LIMIT 2;
--> id | rank
--> 9 | 1
--> 5 | 1

-- Further conditions that bound an index scan.
CREATE INDEX ON reading (at);
--> CREATE INDEX
CREATE INDEX ON reading (c);
--> CREATE INDEX
CREATE INDEX ON reading (n);
--> CREATE INDEX
CREATE INDEX ON reading (ip);
--> CREATE INDEX
SET enable_seqscan = off;
--> SET
SELECT at FROM reading UNION SELECT id FROM reading ORDER BY 1 DESC LIMIT 8;
--> at
--> 12
--> 11
--> 10
--> 9
--> 8
--> 7
--> 6
--> 5
SELECT min(at), max(at) FROM (SELECT at FROM reading UNION ALL SELECT part FROM reading UNION ALL SELECT NULL) u;
--> min | max
--> 0 | 6
SELECT count(*) FROM reading WHERE at < ANY ('{1,NULL,3}');
--> count
--> 5
SELECT count(*) FROM reading WHERE at >= ANY ('{5,4,99999999999}'::bigint[]);
--> count
--> 5
SELECT count(*) FROM reading WHERE at > ANY ('{NULL}') OR at < ANY ('{}');
--> count
--> 0
SELECT c FROM reading WHERE c LIKE 'a1 %' OR c LIKE 'a2  ' OR c LIKE 'a3' OR c ~ '^a4 +$' ORDER BY 1;
--> c
--> "a1  "
--> "a2  "
--> "a4  "
SELECT c FROM reading WHERE c ~>=~ 'a8 ' OR c ~<~ 'a10' ORDER BY 1;
--> c
--> "a1  "
--> "a8  "
--> "a9  "
SELECT n FROM reading WHERE n LIKE 'a1%' OR n LIKE 'a2' ORDER BY 1;
--> n
--> a1
--> a10
--> a11
--> a12
--> a2
SELECT ip FROM reading WHERE ip <<= '10.0.0.0/24' ORDER BY 1;
--> ip
--> 10.0.0.251/24
--> 10.0.0.252/24
--> 10.0.0.253/24
--> 10.0.0.254/24
--> 10.0.0.255/24
SELECT count(*) FROM reading WHERE ip << '10.0.0.0/24' OR '10.0.1.7/23' >> ip;
--> count
--> 12
RESET enable_seqscan;
--> RESET
