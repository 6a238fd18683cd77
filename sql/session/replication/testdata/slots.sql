CREATE TABLE t (id int PRIMARY KEY, name text);
--> CREATE TABLE
SELECT slot_name FROM pg_create_logical_replication_slot('kept', 'test_decoding');
--> slot_name
--> kept
SELECT slot_name FROM pg_create_logical_replication_slot('kept', 'test_decoding');
--> ERROR 42710: replication slot "kept" already exists
SELECT slot_name FROM pg_create_logical_replication_slot('brief', 'test_decoding', true);
--> slot_name
--> brief
SELECT slot_name, plugin, temporary, active FROM pg_replication_slots ORDER BY 1;
--> slot_name | plugin | temporary | active
--> brief | test_decoding | t | t
--> kept | test_decoding | f | f
SELECT pg_drop_replication_slot('brief');
--> pg_drop_replication_slot
--> ""

-- Peeking leaves the changes in the slot, and getting them does not.
INSERT INTO t VALUES (1, 'a');
--> INSERT 0 1
UPDATE t SET name = 'b';
--> UPDATE 1
DELETE FROM t;
--> DELETE 1
SELECT count(*) FROM pg_logical_slot_peek_changes('kept', NULL, NULL, 'skip-empty-xacts', 'y');
--> count
--> 9
SELECT data FROM pg_logical_slot_get_changes('kept', NULL, NULL, 'include-xids', 'n', 'skip-empty-xacts', 'y');
--> data
--> BEGIN
--> table public.t: INSERT: id[integer]:1 name[text]:'a'
--> COMMIT
--> BEGIN
--> table public.t: UPDATE: id[integer]:1 name[text]:'b'
--> COMMIT
--> BEGIN
--> table public.t: DELETE: id[integer]:1
--> COMMIT
SELECT count(*) FROM pg_logical_slot_get_changes('kept', NULL, NULL, 'skip-empty-xacts', 'y');
--> count
--> 0

CREATE ROLE guest;
--> CREATE ROLE
SET ROLE guest;
--> SET
SELECT pg_drop_replication_slot('kept');
--> ERROR 42501: permission denied to use replication slots
--> DETAIL: Only roles with the REPLICATION attribute may use replication slots.
RESET ROLE;
--> RESET
SELECT pg_drop_replication_slot('kept');
--> pg_drop_replication_slot
--> ""
SELECT count(*) FROM pg_replication_slots;
--> count
--> 0
