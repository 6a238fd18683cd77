-- The system views that are computed from other ones. systemtable.Views describes the format.

CREATE VIEW pg_stat_user_indexes AS TABLE pg_stat_all_indexes;

CREATE VIEW pg_statio_all_indexes (relid, indexrelid, schemaname, relname, indexrelname) AS
SELECT relid, indexrelid, schemaname, relname, indexrelname FROM pg_stat_all_indexes;

CREATE VIEW pg_statio_user_indexes AS TABLE pg_statio_all_indexes;

CREATE VIEW pg_statio_all_tables (relid, schemaname, relname) AS
SELECT t.oid, n.nspname, t.relname FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace
WHERE t.relkind IN ('r', 'm');

CREATE VIEW pg_statio_sys_tables AS
SELECT * FROM pg_statio_all_tables WHERE schemaname IN ('pg_catalog', 'information_schema');

CREATE VIEW pg_statio_user_tables AS
SELECT * FROM pg_statio_all_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema');

CREATE VIEW pg_stat_sys_tables (relid, schemaname, relname) AS
SELECT relid, schemaname, relname FROM pg_statio_sys_tables;

CREATE VIEW pg_stat_xact_sys_tables (relid, schemaname, relname) AS
SELECT relid, schemaname, relname FROM pg_statio_sys_tables;

CREATE VIEW pg_stat_xact_all_tables AS TABLE pg_stat_xact_user_tables UNION ALL TABLE pg_stat_xact_sys_tables;

CREATE VIEW pg_statio_all_sequences (relid, schemaname, relname) AS
SELECT q.oid, n.nspname, q.relname FROM pg_class q JOIN pg_namespace n ON n.oid = q.relnamespace
WHERE q.relkind = 'S';

CREATE VIEW pg_statio_user_sequences AS TABLE pg_statio_all_sequences;

-- Logical decoding does not stream unfinished transactions.
CREATE VIEW pg_stat_replication_slots (slot_name, stream_txns, stream_count, stream_bytes) AS
SELECT slot_name, 0, 0, 0 FROM pg_replication_slots;

-- Cairn is a single program without an installation tree. PostgreSQL shows the same words for a value that it lacks.
CREATE VIEW pg_config AS
SELECT name, CASE name WHEN 'VERSION' THEN split_part(version(), ' on ', 1) ELSE 'not recorded' END
FROM unnest('{BINDIR, DOCDIR, HTMLDIR, INCLUDEDIR, PKGINCLUDEDIR, INCLUDEDIR-SERVER, LIBDIR, PKGLIBDIR, LOCALEDIR,
    MANDIR, SHAREDIR, SYSCONFDIR, PGXS, CONFIGURE, CC, CPPFLAGS, CFLAGS, CFLAGS_SL, LDFLAGS, LDFLAGS_EX, LDFLAGS_SL,
    LIBS, VERSION}'::text[]) name;

-- The dependencies on roles of the shared objects and of those in the current database. As in PostgreSQL, those on the
-- bootstrap superuser and the predefined roles are not recorded.
CREATE VIEW pg_shdepend AS
WITH objects (class, id, subid, owner, acl) AS (
    SELECT 'pg_database'::regclass, oid, 0, datdba, datacl FROM pg_database
    UNION ALL SELECT 'pg_tablespace'::regclass, oid, 0, spcowner, spcacl FROM pg_tablespace
    UNION ALL SELECT 'pg_language'::regclass, oid, 0, lanowner, lanacl FROM pg_language
    UNION ALL SELECT 'pg_foreign_data_wrapper'::regclass, oid, 0, fdwowner, fdwacl FROM pg_foreign_data_wrapper
    UNION ALL SELECT 'pg_foreign_server'::regclass, oid, 0, srvowner, srvacl FROM pg_foreign_server
    UNION ALL SELECT 'pg_namespace'::regclass, oid, 0, nspowner, nspacl FROM pg_namespace
    UNION ALL SELECT 'pg_class'::regclass, oid, 0, relowner, relacl FROM pg_class WHERE relkind NOT IN ('i', 'I', 'c')
    UNION ALL SELECT 'pg_class'::regclass, attrelid, attnum, relowner, attacl
        FROM pg_attribute JOIN pg_class ON oid = attrelid WHERE attacl IS NOT NULL
    UNION ALL SELECT 'pg_type'::regclass, t.oid, 0, typowner, typacl
        FROM pg_type t LEFT JOIN pg_class c ON c.oid = typrelid
        WHERE (typcategory <> 'A' OR typtype = 'd') AND coalesce(relkind, 'c') = 'c'
    UNION ALL SELECT 'pg_proc'::regclass, oid, 0, proowner, proacl FROM pg_proc
    UNION ALL SELECT 'pg_operator'::regclass, oid, 0, oprowner, NULL FROM pg_operator
    UNION ALL SELECT 'pg_collation'::regclass, oid, 0, collowner, NULL FROM pg_collation
    UNION ALL SELECT 'pg_extension'::regclass, oid, 0, extowner, NULL FROM pg_extension
    UNION ALL SELECT 'pg_event_trigger'::regclass, oid, 0, evtowner, NULL FROM pg_event_trigger
    UNION ALL SELECT 'pg_statistic_ext'::regclass, oid, 0, stxowner, NULL FROM pg_statistic_ext
    UNION ALL SELECT 'pg_ts_config'::regclass, oid, 0, cfgowner, NULL FROM pg_ts_config
    UNION ALL SELECT 'pg_ts_dict'::regclass, oid, 0, dictowner, NULL FROM pg_ts_dict
    UNION ALL SELECT 'pg_default_acl'::regclass, oid, 0, defaclrole, defaclacl FROM pg_default_acl
    UNION ALL SELECT 'pg_largeobject'::regclass, oid, 0, lomowner, lomacl FROM pg_largeobject_metadata
), dependencies (class, id, subid, role, kind) AS (
    SELECT class, id, subid, owner, 'o' FROM objects WHERE subid = 0
    UNION SELECT class, id, subid, role, 'a' FROM objects, aclexplode(acl), unnest(ARRAY[grantor, grantee]) role
        WHERE role IS DISTINCT FROM owner
    UNION SELECT classoid::regclass, objoid, objsubid, role, 'i'
        FROM pg_init_privs, aclexplode(initprivs), unnest(ARRAY[grantor, grantee]) role
    UNION SELECT 'pg_policy'::regclass, oid, 0, unnest(polroles), 'r' FROM pg_policy
)
SELECT CASE WHEN class IN ('pg_database'::regclass, 'pg_tablespace'::regclass) THEN 0::oid ELSE d.oid END,
    class, id, subid, 'pg_authid'::regclass, role, kind
FROM dependencies, pg_database d WHERE d.datname = current_database() AND role >= 16384;

CREATE VIEW pg_timezone_abbrevs AS SELECT * FROM pg_catalog.pg_timezone_abbrevs();

CREATE VIEW pg_timezone_names AS SELECT * FROM pg_catalog.pg_timezone_names();

CREATE VIEW pg_stat_gssapi (pid, gss_authenticated, encrypted, credentials_delegated) AS
SELECT pid, false, false, false FROM pg_stat_activity WHERE state IS NOT NULL;

-- Cairn has no standby, archiver, background writer or PostgreSQL WAL, so their counters stay at zero.

CREATE VIEW pg_stat_database_conflicts (datid, datname, confl_tablespace, confl_lock, confl_snapshot, confl_bufferpin,
    confl_deadlock, confl_active_logicalslot) AS
SELECT oid, datname, 0, 0, 0, 0, 0, 0 FROM pg_database;

CREATE VIEW pg_stat_archiver (archived_count, failed_count, stats_reset) AS SELECT 0, 0, pg_postmaster_start_time();

CREATE VIEW pg_stat_checkpointer (num_timed, num_requested, restartpoints_timed, restartpoints_req, restartpoints_done,
    write_time, sync_time, buffers_written, stats_reset) AS
SELECT 0, 0, 0, 0, 0, 0, 0, 0, pg_postmaster_start_time();

CREATE VIEW pg_stat_bgwriter (checkpoints_timed, checkpoints_req, checkpoint_write_time, checkpoint_sync_time,
    buffers_checkpoint, buffers_clean, maxwritten_clean, buffers_backend, buffers_backend_fsync, buffers_alloc,
    stats_reset) AS
SELECT 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, pg_postmaster_start_time();

CREATE VIEW pg_stat_wal AS SELECT 0, 0, 0, 0, 0, 0, 0, 0, pg_postmaster_start_time();

CREATE VIEW pg_stat_recovery_prefetch AS SELECT pg_postmaster_start_time(), 0, 0, 0, 0, 0, 0, 0, 0, 0;

CREATE VIEW pg_wait_events (type, name, description) AS VALUES
    ('Client', 'ClientRead', 'The session is idle until its client sends a message.'),
    ('IPC', 'Admission', 'A new transaction is queued because the node is overloaded.'),
    ('IPC', 'SafeSnapshot', 'A DEFERRABLE transaction is waiting for serializable writers to end.'),
    ('Lock', 'advisory', 'Another session holds an advisory lock.'),
    ('Lock', 'relation', 'Another transaction holds a conflicting lock on a table.'),
    ('Lock', 'transactionid', 'Another transaction has written or locked a row.'),
    ('Lock', 'tuple', 'Other transactions are ahead in the queue for a row.');
