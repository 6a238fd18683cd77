-- Catalog queries that drivers and ORMs send.
CREATE TYPE mood AS ENUM ('happy', 'sad');
--> CREATE TYPE
CREATE DOMAIN percent AS int CHECK (VALUE BETWEEN 0 AND 100);
--> CREATE DOMAIN
CREATE TYPE pair AS (a int, b text);
--> CREATE TYPE
CREATE TABLE parent (id serial PRIMARY KEY, name varchar(20) UNIQUE NOT NULL, m mood DEFAULT 'happy', p percent, c pair, ms mood[]);
--> CREATE TABLE
CREATE TABLE child (a int, b text, parent int REFERENCES parent ON DELETE CASCADE, PRIMARY KEY (b, a));
--> CREATE TABLE
-- The columns of keys with their positions.
SELECT c.relname, (k.keys).n, a.attname
  FROM (SELECT indexrelid, indrelid, information_schema._pg_expandarray(indkey) AS keys FROM pg_index WHERE indisprimary) k
  JOIN pg_class c ON c.oid = k.indexrelid JOIN pg_attribute a ON a.attrelid = k.indrelid AND a.attnum = (k.keys).x
  WHERE k.indrelid IN ('parent'::regclass, 'child'::regclass) ORDER BY 1, 2;
--> relname | n | attname
--> child_pkey | 1 | b
--> child_pkey | 2 | a
--> parent_pkey | 1 | id
SELECT * FROM information_schema._pg_expandarray('{7,8}'::int2[]);
--> x | n
--> 7 | 1
--> 8 | 2
-- Types that are classified by their input functions.
SELECT typname, typinput = 'array_in'::regproc AS is_array, typinput, typoutput, typreceive, typsend, typmodin, typmodout FROM pg_type
  WHERE typname IN ('int4', '_int4', 'numeric', 'varchar', 'mood', '_mood', 'percent', 'pair', '_pair', 'int4range', 'int2vector', 'jsonb', 'inet', 'timestamptz', 'bit') ORDER BY 1;
--> typname | is_array | typinput | typoutput | typreceive | typsend | typmodin | typmodout
--> _int4 | t | array_in | array_out | array_recv | array_send | - | -
--> _mood | t | array_in | array_out | array_recv | array_send | - | -
--> _pair | t | array_in | array_out | array_recv | array_send | - | -
--> bit | f | bit_in | bit_out | bit_recv | bit_send | bittypmodin | bittypmodout
--> inet | f | inet_in | inet_out | inet_recv | inet_send | - | -
--> int2vector | f | int2vectorin | int2vectorout | int2vectorrecv | int2vectorsend | - | -
--> int4 | f | int4in | int4out | int4recv | int4send | - | -
--> int4range | f | range_in | range_out | range_recv | range_send | - | -
--> jsonb | f | jsonb_in | jsonb_out | jsonb_recv | jsonb_send | - | -
--> mood | f | enum_in | enum_out | enum_recv | enum_send | - | -
--> numeric | f | numeric_in | numeric_out | numeric_recv | numeric_send | numerictypmodin | numerictypmodout
--> pair | f | record_in | record_out | record_recv | record_send | - | -
--> percent | f | domain_in | int4out | domain_recv | int4send | - | -
--> timestamptz | f | timestamptz_in | timestamptz_out | timestamptz_recv | timestamptz_send | timestamptztypmodin | timestamptztypmodout
--> varchar | f | varcharin | varcharout | varcharrecv | varcharsend | varchartypmodin | varchartypmodout
SELECT t.typname, CASE WHEN p.proname = 'array_recv' THEN 'a' ELSE t.typtype END AS kind FROM pg_type t JOIN pg_proc p ON p.oid = t.typreceive
  WHERE t.typname IN ('int4', '_int4', 'mood', '_mood', 'pair', 'percent', 'int4range', 'text') ORDER BY 1;
--> typname | kind
--> _int4 | a
--> _mood | a
--> int4 | b
--> int4range | r
--> mood | e
--> pair | c
--> percent | d
--> text | b
SELECT 'pg_catalog.array_in'::regproc, 750::regproc, 'int4in'::regproc::oid;
--> regproc | regproc | oid
--> array_in | array_in | 42
SELECT 'nothing_in'::regproc;
--> ERROR 42883 at 8: function "nothing_in" does not exist
-- Types of columns by their schema and name
SELECT column_name, ('"' || udt_schema || '"."' || udt_name || '"')::regtype::text FROM information_schema.columns WHERE table_name = 'parent' ORDER BY ordinal_position;
--> column_name | text
--> id | integer
--> name | character varying
--> m | mood
--> p | integer
--> c | pair
--> ms | mood[]
