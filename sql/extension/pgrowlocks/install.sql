CREATE FUNCTION pgrowlocks(relname text,
    OUT locked_row tid, OUT locker xid, OUT multi bool, OUT xids xid[], OUT modes text[], OUT pids int4[])
RETURNS SETOF record LANGUAGE sql STRICT AS 'SELECT * FROM cairn.row_locks(relname::pg_catalog.regclass)';
