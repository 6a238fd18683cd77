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
    CONTINUE WHEN value IS NULL OR value ~ '^(_?pg_|[0-8]?\d{1,3}$)' AND value <> '0';
    EXECUTE format('SELECT count(*) FROM %s WHERE %I = %L', relation, key, value) INTO found;
    IF found <> expected THEN RETURN NEXT value; END IF;
  END LOOP;
END $$;
--> CREATE FUNCTION

SELECT relation, key, missed(relation, key) FROM (VALUES
  ('pg_class', 'oid relname reltype'), ('pg_attribute', 'attrelid'), ('pg_index', 'indrelid indexrelid'),
  ('pg_constraint', 'conrelid oid conname confrelid contypid conindid'), ('pg_attrdef', 'adrelid oid'),
  ('pg_namespace', 'oid nspname'), ('pg_sequence', 'seqrelid'), ('pg_type', 'oid typname typrelid'),
  ('pg_enum', 'enumtypid'), ('pg_trigger', 'tgrelid oid tgname tgconstraint'), ('pg_rewrite', 'ev_class oid'),
  ('pg_proc', 'oid'),
  ('pg_policy', 'polrelid'), ('pg_statistic_ext', 'stxrelid oid stxname'), ('pg_indexes', 'tablename indexname'),
  ('pg_description', 'objoid'), ('pg_depend', 'objid refobjid'),
  ('information_schema.table_constraints', 'table_name constraint_name'),
  ('information_schema.constraint_column_usage', 'constraint_name'),
  ('information_schema.check_constraints', 'constraint_name')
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
