-- The values of ctid, xmin and xmax differ between servers, so this script prints only what follows from them.
CREATE TABLE item (id int PRIMARY KEY, label text, n int DEFAULT 0);
--> CREATE TABLE
CREATE TABLE event (kind text, n int);
--> CREATE TABLE
CREATE TABLE pair (a uuid, b varchar(20), c numeric, n int, PRIMARY KEY (a, b, c));
--> CREATE TABLE
CREATE TABLE tagged (tags int[] PRIMARY KEY, n int);
--> CREATE TABLE
INSERT INTO item SELECT g, 'item ' || g FROM generate_series(1, 20) g;
--> INSERT 0 20
INSERT INTO event SELECT 'kind ' || g % 4, g % 2 FROM generate_series(1, 20) g;
--> INSERT 0 20
INSERT INTO pair SELECT md5(g::text)::uuid, 'b' || g, g / 4.0, g FROM generate_series(1, 20) g;
--> INSERT 0 20
INSERT INTO tagged SELECT ARRAY[g, g], g FROM generate_series(1, 20) g;
--> INSERT 0 20

-- Names and types
SELECT ctid, id, xmax, pg_typeof(ctid), pg_typeof(xmin) FROM item WHERE id < 3 ORDER BY ctid;
--> ctid | id | xmax | pg_typeof | pg_typeof
--> (0,1) | 1 | 0 | tid | xid
--> (0,2) | 2 | 0 | tid | xid
SELECT *, item FROM item WHERE ctid = '(0,2)';
--> id | label | n | item
--> 2 | item 2 | 0 | (2,"item 2",0)
SELECT id FROM item WHERE ctid IN ('(0,3)', '(0,4)', '(0,0)', '(9,9)', NULL) ORDER BY id;
--> id
--> 3
--> 4
SELECT id FROM item WHERE ctid = ANY ('{"(0,5)","(0,5)",NULL}') OR false;
--> id
--> 5
SELECT count(*) FROM event WHERE ctid BETWEEN '(0,0)' AND '(4294967295,0)';
--> count
--> 20
SELECT attname, attnum, atttypid::regtype, attlen, attalign, attbyval, attnotnull, attstattarget, attstorage
  FROM pg_attribute WHERE attrelid = 'event'::regclass ORDER BY attnum;
--> attname | attnum | atttypid | attlen | attalign | attbyval | attnotnull | attstattarget | attstorage
--> tableoid | -6 | oid | 4 | i | t | t | NULL | p
--> cmax | -5 | cid | 4 | i | t | t | NULL | p
--> xmax | -4 | xid | 4 | i | t | t | NULL | p
--> cmin | -3 | cid | 4 | i | t | t | NULL | p
--> xmin | -2 | xid | 4 | i | t | t | NULL | p
--> ctid | -1 | tid | 6 | s | f | t | NULL | p
--> kind | 1 | text | -1 | i | f | f | NULL | x
--> n | 2 | integer | 4 | i | t | f | NULL | p
SELECT ctid FROM item, event;
--> ERROR 42702 at 8: column reference "ctid" is ambiguous
SELECT j.xmin FROM (item JOIN event USING (n)) j;
--> ERROR 42703 at 8: column j.xmin does not exist
SELECT ctid FROM (SELECT * FROM item) s;
--> ERROR 42703 at 8: column "ctid" does not exist
--> HINT: Perhaps you meant to reference the column "s.id".
SELECT ctid FROM item GROUP BY label;
--> ERROR 42803 at 8: column "item.ctid" must appear in the GROUP BY clause or be used in an aggregate function
SELECT count(*) FROM (SELECT ctid, xmin FROM item GROUP BY id) s;
--> count
--> 20
SELECT count(*) > 0 FROM pg_class WHERE xmin::text::bigint > 0;
--> ?column?
--> t
UPDATE item SET ctid = '(0,1)';
--> ERROR 0A000 at 17: cannot assign to system column "ctid"
CREATE TABLE wrong (a int CHECK (xmin <> '1'));
--> ERROR 42P10 at 34: system column "xmin" reference in check constraint is invalid
CREATE TABLE wrong (a int, b bool GENERATED ALWAYS AS (ctid = '(0,1)') STORED);
--> ERROR 42P10 at 56: cannot use system column "ctid" in column generation expression
CREATE INDEX ON item (n) WHERE ctid > '(0,1)';
--> ERROR 0A000: index creation on system columns is not supported
INSERT INTO item VALUES (1) ON CONFLICT (id) DO UPDATE SET label = excluded.ctid;
--> ERROR 42703 at 68: column excluded.ctid does not exist
--> HINT: Perhaps you meant to reference the column "excluded.id".

-- Values of type tid
SELECT '(4294967295,65535)'::tid, '(-1,0)'::tid, '(1,2)'::tid < '(1,256)', '(2,0)'::tid > '(1,65535)';
--> tid | tid | ?column? | ?column?
--> (4294967295,65535) | (4294967295,0) | t | t
SELECT '(1,65536)'::tid;
--> ERROR 22P02 at 8: invalid input syntax for type tid: "(1,65536)"
SELECT '(4294967296,1)'::tid;
--> ERROR 22P02 at 8: invalid input syntax for type tid: "(4294967296,1)"
CREATE TABLE place (t tid PRIMARY KEY, u tid, list tid[]);
--> CREATE TABLE
CREATE INDEX ON place (u DESC);
--> CREATE INDEX
INSERT INTO place SELECT t, t, ARRAY[t] FROM unnest('{"(0,0)","(0,65535)","(1,0)","(7,300)"}'::tid[]) t;
--> INSERT 0 4
SELECT * FROM place ORDER BY t;
--> t | u | list
--> (0,0) | (0,0) | {"(0,0)"}
--> (0,65535) | (0,65535) | {"(0,65535)"}
--> (1,0) | (1,0) | {"(1,0)"}
--> (7,300) | (7,300) | {"(7,300)"}
SELECT u FROM place WHERE u > '(0,0)' ORDER BY u DESC;
--> u
--> (7,300)
--> (1,0)
--> (0,65535)
TRUNCATE place;
--> TRUNCATE TABLE
INSERT INTO place SELECT ctid, ctid, ARRAY[ctid] FROM pair;
--> INSERT 0 20
SELECT count(*) FROM place, pair WHERE pair.ctid = t AND t = u AND u = list[1] AND t = t::text::tid;
--> count
--> 20

-- Batches
DELETE FROM item WHERE ctid IN (SELECT ctid FROM item ORDER BY id LIMIT 2) RETURNING id;
--> id
--> 1
--> 2
--> DELETE 2
DELETE FROM item WHERE ctid = (SELECT ctid FROM item ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id;
--> id
--> 3
--> DELETE 1
UPDATE item SET n = 1 WHERE ctid = ANY (ARRAY(SELECT ctid FROM item ORDER BY id LIMIT 3 FOR UPDATE SKIP LOCKED));
--> UPDATE 3
UPDATE item SET n = n + 1 WHERE id IN (SELECT id FROM item ORDER BY id LIMIT 4 FOR UPDATE SKIP LOCKED);
--> UPDATE 4
UPDATE item SET n = n + 1 WHERE id = ANY (ARRAY(SELECT nullif(n, 0) * 3 FROM item));
--> UPDATE 1
SELECT id, n FROM item WHERE n > 0 ORDER BY id;
--> id | n
--> 4 | 2
--> 5 | 2
--> 6 | 3
--> 7 | 1
DELETE FROM pair WHERE ctid IN (SELECT ctid FROM pair ORDER BY n LIMIT 5 FOR UPDATE);
--> DELETE 5
WITH batch AS (SELECT ctid FROM pair ORDER BY n LIMIT 5) UPDATE pair SET n = -n FROM batch WHERE pair.ctid = batch.ctid;
--> UPDATE 5
SELECT array_agg(n ORDER BY n) FROM pair;
--> array_agg
--> {-10,-9,-8,-7,-6,11,12,13,14,15,16,17,18,19,20}
DELETE FROM tagged WHERE ctid IN (SELECT ctid FROM tagged WHERE n > 2);
--> DELETE 18
SELECT * FROM tagged ORDER BY n;
--> tags | n
--> {1,1} | 1
--> {2,2} | 2
SELECT ctid AS place FROM pair WHERE n = 20 \gset
PREPARE touch(tid) AS UPDATE pair SET n = 100 WHERE ctid = $1 RETURNING b;
--> PREPARE
EXECUTE touch(:'place');
--> b
--> b20
--> UPDATE 1
EXECUTE touch('(999,1)');
--> b
--> UPDATE 0
EXECUTE touch(NULL);
--> b
--> UPDATE 0

-- Duplicates
BEGIN;
--> BEGIN
DELETE FROM event a USING event b WHERE a.ctid < b.ctid AND a.kind = b.kind;
--> DELETE 16
ROLLBACK;
--> ROLLBACK
BEGIN ISOLATION LEVEL SERIALIZABLE;
--> BEGIN
DELETE FROM event WHERE ctid IN (
  SELECT ctid FROM (SELECT ctid, row_number() OVER (PARTITION BY kind) FROM event) s WHERE row_number > 1);
--> DELETE 16
ROLLBACK;
--> ROLLBACK
DELETE FROM event WHERE ctid NOT IN (SELECT min(ctid) FROM event GROUP BY kind);
--> DELETE 16
SELECT * FROM event ORDER BY ctid;
--> kind | n
--> kind 1 | 1
--> kind 2 | 0
--> kind 3 | 1
--> kind 0 | 0
SELECT e.kind, i.ctid IS NULL, i.xmin IS NULL, i.xmax FROM event e LEFT JOIN item i ON i.id = e.n * 10 ORDER BY 1;
--> kind | ?column? | ?column? | xmax
--> kind 0 | t | t | NULL
--> kind 1 | f | f | 0
--> kind 2 | t | t | NULL
--> kind 3 | f | f | 0
SELECT count(*) FROM event a WHERE NOT EXISTS (SELECT FROM event b WHERE b.ctid = a.ctid AND b.n = 0);
--> count
--> 2
SELECT count(*), count(b.n) FROM event a FULL JOIN event b ON a.ctid = b.ctid;
--> count | count
--> 4 | 4

-- xmin and xmax
SELECT xmin AS seen FROM item WHERE id = 10 \gset
UPDATE item SET n = 7 WHERE id = 10 AND xmin = :'seen' RETURNING xmin AS written, ctid AS place \gset
SELECT xmin = :'written', xmin <> :'seen', ctid = :'place', age(xmin) > 0, xmin::text::bigint < txid_current()
  FROM item WHERE id = 10;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t
UPDATE item SET n = 8 WHERE id = 10 AND xmin = :'seen';
--> UPDATE 0
BEGIN ISOLATION LEVEL REPEATABLE READ;
--> BEGIN
SELECT txid_current_if_assigned();
--> txid_current_if_assigned
--> NULL
INSERT INTO item VALUES (50) RETURNING xmin = pg_current_xact_id()::xid, xmax, age(xmin);
--> ?column? | xmax | age
--> t | 0 | 0
--> INSERT 0 1
UPDATE item SET id = 51 WHERE id = 11 RETURNING ctid AS place \gset
SELECT id, ctid = :'place' FROM item WHERE xmin = pg_current_xact_id()::xid ORDER BY id;
--> id | ?column?
--> 50 | f
--> 51 | t
DELETE FROM item WHERE id = 10 RETURNING xmin = :'written', xmax = pg_current_xact_id()::xid;
--> ?column? | ?column?
--> t | t
--> DELETE 1
COMMIT;
--> COMMIT
CREATE UNIQUE INDEX ON item (label);
--> CREATE INDEX
INSERT INTO item VALUES (60, 'item 12'), (61, 'new') ON CONFLICT (label) DO UPDATE SET n = 9
  RETURNING id, xmax = 0 AS inserted, xmin = pg_current_xact_id()::xid;
--> id | inserted | ?column?
--> 12 | f | t
--> 61 | t | t
--> INSERT 0 2
INSERT INTO item VALUES (62, 'new') ON CONFLICT (label) DO UPDATE SET n = 3 WHERE item.xmin <> :'seen' AND item.ctid > '(0,0)'
  RETURNING ctid AS place \gset
SELECT id, n FROM item WHERE ctid = :'place';
--> id | n
--> 61 | 3
INSERT INTO item VALUES (13) ON CONFLICT (id) DO UPDATE SET n = 3 WHERE item.xmin <> :'seen';
--> INSERT 0 0
MERGE INTO item USING (SELECT ctid AS place FROM item WHERE id = 14 UNION ALL SELECT NULL) s ON item.ctid = s.place
  WHEN MATCHED THEN UPDATE SET n = 14 WHEN NOT MATCHED THEN INSERT VALUES (70);
--> MERGE 2
SELECT id, n FROM item WHERE id IN (14, 70) ORDER BY id;
--> id | n
--> 14 | 14
--> 70 | 0
CREATE TABLE part (item int REFERENCES item ON UPDATE CASCADE);
--> CREATE TABLE
INSERT INTO part VALUES (15);
--> INSERT 0 1
CREATE FUNCTION is_mine() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE '% %', TG_WHEN, (SELECT xmin = pg_current_xact_id()::xid FROM item WHERE id IN (OLD.id, NEW.id));
  RETURN NEW;
END $$;
--> CREATE FUNCTION
CREATE TRIGGER first BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION is_mine();
--> CREATE TRIGGER
CREATE TRIGGER second AFTER UPDATE ON item FOR EACH ROW EXECUTE FUNCTION is_mine();
--> CREATE TRIGGER
UPDATE item SET id = 80 WHERE id = 15 AND xmin = :'seen' RETURNING xmin AS written \gset
SELECT xmin = :'written' FROM part;
--> ?column?
--> t
DROP FUNCTION is_mine CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to trigger first on table item
--> drop cascades to trigger second on table item
--> DROP FUNCTION
BEGIN;
--> BEGIN
ALTER TABLE pair ALTER n TYPE bigint;
--> ALTER TABLE
COPY event FROM stdin;
copied	5
\.
--> COPY 1
SELECT bool_and(xmin = pg_current_xact_id()::xid) FROM pair;
--> bool_and
--> t
SELECT kind FROM event WHERE xmin = pg_current_xact_id()::xid;
--> kind
--> copied
COMMIT;
--> COMMIT

-- OLD and NEW
CREATE FUNCTION show_rows() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE '% % %: own old row %', TG_WHEN, TG_OP, OLD.tableoid::regclass, OLD.xmin = pg_current_xact_id()::xid;
  IF TG_WHEN = 'AFTER' THEN
    RAISE NOTICE '% %', NEW.xmin = pg_current_xact_id()::xid, (SELECT n FROM note WHERE ctid = NEW.ctid);
  END IF;
  RETURN coalesce(NEW, OLD);
END $$;
--> CREATE FUNCTION
CREATE TABLE note (n int UNIQUE, item int REFERENCES item ON DELETE CASCADE);
--> CREATE TABLE
INSERT INTO note VALUES (1, 17), (2, 17), (3, 17);
--> INSERT 0 3
CREATE TRIGGER first BEFORE UPDATE OR DELETE ON note FOR EACH ROW EXECUTE FUNCTION show_rows();
--> CREATE TRIGGER
CREATE TRIGGER second AFTER INSERT OR UPDATE OR DELETE ON note FOR EACH ROW EXECUTE FUNCTION show_rows();
--> CREATE TRIGGER
BEGIN;
--> BEGIN
UPDATE note SET n = 1 WHERE n = 1;
--> NOTICE: BEFORE UPDATE note: own old row f
--> NOTICE: AFTER UPDATE note: own old row f
--> NOTICE: t 1
--> UPDATE 1
UPDATE note SET n = 1 WHERE n = 1;
--> NOTICE: BEFORE UPDATE note: own old row t
--> NOTICE: AFTER UPDATE note: own old row t
--> NOTICE: t 1
--> UPDATE 1
INSERT INTO note VALUES (2), (4) ON CONFLICT (n) DO UPDATE SET n = 5;
--> NOTICE: BEFORE UPDATE note: own old row f
--> NOTICE: AFTER UPDATE note: own old row f
--> NOTICE: t 5
--> NOTICE: AFTER INSERT <NULL>: own old row <NULL>
--> NOTICE: t 4
--> INSERT 0 2
DELETE FROM note WHERE n IN (1, 5);
--> NOTICE: BEFORE DELETE note: own old row t
--> NOTICE: BEFORE DELETE note: own old row t
--> NOTICE: AFTER DELETE note: own old row t
--> NOTICE: <NULL> <NULL>
--> NOTICE: AFTER DELETE note: own old row t
--> NOTICE: <NULL> <NULL>
--> DELETE 2
DELETE FROM item WHERE id = 17;
--> NOTICE: BEFORE DELETE note: own old row f
--> NOTICE: AFTER DELETE note: own old row f
--> NOTICE: <NULL> <NULL>
--> DELETE 1
COMMIT;
--> COMMIT

-- Views
CREATE VIEW versioned AS SELECT id, n, xmin AS version, ctid AS place FROM item WHERE xmin <> '1';
--> CREATE VIEW
SELECT pg_get_viewdef('versioned');
--> pg_get_viewdef
-->  SELECT id,
-->     n,
-->     xmin AS version,
-->     ctid AS place
-->    FROM item
-->   WHERE (xmin <> '1'::xid);
SELECT xmin FROM versioned;
--> ERROR 42703 at 8: column "xmin" does not exist
UPDATE versioned SET n = 5 WHERE id = 16 AND version = :'seen' RETURNING version = pg_current_xact_id()::xid;
--> ?column?
--> t
--> UPDATE 1
INSERT INTO versioned (id) VALUES (16), (90) ON CONFLICT (id) DO UPDATE SET n = 6
  RETURNING n, version = pg_current_xact_id()::xid, place IS NULL;
--> n | ?column? | ?column?
--> 6 | t | f
--> 0 | t | f
--> INSERT 0 2
UPDATE versioned SET version = '5';
--> ERROR 0A000: cannot update column "version" of view "versioned"
--> DETAIL: View columns that refer to system columns are not updatable.
ALTER TABLE item RENAME n TO amount;
--> ALTER TABLE
SELECT count(*) FROM versioned v JOIN item ON item.ctid = v.place;
--> count
--> 19

-- Hierarchies
CREATE TABLE log (id int, day int, n int, UNIQUE (id, day)) PARTITION BY RANGE (day);
--> CREATE TABLE
CREATE TABLE log1 PARTITION OF log (PRIMARY KEY (id)) FOR VALUES FROM (0) TO (10);
--> CREATE TABLE
CREATE TABLE log2 PARTITION OF log FOR VALUES FROM (10) TO (30) PARTITION BY HASH (id);
--> CREATE TABLE
CREATE TABLE log3 PARTITION OF log2 FOR VALUES WITH (MODULUS 1, REMAINDER 0);
--> CREATE TABLE
INSERT INTO log SELECT g, g, 0 FROM generate_series(1, 20) g;
--> INSERT 0 20
DELETE FROM log WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM log WHERE id % 2 = 0 FOR UPDATE SKIP LOCKED);
--> DELETE 10
SELECT array_agg(id ORDER BY id), count(DISTINCT (tableoid, ctid)), count(DISTINCT xmin::text) FROM log;
--> array_agg | count | count
--> {1,3,5,7,9,11,13,15,17,19} | 10 | 1
UPDATE log SET day = 25 WHERE id = 1 RETURNING ctid AS place, tableoid AS member \gset
SELECT id, day FROM log WHERE tableoid = :member AND ctid = :'place';
--> id | day
--> 1 | 25
INSERT INTO log VALUES (13, 13) ON CONFLICT (id, day) DO UPDATE SET n = 1 WHERE log.id > 0 RETURNING ctid AS place \gset
SELECT id, n FROM log3 WHERE ctid = :'place';
--> id | n
--> 13 | 1
INSERT INTO log VALUES (40, 14) RETURNING ctid AS place \gset
DELETE FROM log WHERE day > 10 AND ctid = :'place' RETURNING id, ctid = :'place';
--> id | ?column?
--> 40 | t
--> DELETE 1
UPDATE log SET n = 2 WHERE id = 3 AND xmin <> '1' RETURNING xmin = pg_current_xact_id()::xid;
--> ?column?
--> t
--> UPDATE 1
CREATE TABLE special (extra int) INHERITS (event);
--> CREATE TABLE
INSERT INTO special VALUES ('special', 1, 2);
--> INSERT 0 1
UPDATE event SET n = 9 WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM event WHERE kind = 'special');
--> UPDATE 1
SELECT * FROM special;
--> kind | n | extra
--> special | 9 | 2

-- Privileges and policies
CREATE ROLE system_column_reader;
--> CREATE ROLE
GRANT SELECT (id), UPDATE ON item TO system_column_reader;
--> GRANT
GRANT SELECT, DELETE ON pair TO system_column_reader;
--> GRANT
ALTER TABLE pair ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY positive ON pair USING (n > 0 AND xmin <> '1');
--> CREATE POLICY
SELECT ctid AS place FROM pair WHERE n = -6 \gset
SET ROLE system_column_reader;
--> SET
SELECT count(id) FROM item;
--> count
--> 19
SELECT count(ctid) FROM item;
--> ERROR 42501: permission denied for table item
UPDATE item SET amount = 0 WHERE xmin = '1';
--> ERROR 42501: permission denied for table item
SELECT count(*) FROM pair WHERE ctid = :'place';
--> count
--> 0
DELETE FROM pair WHERE ctid IN (SELECT ctid FROM pair LIMIT 100);
--> DELETE 10
RESET ROLE;
--> RESET
DROP OWNED BY system_column_reader;
--> DROP OWNED
DROP ROLE system_column_reader;
--> DROP ROLE
