-- Each lookup in a system table must find the rows that a full scan finds. The function missed compares both for every value.
CREATE SCHEMA other;
--> CREATE SCHEMA
CREATE TYPE mood AS ENUM ('calm');
--> CREATE TYPE
CREATE TYPE _mood_pair AS (a mood, b int);
--> CREATE TYPE
CREATE DOMAIN amount AS int CONSTRAINT positive CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE EXTENSION citext;
--> CREATE EXTENSION
CREATE TABLE words (w citext CHECK (w <> 'x'), t text DEFAULT 'a'::citext);
--> CREATE TABLE
CREATE SEQUENCE tickets;
--> CREATE SEQUENCE
CREATE TABLE owners (id serial PRIMARY KEY, m mood NOT NULL DEFAULT 'calm', n amount UNIQUE CHECK (n < 9));
--> CREATE TABLE
CREATE TABLE _owners (t bigint DEFAULT nextval('tickets') + 1, o owners);
--> CREATE TABLE
CREATE TABLE other.owners (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY REFERENCES public.owners);
--> CREATE TABLE
CREATE TABLE a_table_with_a_name_that_is_so_long_that_its_array_name_is_cut1 (a int);
--> CREATE TABLE
CREATE TABLE a_table_with_a_name_that_is_so_long_that_its_array_name_is_cut2 (a int);
--> CREATE TABLE
CREATE TABLE days (d date PRIMARY KEY, owner int REFERENCES owners) PARTITION BY RANGE (d);
--> CREATE TABLE
CREATE TABLE days_rest PARTITION OF days DEFAULT;
--> CREATE TABLE
CREATE VIEW moods AS SELECT id, m FROM owners GROUP BY id;
--> CREATE VIEW
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
--> CREATE FUNCTION
CREATE FUNCTION calm(mood) RETURNS bigint RETURN (SELECT count(*) FROM owners);
--> CREATE FUNCTION
CREATE TRIGGER keep BEFORE INSERT ON owners FOR EACH ROW EXECUTE FUNCTION keep();
--> CREATE TRIGGER
CREATE RULE quiet AS ON DELETE TO moods DO INSTEAD NOTHING;
--> CREATE RULE
CREATE POLICY everyone ON owners USING (calm(m) > 0);
--> CREATE POLICY
CREATE STATISTICS other.pairs ON id, n FROM owners;
--> CREATE STATISTICS
COMMENT ON COLUMN owners.m IS 'mood';
--> COMMENT
COMMENT ON CONSTRAINT positive ON DOMAIN amount IS 'positive';
--> COMMENT
COMMENT ON INDEX owners_pkey IS 'key';
--> COMMENT

CREATE FUNCTION missed(relation text, key text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  value text;
  expected bigint;
  found bigint;
BEGIN
  FOR value, expected IN EXECUTE format('SELECT %I::text, count(*) FROM %s GROUP BY 1', key, relation) LOOP
    CONTINUE WHEN value IS NULL OR value ~ '^(_?pg_|[0-8]?\d{1,3}$)' AND value <> '0' AND key !~ 'schema|namespace';
    EXECUTE format('SELECT count(*) FROM %s WHERE %I = %L', relation, key, value) INTO found;
    IF found <> expected THEN RETURN NEXT value; END IF;
  END LOOP;
END $$;
--> CREATE FUNCTION

SELECT relation, key, missed(relation, key) FROM (VALUES
  ('pg_class', 'oid relname reltype relnamespace'), ('pg_attribute', 'attrelid'), ('pg_index', 'indrelid indexrelid'),
  ('pg_constraint', 'conrelid oid conname confrelid contypid conindid connamespace'), ('pg_attrdef', 'adrelid oid'),
  ('pg_namespace', 'oid nspname'), ('pg_sequence', 'seqrelid'), ('pg_type', 'oid typname typrelid'),
  ('pg_type', 'typelem typarray typnamespace typtype'),
  ('pg_enum', 'enumtypid'), ('pg_trigger', 'tgrelid oid tgname tgconstraint'), ('pg_rewrite', 'ev_class oid'),
  ('pg_proc', 'oid pronamespace'), ('pg_tables', 'schemaname'), ('pg_views', 'schemaname'), ('pg_rules', 'schemaname'),
  ('pg_indexes', 'schemaname'), ('pg_sequences', 'schemaname'), ('pg_policies', 'schemaname'),
  ('pg_stat_all_tables', 'schemaname'), ('pg_stat_all_indexes', 'schemaname'),
  ('information_schema.tables', 'table_schema'), ('information_schema.columns', 'table_schema'),
  ('information_schema.key_column_usage', 'table_schema'), ('information_schema.triggers', 'trigger_schema'),
  ('information_schema.routines', 'routine_schema'), ('information_schema.table_privileges', 'table_schema'),
  ('information_schema.column_privileges', 'table_schema'),
  ('information_schema.referential_constraints', 'constraint_schema'),
  ('pg_policy', 'polrelid'), ('pg_statistic_ext', 'stxrelid oid stxname'), ('pg_indexes', 'tablename indexname'),
  ('pg_description', 'objoid'), ('pg_depend', 'objid refobjid'),
  ('information_schema.table_constraints', 'table_name constraint_name table_schema'),
  ('information_schema.constraint_column_usage', 'constraint_name constraint_schema'),
  ('information_schema.check_constraints', 'constraint_name constraint_schema')
) AS lookups (relation, keys), string_to_table(keys, ' ') AS key;
--> relation | key | missed

SELECT relnamespace::regnamespace FROM pg_class WHERE relname ~ '^(owners)$' ORDER BY relnamespace::regnamespace::text;
--> relnamespace
--> other
--> public
SELECT count(*) FROM information_schema.columns
WHERE table_schema = 'other' AND table_name = 'owners' OR table_name LIKE 'moods';
--> count
--> 3
SELECT c.relname, count(k.oid) FROM pg_class c LEFT JOIN pg_constraint k ON k.conrelid = c.oid
WHERE c.relname = ANY ('{moods,_owners,days}') GROUP BY 1 ORDER BY 1;
--> relname | count
--> _owners | 0
--> days | 2
--> moods | 0
SELECT c.relname FROM pg_namespace n JOIN pg_class c ON c.relnamespace = n.oid WHERE n.nspname = 'other' ORDER BY 1;
--> relname
--> owners
--> owners_id_seq
--> owners_pkey
SELECT attname FROM pg_attribute WHERE attrelid = (SELECT oid FROM pg_class WHERE relname = 'days') AND attnum > 0
ORDER BY 1;
--> attname
--> d
--> owner

-- A join that makes many lookups continues with all rows, and finds the same ones.
SELECT count(*) = (SELECT count(*) FROM pg_type WHERE typarray <> 0) AS complete
FROM pg_type e JOIN pg_type a ON a.oid = e.typarray AND a.typelem = e.oid;
--> complete
--> t

-- Reading the catalogs does not lock the tables that they describe.
BEGIN;
--> BEGIN
SELECT count(confkey) > 0 AS keys, (SELECT count(tgconstrindid) > 0 FROM pg_trigger) AS triggers,
  (SELECT count(unique_constraint_name) > 0 FROM information_schema.referential_constraints) AS standard
FROM pg_constraint;
--> keys | triggers | standard
--> t | t | t
SELECT count(*) FROM pg_locks
WHERE pid = pg_backend_pid() AND relation IN (SELECT oid FROM pg_class WHERE relname = 'owners');
--> count
--> 0
COMMIT;
--> COMMIT
