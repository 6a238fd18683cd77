-- Cairn only
CREATE PROCEDURE finish(job int8) LANGUAGE plpgsql AS $$BEGIN COMMIT; PERFORM cairn.await_job(job); END$$;
--> CREATE PROCEDURE
CREATE TABLE t (id serial PRIMARY KEY, name text UNIQUE);
--> CREATE TABLE
INSERT INTO t (name) VALUES ('a'), ('b'), ('c');
--> INSERT 0 3

-- A second backup to a location holds only the changes.
CALL finish(cairn.backup(:'dir', tables => '{t}', passphrase => 'secret'));
--> CALL
DELETE FROM t WHERE id = 1;
--> DELETE 1
UPDATE t SET name = 'B' WHERE id = 2;
--> UPDATE 1
CALL finish(cairn.backup(:'dir', tables => '{t}', passphrase => 'secret'));
--> CALL
SELECT kind, status, target, encrypted, problem FROM cairn.verify_backups(:'dir', 'secret') ORDER BY id;
--> kind | status | target | encrypted | problem
--> full | complete | table t of database postgres | t | NULL
--> incremental | complete | table t of database postgres | t | NULL

-- A restore needs the passphrase, and does not overwrite a table.
\set VERBOSITY sqlstate
CALL finish(cairn.restore(:'dir', passphrase => 'wrong'));
--> ERROR 28P01
CALL finish(cairn.restore(:'dir', passphrase => 'secret'));
--> ERROR 42P07
\set VERBOSITY default

-- The rows, the index and the sequence come back.
DROP TABLE t;
--> DROP TABLE
CALL finish(cairn.restore(:'dir', passphrase => 'secret'));
--> CALL
SELECT * FROM t ORDER BY id;
--> id | name
--> 2 | B
--> 3 | c
INSERT INTO t (name) VALUES ('B');
--> ERROR 23505: duplicate key value violates unique constraint "t_name_key"
--> DETAIL: Key (name)=(B) already exists.
INSERT INTO t (name) VALUES ('d') RETURNING id > 3 AS is_new;
--> is_new
--> t
--> INSERT 0 1
SELECT * FROM cairn.check();
--> relation | object | kind | key | detail
