-- Foreign keys between columns of different types, and constraints after schema changes and ROLLBACK TO.
CREATE TABLE big (k bigint PRIMARY KEY);
CREATE TABLE big_child (k int REFERENCES big ON UPDATE CASCADE ON DELETE CASCADE);
INSERT INTO big VALUES (1), (4294967297);
INSERT INTO big_child VALUES (1);
\set SHOW_CONTEXT never
UPDATE big SET k = 5000000000 WHERE k = 1;
DELETE FROM big WHERE k = 4294967297;
TABLE big_child;

CREATE TABLE exact (k numeric PRIMARY KEY);
CREATE TABLE exact_child (k int REFERENCES exact ON DELETE CASCADE, n numeric REFERENCES exact ON UPDATE CASCADE);
CREATE INDEX ON exact_child (k);
INSERT INTO exact VALUES (1), (1.4), ('NaN');
INSERT INTO exact_child VALUES (1, 1);
DELETE FROM exact WHERE k <> 1;
UPDATE exact SET k = 1.00;
TABLE exact_child;

CREATE TABLE padded (k char(4) PRIMARY KEY);
CREATE TABLE padded_child (k varchar(4) REFERENCES padded ON UPDATE CASCADE);
CREATE INDEX ON padded_child (k);
INSERT INTO padded VALUES ('x');
INSERT INTO padded_child VALUES ('x'), ('x ');
DELETE FROM padded;
UPDATE padded SET k = 'y';
SELECT k || '|' FROM padded_child;

CREATE TABLE days (k date PRIMARY KEY);
CREATE TABLE days_child (k timestamp REFERENCES days);
INSERT INTO days VALUES ('2000-01-02');
INSERT INTO days_child VALUES ('2000-01-02');
INSERT INTO days_child VALUES ('2000-01-02 00:00:00.000001');
CREATE TABLE unchecked (k timestamp);
INSERT INTO unchecked VALUES ('2000-01-02 12:00');
ALTER TABLE unchecked ADD FOREIGN KEY (k) REFERENCES days;

CREATE TABLE cents (k numeric(5, 2) PRIMARY KEY);
CREATE TABLE cents_child (k numeric(5, 1) REFERENCES cents ON UPDATE CASCADE);
INSERT INTO cents VALUES (1);
INSERT INTO cents_child VALUES (1);
UPDATE cents SET k = 1.55;

-- The referencing type must be in the key's operator family, or cast to it implicitly.
CREATE TABLE refused (k numeric REFERENCES big);
CREATE TABLE refused (k float8 REFERENCES exact);
CREATE TABLE refused (k time REFERENCES days);

-- SET DEFAULT uses the default of a column's domain.
CREATE DOMAIN fallback AS bigint DEFAULT 1;
CREATE TABLE defaulted (k fallback REFERENCES big ON DELETE SET DEFAULT);
INSERT INTO big VALUES (2);
INSERT INTO defaulted VALUES (2);
DELETE FROM big WHERE k = 2;
TABLE defaulted;

-- Changing the type of either side revalidates the key.
CREATE TABLE parent (id int PRIMARY KEY, up int REFERENCES parent);
CREATE TABLE child (p int REFERENCES parent DEFERRABLE INITIALLY DEFERRED);
INSERT INTO parent VALUES (1, NULL), (2, 1);
ALTER TABLE parent ALTER id TYPE bigint USING id + 10;
INSERT INTO child VALUES (2);
ALTER TABLE parent ALTER id TYPE bigint USING id + 10, ALTER up TYPE bigint USING up + 10;
ALTER TABLE parent ALTER id TYPE text;
ALTER TABLE parent ALTER id TYPE numeric, ALTER up TYPE numeric;

-- Checks that SET CONSTRAINTS has run are pending again after ROLLBACK TO.
BEGIN;
INSERT INTO child VALUES (9);
SAVEPOINT s;
INSERT INTO parent VALUES (9);
SET CONSTRAINTS ALL IMMEDIATE;
ROLLBACK TO s;
COMMIT;
-- Checks of rolled-back writes are not.
BEGIN;
SAVEPOINT s;
INSERT INTO child VALUES (9);
ROLLBACK TO s;
SET CONSTRAINTS parent_pkey IMMEDIATE;
TRUNCATE child;
COMMIT;

-- An update is checked if the values are equal in the referencing column but differ in the referenced key.
CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TABLE exact_names (name text PRIMARY KEY);
CREATE TABLE loose_names (name text COLLATE any_case REFERENCES exact_names);
INSERT INTO exact_names VALUES ('abc');
INSERT INTO loose_names VALUES ('abc');
UPDATE loose_names SET name = 'ABC';
SELECT * FROM loose_names;

-- A cascade computes the generated columns before it evaluates any check.
CREATE TABLE cascading (id integer PRIMARY KEY);
CREATE TABLE cascaded (id integer REFERENCES cascading ON UPDATE CASCADE, copy integer GENERATED ALWAYS AS (id) STORED,
    CHECK (1 / (id - copy + 1) > 0));
INSERT INTO cascading VALUES (2);
INSERT INTO cascaded VALUES (2);
UPDATE cascading SET id = 1;
SELECT * FROM cascaded;
