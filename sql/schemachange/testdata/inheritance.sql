-- Table inheritance and typed tables.
CREATE TABLE vehicle (id serial PRIMARY KEY, name text NOT NULL CHECK (name <> ''), CHECK (id < 100) NO INHERIT);
--> CREATE TABLE
CREATE TABLE powered (name text, watts int DEFAULT 10);
--> CREATE TABLE
CREATE TABLE car (doors int, watts int) INHERITS (vehicle, powered);
--> NOTICE: merging multiple inherited definitions of column "name"
--> NOTICE: moving and merging column "watts" with inherited definition
--> DETAIL: User-specified column moved to the position of the inherited column.
--> CREATE TABLE
CREATE TABLE boat (draft real UNIQUE) INHERITS (vehicle);
--> CREATE TABLE
CREATE TABLE amphibian () INHERITS (car, boat);
--> NOTICE: merging multiple inherited definitions of column "id"
--> NOTICE: merging multiple inherited definitions of column "name"
--> CREATE TABLE
CREATE TABLE wrong (name int) INHERITS (vehicle);
--> NOTICE: moving and merging column "name" with inherited definition
--> DETAIL: User-specified column moved to the position of the inherited column.
--> ERROR 42804: column "name" has a type conflict
--> DETAIL: text versus integer
\d+ vehicle
-->                                                        Table "public.vehicle"
-->  Column |  Type   | Collation | Nullable |               Default               | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+-------------------------------------+----------+-------------+--------------+-------------
-->  id     | integer |           | not null | nextval('vehicle_id_seq'::regclass) | plain    |             |              |
-->  name   | text    |           | not null |                                     | extended |             |              |
--> Indexes:
-->     "vehicle_pkey" PRIMARY KEY, btree (id)
--> Check constraints:
-->     "vehicle_id_check" CHECK (id < 100) NO INHERIT
-->     "vehicle_name_check" CHECK (name <> ''::text)
--> Child tables: boat,
-->               car
--> Access method: heap
\d+ amphibian
-->                                                       Table "public.amphibian"
-->  Column |  Type   | Collation | Nullable |               Default               | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+-------------------------------------+----------+-------------+--------------+-------------
-->  id     | integer |           | not null | nextval('vehicle_id_seq'::regclass) | plain    |             |              |
-->  name   | text    |           | not null |                                     | extended |             |              |
-->  watts  | integer |           |          | 10                                  | plain    |             |              |
-->  doors  | integer |           |          |                                     | plain    |             |              |
-->  draft  | real    |           |          |                                     | plain    |             |              |
--> Check constraints:
-->     "vehicle_name_check" CHECK (name <> ''::text)
--> Inherits: car,
-->           boat
--> Access method: heap
SELECT attrelid::regclass, attname, attislocal, attinhcount FROM pg_attribute
  WHERE attrelid IN ('car'::regclass, 'amphibian'::regclass) AND attnum > 0 ORDER BY attrelid::regclass::text, attnum;
--> attrelid | attname | attislocal | attinhcount
--> amphibian | id | f | 2
--> amphibian | name | f | 2
--> amphibian | watts | f | 1
--> amphibian | doors | f | 1
--> amphibian | draft | f | 1
--> car | id | f | 1
--> car | name | f | 2
--> car | watts | t | 1
--> car | doors | t | 0
INSERT INTO vehicle (name) VALUES ('cart');
--> INSERT 0 1
INSERT INTO car VALUES (1, 'coupe', 90, 2);
--> INSERT 0 1
INSERT INTO boat (name, draft) VALUES ('dinghy', 0.5);
--> INSERT 0 1
INSERT INTO amphibian (id, name, doors) VALUES (200, 'duck', 1);
--> INSERT 0 1
SELECT tableoid::regclass, * FROM vehicle;
--> tableoid | id | name
--> vehicle | 1 | cart
--> car | 1 | coupe
--> boat | 2 | dinghy
--> amphibian | 200 | duck
SELECT * FROM ONLY vehicle;
--> id | name
--> 1 | cart
SELECT DISTINCT id FROM vehicle ORDER BY id;
--> id
--> 1
--> 2
--> 200
SELECT a::vehicle, a::powered FROM amphibian a;
--> a | a
--> (200,duck) | (duck,10)
CREATE FUNCTION label(vehicle) RETURNS text LANGUAGE sql AS 'SELECT upper($1.name)';
--> CREATE FUNCTION
SELECT label(b) FROM boat b;
--> label
--> DINGHY
--> DUCK
UPDATE vehicle SET name = name || '!' RETURNING tableoid::regclass, *;
--> tableoid | id | name
--> vehicle | 1 | cart!
--> car | 1 | coupe!
--> boat | 2 | dinghy!
--> amphibian | 200 | duck!
--> UPDATE 4
UPDATE vehicle SET name = '' WHERE id = 200;
--> ERROR 23514: new row for relation "amphibian" violates check constraint "vehicle_name_check"
--> DETAIL: Failing row contains (200, ).
DELETE FROM vehicle v USING powered p WHERE v.name = p.name AND p.watts > 50 RETURNING *;
--> id | name | name | watts
--> 1 | coupe! | coupe! | 90
--> DELETE 1
BEGIN;
--> BEGIN
LOCK vehicle;
--> LOCK TABLE
DECLARE c CURSOR FOR SELECT * FROM vehicle WHERE id > 1 FOR UPDATE;
--> DECLARE CURSOR
FETCH c;
--> id | name
--> 2 | dinghy!
--> FETCH 1
UPDATE vehicle SET name = 'yacht' WHERE CURRENT OF c;
--> UPDATE 1
COMMIT;
--> COMMIT
TABLE boat;
--> id | name | draft
--> 2 | yacht | 0.5
--> 200 | duck! | NULL
ALTER TABLE vehicle ADD COLUMN color text DEFAULT 'red', ADD CONSTRAINT known CHECK (color <> 'mauve');
--> NOTICE: merging definition of column "color" for child "amphibian"
--> NOTICE: merging constraint "known" with inherited definition
--> ALTER TABLE
ALTER TABLE vehicle ALTER COLUMN id TYPE bigint USING id + 1;
--> ALTER TABLE
ALTER TABLE vehicle RENAME name TO title;
--> ERROR 42P16: cannot rename inherited column "name"
ALTER TABLE vehicle RENAME color TO paint;
--> ALTER TABLE
ALTER TABLE boat DROP COLUMN paint;
--> ERROR 42P16: cannot drop inherited column "paint"
ALTER TABLE boat DROP CONSTRAINT known;
--> ERROR 42P16: cannot drop inherited constraint "known" of relation "boat"
ALTER TABLE amphibian NO INHERIT boat;
--> ALTER TABLE
ALTER TABLE vehicle DROP COLUMN paint;
--> ALTER TABLE
TABLE amphibian;
--> id | name | watts | doors | draft
--> 201 | duck! | 10 | 1 | NULL
ALTER TABLE vehicle INHERIT amphibian;
--> ERROR 42P07: circular inheritance not allowed
--> DETAIL: "amphibian" is already a child of "vehicle".
ALTER TABLE powered INHERIT boat;
--> ERROR 42804: child table is missing column "id"
ALTER TABLE amphibian INHERIT boat;
--> ALTER TABLE
TRUNCATE ONLY boat;
--> TRUNCATE TABLE
SELECT count(*) FROM vehicle;
--> count
--> 2
DROP FUNCTION label;
--> DROP FUNCTION
DROP TABLE amphibian;
--> DROP TABLE
DROP TABLE vehicle;
--> ERROR 2BP01: cannot drop table vehicle because other objects depend on it
--> DETAIL: table car depends on table vehicle
--> table boat depends on table vehicle
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE vehicle CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to table car
--> drop cascades to table boat
--> DROP TABLE
DROP TABLE powered;
--> DROP TABLE

CREATE TYPE point_of_sale AS (id int, city text);
--> CREATE TYPE
CREATE TABLE shop OF point_of_sale (PRIMARY KEY (id), city WITH OPTIONS DEFAULT 'Oslo');
--> CREATE TABLE
INSERT INTO shop VALUES (1);
--> INSERT 0 1
ALTER TABLE shop ADD COLUMN open bool;
--> ERROR 42809: cannot add column to typed table
ALTER TYPE point_of_sale ADD ATTRIBUTE open bool;
--> ERROR 2BP01: cannot alter type "point_of_sale" because it is the type of a typed table
--> HINT: Use ALTER ... CASCADE to alter the typed tables too.
ALTER TYPE point_of_sale ADD ATTRIBUTE open bool CASCADE;
--> ALTER TYPE
ALTER TYPE point_of_sale RENAME ATTRIBUTE city TO town CASCADE;
--> ALTER TYPE
\d shop
-->                   Table "public.shop"
-->  Column |  Type   | Collation | Nullable |   Default
--> --------+---------+-----------+----------+--------------
-->  id     | integer |           | not null |
-->  town   | text    |           |          | 'Oslo'::text
-->  open   | boolean |           |          |
--> Indexes:
-->     "shop_pkey" PRIMARY KEY, btree (id)
--> Typed table of type: point_of_sale
SELECT s::point_of_sale FROM shop s;
--> s
--> (1,Oslo,)
CREATE TABLE kiosk (id int, town text);
--> CREATE TABLE
ALTER TABLE kiosk OF point_of_sale;
--> ERROR 42804: table is missing column "open"
ALTER TABLE kiosk ADD open bool, OF point_of_sale;
--> ALTER TABLE
ALTER TABLE shop NOT OF;
--> ALTER TABLE
DROP TYPE point_of_sale;
--> ERROR 2BP01: cannot drop type point_of_sale because other objects depend on it
--> DETAIL: table kiosk depends on type point_of_sale
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE point_of_sale CASCADE;
--> NOTICE: drop cascades to table kiosk
--> DROP TYPE
DROP TABLE shop;
--> DROP TABLE
