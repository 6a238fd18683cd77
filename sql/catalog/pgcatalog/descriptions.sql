-- Generates descriptions.tsv, the comments on PostgreSQL 15's built-in objects other than functions and text search
-- objects: psql -X -A -t -F $'\t' -f descriptions.sql > descriptions.tsv
SELECT classoid, objoid, description FROM pg_description
WHERE classoid = ANY ('{pg_am, pg_language, pg_operator, pg_type}'::regclass[])
    OR classoid = 'pg_collation'::regclass AND objoid < 10000
ORDER BY objoid;
