-- A prepared transaction is invisible and keeps its locks until another transaction finishes it.
CREATE TABLE ledger (id int PRIMARY KEY, amount int);
CREATE TABLE notes (id int PRIMARY KEY, entry int REFERENCES ledger DEFERRABLE INITIALLY DEFERRED);
INSERT INTO ledger VALUES (1, 10), (2, 20), (3, 30);
-- The statements between these two must wait. The details of their errors differ from PostgreSQL's.
\set impatient 'SET lock_timeout = 50; \\set VERBOSITY sqlstate'
\set patient 'RESET lock_timeout; \\set VERBOSITY default'
BEGIN;
UPDATE ledger SET amount = 11 WHERE id = 1;
SAVEPOINT undone;
INSERT INTO ledger VALUES (5, 50);
ROLLBACK TO undone;
INSERT INTO ledger VALUES (4, 40);
SET application_name = 'kept';
PREPARE TRANSACTION 'first';
SHOW application_name;
SELECT * FROM ledger ORDER BY id;
SELECT gid, owner = current_user, prepared <= now() FROM pg_prepared_xacts WHERE database = current_database();
:impatient
UPDATE ledger SET amount = 12 WHERE id = 1;
INSERT INTO ledger VALUES (4, 41);
ALTER TABLE ledger ADD COLUMN memo text;
CREATE INDEX ON ledger (amount);
:patient
UPDATE ledger SET amount = 21 WHERE id = 2;
BEGIN;
PREPARE TRANSACTION 'first';
BEGIN;
COMMIT PREPARED 'first';
ROLLBACK;
CREATE ROLE two_phase_stranger;
SET ROLE two_phase_stranger;
ROLLBACK PREPARED 'first';
RESET ROLE;
DROP ROLE two_phase_stranger;
COMMIT PREPARED 'first';
COMMIT PREPARED 'first';
SELECT * FROM ledger ORDER BY id;

-- Row locks and table locks keep their modes.
BEGIN ISOLATION LEVEL READ COMMITTED;
INSERT INTO notes VALUES (1, 2);
SELECT id FROM ledger WHERE id = 3 FOR SHARE;
PREPARE TRANSACTION 'first';
:impatient
DELETE FROM ledger WHERE id = 2;
:patient
UPDATE ledger SET amount = 22 WHERE id = 2;
SELECT id FROM ledger WHERE id = 3 FOR SHARE NOWAIT;
SELECT id FROM ledger ORDER BY id FOR UPDATE SKIP LOCKED;
ROLLBACK PREPARED 'first';
DELETE FROM ledger WHERE id = 2;
BEGIN;
LOCK TABLE ledger IN SHARE MODE;
PREPARE TRANSACTION '';
SELECT count(*) FROM ledger;
:impatient
DELETE FROM ledger;
:patient
COMMIT PREPARED '';

-- Neither an update of a referenced row nor a schema change makes readers wait for a serializable transaction.
BEGIN ISOLATION LEVEL SERIALIZABLE;
INSERT INTO notes VALUES (3, 3);
PREPARE TRANSACTION 'references';
UPDATE ledger SET amount = 33 WHERE id = 3;
CREATE TABLE copied_ledger AS SELECT ledger.id FROM ledger LEFT JOIN notes USING (id), generate_series(1, 3000);
TABLE notes;
ROLLBACK PREPARED 'references';

-- A PREPARE TRANSACTION that fails rolls the transaction back.
BEGIN;
INSERT INTO notes VALUES (2, 99);
PREPARE TRANSACTION 'deferred';
BEGIN;
SELECT 1 / 0;
PREPARE TRANSACTION 'failed';
PREPARE TRANSACTION 'outside';
BEGIN;
NOTIFY ledger;
PREPARE TRANSACTION 'notifies';
BEGIN;
DECLARE held CURSOR WITH HOLD FOR SELECT 1;
PREPARE TRANSACTION 'holds';
BEGIN;
SET LOCAL search_path = pg_temp;
SELECT current_schema() IS NULL;
PREPARE TRANSACTION 'path';
BEGIN;
CREATE TEMPORARY TABLE scratch (n int);
PREPARE TRANSACTION 'temporary';
BEGIN READ ONLY;
SELECT count(*) FROM notes;
PREPARE TRANSACTION 'reads';
COMMIT PREPARED 'reads';
SELECT count(*) FROM pg_prepared_xacts WHERE database = current_database();

-- A write between the keys of a large prepared transaction does not make its readers wait.
CREATE TABLE batch (id int PRIMARY KEY, filler text);
BEGIN ISOLATION LEVEL SERIALIZABLE;
INSERT INTO batch VALUES (-1);
INSERT INTO batch SELECT i, repeat('x', 1000) FROM generate_series(50000, 55999) i;
PREPARE TRANSACTION 'large';
INSERT INTO batch VALUES (7);
SET lock_timeout = '20s';
SELECT count(*) FROM batch;
COMMIT PREPARED 'large';
SELECT count(*) FROM batch;
