-- Large objects: their data, descriptors, privileges and owners.
SELECT lo_create(1001), lo_from_bytea(1002, 'hello');
--> lo_create | lo_from_bytea
--> 1001 | 1002
SELECT lo_create(1001);
--> ERROR 23505: duplicate key value violates unique constraint "pg_largeobject_metadata_oid_index"
--> DETAIL: Key (oid)=(1001) already exists.
SELECT lo_put(1001, 5000, 'end');
--> lo_put
--> ""
SELECT length(lo_get(1001)), lo_get(1001, 4998, 100), lo_get(1001, 9000, 1);
--> length | lo_get | lo_get
--> 5003 | \x0000656e64 | \x
SELECT lo_put(1001, 2046, 'across');
--> lo_put
--> ""
SELECT lo_get(1001, 2044, 10);
--> lo_get
--> \x00006163726f73730000
SELECT loid, pageno, length(data) FROM pg_largeobject ORDER BY 1, 2;
--> loid | pageno | length
--> 1001 | 0 | 2048
--> 1001 | 1 | 4
--> 1001 | 2 | 907
--> 1002 | 0 | 5
SELECT lo_get(1001, 0, -1);
--> ERROR 22023: requested length cannot be negative
SELECT lo_get(1001, -1, 1);
--> ERROR 22023: invalid large object seek target: -1
SELECT lo_get(999);
--> ERROR 42704: large object 999 does not exist
SELECT lo_unlink(999);
--> ERROR 42704: large object 999 does not exist
SELECT lo_from_bytea(1003, repeat('x', 3000000)::bytea);
--> lo_from_bytea
--> 1003
SELECT length(lo_get(1003)), lo_unlink(1003);
--> length | lo_unlink
--> 3000000 | 1

BEGIN;
--> BEGIN
SELECT lo_open(1002, x'60000'::int), lo_open(1002, x'40000'::int);
--> lo_open | lo_open
--> 0 | 1
SELECT lo_lseek(0, -2, 2), loread(0, 10), lowrite(0, ' world'), lo_tell(0), loread(1, 4), loread(1, -1);
--> lo_lseek | loread | lowrite | lo_tell | loread | loread
--> 3 | \x6c6f | 6 | 11 | \x68656c6c | \x
SAVEPOINT a;
--> SAVEPOINT
SELECT lo_open(1001, x'40000'::int), lo_truncate(0, 2), lo_lseek(0, 1, 0);
--> lo_open | lo_truncate | lo_lseek
--> 2 | 0 | 1
SELECT lo_get(1002);
--> lo_get
--> \x6865
ROLLBACK TO a;
--> ROLLBACK
SELECT lo_tell(0), lo_get(1002);
--> lo_tell | lo_get
--> 1 | \x68656c6c6f20776f726c64
SELECT lo_tell(2);
--> ERROR 42704: invalid large-object descriptor: 2
ROLLBACK TO a;
--> ROLLBACK
SELECT lowrite(1, 'x');
--> ERROR 55000: large object descriptor 1 was not opened for writing
ROLLBACK TO a;
--> ROLLBACK
SELECT lo_truncate64(0, 5000000000), lo_lseek64(0, 0, 2);
--> lo_truncate64 | lo_lseek64
--> 0 | 5000000000
SELECT lo_get(1002, 4999999998, 5);
--> lo_get
--> \x0000
SELECT lo_tell(0);
--> ERROR 22003: lo_tell result out of range for large-object descriptor 0
ROLLBACK TO a;
--> ROLLBACK
SELECT lo_lseek(0, 0, 7);
--> ERROR 22023: invalid whence setting: 7
ROLLBACK TO a;
--> ROLLBACK
SELECT lo_truncate(0, 4097), lo_lseek(0, 0, 2), lo_truncate(0, 8), lo_close(1), lo_open(1001, x'40000'::int);
--> lo_truncate | lo_lseek | lo_truncate | lo_close | lo_open
--> 0 | 4097 | 0 | 0 | 1
COMMIT;
--> COMMIT
SELECT lo_tell(0);
--> ERROR 42704: invalid large-object descriptor: 0
SELECT lo_get(1002);
--> lo_get
--> \x68656c6c6f20776f
BEGIN;
--> BEGIN
SELECT lo_unlink(1002);
--> lo_unlink
--> 1
ROLLBACK;
--> ROLLBACK
BEGIN READ ONLY;
--> BEGIN
SELECT lo_get(1002);
--> lo_get
--> \x68656c6c6f20776f
ROLLBACK;
--> ROLLBACK
CREATE TABLE files (id int, content oid);
--> CREATE TABLE
INSERT INTO files SELECT g, lo_from_bytea(0, g::text::bytea) FROM generate_series(1, 5) g;
--> INSERT 0 5
SELECT id, lo_get(content) FROM files ORDER BY id;
--> id | lo_get
--> 1 | \x31
--> 2 | \x32
--> 3 | \x33
--> 4 | \x34
--> 5 | \x35
SELECT sum(lo_unlink(content)) FROM files;
--> sum
--> 5

CREATE ROLE lo_owner;
--> CREATE ROLE
CREATE ROLE lo_reader;
--> CREATE ROLE
ALTER LARGE OBJECT 1002 OWNER TO lo_owner;
--> ALTER LARGE OBJECT
ALTER LARGE OBJECT 999 OWNER TO lo_owner;
--> ERROR 42704: large object 999 does not exist
GRANT INSERT ON LARGE OBJECT 1002 TO lo_reader;
--> ERROR 0LP01: invalid privilege type INSERT for large object
SET ROLE lo_reader;
--> SET
SELECT lo_get(1002);
--> ERROR 42501: permission denied for large object 1002
SELECT count(*) FROM pg_largeobject;
--> ERROR 42501: permission denied for table pg_largeobject
SET ROLE lo_owner;
--> SET
GRANT SELECT ON LARGE OBJECT 1002 TO lo_reader;
--> GRANT
ALTER LARGE OBJECT 1002 OWNER TO lo_reader;
--> ERROR 42501: must be able to SET ROLE "lo_reader"
SET ROLE lo_reader;
--> SET
SELECT lo_get(1002);
--> lo_get
--> \x68656c6c6f20776f
SELECT lo_put(1002, 0, 'x');
--> ERROR 42501: permission denied for large object 1002
SELECT lo_unlink(1002);
--> ERROR 42501: must be owner of large object 1002
ALTER LARGE OBJECT 1002 OWNER TO lo_reader;
--> ERROR 42501: must be owner of large object 1002
RESET ROLE;
--> RESET
COMMENT ON LARGE OBJECT 999 IS 'missing';
--> ERROR 42704: large object 999 does not exist
SET ROLE lo_reader;
--> SET
COMMENT ON LARGE OBJECT 1002 IS 'not mine';
--> ERROR 42501: must be owner of large object 1002
SET ROLE lo_owner;
--> SET
COMMENT ON LARGE OBJECT 1002 IS 'mine';
--> COMMENT
RESET ROLE;
--> RESET
SELECT obj_description(1002, 'pg_largeobject'), pg_describe_object('pg_largeobject'::regclass, 1002, 0);
--> obj_description | pg_describe_object
--> mine | large object 1002
UPDATE pg_description SET description = 'changed' WHERE classoid = 'pg_largeobject'::regclass;
--> UPDATE 1
SELECT * FROM pg_description WHERE objoid IN (1002, 1002, 4000000001);
--> objoid | classoid | objsubid | description
--> 1002 | 2613 | 0 | changed
ALTER ROLE lo_reader RENAME TO lo_renamed;
--> ALTER ROLE
SELECT oid, lomowner::regrole, lomacl FROM pg_largeobject_metadata WHERE oid = 1002;
--> oid | lomowner | lomacl
--> 1002 | lo_owner | {lo_owner=rw/lo_owner,lo_renamed=r/lo_owner}
DROP ROLE lo_renamed;
--> ERROR 2BP01: role "lo_renamed" cannot be dropped because some objects depend on it
--> DETAIL: privileges for large object 1002
DROP ROLE lo_owner;
--> ERROR 2BP01: role "lo_owner" cannot be dropped because some objects depend on it
--> DETAIL: owner of large object 1002
DROP OWNED BY lo_renamed;
--> DROP OWNED
REASSIGN OWNED BY lo_owner TO lo_renamed;
--> REASSIGN OWNED
SELECT oid, lomowner::regrole, lomacl FROM pg_largeobject_metadata WHERE oid = 1002;
--> oid | lomowner | lomacl
--> 1002 | lo_renamed | {lo_renamed=rw/lo_renamed}
DROP OWNED BY lo_renamed;
--> DROP OWNED
DROP ROLE lo_owner, lo_renamed;
--> DROP ROLE
SELECT oid FROM pg_largeobject_metadata;
--> oid
--> 1001
SELECT DISTINCT loid FROM pg_largeobject;
--> loid
--> 1001
SELECT * FROM pg_description WHERE classoid = 'pg_largeobject'::regclass;
--> objoid | classoid | objsubid | description

-- A descriptor for reading sees what its statement sees, and so not the statement's own writes.
SELECT lo_from_bytea(424242, 'x');
--> lo_from_bytea
--> 424242
SELECT lo_put(424242, 0, 'yy'), lo_get(424242);
--> lo_put | lo_get
--> "" | \x78
SELECT lo_get(lo_from_bytea(424243, 'x'));
--> ERROR 42704: large object 424243 does not exist
CREATE FUNCTION put_then_get() RETURNS bytea LANGUAGE plpgsql AS $$
BEGIN
    PERFORM lo_put(424242, 0, 'zzz');
    RETURN lo_get(424242);
END $$;
--> CREATE FUNCTION
CREATE FUNCTION stable_get() RETURNS bytea STABLE LANGUAGE plpgsql AS 'BEGIN RETURN lo_get(424242); END';
--> CREATE FUNCTION
SELECT put_then_get(), lo_get(424242), stable_get();
--> put_then_get | lo_get | stable_get
--> \x7a7a7a | \x7979 | \x7979
DO $$ DECLARE o oid := lo_from_bytea(0, 'new'); BEGIN RAISE NOTICE '%', lo_get(o); PERFORM lo_unlink(o); END $$;
--> NOTICE: \x6e6577
--> DO
SELECT lo_unlink(424242), lo_get(424242);
--> lo_unlink | lo_get
--> 1 | \x7a7a7a
