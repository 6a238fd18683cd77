-- PostgreSQL 18
CREATE TABLE t (id int PRIMARY KEY, v int, body text);
--> CREATE TABLE
INSERT INTO t VALUES (1, 10, repeat('x', 50000)), (2, 20, 'b') RETURNING old, old.v, new.v;
--> old | v | v
--> NULL | NULL | 10
--> NULL | NULL | 20
--> INSERT 0 2
UPDATE t SET v = v + 1, body = body || 'y' WHERE id = 1 RETURNING old.v, new.v, v, length(old.body), (SELECT new.v - old.v);
--> v | v | v | length | ?column?
--> 10 | 11 | 11 | 50000 | 1
--> UPDATE 1
INSERT INTO t VALUES (3, 30), (1, 0), (4, 40), (2, 0) ON CONFLICT (id) DO UPDATE SET v = -t.v
  RETURNING old.id IS NULL, old.v, new.v, length(old.body);
--> ?column? | v | v | length
--> t | NULL | 30 | NULL
--> f | 11 | -11 | 50001
--> t | NULL | 40 | NULL
--> f | 20 | -20 | 1
--> INSERT 0 4
WITH w AS (INSERT INTO t VALUES (2, 5), (5, 5) ON CONFLICT (id) DO UPDATE SET v = 5 RETURNING old, old.v)
SELECT * FROM w WHERE v IS NOT NULL;
--> old | v
--> (2,-20,b) | -20
DELETE FROM t WHERE id = 3 RETURNING old.*, new.*, new;
--> id | v | body | id | v | body | new
--> 3 | 30 | NULL | NULL | NULL | NULL | NULL
--> DELETE 1
UPDATE t AS old SET v = 7 WHERE id = 2 RETURNING old.v, new.v;
--> v | v
--> 7 | 7
--> UPDATE 1
CREATE VIEW w AS SELECT id, v, coalesce(v, 0) * 2 AS twice FROM t;
--> CREATE VIEW
INSERT INTO w VALUES (2, 1), (6, 1) ON CONFLICT (id) DO UPDATE SET v = 8 RETURNING old.twice, new.twice;
--> twice | twice
--> 14 | 16
--> NULL | 2
--> INSERT 0 2
WITH m AS (MERGE INTO w USING (VALUES (2), (4), (7)) s (id) ON w.id = s.id WHEN MATCHED AND s.id = 2 THEN UPDATE SET v = 0
  WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (s.id, 70) RETURNING s.id, old, new, old.twice)
SELECT * FROM m ORDER BY id;
--> id | old | new | twice
--> 2 | (2,8,16) | (2,0,0) | 16
--> 4 | (4,40,80) | NULL | 80
--> 7 | NULL | (7,70,140) | NULL
CREATE TABLE p (k int PRIMARY KEY, v int) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE p2 (v int, k int NOT NULL);
--> CREATE TABLE
ALTER TABLE p ATTACH PARTITION p2 DEFAULT;
--> ALTER TABLE
INSERT INTO p VALUES (1, 1);
--> INSERT 0 1
UPDATE p SET k = 2 RETURNING old.tableoid::regclass, old.*, new.tableoid::regclass, new.*;
--> tableoid | k | v | tableoid | k | v
--> p1 | 1 | 1 | p2 | 2 | 1
--> UPDATE 1
INSERT INTO p VALUES (1, 5), (2, 5) ON CONFLICT (k) DO UPDATE SET v = 6 RETURNING old, new, old.tableoid::regclass;
--> old | new | tableoid
--> NULL | (1,5) | NULL
--> (2,1) | (2,6) | p2
--> INSERT 0 2
DELETE FROM t WHERE id = 7 RETURNING old.tableoid::regclass, new.tableoid::regclass;
--> tableoid | tableoid
--> t | NULL
--> DELETE 1
CREATE ROLE blind;
--> CREATE ROLE
GRANT INSERT, UPDATE, SELECT (id) ON t TO blind;
--> GRANT
SET ROLE blind;
--> SET
UPDATE t SET v = 1 WHERE id = 2 RETURNING old.id;
--> id
--> 2
--> UPDATE 1
UPDATE t SET v = 1 RETURNING old.v;
--> ERROR 42501: permission denied for table t
UPDATE t SET v = 1 RETURNING old;
--> ERROR 42501: permission denied for table t
INSERT INTO t VALUES (2) ON CONFLICT (id) DO UPDATE SET v = 1 RETURNING old.v;
--> ERROR 42501: permission denied for table t
MERGE INTO t USING (SELECT) s ON true WHEN MATCHED THEN UPDATE SET v = 1 RETURNING old.v;
--> ERROR 42501: permission denied for table t
RESET ROLE;
--> RESET
UPDATE t SET v = old.v;
--> ERROR 42P01 at 18: missing FROM-clause entry for table "old"

-- A view's subquery is evaluated for each version of the row.
CREATE TABLE item (id int PRIMARY KEY, v int);
--> CREATE TABLE
CREATE TABLE price AS SELECT id, 11 * id AS amount FROM generate_series(1, 3) id;
--> SELECT 3
CREATE VIEW priced AS SELECT *, (SELECT max(amount) FROM price WHERE id = item.id),
  EXISTS (SELECT FROM price WHERE id > item.id + 1) FROM item;
--> CREATE VIEW
INSERT INTO priced VALUES (1, 0);
--> INSERT 0 1
UPDATE priced SET v = 1 RETURNING old, new;
--> old | new
--> (1,0,11,t) | (1,1,11,t)
--> UPDATE 1
UPDATE priced SET id = 2 RETURNING old, new;
--> old | new
--> (1,1,11,t) | (2,1,22,f)
--> UPDATE 1
INSERT INTO priced VALUES (2) ON CONFLICT (id) DO UPDATE SET id = 1 RETURNING old, new;
--> old | new
--> (2,1,22,f) | (1,1,11,t)
--> INSERT 0 1
WITH m AS (MERGE INTO priced USING price ON priced.id = price.id WHEN MATCHED THEN UPDATE SET v = max + max
  WHEN NOT MATCHED THEN INSERT VALUES (price.id) RETURNING old, new)
SELECT * FROM m ORDER BY 2;
--> old | new
--> (1,1,11,t) | (1,22,11,t)
--> NULL | (2,,22,f)
--> NULL | (3,,33,f)
CREATE FUNCTION doubles() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.id := 2 * NEW.id; RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER doubles INSTEAD OF UPDATE ON priced FOR EACH ROW EXECUTE FUNCTION doubles();
--> CREATE TRIGGER
UPDATE priced SET v = 5 WHERE id = 3 RETURNING old, new;
--> old | new
--> (3,,33,f) | (6,5,33,f)
--> UPDATE 1
CREATE TRIGGER doubles BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION doubles();
--> CREATE TRIGGER
UPDATE item SET v = 5 WHERE id = 3 RETURNING old, new;
--> old | new
--> (3,) | (6,5)
--> UPDATE 1
DECLARE c CURSOR WITH HOLD FOR WITH d AS (DELETE FROM item RETURNING 1) TABLE d;
--> ERROR 0A000: DECLARE CURSOR must not contain data-modifying statements in WITH
