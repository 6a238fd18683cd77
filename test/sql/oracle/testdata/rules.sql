-- Rules: ALSO and INSTEAD, conditions, command tags, RETURNING, dependencies and the catalogs.
CREATE TABLE item (id serial PRIMARY KEY, name text NOT NULL DEFAULT 'none', stock int);
CREATE TABLE journal (what text, id int, amount int);
CREATE TABLE big (id int, name text, stock int);
CREATE RULE on_add AS ON INSERT TO item DO ALSO INSERT INTO journal VALUES (new.name, new.id, (SELECT count(*)::int FROM item));
CREATE RULE on_change AS ON UPDATE TO item WHERE new.stock <> old.stock DO INSERT INTO journal VALUES ('change', old.id, new.stock - old.stock);
CREATE RULE on_remove AS ON DELETE TO item DO (INSERT INTO journal SELECT 'remove', count(*), sum(old.stock); DELETE FROM big WHERE id = old.id; NOTIFY gone, 'it''s');
CREATE RULE to_big AS ON INSERT TO item WHERE stock > 100 DO INSTEAD INSERT INTO big VALUES (new.*);
CREATE RULE once AS ON UPDATE TO item DO INSERT INTO journal (what) VALUES ('once'), ('twice');
INSERT INTO item (stock) VALUES (1);
INSERT INTO item VALUES (10, 'a', 5), (11, 'b', 500), (12, 'c', NULL);
INSERT INTO item SELECT g, 'g', g * 5 FROM generate_series(20, 21) g;
INSERT INTO item VALUES (30) RETURNING id;
INSERT INTO item VALUES (30) ON CONFLICT DO NOTHING;
UPDATE item SET stock = stock + 1;
UPDATE item SET stock = j.amount FROM journal j WHERE j.id = item.id AND j.what = 'a' RETURNING item.*;
DELETE FROM item WHERE id >= 12;
SELECT * FROM item ORDER BY id;
SELECT * FROM big ORDER BY id;
SELECT * FROM journal ORDER BY 1, 2, 3;
SELECT tablename, rulename, definition FROM pg_rules WHERE tablename = 'item' ORDER BY 2;
SELECT pg_get_ruledef(oid, true), ev_type, is_instead FROM pg_rewrite WHERE ev_class = 'item'::regclass ORDER BY rulename;
WITH d AS (DELETE FROM item RETURNING id) SELECT * FROM d;
WITH x AS (SELECT 1) UPDATE item SET stock = 0;
MERGE INTO item USING big ON false WHEN MATCHED THEN DELETE;

-- Renames and dependencies.
ALTER TABLE item RENAME stock TO level;
ALTER TABLE journal RENAME amount TO delta;
ALTER TABLE journal RENAME TO history;
ALTER RULE once ON item RENAME TO always;
SELECT rulename, definition FROM pg_rules WHERE tablename = 'item' ORDER BY 1;
ALTER TABLE big ALTER stock TYPE bigint;
ALTER TABLE big DROP name;
ALTER TABLE big DROP name CASCADE;
DROP TABLE big;
DROP TABLE big CASCADE;
ALTER TABLE item DISABLE RULE on_add, ENABLE REPLICA RULE always;
TRUNCATE history;
INSERT INTO item VALUES (40, 'x', 1);
UPDATE item SET level = 2 WHERE id = 40;
SET session_replication_role = replica;
UPDATE item SET level = 3 WHERE id = 40;
RESET session_replication_role;
SELECT * FROM history ORDER BY 1;
COMMENT ON RULE always ON item IS 'noted';
SELECT rulename, ev_enabled, obj_description(oid, 'pg_rewrite') FROM pg_rewrite WHERE ev_class = 'item'::regclass ORDER BY 1;
DROP RULE always ON item;
DROP RULE always ON item;
DROP RULE IF EXISTS always ON item;

-- Views.
CREATE TABLE base (k int PRIMARY KEY, v text);
CREATE VIEW shout AS SELECT k, upper(v) AS v FROM base GROUP BY k;
CREATE VIEW outer_shout AS SELECT v, k FROM shout WHERE k < 10;
CREATE RULE i AS ON INSERT TO shout DO INSTEAD INSERT INTO base VALUES (new.k, lower(new.v)) RETURNING k, upper(v);
CREATE RULE u AS ON UPDATE TO shout DO INSTEAD UPDATE base SET v = lower(new.v) WHERE k = old.k RETURNING base.*;
CREATE RULE d AS ON DELETE TO shout DO INSTEAD NOTHING;
INSERT INTO shout VALUES (1, 'One'), (20, 'Twenty') RETURNING v || '!', shout;
INSERT INTO outer_shout VALUES ('Two', 2) RETURNING *;
UPDATE outer_shout SET v = v || 'X';
UPDATE shout s SET v = 'Y' WHERE k = 20 RETURNING s.v;
WITH added AS (INSERT INTO shout VALUES (3, 'Three') RETURNING k) SELECT * FROM added;
PREPARE put AS INSERT INTO shout VALUES ($1, $2) RETURNING k + $3;
EXECUTE put(4, 'Four', 100);
DO $$ DECLARE n int := 5; BEGIN INSERT INTO shout VALUES (n, 'Five') RETURNING k * 2 INTO n; RAISE NOTICE '% %', n, FOUND; END $$;
DELETE FROM shout;
DELETE FROM shout RETURNING k;
EXPLAIN DELETE FROM shout;
SELECT * FROM base ORDER BY k;
SELECT definition FROM pg_rules WHERE tablename = 'shout' ORDER BY rulename;
CREATE OR REPLACE RULE "_RETURN" AS ON SELECT TO outer_shout DO INSTEAD SELECT v, k FROM shout WHERE k > 10;
SELECT pg_get_ruledef(oid, true) FROM pg_rewrite WHERE ev_class = 'outer_shout'::regclass;
DROP RULE "_RETURN" ON shout;

-- NEW has the values of generated columns.
CREATE TABLE doubled (a int, b int GENERATED ALWAYS AS (a * 2) STORED);
CREATE RULE i AS ON INSERT TO doubled DO INSERT INTO history VALUES ('doubled', new.a, new.b);
CREATE RULE u AS ON UPDATE TO doubled WHERE new.b > old.b DO INSERT INTO history VALUES ('doubled', old.b, new.b);
INSERT INTO doubled VALUES (1);
UPDATE doubled SET a = 5;
SELECT * FROM history WHERE what = 'doubled' ORDER BY 2;

-- Refusals.
CREATE RULE bad AS ON INSERT TO base DO DELETE FROM history WHERE id = old.k;
CREATE RULE bad AS ON DELETE TO base DO DELETE FROM history WHERE id = new.k;
CREATE RULE bad AS ON DELETE TO base DO DELETE FROM history RETURNING 1, 'x';
CREATE RULE bad AS ON DELETE TO base DO INSTEAD DELETE FROM history RETURNING what, id;
CREATE RULE bad AS ON DELETE TO base WHERE k > 0 DO NOTIFY x;
CREATE RULE again AS ON INSERT TO base DO INSERT INTO shout VALUES (new.k + 1);
INSERT INTO base VALUES (50);
DROP RULE again ON base;

-- Foreign key actions go through rules, and actions have the privileges of the owner.
CREATE TABLE child (k int REFERENCES base ON DELETE CASCADE ON UPDATE CASCADE);
CREATE RULE gone AS ON DELETE TO child DO INSERT INTO history VALUES ('child', old.k);
CREATE RULE moved AS ON UPDATE TO child DO INSERT INTO history VALUES ('child', old.k, new.k);
INSERT INTO child VALUES (1), (2), (3);
UPDATE base SET k = 7 WHERE k = 2;
DELETE FROM base WHERE k = 1;
CREATE ROLE rule_user;
GRANT DELETE ON child TO rule_user;
SET ROLE rule_user;
DELETE FROM child;
INSERT INTO shout VALUES (8, 'no');
RESET ROLE;
SELECT * FROM history WHERE what = 'child' ORDER BY 2, 3;
DROP OWNED BY rule_user;
DROP ROLE rule_user;

-- A rule cannot swallow the action of a foreign key, and it keeps the constraints that it needs.
CREATE TABLE owners (id int PRIMARY KEY, name text CONSTRAINT one_name UNIQUE);
CREATE TABLE pets (owner int REFERENCES owners ON DELETE CASCADE, gone bool);
INSERT INTO owners VALUES (1, 'a');
INSERT INTO pets VALUES (1);
CREATE RULE soft AS ON DELETE TO pets DO INSTEAD UPDATE pets SET gone = true WHERE owner = OLD.owner RETURNING *;
DO $$BEGIN DELETE FROM owners; EXCEPTION WHEN internal_error THEN RAISE NOTICE '%', SQLERRM; END$$;
ALTER TABLE pets ADD newer int;
DELETE FROM pets RETURNING owner, gone;
ALTER TABLE pets DROP CONSTRAINT pets_owner_fkey;
CREATE RULE named AS ON INSERT TO pets DO INSERT INTO owners VALUES (2, 'a') ON CONFLICT ON CONSTRAINT one_name DO NOTHING;
CREATE FUNCTION names() RETURNS SETOF text BEGIN ATOMIC SELECT name FROM owners GROUP BY id; END;
ALTER TABLE owners DROP CONSTRAINT one_name;
ALTER TABLE owners DROP CONSTRAINT owners_pkey;
ALTER TABLE owners DROP CONSTRAINT one_name CASCADE, DROP CONSTRAINT owners_pkey CASCADE;
INSERT INTO pets VALUES (1);

-- NOTIFY in a rule does not depend on the search path.
CREATE FUNCTION public.pg_notify(text, text) RETURNS void LANGUAGE plpgsql AS $$BEGIN RAISE 'captured'; END$$;
CREATE RULE announce AS ON INSERT TO owners DO NOTIFY owners;
SET search_path = public, pg_catalog;
INSERT INTO owners VALUES (3, 'c');
RESET search_path;
