-- Rules: ALSO and INSTEAD, conditions, command tags, RETURNING, dependencies and the catalogs.
CREATE TABLE item (id serial PRIMARY KEY, name text NOT NULL DEFAULT 'none', stock int);
--> CREATE TABLE
CREATE TABLE journal (what text, id int, amount int);
--> CREATE TABLE
CREATE TABLE big (id int, name text, stock int);
--> CREATE TABLE
CREATE RULE on_add AS ON INSERT TO item DO ALSO INSERT INTO journal VALUES (new.name, new.id, (SELECT count(*)::int FROM item));
--> CREATE RULE
CREATE RULE on_change AS ON UPDATE TO item WHERE new.stock <> old.stock DO INSERT INTO journal VALUES ('change', old.id, new.stock - old.stock);
--> CREATE RULE
CREATE RULE on_remove AS ON DELETE TO item DO (INSERT INTO journal SELECT 'remove', count(*), sum(old.stock); DELETE FROM big WHERE id = old.id; NOTIFY gone, 'it''s');
--> CREATE RULE
CREATE RULE to_big AS ON INSERT TO item WHERE stock > 100 DO INSTEAD INSERT INTO big VALUES (new.*);
--> CREATE RULE
CREATE RULE once AS ON UPDATE TO item DO INSERT INTO journal (what) VALUES ('once'), ('twice');
--> CREATE RULE
INSERT INTO item (stock) VALUES (1);
--> INSERT 0 1
INSERT INTO item VALUES (10, 'a', 5), (11, 'b', 500), (12, 'c', NULL);
--> INSERT 0 2
INSERT INTO item SELECT g, 'g', g * 5 FROM generate_series(20, 21) g;
--> INSERT 0 1
INSERT INTO item VALUES (30) RETURNING id;
--> ERROR 0A000: cannot perform INSERT RETURNING on relation "item"
--> HINT: You need an unconditional ON INSERT DO INSTEAD rule with a RETURNING clause.
INSERT INTO item VALUES (30) ON CONFLICT DO NOTHING;
--> ERROR 0A000: INSERT with ON CONFLICT clause cannot be used with table that has INSERT or UPDATE rules
UPDATE item SET stock = stock + 1;
--> UPDATE 4
UPDATE item SET stock = j.amount FROM journal j WHERE j.id = item.id AND j.what = 'a' RETURNING item.*;
--> id | name | stock
--> 10 | a | 3
--> UPDATE 1
DELETE FROM item WHERE id >= 12;
--> DELETE 2
SELECT * FROM item ORDER BY id;
--> id | name | stock
--> 1 | none | 2
--> 10 | a | 3
SELECT * FROM big ORDER BY id;
--> id | name | stock
--> 11 | b | 500
--> 21 | g | 105
SELECT * FROM journal ORDER BY 1, 2, 3;
--> what | id | amount
--> a | 10 | 3
--> b | 11 | 3
--> c | 12 | 3
--> change | 1 | 1
--> change | 10 | -3
--> change | 10 | 1
--> change | 20 | 1
--> g | 20 | 4
--> g | 21 | 4
--> none | 2 | 1
--> once | NULL | NULL
--> once | NULL | NULL
--> remove | 2 | 101
--> twice | NULL | NULL
--> twice | NULL | NULL
SELECT tablename, rulename, definition FROM pg_rules WHERE tablename = 'item' ORDER BY 2;
--> tablename | rulename | definition
--> item | on_add | CREATE RULE on_add AS
-->     ON INSERT TO public.item DO  INSERT INTO journal (what, id, amount)
-->   VALUES (new.name, new.id, ( SELECT (count(*))::integer AS count
-->            FROM item));
--> item | on_change | CREATE RULE on_change AS
-->     ON UPDATE TO public.item
-->    WHERE (new.stock <> old.stock) DO  INSERT INTO journal (what, id, amount)
-->   VALUES ('change'::text, old.id, (new.stock - old.stock));
--> item | on_remove | CREATE RULE on_remove AS
-->     ON DELETE TO public.item DO ( INSERT INTO journal (what, id, amount)  SELECT 'remove',
-->             count(*) AS count,
-->             sum(old.stock) AS sum;
-->  DELETE FROM big
-->   WHERE (big.id = old.id);
-->
-->  NOTIFY gone, 'it''s';
--> );
--> item | once | CREATE RULE once AS
-->     ON UPDATE TO public.item DO  INSERT INTO journal (what) VALUES ('once'::text), ('twice'::text);
--> item | to_big | CREATE RULE to_big AS
-->     ON INSERT TO public.item
-->    WHERE (new.stock > 100) DO INSTEAD  INSERT INTO big (id, name, stock)
-->   VALUES (new.id, new.name, new.stock);
SELECT pg_get_ruledef(oid, true), ev_type, is_instead FROM pg_rewrite WHERE ev_class = 'item'::regclass ORDER BY rulename;
--> pg_get_ruledef | ev_type | is_instead
--> CREATE RULE on_add AS
-->     ON INSERT TO item DO  INSERT INTO journal (what, id, amount)
-->   VALUES (new.name, new.id, ( SELECT count(*)::integer AS count
-->            FROM item)); | 3 | f
--> CREATE RULE on_change AS
-->     ON UPDATE TO item
-->    WHERE new.stock <> old.stock DO  INSERT INTO journal (what, id, amount)
-->   VALUES ('change'::text, old.id, new.stock - old.stock); | 2 | f
--> CREATE RULE on_remove AS
-->     ON DELETE TO item DO ( INSERT INTO journal (what, id, amount)  SELECT 'remove',
-->             count(*) AS count,
-->             sum(old.stock) AS sum;
-->  DELETE FROM big
-->   WHERE big.id = old.id;
-->
-->  NOTIFY gone, 'it''s';
--> ); | 4 | f
--> CREATE RULE once AS
-->     ON UPDATE TO item DO  INSERT INTO journal (what) VALUES ('once'::text), ('twice'::text); | 2 | f
--> CREATE RULE to_big AS
-->     ON INSERT TO item
-->    WHERE new.stock > 100 DO INSTEAD  INSERT INTO big (id, name, stock)
-->   VALUES (new.id, new.name, new.stock); | 3 | t
WITH d AS (DELETE FROM item RETURNING id) SELECT * FROM d;
--> ERROR 0A000: DO ALSO rules are not supported for data-modifying statements in WITH
WITH x AS (SELECT 1) UPDATE item SET stock = 0;
--> ERROR 0A000: WITH cannot be used in a query that is rewritten by rules into multiple queries
MERGE INTO item USING big ON false WHEN MATCHED THEN DELETE;
--> ERROR 0A000: cannot execute MERGE on relation "item"
--> DETAIL: MERGE is not supported for relations with rules.

-- Renames and dependencies.
ALTER TABLE item RENAME stock TO level;
--> ALTER TABLE
ALTER TABLE journal RENAME amount TO delta;
--> ALTER TABLE
ALTER TABLE journal RENAME TO history;
--> ALTER TABLE
ALTER RULE once ON item RENAME TO always;
--> ALTER RULE
SELECT rulename, definition FROM pg_rules WHERE tablename = 'item' ORDER BY 1;
--> rulename | definition
--> always | CREATE RULE always AS
-->     ON UPDATE TO public.item DO  INSERT INTO history (what) VALUES ('once'::text), ('twice'::text);
--> on_add | CREATE RULE on_add AS
-->     ON INSERT TO public.item DO  INSERT INTO history (what, id, delta)
-->   VALUES (new.name, new.id, ( SELECT (count(*))::integer AS count
-->            FROM item));
--> on_change | CREATE RULE on_change AS
-->     ON UPDATE TO public.item
-->    WHERE (new.level <> old.level) DO  INSERT INTO history (what, id, delta)
-->   VALUES ('change'::text, old.id, (new.level - old.level));
--> on_remove | CREATE RULE on_remove AS
-->     ON DELETE TO public.item DO ( INSERT INTO history (what, id, delta)  SELECT 'remove',
-->             count(*) AS count,
-->             sum(old.level) AS sum;
-->  DELETE FROM big
-->   WHERE (big.id = old.id);
-->
-->  NOTIFY gone, 'it''s';
--> );
--> to_big | CREATE RULE to_big AS
-->     ON INSERT TO public.item
-->    WHERE (new.level > 100) DO INSTEAD  INSERT INTO big (id, name, stock)
-->   VALUES (new.id, new.name, new.level);
ALTER TABLE big ALTER stock TYPE bigint;
--> ERROR 0A000: cannot alter type of a column used by a view or rule
--> DETAIL: rule to_big on table item depends on column "stock"
ALTER TABLE big DROP name;
--> ERROR 2BP01: cannot drop column name of table big because other objects depend on it
--> DETAIL: rule to_big on table item depends on column name of table big
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE big DROP name CASCADE;
--> NOTICE: drop cascades to rule to_big on table item
--> ALTER TABLE
DROP TABLE big;
--> ERROR 2BP01: cannot drop table big because other objects depend on it
--> DETAIL: rule on_remove on table item depends on table big
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE big CASCADE;
--> NOTICE: drop cascades to rule on_remove on table item
--> DROP TABLE
ALTER TABLE item DISABLE RULE on_add, ENABLE REPLICA RULE always;
--> ALTER TABLE
TRUNCATE history;
--> TRUNCATE TABLE
INSERT INTO item VALUES (40, 'x', 1);
--> INSERT 0 1
UPDATE item SET level = 2 WHERE id = 40;
--> UPDATE 1
SET session_replication_role = replica;
--> SET
UPDATE item SET level = 3 WHERE id = 40;
--> UPDATE 1
RESET session_replication_role;
--> RESET
SELECT * FROM history ORDER BY 1;
--> what | id | delta
--> change | 40 | 1
--> once | NULL | NULL
--> twice | NULL | NULL
COMMENT ON RULE always ON item IS 'noted';
--> COMMENT
SELECT rulename, ev_enabled, obj_description(oid, 'pg_rewrite') FROM pg_rewrite WHERE ev_class = 'item'::regclass ORDER BY 1;
--> rulename | ev_enabled | obj_description
--> always | R | noted
--> on_add | D | NULL
--> on_change | O | NULL
DROP RULE always ON item;
--> DROP RULE
DROP RULE always ON item;
--> ERROR 42704: rule "always" for relation "item" does not exist
DROP RULE IF EXISTS always ON item;
--> NOTICE: rule "always" for relation "item" does not exist, skipping
--> DROP RULE

-- Views.
CREATE TABLE base (k int PRIMARY KEY, v text);
--> CREATE TABLE
CREATE VIEW shout AS SELECT k, upper(v) AS v FROM base GROUP BY k;
--> CREATE VIEW
CREATE VIEW outer_shout AS SELECT v, k FROM shout WHERE k < 10;
--> CREATE VIEW
CREATE RULE i AS ON INSERT TO shout DO INSTEAD INSERT INTO base VALUES (new.k, lower(new.v)) RETURNING k, upper(v);
--> CREATE RULE
CREATE RULE u AS ON UPDATE TO shout DO INSTEAD UPDATE base SET v = lower(new.v) WHERE k = old.k RETURNING base.*;
--> CREATE RULE
CREATE RULE d AS ON DELETE TO shout DO INSTEAD NOTHING;
--> CREATE RULE
INSERT INTO shout VALUES (1, 'One'), (20, 'Twenty') RETURNING v || '!', shout;
--> ?column? | shout
--> ONE! | (1,ONE)
--> TWENTY! | (20,TWENTY)
--> INSERT 0 2
INSERT INTO outer_shout VALUES ('Two', 2) RETURNING *;
--> v | k
--> TWO | 2
--> INSERT 0 1
UPDATE outer_shout SET v = v || 'X';
--> UPDATE 2
UPDATE shout s SET v = 'Y' WHERE k = 20 RETURNING s.v;
--> v
--> y
--> UPDATE 1
WITH added AS (INSERT INTO shout VALUES (3, 'Three') RETURNING k) SELECT * FROM added;
--> k
--> 3
PREPARE put AS INSERT INTO shout VALUES ($1, $2) RETURNING k + $3;
--> PREPARE
EXECUTE put(4, 'Four', 100);
--> ?column?
--> 104
--> INSERT 0 1
DO $$ DECLARE n int := 5; BEGIN INSERT INTO shout VALUES (n, 'Five') RETURNING k * 2 INTO n; RAISE NOTICE '% %', n, FOUND; END $$;
--> NOTICE: 10 t
--> DO
DELETE FROM shout;
--> DELETE 0
DELETE FROM shout RETURNING k;
--> ERROR 0A000: cannot perform DELETE RETURNING on relation "shout"
--> HINT: You need an unconditional ON DELETE DO INSTEAD rule with a RETURNING clause.
EXPLAIN DELETE FROM shout;
--> QUERY PLAN
--> Query rewrites to nothing
--> EXPLAIN
SELECT * FROM base ORDER BY k;
--> k | v
--> 1 | onex
--> 2 | twox
--> 3 | three
--> 4 | four
--> 5 | five
--> 20 | y
SELECT definition FROM pg_rules WHERE tablename = 'shout' ORDER BY rulename;
--> definition
--> CREATE RULE d AS
-->     ON DELETE TO public.shout DO INSTEAD NOTHING;
--> CREATE RULE i AS
-->     ON INSERT TO public.shout DO INSTEAD  INSERT INTO base (k, v)
-->   VALUES (new.k, lower(new.v))
-->   RETURNING base.k,
-->     upper(base.v) AS upper;
--> CREATE RULE u AS
-->     ON UPDATE TO public.shout DO INSTEAD  UPDATE base SET v = lower(new.v)
-->   WHERE (base.k = old.k)
-->   RETURNING base.k,
-->     base.v;
CREATE OR REPLACE RULE "_RETURN" AS ON SELECT TO outer_shout DO INSTEAD SELECT v, k FROM shout WHERE k > 10;
--> CREATE RULE
-- Differs in postgres: it qualifies the columns if CREATE RULE has defined the view. The query is the same.
SELECT pg_get_ruledef(oid, true) FROM pg_rewrite WHERE ev_class = 'outer_shout'::regclass;
--> pg_get_ruledef
--> CREATE RULE "_RETURN" AS
-->     ON SELECT TO outer_shout DO INSTEAD  SELECT v,
-->     k
-->    FROM shout
-->   WHERE k > 10;
DROP RULE "_RETURN" ON shout;
--> ERROR 2BP01: cannot drop rule _RETURN on view shout because view shout requires it
--> HINT: You can drop view shout instead.

-- NEW has the values of generated columns.
CREATE TABLE doubled (a int, b int GENERATED ALWAYS AS (a * 2) STORED);
--> CREATE TABLE
CREATE RULE i AS ON INSERT TO doubled DO INSERT INTO history VALUES ('doubled', new.a, new.b);
--> CREATE RULE
CREATE RULE u AS ON UPDATE TO doubled WHERE new.b > old.b DO INSERT INTO history VALUES ('doubled', old.b, new.b);
--> CREATE RULE
INSERT INTO doubled VALUES (1);
--> INSERT 0 1
UPDATE doubled SET a = 5;
--> UPDATE 1
SELECT * FROM history WHERE what = 'doubled' ORDER BY 2;
--> what | id | delta
--> doubled | 1 | 2
--> doubled | 2 | 10

-- Refusals.
CREATE RULE bad AS ON INSERT TO base DO DELETE FROM history WHERE id = old.k;
--> ERROR 42P17: ON INSERT rule cannot use OLD
CREATE RULE bad AS ON DELETE TO base DO DELETE FROM history WHERE id = new.k;
--> ERROR 42P17: ON DELETE rule cannot use NEW
CREATE RULE bad AS ON DELETE TO base DO DELETE FROM history RETURNING 1, 'x';
--> ERROR 0A000: RETURNING lists are not supported in non-INSTEAD rules
CREATE RULE bad AS ON DELETE TO base DO INSTEAD DELETE FROM history RETURNING what, id;
--> ERROR 42P17: RETURNING list's entry 1 has different type from column "k"
--> DETAIL: RETURNING list entry has type text, but column has type integer.
CREATE RULE bad AS ON DELETE TO base WHERE k > 0 DO NOTIFY x;
--> ERROR 42P17: rules with WHERE conditions can only have SELECT, INSERT, UPDATE, or DELETE actions
CREATE RULE again AS ON INSERT TO base DO INSERT INTO shout VALUES (new.k + 1);
--> CREATE RULE
INSERT INTO base VALUES (50);
--> ERROR 42P17: infinite recursion detected in rules for relation "base"
DROP RULE again ON base;
--> DROP RULE

-- Foreign key actions go through rules, and actions have the privileges of the owner.
CREATE TABLE child (k int REFERENCES base ON DELETE CASCADE ON UPDATE CASCADE);
--> CREATE TABLE
CREATE RULE gone AS ON DELETE TO child DO INSERT INTO history VALUES ('child', old.k);
--> CREATE RULE
CREATE RULE moved AS ON UPDATE TO child DO INSERT INTO history VALUES ('child', old.k, new.k);
--> CREATE RULE
INSERT INTO child VALUES (1), (2), (3);
--> INSERT 0 3
UPDATE base SET k = 7 WHERE k = 2;
--> UPDATE 1
DELETE FROM base WHERE k = 1;
--> DELETE 1
CREATE ROLE rule_user;
--> CREATE ROLE
GRANT DELETE ON child TO rule_user;
--> GRANT
SET ROLE rule_user;
--> SET
DELETE FROM child;
--> DELETE 2
INSERT INTO shout VALUES (8, 'no');
--> ERROR 42501: permission denied for view shout
RESET ROLE;
--> RESET
SELECT * FROM history WHERE what = 'child' ORDER BY 2, 3;
--> what | id | delta
--> child | 1 | NULL
--> child | 2 | 7
--> child | 3 | NULL
--> child | 7 | NULL
DROP OWNED BY rule_user;
--> DROP OWNED
DROP ROLE rule_user;
--> DROP ROLE

-- A rule cannot swallow the action of a foreign key, and it keeps the constraints that it needs.
CREATE TABLE owners (id int PRIMARY KEY, name text CONSTRAINT one_name UNIQUE);
--> CREATE TABLE
CREATE TABLE pets (owner int REFERENCES owners ON DELETE CASCADE, gone bool);
--> CREATE TABLE
INSERT INTO owners VALUES (1, 'a');
--> INSERT 0 1
INSERT INTO pets VALUES (1);
--> INSERT 0 1
CREATE RULE soft AS ON DELETE TO pets DO INSTEAD UPDATE pets SET gone = true WHERE owner = OLD.owner RETURNING *;
--> CREATE RULE
DO $$BEGIN DELETE FROM owners; EXCEPTION WHEN internal_error THEN RAISE NOTICE '%', SQLERRM; END$$;
--> NOTICE: referential integrity query on "owners" from constraint "pets_owner_fkey" on "pets" gave unexpected result
--> DO
ALTER TABLE pets ADD newer int;
--> ALTER TABLE
DELETE FROM pets RETURNING owner, gone;
--> owner | gone
--> 1 | t
--> DELETE 0
ALTER TABLE pets DROP CONSTRAINT pets_owner_fkey;
--> ALTER TABLE
CREATE RULE named AS ON INSERT TO pets DO INSERT INTO owners VALUES (2, 'a') ON CONFLICT ON CONSTRAINT one_name DO NOTHING;
--> CREATE RULE
CREATE FUNCTION names() RETURNS SETOF text BEGIN ATOMIC SELECT name FROM owners GROUP BY id; END;
--> CREATE FUNCTION
ALTER TABLE owners DROP CONSTRAINT one_name;
--> ERROR 2BP01: cannot drop constraint one_name on table owners because other objects depend on it
--> DETAIL: rule named on table pets depends on constraint one_name on table owners
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE owners DROP CONSTRAINT owners_pkey;
--> ERROR 2BP01: cannot drop constraint owners_pkey on table owners because other objects depend on it
--> DETAIL: function names() depends on constraint owners_pkey on table owners
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE owners DROP CONSTRAINT one_name CASCADE, DROP CONSTRAINT owners_pkey CASCADE;
--> NOTICE: drop cascades to rule named on table pets
--> NOTICE: drop cascades to function names()
--> ALTER TABLE
INSERT INTO pets VALUES (1);
--> INSERT 0 1

-- NOTIFY in a rule does not depend on the search path.
CREATE FUNCTION public.pg_notify(text, text) RETURNS void LANGUAGE plpgsql AS $$BEGIN RAISE 'captured'; END$$;
--> CREATE FUNCTION
CREATE RULE announce AS ON INSERT TO owners DO NOTIFY owners;
--> CREATE RULE
SET search_path = public, pg_catalog;
--> SET
INSERT INTO owners VALUES (3, 'c');
--> INSERT 0 1
RESET search_path;
--> RESET
