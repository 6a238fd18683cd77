CREATE TABLE c3 (q int);
--> CREATE TABLE
DROP TABLE c3;
--> DROP TABLE
CREATE TABLE c1 (a int PRIMARY KEY, b text NOT NULL UNIQUE, c int CHECK (c > 0), d numeric(8,2) DEFAULT 0.5, e timestamptz DEFAULT now(), f int[] DEFAULT '{}', g boolean DEFAULT false, h varchar(20) DEFAULT 'x'::varchar, CONSTRAINT named CHECK (a < 100 AND c <> a));
--> CREATE TABLE
\d c1
-->                                  Table "public.c1"
-->  Column |           Type           | Collation | Nullable |        Default
--> --------+--------------------------+-----------+----------+------------------------
-->  a      | integer                  |           | not null |
-->  b      | text                     |           | not null |
-->  c      | integer                  |           |          |
-->  d      | numeric(8,2)             |           |          | 0.5
-->  e      | timestamp with time zone |           |          | now()
-->  f      | integer[]                |           |          | '{}'::integer[]
-->  g      | boolean                  |           |          | false
-->  h      | character varying(20)    |           |          | 'x'::character varying
--> Indexes:
-->     "c1_pkey" PRIMARY KEY, btree (a)
-->     "c1_b_key" UNIQUE CONSTRAINT, btree (b)
--> Check constraints:
-->     "c1_c_check" CHECK (c > 0)
-->     "named" CHECK (a < 100 AND c <> a)
CREATE TABLE c1 (a int);
--> ERROR 42P07: relation "c1" already exists
CREATE TABLE IF NOT EXISTS c1 (a int);
--> NOTICE: relation "c1" already exists, skipping
--> CREATE TABLE
CREATE TABLE c2 (a int, a int);
--> ERROR 42701: column "a" specified more than once
CREATE TABLE c2 (a int PRIMARY KEY, b int PRIMARY KEY);
--> ERROR 42P16 at 43: multiple primary keys for table "c2" are not allowed
CREATE TABLE c2 (a int, PRIMARY KEY (b));
--> ERROR 42703 at 25: column "b" named in key does not exist
CREATE TABLE c2 (a int, UNIQUE (a, a));
--> ERROR 42701 at 25: column "a" appears twice in unique constraint
CREATE TABLE c2 (a int, CHECK (b > 1));
--> ERROR 42703 at 32: column "b" does not exist
CREATE TABLE c2 (a int CHECK (a));
--> ERROR 42804 at 31: argument of CHECK must be type boolean, not type integer
CREATE TABLE c2 (a int CHECK (sum(a) > 1));
--> ERROR 42803 at 31: aggregate functions are not allowed in check constraints
CREATE TABLE c2 (a int DEFAULT b);
--> ERROR 0A000 at 32: cannot use column reference in DEFAULT expression
CREATE TABLE c2 (a int DEFAULT 'x');
--> ERROR 22P02 at 32: invalid input syntax for type integer: "x"
CREATE TABLE c2 (a int DEFAULT 1 DEFAULT 2);
--> ERROR 42601 at 34: multiple default values specified for column "a" of table "c2"
CREATE TABLE c2 (a int NOT NULL NULL);
--> ERROR 42601 at 33: conflicting NULL/NOT NULL declarations for column "a" of table "c2"
CREATE TABLE c2 (a int REFERENCES nosuch);
--> ERROR 42P01: relation "nosuch" does not exist
CREATE TABLE c2 (a int REFERENCES c1 (c));
--> ERROR 42830: there is no unique constraint matching given keys for referenced table "c1"
CREATE TABLE c2 (a text REFERENCES c1);
--> ERROR 42804: foreign key constraint "c2_a_fkey" cannot be implemented
--> DETAIL: Key columns "a" and "a" are of incompatible types: text and integer.
CREATE TABLE c2 (a int REFERENCES c1 (nosuch));
--> ERROR 42703: column "nosuch" referenced in foreign key constraint does not exist
CREATE TABLE c2 (a int, b int, FOREIGN KEY (a, b) REFERENCES c1);
--> ERROR 42830: number of referencing and referenced columns for foreign key disagree
CREATE TABLE nosuch.c2 (a int);
--> ERROR 3F000 at 14: schema "nosuch" does not exist
CREATE TABLE c2 ();
--> CREATE TABLE
CREATE TABLE c3 (a int REFERENCES c1 ON DELETE CASCADE ON UPDATE SET NULL, b text REFERENCES c1 (b), CONSTRAINT fk FOREIGN KEY (a) REFERENCES c1 (a) ON DELETE SET DEFAULT);
--> CREATE TABLE
\d c2
-->                Table "public.c2"
-->  Column | Type | Collation | Nullable | Default
--> --------+------+-----------+----------+---------
INSERT INTO c2 DEFAULT VALUES;
--> INSERT 0 1
SELECT * FROM c2;
-->
-->
\d c3
-->                  Table "public.c3"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           |          |
-->  b      | text    |           |          |
--> Foreign-key constraints:
-->     "c3_a_fkey" FOREIGN KEY (a) REFERENCES c1(a) ON UPDATE SET NULL ON DELETE CASCADE
-->     "c3_b_fkey" FOREIGN KEY (b) REFERENCES c1(b)
-->     "fk" FOREIGN KEY (a) REFERENCES c1(a) ON DELETE SET DEFAULT
\d c1
-->                                  Table "public.c1"
-->  Column |           Type           | Collation | Nullable |        Default
--> --------+--------------------------+-----------+----------+------------------------
-->  a      | integer                  |           | not null |
-->  b      | text                     |           | not null |
-->  c      | integer                  |           |          |
-->  d      | numeric(8,2)             |           |          | 0.5
-->  e      | timestamp with time zone |           |          | now()
-->  f      | integer[]                |           |          | '{}'::integer[]
-->  g      | boolean                  |           |          | false
-->  h      | character varying(20)    |           |          | 'x'::character varying
--> Indexes:
-->     "c1_pkey" PRIMARY KEY, btree (a)
-->     "c1_b_key" UNIQUE CONSTRAINT, btree (b)
--> Check constraints:
-->     "c1_c_check" CHECK (c > 0)
-->     "named" CHECK (a < 100 AND c <> a)
--> Referenced by:
-->     TABLE "c3" CONSTRAINT "c3_a_fkey" FOREIGN KEY (a) REFERENCES c1(a) ON UPDATE SET NULL ON DELETE CASCADE
-->     TABLE "c3" CONSTRAINT "c3_b_fkey" FOREIGN KEY (b) REFERENCES c1(b)
-->     TABLE "c3" CONSTRAINT "fk" FOREIGN KEY (a) REFERENCES c1(a) ON DELETE SET DEFAULT
DROP TABLE c1;
--> ERROR 2BP01: cannot drop table c1 because other objects depend on it
--> DETAIL: constraint c3_a_fkey on table c3 depends on table c1
--> constraint c3_b_fkey on table c3 depends on table c1
--> constraint fk on table c3 depends on table c1
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE nosuch;
--> ERROR 42P01: table "nosuch" does not exist
DROP TABLE IF EXISTS nosuch;
--> NOTICE: table "nosuch" does not exist, skipping
--> DROP TABLE
DROP TABLE IF EXISTS nosuch.t;
--> NOTICE: schema "nosuch" does not exist, skipping
--> DROP TABLE
DROP VIEW c1;
--> ERROR 42809: "c1" is not a view
--> HINT: Use DROP TABLE to remove a table.
DROP INDEX c1;
--> ERROR 42809: "c1" is not an index
--> HINT: Use DROP TABLE to remove a table.
DROP SEQUENCE c1;
--> ERROR 42809: "c1" is not a sequence
--> HINT: Use DROP TABLE to remove a table.
DROP TABLE c1 CASCADE;
--> NOTICE: drop cascades to 3 other objects
--> DETAIL: drop cascades to constraint c3_a_fkey on table c3
--> drop cascades to constraint c3_b_fkey on table c3
--> drop cascades to constraint fk on table c3
--> DROP TABLE
\d c3
-->                  Table "public.c3"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           |          |
-->  b      | text    |           |          |
CREATE TABLE like1 (LIKE c3 INCLUDING ALL, z int);
--> CREATE TABLE
\d like1
-->                Table "public.like1"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           |          |
-->  b      | text    |           |          |
-->  z      | integer |           |          |
CREATE TABLE like2 (LIKE nosuch);
--> ERROR 42P01 at 26: relation "nosuch" does not exist
CREATE TABLE cta AS SELECT 1 AS x, 'a' AS y, 1.5::numeric(4,2) AS z;
--> SELECT 1
\d cta
-->                    Table "public.cta"
-->  Column |     Type     | Collation | Nullable | Default
--> --------+--------------+-----------+----------+---------
-->  x      | integer      |           |          |
-->  y      | text         |           |          |
-->  z      | numeric(4,2) |           |          |
CREATE TABLE ctb (p, q) AS SELECT 1, 2 WITH NO DATA;
--> CREATE TABLE AS
SELECT * FROM ctb;
--> p | q
CREATE TABLE ctc (p, q, r) AS SELECT 1, 2;
--> ERROR 42601: too many column names were specified
CREATE TABLE ctd AS SELECT 1, 2;
--> ERROR 42701: column "?column?" specified more than once
CREATE TABLE ctd AS SELECT 1;
--> SELECT 1
\d ctd
-->                  Table "public.ctd"
-->   Column  |  Type   | Collation | Nullable | Default
--> ----------+---------+-----------+----------+---------
-->  ?column? | integer |           |          |
CREATE TABLE IF NOT EXISTS ctd AS SELECT 1;
--> NOTICE: relation "ctd" already exists, skipping
--> CREATE TABLE AS
CREATE TABLE cte AS SELECT NULL AS n;
--> SELECT 1
\d cte
-->                Table "public.cte"
-->  Column | Type | Collation | Nullable | Default
--> --------+------+-----------+----------+---------
-->  n      | text |           |          |
CREATE INDEX ON cta (x);
--> CREATE INDEX
CREATE INDEX cta_x_idx ON cta (y);
--> ERROR 42P07: relation "cta_x_idx" already exists
CREATE INDEX IF NOT EXISTS cta_x_idx ON cta (y);
--> NOTICE: relation "cta_x_idx" already exists, skipping
--> CREATE INDEX
CREATE INDEX cta_inc ON cta (x) INCLUDE (z);
--> CREATE INDEX
CREATE INDEX cta_bad ON cta (nosuch);
--> ERROR 42703: column "nosuch" does not exist
CREATE INDEX cta_bad ON nosuch (x);
--> ERROR 42P01: relation "nosuch" does not exist
CREATE INDEX cta_bad ON cta USING nosuch (x);
--> ERROR 42704: access method "nosuch" does not exist
\d cta
-->                    Table "public.cta"
-->  Column |     Type     | Collation | Nullable | Default
--> --------+--------------+-----------+----------+---------
-->  x      | integer      |           |          |
-->  y      | text         |           |          |
-->  z      | numeric(4,2) |           |          |
--> Indexes:
-->     "cta_inc" btree (x) INCLUDE (z)
-->     "cta_x_idx" btree (x)
\di
-->                List of relations
-->  Schema |   Name    | Type  |  Owner   | Table
--> --------+-----------+-------+----------+-------
-->  public | cta_inc   | index | postgres | cta
-->  public | cta_x_idx | index | postgres | cta
--> (2 rows)
INSERT INTO cta VALUES (1, 'b', 2);
--> INSERT 0 1
CREATE UNIQUE INDEX cta_u ON cta (x);
--> ERROR 23505: could not create unique index "cta_u"
--> DETAIL: Key (x)=(1) is duplicated.
DROP INDEX nosuch;
--> ERROR 42704: index "nosuch" does not exist
DROP INDEX IF EXISTS nosuch;
--> NOTICE: index "nosuch" does not exist, skipping
--> DROP INDEX
ALTER TABLE cta ADD COLUMN n int NOT NULL;
--> ERROR 23502: column "n" of relation "cta" contains null values
ALTER TABLE cta ADD COLUMN n int NOT NULL DEFAULT 3;
--> ALTER TABLE
ALTER TABLE cta ADD COLUMN n int;
--> ERROR 42701: column "n" of relation "cta" already exists
ALTER TABLE cta ADD COLUMN IF NOT EXISTS n int;
--> NOTICE: column "n" of relation "cta" already exists, skipping
--> ALTER TABLE
ALTER TABLE cta ADD x int;
--> ERROR 42701: column "x" of relation "cta" already exists
ALTER TABLE cta ADD s serial;
--> ALTER TABLE
ALTER TABLE cta ADD CHECK (x > 0);
--> ALTER TABLE
ALTER TABLE cta ADD CONSTRAINT pos CHECK (x > 1);
--> ERROR 23514: check constraint "pos" of relation "cta" is violated by some row
ALTER TABLE cta ADD CONSTRAINT pos CHECK (x > 1) NOT VALID;
--> ALTER TABLE
ALTER TABLE cta VALIDATE CONSTRAINT pos;
--> ERROR 23514: check constraint "pos" of relation "cta" is violated by some row
ALTER TABLE cta VALIDATE CONSTRAINT nosuch;
--> ERROR 42704: constraint "nosuch" of relation "cta" does not exist
ALTER TABLE cta ADD PRIMARY KEY (x);
--> ERROR 23505: could not create unique index "cta_pkey"
--> DETAIL: Key (x)=(1) is duplicated.
UPDATE cta SET x = s;
--> ERROR 23514: new row for relation "cta" violates check constraint "pos"
--> DETAIL: Failing row contains (1, a, 1.50, 3, 1).
ALTER TABLE cta ADD PRIMARY KEY (s);
--> ALTER TABLE
ALTER TABLE cta ADD UNIQUE (x, y);
--> ALTER TABLE
ALTER TABLE cta ALTER COLUMN y SET NOT NULL;
--> ALTER TABLE
UPDATE cta SET z = NULL WHERE s = 1;
--> ERROR 23514: new row for relation "cta" violates check constraint "pos"
--> DETAIL: Failing row contains (1, a, null, 3, 1).
ALTER TABLE cta ALTER COLUMN z SET NOT NULL;
--> ALTER TABLE
ALTER TABLE cta ALTER COLUMN y DROP NOT NULL;
--> ALTER TABLE
ALTER TABLE cta ALTER COLUMN s DROP NOT NULL;
--> ERROR 42P16: column "s" is in a primary key
ALTER TABLE cta ALTER COLUMN n DROP DEFAULT, ALTER COLUMN y SET DEFAULT 'why';
--> ALTER TABLE
ALTER TABLE cta ALTER COLUMN nosuch SET DEFAULT 1;
--> ERROR 42703: column "nosuch" of relation "cta" does not exist
ALTER TABLE cta ALTER COLUMN n TYPE bigint;
--> ALTER TABLE
ALTER TABLE cta ALTER COLUMN y TYPE int;
--> ERROR 42804: column "y" cannot be cast automatically to type integer
--> HINT: You might need to specify "USING y::integer".
ALTER TABLE cta ALTER COLUMN y TYPE int USING length(y);
--> ERROR 42804: default for column "y" cannot be cast automatically to type integer
ALTER TABLE cta RENAME COLUMN n TO m;
--> ALTER TABLE
ALTER TABLE cta RENAME COLUMN nosuch TO m;
--> ERROR 42703: column "nosuch" does not exist
ALTER TABLE cta RENAME COLUMN m TO x;
--> ERROR 42701: column "x" of relation "cta" already exists
ALTER TABLE cta RENAME CONSTRAINT pos TO positive;
--> ALTER TABLE
ALTER TABLE cta RENAME CONSTRAINT nosuch TO positive;
--> ERROR 42704: constraint "nosuch" for table "cta" does not exist
ALTER TABLE cta DROP CONSTRAINT nosuch;
--> ERROR 42704: constraint "nosuch" of relation "cta" does not exist
ALTER TABLE cta DROP CONSTRAINT IF EXISTS nosuch;
--> NOTICE: constraint "nosuch" of relation "cta" does not exist, skipping
--> ALTER TABLE
ALTER TABLE cta DROP CONSTRAINT positive;
--> ALTER TABLE
ALTER TABLE cta DROP COLUMN nosuch;
--> ERROR 42703: column "nosuch" of relation "cta" does not exist
ALTER TABLE cta DROP COLUMN IF EXISTS nosuch;
--> NOTICE: column "nosuch" of relation "cta" does not exist, skipping
--> ALTER TABLE
ALTER TABLE cta DROP COLUMN z;
--> ALTER TABLE
ALTER TABLE cta RENAME TO cta2;
--> ALTER TABLE
ALTER TABLE cta RENAME TO cta3;
--> ERROR 42P01: relation "cta" does not exist
ALTER TABLE cta2 RENAME TO ctd;
--> ERROR 42P07: relation "ctd" already exists
ALTER TABLE IF EXISTS nosuch ADD x int;
--> NOTICE: relation "nosuch" does not exist, skipping
--> ALTER TABLE
ALTER INDEX cta_x_idx RENAME TO cta2_x;
--> ALTER INDEX
\d cta2
-->                            Table "public.cta2"
-->  Column |  Type   | Collation | Nullable |            Default
--> --------+---------+-----------+----------+--------------------------------
-->  x      | integer |           |          |
-->  y      | text    |           |          | 'why'::text
-->  m      | bigint  |           | not null |
-->  s      | integer |           | not null | nextval('cta_s_seq'::regclass)
--> Indexes:
-->     "cta_pkey" PRIMARY KEY, btree (s)
-->     "cta2_x" btree (x)
-->     "cta_x_y_key" UNIQUE CONSTRAINT, btree (x, y)
--> Check constraints:
-->     "cta_x_check" CHECK (x > 0)
ALTER TABLE cta2 SET SCHEMA nosuch;
--> ERROR 3F000: schema "nosuch" does not exist
CREATE SCHEMA sc;
--> CREATE SCHEMA
CREATE SCHEMA sc;
--> ERROR 42P06: schema "sc" already exists
CREATE SCHEMA IF NOT EXISTS sc;
--> NOTICE: schema "sc" already exists, skipping
--> CREATE SCHEMA
CREATE SCHEMA pg_bad;
--> ERROR 42939: unacceptable schema name "pg_bad"
--> DETAIL: The prefix "pg_" is reserved for system schemas.
ALTER TABLE cta2 SET SCHEMA sc;
--> ALTER TABLE
\d sc.cta2
-->                                Table "sc.cta2"
-->  Column |  Type   | Collation | Nullable |              Default
--> --------+---------+-----------+----------+-----------------------------------
-->  x      | integer |           |          |
-->  y      | text    |           |          | 'why'::text
-->  m      | bigint  |           | not null |
-->  s      | integer |           | not null | nextval('sc.cta_s_seq'::regclass)
--> Indexes:
-->     "cta_pkey" PRIMARY KEY, btree (s)
-->     "cta2_x" btree (x)
-->     "cta_x_y_key" UNIQUE CONSTRAINT, btree (x, y)
--> Check constraints:
-->     "cta_x_check" CHECK (x > 0)
\dt
-->          List of relations
-->  Schema | Name  | Type  |  Owner
--> --------+-------+-------+----------
-->  public | c2    | table | postgres
-->  public | c3    | table | postgres
-->  public | ctb   | table | postgres
-->  public | ctd   | table | postgres
-->  public | cte   | table | postgres
-->  public | like1 | table | postgres
--> (6 rows)
\dt sc.*
-->         List of relations
-->  Schema | Name | Type  |  Owner
--> --------+------+-------+----------
-->  sc     | cta2 | table | postgres
--> (1 row)
\dn
-->       List of schemas
-->   Name  |       Owner
--> --------+-------------------
-->  public | pg_database_owner
-->  sc     | postgres
--> (2 rows)
DROP SCHEMA sc;
--> ERROR 2BP01: cannot drop schema sc because other objects depend on it
--> DETAIL: table sc.cta2 depends on schema sc
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP SCHEMA sc CASCADE;
--> NOTICE: drop cascades to table sc.cta2
--> DROP SCHEMA
DROP SCHEMA nosuch;
--> ERROR 3F000: schema "nosuch" does not exist
DROP SCHEMA IF EXISTS nosuch;
--> NOTICE: schema "nosuch" does not exist, skipping
--> DROP SCHEMA
CREATE SEQUENCE sq START 5 INCREMENT 2 MAXVALUE 9 CYCLE;
--> CREATE SEQUENCE
SELECT nextval('sq'), nextval('sq'), nextval('sq'), nextval('sq'), currval('sq'), lastval();
--> nextval | nextval | nextval | nextval | currval | lastval
--> 5 | 7 | 9 | 1 | 1 | 1
\d sq
-->                        Sequence "public.sq"
-->   Type  | Start | Minimum | Maximum | Increment | Cycles? | Cache
--> --------+-------+---------+---------+-----------+---------+-------
-->  bigint |     5 |       1 |       9 |         2 | yes     |     1
SELECT setval('sq', 7), setval('sq', 7, false), nextval('sq');
--> setval | setval | nextval
--> 7 | 7 | 7
SELECT setval('sq', 70);
--> ERROR 22003: setval: value 70 is out of bounds for sequence "sq" (1..9)
SELECT nextval('nosuch');
--> ERROR 42P01 at 16: relation "nosuch" does not exist
SELECT nextval('c2');
--> ERROR 42809: cannot open relation "c2"
--> DETAIL: This operation is not supported for tables.
SELECT currval('c1');
--> ERROR 42P01 at 16: relation "c1" does not exist
CREATE SEQUENCE sq2 INCREMENT 0;
--> ERROR 22023: INCREMENT must not be zero
CREATE SEQUENCE sq2 MINVALUE 5 MAXVALUE 4;
--> ERROR 22023: MINVALUE (5) must be less than MAXVALUE (4)
CREATE SEQUENCE sq2 START 0;
--> ERROR 22023: START value (0) cannot be less than MINVALUE (1)
CREATE SEQUENCE sq2 AS smallint;
--> CREATE SEQUENCE
\d sq2
-->                        Sequence "public.sq2"
-->    Type   | Start | Minimum | Maximum | Increment | Cycles? | Cache
--> ----------+-------+---------+---------+-----------+---------+-------
-->  smallint |     1 |       1 |   32767 |         1 | no      |     1
ALTER SEQUENCE sq2 INCREMENT -1;
--> ALTER SEQUENCE
ALTER SEQUENCE sq2 RESTART WITH 3 MAXVALUE 3 MINVALUE 2;
--> ERROR 22023: START value (1) cannot be less than MINVALUE (2)
SELECT nextval('sq2');
--> nextval
--> 1
SELECT nextval('sq2'), nextval('sq2');
--> ERROR 2200H: nextval: reached minimum value of sequence "sq2" (1)
DROP SEQUENCE sq, sq2, nosuch;
--> ERROR 42P01: sequence "nosuch" does not exist
DROP SEQUENCE sq, sq2;
--> DROP SEQUENCE
\ds
--> Did not find any relations.
CREATE TABLE ser (a serial PRIMARY KEY, b bigserial, c smallserial);
--> CREATE TABLE
\d ser
-->                             Table "public.ser"
-->  Column |   Type   | Collation | Nullable |            Default
--> --------+----------+-----------+----------+--------------------------------
-->  a      | integer  |           | not null | nextval('ser_a_seq'::regclass)
-->  b      | bigint   |           | not null | nextval('ser_b_seq'::regclass)
-->  c      | smallint |           | not null | nextval('ser_c_seq'::regclass)
--> Indexes:
-->     "ser_pkey" PRIMARY KEY, btree (a)
\d ser_a_seq
-->                      Sequence "public.ser_a_seq"
-->   Type   | Start | Minimum |  Maximum   | Increment | Cycles? | Cache
--> ---------+-------+---------+------------+-----------+---------+-------
-->  integer |     1 |       1 | 2147483647 |         1 | no      |     1
--> Owned by: public.ser.a
INSERT INTO ser DEFAULT VALUES RETURNING *;
--> a | b | c
--> 1 | 1 | 1
--> INSERT 0 1
SELECT pg_get_serial_sequence('ser', 'a');
--> pg_get_serial_sequence
--> public.ser_a_seq
DROP SEQUENCE ser_a_seq;
--> ERROR 2BP01: cannot drop sequence ser_a_seq because other objects depend on it
--> DETAIL: default value for column a of table ser depends on sequence ser_a_seq
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
CREATE VIEW v1 AS SELECT a, b AS bee FROM ser WHERE a > 0;
--> CREATE VIEW
CREATE VIEW v1 AS SELECT 1;
--> ERROR 42P07: relation "v1" already exists
CREATE OR REPLACE VIEW v1 AS SELECT a FROM ser;
--> ERROR 42P16: cannot drop columns from view
CREATE OR REPLACE VIEW v1 AS SELECT a, b AS bee, c FROM ser;
--> CREATE VIEW
CREATE OR REPLACE VIEW v1 AS SELECT a, b AS other, c FROM ser;
--> ERROR 42P16: cannot change name of view column "bee" to "other"
--> HINT: Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.
CREATE OR REPLACE VIEW v1 AS SELECT a::text, b AS bee, c FROM ser;
--> ERROR 42P16: cannot change data type of view column "a" from integer to text
CREATE VIEW v2 (x, y) AS SELECT a, bee FROM v1;
--> CREATE VIEW
CREATE VIEW v3 AS SELECT 1, 2;
--> ERROR 42701: column "?column?" specified more than once
CREATE VIEW v3 (a, b, c) AS SELECT 1, 2;
--> ERROR 42601: CREATE VIEW specifies more column names than columns
CREATE VIEW v3 AS SELECT nosuch;
--> ERROR 42703 at 26: column "nosuch" does not exist
\d v1
-->                   View "public.v1"
-->  Column |   Type   | Collation | Nullable | Default
--> --------+----------+-----------+----------+---------
-->  a      | integer  |           |          |
-->  bee    | bigint   |           |          |
-->  c      | smallint |           |          |
DROP TABLE ser;
--> ERROR 2BP01: cannot drop table ser because other objects depend on it
--> DETAIL: view v1 depends on table ser
--> view v2 depends on view v1
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP VIEW v1;
--> ERROR 2BP01: cannot drop view v1 because other objects depend on it
--> DETAIL: view v2 depends on view v1
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE ser DROP COLUMN b;
--> ERROR 2BP01: cannot drop column b of table ser because other objects depend on it
--> DETAIL: view v1 depends on column b of table ser
--> view v2 depends on view v1
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER VIEW v2 RENAME TO v22;
--> ALTER VIEW
DROP VIEW v1 CASCADE;
--> NOTICE: drop cascades to view v22
--> DROP VIEW
\dv
--> Did not find any relations.
ALTER TABLE ser ALTER b TYPE text;
--> ALTER TABLE
COMMENT ON TABLE ser IS 'a table';
--> COMMENT
COMMENT ON COLUMN ser.a IS 'a column';
--> COMMENT
COMMENT ON COLUMN ser.nosuch IS 'a column';
--> ERROR 42703: column "nosuch" of relation "ser" does not exist
COMMENT ON TABLE nosuch IS 'x';
--> ERROR 42P01: relation "nosuch" does not exist
SELECT obj_description('ser'::regclass), col_description('ser'::regclass, 1);
--> obj_description | col_description
--> a table | a column
\d+ ser
-->                                                        Table "public.ser"
-->  Column |   Type   | Collation | Nullable |            Default             | Storage  | Compression | Stats target | Description
--> --------+----------+-----------+----------+--------------------------------+----------+-------------+--------------+-------------
-->  a      | integer  |           | not null | nextval('ser_a_seq'::regclass) | plain    |             |              | a column
-->  b      | text     |           | not null | nextval('ser_b_seq'::regclass) | extended |             |              |
-->  c      | smallint |           | not null | nextval('ser_c_seq'::regclass) | plain    |             |              |
--> Indexes:
-->     "ser_pkey" PRIMARY KEY, btree (a)
--> Access method: heap
TRUNCATE ser;
--> TRUNCATE TABLE
TRUNCATE ser RESTART IDENTITY;
--> TRUNCATE TABLE
INSERT INTO ser DEFAULT VALUES RETURNING a;
--> a
--> 1
--> INSERT 0 1
TRUNCATE nosuch;
--> ERROR 42P01: relation "nosuch" does not exist
CREATE TABLE par (a int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE chi (a int REFERENCES par);
--> CREATE TABLE
TRUNCATE par;
--> ERROR 0A000: cannot truncate a table referenced in a foreign key constraint
--> DETAIL: Table "chi" references "par".
--> HINT: Truncate table "chi" at the same time, or use TRUNCATE ... CASCADE.
TRUNCATE par, chi;
--> TRUNCATE TABLE
TRUNCATE par CASCADE;
--> NOTICE: truncate cascades to table "chi"
--> TRUNCATE TABLE
DROP TABLE par, chi;
--> DROP TABLE
DROP TABLE ser CASCADE;
--> DROP TABLE
\l postgres
-->                                               List of databases
-->    Name   |  Owner   | Encoding | Locale Provider | Collate | Ctype | Locale | ICU Rules | Access privileges
--> ----------+----------+----------+-----------------+---------+-------+--------+-----------+-------------------
-->  postgres | postgres | UTF8     | libc            | C       | C     |        |           |
--> (1 row)
\d nosuch
--> Did not find any relation named "nosuch".
\df nosuch
-->                        List of functions
-->  Schema | Name | Result data type | Argument data types | Type
--> --------+------+------------------+---------------------+------
--> (0 rows)
\dT nosuch
-->      List of data types
-->  Schema | Name | Description
--> --------+------+-------------
--> (0 rows)
