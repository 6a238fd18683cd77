CREATE TABLE t (id int PRIMARY KEY, name text);
SELECT slot_name FROM pg_create_logical_replication_slot('kept', 'test_decoding');
SELECT slot_name FROM pg_create_logical_replication_slot('kept', 'test_decoding');
SELECT slot_name FROM pg_create_logical_replication_slot('brief', 'test_decoding', true);
SELECT slot_name, plugin, temporary, active FROM pg_replication_slots ORDER BY 1;

-- Peeking leaves the changes in the slot, and getting them does not.
INSERT INTO t VALUES (1, 'a');
UPDATE t SET name = 'b';
DELETE FROM t;
SELECT count(*) FROM pg_logical_slot_peek_changes('kept', NULL, NULL, 'skip-empty-xacts', 'y');
SELECT data FROM pg_logical_slot_get_changes('kept', NULL, NULL, 'include-xids', 'n', 'skip-empty-xacts', 'y');
SELECT count(*) FROM pg_logical_slot_get_changes('kept', NULL, NULL, 'skip-empty-xacts', 'y');

CREATE ROLE guest;
SET ROLE guest;
SELECT pg_drop_replication_slot('kept');
RESET ROLE;
SELECT pg_drop_replication_slot('kept'), pg_drop_replication_slot('brief');
SELECT count(*) FROM pg_replication_slots;
