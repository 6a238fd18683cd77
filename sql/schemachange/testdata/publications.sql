-- Publications: their definitions, catalogs, dependencies and privileges.
SET client_min_messages = error;
--> SET
CREATE TABLE a (id int PRIMARY KEY, n int, note text, twice int GENERATED ALWAYS AS (n * 2) STORED);
--> CREATE TABLE
CREATE TABLE keyless (n int);
--> CREATE TABLE
CREATE TABLE child () INHERITS (keyless);
--> CREATE TABLE
CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id);
--> CREATE TABLE
CREATE TABLE part PARTITION OF parted DEFAULT;
--> CREATE TABLE
CREATE SCHEMA other;
--> CREATE SCHEMA
CREATE TABLE other.b (id int PRIMARY KEY);
--> CREATE TABLE
CREATE VIEW v AS SELECT 1;
--> CREATE VIEW
CREATE UNLOGGED TABLE unlogged (id int);
--> CREATE TABLE
CREATE PUBLICATION listed FOR TABLE a (id, n) WHERE (id > 1), keyless, parted;
--> CREATE PUBLICATION
CREATE PUBLICATION schemas FOR TABLES IN SCHEMA other, TABLE parted WITH (publish = 'insert', publish_via_partition_root);
--> CREATE PUBLICATION
CREATE PUBLICATION everything FOR ALL TABLES WITH (publish = 'insert, truncate');
--> CREATE PUBLICATION
COMMENT ON PUBLICATION listed IS 'some tables';
--> COMMENT
SELECT pubname, puballtables, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot,
    obj_description(oid, 'pg_publication') FROM pg_publication ORDER BY 1;
--> pubname | puballtables | pubinsert | pubupdate | pubdelete | pubtruncate | pubviaroot | obj_description
--> everything | t | t | f | f | t | f | NULL
--> listed | f | t | t | t | t | f | some tables
--> schemas | f | t | f | f | f | t | NULL
SELECT * FROM pg_publication_tables ORDER BY 1, 2, 3;
--> pubname | schemaname | tablename | attnames | rowfilter
--> everything | other | b | {id} | NULL
--> everything | public | a | {id,n,note} | NULL
--> everything | public | child | {n} | NULL
--> everything | public | keyless | {n} | NULL
--> everything | public | part | {id} | NULL
--> listed | public | a | {id,n} | (id > 1)
--> listed | public | child | {n} | NULL
--> listed | public | keyless | {n} | NULL
--> listed | public | part | {id} | NULL
--> schemas | other | b | {id} | NULL
--> schemas | public | parted | {id} | NULL
SELECT prrelid::regclass::text, prattrs, pg_get_expr(prqual, prrelid) FROM pg_publication_rel ORDER BY 1;
--> prrelid | prattrs | pg_get_expr
--> a | 1 2 | (id > 1)
--> child | NULL | NULL
--> keyless | NULL | NULL
--> parted | NULL | NULL
--> parted | NULL | NULL
SELECT pnnspid::regnamespace FROM pg_publication_namespace;
--> pnnspid
--> other
SELECT pg_relation_is_publishable('a'), pg_relation_is_publishable('v'), pg_get_replica_identity_index('a');
--> pg_relation_is_publishable | pg_relation_is_publishable | pg_get_replica_identity_index
--> t | f | a_pkey
\d a
-->                                Table "public.a"
-->  Column |  Type   | Collation | Nullable |              Default
--> --------+---------+-----------+----------+------------------------------------
-->  id     | integer |           | not null |
-->  n      | integer |           |          |
-->  note   | text    |           |          |
-->  twice  | integer |           |          | generated always as (n * 2) stored
--> Indexes:
-->     "a_pkey" PRIMARY KEY, btree (id)
--> Publications:
-->     "everything"
-->     "listed" (id, n) WHERE (id > 1)
\dRp+ schemas
-->                             Publication schemas
-->   Owner   | All tables | Inserts | Updates | Deletes | Truncates | Via root
--> ----------+------------+---------+---------+---------+-----------+----------
-->  postgres | f          | t       | f       | f       | f         | t
--> Tables:
-->     "public.parted"
--> Tables from schemas:
-->     "other"
-- A subscriber must be able to find the rows.
UPDATE keyless SET n = 1;
--> ERROR 55000: cannot update table "keyless" because it does not have a replica identity and publishes updates
--> HINT: To enable updating the table, set REPLICA IDENTITY using ALTER TABLE.
DELETE FROM child;
--> ERROR 55000: cannot delete from table "child" because it does not have a replica identity and publishes deletes
--> HINT: To enable deleting from the table, set REPLICA IDENTITY using ALTER TABLE.
ALTER TABLE child REPLICA IDENTITY FULL;
--> ALTER TABLE
DELETE FROM child;
--> DELETE 0
ALTER PUBLICATION listed SET TABLE a (n);
--> ALTER PUBLICATION
UPDATE a SET n = 1;
--> ERROR 42P10: cannot update table "a"
--> DETAIL: Column list used by the publication does not cover the replica identity.
INSERT INTO a VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2;
--> ERROR 42P10: cannot update table "a"
--> DETAIL: Column list used by the publication does not cover the replica identity.
DELETE FROM keyless;
--> DELETE 0
-- Dependencies
ALTER PUBLICATION listed SET TABLE a WHERE (n > 1);
--> ALTER PUBLICATION
ALTER TABLE a RENAME n TO m;
--> ALTER TABLE
SELECT rowfilter FROM pg_publication_tables WHERE pubname = 'listed';
--> rowfilter
--> (m > 1)
ALTER PUBLICATION listed SET TABLE a (id, note);
--> ALTER PUBLICATION
ALTER TABLE a DROP note;
--> ERROR 2BP01: cannot drop column note of table a because other objects depend on it
--> DETAIL: publication of table a in publication listed depends on column note of table a
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE a DROP note CASCADE;
--> ALTER TABLE
DROP SCHEMA other CASCADE;
--> DROP SCHEMA
SELECT * FROM pg_publication_tables WHERE pubname <> 'everything';
--> pubname | schemaname | tablename | attnames | rowfilter
--> schemas | public | parted | {id} | NULL
-- Errors
CREATE PUBLICATION listed;
--> ERROR 42710: publication "listed" already exists
CREATE PUBLICATION bad FOR TABLE v;
--> ERROR 22023: cannot add relation "v" to publication
--> DETAIL: This operation is not supported for views.
CREATE PUBLICATION bad FOR TABLE unlogged;
--> ERROR 22023: cannot add relation "unlogged" to publication
--> DETAIL: This operation is not supported for unlogged tables.
CREATE PUBLICATION bad FOR TABLE a (twice);
--> ERROR 42P10: cannot use generated column "twice" in publication column list
CREATE PUBLICATION bad FOR TABLE a (id, id);
--> ERROR 42710: duplicate column "id" in publication column list
CREATE PUBLICATION bad FOR TABLE a WHERE (id > 1), a;
--> ERROR 42710: conflicting or redundant WHERE clauses for table "a"
CREATE PUBLICATION bad FOR TABLE parted WHERE (id > 1);
--> ERROR 22023: cannot use publication WHERE clause for relation "parted"
--> DETAIL: WHERE clause cannot be used for a partitioned table when publish_via_partition_root is false.
CREATE PUBLICATION bad WITH (publish = 'select');
--> ERROR 42601: unrecognized value for publication option "publish": "select"
CREATE PUBLICATION bad WITH (colour = 'red');
--> ERROR 42601: unrecognized publication parameter: "colour"
ALTER PUBLICATION everything ADD TABLE a;
--> ERROR 55000: publication "everything" is defined as FOR ALL TABLES
--> DETAIL: Tables cannot be added to or dropped from FOR ALL TABLES publications.
ALTER PUBLICATION schemas ADD TABLE parted;
--> ERROR 42710: relation "parted" is already member of publication "schemas"
ALTER PUBLICATION schemas DROP TABLE a;
--> ERROR 42704: relation "a" is not part of the publication
BEGIN;
--> BEGIN
DROP PUBLICATION schemas, everything;
--> DROP PUBLICATION
ROLLBACK;
--> ROLLBACK
-- Privileges
CREATE ROLE publication_owner;
--> CREATE ROLE
SET ROLE publication_owner;
--> SET
ALTER PUBLICATION listed RENAME TO mine;
--> ERROR 42501: must be owner of publication listed
RESET ROLE;
--> RESET
ALTER PUBLICATION listed OWNER TO publication_owner;
--> ALTER PUBLICATION
SET ROLE publication_owner;
--> SET
ALTER PUBLICATION listed RENAME TO mine;
--> ALTER PUBLICATION
ALTER PUBLICATION mine ADD TABLE a;
--> ERROR 42501: must be owner of table a
ALTER PUBLICATION mine ADD TABLES IN SCHEMA public;
--> ERROR 42501: must be superuser to add or set schemas
RESET ROLE;
--> RESET
DROP ROLE publication_owner;
--> ERROR 2BP01: role "publication_owner" cannot be dropped because some objects depend on it
--> DETAIL: owner of publication mine
DROP OWNED BY publication_owner;
--> DROP OWNED
DROP ROLE publication_owner;
--> DROP ROLE
DROP PUBLICATION IF EXISTS mine, schemas;
--> DROP PUBLICATION
SELECT pubname, (SELECT count(*) FROM pg_publication_rel) FROM pg_publication;
--> pubname | count
--> everything | 0
