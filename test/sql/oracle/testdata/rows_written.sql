\set VERBOSITY verbose
CREATE TABLE inserttest (col1 int4, col2 int4 NOT NULL, col3 text DEFAULT 'testing');
INSERT INTO inserttest (col1, col2, col3) VALUES (DEFAULT, DEFAULT, DEFAULT);
INSERT INTO inserttest (col2, col3) VALUES (3, DEFAULT);
INSERT INTO inserttest (col1, col2, col3) VALUES (DEFAULT, 5, DEFAULT);
INSERT INTO inserttest VALUES (DEFAULT, 5, 'test');
INSERT INTO inserttest VALUES (DEFAULT, 7);
INSERT INTO inserttest (col1, col2, col3) VALUES (DEFAULT, DEFAULT);
INSERT INTO inserttest (col1, col2, col3) VALUES (1, 2);
INSERT INTO inserttest (col1) VALUES (1, 2);
INSERT INTO inserttest (col1) VALUES (DEFAULT, DEFAULT);
INSERT INTO inserttest (col1, col1) VALUES (1, 2);
INSERT INTO inserttest (nosuch) VALUES (1);
INSERT INTO inserttest VALUES (1, 2, 'x', 4);
INSERT INTO inserttest VALUES (10, 20, '40'), (-1, 2, DEFAULT), ((SELECT 2), (SELECT i FROM (VALUES (3)) AS foo (i)), 'values are fun!');
INSERT INTO inserttest VALUES (30, 50, repeat('x', 10)), (1, 'y', 'z');
INSERT INTO inserttest SELECT 1;
INSERT INTO inserttest SELECT 1, 2, 3, 4;
INSERT INTO inserttest SELECT 1, 'x';
INSERT INTO inserttest SELECT 1, 2, 3;
INSERT INTO inserttest VALUES (1, 2, 3), (4, 5, DEFAULT);
INSERT INTO inserttest (col3, col2) SELECT 'a', 1 ORDER BY 1 LIMIT 1;
INSERT INTO inserttest VALUES (1, true);
INSERT INTO inserttest VALUES (1, 2.6);
INSERT INTO inserttest VALUES ('1', '2.6');
INSERT INTO inserttest AS i (col2) VALUES (100) RETURNING i.col2, inserttest.col2;
INSERT INTO inserttest AS i (col2) VALUES (100) RETURNING i.*, col2 + 1 AS next;
INSERT INTO inserttest (inserttest.col2) VALUES (1);
INSERT INTO nosuch VALUES (1);
INSERT INTO inserttest DEFAULT VALUES;
INSERT INTO inserttest (col1) DEFAULT VALUES;
INSERT INTO inserttest VALUES (DEFAULT + 1, 2);
INSERT INTO inserttest VALUES (sum(1), 2);
INSERT INTO inserttest VALUES (col1, 2);
SELECT * FROM inserttest ORDER BY col1, col2, col3;
-- Composite columns.
CREATE TYPE insert_test_type AS (if1 int, if2 text[]);
CREATE TABLE inserttest2 (f1 int, f2 int[], f3 insert_test_type, f4 insert_test_type[]);
UPDATE inserttest2 SET f3 = ROW(1, '{a}'), f3.if1 = 2;
-- Updates.
CREATE TABLE update_test (a int DEFAULT 10, b int, c text);
INSERT INTO update_test VALUES (5, 10, 'foo');
INSERT INTO update_test (b, a) VALUES (15, 10);
UPDATE update_test SET a = DEFAULT, b = DEFAULT;
SELECT * FROM update_test;
UPDATE update_test AS t SET b = 10 WHERE t.a = 10;
UPDATE update_test t SET b = t.b + 10 WHERE t.a = 10;
UPDATE update_test AS t SET t.b = t.b + 10 WHERE t.a = 10;
UPDATE update_test t SET b = update_test.b + 10;
UPDATE update_test SET a = v.i FROM (VALUES (100, 20)) AS v (i, j) WHERE update_test.b = v.j;
SELECT * FROM update_test;
UPDATE update_test SET a = v.* FROM (VALUES (100, 20)) AS v (i, j) WHERE update_test.b = v.j;
INSERT INTO update_test SELECT a, b + 1, c FROM update_test;
UPDATE update_test SET (c, b, a) = ('bugle', b + 11, DEFAULT) WHERE c = 'foo';
UPDATE update_test SET (c, b) = ('car', a + b), a = a + 1 WHERE a = 10;
SELECT * FROM update_test ORDER BY a, b, c;
UPDATE update_test SET (c, b) = ('car', a + b), b = a + 1 WHERE a = 10;
UPDATE update_test SET (a, b) = (SELECT b, a FROM update_test s WHERE s.a = update_test.a LIMIT 1) WHERE a = 100;
UPDATE update_test SET (b, a) = (SELECT a + 1, b FROM update_test) WHERE a = 1000;
UPDATE update_test SET (a, b) = (1, 2, 3);
UPDATE update_test SET (a, b) = (SELECT 1);
UPDATE update_test SET (a, b) = ROW(1, 2) WHERE false;
UPDATE update_test SET (a, b) = v.* FROM (VALUES (21, 100)) AS v (i, j) WHERE update_test.a = v.i;
UPDATE update_test SET a = 1, a = 2;
UPDATE update_test SET nosuch = 1;
UPDATE update_test SET a = 'x';
UPDATE update_test SET a = true;
UPDATE update_test SET a = sum(b);
UPDATE update_test SET a = 1 FROM update_test;
UPDATE nosuch SET a = 1;
UPDATE update_test SET a = 1 WHERE a = 'x' RETURNING *;
UPDATE update_test SET c = repeat('x', 5) WHERE c = 'car' RETURNING a, b, char_length(c), update_test.*;
UPDATE update_test t SET a = 1 FROM gx;
UPDATE update_test SET a = 1 ORDER BY a;
UPDATE ONLY update_test SET b = 7 WHERE a IS NULL;
UPDATE update_test * SET b = 7 WHERE a IS NULL;
-- Deletes.
CREATE TABLE delete_test (id SERIAL PRIMARY KEY, a INT, b text);
INSERT INTO delete_test (a) VALUES (10), (50), (100);
DELETE FROM delete_test AS dt WHERE dt.a > 75;
DELETE FROM delete_test dt WHERE delete_test.a > 25;
SELECT id, a, char_length(b) FROM delete_test;
DELETE FROM delete_test WHERE a > 25 RETURNING *;
DELETE FROM delete_test USING delete_test;
DELETE FROM delete_test USING nosuch;
DELETE FROM delete_test WHERE a = sum(a);
DELETE FROM delete_test LIMIT 1;
DELETE FROM delete_test d USING (VALUES (10), (10)) v (x) WHERE d.a = v.x RETURNING d.id, v.x;
-- Conflicts.
CREATE TABLE ic (key int4 UNIQUE, fruit text, n int DEFAULT 0, CONSTRAINT fruity UNIQUE (fruit));
INSERT INTO ic VALUES (1, 'Apple') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit;
INSERT INTO ic VALUES (1, 'Pear') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit, n = ic.n + 1 RETURNING *;
INSERT INTO ic VALUES (1, 'Fig') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit WHERE ic.n > 5 RETURNING *;
INSERT INTO ic VALUES (1, 'Fig') ON CONFLICT DO NOTHING;
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (key) DO NOTHING;
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT ON CONSTRAINT fruity DO UPDATE SET key = 5;
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT ON CONSTRAINT nosuch DO NOTHING;
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (n) DO NOTHING;
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (key, fruit) DO NOTHING;
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (lower(fruit)) DO NOTHING;
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT DO UPDATE SET fruit = 'x';
INSERT INTO ic VALUES (7, 'A'), (7, 'B') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit;
INSERT INTO ic VALUES (7, 'A'), (7, 'B') ON CONFLICT (key) DO NOTHING;
INSERT INTO ic AS i VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = i.fruit || excluded.fruit RETURNING i.*;
INSERT INTO ic AS i VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = ic.fruit;
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = fruit;
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = fruit || 'x';
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET excluded.fruit = 'x';
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = excluded.nosuch;
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET (fruit, n) = (SELECT 'sub' || excluded.fruit, ic.n + 10) RETURNING *;
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key int4_ops) DO NOTHING;
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) WHERE true DO NOTHING;
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET n = DEFAULT WHERE excluded.key = 7 RETURNING n;
SELECT * FROM ic ORDER BY 1;
-- COPY.
COPY ic TO STDOUT;
COPY ic (fruit, key) TO STDOUT (FORMAT csv, HEADER, FORCE_QUOTE (fruit));
COPY (SELECT 'a,b', 'q"q', NULL, '', E'n\nl', E'\\') TO STDOUT (FORMAT csv);
COPY (SELECT 'a	b', NULL, '', E'n\nl\r', E'\\') TO STDOUT;
COPY (SELECT 1, NULL) TO STDOUT (NULL 'null', DELIMITER '|');
COPY (SELECT 1, 'a b') TO STDOUT CSV DELIMITER ' ' QUOTE '''' FORCE QUOTE *;
COPY (SELECT 1) TO STDOUT (FORMAT nosuch);
COPY ic TO STDOUT (DELIMITER 'ab');
COPY ic TO STDOUT (DELIMITER 'a');
COPY ic TO STDOUT (QUOTE '"');
COPY ic TO STDOUT (FORMAT csv, QUOTE 'ab');
COPY ic TO STDOUT (FORMAT csv, DELIMITER '"');
COPY ic TO STDOUT (NULL E'\n');
COPY ic TO STDOUT (nosuch 1);
COPY ic TO STDOUT (FORMAT csv, FORMAT text);
COPY ic TO STDOUT (FORCE_QUOTE (key));
COPY ic (nosuch) TO STDOUT;
COPY ic (key, key) TO STDOUT;
COPY nosuch TO STDOUT;
10	Kiwi	1
11	\N	\N
12	a\tb\\c\x41\101	3
\.
COPY ic (key, fruit) FROM stdin (FORMAT csv, HEADER);
k,f
20,"quo""ted"
21,
22,""
\.
COPY ic FROM stdin;
30	x
\.
COPY ic FROM stdin;
30	x	1	2
\.
COPY ic FROM stdin;
x	x	1
\.
COPY ic FROM stdin;
1	x	1
\.
COPY ic FROM stdin (FORMAT csv);
30,"x
\.
COPY ic FROM stdin (FORMAT csv, HEADER match);
key,nosuch,n
\.
COPY ic FROM stdin (FORMAT csv, FORCE_NULL (fruit), NULL 'x');
40,"x",1
41,"y",1
\.
COPY ic FROM stdin WHERE key > 50;
49	p	0
51	q	0
\.
SELECT * FROM ic ORDER BY 1;
-- RETURNING and generated columns.
CREATE TABLE gtest (a int PRIMARY KEY, b int GENERATED ALWAYS AS (a * 2) STORED, c text GENERATED ALWAYS AS (a::text || 'x') STORED);
\d gtest
INSERT INTO gtest VALUES (1), (2, DEFAULT) RETURNING *;
INSERT INTO gtest VALUES (3, 33);
INSERT INTO gtest VALUES (3, NULL);
INSERT INTO gtest (a, b) SELECT 3, 4;
UPDATE gtest SET b = DEFAULT WHERE a = 1;
UPDATE gtest SET b = 11 WHERE a = 1;
UPDATE gtest SET a = 11 WHERE a = 1 RETURNING b, c;
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (b * 2) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (a * 2) STORED, c int GENERATED ALWAYS AS (b * 3) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (nosuch * 2) STORED);
CREATE TABLE gtest_bad (a int, b float8 GENERATED ALWAYS AS (random()) STORED);
CREATE TABLE gtest_bad (a int, b int DEFAULT 5 GENERATED ALWAYS AS (a * 2) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (a * 2) STORED GENERATED ALWAYS AS (a * 3) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS IDENTITY GENERATED ALWAYS AS (a * 2) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (sum(a)) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (row_number() OVER ()) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS ((SELECT 1)) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (generate_series(1, a)) STORED);
CREATE TABLE gtest_bad (a int, b int GENERATED BY DEFAULT AS (a * 2) STORED);
ALTER TABLE gtest ALTER b SET DEFAULT 5;
ALTER TABLE gtest ALTER b DROP DEFAULT;
ALTER TABLE gtest DROP COLUMN a;
ALTER TABLE gtest ADD d int GENERATED ALWAYS AS (a + 1) STORED;
ALTER TABLE gtest ALTER a TYPE bigint;
SELECT * FROM gtest ORDER BY a;
-- Identity.
CREATE TABLE itest (a int GENERATED ALWAYS AS IDENTITY, b text);
CREATE TABLE itest2 (a bigint GENERATED BY DEFAULT AS IDENTITY (START WITH 7 INCREMENT BY 5), b text);
CREATE TABLE itest_bad (a text GENERATED ALWAYS AS IDENTITY);
CREATE TABLE itest_bad (a int GENERATED ALWAYS AS IDENTITY DEFAULT 5);
CREATE TABLE itest_bad (a serial GENERATED ALWAYS AS IDENTITY);
CREATE TABLE itest_bad (a int GENERATED ALWAYS AS IDENTITY GENERATED ALWAYS AS IDENTITY);
\d itest
\d itest2
INSERT INTO itest VALUES (1, 'a');
INSERT INTO itest VALUES (DEFAULT, 'a') RETURNING a;
INSERT INTO itest OVERRIDING SYSTEM VALUE VALUES (10, 'b') RETURNING a;
INSERT INTO itest OVERRIDING USER VALUE VALUES (10, 'c') RETURNING a;
INSERT INTO itest2 OVERRIDING USER VALUE VALUES (10, 'c') RETURNING a;
INSERT INTO itest2 VALUES (10, 'c'), (DEFAULT, 'd') RETURNING a;
INSERT INTO itest2 (b) VALUES ('x'), ('y') RETURNING a;
UPDATE itest SET a = 101 WHERE a = 1;
UPDATE itest SET a = DEFAULT WHERE a = 1 RETURNING a;
ALTER TABLE itest ALTER a DROP NOT NULL;
ALTER TABLE itest ALTER a SET DEFAULT 1;
ALTER TABLE itest ALTER b ADD GENERATED ALWAYS AS IDENTITY;
ALTER TABLE itest ALTER a DROP IDENTITY;
ALTER TABLE itest ALTER a DROP IDENTITY;
ALTER TABLE itest ALTER a DROP IDENTITY IF EXISTS;
ALTER TABLE itest ALTER a ADD GENERATED BY DEFAULT AS IDENTITY (START 50);
INSERT INTO itest DEFAULT VALUES RETURNING a;
ALTER TABLE itest ALTER a RESTART WITH 70;
INSERT INTO itest DEFAULT VALUES RETURNING a;
DROP SEQUENCE itest_a_seq;
-- TRUNCATE, foreign keys.
CREATE TABLE pk (a int PRIMARY KEY, b text);
CREATE TABLE fk (a int, b int REFERENCES pk ON UPDATE CASCADE ON DELETE SET NULL);
CREATE TABLE fk2 (a int PRIMARY KEY, b int CONSTRAINT fk2b REFERENCES pk ON DELETE RESTRICT);
INSERT INTO pk VALUES (1, 'a'), (2, 'b'), (3, 'c');
INSERT INTO fk VALUES (1, 1), (2, 2), (3, NULL);
INSERT INTO fk VALUES (1, 4);
INSERT INTO fk2 VALUES (1, 3), (2, 9);
INSERT INTO fk2 VALUES (1, 3);
UPDATE pk SET a = a + 10 WHERE a < 3;
SELECT * FROM fk ORDER BY 1;
DELETE FROM pk WHERE a = 3;
DELETE FROM pk WHERE a = 11;
UPDATE pk SET a = 4 WHERE a = 3;
SELECT * FROM fk ORDER BY 1;
TRUNCATE pk;
TRUNCATE pk, fk, fk2;
DROP TABLE pk;
CREATE TABLE fkm (a int, b int, FOREIGN KEY (a, b) REFERENCES pk (a, b));
CREATE TABLE pk2 (a int, b int, PRIMARY KEY (a, b));
CREATE TABLE fkf (a int, b int, FOREIGN KEY (a, b) REFERENCES pk2 MATCH FULL);
CREATE TABLE fks (a int, b int, FOREIGN KEY (a, b) REFERENCES pk2 MATCH SIMPLE ON DELETE SET NULL (b));
CREATE TABLE fkp (a int, b int, FOREIGN KEY (a, b) REFERENCES pk2 MATCH PARTIAL);
INSERT INTO pk2 VALUES (1, 1);
INSERT INTO fkf VALUES (1, NULL);
INSERT INTO fkf VALUES (NULL, NULL), (1, 1);
INSERT INTO fks VALUES (1, NULL), (5, NULL), (1, 1);
INSERT INTO fks VALUES (5, 5);
DELETE FROM fkf;
DELETE FROM pk2;
SELECT * FROM fks ORDER BY 1, 2;
\d fks
\d pk2
