-- Values that are stored out of line, through all ways to read and write a row.
CREATE FUNCTION long(seed int, n int) RETURNS text IMMUTABLE LANGUAGE sql AS $$ SELECT substr(repeat(md5(seed::text), n / 32 + 1), 1, n) $$;
--> CREATE FUNCTION
CREATE TABLE doc (id int PRIMARY KEY, n int CHECK (n < 100), body text, data jsonb, list int[], raw bytea);
--> CREATE TABLE
CREATE INDEX ON doc (n);
--> CREATE INDEX
INSERT INTO doc SELECT i, i % 3, long(i, i * i * 3000), jsonb_build_object('k', i, 'v', long(-i, 5000)), ARRAY(SELECT generate_series(1, 400 * i)), convert_to(long(i, 262144 + i - 5), 'UTF8') FROM generate_series(1, 12) i;
--> INSERT 0 12
CREATE VIEW state AS SELECT count(*), sum(n) AS n, md5(string_agg(concat_ws('|', id, body, data, list, raw), '' ORDER BY id)) FROM doc;
--> CREATE VIEW
ANALYZE doc;
--> ANALYZE
TABLE state;
--> count | n | md5
--> 12 | 12 | a3635683591e2c21acd7a6ada5ab40d8
SELECT id, length(body), data -> 'k' AS k, cardinality(list), length(raw) FROM doc ORDER BY n, id DESC LIMIT 4;
--> id | length | k | cardinality | length
--> 12 | 432000 | 12 | 4800 | 262151
--> 9 | 243000 | 9 | 3600 | 262148
--> 6 | 108000 | 6 | 2400 | 262145
--> 3 | 27000 | 3 | 1200 | 262142
SELECT a.id, md5(b.body) FROM doc a LEFT JOIN doc b ON b.id = a.id + 10 WHERE a.n = 1 ORDER BY a.id;
--> id | md5
--> 1 | 280cc1258f2a079bc5aabefa2fd347b2
--> 4 | NULL
--> 7 | NULL
--> 10 | NULL
SELECT id FROM doc WHERE body LIKE long(7, 100) || '%';
--> id
--> 7
UPDATE doc SET n = n + 1;
--> UPDATE 12
WITH u AS (UPDATE doc SET body = body, data = data || '{"k": 0}' WHERE id < 3 RETURNING id, length(body), md5(raw)) TABLE u ORDER BY 1;
--> id | length | md5
--> 1 | 3000 | f3b09ee4757933bf243b82363dd06ab5
--> 2 | 12000 | 43fc7d46d37fad9de1aadca0767eb3a8
UPDATE doc SET id = id + 100, body = NULL WHERE id IN (3, 4);
--> UPDATE 2
UPDATE doc SET body = 'short', list = list[1:2] WHERE id = 5;
--> UPDATE 1
UPDATE doc SET n = 100 WHERE id = 1;
--> ERROR 23514: new row for relation "doc" violates check constraint "doc_n_check"
--> DETAIL: Failing row contains (1, 100, c4ca4238a0b923820dcc509a6f75849bc4ca4238a0b923820dcc509a6f75849b..., {"k": 0, "v": "6bb61e3b7bce0931da574d19d1d82c886bb61e3b7bce0931d..., {1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24,..., \x63346361343233386130623932333832306463633530396136663735383439...).
TABLE state;
--> count | n | md5
--> 12 | 24 | d0294d1813b8260974b32743394fd2f5
INSERT INTO doc (id, n, body) VALUES (1, 7, long(50, 9000)), (2, 8, NULL), (50, 9, long(51, 600000)) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING id, length(body);
--> id | length
--> 1 | 3000
--> 2 | 12000
--> 50 | 600000
--> INSERT 0 3
INSERT INTO doc (id, body) VALUES (6, long(52, 9000)) ON CONFLICT (id) DO UPDATE SET body = excluded.body || doc.body;
--> INSERT 0 1
MERGE INTO doc USING (VALUES (7), (8), (60)) v (k) ON id = k WHEN MATCHED AND k = 7 THEN DELETE WHEN MATCHED THEN UPDATE SET n = 0 WHEN NOT MATCHED THEN INSERT (id, body) VALUES (k, long(k, 4000));
--> MERGE 3
DELETE FROM doc WHERE id = 9 RETURNING md5(body);
--> md5
--> 44796904556d3012914f64ef2d7d3f50
--> DELETE 1
TABLE state;
--> count | n | md5
--> 12 | 37 | 2d1eba1e07e642e1230959069ee7a55f
-- A cursor and a savepoint keep the values that later statements replace.
BEGIN;
--> BEGIN
UPDATE doc SET body = long(70, 300000) WHERE id = 10;
--> UPDATE 1
DECLARE c CURSOR FOR SELECT id, md5(body) FROM doc WHERE id BETWEEN 10 AND 11 ORDER BY id;
--> DECLARE CURSOR
SAVEPOINT s;
--> SAVEPOINT
UPDATE doc SET body = long(71, 5000000) WHERE id = 10;
--> UPDATE 1
DELETE FROM doc WHERE id = 11;
--> DELETE 1
FETCH 1 FROM c;
--> id | md5
--> 10 | 3d5bbc558bfdcddfbd4afc48aef0de4e
--> FETCH 1
ROLLBACK TO s;
--> ROLLBACK
FETCH 1 FROM c;
--> id | md5
--> 11 | 280cc1258f2a079bc5aabefa2fd347b2
--> FETCH 1
COMMIT;
--> COMMIT
TABLE state;
--> count | n | md5
--> 12 | 37 | b0ce835d8a05120ceed8aee3d7f829e8
-- Schema changes.
ALTER TABLE doc DROP COLUMN raw CASCADE;
--> NOTICE: drop cascades to view state
--> ALTER TABLE
UPDATE doc SET n = 1 WHERE id = 12;
--> UPDATE 1
CREATE INDEX ON doc (md5(body));
--> CREATE INDEX
ALTER TABLE doc ALTER n TYPE bigint, ADD COLUMN note text DEFAULT long(1, 3000), ADD CHECK (length(body) > 1);
--> ALTER TABLE
UPDATE doc SET n = 2 WHERE md5(body) = md5(long(70, 300000)) RETURNING id, length(note);
--> id | length
--> 10 | 3000
--> UPDATE 1
SELECT md5(string_agg(doc::text, '' ORDER BY id)) FROM doc;
--> md5
--> 227d7e8e87564c1a611b0af753246f10
-- Partitions, cascades and triggers.
CREATE TABLE part (doc int REFERENCES doc ON DELETE CASCADE ON UPDATE CASCADE, k int, body text) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE part_0 PARTITION OF part FOR VALUES IN (0);
--> CREATE TABLE
CREATE TABLE part_1 (body text, k int, doc int);
--> CREATE TABLE
ALTER TABLE part ATTACH PARTITION part_1 DEFAULT;
--> ALTER TABLE
INSERT INTO part SELECT id, id % 2, body FROM doc;
--> INSERT 0 12
UPDATE part SET k = 1 - k WHERE doc < 9;
--> UPDATE 5
CREATE FUNCTION count_body() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.n := length(OLD.body) % 97; RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER count_body BEFORE UPDATE ON doc FOR EACH ROW EXECUTE FUNCTION count_body();
--> CREATE TRIGGER
UPDATE doc SET id = -id WHERE id > 10;
--> UPDATE 6
DELETE FROM doc WHERE id IN (1, 2, 6);
--> DELETE 3
SELECT p.tableoid::regclass, doc, n, length(p.body), p.body = d.body AS same FROM part p JOIN doc d ON id = doc ORDER BY doc;
--> tableoid | doc | n | length | same
--> part_0 | -104 | NULL | NULL | NULL
--> part_1 | -103 | NULL | NULL | NULL
--> part_0 | -60 | 23 | 4000 | t
--> part_0 | -50 | 55 | 600000 | t
--> part_0 | -12 | 59 | 432000 | t
--> part_1 | -11 | 26 | 363000 | t
--> part_0 | 5 | 3 | 5 | t
--> part_1 | 8 | 0 | 192000 | t
--> part_0 | 10 | 2 | 300000 | t
-- A trigger gets the large values that it may use, however it names them.
CREATE TABLE page (id int PRIMARY KEY, n int, body text NOT NULL, "Notes" text, size int GENERATED ALWAYS AS (length("Notes")) STORED);
--> CREATE TABLE
INSERT INTO page SELECT i, 0, repeat('b', 3000 * i), CASE WHEN i > 1 THEN repeat('n', 4000) END FROM generate_series(1, 4) i;
--> INSERT 0 4
ANALYZE page;
--> ANALYZE
CREATE FUNCTION on_page() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN /* the new row */ NEW.n = NEW.n + 10; RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER on_page BEFORE UPDATE ON page FOR EACH ROW EXECUTE FUNCTION on_page();
--> CREATE TRIGGER
PREPARE touch AS UPDATE page SET n = n + 1 WHERE id = 2;
--> PREPARE
EXECUTE touch;
--> UPDATE 1
UPDATE page SET n = n + 1 WHERE id = 3 RETURNING n, length(body);
--> n | length
--> 11 | 9000
--> UPDATE 1
CREATE OR REPLACE FUNCTION on_page() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "new" . "body" = OLD.BODY || '!'; RETURN NEW; END $$;
--> CREATE FUNCTION
EXECUTE touch;
--> UPDATE 1
CREATE OR REPLACE FUNCTION on_page() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', md5(NEW::text); RETURN OLD; END $$;
--> CREATE FUNCTION
EXECUTE touch;
--> NOTICE: 20af1070557b59f7dcd6dfd0e4d1bd73
--> UPDATE 1
CREATE OR REPLACE FUNCTION on_page() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE r page; BEGIN r = (NEW.id, 5, 'short', NULL); RETURN r; END $$;
--> CREATE FUNCTION
UPDATE page SET n = 0 WHERE id = 4;
--> UPDATE 1
CREATE OR REPLACE FUNCTION on_page() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '% of %', TG_OP, OLD.id; RETURN OLD; END $$;
--> CREATE FUNCTION
CREATE TRIGGER long_page AFTER UPDATE OR DELETE ON page FOR EACH ROW WHEN (length(OLD.body) > 5000) EXECUTE FUNCTION on_page();
--> CREATE TRIGGER
DELETE FROM page WHERE id IN (1, 3);
--> NOTICE: DELETE of 3
--> DELETE 2
SELECT id, n, length(body), right(body, 2), size FROM page ORDER BY id;
--> id | n | length | right | size
--> 2 | 12 | 6001 | b! | 4000
--> 4 | 5 | 5 | rt | NULL
-- So does a partition that has an index, a constraint or a key of its own, and a row that moves.
CREATE TABLE mail (id int, n int, body text, tag text) PARTITION BY LIST (id);
--> CREATE TABLE
CREATE TABLE mail_1 PARTITION OF mail FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE mail_2 PARTITION OF mail (PRIMARY KEY (tag), CHECK (n < length(body))) FOR VALUES IN (2);
--> CREATE TABLE
CREATE TABLE mail_3 PARTITION OF mail FOR VALUES IN (3) PARTITION BY RANGE (n);
--> CREATE TABLE
CREATE TABLE mail_31 PARTITION OF mail_3 FOR VALUES FROM (0) TO (2);
--> CREATE TABLE
CREATE TABLE mail_32 PARTITION OF mail_3 DEFAULT;
--> CREATE TABLE
CREATE INDEX ON mail_1 (n, md5(body));
--> CREATE INDEX
INSERT INTO mail SELECT i, 0, repeat(i::text, 5000), 'tag ' || i FROM generate_series(1, 3) i;
--> INSERT 0 3
UPDATE mail SET n = n + 1;
--> UPDATE 3
UPDATE mail SET n = n + 1;
--> UPDATE 3
UPDATE mail SET id = 1 WHERE id = 2;
--> UPDATE 1
DELETE FROM mail WHERE tag = 'tag 1' RETURNING md5(body);
--> md5
--> 0bf9edfe605a79ba7a8bea72b894729f
--> DELETE 1
SELECT tableoid::regclass, id, n, md5(body), tag FROM mail ORDER BY tag;
--> tableoid | id | n | md5 | tag
--> mail_1 | 1 | 2 | 7ba07bf88fd0aa9f847054a1bbaaab58 | tag 2
--> mail_32 | 3 | 2 | 0e65ddd9ddc049cfae4d203d84f95a03 | tag 3
-- The length of a value is known without it.
ALTER TABLE page ADD COLUMN added text DEFAULT 'default';
--> ALTER TABLE
INSERT INTO page (id, body, "Notes", added) VALUES (5, '', repeat('é', 3000), repeat('a', 3000)), (6, 'b', NULL, NULL);
--> INSERT 0 2
ANALYZE page;
--> ANALYZE
SELECT id, octet_length(body), octet_length("Notes"), "Notes" IS NULL, octet_length(added) FROM page WHERE body IS NOT NULL ORDER BY id;
--> id | octet_length | octet_length | ?column? | octet_length
--> 2 | 6001 | 4000 | f | 7
--> 4 | 5 | NULL | t | 7
--> 5 | 0 | 6000 | f | 3000
--> 6 | 1 | NULL | t | NULL
SELECT count(*), sum(octet_length(body)), max(md5(body)) FROM page WHERE "Notes" IS NULL AND added IS NOT NULL;
--> count | sum | max
--> 1 | 5 | 4f09daa9d95bcb166a302407a0e0babe
