-- User-defined aggregates, operators, casts, range types and collations.
CREATE SCHEMA tools;
CREATE COLLATION tools.caseless (PROVIDER = icu, LOCALE = 'und-u-ks-level2', DETERMINISTIC = false);
CREATE COLLATION bytes (LOCALE = 'C');
CREATE TYPE weightrange AS RANGE (SUBTYPE = float8, SUBTYPE_DIFF = float8mi);
CREATE TYPE size AS ENUM ('small', 'large');
CREATE FUNCTION tools.near(int, int) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT abs($1 - $2) < 2';
CREATE OPERATOR tools.~=~ (LEFTARG = int, RIGHTARG = int, FUNCTION = tools.near, COMMUTATOR = OPERATOR(tools.~=~));
CREATE CAST (varchar AS size) WITH INOUT AS IMPLICIT;
CREATE AGGREGATE tools.gather(anycompatible) (SFUNC = array_append, STYPE = anycompatiblearray, INITCOND = '{}');
COMMENT ON AGGREGATE tools.gather(anycompatible) IS 'Collects values.';
COMMENT ON OPERATOR tools.~=~ (int, int) IS 'Almost equal.';
COMMENT ON CAST (varchar AS size) IS 'For drivers.';
COMMENT ON COLLATION bytes IS 'Compares bytes.';
CREATE TABLE parcel (id int PRIMARY KEY CHECK (id OPERATOR(tools.~=~) 1), name text COLLATE tools.caseless, w weightrange);
CREATE INDEX ON parcel (name COLLATE bytes);
INSERT INTO parcel VALUES (1, 'Box', '[1,2.5)');
CREATE VIEW gathered AS SELECT tools.gather(id) FROM parcel WHERE id OPERATOR(tools.~=~) 2;
