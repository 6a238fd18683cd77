-- The defaults of a view's columns take precedence over those of the table.
CREATE TABLE base (id int DEFAULT 1, a int DEFAULT 2, b text DEFAULT 'base', c int);
CREATE VIEW inner_view AS SELECT id, a, b, c FROM base;
CREATE VIEW outer_view AS SELECT id, a AS x, b AS y FROM inner_view;
CREATE SEQUENCE numbers START 10;
CREATE FUNCTION word() RETURNS text LANGUAGE sql RETURN 'word';
CREATE TYPE mood AS ENUM ('sad');
ALTER VIEW inner_view ALTER a SET DEFAULT 20;
ALTER TABLE ONLY inner_view ALTER COLUMN c SET DEFAULT length('sad'::mood::text), ALTER b SET DEFAULT 'inner';
ALTER VIEW outer_view ALTER y SET DEFAULT word();
ALTER VIEW outer_view ALTER id SET DEFAULT nextval('numbers');
ALTER VIEW outer_view ALTER missing SET DEFAULT 1;
INSERT INTO inner_view DEFAULT VALUES RETURNING *;
INSERT INTO outer_view DEFAULT VALUES RETURNING *;
INSERT INTO outer_view VALUES (DEFAULT, DEFAULT, DEFAULT), (5, 5, DEFAULT) RETURNING *;
INSERT INTO outer_view (x) SELECT 7 RETURNING *;
UPDATE outer_view SET x = DEFAULT, y = DEFAULT WHERE id = 1 RETURNING *;
SELECT * FROM base ORDER BY id;
SELECT table_name, column_name, column_default FROM information_schema.columns WHERE table_name LIKE '%er_view' ORDER BY 1, 2;
SELECT adrelid::regclass::text, adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'outer_view'::regclass ORDER BY 2;

-- They survive a new query and renamed objects, and go with the objects that they use.
CREATE OR REPLACE VIEW outer_view AS SELECT id, a AS x, b AS y, c FROM inner_view;
ALTER SEQUENCE numbers RENAME TO counter;
ALTER FUNCTION word RENAME TO term;
INSERT INTO outer_view DEFAULT VALUES RETURNING *;
ALTER VIEW outer_view ALTER id SET DEFAULT 1;
CREATE SEQUENCE other;
ALTER VIEW outer_view ALTER x SET DEFAULT nextval('other') + 100;
DROP SEQUENCE other;
DROP SEQUENCE other CASCADE;
ALTER VIEW outer_view ALTER id SET DEFAULT nextval('counter');
DROP SEQUENCE counter;
DROP FUNCTION term;
DROP TYPE mood;
DROP SEQUENCE counter CASCADE;
DROP FUNCTION term CASCADE;
DROP TYPE mood CASCADE;
ALTER VIEW inner_view ALTER a DROP DEFAULT;
INSERT INTO outer_view DEFAULT VALUES RETURNING *;

-- Triggers and rules see them in NEW.
CREATE VIEW constants AS SELECT 1 AS a, 2 AS b;
ALTER VIEW constants ALTER b SET DEFAULT 9;
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER keep INSTEAD OF INSERT OR UPDATE ON constants FOR EACH ROW EXECUTE FUNCTION keep();
INSERT INTO constants VALUES (1) RETURNING *;
UPDATE constants SET a = DEFAULT, b = DEFAULT RETURNING *;
CREATE RULE store AS ON INSERT TO constants DO INSTEAD INSERT INTO base (id, a) VALUES (NEW.a, NEW.b);
INSERT INTO constants VALUES (100);
SELECT * FROM base WHERE id = 100;

-- A column that cannot be written must not have a default, and the information schema knows what can be written.
CREATE VIEW computed AS SELECT id, upper(b), id AS again FROM base;
CREATE VIEW over_constants AS SELECT * FROM constants;
INSERT INTO computed (id) VALUES (200);
ALTER VIEW computed ALTER upper SET DEFAULT 'X';
INSERT INTO computed (id) VALUES (200);
SELECT table_name, is_updatable, is_insertable_into FROM information_schema.views WHERE table_schema = 'public' ORDER BY 1;
SELECT table_name, is_insertable_into FROM information_schema.tables WHERE table_schema = 'public' ORDER BY 1;
SELECT table_name, column_name, is_updatable FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 1, 2;
