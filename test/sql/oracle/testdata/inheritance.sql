-- Table inheritance and typed tables.
CREATE TABLE vehicle (id serial PRIMARY KEY, name text NOT NULL CHECK (name <> ''), CHECK (id < 100) NO INHERIT);
CREATE TABLE powered (name text, watts int DEFAULT 10);
CREATE TABLE car (doors int, watts int) INHERITS (vehicle, powered);
CREATE TABLE boat (draft real UNIQUE) INHERITS (vehicle);
CREATE TABLE amphibian () INHERITS (car, boat);
CREATE TABLE wrong (name int) INHERITS (vehicle);
\d+ vehicle
\d+ amphibian
SELECT attrelid::regclass, attname, attislocal, attinhcount FROM pg_attribute
  WHERE attrelid IN ('car'::regclass, 'amphibian'::regclass) AND attnum > 0 ORDER BY attrelid::regclass::text, attnum;
INSERT INTO vehicle (name) VALUES ('cart');
INSERT INTO car VALUES (1, 'coupe', 90, 2);
INSERT INTO boat (name, draft) VALUES ('dinghy', 0.5);
INSERT INTO amphibian (id, name, doors) VALUES (200, 'duck', 1);
SELECT tableoid::regclass, * FROM vehicle;
SELECT * FROM ONLY vehicle;
SELECT DISTINCT id FROM vehicle ORDER BY id;
SELECT a::vehicle, a::powered FROM amphibian a;
CREATE FUNCTION label(vehicle) RETURNS text LANGUAGE sql AS 'SELECT upper($1.name)';
SELECT label(b) FROM boat b;
UPDATE vehicle SET name = name || '!' RETURNING tableoid::regclass, *;
UPDATE vehicle SET name = '' WHERE id = 200;
DELETE FROM vehicle v USING powered p WHERE v.name = p.name AND p.watts > 50 RETURNING *;
BEGIN;
LOCK vehicle;
DECLARE c CURSOR FOR SELECT * FROM vehicle WHERE id > 1 FOR UPDATE;
FETCH c;
UPDATE vehicle SET name = 'yacht' WHERE CURRENT OF c;
COMMIT;
TABLE boat;
ALTER TABLE vehicle ADD COLUMN color text DEFAULT 'red', ADD CONSTRAINT known CHECK (color <> 'mauve');
ALTER TABLE vehicle ALTER COLUMN id TYPE bigint USING id + 1;
ALTER TABLE vehicle RENAME name TO title;
ALTER TABLE vehicle RENAME color TO paint;
ALTER TABLE boat DROP COLUMN paint;
ALTER TABLE boat DROP CONSTRAINT known;
ALTER TABLE amphibian NO INHERIT boat;
ALTER TABLE vehicle DROP COLUMN paint;
TABLE amphibian;
ALTER TABLE vehicle INHERIT amphibian;
ALTER TABLE powered INHERIT boat;
ALTER TABLE amphibian INHERIT boat;
TRUNCATE ONLY boat;
SELECT count(*) FROM vehicle;
DROP FUNCTION label;
DROP TABLE amphibian;
DROP TABLE vehicle;
DROP TABLE vehicle CASCADE;
DROP TABLE powered;

CREATE TYPE point_of_sale AS (id int, city text);
CREATE TABLE shop OF point_of_sale (PRIMARY KEY (id), city WITH OPTIONS DEFAULT 'Oslo');
INSERT INTO shop VALUES (1);
ALTER TABLE shop ADD COLUMN open bool;
ALTER TYPE point_of_sale ADD ATTRIBUTE open bool;
ALTER TYPE point_of_sale ADD ATTRIBUTE open bool CASCADE;
ALTER TYPE point_of_sale RENAME ATTRIBUTE city TO town CASCADE;
\d shop
SELECT s::point_of_sale FROM shop s;
CREATE TABLE kiosk (id int, town text);
ALTER TABLE kiosk OF point_of_sale;
ALTER TABLE kiosk ADD open bool, OF point_of_sale;
ALTER TABLE shop NOT OF;
DROP TYPE point_of_sale;
DROP TYPE point_of_sale CASCADE;
DROP TABLE shop;
