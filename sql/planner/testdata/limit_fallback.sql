-- A LIMIT has a fallback, and only one of its two plans reads the column in the predicate of a partial index.
CREATE TABLE account (id int PRIMARY KEY, name text);
--> CREATE TABLE
CREATE TABLE purchase (id int PRIMARY KEY, created int, account int, tenant int, deleted int);
--> CREATE TABLE
CREATE INDEX ON purchase (created) WHERE deleted IS NULL;
--> CREATE INDEX
CREATE INDEX ON purchase (tenant);
--> CREATE INDEX
INSERT INTO account SELECT i, 'a' || i FROM generate_series(0, 99) i;
--> INSERT 0 100
INSERT INTO purchase SELECT i, i, i % 100, i % 10 FROM generate_series(1, 2000) i;
--> INSERT 0 2000
ANALYZE account, purchase;
--> ANALYZE
SET debug_parallel_query = on;
--> SET
SELECT p.id, a.name FROM purchase p LEFT JOIN account a ON a.id = p.account
WHERE p.tenant = 3 AND p.deleted IS NULL ORDER BY p.created LIMIT 1;
--> id | name
--> 3 | a3
