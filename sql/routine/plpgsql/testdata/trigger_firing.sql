-- When triggers fire, in which order, and what they see.
\set SHOW_CONTEXT never
CREATE FUNCTION say() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '% % % % on %: % -> % depth %', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, OLD, NEW,
        pg_trigger_depth();
    RETURN CASE WHEN TG_OP = 'DELETE' THEN OLD ELSE NEW END;
END $$;
--> CREATE FUNCTION
CREATE FUNCTION watch(t text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE TRIGGER bs BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %I EXECUTE FUNCTION say()', t);
    EXECUTE format('CREATE TRIGGER "as" AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON %I EXECUTE FUNCTION say()', t);
    EXECUTE format('CREATE TRIGGER br BEFORE INSERT OR UPDATE OR DELETE ON %I FOR EACH ROW EXECUTE FUNCTION say()', t);
    EXECUTE format('CREATE TRIGGER ar AFTER INSERT OR UPDATE OR DELETE ON %I FOR EACH ROW EXECUTE FUNCTION say()', t);
END $$;
--> CREATE FUNCTION
CREATE TABLE team (id int PRIMARY KEY, name text, size int GENERATED ALWAYS AS (length(name)) STORED);
--> CREATE TABLE
CREATE TABLE player (id int PRIMARY KEY, team int REFERENCES team ON DELETE CASCADE ON UPDATE SET NULL);
--> CREATE TABLE
SELECT watch('team'), watch('player');
--> watch | watch
--> "" | ""
INSERT INTO team VALUES (1, 'red'), (2, 'blue'), (3, 'green');
--> NOTICE: bs BEFORE STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (1,red,) depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (2,blue,) depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (3,green,) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (1,red,3) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (2,blue,4) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (3,green,5) depth 1
--> NOTICE: as AFTER STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> INSERT 0 3
UPDATE team SET name = 'none' WHERE false;
--> NOTICE: bs BEFORE STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> UPDATE 0
-- The line number that psql shows for a notice depends on timing if the notice precedes the data of COPY.
ALTER TABLE player DISABLE TRIGGER bs;
--> ALTER TABLE
COPY player FROM stdin WHERE id < 13;
10	1
11	2
12	3
13	3
\.
--> NOTICE: br BEFORE ROW INSERT on player: <NULL> -> (10,1) depth 1
--> NOTICE: br BEFORE ROW INSERT on player: <NULL> -> (11,2) depth 1
--> NOTICE: br BEFORE ROW INSERT on player: <NULL> -> (12,3) depth 1
--> NOTICE: ar AFTER ROW INSERT on player: <NULL> -> (10,1) depth 1
--> NOTICE: ar AFTER ROW INSERT on player: <NULL> -> (11,2) depth 1
--> NOTICE: ar AFTER ROW INSERT on player: <NULL> -> (12,3) depth 1
--> NOTICE: as AFTER STATEMENT INSERT on player: <NULL> -> <NULL> depth 1
--> COPY 3
ALTER TABLE player ENABLE TRIGGER bs;
--> ALTER TABLE
INSERT INTO player VALUES (20, 1), (21, 9), (22, 1);
--> NOTICE: bs BEFORE STATEMENT INSERT on player: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on player: <NULL> -> (20,1) depth 1
--> NOTICE: br BEFORE ROW INSERT on player: <NULL> -> (21,9) depth 1
--> NOTICE: br BEFORE ROW INSERT on player: <NULL> -> (22,1) depth 1
--> NOTICE: ar AFTER ROW INSERT on player: <NULL> -> (20,1) depth 1
--> ERROR 23503: insert or update on table "player" violates foreign key constraint "player_team_fkey"
--> DETAIL: Key (team)=(9) is not present in table "team".
INSERT INTO team VALUES (1, 'crimson'), (4, 'gray') ON CONFLICT (id) DO UPDATE SET name = excluded.name RETURNING *;
--> NOTICE: bs BEFORE STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: bs BEFORE STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (1,crimson,) depth 1
--> NOTICE: br BEFORE ROW UPDATE on team: (1,red,3) -> (1,crimson,) depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (4,gray,) depth 1
--> NOTICE: ar AFTER ROW UPDATE on team: (1,red,3) -> (1,crimson,7) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (4,gray,4) depth 1
--> NOTICE: as AFTER STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> id | name | size
--> 1 | crimson | 7
--> 4 | gray | 4
--> INSERT 0 2
INSERT INTO team VALUES (1, 'x') ON CONFLICT DO NOTHING;
--> NOTICE: bs BEFORE STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (1,x,) depth 1
--> NOTICE: as AFTER STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> INSERT 0 0
MERGE INTO team USING (VALUES (1, 'ruby'), (5, 'pink'), (4, NULL), (6, 'tan')) s (id, name) ON team.id = s.id
WHEN MATCHED AND s.name IS NULL THEN DELETE WHEN MATCHED AND s.id < 0 THEN DO NOTHING
WHEN MATCHED THEN UPDATE SET name = s.name WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.name);
--> NOTICE: bs BEFORE STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: bs BEFORE STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: bs BEFORE STATEMENT DELETE on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW UPDATE on team: (1,crimson,7) -> (1,ruby,) depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (5,pink,) depth 1
--> NOTICE: br BEFORE ROW DELETE on team: (4,gray,4) -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (6,tan,) depth 1
--> NOTICE: ar AFTER ROW UPDATE on team: (1,crimson,7) -> (1,ruby,4) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (5,pink,4) depth 1
--> NOTICE: bs BEFORE STATEMENT DELETE on player: <NULL> -> <NULL> depth 2
--> NOTICE: ar AFTER ROW DELETE on team: (4,gray,4) -> <NULL> depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (6,tan,3) depth 1
--> NOTICE: as AFTER STATEMENT DELETE on team: <NULL> -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT DELETE on player: <NULL> -> <NULL> depth 1
--> MERGE 4
WITH added AS (INSERT INTO team VALUES (7, 'gold')) INSERT INTO team VALUES (8, 'lime');
--> NOTICE: bs BEFORE STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (8,lime,) depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (7,gold,) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (8,lime,4) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (7,gold,4) depth 1
--> NOTICE: as AFTER STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> INSERT 0 1
UPDATE team SET id = 30 WHERE id = 3;
--> NOTICE: bs BEFORE STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW UPDATE on team: (3,green,5) -> (30,green,) depth 1
--> NOTICE: bs BEFORE STATEMENT UPDATE on player: <NULL> -> <NULL> depth 2
--> NOTICE: br BEFORE ROW UPDATE on player: (12,3) -> (12,) depth 2
--> NOTICE: ar AFTER ROW UPDATE on team: (3,green,5) -> (30,green,5) depth 1
--> NOTICE: as AFTER STATEMENT UPDATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: ar AFTER ROW UPDATE on player: (12,3) -> (12,) depth 1
--> NOTICE: as AFTER STATEMENT UPDATE on player: <NULL> -> <NULL> depth 1
--> UPDATE 1
DELETE FROM team WHERE id IN (1, 2);
--> NOTICE: bs BEFORE STATEMENT DELETE on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW DELETE on team: (1,ruby,4) -> <NULL> depth 1
--> NOTICE: br BEFORE ROW DELETE on team: (2,blue,4) -> <NULL> depth 1
--> NOTICE: bs BEFORE STATEMENT DELETE on player: <NULL> -> <NULL> depth 2
--> NOTICE: br BEFORE ROW DELETE on player: (10,1) -> <NULL> depth 2
--> NOTICE: ar AFTER ROW DELETE on team: (1,ruby,4) -> <NULL> depth 1
--> NOTICE: br BEFORE ROW DELETE on player: (11,2) -> <NULL> depth 2
--> NOTICE: ar AFTER ROW DELETE on team: (2,blue,4) -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT DELETE on team: <NULL> -> <NULL> depth 1
--> NOTICE: ar AFTER ROW DELETE on player: (10,1) -> <NULL> depth 1
--> NOTICE: ar AFTER ROW DELETE on player: (11,2) -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT DELETE on player: <NULL> -> <NULL> depth 1
--> DELETE 2
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) INSERT INTO team VALUES (9, 'teal') RETURNING id;
--> NOTICE: bs BEFORE STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (9,teal,) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (9,teal,4) depth 1
--> NOTICE: as AFTER STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> QUERY PLAN
--> Insert on team (actual rows=1 loops=1)
-->   ->  Result (actual rows=1 loops=1)
--> Trigger ar: calls=1
--> Trigger as: calls=1
--> Trigger br: calls=1
--> Trigger bs: calls=1
--> EXPLAIN
TRUNCATE team CASCADE;
--> NOTICE: truncate cascades to table "player"
--> NOTICE: bs BEFORE STATEMENT TRUNCATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: bs BEFORE STATEMENT TRUNCATE on player: <NULL> -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT TRUNCATE on team: <NULL> -> <NULL> depth 1
--> NOTICE: as AFTER STATEMENT TRUNCATE on player: <NULL> -> <NULL> depth 1
--> TRUNCATE TABLE
SET session_replication_role = replica;
--> SET
ALTER TABLE team ENABLE ALWAYS TRIGGER ar, ENABLE REPLICA TRIGGER bs;
--> ALTER TABLE
INSERT INTO team VALUES (1, 'red');
--> NOTICE: bs BEFORE STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (1,red,3) depth 1
--> INSERT 0 1
RESET session_replication_role;
--> RESET
INSERT INTO team VALUES (2, 'blue');
--> NOTICE: br BEFORE ROW INSERT on team: <NULL> -> (2,blue,) depth 1
--> NOTICE: ar AFTER ROW INSERT on team: <NULL> -> (2,blue,4) depth 1
--> NOTICE: as AFTER STATEMENT INSERT on team: <NULL> -> <NULL> depth 1
--> INSERT 0 1
DROP FUNCTION say();
--> ERROR 2BP01: cannot drop function say() because other objects depend on it
--> DETAIL: trigger bs on table team depends on function say()
--> trigger as on table team depends on function say()
--> trigger br on table team depends on function say()
--> trigger ar on table team depends on function say()
--> trigger bs on table player depends on function say()
--> trigger as on table player depends on function say()
--> trigger br on table player depends on function say()
--> trigger ar on table player depends on function say()
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE player, team;
--> DROP TABLE

-- UPDATE OF and WHEN.
CREATE FUNCTION is_big(n int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN n > 9; END';
--> CREATE FUNCTION
CREATE TABLE gauge (a int, b int, twice int GENERATED ALWAYS AS (2 * a) STORED);
--> CREATE TABLE
CREATE TRIGGER of_b AFTER UPDATE OF b ON gauge FOR EACH ROW EXECUTE FUNCTION say();
--> CREATE TRIGGER
CREATE TRIGGER of_twice AFTER UPDATE OF twice ON gauge EXECUTE FUNCTION say();
--> CREATE TRIGGER
CREATE TRIGGER differs AFTER UPDATE ON gauge FOR EACH ROW WHEN (old IS DISTINCT FROM new) EXECUTE FUNCTION say();
--> CREATE TRIGGER
CREATE TRIGGER big BEFORE INSERT ON gauge FOR EACH ROW WHEN (is_big(new.a)) EXECUTE FUNCTION say();
--> CREATE TRIGGER
INSERT INTO gauge VALUES (1, 1), (10, 1);
--> NOTICE: big BEFORE ROW INSERT on gauge: <NULL> -> (10,1,) depth 1
--> INSERT 0 2
UPDATE gauge SET b = b WHERE a = 1;
--> NOTICE: of_b AFTER ROW UPDATE on gauge: (1,1,2) -> (1,1,2) depth 1
--> UPDATE 1
UPDATE gauge SET a = 2 WHERE a = 1;
--> NOTICE: differs AFTER ROW UPDATE on gauge: (1,1,2) -> (2,1,4) depth 1
--> NOTICE: of_twice AFTER STATEMENT UPDATE on gauge: <NULL> -> <NULL> depth 1
--> UPDATE 1
ALTER FUNCTION is_big RENAME TO is_large;
--> ALTER FUNCTION
INSERT INTO gauge VALUES (11, 1);
--> NOTICE: big BEFORE ROW INSERT on gauge: <NULL> -> (11,1,) depth 1
--> INSERT 0 1
DROP FUNCTION is_large;
--> ERROR 2BP01: cannot drop function is_large(integer) because other objects depend on it
--> DETAIL: trigger big on table gauge depends on function is_large(integer)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION is_large CASCADE;
--> NOTICE: drop cascades to trigger big on table gauge
--> DROP FUNCTION

-- Constraints, indexes and policies apply to the row that the BEFORE triggers return.
CREATE DOMAIN small AS int CHECK (VALUE < 100);
--> CREATE DOMAIN
CREATE TABLE part (id int PRIMARY KEY, code text NOT NULL UNIQUE, n small CHECK (n <> 26), next int
    GENERATED ALWAYS AS (n + 1) STORED);
--> CREATE TABLE
CREATE INDEX ON part (upper(code)) WHERE n > 3;
--> CREATE INDEX
CREATE FUNCTION adjust() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.n = 0 THEN RETURN NULL; END IF;
    NEW.id := NEW.id + 100; NEW.code := 'c' || NEW.id; NEW.n := 2 * NEW.n;
    RETURN NEW;
END $$;
--> CREATE FUNCTION
CREATE TRIGGER adjust BEFORE INSERT OR UPDATE ON part FOR EACH ROW EXECUTE FUNCTION adjust();
--> CREATE TRIGGER
INSERT INTO part (id, n) VALUES (1, 1), (2, 0), (3, 3) RETURNING *;
--> id | code | n | next
--> 101 | c101 | 2 | 3
--> 103 | c103 | 6 | 7
--> INSERT 0 2
INSERT INTO part (id, n) VALUES (4, 13);
--> ERROR 23514: new row for relation "part" violates check constraint "part_n_check"
--> DETAIL: Failing row contains (104, c104, 26, 27).
INSERT INTO part (id, n) VALUES (4, 60);
--> ERROR 23514: value for domain small violates check constraint "small_check"
UPDATE part SET n = n + 1 RETURNING *;
--> id | code | n | next
--> 201 | c201 | 6 | 7
--> 203 | c203 | 14 | 15
--> UPDATE 2
INSERT INTO part (id, n) VALUES (101, 1) ON CONFLICT (id) DO UPDATE SET n = 5 RETURNING *;
--> id | code | n | next
--> 301 | c301 | 10 | 11
--> INSERT 0 1
CREATE VIEW few AS SELECT * FROM part WHERE n < 20 WITH CHECK OPTION;
--> CREATE VIEW
INSERT INTO few (id, n) VALUES (5, 11);
--> ERROR 44000: new row violates check option for view "few"
--> DETAIL: Failing row contains (105, c105, 22, 23).
CREATE ROLE trigger_clerk;
--> CREATE ROLE
GRANT ALL ON part TO trigger_clerk;
--> GRANT
ALTER TABLE part ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY low ON part USING (n < 20);
--> CREATE POLICY
SET ROLE trigger_clerk;
--> SET
INSERT INTO part (id, n) VALUES (5, 11);
--> ERROR 42501: new row violates row-level security policy for table "part"
UPDATE part SET n = 10;
--> ERROR 42501: new row violates row-level security policy for table "part"
RESET ROLE;
--> RESET
SELECT * FROM part WHERE upper(code) > 'C' AND n > 3 ORDER BY id;
--> id | code | n | next
--> 203 | c203 | 14 | 15
--> 301 | c301 | 10 | 11
DROP TABLE part CASCADE;
--> NOTICE: drop cascades to view few
--> DROP TABLE
DROP ROLE trigger_clerk;
--> DROP ROLE

-- A trigger sees the rows before its own, and its exception handler does not undo them.
CREATE TABLE ticket (id serial PRIMARY KEY, earlier bigint, drawn bigint);
--> CREATE TABLE
CREATE FUNCTION count_earlier() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    BEGIN
        SELECT count(*), currval('ticket_id_seq') INTO NEW.earlier, NEW.drawn FROM ticket;
        PERFORM 1 / (NEW.id - NEW.id);
    EXCEPTION WHEN OTHERS THEN NULL;
    END;
    RETURN NEW;
END $$;
--> CREATE FUNCTION
CREATE TRIGGER count_earlier BEFORE INSERT ON ticket FOR EACH ROW EXECUTE FUNCTION count_earlier();
--> CREATE TRIGGER
INSERT INTO ticket (earlier) SELECT 0 FROM generate_series(1, 50);
--> INSERT 0 50
SELECT count(*), count(DISTINCT id - earlier), bool_and(drawn = id) FROM ticket;
--> count | count | bool_and
--> 50 | 1 | t
INSERT INTO ticket (id) VALUES (1000), (1000), (1001);
--> ERROR 23505: duplicate key value violates unique constraint "ticket_pkey"
--> DETAIL: Key (id)=(1000) already exists.

-- Rows that nested statements have modified.
CREATE TABLE ring (id int PRIMARY KEY, n int UNIQUE);
--> CREATE TABLE
INSERT INTO ring VALUES (1, 1), (2, 2), (3, 3);
--> INSERT 0 3
CREATE FUNCTION touch(which int) RETURNS int LANGUAGE plpgsql AS
    'BEGIN UPDATE ring SET n = n + 100 WHERE id = which; RETURN which; END';
--> CREATE FUNCTION
CREATE FUNCTION touch_other() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF pg_trigger_depth() = 1 THEN PERFORM touch(OLD.id + TG_ARGV[0]::int); END IF;
    RETURN CASE WHEN TG_OP = 'DELETE' THEN OLD ELSE NEW END;
END $$;
--> CREATE FUNCTION
UPDATE ring SET n = n + 10 * touch(id + 1);
--> ERROR 27000: tuple to be updated was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
UPDATE ring SET n = n + 10 * touch(id);
--> ERROR 27000: tuple to be updated was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
DELETE FROM ring WHERE touch(id) > 0;
--> ERROR 27000: tuple to be deleted was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
DELETE FROM ring RETURNING touch(id + 1);
--> ERROR 27000: tuple to be deleted was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
UPDATE ring SET n = n + 10 RETURNING n, touch(id - 1);
--> n | touch
--> 11 | 0
--> 12 | 1
--> 13 | 2
--> UPDATE 3
INSERT INTO ring VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = touch(1);
--> ERROR 27000: tuple to be updated was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
CREATE TRIGGER t BEFORE UPDATE OR DELETE ON ring FOR EACH ROW EXECUTE FUNCTION touch_other(1);
--> CREATE TRIGGER
UPDATE ring SET n = n + 10;
--> ERROR 27000: tuple to be updated was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
DELETE FROM ring;
--> ERROR 27000: tuple to be updated was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
CREATE OR REPLACE TRIGGER t BEFORE UPDATE OR DELETE ON ring FOR EACH ROW EXECUTE FUNCTION touch_other(0);
--> CREATE TRIGGER
UPDATE ring SET n = n + 10;
--> ERROR 27000: tuple to be updated was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
DELETE FROM ring;
--> ERROR 27000: tuple to be deleted was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
INSERT INTO ring VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = 0;
--> ERROR 27000: tuple to be updated was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
MERGE INTO ring USING (VALUES (1)) s (id) ON ring.id = s.id WHEN MATCHED THEN UPDATE SET n = 0;
--> ERROR 27000: tuple to be updated or deleted was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
MERGE INTO ring USING (VALUES (1)) s (id) ON ring.id = s.id WHEN MATCHED THEN DELETE;
--> ERROR 27000: tuple to be updated or deleted was already modified by an operation triggered by the current command
--> HINT: Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.
CREATE OR REPLACE TRIGGER t BEFORE UPDATE OR DELETE ON ring FOR EACH ROW EXECUTE FUNCTION touch_other('-1');
--> CREATE TRIGGER
UPDATE ring SET n = n + 10 FROM generate_series(1, 2) WHERE id = 2;
--> UPDATE 1
MERGE INTO ring USING (VALUES (3), (3)) s (id) ON ring.id = s.id WHEN MATCHED THEN UPDATE SET n = 0;
--> ERROR 21000: MERGE command cannot affect row a second time
--> HINT: Ensure that not more than one source row matches any one target row.
SELECT * FROM ring WHERE n > 0 ORDER BY n;
--> id | n
--> 3 | 13
--> 2 | 122
--> 1 | 211
CREATE FUNCTION clear() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN TRUNCATE ring; RETURN NULL; END';
--> CREATE FUNCTION
CREATE TRIGGER clear AFTER INSERT OR TRUNCATE ON ring EXECUTE FUNCTION clear();
--> CREATE TRIGGER
INSERT INTO ring VALUES (9, 9);
--> ERROR 55006: cannot TRUNCATE "ring" because it is being used by active queries in this session
TRUNCATE ring;
--> ERROR 55006: cannot TRUNCATE "ring" because it is being used by active queries in this session

-- A trigger that sorts before the foreign key's can supply the referenced row.
CREATE TABLE tag (name text PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE label (tag text REFERENCES tag);
--> CREATE TABLE
CREATE FUNCTION supply() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO tag VALUES (NEW.tag) ON CONFLICT DO NOTHING; RETURN NULL; END $$;
--> CREATE FUNCTION
CREATE TRIGGER supply AFTER INSERT ON label FOR EACH ROW EXECUTE FUNCTION supply();
--> CREATE TRIGGER
INSERT INTO label VALUES ('a'), ('b');
--> ERROR 23503: insert or update on table "label" violates foreign key constraint "label_tag_fkey"
--> DETAIL: Key (tag)=(a) is not present in table "tag".
ALTER TRIGGER supply ON label RENAME TO "Early";
--> ALTER TRIGGER
INSERT INTO label VALUES ('a'), ('b');
--> INSERT 0 2

-- Views.
CREATE TABLE reading (at int, celsius numeric);
--> CREATE TABLE
CREATE VIEW warm AS SELECT at, celsius * 2 AS doubled FROM reading GROUP BY 1, 2;
--> CREATE VIEW
CREATE VIEW warmer AS SELECT doubled AS d, at FROM warm WHERE doubled > 10;
--> CREATE VIEW
CREATE FUNCTION store() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM reading WHERE at = OLD.at;
    IF TG_OP = 'DELETE' THEN RETURN OLD; ELSIF NEW.at < 0 THEN RETURN NULL; END IF;
    NEW.doubled := round(NEW.doubled);
    INSERT INTO reading VALUES (NEW.at, NEW.doubled * 0.5);
    RETURN NEW;
END $$;
--> CREATE FUNCTION
CREATE TRIGGER store INSTEAD OF INSERT OR UPDATE OR DELETE ON warm FOR EACH ROW EXECUTE FUNCTION store();
--> CREATE TRIGGER
CREATE TRIGGER s AFTER INSERT OR UPDATE OR DELETE ON warm EXECUTE FUNCTION say();
--> CREATE TRIGGER
INSERT INTO warm VALUES (1, 4.4), (-1, 5), (2, 20) RETURNING *;
--> NOTICE: s AFTER STATEMENT INSERT on warm: <NULL> -> <NULL> depth 1
--> at | doubled
--> 1 | 4
--> 2 | 20
--> INSERT 0 2
COPY warm FROM stdin;
3	30
\.
--> NOTICE: s AFTER STATEMENT INSERT on warm: <NULL> -> <NULL> depth 1
--> COPY 1
UPDATE warm SET doubled = doubled + k FROM (VALUES (1.2)) v (k) WHERE at = 1 RETURNING warm, k;
--> NOTICE: s AFTER STATEMENT UPDATE on warm: <NULL> -> <NULL> depth 1
--> warm | k
--> (1,5) | 1.2
--> UPDATE 1
INSERT INTO warmer VALUES (40.1, 4) RETURNING *;
--> NOTICE: s AFTER STATEMENT INSERT on warm: <NULL> -> <NULL> depth 1
--> d | at
--> 40 | 4
--> INSERT 0 1
UPDATE warmer SET d = d + 1 WHERE at < 3 RETURNING *;
--> NOTICE: s AFTER STATEMENT UPDATE on warm: <NULL> -> <NULL> depth 1
--> d | at
--> 21 | 2
--> UPDATE 1
ALTER VIEW warmer SET (check_option = cascaded);
--> ALTER VIEW
INSERT INTO warmer VALUES (10.2, 5);
--> ERROR 44000: new row violates check option for view "warmer"
--> DETAIL: Failing row contains (5, 10).
WITH gone AS (DELETE FROM warmer WHERE at <> 3 RETURNING at) SELECT sum(at) FROM gone;
--> NOTICE: s AFTER STATEMENT DELETE on warm: <NULL> -> <NULL> depth 1
--> sum
--> 6
SELECT * FROM reading ORDER BY at;
--> at | celsius
--> 1 | 2.5
--> 3 | 15.0
DROP FUNCTION store CASCADE;
--> NOTICE: drop cascades to trigger store on view warm
--> DROP FUNCTION
SELECT count(*) FROM warm;
--> count
--> 2

-- Transition tables, which include the rows of upserts and of referential actions.
CREATE TABLE node (id int PRIMARY KEY, parent int REFERENCES node ON DELETE CASCADE, n int);
--> CREATE TABLE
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
--> CREATE FUNCTION
CREATE TRIGGER i AFTER INSERT ON node REFERENCING NEW TABLE changed EXECUTE FUNCTION list();
--> CREATE TRIGGER
CREATE TRIGGER u AFTER UPDATE ON node REFERENCING OLD TABLE stale NEW TABLE fresh EXECUTE FUNCTION list();
--> CREATE TRIGGER
CREATE TRIGGER d AFTER DELETE ON node REFERENCING OLD TABLE changed EXECUTE FUNCTION list();
--> CREATE TRIGGER
INSERT INTO node VALUES (1, NULL, 0), (2, 1, 0), (3, 2, 0), (4, NULL, 0), (5, 4, 0);
--> NOTICE: STATEMENT INSERT: 5
--> INSERT 0 5
INSERT INTO node VALUES (5, 4, 7), (6, 5, 7) ON CONFLICT (id) DO UPDATE SET n = excluded.n;
--> NOTICE: STATEMENT UPDATE: 0>7
--> NOTICE: STATEMENT INSERT: 1
--> INSERT 0 2
UPDATE node SET n = 1 WHERE false;
--> NOTICE: STATEMENT UPDATE: <NULL>
--> UPDATE 0
DELETE FROM node WHERE id = 1;
--> NOTICE: STATEMENT DELETE: (1,,0) (2,1,0) (3,2,0)
--> DELETE 1
CREATE TRIGGER d_row AFTER DELETE ON node REFERENCING OLD TABLE changed FOR EACH ROW EXECUTE FUNCTION list();
--> CREATE TRIGGER
DELETE FROM node WHERE id = 4;
--> NOTICE: ROW DELETE: (4,,0) (5,4,7)
--> NOTICE: ROW DELETE: (4,,0) (5,4,7)
--> NOTICE: STATEMENT DELETE: (4,,0) (5,4,7)
--> NOTICE: ROW DELETE: (6,5,7)
--> NOTICE: STATEMENT DELETE: (6,5,7)
--> DELETE 1

-- Constraint triggers.
CREATE TABLE entry (n int);
--> CREATE TABLE
CREATE CONSTRAINT TRIGGER first AFTER INSERT OR UPDATE ON entry DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    EXECUTE FUNCTION say();
--> CREATE TRIGGER
CREATE CONSTRAINT TRIGGER second AFTER INSERT ON entry DEFERRABLE FOR EACH ROW EXECUTE FUNCTION say();
--> CREATE TRIGGER
CREATE FUNCTION count_down() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.n > 20 THEN RAISE 'too large'; END IF;
    INSERT INTO entry VALUES (NEW.n - 1);
    RETURN NULL;
END $$;
--> CREATE FUNCTION
CREATE CONSTRAINT TRIGGER third AFTER INSERT ON entry INITIALLY DEFERRED FOR EACH ROW WHEN (new.n > 10)
    EXECUTE FUNCTION count_down();
--> CREATE TRIGGER
BEGIN;
--> BEGIN
INSERT INTO entry VALUES (1);
--> NOTICE: second AFTER ROW INSERT on entry: <NULL> -> (1) depth 1
--> INSERT 0 1
SAVEPOINT s;
--> SAVEPOINT
INSERT INTO entry VALUES (2);
--> NOTICE: second AFTER ROW INSERT on entry: <NULL> -> (2) depth 1
--> INSERT 0 1
SET CONSTRAINTS first IMMEDIATE;
--> NOTICE: first AFTER ROW INSERT on entry: <NULL> -> (1) depth 1
--> NOTICE: first AFTER ROW INSERT on entry: <NULL> -> (2) depth 1
--> SET CONSTRAINTS
ROLLBACK TO s;
--> ROLLBACK
ALTER TABLE entry ADD m int;
--> ERROR 55006: cannot ALTER TABLE "entry" because it has pending trigger events
ROLLBACK TO s;
--> ROLLBACK
SET CONSTRAINTS ALL DEFERRED;
--> SET CONSTRAINTS
UPDATE entry SET n = 3;
--> UPDATE 1
INSERT INTO entry VALUES (12);
--> INSERT 0 1
COMMIT;
--> NOTICE: first AFTER ROW INSERT on entry: <NULL> -> (1) depth 1
--> NOTICE: first AFTER ROW UPDATE on entry: (1) -> (3) depth 1
--> NOTICE: first AFTER ROW INSERT on entry: <NULL> -> (12) depth 1
--> NOTICE: second AFTER ROW INSERT on entry: <NULL> -> (12) depth 1
--> NOTICE: first AFTER ROW INSERT on entry: <NULL> -> (11) depth 1
--> NOTICE: second AFTER ROW INSERT on entry: <NULL> -> (11) depth 1
--> NOTICE: first AFTER ROW INSERT on entry: <NULL> -> (10) depth 1
--> NOTICE: second AFTER ROW INSERT on entry: <NULL> -> (10) depth 1
--> COMMIT
INSERT INTO entry VALUES (21);
--> NOTICE: second AFTER ROW INSERT on entry: <NULL> -> (21) depth 1
--> NOTICE: first AFTER ROW INSERT on entry: <NULL> -> (21) depth 1
--> ERROR P0001: too large
BEGIN;
--> BEGIN
INSERT INTO entry VALUES (4);
--> NOTICE: second AFTER ROW INSERT on entry: <NULL> -> (4) depth 1
--> INSERT 0 1
DROP TRIGGER first ON entry;
--> DROP TRIGGER
COMMIT;
--> COMMIT
SELECT * FROM entry ORDER BY n;
--> n
--> 3
--> 4
--> 10
--> 11
--> 12

CREATE TEMP TABLE scratch (n int) ON COMMIT DELETE ROWS;
--> CREATE TABLE
SELECT watch('scratch');
--> watch
--> ""
INSERT INTO scratch VALUES (1);
--> NOTICE: bs BEFORE STATEMENT INSERT on scratch: <NULL> -> <NULL> depth 1
--> NOTICE: br BEFORE ROW INSERT on scratch: <NULL> -> (1) depth 1
--> NOTICE: ar AFTER ROW INSERT on scratch: <NULL> -> (1) depth 1
--> NOTICE: as AFTER STATEMENT INSERT on scratch: <NULL> -> <NULL> depth 1
--> INSERT 0 1
