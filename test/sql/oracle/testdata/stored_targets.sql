-- A stored statement that writes follows the renaming of its target, also if another table takes the old name.
CREATE TABLE t (a int PRIMARY KEY, b int, c text);
CREATE UNIQUE INDEX ON t (lower(c)) WHERE a > 0;
CREATE FUNCTION add_row() RETURNS int BEGIN ATOMIC INSERT INTO t VALUES (1, 1, 'x') RETURNING b; END;
CREATE FUNCTION upsert() RETURNS int BEGIN ATOMIC
    INSERT INTO t VALUES (1, 1) ON CONFLICT (a) DO UPDATE SET b = t.b + excluded.b RETURNING t.b;
END;
CREATE FUNCTION upsert_by_alias() RETURNS int BEGIN ATOMIC
    INSERT INTO t AS k VALUES (9, 1, 'X') ON CONFLICT (lower(c)) WHERE a > 0 DO UPDATE SET b = k.b * 10 RETURNING b;
END;
CREATE FUNCTION merge_row() RETURNS void BEGIN ATOMIC
    MERGE INTO t USING (SELECT 1 AS x) s ON t.a = x WHEN MATCHED THEN UPDATE SET b = t.b + 7;
END;
CREATE VIEW v AS SELECT * FROM t;
CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO t VALUES (new.a, new.b) RETURNING t.*;
ALTER TABLE t RENAME TO u;
CREATE TABLE t (b text);
SELECT add_row();
SELECT upsert();
SELECT upsert_by_alias();
SELECT merge_row();
INSERT INTO v VALUES (3, 3) RETURNING *;
SELECT * FROM u ORDER BY a;

-- A qualified name needs USAGE on its schema, whatever the kind of the object.
CREATE ROLE stored_targets_guest;
CREATE SCHEMA hidden;
CREATE TABLE hidden.t ();
CREATE COLLATION hidden.c FROM "C";
CREATE TEXT SEARCH CONFIGURATION hidden.f (COPY = english);
SET ROLE stored_targets_guest;
\set VERBOSITY sqlstate
SELECT 'a' COLLATE hidden.c;
SELECT to_tsvector('hidden.f', 'a');
SELECT 'hidden.t'::regclass;
RESET ROLE;
DROP ROLE stored_targets_guest;

-- Dropping a publication leaves the members of the others.
\set VERBOSITY terse
SET client_min_messages = error;
CREATE PUBLICATION first FOR TABLE u;
CREATE PUBLICATION second FOR TABLE u;
DROP PUBLICATION first;
SELECT pubname, tablename FROM pg_publication_tables;
DROP PUBLICATION second;
