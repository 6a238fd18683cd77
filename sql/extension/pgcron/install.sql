-- The tables, signatures, privileges and messages are the interface of pg_cron 1.6. Package sql/extension/pgcron runs the jobs.
CREATE SCHEMA cron;
CREATE SEQUENCE cron.jobid_seq;
CREATE SEQUENCE cron.runid_seq;

CREATE TABLE cron.job (
    jobid int8 PRIMARY KEY DEFAULT nextval('cron.jobid_seq'), schedule text NOT NULL, command text NOT NULL,
    nodename text NOT NULL DEFAULT 'localhost', nodeport int4 NOT NULL DEFAULT coalesce(inet_server_port(), 0),
    database text NOT NULL DEFAULT current_database(), username text NOT NULL DEFAULT current_user,
    active bool NOT NULL DEFAULT true, jobname text, CONSTRAINT jobname_username_uniq UNIQUE (jobname, username));

CREATE TABLE cron.job_run_details (
    jobid int8, runid int8 PRIMARY KEY DEFAULT nextval('cron.runid_seq'), job_pid int4, database text, username text,
    command text, status text, return_message text, start_time timestamptz, end_time timestamptz);

-- This takes the place of the setting cron.database_name.
CREATE TABLE cron.home (database name PRIMARY KEY);
COMMENT ON TABLE cron.home IS 'The jobs run only while the database has this name, so a copy does not repeat them.';
INSERT INTO cron.home VALUES (current_database());

ALTER TABLE cron.job ENABLE ROW LEVEL SECURITY;
ALTER TABLE cron.job_run_details ENABLE ROW LEVEL SECURITY;
CREATE POLICY cron_job_policy ON cron.job USING (username = current_user);
CREATE POLICY cron_job_run_details_policy ON cron.job_run_details USING (username = current_user);
GRANT SELECT ON cron.job, cron.job_run_details, cron.jobid_seq, cron.runid_seq TO PUBLIC;
GRANT DELETE ON cron.job_run_details TO PUBLIC;
SELECT pg_extension_config_dump(relation, '')
    FROM unnest('{cron.job, cron.jobid_seq, cron.job_run_details, cron.runid_seq}'::regclass[]) relation;

CREATE FUNCTION cron.job_cache_invalidate() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF TG_RELID = 'cron.job'::regclass THEN
        PERFORM cairn.cron_changed(TG_RELID, NEW.jobid, CASE WHEN NEW.active THEN NEW.schedule END);
    END IF;
    RETURN NULL;
END $$;

CREATE TRIGGER cron_job_cache_invalidate AFTER INSERT OR UPDATE OF schedule, active ON cron.job
    FOR EACH ROW EXECUTE FUNCTION cron.job_cache_invalidate();

-- The functions whose names begin with an underscore run inside the others, and lend no rights by themselves.
-- cairn.cron_caller() is the role that has called the SECURITY DEFINER function.

CREATE FUNCTION cron._check_login(username text, database text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    can_log_in bool := (SELECT rolcanlogin FROM pg_roles WHERE rolname = username);
BEGIN
    IF can_log_in IS NULL THEN
        RAISE internal_error USING MESSAGE = format('role "%s" does not exist', username);
    ELSIF NOT can_log_in THEN
        RAISE internal_error USING MESSAGE = format('role "%s" can not log in', username);
    ELSIF NOT has_database_privilege(username::name, database, 'CONNECT') THEN
        RAISE internal_error USING MESSAGE = format('User %s does not have CONNECT privilege on %s', username, database);
    END IF;
END $$;

CREATE FUNCTION cron._is_superuser(username text) RETURNS bool LANGUAGE sql STABLE
    AS 'SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = username AND rolsuper)';

-- A dump omits cron.home, which PostgreSQL could not restore, so its jobs arrive with the name of the original database.
CREATE FUNCTION cron._deactivate_copies() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF TG_RELID <> 'cron.job'::regclass THEN
        RETURN NULL;
    END IF;
    UPDATE cron.job SET active = false WHERE active AND jobid IN (
        SELECT l.jobid FROM loaded l JOIN cairn.cron_jobs o ON o.scheduled_in <> current_database()
        WHERE l.database <> current_database() AND (l.database = o.scheduled_in OR l.database = o.database
            AND (left(l.jobname, 1000) = o.jobname OR left(l.command, 1000) = o.command)));
    IF FOUND THEN
        RAISE WARNING 'loaded jobs have been deactivated, because they may repeat those of another database'
            USING HINT = 'Check cron.job.database, and then set cron.job.active.';
    END IF;
    RETURN NULL;
END $$;

-- The condition excludes the rows of cron._store.
CREATE TRIGGER deactivate_copies AFTER INSERT ON cron.job REFERENCING NEW TABLE AS loaded FOR EACH STATEMENT
    WHEN (CASE WHEN cron._is_superuser(current_user) THEN cairn.cron_caller() = '' ELSE true END)
    EXECUTE FUNCTION cron._deactivate_copies();

CREATE FUNCTION cron._store(named bool, job_name text, schedule text, command text, database text, username text,
    active bool) RETURNS int8 LANGUAGE plpgsql AS $$
DECLARE
    caller text := cairn.cron_caller();
    missing text := CASE WHEN named AND job_name IS NULL THEN 'job_name' WHEN schedule IS NULL THEN 'schedule'
        WHEN command IS NULL THEN 'command' END;
    id int8;
BEGIN
    IF missing IS NOT NULL THEN
        RAISE internal_error USING MESSAGE = missing || ' can not be NULL';
    END IF;
    PERFORM cairn.cron_check(schedule);
    IF username IS NOT NULL AND NOT cron._is_superuser(caller) THEN
        RAISE internal_error USING MESSAGE = 'must be superuser to create a job for another role';
    END IF;
    username := coalesce(username, caller);
    database := coalesce(database, current_database());
    PERFORM cron._check_login(username, database);
    IF current_database() NOT IN (SELECT h.database FROM cron.home h) THEN
        IF EXISTS (SELECT FROM cron.job) THEN
            RAISE object_not_in_prerequisite_state USING
                MESSAGE = 'the jobs of this database do not run, because it has been copied or renamed',
                HINT = 'Check cron.job.database, and then make current_database() the only row of cron.home.';
        END IF;
        DELETE FROM cron.home;
        INSERT INTO cron.home VALUES (current_database());
    END IF;
    INSERT INTO cron.job (jobname, schedule, command, database, username, active)
        VALUES (job_name, schedule, command, database, username, coalesce(active, true))
        ON CONFLICT ON CONSTRAINT jobname_username_uniq
        DO UPDATE SET schedule = excluded.schedule, command = excluded.command, database = excluded.database
        RETURNING jobid INTO id;
    -- The scheduler reads all jobs every second.
    IF NOT cron._is_superuser(caller) AND (SELECT count(*) FROM cron.job j WHERE j.username = caller) > 1000 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'a role can schedule at most 1000 jobs in a database';
    END IF;
    RETURN id;
END $$;

CREATE FUNCTION cron.schedule(schedule text, command text) RETURNS int8
    LANGUAGE sql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    AS 'SELECT cron._store(false, NULL::text, $1, $2, NULL::text, NULL::text, true)';

CREATE FUNCTION cron.schedule(job_name text, schedule text, command text) RETURNS int8
    LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    AS 'SELECT cron._store(true, $1, $2, $3, NULL::text, NULL::text, true)';

CREATE FUNCTION cron.schedule_in_database(job_name text, schedule text, command text, database text,
    username text DEFAULT NULL, active bool DEFAULT true) RETURNS int8
    LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    AS 'SELECT cron._store(true, $1, $2, $3, $4, $5, $6)';

CREATE FUNCTION cron.alter_job(job_id int8, schedule text DEFAULT NULL, command text DEFAULT NULL,
    database text DEFAULT NULL, username text DEFAULT NULL, active bool DEFAULT NULL)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_variable
DECLARE
    caller text := cairn.cron_caller();
    altered cron.job;
BEGIN
    IF job_id IS NULL THEN
        RAISE internal_error USING MESSAGE = 'job_id can not be NULL';
    ELSIF num_nonnulls(schedule, command, database, username, active) = 0 THEN
        RAISE internal_error USING MESSAGE = 'no updates specified',
            HINT = 'You must specify at least one job attribute to change when calling alter_job';
    ELSIF username IS NOT NULL AND NOT cron._is_superuser(caller) THEN
        RAISE internal_error USING MESSAGE = 'must be superuser to alter username';
    ELSIF schedule IS NOT NULL THEN
        PERFORM cairn.cron_check(schedule);
    END IF;
    UPDATE cron.job j SET schedule = coalesce(schedule, j.schedule), command = coalesce(command, j.command),
        database = coalesce(database, j.database), username = coalesce(username, j.username),
        active = coalesce(active, j.active)
        WHERE j.jobid = job_id AND (j.username = caller OR cron._is_superuser(caller)) RETURNING j.* INTO altered;
    IF NOT FOUND THEN
        RAISE internal_error USING MESSAGE = format('Job %s does not exist or you don''t own it', job_id);
    ELSIF num_nonnulls(database, username) > 0 THEN
        PERFORM cron._check_login(altered.username, altered.database);
    END IF;
END $$;

CREATE FUNCTION cron.unschedule(job_id int8) RETURNS bool
LANGUAGE plpgsql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    caller text := cairn.cron_caller();
BEGIN
    DELETE FROM cron.job
        WHERE jobid = job_id AND (username = caller OR has_table_privilege(caller::name, 'cron.job', 'DELETE'));
    IF FOUND THEN
        RETURN true;
    ELSIF EXISTS (SELECT FROM cron.job WHERE jobid = job_id) THEN
        RAISE insufficient_privilege USING MESSAGE = 'permission denied for table job';
    END IF;
    RAISE internal_error USING MESSAGE = format('could not find valid entry for job %s', job_id);
END $$;

CREATE FUNCTION cron.unschedule(job_name text) RETURNS bool
LANGUAGE plpgsql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    caller text := cairn.cron_caller();
BEGIN
    DELETE FROM cron.job WHERE jobname = job_name AND username = caller;
    IF NOT FOUND THEN
        RAISE internal_error USING MESSAGE = format('could not find valid entry for job ''%s''', job_name);
    END IF;
    RETURN true;
END $$;

REVOKE ALL ON FUNCTION cron.alter_job, cron.schedule_in_database FROM PUBLIC;
