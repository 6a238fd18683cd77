-- Generates conversions.tsv, PostgreSQL 15's conversions between encodings:
--   psql -X -A -t -F $'\t' -f conversions.sql > conversions.tsv
SELECT oid, conname, conforencoding, contoencoding FROM pg_conversion ORDER BY oid;
