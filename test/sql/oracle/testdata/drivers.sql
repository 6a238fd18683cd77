-- Catalog queries that drivers and ORMs send.
CREATE TYPE mood AS ENUM ('happy', 'sad');
CREATE DOMAIN percent AS int CHECK (VALUE BETWEEN 0 AND 100);
CREATE TYPE pair AS (a int, b text);
CREATE TABLE parent (id serial PRIMARY KEY, name varchar(20) UNIQUE NOT NULL, m mood DEFAULT 'happy', p percent, c pair, ms mood[]);
CREATE TABLE child (a int, b text, parent int REFERENCES parent ON DELETE CASCADE, PRIMARY KEY (b, a));
-- The columns of keys with their positions.
SELECT c.relname, (k.keys).n, a.attname
  FROM (SELECT indexrelid, indrelid, information_schema._pg_expandarray(indkey) AS keys FROM pg_index WHERE indisprimary) k
  JOIN pg_class c ON c.oid = k.indexrelid JOIN pg_attribute a ON a.attrelid = k.indrelid AND a.attnum = (k.keys).x
  WHERE k.indrelid IN ('parent'::regclass, 'child'::regclass) ORDER BY 1, 2;
SELECT * FROM information_schema._pg_expandarray('{7,8}'::int2[]);
-- Types that are classified by their input functions.
SELECT typname, typinput = 'array_in'::regproc AS is_array, typinput, typoutput, typreceive, typsend, typmodin, typmodout FROM pg_type
  WHERE typname IN ('int4', '_int4', 'numeric', 'varchar', 'mood', '_mood', 'percent', 'pair', '_pair', 'int4range', 'int2vector', 'jsonb', 'inet', 'timestamptz', 'bit') ORDER BY 1;
SELECT t.typname, CASE WHEN p.proname = 'array_recv' THEN 'a' ELSE t.typtype END AS kind FROM pg_type t JOIN pg_proc p ON p.oid = t.typreceive
  WHERE t.typname IN ('int4', '_int4', 'mood', '_mood', 'pair', 'percent', 'int4range', 'text') ORDER BY 1;
SELECT 'pg_catalog.array_in'::regproc, 750::regproc, 'int4in'::regproc::oid;
SELECT 'nothing_in'::regproc;
-- Types of columns by their schema and name
SELECT column_name, ('"' || udt_schema || '"."' || udt_name || '"')::regtype::text FROM information_schema.columns WHERE table_name = 'parent' ORDER BY ordinal_position;
