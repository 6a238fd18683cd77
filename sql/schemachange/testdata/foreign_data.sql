-- Wrappers without a handler, their servers and their tables.
CREATE ROLE fd_user;
--> CREATE ROLE
CREATE ROLE fd_other ROLE fd_user;
--> CREATE ROLE
GRANT CREATE ON SCHEMA public TO PUBLIC;
--> GRANT
CREATE FOREIGN DATA WRAPPER w NO HANDLER OPTIONS (a '1', b '2');
--> CREATE FOREIGN DATA WRAPPER
CREATE FOREIGN DATA WRAPPER w;
--> ERROR 42710: foreign-data wrapper "w" already exists
ALTER FOREIGN DATA WRAPPER w OPTIONS (SET a 'x=y', DROP b, c '');
--> ALTER FOREIGN DATA WRAPPER
ALTER FOREIGN DATA WRAPPER w OPTIONS (a '1');
--> ERROR 42710: option "a" provided more than once
ALTER FOREIGN DATA WRAPPER w OPTIONS (DROP b);
--> ERROR 42704: option "b" not found
ALTER FOREIGN DATA WRAPPER w OWNER TO fd_user;
--> ERROR 42501: permission denied to change owner of foreign-data wrapper "w"
--> HINT: The owner of a foreign-data wrapper must be a superuser.
CREATE SERVER closed TYPE 't' VERSION '1' FOREIGN DATA WRAPPER w OPTIONS (host 'h');
--> CREATE SERVER
CREATE SERVER IF NOT EXISTS closed FOREIGN DATA WRAPPER w;
--> NOTICE: server "closed" already exists, skipping
--> CREATE SERVER
CREATE SERVER s FOREIGN DATA WRAPPER missing;
--> ERROR 42704: foreign-data wrapper "missing" does not exist
-- Privileges.
SET ROLE fd_user;
--> SET
CREATE FOREIGN DATA WRAPPER mine;
--> ERROR 42501: permission denied to create foreign-data wrapper "mine"
--> HINT: Must be superuser to create a foreign-data wrapper.
ALTER FOREIGN DATA WRAPPER w OPTIONS (d '1');
--> ERROR 42501: permission denied to alter foreign-data wrapper "w"
--> HINT: Must be superuser to alter a foreign-data wrapper.
CREATE SERVER s FOREIGN DATA WRAPPER w;
--> ERROR 42501: permission denied for foreign-data wrapper w
CREATE FOREIGN TABLE f (a int) SERVER closed;
--> ERROR 42501: permission denied for foreign server closed
ALTER SERVER closed VERSION '2';
--> ERROR 42501: must be owner of foreign server closed
DROP SERVER closed;
--> ERROR 42501: must be owner of foreign server closed
RESET ROLE;
--> RESET
GRANT USAGE ON FOREIGN DATA WRAPPER w TO fd_user;
--> GRANT
SET ROLE fd_user;
--> SET
CREATE SERVER s VERSION '1' FOREIGN DATA WRAPPER w;
--> CREATE SERVER
ALTER SERVER s VERSION NULL OPTIONS (port '1');
--> ALTER SERVER
ALTER SERVER s OWNER TO fd_other;
--> ERROR 42501: permission denied for foreign-data wrapper w
ALTER SERVER s RENAME TO closed;
--> ERROR 42710: server "closed" already exists
ALTER SERVER s RENAME TO "S s";
--> ALTER SERVER
GRANT ALL ON FOREIGN SERVER "S s" TO fd_other;
--> GRANT
CREATE FOREIGN TABLE f (a int NOT NULL CHECK (a > 0), b text DEFAULT 'b') SERVER "S s" OPTIONS (name 'n');
--> CREATE FOREIGN TABLE
SELECT has_server_privilege('closed', 'USAGE'), has_server_privilege('fd_other', 'S s', 'USAGE'),
    has_foreign_data_wrapper_privilege('w', 'USAGE'), has_server_privilege(1, 'USAGE');
--> has_server_privilege | has_server_privilege | has_foreign_data_wrapper_privilege | has_server_privilege
--> f | t | t | NULL
SELECT foreign_server_name, option_name, option_value FROM information_schema.foreign_server_options;
--> foreign_server_name | option_name | option_value
--> S s | port | 1
SELECT foreign_table_name, option_name, option_value FROM information_schema.foreign_table_options;
--> foreign_table_name | option_name | option_value
--> f | name | n
SELECT grantee, object_schema, object_name, object_type, is_grantable FROM information_schema.usage_privileges
WHERE object_type LIKE 'FOREIGN%' ORDER BY 1, 3;
--> grantee | object_schema | object_name | object_type | is_grantable
--> fd_other | "" | S s | FOREIGN SERVER | NO
--> fd_user | "" | S s | FOREIGN SERVER | YES
--> fd_user | "" | w | FOREIGN DATA WRAPPER | NO
RESET ROLE;
--> RESET
SELECT fdwname, fdwhandler, fdwacl, fdwoptions FROM pg_foreign_data_wrapper;
--> fdwname | fdwhandler | fdwacl | fdwoptions
--> w | 0 | {postgres=U/postgres,fd_user=U/postgres} | {a=x=y,c=}
SELECT srvname, srvowner::regrole, srvtype, srvversion, srvacl, srvoptions FROM pg_foreign_server ORDER BY 1;
--> srvname | srvowner | srvtype | srvversion | srvacl | srvoptions
--> S s | fd_user | NULL | NULL | {fd_user=U/fd_user,fd_other=U/fd_user} | {port=1}
--> closed | postgres | t | 1 | NULL | {host=h}
SELECT relkind, relam, relfilenode, relreplident FROM pg_class WHERE relname = 'f';
--> relkind | relam | relfilenode | relreplident
--> f | 0 | 0 | n
SELECT tablename FROM pg_tables WHERE tablename = 'f' UNION SELECT relname FROM pg_stat_user_tables;
--> tablename
-- No statement reaches the rows.
CREATE VIEW v AS SELECT a FROM f;
--> CREATE VIEW
TABLE f;
--> ERROR 55000: foreign-data wrapper "w" has no handler
TABLE v;
--> ERROR 55000: foreign-data wrapper "w" has no handler
INSERT INTO f VALUES (1);
--> ERROR 55000: foreign-data wrapper "w" has no handler
INSERT INTO v VALUES (1);
--> ERROR 55000: foreign-data wrapper "w" has no handler
UPDATE f SET a = 1;
--> ERROR 55000: foreign-data wrapper "w" has no handler
DELETE FROM f;
--> ERROR 55000: foreign-data wrapper "w" has no handler
COPY f TO STDOUT;
--> ERROR 42809: cannot copy from foreign table "f"
--> HINT: Try the COPY (SELECT ...) TO variant.
TRUNCATE f;
--> ERROR 55000: foreign-data wrapper "w" has no handler
ANALYZE f;
--> ERROR 55000: foreign-data wrapper "w" has no handler
VACUUM f;
--> WARNING: skipping "f" --- cannot vacuum non-tables or special system tables
--> VACUUM
-- It is not a table.
CREATE INDEX ON f (a);
--> ERROR 42809: cannot create index on relation "f"
--> DETAIL: This operation is not supported for foreign tables.
CREATE POLICY p ON f USING (true);
--> ERROR 42809: "f" is not a table
CREATE PUBLICATION p FOR TABLE f;
--> ERROR 22023: cannot add relation "f" to publication
--> DETAIL: This operation is not supported for foreign tables.
CREATE TABLE t (a int REFERENCES f (a));
--> ERROR 42809: referenced relation "f" is not a table
CREATE FOREIGN TABLE g (a int PRIMARY KEY) SERVER closed;
--> ERROR 0A000 at 31: primary key constraints are not supported on foreign tables
ALTER TABLE f ADD UNIQUE (a);
--> ERROR 0A000 at 19: unique constraints are not supported on foreign tables
ALTER TABLE f SET (fillfactor = 50);
--> ERROR 42809: ALTER action SET cannot be performed on relation "f"
--> DETAIL: This operation is not supported for foreign tables.
DROP TABLE f;
--> ERROR 42809: "f" is not a table
--> HINT: Use DROP FOREIGN TABLE to remove a foreign table.
DROP FOREIGN TABLE v;
--> ERROR 42809: "v" is not a foreign table
--> HINT: Use DROP VIEW to remove a view.
ALTER FOREIGN TABLE f ADD c int, ALTER b TYPE varchar(3), OPTIONS (SET name 'm');
--> ALTER FOREIGN TABLE
ALTER FOREIGN TABLE f ALTER c TYPE point;
--> ALTER FOREIGN TABLE
ALTER FOREIGN TABLE f RENAME c TO d;
--> ALTER FOREIGN TABLE
ALTER FOREIGN TABLE f RENAME TO g;
--> ALTER FOREIGN TABLE
SELECT ftrelid::regclass, ftoptions FROM pg_foreign_table;
--> ftrelid | ftoptions
--> g | {name=m}
DROP SERVER "S s";
--> ERROR 2BP01: cannot drop server S s because other objects depend on it
--> DETAIL: foreign table g depends on server S s
--> view v depends on foreign table g
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP OWNED BY fd_other;
--> DROP OWNED
DROP FOREIGN DATA WRAPPER w CASCADE;
--> NOTICE: drop cascades to 4 other objects
--> DETAIL: drop cascades to server closed
--> drop cascades to server S s
--> drop cascades to foreign table g
--> drop cascades to view v
--> DROP FOREIGN DATA WRAPPER
DROP ROLE fd_user, fd_other;
--> DROP ROLE
