-- A stored statement that writes follows the renaming of its target, also if another table takes the old name.
CREATE TABLE t (a int PRIMARY KEY, b int, c text);
--> CREATE TABLE
CREATE UNIQUE INDEX ON t (lower(c)) WHERE a > 0;
--> CREATE INDEX
CREATE FUNCTION add_row() RETURNS int BEGIN ATOMIC INSERT INTO t VALUES (1, 1, 'x') RETURNING b; END;
--> CREATE FUNCTION
CREATE FUNCTION upsert() RETURNS int BEGIN ATOMIC
    INSERT INTO t VALUES (1, 1) ON CONFLICT (a) DO UPDATE SET b = t.b + excluded.b RETURNING t.b;
END;
--> CREATE FUNCTION
CREATE FUNCTION upsert_by_alias() RETURNS int BEGIN ATOMIC
    INSERT INTO t AS k VALUES (9, 1, 'X') ON CONFLICT (lower(c)) WHERE a > 0 DO UPDATE SET b = k.b * 10 RETURNING b;
END;
--> CREATE FUNCTION
CREATE FUNCTION merge_row() RETURNS void BEGIN ATOMIC
    MERGE INTO t USING (SELECT 1 AS x) s ON t.a = x WHEN MATCHED THEN UPDATE SET b = t.b + 7;
END;
--> CREATE FUNCTION
CREATE VIEW v AS SELECT * FROM t;
--> CREATE VIEW
CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO t VALUES (new.a, new.b) RETURNING t.*;
--> CREATE RULE
ALTER TABLE t RENAME TO u;
--> ALTER TABLE
CREATE TABLE t (b text);
--> CREATE TABLE
SELECT add_row();
--> add_row
--> 1
SELECT upsert();
--> upsert
--> 2
SELECT upsert_by_alias();
--> upsert_by_alias
--> 20
SELECT merge_row();
--> merge_row
--> NULL
INSERT INTO v VALUES (3, 3) RETURNING *;
--> a | b | c
--> 3 | 3 | NULL
--> INSERT 0 1
SELECT * FROM u ORDER BY a;
--> a | b | c
--> 1 | 27 | x
--> 3 | 3 | NULL

-- A qualified name needs USAGE on its schema, whatever the kind of the object.
CREATE ROLE stored_targets_guest;
--> CREATE ROLE
CREATE SCHEMA hidden;
--> CREATE SCHEMA
CREATE TABLE hidden.t ();
--> CREATE TABLE
CREATE COLLATION hidden.c FROM "C";
--> CREATE COLLATION
CREATE TEXT SEARCH CONFIGURATION hidden.f (COPY = english);
--> CREATE TEXT SEARCH CONFIGURATION
SET ROLE stored_targets_guest;
--> SET
\set VERBOSITY sqlstate
SELECT 'a' COLLATE hidden.c;
--> ERROR 42501
SELECT to_tsvector('hidden.f', 'a');
--> ERROR 42501
SELECT 'hidden.t'::regclass;
--> ERROR 42501
RESET ROLE;
--> RESET
DROP ROLE stored_targets_guest;
--> DROP ROLE

-- Dropping a publication leaves the members of the others.
\set VERBOSITY terse
SET client_min_messages = error;
--> SET
CREATE PUBLICATION first FOR TABLE u;
--> CREATE PUBLICATION
CREATE PUBLICATION second FOR TABLE u;
--> CREATE PUBLICATION
DROP PUBLICATION first;
--> DROP PUBLICATION
SELECT pubname, tablename FROM pg_publication_tables;
--> pubname | tablename
--> second | u
DROP PUBLICATION second;
--> DROP PUBLICATION
