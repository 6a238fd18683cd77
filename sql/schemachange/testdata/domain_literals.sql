-- Cairn only
-- The domains within a stored literal are checked when it is evaluated. PostgreSQL refuses the definitions instead.
\set VERBOSITY terse
CREATE DOMAIN large AS int CHECK (VALUE > 5);
--> CREATE DOMAIN
CREATE TYPE wrapped AS (n large);
--> CREATE TYPE
CREATE DOMAIN rewrapped AS wrapped;
--> CREATE DOMAIN
CREATE TYPE answer AS ENUM ('yes', 'no');
--> CREATE TYPE
CREATE DOMAIN consent AS answer CHECK (VALUE = 'yes');
--> CREATE DOMAIN
CREATE TABLE t (a wrapped DEFAULT '(1)', b rewrapped DEFAULT '(1)', c consent[] DEFAULT '{no}', d wrapped DEFAULT '(7)');
--> CREATE TABLE
INSERT INTO t VALUES (DEFAULT, NULL, NULL);
--> ERROR 23514: value for domain large violates check constraint "large_check"
INSERT INTO t VALUES (NULL, DEFAULT, NULL);
--> ERROR 23514: value for domain large violates check constraint "large_check"
INSERT INTO t VALUES (NULL, NULL, DEFAULT);
--> ERROR 23514: value for domain consent violates check constraint "consent_check"
INSERT INTO t VALUES (NULL, NULL, NULL) RETURNING d;
--> d
--> (7)
--> INSERT 0 1
ALTER TABLE t ADD e wrapped DEFAULT '(1)';
--> ERROR 23514: value for domain large violates check constraint "large_check"
ALTER TABLE t ADD f wrapped GENERATED ALWAYS AS ('(1)') STORED;
--> ERROR 23514: value for domain large violates check constraint "large_check"
CREATE VIEW v AS SELECT '{(1)}'::wrapped[];
--> CREATE VIEW
TABLE v;
--> ERROR 23514: value for domain large violates check constraint "large_check"
CREATE FUNCTION f(w wrapped DEFAULT '(1)') RETURNS int RETURN (w).n;
--> CREATE FUNCTION
SELECT f();
--> ERROR 23514: value for domain large violates check constraint "large_check"
CREATE FUNCTION g() RETURNS wrapped RETURN '(1)'::wrapped;
--> CREATE FUNCTION
SELECT g();
--> ERROR 23514: value for domain large violates check constraint "large_check"

-- Valid literals work where constants are required.
CREATE TABLE parts (w wrapped) PARTITION BY LIST (w);
--> CREATE TABLE
CREATE TABLE seven PARTITION OF parts FOR VALUES IN ('(7)');
--> CREATE TABLE
CREATE INDEX ON parts (w) WHERE w <> '(9)'::wrapped;
--> CREATE INDEX
INSERT INTO parts VALUES ('(7)') RETURNING tableoid::regclass;
--> tableoid
--> seven
--> INSERT 0 1
