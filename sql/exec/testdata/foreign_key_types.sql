-- Foreign keys between columns of different types, and constraints after schema changes and ROLLBACK TO.
CREATE TABLE big (k bigint PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE big_child (k int REFERENCES big ON UPDATE CASCADE ON DELETE CASCADE);
--> CREATE TABLE
INSERT INTO big VALUES (1), (4294967297);
--> INSERT 0 2
INSERT INTO big_child VALUES (1);
--> INSERT 0 1
\set SHOW_CONTEXT never
UPDATE big SET k = 5000000000 WHERE k = 1;
--> ERROR 22003: integer out of range
DELETE FROM big WHERE k = 4294967297;
--> DELETE 1
TABLE big_child;
--> k
--> 1

CREATE TABLE exact (k numeric PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE exact_child (k int REFERENCES exact ON DELETE CASCADE, n numeric REFERENCES exact ON UPDATE CASCADE);
--> CREATE TABLE
CREATE INDEX ON exact_child (k);
--> CREATE INDEX
INSERT INTO exact VALUES (1), (1.4), ('NaN');
--> INSERT 0 3
INSERT INTO exact_child VALUES (1, 1);
--> INSERT 0 1
DELETE FROM exact WHERE k <> 1;
--> DELETE 2
UPDATE exact SET k = 1.00;
--> UPDATE 1
TABLE exact_child;
--> k | n
--> 1 | 1.00

CREATE TABLE padded (k char(4) PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE padded_child (k varchar(4) REFERENCES padded ON UPDATE CASCADE);
--> CREATE TABLE
CREATE INDEX ON padded_child (k);
--> CREATE INDEX
INSERT INTO padded VALUES ('x');
--> INSERT 0 1
INSERT INTO padded_child VALUES ('x'), ('x ');
--> INSERT 0 2
DELETE FROM padded;
--> ERROR 23503: update or delete on table "padded" violates foreign key constraint "padded_child_k_fkey" on table "padded_child"
--> DETAIL: Key (k)=(x   ) is still referenced from table "padded_child".
UPDATE padded SET k = 'y';
--> UPDATE 1
SELECT k || '|' FROM padded_child;
--> ?column?
--> y|
--> y|

CREATE TABLE days (k date PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE days_child (k timestamp REFERENCES days);
--> CREATE TABLE
INSERT INTO days VALUES ('2000-01-02');
--> INSERT 0 1
INSERT INTO days_child VALUES ('2000-01-02');
--> INSERT 0 1
INSERT INTO days_child VALUES ('2000-01-02 00:00:00.000001');
--> ERROR 23503: insert or update on table "days_child" violates foreign key constraint "days_child_k_fkey"
--> DETAIL: Key (k)=(2000-01-02 00:00:00.000001) is not present in table "days".
CREATE TABLE unchecked (k timestamp);
--> CREATE TABLE
INSERT INTO unchecked VALUES ('2000-01-02 12:00');
--> INSERT 0 1
ALTER TABLE unchecked ADD FOREIGN KEY (k) REFERENCES days;
--> ERROR 23503: insert or update on table "unchecked" violates foreign key constraint "unchecked_k_fkey"
--> DETAIL: Key (k)=(2000-01-02 12:00:00) is not present in table "days".

CREATE TABLE cents (k numeric(5, 2) PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE cents_child (k numeric(5, 1) REFERENCES cents ON UPDATE CASCADE);
--> CREATE TABLE
INSERT INTO cents VALUES (1);
--> INSERT 0 1
INSERT INTO cents_child VALUES (1);
--> INSERT 0 1
UPDATE cents SET k = 1.55;
--> ERROR 23503: insert or update on table "cents_child" violates foreign key constraint "cents_child_k_fkey"
--> DETAIL: Key (k)=(1.6) is not present in table "cents".

-- The referencing type must be in the key's operator family, or cast to it implicitly.
CREATE TABLE refused (k numeric REFERENCES big);
--> ERROR 42804: foreign key constraint "refused_k_fkey" cannot be implemented
--> DETAIL: Key columns "k" and "k" are of incompatible types: numeric and bigint.
CREATE TABLE refused (k float8 REFERENCES exact);
--> ERROR 42804: foreign key constraint "refused_k_fkey" cannot be implemented
--> DETAIL: Key columns "k" and "k" are of incompatible types: double precision and numeric.
CREATE TABLE refused (k time REFERENCES days);
--> ERROR 42804: foreign key constraint "refused_k_fkey" cannot be implemented
--> DETAIL: Key columns "k" and "k" are of incompatible types: time without time zone and date.

-- SET DEFAULT uses the default of a column's domain.
CREATE DOMAIN fallback AS bigint DEFAULT 1;
--> CREATE DOMAIN
CREATE TABLE defaulted (k fallback REFERENCES big ON DELETE SET DEFAULT);
--> CREATE TABLE
INSERT INTO big VALUES (2);
--> INSERT 0 1
INSERT INTO defaulted VALUES (2);
--> INSERT 0 1
DELETE FROM big WHERE k = 2;
--> DELETE 1
TABLE defaulted;
--> k
--> 1

-- Changing the type of either side revalidates the key.
CREATE TABLE parent (id int PRIMARY KEY, up int REFERENCES parent);
--> CREATE TABLE
CREATE TABLE child (p int REFERENCES parent DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
INSERT INTO parent VALUES (1, NULL), (2, 1);
--> INSERT 0 2
ALTER TABLE parent ALTER id TYPE bigint USING id + 10;
--> ERROR 23503: insert or update on table "parent" violates foreign key constraint "parent_up_fkey"
--> DETAIL: Key (up)=(1) is not present in table "parent".
INSERT INTO child VALUES (2);
--> INSERT 0 1
ALTER TABLE parent ALTER id TYPE bigint USING id + 10, ALTER up TYPE bigint USING up + 10;
--> ERROR 23503: insert or update on table "child" violates foreign key constraint "child_p_fkey"
--> DETAIL: Key (p)=(2) is not present in table "parent".
ALTER TABLE parent ALTER id TYPE text;
--> ERROR 42804: foreign key constraint "parent_up_fkey" cannot be implemented
--> DETAIL: Key columns "up" and "id" are of incompatible types: integer and text.
ALTER TABLE parent ALTER id TYPE numeric, ALTER up TYPE numeric;
--> ALTER TABLE

-- Checks that SET CONSTRAINTS has run are pending again after ROLLBACK TO.
BEGIN;
--> BEGIN
INSERT INTO child VALUES (9);
--> INSERT 0 1
SAVEPOINT s;
--> SAVEPOINT
INSERT INTO parent VALUES (9);
--> INSERT 0 1
SET CONSTRAINTS ALL IMMEDIATE;
--> SET CONSTRAINTS
ROLLBACK TO s;
--> ROLLBACK
COMMIT;
--> ERROR 23503: insert or update on table "child" violates foreign key constraint "child_p_fkey"
--> DETAIL: Key (p)=(9) is not present in table "parent".
-- Checks of rolled-back writes are not.
BEGIN;
--> BEGIN
SAVEPOINT s;
--> SAVEPOINT
INSERT INTO child VALUES (9);
--> INSERT 0 1
ROLLBACK TO s;
--> ROLLBACK
SET CONSTRAINTS parent_pkey IMMEDIATE;
--> SET CONSTRAINTS
TRUNCATE child;
--> TRUNCATE TABLE
COMMIT;
--> COMMIT

-- An update is checked if the values are equal in the referencing column but differ in the referenced key.
CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
--> CREATE COLLATION
CREATE TABLE exact_names (name text PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE loose_names (name text COLLATE any_case REFERENCES exact_names);
--> CREATE TABLE
INSERT INTO exact_names VALUES ('abc');
--> INSERT 0 1
INSERT INTO loose_names VALUES ('abc');
--> INSERT 0 1
UPDATE loose_names SET name = 'ABC';
--> ERROR 23503: insert or update on table "loose_names" violates foreign key constraint "loose_names_name_fkey"
--> DETAIL: Key (name)=(ABC) is not present in table "exact_names".
SELECT * FROM loose_names;
--> name
--> abc

-- A cascade computes the generated columns before it evaluates any check.
CREATE TABLE cascading (id integer PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE cascaded (id integer REFERENCES cascading ON UPDATE CASCADE, copy integer GENERATED ALWAYS AS (id) STORED,
    CHECK (1 / (id - copy + 1) > 0));
--> CREATE TABLE
INSERT INTO cascading VALUES (2);
--> INSERT 0 1
INSERT INTO cascaded VALUES (2);
--> INSERT 0 1
UPDATE cascading SET id = 1;
--> UPDATE 1
SELECT * FROM cascaded;
--> id | copy
--> 1 | 1
