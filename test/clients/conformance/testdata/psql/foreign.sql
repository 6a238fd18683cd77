-- A local PostgreSQL server uses the tables through postgres_fdw. A query whose condition is false divides by zero,
-- which ends the script.
\getenv hosts PGHOST
\getenv ports PGPORT
\getenv password PGPASSWORD
\getenv owner PGUSER
\getenv database PGDATABASE
\echo ok connect

\i ../up.sql
\connect :local
CREATE EXTENSION postgres_fdw;
CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host :'hosts', port :'ports', dbname :'database',
    sslmode 'verify-full', sslrootcert :'authority', sslcert 'none',
    use_remote_estimate 'true', batch_size '10', fetch_size '7');
CREATE USER MAPPING FOR CURRENT_USER SERVER remote OPTIONS (user :'owner', password :'password');
CREATE TYPE book_status AS ENUM ('draft', 'published');
IMPORT FOREIGN SCHEMA public FROM SERVER remote INTO public;
\echo ok migrate

SELECT 1 / (format_type(atttypid, atttypmod) = 'numeric(8,2)')::int
FROM pg_attribute WHERE attrelid = 'books'::regclass AND attname = 'price';
ANALYZE books;
\echo ok introspect

INSERT INTO authors VALUES (1, 'Ann'), (2, 'Bo');
INSERT INTO books SELECT n, n % 2 + 1, 'Volume ' || n, 'draft', '{a}', '{}', n, now() FROM generate_series(1, 30) n;
ANALYZE authors, books;
-- random() cannot be sent to the remote server, so these statements find their rows by ctid.
UPDATE books SET status = 'published', price = price * 2 WHERE id <= 20 AND random() < 2;
DELETE FROM books WHERE status = 'draft' AND random() < 2;
SELECT 1 / (sum(price) = 220)::int FROM books JOIN authors a ON a.id = author_id WHERE name = 'Ann';
\echo ok crud

BEGIN;
SAVEPOINT attempt;
TRUNCATE books;
ROLLBACK TO attempt;
DELETE FROM authors WHERE name = 'Bo';
COMMIT;
\echo ok transactions

\echo kill
\prompt answer
WITH deleted AS (DELETE FROM books RETURNING id) SELECT 1 / (count(*) = 10)::int FROM deleted;
\echo ok reconnect

\connect -reuse-previous=off
\i ../down.sql
\echo ok revert
