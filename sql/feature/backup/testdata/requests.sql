-- Cairn only
SELECT cairn.backup(NULL);
--> ERROR 22004: location must not be null
SELECT cairn.backup(:'dir', passphrase => '');
--> ERROR 22023: passphrase must not be empty
SELECT cairn.backup(:'dir', keep_history => '-1 day');
--> ERROR 22023: keep_history must be positive and at most 100 years
BEGIN READ ONLY;
--> BEGIN
SELECT cairn.backup(:'dir');
--> ERROR 25006: cannot execute cairn.backup() in a read-only transaction
ROLLBACK;
--> ROLLBACK

-- A schedule is part of its transaction.
BEGIN;
--> BEGIN
SELECT cairn.create_backup_schedule('nightly', '0 3 * * *', :'dir', retention => '3 days');
--> create_backup_schedule
--> ""
SELECT name, recurrence, full_every, retention FROM cairn.backup_schedules;
--> name | recurrence | full_every | retention
--> nightly | 0 3 * * * | 3 days | 3 days
ROLLBACK;
--> ROLLBACK
SELECT name FROM cairn.backup_schedules;
--> name

CREATE ROLE guest;
--> CREATE ROLE
SET ROLE guest;
--> SET
SELECT cairn.backup(:'dir');
--> ERROR 42501: must be superuser to call cairn.backup()
SELECT name FROM cairn.backup_schedules;
--> ERROR 42501: permission denied for view backup_schedules
--> HINT: Only roles with the privileges of pg_monitor or pg_read_all_stats may read this view.
