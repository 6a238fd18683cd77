-- ON COMMIT DELETE ROWS with foreign keys, and the temporary schema in the search path.
\set VERBOSITY terse
SELECT pg_my_temp_schema();
--> pg_my_temp_schema
--> 0
SET search_path = nowhere, pg_temp, public;
--> SET
SELECT current_schema() LIKE 'pg_temp%';
--> ?column?
--> t
CREATE TABLE implied (id int);
--> CREATE TABLE
SELECT relpersistence, relnamespace = pg_my_temp_schema(), pg_is_other_temp_schema(relnamespace)
  FROM pg_class WHERE relname = 'implied';
--> relpersistence | ?column? | pg_is_other_temp_schema
--> t | t | f
RESET search_path;
--> RESET
ALTER TABLE implied SET SCHEMA public;
--> ERROR 0A000: cannot move objects into or out of temporary schemas
CREATE TABLE lasting (id int);
--> CREATE TABLE
ALTER TABLE lasting SET SCHEMA pg_temp;
--> ERROR 0A000: cannot move objects into or out of temporary schemas

CREATE TEMP TABLE basket (id int PRIMARY KEY) ON COMMIT DELETE ROWS;
--> CREATE TABLE
CREATE TEMP TABLE item (basket int REFERENCES basket);
--> ERROR 0A000: unsupported ON COMMIT and foreign key combination
BEGIN;
--> BEGIN
CREATE TEMP TABLE cart (id int PRIMARY KEY) ON COMMIT DELETE ROWS;
--> CREATE TABLE
CREATE TEMP TABLE line (cart int REFERENCES cart ON DELETE RESTRICT) ON COMMIT DELETE ROWS;
--> CREATE TABLE
CREATE TEMP TABLE remark (cart int REFERENCES cart ON DELETE SET NULL INITIALLY DEFERRED) ON COMMIT DELETE ROWS;
--> CREATE TABLE
INSERT INTO cart VALUES (1);
--> INSERT 0 1
INSERT INTO line VALUES (1);
--> INSERT 0 1
INSERT INTO remark VALUES (1);
--> INSERT 0 1
COMMIT;
--> COMMIT
SELECT (SELECT count(*) FROM cart), (SELECT count(*) FROM line), (SELECT count(*) FROM remark);
--> count | count | count
--> 0 | 0 | 0
