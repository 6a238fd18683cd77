-- Privileges on languages and tablespaces.
CREATE ROLE sp_author CREATEDB;
--> CREATE ROLE
CREATE ROLE sp_friend;
--> CREATE ROLE
GRANT CREATE ON SCHEMA public TO PUBLIC;
--> GRANT
CREATE FUNCTION earlier() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
--> CREATE FUNCTION
REVOKE USAGE ON LANGUAGE sql, plpgsql FROM PUBLIC;
--> REVOKE
GRANT USAGE ON LANGUAGE c TO sp_author;
--> ERROR 42809: language "c" is not trusted
--> DETAIL: GRANT and REVOKE are not allowed on untrusted languages, because only superusers can use untrusted languages.
GRANT USAGE ON LANGUAGE cobol TO sp_author;
--> ERROR 42704: language "cobol" does not exist
GRANT CREATE ON LANGUAGE sql TO sp_author;
--> ERROR 0LP01: invalid privilege type CREATE for language
GRANT USAGE ON TABLESPACE pg_default TO sp_author;
--> ERROR 0LP01: invalid privilege type USAGE for tablespace
GRANT CREATE ON TABLESPACE elsewhere TO sp_author;
--> ERROR 42704: tablespace "elsewhere" does not exist
SET ROLE sp_author;
--> SET
SELECT earlier(), has_language_privilege('sql', 'USAGE'), has_tablespace_privilege('pg_default', 'CREATE'),
    has_language_privilege(1, 'USAGE');
--> earlier | has_language_privilege | has_tablespace_privilege | has_language_privilege
--> 1 | f | f | NULL
SELECT has_language_privilege('', 'USAGE');
--> ERROR 42704: language "" does not exist
DO 'BEGIN END';
--> ERROR 42501: permission denied for language plpgsql
DO LANGUAGE c '';
--> ERROR 42501: permission denied for language c
CREATE FUNCTION f() RETURNS int RETURN 1;
--> ERROR 42501: permission denied for language sql
CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN END';
--> ERROR 42501: permission denied for language plpgsql
GRANT USAGE ON LANGUAGE sql TO sp_author;
--> ERROR 42501: permission denied for language sql
CREATE DATABASE sp_database TABLESPACE pg_default;
--> ERROR 42501: permission denied for tablespace pg_default
CREATE TABLE t (a int) TABLESPACE pg_default;
--> CREATE TABLE
SELECT pg_tablespace_size('pg_global') >= 0;
--> ERROR 42501: permission denied for tablespace pg_global
RESET ROLE;
--> RESET
GRANT ALL ON LANGUAGE plpgsql TO sp_author WITH GRANT OPTION;
--> GRANT
GRANT ALL ON TABLESPACE pg_default, pg_global TO sp_author WITH GRANT OPTION;
--> GRANT
SET ROLE sp_author;
--> SET
DO 'BEGIN END';
--> DO
CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN END';
--> CREATE PROCEDURE
CREATE DATABASE sp_database TABLESPACE pg_default;
--> CREATE DATABASE
DROP DATABASE sp_database;
--> DROP DATABASE
SELECT pg_tablespace_size('pg_global') >= 0;
--> ?column?
--> t
GRANT USAGE ON LANGUAGE plpgsql TO sp_friend;
--> GRANT
GRANT CREATE ON TABLESPACE pg_default TO sp_friend;
--> GRANT
RESET ROLE;
--> RESET
ALTER ROLE sp_friend RENAME TO sp_other;
--> ALTER ROLE
SELECT lanname, lanacl FROM pg_language UNION ALL SELECT spcname, spcacl FROM pg_tablespace ORDER BY 1;
--> lanname | lanacl
--> c | NULL
--> internal | NULL
--> pg_default | {postgres=C/postgres,sp_author=C*/postgres,sp_other=C/sp_author}
--> pg_global | {postgres=C/postgres,sp_author=C*/postgres}
--> plpgsql | {postgres=U/postgres,sp_author=U*/postgres,sp_other=U/sp_author}
--> sql | {postgres=U/postgres}
SELECT dbid = 0, pg_describe_object(classid, objid, 0), deptype FROM pg_shdepend
WHERE refobjid = 'sp_other'::regrole ORDER BY 2;
--> ?column? | pg_describe_object | deptype
--> f | language plpgsql | a
--> t | tablespace pg_default | a
REVOKE USAGE ON LANGUAGE plpgsql FROM sp_author;
--> ERROR 2BP01: dependent privileges exist
--> HINT: Use CASCADE to revoke them too.
REVOKE CREATE ON TABLESPACE pg_default FROM sp_author CASCADE;
--> REVOKE
DROP ROLE sp_other;
--> ERROR 2BP01: role "sp_other" cannot be dropped because some objects depend on it
--> DETAIL: privileges for language plpgsql
DROP OWNED BY sp_author;
--> DROP OWNED
SELECT lanname, lanacl FROM pg_language UNION ALL SELECT spcname, spcacl FROM pg_tablespace ORDER BY 1;
--> lanname | lanacl
--> c | NULL
--> internal | NULL
--> pg_default | {postgres=C/postgres}
--> pg_global | {postgres=C/postgres}
--> plpgsql | {postgres=U/postgres}
--> sql | {postgres=U/postgres}
DROP ROLE sp_author, sp_other;
--> DROP ROLE
