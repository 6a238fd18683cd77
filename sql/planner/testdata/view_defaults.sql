-- The defaults of a view's columns take precedence over those of the table.
CREATE TABLE base (id int DEFAULT 1, a int DEFAULT 2, b text DEFAULT 'base', c int);
--> CREATE TABLE
CREATE VIEW inner_view AS SELECT id, a, b, c FROM base;
--> CREATE VIEW
CREATE VIEW outer_view AS SELECT id, a AS x, b AS y FROM inner_view;
--> CREATE VIEW
CREATE SEQUENCE numbers START 10;
--> CREATE SEQUENCE
CREATE FUNCTION word() RETURNS text LANGUAGE sql RETURN 'word';
--> CREATE FUNCTION
CREATE TYPE mood AS ENUM ('sad');
--> CREATE TYPE
ALTER VIEW inner_view ALTER a SET DEFAULT 20;
--> ALTER VIEW
ALTER TABLE ONLY inner_view ALTER COLUMN c SET DEFAULT length('sad'::mood::text), ALTER b SET DEFAULT 'inner';
--> ALTER TABLE
ALTER VIEW outer_view ALTER y SET DEFAULT word();
--> ALTER VIEW
ALTER VIEW outer_view ALTER id SET DEFAULT nextval('numbers');
--> ALTER VIEW
ALTER VIEW outer_view ALTER missing SET DEFAULT 1;
--> ERROR 42703: column "missing" of relation "outer_view" does not exist
INSERT INTO inner_view DEFAULT VALUES RETURNING *;
--> id | a | b | c
--> 1 | 20 | inner | 3
--> INSERT 0 1
INSERT INTO outer_view DEFAULT VALUES RETURNING *;
--> id | x | y
--> 10 | 20 | word
--> INSERT 0 1
INSERT INTO outer_view VALUES (DEFAULT, DEFAULT, DEFAULT), (5, 5, DEFAULT) RETURNING *;
--> id | x | y
--> 11 | 20 | word
--> 5 | 5 | word
--> INSERT 0 2
INSERT INTO outer_view (x) SELECT 7 RETURNING *;
--> id | x | y
--> 12 | 7 | word
--> INSERT 0 1
UPDATE outer_view SET x = DEFAULT, y = DEFAULT WHERE id = 1 RETURNING *;
--> id | x | y
--> 1 | NULL | word
--> UPDATE 1
SELECT * FROM base ORDER BY id;
--> id | a | b | c
--> 1 | NULL | word | 3
--> 5 | 5 | word | 3
--> 10 | 20 | word | 3
--> 11 | 20 | word | 3
--> 12 | 7 | word | 3
SELECT table_name, column_name, column_default FROM information_schema.columns WHERE table_name LIKE '%er_view' ORDER BY 1, 2;
--> table_name | column_name | column_default
--> inner_view | a | 20
--> inner_view | b | 'inner'::text
--> inner_view | c | length(('sad'::mood)::text)
--> inner_view | id | NULL
--> outer_view | id | nextval('numbers'::regclass)
--> outer_view | x | NULL
--> outer_view | y | word()
SELECT adrelid::regclass::text, adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'outer_view'::regclass ORDER BY 2;
--> adrelid | adnum | pg_get_expr
--> outer_view | 1 | nextval('numbers'::regclass)
--> outer_view | 3 | word()

-- They survive a new query and renamed objects, and go with the objects that they use.
CREATE OR REPLACE VIEW outer_view AS SELECT id, a AS x, b AS y, c FROM inner_view;
--> CREATE VIEW
ALTER SEQUENCE numbers RENAME TO counter;
--> ALTER SEQUENCE
ALTER FUNCTION word RENAME TO term;
--> ALTER FUNCTION
INSERT INTO outer_view DEFAULT VALUES RETURNING *;
--> id | x | y | c
--> 13 | 20 | word | 3
--> INSERT 0 1
ALTER VIEW outer_view ALTER id SET DEFAULT 1;
--> ALTER VIEW
CREATE SEQUENCE other;
--> CREATE SEQUENCE
ALTER VIEW outer_view ALTER x SET DEFAULT nextval('other') + 100;
--> ALTER VIEW
DROP SEQUENCE other;
--> ERROR 2BP01: cannot drop sequence other because other objects depend on it
--> DETAIL: default value for column x of view outer_view depends on sequence other
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP SEQUENCE other CASCADE;
--> NOTICE: drop cascades to default value for column x of view outer_view
--> DROP SEQUENCE
ALTER VIEW outer_view ALTER id SET DEFAULT nextval('counter');
--> ALTER VIEW
DROP SEQUENCE counter;
--> ERROR 2BP01: cannot drop sequence counter because other objects depend on it
--> DETAIL: default value for column id of view outer_view depends on sequence counter
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION term;
--> ERROR 2BP01: cannot drop function term() because other objects depend on it
--> DETAIL: default value for column y of view outer_view depends on function term()
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE mood;
--> ERROR 2BP01: cannot drop type mood because other objects depend on it
--> DETAIL: default value for column c of view inner_view depends on type mood
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP SEQUENCE counter CASCADE;
--> NOTICE: drop cascades to default value for column id of view outer_view
--> DROP SEQUENCE
DROP FUNCTION term CASCADE;
--> NOTICE: drop cascades to default value for column y of view outer_view
--> DROP FUNCTION
DROP TYPE mood CASCADE;
--> NOTICE: drop cascades to default value for column c of view inner_view
--> DROP TYPE
ALTER VIEW inner_view ALTER a DROP DEFAULT;
--> ALTER VIEW
INSERT INTO outer_view DEFAULT VALUES RETURNING *;
--> id | x | y | c
--> 1 | 2 | inner | NULL
--> INSERT 0 1

-- Triggers and rules see them in NEW.
CREATE VIEW constants AS SELECT 1 AS a, 2 AS b;
--> CREATE VIEW
ALTER VIEW constants ALTER b SET DEFAULT 9;
--> ALTER VIEW
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
--> CREATE FUNCTION
CREATE TRIGGER keep INSTEAD OF INSERT OR UPDATE ON constants FOR EACH ROW EXECUTE FUNCTION keep();
--> CREATE TRIGGER
INSERT INTO constants VALUES (1) RETURNING *;
--> a | b
--> 1 | 9
--> INSERT 0 1
UPDATE constants SET a = DEFAULT, b = DEFAULT RETURNING *;
--> a | b
--> NULL | 9
--> UPDATE 1
CREATE RULE store AS ON INSERT TO constants DO INSTEAD INSERT INTO base (id, a) VALUES (NEW.a, NEW.b);
--> CREATE RULE
INSERT INTO constants VALUES (100);
--> INSERT 0 1
SELECT * FROM base WHERE id = 100;
--> id | a | b | c
--> 100 | 9 | base | NULL

-- A column that cannot be written must not have a default, and the information schema knows what can be written.
CREATE VIEW computed AS SELECT id, upper(b), id AS again FROM base;
--> CREATE VIEW
CREATE VIEW over_constants AS SELECT * FROM constants;
--> CREATE VIEW
INSERT INTO computed (id) VALUES (200);
--> INSERT 0 1
ALTER VIEW computed ALTER upper SET DEFAULT 'X';
--> ALTER VIEW
INSERT INTO computed (id) VALUES (200);
--> ERROR 0A000: cannot insert into column "upper" of view "computed"
--> DETAIL: View columns that are not columns of their base relation are not updatable.
SELECT table_name, is_updatable, is_insertable_into FROM information_schema.views WHERE table_schema = 'public' ORDER BY 1;
--> table_name | is_updatable | is_insertable_into
--> computed | YES | YES
--> constants | NO | YES
--> inner_view | YES | YES
--> outer_view | YES | YES
--> over_constants | NO | YES
SELECT table_name, is_insertable_into FROM information_schema.tables WHERE table_schema = 'public' ORDER BY 1;
--> table_name | is_insertable_into
--> base | YES
--> computed | YES
--> constants | YES
--> inner_view | YES
--> outer_view | YES
--> over_constants | YES
SELECT table_name, column_name, is_updatable FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 1, 2;
--> table_name | column_name | is_updatable
--> base | a | YES
--> base | b | YES
--> base | c | YES
--> base | id | YES
--> computed | again | YES
--> computed | id | YES
--> computed | upper | NO
--> constants | a | NO
--> constants | b | NO
--> inner_view | a | YES
--> inner_view | b | YES
--> inner_view | c | YES
--> inner_view | id | YES
--> outer_view | c | YES
--> outer_view | id | YES
--> outer_view | x | YES
--> outer_view | y | YES
--> over_constants | a | NO
--> over_constants | b | NO
