-- The values of ctid, xmin and xmax differ between servers, so this script prints only what follows from them.
CREATE TABLE item (id int PRIMARY KEY, label text, n int DEFAULT 0);
CREATE TABLE event (kind text, n int);
CREATE TABLE pair (a uuid, b varchar(20), c numeric, n int, PRIMARY KEY (a, b, c));
CREATE TABLE tagged (tags int[] PRIMARY KEY, n int);
INSERT INTO item SELECT g, 'item ' || g FROM generate_series(1, 20) g;
INSERT INTO event SELECT 'kind ' || g % 4, g % 2 FROM generate_series(1, 20) g;
INSERT INTO pair SELECT md5(g::text)::uuid, 'b' || g, g / 4.0, g FROM generate_series(1, 20) g;
INSERT INTO tagged SELECT ARRAY[g, g], g FROM generate_series(1, 20) g;

-- Names and types
SELECT ctid, id, xmax, pg_typeof(ctid), pg_typeof(xmin) FROM item WHERE id < 3 ORDER BY ctid;
SELECT *, item FROM item WHERE ctid = '(0,2)';
SELECT id FROM item WHERE ctid IN ('(0,3)', '(0,4)', '(0,0)', '(9,9)', NULL) ORDER BY id;
SELECT id FROM item WHERE ctid = ANY ('{"(0,5)","(0,5)",NULL}') OR false;
SELECT count(*) FROM event WHERE ctid BETWEEN '(0,0)' AND '(4294967295,0)';
SELECT attname, attnum, atttypid::regtype, attlen, attalign, attbyval, attnotnull, attstattarget, attstorage
  FROM pg_attribute WHERE attrelid = 'event'::regclass ORDER BY attnum;
SELECT ctid FROM item, event;
SELECT j.xmin FROM (item JOIN event USING (n)) j;
SELECT ctid FROM (SELECT * FROM item) s;
SELECT ctid FROM item GROUP BY label;
SELECT count(*) FROM (SELECT ctid, xmin FROM item GROUP BY id) s;
SELECT count(*) > 0 FROM pg_class WHERE xmin::text::bigint > 0;
UPDATE item SET ctid = '(0,1)';
CREATE TABLE wrong (a int CHECK (xmin <> '1'));
CREATE TABLE wrong (a int, b bool GENERATED ALWAYS AS (ctid = '(0,1)') STORED);
CREATE INDEX ON item (n) WHERE ctid > '(0,1)';
INSERT INTO item VALUES (1) ON CONFLICT (id) DO UPDATE SET label = excluded.ctid;

-- Values of type tid
SELECT '(4294967295,65535)'::tid, '(-1,0)'::tid, '(1,2)'::tid < '(1,256)', '(2,0)'::tid > '(1,65535)';
SELECT '(1,65536)'::tid;
SELECT '(4294967296,1)'::tid;
CREATE TABLE place (t tid PRIMARY KEY, u tid, list tid[]);
CREATE INDEX ON place (u DESC);
INSERT INTO place SELECT t, t, ARRAY[t] FROM unnest('{"(0,0)","(0,65535)","(1,0)","(7,300)"}'::tid[]) t;
SELECT * FROM place ORDER BY t;
SELECT u FROM place WHERE u > '(0,0)' ORDER BY u DESC;
TRUNCATE place;
INSERT INTO place SELECT ctid, ctid, ARRAY[ctid] FROM pair;
SELECT count(*) FROM place, pair WHERE pair.ctid = t AND t = u AND u = list[1] AND t = t::text::tid;

-- Batches
DELETE FROM item WHERE ctid IN (SELECT ctid FROM item ORDER BY id LIMIT 2) RETURNING id;
DELETE FROM item WHERE ctid = (SELECT ctid FROM item ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id;
UPDATE item SET n = 1 WHERE ctid = ANY (ARRAY(SELECT ctid FROM item ORDER BY id LIMIT 3 FOR UPDATE SKIP LOCKED));
UPDATE item SET n = n + 1 WHERE id IN (SELECT id FROM item ORDER BY id LIMIT 4 FOR UPDATE SKIP LOCKED);
UPDATE item SET n = n + 1 WHERE id = ANY (ARRAY(SELECT nullif(n, 0) * 3 FROM item));
SELECT id, n FROM item WHERE n > 0 ORDER BY id;
DELETE FROM pair WHERE ctid IN (SELECT ctid FROM pair ORDER BY n LIMIT 5 FOR UPDATE);
WITH batch AS (SELECT ctid FROM pair ORDER BY n LIMIT 5) UPDATE pair SET n = -n FROM batch WHERE pair.ctid = batch.ctid;
SELECT array_agg(n ORDER BY n) FROM pair;
DELETE FROM tagged WHERE ctid IN (SELECT ctid FROM tagged WHERE n > 2);
SELECT * FROM tagged ORDER BY n;
SELECT ctid AS place FROM pair WHERE n = 20 \gset
PREPARE touch(tid) AS UPDATE pair SET n = 100 WHERE ctid = $1 RETURNING b;
EXECUTE touch(:'place');
EXECUTE touch('(999,1)');
EXECUTE touch(NULL);

-- Duplicates
BEGIN;
DELETE FROM event a USING event b WHERE a.ctid < b.ctid AND a.kind = b.kind;
ROLLBACK;
BEGIN ISOLATION LEVEL SERIALIZABLE;
DELETE FROM event WHERE ctid IN (
  SELECT ctid FROM (SELECT ctid, row_number() OVER (PARTITION BY kind) FROM event) s WHERE row_number > 1);
ROLLBACK;
DELETE FROM event WHERE ctid NOT IN (SELECT min(ctid) FROM event GROUP BY kind);
SELECT * FROM event ORDER BY ctid;
SELECT e.kind, i.ctid IS NULL, i.xmin IS NULL, i.xmax FROM event e LEFT JOIN item i ON i.id = e.n * 10 ORDER BY 1;
SELECT count(*) FROM event a WHERE NOT EXISTS (SELECT FROM event b WHERE b.ctid = a.ctid AND b.n = 0);
SELECT count(*), count(b.n) FROM event a FULL JOIN event b ON a.ctid = b.ctid;

-- xmin and xmax
SELECT xmin AS seen FROM item WHERE id = 10 \gset
UPDATE item SET n = 7 WHERE id = 10 AND xmin = :'seen' RETURNING xmin AS written, ctid AS place \gset
SELECT xmin = :'written', xmin <> :'seen', ctid = :'place', age(xmin) > 0, xmin::text::bigint < txid_current()
  FROM item WHERE id = 10;
UPDATE item SET n = 8 WHERE id = 10 AND xmin = :'seen';
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT txid_current_if_assigned();
INSERT INTO item VALUES (50) RETURNING xmin = pg_current_xact_id()::xid, xmax, age(xmin);
UPDATE item SET id = 51 WHERE id = 11 RETURNING ctid AS place \gset
SELECT id, ctid = :'place' FROM item WHERE xmin = pg_current_xact_id()::xid ORDER BY id;
DELETE FROM item WHERE id = 10 RETURNING xmin = :'written', xmax = pg_current_xact_id()::xid;
COMMIT;
CREATE UNIQUE INDEX ON item (label);
INSERT INTO item VALUES (60, 'item 12'), (61, 'new') ON CONFLICT (label) DO UPDATE SET n = 9
  RETURNING id, xmax = 0 AS inserted, xmin = pg_current_xact_id()::xid;
INSERT INTO item VALUES (62, 'new') ON CONFLICT (label) DO UPDATE SET n = 3 WHERE item.xmin <> :'seen' AND item.ctid > '(0,0)'
  RETURNING ctid AS place \gset
SELECT id, n FROM item WHERE ctid = :'place';
INSERT INTO item VALUES (13) ON CONFLICT (id) DO UPDATE SET n = 3 WHERE item.xmin <> :'seen';
MERGE INTO item USING (SELECT ctid AS place FROM item WHERE id = 14 UNION ALL SELECT NULL) s ON item.ctid = s.place
  WHEN MATCHED THEN UPDATE SET n = 14 WHEN NOT MATCHED THEN INSERT VALUES (70);
SELECT id, n FROM item WHERE id IN (14, 70) ORDER BY id;
CREATE TABLE part (item int REFERENCES item ON UPDATE CASCADE);
INSERT INTO part VALUES (15);
CREATE FUNCTION is_mine() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE '% %', TG_WHEN, (SELECT xmin = pg_current_xact_id()::xid FROM item WHERE id IN (OLD.id, NEW.id));
  RETURN NEW;
END $$;
CREATE TRIGGER first BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION is_mine();
CREATE TRIGGER second AFTER UPDATE ON item FOR EACH ROW EXECUTE FUNCTION is_mine();
UPDATE item SET id = 80 WHERE id = 15 AND xmin = :'seen' RETURNING xmin AS written \gset
SELECT xmin = :'written' FROM part;
DROP FUNCTION is_mine CASCADE;
BEGIN;
ALTER TABLE pair ALTER n TYPE bigint;
COPY event FROM stdin;
copied	5
\.
SELECT bool_and(xmin = pg_current_xact_id()::xid) FROM pair;
SELECT kind FROM event WHERE xmin = pg_current_xact_id()::xid;
COMMIT;

-- OLD and NEW
CREATE FUNCTION show_rows() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE '% % %: own old row %', TG_WHEN, TG_OP, OLD.tableoid::regclass, OLD.xmin = pg_current_xact_id()::xid;
  IF TG_WHEN = 'AFTER' THEN
    RAISE NOTICE '% %', NEW.xmin = pg_current_xact_id()::xid, (SELECT n FROM note WHERE ctid = NEW.ctid);
  END IF;
  RETURN coalesce(NEW, OLD);
END $$;
CREATE TABLE note (n int UNIQUE, item int REFERENCES item ON DELETE CASCADE);
INSERT INTO note VALUES (1, 17), (2, 17), (3, 17);
CREATE TRIGGER first BEFORE UPDATE OR DELETE ON note FOR EACH ROW EXECUTE FUNCTION show_rows();
CREATE TRIGGER second AFTER INSERT OR UPDATE OR DELETE ON note FOR EACH ROW EXECUTE FUNCTION show_rows();
BEGIN;
UPDATE note SET n = 1 WHERE n = 1;
UPDATE note SET n = 1 WHERE n = 1;
INSERT INTO note VALUES (2), (4) ON CONFLICT (n) DO UPDATE SET n = 5;
DELETE FROM note WHERE n IN (1, 5);
DELETE FROM item WHERE id = 17;
COMMIT;

-- Views
CREATE VIEW versioned AS SELECT id, n, xmin AS version, ctid AS place FROM item WHERE xmin <> '1';
SELECT pg_get_viewdef('versioned');
SELECT xmin FROM versioned;
UPDATE versioned SET n = 5 WHERE id = 16 AND version = :'seen' RETURNING version = pg_current_xact_id()::xid;
INSERT INTO versioned (id) VALUES (16), (90) ON CONFLICT (id) DO UPDATE SET n = 6
  RETURNING n, version = pg_current_xact_id()::xid, place IS NULL;
UPDATE versioned SET version = '5';
ALTER TABLE item RENAME n TO amount;
SELECT count(*) FROM versioned v JOIN item ON item.ctid = v.place;

-- Hierarchies
CREATE TABLE log (id int, day int, n int, UNIQUE (id, day)) PARTITION BY RANGE (day);
CREATE TABLE log1 PARTITION OF log (PRIMARY KEY (id)) FOR VALUES FROM (0) TO (10);
CREATE TABLE log2 PARTITION OF log FOR VALUES FROM (10) TO (30) PARTITION BY HASH (id);
CREATE TABLE log3 PARTITION OF log2 FOR VALUES WITH (MODULUS 1, REMAINDER 0);
INSERT INTO log SELECT g, g, 0 FROM generate_series(1, 20) g;
DELETE FROM log WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM log WHERE id % 2 = 0 FOR UPDATE SKIP LOCKED);
SELECT array_agg(id ORDER BY id), count(DISTINCT (tableoid, ctid)), count(DISTINCT xmin::text) FROM log;
UPDATE log SET day = 25 WHERE id = 1 RETURNING ctid AS place, tableoid AS member \gset
SELECT id, day FROM log WHERE tableoid = :member AND ctid = :'place';
INSERT INTO log VALUES (13, 13) ON CONFLICT (id, day) DO UPDATE SET n = 1 WHERE log.id > 0 RETURNING ctid AS place \gset
SELECT id, n FROM log3 WHERE ctid = :'place';
INSERT INTO log VALUES (40, 14) RETURNING ctid AS place \gset
DELETE FROM log WHERE day > 10 AND ctid = :'place' RETURNING id, ctid = :'place';
UPDATE log SET n = 2 WHERE id = 3 AND xmin <> '1' RETURNING xmin = pg_current_xact_id()::xid;
CREATE TABLE special (extra int) INHERITS (event);
INSERT INTO special VALUES ('special', 1, 2);
UPDATE event SET n = 9 WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM event WHERE kind = 'special');
SELECT * FROM special;

-- Privileges and policies
CREATE ROLE system_column_reader;
GRANT SELECT (id), UPDATE ON item TO system_column_reader;
GRANT SELECT, DELETE ON pair TO system_column_reader;
ALTER TABLE pair ENABLE ROW LEVEL SECURITY;
CREATE POLICY positive ON pair USING (n > 0 AND xmin <> '1');
SELECT ctid AS place FROM pair WHERE n = -6 \gset
SET ROLE system_column_reader;
SELECT count(id) FROM item;
SELECT count(ctid) FROM item;
UPDATE item SET amount = 0 WHERE xmin = '1';
SELECT count(*) FROM pair WHERE ctid = :'place';
DELETE FROM pair WHERE ctid IN (SELECT ctid FROM pair LIMIT 100);
RESET ROLE;
DROP OWNED BY system_column_reader;
DROP ROLE system_column_reader;
