-- Publications: their definitions, catalogs, dependencies and privileges.
SET client_min_messages = error;
CREATE TABLE a (id int PRIMARY KEY, n int, note text, twice int GENERATED ALWAYS AS (n * 2) STORED);
CREATE TABLE keyless (n int);
CREATE TABLE child () INHERITS (keyless);
CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE part PARTITION OF parted DEFAULT;
CREATE SCHEMA other;
CREATE TABLE other.b (id int PRIMARY KEY);
CREATE VIEW v AS SELECT 1;
CREATE UNLOGGED TABLE unlogged (id int);
CREATE PUBLICATION listed FOR TABLE a (id, n) WHERE (id > 1), keyless, parted;
CREATE PUBLICATION schemas FOR TABLES IN SCHEMA other, TABLE parted WITH (publish = 'insert', publish_via_partition_root);
CREATE PUBLICATION everything FOR ALL TABLES WITH (publish = 'insert, truncate');
COMMENT ON PUBLICATION listed IS 'some tables';
SELECT pubname, puballtables, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot,
    obj_description(oid, 'pg_publication') FROM pg_publication ORDER BY 1;
SELECT * FROM pg_publication_tables ORDER BY 1, 2, 3;
SELECT prrelid::regclass::text, prattrs, pg_get_expr(prqual, prrelid) FROM pg_publication_rel ORDER BY 1;
SELECT pnnspid::regnamespace FROM pg_publication_namespace;
SELECT pg_relation_is_publishable('a'), pg_relation_is_publishable('v'), pg_get_replica_identity_index('a');
\d a
\dRp+ schemas
-- A subscriber must be able to find the rows.
UPDATE keyless SET n = 1;
DELETE FROM child;
ALTER TABLE child REPLICA IDENTITY FULL;
DELETE FROM child;
ALTER PUBLICATION listed SET TABLE a (n);
UPDATE a SET n = 1;
INSERT INTO a VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2;
DELETE FROM keyless;
-- Dependencies
ALTER PUBLICATION listed SET TABLE a WHERE (n > 1);
ALTER TABLE a RENAME n TO m;
SELECT rowfilter FROM pg_publication_tables WHERE pubname = 'listed';
ALTER PUBLICATION listed SET TABLE a (id, note);
ALTER TABLE a DROP note;
ALTER TABLE a DROP note CASCADE;
DROP SCHEMA other CASCADE;
SELECT * FROM pg_publication_tables WHERE pubname <> 'everything';
-- Errors
CREATE PUBLICATION listed;
CREATE PUBLICATION bad FOR TABLE v;
CREATE PUBLICATION bad FOR TABLE unlogged;
CREATE PUBLICATION bad FOR TABLE a (twice);
CREATE PUBLICATION bad FOR TABLE a (id, id);
CREATE PUBLICATION bad FOR TABLE a WHERE (id > 1), a;
CREATE PUBLICATION bad FOR TABLE parted WHERE (id > 1);
CREATE PUBLICATION bad WITH (publish = 'select');
CREATE PUBLICATION bad WITH (colour = 'red');
ALTER PUBLICATION everything ADD TABLE a;
ALTER PUBLICATION schemas ADD TABLE parted;
ALTER PUBLICATION schemas DROP TABLE a;
BEGIN;
DROP PUBLICATION schemas, everything;
ROLLBACK;
-- Privileges
CREATE ROLE publication_owner;
SET ROLE publication_owner;
ALTER PUBLICATION listed RENAME TO mine;
RESET ROLE;
ALTER PUBLICATION listed OWNER TO publication_owner;
SET ROLE publication_owner;
ALTER PUBLICATION listed RENAME TO mine;
ALTER PUBLICATION mine ADD TABLE a;
ALTER PUBLICATION mine ADD TABLES IN SCHEMA public;
RESET ROLE;
DROP ROLE publication_owner;
DROP OWNED BY publication_owner;
DROP ROLE publication_owner;
DROP PUBLICATION IF EXISTS mine, schemas;
SELECT pubname, (SELECT count(*) FROM pg_publication_rel) FROM pg_publication;
