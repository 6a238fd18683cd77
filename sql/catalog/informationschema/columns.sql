-- Generates columns.tsv, the columns of PostgreSQL 15's information_schema:
--   psql -X -A -t -F $'\t' -f columns.sql > columns.tsv
SELECT c.oid, c.relname, c.relkind, a.attname, b.typname, CASE WHEN a.attnotnull THEN 't' ELSE 'f' END
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_type t ON t.oid = a.atttypid
    JOIN pg_type b ON b.oid = CASE WHEN t.typtype = 'd' THEN t.typbasetype ELSE t.oid END
WHERE c.relnamespace = 'information_schema'::regnamespace AND c.relkind IN ('r', 'v') AND a.attnum > 0
ORDER BY c.oid, a.attnum;
