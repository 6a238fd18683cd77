-- Cairn only
\set VERBOSITY terse
CREATE EXTENSION pg_cron;
--> CREATE EXTENSION
ALTER DATABASE postgres SET cron.launch_active_jobs = off;
--> ALTER DATABASE
SET cron.timezone = 'UTC';
--> ERROR 55P02: parameter "cron.timezone" cannot be changed now
CREATE ROLE ann LOGIN;
--> CREATE ROLE
CREATE ROLE team;
--> CREATE ROLE
GRANT USAGE ON SCHEMA cron TO ann;
--> GRANT
SELECT cron.schedule('nightly', '@daily', 'VACUUM');
--> schedule
--> 1
SELECT cron.schedule('nightly', '0 3 $ * *', 'ANALYZE');
--> schedule
--> 1
SELECT cron.schedule('61 seconds', 'VACUUM');
--> ERROR 22023: invalid schedule: 61 seconds
SELECT cron.schedule('@reboot', 'VACUUM');
--> ERROR 0A000: the schedule @reboot is not supported by Cairn yet
SELECT cron.schedule(NULL, '@daily', 'VACUUM');
--> ERROR XX000: job_name can not be NULL
SELECT cron.schedule_in_database('a', '@daily', 'VACUUM', 'missing');
--> ERROR 3D000: database "missing" does not exist
SELECT cron.schedule_in_database('a', '@daily', 'VACUUM', 'postgres', 'team');
--> ERROR XX000: role "team" can not log in
SET ROLE ann;
--> SET
SELECT cron.schedule('nightly', '30 seconds', 'SELECT 1');
--> schedule
--> 3
SELECT jobid, username FROM cron.job;
--> jobid | username
--> 3 | ann
UPDATE cron.job SET username = 'postgres';
--> ERROR 42501: permission denied for table job
SELECT cron.unschedule(1);
--> ERROR 42501: permission denied for table job
SELECT cron.alter_job(3, active => false);
--> ERROR 42501: permission denied for function alter_job
SELECT cron._store(true, 'a', '@daily', 'VACUUM', 'postgres', 'postgres', true);
--> ERROR 42501: must be superuser to call cairn.cron_caller()
SELECT cairn.cron_changed(0, 1);
--> ERROR 42501: must be superuser to call cairn.cron_changed()
RESET ROLE;
--> RESET
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA cron TO ann;
--> GRANT
SET ROLE ann;
--> SET
SELECT cron.alter_job(1, command => 'ALTER ROLE ann SUPERUSER');
--> ERROR XX000: Job 1 does not exist or you don't own it
SELECT cron.alter_job(3, username => 'postgres');
--> ERROR XX000: must be superuser to alter username
SELECT cron.schedule_in_database('a', '@daily', 'VACUUM', 'postgres', 'postgres');
--> ERROR XX000: must be superuser to create a job for another role
SELECT cron.alter_job(3);
--> ERROR XX000: no updates specified
SELECT cron.alter_job(3, '@hourly', active => false);
--> alter_job
--> ""
SELECT schedule, command, active FROM cron.job;
--> schedule | command | active
--> @hourly | SELECT 1 | f
SELECT cron.unschedule('nightly');
--> unschedule
--> t
SELECT cron.unschedule('nightly');
--> ERROR XX000: could not find valid entry for job 'nightly'
RESET ROLE;
--> RESET
SELECT jobid, jobname, schedule, command, database, username, active FROM cron.job;
--> jobid | jobname | schedule | command | database | username | active
--> 1 | nightly | 0 3 $ * * | ANALYZE | postgres | postgres | t
UPDATE cron.home SET database = 'original';
--> UPDATE 1
SELECT cron.schedule('@daily', 'VACUUM');
--> ERROR 55000: the jobs of this database do not run, because it has been copied or renamed
DROP EXTENSION pg_cron;
--> DROP EXTENSION
SELECT to_regnamespace('cron');
--> to_regnamespace
--> NULL
