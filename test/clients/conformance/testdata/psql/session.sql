-- A session of psql. A query whose condition is false divides by zero, which ends the script.
\conninfo
\echo ok connect

\i ../up.sql
\echo ok migrate

\o description.txt
\d+ books
\dT+
\l
\du
\o
\set description `cat description.txt`
SELECT 1 / (:'description' ~ 'numeric\(8,2\).*gin \(details\).*ON DELETE CASCADE.*published.*template1')::int;
\echo ok introspect

COPY authors (name) FROM STDIN;
Ann
Bo
\.
INSERT INTO books (author_id, title, tags) SELECT id, name, ARRAY[name] FROM authors;
UPDATE books SET price = 12.5;
DELETE FROM authors WHERE name = 'Bo';
\set FETCH_COUNT 1
SELECT 1 / (array_agg(concat(tags, price)) = '{"{Ann}12.50"}')::int FROM books;
\echo ok crud

BEGIN;
SAVEPOINT attempt;
DELETE FROM authors;
ROLLBACK TO attempt;
INSERT INTO authors (name) VALUES ('Cy');
COMMIT;
\echo ok transactions

\echo kill
\prompt answer
\! for attempt in $(seq 600); do psql -Xc 'SELECT 1' && break; sleep 0.1; done
\connect -reuse-previous=off
WITH deleted AS (DELETE FROM authors RETURNING id) SELECT 1 / (count(*) = 2)::int FROM deleted;
\echo ok reconnect

\i ../down.sql
\echo ok revert
