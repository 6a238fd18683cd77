-- A prepared transaction is invisible and keeps its locks until another transaction finishes it.
CREATE TABLE ledger (id int PRIMARY KEY, amount int);
--> CREATE TABLE
CREATE TABLE notes (id int PRIMARY KEY, entry int REFERENCES ledger DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
INSERT INTO ledger VALUES (1, 10), (2, 20), (3, 30);
--> INSERT 0 3
-- The statements between these two must wait. The details of their errors differ from PostgreSQL's.
BEGIN;
--> BEGIN
UPDATE ledger SET amount = 11 WHERE id = 1;
--> UPDATE 1
SAVEPOINT undone;
--> SAVEPOINT
INSERT INTO ledger VALUES (5, 50);
--> INSERT 0 1
ROLLBACK TO undone;
--> ROLLBACK
INSERT INTO ledger VALUES (4, 40);
--> INSERT 0 1
SET application_name = 'kept';
--> SET
PREPARE TRANSACTION 'first';
--> PREPARE TRANSACTION
SHOW application_name;
--> application_name
--> kept
--> SHOW
SELECT * FROM ledger ORDER BY id;
--> id | amount
--> 1 | 10
--> 2 | 20
--> 3 | 30
SELECT gid, owner = current_user, prepared <= now() FROM pg_prepared_xacts WHERE database = current_database();
--> gid | ?column? | ?column?
--> first | t | t
SET lock_timeout = 50;
--> SET
\set VERBOSITY sqlstate
UPDATE ledger SET amount = 12 WHERE id = 1;
--> ERROR 55P03
INSERT INTO ledger VALUES (4, 41);
--> ERROR 55P03
ALTER TABLE ledger ADD COLUMN memo text;
--> ERROR 55P03
CREATE INDEX ON ledger (amount);
--> ERROR 55P03
RESET lock_timeout;
--> RESET
\set VERBOSITY default
UPDATE ledger SET amount = 21 WHERE id = 2;
--> UPDATE 1
BEGIN;
--> BEGIN
PREPARE TRANSACTION 'first';
--> ERROR 42710: transaction identifier "first" is already in use
BEGIN;
--> BEGIN
COMMIT PREPARED 'first';
--> ERROR 25001: COMMIT PREPARED cannot run inside a transaction block
ROLLBACK;
--> ROLLBACK
CREATE ROLE two_phase_stranger;
--> CREATE ROLE
SET ROLE two_phase_stranger;
--> SET
ROLLBACK PREPARED 'first';
--> ERROR 42501: permission denied to finish prepared transaction
--> HINT: Must be superuser or the user that prepared the transaction.
RESET ROLE;
--> RESET
DROP ROLE two_phase_stranger;
--> DROP ROLE
COMMIT PREPARED 'first';
--> COMMIT PREPARED
COMMIT PREPARED 'first';
--> ERROR 42704: prepared transaction with identifier "first" does not exist
SELECT * FROM ledger ORDER BY id;
--> id | amount
--> 1 | 11
--> 2 | 21
--> 3 | 30
--> 4 | 40

-- Row locks and table locks keep their modes.
BEGIN ISOLATION LEVEL READ COMMITTED;
--> BEGIN
INSERT INTO notes VALUES (1, 2);
--> INSERT 0 1
SELECT id FROM ledger WHERE id = 3 FOR SHARE;
--> id
--> 3
PREPARE TRANSACTION 'first';
--> PREPARE TRANSACTION
SET lock_timeout = 50;
--> SET
\set VERBOSITY sqlstate
DELETE FROM ledger WHERE id = 2;
--> ERROR 55P03
RESET lock_timeout;
--> RESET
\set VERBOSITY default
UPDATE ledger SET amount = 22 WHERE id = 2;
--> UPDATE 1
SELECT id FROM ledger WHERE id = 3 FOR SHARE NOWAIT;
--> id
--> 3
SELECT id FROM ledger ORDER BY id FOR UPDATE SKIP LOCKED;
--> id
--> 1
--> 4
ROLLBACK PREPARED 'first';
--> ROLLBACK PREPARED
DELETE FROM ledger WHERE id = 2;
--> DELETE 1
BEGIN;
--> BEGIN
LOCK TABLE ledger IN SHARE MODE;
--> LOCK TABLE
PREPARE TRANSACTION '';
--> PREPARE TRANSACTION
SELECT count(*) FROM ledger;
--> count
--> 3
SET lock_timeout = 50;
--> SET
\set VERBOSITY sqlstate
DELETE FROM ledger;
--> ERROR 55P03
RESET lock_timeout;
--> RESET
\set VERBOSITY default
COMMIT PREPARED '';
--> COMMIT PREPARED

-- Neither an update of a referenced row nor a schema change makes readers wait for a serializable transaction.
BEGIN ISOLATION LEVEL SERIALIZABLE;
--> BEGIN
INSERT INTO notes VALUES (3, 3);
--> INSERT 0 1
PREPARE TRANSACTION 'references';
--> PREPARE TRANSACTION
UPDATE ledger SET amount = 33 WHERE id = 3;
--> UPDATE 1
CREATE TABLE copied_ledger AS SELECT ledger.id FROM ledger LEFT JOIN notes USING (id), generate_series(1, 3000);
--> SELECT 9000
TABLE notes;
--> id | entry
ROLLBACK PREPARED 'references';
--> ROLLBACK PREPARED

-- A PREPARE TRANSACTION that fails rolls the transaction back.
BEGIN;
--> BEGIN
INSERT INTO notes VALUES (2, 99);
--> INSERT 0 1
PREPARE TRANSACTION 'deferred';
--> ERROR 23503: insert or update on table "notes" violates foreign key constraint "notes_entry_fkey"
--> DETAIL: Key (entry)=(99) is not present in table "ledger".
BEGIN;
--> BEGIN
SELECT 1 / 0;
--> ERROR 22012: division by zero
PREPARE TRANSACTION 'failed';
--> ROLLBACK
PREPARE TRANSACTION 'outside';
--> WARNING: there is no transaction in progress
--> ROLLBACK
BEGIN;
--> BEGIN
NOTIFY ledger;
--> NOTIFY
PREPARE TRANSACTION 'notifies';
--> ERROR 0A000: cannot PREPARE a transaction that has executed LISTEN, UNLISTEN, or NOTIFY
BEGIN;
--> BEGIN
DECLARE held CURSOR WITH HOLD FOR SELECT 1;
--> DECLARE CURSOR
PREPARE TRANSACTION 'holds';
--> ERROR 0A000: cannot PREPARE a transaction that has created a cursor WITH HOLD
BEGIN;
--> BEGIN
SET LOCAL search_path = pg_temp;
--> SET
SELECT current_schema() IS NULL;
--> ?column?
--> f
PREPARE TRANSACTION 'path';
--> ERROR 0A000: cannot PREPARE a transaction that has operated on temporary objects
BEGIN;
--> BEGIN
CREATE TEMPORARY TABLE scratch (n int);
--> CREATE TABLE
PREPARE TRANSACTION 'temporary';
--> ERROR 0A000: cannot PREPARE a transaction that has operated on temporary objects
BEGIN READ ONLY;
--> BEGIN
SELECT count(*) FROM notes;
--> count
--> 0
PREPARE TRANSACTION 'reads';
--> PREPARE TRANSACTION
COMMIT PREPARED 'reads';
--> COMMIT PREPARED
SELECT count(*) FROM pg_prepared_xacts WHERE database = current_database();
--> count
--> 0

-- A write between the keys of a large prepared transaction does not make its readers wait.
CREATE TABLE batch (id int PRIMARY KEY, filler text);
--> CREATE TABLE
BEGIN ISOLATION LEVEL SERIALIZABLE;
--> BEGIN
INSERT INTO batch VALUES (-1);
--> INSERT 0 1
INSERT INTO batch SELECT i, repeat('x', 1000) FROM generate_series(50000, 55999) i;
--> INSERT 0 6000
PREPARE TRANSACTION 'large';
--> PREPARE TRANSACTION
INSERT INTO batch VALUES (7);
--> INSERT 0 1
SET lock_timeout = '3min';
--> SET
SELECT count(*) FROM batch;
--> count
--> 1
COMMIT PREPARED 'large';
--> COMMIT PREPARED
SELECT count(*) FROM batch;
--> count
--> 6002
