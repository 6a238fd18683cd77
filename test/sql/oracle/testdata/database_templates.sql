\set home :DBNAME
CREATE DATABASE mould;
CREATE ROLE mould_user CREATEDB;
ALTER DATABASE mould SET work_mem = '5MB';
\c mould
CREATE SCHEMA shop;
CREATE TYPE shop.size AS ENUM ('small', 'large');
CREATE TYPE pair AS (r regclass, n int);
CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN $1 * 2;
CREATE TABLE shop.goods (id serial PRIMARY KEY, size shop.size, n int CHECK (twice(n) < 100), UNIQUE (size, n));
CREATE INDEX ON shop.goods (twice(n)) WHERE n > 0;
CREATE SEQUENCE unused START 7;
CREATE SEQUENCE stepped;
SELECT setval('stepped', 40, false);
CREATE TABLE orders (id bigint DEFAULT nextval('stepped') + 1, good int REFERENCES shop.goods, item shop.goods);
CREATE TABLE registry (what regclass PRIMARY KEY, kinds regtype[], p pair);
CREATE TABLE notes (what regclass REFERENCES registry);
CREATE VIEW doubled AS SELECT twice(n), 'orders'::regclass AS source FROM shop.goods;
CREATE TABLE bulk (id int PRIMARY KEY, filler text);
CREATE INDEX ON bulk (filler);
INSERT INTO bulk SELECT i, repeat(md5(i::text), 40) FROM generate_series(1, 6000) i;
INSERT INTO shop.goods (size, n) VALUES ('small', 1), ('large', 2);
INSERT INTO registry VALUES ('orders', '{shop.size,int,orders}', ROW('shop.goods', 1)), ('pg_class', NULL, NULL);
INSERT INTO notes VALUES ('orders');
GRANT SELECT ON orders TO mould_user;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT SELECT ON TABLES TO mould_user;
ANALYZE bulk;
CREATE TEMPORARY TABLE scratch (a int);
CREATE DATABASE cast_one TEMPLATE mould STRATEGY file_copy;
DROP TABLE scratch;
INSERT INTO shop.goods (size, n) VALUES ('large', 30) RETURNING id;

\c cast_one
SHOW work_mem;
INSERT INTO shop.goods (size, n) VALUES ('large', 3) RETURNING id;
INSERT INTO shop.goods (size, n) VALUES ('large', 3);
INSERT INTO shop.goods (size, n) VALUES ('large', 60);
INSERT INTO orders (good, item) SELECT id, goods FROM shop.goods ORDER BY id RETURNING *;
INSERT INTO orders (good) VALUES (99);
SELECT nextval('unused'), has_table_privilege('mould_user', 'orders', 'SELECT');
SELECT * FROM doubled ORDER BY 1;
SELECT * FROM registry JOIN notes USING (what) WHERE what = 'orders'::regclass;
DELETE FROM registry;
SELECT count(*), sum(id), count(DISTINCT filler) FROM bulk;
SELECT id FROM bulk WHERE filler = repeat(md5('5999'), 40);
SELECT reltuples FROM pg_class WHERE relname = 'bulk';
SELECT defaclnamespace::regnamespace, defaclacl FROM pg_default_acl;
SET client_min_messages = warning;
DROP FUNCTION twice(int) CASCADE;
\c mould
SELECT * FROM doubled ORDER BY 1;

\c :home
SET ROLE mould_user;
CREATE DATABASE cast_two TEMPLATE mould;
RESET ROLE;
ALTER DATABASE mould IS_TEMPLATE true ALLOW_CONNECTIONS false;
SELECT datistemplate, datallowconn FROM pg_database WHERE datname = 'mould';
SET ROLE mould_user;
CREATE DATABASE cast_two TEMPLATE mould;
RESET ROLE;
SELECT datistemplate, datallowconn, datdba::regrole FROM pg_database WHERE datname = 'cast_two';
DROP DATABASE mould;
ALTER DATABASE mould IS_TEMPLATE false;
DROP DATABASE mould;
CREATE DATABASE cast_three TEMPLATE mould;
CREATE DATABASE cast_three IS_TEMPLATE true IS_TEMPLATE false;
CREATE DATABASE cast_three STRATEGY quick;
CREATE DATABASE cast_three colour 1;
CREATE DATABASE cast_three IS_TEMPLATE maybe;
ALTER DATABASE :home ALLOW_CONNECTIONS false;
\c cast_two
SELECT * FROM doubled ORDER BY 1;
SELECT count(*) FROM bulk;
\c :home
DROP DATABASE cast_one;
DROP DATABASE cast_two;
DROP ROLE mould_user;

-- The initial templates.
SELECT oid, datname, datistemplate, datallowconn, datacl FROM pg_database WHERE datname LIKE 'template_' ORDER BY 1;
DROP DATABASE template1;
NOTIFY about_templates;
CREATE DATABASE after_notification;
\set here :DBNAME
\c after_notification
SELECT count(*) FROM pg_largeobject_metadata;
\c :here
DROP DATABASE after_notification;
