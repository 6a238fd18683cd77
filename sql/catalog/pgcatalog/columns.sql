-- Generates columns.tsv, the columns of PostgreSQL 17's system catalogs and views. Text replaces the statistics types:
--   psql -X -A -t -F $'\t' -f columns.sql > columns.tsv
-- The output of 15 and 16 is then merged in. A column that some version lacks gets a list of those that have it.
SELECT c.oid, c.relname, c.relkind, a.attname,
    CASE WHEN t.typname = 'anyarray' AND c.relname <> 'pg_attribute' OR t.typname = '_pg_statistic' THEN '_text'
        WHEN t.typname IN ('pg_dependencies', 'pg_mcv_list', 'pg_ndistinct') THEN 'text' ELSE t.typname END,
    CASE WHEN a.attnotnull THEN 't' ELSE 'f' END
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_type t ON t.oid = a.atttypid
WHERE c.relnamespace = 'pg_catalog'::regnamespace AND c.relkind IN ('r', 'v') AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY c.oid, a.attnum;
