-- When triggers fire, in which order, and what they see.
\set SHOW_CONTEXT never
CREATE FUNCTION say() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '% % % % on %: % -> % depth %', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, OLD, NEW,
        pg_trigger_depth();
    RETURN CASE WHEN TG_OP = 'DELETE' THEN OLD ELSE NEW END;
END $$;
CREATE FUNCTION watch(t text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE TRIGGER bs BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %I EXECUTE FUNCTION say()', t);
    EXECUTE format('CREATE TRIGGER "as" AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON %I EXECUTE FUNCTION say()', t);
    EXECUTE format('CREATE TRIGGER br BEFORE INSERT OR UPDATE OR DELETE ON %I FOR EACH ROW EXECUTE FUNCTION say()', t);
    EXECUTE format('CREATE TRIGGER ar AFTER INSERT OR UPDATE OR DELETE ON %I FOR EACH ROW EXECUTE FUNCTION say()', t);
END $$;
CREATE TABLE team (id int PRIMARY KEY, name text, size int GENERATED ALWAYS AS (length(name)) STORED);
CREATE TABLE player (id int PRIMARY KEY, team int REFERENCES team ON DELETE CASCADE ON UPDATE SET NULL);
SELECT watch('team'), watch('player');
INSERT INTO team VALUES (1, 'red'), (2, 'blue'), (3, 'green');
UPDATE team SET name = 'none' WHERE false;
-- The line number that psql shows for a notice depends on timing if the notice precedes the data of COPY.
ALTER TABLE player DISABLE TRIGGER bs;
COPY player FROM stdin WHERE id < 13;
10	1
11	2
12	3
13	3
\.
ALTER TABLE player ENABLE TRIGGER bs;
INSERT INTO player VALUES (20, 1), (21, 9), (22, 1);
INSERT INTO team VALUES (1, 'crimson'), (4, 'gray') ON CONFLICT (id) DO UPDATE SET name = excluded.name RETURNING *;
INSERT INTO team VALUES (1, 'x') ON CONFLICT DO NOTHING;
MERGE INTO team USING (VALUES (1, 'ruby'), (5, 'pink'), (4, NULL), (6, 'tan')) s (id, name) ON team.id = s.id
WHEN MATCHED AND s.name IS NULL THEN DELETE WHEN MATCHED AND s.id < 0 THEN DO NOTHING
WHEN MATCHED THEN UPDATE SET name = s.name WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.name);
WITH added AS (INSERT INTO team VALUES (7, 'gold')) INSERT INTO team VALUES (8, 'lime');
UPDATE team SET id = 30 WHERE id = 3;
DELETE FROM team WHERE id IN (1, 2);
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) INSERT INTO team VALUES (9, 'teal') RETURNING id;
TRUNCATE team CASCADE;
SET session_replication_role = replica;
ALTER TABLE team ENABLE ALWAYS TRIGGER ar, ENABLE REPLICA TRIGGER bs;
INSERT INTO team VALUES (1, 'red');
RESET session_replication_role;
INSERT INTO team VALUES (2, 'blue');
DROP FUNCTION say();
DROP TABLE player, team;

-- UPDATE OF and WHEN.
CREATE FUNCTION is_big(n int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN n > 9; END';
CREATE TABLE gauge (a int, b int, twice int GENERATED ALWAYS AS (2 * a) STORED);
CREATE TRIGGER of_b AFTER UPDATE OF b ON gauge FOR EACH ROW EXECUTE FUNCTION say();
CREATE TRIGGER of_twice AFTER UPDATE OF twice ON gauge EXECUTE FUNCTION say();
CREATE TRIGGER differs AFTER UPDATE ON gauge FOR EACH ROW WHEN (old IS DISTINCT FROM new) EXECUTE FUNCTION say();
CREATE TRIGGER big BEFORE INSERT ON gauge FOR EACH ROW WHEN (is_big(new.a)) EXECUTE FUNCTION say();
INSERT INTO gauge VALUES (1, 1), (10, 1);
UPDATE gauge SET b = b WHERE a = 1;
UPDATE gauge SET a = 2 WHERE a = 1;
ALTER FUNCTION is_big RENAME TO is_large;
INSERT INTO gauge VALUES (11, 1);
DROP FUNCTION is_large;
DROP FUNCTION is_large CASCADE;

-- Constraints, indexes and policies apply to the row that the BEFORE triggers return.
CREATE DOMAIN small AS int CHECK (VALUE < 100);
CREATE TABLE part (id int PRIMARY KEY, code text NOT NULL UNIQUE, n small CHECK (n <> 26), next int
    GENERATED ALWAYS AS (n + 1) STORED);
CREATE INDEX ON part (upper(code)) WHERE n > 3;
CREATE FUNCTION adjust() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.n = 0 THEN RETURN NULL; END IF;
    NEW.id := NEW.id + 100; NEW.code := 'c' || NEW.id; NEW.n := 2 * NEW.n;
    RETURN NEW;
END $$;
CREATE TRIGGER adjust BEFORE INSERT OR UPDATE ON part FOR EACH ROW EXECUTE FUNCTION adjust();
INSERT INTO part (id, n) VALUES (1, 1), (2, 0), (3, 3) RETURNING *;
INSERT INTO part (id, n) VALUES (4, 13);
INSERT INTO part (id, n) VALUES (4, 60);
UPDATE part SET n = n + 1 RETURNING *;
INSERT INTO part (id, n) VALUES (101, 1) ON CONFLICT (id) DO UPDATE SET n = 5 RETURNING *;
CREATE VIEW few AS SELECT * FROM part WHERE n < 20 WITH CHECK OPTION;
INSERT INTO few (id, n) VALUES (5, 11);
CREATE ROLE trigger_clerk;
GRANT ALL ON part TO trigger_clerk;
ALTER TABLE part ENABLE ROW LEVEL SECURITY;
CREATE POLICY low ON part USING (n < 20);
SET ROLE trigger_clerk;
INSERT INTO part (id, n) VALUES (5, 11);
UPDATE part SET n = 10;
RESET ROLE;
SELECT * FROM part WHERE upper(code) > 'C' AND n > 3 ORDER BY id;
DROP TABLE part CASCADE;
DROP ROLE trigger_clerk;

-- A trigger sees the rows before its own, and its exception handler does not undo them.
CREATE TABLE ticket (id serial PRIMARY KEY, earlier bigint, drawn bigint);
CREATE FUNCTION count_earlier() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    BEGIN
        SELECT count(*), currval('ticket_id_seq') INTO NEW.earlier, NEW.drawn FROM ticket;
        PERFORM 1 / (NEW.id - NEW.id);
    EXCEPTION WHEN OTHERS THEN NULL;
    END;
    RETURN NEW;
END $$;
CREATE TRIGGER count_earlier BEFORE INSERT ON ticket FOR EACH ROW EXECUTE FUNCTION count_earlier();
INSERT INTO ticket (earlier) SELECT 0 FROM generate_series(1, 50);
SELECT count(*), count(DISTINCT id - earlier), bool_and(drawn = id) FROM ticket;
INSERT INTO ticket (id) VALUES (1000), (1000), (1001);

-- Rows that nested statements have modified.
CREATE TABLE ring (id int PRIMARY KEY, n int UNIQUE);
INSERT INTO ring VALUES (1, 1), (2, 2), (3, 3);
CREATE FUNCTION touch(which int) RETURNS int LANGUAGE plpgsql AS
    'BEGIN UPDATE ring SET n = n + 100 WHERE id = which; RETURN which; END';
CREATE FUNCTION touch_other() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF pg_trigger_depth() = 1 THEN PERFORM touch(OLD.id + TG_ARGV[0]::int); END IF;
    RETURN CASE WHEN TG_OP = 'DELETE' THEN OLD ELSE NEW END;
END $$;
UPDATE ring SET n = n + 10 * touch(id + 1);
UPDATE ring SET n = n + 10 * touch(id);
DELETE FROM ring WHERE touch(id) > 0;
DELETE FROM ring RETURNING touch(id + 1);
UPDATE ring SET n = n + 10 RETURNING n, touch(id - 1);
INSERT INTO ring VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = touch(1);
CREATE TRIGGER t BEFORE UPDATE OR DELETE ON ring FOR EACH ROW EXECUTE FUNCTION touch_other(1);
UPDATE ring SET n = n + 10;
DELETE FROM ring;
CREATE OR REPLACE TRIGGER t BEFORE UPDATE OR DELETE ON ring FOR EACH ROW EXECUTE FUNCTION touch_other(0);
UPDATE ring SET n = n + 10;
DELETE FROM ring;
INSERT INTO ring VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = 0;
MERGE INTO ring USING (VALUES (1)) s (id) ON ring.id = s.id WHEN MATCHED THEN UPDATE SET n = 0;
MERGE INTO ring USING (VALUES (1)) s (id) ON ring.id = s.id WHEN MATCHED THEN DELETE;
CREATE OR REPLACE TRIGGER t BEFORE UPDATE OR DELETE ON ring FOR EACH ROW EXECUTE FUNCTION touch_other('-1');
UPDATE ring SET n = n + 10 FROM generate_series(1, 2) WHERE id = 2;
MERGE INTO ring USING (VALUES (3), (3)) s (id) ON ring.id = s.id WHEN MATCHED THEN UPDATE SET n = 0;
SELECT * FROM ring WHERE n > 0 ORDER BY n;
CREATE FUNCTION clear() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN TRUNCATE ring; RETURN NULL; END';
CREATE TRIGGER clear AFTER INSERT OR TRUNCATE ON ring EXECUTE FUNCTION clear();
INSERT INTO ring VALUES (9, 9);
TRUNCATE ring;

-- A trigger that sorts before the foreign key's can supply the referenced row.
CREATE TABLE tag (name text PRIMARY KEY);
CREATE TABLE label (tag text REFERENCES tag);
CREATE FUNCTION supply() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO tag VALUES (NEW.tag) ON CONFLICT DO NOTHING; RETURN NULL; END $$;
CREATE TRIGGER supply AFTER INSERT ON label FOR EACH ROW EXECUTE FUNCTION supply();
INSERT INTO label VALUES ('a'), ('b');
ALTER TRIGGER supply ON label RENAME TO "Early";
INSERT INTO label VALUES ('a'), ('b');

-- Views.
CREATE TABLE reading (at int, celsius numeric);
CREATE VIEW warm AS SELECT at, celsius * 2 AS doubled FROM reading GROUP BY 1, 2;
CREATE VIEW warmer AS SELECT doubled AS d, at FROM warm WHERE doubled > 10;
CREATE FUNCTION store() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM reading WHERE at = OLD.at;
    IF TG_OP = 'DELETE' THEN RETURN OLD; ELSIF NEW.at < 0 THEN RETURN NULL; END IF;
    NEW.doubled := round(NEW.doubled);
    INSERT INTO reading VALUES (NEW.at, NEW.doubled * 0.5);
    RETURN NEW;
END $$;
CREATE TRIGGER store INSTEAD OF INSERT OR UPDATE OR DELETE ON warm FOR EACH ROW EXECUTE FUNCTION store();
CREATE TRIGGER s AFTER INSERT OR UPDATE OR DELETE ON warm EXECUTE FUNCTION say();
INSERT INTO warm VALUES (1, 4.4), (-1, 5), (2, 20) RETURNING *;
COPY warm FROM stdin;
3	30
\.
UPDATE warm SET doubled = doubled + k FROM (VALUES (1.2)) v (k) WHERE at = 1 RETURNING warm, k;
INSERT INTO warmer VALUES (40.1, 4) RETURNING *;
UPDATE warmer SET d = d + 1 WHERE at < 3 RETURNING *;
ALTER VIEW warmer SET (check_option = cascaded);
INSERT INTO warmer VALUES (10.2, 5);
WITH gone AS (DELETE FROM warmer WHERE at <> 3 RETURNING at) SELECT sum(at) FROM gone;
SELECT * FROM reading ORDER BY at;
DROP FUNCTION store CASCADE;
SELECT count(*) FROM warm;

-- Transition tables, which include the rows of upserts and of referential actions.
CREATE TABLE node (id int PRIMARY KEY, parent int REFERENCES node ON DELETE CASCADE, n int);
CREATE FUNCTION list() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE listed text;
BEGIN
    IF TG_OP = 'UPDATE' THEN
        SELECT string_agg(o.n || '>' || fresh.n, ' ' ORDER BY id) INTO listed FROM stale o JOIN fresh USING (id);
    ELSIF TG_OP = 'INSERT' THEN
        listed := (SELECT count(*) FROM changed);
    ELSE
        EXECUTE 'SELECT string_agg(r::text, '' '' ORDER BY id) FROM changed r' INTO listed;
    END IF;
    RAISE NOTICE '% %: %', TG_LEVEL, TG_OP, listed;
    RETURN NULL;
END $$;
CREATE TRIGGER i AFTER INSERT ON node REFERENCING NEW TABLE changed EXECUTE FUNCTION list();
CREATE TRIGGER u AFTER UPDATE ON node REFERENCING OLD TABLE stale NEW TABLE fresh EXECUTE FUNCTION list();
CREATE TRIGGER d AFTER DELETE ON node REFERENCING OLD TABLE changed EXECUTE FUNCTION list();
INSERT INTO node VALUES (1, NULL, 0), (2, 1, 0), (3, 2, 0), (4, NULL, 0), (5, 4, 0);
INSERT INTO node VALUES (5, 4, 7), (6, 5, 7) ON CONFLICT (id) DO UPDATE SET n = excluded.n;
UPDATE node SET n = 1 WHERE false;
DELETE FROM node WHERE id = 1;
CREATE TRIGGER d_row AFTER DELETE ON node REFERENCING OLD TABLE changed FOR EACH ROW EXECUTE FUNCTION list();
DELETE FROM node WHERE id = 4;

-- Constraint triggers.
CREATE TABLE entry (n int);
CREATE CONSTRAINT TRIGGER first AFTER INSERT OR UPDATE ON entry DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    EXECUTE FUNCTION say();
CREATE CONSTRAINT TRIGGER second AFTER INSERT ON entry DEFERRABLE FOR EACH ROW EXECUTE FUNCTION say();
CREATE FUNCTION count_down() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.n > 20 THEN RAISE 'too large'; END IF;
    INSERT INTO entry VALUES (NEW.n - 1);
    RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER third AFTER INSERT ON entry INITIALLY DEFERRED FOR EACH ROW WHEN (new.n > 10)
    EXECUTE FUNCTION count_down();
BEGIN;
INSERT INTO entry VALUES (1);
SAVEPOINT s;
INSERT INTO entry VALUES (2);
SET CONSTRAINTS first IMMEDIATE;
ROLLBACK TO s;
ALTER TABLE entry ADD m int;
ROLLBACK TO s;
SET CONSTRAINTS ALL DEFERRED;
UPDATE entry SET n = 3;
INSERT INTO entry VALUES (12);
COMMIT;
INSERT INTO entry VALUES (21);
BEGIN;
INSERT INTO entry VALUES (4);
DROP TRIGGER first ON entry;
COMMIT;
SELECT * FROM entry ORDER BY n;

CREATE TEMP TABLE scratch (n int) ON COMMIT DELETE ROWS;
SELECT watch('scratch');
INSERT INTO scratch VALUES (1);
