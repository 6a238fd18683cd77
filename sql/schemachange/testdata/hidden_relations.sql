-- Indexes and tables share a namespace, so each hides the other in a later schema of the search path.
\set VERBOSITY sqlstate
CREATE SCHEMA later;
--> CREATE SCHEMA
CREATE TABLE t (i int);
--> CREATE TABLE
CREATE INDEX x ON t (i);
--> CREATE INDEX
CREATE TABLE later.x (i int);
--> CREATE TABLE
CREATE INDEX t ON later.x (i);
--> CREATE INDEX
SET search_path = public, later;
--> SET
SELECT 'x'::regclass = 'public.x'::regclass, 'later.x'::regclass, 'later.t'::regclass;
--> ?column? | regclass | regclass
--> t | later.x | later.t
COMMENT ON INDEX x IS 'found';
--> COMMENT
TABLE x;
--> ERROR 42809
DROP TABLE x;
--> ERROR 42809
DROP INDEX t;
--> ERROR 42809
DROP INDEX x;
--> DROP INDEX
TABLE x;
--> i
