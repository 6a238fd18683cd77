-- ON COMMIT DELETE ROWS with foreign keys, and the temporary schema in the search path.
\set VERBOSITY terse
SELECT pg_my_temp_schema();
SET search_path = nowhere, pg_temp, public;
SELECT current_schema() LIKE 'pg_temp%';
CREATE TABLE implied (id int);
SELECT relpersistence, relnamespace = pg_my_temp_schema(), pg_is_other_temp_schema(relnamespace)
  FROM pg_class WHERE relname = 'implied';
RESET search_path;
ALTER TABLE implied SET SCHEMA public;
CREATE TABLE lasting (id int);
ALTER TABLE lasting SET SCHEMA pg_temp;

CREATE TEMP TABLE basket (id int PRIMARY KEY) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE item (basket int REFERENCES basket);
BEGIN;
CREATE TEMP TABLE cart (id int PRIMARY KEY) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE line (cart int REFERENCES cart ON DELETE RESTRICT) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE remark (cart int REFERENCES cart ON DELETE SET NULL INITIALLY DEFERRED) ON COMMIT DELETE ROWS;
INSERT INTO cart VALUES (1);
INSERT INTO line VALUES (1);
INSERT INTO remark VALUES (1);
COMMIT;
SELECT (SELECT count(*) FROM cart), (SELECT count(*) FROM line), (SELECT count(*) FROM remark);
