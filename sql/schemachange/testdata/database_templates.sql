\set home :DBNAME
CREATE DATABASE mould;
--> CREATE DATABASE
CREATE ROLE mould_user CREATEDB;
--> CREATE ROLE
ALTER DATABASE mould SET work_mem = '5MB';
--> ALTER DATABASE
\c mould
CREATE SCHEMA shop;
--> CREATE SCHEMA
CREATE TYPE shop.size AS ENUM ('small', 'large');
--> CREATE TYPE
CREATE TYPE pair AS (r regclass, n int);
--> CREATE TYPE
CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN $1 * 2;
--> CREATE FUNCTION
CREATE TABLE shop.goods (id serial PRIMARY KEY, size shop.size, n int CHECK (twice(n) < 100), UNIQUE (size, n));
--> CREATE TABLE
CREATE INDEX ON shop.goods (twice(n)) WHERE n > 0;
--> CREATE INDEX
CREATE SEQUENCE unused START 7;
--> CREATE SEQUENCE
CREATE SEQUENCE stepped;
--> CREATE SEQUENCE
SELECT setval('stepped', 40, false);
--> setval
--> 40
CREATE TABLE orders (id bigint DEFAULT nextval('stepped') + 1, good int REFERENCES shop.goods, item shop.goods);
--> CREATE TABLE
CREATE TABLE registry (what regclass PRIMARY KEY, kinds regtype[], p pair);
--> CREATE TABLE
CREATE TABLE notes (what regclass REFERENCES registry);
--> CREATE TABLE
CREATE VIEW doubled AS SELECT twice(n), 'orders'::regclass AS source FROM shop.goods;
--> CREATE VIEW
CREATE TABLE bulk (id int PRIMARY KEY, filler text);
--> CREATE TABLE
CREATE INDEX ON bulk (filler);
--> CREATE INDEX
INSERT INTO bulk SELECT i, repeat(md5(i::text), 40) FROM generate_series(1, 6000) i;
--> INSERT 0 6000
INSERT INTO shop.goods (size, n) VALUES ('small', 1), ('large', 2);
--> INSERT 0 2
INSERT INTO registry VALUES ('orders', '{shop.size,int,orders}', ROW('shop.goods', 1)), ('pg_class', NULL, NULL);
--> INSERT 0 2
INSERT INTO notes VALUES ('orders');
--> INSERT 0 1
GRANT SELECT ON orders TO mould_user;
--> GRANT
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT SELECT ON TABLES TO mould_user;
--> ALTER DEFAULT PRIVILEGES
ANALYZE bulk;
--> ANALYZE
CREATE TEMPORARY TABLE scratch (a int);
--> CREATE TABLE
CREATE DATABASE cast_one TEMPLATE mould STRATEGY file_copy;
--> CREATE DATABASE
DROP TABLE scratch;
--> DROP TABLE
INSERT INTO shop.goods (size, n) VALUES ('large', 30) RETURNING id;
--> id
--> 3
--> INSERT 0 1

\c cast_one
SHOW work_mem;
--> work_mem
--> 4MB
--> SHOW
INSERT INTO shop.goods (size, n) VALUES ('large', 3) RETURNING id;
--> id
--> 3
--> INSERT 0 1
INSERT INTO shop.goods (size, n) VALUES ('large', 3);
--> ERROR 23505: duplicate key value violates unique constraint "goods_size_n_key"
--> DETAIL: Key (size, n)=(large, 3) already exists.
INSERT INTO shop.goods (size, n) VALUES ('large', 60);
--> ERROR 23514: new row for relation "goods" violates check constraint "goods_n_check"
--> DETAIL: Failing row contains (5, large, 60).
INSERT INTO orders (good, item) SELECT id, goods FROM shop.goods ORDER BY id RETURNING *;
--> id | good | item
--> 41 | 1 | (1,small,1)
--> 42 | 2 | (2,large,2)
--> 43 | 3 | (3,large,3)
--> INSERT 0 3
INSERT INTO orders (good) VALUES (99);
--> ERROR 23503: insert or update on table "orders" violates foreign key constraint "orders_good_fkey"
--> DETAIL: Key (good)=(99) is not present in table "goods".
SELECT nextval('unused'), has_table_privilege('mould_user', 'orders', 'SELECT');
--> nextval | has_table_privilege
--> 7 | t
SELECT * FROM doubled ORDER BY 1;
--> twice | source
--> 2 | orders
--> 4 | orders
--> 6 | orders
SELECT * FROM registry JOIN notes USING (what) WHERE what = 'orders'::regclass;
--> what | kinds | p
--> orders | {shop.size,integer,orders} | (shop.goods,1)
DELETE FROM registry;
--> ERROR 23503: update or delete on table "registry" violates foreign key constraint "notes_what_fkey" on table "notes"
--> DETAIL: Key (what)=(orders) is still referenced from table "notes".
SELECT count(*), sum(id), count(DISTINCT filler) FROM bulk;
--> count | sum | count
--> 6000 | 18003000 | 6000
SELECT id FROM bulk WHERE filler = repeat(md5('5999'), 40);
--> id
--> 5999
SELECT reltuples FROM pg_class WHERE relname = 'bulk';
--> reltuples
--> 6000
SELECT defaclnamespace::regnamespace, defaclacl FROM pg_default_acl;
--> defaclnamespace | defaclacl
--> shop | {mould_user=r/postgres}
SET client_min_messages = warning;
--> SET
DROP FUNCTION twice(int) CASCADE;
--> DROP FUNCTION
\c mould
SELECT * FROM doubled ORDER BY 1;
--> twice | source
--> 2 | orders
--> 4 | orders
--> 60 | orders

\c :home
SET ROLE mould_user;
--> SET
CREATE DATABASE cast_two TEMPLATE mould;
--> ERROR 42501: permission denied to copy database "mould"
RESET ROLE;
--> RESET
ALTER DATABASE mould IS_TEMPLATE true ALLOW_CONNECTIONS false;
--> ALTER DATABASE
SELECT datistemplate, datallowconn FROM pg_database WHERE datname = 'mould';
--> datistemplate | datallowconn
--> t | f
SET ROLE mould_user;
--> SET
CREATE DATABASE cast_two TEMPLATE mould;
--> CREATE DATABASE
RESET ROLE;
--> RESET
SELECT datistemplate, datallowconn, datdba::regrole FROM pg_database WHERE datname = 'cast_two';
--> datistemplate | datallowconn | datdba
--> f | t | mould_user
DROP DATABASE mould;
--> ERROR 42809: cannot drop a template database
ALTER DATABASE mould IS_TEMPLATE false;
--> ALTER DATABASE
DROP DATABASE mould;
--> DROP DATABASE
CREATE DATABASE cast_three TEMPLATE mould;
--> ERROR 3D000: template database "mould" does not exist
CREATE DATABASE cast_three IS_TEMPLATE true IS_TEMPLATE false;
--> ERROR 42601 at 45: conflicting or redundant options
CREATE DATABASE cast_three STRATEGY quick;
--> ERROR 22023: invalid create database strategy "quick"
--> HINT: Valid strategies are "wal_log" and "file_copy".
CREATE DATABASE cast_three colour 1;
--> ERROR 42601 at 28: option "colour" not recognized
CREATE DATABASE cast_three IS_TEMPLATE maybe;
--> ERROR 42601: is_template requires a Boolean value
ALTER DATABASE :home ALLOW_CONNECTIONS false;
--> ERROR 22023: cannot disallow connections for current database
\c cast_two
SELECT * FROM doubled ORDER BY 1;
--> twice | source
--> 2 | orders
--> 4 | orders
--> 60 | orders
SELECT count(*) FROM bulk;
--> count
--> 6000
\c :home
DROP DATABASE cast_one;
--> DROP DATABASE
DROP DATABASE cast_two;
--> DROP DATABASE
DROP ROLE mould_user;
--> DROP ROLE

-- The initial templates.
SELECT oid, datname, datistemplate, datallowconn, datacl FROM pg_database WHERE datname LIKE 'template_' ORDER BY 1;
--> oid | datname | datistemplate | datallowconn | datacl
--> 1 | template1 | t | t | {=c/postgres,postgres=CTc/postgres}
--> 4 | template0 | t | f | {=c/postgres,postgres=CTc/postgres}
DROP DATABASE template1;
--> ERROR 42809: cannot drop a template database
NOTIFY about_templates;
--> NOTIFY
CREATE DATABASE after_notification;
--> CREATE DATABASE
\set here :DBNAME
\c after_notification
SELECT count(*) FROM pg_largeobject_metadata;
--> count
--> 0
\c :here
DROP DATABASE after_notification;
--> DROP DATABASE
